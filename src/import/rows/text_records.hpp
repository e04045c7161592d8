#pragma once
/// \file
/// Splits text files into CSV records or JSON objects, for any encoding and line ending, with or without a
/// byte order mark. One thread at a time. Memory: one buffer and the current record.
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <unicode/ucnv.h>

#include <bookstore/import/catalog_file.hpp>

namespace bookstore::shop::files {

inline constexpr std::size_t record_bytes_max = 1u << 20;
/// A longer record is not skipped but ends the reading: it may have no end.
inline constexpr std::size_t skipped_bytes_max = 16u << 20;
inline constexpr std::size_t columns_max = 1'024;
/// The names of the columns are within this many rows from the top.
inline constexpr std::size_t header_rows_max = 50;

/// The error for `text`, which is not UTF-8. `subject` is e.g. "line 2: title". `sample` is more of the file,
/// from which the encoding is guessed.
CatalogFileError not_utf8_error(const std::string& subject, std::string_view text, std::string_view sample);

/// Converts a file to UTF-8. Invalid bytes of a UTF-8 file pass through, so that the caller can report the
/// field that contains them.
class TextReader {
public:
    static constexpr int end = -1;

    /// `encoding` applies to files without a byte order mark; empty: UTF-8, the one that XML declares, or if
    /// it `guesses`, the likely one. Throws std::invalid_argument for an unknown encoding. Reading throws
    /// CatalogFileError when the file is not text.
    TextReader(ByteSource source, const std::string& encoding, bool guesses);

    /// Returns the next byte, or `end`; '\n' for CRLF, LF and CR. Throws CatalogFileError when the text does
    /// not match the encoding, and the source's exceptions.
    int get() {
        const int next = peek();
        if (next == end) return end;
        after_return_ = text_[at_++] == '\r';
        if (next == '\n') ++line_;
        return next;
    }
    /// As get(), but returns the bytes of line ends as they are.
    int get_verbatim() {
        if (at_ == text_.size() && !fill()) return end;
        const char next = text_[at_++];
        if (next == '\r' || (next == '\n' && !after_return_)) ++line_;
        after_return_ = next == '\r';
        return static_cast<unsigned char>(next);
    }
    int peek() {
        if (at_ == text_.size() && !fill()) return end;
        if (after_return_) { // skip the LF of a CRLF
            after_return_ = false;
            if (text_[at_] == '\n' && ++at_ == text_.size() && !fill()) return end;
        }
        return text_[at_] == '\r' ? '\n' : static_cast<unsigned char>(text_[at_]);
    }

    /// The buffered text from the next byte on: at the start of a file, its first 64 KiB.
    std::string_view ahead() { return peek() == end ? "" : std::string_view(text_).substr(at_); }
    void skip(std::size_t bytes) { at_ += bytes; } ///< within ahead() and the current line

    /// `seen`: the bytes of the record so far. Throws CatalogFileError beyond skipped_bytes_max.
    void skip_line(std::size_t seen);
    /// Puts `text` before the next byte. It begins the line with that number.
    void unread(const std::string& text, std::uint64_t line);
    /// Copies at most `size` bytes and returns their number; 0 at the end. Does not count lines.
    std::size_t read(char* buffer, std::size_t size);

    /// The latest part of the file.
    std::string_view sample() const { return text_; }
    /// Whether the file is a zip archive, whose bytes pass unchanged. Valid after the first ahead().
    bool is_zip() const { return zip_; }
    /// Whether the file is read in another encoding although its beginning is UTF-8 beyond ASCII.
    bool looks_like_utf8() const { return looks_like_utf8_; }
    const std::string& guessed_encoding() const { return guessed_; }

    std::uint64_t line() const { return line_; } ///< line of the next byte, from 1

private:
    bool fill();
    std::string_view without_mark(std::string_view bytes);
    void decode(std::string_view bytes);

    ByteSource source_;
    icu::LocalUConverterPointer converter_; ///< null for UTF-8
    std::string raw_, text_, guessed_;
    bool guesses_;
    std::size_t at_ = 0; ///< offset in text_
    std::uint64_t line_ = 1;
    bool started_ = false, ended_ = false, after_return_ = false, zip_ = false, looks_like_utf8_ = false;
};

struct Cell {
    /// Only workbooks and JSON have other kinds than text. A number has a decimal point and no thousands
    /// separator; a date is YYYY, YYYY-MM or YYYY-MM-DD.
    enum class Kind { text, number, date, error };

    std::string text;
    Kind kind = Kind::text;
    std::string currency{};                ///< the sign or code with which a workbook shows the number
    std::string display{};                 ///< the number as a workbook shows it; empty: as `text`
    std::optional<std::size_t> decimals{}; ///< in `display`, if that is a plain amount
    bool is_struck = false;                ///< a workbook shows it, or a part of it, struck out
    bool is_hidden = false;                ///< its column is
};

struct TextRecord {
    std::uint64_t line = 0;                   ///< first line
    std::uint64_t last_line = 0;              ///< for CSV
    std::vector<Cell> cells;                  ///< for CSV and workbooks
    std::string json;                         ///< for JSON: one object
    std::size_t members = 0;                  ///< of that object, as written
    std::string problem;                      ///< why the record is unreadable; empty if it is not
    std::string_view code = "unreadable-row"; ///< of the problem
    /// For workbooks: the merged cells that begin in an earlier row, by column.
    std::map<std::size_t, Cell> merged;
    bool is_hidden = false; ///< in a workbook
};

/// RFC 4180 with the extensions of spreadsheets: the separator is a comma, semicolon, tab or vertical bar,
/// guessed from the first lines or named there ("sep=;"). Skips empty records.
class CsvReader {
public:
    /// `known_names` counts the names of columns among the cells of a line.
    CsvReader(TextReader& text, const std::function<std::size_t(const std::vector<Cell>&)>& known_names);

    char separator() const { return separator_; }
    /// The known names in the best line.
    std::size_t names() const { return names_; }

    /// Returns nothing at the end. After an unclosed quote it continues in the next line.
    std::optional<TextRecord> next();

private:
    TextRecord read();

    TextReader& text_;
    char separator_ = ',';
    std::size_t names_ = columns_max;
};

/// JSON objects on one or several lines, concatenated, in an array, or in a member such as "books" of a
/// response. After an invalid object it continues with the next one.
class JsonReader {
public:
    explicit JsonReader(TextReader& text) : text_(text) {}

    std::optional<TextRecord> next();
    /// The members around a response's list that next() has passed, as far as they fit into a few kilobytes.
    const std::string& frame() const { return frame_; }

private:
    std::string read_object(std::string& object, std::size_t& members);
    void skip_to_object();
    void skip_rest_of_response();

    TextReader& text_;
    std::string frame_;
    bool in_response_ = false; ///< within {"books":[
};

} // namespace bookstore::shop::files
