#pragma once
/// \file
/// A simulated host: its disk, its clocks, and the bookstored process that runs on it.
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <bookstore/bookstored/node.hpp>
#include <bookstore/cluster/health.hpp>
#include <bookstore/platform/base/feature_level.hpp>
#include <bookstore/platform/base/metrics.hpp>
#include <bookstore/platform/base/worker.hpp>

#include "sim/shop/stripe.hpp"
#include "support/memory_log.hpp"
#include "support/memory_snapshots.hpp"
#include "support/memory_state.hpp"

namespace bookstore::shopsim {

/// Files of one replica.
struct GroupFiles {
    test::LogDisk log;
    test::StateDisk state;
};

/// Outlives the processes that use it.
class HostDisk {
public:
    /// All outlive the disk.
    HostDisk(sim::Schedule& schedule, base::Random& random, const Scenario& scenario)
        : schedule_(schedule), random_(random), scenario_(scenario) {}

    /// For roles::OpenDisk. `scheduler` belongs to the process.
    roles::GroupDisk open(const std::string& group, std::span<const base::Table> tables,
                          base::Scheduler& scheduler);
    /// For roles::Disks::erase.
    void erase(const std::string& group, roles::GroupDisk disk);
    /// The latest roster in the log of `group`; empty without one, and for a member that was removed.
    replication::Roster roster(const std::string& group);
    /// By group. Complete once a process has run on the host.
    std::map<std::string, GroupFiles>& files() { return files_; }

    /// The process is about to end: completes some of the current jobs. Their completions never run.
    void interrupt();
    /// Discards all data that was not synced.
    void cut_power();
    void stall(base::Duration duration) { stalled_until_ = schedule_.now() + duration; }
    /// Multiplies the duration of each job.
    void slow_down(int factor) { slowness_ = factor; }
    /// The next write to the log or to the state fails.
    void fail_next_write();
    /// A full disk refuses writes to the logs.
    void set_full(bool full);
    /// With a wrong bit.
    void misread_next_order() {
        if (files_.contains("order")) files_.at("order").state.misread = true;
    }
    bool failing() const { return failing_; }
    /// Ends all faults; the data stays.
    void repair();

    // Only while no process uses the disk:

    void erase() { files_.clear(); }
    /// Each log loses its end, including entries that are in the stored state, or everything.
    void truncate_logs();

private:
    /// Runs jobs one after another; a job takes effect at its end.
    class Worker;

    base::Duration job_duration();

    sim::Schedule& schedule_;
    base::Random& random_;
    const Scenario& scenario_;
    std::map<std::string, GroupFiles> files_;
    std::vector<Worker*> workers_; ///< of the current process
    base::TimePoint stalled_until_{};
    int slowness_ = 1;
    bool failing_ = false;
};

/// The witnesses of each run of a frontend, by its session.
using Witnesses = std::map<std::uint64_t, std::vector<std::function<void()>>>;

/// Shared by all hosts; outlives them.
struct SimulationContext {
    sim::Schedule& schedule;
    base::Random& random;
    const Scenario& scenario;
    Network& network;
    const HostIds& host_ids;
    /// A process received a heartbeat response.
    std::function<void(const net::Endpoint& from, const cluster::Heartbeat&)> on_heartbeat;
    /// Ends the simulation with an error.
    std::function<void(const std::string& reason)> fail;
    /// The process of that host has given up its log, and exits.
    std::function<void(HostId)> on_rejoin;
    SimStripe* stripe = nullptr; ///< null in a shop without payments
    Witnesses witnesses = {};
};

/// The kernel's reports. In a Scenario without `has_witnesses`, no process finds another.
class SimRuns final : public roles::LocalRuns {
public:
    SimRuns(SimulationContext& context, std::shared_ptr<NetworkPeer> self)
        : context_(context), self_(std::move(self)) {}

    void offer(std::uint64_t session) override;
    bool watch(std::uint64_t session, std::function<void()> on_end) override;
    /// This process ends. A power cut takes its witnesses with it.
    void end(bool power_cut);

private:
    SimulationContext& context_;
    std::shared_ptr<NetworkPeer> self_;
    std::optional<std::uint64_t> offered_;
};

/// All of bookstored except its sockets and signal handlers.
class Process {
public:
    Process(SimulationContext& context, const cluster::Config& config, const HostClock& clock, HostDisk& disk,
            HostId host);
    ~Process() { self_->fail_pending_requests(); }
    Process(const Process&) = delete;
    Process& operator=(const Process&) = delete;

    /// Throws the exceptions of Node::start().
    void start();
    /// Like SIGTERM; calls `stopped` at the end.
    void stop(std::function<void()> stopped);
    bool stopping() const { return stopping_; }
    bool ready() const;
    bool shows_pages() const { return ready() || nodes_.back()->readiness().shows_pages; }
    roles::Directory& directory() { return *directory_; }
    std::string describe_readiness() const;
    std::vector<http::Route> routes();
    SimRuns& runs() { return runs_; }

    Loop loop;

private:
    roles::NodeContext make_context(const HostDisk& disk);
    roles::Disks make_disks(HostDisk& disk);
    boost::asio::awaitable<base::result<cluster::Heartbeat>> request_heartbeat(net::Endpoint to,
                                                                               base::TimePoint deadline);
    boost::asio::awaitable<void> stop_nodes();

    SimulationContext& context_;
    const cluster::Config& config_;
    const std::shared_ptr<roles::Directory> directory_ = std::make_shared<roles::Directory>(config_.replicas);
    base::Random random_;
    base::Metrics metrics_;
    std::shared_ptr<NetworkPeer> self_ = std::make_shared<NetworkPeer>();
    SimTransport transport_;
    SimOutside outside_;
    SimRuns runs_{context_, self_};
    std::vector<std::unique_ptr<roles::Node>> nodes_; ///< the last one belongs to the process's role
    http::Router router_;
    bool stopping_ = false;
};

class Host {
public:
    Host(SimulationContext& context, cluster::Config config, HostClock clock);

    const cluster::Config& config() const { return config_; }
    std::string name() const { return config_.name(); }
    HostId id() const { return id_; }

    /// The next process supports this feature level.
    void install(std::uint64_t feature_level) { installed_level_ = feature_level; }
    /// The next process, or the next reload, reads these replica lines.
    void write_file(cluster::Replicas file) { file_ = std::move(file); }
    void reload();
    /// Does nothing where bookstored refuses to start: its line is retired, and no group needs it.
    void start();
    /// Calls `stopped`, if any, when the process has ended by itself.
    void stop(std::function<void()> stopped = {});
    /// Ends the process at once. `power_cut`: also loses unsynced data, and does not close its streams.
    void crash(bool power_cut);
    /// Crashes and erases the disk. `announced`: the next process gets --first-start=0.
    void lose_disk(bool announced);
    /// Crashes and truncates the logs.
    void lose_log_ends();

    bool running() const { return process_ != nullptr; }
    Process* process() { return process_.get(); }
    const Process* process() const { return process_.get(); }
    /// Changes with each start and each crash.
    std::uint64_t life() const { return life_; }
    /// Event loop steps of all processes so far.
    std::uint64_t steps() const { return steps_ + (process_ ? process_->loop.steps() : 0); }

    HostClock clock;
    HostDisk disk;
    bool in_use = true; ///< false: not added to the shop yet, or taken away

private:
    SimulationContext& context_;
    cluster::Config config_;
    cluster::Replicas file_ = config_.replicas;
    HostId id_;
    std::unique_ptr<Process> process_;
    std::uint64_t installed_level_ = base::feature_level;
    std::uint64_t life_ = 0;
    std::uint64_t steps_ = 0; ///< of earlier processes
};

} // namespace bookstore::shopsim
