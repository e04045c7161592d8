#pragma once

/// \file
/// /v1/images and /images/{hash} (docs/architecture/images.md).

#include "roles/frontend/orders/checkout_routes.hpp"

namespace bookstore::roles::frontend {

std::vector<http::Route> image_routes(const RouteContext& context);

} // namespace bookstore::roles::frontend
