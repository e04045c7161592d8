#include "roles/order/order_reader.hpp"

#include <algorithm>
#include <ranges>

#include <bookstore/shop/outbox.hpp>

#include "roles/order/services.hpp"

namespace bookstore::roles::order {

using base::Errc;
using shop::Entry;
using shop::EntryNumber;
using shop::OrderNumber;
using shop::OrderState;

namespace {

bool is_placement(const Entry& entry) {
    return entry.type == shop::entry_type::order_placed;
}

/// False when the tables `open_orders` and `order_changes`, show that an entry is
/// missing. `history` ends at `last`.
bool is_whole_history(const shop::Order& row, const std::vector<Entry>& history, bool open,
                      const std::vector<base::Row>& changes, EntryNumber last) {
    for (const base::Row& change : changes)
        if (const auto entry = static_cast<EntryNumber>(std::get<std::int64_t>(change.front()));
            entry <= last && !std::ranges::binary_search(history, entry, {}, &Entry::number))
            return false;
    return state_after(row, history).is_open() == open;
}

/// The order is that of a checkout, but `history` does not place it.
bool lacks_placement(const shop::Order& row, const std::vector<Entry>& history) {
    const auto needs_checkout = [](const Entry& entry) {
        using namespace shop::entry_type;
        return entry.type != order_returned && entry.type != refund_undone && entry.type != order_undone;
    };
    const bool has_checkout = !history.empty() && is_placement(history.front());
    return !has_checkout && (row.shipping > 0 || std::ranges::any_of(history, needs_checkout));
}

/// After a shop.restored, the numbers of entries continue at its time in microseconds.
bool may_precede_restore(const shop::Order& row, EntryNumber last) {
    constexpr std::int64_t clock_difference_seconds_max = 3'600;
    return row.at <=
           shop::later_by(static_cast<base::WallTime>(number(last) / 1'000), clock_difference_seconds_max);
}

} // namespace

shop::OrderView state_after(const shop::Order& row, const std::vector<Entry>& history, EntryNumber last) {
    shop::OrderView order = shop::OrderView::of(row);
    for (const Entry& entry : history)
        if (entry.number <= last) shop::advance(order, entry);
    return order;
}

Call<ReadOrderAnswer> OrderReader::read(ReadOrder wanted, base::TimePoint deadline) {
    CO_CHECK(co_await catch_up(wanted, deadline));
    ReadOrderAnswer answer;
    answer.seen = replica_.state().cursor().number;
    if (wanted.until != EntryNumber{}) answer.seen = std::min(answer.seen, wanted.until);

    if (wanted.number == OrderNumber{} && !wanted.payment_id.empty()) {
        CO_TRY(entries, co_await entries_of_payment(wanted.payment_id, answer.seen, deadline));
        answer.payment_known = !entries.empty();
        for (const Entry& entry : entries)
            wanted.number = std::max(wanted.number, entry.order);
    }
    if (!replica_.state().is_recorded(wanted.number)) co_return answer;

    const std::vector<OrderNumber> one(1, wanted.number);
    CO_TRY(row, co_await rows(one, deadline));
    CO_TRY(entries, co_await history(row.front(), deadline));
    if (!entries.empty() && is_placement(entries.front()) && entries.front().number > answer.seen)
        co_return answer;
    answer.order = state_after(row.front(), entries, answer.seen);
    if (!wanted.with_account) answer.order->strip_derived();
    for (const Entry& entry : entries) {
        if (wanted.with_shipment && entry.type == shop::entry_type::order_shipped)
            answer.shipped_at = entry.at;
        if (entry.reopens()) answer.shipped_at.reset();
    }
    if (wanted.with_mails) answer.unsent_mails = replica_.state().outbox().problems(wanted.number);

    if (wanted.with_customer && answer.order->customer != 0) {
        CO_TRY(customer, co_await read_customer(replica_, answer.order->customer, deadline));
        answer.customer = std::move(customer);
    }
    if (wanted.with_erasure) {
        CO_TRY(whole, co_await read_whole_customer(replica_, answer.order->customer, deadline));
        answer.erased = answer.order->customer != 0 && !whole;
    }
    co_return answer;
}

Call<Entry> OrderReader::whole_entry(base::Selection selection, base::TimePoint deadline) {
    CO_TRY(found, co_await read_archive(replica_, replica_.state(), std::move(selection), deadline));
    Entry entry = found.empty() ? Entry() : OrderState::entry_of(found.front()).entry;
    if (!is_placement(entry)) co_return entry;
    const std::vector<OrderNumber> one(1, entry.order);
    CO_TRY(row, co_await rows(one, deadline));
    entry.key = std::move(row.front().key);
    entry.lines = std::move(row.front().lines);
    co_return entry;
}

Call<FoundReservations> OrderReader::recall(RecallReservation wanted, base::TimePoint deadline) {
    CO_CHECK(co_await journal_.catch_up(deadline));
    FoundReservations found;
    Entry placed;
    if (wanted.order != OrderNumber{}) {
        CO_TRY(first, co_await whole_entry(OrderState::select_entries({}, 1, wanted.order), deadline));
        placed = std::move(first);
        wanted.id = is_placement(placed) ? placed.reservation : EntryNumber{};
    }
    if (wanted.id == EntryNumber{} || wanted.id > replica_.state().cursor().number) co_return found;
    CO_TRY(made,
           co_await whole_entry(OrderState::select_entries(EntryNumber{number(wanted.id) - 1}, 1), deadline));
    // Only a shop.restored skips numbers. Otherwise the disk has lost the row.
    if (made.number != wanted.id && !made.kept) co_return Errc::storage_failed;
    if (made.number != wanted.id || made.reservation != wanted.id) co_return found;
    const shop::Reservation open = shop::reservation_of(made);
    found.reservations.push_back(wanted.order == OrderNumber{} ? open : shop::closed_by(open, placed));
    co_return found;
}

Call<void> OrderReader::catch_up(const ReadOrder& wanted, base::TimePoint deadline) {
    base::result<std::uint64_t> reached = 0;
    const bool has_entries =
        wanted.until != EntryNumber{} && wanted.until <= replica_.state().cursor().number;
    if (has_entries && wanted.with_customer) reached = co_await replica_.read_barrier(deadline);
    if (!has_entries) {
        auto wait =
            wanted.with_customer ? journal_.catch_up_with_customers(deadline) : journal_.catch_up(deadline);
        reached = co_await std::move(wait);
    }
    if (!reached) co_return reached.error();
    if (replica_.phase() != replication::Phase::serving) co_return Errc::not_ready;
    co_return base::result<void>();
}

Call<std::vector<Entry>> OrderReader::entries_of_payment(std::string payment_id, EntryNumber last,
                                                         base::TimePoint deadline) {
    CO_TRY(with_hash, co_await read_archive(replica_, replica_.state(),
                                            OrderState::select_payment(payment_id), deadline));
    std::vector<Entry> entries;
    if (with_hash.empty()) co_return entries;
    base::Selection selection = OrderState::select_entries({}, with_hash.size());
    for (const base::Row& row : with_hash)
        selection.keys.push_back(std::get<std::int64_t>(row.front()));
    CO_TRY(found, co_await read_archive(replica_, replica_.state(), selection, deadline));
    if (found.size() != with_hash.size()) co_return Errc::storage_failed;
    for (const base::Row& row : found)
        if (Entry entry = OrderState::entry_of(row).entry;
            entry.payment_id == payment_id && entry.number <= last)
            entries.push_back(std::move(entry));
    co_return entries;
}

std::vector<OrderNumber> OrderReader::numbers(OrderNumber after, std::size_t limit, bool falling) const {
    std::vector<OrderNumber> found;
    if (!falling) {
        const std::uint64_t least = number(after) + 1;
        for (const auto& [first, last] : replica_.state().recorded(OrderNumber{least}, limit))
            for (auto n = std::max(number(first), least); n <= number(last) && found.size() < limit; ++n)
                found.push_back(OrderNumber{n});
        return found;
    }
    const auto ranges = replica_.state().recorded({}, SIZE_MAX); // one more with each restore
    for (const auto& [first, last] : std::ranges::subrange(ranges.rbegin(), ranges.rend()))
        for (auto n = std::min(number(last) + 1, number(after)); n > number(first) && found.size() < limit;)
            found.push_back(OrderNumber{--n});
    return found;
}

Call<std::vector<shop::Order>> OrderReader::rows(std::vector<OrderNumber> numbers, base::TimePoint deadline) {
    std::vector<shop::Order> orders;
    if (numbers.empty()) co_return orders;
    const bool falling = numbers.front() > numbers.back();
    if (falling) std::ranges::reverse(numbers);
    base::Selection selection{OrderState::orders_table, static_cast<std::int64_t>(numbers.front()) - 1,
                              numbers.size()};
    for (const OrderNumber order : numbers)
        selection.keys.push_back(static_cast<std::int64_t>(order));
    CO_TRY(found, co_await read_archive(replica_, replica_.state(), std::move(selection), deadline));
    if (found.size() != numbers.size()) co_return Errc::storage_failed;
    for (const base::Row& row : found)
        orders.push_back(OrderState::order_of(row));
    if (falling) std::ranges::reverse(orders);
    co_return orders;
}

Call<std::vector<Entry>> OrderReader::history(shop::Order row, base::TimePoint deadline) {
    constexpr std::size_t entries_at_once = 256;
    // Both belong to one moment. Entries that are applied during the read are left out.
    const EntryNumber last = replica_.state().cursor().number;
    const bool open = replica_.state().is_open(row.number);

    std::vector<Entry> entries;
    const EntryNumber first = replica_.state().first_checkout();
    if (first == EntryNumber{}) co_return entries;
    EntryNumber after{number(first) - 1};
    for (bool more = true; more;) {
        const auto selection = OrderState::select_entries(after, entries_at_once, row.number);
        CO_TRY(found, co_await read_archive(replica_, replica_.state(), selection, deadline));
        for (const base::Row& stored : found) {
            Entry entry = OrderState::entry_of(stored).entry;
            after = entry.number;
            if (after <= last && (!is_placement(entry) || entry.checkout || entry.taxed))
                entries.push_back(std::move(entry));
        }
        more = found.size() == entries_at_once && after < last;
    }
    CO_TRY(changes,
           co_await read_archive(replica_, replica_.state(),
                                 OrderState::select_changes({}, entries.size() + 1, row.number), deadline));
    if (!is_whole_history(row, entries, open, changes, last)) co_return Errc::storage_failed;
    if (lacks_placement(row, entries)) {
        // An order from a gap in the journal never had that entry, so `customer_orders` lacks it, too.
        const auto order = static_cast<std::int64_t>(row.number);
        const base::Selection selection{OrderState::customer_orders_table, order - 1, 1};
        CO_TRY(next, co_await read_archive(replica_, replica_.state(), selection, deadline));
        const bool had_entry = !next.empty() && next.front().front() == base::Value(order);
        if (had_entry || !may_precede_restore(row, last)) co_return Errc::storage_failed;
    }
    co_return entries;
}

Call<shop::OrderView> OrderReader::state(shop::Order row, base::TimePoint deadline) {
    CO_TRY(entries, co_await history(row, deadline));
    co_return state_after(row, entries);
}

} // namespace bookstore::roles::order
