#pragma once
/// \file
/// Makes both groups agree while the shop has no journal (docs/architecture/journal.md). The order leader
/// tells the catalog which sales have an order, and records the sales that have none because their replica
/// failed.

#include <memory>
#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include <bookstore/cluster/leader_client.hpp>
#include <bookstore/protocol/protocol.hpp>

#include "roles/group/group_member.hpp"
#include "roles/group/number_clock.hpp"

namespace bookstore::roles::order {

/// Thread: the loop. The Follower calls it while its replica leads.
class Reconciler {
public:
    /// References outlive this, and this its executor's handlers.
    Reconciler(const NodeContext& context, OrderReplica& replica, cluster::LeaderClient& catalog);

    /// True when the next page of sales without an order may follow at once.
    boost::asio::awaitable<bool> reconcile();
    /// Tells the catalog which numbers from `first` on are recorded; does nothing if `first` is 0. Returns
    /// false if the proposal fails.
    boost::asio::awaitable<bool> confirm(shop::OrderNumber first);
    /// Records the orders of `sales` that have none. False unless all have one now.
    boost::asio::awaitable<bool> record_missing(const std::vector<shop::Order>& sales);

    /// Neither group has ever had an order. `last_sale` is the catalog's.
    bool is_new_shop(shop::OrderNumber last_sale) const;
    /// A number above all that were ever used, after a restore or a recovery. Takes up to a second.
    boost::asio::awaitable<shop::OrderNumber> next_order(shop::OrderNumber last_sale);

    /// Proposes to the catalog. The command may be applied more than once.
    boost::asio::awaitable<base::result<replication::CommandResult>> propose(std::string command);
    /// For a call to either group that begins now.
    base::TimePoint deadline() const;

private:
    /// Tells a catalog that waits for it the number of its next sale.
    boost::asio::awaitable<void> continue_orders(shop::OrderNumber last_sale);
    boost::asio::awaitable<base::result<UnconfirmedAnswer>> fetch_unconfirmed();

    bool active() const { return replica_.leading(); }

    NodeContext context_;
    OrderReplica& replica_;
    cluster::LeaderClient& catalog_;
    NumberClock clock_; ///< tells when a sale without an order has been abandoned
};

} // namespace bookstore::roles::order
