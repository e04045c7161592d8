#pragma once

/// \file
/// /v1/images and /images/{hash} (docs/design/books.md).

#include "roles/frontend/route_context.hpp"

namespace bookstore::roles::frontend {

std::vector<http::Route> image_routes(const RouteContext& context);

} // namespace bookstore::roles::frontend
