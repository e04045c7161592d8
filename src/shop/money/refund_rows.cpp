#include <bookstore/shop/refund_rows.hpp>

#include <ranges>

#include "shop/money/arithmetic.hpp"

namespace bookstore::shop {
namespace {

/// In the order of RefundRows.
std::vector<Share> rows_of(const OrderView& order, Basis basis) {
    std::vector<Share> rows = by_line(order, basis), rates = by_rate(order, basis);
    if (rates.size() > 1 && rates.back().rate.empty()) rates.pop_back(); // the money beyond the charges
    for (const Share& share : rates) {
        rows[order.lines.size()].gross -= share.shipping;
        rows.push_back({.rate = share.rate, .gross = share.shipping});
    }
    return rows;
}

Charges money_in(const std::vector<Share>& rows) {
    Charges amounts(rows.size());
    std::ranges::transform(rows, amounts.begin(), &Share::gross);
    return amounts;
}

bool has_unclear_rates(const OrderView& order) {
    return order.tax && order.tax->size() > 1 && !records_rates(order);
}

/// An entry has the name of the one that it takes back.
std::string change_name(const OrderView& before, const Entry& entry, const OrderView& after) {
    if (entry.undone && entry.step) return std::to_string(number(entry.step->entry));
    if (entry.type == entry_type::order_paid || entry.type == entry_type::order_unpaid)
        return "payment " + std::to_string(std::max(before.payments.size(), after.payments.size()));
    if (entry.disputed) return "dispute " + entry.disputed->id;
    return entry.refund_id.empty() ? std::to_string(number(entry.number)) : entry.refund_id.text();
}

/// Raises the refunds `wanted`, so that no row takes back more than `free`. The rows that gain refunds make
/// up for that, and then those of each of `reserves`, as far as its amounts reach.
Charges within(const Charges& wanted, const Charges& free, const std::vector<Charges>& reserves) {
    Charges refunds = plus(above_zero(plus(wanted, free)), free, -1);
    const auto lower = [&](const Charges& limits) {
        refunds = plus(refunds, part_of(sum_of(refunds) - sum_of(wanted), above_zero(limits)), -1);
    };
    lower(refunds);
    for (const Charges& reserve : reserves)
        lower(plus(reserve, refunds));
    return refunds;
}

/// The rows of the refund that `entry` ends, as far as its purposes tell them.
Charges purposes_in_rows(const OrderView& before, const Entry& entry, Charges rows) {
    for (const RefundPart& part : before.purposes.value_or(Purposes()).refunds)
        if (part.refund == entry.refund_id) rows[before.index_of(part.item, part.line)] += part.amount;
    return rows;
}

/// If `own` has given earlier refunds another row, their changes get that row, newest first.
void pass_on(RefundRows::Change& own, std::vector<RefundRows::Change>& changes) {
    for (RefundRows::Change& other : changes | std::views::reverse) {
        const Charges gained = above_zero(own.refunds), lost = plus(gained, own.refunds, -1);
        const Charges from = part_of(sum_of(gained), lesser(above_zero(other.refunds), lost));
        const Charges move = plus(part_of(sum_of(from), gained), from, -1);
        other.refunds = plus(std::move(other.refunds), move);
        own.refunds = plus(std::move(own.refunds), move, -1);
    }
}

} // namespace

std::vector<Share> RefundRows::count(const OrderView& before, const Entry& entry, const OrderView& after,
                                     Basis basis) {
    std::vector<Share> rows = rows_of(after, basis);
    const Charges had = money_in(rows_of(before, basis)), lost = plus(had, money_in(rows), -1),
                  none(lost.size());
    total.resize(lost.size());
    if (!before.has_account() || has_unclear_rates(before)) {
        total = plus(std::move(total), lost);
        return {};
    }

    // A refund by several methods has an entry for each, and each divides all of them anew.
    const bool continues = entry.type == entry_type::order_returned && entry.returned.empty() &&
                           !entry.step && !changes.empty() &&
                           changes.back().names.back() == std::to_string(number(entry.number) - 1);
    const std::string name = change_name(before, entry, after);
    if (continues) changes.back().names.push_back(name);
    auto own = std::ranges::find_if(
        changes, [&](const Change& change) { return std::ranges::count(change.names, name) > 0; });
    if (own == changes.end()) own = changes.insert(own, {{name}, none, none});
    const bool undoes = entry.undone || entry.type == entry_type::order_unpaid;
    if (!continues)
        own->was_unpaid = before.is_unpaid() || (own->was_unpaid && entry.type == entry_type::refund_undone);
    const Charges redone = continues ? own->refunds : none;
    const Charges wanted = plus(plus(lost, redone), continues || undoes ? own->moved : none, -1);

    // A row takes back only refunds that it has. In a paid order these may be earlier ones, which get a new
    // purpose. Any further gain, and any new debt, has come from another row.
    const Charges counted = beyond(total, redone);
    const Charges own_refunds = lesser(beyond(own->refunds, redone), counted);
    const Charges overdrawn = lesser(beyond(none, had), counted); // by a dispute
    Charges free = counted;
    for (std::size_t i = 0; i < free.size() && !undoes; ++i)
        if (own->was_unpaid || i == before.lines.size()) free[i] = std::max(own_refunds[i], overdrawn[i]);
    std::vector<Charges> reserves{lesser(purposes_in_rows(before, entry, none), own_refunds), own_refunds,
                                  counted};
    if (entry.type == entry_type::order_paid) reserves.clear(); // no other refund is taken back
    const Charges refunds = plus(within(wanted, free, reserves), redone, -1);

    const Charges moved = plus(refunds, lost, -1);
    total = plus(std::move(total), refunds);
    own->refunds = plus(std::move(own->refunds), refunds);
    own->moved = plus(std::move(own->moved), moved);
    pass_on(*own, changes);
    if (undoes || (own->refunds == none && own->moved == none)) changes.erase(own);
    if (changes.size() > changes_max) changes.erase(changes.begin());
    for (std::size_t i = 0; i < rows.size(); ++i)
        rows[i].gross = moved[i];
    return rows;
}

std::vector<Share> RefundRows::with_rates(const OrderView& order) const {
    if (total.empty()) return {};
    std::vector<Share> shares;
    if (order.tax && has_unclear_rates(order)) {
        const std::int64_t surplus = total[order.lines.size()];
        shares.push_back({.rate = "", .gross = surplus});
        for (const TaxPart& part : tax_in(sum_of(total) - surplus, *order.tax))
            shares.push_back({.rate = part.rate, .gross = part.gross});
        return shares;
    }
    for (const Share& row : rows_of(order, Basis::charged))
        shares.push_back({.rate = row.rate, .gross = total[shares.size()]});
    return shares;
}

void RefundRows::follow_tax(const OrderView& after) {
    const Charges charged = money_in(rows_of(after, Basis::charged));
    const auto divide = [&](Charges& amounts) {
        OrderView unrefunded = after;
        for (std::size_t i = after.lines.size() + 1; i < amounts.size(); ++i)
            unrefunded.charges.back() += std::exchange(amounts[i], 0);
        amounts.resize(charged.size());
        amounts = plus(plus(std::move(amounts), money_in(rows_of(unrefunded, Basis::charged))), charged, -1);
    };
    divide(total);
    for (Change& change : changes) {
        divide(change.refunds);
        divide(change.moved);
    }
}

} // namespace bookstore::shop
