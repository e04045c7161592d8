// Old commands leave the logs of a group that writes little.
#include <algorithm>

#include "support/catch_result.hpp"
#include "support/replica_group.hpp"

namespace purger_test {

using namespace bookstore;
using namespace bookstore::test;

namespace {

constexpr base::Duration purge_time = base::seconds(40);

bool log_has(const Replica& replica, std::string_view text) {
    return std::ranges::any_of(replica.disks.log.content.entries, [text](const storage::LogEntry& entry) {
        return entry.payload->find(text) != std::string::npos;
    });
}

struct PurgingGroup : ServingGroup {
    PurgingGroup() {
        for (unsigned slot = 0; slot < 3; ++slot)
            replica(slot).purge_within(purge_time);
    }
};

} // namespace

TEST_CASE("a command leaves every log in half of the time, and survives a power cut") {
    PurgingGroup group;
    group.scheduler.run_for(base::seconds(GENERATE(1, 9, 11)));
    REQUIRE(group.add(group.first, "secret"));
    group.scheduler.run_for(purge_time / 4 - base::seconds(1));
    for (unsigned slot = 0; slot < 3; ++slot)
        CHECK(log_has(group[slot], "secret")); // for followers that are behind
    group.scheduler.run_for(purge_time / 4 + base::seconds(1));
    for (unsigned slot = 0; slot < 3; ++slot) {
        CHECK_FALSE(log_has(group[slot], "secret"));
        CHECK(group[slot].disks.state.installs == 0);
        group.crash(slot, Crash::power_cut);
    }
    group.start_all();
    REQUIRE(group.run_until_all_serve());
    CHECK(group.add(*group.leader(), "secret")->outcome == "2");
}

TEST_CASE("a replica that was down during a purge catches up with a snapshot") {
    PurgingGroup group;
    const unsigned away = (group.first + 1) % 3;
    group.crash(away);
    REQUIRE(group.add(group.first, "secret"));
    group.scheduler.run_for(purge_time);
    group.start(away);
    REQUIRE(group.run_until_serving(away));
    CHECK(group[away].disks.state.installs == 1);
    CHECK(group.machine(away).value("secret") == 1);
    CHECK_FALSE(log_has(group[away], "secret"));
}

TEST_CASE("a replica that restarts more often than a round is due purges all the same") {
    ServingGroup group(1);
    REQUIRE(group.add(0, "secret"));
    group.crash(0);
    group.start(0);
    group.replica(0).purge_within(std::chrono::hours(24));
    CHECK(log_has(group[0], "secret"));
    group.scheduler.run_for(base::seconds(61));
    CHECK_FALSE(log_has(group[0], "secret"));
}

TEST_CASE("a purge keeps the entries that the state could not store") {
    ServingGroup group(1);
    REQUIRE(group.add(0, "secret"));
    group[0].disks.state.broken = true;
    group.replica(0).purge_within(base::seconds(1));
    group.scheduler.run_for(base::seconds(5));
    CHECK(group.replica(0).phase() == replication::Phase::failed);
    CHECK(log_has(group[0], "secret"));
}

} // namespace purger_test
