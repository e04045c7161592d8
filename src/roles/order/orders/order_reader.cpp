#include "roles/order/orders/order_reader.hpp"

#include <algorithm>
#include <map>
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

/// Returns an entry before which the order, as of `last`, remembers no step; 0 if it may remember all.
EntryNumber first_kept_step(const std::vector<Entry>& history, EntryNumber last) {
    std::size_t in_a_row = 0;
    for (const Entry& entry : history | std::views::reverse) {
        if (entry.number > last || !entry.step) continue;
        in_a_row = entry.undone ? 0 : in_a_row + 1;
        if (in_a_row == shop::StaffStep::count_max) return entry.number;
    }
    return {};
}

} // namespace

shop::OrderView state_after(const shop::Order& row, const std::vector<Entry>& history, EntryNumber last) {
    shop::OrderView order = shop::OrderView::of(row);
    const EntryNumber first_step = first_kept_step(history, last);
    for (const Entry& entry : history) {
        if (entry.number > last) continue;
        if (entry.step && entry.number < first_step) { // restoring a forgotten step copies all refunds
            Entry without_step = entry;
            without_step.step.reset();
            shop::advance(order, without_step);
        } else {
            shop::advance(order, entry);
        }
    }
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
    std::vector<shop::Order> one;
    one.push_back(std::move(row));
    CO_TRY(found, co_await histories(std::move(one), deadline));
    co_return std::move(found.front());
}

Call<std::vector<std::vector<Entry>>> OrderReader::histories(std::vector<shop::Order> rows,
                                                             base::TimePoint deadline) {
    constexpr std::size_t entries_at_once = 256;
    std::vector<std::vector<Entry>> all(rows.size());
    const EntryNumber first = replica_.state().first_checkout();
    if (first == EntryNumber{} || rows.empty()) co_return all;
    // `last` and `open` belong to one moment. Entries that are applied during the read are left out.
    const EntryNumber last = replica_.state().cursor().number;
    std::vector<bool> open;
    std::map<std::int64_t, std::vector<Entry>*> by_order;
    for (std::size_t i = 0; i < rows.size(); ++i) {
        open.push_back(replica_.state().is_open(rows[i].number));
        by_order[static_cast<std::int64_t>(rows[i].number)] = &all[i];
    }

    auto page =
        OrderState::select_entries(EntryNumber{number(first) - 1}, entries_at_once, rows.front().number);
    std::ranges::copy(by_order | std::views::keys, std::back_inserter(page.values));
    std::size_t count = 0;
    for (bool more = true; more;) {
        CO_TRY(found, co_await read_archive(replica_, replica_.state(), page, deadline));
        for (const base::Row& stored : found) {
            Entry entry = OrderState::entry_of(stored).entry;
            page.after = static_cast<std::int64_t>(entry.number);
            if (entry.number <= last && (!is_placement(entry) || entry.checkout || entry.taxed))
                by_order.at(static_cast<std::int64_t>(entry.order))->push_back(std::move(entry));
        }
        count += found.size();
        more = found.size() == entries_at_once && page.after < static_cast<std::int64_t>(last);
    }

    // The tables `order_changes` and `open_orders` show whether the disk has lost an entry.
    auto changed = OrderState::select_changes({}, count + 1, rows.front().number);
    changed.values = std::move(page.values);
    CO_TRY(changes, co_await read_archive(replica_, replica_.state(), changed, deadline));
    for (const base::Row& change : changes) {
        const auto entry = static_cast<EntryNumber>(std::get<std::int64_t>(change.front()));
        const std::vector<Entry>& known = *by_order.at(std::get<std::int64_t>(change.at(changed.column)));
        if (entry <= last && !std::ranges::binary_search(known, entry, {}, &Entry::number))
            co_return Errc::storage_failed;
    }
    for (std::size_t i = 0; i < rows.size(); ++i) {
        if (state_after(rows[i], all[i]).is_open() != open[i]) co_return Errc::storage_failed;
        if (lacks_placement(rows[i], all[i])) CO_CHECK(co_await explain_by_gap(rows[i], last, deadline));
    }
    co_return all;
}

Call<void> OrderReader::explain_by_gap(shop::Order row, EntryNumber last, base::TimePoint deadline) {
    // An order from a gap in the journal never had that entry, so `customer_orders` lacks it, too.
    const auto order = static_cast<std::int64_t>(row.number);
    const base::Selection selection{OrderState::customer_orders_table, order - 1, 1};
    CO_TRY(next, co_await read_archive(replica_, replica_.state(), selection, deadline));
    const bool had_entry = !next.empty() && next.front().front() == base::Value(order);
    if (had_entry || !may_precede_restore(row, last)) co_return Errc::storage_failed;
    co_return base::result<void>();
}

} // namespace bookstore::roles::order
