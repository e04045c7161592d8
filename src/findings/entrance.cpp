// The entrance, as each frontend sees it at its own host: see src/server/entrance_watch.cpp.
#include <algorithm>
#include <set>

#include <boost/algorithm/string/join.hpp>

#include "findings/rules.hpp"

namespace bookstore::findings {
namespace {

double entrance_gauge(const Process& frontend, const std::string& name) {
    return total(frontend, "bookstored_entrance_" + name);
}

/// `severity`: of a fault that keeps this host's customers out.
void check_own_proxy(const Process& frontend, double now, Severity severity, Check& check) {
    const std::string& host = frontend.endpoint.host;
    const std::string repair = "run `/usr/share/bookstored/entrance on` there, and see `journalctl -u caddy`";
    const std::string renew =
        "let the domain's DNS records lead to the shop, and open ports 80 and 443; see `journalctl -u caddy`";
    const double expiry = entrance_gauge(frontend, "certificate_expiry_seconds");
    // Caddy renews a certificate when a third of its time is left.
    const double notice =
        std::min(14 * day, (expiry - entrance_gauge(frontend, "certificate_start_seconds")) / 6);
    if (entrance_gauge(frontend, "proxy_up") == 0)
        check.findings.push_back(
            {"entrance-down", severity, host, "Caddy does not answer at port 443", repair});
    else if (entrance_gauge(frontend, "certificate_valid") == 0)
        check.findings.push_back(
            {"entrance-certificate", severity, host, "Caddy has no valid certificate for the domain", renew});
    else if (entrance_gauge(frontend, "leads_to_shop") == 0 &&
             frontend.unready.empty()) // else its listener may be closed
        check.findings.push_back({"entrance-misrouted", severity, host,
                                  "Caddy answers for the domain, but does not lead to the shop", repair});
    else if (expiry - now < notice)
        check.warning("entrance-expiry", host,
                      "Caddy has not renewed its certificate, which expires at " + date(expiry), renew);
}

} // namespace

void check_entrance(const Facts& facts, Check& check) {
    std::map<std::string, const Process*> hosts; // the frontends of a host see the same
    std::set<std::string> silent;
    for (const Process& process : facts.processes)
        if (entrance_gauge(process, "configured") > 0)
            hosts.emplace(process.endpoint.host, &process);
        else if (process.name.starts_with("frontend"))
            silent.insert(process.endpoint.host);
    std::vector<std::string> holders;
    std::size_t sharers = 0;
    for (const auto& [host, frontend] : hosts) {
        silent.erase(host);
        if (entrance_gauge(*frontend, "address_shared") > 0) ++sharers;
        if (entrance_gauge(*frontend, "address_held") > 0) holders.push_back(host);
    }
    const bool takes_customers = std::ranges::any_of(hosts, [&](const auto& host) {
        return entrance_gauge(*host.second, "leads_to_shop") > 0 &&
               (holders.empty() || entrance_gauge(*host.second, "address_held") > 0);
    });
    for (const auto& [host, frontend] : hosts) {
        check_own_proxy(*frontend, facts.now, takes_customers ? Severity::warning : Severity::error, check);
        if (entrance_gauge(*frontend, "address_shared") > entrance_gauge(*frontend, "keepalived_up"))
            check.warning("keepalived-down", host,
                          "keepalived does not run, so this host cannot take the shared address",
                          "run `systemctl start keepalived` there, and see `journalctl -u keepalived`");
    }
    if (holders.size() > 1)
        check.warning(
            "address-contested", "the shared address", "several hosts have it: " + boost::join(holders, ", "),
            "let VRRP (IP protocol 112) pass between the hosts, and check that keepalived runs on each");
    // A silent host may have the address, but not one that is cut off from most others.
    if (holders.empty() && sharers > silent.size())
        check.error(
            "address-unheld", "the shared address", "no host has it, so customers do not reach the shop",
            "run `/usr/share/bookstored/entrance on` on each host, and see `journalctl -u keepalived`");
}

void check_time_zone(const Facts& facts, Check& check) {
    for (const Process& process : facts.processes)
        if (total(process, "bookstored_time_zone_unknown") > 0)
            check.warning(
                "time-zone-unknown", place_of(process),
                "its host lacks the shop's time zone, so dates in reports, papers and mails are in UTC",
                "upgrade the package tzdata there, and restart the process; or choose another time zone");
}

} // namespace bookstore::findings
