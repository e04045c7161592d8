#pragma once
/// \file
/// A backup of the shop: one SQLite file with the tables of both groups, and a table `backup` that says which
/// versions they are. The orders are copied after the catalog's copy has ended, so they include every
/// confirmed sale and every entry of that copy. They may also include later ones, which a restored catalog
/// takes over.
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>

#include <bookstore/platform/base/time.hpp>

namespace bookstore::offline {

/// One group's snapshot, as the replica that made it described it.
struct BackupPart {
    std::uint64_t generation = 0; ///< of the group
    std::uint64_t version = 0;
    std::uint64_t term = 0; ///< of that version
    std::uint64_t rows = 0;
    std::uint64_t digest = 0;
    std::uint64_t bytes = 0; ///< of the snapshot's file; 0 in a finished backup
};

struct BackupSummary {
    base::WallTime at{}; ///< when it was begun
    BackupPart order;
    BackupPart catalog;
};

/// The contents of a verified backup.
struct BackupContents {
    BackupSummary summary;
    std::uint64_t books = 0;
    std::uint64_t orders = 0;     ///< that are restored
    std::uint64_t unrecorded = 0; ///< sales without an order; a restored shop records the orders
    std::uint64_t bytes = 0;
    std::uint64_t keys = 0; ///< that are remembered
};

enum class BackupCheck : std::uint8_t {
    none,      ///< the caller has just checked this file
    checksums, ///< compares each row with its checksum, and both parts with their digests
    rows,      ///< also decodes the rows
};

/// Thread: any one at a time; blocks. Failures throw std::runtime_error (or derived) that names the file.
/// Until finish() the data is in temporary files, which the destructor removes.
class BackupWriter {
public:
    /// Throws when `file` exists: a backup is never overwritten.
    explicit BackupWriter(const std::filesystem::path& file);
    ~BackupWriter();

    /// Appends to the snapshot of `group`, "order" or "catalog".
    void append(std::string_view group, std::string_view bytes);
    /// Joins both snapshots, reads the result back to check it, and durably gives the file its final name.
    /// Use BackupCheck::rows for rows that no replica has written.
    BackupContents finish(const BackupSummary& summary, const std::string& description = {},
                          BackupCheck check = BackupCheck::checksums);

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

/// Decodes every row and verifies the digests. Throws storage::CorruptionError that says what is wrong, or
/// UnreadableBackup (backup_file.hpp) when the file cannot be opened or is no backup of this format. Some
/// damage is a plain std::runtime_error. Blocks; needs memory for the catalog's state.
BackupContents verify_backup(const std::filesystem::path& file);

/// The shop's description in a backup file, or the latest one in a set of a following backup. Empty: the
/// backup is of a release before 0.3.0. Throws as verify_backup().
std::string description_of(const std::filesystem::path& backup);

/// The id of the shop whose backup `file` is; 0: it has none, or cannot be read. Verifies nothing.
std::uint64_t shop_id_of_backup(const std::filesystem::path& file);

/// The place of a backup in the history of its shop.
struct BackupOrigin {
    std::uint64_t shop_id = 0;
    /// The number of the last entry shop.restored, or 0. It comes from the clock, so it also orders two
    /// restores of one backup, which the generation of a group does not.
    std::uint64_t generation = 0;
    std::uint64_t journal = 0; ///< the number of the last entry
};
/// The backup must have a journal. Verifies nothing. Throws as verify_backup().
BackupOrigin origin_of_backup(const std::filesystem::path& file);

} // namespace bookstore::offline
