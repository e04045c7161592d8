#include "shop/files/raw_book.hpp"

#include <algorithm>

#include <unicode/unistr.h>

namespace bookstore::shop::files {
namespace {

/// Replaces line ends and tabs by spaces: long titles are often broken to fit a column.
std::string on_one_line(std::string text) {
    if (text.contains('\r')) text = replaced(text, "\r\n", " ");
    std::ranges::replace_if(text, [](char c) { return c == '\n' || c == '\r' || c == '\t'; }, ' ');
    return text;
}

/// Windows-1252 that was read as Latin-1 has control characters for its quotes, dashes and "œ". After "Â",
/// "Ã" and "â" they are parts of UTF-8 instead, and stay.
std::string with_windows_letters(std::string text) {
    for (char byte = '\x80'; byte != '\xa0' && text.contains('\xc2'); ++byte) {
        const std::size_t at = text.find(std::string{'\xc2', byte});
        if (std::string letter;
            at != std::string::npos && (at < 2 || !is_among(text.substr(at - 2, 2), "Â Ã â")))
            text = replaced(text, std::string{'\xc2', byte},
                            icu::UnicodeString(&byte, 1, "windows-1252").toUTF8String(letter));
    }
    return text;
}

std::string normalised_cell(Field field, std::string_view text) {
    std::string normalised = base::normalise(with_windows_letters(std::string(text))).value_or("");
    return field == "description" ? normalised : on_one_line(std::move(normalised));
}

} // namespace

Field field_named(std::string_view name) {
    Field found;
    for (const Field field : {"price", "purchase_discount", "purchase_total"})
        if (name == field) found = field;
    for_each_column([&]<typename F>(F) { found = F::name == name ? F::name : found; });
    return found;
}

bool is_purchase_field(Field field) {
    return field.starts_with("purchase_") || field == "net_price";
}

void RawBook::put(Field field, const Cell& cell) {
    if (cell.text.empty() || has(field)) return;
    std::string value = normalised_cell(field, cell.text);
    if (field == "isbn" || field == "barcode" || (field == "sku" && !is_own)) {
        if (value.starts_with('[') && value.ends_with(']')) // LibraryThing
            value = value.substr(1, value.size() - 2);
        if (const std::string_view code = unwrapped(value); !code.empty()) codes.emplace_back(field, code);
        value = std::string(field == "sku" ? trimmed(unwrapped(value)) : "");
    }
    if (!value.empty())
        cells.emplace(field, Cell{std::move(value), cell.kind, cell.currency, {}, cell.decimals});
}

void RawBook::add_author(std::string_view name) {
    std::string value = normalised_cell("authors", name);
    if (!value.empty()) authors.push_back(std::move(value));
}

std::string_view RawBook::text(Field field) const {
    const auto found = cells.find(field);
    return found == cells.end() ? std::string_view() : found->second.text;
}

FileNote* Notes::find_or_add(std::string_view code, const std::string& text, std::string_view value) {
    const auto found = std::ranges::find(notes_, text, &FileNote::text);
    if (found != notes_.end()) return &*found;
    if (notes_.size() == notes_max) return nullptr;
    return &notes_.emplace_back(FileNote{std::string(code), text, excerpt(value)});
}

void Notes::add(std::string_view code, const std::string& sentence, std::string_view value) {
    find_or_add(code, sentence, value);
}

void Notes::count(std::string_view code, std::uint64_t line, const std::string& what,
                  std::string_view example) {
    FileNote* note = find_or_add(code, what, example);
    if (note != nullptr && note->rows++ == 0) note->line = line;
}

std::uint64_t Notes::own_line(std::uint64_t line) {
    if (line == last_line_) add("shared-line", "Records that share a line are counted as one line each.");
    return last_line_ = std::max(line, last_line_ + 1);
}

void Notes::add_remark(RowRemark remark) {
    if (remarks.size() < RowRemark::count_max / (is_among(remark.outcome, "read text") ? 2 : 1))
        return remarks.push_back(std::move(remark));
    count("more-remarks", remark.line, "further remarks, and rows that are left out, are not listed");
}

void Notes::ignore_column(const std::string& name) {
    if (ignored_.size() < CatalogFile::ignored_columns_max && !std::ranges::contains(ignored_, name))
        ignored_.push_back(name);
}

std::vector<FileNote> Notes::all() const {
    std::vector<FileNote> notes = notes_;
    for (FileNote& note : notes) {
        if (note.rows == 0) continue;
        std::string rows = "Line " + std::to_string(note.line);
        if (!note.value.empty() && note.code != "default-needed") rows += " ('" + note.value + "')";
        if (note.rows > 1) rows += " and " + std::to_string(note.rows - 1) + " more";
        note.text = join({rows, note.text + "."}, ": ");
    }
    return notes;
}

void add_authors(RawBook& book, std::string_view text, bool commas, Notes& notes) {
    const std::vector<std::string> names = split_authors(text, commas);
    for (const std::string& name : names)
        book.add_author(name);
    if (names.size() == 1 && text.contains(','))
        notes.count("author-comma", book.line,
                    "a name with a comma is taken as one author; a semicolon separates several", text);
}

} // namespace bookstore::shop::files
