#pragma once
/// \file
/// The feature levels that a frontend hears of. A request whose level is not reached gets 503.

#include <bookstore/cluster/health.hpp>
#include <bookstore/protocol/route.hpp>
#include <bookstore/roles/group/node.hpp>

namespace bookstore::roles::frontend {

/// Reads the groups' feature levels from the last heartbeats. A known level is at least base::feature_floor.
/// Thread: the loop. The constructor's arguments must outlive this object.
class ShopLevels {
public:
    ShopLevels(const NodeContext& context, const cluster::HealthMonitor& monitor)
        : config_(context.config), scheduler_(context.scheduler), monitor_(monitor) {}

    /// The level that the group of `role` uses; 0: unknown.
    std::uint64_t of(cluster::Role role) const;
    /// The lower of the two groups' levels, because the order group must be able to store the catalog's
    /// entries. Returns the catalog's level while the order group's is unknown.
    std::uint64_t of_shop() const;
    /// Both groups are known to use `level`.
    bool has(std::uint64_t level) const {
        return std::min(of(cluster::Role::catalog), of(cluster::Role::order)) >= level;
    }
    /// The refusal unless has(level).
    Checked<void> check(std::uint64_t level) const { return has(level) ? Checked<void>() : refusal(level); }
    /// Like check(), but waits for the level, because only the next heartbeat reports a new one. The wait
    /// lasts at most two heartbeats, and at most half the time to `deadline`.
    Checking<void> require(std::uint64_t level, base::TimePoint deadline) const;
    /// 503 to a request that needs `level`. Asks for an upgrade only if replicas that are up use a lower one.
    http::Response refusal(std::uint64_t level) const;

private:
    const cluster::Config& config_;
    base::Scheduler& scheduler_;
    const cluster::HealthMonitor& monitor_;
};

} // namespace bookstore::roles::frontend
