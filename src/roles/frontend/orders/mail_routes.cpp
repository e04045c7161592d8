// The mails that the order group could not send.

#include <bookstore/base/hash.hpp>
#include <bookstore/shop/quoted_key.hpp>

#include "roles/frontend/routes.hpp"

namespace bookstore::roles::frontend {
namespace {

struct MailFilter : MailsRequest {
    void read(http::Parameters& given) { given.number("order", order, {.must = "an order number"}); }
};

/// Lists the unsent mails, after a retry or a dismissal.
Handling handle_mails(const RouteContext& context, http::Request& request, Checked<MailFilter> filter) {
    CO_CHECK(context.levels.check(shop::ChangeMails::feature_level));
    if (!request.body.empty() && request.body != "{}")
        co_return http::problem(400,
                                R"(This request has no body. Name an order with the parameter "order".)");
    CO_TRY(wanted, std::move(filter));
    if (request.verb == http::Verb::post) wanted.action = shop::ChangeMails::Action::retry;
    if (request.verb == http::Verb::delete_) wanted.action = shop::ChangeMails::Action::dismiss;
    if (wanted.action) { // the call itself may be repeated, so it always has a key
        CO_TRY(terms, read_change_terms(request));
        wanted.key_hash =
            terms.key.empty() ? context.node.random.next() : base::hash64(shop::unquoted_key(terms.key));
    }
    CO_TRY(found, co_await context.link.ask(method::unsent_mails, wanted, request.deadline));
    if (found.key_reused) co_return refusal_response(shop::KeyReused().refusal());
    co_return Reply(found).with("Cache-Control", "no-store");
}

} // namespace

void mail_routes(Routes& routes, const RouteContext& context) {
    using enum http::Verb;
    const auto route = routes.of(context);
    route(get, "/v1/mails", for_staff, &handle_mails);
    route(post, "/v1/mails/retry", for_staff, &handle_mails);
    route(delete_, "/v1/mails", for_staff, &handle_mails);
}

} // namespace bookstore::roles::frontend
