#include "roles/frontend/shop_levels.hpp"

#include <algorithm>

#include <bookstore/platform/net/loop.hpp>
#include <bookstore/protocol/http_api.hpp>

namespace bookstore::roles::frontend {

using cluster::Role;

std::uint64_t ShopLevels::of(Role role) const {
    std::uint64_t level = 0;
    for (unsigned id = 0; id < monitor_.ids(role); ++id)
        level = std::max(level, monitor_.view(role, id).last.group_feature_level);
    return level;
}

std::uint64_t ShopLevels::of_shop() const {
    const std::uint64_t catalog = of(Role::catalog), order = of(Role::order);
    return order == 0 ? catalog : std::min(catalog, order);
}

Checking<void> ShopLevels::require(std::uint64_t level, base::TimePoint deadline) const {
    constexpr base::Duration poll_interval = base::milliseconds(50);
    const auto began = scheduler_.now();
    const auto until = began + std::min(2 * config_.health.interval, (deadline - began) / 2);
    while (!has(level) && scheduler_.now() < until)
        co_await net::sleep_until(scheduler_, scheduler_.now() + poll_interval);
    co_return check(level);
}

http::Response ShopLevels::refusal(std::uint64_t level) const {
    for (const Role role : {Role::catalog, Role::order})
        if (const auto used = of(role); used != 0 && used < level && monitor_.up(role) > 0)
            return feature_level_response(level);
    const Role silent = of(Role::catalog) < level ? Role::catalog : Role::order;
    return http::problem_from(
        base::Errc::not_ready,
        "This frontend reaches no " + std::string(to_string(silent)) +
            " replica that is ready. Check that they run, and that no firewall blocks them.");
}

} // namespace bookstore::roles::frontend
