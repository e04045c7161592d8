/// \file
/// The data behind the shop's pages: the owner's texts, the settings for its look, and books by author.
#include <catch2/catch.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::owner_pages_test {

Answer put(const Client& client, const std::string& name, std::string_view markdown = "Text") {
    return client.send("PUT", "/v1/pages/" + name, filled(R"({"title": "Title", "markdown": $})", markdown));
}

TEST_CASE("a text that is costly to format is not saved", "[api][pages][limits]") {
    Shop shop;
    const std::string text = "www.a" + std::string(3'900, ')');
    const char* refusal = R"({"type": "urn:bookstored:too-complex"})";
    put(shop.staff, "about", text).expect(400, refusal);
    shop.staff.post("/v1/page-previews", filled(R"({"markdown": $})", text)).expect(400, refusal);
    shop.staff.patch("/v1/settings", filled(R"({"welcome": $})", text))
        .expect(400, R"({"errors": [{"field": "welcome", "code": "too-complex"}]})");
}

TEST_CASE("the owner's pages follow keys and conditions, and outlast a restore", "[api][pages]") {
    Shop shop({.frontends = 2});
    const Client reader = shop.guest.at("frontend-1").in_public();
    reader.get("/v1/pages/terms").expect(404);
    put(shop.staff.with("If-Match", "*"), "terms").expect(412);
    const Client creating = shop.staff.with("If-None-Match", "*");
    const Answer first = put(creating.key("k"), "terms", "# One\n\n<b>").expect(200);
    CHECK(reader.get("/v1/pages/terms").json() == first.json());
    CHECK(shop.staff.send("PUT", "/v1/pages/terms", first.response.body).json() == first.json());
    reader.with("If-None-Match", first.header("ETag")).get("/v1/pages/terms").expect(304);
    put(creating, "terms").expect(412);

    const Client editing = shop.staff.with("If-Match", first.header("ETag"));
    put(editing, "terms").expect(200);
    put(editing, "terms", "Lost").expect(412);
    editing.remove("/v1/pages/terms").expect(412);
    const std::string last = "Two  \nlines\n\n\tcode";
    put(shop.staff.with("If-Match", "*"), "terms", last).expect(200);
    CHECK(put(creating.key("k"), "terms", "# One\n\n<b>").json() == first.json());
    put(shop.staff.key("k"), "terms").expect(422);

    put(shop.staff, "about").expect(200);
    reader.get("/v1/pages")
        .expect(200, R"({"pages": [{"name": "about", "title": "Title"}, {"name": "terms"}]})");
    for (int again = 0; again < 2; ++again)
        shop.staff.key("d").remove("/v1/pages/about").expect(204);
    shop.staff.remove("/v1/pages/about").expect(404);
    shop.staff.get("/v1/journal?after=" + std::to_string(first.number("/version") + 2))
        .expect(200, R"({"entries": [
            {"type": "page.changed", "by": "alice"}, {"type": "page.removed", "page": {"name": "about"}}]})");
    shop.back_up();
    shop.restore();
    reader.get("/v1/pages").expect(200, R"({"pages": [{"name": "terms"}]})");
    CHECK(reader.get("/v1/pages/terms").text("/markdown") == last);
}

TEST_CASE("the owner's pages have limits", "[api][pages][limits]") {
    Shop shop;
    for (const std::string& name :
         std::vector<std::string>{"About", "a%20b", "%C3%BC", std::string(41, 'a')}) {
        put(shop.staff, name).expect(400);
        shop.guest.get("/v1/pages/" + name).expect(404);
    }
    for (const char* body :
         {"", R"({"title": "T"})", R"({"title": " ", "markdown": ""})",
          R"({"title": "T", "markdown": "\u0000"})", R"({"title": "T", "markdown": "", "html": ""})"})
        shop.staff.send("PUT", "/v1/pages/a", body).expect(400);
    put(shop.staff, "a", std::string(50'001, '"')).expect(400);
    put(shop.staff, std::string(40, 'a'), std::string(50'000, '"')).expect(200);
    for (int i = 1; i < 32; ++i)
        put(shop.staff, std::to_string(i)).expect(200);
    put(shop.staff, "more").expect(409);
    put(shop.staff, "1", "").expect(200);
}

TEST_CASE("the settings for the shop's look are checked", "[api][pages][limits]") {
    Shop shop;
    const std::string look =
        filled(R"({"logo": $, "colour": "#1F5c54", "welcome": "a\nb", "picks": [70000, 1],
        "new_arrivals": 24})",
               "images/" + std::string(64, 'a'));
    shop.staff.patch("/v1/settings", look).expect(200, look);
    for (const auto& [patch, code] : std::vector<std::pair<std::string, std::string>>{
             {R"({"logo": "images/1"})", "image"},
             {R"({"colour": "#12;}a{"})", "colour"},
             {R"({"colour": "red"})", "colour"},
             {R"({"picks": [0]})", "range"},
             {R"({"picks": [1, 1]})", "duplicate"},
             {R"({"picks": [)" + repeated("1", 25) + "]}", "too-many"},
             {R"({"hours": [)" + repeated(R"("a")", 21) + "]}", "too-many"},
             {R"({"cover_origins": ["https://a;b"]})", "url"},
             {R"({"cover_origins": ["covers.example"]})", "url"},
             {R"({"cover_origins": [)" + repeated(R"("http://a")", 21) + "]}", "too-many"},
             {R"({"redirects": [{"from": "emma", "to": "/"}]})", "path"},
             {R"({"redirects": [{"from": "/a", "to": "//other.example"}]})", "url"},
             {R"({"redirects": [{"from": "/a", "to": "/b"}, {"from": "/b", "to": "/a"}]})", "loop"},
             {R"({"redirects": [)" + repeated(R"({"from": "/a", "to": "/"})", 2) + "]}", "duplicate"},
             {R"({"redirects": [)" + repeated(R"({"from": "/a", "to": "/"})", 501) + "]}", "too-many"},
             {R"({"new_arrivals": 25})", "range"},
             {filled(R"({"welcome": $})", std::string(4'001, 'a')), "too-long"}})
        CHECK(shop.staff.patch("/v1/settings", patch).expect(400).text("/errors/0/code") == code);
}

TEST_CASE("books are selected by the whole name of an author, in every order", "[api][pages]") {
    Shop shop;
    for (const std::string name :
         {"Ann Lee", "J.R.R. O'Brien-Müller", "???", "村上 春樹", "A & \"B\"", "&"}) {
        for (const char* path : {"/v1/books/2", "/v1/books/4"})
            shop.staff.patch(path, filled(R"({"authors": ["Other", $]})", name)).expect(200);
        shop.staff.patch("/v1/books/3", filled(R"({"title": $, "authors": [$]})", name, name + " II"))
            .expect(200);
        for (const auto& [more, ids] : {std::pair{"sort=id", "[2,4]"},
                                        {"sort=relevance", "[2,4]"},
                                        {"sort=title", "[4,2]"},
                                        {"sort=price", "[2,4]"},
                                        {"sort=newest", "[4,2]"},
                                        {"topic=gs", "[4]"},
                                        {"q=dummies", "[2]"}}) {
            const std::string target = "/v1/books?limit=1&author=" + http::percent_encode(name) + "&" + more;
            CAPTURE(target);
            CHECK(each(shop.guest.all(target, "books"), "id") == ids);
        }
    }
    shop.guest.get("/v1/books?author=").expect(400);
    shop.guest.get("/v1/books?author=" + std::string(201, 'a')).expect(400);
}

} // namespace bookstore::api::owner_pages_test
