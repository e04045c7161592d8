// Checks the entrance (the proxy and the shared address), as each frontend sees it on its own host. See
// src/bookstored/entrance_watch.cpp.
#include <algorithm>
#include <set>

#include <boost/algorithm/string/join.hpp>

#include "services/findings/rules.hpp"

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

struct Entrances {
    std::map<std::string, const Process*> hosts; ///< the frontends of a host see the same
    std::vector<std::string> holders;            ///< of the shared address
    bool is_unheld = false;
    std::size_t working = 0, broken = 0; ///< among the hosts that customers come to

    explicit Entrances(const Facts& facts) {
        std::set<std::string> silent;
        for (const Process& process : facts.processes)
            if (entrance_gauge(process, "configured") > 0)
                hosts.emplace(process.endpoint.host, &process);
            else if (process.name.starts_with("frontend"))
                silent.insert(process.endpoint.host);
        std::size_t sharers = 0;
        for (const auto& [host, frontend] : hosts) {
            silent.erase(host);
            if (entrance_gauge(*frontend, "address_shared") > 0) ++sharers;
            if (entrance_gauge(*frontend, "address_held") > 0) holders.push_back(host);
        }
        // A silent host may have the address, but not one that is cut off from most others.
        is_unheld = holders.empty() && sharers > silent.size();
        for (const auto& [host, frontend] : hosts)
            if (holders.empty() || entrance_gauge(*frontend, "address_held") > 0)
                ++(entrance_gauge(*frontend, "leads_to_shop") > 0 ? working : broken);
    }
};

} // namespace

Effect effect_of_entrance(const Facts& facts) {
    const Entrances seen(facts);
    if (seen.is_unheld || (seen.broken > 0 && seen.working == 0)) return Effect::closed;
    return seen.broken > 0 ? Effect::some : Effect::none;
}

void check_entrance(const Facts& facts, Check& check) {
    const Entrances seen(facts);
    for (const auto& [host, frontend] : seen.hosts) {
        check_own_proxy(*frontend, facts.now, seen.working > 0 ? Severity::warning : Severity::error, check);
        if (entrance_gauge(*frontend, "address_shared") > entrance_gauge(*frontend, "keepalived_up"))
            check.warning("keepalived-down", host,
                          "keepalived does not run, so this host cannot take the shared address",
                          "run `systemctl start keepalived` there, and see `journalctl -u keepalived`");
    }
    if (seen.holders.size() > 1)
        check.warning(
            "address-contested", "the shared address",
            "several hosts have it: " + boost::join(seen.holders, ", "),
            "let VRRP (IP protocol 112) pass between the hosts, and check that keepalived runs on each");
    if (seen.is_unheld)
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
