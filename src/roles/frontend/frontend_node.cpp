#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <variant>

#include <bookstore/base/log.hpp>
#include <bookstore/base/mutant.hpp>
#include <bookstore/http/problem.hpp>
#include <bookstore/net/loop.hpp>
#include <bookstore/protocol/heartbeat.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/roles/group/node.hpp>

#include "roles/frontend/books/book_files.hpp"
#include "roles/frontend/books/image_routes.hpp"
#include "roles/frontend/books/import_routes.hpp"
#include "roles/frontend/books/leased_cache.hpp"
#include "roles/frontend/books/read_handler.hpp"
#include "roles/frontend/event_feed.hpp"
#include "roles/frontend/orders/checkout_routes.hpp"
#include "roles/frontend/orders/journal_handler.hpp"
#include "roles/frontend/orders/paper_routes.hpp"
#include "roles/frontend/orders/purchase_handler.hpp"
#include "roles/frontend/pages/shop_pages.hpp"
#include "roles/frontend/pages/web_pages.hpp"
#include "roles/frontend/replica_selector.hpp"
#include "roles/frontend/settings/staff_routes.hpp"
#include "roles/frontend/status.hpp"
#include "roles/group/group_member.hpp"
#include "roles/link/change_route.hpp"

namespace bookstore::roles {

namespace frontend {
extern const std::string_view openapi_json; ///< docs/openapi.json; see CMakeLists.txt
}

namespace {

using boost::asio::awaitable;
using cluster::Role;

CacheLimits cache_limits(const cluster::Config& config) {
    CacheLimits limits;
    limits.bytes_max = config.cache_bytes_max;
    limits.entries_max = config.unsafe.no_cache ? 0 : config.cache_entries_max;
    return limits;
}

class FrontendNode final : public Node {
public:
    FrontendNode(const NodeContext& context, cluster::HealthMonitor::Probe probe);

    std::vector<http::Route> routes() override;
    http::CachedResponder cached_responder() override;
    void start() override;
    Readiness readiness() const override;
    awaitable<void> stop(base::TimePoint deadline) override;

private:
    // Internal protocol.
    awaitable<base::result<InvalidationAnswer>> invalidate(Invalidation message, base::TimePoint);
    void on_new_leader(const std::string& message);
    void set_leader(const net::Endpoint& endpoint);
    std::string why_no_lease() const;

    NodeContext context_;
    frontend::FrontendMetrics metrics_;
    frontend::EventFeed events_;
    cluster::LeaderClient catalog_;
    cluster::HealthMonitor monitor_;
    frontend::ReplicaSelector selector_;
    frontend::LeasedCache cache_;
    frontend::LeaseRenewer lease_;
    frontend::SettingsCache settings_{context_, catalog_, cache_, lease_, monitor_};
    frontend::LeasedStaff staff_{context_, settings_, catalog_};
    frontend::ReadHandler reads_;
    frontend::ShopPages pages_{context_, cache_, lease_, reads_, settings_, selector_};
    cluster::RetryBudget order_budget_ = frontend::request_budget();
    ShopLink link_{context_, catalog_,
                   frontend::OrderCaller{context_, selector_, order_budget_, metrics_.read_retries},
                   [this] { return selector_.shop_feature_level(); }};
    frontend::PurchaseHandler purchases_;
    frontend::JournalHandler journal_;
    frontend::BookFileHandler files_;
    ChangeContext changes_;
    payments::Cashier cashier_{link_};
    frontend::RouteContext checkout_;
};

FrontendNode::FrontendNode(const NodeContext& context, cluster::HealthMonitor::Probe probe)
    : context_(context),
      metrics_(context.metrics),
      events_(context.config, context.scheduler),
      catalog_(context.transport, context.scheduler, context.directory->group(Role::catalog)),
      monitor_(context.executor, context.scheduler, context.config, std::move(probe)),
      selector_(context, monitor_),
      cache_({context.config.id, context.random.next()}, cache_limits(context.config),
             context.config.timings.lease),
      lease_(context, catalog_, cache_, metrics_, events_),
      reads_(context, cache_, lease_, selector_, metrics_),
      purchases_(link_, selector_, order_budget_, settings_, metrics_, events_),
      journal_(context, selector_),
      files_(context.scheduler, context.config.currency),
      changes_{link_, [this] { return selector_.full_disks(); },
               std::bind_front(&frontend::ReadHandler::answer, &reads_)},
      checkout_{link_, cashier_, selector_, settings_} {}

std::vector<http::Route> FrontendNode::routes() {
    using http::Access;
    using http::Request;
    using http::Verb;
    const auto read = [this](ReadRequest (*parse)(const Request&)) {
        return [this, parse](Request request) {
            auto parsed = parse(request);
            return reads_.answer(std::move(parsed), std::move(request));
        };
    };
    const auto buy = [this](Request& r, http::Responder to) { purchases_.buy(r, std::move(to)); };
    const auto create_order =
        [this, reserved = frontend::reserved_order_route(checkout_).handler](Request& r, http::Responder to) {
            purchases_.create_order(r, std::move(to), reserved);
        };
    // The whole journal is an export of all sales.
    const auto journal = [this](Request& r, http::Responder to) {
        if (!r.parameter("item") && !r.parameter("order") && !http::is_owner(context_.config.credentials, r))
            return std::move(to).send(http::owners_only());
        journal_.answer(r, std::move(to));
    };
    const Access buyers = frontend::purchase_access(context_.config);
    std::vector<http::Route> routes{
        // The original surface.
        {Verb::get, "/search", read(&parse_search)},
        {Verb::get, "/lookup", read(&parse_lookup)},
        {Verb::post, "/buy", buy, buyers},
        {Verb::get, "/getcatalog",
         [this](Request) { return frontend::next_replica(monitor_, Role::catalog); }, Access::internal},
        {Verb::get, "/getorder", [this](Request) { return frontend::next_replica(monitor_, Role::order); },
         Access::internal},
        {Verb::get, "/crashed", [this](Request r) { return frontend::crashed(monitor_, r); },
         Access::internal},
        {Verb::get, "/invalidate", [this](Request r) { return frontend::invalidate(cache_, r); },
         Access::cluster},
        // /v1.
        {Verb::get, "/v1/books?topic&q&limit&after&ids&isbn&sort&in_stock&stock_max&listed&author",
         read(&parse_books)},
        {Verb::get, "/v1/books/{id}", read(&parse_book)},
        {Verb::get, "/v1/topics?limit&after", read(&parse_topics)},
        // /readyz for the public, who must not see the reason.
        {Verb::get, "/v1/shop/ready",
         [this](const Request&) {
             return readiness().ready
                        ? http::json_response(R"({"ready":true})")
                        : http::problem_from(base::Errc::not_ready, "The shop cannot take orders just now.");
         },
         Access::open, true, true},
        change_route<shop::AddBook>(Verb::post, "/v1/books", changes_),
        change_route<shop::EditBook>(Verb::patch, "/v1/books/{id}", changes_),
        change_route<shop::ChangeStock>(Verb::post, "/v1/stock-changes", changes_),
        change_route<shop::ImportBooks>(Verb::post, "/v1/book-batches?dry_run", changes_,
                                        shop::ImportBooks::json_bytes_max),
        {.verb = Verb::post,
         .pattern = "/v1/book-files?defaults&columns&encoding&partial",
         .handler =
             [this](Request& r, http::Responder to) {
                 files_.answer(r, std::move(to), settings_.last()->settings.locale);
             },
         .access = Access::administrator,
         .body_bytes_max = context_.config.upload_bytes_max},
        {Verb::post, "/v1/orders", create_order, buyers},
        {Verb::get, "/v1/orders/{number}", [this](Request r) { return purchases_.find_order(std::move(r)); }},
        {Verb::get, "/v1/journal?after&limit&wait&item&order", journal, Access::administrator},
        {Verb::get, "/heartbeat",
         [this](Request) {
             return heartbeat_response(context_.config, replication::Status(), readiness().ready);
         },
         Access::cluster, true, true},
        {Verb::get, "/v1/status",
         [this](Request) {
             return http::json_response(frontend::status_page(context_, monitor_, cache_, metrics_, events_,
                                                              readiness(), settings_));
         },
         Access::internal},
        {Verb::get, "/v1/events?after", [this](const Request& r) { return events_.respond(r); },
         Access::internal},
        {Verb::get, "/openapi.json",
         [](Request) { return http::json_response(std::string(frontend::openapi_json)); }},
    };
    std::ranges::move(frontend::import_routes(changes_), std::back_inserter(routes));
    for (const auto more :
         {&frontend::reservation_routes, &frontend::checkout_routes, &frontend::order_change_routes,
          &frontend::order_list_routes, &frontend::customer_routes, &frontend::settings_routes,
          &frontend::staff_routes, &frontend::paper_routes, &frontend::mail_routes, &frontend::image_routes})
        std::ranges::move(more(checkout_), std::back_inserter(routes));
    std::ranges::move(frontend::page_routes(checkout_, reads_), std::back_inserter(routes));
    std::ranges::move(pages_.routes(), std::back_inserter(routes));
    for (http::Route& route : frontend::web_routes(context_, settings_)) {
        route.pattern += "?*"; // other sites add parameters to their links
        routes.push_back(std::move(route));
    }
    if (context_.config.get_buy) routes.push_back({Verb::get, "/buy", buy, buyers, false});
    for (http::Route& route : routes)
        route.staff = &staff_;
    return routes;
}

http::CachedResponder FrontendNode::cached_responder() {
    return [this](std::string_view target, std::string_view accept_encoding, base::TimePoint now,
                  std::string_view common_lines, std::string& out) {
        if (target == "/" || target.starts_with("/?")) pages_.follow_heartbeats();
        return cache_.respond(target, accept_encoding, now, common_lines, out);
    };
}

void FrontendNode::start() {
    serve(context_.transport, method::invalidate, std::bind_front(&FrontendNode::invalidate, this));
    context_.transport.on_message(method::new_leader,
                                  [this](std::string message) { on_new_leader(message); });
    monitor_.on_change([this](const cluster::ReplicaView& replica) {
        events_.replica_changed(replica);
        if (replica.role == Role::catalog && replica.last.leader) set_leader(replica.endpoint);
    });
    const auto follow_directory = [this] {
        catalog_.set_group(context_.directory->group(Role::catalog));
        monitor_.set_replicas(context_.directory->replicas());
    };
    follow_directory();
    context_.directory->on_change(follow_directory);
    monitor_.start();
    lease_.start();
}

Readiness FrontendNode::readiness() const {
    if (!lease_.live()) return {false, why_no_lease()};
    const std::size_t catalogs = selector_.up(Role::catalog), orders = selector_.up(Role::order);
    if (catalogs == 0) return {false, "no catalog replica is up"};
    if (orders == 0) return {false, "no order replica is up", !MUTANT("pages-need-orders")};
    return {true, std::to_string(catalogs) + " catalog and " + std::to_string(orders) +
                      " order replicas up, registered in term " + std::to_string(cache_.term())};
}

std::string FrontendNode::why_no_lease() const {
    const Announcement* catalog = context_.directory->announced(Role::catalog);
    const unsigned id = context_.config.id;
    if (catalog != nullptr && id >= catalog->roster.frontends.size())
        return "no lease: the files of the catalog servers do not name this frontend yet";
    if (catalog != nullptr && catalog->roster.frontends[id].standing >= replication::Seat::Standing::expiring)
        return "retired: this frontend gets no lease any more";
    if (lease_.on_probation())
        return "no lease: this frontend has delayed writes, and waits until the catalog's leader reaches it";
    return "no lease from the catalog's leader";
}

/// Waits until the lease has expired, so that this frontend's end delays no write.
awaitable<void> FrontendNode::stop(base::TimePoint deadline) {
    journal_.stop();
    files_.stop();
    lease_.stop();
    const auto expired = cache_.until() + context_.config.timings.drift_margin;
    if (lease_.live()) co_await net::sleep_until(context_.scheduler, std::min(expired, deadline));
    monitor_.stop();
}

awaitable<base::result<InvalidationAnswer>> FrontendNode::invalidate(Invalidation message, base::TimePoint) {
    const auto answer = cache_.invalidate(message);
    metrics_.cache(cache_.stats());
    co_return answer;
}

void FrontendNode::on_new_leader(const std::string& message) {
    const auto leader = decode<NewLeader>(message);
    if (!leader) {
        base::log::warning("ignoring an invalid message about a new catalog leader");
        return;
    }
    if (leader->term <= cache_.term() && lease_.live()) return; // registered with it already
    // The slot may be new here; the leader's announcement follows.
    const net::Endpoint endpoint = context_.directory->address_of_slot(Role::catalog, leader->slot);
    if (!cluster::is_retired(endpoint)) set_leader(endpoint);
}

void FrontendNode::set_leader(const net::Endpoint& endpoint) {
    catalog_.set_leader(endpoint);
    lease_.renew_now();
}

} // namespace

std::unique_ptr<Node> make_frontend_node(const NodeContext& context, cluster::HealthMonitor::Probe probe) {
    return std::make_unique<FrontendNode>(context, std::move(probe));
}

} // namespace bookstore::roles
