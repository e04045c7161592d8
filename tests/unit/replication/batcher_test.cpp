// From commands to log entries and back to the callers.
#include <algorithm>
#include <set>

#include <bookstore/platform/base/limits.hpp>

#include "raft/replication/batcher.hpp"
#include "support/catch_result.hpp"
#include "support/replica_group.hpp"

namespace batcher_test {

using namespace bookstore;
using namespace bookstore::test;
using replication::Batcher;
namespace limits = base::limits;

TEST_CASE("commands that arrive together share a log entry") {
    ServingGroup group(3);
    const auto last = group.replica(group.first).status().last_index;
    std::vector<std::shared_ptr<std::optional<ReplicaGroup::Outcome>>> proposals;
    for (unsigned i = 0; i < 100; ++i)
        proposals.push_back(group.propose(group.first, "a"));
    std::set<std::string> outcomes;
    for (const auto& proposal : proposals) {
        const auto outcome = group.wait(proposal);
        REQUIRE(outcome);
        CHECK(outcome->version == last + 1);
        outcomes.insert(outcome->outcome);
    }
    CHECK(outcomes.size() == proposals.size());
}

TEST_CASE("under load a second batch starts only when enough commands wait") {
    ServingGroup group(3);
    for (unsigned slot = 0; slot < 3; ++slot)
        group[slot].process->log_worker.set_latency(base::milliseconds(50));
    std::vector<std::shared_ptr<std::optional<ReplicaGroup::Outcome>>> proposals;
    const auto uncommitted = [&] {
        group.scheduler.run_for(base::milliseconds(1));
        const auto status = group.replica(group.first).status();
        return status.last_index - status.committed;
    };
    const auto propose = [&](std::size_t count) {
        for (std::size_t i = 0; i < count; ++i)
            proposals.push_back(group.propose(group.first, "a"));
    };
    propose(Batcher::few_commands + 1);
    CHECK(uncommitted() == 1);
    propose(Batcher::commands_worth_a_batch - 1);
    CHECK(uncommitted() == 1);
    propose(1);
    CHECK(uncommitted() == 2);
    for (const auto& proposal : proposals)
        REQUIRE(group.wait(proposal));
}

TEST_CASE("at most two batches are uncommitted") {
    ServingGroup group(3);
    for (unsigned slot = 0; slot < 3; ++slot)
        group[slot].process->log_worker.set_latency(base::milliseconds(50));
    std::vector<std::shared_ptr<std::optional<ReplicaGroup::Outcome>>> proposals;
    std::uint64_t most = 0;
    for (unsigned i = 0; i < 40; ++i) {
        proposals.push_back(group.propose(group.first, "a"));
        group.scheduler.run_for(base::milliseconds(1));
        const auto status = group.replica(group.first).status();
        most = std::max(most, status.last_index - status.committed);
    }
    CHECK(most == 2);
    std::set<std::uint64_t> entries;
    for (const auto& proposal : proposals) {
        const auto outcome = group.wait(proposal);
        REQUIRE(outcome);
        entries.insert(outcome->version);
    }
    CHECK(entries.size() <= 4);
}

TEST_CASE("a batch is bounded in bytes") {
    ServingGroup group(1);
    const std::string half(limits::batch_bytes_max * 2 / 5, 'x');
    const auto one = group.propose(0, half);
    const auto two = group.propose(0, half);
    const auto three = group.propose(0, half);
    const auto first = group.wait(one);
    REQUIRE(first);
    CHECK(group.wait(two)->version == first->version);
    CHECK(group.wait(three)->version == first->version + 1);
}

TEST_CASE("commands that are proposed together share an entry, on any replica") {
    ServingGroup group(3);
    const unsigned slot = GENERATE(0u, 1u, 2u);
    const auto propose = [&](replication::PackedStrings commands) {
        auto& replica = group.replica(slot);
        return group.wait(begin(
            group.scheduler, replica.propose_all_anywhere(std::move(commands), group.in(base::seconds(5)))));
    };
    const auto before = group.replica(group.first).applied();
    const auto applied = propose({"a", "b", "a"});
    REQUIRE(applied);
    CHECK(applied->outcomes == replication::PackedStrings{"1", "1", "2"});
    CHECK(applied->version == before + 1);
    CHECK(propose({"a"})->outcomes == replication::PackedStrings{"3"});
}

TEST_CASE("commands that are proposed together are limited in size and never split") {
    ServingGroup group(1);
    const auto propose = [&](replication::PackedStrings commands) {
        return begin(group.scheduler,
                     group.replica(0).propose_all(std::move(commands), group.in(base::seconds(5))));
    };
    const auto many = [](std::size_t count, const std::string& command) {
        replication::PackedStrings commands;
        for (std::size_t i = 0; i < count; ++i)
            commands.add(command);
        return commands;
    };
    const auto too_many = many(limits::batch_commands_max + 1, "a");
    const auto too_large = many(2, std::string(limits::command_bytes_max / 2 + 1, 'x'));
    CHECK(group.wait(propose(too_many)).error() == base::Errc::too_large);
    CHECK(group.wait(propose(too_large)).error() == base::Errc::too_large);

    const auto most_of_a_batch = many(limits::batch_commands_max * 2 / 3, "a");
    const auto one = propose(most_of_a_batch), two = propose(most_of_a_batch);
    const auto first = group.wait(one), second = group.wait(two);
    REQUIRE(first);
    REQUIRE(second);
    CHECK(second->version == first->version + 1);
    CHECK(second->outcomes.front() == std::to_string(most_of_a_batch.size() + 1));
}

TEST_CASE("a command over the size limit is refused") {
    ServingGroup group(1);
    CHECK(group.add(0, std::string(limits::command_bytes_max + 1, 'x')).error() == base::Errc::too_large);
    CHECK(group.add(0, std::string(limits::command_bytes_max, 'x')));
}

TEST_CASE("a full queue refuses commands") {
    ServingGroup group(3);
    const auto& replica = group.replica(group.first);
    group.isolate(group.first);
    // Two batches leave the queue and are never committed.
    std::size_t refused = 0;
    std::vector<std::shared_ptr<std::optional<ReplicaGroup::Outcome>>> proposals;
    for (std::size_t i = 0; i < 3 * limits::proposals_waiting_max; ++i) {
        proposals.push_back(group.propose(group.first, "a"));
        if (i % 4'096 == 0) group.scheduler.run_for(base::Duration::zero());
    }
    group.scheduler.run_for(base::Duration::zero());
    CHECK(replica.status().waiting <= limits::proposals_waiting_max);
    const auto together = begin(
        group.scheduler, group.replica(group.first).propose_all({"a", "b"}, group.in(base::seconds(1))));
    CHECK(group.wait(together).error() == base::Errc::overloaded);
    for (const auto& proposal : proposals) {
        if (proposal->has_value() && (*proposal)->has_error() &&
            (**proposal).error() == base::Errc::overloaded)
            ++refused;
    }
    CHECK(refused > 0);
    // The others end when the isolated leader steps down.
    REQUIRE(group.run([&] { return !group.replica(group.first).leading(); }));
    group.scheduler.run_for(base::Duration::zero());
    for (const auto& proposal : proposals)
        REQUIRE(proposal->has_value());
}

TEST_CASE("a follower refuses a command or forwards it to the leader") {
    ServingGroup group(3);
    const auto follower = (group.first + 1) % 3;
    CHECK(group.add(follower, "a").error() == base::Errc::not_leader);
    const auto added = group.add_anywhere(follower, "a");
    REQUIRE(added);
    CHECK(added->outcome == "1");
    REQUIRE(group.run_until_applied(follower, added->version));
    CHECK(group.machine(follower).value("a") == 1);
}

TEST_CASE("a forwarded command that is lost has an unknown outcome") {
    ServingGroup group(3);
    const auto follower = (group.first + 1) % 3;
    const auto passed_on =
        begin(group.scheduler, group.replica(follower).propose_anywhere("a", group.in(base::seconds(5))));
    group.scheduler.run_for(base::milliseconds(2)); // being written to the log
    group.crash(group.first);
    const auto outcome = group.wait(passed_on);
    REQUIRE(outcome.has_error());
    CHECK(base::outcome_is_unknown(outcome.error()));
}

TEST_CASE("after a lost election appended commands have an unknown outcome, queued ones are refused") {
    ServingGroup group(3);
    group.isolate(group.first);
    std::vector<std::shared_ptr<std::optional<ReplicaGroup::Outcome>>> appended;
    for (unsigned batch = 0; batch < 2; ++batch) {
        appended.push_back(group.propose(group.first, "a", base::seconds(30)));
        group.scheduler.run_for(base::milliseconds(1));
    }
    const auto waited = group.propose(group.first, "a", base::seconds(30));
    for (const auto& proposal : appended)
        CHECK(group.wait(proposal).error() == base::Errc::outcome_unknown);
    CHECK(group.wait(waited).error() == base::Errc::not_leader);

    // The other replicas never received it, so it is discarded.
    REQUIRE(group.run_until_leader(group.first));
    group.network.mend_all();
    const auto added = group.add_anywhere((group.first + 1) % 3, "a");
    REQUIRE(added);
    CHECK(added->outcome == "1");
    REQUIRE(group.run_until_applied(group.first, added->version));
    CHECK(group.machine(group.first).value("a") == 1);
}

TEST_CASE("a deadline ends the wait, not the command") {
    ServingGroup group(3);
    for (unsigned slot = 0; slot < 3; ++slot)
        group[slot].process->log_worker.set_latency(base::milliseconds(100));
    const auto impatient = group.add(group.first, "a", base::milliseconds(20));
    CHECK(impatient.error() == base::Errc::timed_out);
    const auto added = group.add(group.first, "a");
    REQUIRE(added);
    CHECK(added->outcome == "2");
}

TEST_CASE("a command whose deadline passes in the queue is never proposed") {
    ServingGroup group(3);
    for (unsigned slot = 0; slot < 3; ++slot)
        group[slot].process->log_worker.set_latency(base::milliseconds(100));
    const auto first = group.propose(group.first, "b");
    group.scheduler.run_for(base::milliseconds(1));
    const auto second = group.propose(group.first, "b");
    group.scheduler.run_for(base::milliseconds(1));
    const auto impatient = group.propose(group.first, "a", base::milliseconds(5));
    CHECK(group.wait(impatient).error() == base::Errc::timed_out);
    REQUIRE(group.wait(first));
    REQUIRE(group.wait(second));
    const auto later = group.add(group.first, "a");
    REQUIRE(later);
    CHECK(later->outcome == "1");
}

TEST_CASE("the next leader has every acknowledged command") {
    ServingGroup group(3);
    for (unsigned i = 0; i < 20; ++i)
        REQUIRE(group.add(group.first, "a"));
    group.crash(group.first, Crash::power_cut);
    REQUIRE(group.run_until_leader(group.first));
    const auto next = *group.leader();
    const auto added = group.add(next, "a");
    REQUIRE(added);
    CHECK(added->outcome == "21");
}

TEST_CASE("destroying a replica ends its calls") {
    ServingGroup group(3);
    const auto proposal = group.propose(group.first, "a");
    const auto deadline = group.in(base::seconds(5));
    const auto wait = begin(group.scheduler, group.replica(group.first).wait_applied(1'000, deadline));
    group.scheduler.run_for(base::Duration::zero());
    group.crash(group.first);
    CHECK(base::outcome_is_unknown(group.wait(proposal).error()));
    CHECK(group.wait(wait).error() == base::Errc::stopping);
}

namespace {

/// Appends without a disk and a network.
struct FakeLog final : Batcher::Log {
    std::optional<consensus::LogIndex> next_index() const override {
        return consensus::LogIndex{appended.size() + 1};
    }
    void append(std::shared_ptr<const std::string> payload) override {
        appended.push_back(std::move(payload));
    }

    std::vector<std::shared_ptr<const std::string>> appended;
};

} // namespace

TEST_CASE("a leader whose state store lags stops appending, until the full queue refuses commands") {
    VirtualScheduler scheduler;
    replication::TimerQueue timers(scheduler);
    FakeLog log;
    Batcher batcher(scheduler, timers, nullptr, log);
    batcher.lead(consensus::Term{1});
    const auto later = scheduler.now() + base::seconds(3'600);
    const auto add = [&] {
        const auto promise = batcher.add({"a"}, later);
        scheduler.run_for(base::milliseconds(1));
        batcher.committed(consensus::LogIndex{log.appended.size()});
        return promise;
    };
    for (int i = 0; i < 100; ++i)
        REQUIRE(add());
    CHECK(log.appended.size() == Batcher::batches_unapplied_max);
    std::size_t waiting = batcher.waiting();
    while (batcher.add({"a"}, later))
        ++waiting;
    CHECK(waiting == base::limits::proposals_waiting_max);
    CHECK(batcher.add({"a"}, later).error() == base::Errc::overloaded);

    replication::PackedStrings outcomes{"1"};
    batcher.applied(
        {consensus::LogIndex{1}, consensus::Term{1}, consensus::EntryKind::command, log.appended[0]},
        outcomes);
    scheduler.run_for(base::milliseconds(1));
    CHECK(log.appended.size() ==
          Batcher::batches_unapplied_max + 1); // one was applied, so one more is appended
}

TEST_CASE("the queue is limited in bytes, too") {
    VirtualScheduler scheduler;
    replication::TimerQueue timers(scheduler);
    FakeLog log;
    Batcher batcher(scheduler, timers, nullptr, log);
    const std::string large(base::limits::command_bytes_max, 'x');
    constexpr auto fit = Batcher::waiting_bytes_max / base::limits::command_bytes_max;
    const auto fill = [&] {
        std::size_t taken = 0;
        while (batcher.add({large}, scheduler.now() + base::seconds(1)))
            ++taken;
        return taken;
    };
    CHECK(fill() == fit); // it does not lead yet
    CHECK(batcher.add({"a"}, scheduler.now() + base::seconds(1)).error() == base::Errc::overloaded);
    SECTION("it is empty when all that waited has failed") {
        batcher.stop(base::Errc::outcome_unknown, base::Errc::not_leader);
        CHECK(fill() == fit);
    }
    SECTION("batches that form make room") {
        batcher.lead(consensus::Term{1});
        scheduler.run_for(base::milliseconds(10));
        REQUIRE(log.appended.size() == Batcher::batches_in_flight_max);
        CHECK(fill() == log.appended.size());
    }
    SECTION("so do those that have waited in vain, when a batch forms without them") {
        scheduler.run_for(base::seconds(2));
        batcher.lead(consensus::Term{1});
        scheduler.run_for(base::milliseconds(10));
        CHECK(log.appended.empty());
        CHECK(fill() == fit);
    }
}

TEST_CASE("packed strings survive encoding, and other bytes are rejected") {
    const std::vector<std::string> commands{"", "a", std::string(300, 'x'), std::string("\0\xff", 2)};
    replication::PackedStrings list;
    for (const auto& command : commands)
        list.add(command);
    CHECK(list.size() == commands.size());
    CHECK(list.bytes() == 303);
    CHECK(std::equal(list.begin(), list.end(), commands.begin(), commands.end()));
    base::ByteWriter out;
    list.write(out);
    const auto bytes = out.take();
    CHECK(replication::PackedStrings::read(bytes) == list);
    CHECK(replication::read_views(bytes) == std::vector<std::string_view>(commands.begin(), commands.end()));
    for (std::size_t size = 0; size < bytes.size(); ++size) {
        CHECK_FALSE(replication::PackedStrings::read(std::string_view(bytes).substr(0, size)));
        CHECK_FALSE(replication::read_views(std::string_view(bytes).substr(0, size)));
    }
    CHECK_FALSE(replication::PackedStrings::read(bytes + "x"));
    CHECK_FALSE(replication::read_views(bytes + "x"));
}

TEST_CASE("joined lists contain all strings") {
    const replication::PackedStrings none, first{"a", "b"}, second{std::string_view(), "c"};
    const auto joined =
        replication::PackedStrings::read(replication::PackedStrings::join({&none, &first, &second}));
    CHECK(joined == replication::PackedStrings{"a", "b", std::string_view(), "c"});
    CHECK(joined->bytes() == 3);
    CHECK(replication::PackedStrings::read(replication::PackedStrings::join({}))->empty());
}

} // namespace batcher_test
