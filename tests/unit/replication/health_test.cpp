// When a replica is ready, and when a leader steps down because of its disk.
#include "raft/replication/health.hpp"
#include "support/catch_result.hpp"
#include "support/replica_group.hpp"

namespace health_test {

using namespace bookstore;
using namespace bookstore::test;
using base::milliseconds;
using Catch::Contains;
using replication::Phase;

TEST_CASE("a follower is ready when it has what its leader had committed at first contact") {
    const base::Duration timeout = base::milliseconds(600);
    replication::Readiness readiness(timeout);
    auto now = base::TimePoint{base::seconds(100)};
    CHECK(readiness.not_ready_reason(0, now) == "no leader");
    readiness.heard(consensus::NodeId{1}, consensus::Term{1}, 50, now);
    CHECK(readiness.not_ready_reason(20, now) == "catching up: 20 of 50");
    readiness.heard(consensus::NodeId{1}, consensus::Term{1}, 90,
                    now); // later commits do not change the target
    CHECK_FALSE(readiness.not_ready_reason(50, now));
    CHECK_FALSE(readiness.not_ready_reason(50, now + timeout));

    now += timeout + base::milliseconds(1);
    CHECK(readiness.not_ready_reason(50, now) == "no leader");
    readiness.heard(consensus::NodeId{1}, consensus::Term{1}, 120, now); // a new first contact
    CHECK(readiness.not_ready_reason(50, now) == "catching up: 50 of 120");
    readiness.heard(consensus::NodeId{2}, consensus::Term{2}, 130, now); // another leader
    CHECK(readiness.not_ready_reason(120, now) == "catching up: 120 of 130");

    readiness.lead(consensus::NodeId{3}, consensus::Term{3}, 131);
    CHECK_FALSE(readiness.not_ready_reason(131, now + base::seconds(100)));
    readiness.lost();
    CHECK(readiness.not_ready_reason(131, now) == "no leader");
    readiness.lost("the disk is full");
    CHECK(readiness.not_ready_reason(131, now) == "the disk is full");
}

TEST_CASE("a follower that hears its leader is ready only while it keeps up") {
    ServingGroup group;
    const unsigned follower = (group.first + 1) % 3;
    for (int i = 0; i < 1'000; ++i) {
        REQUIRE(group.add(group.first, "a"));
        group.scheduler.run_for(milliseconds(5));
        REQUIRE(group.replica(follower).phase() == Phase::serving);
    }
    group.network.mute(group.endpoint(follower));
    for (int i = 0; i < 100; ++i)
        REQUIRE(group.add(group.first, "a"));
    group.scheduler.run_for(base::seconds(5));
    CHECK_THAT(group.replica(follower).status().reason, Contains("catching up"));
    CHECK_FALSE(group.run_until_serving(follower));
    group.network.mute({});
    REQUIRE(group.run_until_serving(follower));
    CHECK(group.machine(follower).value("a") == group.machine(group.first).value("a"));
}

TEST_CASE("replicas without their files confirm nothing, and end only if the group continues") {
    const unsigned count = GENERATE(1u, 3u, 5u);
    const unsigned removed = GENERATE_COPY(range(1u, count + 1));
    CAPTURE(count, removed);
    ServingGroup group(count);
    REQUIRE(group.add(group.first, "a"));
    for (unsigned i = 0; i < removed; ++i) {
        group[(group.first + i) % count].disks.log.removed = true;
        group.scheduler.run_for(milliseconds(700));
    }
    group.scheduler.run_for(base::seconds(1));
    CHECK_FALSE(group.add(group.first, "a"));
    group.scheduler.run_for(base::seconds(60));
    const bool continues = 2 * removed < count;
    CHECK(group.leader().has_value() == continues);
    for (unsigned i = 0; i < count; ++i) {
        const unsigned slot = (group.first + i) % count;
        CHECK((group.replica(slot).phase() == Phase::failed) == (i < removed));
        CHECK(group[slot].fatal.has_value() == (i < removed && continues));
    }
}

TEST_CASE("leaders that hand over give every replica a turn") {
    ServingGroup group(5);
    group.scheduler.run_for(base::seconds(1)); // until all have answered the leader
    for (unsigned i = 0; i < 5; ++i) {
        const unsigned slot = (group.first + i) % 5, next = (slot + 1) % 5;
        CHECK_FALSE(group.replica(next).hand_over());
        REQUIRE(group.replica(slot).hand_over());
        group.scheduler.run_for(base::seconds(1));
        REQUIRE(group.leader() == next);
    }
    CHECK_FALSE(ServingGroup(1).replica(0).hand_over());
}

namespace {

struct Disks : ServingGroup {
    Disks() { REQUIRE(add(first, "a")); }
    void slow_down(unsigned slot, milliseconds write) {
        (*this)[slot].process->log_worker.set_latency(write);
    }
    bool slow(unsigned slot) { return !replica(slot).status().slowness.empty(); }
    unsigned after_first(unsigned steps) const {
        return (first + steps) % static_cast<unsigned>(options.members.size());
    }
    /// Proposes commands to the leader all the time.
    void load(base::Duration time) {
        const auto end = scheduler.now() + time;
        while (scheduler.now() < end) {
            if (const auto now = leader(); now && !pending(*now)) under_way[*now] = propose(*now, "a");
            scheduler.run_for(milliseconds(10));
            if (leader() && leader() != last_seen) {
                last_seen = leader();
                ++leaders;
            }
        }
    }
    bool pending(unsigned slot) {
        const auto found = under_way.find(slot);
        return found != under_way.end() && !found->second->has_value();
    }

    std::map<unsigned, std::shared_ptr<std::optional<Outcome>>> under_way;
    std::optional<unsigned> last_seen;
    int leaders = 0; ///< changes seen by load()
};

} // namespace

TEST_CASE("a leader with a slow disk transfers leadership to a replica with a fast one") {
    Disks group;
    group.slow_down(group.first, milliseconds(200));
    group.load(base::seconds(5));
    REQUIRE(group.leader());
    const auto next = *group.leader();
    CHECK(next != group.first);
    CHECK(group.slow(group.first));
    CHECK_THAT(group.replica(group.first).status().slowness, Contains("a write to the log takes"));
    CHECK(group.replica(group.first).status().phase == Phase::serving);
    CHECK_THAT(group[group.first].process->metrics.expose(),
               Contains("bookstored_log_slow{group=\"counters\"} 1"));
    group.load(base::seconds(60));
    CHECK(group.leader() == next); // and it stays
    group.slow_down(group.first, milliseconds(2));
    group.load(base::seconds(2));
    CHECK_FALSE(group.slow(group.first));
    CHECK(group.leader() == next); // there is no reason to transfer it back
}

TEST_CASE("a leader whose disk is stuck transfers leadership within two election time-outs") {
    Disks group;
    group.slow_down(group.first, base::seconds(30));
    const auto hung = group.propose(group.first, "a");
    const auto before = group.scheduler.now();
    REQUIRE(group.run_until_leader(group.first));
    CHECK(group.scheduler.now() - before < 2 * group.options.election_timeout);
    CHECK(group.add(*group.leader(), "b"));
}

TEST_CASE("leadership is not transferred to a replica with a slow disk") {
    Disks group;
    const auto slow = group.after_first(1);
    const auto fast = group.after_first(2);
    group.slow_down(slow, milliseconds(200));
    group.load(base::seconds(5));
    CHECK(group.slow(slow));
    CHECK(group.leader() == group.first); // a slow follower does not matter
    group.slow_down(group.first, milliseconds(200));
    group.load(base::seconds(5));
    CHECK(group.leader() == fast);
}

TEST_CASE("a follower whose disk is stuck is not ready until it has caught up") {
    Disks group;
    const auto hung = group.after_first(1);
    group.slow_down(hung, base::seconds(5));
    REQUIRE(group.add(group.first, "a"));
    REQUIRE(group.run([&] { return group.replica(hung).status().phase == Phase::resyncing; }));
    CHECK_THAT(group.replica(hung).status().reason, Contains("its disk is slow"));
    group.slow_down(hung, milliseconds(2));
    REQUIRE(group.run_until_serving(hung));
    CHECK(group.machine(hung).value("a") == 2);
}

TEST_CASE("leadership stays where it is if all disks are slow") {
    Disks group;
    for (unsigned slot = 0; slot < 3; ++slot)
        group.slow_down(slot, milliseconds(200));
    group.load(base::seconds(5)); // one transfer may happen before all reports arrive
    const auto before = group.leaders;
    group.load(base::seconds(60));
    CHECK(group.leaders == before);
    CHECK(group.add(*group.leader(), "b"));
}

namespace {

constexpr std::uint64_t mebibyte = 1u << 20;

struct Filling : ServingGroup {
    explicit Filling(unsigned count = 3) : ServingGroup(count) { REQUIRE(add(first, "a")); }
    void leave(unsigned slot, std::uint64_t free_mb) {
        (*this)[slot].disks.space.free_bytes = free_mb * mebibyte;
    }
    void leave_all(std::uint64_t free_mb) {
        for (unsigned slot = 0; slot < options.members.size(); ++slot)
            leave(slot, free_mb);
    }
    bool is_short(unsigned slot) { return !replica(slot).status().shortage.empty(); }
    bool run_until_short(unsigned slot) {
        return run([this, slot] { return is_short(slot); });
    }
    unsigned after_first(unsigned steps) const {
        return (first + steps) % static_cast<unsigned>(options.members.size());
    }
};

} // namespace

TEST_CASE("a leader with a full disk transfers leadership to a replica with space") {
    Filling group;
    group.leave(group.first, 40);
    // Until the transfer the leader answers not_leader, because another replica has space.
    REQUIRE(group.run([&] {
        const auto outcome =
            group.leader() == group.first ? group.add(group.first, "b") : base::Errc::not_leader;
        CHECK((outcome || outcome.error() == base::Errc::not_leader ||
               base::outcome_is_unknown(outcome.error())));
        return group.leader().has_value() && group.leader() != group.first;
    }));
    const auto next = *group.leader();
    CHECK(group.add(next, "a")->outcome == "2");
    // The former leader follows and serves.
    REQUIRE(group.run_until_short(group.first));
    CHECK_THAT(group.replica(group.first).status().shortage, Contains("MiB"));
    REQUIRE(group.run_until_serving(group.first));
    CHECK(group.run_until_applied(group.first, group.replica(next).applied()));
}

TEST_CASE("a leader with a full disk tries the others in turn") {
    Filling group;
    group.leave_all(40);
    group.leave(group.after_first(2), 1'000);
    REQUIRE(group.run([&] { return group.leader() == group.after_first(2); }));
    CHECK(group.add(group.after_first(2), "a"));
}

TEST_CASE("if all disks are full writes are refused, reads continue, and the group recovers by itself") {
    Filling group;
    group.leave_all(40);
    for (unsigned slot = 0; slot < 3; ++slot)
        REQUIRE(group.run_until_short(slot));
    group.scheduler.run_for(base::seconds(1)); // nobody took over
    const auto before = group.scheduler.now();
    CHECK(group.add(group.first, "a").error() == base::Errc::overloaded);
    CHECK(group.add_anywhere(group.after_first(1), "a").error() == base::Errc::overloaded);
    CHECK(group.scheduler.now() - before < base::milliseconds(100));
    CHECK(group.read(group.first));
    CHECK(group.read(group.after_first(1)));
    CHECK(group.replica(group.first).status().phase == Phase::serving);
    group.scheduler.run_for(base::seconds(30));
    CHECK(group.leader() == group.first); // a replica without space does not take over

    group.leave_all(70); // above the reserve, but not by a quarter
    group.scheduler.run_for(base::seconds(3));
    CHECK(group.add(group.first, "a").error() == base::Errc::overloaded);
    group.leave_all(100);
    REQUIRE(group.run([&] { return !group.is_short(group.first); }));
    CHECK(group.add(group.first, "a")->outcome == "2"); // refused commands had no effect
}

TEST_CASE("a follower with an exhausted disk writes nothing and catches up later") {
    Filling group;
    const auto full = group.after_first(1);
    group.leave(full, 10);
    REQUIRE(group.run_until_short(full));
    const auto held = group.replica(full).applied();
    std::uint64_t last = 0;
    for (int i = 0; i < 50; ++i) {
        const auto added = group.add(group.first, "a");
        REQUIRE(added);
        last = added->version;
    }
    group.scheduler.run_for(base::seconds(2));
    CHECK(group.replica(full).applied() == held);
    CHECK(group.replica(full).status().phase == Phase::resyncing);
    CHECK_THAT(group.replica(full).status().reason, Contains("the disk is nearly full"));
    CHECK(group.leader() == group.first);

    group.leave(full, 1'000);
    REQUIRE(group.run_until_applied(full, last));
    REQUIRE(group.run_until_serving(full));
    CHECK(group.machine(full).value("a") == 51);
}

TEST_CASE("a replica on a full disk serves and follows while its log has preallocated space") {
    Filling group;
    const auto full = group.after_first(1);
    REQUIRE(group.run_until_stored());
    group.crash(full);
    group.leave(full, 0);
    group[full].disks.log.preallocated_bytes = 6 * mebibyte;
    const auto stored = group[full].disks.state.written.position.index;
    REQUIRE(group.add(group.first, "a"));
    group.start(full);
    REQUIRE(group.run_until_serving(full));
    CHECK_THAT(group.replica(full).status().shortage, Contains("the disk is nearly full: 0 MiB are left"));
    CHECK(group.read(full));
    CHECK(group.machine(full).value("a") == 2);

    const std::string large(mebibyte / 2, 'x');
    std::uint64_t last = 0;
    for (int i = 0; i < 20; ++i)
        last = group.add(group.first, large)->version;
    group.scheduler.run_for(base::seconds(10));
    CHECK(group.replica(full).status().phase == Phase::resyncing);
    CHECK(group.replica(full).applied() > stored + 5);
    CHECK(group[full].disks.log.preallocated_bytes >= mebibyte / 2); // for votes
    CHECK(group[full].disks.state.written.position.index == stored);

    group.leave(full, 1'000);
    REQUIRE(group.run_until_applied(full, last));
    REQUIRE(group.run_until_stored());
}

TEST_CASE("a follower with little space accepts what the leader has accepted") {
    Filling group;
    const auto low = group.after_first(1);
    group.leave(low, 40);
    REQUIRE(group.run_until_short(low));
    const auto added = group.add(group.first, "a");
    REQUIRE(added);
    CHECK(group.run_until_applied(low, added->version));
    CHECK(group.replica(low).status().phase == Phase::serving);
}

TEST_CASE("the reserve is at most a twentieth of the disk") {
    Filling group(1);
    group[0].disks.space = {30 * mebibyte, 200 * mebibyte};
    group.scheduler.run_for(base::seconds(3));
    CHECK(group.add(0, "a"));
    group[0].disks.space.free_bytes = 9 * mebibyte;
    REQUIRE(group.run_until_short(0));
    CHECK(group.add(0, "a").error() == base::Errc::overloaded);
}

} // namespace health_test
