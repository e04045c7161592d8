#pragma once

/// \file
/// Shared by the rules that correct books, import them, and undo imports.

#include <utility>

#include <bookstore/platform/base/mutant.hpp>

#include "shop/catalog/catalog.hpp"

namespace bookstore::shop {

/// The refusal, unless `book` has its SKU, ISBN and edition already or may take them.
std::optional<IsbnTaken> isbn_conflict(const Catalog& catalog, const Book& book);

/// How many of the variants_max places of an ISBN these books take. A sold copy leaves its place when it is
/// unlisted.
inline std::size_t places_taken(const Catalog& catalog, const Inventory::Books& books) {
    if (catalog.rules_level() < 12) return books.size();
    const auto unlisted = static_cast<std::size_t>(std::ranges::count_if(books, &StoredBook::unlisted));
    return books.size() - std::min(unlisted, isbn_books_max - variants_max);
}

/// Reserved copies and those of open orders stand on the shelf, too.
inline std::int64_t held_copies(const Catalog& catalog, const StoredBook& book) {
    return reserved_on_shelf(catalog, book) + copies_in_orders(catalog, book.id);
}

/// Whether `edited` is untracked, although copies of `book` are reserved or in open orders.
inline bool untracks_orders(const Catalog& catalog, const StoredBook& book, const Book& edited) {
    return edited.untracked && book.reserved + book.waiting + catalog.holdings.ordered_copies(book.id) > 0;
}

/// The lowest stock that publish_edit() accepts. Open orders and reservations give up the copies below 0.
inline std::int64_t stock_min(const Catalog& catalog, const StoredBook& book) {
    if (MUTANT("keeps-reserved-copies")) return -copies_in_orders(catalog, book.id);
    return catalog.rules_level() >= 12 ? -held_copies(catalog, book) : 0;
}

/// For copies that have left the shop, although their delivery is taken back. Their shipment may have been a
/// mistake, too, and its undoing must not bring them back: see needs_count().
inline void note_gone(Catalog& catalog, ItemId item) {
    if (catalog.rules_level() < 12) return;
    catalog.note(item, &CountedBook::restocked, EntryNumber{number(catalog.journal.head().number) + 1});
}

/// record::check() for a book whose stock may be as low as stock_min().
inline record::Problem check_edited(Book book) {
    book.stock = std::max<std::int64_t>(book.stock, 0);
    return record::check(book);
}

/// A book with some members replaced.
struct Edited {
    Book book;                        ///< has the description only if that is new
    std::vector<std::string> changed; ///< the members that differ

    bool changes(std::string_view member) const { return std::ranges::count(changed, member) > 0; }
};

template <typename Values>
Edited edited(const StoredBook& stored, const record::Patch<Values>& patch) {
    const Book before = stored.book();
    Edited edit{before, {}};
    patch.apply_to(edit.book);
    edit.book.id = stored.id;
    if (edit.book.untracked) edit.book.counter_only = true;
    if (edit.book.arrives == arrives_never && edit.book.orderable > 0) // the newer of the two counts
        patch.has("arrives") ? void(edit.book.orderable = 0) : edit.book.arrives.clear();
    std::string description = std::exchange(edit.book.description, {});
    edit.changed = record::differences(before, edit.book);
    if (patch.has("description") && description_hash(description) != stored.description_hash) {
        edit.book.description = std::move(description);
        edit.changed.emplace_back("description");
    }
    return edit;
}

/// Only the `members` of `book`.
inline record::Patch<Book> patch_of(const Book& book, std::vector<std::string> members) {
    record::Patch<Book> patch{book, std::move(members)}, part{{}, patch.members};
    patch.apply_to(part.values);
    return part;
}

/// Whether `given` would take the book out of waiting orders. No file does that, because it cannot be undone.
inline bool ends_waiting(const Book& book, const Book& given) {
    return book.waiting > 0 && given.arrives == arrives_never;
}

/// The stock when somebody sets it to `copies`. While an order that waits or has waited for the book is open,
/// and during a shortfall, that is a count. Otherwise a repetition would offer the same copies again.
inline std::int64_t stock_set_to(const Catalog& catalog, const StoredBook& book, std::int64_t copies,
                                 bool is_count) {
    const bool is_awaited =
        book.waiting > 0 || (catalog.rules_level() >= 12 && catalog.holdings.was_awaited(book.id));
    if (!is_count && !is_awaited && catalog.shortfall(book.id).copies == 0) return copies;
    return std::max<std::int64_t>(copies - held_copies(catalog, book), 0);
}

/// Sums of these depend only on the copies of each book, and not on rows or batches.
std::uint32_t delivery_checksum(const StockDelta& copies);

/// `moves`: the entry gets a delta, which may be 0.
void publish_edit(Catalog& catalog, const StoredBook& stored, Edited edit, bool moves, Entry entry);
void publish_addition(Catalog& catalog, Book book, Entry entry);

} // namespace bookstore::shop
