// The mails that the order group could not send, and repeated confirmations.

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/shop/quoted_key.hpp>

#include "roles/frontend/orders/order_routes.hpp"
#include "roles/frontend/routes.hpp"

namespace bookstore::roles::frontend {
namespace {

struct MailFilter : MailsRequest {
    void read(http::Parameters& given) { given.number("order", order, {.must = "an order number"}); }
};

Checking<UnsentMails> ask_outbox(const RouteContext& context, const http::Request& request,
                                 MailsRequest wanted) {
    if (wanted.action) { // the call itself may be repeated, so it always has a key
        CO_TRY(terms, read_change_terms(request));
        wanted.key_hash =
            terms.key.empty() ? context.node.random.next() : base::hash64(shop::unquoted_key(terms.key));
    }
    CO_TRY(found, co_await context.link.ask(method::unsent_mails, wanted, request.deadline));
    if (found.key_reused) co_return refusal_response(shop::KeyReused().refusal());
    co_return std::move(found);
}

/// Lists the unsent mails, after a retry or a dismissal.
Handling handle_mails(const RouteContext& context, http::Request& request, Checked<MailFilter> filter,
                      Answers<UnsentMails> reply) {
    if (!request.body.empty() && request.body != "{}")
        co_return http::problem(400,
                                R"(This request has no body. Name an order with the parameter "order".)");
    CO_TRY(wanted, std::move(filter));
    if (request.verb == http::Verb::post) wanted.action = shop::ChangeMails::Action::retry;
    if (request.verb == http::Verb::delete_) wanted.action = shop::ChangeMails::Action::dismiss;
    CO_TRY(found, co_await ask_outbox(context, request, wanted));
    co_return reply(found).with("Cache-Control", "no-store");
}

Handling confirm_again(const RouteContext& context, http::Request& request, OrEmpty<NoRequest>,
                       OrderPath path) {
    const ReadOrder read{.number = path.order, .with_customer = true};
    CO_TRY(found, co_await context.link.read(read, request.deadline));
    if (!found.order) co_return unknown_order();
    if (fails_if_match(request, entity_tag(tag_number(found))))
        co_return http::problem(412, "The order has changed; read it again.");
    if (found.customer.value_or(shop::Customer()).email.empty())
        co_return http::problem(409, "The order has no e-mail address.", "no-email");
    if (context.config.mail.server.empty())
        co_return http::problem(409, "The shop has no mail server. Name one with bookstorectl setup.",
                                "no-mail");
    const MailsRequest wanted{path.order, shop::ChangeMails::Action::confirm};
    CO_CHECK(co_await ask_outbox(context, request, wanted));
    co_return accepted();
}

} // namespace

void mail_routes(Routes& routes, const RouteContext& context) {
    using enum http::Verb;
    const auto route = routes.of(context);
    route(post, "/v1/orders/{number}/confirmation", for_staff, &confirm_again);
    route(get, "/v1/mails", for_staff, &handle_mails);
    route(post, "/v1/mails/retry", for_staff, &handle_mails);
    route(delete_, "/v1/mails", for_staff, &handle_mails);
}

} // namespace bookstore::roles::frontend
