#pragma once
/// \file
/// Membership in a replicated group, for catalog and order nodes.
#include <string>

#include <boost/asio/awaitable.hpp>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/protocol/methods.hpp>
#include <bookstore/protocol/route.hpp>
#include <bookstore/raft/replication/replica.hpp>
#include <bookstore/roles/group/node.hpp>
#include <bookstore/shop/catalog_state.hpp>
#include <bookstore/shop/order_state.hpp>

namespace bookstore::roles {

using CatalogReplica = replication::Replica<shop::CatalogState>;
using OrderReplica = replication::Replica<shop::OrderState>;

/// For this process's member of `group`, which is a tie-breaker on a frontend. The slots are those of `file`.
/// `methods`: first of the numbers that the group's replicas use among themselves.
replication::ReplicaOptions replica_options(const cluster::Config& config, const cluster::Replicas& file,
                                            cluster::Role group, std::uint16_t methods);
/// The same with the slots of the directory.
replication::ReplicaOptions replica_options(const NodeContext& context, cluster::Role group,
                                            std::uint16_t methods);
replication::Environment environment_of(const NodeContext& context, const GroupDisk& disk);

/// A replica's part of its node's readiness.
Readiness readiness_of(const replication::Status& status);

/// Adds GET and POST /v1/members and DELETE /v1/members/{node}, which are forwarded to the leader. Also adds
/// POST /v1/leadership, which transfers the leadership, and POST /v1/notice, which tells the replica that its
/// group exists on other hosts. `replica` outlives the routes. Thread: the loop.
void member_routes(Routes& routes, replication::RaftNode& replica, cluster::Role group);

using MakeGroupNode = std::unique_ptr<GroupNode> (*)(const NodeContext&, const OpenDisk&);

/// Runs the tie-breaker of `group` while the roster wants it here or it is still a member, and erases its
/// data afterwards. Until the group has announced a roster, the file decides.
std::unique_ptr<Node> make_tie_breaker_host(const NodeContext& context, cluster::Role group,
                                            MakeGroupNode make, Disks disks);

/// Reads archived rows as far as `replica`, whose state is `state`, has applied them. Errors as
/// RaftNode::read_stored().
boost::asio::awaitable<base::result<std::vector<base::Row>>> read_archive(replication::RaftNode& replica,
                                                                          const record::Machine& state,
                                                                          base::Selection selection,
                                                                          base::TimePoint deadline);
/// The same for a caller that has just selected `rows` from memory: adds those on the disk.
boost::asio::awaitable<base::result<std::vector<base::Row>>> add_stored(replication::RaftNode& replica,
                                                                        std::vector<base::Row> rows,
                                                                        base::Selection selection,
                                                                        base::TimePoint deadline);

/// Proposes `commands`, at least one, to the leader of another group.
boost::asio::awaitable<base::result<replication::BatchResult>>
propose_all_to(cluster::LeaderClient& group, std::uint16_t methods, replication::PackedStrings commands,
               base::TimePoint deadline, cluster::Repeat repeat);
boost::asio::awaitable<base::result<replication::CommandResult>>
propose_to(cluster::LeaderClient& group, std::uint16_t methods, std::string command, base::TimePoint deadline,
           cluster::Repeat repeat);

} // namespace bookstore::roles
