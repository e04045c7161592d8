// The operator of a simulation, who upgrades the hosts, recovers a group, or restores a backup.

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

/// Like offline::restore_backup(): the files of a group's first replica.
GroupFiles restored_files(const GroupFiles& source, const std::string& group, std::size_t replicas,
                          base::WallTime now, base::Random& random) {
    GroupFiles files;
    files.state.written = source.state.written;
    const auto position = source.state.written.position;
    test::MemoryState state(files.state);
    if (group == "catalog") {
        shop::CatalogState catalog;
        state.load(catalog);
        catalog.apply(shop::RenumberChanges::after(catalog.last_change(), now));
        state.apply(catalog.take_changes(), position, catalog.digest());
    }
    state.checkpoint();

    const auto former = replication::decode_identity(source.log.content.metadata).value();
    const std::size_t slots = replicas == 2 ? 3 : replicas; // with the tie-breaker
    test::MemoryLog(files.log).write(replication::new_cluster_from_state(position, former.generation, 0,
                                                                         slots, base::feature_level, random)
                                         .write);
    return files;
}

bool has_journal(GroupFiles& files) {
    shop::CatalogState catalog;
    test::MemoryState(files.state).load(catalog);
    return catalog.journal().head != shop::Cursor{};
}

constexpr base::Duration backup_poll = base::milliseconds(20);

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
        network_.drop_messages_of(host->id()); // an operator takes longer than TCP repeats them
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

// ---- Restore ----

GroupFiles& Simulation::newest_stored(Role role) {
    const std::string group(cluster::to_string(role));
    const auto files_at = [&](const net::Endpoint& replica) -> GroupFiles& {
        return hosts_[host_ids_.at(replica)]->disk.files()[group];
    };
    return files_at(std::ranges::max(scenario_.config.of(role), {}, [&](const net::Endpoint& replica) {
        return files_at(replica).state.written.position.index;
    }));
}

/// A backup copies the catalog, and later the orders, while the shop sells.
void Simulation::back_up_catalog() {
    GroupFiles& catalog = newest_stored(Role::catalog);
    if (!has_journal(catalog)) return later(backup_poll, [this] { back_up_catalog(); });
    trace("back up the catalog");
    later(sim::random_duration(random_, {{}, options_.fault_time / 4}), [this, catalog] {
        trace("cut the order servers off");
        for_links_of_orders(&Network::cut);
        restore_when_orders_are_stored(catalog);
    });
}

void Simulation::for_links_of_orders(void (Network::*change)(HostId, HostId)) {
    for (const auto& order : hosts_)
        for (const auto& other : hosts_) {
            if (order->config().role != Role::order || other->config().role == Role::order) continue;
            (network_.*change)(order->id(), other->id());
            (network_.*change)(other->id(), order->id());
        }
}

/// All hosts are lost as the backup ends. So it has all that the order group has answered, and the checkers
/// allow only the losses of a recovered catalog.
void Simulation::restore_when_orders_are_stored(const GroupFiles& catalog) {
    const GroupFiles& orders = newest_stored(Role::order);
    const auto has_more = [&](const auto& host) {
        const auto& files = host->disk.files();
        return files.contains("order") &&
               files.at("order").log.last_index() > orders.state.written.position.index;
    };
    if (std::ranges::any_of(hosts_, has_more))
        return later(backup_poll, [this, catalog] { restore_when_orders_are_stored(catalog); });

    trace("back up the orders, lose all hosts, and restore the backup");
    const std::map<Role, GroupFiles> backup{{Role::catalog, catalog}, {Role::order, orders}};
    for (const auto& host : hosts_) {
        crash(*host, false);
        network_.drop_messages_of(host->id());
        for (auto& [group, files] : host->disk.files())
            files = {};
    }
    for_links_of_orders(&Network::mend);
    for (const auto& [role, source] : backup) {
        const std::string group(cluster::to_string(role));
        const auto& replicas = scenario_.config.of(role);
        Host& first = *hosts_[host_ids_.at(replicas.front())];
        GroupFiles& files = first.disk.files()[group];
        files = restored_files(source, group, replicas.size(), first.clock.wall(schedule_.now()), random_);
        replica_checker_.on_recovery(role, files.log.content.vote.term);
    }
    seen_.catalog_recovered = schedule_.now().time_since_epoch().count();
    has_restored_backup_ = true;
}

} // namespace bookstore::shopsim
