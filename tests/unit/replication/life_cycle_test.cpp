// How a group starts and replicates, how a replica stops, and what a failing disk does.
#include "support/catch_result.hpp"
#include "support/replica_group.hpp"

namespace life_cycle_test {

using namespace bookstore;
using namespace bookstore::test;
using Catch::Contains;
using replication::Phase;

namespace {

/// Runs stop() to its end and returns how long it took.
base::Duration stop(ReplicaGroup& group, unsigned slot, base::Duration timeout = base::seconds(5)) {
    const auto before = group.scheduler.now();
    bool done = false;
    boost::asio::co_spawn(group.scheduler.executor(), group.replica(slot).stop(group.in(timeout)),
                          [&done](std::exception_ptr failure) { done = !failure; });
    REQUIRE(group.run([&done] { return done; }));
    return group.scheduler.now() - before;
}

} // namespace

TEST_CASE("a group of one forms by itself, applies, and resumes from its disk") {
    ReplicaGroup group(1);
    group.start(0);
    REQUIRE(group.run_until_leader());
    const auto first = group.add(0, "a");
    REQUIRE(first);
    CHECK(first->outcome == "1");
    CHECK(group.replica(0).applied() >= first->version);
    CHECK(group.replica(0).status().phase == Phase::serving);

    group.crash(0, Crash::power_cut);
    group.start(0);
    REQUIRE(group.run_until_leader());
    const auto second = group.add(0, "a");
    REQUIRE(second);
    CHECK(second->outcome == "2");
    CHECK(second->version > first->version);
}

TEST_CASE("three replicas form a group and replicate") {
    ReplicaGroup group(3);
    group.start_all();
    REQUIRE(group.run_until_leader());
    REQUIRE(group.run_until_all_serve());
    const auto leader = *group.leader();
    const auto added = group.add(leader, "a");
    REQUIRE(added);
    for (unsigned slot = 0; slot < 3; ++slot) {
        CAPTURE(slot);
        REQUIRE(group.run_until_applied(slot, added->version));
        CHECK(group.machine(slot).value("a") == 1);
        CHECK(group.replica(slot).status().digest == group.replica(leader).status().digest);
        CHECK(group.replica(slot).status().leader_slot == leader);
    }
}

TEST_CASE("replicas are upgraded one by one; then an older program cannot take part") {
    ReplicaGroup group(3);
    group.start_all();
    REQUIRE(group.run_until_all_serve());
    const auto level = [&](unsigned slot) { return group.replica(slot).status().feature_level; };
    group.options.feature_level = 2;
    for (const unsigned slot : {0u, 1u, 2u}) {
        group.scheduler.run_for(base::seconds(1));
        CHECK(level(slot) == 1);
        group.crash(slot);
        group.start(slot);
        REQUIRE(group.run_until_all_serve());
    }
    REQUIRE(group.run([&] { return level(0) == 2 && level(1) == 2 && level(2) == 2; }));
    CHECK(group.add(*group.leader(), "a"));

    group.options.feature_level = 1;
    group.crash(2);
    CHECK_THROWS_WITH(group.start(2),
                      Contains("its group uses feature level 2, and this process supports 1"));
    group.lose_disk(2);
    group.start(2, false);
    REQUIRE(group.run([&] { return group[2].fatal.has_value(); }));
    CHECK_THAT(*group[2].fatal, Contains("feature level 2"));
    CHECK(group.replica(2).applied() == 0);
}

TEST_CASE("a new group begins at the floor") {
    ReplicaGroup group(3);
    group.options.feature_level = group.options.feature_floor = 2;
    group.start_all();
    REQUIRE(group.run([&] {
        const auto status = group.replica(0).status();
        CHECK((status.term == 0 || status.feature_level == 2));
        return status.phase == Phase::serving;
    }));
}

TEST_CASE("a group below the floor serves as soon as a majority is upgraded") {
    ReplicaGroup group(3);
    group.start_all();
    REQUIRE(group.run_until_all_serve());
    REQUIRE(group.add(*group.leader(), "old"));
    group.options.feature_level = 3;
    group.options.feature_floor = 2;
    const auto serves_at = [&](unsigned slot, std::uint64_t level) {
        const auto status = group.replica(slot).status();
        return status.phase == Phase::serving && status.feature_level == level;
    };
    group.crash(0);
    group.start(0);
    group.scheduler.run_for(base::seconds(10));
    CHECK(group.replica(0).status().phase != Phase::serving);
    CHECK_THAT(group.replica(0).status().reason, Contains("install this release on every host"));
    CHECK(serves_at(1, 1));

    group.crash(2);
    group.crash(1);
    group.start(1);
    REQUIRE(group.run([&] { return serves_at(0, 2) && serves_at(1, 2); }));
    REQUIRE(group.run([&] { return group.leader().has_value(); }));
    CHECK(group.add(*group.leader(), "new"));

    group.options.feature_level = group.options.feature_floor = 1;
    group.start(2);
    REQUIRE(group.run([&] { return group[2].fatal.has_value(); }));
    CHECK_THAT(*group[2].fatal, Contains("install the version that the other hosts run"));
    group.crash(2);
    group.options.feature_level = 3;
    group.options.feature_floor = 2;
    group.start(2);
    CHECK(group.run([&] { return serves_at(2, 3); }));
}

TEST_CASE("after a restart of the whole group, no replica reports a former feature level") {
    ReplicaGroup group(3);
    group.start_all();
    REQUIRE(group.run_until_all_serve());
    group.options.feature_level = 2;
    const auto level = [&](unsigned slot) { return group.replica(slot).status().feature_level; };
    const auto restart_reports_level_1 = [&] {
        for (const unsigned slot : {0u, 1u, 2u})
            group.crash(slot);
        group.start_all();
        bool reported = false;
        REQUIRE(group.run([&] {
            for (const unsigned slot : {0u, 1u, 2u})
                reported = reported || level(slot) == 1;
            return level(0) == 2 && level(1) == 2 && level(2) == 2;
        }));
        return reported;
    };
    CHECK(restart_reports_level_1()); // the upgrade
    CHECK_FALSE(restart_reports_level_1());
}

TEST_CASE("a leader whose log write fails stops for good") {
    ServingGroup group;
    REQUIRE(group.add(group.first, "a"));
    group[group.first].disks.log.writes_left = 0;
    const auto appended = group.propose(group.first, "a", base::seconds(30));
    group.scheduler.run_for(base::milliseconds(1));
    const auto outcome = group.wait(appended);
    CHECK(outcome.error() == base::Errc::storage_failed);

    const auto status = group.replica(group.first).status();
    CHECK(status.phase == Phase::failed);
    CHECK_THAT(status.reason, Contains("disk I/O error"));
    CHECK_FALSE(group.replica(group.first).leading());
    CHECK(group.add(group.first, "a").error() == base::Errc::not_ready);
    CHECK(group.read(group.first).error() == base::Errc::not_ready);

    // The others continue, and the failed replica writes nothing more.
    REQUIRE(group.run_until_leader(group.first));
    const auto writes = group[group.first].disks.log.writes;
    group[group.first].disks.log.writes_left.reset();
    REQUIRE(group.add(*group.leader(), "a"));
    group.scheduler.run_for(base::seconds(5));
    CHECK(group[group.first].disks.log.writes == writes);
    CHECK(group.replica(group.first).status().phase == Phase::failed);

    // After a restart on a repaired disk it is a member again.
    group.crash(group.first, Crash::power_cut);
    group.start(group.first);
    CHECK(group.run_until_serving(group.first));
    CHECK(group.replica(group.first).status().voter);
}

TEST_CASE("a follower whose log write fails does not acknowledge entries") {
    ServingGroup group;
    for (unsigned slot = 0; slot < 3; ++slot) {
        if (slot != group.first) group[slot].disks.log.writes_left = 0;
    }
    CHECK_FALSE(group.add(group.first, "a"));
    for (unsigned slot = 0; slot < 3; ++slot) {
        if (slot != group.first) CHECK(group.replica(slot).status().phase == Phase::failed);
    }
    CHECK_FALSE(group.leader());
}

TEST_CASE("a failed write to the state is final, too") {
    ServingGroup group;
    REQUIRE(group.run_until_stored());
    group[group.first].disks.state.broken = true;
    REQUIRE(group.add(group.first, "a")); // the log of a majority has it
    REQUIRE(group.run([&] { return group.replica(group.first).status().phase == Phase::failed; }));
    CHECK_THAT(group.replica(group.first).status().reason, Contains("state.db"));
    REQUIRE(group.run_until_leader(group.first));
    CHECK(group.add(*group.leader(), "a")->outcome == "2");
}

TEST_CASE("after a failed write only a group's only replica ends its process") {
    const unsigned count = GENERATE(1u, 3u);
    const bool in_log = GENERATE(true, false);
    ServingGroup group(count);
    if (in_log) group[group.first].disks.log.writes_left = 0;
    group[group.first].disks.state.broken = !in_log;
    CHECK(group.add(group.first, "a").has_error() == in_log);
    REQUIRE(group.run([&] { return group.replica(group.first).status().phase == Phase::failed; }));
    CHECK(group[group.first].fatal.has_value() == (count == 1));
}

TEST_CASE("a leader whose log finds the disk full continues when there is room") {
    const unsigned count = GENERATE(1u, 3u);
    ServingGroup group(count);
    group[group.first].disks.log.full = true;
    CHECK_FALSE(group.add(group.first, "a"));
    if (count > 1) REQUIRE(group.run_until_leader(group.first));
    group[group.first].disks.log.full = false;
    REQUIRE(group.run_until_all_serve());
    CHECK(group.add(*group.leader(), "a").value().outcome == "2");
}

TEST_CASE("a follower's slow disk does not hold up the others") {
    ServingGroup group;
    group[(group.first + 1) % 3].process->log_worker.set_latency(base::seconds(5));
    const auto before = group.scheduler.now();
    REQUIRE(group.add(group.first, "a"));
    CHECK(group.scheduler.now() - before < base::milliseconds(20));
}

TEST_CASE("a leader whose disk is stuck does not stay the leader") {
    ServingGroup group;
    group[group.first].process->log_worker.set_latency(base::seconds(3'600));
    const auto stuck = group.propose(group.first, "a", base::seconds(30));
    REQUIRE(group.run_until_leader(group.first));
    CHECK(group.add(*group.leader(), "a"));
    CHECK(base::outcome_is_unknown(group.wait(stuck).error()));
}

TEST_CASE("a leader that stops transfers leadership at once") {
    ServingGroup group(3);
    const auto waiting = group.propose(group.first, "a");
    group.scheduler.run_for(base::Duration::zero());
    const auto before = group.scheduler.now();
    bool done = false;
    boost::asio::co_spawn(group.scheduler.executor(),
                          group.replica(group.first).stop(group.in(base::seconds(5))),
                          [&done](std::exception_ptr) { done = true; });
    REQUIRE(group.run_until_leader(group.first));
    CHECK(group.scheduler.now() - before <= base::milliseconds(50));
    CHECK(group.wait(waiting)); // queued commands are completed
    REQUIRE(group.run([&done] { return done; }));
    CHECK(group.replica(group.first).status().phase == Phase::stopped);
    CHECK(group.add(group.first, "a").error() == base::Errc::stopping);
    CHECK(group.add(*group.leader(), "a")->outcome == "2");
}

TEST_CASE("a leader reports the time of its takeover from the moment it is elected") {
    ServingGroup group(3);
    group.crash(group.first);
    unsigned elected = group.first;
    REQUIRE(group.run([&] {
        for (elected = 0; elected < 3; ++elected) {
            if (elected != group.first && group.replica(elected).status().role == consensus::Role::leader)
                return true;
        }
        return false;
    }));
    REQUIRE_FALSE(group.replica(elected).leading());
    const auto so_far = group.replica(elected).status().takeover;
    REQUIRE(so_far);
    CHECK(*so_far >= group.options.election_timeout);

    REQUIRE(group.run_until_leader());
    const auto whole = group.replica(elected).status().takeover;
    CHECK(whole > so_far);
    group.scheduler.run_for(base::seconds(1));
    CHECK(group.replica(elected).status().takeover == whole);
}

TEST_CASE("a group of one stops without waiting for anybody, and its state is durable") {
    ServingGroup group(1);
    REQUIRE(group.add(0, "a"));
    CHECK(stop(group, 0) < base::milliseconds(100));
    CHECK(group[0].disks.state.synced.position.index == group.replica(0).applied());
    group.crash(0, Crash::power_cut);
    group.start(0);
    CHECK(group.machine(0).value("a") == 1); // before any log is replayed
}

TEST_CASE("a leader without followers stops within its deadline") {
    ServingGroup group(3);
    group.isolate(group.first);
    CHECK(stop(group, group.first, base::seconds(2)) <= base::seconds(2));
    CHECK(group.replica(group.first).status().phase == Phase::stopped);
}

TEST_CASE("a stuck disk does not delay a stop beyond its deadline") {
    ServingGroup group(1);
    group[0].process->state_worker.set_latency(base::seconds(60));
    const auto added = group.propose(0, "a");
    group.scheduler.run_for(base::milliseconds(10));
    CHECK(stop(group, 0, base::seconds(2)) <= base::seconds(2));
}

TEST_CASE("a stuck disk does not delay a read of stored rows beyond its deadline") {
    ServingGroup group(1);
    REQUIRE(group.add(0, "a"));
    REQUIRE(group.run_until_stored());
    const auto read = [&group] {
        const auto before = group.scheduler.now();
        const auto rows = begin(group.scheduler,
                                group.replica(0).read_stored({1, 0, 10}, group.in(base::milliseconds(500))));
        REQUIRE(group.run([&rows] { return rows->has_value(); }));
        CHECK(group.scheduler.now() - before <= base::milliseconds(500));
        return **rows;
    };
    CHECK(read().has_value());
    group[0].process->state_worker.set_latency(base::seconds(60));
    CHECK(read().error() == base::Errc::timed_out);
}

TEST_CASE("a replica in quarantine stops at once") {
    ServingGroup group(3);
    const auto other = (group.first + 1) % 3;
    REQUIRE(group.add(group.first, "a"));
    group.scheduler.run_for(base::milliseconds(200));
    group[other].process->machine.load(0, {"a", std::int64_t{1'000}});
    REQUIRE(group.add(group.first, "a"));
    REQUIRE(group.run([&] { return group.replica(other).status().phase == Phase::resyncing; }));
    group.isolate(other); // so that it cannot be repaired before it stops
    CHECK(stop(group, other, base::seconds(5)) < base::milliseconds(100));
}

TEST_CASE("a replica that never formed a group stops") {
    ReplicaGroup group(3);
    group.start(0);
    bool done = false;
    boost::asio::co_spawn(group.scheduler.executor(), group.replica(0).stop(group.in(base::seconds(1))),
                          [&done](std::exception_ptr) { done = true; });
    CHECK(group.run([&done] { return done; }, base::seconds(1)));
}

TEST_CASE("the tie-breaker leads only until another replica can") {
    ReplicaGroup group(3);
    group.options.members[2].tie_breaker = true;
    group.start_all();
    REQUIRE(group.run_until_all_serve());
    REQUIRE(group.run([&] { return group.leader() && *group.leader() != 2; }));
    group.scheduler.run_for(base::seconds(10));
    const auto leader = *group.leader();
    CHECK(leader != 2);
    // It votes for the last other replica.
    group.crash(leader);
    REQUIRE(group.run([&] { return group.leader() == 1 - leader; }));
    CHECK(group.add(1 - leader, "a"));
}

TEST_CASE("a leader that stops does not transfer leadership to the tie-breaker") {
    ReplicaGroup group(3);
    group.options.members[2].tie_breaker = true;
    group.start_all();
    REQUIRE(group.run_until_all_serve());
    REQUIRE(group.run([&] { return group.leader() && *group.leader() != 2; }));
    const auto leader = *group.leader();
    const auto term = group.replica(leader).status().term;
    group.network.cut(group.endpoint(leader),
                      group.endpoint(1 - leader)); // the tie-breaker is ahead for a moment
    const auto waiting = group.propose(leader, "a");
    group.scheduler.run_for(base::milliseconds(20));
    group.network.mend_all();
    boost::asio::co_spawn(group.scheduler.executor(), group.replica(leader).stop(group.in(base::seconds(5))),
                          boost::asio::detached);
    REQUIRE(group.run_until_leader(leader));
    CHECK(group.leader() == 1 - leader);
    CHECK(group.replica(1 - leader).status().term == term + 1); // nobody led in between
}

TEST_CASE("a stopping replica does not take over leadership") {
    ServingGroup group(3);
    const auto other = (group.first + 1) % 3;
    const auto third = (group.first + 2) % 3;
    group[other].process->state_worker.set_latency(base::seconds(2)); // delays its stop
    boost::asio::co_spawn(group.scheduler.executor(), group.replica(other).stop(group.in(base::seconds(5))),
                          boost::asio::detached);
    group.isolate(third); // so that it is the only candidate
    group.scheduler.run_for(base::milliseconds(10));
    boost::asio::co_spawn(group.scheduler.executor(),
                          group.replica(group.first).stop(group.in(base::seconds(5))), boost::asio::detached);
    group.scheduler.run_for(base::milliseconds(200));
    CHECK(group.replica(other).status().role == consensus::Role::follower);
}

} // namespace life_cycle_test
