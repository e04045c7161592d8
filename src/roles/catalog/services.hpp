#pragma once

/// \file
/// The features whose reads a catalog replica answers. Each is in the folder of its name.

#include "roles/group/group_member.hpp"

namespace bookstore::roles::catalog {

/// `replica` outlives the calls of `transport`.
using ServeFeature = void(rpc::Transport& transport, CatalogReplica& replica);
ServeFeature serve_imports, serve_gift_cards, serve_supply;

} // namespace bookstore::roles::catalog
