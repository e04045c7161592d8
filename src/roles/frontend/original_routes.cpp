// The original system's /search and /lookup, and its requests about replicas and the cache.
// purchase_handler.cpp has /buy.

#include <bookstore/protocol/json.hpp>

#include "roles/frontend/routes.hpp"

namespace bookstore::roles::frontend {
namespace {

/// Other shops have their search page at this address, so old links lead browsers here.
Handling search_topic(const RouteContext& context, http::Request& request, Checked<SearchQuery> query) {
    if (query) co_return co_await context.reads.answer(request, std::move(*query));
    if (!request.header("Accept").value_or("").starts_with("text/html")) co_return query.error();
    const std::string words = http::percent_encode(request.parameter("q").value_or(""));
    co_return http::text_response("", 302).with("Location", "./?q=" + words);
}

Handling look_up_item(const RouteContext& context, http::Request& request, LookupQuery query) {
    return context.reads.answer(request, std::move(query));
}

struct ReplicaQuery {
    std::optional<std::string> id;
    void read(http::Parameters& given) {
        id = given.text({.name = "id", .type = "integer", .required = true, .min = 0});
    }
};

struct InvalidationQuery {
    std::optional<shop::ItemId> item;
    std::optional<std::string> topic;
    void read(http::Parameters& given) {
        given.number("item", item);
        topic = json::parse_topic(given.text({"topic"}).value_or(""));
    }
};

/// The id of the next available replica.
template <cluster::Role role>
Reply next_replica(cluster::HealthMonitor& monitor, const http::Request&) {
    if (const auto replica = monitor.next(role)) return http::text_response(std::to_string(*replica));
    return http::problem_from(base::Errc::not_ready,
                              "No " + std::string(to_string(role)) + " replica is up.");
}

/// Whether this catalog replica was seen down since it last resynchronised.
Reply crashed(const cluster::HealthMonitor& monitor, const http::Request&, const ReplicaQuery& query) {
    const std::size_t count = monitor.ids(cluster::Role::catalog);
    const std::string allowed =
        "a catalog replica's id, an integer from 0 to " + std::to_string(count - 1) + ".";
    const auto& text = query.id;
    if (!text) return http::problem(400, "The parameter \"id\" is missing: " + allowed);
    const auto id = *text == "0" ? std::optional<std::uint64_t>(0) : json::parse_positive(*text);
    if (!id) return http::problem(400, "The parameter \"id\" must be " + allowed);
    if (*id >= count) return http::problem(404, "There is no catalog replica " + std::to_string(*id) + ".");
    const auto& view = monitor.view(cluster::Role::catalog, static_cast<unsigned>(*id));
    return http::text_response(view.crashed ? "True" : "False");
}

Reply invalidate(LeasedCache& cache, const http::Request&, const InvalidationQuery& query) {
    if (query.item) {
        cache.drop(item_tag(*query.item));
        return http::text_response("Successfully invalidated item");
    }
    if (query.topic) {
        cache.drop(topic_tag(*query.topic));
        return http::text_response("Successfully invalidated topic");
    }
    return http::problem(400, "A parameter is missing: /invalidate?item=N or /invalidate?topic=T.");
}

} // namespace

void original_routes(Routes& routes, const RouteContext& context, cluster::HealthMonitor& monitor,
                     LeasedCache& cache) {
    using enum http::Verb;
    routes.of(context)(get, "/search", {http::Access::open}, &search_topic);
    routes.of(context)(get, "/lookup", {http::Access::open}, &look_up_item);

    const auto route = routes.of(monitor);
    route(get, "/getcatalog", {http::Access::internal}, &next_replica<cluster::Role::catalog>);
    route(get, "/getorder", {http::Access::internal}, &next_replica<cluster::Role::order>);
    route(get, "/crashed", {http::Access::internal}, &crashed);
    routes.of(cache)(get, "/invalidate", for_cluster, &invalidate);
}

} // namespace bookstore::roles::frontend
