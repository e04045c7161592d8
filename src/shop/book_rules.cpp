// The effects of the commands that add, correct and import books, and that change their stock.

#include <algorithm>
#include <map>
#include <utility>

#include "shop/catalog.hpp"

namespace bookstore::shop {
namespace {

/// The refusal, unless `book` has its ISBN and variant already or may take them.
std::optional<IsbnTaken> isbn_conflict(const Catalog& catalog, const Book& book) {
    if (book.isbn.empty()) return std::nullopt;
    if (const StoredBook* holder = catalog.inventory.find(book.isbn, book.variant))
        return holder->id == book.id ? std::nullopt : std::optional(IsbnTaken{holder->id});
    auto others = catalog.inventory.with_isbn(book.isbn);
    std::erase(others, catalog.inventory.find(book.id));
    return others.size() < variants_max ? std::nullopt : std::optional(IsbnTaken{others.front()->id, true});
}

/// A book with some members replaced.
struct Edited {
    Book book;                        ///< has the description only if that is new
    std::vector<std::string> changed; ///< the members that differ
};

template <typename Values>
Edited edited(const StoredBook& stored, const record::Patch<Values>& patch) {
    const Book before = stored.book();
    Edited edit{before, {}};
    patch.apply_to(edit.book);
    edit.book.id = stored.id;
    std::string description = std::exchange(edit.book.description, {});
    edit.changed = record::differences(before, edit.book);
    if (patch.has("description") && description_hash(description) != stored.description_hash) {
        edit.book.description = std::move(description);
        edit.changed.emplace_back("description");
    }
    return edit;
}

/// `moves`: the entry gets a delta, which may be 0.
void publish_edit(Catalog& catalog, const StoredBook& stored, Edited edit, bool moves, Entry entry) {
    entry.type = entry_type::stock_changed;
    if (moves) entry.stock = {{stored.id, edit.book.stock - stored.stock}};
    entry.changed = std::move(edit.changed);
    std::erase(entry.changed, "stock");
    if (!entry.changed.empty() || !moves) {
        entry.type = entry_type::book_changed;
        entry.book = std::move(edit.book);
    }
    publish(catalog, entry);
}

void publish_addition(Catalog& catalog, Book book, Entry entry) {
    entry.type = entry_type::book_added;
    entry.stock = {{book.id, book.stock}};
    entry.book = std::move(book);
    publish(catalog, entry);
}

/// `valid`: the amounts of `patch` are within their limits, so that their sum cannot overflow.
CatalogOutcome edit_book(Catalog& catalog, ItemId item, const record::Patch<BookEdit>& patch, bool valid,
                         const ChangeTerms& terms, Entry entry) {
    const StoredBook* book = catalog.inventory.find(item);
    if (book == nullptr) return UnknownItem{item};
    if (terms.expected && std::ranges::find(*terms.expected, book->change_number) == terms.expected->end())
        return ConditionFailed{book->change_number};
    if (patch.members.empty()) return updated(*book);
    if (!valid) return UpdateRefused{book->book()};
    Edited edit = edited(*book, patch);
    edit.book.stock += patch.values.delta.value_or(0);
    if (record::check(edit.book)) return UpdateRefused{book->book()};
    if (const auto taken = isbn_conflict(catalog, edit.book)) return *taken;
    publish_edit(catalog, *book, std::move(edit), patch.values.delta || patch.has("stock"), std::move(entry));
    return updated(*book);
}

// ---- Stock changes ----

/// The book of a stock change, or the refusal.
std::variant<const StoredBook*, CatalogOutcome> book_of(const Catalog& catalog, const StockChange& change) {
    if (change.isbn.empty()) {
        if (const StoredBook* book = catalog.inventory.find(change.item)) return book;
        return UnknownItem{change.item};
    }
    if (const StoredBook* book = catalog.inventory.find(change.isbn, change.variant)) return book;
    const auto variants =
        change.variant.empty() ? catalog.inventory.with_isbn(change.isbn) : Inventory::Books();
    if (variants.size() == 1) return variants.front();
    return UnknownIsbn{change.isbn, !variants.empty()};
}

// ---- Imports ----

using ImportRow = record::Patch<ImportedBook>;

/// The books that a row may mean: none if it is new, several if it is ambiguous.
Inventory::Books recognise(const Inventory& inventory, const Book& row) {
    if (const StoredBook* book = inventory.find(row.id)) return {book};
    if (!row.isbn.empty()) {
        if (const StoredBook* book = inventory.find(row.isbn, row.variant)) return {book};
        if (row.title.empty() && row.variant.empty()) return inventory.with_isbn(row.isbn); // a price list
    }
    if (row.id != ItemId{} || row.title.empty()) return {};
    // Two different ISBNs are two editions.
    auto books = inventory.with_name(row, false);
    if (books.empty() && row.isbn.empty()) books = inventory.with_name(row, true);
    if (!books.empty()) return books;
    // The file or the shop may not know the authors.
    books = inventory.with_title(row.title);
    if (books.size() > 1 && (!row.authors.empty() || !row.isbn.empty())) return {};
    std::erase_if(books, [&](const StoredBook* stored) {
        const Book book = stored->book();
        return book.variant != row.variant || (!book.isbn.empty() && !row.isbn.empty()) ||
               (!book.authors.empty() && !row.authors.empty());
    });
    return books;
}

/// The decision about one row.
struct RowDecision {
    ImportResult result;
    Edited edit = {}; ///< of a book that is added or updated
};

RowDecision refuse_row(std::string problem, ItemId item = {}) {
    return {{std::string(import_result::refused), item, {}, std::move(problem)}};
}

/// `book` is `row` with the defaults.
RowDecision decide_new(const Catalog& catalog, const ImportBooks& import, const ImportRow& row, Book book) {
    for (const char* needed : {"title", "topic", "cost"})
        if (!row.has(needed) && !import.defaults.has(needed))
            return refuse_row("the shop does not have this book, and a new one needs a " +
                              std::string(needed == std::string_view("cost") ? "price" : needed));
    if (book.id == ItemId{} && catalog.inventory.find(row.values.new_id) == nullptr)
        book.id = row.values.new_id;
    if (book.id == ItemId{}) book.id = catalog.inventory.next_free().value_or(ItemId{});
    if (book.id == ItemId{}) return refuse_row("there is no id above the highest one; give the book an id");
    if (auto problem = record::check(book)) return refuse_row(std::move(*problem));
    if (const auto taken = isbn_conflict(catalog, book)) return refuse_row(taken->refusal().detail);
    return {{std::string(import_result::added), book.id}, {std::move(book), {}}};
}

RowDecision decide_known(const Catalog& catalog, const ImportBooks& import, ImportRow row,
                         const StoredBook& book) {
    if (!import.update_stock) std::erase(row.members, "stock");
    Edited edit = edited(book, row);
    const auto differs = [&](std::string_view name) { return std::ranges::count(edit.changed, name) > 0; };
    // An id from another system must not turn a book into another one.
    const bool both_have_isbns = book.isbn != 0 && !row.values.isbn.empty();
    const bool same_title = row.has("title") && !differs("title");
    const bool other_book =
        both_have_isbns ? differs("isbn") && !same_title : differs("title") && !import.update;
    if (row.values.id == book.id && other_book)
        return refuse_row("the shop has another book with the id " + std::to_string(number(book.id)),
                          book.id);
    ImportResult result{std::string(edit.changed.empty() ? import_result::same : import_result::differs),
                        book.id, edit.changed};
    if (!import.update) {
        std::erase_if(row.members, [](const std::string& name) { return name != "stock"; });
        edit = edited(book, row);
    }
    if (edit.changed.empty()) return {std::move(result)};
    if (auto problem = record::check(edit.book)) return refuse_row(std::move(*problem), book.id);
    if (const auto taken = isbn_conflict(catalog, edit.book))
        return refuse_row(taken->refusal().detail, book.id);
    return {{std::string(import_result::updated), book.id, edit.changed}, std::move(edit)};
}

RowDecision decide_row(const Catalog& catalog, const ImportBooks& import, const ImportRow& row) {
    // Defaults help to recognise a book, so that a repetition finds what the first import has added.
    Book book;
    import.defaults.apply_to(book);
    row.apply_to(book);
    book.id = row.values.id;
    const auto books = recognise(catalog.inventory, book);
    if (books.empty()) return decide_new(catalog, import, row, std::move(book));
    if (books.size() == 1) return decide_known(catalog, import, row, *books.front());
    return refuse_row("this may be item " + std::to_string(number(books[0]->id)) + " or item " +
                      std::to_string(number(books[1]->id)) + "; give its id, or its ISBN and variant");
}

} // namespace

CatalogOutcome change(Catalog& catalog, const Update& update, Entry entry) {
    record::Patch<BookEdit> patch;
    patch.values.delta = update.delta;
    patch.values.cost = update.cost.value_or(0);
    if (update.delta) patch.members.emplace_back("delta");
    if (update.cost) patch.members.emplace_back("cost");
    return edit_book(catalog, update.item, patch, !record::check(update), update.terms, std::move(entry));
}

CatalogOutcome change(Catalog& catalog, const EditBook& edit, Entry entry) {
    if (record::check(edit)) return InvalidCommand{};
    return edit_book(catalog, edit.item, edit.patch, true, edit.terms, std::move(entry));
}

CatalogOutcome change(Catalog& catalog, const AddBook& add, Entry entry) {
    Book book = add.book;
    if (number(book.id) == 0) {
        const auto free = catalog.inventory.next_free();
        if (!free) return IdTaken{};
        book.id = *free;
    }
    if (record::check(book)) return InvalidCommand{};
    if (catalog.inventory.find(book.id) != nullptr) return IdTaken{};
    if (const auto taken = isbn_conflict(catalog, book)) return *taken;
    publish_addition(catalog, book, std::move(entry));
    return updated(*catalog.inventory.find(book.id));
}

CatalogOutcome change(Catalog& catalog, const ChangeStock& command, Entry entry) {
    if (record::check(command)) return InvalidCommand{};
    Inventory::Books books; // each once, in the order of the changes
    std::map<ItemId, std::int64_t> stocks;
    for (const StockChange& one : command.changes) {
        auto found = book_of(catalog, one);
        if (auto* refusal = std::get_if<CatalogOutcome>(&found)) return std::move(*refusal);
        const StoredBook* book = std::get<const StoredBook*>(found);
        const auto [stock, is_first] = stocks.try_emplace(book->id, book->stock);
        if (is_first) books.push_back(book);
        // Reserved copies and those of open orders stand on the shelf, too.
        stock->second = one.counted
                            ? *one.counted - book->reserved - catalog.holdings.ordered_copies(book->id)
                            : stock->second + one.delta.value_or(0);
    }
    StockShort shortages;
    for (const StoredBook* book : books) {
        const std::int64_t stock = stocks.at(book->id);
        if (stock > amount_max) return UpdateRefused{book->book()};
        if (stock < 0) shortages.items.push_back({book->id, book->stock});
        entry.stock.push_back({book->id, stock - book->stock});
    }
    if (!shortages.items.empty()) return shortages;
    entry.type = entry_type::stock_changed;
    entry.reason = command.reason;
    entry.of_several = true;
    publish(catalog, entry);
    return outcome_of(catalog, entry);
}

CatalogOutcome change(Catalog& catalog, const ImportBooks& import, Entry entry) {
    if (record::check(import)) return InvalidCommand{};
    // A catalog that takes these entries over does not know the key, and recognises the books instead.
    entry.key.clear();
    entry.request = 0;
    Imported imported;
    for (const ImportRow& row : import.books) {
        auto [result, edit] = decide_row(catalog, import, row);
        if (result.result == import_result::added) {
            publish_addition(catalog, std::move(edit.book), entry);
        } else if (result.result == import_result::updated) {
            const StoredBook& book = *catalog.inventory.find(result.item);
            const bool moves = edit.book.stock != book.stock;
            publish_edit(catalog, book, std::move(edit), moves, entry);
        }
        imported.results.push_back(std::move(result));
    }
    return imported;
}

CatalogOutcome preview(const Catalog& catalog, const ImportBooks& import) {
    if (!catalog.is_open() || catalog.may_be_outdated()) return NotReady{};
    if (record::check(import)) return InvalidCommand{};
    Imported imported;
    for (const ImportRow& row : import.books) {
        ImportResult& result = imported.results.emplace_back(decide_row(catalog, import, row).result);
        if (result.result == import_result::added) result.item = {};
    }
    return imported;
}

CatalogOutcome outcome_of(const Catalog& catalog, const Entry& entry) {
    if (entry.subject() == Subject::settings) return outcome_of_settings(entry);
    StockChanged changed;
    for (const ItemId item : entry.items()) {
        const StoredBook* book = catalog.inventory.find(item);
        if (book == nullptr) return UnknownItem{item};
        if (!entry.of_several) return updated(*book);
        changed.books.push_back(book->book());
    }
    return changed;
}

} // namespace bookstore::shop
