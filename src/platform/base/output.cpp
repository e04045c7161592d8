#include <bookstore/platform/base/output.hpp>

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <stdexcept>
#include <system_error>

namespace bookstore::base {
namespace {

/// Writes to a descriptor. After a failed write every later one throws the same error; the stream turns that
/// into its badbit, or passes it on if its exceptions() say so.
class DescriptorBuffer : public std::streambuf {
public:
    explicit DescriptorBuffer(int descriptor) : descriptor_(descriptor) { reset(); }

protected:
    int_type overflow(int_type c) override {
        write_all();
        if (!traits_type::eq_int_type(c, traits_type::eof())) sputc(traits_type::to_char_type(c));
        return traits_type::not_eof(c);
    }
    int sync() override {
        write_all();
        return 0;
    }

private:
    void reset() { setp(buffer_.data(), buffer_.data() + buffer_.size()); }

    void write_all() {
        for (const char* next = pbase(); failure_ == 0 && next != pptr();) {
            const ssize_t written = ::write(descriptor_, next, static_cast<std::size_t>(pptr() - next));
            if (written >= 0)
                next += written;
            else if (errno != EINTR)
                failure_ = errno;
        }
        reset();
        if (failure_ != 0)
            throw std::system_error(failure_, std::generic_category(), "cannot write the output");
    }

    int descriptor_;
    int failure_ = 0;
    std::array<char, 16u << 10> buffer_{};
};

} // namespace

StandardOutput::StandardOutput()
    : std::ostream(nullptr), buffer_(std::make_unique<DescriptorBuffer>(STDOUT_FILENO)) {
    for (int descriptor = STDIN_FILENO; descriptor <= STDERR_FILENO; ++descriptor)
        if (::fcntl(descriptor, F_GETFD) == -1) // open() returns the lowest free number: this one
            static_cast<void>(::open("/dev/null", O_RDONLY));
    std::signal(SIGPIPE, [](int) {}); // child processes would inherit SIG_IGN
    rdbuf(buffer_.get());
}

StandardOutput::~StandardOutput() {
    flush();
}

void finish(std::ostream& out) {
    const bool failed = !out;
    if (out.rdbuf()->pubsync() != 0 || failed) throw std::runtime_error("cannot write the output");
}

} // namespace bookstore::base
