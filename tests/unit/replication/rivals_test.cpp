// `restore` or `recover` was run on several replicas of one group: at most one of them may lead.
#include <set>

#include <bookstore/raft/replication/identity.hpp>

#include "support/catch_result.hpp"
#include "support/replica_group.hpp"

namespace bookstore::test::rivals_test {
namespace {

using Catch::Contains;
using replication::Phase;

/// A stopped group that has counted `a` once.
struct Rivals : ReplicaGroup {
    explicit Rivals(unsigned count = 3, std::uint64_t seed = 1)
        : ReplicaGroup(count, seed), slots(count), random(seed + 1'000) {
        start_all();
        REQUIRE(run_until_all_serve());
        REQUIRE(add(leader().value_or(0), "a"));
        REQUIRE(run_until_stored());
        for (unsigned slot = 0; slot < slots; ++slot)
            crash(slot);
        backup = (*this)[0].disks.state;
        backup.synced = backup.written;
    }

    void lose_all_disks() {
        for (unsigned slot = 0; slot < slots; ++slot)
            lose_disk(slot);
    }
    void restore(unsigned slot, std::uint64_t generation_of_backup = 0) {
        lose_disk(slot);
        (*this)[slot].disks.state = backup;
        const auto cluster = replication::new_cluster_from_state(
            backup.written.position, generation_of_backup, slot, slots, 1, random);
        MemoryLog((*this)[slot].disks.log).write(cluster.write);
    }
    void recover(unsigned slot) {
        auto& log = (*this)[slot].disks.log;
        MemoryLog(log).write(replication::force_new_cluster(identity(slot), log.content, random).write);
    }
    replication::Identity identity(unsigned slot) {
        return replication::decode_identity((*this)[slot].disks.log.content.metadata).value();
    }
    void restart(unsigned slot) {
        crash(slot, Crash::power_cut);
        (*this)[slot].fatal.reset();
        start(slot);
    }

    bool nobody_leads() {
        return !run([this] { return leader().has_value(); }, base::seconds(10));
    }
    bool run_until_failed(unsigned slot) {
        return run([this, slot] { return replica(slot).status().phase == Phase::failed; });
    }
    bool run_until_voter(unsigned slot) {
        return run_until_serving(slot) && run([this, slot] { return replica(slot).status().voter; });
    }
    std::string reason(unsigned slot) { return replica(slot).status().reason; }

    /// Notes the group of each replica that leads meanwhile.
    void watch(base::Duration time) {
        run(
            [this] {
                for (unsigned slot = 0; slot < slots; ++slot)
                    if ((*this)[slot].running() && replica(slot).leading())
                        groups_that_led.insert(identity(slot).initial_members);
                return false;
            },
            time);
    }

    unsigned slots;
    base::Random random;
    StateDisk backup;
    std::set<std::vector<consensus::NodeId>> groups_that_led;
};

TEST_CASE("a restored replica leads when a majority has joined it, and not before") {
    Rivals group(GENERATE(3U, 5U));
    group.lose_all_disks();
    group.restore(0);
    for (unsigned slot = 0; slot <= group.slots / 2; ++slot) {
        CHECK(group.nobody_leads());
        if (slot > 0) CHECK_THAT(group.reason(0), Contains("waiting for a majority"));
        group.start(slot);
    }
    REQUIRE(group.run_until_voter(group.slots / 2));
    CHECK(group.add(0, "a").value().outcome == "2");
    CHECK_FALSE(group.identity(0).provisional);
    CHECK_FALSE(group.identity(1).provisional);
}

TEST_CASE("a restored replica needs no other in a group of one, or after recover") {
    Rivals group(GENERATE(1U, 3U));
    group.lose_all_disks();
    group.restore(0);
    if (group.slots > 1) group.recover(0);
    group.start(0);
    REQUIRE(group.run_until_leader());
    CHECK(group.add(0, "a").value().outcome == "2");
}

TEST_CASE("replicas that were all restored wait until the operator keeps one") {
    Rivals group;
    const bool same_backup = GENERATE(true, false);
    for (unsigned slot = 0; slot < 3; ++slot)
        group.restore(slot, same_backup ? 0 : slot);
    for (unsigned life = 0; life < 6; ++life) {
        group.restart(life % 3);
        CHECK(group.nobody_leads());
    }
    CHECK_THAT(group.reason(1), Contains("other data at 10.0.0.1:3211, 10.0.0.3:3211"));

    for (const unsigned slot : {0U, 2U}) {
        group.crash(slot);
        group.lose_disk(slot);
    }
    group.start(0);
    group.start(2);
    REQUIRE(group.run_until_voter(0));
    REQUIRE(group.run_until_voter(2));
    CHECK(group.add(1, "a").value().outcome == "2");
}

TEST_CASE("an empty replica does not choose between rivals") {
    Rivals group;
    for (unsigned slot = 0; slot < 3; ++slot) {
        group.restore(slot);
        group.start(slot);
    }
    for (const unsigned slot : {1U, 0U}) { // host by host
        CHECK(group.nobody_leads());
        group.crash(slot);
        group.lose_disk(slot);
        group.start(slot);
    }
    REQUIRE(group.run_until_voter(0));
    REQUIRE(group.run_until_voter(1));
    CHECK(group.identity(0).initial_members[2] == group.identity(2).node);
}

TEST_CASE("a data directory of the former group does not keep a restored one from starting") {
    Rivals group;
    if (GENERATE(false, true)) { // the directory is that of a former founder
        group.lose_all_disks();
        group.restore(2);
        group.start_all();
        REQUIRE(group.run_until_voter(0));
        REQUIRE(group.run_until_voter(1));
        for (unsigned slot = 0; slot < 3; ++slot)
            group.crash(slot);
    }
    group.restore(0, 1);
    group.lose_disk(1);
    group.start(2);
    group.start(1);
    CHECK(group.nobody_leads());
    CHECK_THAT(group.reason(1), Contains("no leader"));
    group.start(0);
    REQUIRE(group.run_until_voter(1));
    CHECK(group.add(0, "a").value().outcome == "2");
}

TEST_CASE("a restored replica that lost to another one does not win the next empty disk") {
    Rivals group;
    group.lose_all_disks();
    group.restore(0);
    group.restore(1, GENERATE(0U, 4U));
    group.start(0);
    group.start(2);
    REQUIRE(group.run_until_voter(2));
    group.start(1);
    REQUIRE(group.run_until_failed(1));
    CHECK_THAT(group.reason(1), Contains("runs with the data of another replica"));
    CHECK(group.add(0, "a"));

    group.crash(0);
    group.crash(2);
    group.lose_disk(2);
    group.restart(1);
    group.start(2);
    CHECK(group.nobody_leads());
}

TEST_CASE("an empty replica that joined the losing rival follows the one that leads") {
    Rivals group(5);
    group.lose_all_disks();
    group.restore(0);
    group.restore(1);
    group.start(1);
    group.start(2);
    CHECK(group.nobody_leads());
    group.crash(1);
    group.restart(2);
    group.isolate(2);
    for (const unsigned slot : {0U, 3U, 4U})
        group.start(slot);
    REQUIRE(group.run_until_leader());
    group.network.mend_all();
    REQUIRE(group.run_until_voter(2));
    CHECK(group.identity(2).initial_members == group.identity(0).initial_members);
}

TEST_CASE("only one restored group ever leads, whatever starts, restarts or is cut off") {
    unsigned runs_with_leader = 0;
    for (std::uint64_t seed = 1; seed <= 60; ++seed) {
        CAPTURE(seed);
        Rivals group(seed % 3 == 0 ? 5 : 3, seed);
        auto& random = group.random;
        const auto any_slot = [&] { return static_cast<unsigned>(random.below(group.slots)); };
        group.lose_all_disks();
        for (unsigned restores = 0; restores < 3; ++restores)
            group.restore(any_slot(), random.below(2));
        for (unsigned step = 0; step < 25; ++step) {
            const auto slot = any_slot();
            const auto action = random.below(6);
            if (action == 0) group.isolate(slot);
            if (action == 1) group.network.mend_all();
            if (action == 2) group.crash(slot);
            if (action > 2) group.restart(slot);
            group.watch(base::milliseconds(random.below(random.below(2) == 0 ? 10 : 1'000)));
        }
        group.network.mend_all();
        for (unsigned slot = 0; slot < group.slots; ++slot)
            group.restart(slot);
        group.watch(base::seconds(2));
        REQUIRE(group.groups_that_led.size() <= 1);
        if (!group.groups_that_led.empty()) ++runs_with_leader;
    }
    CHECK(runs_with_leader > 20);
}

TEST_CASE("a recovered replica does not lead beside another one that it can reach") {
    Rivals group;
    group.recover(0);
    group.recover(1);
    SECTION("that started long before") {
        group.start(0);
        group.watch(base::seconds(10));
        for (int life = 0; life < 3; ++life) {
            group.restart(1);
            group.watch(base::seconds(5));
        }
        CHECK(group.groups_that_led.size() == 1);
        CHECK(group.add(0, "a"));
        group.crash(0);
    }
    SECTION("that starts at the same time") {
        group.start(0);
        group.start(1);
        CHECK(group.nobody_leads());
        group.crash(0);
    }
    group.restart(1); // it remembers the rival
    CHECK(group.nobody_leads());
}

TEST_CASE("recovered replicas that led apart stop when they meet, and remember it") {
    Rivals group;
    group.recover(0);
    group.recover(1);
    group.isolate(0);
    group.start(0);
    group.start(1);
    REQUIRE(group.run([&] { return group.replica(0).leading() && group.replica(1).leading(); }));
    group.network.mend_all();
    REQUIRE(group.run([&] { return group[0].fatal && group[1].fatal; }));
    group.isolate(0);
    group.restart(0);
    group.restart(1);
    CHECK(group.nobody_leads());

    group.network.mend_all();
    group.crash(1);
    group.lose_disk(1);
    group.start(1);
    CHECK(group.run_until_voter(1));
}

} // namespace
} // namespace bookstore::test::rivals_test
