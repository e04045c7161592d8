// PATCH and DELETE /v1/orders/{number}/customer.
#include <bookstore/http/problem.hpp>
#include <bookstore/protocol/customer_patch.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/record/json_reader.hpp>

#include "roles/frontend/orders/checkout_routes.hpp"

namespace bookstore::roles::frontend {
namespace {

using boost::asio::awaitable;

constexpr int tax_tries_max = 3;

/// Each invoice that was made on request has its recipient in a row of its own.
awaitable<http::Response> erase_recipients(const RouteContext& context, const shop::OrderView& order,
                                           base::TimePoint deadline) {
    for (const shop::Invoice& invoice : order.issued()) {
        if (invoice.is_credit_note() || invoice.billing == order.customer) continue;
        const EditCustomer erasure{invoice.billing};
        const auto answer = co_await context.link.ask(method::edit_customer, erasure, deadline);
        if (!answer) co_return http::problem_from(answer.error());
    }
    co_return no_content();
}

/// An order from below shop::account_level has no country of tax but its address. So its tax changes first:
/// after the address, a repeated request could not tell that the country is new.
awaitable<std::optional<http::Response>> tax_old_order(const RouteContext& context,
                                                       const http::Request& request, ReadOrderAnswer& found,
                                                       std::string patch) {
    if (!found.order || found.order->country || !found.customer) co_return std::nullopt;
    const std::string country = found.customer->address.value_or(shop::Address()).country;
    ReadOrderAnswer corrected{found.order, patched_customer(*found.customer, patch).value};
    if (!corrected.customer) co_return std::nullopt; // the order server refuses the patch
    auto refusal = co_await follow_country(context, request, corrected, country);
    found.order = std::move(corrected.order);
    co_return refusal;
}

/// Without a patch it erases the data.
awaitable<http::Response> edit_customer_of_order(const RouteContext& context, http::Request request,
                                                 std::optional<std::string> patch) {
    auto parsed = parse_find_order(request);
    if (auto* refusal = std::get_if<http::Response>(&parsed)) co_return std::move(*refusal);
    if (patch && !context.selector.has_level(shop::customer_details_level) &&
        (record::has_member(*patch, "phone") || record::has_member(*patch, "note")))
        co_return context.selector.level_refusal(shop::customer_details_level);
    const ReadOrder wanted{
        shop::OrderNumber{std::get<FindOrderRequest>(parsed).number}, "", {}, patch.has_value()};
    auto found = co_await context.link.read(wanted, request.deadline);
    if (!found) co_return http::problem_from(found.error());
    if (!found->order) co_return http::problem(404, "There is no order with this number.", "unknown-order");
    // NOLINTNEXTLINE(bugprone-unchecked-optional-access): checked above
    if (fails_if_match(request, entity_tag(found->order->version)))
        co_return http::problem(412, "The order has changed; read it again.");
    if (patch) {
        auto untaxed = co_await tax_old_order(context, request, *found, *patch);
        if (untaxed) co_return std::move(*untaxed);
    }

    // NOLINTNEXTLINE(bugprone-unchecked-optional-access): checked above
    EditCustomer edit{found->order->customer, std::move(patch), found->customer};
    base::result<EditCustomerAnswer> answer;
    for (bool again = true; again; edit.seen = answer ? answer->customer : std::nullopt) {
        const auto call = edit.seen ? method::edit_seen_customer : method::edit_customer;
        answer = co_await context.link.ask(call, edit, request.deadline);
        again = answer ? answer->outdated : edit.seen && lacks_method(answer);
    }
    if (!answer) co_return http::problem_from(answer.error());
    // NOLINTNEXTLINE(bugprone-unchecked-optional-access): checked above
    if (!edit.patch) co_return co_await erase_recipients(context, *found->order, request.deadline);
    if (!answer->problem.empty()) co_return http::problem(400, answer->problem);
    if (!answer->customer)
        co_return http::problem(409,
                                "The order has no personal data to correct: it is erased, or there was none.",
                                "order-state");
    const std::string country =
        found->customer.value_or(shop::Customer()).address.value_or(shop::Address()).country;
    found->customer = std::move(answer->customer);
    auto refusal = co_await follow_country(context, request, *found, country);
    // Somebody else may have changed the order since it was read.
    for (int tries = 1; refusal && refusal->status == 503 && tries < tax_tries_max; ++tries) {
        found = co_await context.link.read(wanted, request.deadline);
        if (!found) break;
        refusal = co_await follow_country(context, request, *found, country);
    }
    if (refusal) co_return std::move(*refusal);
    co_return shown_order(context.link.context().config, context.settings.last()->settings, context.selector,
                          std::move(*found), true);
}

awaitable<http::Response> correct_customer(const RouteContext& context, http::Request request) {
    std::string patch = std::move(request.body);
    return edit_customer_of_order(context, std::move(request), std::move(patch));
}

awaitable<http::Response> erase_customer(const RouteContext& context, http::Request request) {
    return edit_customer_of_order(context, std::move(request), std::nullopt);
}

} // namespace

std::vector<http::Route> customer_routes(const RouteContext& context) {
    const std::string pattern = "/v1/orders/{number}/customer";
    return {checkout_route(context, http::Verb::patch, pattern, &correct_customer),
            checkout_route(context, http::Verb::delete_, pattern, &erase_customer)};
}

} // namespace bookstore::roles::frontend
