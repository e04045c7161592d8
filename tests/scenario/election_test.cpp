// Elections and transfer of leadership.
#include <catch2/catch.hpp>

#include "scenario/group.hpp"

namespace election_test {

using namespace bookstore::scenario;

TEST_CASE("three nodes elect one leader and know it", "[election]") {
    Group group(3);
    REQUIRE(group.run_until([&] { return group.leader() != 0; }, 1s));
    group.advance(heartbeat_interval);
    for (int node : {1, 2, 3})
        CHECK(group.raft(node).leader() == id(group.leader()));
}

TEST_CASE("a single node leads and commits as soon as its writes are durable", "[election]") {
    Group group(1);
    group.stall_disk(1);
    group.tick(1);
    CHECK_FALSE(group.leads(1));
    group.release_disk(1);
    REQUIRE(group.leads(1));

    group.stall_disk(1);
    const auto index = group.propose(1);
    CHECK(group.commit(1) < index);
    group.release_disk(1);
    CHECK(group.commit(1) == index);
    CHECK(group.raft(1).lease_until() > group.now);
}

TEST_CASE("a node that returns after a partition does not depose the leader", "[election][pre-vote]") {
    Group group(3);
    group.elect(1);
    const auto term = group.raft(1).term();
    group.isolate(3);
    group.advance(5s);
    CHECK(group.raft(3).term() == term); // only pre-votes
    group.heal();
    group.advance(1s);
    CHECK(group.leads(1));
    CHECK(group.raft(1).term() == term);
}

TEST_CASE("voters in contact with a leader ignore vote requests of any term", "[election][lease]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    const auto term = group.raft(2).term();
    group.step(2, Received{{id(3), id(2), Term{99},
                            VoteRequest{.last_index = LogIndex{99}, .last_term = Term{98}}}});
    CHECK(group.raft(2).term() == term);
    CHECK(group.on_wire<VoteReply>(2, 3).empty());
}

TEST_CASE("votes and vote requests leave when they are durable", "[election][disk]") {
    Group group(3);
    group.now = std::max(group.now, group.raft(1).next_deadline()) + 2 * election_timeout;
    group.stall_disk(1);
    group.stall_disk(2);
    group.isolate(3);
    group.tick(1);
    group.deliver(); // pre-votes only
    CHECK(group.raft(1).role() == Role::candidate);
    CHECK(group.deferred(1) == 2);
    group.release_disk(1);
    group.deliver();
    CHECK(group.raft(1).role() == Role::candidate); // 2 has voted, but only in memory
    CHECK(group.deferred(2) == 1);

    SECTION("a vote that was lost in a crash does not count") {
        group.crash(2);
        group.restart(2);
        group.deliver();
        CHECK(group.raft(1).role() == Role::candidate);
    }
    SECTION("a durable vote counts") {
        group.release_disk(2);
        group.deliver();
        CHECK(group.leads(1));
    }
}

TEST_CASE("a candidate's own vote counts only when it is durable", "[election][disk]") {
    Group group(3);
    group.stall_disk(1);
    group.advance_to_deadline(1);
    group.tick(1);
    group.deliver();
    const auto term = group.raft(1).term();
    group.step(1, Received{{id(2), id(1), term, VoteReply{.granted = true}}});
    CHECK(group.raft(1).role() == Role::candidate);
    group.release_disk(1);
    CHECK(group.leads(1));
}

TEST_CASE("after a restart a node grants no vote until a leader's lease has ended", "[election][restart]") {
    Group group(3);
    group.elect(1);
    group.crash(2);
    group.restart(2);
    const auto last = group.last(2);
    const auto ask = [&] {
        group.step(2, Received{{id(3), id(2), next(group.raft(2).term()),
                                VoteRequest{.pre = true, .last_index = last + 9, .last_term = Term{99}}}});
        return group.on_wire<VoteReply>(2, 3).back().granted;
    };
    CHECK_FALSE(ask());
    group.advance_clock(election_timeout - 1ms);
    CHECK_FALSE(ask());
    group.advance_clock(1ms);
    CHECK(ask());
}

TEST_CASE("a node with the longer log wins although its term is lower", "[election]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    group.isolate(3);
    group.propose(1, "long");
    group.advance(heartbeat_interval); // 1 and 2 have it, 3 does not
    group.crash(1);
    group.isolate(2);
    // 3 has seen five terms more, as after failed elections.
    group.step(3, Received{{id(1), id(3), Term{number(group.raft(3).term()) + 5}, AppendRequest{}}});
    group.heal();
    REQUIRE(group.raft(3).term() > group.raft(2).term());
    REQUIRE(group.run_until([&] { return group.leads(2); }, 10 * election_timeout));
    const auto index = group.propose(2);
    group.advance(heartbeat_interval);
    CHECK(group.commit(2) >= index);
    CHECK(group.has_applied(3, "long"));
}

TEST_CASE("a lost connection to the leader starts an election earlier, but not before its lease ends",
          "[election][failover]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    const auto contact = group.now;
    group.crash(1);
    group.step(2, PeerLost{id(1)});
    group.step(3, PeerLost{id(1)});
    for (int node : {2, 3}) {
        CHECK(group.raft(node).next_deadline() >= contact - heartbeat_interval + election_timeout);
        CHECK(group.raft(node).next_deadline() <= contact + election_timeout + election_timeout / 4);
    }
    CHECK(group.run_until([&] { return group.leader() != 0; }, 2 * election_timeout));
}

TEST_CASE("a lost connection to another follower changes nothing", "[election][failover]") {
    Group group(3);
    group.elect(1);
    const auto before = group.raft(2).next_deadline();
    group.step(2, PeerLost{id(3)});
    CHECK(group.raft(2).next_deadline() == before);
}

TEST_CASE("the tie-breaker waits longer before it starts an election", "[election][tie-breaker]") {
    Group group(3, [](Options& options) { options.tie_breaker = options.self == id(3); });
    CHECK(group.raft(3).next_deadline() >= group.now + 2 * election_timeout);
    CHECK(group.raft(3).next_deadline() <= group.now + 3 * election_timeout);
    REQUIRE(group.run_until([&] { return group.leader() != 0; }, 1s));
    CHECK(group.leader() != 3);
}

TEST_CASE("a leader without a majority steps down and fails its reads", "[election][check-quorum]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    group.isolate(1);
    group.advance_clock(election_timeout); // the lease has ended: the read needs a round of heartbeats
    group.step(1, ReadRequested{7});
    CHECK_FALSE(group.read_result(1, 7));
    group.advance(2 * election_timeout + heartbeat_interval);
    CHECK_FALSE(group.leads(1));
    REQUIRE(group.read_result(1, 7));
    CHECK_FALSE(group.read_result(1, 7)->ok);
}

TEST_CASE("a node votes once per term, also across a crash", "[election][restart]") {
    Group group(3);
    group.advance_clock(5s);
    const Term term{7};
    const VoteRequest request{.last_index = LogIndex{1}, .last_term = Term{1}};
    group.step(2, Received{{id(1), id(2), term, request}});
    CHECK(group.on_wire<VoteReply>(2, 1).back().granted);
    group.step(2, Received{{id(3), id(2), term, request}});
    CHECK_FALSE(group.on_wire<VoteReply>(2, 3).back().granted);
    group.crash(2);
    group.restart(2);
    group.advance_clock(5s);
    group.step(2, Received{{id(3), id(2), term, request}});
    CHECK_FALSE(group.on_wire<VoteReply>(2, 3).back().granted);
    group.step(2, Received{{id(1), id(2), term, request}});
    CHECK(group.on_wire<VoteReply>(2, 1).back().granted);
}

TEST_CASE("leadership is transferred to the named node at once", "[transfer]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    const auto before = group.now;
    group.step(1, TransferRequested{id(3)});
    group.deliver();
    CHECK(group.leads(3));
    CHECK_FALSE(group.leads(1));
    CHECK(group.now == before); // the lease does not delay it
}

TEST_CASE("without a name leadership goes to the node with the longest log", "[transfer]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    group.cut_both(1, 2);
    group.propose(1, "book");
    group.deliver();
    group.step(1, TransferRequested{});
    group.heal();
    group.deliver();
    CHECK(group.leads(3));
}

TEST_CASE("the successor first gets the whole log, and proposals stop", "[transfer]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    const auto index = group.propose(1, "book");
    const auto term = group.raft(1).term();
    group.step(1, TransferRequested{id(2)});
    CHECK_FALSE(group.raft(1).may_propose());
    CHECK(group.on_wire<TimeoutNow>(1, 2).empty());
    CHECK(group.raft(1).lease_until() > group.now); // TimeoutNow was not sent yet
    group.deliver_only(is<AppendRequest>());
    group.deliver_only(is<AppendReply>());
    CHECK(group.on_wire<TimeoutNow>(1, 2).size() == 1);
    CHECK(group.raft(1).lease_until() <= group.now);
    group.deliver();
    CHECK(group.leads(2));
    CHECK(group.raft(2).term_at(index) == term);
}

TEST_CASE("a transfer to a node that does not catch up ends after T", "[transfer]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    group.isolate(3);
    group.propose(1, "book");
    group.deliver();
    const auto term = group.raft(1).term();
    group.step(1, TransferRequested{id(3)});
    CHECK_FALSE(group.raft(1).may_propose());
    group.advance(election_timeout);
    CHECK(group.raft(1).may_propose());
    CHECK(group.raft(1).term() == term);
    CHECK(group.raft(1).lease_until() > group.now);
}

TEST_CASE("after a lost TimeoutNow the leader continues in a new term", "[transfer][lease]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    const auto term = group.raft(1).term();
    group.step(1, TransferRequested{id(3)});
    REQUIRE_FALSE(group.wire.empty());
    const auto late = group.wire.back();
    REQUIRE(std::holds_alternative<TimeoutNow>(late.body));
    group.drop(is<TimeoutNow>());
    group.isolate(3);
    group.advance(election_timeout);
    CHECK(group.raft(1).may_propose());
    CHECK(group.raft(1).term() > term);
    CHECK(group.raft(1).lease_until() > group.now);

    // The new lease is valid because the message is void, should it still arrive.
    group.heal();
    group.advance(heartbeat_interval);
    group.step(3, Received{late});
    CHECK(group.raft(3).role() == Role::follower);
}

TEST_CASE("a node ignores TimeoutNow from others than its leader", "[transfer]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    group.step(2, Received{{id(3), id(2), group.raft(2).term(), TimeoutNow{}}});
    CHECK(group.raft(2).role() == Role::follower);
    group.step(1, TransferRequested{id(1)}); // to itself
    CHECK(group.raft(1).may_propose());
}

TEST_CASE("a leading tie-breaker transfers leadership once and for all", "[transfer]") {
    Group group(3, [](Options& options) { options.tie_breaker = options.self == id(3); });
    group.isolate(2);
    group.advance_to_deadline(3);
    group.tick(3); // only 1 and 3 are connected, and 3 is first
    group.deliver();
    CHECK(group.leads(1));
    CHECK(group.raft(1).term() == Term{2}); // 3 led the first
    group.heal();
    group.advance(5s);
    CHECK(group.leads(1));
}

TEST_CASE("the tie-breaker leads while no other node can", "[transfer]") {
    Group group(3, [](Options& options) { options.tie_breaker = options.self == id(3); });
    group.elect(1);
    group.isolate(2);
    group.advance(heartbeat_interval);
    group.crash(1);
    group.heal();
    group.isolate(1);
    group.advance(10 * election_timeout);
    CHECK(group.leads(2)); // 3 led until 2 had the whole log
    group.restart(1);
    group.advance(10 * election_timeout);
    CHECK_FALSE(group.leads(3));
}

TEST_CASE("a leader with a stuck disk transfers leadership", "[transfer][disk]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    group.stall_disk(1);
    group.propose(1, "book");
    group.advance(3 * election_timeout);
    CHECK(group.leads(1)); // the disk may be slow
    group.advance(2 * election_timeout);
    CHECK_FALSE(group.leads(1));
    REQUIRE(group.leader() != 0);
    CHECK(group.has_applied(group.leader(), "book"));
}

TEST_CASE("a node that campaigns after a transfer still votes once per term", "[transfer]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    group.step(1, TransferRequested{id(2)});
    group.deliver_only(is<TimeoutNow>());
    REQUIRE(group.raft(2).role() == Role::candidate);
    const auto term = group.raft(2).term();
    group.step(2, Received{{id(3), id(2), term,
                            VoteRequest{.transfer = true, .last_index = LogIndex{99}, .last_term = term}}});
    REQUIRE(group.on_wire<VoteReply>(2, 3).size() == 1);
    CHECK_FALSE(group.on_wire<VoteReply>(2, 3)[0].granted);
}

} // namespace election_test
