// The operator of a simulation, who upgrades the hosts and recovers a group from one replica.

#include <algorithm>

#include <bookstore/raft/replication/identity.hpp>

#include "sim/shop/simulation.hpp"

namespace bookstore::shopsim {
namespace {

/// Like offline::first_command(), with a simulated clock.
std::string first_command_of(const std::string& group, GroupFiles& files, base::WallTime now) {
    if (group != "catalog") return {};
    shop::CatalogState catalog;
    test::MemoryState(files.state).load(catalog);
    return shop::encode(shop::CatalogCommand{shop::RenumberChanges::after(catalog.last_change(), now)});
}

/// Like offline::Recovery. Returns the first term of the new group.
std::uint64_t recover_files(GroupFiles& files, const std::string& first_command, base::Random& random) {
    test::MemoryLog store(files.log);
    storage::LoadedLog log = store.load();
    auto identity = replication::decode_identity(log.metadata).value();
    if (continuity(log, files.state.written.position, identity) == replication::Continuity::interrupted)
        store.write(complete_installation(log, identity));
    store.write(force_new_cluster(identity, log, random, first_command).write);
    return files.log.content.vote.term;
}

} // namespace

// ---- Upgrades ----

void Simulation::choose_former_hosts() {
    if (!scenario_.upgrade) return;
    for (const auto& host : hosts_) {
        if (!host->in_use || !scenario_.upgrade->roles.contains(host->config().role)) continue;
        host->install(base::feature_floor);
        const auto place = static_cast<std::ptrdiff_t>(random_.below(former_hosts_.size() + 1));
        former_hosts_.insert(former_hosts_.begin() + place, host.get());
    }
}

/// The hosts take about a third of the time of the faults, so the level rises among faults, too.
void Simulation::schedule_upgrades() {
    if (!scenario_.upgrade) return;
    const auto turn = static_cast<std::uint64_t>(options_.fault_time.count()) * 2 / 3 / former_hosts_.size();
    base::Duration delay{};
    for (std::size_t left = former_hosts_.size(); left > (scenario_.upgrade->stalls ? 1 : 0); --left) {
        delay += base::Duration(random_.below(turn + 1));
        later(delay, [this] { upgrade_next_host(); });
    }
}

void Simulation::upgrade_next_host() {
    Host& host = *former_hosts_.back();
    former_hosts_.pop_back();
    trace("upgrade " + host.name());
    host.install(shop::feature_level);
    if (!host.running()) return; // a fault has ended its process, and will start the next one
    const auto restart = [this, &host] { start(host); };
    if (!host.process()->stopping() && !one_in(3)) return host.stop(restart);
    host.crash(false);
    restart();
}

// ---- Recovery ----

/// The survivor is cut off from its group first. So it falls behind, or appends entries that are never
/// committed.
void Simulation::schedule_recovery(Role role) {
    const base::Duration time = options_.fault_time;
    const auto up_to = [this](base::Duration most) {
        return base::Duration(random_.below(static_cast<std::uint64_t>(most.count()) + 1));
    };
    // The catalog needs a few seconds to forget what the survivor lacks.
    const base::Duration cut_off = scenario_.short_retention ? time * 7 / 8 : up_to(time / 3);
    later(up_to((time - cut_off) * 3 / 4), [this, role, cut_off] {
        const std::string group(cluster::to_string(role));
        const auto& replicas = scenario_.config.of(role);
        const bool leader = leaders_.contains(role) && one_in(2);
        Host& survivor =
            *hosts_[host_ids_.at(leader ? leaders_.at(role) : replicas.at(random_.below(replicas.size())))];
        trace("cut the links between " + survivor.name() + " and its group");
        for (const auto& other : hosts_) {
            if (other.get() == &survivor || !other->disk.files().contains(group)) continue;
            network_.cut(other->id(), survivor.id());
            network_.cut(survivor.id(), other->id());
        }
        later(cut_off, [this, &survivor, role] { recover(role, survivor); });
    });
}

void Simulation::recover(Role role, Host& survivor) {
    const std::string group(cluster::to_string(role));
    trace("recover the " + group + " group from " + survivor.name());
    for (const auto& host : hosts_) {
        if (!host->disk.files().contains(group)) continue;
        crash(*host, false);
        network_.mend(host->id(), survivor.id());
        network_.mend(survivor.id(), host->id());
        if (host.get() != &survivor) host->disk.files().at(group) = {};
    }
    GroupFiles& files = survivor.disk.files().at(group);
    const std::string command = first_command_of(group, files, survivor.clock.wall(schedule_.now()));
    replica_checker_.on_recovery(role, recover_files(files, command, random_));
    (role == Role::catalog ? seen_.catalog_recovered : seen_.orders_recovered) =
        schedule_.now().time_since_epoch().count();
}

} // namespace bookstore::shopsim
