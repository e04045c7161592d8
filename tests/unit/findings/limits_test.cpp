#include "unit/findings/healthy.hpp"

namespace bookstore::findings::limits_test {
namespace {

using namespace healthy;
using healthy::findings, healthy::shop;

std::string used(const std::string& limit, double ratio) {
    return "bookstored_limit_used_ratio{limit=\"" + limit + "\"} " + std::to_string(ratio) + "\n";
}

std::string reached(const std::string& limit, double seconds_ago) {
    return "bookstored_limit_reached_timestamp_seconds{limit=\"" + limit + "\"} " +
           std::to_string(now - seconds_ago) + "\n";
}

TEST_CASE("a limit that fills up is a warning, and then an error", "[findings]") {
    const auto [limit, kind, warning] = GENERATE(table<std::string, std::string, double>({
        {"unpaid_orders", "unpaid-orders", 0.8},
        {"open_checkouts", "checkouts", 0.8},
        {"held_orders", "memory", 0.8},
        {"purchase_keys", "memory", 0.8},
        {"refusal_keys", "memory", 0.8},
        {"change_keys", "memory", 0.8},
        {"checkout_keys", "memory", 0.8},
        {"journal_backlog", "backlog", 0.5},
    }));
    CHECK(codes(shop(used(limit, warning - 0.01))).empty());
    CHECK(codes(shop(used(limit, warning))) == Texts{kind + "-near-limit"});
    CHECK(codes(shop(used(limit, 1) + reached(limit, 0))) == Texts{kind + "-at-limit"});
    CHECK(codes(shop(used(limit, 0) + reached(limit, 170))) == Texts{kind + "-at-limit"});
    CHECK(codes(shop(used(limit, 0) + reached(limit, 190))).empty());
}

TEST_CASE("replicas report one limit once", "[findings]") {
    Facts facts = shop(used("unpaid_orders", 0.9));
    facts.processes.front() = process("catalog-0", 11, used("unpaid_orders", 0.88));
    CHECK(findings(facts) == Texts{"warning limits: limit unpaid_orders: unpaid orders: 90 % of the limit; "
                                   "at the limit, requests are refused -> mark orders as paid or cancel "
                                   "them, or raise the setting unpaid_max in the back office"});
}

TEST_CASE("a burst is a finding only where customers are served", "[findings]") {
    const std::string limit = GENERATE("connections", "queue_time", "unsent_bytes", "queues", "stripe_rate");
    Facts facts = shop(reached(limit, 0));
    CHECK(codes(facts).empty());
    facts.processes.back() = process("frontend-0", 13, reached(limit, 170));
    CHECK(codes(facts) == Texts{"overloaded"});
    facts.now += 20;
    CHECK(codes(facts).empty());
}

TEST_CASE("a full memory is not reported as a full queue, too", "[findings]") {
    Facts facts = shop(used("held_orders", 1) + reached("held_orders", 0));
    facts.processes.back() = process("frontend-0", 13, reached("queues", 0));
    CHECK(codes(facts) == Texts{"memory-at-limit"});
}

} // namespace
} // namespace bookstore::findings::limits_test
