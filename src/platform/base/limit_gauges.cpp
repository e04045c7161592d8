#include <bookstore/platform/base/limit_gauges.hpp>

#include <prometheus/gauge.h>

namespace bookstore::base {

void LimitGauges::measure(std::string_view name, std::uint64_t used, std::uint64_t max) {
    Limit& limit = limits_[name];
    if (limit.used == nullptr)
        limit.used =
            &metrics_.gauge("bookstored_limit_used_ratio", "The used part of a limit; at 1, it refuses.",
                            {{"limit", std::string(name)}});
    limit.used->Set(max == 0 ? 0 : static_cast<double>(used) / static_cast<double>(max));
    if (std::exchange(limit.max, max) != max && limit.reached != nullptr) limit.reached->Set(0);
    if (max > 0 && used >= max) reach(name);
}

void LimitGauges::reach(std::string_view name) {
    Limit& limit = limits_[name];
    if (limit.reached == nullptr)
        limit.reached = &metrics_.gauge("bookstored_limit_reached_timestamp_seconds",
                                        "When a limit was last reached.", {{"limit", std::string(name)}});
    limit.reached->Set(unix_seconds(scheduler_.wall_now()));
    if (limit.log.pass(scheduler_.now()))
        log::warning("a limit is reached, so requests are refused; see bookstorectl doctor",
                     {{"limit", name}});
}

} // namespace bookstore::base
