/// \file
/// GET /v1/journal: entries, pages, filters and long polls.
#include <catch2/catch.hpp>

#include "support/captured_stderr.hpp"
#include "unit/api/samples.hpp"

namespace bookstore::api::journal_test {

struct OpenedShop {
    Shop shop{{.books = "id,title,topic,price,stock\n1,A,ds,1.00,50\n2,B,ds,1.00,50\n3,C,ds,1.00,50"}};
    const Client& staff = shop.staff;
    const std::int64_t last = staff.get("/v1/journal").number("/next");
    const std::string news = filled("/v1/journal?after=$", last);

    void buy(int item) const { shop.guest.post("/v1/orders", copies_of(item)).expect(201); }
};

TEST_CASE_METHOD(OpenedShop, "entries say what changed, and who changed it", "[api][journal]") {
    shop.guest.post("/v1/orders", R"({"lines": [{"item": 1, "quantity": 2}, {"item": 2}]})").expect(201);
    staff.key("delivery").patch("/v1/books/3", R"({"delta": 20})").expect(200);
    const Answer page = staff.get(news);
    for (const char* at : {"/entries/0/at", "/entries/1/at"})
        CHECK_THAT(page.text(at), Catch::Matches(R"(2026-01-31T[\d:.]+Z)"));
    const char* placed = R"({"number": $, "at": $, "type": "order.placed", "order": 1, "total": 300,
        "stock": [{"item": 1, "delta": -2}, {"item": 2, "delta": -1}]})";
    CHECK(page.json("/entries/0") == parse(filled(placed, last + 1, page.text("/entries/0/at"))));
    const char* changed = R"({"next": $, "entries": [{},
        {"number": $, "type": "stock.changed", "by": "alice", "stock": [{"item": 3, "delta": 20}]}]})";
    page.expect(200, filled(changed, last + 2, last + 2));
}

TEST_CASE_METHOD(OpenedShop, "the journal has pages and filters", "[api][journal]") {
    for (const int item : {1, 2, 1})
        buy(item);
    const std::int64_t end = last + 3;
    for (std::int64_t after = 0; after < end; after += 2) {
        const Answer page = staff.get(filled("/v1/journal?limit=2&after=$", after));
        CHECK(each(page.json("/entries"), "number") ==
              (after + 1 == end ? filled("[$]", end) : filled("[$,$]", after + 1, after + 2)));
        CHECK(page.number("/next") == std::min(after + 2, end));
    }
    staff.get(filled("/v1/journal?limit=2&after=$", end))
        .expect(200, filled(R"({"entries": [], "next": $})", end));

    const Json placed = staff.get(news).json("/entries");
    CHECK(staff.get("/v1/journal?order=2").json() ==
          parse(filled(R"({"entries": [$], "next": $})", placed.at(1), end)));
    CHECK(staff.get(news + "&item=1").text("/entries") == filled("[$,$]", placed.at(0), placed.at(2)));
    const Json entries = staff.get("/v1/journal?item=1").json("/entries");
    std::int64_t stock = 0;
    for (const Json& entry : entries.as_array())
        for (const Json& change : entry.at("stock").as_array())
            if (change.at("item").as_int64() == 1) stock += change.at("delta").as_int64();
    CHECK(staff.get("/v1/books/1").number("/stock") == stock);
}

TEST_CASE_METHOD(OpenedShop, "the journal refuses strangers and wrong queries, and logs no reader",
                 "[api][journal][limits]") {
    const test::CapturedStderr log;
    base::log::set_level(base::log::Level::info);
    staff.get("/v1/journal").expect(200);
    shop.guest.get("/v1/journal").expect(401);
    shop.peer.get("/v1/journal").expect(403);
    for (const std::string query : {"after=x", "limit=1001", "wait=61", "item=0", "since=1"})
        staff.get("/v1/journal?" + query).expect(400);
    for (const int wait : {0, 60})
        staff.get(filled("/v1/journal?after=$&wait=$", last + 1, wait))
            .expect(410, filled(R"({"last": $})", last));
    CHECK_THAT(log.text(), !Catch::Contains("path=/v1/journal"));
}

TEST_CASE_METHOD(OpenedShop, "a reader waits for an entry that it selects, or until its time is over",
                 "[api][journal]") {
    const Pending patient = staff.begin("GET", news + "&item=2&wait=60");
    const Pending brief = staff.begin("GET", news + "&item=2&wait=10");
    shop.run_for(base::seconds(1));
    buy(1);
    shop.run_for(base::seconds(8));
    CHECK_FALSE(brief->has_value());
    shop.wait(brief).expect(200, filled(R"({"entries": [], "next": $})", last + 1));
    buy(2);
    shop.wait(patient).expect(200, R"({"entries": [{"order": 2}]})");
}

} // namespace bookstore::api::journal_test
