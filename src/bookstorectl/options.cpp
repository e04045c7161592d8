#include "bookstorectl/options.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include <boost/algorithm/string/classification.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/algorithm/string/trim.hpp>
#include <boost/program_options/errors.hpp>
#include <boost/program_options/options_description.hpp>
#include <boost/program_options/value_semantic.hpp>

#include <unistd.h>

#include <bookstore/cluster/secret_file.hpp>

#include "bookstorectl/command.hpp"

namespace bookstore::ctl {
namespace {

namespace po = boost::program_options;

constexpr std::uint16_t frontend_port = 3213;
constexpr std::string_view endpoints_variable = "BOOKSTORECTL_ENDPOINTS=";

constexpr CommandOption general_options[] = {
    {"endpoints", "HOST:PORT,...",
     "The frontends, tried in turn. Default: those of --config,"
     "\nelse BOOKSTORECTL_ENDPOINTS, else those of"
     "\n/etc/bookstored/bookstored.conf, else 127.0.0.1:3213."},
    {"config", "FILE", "The shop's configuration."},
    {"output", "table|json", "Tables for people, or the interface's own JSON."},
    {"timeout", "SECONDS", "For a call, over all frontends and repetitions: 10."},
    {"admin-secret-file", "FILE", "Your administrator's token: for changes, and for\nother people's orders."},
    {"cacert", "FILE",
     "Uses TLS, and trusts servers with a certificate of this\nauthority. Default: the configuration's."},
    {"cert", "FILE", "Your certificate, if the shop requires one."},
    {"key", "FILE", "Its private key. Without it, the key is in --cert, too."},
    {"help", "", "Shows this help, or that of a command. Also -h."},
    {"version", "", "Shows the version."},
};

// Help

std::string usage_of(const CommandOption& option) {
    return "--" + std::string(option.name) +
           (option.placeholder.empty() ? "" : "=" + std::string(option.placeholder));
}

/// Two columns. The right one may have several lines.
void append_entry(std::string& out, const std::string& left, std::string_view right, std::size_t column) {
    out += "  " + left;
    out.append(left.size() + 2 < column ? column - left.size() - 2 : 1, ' ');
    for (const char c : right) {
        out += c;
        if (c == '\n') out.append(column, ' ');
    }
    out += '\n';
}

void append_options(std::string& out, std::span<const CommandOption> options) {
    constexpr std::size_t column = 30;
    out += "\nOptions\n";
    for (const CommandOption& option : options)
        append_entry(out, usage_of(option), option.help, column);
}

const Command& find_command(const Commands& commands, const std::string& name) {
    std::string names;
    for (const CommandGroup& group : commands) {
        for (const Command* command : group.commands) {
            if (command->name == name) return *command;
            names += std::string(command->name) + ", ";
        }
    }
    throw UsageError("'" + name + "': not a command; allowed are " + names + "help");
}

std::string general_help(const Commands& commands) {
    std::string out = "Usage: bookstorectl [OPTION]... COMMAND [ARGUMENT]...\n"
                      "The client of the bookshop, and its administrator's tool.\n";
    constexpr std::size_t column = 34;
    for (const CommandGroup& group : commands) {
        out += "\nCommands " + std::string(group.title) + "\n";
        for (const Command* command : group.commands)
            append_entry(out, std::string(command->name) + " " + std::string(command->synopsis),
                         command->summary, column);
    }
    append_options(out, general_options);
    out += "\nExit status: 0 done; 1 refused or failed: out of stock, not found, no frontend\n"
           "answered, a check found something wrong, or the output could not be written; 2 bad\n"
           "usage; 3 a check was not conclusive.\n"
           "`bookstorectl help COMMAND` describes a command. See also bookstorectl(1).\n";
    return out;
}

std::string help_for(const Command& command) {
    std::string out = "Usage: bookstorectl " + std::string(command.name) + " " +
                      std::string(command.synopsis) + "\n" + std::string(command.details);
    if (!command.options.empty()) append_options(out, command.options);
    out += "\nOptions of every command: see bookstorectl --help.\n";
    return out;
}

// The command line

void add_option(po::options_description& known, const CommandOption& option) {
    const std::string name(option.name);
    if (known.find_nothrow(name, false) != nullptr) return; // several commands have it
    if (option.placeholder.empty())
        known.add_options()(name.c_str(), po::bool_switch());
    else
        known.add_options()(name.c_str(), po::value<std::vector<std::string>>());
}

std::vector<po::option> split_command_line(const Commands& commands, int argc, const char* const* argv) {
    po::options_description known;
    for (const CommandOption& option : general_options)
        add_option(known, option);
    for (const CommandGroup& group : commands)
        for (const Command* command : group.commands)
            for (const CommandOption& option : command->options)
                add_option(known, option);

    try {
        return cluster::parse_command_line(known, argc, argv);
    } catch (const po::error& e) {
        throw UsageError(std::string(e.what()) + "; see bookstorectl --help");
    }
}

/// Rewrites the usual other ways to ask for help and the version: `help [COMMAND]`, -h, -?, `version`, -V.
/// `literal`: the number of arguments behind "--", which are never options.
void translate_questions(Options& options, std::size_t literal) {
    std::vector<std::string>& arguments = options.arguments;
    for (std::size_t i = arguments.size() - std::min(literal, arguments.size()); i-- > 0;) {
        if (arguments[i] != "-h" && arguments[i] != "-?" && arguments[i] != "-V") continue;
        options.settings.emplace(arguments[i] == "-V" ? "version" : "help", "");
        arguments.erase(arguments.begin() + static_cast<std::ptrdiff_t>(i));
    }
    while (!arguments.empty() && (arguments.front() == "help" || arguments.front() == "version")) {
        options.settings.emplace(arguments.front(), "");
        arguments.erase(arguments.begin());
    }
}

void check_arguments(const Command& command, const Options& options) {
    const std::string name(command.name);
    const std::string usage = "; usage: bookstorectl " + name + " " + std::string(command.synopsis);
    if (options.arguments.size() < command.arguments_min)
        throw UsageError(name + ": an argument is missing" + usage);
    if (options.arguments.size() > command.arguments_max)
        throw UsageError("'" + options.arguments[command.arguments_max] + "': one argument too many" + usage);
    for (const auto& [setting, value] : options.settings)
        if (std::ranges::find(command.options, setting, &CommandOption::name) == command.options.end())
            throw UsageError("--" + setting + ": not an option of " + name + "; see bookstorectl " + name +
                             " --help");
}

std::vector<net::Endpoint> parse_endpoints(const std::string& source, const std::string& text) {
    std::vector<std::string> parts;
    boost::split(parts, text, boost::is_any_of(","));
    std::vector<net::Endpoint> endpoints;
    for (const std::string& part : parts) {
        const auto endpoint = net::parse_endpoint(boost::trim_copy(part), frontend_port);
        if (!endpoint || endpoint->port == 0)
            throw UsageError(source + text + ": allowed is HOST:PORT[,HOST:PORT]..., e.g. 127.0.0.1:3213");
        endpoints.push_back(*endpoint);
    }
    return endpoints;
}

using Settings = decltype(Options::settings);

/// Removes a general option, so that only the command's own are left.
std::optional<std::string> take(Settings& settings, std::string_view name) {
    auto taken = settings.extract(std::string(name));
    return taken ? std::optional(std::move(taken.mapped())) : std::nullopt;
}

/// Sets endpoints, config and shop. Returns false when nobody has named a frontend.
bool find_shop(Options& options, const std::vector<std::string>& environment,
               const std::filesystem::path& host_config) {
    const auto config = take(options.settings, "config"), endpoints = take(options.settings, "endpoints");
    const auto variable = std::ranges::find_if(
        environment, [](const std::string& entry) { return entry.starts_with(endpoints_variable); });
    const bool is_named = config || endpoints || variable != environment.end();
    if (config)
        options.config = *config;
    else if (!is_named && ::access(host_config.c_str(), R_OK) == 0)
        options.config = host_config;
    if (!options.config.empty())
        options.shop = cluster::read_for_client(options.config);
    else if (::access(host_config.c_str(), R_OK) == 0) // so that no token is sent in plain text
        options.shop.tls = cluster::read_for_client(host_config).tls;

    if (endpoints) {
        options.endpoints = parse_endpoints("--endpoints=", *endpoints);
    } else if (!options.config.empty()) {
        options.endpoints = options.shop.addresses(cluster::Role::frontend);
        if (options.endpoints.empty())
            throw UsageError("--config=" + options.config.string() +
                             ": names no frontend; allowed is a file with a [frontend] section");
    } else if (is_named) {
        options.endpoints =
            parse_endpoints(std::string(endpoints_variable), variable->substr(endpoints_variable.size()));
    } else {
        options.endpoints = {net::Endpoint{"127.0.0.1", frontend_port}};
        return false;
    }
    return true;
}

std::string read_secret_of(std::string_view option, const std::string& file) {
    try {
        return cluster::read_secret(file);
    } catch (const std::invalid_argument& e) {
        throw UsageError("--" + std::string(option) + "=" + file + ": " + e.what());
    }
}

/// True when --key is an idempotency key: that of a purchase, or of the stock changes in --file.
bool has_own_key(const Options& options, const Command& command) {
    const auto takes = [&](std::string_view name) {
        return std::ranges::find(command.options, name, &CommandOption::name) != command.options.end();
    };
    return takes("key") && (!takes("file") || options.has("file"));
}

void read_tls_options(Options& options, const Command& command) {
    net::TlsFiles& files = options.tls;
    files.authority = options.shop.tls.authority;
    if (const auto file = take(options.settings, "cacert")) files.authority = *file;
    files.certificate = take(options.settings, "cert").value_or("");
    files.key = files.certificate;
    if (!has_own_key(options, command))
        if (const auto file = take(options.settings, "key")) files.key = *file;
    if (files.certificate.empty() && !files.key.empty())
        throw UsageError("--cert is missing: --key=" + files.key.string() + " belongs to a certificate");
    if (!files.certificate.empty() && files.authority.empty())
        throw UsageError("--cacert is missing: with --cert it says which servers to trust");
}

void apply_general_options(Options& options, const Command& command,
                           const std::vector<std::string>& environment,
                           const std::filesystem::path& host_config) {
    const bool is_configured = find_shop(options, environment, host_config);
    read_tls_options(options, command);
    if (const auto output = take(options.settings, "output")) {
        if (*output != "table" && *output != "json")
            throw UsageError("--output=" + *output + ": allowed is table or json");
        options.output = *output == "json" ? Output::json : Output::table;
    }
    if (const auto timeout = take(options.settings, "timeout"))
        options.timeout = parse_seconds("timeout", *timeout);
    if (const auto file = take(options.settings, "admin-secret-file")) {
        options.admin_secret = read_secret_of("admin-secret-file", *file);
        if (!is_configured)
            throw UsageError("--admin-secret-file=" + *file +
                             ": the token is sent only to frontends that --config, --endpoints or "
                             "BOOKSTORECTL_ENDPOINTS names");
    }
}

} // namespace

Options parse_options(const Commands& commands, int argc, const char* const* argv,
                      const std::vector<std::string>& environment, std::string_view version,
                      const std::filesystem::path& host_config) {
    Options options;
    for (const po::option& option : split_command_line(commands, argc, argv)) {
        const std::string value = option.value.empty() ? "" : option.value.front();
        if (option.position_key != -1)
            options.arguments.push_back(value);
        else if (!options.settings.emplace(option.string_key, value).second)
            throw UsageError("--" + option.string_key + "=" + value + ": given twice; allowed is once");
    }
    const std::vector<std::string_view> words(argv, argv + argc);
    const auto dashes = std::ranges::find(words, "--");
    translate_questions(options,
                        dashes == words.end() ? 0 : static_cast<std::size_t>(words.end() - dashes) - 1);
    if (!options.arguments.empty()) {
        options.command = options.arguments.front();
        options.arguments.erase(options.arguments.begin());
    }
    const Command* command = options.command.empty() ? nullptr : &find_command(commands, options.command);
    if (options.has("help")) throw Answered{command == nullptr ? general_help(commands) : help_for(*command)};
    if (options.has("version")) throw Answered{"bookstorectl " + std::string(version) + "\n"};
    if (command == nullptr) throw UsageError("no command is given; see bookstorectl --help");
    options.definition = command;
    try {
        apply_general_options(options, *command, environment, host_config);
    } catch (const cluster::ConfigError& e) {
        throw UsageError(e.what());
    }

    check_arguments(*command, options);
    return options;
}

std::optional<std::string> Options::setting(std::string_view name) const {
    const auto found = settings.find(name);
    if (found == settings.end()) return std::nullopt;
    return found->second;
}

std::int64_t Options::number(std::string_view name, std::int64_t otherwise, std::int64_t min,
                             std::int64_t max) const {
    const auto given = setting(name);
    return given ? parse_integer("--" + std::string(name), *given, min, max) : otherwise;
}

base::Duration Options::duration(std::string_view name, base::Duration otherwise) const {
    const auto given = setting(name);
    return given ? parse_seconds(name, *given) : otherwise;
}

base::Duration parse_seconds(std::string_view option, const std::string& text) {
    constexpr double min = 0.001, max = 86'400;
    const std::string_view number =
        text.ends_with('s') ? std::string_view(text).substr(0, text.size() - 1) : text;
    double seconds = 0;
    const auto [end, failure] = std::from_chars(number.data(), number.data() + number.size(), seconds);
    if (failure != std::errc{} || end != number.data() + number.size() || !(seconds >= min && seconds <= max))
        throw UsageError("--" + std::string(option) + "=" + text + ": allowed is 0.001 to 86400 (seconds)");
    return base::milliseconds(std::llround(seconds * 1'000));
}

std::int64_t parse_integer(std::string_view what, const std::string& text, std::int64_t min,
                           std::int64_t max) {
    const std::string_view digits = text.starts_with('+') ? std::string_view(text).substr(1) : text;
    std::int64_t number = 0;
    const auto [end, failure] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
    const bool two_signs = text.starts_with("+-");
    if (failure != std::errc{} || end != digits.data() + digits.size() || two_signs || number < min ||
        number > max)
        throw UsageError(std::string(what) + " '" + text + "': allowed is a whole number from " +
                         std::to_string(min) + " to " + std::to_string(max));
    return number;
}

shop::ItemId parse_item(const std::string& text) {
    try {
        return static_cast<shop::ItemId>(parse_integer("item", text, 1, shop::item_number_max));
    } catch (const UsageError& e) {
        if (text.find_first_not_of("0123456789+-") == std::string::npos) throw;
        throw UsageError(std::string(e.what()) +
                         "; `bookstorectl search --query=WORDS` finds it by its title");
    }
}

cluster::Role parse_group_role(const std::string& what, const std::string& text) {
    if (text == "catalog") return cluster::Role::catalog;
    if (text == "order") return cluster::Role::order;
    throw UsageError(what + text + ": allowed is catalog or order");
}

std::string read_cluster_secret(const Options& options) {
    if (const auto file = options.setting("secret-file")) return read_secret_of("secret-file", *file);
    const std::string& file = options.shop.secret_file.native();
    return ::access(file.c_str(), R_OK) == 0 ? read_secret_of("secret-file", file) : "";
}

cluster::Config read_cluster_config(const Options& options) {
    if (options.config.empty())
        throw UsageError("--config is missing: it names the members of the group; allowed is the shop's "
                         "configuration file");
    const std::string config = "--config=" + options.config.string();
    const std::array arguments{"bookstorectl", config.c_str(), "--check-config"}; // needs no --role
    try {
        return cluster::ConfigReader().read(static_cast<int>(arguments.size()), arguments.data(), {});
    } catch (const cluster::ConfigError& error) {
        throw UsageError(error.what());
    }
}

} // namespace bookstore::ctl
