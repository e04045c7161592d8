#pragma once

#include <string>
#include <string_view>

namespace bookstore::papers {

/// Markdown for a plain mail. It keeps the numbers of lists, raw HTML, and the address of each link, which
/// may be relative to `shop_url`. An empty line separates paragraphs.
std::string plain_text_of(std::string_view markdown, const std::string& shop_url);

} // namespace bookstore::papers
