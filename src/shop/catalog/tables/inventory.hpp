#pragma once
/// \file
/// Books with their stock, by id, topic, ISBN and name.
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <absl/container/btree_set.h>

#include <bookstore/shop/catalog_state.hpp>

#include "shop/rows.hpp"

namespace bookstore::shop {

struct DescriptionRow {
    std::uint64_t key = 0;
    std::string_view description;
    static constexpr auto fields() {
        return list(field("key", &DescriptionRow::key), field("description", &DescriptionRow::description));
    }
};

inline std::int64_t room_for_orderable(const StoredBook& book) {
    return book.book().arrives == arrives_never ? 0 : amount_max - book.orderable;
}

/// A hash map for record::Table that grows early, in one step. Rehashing 700,000 books would block the loop
/// for more than 100 ms on all replicas at once, which can cause an election. Beyond `reserved_rows` it grows
/// as usual, with that risk.
template <typename... Types>
struct EarlyGrowingMap : std::unordered_map<Types...> {
    static constexpr std::size_t small_rows_max = 80'000;
    static constexpr std::size_t reserved_rows = 1'400'000; ///< 8 bytes each

    auto try_emplace(auto /*hint*/, const auto& key) {
        if (this->size() == small_rows_max) this->reserve(reserved_rows);
        return std::unordered_map<Types...>::try_emplace(key).first;
    }
};

/// Thread: the event loop. References to books are valid as long as the inventory. Callers validate commands;
/// the functions here only assert.
class Inventory {
public:
    using Books = std::vector<const StoredBook*>;
    static constexpr std::size_t namesakes_max = 8; ///< of with_title() and with_name()

    /// `observer` may be null.
    Inventory(record::Tables& tables, ShopRow& shop, InventoryObserver* observer);

    InventoryObserver* observer() const { return observer_; }
    std::size_t size() const { return books_.size(); }
    const StoredBook* find(ItemId item) const { return books_.find(item); }

    // See CatalogState for these.
    Books page(std::optional<std::string_view> topic, ItemId after, std::size_t limit) const;
    Books unlisted(ItemId after, std::size_t limit) const { return books_after(unlisted_, after, limit); }
    Books all(ItemId after, std::size_t limit) const;
    Books with_isbn(std::string_view isbn) const;
    const StoredBook* with_sku(std::string_view sku) const;
    Books variants_of(const Book& book) const;
    std::size_t listed_count() const { return listed_.size(); }
    std::vector<ItemId> listed_ids(std::size_t skipped, std::size_t limit) const;
    std::vector<std::string_view> topics(std::string_view after, std::size_t limit) const;

    /// `edition`: edition_of()
    const StoredBook* find(std::string_view isbn, std::string_view edition) const;
    /// A few of the books with this title; two or more if there are that many. Ignores the case of ASCII
    /// letters.
    Books with_title(std::string_view title, std::size_t limit = namesakes_max) const;
    /// The same for all titles with the same title_spelling().
    Books with_spelling(std::string_view title) const;
    /// The same for the title, authors and variant of `book`, among the books with an ISBN or those without.
    Books with_name(const Book& book, bool has_isbn) const;
    /// One more than the highest id, if there is a higher one.
    std::optional<ItemId> next_free() const;

    // Each of these functions gives the book the next change number.

    /// Adds a valid book, or replaces the one with its id. `described`: book.description counts; otherwise a
    /// replaced book keeps its description.
    const StoredBook& put(const Book& book, bool described);
    /// Adds `delta` to the stock: copies that were sold or are not sold after all, else a delivery or a loss.
    const StoredBook& move(ItemId item, std::int64_t delta, bool sale);
    /// Counts sold copies as reserved, or with a negative number the other way round, as far as the book
    /// exists and has them.
    void hold(ItemId item, std::int64_t copies);
    /// Sets `waiting`, and adds to `orderable` as far as it can. Does nothing for an unknown or unchanged
    /// book.
    void note_queue(ItemId item, std::int64_t waiting, std::int64_t orderable_delta);
    /// Keeps the change number. The entry raises it through the book's delta.
    void set_on_order(ItemId item, std::int64_t copies);

    /// See RenumberChanges.
    void renumber_changes(std::uint64_t last_known, std::uint64_t next);

    void check_invariants() const;

private:
    struct IdOrder {
        using is_transparent = void;
        static ItemId id(ItemId item) { return item; }
        static ItemId id(const StoredBook* book) { return book->id; }
        bool operator()(const auto& a, const auto& b) const { return id(a) < id(b); }
    };
    /// Takes half the memory of a map from ids.
    using ById = absl::btree_set<const StoredBook*, IdOrder>;
    /// Keys contain hashes, so the books that they find have to be compared.
    using ByKey = absl::btree_set<std::pair<std::uint64_t, ItemId>>;

    static Books books_after(const ById& books, ItemId after, std::size_t limit);
    /// At most `limit` books whose keys differ from `key` only in its lowest `free_bits`.
    Books books_at(const ByKey& index, std::uint64_t key, int free_bits, std::size_t limit) const;
    void index(const StoredBook& stored, const Book& book);
    void leave_indexes(const StoredBook& stored);

    ShopRow& shop_;
    InventoryObserver* observer_;
    record::Table<StoredBook, EarlyGrowingMap> books_;
    record::Archive<DescriptionRow> descriptions_;
    ById listed_, unlisted_;
    std::map<std::string, ById, std::less<>> topics_; ///< listed books
    ByKey by_isbn_, by_name_, by_sku_;
    ByKey by_spelling_; ///< only the books that `by_name_` does not have under their title_spelling()
};

} // namespace bookstore::shop
