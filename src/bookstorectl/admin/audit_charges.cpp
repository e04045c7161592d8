// Promise 10: the charges of an order follow its copies, adjustments and refunds. A journal has entries under
// three rules, of feature levels 10, 11 and 12 (docs/design/checkout.md).

#include <numeric>

#include <bookstore/shop/ledger.hpp>

#include "bookstorectl/admin/audit_states.hpp"

namespace bookstore::ctl {
namespace {

/// Level 10.
std::string_view broken_stepwise_rule(const shop::OrderView& order, const shop::Entry& entry,
                                      const shop::Booking& booking, const shop::OrderView& after) {
    namespace type = shop::entry_type;
    const std::vector<std::int64_t> charges = shop::charges_of(order);
    std::int64_t fall = 0, rest = 0, returned_prices = 0, returned_fall = 0;
    for (std::size_t i = 0; i < charges.size(); ++i) {
        const shop::OrderLine* line = i < order.lines.size() ? &order.lines[i] : nullptr;
        const std::int64_t change = i < booking.charges.size() ? booking.charges[i] : 0;
        const std::int64_t price = line != nullptr ? line->quantity * line->cost : order.shipping.value_or(0);
        if (charges[i] + change < 0 || charges[i] + change > price)
            return "a charge is below 0 or above its price";
        fall -= change;
        rest += charges[i] + change;
        for (const shop::ReturnedLine& back : entry.returned) {
            if (line == nullptr || back.item != line->item) continue;
            returned_prices += std::min(back.quantity * line->cost, charges[i]);
            returned_fall -= change;
        }
    }
    if (entry.type == type::order_cancelled) return rest == 0 ? "" : "charges remain";
    if (entry.type == type::order_reopened || entry.type == type::order_unpaid) return {};
    if (entry.adjustment) fall += entry.adjustment->amount;
    if (entry.type != type::order_returned && entry.type != type::order_refunded)
        return fall == 0 ? "" : "it changes the charges";
    if (order.is_unpaid() && !entry.returned.empty() &&
        std::ranges::none_of(after.lines, &shop::OrderLine::left))
        return rest == 0 ? "" : "charges remain";
    const std::int64_t due = order.is_unpaid() ? returned_prices : entry.refund - booking.unexplained;
    if (returned_fall < std::min(due, returned_prices))
        return "the returned lines keep their charges and their tax";
    return fall <= due ? "" : "the charges fall by more than the refund";
}

std::int64_t charged_sum(const shop::OrderView& order) {
    const std::vector<std::int64_t> charges = shop::charges_of(order);
    return std::reduce(charges.begin(), charges.end());
}

/// The amount by which adjustments lower each charge, with tax. Write-offs count only below level 12.
std::vector<std::int64_t> discounts_with_tax(const shop::OrderView& order) {
    if (!order.purposes) return shop::adjusted_amounts(order);
    std::vector<std::int64_t> amounts = shop::ordered_prices(order);
    for (std::size_t i = 0; i < amounts.size(); ++i) {
        const std::int64_t off = order.purposes->discounts[i];
        const std::int64_t shown = amounts[i] - (i < order.added_tax.size() ? order.added_tax[i] : 0);
        amounts[i] = shop::apportion(amounts[i], {off, shown - off}).front();
    }
    return amounts;
}

/// Levels 11 and 12: the state after an entry about money.
std::string_view broken_totals_rule(const shop::OrderView& order) {
    const std::vector<std::int64_t> rest = shop::prices_of_rest(order), off = discounts_with_tax(order);
    std::int64_t refunds = -order.unexplained, reductions = 0;
    for (const shop::Refund& refund : order.refunds)
        refunds += refund.amount;
    bool keeps_money = false; // for returned copies
    const bool has_copies = std::ranges::any_of(order.lines, &shop::OrderLine::left);
    for (std::size_t i = 0; i < rest.size(); ++i) {
        const std::int64_t charge = order.charges[i], price = std::max<std::int64_t>(rest[i] - off[i], 0);
        if (order.purposes && charge > price + order.purposes->kept[i])
            return "the returned lines keep their charges and their tax";
        reductions += has_copies ? std::max<std::int64_t>(price - charge, 0) : 0;
        keeps_money = keeps_money || charge > rest[i];
    }
    if (order.purposes) {
        // A write-off forgives only money that has not come.
        for (const shop::Adjustment& one : order.adjustments)
            if (one.write_off && charged_sum(order) + refunds >= order.received()) reductions += one.amount;
        reductions -= order.purposes->waived_tax;
        for (const shop::RefundPart& part : order.purposes->refunds)
            refunds -= part.amount;
    }
    // A higher tax on top can make a paid order unpaid.
    const bool was_never_paid = order.is_unpaid() && (order.payments.empty() || order.added_tax.empty());
    if (keeps_money && (reductions > 0 || was_never_paid))
        return "the returned lines keep their charges and their tax";
    return reductions <= std::max<std::int64_t>(refunds, 0) ? "" : "the charges fall by more than the refund";
}

/// Levels 11 and 12: a return lowers the charges of a paid order by its refund, unless that repays a debt.
std::string_view broken_return_rule(const shop::OrderView& order, const shop::Entry& entry,
                                    const shop::OrderView& after) {
    const auto money = [](const shop::OrderView& one) {
        return one.refundable() + one.charged_back() + one.unexplained;
    };
    if (charged_sum(order) > money(order)) return {};
    if (charged_sum(after) > std::max<std::int64_t>(money(after), 0))
        return "the returned lines keep their charges and their tax";
    const std::vector<std::int64_t> prices = shop::ordered_prices(order);
    // Waiting copies leave the bill without a refund, as do those of an order that no payment has paid in
    // full, or whose debt is forgiven, and those whose refund is owed.
    const bool was_paid = order.at_counter
                              ? order.received() >= order.total
                              : !order.payments.empty() && order.payments.front().amount >= order.total;
    const bool keeps_rest = !entry.queue && entry.reason != shop::entry_reason::owed &&
                            shop::forgiven_debt(order).value_or(0) == 0 && was_paid &&
                            std::reduce(prices.begin(), prices.end()) <= order.total;
    return keeps_rest && charged_sum(order) - charged_sum(after) > money(order) - money(after)
               ? "the charges fall by more than the refund"
               : "";
}

/// Level 12: the most tax that `entry` may waive. A lower tax counts, because it lowers a write-off. Each
/// charge may round a cent up.
std::int64_t waivable_tax(const shop::OrderView& order, const shop::Entry& entry,
                          const shop::OrderView& after) {
    if (!entry.tax_change || charged_sum(order) > 0) return 0;
    const std::vector<std::int64_t> former = shop::ordered_prices(order),
                                    prices = shop::ordered_prices(after);
    std::int64_t most = 0;
    for (std::size_t i = 0; i < prices.size(); ++i)
        most += prices[i] == former[i] ? 0 : std::abs(prices[i] - former[i]) + 1;
    return most;
}

/// The adjustments of each line and of the shipping, without write-offs. One for an item fills its lines in
/// their order.
std::vector<std::int64_t> named_discounts(const shop::OrderView& order) {
    std::vector<std::int64_t> sums(order.lines.size() + 1);
    for (const shop::Adjustment& one : order.adjustments) {
        std::size_t i = order.index_of(one.item, one.line);
        sums[i] -= one.write_off ? 0 : one.amount;
        for (; one.line == 0 && order.next_of_item(i) < order.lines.size(); i = order.next_of_item(i)) {
            const std::int64_t beyond =
                std::max<std::int64_t>(sums[i] - order.lines[i].quantity * order.lines[i].cost, 0);
            sums[i] -= beyond;
            sums[order.next_of_item(i)] += beyond;
        }
    }
    return sums;
}

/// Level 13: a corrected class changes neither the place of the tax nor the rate of a line without one.
bool changes_only_classes(const shop::TaxChange& change) {
    const auto& [from, to] = change;
    if (to.classes.empty() || to.classes == from.classes) return true;
    for (std::size_t i = 0; i < std::min({to.classes.size(), to.rates.size(), from.rates.size()}); ++i)
        if (to.classes[i].empty() && to.rates[i] != from.rates[i]) return false;
    return to.country == from.country;
}

/// Level 12: the change of the purposes.
std::string_view broken_purpose_rule(const shop::OrderView& order, const shop::Entry& entry,
                                     const shop::OrderView& after, const shop::Purposes& purposes) {
    if (purposes.waived_tax >
        (order.purposes ? order.purposes->waived_tax : 0) + waivable_tax(order, entry, after))
        return "it waives a tax that is due";
    const std::vector<std::int64_t> former = named_discounts(order), named = named_discounts(after);
    for (std::size_t i = 0; i < after.charges.size(); ++i) {
        const bool is_line = i < order.lines.size();
        const std::int64_t had = is_line ? order.lines[i].left() : 1,
                           has = is_line ? after.lines[i].left() : 1;
        std::int64_t off = named[i] + (order.purposes ? order.purposes->discounts[i] - former[i] : 0);
        off = std::min(off, had * (is_line ? order.lines[i].cost : order.shipping.value_or(0)));
        if (purposes.discounts[i] != shop::apportion(off, {has, had - has}).front())
            return "a discount is not that of the copies that are left";
        const bool may_keep_more = (has < had && entry.reason != shop::entry_reason::owed) ||
                                   entry.tax_change || entry.type == shop::entry_type::refund_undone;
        if (order.purposes && purposes.kept[i] > order.purposes->kept[i] && !may_keep_more)
            return "a refund loses its purpose";
    }
    return {};
}

} // namespace

std::string_view broken_account_rule(const shop::OrderView& order, const shop::Entry& entry,
                                     const shop::Booking& booking, const shop::OrderView& after) {
    namespace type = shop::entry_type;
    if (entry.type == type::order_reopened && !(order.is_cancelled() && order.is_unpaid()))
        return "it was not cancelled for lack of payment";
    if (entry.type == type::order_unpaid && entry.total > order.refundable())
        return "more money is taken back than is left";
    if (entry.type == type::order_returned && entry.refund > 0 && order.unexplained + booking.unexplained > 0)
        return "it pays a refund again that a restore has lost";
    if (entry.adjustment && entry.adjustment->surplus > 0 &&
        entry.adjustment->surplus != -shop::balance_of(order))
        return "it keeps another surplus than the shop owes";
    if (entry.tax_change && !changes_only_classes(*entry.tax_change))
        return "it changes more than a tax class";
    if (!after.by_totals) return broken_stepwise_rule(order, entry, booking, after);
    if (after.problem()) return "a charge is below 0 or above its price";
    if (after.is_cancelled()) return charged_sum(after) == 0 ? "" : "charges remain";
    constexpr std::array about_money{type::order_paid,     type::order_unpaid,   type::order_reopened,
                                     type::order_returned, type::order_refunded, type::refund_undone,
                                     type::order_adjusted, type::tax_changed};
    // At level 11, disputes and failed refunds may change the charges, too.
    const bool is_from_stripe = entry.type == type::order_disputed || entry.refund > 0;
    if (std::ranges::count(about_money, entry.type) == 0 && (after.purposes || !is_from_stripe))
        return after.charges == shop::charges_of(order) && !booking.purposes ? "" : "it changes the charges";
    std::string_view rule = entry.returned.empty() ? "" : broken_return_rule(order, entry, after);
    if (rule.empty() && after.purposes) rule = broken_purpose_rule(order, entry, after, *after.purposes);
    return rule.empty() ? broken_totals_rule(after) : rule;
}

} // namespace bookstore::ctl
