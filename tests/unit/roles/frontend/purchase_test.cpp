#include <catch2/catch.hpp>

#include <bookstore/protocol/checkout.hpp>

#include "unit/roles/frontend/shop_fixture.hpp"

namespace purchase_test {

using namespace bookstore;
using namespace bookstore::roles;
using namespace bookstore::roles::frontend::test;

TEST_CASE("a purchase is passed to an order replica and answered in the original's words",
          "[frontend][order]") {
    const auto shop = Shop::open();
    orders_say(*shop, {bought()});
    for (const auto verb : {Verb::get, Verb::post}) {
        const auto response = shop->send(verb, "/buy?item=2");
        CHECK(response.status == 200);
        CHECK(response.body == "Bought RPCs for Dummies");
        CHECK(response.content_type.starts_with("text/plain"));
        CHECK(header_of(response, "Bookstore-Order") == "17");
        CHECK(header_of(response, "Idempotency-Key") == "k");
    }
    const auto calls = shop->transport.made(method::purchase);
    REQUIRE(calls.size() == 2);
    CHECK(calls[0]->as<Purchases>().purchases.at(0).lines == std::vector<shop::Line>{{shop::ItemId{2}, 1}});
    CHECK(calls[0]->to != calls[1]->to); // round-robin
    CHECK(keys_sent(*shop)[0] != keys_sent(*shop)[1]);
    CHECK(shop->metric("bookstored_purchases_total{outcome=\"bought\"}") == 2);
}

TEST_CASE("a purchase does not need the cache's lease", "[frontend][order]") {
    const auto shop = Shop::open();
    shop->leader.reset();
    shop->scheduler.run_for(seconds(3));
    orders_say(*shop, {bought()});
    CHECK(shop->get("/buy?item=2").status == 200);
}

TEST_CASE("an order over /v1 is created, with all its lines", "[frontend][order]") {
    const auto shop = Shop::open();
    orders_say(*shop, {bought("mine")});
    const auto response =
        shop->send(Verb::post, "/v1/orders", R"({"lines":[{"item":2,"quantity":1},{"item":3}]})",
                   {{"Idempotency-Key", "mine"}, {"Content-Type", "application/json; charset=utf-8"}});
    CHECK(response.status == 201);
    CHECK(header_of(response, "Location") == "/v1/orders/17");
    CHECK(response.body.find("\"order\":17") != std::string::npos);
    const auto sent = purchases_sent(*shop).at(0);
    CHECK(sent.key == "mine");
    CHECK(sent.lines == std::vector<shop::Line>{{shop::ItemId{2}, 1}, {shop::ItemId{3}, 1}});
}

TEST_CASE("a purchase that fails at one replica goes to another with the same key", "[frontend][order]") {
    const auto shop = Shop::open();
    const auto failure = GENERATE(Errc::unreachable, Errc::connection_lost, Errc::not_ready,
                                  Errc::outcome_unknown, Errc::timed_out, Errc::overloaded, Errc::stopping);
    orders_say(*shop, {failure, bought()});
    CHECK(shop->get("/buy?item=2").status == 200);
    const auto keys = keys_sent(*shop);
    REQUIRE(keys.size() == 2);
    CHECK(keys[0] == keys[1]);
    const auto calls = shop->transport.made(method::purchase);
    CHECK(calls[0]->to != calls[1]->to);
    CHECK(shop->metric("bookstored_purchase_retries_total") == 1);
}

TEST_CASE("a stuck order replica does not use up the purchase's time", "[frontend][order]") {
    const auto shop = Shop::open();
    orders_say(*shop, {std::nullopt, bought()});
    const auto started = shop->scheduler.now();
    CHECK(shop->get("/buy?item=2").status == 200);
    CHECK(shop->scheduler.now() - started <= seconds(1));
    const auto calls = shop->transport.made(method::purchase);
    CHECK(calls[1]->deadline <= started + seconds(3));
}

TEST_CASE("an unknown outcome is 503 with the key to repeat the purchase", "[frontend][order]") {
    const auto shop = Shop::open();
    orders_say(*shop, {std::nullopt});
    const auto started = shop->scheduler.now();
    const auto response = shop->get("/buy?item=2");
    CHECK(response.status == 503);
    CHECK(response.content_type == "application/problem+json");
    CHECK(header_of(response, "Retry-After") == "1");
    CHECK(header_of(response, "Idempotency-Key") == keys_sent(*shop).at(0));
    CHECK(shop->scheduler.now() - started <= seconds(3));
    CHECK(shop->metric("bookstored_purchases_total{outcome=\"failed\"}") == 1);
}

TEST_CASE("an unknown outcome is not hidden by a later refusal", "[frontend][order]") {
    const auto shop = Shop::open();
    orders_say(*shop, {Errc::connection_lost, Errc::not_ready});
    const auto response = shop->get("/buy?item=2");
    CHECK(response.status == 503);
    CHECK(response.body.find("could not be established") != std::string::npos);
}

TEST_CASE("when no order replica has been up for the time of a request the answer is 503 at once",
          "[frontend][order]") {
    const auto shop = Shop::open();
    for (unsigned id = 0; id < 2; ++id)
        shop->reports.at(shop->at(Role::order, id)) = Errc::unreachable;
    shop->scheduler.run_for(milliseconds(1'100) + shop->config.http.request_time);
    const auto started = shop->scheduler.now();
    CHECK(shop->get("/buy?item=2").status == 503);
    CHECK(shop->get("/v1/orders/1").status == 503);
    CHECK(shop->scheduler.now() == started);
}

TEST_CASE("a request to a frontend that has just started waits until it knows its replicas",
          "[frontend][order]") {
    Shop shop;
    orders_say(shop, {bought()});
    const auto purchase = shop.begin(Verb::post, "/buy?item=2");
    CHECK_FALSE(purchase->has_value());
    shop.node->start();
    CHECK(shop.finish(purchase).status == 200);
}

TEST_CASE("replicas that are alive but not ready are waited for, for a moment", "[frontend][order]") {
    const auto shop = Shop::open();
    orders_say(*shop, {bought()});
    for (unsigned id = 0; id < 2; ++id)
        shop->reports.at(shop->at(Role::order, id))->ready = false;
    shop->scheduler.run_for(milliseconds(1'500));
    SECTION("one becomes ready") {
        shop->reports.at(shop->at(Role::order, 1))->ready = true;
        CHECK(shop->get("/buy?item=2").status == 200);
    }
    SECTION("none does") {
        const auto started = shop->scheduler.now();
        CHECK(shop->get("/buy?item=2").status == 503);
        CHECK(shop->scheduler.now() - started <= milliseconds(1'100));
    }
}

TEST_CASE("where all are overloaded a purchase is refused at once", "[frontend][order]") {
    const auto shop = Shop::open();
    orders_say(*shop, {Errc::overloaded});
    const auto started = shop->scheduler.now();
    const auto response = shop->get("/buy?item=2");
    CHECK(response.status == 503);
    CHECK(header_of(response, "Retry-After") == "1");
    CHECK(shop->scheduler.now() - started <= milliseconds(10));
    CHECK(shop->transport.made(method::purchase).size() == 2); // each was asked once
    CHECK(shop->metric(R"(bookstored_limit_reached_timestamp_seconds{limit="queues"})") > 0);
}

TEST_CASE("in an outage retries dry up", "[frontend][order]") {
    const auto shop = Shop::open();
    orders_say(*shop, {Errc::outcome_unknown});
    for (int i = 0; i < 400; ++i)
        CHECK(shop->get("/buy?item=2").status == 503);
    CHECK(shop->metric("bookstored_purchase_retries_total") <= 1'024);
}

TEST_CASE("refusals of the shop are told apart", "[frontend][order]") {
    const auto shop = Shop::open();
    PurchaseAnswer answer;
    const std::string lines = R"({"lines":[{"item":2,"quantity":9}]})";
    SECTION("out of stock") {
        answer.result = PurchaseAnswer::Result::out_of_stock;
        answer.shortages = {{shop::ItemId{2}, 1}};
        orders_say(*shop, {answer});
        const auto response = shop->send(Verb::post, "/v1/orders", lines);
        CHECK(response.status == 409);
        CHECK(response.body.find(R"("short":[{"item":2,"stock":1}])") != std::string::npos);
        const auto buy = shop->get("/buy?item=2");
        CHECK(buy.status == 200);
        CHECK(buy.body == "Out of Stock");
    }
    SECTION("unknown item") {
        answer.result = PurchaseAnswer::Result::unknown_item;
        answer.item = 2;
        orders_say(*shop, {answer});
        CHECK(shop->send(Verb::post, "/v1/orders", lines).status == 404);
        CHECK(shop->get("/buy?item=2").status == 404);
    }
    SECTION("key reused") {
        answer.result = PurchaseAnswer::Result::key_reused;
        orders_say(*shop, {answer});
        CHECK(shop->send(Verb::post, "/v1/orders", lines).status == 422);
        CHECK(shop->get("/buy?item=2").status == 422);
    }
}

TEST_CASE("invalid purchases are refused by the frontend", "[frontend][order]") {
    const auto shop = Shop::open();
    for (const std::string target : {"/buy", "/buy?item=", "/buy?item=0", "/buy?item=x"}) {
        INFO(target);
        CHECK(shop->get(target).status == 400);
    }
    for (const std::string body :
         {"", "{", "[]", "{}", R"({"lines":[]})", R"({"lines":[{"item":0}]})",
          R"({"lines":[{"item":1,"quantity":0}]})", R"({"lines":[{"item":1},{"item":1}]})"}) {
        INFO(body);
        CHECK(shop->send(Verb::post, "/v1/orders", body).status == 400);
    }
    CHECK(shop->send(Verb::get, "/buy?item=2", {}, {{"Idempotency-Key", "two words"}}).status == 400);
    CHECK(shop->send(Verb::post, "/v1/orders", "lines=1",
                     {{"Content-Type", "application/x-www-form-urlencoded"}})
              .status == 415);
    const auto head = shop->send(Verb::head, "/buy?item=2");
    CHECK(head.status == 200);
    CHECK(shop->send(Verb::get, "/buy?item=2", {}, {{"Sec-Purpose", "prefetch"}}).status == 503);
    CHECK(shop->transport.made(method::purchase).empty());
}

TEST_CASE("GET does not buy in a shop that has switched it off", "[frontend][order]") {
    auto config = shop_config();
    config.get_buy = false;
    Shop shop(config);
    const auto refused = shop.send(Verb::get, "/buy?item=2");
    CHECK(refused.status == 405);
    CHECK(header_of(refused, "Allow") == "POST");
    CHECK(shop.transport.made(method::purchase).empty());
}

TEST_CASE("an order is read with its purchase's key or by an administrator", "[frontend][order]") {
    const auto shop = Shop::open();
    const shop::Order order{
        shop::OrderNumber{17}, "its-key", base::WallTime{0}, {{shop::ItemId{2}, "T", 1, 200}}, 200};
    shop->transport.answerers[method::read_order] = [=](const SentCall& call) -> Answer {
        ReadOrderAnswer found;
        if (call.as<ReadOrder>().number == order.number) found.order = shop::OrderView::of(order);
        return encode(found);
    };
    const auto get = [&](std::string target, http::Headers headers) {
        return shop->send(Verb::get, std::move(target), {}, std::move(headers));
    };
    const http::Headers by_key{{"idempotency-key", "its-key"}};
    CHECK(get("/v1/orders/17", by_key).status == 200);
    CHECK(get("/v1/orders/17", by_key).body.find("\"total\":200") != std::string::npos);
    CHECK(get("/v1/orders/17", {{"Authorization", "Bearer admin"}}).status == 200);

    // An order of somebody else looks as if there were none.
    const auto none = get("/v1/orders/18", by_key);
    CHECK(none.status == 404);
    for (const http::Headers& wrong :
         {http::Headers{}, http::Headers{{"Idempotency-Key", "its-kez"}},
          http::Headers{{"Idempotency-Key", ""}}, http::Headers{{"Authorization", "Bearer guess"}},
          http::Headers{{"Authorization", "Bearer cluster"}}}) {
        const auto refused = get("/v1/orders/17", wrong);
        CHECK(refused.status == 404);
        CHECK(refused.body == none.body);
        CHECK(refused.headers == none.headers);
    }
    CHECK(get("/v1/orders/18", {{"Authorization", "Bearer admin"}}).status == 404);
    CHECK(shop->get("/v1/orders/0").status == 400);
    CHECK(shop->get("/v1/orders/x").status == 400);
}

TEST_CASE("a repeated purchase waits for its order, and the others of its batch do not",
          "[frontend][order]") {
    const auto shop = Shop::open();
    const auto buy = [&](std::string item, std::string key) {
        return shop->begin(Verb::post, "/buy?item=" + item, {}, {{"Idempotency-Key", std::move(key)}});
    };
    const auto answer = [&](const SentCall& call) {
        PurchaseAnswers answers;
        for (const Purchase& purchase : call.as<Purchases>().purchases) {
            PurchaseAnswer each = bought(purchase.key);
            if (purchase.key == "old") each.result = PurchaseAnswer::Result::repeated;
            answers.answers.emplace_back(std::move(each));
        }
        call.answer.set(encode(answers));
        shop->scheduler.run_for({});
    };
    buy("2", "a"), buy("2", "b"); // while these are while these are pending, later purchases share a batch
    const auto same = buy("2", "old"), other = buy("3", "old"), fresh = buy("2", "new");
    answer(*shop->transport.made(method::purchase).at(0));
    const auto batch = shop->transport.made(method::purchase).at(2);
    REQUIRE(batch->as<Purchases>().purchases.size() == 3);
    answer(*batch);
    REQUIRE(fresh->has_value());
    CHECK((*fresh)->status == 200);
    CHECK_FALSE(same->has_value());

    const auto reads = shop->transport.made(method::find_order);
    REQUIRE(reads.size() == 2);
    for (const auto& read : reads) {
        CHECK(read->as<FindOrderRequest>().number == 17);
        read->answer.set(encode(FindOrderAnswer{bought("old").order}));
    }
    CHECK(shop->finish(same).body == "Bought RPCs for Dummies");
    CHECK(shop->finish(other).status == 422);
}

TEST_CASE("without a configured administrator anybody reads orders", "[frontend][order]") {
    auto config = shop_config();
    config.credentials.administrators.clear();
    const auto shop = std::make_unique<Shop>(std::move(config));
    shop->node->start();
    shop->scheduler.run_for({});
    shop->transport.answerers[method::read_order] = [](const SentCall&) -> Answer {
        const shop::Order order{
            shop::OrderNumber{17}, "k", base::WallTime{0}, {{shop::ItemId{2}, "T", 1, 200}}, 200};
        return encode(ReadOrderAnswer{shop::OrderView::of(order)});
    };
    CHECK(shop->get("/v1/orders/17").status == 200);
}

TEST_CASE("an overdue attempt of a purchase can still succeed", "[frontend][order]") {
    const auto shop = Shop::open();
    orders_say(*shop, {std::nullopt});
    const auto purchase = shop->begin(Verb::post, "/buy?item=2");
    shop->scheduler.run_for(milliseconds(1'500));
    const auto calls = shop->transport.made(method::purchase);
    REQUIRE(calls.size() == 2);
    orders_say(*shop, {bought()});
    for (const auto& call : calls) { // the second answer must do no harm
        call->answer.set(*shop->transport.answerers[method::purchase](*call));
        shop->scheduler.run_for({});
        REQUIRE(purchase->has_value());
        CHECK((*purchase)->status == 200);
    }
}

TEST_CASE("an order is looked up at another replica when one fails", "[frontend][order]") {
    const auto shop = Shop::open();
    shop->transport.answerers[method::read_order] = [first = true](const SentCall&) mutable -> Answer {
        if (std::exchange(first, false)) return Errc::timed_out;
        return encode(ReadOrderAnswer{});
    };
    CHECK(shop->get("/v1/orders/17").status == 404);
    const auto calls = shop->transport.made(method::read_order);
    REQUIRE(calls.size() == 2);
    CHECK(calls[0]->to != calls[1]->to);
}

TEST_CASE("purchases beyond the limit are refused at once", "[frontend][order]") {
    const auto shop = Shop::open();
    orders_say(*shop, {std::nullopt}); // nobody answers
    std::vector<Pending> under_way;
    for (int i = 0; i < 1'024; ++i)
        under_way.push_back(shop->begin(i % 2 == 0 ? Verb::get : Verb::post, "/buy?item=2"));
    CHECK(std::none_of(under_way.begin(), under_way.end(), [](const Pending& p) { return p->has_value(); }));
    const auto one_more = shop->begin(GENERATE(Verb::get, Verb::post), "/buy?item=2");
    REQUIRE(one_more->has_value());
    CHECK((*one_more)->status == 503);
    CHECK(header_of(**one_more, "Retry-After") == "1");
    for (const auto& purchase : under_way)
        CHECK(shop->finish(purchase).status == 503);
    orders_say(*shop, {bought()});
    CHECK(shop->get("/buy?item=2").status == 200);
}

TEST_CASE("the refusal of a write names the full disk", "[frontend][order]") {
    const auto shop = Shop::open();
    orders_say(*shop, {base::Errc::overloaded});
    CHECK_THAT(shop->send(Verb::post, "/buy?item=2").body, Catch::Contains("overloaded"));
    shop->reports.at(shop->at(Role::order, 1))->condition.shortage = "12 MiB are left";
    shop->scheduler.run_for(milliseconds(1'100));
    const auto response = shop->send(Verb::post, "/buy?item=2");
    CHECK(response.status == 503);
    CHECK_THAT(response.body, Catch::Contains("urn:bookstored:not-done"));
    CHECK_THAT(response.body, Catch::Contains("order 1: 12 MiB are left"));
    CHECK_FALSE(header_of(response, "Retry-After").empty());
    CHECK_FALSE(header_of(response, "Idempotency-Key").empty()); // to repeat it with
}

TEST_CASE("a request that is not a valid purchase is refused", "[frontend][order]") {
    const auto shop = Shop::open();
    orders_say(*shop, {bought()});
    const std::string lines = R"({"lines":[{"item":2,"quantity":1}]})";
    CHECK(shop->send(Verb::post, "/buy?item=2&more=1").status == 200);
    CHECK(shop->send(Verb::post, "/buy?item=x").status == 400);
    CHECK(shop->send(Verb::post, "/v1/orders?more=1", lines).status == 400);
    CHECK(shop->send(Verb::post, "/v1/orders", "{").status == 400);
    CHECK(shop->send(Verb::post, "/v1/orders", lines, {{"Content-Type", "text/plain"}}).status == 415);
    CHECK(shop->send(Verb::post, "/v1/orders", lines, {{"Idempotency-Key", "a b"}}).status == 400);
    CHECK(shop->send(Verb::post, "/elsewhere").status == 404);
    CHECK(shop->send(Verb::post, "/v1/orders", lines, {{"Content-Type", "application/json"}}).status == 201);
}

TEST_CASE("a new frontend gives nothing away before an order replica has caught up", "[frontend][closed]") {
    Shop shop;
    orders_say(shop, {bought()});
    for (const unsigned id : {0u, 1u})
        shop.reports.at(shop.at(Role::order, id))->ready = false;
    shop.node->start();
    const std::string lines = R"({"lines":[{"item":2,"quantity":1}]})";
    const std::array waiting{shop.begin(Verb::post, "/buy?item=2"),
                             shop.begin(Verb::post, "/v1/orders", lines),
                             shop.begin(Verb::post, "/v1/reservations", lines),
                             shop.begin(Verb::post, "/v1/orders", R"({"reservation":"r"})")};
    cluster::Heartbeat& report = *shop.reports.at(shop.at(Role::order, 0));
    report.ready = report.checkout = true;
    for (const Pending& request : waiting)
        CHECK(shop.finish(request).status == 403);

    // That replica loses its disk, and the other one is of a release that tells of no checkout.
    report.ready = report.checkout = false;
    shop.reports.at(shop.at(Role::order, 1))->ready = true;
    shop.scheduler.run_for(seconds(5));
    CHECK(shop.send(Verb::post, "/buy?item=2").status == 403);
    CHECK(purchases_sent(shop).empty());
}

TEST_CASE("a purchase that may have bought gets its outcome although the shop closes", "[frontend][closed]") {
    const auto shop = Shop::open();
    orders_say(*shop, {std::nullopt});
    const Pending sent = shop->begin(Verb::post, "/buy?item=2");
    shop->reports.at(shop->at(Role::order, 0))->checkout = true;
    shop->scheduler.run_for(shop->config.health.interval + milliseconds(1));
    CHECK(shop->send(Verb::post, "/buy?item=2").status == 403);
    orders_say(*shop, {bought()});
    CHECK(shop->finish(sent).status == 200);
}

} // namespace purchase_test
