#pragma once
/// \file
/// Purchases while the shop has no journal (docs/design/purchase.md): each records its own order. The
/// order leader tells the catalog which sales have an order, and records the sales that have none because
/// their replica failed.

#include "roles/group/number_clock.hpp"
#include "roles/link/order_numbers.hpp"

namespace bookstore::roles::order {

/// `RecordOrder`s, shared between the attempts to record them.
using Records = std::shared_ptr<const std::vector<shop::RecordOrder>>;
using RecordAttempt = std::function<boost::asio::awaitable<base::result<void>>(base::TimePoint deadline)>;

/// Records all orders or fails.
boost::asio::awaitable<base::result<void>> record_at(OrderReplica& replica, Records records,
                                                     base::TimePoint deadline);
/// Repeats `attempt` until it succeeds. False: the outcome is unknown.
boost::asio::awaitable<bool> record_until(base::Scheduler& clock, RecordAttempt attempt,
                                          base::TimePoint deadline);

/// Thread: the loop. Runs while its replica leads.
class Reconciler {
public:
    explicit Reconciler(OrderNumbers numbers);

    /// True when the next page of sales without an order may follow at once.
    boost::asio::awaitable<bool> reconcile();

private:
    /// Tells a catalog that waits for it the number of its next sale.
    boost::asio::awaitable<void> continue_orders(shop::OrderNumber last_sale);
    boost::asio::awaitable<base::result<UnconfirmedAnswer>> fetch_unconfirmed();

    bool active() const { return numbers_.replica.leading(); }

    OrderNumbers numbers_;
    NumberClock clock_; ///< tells when a sale without an order has been abandoned
};

} // namespace bookstore::roles::order
