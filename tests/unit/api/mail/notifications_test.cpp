/// \file
/// The mails and webhooks that orders cause.
#include <catch2/catch.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::notifications_test {

const std::string without_mail = pay_later + "bank-details = IBAN DE00 0000\n[shop]\nlocale = de-DE\n";
const std::string with_mail = without_mail + R"(
[mail]
server = smtp://127.0.0.1:2525
from = shop@books.example
staff = orders@books.example)";

void order_for(Shop& shop, const char* email) {
    check_out(shop, cart("{}", email)).expect(201);
}

/// The stuck work of all replicas.
std::string stuck(Shop& shop) {
    const Json replicas = shop.peer.get("/v1/status").json("/replicas");
    std::string texts;
    for (const Json& replica : replicas.as_array())
        if (const Json* work = replica.as_object().if_contains("stuck"))
            for (const Json& text : work->as_array())
                texts += text.as_string();
    return texts;
}

TEST_CASE("only the confirmation has the terms and the withdrawal notice", "[api][mail]") {
    Shop shop({.settings = with_mail});
    const auto save = [&](const std::string& name, const char* title, const char* markdown) {
        shop.staff.send("PUT", "/v1/pages/" + name, filled(R"({"title": $, "markdown": $})", title, markdown))
            .expect(200);
    };
    save("about", "Über uns", "Not in mails");
    save("withdrawal", "Widerruf", "An:\n<shop@books.example>\n\n<p>{{order}}</p>");
    save("terms", "AGB",
         "# § 1\n3. **Preise** &amp; <b>\n   - in Euro\n4. "
         "[Daten](?page=privacy)\n\n[Amt](https://amt.example)");
    const std::string key = check_out(shop).text("/key");
    shop.staff.post("/v1/orders/1/shipment").expect(200);
    shop.run_until([&] { return shop.outside.mails_to("reader@mail.example").size() == 2; });
    const auto mails = shop.outside.mails_to("reader@mail.example");
    CHECK_THAT(
        mails[0].text,
        Catch::Contains("widerrufen, öffnen Sie diese Seite:\nhttps://books.example/#/order/1/" + key + R"(

=== Widerruf ===

An:
shop@books.example

<p>{{order}}</p>

=== AGB ===

§ 1

3. Preise & <b>
   - in Euro
4. Daten <https://books.example/?page=privacy>

Amt <https://amt.example>

-- )"));
    CHECK_THAT(mails[1].text, !Catch::Contains("AGB") && !Catch::Contains("widerrufen"));
}

TEST_CASE("customers and the staff get their mails", "[api][mail]") {
    Shop shop(
        {.settings = with_mail, .books = "id,title,topic,price,stock\n1,Die Verwandlung,novels,9.99,100"});
    shop.outside.mail_server = [](const std::string& to) {
        return to.starts_with("nobody@") ? outside::Reply{550, "550 5.1.1 no such user"}
                                         : outside::Reply{250};
    };
    const std::string key = check_out(shop, cart(copies_of(1, 2))).text("/key");
    shop.staff.post("/v1/orders", copies_of(1)).expect(201);
    shop.staff.post("/v1/orders/1/payment").expect(200);
    shop.staff.post("/v1/orders/1/shipment", R"({"tracking": "JJD01"})").expect(200);
    shop.staff.new_key().post("/v1/orders/1/returns", copies_of(1, 1, R"({"refund": 999})")).expect(201);
    order_for(shop, "nobody@mail.example");
    order_for(shop, "other@mail.example");
    shop.staff.post("/v1/orders/4/cancellation").expect(200);
    shop.settle();

    const auto mails = shop.outside.mails_to("reader@mail.example");
    REQUIRE(mails.size() == 3);
    for (const char* text :
         {"2 × Die Verwandlung", "Summe: 23,88\u00a0€", "1,56\u00a0€", "IBAN", "50667 Köln"})
        CHECK_THAT(mails[0].text, Catch::Contains(text));
    CHECK_THAT(mails[0].text, Catch::Contains("\nhttps://books.example/#/order/1/" + key + "\n"));
    CHECK_THAT(mails[1].text, Catch::Contains("JJD01"));
    CHECK_THAT(mails[2].text, Catch::Contains("Wir erstatten Ihnen 9,99\u00a0€"));
    CHECK_THAT(shop.outside.mails_to("other@mail.example").at(1).subject, Catch::Contains("storniert"));
    const auto notes = shop.outside.mails_to("orders@books.example");
    REQUIRE(notes.size() == 3);
    for (std::size_t i = 0; i < 3; ++i)
        CHECK(notes[i].id != notes[(i + 1) % 3].id);
}

TEST_CASE("the staff mails a confirmation again, once for each key", "[api][mail]") {
    Shop shop({.orders = 3, .settings = with_mail});
    shop.staff.patch("/v1/settings", R"({"name": "Tide & Co.", "email": "help@books.example"})").expect(200);
    const std::string key = check_out(shop, cart(R"({"delivery": "pickup"})")).text("/key");
    shop.staff.post("/v1/orders/1/ready").expect(200);
    for (int n = 0; n < 2; ++n) {
        shop.run_for(base::seconds(2));
        shop.staff.key("again").post("/v1/orders/1/confirmation").expect(202);
    }
    shop.run_for(base::seconds(2));
    const auto mails = shop.outside.mails_to("reader@mail.example");
    REQUIRE(mails.size() == 3);
    CHECK_THAT(mails[0].message, Catch::StartsWith("From: \"Tide & Co.\"\r\n") &&
                                     Catch::Contains("\r\nReply-To: help@books.example\r\n"));
    CHECK_THAT(mails[0].text, Catch::Contains("sobald") && !Catch::Contains("bei uns abholen"));
    CHECK_THAT(mails[2].text, Catch::Contains("/#/order/1/" + key) && Catch::Contains("bei uns abholen"));
    CHECK(mails[2].id != mails[0].id);

    shop.staff.key("again").remove("/v1/mails?order=1").expect(422);
    shop.staff.post("/v1/orders/2/confirmation").expect(404);
    shop.configure(without_mail);
    shop.restart_all();
    shop.staff.post("/v1/orders/1/confirmation").expect(409, R"({"type": "urn:bookstored:no-mail"})");
    shop.staff.remove("/v1/orders/1/customer?confirm=open-order").expect(204);
    shop.staff.post("/v1/orders/1/confirmation").expect(409, R"({"type": "urn:bookstored:no-email"})");
}

TEST_CASE("a sale at the counter sends no mail", "[api][mail]") {
    Shop shop({.settings = with_mail});
    CHECK_THAT(shop.staff.post("/v1/checkouts", copies_of(1)).expect(400).text("/detail"),
               Catch::EndsWith("one of pickup, post"));
    shop.staff.post("/v1/checkouts", copies_of(1, 1, R"({"delivery": "pickup"})")).expect(201);
    shop.staff.post("/v1/orders/1/payment", R"({"method": "cash"})").expect(200);
    shop.staff.post("/v1/orders/1/shipment").expect(200);
    order_for(shop, "later@mail.example");
    shop.run_until([&] { return !shop.outside.mails_to("later@mail.example").empty(); });
    CHECK(shop.outside.mails.size() == 2);
}

TEST_CASE("a new leader repeats an unconfirmed mail unchanged, and sends later ones", "[api][mail]") {
    Shop shop({.orders = 3, .settings = with_mail});
    shop.outside.mail_server = [&](const std::string& to) {
        const bool confirms = to != "slow@mail.example" || !shop.outside.mails_to(to).empty();
        return confirms ? std::optional(outside::Reply{250}) : std::nullopt;
    };
    order_for(shop, "slow@mail.example");
    shop.settle();
    REQUIRE(shop.outside.mails_to("slow@mail.example").size() == 1);
    shop.kill(shop.leader("order"));
    shop.settle();
    order_for(shop, "later@mail.example");
    shop.run_until([&] { return !shop.outside.mails_to("later@mail.example").empty(); });
    const auto mails = shop.outside.mails_to("slow@mail.example");
    REQUIRE(mails.size() == 2);
    CHECK(mails[0].message == mails[1].message);
}

TEST_CASE("stuck mail is shown, and continues without earlier orders and erased customers", "[api][mail]") {
    Shop shop({.settings = without_mail});
    order_for(shop, "before@mail.example");
    shop.settle();
    const auto working = shop.outside.mail_server;
    shop.outside.mail_server = [](const std::string&) { return outside::Reply{.problem = "cannot connect"}; };
    shop.configure(with_mail);
    shop.restart("order-0");
    order_for(shop, "erased@mail.example");
    order_for(shop, "waiting@mail.example");
    shop.run_until([&] { return !stuck(shop).empty(); });
    CHECK_THAT(stuck(shop), Catch::Matches("mail is stuck .*cannot connect"));

    shop.staff.remove("/v1/orders/2/customer?confirm=open-order").expect(204);
    shop.outside.mail_server = working;
    shop.run_until([&] { return stuck(shop).empty(); });
    shop.settle();
    CHECK(shop.outside.mails.size() == 3);
    CHECK(shop.outside.mails_to("orders@books.example").size() == 2);
    CHECK(shop.outside.mails_to("waiting@mail.example").size() == 1);
}

/// From now on the server gives `line` to the recipients that begin with `prefix`, and takes the others.
void answer_with(Shop& shop, const std::string& prefix, const std::string& line) {
    shop.outside.mail_server = [=](const std::string& to) {
        return to.starts_with(prefix) ? outside::Reply{std::stoi(line), line} : outside::Reply{250};
    };
}

TEST_CASE("one recipient delays no other, and its order shows the failure to the staff", "[api][mail]") {
    const auto [line, status] =
        GENERATE(table<std::string, std::string>({{"556 typo@mail.example: no MX", "failed"},
                                                  {"451 local error", "waiting"},
                                                  {"554 5.7.1 blocked", "waiting"}}));
    Shop shop({.settings = with_mail});
    answer_with(shop, "typo@", line);
    const std::string key = check_out(shop, cart("{}", "typo@mail.example")).text("/key");
    order_for(shop, "other@mail.example");
    shop.run_for(base::seconds(1));
    CHECK(shop.outside.mails_to("other@mail.example").size() == 1);
    const Answer order = shop.staff.get("/v1/orders/1");
    CHECK(order.text("/unsent_mails/0/status") == status);
    CHECK_THAT(order.text("/unsent_mails/0/reason"),
               Catch::Contains(line.substr(0, 3)) && !Catch::Contains("typo"));
    CHECK(shop.staff.get("/v1/orders?flagged=true").json("/orders").as_array().size() == 1);
    CHECK_FALSE(
        shop.guest.key(key).get("/v1/orders/1").expect(200).json("").as_object().contains("unsent_mails"));

    shop.staff.patch("/v1/orders/1/customer", R"({"email": "right@mail.example"})").expect(200);
    shop.staff.post("/v1/mails/retry?order=1").expect(200);
    shop.run_for(base::seconds(5));
    CHECK(shop.outside.mails_to("right@mail.example").size() == 1);
    shop.staff.get("/v1/mails")
        .expect(200,
                status == "failed" ? R"({"total": 0})" : R"({"mails": [{"about": "customer.changed"}]})");
}

TEST_CASE("a mail that a filter refuses waits, and is no outage while others leave", "[api][mail]") {
    Shop shop({.settings = with_mail});
    answer_with(shop, "blocked@", "554 5.7.1 blocked");
    order_for(shop, "blocked@mail.example");
    shop.run_for(base::seconds(2));
    order_for(shop, "customer@any.Invalid");
    shop.skip(std::chrono::minutes(16));
    shop.run_for(base::seconds(20));
    CHECK(shop.staff.get("/v1/orders/1").text("/unsent_mails/0/status") == "waiting");
    CHECK(stuck(shop).empty());
    CHECK(shop.outside.mails_to("customer@any.Invalid").empty());
}

TEST_CASE("mails beyond a quota wait, and share one back-off", "[api][mail][limits]") {
    const int status = GENERATE(550, 450);
    Shop shop({.settings = with_mail + "\nalerts = alerts@books.example",
               .books = "id,title,topic,price,stock\n1,Emma,novels,9.99,100"});
    int quota = 10, refusals = 0;
    shop.outside.mail_server = [&](const std::string& to) {
        if (to.starts_with("alerts@")) return outside::Reply{status}; // a frontend sends these
        if (std::ssize(shop.outside.mails) < quota) return outside::Reply{250};
        ++refusals;
        return outside::Reply{status, std::to_string(status)};
    };
    for (int order = 0; order < 20; ++order)
        order_for(shop, "reader@mail.example");
    shop.run_for(base::seconds(65));
    CHECK(refusals <= 10); // three new mails, and one after each pause
    CHECK_THAT(stuck(shop), Catch::Contains("quota"));
    shop.skip(std::chrono::hours(1));
    shop.staff.remove("/v1/mails").expect(200, R"({"total": 30})"); // none has failed

    refusals = 0;
    for (const int more : {1, 9, 10, 10}) {
        quota += more;
        shop.run_until([&] { return std::ssize(shop.outside.mails) == quota; });
        shop.run_for(base::seconds(2));
    }
    CHECK(refusals <= 7);
    CHECK(stuck(shop).empty());
    shop.staff.get("/v1/mails").expect(200, R"({"total": 0})");
}

TEST_CASE("a new mail has its turn before those that the server keeps refusing", "[api][mail]") {
    Shop shop({.settings = with_mail.substr(0, with_mail.find("staff ="))});
    answer_with(shop, "blocked@", "550");
    for (int order = 0; order < 4; ++order)
        order_for(shop, "blocked@mail.example");
    shop.run_for(base::seconds(4));
    order_for(shop, "other@mail.example");
    shop.run_for(base::seconds(5));
    CHECK(shop.outside.mails.size() == 1);
}

TEST_CASE("a refused notice to a former address is shown until it is sent or dismissed", "[api][mail]") {
    Shop shop({.settings = with_mail + "\n[checkout]\nerase-within-seconds = 20"});
    order_for(shop, "former@mail.example");
    shop.run_for(base::seconds(1));
    answer_with(shop, "former@", "550 5.1.1 no such user");
    shop.staff.patch("/v1/orders/1/customer", R"({"email": "new@mail.example"})").expect(200);
    shop.run_for(base::seconds(1));
    const char* failed = R"({"mails": [{"about": "customer.changed", "status": "failed"}]})";
    shop.staff.get("/v1/mails").expect(200, failed);

    const bool is_erased = GENERATE(false, true);
    if (is_erased) shop.run_for(base::seconds(40));
    answer_with(shop, "", "250 OK");
    shop.staff.post("/v1/mails/retry").expect(200);
    shop.run_for(base::seconds(1));
    shop.staff.get("/v1/mails").expect(200, is_erased ? failed : R"({"total": 0})");
    CHECK(shop.outside.mails_to("former@mail.example").size() == (is_erased ? 1 : 2));
}

TEST_CASE("wrong clocks drop no mail", "[api][mail][time]") {
    Shop shop({.settings = with_mail});
    answer_with(shop, "grey@", "451 try later");
    order_for(shop, "grey@mail.example");
    shop.set_clock("order-0", std::chrono::days(30));
    if (GENERATE(false, true)) shop.set_clock("frontend-0", -std::chrono::days(30)); // no majority
    shop.restart_all();
    shop.run_for(base::seconds(10));
    CHECK(shop.staff.get("/v1/orders/1").text("/unsent_mails/0/status") == "waiting");
    shop.set_clock("frontend-0", {});
    answer_with(shop, "", "250 OK");
    shop.run_until([&] { return shop.outside.mails_to("grey@mail.example").size() == 1; });
}

TEST_CASE("deferred mails keep their pauses and their order, and outlive their leader", "[api][mail]") {
    Shop shop({.orders = 3, .settings = with_mail});
    int attempts = 0;
    shop.outside.mail_server = [&](const std::string& to) {
        if (to.starts_with("orders@")) return outside::Reply{250};
        ++attempts;
        return outside::Reply{451, "451 try later"};
    };
    order_for(shop, "grey@mail.example");
    shop.staff.post("/v1/orders/1/cancellation").expect(200);
    shop.run_for(base::seconds(20));
    CHECK(attempts == 5); // after 0, 1, 3, 7 and 15 s, less the jitter
    shop.kill(shop.leader("order"));
    answer_with(shop, "", "250 OK");
    shop.run_until([&] { return shop.outside.mails_to("grey@mail.example").size() == 2; });
    CHECK_THAT(shop.outside.mails.back().subject, Catch::Contains("storniert"));
}

TEST_CASE("the mails of a refused sender are kept and reported, also after a week", "[api][mail]") {
    Shop shop({.settings = with_mail});
    answer_with(shop, "", "550 5.1.0 <shop@books.example>: Sender address rejected: User unknown");
    order_for(shop, "one@mail.example");
    order_for(shop, "two@mail.example");
    shop.run_until([&] { return !stuck(shop).empty(); });
    CHECK_THAT(stuck(shop), Catch::Contains("550 5.1.0 to the sender"));
    shop.staff.remove("/v1/mails").expect(200, R"({"total": 4})"); // none has failed
    const bool expires = GENERATE(false, true);
    if (expires) {
        shop.skip(std::chrono::days(8));
        shop.run_until([&] { return stuck(shop).empty(); });
        CHECK(shop.staff.get("/v1/orders/2").text("/unsent_mails/1/status") == "failed");
    }
    answer_with(shop, "", "250 OK");
    if (expires) shop.staff.post("/v1/mails/retry").expect(200);
    shop.run_until([&] { return shop.outside.mails.size() == 4 && stuck(shop).empty(); });
}

TEST_CASE("the staff dismisses the mails of one order, or all", "[api][mail]") {
    Shop shop({.settings = with_mail});
    answer_with(shop, "orders@", "550 5.1.1 no such user");
    order_for(shop, "one@mail.example");
    order_for(shop, "two@mail.example");
    shop.settle();
    shop.restart_all();
    shop.guest.remove("/v1/mails").expect(401);
    for (const char* target : {"/v1/mails?order=0", "/v1/mails?order=", "/v1/mails?orders=1"})
        shop.staff.remove(target).expect(400);
    shop.staff.post("/v1/mails/retry", R"({"order": 1})").expect(400);
    shop.staff.remove("/v1/mails?order=1").expect(200);
    shop.staff.get("/v1/mails")
        .expect(200, R"({"total": 1, "mails": [{"order_number": 2, "recipient": "staff"}]})");
    shop.staff.remove("/v1/mails").expect(200, R"({"total": 0})");
}

TEST_CASE("a repeated dismissal or retry leaves later failures alone", "[api][mail]") {
    Shop shop({.settings = with_mail});
    answer_with(shop, "typo@", "550 5.1.1 no such user");
    shop.staff.key("dismiss").remove("/v1/mails").expect(200);
    shop.staff.key("retry").post("/v1/mails/retry").expect(200);
    order_for(shop, "typo@mail.example");
    shop.settle();
    shop.restart_all();
    const char* unchanged = R"({"mails": [{"status": "failed"}]})";
    shop.staff.key("dismiss").remove("/v1/mails").expect(200, unchanged);
    shop.staff.key("retry").post("/v1/mails/retry").expect(200, unchanged);
    shop.staff.key("retry").remove("/v1/mails").expect(422);
    shop.staff.key("dismiss").remove("/v1/mails?order=1").expect(422);
    shop.staff.new_key().remove("/v1/mails").expect(200, R"({"total": 0})");
}

TEST_CASE("a corrected address gets one confirmation, also while the first is being sent", "[api][mail]") {
    Shop shop({.settings = with_mail});
    shop.outside.mail_time = base::seconds(GENERATE(0, 2));
    order_for(shop, "typo@mail.example");
    shop.run_until([&] { return !shop.outside.mails_to("typo@mail.example").empty(); });
    shop.staff.post("/v1/orders/1/payment").expect(200);
    for (const char* patch :
         {R"({"email": "right@mail.example"})", R"({"email": "right@mail.example", "name": "N"})"}) {
        shop.staff.patch("/v1/orders/1/customer", patch).expect(200);
        shop.run_for(base::seconds(5));
    }
    const auto mails = shop.outside.mails_to("right@mail.example");
    REQUIRE(mails.size() == 1);
    CHECK(mails[0].id != shop.outside.mails_to("typo@mail.example").at(0).id);
    CHECK_THAT(mails[0].text, Catch::Contains("Zahlung ist bei uns eingegangen") && !Catch::Contains("IBAN"));
}

TEST_CASE("a slow server gets each mail once, and four at a time", "[api][mail][limits]") {
    Shop shop({.settings = with_mail + "\n[checkout]\nunpaid-per-client-max = 10"});
    shop.outside.mail_time = base::seconds(35);
    for (const char* email : {"a@mail.example", "b@mail.example", "c@mail.example", "d@mail.example"})
        order_for(shop, email);
    shop.run_for(base::seconds(20));
    CHECK(shop.outside.mails.size() == 4);
    CHECK(shop.outside.mails_to("orders@books.example").size() == 1);
    shop.outside.mail_time = {};
    shop.run_for(base::seconds(30));
    CHECK(shop.outside.mails.size() == 8);
}

TEST_CASE("an account that Stripe refuses is shown and mailed once, until it works", "[api][mail][stripe]") {
    std::string settings = with_mail;
    Shop shop({.settings = settings.replace(settings.find("later"), 5, "stripe")});
    auto& account = shop.outside.stripe.behaviour();
    const bool lacks_right = GENERATE(false, true);
    if (lacks_right) account.forbidden = "POST /v1/checkout/sessions";
    account.refusal = "testmode_charges_only";
    const std::string by_card = cart(R"({"payment": "stripe"})"),
                      cause = lacks_right ? "403" : account.refusal;
    for (int customer = 0; customer < 2; ++customer) {
        CHECK_THAT(check_out(shop, by_card).expect(lacks_right ? 503 : 422).text("/detail"),
                   !Catch::Contains("amount"));
        shop.settle();
        shop.restart_all();
        shop.run_until([&] { return !stuck(shop).empty(); });
    }
    CHECK_THAT(stuck(shop), Catch::Contains("Stripe refuses the account") && Catch::Contains(cause));
    REQUIRE(shop.outside.mails.size() == 1);
    CHECK_THAT(shop.outside.mails_to("orders@books.example").at(0).text, Catch::Contains(cause));
    account = {};
    check_out(shop, by_card).expect(201);
    shop.run_until([&] { return stuck(shop).empty(); });
}

TEST_CASE("a webhook is repeated until it is taken, and has the entry of the journal", "[api][webhooks]") {
    Shop shop({.webhook = true});
    auto& calls = shop.outside.webhooks;
    calls.clear();
    shop.outside.webhook_status = 500;
    shop.guest.post("/v1/orders", copies_of(1)).expect(201);
    shop.run_until([&] { return calls.size() == 2; });
    shop.outside.webhook_status = 204;
    shop.run_for(base::seconds(15));
    CHECK(calls.size() == 3);
    for (const outside::HttpCall& call : calls)
        CHECK(parse(call.body).at("data") == shop.staff.get("/v1/journal?order=1").json("/entries/0"));
}

} // namespace bookstore::api::notifications_test
