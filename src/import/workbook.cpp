#include "import/workbook.hpp"

#include <zip.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cmath>
#include <map>

#include "import/cells.hpp"
#include "import/html_text.hpp"

namespace bookstore::shop::files {
namespace {

[[noreturn]] void refuse_damaged(const std::string& detail) {
    throw CatalogFileError("is a damaged or incomplete workbook: " + detail);
}

[[noreturn]] void refuse_large(const std::string& detail) {
    throw CatalogFileError("is a workbook " + detail +
                           "; save its sheet as \"CSV UTF-8\", which has no such limit");
}

[[noreturn]] void refuse_expansion() {
    refuse_large("that unpacks to more than " + std::to_string(Workbook::expansion_max) +
                 " times its size or " + std::to_string(Workbook::unpacked_bytes_max >> 30) + " GiB");
}

template <typename Number>
std::optional<Number> stored_number(std::string_view text) {
    Number value{};
    const char* end = text.data() + text.size();
    const auto result = std::from_chars(text.data(), text.data() + text.size(), value);
    return result.ec == std::errc{} && result.ptr == end ? std::optional(value) : std::nullopt;
}

/// Joins the runs of a text, without its phonetic guide, and decodes _x000D_.
std::string stored_text(const XmlElement& element) {
    std::string runs = element.child("t").text, text;
    for (const XmlElement* run : element.all("r"))
        runs += run->child("t").text;
    std::string_view rest = runs;
    for (std::size_t at = rest.find("_x"); at != std::string_view::npos; at = rest.find("_x")) {
        const bool fits = at + 6 < rest.size() && rest[at + 6] == '_';
        const std::string decoded = fits ? html_entity("#" + std::string(rest.substr(at + 1, 5))) : "";
        (text += rest.substr(0, at)) += decoded.empty() ? "_x" : decoded;
        rest.remove_prefix(at + (decoded.empty() ? 2 : 7));
    }
    return text += rest;
}

/// "C7" -> 2. Nothing if the cell does not say.
std::optional<std::size_t> column_index(std::string_view reference) {
    std::size_t column = 0;
    for (const char c : reference.substr(0, 4))
        if (c >= 'A' && c <= 'Z') column = column * 26 + static_cast<std::size_t>(c - 'A') + 1;
    return column == 0 ? std::nullopt : std::optional(column - 1);
}

/// The letters of a number format that are neither quoted, escaped nor in brackets.
std::string format_letters(std::string_view code) {
    std::string letters;
    for (std::size_t i = 0; i < code.size(); ++i) {
        if (code[i] == '"' || code[i] == '[')
            i = std::min(code.find(code[i] == '[' ? ']' : '"', i + 1), code.size());
        else if (code[i] == '\\' || code[i] == '_' || code[i] == '*')
            ++i;
        else
            letters += code[i];
    }
    return lower_ascii(letters);
}

/// The currency that a number format shows beside a positive number: [$£-809], "kr", \$ or €. Else empty.
std::string format_currency(std::string_view code) {
    std::string literal;
    for (std::size_t i = 0; i < code.size() && code[i] != ';'; ++i) {
        const char c = code[i];
        if (c == '"' || c == '[') {
            const std::size_t end = std::min(code.find(c == '[' ? ']' : '"', i + 1), code.size());
            const std::string_view inside = code.substr(i + 1, end - i - 1);
            if (c == '"') literal += inside;
            if (c == '[' && inside.starts_with('$')) literal += inside.substr(0, inside.find('-')).substr(1);
            i = end;
        } else if (c == '_' || c == '*') { // the next character only gives a width, or fills the cell
            ++i;
            while (i + 1 < code.size() && (code[i + 1] & 0xc0) == 0x80)
                ++i;
        } else if (c == '\\') {
            literal += code.substr(++i, 1);
        } else if (c == '$' || (c & 0x80) != 0) {
            literal += c;
        }
    }
    for (const std::string_view filler : {" ", "\u00a0", ",-", ".-", "-"})
        literal = replaced(literal, filler, "");
    return is_currency_mark(literal) ? literal : "";
}

} // namespace

Workbook::Workbook(const ByteSource& source) : archive_(nullptr, zip_discard) {
    open_archive(source);
    if (zip_name_locate(archive_.get(), "xl/workbook.xml", ZIP_FL_NOCASE) < 0)
        throw CatalogFileError(
            "is a zip archive but no xlsx workbook; unpack it, or, if it is a spreadsheet of "
            "another kind (ods, xlsb, Numbers), save it as xlsx or \"CSV UTF-8\"");
    read_directory();
}

Workbook::~Workbook() = default;

void Workbook::open_archive(const ByteSource& source) {
    std::string buffer(64u << 10, '\0');
    while (const std::size_t bytes = source(buffer.data(), buffer.size())) {
        if (file_.size() + bytes > file_bytes_max)
            refuse_large("of more than " + std::to_string(file_bytes_max >> 20) + " MiB");
        file_.append(buffer, 0, bytes);
    }
    bytes_left_ = std::min(unpacked_bytes_max, (16u << 20) + expansion_max * file_.size());
    zip_source_t* bytes = zip_source_buffer_create(file_.data(), file_.size(), 0, nullptr);
    archive_.reset(zip_open_from_source(bytes, ZIP_RDONLY, nullptr));
    if (archive_) return;
    zip_source_free(bytes);
    refuse_damaged("its zip directory cannot be read");
}

ByteSource Workbook::part(const std::string& name) {
    zip_stat_t about{};
    if (zip_stat(archive_.get(), name.c_str(), ZIP_FL_NOCASE, &about) != 0)
        refuse_damaged(shown(name) + " is missing");
    if (about.size > bytes_left_) refuse_expansion();
    zip_file_t* opened = zip_fopen_index(archive_.get(), about.index, 0);
    if (opened == nullptr) refuse_damaged(zip_strerror(archive_.get()));
    return [this, file = std::shared_ptr<zip_file_t>(opened, zip_fclose)](char* buffer, std::size_t size) {
        const zip_int64_t bytes = zip_fread(file.get(), buffer, size);
        if (bytes < 0) refuse_damaged(zip_file_strerror(file.get()));
        charge(static_cast<std::uint64_t>(bytes)); // the directory may understate the size
        return static_cast<std::size_t>(bytes);
    };
}

void Workbook::charge(std::uint64_t bytes) {
    if (bytes > bytes_left_) refuse_expansion();
    bytes_left_ -= bytes;
}

void Workbook::read_directory() {
    std::map<std::string, std::string, std::less<>> targets; // by the relationship's id
    std::string texts, styles;
    XmlReader links(part("xl/_rels/workbook.xml.rels"), "Relationships");
    const XmlElement relationships = links.next().value_or(XmlElement());
    for (const XmlElement& link : relationships.children) {
        const std::string target(link.attribute("Target"));
        const std::string name = target.starts_with('/') ? target.substr(1) : "xl/" + target;
        const std::string_view type = link.attribute("Type");
        if (type.ends_with("/worksheet")) targets.emplace(link.attribute("Id"), name);
        if (type.ends_with("/sharedStrings")) texts = name;
        if (type.ends_with("/styles")) styles = name;
    }
    XmlReader book(part("xl/workbook.xml"), "workbookPr sheet");
    while (const auto element = book.next()) {
        from_1904_ = from_1904_ || is_among(element->attribute("date1904"), "1 true");
        const auto target = targets.find(element->attribute("id"));
        if (target == targets.end() || is_among(element->attribute("state"), "hidden veryHidden")) continue;
        if (names_.size() == sheets_max)
            refuse_large("of more than " + std::to_string(sheets_max) + " sheets");
        names_.push_back(shown(element->attribute("name")));
        parts_.push_back(target->second.substr(0, 1'000));
    }
    if (names_.empty()) throw CatalogFileError("is a workbook without a visible sheet");
    if (!texts.empty()) read_texts(texts);
    if (!styles.empty()) read_styles(styles);
}

void Workbook::read_texts(const std::string& name) {
    zip_stat_t about{};
    const auto refuse = [] {
        refuse_large("with more than " + std::to_string(texts_bytes_max >> 20) + " MiB of texts");
    };
    if (zip_stat(archive_.get(), name.c_str(), ZIP_FL_NOCASE, &about) != 0) return;
    if (about.size > texts_bytes_max) refuse();
    XmlReader items(part(name), "si");
    while (const auto item = items.next()) {
        texts_ += stored_text(*item);
        if (texts_.size() + text_ends_.size() * sizeof(std::uint32_t) > texts_bytes_max) refuse();
        text_ends_.push_back(static_cast<std::uint32_t>(texts_.size()));
    }
}

/// A date is a number with the format of a date.
void Workbook::read_styles(const std::string& name) {
    std::map<int, Format> formats;
    formats[17].style = Style::month;
    for (const int built_in : {14, 15, 16, 22, 27, 28, 29, 30, 31, 36, 50, 51, 54, 57, 58})
        formats[built_in].style = Style::day;
    const auto id_of = [](const XmlElement& element) {
        return stored_number<int>(element.attribute("numFmtId")).value_or(0);
    };
    XmlReader lists(part(name), "numFmts cellXfs");
    while (const auto styles = lists.next()) {
        for (const XmlElement* format : styles->all("numFmt")) {
            const std::string letters = format_letters(format->attribute("formatCode"));
            const auto has = [&](const char* any) { return letters.find_first_of(any) != std::string::npos; };
            Format& known = formats[id_of(*format)];
            known.currency = format_currency(format->attribute("formatCode"));
            known.style = has("#0")   ? Style::number
                          : has("d")  ? Style::day
                          : has("ym") ? Style::month
                                      : Style::number;
        }
        if (styles->name != "cellXfs") continue;
        for (const XmlElement* style : styles->all("xf"))
            styles_.push_back(formats.contains(id_of(*style)) ? formats[id_of(*style)] : Format());
        return;
    }
}

void Workbook::open_sheet(std::size_t index) {
    rows_.emplace(part(parts_.at(index)), "row");
    row_ = 0;
}

std::optional<TextRecord> Workbook::next() {
    while (const auto row = rows_ ? rows_->next() : std::nullopt) {
        TextRecord record;
        row_ =
            std::max<std::uint64_t>(row_ + 1, stored_number<std::uint32_t>(row->attribute("r")).value_or(0));
        record.line = row_;
        std::size_t next_column = 0, bytes = 0;
        for (const XmlElement* element : row->all("c")) {
            const std::size_t column = column_index(element->attribute("r")).value_or(next_column);
            next_column = column + 1;
            Cell cell = cell_of(*element);
            if (trimmed(cell.text).empty()) continue;
            bytes += cell.text.size();
            if (column >= columns_max)
                record.problem = "has more than " + std::to_string(columns_max) + " columns";
            if (bytes > record_bytes_max)
                record.problem = "is longer than " + std::to_string(record_bytes_max) + " bytes";
            if (!record.problem.empty()) return record;
            record.cells.resize(std::max(record.cells.size(), next_column));
            record.cells[column] = std::move(cell);
        }
        if (!record.cells.empty()) return record;
    }
    return std::nullopt;
}

Cell Workbook::cell_of(const XmlElement& cell) {
    const std::string_view type = cell.attribute("t"), value = cell.value("v");
    if (type == "inlineStr") return {stored_text(cell.child("is"))};
    if (type == "str") return {std::string(value)};
    if (value.empty())
        return cell.child("f").name.empty() ? Cell() : Cell{"=" + cell.child("f").text, Cell::Kind::error};
    if (type == "e") return {std::string(value), Cell::Kind::error};
    if (type == "b") return {value == "0" || value == "false" ? "FALSE" : "TRUE"};
    if (type == "d") return {std::string(value.substr(0, 10)), Cell::Kind::date};
    if (type != "s") {
        const std::size_t style = stored_number<std::size_t>(cell.attribute("s")).value_or(0);
        if (style >= styles_.size()) return number_of(value, Style::number);
        Cell result = number_of(value, styles_[style].style);
        result.currency = styles_[style].currency;
        return result;
    }
    const std::size_t index = stored_number<std::size_t>(value).value_or(text_ends_.size());
    if (index >= text_ends_.size())
        refuse_damaged("a cell of row " + std::to_string(row_) + " refers to a missing text");
    const std::size_t first = index == 0 ? 0 : text_ends_[index - 1];
    charge(text_ends_[index] - first);
    return {texts_.substr(first, text_ends_[index] - first)};
}

Cell Workbook::number_of(std::string_view text, Style style) const {
    const auto stored = stored_number<double>(text);
    if (!stored || !std::isfinite(*stored)) return {std::string(text), Cell::Kind::error};
    constexpr double last_day = 2'958'465; // 9999-12-31
    if (style != Style::number && *stored >= 1 && *stored <= last_day) {
        using namespace std::chrono;
        const int serial = static_cast<int>(*stored); // Excel counts a 29 February 1900
        const sys_days zero = from_1904_ ? year(1904) / 1 / 1 : year(1899) / 12 / (serial < 60 ? 31 : 30);
        const year_month_day date = zero + days(serial);
        const std::string digits = std::to_string(static_cast<int>(date.year())) + "-" +
                                   std::to_string(static_cast<unsigned>(date.month())) + "-" +
                                   std::to_string(static_cast<unsigned>(date.day()));
        return {parse_date_cell(digits).date.substr(0, style == Style::month ? 7 : 10), Cell::Kind::date};
    }
    // Spreadsheets show 15 digits, and store 12.99 as 12.989999999999998.
    std::array<char, 400> digits{};
    char* end = std::to_chars(digits.begin(), digits.end(), *stored, std::chars_format::general, 15).ptr;
    const double rounded = stored_number<double>({digits.data(), end}).value_or(*stored);
    end = std::to_chars(digits.begin(), digits.end(), rounded, std::chars_format::fixed).ptr;
    return {std::string(digits.data(), end), Cell::Kind::number};
}

} // namespace bookstore::shop::files
