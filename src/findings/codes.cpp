// The codes of findings, and the order of the checks. docs/operate/monitor.md lists the codes, and
// src/papers/languages has their texts for the owner.
#include <algorithm>
#include <array>

#include "findings/rules.hpp"

namespace bookstore::findings {
namespace {

using std::chrono::minutes, std::chrono::hours;

// A patience beyond a few minutes covers a task of the guides, such as an upgrade.
// clang-format off
constexpr Kind kinds[] = {
    {"replica-down"},
    {"replica-unreachable"},
    {"replica-failed"},
    {"replica-not-ready", Effect::none, minutes(3)},
    {"replica-restarts"},
    {"handshake-fails"},
    {"sales-fail", Effect::some, minutes(3)}, // it stays for two minutes after the last failure
    {"detour"},
    {"frontend-on-probation"},
    {"catalog-no-leader", Effect::closed},
    {"order-no-leader", Effect::no_orders},
    {"no-frontend", Effect::closed}, // only a replica raises it
    {"votes-missing", Effect::none, minutes(15)},
    {"members-refused", Effect::none, minutes(15)},
    {"members-changing", Effect::none, hours(1)},
    {"members-differ", Effect::none, hours(1)},
    {"foreign-data"},

    {"shop-closed", Effect::no_orders},
    {.code = "shop-not-open", .effect = Effect::no_orders, .is_mailed = false}, // the owner still prepares it
    {"stripe-missing", Effect::some},
    {"config-unsafe"},
    {"config-differs", Effect::none, hours(1)},
    {"config-warning", Effect::none, hours(24)},
    {"reload-refused", Effect::none, minutes(15)},
    {"versions-differ", Effect::none, hours(6)},
    {"level-limited", Effect::none, hours(7 * 24)},

    {"clock-differs", Effect::none, minutes(5)},
    {"clocks-disagree", Effect::none, minutes(8)},
    {"deadlines-pause"},
    {"disk-low"},
    {"disk-full", Effect::some},
    {"disk-slow", Effect::slow, minutes(3)},
    {"state-blocked"},
    {"data-damaged"},
    {"data-repaired"},
    {"catalog-was-behind"},
    {"orders-were-behind"},
    {"few-open-files"},
    {"certificate-expires"},
    {"certificate-expired", Effect::some},
    {"certificate-refused", Effect::none, minutes(15)},

    {"mail-stuck", Effect::no_mail},
    {"stripe-refuses", Effect::some},
    {"work-stuck"},
    {.code = "mails-unsent", .patience = minutes(15), .is_mailed = false}, // any customer can misspell an address
    {"alarm-not-sent"},

    // backups.cpp
    {"backup-missing", Effect::none, hours(25)},
    {"backup-old"},
    {"backup-failed"},
    {"follower-behind"},
    {"follower-ahead"},
    {"follower-cannot-mail"},
    {"shop-silent", Effect::closed}, // only the follower raises these two
    {"shop-replaced", Effect::some},
    {"rehearsal"},

    // limits.cpp
    {"unpaid-orders-near-limit"},
    {"unpaid-orders-at-limit", Effect::some},
    {"checkouts-near-limit"},
    {"checkouts-at-limit", Effect::some},
    {"memory-near-limit"},
    {"memory-at-limit", Effect::some},
    {"backlog-near-limit"},
    {"backlog-at-limit", Effect::no_orders},
    {"overloaded", Effect::some, base::seconds(200)}, // longer than one refusal keeps it
    {"unknown-tax-class"},
    {"invoices-lack-seller"},

    // entrance.cpp
    {"entrance-down", Effect::closed},
    {"entrance-certificate", Effect::closed, minutes(3)}, // Caddy waits a minute after a failed challenge
    {"entrance-misrouted", Effect::closed},
    {"entrance-expiry", Effect::none, hours(1)},
    {"address-unheld", Effect::closed},
    {"address-contested", Effect::some},
    {"keepalived-down"},
    {"time-zone-unknown"},

    // Only `doctor` has the facts for these.
    {"not-checked"},
    {"foreign-backup"},
    {"proxy-idle-time"},
    {"entrance-dns"},
    {"entrance-unreachable", Effect::some},
    {"entrance-single"},
};
// clang-format on

} // namespace

std::span<const Kind> all_kinds() {
    return kinds;
}

Kind kind_of(std::string_view code) {
    const Kind* found = std::ranges::find(kinds, code, &Kind::code);
    return found == std::end(kinds) ? Kind{} : *found;
}

Effect effect_of(const Finding& finding) {
    const Effect effect = kind_of(finding.code).effect;
    return effect == Effect::closed && finding.severity != Severity::error ? Effect::some : effect;
}

std::string_view to_string(Severity severity) {
    return std::array{"error", "warning", "unknown"}.at(static_cast<std::size_t>(severity));
}

std::string_view to_string(Effect effect) {
    return std::array{"none", "slow", "no-mail", "some", "no-orders", "closed"}.at(
        static_cast<std::size_t>(effect));
}

boost::json::object to_json(const Finding& finding) {
    boost::json::object shown{{"code", finding.code},     {"severity", to_string(finding.severity)},
                              {"where", finding.where},   {"problem", finding.problem},
                              {"remedy", finding.remedy}, {"effect", to_string(effect_of(finding))}};
    if (finding.since != base::WallTime{}) shown["since"] = base::to_iso8601(finding.since);
    return shown;
}

std::vector<Check> examine(const Facts& facts) {
    // clang-format off
    constexpr std::pair<const char*, Rules*> all[] = {
        {"processes", check_processes},
        {"configuration", check_configuration},
        {"versions", check_versions},
        {"clocks", check_clocks},
        {"disks", check_disks},
        {"open files", check_files},
        {"certificates", check_certificates},
        {"votes", check_votes},
        {"shop id", check_shop_id},
        {"backup", check_backups},
        {"proxies", check_proxies},
        {"proxy and address", check_entrance},
        {"time zone", check_time_zone},
        {"stuck work", check_stuck_work},
        {"settings", check_saved_settings},
        {"limits", check_limits},
        {"alarm", check_alarm},
    };
    // clang-format on
    const bool any_answers = std::ranges::any_of(facts.processes, &std::string::empty, &Process::failure);
    std::vector<Check> checks;
    for (const auto& [name, run] : all) {
        Check check{name, ""};
        run(facts, check);
        if (!check.summary.empty() || !check.findings.empty()) checks.push_back(std::move(check));
        if (!any_answers) break;
    }
    return checks;
}

} // namespace bookstore::findings
