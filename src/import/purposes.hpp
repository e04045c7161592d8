#pragma once
/// \file
/// What the values of a row mean for the purpose of its file, in every format.
#include "import/raw_book.hpp"

namespace bookstore::shop::files {

/// `key` is a status, a remark or a heading, as key_of() writes it.
bool says_not_delivered(const std::string& key);

/// Whether a flaw in this field or role costs only its value, and not the row.
bool is_detail(Field field, const CatalogFileOptions& options);

/// Removes the fields that the options leave out, and turns a status into copies and `listed`.
void apply_purpose(RawBook& book, const CatalogFileOptions& options, Notes& notes);

} // namespace bookstore::shop::files
