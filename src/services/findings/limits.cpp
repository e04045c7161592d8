// The rules about limits that turn customers away. base::LimitGauges has their metrics.
#include <cmath>

#include "services/findings/rules.hpp"

namespace bookstore::findings {
namespace {

struct LimitRule {
    std::string_view name;
    std::string_view kind; ///< begins the code; empty: only a burst at a frontend reaches the limit
    const char *what, *remedy;
    double warning_ratio = 0.8;
};

// clang-format off
constexpr LimitRule limit_rules[] = {
    {"unpaid_orders", "unpaid-orders", "unpaid orders", "mark orders as paid or cancel them, or raise the setting unpaid_max in the back office"},
    {"open_checkouts", "checkouts", "checkouts that wait for Stripe", "raise the setting open_max in the back office"},
    {"held_orders", "memory", "memory for open orders and reservations", "complete or cancel open orders, or raise shop.remembered-mb"},
    {"purchase_keys", "memory", "memory for the keys of purchases", "raise shop.remembered-mb"},
    {"refusal_keys", "memory", "memory for refused purchases", "raise shop.remembered-mb"},
    {"change_keys", "memory", "memory for the keys of changes", "raise shop.remembered-mb"},
    {"checkout_keys", "memory", "keys of recent checkouts", "raise shop.remembered-mb, or lower checkout.erase-within-seconds"},
    {"journal_backlog", "backlog", "entries that wait for the order servers", "start or repair the order servers", 0.5},
    {"connections", "", "connections", "raise http.connections"},
    {"queue_time", "", "time for which a request may wait", "add a frontend, or processors"},
    {"unsent_bytes", "", "memory for large responses", "put a proxy in front, which takes responses at once"},
    {"queues", "", "requests in progress", "give the hosts more processors or faster disks"},
    {"stripe_rate", "", "new sessions at Stripe in a second", "offer a second way to pay, or limit the rate of checkouts at the proxy"},
};
// clang-format on

double value_for(const LimitRule& rule, const Process& process, std::string_view metric) {
    for (const Sample& sample : process.samples)
        if (sample.name == metric && label(sample, "limit") == rule.name) return sample.value;
    return 0;
}

} // namespace

void check_limits(const Facts& facts, Check& check) {
    bool memory_is_full = false; // a frontend cannot tell that from a full queue
    for (const LimitRule& rule : limit_rules) {
        double used = 0;
        bool is_reached = false;
        for (const Process& process : facts.processes) {
            if (rule.kind.empty() && !process.name.starts_with("frontend")) continue;
            used = std::max(used, value_for(rule, process, "bookstored_limit_used_ratio"));
            const double at = value_for(rule, process, "bookstored_limit_reached_timestamp_seconds");
            is_reached = is_reached || std::abs(facts.now - at) < limit_memory_seconds;
        }
        if (is_reached ? memory_is_full && rule.name == "queues" : used < rule.warning_ratio) continue;
        memory_is_full = memory_is_full || (is_reached && (rule.kind == "memory" || rule.kind == "backlog"));
        const std::string code = std::string(rule.kind) + (is_reached ? "-at-limit" : "-near-limit");
        const std::string state = is_reached ? ": the limit was reached in the last three minutes"
                                             : ": " + whole(100 * used) + " % of the limit";
        check.findings.push_back({rule.kind.empty() ? "overloaded" : code,
                                  is_reached ? Severity::error : Severity::warning,
                                  "limit " + std::string(rule.name),
                                  rule.what + state + "; at the limit, requests are refused", rule.remedy});
    }
    if (const double book = highest(facts, "bookstored_book_without_tax_rate"); book > 0)
        check.warning("unknown-tax-class", "shop",
                      "the tax class of book " + whole(book) + " has no rate, so the first class counts",
                      "add the class to the setting taxes, or correct the book");
    if (highest(facts, "bookstored_invoices_lack_seller") > 0)
        check.warning("invoices-lack-seller", "shop", "invoices lack the shop's address or its tax number",
                      "fill in the settings seller and tax_number, and replace the invoices that lack them");
}

} // namespace bookstore::findings
