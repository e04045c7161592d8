// The charges of an order whose tax has changed with its address (docs/design/checkout.md).

#include "shop/money/purposes.hpp"

namespace bookstore::shop {
namespace {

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

} // namespace

std::int64_t present_amount(const RefundPart& part, const OrderView& order) {
    if (part.price == 0) return part.amount;
    return std::min(part.amount,
                    fraction(ordered_prices(order)[charge_of(part, order)], part.amount, part.price));
}

void keep_again(Purposes& purposes, const OrderView& order, const RefundPart& part, std::int64_t amount) {
    const std::size_t i = charge_of(part, order);
    const std::int64_t price = ordered_prices(order)[i];
    if (part.price == 0 || part.price == price) {
        purposes.kept[i] += amount;
        return;
    }
    EarlierCharge charge = uncorrected_charge(order, purposes, i);
    if (charge.price == 0) charge = {agreed_prices(order, purposes)[i], price};
    set_kept(purposes, order, i, {repriced(charge, part.price, shown_price(order, i)) + amount, part.price});
}

void note_write_off(Purposes& purposes, const OrderView& order, const Adjustment& write_off) {
    if (order.added_tax.empty() || write_off.surplus > 0) return;
    ForgivenBill bill{returned_copies(order), purposes.discounts};
    bill.rest = price_of(bill, order) - write_offs_left(order, purposes) + write_off.amount;
    purposes.forgiven_bill = std::move(bill);
}

void pay_debt_from_kept(Purposes& purposes, const OrderView& order) {
    const Charges used = part_of(unpaid_part(order, purposes), free_kept(purposes));
    if (!order.is_cancelled() && sum_of(used) > 0) purposes.kept_for_tax = plus(used, purposes.kept_for_tax);
}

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

void deduct_tax_from_refund(Purposes& purposes, const OrderView& order) {
    if (sum_of(free_kept(purposes)) > 0 || order.refunds.empty()) return;
    for (std::size_t i = 0; i < order.lines.size(); ++i)
        if (purposes.kept[i] > 0)
            part_for(purposes, order, order.refunds.back(), i).deducted += std::exchange(purposes.kept[i], 0);
    purposes.kept_for_tax.clear();
}

void undo_deduction(Purposes& purposes, const OrderView& order) {
    for (RefundPart& part : purposes.refunds)
        if (part.deducted > 0 && part.refund == order.refunds.back().id)
            purposes.kept[charge_of(part, order)] += std::exchange(part.deducted, 0);
}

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

Purposes present_purposes(const OrderView& order) {
    return order.purposes ? with_tax_paid(*order.purposes, order) : purposes_of(order);
}

Purposes after_correction(const Purposes& former, const OrderView& before, const OrderView& after) {
    if (before.added_tax.empty()) return former; // the prices stay
    Purposes purposes = former;
    // A return or an adjustment can settle the rest of a bill. An earlier correction cannot: it may be wrong.
    const bool was_settled = !former.tax_fall && before.received() > 0 && !before.is_unpaid();
    if (was_settled || was_paid_in_full(after)) purposes.corrected_after_payment = true;
    for (std::size_t i = 0; i < purposes.kept.size(); ++i)
        set_kept(purposes, after, i, uncorrected_charge(before, former, i));
    for (RefundPart& part : purposes.refunds)
        if (part.price == 0 && names_line(part)) part.price = ordered_prices(before)[charge_of(part, before)];
    // A bill that was refunded or written off in full before the corrections has no tax.
    if (!former.tax_fall && sum_of(before.charges) == 0) {
        purposes.waived_tax = 0;
        purposes.waived_tax = sum_of(charges_by_purposes(after, purposes));
    } else {
        purposes.tax_fall = former.tax_fall.value_or(0) + bill_of(before, former) - bill_of(after, purposes);
    }
    return purposes;
}

} // namespace bookstore::shop
