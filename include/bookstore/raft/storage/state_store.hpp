#pragma once
/// \file
/// The rows of a state machine on disk: `state.db`, in tables that `sqlite3` shows an operator as they are.
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <bookstore/platform/base/state_machine.hpp>
#include <bookstore/raft/storage/corruption.hpp>

namespace bookstore::storage {

/// Thread: any one at a time; in production the state's worker, except for load() before it starts.
/// Failures throw std::runtime_error (or derived) that names the file and the cause. After a failed write the
/// store refuses all further ones, because later changes must not be stored without earlier ones. The
/// exception is WriteBlocked (write_blocked.hpp): the caller repeats those changes before any later ones.
class StateStore {
public:
    virtual ~StateStore() = default;

    struct Position {
        std::uint64_t index = 0; ///< applied index
        std::uint64_t term = 0;
    };

    /// Clears `machine`, gives it every row that is not archived, and returns the position of the rows.
    /// Throws CorruptionError when the file cannot be read, `machine` refuses a row, or its digest is not the
    /// stored one then.
    virtual Position load(base::StateMachine& machine) = 0;

    /// Throws CorruptionError when a row does not match its checksum.
    virtual std::vector<base::Row> read(const base::Selection& selection) = 0;

    /// After load() has thrown CorruptionError: keeps the file under another name for an operator, in place
    /// of one kept earlier, and begins an empty one at position 0. Returns the name.
    virtual std::string preserve_corrupt() = 0;

    /// Stores the changes, the new position and the digest of all rows (base::StateMachine::digest()) in one
    /// transaction. It is not synced: a power cut may take the state back to the last checkpoint, and the log
    /// replays the rest. Makes a checkpoint when SQLite's write-ahead log has grown by 64 MiB since the last.
    virtual void apply(const base::RowChanges& changes, Position position, std::uint64_t digest) = 0;

    /// Reads the next `max_bytes` of rows back from the file and, at the end of a pass, compares their sum
    /// with the stored digest. Changes may be applied between the calls. Throws CorruptionError when the rows
    /// are not those that were stored; the next call then begins another pass.
    virtual ScrubProgress scrub(std::size_t max_bytes) = 0;
    /// Throws FileLost (file.hpp) if the open file has left its directory.
    virtual void require_file() {}

    /// Makes all applied changes durable and returns their position: the log can be compacted up to there.
    /// Empties SQLite's write-ahead log, unless somebody reads the state (an operator's sqlite3,
    /// SnapshotStore::make(), a scrub that has finished the archived rows).
    virtual Position checkpoint() = 0;

    /// Replaces the state, durably, by the snapshot that SnapshotStore::verify() has accepted, and returns
    /// its position. A crash at any moment leaves the old state or the new one, whole.
    virtual Position install() = 0;
};

/// Throws CorruptionError unless `checksum` is that of the archived `row` of `table`, tables()[index].
void require_checksum(const base::Table& table, std::uint8_t index, const base::Row& row,
                      std::uint64_t checksum);

/// Opens `state.db` in `directory` (SQLite, WAL, synchronous=NORMAL). `tables`: as the state machine's; the
/// spans outlive the store. Refuses a file with a newer schema. If the file is too corrupt to be opened, the
/// store keeps it under another name, logs that, and begins an empty one.
std::unique_ptr<StateStore> open_sqlite_state(const std::string& directory,
                                              std::span<const base::Table> tables);

/// Returns the position of `state.db` in `directory`, which no process uses; 0 when it is missing or corrupt.
/// Changes no file and no time stamp, and ignores what a crash has left in SQLite's write-ahead log only.
/// Throws when a newer program wrote the file.
StateStore::Position inspect_sqlite_state(const std::string& directory);

/// Verifies `state.db` in `directory`, which no process uses: SQLite's own check of the file, then every row.
/// Fills `machine` and returns the position. Throws CorruptionError. Changes nothing, except that it finishes
/// an interrupted install(), as a start would. Blocks.
StateStore::Position check_sqlite_state(const std::string& directory, base::StateMachine& machine);

} // namespace bookstore::storage
