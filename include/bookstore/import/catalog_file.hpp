#pragma once
/// \file
/// Reads files of books for `bookstored --catalog-file` and `bookstorectl import`: CSV as spreadsheets, tills
/// and pandas write it, or JSON objects.
///
/// Columns (JSON members) are found by name, in any case and order. They are the texts and numbers among the
/// fields of shop::Book. The cost is either `cost` in the smallest currency unit, or `price`, e.g. 12.50 or
/// 12,50. Whole numbers may be written as 5.0. One thread at a time. Memory use does not depend on the file's
/// size.
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include <bookstore/shop/book.hpp>

namespace bookstore::shop {

/// A file cannot be read, or not further. what() does not contain the file's name.
class CatalogFileError : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

/// Reads at most `size` bytes into `buffer` and returns their number; 0 at the end. Throws CatalogFileError.
using ByteSource = std::function<std::size_t(char* buffer, std::size_t size)>;

/// Throws CatalogFileError when the file cannot be opened or is a folder.
ByteSource open_file(const std::filesystem::path& file);

/// The names of the columns, for messages: "id, title, ..., and stock".
std::string allowed_columns();

struct CatalogFileOptions {
    /// ICU's name for the encoding of a file without a byte order mark; empty: UTF-8.
    std::string encoding;
    /// Maps a field to the file's name for it. The field's own name is then ignored.
    std::map<std::string, std::string> columns;
    /// Maps a field to the value of empty cells, written as in a cell. Not for id and title.
    std::map<std::string, std::string> defaults;
    /// Numbers books without an id, beginning here and continuing after the highest id so far. If not set,
    /// each book needs an id.
    std::optional<std::uint64_t> first_id;
    int decimals = 2; ///< of the shop's currency
};

struct RowProblem {
    std::uint64_t line = 0; ///< first line of the row, from 1
    std::string field;      ///< empty for the whole row
    std::string reason;     ///< a sentence that names the field
};

/// "line 3: cost must be ..."
std::string to_string(const RowProblem& problem);

struct BookRow {
    std::uint64_t number = 0; ///< from 1, without empty rows
    std::uint64_t line = 0;
    Book book;                        ///< normalised and valid if there are no problems
    std::vector<RowProblem> problems; ///< all problems of this row
};

class CatalogFile {
public:
    /// Reads the first line. Throws CatalogFileError when it is unusable, e.g. because a column is missing,
    /// and std::invalid_argument for invalid options.
    CatalogFile(ByteSource source, CatalogFileOptions options);
    ~CatalogFile();
    CatalogFile(CatalogFile&&) noexcept;

    /// Returns nothing at the end. Continues after a row with problems. Throws CatalogFileError when the rest
    /// of the file cannot be read.
    std::optional<BookRow> next();

    std::uint64_t bytes_read() const;
    /// Unknown columns so far; at most ignored_columns_max.
    const std::vector<std::string>& ignored_columns() const;
    static constexpr std::size_t ignored_columns_max = 100;

private:
    class Reader;
    std::unique_ptr<Reader> reader_;
};

} // namespace bookstore::shop
