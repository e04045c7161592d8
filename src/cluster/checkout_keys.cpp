#include "cluster/checkout_keys.hpp"

#include <algorithm>
#include <array>
#include <sstream>

#include <boost/url/parse.hpp>

#include <bookstore/cluster/secret_file.hpp>
#include <bookstore/platform/base/money.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/shop/pricing.hpp>

#include "cluster/config_text.hpp"

namespace bookstore::cluster {
namespace {

using Values = std::vector<std::string>;

constexpr std::size_t text_bytes_max = 500, word_bytes_max = 50, webhooks_max = 10;
constexpr std::string_view letters_and_digits =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";

bool has_only(std::string_view text, std::string_view signs) {
    return text.find_first_not_of(std::string(letters_and_digits).append(signs)) == std::string_view::npos;
}

/// A list that is given without a value is empty.
Values given_lines(const Values& values) {
    return values == Values{""} ? Values{} : values;
}

// The setters of shop::Settings only parse. check_shop_settings() applies the rules.

std::string printable_text(const std::string& value) {
    const auto text = base::normalise(value);
    const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
    if (!text || std::ranges::any_of(*text, is_control))
        throw ConfigError("allowed is a text in UTF-8, without control characters");
    return *text;
}

template <auto member>
void set_shop_text(Config& config, const std::string& text) {
    config.settings.*member = printable_text(text);
}

template <auto member>
void set_shop_lines(Config& config, const Values& values) {
    for (const std::string& value : given_lines(values))
        (config.settings.*member).push_back(printable_text(value));
}

/// Takes the default and the range from the member's declaration.
template <std::int64_t shop::Settings::* member>
Key shop_number(std::string_view name, std::string_view placeholder, std::string_view unit,
                std::string_view help) {
    static const std::string fallback = std::to_string(shop::Settings().*member);
    Range range;
    record::for_each_field<shop::Settings>([&]<typename F>(F) {
        if constexpr (std::is_same_v<typename F::Type, std::int64_t>)
            if (F::member == member)
                range = {static_cast<std::uint64_t>(F::rules.min), static_cast<std::uint64_t>(F::rules.max)};
    });
    const SetNumber set = [](Config& c, std::uint64_t v) {
        c.settings.*member = static_cast<std::int64_t>(v);
    };
    return {"checkout", name, placeholder, fallback, unit, range, "", help, set};
}

/// A line of `delivery` or `tax`.
struct PriceLine {
    std::string name, number;
    Values countries;
};

PriceLine price_line(const std::string& value) {
    PriceLine line;
    std::istringstream words(value);
    if (!(words >> line.name >> line.number)) throw std::invalid_argument(value);
    line.name = printable_text(line.name);
    for (std::string word; words >> word;)
        line.countries.push_back(printable_text(word));
    return line;
}

bool says_yes(const std::string& text) {
    if (text != "yes" && text != "no") throw std::invalid_argument(text);
    return text == "yes";
}

void set_deliveries(Config& config, const Values& values) {
    const int decimals = base::decimals_of(config.currency);
    for (const std::string& value : given_lines(values)) {
        const PriceLine line = price_line(value);
        const auto price = base::parse_amount(line.number, decimals);
        if (!price || *price < 0 || *price > shop::Tariff::price_max)
            throw ConfigError("'" + spelled_out(line.number) + "' is not a price; allowed is an amount in " +
                              config.currency + " with at most " + std::to_string(decimals) +
                              " decimals and without a sign of the currency");
        config.settings.deliveries.push_back({line.name, *price, line.countries});
    }
}

void set_taxes(Config& config, const Values& values) {
    for (const std::string& value : given_lines(values)) {
        const PriceLine line = price_line(value);
        const auto rate = base::parse_amount(line.number, 3); // the file may pad it with any number of zeros
        config.settings.taxes.push_back(
            {line.name, rate && *rate >= 0 ? shop::percent_text(*rate) : printable_text(line.number),
             line.countries});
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

void set_mail_user(Config& config, const std::string& text) {
    config.mail.user = printable_text(text);
    if (config.mail.user.size() > text_bytes_max)
        throw ConfigError("allowed are at most " + std::to_string(text_bytes_max) + " bytes");
}

void set_mail_greeting(Config& config, const std::string& text) {
    constexpr std::size_t bytes_max = 255; // RFC 5321, 4.5.3.1.2
    const bool is_literal = text.starts_with('[') && text.ends_with(']') && text.size() > 2;
    if (text.size() > bytes_max ||
        !(is_literal ? has_only(text.substr(1, text.size() - 2), ".:") : has_only(text, ".-")))
        throw std::invalid_argument(text);
    config.mail.greeting = text;
}

void set_mail_login(Config& config, const std::string& text) {
    constexpr std::array<std::string_view, 6> known{"", "plain", "login", "cram-md5", "digest-md5", "ntlm"};
    config.mail.login = base::lower_ascii(text);
    if (std::ranges::count(known, config.mail.login) == 0) throw std::invalid_argument(text);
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

void set_staff(Config& config, const std::string& text) {
    set_mail_address<&MailSettings::staff>(config, text);
    config.mail.alerts = text;
}

/// Runs after set_staff(), as the table has them.
void set_alerts(Config& config, const std::string& text) {
    if (!text.empty()) set_mail_address<&MailSettings::alerts>(config, text == "none" ? "" : text);
}

void set_webhooks(Config& config, const Values& values) {
    if (values.size() > webhooks_max)
        throw ConfigError("allowed are at most " + std::to_string(webhooks_max) + " lines");
    for (const std::string& value : given_lines(values)) {
        const std::size_t space = value.find_first_of(" \t");
        if (space == std::string::npos) throw std::invalid_argument(value);
        const std::string url = value.substr(0, space);
        if (server_url(url, "http").has_fragment()) throw std::invalid_argument(value);
        if (std::ranges::count(config.webhooks, url, &WebhookEndpoint::url) > 0)
            throw ConfigError("an address is given twice; allowed is once");
        config.webhooks.push_back({url, unquoted(std::string_view(value).substr(space))});
    }
}

void set_ping_url(Config& config, const std::string& text) {
    if (!text.empty() && server_url(text, "http").has_fragment()) throw std::invalid_argument(text);
    config.ping_url = text;
}

template <std::string Config::* member>
void set_book_data_url(Config& config, const std::string& text) {
    if (!text.empty()) config.*member = base_url(text);
}

constexpr std::string_view link_allowed = "an address that begins with https:// or http://";
constexpr std::string_view mailbox_allowed = "one address without a name, e.g. shop@books.example";
using Checkout = CheckoutSettings;

// clang-format off
const std::array checkout_table{
    Key{"checkout", "payment", "METHODS", "", "", {}, "later, stripe, or both with a comma",
        "How customers pay: later (on collection or by transfer), stripe, or both. Without it the shop has no checkout.",
        &set_shop_lines<&shop::Settings::payments>},
    Key{"checkout", "sell-without-payment", "yes|no", "no", "", {}, "yes or no",
        "Whether everybody may take copies for nothing after payment is removed. no: the shop is closed then.",
        SetText{[](Config& c, const std::string& v) { c.checkout.sell_without_payment = says_yes(v); }}},
    Key{"checkout", "delivery", "OPTION", "", "", {},
        "NAME PRICE [COUNTRY...] with a decimal point and no commas, e.g. pickup 0 or post 3.90 DE AT",
        "NAME PRICE [COUNTRY...]: a way to get the books. Without countries it needs no address. May be repeated.",
        &set_deliveries},
    Key{"checkout", "tax", "RATE", "", "", {},
        "CLASS PERCENT [COUNTRY...] with a decimal point and no commas, e.g. books 7 or books 5.5 FR",
        "CLASS PERCENT [COUNTRY...]: a tax rate. COUNTRY may be a region, e.g. US-MA. The first class is the default. May be repeated.",
        &set_taxes},
    Key{"checkout", "prices", "with-tax|without-tax", "with-tax", "", {}, "with-tax or without-tax",
        "Whether prices include the tax, or the checkout adds it.", &set_shop_text<&shop::Settings::prices>},
    Key{"checkout", "withdrawal", "yes|no", "yes", "", {}, "yes or no",
        "Whether pages and mails offer customers to withdraw from an order.",
        SetText{[](Config& c, const std::string& v) { c.settings.withdrawal = says_yes(v); }}},
    Key{"checkout", "url", "URL", "", "", {}, "https://HOST or http://HOST without ? and #, e.g. https://books.example",
        "The shop's address for customers, for links in mails and the way back from Stripe.", &set_shop_url},
    // A session at Stripe lives for 24 hours at most.
    Key{"checkout", "hold-seconds", "S", "1800", "s", {1, 82'800}, "",
        "How long copies are reserved while a customer pays at Stripe.", &set_checkout_time<&Checkout::hold, base::seconds>},
    shop_number<&shop::Settings::unpaid_days>("unpaid-days", "DAYS", "days",
        "An open order that is not paid after this time is cancelled."),
    Key{"checkout", "seller", "LINE", "", "", {}, "",
        "The seller's name and address for pages, mails and receipts. May be repeated.", &set_shop_lines<&shop::Settings::seller>},
    Key{"checkout", "tax-number", "TEXT", "", "", {}, "", "The seller's tax number for receipts.",
        &set_shop_text<&shop::Settings::tax_number>},
    Key{"checkout", "invoices", "on-request|always", "on-request", "", {}, "on-request or always",
        "Whether the staff issues invoices, or every order gets one when it is placed.", &set_shop_text<&shop::Settings::invoices>},
    Key{"checkout", "bank-details", "LINE", "", "", {}, "",
        "Where customers who pay later transfer the money. May be repeated.", &set_shop_lines<&shop::Settings::bank_details>},
    Key{"checkout", "pickup", "LINE", "", "", {}, "",
        "Where and when customers collect their books. May be repeated.", &set_shop_lines<&shop::Settings::pickup>},
    Key{"checkout", "terms-url", "URL", "", "", {}, link_allowed,
        "The shop's terms; the checkout links to them.", &set_shop_text<&shop::Settings::terms_url>},
    Key{"checkout", "privacy-url", "URL", "", "", {}, link_allowed,
        "The shop's privacy notice; the checkout links to it.", &set_shop_text<&shop::Settings::privacy_url>},
    Key{"checkout", "keep-customers-days", "DAYS", "730", "days", {0, 36'500}, "",
        "Name, e-mail and address are erased this long after the order's last change, unless it is open or has a balance. 0: never.",
        &set_checkout_time<&Checkout::keep_customers, std::chrono::days>},
    Key{"checkout", "erase-within-seconds", "S", "86400", "s", {1, 2'592'000}, "",
        "Erased personal data has left the files of every running replica after this time.",
        &set_checkout_time<&Checkout::erase_within, base::seconds>},
    shop_number<&shop::Settings::copies_max>("copies-max", "N", "",
        "Copies in one checkout of a customer. 0: no limit."),
    shop_number<&shop::Settings::open_per_client_max>("open-per-client-max", "N", "",
        "Checkouts of one client that wait for a payment at Stripe; beyond it 429. 0: no limit."),
    shop_number<&shop::Settings::open_max>("open-max", "N", "",
        "The same for all clients together."),
    shop_number<&shop::Settings::unpaid_per_client_max>("unpaid-per-client-max", "N", "",
        "Open, unpaid orders of one client; beyond it 429. 0: no limit."),
    shop_number<&shop::Settings::unpaid_max>("unpaid-max", "N", "",
        "The same for all clients together."),
    shop_number<&shop::Settings::mails_per_address_max>("mails-per-address-max", "N", "",
        "Checkouts with one e-mail address in a day; beyond it 429. 0: no limit."),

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
        &set_mail_user},
    Key{"mail", "password-file", "FILE", "", "", {}, "", "A file that holds the password of that user.",
        SetText{[](Config& c, const std::string& v) { c.mail.password_file = v; }}},
    Key{"mail", "ca-file", "FILE", "", "", {}, "",
        "The authority of the mail server's certificate. Without it: those of the system.",
        SetText{[](Config& c, const std::string& v) { c.mail.ca_file = v; }}},
    Key{"mail", "from", "ADDRESS", "", "", {}, mailbox_allowed, "The sender of all mails.",
        &set_mail_address<&MailSettings::from>},
    Key{"mail", "staff", "ADDRESS", "", "", {}, mailbox_allowed, "Gets a note of each new order.",
        &set_staff},
    Key{"mail", "alerts", "ADDRESS", "", "", {}, "none, or an address such as owner@example.org",
        "Gets a mail when something is wrong with the shop, and when all is well again. Without it, staff does. none: nobody.",
        &set_alerts},
    Key{"mail", "greeting", "NAME", "", "", {}, "a host name such as shop-1.books.example, or an address such as [192.0.2.1]",
        "The name in EHLO. Without it: the domain of from, or this host's address if the server refuses that.",
        &set_mail_greeting},
    Key{"mail", "login", "MECHANISM", "", "", {}, "plain, login, cram-md5, digest-md5 or ntlm",
        "The only mechanism for the login. Without it the shop chooses among those that the server offers.",
        &set_mail_login},

    Key{"webhook", "endpoint", "LINE", "", "", {}, "URL SECRET-FILE, e.g. https://erp.example/hook /etc/bookstored/erp-secret",
        "URL SECRET-FILE: gets each entry of the journal, signed as Standard Webhooks specifies. May be repeated.",
        &set_webhooks},

    Key{"book-data", "url", "URL", "", "", {}, link_allowed,
        "Where the staff's look-ups find the details of an ISBN: https://openlibrary.org, or a server that answers like it. "
        "Without it the shop asks nobody.", &set_book_data_url<&Config::book_data_url>},
    Key{"book-data", "covers-url", "URL", "", "", {}, link_allowed,
        "Where look-ups find covers, such as https://covers.openlibrary.org. Without it they copy none.",
        &set_book_data_url<&Config::covers_url>},

    Key{"monitor", "ping-url", "URL", "", "", {}, "https://HOST/PATH or http://HOST/PATH, e.g. https://monitor.example/ping/TOKEN",
        "The shop fetches this address about once a minute while it can sell. An outside service raises the alarm when the "
        "calls stop.", &set_ping_url},
};
// clang-format on

void require_key(bool given, const std::string& option, const std::string& needed_by) {
    if (!given) throw ConfigError(option + ": not given, but " + needed_by + " needs it");
}

/// "checkout.delivery" for the member "deliveries".
std::string key_of_member(std::string name) {
    if (name == "payments") name = "payment";
    if (name == "deliveries") name = "delivery";
    if (name == "taxes") name = "tax";
    std::ranges::replace(name, '_', '-');
    return (name == "name" || name == "locale" || name == "time-zone" ? "shop." : "checkout.") + name;
}

/// The file has the rules of the back office. What earlier releases accepted in it gets only a warning.
void check_shop_settings(Config& config, const AsWritten& as_written) {
    for (const shop::FieldError& error : shop::check_settings(config.settings)) {
        const std::string option = key_of_member(error.path.substr(0, error.path.find('.')));
        const auto key = std::ranges::find(all_keys(), option, &Key::option);
        const bool has_key = key != all_keys().end();
        const std::string where = (has_key ? as_written(option) : "[checkout]") + ": ";
        const std::string detail = spelled_out(error.detail, Spell::invisible);
        const bool has_form = has_key && !key->allowed.empty();
        const bool is_free_text = !has_form || error.path.ends_with("name") || error.path.ends_with("class");
        if (error.code == "locale" || error.code == "too-large" ||
            (error.code == "characters" && is_free_text))
            config.warnings.push_back(where + detail);
        else if (has_form && option != "checkout.delivery" && option != "checkout.tax")
            throw ConfigError(where + "allowed is " + key->what_is_allowed());
        else
            throw ConfigError(where + detail);
    }
}

void check_checkout_keys(Config& config, const AsWritten& as_written) {
    const CheckoutSettings& checkout = config.checkout;
    const shop::Settings& settings = config.settings;
    if (settings.has_checkout() && settings.deliveries.empty())
        throw ConfigError(
            "checkout.delivery: not given, but a checkout needs one, e.g. \"delivery = pickup 0\"");
    check_shop_settings(config, as_written);
    if (settings.has_checkout() && checkout.sell_without_payment)
        throw ConfigError(as_written("checkout.sell-without-payment") +
                          ": not allowed with checkout.payment; remove one of them");

    const bool has_key = !config.stripe.secret_key_file.empty();
    const bool has_secret = !config.stripe.webhook_secret_file.empty();
    const bool offers_stripe = settings.offers(shop::payment_method::stripe);
    if (offers_stripe) require_key(!checkout.url.empty(), "checkout.url", "the payment stripe");
    if (offers_stripe || has_key || has_secret) {
        require_key(has_key, "stripe.secret-key-file", "the payment stripe");
        require_key(has_secret, "stripe.webhook-secret-file", "the payment stripe");
    }

    const MailSettings& mail = config.mail;
    if (!mail.server.empty()) require_key(!mail.from.empty(), "mail.from", "mail.server");
    if (!mail.staff.empty()) require_key(!mail.server.empty(), "mail.server", "mail.staff");
    if (!mail.alerts.empty()) require_key(!mail.server.empty(), "mail.server", "mail.alerts");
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

std::vector<std::string> overridden_keys(const Config& config) {
    std::vector<std::string> members = record::differences(config.settings, Config().settings);
    std::ranges::transform(members, members.begin(), key_of_member);
    return members;
}

/// An empty name gets a warning (config.cpp).
void set_shop_name(Config& config, const std::string& text) {
    if (const std::string name = printable_text(text); !name.empty()) config.settings.name = name;
}

void set_time_zone(Config& config, const std::string& text) {
    config.settings.time_zone = printable_text(text);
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
