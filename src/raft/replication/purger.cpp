#include "raft/replication/purger.hpp"

#include <algorithm>

#include <bookstore/platform/base/log.hpp>

#include "raft/replication/node.hpp"

namespace bookstore::replication {
namespace {

constexpr int purge_rounds = 4;
/// Otherwise a process that restarts more often than a round is due would never purge.
constexpr base::Duration first_purge_delay_max = base::seconds(60);

} // namespace

void Purger::start(base::Duration time) {
    if (node_.ended()) return;
    period_ = time / purge_rounds;
    mark_ = log_end();
    schedule(std::min(period_, first_purge_delay_max));
}

void Purger::schedule(base::Duration delay) {
    timer_ = node_.env.scheduler.after(delay, [this] {
        if (!may_purge()) return schedule(std::min(period_, first_purge_delay_max));
        node_.applier.checkpoint([this] { purge_files(); });
        schedule(period_);
    });
}

bool Purger::may_purge() const {
    return !node_.absence() && !node_.contents.quarantined() && !node_.snapshots.installing() &&
           node_.has_disk_space();
}

void Purger::purge_files() {
    if (!may_purge()) return;
    // Also gives up an older snapshot that a follower is receiving.
    const std::uint64_t index = std::min(mark_, node_.applier.durable());
    node_.compact_log(index, index);
    node_.log.begin_segment();
    mark_ = log_end();

    // Until the replica serves again, a corrupt copy may hold the only data that is left.
    if (node_.phase() != Phase::serving) return;
    node_.env.snapshot_worker.submit(
        [&store = node_.env.snapshots, age = period_] { store.drop_corrupt_copies(age); },
        [](const std::exception_ptr& failure) {
            if (failure)
                base::log::warning("cannot remove a damaged file", {{"cause", base::describe(failure)}});
        });
}

std::uint64_t Purger::log_end() const {
    return node_.raft() == nullptr ? 0 : number(node_.raft()->last_index());
}

} // namespace bookstore::replication
