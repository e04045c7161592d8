/// \file
/// Purchase prices, the value of the stock, margins, and returns to suppliers.
#include <catch2/catch.hpp>

#include "unit/api/supply/owner.hpp"

namespace bookstore::api::value_test {

TEST_CASE_METHOD(Owner, "the manual's example of the stock's value holds to the cent", "[api][value]") {
    receive(1, 10, R"({"purchase_discount": "42"})").expect(200);
    is_worth(10, 11600);
    receive(1, 30, R"({"purchase_discount": 46})").expect(200);
    is_worth(40, 44000);
    const std::string order = sell(1, 3, 1800);
    is_worth(37, 40700);
    has_margin(3, 5400, 3300);
    receive(1, 3, R"({"purchase_price": 1500})", "R-17").expect(200);
    is_worth(40, 45200);
    post(order + "/returns", copies_of(1, 1, R"({"refund": 1800})")).expect(201);
    is_worth(41, 46300);
    has_margin(2, 3600, 2200);
    post("/v1/supplier-returns", copies_of(1, 10)).expect(201, R"({"credit": 10800, "lines": [
        {"item": 1, "title": "Tides", "quantity": 10, "last_delivery": "2026-01-31", "purchase_price": 1080}]})");
    is_worth(31, 35007);
    count(1, 30);
    is_worth(30, 33878);
}

TEST_CASE_METHOD(Owner, "a first purchase price values the copies, and a later one only on request",
                 "[api][value]") {
    count(1, 4);
    const std::string order = sell(1, 1, 2000);
    stock("topic=sea")
        .expect(200, R"({"rows": [{"copies": 3, "value": null}], "total": {"copies_without_value": 3}})");
    supply(1, R"({"purchase_price": 1000})").expect(200, R"({"purchase_price": 1000, "supplier": "Quay"})");
    is_worth(3, 3000);
    margins().expect(200, R"({"total": {"copies": 0, "sales": 0, "copies_without_value": 1}})");
    post(order + "/returns", copies_of(1, 1, R"({"refund": 2000})")).expect(201);
    is_worth(4, 4000);
    margins().expect(200, R"({"rows": []})");

    supply(1, R"({"purchase_price": 1500})").expect(200);
    is_worth(4, 4000);
    count(1, 5);
    is_worth(5, 5000);
    receive(1, 1, "{}").expect(200);
    is_worth(6, 6500);
    supply(1, R"({"purchase_price": 1500, "revalue": true})").expect(200);
    is_worth(6, 9000);
    supply(1, R"({"purchase_price": null})").expect(200, R"({"purchase_price": null})");
    is_worth(6, 9000);
    shop.staff.patch("/v1/books/1", R"({"delta": 2, "purchase_price": 0})").expect(200);
    is_worth(8, 9000);
    shop.restart_all();
    shop.staff.get("/v1/books/1/supply").expect(200, R"({"purchase_price": null})");
}

TEST_CASE_METHOD(Owner, "an undone loss brings back the value that it took", "[api][value]") {
    supply(1, R"({"purchase_price": 1000})").expect(200);
    receive(1, 2, R"({"purchase_price": 0})").expect(200);
    const std::string pickup = cart(merged(R"({"delivery": "pickup"})", copies_of(1, 2)));
    const std::string order =
        filled("/v1/orders/$", post("/v1/checkouts", pickup).expect(201).number("/order"));
    const auto lose = [&] { post(order + "/cancellation", R"({"restock": false})").expect(200); };
    lose();
    post(order + "/undo").expect(200);
    is_worth(2, 0);

    // A count finds the copies before the undoing. That loss is then no part of the next one.
    lose();
    count(1, 2);
    post(order + "/undo").expect(200);
    is_worth(2, 2000);
    lose();
    post(order + "/undo").expect(200);
    is_worth(2, 2000);
}

TEST_CASE_METHOD(Owner, "a wrong purchase price or report is refused", "[api][value]") {
    for (const char* terms :
         {R"({"purchase_price": -1})", R"({"purchase_price": 10000000001})",
          R"({"purchase_price": 1, "purchase_discount": "1"})", R"({"purchase_discount": "100.001"})",
          R"({"purchase_discount": -1})", R"({"purchase_discount": "REG"})", R"({"purchase_discount": true})",
          R"({"purchase_discount": 1e300})", R"({"delta": -1, "purchase_price": 1})"})
        receive(2, 1, terms).expect(400);
    post("/v1/stock-changes", R"({"changes": [{"item": 2, "counted": 9, "purchase_price": 1}]})").expect(400);
    post("/v1/book-batches", R"({"books": [{"id": 2, "purchase_discount": "x"}]})").expect(400);
    supply(2, R"({"revalue": true})").expect(400);
    for (const char* query : {"at=today", "unsold_since=2026-02-30", "after=1", "after=0.x",
                              "after=", "limit=10001", "supplier=", "sort=title", "format=csv&limit=5"})
        stock(query).expect(400);
    margins("&by=tax").expect(400);
    shop.staff.get("/v1/reports/margins?from=2020-01-01&to=2026-01-01").expect(400);
    stock().expect(200, R"({"total": {"copies": 6, "value": 0, "copies_without_value": 6}})");

    receive(1, 10'000'000'000, R"({"purchase_price": 10000000000})", "", "?confirm=purchase-price")
        .expect(200);
    shop.staff.repeating().get("/v1/reports/stock-movements?from=2026-01-31&to=2026-01-31").expect(422);
    stock().expect(422, R"({"type": "urn:bookstored:report-too-large"})");
    post("/v1/supplier-returns", copies_of(1, 1'000'000)).expect(201);
    supply(1, R"({"purchase_price": 1, "revalue": true})").expect(200);
    is_worth(9'999'000'000, 9'999'000'000);
}

TEST_CASE("a discount is off the list price without tax, and margins have no tax", "[api][value]") {
    Owner owner({.settings = untaxed + "tax = books 7\n"});
    const bool on_top = GENERATE(false, true);
    if (on_top) owner.shop.staff.patch("/v1/settings", R"({"prices": "without-tax"})").expect(200);
    owner.receive(2, 1, R"({"purchase_discount": 37.5})").expect(200);
    const int price = on_top ? 669 : 625;
    owner.shop.staff.get("/v1/books/2/supply").expect(200, filled(R"({"purchase_price": $})", price));
    owner.sell(2, 1, 1070);
    owner.has_margin(1, on_top ? 1070 : 1000, price);
}

TEST_CASE_METHOD(Owner, "copies count until they are handed over, and each step on its own day",
                 "[api][value]") {
    receive(1, 5, R"({"purchase_price": 1000})").expect(200);
    post("/v1/reservations", copies_of(1)).expect(201);
    const std::string order = filled(
        "/v1/orders/$",
        check_out(shop, cart(copies_of(1, 2, R"({"delivery": "pickup"})"))).expect(201).number("/order"));
    post(order + "/payment").expect(200);
    is_worth(5, 5000);
    has_margin(0, 0, 0);
    const Json first_day = stock("at=2026-01-31").json();
    next_day();
    post(order + "/shipment").expect(200);
    stock("topic=sea")
        .expect(200, R"({"rows": [{"last_sale": "2026-02-01", "last_delivery": "2026-01-31"}]})");
    post(order + "/undo").expect(200);
    stock("topic=sea").expect(200, R"({"rows": [{"copies": 5, "last_sale": null}]})");
    post(order + "/shipment").expect(200);
    next_day();
    post(order + "/adjustments", R"({"item": 1, "amount": -400})").expect(201);
    post(order + "/returns", copies_of(1, 1, R"({"restock": false, "refund": 2200})")).expect(201);
    margins("&by=day").expect(200, R"({"rows": [{"day": "2026-01-31", "copies": 0},
        {"day": "2026-02-01", "copies": 2, "sales": 4000, "purchase_value": 2000},
        {"day": "2026-02-02", "copies": -1, "sales": -2200, "purchase_value": 0}]})");
    supply(1, R"({"purchase_price": 1, "revalue": true})").expect(200);
    CHECK(stock("at=2026-01-31").json() == first_day);
    stock("at=2026-01-30").expect(200, R"({"rows": [], "total": {"copies": 0}})");
    stock("at=2030-01-01&topic=sea").expect(200, R"({"at": "2026-02-02", "total": {"value": 3}})");
}

TEST_CASE_METHOD(Owner, "an undone delivery takes out what it brought, and spares the other copies",
                 "[api][value]") {
    book_note(10, 1000, R"({"reason": "first"})");
    next_day();
    const std::int64_t wrong = book_note(10, 10000);
    SECTION("at once") {
        undo(wrong);
        is_worth(10, 10000);
        post("/v1/supplier-returns", copies_of(1))
            .expect(
                201,
                R"({"lines": [{"last_delivery": "2026-01-31", "reason": "first", "purchase_price": 1000}]})");
        stock("topic=sea").expect(200, R"({"rows": [{"last_delivery": "2026-01-31"}]})");
    }
    SECTION("after a sale at the wrong average") {
        sell(1, 5, 2000);
        undo(wrong);
        is_worth(5, 5000);
    }
    SECTION("after a cheaper delivery") {
        book_note(100, 100);
        undo(wrong);
        is_worth(110, 20000);
    }
    SECTION("after a revaluation") {
        supply(1, R"({"purchase_price": 700, "revalue": true})").expect(200);
        undo(wrong);
        is_worth(10, 7000);
    }
    SECTION("after a correction of its price and quantity") {
        const std::int64_t correction = book_note(
            8, 1200,
            filled(
                R"({"replaces": $, "replaced_entries": 1, "matches": [{"row": 0, "item": 1, "booked": 10}]})",
                wrong));
        is_worth(18, 19600);
        undo(correction);
        is_worth(20, 110000);
        book_note(
            10, 1100,
            filled(
                R"({"replaces": $, "replaced_entries": 3, "matches": [{"row": 0, "item": 1, "booked": 10}]})",
                wrong));
        is_worth(20, 21000);
    }
}

TEST_CASE_METHOD(Owner, "files give purchase prices, and their undoing takes a first one back",
                 "[api][value]") {
    const std::int64_t wrong =
        import("catalogue", R"([{"id": 2, "purchase_price": 1070}])", R"({"update": true})");
    stock("supplier=Quay").expect(200, R"({"total": {"value": 4280}})");
    undo(wrong);
    stock("supplier=Quay").expect(200, R"({"total": {"value": 0, "copies_without_value": 4}})");
    import("prices", R"([{"id": 2, "cost": 1000, "purchase_discount": "40"}])");
    stock("supplier=Quay").expect(200, R"({"total": {"value": 2400}})");
    import("count", R"([{"id": 2, "stock": 5, "purchase_price": 1}])");
    import("delivery",
           R"([{"id": 2, "stock": 1, "purchase_price": 100}, {"id": 2, "stock": 2, "purchase_price": 200},
                           {"id": 3, "stock": 0, "purchase_price": 9},
                           {"title": "New", "topic": "sea", "cost": 1000, "stock": 2, "purchase_discount": 30}])",
           R"({"add_new": true})");
    import("delivery", R"([{"id": 2, "stock": 1, "purchase_price": null}])");
    stock().expect(200, R"({"rows": [{"item": 2, "copies": 9, "value": 3700}, {"item": 3, "value": null},
                                     {"title": "New", "copies": 2, "value": 1400}]})");
}

TEST_CASE_METHOD(Owner, "the reports have filters, groups, pages and CSV", "[api][value]") {
    receive(1, 3, R"({"purchase_price": 500})").expect(200);
    supply(2, R"({"purchase_price": 600})").expect(200);
    sell(2, 1, 1070);
    next_day();
    sell(1, 1, 2000);
    sell(3, 1, 500);
    const auto items = [&](const std::string& query) {
        return each(shop.staff.all("/v1/reports/stock?limit=1&" + query, "rows"), "item");
    };
    CHECK(items("sort=item") == "[1,2,3]");
    CHECK(items("sort=value") == "[2,1,3]");
    CHECK(items("unsold_since=2026-02-01") == "[2]");
    CHECK(items("unsold_since=2026-01-31") == "[]");
    CHECK(items("at=2026-01-31&unsold_since=1970-01-01") == "[1,3]");
    CHECK(items("supplier=Quay&topic=land") == "[2]");
    stock("limit=1&after=0.1")
        .expect(200, R"({"total": {"copies": 6, "value": 2800, "copies_without_value": 1}})");
    CHECK(stock("format=csv").response.body ==
          "\xef\xbb\xbfitem,title,isbn,topic,supplier,copies,value,last_sale,last_delivery,currency\r\n"
          "1,Tides,978-1000000016,sea,Quay,2,10.00,2026-02-01,2026-01-31,EUR\r\n"
          "2,'=Maps,,land,Quay,3,18.00,2026-01-31,,EUR\r\n3,Dunes,,land,,1,,2026-02-01,,EUR\r\n");

    CHECK(each(shop.staff.all("/v1/reports/margins?from=2026-01-01&to=2026-12-31&limit=1", "rows"),
               "margin") == "[1500,470,0]");
    margins("&by=topic")
        .expect(
            200,
            R"({"rows": [{"topic": "sea"}, {"topic": "land", "margin": 470, "copies_without_value": 1}]})");
    margins("&by=supplier")
        .expect(200, R"({"rows": [{"supplier": "Quay", "copies": 2, "margin": 1970}, {"supplier": null}]})");
    CHECK(margins("&format=csv").response.body ==
          "\xef\xbb\xbfitem,title,copies,sales,purchase_value,margin,copies_without_value,currency\r\n"
          "1,Tides,1,20.00,5.00,15.00,0,EUR\r\n2,'=Maps,1,10.70,6.00,4.70,0,EUR\r\n3,Dunes,0,0.00,0.00,0.00,"
          "1,EUR\r\n");
    CHECK_THAT(margins("&format=csv&by=day").response.body,
               Catch::Contains("\r\n2026-01-31,1,10.70,6.00,4.70,0,EUR\r\n"));
}

TEST_CASE_METHOD(Owner, "the totals of the stock's pages add up to the whole total", "[api][value]") {
    receive(1, 3, R"({"purchase_price": 500})").expect(200);
    supply(2, R"({"purchase_price": 600})").expect(200);
    const Answer first =
        stock("limit=1&total=page").expect(200, R"({"total": {"copies": 3, "value": 1500}})");
    const Answer rest = stock("total=page&after=" + first.text("/next")), whole = stock("limit=1");
    CHECK(rest.number("/total/value") > 0);
    for (const char* figure : {"/total/copies", "/total/value", "/total/copies_without_value"})
        CHECK(first.number(figure) + rest.number(figure) == whole.number(figure));
    stock("total=none").expect(400);
}

TEST_CASE_METHOD(Owner, "the margins' CSV has each of more books than one read returns", "[api][value]") {
    constexpr int first = 100, books = 20'100;
    for (int batch = first; batch < first + books; batch += 100) {
        std::string rows, lines;
        for (int id = batch; id < batch + 100; ++id) {
            const std::string comma = id == batch ? "" : ",";
            rows += comma + filled(R"({"id": $, "title": $, "topic": "t", "cost": 9, "stock": 1})", id,
                                   std::to_string(id));
            lines += comma + filled(R"({"item": $})", id);
        }
        post("/v1/book-batches", R"({"books": [)" + rows + "]}").expect(200);
        post("/v1/orders", R"({"lines": [)" + lines + "]}").expect(201);
    }
    const std::string csv =
        shop.staff.get("/v1/reports/margins?from=2026-01-31&to=2026-01-31&format=csv").response.body;
    CHECK(std::ranges::count(csv, '\n') == books + 1);
    CHECK_THAT(csv, Catch::Contains("\r\n20099,") && Catch::Contains("\r\n20100,"));
}

TEST_CASE("an item without a stock counts at its purchase price, and a test order only on request",
          "[api][value]") {
    Owner owner({.settings = untaxed, .stripe_key = "sk_test_stand_in"});
    Shop& shop = owner.shop;
    owner
        .post(
            "/v1/books",
            R"({"id": 4, "title": "Card", "topic": "t", "cost": 300, "stock": 0, "untracked": true, "purchase_price": 90})")
        .expect(201);
    owner.post(owner.sell(4, 3, 300) + "/returns", copies_of(4, 1, R"({"refund": 300})")).expect(201);
    owner.has_margin(2, 600, 180);
    owner.post("/v1/supplier-returns", copies_of(4)).expect(409, R"({"type": "urn:bookstored:untracked"})");

    owner.receive(1, 2, R"({"purchase_price": 1000})").expect(200);
    check_out(shop, cart(R"({"delivery": "pickup", "payment": "stripe"})")).expect(201);
    REQUIRE(shop.outside.stripe.pay(shop.outside.stripe.sessions().back().id, shop.now()));
    shop.settle();
    owner.post("/v1/orders/2/shipment?confirm=test-order").expect(200);
    owner.is_worth(1, 1000);
    owner.has_margin(2, 600, 180);
    owner.margins("&test=true").expect(200, R"({"total": {"copies": 3, "margin": 1420}})");
}

TEST_CASE_METHOD(Owner, "a corrected first price also corrects the copies that it has valued",
                 "[api][value]") {
    count(1, 10);
    const std::int64_t note = book_note(12, 6000);
    const std::int64_t correction = book_note(
        10, 600,
        filled(R"({"replaces": $, "replaced_entries": 1, "matches": [{"row": 0, "item": 1, "booked": 12}]})",
               note));
    is_worth(20, 12'000);
    undo(correction);
    is_worth(22, 132'000);
}

TEST_CASE_METHOD(Owner, "copies that turn up are no delivery, and a count takes a wrong return back",
                 "[api][value]") {
    receive(1, 10, R"({"purchase_price": 1000})", "A1").expect(200);
    receive(1, 9, R"({"purchase_price": 1950})", "A2").expect(200);
    next_day();
    post("/v1/stock-changes", R"({"reason": "found", "changes": [{"item": 1, "delta": 1}]})").expect(200);
    is_worth(20, 29'000);
    stock("topic=sea").expect(200, R"({"rows": [{"last_delivery": "2026-01-31"}]})");
    post("/v1/supplier-returns", R"({"lines": [{"item": 1, "quantity": 15}]})")
        .expect(201,
                R"({"lines": [{"reason": "A1", "last_delivery": "2026-01-31", "purchase_price": 1000}]})");
    post("/v1/stock-changes", R"({"changes": [{"item": 1, "counted": 20}]})").expect(200);
    is_worth(20, 29'000);
}

TEST_CASE_METHOD(Owner, "only free copies go back to a supplier, once for a key, with a slip",
                 "[api][value]") {
    receive(1, 4, R"({"purchase_price": 1160})", "R-<1>").expect(200);
    check_out(shop, cart(R"({"delivery": "pickup"})")).expect(201);
    post("/v1/supplier-returns",
         R"({"lines": [{"item": 2}, {"item": 1, "quantity": 2}, {"item": 1, "quantity": 2}]})")
        .expect(409, R"({"type": "urn:bookstored:out-of-stock", "short": [{"item": 1, "stock": 3}]})");
    post("/v1/supplier-returns", copies_of(9)).expect(404);
    post("/v1/supplier-returns", R"({"lines": []})").expect(400);
    post("/v1/supplier-returns", R"({"lines": [)" + repeated(R"({"item": 2})", 501) + "]}").expect(400);

    const std::string parcel =
        R"({"supplier": "Quay & Co", "reason": "RA 7", "clear_minimum": true, "lines": [{"item": 1, "quantity": 3}, {"item": 2}]})";
    const Answer made =
        shop.staff.key("parcel")
            .post("/v1/supplier-returns", parcel)
            .expect(201, R"({"day": "2026-01-31", "by": "alice", "credit": 3480, "copies_without_price": 1,
                         "lines": [{"reason": "R-<1>"}, {"purchase_price": null, "last_delivery": null, "reason": null}]})");
    receive(1, 1, R"({"purchase_price": 1})").expect(200);
    shop.restart_all();
    CHECK(shop.staff.key("parcel").post("/v1/supplier-returns", parcel).expect(201).json() == made.json());
    CHECK(shop.staff.get(made.header("Location")).json() == made.json());
    shop.guest.get("/v1/books/2").expect(200, R"({"stock": 3})");
    shop.staff.get("/v1/reorder").expect(200, R"({"books": []})");
    shop.staff.get("/v1/supplier-returns/1/slip").expect(404, R"({"type": "urn:bookstored:unknown-return"})");

    const std::string slip = made.header("Location") + "/slip";
    CHECK_THAT(shop.staff.get(slip).expect(200).response.body, Catch::Contains("Quay &amp; Co") &&
                                                                   Catch::Contains("R-&lt;1&gt;") &&
                                                                   Catch::Contains("€34.80"));
    CHECK_THAT(
        shop.staff.with("Accept", "text/plain").get(slip).response.body,
        Catch::Contains("RA 7\n\n3 × Tides, ISBN 9781000000016\n    Delivered: January 31, 2026, R-<1>\n"
                        "    3 × €11.60 = €34.80\n1 × =Maps\n\n4 copies in all.\n"
                        "Expected credit, without tax: €34.80\nThis amount does not include"));
}

TEST_CASE_METHOD(Owner, "the staff finds books by their supplier", "[api][value]") {
    supply(3, R"({"supplier": "Quay \"2\""})").expect(200);
    shop.staff.get("/v1/suppliers").expect(200, R"({"suppliers": ["Quay", "Quay \"2\""]})");
    const auto found = [&](const std::string& query) {
        return each(shop.staff.all("/v1/books?limit=1&" + query, "books"), "id");
    };
    CHECK(found("supplier=Quay") == "[1,2]");
    CHECK(found("supplier=quay&sort=price") == "[2,1]");
    CHECK(found("supplier=Quay&in_stock=true") == "[2]");
    CHECK(found("supplier=Quay%20%222%22&q=dunes") == "[3]");
    shop.guest.get("/v1/books?limit=1&supplier=Quay").expect(401);
    supply(1, R"({"supplier": null})").expect(200);
    CHECK(found("supplier=Quay") == "[2]");
}

TEST_CASE("the reports are the same on every order server, and after a restore", "[api][value]") {
    Owner owner({.orders = 3, .settings = untaxed});
    Shop& shop = owner.shop;
    owner.book_note(7, 1001);
    owner.receive(1, 2, R"({"purchase_price": 333})").expect(200);
    const std::string order = owner.sell(1, 4, 1900);
    owner.next_day();
    owner.undo(owner.book_note(3, 5000));
    owner.post(order + "/returns", copies_of(1)).expect(201);
    const std::string slip = owner.post("/v1/supplier-returns", copies_of(1)).expect(201).header("Location");
    const auto reports = [&] {
        return Json{owner.stock().json(), owner.stock("at=2026-01-31").json(),
                    owner.margins("&by=day").json(), shop.staff.repeating().get(slip).json()};
    };
    owner.is_worth(5, 4263);
    const Json expected = reports();
    for (const char* process : {"order-0", "order-1", "order-2"}) { // a restart loses its ledger.db
        shop.kill(process);
        CHECK(reports() == expected);
        shop.restart(process);
    }
    shop.back_up();
    owner.receive(1, 1, R"({"purchase_price": 1})").expect(200);
    shop.restore();
    CHECK(reports() == expected);
}

TEST_CASE("no answer, page, paper, mail or webhook for others than the staff has a purchase price",
          "[api][value]") {
    Owner owner({.settings = untaxed + "[mail]\nserver = smtp://127.0.0.1:2525\nfrom = shop@books.example\n",
                 .webhook = true});
    Shop& shop = owner.shop;
    std::string seen;
    const auto see = [&](const Answer& answer) { seen += answer.response.body; };
    owner.book_note(5, 87654);
    owner.book_note(5, 87655);
    see(owner.receive(1, 1, R"({"purchase_price": 87656})", "", "?confirm=purchase-price").expect(200));
    see(shop.staff.patch("/v1/books/1?confirm=purchase-price", R"({"purchase_price": 87657})").expect(200));
    const Answer made = check_out(shop, cart(R"({"delivery": "pickup"})")).expect(201);
    see(made);
    owner.post("/v1/orders/1/payment").expect(200);
    owner.post("/v1/orders/1/shipment").expect(200);
    const std::string invoice =
        owner.post("/v1/orders/1/invoices?confirm=incomplete-invoice").text("/number");
    shop.run_for(base::seconds(5));
    for (const std::string& target : std::vector<std::string>{
             "/", "/?book=1", "/?topic=sea", "/?q=tides", "/lookup?item=1", "/search?topic=sea", "/v1/books",
             "/v1/books/1", "/v1/books?q=tides", "/v1/books?isbn=9781000000016", "/v1/orders/1",
             "/v1/orders/1/papers/receipt", "/v1/orders/1/papers/" + invoice}) {
        shop.staff.get(target).expect(200); // fills the cache
        see(shop.guest.in_public().key(made.text("/key")).get(target).expect(200));
    }
    see(shop.staff.get("/v1/orders/1/papers/slip").expect(200));
    see(shop.guest.in_public().post("/v1/quotes", copies_of(1, 1, R"({"delivery": "pickup"})")).expect(200));
    shop.guest.get("/v1/books?q=87657").expect(200, R"({"books": []})");
    REQUIRE(shop.outside.webhooks.size() > 5);
    for (const outside::HttpCall& call : shop.outside.webhooks)
        seen += call.body;
    REQUIRE(!shop.outside.mails.empty());
    for (const auto& mail : shop.outside.mails)
        seen += mail.text;
    CHECK_THAT(seen, !Catch::Contains("8765") && !Catch::Contains("876.5") &&
                         !Catch::Contains("\"purchase_price\":"));
    CHECK_THAT(shop.staff.get("/v1/journal?item=1").response.body, Catch::Contains("87656"));
}

} // namespace bookstore::api::value_test
