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

    /// Both must outlive this object.
    RowMapper(const Columns& columns, Notes& notes) : columns_(columns), notes_(notes) {}

    /// Nothing for a row that is no book, such as a further picture. Throws CatalogFileError.
    /// `next` is the following row or null; only Wix needs it.
    std::optional<RawBook> book_of(const TextRecord& row, const TextRecord* next);

private:
    void take_cell(const Column& column, Cell cell, RawBook& book) const;
    std::vector<std::string> texts_of(const TextRecord& row, Field field) const;
    void take_shop_values(const TextRecord& row, RawBook& book);
    bool complete_shopify(const TextRecord& row, RawBook& book);
    bool complete_woocommerce(const TextRecord& row, RawBook& book);
    bool complete_wix(const TextRecord& row, const TextRecord* next, RawBook& book);
    void complete_square(const TextRecord& row, RawBook& book);
    void keep_product(const RawBook& product, const std::vector<std::string>& keys);

    const Columns& columns_;
    Notes& notes_;
    RawBook latest_product_;                                                   ///< of Shopify and Wix
    std::unordered_map<std::string, std::shared_ptr<const RawBook>> products_; ///< of WooCommerce
    std::size_t products_bytes_ = 0;
};

} // namespace bookstore::shop::files
