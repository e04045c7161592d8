#include <catch2/catch.hpp>

#include <bookstore/protocol/cache.hpp>

#include "roles/frontend/leased_cache.hpp"
#include "unit/roles/frontend/shop_fixture.hpp"

namespace leased_cache_test {

using namespace bookstore;
using namespace bookstore::roles;
using namespace bookstore::roles::frontend::test;

using frontend::LeasedCache;

namespace {

constexpr std::uint64_t session = 99;
constexpr base::TimePoint start{seconds(100)};
constexpr LeaseAnswer grant_in_term(std::uint64_t term, std::uint64_t fence) {
    return {term, fence, 1'000'000};
}

Query lookup(std::uint64_t item) {
    Query query;
    query.item = item;
    return query;
}

Query search(std::string topic) {
    Query query;
    query.shape = Query::Shape::search;
    query.topic = std::move(topic);
    return query;
}

roles::CachedResponse answer(std::uint64_t version, std::vector<roles::Tag> tags) {
    return {200, "body", version, std::move(tags)};
}

/// Registered at `start` in term 5 with fence 10.
struct Registered {
    Registered() { REQUIRE(one.granted(grant_in_term(5, 10), start, start)); }
    bool fill_lookup(std::uint64_t version, base::TimePoint now = start) {
        return one.fill("lookup/3", one.ticket(lookup(3)), answer(version, {"item/3"}), now);
    }
    base::result<InvalidationAnswer> announce(std::uint64_t index, std::string tag, std::uint64_t term = 5) {
        return one.invalidate({term, index, session, {std::move(tag)}});
    }

    LeasedCache one{{0, session}, {}, seconds(1)};
};

} // namespace

TEST_CASE("a new frontend has no lease", "[frontend][cache]") {
    const LeasedCache one({2, session}, {}, seconds(1));
    CHECK(one.lease_request().frontend == 2);
    CHECK(one.lease_request().session == session);
    CHECK(one.lease_request().known_term == 0);
    CHECK_FALSE(one.live(start));
}

TEST_CASE("a lease counts from before it was asked for", "[frontend][cache]") {
    LeasedCache one({0, session}, {}, seconds(1));
    REQUIRE(one.granted(grant_in_term(5, 10), start, start + milliseconds(300)));
    CHECK(one.live(start + milliseconds(999)));
    CHECK_FALSE(one.live(start + milliseconds(1'000)));
    CHECK(one.lease_request().known_term == 5);
}

TEST_CASE("a grant is limited to the configured lease time", "[frontend][cache]") {
    LeasedCache one({0, session}, {}, seconds(1));
    REQUIRE(one.granted({5, 10, 60'000'000}, start, start));
    CHECK_FALSE(one.live(start + seconds(1)));
}

TEST_CASE("a renewal keeps the cache, a registration drops it", "[frontend][cache]") {
    Registered registered;
    LeasedCache& one = registered.one;
    REQUIRE(registered.fill_lookup(10));

    SECTION("renewed while the lease lives") {
        CHECK_FALSE(one.granted(grant_in_term(5, 12), start + milliseconds(250), start + milliseconds(251)));
        CHECK(one.live(start + milliseconds(1'200)));
        CHECK(one.find("lookup/3") != nullptr);
    }
    SECTION("asked again after it had run out") {
        CHECK(one.granted(grant_in_term(5, 12), start + seconds(2), start + seconds(2)));
        CHECK(one.find("lookup/3") == nullptr);
        CHECK(one.ticket(lookup(3)).fence == 12);
    }
    SECTION("another leader") {
        CHECK(one.granted(grant_in_term(6, 12), start + milliseconds(10), start + milliseconds(11)));
        CHECK(one.find("lookup/3") == nullptr);
    }
    SECTION("a deposed leader's answer that comes late counts for nothing") {
        CHECK_FALSE(one.granted(grant_in_term(4, 3), start + milliseconds(10), start + milliseconds(11)));
        CHECK(one.lease_request().known_term == 5);
        CHECK(one.find("lookup/3") != nullptr);
    }
    SECTION("lost") {
        one.lost();
        CHECK_FALSE(one.live(start));
        CHECK(one.lease_request().known_term == 0);
    }
}

TEST_CASE("an announced write drops what it touches and raises its fence", "[frontend][cache]") {
    Registered registered;
    REQUIRE(registered.fill_lookup(10));
    const auto acknowledged = registered.announce(11, "item/3");
    REQUIRE(acknowledged.has_value());
    CHECK(acknowledged->session == session);
    CHECK(registered.one.find("lookup/3") == nullptr);
    CHECK(registered.one.ticket(lookup(3)).fence == 11);
    CHECK(registered.one.ticket(lookup(4)).fence == 10);
    CHECK(registered.one.ticket(search("ds")).fence == 10);
}

TEST_CASE("a fill that was overtaken by a write is not kept", "[frontend][cache]") {
    Registered registered;
    const auto sent_with = registered.one.ticket(lookup(3));
    REQUIRE(registered.announce(11, "item/3").has_value());
    CHECK_FALSE(registered.one.fill("lookup/3", sent_with, answer(10, {"item/3"}), start));
    CHECK(registered.one.fill("lookup/3", sent_with, answer(11, {"item/3"}), start));
}

TEST_CASE("a fill is not kept without the lease and registration it was sent under", "[frontend][cache]") {
    Registered registered;
    LeasedCache& one = registered.one;
    const auto sent_with = one.ticket(lookup(3));
    SECTION("the lease has run out") {
        CHECK_FALSE(one.fill("lookup/3", sent_with, answer(10, {"item/3"}), start + seconds(1)));
    }
    SECTION("registered anew meanwhile") {
        REQUIRE(one.granted(grant_in_term(6, 10), start, start));
        CHECK_FALSE(one.fill("lookup/3", sent_with, answer(10, {"item/3"}), start));
    }
}

TEST_CASE("a read may share a query only if that was sent with its own fence", "[frontend][cache]") {
    Registered registered;
    LeasedCache& one = registered.one;
    const auto sent = one.ticket(lookup(3));
    CHECK(one.covers(sent, lookup(3)));

    SECTION("a write to another book changes nothing") {
        REQUIRE(registered.announce(11, "item/4").has_value());
        CHECK(one.covers(sent, lookup(3)));
    }
    SECTION("a write to this one does") {
        REQUIRE(registered.announce(11, "item/3").has_value());
        CHECK_FALSE(one.covers(sent, lookup(3)));
        CHECK(one.covers(one.ticket(lookup(3)), lookup(3)));
    }
    SECTION("a new book may be the one that is looked for") {
        REQUIRE(registered.announce(11, roles::new_books_tag()).has_value());
        CHECK_FALSE(one.covers(sent, lookup(3)));
    }
    SECTION("a new registration does, whatever the fence") {
        REQUIRE(one.granted(grant_in_term(6, 10), start, start));
        CHECK_FALSE(one.covers(sent, lookup(3)));
    }
}

TEST_CASE("a page over all topics needs the latest write to any book", "[frontend][cache]") {
    Registered registered;
    Query page;
    page.shape = Query::Shape::page;
    const auto sent = registered.one.ticket(page);
    REQUIRE(registered.announce(11, "item/3").has_value());
    CHECK(registered.one.ticket(page).fence == 11);
    CHECK_FALSE(registered.one.covers(sent, page));
}

TEST_CASE("an invalidation that overtakes the registration is not undone by it", "[frontend][cache]") {
    LeasedCache one({0, session}, {}, seconds(1));
    REQUIRE(one.invalidate({5, 11, session, {"item/3"}}).has_value());
    REQUIRE(one.granted(grant_in_term(5, 10), start, start));
    CHECK(one.ticket(lookup(3)).fence == 11);
    CHECK_FALSE(one.fill("lookup/3", one.ticket(lookup(3)), answer(10, {"item/3"}), start));
}

TEST_CASE("a new registration drops the fences of older leaders", "[frontend][cache]") {
    Registered registered;
    REQUIRE(registered.announce(1'000, "item/3").has_value());
    REQUIRE(registered.one.granted(grant_in_term(6, 12), start, start));
    CHECK(registered.one.ticket(lookup(3)).fence == 12);
    CHECK(registered.announce(1'001, "item/3", 5).has_value()); // acknowledged, to be rid of it
    CHECK(registered.one.ticket(lookup(3)).fence == 12);
}

TEST_CASE("a newer leader's announcement counts before its registration has arrived", "[frontend][cache]") {
    Registered registered;
    REQUIRE(registered.fill_lookup(10));
    REQUIRE(registered.announce(20, "item/3", 6).has_value());
    CHECK(registered.one.find("lookup/3") == nullptr);
    REQUIRE(registered.one.granted(grant_in_term(6, 19), start, start));
    CHECK(registered.one.ticket(lookup(3)).fence == 20);
}

TEST_CASE("an invalidation for another session is refused", "[frontend][cache]") {
    Registered registered;
    REQUIRE(registered.fill_lookup(10));
    const auto refused = registered.one.invalidate({5, 11, session + 1, {"item/3"}});
    REQUIRE(refused.has_error());
    CHECK(refused.error() == base::Errc::not_ready);
    CHECK(registered.one.find("lookup/3") != nullptr);
}

TEST_CASE("GET /invalidate raises no fence", "[frontend][cache]") {
    Registered registered;
    REQUIRE(registered.fill_lookup(10));
    registered.one.drop("item/3");
    CHECK(registered.one.find("lookup/3") == nullptr);
    CHECK(registered.one.ticket(lookup(3)).fence == 10);
}

TEST_CASE("a frontend registers at once when it starts", "[frontend][lease]") {
    const auto shop = Shop::open();
    const auto asks = shop->transport.made(method::lease);
    REQUIRE(asks.size() == 1);
    CHECK(asks[0]->as<LeaseRequest>().known_term == 0);
    CHECK(shop->node->readiness().ready);
    CHECK(shop->metric("bookstored_lease_registrations_total") == 1);
}

TEST_CASE("each start of a frontend is a new session", "[frontend][lease]") {
    Shop first(shop_config(), 42), second(shop_config(), 43);
    first.node->start();
    second.node->start();
    first.scheduler.run_for({});
    second.scheduler.run_for({});
    CHECK(first.session() != second.session());
}

TEST_CASE("the lease is renewed in time, for the term it is held in", "[frontend][lease]") {
    const auto shop = Shop::open();
    shop->scheduler.run_for(seconds(10));
    const auto asks = shop->transport.made(method::lease);
    CHECK(asks.size() == 41); // every 250 ms
    CHECK(asks.back()->as<LeaseRequest>().known_term == 5);
    CHECK(shop->node->readiness().ready);
    CHECK(shop->metric("bookstored_lease_registrations_total") == 1);
    CHECK(shop->metric("bookstored_lease_losses_total") == 0);
}

TEST_CASE("without a leader the lease runs out, and comes back with one", "[frontend][lease]") {
    const auto shop = Shop::open();
    shop->leader.reset();
    shop->scheduler.run_for(milliseconds(900));
    CHECK(shop->node->readiness().ready);
    shop->scheduler.run_for(milliseconds(700));
    CHECK_FALSE(shop->node->readiness().ready);
    CHECK(shop->node->readiness().reason == "no lease from the catalog's leader");
    CHECK(shop->metric("bookstored_lease_losses_total") == 1);

    shop->leader = 1;
    shop->grant.term = 6;
    CHECK(shop->scheduler.run_until([&] { return shop->node->readiness().ready; }, milliseconds(700)));
    CHECK(shop->metric("bookstored_lease_registrations_total") == 2);
}

TEST_CASE("a deposed leader's grant does not undo its successor's invalidation", "[frontend][lease]") {
    const auto shop = Shop::open();
    const auto answerer = std::exchange(shop->transport.answerers[method::lease], [](const SentCall&) {
        return std::optional<base::result<std::string>>(Errc::overloaded);
    });
    shop->scheduler.run_for(seconds(5));
    REQUIRE(shop->announce(90, {"item/1"}, 6));
    shop->scheduler.run_for(milliseconds(100));

    shop->transport.answerers[method::lease] = answerer;
    REQUIRE(shop->scheduler.run_until([&] { return shop->node->readiness().ready; }, milliseconds(100)));
    shop->hold_queries();
    shop->begin(Verb::get, "/lookup?item=1");
    CHECK(shop->transport.made(method::query).back()->as<Query>().minimum_version == 90);
}

TEST_CASE("a new leader is asked at once, even while a request to the old one is pending",
          "[frontend][lease]") {
    const auto shop = Shop::open();
    shop->transport.answerers[method::lease] =
        [&](const SentCall& call) -> std::optional<base::result<std::string>> {
        if (call.to == shop->at(Role::catalog, 2)) return encode(LeaseAnswer{6, 9, 1'000'000});
        return std::nullopt; // stopped
    };
    shop->scheduler.run_for(milliseconds(260)); // the renewal is on its way to the old leader
    shop->transport.message_handlers.at(method::new_leader)(encode(NewLeader{6, 2}));
    shop->scheduler.run_for({});
    CHECK(shop->transport.made(method::lease).back()->to == shop->at(Role::catalog, 2));
    CHECK(shop->metric("bookstored_lease_registrations_total") == 2);
}

TEST_CASE("invalid messages about a new leader are ignored", "[frontend][lease]") {
    const auto shop = Shop::open();
    const auto before = shop->transport.made(method::lease).size();
    shop->transport.message_handlers.at(method::new_leader)(encode(NewLeader{6, 77}));
    shop->transport.message_handlers.at(method::new_leader)("?");
    shop->transport.message_handlers.at(method::new_leader)(encode(NewLeader{5, 0})); // no news
    shop->scheduler.run_for({});
    CHECK(shop->transport.made(method::lease).size() == before);
}

TEST_CASE("a heartbeat can name the leader", "[frontend][lease]") {
    const auto shop = Shop::open();
    shop->leader = 2;
    shop->grant.term = 6;
    const auto& endpoint = shop->at(Role::catalog, 2);
    shop->reports.at(endpoint)->leader = true;
    shop->transport.answerers[method::lease] =
        [&](const SentCall& call) -> std::optional<base::result<std::string>> {
        if (call.to == endpoint) return encode(shop->grant);
        return std::nullopt;
    };
    CHECK(shop->scheduler.run_until([&] { return shop->metric("bookstored_lease_registrations_total") == 2; },
                                    milliseconds(1'001)));
}

TEST_CASE("the lease ends when the leader does not know the frontend", "[frontend][lease]") {
    const auto shop = Shop::open();
    shop->transport.answerers[method::lease] = [](const SentCall&) {
        return std::optional<base::result<std::string>>(Errc::not_found);
    };
    shop->scheduler.run_for(milliseconds(260));
    CHECK_FALSE(shop->node->readiness().ready);
    CHECK(shop->metric("bookstored_lease_losses_total") == 1);
}

TEST_CASE("stopping lets the lease run out, and serves until then", "[frontend][lease]") {
    const auto shop = Shop::open();
    REQUIRE(shop->get("/lookup?item=1").status == 200);
    bool stopped = false;
    net::spawn(shop->scheduler.executor(), "stop", [&]() -> boost::asio::awaitable<void> {
        co_await shop->node->stop(shop->scheduler.now() + seconds(8));
        stopped = true;
    });
    shop->scheduler.run_for(milliseconds(900));
    CHECK_FALSE(stopped);
    CHECK(shop->get("/lookup?item=1").status == 200);
    CHECK(shop->announce(8, {"item/1"}).has_value());
    shop->scheduler.run_for(milliseconds(200));
    CHECK(stopped);
    CHECK(shop->transport.made(method::lease).size() == 1);
    CHECK(shop->get("/lookup?item=1").status == 503);
}

} // namespace leased_cache_test
