// The charges of an order, and the purposes of its refunds and adjustments (docs/design/checkout.md).

#include <map>
#include <ranges>

#include <bookstore/base/mutant.hpp>

#include "shop/money/arithmetic.hpp"

namespace bookstore::shop {
namespace {

using Copies = std::vector<std::int64_t>; ///< for each line

Copies returned_copies(const OrderView& order) {
    Copies copies(order.lines.size());
    std::ranges::transform(order.lines, copies.begin(),
                           [](const OrderLine& line) { return line.returned.value_or(0); });
    return copies;
}

/// They have left the order while it waited, so they are never charged.
Copies unsupplied_copies(const OrderView& order) {
    Copies copies(order.lines.size());
    std::ranges::transform(order.lines, copies.begin(), &OrderLine::unsupplied);
    return copies;
}

Charges prices_without(const OrderView& order, const Copies& gone) {
    Charges prices = ordered_prices(order);
    for (std::size_t i = 0; i < std::min(order.lines.size(), gone.size()); ++i) {
        const std::int64_t all = order.lines[i].quantity;
        if (gone[i] > 0)
            prices[i] = gone[i] >= all ? 0 : apportion(prices[i], {all - gone[i], gone[i]}).front();
    }
    return prices;
}

/// The copies that had come back when the order was paid in full. Nothing: no payment has done that.
std::optional<Copies> removed_before_payment(const OrderView& order) {
    std::int64_t unnoted = order.received(); // from Stripe, or from below level 11
    std::optional<Copies> removed;
    for (const Payment& payment : order.payments) {
        if (payment.at != base::WallTime{}) unnoted -= payment.amount.value_or(0);
        if (!removed) removed = payment.removed;
    }
    return unnoted >= order.total ? Copies(order.lines.size()) : removed;
}

/// The position of its charge; without an item, that of the shipping.
std::size_t charge_of(ItemId item, const OrderView& order) {
    return static_cast<std::size_t>(std::ranges::find(order.lines, item, &SoldLine::item) -
                                    order.lines.begin());
}

/// As the order shows it: without the tax on top.
std::int64_t shown_price(const OrderView& order, std::size_t i) {
    return i < order.lines.size() ? order.lines[i].quantity * order.lines[i].cost
                                  : order.shipping.value_or(0);
}

Charges named_adjustments(const OrderView& order) {
    Charges sums(order.lines.size() + 1);
    for (const Adjustment& one : order.adjustments)
        sums[charge_of(one.item, order)] -= one.write_off ? 0 : one.amount;
    return sums;
}

/// The share `part` / `whole` of `amount`, and at most all of it.
std::int64_t fraction(std::int64_t amount, std::int64_t part, std::int64_t whole) {
    return part <= 0 ? 0 : apportion(amount, {part, std::max<std::int64_t>(whole - part, 0)}).front();
}

/// Adds the tax on top, at the present rates, to a part of each shown price.
Charges with_tax(const OrderView& order, Charges amounts) {
    const Charges prices = ordered_prices(order);
    for (std::size_t i = 0; i < amounts.size(); ++i)
        amounts[i] = fraction(prices[i], amounts[i], shown_price(order, i));
    return amounts;
}

Charges shown_prices_of_rest(const OrderView& order) {
    Charges prices(order.lines.size() + 1, order.shipping.value_or(0));
    std::ranges::transform(order.lines, prices.begin(),
                           [](const OrderLine& line) { return line.left() * line.cost; });
    return prices;
}

/// The prices of the copies that are left, and of the shipping, after their discounts.
Charges agreed_prices(const OrderView& order, const Purposes& purposes) {
    // The shipping stays if copies came back after the bill was settled.
    const auto is_for_copies = [](const RefundPart& part) { return part.item != ItemId{}; };
    const bool was_settled =
        sum_of(purposes.kept) > 0 || std::ranges::any_of(purposes.refunds, is_for_copies);
    Charges prices = prices_of_rest(order);
    if (!was_settled && !has_copies(order)) prices.back() = billed_prices(order).back();
    return plus(prices, lesser(with_tax(order, purposes.discounts), prices), -1);
}

/// The money for returned copies that stays charged for them.
Charges free_kept(const Purposes& purposes) {
    Charges amounts = plus(purposes.kept, purposes.kept_for_tax, -1);
    for (std::int64_t& amount : amounts)
        amount = std::max<std::int64_t>(amount, 0);
    return amounts;
}

std::int64_t bill_of(const OrderView& order, const Purposes& purposes) {
    return sum_of(agreed_prices(order, purposes)) + sum_of(free_kept(purposes));
}

std::int64_t written_off(const OrderView& order) {
    std::int64_t sum = 0;
    for (const Adjustment& one : order.adjustments)
        sum -= one.write_off ? one.amount : 0;
    return sum;
}

/// The refunded money whose purpose is unknown.
std::int64_t goodwill_of(const OrderView& order, const Purposes& purposes) {
    std::int64_t rest = granted_refunds(order) - purposes.goodwill_for_tax;
    for (const RefundPart& part : purposes.refunds)
        rest -= part.amount;
    return rest;
}

/// The part of the bill that the customer has not paid, whatever was written off. Below 0: the shop's debt.
std::int64_t unpaid_part(const OrderView& order, const Purposes& purposes) {
    return bill_of(order, purposes) - goodwill_of(order, purposes) - order.received() +
           granted_refunds(order);
}

/// The sum of `bill` with the order's present tax.
std::int64_t price_of(const ForgivenBill& bill, const OrderView& order) {
    const Charges prices = prices_without(order, bill.returned);
    const Charges discounts = with_tax(order, plus(Charges(prices.size()), bill.discounts));
    return sum_of(prices) - sum_of(lesser(discounts, prices));
}

/// The write-offs, less the tax that corrected addresses have taken from their bill since.
std::int64_t write_offs_left(const OrderView& order, const Purposes& purposes) {
    const std::optional<ForgivenBill>& bill = purposes.forgiven_bill;
    if (!bill) return written_off(order);
    return std::max<std::int64_t>(std::min(price_of(*bill, order) - bill->rest, written_off(order)), 0);
}

/// A write-off or a waived tax forgives only what is still unpaid.
std::int64_t forgiven(const OrderView& order, const Purposes& purposes) {
    if (MUTANT("keeps-write-off")) return written_off(order);
    return std::max<std::int64_t>(
        std::min(unpaid_part(order, purposes), write_offs_left(order, purposes) + purposes.waived_tax), 0);
}

// ---- Money for returned copies under another tax ----

/// The charge at another price of its line, whose price without tax is `shown`.
std::int64_t repriced(const EarlierCharge& charge, std::int64_t price, std::int64_t shown) {
    if (price == charge.price) return charge.amount;
    return fraction(price, fraction(shown, charge.amount, charge.price), shown);
}

/// The money for returned copies in `charge` under the order's present tax. `i` is its position.
std::int64_t kept_in(const EarlierCharge& charge, const OrderView& order, const Purposes& purposes,
                     std::size_t i) {
    const std::int64_t amount = repriced(charge, ordered_prices(order)[i], shown_price(order, i));
    return std::max<std::int64_t>(amount - agreed_prices(order, purposes)[i], 0);
}

/// The charge before the corrections, unless money has changed it since. Each correction starts from there,
/// so that roundings do not add up.
EarlierCharge uncorrected_charge(const OrderView& order, const Purposes& purposes, std::size_t i) {
    if (i < purposes.uncorrected.size() && purposes.uncorrected[i].price > 0 &&
        kept_in(purposes.uncorrected[i], order, purposes, i) == purposes.kept[i])
        return purposes.uncorrected[i];
    if (purposes.kept[i] == 0) return {};
    return {agreed_prices(order, purposes)[i] + purposes.kept[i], ordered_prices(order)[i]};
}

void set_kept(Purposes& purposes, const OrderView& order, std::size_t i, const EarlierCharge& charge) {
    purposes.uncorrected.resize(purposes.kept.size());
    purposes.uncorrected[i] = charge;
    purposes.kept[i] = kept_in(charge, order, purposes, i);
}

/// Charges the copies again that `part` has refunded. Its `amount` has the tax of its own time.
void keep_again(Purposes& purposes, const OrderView& order, const RefundPart& part, std::int64_t amount) {
    const std::size_t i = charge_of(part.item, order);
    const std::int64_t price = ordered_prices(order)[i];
    if (part.price == 0 || part.price == price) {
        purposes.kept[i] += amount;
        return;
    }
    EarlierCharge charge = uncorrected_charge(order, purposes, i);
    if (charge.price == 0) charge = {agreed_prices(order, purposes)[i], price};
    set_kept(purposes, order, i, {repriced(charge, part.price, shown_price(order, i)) + amount, part.price});
}

// ---- The purposes of refunds ----

/// Adds it if it is missing under the present tax.
RefundPart& part_for(Purposes& purposes, const Refund& refund, ItemId item) {
    const auto same = std::ranges::find_if(purposes.refunds, [&](const RefundPart& part) {
        return part.refund == refund.id && part.item == item && part.price == 0;
    });
    return same != purposes.refunds.end() ? *same
                                          : purposes.refunds.emplace_back(RefundPart{refund.id, item});
}

/// Gives `amount` of the newest refunds a purpose: see RefundPart::item.
void earmark(Purposes& purposes, const OrderView& order, ItemId item, std::int64_t amount) {
    for (const Refund& refund : order.refunds | std::views::reverse) {
        if (amount <= 0) return;
        std::int64_t free = refund.amount;
        for (const RefundPart& part : purposes.refunds)
            free -= part.refund == refund.id ? part.amount : 0;
        if (free <= 0) continue;
        part_for(purposes, refund, item).amount += std::min(free, amount);
        amount -= free;
    }
}

void pay_for_copies(Purposes& purposes, const OrderView& order, const Charges& amounts) {
    if (MUTANT("refunds-at-average-rate")) return;
    for (std::size_t i = 0; i < order.lines.size(); ++i)
        earmark(purposes, order, order.lines[i].item, amounts[i]);
    purposes.kept = plus(purposes.kept, amounts, -1);
}

/// Up to `most` of the goodwill that has repaid a lower tax is goodwill again.
void free_goodwill(Purposes& purposes, std::int64_t most) {
    purposes.goodwill_for_tax -= std::min(std::max<std::int64_t>(most, 0), purposes.goodwill_for_tax);
}

/// Removes the purposes of a refund that was taken back. After a failed one, they may be under another id.
void release_refund(Purposes& purposes, const OrderView& order, const std::string& id, std::int64_t amount) {
    const auto release = [&](RefundPart& part, std::int64_t most) {
        const std::int64_t freed = std::clamp<std::int64_t>(most, 0, part.amount);
        part.amount -= freed;
        amount -= freed;
        const std::int64_t deducted = part.refund == id ? std::exchange(part.deducted, 0) : 0;
        if (part.item != ItemId{} && freed + deducted > 0)
            keep_again(purposes, order, part, freed + deducted);
    };
    for (RefundPart& part : purposes.refunds)
        if (part.refund == id) release(part, amount);
    free_goodwill(purposes, -goodwill_of(order, purposes));
    for (RefundPart& part : purposes.refunds | std::views::reverse)
        release(part, -goodwill_of(order, purposes));
    std::erase_if(purposes.refunds,
                  [](const RefundPart& part) { return part.amount == 0 && part.deducted == 0; });
}

/// The money that the shop owes beyond the bill. Goodwill has repaid none of it.
std::int64_t surplus_of(const OrderView& order, const Purposes& purposes) {
    std::int64_t beyond_total = order.received() - order.total - purposes.goodwill_for_tax;
    for (const RefundPart& part : purposes.refunds)
        beyond_total -= part.item == ItemId{} ? part.amount : 0;
    // A payment that makes up for a lost dispute is no surplus.
    return -unpaid_part(order, purposes) - std::clamp<std::int64_t>(beyond_total, 0, order.charged_back());
}

// ---- The purposes of adjustments ----

/// Copies that leave take their discounts along. Returns the money that a paid order keeps for them.
Charges remove_copies(Purposes& purposes, const OrderView& before, const OrderView& after) {
    const bool is_paid = !before.is_unpaid() && forgiven(before, purposes) == 0;
    const Charges former = agreed_prices(before, purposes);
    for (std::size_t i = 0; i < after.lines.size() && !MUTANT("keeps-whole-discount"); ++i)
        purposes.discounts[i] =
            fraction(purposes.discounts[i], after.lines[i].left(), before.lines[i].left());
    const Charges prices = plus(former, lesser(agreed_prices(after, purposes), former), -1);
    Charges kept(prices.size());
    for (std::size_t i = 0; i < after.lines.size() && is_paid; ++i) {
        const std::int64_t gone = before.lines[i].left() - after.lines[i].left();
        kept[i] = fraction(prices[i], gone - (after.lines[i].unsupplied - before.lines[i].unsupplied), gone);
    }
    purposes.kept = plus(purposes.kept, kept);
    return kept;
}

/// A discount beyond the price of the copies that are left lowers the money kept for returned ones.
void add_discount(Purposes& purposes, const OrderView& order, const Adjustment& adjustment) {
    Charges wanted = purposes.discounts;
    wanted[charge_of(adjustment.item, order)] -= adjustment.amount;
    purposes.discounts = lesser(wanted, shown_prices_of_rest(order));
    const Charges beyond = plus(with_tax(order, wanted), with_tax(order, purposes.discounts), -1);
    purposes.kept = plus(purposes.kept, lesser(beyond, free_kept(purposes)), -1);
}

// ---- Corrected addresses ----

/// `order` does not have the write-off yet.
void note_write_off(Purposes& purposes, const OrderView& order, const Adjustment& write_off) {
    if (order.added_tax.empty()) return;
    ForgivenBill bill{returned_copies(order), purposes.discounts};
    bill.rest = price_of(bill, order) - write_offs_left(order, purposes) + write_off.amount;
    purposes.forgiven_bill = std::move(bill);
}

/// A paid order may owe the tax of a corrected address. The money for returned copies pays that first.
void pay_debt_from_kept(Purposes& purposes, const OrderView& order) {
    const Charges used = part_of(unpaid_part(order, purposes), free_kept(purposes));
    if (!order.is_cancelled() && sum_of(used) > 0) purposes.kept_for_tax = plus(used, purposes.kept_for_tax);
}

/// Lets `refund` pay for the copies that it comes with, whose unrefunded prices are `returned`. Returns that
/// part. The last copies pay a tax that is owed first, so that refunding all the money leaves no debt.
std::int64_t refund_copies(Purposes& purposes, const OrderView& order, std::int64_t refund,
                           Charges& returned) {
    returned.resize(purposes.kept.size());
    const Charges amounts =
        part_of(refund, lesser(returned, has_copies(order) ? purposes.kept : free_kept(purposes)));
    pay_for_copies(purposes, order, amounts);
    returned = plus(returned, amounts, -1);
    if (sum_of(amounts) > 0 && !purposes.kept_for_tax.empty()) {
        purposes.kept_for_tax = lesser(purposes.kept_for_tax, purposes.kept);
        pay_debt_from_kept(purposes, order);
    }
    return sum_of(amounts);
}

/// The tax was deducted from a full refund, so the customer has paid it, unless that refund is taken back.
void deduct_tax_from_refund(Purposes& purposes, const OrderView& order) {
    if (sum_of(free_kept(purposes)) > 0 || order.refunds.empty()) return;
    for (std::size_t i = 0; i < order.lines.size(); ++i)
        if (purposes.kept[i] > 0)
            part_for(purposes, order.refunds.back(), order.lines[i].item).deducted +=
                std::exchange(purposes.kept[i], 0);
    purposes.kept_for_tax.clear();
}

/// The last refund of `order` goes on by another method, so its deduction came too early.
void undo_deduction(Purposes& purposes, const OrderView& order) {
    for (RefundPart& part : purposes.refunds)
        if (part.deducted > 0 && part.refund == order.refunds.back().id)
            purposes.kept[charge_of(part.item, order)] += std::exchange(part.deducted, 0);
}

/// Kept money pays for a higher tax, and goodwill repays a lower one. The next change of money stores that.
Purposes with_tax_paid(Purposes purposes, const OrderView& order) {
    const std::int64_t fall = std::exchange(purposes.tax_fall, std::nullopt).value_or(0);
    if (fall > 0) purposes.kept_for_tax.clear();
    const bool frees_goodwill = fall < 0 && purposes.goodwill_for_tax > 0;
    free_goodwill(purposes, -fall);
    pay_debt_from_kept(purposes, order);
    if (frees_goodwill)
        pay_for_copies(purposes, order, part_of(goodwill_of(order, purposes), free_kept(purposes)));
    const std::int64_t debt = -unpaid_part(order, purposes); // no later dispute changes it
    purposes.goodwill_for_tax +=
        std::max<std::int64_t>(std::min({fall, debt, goodwill_of(order, purposes)}), 0);
    return purposes;
}

/// The purposes that give the order's present charges.
Purposes present_purposes(const OrderView& order) {
    return order.purposes ? with_tax_paid(*order.purposes, order) : purposes_of(order);
}

/// Gives no money a new purpose, because the address may be corrected back. with_tax_paid() does that.
Purposes after_correction(const Purposes& former, const OrderView& before, const OrderView& after) {
    if (before.added_tax.empty()) return former; // the prices stay
    Purposes purposes = former;
    // A return or an adjustment can settle the rest of a bill. An earlier correction cannot: it may be wrong.
    const bool was_settled = !former.tax_fall && before.received() > 0 && !before.is_unpaid();
    if (was_settled || was_paid_in_full(after)) purposes.corrected_after_payment = true;
    for (std::size_t i = 0; i < purposes.kept.size(); ++i)
        set_kept(purposes, after, i, uncorrected_charge(before, former, i));
    for (RefundPart& part : purposes.refunds)
        if (part.price == 0 && part.item != ItemId{})
            part.price = ordered_prices(before)[charge_of(part.item, before)];
    // A bill that was refunded or written off in full before the corrections has no tax.
    if (!former.tax_fall && sum_of(before.charges) == 0) {
        purposes.waived_tax = 0;
        purposes.waived_tax = sum_of(charges_by_purposes(after, purposes));
    } else {
        purposes.tax_fall = former.tax_fall.value_or(0) + bill_of(before, former) - bill_of(after, purposes);
    }
    return purposes;
}

} // namespace

/// A failed refund counts, because the shop still owes it. A lost one waits for the repetition of its return.
std::int64_t granted_refunds(const OrderView& order) {
    return order.refunded.value_or(0) - order.unexplained + order.unsent;
}

bool was_paid_in_full(const OrderView& order) {
    return removed_before_payment(order).has_value();
}

Charges billed_prices(const OrderView& order) {
    const std::optional<Copies> removed = removed_before_payment(order);
    const Copies gone = removed ? plus(*removed, unsupplied_copies(order)) : returned_copies(order);
    Charges prices = prices_without(order, gone);
    // Nothing else could end a debt for the shipping alone.
    if (std::ranges::equal(gone, order.lines, {}, {}, &OrderLine::quantity)) prices.back() = 0;
    return prices;
}

Charges ordered_prices(const OrderView& order) {
    Charges prices(order.lines.size() + 1, order.shipping.value_or(0));
    std::ranges::transform(order.lines, prices.begin(),
                           [](const OrderLine& line) { return line.quantity * line.cost; });
    return plus(std::move(prices), order.added_tax);
}

Charges prices_of_rest(const OrderView& order) {
    return prices_without(order, returned_copies(order));
}

Charges adjusted_amounts(const OrderView& order) {
    Charges lowered = with_tax(order, named_adjustments(order));
    for (const Adjustment& one : order.adjustments)
        if (one.write_off) lowered = plus(std::move(lowered), one.lowers);
    return lowered;
}

Charges after_goodwill(const OrderView& order, Charges charges, std::int64_t goodwill) {
    const std::int64_t for_shipping =
        sum_of(returned_copies(order)) > 0 ? std::min(goodwill, charges.back()) : 0;
    charges.back() -= for_shipping;
    return plus(charges, part_of(goodwill - for_shipping, charges), -1);
}

Purposes purposes_of(const OrderView& order) {
    if (order.purposes) return *order.purposes;
    Purposes purposes{lesser(named_adjustments(order), shown_prices_of_rest(order)),
                      returned_by_totals(order)};
    const std::int64_t reduction = std::max<std::int64_t>(reduction_by_totals(order), 0);
    pay_for_copies(purposes, order, part_of(reduction, purposes.kept));
    earmark(purposes, order, {}, granted_refunds(order) - reduction);
    return purposes;
}

Purposes purposes_after(const OrderView& before, const OrderView& after, const Entry& entry,
                        Charges& returned) {
    if (entry.tax_change) return after_correction(purposes_of(before), before, after);
    Purposes purposes = present_purposes(before);
    const std::int64_t former_bill = bill_of(before, purposes);
    if (!entry.returned.empty()) returned = remove_copies(purposes, before, after);
    if (entry.adjustment && !entry.adjustment->write_off) add_discount(purposes, after, *entry.adjustment);
    if (entry.adjustment && entry.adjustment->write_off) note_write_off(purposes, before, *entry.adjustment);
    const std::int64_t fall = std::max<std::int64_t>(former_bill - bill_of(after, purposes), 0);
    const std::int64_t refund = granted_refunds(after) - granted_refunds(before);
    if (refund > 0 && entry.returned.empty() && sum_of(returned) > 0) undo_deduction(purposes, before);
    if (refund < 0) {
        release_refund(purposes, after, entry.refund_id, -refund);
        purposes.kept_for_tax.clear(); // the refund may have caused that debt
        if (sum_of(charges_by_purposes(after, purposes)) > 0) purposes.waived_tax = 0;
    }
    // A customer who has not paid owes nothing for returned copies.
    if (entry.type == entry_type::order_unpaid ? after.is_unpaid() : refund < 0 && before.is_unpaid()) {
        std::ranges::fill(purposes.kept, 0);
        purposes.kept_for_tax.clear();
    }
    pay_debt_from_kept(purposes, after);
    if (MUTANT("forgets-refund-purpose") && entry.adjustment)
        for (const Refund& one : after.refunds)
            release_refund(purposes, after, one.id, one.amount);

    const std::int64_t for_copies = refund_copies(purposes, after, refund, returned);

    // Earlier goodwill covers only a debt from a falling bill: a later payment does not take it back.
    const std::int64_t rest = std::max<std::int64_t>(refund - for_copies, 0);
    const std::int64_t goodwill = goodwill_of(after, purposes), debt = surplus_of(after, purposes);
    std::int64_t repaid = std::min(debt, rest + fall);
    // Refunding a part payment only gives that back.
    if (after.is_cancelled() || before.is_unpaid()) repaid = std::max(repaid, rest);
    if ((entry.type == entry_type::order_unpaid || before.is_unpaid()) && !was_paid_in_full(after) &&
        debt + write_offs_left(after, purposes) < 0)
        repaid = goodwill + std::exchange(purposes.goodwill_for_tax, 0);
    earmark(purposes, after, {}, std::min(repaid, goodwill_of(after, purposes)));
    pay_for_copies(purposes, after, part_of(goodwill_of(after, purposes), free_kept(purposes)));
    if (refund > 0 || goodwill_of(after, purposes) > 0) deduct_tax_from_refund(purposes, after);
    if (entry.type == entry_type::order_unpaid && !was_paid_in_full(after))
        purposes.corrected_after_payment = false;
    return purposes;
}

Charges charges_by_purposes(const OrderView& order, const Purposes& stored) {
    if (order.is_cancelled()) return Charges(order.lines.size() + 1);
    const Purposes purposes = with_tax_paid(stored, order);
    const Charges bill =
        lesser(plus(agreed_prices(order, purposes), free_kept(purposes)), ordered_prices(order));
    const Charges charges =
        after_goodwill(order, bill, std::max<std::int64_t>(goodwill_of(order, purposes), 0));
    // A later payment takes a write-off back, with its tax. It does not take a refund back.
    const std::int64_t uncharged = written_off(order) > 0 ? forgiven(order, purposes) : purposes.waived_tax;
    return plus(charges, part_of(uncharged, charges), -1);
}

std::optional<std::int64_t> forgiven_debt(const OrderView& order) {
    if (!order.purposes || written_off(order) == 0) return std::nullopt;
    return forgiven(order, present_purposes(order));
}

std::int64_t refund_for_copies(const OrderView& before, const OrderView& after, const Entry& entry,
                               const Charges& returned) {
    if (before.unsent == 0) return 0;
    Purposes purposes = present_purposes(before);
    const std::int64_t price =
        sum_of(entry.returned.empty() ? returned : remove_copies(purposes, before, after));
    return std::clamp<std::int64_t>(price - std::max<std::int64_t>(goodwill_of(before, purposes), 0), 0,
                                    entry.refund);
}

std::int64_t unsent_after(const OrderView& before, const OrderView& after, std::int64_t for_copies) {
    std::int64_t failed = 0;
    for (const Refund& refund : after.refunds)
        failed += refund.failed ? refund.amount : 0;
    const std::int64_t sent = after.refunded.value_or(0) - after.unexplained;
    return std::max<std::int64_t>(std::min(granted_refunds(before) + for_copies - sent, failed), 0);
}

void note_state_before(Payment& payment, const OrderView& order) {
    payment.reduced = order.purposes ? 0 : reduction_by_totals(order);
    if (!order.is_cancelled() && !was_paid_in_full(order) && payment.amount >= balance_of(order))
        payment.removed = plus(returned_copies(order), unsupplied_copies(order), -1);
}

Charges lowered_by(const Adjustment& adjustment, const OrderView& order) {
    if (adjustment.write_off) return apportion(-adjustment.amount, order.charges);
    const std::size_t i = charge_of(adjustment.item, order);
    if (-adjustment.amount > shown_price(order, i) - named_adjustments(order)[i]) return {};
    OrderView after = order;
    after.adjustments.push_back(adjustment);
    return plus(adjusted_amounts(after), adjusted_amounts(order), -1);
}

std::int64_t suggested_refund(OrderView order, const std::vector<Line>& returned, bool purposes) {
    const OrderView before = order;
    for (OrderLine& line : order.lines)
        if (const auto back = std::ranges::find(returned, line.item, &Line::item); back != returned.end())
            line.returned = std::min(line.returned.value_or(0) + back->quantity, line.quantity);
    Charges fair = rest_by_totals(order);
    if (order.purposes || (purposes && order.by_totals)) {
        Entry entry;
        entry.returned = returned;
        Charges kept;
        const Purposes after = purposes_after(before, order, entry, kept);
        fair = lesser(charges_by_purposes(order, after), agreed_prices(order, after));
    }
    if (order.withdrawn_at && !has_copies(order)) fair.back() = 0;
    return std::max<std::int64_t>(refund_max(order) - sum_of(fair), 0);
}

std::string method_of(const OrderView& order, const Refund& refund) {
    return refund.method.empty() ? method_of(order, Entry()) : refund.method;
}

std::vector<Payment> ways_back(const OrderView& order, std::int64_t refund) {
    std::map<std::string, std::int64_t> held{{std::string(money_method::stripe), -order.charged_back()}};
    for (const Payment& payment : order.payments)
        held[payment.method] += payment.amount.value_or(0);
    for (const Refund& earlier : order.refunds)
        held[method_of(order, earlier)] -= earlier.failed ? 0 : earlier.amount;
    std::vector<Payment> ways;
    for (const Payment& payment : order.payments | std::views::reverse) {
        const std::int64_t part = std::min(std::exchange(held[payment.method], 0), refund);
        if (part <= 0) continue;
        ways.push_back({part, payment.method});
        refund -= part;
    }
    return ways;
}

} // namespace bookstore::shop
