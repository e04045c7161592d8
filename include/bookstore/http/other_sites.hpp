#pragma once
/// \file
/// Protects a server without passwords from the other web sites that a browser on its host has open.
#include <string>
#include <vector>

#include <bookstore/http/router.hpp>

namespace bookstore::http {

/// `routes`, which answer 403 to two kinds of requests:
/// - The Host is a name other than localhost. A site that points its own name at this host sends that name.
/// - A page of another origin asks for a change, unless `allowed_origins` has that origin, or "*". Browsers
///   let no such page read an answer, so links to the server work.
std::vector<Route> closed_to_other_sites(std::vector<Route> routes,
                                         const std::vector<std::string>& allowed_origins = {});

} // namespace bookstore::http
