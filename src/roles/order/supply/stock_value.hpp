#pragma once

/// \file
/// The value of the stock and the margins, as tables of `ledger.db` that follow from the journal.
/// docs/use/stock-value.md has the rules. Thread and failures: as for LedgerTables.

#include <bookstore/protocol/stock_value.hpp>
#include <bookstore/shop/journal.hpp>

#include "roles/order/orders/ledger_tables.hpp"

namespace bookstore::roles::order {

/// The tables divide time into quarters of an hour, because a day starts on such a boundary in every time
/// zone. For each quarter in which a book has changed, `stock` has its BookValue and `margins` has the
/// ValueFigures of its sales. `movements` has each quarter's StockMovements, summed over all books.
inline constexpr const char* value_schema = R"(
    BEGIN;
    CREATE TABLE IF NOT EXISTS titles(item INTEGER PRIMARY KEY, title, isbn, topic, supplier, supplier_key);
    CREATE TABLE IF NOT EXISTS stock(item, quarter, value, PRIMARY KEY(item, quarter)) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS deliveries(item, entry, copies, value, PRIMARY KEY(item, entry)) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS handovers(number, item, value, PRIMARY KEY(number, item)) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS margins(quarter, item, test, value, PRIMARY KEY(quarter, item, test))
        WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS supplier_returns(entry INTEGER PRIMARY KEY, value);
    CREATE TABLE IF NOT EXISTS movements(quarter INTEGER PRIMARY KEY, value);
    COMMIT)";

constexpr std::int64_t quarter_of(base::WallTime time) {
    return static_cast<std::int64_t>(time) / 900'000;
}

/// Copies with their value.
struct Lot {
    std::int64_t copies = 0, value = 0;
    static constexpr auto fields() { return list(&Lot::copies, &Lot::value); }
    bool operator==(const Lot&) const = default;

    /// The value of `count` such copies, rounded half away from 0.
    std::int64_t worth(std::int64_t count) const {
        __extension__ using Wide = __int128;
        if (copies <= 0) return 0;
        const Wide exact = (2 * Wide{value} * std::abs(count) + copies) / (2 * Wide{copies});
        return static_cast<std::int64_t>(std::min<Wide>(exact, value_max)) * (count < 0 ? -1 : 1);
    }
    void add(const Lot& more) { *this = {copies + more.copies, std::min(value + more.value, value_max)}; }
    /// Removes at most `count` copies.
    Lot take(std::int64_t count) {
        const Lot part{std::min(count, copies), worth(std::min(count, copies))};
        *this = {copies - part.copies, value - part.value};
        return part;
    }
};

/// The copies of a book that are in the shop, also reserved ones and those of open orders.
struct BookValue {
    std::int64_t balance = 0; ///< the number of copies; below 0 only while the journal has a gap
    std::int64_t value = 0;
    std::optional<std::int64_t> price = {}; ///< the last purchase price; nothing: the copies have no value
    std::int64_t reserved = 0;
    shop::EntryNumber valued_by{}; ///< the last entry that has given all copies one price
    base::WallTime last_sale{}, last_delivery{};
    std::int64_t quarter = 0; ///< the quarter of an hour under which this value is stored
    /// Copies that were delivered free of charge before the book had a price. Its first price does not apply
    /// to them.
    std::int64_t free = 0;
    static constexpr auto fields() {
        using B = BookValue;
        return list(&B::balance, &B::value, &B::price, &B::reserved, &B::valued_by, &B::last_sale,
                    &B::last_delivery, &B::quarter, &B::free);
    }
    bool operator==(const BookValue&) const = default;

    std::int64_t copies() const { return std::max<std::int64_t>(balance, 0); }
    bool has_value() const { return price || (free > 0 && free == copies()); }
};

/// A row of `deliveries`. Its column `copies` is 0 for copies that came from no supplier.
struct DeliveredLot {
    /// The terms that a correction has replaced.
    struct Former {
        shop::EntryNumber correction{};
        Lot rate;
        std::optional<std::int64_t> price;
        std::int64_t copies = 0; ///< the copies that a correction with a line total has added
        static constexpr auto fields() {
            return list(&Former::correction, &Former::rate, &Former::price, &Former::copies);
        }
    };

    shop::EntryNumber entry{}, import{};
    base::WallTime at{};
    std::string reason;
    std::int64_t copies = 0;
    std::optional<std::int64_t> price; ///< the purchase price, if the delivery stated one
    Lot rate;                          ///< the value per copy at which this delivery was booked
    Lot before;                        ///< the book's other copies at that time
    bool is_addition = false;          ///< not from a supplier: no price, though the book has one
    bool is_bought = false;            ///< booked as StockMovements::bought if true, else as `counted`
    bool has_total = false;            ///< `rate` is or was a line total
    std::vector<Former> former = {};
    /// Set only if this row records an import's revaluation of `before`. Holds the former
    /// BookValue::valued_by, for an undo.
    std::optional<shop::EntryNumber> valued_by = {};
    static constexpr auto fields() {
        using D = DeliveredLot;
        return list(&D::entry, &D::import, &D::at, &D::reason, &D::copies, &D::price, &D::rate, &D::before,
                    &D::is_addition, &D::is_bought, &D::has_total, &D::former, &D::valued_by);
    }

    std::int64_t value() const { return rate.worth(copies); }
};

/// The book's last deliveries from suppliers, newest first.
std::vector<DeliveredLot> last_deliveries(LedgerTables& tables, shop::ItemId item,
                                          std::int64_t limit = INT64_MAX);
/// Returns the book's delivery with this entry number, even if it was undone.
std::optional<DeliveredLot> find_delivery(LedgerTables& tables, shop::ItemId item, shop::EntryNumber entry);
/// Stores the return slip for a supplier.returned entry.
void add_supplier_return(LedgerTables& tables, const shop::Entry& entry);

// Each entry of the journal goes to one of these two, in order.

/// For an entry of an order. One without a number stands for an order from before the journal.
void value_order(LedgerTables& tables, const shop::Entry& entry, const shop::OrderView& before,
                 const shop::OrderView& after);
/// For any other entry, and for those of an order that a recovery has lost.
void value_stock(LedgerTables& tables, const shop::Entry& entry);

/// Returns the book's current value.
BookValue find_value(LedgerTables& tables, shop::ItemId item);

ValuePage read_values(const ReadValues& wanted, LedgerTables& tables);
MovementReport read_movements(const ReadMovements& wanted, LedgerTables& tables);
BookDeliveries read_deliveries(shop::ItemId item, LedgerTables& tables);
SentBackLines find_unknown_deliveries(SentBackLines named, LedgerTables& tables);
SupplierReturn read_supplier_return(shop::EntryNumber entry, LedgerTables& tables);
ReturnPage read_returns(const ReadReturns& wanted, LedgerTables& tables);
Suppliers read_suppliers(LedgerTables& tables);

} // namespace bookstore::roles::order
