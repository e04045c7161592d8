// Damage that is found by reading the disk back, and its repair.
#include <set>

#include "raft/replication/disk_monitor.hpp"
#include "support/catch_result.hpp"
#include "support/replica_group.hpp"

namespace scrub_test {

using namespace bookstore;
using namespace bookstore::test;
using Catch::Contains;
using replication::Phase;
using storage::ScrubProgress;

namespace {

struct ScrubbedStore {
    explicit ScrubbedStore(replication::Scrubber::Options options, std::uint64_t seed = 1)
        : random(seed),
          scrubber("test", "state", options, worker, scheduler, random, metrics,
                   {[this](std::size_t bytes) { return read(bytes); }, [this] { return busy; }}) {
        scrubber.start();
    }
    ScrubProgress read(std::size_t bytes) {
        ++pieces;
        if (!damage.empty()) throw storage::CorruptionError(damage);
        if (unreadable) throw std::runtime_error("state.db: no such file");
        at += bytes;
        if (at < store_bytes) return {bytes, false};
        at = 0;
        ++verified;
        return {bytes, true};
    }

    VirtualScheduler scheduler;
    VirtualWorker worker{scheduler, base::milliseconds(3)};
    base::Random random;
    base::Metrics metrics;
    std::size_t store_bytes = 10u << 20;
    std::size_t at = 0;
    int pieces = 0;
    int verified = 0;
    bool busy = false;
    bool unreadable = false;
    std::string damage;
    replication::Scrubber scrubber;
};

struct Resting : ServingGroup {
    explicit Resting(unsigned count = 3)
        : ServingGroup(count, [](replication::ReplicaOptions& o) { o.scrub_every = base::seconds(5); }) {
        other = (first + 1) % count;
        for (int i = 0; i < 10; ++i)
            REQUIRE(add(first, "a"));
        REQUIRE(run_until_stored());
    }
    void damage_state(unsigned slot) {
        (*this)[slot].disks.state.written.rows.at({0, "a"}).at(1) = std::int64_t{1'000};
    }
    void damage_log(unsigned slot) { (*this)[slot].disks.log.damage = "step 7 is not what was written"; }
    bool stored_right(unsigned slot) {
        return (*this)[slot].disks.state.written.rows.at({0, "a"}).at(1) == base::Value(std::int64_t{10});
    }
    bool goes_offline(unsigned slot, base::Duration within = base::seconds(40)) {
        return run([this, slot] { return (*this)[slot].fatal.has_value(); }, within);
    }

    bool is_replaced(unsigned slot) {
        return replica(slot).status().reason.find("damaged on its disk") != std::string::npos;
    }

    unsigned other = 0;
};

} // namespace

TEST_CASE("scrubbing respects its speed and its interval") {
    ScrubbedStore store({1u << 20, base::seconds(3'600)});
    REQUIRE(store.scheduler.run_until([&] { return store.pieces > 0; }, base::seconds(3'660)));
    store.scheduler.run_for(base::seconds(8));
    CHECK(store.pieces > 20);
    CHECK(store.verified == 0); // 10 MiB at 1 MiB a second
    store.scheduler.run_for(base::seconds(6));
    CHECK(store.verified == 1);
    const auto pieces = store.pieces;
    CHECK(pieces <= 41); // of 256 KiB at most
    store.scheduler.run_for(base::seconds(3'500));
    CHECK(store.pieces == pieces);
    store.scheduler.run_for(base::seconds(200));
    CHECK(store.verified == 2);
    CHECK_THAT(store.metrics.expose(),
               Contains("bookstored_scrub_bytes_total{group=\"test\",part=\"state\"}"));
}

TEST_CASE("the first pass starts at a random time") {
    std::set<int> minutes;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        ScrubbedStore store({1u << 20, base::seconds(3'600)}, seed);
        store.scheduler.run_for(base::seconds(59));
        REQUIRE(store.pieces == 0);
        int minute = 0;
        for (; store.pieces == 0 && minute <= 61; ++minute)
            store.scheduler.run_for(base::seconds(60));
        CHECK(minute <= 61);
        minutes.insert(minute);
    }
    CHECK(minutes.size() > 10);
    CHECK(*minutes.begin() < 20);
    CHECK(*minutes.rbegin() > 40);
}

TEST_CASE("scrubbing can be switched off") {
    ScrubbedStore store({0, base::seconds(1)});
    store.scheduler.run_for(base::seconds(3'600));
    CHECK(store.pieces == 0);
}

TEST_CASE("damage is reported until a pass finds none; a read error is not damage") {
    ScrubbedStore store({1u << 20, base::seconds(100)});
    store.damage = "page 7";
    REQUIRE(store.scheduler.run_until([&] { return store.pieces == 2; }, base::seconds(300)));
    store.scheduler.run_for(base::seconds(1));
    CHECK(store.scrubber.damage() == "page 7");
    CHECK_THAT(store.metrics.expose(), Contains("bookstored_scrub_damaged{group=\"test\",part=\"state\"} 1"));
    store.damage.clear();
    store.unreadable = true;
    store.scheduler.run_for(base::seconds(100));
    store.unreadable = false;
    store.scheduler.run_for(base::seconds(200));
    CHECK(store.scrubber.damage().empty());
    CHECK(store.verified >= 1);
    CHECK_THAT(store.metrics.expose(), Contains("bookstored_scrub_damaged{group=\"test\",part=\"state\"} 0"));
}

TEST_CASE("a store that is being replaced is scrubbed afterwards") {
    ScrubbedStore store({1u << 20, base::seconds(10)});
    store.busy = true;
    store.scheduler.run_for(base::seconds(100));
    CHECK(store.pieces == 0);
    store.busy = false;
    store.scheduler.run_for(base::seconds(11));
    CHECK(store.verified == 1);
}

TEST_CASE("a state with damage at rest is replaced with a snapshot") {
    Resting group;
    const auto slot = GENERATE(0u, 1u, 2u); // one of them leads
    group.damage_state(slot);
    REQUIRE(group.run([&] { return group.is_replaced(slot); }, base::seconds(40)));
    CHECK(group.replica(slot).status().phase == Phase::resyncing);
    REQUIRE(group.run_until_serving(slot));
    CHECK(group.stored_right(slot));
    CHECK(group.machine(slot).value("a") == 10);
    CHECK(group.replica(slot).status().voter);
}

TEST_CASE("the status shows when scrubbing last found no damage") {
    Resting group;
    CHECK_FALSE(group.replica(0).status().state_verified);
    CHECK_FALSE(group.replica(0).status().log_verified);
    const auto began = group.scheduler.wall_now();
    REQUIRE(group.run([&] {
        const auto status = group.replica(0).status();
        return status.state_verified >= began && status.log_verified >= began;
    }));
}

TEST_CASE("a group of one with a damaged state continues from memory") {
    Resting group(1);
    group.damage_state(0);
    REQUIRE(group.run([&] { return !group.replica(0).status().damage.empty(); }));
    CHECK_THAT(group.replica(0).status().damage, Contains("no other replica"));
    CHECK(group.replica(0).status().phase == Phase::serving);
    CHECK(group.add(0, "a")->outcome == "11"); // this rewrites the damaged row
    CHECK(group.run([&] { return group.replica(0).status().damage.empty(); }));
}

TEST_CASE("a replica with a damaged log stops, and rejoins after its restart") {
    Resting group;
    const auto slot = GENERATE(0u, 1u, 2u);
    group.damage_log(slot);
    REQUIRE(group.goes_offline(slot));
    CHECK_THAT(*group[slot].fatal, Contains("step 7"));
    REQUIRE(group.run_until_leader(slot));
    group.crash(slot);
    group.start(slot);
    CHECK(group.replica(slot).status().phase == Phase::joining);
    REQUIRE(group.run_until_serving(slot));
    REQUIRE(group.run([&] { return group.replica(slot).status().voter; }));
    CHECK(group.machine(slot).value("a") == 10);
}

TEST_CASE("a replica with a damaged log continues while the majority needs it") {
    Resting group;
    const auto third = (group.first + 2) % 3;
    group.crash(third);
    group.damage_log(group.other);
    CHECK_FALSE(group.goes_offline(group.other, base::seconds(60)));
    CHECK_THAT(group.replica(group.other).status().damage, Contains("step 7"));
    CHECK(group.add(*group.leader(), "a"));
    group.start(third);
    CHECK(group.goes_offline(group.other));
    CHECK(group.run_until_leader(group.other));
}

TEST_CASE("two damaged logs are repaired one after the other") {
    Resting group;
    const auto third = (group.first + 2) % 3;
    const auto gone = [&](unsigned slot) { return group[slot].fatal.has_value(); };
    group.damage_log(group.other);
    group.damage_log(third);
    REQUIRE(group.run([&] { return gone(group.other) || gone(third); }));
    const auto earlier = gone(group.other) ? group.other : third;
    const auto later = gone(group.other) ? third : group.other;
    CHECK_FALSE(group.goes_offline(later, base::seconds(60)));
    REQUIRE(group.add(*group.leader(), "a"));

    group.crash(earlier);
    group.start(earlier);
    REQUIRE(group.goes_offline(later));
    REQUIRE(group.replica(earlier).status().voter);
    REQUIRE(group.add(*group.leader(), "a"));
    group.crash(later);
    group.start(later);
    REQUIRE(group.run([&] { return group.replica(later).status().voter; }));
    REQUIRE(group.run_until_all_serve());
    for (unsigned slot = 0; slot < 3; ++slot) {
        CHECK(group.run([&] { return group.machine(slot).value("a") == 12; }));
    }
}

TEST_CASE("two damaged states are repaired one after the other") {
    Resting group;
    const auto spared = GENERATE(0u, 1u, 2u);
    for (unsigned slot = 0; slot < 3; ++slot) {
        if (slot != spared) group.damage_state(slot);
    }
    const auto mended = [&] {
        int quarantined = 0;
        for (unsigned slot = 0; slot < 3; ++slot)
            quarantined += group.is_replaced(slot) ? 1 : 0;
        CHECK(quarantined <= 1);
        return group.stored_right((spared + 1) % 3) && group.stored_right((spared + 2) % 3) &&
               quarantined == 0;
    };
    REQUIRE(group.run(mended, base::seconds(120)));
    REQUIRE(group.run_until_leader());
    REQUIRE(group.add(*group.leader(), "a"));
    for (unsigned slot = 0; slot < 3; ++slot)
        CHECK(group.run([&] { return group.machine(slot).value("a") == 11; }));
}

TEST_CASE("if all states are damaged the replicas continue from memory") {
    Resting group;
    for (unsigned slot = 0; slot < 3; ++slot)
        group.damage_state(slot);
    const auto quarantined = [&] {
        int count = 0;
        for (unsigned slot = 0; slot < 3; ++slot)
            count += group.is_replaced(slot) ? 1 : 0;
        return count;
    };
    for (int second = 0; second < 60; ++second) {
        group.scheduler.run_for(base::seconds(1));
        CHECK(quarantined() <= 1); // at most one was allowed before the leader found its own damage
    }
    CHECK(group.run_until_leader());
    CHECK(group.read(*group.leader()));
    CHECK_THAT(group.replica(*group.leader()).status().damage, Contains("as soon as the leader allows it"));
}

} // namespace scrub_test
