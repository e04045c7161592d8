#pragma once

/// \file
/// The fields of a book that came with feature level 13: those of supply, and those of goods.

#include <string>
#include <vector>

#include <bookstore/shop/book.hpp>

namespace bookstore::shop {

constexpr bool is_supply_field(std::string_view name) {
    return name == "supplier" || name == "minimum" || name == "on_order";
}

constexpr bool is_field_of_level_13(std::string_view name) {
    return is_supply_field(name) || name == "counter_only" || name == "untracked";
}

/// As in catalog_file.hpp, whose file has the columns of supply.
std::string book_csv_header(bool with_supply);
std::string book_csv_line(const Book& book, int decimals, bool with_supply);

/// Takes the fields out of a row of a file. Goods stay goods, so that the shop
/// refuses them instead of showing them to customers.
inline void fit_below_level_13(Book& row, std::vector<std::string>& members) {
    row = without_supply(std::move(row));
    const bool is_goods = row.counter_only || row.untracked;
    std::erase_if(members, is_goods ? is_supply_field : is_field_of_level_13);
}

} // namespace bookstore::shop
