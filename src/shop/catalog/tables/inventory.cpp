#include "shop/catalog/tables/inventory.hpp"

#include <algorithm>
#include <charconv>
#include <stdexcept>
#include <utility>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/base/text.hpp>

namespace bookstore::shop {
namespace {

constexpr int variant_bits = 20; ///< the 13 digits of an ISBN take the other 44
constexpr int authors_bits = 24; ///< the hash of a title takes the other 40

std::string authors_and_variant(const Book& book) {
    std::string text = book.variant;
    for (const std::string& author : book.authors)
        (text += '\n') += author;
    return base::lower_ascii(text);
}

std::uint64_t isbn_key(std::string_view isbn, std::string_view variant) {
    std::uint64_t digits = 0;
    std::from_chars(isbn.data(), isbn.data() + isbn.size(), digits);
    return digits << variant_bits | base::hash64(variant) >> (64 - variant_bits);
}

std::uint64_t title_key(std::string_view title) {
    return base::hash64(base::lower_ascii(title)) << authors_bits;
}

std::uint64_t name_key(const Book& book, bool has_isbn) {
    const std::uint64_t rest = base::hash64(authors_and_variant(book)) << 1 | (has_isbn ? 1u : 0u);
    return title_key(book.title) | rest % (std::uint64_t{1} << authors_bits);
}

/// For a change of a book's copies alone.
void raise_version(StoredBook& book, ShopRow& shop) {
    if (shop.level_12 && book.details_version == 0) book.details_version = book.change_number;
    book.change_number = ++shop.changes;
}

} // namespace

Inventory::Inventory(record::Tables& tables, ShopRow& shop, InventoryObserver* observer)
    : shop_(shop),
      observer_(observer),
      books_(tables, {books_table, "books"},
             [this](const StoredBook& stored) {
                 const Book book = stored.book();
                 if (const auto problem = record::check(book)) throw std::runtime_error(*problem);
                 index(stored, book);
                 shop_.changes = std::max(shop_.changes, book.change_number);
             }),
      descriptions_(tables, {descriptions_table, "descriptions", 7}, &shop.descriptions_digest) {}

Inventory::Books Inventory::books_after(const ById& books, ItemId after, std::size_t limit) {
    Books page;
    for (auto it = books.upper_bound(after); it != books.end() && page.size() < limit; ++it)
        page.push_back(*it);
    return page;
}

Inventory::Books Inventory::books_at(const ByKey& index, std::uint64_t key, int free_bits,
                                     std::size_t limit) const {
    Books found;
    for (auto it = index.lower_bound({key >> free_bits << free_bits, ItemId{}});
         it != index.end() && it->first >> free_bits == key >> free_bits && found.size() < limit; ++it)
        found.push_back(find(it->second));
    return found;
}

Inventory::Books Inventory::page(std::optional<std::string_view> topic, ItemId after,
                                 std::size_t limit) const {
    if (!topic) return books_after(listed_, after, limit);
    const auto found = topics_.find(*topic);
    return found == topics_.end() ? Books() : books_after(found->second, after, limit);
}

Inventory::Books Inventory::all(ItemId after, std::size_t limit) const {
    Books both;
    std::ranges::merge(books_after(listed_, after, limit), unlisted(after, limit), std::back_inserter(both),
                       {}, &StoredBook::id, &StoredBook::id);
    both.resize(std::min(both.size(), limit));
    return both;
}

Inventory::Books Inventory::with_isbn(std::string_view isbn) const {
    Books books = books_at(by_isbn_, isbn_key(isbn, ""), variant_bits, SIZE_MAX);
    std::ranges::sort(books, {}, &StoredBook::id);
    return books;
}

const StoredBook* Inventory::find(std::string_view isbn, std::string_view edition) const {
    for (const StoredBook* book : books_at(by_isbn_, isbn_key(isbn, edition), 0, SIZE_MAX))
        if (edition_of(book->book()) == edition) return book;
    return nullptr;
}

const StoredBook* Inventory::with_sku(std::string_view sku) const {
    const std::string key = spelling_key(sku);
    for (const StoredBook* book : books_at(by_sku_, base::hash64(key), 0, SIZE_MAX))
        if (spelling_key(book->book().sku) == key) return book;
    return nullptr;
}

Inventory::Books Inventory::with_spelling(std::string_view title) const {
    const std::string key = title_spelling(title);
    Books books = with_title(key);
    for (const StoredBook* book : books_at(by_spelling_, base::hash64(key), 0, namesakes_max - books.size()))
        if (title_spelling(book->title) == key) books.push_back(book);
    return books;
}

Inventory::Books Inventory::with_title(std::string_view title, std::size_t limit) const {
    Books books = books_at(by_name_, title_key(title), authors_bits, limit);
    std::erase_if(books, [&](const StoredBook* found) {
        return base::lower_ascii(found->title) != base::lower_ascii(title);
    });
    return books;
}

Inventory::Books Inventory::with_name(const Book& book, bool has_isbn) const {
    Books books = books_at(by_name_, name_key(book, has_isbn), 0, namesakes_max);
    std::erase_if(books, [&](const StoredBook* found) {
        return base::lower_ascii(found->title) != base::lower_ascii(book.title) ||
               authors_and_variant(found->book()) != authors_and_variant(book);
    });
    return books;
}

Inventory::Books Inventory::variants_of(const Book& book) const {
    constexpr std::size_t examined_max = 200, shown_max = 12;
    Books found = book.isbn.empty() ? Books() : with_isbn(book.isbn);
    for (const StoredBook* namesake : with_title(book.title, examined_max)) {
        const Book other = namesake->book();
        // Without authors, a common title alone may be chance.
        if (other.authors == book.authors &&
            (!book.authors.empty() || edition_of(other) != edition_of(book)) &&
            std::ranges::count(found, namesake) == 0)
            found.push_back(namesake);
    }
    std::erase_if(found, [&](const StoredBook* one) { return one->unlisted || one->id == book.id; });
    found.resize(std::min(found.size(), shown_max));
    std::ranges::sort(found, {}, &StoredBook::id);
    return found;
}

std::vector<ItemId> Inventory::listed_ids(std::size_t skipped, std::size_t limit) const {
    std::vector<ItemId> ids;
    if (skipped >= listed_.size()) return ids;
    for (auto it = std::next(listed_.begin(), static_cast<std::ptrdiff_t>(skipped));
         it != listed_.end() && ids.size() < limit; ++it)
        ids.push_back((*it)->id);
    return ids;
}

std::vector<std::string_view> Inventory::topics(std::string_view after, std::size_t limit) const {
    std::vector<std::string_view> names;
    for (auto it = topics_.upper_bound(after); it != topics_.end() && names.size() < limit; ++it)
        names.push_back(it->first);
    return names;
}

std::optional<ItemId> Inventory::next_free() const {
    std::uint64_t highest = 0;
    for (const ById* books : {&listed_, &unlisted_})
        if (!books->empty()) highest = std::max(highest, number((*books->rbegin())->id));
    if (highest == item_number_max) return std::nullopt;
    return ItemId{highest + 1};
}

const StoredBook& Inventory::put(const Book& book, bool described) {
    const StoredBook* old = find(book.id);
    StoredBook next = StoredBook::of(book);
    const auto indexed = [](const StoredBook& b) {
        return std::tie(b.title, b.topic, b.isbn, b.details, b.unlisted);
    };
    const bool reindex = old == nullptr || indexed(*old) != indexed(next);
    const std::int64_t former_cost = old == nullptr ? 0 : old->cost;
    if (old != nullptr) {
        if (reindex) leave_indexes(*old);
        next.sold = old->sold;
        next.reserved = old->reserved;
        next.waiting = old->waiting;
        next.description_hash = old->description_hash;
        next.description_key = old->description_key;
    }
    next.change_number = ++shop_.changes;
    if (const auto hash = description_hash(book.description); described && hash != next.description_hash) {
        next.description_hash = hash;
        next.description_key = hash == 0 ? 0 : next.change_number;
        if (hash != 0) descriptions_.put({next.description_key, book.description});
    }
    next.received = next.stock + next.sold + next.reserved;
    const StoredBook& stored = books_.put(std::move(next));
    if (reindex)
        index(stored, book);
    else if (observer_ != nullptr && stored.cost != former_cost)
        observer_->cost_changed(stored, former_cost);
    return stored;
}

const StoredBook& Inventory::move(ItemId item, std::int64_t delta, bool sale) {
    return books_.change(item, [&](StoredBook& book) {
        book.stock += delta;
        sale ? book.sold -= delta : book.received += delta;
        INVARIANT(book.stock >= 0 && book.stock <= amount_max && book.sold >= 0);
        raise_version(book, shop_);
    });
}

void Inventory::hold(ItemId item, std::int64_t copies) {
    if (find(item) == nullptr) return;
    books_.change(item, [&](StoredBook& book) {
        const std::int64_t moved = std::clamp(copies, -book.reserved, book.sold);
        book.sold -= moved;
        book.reserved += moved;
        raise_version(book, shop_);
    });
}

void Inventory::note_queue(ItemId item, std::int64_t waiting, std::int64_t orderable_delta) {
    const StoredBook* known = find(item);
    if (known == nullptr || (known->waiting == waiting && orderable_delta == 0)) return;
    books_.change(item, [&](StoredBook& book) {
        book.waiting = waiting;
        book.orderable += std::clamp(orderable_delta, -book.orderable, room_for_orderable(book));
        raise_version(book, shop_);
    });
}

void Inventory::set_on_order(ItemId item, std::int64_t copies) {
    books_.change(item, [&](StoredBook& book) { book.on_order = copies; });
}

void Inventory::renumber_changes(std::uint64_t last_known, std::uint64_t next) {
    shop_.changes = std::max(shop_.changes, next - 1);
    Books uncertain;
    for (const StoredBook& book : books_.rows())
        if (book.change_number > last_known) uncertain.push_back(&book);
    std::ranges::sort(uncertain, {}, &StoredBook::change_number);
    for (const StoredBook* book : uncertain)
        move(book->id, 0, false);
}

void Inventory::index(const StoredBook& stored, const Book& book) {
    const auto add_to = [&](ById& books) { books.insert(books.end(), &stored); }; // ids usually rise
    add_to(stored.unlisted ? unlisted_ : listed_);
    if (!stored.unlisted) add_to(topics_[book.topic]);
    if (!book.isbn.empty()) by_isbn_.emplace(isbn_key(book.isbn, edition_of(book)), book.id);
    if (!book.sku.empty()) by_sku_.emplace(base::hash64(spelling_key(book.sku)), book.id);
    if (const std::string key = title_spelling(book.title); key != base::lower_ascii(book.title))
        by_spelling_.emplace(base::hash64(key), book.id);
    by_name_.emplace(name_key(book, !book.isbn.empty()), book.id);
    if (observer_ != nullptr) observer_->book_added(stored);
}

void Inventory::leave_indexes(const StoredBook& stored) {
    const Book book = stored.book();
    (stored.unlisted ? unlisted_ : listed_).erase(book.id);
    if (!stored.unlisted) {
        const auto topic = topics_.find(book.topic);
        topic->second.erase(book.id);
        if (topic->second.empty()) topics_.erase(topic);
    }
    by_isbn_.erase(std::pair(isbn_key(book.isbn, edition_of(book)), book.id));
    by_sku_.erase(std::pair(base::hash64(spelling_key(book.sku)), book.id));
    by_spelling_.erase(std::pair(base::hash64(title_spelling(book.title)), book.id));
    by_name_.erase(std::pair(name_key(book, !book.isbn.empty()), book.id));
    if (observer_ != nullptr) observer_->book_removed(stored);
}

void Inventory::check_invariants() const {
    std::size_t in_topics = 0, with_isbns = 0;
    for (const auto& [topic, books] : topics_) {
        INVARIANT(!books.empty());
        in_topics += books.size();
        for (const StoredBook* book : books)
            INVARIANT(book == find(book->id) && book->topic == topic && !book->unlisted);
    }
    INVARIANT(in_topics == listed_.size());
    INVARIANT(listed_.size() + unlisted_.size() == size() && by_name_.size() == size());

    for (const StoredBook& stored : books_.rows()) {
        const Book book = stored.book();
        INVARIANT(!record::check(stored) && !record::check(book) && book.change_number <= shop_.changes);
        const ById& by_id = stored.unlisted ? unlisted_ : listed_;
        INVARIANT(by_id.contains(book.id) && *by_id.find(book.id) == &stored);
        INVARIANT(by_name_.contains(std::pair(name_key(book, !book.isbn.empty()), book.id)));
        INVARIANT(book.sku.empty() || with_sku(book.sku) != nullptr);
        if (book.isbn.empty()) continue;
        INVARIANT(by_isbn_.contains(std::pair(isbn_key(book.isbn, edition_of(book)), book.id)));
        ++with_isbns;
    }
    INVARIANT(with_isbns == by_isbn_.size());
}

} // namespace bookstore::shop
