#include "cluster/config_keys.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <map>
#include <sstream>
#include <stdexcept>
#include <utility>

#include <boost/algorithm/string/case_conv.hpp>

#include <bookstore/platform/base/feature_level.hpp>
#include <bookstore/platform/base/text.hpp>

#include "cluster/checkout_keys.hpp"

namespace bookstore::cluster {
namespace {

using std::uint64_t;
using std::chrono::hours;

constexpr base::Duration ms(uint64_t count) {
    return base::milliseconds(static_cast<std::int64_t>(count));
}
constexpr uint64_t minute_ms = 60'000, hour_ms = 3'600'000;
constexpr uint64_t mebibyte = 1u << 20;

void set_role(Config& config, const std::string& text) {
    for (const Role role : {Role::catalog, Role::order, Role::frontend}) {
        if (text == to_string(role)) {
            config.role = role;
            return;
        }
    }
    throw std::invalid_argument(text);
}

void set_first_start(Config& config, const std::string& text) {
    if (text != "0" && text != "1") throw std::invalid_argument(text);
    config.first_start = text == "1";
}

void set_data_dir(Config& config, const std::string& text) {
    if (text.empty()) throw std::invalid_argument(text);
    config.data_dir = text;
}

/// ADDRESS or ADDRESS:PORT; without a port the endpoint's is 0.
void set_listen(Config& config, const std::string& text) {
    auto where = net::parse_endpoint(text);
    if (where && where->port == 0) throw std::invalid_argument(text);
    if (!where) {
        where = net::parse_endpoint(text, 1);
        if (!where) throw std::invalid_argument(text);
        where->port = 0;
    }
    if (!net::is_numeric(*where) && !net::is_loopback(*where)) throw std::invalid_argument(text);
    config.listen = *where;
}

/// Stores only the name. The files are read when all sources have been applied.
template <std::filesystem::path Config::* file>
void set_file(Config& config, const std::string& text) {
    config.*file = text;
}

void set_log_level(Config& config, const std::string& text) {
    config.log_level = base::log::parse_level(text);
}

template <Role role>
void set_replicas(Config& config, const std::vector<std::string>& values) {
    std::vector<net::Endpoint> endpoints;
    for (const std::string& value : values) {
        if (value == "retired") {
            endpoints.emplace_back();
            continue;
        }
        const auto endpoint = net::parse_endpoint(value);
        if (!endpoint || endpoint->port == 0) throw std::invalid_argument(value);
        endpoints.push_back(*endpoint);
    }
    config.replicas[static_cast<std::size_t>(role)] = std::move(endpoints);
}

void set_public(Config& config, const std::vector<std::string>& values) {
    config.public_addresses.clear();
    if (values == std::vector<std::string>{""}) return;
    for (const std::string& value : values) {
        const auto where = net::parse_endpoint(value);
        const bool is_local = where && (net::is_numeric(*where) || net::is_loopback(*where));
        if (!is_local || where->port == 0) throw std::invalid_argument(value);
        config.public_addresses.push_back(*where);
    }
}

/// As browsers write it into Origin: lower case, and without the port that the scheme has anyway.
std::string parse_origin(std::string text) {
    text = base::lower_ascii(text);
    const std::size_t scheme_end = text.find("://");
    const auto is_wrong = [](char c) {
        return c <= ' ' || c >= '\x7f' || std::string_view("/?#@*").find(c) != std::string_view::npos;
    };
    if (scheme_end == 0 || scheme_end == std::string::npos || scheme_end + 3 == text.size() ||
        std::any_of(text.begin() + static_cast<std::ptrdiff_t>(scheme_end) + 3, text.end(), is_wrong))
        throw std::invalid_argument(text);
    for (const auto& [scheme, port] : {std::pair{"http://", ":80"}, std::pair{"https://", ":443"}})
        if (text.starts_with(scheme) && text.ends_with(port))
            text.resize(text.size() - std::string_view(port).size());
    return text;
}

void set_allowed_origins(Config& config, const std::vector<std::string>& values) {
    constexpr std::size_t origins_max = 100; // each request with an Origin is compared with all of them
    config.allowed_origins.clear();
    if (values == std::vector<std::string>{""}) return;
    if (values.size() > origins_max) throw std::invalid_argument(values.back());
    for (const std::string& value : values)
        config.allowed_origins.push_back(value == "*" ? value : parse_origin(value));
    if (std::count(values.begin(), values.end(), "*") > 0) config.allowed_origins = {"*"};
}

void set_cover_origins(Config& config, const std::vector<std::string>& values) {
    constexpr std::size_t origins_max = 20; // proxies limit the size of headers
    config.cover_origins.clear();
    if (values == std::vector<std::string>{""}) return;
    if (values.size() > origins_max) throw std::invalid_argument(values.back());
    for (const std::string& value : values) {
        const std::string origin = parse_origin(value);
        if (!shop::is_cover_origin(origin)) throw std::invalid_argument(value);
        config.cover_origins.push_back(origin);
    }
}

bool is_yes(const std::string& text) {
    if (text != "yes" && text != "no") throw std::invalid_argument(text);
    return text == "yes";
}

template <bool Config::* member>
void set_flag(Config& config, const std::string& text) {
    config.*member = is_yes(text);
}

template <std::filesystem::path net::TlsFiles::* file>
void set_tls_file(Config& config, const std::string& text) {
    config.tls.*file = text;
}

/// Codes that ISO 4217 does not have get a warning (config.cpp).
void set_currency(Config& config, const std::string& text) {
    const std::string code = boost::to_upper_copy(text, std::locale::classic());
    const auto is_capital = [](char c) { return c >= 'A' && c <= 'Z'; };
    if (code.size() != 3 || !std::ranges::all_of(code, is_capital)) throw std::invalid_argument(text);
    config.currency = code;
}

/// Other wrong tags get a warning (checkout_keys.cpp), and English texts.
void set_locale(Config& config, const std::string& text) {
    constexpr std::size_t bytes_max = 35;
    const auto is_allowed = [](unsigned char c) { return c < 0x80 && (std::isalnum(c) != 0 || c == '-'); };
    if (text.size() < 2 || text.size() > bytes_max || !std::ranges::all_of(text, is_allowed))
        throw std::invalid_argument(text);
    config.settings.locale = text;
}

void set_feature_level_max(Config& config, uint64_t level) {
    if (level < base::feature_floor)
        throw ConfigError("this release needs at least " + std::to_string(base::feature_floor) +
                          "; remove the key");
    config.feature_level_max = level;
}

/// Long, so that it is not set by accident.
constexpr std::string_view unsafe_allowed = "for-measurement-only";

template <bool Unsafe::* member>
void set_unsafe(Config& config, const std::string& text) {
    if (text != unsafe_allowed) throw std::invalid_argument(text);
    config.unsafe.*member = true;
}

constexpr std::string_view endpoints_allowed =
    "HOST:PORT, e.g. 127.0.0.1:3211, [::1]:3211 or books.example:3211; or retired";

// clang-format off
const std::array keys{
    Key{"process", "role", "ROLE", "", "", {}, "catalog, order or frontend",
        "The role of this process: catalog, order or frontend.", &set_role},
    Key{"process", "id", "N", "", "", {0, 1'000}, "",
        "The number of this process within its role: from 0, in the order of the replica lines. "
        "A role with one replica needs none.",
        [](Config& c, uint64_t v) { c.id = static_cast<unsigned>(v); }},
    Key{"process", "data-dir", "DIR", "", "", {}, "the name of a directory",
        "Directory for all data. Without it: /var/lib/bookstored/ROLE-N; for the sample shop, "
        "bookstored/ROLE-N in $XDG_STATE_HOME or ~/.local/state.", &set_data_dir},
    Key{"process", "first-start", "0|1", "", "", {}, "0 or 1",
        "1: the data directory must be empty and is given the first catalogue. 0: an empty one means that this "
        "replica lost its disk and gets its data from the others. Without it: a directory with data is resumed, "
        "a brand-new cluster starts.", &set_first_start},
    Key{"process", "catalog-file", "FILE", "", "", {}, "the name of a CSV, xlsx, JSON or ONIX file of books",
        "The first catalogue of a new shop. Without it: the seven books of the original.", &set_file<&Config::catalog_file>},
    Key{"process", "listen", "ADDRESS[:PORT]", "", "", {},
        "a local IP address, with or without a port, e.g. 0.0.0.0, 10.0.0.5:3211 or [::]:3211",
        "The address to listen on, when it differs from the replica line, e.g. behind NAT. Without a "
        "port: that of the replica line.", &set_listen},
    Key{"process", "log-level", "LEVEL", "info", "", {}, "trace, debug, info, warning, error or off",
        "The least important messages that are still logged: trace, debug, info, warning, error or off. "
        "debug shows each request at each tier.", &set_log_level},
    Key{"process", "drain-ms", "MS", "8000", "ms", {0, 10 * minute_ms}, "",
        "How long requests may take to end after SIGTERM. Keep it below the service manager's time-out.",
        [](Config& c, uint64_t v) { c.drain_time = ms(v); }},

    Key{"catalog", "replica", "HOST:PORT", "", "", {}, endpoints_allowed,
        "The address that others use for a catalog replica, or retired; one line each, in id order.", &set_replicas<Role::catalog>},
    Key{"order", "replica", "HOST:PORT", "", "", {}, endpoints_allowed,
        "The address that others use for an order replica, or retired; one line each, in id order.", &set_replicas<Role::order>},
    Key{"frontend", "replica", "HOST:PORT", "", "", {}, endpoints_allowed,
        "The address that others use for a frontend, or retired; one line each, in id order. The first that is not retired "
        "holds the tie-breaking vote of a group with an even number of replicas.", &set_replicas<Role::frontend>},
    Key{"frontend", "public", "ADDRESS:PORT", "", "", {}, "a local IP address and a port, e.g. 0.0.0.0:8080 or [::]:8080",
        "An additional listener for customers, with the public routes only. Frontends on one host may share it. It is "
        "closed while the frontend cannot serve.", &set_public},
    Key{"frontend", "public-tls", "yes|no", "yes", "", {}, "yes or no",
        "Whether the public listener uses TLS, if [tls] is configured. no: behind a proxy that does.",
        &set_flag<&Config::public_tls>},
    Key{"frontend", "public-cert-file", "FILE", "", "", {}, "the name of a PEM file",
        "The certificate that the public listener shows to customers, of any authority. Without it: that of [tls].",
        &set_file<&Config::public_cert_file>},
    Key{"frontend", "public-key-file", "FILE", "", "", {}, "the name of a PEM file",
        "The private key of that certificate, without a passphrase.", &set_file<&Config::public_key_file>},
    Key{"frontend", "public-office", "yes|no", "no", "", {}, "yes or no",
        "Whether the public listener also serves the back office and the staff's routes, with a limit on wrong tokens. "
        "It needs cluster.admin-secret-file.", &set_flag<&Config::public_office>},
    Key{"frontend", "client-header", "NAME", "", "", {}, "the name of a header that ends in an IP address, e.g. X-Forwarded-For",
        "The header in which a proxy names the client, for the limits on checkouts and wrong tokens. Without it: none is "
        "trusted.", &set_client_header},
    Key{"frontend", "allowed-origins", "ORIGINS", "", "", {},
        "* or at most 100 origins as browsers send them, SCHEME://HOST[:PORT] without a path, e.g. https://shop.example",
        "Web pages of these origins may read and buy from their scripts (CORS); *: all web pages. Without it: none.",
        &set_allowed_origins},
    Key{"frontend", "cover-origins", "ORIGINS", "", "", {},
        "at most 20 origins, http://HOST[:PORT] or https://HOST[:PORT] without a path, e.g. https://covers.example",
        "The web pages show covers from these origins. Without it: only uploaded ones.", &set_cover_origins},
    Key{"frontend", "upload-mb", "MB", "16", "MiB", {1, 1'024}, "",
        "Largest file of books that the staff may upload (POST /v1/book-files); beyond it 413.",
        [](Config& c, uint64_t v) { c.upload_bytes_max = v * mebibyte; }},
    Key{"frontend", "images-mb", "MB", "512", "MiB", {1, 16'384}, "",
        "Room for all uploaded images, on each order server and in each backup; beyond it POST /v1/images gets 409.",
        [](Config& c, uint64_t v) { c.images_bytes_max = v * mebibyte; }},
    Key{"frontend", "get-buy", "yes|no", "yes", "", {}, "yes or no",
        "Whether GET /buy buys, as the original's clients expect. no: only POST /buy does, and GET gets 405.",
        &set_flag<&Config::get_buy>},
    Key{"frontend", "journal-readers", "N", "4096", "", {1, 1'000'000}, "",
        "How many requests may wait for the journal (GET /v1/journal?wait=), besides http.connections. Further ones get 503.",
        [](Config& c, uint64_t v) { c.http.long_polls_max = v; }},

    Key{"cluster", "secret-file", "FILE", "", "", {}, "the name of a file that holds one token",
        "The token that the processes of the cluster send each other. Required as soon as other hosts can reach one of "
        "their addresses.", &set_file<&Config::secret_file>},
    Key{"cluster", "admin-secret-file", "FILE", "", "", {}, "the name of a file of lines NAME: TOKEN",
        "The administrators, who may change books and stock and read every order. Required like secret-file; "
        "without it anybody may.", &set_file<&Config::admin_secret_file>},
    Key{"cluster", "new-shop-needs-permit", "yes|no", "no", "", {}, "yes or no",
        "yes: empty replicas open a new shop only if the data directories of catalog-0 and order-0 contain the empty "
        "folder new-shop, which they then remove.", &set_flag<&Config::needs_permit>},

    Key{"tls", "cert-file", "FILE", "", "", {}, "the name of a PEM file",
        "The certificate of this host, for its servers and as a client of the others. With the three files, everything "
        "between processes and clients uses TLS.", &set_tls_file<&net::TlsFiles::certificate>},
    Key{"tls", "key-file", "FILE", "", "", {}, "the name of a PEM file",
        "The private key of the certificate, without a passphrase.", &set_tls_file<&net::TlsFiles::key>},
    Key{"tls", "trusted-ca-file", "FILE", "", "", {}, "the name of a PEM file",
        "The authority that has signed the certificates of all processes. Processes accept no others.",
        &set_tls_file<&net::TlsFiles::authority>},
    Key{"tls", "client-cert-auth", "yes|no", "no", "", {}, "yes or no",
        "Whether clients, too, need a certificate of this authority, except at the public listener.",
        &set_flag<&Config::client_cert_auth>},

    Key{"consensus", "election-ms", "MS", "300", "ms", {10, minute_ms}, "",
        "Shortest time without heartbeats after which a follower starts an election; the longest is twice that. A "
        "failover after a pause or a lost host takes about 1.7 times as long. A killed leader is replaced at once.",
        [](Config& c, uint64_t v) { c.timings.election = ms(v); }},
    Key{"consensus", "feature-level-max", "N", "1000", "", {1, 1'000}, "",
        "The highest feature level (version of stored data and messages) that this process supports. Before an upgrade "
        "that you may want to undo, set it to the level in use.",
        &set_feature_level_max},
    Key{"consensus", "heartbeat-ms", "MS", "50", "ms", {1, minute_ms}, "",
        "Interval between heartbeats of a leader. Less than half of election-ms.",
        [](Config& c, uint64_t v) { c.timings.peer_heartbeat = ms(v); }},
    Key{"consensus", "drift-margin-ms", "MS", "30", "ms", {1, minute_ms}, "",
        "How far the clocks of two hosts may drift apart within a lease or an election. Less than election-ms.",
        [](Config& c, uint64_t v) { c.timings.drift_margin = ms(v); }},

    Key{"cache", "lease-ms", "MS", "1000", "ms", {10, minute_ms}, "",
        "How long a frontend may answer from its cache without hearing from the catalog leader. A frontend that "
        "is paused, cut off or lost with its host delays writes once, by about as long.",
        [](Config& c, uint64_t v) { c.timings.lease = ms(v); }},
    Key{"cache", "lease-renewal-ms", "MS", "250", "ms", {1, minute_ms}, "",
        "How often a frontend renews its lease. Less than lease-ms.",
        [](Config& c, uint64_t v) { c.timings.lease_renewal = ms(v); }},
    Key{"cache", "size-mb", "MB", "64", "MiB", {1, 1'048'576}, "",
        "Memory for cached answers; those without a hit go first.",
        [](Config& c, uint64_t v) { c.cache_bytes_max = v * mebibyte; }},
    Key{"cache", "entries", "N", "100000", "", {1, 1'000'000'000}, "",
        "How many answers are cached at most.",
        [](Config& c, uint64_t v) { c.cache_entries_max = v; }},

    Key{"health", "interval-ms", "MS", "1000", "ms", {10, hour_ms}, "",
        "Interval between health checks of a replica.",
        [](Config& c, uint64_t v) { c.health.interval = ms(v); }},
    Key{"health", "timeout-ms", "MS", "500", "ms", {1, hour_ms}, "",
        "How long the replica may take to answer. At most interval-ms.",
        [](Config& c, uint64_t v) { c.health.timeout = ms(v); }},
    Key{"health", "rise", "N", "1", "", {1, 100}, "",
        "Good answers in a row until a replica counts as up.",
        [](Config& c, uint64_t v) { c.health.rise = static_cast<unsigned>(v); }},
    Key{"health", "fall", "N", "2", "", {1, 100}, "",
        "Missing answers in a row until it counts as down. A refused connection is enough at once.",
        [](Config& c, uint64_t v) { c.health.fall = static_cast<unsigned>(v); }},

    Key{"http", "header-bytes", "BYTES", "32768", "bytes", {256, mebibyte}, "",
        "Largest header of a request; beyond it 431.",
        [](Config& c, uint64_t v) { c.http.header_bytes_max = v; }},
    Key{"http", "body-bytes", "BYTES", "65536", "bytes", {256, 64 * mebibyte}, "",
        "Largest body of a request; beyond it 413.",
        [](Config& c, uint64_t v) { c.http.body_bytes_max = v; }},
    Key{"http", "connections", "N", "1024", "", {1, 1'000'000}, "",
        "Connections at a time; further ones get 503 and are closed, except other replicas and health checks.",
        [](Config& c, uint64_t v) { c.http.connections_max = v; }},
    Key{"http", "pipelined", "N", "64", "", {1, 10'000}, "",
        "Requests answered in a row on one connection before others get their turn.",
        [](Config& c, uint64_t v) { c.http.pipelined_max = v; }},
    Key{"http", "header-ms", "MS", "10000", "ms", {10, hour_ms}, "",
        "From the first byte of a request to the end of its header; beyond it 408.",
        [](Config& c, uint64_t v) { c.http.header_time = ms(v); }},
    Key{"http", "body-ms", "MS", "30000", "ms", {10, hour_ms}, "",
        "From the end of the header to the end of the body; beyond it 408.",
        [](Config& c, uint64_t v) { c.http.body_time = ms(v); }},
    Key{"http", "idle-ms", "MS", "620000", "ms", {10, hour_ms}, "",
        "How long a connection may be idle between requests before it is closed. Longer than a proxy in front keeps "
        "its connections, or some of its requests fail with 502.",
        [](Config& c, uint64_t v) { c.http.idle_time = ms(v); }},
    Key{"http", "request-ms", "MS", "3000", "ms", {10, hour_ms}, "",
        "How long answering a request may take; beyond it 503. More than twice consensus.election-ms and more than "
        "cache.lease-ms, so that neither a lost leader nor a lost frontend fails a sale. While a replica is distant, "
        "checkouts and most other calls below /v1 get up to twice this time.",
        [](Config& c, uint64_t v) { c.http.request_time = ms(v); }},
    Key{"http", "write-ms", "MS", "30000", "ms", {10, hour_ms}, "",
        "How long a client may take to read an answer before its connection is closed.",
        [](Config& c, uint64_t v) { c.http.write_time = ms(v); }},
    Key{"http", "refuse-other-sites", "yes|no", "", "", {}, "yes or no",
        "yes: pages of other origins than checkout.url and frontend.allowed-origins can change nothing, and requests must "
        "use one of their host names, an IP address or a name without a dot. The default is yes, but a shop with administrators then accepts every name.",
        [](Config&, const std::string& text) { static_cast<void>(is_yes(text)); }}, // read from Config::keys

    Key{"storage", "log-keep-mb", "MB", "64", "MiB", {1, 1'048'576}, "",
        "Log kept for replicas that were away; one that missed more gets a whole copy instead.",
        [](Config& c, uint64_t v) { c.storage.log_keep_bytes = v * mebibyte; }},
    Key{"storage", "checkpoint-mb", "MB", "16", "MiB", {1, 1'048'576}, "",
        "Log written between two checkpoints of the state.",
        [](Config& c, uint64_t v) { c.storage.checkpoint_bytes = v * mebibyte; }},
    Key{"storage", "reserve-mb", "MB", "64", "MiB", {0, 1'048'576}, "",
        "With less room on the disk than this, or than a twentieth of it, writes are refused; reads continue.",
        [](Config& c, uint64_t v) { c.storage.reserve_bytes = v * mebibyte; }},
    Key{"storage", "scrub-kb-s", "KB", "1024", "KiB a second", {0, 1'048'576}, "",
        "Rate at which log and state are each read back and verified; 0: never.",
        [](Config& c, uint64_t v) { c.storage.scrub_bytes_per_second = v * 1'024; }},
    Key{"storage", "scrub-every-s", "S", "86400", "s", {1, 31'536'000}, "",
        "Interval between the starts of two complete verifications.",
        [](Config& c, uint64_t v) { c.storage.scrub_every = base::seconds(static_cast<std::int64_t>(v)); }},

    Key{"shop", "sale-retention-hours", "HOURS", "24", "hours", {1, 8'760}, "",
        "How long the Idempotency-Key of a purchase or change is remembered, so that the same request is not executed twice.",
        [](Config& c, uint64_t v) { c.sale_retention = hours(static_cast<int>(v)); }},
    // More would overflow a shop::KeyQueue.
    Key{"shop", "remembered-mb", "MB", "1024", "MiB", {16, 131'072}, "",
        "Memory of each catalog server for remembered keys, 40 bytes for each purchase. When it is full, purchases get 503. "
        "A catalog server may use half as much again for open orders, and an order server for the keys of checkouts.",
        [](Config& c, uint64_t v) { c.remembered_bytes_max = v * mebibyte; }},

    Key{"shop", "name", "NAME", "Bookshop", "", {}, "a name of at most 200 bytes",
        "The name of the shop on its web page.", &set_shop_name},
    Key{"shop", "currency", "CODE", "USD", "", {}, "a code of ISO 4217, three letters, e.g. EUR",
        "The currency of all prices. Costs are in its smallest unit. It cannot change after the first sale.", &set_currency},
    Key{"shop", "locale", "TAG", "en-US", "", {}, "a language tag of BCP 47, e.g. en-GB, de-DE or fr",
        "The language of the shop's web page, and how it writes prices and dates.", &set_locale},
    Key{"shop", "time-zone", "ZONE", "UTC", "", {}, "UTC or a name of the tz database, e.g. Europe/Berlin or America/New_York",
        "The time zone of the days in reports, and of dates in mails and receipts.", &set_time_zone},
    Key{"shop", "start-empty", "yes|no", "no", "", {}, "yes or no",
        "Whether a new shop without a catalog-file opens without books. no: with the seven books of the original.",
        &set_flag<&Config::empty_catalog>},

    Key{"unsafe", "no-cache", "WORDS", "", "", {}, unsafe_allowed,
        "Unsafe. Given as \"for-measurement-only\", frontends cache nothing.", &set_unsafe<&Unsafe::no_cache>},
    Key{"unsafe", "no-invalidation", "WORDS", "", "", {}, unsafe_allowed,
        "Unsafe. Given as \"for-measurement-only\", writes invalidate nothing: reads are stale.",
        &set_unsafe<&Unsafe::no_invalidation>},
};
// clang-format on

} // namespace

std::vector<std::string_view> Unsafe::broken() const {
    std::vector<std::string_view> set;
    if (no_cache) set.push_back("no-cache");
    if (no_invalidation) set.push_back("no-invalidation");
    return set;
}

std::string Key::option() const {
    return section == "process" ? std::string(name) : in_file();
}

std::string Key::in_file() const {
    return std::string(section) + "." + std::string(name);
}

std::string Key::variable() const {
    return variable_of(option());
}

std::string variable_of(const std::string& option) {
    std::string text = "BOOKSTORED_" + option;
    std::transform(text.begin(), text.end(), text.begin(), [](unsigned char c) {
        return c == '.' || c == '-' ? '_' : static_cast<char>(std::toupper(c));
    });
    return text;
}

/// http.request-ms is part of the rules by which the catalog forgets refused purchases.
bool Key::is_reloadable() const {
    if (section == "http") return name != "request-ms";
    return section == "cluster" || section == "tls" || name == "replica" || name == "log-level" ||
           name == "drain-ms" || name == "public-cert-file" || name == "public-key-file";
}

std::string Key::what_is_allowed() const {
    if (!std::holds_alternative<SetNumber>(set)) return std::string(allowed);
    std::string text =
        "a whole number from " + std::to_string(range.least) + " to " + std::to_string(range.most);
    if (!unit.empty()) text += " (" + std::string(unit) + ")";
    return text;
}

std::span<const Key> all_keys() {
    static const std::vector<Key> all = [] {
        std::vector<Key> joined(keys.begin(), keys.end());
        joined.insert(std::ranges::find(joined, "unsafe", &Key::section), checkout_keys().begin(),
                      checkout_keys().end());
        return joined;
    }();
    return all;
}

void store(const Key& key, const std::vector<std::string>& values, Config& config) {
    if (const auto* list = std::get_if<SetList>(&key.set)) return (*list)(config, values);
    if (const auto* text = std::get_if<SetText>(&key.set)) return (*text)(config, values.back());
    const auto number = base::parse_unsigned(values.back());
    if (!number || *number < key.range.least || *number > key.range.most)
        throw std::invalid_argument(values.back());
    std::get<SetNumber>(key.set)(config, *number);
}

namespace {

constexpr std::size_t width = 80, text_column = 32;

/// "  --option   text", with the text in a column of its own.
void append_entry(std::string& out, const std::string& option, std::string_view text) {
    std::string line = "  --" + option;
    if (line.size() >= text_column) out += std::exchange(line, "") + '\n';
    line.resize(text_column, ' ');
    std::istringstream words{std::string(text)};
    for (std::string word; words >> word;) {
        if (line.size() > text_column) {
            if (line.size() + 1 + word.size() <= width) {
                line += ' ';
            } else {
                out += line + '\n';
                line.assign(text_column, ' ');
            }
        }
        line += word;
    }
    out += line + '\n';
}

std::string with_default(const Key& key) {
    std::string text(key.help);
    if (!key.fallback.empty()) {
        text += " Default: " + std::string(key.fallback);
        if (!key.unit.empty()) text += " " + std::string(key.unit);
        text += ".";
    }
    return text;
}

std::string_view title_of(std::string_view section) {
    static const std::map<std::string_view, std::string_view> titles{
        {"process", "This process"},
        {"catalog", "The processes of the cluster; the same on every host"},
        {"cluster", "Credentials"},
        {"tls", "TLS"},
        {"consensus", "Agreement among the replicas of a group"},
        {"cache", "A frontend's cache"},
        {"health", "A frontend's view of the replicas"},
        {"http", "Limits for clients"},
        {"storage", "Disk"},
        {"shop", "The shop"},
        {"checkout", "The checkout"},
        {"stripe", "Payment through Stripe"},
        {"mail", "Mail to customers and the staff"},
        {"webhook", "Webhooks"},
        {"book-data", "Look-ups of books"},
        {"monitor", "An outside monitor"},
        {"unsafe", "For measurements only"},
    };
    const auto found = titles.find(section);
    return found == titles.end() ? std::string_view{} : found->second;
}

} // namespace

std::string help_text() {
    std::string out = "Usage: bookstored --role=ROLE [--id=N] [--config=FILE] [OPTION]...\n"
                      "The replicated stock and order service of a bookshop.\n\n"
                      "Without a file, --role=catalog, --role=order and --role=frontend are a sample\n"
                      "shop on http://127.0.0.1:3213/. Start all three, in any order.\n\n"
                      "Every option but the first eight may also stand in the configuration file and\n"
                      "in the environment: --http.idle-ms=5000 is\n\n"
                      "    [http]\n"
                      "    idle-ms = 5000                  in the file, and\n"
                      "    BOOKSTORED_HTTP_IDLE_MS=5000    in the environment.\n\n"
                      "Options without a dot stand in section [process] of the file. The command line\n"
                      "wins over the environment, and the environment over the file.\n\n";
    append_entry(out, "config=FILE", "The configuration, the same on every host. Also BOOKSTORED_CONFIG.");
    append_entry(out, "instance=ROLE-N", "Short for --role=ROLE --id=N, as in catalog-0.");
    append_entry(out, "check-config", "Checks the configuration and ends.");
    append_entry(out, "check-ready", "Asks the running process whether it can serve, and ends: 0 if it can.");
    append_entry(out, "print-config", "Shows what is in force and where each value comes from, and ends.");
    append_entry(out, "reload=PID",
                 "Makes that running process reload, and ends: 0 if it has applied the configuration.");
    append_entry(out, "help", "Shows this and ends.");
    append_entry(out, "version", "Shows the version and ends.");
    for (const Key& key : all_keys()) {
        if (&key == all_keys().data() || (&key - 1)->section != key.section) {
            const std::string_view title = title_of(key.section);
            if (!title.empty()) out += "\n" + std::string(title) + "\n";
        }
        append_entry(out, key.option() + "=" + std::string(key.placeholder), with_default(key));
    }
    out += "\nExit status: 0 after SIGTERM or SIGINT, 2 for bad usage or configuration, 1\n"
           "for any other failure to start. See also bookstored.conf(5), bookstorectl(1).\n";
    return out;
}

} // namespace bookstore::cluster
