/// \file
/// Books that are here before their day of publication. The shop's time starts on 31 January 2026.
#include <boost/algorithm/string/replace.hpp>

#include <bookstore/platform/base/time_zone.hpp>

#include "unit/api/counter.hpp"

namespace bookstore::api::embargo_test {

using Catch::Contains;

const std::string mail_section = "[mail]\nserver = smtp://127.0.0.1:2525\nfrom = shop@books.example\n";
const std::string asks =
    R"({"type": "urn:bookstored:needs-confirmation", "questions": ["embargo"], "embargo": "2026-03-02"})";

/// Book 1 comes out on 2 March, and an order has 14 days to be paid.
struct Embargo : counter::Counter {
    explicit Embargo(const std::string& more = "unpaid-per-client-max = 0\n")
        : Counter("unpaid-days = 14\nmails-per-address-max = 0\n" + more + mail_section) {
        publish("2026-03-02");
    }

    void publish(const std::string& day) const {
        shop.staff.patch("/v1/books/1", filled(R"({"published": $})", day)).expect(200);
    }
    /// A deadline has the milliseconds of its order.
    std::string exact(const std::string& pattern) const {
        return boost::replace_all_copy(pattern, ".000Z", shop.staff.get(path).text("/at").substr(19));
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
    /// Gives the catalog's leader time to notice the new day.
    void skip(base::Duration time) {
        shop.skip(time);
        shop.run_for(base::seconds(2));
    }
};

TEST_CASE("the shop asks before a book leaves under its embargo", "[api][embargo]") {
    Embargo at;
    at.place("{}");
    const std::string step = GENERATE("shipment", "ready");
    const Client first = at.shop.staff.new_key(), second = at.shop.staff.new_key();
    first.post(at.path + "/" + step).expect(409, asks);
    at.post(step + "?confirm=test-order").expect(409, asks);
    at.post(step + "?confirm=yes").expect(400);
    first.post(at.path + "/" + step + "?confirm=embargo").expect(409, asks); // the key has its answer
    at.shows(R"({"status": "open", "ready_at": null})");

    second.post(at.path + "/" + step + "?confirm=embargo,test-order").expect(200);
    second.post(at.path + "/" + step).expect(200); // a repetition is not asked
}

TEST_CASE("the counter asks, and its dry run names the day", "[api][embargo]") {
    const Embargo at;
    const std::string sale = R"({"lines": [{"item": 2}, {"item": 1}], "payments": [{"method": "cash"}]})";
    at.shop.staff.post("/v1/sales?dry_run=true", sale)
        .expect(200, R"({"lines": [{"embargo": null}, {"embargo": "2026-03-02"}]})");
    at.shop.staff.post("/v1/sales", sale).expect(409, asks);
    CHECK(at.stock(1) == 10);
    const Client once = at.shop.staff.new_key();
    once.post("/v1/sales?confirm=embargo", sale).expect(201, R"({"order": 1, "embargo": null})");
    once.post("/v1/sales", sale).expect(201, R"({"order": 1})");
    CHECK(at.stock(1) == 9);
}

TEST_CASE("an embargo ends at the shop's midnight", "[api][embargo]") {
    Embargo at;
    at.publish("2026-02-01");
    at.by_card(R"({"delivery": "post"})");
    CHECK(at.needing("packing") == "[]");
    CHECK(at.needing("embargo") == "[1]");
    CHECK_THAT(at.shop.staff.get(at.path + "/papers/slip").response.body,
               Contains("Do not send before February 1, 2026"));
    at.skip(std::chrono::minutes(10 * 60 + 55)); // 23:57 in Berlin
    at.post("shipment").expect(409);
    const std::size_t mails = at.shop.outside.mails.size();
    at.skip(std::chrono::minutes(5)); // 23:02 in UTC
    CHECK(at.needing("packing") == "[1]");
    CHECK(at.needing("embargo") == "[]");
    CHECK(at.shop.outside.mails.size() == mails); // a paid order needs none
    at.post("shipment").expect(200);
}

TEST_CASE("a year, a month, today and a past day are no embargo", "[api][embargo]") {
    Embargo at;
    at.publish(GENERATE("2027", "2026-12", "2026-01-31", "2025-06-01"));
    at.place("{}");
    at.shows(at.exact(R"({"embargo": null, "pay_by": "2026-02-14T22:59:59.000Z"})"));
    at.post("shipment").expect(200);
}

TEST_CASE("the time to pay begins when the book is out", "[api][embargo]") {
    Embargo at;
    at.place(counter::book_and_map);
    const std::string in_march =
        at.exact(R"({"embargo": "2026-03-02", "pay_by": "2026-03-16T22:59:59.000Z"})");
    at.shop.guest.key(at.key).get(at.path).expect(200, in_march);
    CHECK_THAT(at.last_mail(), Contains("comes out on March 2, 2026") &&
                                   Contains("time to pay begins on that day") &&
                                   Contains("by March 16, 2026"));

    SECTION("and the customer is reminded then") {
        at.skip(std::chrono::days(20));
        at.shows(R"({"status": "open", "flags": ["holds_copies"]})");
        CHECK(at.needing("overdue") == "[]");
        at.skip(std::chrono::days(10));
        at.shows(at.exact(R"({"embargo": null, "flags": null, "pay_by": "2026-03-16T22:59:59.000Z"})"));
        CHECK_THAT(at.last_mail(), Contains("are out now") && Contains("by March 16, 2026"));
    }
    SECTION("and moves with the day") {
        at.publish("2026-03-09");
        at.shop.staff.get(at.path).expect(
            200, at.exact(R"({"embargo": "2026-03-09", "pay_by": "2026-03-23T22:59:59.000Z"})"));
        CHECK_THAT(at.last_mail(), Contains("comes out on March 9, 2026") && Contains("by March 23, 2026"));
        at.publish("2025");
        at.shows(at.exact(R"({"embargo": null, "pay_by": "2026-02-14T22:59:59.000Z"})"));
    }
    SECTION("unless the book leaves the order") {
        at.post("returns", copies_of(1))
            .expect(201, at.exact(R"({"embargo": null, "pay_by": "2026-02-14T22:59:59.000Z"})"));
        at.post("undo").expect(200, in_march);
    }
    SECTION("also for a cancelled order that opens again") {
        at.post("cancellation").expect(200, R"({"embargo": null})");
        at.publish("2026-03-09");
        at.post("undo").expect(200);
        at.shop.run_for(base::seconds(1));
        at.shows(at.exact(R"({"embargo": "2026-03-09", "pay_by": "2026-03-23T22:59:59.000Z"})"));
    }
}

TEST_CASE("the end of an embargo in summer time moves no deadline", "[api][embargo]") {
    Embargo at;
    at.publish("2026-07-24");
    at.place("{}");
    const std::string deadline = at.shows("{}").text("/pay_by");
    CHECK(deadline.starts_with("2026-08-07T21:59:59"));       // the end of that day in Berlin
    at.skip(std::chrono::days(173) + std::chrono::hours(10)); // two minutes after midnight in Berlin
    CHECK(at.shows(R"({"embargo": null})").text("/pay_by") == deadline);
}

TEST_CASE("an invoice of the winter is due on the day that its order names in summer", "[api][embargo]") {
    Embargo at;
    at.publish("2026-07-24");
    at.place("{}");
    at.shop.staff.post(at.path + "/invoices?confirm=incomplete-invoice").expect(201);
    const auto order = at.shows("{}");
    CHECK(order.text("/invoices/0/due_at") == order.text("/pay_by"));
    const std::string paper = at.path + "/papers/" + order.text("/invoices/0/number");
    CHECK_THAT(at.shop.staff.with("Accept", "text/plain").get(paper).expect(200).response.body,
               Contains("August 7") || Contains("7 August"));
}

TEST_CASE("an order of the summer lapses at the winter's midnight", "[api][embargo]") {
    Embargo at;
    at.skip(std::chrono::days(150));
    at.publish("2026-11-02");
    at.place("{}");
    at.shows(at.exact(R"({"pay_by": "2026-11-16T22:59:59.000Z"})"));
    CHECK_THAT(at.last_mail(), Contains("16") && !Contains("22:59") && !Contains("10:59"));

    // Cancellations pause after the jump, so the order would be listed as overdue.
    const auto time_until = [&](const char* day) {
        const base::WallTime midnight = base::start_of_day(base::parse_day(day).value(), "Europe/Berlin");
        return base::milliseconds(static_cast<std::int64_t>(midnight) -
                                  static_cast<std::int64_t>(at.shop.now()));
    };
    at.skip(time_until("2026-11-02") + std::chrono::minutes(2));
    at.skip(time_until("2026-11-17") - std::chrono::minutes(10));
    at.shows(R"({"status": "open", "overdue": null})");
    at.shop.staff.get("/v1/overdue").expect(200, R"({"orders": []})");
    at.skip(std::chrono::minutes(11));
    at.shop.staff.get("/v1/overdue").expect(200, R"({"orders": [1]})");
}

TEST_CASE("an embargo that comes later reaches every open order", "[api][embargo]") {
    Embargo at;
    at.shop.staff.patch("/v1/books/1", R"({"stock": 50, "published": null})").expect(200);
    for (int n = 0; n < 45; ++n) // more than one step serves
        at.place("{}");
    at.shop.staff
        .post("/v1/book-batches", R"({"update": true, "books": [{"id": 1, "published": "2026-03-02"}]})")
        .expect(200);
    at.shop.run_for(base::seconds(1));
    CHECK(at.shop.staff.all("/v1/orders?needs=embargo", "orders").as_array().size() == 45);
    at.shop.restart_all();
    at.shows(at.exact(R"({"embargo": "2026-03-02", "pay_by": "2026-03-16T22:59:59.000Z"})"));
}

TEST_CASE("an order that waits for a book under an embargo gets its deadline after both", "[api][embargo]") {
    Embargo at;
    at.shop.staff.patch("/v1/books/1", R"({"stock": 0, "orderable": 5})").expect(200);
    at.place(R"({"lines": [{"item": 1, "wait": true}]})");
    at.shows(R"({"embargo": "2026-03-02", "pay_by": null})");
    at.shop.staff.patch("/v1/books/1", R"({"delta": 1})").expect(200);
    at.shows(at.exact(R"({"embargo": "2026-03-02", "pay_by": "2026-03-16T22:59:59.000Z"})"));
    CHECK_THAT(at.last_mail(), Contains("is complete") && Contains("comes out on March 2, 2026"));
}

TEST_CASE("a stranger's orders under an embargo count like those that wait", "[api][embargo]") {
    Embargo at("unpaid-per-client-max = 1\n");
    at.shop.staff.patch("/v1/books/1", R"({"stock": 50})").expect(200);
    for (int n = 0; n < 10; ++n)
        check_out(at.shop).expect(201);
    check_out(at.shop).expect(429);
    check_out(at.shop, cart(copies_of(2))).expect(201);
}

TEST_CASE("only the staff can confirm a plain purchase under an embargo", "[api][embargo]") {
    Shop shop({.settings = "[shop]\ntime-zone = Pacific/Auckland\n"});
    shop.staff.patch("/v1/books/1", R"({"published": "2026-03-02"})").expect(200);
    const std::string way = GENERATE("buy", "order", "reservation");
    const auto buy = [&](const Client& buyer, const std::string& confirm = "") {
        if (way == "buy") return buyer.post("/buy?item=1" + (confirm.empty() ? "" : "&" + confirm));
        const std::string target = "/v1/orders" + (confirm.empty() ? "" : "?" + confirm);
        if (way == "order") return buyer.post(target, copies_of(1));
        const Answer held = shop.guest.post("/v1/reservations", copies_of(1)).expect(201);
        const Answer bought = buyer.post(target, filled(R"({"reservation": $})", held.text("/reservation")));
        shop.guest.remove(held.header("Location"));
        return bought;
    };
    const int sold = way == "buy" ? 200 : 201;
    const Client refused = shop.guest.new_key(), confirming = shop.staff.new_key();
    buy(refused).expect(409, asks);
    buy(shop.guest, "confirm=embargo").expect(409, asks);
    buy(shop.staff).expect(409, asks);
    buy(confirming, "confirm=embargo").expect(sold);
    if (way != "reservation") buy(confirming).expect(sold);
    shop.guest.get("/v1/books/1").expect(200, R"({"stock": 4})");

    // Auckland's 2 March begins at 11:00 UTC on the day before.
    const auto skip_to_hour = [&](int hour) {
        shop.skip(base::milliseconds(static_cast<std::int64_t>(
                                         base::start_of_day(base::parse_day("2026-03-01").value(), "UTC")) -
                                     static_cast<std::int64_t>(shop.now())) +
                  std::chrono::hours(hour));
    };
    skip_to_hour(10);
    const Client late = shop.guest.new_key();
    buy(late).expect(409, asks);
    skip_to_hour(12);
    if (way != "reservation") buy(late).expect(409, asks);
    buy(shop.guest).expect(sold);
}

} // namespace bookstore::api::embargo_test
