#pragma once
/// \file
/// The disk of a node: what it holds, and how long writes take.
#include <cstdint>
#include <deque>
#include <functional>
#include <vector>

#include <bookstore/raft/consensus/raft.hpp>

#include "sim/raft/faults.hpp"

namespace bookstore::sim {

/// The result of all durable writes.
class DurableState {
public:
    explicit DurableState(consensus::Configuration configuration)
        : configuration_(std::move(configuration)) {}

    void write(const consensus::Persist& step);
    /// A snapshot replaces log and state.
    void install(consensus::LogIndex base, consensus::Term base_term, consensus::Configuration configuration);
    /// The state machine's checkpoint: everything up to `applied` survives a crash.
    void checkpoint(consensus::LogIndex applied) { applied_ = applied; }

    consensus::LogIndex base() const { return base_; }
    consensus::LogIndex last_index() const { return base_ + entries_.size(); }
    /// Null when the log does not hold `index`.
    const consensus::Entry* find(consensus::LogIndex index) const;
    /// The input of a core that starts from this disk.
    consensus::Restored restored() const;

private:
    consensus::Configuration configuration_;
    consensus::HardState hard_state_;
    consensus::LogIndex base_{};
    consensus::Term base_term_{};
    consensus::LogIndex applied_{};
    std::vector<consensus::Entry> entries_;
};

/// Writes in order, and slowly. A crash loses pending writes, but may keep the first of them.
class Disk {
public:
    /// Everything up to `sequence` is durable.
    using Persisted = std::function<void(std::uint64_t sequence)>;

    /// The references outlive the disk.
    Disk(Schedule& schedule, base::Random& random, const Conditions& conditions, DurableState content,
         Persisted persisted);

    void write(consensus::Persist step);
    /// Nothing becomes durable for `duration`.
    void stall(base::Duration duration) { stalled_until_ = schedule_.now() + duration; }
    void crash();

    DurableState content;

private:
    void start();
    void finish();

    Schedule& schedule_;
    base::Random& random_;
    const Conditions& conditions_;
    Persisted persisted_;
    std::deque<consensus::Persist> queue_;
    std::size_t writing_ = 0;   ///< the first so many of the queue
    std::uint64_t crashes_ = 0; ///< completions from before a crash are void
    base::TimePoint stalled_until_{};
};

} // namespace bookstore::sim
