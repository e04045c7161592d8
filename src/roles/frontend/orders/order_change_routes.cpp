// Changes to orders and stray payments.

#include <bookstore/http/problem.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/record/json_reader.hpp>

#include "roles/frontend/orders/checkout_json.hpp"
#include "roles/frontend/orders/checkout_routes.hpp"
#include "roles/frontend/orders/paper_routes.hpp"

namespace bookstore::roles::frontend {
namespace {

using boost::asio::awaitable;

http::Response order_change_failure(boost::system::error_code failure, bool has_key) {
    if (failure == base::Errc::not_found)
        return http::problem(404, "There is no order with this number.", "unknown-order");
    if (!base::outcome_is_unknown(failure) || has_key) return change_failure(failure, true);
    return http::problem_from(failure,
                              "The outcome could not be established in time. Look at the order before "
                              "repeating the request, or send an Idempotency-Key.");
}

http::Response tax_may_be_outdated() {
    return http::problem_from(base::Errc::outcome_unknown,
                              "The correction may be incomplete. Repeat the request.");
}

/// A value, or the answer that ends the request.
template <typename T>
using OrAnswer = std::variant<T, http::Response>;

/// Adds the order and the terms of `request` to `command`, or returns the refusal.
std::optional<http::Response> address_change(const RouteContext& context, const http::Request& request,
                                             shop::ChangeOrder& command) {
    const auto number = parse_find_order(request);
    if (const auto* refusal = std::get_if<http::Response>(&number)) return *refusal;
    const shop::Author author = author_of(context.link.context(), request);
    auto terms = parse_change_terms(request, author.at);
    if (auto* refusal = std::get_if<http::Response>(&terms)) return std::move(*refusal);
    if (request.header("If-None-Match"))
        return http::problem(400, "A change to an order takes If-Match, but not If-None-Match.");
    command.order = shop::OrderNumber{std::get<FindOrderRequest>(number).number};
    command.terms = std::get<shop::ChangeTerms>(std::move(terms));
    command.terms.author = author;
    if (context.selector.has_level(shop::account_level))
        command.opens_account = true;
    else if (const auto level = context.link.missing_level(shop::encode(command)))
        return context.selector.level_refusal(*level);
    return std::nullopt;
}

/// Returns the order as the command has left it.
awaitable<OrAnswer<ReadOrderAnswer>> make_order_change(const RouteContext& context, shop::ChangeOrder command,
                                                       base::TimePoint deadline) {
    const bool repeatable = command.is_repeatable();
    const auto outcome = co_await context.link.change(command, deadline);
    if (!outcome) co_return order_change_failure(outcome.error(), repeatable);
    const auto* changed = std::get_if<shop::OrderChanged>(&*outcome);
    if (changed == nullptr) co_return change_response(*outcome, 0);
    const ReadOrder wanted{command.order, "", changed->entry, true};
    auto found = co_await context.link.read(wanted, deadline);
    if (!found || !found->order) co_return order_change_failure(base::Errc::outcome_unknown, repeatable);
    co_return std::move(*found);
}

/// `command` has its action and the members of the body, unless there is a `problem` with that.
awaitable<http::Response> propose_order_change(const RouteContext& context, http::Request request,
                                               shop::ChangeOrder command, std::string problem) {
    using enum shop::ChangeOrder::Action;
    const cluster::Config& config = context.link.context().config;
    if (!problem.empty()) co_return http::problem(400, problem);
    if (auto refusal = address_change(context, request, command)) co_return std::move(*refusal);
    if (command.action == pay && command.opens_account) { // an order that opens again gets a new invoice
        const auto view = co_await context.settings.read(request.deadline);
        if (!view) co_return http::problem_from(view.error());
        command.issuer = issuer_of((*view)->settings, command.terms.author.at);
    }
    if (command.action == withdraw) {
        const ReadOrder wanted{command.order};
        const auto found = co_await context.link.read(wanted, request.deadline);
        if (!found) co_return http::problem_from(found.error());
        if (const auto& order = found->order; !order || !may_read(config, request, order->key))
            co_return http::problem(
                404, "There is no such order, or it is somebody else's. Send its Idempotency-Key.",
                "unknown-order");
        command.terms.key.clear(); // the checkout has used it
    }
    const int status = command.action == take_back || command.action == withdraw ? 201 : 200;
    auto made = co_await make_order_change(context, std::move(command), request.deadline);
    if (auto* refusal = std::get_if<http::Response>(&made)) co_return std::move(*refusal);
    co_return shown_order(config, context.settings.last()->settings, context.selector,
                          std::get<ReadOrderAnswer>(std::move(made)), is_staff(config, request), status);
}

template <typename Body, shop::ChangeOrder::Action action>
awaitable<http::Response> change_order(const RouteContext& context, http::Request request) {
    const auto body = record::parse_json<Body>(request.body.empty() ? "{}" : request.body);
    shop::ChangeOrder command{action};
    if (body.value) body.value->fill(command);
    return propose_order_change(context, std::move(request), std::move(command), body.problem);
}

awaitable<http::Response> issue_invoice(const RouteContext& context, http::Request request) {
    const auto body = record::parse_json<json::NewInvoice>(request.body.empty() ? "{}" : request.body);
    if (!body.value) co_return http::problem(400, body.problem);
    const std::optional<shop::Billing> given = body.value->billing;
    shop::ChangeOrder command{shop::ChangeOrder::Action::invoice};
    if (auto refusal = address_change(context, request, command)) co_return std::move(*refusal);
    auto billing = co_await store_billing(context, command.order, given, request.deadline);
    if (auto* refusal = std::get_if<http::Response>(&billing)) co_return std::move(*refusal);
    command.billing = std::get<std::uint64_t>(billing);
    const auto view = co_await context.settings.read(request.deadline);
    if (!view) co_return http::problem_from(view.error());
    command.issuer = issuer_of((*view)->settings, command.terms.author.at);

    auto made = co_await make_order_change(context, command, request.deadline);
    if (auto* refusal = std::get_if<http::Response>(&made)) co_return std::move(*refusal);
    const auto& order = std::get<ReadOrderAnswer>(made).order;
    const shop::Invoice* invoice = order ? order->invoice() : nullptr;
    if (invoice == nullptr) co_return order_change_failure(base::Errc::outcome_unknown, true);
    co_return http::json_response(record::to_json(*invoice), 201)
        .with("Location",
              "/v1/orders/" + std::to_string(number(command.order)) + "/papers/" + invoice->number);
}

/// The recipient for the invoice that replaces the one of `order`: the corrected customer if the invoice
/// names that person in the former country, and otherwise 0.
awaitable<OrAnswer<std::uint64_t>> corrected_billing(const RouteContext& context,
                                                     const shop::OrderView& order,
                                                     const shop::Customer& customer,
                                                     std::string former_country, base::TimePoint deadline) {
    if (order.invoice() == nullptr) co_return std::uint64_t{0};
    const auto stored = co_await context.link.ask(method::read_billing, order.invoice()->billing, deadline);
    if (!stored) co_return http::problem_from(stored.error());
    shop::Billing billing = stored->value_or(shop::Billing());
    if (billing.name != customer.name || !billing.address || billing.address->country != former_country)
        co_return std::uint64_t{0};
    billing.address = customer.address;
    const std::optional<shop::Billing> corrected = std::move(billing);
    co_return co_await store_billing(context, order.number, corrected, deadline);
}

awaitable<http::Response> list_stray_payments(const RouteContext& context, http::Request request) {
    const auto parsed = parse_page(request, "the id of a payment", FindStrayPayments::count_max);
    if (const auto* refusal = std::get_if<http::Response>(&parsed)) co_return *refusal;
    const FindStrayPayments wanted{shop::EntryNumber{std::get<PageRequest>(parsed).after}};
    const auto found = co_await context.link.ask(method::find_stray_payments, wanted, request.deadline);
    co_return found ? http::json_response(record::to_json(*found)) : http::problem_from(found.error());
}

awaitable<http::Response> change_stray_payment(const RouteContext& context, http::Request request) {
    using Action = shop::ChangeStrayPayment::Action;
    const bool refunds = request.path.ends_with("/refund");
    shop::CatalogCommand command = shop::ChangeStrayPayment{refunds ? Action::refund : Action::settle,
                                                            request.captures.at(0),
                                                            {},
                                                            author_of(context.link.context(), request)};
    const auto outcome = co_await context.link.propose(std::move(command), request.deadline);
    if (!outcome) co_return http::problem_from(outcome.error());
    const auto* noted = std::get_if<shop::PaymentNoted>(&*outcome);
    if (noted == nullptr) co_return change_response(*outcome, 0);
    if (noted->payment.status != (refunds ? shop::stray_status::refunded : shop::stray_status::settled))
        co_return http::problem(409, "The payment is " + noted->payment.status + " already.",
                                "payment-state");
    co_return http::json_response(record::to_json(noted->payment));
}

} // namespace

std::vector<http::Route> order_change_routes(const RouteContext& context) {
    using enum shop::ChangeOrder::Action;
    using enum http::Verb;
    return {
        checkout_route(context, post, "/v1/orders/{number}/payment", &change_order<json::Payment, pay>),
        checkout_route(context, post, "/v1/orders/{number}/shipment", &change_order<json::Shipment, ship>),
        checkout_route(context, post, "/v1/orders/{number}/cancellation",
                       &change_order<json::Cancellation, cancel>),
        checkout_route(context, post, "/v1/orders/{number}/returns",
                       &change_order<json::NewReturn, take_back>),
        checkout_route(context, delete_, "/v1/orders/{number}/payment",
                       &change_order<json::NoMembers, undo_payment>),
        checkout_route(context, patch, "/v1/orders/{number}/shipment",
                       &change_order<json::Tracking, correct_tracking>),
        checkout_route(context, post, "/v1/orders/{number}/ready", &change_order<json::NoMembers, ready>),
        checkout_route(context, post, "/v1/orders/{number}/withdrawal",
                       &change_order<json::NoMembers, withdraw>, http::Access::open),
        checkout_route(context, post, "/v1/orders/{number}/invoices", &issue_invoice),
        checkout_route(context, get, "/v1/payments?after", &list_stray_payments),
        checkout_route(context, post, "/v1/payments/{id}/refund", &change_stray_payment),
        checkout_route(context, post, "/v1/payments/{id}/settlement", &change_stray_payment),
    };
}

awaitable<std::optional<http::Response>> follow_country(const RouteContext& context,
                                                        const http::Request& request, ReadOrderAnswer& found,
                                                        std::string former_country) {
    const auto view = co_await context.settings.read(request.deadline);
    if (!view) co_return tax_may_be_outdated();
    const shop::Settings& settings = (*view)->settings;
    const shop::OrderView order = found.order.value_or(shop::OrderView());
    const shop::Customer customer = found.customer.value_or(shop::Customer());
    const std::string from =
        order.country.value_or(settings.is_shipped(order.delivery) ? former_country : "");
    const std::string to = customer.address ? customer.address->country : from;
    if (from.empty() || from == to || !context.selector.has_level(shop::account_level))
        co_return std::nullopt;

    auto billing = co_await corrected_billing(context, order, customer, from, request.deadline);
    if (auto* refusal = std::get_if<http::Response>(&billing)) co_return std::move(*refusal);
    shop::ChangeOrder command{shop::ChangeOrder::Action::change_tax, order.number, to};
    command.terms.author = author_of(context.link.context(), request);
    command.terms.expected.emplace(1, order.version); // a late copy must not undo a later correction
    command.opens_account = true;
    command.issuer = issuer_of(settings, command.terms.author.at);
    command.rates = tariff_for(settings, "", to).value.value_or(shop::Tariff()).rates;
    command.billing = std::get<std::uint64_t>(billing);
    auto made = co_await make_order_change(context, std::move(command), request.deadline);
    if (auto* refusal = std::get_if<http::Response>(&made)) {
        if (refusal->status == 409) co_return std::move(*refusal);
        co_return tax_may_be_outdated();
    }
    found.order = std::get<ReadOrderAnswer>(std::move(made)).order;
    co_return std::nullopt;
}

http::Response shown_order(const cluster::Config& config, const shop::Settings& settings,
                           const ReplicaSelector& selector, ReadOrderAnswer found, bool for_staff,
                           int status) {
    auto order = ShownOrder::of(std::move(found.order).value_or(shop::OrderView()), std::move(found.customer),
                                std::move(found.unsent_mails));
    order.complete(config.currency, for_staff, selector.has_level(shop::account_level));
    add_paper_fields(settings, order);
    return http::json_response(record::to_json(order), status).with("ETag", entity_tag(order.version));
}

} // namespace bookstore::roles::frontend
