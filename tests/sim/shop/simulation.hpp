#pragma once
/// \file
/// One simulation of a whole shop: it starts, clients use it while faults happen, the faults end, and all
/// promises are checked. Everything follows from the seed.
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/shop/checker.hpp"
#include "sim/shop/checkout_clients.hpp"
#include "sim/shop/host.hpp"
#include "sim/shop/owner.hpp"
#include "sim/shop/scenario.hpp"
#include "sim/shop/window.hpp"

namespace bookstore::shopsim {

struct Options {
    std::uint64_t seed = 1;
    base::Duration fault_time = base::seconds(4); ///< how long faults happen, in virtual time
    bool payments = false; ///< the shop has a checkout; otherwise only every fifth seed has one
    bool resizing = false; ///< its sizes change, and faults last twice as long; otherwise every tenth seed
    bool wrong_clock =
        false; ///< it has a checkout and three hosts, one with a wrong clock; otherwise every 20th seed
    /// It has one fault that stays instead of many that pass. A longer `fault_time` than the default is the
    /// time of the second of two troubles.
    std::optional<LastingFault> lasting_fault{};
    bool preorders = false;  ///< its clients order books that have not arrived
    bool suspicions = false; ///< living processes refuse connections; otherwise every 20th seed
    /// Called for every fault, request and response, with the virtual time; may be empty.
    std::function<void(const std::string& line)> trace{};
};

struct Stats {
    base::Duration virtual_time{};
    std::uint64_t events = 0; ///< handlers, timers and messages
    std::uint64_t purchases = 0, reads = 0, operations = 0, unknown = 0;
    std::uint64_t journal_reads = 0;
    std::uint64_t corrections = 0;      ///< successful corrections, stock changes and imports
    std::uint64_t compared_reads = 0;   ///< reads of books that were compared with the journal
    std::uint64_t compared_medians = 0; ///< hosts whose checkouts were timed with and without a lasting fault
    // Numbers of shops.
    std::uint64_t linearized = 0; ///< the search found a linearization
    std::uint64_t undecided = 0;  ///< the search reached its limit
    std::uint64_t upgraded = 0;
    std::uint64_t upgraded_among_faults = 0; ///< it had a journal and a correction before the faults ended
    std::uint64_t recovered = 0;
    std::uint64_t restored = 0; ///< from a backup; these also count as recovered
    std::uint64_t gaps = 0;     ///< the catalog had forgotten entries that a recovered order group lacked
    std::uint64_t with_payments = 0;
    std::uint64_t resized = 0;
    std::uint64_t added = 0, retired = 0; ///< processes
    std::uint64_t changed_among_faults =
        0; ///< shops in which a group finished a change before the faults ended
    // In shops with payments.
    std::uint64_t checkouts = 0, reservations = 0, paid_orders = 0, refunds = 0;
    std::uint64_t late_orders = 0;      ///< paid after their release
    std::uint64_t stray_payments = 0;   ///< they became no order
    std::uint64_t repeated_refunds = 0; ///< of cancelled orders
    /// Rare entries by their names in the summary, such as "undone shipment".
    std::map<std::string, std::uint64_t> steps = {};
    /// Each route that may change something, such as "frontend POST /v1/books", with the number of its
    /// successful requests that were read back at another process.
    std::map<std::string, std::uint64_t> routes = {};

    void count_steps(const Entries& entries);
    Stats& operator+=(const Stats& other);
};

inline net::Endpoint address_of(cluster::Role role, std::size_t id) {
    return {roles::process_name(role, id), 1};
}

class Simulation {
public:
    explicit Simulation(const Options& options);
    ~Simulation();
    Simulation(const Simulation&) = delete;
    Simulation& operator=(const Simulation&) = delete;

    /// Throws sim::Failure when a promise is broken.
    Stats run();
    /// Whether run() will try to restore a backup.
    bool restores() const { return scenario_.restores; }

private:
    using Role = cluster::Role;

    void add_hosts();
    void add_clients();

    // The phases of run().
    void open_shop();
    void run_with_faults(Stats& stats);
    void start_window_clients();
    std::vector<Claim> with_window_claims(const CheckedJournal& journal, std::vector<Claim> claims = {});
    void watch_for_journal();
    bool uses_todays_level() const { return seen_.journal_started && seen_.corrections > 0; }
    void end_faults();
    void finish_upgrade();
    void wait_until_converged();
    void read_everything();
    void count_routes(Stats& stats);

    // Faults: faults.cpp.
    void schedule_faults();
    void repeat(Fault fault);
    void inject(Fault fault);
    void crash(Host& host, bool power_cut);
    void stop(Host& host);
    void fail_leader();
    void pause(Host& host);
    void isolate_after_late_lease();
    void change_partition();
    void isolate(const Host& host);
    void split_off(const Host& one, const Host& other);
    void stall_disk(Host& host);
    void slow_disk(Host& host);
    void fail_disk(Host& host);
    void lose_disk(Host& host);
    void set_clock(Host& host);
    void start(Host& host);
    void restart_later(Host& host);
    /// Runs `action` unless the faults have ended by then.
    void later(base::Duration delay, std::function<void()> action);
    /// Like later(), unless the process of `host` has ended by then.
    void later_in_same_process(Host& host, base::Duration delay, std::function<void()> action);

    // Living processes that look dead, and a second frontend with the same id: suspicions.cpp.
    void feign_death();
    /// Hosts in `part` and all others refuse each other's connections.
    void refuse_around(const std::set<HostId>& part);
    void start_twin();
    void watch_twin();

    // Shops with one fault that stays: lasting_fault.cpp.
    void run_with_lasting_fault(LastingFault fault, Stats& stats);
    /// Returns the host whose own customers need not be served.
    std::optional<unsigned> begin_lasting_fault(LastingFault fault, unsigned machine);
    std::set<unsigned> draw_faulty_machines();
    void delay_machine(unsigned machine);
    void add_lag(unsigned machine, const Lag& lag);
    void add_lag_to_link(const Lag& lag);
    void pass_second_trouble(unsigned slow_machine);
    void await_card_checkouts(unsigned machine, base::TimePoint from);
    /// The longest round trip to a host that is not always slow, so that writes may wait for it.
    base::Duration tolerated_delay() const;
    void require_service_under_distant_leaders();
    /// Fails if a replica of a faulty `machine` claims a role that it cannot fill.
    void require_retreat(LastingFault fault, unsigned machine);
    unsigned machine_of(const Host& host) const {
        return scenario_.machine_of(host.config().role, host.config().id);
    }
    /// The host of the catalog's leader and another one, mostly that of the order group's leader.
    std::pair<unsigned, unsigned> draw_link();
    void close_ports(const std::vector<Host*>& closed);
    void crash_again(Host& host, base::Duration life);
    void pause_machine(unsigned machine);
    void return_older_disk();
    /// Fails unless all requests to `frontend` since `from` were answered in their usual time.
    void require_service(LastingFault fault, const Host& frontend, base::TimePoint from);
    Host& process_of(Role role, unsigned machine);
    std::vector<Host*> processes_of(unsigned machine);
    unsigned machine_of_leader(Role role);
    /// Calls `change` for both directions of each link to `other`, or to all other hosts.
    void for_each_link(unsigned machine, std::optional<unsigned> other,
                       const std::function<void(HostId, HostId)>& change);

    // Shops of three hosts, one with a wrong clock: wrong_clock.cpp.
    void plan_wrong_clock();
    net::Endpoint address_in_shop(Role role, unsigned id) const;
    void set_wrong_clock();
    void jump_clocks();
    void check_invoice_years(const Entries& entries) const;
    void check_against_true_time();

    // The operator: operator.cpp.
    void choose_former_hosts();
    void schedule_upgrades();
    void upgrade_next_host();
    void schedule_recovery(Role role);
    void recover(Role role, Host& survivor);
    GroupFiles& newest_stored(Role role);
    void back_up_catalog();
    void for_links_of_orders(void (Network::*change)(HostId, HostId));
    void restore_when_orders_are_stored(const GroupFiles& catalog);

    // Disks of another shop: foreign_disks.cpp.
    void open_other_shop();
    void wait_for_shop_id();
    void insert_foreign_disk(Host& host);
    bool is_of_foreign_disk(const Host& host, const cluster::Heartbeat& report) const;
    void remove_foreign_disks();
    void check_shop_id();

    // Shops whose sizes change: resizing.cpp.
    void plan_files();
    bool may_edit_files();
    void schedule_edit();
    void edit_files();
    void hand_out_file(Host& host);
    void split_off_when_ready(Host& frontend);
    void mistype_file();
    void finish_resizing();
    /// The rosters that `host` has heard of are those of `file`, and no change is in progress.
    static bool knows_as_settled(Host& host, Role group, const cluster::Replicas& file);
    bool finished_a_change();

    // Shops whose books have not arrived: preorders.cpp.
    void start_preorder_clients();
    Stats check_preorders();

    // Shops with a checkout: payments.cpp.
    void add_stripe();
    void start_checkout_clients();
    boost::asio::awaitable<void> post_event(http::Request event, std::function<void(int)> done);
    void stop_until(base::WallTime end);
    void pass_a_day();
    void pass_two_nights();
    /// Of the orders of the first day.
    base::WallTime first_deadline() const;
    void settle_payments();
    void fail_and_repeat_refunds();
    void wait_until_settled();
    std::optional<std::string> unsettled();
    boost::asio::awaitable<void> read_all_checkouts();
    /// Includes check_books(), and returns its result.
    std::uint64_t check_payments(const CheckedJournal& journal, Stats& stats);

    /// Runs `task` in the clients' loop, and then `done`, if any.
    void spawn_task(std::function<boost::asio::awaitable<void>()> task, std::function<void()> done = {});
    void spawn_client(std::function<boost::asio::awaitable<void>()> task);
    /// Advances time until `condition` holds. Fails after `timeout`; `awaited` describes the condition.
    void run_until(const std::function<bool()>& condition, base::Duration timeout,
                   const std::string& awaited);
    void run_for(base::Duration duration);
    void run_event(base::TimePoint end);
    void fail(const std::string& reason);
    [[noreturn]] void throw_failure() const;
    void trace(const std::string& line) const;
    void on_heartbeat(const net::Endpoint& from, const cluster::Heartbeat& report);
    bool all_ready() const;
    std::string describe() const;
    Host& random_host();
    Host& leader_or_random_host();
    bool one_in(std::uint64_t n) { return sim::one_in(random_, n); }

    Options options_;
    base::Random random_;
    Scenario scenario_;
    sim::Schedule schedule_;
    Network network_;
    HostIds host_ids_;
    SimulationContext context_;
    Observations seen_;
    ReplicaChecker replica_checker_;
    std::map<Role, net::Endpoint> leaders_;     ///< as last reported
    std::set<std::string> groups_without_disk_; ///< a replica of these has lost its disk
    std::map<HostId, std::map<std::string, GroupFiles>> foreign_disks_; ///< empty: lost disks come back empty
    std::set<HostId> hosts_with_foreign_disk_;
    std::optional<std::string> failure_;
    bool clients_stopped_ = false;
    bool faults_ended_ = false;
    bool has_restored_backup_ = false;
    std::size_t clients_running_ = 0;
    HostClock clients_clock_{{}, 0};
    base::WallTime opened_at_ = clients_clock_.wall(schedule_.now());
    std::unique_ptr<SimStripe> stripe_; ///< null without payments
    std::vector<std::unique_ptr<Host>> hosts_;
    std::unique_ptr<Host> twin_; ///< has the id of a frontend, but not its address
    bool feigns_death_ = false;
    std::vector<Host*> former_hosts_;      ///< not upgraded yet; the last one is next
    std::vector<cluster::Replicas> files_; ///< the first one, then one for each edit
    std::size_t edits_ = 0;                ///< so far
    Host* mistyped_ = nullptr;             ///< the one host whose file is wrong
    std::unique_ptr<Loop> clients_loop_;
    std::unique_ptr<ClientContext> client_context_;
    std::vector<std::unique_ptr<Client>> clients_;
    std::vector<std::unique_ptr<CheckoutClient>> checkout_clients_; ///< the first two are of the staff
    std::vector<std::unique_ptr<Owner>> owners_;
    std::vector<std::unique_ptr<WindowClient>> window_clients_;
    std::unique_ptr<Client> clerk_; ///< of a shop with a lasting fault, like the next
    std::unique_ptr<Owner> employer_;
    std::map<unsigned, Lag> lags_; ///< by machine; the lag of a single link has a number after theirs
    std::uint64_t events_ = 0;
};

} // namespace bookstore::shopsim
