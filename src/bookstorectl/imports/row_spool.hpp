#pragma once
/// \file
/// Keeps the rows of a file of books, so that an import parses the file only once.
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <bookstore/raft/storage/file.hpp>
#include <bookstore/shop/files/catalog_file.hpp>

namespace bookstore::ctl {

/// Returns the next row, and nothing after the last one.
using RowSource = std::function<std::optional<shop::BookRow>()>;

/// Stores rows in memory. When they outgrow it, moves them to an unnamed temporary file in $TMPDIR or
/// /var/tmp. Failures throw CatalogFileError.
class RowSpool {
public:
    /// `piece_bytes` is the size of the buffer in memory.
    explicit RowSpool(std::size_t piece_bytes = 4u << 20) : piece_bytes_(piece_bytes) {}

    void add(const shop::BookRow& row);
    std::uint64_t size() const { return size_; }
    /// From now on, rows() gives consecutive ids to the rows that have none, starting at `first_id`.
    void number_from(std::uint64_t first_id) { first_id_ = first_id; }
    /// Returns a reader that starts at the first row. It is valid until the next add().
    RowSource rows() const;

private:
    void store_piece();

    std::size_t piece_bytes_;
    std::string piece_; ///< the rows that are not in file_ yet, each prefixed with its length
    std::optional<storage::File> file_;
    std::vector<std::size_t> stored_; ///< the sizes of the pieces in file_
    std::uint64_t size_ = 0, first_id_ = 0;
};

} // namespace bookstore::ctl
