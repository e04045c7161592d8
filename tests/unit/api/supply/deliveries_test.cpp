// Corrections of a delivery through the API, and the limits of undoing and of one ISBN.
#include <catch2/catch.hpp>

#include <bookstore/shop/commands.hpp>

#include "unit/api/counter.hpp"

namespace bookstore::api::deliveries_test {
namespace {

Answer undo(Shop& shop, std::int64_t import) {
    return shop.staff.post("/v1/imports/" + std::to_string(import) + "/undo");
}

/// The staff has booked three maps that never came.
struct WrongDelivery : counter::Counter {
    WrongDelivery() {
        staff.patch("/v1/books/2", R"({"stock": 0})").expect(200);
        id = deliver(3).number("/import");
    }
    Answer deliver(int copies) const {
        return staff.post("/v1/book-batches?confirm=repeated-delivery",
                          filled(R"({"purpose": "delivery", "books": [{"id": 2, "stock": $}]})", copies));
    }
    void take_back(bool by_correction) {
        if (!by_correction) return void(undo(shop, id).expect(200, R"({"undone": true})"));
        staff
            .post("/v1/book-batches", filled(R"({"purpose": "delivery", "replaces": $, "replaced_entries": 1,
            "books": [{"stock": 0}], "matches": [{"row": 0, "item": 2, "booked": 3}]})",
                                             id))
            .expect(200);
    }
    void count(int copies) const {
        staff.post("/v1/stock-changes", filled(R"({"changes": [{"item": 2, "counted": $}]})", copies))
            .expect(200);
    }

    const Client& staff = shop.staff;
    std::int64_t id = 0;
};

TEST_CASE_METHOD(WrongDelivery, "reserved copies that never came are not sold", "[api][import]") {
    staff.key("held").post("/v1/reservations", copies_of(2, 2)).expect(201);
    take_back(GENERATE(false, true));
    shop.restart_all();
    const auto buy = [&] { return staff.post("/v1/orders", R"({"reservation": "held"})"); };
    int left = 0;
    SECTION("the reservation ends") {
        staff.remove("/v1/reservations/held");
    }
    SECTION("its purchase is refused") {
        buy().expect(410);
    }
    SECTION("too few copies come") {
        deliver(left = 1).expect(200);
        CHECK(stock(2) == 0);
        buy().expect(410);
    }
    SECTION("enough copies come") {
        deliver(3).expect(200);
        buy().expect(201);
        left = 1;
    }
    SECTION("the stock is set") {
        staff.patch("/v1/books/2", R"({"stock": 1})").expect(200, R"({"stock": 0})");
        staff.patch("/v1/books/2", R"({"stock": 1})").expect(200, R"({"stock": 0})");
        buy().expect(410);
        left = 1;
    }
    SECTION("the shelf is counted") {
        left = GENERATE(0, 1, 5);
        if (GENERATE(false, true))
            count(left);
        else
            staff
                .post("/v1/book-batches", filled(R"({"purpose": "count", "take_from_orders": true,
                "books": [{"id": 2, "stock": $}]})",
                                                 left))
                .expect(200);
        CHECK(stock(2) == std::max(left - 2, 0));
        staff.remove("/v1/reservations/held");
    }
    staff.get("/v1/books/2").expect(200, filled(R"({"stock": $, "reserved": null})", left));
    deliver(1).expect(200);
    CHECK(stock(2) == left + 1);
}

TEST_CASE_METHOD(WrongDelivery, "a checkout that pays for copies that never came waits for them",
                 "[api][import]") {
    check_out(shop, cart(copies_of(2, 2, R"({"payment": "stripe"})"))).expect(201);
    take_back(GENERATE(false, true));
    REQUIRE(stripe.pay(stripe.sessions().back().id, shop.now()));
    shop.settle();
    path = "/v1/orders/1";
    shows(R"({"payment": "paid", "lines": [{"waiting": 2}]})");
    post("shipment").expect(409);
    deliver(3).expect(200);
    post("shipment").expect(200);
    CHECK(stock(2) == 1);
}

TEST_CASE_METHOD(WrongDelivery, "a waiting order follows its book during a shortfall that lasts",
                 "[api][import]") {
    staff.key("held").post("/v1/reservations", copies_of(2, 2)).expect(201);
    place(copies_of(2));
    take_back(GENERATE(false, true));
    shows(R"({"lines": [{"waiting": 1}]})");
    staff.patch("/v1/books/2", R"({"arrives": "2030-01-01"})").expect(200);
    shows(R"({"lines": [{"waiting": 1, "arrives": "2030-01-01"}]})");
    REQUIRE(each(staff.all("/v1/journal?order=1&limit=9", "entries"), "type") ==
            R"(["order.placed","order.deallocated","order.rescheduled"])");
    staff.patch("/v1/books/2", R"({"arrives": "never"})").expect(200);
    shows(R"({"status": "cancelled"})");
}

TEST_CASE_METHOD(WrongDelivery, "an undone shipment brings back no copies that never came", "[api][import]") {
    place(copies_of(2, GENERATE(2, 3)));
    post("shipment").expect(200);
    take_back(GENERATE(false, true));
    post("undo").expect(409, R"({"type": "urn:bookstored:count-first"})");
    count(0);
    const Answer order = post("undo").expect(200);
    CHECK(order.number("/lines/0/waiting") == order.number("/lines/0/quantity"));
    CHECK(stock(2) == 0);
}

TEST_CASE("a batch waits for the order group, but at most a second", "[api][import]") {
    Shop shop({.settings = pay_later});
    const auto batch_ms = [&] {
        const auto began = static_cast<std::int64_t>(shop.now());
        shop.staff
            .post("/v1/book-batches?confirm=repeated-delivery",
                  R"({"purpose": "delivery", "books": [{"id": 1, "stock": 2}]})")
            .expect(200);
        return static_cast<std::int64_t>(shop.now()) - began;
    };
    CHECK(batch_ms() < 200);
    shop.set_round_trip("order-0", base::seconds(10));
    CHECK(batch_ms() == Approx(1'000).margin(50));
}

TEST_CASE("a correction needs the present sum of its delivery, and is undone before it", "[api][import]") {
    Shop shop({.settings = pay_later});
    const std::int64_t delivery =
        shop.staff.post("/v1/book-batches", R"({"purpose": "delivery", "books": [{"id": 1, "stock": 12}]})")
            .number("/import");
    check_out(shop, cart(copies_of(1, 16))).expect(201);
    const auto correct = [&](std::int64_t replaces, const char* purpose = "delivery") {
        return shop.staff.post("/v1/book-batches",
                               filled(R"({"purpose": $, "replaces": $, "replaced_entries": 1,
            "books": [{"stock": 10}], "matches": [{"row": 0, "item": 1, "booked": 12}]})",
                                      purpose, replaces));
    };
    correct(0).expect(400);
    correct(delivery, "count").expect(400);
    correct(delivery + 1).expect(404);
    correct(delivery).expect(200, R"({"results": [{"stock": 0}], "taken_from_orders": [{"quantity": 1}]})");
    correct(delivery).expect(200, R"({"results": [{"reason": "delivery_changed"}]})");
    shop.restart_all();
    undo(shop, delivery).expect(200, R"({"undone": false, "replaces": null})");
    undo(shop, delivery).expect(200, R"({"undone": true, "from_orders": 11, "kept": 0, "gone": null})");
    shop.staff.get("/v1/books/1").expect(200, R"({"stock": 0, "waiting": 11})");
}

TEST_CASE("an undoing names the sold copies of 100 books", "[api][import][limits]") {
    Shop shop;
    constexpr int first = 100, last = first + static_cast<int>(shop::GoneCopies::count_max);
    std::string books;
    for (int id = first; id <= last; ++id)
        (books += id == first ? "" : ",") +=
            filled(R"({"id": $, "title": "T", "topic": "t", "cost": 1, "stock": 1})", id);
    const std::int64_t import =
        shop.staff.post("/v1/book-batches", R"({"books": [)" + books + "]}").number("/import");
    for (int id = first; id <= last; ++id)
        shop.guest.new_key().post("/v1/orders", copies_of(id)).expect(201);
    undo(shop, import).expect(200);
    shop.restart_all();
    CHECK(undo(shop, import).json("/gone").as_array().size() == shop::GoneCopies::count_max);
}

TEST_CASE("an ISBN has room for 100 books if they are unlisted", "[api][import][limits]") {
    Shop shop;
    for (std::size_t i = 0; i <= shop::isbn_books_max; ++i)
        shop.staff
            .post("/v1/books", filled(R"({"title": "T", "topic": "t", "cost": 1, "stock": 0, "listed": false,
            "isbn": "9780131103627", "variant": $})",
                                      std::to_string(i)))
            .expect(i < shop::isbn_books_max ? 201 : 409);
}

TEST_CASE("the shop asks about a delivery that is booked already", "[api][import]") {
    counter::Counter counter;
    const auto book = [&](const std::string& rows, const std::string& query = "",
                          const std::string& more = "") {
        return counter.shop.staff.post("/v1/book-batches" + query,
                                       R"({"purpose": "delivery", "books": [)" + rows + "]" + more + "}");
    };
    const auto stock = [&] { return counter.shop.staff.get("/v1/books/1").number("/stock"); };
    const std::string one = R"({"id": 1, "stock": 20})", other = R"({"id": 2, "stock": 3})";
    const char* question = R"({"questions": ["repeated-delivery"]})";
    const std::int64_t before = stock(), first = book(one + "," + other).number("/import");
    book(other + "," + one).expect(409, question);
    const std::int64_t checksum = book(one + "," + other, "?dry_run=true").number("/checksum");
    book(one, "", filled(R"(, "checksums": [1, $])", checksum))
        .expect(409, question); // the first of two batches
    CHECK(stock() == before + 20);

    const std::int64_t second = book(one + "," + other, "?confirm=repeated-delivery").number("/import");
    CHECK(stock() == before + 40);
    undo(counter.shop, second).expect(200);
    book(one + "," + other).expect(409, question);
    undo(counter.shop, first).expect(200);
    book(one + "," + other).expect(200);
    book(one).expect(200);
    CHECK(stock() == before + 40);
}

TEST_CASE("a file gives no book a tax class that the shop lacks", "[api][import]") {
    counter::Counter counter;
    const std::string row = R"({"title": $, "topic": "t", "cost": 900, "tax_class": $})";
    const std::string rows = filled(row, "Mug", "good") + "," + filled(row, "Cup", "GOODS") +
                             R"(, {"id": 1, "tax_class": "good"})";
    for (const std::string query : {"?dry_run=true", ""})
        counter.shop.staff.post("/v1/book-batches" + query, R"({"update": true, "books": [)" + rows + "]}")
            .expect(
                200,
                R"({"results": [{"reason": "tax_class"}, {"result": "added"}, {"reason": "tax_class"}]})");
}

TEST_CASE("the shop writes the back office's CSV files", "[api]") {
    counter::Counter counter;
    const Answer file = counter.shop.staff.post("/v1/csv-files", R"({"rows": [
        {"cells": [{"text": "August 1914"}, {"text": "DE000000000"}, {}]}, {"cells": [{"code": "01234"}, {"code": "=1,2"}]}]})");
    CHECK(file.expect(200).response.body == "\ufeff'August 1914,DE000000000,\r\n01234,\"'=1,2\"\r\n");
    counter.shop.staff.post("/v1/csv-files", R"({"rows": [{"cells": [{"text": "a", "code": "b"}]}]})")
        .expect(400);
    std::string rows = R"({"cells": [{}]})";
    for (int i = 0; i < 2'000; ++i)
        rows += R"(,{"cells": [{}]})";
    counter.shop.staff.post("/v1/csv-files", R"({"rows": [)" + rows + "]}").expect(400);
}

} // namespace
} // namespace bookstore::api::deliveries_test
