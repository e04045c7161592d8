/// \file
/// The pages that a frontend renders, and their cache.
#include <catch2/catch.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::shop_pages_test {

using Catch::Contains;

/// The second answer comes from the cache, the third from its fast path.
std::string page(const Client& client, std::string_view target, int status = 200) {
    std::string first = client.get(target).expect(status).response.body;
    for (int again = 0; again < 2; ++again)
        CHECK(client.get(target).expect(status).response.body == first);
    return first;
}

Json json_ld(const std::string& html) {
    const std::size_t begin = html.find('>', html.find("application/ld+json")) + 1;
    return parse(html.substr(begin, html.find("</script", begin) - begin));
}

TEST_CASE("a cached page shows each change at every frontend", "[api][pages]") {
    Shop shop({.frontends = 2, .settings = pay_later});
    const Client reader = shop.guest.at("frontend-1").in_public();
    struct Step {
        const char *target, *method, *path, *body, *shown;
    };
    for (const Step& step : std::initializer_list<Step>{
             {"/?book=1", "PATCH", "/v1/books/1", R"({"cost": 5})", R"("price":"0.05")"},
             {"/?book=1", "POST", "/v1/orders", R"({"lines": [{"item": 1, "quantity": 5}]})", "OutOfStock"},
             {"/?book=1", "PATCH", "/v1/books/2", R"({"title": "A Neighbour"})", "A Neighbour"},
             {"/?q=tides", "PATCH", "/v1/books/3", R"({"title": "Tides"})", "?book=3"},
             {"/", "PATCH", "/v1/books/3", R"({"authors": ["Ann Ö"]})", "?author=Ann%20%C3%96"},
             {"/?author=Ann%20%C3%96", "PATCH", "/v1/books/4", R"({"authors": ["Ann Ö"]})", "?book=4"},
             {"/?topic=ds", "PATCH", "/v1/books/4", R"({"topic": "sea"})", "?topic=sea"},
             {"/?cart", "PATCH", "/v1/books/4", R"({"topic": "sky"})", "?topic=sky"},
             {"/?cart", "PATCH", "/v1/settings", R"({"hours": ["Never on Sunday"]})", "Never on Sunday"},
             {"/?book=2", "PATCH", "/v1/settings", R"({"paused": true})", "OutOfStock"},
             {"/?book=1", "PATCH", "/v1/settings", R"({"phone": "0221 555"})", "0221 555"},
             {"/?cart", "PUT", "/v1/pages/about", R"({"title": "Us", "markdown": "a"})", "?page=about"},
             {"/?page=about", "PUT", "/v1/pages/about", R"({"title": "Us", "markdown": "*b*"})",
              "<em>b</em>"},
             {"/sitemap.xml", "POST", "/v1/books", R"({"title": "N", "topic": "ds", "cost": 1, "stock": 1})",
              "<loc>https://books.example/?book=8</loc>"}}) {
        CAPTURE(step.target, step.body);
        CHECK_THAT(page(reader, step.target), !Contains(step.shown));
        REQUIRE(shop.staff.new_key().send(step.method, step.path, step.body).status() < 300);
        CHECK_THAT(page(reader, step.target), Contains(step.shown));
    }
    page(reader, "/?book=1");
    shop.cut_off("frontend-1");
    shop.staff.patch("/v1/books/1", R"({"cost": 6})").expect(200);
    CHECK_THAT(reader.get("/?book=1").expect(503).response.body, Contains("0221 555"));
    reader.get("/?cart").expect(200);
}

TEST_CASE("HTML in titles and notices stays text", "[api][pages]") {
    Shop shop({.settings = pay_later});
    const std::string text = R"(</script><!--<blink a="{{locale}}">)";
    shop.staff
        .patch("/v1/books/1", filled(R"({"title": $, "authors": [$], "topic": $, "description": $})", text,
                                     text, text, text))
        .expect(200);
    shop.staff.patch("/v1/settings", filled(R"({"name": $, "notice": $, "welcome": $})", text, text, text))
        .expect(200);
    REQUIRE(
        shop.staff.send("PUT", "/v1/pages/a", filled(R"({"title": $, "markdown": $})", text, text)).status() <
        300);
    for (const char* target : {"/", "/?book=1", "/?page=a", "/?q=%22%3E%3Cblink"})
        CHECK_THAT(page(shop.guest, target), !Contains("<blink") && Contains("&lt;blink"));
    CHECK(json_ld(page(shop.guest, "/?book=1")).at("name").as_string() == text);
}

TEST_CASE("addresses without contents get the page for 404", "[api][pages]") {
    Shop shop;
    shop.staff.patch("/v1/books/2", R"({"listed": false, "title": "Hidden"})").expect(200);
    for (const std::string query :
         {"book=2", "book=99", "book=x", "book=", "topic=none", "topic=%FF", "author=none", "page=none",
          "page=", "after=x", "index=2", "index=9223372036854775807"})
        CHECK_THAT(page(shop.guest, "/?" + query, 404),
                   Contains("<html") && !Contains("ld+json") && !Contains("Hidden"));
    page(shop.guest, "/?q=" + std::string(500, 'a'));
    CHECK(page(shop.guest, "/?utm_source=a&q=&sort=") == page(shop.guest, "/"));
    shop.guest.get("/sitemap.xml?part=2").expect(404);
}

TEST_CASE("an unknown address shows browsers a page, and programs a problem", "[api][pages]") {
    Shop shop;
    shop.staff.send("PUT", "/v1/pages/about", R"({"title": "Us", "markdown": "a"})").expect(200);
    const Client program = shop.guest.in_public(), browser = program.with("Accept", "text/html,*/*;q=0.8");
    CHECK_THAT(page(browser, "/a/b/Moby-Dick.html", 404),
               Contains(R"(<base href="./../../">)") && Contains(R"(value="moby dick")"));
    for (const char* target : {"/%22%3E%3Cblink", "/%FF", "//", "/metrics"})
        CHECK_THAT(page(browser, target, 404), Contains("<html") && !Contains("<blink"));
    for (const Answer& answer : {program.get("/a/b/Moby-Dick.html"), program.get("/about"),
                                 browser.get("/v1/none"), browser.post("/none")})
        answer.expect(404, R"({"status": 404})");
    for (const auto& [from, to] : {std::pair{"/about", "./?page=about"},
                                   {"/pages/About/", "./../../?page=about"},
                                   {"/office/?orders", "./../office?orders"},
                                   {"/cart", "./?cart"},
                                   {"/index.html", "./"}})
        CHECK(browser.get(from).expect(301).header("Location") == to);
    CHECK(page(browser, "/?book=2&utm_campaign=10%-off") == page(browser, "/?book=2"));
    CHECK(page(browser, "/?q=100%") == page(browser, "/?q=100%25"));
}

TEST_CASE("the addresses of a former shop lead to the new ones", "[api][pages]") {
    Shop shop;
    const Client reader = shop.guest.in_public();
    page(reader, "/?p=7");
    shop.staff
        .patch("/v1/settings", R"({"redirects": [
        {"from": "/products/*", "to": "/"}, {"from": "https://old.example/products/emma", "to": "?book=2"},
        {"from": "/?p=7", "to": "/?book=3"}, {"from": "/bücher", "to": "https://other.example/a"},
        {"from": "/x*", "to": "/xy"}]})")
        .expect(200);
    page(reader, "/?p=8");
    for (const auto& [from, to] : {std::pair{"/products/emma", "/?book=2"},
                                   {"/Products/Emma/?variant=1", "/?book=2"},
                                   {"/products/other", "/"},
                                   {"/products", "/"},
                                   {"/?p=7", "/?book=3"},
                                   {"/?a=5%&p=7", "/?book=3"},
                                   {"/b%C3%BCcher", "https://other.example/a"}})
        CHECK(reader.get(from).expect(301).header("Location") == to);
    reader.get("/xy").expect(404);
}

TEST_CASE("a redirect is used or refused", "[api][pages]") {
    Shop shop({.settings = pay_later});
    const Client browser = shop.guest.with("Accept", "text/html");
    const auto save = [&](const std::string& from, const std::string& to) {
        return shop.staff.patch(
            "/v1/settings",
            filled(R"({"redirects": [{"from": $, "to": $}, {"from": "/old/*", "to": "/a"}]})", from, to));
    };
    shop.staff.send("PUT", "/v1/pages/us", R"({"title": "Us", "markdown": "a"})").expect(200);
    page(browser, "/?page=contact", 404);
    save("/?page=contact", "/?topic=Sea and Öl%21").expect(200);
    CHECK(browser.get("/?page=contact").expect(301).header("Location") == "/?topic=Sea%20and%20%C3%96l%21");
    save("/?lang=en", "/").expect(200);
    browser.get("/?page=us&lang=en").expect(200);
    save("/?page=us", "/us").expect(200);
    browser.get("/us").expect(404);

    for (const char* from : {"/?book=1", "/?cart", "/?q=emma", "/?", "/search", "/images/emma.jpg"})
        CHECK(save(from, "/").expect(400).text("/errors/0/code") == "own-address");
    for (const char* to : {"/a", "/A/", "/a?x=1", "/a#top", "/old/b", "https://books.example/a"})
        CHECK(save("/a", to).expect(400).text("/errors/0/code") == "loop");
    std::string chain = R"({"from": "/1", "to": "/"})";
    for (int hops = 2; hops <= 11; ++hops) {
        chain +=
            filled(R"(, {"from": $, "to": $})", "/" + std::to_string(hops), "/" + std::to_string(hops - 1));
        shop.staff.patch("/v1/settings", R"({"redirects": [)" + chain + "]}").expect(hops <= 10 ? 200 : 400);
    }
}

TEST_CASE("a browser's search at a former shop's address leads to the search page", "[api][pages]") {
    Shop shop;
    const Client browser = shop.guest.with("Accept", "text/html");
    CHECK(browser.get("/search?type=product&q=emma+2").expect(302).header("Location") == "./?q=emma%202");
    browser.get("/search?topic=ds").expect(200);
    shop.guest.get("/search?q=emma").expect(400);
}

TEST_CASE("a shop may offer no withdrawal, and still takes one", "[api][pages]") {
    Shop shop({.settings = pay_later + "withdrawal = no\n"});
    CHECK_THAT(page(shop.guest, "/"), !Contains("?withdraw"));
    shop.staff.patch("/v1/settings", R"({"name": "Tide"})").expect(200, R"({"withdrawal": false})");
    const std::string key = check_out(shop).expect(201).text("/key");
    shop.guest.with("Idempotency-Key", key).post("/v1/orders/1/withdrawal", "{}").expect(201);
    shop.staff.patch("/v1/settings", R"({"withdrawal": null})").expect(200, R"({"withdrawal": true})");
    CHECK_THAT(page(shop.guest, "/"), Contains("?withdraw"));
}

TEST_CASE("the home page has Open Graph, and covers from the sites that the owner allows", "[api][pages]") {
    Shop shop({.settings = pay_later});
    shop.staff.patch("/v1/books/1", R"({"cover": "https://covers.example/1.jpg"})").expect(200);
    CHECK_THAT(page(shop.guest, "/"), !Contains("1.jpg"));
    shop.staff
        .patch("/v1/settings", R"({"name": "Tide", "welcome": "*Old* books\n\nMore",
        "cover_origins": ["https://Covers.example/2.jpg"]})")
        .expect(200);
    shop.guest.get("/v1/shop").expect(200, R"({"cover_origins": ["https://covers.example"]})");
    for (const char* part :
         {"1.jpg", R"("og:title" content="Tide")", R"("og:description" content="Old books")",
          R"("og:url" content="https://books.example/")"})
        CHECK_THAT(page(shop.guest, "/"), Contains(part));
    for (const char* target : {"/", "/office"})
        CHECK_THAT(shop.guest.get(target).header("Content-Security-Policy"),
                   Contains(" https://covers.example;"));
}

TEST_CASE("pages say when a book comes, and a pre-order ends with its day", "[api][pages]") {
    Shop shop({.settings = pay_later});
    const auto offer = [&] { return json_ld(page(shop.guest, "/?book=1")).at("offers"); };
    for (const auto& [arrives, shown] : {std::pair{"2-4", ">To order, 2 to 4 days<"},
                                         {"1", ">To order, 1 day<"},
                                         {"2026-02-01", ">Pre-order, out on "}}) {
        shop.staff.patch("/v1/books/1", filled(R"({"stock": 0, "orderable": 3, "arrives": $})", arrives))
            .expect(200);
        for (const char* target : {"/", "/?book=1"})
            CHECK_THAT(page(shop.guest, target), Contains(shown) && !Contains("Sold out"));
    }
    CHECK(matches(offer(), parse(R"({"availability": "https://schema.org/PreOrder",
                                     "availabilityStarts": "2026-02-01"})")));
    shop.skip(std::chrono::days(2));
    CHECK(offer().at("availability") == "https://schema.org/BackOrder");
    CHECK_THAT(page(shop.guest, "/"), Contains(">To order<"));
}

TEST_CASE("a page has two encodings and one ETag", "[api][pages]") {
    Shop shop;
    const Answer plain = shop.guest.get("/?book=1");
    for (int again = 0; again < 3; ++again) {
        const Answer packed = shop.guest.with("Accept-Encoding", "gzip, br").get("/?book=1");
        CHECK(packed.header("Content-Encoding") == "gzip");
        CHECK(packed.response.body.size() < plain.response.body.size());
    }
    CHECK(page(shop.guest.with("Accept-Encoding", "gzip;q=0"), "/?book=1") == plain.response.body);
    const Client returning = shop.guest.with("If-None-Match", plain.header("ETag"));
    returning.get("/?book=1").expect(304);
    shop.guest.post("/buy?item=1").expect(200);
    returning.get("/?book=1").expect(200);
}

} // namespace bookstore::api::shop_pages_test
