// Quotes and checkouts.

#include <numeric>
#include <set>

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/join.hpp>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/base/time_zone.hpp>
#include <bookstore/platform/http/client_address.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/services/outside/stripe.hpp>
#include <bookstore/services/papers/renderer.hpp>
#include <bookstore/shop/quoted_key.hpp>

#include "roles/frontend/checkout/checkout_json.hpp"
#include "roles/frontend/orders/order_routes.hpp"

namespace bookstore::roles::frontend {
namespace {

/// The key opens personal data.
constexpr std::size_t checkout_key_bytes_min = 20;
constexpr std::uint64_t unasked_checkouts_max = 32;            ///< at once, at one frontend
constexpr base::Duration late_refusal_time = base::seconds(6); ///< mark_refused() uses half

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
    if (shown.sale) shown.added_tax = shown.sale->added_tax;
    if (shown.sale && shown.sale->terms) shown.code = shown.sale->terms->code;
    if (shown.gift_card) shown.due = shown.total - shown.paid_by_card();
    if (checkout.is_open()) {
        shown.payment_url = checkout.payment_url;
        shown.expires_at = checkout.expires_at;
    }
    return shown;
}

/// A person gets nothing that opens the customer's data: see complete_order().
json::ShownCheckout shown_checkout(const http::Request& request, const shop::Reservation& checkout) {
    json::ShownCheckout shown = shown_checkout(checkout);
    if (request.person) shown.key = shown.payment_url = "";
    return shown;
}

json::ShownQuote shown_quote(const shop::Quote& quote) {
    json::ShownQuote shown{quote};
    shown.facts.resize(quote.lines.size());
    for (std::size_t i = 0; i < quote.lines.size(); ++i)
        shown.shown_lines.push_back({quote.lines[i], shown.facts[i].waiting, shown.facts[i].arrives,
                                     shown.facts[i].list_cost, shown.facts[i].embargo.text()});
    return shown;
}

/// Refuses a cart with staff-only fields unless the caller is staff.
Checked<void> check_members(const RouteContext& context, const http::Request& request, const json::Cart& cart,
                            bool has_due_days) {
    if (is_staff(context.config, request)) return {};
    if (cart.special_order) return http::problem(400, "only the staff may place a special_order");
    if (!cart.costs().empty()) return http::problem(400, "only the staff may give a line a cost");

    const bool has_discount =
        cart.discount ||
        std::ranges::any_of(cart.lines, [](const json::CartLine& line) { return line.discount.has_value(); });
    if (has_discount || cart.has_remarks() || has_due_days)
        return http::problem(400, "only the staff may give a discount, tax_exempt, reference or due_days");
    return {};
}

/// Refuses a discount code that the shop does not know, and limits the codes that strangers can try.
Checked<void> check_code(const RouteContext& context, const http::Request& request,
                         const shop::Settings& settings, const std::string& code) {
    if (code.empty() || is_staff(context.config, request)) return {};
    const std::string client = http::network_of(request.client);
    const base::TimePoint now = context.node.scheduler.now();
    if (const base::Duration wait = context.wrong_codes.begin(client, now); wait > base::Duration::zero())
        return too_many_codes(wait);
    if (settings.find_code(code, static_cast<std::int64_t>(context.link.today(settings.time_zone))) ==
        nullptr)
        return refusal_response(shop::CodeRefused::as(shop::CodeRefused::unknown));
    context.wrong_codes.forgive(client, now);
    return {};
}

/// The smallest amount that a gift card or a discount may leave to pay: Stripe's minimum charge, or 0.
std::uint32_t rest_min_for(const cluster::Config& config, bool by_stripe) {
    return by_stripe ? static_cast<std::uint32_t>(outside::stripe::minimum_charge(config.currency)) : 0;
}

/// The reply under one version of the settings.
struct Attempt : Reply {
    using Reply::Reply;
    Attempt() = default;
    Attempt(Reply reply, bool overtaken = false) : Reply(std::move(reply)), is_overtaken(overtaken) {}
    bool is_overtaken = false; ///< see PricedOutcome::other_settings
};
using Attempting = boost::asio::awaitable<Attempt>;

/// A request that a save overtakes is handled again.
Handling under_current_settings(const RouteContext& context, base::TimePoint deadline,
                                std::function<Attempting(const shop::Settings&)> handle) {
    CO_TRY(used, co_await context.settings.read(deadline));
    for (;;) {
        Attempt attempt = co_await handle(used->settings);
        Reply& reply = attempt;
        if (!attempt.is_overtaken) co_return std::move(reply);
        const auto current = co_await context.settings.read(deadline);
        if (!current || (*current)->settings.version == used->settings.version) co_return std::move(reply);
        used = *current;
    }
}

Attempting quote_under(const RouteContext& context, const shop::Settings& settings,
                       const json::NewQuote& body, const http::Request& request) {
    CO_CHECK(check_members(context, request, body, false));
    CO_CHECK(check_code(context, request, settings, body.code));
    const auto tariff = tariff_for(
        settings, body.delivery,
        {boost::to_upper_copy(body.country, std::locale::classic()), body.state, body.postal_code});
    if (!tariff.value) co_return http::problem(400, tariff.problem);
    QuoteRequest wanted{body.copies(), *tariff.value, settings.version,
                        body.waits(),  body.costs(),  body.terms_with(0)};
    if (!body.tax_exempt.empty()) wanted.tariff.drop_tax();
    wanted.day = context.link.today(settings.time_zone);

    const std::vector<std::string> payments = usable_payments(context.config, settings);
    const bool later = body.payment == shop::payment_method::later;
    const bool by_stripe = !later && std::ranges::count(payments, shop::payment_method::stripe) > 0;
    const std::uint32_t rest_min = rest_min_for(context.config, by_stripe);
    std::optional<shop::GiftCard> card;
    if (!body.gift_card.empty()) {
        if (!body.payment.empty() && !later && std::ranges::count(payments, body.payment) == 0)
            co_return http::problem(400, "payment must be one of " + boost::join(payments, ", "));
        CO_TRY(found, co_await look_up_card(context, request, body.gift_card));
        if (by_stripe && is_test_mode(context.config))
            co_return refusal_response(shop::Refused{shop::Refused::Reason::test_order}.refusal());
        card = found;
    }

    CO_TRY(priced, co_await context.link.quote(wanted, request.deadline));
    const auto* quoted = priced.outcome.get<shop::Quoted>();
    // If a discount leaves less than Stripe's minimum charge, quote again with a smaller discount. That is
    // unnecessary if the gift card can pay the whole total.
    const bool is_too_small = quoted != nullptr && quoted->quote.total > 0 && quoted->quote.total < rest_min;
    if (is_too_small && wanted.terms && (!card || card->balance < rest_min)) {
        CO_CHECK(co_await context.levels.require(15, request.deadline));
        wanted.rest_min = rest_min;
        CO_TRY(raised, co_await context.link.quote(wanted, request.deadline));
        priced = std::move(raised);
        quoted = priced.outcome.get<shop::Quoted>();
    }
    if (quoted == nullptr) co_return Attempt(pricing_refusal(context, priced.outcome), priced.other_settings);
    json::ShownQuote shown = shown_quote(quoted->quote);
    if (const shop::DiscountCode* code = settings.find_code(body.code)) shown.code = code->code;
    if (!card) co_return shown;
    shown.gift_card = shop::CardShare::of(*card, shown.total, rest_min);
    shown.due = shown.total - shown.gift_card->amount;
    co_return shown;
}

Handling answer_quote(const RouteContext& context, http::Request& request, json::NewQuote body,
                      Answers<json::ShownQuote>) {
    return under_current_settings(context, request.deadline,
                                  [&, body = std::move(body)](const shop::Settings& settings) {
                                      return quote_under(context, settings, body, request);
                                  });
}

// ---- A new checkout ----

/// Thousands of addresses have each number, so the catalog does not learn the address.
std::uint32_t client_number(const cluster::Config& config, const http::Request& request) {
    constexpr std::uint64_t numbers = 1u << 20;
    return static_cast<std::uint32_t>(
        1 + base::hash64(config.credentials.cluster + http::network_of(request.client)) % numbers);
}

/// Papers name the day by which to pay, so the time ends in that day's last second.
std::int64_t seconds_to_pay(const shop::Settings& settings, base::WallTime now) {
    using namespace std::chrono;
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
    base::WallTime now{};
    shop::Questions confirmed{};
};

/// The command, without its key and its customer.
record::Parsed<shop::Reserve> checkout_command(const cluster::Config& config, const shop::Settings& settings,
                                               json::NewCheckout wanted, const Caller& caller) {
    const std::uint32_t client = caller.client;
    if (!caller.is_staff && (!wanted.customer || wanted.customer->email.empty()))
        return {std::nullopt, wanted.customer ? "email is missing" : "customer is missing"};
    if (wanted.due_days > 0) wanted.payment = shop::payment_method::later;
    const std::vector<std::string> payments = usable_payments(config, settings);
    if (wanted.payment.empty() && payments.size() == 1) wanted.payment = payments.front();
    const bool later = wanted.payment == shop::payment_method::later;
    if (std::ranges::count(payments, wanted.payment) == 0 && !(later && client == 0))
        return {std::nullopt, payments.empty() ? "this shop can take no payment at present"
                                               : "payment must be one of " + boost::join(payments, ", ")};
    if (wanted.delivery.empty() && settings.deliveries.size() == 1)
        wanted.delivery = settings.deliveries.front().name;
    if (wanted.delivery.empty()) {
        std::set<std::string> names;
        for (const shop::Delivery& line : settings.deliveries)
            names.insert(line.name);
        return {std::nullopt, "delivery is missing; it must be one of " + boost::join(names, ", ")};
    }
    const shop::Destination to = destination_of(wanted.customer.value_or(shop::Customer()));
    const auto tariff = tariff_for(settings, wanted.delivery, to);
    if (!tariff.value) return {std::nullopt, tariff.problem};

    shop::NewCheckout checkout{wanted.payment, wanted.delivery, *tariff.value, config.currency,
                               config.checkout.url};
    checkout.seconds = later ? seconds_to_pay(settings, caller.now) : config.checkout.hold / base::seconds(1);
    checkout.anonymous = !wanted.person();
    checkout.sale = sale_facts(config, settings, wanted, to.country, caller.now);
    if (auto& issuer = checkout.sale->invoice; issuer && client == 0) {
        const shop::Billing recipient = wanted.customer.value_or(shop::Customer()).as_billing();
        issuer->asks = needs_invoice_question(settings, &recipient, caller.confirmed);
    }
    if (const shop::Delivery* line = settings.find_delivery(wanted.delivery, to.country);
        line != nullptr && !later)
        checkout.sale->delivery_label = line->label;
    checkout.costs = wanted.costs();
    checkout.waits = wanted.waits();
    checkout.terms = wanted.terms();
    if (!wanted.tax_exempt.empty()) checkout.tariff.drop_tax();
    checkout.gift_card = wanted.card();
    if (checkout.gift_card || checkout.terms) checkout.rest_min = rest_min_for(config, !later);
    checkout.settings.version = settings.version;
    if (!settings.is_saved()) checkout.settings.seller = static_cast<const shop::Seller&>(settings);
    if (client != 0)
        checkout.quota = later ? shop::Quota{client, settings.unpaid_per_client_max, settings.unpaid_max}
                               : shop::Quota{client, settings.open_per_client_max, settings.open_max};
    shop::Reserve command{"", wanted.copies()};
    command.expected_total = wanted.expected_total;
    command.checkout = std::move(checkout);
    return {std::move(command), {}};
}

/// Returns the id of the data. An earlier attempt may have stored it with or without a copy for the invoice,
/// under other settings. That is the same customer, who gets a second row.
Checking<std::uint64_t> store_customer(const RouteContext& context, shop::StoreCustomer command,
                                       base::TimePoint deadline) {
    CO_TRY(outcome, co_await context.link.store(command, deadline));
    const shop::Billing copy = command.customer.own_billing();
    if (std::holds_alternative<shop::KeyReused>(outcome) && command.customer.as_billing() == copy) {
        shop::StoreCustomer earlier = command;
        earlier.compare_only = true;
        earlier.customer.billing.reset();
        if (!command.customer.billing) earlier.customer.billing = copy;
        CO_TRY(compared, co_await context.link.store(earlier, deadline));
        outcome = compared;
        if (std::holds_alternative<shop::CustomerStored>(compared) && !command.compare_only) {
            ++command.key_hash;
            CO_TRY(second, co_await context.link.store(command, deadline));
            outcome = second;
        }
    }
    if (const auto* stored = std::get_if<shop::CustomerStored>(&outcome)) co_return stored->id;
    if (const auto* refused = std::get_if<shop::Refused>(&outcome))
        co_return refusal_response(refused->refusal());
    if (std::holds_alternative<shop::KeyReused>(outcome))
        co_return refusal_response(shop::KeyReused().refusal());
    co_return base::Errc::overloaded;
}

/// Answers with a checkout that the catalog has made. Opens its session at Stripe if it needs one.
Handling open_checkout(const RouteContext& context, shop::Reservation made, std::string email,
                       base::TimePoint deadline) {
    const std::string id = std::to_string(number(made.id));
    outside::stripe::Labels labels;
    if (made.is_open()) {
        const std::string& locale = context.settings.last()->settings.locale;
        labels = {papers::delivery_name(made.checkout->delivery, locale), papers::text_in(locale, "shop.tax"),
                  papers::text_in(locale, "papers.rest_after_card")};
    }
    const auto checkout =
        co_await context.cashier.open(std::move(made), std::move(email), deadline, std::move(labels));
    if (!checkout && checkout.error() == base::Errc::invalid_argument)
        co_return http::problem(
            422,
            std::string(
                context.cashier.account_is_refused()
                    ? "Stripe takes no payments for this shop at present. "
                    : "Stripe does not take this payment; perhaps the amount is too small or too large. ") +
                "Nothing is reserved. Choose another payment, with a new Idempotency-Key.",
            "payment-refused");
    if (!checkout && checkout.error() == base::Errc::overloaded) context.selector.limits.reach("stripe_rate");
    if (!checkout)
        co_return refusal_response(
            {503, "",
             "The copies are reserved, but Stripe has not answered yet. "
             "Repeat the request with the same Idempotency-Key, or give the checkout up."},
            R"("checkout":)" + id);
    co_return Reply(shown_checkout(*checkout), 201).with("Location", "/v1/checkouts/" + id);
}

/// Answers a repeated request. The catalog has no personal data, so the order group compares the customer.
Handling reopen_checkout(const RouteContext& context, shop::Reservation made, shop::StoreCustomer customer,
                         bool anonymous, base::TimePoint deadline) {
    customer.compare_only = true;
    if (!anonymous) CO_CHECK(co_await store_customer(context, customer, deadline));
    co_return co_await open_checkout(context, std::move(made), customer.customer.email, deadline);
}

http::Response no_checkout() {
    return http::problem(404, "This shop has no checkout: its settings have no payments, or its "
                              "configuration no [checkout] payment.");
}

/// The checkout with this key and payment, which earlier settings may have allowed.
Call<std::optional<shop::Reservation>> earlier_checkout(const RouteContext& context,
                                                        const json::NewCheckout& wanted,
                                                        const std::string& key, base::TimePoint deadline) {
    const FindReservations by_key{{}, key};
    CO_TRY(found, co_await context.link.find(by_key, deadline));
    const auto made = found.empty() ? std::nullopt : found.front().checkout;
    std::optional<shop::Reservation> earlier;
    if (made && (wanted.payment.empty() || wanted.payment == made->method))
        earlier = std::move(found.front());
    co_return earlier;
}

/// Answers with the result of earlier_checkout(), if `wanted` is the request that has made it.
Handling repeat_checkout(const RouteContext& context, const json::NewCheckout& wanted,
                         shop::Reservation earlier, shop::StoreCustomer customer, base::TimePoint deadline) {
    const shop::CheckoutTerms made = earlier.checkout.value_or(shop::CheckoutTerms());
    shop::Reserve asked{
        .key = earlier.key, .lines = wanted.copies(), .expected_total = wanted.expected_total};
    asked.checkout = {.method = made.method,
                      .delivery = wanted.delivery.empty() ? made.delivery : wanted.delivery,
                      .anonymous = !wanted.person(),
                      .costs = wanted.costs(),
                      .waits = wanted.waits(),
                      .gift_card = wanted.card(),
                      .terms = wanted.terms()};
    if (!asked.has_made(earlier)) co_return refusal_response(shop::KeyReused().refusal());
    co_return co_await reopen_checkout(context, std::move(earlier), std::move(customer), !wanted.person(),
                                       deadline);
}

/// The customer that an overtaken attempt has stored. The next attempt then needs only one call.
struct KnownCustomer {
    shop::StoreCustomer command;
    std::uint64_t id = 0;
};

/// Tells the order group that this request has no use for the customer `id`. If that fails, the customer
/// keeps counting for the e-mail address, as after a checkout with an unknown outcome.
boost::asio::awaitable<void> mark_refused(const RouteContext& context, shop::StoreCustomer customer,
                                          std::uint64_t id, base::TimePoint deadline) {
    if (id == 0) co_return;
    customer.refused = id;
    const base::TimePoint halfway = deadline - (deadline - context.node.scheduler.now()) / 2;
    [[maybe_unused]] const auto outcome = co_await context.link.store(customer, halfway);
}

/// The same for a request that has failed, and may have no time left.
void mark_refused_later(const RouteContext& context, const shop::StoreCustomer& customer, std::uint64_t id) {
    if (id == 0) return;
    const base::TimePoint deadline = context.node.scheduler.now() + late_refusal_time;
    net::spawn(context.node.executor, "refused checkout",
               [&context, customer, id, deadline] { return mark_refused(context, customer, id, deadline); });
}

/// Answers with this frontend's own `refusal`, unless an earlier attempt has already created the checkout.
/// Records the refusal in the catalog first, so that a delayed attempt cannot place the order afterwards.
Attempting refuse_checkout(const RouteContext& context, const json::NewCheckout& wanted,
                           std::optional<shop::Reserve> command, const std::string& key,
                           shop::StoreCustomer customer, http::Response refusal, base::TimePoint deadline) {
    if (command && command->checkout && refusal.status < 500) {
        command->checkout->refused = true;
        const auto remembered = co_await context.link.reserve(*command, deadline);
        if (!remembered) co_return change_failure(remembered.error(), true);
        if (remembered->other_settings) co_return base::Errc::not_ready;
    }
    CO_TRY(earlier, co_await earlier_checkout(context, wanted, key, deadline));
    if (!earlier) co_return refusal;
    co_return co_await repeat_checkout(context, wanted, *earlier, std::move(customer), deadline);
}

/// The first call only asks whether the checkout can be made, so a refused one stores no personal data.
/// A checkout whose copies the cache shows needs no such call.
Attempting make_checkout(const RouteContext& context, const json::NewCheckout& wanted, shop::Reserve& command,
                         shop::StoreCustomer& customer, KnownCustomer& known, base::TimePoint deadline) {
    // NOLINTNEXTLINE(bugprone-unchecked-optional-access): checkout_command() sets it
    shop::NewCheckout& terms = command.checkout.value();
    std::uint64_t& allowance = context.link.unasked_allowance;
    if (const std::uint64_t id = std::exchange(known.id, 0); known.command.customer == customer.customer)
        terms.customer = id;
    else if (id != 0)
        co_await mark_refused(context, known.command, id, deadline);
    if (allowance > 0 && !terms.anonymous && terms.customer == 0 && customer.per_address_max != 1 &&
        std::ranges::all_of(command.lines, std::bind_front(&ReadHandler::shows_copies, &context.reads))) {
        --allowance;
        // It may be refused, so it leaves the address's last checkout to a simultaneous request.
        shop::StoreCustomer unasked = customer;
        if (unasked.per_address_max > 0) --unasked.per_address_max;
        const auto id = co_await store_customer(context, std::move(unasked), deadline);
        if (id) terms.customer = *id; // a refusal must not hide a checkout that exists
    }
    auto priced = co_await context.link.reserve(command, deadline);
    if (priced && priced->outcome.is<shop::CustomerNeeded>()) {
        const auto id = co_await store_customer(context, customer, deadline);
        if (!id && id.error().status == 429)
            co_return co_await refuse_checkout(context, wanted, command, command.key, customer, id.error(),
                                               deadline);
        if (!id) co_return id.error();
        terms.customer = *id;
        priced = co_await context.link.reserve(command, deadline);
    }
    if (!priced) {
        allowance = 0;
        if (!base::outcome_is_unknown(priced.error())) mark_refused_later(context, customer, terms.customer);
        context.selector.note_refusal(priced.error());
        co_return change_failure(priced.error(), true);
    }
    if (priced->other_settings) {
        known = {customer, terms.customer};
        co_return Attempt(base::Errc::not_ready, true);
    }
    const shop::Outcome& outcome = priced->outcome;
    const auto* reserved = outcome.get<shop::Reserved>();
    if (reserved == nullptr) allowance = 0;
    const bool uses_data = reserved != nullptr && reserved->reservation.checkout &&
                           reserved->reservation.checkout->customer == terms.customer;
    if (!uses_data) co_await mark_refused(context, customer, terms.customer, deadline);
    // A request without a delivery or a payment gets the shop's only one, which may differ between attempts.
    if (outcome.is<shop::KeyReused>() && (wanted.delivery.empty() || wanted.payment.empty())) {
        CO_TRY(earlier, co_await earlier_checkout(context, wanted, command.key, deadline));
        if (earlier)
            co_return co_await repeat_checkout(context, wanted, *earlier, std::move(customer), deadline);
    }
    if (reserved == nullptr) co_return pricing_refusal(context, outcome, terms.tariff);
    if (terms.customer != 0) {
        if (uses_data) allowance = std::min(allowance + 1, unasked_checkouts_max);
        co_return co_await open_checkout(context, reserved->reservation, customer.customer.email, deadline);
    }
    co_return co_await reopen_checkout(context, reserved->reservation, std::move(customer), terms.anonymous,
                                       deadline);
}

Attempting checkout_under(const RouteContext& context, const shop::Settings& settings,
                          const http::Request& request, const Checked<json::NewCheckout>& body,
                          Confirmation answers, KnownCustomer& known) {
    const NodeContext& node = context.node;
    if (!settings.has_checkout() && !settings.is_saved()) co_return no_checkout();
    const std::string key(request.header("Idempotency-Key").value_or(""));
    if (!shop::is_idempotency_key(key) || shop::unquoted_key(key).size() < checkout_key_bytes_min)
        co_return http::problem(
            400,
            "The Idempotency-Key of a checkout opens personal data, so it must be 20 to 255 "
            "random, visible ASCII characters.",
            "bad-idempotency-key");
    if (!body) co_return body.error();
    CO_CHECK(check_members(context, request, *body, body->due_days > 0));
    const bool staff = is_staff(node.config, request);
    const bool trusted = staff && !node.config.credentials.administrators.empty();
    const Caller caller{trusted ? 0 : client_number(node.config, request), staff, node.scheduler.wall_now(),
                        answers.confirmed};
    auto command = checkout_command(node.config, settings, *body, caller);
    std::optional<http::Response> refusal;
    if (!command.value) refusal = http::problem(400, command.problem);
    if (!settings.has_checkout()) refusal = no_checkout();
    const auto add = [](std::int64_t sum, const shop::Line& line) { return sum + line.quantity; };
    const std::int64_t copies = std::accumulate(body->lines.begin(), body->lines.end(), std::int64_t{0}, add);
    if (!refusal && !trusted && settings.copies_max > 0 && copies > settings.copies_max)
        refusal = http::problem(
            429, "One checkout can have at most " + std::to_string(settings.copies_max) + " copies.",
            "too-many");
    if (!refusal)
        if (const auto known_code = check_code(context, request, settings, body->code); !known_code)
            refusal = known_code.error();
    if (!refusal && !body->gift_card.empty()) {
        const auto card = co_await look_up_card(context, request, body->gift_card);
        if (!card) refusal = card.error();
    }
    shop::StoreCustomer customer{base::hash64(shop::unquoted_key(key)),
                                 body->person().value_or(shop::Customer()), caller.now,
                                 trusted ? 0 : settings.mails_per_address_max};
    if (customer.customer.email.empty()) customer.per_address_max = 0;
    if (command.value && command.value->checkout) {
        command.value->key = key;
        command.value->author.at = caller.now;
        command.value->checkout->day = context.link.today(settings.time_zone);
        if (staff) command.value->checkout->confirmed = answers.confirmed;
    }
    Attempt attempt;
    if (refusal) {
        const std::uint64_t id = std::exchange(known.id, 0);
        attempt = co_await refuse_checkout(context, *body, std::move(command.value), key, customer,
                                           std::move(*refusal), request.deadline);
        if (attempt.status == 503)
            mark_refused_later(context, customer, id);
        else if (attempt.status != 201)
            co_await mark_refused(context, customer, id, request.deadline);
    } else {
        INVARIANT(command.value.has_value());
        shop::Reserve& reserve = *command.value;
        if (settings.always_invoices()) customer.customer.billing = customer.customer.as_billing();
        attempt = co_await make_checkout(context, *body, reserve, customer, known, request.deadline);
    }
    if (request.person) hide_key(attempt);
    attempt.with("Idempotency-Key", key);
    co_return attempt;
}

Handling create_checkout(const RouteContext& context, http::Request& request, Checked<json::NewCheckout> body,
                         Confirmation answers) {
    if (!request.header("Idempotency-Key"))
        request.headers.emplace_back("Idempotency-Key", context.node.random.uuid());
    KnownCustomer known;
    const auto attempt = [&](const shop::Settings& settings) {
        return checkout_under(context, settings, request, body, answers, known);
    };
    Reply reply = co_await under_current_settings(context, request.deadline, attempt);
    mark_refused_later(context, known.command, known.id);
    co_return reply;
}

// ---- An existing checkout ----

struct CheckoutPath : FindReservations {
    void read(http::Parameters& given) { id = shop::EntryNumber{given.id("id", "A checkout's id")}; }
};

struct CheckoutsAfter : FindReservations {
    void read(http::Parameters& given) { read_after(given, after, "the id of a checkout"); }
};

struct Release {
    bool force = false;
    void read(http::Parameters& given) { given.flag("force", force); }
};

/// The checkout, if the client may read it.
Checking<shop::Reservation> find_checkout(const RouteContext& context, const http::Request& request,
                                          const FindReservations& wanted) {
    // A customer's checkout is sought by its key, so that strangers cannot keep the order group busy with
    // ids.
    const FindReservations by_key{{}, std::string(request.header("Idempotency-Key").value_or(""))};
    const bool by_id = is_staff(context.config, request);
    if (by_id || !by_key.key.empty()) {
        const FindReservations& asked = by_id ? wanted : by_key;
        CO_TRY(found, co_await context.link.find(asked, request.deadline));
        if (!found.empty() && found.front().checkout && found.front().id == wanted.id &&
            may_read(context.config, request, found.front().key))
            co_return std::move(found.front());
    }
    co_return http::problem(
        404,
        "There is no such checkout, it is somebody else's, or it ended more than a day ago. "
        "Send its Idempotency-Key or an administrator's credential.",
        "unknown-checkout");
}

Handling read_checkout(const RouteContext& context, http::Request& request, CheckoutPath path) {
    CO_TRY(checkout, co_await find_checkout(context, request, path));
    const auto now = context.node.scheduler.now();
    const auto checked = co_await context.cashier.check(checkout, false, now + (request.deadline - now) / 2);
    co_return shown_checkout(request, checked ? *checked : checkout); // without Stripe's answer, as it is
}

Handling give_up_checkout(const RouteContext& context, http::Request& request, Release how,
                          Checked<CheckoutPath> path) {
    using Action = shop::ChangeReservation::Action;
    if (how.force && !is_staff(context.config, request))
        co_return staff_only(http::bearer(request.headers).has_value());
    if (!path) co_return path.error();
    CO_TRY(found, co_await find_checkout(context, request, *path));

    base::result<shop::Reservation> checkout = std::move(found);
    if (checkout->is_open() && (how.force || checkout->session.empty())) {
        auto release = shop::ChangeReservation::of(how.force ? Action::force_release : Action::release,
                                                   *checkout, author_of(context.node, request));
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

Handling list_checkouts(const RouteContext& context, http::Request& request, CheckoutsAfter wanted,
                        Answers<json::CheckoutPage> reply) {
    CO_TRY(found, co_await context.link.find(wanted, request.deadline));
    json::CheckoutPage page;
    for (const shop::Reservation& checkout : found)
        page.checkouts.push_back(shown_checkout(request, checkout));
    if (found.size() == FindReservations::count_max) page.next = found.back().id;
    co_return reply(page);
}

} // namespace

void checkout_routes(Routes& routes, const RouteContext& context) {
    using enum http::Verb;
    const auto route = routes.of(context);
    route(post, "/v1/quotes", for_customers, &answer_quote);
    route(post, "/v1/checkouts", for_customers, &create_checkout);
    route(get, "/v1/checkouts", for_staff, &list_checkouts);
    route(get, "/v1/checkouts/{id}", for_customers, &read_checkout);
    route(delete_, "/v1/checkouts/{id}", for_customers, &give_up_checkout);
    // The signature alone decides about an event.
    route(post, "/v1/stripe/events",
          {http::Access::open, for_customers.level, BodyType::any, outside::stripe::event_bytes_max},
          [&context](http::Request& request) { return context.cashier.receive(request); });
}

} // namespace bookstore::roles::frontend
