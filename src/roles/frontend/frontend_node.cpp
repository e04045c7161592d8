#include <algorithm>
#include <functional>
#include <optional>
#include <string>

#include <boost/json/serialize.hpp>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/http/problem.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/protocol/heartbeat.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/roles/group/node.hpp>

#include "roles/frontend/imports/book_files.hpp"
#include "roles/frontend/leased_cache.hpp"
#include "roles/frontend/orders/journal_handler.hpp"
#include "roles/frontend/pages/shop_pages.hpp"
#include "roles/frontend/pages/web_pages.hpp"
#include "roles/frontend/purchase_handler.hpp"
#include "roles/frontend/read_handler.hpp"
#include "roles/frontend/replica_selector.hpp"
#include "roles/frontend/staff/staff_routes.hpp"
#include "roles/frontend/status/event_feed.hpp"
#include "roles/frontend/status/watcher.hpp"
#include "roles/group/group_member.hpp"
#include "roles/group/witness.hpp"
#include "roles/link/payments/stripe_detour.hpp"

namespace bookstore::roles {

namespace frontend {
extern const std::string_view openapi_json; ///< docs/openapi.json; see CMakeLists.txt

/// Each function adds one group of routes. It is defined in the file of the same name, in its feature's
/// folder.
using AddRoutes = void(Routes& routes, const RouteContext& context);
AddRoutes book_routes, import_routes, image_routes, reservation_routes, checkout_routes, order_change_routes,
    order_list_routes, customer_routes, paper_routes, mail_routes, settings_routes, staff_routes, page_routes,
    counter_routes, supply_routes, value_routes, lookup_routes, till_routes, gift_card_routes, debt_routes;
} // namespace frontend

namespace {

using boost::asio::awaitable;
using cluster::Role;

CacheLimits cache_limits(const cluster::Config& config) {
    CacheLimits limits;
    limits.bytes_max = config.cache_bytes_max;
    limits.entries_max = config.unsafe.no_cache ? 0 : config.cache_entries_max;
    return limits;
}

bool is_below_floor(const cluster::ReplicaView& replica) {
    return !replica.unresponsive && replica.last.feature_level != 0 &&
           replica.last.feature_level < base::feature_floor;
}

class FrontendNode final : public Node {
public:
    FrontendNode(const NodeContext& context, cluster::HealthMonitor::Probe probe, Memo alarm);

    std::vector<http::Route> routes() override;
    http::CachedResponder cached_responder() override;
    void start() override;
    Readiness readiness() const override;
    std::string status_report() const override;
    awaitable<void> stop(base::TimePoint deadline) override;

private:
    awaitable<std::string> description(shop::ItemId item, base::TimePoint deadline);
    void purchase_routes(Routes& routes);
    boost::json::object status() const {
        return status_of(context_, monitor_, cache_, metrics_, events_, readiness(), settings_);
    }

    // Internal protocol.
    awaitable<base::result<InvalidationAnswer>> invalidate(Invalidation message, base::TimePoint);
    void on_new_leader(const std::string& message);
    void set_leader(const net::Endpoint& endpoint);
    std::string why_no_lease() const;

    NodeContext context_;
    payments::StripeDetour stripe_{context_};
    frontend::FrontendMetrics metrics_;
    frontend::EventFeed events_;
    cluster::LeaderClient catalog_;
    cluster::HealthMonitor monitor_;
    frontend::ReplicaSelector selector_;
    frontend::LeasedCache cache_;
    frontend::LeaseRenewer lease_;
    WitnessRequest witnesses_{context_, {context_.config.id, cache_.lease_request().session}};
    frontend::SettingsCache settings_{context_, catalog_, cache_, lease_, monitor_};
    frontend::LeasedStaff staff_{context_, settings_, catalog_};
    frontend::ReadHandler reads_;
    frontend::ShopPages pages_{context_, cache_, lease_, reads_, settings_, selector_};
    cluster::RetryBudget order_budget_ = frontend::request_budget();
    ShopLink link_{context_, catalog_,
                   frontend::OrderCaller{context_, selector_, order_budget_, metrics_.read_retries},
                   [this] { return selector_.levels.of_shop(); }};
    frontend::PurchaseHandler purchases_;
    frontend::JournalHandler journal_;
    frontend::BookFileHandler files_;
    frontend::Watcher watcher_;
    payments::Cashier cashier_{link_};
    const frontend::RouteContext routes_{
        link_,
        cashier_,
        selector_,
        settings_,
        reads_,
        ChangeContext{link_, [this] { return selector_.full_disks(); },
                      std::bind_front(&FrontendNode::description, this),
                      [this] { return settings_.last()->settings.time_zone; }}};
};

FrontendNode::FrontendNode(const NodeContext& context, cluster::HealthMonitor::Probe probe, Memo alarm)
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
      watcher_(context, monitor_, settings_, metrics_, [this] { return status(); }, std::move(alarm)) {}

/// Quotes, checkouts and purchases.
bool is_for_buyers(const http::Route& route) {
    const std::string_view path = route.pattern;
    return path == "/buy" || path.starts_with("/v1/checkouts") || path.starts_with("/v1/stripe/") ||
           (route.verb == http::Verb::post &&
            (path == "/v1/quotes" || path == "/v1/orders" || path == "/v1/reservations"));
}

std::vector<http::Route> FrontendNode::routes() {
    using namespace frontend;
    using enum http::Verb;
    using enum http::Access;
    using http::Request;
    Routes routes(context_.scheduler, std::bind_front(&ShopLevels::require, &selector_.levels),
                  [this] { return selector_.time_for_distance(); });
    purchase_routes(routes);
    original_routes(routes, routes_, monitor_, cache_);
    for (AddRoutes* add :
         {book_routes,       import_routes,   reservation_routes, checkout_routes,  order_change_routes,
          order_list_routes, customer_routes, settings_routes,    staff_routes,     paper_routes,
          mail_routes,       image_routes,    page_routes,        counter_routes,   supply_routes,
          value_routes,      lookup_routes,   till_routes,        gift_card_routes, debt_routes})
        add(routes, routes_);
    pages_.add_routes(routes);
    web_routes(routes, context_, settings_);
    routes.of(journal_)(get, "/v1/journal", {administrator}, &JournalHandler::answer);
    routes.of(events_)(get, "/v1/events", {internal}, &EventFeed::respond);
    routes.of(watcher_)(get, "/v1/status", {internal}, &Watcher::status_page);
    routes.of(watcher_)(get, "/v1/findings", {open}, &Watcher::answer); // it checks the public's credentials

    const auto route = routes.of(*this);
    route(
        post, "/v1/book-files",
        {.access = administrator, .body = BodyType::any, .body_bytes_max = context_.config.upload_bytes_max},
        [this](Request& request, http::Responder responder, BookFileOptions options) {
            options.locale = settings_.last()->settings.locale;
            files_.answer(request, std::move(responder), std::move(options));
        });
    // /readyz for the public, who must not see the reason.
    route(get, "/v1/shop/ready", {.access = open, .in_reserve = true}, [this](Request&) {
        return readiness().ready
                   ? http::json_response(R"({"ready":true})")
                   : http::problem_from(base::Errc::not_ready, "The shop cannot take orders just now.");
    });
    route(get, "/heartbeat", for_heartbeat, [this](Request&) {
        return heartbeat_response(context_.config, replication::Status(), readiness().ready);
    });
    route(get, "/openapi.json", {open},
          [](Request&) { return http::json_response(std::string(openapi_json)); });
    for (http::Route& each : routes.all) {
        each.staff = &staff_;
        each.for_buyers = is_for_buyers(each);
        each.limits_clients = each.verb == post && each.pattern == "/v1/checkouts";
        if (each.limits_clients) watcher_.count_checkouts(each);
    }
    return std::move(routes.all);
}

void FrontendNode::purchase_routes(Routes& routes) {
    using enum http::Verb;
    const http::Access buyers = frontend::purchase_access(context_.config);
    const auto route = routes.of(purchases_);
    route(post, "/buy", {.access = buyers, .body = BodyType::any}, &frontend::PurchaseHandler::buy);
    if (context_.config.get_buy)
        route(get, "/buy", {.access = buyers, .safe = false}, &frontend::PurchaseHandler::buy);
    route(post, "/v1/orders", {.access = buyers, .body = BodyType::json},
          [this, reserved = frontend::reserved_order_handler(routes, routes_)](
              http::Request& request, http::Responder responder, Checked<Purchase> purchase,
              Confirmation answers) {
              // A valid purchase names no reservation, so its body is parsed only once.
              if (purchase)
                  return purchases_.create_order(request, std::move(responder), std::move(*purchase),
                                                 answers);
              if (record::has_member(request.body, "reservation"))
                  return reserved(request, std::move(responder));
              std::move(responder).send(purchase.error());
          });
}

awaitable<std::string> FrontendNode::description(shop::ItemId item, base::TimePoint deadline) {
    const Query query = Query::of(Query::Shape::book, number(item));
    const auto found = co_await reads_.find(query, deadline);
    co_return found ? record::own_json<shop::Book>(found->body).description : "";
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
    stripe_.start();
    monitor_.start();
    witnesses_.start();
    lease_.start();
    watcher_.start();
}

Readiness FrontendNode::readiness() const {
    const std::size_t catalogs = selector_.up(Role::catalog), orders = selector_.up(Role::order);
    if ((catalogs == 0 || orders == 0) && std::ranges::any_of(monitor_.views(), is_below_floor))
        return {false, "servers run a release that is too old for this one: stop all processes, install this "
                       "release on every host, and start them"};
    if (!lease_.live()) return {false, why_no_lease()};
    if (catalogs == 0) return {false, "no catalog replica is up"};
    if (orders == 0) return {false, "no order replica is up", !MUTANT("pages-need-orders")};
    return {true, std::to_string(catalogs) + " catalog and " + std::to_string(orders) +
                      " order replicas up, registered in term " + std::to_string(cache_.term())};
}

/// Each frontend judges the replicas by its own heartbeats, which are more recent than any report.
std::string FrontendNode::status_report() const {
    boost::json::object own = status();
    own.erase("replicas");
    own.erase("groups");
    // A frontend that was retired while it was down hears no announcement. Its watcher reads this.
    boost::json::array& retired = own["retired"].emplace_array();
    if (const Announcement* catalog = context_.directory->announced(Role::catalog))
        for (std::size_t id = 0; id < catalog->roster.frontends.size(); ++id)
            if (catalog->roster.frontends[id].standing == replication::Seat::Standing::retired)
                retired.emplace_back(process_name(Role::frontend, id));
    return boost::json::serialize(own);
}

std::string FrontendNode::why_no_lease() const {
    const Announcement* catalog = context_.directory->announced(Role::catalog);
    const unsigned id = context_.config.id;
    if (catalog != nullptr && id >= catalog->roster.frontends.size())
        return "no lease: the files of the catalog servers do not name this frontend yet";
    if (watcher_.is_retired() || (catalog != nullptr && catalog->roster.frontends[id].standing >=
                                                            replication::Seat::Standing::expiring))
        return "retired: this frontend gets no lease any more";
    if (lease_.refusal() == base::Errc::unauthorized)
        return "no lease: another process answers at the address of " + context_.config.name() +
               "; give each frontend its own replica line and id";
    if (lease_.refusal() == base::Errc::not_found)
        return "no lease: this frontend has delayed writes, and waits until the catalog's leader reaches it";
    return "no lease from the catalog's leader";
}

/// Waits until the lease has expired, so that this frontend's end delays no write.
awaitable<void> FrontendNode::stop(base::TimePoint deadline) {
    watcher_.stop();
    stripe_.stop();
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
    const bool is_registered = leader->term <= cache_.term() && lease_.live();
    if (is_registered && leader->term < cache_.term()) return;
    // The slot may be new here; the leader's announcement follows.
    const net::Endpoint endpoint = context_.directory->address_of_slot(Role::catalog, leader->slot);
    if (cluster::is_retired(endpoint)) return;
    catalog_.set_leader(endpoint);
    if (!is_registered) lease_.renew_now();
}

void FrontendNode::set_leader(const net::Endpoint& endpoint) {
    catalog_.set_leader(endpoint);
    lease_.renew_now();
}

} // namespace

std::unique_ptr<Node> make_frontend_node(const NodeContext& context, cluster::HealthMonitor::Probe probe,
                                         Memo alarm) {
    return std::make_unique<FrontendNode>(context, std::move(probe), std::move(alarm));
}

} // namespace bookstore::roles
