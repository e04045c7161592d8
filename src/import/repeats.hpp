#pragma once
/// \file
/// Rows about one book: CatalogFileOptions::merges_repeats.
#include <deque>
#include <unordered_map>

#include <boost/unordered/unordered_flat_set.hpp>

#include "import/raw_book.hpp"

namespace bookstore::shop::files {

/// A queue of rows. It adds a row to an earlier one that still waits, or refuses it.
class Repeats {
public:
    /// Both must outlive this object.
    Repeats(const CatalogFileOptions& options, Notes& notes) : options_(options), notes_(notes) {}

    bool adds_up() const {
        return options_.merges_repeats && (lists_quantities(options_.purpose) || notes_.has_shelves);
    }
    bool wants_row() const { return waiting_.empty() || (adds_up() && bytes_ <= options_.waiting_bytes_max); }
    void push(BookRow row);
    std::optional<BookRow> pop();

private:
    /// Remembers `key`.
    bool was_seen(const std::string& key);
    void drop_repeated_sku(BookRow& row);
    bool add_to_earlier(const BookRow& row, const std::string& key);

    const CatalogFileOptions& options_;
    Notes& notes_;
    std::deque<BookRow> waiting_;
    std::unordered_map<std::string, BookRow*> by_key_; ///< in waiting_, by id and by identity_of()
    std::size_t bytes_ = 0;
    boost::unordered_flat_set<std::size_t> hashes_;
};

} // namespace bookstore::shop::files
