#pragma once

/// \file
/// The catalog's part of the journal: entries that wait for the order group, and on disk the confirmed ones.

#include <deque>

#include <bookstore/shop/catalog_state.hpp>

#include "shop/rows.hpp"

namespace bookstore::shop {

struct WaitingEntry {
    EntryNumber number{};
    std::uint64_t hash = 0; ///< of the cursor after it
    std::string entry;      ///< encoded
    static constexpr auto fields() {
        return list(field("number", &WaitingEntry::number, {.min = 1}), field("hash", &WaitingEntry::hash),
                    field("entry", &WaitingEntry::entry, {.binary = true}));
    }
};

struct PageRow {
    EntryNumber last{};
    std::string page; ///< an encoded JournalPage
    static constexpr auto fields() {
        return list(field("last", &PageRow::last), field("page", &PageRow::page, {.binary = true}));
    }
};

/// Thread: the event loop. See CatalogState for its tables.
class Journal {
public:
    Journal(record::Tables& tables, ShopRow& shop);

    Cursor confirmed() const { return {shop_.confirmed, shop_.confirmed_hash}; }
    Cursor head() const;
    /// The entry after confirmed() ends at `cursor`.
    bool continues_with(const Cursor& cursor) const;
    std::size_t waiting_count() const { return waiting_.size(); }
    /// Approximate memory of the waiting entries; the same on every replica.
    std::size_t waiting_bytes() const { return waiting_bytes_; }
    bool is_full() const { return waiting_bytes_ >= CatalogState::journal_bytes_max; }

    /// See CatalogState::entries_after().
    JournalPage entries_after(EntryNumber after, const std::vector<base::Row>& stored) const;
    /// The entry that placed `order`, if it still waits.
    std::optional<Entry> find_waiting(OrderNumber order) const;

    /// Numbers `entry`, unless it has a number, which is above the head.
    void append(Entry& entry);
    /// Moves the entries up to `cursor` to the disk, or the first thousands of them. Does nothing unless a
    /// waiting entry ends there.
    void confirm(const Cursor& cursor);
    /// Removes the newest waiting entry, which exists.
    Entry take_back();
    /// The order group has the entries up to `cursor`, and none waits.
    void skip_to(const Cursor& cursor);
    /// Erases the confirmed entries up to about `last` from the disk.
    void forget(EntryNumber last);

private:
    void note(const WaitingEntry& row, const Entry& entry);
    WaitingEntry erase(EntryNumber number);

    ShopRow& shop_;
    record::Table<WaitingEntry> waiting_;
    std::size_t waiting_bytes_ = 0;
    std::deque<std::pair<OrderNumber, EntryNumber>> orders_; ///< that waiting entries place, by both numbers
    record::Archive<PageRow> pages_;
};

} // namespace bookstore::shop
