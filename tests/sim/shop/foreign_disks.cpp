// The operator replaces a lost disk by one of another shop, and notices that only when the faults end.

#include <algorithm>

#include <bookstore/raft/replication/identity.hpp>

#include "sim/shop/simulation.hpp"

namespace bookstore::shopsim {
namespace {

std::uint64_t logged_shop_id(const GroupFiles& files) {
    const auto identity = replication::decode_identity(files.log.content.metadata);
    return identity ? identity->shop_id : 0;
}

} // namespace

/// The other shop has the same layout, so each of its disks fits one host.
void Simulation::open_other_shop() {
    if (scenario_.every(Fault::disk_loss) == base::Duration{} || scenario_.upgrade || scenario_.resizing ||
        one_in(2))
        return;
    Options same = options_;
    same.trace = nullptr;
    Simulation other(same);
    other.random_ = base::Random(random_.next());
    other.scenario_.end_faults();
    other.open_shop();
    other.wait_until_converged();
    for (const auto& host : other.hosts_)
        for (auto& [group, files] : foreign_disks_[host->id()] = host->disk.files())
            files.state.synced = files.state.written;
    wait_for_shop_id(); // data without an id accepts any shop
}

void Simulation::wait_for_shop_id() {
    const auto all_have_one = [this] {
        for (const auto& host : hosts_)
            for (const auto& [group, files] : host->disk.files())
                if (host->in_use && logged_shop_id(files) == 0) return false;
        return true;
    };
    run_until(all_have_one, base::seconds(30), "all replicas to store the shop id");
}

void Simulation::insert_foreign_disk(Host& host) {
    if (foreign_disks_.empty()) return;
    trace("put the disk of another shop into " + host.name());
    host.disk.files() = foreign_disks_.at(host.id());
    hosts_with_foreign_disk_.insert(host.id());
}

/// A replica that is ready or has changed that data gets no exception from the checks.
bool Simulation::is_of_foreign_disk(const Host& host, const cluster::Heartbeat& report) const {
    if (report.ready || !hosts_with_foreign_disk_.contains(host.id())) return false;
    return std::ranges::any_of(foreign_disks_.at(host.id()), [&](const auto& group) {
        return group.second.state.written.digest == report.digest;
    });
}

void Simulation::remove_foreign_disks() {
    for (const HostId id : hosts_with_foreign_disk_) {
        Host& host = *hosts_[id];
        for (const auto& [group, before] : foreign_disks_.at(id)) {
            const test::LogDisk& log = host.disk.files()[group].log;
            if (log.last_index() != before.log.last_index() ||
                log.content.vote.term != before.log.content.vote.term)
                fail(host.name() + " took part in the " + group + " group with the disk of another shop");
        }
        host.lose_disk(false);
    }
}

/// Whatever was upgraded, lost or recovered, both groups end with one id.
void Simulation::check_shop_id() {
    wait_for_shop_id();
    std::set<std::uint64_t> ids;
    for (const auto& host : hosts_)
        for (const auto& [group, files] : host->disk.files())
            if (host->in_use) ids.insert(logged_shop_id(files));
    if (ids.size() != 1) fail("the replicas have different shop ids");
}

} // namespace bookstore::shopsim
