#pragma once
/// \file
/// Makes a table of a text without separators: columns that blanks align, or a letter that lists books.

#include "shop/files/rows/text_records.hpp"

namespace bookstore::shop::files {

inline constexpr std::size_t plain_line_bytes_max = 1'000;

/// The rows of `text`, which must outlive the result. Null, with nothing read, unless the text has ISBNs and
/// is no CSV. `csv_names`: the known names in its best line as CSV.
Rows plain_rows(TextReader& text, const CatalogFileOptions& options, std::size_t csv_names);

} // namespace bookstore::shop::files
