#include <catch2/catch.hpp>

#include "raft/consensus/progress.hpp"

namespace progress_test {

using namespace bookstore;
using namespace bookstore::consensus;
using namespace std::chrono_literals;

namespace {

Progress replicating(std::uint64_t match) {
    Progress peer;
    peer.probe_from(LogIndex{match + 1}, {});
    peer.acknowledged(LogIndex{match}, true);
    return peer;
}

} // namespace

TEST_CASE("only one probe is sent before the reply", "[progress]") {
    Progress peer;
    peer.next = LogIndex{5};
    CHECK(peer.can_send(4));
    peer.sent(LogIndex{9});
    CHECK(peer.next == LogIndex{5});
    CHECK_FALSE(peer.can_send(4));
    peer.acknowledged(LogIndex{9}, true);
    CHECK(peer.mode == Progress::Mode::replicate);
    CHECK(peer.match == LogIndex{9});
    CHECK(peer.next == LogIndex{10});
}

TEST_CASE("a pipeline has a limit and drains by index", "[progress]") {
    auto peer = replicating(4);
    peer.sent(LogIndex{5});
    peer.sent(LogIndex{8});
    CHECK(peer.next == LogIndex{9});
    CHECK_FALSE(peer.can_send(2));
    peer.acknowledged(LogIndex{6}, true);
    CHECK(peer.in_flight.size() == 1);
    CHECK(peer.can_send(2));
    peer.acknowledged(LogIndex{5}, true); // late
    CHECK(peer.match == LogIndex{6});
    peer.acknowledged(LogIndex{8}, true);
    CHECK(peer.in_flight.empty());
}

TEST_CASE("a new probe starts above the acknowledged index", "[progress]") {
    auto peer = replicating(4);
    peer.sent(LogIndex{7});
    peer.probe_from(LogIndex{2}, base::TimePoint{17s});
    CHECK(peer.mode == Progress::Mode::probe);
    CHECK(peer.next == LogIndex{5});
    CHECK(peer.probe_start == base::TimePoint{17s});
    CHECK(peer.in_flight.empty());
}

TEST_CASE("a reply to an earlier probe updates the acknowledged index only", "[progress]") {
    auto peer = replicating(4);
    peer.probe_from(LogIndex{9}, base::TimePoint{17s});
    peer.acknowledged(LogIndex{6}, false);
    CHECK(peer.match == LogIndex{6});
    CHECK(peer.mode == Progress::Mode::probe);
}

TEST_CASE("a peer that waits for a snapshot gets no entries", "[progress]") {
    auto peer = replicating(4);
    peer.start_snapshot();
    CHECK_FALSE(peer.can_send(4));
    peer.acknowledged(LogIndex{4}, true);
    CHECK(peer.mode == Progress::Mode::snapshot);
}

TEST_CASE("a majority is more than half", "[quorum]") {
    CHECK(majority_of(1) == 1);
    CHECK(majority_of(2) == 2);
    CHECK(majority_of(3) == 2);
    CHECK(majority_of(4) == 3);
    CHECK(majority_of(5) == 3);
}

TEST_CASE("the highest value that a majority has reached", "[quorum]") {
    CHECK(reached_by_majority<int>({4}) == 4);
    CHECK(reached_by_majority<int>({4, 9}) == 4);
    CHECK(reached_by_majority<int>({9, 1, 4}) == 4);
    CHECK(reached_by_majority<int>({9, 1, 4, 5}) == 4);
    CHECK(reached_by_majority<int>({2, 2, 7, 9, 1}) == 2);
    CHECK(reached_by_majority<int>({0, 0, 0, 9, 9}) == 0);
}

TEST_CASE("any two majorities share a member", "[quorum]") {
    for (std::size_t voters = 1; voters <= 9; ++voters)
        CHECK(2 * majority_of(voters) > voters);
}

} // namespace progress_test
