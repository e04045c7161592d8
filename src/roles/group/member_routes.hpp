#pragma once
/// \file
/// GET, POST /v1/members and DELETE /v1/members/{node}: the members of a replica's group. POST /v1/notice:
/// the group exists on other hosts.
#include <vector>

#include <bookstore/cluster/config.hpp>
#include <bookstore/http/router.hpp>
#include <bookstore/replication/replica.hpp>

namespace bookstore::roles {

/// Requests about members are forwarded to the leader. `replica` outlives the routes. Thread: the loop.
std::vector<http::Route> member_routes(replication::RaftNode& replica, cluster::Role group);

} // namespace bookstore::roles
