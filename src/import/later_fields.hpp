#pragma once

/// \file
/// The fields of a book that only the staff sees: those of supply, and those of goods.

#include <string>

#include <bookstore/shop/book.hpp>

namespace bookstore::shop {

constexpr bool is_supply_field(std::string_view name) {
    return name == "supplier" || name == "minimum" || name == "on_order";
}

/// Only a catalogue gives these. In a supplier's file their names mean something else.
constexpr bool is_catalogue_field(std::string_view name) {
    return is_supply_field(name) || name == "counter_only" || name == "untracked";
}

/// As in catalog_file.hpp, whose file has the columns of supply.
std::string book_csv_header(bool with_supply);
std::string book_csv_line(const Book& book, int decimals, bool with_supply);

} // namespace bookstore::shop
