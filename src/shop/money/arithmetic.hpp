#pragma once

/// \file
/// The arithmetic of accounts that their rules, their state and the ledger share.

#include <bookstore/shop/ledger.hpp>

namespace bookstore::shop {

/// An amount for each line, and then one for the shipping.
using Charges = std::vector<std::int64_t>;

std::int64_t sum_of(const Charges& amounts);
Charges plus(Charges amounts, const Charges& more, std::int64_t sign = 1);

/// The smaller of each two amounts.
inline Charges lesser(Charges amounts, const Charges& limits) {
    std::ranges::transform(amounts, limits, amounts.begin(), std::ranges::min);
    return amounts;
}
/// The part of each amount that exceeds its limit.
inline Charges beyond(const Charges& amounts, const Charges& limits) {
    return plus(amounts, lesser(amounts, limits), -1);
}
inline Charges above_zero(const Charges& amounts) {
    return beyond(amounts, Charges(amounts.size()));
}
/// Divides `amount` in proportion to `limits`, as far as they reach.
inline Charges part_of(std::int64_t amount, const Charges& limits) {
    return apportion(std::max<std::int64_t>(std::min(amount, sum_of(limits)), 0), limits);
}

// ---- charges.cpp ----

std::int64_t granted_refunds(const OrderView& order);
bool was_paid_in_full(const OrderView& order);
/// The prices without the copies that have left before the payment, or while the order waited.
Charges billed_prices(const OrderView& order);
/// The same after adjustments. Only money beyond their sum can be a debt without tax.
Charges adjusted_bill(const OrderView& order);
/// Refunded money without a purpose lowers the shipping if copies came back, and then all charges.
Charges after_goodwill(const OrderView& order, Charges charges, std::int64_t goodwill);
/// No refund, return or adjustment has changed the order's charges yet.
bool is_as_placed(const OrderView& order);
/// OrderView::purposes, or those that explain the charges of an order that has none yet.
Purposes purposes_of(const OrderView& order);
/// `entry` leads from `before` to `after`. Below level 13, a return calls this once for each method of its
/// refund, so `returned` carries the unrefunded price of its copies from one call to the next.
Purposes purposes_after(const OrderView& before, const OrderView& after, const Entry& entry,
                        Charges& returned);
Charges charges_by_purposes(const OrderView& order, const Purposes& stored);
/// The part of a return's refund that pays for its copies, and so repeats no failed refund.
std::int64_t refund_for_copies(const OrderView& before, const OrderView& after, const Entry& entry,
                               const Charges& returned, std::uint64_t level);
/// OrderView::unsent for `after`, which follows `before`. `unrelated` is the part of the change of the
/// refunds that concerns no failed one.
std::int64_t unsent_after(const OrderView& before, const OrderView& after, std::int64_t unrelated);
/// Sets the members of a new payment that later charges depend on. `level`: that of the shop's rules.
void note_state_before(Payment& payment, const OrderView& order, std::uint64_t level);
/// Adjustment::lowers; empty if all adjustments together would exceed the price.
Charges lowered_by(const Adjustment& adjustment, const OrderView& order);
/// Whether `adjustment` lowers no charge by more than its limit, such as adjustable_amounts().
bool fits_charges(const Adjustment& adjustment, const OrderView& order, const Charges& limits);
/// The money that stays charged for returned copies. The shop does not owe it.
std::int64_t kept_money(const OrderView& order);

// ---- owed_returns.cpp ----

struct OwedReturns {
    Charges owed, unfunded; ///< see OrderView
};
/// The part of OrderView::owed for which the shop has no money now.
Charges missing_funds(const OrderView& order);
/// Returns the money that the refund `id` paid for returned copies, limited to the part that `purposes` count
/// as kept now that the refund is undone. The amounts include tax at the present rates.
Charges kept_from_refund(const OrderView& before, const Purposes& purposes, const std::string& id);
/// The owed returns after `entry`, which leads from `before` to `after`. A refund pays the shop's other debts
/// first, and then those for returned copies in proportion.
OwedReturns owed_after(const OrderView& before, const OrderView& after, const Entry& entry,
                       std::uint64_t level);
/// The purposes of `after`, in which the newest refunds name the lines whose owed returns they have paid.
Purposes with_owed_returns_paid(const OrderView& before, const OrderView& after);

// ---- undone_refunds.cpp ----

/// Refund::spare of the new refunds of `after`, which has `purposes`.
std::int64_t spare_money(const OrderView& before, const OrderView& after, const Purposes& purposes);
/// The part of the refund `id` for which no failed refund becomes due again when it is taken back.
std::int64_t not_due_again(const OrderView& order, const std::string& id);

// ---- methods.cpp ----

/// A refund may not record it.
std::string method_of(const OrderView& order, const Refund& refund);
/// Divides a refund among the methods by which the money came, beginning with the last payment.
std::vector<Payment> ways_back(const OrderView& order, std::int64_t refund);
/// Divides the purposes of one refund among its methods, which `before` does not have yet. Debts come first,
/// as an overpayment came with the last payment. Each method then has its share of the copies. Owed returns
/// follow the copies that the refund comes with.
void divide_among_methods(Purposes& purposes, const OrderView& before, const OrderView& after);

// ---- ledger.cpp ----

/// Leaves out money beyond the charges, except that of owed and of failed refunds.
Charges amounts_on(const OrderView& order, Basis basis);
/// Divides `amounts` among the order's rates.
std::vector<Share> shares_of(const OrderView& order, const Charges& amounts, Basis basis);
/// The money that the shop owes, apart from lost refunds.
std::int64_t shop_debt(const OrderView& order);
/// The largest debt that corrected addresses can explain.
std::int64_t further_tax(const OrderView& order);
/// Whether the order waits, although a dispute or a refund in Stripe's dashboard has taken all its money.
bool waits_without_money(const OrderView& order);

// ---- order_view.cpp ----

/// The copies of each line in `returned`, which OrderView::lines_for() has given.
std::vector<std::int64_t> copies_by_line(const OrderView& order, const std::vector<ReturnedLine>& returned);

/// See StaffStep::basis. Orders store these sums, so their list must stay as it is.
std::vector<std::int64_t> basis_of(const OrderView& order, const StaffStep& step);
/// The refunds that `step` has made, and that are not taken back.
std::vector<Refund> refunds_of(const OrderView& order, const StaffStep& step);
/// Records the charges and the payment of a checkout that has no account.
void open_account(OrderView& order);
/// The opposite of advance(), for an entry that was never committed. A later `pay_by` stays, and so does
/// the dispute of an order without an account.
void retreat(OrderView& order, const Entry& entry);

inline std::int64_t copies_left(const OrderView& order) {
    std::int64_t copies = 0;
    for (const OrderLine& line : order.lines)
        copies += line.left();
    return copies;
}

/// Old orders do not record which of their rates a line has.
inline bool records_rates(const OrderView& order) {
    return !order.lines.empty() && !order.lines.front().tax_rate.empty();
}

inline bool has_copies(const OrderView& order) {
    return std::ranges::any_of(order.lines, [](const OrderLine& line) { return line.left() > 0; });
}

} // namespace bookstore::shop
