#include <bookstore/raft/storage/file.hpp>

#include <cerrno>
#include <system_error>
#include <vector>

#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "raft/storage/env.hpp"
#include "unit/storage/files_fixture.hpp"

namespace file_test {

using namespace bookstore::storage;
using namespace bookstore::storage::test;
using Catch::Contains;

namespace {

/// A process of its own that opens `path`, says so, and holds it until it is told to go or killed.
class Holder {
public:
    explicit Holder(const std::filesystem::path& path) {
        int said[2];
        int told[2];
        REQUIRE(::pipe(said) == 0);
        REQUIRE(::pipe(told) == 0);
        pid_ = ::fork();
        if (pid_ == 0) hold(path, said[1], told[0]);
        ::close(told[0]);
        char word = 0;
        REQUIRE(::read(said[0], &word, 1) == 1);
        REQUIRE(word == 'l');
        ::close(said[0]);
        ::close(said[1]);
        go_ = told[1];
    }
    ~Holder() { end(SIGKILL); }
    Holder(const Holder&) = delete;
    Holder& operator=(const Holder&) = delete;

    pid_t pid() const { return pid_; }
    void end(int signal) {
        if (pid_ == 0) return;
        ::kill(pid_, signal);
        ::waitpid(pid_, nullptr, 0);
        ::close(go_);
        pid_ = 0;
    }

private:
    [[noreturn]] static void hold(const std::filesystem::path& path, int say, int listen) {
        try {
            const DataDirectory held(path);
            char word = 'l';
            if (::write(say, &word, 1) == 1 && ::read(listen, &word, 1) < 0) ::_exit(2);
        } catch (const std::exception&) {
            const char word = 'f';
            ::_exit(::write(say, &word, 1) == 1 ? 1 : 2);
        }
        ::_exit(0);
    }

    pid_t pid_ = 0;
    int go_ = -1;
};

} // namespace

TEST_CASE("a missing data directory is created for its owner alone", "[storage][directory]") {
    const TemporaryFolder folder;
    const auto path = folder.path() / "var" / "catalog-0";
    const DataDirectory directory(path);
    CHECK(directory.path() == path);
    struct stat info{};
    REQUIRE(::stat(path.c_str(), &info) == 0);
    CHECK((info.st_mode & 0777) == 0700);
}

TEST_CASE("a data directory is empty while it has only the lock and lost+found", "[storage][directory]") {
    const TemporaryFolder folder;
    const DataDirectory directory(folder.path());
    CHECK(directory.empty());
    std::filesystem::create_directory(folder.path() / "lost+found");
    CHECK(directory.empty());
    SECTION("a file") {
        write_file(folder.path() / "file", "");
        CHECK_FALSE(directory.empty());
    }
    SECTION("a folder") {
        const auto sub = directory.subfolder("tie-breaker");
        CHECK(std::filesystem::is_directory(sub));
        CHECK(directory.subfolder("tie-breaker") == sub);
        CHECK_FALSE(directory.empty());
    }
}

TEST_CASE("a second process is refused and learns which one has the lock", "[storage][directory]") {
    const TemporaryFolder folder;
    const Holder holder(folder.path());
    CHECK_THROWS_WITH(DataDirectory(folder.path()),
                      Contains("data directory " + folder.string()) &&
                          Contains("used by process " + std::to_string(holder.pid())));
}

TEST_CASE("the next process waits for the lock of one that was just killed", "[storage][directory]") {
    const TemporaryFolder folder;
    const Holder holder(folder.path());
    ::kill(holder.pid(), SIGKILL);
    const DataDirectory directory(folder.path());
    CHECK(read_file(folder.path() / "lock").starts_with(std::to_string(::getpid()) + "\n"));
    CHECK(directory.was_left_uncleanly());
}

TEST_CASE("a data directory can be locked on a full disk", "[storage][directory][fault]") {
    const TemporaryFolder folder;
    const FileSizeLimit full(0);
    CHECK_NOTHROW(DataDirectory(folder.path()));
}

TEST_CASE("one process cannot open a data directory twice", "[storage][directory]") {
    const TemporaryFolder folder;
    {
        const DataDirectory directory(folder.path());
        CHECK_THROWS_WITH(DataDirectory(folder.path()), Contains(std::to_string(::getpid())));
    }
    CHECK_NOTHROW(DataDirectory(folder.path()));
}

TEST_CASE("a path that cannot be a data directory is refused by name", "[storage][directory]") {
    const TemporaryFolder folder;
    write_file(folder.path() / "file", "x");
    CHECK_THROWS_WITH(DataDirectory(folder.path() / "file"), Contains("file: is not a folder"));
    CHECK_THROWS_WITH(DataDirectory(folder.path() / "file" / "below"), Contains("file/below: "));
    CHECK(read_file(folder.path() / "file") == "x");
}

TEST_CASE("free and total space are reported in bytes") {
    const TemporaryFolder folder;
    const auto space = disk_space_at(folder.path());
    CHECK(space.total_bytes > 0);
    CHECK(space.free_bytes <= space.total_bytes);
}

TEST_CASE("the space of a missing folder is an error") {
    const TemporaryFolder folder;
    CHECK_THROWS_AS(disk_space_at(folder.path() / "gone"), std::system_error);
}

TEST_CASE("a large file is removed in steps") {
    struct RecordingEnv : Env {
        int sync_data(int fd) override {
            synced_mib.push_back(::lseek(fd, 0, SEEK_END) >> 20);
            errno = ENOSPC;
            return full ? -1 : 0;
        }
        std::vector<off_t> synced_mib;
        bool full = false;
    } env;
    const TemporaryFolder folder;
    const auto path = folder.path() / "large";
    const auto link = folder.path() / "link";
    constexpr std::uint64_t bytes = 13u << 20;
    File(path, File::Mode::create).resize(bytes);

    SECTION("each step is synced") {
        remove_stepwise(path, env);
        CHECK(env.synced_mib == std::vector<off_t>{9, 5, 1});
        CHECK_FALSE(std::filesystem::exists(path));
        CHECK_NOTHROW(remove_stepwise(path, env));
    }
    SECTION("the number of steps is limited") {
        std::filesystem::resize_file(path, std::uint64_t{16} << 30); // sparse
        remove_stepwise(path, env);
        CHECK(env.synced_mib.size() == 2'047);
    }
    SECTION("a full disk does not prevent the removal") {
        env.full = true;
        remove_stepwise(path, env);
        CHECK_FALSE(std::filesystem::exists(path));
    }
    SECTION("a reader keeps the contents") {
        const File reader(path, File::Mode::read);
        remove_stepwise(path, env);
        CHECK_FALSE(std::filesystem::exists(path));
        CHECK(reader.size() == bytes);
    }
    SECTION("removing a link leaves the contents") {
        if (GENERATE(true, false))
            std::filesystem::create_hard_link(path, link);
        else
            std::filesystem::create_symlink(path, link);
        remove_stepwise(link, env);
        CHECK_FALSE(std::filesystem::exists(link));
        CHECK(std::filesystem::file_size(path) == bytes);
    }
}

TEST_CASE("a growing file is synced in steps") {
    const TemporaryFolder folder;
    File file(folder.path() / "growing", File::Mode::create);
    int syncs = 0;
    for (int i = 0; i < 32; ++i) {
        file.append(std::string(64u << 10, 'x'));
        syncs += file.sync_stepwise() ? 1 : 0;
    }
    CHECK(syncs == 4);
}

TEST_CASE("a temporary file is removed, unless it is renamed or kept") {
    const TemporaryFolder folder;
    constexpr std::uint64_t bytes = 13u << 20;
    {
        TemporaryFile removed(folder.path() / "removed");
        TemporaryFile renamed(folder.path() / "before");
        TemporaryFile kept(folder.path() / "kept");
        for (File* file : {&removed, &renamed, &kept})
            file->resize(bytes);
        rename_durably(renamed.path(), folder.path() / "renamed");
        kept.keep();
    }
    CHECK_FALSE(std::filesystem::exists(folder.path() / "removed"));
    CHECK(std::filesystem::file_size(folder.path() / "renamed") == bytes);
    CHECK(std::filesystem::file_size(folder.path() / "kept") == bytes);
}

} // namespace file_test
