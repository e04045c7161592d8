#include <catch2/catch.hpp>

#include "raft/consensus/log.hpp"
#include "unit/consensus/entries.hpp"

namespace log_test {

using namespace bookstore;
using namespace bookstore::consensus;

TEST_CASE("an empty log ends at its base", "[log]") {
    const Log fresh({}, {}, {});
    CHECK(fresh.last_index() == LogIndex{0});
    CHECK(fresh.term_at(LogIndex{0}) == Term{0});
    CHECK_FALSE(fresh.term_at(LogIndex{1}));

    const Log compacted(LogIndex{7}, Term{3}, {});
    CHECK(compacted.last_index() == LogIndex{7});
    CHECK(compacted.last_term() == Term{3});
    CHECK(compacted.term_at(LogIndex{7}) == Term{3});
    CHECK_FALSE(compacted.term_at(LogIndex{6}));
}

TEST_CASE("append, truncate and compact keep indexes, terms and bytes", "[log]") {
    Log log({}, {}, entries(1, {1, 1, 2}));
    log.append(entry(4, 3, "four"));
    CHECK(log.last_index() == LogIndex{4});
    CHECK(log.bytes() == 7);

    log.compact_to(LogIndex{2});
    CHECK(log.base() == LogIndex{2});
    CHECK(log.term_at(LogIndex{2}) == Term{1});
    CHECK_FALSE(log.term_at(LogIndex{1}));
    CHECK(log.term_at(LogIndex{4}) == Term{3});
    CHECK(log.bytes() == 5);

    log.truncate_from(LogIndex{4});
    CHECK(log.last_index() == LogIndex{3});
    CHECK(log.last_term() == Term{2});
    CHECK(log.bytes() == 1);

    log.compact_to(LogIndex{3});
    CHECK(log.last_term() == Term{2});
    CHECK(log.bytes() == 0);

    log.reset(LogIndex{9}, Term{5});
    CHECK(log.last_index() == LogIndex{9});
    CHECK(log.last_term() == Term{5});
}

TEST_CASE("a log contains all compacted entries, whatever their term", "[log]") {
    const Log log(LogIndex{2}, Term{1}, entries(3, {2}));
    CHECK(log.contains(LogIndex{1}, Term{9}));
    CHECK(log.contains(LogIndex{2}, Term{1}));
    CHECK_FALSE(log.contains(LogIndex{2}, Term{2}));
    CHECK(log.contains(LogIndex{3}, Term{2}));
    CHECK_FALSE(log.contains(LogIndex{4}, Term{2}));
}

TEST_CASE("logs are compared by last term, then by length", "[log]") {
    const Log log({}, {}, entries(1, {1, 2}));
    CHECK(log.is_up_to_date(LogIndex{2}, Term{2}));
    CHECK(log.is_up_to_date(LogIndex{1}, Term{3}));
    CHECK_FALSE(log.is_up_to_date(LogIndex{1}, Term{2}));
    CHECK_FALSE(log.is_up_to_date(LogIndex{9}, Term{1}));
}

TEST_CASE("a search for the conflict skips whole terms", "[log]") {
    const Log log(LogIndex{2}, Term{2}, entries(3, {4, 4, 6, 6}));
    CHECK(log.find_conflict_by_term(LogIndex{9}, Term{9}) == LogIndex{6});
    CHECK(log.find_conflict_by_term(LogIndex{5}, Term{9}) == LogIndex{5});
    CHECK(log.find_conflict_by_term(LogIndex{6}, Term{5}) == LogIndex{4});
    CHECK(log.find_conflict_by_term(LogIndex{6}, Term{3}) == LogIndex{2});
    CHECK(log.find_conflict_by_term(LogIndex{6}, Term{1}) ==
          LogIndex{1}); // below the base: only a snapshot helps
    CHECK(log.find_conflict_by_term(LogIndex{0}, Term{0}) == LogIndex{0});
}

TEST_CASE("a slice has at least one entry and otherwise respects the limit of bytes", "[log]") {
    Log log({}, {}, {});
    for (std::uint64_t index = 1; index <= 4; ++index)
        log.append(entry(index, 1, std::string(10, 'x')));
    CHECK(log.slice(LogIndex{2}, LogIndex{4}, 1).size() == 1);
    CHECK(log.slice(LogIndex{2}, LogIndex{4}, 20).size() == 2);
    CHECK(log.slice(LogIndex{2}, LogIndex{4}, 29).size() == 2);
    CHECK(log.slice(LogIndex{2}, LogIndex{4}, 1'000).size() == 3);
    CHECK(log.slice(LogIndex{2}, LogIndex{4}, 1'000).front().index == LogIndex{2});
}

namespace {
const base::TimePoint start{std::chrono::seconds(1)};
}

TEST_CASE("an event without changes writes nothing", "[persist]") {
    PersistTracker disk(LogIndex{0});
    CHECK_FALSE(disk.take(start));
    CHECK_FALSE(disk.waiting_since());
}

TEST_CASE("all changes of an event are one write", "[persist]") {
    PersistTracker disk(LogIndex{5});
    disk.write(HardState{Term{2}, NodeId{1}});
    disk.truncate_from(LogIndex{4});
    disk.append(entry(4, 2));
    const auto step = disk.take(start);
    REQUIRE(step);
    CHECK(step->hard_state == HardState{Term{2}, NodeId{1}});
    CHECK(step->truncate_from == LogIndex{4});
    CHECK(step->append.size() == 1);
    CHECK_FALSE(disk.take(start));
}

TEST_CASE("an entry is durable when the write that appended it is", "[persist]") {
    PersistTracker disk(LogIndex{0});
    disk.append(entry(1, 1));
    const auto first = disk.take(start)->sequence;
    disk.append(entry(2, 1));
    const auto second = disk.take(start + std::chrono::seconds(1))->sequence;
    CHECK(disk.durable_index() == LogIndex{0});
    CHECK(disk.waiting_since() == start);
    disk.persisted(first);
    CHECK(disk.durable_index() == LogIndex{1});
    CHECK(disk.waiting_since() == start + std::chrono::seconds(1));
    disk.persisted(second);
    CHECK(disk.durable_index() == LogIndex{2});
    CHECK_FALSE(disk.waiting_since());
}

TEST_CASE("a pending write does not make entries durable that were truncated since", "[persist]") {
    PersistTracker disk(LogIndex{1});
    disk.append(entry(2, 1));
    disk.append(entry(3, 1));
    const auto first = disk.take(start)->sequence;
    disk.truncate_from(LogIndex{3});
    disk.append(entry(3, 2));
    const auto second = disk.take(start)->sequence;
    disk.persisted(first);
    CHECK(disk.durable_index() == LogIndex{2});
    disk.persisted(second);
    CHECK(disk.durable_index() == LogIndex{3});
}

TEST_CASE("truncated entries are not durable", "[persist]") {
    PersistTracker disk(LogIndex{9});
    disk.truncate_from(LogIndex{4});
    CHECK(disk.durable_index() == LogIndex{3});
}

TEST_CASE("hard state and log have their own sequences", "[persist]") {
    PersistTracker disk(LogIndex{0});
    disk.write(HardState{Term{1}, NodeId{1}});
    disk.take(start);
    disk.append(entry(1, 1));
    disk.take(start);
    CHECK(disk.hard_state_sequence() == 1);
    CHECK(disk.log_sequence() == 2);
    CHECK(disk.is_durable(0));
    CHECK_FALSE(disk.is_durable(disk.hard_state_sequence()));
    disk.persisted(1);
    CHECK(disk.is_durable(disk.hard_state_sequence()));
    CHECK_FALSE(disk.is_durable(disk.log_sequence()));
}

} // namespace log_test
