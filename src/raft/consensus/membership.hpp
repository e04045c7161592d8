#pragma once
/// \file
/// The configuration that applies at each index of the log.
#include <deque>
#include <optional>
#include <vector>

#include <bookstore/raft/consensus/types.hpp>

namespace bookstore::consensus {

/// A configuration takes effect when its entry is appended, committed or not (4.1). When the entry is
/// truncated, the previous configuration applies again, so the one at the log's base is kept as well.
class ConfigurationHistory {
public:
    /// `base`: as of the log's base. It may also be a later one, whose entry is still in the log.
    explicit ConfigurationHistory(Configuration base) : base_(std::move(base)) {}

    // These follow the log, entry for entry.
    void appended(const Entry& entry);
    void truncate_from(LogIndex index);
    /// The new base's configuration, if it differs from the previous one.
    std::optional<Configuration> compact_to(LogIndex index);
    void reset(Configuration base);

    const Configuration& current() const { return changes_.empty() ? base_ : changes_.back().configuration; }
    /// Index of the entry with the current configuration; 0 when that is compacted.
    LogIndex index() const { return changes_.empty() ? LogIndex{} : changes_.back().index; }
    /// As of `index`, which is not below the log's base.
    const Configuration& at(LogIndex index) const;
    /// Whether `node` is a voter as of `commit` or in any later configuration. Only a committed removal is
    /// final.
    bool may_be_voter(NodeId node, LogIndex commit) const;
    /// Whether `node` is in any configuration that is still known, past ones included.
    bool ever_had(NodeId node) const;

private:
    struct Change {
        LogIndex index{};
        Configuration configuration;
    };
    Configuration base_;
    std::deque<Change> changes_; ///< the configuration entries of the log, in order
};

} // namespace bookstore::consensus
