// Checks the links between hosts, using each process's measurements (src/platform/rpc/link_measure.hpp).
#include <algorithm>
#include <cmath>

#include "services/findings/rules.hpp"

namespace bookstore::findings {
namespace {

/// In seconds. A link is slow if it takes clearly longer than the quickest one, or can close a shop.
constexpr double link_excess_max = 0.1, link_time_max = 0.25;
constexpr double link_loss_max = 0.05;

struct HostLink {
    std::vector<double> round_trips; ///< between the processes that answer each other
    std::set<std::string> processes; ///< those
    double round_trip = INFINITY, loss = 0;
    std::string code; ///< of its finding, if any
    std::string text;
};
using HostLinks = std::map<std::pair<std::string, std::string>, HostLink>; ///< the lesser host first

HostLinks gather_links(const Facts& facts) {
    HostLinks links;
    for (const Process& from : facts.processes)
        for (const Sample& loss : samples_of(from, "bookstored_link_loss_ratio")) {
            const auto to = std::ranges::find(facts.processes, label(loss, "to"), &Process::name);
            if (to == facts.processes.end() || net::is_loopback(to->endpoint)) continue;
            HostLink& link = links[std::minmax(from.endpoint.host, to->endpoint.host)];
            for (const Sample& time : samples_of(from, "bookstored_link_round_trip_seconds")) {
                if (time.labels != loss.labels || loss.value >= 1) continue;
                link.round_trips.insert(std::ranges::upper_bound(link.round_trips, time.value), time.value);
                link.round_trip = link.round_trips[link.round_trips.size() / 2];
                link.loss += (loss.value - link.loss) / static_cast<double>(link.round_trips.size());
                link.processes.insert({from.name, to->name});
            }
        }
    return links;
}

/// The links of a host that is down have no answer either, and other findings name that host.
bool is_running(const Facts& facts, const HostLinks& links, const std::string& host) {
    const auto answers = [&](const auto& link) {
        return (link.first.first == host || link.first.second == host) && !link.second.round_trips.empty();
    };
    return std::ranges::any_of(links, answers) ||
           std::ranges::any_of(facts.processes, [&](const Process& process) {
               return process.endpoint.host == host && total(process, "bookstored_link_loss_ratio") > 0;
           });
}

HostLinks judge_links(const Facts& facts) {
    HostLinks all = gather_links(facts), links = all;
    std::erase_if(links, [](const auto& entry) { return entry.first.first == entry.first.second; });
    double slow_from = link_time_max;
    for (const auto& entry : links)
        slow_from = std::min(slow_from, entry.second.round_trip + link_excess_max);
    for (auto& [hosts, link] : links) {
        const auto& [one, other] = hosts;
        // A busy host also delays the probes among its own processes. Delays that vary look like losses.
        link.loss -= std::min(link.loss, std::max(all[{one, one}].loss, all[{other, other}].loss));
        if (link.loss >= link_loss_max) link.code = "network-loses-packets";
        if (link.round_trip > slow_from && !link.round_trips.empty()) link.code = "network-slow";
        if (link.round_trips.empty() && is_running(facts, all, one) && is_running(facts, all, other))
            link.code = "network-cut";
        link.text = (one + " to ").append(other).append(": ");
        link.text += link.round_trips.empty()
                         ? "no answer"
                         : whole(1'000 * link.round_trip) + " ms, " + whole(100 * link.loss) + " % lost";
    }
    return links;
}

/// The one end of a link whose other links are alike, or nothing.
std::string singled_out(const HostLinks& links, const HostLinks::key_type& ends) {
    const auto is_alike = [&](const std::string& host) {
        return std::ranges::all_of(links, [&](const auto& other) {
            return (other.first.first != host && other.first.second != host) ||
                   other.second.code == links.at(ends).code;
        });
    };
    if (is_alike(ends.first) == is_alike(ends.second)) return "";
    return is_alike(ends.first) ? ends.first : ends.second;
}

bool is_isolated(const HostLinks& links, const std::string& host) {
    unsigned silent = 0;
    for (const auto& [hosts, link] : links) {
        if (hosts.first != host && hosts.second != host) continue;
        if (!link.round_trips.empty()) return false;
        ++silent;
    }
    return silent > 1;
}

} // namespace

void check_links(const Facts& facts, Check& check) {
    const HostLinks links = judge_links(facts);
    for (const auto& entry : links)
        check.summary += (check.summary.empty() ? "" : "; ") + entry.second.text;
    for (const auto& [hosts, link] : links) {
        const std::string host = singled_out(links, hosts);
        const std::string where =
            !host.empty() ? "host " + host : "link between " + hosts.first + " and " + hosts.second;
        if (link.code.empty() || std::ranges::count(check.findings, where, &Finding::where) > 0) continue;
        if (link.code == "network-cut")
            check.warning(
                link.code, where, "is cut off, although the hosts run; " + check.summary,
                "check the network and the firewall between them, and that they have the same secret-file");
        else
            check.warning(
                link.code, where,
                (link.code == "network-slow" ? "is slow; " : "loses packets; ") + check.summary,
                "show these figures to whoever runs that network; ping and mtr between the hosts say more");
    }
}

BadLinks find_bad_links(const Facts& facts) {
    BadLinks bad;
    const HostLinks links = judge_links(facts);
    for (const auto& [hosts, link] : links) {
        for (const std::string& end : {hosts.first, hosts.second})
            if (is_isolated(links, end)) bad.isolated.insert(end);
        if (link.code.empty()) continue;
        if (link.code == "network-cut") bad.cut.insert(hosts);
        const std::string host = singled_out(links, hosts);
        for (const Process& process : facts.processes)
            if (link.processes.contains(process.name) && (host.empty() || process.endpoint.host == host))
                bad.distant.insert(process.name);
    }
    return bad;
}

boost::json::array links_to_json(const Facts& facts) {
    boost::json::array shown;
    for (const auto& [hosts, link] : judge_links(facts)) {
        boost::json::object one{{"from", hosts.first}, {"to", hosts.second}, {"loss", link.loss}};
        if (!link.round_trips.empty()) one["round_trip_us"] = std::llround(1e6 * link.round_trip);
        shown.push_back(std::move(one));
    }
    return shown;
}

} // namespace bookstore::findings
