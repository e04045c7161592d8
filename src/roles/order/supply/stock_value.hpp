#pragma once

/// \file
/// The value of the stock and the margins, as tables of `ledger.db` that follow from the journal.
/// docs/use/stock-value.md has the rules. Thread and failures: as for LedgerTables.

#include <bookstore/protocol/stock_value.hpp>
#include <bookstore/shop/journal.hpp>

#include "roles/order/orders/ledger_tables.hpp"

namespace bookstore::roles::order {

/// `stock` has a BookValue for each quarter of an hour in which a book has changed, and `margins` has the
/// ValueFigures of its sales then. A day begins with such a quarter in every time zone.
inline constexpr const char* value_schema = R"(
    BEGIN;
    CREATE TABLE IF NOT EXISTS titles(item INTEGER PRIMARY KEY, title, isbn, topic, supplier);
    CREATE TABLE IF NOT EXISTS stock(item, quarter, value, PRIMARY KEY(item, quarter)) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS deliveries(item, entry, copies, value, PRIMARY KEY(item, entry)) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS handovers(number, item, value, PRIMARY KEY(number, item)) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS margins(quarter, item, test, value, PRIMARY KEY(quarter, item, test))
        WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS supplier_returns(entry INTEGER PRIMARY KEY, value);
    COMMIT)";

constexpr std::int64_t quarter_of(base::WallTime time) {
    return static_cast<std::int64_t>(time) / 900'000;
}

/// The copies of a book that are in the shop, also reserved ones and those of open orders.
struct BookValue {
    std::int64_t balance = 0; ///< the number of copies; below 0 only while the journal has a gap
    std::int64_t value = 0;
    std::optional<std::int64_t> price = {}; ///< the last purchase price; nothing: the copies have no value
    std::int64_t reserved = 0;
    shop::EntryNumber valued_by{}; ///< the last entry that has given all copies one price
    base::WallTime last_sale{}, last_delivery{};
    std::int64_t quarter = 0; ///< the quarter of an hour under which this value is stored
    static constexpr auto fields() {
        using B = BookValue;
        return list(&B::balance, &B::value, &B::price, &B::reserved, &B::valued_by, &B::last_sale,
                    &B::last_delivery, &B::quarter);
    }
    bool operator==(const BookValue&) const = default;

    std::int64_t copies() const { return std::max<std::int64_t>(balance, 0); }
};

// Each entry of the journal goes to one of these two, in order.

/// For an entry of an order. One without a number stands for an order from before the journal.
void value_order(LedgerTables& tables, const shop::Entry& entry, const shop::OrderView& before,
                 const shop::OrderView& after);
/// For any other entry, and for those of an order that a recovery has lost.
void value_stock(LedgerTables& tables, const shop::Entry& entry);

ValuePage read_values(const ReadValues& wanted, LedgerTables& tables);
SupplierReturn read_supplier_return(shop::EntryNumber entry, LedgerTables& tables);
Suppliers read_suppliers(LedgerTables& tables);

} // namespace bookstore::roles::order
