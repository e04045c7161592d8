#pragma once
/// \file
/// Compares the journal of an order replica with its orders, while both are read page by page. No I/O.
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "bookstorectl/admin/audit_states.hpp"

namespace bookstore::ctl {

/// Entries and orders each come by number. Before add_order(), give it entries as long as wants_entries()
/// says so and there are any. Its memory then depends only on the number of books, open orders and imported
/// rows, the size of a page and the orders that StateAudit keeps.
class JournalAudit {
public:
    /// `order`: the next order; nothing: all orders were added. Notes the entries whose orders should have
    /// come before, so call it also after the last entry.
    bool wants_entries(std::optional<shop::OrderNumber> order);
    void add_entry(const shop::Entry& entry);
    void add_order(const shop::OrderView& order);

    shop::EntryNumber last() const { return last_; }
    /// The sum of the deltas, by item.
    const StateAudit::Copies& stock() const { return stock_; }
    const StateAudit::Copies& orderable() const { return orderable_; }
    const StateAudit::Copies& awaited() const { return awaited_; }
    const StateAudit::Copies& shortfalls() const { return shortfalls_; }
    const StateAudit& states() const { return states_; }
    std::size_t waiting_entries() const { return placed_.size(); }

    FirstTexts gaps; ///< in the numbers of entries
    FirstTexts
        mismatches; ///< entries whose order is missing or different, wrong undoings, and overtaken orders
    FirstTexts unentered; ///< orders without an entry

private:
    /// An order.placed entry whose order has not come yet.
    struct Placed {
        shop::EntryNumber entry{};
        shop::EntryNumber restored{}; ///< the last shop.restored before it
        std::int64_t total = 0;
        /// Nothing for a sale from before the journal.
        std::optional<std::vector<shop::StockDelta>> stock;
    };

    /// An entry of an import.
    struct ImportedEntry {
        shop::EntryNumber entry{};
        shop::EntryNumber import{}; ///< 0 once the entry is undone
        shop::StockDelta stock;     ///< without copies once they are taken back
    };

    void add_to_queues(const shop::Entry& entry);
    void add_to_shortfalls(const shop::Entry& entry, const std::vector<shop::StockDelta>& taken);
    void add_imported(const shop::Entry& entry, const shop::ImportMark& mark);
    void add_placed(const shop::Entry& entry, std::vector<shop::StockDelta> taken);
    bool needs_entry() const;

    shop::EntryNumber last_{}, restored_{};
    shop::OrderNumber last_sale_{}; ///< the highest order of an entry with deltas
    /// Placed::restored of the last order that had an entry with deltas.
    std::optional<shop::EntryNumber> entered_since_;
    std::map<shop::OrderNumber, Placed> placed_;
    StateAudit::Copies stock_, orderable_, awaited_, shortfalls_;
    std::map<std::pair<shop::ItemId, shop::OrderNumber>, std::int64_t> queues_; ///< waiting copies
    std::vector<ImportedEntry> imported_;                                       ///< by number
    // Open orders that have got copies of a book, and have lost none since.
    std::set<std::pair<shop::ItemId, shop::OrderNumber>> holders_;
    std::multimap<shop::OrderNumber, shop::ItemId> held_;
    StateAudit states_;
};

} // namespace bookstore::ctl
