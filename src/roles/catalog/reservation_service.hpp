#pragma once

/// \file
/// The catalog's leader answers reads of reservations, quotes and stray payments, and ends the reservations
/// and unpaid orders whose time is over.

#include <bookstore/protocol/checkout_protocol.hpp>

#include "roles/group/group_member.hpp"

namespace bookstore::roles::catalog {

/// Thread: the loop. Every member of the group has one. References outlive this, and this its executor's
/// handlers.
class ReservationService {
public:
    ReservationService(const NodeContext& context, CatalogReplica& replica)
        : context_(context), replica_(replica) {}

    void start();
    void stop();

private:
    /// Completes when reads of the state are linearizable.
    boost::asio::awaitable<base::result<std::uint64_t>> confirm_leadership(base::TimePoint deadline);
    boost::asio::awaitable<base::result<FoundReservations>> find(FindReservations wanted,
                                                                 base::TimePoint deadline);
    boost::asio::awaitable<base::result<FoundStrayPayments>> find_payments(FindStrayPayments wanted,
                                                                           base::TimePoint deadline);
    boost::asio::awaitable<base::result<shop::CatalogOutcome>> quote(QuoteRequest wanted,
                                                                     base::TimePoint deadline);

    void schedule(base::Duration pause);
    boost::asio::awaitable<void> expire(std::vector<shop::CatalogCommand> due);

    NodeContext context_;
    CatalogReplica& replica_;
    std::unique_ptr<base::Timer> timer_;
    bool stopped_ = false;
};

} // namespace bookstore::roles::catalog
