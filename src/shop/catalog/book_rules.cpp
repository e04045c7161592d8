// The effects of the commands that add and correct books, and that change their stock.

#include <algorithm>
#include <map>
#include <utility>

#include "shop/catalog/book_edits.hpp"

namespace bookstore::shop {

std::optional<IsbnTaken> isbn_conflict(const Catalog& catalog, const Book& book) {
    if (const StoredBook* holder = catalog.inventory.with_sku(book.sku);
        holder != nullptr && holder->id != book.id)
        return IsbnTaken{.item = holder->id, .sku = true};
    if (book.isbn.empty()) return std::nullopt;
    if (const StoredBook* holder = catalog.inventory.find(book.isbn, edition_of(book)))
        return holder->id == book.id ? std::nullopt : std::optional(IsbnTaken{holder->id});
    auto others = catalog.inventory.with_isbn(book.isbn);
    std::erase(others, catalog.inventory.find(book.id));
    return places_taken(catalog, others) < variants_max ? std::nullopt
                                                        : std::optional(IsbnTaken{others.front()->id, true});
}

void publish_edit(Catalog& catalog, const StoredBook& stored, Edited edit, bool moves, Entry entry) {
    entry.type = entry_type::stock_changed;
    if (moves) set_stock(entry, stored, edit.book.stock, entry.import && !entry.count);
    if (const auto& mark = entry.import; mark && moves && parse_purpose(mark->purpose) == Purpose::delivery)
        note_delivery(catalog, entry, {stored.id, edit.book.stock - stored.stock},
                      mark->replaces != EntryNumber{} ? mark->replaces : mark->id);
    edit.book.stock = std::max<std::int64_t>(edit.book.stock, 0);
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

namespace {

/// Returns the purchase that a book's edit implies: the copies that it adds, with their price.
std::optional<PurchasedCopies> purchase_in(const Catalog& catalog, ItemId item, const BookEdit& given) {
    if (given.revalue && given.purchase_price == 0 &&
        catalog.rules_level() >= 15) // revalues the copies as free
        return PurchasedCopies{item, 0, 0, LineTotal()};
    if (given.revalue || given.delta <= 0 || (!given.purchase_price && !given.purchase_total))
        return std::nullopt;
    return purchase_of(catalog, {item, given.delta.value_or(0)}, given.purchase_price.value_or(0),
                       given.purchase_total);
}

/// `valid`: the amounts of `patch` are within their limits, so that their sum cannot overflow.
CatalogOutcome edit_book(Catalog& catalog, ItemId item, record::Patch<BookEdit> patch, bool valid,
                         const ChangeTerms& terms, Entry entry) {
    const StoredBook* book = catalog.inventory.find(item);
    if (book == nullptr) return UnknownItem{item};
    if (terms.expected && std::ranges::find(*terms.expected, book->change_number) == terms.expected->end())
        return ConditionFailed{book->change_number};
    if (patch.members.empty()) return updated(*book);
    if (!valid) return UpdateRefused{book->book()};
    const auto bought = purchase_in(catalog, item, patch.values);
    if (bought && bought->line) {
        std::erase(patch.members, "purchase_price");
        patch.values.purchase_price = bought->price;
        if (!bought->is_free()) patch.members.emplace_back("purchase_price");
    } else if (patch.values.purchase_price == 0 && catalog.rules_level() >= 15) {
        patch.values.purchase_price.reset();
    }
    Edited edit = edited(*book, patch);
    if (patch.has("stock")) edit.book.stock = stock_set_to(catalog, *book, edit.book.stock, false);
    edit.book.stock += patch.values.delta.value_or(0);
    const Book& wanted = edit.book;
    if (wanted.untracked && (wanted.stock != 0 || wanted.orderable + wanted.minimum + wanted.on_order > 0))
        return Refused{book->untracked ? Refused::Reason::untracked : Refused::Reason::has_stock};
    if (!book->untracked && wanted.untracked && (book->stock > 0 || untracks_orders(catalog, *book, wanted)))
        return Refused{Refused::Reason::has_stock};
    if (record::check(edit.book)) return UpdateRefused{book->book()};
    if (const auto taken = isbn_conflict(catalog, edit.book)) return *taken;
    const bool uses_price = bought || patch.values.revalue || edit.changes("purchase_price");
    if (uses_price && is_implausible(catalog, patch.values.purchase_price.value_or(0), wanted.cost))
        if (auto asked = question_of_price(terms)) return std::move(*asked);

    if (patch.has("stock") && catalog.rules_level() >= 11) entry.count = Count{{item}};
    if (patch.values.revalue)
        entry.purchase = Purchasing{.lines = bought ? std::vector{*bought} : std::vector<PurchasedCopies>(),
                                    .revalues = true};
    else if (bought)
        entry.purchase = Purchasing{{*bought}};
    publish_edit(catalog, *book, std::move(edit), patch.values.delta || patch.has("stock"), std::move(entry));
    return updated(*book);
}

// ---- Stock changes ----

/// The book of a stock change, or the refusal.
std::variant<const StoredBook*, CatalogOutcome> book_of(const Catalog& catalog, const StockChange& change) {
    if (!change.sku.empty()) {
        if (const StoredBook* book = catalog.inventory.with_sku(change.sku)) return book;
        return UnknownIsbn{"", false, change.sku};
    }
    if (change.isbn.empty()) {
        if (const StoredBook* book = catalog.inventory.find(change.item)) return book;
        return UnknownItem{change.item};
    }
    if (const StoredBook* book = catalog.inventory.find(change.isbn, change.variant)) return book;
    if (!change.variant.empty()) return UnknownIsbn{change.isbn, false};
    std::vector<Book> editions;
    for (const StoredBook* book : catalog.inventory.with_isbn(change.isbn))
        editions.push_back(book->book());
    if (const auto usual = usual_edition(editions);
        usual && (catalog.rules_level() >= 11 || editions.size() == 1))
        return catalog.inventory.find(*usual);
    return UnknownIsbn{change.isbn, !editions.empty()};
}

/// Returns the purchase that `change` implies, or nothing if its copies have no price. `entry` holds the
/// purchases of the command's earlier changes.
std::optional<PurchasedCopies> purchase_in(const Catalog& catalog, const Entry& entry, const StoredBook& book,
                                           const StockChange& change, bool is_delivery) {
    const StockDelta copies{book.id, change.delta.value_or(0)};
    if (!change.purchase_discount.empty())
        return purchase_of(catalog, copies,
                           price_after_discount(catalog, book.book(), change.purchase_discount));
    if (change.purchase_price || change.purchase_total)
        return purchase_of(catalog, copies, change.purchase_price.value_or(0), change.purchase_total);
    if (!is_delivery || copies.delta <= 0) return std::nullopt;

    std::optional<std::int64_t> last = book.book().purchase_price;
    for (const PurchasedCopies& earlier : entry.purchased())
        if (earlier.item == book.id && !earlier.is_free()) last = earlier.price;
    return last.transform([&](std::int64_t price) { return PurchasedCopies{book.id, copies.delta, price}; });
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
    if (is_implausible(catalog, book.purchase_price.value_or(0), book.cost))
        if (auto asked = question_of_price(add.terms)) return std::move(*asked);

    if (book.purchase_price == 0 && catalog.rules_level() >= 15) {
        book.purchase_price.reset();
        if (book.stock > 0) entry.purchase = Purchasing{{purchase_of(catalog, {book.id, book.stock}, 0)}};
    }
    publish_addition(catalog, book, std::move(entry));
    return updated(*catalog.inventory.find(book.id));
}

CatalogOutcome change(Catalog& catalog, const ChangeStock& command, Entry entry) {
    if (record::check(command)) return InvalidCommand{};
    if (command.take_from_orders && catalog.rules_level() < 12) return NotReady{};
    Inventory::Books books; // each once, in the order of the changes
    std::map<ItemId, std::int64_t> stocks;
    CountOutdated outdated;
    bool doubts_price = false;
    for (const StockChange& one : command.changes) {
        auto found = book_of(catalog, one);
        if (auto* refusal = std::get_if<CatalogOutcome>(&found)) return std::move(*refusal);
        const StoredBook* book = std::get<const StoredBook*>(found);
        if (book->untracked) return Refused{Refused::Reason::untracked};
        if (one.version.value_or(book->change_number) != book->change_number &&
            std::ranges::count(outdated.items, book->id) == 0)
            outdated.items.push_back(book->id);
        const auto [stock, is_first] = stocks.try_emplace(book->id, book->stock);
        if (is_first) books.push_back(book);
        if (const auto bought = purchase_in(catalog, entry, *book, one, command.delivery)) {
            (entry.purchase ? *entry.purchase : entry.purchase.emplace()).lines.push_back(*bought);
            doubts_price |= (one.purchase_price || one.purchase_total) &&
                            is_implausible(catalog, bought->price, book->cost);
        }
        if (one.counted && catalog.rules_level() >= 11)
            (entry.count ? *entry.count : entry.count.emplace()).items.push_back(book->id);
        stock->second =
            one.counted ? *one.counted - held_copies(catalog, *book) : stock->second + one.delta.value_or(0);
    }
    if (!outdated.items.empty()) return outdated;
    StockShort shortages;
    for (const StoredBook* book : books) {
        const std::int64_t stock = stocks.at(book->id);
        if (stock > amount_max) return UpdateRefused{book->book()};
        if (stock < (command.take_from_orders ? -copies_in_orders(catalog, book->id) : 0))
            shortages.items.push_back({book->id, book->stock});
        set_stock(entry, *book, stock, false);
        if (command.delivery && stock > book->stock)
            note_delivery(catalog, entry, {book->id, stock - book->stock});
    }
    if (!shortages.items.empty()) return shortages;
    if (doubts_price)
        if (auto asked = question_of_price(command.terms)) return std::move(*asked);

    entry.type = entry_type::stock_changed;
    entry.reason = command.reason;
    entry.of_several = true;
    publish(catalog, entry);
    return outcome_of(catalog, entry);
}

CatalogOutcome outcome_of(const Catalog& catalog, const Entry& entry) {
    if (entry.subject() == Subject::settings) return outcome_of_settings(entry);
    if (entry.subject() == Subject::money) {
        const CardChange cards = entry.gift_cards.value_or(CardChange());
        return MoneyBooked{entry.number, cards.without_hashes(), cards.payments};
    }
    if (entry.type == entry_type::supplier_returned) return ReturnedToSupplier{entry.number};
    if (entry.import) return Imported{{}, true, entry.import->id};
    StockChanged changed;
    for (const ItemId item : entry.items()) {
        const StoredBook* book = catalog.inventory.find(item);
        if (book == nullptr) return UnknownItem{item};
        if (!entry.of_several) return updated(*book);
        changed.books.push_back(book->shown());
    }
    return changed;
}

} // namespace bookstore::shop
