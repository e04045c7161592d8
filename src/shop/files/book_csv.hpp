#pragma once

/// \file
/// The cells of the CSV files that the shop writes.

#include <cstdint>
#include <string>
#include <string_view>

namespace bookstore::shop {

/// Excel reads a file as UTF-8 only if it begins with this.
inline constexpr std::string_view csv_byte_order_mark = "\xef\xbb\xbf";

/// A cell that a spreadsheet shows as text and does not evaluate, whichever separator it assumes.
std::string csv_text(std::string_view text);
/// A cell for a value that must stay unchanged, such as a postal code. Only a formula gets an apostrophe.
std::string csv_code(std::string_view text);
/// Inserts a hyphen, so that a spreadsheet does not take the ISBN for a number and round it.
std::string csv_isbn(std::string isbn);
/// The text that csv_text() was given, from the cell without its quotes.
std::string without_csv_guards(std::string_view cell);
/// 1250 with two `decimals` is 12.50.
std::string csv_price(std::int64_t amount, int decimals);

} // namespace bookstore::shop
