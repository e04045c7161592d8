#pragma once
/// \file
/// Turns the HTML of descriptions into plain text.
#include <string>
#include <string_view>

namespace bookstore::shop::files {

/// The character of an entity of HTML 4, such as "ndash", "#39" or "#x2013". Empty if there is none.
std::string html_entity(std::string_view name);

/// Paragraphs are separated by an empty line, and the items of lists begin with "- ". Text without markup
/// keeps its lines. Accepts any input, in linear time.
std::string html_to_text(std::string_view marked_up);

} // namespace bookstore::shop::files
