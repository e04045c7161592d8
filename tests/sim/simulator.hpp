#pragma once
/// \file
/// Shared by the simulators: virtual time, random choices, and running one seed after another.
#include <algorithm>
#include <charconv>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <initializer_list>
#include <iostream>
#include <optional>
#include <stdexcept>
#include <string_view>
#include <vector>

#include <unistd.h>

#include <bookstore/platform/base/random.hpp>
#include <bookstore/platform/base/time.hpp>

namespace bookstore::sim {

/// The simulated system broke one of its promises.
class Failure : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

/// Virtual time and its events. Time passes only from one event to the next.
class Schedule {
public:
    using Action = std::function<void()>;

    base::TimePoint now() const { return now_; }

    /// Actions for the same time run in the order of these calls.
    void at(base::TimePoint when, Action action) {
        heap_.push_back({std::max(when, now_), ++count_, std::move(action)});
        std::push_heap(heap_.begin(), heap_.end());
    }
    void after(base::Duration delay, Action action) { at(now_ + delay, std::move(action)); }

    /// Runs the next action due by `end`. Without one it advances to `end` and returns false.
    bool run_one(base::TimePoint end) {
        if (heap_.empty() || heap_.front().when > end) {
            now_ = end;
            return false;
        }
        std::pop_heap(heap_.begin(), heap_.end());
        auto due = std::move(heap_.back());
        heap_.pop_back();
        now_ = due.when;
        due.action();
        return true;
    }

private:
    struct Due {
        base::TimePoint when;
        std::uint64_t order;
        Action action;

        /// The top of the heap is the greatest element: the earliest.
        bool operator<(const Due& other) const {
            return when != other.when ? when > other.when : order > other.order;
        }
    };

    base::TimePoint now_{std::chrono::seconds(100)};
    std::uint64_t count_ = 0;
    std::vector<Due> heap_;
};

/// A clock that runs a little too fast or too slow.
class Clock {
public:
    Clock(base::Duration offset, int drift_ppm) : offset_(offset), drift_ppm_(drift_ppm) {}

    base::TimePoint read(base::TimePoint now) const {
        const auto since = now.time_since_epoch();
        return base::TimePoint{since + scaled(since, drift_ppm_, million) + offset_};
    }

    /// When the clock will show `reading`, to a nanosecond or two.
    base::TimePoint when(base::TimePoint reading) const {
        const auto since = reading.time_since_epoch() - offset_;
        return base::TimePoint{scaled(since, million, million + drift_ppm_) + base::Duration(1)};
    }

private:
    static constexpr int million = 1'000'000;

    /// In two steps, because a million times three hours would overflow.
    static base::Duration scaled(base::Duration time, int times, int divisor) {
        return time / divisor * times + time % divisor * times / divisor;
    }

    base::Duration offset_;
    int drift_ppm_;
};

/// Often near `min`, seldom near `max`.
struct DurationRange {
    base::Duration min{};
    base::Duration max{};
};

/// Average time between two events of a kind; zero: never.
using Interval = base::Duration;

inline bool one_in(base::Random& random, std::uint64_t n) { ///< true once in `n`; never for 0
    return n != 0 && random.below(n) == 0;
}

inline base::Duration random_duration(base::Random& random, DurationRange range) {
    const auto width = static_cast<std::uint64_t>((range.max - range.min).count()) + 1;
    auto extra = random.below(width);
    if (!one_in(random, 8)) extra /= 8;
    return range.min + base::Duration(extra);
}

/// For half of the seeds an interval between the two, for the others "never".
inline Interval random_interval(base::Random& random, base::Duration min, base::Duration max) {
    if (one_in(random, 2)) return {};
    return min + base::Duration(random.below(static_cast<std::uint64_t>((max - min).count())));
}

template <typename T>
T pick(base::Random& random, std::initializer_list<T> from) {
    return from.begin()[random.below(from.size())];
}

inline std::optional<std::uint64_t> parse_number(std::string_view text) {
    std::uint64_t value = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
    return value;
}

/// Runs `run(seed)` for the seeds from 1 to `count`, which are the same on every machine. Goes on until
/// SIMULATION_SECONDS (environment, default 0) have passed, and returns the number of seeds.
template <typename Run>
std::uint64_t for_each_seed(std::uint64_t count, Run run) {
    const char* const text = std::getenv("SIMULATION_SECONDS");
    const auto seconds = text == nullptr ? std::optional<std::uint64_t>(0) : parse_number(text);
    if (!seconds) throw std::invalid_argument("SIMULATION_SECONDS must be a whole number");
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(*seconds);
    std::uint64_t seed = 0;
    do
        run(++seed);
    while (seed < count || std::chrono::steady_clock::now() < end);
    return seed;
}

inline volatile std::uint64_t current_seed = 0;

/// A broken INVARIANT aborts the process: prints `current_seed` before that and exits with status 1.
inline void print_seed_on_abort() {
    std::signal(SIGABRT, [](int) {
        char text[80];
        const int length = std::snprintf(text, sizeof text, "seed %llu: an invariant was broken\n",
                                         static_cast<unsigned long long>(current_seed));
        const auto written = ::write(STDOUT_FILENO, text, static_cast<std::size_t>(length));
        ::_exit(written > 0 ? 1 : 3);
    });
}

} // namespace bookstore::sim
