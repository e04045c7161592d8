#pragma once
/// \file
/// A process consists of nodes: one for its role and, on a frontend, the tie-breakers that the groups want
/// there.
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>

#include <bookstore/cluster/config.hpp>
#include <bookstore/cluster/health.hpp>
#include <bookstore/platform/base/metrics.hpp>
#include <bookstore/platform/base/random.hpp>
#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/base/state_machine.hpp>
#include <bookstore/platform/base/worker.hpp>
#include <bookstore/platform/http/router.hpp>
#include <bookstore/platform/http/server.hpp>
#include <bookstore/platform/rpc/transport.hpp>
#include <bookstore/protocol/directory.hpp>
#include <bookstore/protocol/shop_gate.hpp>
#include <bookstore/raft/storage/file.hpp>
#include <bookstore/raft/storage/log_store.hpp>
#include <bookstore/raft/storage/snapshot_store.hpp>
#include <bookstore/raft/storage/state_store.hpp>
#include <bookstore/roles/group/trusted_time.hpp>

namespace bookstore::outside {
class Network;
}
namespace bookstore::replication {
struct Status;
}

namespace bookstore::roles {

/// Lets a process learn from the kernel that a frontend process on the same host has ended. Thread: the loop.
class LocalRuns {
public:
    virtual ~LocalRuns() = default;
    /// Lets the other processes of this host find this one by `session`.
    virtual void offer(std::uint64_t session) = 0;
    /// Calls `on_end` when the process that has offered `session` has certainly ended. False if this host has
    /// no such process, or the kernel cannot tell.
    virtual bool watch(std::uint64_t session, std::function<void()> on_end) = 0;
};

/// The environment of a node: real in production, virtual in the simulator. All of it outlives every node.
struct NodeContext {
    const cluster::Config& config;
    boost::asio::any_io_executor executor;
    base::Scheduler& scheduler;
    base::Random& random;
    base::Metrics& metrics;
    rpc::Transport& transport;
    /// Ends the process with status 1, for a reason that only an operator can remove.
    std::function<void(const std::string& reason)> fatal = {};
    outside::Network* outside = nullptr; ///< may be null while no Stripe, mail or webhook is configured
    /// The other processes. Copies of the context share it.
    std::shared_ptr<Directory> directory = std::make_shared<Directory>(config.replicas);
    std::shared_ptr<ShopGate> gate = std::make_shared<ShopGate>(scheduler); ///< shared likewise
    /// Says how far `scheduler.wall_now()` can be trusted: server::make_nodes() makes it the nodes'
    /// scheduler.
    std::shared_ptr<TrustedTime> time = std::make_shared<TrustedTime>(scheduler);
    LocalRuns* local_runs = nullptr; ///< null: this process neither watches frontends nor is watched

    /// A copy with these two replaced.
    NodeContext with(base::Scheduler& clock, rpc::Transport& calls) const {
        return {config, executor, clock,     random, metrics, calls,
                fatal,  outside,  directory, gate,   time,    local_runs};
    }
};

struct Readiness {
    bool ready = false;
    std::string reason;         ///< why not; when ready, a summary for `systemctl status`
    bool shows_pages = false;   ///< a frontend that is not ready lacks only the order servers
    bool answers_reads = false; ///< the replica is not ready only because it has no vote yet

    bool is_up() const { return ready || answers_reads; } ///< for the heartbeat
};

/// Thread: the loop. Destroyed after the loop has run for the last time: its tasks refer to the node.
class Node {
public:
    virtual ~Node() = default;

    /// Handlers refer to the node. The process adds /healthz, /readyz and /metrics.
    virtual std::vector<http::Route> routes() = 0;
    /// Answers cached reads before the routes are searched; empty: there are none.
    virtual http::CachedResponder cached_responder() { return {}; }
    /// Throws std::runtime_error when it cannot start.
    virtual void start() = 0;
    virtual Readiness readiness() const = 0;
    /// For ProcessReport::status.
    virtual std::string status_report() const { return {}; }
    /// Finishes pending work and transfers leadership, until `deadline` at the longest.
    virtual boost::asio::awaitable<void> stop(base::TimePoint deadline) = 0;
};

/// The storage of one member of a replicated group. The workers come last, so that they are destroyed first:
/// each finishes its jobs, which use the stores.
struct GroupDisk {
    std::unique_ptr<storage::LogStore> log;
    std::unique_ptr<storage::StateStore> state;
    std::unique_ptr<storage::SnapshotStore> snapshots;
    std::unique_ptr<base::Worker> log_worker;
    std::unique_ptr<base::Worker> state_worker;
    std::unique_ptr<base::Worker> snapshot_worker;
    storage::SpaceProbe space = {}; ///< empty: always enough space
    /// For data that can be rebuilt from the state. Without them: memory, and the state's worker.
    std::string cache_file = {};
    std::unique_ptr<base::Worker> cache_worker = {};
};

/// Opens the storage of the member of `group`: files in production, memory in simulations. The spans of
/// `tables` live as long as the disk.
using OpenDisk = std::function<GroupDisk(const std::string& group, std::span<const base::Table> tables)>;

/// A short text that outlasts a restart, if the disk allows it.
struct Memo {
    std::string at_start = {};
    std::function<void(std::string)> keep = {}; ///< returns at once; empty: nothing is kept
};

/// The storage of a process, by group.
struct Disks {
    OpenDisk open;
    std::function<bool(const std::string& group)> exists;
    /// Closes `disk` and removes all its data, or after a crash none. `done` runs on the loop.
    std::function<void(const std::string& group, GroupDisk disk, base::Worker::Done done)> erase;
    Memo alarm = {}; ///< what this process has mailed to the owner
};

/// A member of a replicated group.
class GroupNode : public Node {
public:
    virtual replication::Status status() const = 0;
    /// Null until the first save. Valid until the next command.
    virtual const shop::Settings* saved_settings() const { return nullptr; }
    /// After stop(): frees the memory of its data, and gives up its disk.
    virtual GroupDisk release() = 0;
};

/// A member of the catalog group. A replica answers queries; the tie-breaker votes, stores, and serves no
/// routes. The leader of the group grants leases to frontends and invalidates their caches.
std::unique_ptr<GroupNode> make_catalog_node(const NodeContext& context, const OpenDisk& open_disk);
/// A member of the order group. A replica executes purchases; the tie-breaker votes, stores, and serves no
/// routes.
std::unique_ptr<GroupNode> make_order_node(const NodeContext& context, const OpenDisk& open_disk);
/// Answers reads from its cache and passes everything else on. `probe` asks a replica for its heartbeat.
std::unique_ptr<Node> make_frontend_node(const NodeContext& context, cluster::HealthMonitor::Probe probe,
                                         Memo alarm = {});

} // namespace bookstore::roles
