// The lines from which `bookstorectl demo` knows the state of a replica.
#include "raft/replication/trace.hpp"

#include <catch2/catch.hpp>

#include "support/captured_stderr.hpp"

namespace trace_test {

using namespace bookstore;

namespace {

/// Slot 1 of three, whose log has ten entries: nine of term 1, and one of term 2.
class TracedVoter {
public:
    TracedVoter() { base::log::start("test", base::log::Level::trace); }

    /// The lines that `event` causes at `time_ms`.
    std::string step(consensus::Event event, std::int64_t time_ms) {
        const std::size_t before = log_.text().size();
        replication::traced_step(raft_, std::move(event), base::TimePoint(base::milliseconds(time_ms)),
                                 "catalog", node(1));
        return log_.text().substr(before);
    }
    std::string receive(unsigned from, std::uint64_t term, decltype(consensus::Message::body) body,
                        std::int64_t time_ms) {
        return step(consensus::Received{{node(from), node(1), consensus::Term{term}, std::move(body)}},
                    time_ms);
    }

private:
    static consensus::NodeId node(unsigned slot) { return consensus::NodeId{0x700 + slot}; }
    static consensus::Restored restored() {
        consensus::Restored disk;
        disk.hard_state.term = consensus::Term{2};
        disk.configuration.voters = {node(0), node(1), node(2)};
        for (std::uint64_t index = 1; index <= 10; ++index)
            disk.entries.push_back({consensus::LogIndex{index}, consensus::Term{index < 10 ? 1U : 2U},
                                    consensus::EntryKind::noop, std::make_shared<const std::string>()});
        return disk;
    }

    test::CapturedStderr log_;
    base::Random random_{1};
    consensus::Raft raft_{{.self = node(1)}, restored(), random_, base::TimePoint(base::milliseconds(1))};
};

consensus::VoteRequest request_with_log(bool pre, std::uint64_t index, std::uint64_t term) {
    return {.pre = pre, .last_index = consensus::LogIndex{index}, .last_term = consensus::Term{term}};
}

} // namespace

TEST_CASE("a follower's trace has its leader, the end of its log and its timer") {
    TracedVoter voter;
    const consensus::AppendRequest heartbeat{.prev_index = consensus::LogIndex{10},
                                             .prev_term = consensus::Term{2},
                                             .commit = consensus::LogIndex{9}};
    CHECK_THAT(voter.receive(2, 2, heartbeat, 700),
               Catch::Contains("raft state group=catalog at_us=700000 slot=1 role=follower term=2 leader=2 "
                               "voter=true voters=3 last=10 durable=10 commit=9 terms=1,1,1,1,1,1,1,2 "
                               "timer_us=1"));
}

TEST_CASE("a leader's trace has only changes") {
    TracedVoter voter;
    CHECK_THAT(voter.step(consensus::Tick{}, 1'000),
               Catch::Contains("role=pre-candidate term=2 leader=none"));
    CHECK_THAT(voter.receive(0, 3, consensus::VoteReply{.pre = true, .granted = true}, 1'001),
               Catch::Contains("role=candidate term=3"));
    voter.step(consensus::Persisted{1}, 1'002);
    CHECK_THAT(voter.receive(0, 3, consensus::VoteReply{.granted = true}, 1'003),
               Catch::Contains("role=leader term=3 leader=1") && Catch::Contains("2,3 timer_us=none"));
    CHECK(voter.step(consensus::Tick{}, 1'100).empty());
}

TEST_CASE("the trace has the reason for a refused vote") {
    TracedVoter voter;
    const bool pre = GENERATE(true, false);
    if (pre) // just after a start, a replica must assume that it has a leader
        CHECK_THAT(voter.receive(2, 3, request_with_log(pre, 10, 2), 2), Catch::Contains("reason=leader"));
    CHECK_THAT(voter.receive(2, 1, request_with_log(pre, 10, 2), 1'000),
               Catch::Contains("refused a vote group=catalog at_us=1000000 candidate=2 reason=term"));
    CHECK_THAT(voter.receive(2, 3, request_with_log(pre, 12, 1), 1'001), Catch::Contains("reason=log"));
    CHECK_THAT(voter.receive(2, 3, request_with_log(pre, 10, 2), 1'002), !Catch::Contains("refused"));
    if (!pre)
        CHECK_THAT(voter.receive(0, 3, request_with_log(pre, 10, 2), 1'003),
                   Catch::Contains("candidate=0 reason=voted"));
}

} // namespace trace_test
