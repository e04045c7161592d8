/// \file
/// The stock's value follows the suppliers' invoices: line totals, free copies, returns and stock movements.
#include <catch2/catch.hpp>

#include "unit/api/supply/owner.hpp"

namespace bookstore::api::value_test {

struct Bookkeeper : Owner {
    Answer movements(const std::string& query = "from=2026-01-31&to=2026-02-28") const {
        return shop.staff.repeating().get("/v1/reports/stock-movements?" + query);
    }
    /// `figures` has those that are not 0.
    void has_moved(const std::string& figures, Where where = Where::current()) const {
        const std::string none = filled(
            R"({"opening": 0, "bought": 0, "sold": 0, "sent_back": 0, "counted": 0, "revalued": 0, "closing": $})",
            stock().number("/total/value"));
        movements().expect(200, merged(none, figures), where);
    }
    void has_price(int item, const std::string& price, Where where = Where::current()) const {
        shop.staff.get(filled("/v1/books/$/supply", item))
            .expect(200, R"({"purchase_price": )" + price + "}", where);
    }
    /// Of book 1, whose delivery has `entries` entries so far.
    std::int64_t correct(std::int64_t note, int entries, int booked, const std::string& row) const {
        return import(
            "delivery", "[" + merged(R"({"id": 1})", row) + "]",
            filled(
                R"({"replaces": $, "replaced_entries": $, "matches": [{"row": 0, "item": 1, "booked": $}]})",
                note, entries, booked));
    }
    Answer deliveries(int item = 1) const {
        return shop.staff.repeating().get(filled("/v1/books/$/deliveries", item));
    }
};

TEST_CASE_METHOD(Bookkeeper, "a line total counts exactly, at every entrance", "[api][value]") {
    SECTION("a change of the stock") {
        receive(1, 200, R"({"purchase_total": 53892})").expect(200);
    }
    SECTION("a change of the book") {
        shop.staff.patch("/v1/books/1", R"({"delta": 200, "purchase_total": 53892})").expect(200);
    }
    SECTION("a note") {
        import("delivery", R"([{"id": 1, "stock": 200, "purchase_total": 53892}])");
    }
    SECTION("a note with a new book") {
        import("delivery",
               R"([{"title": "New", "topic": "sea", "cost": 500, "stock": 200, "purchase_total": 53892}])",
               R"({"add_new": true})");
    }
    is_worth(200, 53892);
    has_moved(R"({"bought": 53892})");
}

TEST_CASE_METHOD(Bookkeeper, "a line total gives older copies their first price, and can be corrected",
                 "[api][value]") {
    count(1, 2);
    const std::int64_t note = import("delivery", R"([{"id": 1, "stock": 200, "purchase_total": 53892}])");
    has_price(1, "269");
    has_moved(R"({"bought": 53892, "revalued": 538})");
    undo(note);
    has_moved("{}");

    receive(1, 1, R"({"purchase_price": 269})").expect(200);
    const std::int64_t second = import("delivery", R"([{"id": 1, "stock": 200, "purchase_total": 53892}])");
    const std::int64_t cents = correct(second, 1, 200, R"({"stock": 200, "purchase_total": 53812})");
    is_worth(203, 807 + 53812);
    undo(cents);
    is_worth(203, 807 + 53892);
    correct(second, 3, 200, R"({"stock": 133, "purchase_total": 35999})");
    has_moved(R"({"bought": 36268, "revalued": 538})");
}

TEST_CASE_METHOD(Bookkeeper, "a line total needs copies that come, and no other price", "[api][value]") {
    for (const char* terms :
         {R"({"purchase_total": -1})", R"({"purchase_total": 10000000001})",
          R"({"purchase_total": 1, "purchase_price": 1})", R"({"purchase_total": 1, "purchase_discount": 1})",
          R"({"purchase_total": 1, "delta": -1})"})
        receive(2, 1, terms).expect(400);
    shop.staff.patch("/v1/books/2", R"({"purchase_total": 1})").expect(400);
    post("/v1/book-batches", R"({"books": [{"id": 2, "purchase_total": 1}]})").expect(400);
    has_moved("{}");
}

TEST_CASE_METHOD(Bookkeeper, "free copies are worth nothing, and set no price", "[api][value]") {
    const auto receive_free = [&, way = GENERATE(0, 1, 2, 3, 4)] {
        if (way == 0) receive(1, 1, R"({"purchase_price": 0})").expect(200);
        if (way == 1) receive(1, 1, R"({"purchase_discount": 100})").expect(200);
        if (way == 2) receive(1, 1, R"({"purchase_total": 0})").expect(200);
        if (way == 3) shop.staff.patch("/v1/books/1", R"({"delta": 1, "purchase_price": 0})").expect(200);
        if (way == 4) book_note(1, 0);
    };
    SECTION("after a delivery") {
        receive(1, 10, R"({"purchase_price": 1160})").expect(200);
        receive_free();
    }
    SECTION("before the first price") {
        receive_free();
        has_price(1, "null");
        is_worth(1, 0);
        receive(1, 10, R"({"purchase_price": 1160})").expect(200);
    }
    receive(1, 5, "{}").expect(200);
    is_worth(16, 17400);
    has_moved(R"({"bought": 17400})");
}

TEST_CASE_METHOD(Bookkeeper, "a note's free copies can be undone, or get a price", "[api][value]") {
    const std::int64_t free = book_note(2, 0);
    SECTION("undone after a priced delivery") {
        book_note(10, 1160);
        undo(free);
        has_moved(R"({"bought": 11600})");
    }
    SECTION("corrected") {
        correct(free, 1, 2, R"({"stock": 2, "purchase_price": 900})");
        has_moved(R"({"bought": 1800})");
    }
}

TEST_CASE_METHOD(Bookkeeper, "a correction counts although a later delivery has set that price",
                 "[api][value]") {
    const std::int64_t note = book_note(10, 1000);
    book_note(5, 800);
    correct(note, 1, 10, R"({"stock": 10, "purchase_price": 800})");
    is_worth(15, 12000);
}

TEST_CASE_METHOD(Bookkeeper, "a correction covers all rows that a note had for its book", "[api][value]") {
    const std::int64_t note = import("delivery", R"([{"id": 1, "stock": 10, "purchase_price": 1200},
        {"id": 1, "stock": 10, "purchase_price": 1000}, {"id": 1, "stock": 1, "purchase_price": 0}])");
    const auto [row, value] =
        GENERATE(table<std::string, int>({{R"({"stock": 21, "purchase_total": 22001})", 22001},
                                          {R"({"stock": 21, "purchase_price": 1000})", 21000},
                                          {R"({"stock": 5, "purchase_price": 900})", 4500}}));
    const std::int64_t correction = correct(note, 3, 21, row);
    has_moved(filled(R"({"bought": $})", value));
    undo(correction);
    is_worth(21, 22000);
}

TEST_CASE_METHOD(Bookkeeper, "a price of 0 writes the copies off, or removes the book's price",
                 "[api][value]") {
    receive(1, 2, R"({"purchase_price": 1000})").expect(200);
    supply(1, R"({"purchase_price": 0, "revalue": true})").expect(200, R"({"purchase_price": 1000})");
    receive(1, 1, "{}").expect(200);
    has_moved(R"({"bought": 3000, "revalued": -2000})");
    supply(1, R"({"purchase_price": 0})").expect(200, R"({"purchase_price": null})");
}

TEST_CASE_METHOD(Bookkeeper, "a row with a barcode finds goods that have only its SKU", "[api][value]") {
    shop.staff.patch("/v1/books/3", R"({"sku": "PZ-1"})").expect(200);
    import("delivery", R"([{"sku": "4005556123456", "former_sku": "PZ-1", "stock": 3}])");
    shop.guest.get("/v1/books/3").expect(200, R"({"stock": 5})");
}

TEST_CASE_METHOD(Bookkeeper, "the shop asks about a purchase price above the selling price", "[api][value]") {
    const auto [verb, target, body] = GENERATE(table<std::string, std::string, std::string>(
        {{"post", "/v1/stock-changes", R"({"changes": [{"item": 1, "delta": 1, "purchase_price": 2001}]})"},
         {"post", "/v1/stock-changes", R"({"changes": [{"item": 1, "delta": 2, "purchase_total": 4002}]})"},
         {"patch", "/v1/books/2", R"({"purchase_price": 1071})"},
         {"patch", "/v1/books/2/supply", R"({"purchase_price": 1071})"},
         {"post", "/v1/books",
          R"({"title": "New", "topic": "sea", "cost": 5, "stock": 1, "purchase_price": 6})"},
         {"post", "/v1/book-batches",
          R"({"purpose": "delivery", "books": [{"id": 1, "stock": 10, "purchase_price": 11600}]})"},
         {"post", "/v1/book-batches",
          R"({"books": [{"title": "New", "topic": "sea", "cost": 5, "stock": 1, "purchase_price": 6}]})"}}));
    const auto send = [&](const std::string& query) {
        return verb == "post" ? post(target + query, body) : shop.staff.patch(target + query, body);
    };
    send("").expect(409, R"({"questions": ["purchase-price"]})");
    if (target == "/v1/book-batches")
        send("?dry_run=true").expect(200, R"({"results": [{"surprises": ["purchase_price"]}]})");
    CHECK(stock().number("/total/value") == 0);
    CHECK(send("?confirm=purchase-price").status() / 100 == 2);
    CHECK(stock().number("/total/value") > 0);
}

TEST_CASE_METHOD(Bookkeeper, "a price that the book has already, or a book for nothing, raises no question",
                 "[api][value]") {
    receive(1, 1, R"({"purchase_price": 2000})").expect(200);
    shop.staff.patch("/v1/books/1", R"({"cost": 500})").expect(200);
    receive(1, 1, "{}").expect(200);
    supply(1, R"({"purchase_price": 2000, "minimum": 1})").expect(200);
    shop.staff.patch("/v1/books/1", R"({"cost": 0})").expect(200);
    receive(1, 1, R"({"purchase_price": 3000})").expect(200);
    is_worth(3, 7000);
}

TEST_CASE_METHOD(Bookkeeper, "the final import replaces the value of a trial", "[api][value]") {
    const std::string book = R"({"sku": "T-1", "title": "Trial", "topic": "sea", "cost": 2000})";
    import("catalogue", "[" + merged(book, R"({"stock": 4, "purchase_price": 1000})") + "]");
    const std::int64_t last =
        import("catalogue", "[" + merged(book, R"({"stock": 6, "purchase_price": 1100})") + "]",
               R"({"update_stock": true})");
    is_worth(6, 6600);
    has_moved(R"({"counted": 6000, "revalued": 600})");
    undo(last);
    is_worth(4, 4000);
}

TEST_CASE_METHOD(Bookkeeper, "a catalogue's copies cite no invoice, and its undoing revalues none",
                 "[api][value]") {
    const std::string book =
        R"({"sku": "T-1", "title": "Trial", "topic": "sea", "cost": 2000, "purchase_price": 1000})";
    const std::int64_t trial = import("catalogue", "[" + merged(book, R"({"stock": 4})") + "]");
    import("catalogue", "[" + merged(book, R"({"stock": 6})") + "]", R"({"update_stock": true})");
    const auto item = static_cast<int>(stock("topic=sea").number("/rows/0/item"));
    post("/v1/supplier-returns", copies_of(item, 1))
        .expect(201, R"({"credit": 1000, "lines": [{"last_delivery": null, "reason": null}]})");
    undo(trial);
    has_moved(R"({"counted": 6000, "sent_back": -1000})");
}

TEST_CASE_METHOD(Bookkeeper, "an undone delivery leaves the stock only once, also after a restore",
                 "[api][restore]") {
    const auto copies = [&] { return shop.staff.repeating().get("/v1/books/1").number("/stock"); };
    receive(1, 5, "{}").expect(200);
    const std::int64_t before = copies(), note = book_note(3, 1000);
    const std::int64_t counted = import("count", R"([{"id": 1, "stock": 10}])");
    undo(note); // the count keeps its copies
    shop.back_up([&] { undo(counted); });
    shop.restore();
    REQUIRE(copies() == before);

    undo(import("count", R"([{"id": 1, "stock": 20}])"));
    CHECK(copies() == before);
}

TEST_CASE_METHOD(Bookkeeper, "the stock movements explain each day's value", "[api][value]") {
    const std::int64_t note = book_note(10, 1000);
    sell(1, 4, 2000);
    next_day();
    correct(note, 1, 10, R"({"stock": 10, "purchase_price": 800})");
    post("/v1/supplier-returns", copies_of(1, 2)).expect(201);
    count(1, 3);
    has_moved(R"({"bought": 8000, "sold": -4000, "sent_back": -1600, "counted": -800, "revalued": 800})");
    movements("from=2026-01-31&to=2026-01-31")
        .expect(200, R"({"opening": 0, "bought": 10000, "closing": 6000})");
    CHECK_THAT(movements("from=2026-02-01&to=2026-02-01&format=csv").expect(200).response.body,
               Catch::EndsWith("from,to,opening,bought,sold,sent_back,counted,revalued,closing,currency\r\n"
                               "2026-02-01,2026-02-01,60.00,-20.00,0.00,-16.00,-8.00,8.00,24.00,EUR\r\n"));
    movements("from=2026-03-01&to=2026-03-31").expect(200, R"({"opening": 2400, "closing": 2400})");
    for (const char* query : {"", "from=2026-02-02&to=2026-02-01", "from=2020-01-01&to=2026-01-01"})
        movements(query).expect(400);
}

TEST_CASE_METHOD(Bookkeeper, "a return is credited at the price of its delivery", "[api][value]") {
    receive(1, 30, R"({"purchase_total": 30001})", "Quay 1").expect(200);
    receive(1, 1, R"({"purchase_price": 1300})", "Tide 7").expect(200);
    receive(1, 25, R"({"purchase_price": 0})", "present").expect(200);
    const Answer last = deliveries().expect(200, R"({"deliveries": [{"copies": 25, "price": 0},
        {"day": "2026-01-31", "copies": 1, "price": 1300, "reason": "Tide 7"}, {"price": 1000, "total": 30001}]})");
    const auto send_back = [&](int item, int copies, std::int64_t delivery) {
        return post("/v1/supplier-returns",
                    filled(R"({"supplier": "Tide", "lines": [{"item": $, "quantity": $, "delivery": $}]})",
                           item, copies, delivery));
    };
    const std::int64_t quay = last.number("/deliveries/2/delivery"),
                       tide = last.number("/deliveries/1/delivery");

    post("/v1/supplier-returns", copies_of(1, 30))
        .expect(201, filled(R"({"credit": 30001, "lines": [{"reason": "Quay 1", "delivery": $}]})", quay));
    send_back(1, 2, tide).expect(201, R"({"credit": 2600, "lines": [{"reason": "Tide 7"}]})");
    send_back(2, 1, tide).expect(404, R"({"type": "urn:bookstored:unknown-delivery"})");
    const std::int64_t wrong = book_note(10, 500);
    undo(wrong);
    send_back(1, 1, wrong).expect(404);
    const std::int64_t with_free =
        import("delivery", R"([{"id": 1, "stock": 11, "purchase_price": 1160, "purchase_total": 11600}])");
    deliveries(2).expect(200, R"({"item": 2})");
    deliveries(9).expect(404);

    const Answer page =
        shop.staff.get("/v1/supplier-returns?limit=1")
            .expect(
                200,
                R"({"supplier_returns": [{"supplier": "Tide", "copies": 2, "credit": 2600, "day": "2026-01-31"}]})");
    shop.staff.get(filled("/v1/supplier-returns?after=$", page.number("/next")))
        .expect(200, R"({"supplier_returns": [{"credit": 30001}], "next": null})");
    shop.staff.get("/v1/supplier-returns?limit=1001").expect(400);
    send_back(1, 2, with_free).expect(201, R"({"credit": 2320})");
    const Answer all = send_back(1, 11, with_free).expect(201, R"({"credit": 11600})");
    CHECK_THAT(shop.staff.get(filled("/v1/supplier-returns/$/slip", all.number("/number"))).response.body,
               Catch::Contains("Free copies earn no credit"));
    for (int i = 0; i < 20; ++i)
        receive(1, 1, "{}").expect(200);
    CHECK(deliveries().json("/deliveries").as_array().size() == 20);
}

TEST_CASE_METHOD(Bookkeeper, "capitals make no other supplier, and an unlisted book is not reordered",
                 "[api][value]") {
    supply(3, R"({"supplier": "quay"})").expect(200);
    shop.staff.repeating().get("/v1/suppliers").expect(200, R"({"suppliers": ["Quay"]})");
    stock("supplier=QUAY").expect(200, R"({"total": {"copies": 6}})");

    shop.staff.get("/v1/reorder").expect(200, R"({"books": [{"item": 1, "suggested": 3}]})");
    shop.staff.patch("/v1/books/1", R"({"counter_only": true})").expect(200);
    shop.staff.get("/v1/reorder").expect(200, R"({"books": [{"item": 1}]})");
    shop.staff.patch("/v1/books/1", R"({"listed": false})").expect(200);
    shop.staff.get("/v1/reorder").expect(200, R"({"books": []})");
}

} // namespace bookstore::api::value_test
