#include "roles/frontend/route_context.hpp"

#include <bookstore/http/problem.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/shop/quoted_key.hpp>

namespace bookstore::roles::frontend {
namespace {

using boost::asio::awaitable;

awaitable<http::Response> guard_checkout_route(const RouteContext& context, CheckoutHandler handler,
                                               http::Request request) {
    // A merge patch has a type of its own. The signature alone decides about an event.
    const bool takes_json = request.verb == http::Verb::post || request.path.ends_with("/shipment");
    if (takes_json && !request.body.empty() && request.path != "/v1/stripe/events")
        if (auto refusal = refuse_unless_json(request.header("Content-Type"))) co_return std::move(*refusal);
    const bool has_level = co_await context.selector.wait_for_level(shop::checkout_level, request.deadline);
    if (!has_level) co_return context.selector.level_refusal(shop::checkout_level);
    co_return co_await handler(context, std::move(request));
}

} // namespace

http::Route checkout_route(const RouteContext& context, http::Verb verb, std::string pattern,
                           CheckoutHandler handler, http::Access access) {
    const auto guarded = [&context, handler](http::Request request) {
        return guard_checkout_route(context, handler, std::move(request));
    };
    return {verb, std::move(pattern), guarded, access};
}

http::Access purchase_access(const cluster::Config& config) {
    return config.settings.has_checkout() ? http::Access::administrator : http::Access::open;
}

/// Without secret files everybody is an administrator, but not on the public listener. With public-office
/// there is always an admin-secret-file.
bool is_staff(const cluster::Config& config, const http::Request& request) {
    return (!request.is_public || config.public_office) &&
           http::administrator(config.credentials, request).has_value();
}

bool may_read(const cluster::Config& config, const http::Request& request, std::string_view key) {
    const auto given = request.header("Idempotency-Key");
    return (given && http::same_secret(shop::unquoted_key(*given), shop::unquoted_key(key))) ||
           is_staff(config, request);
}

shop::Author author_of(const NodeContext& context, const http::Request& request) {
    shop::Author author{"", context.scheduler.wall_now()};
    const http::Credentials& credentials = context.config.credentials;
    if (!credentials.administrators.empty() && is_staff(context.config, request))
        author.name = http::administrator(credentials, request).value_or("");
    return author;
}

http::Response no_content() {
    return {204, "", {}, ""};
}

http::Response shop_closed(const SettingsCache& settings, bool has_credential) {
    if (!settings.is_closed()) return has_credential ? http::credential_wrong() : http::credential_missing();
    return http::problem(403, "The shop takes no orders at the moment, except from its staff.");
}

} // namespace bookstore::roles::frontend
