// Shops in which one fault stays, while the customers of the other hosts must be served (promise 12).

#include <algorithm>

#include "roles/catalog/journal_source.hpp"
#include "sim/shop/simulation.hpp"

namespace bookstore::shopsim {
namespace {

using base::milliseconds;
using base::seconds;

constexpr base::Duration healthy_time = seconds(2);
constexpr base::Duration first_wait_max = seconds(5); ///< of promise 12
constexpr base::Duration observed_time = seconds(3);  ///< after that wait
constexpr base::Duration takeover_time = seconds(60); ///< for a leader that cannot call out
/// The most round trips that one request may take: a correction of a customer, with those of the writes
/// before it.
constexpr int round_trips_max = 30;

std::string in_ms(base::Duration time) {
    return std::to_string(time / milliseconds(1)) + " ms";
}

/// Of the checkouts at `frontend`, or at any, that began between `from` and `to`. Nothing if there were too
/// few.
std::optional<base::Duration> median_checkout(const std::deque<Visit>& visits, std::optional<HostId> frontend,
                                              base::TimePoint from, base::TimePoint to) {
    constexpr std::size_t samples_min = 4;
    std::vector<base::Duration> times;
    for (const Visit& visit : visits)
        if (visit.is_plain_checkout && visit.took && visit.frontend == frontend.value_or(visit.frontend) &&
            visit.began >= from && visit.began < to)
            times.push_back(*visit.took);
    if (times.size() < samples_min) return std::nullopt;
    std::ranges::sort(times);
    return times[times.size() / 2];
}

std::string describe_lag(const Lag& lag) {
    return "round trips of " + in_ms(2 * lag.min) + " to " + in_ms(2 * lag.max) + ", " +
           std::to_string(lag.lost_percent) + " % of the packets lost";
}

bool loses_packets(LastingFault fault) {
    return fault == LastingFault::lost_packets || fault == LastingFault::lossy_link;
}

/// For the median checkout. A factor of 2 covers the loss of the quicker follower, and the scatter of about
/// ten samples. A detour gives each message a second hop, which can add the usual time once more.
int slowdown_max(LastingFault fault) {
    using enum LastingFault;
    return fault == cut_link || fault == slow_link || fault == small_mtu ? 3 : 2;
}

/// Half of the round trips are between `low_ms` and `high_ms`, where the shop's rules change.
Lag draw_delay(base::Random& random, std::uint64_t low_ms, std::uint64_t high_ms) {
    const std::uint64_t mean_ms =
        sim::one_in(random, 2) ? low_ms + random.below(high_ms - low_ms + 1) : random.below(1'001);
    const base::Duration mean = milliseconds(mean_ms);
    const base::Duration spread =
        milliseconds(sim::one_in(random, 2) ? 0 : random.below(std::min(mean_ms, 1'000 - mean_ms) + 1));
    return {.min = (mean - spread) / 2, .max = (mean + spread) / 2};
}

} // namespace

std::vector<Host*> Simulation::processes_of(unsigned machine) {
    std::vector<Host*> processes;
    for (const auto& host : hosts_)
        if (machine_of(*host) == machine) processes.push_back(host.get());
    return processes;
}

Host& Simulation::process_of(Role role, unsigned machine) {
    return *hosts_[host_ids_.at(address_in_shop(role, machine))];
}

unsigned Simulation::machine_of_leader(Role role) {
    return hosts_[host_ids_.at(leaders_.at(role))]->config().id;
}

void Simulation::for_each_link(unsigned machine, std::optional<unsigned> other,
                               const std::function<void(HostId, HostId)>& change) {
    for (const Host* here : processes_of(machine)) {
        for (const auto& there : hosts_) {
            const unsigned id = machine_of(*there);
            if (id == machine || id != other.value_or(id)) continue;
            change(here->id(), there->id());
            change(there->id(), here->id());
        }
    }
}

void Simulation::run_with_lasting_fault(LastingFault fault, Stats& stats) {
    for (const HostId frontend : client_context_->frontends) {
        auto& client = *checkout_clients_.emplace_back(
            std::make_unique<CheckoutClient>(*client_context_, *stripe_, 200 + frontend));
        spawn_client([this, &client, frontend] { return client.run_regular(frontend, clients_stopped_); });
    }
    clerk_ = std::make_unique<Client>(*client_context_, 300);
    employer_ = std::make_unique<Owner>(*client_context_, 301);
    spawn_client([this] { return employer_->hire(); });
    const base::TimePoint opened = schedule_.now();
    run_for(healthy_time);
    const base::TimePoint healthy_until = schedule_.now();
    std::set<unsigned> broken;
    for (const unsigned machine : draw_faulty_machines())
        if (begin_lasting_fault(fault, machine)) broken.insert(machine);
    if (fault == LastingFault::distant_hosts) return require_service_under_distant_leaders();
    const bool takes_time = fault == LastingFault::older_disk || fault == LastingFault::two_troubles;
    const base::TimePoint began = takes_time ? schedule_.now() : healthy_until;
    run_for(began + first_wait_max - schedule_.now());
    if (fault == LastingFault::no_order_majority) // the regular customers wait for their checkouts
        spawn_client([this]() -> boost::asio::awaitable<void> {
            for (const HostId frontend : client_context_->frontends)
                co_await clerk_->look_up(frontend, 1);
        });
    run_for(observed_time);
    const bool is_slower = tolerated_delay() > base::Duration::zero();
    if (is_slower) run_for(2 * observed_time);

    for (const unsigned machine : broken) {
        require_retreat(fault, machine);
        const bool has_frontend = std::ranges::any_of(
            client_context_->frontends, [&](HostId id) { return machine_of(*hosts_[id]) == machine; });
        if (fault == LastingFault::no_outside && has_frontend)
            await_card_checkouts(machine, began + first_wait_max);
    }
    for (const HostId id : client_context_->frontends) {
        const Host& frontend = *hosts_[id];
        if (broken.contains(machine_of(frontend)) && fault != LastingFault::no_outside) continue;
        require_service(fault, frontend, began + first_wait_max);
        // A narrow link makes checkouts wait behind an import.
        if (fault == LastingFault::narrow_link || is_slower) continue;
        const auto usual = median_checkout(seen_.visits, std::nullopt, opened, healthy_until);
        const auto now =
            median_checkout(seen_.visits, frontend.id(), began + first_wait_max, schedule_.now());
        if (!usual || !now) continue;
        ++stats.compared_medians;
        if (*now > slowdown_max(fault) * *usual)
            fail("a checkout at " + frontend.name() + " takes " + in_ms(*now) + " instead of " +
                 in_ms(*usual));
    }
    if (fault == LastingFault::narrow_link) // slower, and nothing else
        for (unsigned machine = 0; machine < 3; ++machine)
            require_service(fault, process_of(Role::frontend, machine), began);
    if (fault != LastingFault::cut_link && fault != LastingFault::no_outside) return;
    clients_stopped_ = true;
    // A customer who cancels a payment repeats that until another host has taken over.
    const base::Duration patience = fault == LastingFault::no_outside
                                        ? began + takeover_time - schedule_.now()
                                        : first_wait_max + observed_time;
    run_until([this] { return clients_running_ == 0; }, patience, "the last responses");
    while (broken.contains(machine_of_leader(Role::order)) && unsettled()) {
        if (schedule_.now() > began + takeover_time)
            throw sim::Failure("no host that can call out has taken over within a minute");
        run_for(seconds(1));
    }
    wait_until_settled(); // mails and refunds leave although the fault stays
}

/// Customers choose a frontend and a payment at random, so this may take a while.
void Simulation::await_card_checkouts(unsigned machine, base::TimePoint from) {
    const auto is_card_checkout = [&](const Visit& visit) {
        return visit.request == "POST /v1/checkouts" && visit.may_wait && visit.took && visit.began >= from &&
               machine_of(*hosts_[visit.frontend]) == machine;
    };
    run_until([&] { return std::ranges::any_of(seen_.visits, is_card_checkout); }, takeover_time,
              "a checkout by card at host " + std::to_string(machine));
}

base::Duration Simulation::tolerated_delay() const {
    constexpr base::Duration usual_jitter = milliseconds(5);
    constexpr base::Duration link_delay_max = milliseconds(110); // a detour saves 100 ms beyond that
    const cluster::Timings& timings = scenario_.config.timings;
    base::Duration longest{};
    for (const auto& [machine, lag] : lags_)
        if (2 * lag.min <= (machine < scenario_.machines ? timings.slow() : link_delay_max) + usual_jitter)
            longest = std::max(longest, lag.lost_percent > 0 ? timings.lease : 2 * lag.max);
    return longest;
}

/// No replica would do better, so the leaders stay, and the shop must work.
void Simulation::require_service_under_distant_leaders() {
    const base::TimePoint since = schedule_.now();
    unsigned hand_overs = 0;
    for (auto leaders = leaders_; schedule_.now() < since + 3 * first_wait_max; run_for(milliseconds(100)))
        if (std::exchange(leaders, leaders_) != leaders_) ++hand_overs;
    if (hand_overs > 2) return fail("leaders hand over again and again, although all hosts are distant");
    std::size_t checkouts = 0;
    for (const Visit& visit : seen_.visits) {
        if (visit.began < since + first_wait_max || visit.began > since + 2 * first_wait_max) continue;
        if (visit.failed || !visit.took) return fail(visit.request + " has failed among distant hosts");
        checkouts += visit.is_plain_checkout;
    }
    if (checkouts == 0) fail("nobody has checked out among distant hosts");
}

void Simulation::require_retreat(LastingFault fault, unsigned machine) {
    const cluster::Timings& timings = scenario_.config.timings;
    const base::Duration unbroken_lease = timings.election - timings.drift_margin - timings.peer_heartbeat;
    const auto lag = lags_.find(machine);
    for (const Role role : {Role::catalog, Role::order}) {
        const Host& replica = process_of(role, machine);
        if (lag != lags_.end() && lag->second.min + lag->second.max > unbroken_lease &&
            machine_of_leader(role) == machine)
            fail(replica.name() + " still leads, although its majority is usually too late");
        if (fault == LastingFault::no_calls_out && replica.process()->ready())
            fail(replica.name() + " is ready, although it gets no entries");
    }
}

void Simulation::require_service(LastingFault fault, const Host& frontend, base::TimePoint from) {
    // Lost packets can interrupt a lease at any moment, and TCP doubles its pause after each further loss.
    if (loses_packets(fault))
        run_until([&] { return frontend.process()->shows_pages(); }, first_wait_max,
                  "the lease of " + frontend.name());
    if (!frontend.process()->shows_pages()) fail(frontend.name() + " would close its public listener");
    // A slow disk shows only when a request has waited for it; the frontend then avoids that replica.
    const base::Duration wait_max = fault == LastingFault::narrow_link ? first_wait_max
                                    : fault == LastingFault::slow_disk ? scenario_.config.timings.lease
                                                                       : scenario_.config.timings.slow();
    std::size_t served = 0, unlucky = 0;
    for (const Visit& visit : seen_.visits) {
        if (visit.frontend != frontend.id() || visit.began < from) continue;
        if (fault == LastingFault::no_order_majority && !visit.needs_only_catalog) continue;
        const std::string what = visit.request + " at " + frontend.name() + ", " + in_ms(visit.began - from) +
                                 " after the shop should be as usual, ";
        // Any request may lose its packets again and again, so promise 12 does not cover that fault.
        if (visit.failed && loses_packets(fault)) {
            ++unlucky;
            continue;
        }
        if (visit.failed) return fail(what + "has failed");
        const base::Duration took = visit.took.value_or(schedule_.now() - visit.began);
        if (took > wait_max + round_trips_max * tolerated_delay() && !visit.may_wait)
            return fail(what + "has taken " + in_ms(took));
        if (visit.took) ++served;
    }
    if (served == 0) fail(frontend.name() + " has served nobody");
    if (unlucky > served / 4) fail(frontend.name() + " has failed more than a fifth of its requests");
}

/// A minority, mostly with a leader, and never the host of the only frontend.
std::set<unsigned> Simulation::draw_faulty_machines() {
    std::set<unsigned> faulty;
    while (faulty.size() < scenario_.machines / 2) {
        const unsigned machine = one_in(4) ? static_cast<unsigned>(random_.below(scenario_.catalogs))
                                           : machine_of_leader(one_in(3) ? Role::order : Role::catalog);
        if (scenario_.frontends > 1 || machine != scenario_.first_frontend_at) faulty.insert(machine);
    }
    return faulty;
}

std::optional<unsigned> Simulation::begin_lasting_fault(LastingFault fault, unsigned machine) {
    trace("lasting fault: " + std::string(lasting_faults.at(static_cast<std::size_t>(fault))) + " at host " +
          std::to_string(machine));
    std::vector<Host*> affected = processes_of(machine);
    if (scenario_.frontends > 1 && one_in(2)) affected = {&process_of(Role::frontend, machine)};
    switch (fault) {
    case LastingFault::paused_machine:
        pause_machine(machine);
        return machine;
    case LastingFault::cut_link: {
        const auto [one, other] = draw_link();
        for_each_link(one, other, [this](HostId from, HostId to) { network_.cut(from, to); });
        return std::nullopt;
    }
    case LastingFault::slow_link:
        add_lag_to_link(draw_delay(random_, 250, 500));
        return std::nullopt;
    case LastingFault::lossy_link:
        add_lag_to_link({.lost_percent = 1 + random_.below(20)});
        return std::nullopt;
    case LastingFault::two_troubles:
        pass_second_trouble(machine);
        return machine;
    case LastingFault::small_mtu: {
        const auto other = one_in(2) ? std::optional((machine + 1) % 3) : std::nullopt;
        for_each_link(machine, other, [this](HostId from, HostId to) { network_.shrink_mtu(from, to); });
        return other ? std::nullopt : std::optional(machine);
    }
    case LastingFault::closed_port:
        close_ports(affected);
        return machine;
    case LastingFault::crash_loop:
        for (Host* host : affected)
            crash_again(*host, sim::random_duration(random_, {milliseconds(100), milliseconds(800)}));
        return machine;
    case LastingFault::slow_machine:
        delay_machine(machine);
        return machine;
    case LastingFault::distant_hosts: {
        // At this distance the lease of a leader has gaps, and some attempts are overdue.
        const base::Duration one_way = milliseconds(125 + random_.below(6));
        trace("all round trips take " + in_ms(2 * one_way));
        for (unsigned one = 0; one < 3; ++one)
            for_each_link(one, (one + 1) % 3, [&](HostId from, HostId to) {
                network_.add_lag(from, to, {.min = one_way, .max = one_way});
            });
        return std::nullopt;
    }
    case LastingFault::lost_packets:
        add_lag(machine, {.lost_percent = 1 + random_.below(20)});
        return machine;
    case LastingFault::no_calls_out:
        for_each_link(machine, {}, [&, refuses = one_in(2)](HostId from, HostId to) {
            if (machine_of(*hosts_[from]) == machine) network_.close_port(from, to, refuses);
        });
        return machine;
    case LastingFault::no_outside:
        for (const bool refuses = one_in(2); const Host* host : processes_of(machine))
            stripe_->cut_off[host->id()] = refuses;
        return machine;
    case LastingFault::slow_disk:
        for (Host* host : processes_of(machine))
            host->disk.slow_down(2'000);
        return machine;
    case LastingFault::narrow_link:
        for (const auto& host : hosts_)
            network_.narrow(host->id(), host->config().id);
        spawn_client([this] { return clerk_->import_much(); });
        return std::nullopt;
    case LastingFault::older_disk:
        return_older_disk();
        return std::nullopt;
    case LastingFault::no_order_majority:
        for (unsigned other = 0; other < 3; ++other)
            if (other != machine) process_of(Role::order, other).crash(one_in(2));
        return std::nullopt;
    }
    throw std::logic_error("an unknown fault");
}

void Simulation::delay_machine(unsigned machine) {
    add_lag(machine, draw_delay(random_, 100, 300));
    if (Host& leader = process_of(Role::catalog, machine_of_leader(Role::catalog)); one_in(3)) {
        trace("restart " + leader.name());
        leader.crash(false); // the slow host may win the election
        start(leader);
    }
}

void Simulation::add_lag(unsigned machine, const Lag& lag) {
    trace("lag: " + describe_lag(lag));
    lags_[machine] = lag;
    for_each_link(machine, {}, [&](HostId from, HostId to) { network_.add_lag(from, to, lag); });
}

void Simulation::add_lag_to_link(const Lag& lag) {
    const auto [one, other] = draw_link();
    trace("lag between hosts " + std::to_string(one) + " and " + std::to_string(other) + ": " +
          describe_lag(lag));
    lags_[scenario_.machines] = lag;
    for_each_link(one, other, [&](HostId from, HostId to) { network_.add_lag(from, to, lag); });
}

std::pair<unsigned, unsigned> Simulation::draw_link() {
    const unsigned one = machine_of_leader(Role::catalog);
    unsigned other = machine_of_leader(Role::order);
    if (other == one || one_in(4)) other = (one + 1 + static_cast<unsigned>(random_.below(2))) % 3;
    return {one, other};
}

/// While both troubles last, no leader has a quick majority, and the customers stay away. Returns at the end
/// of the second one.
void Simulation::pass_second_trouble(unsigned slow_machine) {
    const base::Duration one_way = milliseconds(one_in(2) ? 150 : 140 + random_.below(100));
    const Lag lag{.min = one_way, .max = one_way};
    const unsigned other = (slow_machine + 1 + static_cast<unsigned>(random_.below(2))) % 3;
    const std::string kind = sim::pick(random_, {"is down", "is down", "is cut off", "is slow"});
    const base::Duration drawn = seconds(sim::pick(random_, {10, 30, 154}));
    const base::Duration time = options_.fault_time > Options().fault_time ? options_.fault_time : drawn;
    add_lag(slow_machine, lag);
    trace("host " + std::to_string(other) + " " + kind + " for " + in_ms(time));
    seen_.quiet_until = schedule_.now() + time;
    if (kind == "is down")
        for (const bool power_cut = one_in(2); Host* host : processes_of(other))
            host->crash(power_cut);
    if (kind == "is cut off")
        for_each_link(other, {}, [this](HostId from, HostId to) { network_.cut(from, to); });
    if (kind == "is slow")
        for_each_link(other, 3 - other - slow_machine,
                      [&](HostId from, HostId to) { network_.add_lag(from, to, lag); });
    run_for(time);
    trace("host " + std::to_string(other) + " returns");
    network_.mend_all();
    add_lag(slow_machine, lag);
    for (Host* host : processes_of(other))
        if (!host->running()) start(*host);
}

/// A firewall may spare the calls from the same host, through which a detour then leads.
void Simulation::close_ports(const std::vector<Host*>& closed) {
    const bool refuses = one_in(2);
    const bool spares_own_host = closed.size() > 1 || one_in(2);
    for (const Host* to : closed)
        for (const auto& from : hosts_)
            if (machine_of(*from) != machine_of(*to) || !spares_own_host)
                network_.close_port(from->id(), to->id(), refuses);
}

void Simulation::crash_again(Host& host, base::Duration life) {
    trace("kill " + host.name());
    host.crash(false);
    later(milliseconds(100), [this, &host, life] {
        start(host);
        later(life, [this, &host, life] { crash_again(host, life); });
    });
}

/// An employee is removed meanwhile, and then tries a change there. The machine's kernel is paused, too, so
/// its links return a little after it.
void Simulation::pause_machine(unsigned machine) {
    const HostId frontend = process_of(Role::frontend, machine).id();
    spawn_client([this, frontend] { return clerk_->change_during_pause(frontend); });
    run_for(milliseconds(20));
    const base::Duration time = one_in(4) ? first_wait_max + 2 * observed_time
                                          : sim::random_duration(random_, {seconds(2), seconds(6)});
    const base::TimePoint end = schedule_.now() + time;
    seen_.stopped_frontend = frontend;
    seen_.stopped_until = end + scenario_.config.timings.lease;
    // Then the lease expires without a missed invalidation, and no probation tells the frontend of it.
    const bool is_quiet = one_in(2);
    if (is_quiet) seen_.quiet_until = schedule_.now() + scenario_.config.timings.lease * 3 / 2;
    for (Host* host : processes_of(machine))
        host->process()->loop.pause_after(0);
    for_each_link(machine, {}, [this](HostId from, HostId to) { network_.cut(from, to); });
    spawn_client([this, frontend, end] { return employer_->dismiss_during_pause(frontend, end); });
    later(time, [this, machine, time, is_quiet] {
        trace("resume host " + std::to_string(machine));
        if (is_quiet) seen_.quiet_until = seen_.stopped_until; // further writes would refresh the cache
        for (Host* host : processes_of(machine)) {
            host->clock.lose(time);
            host->process()->loop.resume(one_in(2));
        }
        later(milliseconds(random_.below(200)), [this] { network_.mend_all(); });
    });
}

/// One catalog is down and falls behind. Then the leader dies, and the third returns with the disk that it
/// had at the beginning.
void Simulation::return_older_disk() {
    const auto behind = static_cast<unsigned>(random_.below(3));
    std::map<unsigned, GroupFiles> copies;
    for (unsigned machine = 0; machine < 3; ++machine)
        copies[machine] = process_of(Role::catalog, machine).disk.files().at("catalog");
    process_of(Role::catalog, behind).crash(false);
    run_for(seconds(3));
    const unsigned leader = machine_of_leader(Role::catalog);
    const unsigned third = 3 - behind - leader;
    trace("kill catalog " + std::to_string(leader) + "; the disk of catalog " + std::to_string(third) +
          " goes back in time");
    process_of(Role::catalog, leader).crash(false);
    Host& returned = process_of(Role::catalog, third);
    returned.crash(true);
    returned.disk.files().at("catalog") = copies.at(third);
    returned.disk.cut_power();
    // As after `recover`, the last answers may be lost: the order group did not have their entries yet.
    seen_.catalog_recovered = schedule_.now().time_since_epoch().count();
    replica_checker_.on_recovery(Role::catalog, roles::catalog::JournalSource::terms_skipped);
    start(returned);
    start(process_of(Role::catalog, behind));
}

} // namespace bookstore::shopsim
