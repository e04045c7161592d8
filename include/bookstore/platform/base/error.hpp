#pragma once
/// \file
/// Error handling. Each kind of failure has its own mechanism:
///   expected (full queue, no leader, deadline)       `result<T>` with an `Errc`
///   broken environment (a file cannot be opened)     an exception derived from std::runtime_error
///   broken program                                   `INVARIANT` aborts: continuing could store wrong data
#include <boost/system/error_code.hpp>
#include <boost/system/result.hpp>

namespace bookstore::base {

/// Failures that layers report to each other. "refused": the request had and will have no effect. "unknown":
/// it may have had an effect, or may still have one.
enum class Errc {
    invalid_argument = 1, ///< refused: the request is invalid; retrying is pointless
    not_found,            ///< refused
    unauthorized,         ///< refused: the credential is missing or wrong
    not_leader,           ///< refused: retry at the leader
    not_ready,            ///< refused: starting, resynchronising, or possibly out of date
    overloaded,           ///< refused: a queue is full
    too_large,            ///< refused: over a limit in bytes
    unreachable,          ///< refused: no connection, nothing was sent
    timed_out,            ///< unknown: no response before the deadline
    connection_lost,      ///< unknown: the connection broke after the request was sent
    outcome_unknown,      ///< unknown: leadership was lost before the command was committed
    storage_failed,       ///< unknown: this replica's disk could not be read or written
    corrupt,              ///< the data read is damaged or inconsistent
    protocol_error,       ///< the peer does not speak our protocol
    stopping,             ///< refused: this process is shutting down
};

const boost::system::error_category& errc_category() noexcept;
boost::system::error_code make_error_code(Errc e) noexcept;

/// True for the "unknown" failures. Repeat such a request only with the same idempotency key.
bool outcome_is_unknown(boost::system::error_code e) noexcept;

template <typename T>
using result = boost::system::result<T>;

[[noreturn]] void invariant_failed(const char* what, const char* file, int line) noexcept;

} // namespace bookstore::base

template <>
struct boost::system::is_error_code_enum<bookstore::base::Errc> : std::true_type {};

/// Aborts, in every build, when `condition` is false. For conditions that only a bug or a damaged log breaks.
#define INVARIANT(condition)                                                                                 \
    (static_cast<bool>(condition) ? static_cast<void>(0)                                                     \
                                  : ::bookstore::base::invariant_failed(#condition, __FILE__, __LINE__))

/// Declares `name` as the value of a result, or ends the coroutine with the result's error.
// NOLINTBEGIN(bugprone-macro-parentheses): it is the name in a declaration
#define CO_TRY(name, ...)                                                                                    \
    auto name##_result = __VA_ARGS__;                                                                        \
    if (!name##_result) co_return name##_result.error();                                                     \
    auto& name = *name##_result
// NOLINTEND(bugprone-macro-parentheses)

/// The same for a result whose value is not needed.
#define CO_CHECK(...)                                                                                        \
    do {                                                                                                     \
        const auto checked_result = __VA_ARGS__;                                                             \
        if (!checked_result) co_return checked_result.error();                                               \
    } while (false)
