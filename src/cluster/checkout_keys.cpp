#include "cluster/checkout_keys.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <sstream>

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/url/parse.hpp>
#include <unicode/locid.h>
#include <unicode/timezone.h>

#include <bookstore/base/money.hpp>
#include <bookstore/base/text.hpp>
#include <bookstore/base/time_zone.hpp>
#include <bookstore/cluster/secret_file.hpp>

#include "cluster/config_text.hpp"

namespace bookstore::cluster {
namespace {

using Values = std::vector<std::string>;

constexpr std::size_t option_lines_max = 100, text_lines_max = 20, text_bytes_max = 500;
constexpr std::size_t word_bytes_max = 50, webhooks_max = 10;
constexpr std::int64_t shipping_max = 1'000'000'000, rate_max = 100'000;
constexpr std::string_view letters_and_digits =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";

bool has_only(std::string_view text, std::string_view signs) {
    return text.find_first_not_of(std::string(letters_and_digits).append(signs)) == std::string_view::npos;
}

/// A list that is given without a value is empty.
Values at_most(std::size_t count, const Values& values) {
    if (values.size() > count) throw ConfigError("allowed are at most " + std::to_string(count) + " lines");
    return values == Values{""} ? Values{} : values;
}

std::string printable_text(const std::string& value, std::size_t bytes_max) {
    const auto text = base::normalise(value);
    const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
    if (!text || text->size() > bytes_max || std::ranges::any_of(*text, is_control))
        throw ConfigError("allowed is UTF-8 of at most " + std::to_string(bytes_max) +
                          " bytes, without control characters");
    return *text;
}

std::string country_code(const std::string& word) {
    std::string code = boost::to_upper_copy(word, std::locale::classic());
    if (code == "XK") return code; // Kosovo: carriers use it, and ISO has not assigned it
    for (const char* const* known = icu::Locale::getISOCountries(); *known != nullptr; ++known)
        if (code == *known) return code;
    throw ConfigError("'" + spelled_out(word) +
                      "' is not a country; allowed are two letters of ISO 3166, e.g. DE, GB or US");
}

/// A line of `delivery` or `tax`.
struct PriceLine {
    std::string name, number;
    Values countries;
};

/// Each name has one number for each country, and one for no country.
std::vector<PriceLine> price_lines(const Values& values) {
    std::vector<PriceLine> lines;
    std::set<std::pair<std::string, std::string>> seen;
    for (const std::string& value : at_most(option_lines_max, values)) {
        PriceLine line;
        std::istringstream words(value);
        if (!(words >> line.name >> line.number)) throw std::invalid_argument(value);
        line.name = printable_text(line.name, word_bytes_max);
        for (std::string word; words >> word;)
            line.countries.push_back(country_code(word));
        for (const std::string& country : line.countries.empty() ? Values{""} : line.countries)
            if (!seen.emplace(line.name, country).second)
                throw ConfigError(line.name + " is given twice" + (country.empty() ? "" : " for " + country) +
                                  "; allowed is once");
        lines.push_back(std::move(line));
    }
    return lines;
}

void set_payments(Config& config, const Values& values) {
    for (const std::string& value : at_most(option_lines_max, values)) {
        if ((value != "later" && value != "stripe") || std::ranges::count(values, value) > 1)
            throw std::invalid_argument(value);
        config.checkout.payments.push_back(value);
    }
}

void set_sell_without_payment(Config& config, const std::string& text) {
    if (text != "yes" && text != "no") throw std::invalid_argument(text);
    config.checkout.sell_without_payment = text == "yes";
}

void set_invoices(Config& config, const std::string& text) {
    if (text != "on-request" && text != "always") throw std::invalid_argument(text);
    config.checkout.always_invoices = text == "always";
}

void set_deliveries(Config& config, const Values& values) {
    const int decimals = base::decimals_of(config.currency);
    auto& deliveries = config.checkout.deliveries;
    for (const PriceLine& line : price_lines(values)) {
        const auto price = base::parse_amount(line.number, decimals);
        if (!price || *price < 0 || *price > shipping_max)
            throw ConfigError("'" + spelled_out(line.number) + "' is not a price; allowed is an amount in " +
                              config.currency + " with at most " + std::to_string(decimals) +
                              " decimals and without a sign of the currency");
        for (const DeliveryOption& other : deliveries)
            if (other.name == line.name && other.countries.empty() != line.countries.empty())
                throw ConfigError(line.name + " has a line without countries, which needs no address; "
                                              "allowed are countries in all of its lines, or in none");
        deliveries.push_back({line.name, *price, line.countries});
    }
}

void set_taxes(Config& config, const Values& values) {
    for (const PriceLine& line : price_lines(values)) {
        const auto rate = base::parse_amount(line.number, 3);
        if (!rate || *rate < 0 || *rate > rate_max)
            throw ConfigError("'" + spelled_out(line.number) +
                              "' is not a rate; allowed is a percentage from 0 to 100 with at most 3 "
                              "decimals and without %, e.g. 7 or 5.5");
        config.checkout.taxes.push_back({line.name, *rate, line.countries});
    }
}

/// The view refers to `text`. Its scheme is `plain`, or `plain` with an s.
boost::urls::url_view server_url(const std::string& text, const std::string& plain) {
    const auto url = boost::urls::parse_uri(text);
    if (!url || text.size() > text_bytes_max || url->encoded_host().empty() ||
        (url->has_port() && url->port_number() == 0) ||
        !(text.starts_with(plain + "://") || text.starts_with(plain + "s://")))
        throw std::invalid_argument(text);
    if (url->has_userinfo()) throw ConfigError("allowed is an address without a user and a password");
    return *url;
}

/// Paths are appended to it.
std::string base_url(std::string text) {
    const auto url = server_url(text, "http");
    if (url.has_query() || url.has_fragment()) throw std::invalid_argument(text);
    text.erase(text.find_last_not_of('/') + 1);
    return text;
}

void set_shop_url(Config& config, const std::string& text) {
    if (!text.empty()) config.checkout.url = base_url(text);
}

template <std::string CheckoutSettings::* member>
void set_link(Config& config, const std::string& text) {
    if (!text.empty()) server_url(text, "http");
    config.checkout.*member = text;
}

template <Values CheckoutSettings::* member>
void set_text_lines(Config& config, const Values& values) {
    for (const std::string& value : at_most(text_lines_max, values))
        (config.checkout.*member).push_back(printable_text(value, text_bytes_max));
}

template <std::int64_t CheckoutSettings::* member>
void set_checkout_limit(Config& config, std::uint64_t value) {
    config.checkout.*member = static_cast<std::int64_t>(value);
}

template <base::Duration CheckoutSettings::* member, typename Unit>
void set_checkout_time(Config& config, std::uint64_t value) {
    config.checkout.*member = Unit(static_cast<std::int64_t>(value));
}

/// The secret key travels with each request.
void set_api_url(Config& config, const std::string& text) {
    constexpr std::string_view plain = "http://";
    config.stripe.api_url = base_url(text);
    if (!text.starts_with(plain)) return;
    // Boost.URL 1.81 takes the host 127.0.0.1.example for the address 127.0.0.1.
    const std::string_view rest = std::string_view(text).substr(plain.size());
    const auto server = net::parse_endpoint(rest.substr(0, rest.find('/')), 80);
    if (!server || !net::is_loopback(*server)) throw std::invalid_argument(text);
}

void set_mail_server(Config& config, const std::string& text) {
    if (text.empty()) return;
    const auto url = server_url(text, "smtp");
    if (url.encoded_path().size() > 1 || url.has_query() || url.has_fragment())
        throw std::invalid_argument(text);
    config.mail.server = text;
}

template <std::string MailSettings::* member>
void set_mail_address(Config& config, const std::string& text) {
    constexpr std::size_t bytes_max = 254; // RFC 5321, 4.5.3.1.3
    const std::size_t at = text.find('@');
    const bool is_address = at != 0 && at != std::string::npos && at + 1 < text.size() &&
                            text.size() <= bytes_max && has_only(text.substr(0, at), ".#$&'*+-/=^_`{|}~") &&
                            has_only(text.substr(at + 1), ".-");
    if (!text.empty() && !is_address) throw std::invalid_argument(text);
    config.mail.*member = text;
}

void set_webhooks(Config& config, const Values& values) {
    for (const std::string& value : at_most(webhooks_max, values)) {
        const std::size_t space = value.find_first_of(" \t");
        if (space == std::string::npos) throw std::invalid_argument(value);
        const std::string url = value.substr(0, space);
        if (server_url(url, "http").has_fragment()) throw std::invalid_argument(value);
        if (std::ranges::count(config.webhooks, url, &WebhookEndpoint::url) > 0)
            throw ConfigError("an address is given twice; allowed is once");
        config.webhooks.push_back({url, unquoted(std::string_view(value).substr(space))});
    }
}

constexpr Range limit_range{0, 1'000'000};
constexpr std::string_view link_allowed = "an address that begins with https:// or http://";
constexpr std::string_view mailbox_allowed = "one address without a name, e.g. shop@books.example";
using Checkout = CheckoutSettings;

// clang-format off
const std::array checkout_table{
    Key{"checkout", "payment", "METHODS", "", "", {}, "later, stripe, or both with a comma",
        "How customers pay: later (on collection or by transfer), stripe, or both. Without it the shop has no checkout.",
        &set_payments},
    Key{"checkout", "sell-without-payment", "yes|no", "no", "", {}, "yes or no",
        "Whether everybody may take copies for nothing after payment is removed. no: the shop is closed then.",
        &set_sell_without_payment},
    Key{"checkout", "delivery", "OPTION", "", "", {},
        "NAME PRICE [COUNTRY...] with a decimal point and no commas, e.g. pickup 0 or post 3.90 DE AT",
        "NAME PRICE [COUNTRY...]: a way to get the books. Without countries it needs no address. May be repeated.",
        &set_deliveries},
    Key{"checkout", "tax", "RATE", "", "", {},
        "CLASS PERCENT [COUNTRY...] with a decimal point and no commas, e.g. books 7 or books 5.5 FR",
        "CLASS PERCENT [COUNTRY...]: the tax that prices include. The first class is the default. May be repeated.",
        &set_taxes},
    Key{"checkout", "url", "URL", "", "", {}, "https://HOST or http://HOST without ? and #, e.g. https://books.example",
        "The shop's address for customers, for links in mails and the way back from Stripe.", &set_shop_url},
    // A session at Stripe lives for 24 hours at most.
    Key{"checkout", "hold-seconds", "S", "1800", "s", {1, 82'800}, "",
        "How long copies are reserved while a customer pays at Stripe.", &set_checkout_time<&Checkout::hold, base::seconds>},
    Key{"checkout", "unpaid-days", "DAYS", "14", "days", {1, 365}, "",
        "An open order that is not paid after this time is cancelled.",
        &set_checkout_time<&Checkout::unpaid_time, std::chrono::days>},
    Key{"checkout", "seller", "LINE", "", "", {}, "",
        "The seller's name and address for pages, mails and receipts. May be repeated.", &set_text_lines<&Checkout::seller>},
    Key{"checkout", "tax-number", "TEXT", "", "", {}, "", "The seller's tax number for receipts.",
        SetText{[](Config& c, const std::string& v) { c.checkout.tax_number = printable_text(v, text_bytes_max); }}},
    Key{"checkout", "invoices", "on-request|always", "on-request", "", {}, "on-request or always",
        "Whether the staff issues invoices, or every order gets one when it is placed.", &set_invoices},
    Key{"checkout", "bank-details", "LINE", "", "", {}, "",
        "Where customers who pay later transfer the money. May be repeated.", &set_text_lines<&Checkout::bank_details>},
    Key{"checkout", "pickup", "LINE", "", "", {}, "",
        "Where and when customers collect their books. May be repeated.", &set_text_lines<&Checkout::pickup>},
    Key{"checkout", "terms-url", "URL", "", "", {}, link_allowed,
        "The shop's terms; the checkout links to them.", &set_link<&Checkout::terms_url>},
    Key{"checkout", "privacy-url", "URL", "", "", {}, link_allowed,
        "The shop's privacy notice; the checkout links to it.", &set_link<&Checkout::privacy_url>},
    Key{"checkout", "keep-customers-days", "DAYS", "730", "days", {0, 36'500}, "",
        "Name, e-mail and address are erased this long after the checkout, unless the order is open or has a debt. 0: never.",
        &set_checkout_time<&Checkout::keep_customers, std::chrono::days>},
    Key{"checkout", "erase-within-seconds", "S", "86400", "s", {1, 2'592'000}, "",
        "Erased personal data has left the files of every running replica after this time.",
        &set_checkout_time<&Checkout::erase_within, base::seconds>},
    Key{"checkout", "copies-max", "N", "100", "", limit_range, "",
        "Copies in one checkout of a customer. 0: no limit.", &set_checkout_limit<&Checkout::copies_max>},
    Key{"checkout", "open-per-client-max", "N", "20", "", limit_range, "",
        "Checkouts of one client that wait for a payment at Stripe; beyond it 429. 0: no limit.",
        &set_checkout_limit<&Checkout::open_per_client_max>},
    Key{"checkout", "open-max", "N", "10000", "", limit_range, "",
        "The same for all clients together.", &set_checkout_limit<&Checkout::open_max>},
    Key{"checkout", "unpaid-per-client-max", "N", "20", "", limit_range, "",
        "Open, unpaid orders of one client; beyond it 429. 0: no limit.", &set_checkout_limit<&Checkout::unpaid_per_client_max>},
    Key{"checkout", "unpaid-max", "N", "1000", "", limit_range, "",
        "The same for all clients together.", &set_checkout_limit<&Checkout::unpaid_max>},
    Key{"checkout", "mails-per-address-max", "N", "20", "", limit_range, "",
        "Checkouts with one e-mail address in a day; beyond it 429. 0: no limit.",
        &set_checkout_limit<&Checkout::mails_per_address_max>},

    Key{"stripe", "secret-key-file", "FILE", "", "", {}, "", "A file that holds the secret key of the account at Stripe.",
        SetText{[](Config& c, const std::string& v) { c.stripe.secret_key_file = v; }}},
    Key{"stripe", "webhook-secret-file", "FILE", "", "", {}, "",
        "A file that holds the secret with which Stripe signs its events to /v1/stripe/events.",
        SetText{[](Config& c, const std::string& v) { c.stripe.webhook_secret_file = v; }}},
    Key{"stripe", "api-url", "URL", "https://api.stripe.com", "", {}, "https://HOST, or http:// with a loopback address",
        "The address of Stripe's API, or of a stand-in.", &set_api_url},

    Key{"mail", "server", "URL", "", "", {}, "smtp://HOST[:PORT] or smtps://HOST[:PORT], e.g. smtp://mail.example:587",
        "The mail server. smtp:// requires STARTTLS, except on loopback. Without it no mail is sent.", &set_mail_server},
    Key{"mail", "user", "NAME", "", "", {}, "", "The user at the mail server.",
        SetText{[](Config& c, const std::string& v) { c.mail.user = printable_text(v, text_bytes_max); }}},
    Key{"mail", "password-file", "FILE", "", "", {}, "", "A file that holds the password of that user.",
        SetText{[](Config& c, const std::string& v) { c.mail.password_file = v; }}},
    Key{"mail", "ca-file", "FILE", "", "", {}, "",
        "The authority of the mail server's certificate. Without it: those of the system.",
        SetText{[](Config& c, const std::string& v) { c.mail.ca_file = v; }}},
    Key{"mail", "from", "ADDRESS", "", "", {}, mailbox_allowed, "The sender of all mails.",
        &set_mail_address<&MailSettings::from>},
    Key{"mail", "staff", "ADDRESS", "", "", {}, mailbox_allowed, "Gets a note of each new order.",
        &set_mail_address<&MailSettings::staff>},

    Key{"webhook", "endpoint", "LINE", "", "", {}, "URL SECRET-FILE, e.g. https://erp.example/hook /etc/bookstored/erp-secret",
        "URL SECRET-FILE: gets each entry of the journal, signed as Standard Webhooks specifies. May be repeated.",
        &set_webhooks},
};
// clang-format on

void require_key(bool given, const std::string& option, const std::string& needed_by) {
    if (!given) throw ConfigError(option + ": not given, but " + needed_by + " needs it");
}

/// A missing rate would be taken for 0 %, and nobody would notice before the tax office does.
void check_tax_rates(const CheckoutSettings& settings) {
    const auto has_rate = [&](const std::string& tax_class, const std::string& country) {
        return std::ranges::any_of(settings.taxes, [&](const TaxOption& tax) {
            return tax.tax_class == tax_class &&
                   (tax.countries.empty() || std::ranges::count(tax.countries, country) > 0);
        });
    };
    for (const DeliveryOption& delivery : settings.deliveries)
        for (const std::string& country : delivery.countries.empty() ? Values{""} : delivery.countries)
            for (const TaxOption& tax : settings.taxes)
                if (!has_rate(tax.tax_class, country))
                    throw ConfigError("checkout.tax: " + tax.tax_class + " has no rate for the delivery " +
                                      delivery.name + (country.empty() ? "" : " to " + country) +
                                      "; add \"tax = " + tax.tax_class + " PERCENT" +
                                      (country.empty() ? "" : " " + country) + "\"");
}

void check_checkout_keys(const Config& config, const AsWritten& as_written) {
    const CheckoutSettings& checkout = config.checkout;
    if (checkout.enabled() && checkout.deliveries.empty())
        throw ConfigError(
            "checkout.delivery: not given, but a checkout needs one, e.g. \"delivery = pickup 0\"");
    if (checkout.enabled() && checkout.sell_without_payment)
        throw ConfigError(as_written("checkout.sell-without-payment") +
                          ": not allowed with checkout.payment; remove one of them");
    check_tax_rates(checkout);

    const bool has_key = !config.stripe.secret_key_file.empty();
    const bool has_secret = !config.stripe.webhook_secret_file.empty();
    const bool offers_stripe = std::ranges::count(checkout.payments, "stripe") > 0;
    if (offers_stripe) require_key(!checkout.url.empty(), "checkout.url", "the payment stripe");
    if (offers_stripe || has_key || has_secret) {
        require_key(has_key, "stripe.secret-key-file", "the payment stripe");
        require_key(has_secret, "stripe.webhook-secret-file", "the payment stripe");
    }

    const MailSettings& mail = config.mail;
    if (!mail.server.empty()) require_key(!mail.from.empty(), "mail.from", "mail.server");
    if (!mail.staff.empty()) require_key(!mail.server.empty(), "mail.server", "mail.staff");
    if (!mail.user.empty()) require_key(!mail.password_file.empty(), "mail.password-file", "mail.user");
    if (!mail.password_file.empty()) require_key(!mail.user.empty(), "mail.user", "mail.password-file");
    std::error_code unreadable;
    if (!mail.ca_file.empty() && !std::filesystem::is_regular_file(mail.ca_file, unreadable))
        throw ConfigError(as_written("mail.ca-file") + ": there is no such file");
}

/// The only line of `file`, or nothing when no file is named. Errors never quote the secret.
std::string service_secret(const std::filesystem::path& file, const std::string& option) {
    if (file.empty()) return {};
    try {
        return read_one_secret(file);
    } catch (const std::invalid_argument& e) {
        throw ConfigError(option + ": " + spelled_out(file.string(), Spell::invisible) + ": " + e.what());
    }
}

/// "whsec_" and base64.
bool is_signing_secret(std::string_view secret) {
    constexpr std::string_view prefix = "whsec_";
    if (!secret.starts_with(prefix)) return false;
    secret.remove_prefix(prefix.size());
    const std::string_view digits = secret.substr(0, secret.find_last_not_of('=') + 1);
    return !digits.empty() && secret.size() % 4 == 0 && secret.size() - digits.size() <= 2 &&
           has_only(digits, "+/");
}

void load_service_secrets(Config& config) {
    StripeSettings& stripe = config.stripe;
    stripe.secret_key = service_secret(stripe.secret_key_file, "stripe.secret-key-file");
    stripe.webhook_secret = service_secret(stripe.webhook_secret_file, "stripe.webhook-secret-file");
    if (!stripe.secret_key_file.empty()) {
        const bool is_secret = stripe.secret_key.starts_with("sk_") || stripe.secret_key.starts_with("rk_");
        if (!is_secret || !has_only(stripe.secret_key, "_-"))
            throw ConfigError("stripe.secret-key-file: " + stripe.secret_key_file.string() +
                              ": allowed is a secret key of Stripe, which begins with sk_ or rk_");
        if (!stripe.webhook_secret.starts_with("whsec_"))
            throw ConfigError("stripe.webhook-secret-file: " + stripe.webhook_secret_file.string() +
                              ": allowed is the signing secret of an endpoint, which begins with whsec_");
    }
    config.mail.password = service_secret(config.mail.password_file, "mail.password-file");
    for (WebhookEndpoint& endpoint : config.webhooks) {
        endpoint.secret = service_secret(endpoint.secret_file, "webhook.endpoint");
        if (!is_signing_secret(endpoint.secret))
            throw ConfigError(
                "webhook.endpoint: " + endpoint.secret_file.string() +
                ": allowed is whsec_ and base64; echo whsec_$(openssl rand -base64 32) makes one");
    }
}

} // namespace

std::span<const Key> checkout_keys() {
    return checkout_table;
}

/// Only names of the form Area/City: browsers do not know abbreviations.
void set_time_zone(Config& config, const std::string& text) {
    std::string name = text;
    if (!base::is_time_zone(name)) { // some systems lack former names, such as US/Eastern
        icu::UnicodeString canonical;
        UErrorCode status = U_ZERO_ERROR;
        name.clear();
        icu::TimeZone::getCanonicalID(icu::UnicodeString::fromUTF8(text), canonical, status)
            .toUTF8String(name);
    }
    if (!base::is_time_zone(name) || (text != "UTC" && text.find('/') == std::string::npos))
        throw std::invalid_argument(text);
    config.time_zone = name;
}

/// Forwarded (RFC 7239) is not a list of addresses.
void set_client_header(Config& config, const std::string& text) {
    if (text.size() > word_bytes_max || !has_only(text, "-") || base::lower_ascii(text) == "forwarded")
        throw std::invalid_argument(text);
    config.client_header = text;
}

void complete_checkout(Config& config, const AsWritten& as_written) {
    check_checkout_keys(config, as_written);
    load_service_secrets(config);
}

void require_same_secrets(const Config& config, const Config& running) {
    const auto require_same = [](bool same, const std::string& option) {
        if (!same) throw ConfigError(option + ": the secret has changed; restart to change it");
    };
    require_same(config.stripe.secret_key == running.stripe.secret_key, "stripe.secret-key-file");
    require_same(config.stripe.webhook_secret == running.stripe.webhook_secret, "stripe.webhook-secret-file");
    require_same(config.mail.password == running.mail.password, "mail.password-file");
    require_same(std::ranges::equal(config.webhooks, running.webhooks, {}, &WebhookEndpoint::secret,
                                    &WebhookEndpoint::secret),
                 "webhook.endpoint");
}

} // namespace bookstore::cluster
