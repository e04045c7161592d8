#pragma once

/// \file
/// Registers each feature's read methods on a catalog replica. Each function is defined in its feature's
/// folder.

#include "roles/group/group_member.hpp"

namespace bookstore::roles::catalog {

/// `replica` outlives the calls of `transport`.
using ServeFeature = void(rpc::Transport& transport, CatalogReplica& replica);
ServeFeature serve_imports, serve_gift_cards, serve_supply;

/// Asks the catalog replica at `leader`, once. Returns the first card's number, or 0 if there is none.
Call<shop::CardNumber> first_gift_card(rpc::Transport& transport, net::Endpoint leader,
                                       base::TimePoint deadline);

} // namespace bookstore::roles::catalog
