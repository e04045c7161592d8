#pragma once
/// \file
/// Monotonic and wall-clock time. Code above `base` never reads a clock: it gets the time from a Scheduler or
/// with an event.
#include <chrono>
#include <cstdint>
#include <string>

namespace bookstore::base {

using Duration = std::chrono::nanoseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

/// Monotonic time, for deadlines, leases and elections. Comparable only within one process.
struct MonotonicClock {
    using rep = Duration::rep;
    using period = Duration::period;
    using duration = Duration;
    using time_point = std::chrono::time_point<MonotonicClock, Duration>;
    static constexpr bool is_steady = true;
};
using TimePoint = MonotonicClock::time_point;

/// Wall-clock time in milliseconds since 1970-01-01T00:00:00Z. For people only; never compare two of them to
/// order events.
enum class WallTime : std::int64_t {};

/// Seconds since 1970, as in Prometheus' metrics.
constexpr double unix_seconds(WallTime time) {
    return static_cast<double>(static_cast<std::int64_t>(time)) / 1'000;
}

/// "2026-01-31T12:00:00.000Z". Years outside 0 to 9999 are clamped.
std::string to_iso8601(WallTime t);

} // namespace bookstore::base
