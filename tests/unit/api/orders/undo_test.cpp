/// \file
/// Each action of the back office, and then each way to undo it that the order offers.
#include "unit/api/accountant.hpp"

namespace bookstore::api::undo_test {

using namespace counter;
using Catch::Contains;

const std::string card_code = "BCDEFGHJKLNP2345";
const std::string the_map = R"({"lines": [{"item": 2, "quantity": 1}], "restock": true, )";
const std::string everything = R"({"lines": [{"item": 1, "quantity": 1}, {"item": 2, "quantity": 1}], )";
const std::string onto_card = filled(R"("method": "gift_card", "code": $, "new": false)", card_code);

struct Request {
    std::string path, body = "{}"; ///< a $ in a return is the suggested refund
};
const Request ship{"shipment"}, withdraw{"withdrawal"}, overpay{"payment", R"({"amount": 500})"};
const Request owe_map{"returns", the_map + R"("refund": "later"})"};
const Request keep_map{"returns", the_map + R"("refund": 0})"},
    return_map{"returns", the_map + R"("refund": $})"};
const Request lower_map{"adjustments", R"({"item": 2, "amount": -300})"};
const Request refund_for_map{"adjustments", R"({"item": 2, "amount": -300, "refund": {}})"};
const Request refund_debt{"returns", R"({"lines": [], "refund": $})"};
const Request write_off{"adjustments", R"({"write_off": true})"};

struct Press {
    std::string button;
    bool is_paid = true;
    std::vector<Request> earlier;
    Request request;
};

const std::vector<Press> presses{
    {"Mark as paid", false, {}, {"payment", R"({"amount": 500, "method": "cash"})"}},
    {"Mark as paid, by gift card",
     false,
     {},
     {"payment", filled(R"({"method": "gift_card", "code": $})", card_code)}},
    {"Ship, unpaid", false, {}, ship},
    {"Cancel, unpaid", false, {}, {"cancellation"}},
    {"Remove books, unpaid", false, {}, keep_map},
    {"Lower a price, unpaid", false, {}, lower_map},
    {"Write off the rest", false, {ship}, write_off},
    {"Another payment", true, {}, overpay},
    {"Ship", true, {}, ship},
    {"Cancel, paid back", true, {}, {"cancellation"}},
    {"Cancel, owed", true, {}, {"cancellation", R"({"restock": false, "refund": "later"})"}},
    {"Remove books, refunded now", true, {}, return_map},
    {"Remove books, owed", true, {}, owe_map},
    {"Remove books, kept", true, {}, keep_map},
    {"Refund money, before the shipment", true, {}, refund_for_map},
    {"Take a return, refunded now", true, {ship}, return_map},
    {"Take a return, refunded in part",
     true,
     {ship},
     {"returns", the_map + R"("refund": 500, "method": "cash"})"}},
    {"Take a return, store credit",
     true,
     {ship},
     {"returns", the_map + R"("refund": $, )" + onto_card + "}"}},
    {"Take a return, owed", true, {ship}, owe_map},
    {"Take a return, kept", true, {ship}, keep_map},
    {"Take a return, withdrawn", true, {ship, withdraw}, {"returns", everything + R"("refund": $})"}},
    {"Take a return, withdrawn and owed",
     true,
     {ship, withdraw},
     {"returns", everything + R"("refund": "later"})"}},
    {"Refund money, for a book", true, {ship}, refund_for_map},
    {"Refund money, for the shipping",
     true,
     {ship},
     {"adjustments", R"({"shipping": true, "amount": -300, "refund": {)" + onto_card + "}}"}},
    {"Refund money, for an owed return", true, {ship, owe_map}, refund_debt},
    {"Refund money, for a surplus", true, {overpay}, refund_debt},
    {"Lower a price", true, {ship}, lower_map},
    {"Keep the surplus", true, {overpay}, write_off}};

using Sums = std::map<std::string, std::int64_t>;

struct State {
    boost::json::object order; ///< without the members that tell of its past
    std::vector<std::int64_t> stock;
    Sums ledger;
};

struct Office : Accountant {
    Office()
        : Accountant("seller = Marktstraße 1\ntax-number = DE111\ninvoices = always\n"
                     "[mail]\nserver = smtp://127.0.0.1:2525\nfrom = shop@books.example\nalerts = none\n") {
        for (const char* book : {"/v1/books/1", "/v1/books/2"})
            shop.staff.patch(book, R"({"stock": 500})").expect(200);
        shop.staff.new_key()
            .post("/v1/gift-cards", filled(R"({"code": $, "amount": 900000})", card_code))
            .expect(201);
    }

    /// A new order of the book and the map. The last of `methods` pays the rest, and each other one 1.00.
    void begin(const std::vector<std::string>& methods) {
        const Answer made = shop.staff.new_key().post("/v1/checkouts", cart(book_and_map)).expect(201);
        path = filled("/v1/orders/$", made.number("/order"));
        for (const std::string& method : methods) {
            boost::json::object body{{"method", method}};
            if (method == "gift_card") body["code"] = card_code;
            if (&method != &methods.back()) body["amount"] = 100;
            post("payment", filled("$", body)).expect(200);
        }
    }
    Answer send(const Request& request) const {
        std::string body = request.body;
        if (body.contains('$')) {
            const std::string copies = body.starts_with(the_map)      ? "?lines=2"
                                       : body.starts_with(everything) ? ""
                                                                      : "?lines=";
            body = filled(body, shop.staff.get(path + "/suggested-refund" + copies).number("/refund"));
        }
        const Answer answer = post(request.path, body);
        CAPTURE(answer.request, answer.response.body);
        REQUIRE(answer.status() < 300);
        return answer;
    }
    Json order() const { return shop.staff.get(path).json(); }
    State state() {
        shop.settle();
        State now{order().as_object(), {stock(1), stock(2)}, {}};
        for (const char* member : {"invoices", "undoes", "actions", "undoable_refunds"})
            now.order.erase(member);
        const Json all = shop.staff.all("/v1/ledger?from=2026-01-01", "transactions");
        for (const Json& transaction : all.as_array())
            for (const Json& posting : transaction.at("postings").as_array())
                now.ledger[std::string(posting.at("account").as_string())] += posting.at("amount").as_int64();
        std::erase_if(now.ledger, [](const auto& sum) { return sum.second == 0; });
        return now;
    }
    void is_as(const State& before) {
        const State now = state();
        CHECK(filled("$", now.order) == filled("$", before.order));
        CHECK(now.stock == before.stock);
        CHECK(now.ledger == before.ledger);
    }
    /// Takes `refund` back. Only money moves, and the shop owes exactly that.
    void owes_again(const Json& refund) {
        State expected = state();
        const std::size_t papers = order().at("invoices").as_array().size();
        const std::int64_t amount = refund.at("amount").as_int64();
        const std::string method(refund.at("method").as_string());
        undo_refund(std::string(refund.at("id").as_string()));
        expected.ledger[method == "gift_card" ? "liabilities:gift-cards" : "assets:" + method] += amount;
        expected.ledger["assets:receivable"] -= amount;
        std::erase_if(expected.ledger, [](const auto& sum) { return sum.second == 0; });
        const State now = state();
        CHECK(now.order.at("balance").as_int64() == expected.order.at("balance").as_int64() - amount);
        CHECK(now.order.at("lines") == expected.order.at("lines"));
        CHECK(now.stock == expected.stock);
        CHECK(now.ledger == expected.ledger);
        CHECK(order().at("invoices").as_array().size() == papers);
    }
    bool offers(std::string_view action) const {
        return std::ranges::count(order().at("actions").as_array(), Json(action)) > 0;
    }
    /// The texts of the customer's mails since the last call.
    std::string new_mails() {
        shop.run_for(base::seconds(2));
        std::string texts;
        for (const ReceivedMail& mail : shop.outside.mails_to("reader@mail.example"))
            texts += mail.text;
        shop.outside.mails.clear();
        return texts;
    }
};

boost::json::array list_in(const Json& order, std::string_view member) {
    const Json* list = order.as_object().if_contains(member);
    return list == nullptr ? boost::json::array() : list->as_array();
}

TEST_CASE_METHOD(Office, "one press has one undo, which takes all of it back", "[api][undo]") {
    const auto [prices, methods] = GENERATE(table<std::string, std::vector<std::string>>(
        {{"with-tax", {"bank"}}, {"without-tax", {"gift_card", "cash"}}}));
    shop.staff.patch("/v1/settings", filled(R"({"prices": $})", prices)).expect(200);
    for (const Press& press : presses) {
        CAPTURE(press.button, prices);
        begin(press.is_paid ? methods : std::vector<std::string>());
        for (const Request& request : press.earlier)
            send(request);
        const State before = state();
        send(press.request);
        CHECK(state().order != before.order);
        CHECK(!offers("undo_refund"));
        const bool pays = press.request.path == "payment";
        REQUIRE(offers(pays ? "undo_payment" : "undo"));
        (pays ? shop.staff.remove(path + "/payment") : post("undo")).expect(200);
        is_as(before);
    }
}

TEST_CASE_METHOD(Office, "where only the money can be taken back, the shop owes it again", "[api][undo]") {
    const auto [prices, methods] = GENERATE(table<std::string, std::vector<std::string>>(
        {{"with-tax", {"bank"}}, {"without-tax", {"gift_card", "cash"}}}));
    shop.staff.patch("/v1/settings", filled(R"({"prices": $})", prices)).expect(200);
    int undone = 0;
    for (const Press& press : presses) {
        if (!press.is_paid) continue;
        CAPTURE(press.button, prices);
        begin(methods);
        for (const Request& request : press.earlier)
            send(request);
        shop.staff.remove(path + "/customer?confirm=open-order").expect(204); // "undo" is no longer offered
        const boost::json::array refunds = list_in(send(press.request).json(), "refunds");
        if (refunds.empty()) continue;
        REQUIRE((offers("undo_refund") && !offers("undo")));
        CHECK(filled("$", order().at("undoable_refunds")) == each(refunds, "id"));
        for (const Json& refund : refunds) {
            owes_again(refund);
            ++undone;
        }
    }
    CHECK(undone >= 10);
}

TEST_CASE_METHOD(Office, "a return whose refund is taken back is owed, and no paper keeps its money",
                 "[api][undo]") {
    begin({"bank"});
    if (GENERATE(false, true)) send(ship);
    const State before = state();
    const Json refund = send(return_map).json("/refunds/0");
    new_mails();
    owes_again(refund);
    shows(R"({"balance": -1190, "flags": ["refund_due"], "invoices": [{"total": 2650}, {"total": -1190}]})");
    CHECK_THAT(new_mails(), Contains("We owe you €11.90") && !Contains("Kept"));
    SECTION("it is refunded") {
        send(refund_debt).expect(201, R"({"balance": 0, "refunded": 1190, "flags": null})");
        CHECK(rows("book")["Map"] == Money{1190, 1190});
    }
    SECTION("the rest of the step is undone") {
        post("undo").expect(200);
        is_as(before);
    }
}

TEST_CASE_METHOD(Office, "a withdrawn customer reads that the shipping is owed again", "[api][undo]") {
    begin({"bank"});
    send(ship);
    send(withdraw);
    const Json refund = send({"returns", everything + R"("refund": $})"}).json("/refunds/0");
    new_mails();
    owes_again(refund);
    CHECK_THAT(new_mails(), Contains("by mistake") && Contains("We owe you €26.50") && !Contains("€22.60"));
    send(refund_debt).expect(201, R"({"balance": 0, "refunded": 2650, "flags": null})");
}

TEST_CASE_METHOD(Office, "a price that was lowered for a refund rises again without that refund",
                 "[api][undo]") {
    begin({"bank"});
    const State before = state();
    const std::string id = send(refund_for_map).text("/refunds/0/id");
    new_mails();
    const Client once = shop.staff.new_key();
    for (int n = 0; n < 2; ++n)
        once.remove(path + "/refunds/" + id)
            .expect(200, R"({"invoices": [{"total": 2650}, {"total": -300}, {"total": 300}]})");
    is_as(before);
    CHECK_THAT(new_mails(), Contains("€3.00") && !Contains("We owe you"));
}

TEST_CASE_METHOD(Office, "an earlier refund is offered alone, and the last one only with its step",
                 "[api][undo]") {
    begin({"bank"});
    const Json earlier = send(refund_for_map).json("/refunds/0");
    send(return_map)
        .expect(201, filled(R"({"undoes": "return", "undoable_refunds": [$]})", earlier.at("id")));
    owes_again(earlier);
}

} // namespace bookstore::api::undo_test
