#include <boost/json/parse.hpp>
#include <catch2/catch.hpp>

#include "unit/roles/frontend/shop_fixture.hpp"

namespace read_test {

using namespace bookstore;
using namespace bookstore::roles;
using namespace bookstore::roles::frontend::test;

TEST_CASE("the first read asks a replica, the next is a hit", "[frontend][read]") {
    const auto shop = Shop::open();
    shop->body = "book three";
    const auto miss = shop->get("/lookup?item=3");
    CHECK(miss.status == 200);
    CHECK(miss.body == "book three");
    CHECK(miss.content_type == "application/json");
    CHECK(header_of(miss, "Bookstore-Source").starts_with("replica "));
    CHECK(header_of(miss, "Bookstore-Version") == "7");

    const auto hit = shop->get("/lookup?item=3");
    CHECK(hit.body == "book three");
    CHECK(header_of(hit, "Bookstore-Source") == "cache");
    CHECK(header_of(hit, "Bookstore-Version") == "7");
    CHECK(shop->queries() == 1);
}

TEST_CASE("a client that has the current version gets 304", "[frontend][read]") {
    const auto shop = Shop::open();
    shop->transport.answerers[method::query] = [](const SentCall&) {
        return encode(QueryAnswer{200, "book three", 7, {"item/3"}, {}, 17});
    };
    const auto get = [&](const std::string& known) {
        return shop->send(Verb::get, "/v1/books/3", {}, {{"If-None-Match", known}});
    };
    for (const std::string source : {"replica 0", "cache"}) {
        const auto same = get("\"17\"");
        CHECK(same.status == 304);
        CHECK(same.body.empty());
        CHECK(header_of(same, "ETag") == "\"17\"");
        CHECK(header_of(same, "Bookstore-Source") == source);
    }
    CHECK(get(R"("16", W/"17")").status == 304);
    CHECK(get("*").status == 304);
    for (const std::string other : {"\"16\"", "17", ""}) {
        const auto response = get(other);
        CHECK(response.status == 200);
        CHECK(response.body == "book three");
        CHECK(header_of(response, "ETag") == "\"17\"");
    }
    CHECK(header_of(shop->get("/v1/books/3"), "ETag") == "\"17\"");
}

TEST_CASE("the answer 404 is cached, too", "[frontend][read]") {
    const auto shop = Shop::open();
    shop->status = 404;
    shop->body = "{\"status\":404}";
    for (const std::string source : {"replica 0", "cache"}) {
        const auto response = shop->get("/lookup?item=3");
        CHECK(response.status == 404);
        CHECK(response.content_type == "application/problem+json");
        CHECK(header_of(response, "Bookstore-Source") == source);
    }
}

TEST_CASE("misses are spread over the replicas that are up", "[frontend][read]") {
    const auto shop = Shop::open();
    shop->reports.at(shop->at(Role::catalog, 1)) = Errc::unreachable;
    shop->scheduler.run_for(milliseconds(1'100));
    std::vector<std::string> sources;
    for (unsigned item = 1; item <= 4; ++item)
        sources.push_back(header_of(shop->get("/lookup?item=" + std::to_string(item)), "Bookstore-Source"));
    std::sort(sources.begin(), sources.end());
    CHECK(sources == std::vector<std::string>{"replica 0", "replica 0", "replica 2", "replica 2"});
}

TEST_CASE("misses for one key share one query", "[frontend][read]") {
    const auto shop = Shop::open();
    shop->hold_queries();
    const auto first = shop->begin(Verb::get, "/lookup?item=3");
    const auto second = shop->begin(Verb::get, "/lookup?item=3");
    const auto other = shop->begin(Verb::get, "/lookup?item=4");
    REQUIRE(shop->queries() == 2);
    shop->answer(*shop->transport.made(method::query)[0], 7, "three");
    REQUIRE(first->has_value());
    REQUIRE(second->has_value());
    CHECK((*first)->body == "three");
    CHECK((*second)->body == "three");
    CHECK_FALSE(other->has_value());
    CHECK(shop->metric("bookstored_cache_shared_misses_total") == 1);
}

TEST_CASE("a read after an announcement does not share a query from before it", "[frontend][read]") {
    const auto shop = Shop::open();
    shop->hold_queries();
    const auto before = shop->begin(Verb::get, "/lookup?item=3");
    REQUIRE(shop->announce(8, {"item/3"}).has_value());
    const auto after = shop->begin(Verb::get, "/lookup?item=3");
    const auto queries = shop->transport.made(method::query);
    REQUIRE(queries.size() == 2);
    CHECK(queries[0]->as<Query>().minimum_version == 7);
    CHECK(queries[1]->as<Query>().minimum_version == 8);

    // Only reads from before the write may see the state before it. It is not cached.
    shop->answer(*queries[0], 7, "old");
    REQUIRE(before->has_value());
    CHECK((*before)->body == "old");
    CHECK_FALSE(after->has_value());
    shop->answer(*queries[1], 8, "new");
    REQUIRE(after->has_value());
    CHECK((*after)->body == "new");
    CHECK(header_of(shop->get("/lookup?item=3"), "Bookstore-Version") == "8");
    CHECK(shop->metric("bookstored_cache_fills_rejected_total") == 1);
}

TEST_CASE("an announcement drops what it touches and nothing else", "[frontend][read]") {
    const auto shop = Shop::open();
    REQUIRE(shop->get("/lookup?item=3").status == 200);
    REQUIRE(shop->get("/search?topic=ds").status == 200);
    REQUIRE(shop->get("/lookup?item=4").status == 200);
    REQUIRE(shop->announce(8, {"item/3", "topic/ds"}).has_value());
    shop->version = 8;
    CHECK(header_of(shop->get("/lookup?item=3"), "Bookstore-Version") == "8");
    CHECK(header_of(shop->get("/search?topic=ds"), "Bookstore-Version") == "8");
    CHECK(header_of(shop->get("/lookup?item=4"), "Bookstore-Source") == "cache");
    CHECK(shop->metric("bookstored_cache_invalidations_total") == 2);
}

TEST_CASE("a replica that has not applied the fence is passed over", "[frontend][read]") {
    const auto shop = Shop::open();
    shop->transport.answerers[method::query] =
        [&](const SentCall& call) -> std::optional<base::result<std::string>> {
        if (call.to == shop->at(Role::catalog, 0)) return Errc::not_ready;
        return encode(QueryAnswer{200, "x", 7, {}});
    };
    for (unsigned item = 1; item <= 3; ++item) {
        const auto response = shop->get("/lookup?item=" + std::to_string(item));
        CHECK(response.status == 200);
        CHECK(header_of(response, "Bookstore-Source") != "replica 0");
    }
    CHECK(shop->metric("bookstored_read_retries_total") >= 1);
}

TEST_CASE("an answer below the fence is not shown", "[frontend][read]") {
    const auto shop = Shop::open();
    shop->transport.answerers[method::query] =
        [&](const SentCall& call) -> std::optional<base::result<std::string>> {
        return encode(QueryAnswer{200, "x", call.to == shop->at(Role::catalog, 1) ? 7u : 6u, {}});
    };
    CHECK(header_of(shop->get("/lookup?item=3"), "Bookstore-Source") == "replica 1");
}

TEST_CASE("a replica that hangs delays one read only", "[frontend][read]") {
    const auto shop = Shop::open();
    shop->transport.answerers[method::query] =
        [&](const SentCall& call) -> std::optional<base::result<std::string>> {
        if (call.to == shop->at(Role::catalog, 0)) return std::nullopt;
        return encode(QueryAnswer{200, "x", 7, {}});
    };
    const auto started = shop->scheduler.now();
    CHECK(shop->get("/lookup?item=1").status == 200);
    CHECK(shop->scheduler.now() - started == milliseconds(200));
    for (unsigned item = 2; item <= 9; ++item)
        CHECK(shop->get("/lookup?item=" + std::to_string(item)).status == 200);
    CHECK(shop->scheduler.now() - started == milliseconds(200));

    SECTION("it is tried again after a while") {
        shop->scheduler.run_for(milliseconds(1'000));
        for (unsigned item = 11; item <= 13; ++item)
            CHECK(shop->get("/lookup?item=" + std::to_string(item)).status == 200);
        CHECK(shop->scheduler.now() - started == milliseconds(1'400));
    }
    SECTION("it is better than nobody") {
        for (unsigned id = 1; id < 3; ++id)
            shop->reports.at(shop->at(Role::catalog, id)) = Errc::unreachable;
        shop->scheduler.run_for(milliseconds(800));
        shop->transport.answerers.erase(method::query);
        const auto asked = shop->queries();
        CHECK(shop->get("/lookup?item=21").status == 503);
        CHECK(shop->queries() > asked);
    }
}

TEST_CASE("a refused connection marks the replica as down", "[frontend][read]") {
    const auto shop = Shop::open();
    const auto& dead = shop->at(Role::catalog, 0);
    shop->reports.at(dead) = Errc::unreachable;
    shop->transport.answerers[method::query] =
        [&](const SentCall& call) -> std::optional<base::result<std::string>> {
        if (call.to == dead) return Errc::unreachable;
        return encode(QueryAnswer{200, "x", 7, {}});
    };
    CHECK(shop->get("/lookup?item=3").status == 200);
    CHECK(shop->get("/crashed?id=0").body == "True");
    CHECK(shop->get("/crashed?id=1").body == "False");
}

TEST_CASE("when no catalog has been up for the time of a request the answer is 503 at once",
          "[frontend][read]") {
    const auto shop = Shop::open();
    for (unsigned id = 0; id < 3; ++id)
        shop->reports.at(shop->at(Role::catalog, id)) = Errc::unreachable;
    shop->scheduler.run_for(milliseconds(1'100) + shop->config.http.request_time);
    const auto started = shop->scheduler.now();
    const auto response = shop->get("/lookup?item=3");
    CHECK(response.status == 503);
    CHECK(response.content_type == "application/problem+json");
    CHECK(header_of(response, "Retry-After") == "1");
    CHECK(shop->scheduler.now() == started);
}

TEST_CASE("when no replica answers in time the answer is 503 by the deadline", "[frontend][read]") {
    const auto shop = Shop::open();
    shop->hold_queries();
    const auto started = shop->scheduler.now();
    CHECK(shop->get("/lookup?item=3").status == 503);
    CHECK(shop->scheduler.now() - started <= seconds(3));
    CHECK(shop->queries() > 3);
}

TEST_CASE("a frontend without a lease serves nothing, not even from its cache", "[frontend][read]") {
    const auto shop = Shop::open();
    REQUIRE(shop->get("/lookup?item=3").status == 200);
    shop->leader.reset();
    shop->scheduler.run_for(milliseconds(1'500));
    const auto started = shop->scheduler.now();
    const auto response = shop->get("/lookup?item=3");
    CHECK(response.status == 503);
    CHECK(header_of(response, "Retry-After") == "1");
    CHECK(shop->scheduler.now() - started <= shop->config.timings.lease);
}

TEST_CASE("reads without a lease wait for the same request", "[frontend][read]") {
    const auto shop = Shop::open();
    shop->transport.answerers[method::lease] = [](const SentCall&) {
        return std::optional<base::result<std::string>>();
    };
    shop->scheduler.run_for(milliseconds(1'200));
    const auto first = shop->begin(Verb::get, "/lookup?item=3");
    const auto second = shop->begin(Verb::get, "/lookup?item=4");
    CHECK_FALSE(first->has_value());
    shop->transport.answerers[method::lease] = [&](const SentCall&) {
        return std::optional<base::result<std::string>>(encode(shop->grant));
    };
    CHECK(shop->finish(first).status == 200);
    CHECK(second->has_value());
}

TEST_CASE("a process that was paused for longer than its lease drops its cache", "[frontend][read]") {
    const auto shop = Shop::open();
    shop->body = "old";
    REQUIRE(shop->get("/lookup?item=3").body == "old");
    shop->scheduler.pause_for(seconds(5));
    shop->body = "new";
    shop->version = 30;
    shop->grant.fence = 30;
    const auto response = shop->get("/lookup?item=3");
    CHECK(response.body == "new");
    CHECK(header_of(response, "Bookstore-Source") != "cache");
}

TEST_CASE("a read does not wait for the fence of a lost leader", "[frontend][read]") {
    const auto shop = Shop::open();
    REQUIRE(shop->announce(1'000, {"item/3"}).has_value());
    const auto pending = shop->begin(Verb::get, "/lookup?item=3");
    CHECK_FALSE(pending->has_value());
    shop->leader = 1;
    shop->grant = {6, 7, 1'000'000};
    CHECK(shop->finish(pending).status == 200);
}

TEST_CASE("spellings of a topic that look the same share one answer, and lose it together",
          "[frontend][read]") {
    const auto shop = Shop::open();
    const std::string composed = "/search?topic=po\u00e9sie";
    const std::string decomposed = "/search?topic=poe\u0301sie ";
    REQUIRE(shop->get(composed).status == 200);
    CHECK(header_of(shop->get(decomposed), "Bookstore-Source") == "cache");
    REQUIRE(shop->announce(8, {"topic/po\u00e9sie"}).has_value());
    shop->version = 8;
    CHECK(header_of(shop->get(decomposed), "Bookstore-Version") == "8");
    CHECK(shop->queries() == 2);
}

TEST_CASE("a frontend does not use replicas that are below the floor, and says what to do",
          "[frontend][read]") {
    const auto shop = Shop::open();
    for (auto& [endpoint, report] : shop->reports)
        report->feature_level = report->group_feature_level = base::feature_floor - 1;
    shop->scheduler.run_for(seconds(2)); // the next heartbeats
    CHECK(shop->get("/v1/topics").status == 503);
    CHECK(shop->get("/v1/books").status == 503);
    CHECK(shop->queries() == 0);
    CHECK_THAT(shop->get("/v1/status").body, Catch::Contains("install this release on every host"));
}

TEST_CASE("each shape of a query is asked as it is", "[frontend][read]") {
    const auto shop = Shop::open();
    const auto asked = [&](const std::string& target) {
        CHECK(shop->get(target).status == 200);
        return shop->transport.made(method::query).back()->as<Query>();
    };
    CHECK(asked("/lookup?item=3").shape == Query::Shape::lookup);
    CHECK(asked("/search?topic=ds").topic == "ds");
    CHECK(asked("/v1/books/4").item == 4);
    const auto page = asked("/v1/books?topic=gs&q=art&limit=5&after=2");
    CHECK(page.shape == Query::Shape::page);
    CHECK(page.topic == "gs");
    CHECK(page.words == "art");
    CHECK(page.limit == 5);
    CHECK(page.after == 2);
    const auto whole = asked("/v1/books");
    CHECK(whole.limit == 100);
    CHECK(whole.after == 0);
    CHECK_FALSE(whole.topic);
    const auto topics = asked("/v1/topics?limit=5&after=gs");
    CHECK(topics.shape == Query::Shape::topics);
    CHECK(topics.limit == 5);
    CHECK(topics.topic == "gs");
    CHECK(asked("/v1/topics").limit == 1'000);
}

TEST_CASE("invalid reads are refused with the allowed values", "[frontend][read]") {
    const auto shop = Shop::open();
    for (const std::string target : {"/lookup",
                                     "/lookup?item=",
                                     "/lookup?item=0",
                                     "/lookup?item=-1",
                                     "/lookup?item=3x",
                                     "/lookup?item=1.5",
                                     "/lookup?item=99999999999999999999",
                                     "/search",
                                     "/search?topic=",
                                     "/v1/books/0",
                                     "/v1/books/x",
                                     "/v1/books?limit=0",
                                     "/v1/books?limit=1001",
                                     "/v1/books?limit=x",
                                     "/v1/books?after=-1",
                                     "/v1/books?topic=",
                                     "/v1/books?q=",
                                     "/v1/topics?limit=0",
                                     "/v1/topics?limit=1001",
                                     "/v1/topics?after="}) {
        INFO(target);
        const auto response = shop->get(target);
        CHECK(response.status == 400);
        CHECK(response.content_type == "application/problem+json");
        CHECK(response.body.find("\"detail\"") != std::string::npos);
    }
    CHECK(shop->get("/search?topic=" + std::string(101, 't')).status == 400);
    CHECK(shop->get("/v1/books?q=" + std::string(201, 'q')).status == 400);
    CHECK(shop->queries() == 0);
}

TEST_CASE("a final refusal is not repeated at another replica", "[frontend][read]") {
    const auto shop = Shop::open();
    shop->transport.answerers[method::query] = [](const SentCall&) {
        return std::optional<base::result<std::string>>(Errc::too_large);
    };
    CHECK(shop->get("/search?topic=ds").status == 413);
    CHECK(shop->queries() == 1);
}

TEST_CASE("repeated hits are answered before the routes, while the lease allows it", "[frontend][read]") {
    const auto shop = Shop::open();
    const auto target = GENERATE(as<std::string>(), "/lookup?item=3", "/search?topic=gs", "/v1/books/3",
                                 "/v1/books?topic=gs&limit=2", "/v1/books?q=art", "/lookup?a=b&item=3");
    shop->body = "book three";
    shop->status = GENERATE(as<std::uint16_t>(), 200, 404);
    const auto miss = shop->get(target);
    const auto hit = shop->get(target);
    CHECK(shop->cached_responses == 0);
    const auto at_once = shop->get(target);
    CHECK(shop->cached_responses == 1);
    CHECK(at_once.status == hit.status);
    CHECK(at_once.content_type == hit.content_type);
    CHECK(at_once.headers == hit.headers);
    CHECK(at_once.body == hit.body);

    SECTION("not when a write has been announced") {
        REQUIRE(shop->announce(8, {"item/3", "topic/gs", "new"}).has_value());
        shop->version = 8;
    }
    SECTION("not when the lease ran out while the process was stopped") {
        shop->scheduler.pause_for(seconds(2));
    }
    SECTION("not after a new registration") {
        shop->grant = {6, 9, 1'000'000};
        shop->version = 9;
        shop->scheduler.run_for(milliseconds(1'500));
    }
    CHECK(header_of(shop->get(target), "Bookstore-Source") != "cache");
    CHECK(shop->cached_responses == 1);
}

// Reads through a frontend that is paused, cut off or behind: promises 4 and 7.

namespace {

/// Writes went on without this frontend, whose lease had run out.
void go_on_without(Shop& shop, std::uint64_t version) {
    shop.version = version;
    shop.grant.fence = version;
    shop.body = "new";
}

} // namespace

TEST_CASE("a frontend that is paused during a miss does not cache the answer", "[frontend][stale]") {
    const auto shop = Shop::open();
    shop->hold_queries();
    const auto before = shop->begin(Verb::get, "/lookup?item=3");
    const auto query = shop->transport.made(method::query).front();
    shop->scheduler.pause_for(seconds(2)); // longer than the lease; the replica has answered meanwhile
    go_on_without(*shop, 30);
    shop->answer(*query, 7, "old");

    // Only reads from before the writes may see the state before them.
    REQUIRE(before->has_value());
    CHECK((*before)->body == "old");
    const auto later = shop->begin(Verb::get, "/lookup?item=3");
    CHECK_FALSE(later->has_value());
    REQUIRE(shop->scheduler.run_until([&] { return shop->queries() == 2; }, milliseconds(300)));
    const auto again = shop->transport.made(method::query);
    CHECK(again[1]->as<Query>().minimum_version == 30);
    shop->answer(*again[1], 30, "new");
    CHECK(shop->finish(later).body == "new");
}

TEST_CASE("a read after the pause does not wait for a query from before it", "[frontend][stale]") {
    const auto shop = Shop::open();
    shop->hold_queries();
    const auto before = shop->begin(Verb::get, "/lookup?item=3");
    shop->scheduler.pause_for(seconds(2));
    go_on_without(*shop, 30);
    const auto later = shop->begin(Verb::get, "/lookup?item=3");
    REQUIRE(shop->scheduler.run_until([&] { return shop->queries() > 1; }, milliseconds(300)));
    const auto queries = shop->transport.made(method::query);
    CHECK(queries.back()->as<Query>().minimum_version == 30);
    shop->answer(*queries.front(), 7, "old");
    CHECK_FALSE(later->has_value());
    shop->answer(*queries.back(), 30, "new");
    CHECK(shop->finish(later).body == "new");
    CHECK(shop->finish(before).status == 200);
}

TEST_CASE("a frontend that cannot reach the leader answers 503", "[frontend][stale]") {
    const auto shop = Shop::open();
    REQUIRE(shop->get("/lookup?item=3").status == 200);
    shop->transport.answerers[method::lease] = [&](const SentCall& call) {
        const bool leader = call.to == shop->at(Role::catalog, 0);
        return std::optional<base::result<std::string>>(leader ? Errc::unreachable : Errc::not_leader);
    };
    shop->scheduler.run_for(milliseconds(1'500));
    const auto asked = shop->queries();
    CHECK(shop->get("/lookup?item=3").status == 503);
    CHECK(shop->get("/lookup?item=4").status == 503);
    CHECK(shop->get("/v1/books?q=art").status == 503);
    CHECK(shop->queries() == asked);
}

TEST_CASE("a search is cached, and dropped when a book that it shows changes or one is added",
          "[frontend][stale]") {
    const auto shop = Shop::open();
    shop->transport.answerers[method::query] = [&](const SentCall& call) {
        auto tags = call.as<Query>().tags();
        tags.push_back("item/4");
        return std::optional<base::result<std::string>>(
            encode(QueryAnswer{200, shop->body, shop->version, std::move(tags)}));
    };
    const auto source = [&] { return header_of(shop->get("/v1/books?q=art"), "Bookstore-Source"); };
    REQUIRE(source() != "cache");
    CHECK(source() == "cache");
    REQUIRE(shop->announce(8, {"item/5", "topic/gs"}).has_value()); // shown by none of its pages
    CHECK(source() == "cache");

    const std::vector<roles::Tag> affected =
        GENERATE(std::vector<roles::Tag>{"item/4", "topic/gs"}, std::vector<roles::Tag>{"new", "topic/ds"});
    REQUIRE(shop->announce(9, affected).has_value());
    shop->version = 9;
    CHECK(source() != "cache");
    CHECK(shop->transport.made(method::query).back()->as<Query>().minimum_version == 9);
}

TEST_CASE("a new book drops the cached answer 404", "[frontend][stale]") {
    const auto shop = Shop::open();
    shop->status = 404;
    REQUIRE(shop->get("/v1/books/8").status == 404);
    REQUIRE(header_of(shop->get("/v1/books/8"), "Bookstore-Source") == "cache");
    REQUIRE(shop->announce(8, {"new", "topic/ds"}).has_value()); // its id is given when it is applied
    shop->status = 200;
    shop->version = 8;
    CHECK(shop->get("/v1/books/8").status == 200);
    CHECK(shop->transport.made(method::query).back()->as<Query>().minimum_version == 8);
}

TEST_CASE("the status page and the metrics count what the cache does", "[frontend][stale]") {
    auto config = shop_config();
    config.cache_entries_max = 1;
    Shop shop(config);
    shop.node->start();
    shop.scheduler.run_for({});
    shop.get("/lookup?item=1");
    shop.get("/lookup?item=1"); // a hit
    shop.get("/lookup?item=2"); // evicts 1
    shop.announce(8, {"item/2", "topic/ds"}).value();
    shop.hold_queries();
    const auto overtaken = shop.begin(Verb::get, "/lookup?item=3");
    const auto sharing = shop.begin(Verb::get, "/lookup?item=3");
    shop.announce(9, {"item/3", "topic/ds"}).value();
    shop.answer(*shop.transport.made(method::query).back(), 8, "old");
    REQUIRE(overtaken->has_value());
    REQUIRE(sharing->has_value());
    shop.leader.reset();
    shop.scheduler.run_for(milliseconds(1'500));

    const auto cache = boost::json::parse(shop.get("/v1/status").body).at("cache");
    const auto shown = [&](const char* figure, const std::string& metric, std::int64_t count) {
        INFO(figure);
        CHECK(cache.at(figure).to_number<std::int64_t>() == count);
        CHECK(shop.metric("bookstored_" + metric + "_total") == static_cast<double>(count));
    };
    shown("hits", "cache_hits", 1);
    shown("misses", "cache_misses", 4);
    shown("shared_misses", "cache_shared_misses", 1);
    shown("fills_rejected", "cache_fills_rejected", 1);
    shown("invalidations", "cache_invalidations", 1);
    shown("evictions", "cache_evictions", 1);
    shown("lease_losses", "lease_losses", 1);
}

TEST_CASE("a catalog that returns with its term and a shorter log is read at its own fence",
          "[frontend][read]") {
    const auto shop = Shop::open();
    shop->announce(1'000, {"item/3"}).value();
    const auto leader = std::exchange(shop->leader, std::nullopt);
    shop->scheduler.run_for(seconds(2));
    shop->leader = leader;
    shop->get("/lookup?item=3");
    CHECK(shop->transport.made(method::query).back()->as<Query>().minimum_version == shop->grant.fence);
    CHECK(shop->transport.made(method::read_settings).back()->as<ReadSettings>().minimum_version ==
          shop->grant.fence);
}

} // namespace read_test
