/// \file
/// The question before a step of the staff that would issue an incomplete invoice.
#include "unit/api/counter.hpp"

namespace bookstore::api::incomplete_invoices_test {

using namespace counter;

const std::string question =
    R"({"type": "urn:bookstored:needs-confirmation", "questions": ["incomplete-invoice"]})";
const std::string no_address = R"({"customer": {"name": "A School", "email": "office@school.example"}})";
const std::string school = R"({"name": "A School", "address": )" + home_address + "}";

struct Office : Counter {
    Office() : Counter("seller = Marktstraße 1\ntax-number = DE111\nunpaid-days = 1\n") {}

    /// Confirms nothing.
    Answer unasked(const std::string& step, std::string_view body = {}) const {
        return shop.staff.post(path + "/" + step, body);
    }
    void set(std::string_view settings) {
        shop.staff.patch("/v1/settings", settings).expect(200);
        shop.settle();
    }
    void enter(std::string_view changes = "{}") {
        const Answer made = shop.staff.new_key().post("/v1/checkouts", cart(changes)).expect(201);
        path = filled("/v1/orders/$", made.number("/order"));
    }
    Json journal() const { return shop.staff.all("/v1/journal?limit=1000", "entries"); }
    /// The request changes nothing until it is confirmed. Its key then gets the first answer, even
    /// unconfirmed.
    void asks(const std::string& target, const std::string& body = "{}", const std::string& method = "POST") {
        CAPTURE(target);
        shop.settle();
        const Json before = journal();
        shop.staff.new_key().send(method, target, body).expect(409, question);
        shop.settle();
        CHECK(journal() == before);
        const Client once = shop.staff.new_key();
        const Answer made = once.send(method, target + "?confirm=incomplete-invoice", body);
        REQUIRE(made.status() < 300);
        shop.settle();
        const Json after = journal();
        CHECK(after.as_array().back().at("type") == "invoice.issued");
        once.send(method, target, body).expect(made.status());
        CHECK(journal() == after);
    }
};

TEST_CASE_METHOD(Office, "every step that issues an invoice asks about a missing seller", "[api][invoices]") {
    const std::string lack = GENERATE(R"({"seller": []})", R"({"tax_number": ""})");
    enter(R"({"due_days": 30})");
    set(lack);
    asks(path + "/shipment");
    unasked("invoices").expect(201); // it has one
    asks(path + "/invoices", R"({"replace": true})");
    asks(path + "/tax-class", R"({"item": 1, "tax_class": "goods"})");
    asks(path + "/customer", R"({"address": {"country": "AT"}})", "PATCH");
    shop.staff.patch(path + "/customer", R"({"address": {"city": "Wien"}})").expect(200);
    unasked("returns", R"({"refund": 0})").expect(201); // a credit note follows its invoice
    unasked("undo").expect(200);

    enter();
    asks(path + "/invoices");
    unasked("cancellation").expect(200);
    asks(path + "/undo");
    for (int night = 0; night < 4; ++night) { // a jump would pause the cancellations
        for (const char* process : {"catalog-0", "order-0", "frontend-0"})
            shop.kill(process);
        shop.skip(std::chrono::hours(20));
        shop.restart_all();
    }
    shop.run_until([&] { return shop.staff.get(path).text("/status") == "cancelled"; });
    asks(path + "/payment");
    unasked("shipment").expect(200);

    set(R"({"invoices": "always"})");
    asks("/v1/checkouts", cart());
    asks("/v1/sales", R"({"lines": [{"item": 1}], "payments": [{"method": "cash"}]})");
}

TEST_CASE_METHOD(Office, "an invoice needs its recipient's name and address", "[api][invoices]") {
    const std::string collected = merged(no_address, R"({"delivery": "pickup", "due_days": 30})");
    SECTION("a school collects its books") {
        enter(collected);
        asks(path + "/shipment");
        asks(path + "/invoices", R"({"replace": true})");
        unasked("invoices", R"({"replace": true, "billing": )" + school + "}").expect(201);
        unasked("invoices", R"({"replace": true})").expect(201);
        asks(path + "/invoices", R"({"replace": true, "billing": {"name": "Another School"}})");
    }
    SECTION("its order has the invoice's address") {
        enter(merged(collected, R"({"customer": {"name": "Ann", "billing": )" + school + "}}"));
        unasked("shipment").expect(200, R"({"invoices": [{"total": 1070}]})");
    }
    SECTION("the customer is erased") {
        enter(R"({"due_days": 30})");
        shop.staff.remove(path + "/customer?confirm=open-order").expect(204);
        asks(path + "/shipment");
    }
    SECTION("every order gets an invoice") {
        set(R"({"invoices": "always"})");
        asks("/v1/checkouts", cart(collected));
        enter();
        // A sale cannot name a recipient.
        shop.staff.post("/v1/sales", R"({"lines": [{"item": 1}], "payments": [{"method": "cash"}]})")
            .expect(201);
    }
}

TEST_CASE_METHOD(Office, "a tax on top needs no tax number", "[api][invoices]") {
    set(R"({"prices": "without-tax", "tax_number": ""})");
    enter();
    unasked("invoices").expect(201);
}

TEST_CASE_METHOD(Office, "a customer is never asked about an invoice", "[api][invoices]") {
    set(R"({"invoices": "always", "seller": []})");
    place(merged(no_address, filled(R"({"payment": $})", GENERATE("later", "stripe"))));
    shows(R"({"invoices": [{"total": 1070}]})");
}

TEST_CASE_METHOD(Office, "a step that has succeeded keeps its answer when the seller is removed",
                 "[api][invoices]") {
    enter(R"({"due_days": 30})");
    const Client once = shop.staff.new_key();
    once.post(path + "/invoices", R"({"replace": true})").expect(201);
    set(R"({"seller": []})");
    once.post(path + "/invoices", R"({"replace": true})").expect(201);
    shows(R"({"invoices": [{"total": 1460}]})");
}

TEST_CASE_METHOD(Office, "an order says that its invoice has lost its recipient", "[api][invoices]") {
    enter();
    unasked("invoices").expect(201);
    shop.staff.remove(path + "/customer?keep=invoices&confirm=open-order").expect(204);
    shows(R"({"customer": null, "invoices": [{"erased": null}]})");
    shop.staff.remove(path + "/customer").expect(204);
    shows(R"({"invoices": [{"erased": true}]})");
}

} // namespace bookstore::api::incomplete_invoices_test
