#include "shop/inventory.hpp"

#include <algorithm>
#include <unordered_set>
#include <utility>

namespace bookstore::shop {

record::Problem StoredBook::problem() const {
    if (number(id) == 0 || change_number == 0 || change_number > change_number_max)
        return "id or version is out of range";
    return received == stock + sold ? record::Problem() : "received is not stock + sold";
}

Inventory::Inventory(record::Tables& tables, ShopRow& shop, InventoryObserver* observer)
    : shop_(shop),
      observer_(observer),
      books_(tables, {books_table, "books"}, [this](const StoredBook& book) {
          shop_.changes = std::max(shop_.changes, book.change_number);
          index(book);
      }) {}

std::vector<const Book*> Inventory::page(std::optional<std::string_view> topic, ItemId after,
                                         std::size_t limit) const {
    const ById* books = &all_;
    if (topic) {
        const auto found = topics_.find(*topic);
        if (found == topics_.end()) return {};
        books = &found->second;
    }
    std::vector<const Book*> page;
    for (auto it = books->upper_bound(after); it != books->end() && page.size() < limit; ++it)
        page.push_back(it->second);
    return page;
}

std::vector<std::string_view> Inventory::topics(std::string_view after, std::size_t limit) const {
    std::vector<std::string_view> names;
    for (auto it = topics_.upper_bound(after); it != topics_.end() && names.size() < limit; ++it)
        names.push_back(it->first);
    return names;
}

std::optional<ItemId> Inventory::next_free() const {
    const std::uint64_t highest = all_.empty() ? 0 : number(all_.rbegin()->first);
    if (highest == item_number_max) return std::nullopt;
    return ItemId{highest + 1};
}

const Book& Inventory::put(Book book) {
    const StoredBook* old = find(book.id);
    const bool reindex = old == nullptr || old->title != book.title || old->topic != book.topic;
    if (old != nullptr && reindex) leave_indexes(*old);
    const std::int64_t sold = old == nullptr ? 0 : old->sold, received = book.stock + sold;
    book.change_number = ++shop_.changes;
    const Book& stored = books_.put({std::move(book), sold, received});
    if (reindex) index(stored);
    return stored;
}

const Book& Inventory::move(ItemId item, std::int64_t delta, bool sale) {
    return books_.change(item, [&](StoredBook& book) {
        book.stock += delta;
        sale ? book.sold -= delta : book.received += delta;
        INVARIANT(book.stock >= 0 && book.stock <= amount_max && book.sold >= 0);
        book.change_number = ++shop_.changes;
    });
}

void Inventory::renumber_changes(std::uint64_t last_known, std::uint64_t next) {
    shop_.changes = std::max(shop_.changes, next - 1);
    std::vector<const Book*> uncertain;
    for (const Book& book : books_.rows())
        if (book.change_number > last_known) uncertain.push_back(&book);
    std::ranges::sort(uncertain, {}, &Book::change_number);
    for (const Book* book : uncertain)
        move(book->id, 0, false);
}

void Inventory::index(const Book& book) {
    // Ids usually rise, so inserting at the end is cheap.
    all_.emplace_hint(all_.end(), book.id, &book);
    ById& topic = topics_[book.topic];
    topic.emplace_hint(topic.end(), book.id, &book);
    if (observer_ != nullptr) observer_->book_added(book);
}

void Inventory::leave_indexes(const Book& book) {
    const auto topic = topics_.find(book.topic);
    topic->second.erase(book.id);
    if (topic->second.empty()) topics_.erase(topic);
    if (observer_ != nullptr) observer_->book_removed(book);
}

void Inventory::check_invariants() const {
    std::size_t in_topics = 0;
    for (const auto& [topic, books] : topics_) {
        INVARIANT(!books.empty());
        in_topics += books.size();
        for (const auto& [item, book] : books)
            INVARIANT(book == find(item) && book->topic == topic);
    }
    INVARIANT(in_topics == size());
    INVARIANT(all_.size() == size());
    for (const auto& [item, book] : all_)
        INVARIANT(book == find(item));

    std::unordered_set<std::uint64_t> change_numbers;
    for (const StoredBook& book : books_.rows()) {
        INVARIANT(!record::check(book) && book.change_number <= shop_.changes);
        INVARIANT(change_numbers.insert(book.change_number).second);
    }
}

} // namespace bookstore::shop
