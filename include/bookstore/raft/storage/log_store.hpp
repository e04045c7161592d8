#pragma once
/// \file
/// The durable Raft log with its term and vote. An interface, so that simulators can replace the disk.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <bookstore/raft/storage/corruption.hpp>

namespace bookstore::storage {

class Env;

/// Storage knows indexes and terms as numbers and payloads as bytes. Consensus gives them meaning.
struct LogEntry {
    std::uint64_t index = 0;
    std::uint64_t term = 0;
    std::uint8_t kind = 0;
    std::shared_ptr<const std::string> payload; ///< never null
};

struct VoteRecord {
    std::uint64_t term = 0;
    std::uint64_t vote = 0; ///< 0: none

    bool operator==(const VoteRecord&) const = default;
};

/// One atomic write. Its parts take effect in this order.
struct LogWrite {
    std::optional<VoteRecord> vote = {};
    std::optional<std::uint64_t> truncate_from = {}; ///< erase this index and all above
    std::vector<LogEntry> append = {};               ///< consecutive, right after the last index that remains
    std::optional<std::uint64_t> compact_to = {};    ///< erase this index and all below; remembers its term
    /// Restarts the log behind a snapshot: erases everything; the next index is base_index + 1.
    struct Reset {
        std::uint64_t base_index = 0;
        std::uint64_t base_term = 0;
    };
    std::optional<Reset> reset = {};
    std::optional<std::string> metadata = {}; ///< a few bytes of the layer above, e.g. the group's members
    /// Goes into a new segment if the disk has room, so that compaction can remove all earlier entries'
    /// bytes.
    bool new_segment = false;
};

struct LoadedLog {
    VoteRecord vote;
    std::uint64_t base_index = 0; ///< last compacted index (0: none)
    std::uint64_t base_term = 0;
    std::vector<LogEntry> entries;    ///< base_index + 1 ...
    std::string metadata;             ///< as last written; empty in a new log
    bool corrupt_copy_exists = false; ///< preserve_corrupt() has kept an earlier log
};

/// Thread: any one at a time; in production the log's worker, except for load() before it starts. Only
/// scrub() and require_file() may run on other threads meanwhile.
///
/// Failures throw std::runtime_error (or derived) that names the file and the cause. CorruptionError means
/// that bytes have changed or are missing. A read error (std::system_error) or a log that a newer program
/// wrote (std::runtime_error) is no corruption, and such a log must not be replaced. After a failed write the
/// store refuses all further ones, because the contents of the disk are unknown then.
class LogStore {
public:
    virtual ~LogStore() = default;

    /// Must be called first. Everything it returns is durable. Of a write that a crash interrupted it returns
    /// all or nothing. A corrupt log cannot be repaired: votes may be lost with it.
    virtual LoadedLog load() = 0;
    /// Durable on return. WriteBlocked (the disk is full) is not final: the next call must repeat `write`.
    virtual void write(const LogWrite& write) = 0;

    /// The number of bytes that write() can store on a full disk. After load().
    virtual std::size_t preallocated_bytes() = 0;

    /// Reads the next `max_bytes` (or a little more) of the durable log from the disk and verifies them.
    /// Throws CorruptionError as load() does. After load(), on any one thread, also during a write().
    virtual ScrubProgress scrub(std::size_t max_bytes) = 0;
    /// Throws FileLost (file.hpp) if the file that write() uses has left its directory.
    virtual void require_file() {}

    /// After load() has thrown CorruptionError, or when the log is known to lack entries: keeps it under
    /// another name for an operator, and begins an empty one; load() comes next. Only the latest log that
    /// held entries is kept. Returns its name.
    virtual std::string preserve_corrupt() = 0;
};

/// For tests.
struct LogOptions {
    /// Records up to this size share a segment. The log is compacted by whole segments, and one segment is
    /// preallocated.
    std::size_t segment_bytes = 4u << 20;
    Env* env = nullptr; ///< null: the real system calls; outlives the log
};

/// Opens the folder `log` in `directory`, creating it if it is missing, and locks `directory` against a
/// second store. Compaction removes whole segments, so up to one more than asked for stays on disk.
/// docs/design/replication.md explains how interrupted writes are told from damage.
std::unique_ptr<LogStore> open_log(const std::string& directory, const LogOptions& options = {});

/// Returns what load() would, for a log that no process has open. Changes and locks nothing. Throws
/// std::system_error when there is no log.
LoadedLog inspect_log(const std::string& directory);

} // namespace bookstore::storage
