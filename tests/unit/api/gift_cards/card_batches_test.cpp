/// \file
/// The gift cards of a former system, in batches.
#include <bookstore/platform/record/json_reader.hpp>

#include "bookstorectl/admin/audit_journal.hpp"
#include "unit/api/counter.hpp"

namespace bookstore::api::card_batches_test {

/// The shop has imported FORMER-1 with 50.00.
struct Batches : counter::Counter {
    Batches() { CHECK(result("FORMER-1", 5000) == "added"); }

    Answer send(const std::string& cards, bool update = false, const std::string& query = "") const {
        return shop.staff.new_key().post("/v1/gift-card-batches" + query, R"({"gift_cards": [)" + cards +
                                                                              R"(], "update": )" +
                                                                              (update ? "true}" : "false}"));
    }
    static std::string card(const std::string& code, int balance) {
        return filled(R"({"code": $, "balance": $})", code, balance);
    }
    std::string result(const std::string& code, int balance, bool update = false,
                       const std::string& query = "") const {
        return send(card(code, balance), update, query).expect(200).text("/results/0/result");
    }
    std::int64_t outstanding() const { return shop.staff.get("/v1/gift-cards").number("/outstanding"); }
    void audit() const {
        ctl::JournalAudit audit;
        const Json entries = shop.peer.at("order-0").all("/v1/journal?limit=1000", "entries");
        for (const Json& entry : entries.as_array())
            audit.add_entry(
                record::parse_json<shop::Entry>(filled("$", entry), record::Source::own).value.value());
        CAPTURE(audit.states().faults().kept);
        CHECK(audit.states().faults().count == 0);
    }
    std::int64_t opening() const {
        std::int64_t sum = 0;
        const Json ledger = shop.staff.get("/v1/ledger").json();
        for (const Json& transaction : ledger.at("transactions").as_array())
            for (const Json& posting : transaction.at("postings").as_array())
                if (posting.at("account").as_string() == "equity:opening")
                    sum += posting.at("amount").as_int64();
        return sum;
    }
};

TEST_CASE_METHOD(Batches, "a repeated batch and a preview add no money", "[api][gift cards]") {
    shop.restart_all();
    CHECK(result("former 1", 5000) == "same");
    CHECK(result("FORMER-2", 700, false, "?dry_run=true") == "added");
    CHECK(result("FORMER-1", 700, true, "?dry_run=true") == "updated");
    CHECK(result("FORMER-2", 0) == "empty");
    send(card("FORMER-1", 700))
        .expect(200, R"({"results": [{"result": "differs", "former_balance": 5000}]})");
    CHECK(outstanding() == 5000);
    CHECK(opening() == 5000);
}

TEST_CASE_METHOD(Batches, "an update corrects the opening balance", "[api][gift cards]") {
    for (const int balance : {2000, 0, 6000}) {
        CHECK(result("FORMER-1", balance, true) == "updated");
        CHECK(result("FORMER-1", balance, true) == "same");
        CHECK(outstanding() == balance);
        CHECK(opening() == balance);
    }
    audit();
}

TEST_CASE_METHOD(Batches, "an update leaves a card alone that has a history here", "[api][gift cards]") {
    std::int64_t left = 5000;
    SECTION("used") {
        shop.staff
            .post("/v1/sales",
                  R"({"lines": [{"item": 1}], "payments": [{"method": "gift_card", "code": "FORMER-1"}]})")
            .expect(201);
        left -= 1070;
    }
    SECTION("replaced") {
        shop.staff.post("/v1/gift-cards/1/replacement", R"({"code": "ANOTHER-1"})").expect(201);
    }
    SECTION("held") {
        shop.back_up();
        shop.restore();
        shop.run_for(base::seconds(10));
    }
    CHECK(result("FORMER-1", 5000, true) == "same");
    CHECK(result("FORMER-1", 2000, true) == "used");
    CHECK(outstanding() == left);
}

TEST_CASE_METHOD(Batches, "the code of a book or of goods does not become a card's", "[api][gift cards]") {
    shop.staff.patch("/v1/books/3", R"({"sku": "0123456789012"})").expect(200);
    for (const char* code : {"9781000000016", "9780131103627", "123456789012"})
        CHECK(result(code, 100) == "unfit");
    CHECK(outstanding() == 5000);
}

TEST_CASE_METHOD(Batches, "a batch has at most 500 cards, each with its own code",
                 "[api][gift cards][limits]") {
    std::string cards = card("NUMBER-0", 1);
    for (int i = 1; i < 500; ++i)
        cards += "," + card("NUMBER-" + std::to_string(i), 1);
    send(cards + "," + card("ONE-MORE", 1)).expect(400);
    send(card("TWICE-1", 1) + "," + card("twice1", 1)).expect(400);
    send(card("BELOW-0", -1)).expect(400);
    send(cards).expect(200);
    CHECK(outstanding() == 5500);
    audit();
}

} // namespace bookstore::api::card_batches_test
