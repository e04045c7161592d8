// The state of an order as its entries make it, and the refusals that concern it.

#include <algorithm>

#include <bookstore/shop/commands.hpp>

#include "shop/holdings.hpp"

namespace bookstore::shop {
namespace {

void place(OrderView& order, const Entry& entry) {
    if (!entry.checkout) return;
    order.status = order_status::open;
    order.payment = entry.payment_id.empty() ? payment_status::unpaid : payment_status::paid;
    order.method = entry.checkout->method;
    order.delivery = entry.checkout->delivery;
    order.shipping = entry.checkout->shipping;
    order.tax = entry.checkout->tax;
    order.customer = entry.checkout->customer;
    order.settings = entry.checkout->settings;
    order.pay_by = entry.expires_at;
    order.payment_id = entry.payment_id;
    order.refunded = 0;
    for (OrderLine& line : order.lines)
        line.returned = 0;
}

/// `sign` is 1, or -1 to take the entry back.
void count_returns(OrderView& order, const Entry& entry, std::int64_t sign) {
    for (OrderLine& line : order.lines) {
        const auto back = std::ranges::find(entry.returned, line.item, &Line::item);
        line.returned =
            line.returned.value_or(0) + (back == entry.returned.end() ? 0 : sign * back->quantity);
    }
}

void count_refund(OrderView& order, const Entry& entry, bool forwards) {
    if (entry.refund == 0 && entry.type != entry_type::order_returned) return;
    const std::string id = entry.refund_id.empty() ? std::to_string(number(entry.number)) : entry.refund_id;
    const auto known = std::ranges::find(order.refunds, id, &Refund::id);
    if (entry.type == entry_type::refund_failed) {
        if (known != order.refunds.end()) known->failed = forwards;
    } else if (known != order.refunds.end()) {
        if (!forwards) order.refunds.erase(known);
    } else if (forwards && entry.refund > 0) {
        order.refunds.push_back({id, entry.refund});
    }
    std::uint64_t sum = 0; // wraps around only for a damaged entry
    for (const Refund& refund : order.refunds)
        sum += refund.failed ? 0 : static_cast<std::uint64_t>(refund.amount);
    order.refunded = static_cast<std::int64_t>(sum);
}

} // namespace

OrderView OrderView::of(const Order& order) {
    OrderView view{order.number, order.key, order.at, {}, order.total, std::string(order_status::completed)};
    view.lines.reserve(order.lines.size());
    for (const SoldLine& line : order.lines)
        view.lines.push_back({line});
    if (order.shipping != 0) view.shipping = order.shipping;
    return view;
}

void advance(OrderView& order, const Entry& entry) {
    if (entry.type == entry_type::order_placed) return place(order, entry);
    ++order.version;
    if (entry.type == entry_type::order_paid) order.payment = payment_status::paid;
    if (entry.type == entry_type::order_cancelled) order.status = order_status::cancelled;
    if (entry.type == entry_type::order_returned) count_returns(order, entry, 1);
    if (entry.type == entry_type::order_disputed) order.dispute = entry.dispute;
    if (entry.type == entry_type::order_shipped) {
        order.status = order_status::completed;
        order.tracking = entry.tracking;
    }
    count_refund(order, entry, true);
}

void retreat(OrderView& order, const Entry& entry) {
    --order.version;
    if (entry.type == entry_type::order_paid) order.payment = payment_status::unpaid;
    if (entry.type == entry_type::order_returned) count_returns(order, entry, -1);
    if (entry.type == entry_type::order_shipped || entry.type == entry_type::order_cancelled) {
        order.status = order_status::open;
        order.tracking.clear();
    }
    count_refund(order, entry, false);
}

ChangeReservation ChangeReservation::of(Action action, const Reservation& reservation, Author author) {
    ChangeReservation command{action, reservation.id};
    if (action != Action::open_session)
        for (const SoldLine& line : reservation.lines)
            command.items.push_back(line.item);
    command.session = reservation.session;
    command.author = std::move(author);
    return command;
}

Refusal Refused::refusal() const {
    switch (reason) {
    case Reason::unknown:
        break;
    case Reason::not_open:
        return {409, "order-state", "The order is completed or cancelled already; nothing was changed."};
    case Reason::not_completed:
        return {409, "order-state", "Only a completed order can be returned. An open one can be cancelled."};
    case Reason::not_unpaid:
        return {409, "order-state", "The order is paid or cancelled already; nothing was changed."};
    case Reason::not_in_order:
        return {400, "not-in-order", "A line names an item that is not in the order; nothing was changed."};
    case Reason::too_many_copies:
        return {409, "too-many-copies", "The order does not have that many copies left to return."};
    case Reason::too_much_money:
        return {409, "too-much-money", "The refund is more than was paid and not refunded yet."};
    case Reason::too_many_refunds:
        return {409, "too-many-refunds", "The order has reached its limit of refunds; nothing was changed."};
    case Reason::other_version:
        return {412, "version-mismatch",
                "The order has a version that If-Match or If-None-Match rules out; nothing was changed. Read "
                "it again."};
    case Reason::client_limit:
        return {429, "too-many", "You have too many checkouts or orders that are not paid. Pay those first."};
    case Reason::shop_limit:
        return {429, "too-many", "The shop has too many checkouts or orders that are not paid. Try later."};
    case Reason::address_limit:
        return {429, "too-many", "This e-mail address has had too many checkouts today. Try tomorrow."};
    }
    return {404, "", "There is no such reservation or payment, or the shop has forgotten it."};
}

} // namespace bookstore::shop
