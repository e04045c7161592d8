/// \file
/// The papers and mails of orders that are paid in parts, mended and invoiced.
#include <catch2/catch.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::papers_test {

using Catch::Contains;

std::string settings_with(const std::string& shop_keys, const std::string& checkout_keys) {
    return "[shop]\nname = Corner Books\n" + shop_keys + "\n[checkout]\n" + checkout_keys + R"(
payment = later
payment = stripe
url = https://books.example
delivery = pickup 0
delivery = post 4 DE GB
tax = books 7
tax = goods 19
pickup = Monday to Friday, 9 to 18
keep-customers-days = 2
erase-within-seconds = 8
[mail]
server = smtp://127.0.0.1:2525
from = shop@books.example
staff = orders@books.example)";
}

const std::string british_cart = cart(R"({"lines": [{"item": 1, "quantity": 2}, {"item": 2}, {"item": 3}],
    "customer": {"name": "Ann Reader", "email": "reader@mail.example", "phone": "0113 496 0000",
                 "note": "A gift.\nPlease wrap it <well>.",
                 "address": {"line1": "2 Hill Road", "city": "Leeds", "postal_code": "LS1 1AA", "country": "GB"}}})");

/// Order 1 has two plain copies, a signed one and a map, for 52.20.
struct Desk {
    explicit Desk(const std::string& keys = "")
        : shop({.settings = settings_with("currency = EUR\nlocale = en-GB\ntime-zone = Europe/Berlin",
                                          "seller = Marktstraße 1\nseller = 53111 Bonn\ntax-number = "
                                          "DE111\nbank-details = IBAN DE00 0000\n" +
                                              keys),
                .books = "id,title,variant,isbn,topic,price,stock,tax_class\n"
                         "1,The Salt Roads,,9781000000016,t,10.70,500,\n2,The Salt Roads,Signed,,t,14.90,9,\n"
                         "3,A Map of Bonn,,,t,11.90,9,goods\n4,Our Catalogue,,,t,0,9,",
                .stripe_key = "sk_test_stand_in"}) {}

    Shop shop;
    const Client& staff = shop.staff;
    const Client customer =
        shop.guest.in_public().key(check_out(shop, british_cart).expect(201).text("/key"));

    std::string text_of(const std::string& target) const {
        return staff.with("Accept", "text/plain").get(target).expect(200).response.body;
    }
    std::string paper(const std::string& name, int order = 1) const {
        const std::string target = filled("/v1/orders/$/papers/", order) + name;
        CHECK(staff.get(target).expect(200).response.body.starts_with("<!doctype html>"));
        return text_of(target);
    }
    /// The subject and text of the latest one.
    std::string mail(const char* to = "reader@mail.example") {
        shop.run_for(base::seconds(1));
        const auto mails = shop.outside.mails_to(to);
        return mails.empty() ? "" : mails.back().subject + "\n" + mails.back().text;
    }
    void change(const std::string& path, std::string_view body = "{}") const {
        REQUIRE(staff.new_key().post("/v1/orders/" + path, body).status() / 100 == 2);
    }
    /// Shorter than a jump in time, which would pause cancellations and erasures.
    void pass_nights(int count) {
        for (int night = 0; night < count; ++night) {
            for (const char* process : {"catalog-0", "order-0", "frontend-0"})
                shop.kill(process);
            shop.skip(std::chrono::hours(20));
            shop.restart_all();
        }
        shop.run_for(base::seconds(10));
    }
};

TEST_CASE_METHOD(Desk, "papers and mails follow an order that is mended", "[api][papers]") {
    customer.get("/v1/orders/1")
        .expect(200, R"({"address_lines": ["2 Hill Road", "Leeds", "LS1 1AA", "United Kingdom"]})");
    for (const std::string& text : {mail(), paper("receipt")})
        CHECK_THAT(text, Contains("1 × The Salt Roads (Signed)") && Contains("Leeds\n") &&
                             Contains("€52.20 by 14 February 2026. "));
    change("1/payment", R"({"amount": 1000})");
    CHECK_THAT(mail(), Contains("€10.00 of €52.20") && Contains("Please pay €42.20"));
    change("1/returns", copies_of(3));
    CHECK_THAT(mail(), Contains("order:\n  1 × A Map") && Contains("Please pay €30.30"));
    CHECK_THAT(paper("slip"), Contains("(Signed)") && Contains("ISBN 978") && Contains("3 copies") &&
                                  Contains("> A gift.\n> Please") && !Contains("Map") && !Contains("€"));
    change("1/payment");
    CHECK_THAT(mail(), Contains("has changed"));
    change("1/shipment", R"({"tracking": "WRONG"})");
    CHECK_THAT(mail(), Contains("WRONG") && !Contains("Map") && !Contains("pay"));
    staff.patch("/v1/orders/1/shipment", R"({"tracking": "JJD01"})").expect(200);
    CHECK_THAT(mail(), Contains("Tracking: JJD01"));
    customer.post("/v1/orders/1/withdrawal").expect(201);
    CHECK_THAT(mail(), Contains("On 31 January 2026 at 13:0") && Contains("withdrawal"));
    CHECK_THAT(mail("orders@books.example"), Contains("how to return") && !Contains("Ann"));
    change("1/returns", copies_of(2, 1, R"({"refund": 1490})"));
    CHECK_THAT(mail(), Contains("1 × The Salt Roads (Signed)") && Contains("refunding €14.90"));
    CHECK_THAT(paper("receipt"), Contains("New total: €25.40") && Contains("Paid: €40.30\nRefunded: €14.90"));
}

TEST_CASE_METHOD(Desk, "free orders, counter sales and tests get fitting words", "[api][papers]") {
    check_out(shop, cart(copies_of(4, 1, R"({"delivery": "pickup"})"))).expect(201);
    CHECK_THAT(mail(), Contains("nothing to pay") && !Contains("Please pay"));
    change("2/ready");
    CHECK_THAT(mail(), Contains("ready to collect") && Contains("Monday to Friday"));
    change("2/shipment");
    const std::string last = mail();
    CHECK_THAT(last, Contains("has been collected"));

    for (const char* more : {"{}", R"({"customer": {"name": "A Caller", "phone": "0228 1"}})"})
        staff.new_key()
            .post("/v1/checkouts",
                  merged(copies_of(1, 1, more), R"({"delivery": "pickup", "payment": "later"})"))
            .expect(201);
    CHECK(mail() == last);
    staff.get("/v1/mails").expect(200, R"({"total": 0})");
    change("3/invoices?confirm=incomplete-invoice");
    CHECK_THAT(paper("2026-0001", 3), Contains("7% tax: €0.70 (net €10.00"));
    CHECK_THAT(paper("slip", 4), Contains("Phone: 0228 1") && Contains("1 copy in all"));

    const std::string url = check_out(shop, cart(R"({"payment": "stripe"})")).text("/payment_url");
    REQUIRE(shop.outside.stripe.pay(url.substr(url.rfind('/') + 1), shop.now()));
    shop.settle();
    for (const std::string& text : {mail(), paper("slip", 5), paper("receipt", 5)})
        CHECK_THAT(text, Contains("test order"));
    CHECK_THAT(mail("orders@books.example"), Contains("[Test] New order 5") && Contains("do not send"));
}

TEST_CASE("an invoice never changes, and only an erasure on request takes its address",
          "[api][papers][customers]") {
    Desk desk(GENERATE("", "invoices = always"));
    desk.change("1/invoices");
    const std::string invoice = desk.paper("2026-0001");
    CHECK_THAT(invoice, Contains("Ann Reader\n2 Hill Road") && Contains("DE111") && Contains("IBAN"));
    desk.staff.patch("/v1/orders/1/customer", R"({"name": "Other", "address": {"city": "York"}})")
        .expect(200);
    desk.change("1/payment");
    desk.change("1/shipment");
    desk.change("1/returns", copies_of(3, 1, R"({"refund": 1190})"));
    CHECK_THAT(desk.paper("2026-0002"), Contains("Corrects invoice 2026-0001") && Contains("Ann Reader") &&
                                            Contains("19% tax: -€1.90"));

    desk.shop.configure(
        settings_with("currency = JPY\nlocale = de-DE\ntime-zone = Pacific/Auckland", "tax-number = DE222"));
    desk.pass_nights(3);
    CHECK_THAT(desk.staff.get("/v1/orders/1").response.body, !Contains("reader@") && !Contains("York"));
    CHECK(desk.paper("2026-0001") == invoice);
    CHECK_THAT(desk.paper("receipt"), Contains("Summe: 52,20\u00a0€") && Contains("DE111"));
    desk.staff.remove("/v1/orders/1/customer").expect(204);
    CHECK_THAT(desk.paper("2026-0001"), !Contains("Ann") && !Contains("Leeds") && Contains("€52.20"));
}

TEST_CASE_METHOD(Desk, "papers keep the seller of their order, and name today's bank", "[api][papers]") {
    staff.patch("/v1/settings", R"({"name": "Second Books", "tax_number": "DE222"})").expect(200);
    check_out(shop).expect(201);
    staff.patch("/v1/settings", R"({"name": "Third", "tax_number": "DE333", "bank_details": ["New Bank"]})")
        .expect(200);
    CHECK_THAT(paper("receipt"), Contains("DE111") && Contains("New Bank"));
    change("2/shipment");
    for (const std::string& text : {mail(), paper("receipt", 2)})
        CHECK_THAT(text, Contains("Second Books") && Contains("DE222") && Contains("New Bank"));
    CHECK(text_of("/v1/papers/slips?orders=1,2") == paper("slip") + "\f" + paper("slip", 2));
}

TEST_CASE_METHOD(Desk, "erasure by age waits until a debtor has paid", "[api][customers]") {
    change("1/shipment");
    pass_nights(3);
    staff.get("/v1/orders/1").expect(200, R"({"customer": {"name": "Ann Reader"}})");
    change("1/payment");
    pass_nights(3);
    staff.get("/v1/orders/1").expect(200, R"({"customer": null})");
}

TEST_CASE("a customer hears of a lapsed order, and of its reopening", "[api][papers]") {
    Desk desk("unpaid-days = 1");
    desk.change("1/payment", R"({"amount": 1000})");
    desk.pass_nights(2);
    CHECK_THAT(desk.mail(), Contains("did not arrive in time") && Contains("We owe you €10.00"));
    desk.change("1/payment");
    CHECK_THAT(desk.mail(), Contains("open again"));
}

TEST_CASE_METHOD(Desk, "a key opens its own receipt and invoice, and no slip", "[api][papers]") {
    change("1/invoices?confirm=incomplete-invoice",
           R"({"billing": {"name": "Leeds Library", "tax_number": "GB999"}})");
    CHECK_THAT(customer.get("/v1/orders/1/papers/2026-0001").expect(200).response.body,
               Contains("Leeds Library") && Contains("GB999"));
    CHECK(customer.get("/v1/orders/1/papers/receipt").expect(200).header("Cache-Control") == "no-store");
    customer.get("/v1/orders/1/papers/slip").expect(401);
    shop.guest.get("/v1/papers/slips").expect(401);
    shop.guest.new_key().get("/v1/orders/1/papers/receipt").expect(404);
    staff.post("/v1/orders", copies_of(1)).expect(201);
    staff.get("/v1/orders/2/papers/2026-0001").expect(404);
    CHECK_THAT(paper("receipt", 2),
               Catch::EndsWith("Total: €10.70\nIncludes 7% tax: €0.70 (net €10.00, gross €10.70)\n"));
}

TEST_CASE_METHOD(Desk, "slips come a hundred at a time", "[api][papers][limits]") {
    for (int order = 2; order <= 102; ++order)
        staff.new_key().post("/v1/checkouts", cart()).expect(201);
    change("2/cancellation");
    CHECK(std::ranges::count(text_of("/v1/papers/slips"), '\f') == 99);
    CHECK_THAT(staff.get("/v1/papers/slips").header("Link"), Contains("slips?after=101"));
    CHECK(text_of("/v1/papers/slips?after=101") == paper("slip", 102));
    CHECK(text_of("/v1/papers/slips?orders=2,1") == paper("slip", 2) + "\f" + paper("slip", 1));
    staff.get("/v1/papers/slips?after=102").expect(200);
    staff.get("/v1/papers/slips?orders=1,999").expect(404);
    for (const std::string& orders : {std::string(), std::string("1,x"), repeated("1", 101)})
        staff.get("/v1/papers/slips?orders=" + orders).expect(400);
}

} // namespace bookstore::api::papers_test
