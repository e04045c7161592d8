#pragma once
/// \file
/// Cache invalidation before a write (docs/design/cache.md): every frontend whose lease may be live
/// drops the keys of a batch before the batch is proposed. tests/model/coherence.pml is this protocol.
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include <bookstore/cluster/lease.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/protocol/methods.hpp>
#include <bookstore/raft/replication/replica.hpp>
#include <bookstore/roles/group/node.hpp>
#include <bookstore/shop/catalog_state.hpp>

namespace bookstore::roles::catalog {

/// The leader's side. Thread: the loop.
class InvalidationBarrier final : public replication::PreProposeHook {
public:
    /// `slot`: of this replica in the catalog group. `state` is the replica's and outlives the barrier, and
    /// the barrier its executor's handlers. `applied` returns the version of `state`.
    InvalidationBarrier(const NodeContext& context, unsigned slot, const shop::CatalogState& state,
                        std::function<std::uint64_t()> applied);

    /// From now on the slot and the frontends are those that `replica` knows. It lives as long as the barrier
    /// is used.
    void follow(const replication::RaftNode& replica) { replica_ = &replica; }

    void leading(std::uint64_t term, std::uint64_t last_index) override;
    void not_leading() override;
    void contents_differed() override { leases_.bump_epoch(); }
    void prepare(const std::vector<std::string_view>& commands, std::uint64_t index,
                 std::function<void()> ready) override;

    /// Tells the frontends and the order servers that this replica leads.
    void announce_leader() const;

    /// Succeeds when a majority has confirmed, after the call, that this replica leads.
    using ConfirmLeader = std::function<Call<std::uint64_t>(base::TimePoint deadline)>;
    /// Call this before grant(). It takes one round trip per session and term; see LeaseTable::admit(). Fails
    /// with unauthorized if another session answers at the frontend's address, and with unreachable if none
    /// does.
    Call<void> admit(cluster::FrontendSession who, ConfirmLeader confirm);
    /// Handles a witness's report that a frontend's process has ended; see roles/group/witness.hpp.
    void frontend_died(const FrontendRun& run);

    /// Registers a frontend or renews its lease. `fence` is the leader's announced index, `authority` the
    /// end of its own lease. invalid_argument: not a frontend of the roster;
    /// not_leader: this replica cannot grant now; not_found: the frontend is on probation.
    base::result<LeaseAnswer> grant(const LeaseRequest& request, std::uint64_t fence,
                                    base::TimePoint authority);

private:
    using Messages = std::vector<Invalidation>; ///< without their session
    struct PendingBatch {
        std::uint64_t id = 0;
        std::function<void()> ready;
        std::shared_ptr<const Messages> messages;
        std::set<cluster::FrontendSession> notified; ///< each by a coroutine that repeats until acknowledged
        base::TimePoint since;
    };

    /// The frontends whose standing is before `end`: in the latest roster, or in the committed one.
    std::set<unsigned> frontends_before(replication::Seat::Standing end, bool committed = false) const;
    bool may_hold_lease(unsigned frontend) const;
    /// Checks that `who` answers at its frontend's address. Fails with not_ready if another session does.
    Call<InvalidationAnswer> call_session(cluster::FrontendSession who, base::TimePoint deadline);
    std::vector<Tag> affected_tags(const std::vector<std::string_view>& commands, std::uint64_t index);
    Messages messages(const std::vector<Tag>& tags, std::uint64_t index) const;
    /// Releases the batch if all leases allow it. Otherwise notifies the frontends that are missing and
    /// checks again when their leases have expired.
    void check();
    void check_at(base::TimePoint when);
    void notify_frontends(base::TimePoint now);
    boost::asio::awaitable<void> invalidate(cluster::FrontendSession frontend, std::uint64_t batch,
                                            std::shared_ptr<const Messages> messages);
    boost::asio::awaitable<bool> send(cluster::FrontendSession frontend, Invalidation message,
                                      std::uint64_t batch);
    /// Calls a frontend that is on probation, unless such a call is under way.
    void probe(cluster::FrontendSession frontend);
    boost::asio::awaitable<void> send_probe(cluster::FrontendSession frontend);
    /// Tells the log and the metric of frontends whose probation has begun or ended.
    void report_probation();
    bool is_pending(std::uint64_t batch) const { return pending_ && pending_->id == batch; }

    NodeContext context_;
    unsigned slot_;
    const replication::RaftNode* replica_ = nullptr;
    const shop::CatalogState& state_;
    std::function<std::uint64_t()> applied_;
    std::uint64_t last_placing_ = 0; ///< the last index at which a book may get another topic
    cluster::LeaseTable leases_;
    base::LogLimit refusal_log_limit_{base::seconds(60)};
    std::uint64_t batches_ = 0;
    std::optional<PendingBatch> pending_;
    std::unique_ptr<base::Timer> timer_;
    base::TimePoint timer_at_{};
    std::set<unsigned> probed_;       ///< frontends to which a probe is under way
    std::set<unsigned> on_probation_; ///< as last reported
    prometheus::Gauge& probation_gauge_;
    prometheus::Counter& sent_;
    prometheus::Histogram& waited_;
};

} // namespace bookstore::roles::catalog
