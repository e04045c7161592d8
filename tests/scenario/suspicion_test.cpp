// Elections after the voters have suspected their leader.
#include <catch2/catch.hpp>

#include "scenario/group.hpp"

namespace suspicion_test {

using namespace bookstore::scenario;

const Configure third_breaks_ties = [](Options& options) { options.tie_breaker = options.self == id(3); };

/// Node 1 leads, and all have heard it a moment ago.
Group led_by_first(int voters, const Configure& configure = {}) {
    Group group(voters, configure);
    group.elect(1);
    group.advance(heartbeat_interval);
    return group;
}

void suspect(Group& group, std::initializer_list<int> voters) {
    for (const int voter : voters)
        group.step(voter, LeaderSuspected{id(1)});
}

TEST_CASE("voters that suspect their leader elect the next one at once, in one term",
          "[election][suspicion]") {
    const int voters = GENERATE(3, 5);
    Group group = led_by_first(voters);
    const auto term = group.raft(1).term();
    group.crash(1);
    for (int voter = voters; voter > 1; --voter)
        suspect(group, {voter});
    group.deliver();
    CHECK(group.leader() == 2);
    group.advance(1s);
    CHECK(group.raft(2).term() == next(term));
}

TEST_CASE("a pre-vote that came before the other voter's suspicion is repeated soon",
          "[election][suspicion]") {
    Group group = led_by_first(3, third_breaks_ties);
    group.crash(1);
    suspect(group, {2});
    group.advance(4ms);
    REQUIRE(group.leader() == 0);
    suspect(group, {3});
    CHECK(group.run_until([&] { return group.leads(2); }, 5ms));
}

TEST_CASE("two voters that stand at the same time split no vote", "[election][suspicion]") {
    Group group = led_by_first(3);
    const auto term = group.raft(1).term();
    group.crash(1);
    suspect(group, {2, 3});
    group.advance_to_deadline(3);
    group.tick(3);
    REQUIRE(group.raft(3).role() == Role::pre_candidate);
    group.deliver();
    CHECK(group.leader() == 2);
    CHECK(group.raft(2).term() == next(term));
}

TEST_CASE("a voter that refuses a shorter log stands at once, also a tie-breaker", "[election][suspicion]") {
    Group group = led_by_first(3, GENERATE(Configure(), third_breaks_ties));
    group.cut(1, 2);
    group.propose(1, "only on two disks");
    group.deliver();
    group.crash(1);
    suspect(group, {3, 2});
    CHECK(group.run_until([&] { return group.has_applied(2, "only on two disks"); }, 1ms));
}

TEST_CASE("one voter's suspicion deposes nobody", "[election][suspicion]") {
    Group group = led_by_first(3);
    const auto term = group.raft(1).term();
    group.cut_both(1, 2);
    suspect(group, {2});
    group.advance(2s);
    CHECK(group.leads(1));
    CHECK(group.raft(1).term() == term);
}

TEST_CASE("the leader's next message ends a suspicion", "[election][suspicion]") {
    Group group = led_by_first(3, third_breaks_ties);
    suspect(group, {3});
    group.advance(heartbeat_interval);
    group.cut_both(1, 2);
    suspect(group, {2});
    group.advance(2s);
    CHECK(group.leads(1));
}

TEST_CASE("a leader that is wrongly suspected keeps its lease for less than T, and answers no read",
          "[election][suspicion]") {
    Group group = led_by_first(3);
    group.isolate(1);
    suspect(group, {2, 3});
    group.deliver();
    REQUIRE(group.leads(2));
    CHECK(group.raft(1).lease_until() > group.now);
    CHECK(group.raft(1).lease_until() < group.now + election_timeout);

    group.step(1, ReadRequested{7});
    group.advance(3 * election_timeout);
    CHECK_FALSE(group.read_result(1, 7).value().ok);
}

TEST_CASE("below its feature level a suspicion changes nothing", "[election][suspicion]") {
    Group group = led_by_first(3, [](Options& options) { options.suspicion_level = 2; });
    group.crash(1);
    suspect(group, {2, 3});
    group.advance(election_timeout - heartbeat_interval - 1ms);
    CHECK(group.leader() == 0);
}

} // namespace suspicion_test
