#pragma once
/// \file
/// A frontend's cache under a lease of the catalog's leader, and the renewal of that lease.
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <string_view>

#include <boost/asio/awaitable.hpp>

#include <bookstore/cluster/leader_client.hpp>
#include <bookstore/cluster/lease.hpp>
#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/time.hpp>
#include <bookstore/platform/net/promise.hpp>
#include <bookstore/protocol/cache.hpp>
#include <bookstore/protocol/methods.hpp>
#include <bookstore/roles/group/node.hpp>

#include "roles/frontend/status/event_feed.hpp"
#include "roles/frontend/status/status.hpp"

namespace bookstore::roles::frontend {

/// The cache, its fences and its lease: one `frontend` of tests/model/coherence.pml, with the same names.
/// Pure: callers read the monotonic clock for every call, so that a process that was paused finds its lease
/// expired. Thread: the loop.
///
/// A read that starts under a live lease may return any version at or above its ticket's fence, however late
/// the answer comes: later writes are not before the read. A read without a lease may return nothing.
class LeasedCache {
public:
    /// Grants of more than `lease_max` are shortened to it.
    LeasedCache(cluster::FrontendSession session, CacheLimits limits, base::Duration lease_max);

    LeaseRequest lease_request() const;
    /// The answer to a request that was sent at `asked_at`. True when it is a new registration: then the
    /// cache is empty, and every fence starts anew.
    bool granted(const LeaseAnswer& answer, base::TimePoint asked_at, base::TimePoint now);
    /// No request for a lease is under way, so the leader's next grant covers all that it has announced. A
    /// catalog that is restored twice from one backup has the same term again, and may never reach that
    /// index.
    void forget_announcements() {
        if (announced_term_ <= term()) announced_index_ = 0;
    }
    /// No request for a lease is under way, and the last lease has long expired. See
    /// ClientLease::forget_terms().
    void forget_terms() {
        lease_.forget_terms();
        announced_term_ = announced_index_ = 0;
    }
    /// The newest term in which a leader has announced a write.
    std::uint64_t announced_term() const { return announced_term_; }
    /// The leader refuses this frontend.
    void lost() { lease_.lost(); }
    bool live(base::TimePoint now) const { return lease_.live(now); }
    base::TimePoint until() const { return lease_.until(); }
    std::uint64_t term() const { return lease_.known_term(); }

    /// A leader is about to write. After this returns, later reads see nothing older than the announced
    /// index. not_ready: the message is for another session.
    base::result<InvalidationAnswer> invalidate(const Invalidation& message);
    /// Drops answers without raising a fence (GET /invalidate).
    void drop(const Tag& tag) {
        ++changes_;
        cache_.drop(tag);
    }
    /// Rises with each registration, invalidation and drop. While it stays and the lease is live, a new
    /// reader may get the result of reads that began earlier.
    std::uint64_t changes() const { return changes_; }

    /// A http::CachedResponder. Checks the lease. `now` may have been read for several requests at once,
    /// after the last of them had come: a write that is announced later is not before any of them.
    int respond(std::string_view target, std::string_view accept_encoding, base::TimePoint now,
                std::string_view common_lines, std::string& out);

    // Reads; only under a live lease. Returned pointers are valid until the next call.

    /// The answer cached for `key`, or null.
    const CachedResponse* find(std::string_view key) { return cache_.find(key); }
    const CachedResponse* peek(std::string_view key) const { return cache_.peek(key); }
    /// Lets respond() answer requests for `target` with what is cached for `key`.
    void name_target(std::string_view key, std::string_view target) { cache_.add_alias(key, target); }

    /// For a miss that starts now.
    Cache::Ticket ticket(const Query& query) const;
    /// Whether a miss that starts now may use the answer to a query that was sent with `sent`.
    bool covers(const Cache::Ticket& sent, const Query& query) const;
    /// Caches the answer to a miss if the lease is live, the registration is the ticket's, and no fence of
    /// the answer's tags is above its version.
    bool fill(std::string_view key, const Cache::Ticket& ticket, CachedResponse answer, base::TimePoint now);
    /// See Cache::fill_from().
    bool fill_from(std::string_view key, const std::vector<CachedPart>& parts, CachedResponse page) {
        return cache_.fill_from(key, parts, std::move(page));
    }

    /// For a read of the settings that starts now. Changes to books do not raise its fence.
    const Cache::Ticket& settings_ticket() const { return settings_ticket_; }
    /// `notify` is called after each change of that ticket.
    void on_settings_outdated(std::function<void()> notify) { settings_outdated_ = std::move(notify); }

    const CacheStats& stats() const { return cache_.stats(); }

private:
    cluster::FrontendSession session_;
    base::Duration lease_max_;
    Cache cache_;
    cluster::ClientLease lease_;
    Cache::Ticket settings_ticket_;
    std::function<void()> settings_outdated_ = [] {};
    /// The newest invalidation that was acknowledged.
    std::uint64_t announced_term_ = 0, announced_index_ = 0;
    std::uint64_t changes_ = 0;
};

/// Requests the lease at the start, every `lease_renewal`, and when there may be a new leader. Thread: the
/// loop. References outlive this, and this its loop's tasks.
class LeaseRenewer {
public:
    LeaseRenewer(const NodeContext& context, cluster::LeaderClient& catalog, LeasedCache& cache,
                 FrontendMetrics& metrics, EventFeed& events);

    void start();
    /// Stops renewing. The current lease stays valid until it expires.
    void stop();

    /// There may be a new leader: sends a request even while an older one is pending.
    void renew_now();
    /// True as soon as the lease is live; false when it is not by `deadline`, or within the time of one
    /// lease.
    boost::asio::awaitable<bool> wait_until_live(base::TimePoint deadline);
    bool live() const { return cache_.live(scheduler_.now()); }
    bool running() const { return running_; }
    /// Why the last request got no lease: see catalog::InvalidationBarrier.
    boost::system::error_code refusal() const { return refusal_; }

private:
    void request_lease(bool leader_is_new = false);
    boost::asio::awaitable<void> send_request(bool leader_is_new);
    void on_answer(const base::result<LeaseAnswer>& grant, base::TimePoint asked_at);
    bool may_forget_terms();
    void schedule(base::TimePoint when);
    void check_loss();

    boost::asio::any_io_executor executor_;
    base::Scheduler& scheduler_;
    const cluster::Timings& timings_;
    cluster::LeaderClient& catalog_;
    LeasedCache& cache_;
    FrontendMetrics& metrics_;
    EventFeed& events_;
    std::unique_ptr<base::Timer> timer_;
    std::list<net::Promise<bool>> waiters_;
    std::uint64_t announced_term_ = 0;
    base::TimePoint announced_term_seen_{}; ///< when announced_term_ was first seen here
    unsigned pending_ = 0;
    bool was_live_ = false; ///< at the last check
    bool running_ = false;
    boost::system::error_code refusal_;
};

} // namespace bookstore::roles::frontend
