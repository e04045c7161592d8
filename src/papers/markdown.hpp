#pragma once

/// \file
/// The owner's texts: CommonMark with tables and bare links. Owners paste plain text, too, so line breaks,
/// raw HTML, the numbers of lines, and the asterisks in "(*)" and within a word stay as they are typed.

#include <string>
#include <string_view>

namespace bookstore::papers {

/// Links to scripts lose their address. Headings begin at h2 and skip no level.
std::string markdown_html(std::string_view markdown);

/// For a plain mail. It keeps the address of each link, which may be relative to `shop_url`. An empty line
/// separates paragraphs.
std::string plain_text_of(std::string_view markdown, const std::string& shop_url);

} // namespace bookstore::papers
