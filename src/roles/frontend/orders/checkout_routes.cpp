// Quotes and checkouts.

#include "roles/frontend/orders/checkout_routes.hpp"

#include <numeric>

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/join.hpp>

#include <bookstore/base/hash.hpp>
#include <bookstore/base/time_zone.hpp>
#include <bookstore/http/client_address.hpp>
#include <bookstore/http/problem.hpp>
#include <bookstore/outside/stripe.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/record/json_reader.hpp>
#include <bookstore/shop/quoted_key.hpp>

#include "roles/frontend/orders/checkout_json.hpp"

namespace bookstore::roles::frontend {
namespace {

using boost::asio::awaitable;

/// The key opens personal data.
constexpr std::size_t checkout_key_bytes_min = 20;

/// `checkout` has its terms.
json::ShownCheckout shown_checkout(const shop::Reservation& checkout) {
    json::ShownCheckout shown{checkout.checkout.value_or(shop::CheckoutTerms()),
                              checkout.id,
                              checkout.key,
                              checkout.status,
                              checkout.order,
                              {},
                              {},
                              {},
                              checkout.total};
    shown.lines = shop::lines_with_facts(checkout.lines, shown);
    if (checkout.is_open()) {
        shown.payment_url = checkout.payment_url;
        shown.expires_at = checkout.expires_at;
    }
    return shown;
}

using PricingHandler = awaitable<http::Response> (*)(const RouteContext&, const shop::Settings&,
                                                     const http::Request&);

/// The catalog refuses prices that come from other settings than its own. So a request that a save overtakes
/// is handled again.
awaitable<http::Response> under_current_settings(const RouteContext& context, PricingHandler handler,
                                                 http::Request request) {
    auto view = co_await context.settings.read(request.deadline);
    if (!view) co_return http::problem_from(view.error());
    for (;;) {
        const SettingsCache::View used = *view;
        http::Response response = co_await handler(context, used->settings, request);
        if (response.status != 503) co_return response;
        view = co_await context.settings.read(request.deadline);
        if (!view || (*view)->settings.version == used->settings.version) co_return response;
    }
}

awaitable<http::Response> quote_under(const RouteContext& context, const shop::Settings& settings,
                                      const http::Request& request) {
    auto body = record::parse_json<json::NewQuote>(request.body);
    if (!body.value) co_return http::problem(400, body.problem);
    const auto tariff = tariff_for(settings, body.value->delivery,
                                   boost::to_upper_copy(body.value->country, std::locale::classic()));
    if (!tariff.value) co_return http::problem(400, tariff.problem);
    const QuoteRequest wanted{body.value->lines, *tariff.value, settings.version};
    const auto outcome = co_await context.link.ask(method::quote, wanted, request.deadline);
    if (!outcome) co_return http::problem_from(outcome.error());
    const auto* quoted = std::get_if<shop::Quoted>(&*outcome);
    co_return quoted != nullptr ? http::json_response(record::to_json(quoted->quote))
                                : change_response(*outcome, 0);
}

awaitable<http::Response> answer_quote(const RouteContext& context, http::Request request) {
    return under_current_settings(context, &quote_under, std::move(request));
}

// ---- A new checkout ----

/// Thousands of addresses have each number, so the catalog does not learn the address.
std::uint32_t client_number(const cluster::Config& config, const http::Request& request) {
    constexpr std::uint64_t numbers = 1u << 20;
    return static_cast<std::uint32_t>(
        1 + base::hash64(config.credentials.cluster + http::network_of(request.client)) % numbers);
}

/// Papers name the day by which to pay, so the time ends in that day's last second.
std::int64_t seconds_to_pay(const cluster::Config& config, const shop::Settings& settings,
                            base::WallTime now) {
    using namespace std::chrono;
    const base::Duration simulated = config.checkout.short_unpaid_time;
    if (simulated != base::Duration{} && !settings.is_saved()) return simulated / seconds(1);
    const sys_days today(
        floor<days>(milliseconds(static_cast<std::int64_t>(base::local_time(now, settings.time_zone)))));
    const base::WallTime end = base::start_of_day(today + days(settings.unpaid_days + 1), settings.time_zone);
    return std::min((static_cast<std::int64_t>(end) - 1 - static_cast<std::int64_t>(now)) / 1'000,
                    shop::NewCheckout::seconds_max);
}

shop::SaleFacts sale_facts(const cluster::Config& config, const shop::Settings& settings,
                           const json::NewCheckout& wanted, const std::string& country, base::WallTime now) {
    shop::SaleFacts sale{settings.is_shipped(wanted.delivery) ? country : ""};
    sale.test = wanted.payment == shop::payment_method::stripe && is_test_mode(config);
    if (settings.always_invoices()) sale.invoice = issuer_of(settings, now);
    return sale;
}

/// The circumstances of a request for a checkout.
struct Caller {
    std::uint32_t client = 0; ///< see shop::Quota
    bool is_staff = false;
    bool accounts = false; ///< the shop has shop::account_level
    base::WallTime now{};
};

/// The command, without its key and its customer.
record::Parsed<shop::Reserve> checkout_command(const cluster::Config& config, const shop::Settings& settings,
                                               json::NewCheckout wanted, const Caller& caller) {
    const std::uint32_t client = caller.client;
    if (!caller.is_staff && (!wanted.customer || wanted.customer->email.empty()))
        return {std::nullopt, wanted.customer ? "email is missing" : "customer is missing"};
    const std::vector<std::string> payments = usable_payments(config, settings);
    if (wanted.payment.empty() && payments.size() == 1) wanted.payment = payments.front();
    const bool later = wanted.payment == shop::payment_method::later;
    if (std::ranges::count(payments, wanted.payment) == 0 && !(later && client == 0))
        return {std::nullopt, payments.empty() ? "this shop can take no payment at present"
                                               : "payment must be one of " + boost::join(payments, ", ")};
    if (wanted.delivery.empty() && settings.deliveries.size() == 1)
        wanted.delivery = settings.deliveries.front().name;
    if (wanted.delivery.empty()) return {std::nullopt, "delivery is missing"};
    const std::string country =
        wanted.customer ? wanted.customer->address.value_or(shop::Address()).country : "";
    const auto tariff = tariff_for(settings, wanted.delivery, country);
    if (!tariff.value) return {std::nullopt, tariff.problem};

    shop::NewCheckout checkout{wanted.payment, wanted.delivery, *tariff.value, config.currency,
                               config.checkout.url};
    checkout.seconds =
        later ? seconds_to_pay(config, settings, caller.now) : config.checkout.hold / base::seconds(1);
    checkout.anonymous = !wanted.customer;
    if (caller.accounts) checkout.sale = sale_facts(config, settings, wanted, country, caller.now);
    checkout.settings.version = settings.version;
    if (caller.accounts && !settings.is_saved())
        checkout.settings.seller = static_cast<const shop::Seller&>(settings);
    if (client != 0)
        checkout.quota = later ? shop::Quota{client, settings.unpaid_per_client_max, settings.unpaid_max}
                               : shop::Quota{client, settings.open_per_client_max, settings.open_max};
    shop::Reserve command{"", std::move(wanted.lines)};
    command.expected_total = wanted.expected_total;
    command.checkout = std::move(checkout);
    return {std::move(command), {}};
}

/// Returns the id of the data, or the refusal.
awaitable<std::variant<std::uint64_t, http::Response>>
store_customer(ShopLink& link, shop::StoreCustomer command, base::TimePoint deadline) {
    const auto outcome = co_await link.ask(method::store_customer, command, deadline);
    if (!outcome) co_return http::problem_from(outcome.error());
    if (const auto* stored = std::get_if<shop::CustomerStored>(&*outcome)) co_return stored->id;
    if (const auto* refused = std::get_if<shop::Refused>(&*outcome))
        co_return refusal_response(refused->refusal());
    if (std::holds_alternative<shop::KeyReused>(*outcome))
        co_return refusal_response(shop::KeyReused().refusal());
    co_return http::problem_from(base::Errc::overloaded);
}

/// The first proposal only asks whether the checkout can be made, so a refused one stores no personal data.
awaitable<http::Response> make_checkout(const RouteContext& context, shop::Reserve command,
                                        shop::StoreCustomer customer, base::TimePoint deadline) {
    // NOLINTNEXTLINE(bugprone-unchecked-optional-access): checkout_command() sets it
    shop::NewCheckout& terms = command.checkout.value();
    shop::CatalogCommand proposed = command;
    auto outcome = co_await context.link.propose(proposed, deadline);
    customer.compare_only = !terms.anonymous && outcome && std::holds_alternative<shop::Reserved>(*outcome);
    if (customer.compare_only) { // the setting `invoices` may have changed since
        const auto& made = std::get<shop::Reserved>(*outcome).reservation.checkout;
        customer.customer.billing.reset();
        if (made && made->sale && made->sale->invoice)
            customer.customer.billing = customer.customer.as_billing();
    }
    if (customer.compare_only || (outcome && std::holds_alternative<shop::CustomerNeeded>(*outcome))) {
        auto stored = co_await store_customer(context.link, customer, deadline);
        if (auto* refusal = std::get_if<http::Response>(&stored)) co_return std::move(*refusal);
        terms.customer = std::get<std::uint64_t>(stored);
        proposed = command;
        if (!customer.compare_only) outcome = co_await context.link.propose(proposed, deadline);
    }
    if (!outcome) co_return change_failure(outcome.error(), true);
    const auto* reserved = std::get_if<shop::Reserved>(&*outcome);
    if (reserved == nullptr) co_return reservation_refusal(*outcome, terms.tariff);

    base::result<shop::Reservation> checkout = reserved->reservation;
    if (checkout->is_open() && checkout->session.empty())
        checkout = co_await context.cashier.open(*checkout, customer.customer.email, deadline);
    if (!checkout && checkout.error() == base::Errc::invalid_argument)
        co_return http::problem(
            422,
            std::string(
                context.cashier.account_is_refused()
                    ? "Stripe takes no payments for this shop at present. "
                    : "Stripe does not take this payment; perhaps the amount is too small or too large. ") +
                "Nothing is reserved. Choose another payment, with a new Idempotency-Key.",
            "payment-refused");
    if (!checkout)
        co_return http::problem_from(base::Errc::not_ready,
                                     "The copies are reserved, but Stripe has not answered yet. "
                                     "Repeat the request with the same Idempotency-Key.");
    co_return http::json_response(record::to_json(shown_checkout(*checkout)), 201)
        .with("Location", "/v1/checkouts/" + std::to_string(number(checkout->id)));
}

http::Response no_checkout() {
    return http::problem(404, "This shop has no checkout: its settings have no payments, or its "
                              "configuration no [checkout] payment.");
}

/// The command that repeats the checkout with `key`, which earlier settings may have allowed. not_found: the
/// key is new.
Call<shop::Reserve> repeated_checkout(ShopLink& link, json::NewCheckout wanted, std::string key,
                                      base::TimePoint deadline) {
    const FindReservations by_key{{}, std::move(key)};
    const auto found = co_await link.find(by_key, deadline);
    if (!found) co_return found.error();
    const auto made = found->empty() ? std::nullopt : found->front().checkout;
    if (!made || (!wanted.payment.empty() && wanted.payment != made->method)) co_return base::Errc::not_found;
    shop::Reserve command{"", std::move(wanted.lines)};
    command.expected_total = wanted.expected_total;
    // It names no version of the settings, so it cannot make a new checkout.
    command.checkout =
        shop::NewCheckout{.method = made->method,
                          .delivery = wanted.delivery.empty() ? made->delivery : wanted.delivery,
                          .seconds = 1,
                          .anonymous = !wanted.customer};
    co_return command;
}

awaitable<http::Response> checkout_under(const RouteContext& context, const shop::Settings& settings,
                                         const http::Request& request) {
    const NodeContext& node = context.link.context();
    if (!settings.has_checkout() && !settings.is_saved()) co_return no_checkout();
    const std::string key(request.header("Idempotency-Key").value_or(""));
    if (!shop::is_idempotency_key(key) || shop::unquoted_key(key).size() < checkout_key_bytes_min)
        co_return http::problem(
            400,
            "The Idempotency-Key of a checkout opens personal data, so it must be 20 to 255 "
            "random, visible ASCII characters.",
            "bad-idempotency-key");
    const auto body = record::parse_json<json::NewCheckout>(request.body);
    if (!body.value) co_return http::problem(400, body.problem);
    const bool staff = is_staff(node.config, request);
    const bool trusted = staff && !node.config.credentials.administrators.empty();
    const Caller caller{trusted ? 0 : client_number(node.config, request), staff,
                        context.selector.has_level(shop::account_level), node.scheduler.wall_now()};
    auto command = checkout_command(node.config, settings, *body.value, caller);
    std::optional<http::Response> refusal;
    if (!command.value) refusal = http::problem(400, command.problem);
    if (!settings.has_checkout()) refusal = no_checkout();
    const auto add = [](std::int64_t sum, const shop::Line& line) { return sum + line.quantity; };
    const std::int64_t copies =
        std::accumulate(body.value->lines.begin(), body.value->lines.end(), std::int64_t{0}, add);
    if (!refusal && !trusted && settings.copies_max > 0 && copies > settings.copies_max)
        refusal = http::problem(
            429, "One checkout can have at most " + std::to_string(settings.copies_max) + " copies.",
            "too-many");
    base::result<shop::Reserve> reserve = base::Errc::not_found;
    if (command.value && !refusal) reserve = std::move(*command.value);
    if (refusal && settings.is_saved())
        reserve = co_await repeated_checkout(context.link, *body.value, key, request.deadline);
    if (refusal && reserve.error() == base::Errc::not_found) co_return std::move(*refusal);
    if (!reserve) co_return http::problem_from(reserve.error());

    reserve->key = key;
    reserve->author.at = caller.now;
    shop::StoreCustomer customer{base::hash64(shop::unquoted_key(key)),
                                 body.value->customer.value_or(shop::Customer()), reserve->author.at,
                                 trusted ? 0 : settings.mails_per_address_max};
    if (!caller.accounts &&
        record::feature_level_of<shop::Customer>(record::encode(customer.customer)) >= shop::account_level)
        co_return context.selector.level_refusal(shop::account_level);
    if (caller.accounts && settings.always_invoices())
        customer.customer.billing = customer.customer.as_billing();
    auto response =
        co_await make_checkout(context, std::move(*reserve), std::move(customer), request.deadline);
    co_return std::move(response).with("Idempotency-Key", key);
}

awaitable<http::Response> create_checkout(const RouteContext& context, http::Request request) {
    if (!request.header("Idempotency-Key"))
        request.headers.emplace_back("Idempotency-Key", context.link.context().random.uuid());
    return under_current_settings(context, &checkout_under, std::move(request));
}

// ---- An existing checkout ----

/// The checkout in the path, if the client may read it.
awaitable<std::variant<shop::Reservation, http::Response>> find_checkout(const RouteContext& context,
                                                                         const http::Request& request) {
    const FindReservations wanted{
        shop::EntryNumber{json::parse_positive(request.captures.at(0)).value_or(0)}};
    if (number(wanted.id) == 0) co_return http::problem(400, "A checkout's id is a positive integer.");
    auto found = co_await context.link.find(wanted, request.deadline);
    if (!found) co_return http::problem_from(found.error());
    if (!found->empty() && found->front().checkout &&
        may_read(context.link.context().config, request, found->front().key))
        co_return std::move(found->front());
    co_return http::problem(
        404,
        "There is no such checkout, it is somebody else's, or it ended more than a day ago. "
        "Send its Idempotency-Key or an administrator's credential.",
        "unknown-checkout");
}

awaitable<http::Response> read_checkout(const RouteContext& context, http::Request request) {
    auto found = co_await find_checkout(context, request);
    if (auto* refusal = std::get_if<http::Response>(&found)) co_return std::move(*refusal);
    auto& checkout = std::get<shop::Reservation>(found);
    if (checkout.is_open() && !checkout.session.empty()) {
        // Without Stripe's answer, the checkout is shown as it is.
        const auto now = context.link.context().scheduler.now();
        auto checked = co_await context.cashier.check(checkout, false, now + (request.deadline - now) / 2);
        if (checked) checkout = std::move(*checked);
    }
    co_return http::json_response(record::to_json(shown_checkout(checkout)));
}

awaitable<http::Response> give_up_checkout(const RouteContext& context, http::Request request) {
    using Action = shop::ChangeReservation::Action;
    const NodeContext& node = context.link.context();
    const std::string force(request.parameter("force").value_or("false"));
    if (force != "true" && force != "false")
        co_return http::problem(400, "The parameter \"force\" must be true or false.");
    const bool staff = is_staff(node.config, request);
    if (force == "true" && !staff) co_return http::credential_missing();
    auto found = co_await find_checkout(context, request);
    if (auto* refusal = std::get_if<http::Response>(&found)) co_return std::move(*refusal);

    base::result<shop::Reservation> checkout = std::get<shop::Reservation>(std::move(found));
    const shop::Author author =
        staff ? author_of(node, request) : shop::Author{"", node.scheduler.wall_now()};
    if (checkout->is_open() && (force == "true" || checkout->session.empty())) {
        auto release = shop::ChangeReservation::of(force == "true" ? Action::force_release : Action::release,
                                                   *checkout, author);
        checkout = co_await context.link.change(std::move(release), request.deadline);
    }
    if (checkout && checkout->is_open())
        checkout = co_await context.cashier.check(*checkout, true, request.deadline);
    if (!checkout)
        co_return http::problem_from(base::Errc::not_ready,
                                     "The checkout may still be open. Repeat the request.");
    if (checkout->status == shop::reservation_status::expired) co_return no_content();
    co_return http::problem(409,
                            checkout->is_open()
                                ? "The payment is under way, so the copies stay reserved."
                                : "The checkout is an order already; the staff can cancel that.",
                            "checkout-state");
}

awaitable<http::Response> list_checkouts(const RouteContext& context, http::Request request) {
    const auto parsed = parse_page(request, "the id of a checkout", FindReservations::count_max);
    if (const auto* refusal = std::get_if<http::Response>(&parsed)) co_return *refusal;
    const FindReservations wanted{{}, "", shop::EntryNumber{std::get<PageRequest>(parsed).after}};
    const auto found = co_await context.link.find(wanted, request.deadline);
    if (!found) co_return http::problem_from(found.error());
    json::CheckoutPage page;
    std::ranges::transform(*found, std::back_inserter(page.checkouts), &shown_checkout);
    if (found->size() == FindReservations::count_max) page.next = found->back().id;
    co_return http::json_response(record::to_json(page));
}

awaitable<http::Response> receive_event(const RouteContext& context, http::Request request) {
    return context.cashier.receive(std::move(request));
}

} // namespace

std::vector<http::Route> checkout_routes(const RouteContext& context) {
    using enum http::Verb;
    constexpr auto open = http::Access::open;
    http::Route events = checkout_route(context, post, "/v1/stripe/events", &receive_event, open);
    events.body_bytes_max = outside::stripe::event_bytes_max;
    return {
        checkout_route(context, post, "/v1/quotes", &answer_quote, open),
        checkout_route(context, post, "/v1/checkouts", &create_checkout, open),
        checkout_route(context, get, "/v1/checkouts?after", &list_checkouts),
        checkout_route(context, get, "/v1/checkouts/{id}", &read_checkout, open),
        checkout_route(context, delete_, "/v1/checkouts/{id}?force", &give_up_checkout, open),
        std::move(events),
    };
}

} // namespace bookstore::roles::frontend
