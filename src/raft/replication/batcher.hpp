#pragma once
/// \file
/// From commands to log entries, and from applied entries back to the callers.
///
///   queue → pending batch (waits for the pre-propose hook; at most one) → in flight (appended) → applied
///
/// While batches are in flight, commands gather in the queue: one log entry, one sync and one round trip
/// serve all of them.
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/raft/consensus/types.hpp>
#include <bookstore/raft/replication/replica.hpp>

#include "raft/replication/async.hpp"

namespace bookstore::replication {

/// Loop thread only.
class Batcher {
public:
    /// The second batch keeps disks and network busy while the first is replicated. A third brought nothing
    /// in measurements and makes batches smaller.
    static constexpr std::size_t batches_in_flight_max = 2;
    /// A batch costs every replica a sync and some messages. This many waiting commands justify one at once.
    static constexpr std::size_t commands_worth_a_batch = 64;
    /// A batch this small indicates low load, where nobody needs to wait for the batch before.
    static constexpr std::size_t few_commands = 4;
    /// How many commands must wait to start a second batch while one of `first` commands is in flight.
    static constexpr std::size_t worth_a_second(std::size_t first) {
        return first <= few_commands ? first : commands_worth_a_batch;
    }
    /// Counts batches that are committed but not applied, too: a slow state store leads to a full queue and
    /// refused commands, not to unbounded memory.
    static constexpr std::size_t batches_unapplied_max = 16;
    /// In the queue, in addition to the limit on their number (limits::proposals_waiting_max).
    static constexpr std::size_t waiting_bytes_max = 16u << 20;

    /// The Raft log that batches are appended to.
    class Log {
    public:
        /// Index of the next appended entry; nothing while this replica may not append.
        virtual std::optional<consensus::LogIndex> next_index() const = 0;
        /// Appends at next_index().
        virtual void append(std::shared_ptr<const std::string> payload) = 0;

    protected:
        ~Log() = default;
    };

    /// `hook` may be null. All references outlive the batcher.
    Batcher(base::Scheduler& scheduler, TimerQueue& timers, PreProposeHook* hook, Log& log)
        : scheduler_(scheduler), timers_(timers), hook_(hook), log_(log) {}

    /// Queues at least one command; they stay in one batch. Errc::too_large, overloaded. The caller checked
    /// that this replica leads.
    base::result<net::Promise<base::result<BatchResult>>> add(PackedStrings commands,
                                                              base::TimePoint deadline);

    /// This replica leads `term` and has committed an entry of it: proposing begins.
    void lead(consensus::Term term);
    /// Proposing ends. Appended commands fail with `in_flight`, all others with `refusal`: they had no
    /// effect.
    void stop(base::Errc in_flight, base::Errc refusal);
    /// Between lead() and stop().
    bool leads() const { return term_.has_value(); }

    void committed(consensus::LogIndex index);
    /// Whether a caller waits for the outcomes of the entry at `index`, the next one to be applied.
    bool awaits(consensus::LogIndex index) const {
        return !in_flight_.empty() && in_flight_.front().index == index;
    }
    void applied(const consensus::Entry& entry, PackedStrings& outcomes);

    std::size_t waiting() const { return waiting_; } ///< commands in the queue
    bool idle() const { return queue_.empty() && !pending_ && in_flight_.empty(); }
    /// Index of the pending batch, which the hook knows; 0: none.
    std::uint64_t announced_index() const { return pending_ ? number(pending_->index) : 0; }

private:
    /// Commands that one caller proposed together.
    struct PendingProposal : Waiter<BatchResult> {
        PendingProposal(PackedStrings c, TimerQueue& timers, base::TimePoint deadline)
            : Waiter(timers, deadline),
              commands(std::move(c)),
              size(commands.size()),
              bytes(commands.bytes()) {}
        PackedStrings commands; ///< released when they are in the log
        const std::size_t size;
        const std::size_t bytes;
    };
    struct Batch {
        consensus::LogIndex index{};
        std::vector<std::unique_ptr<PendingProposal>> proposals;
        std::size_t size = 0; ///< in commands
    };

    void schedule();
    void start_batch();
    bool worth_a_batch() const;
    Batch take_from_queue();
    void return_to_queue(Batch batch);
    void announce();
    void ready(std::uint64_t batch);
    void append_pending();

    base::Scheduler& scheduler_;
    TimerQueue& timers_;
    PreProposeHook* hook_;
    Log& log_;

    std::deque<std::unique_ptr<PendingProposal>> queue_;
    std::size_t waiting_ = 0;     ///< commands in the queue
    std::size_t queue_bytes_ = 0; ///< of the commands in the queue
    std::optional<Batch> pending_;
    std::uint64_t pending_number_ = 0; ///< identifies the pending batch to a late `ready`
    bool announcing_ = false;          ///< inside PreProposeHook::prepare()
    bool ready_at_once_ = false;       ///< `ready` was called there
    std::deque<Batch> in_flight_;
    consensus::LogIndex committed_{};
    std::optional<consensus::Term> term_;
    bool scheduled_ = false;
    CallbackGuard guard_;
};

} // namespace bookstore::replication
