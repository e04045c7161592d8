/// \file
/// Actions of the staff that lower a charge and move its money in one step.
#include "unit/api/accountant.hpp"

namespace bookstore::api::one_step_test {

using Catch::Contains;

const std::string mail_section = "[mail]\nserver = smtp://127.0.0.1:2525\nfrom = shop@books.example\n";
const std::string for_map = R"({"item": 2, "amount": -300, "refund": {}})";
const std::string by_post = merged(counter::book_and_map, R"({"delivery": "post"})");

struct Desk : counter::Accountant {
    Desk() : Accountant(mail_section) {}

    /// The sums of the ledger's accounts, and the rows of the reports.
    std::string books() {
        shop.settle();
        std::map<std::string, std::int64_t> sums;
        const Json all = shop.staff.all("/v1/ledger?from=2026-01-01", "transactions");
        for (const Json& transaction : all.as_array())
            for (const Json& posting : transaction.at("postings").as_array())
                sums[std::string(posting.at("account").as_string())] += posting.at("amount").as_int64();
        std::ostringstream text;
        for (const auto& [account, sum] : sums)
            if (sum != 0) text << account << " " << sum << "\n";
        for (const char* by : {"tax", "book", "tax&basis=supply", "book&basis=supply"})
            text << rows(by) << "\n";
        return text.str();
    }
    /// The texts of the mails since the last call.
    std::vector<std::string> new_mails() {
        shop.run_for(base::seconds(2));
        std::vector<std::string> texts;
        for (const ReceivedMail& mail : std::exchange(shop.outside.mails, {}))
            texts.push_back(mail.text);
        return texts;
    }
};

TEST_CASE_METHOD(Desk, "money for a book goes back in one step, and one undo restores all",
                 "[api][one step]") {
    place(counter::book_and_map);
    const bool is_split = GENERATE(false, true);
    pay(is_split ? 2160 : 2260);
    if (is_split) pay(100, "cash");
    post("shipment").expect(200);
    const std::string before = books();
    new_mails();

    const Client once = shop.staff.new_key();
    for (int n = 0; n < 2; ++n)
        once.post(path + "/adjustments", for_map)
            .expect(201, R"({"refunded": 300, "balance": 0, "reduced_total": 1960, "undoes": "adjustment"})");
    reports(R"({"takings": 2260, "refunds": 300, "tax": 212})");
    for (const std::string& mail : new_mails())
        CHECK_THAT(mail, Contains("We are refunding") && !Contains("We owe you"));

    post("undo").expect(200, R"({"refunded": 0, "balance": 0, "adjustments": null, "undoes": "shipment"})");
    CHECK(books() == before);
    const std::vector<std::string> mails = new_mails();
    REQUIRE(mails.size() == 1);
    CHECK_THAT(mails.front(), !Contains("We owe you"));
}

TEST_CASE_METHOD(Desk, "the refund of an adjustment has its tax, and its method", "[api][one step]") {
    shop.staff.patch("/v1/settings", R"({"prices": "without-tax"})").expect(200);
    place(counter::book_and_map);
    post("payment").expect(200);
    post("invoices").expect(201);
    post("adjustments", R"({"item": 2, "amount": -300, "refund": {"method": "cash"}})")
        .expect(201, R"({"refunds": [{"amount": 357, "method": "cash"}], "balance": 0,
                         "invoices": [{}, {"total": -357}]})");
    post("undo").expect(200, R"({"refunds": null, "balance": 0, "invoices": [{}, {}, {"total": 357}]})");
}

TEST_CASE_METHOD(Desk, "Stripe sends the refund of an adjustment, which then stays", "[api][one step]") {
    by_card(counter::book_and_map);
    post("adjustments", for_map).expect(201, R"({"refunded": 300, "undoes": null})");
    shop.settle();
    REQUIRE(stripe.sessions().back().refunds.size() == 1);
    CHECK(stripe.sessions().back().refunds.front().amount == 300);
    post("undo").expect(409);
}

TEST_CASE_METHOD(Desk, "an adjustment with a refund needs a paid order", "[api][one step]") {
    place(counter::book_and_map);
    pay(1000);
    shows(R"({"adjustable": [1070, 1190, 0], "repayable": null})");
    post("adjustments", for_map).expect(409, R"({"type": "urn:bookstored:order-state"})");
    post("adjustments", R"({"write_off": true, "refund": {}})").expect(400);
    post("adjustments", R"({"item": 2, "amount": -1, "refund": {"method": "stripe"}})").expect(400);
    shows(R"({"adjustments": null, "balance": 1260})");
}

TEST_CASE_METHOD(Desk, "a book that has left the order cannot be refunded again", "[api][one step]") {
    place(by_post);
    post("payment").expect(200);
    const std::string gone = R"({"type": "urn:bookstored:too-much-money"})";

    SECTION("after its refund, or when that is owed") {
        GENERATE(false, true) ? owe(2) : take_back(2, 1190);
        shows(R"({"adjustable": [1070, 0, 390], "repayable": [1070, 0, 390]})");
        post("adjustments", for_map).expect(409, gone);
        post("adjustments", R"({"item": 2, "amount": -300})").expect(409, gone);
    }
    SECTION("beyond the money that the shop has kept for it") {
        take_back(2, 1000);
        post("adjustments", for_map).expect(409, gone);
        post("adjustments", R"({"item": 2, "amount": -190, "refund": {}})")
            .expect(201, R"({"refunded": 1190, "balance": 0, "adjustable": [1070, 0, 390]})");
    }
    SECTION("nor can the shipping") {
        take_back(2, 1190 + 390);
        post("adjustments", R"({"shipping": true, "amount": -390, "refund": {}})").expect(409, gone);
    }
}

TEST_CASE_METHOD(Desk, "the owed return of a withdrawn order has its shipping", "[api][one step]") {
    place(by_post);
    post("payment").expect(200);
    post("shipment").expect(200);
    post("withdrawal").expect(201);
    owe(2).expect(201, R"({"balance": -1190})"); // the customer still has a book
    const std::string before = books();
    new_mails();

    owe(1).expect(
        201,
        R"({"balance": -2650, "adjustments": [{"shipping": true, "amount": -390}], "undoes": "return"})");
    const std::vector<std::string> mails = new_mails();
    REQUIRE(mails.size() == 1);
    CHECK_THAT(mails.front(), Contains("are back with us") && Contains("We owe you €26.50"));
    post("undo").expect(200, R"({"balance": -1190, "adjustments": null})");
    CHECK(books() == before);
    CHECK(stock(1) == 9);

    owe(1);
    refund(2650).expect(201, R"({"balance": 0, "flags": null})");
    reports(R"({"takings": 2650, "refunds": 2650, "tax": 0})");
}

} // namespace bookstore::api::one_step_test
