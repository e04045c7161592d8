#include "import/text_records.hpp"

#include <algorithm>
#include <array>
#include <stdexcept>

#include <unicode/unistr.h>

namespace bookstore::shop {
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
    Signature{"PK\x03\x04"sv, "a workbook (Excel, OpenDocument) or another ZIP archive"},
    Signature{"\xd0\xcf\x11\xe0"sv, "an Excel 97 workbook"},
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

} // namespace

TextReader::TextReader(ByteSource source, const std::string& encoding) : source_(std::move(source)) {
    if (!encoding.empty()) converter_.adoptInstead(open_converter(encoding));
}

void TextReader::skip_line() {
    for (int c = get(); c != '\n' && c != end;)
        c = get();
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
        bytes_read_ += filled;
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
    if (const Signature* other = find_signature(binary_formats, bytes))
        throw CatalogFileError("is not text but " + std::string(other->meaning) +
                               "; save it as \"CSV UTF-8\" (or unpack it) first");
    if (const Signature* mark = find_signature(byte_order_marks, bytes)) {
        converter_.adoptInstead(*mark->meaning == '\0' ? nullptr : open_converter(mark->meaning));
        return bytes.substr(mark->bytes.size());
    }
    // Without a byte order mark, every other byte of ASCII text in UTF-16 is 0.
    if (!converter_.isValid() && bytes.size() >= 2 && (bytes[0] == '\0') != (bytes[1] == '\0'))
        converter_.adoptInstead(open_converter(bytes[0] == '\0' ? "UTF-16BE" : "UTF-16LE"));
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
                               "; save the file as UTF-8");
    }
    icu::UnicodeString(false, units.data(), static_cast<std::int32_t>(out - units.data()))
        .toUTF8String(text_);
}

CsvReader::CsvReader(TextReader& text) : text_(text) {
    while (text_.peek() == '\n')
        text_.get();
    std::string_view header = text_.ahead();
    header = header.substr(0, header.find_first_of("\r\n"));
    if (header.starts_with("sep=") && header.size() == 5) { // written by Excel
        separator_ = header.back();
        text_.skip(header.size());
        return;
    }
    std::ptrdiff_t most = 0;
    for (const char candidate : {',', ';', '\t', '|'}) {
        bool quoted = false;
        const auto count = std::ranges::count_if(header, [&](char c) {
            if (c == '"') quoted = !quoted;
            return !quoted && c == candidate;
        });
        if (count > most) separator_ = candidate;
        most = std::max(most, count);
    }
}

std::optional<TextRecord> CsvReader::next() {
    const auto blank = [](const std::string& cell) { return std::ranges::all_of(cell, is_blank); };
    while (!quote_unclosed_ && text_.peek() != TextReader::end) {
        TextRecord record = read();
        if (!record.problem.empty() || !std::ranges::all_of(record.cells, blank)) return record;
    }
    return std::nullopt;
}

TextRecord CsvReader::read() {
    enum { before, plain, quoted, closed } place = before; // in the cell
    TextRecord record;
    record.line = text_.line();
    std::string cell;
    std::size_t bytes = 0;
    int c = text_.get();
    for (; c != TextReader::end && bytes <= record_bytes_max; c = text_.get(), ++bytes) {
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
            record.cells.push_back(std::move(cell));
            cell.clear();
            place = before;
        } else if (c == '"' && place == before) {
            cell.clear();
            place = quoted;
        } else if (place != closed) {
            cell += static_cast<char>(c);
            if (!is_blank(c)) place = plain;
        } else if (!is_blank(c)) {
            record.problem = "text follows a closing quote; within quotes, a quote is written twice";
        }
    }
    record.cells.push_back(std::move(cell));
    if (place == quoted) {
        quote_unclosed_ = true;
        record.problem = "a quote is opened and not closed; nothing from here on was read";
    } else if (bytes > record_bytes_max) {
        record.problem = "is longer than " + std::to_string(record_bytes_max) + " bytes";
        if (c != '\n') text_.skip_line();
    }
    return record;
}

std::optional<TextRecord> JsonReader::next() {
    constexpr std::string_view between = " \t\n,[]\x1e"; // \x1e separates records in RFC 7464
    int c = text_.peek();
    for (; c != TextReader::end && between.find(static_cast<char>(c)) != std::string_view::npos;
         c = text_.peek()) {
        if (c == ']' && in_response_) return std::nullopt;
        text_.get();
    }
    if (c == TextReader::end) return std::nullopt;
    TextRecord record;
    record.line = text_.line();
    if (c == '{') {
        record.problem = read_object(record.json);
        if (record.problem.empty() && record.json.empty()) return next(); // only the frame of a response
        if (!record.problem.empty()) skip_to_object();
    } else {
        record.problem = "is not a JSON object";
        text_.skip_line();
    }
    return record;
}

/// Returns the problem, or nothing. `object` is then empty if only the frame {"books":[ was read.
std::string JsonReader::read_object(std::string& object) {
    constexpr std::string_view frame = "{\"books\":[";
    bool in_string = false, escaped = false, framed = !in_response_;
    std::size_t depth = 0, seen = 0;
    while (object.size() < record_bytes_max) {
        const int c = text_.get();
        if (c == TextReader::end) return "the object is not complete";
        if (c == '\n' && in_string) return "a string is not closed";
        if (c == '\n' && text_.peek() == '{') return "the object is not closed";
        object += static_cast<char>(c);
        if (framed && !is_blank(c) && c != '\n') {
            framed = frame[seen++] == c;
            if (framed && seen == frame.size()) {
                in_response_ = true;
                object.clear();
                return {};
            }
        }
        if (in_string) {
            in_string = escaped || c != '"';
            escaped = !escaped && c == '\\';
        } else if (c == '"') {
            in_string = true;
        } else if (c == '{' || c == '[') {
            ++depth;
        } else if ((c == '}' || c == ']') && --depth == 0) {
            return {};
        }
    }
    text_.skip_line();
    return "is longer than " + std::to_string(record_bytes_max) + " bytes";
}

/// Skips to the next line that begins with a brace, after optional blanks.
void JsonReader::skip_to_object() {
    bool at_start = true;
    for (int c = text_.peek(); c != TextReader::end && !(at_start && c == '{'); c = text_.peek()) {
        at_start = c == '\n' || (at_start && is_blank(c));
        text_.get();
    }
}

} // namespace bookstore::shop
