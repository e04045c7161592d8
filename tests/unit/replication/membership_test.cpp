// Lost disks, and members that come and go.
#include <algorithm>

#include "raft/replication/membership.hpp"
#include "support/catch_result.hpp"
#include "support/replica_group.hpp"

namespace membership_test {

using namespace bookstore;
using namespace bookstore::test;
using Catch::Contains;
using consensus::Change;
using consensus::ChangeError;
using replication::MemberStatus;
using replication::Phase;

namespace {

const std::vector<unsigned> each{0, 1, 2};

struct Members : ReplicaGroup {
    explicit Members(unsigned count) : ReplicaGroup(count) {}

    void begin_with_history() {
        start_all();
        REQUIRE(run_until_all_serve());
        REQUIRE(add(*leader(), "a"));
    }

    /// Returns the lost disk.
    Replica::Disks wipe(unsigned slot, std::optional<bool> first_start = false) {
        crash(slot);
        auto lost = (*this)[slot].disks;
        lose_disk(slot);
        start(slot, first_start);
        return lost;
    }

    bool run_until_voter(unsigned slot) {
        return run([this, slot] {
            const auto status = replica(slot).status();
            return status.voter && status.phase == Phase::serving;
        });
    }

    std::vector<MemberStatus> members(unsigned slot) {
        const auto list = wait(begin(scheduler, replica(slot).members(in(base::seconds(5)))));
        REQUIRE(list);
        return *list;
    }

    /// Slots of the configured members, in order. The list also contains recently removed members.
    std::vector<unsigned> configured(unsigned slot) {
        std::vector<unsigned> slots;
        for (const auto& one : members(slot))
            if (one.standing != MemberStatus::Standing::joining) slots.push_back(one.slot);
        std::sort(slots.begin(), slots.end());
        return slots;
    }

    const MemberStatus& member(const std::vector<MemberStatus>& list, unsigned slot) {
        for (const auto& one : list)
            if (one.slot == slot) return one;
        throw std::runtime_error("no member in slot " + std::to_string(slot));
    }

    base::result<replication::ChangeOutcome> change(unsigned slot, Change change) {
        return wait(begin(scheduler, replica(slot).change_member(change, in(base::seconds(5)))));
    }

    unsigned follower() { return (*leader() + 1) % static_cast<unsigned>(options.members.size()); }
};

} // namespace

TEST_CASE("a voter whose disk was lost becomes a voter again, and the group survives the next failure") {
    const auto flag = GENERATE(std::optional<bool>(), std::optional(false));
    Members group(3);
    group.begin_with_history();
    const auto wiped = group.follower();
    group.wipe(wiped, flag);
    REQUIRE(group.run_until_voter(wiped));
    CHECK(group.machine(wiped).value("a") == 1);
    CHECK(group.configured(wiped) == each); // the old identity is gone

    const auto old = *group.leader() == (wiped + 1) % 3 ? (wiped + 2) % 3 : (wiped + 1) % 3;
    const bool leader_dies = GENERATE(false, true);
    group.crash(leader_dies ? *group.leader() : old);
    REQUIRE(group.run_until_leader());
    REQUIRE(group.run([&] { return group.add_anywhere(wiped, "a").has_value(); }));
    CHECK(group.run([&] { return group.machine(wiped).value("a") >= 2; }));
}

TEST_CASE("a lost disk is replaced in a group with a tie-breaker") {
    Members group(3);
    group.options.members[2].tie_breaker = true;
    group.begin_with_history();
    const unsigned wiped = GENERATE(0U, 1U, 2U);
    group.wipe(wiped);
    REQUIRE(group.run_until_voter(wiped));
    const unsigned next = wiped == 1 ? 0 : 1;
    group.crash(next);
    const unsigned left = 3 - wiped - next;
    REQUIRE(group.run([&] { return group.leader().has_value(); }));
    CHECK(group.run([&] { return group.add_anywhere(left, "a").has_value(); }));
}

TEST_CASE("every disk may be lost, one after another") {
    Members group(3);
    group.options.checkpoint_bytes = 20;
    group.options.log_keep_bytes = 300;
    group.begin_with_history();
    std::int64_t count = 1;
    for (unsigned slot : {0U, 1U, 2U, 0U}) {
        CAPTURE(slot);
        for (int i = 0; i < 20; ++i, ++count)
            REQUIRE(group.run([&] { return group.add_anywhere((slot + 1) % 3, "a").has_value(); }));
        group.wipe(slot);
        REQUIRE(group.run_until_voter(slot));
        CHECK(group.machine(slot).value("a") == count);
    }
    // They remember their identities.
    for (unsigned slot = 0; slot < 3; ++slot)
        group.crash(slot, Crash::power_cut);
    group.start_all();
    REQUIRE(group.run_until_all_serve());
    CHECK(group.configured(0) == each);
    CHECK(group.machine(0).value("a") == count);
}

TEST_CASE("the leader crashes while a lost disk is being replaced") {
    // At any moment: before the new node asks, as a learner, between two configurations.
    const int after_ms = GENERATE(range(0, 2'000, 100));
    CAPTURE(after_ms);
    Members group(3);
    group.begin_with_history();
    const auto leader = *group.leader();
    const auto wiped = group.follower();
    group.wipe(wiped);
    group.scheduler.run_for(base::milliseconds(after_ms));
    group.crash(leader);
    group.scheduler.run_for(base::seconds(1));
    group.start(leader);
    REQUIRE(group.run_until_voter(wiped));
    CHECK(group.configured(wiped) == each);
    CHECK(group.add(*group.leader(), "a"));
}

TEST_CASE("a disk that is lost again while it is replaced is replaced again") {
    const int after_ms = GENERATE(range(0, 2'400, 150));
    CAPTURE(after_ms);
    Members group(3);
    group.begin_with_history();
    const auto slot = group.follower();
    group.wipe(slot);
    group.scheduler.run_for(base::milliseconds(after_ms));
    group.wipe(slot);
    group.scheduler.run_for(base::milliseconds(after_ms / 2));
    group.wipe(slot);
    REQUIRE(group.run_until_voter(slot));
    REQUIRE(group.run([&] { return group.configured(slot) == each; }));
    CHECK(group.machine(slot).value("a") == 1);
}

TEST_CASE("an old disk that returns after its replacement is refused") {
    Members group(3);
    group.begin_with_history();
    const auto slot = group.follower();
    const auto old = group.wipe(slot);
    REQUIRE(group.run_until_voter(slot));
    group.crash(slot);
    const auto taken = group[slot].disks;

    group[slot].disks = old;
    group.start(slot);
    REQUIRE(group.run([&] { return group.replica(slot).status().phase == Phase::failed; }));
    CHECK_THAT(group.replica(slot).status().reason, Contains("was removed"));
    CHECK(group.add(*group.leader(), "a"));

    // It remembers this after a restart; the right disk is accepted.
    group.crash(slot);
    group.start(slot);
    CHECK(group.replica(slot).status().phase == Phase::failed);
    group.crash(slot);
    group[slot].disks = taken;
    group.start(slot);
    CHECK(group.run_until_voter(slot));
}

TEST_CASE("a removed replica learns of its removal from a snapshot, too") {
    Members group(3);
    group.options.log_keep_bytes = 300;
    group.options.checkpoint_bytes = 100;
    group.begin_with_history();
    const auto slot = group.follower();
    const auto old = group.wipe(slot);
    REQUIRE(group.run_until_voter(slot));
    for (int i = 0; i < 100; ++i)
        REQUIRE(group.run([&] { return group.add_anywhere((slot + 1) % 3, "a").has_value(); }));
    group.crash(slot);

    group[slot].disks = old;
    group.start(slot);
    REQUIRE(group.run([&] { return group.replica(slot).status().phase == Phase::failed; }));
    CHECK_THAT(group.replica(slot).status().reason, Contains("was removed"));
}

TEST_CASE("an old disk that returns before its replacement remains a member") {
    Members group(3);
    group.begin_with_history();
    const auto slot = group.follower();
    const auto old = group.wipe(slot);
    group.scheduler.run_for(base::milliseconds(GENERATE(50, 300, 600)));
    group.crash(slot);
    group[slot].disks = old;
    group.start(slot);
    REQUIRE(group.run_until_voter(slot));
    group.scheduler.run_for(base::seconds(30));
    CHECK(group.configured(slot) == each);
    CHECK(group.member(group.members(slot), slot).standing == MemberStatus::Standing::voter);
}

TEST_CASE("a removed member stops, and a new one takes the empty slot by itself") {
    Members group(3);
    group.begin_with_history();
    const auto slot = group.follower();
    const auto other = 3 - slot - *group.leader();
    const auto node = group.member(group.members(other), slot).node;
    const auto removed = group.change(other, {Change::Kind::remove, node});
    REQUIRE(removed);
    CHECK_FALSE(removed->error);
    REQUIRE(group.run([&] { return group.replica(slot).status().phase == Phase::failed; }));
    CHECK_THAT(group.replica(slot).status().reason, Contains("--first-start=0"));
    CHECK(group.change(other, {Change::Kind::remove, node})->error == ChangeError::unknown_node);

    // While the removed replica keeps its disk, the slot stays empty.
    group.scheduler.run_for(base::seconds(10));
    group.crash(slot);
    group.start(slot);
    group.scheduler.run_for(base::seconds(10));
    CHECK(group.configured(other).size() == 2);
    const auto metric = [&](const char* value) {
        return Contains(std::string("bookstored_raft_slots_without_voter{group=\"counters\"} ") + value);
    };
    CHECK(group.replica(other).status().slots_without_voter == std::vector<unsigned>{slot});
    CHECK_THAT(group[other].process->metrics.expose(), metric("1"));

    group.wipe(slot);
    REQUIRE(group.run_until_voter(slot));
    CHECK(group.replica(other).status().slots_without_voter.empty());
    CHECK_THAT(group[other].process->metrics.expose(), metric("0"));
    CHECK(group.configured(other) == each);
}

TEST_CASE("an administrator may add a new member early") {
    Members group(3);
    group.begin_with_history();
    const auto slot = group.follower();
    const auto other = 3 - slot - *group.leader();
    REQUIRE(group.change(other, {Change::Kind::remove, group.member(group.members(other), slot).node}));
    REQUIRE(group.run([&] { return group.replica(slot).status().phase == Phase::failed; }));
    group.wipe(slot);
    REQUIRE(group.run_until_serving(slot));
    const auto joining = group.member(group.members(other), slot);
    REQUIRE(joining.standing == MemberStatus::Standing::joining);
    const auto added = group.change(slot, {Change::Kind::add_learner, joining.node});
    REQUIRE(added);
    CHECK_FALSE(added->error);
    CHECK(group.run_until_voter(slot));
}

TEST_CASE("a leader completes its own removal, and another one is elected") {
    Members group(3);
    group.begin_with_history();
    const auto leader = *group.leader();
    const auto node = group.member(group.members(leader), leader).node;
    const auto outcome =
        begin(group.scheduler,
              group.replica(leader).change_member({Change::Kind::remove, node}, group.in(base::seconds(5))));
    group.scheduler.run_for(base::Duration::zero());
    CHECK(group.member(group.members(leader), leader).standing == MemberStatus::Standing::joining);
    REQUIRE(group.wait(outcome));
    CHECK_FALSE((*outcome)->value().error);
    REQUIRE(group.run_until_leader(leader));
    CHECK(group.replica(leader).status().phase == Phase::failed);
    CHECK(group.add(*group.leader(), "a"));
}

TEST_CASE("a change that would cost the majority is refused") {
    Members group(3);
    group.begin_with_history();
    const auto leader = *group.leader();
    const auto dead = group.follower();
    const auto alive = 3 - leader - dead;
    group.crash(dead);
    group.scheduler.run_for(base::seconds(1));
    const auto node = group.member(group.members(leader), alive).node;
    CHECK(group.change(leader, {Change::Kind::remove, node})->error == ChangeError::unhealthy);
    CHECK(group.add(leader, "a"));
}

TEST_CASE("the messages about members keep their content") {
    using namespace replication;
    using consensus::NodeId;
    const Change change{Change::Kind::remove, NodeId{0xabcdef01}};
    CHECK(*decode_change(encode(change)) == change);
    CHECK_FALSE(decode_change(encode(change).substr(1)));
    CHECK_FALSE(decode_change_outcome(encode(ChangeOutcome{}))->error);
    CHECK(decode_change_outcome(encode(ChangeOutcome{ChangeError::change_in_progress}))->error ==
          ChangeError::change_in_progress);
    using Standing = MemberStatus::Standing;
    const std::vector<MemberStatus> members{{NodeId{0x101}, 1, Standing::voter, true, true, 77},
                                            {NodeId{0x202}, 2, Standing::joining, false, false, 0}};
    const auto bytes = encode(members);
    const auto back = decode_members(bytes);
    REQUIRE(back);
    REQUIRE(back->size() == 2);
    CHECK((*back)[0].match == 77);
    CHECK((*back)[0].leader);
    CHECK((*back)[1].node == NodeId{0x202});
    CHECK((*back)[1].standing == Standing::joining);
    for (std::size_t size = 0; size < bytes.size(); ++size)
        CHECK_FALSE(decode_members(std::string_view(bytes).substr(0, size)));
}

TEST_CASE("a new member stays one when its log is compacted up to a change from before it joined") {
    Members group(3);
    group.options.feature_level = 2;    // raising it is such a change
    group.options.checkpoint_bytes = 1; // so that the log is compacted in small steps
    group.options.log_keep_bytes = 8'192;
    group.begin_with_history();
    group.wipe(2);
    REQUIRE(group.run_until_voter(2));
    for (int i = 0; i < 300; ++i)
        REQUIRE(group.add(*group.leader(), "a"));
    group.crash(2);
    group.start(2);
    CHECK(group.run_until_serving(2));
}

} // namespace membership_test
