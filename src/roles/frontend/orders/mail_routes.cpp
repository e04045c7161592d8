// The mails that the order group could not send.

#include <bookstore/base/hash.hpp>
#include <bookstore/http/problem.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/shop/quoted_key.hpp>

#include "roles/frontend/orders/checkout_routes.hpp"

namespace bookstore::roles::frontend {
namespace {

using boost::asio::awaitable;

/// Lists the unsent mails, after a retry or a dismissal.
awaitable<http::Response> handle_mails(const RouteContext& context, http::Request request) {
    if (!context.selector.has_level(shop::outbox_level))
        co_return context.selector.level_refusal(shop::outbox_level);
    if (!request.body.empty() && request.body != "{}")
        co_return http::problem(400,
                                R"(This request has no body. Name an order with the parameter "order".)");
    MailsRequest wanted;
    if (const auto order = request.parameter("order")) {
        wanted.order = shop::OrderNumber{json::parse_positive(*order).value_or(0)};
        if (number(wanted.order) == 0)
            co_return http::problem(400, R"(The parameter "order" must be an order number.)");
    }
    if (request.verb == http::Verb::post) wanted.action = shop::ChangeMails::Action::retry;
    if (request.verb == http::Verb::delete_) wanted.action = shop::ChangeMails::Action::dismiss;
    if (wanted.action) {
        const auto terms = parse_change_terms(request, {});
        if (const auto* refusal = std::get_if<http::Response>(&terms)) co_return *refusal;
        // The call itself may be repeated, so it always has a key.
        const std::string& key = std::get<shop::ChangeTerms>(terms).key;
        wanted.key_hash =
            key.empty() ? context.link.context().random.next() : base::hash64(shop::unquoted_key(key));
    }
    const auto found = co_await context.link.ask(method::unsent_mails, wanted, request.deadline);
    if (!found) co_return http::problem_from(found.error());
    if (found->key_reused) co_return refusal_response(shop::KeyReused().refusal());
    co_return http::json_response(record::to_json(*found)).with("Cache-Control", "no-store");
}

} // namespace

std::vector<http::Route> mail_routes(const RouteContext& context) {
    using enum http::Verb;
    return {
        checkout_route(context, get, "/v1/mails?order", &handle_mails),
        checkout_route(context, post, "/v1/mails/retry?order", &handle_mails),
        checkout_route(context, delete_, "/v1/mails?order", &handle_mails),
    };
}

} // namespace bookstore::roles::frontend
