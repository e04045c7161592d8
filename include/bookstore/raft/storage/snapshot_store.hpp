#pragma once
/// \file
/// Snapshots of a state: one that is made here for other replicas and backups, and one that another replica
/// sends and that replaces the state. A snapshot is a SQLite file with the tables of `state.db`.
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <bookstore/platform/base/state_machine.hpp>
#include <bookstore/platform/base/time.hpp>
#include <bookstore/raft/storage/state_store.hpp>

namespace bookstore::storage {

struct SnapshotSummary {
    StateStore::Position position;
    std::uint64_t rows = 0;     ///< 0 for a received snapshot: nobody counts them
    std::uint64_t digest = 0;   ///< of the contents, as base::StateMachine::digest()
    std::uint64_t checksum = 0; ///< of the file
    std::uint64_t bytes = 0;
};

/// Thread: any one at a time; in production the snapshots' worker, beside the state's own. Failures throw
/// std::runtime_error (or derived) that names the file and the cause. They do not harm the state, and the
/// operation can be tried again.
class SnapshotStore {
public:
    virtual ~SnapshotStore() = default;

    /// About how much disk space make() needs.
    virtual std::uint64_t bytes_to_make() = 0;
    /// Makes a snapshot as copy_sqlite_state() does, and adds its checksum. It stays until drop_made().
    virtual std::optional<SnapshotSummary> make(const std::function<bool()>& wanted) = 0;
    /// Reads up to `bytes` of the snapshot, fewer only at its end.
    virtual std::string read_made(std::uint64_t offset, std::size_t bytes) = 0;
    /// Removes the snapshot, if there is one, also that of an earlier process.
    virtual void drop_made() = 0;

    /// Returns how many bytes of the snapshot `label` have arrived, also before a restart. Removes what has
    /// arrived of any other.
    virtual std::uint64_t resume(std::string_view label) = 0;
    /// Appends the next bytes.
    virtual void append(std::string_view piece) = 0;
    /// The next step, of some megabytes, in comparing the received file with its sender's checksum. Returns
    /// the summary with the last one: then StateStore::install() can follow. After CorruptionError the
    /// snapshot is useless: drop it.
    virtual std::optional<SnapshotSummary> verify(std::uint64_t checksum) = 0;
    /// After StateStore::install(), the next rows for base::StateMachine::load(); nothing behind the last.
    using Rows = std::vector<std::pair<std::uint8_t, base::Row>>;
    virtual std::optional<Rows> next_rows() = 0;
    /// Removes what has arrived and was not installed.
    virtual void drop_received() = 0;

    /// Removes the corrupt copies of state and log (preserve_corrupt()) that have been kept for `age`.
    virtual void drop_corrupt_copies(base::Duration /*age*/) {}
};

/// For the `state.db` in `directory`, which its store has opened. `tables`: as the state's; the spans outlive
/// the store.
std::unique_ptr<SnapshotStore> open_sqlite_snapshots(const std::string& directory,
                                                     std::span<const base::Table> tables);

/// About how much disk space copy_sqlite_state() needs. Thread: any; blocks. Throws as that function.
std::uint64_t bytes_to_copy(const std::string& directory);

/// Copies the `state.db` in `directory`, as it is committed now, to `file` and verifies the copy. Does not
/// delay the state's store, but SQLite's write-ahead log grows meanwhile. Returns nothing, and leaves no
/// file, when the state is older than version `least`, or when `wanted` returns false. `wanted` is called at
/// the beginning and after every few megabytes; what it throws is passed on. The summary has no checksum.
///
/// Thread: any; blocks until it is done. Throws CorruptionError when the rows do not add up to the digest
/// stored with them, and std::runtime_error that names the file for other failures.
std::optional<SnapshotSummary> copy_sqlite_state(const std::string& directory,
                                                 std::span<const base::Table> tables, std::uint64_t least,
                                                 const std::filesystem::path& file,
                                                 const std::function<bool()>& wanted);

} // namespace bookstore::storage
