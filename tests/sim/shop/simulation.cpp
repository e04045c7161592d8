#include "sim/shop/simulation.hpp"

#include <algorithm>
#include <sstream>

#include <boost/asio/co_spawn.hpp>

#include <bookstore/shop/book.hpp>

#include "sim/shop/counter.hpp"
#include "sim/simulator.hpp"

namespace bookstore::shopsim {
namespace {

using base::milliseconds;
using base::seconds;

/// Limit for each phase without faults, in virtual time.
constexpr base::Duration recovery_timeout = seconds(30);

/// A {name} in `pattern` matches one segment of `path`.
bool matches_pattern(std::string_view pattern, std::string_view path) {
    for (auto name = pattern.find('{'); name != std::string_view::npos; name = pattern.find('{')) {
        if (!path.starts_with(pattern.substr(0, name))) return false;
        path.remove_prefix(std::min(path.find('/', name), path.size()));
        pattern.remove_prefix(pattern.find('}') + 1);
    }
    return pattern == path;
}

bool has_counter(const Options& options) {
    return is_counter_seed(options.seed) && !options.payments && !options.preorders && !options.resizing &&
           !options.wrong_clock && !options.lasting_fault && !options.suspicions;
}

/// Clerks repeat a request until it is answered, so their shop keeps its keys and has no quotas.
Scenario counter_scenario(base::Random& random) {
    Scenario s = Scenario::draw(random, true, false);
    s.payments = Payments{};
    s.config.sale_retention = seconds(86'400);
    s.config.settings.open_per_client_max = s.config.settings.unpaid_per_client_max = 0;
    return s;
}

bool has_suspicions(const Options& options) {
    return options.suspicions || (options.seed % 20 == 17 && !options.payments && !options.preorders &&
                                  !options.resizing && !options.wrong_clock && !options.lasting_fault);
}

Scenario scenario_for(const Options& options, base::Random& random) {
    if (options.lasting_fault) return Scenario::with(*options.lasting_fault, random);
    if (has_suspicions(options)) return Scenario::with_suspicions(random);
    if (has_counter(options)) return counter_scenario(random);
    return Scenario::draw(
        random, options.preorders || options.payments || options.wrong_clock || options.seed % 5 == 0,
        !options.wrong_clock && (options.resizing || options.seed % 10 == 9));
}

} // namespace

Stats& Stats::operator+=(const Stats& other) {
    virtual_time += other.virtual_time;
    for (const auto count : {&Stats::events,
                             &Stats::purchases,
                             &Stats::reads,
                             &Stats::operations,
                             &Stats::unknown,
                             &Stats::journal_reads,
                             &Stats::corrections,
                             &Stats::compared_reads,
                             &Stats::linearized,
                             &Stats::undecided,
                             &Stats::upgraded,
                             &Stats::upgraded_among_faults,
                             &Stats::recovered,
                             &Stats::gaps,
                             &Stats::with_payments,
                             &Stats::checkouts,
                             &Stats::reservations,
                             &Stats::paid_orders,
                             &Stats::refunds,
                             &Stats::late_orders,
                             &Stats::stray_payments,
                             &Stats::repeated_refunds,
                             &Stats::resized,
                             &Stats::added,
                             &Stats::retired,
                             &Stats::changed_among_faults,
                             &Stats::compared_medians,
                             &Stats::restored})
        this->*count += other.*count;
    for (const auto& [route, count] : other.routes)
        routes[route] += count;
    for (const auto& [step, count] : other.steps)
        steps[step] += count;
    return *this;
}

void Stats::count_steps(const Entries& entries) {
    using namespace shop::entry_type;
    for (const auto& [id, entry] : entries) {
        if (entry.type == order_allocated || entry.type == order_deallocated ||
            entry.type == order_reopened || entry.type == withdrawal_settled ||
            entry.type == supplier_ordered || entry.type == supplier_returned ||
            entry.type == embargo_changed)
            ++steps[entry.type];
        if (is_counter_sale(entry)) ++steps["sale at the counter"];
        if (entry.type == order_returned && !entry.reason.empty()) ++steps["returned as " + entry.reason];
        if (entry.adjustment && entry.adjustment->surplus > 0) ++steps["kept surplus"];
        if (entry.type == order_cancelled && !entry.reason.empty()) ++steps["cancelled as " + entry.reason];
        if (entry.type == order_placed && !tax_added_by(entry).empty()) ++steps["tax on top"];
        if (entry.adjustment && entry.booking->continues) ++steps["adjustment with a refund"];
        if (entry.undone) ++steps["undone " + entry.undone->step];
        if (entry.import && entry.import->replaces != shop::EntryNumber{}) ++steps["corrected delivery"];
        if (entry.import && entry.import->undoes != shop::EntryNumber{} && entry.shortfall)
            ++steps["undone import that orders had"];
    }
}

Simulation::Simulation(const Options& options)
    : options_(options),
      random_(options.seed),
      scenario_(scenario_for(options, random_)),
      network_(schedule_, random_, scenario_),
      context_{
          schedule_,
          random_,
          scenario_,
          network_,
          host_ids_,
          [this](const net::Endpoint& from, const cluster::Heartbeat& report) { on_heartbeat(from, report); },
          [this](const std::string& reason) { fail(reason); },
          [this](HostId id) {
              schedule_.after({}, [this, &host = *hosts_[id]] {
                  host.crash(false);
                  start(host);
              });
          }},
      replica_checker_([this](const std::string& reason) { fail(reason); }) {
    if (scenario_.resizing) options_.fault_time *= 2;
    scenario_.all_routes = scenario_.payments || options.seed % 5 == 3;
    scenario_.has_witnesses = !scenario_.lasting_fault && options.seed % 3 != 0;
    const bool may_have_wrong_clock = !scenario_.resizing && !scenario_.lasting_fault && !options.suspicions;
    if (options.wrong_clock || (options.seed % 20 == 10 && may_have_wrong_clock)) plan_wrong_clock();
    scenario_.restores =
        scenario_.recovered == std::set{Role::catalog} && !scenario_.lasting_fault && options.seed % 7 < 4;
    if (scenario_.payments) add_stripe();
    if (has_counter(options)) seen_.till = Observations::Till();
    add_hosts();
    if (seen_.wrong_host && one_in(2)) set_wrong_clock();
    choose_former_hosts();
    seen_.short_retention = scenario_.short_retention;
    add_clients();
}

Simulation::~Simulation() {
    client_context_->self->fail_pending_requests();
}

void Simulation::add_hosts() {
    const auto add_addresses = [this](Role role, unsigned count) {
        for (unsigned id = 0; id < count; ++id)
            scenario_.config.replicas[static_cast<std::size_t>(role)].push_back(address_in_shop(role, id));
    };
    add_addresses(Role::catalog, scenario_.catalogs);
    add_addresses(Role::order, scenario_.orders);
    add_addresses(Role::frontend, scenario_.frontends);
    plan_files();
    for (const Role role : {Role::catalog, Role::order, Role::frontend}) {
        for (unsigned id = 0; id < files_.back()[static_cast<std::size_t>(role)].size(); ++id) {
            auto config = scenario_.config;
            config.role = role;
            config.id = id;
            const auto range = static_cast<std::uint64_t>(scenario_.drift_ppm);
            const int drift = static_cast<int>(random_.below(2 * range + 1)) - scenario_.drift_ppm;
            const HostClock clock(milliseconds(random_.below(60'000)), drift);
            Host& host = *hosts_.emplace_back(std::make_unique<Host>(context_, std::move(config), clock));
            host.in_use = id < scenario_.config.of(role).size();
            host_ids_[address_in_shop(role, id)] = host.id();
            replica_checker_.add_disk(host.name(), host.disk);
        }
    }
}

void Simulation::add_clients() {
    clients_loop_ = std::make_unique<Loop>(schedule_, clients_clock_);
    auto self = std::make_shared<NetworkPeer>();
    self->host = network_.add_host();
    self->loop = clients_loop_.get();
    network_.set_process(self->host, self);
    std::vector<HostId> frontends;
    for (const auto& host : hosts_)
        if (host->in_use && host->config().role == Role::frontend) frontends.push_back(host->id());
    std::function<void(const std::string&)> trace_request;
    if (options_.trace) trace_request = [this](const std::string& line) { trace(line); };
    client_context_ = std::make_unique<ClientContext>(
        ClientContext{schedule_, random_, scenario_, network_, self, frontends, seen_, trace_request,
                      [this](const std::string& reason) { fail(reason); }});
    if (scenario_.all_routes && !scenario_.upgrade && !scenario_.resizing && !scenario_.lasting_fault)
        for (const auto& host : hosts_)
            if (host->config().role != Role::frontend)
                client_context_->replicas[host->id()] = host->config().role;
    for (unsigned number = 1; number <= scenario_.clients + scenario_.readers; ++number)
        clients_.push_back(std::make_unique<Client>(*client_context_, number));
}

Stats Simulation::run() {
    const auto begin = schedule_.now();
    open_shop();
    if (!scenario_.lasting_fault) open_other_shop();
    Stats stats;
    run_with_faults(stats);
    const bool upgraded_among_faults = scenario_.upgrade && uses_todays_level();
    const bool changed_among_faults = finished_a_change();
    end_faults();
    if (options_.preorders) return check_preorders();
    if (seen_.till) {
        spawn_client([this] { return close_till(*client_context_); });
        run_until([this] { return clients_running_ == 0; }, recovery_timeout, "the count of the drawer");
        wait_until_converged();
        replica_checker_.check(seen_);
        stats = {.upgraded = scenario_.upgrade.has_value(),
                 .recovered = seen_.catalog_recovered || seen_.orders_recovered,
                 .restored = has_restored_backup_,
                 .gaps = seen_.may_have_gap() && replica_checker_.was_restored()};
        if (stats.gaps == 0) {
            check_sales(replica_checker_.entries(), seen_, scenario_.upgrade.has_value());
            replica_checker_.audit(stripe_.get());
            stats.count_steps(replica_checker_.entries());
        }
        if (failure_) throw_failure();
        for (const SentChange& sent : seen_.changes)
            if (sent.body.contains("tendered") && sent.call != sent.last_call) ++stats.steps["repeated sale"];
        count_routes(stats);
        return stats;
    }
    read_everything();
    check_shop_id();
    const auto [orders, journal] = replica_checker_.check(seen_);
    const std::uint64_t compared_reads =
        stripe_ ? check_payments(journal, stats)
                : check_books(journal, seen_, scenario_.config.timings, nullptr, with_window_claims(journal));
    complete_history(journal, seen_);
    const auto [violations, search] = check_history(seen_, orders);
    if (violations) fail(*violations);
    // It is the job of audit to report the losses in a gap of the journal.
    if (!seen_.may_have_gap() || !replica_checker_.was_restored()) replica_checker_.audit(stripe_.get());
    if (failure_) throw_failure();
    if (scenario_.all_routes) count_routes(stats);
    stats.linearized = search == verify::Result::correct;
    stats.undecided = search == verify::Result::undecided;
    stats.resized = scenario_.resizing.has_value();
    stats.changed_among_faults = changed_among_faults;
    for (const auto& host : hosts_) {
        events_ += host->steps();
        stats.added += host->config().id >= scenario_.config.of(host->config().role).size();
        stats.retired += !host->in_use;
    }
    return stats += {.virtual_time = schedule_.now() - begin,
                     .events = events_,
                     .purchases = seen_.purchases,
                     .reads = seen_.reads,
                     .operations = seen_.history.size(),
                     .unknown = seen_.unknown,
                     .journal_reads = seen_.journal_reads.size(),
                     .corrections = seen_.corrections,
                     .compared_reads = compared_reads,
                     .upgraded = scenario_.upgrade.has_value(),
                     .upgraded_among_faults = upgraded_among_faults,
                     .recovered = seen_.catalog_recovered || seen_.orders_recovered,
                     .restored = has_restored_backup_,
                     .gaps = scenario_.short_retention && replica_checker_.was_restored()};
}

void Simulation::open_shop() {
    for (const auto& book : shop::default_catalog()) {
        verify::Add add{shop::number(book.id), {book.stock, book.cost}, verify::Add::Outcome::done};
        seen_.history.push_back({0, 0, 1, add});
        seen_.topics[shop::number(book.id)] = book.topic;
        seen_.costs[shop::number(book.id)] = book.cost;
    }
    const auto message_delay = scenario_.message_delay;
    const auto disk_delay = scenario_.disk_delay;
    scenario_.message_delay = scenario_.disk_delay = {milliseconds(1), milliseconds(2)};
    for (const auto& host : hosts_)
        if (host->in_use) host->start();
    run_until([this] { return all_ready(); }, recovery_timeout, "the shop to open");
    if (scenario_.resizing && !scenario_.upgrade)
        run_until([this] { return may_edit_files(); }, recovery_timeout, "the first rosters");
    // Only the journal brings back the orders that a survivor lacks, and explains the copies of checkouts.
    if (!scenario_.recovered.empty() || stripe_)
        run_until([this] { return replica_checker_.has_journal(); }, recovery_timeout,
                  "the journal to start");
    scenario_.message_delay = message_delay;
    scenario_.disk_delay = disk_delay;
}

void Simulation::run_with_faults(Stats& stats) {
    if (options_.preorders) {
        start_preorder_clients();
    } else if (seen_.till) {
        for (std::uint64_t number = 1; number <= clerk_count; ++number)
            spawn_client([this, number] { return run_clerk(*client_context_, number, clients_stopped_); });
    } else if (scenario_.lasting_fault != LastingFault::distant_hosts) { // too slow for the staff's requests
        for (const auto& client : clients_)
            spawn_client([this, client = client.get()] { return client->run(clients_stopped_); });
        if (stripe_) start_checkout_clients();
        if (scenario_.all_routes) start_window_clients();
    }
    watch_for_journal();
    if (scenario_.lasting_fault) return run_with_lasting_fault(*scenario_.lasting_fault, stats);
    schedule_faults();
    if (has_suspicions(options_) && one_in(3)) start_twin();
    schedule_upgrades();
    schedule_edit();
    if (scenario_.restores)
        later(sim::random_duration(random_, {{}, options_.fault_time / 4}), [this] { back_up_catalog(); });
    else
        for (const Role role : scenario_.recovered)
            schedule_recovery(role);
    run_for(options_.fault_time);
    if (scenario_.payments && scenario_.payments->stops == Payments::Stops::nights) pass_two_nights();
    if (!scenario_.upgrade || scenario_.upgrade->stalls) return;
    // A group raises its level only while all its members answer. Give that up to twice the time again.
    for (int round = 0; round < 8 && !uses_todays_level(); ++round)
        run_for(options_.fault_time / 4);
}

void Simulation::start_window_clients() {
    constexpr std::uint64_t owner = 100, visitor = 101;
    const std::uint64_t fans = one_in(4) ? 3 : 0;
    for (std::uint64_t number = owner; number <= visitor + fans; ++number) {
        auto& client =
            *window_clients_.emplace_back(std::make_unique<WindowClient>(*client_context_, number));
        spawn_client([this, &client, number] {
            if (number > visitor) return client.run_fan(clients_stopped_);
            return number == owner ? client.run_owner(clients_stopped_)
                                   : client.run_visitor(clients_stopped_);
        });
    }
}

std::vector<Claim> Simulation::with_window_claims(const CheckedJournal& journal, std::vector<Claim> claims) {
    for (const auto& client : window_clients_)
        client->add_claims(journal, claims);
    return claims;
}

void Simulation::watch_for_journal() {
    if (replica_checker_.has_journal())
        seen_.journal_started = schedule_.now().time_since_epoch().count();
    else
        schedule_.after(milliseconds(50), [this] { watch_for_journal(); });
}

void Simulation::run_for(base::Duration duration) {
    const auto end = schedule_.now() + duration;
    while (schedule_.now() < end)
        run_event(end);
}

void Simulation::end_faults() {
    trace("end of the faults");
    faults_ended_ = true;
    scenario_.end_faults();
    network_.mend_all();
    if (stripe_) stripe_->cut_off.clear();
    remove_foreign_disks();
    if (twin_) twin_->crash(false);
    for (const auto& host : hosts_) {
        host->clock.set_right();
        if (host->running() && (host->disk.failing() || host->process()->stopping())) host->crash(false);
        host->disk.repair();
        if (host->in_use && !host->running()) start(*host);
        if (host->running()) host->process()->loop.resume(true);
    }
    if (edits_ > 0) finish_resizing();
    run_until([this] { return all_ready(); }, recovery_timeout, "all processes to be ready");
    finish_upgrade();
    if (scenario_.resizing && edits_ == 0) {
        run_until([this] { return may_edit_files(); }, recovery_timeout, "the first rosters");
        finish_resizing();
    }
    seen_.calm_since = clients_clock_.wall(schedule_.now());
    clients_stopped_ = true;
    run_until([this] { return clients_running_ == 0; }, recovery_timeout,
              "the last responses to the clients");
    stripe_ && !options_.preorders && !seen_.till ? settle_payments() : wait_until_converged();
}

void Simulation::finish_upgrade() {
    while (!former_hosts_.empty()) {
        upgrade_next_host();
        run_until([this] { return all_ready(); }, recovery_timeout, "an upgraded process to be ready");
    }
}

void Simulation::wait_until_converged() {
    const auto all_reported = schedule_.now() + seconds(1); // replicas report their versions periodically
    run_until(
        [this, all_reported] { return schedule_.now() >= all_reported && replica_checker_.converged(); },
        (options_.preorders || seen_.till ? 5 : 1) *
            recovery_timeout, // their many mails are tried again, one by one
        "all replicas to store the same version of a journal that is all confirmed");
}

void Simulation::read_everything() {
    for (const HostId frontend : client_context_->frontends)
        spawn_client([this, frontend] { return clients_.front()->read_everything(frontend); });
    const auto unknown = seen_.unknown;
    run_until([this] { return clients_running_ == 0; }, recovery_timeout, "the final reads");
    // Those reads have replaced broken connections. Reads of orders could not: the faults may have used up
    // their budget of retries.
    if (stripe_) spawn_client([this] { return read_all_checkouts(); });
    run_until([this] { return clients_running_ == 0; }, recovery_timeout, "the final reads of orders");
    if (seen_.unknown > unknown) fail("a read failed although there are no faults");
    wait_until_converged();
}

void Simulation::count_routes(Stats& stats) {
    for (const auto& host : hosts_) {
        if (!host->running()) continue;
        const Role role = host->config().role;
        for (const http::Route& route : host->process()->routes()) {
            if (route.verb == http::Verb::get && route.safe) continue;
            const std::string& pattern = route.pattern;
            const auto count = std::ranges::count_if(seen_.read_back, [&](const SentRequest& sent) {
                return sent.role == role && sent.verb == route.verb && matches_pattern(pattern, sent.path);
            });
            stats.routes[std::string(to_string(role)) + " " + std::string(to_string(route.verb)) + " " +
                         pattern] = static_cast<std::uint64_t>(count);
        }
    }
}

void Simulation::spawn_client(std::function<boost::asio::awaitable<void>()> task) {
    ++clients_running_;
    spawn_task(std::move(task), [this] { --clients_running_; });
}

void Simulation::spawn_task(std::function<boost::asio::awaitable<void>()> task, std::function<void()> done) {
    clients_loop_->deliver([this, task = std::move(task), done = std::move(done)] {
        boost::asio::co_spawn(clients_loop_->executor(), task, [this, done](std::exception_ptr exception) {
            if (done) done();
            if (!exception) return;
            try {
                std::rethrow_exception(exception);
            } catch (const std::exception& e) {
                fail(std::string("a client received an invalid response: ") + e.what());
            }
        });
    });
}

void Simulation::run_until(const std::function<bool()>& condition, base::Duration timeout,
                           const std::string& awaited) {
    const auto end = schedule_.now() + timeout;
    while (!condition()) {
        if (schedule_.now() >= end) {
            fail("timed out waiting for " + awaited);
            throw_failure();
        }
        run_for(std::min<base::Duration>(end - schedule_.now(), milliseconds(50)));
    }
}

void Simulation::run_event(base::TimePoint end) {
    if (schedule_.run_one(end)) ++events_;
    if (failure_) throw_failure();
}

void Simulation::fail(const std::string& reason) {
    trace("FAILED: " + reason);
    if (!failure_) failure_ = reason;
}

void Simulation::throw_failure() const {
    throw sim::Failure(*failure_ + describe());
}

void Simulation::trace(const std::string& line) const {
    if (!options_.trace) return;
    const auto since = schedule_.now().time_since_epoch() - seconds(100);
    std::ostringstream text;
    text << std::fixed;
    text.precision(6);
    text << std::chrono::duration<double>(since).count() << ' ' << line;
    options_.trace(text.str());
}

void Simulation::on_heartbeat(const net::Endpoint& from, const cluster::Heartbeat& report) {
    const auto& host = *hosts_[host_ids_.at(from)];
    if (is_of_foreign_disk(host, report)) return;
    // The leader of the lost entries still has them, but serves nobody until its log follows the others.
    if (!report.ready && scenario_.lasting_fault == LastingFault::older_disk) return;
    replica_checker_.on_heartbeat(host.config().role, host.name(), report);
    if (report.leader) leaders_[host.config().role] = from;
}

bool Simulation::all_ready() const {
    return std::ranges::all_of(hosts_, [](const auto& host) {
        return !host->in_use || (host->running() && host->process()->ready());
    });
}

std::string Simulation::describe() const {
    std::ostringstream text;
    for (const auto& host : hosts_) {
        text << "\n  " << host->name() << ": ";
        if (!host->running())
            text << (host->in_use ? "down" : "not in use");
        else
            text << (host->process()->loop.paused() ? "paused, " : "")
                 << host->process()->describe_readiness();
        for (const Role group : {Role::catalog, Role::order})
            if (const auto* heard = host->running() ? host->process()->directory().announced(group) : nullptr;
                heard != nullptr && !heard->change.detail.empty())
                text << "; " << to_string(group) << " " << heard->change.detail;
        for (const auto& [group, files] : host->disk.files())
            text << "; " << group << " stored up to " << files.state.written.position.index << ", log "
                 << files.log.content.base_index + 1 << ".." << files.log.last_index();
    }
    return text.str();
}

Host& Simulation::random_host() {
    for (;;)
        if (Host& host = *hosts_[static_cast<std::size_t>(random_.below(hosts_.size()))]; host.in_use)
            return host;
}

Host& Simulation::leader_or_random_host() {
    const auto leader = leaders_.find(one_in(2) ? Role::catalog : Role::order);
    return leader == leaders_.end() ? random_host() : *hosts_[host_ids_.at(leader->second)];
}

} // namespace bookstore::shopsim
