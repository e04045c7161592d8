#pragma once
/// \file
/// Reads the objects of a JSON file as table rows, for data other than books.
#include "shop/files/rows/text_records.hpp"

namespace bookstore::shop::files {

using ObjectHandler = std::function<void(const std::vector<Cell>& names, const TextRecord& values)>;

/// Throws CatalogFileError.
void for_each_object(TextReader& text, const CatalogFileOptions& options, const ObjectHandler& take);

} // namespace bookstore::shop::files
