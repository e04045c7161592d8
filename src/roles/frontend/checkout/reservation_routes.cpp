// Reservations.

#include <boost/url/pct_string_view.hpp>

#include <bookstore/platform/base/money.hpp>

#include "roles/frontend/checkout/checkout_json.hpp"
#include "roles/frontend/orders/order_routes.hpp"
#include "shop/files/book_csv.hpp"

namespace bookstore::roles::frontend {
namespace {

/// A key may have slashes, which stay encoded in a segment. So the handler decodes it from the target.
struct ReservationPath {
    static void read(http::Parameters& given) { given.segment("key"); }
};

/// The heartbeat that gave the route the order group's level has also told of any checkout.
Checking<void> admit_buyer(const RouteContext& context, const http::Request& request) {
    if (is_staff(context.config, request)) co_return Checked<void>();
    const auto current = co_await context.settings.read(request.deadline);
    if (context.settings.selling() != Selling::without_payment)
        co_return shop_closed(context.settings, http::bearer(request.headers).has_value());
    co_return current ? Checked<void>() : current.error();
}

Handling create_reservation(const RouteContext& context, http::Request& request,
                            Checked<shop::ChangeTerms> terms, Checked<json::NewReservation> body,
                            Answers<json::ShownReservation, 201> reply) {
    CO_CHECK(co_await admit_buyer(context, request));
    if (!terms) co_return terms.error();
    CO_TRY(reserve, std::move(body));
    const std::string key = reserve.key = terms->key.empty() ? context.node.random.uuid() : terms->key;
    reserve.author = author_of(context.node, request);
    auto priced = co_await context.link.reserve(reserve, request.deadline);
    if (priced && priced->other_settings) priced = base::Errc::not_ready;
    if (!priced) co_return change_failure(priced.error(), true).with("Idempotency-Key", key);
    const auto* reserved = priced->outcome.get<shop::Reserved>();
    if (reserved == nullptr) co_return pricing_refusal(context, priced->outcome);
    const shop::Reservation& made = reserved->reservation;
    co_return reply(json::ShownReservation{made.key, made.lines, made.total, made.expires_at})
        .with("Location", "/v1/reservations/" + http::percent_encode(made.key))
        .with("Idempotency-Key", made.key);
}

/// Formats an amount like "12.50 EUR".
std::string amount_text(const RouteContext& context, std::int64_t amount) {
    const std::string& currency = context.config.currency;
    return shop::csv_price(amount, base::decimals_of(currency)) + " " + currency;
}

http::Response total_changed(const RouteContext& context, const shop::TotalChanged& changed,
                             const shop::Tariff& tariff = {}) {
    const std::int64_t total =
        changed.total.value_or(shop::total_of(changed.lines) + tariff.shipping_for(changed.lines));
    return http::problem(
        409,
        "The total is " + amount_text(context, total) +
            ", not the expected one; nothing was taken. To accept this total, use a new Idempotency-Key.",
        "total-changed", record::to_members(changed) + R"(,"total":)" + std::to_string(total));
}

/// Returns the reservation as it is after the action.
Checking<shop::Reservation> change_reservation(const RouteContext& context, const http::Request& request,
                                               const json::ReservedOrder& named,
                                               shop::ChangeReservation::Action action,
                                               Confirmation answers = {}) {
    CO_CHECK(co_await admit_buyer(context, request));
    const FindReservations wanted{{}, named.reservation};
    CO_TRY(found, co_await context.link.find(wanted, request.deadline));
    if (found.empty())
        co_return http::problem(404,
                                "There is no reservation with this key, or it ended more than a day ago.",
                                "unknown-reservation");
    const shop::Reservation& reservation = found.front();
    if (reservation.checkout)
        co_return http::problem(409, "This key is that of a checkout; use /v1/checkouts.", "checkout-state");
    if (named.expected_total && named.expected_total != reservation.total)
        co_return total_changed(context, {reservation.lines, reservation.total});
    if (!reservation.is_open()) co_return reservation;
    auto command = shop::ChangeReservation::of(action, reservation, author_of(context.node, request));
    CO_TRY(changed, co_await context.link.change(command, request.deadline));
    if (!changed.is_open() || action != shop::ChangeReservation::Action::buy) co_return std::move(changed);

    // The reservation is still open, perhaps because a book is under an embargo. Try again with today's date;
    // see shop::Sell::day.
    CO_TRY(view, co_await context.settings.read(request.deadline));
    command.day = confirms_embargo(context.config, request, answers)
                      ? shop::after_every_embargo
                      : context.link.today(view->settings.time_zone);
    CO_TRY(outcome, co_await context.link.propose(command, request.deadline));
    if (outcome.is<shop::NeedsConfirmation>()) co_return change_response(outcome, 0);
    CO_TRY(bought, co_await context.link.find(wanted, request.deadline));
    if (bought.empty() || bought.front().is_open()) co_return base::Errc::outcome_unknown;
    co_return std::move(bought.front());
}

Handling release_reservation(const RouteContext& context, http::Request& request, ReservationPath) {
    std::string segment = request.target.substr(0, request.target.find('?'));
    segment.erase(0, segment.rfind('/') + 1);
    const auto encoded = boost::urls::make_pct_string_view(segment);
    if (!encoded || segment.empty()) co_return http::problem(400, "The key must be percent-encoded.");
    const json::ReservedOrder named{encoded->decode()};
    CO_TRY(ended,
           co_await change_reservation(context, request, named, shop::ChangeReservation::Action::release));
    if (ended.order == shop::OrderNumber{}) co_return no_content();
    co_return http::problem(409, "The reservation was bought. Its copies can be returned.",
                            "reservation-bought", R"("order":)" + std::to_string(number(ended.order)));
}

Handling buy_reservation(const RouteContext& context, http::Request& request, json::ReservedOrder named,
                         Confirmation answers) {
    CO_TRY(bought, co_await change_reservation(context, request, named, shop::ChangeReservation::Action::buy,
                                               answers));
    if (bought.order == shop::OrderNumber{})
        co_return http::problem(410, "The reservation has expired or was released; nothing was bought.",
                                "reservation-ended");
    PurchaseAnswer answer;
    answer.order = shop::Order::of(bought.order, bought.key, bought.closed_at, bought.lines, bought.total);
    http::Response response = order_response(answer);
    if (request.person) hide_key(response);
    co_return response;
}

} // namespace

void reservation_routes(Routes& routes, const RouteContext& context) {
    const RouteRules for_buyers{purchase_access(context.config), for_customers.level};
    const auto route = routes.of(context);
    route(http::Verb::post, "/v1/reservations", for_buyers, &create_reservation);
    route(http::Verb::delete_, "/v1/reservations/{key}", for_buyers, &release_reservation);
}

http::Handler reserved_order_handler(const Routes& routes, const RouteContext& context) {
    return routes.bind(&context, for_customers, &buy_reservation);
}

http::Response pricing_refusal(const RouteContext& context, const shop::Outcome& outcome,
                               const shop::Tariff& tariff) {
    if (const auto* changed = outcome.get<shop::TotalChanged>())
        return total_changed(context, *changed, tariff);
    const auto* code = outcome.get<shop::CodeRefused>();
    if (code == nullptr || code->minimum == 0) return change_response(outcome, 0);

    shop::Refusal refusal = code->refusal();
    refusal.detail = "The discount code needs eligible books worth at least " +
                     amount_text(context, code->minimum) + "; nothing was ordered.";
    return refusal_response(refusal, record::to_members(*code));
}

} // namespace bookstore::roles::frontend
