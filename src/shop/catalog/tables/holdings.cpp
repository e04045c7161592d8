#include "shop/catalog/tables/holdings.hpp"

#include <stdexcept>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/base/time_zone.hpp>
#include <bookstore/platform/record/codec.hpp>
#include <bookstore/shop/quoted_key.hpp>

#include "shop/money/arithmetic.hpp"

namespace bookstore::shop {
namespace {

constexpr std::size_t holding_bytes = 1'024; ///< the row, its indexes and its short texts
constexpr std::size_t holding_line_bytes = 96;
constexpr std::size_t packed_order_bytes = 176; ///< beside its state
constexpr std::int64_t queued_line_bytes = 144;

HeldOrder unpacked(const PackedOrder& row) {
    HeldOrder order{row.number, row.entry, row.client, {}};
    if (!record::Decoder().decode(row.state, order.state)) throw std::runtime_error("state is not an order");
    return order;
}

std::int64_t bytes_with(const auto& lines, std::size_t text_bytes) {
    for (const SoldLine& line : lines)
        text_bytes += holding_line_bytes + line.title.size();
    return static_cast<std::int64_t>(holding_bytes + text_bytes);
}

void enter_or_leave(auto& index, const auto& value, std::int64_t sign) {
    sign > 0 ? void(index.insert(value)) : void(index.erase(value));
}

std::int64_t day_number(std::string_view day) {
    return day.empty() ? 0
                       : base::parse_day(day).value_or(std::chrono::sys_days()).time_since_epoch().count();
}

void add_to(auto& counts, const auto& key, std::int64_t more) {
    const std::int64_t sum = counts[key] += more;
    if (sum == 0) counts.erase(key);
}

std::int64_t count_in(const auto& counts, const auto& key) {
    const auto found = counts.find(key);
    return found == counts.end() ? 0 : found->second;
}

} // namespace

void Holdings::Count::add(std::uint32_t client, std::int64_t sign) {
    all += sign;
    add_to(by_client, client, sign);
}

std::int64_t Holdings::Count::of(std::uint32_t client) const {
    return count_in(by_client, client);
}

void Holdings::OrderCounts::add(const HeldOrder& row, std::int64_t sign) {
    if (!row.state.is_unpaid() && row.client != 0) free.add(row.client, sign);
    if (!row.state.is_unpaid()) return;
    unpaid.add(row.client, sign);
    // Book::orderable limits these. One delivery would otherwise fill the shop's limit.
    if (row.state.took_no_stock) unpaid.all -= sign;
}

Holdings::Holdings(record::Tables& tables, ShopRow& shop)
    : shop_(shop),
      reservations_(tables, {reservations_table, "reservations", 8},
                    [this](const Reservation& row) {
                        if (reservation(row.key) != nullptr) throw std::runtime_error("key is a duplicate");
                        index(row, 1);
                    }),
      orders_(tables, {held_orders_table, "held_orders", 8}, [this](const HeldOrder& row) { index(row, 1); }),
      packed_(tables, {packed_orders_table, "packed_orders", 11},
              [this](const PackedOrder& row) { index(unpacked(row), 1, &row); }),
      payments_(tables, {stray_payments_table, "stray_payments", 8}, [this](const StrayPayment& row) {
          if (payment(row.payment_id) != nullptr) throw std::runtime_error("payment_id is a duplicate");
          index(row, 1);
      }) {}

const Reservation* Holdings::reservation(std::string_view key) const {
    if (by_key_.empty()) return nullptr;
    const auto found = by_key_.find(unquoted_key(key));
    return found == by_key_.end() ? nullptr : reservations_.find(found->second);
}

std::optional<HeldOrder> Holdings::order(OrderNumber number) const {
    if (const PackedOrder* packed = packed_.find(number)) return unpacked(*packed);
    const HeldOrder* row = orders_.find(number);
    return row == nullptr ? std::nullopt : std::optional(*row);
}

const StrayPayment* Holdings::payment(std::string_view payment_id) const {
    const auto found = by_payment_.find(payment_id);
    return found == by_payment_.end() ? nullptr : payments_.find(found->second);
}

std::int64_t Holdings::ordered_copies(ItemId item) const {
    return count_in(ordered_copies_, item);
}

const Holdings::Queue& Holdings::queue(ItemId item) const {
    static const Queue empty;
    const auto found = queues_.find(item);
    return found == queues_.end() ? empty : found->second;
}

std::optional<OrderNumber> Holdings::with_other_embargo(ItemId item, std::string_view day) const {
    const auto first = embargoes_.lower_bound({item, INT64_MIN, {}});
    const auto end = embargoes_.lower_bound({item, INT64_MAX, {}});
    if (first == end) return std::nullopt;
    for (const auto& line : {*first, *std::prev(end)})
        if (std::get<std::int64_t>(line) != day_number(day)) return std::get<OrderNumber>(line);
    return std::nullopt;
}

// ---- Changes ----

void Holdings::put(Reservation row) {
    if (record::check(row)) return;
    if (!row.is_open()) row.client = 0;
    free_key(row.key, row.id);
    erase_reservation(row.id);
    index(reservations_.put(std::move(row)), 1);
}

void Holdings::put(HeldOrder row) {
    row.state.strip_derived();
    if (record::check(row)) return;
    const bool counts = row.state.is_unpaid() || (row.state.total == 0 && packs_orders());
    if (!row.state.is_open() || !counts) row.client = 0;
    erase_order(row.number);
    if (packs_orders()) {
        row.state.key.clear(); // no decision needs these two
        row.state.settings = {};
        std::string state = record::encode(row.state);
        state.shrink_to_fit();
        index(row, 1, &packed_.put({row.number, row.entry, row.client, std::move(state)}));
    } else {
        index(orders_.put(std::move(row)), 1);
    }
    if (closed_orders_.size() <= closed_orders_max) return;
    note_dropped(closed_orders_.begin()->first);
    erase_order(closed_orders_.begin()->second);
}

void Holdings::put(StrayPayment row) {
    if (record::check(row)) return;
    erase_payment(row.id);
    const base::WallTime old = later_by(row.at, -closed_payment_seconds_min);
    index(payments_.put(std::move(row)), 1);
    while (closed_payments_.size() > closed_payments_max &&
           payments_.find(closed_payments_.begin()->second)->at <= old) {
        note_dropped(closed_payments_.begin()->first);
        erase_payment(closed_payments_.begin()->second);
    }
}

void Holdings::erase_reservation(EntryNumber id) {
    if (reservations_.find(id) != nullptr) index(reservations_.erase(id), -1);
}

void Holdings::erase_order(OrderNumber number) {
    if (orders_.find(number) != nullptr) index(orders_.erase(number), -1);
    if (packed_.find(number) == nullptr) return;
    const PackedOrder row = packed_.erase(number);
    index(unpacked(row), -1, &row);
}

void Holdings::erase_payment(EntryNumber id) {
    if (payments_.find(id) != nullptr) index(payments_.erase(id), -1);
}

bool Holdings::has_order_paid_by(std::string_view payment_id) const {
    const std::uint64_t hash = base::hash64(payment_id);
    for (auto one = paid_.lower_bound({hash, {}}); one != paid_.end() && one->first == hash; ++one)
        if (order(one->second).value_or(HeldOrder()).state.payment_id == payment_id) return true;
    return false;
}

void Holdings::free_key(std::string_view key, EntryNumber id) {
    if (const Reservation* other = reservation(key); other != nullptr && other->id != id) {
        note_dropped(other->closed);
        erase_reservation(other->id);
    }
}

void Holdings::drop_reservations(const ByEntry& closed, EntryNumber last) {
    while (!closed.empty() && closed.begin()->first <= last) {
        note_dropped(closed.begin()->first);
        erase_reservation(closed.begin()->second);
    }
}

void Holdings::forget_ordered(EntryNumber last) {
    drop_reservations(ordered_, last);
}

void Holdings::forget(EntryNumber last) {
    drop_reservations(closed_reservations_, last);
    while (!closed_orders_.empty() && closed_orders_.begin()->first <= last) {
        note_dropped(closed_orders_.begin()->first);
        erase_order(closed_orders_.begin()->second);
    }
}

void Holdings::make_room() {
    while (is_full() && !released_.empty()) {
        note_dropped(released_.begin()->first);
        erase_reservation(released_.begin()->second);
    }
}

// ---- Indexes ----

void Holdings::index(const Reservation& row, std::int64_t sign) {
    const std::int64_t bytes = sign * bytes_with(row.lines, 2 * row.key.size() + row.payment_url.size());
    bytes_ += bytes;
    if (row.status == reservation_status::expired) released_bytes_ += bytes;
    sign > 0 ? void(by_key_.emplace(unquoted_key(row.key), row.id))
             : void(by_key_.erase(unquoted_key(row.key)));
    if (row.status == reservation_status::expired)
        enter_or_leave(released_, std::pair(row.closed, row.id), sign);
    if (row.status == reservation_status::ordered && shop_.packs(row.closed))
        enter_or_leave(ordered_, std::pair(row.closed, row.id), sign);
    if (!row.is_open()) return enter_or_leave(closed_reservations_, std::pair(row.closed, row.id), sign);
    if (row.checkout) open_checkouts_.add(row.client, sign);
    if (!row.session.empty()) enter_or_leave(payable_, row.id, sign);
    if (row.session.empty() || MUTANT("releases-on-timer"))
        enter_or_leave(expiring_, std::pair(row.expires_at, row.id), sign);
}

void Holdings::index(const HeldOrder& row, std::int64_t sign, const PackedOrder* packed) {
    const OrderView& order = row.state;
    std::size_t records =
        order.refunds.size() + order.payments.size() + order.disputes.size() + order.charges.size();
    for (const Invoice& invoice : order.issued())
        records += holding_bytes / holding_line_bytes + invoice.lines.size();
    bytes_ +=
        sign * (packed != nullptr ? static_cast<std::int64_t>(packed_order_bytes + packed->state.size())
                                  : bytes_with(order.lines, order.key.size() + records * holding_line_bytes));
    if (packed != nullptr && !order.payment_id.empty())
        enter_or_leave(paid_, std::pair(base::hash64(order.payment_id), row.number), sign);
    if (!order.is_open()) return enter_or_leave(closed_orders_, std::pair(row.entry, row.number), sign);
    for (const OrderLine& line : order.lines) {
        add_to(ordered_copies_, line.item, sign * line.on_shelf());
        add_to(holders_, std::pair(line.item, row.number), sign * line.on_shelf());
        if (line.waiting > 0 || line.awaited || order.took_no_stock) add_to(awaiting_lines_, line.item, sign);
        if (line.left() > 0)
            enter_or_leave(embargoes_, std::tuple(line.item, day_number(line.embargo), row.number), sign);
        if (line.waiting == 0) continue;
        Queue& queue = queues_[line.item];
        queue.copies += sign * line.waiting;
        add_to(queue.orders, row.number, sign * line.waiting);
        enter_or_leave(queue.by_arrival, std::pair(line.arrives, row.number), sign);
        if (queue.copies == 0) queues_.erase(line.item);
        bytes_ += sign * queued_line_bytes;
    }
    all_.add(row, sign);
    if (!order.is_early()) due_.add(row, sign);
    if (waits_without_money(order)) enter_or_leave(without_money_, row.number, sign);
    if (order.is_unpaid() && order.pay_by)
        enter_or_leave(unpaid_, std::pair(*order.pay_by, row.number), sign);
}

void Holdings::index(const StrayPayment& row, std::int64_t sign) {
    bytes_ += sign * static_cast<std::int64_t>(holding_bytes);
    sign > 0 ? void(by_payment_.emplace(row.payment_id, row.id)) : void(by_payment_.erase(row.payment_id));
    if (row.status != stray_status::unmatched)
        enter_or_leave(closed_payments_, std::pair(row.entry, row.id), sign);
}

// ---- Lists ----

std::vector<ItemId> Holdings::ordered_items(ItemId after, std::size_t limit) const {
    std::vector<ItemId> found;
    while (found.size() < limit) {
        const auto next = embargoes_.lower_bound({found.empty() ? after : found.back(), INT64_MAX, {}});
        if (next == embargoes_.end()) break;
        found.push_back(std::get<ItemId>(*next));
    }
    return found;
}

std::vector<Reservation> Holdings::payable(EntryNumber after, std::size_t limit) const {
    std::vector<Reservation> found;
    for (auto id = payable_.upper_bound(after); id != payable_.end() && found.size() < limit; ++id)
        found.push_back(*reservations_.find(*id));
    return found;
}

std::vector<StrayPayment> Holdings::payments(EntryNumber after, std::size_t limit) const {
    std::vector<StrayPayment> found;
    for (const StrayPayment& row : payments_.rows_from(after)) {
        if (found.size() == limit) break;
        if (row.id != after) found.push_back(row);
    }
    return found;
}

std::vector<CatalogCommand> Holdings::expiries(base::WallTime now, std::size_t limit) const {
    std::vector<CatalogCommand> due;
    for (const auto& [at, id] : expiring_) {
        if (at > now || due.size() == limit) break;
        due.emplace_back(
            ChangeReservation::of(ChangeReservation::Action::expire, *reservations_.find(id), {"", now}));
    }
    const auto cancel = [&](OrderNumber number) {
        ChangeOrder expire{ChangeOrder::Action::expire, number};
        expire.known = order(number).value_or(HeldOrder()).state;
        expire.terms.author.at = now;
        due.emplace_back(std::move(expire));
    };
    for (const auto& [at, number] : unpaid_) {
        if (at > now || due.size() == limit) break;
        cancel(number);
    }
    for (const OrderNumber number : without_money_) {
        if (!shop_.level_12 || due.size() == limit) break;
        cancel(number);
    }
    return due;
}

} // namespace bookstore::shop
