// Promise 10: the charges, payments and invoices that the entries of an order must have.

#include <numeric>

#include "sim/shop/ledger.hpp"

namespace bookstore::shopsim {
namespace {

std::int64_t sum_of_amounts(const std::vector<std::int64_t>& amounts) {
    return std::reduce(amounts.begin(), amounts.end());
}

/// A return or a refund lowers the charges of its own lines first, and so has their tax.
void check_reduction(const shop::Entry& entry, const Ledger::Order& order, const Ledger::OrderState& state) {
    if (state.charges.empty()) return;
    const std::vector<std::int64_t>& changes = entry.booking->charges;
    std::int64_t prices = 0, own_fall = 0;
    for (std::size_t i = 0; i < order.placed->lines.size(); ++i) {
        for (const shop::ReturnedLine& back : entry.returned) {
            if (back.item != order.placed->lines[i].item) continue;
            prices += std::min(back.quantity * order.placed->lines[i].cost, state.charges[i]);
            own_fall -= changes.empty() ? 0 : changes[i];
        }
    }
    const std::int64_t reduction =
        state.payment == "unpaid" ? prices : entry.refund - entry.booking->unexplained;
    const std::int64_t for_lines = std::min(reduction, prices);
    const std::int64_t owed = std::max<std::int64_t>(state.unexplained - state.balance(), 0);
    require(own_fall >= for_lines, entry, "refunds at the rates of other lines");
    require(-sum_of_amounts(changes) == std::min(std::max(for_lines, reduction - owed), state.charged), entry,
            "lowers the charges by a wrong amount");
}

/// `part` / `whole` of `amount`, rounded.
std::int64_t share_of(std::int64_t amount, std::int64_t part, std::int64_t whole) {
    return whole == 0 ? 0 : (2 * amount * part + whole) / (2 * whole);
}

std::int64_t above_zero(std::int64_t amount) {
    return std::max<std::int64_t>(amount, 0);
}

/// A line or the shipping, in one state of its order.
struct Position {
    std::int64_t cost = 0, ordered = 1, left = 1, unsupplied = 0, price = 0, discount = 0;

    Position(const Ledger::Order& order, const Ledger::OrderState& state, std::size_t i)
        : cost(order.placed->checkout->shipping), price(state.prices.at(i)), discount(state.discounts.at(i)) {
        if (i == order.placed->lines.size()) return;
        const shop::SoldLine& line = order.placed->lines[i];
        cost = line.cost;
        ordered = line.quantity;
        left = ordered - copies_of(state.returned, line.item);
        unsupplied = copies_of(state.unsupplied, line.item);
    }
    std::int64_t with_tax(std::int64_t amount) const { return share_of(price, amount, ordered * cost); }
    /// The price of the copies that are left. A price and its discount each have whole cents.
    std::int64_t agreed() const { return with_tax(left * cost) - with_tax(discount); }
};

/// Tax on top does not divide evenly among copies, so the money kept for returned ones may be a cent off.
std::int64_t rounding_of(const Ledger::Order& order, const Ledger::OrderState& state) {
    const bool is_divided_twice =
        state.is_repriced || !state.unsupplied.empty() || sum_of_amounts(state.named) > 0;
    return !tax_added_by(*order.placed).empty() && !state.returned.empty() && is_divided_twice ? 1 : 0;
}

/// The agreed prices of `bill`, with the tax of `state`.
std::int64_t price_with_tax_of(const Ledger::Order& order, const Ledger::OrderState& bill,
                               const Ledger::OrderState& state) {
    std::int64_t price = 0;
    for (std::size_t i = 0; i < state.prices.size(); ++i) {
        Position one(order, bill, i);
        one.price = state.prices[i];
        price += one.agreed();
    }
    return price;
}

/// A write-off forgives no tax that has since turned out not to be due.
std::int64_t write_offs_of(const Ledger::Order& order, const Ledger::OrderState& state) {
    const std::int64_t all = sum_of_amounts(state.written_off);
    if (state.last_write_off == nullptr) return all;
    const std::int64_t price = price_with_tax_of(order, order.before(*state.last_write_off), state);
    return std::clamp<std::int64_t>(price - state.unforgiven, 0, all);
}

/// Whether money for returned copies may have paid the tax of a corrected address.
bool is_repriced_with_returns(const Ledger::OrderState& state) {
    return state.is_repriced && !state.returned.empty();
}

/// Whether the charges do not tell which part of them is written off, refunded, or kept for returned copies.
bool has_mixed_reductions(const Ledger::OrderState& state) {
    return state.has_older_charges || state.waived_tax > 0 ||
           (sum_of_amounts(state.written_off) > 0 &&
            (state.ever_refunded > 0 || is_repriced_with_returns(state)));
}

/// The price of the copies that the customer has, and the money that the shop keeps for returned ones.
std::int64_t full_price(const Ledger::Order& order, const Ledger::OrderState& state) {
    std::int64_t price = 0;
    for (std::size_t i = 0; i < state.charges.size(); ++i)
        price += std::max(Position(order, state, i).agreed(), state.charges[i]);
    return price;
}

bool has_any_copy(const Ledger::Order& order, const Ledger::OrderState& state) {
    return std::ranges::any_of(order.left(state), [](const auto& line) { return line.second > 0; });
}

/// For one payment of the total, the shop charges what it has kept, but not more than `price`.
void check_single_payment(const shop::Entry& entry, const Ledger::Order& order,
                          const Ledger::OrderState& state, std::int64_t price) {
    if (order.placed->payment_id.empty() || !state.staff_money.empty() || state.has_failed_refund ||
        state.is_repriced)
        return;
    const std::int64_t kept = std::min(
        above_zero(*order.placed->total - state.surplus - state.refunded() + state.unexplained), price);
    require(std::abs(state.charged - kept) <= rounding_of(order, state) * std::ssize(state.prices), entry,
            "charges " + std::to_string(state.charged) + " instead of " + std::to_string(kept));
}

/// Feature level 11: the charges follow from the totals of `state`, in whatever order they came.
void check_totals(const shop::Entry& entry, const Ledger::Order& order, const Ledger::OrderState& state) {
    const std::int64_t rounding = rounding_of(order, state);
    std::int64_t price = 0, reduced = 0, kept = 0;
    for (std::size_t i = 0; i < state.prices.size(); ++i) {
        const Position one(order, state, i);
        const std::int64_t adjusted = one.with_tax(state.named[i]) + state.written_off[i],
                           rest = one.with_tax(one.left * one.cost);
        price += above_zero(one.with_tax((one.ordered - one.unsupplied) * one.cost) - adjusted);
        if (state.charges.empty()) continue;
        reduced += has_any_copy(order, state) ? above_zero(rest - adjusted - state.charges[i] - rounding) : 0;
        kept += above_zero(state.charges[i] - rest - rounding);
    }
    require(kept == 0 || reduced == 0, entry, "refunds at the rates of other lines");
    require(reduced <= state.ever_refunded && state.charged <= price + rounding * std::ssize(state.prices),
            entry, "lowers the charges by a wrong amount");
    check_single_payment(entry, order, state, price);
}

/// Feature level 12: the state that `entry` changes. Corrections of an address that follow each other act
/// like the last one alone.
const Ledger::OrderState& starting_point(const shop::Entry& entry, const Ledger::Order& order) {
    const shop::Entry* first = order.before(entry).first_correction;
    return order.before(entry.tax_change && first != nullptr ? *first : entry);
}

/// Whether `entry` may give back money for returned copies that has paid the tax of an earlier correction.
bool may_free_kept_money(const shop::Entry& entry, const Ledger::OrderState& before,
                         const Ledger::OrderState& state) {
    return entry.tax_change && is_repriced_with_returns(before) && state.prices != before.prices;
}

/// Feature level 12: the most that a charge may have for copies that came back before `entry`. Refunded
/// copies stay refunded.
std::int64_t kept_earlier(const shop::Entry& entry, const Ledger::Order& order,
                          const Ledger::OrderState& state, std::size_t i) {
    const Ledger::OrderState& before = starting_point(entry, order);
    const Position was(order, before, i), is(order, state, i);
    // Then the former charge does not tell that money.
    if (entry.type == shop::entry_type::refund_undone || has_mixed_reductions(before) ||
        may_free_kept_money(entry, before, state) || (before.status == "cancelled" && state.is_repriced))
        return is.with_tax((was.ordered - was.unsupplied) * was.cost) - is.with_tax(was.left * was.cost);
    if (entry.type == shop::entry_type::order_unpaid && order.placed->payment_id.empty() &&
        state.money() < before.charged && !state.is_repriced)
        return 0; // a customer who has not paid owes nothing for returned copies
    if (entry.tax_change && before.charges[i] > was.agreed())
        return above_zero(share_of(before.charges[i], is.price, was.price) - is.agreed());
    const std::int64_t beyond_rest =
        entry.adjustment ? state.named[i] - before.named[i] - (is.discount - was.discount) : 0;
    return above_zero(before.charges[i] - was.agreed() - is.with_tax(beyond_rest));
}

/// The agreed prices of the copies that `entry` takes back from a customer who has paid for them.
std::vector<std::int64_t> prices_of_return(const shop::Entry& entry, const Ledger::Order& order,
                                           const Ledger::OrderState& state) {
    std::vector<std::int64_t> prices(state.prices.size());
    const Ledger::OrderState& before = order.before(entry);
    const bool is_forgiven = sum_of_amounts(before.written_off) > 0 && !has_mixed_reductions(before) &&
                             before.charged < full_price(order, before);
    for (std::size_t i = 0; i < prices.size() && before.payment == "paid" && !is_forgiven; ++i) {
        const Position was(order, before, i), is(order, state, i);
        const std::int64_t gone = was.left - is.left;
        prices[i] =
            share_of(above_zero(was.agreed() - is.agreed()), gone - (is.unsupplied - was.unsupplied), gone);
    }
    return prices;
}

/// The money that `entry` gives the customer, apart from the repetition of a failed refund.
std::int64_t refund_of(const shop::Entry& entry) {
    using namespace shop::entry_type;
    const bool refunds = entry.type == order_returned || entry.type == order_refunded;
    return refunds ? entry.refund - entry.booking->unexplained + entry.booking->unsent : 0;
}

/// Feature level 12: the sum of the charges, from the customer's purse. `price` is the full price after
/// `entry`, which has refunded `for_copies` for returned copies. Nothing: the sum depends on the purposes of
/// earlier refunds, and so has only bounds.
std::optional<std::int64_t> fair_sum(const shop::Entry& entry, const Ledger::Order& order,
                                     const Ledger::OrderState& state, std::int64_t price,
                                     std::int64_t for_copies) {
    using namespace shop::entry_type;
    const Ledger::OrderState& before = starting_point(entry, order);
    const std::int64_t paid = state.received(), written_off = write_offs_of(order, state),
                       held = paid - state.refunded() + state.unexplained - state.unsent;
    if (has_mixed_reductions(state) || entry.type == refund_undone || (held < 0 && entry.tax_change) ||
        may_free_kept_money(entry, before, state) || (state.charged_back > 0 && paid > *order.placed->total))
        return std::nullopt;
    const bool is_plain = state.ever_refunded == 0 && !is_repriced_with_returns(state);
    if (is_plain && has_any_copy(order, state)) return std::clamp(held, price - written_off, price);
    if (entry.type == order_unpaid || entry.type == order_reopened || written_off > 0) return std::nullopt;
    // The shipping leaves an unpaid bill with the last copy.
    if (!has_any_copy(order, state) && (before.payment == "unpaid" || state.charges.back() == 0) &&
        order.placed->checkout->shipping > 0 && paid < *order.placed->total + state.ever_refunded)
        return is_plain && before.payment == "unpaid" ? std::optional<std::int64_t>(0) : std::nullopt;
    // A lower price lowers the charges, and so does a refund beyond the shop's debt. Earlier goodwill counts
    // towards a debt, but a payment does not take it back.
    const std::int64_t goodwill = before.payment == "unpaid" ? 0 : refund_of(entry) - for_copies;
    const std::int64_t rise = price - full_price(order, before);
    std::int64_t least = before.charged + rise - goodwill;
    // A lower tax that turns out to be wrong gives the customer's goodwill back.
    if (entry.tax_change && rise > 0) {
        if (!before.goodwill_for_tax) return std::nullopt;
        least -= std::min(rise, *before.goodwill_for_tax);
    }
    // The shop asks for no further tax while it keeps money for returned copies.
    if (entry.tax_change && least > held)
        least = std::max(held, least - above_zero(price - price_with_tax_of(order, state, state)));
    return above_zero(std::max(least, std::min({held, price, before.charged - for_copies})));
}

/// Feature level 12: a charge is above its agreed price only for returned copies that are not refunded, and
/// below it only by refunds and write-offs.
void check_purposes(const shop::Entry& entry, const Ledger::Order& order, const Ledger::OrderState& state) {
    const std::vector<std::int64_t> back = prices_of_return(entry, order, state);
    const std::int64_t rounding = rounding_of(order, state), written_off = write_offs_of(order, state);
    for (const std::string& refund : state.refunds_with_purposes)
        require(state.refund_ids.contains(refund), entry, "gives a purpose to an unknown refund");
    // The refund of a return pays for its copies, as far as earlier goodwill does not.
    const Ledger::OrderState& before = order.before(entry);
    const std::int64_t unpaid = sum_of_amounts(back) - (full_price(order, before) - before.charged);
    require(has_mixed_reductions(state) ||
                refund_of(entry) >= std::min(entry.refund, unpaid) - rounding * std::ssize(back),
            entry, "takes the refund of its copies for the repetition of a failed one");
    const std::int64_t for_copies = std::min(refund_of(entry), sum_of_amounts(back));
    std::int64_t price = -for_copies, reduced = 0, kept = 0;
    for (std::size_t i = 0; i < state.charges.size(); ++i) {
        const std::int64_t agreed = Position(order, state, i).agreed(),
                           most = agreed + kept_earlier(entry, order, state, i) + back[i];
        const std::int64_t refunded = for_copies == 0 ? 0 : for_copies * back[i] / sum_of_amounts(back);
        require(state.charges[i] <= most - refunded + rounding, entry,
                "charges for a copy that was refunded, or ignores a discount");
        price += most;
        reduced += has_any_copy(order, state) ? above_zero(agreed - state.charges[i] - rounding) : 0;
        kept += above_zero(state.charges[i] - agreed - rounding);
    }
    require(kept == 0 || state.balance() <= state.unexplained || state.has_older_charges, entry,
            "asks for money for returned copies");
    // A write-off forgives only money that has not come.
    const bool is_overpaid = state.received() - state.ever_refunded > state.charged;
    require(reduced <= state.ever_refunded + state.waived_tax + (is_overpaid ? 0 : written_off), entry,
            "charges less than was agreed");
    require(entry.type != shop::entry_type::order_paid || before.charged > 0 || state.charged == 0 ||
                state.waived_tax == 0 || sum_of_amounts(state.written_off) > 0,
            entry, "keeps the tax of a refunded bill from a further payment");
    if (const Ledger::OrderState& start = starting_point(entry, order); entry.tax_change) {
        require(start.charged > 0 || state.balance() <= std::max(before.balance(), state.unexplained), entry,
                "asks for the tax of a bill that was 0");
        require(start.prices != state.prices || start.charges == state.charges || !start.by_purposes ||
                    start.has_older_charges,
                entry, "corrects an address back, and leaves other charges");
    }
    // A refund by several methods has several entries. Only the first one names the copies.
    const bool continues =
        entry.type == shop::entry_type::order_returned && !entry.step && entry.returned.empty();
    // The money for the copies pays a tax that is owed: after their refund, or for the last ones before it.
    const std::int64_t for_tax =
        std::min(before.is_repriced ? above_zero(before.balance() - before.unexplained) : 0,
                 sum_of_amounts(back) - (has_any_copy(order, state) ? for_copies : 0));
    if (const auto fair = fair_sum(entry, order, state, price - for_tax, for_copies))
        require(state.charged <= *fair + rounding * std::ssize(back) +
                                     (continues && state.is_repriced ? entry.refund : 0) &&
                    state.charged >= *fair - rounding * std::ssize(back) - (continues ? entry.refund : 0),
                entry, "charges " + std::to_string(state.charged) + " instead of " + std::to_string(*fair));
    if (written_off > 0)
        return require(state.charged <=
                           above_zero(std::max(price - written_off + rounding * std::ssize(back),
                                               state.money() + state.charged_back + state.unexplained)),
                       entry, "asks for money that is written off");
    require(kept == 0 || reduced == 0, entry, "refunds at the rates of other lines");
    if (!state.has_older_charges) check_single_payment(entry, order, state, price);
}

/// A mistake and its undoing leave the account as it was. A shipment has moved no money, and a surplus may
/// have been refunded since.
void check_undoing(const shop::Entry& entry, const Ledger::Order& order, const Ledger::OrderState& state) {
    const Ledger::OrderState& before = order.before(entry);
    const bool is_refunded = state.surplus < before.surplus && before.refunded() > before.received();
    const Ledger::OrderState& former = entry.undone->type == shop::entry_type::order_shipped || is_refunded
                                           ? before
                                           : *order.states.at(number(entry.undone->entry) - 1);
    require(state.charges == former.charges && state.charged == former.charged &&
                state.refunded() == former.refunded(),
            entry, "leaves another account than the order had");
}

/// A known fault of feature level 11, whose logs must replay as they did: after a further payment and its
/// refund, a lost dispute lowers the charges.
bool is_dispute_of_level_11(const shop::Entry& entry, const Ledger::Order& order,
                            const Ledger::OrderState& state) {
    const std::int64_t fall = -sum_of_amounts(entry.booking->charges);
    return entry.dispute == "lost" && fall > 0 &&
           fall <= std::min({sum_of_amounts(state.payments) - *order.placed->total, state.ever_refunded,
                             state.charged_back});
}

/// The goodwill that corrections have used up. Money that is taken back may have been a part of it.
std::optional<std::int64_t> goodwill_for_tax(const shop::Entry& entry, const Ledger::Order& order,
                                             const Ledger::OrderState& state) {
    if (entry.tax_change && state.by_purposes && state.ever_refunded > 0) {
        const Ledger::OrderState& start = starting_point(entry, order);
        if (!start.goodwill_for_tax || has_mixed_reductions(start) || start.charged == 0) return std::nullopt;
        return above_zero(*start.goodwill_for_tax + (full_price(order, start) - start.charged) -
                          (full_price(order, state) - state.charged));
    }
    const bool takes_back = entry.type == shop::entry_type::refund_undone ||
                            (entry.type == shop::entry_type::order_unpaid && state.paid_in_full_by == 0);
    return takes_back && state.goodwill_for_tax != 0 ? std::nullopt : state.goodwill_for_tax;
}

bool changes_money(const shop::Entry& entry) {
    using namespace shop::entry_type;
    const std::array types{order_returned, order_refunded, order_adjusted, order_cancelled,
                           order_reopened, order_paid,     order_unpaid,   refund_undone};
    return std::ranges::count(types, entry.type) > 0;
}

/// From feature level 11 on.
void check_charges(const shop::Entry& entry, const Ledger::Order& order, const Ledger::OrderState& state,
                   bool has_level_12) {
    // A corrected address may also be the first change under the rules of feature level 12.
    const Ledger::OrderState& before = order.before(entry);
    const bool adopts_rules = entry.booking->purposes && (!before.by_purposes || state.has_older_charges);
    const bool may_change =
        changes_money(entry) || (entry.tax_change && (adopts_rules || state.prices != before.prices));
    require(entry.booking->charges.empty() || may_change ||
                (!has_level_12 && is_dispute_of_level_11(entry, order, state)),
            entry, "changes the charges");
    require(state.by_purposes || !may_change || !has_level_12, entry, "follows an outdated rule");
    if (state.status == "cancelled")
        require(state.charged == 0, entry, "leaves wrong charges");
    else if (!state.by_purposes)
        check_totals(entry, order, state);
    else if (may_change && !state.charges.empty())
        check_purposes(entry, order, state);
}

void note_adjustment(const shop::Entry& entry, const Ledger::Order& order, Ledger::OrderState& state) {
    const shop::Adjustment& made = *entry.adjustment;
    const std::vector<shop::SoldLine>& lines = order.placed->lines;
    const auto own =
        static_cast<std::size_t>(std::ranges::find(lines, made.item, &shop::SoldLine::item) - lines.begin());
    const std::int64_t lowered = sum_of_amounts(made.lowers);
    if (made.surplus > 0) {
        require(made.write_off && made.surplus == -state.balance() && lowered == 0 &&
                    state.unexplained == 0 && state.unsent == 0,
                entry, "keeps other money than the surplus");
        state.surplus += made.surplus;
        return;
    }
    if (made.write_off) {
        require(lowered == -made.amount && lowered == state.balance() - state.unexplained, entry,
                "writes off another amount than is owed");
        if (entry.step) {
            state.unforgiven = price_with_tax_of(order, state, state) - write_offs_of(order, state) - lowered;
            state.last_write_off = &entry;
        }
        std::ranges::transform(state.written_off, made.lowers, state.written_off.begin(), std::plus());
        state.has_older_charges = state.has_older_charges || !entry.step;
        return;
    }
    const Position line(order, state, own);
    require(lowered == made.lowers.at(own) &&
                lowered == line.with_tax(state.named[own] - made.amount) - line.with_tax(state.named[own]),
            entry, "lowers other charges than it names");
    state.named[own] -= made.amount;
    state.discounts[own] -= made.amount;
}

/// From feature level 12 on, a copy that leaves takes its part of the discount along.
void follow_discounts(const shop::Entry& entry, const Ledger::Order& order, Ledger::OrderState& state) {
    for (std::size_t i = 0; i < state.discounts.size(); ++i) {
        const Position was(order, order.before(entry), i), is(order, state, i);
        const bool shrinks = state.by_purposes && is.left < was.left;
        state.discounts[i] =
            std::min(shrinks ? share_of(is.discount, is.left, was.left) : is.discount, is.left * is.cost);
    }
}

std::vector<std::int64_t> prices_with(const shop::Entry& placed, std::vector<std::int64_t> added_tax) {
    added_tax.resize(placed.lines.size() + 1);
    for (std::size_t i = 0; i < placed.lines.size(); ++i)
        added_tax[i] += placed.lines[i].quantity * placed.lines[i].cost;
    added_tax.back() += placed.checkout ? placed.checkout->shipping : 0;
    return added_tax;
}

/// The lines of one rate share one rounded tax, so each may be a cent off.
void follow_tax(const shop::Entry& entry, const Ledger::Order& order, Ledger::OrderState& state) {
    const shop::Taxation& to = entry.tax_change->to;
    state.prices = prices_with(*order.placed, to.added_tax);
    const Ledger::OrderState& before = order.before(entry);
    const bool was_settled =
        before.first_correction == nullptr && !before.payments.empty() && before.payment == "paid";
    if (state.by_purposes && (was_settled || state.paid_in_full_by > 0))
        state.is_corrected_after_payment = true;
    state.is_repriced = state.is_repriced || state.prices != before.prices;
    if (starting_point(entry, order).charged == 0 && before.status != "cancelled")
        state.waived_tax += above_zero(sum_of_amounts(state.prices) - sum_of_amounts(before.prices));
    for (std::size_t i = 0; i < order.placed->lines.size(); ++i) {
        const Position line(order, state, i);
        const std::int64_t percent = tax_added_by(*order.placed).empty() ? 0 : std::stoll(to.rates.at(i));
        require(std::abs(line.price - share_of(line.ordered * line.cost, 100 + percent, 100)) <= 1, entry,
                "adds a wrong tax");
    }
}

/// An entry leaves out the parts at both ends that stay.
void follow_purposes(const shop::Entry& entry, const shop::Purposes& purposes,
                     std::vector<std::string>& all) {
    const shop::SharedParts shared = entry.booking->shared_parts;
    require(shared.first + shared.last <= all.size(), entry, "shares purposes that its order lacks");
    auto gap = all.erase(all.begin() + static_cast<std::ptrdiff_t>(shared.first),
                         all.end() - static_cast<std::ptrdiff_t>(shared.last));
    for (const shop::RefundPart& part : purposes.refunds)
        gap = std::next(all.insert(gap, part.refund));
}

void change_charges(const shop::Entry& entry, const Ledger::Order& order, Ledger::OrderState& state) {
    using namespace shop::entry_type;
    const std::vector<std::int64_t>& changes = entry.booking->charges;
    const std::int64_t charged = state.charged + sum_of_amounts(changes);
    if (entry.adjustment) note_adjustment(entry, order, state);
    state.by_totals = state.by_totals || entry.booking->by_totals;
    state.by_purposes = state.by_purposes || entry.booking->purposes;
    if (const auto& purposes = entry.booking->purposes)
        follow_purposes(entry, *purposes, state.refunds_with_purposes);
    if (entry.tax_change) follow_tax(entry, order, state);
    follow_discounts(entry, order, state);
    if (state.by_totals || entry.undone || entry.adjustment) // the first two have checks of their own
        require(state.by_totals || entry.undone || sum_of_amounts(changes) == entry.adjustment->amount, entry,
                "lowers the charges by a wrong amount");
    else if (state.payment == "unpaid" && !entry.returned.empty() &&
             std::ranges::all_of(order.left(state), [](const auto& line) { return line.second == 0; }))
        require(charged == 0, entry, "leaves a debt without a copy");
    else if (entry.type == order_returned || entry.type == order_refunded)
        check_reduction(entry, order, state);
    else if (entry.type == order_cancelled || entry.type == order_reopened)
        require(charged == (entry.type == order_cancelled ? 0 : order.price_left(state)), entry,
                "leaves wrong charges");
    else
        require(entry.type == order_unpaid ? charged <= state.charged : changes.empty(), entry,
                "changes the charges");
    state.charged = charged;
    for (std::size_t i = 0; i < std::min(changes.size(), state.charges.size()); ++i)
        require((state.charges[i] += changes[i]) >= 0, entry, "makes a charge negative");
    require((state.unexplained += entry.booking->unexplained) >= 0, entry, "uses a lost refund twice");
    state.unsent += entry.booking->unsent;
}

void move_money(const shop::Entry& entry, const Ledger::Order& order, Ledger::OrderState& state) {
    using namespace shop::entry_type;
    const std::int64_t left = std::max<std::int64_t>(state.money(), 0);
    const std::string method = entry.booking ? entry.booking->method : "";
    // The checker of decisions adds up the entries of a cancellation that refunds by several methods.
    if (entry.type == order_cancelled)
        require(state.by_totals && !state.lapsed ? entry.refund <= left
                                                 : entry.refund == (state.lapsed ? 0 : left),
                entry, "refunds a wrong amount");
    if (entry.type == order_returned)
        require(entry.refund <= (state.unexplained > 0 ? 0 : left), entry, "refunds more than is left");
    if (entry.disputed) state.charged_back = entry.dispute == "lost" ? entry.disputed->amount : 0;

    if (entry.type == order_paid) {
        const bool in_any_state = entry.booking && entry.booking->payment;
        require(in_any_state || (state.status != "cancelled" && order.placed->payment_id.empty() &&
                                 (entry.booking || state.payment == "unpaid")),
                entry, "pays an order that is not due");
        state.payments.push_back(*entry.total);
        if (state.paid_in_full_by == 0 && state.status != "cancelled" &&
            *entry.total >= order.before(entry).balance())
            state.paid_in_full_by = state.payments.size();
        state.staff_money[method.empty() ? "bank" : method] += *entry.total;
        if (state.status != "cancelled") state.payment = "paid";
    } else if (entry.type == order_unpaid) {
        require(!state.payments.empty() && entry.total == state.payments.back() && entry.total <= left &&
                    (order.placed->payment_id.empty() || state.payments.size() > 1),
                entry, "takes back no payment of the staff");
        if (state.paid_in_full_by == state.payments.size()) state.paid_in_full_by = 0;
        if (state.paid_in_full_by == 0) state.is_corrected_after_payment = false;
        state.payments.pop_back();
        state.has_undone_payment = true;
        state.staff_money[method] -= *entry.total;
    } else if (entry.type == refund_undone) {
        require(state.staff_refunds.erase(entry.refund_id.text()) == 1 &&
                    state.refunds[entry.refund_id.text()] == entry.refund,
                entry, "takes back no refund of the staff");
        state.refunds.erase(entry.refund_id.text());
        state.staff_money[method] += entry.refund;
        state.ever_refunded -= entry.refund;
    } else if (entry.type == refund_failed || entry.type == refund_covered) {
        const std::int64_t rest = state.refunds[entry.refund_id.text()] -= entry.refund;
        require(rest == 0 || (rest > 0 && entry.type == refund_covered), entry, "differs from its refund");
        state.has_failed_refund = state.has_failed_refund || entry.type == refund_failed;
        if (rest == 0) state.refunds.erase(entry.refund_id.text());
    } else if (entry.refund > 0) {
        require(entry.payment_id == order.placed->payment_id ||
                    (entry.payment_id.empty() && state.staff_money.contains(method)),
                entry, "refunds another payment");
        const std::string id =
            entry.refund_id.empty() ? std::to_string(number(entry.number)) : entry.refund_id.text();
        require(state.refunds.emplace(id, entry.refund).second, entry, "counts a refund again");
        state.refund_ids.insert(id);
        state.ever_refunded += entry.refund;
        if (!entry.payment_id.empty()) return;
        state.staff_refunds.insert(id);
        if (!state.by_totals && !(entry.booking && entry.booking->by_totals)) state.final_refunds.insert(id);
        const std::int64_t rest = state.staff_money[method.empty() ? "bank" : method] -= entry.refund;
        require(rest >= 0 || !order.placed->checkout || !order.placed->checkout->sale ||
                    !order.placed->checkout->sale->by_totals,
                entry, "pays back by a method that has not brought so much");
    }
}

} // namespace

std::int64_t Ledger::OrderState::received() const {
    return sum_of_amounts(payments) - surplus;
}

std::int64_t Ledger::OrderState::money() const {
    return received() - refunded() - charged_back;
}

std::int64_t Ledger::OrderState::balance() const {
    const std::int64_t loss = std::clamp<std::int64_t>(charged - money() - unexplained, 0, charged_back);
    return charged - money() - loss;
}

std::int64_t Ledger::Order::price_left(const OrderState& state) const {
    std::int64_t price = *placed->total;
    for (const shop::SoldLine& line : placed->lines)
        if (state.returned.contains(line.item)) price -= state.returned.at(line.item) * line.cost;
    return price;
}

std::int64_t Ledger::Order::kept(const OrderState& state) const {
    return full_price(*this, state) - price_with_tax_of(*this, state, state);
}

void Ledger::open_account(const shop::Entry& placed, OrderState& state) {
    state.charged = *placed.total;
    state.pay_by = placed.expires_at;
    if (!placed.checkout || !placed.payment_id.empty()) state.payments.push_back(state.charged);
    state.prices = prices_with(placed, tax_added_by(placed));
    state.named = state.discounts = state.written_off = std::vector<std::int64_t>(state.prices.size());
    state.has_account = placed.checkout && placed.checkout->sale;
    if (!state.has_account) return;
    state.by_totals = placed.checkout->sale->by_totals;
    state.charges = state.prices;
}

void Ledger::book(const shop::Entry& entry, const Order& order, OrderState& state) {
    require(entry.booking || !state.has_account, entry, "bypasses the account");
    if (entry.booking && !std::exchange(state.has_account, true) && state.dispute == "lost")
        state.charged_back = std::max<std::int64_t>(state.money(), 0);
    if (entry.booking) change_charges(entry, order, state);
    move_money(entry, order, state);
    if (state.by_totals && !entry.undone)
        check_charges(entry, order, state, number(entry.number) >= level_12_from);
    state.goodwill_for_tax = goodwill_for_tax(entry, order, state);
    if (changes_money(entry)) state.first_correction = nullptr;
    if (entry.tax_change && state.by_purposes && state.first_correction == nullptr)
        state.first_correction = &entry;
    if (entry.expires_at) state.pay_by = entry.expires_at;
    if (entry.invoice) issue(entry, state);
    // An order must not lapse for tax that a corrected address has added. After a full payment, that may be
    // all of its tax.
    const std::int64_t known = state.is_corrected_after_payment
                                   ? sum_of_amounts(prices_with(*order.placed, {}))
                                   : *order.placed->total;
    const std::int64_t further_tax =
        state.received() <= 0 ? 0 : above_zero(sum_of_amounts(state.prices) - known);
    if (state.status == "cancelled")
        state.charged = 0;
    else if (!state.has_account)
        state.charged =
            state.payment == "unpaid" ? order.price_left(state) : std::max<std::int64_t>(state.money(), 0);
    else if (order.placed->payment_id.empty())
        state.payment = state.balance() > further_tax ? "unpaid" : "paid";
    if (entry.undone) check_undoing(entry, order, state);
}

void Ledger::issue(const shop::Entry& entry, OrderState& state) {
    const shop::Invoice& invoice = *entry.invoice;
    const std::size_t dash = invoice.number.rfind('-');
    require(std::stoull(invoice.number.substr(dash + 1)) == ++invoice_counts_[invoice.number.substr(0, dash)],
            entry, "skips or repeats an invoice number");
    state.invoices.push_back(invoice.number);
    state.invoiced += invoice.total;
    // A new country of tax credits the whole invoice, and the next entry replaces it.
    require(state.invoiced == state.charged || (state.invoiced == 0 && invoice.is_credit_note()), entry,
            "invoices other charges than the order has");
}

} // namespace bookstore::shopsim
