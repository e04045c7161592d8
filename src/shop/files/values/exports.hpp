#pragma once
/// \file
/// Turns the rows of a table into books. Knows how the exports of other systems describe variants.
#include <memory>

#include <unordered_map>

#include "shop/files/columns/columns.hpp"

namespace bookstore::shop::files {

class RowMapper {
public:
    /// WooCommerce lists variations anywhere after their product, so all products with variations are kept.
    static constexpr std::size_t products_bytes_max = 64u << 20;

    /// How many copies customers may backorder of a product that the former system sold when out of stock.
    static constexpr std::int64_t backorders_max = 100;

    /// The arguments must outlive this object.
    RowMapper(const Columns& columns, const CatalogFileOptions& options, Notes& notes)
        : columns_(columns), options_(options), notes_(notes) {}

    /// Nothing for a row that is no book, such as a further picture. Throws CatalogFileError.
    /// `next` is the following row or null; only Wix needs it.
    std::optional<RawBook> book_of(const TextRecord& row, const TextRecord* next);

private:
    void take_cell(const Column& column, Cell cell, RawBook& book) const;
    std::vector<std::string> texts_of(const TextRecord& row, Field field) const;
    void take_shop_values(const TextRecord& row, RawBook& book);
    /// The column that meets a condition of names.txt such as "status=draft", or null.
    const Column* meeting(std::string_view condition, const TextRecord& row, RawBook& book, Field effect);
    /// Applies the system's rules from names.txt, and stores each rule's effect as a cell of `book`.
    void apply_rules(const TextRecord& row, RawBook& book);
    /// Turns the cells from apply_rules() into values, notes and questions. False if the row is not a book.
    bool follow_effects(RawBook& book);
    bool complete_shopify(const TextRecord& row, RawBook& book);
    bool complete_woocommerce(const TextRecord& row, RawBook& book);
    bool complete_wix(const TextRecord& row, const TextRecord* next, RawBook& book);
    void complete_square(const TextRecord& row, RawBook& book);
    void keep_product(const RawBook& product, const std::vector<std::string>& keys);

    const Columns& columns_;
    const CatalogFileOptions& options_;
    Notes& notes_;
    /// For each condition with "~": the first text seen, with which later rows are compared.
    std::map<std::string_view, std::string> first_cells_;
    RawBook latest_product_;                                                   ///< of Shopify and Wix
    std::unordered_map<std::string, std::shared_ptr<const RawBook>> products_; ///< of WooCommerce
    std::size_t products_bytes_ = 0;
};

} // namespace bookstore::shop::files
