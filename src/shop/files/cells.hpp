#pragma once
/// \file
/// Pure functions for prices, counts, ISBNs, dates and authors, as people and spreadsheets write them.
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/platform/base/text.hpp>

#include "shop/files/words.hpp"

namespace bookstore::shop::files {

inline constexpr std::string_view decimal_digits = "0123456789";
inline constexpr std::string_view formula_errors = "#N/A #NV #DIV/0! #VALUE! #WERT! #REF!";

constexpr bool is_digit(char c) {
    return c >= '0' && c <= '9';
}
constexpr bool begins_with_digit(std::string_view text) {
    return !text.empty() && is_digit(text.front());
}
constexpr bool is_ascii_letter(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

/// The parts between any of the `separators`, also empty ones.
std::vector<std::string_view> split(std::string_view text, std::string_view separators);
std::string join(const std::vector<std::string>& parts, std::string_view separator);
std::string_view trimmed(std::string_view text);
bool all_digits(std::string_view text); ///< false for an empty text
using base::lower_ascii;
std::string replaced(std::string_view text, std::string_view from, std::string_view to);
/// Whether `word` is one of the blank-separated `words`.
bool is_among(std::string_view word, std::string_view words);
/// Whether `key` contains one of the blank-separated `parts`.
bool has_any_part(std::string_view key, std::string_view parts);
/// The beginning of `text`, for a message: valid UTF-8 without control characters.
std::string excerpt(std::string_view text, std::size_t shown_bytes_max = 60);
/// The excerpt() in quotes.
std::string shown(std::string_view text);

/// Removes ="..." and the apostrophe, with which programs keep a spreadsheet from converting a number.
std::string_view unwrapped(std::string_view text);

/// Whether a spreadsheet may take `text` for a formula, a number, a date or a truth value, or drop its first
/// character. Exports put an apostrophe before such a text. Those older than 0.6.0 also guard codes like B2.
bool needs_apostrophe(std::string_view text);

/// Whether `mark` is a currency's code or sign, such as "EUR", "$" or "kr".
bool is_currency_mark(std::string_view mark);
/// Whether `mark` can stand for the currency with the ISO 4217 `code`.
bool marks_currency(std::string_view mark, std::string_view code);

/// A number and the currency or unit beside it.
struct Quantity {
    std::string number;
    std::string mark;
};
/// "$12.50", "15,00 €", "12,-", "5 pcs". The number loses blanks and apostrophes between thousands.
Quantity split_quantity(std::string_view text);

/// Whether an amount is written with two decimals.
bool has_cents(std::string_view text);

/// The decimal sign that `number` clearly has, or 0.
char decimal_sign_of(std::string_view number);

/// As base::parse_amount, but also with thousands separators. "1,300" is ambiguous and gives nothing, unless
/// `decimal_sign` is the other one, or it cannot be a fraction.
std::optional<std::int64_t> parse_grouped(std::string_view number, int decimals, char decimal_sign);

/// `number`, which may have a decimal point, with that many decimals. Halves are rounded away from zero.
std::string rounded_to(std::string_view number, std::size_t decimals);

/// "de-AT" -> "AT". Empty if the locale names no country, and for the default en-US without dollars.
std::string country_of(std::string_view locale, std::string_view currency);

/// A number of copies, such as "5", "5.0", "1,250" or "5 pcs".
std::optional<std::int64_t> parse_count(std::string_view text, char decimal_sign);

/// "yes", "FALSE", "1", "nein", ...
std::optional<bool> parse_truth(std::string_view text);

struct IsbnCell {
    std::optional<std::string> isbn;
    bool destroyed = false; ///< a spreadsheet has rounded it
};
/// `pad`: the cell is meant to be an ISBN, so zeros that a spreadsheet dropped are put back.
IsbnCell parse_isbn_cell(std::string_view text, bool pad);

/// The first word that is written like an ISBN-13; else empty.
std::string isbn_in(std::string_view text);

/// From 1; 0 if `word` is no month.
int month_named(std::string_view word);

enum class DateOrder { unknown, day_first, month_first };

struct DateCell {
    std::string date;                     ///< YYYY, YYYY-MM or YYYY-MM-DD; empty if the text is no date
    bool ambiguous = false;               ///< day and month cannot be told apart, so `date` is the year
    DateOrder order = DateOrder::unknown; ///< the order that the numbers prove
};
DateCell parse_date_cell(std::string_view text, DateOrder order = DateOrder::unknown);

/// Splits at semicolons, bars, line ends, and slashes between full names. With `commas`, also at commas,
/// unless the text looks like "Le Guin, Ursula K.". Splits at "and" between full names, and puts first names
/// first where that is certain.
std::vector<std::string> split_authors(std::string_view text, bool commas);

/// The form of exports: "; " between names, and a backslash before a semicolon or backslash in a name.
std::string join_exported_authors(const std::vector<std::string>& authors);
std::vector<std::string> split_exported_authors(std::string_view text);

} // namespace bookstore::shop::files
