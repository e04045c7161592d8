// The rules for the entrance. tests/system/installation/entrance_test.py and
// tests/hosts/entrance_faults_test.py cause the facts.
#include "healthy.hpp"

namespace bookstore::findings::entrance_test {
namespace {

using healthy::Texts;

constexpr double one_day = 86'400;

struct Hosts {
    Facts facts = healthy::shop();

    /// The first host has the shared address, if there are several.
    explicit Hosts(std::size_t count) {
        facts.processes.pop_back();
        for (std::size_t i = 0; i < count; ++i) {
            facts.processes.push_back(healthy::process("frontend-" + std::to_string(i), 13));
            frontend(i).endpoint.host = "shop-" + std::to_string(i);
            for (const char* name : {"configured", "proxy_up", "certificate_valid", "leads_to_shop"})
                set(i, name, 1);
            for (const char* name : {"address_shared", "keepalived_up"})
                set(i, name, count > 1 ? 1 : 0);
            set(i, "address_held", count > 1 && i == 0 ? 1 : 0);
            set_certificate(i, 90, 31);
        }
    }
    Process& frontend(std::size_t host) { return facts.processes.at(4 + host); }
    void set(std::size_t host, const std::string& gauge, double value) {
        const std::string name = "bookstored_entrance_" + gauge;
        std::erase_if(frontend(host).samples, [&](const Sample& sample) { return sample.name == name; });
        frontend(host).samples.push_back({name, {}, value});
    }
    void set_certificate(std::size_t host, double days, double days_left) {
        set(host, "certificate_expiry_seconds", healthy::now + days_left * one_day);
        set(host, "certificate_start_seconds", healthy::now + (days_left - days) * one_day);
    }
    void break_proxy(std::size_t host, const std::string& gauge = "proxy_up") {
        set(host, gauge, 0);
        set(host, "leads_to_shop", 0);
    }
    /// "SEVERITY CODE WHERE EFFECT"
    Texts found() const {
        Texts all;
        for (const Check& check : examine(facts))
            for (const Finding& one : check.findings)
                if (check.name == "proxy and address")
                    all.push_back(std::string(to_string(one.severity)) + " " + one.code + " " + one.where +
                                  " " + std::string(to_string(effect_of(facts))));
        return all;
    }
};

TEST_CASE("a broken proxy is an error when no host takes customers", "[findings][entrance]") {
    const auto [gauge, code] =
        GENERATE(table<std::string, std::string>({{"proxy_up", "entrance-down"},
                                                  {"certificate_valid", "entrance-certificate"},
                                                  {"leads_to_shop", "entrance-misrouted"}}));
    Hosts one(1), three(3);
    CHECK(one.found().empty());
    CHECK(three.found().empty());
    one.break_proxy(0, gauge);
    CHECK(one.found() == Texts{"error " + code + " shop-0 closed"});
    three.break_proxy(1, gauge);
    CHECK(three.found() == Texts{"warning " + code + " shop-1 none"});
    Hosts by_dns = three;
    for (std::size_t host = 0; host < 3; ++host)
        for (const char* name : {"address_shared", "address_held"})
            by_dns.set(host, name, 0);
    CHECK(by_dns.found() == Texts{"warning " + code + " shop-1 some"});
    three.set(0, "address_held", 0);
    three.set(1, "address_held", 1);
    CHECK(three.found() == Texts{"error " + code + " shop-1 closed"});
    one.set(0, "configured", 0);
    CHECK(one.found().empty());
}

TEST_CASE("a frontend that is not ready is no fault of its proxy", "[findings][entrance]") {
    Hosts one(1);
    one.set(0, "leads_to_shop", 0);
    one.frontend(0).unready = "no lease";
    CHECK(one.found().empty());
}

TEST_CASE("a certificate is a finding well after its renewal was due", "[findings][entrance]") {
    const auto [days, left, is_late] = GENERATE(table<double, double, bool>({{90, 15, false},
                                                                             {90, 13, true},
                                                                             {6, 1.9, false},
                                                                             {6, 0.9, true},
                                                                             {0.5, 0.16, false},
                                                                             {3'650, 30, false}}));
    Hosts one(1);
    one.set_certificate(0, days, left);
    CHECK(one.found() == (is_late ? Texts{"warning entrance-expiry shop-0 none"} : Texts{}));
}

TEST_CASE("one host has the shared address, and the others can take it", "[findings][entrance]") {
    Hosts three(3);
    SECTION("two hosts have it") {
        three.set(2, "address_held", 1);
        CHECK(three.found() == Texts{"warning address-contested the shared address none"});
    }
    SECTION("two frontends of one host have it") {
        three.set(2, "address_held", 1);
        three.frontend(2).endpoint.host = "shop-0";
        CHECK(three.found().empty());
    }
    SECTION("a standby has no keepalived") {
        three.set(1, "keepalived_up", 0);
        CHECK(three.found() == Texts{"warning keepalived-down shop-1 none"});
    }
    SECTION("its holder is gone; a frontend that is cut off cannot tell") {
        three.frontend(0).samples.clear();
        CHECK(three.found() == Texts{"error address-unheld the shared address closed"});
        three.frontend(1).samples.clear();
        CHECK(three.found().empty());
    }
}

TEST_CASE("a time zone that a host lacks is a finding", "[findings]") {
    CHECK(healthy::codes(healthy::shop("bookstored_time_zone_unknown 0\n")).empty());
    CHECK(healthy::codes(healthy::shop("bookstored_time_zone_unknown 1\n")) == Texts{"time-zone-unknown"});
}

} // namespace
} // namespace bookstore::findings::entrance_test
