#include <bookstore/services/outside/notifications.hpp>

#include <catch2/catch.hpp>

namespace bookstore::outside::notifications_test {
namespace {

TEST_CASE("a mail is given up only when its recipient is the cause", "[outside][mail]") {
    const auto at_recipient = [](const std::string& line) {
        return result_of_mail({.status = std::stoi(line), .body = line});
    };
    CHECK(result_of_mail({.status = 250}) == MailResult::sent);
    for (const int status : {0, 421, 535, 550, 554})
        CHECK(result_of_mail({.status = status}) == MailResult::failed);
    for (const char* line :
         {"550 5.1.1 no such user", "552-5.2.2 full", "556 5.1.10 no MX", "550 Unknown user",
          "550 5.4.1 Recipient address rejected: Access denied", "550 Unrouteable address",
          "552 5.2.2 over quota", "556-domain does not accept mail\r\n556 invalid DNS MX",
          "550 5.1.1 <sender@mail.example>: unknown in relay recipient table"})
        CHECK(at_recipient(line) == MailResult::refused);
    for (const char* line :
         {"554 5.7.1 Relay access denied", "550 5.1.8 bad sender", "550 Relay not permitted",
          "530 Authentication required", "421 closing",
          "550 5.1.0 <shop@books.example>: Sender address rejected: User unknown", "550 5.1.0 rejected",
          "550-Sender verify failed\r\n550 mailbox unavailable", "504 5.5.2 <vm>: Helo command rejected"})
        CHECK(at_recipient(line) == MailResult::failed);
    for (const char* line : {"450 4.1.2 Domain not found", "452 4.2.2 over quota", "450 4.2.0 Greylisted"})
        CHECK(at_recipient(line) == MailResult::deferred);
    for (const char* line :
         {"550", "450", "451 local error", "550 mailbox unavailable", "550 5.4.5 Daily quota",
          "550 5.2.1 too many mails", "450 4.7.1 <greylist@mail.example>: Recipient address rejected"})
        CHECK(at_recipient(line) == MailResult::failed);
    CHECK(result_of_mail({.status = 554, .has_message = true}) == MailResult::failed);
    CHECK(result_of_mail({.status = 451, .has_message = true}) == MailResult::failed);
}

TEST_CASE("a webhook has the entry, without its key", "[outside][webhook]") {
    shop::Entry entry;
    entry.number = shop::EntryNumber{41};
    entry.at = base::WallTime{1'769'902'200'000};
    entry.type = shop::entry_type::order_placed;
    entry.order = shop::OrderNumber{12};
    entry.key = "a key";
    cluster::WebhookEndpoint endpoint{.url = "http://127.0.0.1:1/hook", .secret = "whsec_c2VjcmV0IQ=="};
    const HttpCall call = make_webhook(endpoint, entry, base::WallTime{1'769'902'260'999});
    CHECK(call.body == R"({"type":"order.placed","timestamp":"2026-01-31T23:30:00.000Z","data":{"number":41,)"
                       R"("at":"2026-01-31T23:30:00.000Z","type":"order.placed","order":12,"stock":[]}})");
    CHECK(http::find_header(call.headers, "webhook-id") == "entry_41");
    CHECK(http::find_header(call.headers, "webhook-timestamp") == "1769902260");
    // printf %s "entry_41.1769902260.$body" | openssl dgst -sha256 -hmac 'secret!' -binary | base64
    CHECK(http::find_header(call.headers, "webhook-signature") ==
          "v1,vcxzVOCGD7djhlkG7XQaFoZS/5jr5GONKNtW5blclLA=");
    for (const char* wrong : {"c2VjcmV0IQ==", "whsec_", "whsec_no base64!"}) {
        endpoint.secret = wrong;
        CHECK_THROWS_AS(make_webhook(endpoint, entry, {}), std::invalid_argument);
    }
}

TEST_CASE("an endpoint's name has nothing secret of its URL", "[outside][webhook]") {
    const std::string name = name_of({"https://user:secret@hooks.example:8443/secret?secret@"});
    CHECK_THAT(name, Catch::Matches("webhook hooks.example:8443 [0-9a-f]{8}"));
    CHECK(name != name_of({"https://hooks.example:8443/other"}));
    CHECK(name_of({"https://" + std::string(250, 'h')}).size() <= 100);
}

} // namespace
} // namespace bookstore::outside::notifications_test
