#pragma once

/// \file
/// Brings Stripe's facts into the shop, and the shop's refunds to Stripe. Events, browsers and the order
/// group's leader all use these steps. Each depends on the state only, so it can be repeated in any order.

#include <bookstore/services/outside/stripe_client.hpp>

#include "roles/link/shop_link.hpp"

namespace bookstore::roles::payments {

namespace stripe = outside::stripe;

/// Thread: the loop. `shop` outlives this, and this its calls.
class StripeLink {
public:
    /// Whether the process has what a StripeLink needs.
    static bool is_configured(const NodeContext& context);

    /// Whether refund() has finished with the last refund of a stray payment. Only the order leader knows.
    using HasHandled = std::function<bool(const shop::StrayPayment& stray)>;

    StripeLink(ShopLink& shop, stripe::Client::Pace pace, HasHandled has_handled = {});

    stripe::Client& client() { return client_; }
    /// Whether a session was made by this shop, and not by another user of the account.
    bool is_ours(const stripe::Session& session) const;
    /// For people: the reason why a call has just failed with `error`.
    std::string describe(const boost::system::error_code& error) const;

    /// Asks for the session of `checkout` and records it. `expire`: closes it first if it is open.
    Call<stripe::Session::State> check(shop::Reservation checkout, bool expire, base::TimePoint deadline);
    /// Commits the payment of a paid session, and releases the copies of a closed one.
    Call<void> record(stripe::Session session, base::TimePoint deadline);
    /// Commits the refunds and the dispute that Stripe has for a payment, unless it is another user's.
    Call<void> review(std::string payment_id, base::TimePoint deadline);
    /// Commits what an event tells. Reads the object of a thin one first.
    Call<void> receive(stripe::Event event, base::TimePoint deadline);
    /// Makes the refund that `entry` asks for, once, or commits that Stripe refuses it. The payment's earlier
    /// refunds must be finished.
    Call<void> refund(shop::Entry entry, base::TimePoint deadline);

    /// The state of the catalog's journal. not_ready while the catalog waits after a restore.
    Call<shop::JournalStatus> journal_status(base::TimePoint deadline);

private:
    Call<ReadOrderAnswer> find_payment(std::string payment_id, base::TimePoint deadline);
    /// Nothing: the payment is not of a session of this shop.
    Call<std::optional<stripe::Session>> find_session(std::string payment_id, base::TimePoint deadline);
    /// Commits that the refund of a stray payment has failed, if the customer is still owed money and no
    /// refund is about to pay it.
    Call<void> review_stray_refund(std::string payment_id, base::TimePoint deadline);
    /// Returns the payment's order as it was before.
    Call<ReadOrderAnswer> review_refunds(std::string payment_id, base::TimePoint deadline);
    /// Commits the money of a stray payment that has left the account.
    Call<void> review_stray(std::string payment_id, base::TimePoint deadline);
    /// Returns nothing if the catalog has no such stray payment.
    Call<std::optional<shop::StrayPayment>> find_stray(std::string payment_id, base::TimePoint deadline);
    /// The part of the entry's refund that is still to be paid out: refunds in `earlier` whose entries a
    /// restore has lost cover the rest.
    Call<std::int64_t> uncovered(shop::Entry entry, std::optional<shop::OrderView> order,
                                 std::vector<stripe::Refund> earlier, base::TimePoint deadline);
    /// Finds or creates it at Stripe. The result has the entry's number as its id.
    Call<stripe::Refund> make_refund(shop::Entry entry, std::optional<shop::OrderView> order,
                                     base::TimePoint deadline);
    /// Marks the refund of `entry` as pending, and also the order's later Stripe refunds, which must wait for
    /// it.
    Call<void> note_waiting(shop::Entry entry, base::TimePoint deadline);
    /// `order`: nothing for a stray payment.
    Call<void> note_refund(std::optional<shop::OrderView> order, stripe::Refund refund,
                           base::TimePoint deadline);
    Call<void> change_order(shop::ChangeOrder command, base::TimePoint deadline);
    shop::Author author() const;

    ShopLink& shop_;
    stripe::Client client_;
    HasHandled has_handled_;
};

} // namespace bookstore::roles::payments
