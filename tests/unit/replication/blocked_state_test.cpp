// A state that cannot be written for a while: another program holds its lock, or the disk is full.
#include <catch2/catch.hpp>

#include <bookstore/raft/storage/write_blocked.hpp>

#include "raft/replication/applier.hpp"
#include "support/counter_machine.hpp"
#include "support/memory_state.hpp"
#include "support/virtual_scheduler.hpp"

namespace blocked_state_test {

using namespace bookstore;
using namespace bookstore::test;

namespace {

/// An applier that makes a checkpoint after each entry, over a store that can be blocked.
struct Blockable final : replication::Applier::Client, storage::StateStore {
    void add(const std::string& counter) {
        const replication::PackedStrings commands{counter};
        const auto payload =
            std::make_shared<const std::string>(replication::PackedStrings::join({&commands}));
        applier.add({{consensus::LogIndex{applier.applied() + 1}, consensus::Term{1},
                      consensus::EntryKind::command, payload}});
        scheduler.run_for(base::seconds(10));
    }

    bool awaits_outcomes(consensus::LogIndex) const override { return false; }
    void entry_applied(const consensus::Entry&, replication::PackedStrings&) override {}
    void progressed() override {}
    void compact_log(std::uint64_t, std::uint64_t) override {}
    bool has_disk_space() const override { return true; }
    void state_failed(const std::string& cause) override { failure = cause; }

    void apply(const base::RowChanges& changes, Position position, std::uint64_t digest) override {
        ++attempts;
        if (blocked) throw storage::WriteBlocked("locked");
        store.apply(changes, position, digest);
    }
    Position checkpoint() override {
        if (blocked) throw storage::WriteBlocked("full");
        return store.checkpoint();
    }
    Position load(base::StateMachine& into) override { return store.load(into); }
    std::vector<base::Row> read(const base::Selection&) override { return {}; }
    std::string preserve_corrupt() override { return {}; }
    storage::ScrubProgress scrub(std::size_t) override { return {}; }
    Position install() override { return {}; }

    bool blocked = true;
    int attempts = 0;
    std::string failure;
    VirtualScheduler scheduler;
    VirtualWorker worker{scheduler, base::milliseconds(1)};
    CounterMachine machine;
    StateDisk disk;
    MemoryState store{disk};
    replication::Applier applier{machine, *this, worker, scheduler, {1, 1, 1}, *this};
};

} // namespace

TEST_CASE("blocked changes are stored later, before newer ones") {
    Blockable replica;
    for (const char* counter : {"a", "b", "a"})
        replica.add(counter);
    CHECK(replica.applier.applied() == 3);
    CHECK(replica.applier.blockage() == "locked");
    CHECK(replica.applier.durable() == 0);
    CHECK(replica.attempts <= 31); // one in a second
    replica.applier.store();
    CHECK(replica.applier.stored()); // a process that stops does not wait for the lock

    replica.blocked = false;
    replica.scheduler.run_for(base::seconds(10));
    CHECK(replica.applier.blockage().empty());
    CounterMachine loaded;
    CHECK(replica.load(loaded).index == 3);
    CHECK(loaded.digest() == replica.machine.digest());
    replica.add("c");
    CHECK(replica.applier.durable() == 4);
    CHECK(replica.failure.empty());
}

TEST_CASE("blocked changes wait while a snapshot is installed") {
    Blockable replica;
    replica.add("a");
    replica.applier.pause();
    replica.scheduler.run_for(base::seconds(1)); // for an attempt in progress
    replica.blocked = false;
    replica.scheduler.run_for(base::seconds(10));
    CHECK(replica.disk.transactions == 0);

    const bool installed = GENERATE(false, true);
    if (installed)
        replica.applier.continue_at({7, 1});
    else
        replica.applier.resume();
    replica.scheduler.run_for(base::seconds(10));
    CHECK(replica.disk.transactions == (installed ? 0 : 1));
    CHECK(replica.applier.blockage().empty());
}

TEST_CASE("a failure that is no blockage is final") {
    Blockable replica;
    replica.add("a");
    replica.blocked = false;
    replica.disk.broken = true;
    replica.scheduler.run_for(base::seconds(10));
    CHECK(replica.failure == "state.db: disk I/O error");
    replica.disk.broken = false;
    replica.applier.store();
    replica.scheduler.run_for(base::seconds(10));
    CHECK(replica.disk.transactions == 0);
}

} // namespace blocked_state_test
