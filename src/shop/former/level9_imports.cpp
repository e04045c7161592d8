// Imports up to level 9, which match each row by itself.

#include "shop/catalog/imports/import_matching.hpp"
#include "shop/former/former.hpp"

namespace bookstore::shop {

RowMatch match_at_level_9(const Inventory& inventory, const Book& row) {
    if (const StoredBook* book = inventory.find(row.id)) return {{book}};
    if (!row.isbn.empty()) {
        if (const StoredBook* book = inventory.find(row.isbn, row.variant)) return {{book}};
        // A price list has no titles.
        if (row.title.empty() && row.variant.empty()) return {inventory.with_isbn(row.isbn)};
    }
    if (row.id != ItemId{} || row.title.empty()) return {};
    // Two different ISBNs are two editions.
    auto books = inventory.with_name(row, false);
    if (books.empty() && row.isbn.empty()) books = inventory.with_name(row, true);
    if (!books.empty()) return {books};
    // The file or the shop may not know the authors.
    books = inventory.with_title(row.title);
    if (books.size() > 1 && (!row.authors.empty() || !row.isbn.empty())) return {};
    std::erase_if(books, [&](const StoredBook* stored) {
        const Book book = stored->book();
        return book.variant != row.variant || (!book.isbn.empty() && !row.isbn.empty()) ||
               (!book.authors.empty() && !row.authors.empty());
    });
    return {books};
}

} // namespace bookstore::shop
