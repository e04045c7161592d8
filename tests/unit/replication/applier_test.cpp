// Committed entries into the state machine, and its rows into the store.
#include "raft/replication/applier.hpp"
#include "support/catch_result.hpp"
#include "support/replica_group.hpp"

namespace applier_test {

using namespace bookstore;
using namespace bookstore::test;

namespace {

/// An applier over a store whose disk is slow, and entries of many commands, each of which changes a row of
/// its own.
struct SlowStore final : replication::Applier::Client {
    static constexpr std::uint64_t entry_commands = 1'024;

    void add_entry() {
        replication::PackedStrings commands;
        for (std::uint64_t i = 0; i < entry_commands; ++i)
            commands.add(std::to_string(added * entry_commands + i));
        const auto payload =
            std::make_shared<const std::string>(replication::PackedStrings::join({&commands}));
        applier.add(
            {{consensus::LogIndex{++added}, consensus::Term{1}, consensus::EntryKind::command, payload}});
    }
    bool awaits_outcomes(consensus::LogIndex) const override { return true; }
    void entry_applied(const consensus::Entry&, replication::PackedStrings& of) override {
        outcomes += of.size();
    }
    void progressed() override {}
    void compact_log(std::uint64_t, std::uint64_t) override {}
    bool has_disk_space() const override { return true; }
    void state_failed(const std::string& cause) override { failure = cause; }

    VirtualScheduler scheduler;
    VirtualWorker worker{scheduler, base::seconds(60)};
    CounterMachine machine;
    StateDisk disk;
    MemoryState store{disk};
    std::size_t outcomes = 0;
    std::string failure;
    std::uint64_t added = 0;
    replication::Applier applier{machine, store, worker, scheduler, {1u << 30, 1u << 30, 1u << 30}, *this};
};

} // namespace

TEST_CASE("applying pauses while too many changed rows wait for the store", "[heavy]") {
    SlowStore slow;
    constexpr auto rows = replication::Applier::changed_rows_max;
    constexpr std::uint64_t entries = 5 * rows / SlowStore::entry_commands;
    std::size_t most = 0;
    for (std::uint64_t i = 0; i < entries; ++i) {
        slow.add_entry();
        slow.scheduler.run_for(base::milliseconds(10)); // far less than a transaction takes
        most = std::max(most, slow.machine.changed_rows());
    }
    CHECK(most >= rows);
    CHECK(most <= rows + SlowStore::entry_commands + 1); // an entry is applied as a whole
    CHECK(slow.disk.transactions == 0);
    const auto held = slow.applier.applied();
    CHECK(held * SlowStore::entry_commands < 2 * rows); // the worker has at most as many again
    slow.scheduler.run_for(base::seconds(50));
    CHECK(slow.applier.applied() == held);

    slow.scheduler.run_for(base::seconds(20)); // one transaction
    CHECK(slow.disk.transactions == 1);
    CHECK(slow.applier.applied() > held);
    CHECK(slow.applier.applied() < entries);

    slow.scheduler.run_for(base::seconds(600));
    CHECK(slow.failure.empty());
    CHECK(slow.applier.applied() == entries);
    CHECK(slow.outcomes == entries * SlowStore::entry_commands);
    CHECK(slow.applier.stored());
    CHECK(slow.disk.written.digest == slow.machine.digest());
    CHECK(slow.disk.written.position.index == entries);
}

TEST_CASE("a quarantined replica that receives no snapshot holds a bounded backlog") {
    ReplicaGroup group(3);
    group.start_all();
    REQUIRE(group.run_until_all_serve());
    const auto first = *group.leader();
    const auto quarantined = (first + 1) % 3;
    group[first].process->state_worker.set_latency(base::seconds(3'600)); // it makes no snapshot
    (*group[quarantined].process).machine.load(0, {"wrong", std::int64_t{1}});
    REQUIRE(group.add(first, "a"));
    REQUIRE(group.run(
        [&] { return group.replica(quarantined).status().phase == replication::Phase::resyncing; }));
    const auto before = group.replica(quarantined).status().last_index;

    constexpr std::size_t bytes = 1u << 19;
    constexpr std::size_t bound = replication::Applier::backlog_bytes_max;
    for (std::size_t i = 0; i < 2 * bound / bytes; ++i)
        REQUIRE(group.add(first, std::string(bytes, static_cast<char>('a' + i % 2))));
    group.scheduler.run_for(base::seconds(2));
    const auto taken = group.replica(quarantined).status().last_index - before;
    CHECK(taken >= bound / bytes);
    CHECK(taken < bound / bytes + 20); // messages in flight
    CHECK(group.leader() == first);

    group.crash(first); // and with it the slow worker
    group.start(first);
    REQUIRE(group.run_until_serving(quarantined));
    const auto last = group.add(*group.leader(), "a");
    REQUIRE(last);
    REQUIRE(group.run_until_applied(quarantined, last->version));
    CHECK(group.machine(quarantined).value("wrong") == 0);
    CHECK(group.machine(quarantined).digest() == group.machine(*group.leader()).digest());
}

TEST_CASE("the log is compacted although each process writes less than the interval of checkpoints") {
    const std::string command(100, 'a');
    ServingGroup group(1, [&](replication::ReplicaOptions& options) {
        options.checkpoint_bytes = 20 * command.size();
        options.log_keep_bytes = 10 * command.size();
    });
    for (int day = 0; day < 30; ++day) {
        for (int i = 0; i < 5; ++i)
            REQUIRE(group.add(0, command));
        REQUIRE(group.run_until_stored());
        group.crash(0);
        group.start(0);
        REQUIRE(group.run_until_serving(0));
    }
    CHECK(group.machine(0).value(command) == 150);
    const auto& log = group[0].disks.log;
    CHECK(log.last_index() - log.content.base_index < 50);
}

TEST_CASE("compaction keeps the required bytes of log, and not much more") {
    replication::LogRetention retention(12'800);
    for (std::uint64_t index = 1; index <= 1'000; ++index) {
        retention.applied(index, 72); // 200 with the overhead of an entry
        if (index <= 64)
            CHECK(retention.compactable() == 0);
        else
            CHECK((retention.compactable() == 0 ||
                   (retention.compactable() <= index - 64 && retention.compactable() + 70 >= index)));
    }
    CHECK(retention.compactable() > 0);
    retention.clear();
    CHECK(retention.compactable() == 0);
}

} // namespace applier_test
