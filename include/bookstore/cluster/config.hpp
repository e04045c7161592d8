#pragma once
/// \file
/// The configuration of the whole cluster, this process's place in it, and the replicated groups that follow
/// from it. etc/bookstored.conf documents every key with its default and unit.
#include <array>
#include <filesystem>
#include <iosfwd>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include <boost/program_options/option.hpp>

#include <bookstore/cluster/checkout_settings.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/time.hpp>
#include <bookstore/platform/http/router.hpp>
#include <bookstore/platform/http/server.hpp>
#include <bookstore/platform/net/endpoint.hpp>
#include <bookstore/platform/net/tls.hpp>
#include <bookstore/shop/settings.hpp>

namespace boost::program_options {
class options_description;
}

namespace bookstore::cluster {

enum class Role { catalog, order, frontend };
std::string_view to_string(Role role);

/// Names the option, the value and what is allowed, in one line.
class ConfigError : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

struct Timings {
    base::Duration election = base::milliseconds(300);      ///< T: [consensus] election-ms
    base::Duration peer_heartbeat = base::milliseconds(50); ///< [consensus] heartbeat-ms
    base::Duration drift_margin = base::milliseconds(30);   ///< [consensus] drift-margin-ms
    base::Duration lease = base::milliseconds(1000);        ///< a frontend's: [cache] lease-ms
    base::Duration lease_renewal = base::milliseconds(250); ///< [cache] lease-renewal-ms

    /// A process that answers later than the others by more than this is slow, and not merely distant.
    base::Duration slow() const { return lease / 4; }
};

/// Health checks of a frontend; the counts are those of HAProxy.
struct Health {
    base::Duration interval = base::milliseconds(1000); ///< [health] interval-ms
    base::Duration timeout = base::milliseconds(500);   ///< [health] timeout-ms
    unsigned rise = 1;                                  ///< good answers until up
    unsigned fall = 2; ///< missing answers until down; a refused connection is enough at once
};

struct StorageSettings {
    std::size_t log_keep_bytes = 64u << 20;             ///< [storage] log-keep-mb
    std::size_t log_growth_max = 2;                     ///< no key: for simulations
    std::size_t checkpoint_bytes = 16u << 20;           ///< [storage] checkpoint-mb
    std::size_t reserve_bytes = 64u << 20;              ///< [storage] reserve-mb
    std::size_t snapshot_piece_bytes = 256u << 10;      ///< no key: for simulations
    std::uint64_t scrub_bytes_per_second = 1u << 20;    ///< [storage] scrub-kb-s; 0: never
    base::Duration scrub_every = base::seconds(86'400); ///< [storage] scrub-every-s
};

/// Guarantees that are switched off to measure their cost: [unsafe]. The same in all processes.
struct Unsafe {
    bool no_cache = false;        ///< frontends cache nothing
    bool no_invalidation = false; ///< writes invalidate no cached answers: reads may be stale

    std::vector<std::string_view> broken() const; ///< the keys that are set
};

/// A key of the configuration and its value in force.
struct KeyInForce {
    std::string key;                       ///< "http.idle-ms", "process.id"
    std::vector<std::string> values, from; ///< of equal length; more than one in a list
};

/// The `replica` lines by Role, in id order. A retired one is an empty address.
using Replicas = std::array<std::vector<net::Endpoint>, 3>;
inline bool is_retired(const net::Endpoint& line) {
    return line.host.empty();
}
/// Of [catalog] and of [order]. Only this many lines of [frontend] can run a tie-breaker.
inline constexpr std::size_t group_lines_max = 128;

struct Config {
    // This process
    Role role = Role::frontend;
    unsigned id = 0;
    std::string program_version; ///< of this process
    std::filesystem::path file;
    std::filesystem::path data_dir; ///< default /var/lib/bookstored/<role>-<id>
    std::optional<bool> first_start;
    bool needs_permit = false; ///< [cluster] new-shop-needs-permit, unless the process has found permit()
    std::filesystem::path permit() const { return data_dir / "new-shop"; }
    std::filesystem::path catalog_file; ///< empty: the default catalogue
    bool empty_catalog = false;         ///< [shop] start-empty: without catalog_file, a new shop has no books
    std::optional<net::Endpoint> listen; ///< [process] listen; port 0: that of this process's replica line
    base::log::Level log_level = base::log::Level::info;
    bool is_sample = false;   ///< no file and no replica is given: the shop of three processes on 127.0.0.1
    bool check_only = false;  ///< --check-config
    bool check_ready = false; ///< --check-ready
    bool print = false;       ///< --print-config
    std::vector<KeyInForce> keys; ///< all, in the order of etc/bookstored.conf
    /// Settings that are accepted but should be changed, one line each: where, why, and what to write
    /// instead.
    std::vector<std::string> warnings;

    // The cluster
    Replicas replicas;
    net::Endpoint former_address;            ///< of this process, if its line is retired
    std::filesystem::path secret_file;       ///< [cluster] secret-file
    std::filesystem::path admin_secret_file; ///< [cluster] admin-secret-file
    http::Credentials credentials;           ///< what these two files hold
    net::TlsFiles tls;                       ///< [tls]; all empty: plain TCP
    bool client_cert_auth = false;           ///< [tls] client-cert-auth
    Timings timings;
    std::uint64_t feature_level_max = 1'000; ///< [consensus] feature-level-max
    Health health;
    Unsafe unsafe;
    StorageSettings storage;
    http::Limits http;
    std::vector<std::string> allowed_origins;               ///< [frontend] allowed-origins: CORS; {"*"}: all
    std::vector<net::Endpoint> public_addresses;            ///< [frontend] public
    bool public_tls = true;                                 ///< [frontend] public-tls
    bool public_office = false;                             ///< [frontend] public-office
    std::vector<std::string> cover_origins;                 ///< [frontend] cover-origins
    std::size_t upload_bytes_max = 16u << 20;               ///< [frontend] upload-mb
    std::uint64_t images_bytes_max = 512u << 20;            ///< [frontend] images-mb
    bool get_buy = true;                                    ///< [frontend] get-buy: GET /buy is served
    std::size_t cache_bytes_max = 64u << 20;                ///< [cache] size-mb
    std::size_t cache_entries_max = 100'000;                ///< [cache] entries
    base::Duration sale_retention = std::chrono::hours(24); ///< [shop] sale-retention-hours
    std::size_t remembered_bytes_max = 1u << 30;            ///< [shop] remembered-mb
    std::string name_prefix;                      ///< pages show it before the name, to mark a rehearsal
    std::string currency = "USD";                 ///< [shop] currency
    base::Duration drain_time = base::seconds(8); ///< [process] drain-ms
    /// [frontend] public-cert-file and public-key-file: both or neither, also without [tls], never with
    /// public-tls = no. A reload may name other files, but neither add nor remove the pair.
    std::filesystem::path public_cert_file, public_key_file;
    std::string client_header; ///< [frontend] client-header; empty: no proxy is trusted
    /// The keys of [shop] and [checkout] that count only until the owner saves settings.
    shop::Settings settings{shop::Seller{"Bookshop"}};
    CheckoutSettings checkout;
    StripeSettings stripe;
    MailSettings mail;
    std::vector<WebhookEndpoint> webhooks;
    std::string ping_url;                  ///< [monitor] ping-url; empty: none
    std::string book_data_url, covers_url; ///< [book-data] url and covers-url; empty: none

    const std::vector<net::Endpoint>& of(Role r) const { return replicas[static_cast<std::size_t>(r)]; }
    std::vector<unsigned> ids(Role r) const;                     ///< of the lines that are not retired
    std::vector<net::Endpoint> addresses(Role r) const;          ///< of the same lines
    bool retired() const { return is_retired(of(role).at(id)); } ///< this process
    /// The address that others use for this process.
    net::Endpoint self() const { return retired() ? former_address : of(role).at(id); }
    /// The address that this process listens on: net::listening_addresses().
    net::Endpoint listens_on() const;
    std::string name() const; ///< "catalog-0"
};

struct HelpAsked {
    std::string text;
};

/// Reads defaults, then the file, then BOOKSTORED_… variables, then the command line; the later wins, and the
/// origin of each value is kept for print(). `--http.idle-ms=5000`, `BOOKSTORED_HTTP_IDLE_MS=5000` and
/// `idle-ms = 5000` below `[http]` are the same; options without a dot stand below `[process]`.
/// Variables that no key has are ignored with one warning: container platforms set BOOKSTORED_PORT and
/// others.
class ConfigReader {
public:
    /// `version` is what --version shows.
    explicit ConfigReader(std::string version = {});

    /// `environment`: NAME=value strings. Throws ConfigError; throws HelpAsked for --help and --version.
    /// With --check-config or --print-config, role and id may be left out: what concerns the whole cluster is
    /// checked.
    Config read(int argc, const char* const* argv, const std::vector<std::string>& environment);
    /// Reads all sources again while the process runs with `running`, which is what read() has returned or an
    /// earlier reread(). Throws ConfigError when they are invalid, or when something has changed that takes
    /// effect only at a start.
    Config reread(const Config& running) const;

private:
    std::string version_;
    std::vector<std::string> arguments_, environment_;
};

/// Every key in force, its value, and where it comes from: default, file:line, environment, command line. In
/// the form of a configuration file; the origins are comments.
void print(const Config& config, std::ostream& out);

/// The keys that `config` sets and saved settings override, such as "checkout.delivery".
std::vector<std::string> overridden_keys(const Config& config);

/// Throws ConfigError unless both secret files are given, as they must be for a process that listens on
/// `address`, which other hosts can reach.
void require_credentials(const Config& config, std::string_view address);

/// One member of a replicated group.
struct Slot {
    net::Endpoint endpoint;   ///< empty: retired
    bool tie_breaker = false; ///< runs on a frontend: votes and stores, serves no reads, leads only briefly
};

/// A replicated group: its configured replicas and, if an even number of them is not retired, the
/// tie-breaker on the first frontend that is not.
struct Group {
    Role role = Role::catalog; ///< catalog or order
    std::vector<Slot> slots;   ///< replicas in id order, then the tie-breaker if there is one

    std::string name() const { return std::string(to_string(role)); }
};

/// What a client needs of a configuration file: the replicas, and the names of the secret files and of the
/// certificates. Nothing else in it is checked, and none of these files is read. Throws ConfigError.
Config read_for_client(const std::filesystem::path& file);

/// The options and arguments of a command line, in order, as both programs take them: --name=value, --name
/// value, --name. Throws boost::program_options::error for an option that `known` does not have. (Boost's own
/// check never ends for an option named "%canonical_option%".)
std::vector<boost::program_options::option>
parse_command_line(const boost::program_options::options_description& known, int argc,
                   const char* const* argv);

} // namespace bookstore::cluster
