// The charges of an order, and the purposes of its refunds and adjustments (docs/design/checkout.md).
//
// 1. An adjustment belongs in equal parts to the copies that the customer has or awaits. It can also lower
//    the money that was kept for returned copies, but never a price that is refunded or owed already.
// 2. Copies that come back while the order is unpaid leave the bill, and so do copies that never arrived. The
//    shipping leaves it with the last copy. Copies that come back after the payment stay charged until they
//    are refunded, unless the staff says that their refund is owed.
// 3. A refund pays for the copies that it comes with, then for the shop's debt, and then for other returned
//    copies. These parts keep their purpose. Refunding a partial payment leaves the charges unchanged.
// 4. The rest of a refund lowers the shipping if copies came back, and then all charges in proportion. A
//    later return, adjustment or lower tax gives it a purpose under rule 3; a later payment does not. For
//    example, a refund of 5.00 lowers a book and a map. When the map comes back, all 5.00 count for the map.
// 5. A write-off lowers all charges in proportion, but only by what is still unpaid. If 4.00 are written off
//    and 3.00 arrive later, 1.00 stays written off. For rule 2, the order counts as paid only when the
//    forgiven debt has arrived, too. A lower tax lowers the write-off; a higher one is owed. At a balance
//    below 0, a write-off makes the surplus income without tax.
//
// A cancellation sets the charges to 0. A failed refund leaves them, so the shop owes the money. A lost
// dispute leaves them, too: the missing money is an expense, and cannot be refunded. A corrected address
// keeps them, with the new place's present rates, and changes only tax on top. Corrections in a row act like
// the last one alone. If an order is underpaid, the money kept for returned copies pays the missing tax. The
// shop never sends that money by itself; if it cancels such an order, the money is `refund_due`.

#include <ranges>

#include <bookstore/platform/base/mutant.hpp>

#include "shop/former/former.hpp"
#include "shop/money/purposes.hpp"

namespace bookstore::shop {
namespace {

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
    std::int64_t unnoted = order.received() + order.kept_surplus(); // from Stripe, or from below level 11
    std::optional<Copies> removed;
    for (const Payment& payment : order.payments) {
        if (payment.at != base::WallTime{}) unnoted -= payment.amount.value_or(0);
        if (!removed) removed = payment.removed;
    }
    return unnoted >= order.total ? Copies(order.lines.size()) : removed;
}

/// An adjustment that names only its item fills that item's lines in their order.
Charges named_adjustments(const OrderView& order) {
    Charges sums(order.lines.size() + 1);
    for (const Adjustment& one : order.adjustments) {
        std::int64_t rest = one.write_off ? 0 : -one.amount;
        std::size_t i = charge_of(one, order);
        for (; one.line == 0 && order.next_of_item(i) < order.lines.size(); i = order.next_of_item(i)) {
            const std::int64_t part = std::min(rest, shown_price(order, i) - sums[i]);
            sums[i] += part;
            rest -= part;
        }
        sums[i] += rest;
    }
    return sums;
}

/// Adds the tax on top, at the present rates, to a part of each shown price.
Charges with_tax(const OrderView& order, Charges amounts) {
    const Charges prices = ordered_prices(order);
    for (std::size_t i = 0; i < amounts.size(); ++i)
        amounts[i] = fraction(prices[i], amounts[i], shown_price(order, i));
    return amounts;
}

/// Removes the tax on top from `amounts`: the inverse of with_tax().
Charges without_added_tax(const OrderView& order, Charges amounts) {
    const Charges prices = ordered_prices(order);
    for (std::size_t i = 0; i < amounts.size(); ++i)
        amounts[i] = fraction(shown_price(order, i), amounts[i], prices[i]);
    return amounts;
}

Charges shown_prices_of_rest(const OrderView& order) {
    Charges prices(order.lines.size() + 1, order.shipping.value_or(0));
    std::ranges::transform(order.lines, prices.begin(),
                           [](const OrderLine& line) { return line.left() * line.cost; });
    return prices;
}

std::int64_t written_off(const OrderView& order) {
    std::int64_t sum = 0;
    for (const Adjustment& one : order.adjustments)
        sum -= one.write_off ? one.amount : 0;
    return sum;
}

/// A write-off or a waived tax forgives only what is still unpaid.
std::int64_t forgiven(const OrderView& order, const Purposes& purposes) {
    if (MUTANT("keeps-write-off")) return written_off(order);
    return std::max<std::int64_t>(
        std::min(unpaid_part(order, purposes), write_offs_left(order, purposes) + purposes.waived_tax), 0);
}

// ---- The purposes of refunds ----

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
    amount = -goodwill_of(order, purposes);
    for (RefundPart& part : purposes.refunds | std::views::reverse)
        release(part, amount);
    drop_empty_parts(purposes);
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
    const Charges prices = beyond(former, agreed_prices(after, purposes));
    Charges kept(prices.size());
    for (std::size_t i = 0; i < after.lines.size() && is_paid; ++i) {
        const std::int64_t gone = before.lines[i].left() - after.lines[i].left();
        kept[i] = fraction(prices[i], gone - (after.lines[i].unsupplied - before.lines[i].unsupplied), gone);
    }
    purposes.kept = plus(purposes.kept, kept);
    return kept;
}

/// A discount beyond the price of the copies that are left lowers the money kept for returned ones.
void add_discount(Purposes& purposes, const OrderView& before, const OrderView& order) {
    const Charges wanted =
        plus(purposes.discounts, plus(named_adjustments(order), named_adjustments(before), -1));
    purposes.discounts = lesser(wanted, shown_prices_of_rest(order));
    const Charges excess = plus(with_tax(order, wanted), with_tax(order, purposes.discounts), -1);
    purposes.kept = plus(purposes.kept, lesser(excess, free_kept(purposes)), -1);
}

} // namespace

Copies returned_copies(const OrderView& order) {
    Copies copies(order.lines.size());
    std::ranges::transform(order.lines, copies.begin(),
                           [](const OrderLine& line) { return line.returned.value_or(0); });
    return copies;
}

std::int64_t shown_price(const OrderView& order, std::size_t i) {
    return i < order.lines.size() ? order.lines[i].quantity * order.lines[i].cost
                                  : order.shipping.value_or(0);
}

Charges agreed_prices(const OrderView& order, const Purposes& purposes) {
    // The shipping stays if copies came back after the bill was settled.
    const auto is_for_copies = [](const RefundPart& part) { return part.item != ItemId{}; };
    const bool was_settled =
        sum_of(purposes.kept) > 0 || std::ranges::any_of(purposes.refunds, is_for_copies);
    Charges prices = prices_of_rest(order);
    if (!was_settled && !has_copies(order)) prices.back() = billed_prices(order).back();
    return beyond(prices, with_tax(order, purposes.discounts));
}

Charges free_kept(const Purposes& purposes) {
    return above_zero(plus(purposes.kept, purposes.kept_for_tax, -1));
}

std::int64_t bill_of(const OrderView& order, const Purposes& purposes) {
    return sum_of(agreed_prices(order, purposes)) + sum_of(free_kept(purposes));
}

std::int64_t goodwill_of(const OrderView& order, const Purposes& purposes) {
    std::int64_t rest = granted_refunds(order) - purposes.goodwill_for_tax;
    for (const RefundPart& part : purposes.refunds)
        rest -= part.amount;
    return rest;
}

std::int64_t unpaid_part(const OrderView& order, const Purposes& purposes) {
    return bill_of(order, purposes) - goodwill_of(order, purposes) - order.received() +
           granted_refunds(order);
}

std::int64_t price_of(const ForgivenBill& bill, const OrderView& order) {
    const Charges prices = prices_without(order, bill.returned);
    const Charges discounts = with_tax(order, plus(Charges(prices.size()), bill.discounts));
    return sum_of(prices) - sum_of(lesser(discounts, prices));
}

std::int64_t write_offs_left(const OrderView& order, const Purposes& purposes) {
    const std::optional<ForgivenBill>& bill = purposes.forgiven_bill;
    if (!bill) return written_off(order);
    return std::max<std::int64_t>(std::min(price_of(*bill, order) - bill->rest, written_off(order)), 0);
}

std::int64_t fraction(std::int64_t amount, std::int64_t part, std::int64_t whole) {
    return part <= 0 ? 0 : apportion(amount, {part, std::max<std::int64_t>(whole - part, 0)}).front();
}

RefundPart& part_for(Purposes& purposes, const OrderView& order, const Refund& refund, std::size_t i,
                     bool is_owed) {
    const ItemId item = i < order.lines.size() && !is_owed ? order.lines[i].item : ItemId{};
    const std::int64_t line = is_owed            ? static_cast<std::int64_t>(i) + 1
                              : item != ItemId{} ? order.line_at(i)
                                                 : 0;
    const auto same = std::ranges::find_if(purposes.refunds, [&](const RefundPart& part) {
        return part.refund == refund.id && part.item == item && part.line == line && part.price == 0;
    });
    return same != purposes.refunds.end()
               ? *same
               : purposes.refunds.emplace_back(RefundPart{.refund = refund.id, .item = item, .line = line});
}

std::int64_t earmarked(const Purposes& purposes, const Refund& refund) {
    std::int64_t sum = 0;
    for (const RefundPart& part : purposes.refunds)
        sum += part.refund == refund.id ? part.amount : 0;
    return sum;
}

void earmark(Purposes& purposes, const OrderView& order, std::size_t i, std::int64_t amount, bool is_owed) {
    for (const Refund& refund : order.refunds | std::views::reverse) {
        if (amount <= 0) return;
        const std::int64_t free = refund.amount - earmarked(purposes, refund);
        if (free <= 0) continue;
        part_for(purposes, order, refund, i, is_owed).amount += std::min(free, amount);
        amount -= free;
    }
}

void drop_empty_parts(Purposes& purposes) {
    std::erase_if(purposes.refunds,
                  [](const RefundPart& part) { return part.amount == 0 && part.deducted == 0; });
}

void pay_for_copies(Purposes& purposes, const OrderView& order, const Charges& amounts) {
    if (MUTANT("refunds-at-average-rate")) return;
    for (std::size_t i = 0; i < order.lines.size(); ++i)
        earmark(purposes, order, i, amounts[i]);
    purposes.kept = plus(purposes.kept, amounts, -1);
}

void free_goodwill(Purposes& purposes, std::int64_t most) {
    purposes.goodwill_for_tax -= std::min(std::max<std::int64_t>(most, 0), purposes.goodwill_for_tax);
}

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

Charges adjusted_bill(const OrderView& order) {
    return beyond(billed_prices(order), adjusted_amounts(order));
}

Charges after_goodwill(const OrderView& order, Charges charges, std::int64_t goodwill) {
    const std::int64_t for_shipping =
        sum_of(returned_copies(order)) > 0 ? std::min(goodwill, charges.back()) : 0;
    charges.back() -= for_shipping;
    return plus(charges, part_of(goodwill - for_shipping, charges), -1);
}

bool is_as_placed(const OrderView& order) {
    return order.refunds.empty() && granted_refunds(order) == 0 && order.adjustments.empty() &&
           sum_of(returned_copies(order)) == 0 && order.charges == billed_prices(order) &&
           order.charges == ordered_prices(order);
}

Purposes purposes_of(const OrderView& order) {
    if (order.purposes) return *order.purposes;
    if (const Charges none(order.lines.size() + 1); is_as_placed(order)) return {none, none};
    Purposes purposes{lesser(named_adjustments(order), shown_prices_of_rest(order)),
                      returned_by_totals(order)};
    const std::int64_t reduction = std::max<std::int64_t>(reduction_by_totals(order), 0);
    pay_for_copies(purposes, order, part_of(reduction, purposes.kept));
    earmark(purposes, order, order.lines.size(), granted_refunds(order) - reduction);
    return purposes;
}

Purposes purposes_after(const OrderView& before, const OrderView& after, const Entry& entry,
                        Charges& returned) {
    if (entry.tax_change) return after_correction(purposes_of(before), before, after);
    Purposes purposes = present_purposes(before);
    const std::int64_t former_bill = bill_of(before, purposes);
    if (!entry.returned.empty()) returned = remove_copies(purposes, before, after);
    const bool is_owed = !entry.returned.empty() && entry.reason == entry_reason::owed;
    if (is_owed) purposes.kept = plus(purposes.kept, std::exchange(returned, {}), -1);
    if (entry.adjustment && !entry.adjustment->write_off) add_discount(purposes, before, after);
    if (entry.adjustment && entry.adjustment->write_off) note_write_off(purposes, before, *entry.adjustment);
    const std::int64_t fall = std::max<std::int64_t>(former_bill - bill_of(after, purposes), 0);
    const std::int64_t refund = granted_refunds(after) - granted_refunds(before);
    if (refund > 0 && entry.returned.empty() && sum_of(returned) > 0) undo_deduction(purposes, before);
    if (refund < 0) {
        if (!has_only_repaid_debts(before, purposes, entry.refund_id.text()))
            purposes.kept_for_tax.clear(); // the refund may have caused that debt
        hand_on_purposes(purposes, before, entry.refund_id.text());
        release_refund(purposes, after, entry.refund_id.text(), -refund);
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
    repaid = std::max<std::int64_t>(std::min(repaid, goodwill_of(after, purposes)), 0);
    if (is_owed)
        pay_with_earlier_refunds(purposes, before, after, repaid);
    else
        earmark(purposes, after, after.lines.size(), repaid);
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
                               const Charges& returned, std::uint64_t level) {
    if (before.unsent == 0) return 0;
    Purposes purposes = present_purposes(before);
    const std::int64_t price =
        sum_of(entry.returned.empty() ? returned : remove_copies(purposes, before, after));
    // A return that is repeated after a restore has its refund already.
    const std::int64_t lost =
        level >= 13 ? std::max<std::int64_t>(before.unexplained - after.unexplained, 0) : 0;
    return std::clamp<std::int64_t>(price - std::max<std::int64_t>(goodwill_of(before, purposes), 0), 0,
                                    entry.refund + lost);
}

std::int64_t unsent_after(const OrderView& before, const OrderView& after, std::int64_t unrelated) {
    const std::int64_t sent = after.refunded.value_or(0) - after.unexplained;
    return std::max<std::int64_t>(std::min(granted_refunds(before) + unrelated - sent, failed_amount(after)),
                                  0);
}

void note_state_before(Payment& payment, const OrderView& order, std::uint64_t level) {
    payment.reduced = order.purposes || is_as_placed(order) ? 0 : reduction_by_totals(order);
    // A payment takes a write-off back, so it pays in full only if it covers the forgiven debt, too.
    const std::int64_t due = balance_of(order) + (level >= 13 ? forgiven_debt(order).value_or(0) : 0);
    if (!order.is_cancelled() && !was_paid_in_full(order) && payment.amount >= due)
        payment.removed = plus(returned_copies(order), unsupplied_copies(order), -1);
}

Charges lowered_by(const Adjustment& adjustment, const OrderView& order) {
    if (adjustment.write_off) return apportion(-adjustment.amount, order.charges);
    if (-adjustment.amount > order.total) return {}; // the sums below cannot overflow
    OrderView after = order;
    after.adjustments.push_back(adjustment);
    const Charges sums = named_adjustments(after);
    for (std::size_t i = 0; i < sums.size(); ++i)
        if (sums[i] > shown_price(order, i)) return {};
    return plus(adjusted_amounts(after), adjusted_amounts(order), -1);
}

Charges adjustable_amounts(const OrderView& order) {
    if (order.is_cancelled() || !order.has_account()) return Charges(order.lines.size() + 1);
    const Purposes purposes = present_purposes(order);
    const Charges left = plus(beyond(shown_prices_of_rest(order), purposes.discounts),
                              without_added_tax(order, free_kept(purposes)));
    Charges shown(left.size());
    for (std::size_t i = 0; i < shown.size(); ++i)
        shown[i] = shown_price(order, i);
    return lesser(left, beyond(shown, named_adjustments(order)));
}

Charges repayable_amounts(const OrderView& order) {
    if (!order.by_totals || order.is_cancelled() || balance_of(order) > 0 || order.unsent > 0 ||
        order.unexplained > 0 || forgiven_debt(order).value_or(0) > 0)
        return {};
    return lesser(adjustable_amounts(order), without_added_tax(order, order.charges));
}

bool fits_charges(const Adjustment& adjustment, const OrderView& order, const Charges& limits) {
    OrderView after = order;
    after.adjustments.push_back(adjustment);
    return sum_of(beyond(plus(named_adjustments(after), named_adjustments(order), -1), limits)) == 0;
}

std::int64_t kept_money(const OrderView& order) {
    return order.by_totals && !order.is_cancelled() ? sum_of(free_kept(present_purposes(order))) : 0;
}

std::int64_t suggested_refund(OrderView order, const std::vector<ReturnedLine>& returned,
                              std::uint64_t level) {
    const OrderView before = order;
    const Copies copies = copies_by_line(order, returned);
    for (std::size_t i = 0; i < copies.size(); ++i)
        if (OrderLine& line = order.lines[i]; copies[i] > 0)
            line.returned = std::min(line.returned.value_or(0) + copies[i], line.quantity);
    Charges fair;
    if (order.purposes || (level >= 12 && order.by_totals)) {
        Entry entry;
        entry.returned = returned;
        Charges kept;
        const Purposes after = purposes_after(before, order, entry, kept);
        fair = lesser(charges_by_purposes(order, after), agreed_prices(order, after));
    } else if (order.is_checkout()) {
        fair = rest_by_totals(order);
    } else { // a plain purchase has no account
        fair = prices_of_rest(order);
    }
    if (order.withdrawn_at && !has_copies(order)) fair.back() = 0;
    const std::int64_t for_others =
        level >= 13 && copies_left(order) < copies_left(before) ? kept_money(before) : 0;
    return std::max<std::int64_t>(refund_max(order) - sum_of(fair) - for_others, 0);
}

} // namespace bookstore::shop
