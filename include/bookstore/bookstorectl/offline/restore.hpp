#pragma once
/// \file
/// Restores a backup into an empty data directory, as the first replica of a group that others join.
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include <bookstore/platform/base/feature_level.hpp>
#include <bookstore/platform/base/time.hpp>

namespace bookstore::offline {

/// The place of the new replica.
struct RestoreTarget {
    std::string group; ///< "catalog" or "order"
    unsigned slot = 0;
    std::size_t slots = 0;                             ///< of the group
    std::uint64_t feature_level = base::feature_floor; ///< that the group begins with
    bool rehearsal = false;                            ///< see mark_rehearsal()
    bool until_damage = false; ///< of a following backup: takes the intact beginning of a damaged log
    std::uint64_t shop_id = 0; ///< of the other group, if that serves; a backup with another id is refused
    std::optional<base::WallTime> until{}; ///< of a following backup: leaves out what it has received later
    std::string owner_code{};              ///< the hash of a link for the shop's owner; empty: none
    std::string currency{};                ///< of the backup's prices; empty: unknown
    /// Skips the checksums, because the other group has just been restored from the same file.
    bool is_checked = false;
};

struct Restored {
    std::string node; ///< 16 hexadecimal digits
    std::uint64_t generation = 0;
    std::uint64_t version = 0;
    std::uint64_t digest = 0;
    std::uint64_t unrecorded = 0; ///< sales whose orders are still to be written
    // Of the catalog
    bool has_owner_link = false;
    // Of a following backup
    std::filesystem::path set;
    base::WallTime last_change{};
    std::string loss; ///< the torn end or the damage at which its log ends; empty: none
};

/// Verifies the backup `file`, and fills `directory` with the only member of a group, at the version of the
/// backup and a higher generation. A catalog ends all sign-ins of the staff. After a crash the directory
/// holds the whole replica or nothing; after an error, nothing. Throws as verify_backup(), and
/// std::runtime_error when a process uses the directory or it is not empty. Root gives the files to the owner
/// of `directory`. Blocks; needs memory for the catalog's state; changes the umask of the process meanwhile.
///
/// `file` may be the folder of a following backup, or one of its sets. The order group then gets the commands
/// of the set that choose_backup() names. Throws DamagedLog (following.hpp).
Restored restore_backup(const std::filesystem::path& file, const std::filesystem::path& directory,
                        const RestoreTarget& target);

/// A process with this data directory sends nothing to the outside, and talks only to processes that have the
/// mark, too. Creates the directory if it is missing.
void mark_rehearsal(const std::filesystem::path& directory);

} // namespace bookstore::offline
