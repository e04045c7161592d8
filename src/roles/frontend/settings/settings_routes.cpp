// The shop as customers see it, its settings, and the checks of mail and Stripe.

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/base/money.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/services/outside/notifications.hpp>
#include <bookstore/services/outside/stripe_client.hpp>
#include <bookstore/services/papers/papers.hpp>

#include "roles/frontend/pages/redirects.hpp"
#include "roles/frontend/routes.hpp"
#include "services/papers/markdown.hpp"

namespace bookstore::roles::frontend {
namespace {

std::vector<std::string> staff_payments_of(const shop::Settings& settings) {
    const auto& all = shop::Settings::staff_methods;
    return settings.staff_payments.value_or(std::vector<std::string>(all.begin(), all.end()));
}

json::Shop describe_shop(const cluster::Config& config, const shop::Settings& settings, bool closed) {
    json::Shop shown{.name = config.name_prefix + settings.name,
                     .currency = config.currency,
                     .decimals = base::decimals_of(config.currency),
                     .locale = settings.locale,
                     .cover_origins = cover_origins(config, settings),
                     .time_zone = settings.time_zone == "UTC" ? "" : settings.time_zone,
                     .email = settings.email,
                     .phone = settings.phone,
                     .notice = settings.notice,
                     .paused = settings.paused};
    if (!settings.has_checkout() && !closed) return shown; // the orders of a closed shop need these, too
    shown.checkout = json::CheckoutChoices{.payments = usable_payments(config, settings),
                                           .deliveries = shop::expanded_deliveries(settings),
                                           .copies_max = settings.copies_max,
                                           .test_mode = is_test_mode(config),
                                           .seller = settings.seller,
                                           .bank_details = settings.bank_details,
                                           .pickup = settings.pickup,
                                           .tax_number = settings.tax_number,
                                           .terms_url = settings.terms_url,
                                           .privacy_url = settings.privacy_url,
                                           .url = config.checkout.url};
    shown.checkout->discounts = !settings.codes.empty();
    shown.checkout->prices = settings.prices;
    shown.checkout->staff_payments = staff_payments_of(settings);
    shown.checkout->tax_by_address =
        has_regional_tax(settings) ||
        !std::ranges::all_of(settings.taxes, [](const shop::Tax& tax) { return tax.postal_codes.empty(); });
    for (const shop::Region& region : shop::known_regions())
        if (has_regional_tax(settings, region.code.substr(0, 2))) shown.checkout->regions.push_back(region);
    const shop::Tariff tariff = shop::tariff_for(settings, "", {}).value.value_or(shop::Tariff());
    for (const shop::TaxRate& rate : tariff.rates)
        shown.checkout->tax_classes.push_back(rate.tax_class);
    return shown;
}

/// The last answer to GET /v1/shop: expanding the countries takes too long for each request.
struct ShopDescription {
    const RouteContext& context;
    SettingsCache::View view = {};
    bool closed = false;
    std::string json = {};
};

/// Without a lease, only a file that has no prices is shown.
Handling answer_shop(ShopDescription& last, http::Request& request, Answers<json::Shop>) {
    const RouteContext& context = last.context;
    SettingsCache::View view = co_await context.settings.read_or_last();
    if (view->settings.is_saved() || !view->settings.deliveries.empty()) {
        CO_TRY(current, co_await context.settings.read(request.deadline));
        view = current;
    }
    const auto now = std::tuple(view, context.settings.selling() == Selling::closed);
    if (auto then = std::tie(last.view, last.closed); then != now) {
        then = now;
        last.json = record::to_json(describe_shop(context.config, view->settings, last.closed));
    }
    co_return http::json_response(last.json);
}

// ---- Settings ----

http::Response settings_response(const RouteContext& context, const shop::Settings& settings) {
    ShownSettings shown{settings, configured_services(context.config)};
    if (shown.prices.empty()) shown.prices = "with-tax";
    shown.staff_payments = staff_payments_of(settings);
    shown.withdrawal = settings.offers_withdrawal();
    boost::json::parse_options options;
    options.allow_invalid_utf8 = true; // texts from the configuration file
    boost::json::value all = boost::json::parse(record::to_json(shown), {}, options);
    for (const char* name : {"hours", "cover_origins", "redirects"})
        all.as_object().emplace(name, boost::json::array());
    return http::json_response(boost::json::serialize(all))
        .with("ETag", entity_tag(number(settings.version)));
}

http::Response settings_mismatch() {
    return http::problem(412,
                         "The settings have a version that If-Match or If-None-Match rules out; nothing was "
                         "changed. Read them again.",
                         "version-mismatch");
}

Handling show_settings(const RouteContext& context, http::Request& request) {
    CO_TRY(view, co_await context.settings.read(request.deadline));
    if (fails_if_match(request, entity_tag(number(view->settings.version)))) co_return settings_mismatch();
    co_return settings_response(context, view->settings);
}

/// Fills the command with the patched settings, or returns the refusal.
std::optional<http::Response> patch_into(shop::SaveSettings& command, const shop::Settings& before,
                                         const http::Request& request, const cluster::Config& config) {
    const std::string tag = entity_tag(number(before.version));
    if (fails_if_match(request, tag) || http::is_not_modified(request, tag)) return settings_mismatch();
    shop::Settings patched = before;
    auto errors = shop::patch_settings(patched, request.body, configured_services(config).stripe);
    if (errors.empty()) errors = check_new_redirects(patched, config.checkout.url, before);
    if (errors.empty() && patched.welcome != before.welcome && papers::is_too_complex(patched.welcome))
        errors.push_back({"welcome", "too-complex", std::string("welcome ") + papers::too_complex_advice});
    if (!errors.empty())
        return http::problem(400, errors.front().detail + "; nothing was changed.", "invalid-settings",
                             R"("errors":)" + record::to_json(errors));
    command.changed = record::differences(before, patched);
    command.settings = std::move(patched);
    return std::nullopt;
}

/// The catalog saves only on top of the version that was patched. If another save came between, the patch is
/// applied to that one.
Handling save_settings(const RouteContext& context, http::Request& request, shop::ChangeTerms terms) {
    const auto reached = co_await context.levels.require(base::feature_floor, request.deadline);
    if (!reached) co_return http::not_done(reached.error());
    shop::SaveSettings command;
    command.patch = base::hash64(request.body);
    command.terms = keyed_terms(context.node, request, {terms.key});
    for (;;) {
        CO_TRY(view, co_await context.settings.read(request.deadline));
        auto refusal = patch_into(command, view->settings, request, context.config);
        if (refusal && terms.key.empty()) co_return std::move(*refusal);
        command.repeat_only = refusal.has_value();
        shop::EncodedCommand proposed = command;
        if (const auto level = context.link.missing_level(proposed.bytes))
            CO_CHECK(context.levels.check(*level));
        const auto outcome = co_await context.link.propose(std::move(proposed), request.deadline);
        if (!outcome && refusal && outcome.error() == base::Errc::invalid_argument)
            co_return std::move(*refusal);
        if (!outcome)
            co_return change_failure(outcome.error(), true).with("Idempotency-Key", command.terms.key);
        if (const auto* saved = outcome->get<shop::SettingsSaved>())
            co_return settings_response(context, saved->settings);
        if (!outcome->is<shop::Outdated>()) co_return change_response(*outcome, 0);
    }
}

struct SampleSale {
    shop::SoldLine book{shop::ItemId{1}, "Sample", 1, 1'800};
    std::string tax_class = {};
    shop::Destination to = {}; ///< without a country: the counter
    std::string code = {};     ///< whose discount applies, whatever its conditions are
    void read(http::Parameters& given) {
        given.number("cost", book.cost, {.min = 0, .max = shop::Tariff::price_max});
        tax_class = given.text({"class"}).value_or("");
        to.country = given.text({"country"}).value_or("");
        to.state = given.text({"state"}).value_or("");
        code = given.text({"code"}).value_or("");
    }
};

/// Prices one book as if the patch in the body were saved, with the cheapest delivery or collection.
Handling quote_sample(const RouteContext& context, http::Request& request, SampleSale sale) {
    CO_TRY(view, co_await context.settings.read(request.deadline));
    shop::SaveSettings unsaved;
    if (auto refusal = patch_into(unsaved, view->settings, request, context.config))
        co_return std::move(*refusal);
    const shop::Settings& settings = unsaved.settings;
    const shop::Delivery* best = nullptr;
    for (const shop::Delivery& line : settings.deliveries)
        if (line.countries.empty() == sale.to.country.empty() &&
            settings.find_delivery(line.name, sale.to.country) == &line &&
            (best == nullptr || line.price < best->price))
            best = &line;
    if (best == nullptr && !sale.to.country.empty())
        co_return http::problem(404, "No delivery serves this country.");
    const auto tariff = shop::tariff_for(settings, best == nullptr ? std::string() : best->name, sale.to);
    if (!tariff.value) co_return http::problem(400, tariff.problem);
    if (const shop::DiscountCode* code = settings.find_code(sale.code)) {
        const auto copies = shop::discounted({{0, 1, sale.book.cost}}, *code);
        sale.book.cost = copies ? copies->front().cost : 0;
    } else if (!sale.code.empty()) {
        co_return refusal_response(shop::CodeRefused::as(shop::CodeRefused::unknown));
    }
    const shop::Quote quote = shop::make_quote({sale.book}, {sale.tax_class}, *tariff.value);
    co_return quote;
}

// ---- Checks ----

http::Response check_response(bool ok, std::string code, std::string detail) {
    std::ranges::replace_if(detail, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
    return Reply(ServiceCheck{ok, std::move(code), std::move(detail)});
}

outside::Mail test_mail(const NodeContext& node, const shop::Settings& settings,
                        const shop::Customer& recipient) {
    shop::Entry date;
    date.at = node.scheduler.wall_now();
    const outside::Letter letter = papers::test_letter(papers::Shop::of(node.config, settings));
    return outside::make_mail(node.config, settings.name, date, letter, recipient);
}

Handling send_test_mail(const RouteContext& context, http::Request& request, OrEmpty<TestMail> body) {
    const NodeContext& node = context.node;
    shop::Customer recipient;
    recipient.email = std::move(body.to);
    if (!recipient.email.empty() && recipient.problem())
        co_return http::problem(400, "to must be one address such as name@example.org");
    if (node.outside == nullptr || !configured_services(node.config).mail)
        co_return check_response(false, "not-configured",
                                 "The shop has no mail server. Name one with bookstorectl setup.");
    const SettingsCache::View view = co_await context.settings.read_or_last();
    if (recipient.email.empty()) recipient.email = view->settings.email;
    if (recipient.email.empty()) recipient.email = node.config.mail.staff;
    if (recipient.email.empty())
        co_return check_response(false, "no-recipient",
                                 "Name a recipient, or save the shop's e-mail address.");
    outside::Mail mail = test_mail(node, view->settings, recipient);
    const outside::Reply reply =
        co_await node.outside->send(node.config.mail, std::move(mail), request.deadline);
    if (outside::result_of_mail(reply) == outside::MailResult::sent)
        co_return check_response(true, "sent",
                                 "The mail server has taken a mail to " + recipient.email + ".");
    co_return check_response(false, reply.status == 0 ? "unreachable" : "refused",
                             outside::describe_mail_failure(reply));
}

/// Reads the three lists that the shop needs; a restricted key may lack the right to one.
Handling check_stripe_key(const RouteContext& context, http::Request& request,
                          Checked<OrEmpty<NoRequest>> body) {
    namespace api = outside::stripe;
    const NodeContext& node = context.node;
    if (!body) co_return http::problem(400, "The body must be empty, or {}.");
    if (node.outside == nullptr || !configured_services(node.config).stripe)
        co_return check_response(
            false, "not-configured",
            "The shop has no Stripe key, or no address. Name them with bookstorectl setup.");
    api::Client client(*node.outside, node.scheduler, node.config.stripe, {});
    const api::Filter nothing{.since = node.scheduler.wall_now()};
    const std::array<std::string_view, 3> paths{api::Session::path, api::Refund::path, api::Dispute::path};
    for (const std::string_view path : paths) {
        api::Request call = api::list(path, nothing);
        const auto answer = co_await client.send(std::move(call), request.deadline);
        if (answer) continue;
        const bool refused =
            answer.error() == base::Errc::unreachable || answer.error() == base::Errc::invalid_argument;
        co_return check_response(false, refused ? "refused" : "unreachable", client.problem());
    }
    if (is_test_mode(node.config))
        co_return check_response(true, "test",
                                 "Stripe accepts the key. It is a test key: payments move no money.");
    co_return check_response(true, "live", "Stripe accepts the key.");
}

} // namespace

void settings_routes(Routes& routes, const RouteContext& context) {
    using enum http::Verb;
    using enum http::Access;
    constexpr RouteRules check{.access = owner, .time = base::seconds(20)}; // other servers may be slow
    routes.of(std::make_shared<ShopDescription>(ShopDescription{context}))(get, "/v1/shop", {open},
                                                                           &answer_shop);
    const auto route = routes.of(context);
    route(get, "/v1/settings", {administrator}, &show_settings);
    route(patch, "/v1/settings", {.access = owner, .body = BodyType::merge_patch}, &save_settings);
    route(post, "/v1/settings/sample-quote", {.access = owner, .body = BodyType::merge_patch}, &quote_sample);
    route(post, "/v1/settings/test-mail", check, &send_test_mail);
    route(post, "/v1/settings/stripe-check", check, &check_stripe_key);
}

} // namespace bookstore::roles::frontend
