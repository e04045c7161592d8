#pragma once

/// \file
/// The owner's redirects from the addresses of a former shop. Pure.

#include <bookstore/platform/http/message.hpp>
#include <bookstore/shop/settings.hpp>

namespace bookstore::roles::frontend {

/// The encoded address to which the most specific line leads `target`. Empty if none does, or in a circle.
/// `shop_url` has no slash at its end, and may be empty.
std::string redirect_for(const shop::Settings& settings, std::string_view shop_url, std::string_view target);

/// Finds a line that the shop would never use. Ignores the lines that `before` has, too.
std::vector<shop::FieldError> check_new_redirects(const shop::Settings& settings, std::string_view shop_url,
                                                  const shop::Settings& before);

} // namespace bookstore::roles::frontend
