/// \file
/// Orders to suppliers, the copies on order, and the list to reorder.
#include <random>

#include "unit/api/counter.hpp"

namespace bookstore::api::supply_test {

using namespace counter;

struct Buyer : Counter {
    std::int64_t on_order(int item) const {
        return shop.staff.get(filled("/v1/books/$/supply", item)).expect(200).number("/on_order");
    }
    Answer order(int item, std::int64_t copies, const std::string& with_key = "") const {
        return (with_key.empty() ? shop.staff.new_key() : shop.staff.key(with_key))
            .post(
                "/v1/supplier-orders",
                filled(R"({"supplier": "Wholesale", "lines": [{"item": $, "quantity": $}]})", item, copies));
    }
    /// Returns the id of the import.
    std::int64_t book_note(int item, std::int64_t copies, const std::string& more = "{}") const {
        const std::string note =
            filled(R"({"purpose": "delivery", "books": [{"id": $, "stock": $}]})", item, copies);
        return shop.staff.new_key()
            .post("/v1/book-batches?confirm=repeated-delivery", merged(note, more))
            .expect(200, R"({"results": [{"result": "updated"}]})")
            .number("/import");
    }
    void undo(std::int64_t import) const {
        for (int steps = 0; steps < 50; ++steps)
            if (shop.staff.post(filled("/v1/imports/$/undo", import)).expect(200).json("/undone").as_bool())
                return;
        FAIL("the undoing does not end");
    }
    void lists(const std::string& books, Where where = Where::current()) const {
        shop.staff.get("/v1/reorder").expect(200, R"({"next": null, "books": )" + books + "}", where);
    }
};

TEST_CASE_METHOD(Buyer, "only the staff sees a book's supply", "[api][supply]") {
    const std::string supply = R"({"supplier": "Wholesale", "minimum": 12, "on_order": 1})";
    const std::string hidden = R"({"supplier": null, "minimum": null, "on_order": null})";
    const std::string tag = shop.staff.get("/v1/books/1/supply")
                                .expect(200, R"({"supplier": "", "minimum": 0, "on_order": 0})")
                                .header("ETag");
    shop.staff.patch("/v1/books/1/supply", supply).expect(200, supply);
    shop.staff.with("If-Match", tag).patch("/v1/books/1/supply", R"({"minimum": 1})").expect(412);
    for (const char* body : {"{}", R"({"minimum": -1})", R"({"cost": 1})"})
        shop.staff.patch("/v1/books/1/supply", body).expect(400);
    shop.staff.get("/v1/books/9/supply").expect(404);
    shop.guest.get("/v1/books/1").expect(200, hidden);
    shop.guest.get("/v1/books?ids=1").expect(200, R"({"books": [)" + hidden + "]}");
    for (int times = 0; times < 2; ++times)
        shop.staff.key("edit").patch("/v1/books/1", R"({"title": "Other"})").expect(200, hidden);
    shop.restart_all();
    shop.staff.get("/v1/books/1/supply").expect(200, supply);
    shop.staff.patch("/v1/books/1/supply", R"({"supplier": null})")
        .expect(200, R"({"supplier": "", "minimum": 12})");
}

TEST_CASE_METHOD(Buyer, "two buyers order one suggestion once", "[api][supply]") {
    const std::string seen = R"({"lines": [{"item": 3}, {"item": 1, "quantity": 4, "on_order": 0}]})";
    shop.staff.key("first").post("/v1/supplier-orders", seen).expect(201);
    shop.staff.key("second")
        .post("/v1/supplier-orders", seen)
        .expect(409, R"({"type": "urn:bookstored:on-order-changed"})");
    shop.staff.key("first").post("/v1/supplier-orders", seen).expect(201);
    shop.restart_all();
    CHECK(on_order(1) == 4);
    CHECK(on_order(3) == 1);
}

TEST_CASE_METHOD(Buyer, "the list to reorder follows sales, orders and deliveries", "[api][supply]") {
    lists("[]");
    shop.staff.patch("/v1/books/1/supply", R"({"minimum": 12})").expect(200);
    shop.staff.post("/v1/orders", copies_of(2)).expect(201);
    shop.staff.patch("/v1/books/3", R"({"stock": 0, "orderable": 5})").expect(200);
    place(R"({"lines": [{"item": 3, "quantity": 2, "wait": true}]})");
    lists(
        R"([{"item": 1, "isbn": "9781000000016", "stock": 10, "suggested": 2, "sold": 0}, {"item": 2, "suggested": 0, "sold": 1}, {"item": 3, "waiting": 2, "suggested": 2}])");
    CHECK(each(shop.staff.all("/v1/reorder?limit=1", "books"), "item") == "[1,2,3]");
    for (int times = 0; times < 2; ++times)
        order(1, 2, "order").expect(201);
    order(3, 2).expect(201);
    order(9, 1).expect(404);
    shop.skip(std::chrono::days(31));
    lists(R"([{"item": 1, "on_order": 2, "suggested": 0}, {"item": 3, "on_order": 2, "suggested": 0}])");

    shop.staff.post("/v1/stock-changes", R"({"changes": [{"item": 1, "delta": 1}]})").expect(200);
    CHECK(on_order(1) == 2);
    for (int times = 0; times < 2; ++times)
        shop.staff.key("box")
            .post("/v1/stock-changes",
                  R"({"delivery": true, "changes": [{"item": 1, "delta": 9}, {"item": 3, "delta": 1}]})")
            .expect(200);
    lists(R"([{"item": 3, "waiting": 1, "on_order": 1, "suggested": 0}])");
    shop.staff.patch("/v1/books/3/supply", R"({"on_order": 0})").expect(200);
    lists(R"([{"item": 3, "suggested": 1}])");
}

TEST_CASE_METHOD(Buyer, "a corrected or undone note restores the copies on order, also after a count",
                 "[api][supply]") {
    order(1, 5).expect(201);
    const std::int64_t note = book_note(1, 3);
    shop.staff.post("/v1/stock-changes", R"({"changes": [{"item": 1, "counted": 10}]})").expect(200);
    for (const int copies : {1, 1, 3, 2}) {
        shop.staff.new_key()
            .post("/v1/book-batches",
                  filled(R"({"purpose": "delivery", "books": [{"id": 1, "stock": $}], "replaces": $,
            "replaced_entries": 1, "matches": [{"row": 0, "item": 1, "booked": 3}]})",
                         copies, note))
            .expect(200);
        CHECK(on_order(1) == 5 - copies);
    }
    undo(note);
    CHECK(on_order(1) == 5);
    CHECK(stock(1) == 10);
}

/// The person reads the papers in their order, with all corrections written in. A surplus counts for nothing.
TEST_CASE_METHOD(Buyer, "the copies on order are those that the paperwork gives", "[api][supply]") {
    struct Paper {
        std::int64_t copies = 0; ///< above 0: ordered
        std::int64_t note = 0, entries = 1;
    };
    constexpr int stories = 30, steps = 14;
    for (int seed = 1; seed <= stories; ++seed) {
        INFO("seed " << seed);
        std::mt19937 random(static_cast<unsigned>(seed));
        const auto below = [&](std::size_t limit) { return static_cast<std::int64_t>(random() % limit); };
        const int item = static_cast<int>(
            shop.staff
                .post("/v1/books", filled(R"({"title": $, "topic": "t", "cost": 1, "stock": 0})",
                                          "Story " + std::to_string(seed)))
                .expect(201)
                .number("/id"));
        std::vector<Paper> papers;
        for (int step = 0; step < steps; ++step) {
            const std::int64_t copies = 1 + below(6), choice = below(7);
            // The shop can replay the last ten papers of a book.
            Paper* earlier =
                papers.empty()
                    ? nullptr
                    : &papers[papers.size() - 1 -
                              static_cast<std::size_t>(below(std::min<std::size_t>(papers.size(), 10)))];
            const bool is_note = earlier != nullptr && earlier->note != 0;
            if (choice == 0 && is_note) {
                undo(earlier->note);
                *earlier = {};
            } else if (choice <= 2 && is_note && copies != -earlier->copies) {
                book_note(
                    item, copies,
                    filled(
                        R"({"replaces": $, "replaced_entries": $, "matches": [{"row": 0, "item": $, "booked": $}]})",
                        earlier->note, earlier->entries++, item, -earlier->copies));
                earlier->copies = -copies;
            } else if (choice <= 1 || choice == 3) {
                papers.push_back({-copies, book_note(item, copies)});
            } else if (const std::int64_t expected = on_order(item); choice == 4 && expected > 0) {
                shop.staff
                    .patch(filled("/v1/books/$/supply", item), filled(R"({"on_order": $})", expected - 1))
                    .expect(200);
                papers.push_back({-1});
            } else {
                order(item, copies).expect(201);
                papers.push_back({copies});
            }
            std::int64_t counted = 0;
            for (const Paper& paper : papers)
                counted = std::max<std::int64_t>(counted + paper.copies, 0);
            REQUIRE(on_order(item) == counted);
        }
    }
}

} // namespace bookstore::api::supply_test
