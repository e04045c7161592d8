// The plans of bookstorectl host: which host does what, and in which order.
#include "bookstorectl/hosts/host_plans.hpp"

#include <catch2/catch.hpp>

namespace bookstore::ctl::host_plans_test {
namespace {

using Lines = std::vector<std::string>;

/// An empty name is a retired line.
cluster::Replicas shop_on(const Lines& hosts) {
    cluster::Replicas replicas;
    for (auto& lines : replicas)
        for (const std::string& host : hosts)
            lines.push_back(host.empty() ? net::Endpoint{} : net::Endpoint{host, 1});
    return replicas;
}

/// Each step as its host and the first word of its progress line.
Lines outline(const std::vector<HostStep>& steps) {
    Lines lines;
    for (const HostStep& step : steps) {
        const std::string verb = step.doing.substr(0, step.doing.find(' '));
        lines.push_back(step.host == this_machine ? verb : step.host + " " + verb);
    }
    return lines;
}

TEST_CASE("a step is printed as one line for this machine", "[ctl][host]") {
    CHECK(printed_step({"a", "", "sync && sleep 5"}) == "ssh root@a 'sync && sleep 5'");
    CHECK(printed_step({"a", "", "echo $HOME"}) == R"(ssh root@a 'sh -c '\''echo $HOME'\''')");
    CHECK(printed_step({this_machine, "", R"(! echo \n)"}) == R"(sh -c ''\!' echo '\\'n')");
    CHECK(printed_step({this_machine, "", "sleep 5"}) == "sleep 5");
    CHECK(printed_step(copy_step("fd00::1", "", "x/*")) == "scp x/* root@[fd00::1]:/etc/bookstored/");
    CHECK(printed_step(copy_step(this_machine, "", "x/*")) == "cp x/* /etc/bookstored/");
}

TEST_CASE("a new host starts before the others hear of it, and a leaving one stops last", "[ctl][host]") {
    const auto steps = steps_to_change({shop_on({"a", "b"}), shop_on({"a", "", "c"}), {"c"}, {"b"}});
    CHECK(outline(steps) ==
          Lines{"c gets", "c starts", "a gets", "a reloads", "b gets", "b reloads", "waits", "b stops"});
    CHECK_THAT(steps[1].command, Catch::Contains("bookstored@order-2"));
    CHECK_THAT(steps.back().command, Catch::Contains("bookstored@order-1"));
    CHECK(steps.back().is_after_success);
}

TEST_CASE("with --run, all former hosts accept a change before a new host uses its id", "[ctl][host]") {
    CHECK(outline(steps_to_change({shop_on({"a", "b"}), shop_on({"a", "b", "c"}), {"c"}, {}, false, true})) ==
          Lines{"a gets", "b gets", "c gets", "c starts", "a applies", "b applies", "a connects",
                "b connects", "c connects", "waits"});
}

TEST_CASE("a repeated removal still reaches the host that the file no longer names", "[ctl][host]") {
    const auto steps = steps_to_change({shop_on({"a", ""}), shop_on({"a", ""}), {}, {"b"}});
    CHECK(outline(steps) == Lines{"a gets", "a reloads", "b gets", "b reloads", "waits", "b stops"});
    CHECK_THAT(steps.back().command, Catch::Contains("bookstored.target.wants"));
}

TEST_CASE("a reinstalled host keeps its ids, and the plan waits for its vote", "[ctl][host]") {
    const auto steps = steps_to_change({shop_on({"a", "b"}), shop_on({"a", "b"}), {"b"}});
    CHECK(outline(steps) == Lines{"b gets", "b starts", "a gets", "a reloads", "waits"});
    CHECK_THAT(steps[1].command, Catch::Contains("bookstored@order-1"));
    CHECK_THAT(steps.back().command, Catch::EndsWith("--ready"));
}

TEST_CASE("a host that has listened on loopback restarts when the shop grows", "[ctl][host]") {
    const auto steps = steps_to_change({shop_on({"a"}), shop_on({"a", "b"}), {"b"}, {}, true});
    CHECK_THAT(
        steps.at(3).command,
        Catch::Contains("systemctl stop bookstored@frontend-0; systemctl restart bookstored@catalog-0"));
}

TEST_CASE("hosts restart without a pause only if old and new ones cannot work together", "[ctl][host]") {
    CHECK(outline(steps_to_reconfigure(shop_on({"a", "b"}), false)) ==
          Lines{"a gets", "b gets", "a applies", "b applies", "waits"});
    CHECK(outline(steps_to_reconfigure(shop_on({"a", "b"}), true)) == Lines{"a gets", "b gets", "a starts",
                                                                            "b starts", "waits", "a applies",
                                                                            "waits", "b applies", "waits"});
}

TEST_CASE("an upgrade tests all hosts and takes a backup before it installs on one", "[ctl][host]") {
    CHECK(outline(steps_to_upgrade(shop_on({"a", "b"}), "x.deb", "backup", UpgradeWay::host_by_host)) ==
          Lines{"b completes", "b gets", "b tests", "a completes", "a gets", "a tests", "waits", "takes",
                "b installs", "waits", "a installs", "waits"});
}

TEST_CASE("a shop below the floor stops on all hosts before one gets the packages", "[ctl][host]") {
    Lines wanted{"b completes", "b gets",   "b tests",  "a completes", "a gets",     "a tests",
                 "takes",       "notes",    "b stops,", "a stops,",    "b installs", "a installs",
                 "b starts",    "a starts", "waits",    "notes"};
    CHECK(outline(steps_to_upgrade(shop_on({"a", "b"}), "x.deb", "backup", UpgradeWay::all_at_once)) ==
          wanted);
    const auto resumed = steps_to_upgrade(shop_on({"a", "b"}), "x.deb", "backup", UpgradeWay::resumed);
    std::erase(wanted, "takes");
    CHECK(outline(resumed) == wanted);
    CHECK_THAT(resumed[0].command, !Catch::Contains("systemctl"));
}

TEST_CASE("no check has the secret in its command", "[ctl][host]") {
    CHECK_THAT(member_check("a", "the-token\n", "/secret").command, !Catch::Contains("the-token"));
    CHECK_THAT(free_host_check("a", "", "the-token\n").command, !Catch::Contains("the-token"));
}

} // namespace
} // namespace bookstore::ctl::host_plans_test
