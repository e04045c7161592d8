/// \file
/// Goods, prices and money as separate facts: refunds, adjustments, payments with a day, and debts.
#include <bookstore/shop/account.hpp>

#include "unit/api/counter.hpp"

namespace bookstore::api::money_test {

using namespace counter;
using Catch::Contains;

const std::string by_post = R"({"delivery": "post"})";

struct Till : Counter {
    using Counter::Counter;

    /// Pays and ships it.
    void sell(const std::string& changes) {
        place(changes);
        post("payment").expect(200);
        post("shipment").expect(200);
    }
    Answer refund(int amount) const {
        return post("returns", filled(R"({"lines": [], "refund": $})", amount));
    }
    std::int64_t suggested(const std::string& query) const {
        return shop.staff.get(path + "/suggested-refund" + query).expect(200).number("/refund");
    }
    Answer report(const std::string& query) const {
        return shop.staff.get("/v1/reports/sales?" + query).expect(200);
    }
    std::string listed(const std::string& need) const {
        return each(shop.staff.all("/v1/orders?needs=" + need, "orders"), "order");
    }
    std::int64_t account(const std::string& name) const {
        std::int64_t sum = 0;
        const Json all = shop.staff.all("/v1/ledger?from=2000-01-01", "transactions");
        for (const Json& transaction : all.as_array())
            for (const Json& posting : transaction.at("postings").as_array())
                sum += std::string_view(posting.at("account").as_string()) == name
                           ? posting.at("amount").as_int64()
                           : 0;
        return sum;
    }
};

TEST_CASE_METHOD(Till, "a refund has the tax of its return, whichever is entered first", "[api][money]") {
    sell(book_and_map);
    post("invoices").expect(201);
    const bool money_first = GENERATE(false, true);
    if (money_first) refund(1190).expect(201);
    post("returns", copies_of(2)).expect(201);
    CHECK(suggested("?lines=") == (money_first ? 0 : 1190));
    if (!money_first)
        refund(1190).expect(201,
                            R"({"invoices": [{}, {"total": -1190, "tax": [{"rate": "19", "amount": -190}],
                                                       "lines": [{"item": 2, "quantity": -1, "amount": -1190}]}]})");
    reports(R"({"copies": 1, "takings": 2260, "refunds": 1190, "tax": 70})");
    report("from=2026-01-01&to=2026-12-31&by=tax")
        .expect(200, R"({"rows": [{"rate": "7", "takings": 1070, "refunds": 0, "tax": 70},
                                  {"rate": "19", "takings": 1190, "refunds": 1190, "tax": 0}]})");
}

TEST_CASE_METHOD(Till, "a copy that was refunded in the dashboard is not suggested again", "[api][money]") {
    by_card(copies_of(1, 2));
    post("shipment").expect(200);
    CHECK(suggested("?lines=1") == 1070);
    REQUIRE(stripe.refund(session, 1070, shop.now()));
    shows(R"({"refunded": 1070})");
    CHECK(suggested("?lines=1:1") == 0);
    CHECK(suggested("") == 1070);
    for (const char* query : {"?lines=0", "?lines=1:0", "?lines=1,1", "?lines=x", "?lines=1:"})
        shop.staff.get(path + "/suggested-refund" + query).expect(400);
}

TEST_CASE_METHOD(Till, "a refund in the dashboard counts after a large surplus was paid back",
                 "[api][money]") {
    by_card(copies_of(1));
    post("payment", R"({"amount": 5000})").expect(200);
    refund(5000).expect(201, R"({"balance": 0})");
    REQUIRE(stripe.refund(session, 1070, shop.now()));
    shows(R"({"refunded": 6070, "balance": 0, "reduced_total": 0})");
}

TEST_CASE_METHOD(Till, "a withdrawn order is flagged until its shipping is repaid, too", "[api][money]") {
    sell(by_post);
    CHECK(suggested("") == 1070);
    shop.guest.key(key).post(path + "/withdrawal").expect(201);
    CHECK(suggested("") == 1460);
    post("returns", R"({"refund": 1070})").expect(201, R"({"flags": ["withdrawn"]})");
    CHECK(suggested("?lines=") == 390);
    refund(390).expect(201, R"({"flags": null, "balance": 0})");
}

TEST_CASE_METHOD(Till, "a transfer is booked in every state of its order", "[api][money]") {
    place(by_post);
    post("cancellation").expect(200);
    post("payment").expect(409);
    post("payment", R"({"amount": 1460})")
        .expect(200, R"({"status": "cancelled", "balance": -1460, "flags": ["refund_due"]})");
    by_card(by_post);
    post("payment", R"({"amount": 1460})").expect(200, R"({"balance": -1460, "flags": ["overpaid"]})");
    CHECK(listed("refund") == "[1,2]");
    refund(1460).expect(201, R"({"balance": 0, "refunds": [{"method": "bank"}], "reduced_total": null})");
    shop.settle();
    CHECK(stripe.find(session).value().refunds.empty());

    place(copies_of(2));
    post("cancellation", R"({"reason": "unpaid"})").expect(200);
    shop.staff.post("/v1/orders", copies_of(2)).expect(201); // the last map
    post("payment").expect(409);
    post("payment", R"({"amount": 1190})").expect(200, R"({"status": "cancelled", "balance": -1190})");
}

TEST_CASE_METHOD(Till, "a second payment does not take back a refund for goodwill", "[api][money]") {
    sell(by_post);
    refund(200).expect(201, R"({"balance": 0})");
    post("payment", R"({"amount": 1460})").expect(200, R"({"balance": -1460})");
}

TEST_CASE_METHOD(Till, "a part payment that is given back lowers no price", "[api][money]") {
    place(by_post);
    post("payment", R"({"amount": 1400})").expect(200);
    refund(1400).expect(201, R"({"balance": 1460})");
    post("payment", R"({"amount": 60})").expect(200, R"({"balance": 1400})");
}

TEST_CASE_METHOD(Till, "a short payment is written off, and a price is lowered", "[api][money]") {
    place(by_post);
    post("payment", R"({"amount": 1410})").expect(200, R"({"payment": "unpaid"})");
    post("adjustments", R"({"write_off": true})")
        .expect(201, R"({"payment": "paid", "balance": 0, "reduced_total": 1410})");
    post("adjustments", R"({"write_off": true})").expect(409);
    reports(R"({"copies": 1, "takings": 1410, "tax": 92})");

    const Client once = shop.staff.new_key();
    const std::string scratched = R"({"item": 1, "amount": -107, "reason": "scratched"})";
    for (int twice = 0; twice < 2; ++twice)
        once.post(path + "/adjustments", scratched).expect(201, R"({"balance": -57, "flags": ["overpaid"]})");
    shop.guest.key(key).get(path).expect(
        200, R"({"adjustments": [{"amount": -50}, {"amount": -107, "reason": null}]})");
    post("adjustments", R"({"item": 1, "amount": -964})").expect(409);
    post("adjustments", R"({"shipping": true, "amount": -391})").expect(409);
    for (const char* wrong :
         {"{}", R"({"item": 1})", R"({"item": 1, "amount": 5})", R"({"item": 2, "amount": -5})",
          R"({"item": 1, "shipping": true, "amount": -5})", R"({"write_off": true, "amount": -5})"})
        post("adjustments", wrong).expect(400);
    refund(57).expect(201, R"({"balance": 0, "reduced_total": 1353})");
}

TEST_CASE_METHOD(Till, "an order has a limit of adjustments", "[api][money][limits]") {
    place(by_post);
    for (std::size_t i = 0; i < shop::Adjustment::count_max; ++i)
        post("adjustments", R"({"item": 1, "amount": -1})").expect(201);
    post("adjustments", R"({"item": 1, "amount": -1})").expect(409);
    post("cancellation").expect(200, R"({"balance": 0})");
}

TEST_CASE_METHOD(Till, "a payment counts on its day, and a supply on the first of the two days",
                 "[api][money]") {
    const auto tax_in = [&](const std::string& days, const std::string& basis) {
        return report(days + "&by=tax&basis=" + basis).number("/total/tax");
    };
    const std::string january = "from=2026-01-01&to=2026-01-31", february = "from=2026-02-01&to=2026-02-28",
                      march = "from=2026-03-01&to=2026-03-31";
    place(by_post);
    shop.skip(std::chrono::days(2));
    post("shipment").expect(200);
    CHECK(tax_in(february, "supply") == 96);
    CHECK(listed("overdue") == "[]");
    shop.skip(std::chrono::days(30));
    CHECK(listed("overdue") == "[1]");
    for (const char* date : {"2026-03-05", "2026-02-30", "1.3.2026"})
        post("payment", filled(R"({"date": $})", date)).expect(400);
    post("payment", R"({"date": "2026-03-01"})")
        .expect(200, R"({"payments": [{"amount": 1460, "date": "2026-03-01"}]})");
    CHECK(std::array{tax_in(march, "money"), tax_in(february, "supply"), tax_in(march, "supply")} ==
          std::array<std::int64_t, 3>{96, 96, 0});

    shop.staff.remove(path + "/payment").expect(200);
    post("payment", R"({"date": "2026-01-31"})").expect(200);
    for (const std::string basis : {"money", "supply"})
        CHECK(std::array{tax_in(january, basis), tax_in(february, basis), tax_in(march, basis)} ==
              std::array<std::int64_t, 3>{96, 0, 0});
    shop.staff.get("/v1/ledger?" + january)
        .expect(
            200,
            R"({"transactions": [{"type": "order.placed"}, {"type": "order.paid", "day": "2026-01-31"}]})");
    post("returns", R"({"refund": 1460})").expect(201);
    report(march + "&basis=supply")
        .expect(200,
                R"({"basis": "supply", "total": {"copies": -1, "takings": 0, "refunds": 1460, "tax": -96}})");
    shop.staff.get("/v1/reports/sales?by=method&basis=supply&" + march).expect(400);
}

TEST_CASE_METHOD(Till, "each payment goes back its own way, now or later", "[api][money]") {
    place(book_and_map);
    post("payment", R"({"amount": 2000})").expect(200);
    post("payment", R"({"amount": 260, "method": "cash"})").expect(200);
    SECTION("at once") {
        post("cancellation").expect(200, R"({"balance": 0, "refunded": 2260})");
    }
    SECTION("later") {
        post("cancellation", R"({"refund": "soon"})").expect(400);
        post("cancellation", R"({"refund": "later"})")
            .expect(200, R"({"balance": -2260, "refunded": 0, "flags": ["refund_due"]})");
        CHECK(account("assets:cash") == 260);
        CHECK(suggested("?lines=") == 2260);
        refund(2260).expect(201, R"({"balance": 0, "flags": null})");
    }
    CHECK(account("assets:cash") == 0);
    CHECK(account("assets:bank") == 0);
}

TEST_CASE_METHOD(Till, "Stripe's money does not wait for the staff", "[api][money]") {
    by_card(book_and_map);
    const std::string id =
        post("cancellation", R"({"refund": "later"})").expect(200, R"({"balance": 0})").text("/refunds/0/id");
    shop.staff.remove(path + "/refunds/" + id).expect(409);
}

TEST_CASE_METHOD(Till, "a refund that was entered by mistake is taken back", "[api][money]") {
    sell(book_and_map);
    post("invoices").expect(201);
    const std::string id =
        post("returns", copies_of(2, 1, R"({"refund": 1190, "method": "cash"})")).text("/refunds/0/id");
    shop.staff.remove(path + "/refunds/" + id)
        .expect(200, R"({"refunded": 0, "balance": -1190, "refunds": null,
        "invoices": [{"total": 2260}, {"total": -1190}]})");
    shop.staff.remove(path + "/refunds/" + id).expect(404);
    CHECK(account("assets:cash") == 0);
    reports(R"({"takings": 2260, "refunds": 0, "tax": 260})");
}

TEST_CASE_METHOD(Till, "an earlier refund that is taken back is owed for its own copy", "[api][money]") {
    sell(book_and_map);
    const std::string id = post("returns", copies_of(1, 1, R"({"refund": 1070})")).text("/refunds/0/id");
    post("returns", copies_of(2, 1, R"({"refund": 1190})")).expect(201);
    shop.staff.remove(path + "/refunds/" + id).expect(200, R"({"refunded": 1190, "balance": -1070})");
    reports(R"({"takings": 2260, "refunds": 1190, "tax": 70})");
}

TEST_CASE_METHOD(Till, "a part payment that went back pays for nothing", "[api][money]") {
    place(copies_of(1, 2));
    post("payment", R"({"amount": 2100})").expect(200);
    refund(2100).expect(201, R"({"balance": 2140})");
    post("adjustments", R"({"item": 1, "amount": -140})").expect(201, R"({"balance": 2000})");
    post("returns", copies_of(1)).expect(201, R"({"balance": 1000, "payment": "unpaid"})");
    post("payment").expect(200, R"({"balance": 0})");
    refund(30).expect(201, R"({"balance": 0, "reduced_total": 970})");
}

TEST_CASE_METHOD(Till, "a payment after a lost dispute is no surplus", "[api][money]") {
    by_card(book_and_map);
    post("shipment").expect(200);
    REQUIRE(stripe.dispute(session, "lost", shop.now()));
    shows(R"({"dispute": "lost"})");
    post("payment", R"({"amount": 2260})").expect(200);
    post("returns", copies_of(2, 1, R"({"refund": 1190})")).expect(201, R"({"reduced_total": 1070})");
}

TEST_CASE_METHOD(Till, "a refund lowers the charges unless it repays a debt, whenever a dispute is lost",
                 "[api][money]") {
    by_card(book_and_map);
    post("shipment").expect(200);
    const std::string steps = GENERATE("prd", "pdr", "rpd", "rdp", "dpr", "drp");
    CAPTURE(steps);
    for (const char step : steps) {
        if (step == 'p') post("payment", R"({"amount": 500})").expect(200);
        if (step == 'r') REQUIRE(stripe.refund(session, 700, shop.now()));
        if (step == 'd') REQUIRE(stripe.dispute(session, "lost", shop.now()));
        shop.settle();
    }
    CHECK(shows("{}").number("/reduced_total") == (steps == "prd" ? 2060 : 1560));
}

TEST_CASE_METHOD(Till, "a dispute of money that was refunded brings no tax back a second time",
                 "[api][money]") {
    by_card(book_and_map);
    post("shipment").expect(200);
    post("returns", copies_of(2, 1, R"({"refund": 1190})")).expect(201);
    shop.settle();
    REQUIRE(stripe.dispute(session, "lost", shop.now()));
    shows(R"({"dispute": "lost"})");
    reports(R"({"takings": 2260, "tax": 0})");
}

TEST_CASE_METHOD(Till, "the owner can switch cash off", "[api][money]") {
    shop.staff.get("/v1/settings")
        .expect(200, R"({"prices": "with-tax", "staff_payments": ["bank", "cash", "card"]})");
    for (const char* wrong : {"[]", R"(["stripe"])"})
        shop.staff.patch("/v1/settings", std::string(R"({"staff_payments": )") + wrong + "}").expect(400);
    shop.staff.patch("/v1/settings", R"({"staff_payments": ["bank", "card"]})").expect(200);
    place(by_post);
    post("payment", R"({"method": "cash"})").expect(400);
    post("payment").expect(200);
    post("returns", R"({"lines": [], "refund": 1, "method": "cash"})").expect(400);
}

TEST_CASE_METHOD(Till, "only the staff gives a line a price, and only a lower one", "[api][money]") {
    const auto at = [](int cost, int total) {
        return cart(filled(R"({"lines": [{"item": 1, "quantity": 2, "cost": $}], "expected_total": $})", cost,
                           total));
    };
    check_out(shop, at(900, 2190)).expect(400);
    shop.staff.new_key().post("/v1/checkouts", at(1071, 2532)).expect(400);
    shop.staff.new_key().post("/v1/checkouts", at(900, 2530)).expect(409, R"({"total": 2190})");
    const Client once = shop.staff.new_key();
    for (int twice = 0; twice < 2; ++twice)
        once.post("/v1/checkouts", at(900, 2190))
            .expect(201, R"({"order": 1, "lines": [{"cost": 900}], "tax": [{"amount": 143}]})");
    once.post("/v1/checkouts", at(800, 2190)).expect(422);
}

struct Trial : Till {
    Trial() : Till("", counter::test_key) {}
};

TEST_CASE_METHOD(Trial, "the accountant's file has each country, and marks tests", "[api][money]") {
    shop.staff.patch("/v1/settings", R"({"taxes": [{"class": "books", "rate": "7"}]})").expect(200);
    sell(by_post);
    shop.staff.patch(path + "/customer", R"({"address": {"country": "AT"}})").expect(200);
    sell(by_post);
    by_card(by_post);
    CHECK(
        report("from=2026-01-31&to=2026-01-31&format=csv&test=true").response.body.substr(3) ==
        "day,rate,takings,refunds,tax,currency,country,test\r\n2026-01-31,7,14.60,0.00,0.96,EUR,AT,false\r\n"
        "2026-01-31,7,14.60,0.00,0.96,EUR,DE,false\r\n2026-01-31,7,14.60,0.00,0.96,EUR,DE,true\r\n");
}

} // namespace bookstore::api::money_test
