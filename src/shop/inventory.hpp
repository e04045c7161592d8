#pragma once
/// \file
/// Books with their stock, by id and by topic.
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <bookstore/base/state_machine.hpp>
#include <bookstore/shop/book.hpp>
#include <bookstore/shop/catalog_state.hpp>

namespace bookstore::shop {

/// Thread: the event loop. References to books are valid as long as the inventory. Callers validate commands;
/// the functions here only assert.
class Inventory {
public:
    explicit Inventory(InventoryObserver* observer) : observer_(observer) {}

    InventoryObserver* observer() const { return observer_; }
    std::size_t size() const { return records_.size(); }
    const Book* find(ItemId item) const;
    std::int64_t sold(ItemId item) const;
    /// See CatalogState::page.
    std::vector<const Book*> page(std::optional<std::string_view> topic, ItemId after,
                                  std::size_t limit) const;
    /// See CatalogState::topics.
    std::vector<std::string_view> topics(std::string_view after, std::size_t limit) const;
    /// One more than the highest id, if there is a higher one.
    std::optional<ItemId> next_free() const;

    // Each of these functions gives the book the next change number.

    /// Adds a valid book with an unused id.
    const Book& add(Book book);
    /// `copies` is at most the stock.
    void sell(ItemId item, std::int64_t copies);
    void change(ItemId item, std::int64_t delta, std::int64_t cost);

    /// See RenumberChanges.
    void renumber_changes(std::uint64_t last_known, std::uint64_t next);
    std::uint64_t last_change() const { return last_change_; }

    void load(const base::Row& row);
    /// Call after load() of all rows; `number` is at least last_change().
    void load_last_change(std::uint64_t number) { last_change_ = number; }
    void take_changes(base::RowChanges& into);
    std::size_t changed_rows() const { return changed_.size(); }
    std::uint64_t digest() const { return digest_; }
    std::uint64_t recompute_digest() const;
    void check_invariants() const;

private:
    struct StockRecord {
        Book book;
        std::int64_t sold = 0;     ///< copies sold ever
        std::int64_t received = 0; ///< sum of the initial stock and all stock changes
        std::uint64_t hash = 0;    ///< of the row, as included in digest_
        bool changed = false;      ///< is in changed_
    };
    using ById = std::map<ItemId, const Book*>;

    static auto row_of(const StockRecord& record);
    StockRecord& record(ItemId item);
    StockRecord& insert(StockRecord record);
    void update_number_and_digest(StockRecord& record);
    void note_change(StockRecord& record);

    InventoryObserver* observer_;
    std::unordered_map<std::uint64_t, StockRecord> records_; ///< by id, for purchases
    ById all_;                                               ///< for pages
    std::map<std::string, ById, std::less<>> topics_;
    std::vector<StockRecord*> changed_; ///< since take_changes()
    std::uint64_t last_change_ = 0;
    std::uint64_t digest_ = 0;
    base::RowHasher hasher_;
};

} // namespace bookstore::shop
