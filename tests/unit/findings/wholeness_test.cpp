#include <ranges>

#include "healthy.hpp"

namespace bookstore::findings::wholeness_test {
namespace {

using healthy::process, healthy::Texts;

std::string of_catalog(const std::string& metric, int value) {
    return "bookstored_raft_" + metric + "{group=\"catalog\"} " + std::to_string(value) + "\n";
}

/// Two catalog servers with a tie-breaker, one order server, and two frontends.
Facts pair_with(const std::string& tie_breaker = "") {
    return {healthy::now,
            {process("catalog-0", 11, of_catalog("term", 2)), process("catalog-1", 21),
             process("order-0", 12), process("frontend-0", 13, of_catalog("term", 2) + tie_breaker),
             process("frontend-1", 23)}};
}

void lose_disk(Process& replica) {
    replica =
        process(replica.name, replica.endpoint.port, of_catalog("without_vote", 1) + of_catalog("leader", 0));
    replica.unready = "joining";
}

TEST_CASE("a shop is whole when every process serves and every member votes", "[findings]") {
    CHECK(find_missing(pair_with()).empty());

    const Texts lacks_tie_breaker{"frontend-0 has a tie-breaker of the catalog group that does not vote"};
    CHECK(find_missing(pair_with(of_catalog("without_vote", 1))) == lacks_tie_breaker);
    CHECK(find_missing(pair_with(of_catalog("behind", 1))) == lacks_tie_breaker);

    const Texts other_voters{"the catalog group does not have the 3 voters that the replica lines call for"};
    CHECK(find_missing(pair_with(of_catalog("voters", 4))) == other_voters);
    Facts facts = pair_with();
    facts.processes[3] = process("frontend-0", 13);
    CHECK(find_missing(facts) == other_voters);

    facts = pair_with();
    lose_disk(facts.processes[1]);
    facts.processes[4].failure = "unreachable";
    CHECK(find_missing(facts) ==
          Texts{"catalog-1 is not ready: joining", "frontend-1 does not answer: unreachable"});
}

TEST_CASE("a shop can spare a process while majorities and a frontend remain", "[findings]") {
    Facts facts = pair_with();
    for (const char* name : {"catalog-0", "catalog-1", "frontend-0", "frontend-1"})
        CHECK(find_missing_without(facts, {name}).empty());
    CHECK(find_missing_without(facts, {"catalog-1", "frontend-1"}).empty());
    CHECK(find_missing_without(facts, {"order-0"}) ==
          Texts{"the order group would have 0 of 1 votes, and needs 1"});
    CHECK(find_missing_without(facts, {"catalog-1", "frontend-0"}) ==
          Texts{"the catalog group would have 1 of 3 votes, and needs 2"});
    CHECK(find_missing_without(facts, {"frontend-0", "frontend-1"}) == Texts{"no frontend would serve"});

    facts.processes[1] = process("catalog-1", 21, "bookstored_disk_free_bytes{group=\"catalog\"} 1\n");
    CHECK(find_missing_without(facts, {"catalog-0"}) ==
          Texts{"the catalog group would have no server with room on its disk"});

    lose_disk(facts.processes[1]);
    CHECK(find_missing_without(facts, {"catalog-1"}).empty());
    CHECK(find_missing_without(facts, {"catalog-0"}) ==
          Texts{"the catalog group would have 1 of 3 votes, and needs 2", "catalog-1 is not ready: joining"});
}

TEST_CASE("the leader is the one in the latest term", "[findings]") {
    Facts facts = pair_with();
    CHECK(leader_of(facts, "catalog") == facts.processes.data());
    facts.processes[1] = process("catalog-1", 21, of_catalog("term", 3) + of_catalog("leader", 1));
    CHECK(leader_of(facts, "catalog") == &facts.processes[1]);
    CHECK(leader_of(facts, "order") == nullptr);
}

TEST_CASE("after the loss of a majority's disks the remedy names recover, and the last data", "[findings]") {
    const auto all_text = [](const Facts& facts) {
        return healthy::findings(facts) | std::views::join | std::ranges::to<std::string>();
    };
    Facts facts = pair_with(of_catalog("applied_index", 19));
    lose_disk(facts.processes[0]);
    CHECK_THAT(all_text(facts), Catch::Contains("it needs a majority") && !Catch::Contains("recover"));
    lose_disk(facts.processes[1]);
    CHECK_THAT(
        all_text(facts),
        Catch::Contains("recover --group=catalog --others-are-gone on the data directory of frontend-0"));
}

TEST_CASE("a second process with a frontend's id is a finding while it asks", "[findings]") {
    const auto claimed = [](int seconds_ago) {
        return healthy::shop("bookstored_twin_timestamp_seconds{frontend=\"frontend-0\"} " +
                             std::to_string(healthy::now - seconds_ago) + "\n");
    };
    CHECK(healthy::codes(claimed(1)) == Texts{"frontend-twin"});
    CHECK(healthy::codes(claimed(60)).empty());
}

} // namespace
} // namespace bookstore::findings::wholeness_test
