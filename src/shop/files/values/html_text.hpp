#pragma once
/// \file
/// Turns the HTML of descriptions into plain text.
#include <string>
#include <string_view>

namespace bookstore::shop::files {

/// The character of an entity of HTML 4 or ONIX 2.1, such as "ndash". Empty if there is none.
std::string html_entity(const std::string& name);

/// Paragraphs are separated by an empty line, and the items of lists begin with "- ". Text without markup
/// keeps its lines.
std::string html_to_text(std::string_view marked_up);

} // namespace bookstore::shop::files
