#pragma once
/// \file
/// Metrics about a whole process: whether it is ready, and damage that its start has found.
#include <memory>

#include <bookstore/roles/group/node.hpp>

namespace bookstore::roles {

/// A node without routes that keeps these metrics current. `own` is the node of the process's role; it lives
/// as long as the loop runs.
std::unique_ptr<Node> make_process_gauges(const NodeContext& context, const Node& own);

} // namespace bookstore::roles
