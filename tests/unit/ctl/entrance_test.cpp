// The files of the entrance, and doctor's findings. tests/hosts/entrance_test.py runs them.
#include "bookstorectl/hosts/entrance_check.hpp"

#include <catch2/catch.hpp>

namespace bookstore::ctl::entrance_test {
namespace {

using Catch::Contains;
using Texts = std::vector<std::string>;

const Entrance shared{"books.example", "10.0.0.100"};

doctor::EntranceFacts three_entrances() {
    return {
        shared, true, true, {"10.0.0.100"}, {{"a", {"10.0.0.1"}}, {"b", {"10.0.0.2"}}, {"c", {"10.0.0.3"}}}};
}

Texts problems(const doctor::EntranceFacts& facts) {
    Texts found;
    for (const doctor::Finding& finding : doctor::judge_entrance(facts).findings)
        found.push_back(finding.problem);
    return found;
}

TEST_CASE("only plain domains and unicast addresses reach the files", "[ctl][entrance]") {
    const std::string label(63, 'a');
    for (const std::string& domain :
         Texts{"", "books", "https://books.example", "books.example:443", "a..example", "-a.example",
               "*.example", "a.example {", "a.example\n", "bücher.example", "10.0.0.1", label + "a.example",
               label + "." + label + "." + label + "." + label})
        CHECK_THROWS_AS(choose_entrance({}, domain, {}), UsageError);
    for (const char* address : {"", "a", "10.0.0.100/24", "0.0.0.0", "127.0.0.1", "224.0.0.18", "fd00::1"})
        CHECK_THROWS_AS(choose_entrance(shared, {}, address), UsageError);
    CHECK_THROWS_AS(choose_entrance({}, {}, "10.0.0.100"), UsageError);
    for (const char* host : {"10.0.0.100", "Books.example", "fd00::1"})
        CHECK_THROWS_AS(entrance_files(shared, host, {host, "b"}), UsageError);
    CHECK(choose_entrance({}, "XN--bcher-kva.example", {}).value().domain == "xn--bcher-kva.example");
}

TEST_CASE("a host's files name the other hosts, and show an edit", "[ctl][entrance]") {
    const auto files = entrance_files(shared, "b", {"a", "b", "10.0.0.3"});
    CHECK_THAT(files.at("Caddyfile"), Contains("ask 0 a:80\n") && Contains("ask 1 10.0.0.3:80\n"));
    CHECK_THAT(files.at("keepalived.conf"),
               Contains("unicast_peer {\n        <address of a>\n        10.0.0.3\n    }") &&
                   Contains("entrance outage books.example <address of a> 10.0.0.3'"));
    CHECK(parse_entrance_record(files.at("entrance.env")).shared_address == shared.shared_address);
    CHECK_THROWS_AS(parse_entrance_record(""), UsageError);
    for (const auto& file : files) {
        CHECK(is_generated(file.second));
        CHECK_FALSE(is_generated(file.second + "log\n"));
    }
    CHECK_FALSE(entrance_files(choose_entrance(shared, {}, "none").value(), "a", {"a", "b"})
                    .contains("keepalived.conf"));
}

TEST_CASE("www. and former domains redirect", "[ctl][entrance]") {
    const auto moved = [](const Entrance& before, const std::string& domain) {
        const auto files = entrance_files(choose_entrance(before, domain, {}).value(), "a", {"a"});
        return parse_entrance_record(files.at("entrance.env"));
    };
    Entrance entrance = moved(shared, "www.new.example");
    std::string caddyfile = entrance_files(entrance, "a", {"a"}).at("Caddyfile");
    CHECK_THAT(caddyfile, Catch::EndsWith("}\nimport bookstored_redirect books.example\n"
                                          "import bookstored_redirect new.example\n"
                                          "import bookstored_redirect www.books.example\n"));
    CHECK(is_generated(caddyfile.insert(caddyfile.rfind("import"), "#own ")));
    CHECK_THAT(move_advice(shared, entrance), Contains("https://www.new.example/v1/stripe/events"));
    CHECK(move_advice(shared, shared).empty());
    CHECK(moved(entrance, entrance.domain).former_domains == Texts{"books.example"});
    CHECK(moved(entrance, "books.example").former_domains == Texts{"www.new.example"});
    for (std::size_t i = 0; i <= former_domains_max; ++i)
        entrance = moved(entrance, "shop-" + std::to_string(i) + ".example");
    CHECK(entrance.former_domains.size() == former_domains_max);
    CHECK(entrance.former_domains.back() == "shop-0.example");
}

TEST_CASE("three hosts with one entrance", "[ctl][entrance][doctor]") {
    doctor::EntranceFacts facts = three_entrances();
    CHECK(problems(facts).empty());
    SECTION("the domain leads to one host") {
        facts.is_recorded = GENERATE(false, true);
        facts.domain_addresses = {"10.0.0.2"};
        CHECK(problems(facts) == Texts{"the shop has one entrance: the domain leads only to b"});
        facts.domain_addresses.insert("10.0.0.3");
        CHECK(problems(facts).empty());
    }
    SECTION("an unknown address is a host's public one, or the operator's own load balancer") {
        facts.domain_addresses = {"192.0.2.1", "2001:db8::1"};
        CHECK(problems(facts).size() == 1);
        facts.is_recorded = facts.has_local_proxy = false;
        facts.hosts[0].failure = "closed";
        CHECK(problems(facts).empty());
    }
    SECTION("a firewall closes one host, and the frontend of another reports its own fault") {
        facts.hosts[1].failure = facts.hosts[2].failure = "closed";
        facts.hosts[2].knows_fault = true;
        CHECK(problems(facts) == Texts{"cannot take customers: closed"});
    }
    SECTION("a shop of one host has one entrance, which must be open") {
        facts.hosts.resize(1);
        facts.survives_a_host = false;
        CHECK(problems(facts).empty());
        facts.domain_failure = "closed";
        CHECK(problems(facts) == Texts{"this host does not reach the shop there: closed"});
    }
    SECTION("only one host has a frontend") {
        facts.hosts.resize(1);
        CHECK(problems(facts) == Texts{"the shop has one entrance: only a has a frontend"});
    }
    SECTION("the domain is unknown") {
        facts.domain_addresses.clear();
        CHECK(problems(facts) == Texts{"this host finds no address for the domain"});
    }
}

} // namespace
} // namespace bookstore::ctl::entrance_test
