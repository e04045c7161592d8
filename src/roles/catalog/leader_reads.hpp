#pragma once

/// \file
/// The wait that makes a read at the catalog's leader linearizable.

#include "roles/group/group_member.hpp"

namespace bookstore::roles::catalog {

/// Completes when reads of the state are linearizable. `replica` outlives the call.
inline Call<std::uint64_t> confirm_leadership(CatalogReplica& replica, base::TimePoint deadline) {
    if (!replica.leading()) co_return base::Errc::not_leader;
    const auto reached = co_await replica.read_barrier(deadline);
    if (reached && (replica.state().may_be_outdated() || !replica.status().contents_whole))
        co_return base::Errc::not_ready;
    co_return reached;
}

} // namespace bookstore::roles::catalog
