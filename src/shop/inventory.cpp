#include "shop/inventory.hpp"

#include <algorithm>
#include <limits>
#include <tuple>
#include <unordered_set>
#include <utility>

#include <bookstore/base/error.hpp>
#include <bookstore/base/mutant.hpp>

#include "shop/rows.hpp"

namespace bookstore::shop {

auto Inventory::row_of(const StockRecord& record) {
    const Book& book = record.book;
    return std::tuple(static_cast<std::int64_t>(number(book.id)), std::string_view(book.title),
                      std::string_view(book.topic), book.cost, book.stock, record.sold, record.received,
                      static_cast<std::int64_t>(book.change_number));
}

const Book* Inventory::find(ItemId item) const {
    const auto found = records_.find(number(item));
    return found == records_.end() ? nullptr : &found->second.book;
}

std::int64_t Inventory::sold(ItemId item) const {
    const auto found = records_.find(number(item));
    return found == records_.end() ? 0 : found->second.sold;
}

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

const Book& Inventory::add(Book book) {
    StockRecord added;
    added.book = std::move(book);
    added.book.change_number = ++last_change_;
    added.received = added.book.stock;
    StockRecord& inserted = insert(std::move(added));
    note_change(inserted);
    return inserted.book;
}

void Inventory::sell(ItemId item, std::int64_t copies) {
    StockRecord& from = record(item);
    INVARIANT(copies > 0 && from.book.stock >= copies);
    from.book.stock -= copies;
    from.sold += copies;
    update_number_and_digest(from);
}

void Inventory::change(ItemId item, std::int64_t delta, std::int64_t cost) {
    StockRecord& of = record(item);
    of.book.stock += delta;
    of.received += delta;
    of.book.cost = cost;
    INVARIANT(!problem_with(of.book));
    update_number_and_digest(of);
}

void Inventory::renumber_changes(std::uint64_t last_known, std::uint64_t next) {
    last_change_ = std::max(last_change_, next - 1);
    std::vector<StockRecord*> uncertain;
    for (auto& [id, record] : records_)
        if (record.book.change_number > last_known) uncertain.push_back(&record);
    std::ranges::sort(uncertain, {}, [](const StockRecord* record) { return record->book.change_number; });
    for (StockRecord* record : uncertain)
        update_number_and_digest(*record);
}

void Inventory::load(const base::Row& row) {
    RowReader in(catalog_tables[books_table], row);
    StockRecord loaded;
    loaded.book.id = ItemId{in.number()};
    if (find(loaded.book.id) != nullptr) in.reject("is a duplicate");
    loaded.book.title = in.text();
    loaded.book.topic = in.text();
    loaded.book.cost = in.integer();
    loaded.book.stock = in.integer();
    if (problem_with(loaded.book)) in.reject("or another column is invalid");
    loaded.sold = in.integer(0, std::numeric_limits<std::int64_t>::max() - amount_max);
    loaded.received = in.integer();
    if (loaded.received != loaded.book.stock + loaded.sold) in.reject("is not stock + sold");
    loaded.book.change_number = static_cast<std::uint64_t>(in.integer(1, change_number_max));
    last_change_ = std::max(last_change_, loaded.book.change_number);
    insert(std::move(loaded));
}

void Inventory::take_changes(base::RowChanges& into) {
    for (StockRecord* record : changed_) {
        record->changed = false;
        into.put(books_table, row_of(*record));
    }
    changed_.clear();
}

std::uint64_t Inventory::recompute_digest() const {
    base::RowHasher hasher;
    std::uint64_t sum = 0;
    for (const auto& [id, record] : records_)
        sum += hasher(books_table, row_of(record));
    return sum;
}

void Inventory::check_invariants() const {
    std::size_t in_topics = 0;
    for (const auto& [topic, books] : topics_) {
        INVARIANT(!books.empty());
        in_topics += books.size();
        for (const auto& [item, book] : books)
            INVARIANT(book == find(item) && book->topic == topic);
    }
    INVARIANT(in_topics == records_.size());
    INVARIANT(all_.size() == records_.size());
    for (const auto& [item, book] : all_)
        INVARIANT(book == find(item));

    std::unordered_set<std::uint64_t> change_numbers;
    for (const auto& [id, record] : records_) {
        INVARIANT(number(record.book.id) == id);
        INVARIANT(!problem_with(record.book));
        INVARIANT(record.sold >= 0);
        INVARIANT(record.received == record.book.stock + record.sold);
        INVARIANT(record.book.change_number <= last_change_);
        INVARIANT(change_numbers.insert(record.book.change_number).second);
    }
    INVARIANT(digest_ == recompute_digest());
}

Inventory::StockRecord& Inventory::record(ItemId item) {
    const auto found = records_.find(number(item));
    INVARIANT(found != records_.end());
    return found->second;
}

Inventory::StockRecord& Inventory::insert(StockRecord record) {
    record.hash = hasher_(books_table, row_of(record));
    digest_ += record.hash;
    const ItemId item = record.book.id;
    const auto [it, inserted] = records_.emplace(number(item), std::move(record));
    INVARIANT(inserted);
    const Book& book = it->second.book;
    // Ids usually rise, so inserting at the end is cheap.
    all_.emplace_hint(all_.end(), item, &book);
    ById& topic = topics_[book.topic];
    topic.emplace_hint(topic.end(), item, &book);
    if (observer_ != nullptr) observer_->book_added(book);
    return it->second;
}

void Inventory::update_number_and_digest(StockRecord& record) {
    record.book.change_number = ++last_change_;
    note_change(record);
    if (MUTANT("forgets-digest")) return;
    digest_ -= record.hash;
    record.hash = hasher_(books_table, row_of(record));
    digest_ += record.hash;
}

void Inventory::note_change(StockRecord& record) {
    if (std::exchange(record.changed, true)) return;
    changed_.push_back(&record);
}

} // namespace bookstore::shop
