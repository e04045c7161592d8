#include "roles/catalog/search/book_index.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <iterator>
#include <utility>

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/text.hpp>

namespace bookstore::roles::catalog {
namespace {

constexpr std::array index_parts{IndexPart::orders, IndexPart::text};

/// The beginning of a title_key(), filled with zeros. It decides most comparisons.
using KeyHead = std::array<char, 16>;

KeyHead head_of(std::string_view key) {
    KeyHead head{};
    key.copy(head.data(), head.size());
    return head;
}

struct TitleEntry {
    KeyHead head;
    const shop::StoredBook* book;

    static TitleEntry of(const shop::StoredBook& book) { return {head_of(title_key(book.title)), &book}; }
};

/// By title_key() and id, like PagePosition.
struct TitleOrder {
    using is_transparent = void;

    bool operator()(const TitleEntry& a, const TitleEntry& b) const {
        if (const int order = std::memcmp(a.head.data(), b.head.data(), a.head.size()); order != 0)
            return order < 0;
        if (a.head.back() == 0 || a.book->title == b.book->title) return a.book->id < b.book->id;
        return position_of(*a.book, Query::Sort::title) < position_of(*b.book, Query::Sort::title);
    }
    bool operator()(const TitleEntry& a, const PagePosition& b) const {
        return position_of(*a.book, Query::Sort::title) < b;
    }
    bool operator()(const PagePosition& a, const TitleEntry& b) const {
        return a < position_of(*b.book, Query::Sort::title);
    }
};

struct PriceEntry {
    std::int64_t cost;
    const shop::StoredBook* book;

    PagePosition position() const { return {static_cast<std::uint64_t>(cost), {}, shop::number(book->id)}; }
};

/// By cost and id, like PagePosition.
struct PriceOrder {
    using is_transparent = void;

    bool operator()(const PriceEntry& a, const PriceEntry& b) const {
        return a.cost != b.cost ? a.cost < b.cost : a.book->id < b.book->id;
    }
    bool operator()(const PriceEntry& a, const PagePosition& b) const { return a.position() < b; }
    bool operator()(const PagePosition& a, const PriceEntry& b) const { return a < b.position(); }
};

} // namespace

std::string title_key(std::string_view title) {
    std::string key;
    key.reserve(title.size());
    bool in_word = false;
    const auto append = [&](char c) {
        if (!in_word && !key.empty()) key += ' ';
        key += c;
        in_word = true;
    };
    for (const char c : base::fold(title, base::Umlauts::as_base_letter)) {
        if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || static_cast<unsigned char>(c) >= 0x80 ||
            (in_word && (c == '+' || c == '#'))) {
            append(c);
        } else if (c == '&') {
            key += key.empty() ? "and" : " and";
            in_word = false;
        } else if (c != '\'' && c != base::character_boundary) {
            in_word = false;
        }
    }
    key.resize(std::min(key.size(), PagePosition::title_bytes_max));
    return key;
}

std::string searched_text(const shop::StoredBook& book) {
    std::string text = book.title;
    if (book.details.empty()) return text + storage::labels_follow + book.topic;
    const shop::Book whole = book.book();
    for (const std::string& author : whole.authors)
        text.append(" ").append(author);
    (text += storage::labels_follow)
        .append(book.topic)
        .append(" ")
        .append(whole.publisher)
        .append(" ")
        .append(whole.variant);
    return text;
}

PagePosition position_of(const shop::StoredBook& book, Query::Sort sort) {
    return {sort == Query::Sort::price ? static_cast<std::uint64_t>(book.cost) : 0,
            sort == Query::Sort::title ? title_key(book.title) : std::string(), shop::number(book.id)};
}

struct BookSet::Orders {
    absl::btree_map<std::uint64_t, const shop::StoredBook*> by_id;
    absl::btree_set<TitleEntry, TitleOrder> by_title;
    absl::btree_set<PriceEntry, PriceOrder> by_price;
};

BookSet::BookSet() : orders_(std::make_unique<Orders>()) {}
BookSet::~BookSet() = default;

void BookSet::add(const shop::StoredBook& book, IndexPart part) {
    if (part == IndexPart::text) return queue(book, true);
    orders_->by_id.emplace_hint(orders_->by_id.end(), shop::number(book.id), &book); // ids usually rise
    orders_->by_title.insert(TitleEntry::of(book));
    orders_->by_price.insert(PriceEntry{book.cost, &book});
}

void BookSet::remove(const shop::StoredBook& book, IndexPart part) {
    if (part == IndexPart::text) return queue(book, false);
    const std::size_t erased = orders_->by_id.erase(shop::number(book.id)) +
                               orders_->by_title.erase(TitleEntry::of(book)) +
                               orders_->by_price.erase(PriceEntry{book.cost, &book});
    INVARIANT(erased == 3);
}

void BookSet::queue(const shop::StoredBook& book, bool adds) {
    constexpr std::size_t queued_max = 10'000;
    queued_.push_back({shop::number(book.id), searched_text(book), adds});
    if (queued_.size() > queued_max) update_text(1);
}

bool BookSet::update_text(std::size_t changes_max) const {
    constexpr std::size_t usual_text_bytes = 128;
    for (std::size_t done = 0; done < changes_max && !queued_.empty();) {
        const TextChange& change = queued_.front();
        done += 1 + change.text.size() / usual_text_bytes;
        change.adds ? text_.add(change.id, change.text) : text_.remove(change.id, change.text);
        queued_.pop_front();
    }
    return !queued_.empty();
}

const storage::TextIndex& BookSet::text() const {
    update_text(SIZE_MAX);
    return text_;
}

void BookSet::change_cost(const shop::StoredBook& book, std::int64_t former) {
    const std::size_t erased = orders_->by_price.erase(PriceEntry{former, &book});
    INVARIANT(erased == 1);
    orders_->by_price.insert(PriceEntry{book.cost, &book});
}

const shop::StoredBook& BookSet::at(std::uint64_t id) const {
    const auto found = orders_->by_id.find(id);
    INVARIANT(found != orders_->by_id.end());
    return *found->second;
}

void BookSet::walk(Query::Sort sort, const PagePosition& after,
                   const std::function<bool(const shop::StoredBook&)>& visit) const {
    const auto each = [&](auto at, const auto& end, const auto book) {
        while (at != end && visit(*std::invoke(book, *at)))
            ++at;
    };
    const Orders& orders = *orders_;
    constexpr auto mapped = &decltype(Orders::by_id)::value_type::second;
    if (sort == Query::Sort::title) {
        each(orders.by_title.upper_bound(after), orders.by_title.end(), &TitleEntry::book);
    } else if (sort == Query::Sort::price) {
        each(orders.by_price.upper_bound(after), orders.by_price.end(), &PriceEntry::book);
    } else if (sort == Query::Sort::newest) {
        const auto end = after.id == 0 ? orders.by_id.end() : orders.by_id.lower_bound(after.id);
        each(std::make_reverse_iterator(end), orders.by_id.rend(), mapped);
    } else {
        each(orders.by_id.upper_bound(after.id), orders.by_id.end(), mapped);
    }
}

void BookIndex::book_added(const shop::StoredBook& book) {
    for (const IndexPart part : index_parts)
        if (covers(part, book.id)) set_of(book).add(book, part);
}

void BookIndex::book_removed(const shop::StoredBook& book) {
    for (const IndexPart part : index_parts)
        if (covers(part, book.id)) set_of(book).remove(book, part);
}

void BookIndex::cost_changed(const shop::StoredBook& book, std::int64_t former) {
    if (covers(IndexPart::orders, book.id)) set_of(book).change_cost(book, former);
}

std::shared_ptr<void> BookIndex::inventory_cleared() {
    built_until_ = {};
    return std::exchange(sets_, std::make_unique<Sets>());
}

bool BookIndex::update_text(std::size_t changes_max) const {
    const bool has_more = sets_->listed.update_text(changes_max);
    return sets_->unlisted.update_text(changes_max) || has_more;
}

void BookIndex::build(const shop::CatalogState& state, std::size_t books_max) noexcept {
    for (const IndexPart part : index_parts) {
        shop::ItemId& until = built_until_[static_cast<std::size_t>(part)];
        for (const shop::StoredBook* book : state.all(until, books_max)) {
            set_of(*book).add(*book, part);
            until = book->id;
            --books_max;
        }
        if (books_max == 0) return;
        until = all_books;
    }
}

} // namespace bookstore::roles::catalog
