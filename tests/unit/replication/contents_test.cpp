// Contents that are damaged, lost or different: never shown, and replaced.
#include "support/catch_result.hpp"
#include "support/replica_group.hpp"

namespace contents_test {

using namespace bookstore;
using namespace bookstore::test;
using Catch::Contains;
using replication::Phase;

namespace {

struct Corruption : ServingGroup {
    Corruption() {
        REQUIRE(add(first, "a"));
        other = (first + 1) % 3;
        REQUIRE(run_until_stored());
    }

    /// As by a flipped bit in memory.
    void corrupt(unsigned slot) { (*this)[slot].process->machine.load(0, {"a", std::int64_t{1'000}}); }

    bool run_until_quarantined(unsigned slot) {
        return run(
            [this, slot] { return replica(slot).status().reason.find("differ") != std::string::npos; });
    }

    void check_equal() {
        const auto last = [this] {
            base::result<replication::CommandResult> answer = base::Errc::not_ready;
            REQUIRE(run([&] { return (answer = add(leader().value_or(first), "a")).has_value(); }));
            return *answer;
        }();
        CHECK(last.outcome == "2");
        for (unsigned slot = 0; slot < 3; ++slot) {
            REQUIRE(run_until_serving(slot));
            REQUIRE(run_until_applied(slot, last.version));
            CHECK(machine(slot).value("a") == 2);
            CHECK(replica(slot).status().digest == replica(*leader()).status().digest);
            CHECK(replica(slot).status().voter);
        }
    }

    unsigned other = 0;
};

} // namespace

TEST_CASE("a follower whose contents differ is quarantined and rebuilt") {
    Corruption group;
    group.corrupt(group.other);
    REQUIRE(group.add(group.first, "b"));
    REQUIRE(group.run_until_quarantined(group.other));
    CHECK(group.replica(group.other).status().phase == Phase::resyncing);
    CHECK(group.read(group.other).error() == base::Errc::not_ready);
    REQUIRE(group.run_until_serving(group.other));
    CHECK(group.leader() == group.first); // the others are not affected
    group.check_equal();
}

TEST_CASE("a leader whose contents differ transfers leadership and is rebuilt") {
    Corruption group;
    group.corrupt(group.first);
    REQUIRE(group.add(group.first, "b"));
    REQUIRE(group.run_until_leader(group.first));
    REQUIRE(group.run_until_serving(group.first));
    group.check_equal();
}

TEST_CASE("contents that were stored wrong are found after the next start") {
    Corruption group;
    group.scheduler.run_for(base::seconds(1));
    group.crash(group.other);
    group[group.other].disks.state.written.set({0, "a"}, {"a", std::int64_t{1'000}});
    group.start(group.other);
    REQUIRE(group.run_until_quarantined(group.other));
    group.check_equal();
}

TEST_CASE("without a majority no replica is quarantined") {
    Corruption group;
    group.crash((group.other + 1) % 3);
    group.corrupt(group.other);
    REQUIRE(group.add(group.first, "b"));
    group.scheduler.run_for(base::seconds(10));
    CHECK(group.replica(group.first).status().phase == Phase::serving);
    CHECK(group.replica(group.other).status().phase == Phase::serving);
    group.start((group.other + 1) % 3);
    REQUIRE(group.run_until_quarantined(group.other)); // now there is one
    group.check_equal();
}

TEST_CASE("contents are rebuilt under load") {
    Corruption group;
    group.corrupt(group.other);
    for (int i = 0; i < 400; ++i) {
        REQUIRE(group.add(group.first, "b"));
        group.scheduler.run_for(base::milliseconds(5));
    }
    REQUIRE(group.run_until_serving(group.other));
    group.check_equal();
}

namespace {

/// Counts `a` so often that the beginning of the log is compacted.
struct Damage : ServingGroup {
    explicit Damage(unsigned count = 3)
        : ServingGroup(count, [](replication::ReplicaOptions& o) {
              o.log_keep_bytes = 200;
              o.checkpoint_bytes = 100;
          }) {
        other = (first + 1) % count;
        for (unsigned i = 0; i < raised; ++i)
            REQUIRE(add(*leader(), "a"));
        REQUIRE(run_until_stored());
    }
    /// Makes the stored state unreadable.
    void damage(unsigned slot) {
        crash(slot);
        REQUIRE((*this)[slot].disks.log.content.base_index > 0);
        (*this)[slot].disks.state.damaged = true;
    }
    /// Changes a stored value together with the digest.
    void corrupt(unsigned slot) {
        for (auto* content : {&(*this)[slot].disks.state.written, &(*this)[slot].disks.state.synced})
            content->set({0, "a"}, {"a", std::int64_t{1'000}});
    }
    std::string reason(unsigned slot) { return replica(slot).status().reason; }

    /// Runs until `slot` serves, and checks that it never serves wrong contents.
    bool run_until_right(unsigned slot) {
        bool shown = false;
        const bool done = run([&] {
            const bool right = machine(slot).value("a") >= static_cast<std::int64_t>(raised) &&
                               machine(slot).value("a") < 1'000;
            const bool serves = replica(slot).status().phase == Phase::serving || replica(slot).leading();
            shown = shown || (serves && !right);
            return serves && right;
        });
        CHECK_FALSE(shown);
        return done;
    }

    static constexpr unsigned raised = 200;
    unsigned other = 0;
};

} // namespace

TEST_CASE("a replica with a damaged state receives a snapshot and serves again") {
    Damage group;
    group.damage(group.other);
    group.start(group.other);
    CHECK(group.replica(group.other).status().phase == Phase::resyncing);
    CHECK_THAT(group.reason(group.other), Contains("damaged or lost"));
    CHECK(group.read(group.other).error() == base::Errc::not_ready);
    REQUIRE(group.run_until_right(group.other));
    CHECK(group[group.other].disks.state.installs == 1);
    CHECK(group.replica(group.other).status().voter); // its log and its vote were intact
    CHECK(group.leader() == group.first);
    const auto added = group.add(group.first, "a");
    REQUIRE(added);
    REQUIRE(group.run_until_applied(group.other, added->version));
    CHECK(group.machine(group.other).digest() == group.machine(group.first).digest());
}

TEST_CASE("a quarantined replica is repaired after a restart, too") {
    Damage group;
    group.damage(group.other);
    group.isolate(group.other);
    group.start(group.other);
    group.scheduler.run_for(base::seconds(10));
    CHECK(group.replica(group.other).status().phase == Phase::resyncing);
    CHECK_THAT(group.reason(group.other), Contains("when one leads"));
    group.crash(group.other);
    group.network.mend_all();
    group.start(group.other);
    CHECK(group.run_until_right(group.other));
}

TEST_CASE("a damaged state is rebuilt from a complete log") {
    ReplicaGroup group(1);
    group.start(0);
    REQUIRE(group.run_until_leader());
    for (unsigned i = 0; i < 5; ++i)
        REQUIRE(group.add(0, "a"));
    group.scheduler.run_for(base::seconds(1));
    group.crash(0);
    REQUIRE(group[0].disks.log.content.base_index == 0);
    group[0].disks.state.damaged = true;
    group.start(0);
    REQUIRE(group.run_until_serving(0));
    CHECK(group.machine(0).value("a") == 5);
}

TEST_CASE("a group of one with a damaged state asks for a backup and is never ready") {
    Damage group(1);
    group.damage(0);
    group.start(0);
    group.scheduler.run_for(base::seconds(30));
    CHECK(group.replica(0).status().phase == Phase::resyncing);
    CHECK_FALSE(group.replica(0).leading());
    CHECK_THAT(group.reason(0), Contains("no other replica") && Contains("backup"));
    CHECK(group.add(0, "a").error() == base::Errc::not_ready);
}

TEST_CASE("a quarantined replica does not lead, even if nobody else can") {
    Damage group;
    group.damage(group.other);
    group.crash((group.other + 1) % 3);
    group.crash((group.other + 2) % 3);
    group.damage((group.other + 1) % 3);
    group.start(group.other);
    group.start((group.other + 1) % 3);
    group.scheduler.run_for(base::seconds(20));
    CHECK_FALSE(group.leader());
    group.start((group.other + 2) % 3); // the only intact copy
    for (unsigned slot = 0; slot < 3; ++slot)
        CHECK(group.run_until_right(slot));
}

TEST_CASE("a row that changed on the disk is found at the start") {
    Damage group;
    group.crash(group.other);
    group.isolate(group.other);
    group[group.other].disks.state.written.rows.at({0, "a"}).at(1) = std::int64_t{1'000};
    group.start(group.other);
    CHECK_THAT(group.reason(group.other), Contains("damaged or lost"));
    group.network.mend_all();
    CHECK(group.run_until_right(group.other));
}

TEST_CASE("a replica is compared with the group before it serves") {
    Damage group;
    group.crash(group.other);
    group.corrupt(group.other);
    group.start(group.other);
    REQUIRE(group.run_until_right(group.other));
    CHECK(group[group.other].disks.state.installs == 1);
}

TEST_CASE("a leader is compared with the group before it serves") {
    Damage group;
    for (unsigned slot = 0; slot < 3; ++slot)
        group.crash(slot);
    const auto wrong = GENERATE(0u, 1u, 2u);
    group.corrupt(wrong);
    group.start_all();
    bool shown = false;
    REQUIRE(group.run([&] {
        bool all = true;
        for (unsigned slot = 0; slot < 3; ++slot) {
            const bool serves =
                group.replica(slot).status().phase == Phase::serving || group.replica(slot).leading();
            shown = shown || (serves && group.machine(slot).value("a") == 1'000);
            all = all && serves;
        }
        return all || shown;
    }));
    CHECK_FALSE(shown);
    CHECK(group.add(*group.leader(), "a")->outcome == "201");
}

TEST_CASE("a restarted replica serves after the first comparison") {
    Damage group;
    group.crash(group.other);
    const auto before = group.scheduler.now();
    group.start(group.other);
    REQUIRE(group.run_until_serving(group.other));
    CHECK(group.scheduler.now() - before < base::milliseconds(700));
}

TEST_CASE("without a majority a replica serves after a time-out, and a metric shows the difference") {
    Damage group;
    group.crash((group.first + 2) % 3);
    group.crash(group.other);
    group.corrupt(group.other);
    group.start(group.other);
    REQUIRE(group.run_until_leader());
    REQUIRE(group.run([&] { return group.reason(group.other).find("compared") != std::string::npos; }));
    const auto before = group.scheduler.now();
    REQUIRE(group.run_until_serving(group.other));
    CHECK(group.scheduler.now() - before < base::seconds(6));
    CHECK_THAT(group[*group.leader()].process->metrics.expose(),
               Contains("bookstored_raft_contents_undecided{group=\"counters\"} 1"));
    group.start((group.first + 2) % 3); // with it there is a majority
    REQUIRE(group.run([&] { return group.replica(group.other).status().phase == Phase::resyncing; }));
    CHECK(group.run_until_right(group.other));
    CHECK(group.run([&] {
        return group[*group.leader()].process->metrics.expose().find(
                   "contents_undecided{group=\"counters\"} 0") != std::string::npos;
    }));
}

} // namespace contents_test
