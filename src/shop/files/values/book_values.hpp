#pragma once
/// \file
/// Turns the values that a file gives into a checked Book.
#include <map>
#include <set>
#include <string>

#include "shop/files/cells.hpp"
#include "shop/files/raw_book.hpp"

namespace bookstore::shop::files {

class BookValues {
public:
    static constexpr std::size_t topics_compared_max = 10'000;

    /// Both must outlive this object. Throws std::invalid_argument for an invalid default.
    BookValues(const CatalogFileOptions& options, Notes& notes);

    /// Sets all of the row but its number. The id is 0 unless the file gives one.
    BookRow row_of(const RawBook& raw);
    /// Learns the file's order of day and month, also from rows that are read ahead.
    void observe_date(const RawBook& raw);
    /// Whether the row's date needs an order that no row has shown yet.
    bool lacks_date_order(const RawBook& raw) const;

    const record::Patch<Book>& defaults() const { return defaults_; }
    /// "--defaults=topic=books,price=9.90": the present defaults, and examples for `fields`.
    std::string defaults_option(const std::vector<std::string>& fields) const;
    /// A sentence for each topic with spellings that differ only in case.
    std::vector<FileNote> topic_warnings() const;

private:
    void take_values(const RawBook& raw, BookRow& row);
    template <typename F>
    std::optional<typename F::Type> value_of(const RawBook& raw, BookRow& row);
    std::optional<std::int64_t> price_of(const RawBook& raw, Field field, BookRow& row);
    /// Also sets BookRow::purchase_discount and BookRow::purchase_total.
    std::optional<std::int64_t> purchase_price_of(const RawBook& raw, BookRow& row);
    std::optional<std::int64_t> whole_number_of(const RawBook& raw, Field field, BookRow& row) const;
    std::optional<std::string> isbn_of(const RawBook& raw, BookRow& row);
    std::optional<std::string> sku_of(const RawBook& raw, BookRow& row) const;
    void forgive_details(BookRow& row);
    std::optional<std::string> text_of(const RawBook& raw, Field field, std::size_t bytes_max);
    void require_values(const RawBook& raw, BookRow& row);
    char decimal_sign() const;

    const CatalogFileOptions& options_;
    Notes& notes_;
    record::Patch<Book> defaults_;
    std::set<DateOrder> date_orders_;
    bool has_decimal_points_ = false, has_decimal_commas_ = false; ///< in the prices so far
    std::map<std::string, std::set<std::string>> topics_;          ///< spellings, by the folded topic
};

} // namespace bookstore::shop::files
