// The codes of findings, and the order of the checks. docs/operate/monitor.md lists the codes, and
// src/services/papers/languages has their texts for the owner.
#include <algorithm>
#include <array>

#include "services/findings/rules.hpp"

namespace bookstore::findings {
namespace {

using std::chrono::minutes, std::chrono::hours;

// A patience beyond a few minutes covers a task of the guides, such as an upgrade.
// clang-format off
constexpr Kind kinds[] = {
    {"files-lost"},
    {"files-hidden"},
    {"network-cut"},
    {"network-slow"},
    {"network-loses-packets"},
    {"replica-down"},
    {"replica-unreachable"},
    {"replica-failed"},
    {"replica-not-ready", minutes(3)},
    {"replica-restarts"},
    {"handshake-fails"},
    {"detour"},
    {"frontend-on-probation"},
    {"frontend-twin"},
    {"catalog-no-leader"},
    {"order-no-leader"},
    {"no-frontend"}, // only a replica raises it
    {"votes-missing", minutes(15)},
    {"members-refused", minutes(15)},
    {"members-changing", hours(1)},
    {"members-differ", hours(1)},
    {"foreign-data"},

    {"shop-closed"},
    {.code = "shop-not-open", .is_mailed = false}, // the owner still prepares it
    {"stripe-missing"},
    {"stripe-keys-differ", minutes(4)},
    {"config-unsafe"},
    {"config-differs", hours(1)},
    {"config-warning", hours(24)},
    {"reload-refused", minutes(15)},
    {"versions-differ", hours(6)},
    {"level-limited", hours(7 * 24)},

    {"clock-differs", minutes(5)},
    {"clocks-disagree", minutes(8)},
    {"deadlines-pause"},
    {"cards-held"},
    {"disk-low"},
    {"disk-full"},
    {"disk-slow", minutes(3)},
    {"state-blocked"},
    {"data-damaged"},
    {"data-repaired"},
    {"catalog-was-behind"},
    {"orders-were-behind"},
    {"few-open-files"},
    {"certificate-expires"},
    {"certificate-expired"},
    {"certificate-refused", minutes(15)},

    {"mail-stuck"},
    {"stripe-refuses"},
    {"stripe-unreachable"},
    {"work-stuck"},
    {.code = "cannot-connect", .is_mailed = false}, // stuck work is mailed if no host can
    {"mails-unsent", minutes(4)},
    {"sign-in-mail-failed"},
    {"mails-waiting", hours(24)},

    // backups.cpp
    {"backup-missing", hours(25)},
    {"backup-old"},
    {"backup-failed"},
    {"offsite-failed"},
    {"follower-behind"},
    {"follower-ahead"},
    {"follower-cannot-mail"},
    {"shop-replaced"}, // only the follower raises these three
    {"shop-unreachable"},
    {"shop-silent"},
    {"rehearsal"},

    // limits.cpp
    {"unpaid-orders-near-limit"},
    {"unpaid-orders-at-limit"},
    {"checkouts-near-limit"},
    {"checkouts-at-limit"},
    {"memory-near-limit"},
    {"memory-at-limit"},
    {"backlog-near-limit"},
    {"backlog-at-limit"},
    {"overloaded", base::seconds(200)}, // longer than one refusal keeps it
    {"unknown-tax-class"},
    {"invoices-lack-seller"},

    // entrance.cpp
    {"entrance-down"},
    {"entrance-certificate", minutes(3)}, // Caddy waits a minute after a failed challenge
    {"entrance-misrouted"},
    {"entrance-expiry", hours(1)},
    {"address-unheld"},
    {"address-contested"},
    {"keepalived-down"},
    {"time-zone-unknown"},

    {.code = "entrance-unreachable", .is_mailed = false}, // the follower mails shop-unreachable
    {"sales-fail", minutes(3)}, // it stays for two minutes after the last failure
    {"alarm-not-sent"},
    {"ping-fails", minutes(5)},

    // Only `doctor` has the facts for these.
    {"not-checked"},
    {"foreign-backup"},
    {"proxy-idle-time"},
    {"entrance-dns"},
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

std::string_view to_string(Severity severity) {
    return std::array{"error", "warning", "unknown"}.at(static_cast<std::size_t>(severity));
}

std::string_view to_string(Effect effect) {
    return std::array{"none", "some", "no-orders", "closed", "unknown", "reachable", "unchecked"}.at(
        static_cast<std::size_t>(effect));
}

boost::json::object to_json(const Finding& finding, Effect effect) {
    boost::json::object shown{{"code", finding.code},     {"severity", to_string(finding.severity)},
                              {"where", finding.where},   {"problem", finding.problem},
                              {"remedy", finding.remedy}, {"effect", to_string(effect)}};
    if (finding.since != base::WallTime{}) shown["since"] = base::to_iso8601(finding.since);
    return shown;
}

std::vector<Check> examine(const Facts& facts) {
    // clang-format off
    constexpr std::pair<const char*, Rules*> all[] = {
        {"processes", check_processes},
        {"links", check_links},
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
