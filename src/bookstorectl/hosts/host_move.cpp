/// \file
/// The move of a shop of one host. Its steps are other `host` commands, and the configuration shows which of
/// them are done.
#include "bookstorectl/hosts/host_move.hpp"

#include <boost/algorithm/string/predicate.hpp>
#include <boost/asio/ip/host_name.hpp>

#include "bookstorectl/hosts/entrance_check.hpp"

namespace bookstore::ctl {
namespace {

namespace fs = std::filesystem;

bool has_host(const cluster::Replicas& replicas, const std::string& host) {
    return std::ranges::count(hosts_in(replicas), host) > 0;
}

/// Prints the addresses of the domain that are not among `addresses`, which are words of shell. Fails if
/// there is none.
std::string other_addresses_of(const std::string& domain, const std::string& addresses) {
    return "getent ahosts " + domain + " | cut -d ' ' -f 1 | grep -vxF $(printf ' -e %s' " + addresses + ")";
}

boost::asio::awaitable<HostAddresses> addresses_of_hosts(Context& context, std::vector<std::string> hosts) {
    HostAddresses all;
    for (const std::string& host : hosts) {
        const HostAddresses addresses = co_await addresses_of_host(context, host);
        all.insert(addresses.begin(), addresses.end());
    }
    co_return all;
}

std::string address_words(const HostAddresses& addresses) {
    std::string words;
    for (const std::string& address : addresses)
        words += " " + shell_word(address);
    return words;
}

bool depends_on_dns(const Entrance& entrance) {
    return entrance.shared_address.empty() && !is_local_domain(entrance.domain);
}

/// The former host stays until customers reach the new one.
void add_entrance_gates(const HostMove& move, const Entrance& entrance, const std::string& new_addresses,
                        HostPlan& plan) {
    const std::string& domain = entrance.domain;
    const HostCheck serves{
        move.to,
        "does not serve https://" + domain + " with a valid certificate; see journalctl -u caddy there",
        std::string("curl -fs -m 12 --retry 30 --retry-delay 3 --retry-max-time 90 --retry-all-errors") +
            (is_local_domain(domain) ? " --insecure" : "") + " --resolve " + domain +
            ":443:127.0.0.1 https://" + domain + "/healthz"};
    plan.steps.push_back({move.to, "serves the domain", check_line(serves)});
    const HostCheck is_named{move.to,
                             "and " + move.from + " both sell now. In the DNS, give " + domain +
                                 " only the addresses of " + move.to +
                                 ", wait for the former records' time to live, and repeat the command. If "
                                 "the DNS has the address " +
                                 "of a router or a proxy, let that lead to " + move.to +
                                 ", and run: bookstorectl host remove " + move.from + " --run",
                             "getent ahosts " + domain + " && ! " +
                                 other_addresses_of(domain, new_addresses + " $(hostname -I)")};
    if (!depends_on_dns(entrance)) return;
    plan.steps.push_back({move.to, "finds itself in the DNS", check_line(is_named)});
    plan.steps.back().is_pause = true;
}

/// The checks of `host add` that must pass before the move is noted.
void add_first_checks(const cluster::Config& config, const HostMove& move, HostPlan& plan) {
    const std::string file = config.secret_file.string(), secret = file.empty() ? "" : contents_of_file(file);
    plan.checks.push_back(member_check(move.from, secret, file));
    plan.checks.push_back(free_host_check(move.to, "", secret, file));
    plan.checks.push_back({move.to, "needs both packages", "hash bookstored bookstorectl"});
    if (const auto entrance = recorded_entrance(config.file))
        plan.checks.push_back(entrance_check(move.to, *entrance));
}

} // namespace

fs::path move_note(const cluster::Config& config, const std::string& to) {
    return fs::absolute(config.file).parent_path() / ("moving-to-" + to);
}

std::optional<HostMove> choose_move(const Options& options, const cluster::Config& config) {
    if (options.arguments.size() != 3 || options.arguments[0] != "replace") return std::nullopt;
    HostMove move{parse_hosts({options.arguments[1]})[0], parse_hosts({options.arguments[2]})[0]};
    std::vector<std::string> hosts = hosts_in(config.replicas);
    if (net::is_loopback({move.from, 1}) && !net::is_loopback({move.to, 1}))
        move.from = parse_hosts({options.setting("own-name").value_or(boost::asio::ip::host_name())})[0];
    move.is_on_localhost =
        hosts.size() == 1 && net::is_loopback({hosts[0], 1}) && !net::is_loopback({move.to, 1});
    if (move.is_on_localhost) hosts[0] = move.from;
    if (hosts.size() > 1 && !fs::exists(move_note(config, move.to))) return std::nullopt;
    std::erase(hosts, move.to);
    const bool has_left =
        hosts.empty() && boost::contains(contents_of_file(config.file), "# was " + address_start(move.from));
    if (move.from == move.to || (!has_left && hosts != std::vector{move.from})) return std::nullopt;
    return move;
}

bool can_return_to_localhost(const cluster::Config& config) {
    return config.tls.certificate.empty() || fs::exists(config.file.parent_path() / "ca-key.pem");
}

boost::asio::awaitable<void> move_shop(Context& context, const cluster::Config& config, HostMove move) {
    const Options& options = context.options;
    const std::string file = shell_word(fs::absolute(config.file));
    const auto command = [&](const std::string& words) {
        return "bookstorectl --config=" + file + " --output=json --timeout=" +
               std::to_string(std::chrono::ceil<std::chrono::seconds>(options.timeout).count()) + " host " +
               words + " --run --ssh-user=" + ssh_user(options) + " >/dev/null";
    };
    const cluster::Replicas planned =
        fs::exists(planned_config) ? cluster::read_for_client(planned_config).replicas : cluster::Replicas{};
    const bool has_joined = has_host(config.replicas, move.to);
    const bool is_leaving = has_joined && has_host(planned, move.to) && !has_host(planned, move.from);
    const bool stays = move.is_on_localhost || (has_host(config.replicas, move.from) && !is_leaving);
    bool ends_on_localhost = boost::contains(contents_of_file(config.file), localhost_note);

    HostPlan plan;
    const fs::path note = move_note(config, move.to);
    if (!has_joined) add_first_checks(config, move, plan);
    if (!has_joined && !fs::exists(note))
        plan.steps.push_back({this_machine, "notes the move", "touch " + shell_word(note)});
    if (move.is_on_localhost && can_return_to_localhost(config) && !std::exchange(ends_on_localhost, true))
        plan.steps.push_back({this_machine, "notes that the shop listens only on localhost",
                              "printf '\\n%s\\n' " + shell_word(localhost_note) + " >>" + file});
    if (stays) {
        const std::string choices = " --own-name=" + move.from + (options.has("no-tls") ? " --no-tls" : "");
        plan.steps.push_back({this_machine, "adds " + move.to, command("add " + move.to + choices)});
        const HostAddresses addresses = co_await addresses_of_host(context, move.to);
        if (const auto entrance = recorded_entrance(config.file))
            add_entrance_gates(move, *entrance, address_words(addresses), plan);
    }
    if (stays || is_leaving)
        plan.steps.push_back({this_machine, "removes " + move.from, command("remove " + move.from)});
    if (ends_on_localhost)
        plan.steps.push_back({move.to, "listens only on localhost",
                              "cd $(mktemp -d) && bookstorectl host localhost --run && rm -r $PWD"});
    plan.steps.push_back(
        {move.to, "begins its first backup", "systemctl start --no-block bookstored-backup"});

    fs::create_directory(top_folder);
    fs::permissions(top_folder, fs::perms::owner_all);
    if (!options.has("run"))
        co_return print_plan(context, plan, "The shop sells on both hosts before it leaves one.");
    co_await run_plan(context, plan);
    fs::remove(note);
    if (context.json()) co_return context.print_json({{"hosts", boost::json::array{move.to}}});
    context.out << "Done. The shop has moved to " << move.to << ".\n" << removed_host_advice;
}

boost::asio::awaitable<void> add_dns_check(Context& context, const HostChange& change,
                                           const Entrance& entrance, HostPlan& plan) {
    if (change.leaving.empty() || !depends_on_dns(entrance)) co_return;
    HostAddresses closing = co_await addresses_of_hosts(context, change.leaving);
    const std::vector<std::string> staying = hosts_in(change.after);
    const HostAddresses kept = co_await addresses_of_hosts(context, staying);
    std::erase_if(closing, [&](const std::string& address) { return kept.contains(address); });
    if (closing.empty()) co_return;
    const std::string addresses = address_words(closing);
    const std::string& domain = entrance.domain;
    plan.checks.push_back({staying[0],
                           "finds only leaving hosts under " + domain + "; first change the DNS records",
                           "! getent ahosts " + domain + " || " + other_addresses_of(domain, addresses)});
}

} // namespace bookstore::ctl
