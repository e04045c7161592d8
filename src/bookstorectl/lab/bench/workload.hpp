#pragma once
/// \file
/// The parts of a benchmark: which requests to send, when, and a record of their latencies.
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <bookstore/platform/base/random.hpp>
#include <bookstore/platform/base/time.hpp>

namespace bookstore::ctl {

enum class Operation : std::uint8_t { lookup, search, buy };
inline constexpr std::array operations{Operation::lookup, Operation::search, Operation::buy};

std::string_view to_string(Operation operation);

/// How often each operation is sent: one only, or a mix after TPC-W (1.8, 5.3.1).
struct Mix {
    std::string name;
    std::array<unsigned, operations.size()> percent{}; ///< by operation; 100 in total

    Operation draw(base::Random& rng) const;
    bool has(Operation operation) const { return percent[static_cast<std::size_t>(operation)] > 0; }
};

/// "browse"; or "buy:40" for 40 % purchases and 60 % lookups. Throws UsageError that lists the names.
Mix parse_mix(const std::string& name);

/// When the next request is due; shared by all clients. In a closed loop, as soon as a client is free: a slow
/// server gets fewer requests. In an open loop requests are due at a fixed rate whatever the server does, and
/// latencies count from then, so they include the time that a request waited for a free client (Tene:
/// "coordinated omission").
class RateSchedule {
public:
    /// `rate`: requests per second; none: a closed loop.
    RateSchedule(base::TimePoint start, std::optional<double> rate) : start_(start), rate_(rate) {}

    base::TimePoint next(base::TimePoint now) {
        if (!rate_) return now;
        const double seconds = static_cast<double>(count_++) / *rate_;
        return start_ + base::Duration(static_cast<std::int64_t>(seconds * 1e9));
    }

private:
    base::TimePoint start_;
    std::optional<double> rate_;
    std::uint64_t count_ = 0;
};

/// Percentiles of any number of latencies in fixed memory, after Gil Tene's HDR histogram: buckets of equal
/// width within each power of two. Percentiles are at most 1/512 above the exact value. All figures of an
/// empty histogram are 0.
class Histogram {
public:
    /// Counts a negative latency as 0, and one of more than an hour as an hour, except in max().
    void record(base::Duration latency);
    void add(const Histogram& other);

    std::uint64_t count() const { return count_; }
    base::Duration mean() const;
    base::Duration standard_deviation() const;
    /// Half the width of the mean's 95 % confidence interval.
    base::Duration confidence95() const;
    /// The smallest latency that `share` (0 to 1) of all do not exceed.
    base::Duration percentile(double share) const;
    base::Duration max() const { return base::Duration(max_); }

private:
    static constexpr unsigned precision_bits = 9;
    static constexpr std::int64_t top_ns = 3'600'000'000'000;
    static constexpr std::size_t powers = 42 - precision_bits; ///< of two, up to an hour

    static std::size_t bucket_of(std::uint64_t ns);
    static std::uint64_t highest_in(std::size_t bucket);

    std::array<std::uint64_t, (powers + 1) << precision_bits> buckets_{};
    std::uint64_t count_ = 0;
    double sum_ = 0, sum_of_squares_ = 0; ///< ns
    std::int64_t max_ = 0;
};

} // namespace bookstore::ctl
