#include <sstream>

#include <catch2/catch.hpp>

#include "unit/cluster/config_fixture.hpp"

namespace bookstore::cluster::checkout_keys_test {
namespace {

using Strings = std::vector<std::string>;

const std::string with_pickup = "[checkout]\npayment = later\ndelivery = pickup 0\n";

Config shop_with(const std::string& text, const Strings& environment = {}, std::ostream* printed = nullptr) {
    const TemporaryFile file(one_host + text);
    return read({"--check-config", "--config=" + file.name()}, environment, printed);
}

std::string repeated_line(const std::string& begin, const std::string& end, int count) {
    std::string text;
    for (int i = 0; i < count; ++i)
        text.append(begin).append(std::to_string(i)).append(end).append("\n");
    return text;
}

struct SecretFiles {
    TemporaryFile key{"sk_test_stand_in\n"}, events{"whsec_stand_in"}, password{"p#ss: \"word\"\r\n"},
        hook{"whsec_c2VjcmV0\n"};

    std::string sections() const {
        return "[stripe]\nsecret-key-file = " + key.name() + "\nwebhook-secret-file = " + events.name() +
               "\n[mail]\nserver = smtp://127.0.0.1:587  # STARTTLS\nfrom = shop@books.example\nuser = shop\n"
               "password-file = " +
               password.name() + "\n[webhook]\nendpoint = http://127.0.0.1:9/hook?a=1,2  " + hook.name() +
               "\n";
    }
};

TEST_CASE("the defaults of the checkout's keys are those of its settings", "[cluster][config]") {
    const Config config = shop_with("");
    const CheckoutSettings &read = config.checkout, initial;
    CHECK_FALSE(config.settings.has_checkout());
    CHECK(config.stripe.api_url == StripeSettings().api_url);
    CHECK(config.client_header.empty());
    using S = CheckoutSettings;
    for (const auto time : {&S::hold, &S::keep_customers, &S::erase_within})
        CHECK(read.*time == initial.*time);
    CHECK(config.settings == Config().settings);
    CHECK(overridden_keys(config).empty());
}

TEST_CASE("a whole checkout is read, and printed without its secrets", "[cluster][config]") {
    const SecretFiles secrets;
    std::ostringstream printed;
    const Config config = shop_with("[checkout]\n"
                                    "payment  = later, stripe   # both\n"
                                    "delivery = pickup 0        # NAME PRICE [COUNTRY...]\n"
                                    "delivery = post 3.90 DE at\n"
                                    "delivery = post 12 FR\n"
                                    "tax      = books 7\n"
                                    "tax      = books 5.12500000000000000000000 FR\n"
                                    "url      = https://books.example/\n"
                                    "seller   = Pygmy, Ltd.\n"
                                    "seller   = \"Unit #2\"\n"
                                    "[shop]\ncurrency = EUR\ntime-zone = Europe/Berlin\n" +
                                        secrets.sections(),
                                    {"BOOKSTORED_CHECKOUT_PICKUP=Mon, Tue\n9 to 18"}, &printed);
    const shop::Settings& settings = config.settings;
    CHECK(settings.payments == Strings{"later", "stripe"});
    REQUIRE(settings.deliveries.size() == 3);
    CHECK(settings.deliveries[1].price == 390);
    CHECK(settings.deliveries[1].countries == Strings{"DE", "AT"});
    CHECK(settings.deliveries[2].price == 1'200);
    CHECK(settings.taxes.at(0).rate == "7");
    CHECK(settings.taxes.at(1).rate == "5.125");
    CHECK(config.checkout.url == "https://books.example");
    CHECK(settings.seller == Strings{"Pygmy, Ltd.", "Unit #2"});
    CHECK(settings.pickup == Strings{"Mon, Tue", "9 to 18"});
    CHECK(config.settings.time_zone == "Europe/Berlin");
    CHECK(config.stripe.secret_key == "sk_test_stand_in");
    CHECK(config.stripe.webhook_secret == "whsec_stand_in");
    CHECK(config.mail.password == "p#ss: \"word\"");
    CHECK(config.webhooks.at(0).url == "http://127.0.0.1:9/hook?a=1,2");
    CHECK(config.webhooks.at(0).secret == "whsec_c2VjcmV0");
    for (const char* secret : {"sk_test", "whsec_", "p#ss"})
        CHECK_THAT(printed.str(), !Catch::Contains(secret));

    const TemporaryFile again(printed.str());
    CHECK(read({"--check-config", "--config=" + again.name()}).settings.seller == settings.seller);
    const Config for_audit = read_for_client(again.name());
    CHECK(for_audit.stripe.secret_key_file == secrets.key.name());
    CHECK(for_audit.checkout.url == config.checkout.url);
}

TEST_CASE("a wrong key of the checkout says what is allowed", "[cluster][config]") {
    const std::vector<std::pair<std::string, std::string>> mistakes{
        {"payment = cash", "allowed is later, stripe, or both"},
        {"payment = later", "allowed is later, stripe, or both"},
        {"payment = stripe", "checkout.url: not given, but the payment stripe needs it"},
        {"payment = stripe\nurl = https://b.example", "stripe.secret-key-file: not given"},
        {"[stripe]\nsecret-key-file = k", "stripe.webhook-secret-file: not given"},
        {"delivery = post", "allowed is NAME PRICE [COUNTRY...]"},
        {"delivery = post 3,90", "with a decimal point"},
        {"delivery = post 3,90 DE", "'DE' is not a price"},
        {"delivery = post -1 DE", "'-1' is not a price"},
        {"delivery = post 10000000.01 DE", "is not a price"},
        {"delivery = post 3.90 JP\n[shop]\ncurrency = JPY", "an amount in JPY with at most 0 decimals"},
        {"delivery = post 3.90 UK", "deliveries.1.countries has UK; allowed are"},
        {"delivery = post 1 DE\ndelivery = post 2 AT DE", "deliveries.2.countries has DE a second time"},
        {"delivery = pickup 1 DE", "in all lines with this name, or in none"},
        {"delivery = " + std::string(51, 'x') + " 1", "not be longer than 50 bytes"},
        {repeated_line("delivery = d", " 1", 100), "at most 100 elements"},
        {"tax = books 7%", "tax = books 7%: taxes.0.rate must be from 0 to 100"},
        {"tax = books 7.0001", "at most 3 decimals"},
        {"tax = books 100.001", "from 0 to 100"},
        {"tax = books 7 DE", "no rate of books for collections; add a line without countries"},
        {"delivery = post 1 AT\ntax = books 7\ntax = maps 19 DE", "no rate of maps"},
        {"url = books.example", "allowed is https://HOST"},
        {"url = https://books.example/?a", "without ? and #"},
        {"terms-url = javascript:alert(1)", "begins with https:// or http://"},
        {"terms-url = javascript:\u0092", "begins with https:// or http://"},
        {"invoices = never", "allowed is on-request or always"},
        {"unpaid-days = 366", "from 1 to 365"},
        {"open-max = 1000001", "from 0 to 1000000"},
        {"hold-seconds = 0", "from 1 to 82800"},
        {"hold-seconds = 82801", "from 1 to 82800"},
        {"seller = a\x1b", "without control characters"},
        {"seller = " + std::string(501, 'x'), "not be longer than 500 bytes"},
        {repeated_line("seller = ", "", 21), "at most 20 elements"},
        {"[stripe]\napi-url = http://stripe.example", "http:// with a loopback address"},
        {"[stripe]\napi-url = http://127.0.0.1.example", "http:// with a loopback address"},
        {"[shop]\ntime-zone = Europe/Bonn", "a name of the tz database"},
        {"[shop]\ntime-zone = Europe/../UTC", "a name of the tz database"},
        {"[shop]\ntime-zone = right/UTC", "a name of the tz database"},
        {"[shop]\ntime-zone = America/Argentina", "a name of the tz database"},
        {"[shop]\ntime-zone = PST", "a name of the tz database"},
        {"[frontend]\nclient-header = X-Real-IP:", "the name of a header"},
        {"[frontend]\nclient-header = Forwarded", "the name of a header"},
        {"[mail]\nserver = 127.0.0.1:25", "allowed is smtp://HOST"},
        {"[mail]\nserver = smtp://a:b@127.0.0.1", "without a user and a password"},
        {"[mail]\nserver = smtp://127.0.0.1", "mail.from: not given"},
        {"[mail]\nfrom = Shop <a@b.example>", "one address without a name"},
        {"[mail]\nstaff = a@b.example", "mail.server: not given"},
        {"[mail]\ngreeting = two words", "allowed is a host name"},
        {"[mail]\ngreeting = " + std::string(256, 'a'), "allowed is a host name"},
        {"[mail]\nlogin = oauth", "allowed is plain, login"},
        {"[mail]\nuser = shop", "mail.password-file: not given"},
        {"[mail]\nca-file = /nonexistent", "there is no such file"},
        {"[webhook]\nendpoint = http://127.0.0.1/", "allowed is URL SECRET-FILE"},
        {"[webhook]\nendpoint = file:///a f", "allowed is URL SECRET-FILE"},
        {"[webhook]\nendpoint = http://[::1]/ f\nendpoint = http://[::1]/ g", "given twice"},
        {"[webhook]\n" + repeated_line("endpoint = http://[::1]/", " f", 11), "at most 10 lines"}};
    for (const auto& [lines, reason] : mistakes) {
        INFO(lines);
        CHECK_THROWS_WITH(shop_with(with_pickup + lines + "\n"), Catch::Contains(reason));
    }
    CHECK_THROWS_WITH(shop_with("[checkout]\npayment = later\n"),
                      Catch::StartsWith("checkout.delivery: not"));
    CHECK_THROWS_WITH(shop_with("[checkout]\npayment = later\ndelivery = post 1 DE AT\ntax = books 7 DE\n"),
                      Catch::Contains("no rate of books for AT"));
    for (const std::string host : {"127.0.0.1:3290", "[::1]:3290", "localhost"})
        CHECK(shop_with("[stripe]\napi-url = http://" + host + "/\n").stripe.api_url == "http://" + host);
}

TEST_CASE("the file takes groups of countries, as the back office does", "[cluster][config]") {
    const Config config =
        shop_with(with_pickup + "delivery = post 5 eu\ndelivery = post 9 *\ntax = books 7.50\n");
    CHECK(config.settings.find_delivery("post", "FR")->price == 500);
    CHECK(config.settings.find_delivery("post", "JP")->price == 900);
    CHECK(config.settings.taxes.at(0).rate == "7.5");
    CHECK(config.warnings.empty());
    CHECK(overridden_keys(config) == Strings{"checkout.payment", "checkout.delivery", "checkout.tax"});
}

TEST_CASE("what only the back office refuses gets a warning in the file", "[cluster][config]") {
    const std::string quotes = "'" + std::string(490, '"') + "'"; // twice as long in JSON
    const auto [lines, warning] = GENERATE_COPY(table<std::string, std::string>({
        {"[shop]\nlocale = english\n", "shop.locale = english: locale must be a language tag"},
        {"seller = a\u0092b\n", "seller must not contain control characters"},
        {repeated_line("seller = ", quotes, 20) + repeated_line("pickup = ", quotes, 20) +
             repeated_line("bank-details = ", quotes, 20),
         "[checkout]: the settings must not exceed"},
    }));
    const Config config = shop_with(with_pickup + lines);
    REQUIRE(config.warnings.size() == 1);
    CHECK_THAT(config.warnings[0], Catch::Contains(warning));
    CHECK(overridden_keys(config).size() > 2);
    CHECK_THROWS_WITH(shop_with(with_pickup + "tax = books 7 DE\n" + lines),
                      Catch::Contains("no rate of books"));
}

TEST_CASE("a wrong secret is refused, and not quoted", "[cluster][config]") {
    const SecretFiles secrets;
    using File = TemporaryFile SecretFiles::*;
    const auto [file, content, reason] = GENERATE(table<File, std::string, std::string>({
        {&SecretFiles::key, "pk_test_private", "begins with sk_ or rk_"},
        {&SecretFiles::key, "sk_test_private\nsk_live_private", "allowed is one line"},
        {&SecretFiles::events, "sk_test_private", "begins with whsec_"},
        {&SecretFiles::password, "\n", "allowed is one line"},
        {&SecretFiles::password, "private" + std::string(506, 'x'), "allowed are 512 bytes"},
        {&SecretFiles::hook, "private0", "whsec_ and base64"},
        {&SecretFiles::hook, "whsec_private", "whsec_ and base64"},
        {&SecretFiles::hook, "whsec_private_", "whsec_ and base64"},
    }));
    std::ofstream((secrets.*file).name()) << content;
    CHECK_THROWS_WITH(shop_with(secrets.sections()), Catch::Contains(reason) && !Catch::Contains("private"));
}

TEST_CASE("a reload does not pretend to apply a new key or secret of the checkout", "[cluster][config]") {
    const SecretFiles secrets;
    const TemporaryFile file(one_host + secrets.sections() + with_pickup);
    const std::string option = "--config=" + file.name();
    const std::vector<const char*> arguments{"bookstored", "--instance=order-0", option.c_str()};
    ConfigReader reader;
    const Config running = reader.read(static_cast<int>(arguments.size()), arguments.data(), {});
    CHECK(reader.reread(running).settings.has_checkout());
    std::ofstream(secrets.key.name()) << "sk_test_other";
    CHECK_THROWS_WITH(reader.reread(running),
                      "stripe.secret-key-file: the secret has changed; restart to change it");
    std::ofstream(file.name(), std::ios::app) << "tax = books 7\n";
    CHECK_THROWS_WITH(reader.reread(running), Catch::StartsWith("checkout.tax = books 7: it was"));
    std::ofstream(file.name()) << one_host << secrets.sections() << with_pickup
                               << "[webhook]\nendpoint = http://127.0.0.1:1/token " << secrets.hook.name()
                               << "\n";
    CHECK_THROWS_WITH(reader.reread(running), "webhook.endpoint has changed; restart to change it");
}

} // namespace
} // namespace bookstore::cluster::checkout_keys_test
