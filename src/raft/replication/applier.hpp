#pragma once
/// \file
/// Applies committed entries to the state machine, writes the changed rows to the state's store, makes that
/// durable now and then, and tells how far the log may be compacted.
#include <cstdint>
#include <deque>
#include <exception>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <bookstore/platform/base/scheduler.hpp>
#include <bookstore/platform/base/state_machine.hpp>
#include <bookstore/platform/base/worker.hpp>
#include <bookstore/raft/consensus/types.hpp>
#include <bookstore/raft/replication/packed_strings.hpp>
#include <bookstore/raft/storage/state_store.hpp>

#include "raft/replication/async.hpp"

namespace bookstore::replication {

/// How far the log can be compacted so that a given number of bytes remains: marks along the applied log.
class LogRetention {
public:
    explicit LogRetention(std::size_t keep_bytes) : keep_bytes_(keep_bytes) {}

    void applied(std::uint64_t index, std::size_t bytes);
    /// The highest index with at least keep_bytes of applied log behind it; 0: none.
    std::uint64_t compactable() const;
    void clear();

private:
    struct Mark {
        std::uint64_t index = 0;
        std::uint64_t total = 0; ///< bytes applied up to and including the index
    };
    std::size_t keep_bytes_;
    std::uint64_t total_ = 0;
    std::deque<Mark> marks_; ///< keep_bytes / 64 apart, so their number is bounded
};

/// Loop thread only. The store may lag behind the state machine, because the log contains what it lacks:
/// changes gather for some seconds, only the last change of each row is written, and one transaction is in
/// progress at a time. Many entries are applied over several turns of the loop; when the store lags too far,
/// applying waits. A transaction that is blocked (storage::WriteBlocked) is repeated until it succeeds.
class Applier {
public:
    using Position = storage::StateStore::Position;

    class Client {
    public:
        /// Whether a caller here waits for the outcomes of that entry.
        virtual bool awaits_outcomes(consensus::LogIndex index) const = 0;
        /// After each entry; `outcomes` is empty unless awaited.
        virtual void entry_applied(const consensus::Entry& entry, PackedStrings& outcomes) = 0;
        /// After the entries of one turn, and after a snapshot.
        virtual void progressed() = 0;
        /// The state is durable up to `index`, and enough log remains behind it: compact the log up to there.
        /// Up to `required` this is mandatory, even if a follower still needs the entries, because
        /// the log must not grow further.
        virtual void compact_log(std::uint64_t index, std::uint64_t required) = 0;
        /// While there is none, nothing is written; call store() when there is some again.
        virtual bool has_disk_space() const = 0;
        /// Called once.
        virtual void state_failed(const std::string& cause) = 0;

    protected:
        ~Client() = default;
    };
    struct Options {
        std::size_t checkpoint_bytes = 0; ///< of applied log between two checkpoints
        std::size_t log_keep_bytes = 0;
        /// Of applied log that is kept for a follower that receives a snapshot.
        std::size_t log_bytes_max = 0;
    };

    /// All references outlive the applier.
    Applier(base::StateMachine& machine, storage::StateStore& store, base::Worker& worker,
            base::Scheduler& scheduler, Options options, Client& client);

    /// At most this much may wait to be applied. The caller should take no more entries then; what is
    /// committed may be added all the same.
    static constexpr std::size_t backlog_bytes_max = 32u << 20;
    /// With this many changed rows to store, no entry is applied until the store has taken them.
    static constexpr std::size_t changed_rows_max = 65'536;

    /// `position`: what the machine holds. `log`: the entries in the log, of which some are applied.
    void start(Position position, const std::vector<consensus::Entry>& log);

    /// Committed entries, without a gap.
    void add(std::vector<consensus::Entry> entries);
    bool backlog_full() const { return backlog_bytes_ >= backlog_bytes_max; }
    std::uint64_t applied() const { return position_.index; }
    /// Index of the last checkpoint; 0: none since the start.
    std::uint64_t durable() const { return durable_; }

    /// Writes the changes now, unless a transaction is in progress.
    void store();
    /// Makes a checkpoint now. Calls `done`, if any, afterwards, also when it was blocked.
    void checkpoint(std::function<void()> done = {});
    /// Nothing is left to write, for now.
    bool stored() const { return !storing_ && !may_store(); }
    /// Why the last transaction was blocked; empty: it was not.
    const std::string& blockage() const { return blockage_; }

    /// Stops applying and storing while the contents are replaced.
    void pause() { paused_ = true; }
    void resume();
    /// While paused: the log was restarted behind a snapshot, so the waiting entries are obsolete.
    void log_restarted();
    /// Machine and store hold a snapshot at `position`: continues behind it.
    void continue_at(Position position);
    /// Nothing more is applied or written.
    void halt();

private:
    struct Transaction {
        base::RowChanges changes;
        Position position;
        std::uint64_t digest = 0;
    };

    void apply_some();
    void apply(const consensus::Entry& entry);
    void count_applied(const consensus::Entry& entry);
    void store_soon();
    bool may_store() const;
    void store_completed(const std::exception_ptr& failure);
    void store_blocked(std::string cause);
    void checkpoint_if_due();
    void checkpoint_completed(std::uint64_t durable, const std::exception_ptr& failure);
    void compact();
    void failed(const std::exception_ptr& failure);

    base::StateMachine& machine_;
    storage::StateStore& store_;
    base::Worker& worker_;
    base::Scheduler& scheduler_;
    const Options options_;
    Client& client_;

    std::deque<consensus::Entry> backlog_; ///< payloads are shared with the Raft log
    std::size_t backlog_bytes_ = 0;        ///< of their payloads
    Position position_;
    std::size_t turn_commands_ = 0; ///< applied in this turn of the loop
    bool turn_posted_ = false;
    bool paused_ = false;
    bool halted_ = false;

    std::uint64_t submitted_ = 0; ///< index that the store reaches with the last transaction
    std::unique_ptr<base::Timer> store_timer_;
    std::shared_ptr<Transaction> transaction_; ///< in progress, or blocked
    bool storing_ = false;
    std::string blockage_;
    std::unique_ptr<base::Timer> retry_timer_; ///< while a blocked transaction waits

    LogRetention retention_;
    LogRetention longest_retention_;
    std::size_t bytes_since_checkpoint_ = 0;
    bool checkpointing_ = false;
    std::uint64_t durable_ = 0;
    std::uint64_t compacted_ = 0; ///< the last index passed to Client::compact_log()
    CallbackGuard guard_;
};

} // namespace bookstore::replication
