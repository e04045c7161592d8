// The rules about what a process finds on its host: clock, disk, open files, certificates and proxy.
#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <set>

#include <bookstore/platform/net/certificates.hpp>

#include "services/findings/rules.hpp"

namespace bookstore::findings {
namespace {

constexpr double clock_difference_max = 1;
constexpr double certificate_left_min = 14 * day;

std::string mebibytes(double bytes) {
    return whole(bytes / (1 << 20)) + " MiB";
}

void check_trusted_time(const Facts& facts, Check& check) {
    const double pause = highest(facts, "bookstored_deadline_pause_seconds"),
                 orders = highest(facts, "bookstored_overdue_orders"),
                 customers = highest(facts, "bookstored_overdue_customers");
    const BadLinks links = find_bad_links(facts); // behind them, the other clocks are heard late or never
    std::string doubting;
    for (const Process& process : facts.processes)
        for (const Sample& sample : samples_of(process, "bookstored_clock_majority"))
            if (sample.value == 0 && !links.distant.contains(process.name) &&
                !links.isolated.contains(process.endpoint.host))
                doubting += (doubting.empty() ? "" : ", ") + process.name;
    if (!doubting.empty())
        check.warning("clocks-disagree", doubting,
                      "no majority agrees on the time, so cancellations and erasures by age wait",
                      "start and upgrade all hosts, and on each run timedatectl set-ntp true");
    if (pause > 0)
        check.warning(
            "deadlines-pause", "shop",
            "after a jump in time, a long stop or a restore, cancellations and erasures by age pause for " +
                whole(std::ceil(pause / hour)) + " h; unpaid orders due: " + whole(orders) +
                ", customers due: " + whole(customers),
            "check the date, and mark paid orders as paid; the back office lists the due ones");
    if (highest(facts, "bookstored_gift_cards_held") > 0)
        check.warning("cards-held", "shop",
                      "gift cards are held after a restore or a recovery, so they do not pay in the web shop",
                      "correct their balances from your papers, and run bookstorectl gift-cards release");
}

/// These events are over in a moment, so their findings stay for an hour.
void check_recent_losses(const Facts& facts, const Process& process, Check& check) {
    const auto add = [&](std::string_view metric, const char* code, const char* problem, const char* remedy) {
        double last = 0;
        for (const Sample& sample : samples_of(process, metric))
            last = std::max(last, sample.value);
        if (last > 0 && facts.now - last < hour) check.warning(code, place_of(process), problem, remedy);
    };
    if (std::ranges::count(check.findings, "data-damaged", &Finding::code) == 0)
        add("bookstored_damage_timestamp_seconds", "data-repaired",
            "has repaired damaged or differing data in the last hour", "check disk and memory of its host");
    add("bookstored_catalog_behind_timestamp_seconds", "catalog-was-behind",
        "the catalog had lost changes, and has taken them over from the order group",
        "find the host whose disk went back in time, and run bookstorectl audit");
    add("bookstored_orders_behind_timestamp_seconds", "orders-were-behind",
        "the order group had lost changes; its orders return from the catalog, but without their customers",
        "bookstorectl audit lists these orders");
    add("bookstored_sign_in_mail_failed_timestamp_seconds", "sign-in-mail-failed",
        "could not mail a link to sign in in the last hour", "its log names the person and the reason");
    add("bookstored_cannot_connect_timestamp_seconds", "cannot-connect",
        "has handed work over in the last hour, because it could not connect to Stripe, the mail server or a "
        "webhook's receiver",
        "its log names the server; if that was up, check firewall and DNS of this host");
}

} // namespace

void check_clocks(const Facts& facts, Check& check) {
    std::vector<double> ahead;
    for (const Process& process : facts.processes)
        if (!process.samples.empty()) ahead.push_back(process.ahead);
    if (ahead.empty()) return;
    std::ranges::sort(ahead);
    const double median = ahead[ahead.size() / 2];
    for (const Process& process : facts.processes) {
        // The shop counts hosts, not processes, so its own result is the better one.
        const bool has_majority = total(process, "bookstored_clock_majority") > 0;
        const double error = total(process, "bookstored_clock_error_seconds");
        const double difference = has_majority && std::abs(error) > 2 ? error : process.ahead - median;
        if (process.samples.empty() || std::abs(difference) < clock_difference_max + process.ahead_error)
            continue;
        check.warning("clock-differs", place_of(process),
                      "its clock is " + whole(std::abs(difference)) + " s " +
                          (difference > 0 ? "ahead of" : "behind") + " most others",
                      "on its host, timedatectl set-ntp true");
    }
    check_trusted_time(facts, check);
    check.summary =
        "differ by less than " + whole(std::max(1.0, std::ceil(ahead.back() - ahead.front()))) + " s";
}

void check_disks(const Facts& facts, Check& check) {
    double least = INFINITY;
    for (const Process& process : facts.processes) {
        const auto add = [&](const char* code, Severity severity, std::string problem, std::string remedy) {
            check.findings.push_back(
                {code, severity, place_of(process), std::move(problem), std::move(remedy)});
        };
        double free = INFINITY, reserve = 0; // a tie-breaker may have two groups on one disk
        for (const Sample& sample : samples_of(process, "bookstored_disk_free_bytes"))
            free = std::min(free, sample.value);
        for (const Sample& sample : samples_of(process, "bookstored_disk_reserve_bytes"))
            reserve = std::max(reserve, sample.value);
        least = std::min(least, free);
        if (free < 2 * reserve)
            add(free < reserve ? "disk-full" : "disk-low",
                free < reserve ? Severity::error : Severity::warning,
                mebibytes(free) + " are free; below " + mebibytes(reserve) + " it refuses writes",
                "free disk space");
        if (total(process, "bookstored_log_slow") > 0)
            add("disk-slow", Severity::warning, "its disk is slow",
                "look at the other load and the health of the disk");
        if (total(process, "bookstored_scrub_damaged") +
                total(process, "bookstored_raft_contents_undecided") >
            0)
            add("data-damaged", Severity::error, "has found damaged or differing data",
                "check disk and memory of its host; it repairs itself from the others");
        if (total(process, "bookstored_state_blocked") > 0)
            add("state-blocked", Severity::error, "cannot write its state.db",
                "end the program that holds its lock, or free disk space");
    }
    for (const Process& process : facts.processes)
        check_recent_losses(facts, process, check);
    check.summary =
        std::isinf(least) ? "no replica answers" : "at least " + mebibytes(least) + " free, no damage found";
}

void check_files(const Facts& facts, Check& check) {
    double most = 0;
    for (const Process& process : facts.processes) {
        const double served = total(process, "bookstored_http_connections_limit");
        most = std::max(most, total(process, "bookstored_http_connections"));
        const double wanted = std::strtod(key_in_force(process, "http.connections").c_str(), nullptr);
        if (served >= wanted) continue;
        check.warning("few-open-files", place_of(process),
                      "serves " + whole(served) + " connections instead of " + whole(wanted) +
                          ", because it may open only " + whole(total(process, "process_max_fds")) + " files",
                      "raise LimitNOFILE= of its unit to " + whole(2 * wanted + 1'024));
    }
    check.summary = "enough for all connections; the busiest process has " + whole(most);
}

void check_certificates(const Facts& facts, Check& check) {
    double first = INFINITY;
    for (const Process& process : facts.processes)
        for (const Sample& sample : samples_of(process, "bookstored_certificate_expires_timestamp_seconds")) {
            first = std::min(first, sample.value);
            const double left = sample.value - facts.now;
            if (left > certificate_left_min) continue;
            const std::string file = label(sample, "file");
            std::string subject = "its certificate";
            std::string remedy = "bookstorectl host tls --run";
            if (file == "public-cert-file") {
                subject = "its public certificate";
                remedy = "get a new one from its authority, and replace public-cert-file and public-key-file";
            } else if (file != "cert-file") {
                subject = "the authority of its certificate";
                remedy += "; for an authority of your own, see docs/operate/security.md#tls";
            }
            check.findings.push_back(
                {left > 0 ? "certificate-expires" : "certificate-expired",
                 left > 0 ? Severity::warning : Severity::error, place_of(process),
                 subject + (left > 0 ? " expires on " : " has expired on ") + date(sample.value), remedy});
        }
    for (const auto& [reason, where] :
         places_by_label(facts, "bookstored_certificate_refused_info", "reason"))
        check.warning("certificate-refused", where, "the old certificate stays in use: " + reason,
                      "replace the files before the next restart");
    check.summary = first == INFINITY ? "TLS is off" : "valid until " + date(first);
    if (first == base::unix_seconds(net::no_expiry)) check.summary = "they never expire";
    const auto is_plain_and_remote = [&](const Process& process) {
        return !process.samples.empty() &&
               total(process, "bookstored_certificate_expires_timestamp_seconds") == 0 &&
               !net::is_loopback(process.endpoint) &&
               process.endpoint.host != facts.processes.front().endpoint.host;
    };
    if (std::ranges::any_of(facts.processes, is_plain_and_remote))
        check.hint =
            "the hosts send tokens and customers' data in plain text; bookstorectl host tls --run ends that";
}

/// If a frontend closes an idle connection just as the proxy sends a purchase on it, the purchase fails with
/// 502.
void check_proxies(const Facts& facts, Check& check) {
    std::set<std::string> proxies;
    for (const auto& [endpoint, proxy] : facts.client_endpoints)
        if (!proxy.empty()) proxies.insert(proxy + " at " + net::to_string(endpoint));
    check.summary = "none seen";
    if (proxies.empty()) return;
    check.summary = *proxies.begin() + ": closes idle connections in time";
    for (const Process& process : facts.processes) {
        const double closed = total(process, "bookstored_http_closed_idle_total");
        if (closed == 0 || !process.name.starts_with("frontend")) continue;
        check.warning("proxy-idle-time", place_of(process),
                      "has closed " + whole(closed) +
                          " idle connections since its start; if they came from " + *proxies.begin() +
                          ", requests may fail with 502",
                      "reduce the proxy's idle time-out for servers below http.idle-ms = " +
                          key_in_force(process, "http.idle-ms"));
    }
}

} // namespace bookstore::findings
