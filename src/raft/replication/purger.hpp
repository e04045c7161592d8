#pragma once
/// \file
/// Removes old commands and erased rows from a replica's files (docs/design/personal-data.md).
#include <cstdint>
#include <memory>

#include <bookstore/platform/base/scheduler.hpp>

namespace bookstore::replication {

struct Node; // NOLINT(cppcoreguidelines-virtual-class-destructor): it is final

/// Loop thread only. Each round makes a checkpoint, which empties SQLite's write-ahead log, compacts the log
/// up to where it ended in the round before, and begins a new segment. The allowed time has four rounds and
/// an entry needs two, so two may fail.
class Purger {
public:
    explicit Purger(Node& node) : node_(node) {}

    /// See RaftNode::purge_within().
    void start(base::Duration time);
    void halt() { timer_.reset(); }

private:
    void schedule(base::Duration delay);
    bool may_purge() const;
    void purge_files();
    std::uint64_t log_end() const;

    Node& node_;
    base::Duration period_{};
    std::uint64_t mark_ = 0; ///< the end of the log in the last round, or at the start
    std::unique_ptr<base::Timer> timer_;
};

} // namespace bookstore::replication
