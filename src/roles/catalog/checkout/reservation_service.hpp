#pragma once

/// \file
/// The catalog's leader answers reads of reservations, quotes and stray payments, and ends the reservations
/// and unpaid orders whose time is over. It also serves long queues, and keeps the pause for cancellations
/// and erasures.

#include <bookstore/platform/base/log.hpp>

#include "roles/catalog/checkout/pause_clock.hpp"
#include "roles/group/group_member.hpp"
#include "roles/group/leader_task.hpp"

namespace bookstore::roles::catalog {

/// Thread: the loop. Every member of the group has one. References outlive this, and this its executor's
/// handlers.
class ReservationService {
public:
    ReservationService(const NodeContext& context, CatalogReplica& replica);

    void start();
    void stop();

private:
    boost::asio::awaitable<base::result<FoundReservations>> find(FindReservations wanted,
                                                                 base::TimePoint deadline);
    boost::asio::awaitable<base::result<FoundStrayPayments>> find_payments(FindStrayPayments wanted,
                                                                           base::TimePoint deadline);
    boost::asio::awaitable<base::result<shop::Outcome>> quote(QuoteRequest wanted, base::TimePoint deadline);

    Call<Encoded> try_checkouts(Encoded commands, base::TimePoint);
    Call<shop::Outcome> quote_sale(shop::SellAtCounter sale, base::TimePoint deadline);
    Call<Overdue> find_overdue(NoRequest, base::TimePoint deadline);

    struct Due {
        Overdue overdue;
        std::optional<shop::NoteTime> note = {};
        std::vector<shop::CatalogCommand> expiries = {}; ///< those that need not wait
    };
    Due find_due();
    /// Looks at the next awaited books, in a circle.
    std::vector<shop::ItemId> books_to_serve();
    /// Like books_to_serve(), but finds books of open orders whose embargo has moved or ended.
    std::vector<shop::ItemId> outdated_embargoes(shop::ShopDay day);
    /// Also sets the gauges.
    bool has_due_work();
    boost::asio::awaitable<void> expire();

    NodeContext context_;
    CatalogReplica& replica_;
    PauseClock pause_clock_;
    bool has_deadlines_; ///< other shops store no notes
    prometheus::Gauge& pause_seconds_;
    prometheus::Gauge& overdue_orders_;
    prometheus::Gauge& cards_held_;
    base::LogLimit log_limit_{std::chrono::hours(1)};
    shop::ItemId served_until_{}, embargoes_until_{};
    bool progressed_ = false;        ///< in the last run, so more may be due
    std::uint64_t mutated_term_ = 0; ///< only for a MUTANT
    LeaderTask task_;
};

} // namespace bookstore::roles::catalog
