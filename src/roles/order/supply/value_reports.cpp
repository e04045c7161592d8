// Reads the reports from the tables that stock_value.cpp fills.

#include <unordered_map>

#include <boost/unordered/unordered_flat_map.hpp>

#include "roles/order/orders/ledger_cache.hpp"
#include "roles/order/supply/stock_value.hpp"

namespace bookstore::roles::order {
namespace {

/// A ValueRow without its texts, which only the rows of a page get.
struct RankedRow {
    RowPosition position;
    ValueFigures figures;
    base::WallTime last_sale{}, last_delivery{};
};
using RankedRows = std::vector<RankedRow>;

RankedRows stock_rows(const ReadValues& wanted, LedgerTables& tables) {
    const bool needs_all = wanted.with_total || wanted.ranked;
    const std::string topic = wanted.topic.value_or(""),
                      supplier = shop::spelling_key(wanted.supplier.value_or(""));
    // With max(), SQLite takes the other columns from the row that has the maximum.
    auto& found = tables.sql(
        "SELECT item, value, max(quarter) FROM stock WHERE item > ?1 AND quarter < ?2 AND (NOT (?3 OR ?5) OR "
        "item IN (SELECT item FROM titles WHERE (NOT ?3 OR topic = ?4) AND (NOT ?5 OR supplier_key = ?6))) "
        "GROUP BY item ORDER BY item",
        needs_all ? 0 : wanted.after.key, quarter_of(wanted.until), wanted.topic.has_value(), topic,
        wanted.supplier.has_value(), supplier);
    RankedRows rows;
    while ((needs_all || rows.size() <= wanted.limit) && found.next()) {
        const auto book = unsealed<BookValue>(found.text(1));
        if (book.copies() == 0 || book.last_sale >= wanted.unsold_since) continue;
        rows.push_back({{wanted.ranked ? -book.value : 0, found.integer(0)},
                        book.has_value() ? ValueFigures{book.copies(), book.value}
                                         : ValueFigures{.copies_without_value = book.copies()},
                        book.last_sale,
                        book.last_delivery});
    }
    found.rewind();
    return rows;
}

using FiguresByKey = boost::unordered_flat_map<std::int64_t, ValueFigures>;

/// Sums the figures by topic or by supplier. Each sum is kept under the id of its first book.
void group_books(FiguresByKey& sums, bool by_topic, LedgerTables& tables) {
    std::unordered_map<std::string, std::int64_t> first;
    tables.sql("SELECT item, iif(?, topic, supplier) FROM titles ORDER BY item", by_topic)
        .each([&](const auto& row) {
            const auto own = sums.find(row.integer(0));
            if (own == sums.end()) return;
            const std::int64_t group = first.try_emplace(std::string(row.text(1)), own->first).first->second;
            if (group != own->first) sums.at(group).add(std::exchange(own->second, {}));
        });
}

RankedRows margin_rows(const ReadValues& wanted, LedgerTables& tables) {
    const bool by_day = wanted.by == "day";
    const bool needs_all = wanted.by != "book" || wanted.with_total || wanted.ranked;
    FiguresByKey sums;
    for (std::size_t day = 0; day + 1 < wanted.day_starts.size(); ++day) {
        ValueFigures* of_day = by_day ? &sums[static_cast<std::int64_t>(day)] : nullptr;
        tables
            .sql("SELECT item, value FROM margins WHERE quarter >= ? AND quarter < ? AND test <= ? "
                 "AND item > ?",
                 quarter_of(wanted.day_starts[day]), quarter_of(wanted.day_starts[day + 1]),
                 wanted.with_tests, needs_all ? 0 : wanted.after.key)
            .each([&](const auto& row) {
                (by_day ? *of_day : sums[row.integer(0)]).add(unsealed<ValueFigures>(row.text(1)));
            });
    }
    if (!by_day && wanted.by != "book") group_books(sums, wanted.by == "topic", tables);
    RankedRows rows;
    for (const auto& [key, figures] : sums)
        if (by_day || figures != ValueFigures())
            rows.push_back({{wanted.ranked ? figures.value - figures.sales : 0, key}, figures});
    return rows;
}

} // namespace

ValuePage read_values(const ReadValues& wanted, LedgerTables& tables) {
    storage::sqlite::Transaction reading(tables.database, "read values"); // one transaction for all rows
    RankedRows rows = wanted.by.empty() ? stock_rows(wanted, tables) : margin_rows(wanted, tables);
    ValuePage page;
    for (const RankedRow& row : rows)
        page.total.add(row.figures);
    std::erase_if(rows, [&](const RankedRow& row) { return row.position <= wanted.after; });
    const auto shown = std::span(rows).first(std::min<std::size_t>(rows.size(), wanted.limit));
    std::ranges::nth_element(rows, rows.begin() + std::ssize(shown), {}, &RankedRow::position);
    std::ranges::sort(shown, {}, &RankedRow::position);
    std::size_t bytes = 0;
    for (const auto& [position, figures, last_sale, last_delivery] : shown) {
        if (bytes >= ReadValues::text_bytes_max) break;
        ValueRow& row = page.rows.emplace_back(ValueRow{position, figures, last_sale, last_delivery});
        if (wanted.by == "day") continue;
        tables.sql("SELECT title, isbn, topic, supplier FROM titles WHERE item = ?", position.key)
            .each([&](const auto& book) {
                std::tie(row.title, row.isbn, row.topic, row.supplier) =
                    std::tuple(book.text(0), book.text(1), book.text(2), book.text(3));
            });
        bytes += row.title.size() + row.topic.size() + row.supplier.size();
    }
    page.has_more = page.rows.size() < rows.size();
    return page;
}

MovementReport read_movements(const ReadMovements& wanted, LedgerTables& tables) {
    MovementReport report;
    tables.sql("SELECT quarter, value FROM movements WHERE quarter < ?", quarter_of(wanted.until))
        .each([&](const auto& row) {
            const auto movements = unsealed<StockMovements>(row.text(1));
            if (row.integer(0) >= quarter_of(wanted.from))
                report.add(movements);
            else
                report.opening = std::clamp(report.opening + movements.sum(), -value_max, value_max);
        });
    report.closing = report.opening + report.sum();
    return report;
}

Suppliers read_suppliers(LedgerTables& tables) {
    Suppliers found;
    tables
        .sql("SELECT min(supplier) FROM titles WHERE length(supplier) > 0 GROUP BY supplier_key ORDER BY 1 "
             "LIMIT ?",
             Suppliers::count_max)
        .each([&](const auto& row) { found.names.emplace_back(row.text(0)); });
    return found;
}

void serve_supply(LedgerCache& ledger) {
    ledger.serve_from_tables(method::read_values, &read_values);
    ledger.serve_from_tables(method::read_supplier_return, &read_supplier_return);
    ledger.serve_from_tables(method::read_movements, &read_movements);
    ledger.serve_from_tables(method::read_deliveries, &read_deliveries);
    ledger.serve_from_tables(method::find_unknown_deliveries, &find_unknown_deliveries);
    ledger.serve_from_tables(method::read_returns, &read_returns);
    ledger.serve_from_tables(method::read_suppliers,
                             [](NoRequest, LedgerTables& tables) { return read_suppliers(tables); });
}

} // namespace bookstore::roles::order
