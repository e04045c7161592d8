#pragma once
/// \file
/// Reads of the catalogue: from the cache under a live lease, else from a replica that has reached the fence.
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/http/message.hpp>
#include <bookstore/platform/net/promise.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/protocol/protocol.hpp>
#include <bookstore/roles/group/node.hpp>

#include "roles/frontend/leased_cache.hpp"
#include "roles/frontend/replica_selector.hpp"
#include "roles/frontend/status/status.hpp"

namespace bookstore::roles::frontend {

/// Thread: the loop. References outlive this, and this its loop's tasks.
class ReadHandler {
public:
    ReadHandler(const NodeContext& context, LeasedCache& cache, LeaseRenewer& lease,
                ReplicaSelector& selector, FrontendMetrics& metrics);

    struct Found : QueryAnswer {
        std::optional<unsigned> replica = {}; ///< nothing: from the cache
    };
    /// The arguments outlive the call. `target`, unless it is empty, becomes a name of the cached answer.
    Checking<Found> find(const Query& query, base::TimePoint deadline, std::string_view target = {});
    /// Answers a request that reads the catalogue.
    Handling answer(const http::Request& request, Query query);
    /// Whether the cache has the book with these copies on sale. Only a hint: it checks no lease.
    bool shows_copies(const shop::Line& line) const;

private:
    struct Fetched {
        CachedResponse answer;
        unsigned replica = 0;
        TierTimes times;
    };
    using FetchResult = base::result<std::shared_ptr<const Fetched>>;

    /// A query that is pending at the replicas, and the reads that wait for it.
    struct InFlightFetch {
        std::string key;
        Query query;
        Cache::Ticket ticket;
        base::TimePoint deadline;
        std::vector<net::Promise<FetchResult>> waiters;
    };

    /// Returns the time by which `waiter` gets its result.
    base::TimePoint join_or_start(const std::string& key, const Query& query, base::TimePoint deadline,
                                  net::Promise<FetchResult> waiter);
    boost::asio::awaitable<void> run(std::shared_ptr<InFlightFetch> fetch);
    boost::asio::awaitable<FetchResult> ask_replicas(std::shared_ptr<InFlightFetch> fetch);
    /// Checks and caches an answer.
    FetchResult finish(const InFlightFetch& fetch, unsigned replica, base::result<QueryAnswer> answer);

    NodeContext context_;
    LeasedCache& cache_;
    LeaseRenewer& lease_;
    ReplicaSelector& selector_;
    FrontendMetrics& metrics_;
    cluster::RetryBudget budget_ = request_budget();
    std::unordered_map<std::string, std::shared_ptr<InFlightFetch>, base::TableHash> fetches_; ///< by key
};

} // namespace bookstore::roles::frontend
