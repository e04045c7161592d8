#pragma once
/// \file
/// The progress of each other node as the leader knows it, and that of a majority.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <vector>

#include <bookstore/platform/base/time.hpp>
#include <bookstore/raft/consensus/types.hpp>

namespace bookstore::consensus {

/// Replication progress of one node.
struct Progress {
    enum class Mode : std::uint8_t {
        probe,     ///< it is unknown where the logs diverge: one request at a time
        replicate, ///< the logs agree below `next`: requests are pipelined
        snapshot,  ///< it needs compacted entries: only heartbeats until the caller has sent a snapshot
    };

    NodeId node = no_node;
    bool voter = true;
    bool joining = false; ///< asked to join, is in no configuration, and is dropped when it is silent
    std::uint64_t feature_level = 0; ///< the highest that it supports; 0: it has not answered yet

    Mode mode = Mode::probe;
    LogIndex match{};                  ///< durable there; never decreases within a term
    base::TimePoint match_known{};     ///< requests sent after this time left when `match` was known
    LogIndex next{1};                  ///< the first index to send
    bool probe_sent = false;           ///< a probe with entries waits for its reply
    std::vector<LogIndex> in_flight{}; ///< last index of each unanswered pipelined request
    LogIndex commit_sent{};
    base::TimePoint commit_updates_until{}; ///< until then it is sent each new commit index at once

    base::TimePoint heard{};       ///< sending time of the newest request that it answered; TimePoint{}: none
    base::TimePoint probe_start{}; ///< replies to requests sent until then say nothing about this probe

    // Not voters: has it caught up (4.2.1)?
    base::TimePoint joined_at{};      ///< joining learners only
    LogIndex catch_up_target{};       ///< end of the log when the present round of catching up began
    base::TimePoint catch_up_start{}; ///< of that round
    bool caught_up = false;           ///< the last round took less than T

    /// Whether a request with entries may leave now.
    bool can_send(std::size_t in_flight_max) const;
    /// A request with entries up to `last` left.
    void sent(LogIndex last);
    /// It holds everything up to `index`. `last_sent`: time of the newest request so far.
    void matched(LogIndex index, base::TimePoint last_sent);
    /// After matched(): ends what waits for this reply. `current`: it belongs to the present probe.
    void acknowledged(LogIndex index, bool current);
    /// Starts to probe at `index`. `last_sent`: time of the newest request so far.
    void probe_from(LogIndex index, base::TimePoint last_sent);
    void start_snapshot();
};

constexpr std::size_t majority_of(std::size_t voters) {
    return voters / 2 + 1;
}

/// The highest value that a majority has reached. `values` has one for each voter and is not empty.
template <typename T>
T reached_by_majority(std::vector<T> values) {
    const auto nth = values.begin() + static_cast<std::ptrdiff_t>(majority_of(values.size()) - 1);
    std::nth_element(values.begin(), nth, values.end(), std::greater<>{});
    return *nth;
}

} // namespace bookstore::consensus
