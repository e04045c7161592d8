// Corrections of a delivery through the API, and the limits of undoing and of one ISBN.
#include <catch2/catch.hpp>

#include <bookstore/shop/commands.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::deliveries_test {
namespace {

Answer undo(Shop& shop, std::int64_t import) {
    return shop.staff.post("/v1/imports/" + std::to_string(import) + "/undo");
}

TEST_CASE("a batch waits for the order group, but at most a second", "[api][import]") {
    Shop shop({.settings = pay_later});
    const auto batch_ms = [&] {
        const auto began = static_cast<std::int64_t>(shop.now());
        shop.staff.post("/v1/book-batches", R"({"purpose": "delivery", "books": [{"id": 1, "stock": 2}]})")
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

} // namespace
} // namespace bookstore::api::deliveries_test
