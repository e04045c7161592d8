/// \file
/// Uploading, reading and removing images.
#include <map>

#include <catch2/catch.hpp>

#include <bookstore/shop/images.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::images_test {

using namespace std::string_literals;

std::string jpeg(int number, std::size_t bytes = 100) {
    std::string file = "\xff\xd8\xff" + std::to_string(number);
    file.resize(bytes);
    return file;
}

std::string upload(Shop& shop, const std::string& file) {
    return shop.staff.post("/v1/images", file).expect(201).text("/url");
}

TEST_CASE("an image is public at every frontend, and outlasts its servers", "[api][images]") {
    Shop shop({.orders = 3, .frontends = 2});
    const Client reader = shop.guest.at("frontend-1").in_public().repeating();
    const std::map<std::string, std::string> files{{"image/jpeg", jpeg(1, shop::image_bytes_max)},
                                                   {"image/png", "\x89PNG\r\n\x1a\n\0\xfe"s},
                                                   {"image/webp", "RIFF\0\0\0\0WEBPVP8 "s}};
    const auto expect_all = [&] {
        for (const auto& [type, file] : files) {
            const std::string path = "/images/" + shop::image_hash(file);
            const Answer answer = reader.get(path).expect(200);
            CHECK((answer.response.body == file && answer.response.content_type == type));
            CHECK(answer.header("Cache-Control").ends_with("immutable"));
            reader.with("If-None-Match", answer.header("ETag")).get(path).expect(304);
        }
        shop.staff.get("/v1/images").expect(200, R"({"count": 3, "bytes": 262170})");
    };
    for (const auto& [type, file] : files)
        for (int times = 0; times < 2; ++times)
            CHECK(upload(shop, file) == "images/" + shop::image_hash(file));
    expect_all();
    shop.back_up();
    shop.kill(shop.leader("order"));
    expect_all();
    shop.restore();
    expect_all();

    std::string similar = shop::image_hash(files.at("image/png"));
    similar.back() = similar.back() == '0' ? '1' : '0';
    for (const std::string& hash : {similar, "cover.jpg"s, std::string(64, 'f')})
        reader.get("/images/" + hash).expect(404);
}

TEST_CASE("an order replica without a majority shows the images that it has", "[api][images]") {
    Shop shop({.orders = 3});
    const std::string path = "/" + upload(shop, jpeg(1));
    shop.settle();
    shop.kill("order-0");
    shop.kill("order-1");
    if (GENERATE(false, true))
        for (const char* process : {"order-2", "frontend-0"}) {
            shop.kill(process);
            shop.start(process);
        }
    shop.run_for(base::seconds(10));
    CHECK(shop.guest.get(path).expect(200).response.body == jpeg(1));
    shop.guest.get("/images/" + shop::image_hash(jpeg(2))).expect(503);
    shop.guest.get("/v1/shop/ready").expect(503);
}

TEST_CASE("other files, and images beyond the limits, are refused", "[api][images]") {
    Shop shop({.settings = "[frontend]\nimages-mb = 1\n[http]\nbody-bytes = 300000"});
    for (const char* file : {"", "GIF89a", "<svg/>", "RIFF1234WAVEfmt ", "RIFF", "\xff\xd8"})
        shop.staff.post("/v1/images", file).expect(415);
    shop.staff.post("/v1/images", jpeg(0, shop::image_bytes_max + 1)).expect(413);

    const std::size_t bytes = GENERATE(std::size_t{100}, std::size_t{shop::image_bytes_max});
    const int fitting = bytes == 100 ? 256 : 4;
    for (int number = 0; number < fitting; ++number)
        upload(shop, jpeg(number, bytes));
    shop.staff.post("/v1/images", jpeg(-1)).expect(409, R"({"type": "urn:bookstored:images-full"})");
    for (int times = 0; times < 2; ++times)
        shop.staff.key("first").post("/v1/images", jpeg(0, bytes)).expect(201);
    shop.staff.key("first").post("/v1/images", jpeg(1, bytes)).expect(422);
    shop.staff.remove("/v1/images/unused?min_age_s=0").expect(200, filled(R"({"removed": $})", fitting));
    upload(shop, jpeg(-1));
}

TEST_CASE("only images that are unused and old are removed", "[api][images]") {
    Shop shop;
    std::vector<std::string> urls(8);
    for (int number = 0; std::string& url : urls)
        url = upload(shop, jpeg(number++));
    shop.staff.patch("/v1/books/1", filled(R"({"cover": $})", urls[7])).expect(200);
    shop.staff.patch("/v1/books/1", filled(R"({"cover": $})", urls[0])).expect(200);
    shop.staff.patch("/v1/books/2", filled(R"({"cover": $, "listed": false})", urls[1])).expect(200);
    shop.staff.patch("/v1/books/3", filled(R"({"cover": $})", "https://books.example/" + urls[2]))
        .expect(200);
    shop.staff.patch("/v1/settings", filled(R"({"logo": $, "welcome": $})", urls[3], "![](" + urls[4] + ")"))
        .expect(200);
    REQUIRE(shop.staff
                .send("PUT", "/v1/pages/about",
                      filled(R"({"title": "Us", "markdown": $})", "![Us](" + urls[5] + ")"))
                .status() < 300);
    shop.staff.remove("/v1/images/unused").expect(200, R"({"removed": 0})");

    shop.skip(std::chrono::hours(2));
    upload(shop, jpeg(6));
    shop.staff.remove("/v1/images/unused").expect(200, R"({"removed": 1, "bytes": 100, "more": null})");
    for (const std::string& url : urls)
        shop.guest.get("/" + url).expect(url == urls[7] ? 404 : 200);
    shop.guest.get("/" + upload(shop, jpeg(7))).expect(200);
}

TEST_CASE("many requests for images take turns, and a long removal continues in the next request",
          "[api][images]") {
    Shop shop;
    constexpr int count = 80;
    for (const bool reads : {false, true}) {
        std::vector<Pending> requests(count);
        for (int number = 0; Pending& request : requests) {
            const std::string file = jpeg(number++, shop::image_bytes_max);
            request = reads ? shop.guest.begin("GET", "/images/" + shop::image_hash(file))
                            : shop.staff.begin("POST", "/v1/images", file);
        }
        for (const Pending& request : requests)
            shop.wait(request).expect(reads ? 200 : 201);
    }
    shop.set_round_trip("order-0", base::milliseconds(150));
    const auto first = shop.staff.remove("/v1/images/unused?min_age_s=0").expect(200, R"({"more": true})");
    shop.set_round_trip("order-0", {});
    shop.staff.remove("/v1/images/unused?min_age_s=0")
        .expect(200, filled(R"({"removed": $})", count - first.number("/removed")));
}

} // namespace bookstore::api::images_test
