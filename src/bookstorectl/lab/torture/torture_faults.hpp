#pragma once
/// \file
/// The faults of `torture`: causes them at random with shell commands of the user, and undoes them.
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include "bookstorectl/command.hpp"
#include "bookstorectl/lab/torture/torture_clients.hpp"

namespace bookstore::ctl::torture {

/// A process of the shop.
struct Target {
    std::string role; ///< "catalog"
    unsigned id = 0;
    net::Endpoint endpoint;

    std::string name() const { return role + "-" + std::to_string(id); }
};

// Shell commands

/// Throws UsageError, which names `option`, when `command` has an unknown placeholder. Known are {role} {id}
/// {host} {port} {address} and {name}; with `has_peer`, also {peer-role} and so on for the other end of a
/// link. Other braces belong to the shell.
void check_placeholders(std::string_view option, const std::string& command, bool has_peer = false);

/// Throws CommandFailed when a value from the shop has characters that a shell could interpret.
std::string fill_in(const std::string& command, const Target& target, const Target& peer = {});

/// Runs `command` with /bin/sh in a process group of its own, so that Ctrl-C does not reach it. Drops its
/// standard output. Kills the group after `time_max`. Returns what went wrong; empty when it ended with
/// status 0. Loop thread only.
boost::asio::awaitable<std::string> run_shell(std::string command, base::Scheduler& scheduler,
                                              base::Duration time_max);

// Limits

struct GroupSizes {
    unsigned catalogs = 0, orders = 0, frontends = 0;
};
using ProcessId = std::pair<std::string, unsigned>; ///< role, id

/// True when, without the processes in `down`, each group has a majority of its voters, and at least half of
/// the frontends run. A group with an even number of replicas has one more voter, the tie-breaker, in
/// frontend 0.
bool can_serve_without(const std::set<ProcessId>& down, const GroupSizes& sizes);

// Faults

enum class FaultKind : std::uint8_t { kill, pause, pause_machine, cut_link, close_port, crash_loop };

/// The shell commands of one kind of fault.
struct FaultCommands {
    FaultKind kind = FaultKind::kill;
    std::string cause, undo;
};

/// The processes that `fault` hits when it is aimed at `target`. A command for a machine, a link or a port
/// hits all for which it is the same, such as those of one {host}.
std::set<ProcessId> hit_by(const FaultCommands& fault, const Target& target, const Target& peer,
                           const std::vector<Target>& all);

struct FaultPlan {
    std::vector<FaultCommands> kinds;           ///< those that are given, in the order of FaultKind
    std::string save_disk, restore_disk;        ///< shell commands; empty: not given
    base::Duration interval = base::seconds(2); ///< mean time between two faults of one group
    bool all_at_once = false;                   ///< sometimes kills every process
    std::uint64_t seed = 0;

    bool any() const { return !kinds.empty(); }
    bool kills() const { return any() && kinds.front().kind == FaultKind::kill; }
    /// Only if kills().
    const FaultCommands& kill() const { return kinds.front(); }
};

struct Fault {
    std::string kind;    ///< "kill", "pause", "cut-link"
    std::string process; ///< "catalog-1", "everything"; for a link, "order-0/catalog-1"
    bool leader = false;
    Instant began = 0;
    Instant recovered = 0; ///< when the process was ready again; 0: not yet
};

/// Loop thread only. The arguments outlive it.
class FaultInjector {
public:
    /// Throws CommandFailed when a command cannot be filled in for one of the targets.
    FaultInjector(Context& context, const FaultPlan& plan, std::vector<Target> targets, Recorder& recorder);

    void start(TaskGroup& tasks);
    /// No new faults. The tasks end when everything has recovered.
    void stop() { stopped_ = true; }

    const std::vector<Fault>& faults() const { return faults_; }
    /// The first command that failed, or process that did not recover. It stops the injector. Empty: none.
    const std::string& failure() const { return failure_; }
    /// "kill catalog-1, pause order-0": the faults that have not recovered.
    std::string current() const;

private:
    /// A fault that has been drawn.
    struct Draw {
        const FaultCommands* commands = nullptr;
        Target target, peer; ///< only a link has a peer
        base::Duration time{};
        bool leader = false;
    };

    boost::asio::awaitable<void> disturb_group(std::string role, base::Random rng);
    boost::asio::awaitable<void> disturb_everything(base::Random rng);
    boost::asio::awaitable<void> disturb_disks(base::Random rng);
    boost::asio::awaitable<Target> draw_replica(base::Random& rng);
    boost::asio::awaitable<void> inject(Draw drawn);
    boost::asio::awaitable<void> crash_again_and_again(Target target, base::Duration time);
    boost::asio::awaitable<void> resume_machine(Draw drawn, Instant paused);
    boost::asio::awaitable<void> await_contact(StoppedClocks& stop, Instant resumed);
    boost::asio::awaitable<void> restart_with_disk(Target target, bool restores);
    boost::asio::awaitable<void> start_with_older_disk(Target target);
    boost::asio::awaitable<void> kill_all(base::Duration time);
    /// Until the shop can do without `hit`; no other fault begins meanwhile.
    boost::asio::awaitable<void> wait_for_turn(std::set<ProcessId> hit);
    /// Until no other fault lasts; none begins until `alone_` is reset.
    boost::asio::awaitable<void> wait_until_alone();
    boost::asio::awaitable<void> undo(const FaultCommands& commands, Target target, Target peer);
    boost::asio::awaitable<void> start_again(Target target);
    boost::asio::awaitable<bool> is_ready(Target target);
    boost::asio::awaitable<void> wait_until_ready(Target target);
    /// False when the command failed.
    boost::asio::awaitable<bool> run(const std::string& command, Target target, Target peer);
    boost::asio::awaitable<bool> run(const std::string& command, const Target& target) {
        return run(command, target, target);
    }
    boost::asio::awaitable<std::string> find_leader(std::string role);
    boost::asio::awaitable<void> pause_unless_stopped(base::Duration time);

    std::vector<Target> targets_of(std::string_view role) const;
    bool may_disturb(const std::set<ProcessId>& hit) const;
    std::size_t begin_fault(std::string kind, std::string process, bool leader);
    void fail(const std::string& what);

    Context& context_;
    const FaultPlan& plan_;
    std::vector<Target> targets_;
    Recorder& recorder_;
    GroupSizes sizes_;
    std::set<ProcessId> down_;
    bool stopped_ = false;
    bool alone_ = false; ///< no other fault may begin
    bool link_is_cut_ = false;
    std::vector<Fault> faults_;
    std::string failure_;
};

} // namespace bookstore::ctl::torture
