#include "import/rows/text_records.hpp"

#include <algorithm>
#include <array>
#include <stdexcept>

#include <unicode/ucsdet.h>
#include <unicode/unistr.h>

#include <bookstore/base/text.hpp>

#include "import/cells.hpp"

namespace bookstore::shop::files {
namespace {

constexpr std::size_t buffer_bytes = 64u << 10;

struct Signature {
    std::string_view bytes;
    const char* meaning;
};

using namespace std::string_view_literals;

constexpr std::array byte_order_marks{
    Signature{"\xef\xbb\xbf"sv, ""}, // UTF-8
    Signature{"\xff\xfe\0\0"sv, "UTF-32LE"}, Signature{"\0\0\xfe\xff"sv, "UTF-32BE"},
    Signature{"\xff\xfe"sv, "UTF-16LE"},     Signature{"\xfe\xff"sv, "UTF-16BE"},
};

constexpr std::array binary_formats{
    Signature{"%PDF-"sv, "a PDF document"},
    Signature{"\xd0\xcf\x11\xe0"sv, "an Excel 97 workbook or a workbook with a password"},
    Signature{"\x1f\x8b"sv, "compressed with gzip"},
};

template <typename Signatures>
const Signature* find_signature(const Signatures& signatures, std::string_view bytes) {
    const auto found =
        std::ranges::find_if(signatures, [&](const Signature& s) { return bytes.starts_with(s.bytes); });
    return found == signatures.end() ? nullptr : &*found;
}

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

void limit_skipping(std::size_t bytes, std::uint64_t line) {
    if (bytes > skipped_bytes_max)
        throw CatalogFileError("line " + std::to_string(line) + ": the row does not end within " +
                                   std::to_string(skipped_bytes_max >> 20) + " MiB; this is no file of books",
                               "format");
}

/// The encoding in <?xml ... ?>. Empty for UTF-8, and for UTF-16, which text with such bytes cannot be.
std::string declared_encoding(std::string_view bytes) {
    if (!bytes.starts_with("<?xml")) return {};
    bytes = bytes.substr(0, bytes.find('>'));
    const auto parts = split(bytes.substr(std::min(bytes.find("encoding"), bytes.size())), "\"'");
    const std::string name = parts.size() < 2 ? "" : lower_ascii(parts[1].substr(0, 40));
    if (name.starts_with("utf")) return {};
    return name == "iso-8859-1" ? "windows-1252" : name; // as Windows programs mean it
}

/// The words of `text` that are not ASCII, with blanks between them.
std::string foreign_words(std::string_view text) {
    std::string words;
    for (const std::string_view word : split(text, " ,;\t\r\n\"<>"))
        if (!base::is_ascii(word)) (words += word) += ' ';
    return words;
}

/// Empty if the bytes do not tell.
std::string likely_encoding(const std::string& words) {
    const auto beyond_ascii = std::ranges::count_if(words, [](char c) { return (c & 0x80) != 0; });
    const bool is_latin = 2 * beyond_ascii <= std::ssize(words);
    constexpr std::size_t sample_bytes_min = 200; // to tell languages in Latin letters apart
    if (is_latin && words.size() < sample_bytes_min) return "windows-1252";
    UErrorCode failure = U_ZERO_ERROR;
    const icu::LocalUCharsetDetectorPointer detector(ucsdet_open(&failure));
    ucsdet_setText(detector.getAlias(), words.data(), static_cast<std::int32_t>(words.size()), &failure);
    const UCharsetMatch* match = ucsdet_detect(detector.getAlias(), &failure);
    constexpr int confidence_min_percent = 30;
    if (match != nullptr && ucsdet_getConfidence(match, &failure) >= confidence_min_percent) {
        std::string name = lower_ascii(ucsdet_getName(match, &failure));
        if (name == "iso-8859-1") return "windows-1252";
        if (name == "iso-8859-2") return "windows-1250";
        if (name == "iso-8859-9") return "windows-1254";
        if (!name.starts_with("utf") && !name.starts_with("ibm")) return name;
    }
    return is_latin ? "windows-1252" : "";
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

constexpr std::size_t frame_bytes_max = 4'096;

/// Whether the beginning of an object, which ends with a bracket, opens a list of books: {"count":2,"books":[
bool opens_list_of_books(std::string_view object) {
    if (object.size() > frame_bytes_max) return false;
    const std::string text = lower_ascii(object);
    const auto parts = split(text, "\"");
    if (parts.size() < 3) return false;
    const std::string_view name = parts[parts.size() - 2];
    const auto names_book = [](std::string_view part) { return is_among(part, "id title name isbn price"); };
    return name == "books" || (is_among(name, "items products data results records rows") &&
                               std::ranges::none_of(parts, names_book));
}

/// Whether the text ends like `}, {`.
bool ends_between_objects(std::string_view text) {
    const std::string end =
        replaced(text.substr(text.size() - std::min<std::size_t>(text.size(), 8)), " ", "");
    return end.ends_with("},{");
}

} // namespace

CatalogFileError not_utf8_error(const std::string& subject, std::string_view text, std::string_view sample) {
    const std::string words = foreign_words(text) + foreign_words(sample);
    const auto all = split(words, " ");
    const auto utf8_words = std::ranges::count_if(
        all, [](std::string_view word) { return !word.empty() && base::normalise(word).has_value(); });
    if (3 * utf8_words >= std::ssize(all) - 1)
        return CatalogFileError(subject + " is not UTF-8, but other lines are; type its text again",
                                "encoding");
    const std::string encoding = likely_encoding(words);
    std::string advice = "name its encoding, e.g. --encoding=windows-1251, gb18030, shift_jis or euc-kr";
    if (!encoding.empty()) {
        std::string read;
        icu::UnicodeString(text.data(), static_cast<std::int32_t>(text.size()), encoding.c_str())
            .toUTF8String(read);
        advice = "use --encoding=" + encoding + " if " + shown(read) + " is the right text";
    }
    CatalogFileError error(subject + " is not UTF-8; save the file as UTF-8, or " + advice, "encoding");
    error.encoding = encoding;
    return error;
}

TextReader::TextReader(ByteSource source, const std::string& encoding, bool guesses)
    : source_(std::move(source)), guesses_(guesses) {
    if (!encoding.empty()) converter_.adoptInstead(open_converter(encoding));
}

void TextReader::skip_line(std::size_t seen) {
    for (int c = get(); c != '\n' && c != end; c = get())
        limit_skipping(++seen, line_);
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
    if (ended_) return false; // keeps sample()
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
        if (!started_) bytes = without_mark(bytes);
        started_ = true;
        if (converter_.isValid())
            decode(bytes);
        else
            text_ = bytes;
    }
    return !text_.empty();
}

std::string_view TextReader::without_mark(std::string_view bytes) {
    zip_ = bytes.starts_with("PK\x03\x04");
    if (zip_) {
        converter_.adoptInstead(nullptr);
        return bytes;
    }
    if (const Signature* other = find_signature(binary_formats, bytes))
        throw CatalogFileError("is not text but " + std::string(other->meaning) +
                                   "; save it as xlsx or \"CSV UTF-8\" (or unpack it) first",
                               "format");
    if (const Signature* mark = find_signature(byte_order_marks, bytes)) {
        converter_.adoptInstead(*mark->meaning == '\0' ? nullptr : open_converter(mark->meaning));
        return bytes.substr(mark->bytes.size());
    }
    // Without a byte order mark, every other byte of ASCII text in UTF-16 is 0.
    if (!converter_.isValid() && bytes.size() >= 2 && (bytes[0] == '\0') != (bytes[1] == '\0'))
        converter_.adoptInstead(open_converter(bytes[0] == '\0' ? "UTF-16BE" : "UTF-16LE"));
    if (const std::string declared = declared_encoding(bytes); !converter_.isValid() && !declared.empty()) {
        try {
            converter_.adoptInstead(open_converter(declared));
        } catch (const std::invalid_argument&) {
            throw CatalogFileError("line 1: the encoding " + shown(declared) +
                                       " is unknown; save the file as UTF-8",
                                   "encoding");
        }
    }
    const std::string_view whole_lines = bytes.substr(0, ended_ ? bytes.size() : bytes.rfind('\n'));
    looks_like_utf8_ = converter_.isValid() && !base::is_ascii(whole_lines) && base::normalise(whole_lines);
    if (guesses_ && !converter_.isValid() && !base::normalise(whole_lines))
        guessed_ = not_utf8_error("", "", whole_lines).encoding;
    if (!guessed_.empty()) converter_.adoptInstead(open_converter(guessed_));
    return bytes;
}

void TextReader::decode(std::string_view bytes) {
    std::u16string units(2 * bytes.size() + 16, u'\0'); // no converter produces more
    char16_t* out = units.data();
    const char* in = bytes.data();
    UErrorCode failure = U_ZERO_ERROR;
    ucnv_toUnicode(converter_.getAlias(), &out, units.data() + units.size(), &in, bytes.data() + bytes.size(),
                   nullptr, ended_ ? 1 : 0, &failure);
    if (U_FAILURE(failure)) {
        UErrorCode ignored = U_ZERO_ERROR;
        const auto before = std::count(units.data(), out, u'\n');
        throw CatalogFileError("line " + std::to_string(line_ + static_cast<std::uint64_t>(before)) +
                                   ": is not " + ucnv_getName(converter_.getAlias(), &ignored) +
                                   "; save the file as UTF-8",
                               "encoding");
    }
    icu::UnicodeString(false, units.data(), static_cast<std::int32_t>(out - units.data()))
        .toUTF8String(text_);
}

CsvReader::CsvReader(TextReader& text,
                     const std::function<std::size_t(const std::vector<Cell>&)>& known_names)
    : text_(text) {
    while (text_.peek() == '\n')
        text_.get();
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
    while (text_.peek() != TextReader::end) {
        TextRecord record = read();
        if (!record.problem.empty() || !std::ranges::all_of(record.cells, blank)) return record;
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
    if (place == quoted) {
        std::string rest = replaced(cell, "\"", "\"\"");
        if (c != TextReader::end) rest += static_cast<char>(c);
        text_.unread(rest, quote_line);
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

std::optional<TextRecord> JsonReader::next() {
    frame_.clear();
    constexpr std::string_view between = " \t\n,[]\x1e"; // \x1e separates records in RFC 7464
    for (int c = text_.peek(); c != TextReader::end; c = text_.peek()) {
        if (between.find(static_cast<char>(c)) != std::string_view::npos) {
            if (text_.get() == ']' && in_response_) skip_rest_of_response();
            continue;
        }
        TextRecord record;
        record.line = text_.line();
        if (c == '{') {
            record.problem = read_object(record.json, record.members);
            if (record.problem.empty() && record.json.empty()) continue; // only the frame of a response
            if (!record.problem.empty()) skip_to_object();
        } else {
            record.problem = "is not a JSON object";
            for (std::size_t bytes = 0;
                 c != TextReader::end && c != '\n' && (c != ',' || text_.peek() != '{'); c = text_.get())
                limit_skipping(++bytes, record.line);
        }
        return record;
    }
    return std::nullopt;
}

/// Skips the members after "books". The next page of a list may follow.
void JsonReader::skip_rest_of_response() {
    bool in_string = false;
    std::size_t depth = 1, bytes = 0;
    for (int c = text_.get(); c != TextReader::end; c = text_.get()) {
        limit_skipping(++bytes, text_.line());
        if (frame_.size() < frame_bytes_max && !is_blank(c) && c != '\n') frame_ += static_cast<char>(c);
        if (c == '\\') text_.get();
        if (c == '"') in_string = !in_string;
        if (!in_string && c == '{') ++depth;
        if (!in_string && c == '}' && --depth == 0) break;
    }
    in_response_ = false;
}

/// Returns the problem, or nothing. `object` is then empty if only the frame {"books":[ was read.
std::string JsonReader::read_object(std::string& object, std::size_t& members) {
    bool in_string = false, escaped = false;
    std::size_t depth = 0;
    while (object.size() < record_bytes_max) {
        const int c = text_.get();
        if (c == TextReader::end) return "the object is not complete";
        if (c == '\n' && in_string) return "a string is not closed";
        if (c == '\n' && text_.peek() == '{') return "the object is not closed";
        // In a list on one line, a broken object must not swallow the following ones.
        const bool is_name = c == '"' && in_string && is_ascii_letter(static_cast<char>(text_.peek())) &&
                             ends_between_objects(object);
        if (is_name || (c == '{' && !in_string && depth == 1 && trimmed(object).ends_with(','))) {
            text_.unread(is_name ? "{\"" : "{", text_.line());
            return is_name ? "a string is not closed" : "the object is not closed";
        }
        object += static_cast<char>(c);
        if (c == '[' && depth == 1 && !in_string && !in_response_ && opens_list_of_books(object)) {
            in_response_ = true;
            if (frame_.size() < frame_bytes_max) frame_ += object;
            object.clear();
            return {};
        }
        if (in_string) {
            in_string = escaped || c != '"';
            escaped = !escaped && c == '\\';
        } else if (c == '"') {
            in_string = true;
        } else if (c == ':' && depth == 1) {
            ++members;
        } else if (c == '{' || c == '[') {
            ++depth;
        } else if ((c == '}' || c == ']') && --depth == 0) {
            return {};
        }
    }
    text_.skip_line(object.size());
    return "is longer than " + std::to_string(record_bytes_max) + " bytes";
}

/// Skips to the next line that begins with a brace, after optional blanks.
void JsonReader::skip_to_object() {
    bool at_start = true;
    std::size_t bytes = 0;
    for (int c = text_.peek(); c != TextReader::end && !(at_start && c == '{'); c = text_.peek()) {
        at_start = c == '\n' || (at_start && is_blank(c));
        limit_skipping(++bytes, text_.line());
        text_.get();
    }
}

} // namespace bookstore::shop::files
