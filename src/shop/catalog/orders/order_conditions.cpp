// The actions that an order's state allows (docs/design/checkout.md).

#include "shop/catalog/orders/order_decision.hpp"

namespace bookstore::shop {

bool has_room_for_refund(const OrderView& order) {
    return std::cmp_less(order.refunds.size() + 1, Refund::count_max);
}

std::optional<Reason> refuse_if(bool condition, Reason reason) {
    return condition ? std::optional(reason) : std::nullopt;
}

bool has_card_payment(const OrderView& order) {
    return std::ranges::count(order.payments, money_method::gift_card, &Payment::method) > 0;
}

bool takes_method(const Catalog& catalog, std::string_view method) {
    if (method == money_method::gift_card) return true;
    return catalog.settings() != nullptr ? catalog.settings()->lets_staff_take(method)
                                         : Settings().lets_staff_take(method);
}

std::int64_t keepable_surplus(const OrderView& order) {
    const bool has_room = order.adjustments.size() < Adjustment::count_max;
    return has_room && order.by_totals && order.unsent == 0 && order.unexplained == 0 ? shop_debt(order) : 0;
}

bool has_refunded_surplus(const OrderView& order) {
    const StaffStep* step = last_step(order);
    return step != nullptr && step->kind == step_kind::write_off && !order.adjustments.empty() &&
           order.adjustments.back().surplus > 0 && order.refunded > order.received();
}

std::vector<Refund> refunds_in_undo(const OrderView& order) {
    return obstacle_to_undo(order) ? std::vector<Refund>() : refunds_of(order, *last_step(order));
}

std::vector<std::string> undoable_refunds(const OrderView& order) {
    const std::vector<Refund> in_step = refunds_in_undo(order);
    std::vector<std::string> ids;
    for (const Refund& refund : order.refunds)
        if (!refund.method.empty() && refund.method != money_method::stripe &&
            std::ranges::count(in_step, refund.id, &Refund::id) == 0)
            ids.push_back(refund.id);
    return ids;
}

std::int64_t customer_debt(const OrderView& order) {
    return std::max<std::int64_t>(balance_of(order) - order.unexplained, 0);
}

std::optional<Reason> obstacle_to(OrderAction action, const OrderView& order, bool names_amount,
                                  bool in_any_state) {
    using enum OrderAction;
    if (action == OrderAction::undo) return obstacle_to_undo(order);
    if (action >= undo_payment && !order.has_account()) return Reason::no_checkout;
    if ((action == ship || action == ready) && order.waits()) return Reason::waiting;
    const bool is_full = order.issued().size() >= Invoice::count_max;
    switch (action) {
    case pay:
        if (names_amount && in_any_state && order.has_account())
            return refuse_if(order.payments.size() >= Payment::count_max, Reason::too_many_records);
        if (order.is_cancelled() && !(order.has_account() && order.lapsed)) return Reason::not_unpaid;
        if (!order.is_unpaid() &&
            !(names_amount && order.has_account() && order.method == payment_method::later))
            return Reason::not_unpaid;
        return refuse_if(order.payments.size() >= Payment::count_max || (order.is_cancelled() && is_full),
                         Reason::too_many_records);
    case undo_payment:
        if (order.payments.empty() || order.payments.back().method == money_method::stripe)
            return Reason::no_payment;
        if (order.gift_card_payments &&
            std::ranges::count(*order.gift_card_payments, order.payments.back().method, &Payment::method) > 0)
            return Reason::paid_for_cards;
        if (const Payment& last = order.payments.back(); last.card != CardNumber{}) {
            // The card's share of a Stripe order cannot be undone, because that order cannot become unpaid.
            if (!order.payment_id.empty() && order.payments.size() == 2 &&
                order.payments.front().amount < order.total)
                return Reason::no_payment;
            if (last.amount > order.held_for(last.card)) return Reason::payment_refunded;
        }
        // A later payment has superseded the step that kept the surplus, so that step cannot be undone first.
        if (order.kept_surplus() > 0 && order.payments.back().amount > shop_debt(order))
            return Reason::surplus_kept;
        return refuse_if(order.payments.back().amount > order.refundable(), Reason::payment_refunded);
    case ship:
    case cancel:
        return refuse_if(!order.is_open(), Reason::not_open);
    case correct_tracking:
        return refuse_if(order.status != order_status::completed, Reason::not_shipped);
    case ready:
        if (!order.is_open()) return Reason::not_open;
        if (!order.country.value_or("").empty()) return Reason::no_collection;
        return refuse_if(order.ready_at.has_value(), Reason::ready_already);
    case withdraw:
        return refuse_if(order.is_cancelled() && !order.withdrawn_at, Reason::cancelled);
    case invoice:
        return refuse_if(order.is_cancelled() && order.invoice() == nullptr, Reason::cancelled);
    case adjust:
    case replace_invoice:
        if (order.is_cancelled()) return Reason::cancelled;
        return refuse_if(is_full || (action == adjust && order.adjustments.size() >= Adjustment::count_max),
                         Reason::too_many_records);
    case settle_withdrawal:
        return refuse_if(!order.withdrawn_at, Reason::not_withdrawn);
    case correct_tax_class:
        if (order.is_cancelled()) return Reason::cancelled;
        if (!order.by_totals || !order.country) return Reason::old_account;
        return refuse_if(is_full, Reason::too_many_records);
    case take_back:
    case change_tax:
    case undo_refund:
        return refuse_if(is_full && !order.is_cancelled(), Reason::too_many_records);
    default:
        return std::nullopt;
    }
}

std::int64_t refund_max(const OrderView& order) {
    return std::max<std::int64_t>(order.refundable() + order.unexplained, 0);
}

std::vector<std::string> actions_of(const OrderView& order) {
    using enum OrderAction;
    if (order.is_checkout() && !order.has_account()) {
        OrderView opened = order;
        open_account(opened);
        return actions_of(opened);
    }
    const bool takes_returns = order.has_account() || !order.is_open();
    std::vector<std::string> actions;
    const auto offer = [&](const char* name, OrderAction action, bool useful = true) {
        if (useful && !obstacle_to(action, order)) actions.emplace_back(name);
    };
    offer("pay", pay);
    if (!order.is_test() && obstacle_to(pay, order) && !obstacle_to(pay, order, true, true))
        actions.emplace_back("pay_more");
    offer("undo_payment", undo_payment);
    offer("ship", ship);
    offer("correct_tracking", correct_tracking, !order.at_counter);
    offer("ready", ready);
    offer("cancel", cancel);
    offer("return", take_back,
          takes_returns && !order.is_cancelled() && copies_left(order) > (order.is_open() ? 1 : 0));
    offer("refund", take_back, takes_returns && refund_max(order) > 0 && has_room_for_refund(order));
    offer("invoice", invoice, order.invoice() == nullptr);
    offer("withdraw", withdraw, !order.withdrawn_at && !order.at_counter);
    offer("adjust", adjust, sum_of(order.charges) > 0 && sum_of(adjustable_amounts(order)) > 0);
    offer("write_off", adjust, customer_debt(order) > 0);
    offer("undo_refund", undo_refund, !undoable_refunds(order).empty());
    offer("replace_invoice", replace_invoice, order.invoice() != nullptr);
    offer("undo", OrderAction::undo);
    if (keepable_surplus(order) > 0) actions.emplace_back("write_off");
    offer("settle_withdrawal", settle_withdrawal, std::ranges::count(flags_of(order), "withdrawn") > 0);
    offer("correct_tax_class", correct_tax_class,
          !order.lines.empty() && !order.lines.front().tax_rate.empty());
    return actions;
}

} // namespace bookstore::shop
