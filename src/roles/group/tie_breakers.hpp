#pragma once
/// \file
/// The tie-breaker of one group on a frontend, which comes and goes while the process runs.
#include <memory>

#include <bookstore/roles/group/node.hpp>

namespace bookstore::roles {

using MakeGroupNode = std::unique_ptr<GroupNode> (*)(const NodeContext&, const OpenDisk&);

/// Runs the tie-breaker of `group` while the roster wants it here or it is still a member, and erases its
/// data afterwards. Until the group has announced a roster, the file decides.
std::unique_ptr<Node> make_tie_breaker_host(const NodeContext& context, cluster::Role group,
                                            MakeGroupNode make, Disks disks);

} // namespace bookstore::roles
