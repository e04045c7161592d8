#pragma once
/// \file
/// The feature levels that a frontend hears of, and what it does differently below the newest one.

#include <bookstore/cluster/health.hpp>
#include <bookstore/protocol/route.hpp>

#include "roles/link/shop_link.hpp"

namespace bookstore::roles::compat {

/// Goes by the last heartbeats. Thread: the loop. References outlive this.
class ShopLevels {
public:
    ShopLevels(const NodeContext& context, const cluster::HealthMonitor& monitor)
        : config_(context.config), scheduler_(context.scheduler), monitor_(monitor) {}

    /// The level that the group of `role` uses; 0: unknown.
    std::uint64_t of(cluster::Role role) const;
    /// The lower one of both groups, because the order group stores the entries of changes. That of the
    /// catalog while the other is unknown.
    std::uint64_t of_shop() const;
    /// The level that both groups are known to use.
    std::uint64_t of_both() const { return std::min(of(cluster::Role::catalog), of(cluster::Role::order)); }
    bool has(std::uint64_t level) const { return of_both() >= level; }
    /// A new shop raises its level at once, but only the next heartbeat tells of it. Waits until `reached`
    /// holds, for two heartbeats and half the time to `deadline` at most, and returns its value.
    boost::asio::awaitable<bool> wait_until(std::function<bool()> reached, base::TimePoint deadline) const;
    /// The refusal unless has(level).
    Checked<void> check(std::uint64_t level) const { return has(level) ? Checked<void>() : refusal(level); }
    /// The same after that wait.
    Checking<void> require(std::uint64_t level, base::TimePoint deadline) const;
    /// Waits in that way until has(level) is certain: it holds, or a leader denies it in a heartbeat that is
    /// sent after this call. False: it is still uncertain.
    boost::asio::awaitable<bool> wait_until_certain(std::uint64_t level, base::TimePoint deadline) const;
    /// 503 to a request that needs `level`. Asks for an upgrade only if replicas that are up use a lower one.
    http::Response refusal(std::uint64_t level) const;

    /// Orders have accounts and invoices.
    bool has_accounts() const { return has(10); }
    /// Their charges follow from totals, and they take adjustments.
    bool has_totals() const { return has(11); }
    /// The refusal of a customer with details that the shop cannot store yet.
    Checked<void> check(const shop::Customer& customer) const;
    Checked<void> check_customer_patch(std::string_view patch) const;
    /// Asks for all that the replicas can answer. The caller applies ListOrders::needs to the answer, too.
    ListOrders fitted(ListOrders wanted) const;
    /// Sets ReadSales::by, or returns the refusal.
    Checked<void> fit(ReadSales& wanted, const std::string& by) const;
    /// Sets ChangeOrder::opens_account, or returns the refusal of a command that needs an account.
    Checked<void> fit(shop::ChangeOrder& command, const ShopLink& link) const;
    /// The order with its customer, from a replica of any release.
    Call<ReadOrderAnswer> read_order(ShopLink& link, shop::OrderNumber order, bool with_mails,
                                     base::TimePoint deadline) const;

private:
    const cluster::Config& config_;
    base::Scheduler& scheduler_;
    const cluster::HealthMonitor& monitor_;
};

} // namespace bookstore::roles::compat
