// The faults of a simulation.
#include "sim/shop/simulation.hpp"

namespace bookstore::shopsim {

using base::milliseconds;

void Simulation::schedule_faults() {
    for (std::size_t fault = 0; fault < fault_count; ++fault)
        repeat(static_cast<Fault>(fault));
}

/// Injects `fault` again and again, until end_faults() sets its interval to zero.
void Simulation::repeat(Fault fault) {
    const auto interval = scenario_.every(fault);
    if (interval == base::Duration{}) return;
    schedule_.after(base::Duration(random_.below(2 * static_cast<std::uint64_t>(interval.count()))),
                    [this, fault] {
                        if (scenario_.every(fault) == base::Duration{}) return;
                        inject(fault);
                        repeat(fault);
                    });
}

void Simulation::inject(Fault fault) {
    switch (fault) {
    case Fault::kill:
        return crash(random_host(), false);
    case Fault::power_cut:
        return crash(random_host(), true);
    case Fault::blackout:
        for (const auto& host : hosts_)
            crash(*host, true);
        return;
    case Fault::stop:
        return stop(random_host());
    case Fault::leader_failure:
        return fail_leader();
    case Fault::order_outage:
        for (const auto& host : hosts_)
            if (host->config().role == Role::order) crash(*host, false);
        return;
    case Fault::pause:
        return pause(random_host());
    case Fault::late_lease:
        return isolate_after_late_lease();
    case Fault::partition:
        return change_partition();
    case Fault::stream_reset: {
        const Host& host = random_host();
        trace("reset streams of " + host.name());
        return network_.reset_streams_of(host.id());
    }
    case Fault::disk_stall:
        return stall_disk(random_host());
    case Fault::slow_disk:
        return slow_disk(random_host());
    case Fault::disk_error:
        return fail_disk(random_host());
    case Fault::misread:
        return random_host().disk.misread_next_order();
    case Fault::clock_jump:
        return jump_clocks();
    case Fault::disk_loss:
        return lose_disk(random_host());
    case Fault::false_death:
        return feign_death();
    case Fault::stripe_down:
        trace("Stripe is down");
        return stripe_->go_down(sim::random_duration(random_, {milliseconds(300), milliseconds(3'000)}));
    }
}

void Simulation::later(base::Duration delay, std::function<void()> action) {
    schedule_.after(delay, [this, action = std::move(action)] {
        if (!faults_ended_) action();
    });
}

void Simulation::later_in_same_process(Host& host, base::Duration delay, std::function<void()> action) {
    later(delay, [&host, life = host.life(), action = std::move(action)] {
        if (host.life() == life) action();
    });
}

// ---- Processes ----

void Simulation::start(Host& host) {
    trace("start " + host.name());
    ReplicaChecker::check_disk(host.disk);
    host.start();
}

void Simulation::restart_later(Host& host) {
    later_in_same_process(host, sim::random_duration(random_, scenario_.down_time),
                          [this, &host] { start(host); });
}

void Simulation::crash(Host& host, bool power_cut) {
    if (!host.running()) return;
    trace((power_cut ? "cut power of " : "kill ") + host.name());
    host.crash(power_cut);
    restart_later(host);
}

void Simulation::stop(Host& host) {
    if (!host.running()) return;
    trace("stop " + host.name());
    host.stop();
    // The process ends when it has drained. Like systemd, kill it when that takes too long.
    const auto timeout = scenario_.config.drain_time + sim::random_duration(random_, scenario_.down_time);
    later(timeout, [this, &host, life = host.life()] {
        if (host.life() > life + 1) return;
        if (host.life() == life) host.crash(false);
        start(host);
    });
}

void Simulation::fail_leader() {
    Host& host = leader_or_random_host();
    switch (random_.below(5)) {
    case 0:
        return crash(host, one_in(2));
    case 1:
        return isolate(host);
    case 2:
        return stall_disk(host);
    default:
        return pause(host);
    }
}

void Simulation::pause(Host& host) {
    if (!host.running()) return;
    const auto duration = sim::random_duration(random_, scenario_.pause_time);
    trace("pause " + host.name());
    host.process()->loop.pause_after(one_in(2) ? 0 : static_cast<unsigned>(1 + random_.below(40)));
    later_in_same_process(host, duration, [this, &host] {
        trace("resume " + host.name());
        host.process()->loop.resume(one_in(2));
    });
}

// ---- Network ----

/// A frontend receives its lease late, and then nothing more from the catalog's leader.
void Simulation::isolate_after_late_lease() {
    const auto leader = leaders_.find(Role::catalog);
    if (leader == leaders_.end()) return;
    const HostId from = host_ids_.at(leader->second);
    const auto& frontends = client_context_->frontends;
    const HostId to = frontends.at(random_.below(frontends.size()));
    const auto lease = scenario_.config.timings.lease;
    const auto delay = sim::random_duration(random_, {lease / 8, lease / 3});
    const bool both_ways = one_in(2); // the frontend cannot renew its late lease
    trace("delay, then cut the link from the catalog's leader to " + hosts_[to]->name() +
          (both_ways ? ", in both directions" : ""));
    network_.set_extra_delay(from, to, delay);
    if (both_ways) later(2 * delay, [this, from, to] { network_.cut(to, from); });
    later((both_ways ? 3 : 2) * delay + milliseconds(2), [this, from, to] { network_.cut(from, to); });
    later(3 * delay + 2 * lease, [this, from, to] {
        network_.set_extra_delay(from, to, {});
        network_.mend(from, to);
        network_.mend(to, from);
    });
}

void Simulation::change_partition() {
    switch (random_.below(5)) {
    case 0:
        trace("mend all links");
        return network_.mend_all();
    case 1:
        return isolate(random_host());
    case 2:
        return isolate(leader_or_random_host());
    case 3:
        return split_off(leader_or_random_host(), *hosts_.back());
    default:
        break;
    }
    // One link, often between a frontend and a leader.
    const Host& one = leader_or_random_host();
    const Host& other = one_in(2) ? random_host() : *hosts_.back();
    if (one.id() == other.id()) return;
    trace("cut the link between " + one.name() + " and " + other.name());
    network_.cut(one.id(), other.id());
    if (!one_in(3)) network_.cut(other.id(), one.id());
}

/// Cuts all links of `host`, or some, in one direction or in both.
void Simulation::isolate(const Host& host) {
    const bool all = one_in(2);
    const bool incoming = !one_in(3);
    const bool outgoing = !incoming || !one_in(3);
    trace(std::string("cut ") + (all ? "all" : "some") + (incoming ? " incoming" : "") +
          (outgoing ? " outgoing" : "") + " links of " + host.name());
    for (const auto& other : hosts_) {
        if (other->id() == host.id() || (!all && one_in(2))) continue;
        if (incoming) network_.cut(other->id(), host.id());
        if (outgoing) network_.cut(host.id(), other->id());
    }
}

/// The two hosts reach only each other. A frontend keeps the lease of a leader that the others replace.
void Simulation::split_off(const Host& one, const Host& other) {
    trace("split off " + one.name() + " and " + other.name());
    for (const auto& host : hosts_) {
        if (host->id() == one.id() || host->id() == other.id()) continue;
        for (const HostId id : {one.id(), other.id()}) {
            network_.cut(id, host->id());
            network_.cut(host->id(), id);
        }
    }
}

// ---- Disks and clocks ----

void Simulation::stall_disk(Host& host) {
    trace("stall the disk of " + host.name());
    host.disk.stall(sim::random_duration(random_, scenario_.stall_time));
}

void Simulation::slow_disk(Host& host) {
    trace("slow down the disk of " + host.name());
    host.disk.slow_down(20);
    later_in_same_process(host, sim::random_duration(random_, scenario_.stall_time),
                          [&host] { host.disk.slow_down(1); });
}

void Simulation::fail_disk(Host& host) {
    if (!host.running()) return;
    if (one_in(3)) {
        trace("fill the disk of " + host.name());
        host.disk.set_full(true);
        return later(sim::random_duration(random_, scenario_.stall_time),
                     [&host] { host.disk.set_full(false); });
    }
    trace("fail the next write of " + host.name());
    host.disk.fail_next_write();
    later_in_same_process(host, sim::random_duration(random_, scenario_.stall_time),
                          [this, &host] { crash(host, false); });
}

/// Once per group, so that a majority keeps its data; never in a group of one replica.
void Simulation::lose_disk(Host& host) {
    if (!host.running() || host.disk.files().empty()) return;
    std::set<std::string> groups;
    for (const auto& [group, files] : host.disk.files())
        groups.insert(group);
    for (const auto& group : groups)
        if (groups_without_disk_.contains(group) ||
            scenario_.config.of(group == "catalog" ? Role::catalog : Role::order).size() == 1)
            return;
    groups_without_disk_.merge(groups);
    // A log that has lost its roster needs the former file.
    const bool logs_only = !scenario_.resizing && one_in(3);
    trace((logs_only ? "truncate the logs of " : "erase the disk of ") + host.name());
    if (logs_only)
        host.lose_log_ends();
    else
        host.lose_disk(one_in(2));
    insert_foreign_disk(host);
    restart_later(host);
}

void Simulation::set_clock(Host& host) {
    constexpr std::int64_t year_ms = 365LL * 24 * 3'600 * 1'000;
    const auto large = static_cast<std::int64_t>(random_.below(10 * year_ms));
    const auto small = static_cast<std::int64_t>(random_.below(20'000));
    const auto error = one_in(4) ? 0 : one_in(2) ? large : small;
    trace("set the wall clock of " + host.name() + " wrong by " + std::to_string(error) + " ms");
    host.clock.set_wall_error(milliseconds(one_in(2) ? error : -error));
}

} // namespace bookstore::shopsim
