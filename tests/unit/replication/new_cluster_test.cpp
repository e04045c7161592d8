// A majority is lost for good, and one replica starts a new cluster.
#include <bookstore/raft/replication/identity.hpp>

#include "support/catch_result.hpp"
#include "support/replica_group.hpp"

namespace new_cluster_test {

using namespace bookstore;
using namespace bookstore::test;
using Catch::Contains;
using replication::Phase;

namespace {

struct ForcedClusters : ReplicaGroup {
    explicit ForcedClusters(unsigned count = 3) : ReplicaGroup(count) {
        start_all();
        REQUIRE(run_until_all_serve());
        REQUIRE(add(*leader(), "a"));
        REQUIRE(run_until_stored());
    }

    void crash_all() {
        for (unsigned slot = 0; slot < options.members.size(); ++slot)
            crash(slot);
    }

    /// Does to the disk of a stopped replica what `bookstorectl recover` does.
    void force_new_cluster(unsigned slot, std::string_view first_command = {}) {
        auto& log = (*this)[slot].disks.log;
        const auto former = replication::decode_identity(log.content.metadata);
        REQUIRE(former);
        base::Random random(1'000 + slot);
        MemoryLog(log).write(
            replication::force_new_cluster(*former, log.content, random, first_command).write);
    }

    bool run_until_voter(unsigned slot) {
        return run([this, slot] {
            const auto status = replica(slot).status();
            return status.voter && status.phase == Phase::serving;
        });
    }
    bool run_until_failed(unsigned slot) {
        return run([this, slot] { return replica(slot).status().phase == Phase::failed; });
    }
};

} // namespace

TEST_CASE("one replica continues alone, and the others rejoin with empty disks") {
    ForcedClusters group;
    const bool config_in_log = GENERATE(false, true);
    if (config_in_log) { // the log then contains the configuration
        group.crash(2);
        group.lose_disk(2);
        group.start(2, false);
        REQUIRE(group.run_until_voter(2));
    }
    REQUIRE(group.add(*group.leader(), "a"));
    group.scheduler.run_for(base::seconds(1));
    group.crash_all();
    group.lose_disk(1);
    group.lose_disk(2);
    group.force_new_cluster(0);

    group.start(0);
    REQUIRE(group.run_until_leader());
    CHECK(group.machine(0).value("a") == 2);
    CHECK(group.add(0, "a"));
    group.start(1, false);
    group.start(2);
    REQUIRE(group.run_until_voter(1));
    REQUIRE(group.run_until_voter(2));
    REQUIRE(group.add(0, "a"));
    group.crash(0); // the group survives any single failure again
    REQUIRE(group.run_until_leader());
    CHECK(group.machine(*group.leader()).value("a") == 4);
    CHECK(group.add(*group.leader(), "a"));
}

TEST_CASE("uncommitted entries of the last replica are kept") {
    ForcedClusters group;
    const auto leader = *group.leader();
    for (unsigned slot = 0; slot < 3; ++slot)
        if (slot != leader) group.crash(slot);
    const auto pending = group.propose(leader, "tail");
    group.scheduler.run_for(base::milliseconds(50));
    CHECK_FALSE(pending->has_value());
    group.crash(leader);
    group.force_new_cluster(leader, "first of the new generation");
    group.start(leader);
    REQUIRE(group.run_until_leader());
    CHECK(group.machine(leader).value("tail") == 1);
    CHECK(group.machine(leader).value("first of the new generation") == 1);
}

TEST_CASE("a former member that returns with its data is refused for good") {
    ForcedClusters group;
    group.crash_all();
    group.force_new_cluster(0);
    group.start(0);
    REQUIRE(group.run_until_leader());
    group.start(1);
    REQUIRE(group.run_until_failed(1));
    CHECK_THAT(group.replica(1).status().reason,
               Contains("recovered as a new cluster without this replica (generation 1"));
    CHECK(group.run_until_serving(0));

    group.crash(1);
    group.isolate(1);
    group.start(1);
    CHECK(group.replica(1).status().phase == Phase::failed);
    CHECK_THAT(group.replica(1).status().reason, Contains("--first-start=0"));

    group.network.mend_all();
    group.crash(1);
    group.lose_disk(1);
    group.start(1, false);
    CHECK(group.run_until_voter(1));
}

TEST_CASE("a former majority that returns stops when it learns of the new cluster") {
    ForcedClusters group;
    group.crash_all();
    group.force_new_cluster(0);
    group.start(0);
    REQUIRE(group.run_until_leader());
    group.start(1);
    group.start(2);
    CHECK(group.run_until_failed(1));
    CHECK(group.run_until_failed(2));
    REQUIRE(group.run_until_leader());
    CHECK(group.leader() == 0u);
    CHECK(group.add(0, "a"));
}

TEST_CASE("a new member that only knew the former group joins the new cluster") {
    ForcedClusters group;
    group.crash_all();
    group.lose_disk(2);
    group.start(1);
    group.start(2, false);
    group.crash(2);
    // It has joined a moment before the leader was lost.
    auto& log = group[2].disks.log.content;
    auto identity = replication::decode_identity(log.metadata).value();
    identity.initial_members =
        replication::decode_identity(group[1].disks.log.content.metadata)->initial_members;
    log.metadata = encode(identity);
    group.start(2, false);
    REQUIRE(group.run(
        [&] { return group.replica(2).status().reason == "no leader"; })); // it knows the former group
    group.crash(1);
    SECTION("while it runs") {}
    SECTION("when it is started again") {
        group.crash(2);
        group.start(2);
    }
    group.force_new_cluster(0);
    group.start(0);
    REQUIRE(group.run_until_voter(2));
    CHECK(group.replica(2).status().generation == 1);
    CHECK(group.add(0, "a"));
    group.crash(2); // it remembers the new cluster
    group.start(2);
    CHECK(group.run_until_voter(2));
}

TEST_CASE("a cluster that was forced by mistake stops when the majority returns") {
    ForcedClusters group;
    SECTION("which was out of reach, and continues to sell when it is back") {
        const unsigned alone = (*group.leader() + 1) % 3;
        group.isolate(alone);
        group.crash(alone);
        group.force_new_cluster(alone);
        group.start(alone);
        REQUIRE(group.run([&] { return group.replica(alone).leading(); }));
        group.network.mend_all();
        REQUIRE(group.run([&] { return group[alone].fatal.has_value(); }));
        CHECK_THAT(*group[alone].fatal, Contains("that group still has a leader"));
    }
    SECTION("which is itself a recovered cluster that others have joined") {
        group.crash_all();
        group.force_new_cluster(0);
        group.lose_disk(2);
        group.start(0);
        group.start(2, false);
        REQUIRE(group.run_until_voter(2));
        group.force_new_cluster(1);
        group.force_new_cluster(1);
        group.start(1);
        REQUIRE(group.run_until_failed(1));
    }
    REQUIRE(group.run_until_leader());
    CHECK(group.add(*group.leader(), "a"));
}

TEST_CASE("of two forced clusters the one without other members stops") {
    ForcedClusters group;
    group.crash_all();
    group.force_new_cluster(0);
    group.force_new_cluster(1);
    SECTION("both, when neither has") {
        group.start(0);
        group.start(1);
        group.scheduler.run_for(base::seconds(10));
        CHECK_FALSE(group.leader());
        CHECK_THAT(group.replica(0).status().reason, Contains("has other data at 10.0.0.2:3211"));
    }
    SECTION("the second, when the first has been joined") {
        group.lose_disk(2);
        group.start(0);
        group.start(2, false);
        REQUIRE(group.run_until_voter(2));
        group.start(1);
        REQUIRE(group.run_until_failed(1));
        CHECK(group.run_until_serving(0));
        CHECK(group.add(*group.leader(), "a"));
    }
}

TEST_CASE("a state without a log, as from a backup, becomes a cluster that others join") {
    ForcedClusters group;
    const auto position = group[0].disks.state.written.position;
    REQUIRE(position.index > 0);
    group.crash_all();
    const auto state = group[0].disks.state;
    for (unsigned slot = 0; slot < 3; ++slot)
        group.lose_disk(slot);
    group[0].disks.state = state;
    base::Random random(1);
    MemoryLog(group[0].disks.log)
        .write(replication::new_cluster_from_state(position, 0, 0, 3, 1, random).write);
    group.start_all();
    REQUIRE(group.run_until_voter(1));
    REQUIRE(group.run_until_voter(2));
    CHECK(group.machine(2).value("a") == 1);
    CHECK(group.add(*group.leader(), "a"));
}

} // namespace new_cluster_test
