#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <catch2/catch.hpp>

#include "roles/frontend/status/event_feed.hpp"
#include "unit/roles/frontend/shop_fixture.hpp"

namespace event_feed_test {

using namespace bookstore;
using namespace bookstore::roles;
using namespace bookstore::roles::frontend::test;

namespace {

boost::json::object events_after(Shop& shop, std::uint64_t after) {
    const auto response = shop.get("/v1/events?after=" + std::to_string(after));
    REQUIRE(response.status == 200);
    return boost::json::parse(response.body).as_object();
}

std::vector<std::string> types(const boost::json::object& feed) {
    std::vector<std::string> all;
    for (const auto& event : feed.at("events").as_array())
        all.emplace_back(event.at("type").as_string());
    return all;
}

} // namespace

TEST_CASE("the event feed tells about the loss of a leader and its outcome", "[frontend][events]") {
    const auto shop = Shop::open();
    const auto& old_leader = shop->at(Role::catalog, 0);
    const auto& new_leader = shop->at(Role::catalog, 1);
    shop->reports.at(old_leader)->leader = true;
    shop->scheduler.run_for(seconds(5));
    const auto before = events_after(*shop, 0).at("last").to_number<std::uint64_t>();

    shop->reports.at(old_leader) = Errc::unreachable;
    shop->scheduler.run_for(milliseconds(1'100));
    orders_say(*shop, {Errc::invalid_argument});
    REQUIRE(shop->send(Verb::post, "/buy?item=2").status != 200);
    shop->reports.at(new_leader)->leader = true;
    shop->reports.at(new_leader)->term = 6;
    shop->reports.at(new_leader)->takeover = milliseconds(340);
    shop->scheduler.run_for(seconds(5));

    const auto feed = events_after(*shop, before);
    REQUIRE(types(feed) ==
            std::vector<std::string>{"replica-down", "leader-lost", "leader-elected", "takeover-ended"});
    const auto& events = feed.at("events").as_array();
    CHECK(events[0].at("replica").as_string() == "catalog-0");
    CHECK(events[2].at("replica").as_string() == "catalog-1");
    CHECK(events[2].at("previous").as_string() == "catalog-0");
    CHECK(events[2].at("term").to_number<int>() == 6);
    CHECK(events[2].at("takeover_ms").to_number<int>() == 340);
    CHECK(events[3].at("takeover") == events[2].at("id"));
    CHECK(events[3].at("failed_purchases").to_number<int>() == 1);
    CHECK(feed.at("last") == events[3].at("id"));
    CHECK(types(events_after(*shop, 1'000'000)).size() ==
          events[3].at("id").to_number<std::size_t>()); // another process's number
}

TEST_CASE("the event feed tells about lost leases", "[frontend][events]") {
    const auto shop = Shop::open();
    const auto before = events_after(*shop, 0).at("last").to_number<std::uint64_t>();
    const auto leader = std::exchange(shop->leader, std::nullopt);
    shop->scheduler.run_for(seconds(3));
    CHECK(types(events_after(*shop, before)) == std::vector<std::string>{"lease-lost"});
    shop->leader = leader;
    shop->scheduler.run_for(seconds(3));
    CHECK(types(events_after(*shop, before)) == std::vector<std::string>{"lease-lost", "lease-renewed"});
}

TEST_CASE("the event feed keeps the latest events", "[frontend][events]") {
    bookstore::test::VirtualScheduler scheduler;
    const auto config = shop_config();
    frontend::EventFeed feed(config, scheduler);
    for (std::size_t i = 0; i < frontend::EventFeed::events_max; ++i) {
        feed.lease_changed(false, i);
        feed.lease_changed(true, i);
    }
    const auto shown = boost::json::parse(feed.respond({}, {}).body);
    const auto& events = shown.at("events").as_array();
    REQUIRE(events.size() == frontend::EventFeed::events_max);
    CHECK(events.back().at("id") == shown.at("last"));
    CHECK(events.front().at("id").to_number<std::size_t>() == frontend::EventFeed::events_max + 1);
}

} // namespace event_feed_test
