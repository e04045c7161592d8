#pragma once
/// \file
/// The random parameters of a simulation: sizes, configuration, latencies, and which faults happen how often.
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include <bookstore/cluster/config.hpp>

#include "sim/simulator.hpp"

namespace bookstore::shopsim {

enum class Fault : std::size_t {
    kill,           ///< a process loses its memory
    power_cut,      ///< and its host all data that was not synced
    blackout,       ///< a power cut of all hosts at once
    stop,           ///< an orderly stop, as by SIGTERM
    leader_failure, ///< one of several faults of a leader
    order_outage,   ///< all order servers are killed
    pause,
    late_lease, ///< a frontend hears the catalog's leader late, then not at all
    partition,
    stream_reset,
    disk_stall,
    slow_disk,
    disk_error, ///< the next write fails
    misread,    ///< the next stored order is read with a wrong bit
    clock_jump,
    disk_loss, ///< at most one in each group, and only in groups of several replicas
    stripe_down,
    false_death, ///< living processes refuse connections; see suspicions.cpp
};
inline constexpr std::size_t fault_count = static_cast<std::size_t>(Fault::false_death) + 1;

/// The one fault of a shop, which stays. In a shop of five hosts, two have it.
enum class LastingFault : std::uint8_t {
    paused_machine, ///< its clocks stop, too; it may resume
    cut_link,       ///< between two hosts
    closed_port,    ///< of a frontend or of a whole host, which still calls out
    crash_loop,     ///< of a frontend or of a whole host
    slow_machine,   ///< its round trips take up to a second longer, steadily or not
    slow_disk,
    narrow_link,       ///< between all hosts, during an import
    older_disk,        ///< a majority of the catalog lacks entries that the order group has
    no_order_majority, ///< only pages must work
    small_mtu,         ///< a host, or one of its links, loses all large messages
    lost_packets,      ///< of a host; TCP repeats them
    no_calls_out,      ///< a host cannot call the others, which still call it
    no_outside,        ///< a host cannot connect to Stripe and the mail server
    distant_hosts,     ///< all links are slow, so a hand-over cures nothing
    slow_link,         ///< between two hosts
    lossy_link,        ///< between two hosts
    two_troubles,      ///< a host is slow for good, and a second fault ends after a while
};
/// By LastingFault.
inline constexpr std::array<std::string_view, 17> lasting_faults{
    "paused-machine", "cut-link",      "closed-port",       "crash-loop", "slow-machine", "slow-disk",
    "narrow-link",    "older-disk",    "no-order-majority", "small-mtu",  "lost-packets", "no-calls-out",
    "no-outside",     "distant-hosts", "slow-link",         "lossy-link", "two-troubles"};

/// Hosts begin at the floor of the feature levels, and are upgraded one by one.
struct Upgrade {
    std::set<cluster::Role> roles; ///< the hosts of other roles are upgraded already
    bool stalls = false;           ///< the last host waits until the faults have ended
};

/// The operator adds and retires processes.
struct Resizing {
    /// For each edit of the file, by Role: the numbers of lines that are not retired.
    std::vector<std::array<unsigned, 3>> sizes;
    bool keeps_pairs = false; ///< no group has a single replica, so a disk may be lost and a file mistyped
};

/// The shop has a checkout with Stripe.
struct Payments {
    static constexpr std::int64_t postage = 390;
    /// Hours pass only in a blackout.
    enum class Stops : std::uint8_t {
        none,
        day,    ///< Stripe forgets its keys, and the shop's deadlines pause
        nights, ///< two, after which the first orders are overdue
    };

    unsigned customers = 3, staff = 1; ///< further clients
    std::uint64_t trouble = 0; ///< one request, answer or event in so many is lost, late or repeated; 0: none
    std::uint64_t event_loss = 0;          ///< one event in so many never comes; 0: none
    std::int64_t requests_per_second = 25; ///< Stripe's limit
    bool short_keys = false;               ///< the catalog forgets keys and closed checkouts after a second
    Stops stops = Stops::none;
};

struct Scenario {
    unsigned catalogs = 3, orders = 3, frontends = 2, clients = 5;
    unsigned readers = 0;   ///< further clients, which read the journal and orders
    cluster::Config config; ///< without the replicas' addresses and the process's role and id
    int drift_ppm = 0;      ///< maximum drift of a clock, within what the drift margin allows

    sim::DurationRange message_delay{};
    std::uint64_t loss = 0;          ///< one message in `loss` is lost, and its stream breaks; 0: none
    base::Duration dead_time{};      ///< a stream without acknowledgements for so long breaks
    sim::DurationRange disk_delay{}; ///< of one job
    sim::DurationRange down_time{};  ///< from a crash to the restart
    sim::DurationRange pause_time{};
    sim::DurationRange stall_time{}; ///< of a disk
    bool has_witnesses = false;      ///< other processes notice at once that a frontend was killed

    /// Average time between two faults of a kind; zero: never.
    sim::Interval& every(Fault fault) { return every_[static_cast<std::size_t>(fault)]; }

    sim::DurationRange think_time{};  ///< of a client between two operations
    int pause_factor = 1;             ///< for all pauses of clients: checkers take long for a long history
    base::Duration client_timeout{};  ///< for one response
    unsigned corrections_percent = 0; ///< of operations: corrections, stock changes and imports
    unsigned attempts_max = 4;        ///< per purchase or change
    /// Clients read their changes back at another frontend, and also use the routes of catalogs and order
    /// servers.
    bool all_routes = false;

    std::optional<LastingFault> lasting_fault;
    unsigned machines = 3; ///< with a lasting fault or a wrong clock: the hosts that the processes share
    unsigned first_frontend_at = 0; ///< the machine of frontend 0
    std::optional<Upgrade> upgrade;
    std::optional<Payments> payments;
    std::optional<Resizing> resizing;
    std::set<cluster::Role> recovered; ///< groups that are recovered from one replica
    bool restores = false;             ///< both groups come from a backup, in place of a recovered catalog
    /// The catalog forgets keys and entries after a second, so a recovered order group may find a gap.
    bool short_retention = false;

    /// Half of the scenarios omit a given kind of fault, so that all combinations occur.
    static Scenario draw(base::Random& random, bool with_payments, bool with_resizing);
    /// A shop with a checkout and the default timings, and no other fault.
    static Scenario with(LastingFault fault, base::Random& random);
    /// A quick shop with the default timings, whose processes are often taken for dead.
    static Scenario with_suspicions(base::Random& random);
    unsigned machine_of(cluster::Role role, unsigned id) const {
        return (id + (role == cluster::Role::frontend ? first_frontend_at : 0)) % machines;
    }
    /// Ends all faults and makes network and disks fast.
    void end_faults();

private:
    std::array<sim::Interval, fault_count> every_{};
};

} // namespace bookstore::shopsim
