// Writes books as CSV. The reader recognises such a file by its columns: see system_of().
#include "shop/files/book_csv.hpp"

#include <algorithm>
#include <array>

#include <bookstore/shop/files/catalog_file.hpp>

#include "shop/files/cells.hpp"
#include "shop/files/later_fields.hpp"
#include "shop/files/raw_book.hpp"

namespace bookstore::shop {

namespace {

/// A spreadsheet that takes another separator than the comma ignores our quotes, and begins a cell after each
/// of these.
bool separates_cells(char c) {
    return c == ';' || c == '\t' || c == '\r' || c == '\n';
}

bool may_begin_cell(std::string_view text, std::size_t at) {
    return at == 0 || separates_cells(text[at - 1]);
}

/// Skips apostrophes, too, so that a reader can tell those of the text from an added one.
bool begins_formula(std::string_view text) {
    text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \"'")));
    constexpr std::array<std::string_view, 8> signs{"=", "+", "-", "@", "＝", "＋", "－", "＠"};
    return std::ranges::any_of(signs, [&](std::string_view sign) { return text.starts_with(sign); });
}

/// Whether letters keep the text from being a number or a date, as in the tax number DE000000000.
bool is_code(std::string_view text) {
    constexpr std::size_t amount_bytes_max = 9; // "CHF 12.50"
    return text.find_first_of("'#") != 0 && std::ranges::any_of(text, files::is_digit) &&
           std::ranges::any_of(files::split(text, "0123456789 .,:/-+%()"), [&](std::string_view word) {
               return std::ranges::any_of(word, files::is_ascii_letter) && files::month_named(word) == 0 &&
                      !files::is_among(base::lower_ascii(word), "am pm e t z") &&
                      !(files::is_currency_mark(word) && text.size() <= amount_bytes_max);
           });
}

std::string guarded_cell(std::string_view text, bool keeps_as_text) {
    std::string guarded = keeps_as_text && !begins_formula(text) ? "'" : "";
    for (std::size_t at = 0; at < text.size(); ++at) {
        if (may_begin_cell(text, at) && begins_formula(text.substr(at))) guarded += '\'';
        guarded += text[at];
    }
    const auto needs_quotes = [](char c) { return c == ',' || c == '"' || separates_cells(c); };
    if (std::ranges::none_of(guarded, needs_quotes)) return guarded;
    return '"' + files::replaced(guarded, "\"", "\"\"") + '"';
}

template <typename F>
std::string csv_cell(const Book& book, int decimals) {
    const auto& value = F::of(book);
    if constexpr (F::name == "cost")
        return csv_price(value, decimals);
    else if constexpr (F::name == "purchase_price")
        return value ? csv_price(*value, decimals) : "";
    else if constexpr (F::name == "id")
        return number(value) == 0 ? "" : std::to_string(number(value));
    else if constexpr (F::name == "isbn")
        return csv_isbn(value);
    else if constexpr (F::name == "published") // a year may be a number
        return value.size() == 4 && !value.starts_with('0') ? value : csv_text(value);
    else if constexpr (F::name == "authors")
        return csv_text(files::join_exported_authors(value));
    else if constexpr (std::is_same_v<typename F::Type, bool>)
        return value ? "true" : "false";
    else if constexpr (record::Number<typename F::Type>)
        return std::to_string(value);
    else
        return csv_text(value);
}

} // namespace

std::string csv_text(std::string_view text) {
    return guarded_cell(text, files::needs_apostrophe(text) && !is_code(text));
}

std::string csv_code(std::string_view text) {
    const bool is_telephone = text.starts_with('+') && files::begins_with_digit(text.substr(1)) &&
                              text.find_first_not_of("0123456789 ()./-", 1) == std::string_view::npos;
    const bool is_negative = text.starts_with('-') && files::begins_with_digit(text.substr(1)) &&
                             text.find_first_not_of("0123456789.", 1) == std::string_view::npos;
    return is_telephone || is_negative ? std::string(text) : guarded_cell(text, false);
}

std::string csv_isbn(std::string isbn) {
    if (isbn.size() > 3) isbn.insert(3, "-");
    return isbn;
}

std::string without_csv_guards(std::string_view cell) {
    std::string text;
    for (std::size_t at = 0; at < cell.size(); ++at)
        if (cell[at] != '\'' || !may_begin_cell(cell, at) || !begins_formula(cell.substr(at)))
            text += cell[at];
    if (cell.starts_with('\'') && !begins_formula(cell) && files::needs_apostrophe(text.substr(1)))
        text.erase(0, 1);
    return text;
}

std::string csv_price(std::int64_t amount, int decimals) {
    std::string digits = std::to_string(amount).substr(amount < 0 ? 1 : 0);
    const auto fraction = static_cast<std::size_t>(decimals);
    if (digits.size() <= fraction) digits.insert(0, fraction + 1 - digits.size(), '0');
    if (fraction > 0) digits.insert(digits.size() - fraction, 1, '.');
    return amount < 0 ? '-' + digits : digits;
}

std::string book_csv_header(bool with_supply) {
    std::string line(csv_byte_order_mark);
    files::for_each_column([&]<typename F>(F) {
        if (with_supply || !is_supply_field(F::name)) (line += F::name == "cost" ? "price" : F::name) += ',';
    });
    return line += "version\r\n";
}

std::string book_csv_line(const Book& book, int decimals, bool with_supply) {
    std::string line;
    files::for_each_column([&]<typename F>(F) {
        if (with_supply || !is_supply_field(F::name)) (line += csv_cell<F>(book, decimals)) += ',';
    });
    return (line += book.change_number == 0 ? "" : std::to_string(book.change_number)) += "\r\n";
}

} // namespace bookstore::shop
