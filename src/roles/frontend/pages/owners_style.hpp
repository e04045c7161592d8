#pragma once

/// \file
/// Turns the owner's texts into HTML, and the owner's colour into CSS.

#include <string>
#include <string_view>

namespace bookstore::roles::frontend {

/// CommonMark, except that raw HTML stays text and line breaks are kept. Links to scripts lose their
/// address. Headings begin at h2 and skip no level.
std::string markdown_html(std::string_view markdown);

/// Sets the accent colours of src/web/common/style.css. Darkens `colour` for the light scheme and lightens it
/// for the dark one, until it has WCAG's contrast of 4.5 on every background. Empty unless it is "#rrggbb".
std::string theme_css(std::string_view colour);

} // namespace bookstore::roles::frontend
