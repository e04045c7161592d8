/// \file
/// What an invoice shows, its recipient, its replacement, and the list.
#include "unit/api/counter.hpp"

namespace bookstore::api::invoices_test {

using namespace counter;
using Catch::Contains;

const std::string seller = "seller = Marktstraße 1\ntax-number = DE111\nbank-details = IBAN DE00\n";
const std::string with_mail =
    "[mail]\nserver = smtp://127.0.0.1:2525\nfrom = shop@books.example\nalerts = none\n";
const std::string school = R"({"name": "=A School", "tax_number": "DE222", "address": )" + home_address + "}";

struct Clerk : Counter {
    explicit Clerk(const std::string& more = seller) : Counter(more + with_mail) {}

    std::string paper(const std::string& number) const {
        return shop.staff.with("Accept", "text/plain")
            .get(path + "/papers/" + number)
            .expect(200)
            .response.body;
    }
    std::string invoice(std::string_view body = {}) const {
        return paper(post("invoices", body).expect(201).text("/number"));
    }
    bool warns() {
        shop.run_for(base::seconds(40));
        return shop.staff.get("/v1/findings").response.body.find("invoices-lack-seller") != std::string::npos;
    }
};

TEST_CASE_METHOD(Clerk, "an invoice has the day of supply, net prices, and the state of its payment",
                 "[api][invoices]") {
    shop.staff.patch("/v1/books/1", R"({"stock": 99})").expect(200);
    place(copies_of(1, 30));
    const std::string first = invoice();
    CHECK_THAT(first, Contains("Day of supply: not yet") && Contains("€10.70 each, 7% tax, net €10.00") &&
                          Contains("(net €300.00, gross €321.00)") &&
                          Contains("Please pay €321.00 by February 14, 2026") && Contains("IBAN DE00"));
    shop.skip(std::chrono::days(1));
    post("shipment").expect(200);
    shop.skip(std::chrono::days(2));
    post("payment", R"({"date": "2026-02-02"})").expect(200);
    CHECK_THAT(invoice(R"({"replace": true})"),
               Contains("Date: February 3, 2026") && Contains("Day of supply: February 1, 2026") &&
                   Contains("Paid on February 2, 2026.") && Contains("A Reader") && !Contains("IBAN"));
    CHECK(paper("2026-0001") == first);
}

TEST_CASE_METHOD(Clerk, "an export invoice says why it has no tax", "[api][invoices]") {
    shop.staff
        .patch("/v1/settings", R"({"taxes": [{"class": "books", "rate": "7"},
        {"class": "books", "rate": "0", "countries": ["DE"], "postal_codes": ["506*"], "note": "Exempt <export>"}]})")
        .expect(200);
    place(R"({"delivery": "post"})");
    CHECK_THAT(invoice(), Contains("Exempt <export>"));
    CHECK_THAT(shop.staff.get(path + "/papers/2026-0001").response.body,
               Contains("0%: Exempt &lt;export&gt;"));
}

TEST_CASE_METHOD(Clerk, "the lines of an invoice stay true after returns", "[api][invoices]") {
    place(copies_of(1, 2));
    post("payment").expect(200);
    post("shipment").expect(200);
    SECTION("without a refund") {
        post("returns", copies_of(1)).expect(201);
        post("invoices")
            .expect(
                201,
                R"({"total": 2140, "lines": [{"quantity": 1, "amount": 1070}, {"quantity": 0, "amount": 1070, "kept": true}]})");
        CHECK_THAT(paper("2026-0001"), Contains("Kept for returned copies") && !Contains("21.40 each"));
    }
    SECTION("of all copies") {
        post("returns", R"({"refund": 2140})").expect(201);
        post("invoices")
            .expect(
                201,
                R"({"total": 0, "lines": [{"quantity": 2, "amount": 2140}, {"quantity": -2, "amount": -2140}]})");
    }
    SECTION("of all money") {
        post("returns", R"({"lines": [], "refund": 2140})").expect(201);
        post("invoices")
            .expect(
                201,
                R"({"total": 0, "lines": [{"quantity": 2, "amount": 2140}, {"quantity": 0, "amount": -2140}]})");
    }
}

TEST_CASE_METHOD(Clerk, "another recipient needs a new invoice, and the list has all papers",
                 "[api][invoices]") {
    place("{}");
    post("invoices").expect(201);
    post("invoices", R"({"billing": )" + school + "}")
        .expect(409, R"({"replace": true, "invoice": "2026-0001"})");
    const Client once = shop.staff.new_key();
    for (int twice = 0; twice < 2; ++twice)
        once.post(path + "/invoices", R"({"replace": true, "billing": )" + school + "}")
            .expect(201, R"({"number": "2026-0003"})");
    post("invoices", R"({"billing": )" + school + "}").expect(201, R"({"number": "2026-0003"})");
    shop.staff.get("/v1/invoices?from=2026-01-01&to=2026-01-31").expect(200, R"({"next": null, "invoices": [
        {"number": "2026-0001", "day": "2026-01-31", "order": 1, "total": 1070, "billing": {"name": "A Reader"}},
        {"number": "2026-0002", "corrects": "2026-0001", "total": -1070, "billing": {"name": "A Reader"}},
        {"number": "2026-0003", "tax": [{"rate": "7", "net": 1000, "amount": 70}], "billing": {"tax_number": "DE222"}}]})");
    CHECK(each(shop.staff.all("/v1/invoices?limit=1", "invoices"), "total") == "[1070,-1070,1070]");
    shop.staff.get("/v1/invoices?number=2026-0002").expect(200, R"({"invoices": [{"total": -1070}]})");
    shop.staff.get("/v1/invoices?from=2026-02-01").expect(200, R"({"invoices": []})");

    shop.run_for(base::seconds(3));
    const auto mails = shop.outside.mails_to("reader@mail.example");
    REQUIRE(mails.size() == 4);
    CHECK(mails.back().subject == "Invoice 2026-0003 for your order 1");
    CHECK_THAT(mails.back().text, Contains("=A School") && Contains("DE111") && Contains("net €10.00"));
}

TEST_CASE("an erasure can keep the recipients of invoices, and nothing else", "[api][invoices][customers]") {
    const bool always = GENERATE(false, true);
    Clerk clerk(seller + (always ? "invoices = always\n" : ""));
    const std::string customer =
        R"({"customer": {"name": "A Reader", "email": "reader@mail.example", "phone": "1", "billing": )" +
        school + "}}";
    clerk.place(customer);
    clerk.shop.guest.key(clerk.key)
        .post("/v1/checkouts",
              cart(merged(
                  R"({"delivery": "pickup"})",
                  R"({"customer": {"name": "A Reader", "email": "reader@mail.example", "phone": "1"}})")))
        .expect(422);
    clerk.shop.staff.patch(clerk.path + "/customer", R"({"billing": {"name": "B"}})").expect(400);
    const std::string invoice = clerk.invoice();
    CHECK_THAT(invoice, Contains("=A School") && Contains("DE222") && !Contains("A Reader"));
    clerk.shop.staff.remove(clerk.path + "/customer?keep=all").expect(400);
    clerk.shop.staff.remove(clerk.path + "/customer?keep=invoices&confirm=open-order").expect(204);
    CHECK_THAT(clerk.shop.staff.get(clerk.path).response.body,
               !Contains("A Reader") && !Contains("reader@") && !Contains("phone"));
    CHECK(clerk.paper("2026-0001") == invoice);
    clerk.shop.staff.remove(clerk.path + "/customer?confirm=open-order").expect(204);
    clerk.shop.staff.get("/v1/invoices").expect(200, R"({"invoices": [{"billing": null}]})");
}

TEST_CASE("payments in Stripe's test mode use no real invoice number", "[api][invoices]") {
    Counter trial(seller, counter::test_key);
    trial.by_card("{}");
    trial.post("invoices").expect(201, R"({"number": "TEST-2026-0001"})");
    trial.post("cancellation").expect(200, R"({"invoices": [{}, {"number": "TEST-2026-0002"}]})");
    trial.place("{}");
    trial.post("invoices").expect(201, R"({"number": "2026-0001"})");
}

TEST_CASE("invoices without the seller's details are a finding", "[api][invoices][findings]") {
    Clerk clerk("");
    clerk.place("{}");
    CHECK_FALSE(clerk.warns());
    clerk.post("invoices").expect(201);
    CHECK(clerk.warns());
    clerk.shop.staff.patch("/v1/settings", R"({"seller": ["Marktstraße 1"], "tax_number": "DE111"})")
        .expect(200);
    CHECK_FALSE(clerk.warns());
    CHECK_THAT(clerk.invoice(R"({"replace": true})"), Contains("DE111"));
}

} // namespace bookstore::api::invoices_test
