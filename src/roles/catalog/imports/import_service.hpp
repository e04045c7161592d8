#pragma once
/// \file
/// The leader's answers about imports: previews, the list, and the descriptions that imports have replaced.

#include "roles/group/group_member.hpp"

namespace bookstore::roles::catalog {

/// `replica` outlives the calls of `transport`.
void serve_imports(rpc::Transport& transport, CatalogReplica& replica);

} // namespace bookstore::roles::catalog
