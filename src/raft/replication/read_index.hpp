#pragma once
/// \file
/// Linearizable reads (Ongaro 2014, section 6.4): ask the leader for its commit index, then wait until that
/// is applied here.
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/raft/consensus/raft.hpp>

#include "raft/replication/async.hpp"

namespace bookstore::replication {

struct Node;

/// Asks for read indexes in rounds. Callers that arrive during a round share the next one, because an index
/// is only valid for callers that asked before the round began. Loop thread only.
class ReadIndexBatcher {
public:
    using Answer = base::result<std::uint64_t>;
    /// Starts a round; complete() has to follow, now or later, by `deadline` at the latest.
    using Start = std::function<void(std::uint64_t round, base::TimePoint deadline)>;

    ReadIndexBatcher(TimerQueue& timers, Start start) : timers_(timers), start_(std::move(start)) {}

    net::Promise<Answer> ask(base::TimePoint deadline);
    void complete(std::uint64_t round, const Answer& answer);
    /// Ends the round and everyone who waits.
    void fail(base::Errc failure);

private:
    struct Caller : Waiter<std::uint64_t> {
        Caller(TimerQueue& timers, base::TimePoint d) : Waiter(timers, d), deadline(d) {}
        const base::TimePoint deadline;
    };
    using Callers = std::vector<std::unique_ptr<Caller>>;
    void start_round();

    TimerQueue& timers_;
    const Start start_;
    Callers current_; ///< in the round in progress
    Callers next_;
    std::uint64_t round_ = 0;
    bool in_progress_ = false;
};

/// Callers that wait until an index is applied. Loop thread only.
class AppliedIndexWaiters {
public:
    explicit AppliedIndexWaiters(TimerQueue& timers) : timers_(timers) {}

    net::Promise<base::result<std::uint64_t>> add(std::uint64_t index, base::TimePoint deadline);
    void applied(std::uint64_t index);
    void fail(base::Errc failure);

private:
    void complete_first(base::result<std::uint64_t> answer);

    TimerQueue& timers_;
    std::multimap<std::uint64_t, std::unique_ptr<Waiter<std::uint64_t>>> waiters_;
    std::size_t clean_up_at_ = 0; ///< with this many waiters, remove those whose deadline has passed
};

/// The reads of one replica. Loop thread only; the node outlives its coroutines.
class ReadIndex {
public:
    explicit ReadIndex(Node& node);
    void listen();

    boost::asio::awaitable<base::result<std::uint64_t>> read_barrier(base::TimePoint deadline);
    boost::asio::awaitable<base::result<std::uint64_t>> confirm_leader(base::TimePoint deadline);
    boost::asio::awaitable<base::result<std::uint64_t>> wait_applied(std::uint64_t index,
                                                                     base::TimePoint deadline);

    void applied(std::uint64_t index) { waiters_.applied(index); }
    /// From the Raft core.
    void answered(const consensus::ReadResult& answer);
    /// Leadership ended.
    void leadership_lost();
    /// Readers stop waiting for the former leader, which may hang.
    void leader_changed() { from_leader_.fail(base::Errc::not_leader); }
    void fail(base::Errc failure);
    /// The contents must not be read any more.
    void quarantined();

    AppliedIndexWaiters& waiters() { return waiters_; }

private:
    boost::asio::awaitable<void> ask_leader(std::uint64_t round, base::TimePoint deadline);
    boost::asio::awaitable<base::result<std::string>> serve(std::string request, base::TimePoint deadline);
    void ask_core(std::uint64_t round);
    void request_commit_updates();

    Node& node_;
    ReadIndexBatcher from_core_;   ///< while this replica leads
    ReadIndexBatcher from_leader_; ///< over the network
    AppliedIndexWaiters waiters_;
};

} // namespace bookstore::replication
