#pragma once

/// \file
/// Shared by the rules that correct books, import them, and undo imports.

#include <utility>

#include "shop/catalog.hpp"

namespace bookstore::shop {

/// The refusal, unless `book` has its SKU, ISBN and edition already or may take them.
std::optional<IsbnTaken> isbn_conflict(const Catalog& catalog, const Book& book);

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

/// Reserved copies and those of open orders stand on the shelf, too.
inline std::int64_t held_copies(const Catalog& catalog, const StoredBook& book) {
    return book.reserved + catalog.holdings.ordered_copies(book.id);
}

/// The stock when somebody sets it to `copies`. While orders wait that is a count, or each repetition would
/// serve further orders with the same copies.
inline std::int64_t stock_set_to(const Catalog& catalog, const StoredBook& book, std::int64_t copies,
                                 bool is_count) {
    return is_count || book.waiting > 0 ? std::max<std::int64_t>(copies - held_copies(catalog, book), 0)
                                        : copies;
}

/// The entry that has last set the book's stock after an import; 0: there is none.
EntryNumber last_count(const Catalog& catalog, ItemId item);

/// Sums of these depend only on the copies of each book, and not on rows or batches.
std::uint32_t delivery_checksum(const StockDelta& copies);

/// `moves`: the entry gets a delta, which may be 0.
void publish_edit(Catalog& catalog, const StoredBook& stored, Edited edit, bool moves, Entry entry);
void publish_addition(Catalog& catalog, Book book, Entry entry);

} // namespace bookstore::shop
