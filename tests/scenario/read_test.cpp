// Linearizable reads and the leader's lease (6.4).
#include <catch2/catch.hpp>

#include "scenario/group.hpp"

namespace read_test {

using namespace bookstore::scenario;

TEST_CASE("a leader with a lease answers reads at once", "[read][lease]") {
    Group group(3);
    group.elect(1);
    const auto index = group.propose(1);
    group.deliver();
    REQUIRE(group.raft(1).lease_until() > group.now);
    group.step(1, ReadRequested{7});
    REQUIRE(group.read_result(1, 7));
    CHECK(group.read_result(1, 7)->ok);
    CHECK(group.read_result(1, 7)->index == index);
    CHECK(group.wire.empty());
}

TEST_CASE("without a lease a round of heartbeats confirms a read", "[read]") {
    Group group(3);
    group.elect(1);
    const auto index = group.propose(1);
    group.deliver();
    group.advance_clock(election_timeout);
    REQUIRE(group.raft(1).lease_until() <= group.now);
    group.step(1, ReadRequested{7});
    CHECK_FALSE(group.read_result(1, 7));
    group.deliver();
    REQUIRE(group.read_result(1, 7));
    CHECK(group.read_result(1, 7)->ok);
    CHECK(group.read_result(1, 7)->index == index);
}

TEST_CASE("a reply to an earlier request does not confirm a read", "[read]") {
    Group group(3);
    group.elect(1);
    group.advance_clock(election_timeout);
    group.tick(1);
    group.deliver_only(is<AppendRequest>()); // the replies are on their way
    group.step(1, ReadRequested{7});
    group.drop(is<AppendRequest>());
    group.deliver();
    CHECK_FALSE(group.read_result(1, 7));
    group.advance(heartbeat_interval);
    CHECK(group.read_result(1, 7));
}

TEST_CASE("reads that arrive during a confirmation share the next one", "[read]") {
    Group group(3);
    group.elect(1);
    group.advance_clock(election_timeout);
    group.step(1, ReadRequested{1});
    const auto sent = group.wire.size();
    for (std::uint64_t read = 2; read <= 9; ++read)
        group.step(1, ReadRequested{read});
    CHECK(group.wire.size() == sent);
    group.deliver();
    for (std::uint64_t read = 1; read <= 9; ++read)
        CHECK(group.read_result(1, read));
}

TEST_CASE("a follower refuses reads", "[read]") {
    Group group(3);
    group.elect(1);
    group.step(2, ReadRequested{7});
    REQUIRE(group.read_result(2, 7));
    CHECK_FALSE(group.read_result(2, 7)->ok);
}

TEST_CASE("a deposed leader answers no reads, even if it does not know of its successor",
          "[read][partition]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    group.isolate(1);
    group.elect(2);
    group.propose(2, "newer");
    group.deliver();
    REQUIRE(group.leads(1)); // as far as it knows
    CHECK(group.raft(1).lease_until() <= group.now);
    group.step(1, ReadRequested{7});
    group.deliver();
    CHECK_FALSE(group.read_result(1, 7));
    group.heal();
    group.advance(2 * heartbeat_interval);
    REQUIRE(group.read_result(1, 7));
    CHECK_FALSE(group.read_result(1, 7)->ok);
}

TEST_CASE("a new leader's reads wait for its no-op", "[read]") {
    Group group(3);
    group.elect(1);
    group.propose(1, "book");
    group.deliver_only(is<AppendRequest>());
    group.deliver_only(is<AppendReply>()); // 1 has committed it, and no other node knows
    group.drop([](const Message&) { return true; });
    const auto committed = group.commit(1);
    REQUIRE(group.commit(2) < committed);
    group.isolate(1);
    group.elect(2);
    group.step(2, ReadRequested{7});
    REQUIRE(group.read_result(2, 7));
    CHECK(group.read_result(2, 7)->index > committed);
}

TEST_CASE("a lease counts from the sending of the answered request", "[read][lease]") {
    Group group(3, [](Options& options) { options.drift_margin = 30ms; });
    group.elect(1);
    group.advance(heartbeat_interval);
    group.advance_clock(2 * election_timeout - 2 * heartbeat_interval);
    group.tick(1);
    const auto sent = group.now;
    group.advance_clock(100ms); // the replies are late
    group.deliver();
    CHECK(group.raft(1).lease_until() <=
          sent + election_timeout - 30ms + 1us); // each request has its own time
    CHECK(group.raft(1).lease_until() > sent + election_timeout - 40ms);
}

TEST_CASE("a lease needs a majority of voters", "[read][lease]") {
    Group group(3, {}, 2);
    group.elect(1);
    for (int learner : {4, 5})
        group.tick(learner);
    group.advance(heartbeat_interval);
    for (int voter : {2, 3})
        group.crash(voter);
    group.advance(election_timeout);
    CHECK(group.raft(1).lease_until() <= group.now);
}

} // namespace read_test
