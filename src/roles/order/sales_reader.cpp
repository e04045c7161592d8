#include "roles/order/sales_reader.hpp"

#include <algorithm>

namespace bookstore::roles::order {

using base::Errc;
using shop::OrderState;

namespace {

constexpr std::size_t sales_rows_at_once = 100;
constexpr std::size_t sales_page_rows_max = 5'000;
constexpr std::size_t sales_page_parts_max = 5'000; ///< with the longest titles, less than a frame

// OrderState documents these columns. Reading them directly saves parsing the entries about books.
std::uint64_t key_of_row(const base::Row& row) {
    return static_cast<std::uint64_t>(std::get<std::int64_t>(row.front()));
}

base::WallTime time_of_row(std::uint8_t table, const base::Row& row) {
    return base::WallTime{std::get<std::int64_t>(row.at(table == OrderState::orders_table ? 2 : 1))};
}

/// An order that a recovery has lost does not count, nor do its entries.
bool may_change_sales(const OrderState& state, const base::Row& entry) {
    namespace type = shop::entry_type;
    const auto& name = std::get<std::string>(entry.at(2));
    const auto order = static_cast<shop::OrderNumber>(std::get<std::int64_t>(entry.at(3)));
    return state.is_recorded(order) && name != type::order_placed && name != type::order_shipped &&
           name != type::order_disputed;
}

} // namespace

/// The state of one call.
struct SalesReader::Reading {
    const SalesScope& scope;
    SalesSpans rest;
    base::TimePoint stop, deadline;
    SalesSum sum = {};

    /// Checked after each row, so that every call reads at least one.
    bool is_over(const base::Scheduler& clock) const {
        return sum.size() >= sales_page_parts_max || clock.now() >= stop;
    }
};

SalesReader::Call<SalesPage> SalesReader::read(ReadSales wanted, base::TimePoint deadline) {
    if (!wanted.scope.is_valid()) co_return Errc::invalid_argument;
    base::Scheduler& clock = context_.node.scheduler;
    const base::TimePoint stop = deadline - (deadline - clock.now()) / 2;
    const auto reached = co_await context_.journal.catch_up(deadline);
    if (!reached) co_return reached.error();

    SalesPage page;
    if (!wanted.rest) {
        const auto spans = co_await find_spans(wanted.scope, deadline);
        if (!spans) co_return spans.error();
        page.rest = *spans;
        co_return page;
    }
    Reading reading{wanted.scope, *wanted.rest, stop, deadline};
    while (!reading.rest.empty()) {
        auto step = reading.rest.orders.empty() ? read_changes(reading) : read_orders(reading);
        const auto rows = co_await std::move(step);
        if (!rows) co_return rows.error();
        page.rows += *rows;
        if (page.rows >= sales_page_rows_max || reading.is_over(clock)) break;
    }
    page.parts = reading.sum.parts();
    page.rest = reading.rest;
    co_return page;
}

SalesReader::Call<SalesSpans> SalesReader::find_spans(const SalesScope& scope, base::TimePoint deadline) {
    const OrderState& state = context_.replica.state();
    SalesSpans all{{0, number(state.last_number())}, {}};
    if (const std::uint64_t first = number(state.first_checkout()); first != 0)
        all.entries = {first - 1, number(state.cursor().number)};
    const auto orders = co_await narrow(OrderState::orders_table, all.orders, scope, deadline);
    if (!orders) co_return orders.error();
    const auto entries = co_await narrow(OrderState::journal_table, all.entries, scope, deadline);
    if (!entries) co_return entries.error();
    const SalesSpans found{*orders, *entries};
    co_return found;
}

/// The part of `all` that has the days of `scope`.
SalesReader::Call<KeySpan> SalesReader::narrow(std::uint8_t table, KeySpan all, const SalesScope& scope,
                                               base::TimePoint deadline) {
    const base::WallTime from = shop::later_by(scope.day_starts.front(), -clock_difference_seconds_max);
    const base::WallTime to = shop::later_by(scope.day_starts.back(), clock_difference_seconds_max);
    const auto begin = co_await search(table, all, from, deadline);
    if (!begin) co_return begin.error();
    all.after = begin->after;
    const auto end = co_await search(table, all, to, deadline);
    if (!end) co_return end.error();
    all.last = end->last;
    co_return all;
}

/// The few rows among which the times reach `time`. A binary search that compares the median of consecutive
/// rows, so that single rows from a wrong clock do not mislead it.
SalesReader::Call<KeySpan> SalesReader::search(std::uint8_t table, KeySpan all, base::WallTime time,
                                               base::TimePoint deadline) {
    constexpr std::size_t sample_rows = 15;
    KeySpan found = all;
    // Samples after keys below `found.after` are earlier than `time`; the sample after `high` is not.
    for (std::uint64_t high = all.last; found.after < high;) {
        const std::uint64_t middle = found.after + (high - found.after) / 2;
        const base::Selection selection{table, static_cast<std::int64_t>(middle), sample_rows};
        const auto rows =
            co_await read_archive(context_.replica, context_.replica.state(), selection, deadline);
        if (!rows) co_return rows.error();
        if (rows->empty()) co_return Errc::storage_failed; // `all.last` is the key of a row
        const auto earlier = std::ranges::count_if(
            *rows, [&](const base::Row& row) { return time_of_row(table, row) < time; });
        if (earlier > static_cast<std::ptrdiff_t>(sample_rows / 2)) {
            found.after = std::min(key_of_row(rows->front()), high);
        } else {
            high = middle;
            found.last = std::min(key_of_row(rows->back()), all.last);
        }
    }
    co_return found;
}

/// Adds orders as they were placed. Returns the number of rows that it has read.
SalesReader::Call<std::size_t> SalesReader::read_orders(Reading& reading) {
    KeySpan& rest = reading.rest.orders;
    auto numbers = orders_.numbers(shop::OrderNumber{rest.after}, sales_rows_at_once);
    std::erase_if(numbers, [&rest](shop::OrderNumber order) { return number(order) > rest.last; });
    if (numbers.empty()) rest.after = rest.last;
    const auto rows = co_await orders_.rows(std::move(numbers), reading.deadline);
    if (!rows) co_return rows.error();
    std::size_t count = 0;
    for (const shop::Order& row : *rows) {
        if (const auto day = reading.scope.day_of(row.at)) {
            const auto history = co_await orders_.history(row, reading.deadline);
            if (!history) co_return history.error();
            shop::OrderView placed = shop::OrderView::of(row);
            if (!history->empty() && history->front().type == shop::entry_type::order_placed)
                shop::advance(placed, history->front());
            reading.sum.add_order(placed, reading.scope.by_book, *day);
        }
        rest.after = number(row.number);
        ++count;
        if (reading.is_over(context_.node.scheduler)) break;
    }
    co_return count;
}

/// Adds the changes that entries made to orders. Returns the number of rows that it has read.
SalesReader::Call<std::size_t> SalesReader::read_changes(Reading& reading) {
    KeySpan& rest = reading.rest.entries;
    const auto selection = OrderState::select_entries(shop::EntryNumber{rest.after}, sales_rows_at_once);
    const auto rows =
        co_await read_archive(context_.replica, context_.replica.state(), selection, reading.deadline);
    if (!rows) co_return rows.error();
    if (rows->empty()) co_return Errc::storage_failed;
    std::size_t count = 0;
    for (const base::Row& row : *rows) {
        const std::uint64_t key = key_of_row(row);
        if (key != rest.after + 1) {
            const auto kept = OrderState::entry_of(row).entry.kept; // `after` may be a number that it skips
            if (!kept || number(*kept) > rest.after) co_return Errc::storage_failed;
        }
        const auto day = reading.scope.day_of(time_of_row(OrderState::journal_table, row));
        if (day && key <= rest.last && may_change_sales(context_.replica.state(), row)) {
            const shop::Entry entry = OrderState::entry_of(row).entry;
            const std::vector<shop::OrderNumber> one(1, entry.order);
            const auto order = co_await orders_.rows(one, reading.deadline);
            if (!order) co_return order.error();
            const auto history = co_await orders_.history(order->front(), reading.deadline);
            if (!history) co_return history.error();
            reading.sum.add_change(state_after(order->front(), *history, shop::EntryNumber{key - 1}),
                                   state_after(order->front(), *history, entry.number), reading.scope.by_book,
                                   *day);
        }
        rest.after = key;
        ++count;
        if (rest.empty() || reading.is_over(context_.node.scheduler)) break;
    }
    co_return count;
}

} // namespace bookstore::roles::order
