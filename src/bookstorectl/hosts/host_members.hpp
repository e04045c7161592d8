#pragma once

/// \file
/// Compares the members of a running shop with the replica lines of a file.

#include "bookstorectl/command.hpp"
#include "bookstorectl/hosts/host_plans.hpp"

namespace bookstore::ctl {

/// A comparison of the shop's members with the replica lines of a file.
struct MemberComparison {
    bool known = false;          ///< both groups have named their members
    std::string difference;      ///< the first one; empty: none
    std::string unlisted;        ///< a member for which the file has no line, not even a retired one
    std::string release;         ///< of a replica, such as "0.2.0"
    bool is_below_floor = false; ///< a group has a feature level that this release does not serve
};

boost::asio::awaitable<int> wait_for_members(Context& context);
/// Two changes that begin with the same file would give one id to two hosts. A removal may begin during
/// another change, because it cancels an addition that cannot complete.
boost::asio::awaitable<MemberComparison> require_current_file(Context& context, const cluster::Config& config,
                                                              const HostChange& change);
/// A second name of a host would give that host two votes, and its new processes would find their ports in
/// use.
boost::asio::awaitable<void> require_distinct_hosts(Context& context, std::vector<std::string> hosts,
                                                    const std::vector<std::string>& added,
                                                    std::string shared_address);

} // namespace bookstore::ctl
