#pragma once

/// \file
/// The parts of an order's bill, and the purposes of its money, which the files of this folder share.

#include "shop/money/arithmetic.hpp"

namespace bookstore::shop {

using Copies = std::vector<std::int64_t>; ///< for each line

// ---- charges.cpp ----

Copies returned_copies(const OrderView& order);
/// The position of the charge that a record names; without an item, that of the shipping.
std::size_t charge_of(const auto& named, const OrderView& order) {
    return order.index_of(named.item, named.line);
}
/// False: the part has repaid a debt that belongs to no copies.
inline bool names_line(const RefundPart& part) {
    return part.item != ItemId{} || part.line != 0;
}
/// As the order shows it: without the tax on top.
std::int64_t shown_price(const OrderView& order, std::size_t i);
/// The prices of the copies that are left, and of the shipping, after their discounts.
Charges agreed_prices(const OrderView& order, const Purposes& purposes);
/// The money for returned copies that stays charged for them.
Charges free_kept(const Purposes& purposes);
std::int64_t bill_of(const OrderView& order, const Purposes& purposes);
/// The refunded money whose purpose is unknown.
std::int64_t goodwill_of(const OrderView& order, const Purposes& purposes);
/// The part of the bill that the customer has not paid, whatever was written off. Below 0: the shop's debt.
std::int64_t unpaid_part(const OrderView& order, const Purposes& purposes);
/// The sum of `bill` with the order's present tax.
std::int64_t price_of(const ForgivenBill& bill, const OrderView& order);
/// The write-offs, less the tax that corrected addresses have taken from their bill since.
std::int64_t write_offs_left(const OrderView& order, const Purposes& purposes);
/// The share `part` / `whole` of `amount`, and at most all of it.
std::int64_t fraction(std::int64_t amount, std::int64_t part, std::int64_t whole);
/// The part for charge `i`; that of the shipping stands for a debt. Adds it if it is missing under the
/// present tax. `is_owed`: it is the debt for the line's copies, so they are never charged again.
RefundPart& part_for(Purposes& purposes, const OrderView& order, const Refund& refund, std::size_t i,
                     bool is_owed = false);
/// The part of `refund` that has a purpose.
std::int64_t earmarked(const Purposes& purposes, const Refund& refund);
/// Gives `amount` of the newest refunds a purpose: see part_for().
void earmark(Purposes& purposes, const OrderView& order, std::size_t i, std::int64_t amount,
             bool is_owed = false);
void drop_empty_parts(Purposes& purposes);
void pay_for_copies(Purposes& purposes, const OrderView& order, const Charges& amounts);
/// Up to `most` of the goodwill that has repaid a lower tax is goodwill again.
void free_goodwill(Purposes& purposes, std::int64_t most);

// ---- owed_returns.cpp ----

/// Earlier refunds have paid a part of the owed return that leads to `after`. These are `goodwill`, and the
/// refunds that have left a part of the bill unpaid, as far as the return ends that debt.
void pay_with_earlier_refunds(Purposes& purposes, const OrderView& before, const OrderView& after,
                              std::int64_t goodwill);

// ---- undone_refunds.cpp ----

/// Gives the purposes of the refund `id` to the spare money of later refunds. The last parts of a refund must
/// be those of its spare money.
void hand_on_purposes(Purposes& purposes, const OrderView& before, const std::string& id);
/// False for a refund from below level 13.
bool has_only_repaid_debts(const OrderView& order, const Purposes& purposes, const std::string& id);

// ---- failed_refunds.cpp ----

/// The sum of the failed refunds, repeated or not.
std::int64_t failed_amount(const OrderView& order);
/// The uses of refunded money: an amount for the returned copies of each charge, then one for a debt, and
/// last the goodwill.
using Uses = Charges;
/// Both need OrderView::by_totals. A repetition has the uses of the failed refund.
Uses uses_of(const Refund& refund, const OrderView& order, const Purposes& purposes);
Uses unsent_uses(const OrderView& order, const Purposes& purposes);

// ---- corrected_addresses.cpp ----

/// The amount of `part`, less the tax that corrections have taken from its copies since.
std::int64_t present_amount(const RefundPart& part, const OrderView& order);
/// Charges the copies again that `part` has refunded. Its `amount` has the tax of its own time.
void keep_again(Purposes& purposes, const OrderView& order, const RefundPart& part, std::int64_t amount);
/// `order` does not have the write-off yet.
void note_write_off(Purposes& purposes, const OrderView& order, const Adjustment& write_off);
/// A paid order may owe the tax of a corrected address. The money for returned copies pays that first.
void pay_debt_from_kept(Purposes& purposes, const OrderView& order);
/// Lets `refund` pay for the copies that it comes with, whose unrefunded prices are `returned`. Returns that
/// part. The last copies pay a tax that is owed first, so that refunding all the money leaves no debt.
std::int64_t refund_copies(Purposes& purposes, const OrderView& order, std::int64_t refund,
                           Charges& returned);
/// The tax was deducted from a full refund, so the customer has paid it, unless that refund is taken back.
void deduct_tax_from_refund(Purposes& purposes, const OrderView& order);
/// The last refund of `order` goes on by another method, so its deduction came too early.
void undo_deduction(Purposes& purposes, const OrderView& order);
/// Kept money pays for a higher tax, and goodwill repays a lower one. The next change of money stores that.
Purposes with_tax_paid(Purposes purposes, const OrderView& order);
/// The purposes that give the order's present charges.
Purposes present_purposes(const OrderView& order);
/// Gives no money a new purpose, because the address may be corrected back. with_tax_paid() does that.
Purposes after_correction(const Purposes& former, const OrderView& before, const OrderView& after);

} // namespace bookstore::shop
