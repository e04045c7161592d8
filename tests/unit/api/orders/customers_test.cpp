/// \file
/// Corrections and erasure of personal data. tests/system/orders/erasure_test.py searches the files.
#include <catch2/catch.hpp>

#include "unit/api/counter.hpp"

namespace bookstore::api::customers_test {

const std::string other_customer = R"({"name": "Right", "email": "right@mail.example",
    "address": {"line1": "Street 2", "city": "Town", "postal_code": "12345", "country": "DE"}})";

struct OneOrder {
    Shop shop{{.orders = 2, .settings = pay_later}};
    const Client& staff = shop.staff;
    const Client customer = shop.guest.key(check_out(shop).expect(201).text("/key"));

    std::string orders_of(const std::string& email) const {
        return each(staff.get("/v1/orders?email=" + email).json("/orders"), "order");
    }
};

TEST_CASE_METHOD(OneOrder, "only the staff changes a customer, and only to valid data", "[api][customers]") {
    customer.remove("/v1/orders/1/customer").expect(401);
    customer.patch("/v1/orders/1/customer", R"({"name": "N"})").expect(401);
    staff.remove("/v1/orders/999/customer").expect(404);
    staff.with("If-Match", "\"99\"").remove("/v1/orders/1/customer").expect(412);
    staff.patch("/v1/orders/1/customer", R"({"email": "invalid"})").expect(400);
    CHECK(staff.get("/v1/orders/1").json("/customer") == parse(cart()).at("customer"));
}

TEST_CASE_METHOD(OneOrder, "an erased customer stays erased, and the rest of the order stays",
                 "[api][customers]") {
    CHECK(orders_of("READER@mail.example") == "[1]");
    Json order = staff.get("/v1/orders/1").json();
    REQUIRE(order.as_object().erase("customer") == 1);
    REQUIRE(order.as_object().erase("address_lines") == 1);
    staff.remove("/v1/orders/1/customer?confirm=open-order").expect(204);
    staff.remove("/v1/orders/1/customer").expect(204);
    staff.patch("/v1/orders/1/customer", other_customer).expect(409);
    customer.post("/v1/checkouts", cart()).expect(201, R"({"order": 1})");
    CHECK(staff.get("/v1/orders/1").json() == order);
    CHECK(orders_of("READER@mail.example") == "[]");
}

TEST_CASE_METHOD(OneOrder, "a corrected customer is found by the new address only", "[api][customers]") {
    CHECK(staff.patch("/v1/orders/1/customer", other_customer).json("/customer") == parse(other_customer));
    CHECK(orders_of("READER@mail.example") == "[]");
    CHECK(orders_of("RIGHT@mail.example") == "[1]");
}

TEST_CASE_METHOD(OneOrder, "a customer may have a phone, a note and a domain in Unicode",
                 "[api][customers][limits]") {
    check_out(shop, cart("{}", "zq@Bücher.example")).expect(201);
    CHECK(staff.get("/v1/orders/2").text("/customer/email") == "zq@xn--bcher-kva.example");
    CHECK(orders_of("zq@b%C3%BCcher.example") == "[2]");
    for (const char* email : {"", "ü@mail.example", "zq@bü cher.example", "zq@ü＠mail.example"})
        check_out(shop, cart("{}", email)).expect(400);
    const auto set = [&](std::size_t phone, std::size_t note) {
        return staff.patch("/v1/orders/1/customer", filled(R"({"phone": $, "note": $})",
                                                           std::string(phone, '1'), std::string(note, 'n')));
    };
    CHECK(set(40, 1'000).expect(200).text("/customer/note").size() == 1'000);
    set(41, 1).expect(400);
    set(1, 1'001).expect(400);
    staff.patch("/v1/orders/1/customer", R"({"billing": {"name": "N"}})").expect(400);
}

TEST_CASE("customers without an e-mail address share no limit", "[api][customers][limits]") {
    Shop shop({.settings = pay_later + "mails-per-address-max = 1\n", .credentials = false});
    for (const int status : {201, 429}) {
        shop.guest.post("/v1/checkouts", cart()).expect(status);
        shop.guest.post("/v1/checkouts", cart(R"({"delivery": "pickup", "customer": {"name": "A"}})"))
            .expect(201);
    }
}

struct NamedOrders {
    Shop shop{{.settings = pay_later + "invoices = always\n",
               .books = "id,title,topic,price,stock\n1,Tides,sea,1,1000"}};

    void place(std::string_view name) const {
        shop.staff
            .post("/v1/checkouts?confirm=incomplete-invoice",
                  cart(filled(R"({"delivery": "pickup", "customer": {"name": $, "phone": "1"}})", name)))
            .expect(201);
    }
    std::string found(std::string_view text, const std::string& more = "") const {
        return each(shop.staff.all("/v1/orders?q=" + http::percent_encode(text) + more, "orders"), "order");
    }
};

TEST_CASE_METHOD(NamedOrders, "orders are found by parts of a name, or by an invoice", "[api][customers]") {
    for (const char* name : {"Firma Müller-Groß", "Café O’Test", "MUELLER 24", "山田書店"})
        place(name);
    const std::string invoice = shop.staff.get("/v1/orders/2").text("/invoices/0/number");
    for (const auto& [text, orders] :
         std::vector<std::pair<std::string, std::string>>{{"MÜLL", "[1,3]"},
                                                          {"mueller", "[1,3]"},
                                                          {"uller", "[1]"},
                                                          {"gross, firma", "[1]"},
                                                          {"cafe o'test", "[2]"},
                                                          {"otest", "[2]"},
                                                          {"mullergross", "[1]"},
                                                          {"24", "[3]"},
                                                          {"田書", "[4]"},
                                                          {invoice, "[2]"},
                                                          {"firma cafe", "[]"},
                                                          {"%", "[]"},
                                                          {",", "[]"}}) {
        CAPTURE(text);
        CHECK(found(text) == orders);
    }
    shop.staff.get("/v1/orders?after=2&q=" + invoice).expect(200, R"({"orders": []})");
    shop.staff.post("/v1/orders/1/cancellation").expect(200);
    CHECK(found("müller", "&status=open&limit=1") == "[3]");
    for (const std::string& wrong :
         std::vector<std::string>{"", "%20", "%ff", "a%00b", std::string(201, 'a')})
        shop.staff.get("/v1/orders?q=" + wrong).expect(400);

    for (int n = 0; n < 300; ++n) // more than one read takes
        shop.staff.post("/v1/orders", copies_of(1)).expect(201);
    place("Müller");
    CHECK(found("müller", "&limit=1") == "[1,3,305]");
    CHECK(found("müller", "&limit=1&sort=newest") == "[305,3,1]");
}

TEST_CASE_METHOD(NamedOrders, "erased and corrected names are not found", "[api][customers]") {
    for (int n = 0; n < 4; ++n)
        place("Former");
    shop.restart_all();
    CHECK(found("former") == "[1,2,3,4]"); // each search leaves the names in memory
    shop.staff.remove("/v1/orders/1/customer?confirm=open-order").expect(204);
    CHECK(found("former") == "[2,3,4]");
    shop.staff.remove("/v1/orders/2/customer?keep=invoices&confirm=open-order").expect(204);
    CHECK(found("former") == "[3,4]");
    shop.staff.patch("/v1/orders/3/customer", R"({"name": "Right"})").expect(200);
    for (int n = 0; n < 2; ++n) {
        CHECK(found("former") == "[4]");
        CHECK(found("right") == "[3]");
        shop.restart_all();
    }
}

TEST_CASE_METHOD(NamedOrders, "a name that is entered after an erasure is found", "[api][customers]") {
    place("Former");
    shop.staff.remove("/v1/orders/1/customer?keep=invoices&confirm=open-order").expect(204);
    CHECK(found("right") == "[]");
    shop.staff.patch("/v1/orders/1/customer", R"({"name": "Right"})").expect(200);
    CHECK(found("right") == "[1]");
}

TEST_CASE_METHOD(NamedOrders, "an erasure that is not on the disk yet hides no later name",
                 "[api][customers]") {
    place("Former");
    shop.staff.remove("/v1/orders/1/customer?confirm=open-order").expect(204);
    place("Later");
    CHECK(found("er") == "[2]");
}

TEST_CASE("a search finds an order by the words of one title", "[api][customers]") {
    counter::Counter till;
    till.shop.staff.patch("/v1/books/2", R"({"title": "Über O'Brien"})").expect(200);
    till.place(counter::book_and_map);
    const auto found = [&](const std::string& words) {
        return till.shop.staff.get("/v1/orders?q=" + words).expect(200).json("/orders").as_array().size();
    };
    CHECK(found("book") == 1);
    CHECK(found("obrien+ueber") == 1);
    CHECK(found("book+obrien") == 0);
    CHECK(found("1070") == 0);
}

} // namespace bookstore::api::customers_test
