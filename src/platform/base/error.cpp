#include <bookstore/platform/base/error.hpp>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <string>

#include <poll.h>
#include <unistd.h>

namespace bookstore::base {
namespace {

/// In the order of Errc, which begins with 1.
constexpr std::array messages{
    "invalid argument", "not found",       "missing or wrong credential",
    "not the leader",   "not ready",       "overloaded",
    "too large",        "unreachable",     "timed out",
    "connection lost",  "outcome unknown", "storage failed",
    "corrupt data",     "protocol error",  "stopping",
};
static_assert(messages.size() == static_cast<std::size_t>(Errc::stopping));

// Boost's base class has a protected destructor instead of a virtual one; categories are never deleted.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"
class ErrcCategory final : public boost::system::error_category {
public:
    const char* name() const noexcept override { return "bookstore"; }

    std::string message(int value) const override {
        if (value < 1 || static_cast<std::size_t>(value) > messages.size())
            return "unknown error " + std::to_string(value);
        return messages[static_cast<std::size_t>(value) - 1];
    }
};
#pragma GCC diagnostic pop

} // namespace

const boost::system::error_category& errc_category() noexcept {
    static const ErrcCategory category;
    return category;
}

boost::system::error_code make_error_code(Errc e) noexcept {
    return {static_cast<int>(e), errc_category()};
}

bool outcome_is_unknown(boost::system::error_code e) noexcept {
    return e == Errc::timed_out || e == Errc::connection_lost || e == Errc::outcome_unknown ||
           e == Errc::storage_failed;
}

void invariant_failed(const char* what, const char* file, int line) noexcept {
    // Not through the log: logging allocates, and may itself be broken. A full pipe must not stop the abort.
    pollfd output{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
    if (::poll(&output, 1, 1'000) != 0)
        std::fprintf(stderr, "bookstored: invariant failed: %s (%s:%d)\n", what, file, line);
    std::abort();
}

} // namespace bookstore::base
