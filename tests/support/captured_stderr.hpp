#pragma once
/// \file
/// The log lines of the code under test.
#include <cstdio>
#include <cstdlib>
#include <string>

#include <sys/stat.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include <bookstore/platform/base/log.hpp>

namespace bookstore::test {

/// Redirects stderr to a file until it is destroyed.
class CapturedStderr {
public:
    CapturedStderr() : saved_(::dup(STDERR_FILENO)), file_(std::tmpfile()) {
        REQUIRE(saved_ >= 0);
        REQUIRE(file_ != nullptr);
        ::dup2(::fileno(file_), STDERR_FILENO);
    }
    ~CapturedStderr() {
        ::dup2(saved_, STDERR_FILENO);
        ::close(saved_);
        std::fclose(file_);
        ::unsetenv("JOURNAL_STREAM");
        base::log::start("test", base::log::Level::info);
    }
    CapturedStderr(const CapturedStderr&) = delete;
    CapturedStderr& operator=(const CapturedStderr&) = delete;

    std::string text() const {
        std::string all(65'536, '\0');
        const ssize_t bytes = ::pread(::fileno(file_), all.data(), all.size(), 0);
        REQUIRE(bytes >= 0);
        all.resize(static_cast<std::size_t>(bytes));
        return all;
    }

    /// Sets JOURNAL_STREAM as systemd does for a service whose stderr is the journal.
    void pretend_journal() const {
        struct stat self{};
        REQUIRE(::fstat(STDERR_FILENO, &self) == 0);
        ::setenv("JOURNAL_STREAM", (std::to_string(self.st_dev) + ":" + std::to_string(self.st_ino)).c_str(),
                 1);
    }

private:
    int saved_;
    std::FILE* file_;
};

} // namespace bookstore::test
