#pragma once

/// \file
/// `ledger.db`: the postings, sums and indexes that follow from an order replica's journal. It is not
/// replicated, and can be deleted (docs/use/accounts.md).

#include <bookstore/platform/base/state_machine.hpp>
#include <bookstore/protocol/order_queries.hpp>

namespace bookstore::roles::order {

class LedgerTables;

/// The orders that may pass a filter of ListOrders.
enum class OrderIndex : std::uint8_t { flagged, needs_payment, needs_packing, unpaid, cancelled, overdue };

/// The entries and orders that a store has.
struct LedgerPosition {
    shop::Cursor cursor;
    std::vector<shop::OrderRange> orders = {};
    static constexpr auto fields() { return list(&LedgerPosition::cursor, &LedgerPosition::orders); }
    bool operator==(const LedgerPosition&) const = default;
};

/// At most `limit` of the numbers that `all` has and `some` lacks, in rising order.
std::vector<shop::OrderNumber> orders_without(const std::vector<shop::OrderRange>& all,
                                              const std::vector<shop::OrderRange>& some, std::size_t limit);

/// Thread: any one at a time; blocks. Failures throw std::runtime_error, and call for erase().
class LedgerStore {
public:
    /// The first use opens `file`. Empty: the data stays in memory.
    explicit LedgerStore(std::string file);
    ~LedgerStore();

    LedgerPosition position();
    /// Adds the next rows of the table `journal`, or none of them. `orders` has the orders that they name.
    /// Without `entries`, it has orders from before the journal.
    void add(const std::vector<base::Row>& entries, const std::vector<shop::Order>& orders);

    /// As OrderReader::numbers(). Only OrderIndex::overdue uses `now`.
    std::vector<shop::OrderNumber> orders(OrderIndex index, shop::OrderNumber after, std::size_t limit,
                                          bool falling, base::WallTime now);
    /// Fails with too_large beyond SalesSum::parts_max parts, except in a report by book. Fails with
    /// not_ready after computing only some of the missing sums; call it again then.
    base::result<SalesPage> sales(const ReadSales& wanted);
    LedgerPage ledger(const ReadLedger& wanted);
    /// Without their recipients.
    InvoicePage invoices(const ReadInvoices& wanted);
    /// For the features that have tables of their own.
    LedgerTables& tables();

    void close();
    /// Deletes the file; the store is empty then. Does not throw.
    void erase();

private:
    class File;
    File& file();

    std::string path_;
    std::unique_ptr<File> file_;
};

} // namespace bookstore::roles::order
