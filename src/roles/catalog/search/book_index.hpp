#pragma once
/// \file
/// The indexes that searches and sorted lists need beside the state. docs/design/books.md explains
/// them.
#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "roles/catalog/search/text_index.hpp"
#include <bookstore/shop/catalog_state.hpp>

#include <bookstore/protocol/page_position.hpp>

namespace bookstore::roles::catalog {

/// The form in which titles are sorted and compared: folded words with one blank between them, cut at
/// PagePosition::title_bytes_max.
std::string title_key(std::string_view title);

/// The text in which a search looks for a book: its title and authors, and as labels its topic, publisher
/// and variant.
std::string searched_text(const shop::StoredBook& book);

/// The place of `book` in any order but relevance.
PagePosition position_of(const shop::StoredBook& book, Query::Sort sort);

/// In the order in which they are built. The text takes most of the time.
enum class IndexPart : std::uint8_t { orders, text };

/// Books by their words and in each order. Refers to the books, which outlive their entries. Thread: the
/// loop.
class BookSet {
public:
    BookSet();
    ~BookSet();

    void add(const shop::StoredBook& book, IndexPart part);
    /// `book` has the texts and the cost that this set knows.
    void remove(const shop::StoredBook& book, IndexPart part);
    void change_cost(const shop::StoredBook& book, std::int64_t former);

    /// Applies at most `changes_max` queued changes to the text index, and returns whether more are queued.
    /// add() and remove() only queue them, because a batch of books would block the loop. A long text counts
    /// as several changes.
    bool update_text(std::size_t changes_max) const;
    /// Finds ids by searched_text(). Applies all queued changes first.
    const storage::TextIndex& text() const;
    /// The set has a book with this id.
    const shop::StoredBook& at(std::uint64_t id) const;
    /// Visits the books behind `after`, until `visit` returns false. Relevance counts as the order of ids.
    void walk(Query::Sort sort, const PagePosition& after,
              const std::function<bool(const shop::StoredBook&)>& visit) const;

private:
    struct Orders;
    struct TextChange {
        std::uint64_t id = 0;
        std::string text;
        bool adds = false;
    };

    void queue(const shop::StoredBook& book, bool adds);

    mutable storage::TextIndex text_;
    mutable std::deque<TextChange> queued_;
    std::unique_ptr<Orders> orders_;
};

/// Follows the books of a state. When the state is cleared in order to be loaded, the index leaves the books
/// to build(), so that a replica can sell before it can search. Thread: the loop.
class BookIndex final : public shop::InventoryObserver {
public:
    void book_added(const shop::StoredBook& book) override;
    void book_removed(const shop::StoredBook& book) override;
    void cost_changed(const shop::StoredBook& book, std::int64_t former) override;
    std::shared_ptr<void> inventory_cleared() override;

    /// Adds at most `books_max` missing books of `state`, which may change between the calls. An exception
    /// would leave a book half added, so it ends the process.
    void build(const shop::CatalogState& state, std::size_t books_max) noexcept;
    /// `part` has all books, and so have the parts before it.
    bool is_built(IndexPart part = IndexPart::text) const { return covers(part, all_books); }

    /// Calls BookSet::update_text() for both sets.
    bool update_text(std::size_t changes_max) const;

    const BookSet& books(bool unlisted) const { return unlisted ? sets_->unlisted : sets_->listed; }

private:
    /// Unlisted books have indexes of their own, so they cannot influence what customers find.
    struct Sets {
        BookSet listed, unlisted;
    };

    static constexpr shop::ItemId all_books{UINT64_MAX};

    bool covers(IndexPart part, shop::ItemId id) const {
        return id <= built_until_[static_cast<std::size_t>(part)];
    }
    BookSet& set_of(const shop::StoredBook& book) { return book.unlisted ? sets_->unlisted : sets_->listed; }

    std::unique_ptr<Sets> sets_ = std::make_unique<Sets>();
    /// By IndexPart: the part has exactly the books with ids up to this one.
    std::array<shop::ItemId, 2> built_until_{all_books, all_books};
};

} // namespace bookstore::roles::catalog
