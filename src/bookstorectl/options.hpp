#pragma once
/// \file
/// The command line of bookstorectl: its general options, one command, and the command's arguments and
/// options.
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/bookstorectl/run.hpp>
#include <bookstore/cluster/config.hpp>
#include <bookstore/platform/base/time.hpp>
#include <bookstore/platform/net/endpoint.hpp>
#include <bookstore/platform/net/tls.hpp>
#include <bookstore/shop/book.hpp>

namespace bookstore::ctl {

/// Bad usage, exit status 2. One line that names the option or argument, its value and what is allowed.
class UsageError : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

/// The user has asked for help or the version: the text to print.
struct Answered {
    std::string text;
};

enum class Output { table, json };

struct Options {
    std::string command;
    const Command* definition = nullptr; ///< of `command`
    std::vector<std::string> arguments;
    std::map<std::string, std::string, std::less<>> settings; ///< the command's own options, as given

    std::vector<net::Endpoint> endpoints; ///< never empty
    std::filesystem::path config;         ///< empty: neither given nor the source of the endpoints
    cluster::Config shop;                 ///< read_for_client(config)
    Output output = Output::table;
    base::Duration timeout = base::seconds(10); ///< for one call, over all endpoints and repetitions
    std::string admin_secret;                   ///< the token in --admin-secret-file; empty: none
    net::TlsFiles tls;                          ///< no authority: plain TCP

    bool has(std::string_view setting) const { return settings.find(setting) != settings.end(); }
    std::optional<std::string> setting(std::string_view name) const;

    /// The value of a numeric option. Throws UsageError.
    std::int64_t number(std::string_view name, std::int64_t otherwise, std::int64_t min,
                        std::int64_t max) const;
    base::Duration duration(std::string_view name, base::Duration otherwise) const;
};

/// Endpoints come from --endpoints, else --config, else BOOKSTORECTL_ENDPOINTS, else `host_config` if it can
/// be read, else they are 127.0.0.1:3213. `environment`: NAME=value strings. Throws UsageError and Answered.
Options parse_options(const Commands& commands, int argc, const char* const* argv,
                      const std::vector<std::string>& environment, std::string_view version,
                      const std::filesystem::path& host_config = "/etc/bookstored/bookstored.conf");

// Values of options and arguments. All throw UsageError, which names `option` or `what`.

/// "0.5", "5", "5s": at least a millisecond and at most a day.
base::Duration parse_seconds(std::string_view option, const std::string& text);
std::int64_t parse_integer(std::string_view what, const std::string& text, std::int64_t min,
                           std::int64_t max);
shop::ItemId parse_item(const std::string& text);
/// "catalog" or "order".
cluster::Role parse_group_role(const std::string& what, const std::string& text);

// Files that options name. All throw UsageError.

/// The cluster's credential, from --secret-file or else from the file that the configuration names, if this
/// user can read it; otherwise empty.
std::string read_cluster_secret(const Options& options);
/// The shop's whole configuration with its credentials, for commands that run on one of its hosts. --config
/// is required.
cluster::Config read_cluster_config(const Options& options);

} // namespace bookstore::ctl
