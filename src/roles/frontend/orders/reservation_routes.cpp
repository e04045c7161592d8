// Reservations.

#include <boost/url/pct_string_view.hpp>

#include <bookstore/http/problem.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/record/json_reader.hpp>
#include <bookstore/shop/quoted_key.hpp>

#include "roles/frontend/orders/checkout_json.hpp"
#include "roles/frontend/orders/checkout_routes.hpp"

namespace bookstore::roles::frontend {
namespace {

using boost::asio::awaitable;

/// The heartbeat that gave checkout_route() the order group's level has also told of any checkout.
awaitable<std::optional<http::Response>> refuse_stranger(const RouteContext& context,
                                                         const http::Request& request) {
    if (is_staff(context.link.context().config, request)) co_return std::nullopt;
    const auto current = co_await context.settings.read(request.deadline);
    if (context.settings.refuses_purchases())
        co_return shop_closed(context.settings, http::bearer(request.headers).has_value());
    if (!current) co_return http::problem_from(current.error());
    co_return std::nullopt;
}

awaitable<http::Response> create_reservation(const RouteContext& context, http::Request request) {
    auto closed = co_await refuse_stranger(context, request);
    if (closed) co_return std::move(*closed);
    const NodeContext& node = context.link.context();
    const auto terms = parse_change_terms(request, {});
    if (const auto* refusal = std::get_if<http::Response>(&terms)) co_return *refusal;
    auto body = record::parse_json<json::NewReservation>(request.body);
    if (!body.value) co_return http::problem(400, body.problem);
    const std::string key(request.header("Idempotency-Key").value_or(node.random.uuid()));
    shop::Reserve& reserve = *body.value;
    reserve.key = key;
    reserve.author = author_of(node, request);
    shop::CatalogCommand command = std::move(reserve);
    const auto outcome = co_await context.link.propose(std::move(command), request.deadline);
    if (!outcome) co_return change_failure(outcome.error(), true).with("Idempotency-Key", key);
    const auto* reserved = std::get_if<shop::Reserved>(&*outcome);
    if (reserved == nullptr) co_return reservation_refusal(*outcome);
    const shop::Reservation& made = reserved->reservation;
    co_return http::json_response(
        record::to_json(json::ShownReservation{made.key, made.lines, made.total, made.expires_at}), 201)
        .with("Location", "/v1/reservations/" + http::percent_encode(made.key))
        .with("Idempotency-Key", made.key);
}

/// Returns the reservation with `key` after the action, or the refusal.
awaitable<std::variant<shop::Reservation, http::Response>>
change_reservation(const RouteContext& context, const http::Request& request, json::ReservedOrder named,
                   shop::ChangeReservation::Action action) {
    auto closed = co_await refuse_stranger(context, request);
    if (closed) co_return std::move(*closed);
    const FindReservations wanted{{}, named.reservation};
    const auto found = co_await context.link.find(wanted, request.deadline);
    if (!found) co_return http::problem_from(found.error());
    if (found->empty())
        co_return http::problem(404,
                                "There is no reservation with this key, or it ended more than a day ago.",
                                "unknown-reservation");
    const shop::Reservation& reservation = found->front();
    if (reservation.checkout)
        co_return http::problem(409, "This key is that of a checkout; use /v1/checkouts.", "checkout-state");
    if (named.expected_total && named.expected_total != reservation.total)
        co_return reservation_refusal(shop::TotalChanged{reservation.lines});
    if (!reservation.is_open()) co_return reservation;
    auto command =
        shop::ChangeReservation::of(action, reservation, author_of(context.link.context(), request));
    auto changed = co_await context.link.change(std::move(command), request.deadline);
    if (!changed) co_return http::problem_from(changed.error());
    co_return std::move(*changed);
}

awaitable<http::Response> release_reservation(const RouteContext& context, http::Request request) {
    // A key may have slashes, which stay encoded in Request::captures.
    std::string segment = request.target.substr(0, request.target.find('?'));
    segment.erase(0, segment.rfind('/') + 1);
    const auto encoded = boost::urls::make_pct_string_view(segment);
    if (!encoded || segment.empty()) co_return http::problem(400, "The key must be percent-encoded.");
    json::ReservedOrder named{encoded->decode()};
    auto changed = co_await change_reservation(context, request, std::move(named),
                                               shop::ChangeReservation::Action::release);
    if (auto* refusal = std::get_if<http::Response>(&changed)) co_return std::move(*refusal);
    const shop::OrderNumber order = std::get<shop::Reservation>(changed).order;
    if (order == shop::OrderNumber{}) co_return no_content();
    co_return http::problem(409, "The reservation was bought. Its copies can be returned.",
                            "reservation-bought", R"("order":)" + std::to_string(number(order)));
}

awaitable<http::Response> buy_reservation(const RouteContext& context, http::Request request) {
    const auto body = record::parse_json<json::ReservedOrder>(request.body);
    if (!body.value) co_return http::problem(400, body.problem);
    auto changed =
        co_await change_reservation(context, request, *body.value, shop::ChangeReservation::Action::buy);
    if (auto* refusal = std::get_if<http::Response>(&changed)) co_return std::move(*refusal);
    const shop::Reservation& bought = std::get<shop::Reservation>(changed);
    if (bought.order == shop::OrderNumber{})
        co_return http::problem(410, "The reservation has expired or was released; nothing was bought.",
                                "reservation-ended");
    PurchaseAnswer answer;
    answer.order = {bought.order, bought.key, bought.closed_at, bought.lines, bought.total};
    co_return order_response(answer);
}

} // namespace

std::vector<http::Route> reservation_routes(const RouteContext& context) {
    const http::Access access = purchase_access(context.link.context().config);
    return {
        checkout_route(context, http::Verb::post, "/v1/reservations", &create_reservation, access),
        checkout_route(context, http::Verb::delete_, "/v1/reservations/{key}", &release_reservation, access)};
}

http::Route reserved_order_route(const RouteContext& context) {
    return checkout_route(context, http::Verb::post, "/v1/orders", &buy_reservation);
}

http::Response reservation_refusal(const shop::CatalogOutcome& outcome, const shop::Tariff& tariff) {
    const auto* changed = std::get_if<shop::TotalChanged>(&outcome);
    if (changed == nullptr) return change_response(outcome, 0);
    const std::string total =
        std::to_string(shop::total_of(changed->lines) + tariff.shipping_for(changed->lines));
    return http::problem(
        409,
        "The total is " + total +
            ", not the expected one; nothing was taken. To accept this total, use a new Idempotency-Key.",
        "total-changed", record::to_members(*changed) + R"(,"total":)" + total);
}

} // namespace bookstore::roles::frontend
