// Membership changes (chapter 4): learners, promotion, removal.
#include <catch2/catch.hpp>

#include "scenario/group.hpp"

namespace membership_test {

using namespace bookstore::scenario;

namespace {

using Kind = Change::Kind;
using Nodes = std::vector<int>;

/// Makes a new node a learner and then a voter.
void add_voter(Group& group, int leader, int node) {
    group.tick(node);
    group.advance(2 * heartbeat_interval);
    group.change(leader, Kind::add_learner, node);
    REQUIRE(group.run_until([&] { return !group.check_change(leader, Kind::promote, node); }, 2s));
    group.change(leader, Kind::promote, node);
    group.advance(2 * heartbeat_interval);
    REQUIRE(group.raft(leader).configuration_index() <= group.commit(leader));
}

} // namespace

TEST_CASE("a joining learner gets the log and does not count for a majority", "[joining]") {
    Group group(3, {}, 1);
    group.elect(1);
    group.propose(1, "before");
    group.deliver();
    group.tick(4);
    group.advance(2 * heartbeat_interval);
    CHECK(group.has_applied(4, "before"));

    for (int voter : {2, 3})
        group.isolate(voter);
    const auto index = group.propose(1, "with the learner only");
    group.deliver();
    CHECK(group.last(4) == index);
    CHECK(group.commit(1) < index);
}

TEST_CASE("a learner starts no election, and its vote does not count", "[joining]") {
    Group group(3, {}, 1);
    group.advance(5s);
    const int leader = group.leader();
    REQUIRE(leader != 0);
    CHECK(leader != 4);
    CHECK(group.raft(4).role() == Role::follower);

    // One voter and the learner are no majority of three.
    const int alone = leader == 1 ? 2 : 1;
    for (int voter : {1, 2, 3})
        if (voter != alone) group.crash(voter);
    group.advance_clock(2 * election_timeout);
    group.step(alone, Received{{id(4), id(alone), Term{number(group.raft(alone).term()) + 1},
                                VoteReply{.pre = true, .granted = true}}});
    group.advance(5s);
    CHECK(group.leader() == 0);
    CHECK(group.raft(alone).role() == Role::pre_candidate);
}

TEST_CASE("a learner finds the next leader", "[joining]") {
    Group group(3, {}, 1);
    group.elect(1);
    group.tick(4);
    group.advance(heartbeat_interval);
    group.crash(1);
    REQUIRE(group.run_until([&] { return group.leader() > 1; }, 2s));
    group.propose(group.leader(), "after");
    CHECK(group.run_until([&] { return group.has_applied(4, "after"); }, 2s));
}

TEST_CASE("a leader drops a silent joining learner, which may join again", "[joining]") {
    Group group(3, {}, 1);
    group.elect(1);
    group.tick(4);
    group.advance(heartbeat_interval);
    REQUIRE(group.raft(1).peers().size() == 3);
    group.isolate(4);
    group.advance(10 * election_timeout);
    CHECK(group.raft(1).peers().size() == 3);
    group.advance(11 * election_timeout);
    CHECK(group.raft(1).peers().size() == 2);
    group.heal();
    group.advance(3 * election_timeout);
    CHECK(group.raft(1).peers().size() == 3);
}

TEST_CASE("a leader limits the number of joining learners", "[joining]") {
    Group group(3);
    group.elect(1);
    for (std::uint64_t stranger = 100; stranger < 200; ++stranger)
        group.step(1, Received{{NodeId{stranger}, id(1), Term{}, JoinRequest{}}});
    CHECK(group.raft(1).peers().size() == 2 + 16);
    CHECK(group.leads(1));
    group.wire.clear(); // to nodes that do not exist
}

TEST_CASE("a new node becomes a learner, catches up, and becomes a voter", "[change]") {
    Group group(3, {}, 1);
    group.elect(1);
    group.propose_many(1, 20);
    group.deliver();
    CHECK(group.check_change(1, Kind::add_learner, 4) ==
          ChangeError::unknown_node); // it has not asked to join
    add_voter(group, 1, 4);
    CHECK(group.voters(1) == Nodes{1, 2, 3, 4});
    CHECK(group.voters(4) == Nodes{1, 2, 3, 4});

    // Three of four are a majority, and the new node is one of them.
    group.isolate(2);
    const auto three = group.propose(1, "three");
    group.deliver();
    CHECK(group.commit(1) == three);
    group.isolate(3);
    const auto two = group.propose(1, "two");
    group.deliver();
    CHECK(group.commit(1) < two);
}

TEST_CASE("a learner is promoted only after it has caught up", "[change]") {
    Group group(3, {}, 1);
    group.elect(1);
    group.tick(4);
    group.advance(2 * heartbeat_interval);
    group.change(1, Kind::add_learner, 4);
    group.deliver();
    group.isolate(4);
    group.propose_many(1, 5);
    group.advance(2 * election_timeout);
    CHECK(group.check_change(1, Kind::promote, 4) == ChangeError::learner_not_ready);
    group.heal();
    CHECK(group.run_until([&] { return !group.check_change(1, Kind::promote, 4); }, 2s));
}

TEST_CASE("a change takes effect when it is appended; the next one waits for its commit", "[change]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    group.change(1, Kind::remove, 3);
    CHECK(group.voters(1) == Nodes{1, 2});
    CHECK(group.check_change(1, Kind::remove, 2) == ChangeError::change_in_progress);
    group.deliver();
    CHECK(group.voters(2) == Nodes{1, 2});
    CHECK_FALSE(group.check_change(1, Kind::remove, 2));
}

TEST_CASE("a new leader changes the membership only after a commit in its term", "[change]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    group.elect_without_appends(2);
    CHECK(group.check_change(2, Kind::remove, 3) == ChangeError::leader_not_ready);
    group.deliver();
    CHECK_FALSE(group.check_change(2, Kind::remove, 3));
}

TEST_CASE("each refused change has its own error", "[change]") {
    Group group(3, {}, 1);
    group.elect(1);
    group.advance(heartbeat_interval);
    CHECK(group.check_change(2, Kind::remove, 3) == ChangeError::not_leader);
    CHECK(group.check_change(1, Kind::remove, 9) == ChangeError::unknown_node);
    CHECK(group.check_change(1, Kind::promote, 9) == ChangeError::unknown_node);
    CHECK(group.check_change(1, Kind::add_learner, 3) == ChangeError::no_effect);
    CHECK(group.check_change(1, Kind::promote, 3) == ChangeError::no_effect);
    group.crash(3);
    group.advance(2 * election_timeout);
    REQUIRE(group.leads(1));
    CHECK(group.check_change(1, Kind::remove, 2) == ChangeError::unhealthy); // 3 is down and would be needed
    CHECK_FALSE(group.check_change(1, Kind::remove, 3));
    group.step(1, TransferRequested{id(2)});
    CHECK(group.check_change(1, Kind::remove, 3) == ChangeError::transferring_leadership);

    Group alone(1);
    alone.elect(1);
    CHECK(alone.check_change(1, Kind::remove, 1) == ChangeError::last_voter);
}

TEST_CASE("a group uses the highest feature level that all members support", "[change]") {
    Group group(3, [](Options& options) { options.feature_level = options.self == id(3) ? 2 : 3; });
    group.isolate(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    CHECK(group.check_change(1, Kind::raise_level, 0) == ChangeError::no_effect); // 3 has not answered
    group.heal();
    group.advance(2 * heartbeat_interval);
    group.change(1, Kind::raise_level, 0);
    group.advance(heartbeat_interval);
    for (const int node : {1, 2, 3}) {
        CHECK(group.raft(node).configuration().feature_level == 2);
        CHECK(group.voters(node) == Nodes{1, 2, 3});
    }
    CHECK(group.check_change(1, Kind::raise_level, 0) == ChangeError::no_effect);
}

TEST_CASE("a majority that supports the floor raises the group to it", "[change]") {
    const bool has_majority = GENERATE(true, false);
    Group group(3, [=](Options& options) {
        const bool is_upgraded = has_majority || options.self == id(1);
        options.feature_level = is_upgraded ? 3 : 1;
        options.feature_floor = is_upgraded ? 2 : 1;
    });
    group.isolate(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    if (has_majority) group.change(1, Kind::raise_level, 0);
    group.advance(heartbeat_interval);
    CHECK(group.raft(2).configuration().feature_level == (has_majority ? 2 : 1));
    CHECK(group.check_change(1, Kind::raise_level, 0) == ChangeError::no_effect);
}

TEST_CASE("a new node replaces a member that lost its disk", "[change]") {
    Group group(3, {}, 1);
    group.elect(1);
    group.propose_many(1, 5);
    group.deliver();
    group.crash(3);
    group.tick(4);
    group.advance(election_timeout + 2 * heartbeat_interval);
    group.change(1, Kind::add_learner, 4);
    group.advance(2 * heartbeat_interval);
    group.change(1, Kind::remove, 3);
    group.advance(2 * heartbeat_interval);
    group.change(1, Kind::promote, 4);
    group.advance(2 * heartbeat_interval);
    CHECK(group.voters(4) == Nodes{1, 2, 4});

    // The group survives the loss of another node.
    group.crash(1);
    REQUIRE(group.run_until([&] { return group.leader() > 1; }, 3s));
    group.propose(group.leader(), "after");
    CHECK(
        group.run_until([&] { return group.has_applied(2, "after") && group.has_applied(4, "after"); }, 2s));
}

TEST_CASE("truncating a configuration entry restores the previous configuration, even a compacted one",
          "[change]") {
    Group group(3, {}, 1);
    group.elect(1);
    add_voter(group, 1, 4);
    group.advance(heartbeat_interval);
    for (int node : {1, 2, 3, 4})
        group.compact(node, group.commit(node));
    REQUIRE(group.voters(2) == Nodes{1, 2, 3, 4});

    // A removal that the others never receive.
    group.isolate(1);
    group.change(1, Kind::remove, 4);
    group.deliver();
    REQUIRE(group.voters(1) == Nodes{1, 2, 3});
    const bool restarted = GENERATE(false, true);
    if (restarted) {
        group.crash(1);
        group.restart(1);
        CHECK(group.voters(1) == Nodes{1, 2, 3}); // from the log
    }
    group.elect(2);
    group.propose(2, "instead");
    group.deliver();
    group.heal();
    REQUIRE(group.run_until([&] { return group.has_applied(1, "instead"); }, 2s));
    CHECK(group.voters(1) == Nodes{1, 2, 3, 4});
    group.crash(1);
    group.restart(1);
    CHECK(group.voters(1) == Nodes{1, 2, 3, 4}); // from the metadata on disk
}

TEST_CASE("a snapshot contains the configuration as of its last index", "[change]") {
    Group group(3, {}, 1);
    group.elect(1);
    add_voter(group, 1, 4);
    group.isolate(3);
    group.propose_many(1, 5);
    group.deliver();
    group.change(1, Kind::remove, 4); // appended, not committed
    CHECK(group.raft(1).configuration().voters.size() == 3);
    CHECK(group.raft(1).configuration_at(group.commit(1)).voters.size() == 4);
    group.install_snapshot(1, 3);
    CHECK(group.voters(3) == Nodes{1, 2, 3, 4});
    group.heal();
    CHECK(group.run_until([&] { return group.voters(3) == Nodes{1, 2, 3}; }, 2s));
}

TEST_CASE("a promoted node can win the vote of a node that does not know of the promotion", "[change]") {
    Group group(2, {}, 1);
    group.elect(1);
    group.tick(3);
    group.advance(2 * heartbeat_interval);
    group.change(1, Kind::add_learner, 3);
    group.advance(4 * heartbeat_interval);
    group.isolate(2);
    group.change(1, Kind::promote, 3);
    group.deliver();
    REQUIRE(group.voters(3) == Nodes{1, 2, 3});
    REQUIRE(group.voters(2) == Nodes{1, 2});
    const auto index = group.commit(1);
    CHECK(index == group.last(1)); // committed by 1 and 3

    group.crash(1);
    group.heal();
    CHECK(group.run_until([&] { return group.leader() == 3; }, 5s));
    CHECK(group.run_until([&] { return group.voters(2) == Nodes{1, 2, 3}; }, 2s));
}

TEST_CASE("two leaders cannot both commit a membership change", "[change]") {
    // The error of 2015 in the single-server algorithm: 1 appends a removal that nobody else receives. 2
    // makes another change under the previous configuration. With its own configuration 1 could then commit
    // without any node of 2's majority.
    Group group(4);
    group.elect(1);
    group.advance(heartbeat_interval);
    group.isolate(1);
    group.change(1, Kind::remove, 2);
    group.deliver();
    REQUIRE(group.voters(1) == Nodes{1, 3, 4});

    group.elect_without_appends(2);
    CHECK(group.check_change(2, Kind::remove, 1) == ChangeError::leader_not_ready);
    group.deliver();
    REQUIRE(group.run_until([&] { return group.check_change(2, Kind::remove, 1) == std::nullopt; }, 1s));
    group.change(2, Kind::remove, 1);
    group.deliver();
    CHECK(group.commit(2) == group.last(2));
    group.heal();
    group.advance(5s);
    CHECK(group.leader() != 1);
    CHECK(group.voters(1) == group.voters(group.leader()));
}

TEST_CASE("a leader that removes itself leads until the commit and then names a successor", "[change]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    group.isolate(3);
    group.change(1, Kind::remove, 1);
    const auto index = group.last(1);
    CHECK(group.leads(1));

    SECTION("its own copy does not count") {
        group.deliver_only(to(2));
        CHECK(group.last(2) == index);
        group.deliver();
        CHECK(group.commit(1) < index);
        CHECK(group.leads(1));
    }
    SECTION("it steps down when the others have the entry") {
        group.heal();
        group.advance(2 * heartbeat_interval);
        CHECK_FALSE(group.leads(1));
        CHECK(group.leader() != 0);
        CHECK(group.voters(group.leader()) == Nodes{2, 3});
        group.advance(10s);
        CHECK(group.leader() != 1);
        CHECK(group.raft(group.leader()).term() == Term{2}); // one election was enough
    }
}

TEST_CASE("a removed node learns of its removal and disturbs no election", "[change]") {
    Group group(4);
    group.elect(1);
    group.advance(heartbeat_interval);
    group.isolate(4);
    group.change(1, Kind::remove, 4);
    group.advance(21 * election_timeout);
    REQUIRE(group.leads(1));
    const auto term = group.raft(1).term();
    CHECK(group.voters(4) == Nodes{1, 2, 3, 4}); // it does not know
    CHECK(group.raft(1).peers().size() == 2);    // the leader has given up on 4

    group.heal();
    REQUIRE(group.run_until([&] { return group.voters(4) == Nodes{1, 2, 3}; }, 5s));
    CHECK(group.run_until([&] { return group.commit(4) >= group.raft(4).configuration_index(); }, 1s));
    CHECK(group.raft(4).ever_member());
    group.advance(5s);
    CHECK(group.raft(1).term() == term);
    CHECK(group.leads(1));
}

TEST_CASE("a node starts elections while its removal is not committed", "[change]") {
    // 1 removes 2 and crashes before the entry is durable. Only 2 has it, and no longer counts itself.
    Group group(2);
    group.elect(1);
    group.advance(heartbeat_interval);
    group.stall_disk(1);
    group.change(1, Kind::remove, 2);
    group.deliver_only(to(2));
    REQUIRE(group.voters(2) == Nodes{1});
    const auto index = group.last(2);
    group.crash(1);
    group.wire.clear();
    group.restart(1);
    REQUIRE(group.last(1) < index);
    REQUIRE(group.voters(1) == Nodes{1, 2}); // it needs 2's vote, and 2's log is longer
    REQUIRE(group.run_until([&] { return group.commit(1) > index; }, 10s));
    CHECK(group.leads(1));
    CHECK(group.voters(1) == Nodes{1});
}

TEST_CASE("a new single voter waits for the previous leader's lease", "[change]") {
    Group group(2);
    group.elect(1);
    group.advance(2 * heartbeat_interval);
    group.change(1, Kind::remove, 1);
    group.deliver_only(to(2));
    group.drop(from(2)); // 1 does not learn of the commit and continues to lead
    REQUIRE(group.voters(2) == Nodes{2});
    REQUIRE(group.leads(1));
    group.crash(2);
    group.restart(2);
    group.cut_both(1, 2);
    group.advance(1ms);
    REQUIRE(group.raft(1).lease_until() > group.now);
    CHECK_FALSE(group.leads(2));
    REQUIRE(group.run_until([&] { return group.leads(2); }, 3 * election_timeout));
    CHECK(group.raft(1).lease_until() <= group.now);
}

TEST_CASE("after a restart even a single voter waits for a possible lease", "[change]") {
    // A vote for itself does not prove that it won: another node may have won the term, removed itself, and
    // still trust its lease.
    Group group(1);
    group.elect(1);
    group.crash(1);
    group.restart(1);
    CHECK(group.raft(1).role() == Role::follower);
    CHECK(group.raft(1).next_deadline() >= group.now + election_timeout);
}

} // namespace membership_test
