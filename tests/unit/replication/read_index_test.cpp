// Linearizable reads.
#include "raft/replication/async.hpp"
#include "support/catch_result.hpp"
#include "support/replica_group.hpp"

namespace read_index_test {

using namespace bookstore;
using namespace bookstore::test;
using replication::Phase;

TEST_CASE("a read barrier covers everything acknowledged before it, on every replica") {
    ServingGroup group;
    for (unsigned round = 1; round <= 10; ++round) {
        const auto added = group.add(group.first, "a");
        REQUIRE(added);
        for (unsigned slot = 0; slot < 3; ++slot) {
            const auto version = group.read(slot);
            REQUIRE(version);
            CHECK(*version >= added->version);
            CHECK(group.machine(slot).value("a") == round);
        }
    }
}

TEST_CASE("a follower's readers do not wait for the next heartbeat or entry") {
    ServingGroup group;
    const auto follower = (group.first + 1) % 3;
    group.scheduler.run_for(base::seconds(1));
    const auto soon = base::milliseconds(10); // a heartbeat comes every 50
    for (unsigned round = 0; round < 20; ++round) {
        const auto added = group.add(group.first, "a");
        REQUIRE(added);
        const auto wait = [&] {
            return group.replica(follower).wait_applied(added->version, group.in(soon));
        };
        const auto version =
            round % 2 == 0 ? group.read(follower, soon) : group.wait(begin(group.scheduler, wait()));
        REQUIRE(version);
        CHECK(*version >= added->version);
        group.scheduler.run_for(base::milliseconds(137)); // the last request for commit updates has expired
    }
}

TEST_CASE("concurrent readers share a round") {
    ServingGroup group;
    const auto follower = (group.first + 1) % 3;
    group.scheduler.run_for(base::seconds(1));
    const auto before = group.network.sent();
    std::vector<std::shared_ptr<std::optional<ReplicaGroup::Version>>> reads;
    for (unsigned i = 0; i < 100; ++i)
        reads.push_back(
            begin(group.scheduler, group.replica(follower).read_barrier(group.in(base::seconds(1)))));
    group.scheduler.run_for(base::Duration::zero());
    for (const auto& read : reads)
        REQUIRE(group.wait(read));
    CHECK(group.network.sent() - before < 20);
}

TEST_CASE("an isolated leader answers no read") {
    ServingGroup group;
    REQUIRE(group.add(group.first, "a"));
    group.isolate(group.first);
    REQUIRE(group.run_until_leader(group.first));
    REQUIRE(group.add(*group.leader(group.first), "a"));
    CHECK_FALSE(group.read(group.first, base::milliseconds(500)));
    // The lease ends before the next leader can write.
    CHECK(group.replica(group.first).lease_until() < group.scheduler.now());
}

TEST_CASE("an isolated follower answers no read until the partition heals") {
    ServingGroup group;
    const auto follower = (group.first + 1) % 3;
    group.isolate(follower);
    const auto added = group.add(group.first, "a");
    REQUIRE(added);
    CHECK_FALSE(group.read(follower, base::milliseconds(300)));
    group.scheduler.run_for(base::seconds(2));
    CHECK(group.replica(follower).status().phase == Phase::resyncing);
    CHECK(group.replica(follower).status().reason == "no leader");

    group.network.mend_all();
    REQUIRE(group.run_until_serving(follower));
    const auto version = group.read(follower);
    REQUIRE(version);
    CHECK(*version >= added->version);
    CHECK(group.leader() == group.first); // pre-votes do not depose a leader
}

TEST_CASE("waiting for a version ends when it is applied, or with the deadline") {
    ServingGroup group;
    const auto follower = (group.first + 1) % 3;
    group.scheduler.run_for(base::seconds(1));
    const auto next = group.replica(follower).applied() + 1;
    const auto waiting =
        begin(group.scheduler, group.replica(follower).wait_applied(next, group.in(base::seconds(5))));
    const auto in_vain =
        begin(group.scheduler, group.replica(follower).wait_applied(next + 100, group.in(base::seconds(1))));
    group.scheduler.run_for(base::milliseconds(500));
    CHECK_FALSE(waiting->has_value());
    REQUIRE(group.add(group.first, "a"));
    const auto reached = group.wait(waiting);
    REQUIRE(reached);
    CHECK(*reached >= next);
    CHECK(group.wait(in_vain).error() == base::Errc::timed_out);
}

TEST_CASE("only the leader has a lease") {
    ServingGroup group;
    group.scheduler.run_for(base::seconds(1));
    CHECK(group.replica(group.first).lease_until() > group.scheduler.now());
    CHECK(group.replica((group.first + 1) % 3).lease_until() == base::TimePoint{});
}

TEST_CASE("timers expire in order, once, unless removed") {
    VirtualScheduler scheduler;
    replication::TimerQueue timers(scheduler);
    std::string expired;
    const auto in = [&](int ms) { return scheduler.now() + base::milliseconds(ms); };
    timers.add(in(30), [&] { expired += 'c'; });
    const auto b = timers.add(in(20), [&] { expired += 'b'; });
    timers.add(in(10), [&] {
        expired += 'a';
        timers.add(scheduler.now(), [&] { expired += '!'; });
    });
    timers.remove(b);
    CHECK(expired.empty());
    scheduler.run_for(base::milliseconds(15));
    CHECK(expired == "a!");
    scheduler.run_for(base::milliseconds(100));
    CHECK(expired == "a!c");
}

} // namespace read_index_test
