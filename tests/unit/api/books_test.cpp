/// \file
/// The details of books, corrections, look-ups, stock changes and batches, through two frontends.
#include <catch2/catch.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::books_test {

const std::string plain_book = R"({"title": "New", "topic": "t", "cost": 1, "stock": 5})";
const std::string details = R"({"authors": ["Brian W. Kernighan", "Dennis M. Ritchie"],
    "isbn": "9780131103627", "variant": "signed", "publisher": "Prentice Hall", "published": "1988-04",
    "description": "Two\nlines.", "cover": "https://covers.example/c.jpg", "tax_class": "books"})";

/// The next book gets the id 4.
struct ThreeBooks {
    Shop shop{{.frontends = 2, .books = "id,title,topic,price,stock\n1,A,ds,1,5\n2,B,ds,1,5\n3,C,ds,1,5"}};
    const Client& staff = shop.staff;
    const Client reader = shop.guest.at("frontend-1");

    Answer add(std::string_view members = "{}") const {
        return staff.post("/v1/books", merged(plain_book, members)).expect(201, R"({"id": 4})");
    }
    std::string ids(const std::string& query) const {
        return each(reader.get("/v1/books?" + query).json("/books"), "id");
    }
};

TEST_CASE_METHOD(ThreeBooks, "details survive a crash, and only single books have the description",
                 "[api][books]") {
    const Answer added = add(merged(details, R"({"isbn": "0-13-110362-8"})")).expect(201, details);
    shop.restart("catalog-0");
    CHECK(reader.get("/v1/books/4").json() == added.json());

    Json book = staff.patch("/v1/books/4", R"({"cost": 2})").expect(200, details).json();
    book.as_object().erase("description");
    CHECK(shop.guest.get("/v1/books?isbn=0131103628,9780201633610").json() ==
          parse(filled(R"({"books": [$]})", book)));
    const Json members = parse(details);
    for (const auto& member : members.as_object())
        book.as_object().erase(member.key());
    CHECK(shop.guest.get("/lookup?item=4").json() == parse(filled(R"({"books": [$]})", book)));

    const Answer cleared = staff.patch("/v1/books/4", R"({"description": null})").expect(200);
    CHECK_FALSE(cleared.json().as_object().contains("description"));
    CHECK(reader.get("/v1/books/4").json() == cleared.json());
}

TEST_CASE_METHOD(ThreeBooks, "a correction reaches cached lists that did not show the book", "[api][books]") {
    const auto lists = [&] {
        return ids("topic=moved") + ids("q=corrected") + ids("topic=moved&q=austen") +
               ids("isbn=9780141439518");
    };
    add();
    CHECK(lists() == "[][][][]");
    const char* correction =
        R"({"title": "Corrected", "topic": "moved", "authors": ["Jane Austen"], "isbn": "9780141439518"})";
    staff.patch("/v1/books/4", correction).expect(200);
    CHECK(lists() == "[4][4][4][4]");
    staff.patch("/v1/books/4", R"({"listed": false})").expect(200, R"({"listed": false})");
    CHECK(lists() == "[][][][4]");
    reader.get("/v1/topics").expect(200, R"({"topics": ["ds"]})");
    shop.guest.post("/v1/orders", copies_of(4)).expect(404);
}

TEST_CASE_METHOD(ThreeBooks, "a correction respects versions and keys", "[api][books]") {
    const Client editor = staff.with("If-Match", '"' + add().text("/version") + '"');
    const Answer first = editor.key("once").patch("/v1/books/4", R"({"title": "First"})").expect(200);
    editor.patch("/v1/books/4", R"({"title": "Late"})").expect(412);
    staff.patch("/v1/books/4", R"({"title": "Second"})").expect(200);
    CHECK(editor.key("once").at("frontend-1").patch("/v1/books/4", R"({"title": "First"})").json() ==
          first.json());
    shop.guest.get("/v1/books/4").expect(200, R"({"title": "Second"})");
    for (const char* body : {"{}", R"({"id": 9})", R"({"version": 1})", R"({"reserved": 1})",
                             R"({"stock": 1, "delta": 1})", R"({"title": null})", R"({"delta": null})",
                             R"({"stock": -1})", R"({"isbn": "123"})", R"({"authors": "one"})"})
        staff.patch("/v1/books/4", body).expect(400);
}

TEST_CASE_METHOD(ThreeBooks, "look-ups keep their order, and have a limit", "[api][books][limits]") {
    CHECK(ids("ids=3,99999,1,3") == "[3,1]");
    CHECK(ids("ids=" + repeated("1", 100)) == "[1]");
    reader.get("/v1/books?ids=" + repeated("1", 101)).expect(400);
    for (const std::string query : {"ids=", "ids=1,x", "isbn=1", "ids=1&topic=ds"})
        reader.get("/v1/books?" + query).expect(400);
}

TEST_CASE_METHOD(ThreeBooks, "a delivery is booked once, with its reason", "[api][books][limits]") {
    const auto change = [](const Client& client, const std::string& changes) {
        return client.post("/v1/stock-changes",
                           R"({"reason": "delivery 4711", "changes": [)" + changes + "]}");
    };
    add(R"({"isbn": "9780486282114"})");
    reader.get("/v1/books/4").expect(200, R"({"stock": 5})");
    for (const char* frontend : {"frontend-0", "frontend-1"}) {
        const Answer booked =
            change(staff.at(frontend).key("d"), repeated(R"({"isbn": "0-486-28211-2", "delta": 1})", 500));
        CHECK(booked.json() == parse(filled(R"({"books": [$]})", reader.get("/v1/books/4").json())));
    }
    const Answer journal = staff.get("/v1/journal?item=4");
    journal.expect(200, R"({"entries": [{}, {"type": "stock.changed",
        "reason": "delivery 4711", "by": "alice"}]})");
    CHECK(journal.text("/entries/1/stock") == R"([{"item":4,"delta":500}])");

    const Answer refusal = change(staff, R"({"item": 4, "delta": -506})").expect(409);
    CHECK(refusal.text("/short") == R"([{"item":4,"stock":505}])");
    change(staff, repeated(R"({"item": 1, "delta": 1})", 501)).expect(400);
    for (const char* wrong : {"", R"({"item": 1})", R"({"delta": 1})",
                              R"({"item": 1, "delta": 1, "counted": 1})", R"({"item": 1, "counted": -1})"})
        change(staff, wrong).expect(400);
}

TEST_CASE_METHOD(ThreeBooks, "a batch is previewed, and has a limit", "[api][books][limits]") {
    const auto batch = [](int count) {
        boost::json::array books;
        for (int i = 0; i < count; ++i)
            books.push_back(
                parse(filled(R"({"title": "Batch $", "description": $})", i, std::string(900, 'd'))));
        return filled(R"({"books": $, "defaults": {"topic": "batch", "cost": 1}})", books);
    };
    const Answer preview = staff.post("/v1/book-batches?dry_run=true", batch(500));
    CHECK(preview.text("/results") == "[" + repeated(R"({"result":"added"})", 500) + "]");
    CHECK(ids("topic=batch") == "[]");
    const Json results = staff.post("/v1/book-batches", batch(500)).json("/results");
    CHECK(ids("topic=batch&limit=1000") == each(results, "item"));
    staff.post("/v1/book-batches", batch(501)).expect(400);
}

TEST_CASE("the pages of an export have every book as it is shown alone", "[api][books]") {
    constexpr int books = 270, long_ones = 60;
    std::string file = "id,title,topic,price,stock,listed,description\n";
    for (int id = 1; id <= books; ++id)
        file += filled("$,T,t,1,1,$,", id, id % 3 != 0) +
                (id <= long_ones ? std::string(20'000, 'd')
                 : id % 2 == 0   ? filled("Text $", id)
                                 : "") +
                "\n";
    Shop shop({.books = file});
    shop.restart_all();
    shop.staff.patch("/v1/books/100", R"({"description": "New"})").expect(200);
    shop.staff.get("/v1/book-exports").expect(200, R"({"next": 53})"); // a megabyte of descriptions
    shop.staff.get("/v1/book-exports?after=53").expect(200, R"({"next": 253})");
    shop.staff.get("/v1/book-exports?after=270").expect(200, R"({"books": [], "next": null})");
    const Json all = shop.staff.all("/v1/book-exports?", "books");
    REQUIRE(all.as_array().size() == books);
    for (std::size_t id = 1; id <= books; ++id)
        CHECK(all.at(id - 1) == shop.staff.get(filled("/v1/books/$", id)).json());
}

} // namespace bookstore::api::books_test
