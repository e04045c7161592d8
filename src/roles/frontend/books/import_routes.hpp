#pragma once
/// \file
/// GET /v1/imports and POST /v1/imports/{id}/undo.

#include "roles/link/change_route.hpp"

namespace bookstore::roles::frontend {

/// `context` outlives the routes.
std::vector<http::Route> import_routes(const ChangeContext& context);

} // namespace bookstore::roles::frontend
