#include "bookstorectl/admin/init.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <fstream>
#include <sstream>

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/asio/ip/host_name.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include <bookstore/platform/net/certificates.hpp>
#include <bookstore/protocol/json.hpp>

#include "bookstorectl/hosts/entrance.hpp"
#include "bookstorectl/hosts/host_plans.hpp"
#include "bookstorectl/hosts/safe_config.hpp"

namespace bookstore::ctl {
namespace {

namespace fs = std::filesystem;
namespace json = boost::json;

struct Part {
    cluster::Role role;
    std::uint16_t port;
    std::size_t count; ///< runs on the first `count` hosts
};

/// The layout of a new shop, and the content of its files.
struct InitPlan {
    std::vector<std::string> hosts;
    std::array<Part, 3> parts;
    std::string config, secret, admin_secret;
    bool tls;
    std::optional<Entrance> entrance{};
};

std::string make_token() {
    std::string token;
    for (int i = 0; i < 4; ++i)
        token += roles::json::hex(base::random_seed());
    return token;
}

InitPlan make_plan(std::vector<std::string> hosts, bool tls) {
    using cluster::Role;
    const std::size_t replicas = replicas_on(hosts.size());
    InitPlan plan{std::move(hosts), {}, {}, make_token() + "\n", "admin: " + make_token() + "\n", tls};
    plan.parts = {Part{Role::catalog, 3211, replicas}, Part{Role::order, 3212, replicas},
                  Part{Role::frontend, 3213, plan.hosts.size()}};
    plan.config = "# The same file on every host. bookstored.conf(5) explains all keys.\n";
    for (const Part& part : plan.parts) {
        plan.config += "\n[" + std::string(to_string(part.role)) + "]\n";
        for (std::size_t i = 0; i < part.count; ++i)
            plan.config += "replica = " + to_string(net::Endpoint{plan.hosts[i], part.port}) + "\n";
    }
    plan.config += "\n[cluster]\nsecret-file = /etc/bookstored/secret\n"
                   "admin-secret-file = /etc/bookstored/admin-secret\n";
    plan.config = with_safe_keys(plan.config, host_folder, tls);
    return plan;
}

/// The files of one host, as they must be in its /etc/bookstored.
void write_host(const fs::path& folder, const InitPlan& plan) {
    constexpr auto secret = fs::perms::owner_read | fs::perms::owner_write | fs::perms::group_read;
    fs::create_directory(folder);
    write_file(folder / "bookstored.conf", plan.config, secret | fs::perms::others_read);
    write_file(folder / "secret", plan.secret, secret);
    write_file(folder / "admin-secret", plan.admin_secret, secret);
}

void write_all(const fs::path& top, const InitPlan& plan) {
    if (!fs::create_directory(top))
        throw CommandFailed(top.string() +
                            " exists already, perhaps with the secrets of a shop; move it away, or "
                            "run this in another folder");
    try {
        fs::permissions(top, fs::perms::owner_all);
        for (const std::string& host : plan.hosts)
            write_host(top / host, plan);
        if (plan.entrance)
            for (const std::string& host : plan.hosts)
                write_public_files(top / host, entrance_files(*plan.entrance, host, plan.hosts));
        if (plan.tls) write_host_certificates(top, plan.hosts);
    } catch (...) {
        std::error_code ignored;
        fs::remove_all(top, ignored);
        throw;
    }
}

/// Copies the files to each host and starts its processes.
std::vector<std::string> commands_for(const InitPlan& plan, const std::string& user) {
    std::vector<std::string> commands;
    const auto where = [](const std::string& host) -> std::string {
        return net::is_loopback({host, 1}) ? this_machine : host;
    };
    const auto run_on = [&](const std::string& host, const std::string& line) {
        commands.push_back(printed_step({where(host), "", line}, user));
    };
    // The permit lies with the data, so that a saved configuration opens no second shop.
    run_on(plan.hosts[0],
           "install -d /var/lib/bookstored/catalog-0/new-shop /var/lib/bookstored/order-0/new-shop");
    for (std::size_t i = 0; i < plan.hosts.size(); ++i) {
        const std::string& host = plan.hosts[i];
        const std::string files = std::string(top_folder) + "/" + host + "/*";
        std::string start = "systemctl enable --now";
        for (const Part& part : plan.parts)
            if (i < part.count)
                start += " bookstored@" + std::string(to_string(part.role)) + "-" + std::to_string(i);
        commands.push_back(printed_step(copy_step(where(host), "", files), user));
        run_on(host, start + " && sync -f /etc");
    }
    if (plan.entrance)
        for (const std::string& host : plan.hosts)
            run_on(host, std::string(entrance_script) + " on");
    return commands;
}

/// Running processes notice new certificates by themselves.
int renew(Context& context, const std::vector<std::string>& hosts) {
    if (!fs::exists(fs::path(top_folder) / "ca-key.pem"))
        throw CommandFailed("there is no " + std::string(top_folder) +
                            "/ca-key.pem, the key that init has created; on a host of the shop, run "
                            "bookstorectl host tls --run");
    net::write_certificates(top_folder, hosts);
    context.out << "New certificates are in " << top_folder
                << ". Copy key.pem and cert.pem of each host to its /etc/bookstored.\n"
                   "A host keeps its key. For a new key, remove its key.pem here and renew again.\n";
    return 0;
}

/// The printed commands would replace the configuration and the secrets of that shop.
void require_no_shop_on(const std::vector<std::string>& hosts, const Options& options) {
    const auto plain_name = [](const std::string& host) {
        return net::is_loopback({host, 1}) ? boost::asio::ip::host_name() : host;
    };
    for (const std::string& taken : hosts_in(options.shop.replicas))
        for (const std::string& host : hosts)
            if (boost::iequals(plain_name(host), plain_name(taken)))
                throw CommandFailed(host + " has a shop already, as " + options.config.string() +
                                    " says, and init makes a new one. To change that shop, use bookstorectl "
                                    "host tls or host add; to give it up, move the file away");
}

boost::asio::awaitable<int> init(Context& context) {
    const std::vector<std::string> hosts = parse_hosts(context.options.arguments);
    const auto entrance = choose_entrance(std::nullopt, context.options.setting("domain"),
                                          context.options.setting("shared-address"));
    if (entrance && context.options.has("renew")) throw UsageError("--domain: not allowed with --renew");
    if (context.options.has("renew")) co_return renew(context, hosts);
    require_no_shop_on(hosts, context.options);
    if (context.options.has("tls") && context.options.has("no-tls"))
        throw UsageError("--tls: not allowed with --no-tls");
    InitPlan plan = make_plan(hosts, context.options.has("tls") ||
                                         (gets_tls({}, hosts) && !context.options.has("no-tls")));
    plan.entrance = entrance;
    if (entrance) plan.config = with_checkout(plan.config + entrance_keys(*entrance));
    if (context.options.has("empty")) plan.config += "\n[shop]\nstart-empty = yes\n";
    const std::vector<std::string> commands = commands_for(plan, ssh_user(context.options));
    write_all(top_folder, plan);
    if (context.json()) {
        context.print_json(
            {{"folder", top_folder}, {"commands", json::array(commands.begin(), commands.end())}});
        co_return 0;
    }
    context.out << "The folder " << top_folder
                << " has the configuration and the secrets of each host. Install the package\n"
                   "bookstored there, and run:\n\n    "
                << boost::join(commands, "\n    ") << "\n";
    if (entrance) context.out << "\n" << dns_advice(*entrance, hosts) << "\n";
    if (plan.tls) context.out << "\n" << tls_advice;
    if (plan.hosts.size() == 2)
        context.out << "\nThe shop survives the loss of " << plan.hosts[1] << ", but not of " << plan.hosts[0]
                    << ", which has two votes. With three hosts, it survives the loss of any.\n";
    co_return 0;
}

constexpr CommandOption init_options[] = {
    {"empty", "", "The shop begins without the seven sample books."},
    {"domain", "NAME", "The shop's name for customers. Also writes a Caddyfile\nand a checkout."},
    {"shared-address", "IP",
     "A free address that moves to a host that works. Also\nwrites a keepalived.conf."},
    ssh_user_option,
    {"tls", "", "A shop on localhost gets TLS, too."},
    no_tls_option,
    {"renew", "", "Only renews the certificates in the folder, or adds\nthose of new hosts."},
};

} // namespace

/// An odd number of at most five, because each purchase waits for a majority, and an even number tolerates no
/// more failures. Two hosts get two replicas, so that the data is on both.
std::size_t replicas_on(std::size_t hosts) {
    if (hosts < 3) return hosts;
    return std::min<std::size_t>(hosts % 2 == 0 ? hosts - 1 : hosts, usual_replicas_max);
}

std::vector<std::string> parse_hosts(const std::vector<std::string>& arguments) {
    std::vector<std::string> hosts;
    for (const std::string& argument : arguments) {
        const auto endpoint = net::parse_endpoint(argument, 1);
        const bool is_host = endpoint && endpoint->port == 1 &&
                             (std::isalnum(static_cast<unsigned char>(endpoint->host.front())) ||
                              endpoint->host.front() == ':');
        if (!is_host)
            throw UsageError(
                "'" + argument + "': allowed is the name or IP address of a host, without a port" +
                (argument.find('@') == std::string::npos ? "" : "; name the user with --ssh-user"));
        if (arguments.size() > 1 && net::is_loopback(*endpoint))
            throw UsageError("'" + argument + "': the other hosts cannot reach it under this name");
        if (std::ranges::any_of(hosts,
                                [&](const auto& host) { return boost::iequals(host, endpoint->host); }))
            throw UsageError("'" + argument + "': given twice; allowed is once");
        hosts.push_back(endpoint->host);
    }
    return hosts;
}

std::map<std::string, std::string> single_host_files() {
    const InitPlan plan = make_plan({"localhost"}, false);
    return {{"bookstored.conf", plan.config}, {"secret", plan.secret}, {"admin-secret", plan.admin_secret}};
}

void write_file(const fs::path& file, const std::string& content, fs::perms permissions) {
    std::ofstream stream(file, std::ios::binary);
    fs::permissions(file, permissions);
    stream << content << std::flush;
    if (!stream) throw CommandFailed("cannot write " + file.string());
}

void write_public_files(const fs::path& folder, const std::map<std::string, std::string>& files) {
    using enum fs::perms;
    fs::create_directories(folder);
    for (const auto& [name, text] : files)
        write_file(folder / name, text, owner_read | owner_write | group_read | others_read);
}

std::string contents_of_file(const fs::path& file) {
    std::ifstream stream(file, std::ios::binary);
    if (!stream) throw CommandFailed(file.string() + ": cannot be read; run this as root");
    std::ostringstream text;
    text << stream.rdbuf();
    return text.str();
}

const Command init_command{
    .name = "init",
    .synopsis = "HOST...",
    .summary = "Writes the configuration of a new shop.",
    .details =
        "Creates the folder bookstore with a folder for each HOST, with the configuration, new secrets and\n"
        "certificates, and prints the commands that copy them to the hosts and start the shop there. HOST is "
        "a\n"
        "name or an IP address under which all hosts reach each other. Each host gets a catalog, an order\n"
        "and a frontend process; of more than five hosts, or of four, the last ones get only a frontend.\n",
    .options = init_options,
    .arguments_min = 1,
    .arguments_max = hosts_max,
    .run = &init,
};

} // namespace bookstore::ctl
