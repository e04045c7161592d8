#pragma once
/// \file
/// The back office at /office, the console at /ui, and all scripts and styles, from files inside the program.
/// Their sources are in src/web.
#include <bookstore/protocol/route.hpp>
#include <bookstore/roles/group/node.hpp>

#include "roles/frontend/settings/settings_cache.hpp"

namespace bookstore::roles::frontend {

/// The references outlive the routes.
void web_routes(Routes& routes, const NodeContext& context, SettingsCache& settings);

} // namespace bookstore::roles::frontend
