#pragma once

/// \file
/// The owner's texts: CommonMark with tables and bare links. Owners paste plain text, too, so line breaks,
/// raw HTML, the numbers of lines, and the asterisks in "(*)" and within a word stay as they are typed.

#include <optional>
#include <string>
#include <string_view>

namespace bookstore::papers {

/// Whether formatting would take too much time or memory. The functions below show such a text unformatted.
bool is_too_complex(std::string_view markdown);
inline constexpr const char* too_complex_advice =
    "is too complex to format: shorten long words and links, nest lists less deeply, and add empty lines";

/// Links to scripts lose their address. Headings begin at h2 and skip no level.
std::string markdown_html(std::string_view markdown);

/// Converts Markdown for a plain mail. Link addresses are resolved against `shop_url`; without `shop_url`, a
/// link keeps only its text. An empty line separates paragraphs.
std::string plain_text_of(std::string_view markdown, const std::optional<std::string>& shop_url);

} // namespace bookstore::papers
