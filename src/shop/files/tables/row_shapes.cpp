// Tells headers, totals, headings and damaged rows from the rows of books.
#include <algorithm>

#include "shop/files/tables/table.hpp"

namespace bookstore::shop::files {

bool has_isbn(const TextRecord& row) {
    return std::ranges::any_of(row.cells, [](const Cell& cell) {
        const std::string text = replaced(cell.text.substr(0, 1'000), "-", "");
        return (has_any_part(text, "+12") && parse_isbn_cell(unwrapped(text), false).destroyed) ||
               parse_isbn(text) ||
               std::ranges::any_of(split(text, " ,;|\t\r\n\"'"), [](std::string_view word) {
                   return word.size() >= 12 && is_among(word.substr(0, 3), "978 979");
               });
    });
}

std::vector<std::string> texts_in(const std::vector<Cell>& cells) {
    std::vector<std::string> texts;
    for (const Cell& cell : cells)
        if (!is_among(trimmed(cell.text), " -"))
            texts.push_back(excerpt(trimmed(cell.text), Remark::bytes_max));
    return texts;
}

std::string whole_text(const TextRecord& row) {
    return join(texts_in(row.cells), " ");
}

bool is_label_of_totals(std::string_view text, bool is_title) {
    const std::string_view labels = word_list("totals");
    const std::string label = lower_ascii(text);
    if (is_among(replaced(replaced(label, " ", ""), "-", ""), labels)) return true;
    const auto words = split(label, " ");
    return (is_among(words.front(), labels) || is_among(words.back(), labels)) &&
           (!is_title || (words.size() < 4 && mentions(text, word_list("total-of-copies"))));
}

bool Table::is_other_header(const TextRecord& row) const {
    if (std::ranges::any_of(row.cells, begins_with_digit, &Cell::text) || texts_in(row.cells).size() < 2 ||
        (!is_skipped_ && is_in_top(row)) ||
        std::ranges::equal(texts_in(row.cells), texts_in(names_), {}, key_of, key_of))
        return false;
    const Columns found = Columns(row.cells, options_);
    return found.have_isbn() || (found.identify_books() && found.score() > 1);
}

bool Table::repeats_top(const TextRecord& row) const {
    const auto has_name = [&](const Column& column) {
        return key_of(text_at(row, column.index)) == key_of(column.name);
    };
    return std::ranges::all_of(columns_.taken, has_name) || is_in_top(row);
}

bool Table::has_any_of(std::string_view fields, const TextRecord& row) const {
    return std::ranges::any_of(columns_.taken, [&](const Column& column) {
        return is_among(column.field, fields) && !text_at(row, column.index).empty();
    });
}

bool Table::is_in_top(const TextRecord& row) const {
    return std::ranges::any_of(top_, [&](const TextRecord& above) {
        return std::ranges::equal(above.cells, row.cells, {}, &Cell::text, &Cell::text);
    });
}

bool Table::has_only_formulas(const TextRecord& row) const {
    for (std::size_t i = 0; i < row.cells.size(); ++i) {
        const std::string_view text = text_at(row, i);
        if (text.empty() || is_among(text, formula_errors)) continue;
        if (!is_among(columns_.field_at(i), "title sku") &&
            is_among(lower_ascii(text), word_list("check-box")))
            continue;
        const auto [number, mark] = split_quantity(text);
        if (!begins_with_digit(number) || !(mark.empty() || mark == "%" || is_currency_mark(mark)))
            return false;
        const bool may_be_sum = columns_.field_at(i).empty() || is_purchase_field(columns_.field_at(i));
        if (number.find_first_not_of(may_be_sum ? "0123456789.," : "0.,") != std::string::npos) return false;
    }
    return true;
}

bool Table::has_code(const TextRecord& row) const {
    for (std::size_t i = 0; i < names_.size(); ++i) {
        const std::string_view text = row.merged.contains(i) ? row.merged.at(i).text : text_at(row, i);
        const auto parts = split(text, ",;\t");
        if (parts.size() > 2 && separator_ != ' ' && parse_count(parts.back(), 0) &&
            begins_with_digit(parts.back()))
            return true;
        if (is_among(columns_.field_at(i), "id isbn barcode sku") && !has_any_part(text, "@ : /") &&
            std::ranges::any_of(text, is_digit) &&
            (!text.contains(' ') || std::ranges::count_if(text, is_ascii_letter) < 2))
            return !has_isbns_ || parse_isbn_cell(text, false).isbn || has_isbn(row) ||
                   !(has_cents(text) || mentions(whole_text(row), word_list("charges")));
        if (is_among(columns_.field_at(i), "isbn barcode") &&
            (text.starts_with('#') || parse_isbn_cell(text, false).isbn))
            return true;
    }
    return has_isbn(row);
}

bool Table::is_only_text(const TextRecord& row, bool has_sum) const {
    const std::vector<std::string> texts = texts_in(row.cells);
    if (names_.size() > 1 && texts.size() == 1 && after_totals_) return true;
    if (is_catalogue_ || names_.size() < 2 || has_code(row)) return false;
    const auto has = [&](std::string_view fields) { return has_any_of(fields, row); };
    if (has("title sku") && !texts.back().ends_with(':') &&
        (options_.defaults.contains("stock") || !columns_.have_isbn()))
        return false;
    if (std::ranges::none_of(join(texts, ""), is_ascii_letter) && !has("title") && has_isbns_ &&
        counts_copies_)
        return has_sum;
    const bool has_number = has(options_.purpose == Purpose::prices ? "price cost" : "stock");
    const std::string text = join(texts, " ");
    const bool may_be_book = has("title") && !has("isbn barcode") && !sounds_doubtful(text); // "Kim, two"
    return has_isbns_
               ? !has_number || texts.size() == 1 || (std::ranges::none_of(text, is_digit) && !may_be_book)
               : texts.size() == 1 && std::ranges::any_of(texts[0], is_ascii_letter);
}

std::string Table::misplaced_cells(const TextRecord& row) const {
    for (std::size_t i = 0; row.last_line > row.line && i < row.cells.size(); ++i)
        if (contains_rows(row.cells[i].text, i))
            return "a quoted text runs to line " + std::to_string(row.last_line) +
                   " and looks like rows of the file; a quote within a text is written twice, and the "
                   "text in quotes";
    const auto counted = [&] {
        return "there are " + std::to_string(row.cells.size()) + " cells for " +
               std::to_string(names_.size()) + " columns; ";
    };
    for (std::size_t i = names_.size(); i < row.cells.size(); ++i)
        if (!folded(row.cells[i].text).empty())
            return counted() + "a text with a separator in it needs quotes";
    for (const Column& column : columns_.taken)
        if (column.index >= row.cells.size() && is_among(column.field, "title topic cost price stock") &&
            (is_catalogue_ || !is_detail(column.field, options_)) &&
            !options_.defaults.contains(std::string(column.field)))
            return counted() + "a separator is missing, or the row is cut off";
    return {};
}

bool Table::contains_rows(const std::string& text, std::size_t index) const {
    const std::string lines = replaced(text, "\r\n", "\n");
    const auto line_ends = std::ranges::count_if(lines, [](char c) { return c == '\n' || c == '\r'; });
    const auto separators = std::ranges::count(lines, separator_), per_row = std::ssize(names_) - 1;
    if (line_ends == 0 || separators < per_row || per_row < 1) return false;
    if (!is_among(columns_.field_at(index), " description")) return true;
    return columns_.system.empty() && separators % per_row == 0 && separators <= line_ends * per_row &&
           std::ranges::any_of(split(lines, std::string(1, separator_)), [](std::string_view cell) {
               return begins_with_digit(cell) &&
                      cell.find_first_not_of("0123456789.,") == std::string_view::npos;
           });
}

bool Table::looks_like_totals(const TextRecord& row) const {
    bool labelled = false, is_title = false;
    for (std::size_t i = 0; i < row.cells.size(); ++i) {
        std::string_view text = text_at(row, i);
        const Field field = columns_.field_at(i);
        if (text.empty() || (field == "stock" && begins_with_digit(text) && counts_copies_)) continue;
        if (text.ends_with(':')) text.remove_suffix(1);
        const bool is_amount =
            !is_among(field, is_title ? "topic isbn barcode" : "title topic") && !parse_isbn(text);
        is_title = is_title || field == "title";
        if (labelled ? !is_amount || !begins_with_digit(split_quantity(text).number)
                     : !is_label_of_totals(text, is_title))
            return false;
        labelled = true;
    }
    return labelled;
}

} // namespace bookstore::shop::files
