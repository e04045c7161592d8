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

/// A large file's rows go to a temporary file without a name, in $TMPDIR or /var/tmp. Failures throw
/// CatalogFileError.
class RowSpool {
public:
    /// `piece_bytes`: the most bytes that it keeps in memory.
    explicit RowSpool(std::size_t piece_bytes = 4u << 20) : piece_bytes_(piece_bytes) {}

    void add(const shop::BookRow& row);
    std::uint64_t size() const { return size_; }
    /// Rows without an id get one from now on, beginning here.
    void number_from(std::uint64_t first_id) { first_id_ = first_id; }
    /// From the first row. Valid until the next add().
    RowSource rows() const;

private:
    void store_piece();

    std::size_t piece_bytes_;
    std::string piece_; ///< the last rows, each behind its length
    std::optional<storage::File> file_;
    std::vector<std::size_t> stored_; ///< the sizes of the pieces in file_
    std::uint64_t size_ = 0, first_id_ = 0;
};

} // namespace bookstore::ctl
