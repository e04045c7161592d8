#pragma once
/// \file
/// Changes of membership: an administrator's, those that the roster asks for, and the replacement of members
/// whose disk was lost. And what happens to a replica that was removed.
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/raft/consensus/raft.hpp>
#include <bookstore/raft/replication/replica.hpp>

#include "raft/replication/async.hpp"

namespace bookstore::replication {

struct Node;

/// GroupMethod::members and GroupMethod::change on the wire. Decoding returns Errc::protocol_error for
/// anything that encode() did not write.
std::string encode(const consensus::Change& change);
std::string encode(const ChangeOutcome& outcome);
std::string encode(const std::vector<MemberStatus>& members);
base::result<consensus::Change> decode_change(std::string_view bytes);
base::result<ChangeOutcome> decode_change_outcome(std::string_view bytes);
base::result<std::vector<MemberStatus>> decode_members(std::string_view bytes);

/// The next step in replacing a member whose disk was lost, if one is due. Pure.
///
/// A slot is one process: if another node lives there, the former node's disk is lost. The new node becomes a
/// learner; when it has caught up the former one is removed, and then the learner promoted. In this order the
/// majority never depends on a node that may not be there. A learner whose disk is lost is replaced in the
/// same way. A node in a slot without a member takes that place after it has been joining for `timeout`,
/// because a removed member counts as joining, too, until it learns of its removal.
///
/// No member is removed that answered within `timeout`, and no change is returned that the core would refuse.
/// Only the slots that `options` wants get a member. With `holds_tie_breakers`, none of them is promoted.
std::optional<consensus::Change> next_replacement(const consensus::Raft& raft, base::Duration timeout,
                                                  const ReplicaOptions& options = {},
                                                  bool holds_tie_breakers = false);

/// Loop thread only; the node outlives its coroutines.
class Membership {
public:
    static constexpr std::size_t waiting_changes_max = 16;

    explicit Membership(Node& node) : node_(node) {}
    void listen();
    void fail(base::Errc refusal);

    boost::asio::awaitable<base::result<std::vector<MemberStatus>>> members(base::TimePoint deadline);
    boost::asio::awaitable<base::result<ChangeOutcome>> change(consensus::Change change,
                                                               base::TimePoint deadline);

    /// Runs what is due: the next change, or the end of a removed replica.
    void check();
    /// Completes the change that is committed up to `index`.
    void committed(consensus::LogIndex index);
    /// Whether this node was a member and is not in `configuration`, which is committed later.
    bool removed_by(const consensus::Configuration& configuration) const;

    std::vector<MemberStatus> list() const; ///< as leader
    std::vector<unsigned> slots_without_voter() const;
    bool alone() const; ///< the only voter
    bool
    can_lead(const consensus::Raft::Peer& peer) const; ///< a voter that answers, stays and is no tie-breaker
    bool retired() const;                              ///< removed, because the roster asked for it
    bool was_member() const { return was_member_; }
    void joined() { was_member_ = true; }
    std::string removal_reason() const;

private:
    struct PendingChange : Waiter<ChangeOutcome> {
        PendingChange(TimerQueue& timers, base::TimePoint deadline, consensus::Change c)
            : Waiter(timers, deadline), change(std::move(c)) {}
        const consensus::Change change;
        consensus::LogIndex index{}; ///< when it was proposed
    };

    bool removed() const;
    void leave_group();
    std::optional<consensus::Change> next_change();
    std::optional<consensus::Change> next_retirement() const;
    bool awaits_new_replica() const;
    boost::asio::awaitable<base::result<ChangeOutcome>> change_here(consensus::Change change,
                                                                    base::TimePoint deadline);
    boost::asio::awaitable<base::result<std::string>> serve_members(std::string request,
                                                                    base::TimePoint deadline);
    boost::asio::awaitable<base::result<std::string>> serve_change(std::string request,
                                                                   base::TimePoint deadline);

    Node& node_;
    std::deque<std::unique_ptr<PendingChange>> waiting_;
    std::unique_ptr<PendingChange> proposed_; ///< one at a time
    base::TimePoint next_replacement_at_{};
    bool was_member_ = false; ///< of a configuration that is or was committed
    bool leaving_ = false;
};

} // namespace bookstore::replication
