#pragma once
/// \file
/// The files of `backup --follow` (docs/design/replication.md). Its folder has *sets*: each is a folder
/// with a backup, and a log of the order group's commands since that backup. Everything here blocks. Failures
/// throw std::runtime_error (or derived) that names the file.
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include <bookstore/bookstorectl/offline/backup.hpp>
#include <bookstore/platform/base/time.hpp>
#include <bookstore/raft/replication/log_page.hpp>
#include <bookstore/raft/storage/corruption.hpp>
#include <bookstore/raft/storage/file.hpp>

namespace bookstore::offline {

// The log

/// The log is damaged before its last record. The records before the damage are usable.
class DamagedLog : public storage::CorruptionError {
public:
    using CorruptionError::CorruptionError;
};

/// How far a log has been read.
struct LogEnd {
    replication::LogPoint point;
    base::WallTime at{};          ///< when the last record was written
    std::uint64_t bytes = 0;      ///< up to the end of that record
    std::uint64_t torn_bytes = 0; ///< behind it, of a write that was interrupted
};

/// Holds one record in memory. Ignores what is appended after its construction.
class CommandLogReader {
public:
    /// Throws DamagedLog when the file is missing or does not begin like a log.
    explicit CommandLogReader(const std::filesystem::path& file);

    /// The first page is empty and names the backup's version. Nothing at the end. Throws DamagedLog.
    std::optional<replication::LogPage> next();
    const LogEnd& end() const { return end_; }

private:
    bool has_later_record() const;
    [[noreturn]] void fail(const std::string& problem) const;

    storage::File file_;
    std::uint64_t size_;
    LogEnd end_;
};

class CommandLog {
public:
    /// Creates the file.
    CommandLog(const std::filesystem::path& file, replication::LogPoint start, base::WallTime now);
    /// Reads the whole file, and removes a torn end. Throws DamagedLog, and changes nothing then.
    explicit CommandLog(const std::filesystem::path& file);

    const replication::LogPoint& end() const { return end_; }
    /// The log has an entry shop.restored: the catalog is of another generation than its backup.
    bool spans_restore() const { return spans_restore_; }
    /// `page` begins at end(). Durable on return. After a failure, such as a full disk, it can be repeated.
    void append(const replication::LogPage& page, base::WallTime now);

private:
    storage::File file_;
    replication::LogPoint end_;
    std::uint64_t bytes_ = 0;
    bool spans_restore_ = false;
};

// The folder

struct BackupSet {
    std::filesystem::path folder; ///< "000012-2026-01-31"
    std::uint64_t number = 0;     ///< gives the order, because a clock may be wrong
    std::string day{};

    std::filesystem::path backup() const { return folder / "backup.shop"; }
    std::filesystem::path log() const { return folder / "commands.log"; }
    /// Exists if the shop's description has changed since the backup.
    std::filesystem::path description() const { return folder / "description"; }
    /// Exists while the set has changes that the shop has lost. It names the journal's last entry.
    std::filesystem::path ahead_mark() const { return folder / "ahead"; }

    /// Replaces description(), atomically.
    void describe(const std::string& text) const;
};

/// The sets in `folder`, the newest last; or `folder` itself, if it is a set. Empty for anything else.
std::vector<BackupSet> find_sets(const std::filesystem::path& folder);

/// The backup that a restore takes from `source`: a file itself, or the newest set that was begun by `until`.
/// Throws if there is none, or if a set is ahead, because only the owner can choose between two histories.
std::filesystem::path choose_backup(const std::filesystem::path& source, std::optional<base::WallTime> until);

/// As verify_backup(), of a file or of a set with its log.
BackupContents verify_source(const std::filesystem::path& backup, bool until_damage);

class AnotherShop : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

/// The folder of a running follower, locked against a second one. It has the backups of one shop.
class FollowingFolder {
public:
    static constexpr std::size_t sets_per_day_max = 10;

    /// Creates the folder if it is missing, and removes the unfinished sets of a killed command.
    explicit FollowingFolder(const std::filesystem::path& path);

    const std::filesystem::path& path() const { return lock_.path(); }
    /// Makes `finished`, which is in a ScratchFolder here, the newest set, atomically. Throws AnotherShop.
    /// If `continues` is false and the previous set has changes that `finished` lacks, marks it as ahead.
    BackupSet add(const BackupSet& finished, const std::string& day, bool continues = false);
    /// Keeps the sets of the last `days` days that have one, and those that are ahead. Returns the others.
    std::vector<BackupSet> remove_old(std::size_t days);

private:
    storage::DataDirectory lock_;
};

} // namespace bookstore::offline
