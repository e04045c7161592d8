#include "shop/files/rows/text_records.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <unicode/unistr.h>

#include "shop/files/cells.hpp"

namespace bookstore::shop::files {
namespace {

constexpr std::size_t buffer_bytes = 64u << 10;

constexpr auto binary_formats = std::to_array<std::pair<std::string_view, const char*>>(
    {{"%PDF-", "a PDF document"},
     {"\xd0\xcf\x11\xe0", "an Excel 97 workbook or a workbook with a password"},
     {"\xff\xd8\xff", "a JPEG picture"},
     {"\x89PNG", "a PNG picture"},
     {"GIF8", "a GIF picture"},
     {"RIFF", "a picture or a recording"},
     {"7z\xbc\xaf", "compressed with 7-Zip"},
     {"\x1f\x8b", "compressed with gzip"}});

UConverter* open_converter(const std::string& encoding) {
    UErrorCode failure = U_ZERO_ERROR;
    UConverter* converter = ucnv_open(encoding.c_str(), &failure);
    if (U_FAILURE(failure))
        throw std::invalid_argument("encoding '" + encoding +
                                    "' is unknown; known are e.g. windows-1252, iso-8859-15 and utf-16le");
    ucnv_setToUCallBack(converter, UCNV_TO_U_CALLBACK_STOP, nullptr, nullptr, nullptr, &failure);
    return converter;
}

bool is_blank(int c) {
    return c == ' ' || c == '\t';
}

/// The encoding in <?xml ... ?>, or else UTF-8. Ignores a declared UTF-16: `bytes` would not read as ASCII.
std::string declared_encoding(std::string_view bytes) {
    if (!bytes.starts_with("<?xml")) return "UTF-8";
    bytes = bytes.substr(0, bytes.find('>'));
    const auto parts = split(bytes.substr(std::min(bytes.find("encoding"), bytes.size())), "\"'");
    const std::string name = parts.size() < 2 ? "" : lower_ascii(parts[1].substr(0, 40));
    if (name.empty() || name.starts_with("utf")) return "UTF-8";
    return name == "iso-8859-1" ? "windows-1252" : name; // as Windows programs mean it
}

/// Returns a sample that helps to identify the encoding: the text around the byte at `at`, and later words
/// with other non-ASCII bytes.
std::string telling_sample(std::string_view bytes, std::size_t at) {
    constexpr std::size_t context_bytes = 40;
    const std::size_t first = std::max(bytes.find_last_of("\r\n>", at) + 1, at - std::min(at, context_bytes));
    std::string sample(
        bytes.substr(first, std::min(bytes.find_first_of("\r\n<", at), at + context_bytes) - first));
    const auto is_new = [&](char c) { return (c & 0x80) != 0 && !sample.contains(c); };
    for (const std::string_view word : split(bytes.substr(at), " ,;\t\r\n<>\""))
        if (!sample.contains('\0') && sample.size() + word.size() < 4 * context_bytes &&
            std::ranges::any_of(word, is_new))
            (sample += ' ') += word;
    return sample;
}

/// The error for the byte at `at`. It shows a sample in each usual encoding that reads it differently.
CatalogFileError encoding_error(std::uint64_t line, const char* wanted, std::string_view bytes,
                                std::size_t at) {
    constexpr std::size_t shown_max = 3, shown_bytes_max = 300;
    const std::string sample = telling_sample(bytes, at);
    std::vector<EncodedText> readings;
    std::vector<std::string> options, others;
    for (const std::string_view name : split(word_list("encodings"), " ")) {
        std::string text;
        icu::UnicodeString(sample.data(), static_cast<std::int32_t>(sample.size()), std::string(name).c_str())
            .toUTF8String(text);
        text = excerpt(text, shown_bytes_max);
        const bool is_new = !std::ranges::contains(readings, text, &EncodedText::text);
        if (is_new) readings.push_back({std::string(name), text});
        if (is_new && options.size() < shown_max)
            options.push_back("--encoding=" + std::string(name) + " reads '" + text + "'");
        else
            others.emplace_back(name);
    }
    CatalogFileError error("line " + std::to_string(line) + " is not " + wanted +
                               "; save the file as \"CSV UTF-8\", or name its encoding: " +
                               join(options, ", ") + "; others are " + join(others, ", "),
                           "encoding");
    error.encodings = std::move(readings);
    return error;
}

/// Splits a line without its quotes; good enough to compare separators.
std::vector<Cell> rough_cells(std::string_view line, char separator) {
    std::vector<Cell> cells(1);
    bool quoted = false;
    for (const char c : line) {
        if (c == '"')
            quoted = !quoted;
        else if (c != separator || quoted)
            cells.back().text += c;
        else if (cells.size() < columns_max)
            cells.emplace_back();
    }
    return cells;
}

/// Leaves out the empty cells beyond columns_max, which spreadsheets write for formatted columns.
void add_cell(TextRecord& record, std::string text) {
    if (record.cells.size() < columns_max)
        record.cells.push_back({std::move(text)});
    else if (!text.empty())
        record.problem = "has more than " + std::to_string(columns_max) + " columns";
}

} // namespace

void EmptyRows::add(std::size_t rows, std::size_t bytes) {
    bytes_ += std::max(bytes, rows * row_bytes_min);
    if (bytes_ > bytes_max)
        throw CatalogFileError("has more than a million rows without a book, or " +
                                   std::to_string(bytes_max >> 20) +
                                   " MiB of empty cells; delete them, or copy the books to a new sheet",
                               "too-large");
}

TextReader::TextReader(ByteSource source, const std::string& encoding) : source_(std::move(source)) {
    if (!encoding.empty()) converter_.adoptInstead(open_converter(encoding));
}

void TextReader::skip_line(std::size_t seen) {
    for (int c = get(); c != '\n' && c != end; c = get())
        if (++seen > skipped_bytes_max)
            throw CatalogFileError("line " + std::to_string(line_) + ": the row does not end within " +
                                       std::to_string(skipped_bytes_max >> 20) +
                                       " MiB; this is no file of books",
                                   "format");
}

void TextReader::skip_empty_lines(std::string_view signs) {
    for (std::string_view rest = ahead();; rest = ahead()) {
        const std::size_t size = rest.find_first_not_of(signs);
        if (size == std::string_view::npos || (rest[size] != '\n' && rest[size] != '\r')) return;
        empty_rows.add(1, size);
        skip(size);
        get();
    }
}

void TextReader::unread(const std::string& text, std::uint64_t line) {
    text_.replace(0, at_, text);
    at_ = 0;
    line_ = line;
    after_return_ = false;
}

std::size_t TextReader::read(char* buffer, std::size_t size) {
    if (at_ == text_.size() && !fill()) return 0;
    const std::size_t count = text_.copy(buffer, size, at_);
    at_ += count;
    return count;
}

bool TextReader::fill() {
    text_.clear();
    at_ = 0;
    while (text_.empty() && !ended_) {
        raw_.resize(buffer_bytes);
        std::size_t filled = 0;
        do { // fill the first buffer completely, even from a pipe: ahead() needs it
            const std::size_t bytes = source_(raw_.data() + filled, raw_.size() - filled);
            ended_ = bytes == 0;
            filled += bytes;
        } while (!started_ && !ended_ && filled < raw_.size());
        std::string_view bytes(raw_.data(), filled);
        if (!std::exchange(started_, true)) choose_converter(bytes);
        if (zip_)
            text_ = bytes;
        else
            decode(bytes);
    }
    return !text_.empty();
}

/// Chooses the encoding by the file's first `bytes`, and removes a byte order mark from them.
void TextReader::choose_converter(std::string_view& bytes) {
    zip_ = bytes.starts_with("PK\x03\x04");
    for (const auto& [signature, format] : binary_formats)
        if (bytes.starts_with(signature))
            throw CatalogFileError("is not text but " + std::string(format) +
                                       "; save it as xlsx or \"CSV UTF-8\" (or unpack it) first",
                                   "format");
    UErrorCode failure = U_ZERO_ERROR;
    std::int32_t mark_bytes = 0;
    const char* marked = ucnv_detectUnicodeSignature(bytes.data(), static_cast<std::int32_t>(bytes.size()),
                                                     &mark_bytes, &failure);
    if (marked != nullptr && converter_.isValid() &&
        !std::string_view(marked).starts_with(ucnv_getName(converter_.getAlias(), &failure)))
        throw CatalogFileError("begins with the mark of " + std::string(marked) + "; leave out --encoding",
                               "encoding");
    bytes.remove_prefix(static_cast<std::size_t>(mark_bytes));
    if (marked == nullptr && converter_.isValid()) return;
    const std::string name = marked != nullptr ? marked : declared_encoding(bytes);
    try {
        converter_.adoptInstead(open_converter(name));
    } catch (const std::invalid_argument&) {
        throw CatalogFileError("line 1: the encoding " + shown(name) + " is unknown; save the file as UTF-8",
                               "encoding");
    }
}

void TextReader::decode(std::string_view bytes) {
    std::u16string units(2 * bytes.size() + 16, u'\0'); // no converter produces more
    char16_t* out = units.data();
    const char* in = bytes.data();
    UErrorCode failure = U_ZERO_ERROR, ignored = U_ZERO_ERROR;
    ucnv_toUnicode(converter_.getAlias(), &out, units.data() + units.size(), &in, bytes.data() + bytes.size(),
                   nullptr, ended_ ? 1 : 0, &failure);
    icu::UnicodeString(false, units.data(), static_cast<std::int32_t>(out - units.data()))
        .toUTF8String(text_);
    // UTF-16 without a byte order mark would pass as UTF-8. Its zero bytes reveal it: no header has any.
    const bool has_zero = decoded_lines_ == 0 && text_.find('\0') < 2 && text_[0] != text_[1];
    if (!has_zero)
        decoded_lines_ += static_cast<std::uint64_t>(
            std::max(std::ranges::count(text_, '\n'), std::ranges::count(text_, '\r')));
    if (U_FAILURE(failure) || has_zero)
        throw encoding_error(
            decoded_lines_ + 1, ucnv_getName(converter_.getAlias(), &ignored), bytes,
            has_zero ? 0 : static_cast<std::size_t>(std::max(in - bytes.data(), std::ptrdiff_t{1}) - 1));
}

CsvReader::CsvReader(TextReader& text,
                     const std::function<std::size_t(const std::vector<Cell>&)>& known_names)
    : text_(text) {
    text_.skip_empty_lines("");
    std::string_view header = text_.ahead();
    header = header.substr(0, header.find_first_of("\r\n"));
    if (header.starts_with("sep=") && header.size() == 5) { // written by Excel
        separator_ = header.back();
        text_.skip(header.size());
        return;
    }
    std::pair<std::size_t, std::size_t> best; // known names, and cells
    const std::vector<std::string_view> lines = split(text_.ahead(), "\r\n");
    std::size_t seen = 0;
    for (auto line = lines.begin(); line != lines.end() && seen < header_rows_max; ++line) {
        if (line->find_first_not_of(",;\t| ") == std::string_view::npos) continue;
        ++seen;
        for (const char candidate : {',', ';', '\t', '|'}) {
            const std::vector<Cell> cells = rough_cells(*line, candidate);
            const std::pair found(known_names(cells), cells.size());
            if (seen == 1 ? found <= best : found.first <= best.first) continue;
            best = found;
            names_ = found.first;
            separator_ = candidate;
        }
    }
}

std::optional<TextRecord> CsvReader::next() {
    const auto blank = [](const Cell& cell) { return std::ranges::all_of(cell.text, is_blank); };
    const std::string fillers{separator_, ' ', '\t'};
    for (text_.skip_empty_lines(fillers); text_.peek() != TextReader::end; text_.skip_empty_lines(fillers)) {
        TextRecord record = read();
        if (!record.problem.empty() || !std::ranges::all_of(record.cells, blank)) return record;
        text_.empty_rows.add(1, EmptyRows::row_bytes_min * record.cells.size() / 4);
    }
    return std::nullopt;
}

TextRecord CsvReader::read() {
    enum { before, plain, quoted, closed } place = before; // in the cell
    TextRecord record;
    record.line = text_.line();
    std::string cell, blanks; // the blanks follow a closing quote
    std::uint64_t quote_line = 0;
    std::size_t bytes = 0;
    int c = text_.get();
    for (; c != TextReader::end && bytes <= record_bytes_max;
         c = place == quoted ? text_.get_verbatim() : text_.get(), ++bytes) {
        if (place == quoted) {
            if (c != '"') {
                cell += static_cast<char>(c);
            } else if (text_.peek() == '"') {
                cell += static_cast<char>(text_.get());
            } else {
                place = closed;
            }
        } else if (c == '\n') {
            break;
        } else if (c == separator_) {
            add_cell(record, std::move(cell));
            cell.clear();
            place = before;
        } else if (c == '"' && place == before) {
            cell.clear();
            blanks.clear();
            quote_line = text_.line();
            place = quoted;
        } else if (place != closed) {
            cell += static_cast<char>(c);
            if (!is_blank(c)) place = plain;
        } else if (is_blank(c)) {
            blanks += static_cast<char>(c);
        } else if (separator_ == '\t' && cell.find_first_of("\t\r\n") == std::string::npos) {
            cell.insert(0, 1, '"').append(1, '"').append(blanks) += static_cast<char>(c);
            place = plain; // TSV has no quoting
        } else {
            record.code = "quote";
            record.problem = "text follows a closing quote; within quotes, a quote is written twice";
        }
    }
    if (place == quoted && c != TextReader::end)
        throw CatalogFileError("line " + std::to_string(quote_line) +
                                   ": a quote is opened and not closed within " +
                                   std::to_string(record_bytes_max >> 20) + " MiB, the limit of a row",
                               "too-large");
    if (place == quoted) {
        text_.unread(replaced(cell, "\"", "\"\""), quote_line);
        text_.skip_line(0);
        record.code = "quote";
        record.problem = "a quote is opened and not closed";
        return record;
    }
    add_cell(record, std::move(cell));
    record.last_line = text_.line() - (c == '\n' ? 1 : 0);
    if (bytes > record_bytes_max) {
        record.problem = "is longer than " + std::to_string(record_bytes_max) + " bytes";
        if (c != '\n') text_.skip_line(bytes + 1);
    } else if (!record.problem.empty() && record.last_line > record.line) {
        record.problem += "; the row ends in line " + std::to_string(record.last_line);
    }
    return record;
}

} // namespace bookstore::shop::files
