#include "import/raw_book.hpp"

#include <algorithm>

#include <bookstore/base/text.hpp>

#include "import/cells.hpp"

namespace bookstore::shop::files {
namespace {

/// Replaces line ends and tabs by spaces: long titles are often broken to fit a column.
std::string on_one_line(std::string text) {
    if (text.find('\r') != std::string::npos) text = replaced(text, "\r\n", " ");
    std::ranges::replace_if(text, [](char c) { return c == '\n' || c == '\r' || c == '\t'; }, ' ');
    return text;
}

std::string normalised_cell(std::uint64_t line, Field field, std::string_view text) {
    auto normalised = base::normalise(text);
    if (!normalised)
        throw NotUtf8("line " + std::to_string(line) + ": " + std::string(field), std::string(text));
    return field == "description" ? std::move(*normalised) : on_one_line(std::move(*normalised));
}

} // namespace

Field field_named(std::string_view name) {
    Field found = name == "price" ? "price" : "";
    for_each_column([&]<typename F>(F) { found = F::name == name ? F::name : found; });
    return found;
}

void RawBook::put(Field field, const Cell& cell) {
    if (cell.text.empty() || has(field)) return;
    std::string value = normalised_cell(line, field, cell.text);
    if (field == "isbn" || field == "barcode" || field == "sku") {
        if (const std::string_view code = unwrapped(value); !code.empty()) codes.emplace_back(field, code);
    } else if (!value.empty()) {
        cells.emplace(field, Cell{std::move(value), cell.kind, cell.currency});
    }
}

void RawBook::add_author(std::string_view name) {
    std::string value = normalised_cell(line, "authors", name);
    if (!value.empty()) authors.push_back(std::move(value));
}

std::string_view RawBook::text(Field field) const {
    const auto found = cells.find(field);
    return found == cells.end() ? std::string_view() : found->second.text;
}

Notes::Note* Notes::find_or_add(const std::string& what) {
    const auto found = std::ranges::find(notes_, what, &Note::what);
    if (found != notes_.end()) return &*found;
    return notes_.size() < notes_max ? &notes_.emplace_back(Note{what, ""}) : nullptr;
}

void Notes::add(const std::string& sentence) {
    find_or_add(sentence);
}

void Notes::count(std::uint64_t line, const std::string& what, std::string_view example) {
    Note* note = find_or_add(what);
    if (note != nullptr && note->rows++ == 0)
        note->first = "Line " + std::to_string(line) + (example.empty() ? "" : " (" + shown(example) + ")");
}

void Notes::ignore_column(const std::string& name) {
    if (ignored_.size() < CatalogFile::ignored_columns_max &&
        std::ranges::find(ignored_, name) == ignored_.end())
        ignored_.push_back(name);
}

std::vector<std::string> Notes::sentences() const {
    std::vector<std::string> all;
    all.reserve(notes_.size());
    for (const auto& [what, first, rows] : notes_) {
        const std::string more = rows > 1 ? " and " + std::to_string(rows - 1) + " more" : "";
        all.push_back(rows == 0 ? what : join({first + more, what + "."}, ": "));
    }
    return all;
}

} // namespace bookstore::shop::files
