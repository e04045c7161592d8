#include "roles/order/tills/till_taxes.hpp"

namespace bookstore::roles::order {
namespace {

std::int64_t gross_of(const Taxes& taxes) {
    std::int64_t sum = 0;
    for (const shop::InvoiceTax& row : taxes)
        sum += row.gross;
    return sum;
}

std::int64_t gross_at(const Taxes& taxes, const std::string& rate) {
    const auto found = std::ranges::find(taxes, rate, &shop::InvoiceTax::rate);
    return found == taxes.end() ? 0 : found->gross;
}

/// Multiplies the row by `part` / `whole`, with that ratio clamped to [0, 1].
shop::InvoiceTax scaled(shop::InvoiceTax row, std::int64_t part, std::int64_t whole) {
    for (std::int64_t* money : {&row.gross, &row.amount})
        *money =
            part <= 0 ? 0 : shop::apportion(*money, {part, std::max<std::int64_t>(whole - part, 0)}).front();
    return row;
}

/// Scales all rows so that they add up to `gross`. The first one takes the difference from rounding.
Taxes scaled_to(Taxes rows, std::int64_t gross) {
    const std::int64_t whole = gross_of(rows);
    for (shop::InvoiceTax& row : rows)
        row = scaled(row, std::abs(gross), std::abs(whole));
    if (!rows.empty()) rows.front().gross += gross - gross_of(rows);
    return rows;
}

std::int64_t payments_of(const shop::OrderView& order) {
    return order.received() + order.kept_surplus();
}

std::int64_t money_of(const shop::OrderView& order) {
    return order.refundable() + order.kept_surplus();
}

/// All money of the order by rate, including the part that went through no till.
Taxes taxes_of(const shop::OrderView& order, const TillShare& tills) {
    Taxes taxes;
    for (const shop::Share& share : shop::held_by_rate(order))
        add_taxes(taxes, {{.rate = share.rate, .amount = share.tax, .gross = share.gross}});
    if (tills.late > 0 && gross_of(taxes) > tills.taxable) taxes = scaled_to(std::move(taxes), tills.taxable);
    add_taxes(taxes, {{.rate = "", .gross = money_of(order) - gross_of(taxes)}});
    return taxes;
}

/// Another tax class, a lower price or a kept overpayment can move money between rates without a payment. The
/// share follows in proportion to its part of the money at the former rates.
void follow_correction(Taxes& share, const Taxes& former, Taxes change) {
    Taxes losses, gains;
    for (shop::InvoiceTax& row : change) {
        if (row.gross < 0)
            losses.push_back(scaled(row, gross_at(share, row.rate), gross_at(former, row.rate)));
        else
            gains.push_back(std::move(row));
    }
    add_taxes(share, losses);
    add_taxes(share, scaled_to(std::move(gains), -gross_of(losses)));
}

/// Keeps the rows that have the sign of the total, scaled to that total.
Taxes netted(Taxes share) {
    const std::int64_t gross = gross_of(share);
    std::erase_if(share,
                  [&](const shop::InvoiceTax& row) { return gross < 0 ? row.gross >= 0 : row.gross <= 0; });
    Taxes rest;
    add_taxes(rest, scaled_to(std::move(share), gross));
    return rest;
}

} // namespace

void add_taxes(Taxes& sums, const Taxes& more, std::int64_t sign) {
    for (const shop::InvoiceTax& one : more) {
        shop::InvoiceTax& row = row_for(sums, &shop::InvoiceTax::rate, one.rate);
        add_money(row.gross, sign * one.gross);
        add_money(row.amount, sign * one.amount);
        row.net = row.gross - row.amount;
    }
    std::erase_if(sums, [](const shop::InvoiceTax& row) { return row.gross == 0 && row.amount == 0; });
}

TillShare share_after(TillShare share, const shop::OrderView& before, const shop::OrderView& after,
                      TillMoney money) {
    const Taxes former = taxes_of(before, share);
    if (before.is_cancelled() && after.is_cancelled()) {
        const std::int64_t paid = payments_of(after) - payments_of(before);
        if (paid > 0) share.taxable = std::max<std::int64_t>(gross_of(former) - gross_at(former, ""), 0);
        share.late = std::max<std::int64_t>(share.late + paid, 0);
    } else {
        share.late = 0;
    }
    Taxes change = taxes_of(after, share);
    add_taxes(change, former, -1);
    if (money == TillMoney::stays) {
        if (money_of(after) == money_of(before)) follow_correction(share.taxes, former, std::move(change));
        return share;
    }
    if (money == TillMoney::moves) share.taxes = counted_part(std::move(share.taxes), before);
    add_taxes(share.taxes, change);
    // If the tills hold none of the order's money after an undo, drop the tax that remains from corrections.
    if (money == TillMoney::is_undone && gross_of(share.taxes) == 0) share.taxes.clear();
    return share;
}

Taxes counted_part(Taxes share, const shop::OrderView& order) {
    return money_of(order) == 0 ? netted(std::move(share)) : share;
}

} // namespace bookstore::roles::order
