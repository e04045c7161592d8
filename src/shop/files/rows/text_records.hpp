#pragma once
/// \file
/// Converts a file to UTF-8, and splits it into the records of CSV. One thread at a time. Memory: one buffer
/// and the current record.
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <unicode/ucnv.h>

#include <bookstore/shop/files/catalog_file.hpp>

namespace bookstore::shop::files {

inline constexpr std::size_t record_bytes_max = 1u << 20;
/// A longer record is not skipped but ends the reading: it may have no end.
inline constexpr std::size_t skipped_bytes_max = 16u << 20;
inline constexpr std::size_t columns_max = 1'024;
/// The names of the columns are within this many rows from the top.
inline constexpr std::size_t header_rows_max = 50;

/// Limits the empty rows and cells of a file. They take time to read, and the limits on books miss them.
class EmptyRows {
public:
    /// The limit admits the 2^20 empty rows that a spreadsheet may write. Each row counts as at least 48
    /// bytes.
    static constexpr std::size_t bytes_max = 64u << 20, row_bytes_min = 48;

    /// Throws CatalogFileError beyond the limit.
    void add(std::size_t rows, std::size_t bytes = 0);

private:
    std::size_t bytes_ = 0;
};

/// Reading throws CatalogFileError when the file is not text in its encoding.
class TextReader {
public:
    static constexpr int end = -1;

    /// If `encoding` is empty, uses the file's byte order mark or XML declaration, else UTF-8. Throws
    /// std::invalid_argument for an unknown encoding.
    TextReader(ByteSource source, const std::string& encoding);

    /// Returns the next byte, or `end`; '\n' for CRLF, LF and CR.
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

    /// Skips the lines that have only these `signs`.
    void skip_empty_lines(std::string_view signs);

    /// Whether the file is a zip archive, whose bytes pass unchanged. Valid after the first ahead().
    bool is_zip() const { return zip_; }
    std::uint64_t line() const { return line_; } ///< line of the next byte, from 1

    EmptyRows empty_rows;

private:
    bool fill();
    void choose_converter(std::string_view& bytes);
    void decode(std::string_view bytes);

    ByteSource source_;
    icu::LocalUConverterPointer converter_;
    std::string raw_, text_;
    std::size_t at_ = 0; ///< offset in text_
    std::uint64_t line_ = 1, decoded_lines_ = 0;

    bool started_ = false, ended_ = false, after_return_ = false, zip_ = false;
};

struct Cell {
    /// Only workbooks and JSON have other kinds than text. A number has a decimal point and no thousands
    /// separator; a date is YYYY, YYYY-MM or YYYY-MM-DD; a list has a text in each line.
    enum class Kind { text, number, date, error, truth, list, nested };

    std::string text;
    Kind kind = Kind::text;
    std::string currency{};                ///< the sign or code with which a workbook shows the number
    std::string display{};                 ///< the number as the file shows it; empty: as `text`
    std::optional<std::size_t> decimals{}; ///< in `display`, if that is a plain amount
    bool is_struck = false;                ///< a workbook shows it, or a part of it, struck out
    bool is_hidden = false;                ///< its column is
};

struct TextRecord {
    std::uint64_t line = 0;      ///< first line
    std::uint64_t last_line = 0; ///< for CSV
    std::vector<Cell> cells;
    std::string problem;                      ///< why the record is unreadable; empty if it is not
    std::string_view code = "unreadable-row"; ///< of the problem
    /// For workbooks: the merged cells that begin in an earlier row, by column.
    std::map<std::size_t, Cell> merged;
    bool is_hidden = false; ///< in a workbook
    bool is_object = false; ///< of JSON
};

/// Returns nothing at the end.
using Rows = std::function<std::optional<TextRecord>()>;

/// RFC 4180 with the extensions of spreadsheets: the separator is a comma, semicolon, tab or vertical bar,
/// guessed from the first lines or named there ("sep=;"). Skips empty records.
class CsvReader {
public:
    /// `known_names` counts the names of columns among the cells of a line.
    CsvReader(TextReader& text, const std::function<std::size_t(const std::vector<Cell>&)>& known_names);

    char separator() const { return separator_; }
    /// How many known column names the likeliest header has.
    std::size_t names() const { return names_; }

    /// Returns nothing at the end. After an unclosed quote it continues in the next line.
    std::optional<TextRecord> next();

private:
    TextRecord read();

    TextReader& text_;
    char separator_ = ',';
    std::size_t names_ = columns_max;
};

} // namespace bookstore::shop::files
