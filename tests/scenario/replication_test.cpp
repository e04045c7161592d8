// Replication of the log, commit and snapshots.
#include <algorithm>

#include <catch2/catch.hpp>

#include "scenario/group.hpp"

namespace replication_test {

using namespace bookstore::scenario;

namespace {

/// Leader 1 has compacted entries that 3 lacks.
Group group_with_outdated_node() {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    group.isolate(3);
    group.propose_many(1, 20);
    group.deliver();
    group.compact(1, group.applied(1).back().index);
    return group;
}

} // namespace

TEST_CASE("a majority commits a command, and all nodes apply it", "[replication]") {
    Group group(3);
    group.elect(1);
    group.isolate(3);
    const auto index = group.propose(1, "book");
    group.deliver();
    CHECK(group.commit(1) == index);
    CHECK_FALSE(group.has_applied(3, "book"));
    group.heal();
    group.advance(2 * heartbeat_interval);
    CHECK(group.has_applied(2, "book"));
    CHECK(group.has_applied(3, "book"));
}

TEST_CASE("the commit index travels with the next message", "[replication][commit-index]") {
    Group group(3);
    group.elect(1);
    group.isolate(3);
    const auto first = group.propose(1, "first");
    group.deliver_only(is<AppendRequest>() && to(2));
    group.deliver_only(is<AppendReply>() && from(2));
    CHECK(group.commit(1) == first);
    CHECK(group.on_wire<AppendRequest>(1, 2).empty());

    SECTION("the next entries") {
        group.propose(1, "second");
        group.deliver_only(is<AppendRequest>() && to(2));
        CHECK(group.commit(2) == first);
        CHECK(group.has_applied(2, "first"));
    }
    SECTION("a heartbeat") {
        group.advance(heartbeat_interval);
        CHECK(group.has_applied(2, "first"));
    }
    SECTION("a message of its own, when readers of the follower wait") {
        group.step(1, CommitUpdateRequested{id(2)});
        group.deliver();
        CHECK(group.has_applied(2, "first"));
    }
}

TEST_CASE("a follower with waiting readers gets new commit indexes at once for a while",
          "[replication][commit-index]") {
    Group group(3);
    group.elect(1);
    group.isolate(3);
    group.step(1, CommitUpdateRequested{id(2)});
    group.step(1, CommitUpdateRequested{id(7)}); // an unknown node
    group.propose(1, "soon");
    group.deliver();
    CHECK(group.has_applied(2, "soon"));
    group.advance(2 * heartbeat_interval);
    group.propose(1, "later");
    group.deliver();
    CHECK_FALSE(group.has_applied(2, "later"));
}

TEST_CASE("followers learn at once that a leader's first entry or a configuration is committed",
          "[replication][commit-index]") {
    Group group(3);
    group.elect(1);
    CHECK(group.commit(2) == group.last(1));
    group.change(1, Change::Kind::remove, 3);
    group.deliver();
    CHECK(group.commit(2) == group.last(1));
}

TEST_CASE("requests are pipelined up to the limit", "[replication][pipeline]") {
    Group group(3, [](Options& options) {
        options.appends_in_flight_max = 2;
        options.append_bytes_max = 4;
    });
    group.elect(1);
    group.isolate(3);
    for (int i = 0; i < 6; ++i)
        group.propose(1, "abcd");
    CHECK(group.on_wire<AppendRequest>(1, 2).size() == 2);
    group.deliver_only(is<AppendRequest>() && to(2));
    group.deliver_only(is<AppendReply>() && from(2));
    CHECK(group.on_wire<AppendRequest>(1, 2).size() == 2); // the next two
    group.deliver();
    CHECK(group.commit(1) == group.last(1));
}

TEST_CASE("entries that waited for the pipeline share a request", "[replication][pipeline]") {
    Group group(3, [](Options& options) {
        options.appends_in_flight_max = 1;
        options.append_bytes_max = 8;
    });
    group.elect(1);
    for (int i = 0; i < 4; ++i)
        group.propose(1, "abcd");
    CHECK(group.on_wire<AppendRequest>(1, 2).at(0).entries.size() == 1);
    group.deliver_only(is<AppendRequest>());
    group.deliver_only(is<AppendReply>());
    CHECK(group.on_wire<AppendRequest>(1, 2).at(0).entries.size() == 2);
}

TEST_CASE("the next heartbeat detects a lost request", "[replication][loss]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    const auto index = group.propose(1, "book");
    group.drop(is<AppendRequest>());
    group.advance(2 * heartbeat_interval);
    CHECK(group.commit(1) == index);
    CHECK(group.has_applied(3, "book"));
}

TEST_CASE("after a broken connection the leader sends unacknowledged entries again at once",
          "[replication][loss]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    group.propose(1, "lost");
    group.drop(is<AppendRequest>());
    group.step(1, PeerLost{id(2)});
    const auto index = group.propose(1, "next");
    group.deliver();
    CHECK(group.commit(1) == index);
    group.propose(1, "one more");
    group.deliver();
    CHECK(group.commit(2) == index);
    CHECK(group.has_applied(2, "lost"));
}

TEST_CASE("late and repeated requests are harmless", "[replication][loss]") {
    Group group(3);
    group.elect(1);
    group.isolate(3);
    group.propose(1, "first");
    const auto early = group.wire.back(); // to 3, which is isolated; 2 gets the same
    auto repeated = early;
    repeated.to = id(2);
    group.deliver();
    group.propose(1, "second");
    group.advance(heartbeat_interval);
    const auto before = group.last(2);
    group.step(2, Received{repeated});
    CHECK(group.last(2) == before);
    CHECK(group.commit(2) == before);
}

TEST_CASE("a follower acknowledges entries when they are durable", "[replication][disk]") {
    Group group(3);
    group.elect(1);
    group.isolate(3);
    group.stall_disk(2);
    const auto index = group.propose(1, "book");
    group.deliver();
    CHECK(group.commit(1) < index);
    group.release_disk(2);
    group.deliver();
    CHECK(group.commit(1) == index);
}

TEST_CASE("a follower with a slow disk still counts as connected", "[replication][disk]") {
    Group group(3);
    group.elect(1);
    group.isolate(3);
    group.stall_disk(2);
    group.propose(1, "book");
    group.advance(5 * election_timeout);
    CHECK(group.leads(1));
    CHECK(group.raft(1).lease_until() > group.now);
}

TEST_CASE("the leader's own disk counts like any other", "[replication][disk]") {
    Group group(3);
    group.elect(1);
    group.stall_disk(1);
    const auto index = group.propose(1, "book");

    SECTION("two followers commit without it; it applies the entry when it is durable") {
        group.deliver();
        CHECK(group.commit(1) == index);
        CHECK_FALSE(group.has_applied(1, "book"));
        group.release_disk(1);
        CHECK(group.has_applied(1, "book"));
    }
    SECTION("one follower is not enough") {
        group.drop(to(3));
        group.deliver();
        CHECK(group.commit(1) < index);
        group.release_disk(1);
        CHECK(group.commit(1) == index);
    }
}

TEST_CASE("a long diverged log is repaired in a few round trips", "[replication][backtracking]") {
    Group group(3);
    group.elect(1);
    group.propose_many(1, 5);
    group.deliver();
    group.isolate(1);
    group.propose_many(1, 500);
    group.elect(2);
    group.propose_many(2, 3);
    group.deliver();
    group.heal();
    std::size_t requests = 0;
    const auto agreed = [&] { return group.last(1) == group.last(2) && group.commit(1) == group.commit(2); };
    for (int beat = 0; beat < 10 && !agreed(); ++beat) {
        group.advance_clock(heartbeat_interval);
        group.tick(2);
        while (!group.wire.empty()) {
            requests += group.on_wire<AppendRequest>(2, 1).size();
            group.deliver_only([](const Message&) { return true; });
        }
    }
    CHECK(agreed());
    CHECK(requests < 8);
}

TEST_CASE("after a crash of all nodes nothing is lost", "[replication][restart]") {
    Group group(3);
    group.elect(1);
    group.propose(1, "book");
    group.deliver();
    for (int node : {1, 2, 3})
        group.crash(node);
    for (int node : {1, 2, 3})
        group.restart(node);
    CHECK(group.applied(1).empty());
    REQUIRE(group.run_until([&] { return group.leader() != 0; }, 5s));
    group.advance(heartbeat_interval);
    for (int node : {1, 2, 3})
        CHECK(group.has_applied(node, "book"));
}

TEST_CASE("a follower whose disk went back to an older copy learns that it lost entries",
          "[replication][lost-entries]") {
    Group group(3);
    group.elect(1);
    group.propose_many(1, 5);
    group.deliver();
    const auto copy = group.disk(3);
    group.propose_many(1, 5);
    group.advance(heartbeat_interval);
    group.crash(3);
    SECTION("at the next heartbeat") {}
    SECTION("from a leader that sends it entries meanwhile") {
        group.propose_many(1, 5);
        group.deliver();
    }
    SECTION("from a leader that has compacted its log") {
        group.compact(1, group.applied(1).back().index);
    }
    group.restart_from(3, copy);
    group.advance(2 * heartbeat_interval);
    CHECK(group.lost_entries(3));
    CHECK_FALSE(group.lost_entries(2));
}

TEST_CASE("an older copy with a long tail of a former term lost entries, too",
          "[replication][lost-entries]") {
    Group group(3);
    group.elect(3);
    group.isolate(3);
    group.propose_many(3, 20); // never committed
    group.deliver();
    const auto copy = group.disk(3);
    group.elect(1);
    group.propose(1, "book");
    group.heal();
    group.advance(3 * heartbeat_interval);
    REQUIRE(group.has_applied(3, "book"));
    group.crash(3);
    group.restart_from(3, copy);
    REQUIRE(group.last(3) > group.last(1));
    group.advance(2 * heartbeat_interval);
    CHECK(group.lost_entries(3));
}

TEST_CASE("a late refusal does not accuse a follower that has caught up since",
          "[replication][lost-entries]") {
    Group group(3);
    group.elect(1);
    group.isolate(3);
    group.propose_many(1, 5);
    group.deliver();
    group.heal();
    group.advance_to_deadline(1);
    group.tick(1);
    group.deliver_only(is<AppendRequest>() && to(3));
    const auto refusal = std::find_if(group.wire.begin(), group.wire.end(), is<AppendReply>() && from(3));
    REQUIRE(refusal != group.wire.end());
    REQUIRE_FALSE(std::get<AppendReply>(refusal->body).success);
    const auto late = *refusal;
    group.deliver();
    REQUIRE(group.last(3) == group.last(1));
    group.wire.push_back(late);
    group.deliver();
    CHECK_FALSE(group.lost_entries(3));
}

TEST_CASE("figure 8: an entry of a former term is not committed by counting its copies", "[replication]") {
    Group group(5);
    group.elect(1);
    group.advance(heartbeat_interval);

    // (a) 1 leads and replicates an entry to 2 only.
    for (int node : {3, 4, 5})
        group.cut_both(1, node);
    group.propose(1, "old");
    group.deliver();
    const auto old = group.last(1);
    const auto old_term = group.raft(1).term();
    REQUIRE(group.last(2) == old);

    // (b) 3 and 4 elect 5, which replicates its own entry to nobody.
    group.heal();
    group.isolate(1);
    group.isolate(2);
    group.elect_without_appends(5);
    group.wire.clear();
    group.crash(5);

    // (c) 1 leads again and replicates the old entry to 3: a majority has it, but no entry of 1's new term.
    group.heal();
    group.isolate(4);
    group.advance_clock(heartbeat_interval);
    group.tick(1); // steps down: no majority has answered it for 2T
    group.elect_without_appends(1);
    const auto own = group.last(1);
    REQUIRE(own == old + 1);
    const auto remove_own_entry = [&] {
        for (auto& message : group.wire)
            if (auto* request = std::get_if<AppendRequest>(&message.body))
                std::erase_if(request->entries, [&](const Entry& entry) { return entry.index > old; });
    };
    for (int round_trip = 0; group.last(3) < old && round_trip < 10; ++round_trip) {
        remove_own_entry();
        group.deliver_only(is<AppendRequest>() && to(3));
        group.deliver_only(is<AppendReply>() && from(3));
    }
    REQUIRE(group.raft(3).term_at(old) == old_term);
    REQUIRE(group.last(3) == old);
    remove_own_entry();
    group.deliver_only(is<AppendRequest>());
    group.deliver_only(is<AppendReply>());
    CHECK(group.commit(1) < old);

    SECTION("(d) 5 can still win and replace it") {
        group.wire.clear();
        group.crash(1);
        group.restart(5);
        group.heal();
        group.elect(5);
        group.advance(heartbeat_interval);
        CHECK_FALSE(group.has_applied(3, "old"));
    }
    SECTION("(e) it is committed together with an entry of 1's term") {
        group.advance(2 * heartbeat_interval);
        CHECK(group.commit(1) >= own);
        CHECK(group.has_applied(1, "old"));
    }
}

TEST_CASE("a follower acknowledges what the request matched, not its stale tail", "[replication]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    group.isolate(1);
    group.propose_many(1, 10); // its stale tail
    group.elect(2);
    group.wire.clear();
    group.heal();
    const auto base = group.last(3) - 1; // the last entry that 1 and 2 share
    const auto prev_term = *group.raft(1).term_at(base);
    group.step(1, Received{{id(2), id(1), group.raft(2).term(),
                            AppendRequest{.prev_index = base, .prev_term = prev_term}}});
    const auto replies = group.on_wire<AppendReply>(1, 2);
    REQUIRE(replies.size() == 1);
    CHECK(replies[0].success);
    CHECK(replies[0].match == base);
}

TEST_CASE("entries are committed although new ones arrive faster than acknowledgements", "[replication]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    const auto start = group.commit(1);
    for (int i = 0; i < 50; ++i) {
        // The log has grown before each acknowledgement.
        group.propose(1);
        group.deliver_only(is<AppendRequest>());
        group.propose(1);
        group.deliver_only(is<AppendReply>());
    }
    CHECK(group.commit(1) >= start + 90);
}

TEST_CASE("a follower skips entries that it has compacted", "[replication]") {
    Group group(3);
    group.elect(1);
    group.propose_many(1, 9);
    group.deliver();
    group.advance(heartbeat_interval);
    const auto index = group.applied(2).back().index;
    group.compact(2, index);
    REQUIRE(group.raft(2).first_index() == index + 1);

    // A late request that begins three entries below the base and ends one above it.
    AppendRequest request{.prev_index = index - 3, .prev_term = group.raft(1).term(), .commit = index};
    for (auto i = index - 2; i <= index; i = i + 1)
        request.entries.push_back(group.applied(1).at(static_cast<std::size_t>(number(i) - 1)));
    request.entries.push_back(
        {index + 1, group.raft(1).term(), EntryKind::command, std::make_shared<const std::string>("new")});
    group.step(2, Received{{id(1), id(2), group.raft(1).term(), request}});
    CHECK(group.last(2) == index + 1);
    CHECK(group.raft(2).term_at(index + 1) == group.raft(1).term());
    CHECK(group.on_wire<AppendReply>(2, 1).back().match == index + 1);

    request.entries.clear(); // entirely below the base
    group.step(2, Received{{id(1), id(2), group.raft(1).term(), request}});
    CHECK(group.last(2) == index + 1);
    CHECK(group.on_wire<AppendReply>(2, 1).back().match == index - 3);
}

TEST_CASE("a follower that needs compacted entries gets one snapshot", "[snapshot]") {
    auto group = group_with_outdated_node();
    CHECK(group.snapshots_requested(1).empty()); // 3 does not answer
    group.heal();
    group.advance(5 * heartbeat_interval);
    CHECK(group.snapshots_requested(1) == std::vector{id(3)});
    CHECK(group.raft(1).peers().at(1).snapshotting);
    group.install_snapshot(1, 3);
    const auto index = group.propose(1, "after");
    group.advance(heartbeat_interval);
    CHECK(group.commit(3) == index);
    CHECK(group.has_applied(3, "after"));
    CHECK_FALSE(group.raft(1).peers().at(1).snapshotting);
}

TEST_CASE("a failed snapshot is sent again", "[snapshot]") {
    auto group = group_with_outdated_node();
    group.heal();
    group.advance(heartbeat_interval);
    group.step(1, SnapshotSent{id(3), {}, false});
    group.advance(2 * heartbeat_interval);
    CHECK(group.snapshots_requested(1).size() == 2);
}

TEST_CASE("a follower hears heartbeats while it receives a snapshot", "[snapshot]") {
    auto group = group_with_outdated_node();
    group.heal();
    group.advance(10 * election_timeout);
    CHECK(group.raft(3).role() == Role::follower);
    CHECK(group.raft(3).leader() == id(1));
    CHECK(group.leads(1));
}

TEST_CASE("lost requests do not hide that a snapshot is needed", "[snapshot][loss]") {
    Group group(3, [](Options& options) { options.appends_in_flight_max = 1; });
    group.elect(1);
    group.advance(heartbeat_interval);
    group.isolate(3);
    group.propose_many(1, 20); // the first request to 3 fills the pipeline and is lost
    group.deliver();
    group.compact(1, group.applied(1).back().index);
    group.heal();
    group.advance(5 * heartbeat_interval);
    CHECK(group.snapshots_requested(1) == std::vector{id(3)});
}

TEST_CASE("a follower whose acknowledgement was lost needs no snapshot", "[snapshot][loss]") {
    Group group(3);
    group.elect(1);
    group.advance(heartbeat_interval);
    const auto index = group.propose(1, "book");
    group.deliver_only(is<AppendRequest>());
    group.drop(from(3) && to(1));
    group.deliver();
    REQUIRE(group.commit(1) == index);
    group.compact(1, index);
    group.advance(2 * heartbeat_interval);
    CHECK(group.snapshots_requested(1).empty());
    CHECK(group.raft(1).peers().at(1).match == index);
    CHECK(group.commit(3) == index);
}

TEST_CASE("a node wants no snapshot of entries that it has", "[snapshot]") {
    auto group = group_with_outdated_node();
    const auto& last = group.applied(1).back();
    CHECK(group.raft(3).wants_snapshot(last.index, last.term));
    CHECK_FALSE(group.raft(2).wants_snapshot(last.index, last.term));
    CHECK_FALSE(group.raft(1).wants_snapshot(last.index, last.term));
}

TEST_CASE("a candidate that gets a snapshot becomes a follower", "[snapshot]") {
    auto group = group_with_outdated_node();
    group.advance_clock(5s);
    group.tick(3);
    REQUIRE(group.raft(3).role() == Role::pre_candidate);
    group.install_snapshot(1, 3);
    CHECK(group.raft(3).role() == Role::follower);
    CHECK(group.raft(3).leader() == id(1));
    CHECK(group.last(3) == group.last(1));
    CHECK(group.raft(3).durable_index() == group.last(1));
}

TEST_CASE("a snapshot from a former leader does not restore its leadership", "[snapshot]") {
    auto group = group_with_outdated_node();
    group.step(3, Received{{id(2), id(3), Term{9}, AppendRequest{}}});
    REQUIRE(group.raft(3).term() == Term{9});
    group.install_snapshot(1, 3);
    CHECK(group.raft(3).term() == Term{9});
    CHECK(group.raft(3).leader() == id(2));
    CHECK(group.commit(3) == group.applied(1).back().index);
}

TEST_CASE("compaction stops at the applied index", "[snapshot][compaction]") {
    Group group(3);
    group.elect(1);
    group.propose_many(1, 5);
    group.deliver();
    group.isolate(1);
    group.propose_many(1, 5);
    const auto applied = group.applied(1).back().index;
    group.compact(1, applied);
    group.step(1, CompactionRequested{group.last(1)});
    CHECK(group.raft(1).first_index() == applied + 1);
    CHECK(group.raft(1).log_bytes() == 5);
}

} // namespace replication_test
