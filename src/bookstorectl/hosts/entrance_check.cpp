#include "bookstorectl/hosts/entrance_check.hpp"

#include <algorithm>
#include <ifaddrs.h>

#include <boost/algorithm/string/join.hpp>
#include <boost/asio/this_coro.hpp>

#include "bookstorectl/admin/init.hpp"
#include "platform/net/connect.hpp"
#include "platform/net/resolver.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

constexpr const char* public_authorities = "/etc/ssl/certs/ca-certificates.crt";
constexpr base::Duration probe_time = base::seconds(5); ///< for a look-up, and for a handshake

/// Connects to `host` as a browser would if `site` led there. Empty: the handshake succeeds.
awaitable<std::string> handshake_failure(Context& context, const net::Tls& tls, net::Endpoint site,
                                         std::string host) {
    const net::Endpoint to{std::move(host), site.port};
    const base::TimePoint deadline = context.scheduler.now() + probe_time;
    auto stream = co_await net::connect(context.loop, context.scheduler, net::plain_tcp, to, deadline);
    if (!stream) co_return "nothing answers at port " + std::to_string(site.port);
    const net::StreamDeadline limit(context.scheduler, *stream, deadline);
    const auto refused = co_await stream->connect_tls(tls, site.host);
    co_return refused ? "no valid certificate (" + refused.message() + ")" : "";
}

/// The host is empty if `url` names none.
net::Endpoint site_of(const std::string& url) {
    const std::size_t start = std::min(url.find("//") + 2, url.size());
    const auto site = net::parse_endpoint(url.substr(start, url.find('/', start) - start),
                                          url.starts_with("https") ? 443 : 80);
    return site ? *site : net::Endpoint{};
}

} // namespace

HostAddresses addresses_of_this_machine() {
    HostAddresses addresses;
    std::set<std::string> interfaces;
    ifaddrs* all = nullptr;
    if (::getifaddrs(&all) != 0) return addresses;
    for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next) {
        const int family = one->ifa_addr == nullptr ? AF_UNSPEC : one->ifa_addr->sa_family;
        if (family != AF_INET6 && (family != AF_INET || !interfaces.insert(one->ifa_name).second)) continue;
        char text[NI_MAXHOST];
        const socklen_t size = family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
        if (::getnameinfo(one->ifa_addr, size, text, sizeof text, nullptr, 0, NI_NUMERICHOST) == 0)
            addresses.insert(text);
    }
    ::freeifaddrs(all);
    return addresses;
}

std::string public_address(const std::string& listener, const std::string& url) {
    return listener.empty() || is_local_domain(site_of(url).host) ? "" : url;
}

awaitable<HostAddresses> addresses_of_host(Context& context, std::string host) {
    auto& resolver = boost::asio::use_service<net::Resolver>(context.loop);
    const auto found =
        co_await resolver.resolve(context.scheduler, host, context.scheduler.now() + probe_time);
    HostAddresses addresses;
    if (!found) co_return addresses;
    for (const auto& address : *found)
        addresses.insert(address.to_string());
    if (addresses.contains("127.0.1.1")) addresses.merge(addresses_of_this_machine());
    co_return addresses;
}

std::optional<Entrance> recorded_entrance(const std::filesystem::path& config_file) {
    const std::filesystem::path file = config_file.parent_path() / entrance_record;
    if (config_file.empty() || !std::filesystem::exists(file)) return std::nullopt;
    try {
        return parse_entrance_record(contents_of_file(file));
    } catch (const UsageError&) {
        throw CommandFailed(file.string() + " is damaged; copy the file of another host, or remove it");
    }
}

namespace doctor {
namespace {

awaitable<void> probe_host(Context& context, const net::Tls& tls, const net::Endpoint& site,
                           EntranceHost& host) {
    host.addresses = co_await addresses_of_host(context, host.name);
    host.failure = co_await handshake_failure(context, tls, site, host.name);
}

/// The value at the first frontend that has one.
std::string frontends_key(const Facts& shop, const std::string& key) {
    for (const Process& process : shop.processes)
        if (std::string value = key_in_force(process, key);
            !value.empty() && process.name.starts_with("frontend"))
            return value;
    return "";
}

/// Why the loss of one host keeps all customers out; empty: no reason is seen. An unknown address may be
/// that of a load balancer, unless bookstorectl has set the entrance up.
std::string single_entrance(const EntranceFacts& facts) {
    const HostAddresses& addresses = facts.domain_addresses;
    if (facts.hosts.size() == 1) return "only " + facts.hosts.front().name + " has a frontend";
    if (addresses.empty()) return "";
    for (const EntranceHost& host : facts.hosts)
        if (std::ranges::includes(host.addresses, addresses)) return "the domain leads only to " + host.name;
    const auto ipv6 =
        std::ranges::count_if(addresses, [](const std::string& one) { return one.contains(':'); });
    if (facts.is_recorded && !addresses.contains(facts.entrance.shared_address) && ipv6 <= 1 &&
        std::ssize(addresses) - ipv6 <= 1)
        return "the domain leads only to " + boost::join(addresses, " and ");
    return "";
}

} // namespace

Check judge_entrance(const EntranceFacts& facts) {
    const std::string& domain = facts.entrance.domain;
    const std::string set_up =
        "bookstorectl host entrance --domain=" + domain + "; see docs/operate/entrance.md";
    Check check{"entrance", domain + " leads to " + boost::join(facts.domain_addresses, ", ")};
    std::vector<std::string> names;
    names.reserve(facts.hosts.size());
    for (const EntranceHost& host : facts.hosts)
        names.push_back(host.name);
    const std::string repair =
        facts.is_recorded ? "open its ports 80 and 443, and run " + std::string(entrance_script) + " on there"
                          : set_up;

    if (facts.domain_addresses.empty())
        check.warning("entrance-dns", domain, "this host finds no address for the domain",
                      "check the domain's DNS records");
    else if (!facts.domain_failure.empty())
        check.warning("entrance-unreachable", domain,
                      "this host does not reach the shop there: " + facts.domain_failure,
                      findings::Visit::remedy);
    if (const std::string reason = facts.survives_a_host ? single_entrance(facts) : ""; !reason.empty())
        check.warning("entrance-single", domain, "the shop has one entrance: " + reason,
                      names.size() == 1   ? "give the other hosts a frontend"
                      : facts.is_recorded ? dns_advice(facts.entrance, names)
                                          : set_up);
    if (!facts.has_local_proxy || facts.hosts.empty()) return check;
    check.summary += "; " + std::to_string(std::ranges::count(facts.hosts, "", &EntranceHost::failure)) +
                     " hosts have a valid certificate";
    for (const EntranceHost& host : facts.hosts)
        if (!host.failure.empty() && !host.knows_fault)
            check.warning("entrance-unreachable", host.name, "cannot take customers: " + host.failure,
                          repair);
    return check;
}

awaitable<std::optional<Check>> examine_entrance(Context& context, const Facts& shop,
                                                 findings::Visit& visit) {
    const auto is_fault = [](const findings::Sample& sample) {
        return sample.name == "bookstored_entrance_certificate_valid" && sample.value == 0;
    };
    std::set<std::string> hosts;
    std::map<std::string, bool> with_frontend; // whether it reports a fault
    for (const Process& process : shop.processes) {
        if (total(process, "bookstored_rehearsal") > 0)
            co_return std::nullopt; // the address is the real shop's
        if (net::is_loopback(process.endpoint)) continue;
        hosts.insert(process.endpoint.host);
        if (process.name.starts_with("frontend"))
            with_frontend[process.endpoint.host] = std::ranges::any_of(process.samples, is_fault);
    }
    const auto recorded = recorded_entrance(context.options.config);
    const std::string listeners =
        recorded ? to_string(entrance_listener) : frontends_key(shop, "frontend.public");
    const std::string url = recorded ? "https://" + recorded->domain : frontends_key(shop, "checkout.url");
    const net::Endpoint site = site_of(url);
    const bool visits = !public_address(listeners, url).empty();
    const bool probes_hosts = recorded ? visits : hosts.size() >= 3 && url.starts_with("https");
    if (site.host.empty() || (!visits && !probes_hosts)) co_return std::nullopt;

    const auto listener = net::parse_endpoint(listeners);
    EntranceFacts facts{.entrance = recorded.value_or(Entrance{site.host}),
                        .is_recorded = recorded.has_value(),
                        .has_local_proxy = listener && net::is_loopback(*listener),
                        .survives_a_host = hosts.size() >= 3};
    facts.domain_addresses = co_await addresses_of_host(context, site.host);
    if (url.starts_with("https") && !std::filesystem::exists(public_authorities)) {
        Check check = judge_entrance(facts);
        check.findings.push_back({"not-checked", Severity::unknown, url,
                                  std::string("this host lacks ") + public_authorities,
                                  "install the package ca-certificates"});
        co_return check;
    }
    if (visits && !facts.domain_addresses.empty()) {
        const auto network = outside::make_curl_network(context.scheduler);
        visit = co_await findings::visit_shop(*network, url, context.scheduler.now());
        if (!visit.failure.empty()) facts.domain_failure = url + ": " + visit.failure;
    }
    if (!probes_hosts) co_return judge_entrance(facts);
    for (const auto& [host, knows_fault] : with_frontend)
        facts.hosts.push_back({host, {}, "", knows_fault});
    const net::Tls tls(net::TlsFiles{{}, {}, public_authorities});
    TaskGroup probes(co_await boost::asio::this_coro::executor);
    for (EntranceHost& host : facts.hosts)
        probes.start([&] { return probe_host(context, tls, site, host); });
    co_await probes.wait();
    co_return judge_entrance(facts);
}

} // namespace doctor
} // namespace bookstore::ctl
