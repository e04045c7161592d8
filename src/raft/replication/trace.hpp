#pragma once
/// \file
/// The state of the Raft core as log lines of the level `trace`. `bookstorectl demo` shows them.
///
///     raft state group=catalog at_us=… slot=1 role=follower term=3 leader=0 voter=true voters=3 last=13
///         durable=13 commit=12 terms=2,2,3 timer_us=…
///     refused a vote group=catalog at_us=… candidate=2 reason=log
///
/// Replicas are named by their slots. `terms` are those of the log's last entries. `at_us` and `timer_us`,
/// the end of the election timer, are times of the monotonic clock. The reason for a refusal is `term` (the
/// candidate's is outdated), `log` (the candidate's lacks entries), `leader` (the voter has one) or `voted`.
#include <string_view>

#include <bookstore/raft/consensus/raft.hpp>

namespace bookstore::replication {

/// Raft::step() with those lines. A leader writes its state only when that has changed.
consensus::Effects traced_step(consensus::Raft& raft, consensus::Event event, base::TimePoint now,
                               std::string_view group, consensus::NodeId self);

} // namespace bookstore::replication
