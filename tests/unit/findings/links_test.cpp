#include <functional>

#include <catch2/catch.hpp>

#include "unit/findings/healthy.hpp"

namespace bookstore::findings::links_test {
namespace {

using healthy::codes, healthy::Texts;

struct Measure {
    double seconds = 0.001, loss = 0;
};

/// The hosts a, b and c, each with one process of each role. `measure` gets a link such as "ac" or "bb".
Facts three_hosts(const std::function<Measure(const std::string& link)>& measure) {
    Facts facts{healthy::now, {}};
    for (const std::string role : {"catalog-", "order-", "frontend-"})
        for (const char id : {'0', '1', '2'}) {
            facts.processes.push_back(healthy::process(role + id, static_cast<std::uint16_t>(role.size())));
            facts.processes.back().endpoint.host = std::string(1, static_cast<char>(id - '0' + 'a'));
        }
    for (Process& from : facts.processes)
        for (const Process& to : facts.processes) {
            if (from.name == to.name) continue;
            const auto [one, other] = std::minmax(from.endpoint.host, to.endpoint.host);
            const Measure link = measure(one + other);
            from.samples.push_back({"bookstored_link_round_trip_seconds", {{"to", to.name}}, link.seconds});
            from.samples.push_back({"bookstored_link_loss_ratio", {{"to", to.name}}, link.loss});
        }
    return facts;
}

Facts with(Measure bad, const Texts& links) {
    return three_hosts(
        [&](const std::string& link) { return std::ranges::count(links, link) > 0 ? bad : Measure{}; });
}

Texts places(const Facts& facts) {
    Texts all;
    for (const Check& check : examine(facts))
        for (const Finding& finding : check.findings)
            all.push_back(finding.code + " " + finding.where);
    return all;
}

TEST_CASE("the links between hosts are shown with their measures", "[findings][links]") {
    const Facts facts = with({2, 1}, {"bc"});
    CHECK(examine(facts).at(1).summary ==
          "a to b: 1 ms, 0 % lost; a to c: 1 ms, 0 % lost; b to c: no answer");
    CHECK(links_to_json(facts).at(0).at("round_trip_us") == 1'000);
    CHECK_FALSE(links_to_json(facts).at(2).as_object().contains("round_trip_us"));
}

TEST_CASE("a finding names the host or the link that the measures single out", "[findings][links]") {
    const double seconds = GENERATE(0.2, 0.6);
    CHECK(places(with({seconds}, {"ac", "bc"})) == Texts{"network-slow host c"});
    CHECK(places(with({seconds}, {"ac"})) == Texts{"network-slow link between a and c"});
    CHECK(places(with({0.001, 0.15}, {"ab", "ac"})) == Texts{"network-loses-packets host a"});
    CHECK(places(with({0.001, 0.15}, {"ab"})) == Texts{"network-loses-packets link between a and b"});
}

TEST_CASE("a link without answers is cut only if both of its hosts run", "[findings][links]") {
    CHECK(places(with({2, 1}, {"ac"})) == Texts{"network-cut link between a and c"});
    Facts facts = with({2, 1}, {"ac", "bc", "cc"});
    CHECK(places(facts) == Texts{"network-cut host c"});
    for (Process& process : facts.processes) {
        if (process.endpoint.host != "c") continue;
        process.failure = "connection refused";
        process.samples.clear();
    }
    CHECK(codes(facts) == Texts(3, "replica-down"));
}

TEST_CASE("an isolated host is not blamed on clocks or on healthy processes", "[findings][links]") {
    Facts facts = with({2, 1}, {"ac", "bc"});
    facts.processes[2].samples.push_back({"bookstored_clock_majority", {}, 0});
    facts.processes[8].status = boost::json::object{
        {"replicas", boost::json::array{boost::json::object{{"address", "a:8"}, {"state", "down"}}}}};
    CHECK(places(facts) == Texts{"network-cut host c"});

    SECTION("a fault between the other hosts is still reported") {
        facts.processes[7].status = facts.processes[8].status;
        CHECK(examine(facts).at(0).findings.at(0).problem == "cannot be reached by frontend-1");
    }
    SECTION("from that host, the others seem to be down") {
        for (Process& process : facts.processes) {
            if (process.endpoint.host == "c") continue;
            process.failure = "timed out";
            process.samples.clear();
        }
        CHECK(std::ranges::count(codes(facts), "clocks-disagree") == 0);
        CHECK_THAT(examine(facts).at(0).findings.at(0).remedy, Catch::StartsWith("c reaches no other host"));
    }
}

TEST_CASE("distance and busy processes are no fault of the network", "[findings][links]") {
    CHECK(places(with({0.09}, {"ac", "bc"})).empty());
    CHECK(places(with({0.2}, {"ab", "ac", "bc"})).empty());
    CHECK(places(with({0.3}, {"ab", "ac", "bc"})).size() == 3);
    CHECK(places(with({0.001, 0.15}, {"aa", "ab", "ac"})).empty());
}

TEST_CASE("a slow host is not blamed on firewall, secret or clocks", "[findings][links]") {
    const bool is_slow = GENERATE(true, false);
    Facts facts = with({is_slow ? 0.6 : 0.001}, {"ac", "bc"});
    facts.processes[0].samples.push_back({"bookstored_detours", {}, 1});
    facts.processes[2].samples.push_back({"bookstored_clock_majority", {}, 0});
    facts.processes[6].status = boost::json::object{
        {"replicas", boost::json::array{boost::json::object{{"address", "c:8"}, {"state", "down"}}}}};
    CHECK(codes(facts) ==
          (is_slow ? Texts{"network-slow"} : Texts{"replica-unreachable", "detour", "clocks-disagree"}));
    facts.processes[2].unready = "no leader";
    CHECK(codes(facts).at(0) == (is_slow ? "replica-not-ready" : "replica-unreachable"));
}

TEST_CASE("a slow host hides no trouble of the others", "[findings][links]") {
    Facts facts = with({0.2}, {"ac", "bc"});
    facts.processes[1].samples.push_back({"bookstored_clock_majority", {}, 0});
    facts.processes[0].samples.push_back({"bookstored_frontends_on_probation", {}, 1});
    CHECK_THAT(codes(facts),
               Catch::UnorderedEquals(Texts{"frontend-on-probation", "network-slow", "clocks-disagree"}));
}

TEST_CASE("a process that is down on a slow host is still reported", "[findings][links]") {
    Facts facts = with({0.6}, {"ac", "bc"});
    facts.processes[2].failure = "connection refused";
    facts.processes[2].samples.clear();
    for (Process& process : facts.processes)
        for (Sample& sample : process.samples)
            if (sample.name == "bookstored_link_loss_ratio" && sample.labels.at("to") == "catalog-2")
                sample.value = 1;
    CHECK(codes(facts) == Texts{"replica-down", "network-slow"});
}

} // namespace
} // namespace bookstore::findings::links_test
