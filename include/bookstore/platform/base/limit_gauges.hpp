#pragma once
/// \file
/// The metrics and the log line for limits that refuse customers. findings/limits.cpp has their names.
#include <map>
#include <string_view>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/metrics.hpp>
#include <bookstore/platform/base/scheduler.hpp>

namespace bookstore::base {

/// Thread: the loop. The references, and the names of the limits, outlive this.
class LimitGauges {
public:
    LimitGauges(Metrics& metrics, const Scheduler& scheduler) : metrics_(metrics), scheduler_(scheduler) {}

    /// Call it often. A `max` of 0 means no limit. A changed limit counts as never reached.
    void measure(std::string_view name, std::uint64_t used, std::uint64_t max);
    /// For a limit that only a burst reaches: call it at each refusal.
    void reach(std::string_view name);

private:
    struct Limit {
        prometheus::Gauge *used = nullptr, *reached = nullptr;
        std::uint64_t max = 0;
        LogLimit log{seconds(60)};
    };

    Metrics& metrics_;
    const Scheduler& scheduler_;
    std::map<std::string_view, Limit> limits_;
};

} // namespace bookstore::base
