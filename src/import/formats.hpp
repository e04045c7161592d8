#pragma once
/// \file
/// The readers of the formats. Each reads the file's beginning and throws CatalogFileError if that is
/// unusable. The arguments must outlive the result.
#include "import/raw_book.hpp"

namespace bookstore::shop::files {

RawBooks read_csv(TextReader& text, const CatalogFileOptions& options, Notes& notes);
RawBooks read_xlsx(TextReader& bytes, const CatalogFileOptions& options, Notes& notes);
RawBooks read_json(TextReader& text, const CatalogFileOptions& options, Notes& notes);
RawBooks read_onix(TextReader& text, const CatalogFileOptions& options, Notes& notes);

} // namespace bookstore::shop::files
