#pragma once

/// \file
/// Turns the owner's colour into CSS.

#include <string>
#include <string_view>

namespace bookstore::roles::frontend {

/// Sets the accent colours of src/web/common/style.css. Darkens `colour` for the light scheme and lightens it
/// for the dark one, until it has WCAG's contrast of 4.5 on every background. Empty unless it is "#rrggbb".
std::string theme_css(std::string_view colour);

} // namespace bookstore::roles::frontend
