/// \file
/// The amounts and days that mails, papers and answers name. tests/world/amounts_test.cpp has random stories.
#include "unit/api/counter.hpp"

namespace bookstore::api::amounts_test {

using Catch::Contains;

/// Book 1 costs 10.70, and book 2 11.90.
struct Reader : counter::Counter {
    Reader()
        : Counter("[mail]\nserver = smtp://127.0.0.1:2525\nfrom = shop@books.example\nstaff = "
                  "us@books.example\n") {
        save(R"({"seller": ["Markt 1"], "tax_number": "DE1", "bank_details": ["IBAN DE02"]})");
    }

    void save(std::string_view settings) const { shop.staff.patch("/v1/settings", settings).expect(200); }
    /// Returns the checkout's member that pays with the new card.
    std::string card_of(int amount) const {
        shop.staff.post("/v1/gift-cards", filled(R"({"code": "HOLDERSGIFTCARD1", "amount": $})", amount))
            .expect(201);
        return R"({"gift_card": "HOLDERSGIFTCARD1"})";
    }
    /// The texts of the mails since the last call.
    std::string mails(std::string_view to = "reader@mail.example") {
        shop.run_for(base::seconds(2));
        std::string texts;
        for (const ReceivedMail& mail : shop.outside.mails_to(to))
            texts += mail.text;
        std::erase_if(shop.outside.mails, [&](const ReceivedMail& mail) { return mail.to == to; });
        return texts;
    }
    std::string text_at(const std::string& part) const {
        return shop.staff.with("Accept", "text/plain").get(path + part).expect(200).response.body;
    }
    /// The staff enters an order with an invoice.
    void bill(const std::string& changes) {
        const Answer made = shop.staff.new_key().post("/v1/checkouts", cart(changes)).expect(201);
        path = filled("/v1/orders/$", made.number("/order"));
        post("invoices").expect(201);
    }
};

TEST_CASE_METHOD(Reader, "a part payment that is taken back is corrected by mail", "[api][amounts]") {
    place("{}");
    post("payment", R"({"amount": 500})").expect(200);
    post("payment").expect(200);
    mails();
    shop.staff.remove(path + "/payment").expect(200);
    CHECK(mails().empty()); // the customer still knows the right rest
    shop.staff.remove(path + "/payment").expect(200);
    CHECK_THAT(mails(), Contains("5.00 for your order 1 by mistake") && Contains("Please pay €10.70"));
}

TEST_CASE_METHOD(Reader, "each mail of a refund by several ways names their sum", "[api][amounts]") {
    place(card_of(400));
    post("payment", R"({"method": "cash"})").expect(200);
    mails();
    post("cancellation").expect(200);
    CHECK_THAT(mails(), Contains("We are refunding €6.70") && Contains("add up to €10.70"));
}

TEST_CASE("a confirmation asks only for what the gift card leaves", "[api][amounts]") {
    const auto [payment, on_card] =
        GENERATE(table<std::string, int>({{"stripe", 1000}, {"later", 1000}, {"later", 5000}}));
    Reader at;
    at.place(
        merged(merged(counter::book_and_map, at.card_of(on_card)), filled(R"({"payment": $})", payment)));
    const std::string mail = at.mails(), note = at.mails("us@books.example");
    CHECK_THAT(mail, Contains(on_card == 1000 ? "gift card …ARD1: €10.00" : "gift card …ARD1: €22.60"));
    if (payment == "later" && on_card == 1000) {
        CHECK_THAT(mail, Contains("Please pay €12.60") && Contains("IBAN"));
        CHECK_THAT(note, Contains("not paid yet"));
    } else {
        CHECK_THAT(mail,
                   Contains("We have received your payment") && !Contains("Please pay") && !Contains("IBAN"));
        CHECK_THAT(note, Contains("Order 1 is paid"));
    }
}

TEST_CASE("a cancelled order says what went back, and where", "[api][amounts]") {
    Reader at;
    at.by_card(merged(counter::book_and_map, at.card_of(1000)));
    at.mails();
    at.post("cancellation").expect(200);
    CHECK_THAT(at.mails(), Contains("Credited to the gift card …ARD1: €10.00") &&
                               Contains("We are refunding €12.60") && !Contains("We owe you"));
    at.shop.guest.key(at.key).get(at.path).expect(200, R"({"refunded": 2260, "refunded_to": [
        {"method": "gift_card", "last4": "ARD1", "amount": 1000}, {"method": "stripe", "amount": 1260}]})");
}

TEST_CASE("mails say when an undoing changes a gift card, and how to get store credit", "[api][amounts]") {
    Reader at;
    at.place(merged(counter::book_and_map, at.card_of(1000)));
    at.mails();
    at.post("cancellation").expect(200);
    CHECK_THAT(at.mails(), Contains("Credited to the gift card") && !Contains("ask us for it"));
    at.post("undo").expect(200);
    CHECK_THAT(at.mails(), Contains("taken that amount off the card again"));

    at.place(copies_of(1, 1));
    at.post("payment").expect(200);
    at.post("shipment").expect(200);
    at.mails();
    at.post("returns", R"({"refund": 500, "method": "gift_card", "code": "STORE-CREDIT-CARD2"})").expect(201);
    CHECK_THAT(at.mails(), Contains("Credited to the gift card …ARD2") && Contains("ask us for it"));
    at.post("returns", R"({"refund": 100, "method": "gift_card", "code": "STORE-CREDIT-CARD2"})").expect(201);
    CHECK_THAT(at.mails(), Contains("Credited to the gift card …ARD2") && !Contains("ask us for it"));
}

TEST_CASE("a statement deducts credits, and names credit notes and part payments", "[api][amounts]") {
    Reader at;
    const std::string school = R"({"delivery": "pickup", "due_days": 30})";
    at.bill(copies_of(1, 4, school));
    at.post("payment").expect(200);
    at.post("adjustments", R"({"item": 1, "amount": -4000})").expect(201);
    CHECK_THAT(at.text_at("/statement"), Contains("We owe you €40.00") && !Contains("IBAN"));
    at.bill(copies_of(1, 6, school));
    at.post("payment", R"({"amount": 420})").expect(200);
    CHECK_THAT(at.text_at("/statement"),
               Contains("Paid: €4.20\n    Open: €60.00") && Contains("Credit note 2026-0002: -€40.00") &&
                   Contains("Open: -€40.00") && Contains("Total: €20.00") && Contains("IBAN"));
}

TEST_CASE("a statement lacks the invoices of a namesake", "[api][amounts]") {
    Reader at;
    for (const char* street : {"Markt 1", "Ring 2", "Markt 1"})
        at.bill(R"({"customer": {"name": "A. Smith", "address": )" +
                merged(home_address, filled(R"({"line1": $})", street)) + "}}");
    CHECK_THAT(at.text_at("/statement"),
               Contains("2026-0001") && !Contains("2026-0002") && Contains("2026-0003"));
}

TEST_CASE("a pre-order comes out on the later of its arrival and its publication", "[api][amounts]") {
    const auto [arrives, told] = GENERATE(table<std::string, std::string>(
        {{"2026-02-20", "March 10, 2026"}, {"3", "March 10, 2026"}, {"2026-04-01", "April 1, 2026"}}));
    Reader at;
    at.shop.staff
        .patch("/v1/books/1",
               filled(R"({"stock": 0, "orderable": 5, "arrives": $, "published": "2026-03-10"})", arrives))
        .expect(200);
    CHECK_THAT(at.shop.guest.in_public().get("/?book=1").response.body,
               Contains("out on " + told) && Contains("<dd>March 10, 2026</dd>"));
    at.place(R"({"lines": [{"item": 1, "wait": true}]})");
    CHECK_THAT(at.mails(), Contains("Pre-order, out on " + told));
}

TEST_CASE("a book's page names a month or a year of publication", "[api][amounts]") {
    Reader at;
    for (const auto& [published, shown] :
         {std::pair("1988-04", "<dd>April 1988</dd>"), {"1988", "<dd>1988</dd>"}}) {
        at.shop.staff.patch("/v1/books/1", filled(R"({"published": $})", published)).expect(200);
        CHECK_THAT(at.shop.guest.in_public().get("/?book=1").response.body, Contains(shown));
    }
}

TEST_CASE("a mail has one row for a book that a code has split", "[api][amounts]") {
    Reader at;
    at.save(R"({"codes": [{"code": "FIVE", "amount": 500}]})");
    REQUIRE(at.place(copies_of(1, 3, R"({"code": "five"})")).json("/lines").as_array().size() == 2);
    CHECK_THAT(at.mails(), Contains("\n3 × Book (signed): €27.10\n"));
    at.post("shipment").expect(200);
    CHECK_THAT(at.mails(), Contains("  3 × Book (signed)\n"));
    at.post("returns").expect(201);
    CHECK_THAT(at.mails(), Contains("  3 × Book (signed)\n"));
}

TEST_CASE("a text invoice with tax on top says that the tax is added", "[api][amounts]") {
    Reader at;
    at.save(R"({"prices": "without-tax"})");
    at.bill(R"({"delivery": "pickup"})");
    CHECK_THAT(at.text_at("/papers/2026-0001"), Contains("Plus 7% tax: €0.75") && !Contains("Includes"));
}

TEST_CASE("a void names the money to give back, also when its key repeats it", "[api][amounts]") {
    Reader at;
    at.card_of(500);
    const std::string payouts =
        R"({"give_back": [{"method": "card", "amount": 1000}, {"method": "cash", "amount": 1570}]})";
    at.shop.staff.new_key()
        .post("/v1/sales", R"({"lines": [{"item": 1}], "gift_cards": [{"code": "PRINTED-1", "amount": 2000}],
            "payments": [{"method": "gift_card", "code": "HOLDERSGIFTCARD1"}, {"method": "card", "amount": 1000},
                         {"method": "cash"}]})")
        .expect(201, payouts);
    const Client clerk = at.shop.staff.new_key();
    const Json first = clerk.post("/v1/orders/1/undo").expect(200, payouts).json();
    CHECK(first.at("status") == "cancelled");
    CHECK(clerk.post("/v1/orders/1/undo").expect(200).json() == first);
    at.path = "/v1/orders/1";
    CHECK_THAT(at.text_at("/papers/receipt"),
               Contains("voided") && !Contains("ift card") && !Contains("Cash"));
}

} // namespace bookstore::api::amounts_test
