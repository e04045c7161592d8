#pragma once
/// \file
/// The shop's snapshots in a restic repository: their order, and which of them stay. Pure.
#include <string>
#include <vector>

#include <bookstore/bookstorectl/offline/backup.hpp>

namespace bookstore::ctl {

/// Each snapshot of the shop has this tag.
inline const std::string snapshot_tag = "bookstored";

struct OffsiteSnapshot {
    std::string id;
    std::string day; ///< in the time zone of the host that has stored it
    base::WallTime at{};
    offline::BackupOrigin origin{}; ///< release 0.5.0 has stored only the shop's id

    std::string short_id() const { return id.substr(0, 8); }
    /// For people: the short id and the day.
    std::string name() const { return short_id() + " of " + day; }
};

/// The value of restic's --tag for a backup.
std::string tags_of(const offline::BackupOrigin& origin);

/// Reads the output of `restic snapshots --json`. The newest comes first, by generation and journal number.
/// The time only breaks ties, because a former host may store old data at any time.
std::vector<OffsiteSnapshot> parse_snapshots(const std::string& listing);

/// The ids of the snapshots that `keep` days no longer cover. Each of the last days with a snapshot keeps the
/// newest one of each generation, so that a restored shop does not displace the last backup of its
/// predecessor. All snapshots of the last 20 hours stay. `snapshots`: as parse_snapshots() returns them.
std::vector<std::string> expired_snapshots(const std::vector<OffsiteSnapshot>& snapshots, std::size_t keep,
                                           base::WallTime now);

} // namespace bookstore::ctl
