#pragma once
/// \file
/// Makes the spellings of one title or name equal. No result depends on the version of ICU, so state machines
/// may use them. Texts are in normalisation form C.
#include <string>
#include <string_view>

namespace bookstore::shop {

/// In lower case, with plain quotes and hyphens, and with single blanks.
std::string spelling_key(std::string_view text);
/// The same for a person: "Test, J.K." and "J. K. Test" are equal.
std::string author_key(std::string_view name);

} // namespace bookstore::shop
