#pragma once
/// \file
/// A group of replicas in one process, on virtual time, with disks that outlive crashes.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include <bookstore/platform/base/metrics.hpp>
#include <bookstore/platform/base/random.hpp>
#include <bookstore/raft/replication/replica.hpp>

#include "support/counter_machine.hpp"
#include "support/memory_log.hpp"
#include "support/memory_snapshots.hpp"
#include "support/memory_state.hpp"
#include "support/virtual_network.hpp"
#include "support/virtual_scheduler.hpp"
#include "support/virtual_worker.hpp"

namespace bookstore::test {

enum class Crash { kill, power_cut };

/// One slot of the group: its disks, and its process while it runs.
class Replica {
public:
    struct Disks {
        LogDisk log;
        StateDisk state;
        storage::DiskSpace space{100ull << 30, 100ull << 30};
    };
    /// The objects that a crash destroys, the node first.
    struct Process {
        Process(VirtualNetwork& network, replication::ReplicaOptions options, Disks& disks,
                std::uint64_t seed, replication::PreProposeHook* hook)
            : random(seed),
              transport(network, options.members[options.slot].endpoint),
              log_worker(network.scheduler(), base::milliseconds(2)),
              state_worker(network.scheduler(), base::milliseconds(3)),
              snapshot_worker(network.scheduler(), base::milliseconds(1)),
              log(disks.log),
              state(disks.state),
              snapshots(disks.state, machine.tables()),
              node(options,
                   {network.scheduler().executor(), network.scheduler(), random, metrics, transport, log,
                    log_worker, state, state_worker, snapshots, snapshot_worker,
                    [&disks] { return disks.space; }},
                   machine, hook) {}

        base::Random random;
        base::Metrics metrics;
        VirtualTransport transport;
        VirtualWorker log_worker;
        VirtualWorker state_worker;
        VirtualWorker snapshot_worker;
        MemoryLog log;
        MemoryState state;
        CounterMachine machine;
        MemorySnapshots snapshots;
        replication::RaftNode node;
    };

    bool running() const { return process != nullptr; }

    Disks disks;
    std::unique_ptr<Process> process;
    std::optional<std::string> fatal; ///< what on_fatal() said
};

class ReplicaGroup {
public:
    using Outcome = base::result<replication::CommandResult>;
    using Version = base::result<std::uint64_t>;

    /// `count` replicas that are not started yet. Options may be changed until then.
    explicit ReplicaGroup(unsigned count, std::uint64_t seed = 1) : seeds_(seed), replicas_(count) {
        options.group = "counters";
        options.methods = 16;
        for (unsigned slot = 0; slot < count; ++slot)
            options.members.push_back({{"10.0.0." + std::to_string(slot + 1), 3211}, false});
    }

    /// Throws what RaftNode::start() throws; the replica does not run then.
    void start(unsigned slot, std::optional<bool> first_start = std::nullopt,
               replication::PreProposeHook* hook = nullptr) {
        auto own = options;
        own.slot = slot;
        own.first_start = first_start;
        auto& replica = replicas_[slot];
        replica.process =
            std::make_unique<Replica::Process>(network, own, replica.disks, seeds_.next(), hook);
        replica.process->node.on_fatal([&replica](const std::string& reason) { replica.fatal = reason; });
        try {
            replica.process->node.start();
        } catch (...) {
            replica.process.reset();
            throw;
        }
    }
    void start_all() {
        for (unsigned slot = 0; slot < replicas_.size(); ++slot)
            start(slot);
    }

    void crash(unsigned slot, Crash how = Crash::kill) {
        replicas_[slot].process.reset();
        if (how == Crash::power_cut) replicas_[slot].disks.state.cut_power();
    }
    void lose_disk(unsigned slot) { replicas_[slot].disks = {}; }

    Replica& operator[](unsigned slot) { return replicas_[slot]; }
    replication::RaftNode& replica(unsigned slot) { return replicas_[slot].process->node; }
    const CounterMachine& machine(unsigned slot) { return replicas_[slot].process->machine; }
    const net::Endpoint& endpoint(unsigned slot) const { return options.members[slot].endpoint; }

    /// Nothing passes between `slot` and the others.
    void isolate(unsigned slot) {
        for (unsigned other = 0; other < replicas_.size(); ++other) {
            if (other != slot) network.cut(endpoint(slot), endpoint(other));
        }
    }

    /// The leader, unless it is `not_this`.
    std::optional<unsigned> leader(std::optional<unsigned> not_this = std::nullopt) {
        for (unsigned slot = 0; slot < replicas_.size(); ++slot) {
            if (slot != not_this && replicas_[slot].running() && replica(slot).leading()) return slot;
        }
        return std::nullopt;
    }
    bool run_until_leader(std::optional<unsigned> not_this = std::nullopt) {
        return run([this, not_this] { return leader(not_this).has_value(); });
    }
    bool run_until_serving(unsigned slot) {
        return run([this, slot] { return replica(slot).status().phase == replication::Phase::serving; });
    }
    bool run_until_all_serve() {
        for (unsigned slot = 0; slot < replicas_.size(); ++slot) {
            if (replicas_[slot].running() && !run_until_serving(slot)) return false;
        }
        return true;
    }
    bool run_until_applied(unsigned slot, std::uint64_t version) {
        return run([this, slot, version] { return replica(slot).applied() >= version; });
    }
    /// Until the states of all running replicas have stored everything that was applied.
    bool run_until_stored() {
        return run([this] {
            std::uint64_t least = std::numeric_limits<std::uint64_t>::max();
            std::uint64_t most = 0;
            for (unsigned slot = 0; slot < replicas_.size(); ++slot) {
                if (!replicas_[slot].running()) continue;
                most = std::max(most, replica(slot).applied());
                least = std::min(least, replicas_[slot].disks.state.written.position.index);
            }
            return least >= most;
        });
    }
    bool run(const std::function<bool()>& done, base::Duration at_most = base::seconds(20)) {
        return scheduler.run_until(done, at_most);
    }

    base::TimePoint in(base::Duration time) const { return scheduler.now() + time; }

    std::shared_ptr<std::optional<Outcome>> propose(unsigned slot, const std::string& counter,
                                                    base::Duration timeout = base::seconds(5)) {
        return begin(scheduler, replica(slot).propose(counter, in(timeout)));
    }
    /// Proposes and waits for the outcome.
    Outcome add(unsigned slot, const std::string& counter, base::Duration timeout = base::seconds(5)) {
        return wait(propose(slot, counter, timeout));
    }
    Outcome add_anywhere(unsigned slot, const std::string& counter) {
        return wait(begin(scheduler, replica(slot).propose_anywhere(counter, in(base::seconds(5)))));
    }
    Version read(unsigned slot, base::Duration timeout = base::seconds(5)) {
        return wait(begin(scheduler, replica(slot).read_barrier(in(timeout))));
    }
    /// Every call ends by its deadline; Errc::corrupt when one does not.
    template <typename T>
    T wait(const std::shared_ptr<std::optional<T>>& result) {
        if (!run([&result] { return result->has_value(); }, base::seconds(60))) return base::Errc::corrupt;
        return **result;
    }

    VirtualScheduler scheduler;
    VirtualNetwork network{scheduler};
    replication::ReplicaOptions options;

private:
    base::Random seeds_;
    std::vector<Replica> replicas_;
};

/// A group whose replicas all serve.
struct ServingGroup : ReplicaGroup {
    explicit ServingGroup(unsigned count = 3,
                          const std::function<void(replication::ReplicaOptions&)>& configure = {})
        : ReplicaGroup(count) {
        if (configure) configure(options);
        start_all();
        if (!run_until_all_serve()) throw std::runtime_error("a replica does not serve");
        first = *leader();
    }
    unsigned first = 0; ///< the first leader
};

} // namespace bookstore::test
