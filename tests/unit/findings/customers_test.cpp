// The conclusions about customers that tests/unit/api/findings_test.cpp cannot cause.
#include <boost/json/parse.hpp>

#include "unit/findings/healthy.hpp"

namespace bookstore::findings::customers_test {

TEST_CASE("refusals decide the effect, and findings do not", "[findings]") {
    const std::string
        limit = "bookstored_limit_reached_timestamp_seconds 1799999990\n",
        three = "bookstored_latest_refused_sales 3\n",
        locked_out = "bookstored_backup_follower_locked_out 1\nbookstored_backup_followed_timestamp_seconds ";
    const std::vector<std::pair<std::string, Effect>> cases{
        {"bookstored_disk_free_bytes 0\nbookstored_disk_reserve_bytes 9", Effect::none},
        {three, Effect::none},
        {"bookstored_recent_failed_sales 1\nbookstored_latest_refused_sales 1", Effect::some},
        {"bookstored_recent_failed_sales 9", Effect::none}, // the failures have ended
        {"bookstored_limit_reached_timestamp_seconds 1799999940", Effect::none},
        {limit, Effect::some},
        {limit + "bookstored_latest_refused_sales 2", Effect::some},
        {limit + three, Effect::no_orders},
        {limit + three + "bookstored_latest_served_sales 1", Effect::some},
        {R"(bookstored_certificate_expires_timestamp_seconds{file="public-cert-file"} 1)", Effect::closed},
        {locked_out + "1799999990", Effect::closed},
        {locked_out + "1799999990\nbookstored_latest_served_sales 1", Effect::some},
        {locked_out + "1799999900", Effect::none},
    };
    for (const auto& [metrics, effect] : cases) {
        Facts facts = healthy::shop();
        facts.processes.back() = healthy::process("frontend-0", 13, metrics);
        INFO(metrics);
        CHECK(effect_of(facts) == effect);
        CHECK(effect_from_inside(facts) == (metrics.starts_with(locked_out) ? Effect::none : effect));
    }
}

TEST_CASE("a full disk stops orders only at a leader, also while nobody tries", "[findings]") {
    const std::string leads = GENERATE("true", "false");
    Facts facts = healthy::shop();
    facts.processes.back().status =
        boost::json::parse(R"({"replicas": [{"state": "up", "shortage": "full", "leader": )" + leads + "}]}");
    CHECK(effect_of(facts) == (leads == "true" ? Effect::no_orders : Effect::none));
}

TEST_CASE("a frontend cannot tell what a silent host does", "[findings]") {
    Facts facts = healthy::shop();
    facts.processes.back().unready = "no lease";
    facts.processes[0].failure = facts.processes[1].failure = "timed out";
    CHECK(effect_of(facts) == Effect::closed);
    facts.processes[0].endpoint.host = "shop-2";
    CHECK(effect_of(facts) == Effect::unknown);
}

} // namespace bookstore::findings::customers_test
