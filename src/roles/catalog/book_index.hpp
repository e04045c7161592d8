#pragma once
/// \file
/// The indexes that searches and sorted lists need beside the state. docs/architecture/search.md explains
/// them.
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <bookstore/shop/catalog_state.hpp>
#include <bookstore/storage/text_index.hpp>

#include <bookstore/protocol/page_position.hpp>

namespace bookstore::roles::catalog {

/// The form in which titles are sorted and compared: folded words with one blank between them, cut at
/// PagePosition::title_bytes_max.
std::string title_key(std::string_view title);

/// The text in which a search looks for a book: its title and authors.
std::string searched_text(const shop::StoredBook& book);

/// The place of `book` in any order but relevance.
PagePosition position_of(const shop::StoredBook& book, Query::Sort sort);

/// Books by their words and in each order. Refers to the books, which outlive their entries. Thread: the
/// loop.
class BookSet {
public:
    BookSet();
    ~BookSet();

    void add(const shop::StoredBook& book);
    /// `book` has the title, authors and cost that this set knows.
    void remove(const shop::StoredBook& book);
    void change_cost(const shop::StoredBook& book, std::int64_t former);

    /// Finds ids by searched_text().
    const storage::TextIndex& text() const { return text_; }
    /// The set has a book with this id.
    const shop::StoredBook& at(std::uint64_t id) const;
    /// Visits the books behind `after`, until `visit` returns false. Relevance counts as the order of ids.
    void walk(Query::Sort sort, const PagePosition& after,
              const std::function<bool(const shop::StoredBook&)>& visit) const;

private:
    struct Orders;
    storage::TextIndex text_;
    std::unique_ptr<Orders> orders_;
};

/// Follows the books of a state. Thread: the loop.
class BookIndex final : public shop::InventoryObserver {
public:
    void book_added(const shop::StoredBook& book) override { set_of(book).add(book); }
    void book_removed(const shop::StoredBook& book) override { set_of(book).remove(book); }
    void cost_changed(const shop::StoredBook& book, std::int64_t former) override {
        set_of(book).change_cost(book, former);
    }
    std::shared_ptr<void> inventory_cleared() override;

    const BookSet& books(bool unlisted) const { return unlisted ? sets_->unlisted : sets_->listed; }

private:
    /// Unlisted books have indexes of their own, so they cannot influence what customers find.
    struct Sets {
        BookSet listed, unlisted;
    };

    BookSet& set_of(const shop::StoredBook& book) { return book.unlisted ? sets_->unlisted : sets_->listed; }

    std::unique_ptr<Sets> sets_ = std::make_unique<Sets>();
};

} // namespace bookstore::roles::catalog
