#include "shop/files/rows/workbook.hpp"

#include <zip.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cmath>
#include <filesystem>
#include <map>

#include <unicode/unistr.h>

#include "shop/files/cells.hpp"

namespace bookstore::shop::files {
namespace {

[[noreturn]] void refuse_damaged(const std::string& detail) {
    throw CatalogFileError("is a damaged or incomplete workbook: " + detail);
}

[[noreturn]] void refuse_large(const std::string& detail) {
    throw CatalogFileError("is a workbook " + detail +
                               "; save its sheet as \"CSV UTF-8\", which has no such limit",
                           "too-large");
}

[[noreturn]] void refuse_expansion() {
    refuse_large("that unpacks to more than " + std::to_string(Workbook::expansion_max) +
                 " times its size or " + std::to_string(Workbook::unpacked_bytes_max >> 30) + " GiB");
}

template <typename Number>
std::optional<Number> stored_number(std::string_view text, auto... base) {
    Number value{};
    const char* end = std::to_address(text.end());
    const auto result = std::from_chars(std::to_address(text.begin()), end, value, base...);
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
        std::string decoded;
        if (const UChar32 code = fits ? stored_number<UChar32>(rest.substr(at + 2, 4), 16).value_or(0) : 0;
            code > 0)
            icu::UnicodeString(code).toUTF8String(decoded);
        (text += rest.substr(0, at)) += decoded.empty() ? "_x" : decoded;
        rest.remove_prefix(at + (decoded.empty() ? 2 : 7));
    }
    return text += rest;
}

bool strikes_out(const XmlElement& font) {
    const XmlElement& strike = font.child("strike");
    return !strike.name.empty() && !is_among(strike.attribute("val"), "0 false");
}

bool has_struck_run(const XmlElement& text) {
    return std::ranges::any_of(text.children,
                               [](const XmlElement& run) { return strikes_out(run.child("rPr")); });
}

/// Whether a piece of a sheet has a cell with a value: "7</v>", but not a formula's "<v></v>".
bool has_value(std::string_view xml) {
    for (std::size_t at = xml.find("</", 1); at != std::string_view::npos; at = xml.find("</", at + 2)) {
        if (xml[at - 1] == '>' || xml[at - 1] == ' ') continue;
        const std::string_view tag = xml.substr(at + 2, xml.find('>', at) - at - 2);
        if (is_among(tag.substr(tag.find(':') + 1), "v t")) return true;
    }
    return false;
}

/// "C7" -> 2. Nothing if the cell does not say.
std::optional<std::size_t> column_index(std::string_view reference) {
    std::size_t column = 0;
    for (const char c : reference.substr(0, 4))
        if (c >= 'A' && c <= 'Z') column = column * 26 + static_cast<std::size_t>(c - 'A') + 1;
    return column == 0 ? std::nullopt : std::optional(column - 1);
}

/// The name of the part to which a part in `folder` refers.
std::string linked_part(const std::filesystem::path& folder, const XmlElement& link) {
    return (folder / link.attribute("Target").substr(0, 1'000)).lexically_normal().relative_path().string();
}

} // namespace

Workbook::Workbook(const ByteSource& source) : archive_(nullptr, zip_discard) {
    open_archive(source);
    std::string main = "xl/workbook.xml";
    if (stored_name(main).empty() && !stored_name("_rels/.rels").empty()) {
        XmlReader links(part("_rels/.rels"), "Relationship");
        while (const auto link = links.next())
            if (link->attribute("Type").ends_with("/officeDocument")) main = linked_part("", *link);
    }
    if (stored_name(main).empty() || !main.ends_with(".xml"))
        throw CatalogFileError(
            "is a zip archive but no xlsx workbook; unpack it, or, if it is a spreadsheet of "
            "another kind (ods, xlsb, Numbers), save it as xlsx or \"CSV UTF-8\"",
            "format");
    read_directory(main);
}

Workbook::~Workbook() = default;

void Workbook::open_archive(const ByteSource& source) {
    std::string buffer(64u << 10, '\0');
    while (const std::size_t bytes = source(buffer.data(), buffer.size())) {
        if (file_.size() + bytes > file_bytes_max)
            refuse_large("of more than " + std::to_string(file_bytes_max >> 20) + " MiB");
        file_.append(buffer, 0, bytes);
    }
    merge_bytes_left_ = bytes_left_ =
        std::min(unpacked_bytes_max, (16u << 20) + expansion_max * file_.size());
    zip_source_t* bytes = zip_source_buffer_create(file_.data(), file_.size(), 0, nullptr);
    archive_.reset(zip_open_from_source(bytes, ZIP_RDONLY, nullptr));
    if (archive_) return;
    zip_source_free(bytes);
    refuse_damaged("its zip directory cannot be read");
}

/// Some Windows programs write backslashes.
std::string Workbook::stored_name(const std::string& name) const {
    for (const std::string& spelling : {name, replaced(name, "/", "\\"), replaced(name, "\\", "/")})
        if (zip_name_locate(archive_.get(), spelling.c_str(), ZIP_FL_NOCASE) >= 0) return spelling;
    return {};
}

ByteSource Workbook::part(const std::string& name) {
    zip_stat_t about{};
    if (zip_stat(archive_.get(), stored_name(name).c_str(), ZIP_FL_NOCASE, &about) != 0)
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

void Workbook::read_directory(const std::string& main) {
    const std::filesystem::path path(main), folder = path.parent_path();
    std::map<std::string, std::string, std::less<>> targets; // by the relationship's id
    std::string texts, styles;
    XmlReader links(part((folder / "_rels" / path.filename()).string() + ".rels"), "Relationships");
    const XmlElement relationships = links.next().value_or(XmlElement());
    for (const XmlElement& link : relationships.children) {
        const std::string name = linked_part(folder, link);
        const std::string_view type = link.attribute("Type");
        if (type.ends_with("/worksheet")) targets.emplace(link.attribute("Id"), name);
        if (type.ends_with("/sharedStrings")) texts = name;
        if (type.ends_with("/styles")) styles = name;
    }
    XmlReader book(part(main), "workbookPr sheet");
    while (const auto element = book.next()) {
        from_1904_ = from_1904_ || is_among(element->attribute("date1904"), "1 true");
        const auto target = targets.find(element->attribute("id"));
        if (target == targets.end() || is_among(element->attribute("state"), "hidden veryHidden")) continue;
        if (names_.size() == sheets_max)
            refuse_large("of more than " + std::to_string(sheets_max) + " sheets");
        names_.push_back(excerpt(first_of({element->attribute("name"), "?"})));
        parts_.push_back(target->second);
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
    if (zip_stat(archive_.get(), stored_name(name).c_str(), ZIP_FL_NOCASE, &about) != 0) return;
    if (about.size > texts_bytes_max) refuse();
    XmlReader items(part(name), "si");
    while (const auto item = items.next()) {
        texts_ += stored_text(*item);
        struck_texts_.push_back(has_struck_run(*item));
        if (texts_.size() + text_ends_.size() * sizeof(std::uint32_t) > texts_bytes_max) refuse();
        text_ends_.push_back(static_cast<std::uint32_t>(texts_.size()));
    }
}

void Workbook::read_styles(const std::string& name) {
    XmlReader styles(part(name), "numFmt font xf", "numFmts fonts cellXfs");
    std::vector<bool> struck_fonts;
    while (const auto element = styles.next()) {
        if (styles_.size() + formats_.size() + struck_fonts.size() > styles_max)
            refuse_large("of more than " + std::to_string(styles_max) + " cell formats");
        const int id = stored_number<int>(element->attribute("numFmtId")).value_or(0);
        const std::size_t font = stored_number<std::size_t>(element->attribute("fontId")).value_or(0);
        if (element->name == "font")
            struck_fonts.push_back(strikes_out(*element));
        else if (element->name == "numFmt")
            formats_.insert_or_assign(id, NumberFormat(element->attribute("formatCode")));
        else
            styles_.push_back({&formats_.try_emplace(id, NumberFormat::built_in(id)).first->second,
                               font < struck_fonts.size() && struck_fonts[font]});
    }
}

/// A sheet lists its merged cells after its rows, so it is read twice.
void Workbook::read_layout(const std::string& name) {
    const auto row_of = [](std::string_view cell) {
        cell.remove_prefix(std::min(cell.find_first_of(decimal_digits), cell.size()));
        return stored_number<std::uint64_t>(cell).value_or(0);
    };
    merges_.clear();
    open_merges_.clear();
    hidden_columns_.reset();
    std::swap(bytes_left_, merge_bytes_left_);
    const auto counting_empty = [this, source = part(name)](char* buffer, std::size_t size) {
        const std::string_view xml(buffer, source(buffer, size));
        if (!has_value(xml)) empty_.add(static_cast<std::size_t>(std::ranges::count(xml, '<')), xml.size());
        return xml.size();
    };
    XmlReader ranges(counting_empty, "col mergeCell");
    while (const auto range = ranges.next()) {
        if (is_among(range->attribute("hidden"), "1 true")) {
            const auto all = ~std::bitset<columns_max>();
            hidden_columns_ |=
                (all << (stored_number<std::size_t>(range->attribute("min")).value_or(0) - 1)) &
                ~(all << stored_number<std::size_t>(range->attribute("max")).value_or(0));
        }
        const auto corners = split(range->attribute("ref"), ":");
        const Merge merge{row_of(corners.front()), row_of(corners.back()),
                          column_index(corners.front()).value_or(0)};
        if (merge.last_row > merge.first_row) merges_.push_back(merge);
        if (merges_.size() > merges_max)
            refuse_large("of more than " + std::to_string(merges_max) + " merged cells");
    }
    std::swap(bytes_left_, merge_bytes_left_);
    std::ranges::sort(merges_, std::greater(), &Merge::first_row);
}

void Workbook::continue_merges(TextRecord& record) {
    std::erase_if(open_merges_, [&](const auto& open) { return open.second.first < row_; });
    std::size_t bytes = 0;
    for (const auto& [column, open] : open_merges_) {
        bytes += sizeof(Cell) + open.second.text.size();
        record.merged.emplace(column, open.second);
    }
    charge(bytes);
    if (bytes > record_bytes_max) refuse_large("with more than 1 MiB of merged cells in a row");
    for (; !merges_.empty() && merges_.back().first_row <= row_; merges_.pop_back())
        if (const Merge& merge = merges_.back();
            merge.first_row == row_ && merge.column < record.cells.size())
            open_merges_[merge.column] = {merge.last_row, record.cells[merge.column]};
}

void Workbook::open_sheet(std::size_t index, std::uint64_t lines_before) {
    lines_before_ = lines_before;
    read_layout(parts_.at(index));
    rows_.emplace(part(parts_.at(index)), "row");
    row_ = 0;
}

std::optional<TextRecord> Workbook::next() {
    while (const auto row = rows_ ? rows_->next() : std::nullopt) {
        TextRecord record;
        row_ =
            std::max<std::uint64_t>(row_ + 1, stored_number<std::uint32_t>(row->attribute("r")).value_or(0));
        record.line = last_line();
        record.is_hidden = is_among(row->attribute("hidden"), "1 true");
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
            cell.is_struck = cell.is_struck || style_of(*element).is_struck;
            cell.is_hidden = hidden_columns_[column];
            record.cells[column] = std::move(cell);
        }
        if (record.cells.empty()) {
            empty_in_rows_.add(1);
            continue;
        }
        continue_merges(record);
        return record;
    }
    return std::nullopt;
}

Workbook::Style Workbook::style_of(const XmlElement& cell) const {
    static const NumberFormat general("");
    const std::size_t index = stored_number<std::size_t>(cell.attribute("s")).value_or(0);
    return index < styles_.size() ? styles_[index] : Style{&general};
}

Cell Workbook::cell_of(const XmlElement& cell) {
    const std::string_view type = cell.attribute("t"), value = cell.value("v");
    if (type == "inlineStr")
        return {.text = stored_text(cell.child("is")), .is_struck = has_struck_run(cell.child("is"))};
    if (type == "str") return {std::string(value)};
    if (value.empty())
        return cell.child("f").name.empty() ? Cell() : Cell{"=" + cell.child("f").text, Cell::Kind::error};
    if (type == "e") return {std::string(value), Cell::Kind::error};
    if (type == "b") return {value == "0" || value == "false" ? "FALSE" : "TRUE"};
    if (type == "d") return {std::string(value.substr(0, 10)), Cell::Kind::date};
    if (type != "s") return number_of(value, *style_of(cell).format);
    const std::size_t index = stored_number<std::size_t>(value).value_or(text_ends_.size());
    if (index >= text_ends_.size())
        refuse_damaged("a cell of row " + std::to_string(row_) + " refers to a missing text");
    const std::size_t first = index == 0 ? 0 : text_ends_[index - 1];
    charge(text_ends_[index] - first);
    return {.text = texts_.substr(first, text_ends_[index] - first), .is_struck = struck_texts_[index]};
}

Cell Workbook::number_of(std::string_view text, const NumberFormat& format) const {
    const auto stored = stored_number<double>(text);
    if (!stored || !std::isfinite(*stored)) return {std::string(text), Cell::Kind::error};
    constexpr double last_day = 2'958'465; // 9999-12-31
    if (format.date_size() > 0 && *stored >= 1 && *stored <= last_day) {
        using namespace std::chrono;
        const int serial = static_cast<int>(*stored); // Excel counts a 29 February 1900
        const sys_days zero = from_1904_ ? year(1904) / 1 / 1 : year(1899) / 12 / (serial < 60 ? 31 : 30);
        const year_month_day date = zero + days(serial);
        const std::string digits = std::to_string(static_cast<int>(date.year())) + "-" +
                                   std::to_string(static_cast<unsigned>(date.month())) + "-" +
                                   std::to_string(static_cast<unsigned>(date.day()));
        return {parse_date_cell(digits).date.substr(0, format.date_size()), Cell::Kind::date};
    }
    // Spreadsheets show 15 digits, and store 12.99 as 12.989999999999998.
    std::array<char, 400> digits{};
    char* end = std::to_chars(digits.begin(), digits.end(), *stored, std::chars_format::general, 15).ptr;
    const double rounded = stored_number<double>({digits.data(), end}).value_or(*stored);
    end = std::to_chars(digits.begin(), digits.end(), rounded, std::chars_format::fixed).ptr;
    return format.cell_of(rounded, std::string(digits.data(), end));
}

} // namespace bookstore::shop::files
