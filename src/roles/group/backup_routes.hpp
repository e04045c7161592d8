#pragma once
/// \file
/// /v1/backup: a replica's part of a backup, for bookstorectl.
#include <vector>

#include <bookstore/http/router.hpp>

#include "roles/group/backup_source.hpp"

namespace bookstore::roles {

/// `source` outlives the routes. Thread: the loop.
std::vector<http::Route> backup_routes(BackupSource& source);

} // namespace bookstore::roles
