/// \file
/// GET /v1/books with its search, orders and filters, through a frontend and its cache.
#include <catch2/catch.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::search_test {

const std::string books = R"(id,title,topic,price,stock
1,The Power of Habit,advice,9.00,1
2,The Annotated Hobbit,novels,30.00,0
3,The Hobbit,novels,12.00,5
4,Emma,novels,5.00,2)";

/// Of all pages, with one book on each.
std::string ids(const Client& client, const std::string& query) {
    return each(client.all("/v1/books?limit=1&" + query, "books"), "id");
}

TEST_CASE("lists follow every change", "[api][search]") {
    Shop shop({.books = books});
    const Client& guest = shop.guest;
    CHECK(ids(guest, "sort=title") == "[4,2,3,1]");
    CHECK(ids(guest, "sort=newest&topic=novels") == "[4,3,2]");
    CHECK(ids(guest, "q=hobit&sort=relevance") == "[3,2]");
    guest.get("/v1/books?q=hobit&sort=relevance").expect(200, R"({"corrected": "hobbit"})");

    CHECK(ids(guest, "q=austen&sort=relevance") == "[]");
    shop.staff.patch("/v1/books/4", R"({"authors": ["Jane Austen"], "isbn": "0-14-143958-0"})").expect(200);
    CHECK(ids(guest, "q=austen&sort=relevance") == "[4]");
    CHECK(ids(guest, "q=0-14-143958-0") == "[4]");

    guest.get("/v1/books?q=emma+by+austen&sort=relevance")
        .expect(200, R"({"words_used": ["emma", "austen"]})");
    CHECK(ids(guest, "q=murray&sort=relevance") == "[]");
    shop.staff.patch("/v1/books/4", R"({"publisher": "John Murray"})").expect(200);
    CHECK(ids(guest, "q=murray&sort=relevance") == "[4]");

    CHECK(ids(guest, "sort=price") == "[4,1,3,2]");
    shop.staff.patch("/v1/books/2", R"({"cost": 100})").expect(200);
    CHECK(ids(guest, "sort=price") == "[2,4,1,3]");

    CHECK(ids(guest, "in_stock=true") == "[1,3,4]");
    CHECK(ids(guest, "stock_max=0") == "[2]");
    guest.post("/v1/orders", copies_of(1)).expect(201);
    CHECK(ids(guest, "in_stock=true") == "[3,4]");
    CHECK(ids(guest, "stock_max=0") == "[1,2]");
}

TEST_CASE("initials and Korean words are found without their blanks", "[api][search]") {
    Shop shop({.books = books});
    shop.staff.patch("/v1/books/1", R"({"title": "Plan B", "authors": ["J. R. Penhallow"]})").expect(200);
    shop.staff.patch("/v1/books/2", R"({"authors": ["J R R Tolkien", "Ann Penhallow Lee"]})").expect(200);
    shop.staff.patch("/v1/books/3", R"({"title": "바다 위의 작은 집"})").expect(200);
    shop.staff.patch("/v1/books/4", R"({"title": "A B C D E F G"})").expect(200);
    for (const auto& [words, found] : {std::pair{"jr penhallow plan", "[1]"},
                                       {"jrr tolkien", "[2]"},
                                       {"rj penhallow", "[]"},
                                       {"바다위의작은집", "[3]"},
                                       {"바다위", "[3]"},
                                       {"작은집", "[3]"},
                                       {"바다집", "[]"},
                                       {"abcdef", "[4]"},
                                       {"abcdefg", "[]"}})
        CHECK(ids(shop.guest, "q=" + http::percent_encode(words)) == found);
}

TEST_CASE("lists refuse wrong queries, and the cursor of another order", "[api][search]") {
    Shop shop({.books = books});
    for (const std::string query : {"sort=best", "sort=title&after=2", "sort=title&after=", "in_stock=1",
                                    "listed=no", "stock_max=-1", "stock_max="})
        shop.guest.get("/v1/books?" + query).expect(400);
    const std::string cursor = shop.guest.get("/v1/books?sort=title&limit=1").text("/next");
    shop.guest.get("/v1/books?sort=price&after=" + cursor).expect(400);
    shop.guest.get("/v1/books?after=" + cursor).expect(400);
}

TEST_CASE("only the staff sees unlisted books", "[api][search]") {
    Shop shop({.books = books});
    shop.staff.patch("/v1/books/3", R"({"listed": false})").expect(200);
    CHECK(ids(shop.guest, "q=hobbit") == "[2]");
    CHECK(ids(shop.staff, "q=hobbit&listed=false") == "[3]");
    shop.staff.get("/v1/books?listed=false").expect(200);
    shop.guest.get("/v1/books?listed=false").expect(401);
    shop.guest.with("Authorization", "Bearer wrong").get("/v1/books?listed=false").expect(403);
    shop.staff.in_public().get("/v1/books?listed=false").expect(401);
}

TEST_CASE("without secret files everybody is staff, but not on the public listener", "[api][search]") {
    Shop shop({.books = books, .credentials = false});
    shop.guest.get("/v1/books?listed=false").expect(200);
    shop.guest.in_public().get("/v1/books?listed=false").expect(401);
}

} // namespace bookstore::api::search_test
