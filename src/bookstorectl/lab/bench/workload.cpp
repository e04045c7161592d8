#include "bookstorectl/lab/bench/workload.hpp"

#include <algorithm>
#include <bit>
#include <cmath>

#include "bookstorectl/options.hpp"

namespace bookstore::ctl {
namespace {

const Mix mixes[] = {
    {"lookup", {100, 0, 0}}, {"search", {0, 100, 0}}, {"buy", {0, 0, 100}},
    {"browse", {76, 19, 5}}, {"shop", {64, 16, 20}},  {"order", {40, 10, 50}},
};

} // namespace

std::string_view to_string(Operation operation) {
    constexpr std::string_view names[] = {"lookup", "search", "buy"};
    return names[static_cast<std::size_t>(operation)];
}

Operation Mix::draw(base::Random& rng) const {
    auto drawn = static_cast<unsigned>(rng.below(100));
    for (const Operation operation : operations) {
        const unsigned share = percent[static_cast<std::size_t>(operation)];
        if (drawn < share) return operation;
        drawn -= share;
    }
    return operations.back();
}

Mix parse_mix(const std::string& name) {
    constexpr std::string_view share = "buy:";
    if (name.starts_with(share)) {
        const auto buys = parse_integer("--mix=buy:N", name.substr(share.size()), 0, 100);
        return {name, {100 - static_cast<unsigned>(buys), 0, static_cast<unsigned>(buys)}};
    }
    std::string allowed;
    for (const Mix& mix : mixes) {
        if (mix.name == name) return mix;
        allowed += (allowed.empty() ? "" : ", ") + std::string(mix.name);
    }
    throw UsageError("--mix=" + name + ": allowed are " + allowed + ", buy:N");
}

/// Below 2^(precision_bits + 1) each value has a bucket; from there on the width doubles with each power of
/// two.
std::size_t Histogram::bucket_of(std::uint64_t ns) {
    const auto width = static_cast<unsigned>(std::bit_width(ns));
    const unsigned shift = width > precision_bits + 1 ? width - precision_bits - 1 : 0;
    return (static_cast<std::size_t>(shift) << precision_bits) + static_cast<std::size_t>(ns >> shift);
}

std::uint64_t Histogram::highest_in(std::size_t bucket) {
    const std::size_t power = bucket >> precision_bits;
    const std::size_t shift = power == 0 ? 0 : power - 1;
    const std::uint64_t first = bucket - (shift << precision_bits);
    return ((first + 1) << shift) - 1;
}

void Histogram::record(base::Duration latency) {
    const std::int64_t ns = std::max<std::int64_t>(latency.count(), 0);
    ++buckets_[bucket_of(static_cast<std::uint64_t>(std::min(ns, top_ns)))];
    ++count_;
    const auto value = static_cast<double>(ns);
    sum_ += value;
    sum_of_squares_ += value * value;
    max_ = std::max(max_, ns);
}

void Histogram::add(const Histogram& other) {
    for (std::size_t i = 0; i < buckets_.size(); ++i)
        buckets_[i] += other.buckets_[i];
    count_ += other.count_;
    sum_ += other.sum_;
    sum_of_squares_ += other.sum_of_squares_;
    max_ = std::max(max_, other.max_);
}

base::Duration Histogram::mean() const {
    if (count_ == 0) return {};
    return base::Duration(std::llround(sum_ / static_cast<double>(count_)));
}

base::Duration Histogram::standard_deviation() const {
    if (count_ < 2) return {};
    const auto n = static_cast<double>(count_);
    const double variance = (sum_of_squares_ - sum_ * sum_ / n) / (n - 1);
    return base::Duration(std::llround(std::sqrt(std::max(variance, 0.0))));
}

base::Duration Histogram::confidence95() const {
    constexpr double standard_errors = 1.96;
    if (count_ < 2) return {};
    const auto deviation = static_cast<double>(standard_deviation().count());
    return base::Duration(std::llround(standard_errors * deviation / std::sqrt(static_cast<double>(count_))));
}

base::Duration Histogram::percentile(double share) const {
    const auto wanted = static_cast<std::uint64_t>(std::ceil(share * static_cast<double>(count_)));
    std::uint64_t seen = 0;
    for (std::size_t i = 0; i < buckets_.size(); ++i) {
        seen += buckets_[i];
        if (seen >= std::max<std::uint64_t>(wanted, 1))
            return std::min(base::Duration(static_cast<std::int64_t>(highest_in(i))), max());
    }
    return max();
}

} // namespace bookstore::ctl
