#pragma once
/// \file
/// Frontends mail the findings to the owner. When none of them runs, a replica says so.
#include <bookstore/roles/group/node.hpp>

namespace bookstore::server {

/// A node without routes, for a catalog or order server. `replica` lives as long as the loop runs.
std::unique_ptr<roles::Node> make_frontend_watch(const roles::NodeContext& context,
                                                 const roles::GroupNode& replica, roles::Memo memo);

} // namespace bookstore::server
