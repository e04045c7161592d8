#pragma once
/// \file
/// Reports of a frontend about itself and its replicas: metrics, and GET /v1/status.
#include <array>
#include <string>

#include <boost/json/object.hpp>

#include <bookstore/cluster/health.hpp>
#include <bookstore/platform/base/metrics.hpp>
#include <bookstore/protocol/cache.hpp>
#include <bookstore/protocol/protocol.hpp>
#include <bookstore/protocol/route.hpp>
#include <bookstore/roles/group/node.hpp>

namespace bookstore::roles::frontend {

class SettingsCache;
class EventFeed;
class LeasedCache;

struct SalesCount {
    double all = 0, failed = 0;
};

/// Thread: the loop. `metrics` outlives this.
class FrontendMetrics {
public:
    explicit FrontendMetrics(base::Metrics& metrics);

    /// Updates the cache's counters. Not called for every hit, but at least at every renewal of the lease.
    void cache(const CacheStats& stats);
    void purchase_finished(const base::result<PurchaseAnswer>& answer, base::Duration took);
    /// Counts a purchase that was not even begun as failed.
    void purchase_refused();

    /// Purchases by how they ended, and how long they took: a member of GET /v1/status.
    boost::json::object purchases() const;
    SalesCount purchase_count() const;

    prometheus::Counter& shared_misses;
    prometheus::Counter& read_retries;
    prometheus::Counter& purchase_retries;
    prometheus::Counter& lease_registrations;
    prometheus::Counter& lease_losses;

private:
    std::array<prometheus::Counter*, 7> cache_;
    std::array<prometheus::Counter*, 6> purchases_;
    prometheus::Histogram& purchase_seconds_;
    prometheus::Gauge& entries_;
    prometheus::Gauge& bytes_;
};

/// GET /v1/status: the cluster as this frontend sees it. Watcher adds the findings.
boost::json::object status_of(const NodeContext& context, const cluster::HealthMonitor& monitor,
                              const LeasedCache& cache, const FrontendMetrics& metrics,
                              const EventFeed& events, const Readiness& readiness,
                              const SettingsCache& settings);

} // namespace bookstore::roles::frontend
