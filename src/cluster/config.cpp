#include <bookstore/cluster/config.hpp>

#include <algorithm>
#include <functional>
#include <map>
#include <ostream>

#include <boost/algorithm/string/join.hpp>

#include <bookstore/cluster/secret_file.hpp>
#include <bookstore/platform/base/money.hpp>
#include <bookstore/platform/base/text.hpp>

#include "cluster/checkout_keys.hpp"
#include "cluster/config_keys.hpp"
#include "cluster/config_sources.hpp"
#include "cluster/config_text.hpp"

namespace bookstore::cluster {
namespace {

/// The winning setting of each key that any source gives.
using InForce = std::map<const Key*, Setting>;

void overlay(InForce& in_force, Settings settings) {
    for (Setting& setting : settings)
        in_force[setting.key] = std::move(setting);
}

void apply(const Setting& setting, Config& config) {
    try {
        store(*setting.key, setting.values, config);
    } catch (const std::invalid_argument&) {
        throw ConfigError(setting.as_written + ": allowed is " + setting.key->what_is_allowed());
    } catch (const ConfigError& e) {
        throw ConfigError(setting.as_written + ": " + e.what());
    }
}

const Key& key_named(std::string_view option) {
    const auto keys = all_keys();
    return *std::find_if(keys.begin(), keys.end(), [&](const Key& key) { return key.option() == option; });
}

std::string as_written(const InForce& in_force, std::string_view option) {
    const Key& key = key_named(option);
    const auto found = in_force.find(&key);
    if (found != in_force.end()) return found->second.as_written;
    return std::string(option) + " = " + std::string(key.fallback) + " (the default)";
}

/// Container platforms set variables such as BOOKSTORED_PORT for a service of this name. The values may be
/// secrets and are not logged.
void warn_about_unknown(std::vector<std::string> variables) {
    if (variables.empty()) return;
    constexpr std::size_t shown_max = 10;
    if (variables.size() > shown_max) {
        const std::size_t more = variables.size() - shown_max;
        variables.resize(shown_max);
        variables.push_back("and " + std::to_string(more) + " more");
    }
    base::log::warning("ignoring environment variables that name no key of the configuration",
                       {{"variables", boost::join(variables, ", ")}});
}

/// The code of ISO 4217 for a common abbreviation that is none, or a few examples.
std::string_view currency_meant(std::string_view code) {
    static const std::map<std::string_view, std::string_view> codes{
        {"NIS", "ILS"}, {"NTD", "TWD"}, {"RMB", "CNY"}, {"SFR", "CHF"},
        {"STG", "GBP"}, {"UKP", "GBP"}, {"WON", "KRW"}, {"YEN", "JPY"}};
    const auto found = codes.find(code);
    return found == codes.end() ? "a code such as USD, EUR or GBP" : found->second;
}

std::vector<std::string> warnings_about(const Config& config, const InForce& in_force) {
    std::vector<std::string> warnings;
    if (const auto name = in_force.find(&key_named("shop.name"));
        name != in_force.end() && base::normalise(name->second.values.front()) == "")
        warnings.push_back(name->second.as_written + ": the name is empty, so pages show " +
                           config.settings.name);
    if (!base::is_currency(config.currency))
        warnings.push_back(as_written(in_force, "shop.currency") +
                           ": not a currency of ISO 4217, so prices have " +
                           std::to_string(base::decimals_of(config.currency)) + " decimals; write " +
                           std::string(currency_meant(config.currency)));
    for (const auto& [key, setting] : in_force)
        warnings.insert(warnings.end(), setting.warnings.begin(), setting.warnings.end());
    return warnings;
}

constexpr Role all_roles[] = {Role::catalog, Role::order, Role::frontend};

/// Gives the sample shop the original's ports, and a role with one replica its id.
void add_implied(InForce& in_force, Config& config) {
    const auto imply = [&](const std::string& option, const std::string& value) {
        const Key* key = &key_named(option);
        const Setting setting{key, {value}, {"default"}, option + " = " + value + " (the default)"};
        if (in_force.emplace(key, setting).second) apply(setting, config);
    };
    config.is_sample = config.file.empty() && config.replicas == Replicas{};
    if (config.is_sample) {
        imply("catalog.replica", "127.0.0.1:3211");
        imply("order.replica", "127.0.0.1:3212");
        imply("frontend.replica", "127.0.0.1:3213");
    }
    if (config.of(config.role).size() == 1) imply("id", "0");
}

/// By the XDG Base Directory Specification, which ignores relative paths.
std::filesystem::path state_home(const std::vector<std::string>& environment, Role role) {
    for (const auto& [prefix, below] : {std::pair{"XDG_STATE_HOME=/", ""}, {"HOME=/", ".local/state"}})
        for (const std::string& variable : environment)
            if (variable.starts_with(prefix))
                return std::filesystem::path(variable.substr(variable.find('/'))) / below;
    const std::string name(to_string(role));
    throw ConfigError("--data-dir: not given, and HOME is not set; try: bookstored --role=" + name +
                      " --data-dir=" + name + "-data");
}

/// The end of an error: a whole command that starts a process.
std::string example_command(const Config& config, Role role) {
    const std::string command = "; try: bookstored --role=" + std::string(to_string(role));
    if (config.file.empty() || config.ids(role).empty()) return command;
    const std::string id = std::to_string(config.ids(role).front());
    return command + " --id=" + id + " --config='" + config.file.string() + "' --data-dir='" +
           (config.data_dir.empty() ? std::string(to_string(role)) + "-" + id : config.data_dir.string()) +
           "'";
}

std::string in_ms(base::Duration duration) {
    return std::to_string(std::chrono::duration_cast<base::milliseconds>(duration).count()) + " ms";
}

/// `value` must be more than `bound`, which is what `bound_is` says.
void more_than(std::string_view option, base::Duration value, base::Duration bound, std::string_view bound_is,
               const AsWritten& as_written) {
    if (value > bound) return;
    throw ConfigError(as_written(option) + ": allowed is more than " + std::string(bound_is) + " (" +
                      in_ms(bound) + ")");
}

/// With these relations, a lost leader, frontend or message causes a delay and no error.
void check_times(const Config& config, const AsWritten& as_written) {
    const Timings& t = config.timings;
    more_than("consensus.election-ms", t.election, 2 * t.peer_heartbeat, "twice consensus.heartbeat-ms",
              as_written);
    more_than("consensus.election-ms", t.election, t.drift_margin, "consensus.drift-margin-ms", as_written);
    more_than("cache.lease-ms", t.lease, t.lease_renewal, "cache.lease-renewal-ms", as_written);
    more_than("http.request-ms", config.http.request_time, 2 * t.election, "twice consensus.election-ms",
              as_written);
    more_than("http.request-ms", config.http.request_time, t.lease + t.drift_margin,
              "cache.lease-ms and consensus.drift-margin-ms together", as_written);
    if (config.health.timeout > config.health.interval)
        throw ConfigError(as_written("health.timeout-ms") + ": allowed is at most health.interval-ms (" +
                          in_ms(config.health.interval) + ")");
}

void check_replicas(const Config& config, const AsWritten& as_written) {
    std::map<net::Endpoint, Role> taken;
    for (const Role role : all_roles) {
        const std::string section(to_string(role));
        if (config.of(role).empty())
            throw ConfigError(section +
                              ".replica: none is given; allowed is one HOST:PORT or more, e.g. a line "
                              "\"replica = 127.0.0.1:3211\" in section [" +
                              section +
                              "] of the file that --config names. For a sample shop without a file, try: "
                              "bookstored --role=" +
                              section);
        if (config.ids(role).empty())
            throw ConfigError(as_written(section + ".replica") +
                              ": all are retired; allowed is one HOST:PORT or more");
        const std::size_t lines =
            role == Role::frontend ? config.ids(role).front() + 1 : config.of(role).size();
        if (lines > group_lines_max)
            throw ConfigError(section + ".replica: too many lines; allowed are " +
                              std::to_string(group_lines_max) +
                              (role == Role::frontend ? " up to the first that is not retired" : ""));
        for (const net::Endpoint& endpoint : config.addresses(role)) {
            const auto [other, fresh] = taken.emplace(endpoint, role);
            if (!fresh)
                throw ConfigError(as_written(section + ".replica") + ": " + net::to_string(endpoint) +
                                  " is taken already by [" + std::string(to_string(other->second)) +
                                  "]; allowed is an address of its own for each replica");
        }
    }
}

/// An address of the cluster that other hosts can reach; nothing when all are loopback. All addresses count,
/// since every process of the cluster reads the same file.
std::optional<std::string> reachable_address(const Config& config) {
    if (config.listen && !net::is_loopback(*config.listen)) return "process.listen = " + config.listen->host;
    for (const Role role : all_roles)
        for (const net::Endpoint& endpoint : config.addresses(role))
            if (!net::is_loopback(endpoint))
                return "[" + std::string(to_string(role)) + "] " + net::to_string(endpoint);
    for (const net::Endpoint& endpoint : config.public_addresses)
        if (!net::is_loopback(endpoint)) return "frontend.public = " + net::to_string(endpoint);
    return std::nullopt;
}

/// The same port on another address would work, but a firewall can separate only ports.
void check_public_ports(const Config& config, const AsWritten& as_written) {
    if (config.role != Role::frontend) return;
    for (const net::Endpoint& endpoint : config.public_addresses)
        if (endpoint.port == config.listens_on().port)
            throw ConfigError(as_written("frontend.public") + ": port " + std::to_string(endpoint.port) +
                              " is that of the cluster's own listener; allowed is another one");
}

void check_place(const Config& config, const AsWritten& as_written) {
    const std::size_t replicas = config.of(config.role).size();
    if (config.id < replicas) return check_public_ports(config, as_written);
    throw ConfigError(as_written("id") + ": allowed is 0 to " + std::to_string(replicas - 1) +
                      ", for section [" + std::string(to_string(config.role)) + "] names " +
                      std::to_string(replicas) + (replicas == 1 ? " replica" : " replicas"));
}

/// The content of the file, or an empty value when no file is configured.
template <typename Content>
Content load(Content (*read)(const std::filesystem::path&), const std::filesystem::path& file,
             std::string_view option, const AsWritten& as_written) {
    if (file.empty()) return {};
    try {
        return read(file);
    } catch (const std::invalid_argument& e) {
        throw ConfigError(as_written(option) + ": " + e.what());
    }
}

void check_tls(const Config& config, const AsWritten& as_written) {
    const net::TlsFiles& files = config.tls;
    if (files == net::TlsFiles{}) {
        if (!config.client_cert_auth) return;
        throw ConfigError(as_written("tls.client-cert-auth") + ": allowed is no without tls.cert-file");
    }
    for (const auto& [option, file] : {std::pair{"tls.cert-file", &files.certificate},
                                       {"tls.key-file", &files.key},
                                       {"tls.trusted-ca-file", &files.authority}})
        if (file->empty())
            throw ConfigError(std::string(option) + ": not given; allowed are cert-file, key-file and "
                                                    "trusted-ca-file together, or none of them");
    try {
        const net::Tls usable(files);
    } catch (const std::invalid_argument& e) {
        throw ConfigError("[tls] " + std::string(e.what()));
    }
}

/// The files are not read here: only the hosts of frontends need to have them.
void check_public_certificate(const Config& config, const AsWritten& as_written) {
    if (config.public_cert_file.empty() != config.public_key_file.empty())
        throw ConfigError(
            std::string(config.public_cert_file.empty() ? "frontend.public-cert-file"
                                                        : "frontend.public-key-file") +
            ": not given; allowed are public-cert-file and public-key-file together, or neither");
    if (!config.public_cert_file.empty() && !config.public_tls)
        throw ConfigError(as_written("frontend.public-tls") +
                          ": allowed is yes with frontend.public-cert-file");
}

void check(const Config& config, const AsWritten& as_written, bool place_given) {
    check_replicas(config, as_written);
    if (const auto address = reachable_address(config)) require_credentials(config, *address);
    if (config.public_office && config.credentials.administrators.empty())
        throw ConfigError(
            as_written("frontend.public-office") +
            ": allowed is no without cluster.admin-secret-file, or anybody could change the shop");
    check_times(config, as_written);
    check_tls(config, as_written);
    check_public_certificate(config, as_written);
    if (place_given) check_place(config, as_written);
}

void load_secrets(Config& config, const AsWritten& as_written) {
    auto& [cluster, administrators] = config.credentials;
    cluster = load(&read_secret, config.secret_file, "cluster.secret-file", as_written);
    administrators =
        load(&read_administrators, config.admin_secret_file, "cluster.admin-secret-file", as_written);
    for (const http::Administrator& administrator : administrators)
        if (administrator.token == cluster)
            throw ConfigError(as_written("cluster.admin-secret-file") + ": the token of " +
                              administrator.name + " is the cluster's, too; allowed is a token of its own");
}

} // namespace

std::string_view to_string(Role role) {
    return std::array{"catalog", "order", "frontend"}.at(static_cast<std::size_t>(role));
}

std::string Config::name() const {
    return std::string(to_string(role)) + "-" + std::to_string(id);
}

std::vector<unsigned> Config::ids(Role r) const {
    std::vector<unsigned> found;
    for (unsigned line = 0; line < of(r).size(); ++line)
        if (!is_retired(of(r)[line])) found.push_back(line);
    return found;
}

std::vector<net::Endpoint> Config::addresses(Role r) const {
    std::vector<net::Endpoint> found = of(r);
    std::erase_if(found, is_retired);
    return found;
}

net::Endpoint Config::listens_on() const {
    net::Endpoint where = listen.value_or(self());
    if (where.port == 0) where.port = self().port;
    return where;
}

void require_credentials(const Config& config, std::string_view address) {
    std::string missing;
    if (config.credentials.cluster.empty()) missing = "cluster.secret-file";
    if (config.credentials.administrators.empty())
        missing += missing.empty() ? "cluster.admin-secret-file" : " and cluster.admin-secret-file";
    if (!missing.empty())
        throw ConfigError(missing + ": not given, but other hosts can reach " + std::string(address) +
                          "; name a file that holds a token, or listen on loopback only");
}

ConfigReader::ConfigReader(std::string version) : version_(std::move(version)) {}

Config ConfigReader::read(int argc, const char* const* argv, const std::vector<std::string>& environment) {
    arguments_.assign(argv, argv + argc);
    environment_ = environment;
    CommandLine command_line = settings_of_command_line(argc, argv);
    if (command_line.help) throw HelpAsked{help_text()};
    if (command_line.version) throw HelpAsked{"bookstored " + version_ + "\n"};
    Environment variables = settings_of_environment(environment);
    warn_about_unknown(variables.unknown);

    Config config;
    config.program_version = version_;
    config.check_only = command_line.check_config;
    config.check_ready = command_line.check_ready;
    config.print = command_line.print_config;
    config.file = command_line.file.empty() ? variables.file : command_line.file;

    InForce in_force;
    if (!config.file.empty()) overlay(in_force, settings_of_file(config.file));
    overlay(in_force, std::move(variables.settings));
    overlay(in_force, std::move(command_line.settings));
    for (const Key& key : all_keys()) {
        const auto found = in_force.find(&key);
        if (found != in_force.end())
            apply(found->second, config);
        else if (!key.fallback.empty())
            store(key, {std::string(key.fallback)}, config);
    }

    const auto written = [&](std::string_view option) { return as_written(in_force, option); };
    const auto given = [&](std::string_view option) { return in_force.contains(&key_named(option)); };
    if (given("role")) add_implied(in_force, config);
    const bool place_given = given("role") && given("id");
    // The file is the same on every host and can be checked without a role and id.
    if (!place_given && !config.check_only && !config.print) {
        if (given("role")) check_replicas(config, written);
        const Key& missing = key_named(given("role") ? "id" : "role");
        throw ConfigError("--" + missing.option() + ": not given; allowed is " + missing.what_is_allowed() +
                          example_command(config, given("role") ? config.role : Role::frontend));
    }
    load_secrets(config, written);
    check(config, written, place_given);
    config.warnings = warnings_about(config, in_force);
    complete_checkout(config, written);
    if (!given("data-dir") && place_given)
        config.data_dir = (config.is_sample ? state_home(environment, config.role) : "/var/lib") /
                          "bookstored" / config.name();

    for (const Key& key : all_keys()) {
        const auto found = in_force.find(&key);
        if (found == in_force.end())
            config.keys.push_back({key.in_file(), {std::string(key.fallback)}, {"default"}});
        else
            config.keys.push_back({key.in_file(), found->second.values, found->second.from});
        if (key.option() == "data-dir") config.keys.back().values = {config.data_dir.string()};
    }
    return config;
}

Config ConfigReader::reread(const Config& running) const {
    std::vector<const char*> arguments;
    for (const std::string& argument : arguments_)
        arguments.push_back(argument.c_str());
    ConfigReader again(version_);
    Config config = again.read(static_cast<int>(arguments.size()), arguments.data(), environment_);
    for (std::size_t i = 0; i < config.keys.size(); ++i) {
        const Key& key = all_keys()[i];
        const auto &before = running.keys[i].values, &now = config.keys[i].values;
        const bool may_hold_token = key.option() == "webhook.endpoint" || key.option() == "mail.user" ||
                                    key.option() == "monitor.ping-url";
        if (before != now && may_hold_token)
            throw ConfigError(key.option() + " has changed; restart to change it");
        if (before != now && !key.is_reloadable())
            throw ConfigError(key.option() + " = " + boost::join(now, ", ") + ": it was " +
                              boost::join(before, ", ") + " at the start; restart to change it");
    }
    require_same_secrets(config, running);
    config.former_address = running.self();
    if (listening_addresses(config.listens_on()) != listening_addresses(running.listens_on()))
        throw ConfigError("this process would listen on " + net::to_string(config.listens_on()) +
                          " instead of " + net::to_string(running.listens_on()) + "; restart to change it");
    if ((config.tls == net::TlsFiles{}) != (running.tls == net::TlsFiles{}))
        throw ConfigError("[tls]: switched on or off; restart all processes to change it");
    if (config.role == Role::frontend && config.public_cert_file.empty() != running.public_cert_file.empty())
        throw ConfigError("frontend.public-cert-file: added or removed; restart to change it");
    return config;
}

void print(const Config& config, std::ostream& out) {
    constexpr std::size_t origin_column = 44;
    std::string section;
    for (const KeyInForce& key : config.keys) {
        const std::size_t dot = key.key.find('.');
        if (key.key.substr(0, dot) != section) {
            out << (section.empty() ? "" : "\n");
            section = key.key.substr(0, dot);
            out << '[' << section << "]\n";
        }
        for (std::size_t i = 0; i < key.values.size(); ++i) {
            const std::string& value = key.values[i];
            // A key without a value is not set: as a comment, so that the output can be used as a file again.
            const std::string line = (value.empty() ? "# " : "") + key.key.substr(dot + 1) + " = " +
                                     (value.empty() ? "(none)" : quoted_if_needed(value));
            out << line << std::string(line.size() < origin_column ? origin_column - line.size() : 1, ' ')
                << " # " << key.from[i] << '\n';
        }
    }
}

Config read_for_client(const std::filesystem::path& file) {
    Config config;
    for (const Setting& setting : settings_of_file(file))
        if (setting.key->name == "replica" || setting.key->section == "cluster" ||
            setting.key->section == "tls" || setting.key->section == "stripe" ||
            setting.key->option() == "checkout.url" || setting.key->option() == "cache.lease-ms")
            apply(setting, config);
    return config;
}

} // namespace bookstore::cluster
