#include "sim/shop/ledger.hpp"

#include <numeric>
#include <ranges>

#include <bookstore/record/json.hpp>

#include "sim/simulator.hpp"

#include "sim/shop/scenario.hpp"

namespace bookstore::shopsim {
namespace {

using shop::Entry;
namespace entry_type = shop::entry_type;

/// The entry adds `sign` times the copies of `lines` to the stock.
void require_deltas(const Entry& entry, const std::vector<shop::SoldLine>& lines, int sign) {
    std::map<shop::ItemId, std::int64_t> rest;
    for (const shop::SoldLine& line : lines)
        rest[line.item] += sign * line.quantity;
    for (const auto& [item, delta] : entry.stock)
        rest[item] -= delta;
    require(std::ranges::all_of(rest, [](const auto& item) { return item.second == 0; }), entry,
            "moves other copies than it should");
}

void require_total(const Entry& entry) {
    std::int64_t total = entry.checkout ? entry.checkout->shipping : 0;
    for (const shop::SoldLine& line : entry.lines)
        total += line.quantity * line.cost;
    require(entry.total == total, entry, "has a total that is not the sum of its parts");
}

} // namespace

void require(bool holds, const Entry& entry, std::string_view problem) {
    if (!holds)
        throw sim::Failure("an entry " + std::string(problem) + ": " +
                           record::to_json(entry, record::Hidden::written));
}

std::string_view Ledger::Hold::status_at(std::uint64_t entry) const {
    const auto has = [entry](const Entry* step) { return step != nullptr && number(step->number) <= entry; };
    return has(ordered) ? "ordered" : has(released) ? "expired" : has(made) ? "open" : "";
}

std::int64_t Ledger::OrderState::refunded() const {
    const auto amounts = refunds | std::views::values;
    return std::accumulate(amounts.begin(), amounts.end(), std::int64_t{0});
}

std::map<shop::ItemId, std::int64_t> Ledger::Order::left(const OrderState& state) const {
    std::map<shop::ItemId, std::int64_t> rest;
    for (const shop::SoldLine& line : placed->lines)
        rest[line.item] = line.quantity;
    for (const auto& [item, quantity] : state.returned)
        rest[item] -= quantity;
    return rest;
}

Ledger::Ledger(const Entries& entries) {
    for (const Entry& entry : entries | std::views::values) {
        if (entry.type == entry_type::shop_restored) restored = number(entry.number);
        if (entry.settings) save_settings(entry);
        if (entry.staff) staff.push_back(&entry);
        if (entry.refund > 0 && entry.refund_id.empty())
            asked_refunds.insert(std::to_string(number(entry.number)));
        if (entry.type == entry_type::reservation_created)
            reserve(entry);
        else if (entry.type == entry_type::reservation_released || entry.type == entry_type::checkout_opened)
            change_hold(entry);
        else if (entry.type == entry_type::order_placed)
            place(entry);
        else if (entry.order != shop::OrderNumber{})
            change_order(entry);
        else if (!entry.payment_id.empty())
            change_stray(entry);
    }
}

void Ledger::save_settings(const Entry& entry) {
    // Each request of an owner has one member.
    if (entry.type == entry_type::settings_changed && !settings.empty())
        require(record::differences(*settings.begin()->second, *entry.settings).size() == 1, entry,
                "loses another change");
    settings[number(entry.number)] = &*entry.settings;
}

std::uint64_t Ledger::settings_version(std::uint64_t entry) const {
    const auto saved = settings.lower_bound(entry);
    return saved == settings.end() ? 0 : number(saved->second->version);
}

std::int64_t Ledger::postage(std::uint64_t entry) const {
    const auto saved = settings.lower_bound(entry);
    return saved == settings.end() ? Payments::postage : saved->second->deliveries.at(1).price;
}

void Ledger::count(const Entry& entry, const Entry& made, std::int64_t Copies::* kind, int sign) {
    for (const shop::SoldLine& line : made.lines)
        copies[line.item].change(entry).*kind += sign * line.quantity;
}

Ledger::Hold& Ledger::hold_of(const Entry& entry) {
    const auto found = holds.find(number(entry.reservation));
    require(found != holds.end(), entry, "names an unknown reservation");
    return found->second;
}

void Ledger::reserve(const Entry& entry) {
    require_total(entry);
    require_deltas(entry, entry.lines, -1);
    holds[number(entry.number)].made = &entry;
    count(entry, entry, &Copies::reserved, 1);
}

bool Ledger::note_if_reserved_in_gap(const Entry& entry) {
    const std::uint64_t id = number(entry.reservation);
    if (id == 0 || id >= restored || holds.contains(id)) return false;
    reserved_in_gap.insert(entry.number);
    return true;
}

void Ledger::change_hold(const Entry& entry) {
    if (note_if_reserved_in_gap(entry)) return;
    Hold& hold = hold_of(entry);
    require(hold.is_open(), entry, "changes a closed reservation");
    if (entry.type == entry_type::checkout_opened) {
        require(hold.opened == nullptr, entry, "gives a checkout a second session");
        require_deltas(entry, {}, 0);
        hold.opened = &entry;
        return;
    }
    require_deltas(entry, hold.made->lines, 1);
    hold.released = &entry;
    count(entry, *hold.made, &Copies::reserved, -1);
}

void Ledger::place(const Entry& entry) {
    require_total(entry);
    bool was_reserved = false;
    const std::uint64_t id = number(entry.reservation);
    if (note_if_reserved_in_gap(entry)) {
        was_reserved = entry.stock.empty();
        holds[id] = {.made = &entry, .ordered = &entry};
    } else if (id != 0 && entry.reservation != entry.number) {
        Hold& hold = hold_of(entry);
        require(hold.ordered == nullptr, entry, "orders a reservation again");
        require(entry.lines == hold.made->lines && entry.total == hold.made->total, entry,
                "has other lines or prices than its reservation");
        require(entry.key == hold.made->key, entry, "has another key than its reservation");
        require(hold.made->checkout.has_value() != entry.payment_id.empty(), entry,
                "orders a checkout without a payment");
        was_reserved = hold.is_open();
        require(was_reserved || hold.made->checkout.has_value(), entry, "orders a released reservation");
        hold.ordered = &entry;
    } else if (entry.checkout) {
        require(entry.checkout->method == "later", entry, "orders a checkout without a payment");
        holds[number(entry.number)] = {.made = &entry, .ordered = &entry};
    }
    require_deltas(entry, entry.lines, was_reserved ? 0 : -1);
    if (was_reserved) count(entry, entry, &Copies::reserved, -1);
    count(entry, entry, &Copies::sold, 1);

    Order& order = orders[number(entry.order)];
    order.placed = &entry;
    OrderState& state = order.states.change(entry);
    state.status = entry.checkout ? "open" : "completed";
    open_account(entry, state);
    if (!entry.checkout) return;
    count(entry, entry, &Copies::unshipped, 1);
    state.payment = entry.payment_id.empty() ? "unpaid" : "paid";
    if (entry.payment_id.empty()) return;
    require(!strays.contains(entry.payment_id) && paid.emplace(entry.payment_id, number(entry.order)).second,
            entry, "uses a payment again");
}

void Ledger::change_order(const Entry& entry) {
    const auto found = orders.find(number(entry.order));
    require(found != orders.end(), entry, "names an unknown order");
    Order& order = found->second;
    OrderState& state = order.states.change(entry);
    if (!entry.key.empty()) state.keys.insert(entry.key);
    using namespace shop::entry_type;
    if (entry.type == order_returned)
        take_back(entry, order, state);
    else if (entry.type == order_cancelled || entry.type == order_shipped || entry.type == order_reopened)
        change_status(entry, order, state);
    else
        require_deltas(entry, {}, 0);

    if (entry.type == order_disputed) state.dispute = entry.dispute;
    if (entry.type == order_shipped || entry.type == tracking_changed) {
        require(state.status == "completed", entry, "tracks an order that is not shipped");
        state.tracking = entry.tracking;
    }
    if (entry.type == order_ready)
        require(state.status == "open" && !std::exchange(state.ready, true), entry,
                "calls the customer without need");
    if (entry.type == order_withdrawn)
        require(state.status != "cancelled" && !std::exchange(state.withdrawn, true), entry,
                "withdraws again");
    book(entry, order, state);
}

void Ledger::change_status(const Entry& entry, const Order& order, OrderState& state) {
    const bool reopens = entry.type == entry_type::order_reopened,
               cancels = entry.type == entry_type::order_cancelled;
    require(reopens ? state.lapsed : state.status == "open", entry, "does not fit the order's status");
    Entry parcel;
    for (const auto& [item, quantity] : order.left(state))
        parcel.lines.push_back({item, "", quantity});
    const int to_stock = reopens ? -1 : cancels && !entry.stock.empty() ? 1 : 0;
    require_deltas(entry, parcel.lines, to_stock);
    count(entry, parcel, &Copies::sold, -to_stock);
    count(entry, parcel, &Copies::unshipped, reopens ? 1 : -1);
    state.status = reopens ? "open" : cancels ? "cancelled" : "completed";
    state.lapsed = cancels && entry.reason == "unpaid";
}

void Ledger::take_back(const Entry& entry, const Order& order, OrderState& state) {
    // A cancelled order has money left when its refund has failed.
    require(state.status == "cancelled" ? entry.returned.empty()
                                        : state.status == "completed" || entry.booking,
            entry, "does not fit the order's status");
    auto left = order.left(state);
    std::vector<shop::SoldLine> lines;
    for (const shop::Line& line : entry.returned) {
        require(line.quantity <= left[line.item], entry, "takes back more copies than are left");
        state.returned[line.item] += line.quantity;
        lines.push_back({line.item, "", line.quantity});
        if (state.status == "open") copies[line.item].change(entry).unshipped -= line.quantity;
    }
    for (const auto& [item, delta] : entry.stock)
        copies[item].change(entry).sold -= delta;
    require_deltas(entry, lines, entry.stock.empty() ? 0 : 1);
}

void Ledger::change_stray(const Entry& entry) {
    require(!paid.contains(entry.payment_id), entry, "treats the payment of an order as a stray one");
    require_deltas(entry, {}, 0);
    Stray& stray = strays[entry.payment_id].change(entry);
    if (entry.type == entry_type::payment_adjusted) {
        stray.gone -= *entry.total;
        return require(stray.gone >= 0 && entry.reason == stray.status, entry, "does not fit its payment");
    }
    const bool refund_failed = entry.type == entry_type::refund_failed;
    const bool unmatches = refund_failed || entry.type == entry_type::payment_unmatched;
    const bool is_new = stray.status.empty();
    require(refund_failed ? stray.status == "refunded"
                          : is_new || (stray.status == "unmatched" && !unmatches),
            entry, "decides about a payment again");
    if (is_new) stray.amount = entry.total.value_or(0);
    if (is_new || refund_failed) stray.reason = refund_failed ? "refund_failed" : entry.reason;
    stray.status = unmatches                                    ? "unmatched"
                   : entry.type == entry_type::payment_refunded ? "refunded"
                                                                : "settled";
}

} // namespace bookstore::shopsim
