#pragma once
/// \file
/// The log in memory, and how much of it and of the hard state is on disk.
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include <bookstore/platform/base/time.hpp>
#include <bookstore/raft/consensus/raft.hpp>

namespace bookstore::consensus {

/// All entries after the compacted prefix, whether durable or not.
class Log {
public:
    /// `entries` are consecutive from base + 1; `base` is the last compacted index (0: none).
    Log(LogIndex base, Term base_term, std::vector<Entry> entries);

    LogIndex base() const { return base_; }
    LogIndex last_index() const { return base_ + entries_.size(); }
    Term last_term() const { return entries_.empty() ? base_term_ : entries_.back().term; }
    std::size_t bytes() const { return bytes_; }

    /// Known from the base to the last index.
    std::optional<Term> term_at(LogIndex index) const;
    /// The log has this entry, or has compacted it: compacted entries are committed, so they are the same
    /// everywhere.
    bool contains(LogIndex index, Term term) const;
    /// A candidate whose log ends with (`index`, `term`) may lead this node (3.6.1).
    bool is_up_to_date(LogIndex index, Term term) const;
    /// The highest index, not above `limit`, whose term is not above `term`: there and below two logs may
    /// agree. Below the base when no such index is known.
    LogIndex find_conflict_by_term(LogIndex limit, Term term) const;

    void append(Entry entry);
    void truncate_from(LogIndex index); ///< above the base
    void compact_to(LogIndex index);    ///< from the base to the last index
    void reset(LogIndex base, Term base_term);

    /// Entries `from` to `last`, as many as fit into `bytes_max`, but at least one.
    std::vector<Entry> slice(LogIndex from, LogIndex last, std::size_t bytes_max) const;

private:
    const Entry& at(LogIndex index) const { return entries_[static_cast<std::size_t>(index - base_ - 1)]; }

    LogIndex base_;
    Term base_term_;
    std::deque<Entry> entries_;
    std::size_t bytes_ = 0; ///< of payload
};

/// Collects the changes of one event into one Persist update, and tracks which updates are durable. Updates
/// become durable in order, so one sequence number describes the progress of the disk. An entry is durable
/// when the update that appended it is, unless it was truncated since.
class PersistTracker {
public:
    /// `durable`: last index of the restored log.
    explicit PersistTracker(LogIndex durable) : durable_index_(durable) {}

    void write(const HardState& hard_state);
    void truncate_from(LogIndex index);
    void append(Entry entry);
    void compact_to(LogIndex index, std::optional<Configuration> base_configuration);
    /// Ends the update; empty when nothing has changed.
    std::optional<Persist> take(base::TimePoint now);

    void persisted(std::uint64_t sequence);
    /// A snapshot replaced the log on disk. No update is pending.
    void reset(LogIndex base);

    bool is_durable(std::uint64_t sequence) const { return sequence <= durable_sequence_; }
    LogIndex durable_index() const { return durable_index_; }
    /// The updates with the newest hard state and the newest change of the log.
    std::uint64_t hard_state_sequence() const { return hard_state_sequence_; }
    std::uint64_t log_sequence() const { return log_sequence_; }
    /// When the oldest pending update was issued.
    std::optional<base::TimePoint> waiting_since() const;

private:
    struct Pending {
        std::uint64_t sequence = 0;
        LogIndex last_index{}; ///< of the entries that the update appends; 0: none
        base::TimePoint issued{};
    };
    Persist& current_update();

    std::optional<Persist> update_;
    std::deque<Pending> pending_;
    std::uint64_t sequence_ = 0;
    std::uint64_t durable_sequence_ = 0;
    std::uint64_t hard_state_sequence_ = 0;
    std::uint64_t log_sequence_ = 0;
    LogIndex durable_index_;
};

} // namespace bookstore::consensus
