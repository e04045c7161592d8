#pragma once
/// \file
/// The lists of words.txt and columns/names.txt, and how texts are compared with them.
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace bookstore::shop::files {

/// Parses `file` into pairs of a list's name and its blank-separated entries. names.txt explains the format.
std::vector<std::pair<std::string, std::string>> lists_in(std::string_view file);
/// The entries of a list of words.txt.
std::string_view word_list(std::string_view head);
/// The entries of a list of words.txt that have the form KEY=VALUE.
std::multimap<std::string_view, std::string_view> word_pairs(std::string_view head);

/// Lower-case letters, digits and question marks: "In stock?" is no number of copies.
std::string key_of(std::string_view name);
/// Whether `text` has one of the `words`, such as "due", "back-order" or "cancel*".
bool mentions(std::string_view text, std::string_view words);
/// Whether `text` is `pattern`, in which a final * stands for any ending.
bool fits_pattern(std::string_view text, std::string_view pattern);
/// `text` for comparison: case-folded, without surrounding blanks.
std::string folded(std::string_view text);

} // namespace bookstore::shop::files
