#pragma once

/// \file
/// All that follows from an order's account: sums, postings, and what the staff can and should do. Pure. The
/// functions also take plain purchases and orders from below level 10.

#include <map>

#include <bookstore/shop/journal.hpp>

namespace bookstore::shop {

enum class Basis : std::uint8_t {
    charged,  ///< the present charges, as in the ledger and on invoices
    paid,     ///< the money that the shop has, as in reports
    supplied, ///< the charges of a completed order, and else the money that the shop has for them
};

/// A part of an order.
struct Share {
    ItemId item{};           ///< of by_line()
    std::string rate;        ///< empty: no tax, or for a line, not recorded
    std::int64_t copies = 0; ///< neither returned nor cancelled; Basis::paid: 0 while the order is unpaid
    std::int64_t gross = 0, tax = 0;
    std::int64_t shipping = 0, shipping_tax = 0; ///< of by_rate(): the parts of `gross` and `tax`
    bool operator==(const Share&) const = default;
};

// With Basis::paid, `gross` adds up to OrderView::refundable() and the kept surplus. Money beyond the
// charges has no tax: it is in a last share without a rate, or in the share of the shipping.

/// One share for each of the order's rates.
std::vector<Share> by_rate(const OrderView& order, Basis basis);
/// Like by_rate() with Basis::paid, but money that is owed after a cancellation or a lower price keeps its
/// rate until it is refunded. So the shares change when money moves, as a till needs them.
std::vector<Share> held_by_rate(const OrderView& order);
/// One share for each line, and a last one for the shipping.
std::vector<Share> by_line(const OrderView& order, Basis basis);
/// Only `copies` and `tax`, with Basis::paid, for an order with an account. The methods share the tax in the
/// money that they still have, and the one that completes the payment has the copies. An overpayment has
/// none.
std::map<std::string, Share> by_method(const OrderView& order);

/// For reports, after advance(): notes in a refund what the failed ones that it repeats were for. It repeats
/// one of the same amount, or else all in proportion. The catalog's orders lack this, as those of old levels
/// must stay as they are.
void note_repetition(const OrderView& before, const Entry& entry, OrderView& after);

/// OrderView::charges, also for an order without an account.
std::vector<std::int64_t> charges_of(const OrderView& order);
/// The price of each line as it was ordered, and then of the shipping, with tax.
std::vector<std::int64_t> ordered_prices(const OrderView& order);
/// The same for the copies that are not returned.
std::vector<std::int64_t> prices_of_rest(const OrderView& order);
/// The amount by which adjustments lower each of those prices.
std::vector<std::int64_t> adjusted_amounts(const OrderView& order);
/// Above 0: the customer owes. Below 0: the shop owes. A lost dispute is the shop's loss, not a debt.
std::int64_t balance_of(const OrderView& order);
/// The part of the write-offs that no later payment has taken back. Nothing: the order has none, or lacks
/// OrderView::purposes, so that they count in full.
std::optional<std::int64_t> forgiven_debt(const OrderView& order);
/// The amount by which an adjustment can still lower each charge. It is with or without tax, like the order's
/// prices.
std::vector<std::int64_t> adjustable_amounts(const OrderView& order);
/// Like adjustable_amounts(), for an adjustment that is also refunded. Empty if the order is not paid in
/// full or has a refund that has failed or is unexplained.
std::vector<std::int64_t> repayable_amounts(const OrderView& order);
/// The money that pages, papers and mails ask the customer for.
std::int64_t amount_due(const OrderView& order);
/// Returns the payment deadline, corrected for summer time in `time_zone`. A deadline is the end of a day,
/// but the catalog moves `pay_by` in steps of 24 hours, so a clock change can shift it by up to an hour.
std::optional<base::WallTime> deadline_in(const OrderView& order, const std::string& time_zone);
/// Applies deadline_in() to `pay_by`, and to the invoices that are due at `pay_by`.
void correct_deadline(OrderView& order, const std::string& time_zone);
/// Returns the refunded money, as one sum for each method and each gift card. Failed refunds do not count.
std::vector<Payment> refunds_by_way(const OrderView& order);
/// Returns the money that a sale has taken, as one sum for each method and each gift card. It includes the
/// payments for gift cards that were sold.
std::vector<Payment> tenders_of(const OrderView& sale);
/// Returns the money that the clerk hands back if `sale` is voided. It excludes payments by gift card, which
/// are refunded automatically.
std::vector<Payment> payouts_of_void(const OrderView& sale);
/// The most that a return can refund.
std::int64_t refund_max(const OrderView& order);
/// The price of `returned`, which OrderView::lines_for() has given, and the shop's debt. It includes the
/// shipping of a withdrawn order that is back whole. Without any copies, it has the money that was kept for
/// earlier ones. `level`: that of the shop's rules. Below 13, every suggestion has that money.
std::int64_t suggested_refund(OrderView order, const std::vector<ReturnedLine>& returned,
                              std::uint64_t level);
/// The money_method of the money that `entry` moves. Orders that record none count as paid to the bank.
std::string method_of(const OrderView& order, const Entry& entry);
/// The sum of the payments in cash.
std::int64_t cash_in(const std::vector<Payment>& payments);

struct Posting {
    std::string account;     ///< such as "assets:stripe" or "income:sales:DE:7"
    std::int64_t amount = 0; ///< a debit is positive
    bool operator==(const Posting&) const = default;
};

/// The postings of an order's next entry, by account. They add up to 0, and none is 0. For order.placed,
/// `order` is OrderView::of() its row; for a stray payment it is ignored. `first`: no earlier entry has this
/// stray payment.
std::vector<Posting> postings(const OrderView& order, const Entry& entry, bool first = true);

/// The names of the changes that the order allows now, such as "ship".
std::vector<std::string> actions_of(const OrderView& order);

/// The step that the action "undo" concerns, or null.
const StaffStep* last_step(const OrderView& order);
/// Returns the ids of the refunds that the action "undo_refund" offers. These are the staff's refunds, except
/// those that the action "undo" would take back as part of the last step.
std::vector<std::string> undoable_refunds(const OrderView& order);

/// The reasons why the order needs the staff now, such as "disputed". docs/design/checkout.md lists them.
std::vector<std::string> flags_of(const OrderView& order);

/// Whether an open order should not be sent, because its customer has withdrawn, or its money is in doubt.
bool is_on_hold(const OrderView& order);

bool is_closed_dispute(std::string_view status);

} // namespace bookstore::shop
