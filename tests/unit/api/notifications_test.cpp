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

    shop.staff.remove("/v1/orders/2/customer").expect(204);
    shop.outside.mail_server = working;
    shop.run_until([&] { return stuck(shop).empty(); });
    shop.settle();
    std::string recipients;
    for (const ReceivedMail& mail : shop.outside.mails)
        recipients += mail.to + " ";
    CHECK(recipients == "orders@books.example orders@books.example waiting@mail.example ");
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
