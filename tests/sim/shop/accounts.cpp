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
        for (const shop::Line& back : entry.returned) {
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

/// The charges follow from the totals of `state`, in whatever order they came.
void check_totals(const shop::Entry& entry, const Ledger::Order& order, const Ledger::OrderState& state) {
    using namespace shop::entry_type;
    const std::array changing{order_returned, order_refunded, order_adjusted, order_cancelled,
                              order_reopened, order_paid,     order_unpaid,   refund_undone};
    // A further payment makes up for a lost dispute, so the refunds no longer cover it as a surplus.
    const std::int64_t fall = -sum_of_amounts(entry.booking->charges);
    const bool ends_surplus = entry.dispute == "lost" && fall > 0 &&
                              fall <= std::min({sum_of_amounts(state.payments) - *order.placed->total,
                                                state.ever_refunded, state.charged_back});
    require(entry.booking->charges.empty() || ends_surplus || std::ranges::count(changing, entry.type) > 0,
            entry, "changes the charges");
    if (state.status == "cancelled") return require(state.charged == 0, entry, "leaves wrong charges");
    const auto left = order.left(state);
    const bool has_copies = std::ranges::any_of(left, [](const auto& line) { return line.second > 0; });
    const std::vector<shop::SoldLine>& lines = order.placed->lines;
    std::int64_t price = 0, reduced = 0, kept = 0;
    for (std::size_t i = 0; i <= lines.size(); ++i) {
        const bool is_line = i < lines.size();
        const std::int64_t shipping = order.placed->checkout->shipping;
        const std::int64_t adjusted = state.adjusted.contains(i) ? state.adjusted.at(i) : 0;
        const std::int64_t rest = is_line      ? left.at(lines[i].item) * lines[i].cost
                                  : has_copies ? shipping
                                               : 0;
        price +=
            std::max<std::int64_t>((is_line ? lines[i].quantity * lines[i].cost : shipping) - adjusted, 0);
        if (state.charges.empty()) continue;
        reduced += std::max<std::int64_t>(rest - adjusted - state.charges[i], 0);
        kept += is_line ? std::max<std::int64_t>(state.charges[i] - rest, 0) : 0;
    }
    require(kept == 0 || reduced == 0, entry, "refunds at the rates of other lines");
    require(reduced <= state.ever_refunded && state.charged <= price, entry,
            "lowers the charges by a wrong amount");
    // For one payment of the total, the shop charges what it has kept, but not more than the price.
    if (!order.placed->payment_id.empty() && state.staff_money.empty() && !state.has_failed_refund)
        require(state.charged == std::clamp<std::int64_t>(
                                     *order.placed->total - state.refunded() + state.unexplained, 0, price),
                entry, "lowers the charges by a wrong amount");
}

void note_adjustment(const shop::Entry& entry, const Ledger::Order& order, Ledger::OrderState& state) {
    const shop::Adjustment& made = *entry.adjustment;
    const std::vector<shop::SoldLine>& lines = order.placed->lines;
    const auto own =
        static_cast<std::size_t>(std::ranges::find(lines, made.item, &shop::SoldLine::item) - lines.begin());
    require(sum_of_amounts(made.lowers) == -made.amount &&
                -made.amount == (made.write_off ? state.balance() - state.unexplained : made.lowers.at(own)),
            entry, "lowers other charges than it names");
    if (!made.write_off) state.named[own] -= made.amount;
    for (std::size_t i = 0; i < made.lowers.size(); ++i)
        state.adjusted[i] += made.lowers[i];
}

void change_charges(const shop::Entry& entry, const Ledger::Order& order, Ledger::OrderState& state) {
    using namespace shop::entry_type;
    const std::vector<std::int64_t>& changes = entry.booking->charges;
    const std::int64_t charged = state.charged + sum_of_amounts(changes);
    if (entry.adjustment) note_adjustment(entry, order, state);
    state.by_totals = state.by_totals || entry.booking->by_totals;
    if (state.by_totals || entry.adjustment) // check_totals() follows
        require(state.by_totals || sum_of_amounts(changes) == entry.adjustment->amount, entry,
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
        state.staff_money[method.empty() ? "bank" : method] += *entry.total;
        if (state.status != "cancelled") state.payment = "paid";
    } else if (entry.type == order_unpaid) {
        require(!state.payments.empty() && entry.total == state.payments.back() && entry.total <= left &&
                    (order.placed->payment_id.empty() || state.payments.size() > 1),
                entry, "takes back no payment of the staff");
        state.payments.pop_back();
        state.staff_money[method] -= *entry.total;
    } else if (entry.type == refund_undone) {
        require(state.staff_refunds.erase(entry.refund_id) == 1 &&
                    state.refunds[entry.refund_id] == entry.refund,
                entry, "takes back no refund of the staff");
        state.refunds.erase(entry.refund_id);
        state.staff_money[method] += entry.refund;
    } else if (entry.type == refund_failed || entry.type == refund_covered) {
        const std::int64_t rest = state.refunds[entry.refund_id] -= entry.refund;
        require(rest == 0 || (rest > 0 && entry.type == refund_covered), entry, "differs from its refund");
        state.has_failed_refund = state.has_failed_refund || entry.type == refund_failed;
        if (rest == 0) state.refunds.erase(entry.refund_id);
    } else if (entry.refund > 0) {
        require(entry.payment_id == order.placed->payment_id ||
                    (entry.payment_id.empty() && state.staff_money.contains(method)),
                entry, "refunds another payment");
        const std::string id =
            entry.refund_id.empty() ? std::to_string(number(entry.number)) : entry.refund_id;
        require(state.refunds.emplace(id, entry.refund).second, entry, "counts a refund again");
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

std::int64_t Ledger::OrderState::money() const {
    return sum_of_amounts(payments) - refunded() - charged_back;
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

void Ledger::open_account(const shop::Entry& placed, OrderState& state) {
    state.charged = *placed.total;
    state.pay_by = placed.expires_at;
    if (!placed.checkout || !placed.payment_id.empty()) state.payments.push_back(state.charged);
    state.has_account = placed.checkout && placed.checkout->sale;
    if (!state.has_account) return;
    state.by_totals = placed.checkout->sale->by_totals;
    for (const shop::SoldLine& line : placed.lines)
        state.charges.push_back(line.quantity * line.cost);
    state.charges.push_back(placed.checkout->shipping);
}

void Ledger::book(const shop::Entry& entry, const Order& order, OrderState& state) {
    require(entry.booking || !state.has_account, entry, "bypasses the account");
    if (entry.booking && !std::exchange(state.has_account, true) && state.dispute == "lost")
        state.charged_back = std::max<std::int64_t>(state.money(), 0);
    if (entry.booking) change_charges(entry, order, state);
    move_money(entry, order, state);
    if (state.by_totals) check_totals(entry, order, state);
    if (entry.expires_at) state.pay_by = entry.expires_at;
    if (entry.invoice) issue(entry, state);
    if (state.status == "cancelled")
        state.charged = 0;
    else if (!state.has_account)
        state.charged =
            state.payment == "unpaid" ? order.price_left(state) : std::max<std::int64_t>(state.money(), 0);
    else if (order.placed->payment_id.empty())
        state.payment = state.balance() > 0 ? "unpaid" : "paid";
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
