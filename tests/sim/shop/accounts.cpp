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

void change_charges(const shop::Entry& entry, const Ledger::Order& order, Ledger::OrderState& state) {
    using namespace shop::entry_type;
    const std::vector<std::int64_t>& changes = entry.booking->charges;
    const std::int64_t charged = state.charged + sum_of_amounts(changes);
    if (state.payment == "unpaid" && !entry.returned.empty() &&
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
    if (entry.type == order_cancelled)
        require(entry.refund == (state.lapsed ? 0 : left), entry, "refunds a wrong amount");
    if (entry.type == order_returned)
        require(entry.refund <= (state.unexplained > 0 ? 0 : left), entry, "refunds more than is left");
    if (entry.disputed) state.charged_back = entry.dispute == "lost" ? entry.disputed->amount : 0;

    if (entry.type == order_paid) {
        require(state.status != "cancelled" && order.placed->payment_id.empty() &&
                    (entry.booking || state.payment == "unpaid"),
                entry, "pays an order that is not due");
        state.payments.push_back(*entry.total);
        state.payment = "paid";
    } else if (entry.type == order_unpaid) {
        require(!state.payments.empty() && entry.total == state.payments.back() && entry.total <= left &&
                    order.placed->payment_id.empty(),
                entry, "takes back no payment of the staff");
        state.payments.pop_back();
    } else if (entry.type == refund_failed || entry.type == refund_covered) {
        const std::int64_t rest = state.refunds[entry.refund_id] -= entry.refund;
        require(rest == 0 || (rest > 0 && entry.type == refund_covered), entry, "differs from its refund");
        if (rest == 0) state.refunds.erase(entry.refund_id);
    } else if (entry.refund > 0) {
        require(entry.payment_id == order.placed->payment_id, entry, "refunds another payment");
        const std::string id =
            entry.refund_id.empty() ? std::to_string(number(entry.number)) : entry.refund_id;
        require(state.refunds.emplace(id, entry.refund).second, entry, "counts a refund again");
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
