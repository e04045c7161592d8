#pragma once
/// \file
/// The shop at /, the back office at /office and the console at /ui, from files inside the program. Their
/// sources are in src/web.
#include <vector>

#include <bookstore/http/router.hpp>
#include <bookstore/roles/group/node.hpp>

#include "roles/frontend/books/read_handler.hpp"
#include "roles/frontend/settings/settings_cache.hpp"

namespace bookstore::roles::frontend {

/// The references outlive the routes. `reads` supplies the book for the head of /?book=N.
std::vector<http::Route> web_routes(const NodeContext& context, ReadHandler& reads, SettingsCache& settings);

} // namespace bookstore::roles::frontend
