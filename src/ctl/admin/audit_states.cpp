#include "ctl/admin/audit_states.hpp"

#include <algorithm>

#include <bookstore/record/json.hpp>

namespace bookstore::ctl {
namespace {

/// "entry 7 (order.paid)"
std::string entry_label(const shop::Entry& entry) {
    return "entry " + std::to_string(number(entry.number)) + " (" + entry.type + ")";
}

/// The row of an order: the part that never changes.
shop::Order row_of_order(const shop::OrderView& order) {
    shop::Order row{order.number, order.key, order.at, {order.lines.begin(), order.lines.end()}, order.total};
    row.shipping = order.total - shop::total_of(row.lines);
    return row;
}

/// Whether `deltas` put back no item that `lines` lack, and no more copies than they have. They put back
/// fewer when a stock is at its maximum.
bool puts_back_at_most(const std::vector<shop::StockDelta>& deltas, const auto& lines) {
    return std::ranges::all_of(deltas, [&](const shop::StockDelta& change) {
        return std::ranges::any_of(lines, [&](const auto& line) {
            return line.item == change.item && change.delta >= 0 && change.delta <= line.quantity;
        });
    });
}

/// The rule that an entry of `order` breaks; empty: none.
std::string_view broken_rule(const shop::OrderView& order, const shop::Entry& entry) {
    namespace type = shop::entry_type;
    if (entry.type == type::order_placed && entry.checkout &&
        entry.checkout->shipping != order.shipping.value_or(0))
        return "lines and shipping do not add up to the total";
    if (entry.type == type::order_paid &&
        (!order.is_unpaid() || order.status == shop::order_status::cancelled))
        return "it is paid or cancelled already";
    if ((entry.type == type::order_shipped || entry.type == type::order_cancelled) && !order.is_open())
        return "it is not open";
    if (entry.type == type::order_cancelled) {
        if (entry.stock.size() != order.lines.size() || !puts_back_at_most(entry.stock, order.lines))
            return "other copies are put back than it has";
        if (entry.refund != std::max<std::int64_t>(order.refundable(), 0))
            return "the refund is not the money that is left";
    }
    if (entry.type != type::order_returned) return {};
    // The staff repeats the failed refund of a cancelled order as a return without copies.
    const bool repeats_refund = order.status == shop::order_status::cancelled && entry.returned.empty();
    if (order.status != shop::order_status::completed && !repeats_refund) return "it is not completed";
    const auto is_left = [&](const shop::Line& back) {
        const auto line = std::ranges::find(order.lines, back.item, &shop::SoldLine::item);
        return line != order.lines.end() && back.quantity <= line->quantity - line->returned.value_or(0);
    };
    if (!std::ranges::all_of(entry.returned, is_left)) return "more copies are returned than are left";
    if (!puts_back_at_most(entry.stock, entry.returned)) return "more copies are put back than are returned";
    if (entry.refund > 0 && entry.refund > order.refundable()) return "more money is refunded than is left";
    return {};
}

/// `status "open", not "completed"`, for each member that differs.
std::string differing_members(const shop::OrderView& shown, const shop::OrderView& explained) {
    std::string text;
    record::for_each_field<shop::OrderView>([&]<typename F>(F) {
        if (F::of(shown) == F::of(explained)) return;
        text += (text.empty() ? "" : "; ") + std::string(F::name) + " " + record::to_json(F::of(shown)) +
                ", not " + record::to_json(F::of(explained));
    });
    return text;
}

} // namespace

void FirstTexts::add(std::string text) {
    if (++count <= kept_max) kept.push_back(std::move(text));
}

std::vector<shop::StockDelta> StateAudit::add_entry(const shop::Entry& entry) {
    namespace type = shop::entry_type;
    if (entry.type == type::shop_restored) restored_ = entry.number;
    if (entry.type == type::reservation_created) reservations_[entry.number] = entry.stock;
    if (entry.type == type::reservation_released) close_reservation(entry);
    if (entry.type != type::order_placed) {
        if (entry.order != shop::OrderNumber{}) add_change(entry);
        return {};
    }
    if (entry.checkout) add_change(entry);
    // A checkout with payment later, and a late payment, take their copies from the stock.
    if (entry.reservation == shop::EntryNumber{} || !entry.stock.empty()) return entry.stock;
    return close_reservation(entry);
}

std::vector<shop::StockDelta> StateAudit::close_reservation(const shop::Entry& entry) {
    auto open = reservations_.extract(entry.reservation);
    if (!open.empty()) return std::move(open.mapped());
    if (entry.reservation > restored_) // the entry of an earlier one may be lost
        faults_.add(entry_label(entry) + " closes reservation " + std::to_string(number(entry.reservation)) +
                    ", which is not open");
    return {};
}

void StateAudit::add_change(const shop::Entry& entry) {
    if (entry.type != shop::entry_type::order_placed)
        for (const auto& [item, delta] : entry.stock)
            put_back_[number(item)] += delta;
    if (entry.order > last_order_) return early_[entry.order].push_back(entry);
    const auto waiting = unexplained_.find(entry.order);
    if (waiting != unexplained_.end()) {
        apply(waiting->second.explained, entry);
        if (waiting->second.explained == waiting->second.shown) unexplained_.erase(waiting);
    } else if (entry.type != shop::entry_type::order_disputed) { // a dispute may return to a former status
        faults_.add("order " + std::to_string(number(entry.order)) + " does not show " + entry_label(entry));
    }
}

void StateAudit::apply(shop::OrderView& order, const shop::Entry& entry) {
    if (const std::string_view rule = broken_rule(order, entry); !rule.empty())
        faults_.add(entry_label(entry) + " does not fit order " + std::to_string(number(order.number)) +
                    ": " + std::string(rule));
    const std::uint64_t version = order.version; // replicas do not show it
    shop::advance(order, entry);
    order.version = version;
}

void StateAudit::add_order(const shop::OrderView& shown) {
    last_order_ = shown.number;
    shop::OrderView explained = shop::OrderView::of(row_of_order(shown));
    if (const auto entries = early_.extract(shown.number); !entries.empty())
        for (const shop::Entry& entry : entries.mapped())
            apply(explained, entry);
    if (explained != shown) unexplained_.emplace(shown.number, Unexplained{shown, std::move(explained)});
}

FirstTexts StateAudit::faults() const {
    FirstTexts all = faults_;
    for (const auto& [order, states] : unexplained_)
        all.add("order " + std::to_string(number(order)) +
                " differs from its entries: " + differing_members(states.shown, states.explained));
    return all;
}

StateAudit::Copies StateAudit::reserved() const {
    Copies copies;
    for (const auto& [id, deltas] : reservations_)
        for (const auto& [item, delta] : deltas)
            copies[number(item)] -= delta;
    return copies;
}

} // namespace bookstore::ctl
