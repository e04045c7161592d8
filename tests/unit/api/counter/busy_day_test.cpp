/// \file
/// The shortcuts of a busy shop: the work that they save, and the answers that stay the same.
#include <set>

#include <catch2/catch.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::busy_day_test {

const std::string plenty = R"({"id": 1, "title": "Book", "topic": "t", "cost": 1499, "stock": 1000}
    {"id": 2, "title": "Map", "topic": "t", "cost": 999, "stock": 1})";
const std::string unlimited = pay_later + "unpaid-per-client-max = 0\nmails-per-address-max = 0\n";
const std::string with_mail =
    unlimited +
    "[mail]\nserver = smtp://127.0.0.1:2525\nfrom = shop@books.example\nstaff = staff@books.example\n";

/// The number of entries in the log of a group.
std::int64_t commits(Shop& shop, const std::string& group) {
    return shop.peer.at(shop.leader(group)).get("/heartbeat").number("/version");
}

std::vector<Answer> all_at_once(Shop& shop, int count, const std::function<Pending()>& begin) {
    std::vector<Pending> pending(static_cast<std::size_t>(count));
    std::ranges::generate(pending, begin);
    std::vector<Answer> answers(pending.size());
    std::ranges::transform(pending, answers.begin(), [&](const Pending& one) { return shop.wait(one); });
    return answers;
}

void check_out_at_once(Shop& shop, int count) {
    std::set<std::int64_t> orders;
    for (const Answer& answer : all_at_once(
             shop, count, [&] { return shop.guest.new_key().begin("POST", "/v1/checkouts", cart()); }))
        orders.insert(answer.expect(201).number("/order"));
    REQUIRE(std::ssize(orders) == count);
}

TEST_CASE("a checkout commits once in the catalog, and a refusal stays refused", "[api][checkout]") {
    Shop shop({.catalogs = 3, .settings = unlimited, .books = plenty});
    shop.run_for(base::seconds(2));
    const std::int64_t before = commits(shop, "catalog");
    const std::string map = cart(copies_of(2));
    check_out(shop, map).expect(201);
    CHECK(commits(shop, "catalog") == before + 1);

    const Client late = shop.guest.new_key();
    late.post("/v1/checkouts", cart(copies_of(2), "late@mail.example")).expect(409);
    shop.staff.post("/v1/orders/1/cancellation", "{}").expect(200);
    late.post("/v1/checkouts", cart(copies_of(2), "late@mail.example")).expect(409);
}

TEST_CASE("a checkout that the catalog has forgotten is answered as before", "[api][checkout]") {
    Shop shop({.catalogs = 3, .settings = unlimited, .books = plenty});
    shop.run_for(base::seconds(2));
    const Client customer = shop.guest.new_key();
    const Answer made = customer.post("/v1/checkouts", cart()).expect(201);
    const std::string key = made.text("/key");
    shop.staff.post("/v1/orders/1/shipment").expect(200);
    shop.staff.patch("/v1/books/1", R"({"cost": 5, "title": "Another"})").expect(200);
    shop.run_for(base::seconds(2));
    if (GENERATE(false, true)) shop.restart_all();

    CHECK(customer.post("/v1/checkouts", cart()).expect(201).json() == made.json());
    CHECK(shop.guest.key('"' + key + '"').post("/v1/checkouts", cart()).expect(201).json() == made.json());
    CHECK(customer.get(made.header("Location")).expect(200).json() == made.json());
    customer.remove(made.header("Location")).expect(409);
    shop.guest.new_key().get(made.header("Location")).expect(404);
    shop.staff.get(filled("/v1/checkouts/$", made.number("/checkout") + 1)).expect(404);
    customer.post("/v1/checkouts", cart(copies_of(1, 2))).expect(422);
    customer.post("/v1/checkouts", cart("{}", "other@mail.example")).expect(422);
    shop.staff.key(key).post("/v1/orders", copies_of(1)).expect(422);
    shop.staff.key(key).patch("/v1/books/1", R"({"cost": 6})").expect(422);
    shop.guest.get("/v1/books/1").expect(200, R"({"stock": 999})");
}

TEST_CASE("a bought reservation that the catalog has forgotten is answered as before", "[api][checkout]") {
    Shop shop({.books = plenty});
    shop.run_for(base::seconds(2));
    const Answer made = shop.staff.key("k").post("/v1/reservations", copies_of(1)).expect(201);
    const Answer bought = shop.staff.post("/v1/orders", R"({"reservation": "k"})").expect(201);
    shop.run_for(base::seconds(2));
    CHECK(shop.staff.key("k").post("/v1/reservations", copies_of(1)).expect(201).json() == made.json());
    CHECK(shop.staff.post("/v1/orders", R"({"reservation": "k"})").expect(201).json() == bought.json());
    shop.staff.remove("/v1/reservations/k").expect(409);
}

TEST_CASE("checkouts, their mails and their webhooks share commits", "[api][mail]") {
    constexpr int count = 50;
    Shop shop({.settings = with_mail, .books = plenty, .webhook = true});
    shop.run_for(base::seconds(2));
    const std::int64_t before = commits(shop, "order");
    const std::size_t hooks = shop.outside.webhooks.size();
    check_out_at_once(shop, count);
    shop.run_for(base::seconds(3));
    CHECK(std::ssize(shop.outside.mails) == 2L * count);
    CHECK(shop.outside.webhooks.size() == hooks + count);
    CHECK(commits(shop, "order") - before < count);
}

TEST_CASE("a sent mail is not repeated after a crash 100 ms later", "[api][mail]") {
    Shop shop({.settings = with_mail, .books = plenty});
    check_out_at_once(shop, 20);
    for (int ms = 0; ms < 5'000 && shop.outside.mails.size() < 40; ++ms)
        shop.run_for(base::milliseconds(1));
    shop.run_for(base::milliseconds(100));
    shop.restart("order-0");
    shop.run_for(base::seconds(3));
    CHECK(shop.outside.mails.size() == 40);
}

TEST_CASE("readers of a page share its reads, but none from before a sale", "[api][pages]") {
    Shop shop({.settings = unlimited, .books = plenty});
    const std::string target = GENERATE("/?book=2", "/?sort=price");
    const auto misses = [&] { return shop.peer.get("/v1/status").number("/cache/misses"); };
    shop.guest.get("/?cart").expect(200);
    const std::int64_t before = misses();
    for (const Answer& page : all_at_once(shop, 20, [&] { return shop.guest.begin("GET", target); }))
        CHECK_THAT(page.expect(200).response.body, Catch::Contains(R"(data-cost="999" data-stock="1")"));
    CHECK(misses() - before < 30); // one for each reader, and those of one reader's parts

    shop.staff.patch("/v1/books/2", R"({"cost": 998})").expect(200);
    const Pending early = shop.guest.begin("GET", target);
    check_out(shop, cart(copies_of(2))).expect(201);
    CHECK_THAT(shop.guest.get(target).response.body, Catch::Contains(R"(data-cost="998" data-stock="")"));
    shop.wait(early).expect(200);
}

} // namespace bookstore::api::busy_day_test
