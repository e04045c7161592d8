#pragma once

/// \file
/// Serves the shop's pages and sitemaps, and keeps them in the leased cache (docs/design/cache.md).

#include <bookstore/platform/http/request_scheduler.hpp>
#include <bookstore/platform/http/router.hpp>
#include <bookstore/services/papers/renderer.hpp>

#include "roles/frontend/pages/page_reader.hpp"
#include "roles/frontend/settings/settings_cache.hpp"

namespace bookstore::roles::frontend {

/// Thread: the loop. References outlive this, and this its loop's tasks.
class ShopPages {
public:
    ShopPages(const NodeContext& context, LeasedCache& cache, LeaseRenewer& lease, ReadHandler& reads,
              SettingsCache& settings, ReplicaSelector& selector)
        : context_(context),
          cache_(cache),
          lease_(lease),
          reads_(reads),
          settings_(settings),
          selector_(selector) {}

    void add_routes(Routes& routes);

    /// Call it before a page is taken from the cache. Drops the pages if the way of selling has changed:
    /// heartbeats report that, without an invalidation. Also drops them at midnight, when pre-orders end.
    void follow_heartbeats();

private:
    struct SitemapPart {
        std::string name; ///< "pages" for all but books, the number of a part, or empty for the top file
        void read(http::Parameters& given) { name = given.text({"part"}).value_or(""); }
    };

    using Document = std::shared_ptr<const CachedResponse>;
    /// A page that is being read and rendered, and the later readers who wait for it.
    struct Build {
        std::uint64_t changes = 0; ///< of the cache, at its start
        std::vector<net::Promise<Document>> waiters = {};
    };

    /// Also gets the paths that no route has.
    Handling page(const http::Request& request);
    /// The Location for an address of a former shop, or for a guess such as /about. Empty if there is none.
    boost::asio::awaitable<std::string> new_address(const http::Request& request, const PageAddress& address);
    /// The page for 503, when too many others wait to be rendered.
    CachedResponse refusal(const shop::Settings& settings);
    boost::asio::awaitable<Document> build_page(const PageAddress& address, const std::string& key,
                                                base::TimePoint deadline);
    Handling sitemap(const http::Request& request, SitemapPart wanted);
    /// Waits for a lease and the settings. Null if one of them does not come.
    boost::asio::awaitable<SettingsCache::View> prepare(base::TimePoint deadline);
    CachedResponse render(const shop::Settings& settings, const PageAddress& address,
                          const PageContents& contents, bool is_complete);

    NodeContext context_;
    LeasedCache& cache_;
    LeaseRenewer& lease_;
    ReadHandler& reads_;
    SettingsCache& settings_;
    ReplicaSelector& selector_;
    /// Requests that wait for the same answer resume together. Invalidations must not wait for all their
    /// pages.
    http::RequestScheduler turns_{context_.executor, context_.scheduler};
    std::unordered_map<std::string, std::weak_ptr<Build>, base::TableHash>
        builds_;                                 ///< the latest of each key
    Selling selling_ = Selling::without_payment; ///< as the cached pages show it
    std::optional<base::WallTime> day_end_;      ///< of the earliest day on which a cached page was rendered
};

} // namespace bookstore::roles::frontend
