#pragma once
/// \file
/// Structured log lines on stderr, e.g. `2026-01-31T12:00:00.000Z info  catalog-0: elected leader term=7`.
/// Under systemd a line has the journal's priority prefix instead of a time.
#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <bookstore/platform/base/time.hpp>

namespace bookstore::base::log {

enum class Level { trace, debug, info, warning, error, off };

/// One `key=value`. Values with spaces, quotes or control characters are quoted and escaped.
struct Field {
    std::string_view key;
    std::string value;

    Field(std::string_view k, std::string_view v) : key(k), value(v) {}
    Field(std::string_view k, const char* v) : key(k), value(v) {}
    Field(std::string_view k, const std::string& v) : key(k), value(v) {}
    Field(std::string_view k, bool v) : key(k), value(v ? "true" : "false") {}
    /// In milliseconds, with three decimals.
    Field(std::string_view k, Duration v);
    template <typename T>
        requires std::integral<T> || std::floating_point<T>
    Field(std::string_view k, T v) : key(k), value(std::to_string(v)) {}
};
using Fields = std::initializer_list<Field>;

/// Every line begins with `name`, e.g. "catalog-0". Call once, before any thread starts.
void start(std::string_view name, Level level);
/// Any thread.
void set_level(Level level);

/// Accepts trace, debug, info, warning, error and off; throws std::invalid_argument otherwise.
Level parse_level(std::string_view text);

bool enabled(Level level);

/// While stderr is blocked, lines are buffered up to this size. Further lines are dropped, and a later line
/// says how many.
inline constexpr std::size_t backlog_bytes_max = 4u << 20;

/// Any thread. Never throws, and never waits for a reader.
void write(Level level, std::string_view message, Fields fields);
/// Call it before the process ends. Waits up to a second for the buffered lines to be written. Returns
/// whether stderr has room for a last line.
bool flush();

inline void debug(std::string_view message, Fields fields = {}) {
    write(Level::debug, message, fields);
}
inline void info(std::string_view message, Fields fields = {}) {
    write(Level::info, message, fields);
}
inline void warning(std::string_view message, Fields fields = {}) {
    write(Level::warning, message, fields);
}
inline void error(std::string_view message, Fields fields = {}) {
    write(Level::error, message, fields);
}

} // namespace bookstore::base::log

namespace bookstore::base {

/// Rate limit for log lines that clients can cause: one line per period. One thread.
class LogLimit {
public:
    explicit LogLimit(Duration period = seconds(1)) : period_(period) {}

    /// Returns nothing when the line must be suppressed, otherwise how many were suppressed since the last.
    std::optional<std::uint64_t> pass(TimePoint now) {
        if (now < next_) {
            ++suppressed_;
            return std::nullopt;
        }
        next_ = now + period_;
        return std::exchange(suppressed_, 0);
    }

private:
    Duration period_;
    TimePoint next_{};
    std::uint64_t suppressed_ = 0;
};

} // namespace bookstore::base
