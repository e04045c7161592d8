/// \file
/// Orders for books that have not arrived: promise 14.
#include "unit/api/counter.hpp"

namespace bookstore::api::waiting_test {

using Catch::Contains;

const std::string mail_section = "[mail]\nserver = smtp://127.0.0.1:2525\nfrom = shop@books.example\n";
const std::string no_quotas = "unpaid-per-client-max = 0\nmails-per-address-max = 0\n";
const std::string book_and_awaited_map = R"({"lines": [{"item": 1}, {"item": 2, "wait": true}]})";

std::string maps(int quantity = 1) {
    return filled(R"({"lines": [{"item": 2, "quantity": $, "wait": true}]})", quantity);
}

/// The map is sold out, and five copies can be ordered.
struct Preorders : counter::Counter {
    explicit Preorders(const std::string& more = "") : Counter(more + no_quotas + mail_section) {
        edit(R"({"stock": 0, "orderable": 5, "arrives": "2026-04-15"})").expect(200);
    }

    Answer edit(std::string_view patch) const { return shop.staff.patch("/v1/books/2", patch); }
    Answer deliver(int copies) const {
        return shop.staff.post("/v1/stock-changes",
                               filled(R"({"changes": [{"item": 2, "delta": $}]})", copies));
    }
    void map_is(std::string_view pattern, Where where = Where::current()) const {
        shop.guest.get("/v1/books/2").expect(200, pattern, where);
    }
    std::string needing(const std::string& need) {
        shop.settle();
        return each(shop.staff.all("/v1/orders?needs=" + need, "orders"), "order");
    }
    std::string last_mail() {
        shop.run_for(base::seconds(2));
        REQUIRE(!shop.outside.mails.empty());
        return shop.outside.mails.back().text;
    }
};

TEST_CASE("a file's stock below the copies that lie aside is a surprise", "[api][waiting]") {
    Preorders at;
    check_out(at.shop, cart(maps(2))).expect(201);
    at.deliver(5).expect(200);
    at.shop.staff.post("/v1/book-batches", R"({"books": [{"id": 2, "stock": 1}], "update_stock": true})")
        .expect(200, R"({"results": [{"stock": 0, "surprises": ["held_copies"]}]})");
}

TEST_CASE("only a line that asks for it waits, and only for orderable copies", "[api][waiting]") {
    Preorders at;
    at.deliver(1).expect(200);
    check_out(at.shop, cart(copies_of(2, 3))).expect(409, R"({"short": [{"item": 2, "stock": 1}]})");
    check_out(at.shop, cart(maps(7))).expect(409);
    at.shop.staff.new_key().post("/v1/reservations", copies_of(2, 2)).expect(409);
    at.shop.staff.new_key().post("/v1/reservations", maps(2)).expect(400);
    at.shop.guest.post("/v1/quotes", maps(1)).expect(200, R"({"lines": [{"waiting": null}]})");
    const std::string two_wait =
        R"({"lines": [{"quantity": 3, "waiting": 2, "arrives": "2026-04-15"}], "total": 3570})";
    at.shop.guest.post("/v1/quotes", maps(3)).expect(200, two_wait);
    at.place(maps(3)).expect(201, two_wait);
    at.shows(two_wait);
    at.map_is(R"({"stock": 0, "orderable": 3, "waiting": 2})");
    CHECK_THAT(at.last_mail(), Contains("2 × Map: Pre-order, out on April 15, 2026"));
    at.post("shipment").expect(409);
    CHECK(at.needing("packing") == "[]");
    CHECK(at.needing("payment") == "[]");
    CHECK(at.needing("books") == "[1]");

    at.edit(R"({"listed": false})").expect(200);
    at.shop.staff.get("/v1/books?waiting=true").expect(200, R"({"books": [{"id": 2, "waiting": 2}]})");
    at.shop.guest.get("/v1/books?waiting=true").expect(401);
    at.shop.staff.get("/v1/books?waiting=true&q=map").expect(400);
    at.post("cancellation", "{}").expect(200);
    at.map_is(R"({"stock": 1, "orderable": 5, "waiting": null})");
}

TEST_CASE("arrives is a day, a number of days or never", "[api][waiting]") {
    const Preorders at;
    for (const char* good : {"3", "2-4", "365", "2028-02-29"})
        at.edit(filled(R"({"arrives": $})", good)).expect(200);
    for (const char* bad : {"0", "4-2", "366", "2027", "2027-04", "2027-02-29", "-3", "2-", "1-2-3", "soon"})
        at.edit(filled(R"({"arrives": $})", bad)).expect(400);
    at.edit(R"({"orderable": -1})").expect(400);
    at.edit(R"({"arrives": "never"})").expect(200, R"({"orderable": null})");
    at.edit(R"({"orderable": 2})").expect(200, R"({"orderable": 2, "arrives": null})");
}

TEST_CASE("every copy that comes free goes to the head of the queue", "[api][waiting]") {
    Preorders at;
    const Client& staff = at.shop.staff;
    at.deliver(3);
    at.place(copies_of(2));
    staff.new_key().post("/v1/orders", copies_of(2)).expect(201);
    staff.new_key().post("/v1/reservations", copies_of(2, 1, R"({"expires_in": 600})")).expect(201);
    at.place(maps());
    at.place(maps());
    const std::string for_first = R"({"put_aside": [{"order": 3, "item": 2, "quantity": 1}]})";

    SECTION("a delivery") {
        at.deliver(1).expect(200, for_first);
    }
    SECTION("a correction, also when it is repeated") {
        const Client once = staff.new_key();
        const Answer first =
            once.patch("/v1/books/2", R"({"delta": 1})").expect(200, R"({"stock": 0, "waiting": 1})");
        CHECK(first.json() == staff.get("/v1/books/2").json());
        at.shop.restart_all();
        CHECK(once.patch("/v1/books/2", R"({"delta": 1})").json() == first.json());
    }
    SECTION("a stock that is set twice, and then imported") {
        at.edit(R"({"stock": 3})").expect(200);
        at.edit(R"({"stock": 3})").expect(200);
        staff.post("/v1/book-batches", R"({"update_stock": true, "books": [{"id": 2, "stock": 3}]})")
            .expect(200);
    }
    SECTION("a count") {
        staff.post("/v1/stock-changes", R"({"changes": [{"item": 2, "counted": 3}]})").expect(200, for_first);
    }
    SECTION("a file that is undone, and booked again") {
        const std::string note = R"({"purpose": "delivery", "books": [{"id": 2, "stock": 1}]})";
        const Answer file = staff.post("/v1/book-batches", note).expect(200, for_first);
        staff.post(filled("/v1/imports/$/undo", file.number("/import")), "{}")
            .expect(200, R"({"from_orders": 1})");
        staff.post("/v1/book-batches", note).expect(200, for_first);
    }
    SECTION("a cancellation") {
        staff.post("/v1/orders/1/cancellation", "{}").expect(200);
    }
    SECTION("a return") {
        staff.post("/v1/orders/2/returns", "{}").expect(201);
    }
    SECTION("an expired reservation") {
        at.shop.skip(std::chrono::minutes(11));
        at.shop.run_for(base::seconds(2));
    }

    at.map_is(R"({"stock": 0, "orderable": 3, "waiting": 1})");
    CHECK(at.needing("books") == "[4]");
    staff.post("/v1/orders/3/shipment").expect(200);
}

TEST_CASE("the time to pay begins when the order is complete, and its book is out", "[api][waiting]") {
    Preorders at("unpaid-days = 7\nunpaid-max = 1\n");
    at.place(maps());
    at.place(maps(2)); // the shop's limit does not count the first
    at.shows(R"({"pay_by": null})");
    at.post("invoices", "{}").expect(201, R"({"due": 2380, "due_at": null})");
    CHECK_THAT(at.last_mail(), Contains("€23.80 falls due when your order is complete."));
    at.shop.skip(std::chrono::days(30));
    at.deliver(2);
    at.shows(R"({"status": "open", "pay_by": null, "lines": [{"waiting": 1}]})");
    const bool is_out = GENERATE(false, true);
    if (is_out) at.edit(R"({"arrives": "2026-03-01"})").expect(200);
    at.deliver(2).expect(200, R"({"books": [{"stock": 1}]})");
    CHECK_THAT(at.shows(R"({"lines": [{"waiting": null}]})").text("/pay_by"),
               Catch::StartsWith(is_out ? "2026-03-09T22:59:5" : "2026-04-22T21:59:5"));
    CHECK_THAT(at.last_mail(),
               Contains("Your order 2 is complete") &&
                   Contains(is_out ? "by March 9, 2026. " : "by April 22, 2026")); // summer time
    CHECK(at.needing("payment") == "[1,2]");
}

TEST_CASE("a checkout by card holds orderable copies, and joins the queue with its payment",
          "[api][waiting]") {
    Preorders at;
    const Answer open = check_out(at.shop, cart(merged(maps(2), R"({"payment": "stripe"})"))).expect(201);
    at.map_is(R"({"orderable": 3, "waiting": null, "reserved": null})");
    const auto pay = [&] {
        REQUIRE(at.stripe.pay(at.stripe.sessions().back().id, at.shop.now()));
        at.shop.settle();
    };
    SECTION("after a delivery") {
        at.deliver(1);
        pay();
        at.map_is(R"({"stock": 0, "orderable": 3, "waiting": 1})");
    }
    SECTION("after its release") {
        at.shop.staff.remove(open.header("Location") + "?force=true").expect(204);
        at.map_is(R"({"stock": 0, "orderable": 5})");
        pay();
        at.map_is(R"({"stock": 0, "orderable": 3, "waiting": 2})");
    }
    SECTION("after the book was given up") {
        at.edit(R"({"arrives": "never"})").expect(200);
        pay();
        at.shop.staff.get("/v1/orders/1").expect(200, R"({"status": "cancelled", "refunded": 2770})");
        at.map_is(R"({"orderable": null, "waiting": null})");
    }
}

TEST_CASE("a customer hears of a new date, and may withdraw", "[api][waiting]") {
    Preorders at;
    at.by_card(book_and_awaited_map);
    at.edit(R"({"arrives": "2-4"})").expect(200);
    CHECK_THAT(at.last_mail(), Contains("has changed") && Contains("1 × Map: To order, 2 to 4 days"));
    at.edit(R"({"cost": 1})").expect(200);
    at.last_mail();
    CHECK(at.shop.outside.mails.size() == 2);
    at.shop.guest.key(at.key)
        .post(at.path + "/withdrawal")
        .expect(201, R"({"status": "cancelled", "refunded": 2260})");
    at.map_is(R"({"stock": 0, "orderable": 5, "waiting": null})");
    CHECK(at.stock(1) == 10);
}

TEST_CASE("a book that never arrives leaves all orders in one step", "[api][waiting]") {
    Preorders at;
    at.deliver(1);
    at.place(maps(2));
    at.post("payment").expect(200);
    at.by_card(book_and_awaited_map);
    at.post("invoices", "{}").expect(201);
    at.by_card(maps());
    at.place(book_and_awaited_map);
    at.edit(R"({"arrives": "never"})").expect(200, R"({"stock": 0, "orderable": null, "waiting": null})");
    const Client& staff = at.shop.staff;
    staff.get("/v1/orders/1")
        .expect(200, R"({"status": "open", "refunded": 0, "balance": -1190, "flags": ["refund_due"]})");
    staff.get("/v1/orders/2")
        .expect(200, R"({"refunded": 1190, "balance": 0, "invoices": [{"total": 2260}, {"total": -1190}]})");
    staff.get("/v1/orders/3").expect(200, R"({"status": "cancelled", "refunded": 1190})");
    CHECK(at.shows(R"({"balance": 1070})").text("/pay_by").starts_with("2026-02"));
    CHECK(at.needing("refund") == "[1]");
    staff.post("/v1/orders/1/returns", R"({"lines": [], "refund": 1190})")
        .expect(201, R"({"balance": 0, "reduced_total": 1190})");
    at.last_mail();
    CHECK(std::ranges::count_if(at.shop.outside.mails, [](const ReceivedMail& mail) {
              return mail.text.find("we cannot get a book") != std::string::npos;
          }) == 4);
    at.reports(R"({"tax": 260})");
}

TEST_CASE("the staff can order any book, which does not become orderable by that", "[api][waiting]") {
    Preorders at;
    at.edit(R"({"orderable": 0})").expect(200);
    const std::string special = cart(merged(maps(2), R"({"special_order": true})"));
    check_out(at.shop, special).expect(400);
    at.shop.staff.new_key().post("/v1/checkouts", cart(maps(2))).expect(409);
    at.shop.staff.new_key().post("/v1/checkouts", special).expect(201, R"({"lines": [{"waiting": 2}]})");
    at.shop.staff.post("/v1/orders/1/returns", copies_of(2)).expect(201);
    at.map_is(R"({"stock": 0, "orderable": null, "waiting": 1})");
}

TEST_CASE("a damaged copy leaves an order that goes on waiting for the other", "[api][waiting]") {
    Preorders at;
    at.place(maps(2));
    at.deliver(1);
    at.post("returns", copies_of(2, 1, R"({"restock": false})"))
        .expect(201, R"({"lines": [{"returned": 1, "waiting": 1}]})");
    at.map_is(R"({"stock": 0, "orderable": 3, "waiting": 1})");
}

TEST_CASE("a long queue outlasts a restore, and nothing is on sale while it is served", "[api][waiting]") {
    Preorders at;
    at.edit(R"({"orderable": 30})").expect(200);
    for (int i = 0; i < 30; ++i)
        at.place(maps());
    at.shop.back_up();
    at.deliver(3);
    at.shop.restore();
    at.map_is(R"({"stock": 0, "waiting": 30})");
    const Answer delivered = at.deliver(32).expect(200, R"({"books": [{"stock": 0, "waiting": 10}]})");
    CHECK(delivered.json("/put_aside").as_array().size() == 30);
    at.shop.staff.new_key().post("/v1/orders", copies_of(2, 3)).expect(409);
    at.shop.restart_all();
    at.shop.run_until([&] { return at.stock(2) == 2; });
    CHECK(at.needing("books") == "[]");
}

TEST_CASE("the queues of more books than one step looks at are served", "[api][waiting][heavy]") {
    constexpr int books = 600, per_order = 50;
    std::string file = "id,title,topic,price,stock\n";
    for (int id = 1; id <= books; ++id)
        file += filled("$,Book $,t,1.00,0\n", id, id);
    Shop shop({.settings = pay_later, .books = file});
    boost::json::array lines, changes;
    for (int id = 1; id <= books; ++id) {
        lines.push_back(boost::json::object{{"item", id}, {"wait", true}});
        if (id > books - per_order) changes.push_back(boost::json::object{{"item", id}, {"delta", 1}});
        if (id % per_order == 0)
            shop.staff.new_key()
                .post("/v1/checkouts",
                      cart(filled(R"({"special_order": true, "lines": $})", std::exchange(lines, {}))))
                .expect(201);
    }
    shop.staff.post("/v1/stock-changes", filled(R"({"changes": $})", changes)).expect(200);
    shop.run_for(base::seconds(2));
    CHECK(shop.staff.all("/v1/books?waiting=true&limit=100", "books").as_array().size() == books - per_order);
}

} // namespace bookstore::api::waiting_test
