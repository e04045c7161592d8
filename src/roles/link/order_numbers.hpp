#pragma once
/// \file
/// The steps by which the order group's leader and the catalog agree on the order numbers in use.

#include <bookstore/protocol/protocol.hpp>

#include "roles/group/group_member.hpp"

namespace bookstore::roles::order {

/// Thread: the loop. References outlive this, and this its calls.
struct OrderNumbers {
    base::Scheduler& clock;
    OrderReplica& replica;
    cluster::LeaderClient& catalog;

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
};

} // namespace bookstore::roles::order
