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

#include <bookstore/shop/catalog_state.hpp>

#include "shop/rows.hpp"

namespace bookstore::shop {

struct StoredBook : Book {
    std::int64_t sold = 0;     ///< copies sold ever
    std::int64_t received = 0; ///< sum of the initial stock and all stock changes

    static constexpr auto fields() {
        return record::insert<5>(Book::fields(),
                                 field("sold", &StoredBook::sold, {.min = 0, .max = INT64_MAX - amount_max}),
                                 field("received", &StoredBook::received));
    }
    record::Problem problem() const;
};

/// Thread: the event loop. References to books are valid as long as the inventory. Callers validate commands;
/// the functions here only assert.
class Inventory {
public:
    /// `observer` may be null.
    Inventory(record::Tables& tables, ShopRow& shop, InventoryObserver* observer);

    InventoryObserver* observer() const { return observer_; }
    std::size_t size() const { return books_.size(); }
    const StoredBook* find(ItemId item) const { return books_.find(item); }
    /// See CatalogState::page.
    std::vector<const Book*> page(std::optional<std::string_view> topic, ItemId after,
                                  std::size_t limit) const;
    /// See CatalogState::topics.
    std::vector<std::string_view> topics(std::string_view after, std::size_t limit) const;
    /// One more than the highest id, if there is a higher one.
    std::optional<ItemId> next_free() const;

    // Each of these functions gives the book the next change number.

    /// Adds a valid book, or replaces the one with its id.
    const Book& put(Book book);
    /// Adds `delta` to the stock: copies that were sold or are not sold after all, else a delivery or a loss.
    const Book& move(ItemId item, std::int64_t delta, bool sale);
    /// See RenumberChanges.
    void renumber_changes(std::uint64_t last_known, std::uint64_t next);

    void check_invariants() const;

private:
    using ById = std::map<ItemId, const Book*>;

    void index(const Book& book);
    void leave_indexes(const Book& book);

    ShopRow& shop_;
    InventoryObserver* observer_;
    record::Table<StoredBook, std::unordered_map> books_;
    ById all_; ///< for pages
    std::map<std::string, ById, std::less<>> topics_;
};

} // namespace bookstore::shop
