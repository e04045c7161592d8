#pragma once
/// \file
/// Recovers a group that has lost its majority for good: one remaining replica becomes the whole group.
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include <bookstore/raft/replication/roster.hpp>

namespace bookstore::offline {

struct Voter {
    std::string node; ///< 16 hexadecimal digits
    unsigned slot = 0;
};

/// A replica, as its disk describes it.
struct ReplicaInfo {
    std::string group;
    std::string node;
    unsigned slot = 0;
    std::size_t slots = 0;        ///< of the group, as it was formed
    replication::Roster roster;   ///< the latest in its log
    std::uint64_t generation = 0; ///< how often the group has been recovered or restored
    std::uint64_t vote_term = 0;  ///< the newest term it knows
    std::uint64_t last_term = 0;  ///< of the last entry in its log
    std::uint64_t last_index = 0;
    std::uint64_t version = 0; ///< of its state; the log has later entries
    std::vector<Voter> voters; ///< by the last configuration in its log
    bool provisional = false;  ///< does not lead before a majority of the slots has joined it
    std::filesystem::file_time_type written =
        std::filesystem::file_time_type::min(); ///< the log's last change

    std::size_t majority() const { return voters.size() / 2 + 1; }
    bool is_voter() const;
    /// How many of its voters are itself or in `others`.
    std::size_t voters_among(const std::vector<ReplicaInfo>& others) const;
    /// Whether to recover this replica and not `other` of the same group: its log has everything that was
    /// committed with the help of either.
    bool is_more_up_to_date(const ReplicaInfo& other) const;
};

/// Thread: any one at a time; blocks. Keeps the directory locked for as long as it lives.
class Recovery {
public:
    /// `group`: needed when the directory has two; may be empty. Throws std::runtime_error with the reason
    /// when this is impossible: a process uses the directory, its files are damaged, the replica never
    /// belonged to a group or was removed from it, or the directory has two groups and `group` is empty.
    Recovery(const std::filesystem::path& directory, const std::string& group);
    ~Recovery();

    const ReplicaInfo& replica() const;

    /// Makes the replica the only member of its group, under a new node id, with everything in its log.
    /// Atomic: a crash leaves the replica as it was or recovered. Returns its new description.
    ReplicaInfo recover();

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

} // namespace bookstore::offline
