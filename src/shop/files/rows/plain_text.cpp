#include "shop/files/rows/plain_text.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "shop/files/cells.hpp"
#include "shop/files/columns/columns.hpp"

namespace bookstore::shop::files {
namespace {

/// A record with the next line as its only cell. Skips blank lines, and rules such as "-----".
std::optional<TextRecord> next_line(TextReader& text) {
    constexpr std::string_view rules = " \t\f-=_*";
    for (text.skip_empty_lines(rules); text.peek() != TextReader::end; text.skip_empty_lines(rules)) {
        TextRecord record;
        record.line = text.line();
        std::string& line = record.cells.emplace_back().text;
        for (int c = text.get(); c != '\n' && c != TextReader::end; c = text.get()) {
            line += static_cast<char>(c);
            if (line.size() <= plain_line_bytes_max) continue;
            record.problem = "is longer than " + std::to_string(plain_line_bytes_max) + " bytes";
            text.skip_line(line.size());
            break;
        }
        if (line.find_first_not_of(rules) != std::string::npos) return record;
    }
    return std::nullopt;
}

/// The parts of a line between runs of blanks, and their places in characters.
struct Pieces {
    std::vector<Cell> cells;
    using Places = std::vector<std::pair<std::size_t, std::size_t>>;
    Places places;

    explicit Pieces(std::string_view line) {
        std::size_t at = 0;
        for (const std::string_view word : split(line, " ")) {
            const std::size_t first = at;
            at += 1 + static_cast<std::size_t>(
                          std::ranges::count_if(word, [](char c) { return (c & 0xc0) != 0x80; }));
            if (word.empty()) continue;
            if (places.empty() || places.back().second + 1 < first) {
                cells.emplace_back();
                places.emplace_back(first, 0);
            }
            (cells.back().text += cells.back().text.empty() ? "" : " ") += word;
            places.back().second = at - 1;
        }
    }
};

/// The known names in a line; 0 if it is no header.
std::size_t names_in(std::string_view line, const CatalogFileOptions& options) {
    const Pieces pieces(line.substr(0, plain_line_bytes_max));
    return pieces.cells.size() < 2 || !isbn_in(line).empty() ? 0 : Columns(pieces.cells, options).score();
}

/// Puts each piece of a line into the column below whose name it stands.
void align(TextRecord& row, const Pieces::Places& names) {
    const std::string line = row.cells[0].text;
    const Pieces pieces(line);
    row.cells = pieces.cells;
    if (names.empty()) return;
    row.cells.assign(names.size(), {});
    for (std::size_t i = 0; i < pieces.cells.size(); ++i) {
        const auto at = pieces.places[i];
        const auto begun = std::ranges::count_if(names, [&](auto name) { return name.first < at.second; }),
                   ended = std::ranges::count_if(names, [&](auto name) { return name.second <= at.first; });
        if (begun > ended + 1) {                                    // a text across the columns
            row.cells.assign(line.starts_with("    ") ? 2 : 1, {}); // an indented text is about the row above
            row.cells.back().text = trimmed(line);
            if (!isbn_in(line).empty())
                row.problem = "does not fit the columns; put two blanks between its values";
            return;
        }
        std::string& cell = row.cells[static_cast<std::size_t>(std::max<std::ptrdiff_t>(begun - 1, 0))].text;
        cell = join({cell, pieces.cells[i].text}, "  "); // two numbers make no number
    }
}

/// The ISBN, the quantity or the price, the title and any other words of a sentence such as
/// "3 x Emma (ISBN 9780141439587) @ £8.99". The number is "?" unless there is exactly one.
std::vector<Cell> cells_of_entry(std::string_view entry, Purpose purpose) {
    const std::string_view units = word_list("letter-units"), labels = word_list("letter-quantity");
    const std::string isbn = isbn_in(entry),
                      text = replaced(replaced(replaced(entry, "×", " x "), "→", " to "), "->", " to ");
    std::vector<std::string> words{"", ""}, numbers, phrases(1);
    for (std::string_view word : split(text, " \t()[]:;*")) {
        if (word.ends_with(',') || word.ends_with('.')) word.remove_suffix(1);
        if (!is_among(word, " - – — • @ = %") && !word.ends_with('%')) words.emplace_back(word);
    }
    words.emplace_back();
    for (std::size_t i = 2; i + 1 < words.size(); ++i) {
        const std::string word = words[i], before = key_of(words[i - 1]), after = key_of(words[i + 1]),
                          label = has_cents(words[i - 1]) ? "" : words[i - 2] + ' ' + words[i - 1];
        const auto [digits, mark] = split_quantity(word);
        const bool is_number = is_digit(digits[0]), has_mark = is_number && is_currency_mark(words[i + 1]),
                   leads = i == 2 || words[i - 1] == isbn;
        if (is_number && word != isbn &&
            (has_mark || is_currency_mark(mark) || (mark.empty() && has_cents(word)))) {
            if (is_among(before, "to auf") || (before == "a" && is_currency_mark(words[i - 2])))
                numbers.clear(); // "from £8.99 to £9.99"
            if (purpose == Purpose::prices && !mentions(label, word_list("letter-other-price")))
                numbers.push_back(word + (has_mark                         ? words[i + 1]
                                          : is_currency_mark(words[i - 1]) ? words[i - 1]
                                                                           : ""));
            i += has_mark ? 1 : 0;
        } else if (const bool has_unit = is_among(after, units) || (leads && after == "x");
                   parse_count(word, 0) && word != isbn && lists_quantities(purpose) &&
                   (has_unit || (leads && mark == "x") || is_among(before, labels))) {
            numbers.push_back(digits);
            if (has_unit) words[++i].clear();
        } else if (word != isbn) {
            if (!is_among(key_of(word), labels) && !is_among(key_of(word), word_list("letter-filler")))
                phrases.back() = join({phrases.back(), word}, " ");
            continue;
        }
        phrases.emplace_back();
    }
    std::string title;
    if (purpose != Purpose::prices) title.swap(*std::ranges::max_element(phrases, {}, &std::string::size));
    if (sounds_doubtful(title)) phrases.push_back(title); // it may end in a remark
    if (!isbn.empty() && !isbn_in(replaced(entry, isbn, "")).empty()) numbers.clear(); // two books
    return {{isbn}, {numbers.size() == 1 ? numbers[0] : "?"}, {title}, {join(phrases, " ")}};
}

/// Whether the text has an ISBN and its number.
bool is_entry(const std::string& text, Purpose purpose) {
    return !isbn_in(text).empty() && cells_of_entry(text, purpose)[1].text != "?";
}

/// " qty 3" for "Ordered: 5  Sent: 3": labels are names of columns. Nothing if the line may say more.
std::optional<std::string> labelled_copies(std::string_view text, const CatalogFileOptions& options) {
    std::string line(text.substr(0, plain_line_bytes_max)), copies;
    while (line.contains(": "))
        line = replaced(line, ": ", ":");
    for (const Pieces pieces(line); const Cell& piece : pieces.cells) {
        const auto parts = split(piece.text, ":");
        const Column label = Columns({Cell{std::string(parts[0])}}, options).all[0];
        if (parts.size() != 2 || sounds_doubtful(parts[1]) || parts[1].starts_with('-')) return std::nullopt;
        if (label.field == "stock" && label.weight >= 0 && all_digits(parts[1]))
            (copies += " qty ") += parts[1];
        else if (is_among(label.field, "condition variant") ||
                 !(is_among(label.kind, "ordered price amount total percent detail") ||
                   (label.kind == "backorder" && parts[1] == "0")))
            return std::nullopt;
    }
    return copies;
}

/// A header, and a row for each entry with an ISBN. Indented lines continue an entry. In a packing slip, all
/// lines below an ISBN continue it, up to a blank one.
Rows rows_of_letter(TextReader& text, const CatalogFileOptions& options, bool is_slip) {
    return [&text, &options, is_slip, purpose = options.purpose, ahead = next_line(text),
            first = std::optional<TextRecord>(), has_header = false]() mutable -> std::optional<TextRecord> {
        if (first || !ahead) return std::exchange(first, std::nullopt);
        TextRecord row = *ahead;
        std::string entry = row.cells[0].text, remarks;
        const auto continues = [&](const std::string& line) {
            if (entry.size() + remarks.size() >= plain_line_bytes_max) return false;
            if (is_slip) return !isbn_in(entry).empty() && isbn_in(line).empty();
            return line.find_first_not_of(' ') > entry.find_first_not_of(' ') &&
                   !trimmed(entry).ends_with(':') && !is_entry(line, purpose) &&
                   (isbn_in(line).empty() || isbn_in(entry).empty());
        };
        std::uint64_t last = row.line;
        for (ahead = next_line(text); ahead && ahead->line == ++last && continues(ahead->cells[0].text);
             ahead = next_line(text))
            if (const auto copies = is_slip ? labelled_copies(ahead->cells[0].text, options) : std::nullopt)
                entry += *copies;
            else
                ((is_slip ? remarks : entry) += ' ') += trimmed(ahead->cells[0].text);
        // An entry such as "2 x Kim" may name a book by its title, or by an ISBN in another form.
        const auto words = split(trimmed(entry), " ");
        const bool is_bare = isbn_in(entry).empty(),
                   has_number = is_bare && cells_of_entry(entry, purpose)[1].text != "?";
        const bool has_title = has_number && has_header && lists_quantities(purpose) && words.size() > 2 &&
                               is_among(words[1], "x ×");
        if (is_bare && !has_title)
            row.cells = {{std::string(trimmed(entry))}};
        else
            row.cells = cells_of_entry(entry, purpose);
        row.cells.back().text += remarks;
        if (is_slip && is_bare &&
            (labelled_copies(entry, options) > "" || mentions(entry, "pack-size pack-of")))
            row.problem = "has a quantity, but no ISBN above it";
        if (has_number && mentions(entry, "isbn ean"))
            row.problem = "has an ISBN that cannot be read; write its 13 digits without blanks";
        if (row.cells.size() == 1 || std::exchange(has_header, true)) return row;
        first = row;
        row.cells = {{"ISBN"}, {purpose == Purpose::prices ? "Price" : "Qty"}, {"Description"}, {"Notes"}};
        return row;
    };
}

} // namespace

Rows plain_rows(TextReader& text, const CatalogFileOptions& options, std::size_t csv_names) {
    auto lines = split(text.ahead(), "\r\n");
    std::erase_if(lines, [](auto line) { return line.find_first_not_of(" -=_") == std::string::npos; });
    lines.resize(std::min(lines.size(), header_rows_max));
    const auto has_code = [](std::string_view line) { return !isbn_in(line).empty(); };
    const auto book = std::ranges::find_if(lines, has_code);
    if (book == lines.end()) return {};
    const auto counts = [&](std::string_view line) { return labelled_copies(line, options) > ""; };
    // A quantity above the first ISBN leaves open to which book each further one belongs.
    if (csv_names < 2 && lists_quantities(options.purpose) && options.columns.empty() &&
        parse_isbn_cell(trimmed(*book), false).isbn && std::none_of(lines.begin(), book, counts) &&
        std::any_of(book, std::find_if(book + 1, lines.end(), has_code), counts) &&
        book[1].find_first_not_of(' ') <= book->find_first_not_of(' '))
        return rows_of_letter(text, options, true);
    std::size_t names = 0;
    const std::size_t pieces = Pieces(*book).cells.size();
    for (auto line = lines.begin(); line != book; ++line)
        if (Pieces(*line).cells.size() + 1 >= pieces) names = std::max(names, names_in(*line, options));
    if (names > csv_names)
        return [&text, &options, names, header = Pieces("")]() mutable {
            auto row = next_line(text);
            if (!row) return row;
            const std::string& line = row->cells[0].text;
            if (const std::size_t known = names_in(line, options);
                known >= names || (known > 0 && mentions(line, "isbn ean")))
                header = Pieces(line);
            align(*row, header.places);
            return row;
        };
    const std::string_view above = book == lines.begin() ? "" : trimmed(*(book - 1));
    const auto is_header = [&](const char* separator) { // of a table with unknown names
        return split(above, separator).size() > 1 &&
               split(above, separator).size() == split(*book, separator).size();
    };
    const bool is_table =
        !above.ends_with(':') && !above.ends_with('.') &&
        (std::ranges::any_of(std::array{",", ";", "\t", "|"}, is_header) || Pieces(above).cells.size() > 1);
    if (csv_names > 1 || is_table || options.purpose == Purpose::catalogue || !options.columns.empty())
        return {};
    const std::string line(*book), below(book + 1 == lines.end() ? "" : *(book + 1));
    if (!is_entry(line, options.purpose) &&
        !is_entry(join({std::string(above), line}, " "), options.purpose) &&
        !is_entry(join({line, below}, " "), options.purpose))
        return {};
    return rows_of_letter(text, options, false);
}

} // namespace bookstore::shop::files
