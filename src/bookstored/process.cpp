#include <bookstore/bookstored/process.hpp>

#include <algorithm>
#include <csignal>
#include <map>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>

#include <absl/debugging/failure_signal_handler.h>
#include <absl/debugging/stacktrace.h>
#include <absl/debugging/symbolize.h>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>

#include <execinfo.h>
#include <fcntl.h>
#include <malloc.h>
#include <sys/resource.h>
#include <unistd.h>

#include <prometheus/gauge.h>

#include <bookstore/bookstored/node.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/metrics.hpp>
#include <bookstore/platform/base/random.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/http/client.hpp>
#include <bookstore/platform/http/client_address.hpp>
#include <bookstore/platform/http/other_sites.hpp>
#include <bookstore/platform/http/problem.hpp>
#include <bookstore/platform/http/router.hpp>
#include <bookstore/platform/http/server.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/platform/net/tls.hpp>
#include <bookstore/platform/rpc/tcp_transport.hpp>
#include <bookstore/protocol/heartbeat.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/protocol/methods.hpp>
#include <bookstore/raft/storage/file.hpp>
#include <bookstore/services/outside/network.hpp>

#include "bookstored/certificates.hpp"
#include "bookstored/currency_watch.hpp"
#include "bookstored/kernel_runs.hpp"
#include "bookstored/process_metrics.hpp"
#include "bookstored/reload_socket.hpp"
#include "bookstored/systemd.hpp"
#include "bookstored/watches.hpp"

namespace bookstore::server {
namespace {

constexpr base::Duration readiness_interval_until_ready = base::milliseconds(50);
constexpr base::Duration readiness_interval = base::seconds(1);

/// Every connection needs a descriptor. The soft limit exists for programs that use select().
void raise_descriptor_limit() {
    rlimit limit{};
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == limit.rlim_max) return;
    limit.rlim_cur = limit.rlim_max;
    if (setrlimit(RLIMIT_NOFILE, &limit) != 0)
        base::log::warning("cannot raise the limit of open files; fewer connections may be served");
}

/// Makes large buffers, such as the rows of a transaction, go back to the kernel when they are freed. By
/// default glibc moves buffers of up to 32 MiB to the heap, where they leave resident holes between books.
void return_large_buffers() {
#ifdef __GLIBC__
    constexpr int mapped_bytes_min = 1 << 20;
    mallopt(M_MMAP_THRESHOLD, mapped_bytes_min);
    mallopt(M_TRIM_THRESHOLD, 2 * mapped_bytes_min); // the default would shrink the heap too often
#endif
}

/// Installs handlers that write the name of a fatal signal, such as the watchdog's SIGABRT, and a stack trace
/// to stderr.
void report_crashes() {
    // Use backtrace(), because Abseil's own unwinder needs frame pointers. Call it once now: its first call
    // loads a library, which is unsafe in a signal handler.
    void* first = nullptr;
    ::backtrace(&first, 1);
    absl::SetStackUnwinder([](void** frames, int* sizes, int depth_max, int, const void*, int* dropped) {
        if (sizes != nullptr) std::fill_n(sizes, depth_max, 0);
        if (dropped != nullptr) *dropped = 0;
        return ::backtrace(frames, depth_max);
    });
    absl::InitializeSymbolizer(program_invocation_name);
    absl::InstallFailureSignalHandler({.call_previous_handler = true}); // a sanitizer may have one
    std::signal(SIGTERM, SIG_DFL);                                      // SIGTERM is not a crash
}

bool has_public_listener(const cluster::Config& config) {
    return config.role == cluster::Role::frontend && !config.public_addresses.empty();
}

/// Descriptors reserved for files and peers: a database that cannot open its file counts as a broken disk.
constexpr rlim_t descriptors_reserved = 96;

/// Readers of the journal get the descriptors that other connections leave, but at least these few.
constexpr rlim_t long_polls_min = 64;

/// A stream needs the same round trips as the first health check, so a peer that is up can be reached.
rpc::Limits peer_limits(const cluster::Config& config) {
    rpc::Limits limits;
    limits.connect_time = std::max(limits.connect_time, config.health.timeout);
    return limits;
}

/// Limits the connections of each server to the available descriptors.
http::Limits within_descriptors(const cluster::Config& config) {
    http::Limits limits = config.http;
    if (config.role != cluster::Role::frontend) limits.long_polls_max = 0;
    rlimit limit{};
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) return limits;
    const rlim_t servers = has_public_listener(config) ? 2 : 1;
    const rlim_t needed = descriptors_reserved + servers * (limits.closing_max + limits.reserve_max);
    const rlim_t available = limit.rlim_cur > needed + servers ? limit.rlim_cur - needed : servers;

    // Only the staff's routes have long polls.
    const rlim_t polled = config.public_office ? servers : 1;
    const rlim_t left = available - std::min<rlim_t>(available, servers * limits.connections_max);
    const rlim_t readers = std::max(left, std::min(long_polls_min, available / 8)) / polled;
    if (readers < limits.long_polls_max) {
        base::log::warning("the limit of open files is low: fewer readers may wait for the journal",
                           {{"files", limit.rlim_cur}, {"readers", readers}});
        limits.long_polls_max = readers;
    }
    const rlim_t room = (available - polled * limits.long_polls_max) / servers;
    if (room >= limits.connections_max) return limits;
    base::log::warning("the limit of open files is low: fewer connections are served",
                       {{"files", limit.rlim_cur}, {"connections", room}});
    limits.connections_max = room;
    return limits;
}

http::OwnSites own_sites(const cluster::Config& config) {
    const auto key = std::ranges::find(config.keys, "http.refuse-other-sites", &cluster::KeyInForce::key);
    const std::string chosen = key == config.keys.end() ? "" : key->values.front();
    http::OwnSites own{.refuses_others = chosen != "no",
                       .refuses_names =
                           chosen.empty() ? config.credentials.administrators.empty() : chosen == "yes"};
    own.origins = config.allowed_origins;
    if (const std::string& url = config.checkout.url; !url.empty())
        own.origins.push_back(base::lower_ascii(url.substr(0, url.find('/', url.find("//") + 2))));
    for (const std::string& origin : own.origins)
        if (const std::size_t slashes = origin.find("//"); slashes != std::string::npos)
            own.names.push_back(origin.substr(slashes + 2, origin.find(':', slashes) - slashes - 2));
    for (const auto& lines : config.replicas)
        for (const net::Endpoint& line : lines)
            own.names.push_back(base::lower_ascii(line.host));
    return own;
}

/// A rehearsal sends no mail, and calls neither Stripe nor webhooks. Its fingerprint differs, too: a process
/// without the mark could get its orders and mail the customers, and the live shop must not hear of it.
bool is_rehearsal(const cluster::Config& config) {
    std::error_code failure;
    const bool is_marked = std::filesystem::exists(config.data_dir / storage::rehearsal_mark, failure);
    if (failure)
        throw std::runtime_error("data directory " + config.data_dir.string() + ": " + failure.message() +
                                 "; name another folder with --data-dir");
    return is_marked;
}

/// False under nohup. Call before SIGHUP gets a handler.
bool belongs_to_terminal() {
    struct sigaction hangup{};
    if (::sigaction(SIGHUP, nullptr, &hangup) != 0 || hangup.sa_handler == SIG_IGN) return false;
    const int terminal = ::open("/dev/tty", O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (terminal >= 0) ::close(terminal);
    return terminal >= 0;
}

/// Without systemd, publishes the start command as a metric, so that findings suggest the right command.
void describe_start(base::Metrics& metrics) {
    const char* command = std::getenv("SHOP_START_COMMAND");
    if (command == nullptr && std::getenv("NOTIFY_SOCKET") != nullptr) return;
    metrics
        .gauge("bookstored_start_info",
               "Without systemd: the command that starts a process whose name follows, if it is known.",
               {{"command", command == nullptr ? "" : command}})
        .Set(1);
}

constexpr std::string_view numbers_begin = ", catalog replicas: ", unsafe_begin = ", unsafe ";

/// The settings that must be the same in all processes: leases, elections and fresh reads depend on them.
/// Processes with another fingerprint ignore each other. The numbers of replicas matter only to earlier
/// releases and to groups without a roster: see Process::tolerates().
std::string config_fingerprint(const cluster::Config& config) {
    const auto ms = [](base::Duration time) {
        return std::to_string(std::chrono::duration_cast<base::milliseconds>(time).count());
    };
    const auto count = [&](cluster::Role role) {
        std::string text =
            std::string(cluster::to_string(role)) + " replicas: " + std::to_string(config.of(role).size());
        for (std::size_t id = 0; id < config.of(role).size(); ++id)
            if (cluster::is_retired(config.of(role)[id])) text += " without " + std::to_string(id);
        return text;
    };
    std::string broken;
    for (const std::string_view key : config.unsafe.broken())
        broken += std::string(unsafe_begin) + std::string(key);
    using cluster::Role;
    return "election-ms: " + ms(config.timings.election) +
           ", drift-margin-ms: " + ms(config.timings.drift_margin) +
           ", lease-ms: " + ms(config.timings.lease) + (is_rehearsal(config) ? ", rehearsal: yes, " : ", ") +
           count(Role::catalog) + ", " + count(Role::order) + ", " + count(Role::frontend) + broken;
}

/// The parts of a fingerprint before and behind the numbers of replicas.
std::pair<std::string_view, std::string_view> without_numbers(std::string_view fingerprint) {
    return {fingerprint.substr(0, fingerprint.find(numbers_begin)),
            fingerprint.substr(std::min(fingerprint.find(unsafe_begin), fingerprint.size()))};
}

/// For a replica of a group without a roster. Only addresses may differ.
void require_same_lines(const cluster::Replicas& file, const cluster::Replicas& at_start) {
    const auto are_same = [](const auto& lines, const auto& others) {
        return std::ranges::equal(lines, others, {}, cluster::is_retired, cluster::is_retired);
    };
    if (!std::ranges::equal(file, at_start, are_same))
        throw cluster::ConfigError("replica lines are added or retired, but this replica's group has not "
                                   "stored its members yet, or its leader has not reached this process. "
                                   "Check firewalls, finish any upgrade, and reload again");
}

http::Response answer_ready(const roles::Readiness& readiness) {
    if (!readiness.ready) return http::problem(503, readiness.reason, "not-ready").with("Retry-After", "1");
    return http::text_response("ready: " + readiness.reason + "\n");
}

std::string addresses_of(const http::Server& server) {
    std::string addresses;
    for (const net::Endpoint& address : server.addresses())
        addresses += (addresses.empty() ? "" : ", ") + to_string(address);
    return addresses;
}

/// A socket on a port of [frontend] public is for the public also without that name: customers must not get
/// the routes of the cluster.
std::vector<Systemd::Socket> sockets_of_systemd(const cluster::Config& config) {
    auto sockets = Systemd::listening_sockets();
    if (!has_public_listener(config)) return sockets;
    for (Systemd::Socket& socket : sockets)
        if (std::ranges::count(config.public_addresses, socket.address.port, &net::Endpoint::port) > 0)
            socket.is_public = true;
    return sockets;
}

/// Unless systemd has opened one.
bool needs_own_listener(const std::vector<Systemd::Socket>& sockets) {
    return std::all_of(sockets.begin(), sockets.end(), [](const auto& socket) { return socket.is_public; });
}

/// Public sockets of systemd replace all addresses of [frontend] public.
bool needs_own_public_listener(const std::vector<Systemd::Socket>& sockets, const cluster::Config& config) {
    return has_public_listener(config) && std::ranges::none_of(sockets, &Systemd::Socket::is_public);
}

/// Sockets of systemd may listen on other addresses than the configuration says.
void require_credentials_for(const std::vector<Systemd::Socket>& sockets, const cluster::Config& config) {
    for (const Systemd::Socket& socket : sockets)
        if (!net::is_loopback(socket.address))
            cluster::require_credentials(config, "the socket " + to_string(socket.address) + " of systemd");
}

std::map<std::string, net::Endpoint> other_processes(const cluster::Config& config) {
    std::map<std::string, net::Endpoint> others;
    for (const auto role : {cluster::Role::catalog, cluster::Role::order, cluster::Role::frontend})
        for (const unsigned id : config.ids(role))
            others[roles::process_name(role, id)] = config.of(role)[id];
    others.erase(config.name());
    return others;
}

void use_up_permit(const cluster::Config& config) {
    std::error_code error;
    std::filesystem::remove(config.permit(), error);
    if (error)
        base::log::warning("cannot remove the permit to open a new shop",
                           {{"path", config.permit().string()}, {"reason", error.message()}});
}

/// The composition root. Members are declared in the order of their dependencies. Thread: main, which runs
/// the loop.
class Process {
public:
    /// Opens the files in `directory`, which outlives the process; serves nothing yet. `sockets`: opened by
    /// systemd.
    Process(cluster::Config config, Reread reread, Certificates certificates,
            const storage::DataDirectory& directory, std::vector<Systemd::Socket> sockets);

    int run();

private:
    roles::NodeContext context();
    bool tolerates(std::string_view fingerprint, rpc::Method method) const;
    std::vector<http::Route> routes();
    std::string own_metrics() const {
        return process_metrics(config_, certificates_, reload_refused_, scheduler_->wall_now());
    }
    void listen();
    void send_notices();
    boost::asio::awaitable<void> name_missing_processes();
    void wait_for_signal();
    void on_stop_signal();
    /// Applies the configuration as it is now: all of it or nothing. Returns why nothing, or an empty text.
    std::string reload();
    void apply(cluster::Config config, Certificates certificates);
    void log_warnings();
    void set_limits();
    void use_tls();
    boost::asio::awaitable<void> stop();
    void end(int status);
    void fatal(const std::string& reason);
    roles::Readiness readiness() const;
    /// Reports changes of readiness to systemd and the log, and opens and closes the public listener, again
    /// and again.
    void watch_readiness();
    void update_public_listener();
    void open_public_listener();

    cluster::Config config_;
    const std::string fingerprint_ = config_fingerprint(config_); ///< of the start
    const std::shared_ptr<roles::Directory> directory_ = std::make_shared<roles::Directory>(config_.replicas);
    const Reread reread_;
    const std::vector<Systemd::Socket> sockets_;
    boost::asio::io_context loop_{1};
    std::unique_ptr<base::Scheduler> scheduler_;
    base::Metrics metrics_;
    base::Random random_;
    Certificates certificates_;
    net::ConnectOptions connect_;
    rpc::TcpTransport transport_;
    http::Client client_;
    http::Client notice_client_{loop_, *scheduler_, {.body_bytes_max = 4'096}, connect_};
    std::unique_ptr<base::Timer> notice_timer_;
    KernelRuns local_runs_{loop_, *scheduler_};
    std::unique_ptr<outside::Network> outside_;       ///< null in a rehearsal
    std::vector<std::unique_ptr<roles::Node>> nodes_; ///< the last is the role's own
    CurrencyWatch currency_{context()};
    const std::shared_ptr<http::OwnSites> own_sites_ = std::make_shared<http::OwnSites>(own_sites(config_));
    http::Router router_, public_router_;
    http::Server server_, public_server_;
    const bool ends_at_hangup_ = config_.is_sample && belongs_to_terminal();
    boost::asio::signal_set signals_;
    ReloadSocket reload_socket_;
    bool reload_refused_ = false; ///< the last one
    Systemd systemd_;
    std::unique_ptr<base::Timer> readiness_timer_;
    roles::Readiness reported_{false, "starting"};
    const base::TimePoint started_ = scheduler_->now();
    bool was_ready_ = false; ///< at any time since the start
    bool public_open_ = false;
    std::optional<base::TimePoint> unready_since_;
    base::LogLimit public_log_limit_{base::seconds(60)};
    bool stopping_ = false;
    int status_ = 0;
};

Process::Process(cluster::Config config, Reread reread, Certificates certificates,
                 const storage::DataDirectory& directory, std::vector<Systemd::Socket> sockets)
    : config_(std::move(config)),
      reread_(std::move(reread)),
      sockets_(std::move(sockets)),
      scheduler_(net::make_loop_scheduler(loop_)),
      random_(base::Random::from_kernel()),
      certificates_(std::move(certificates)),
      transport_(loop_, *scheduler_, metrics_, config_.credentials.cluster, peer_limits(config_),
                 fingerprint_, connect_),
      client_(loop_, *scheduler_, {}, connect_),
      outside_(is_rehearsal(config_) ? nullptr : outside::make_curl_network(*scheduler_)),
      nodes_(make_nodes(context(), with_currency(files_in(directory, *scheduler_), config_),
                        roles::http_probe(client_, config_.credentials.cluster),
                        [this] { return own_metrics(); })),
      router_(routes(), config_.credentials),
      public_router_(http::public_routes(routes(), config_.public_office), config_.credentials),
      server_(loop_, *scheduler_, router_, config_.http, metrics_),
      public_server_(loop_, *scheduler_, public_router_, config_.http, metrics_),
      signals_(loop_, SIGTERM, SIGINT, SIGHUP),
      reload_socket_(loop_, *scheduler_, [this] { return reload(); }),
      systemd_(*scheduler_) {
    set_limits();
    http::trust_client_header(config_.client_header);
    if (config_.public_office) public_router_.limit_wrong_tokens(*scheduler_);
    metrics_.gauge("process_start_time_seconds", "When this process was started.")
        .Set(base::unix_seconds(scheduler_->wall_now()));
    metrics_.gauge("bookstored_rehearsal", "1 in a copy that restore --rehearsal has made.")
        .Set(outside_ ? 0 : 1);
    describe_start(metrics_);
    transport_.tolerate(std::bind_front(&Process::tolerates, this));
    transport_.name_peers(std::bind_front(&roles::Directory::name_of, directory_));
    transport_.attach(server_);
    for (http::Server* server : {&server_, &public_server_}) {
        server->set_cached_responder(nodes_.back()->cached_responder(),
                                     std::bind_front(&http::OwnSites::admits_host, own_sites_));
        if (config_.role == cluster::Role::frontend) server->allow_origins(config_.allowed_origins);
    }
    use_tls();
    log_warnings();
}

void Process::log_warnings() {
    if (!outside_) base::log::warning("this is a rehearsal: no mail, no webhooks, no calls to Stripe");
    for (const std::string& warning : config_.warnings)
        base::log::warning("the configuration should be changed", {{"reason", warning}});
    for (const net::WatchedTls* tls : certificates_.all())
        tls->warn_if_invalid(scheduler_->wall_now());
}

void Process::set_limits() {
    const http::Limits limits = within_descriptors(config_);
    metrics_
        .gauge(
            "bookstored_http_connections_limit",
            "Connections that each listener serves: http.connections, or fewer when few files may be open.")
        .Set(static_cast<double>(limits.connections_max));
    for (http::Server* server : {&server_, &public_server_})
        server->set_limits(limits);
}

/// Other processes show a certificate at the cluster's listener; clients need one only if the configuration
/// says so.
void Process::use_tls() {
    using net::ClientCertificate;
    if (certificates_.for_cluster) {
        connect_.tls = &certificates_.for_cluster->current();
        server_.use_tls(*connect_.tls,
                        config_.client_cert_auth ? ClientCertificate::required : ClientCertificate::optional);
    }
    const auto& shown = certificates_.for_public ? certificates_.for_public : certificates_.for_cluster;
    if (shown && config_.public_tls) public_server_.use_tls(shown->current(), ClientCertificate::none);
}

roles::NodeContext Process::context() {
    roles::NodeContext made{config_,
                            loop_.get_executor(),
                            *scheduler_,
                            random_,
                            metrics_,
                            transport_,
                            [this](const std::string& reason) { fatal(reason); },
                            outside_.get(),
                            directory_};
    made.local_runs = &local_runs_;
    return made;
}

/// An announcement always passes: it tells a new replica, or one that is behind, that there is a roster.
bool Process::tolerates(std::string_view fingerprint, rpc::Method method) const {
    return without_numbers(fingerprint) == without_numbers(fingerprint_) &&
           (method == roles::announcement_method || !directory_->needs_equal_files());
}

std::vector<http::Route> Process::routes() {
    using enum http::Verb;
    constexpr roles::RouteRules internal{.access = http::Access::internal, .in_reserve = true};
    roles::Routes routes(*scheduler_);
    const auto route = routes.of(*this);
    route(get, "/healthz", {.access = http::Access::open, .in_reserve = true},
          [](http::Request&) { return http::text_response("ok\n"); });
    route(get, "/readyz", internal, [this](http::Request&) { return answer_ready(readiness()); });
    route(get, "/metrics", internal, [this](http::Request&) {
        http::Response response = http::text_response(metrics_.expose() + own_metrics());
        response.content_type = "text/plain; version=0.0.4; charset=utf-8";
        return response;
    });
    for (const auto& node : nodes_)
        for (http::Route& timed :
             roles::with_timing(node->routes(), cluster::to_string(config_.role), *scheduler_))
            routes.all.push_back(std::move(timed));
    return http::closed_to_other_sites(std::move(routes.all), own_sites_);
}

int Process::run() {
    wait_for_signal();
    for (const auto& node : nodes_)
        node->start();
    listen();
    if (config_.role != cluster::Role::frontend) send_notices();
    const bool checks_entrance = has_public_listener(config_) && outside_;
    const std::jthread entrance = checks_entrance ? watch_entrance(config_.file, metrics_) : std::jthread();
    systemd_.ready();
    watch_readiness();
    net::spawn(loop_.get_executor(), "missing processes", [this] { return name_missing_processes(); });
    net::spawn(loop_.get_executor(), "currency",
               [this] { return currency_.run([this] { return reported_.ready; }); });
    loop_.run();
    return status_;
}

void Process::listen() {
    for (const Systemd::Socket& socket : sockets_)
        (socket.is_public ? public_server_ : server_).adopt(socket.descriptor);
    if (needs_own_listener(sockets_)) server_.listen(config_.listens_on());
    base::log::info("listening",
                    {{"address", addresses_of(server_)}, {"others_use", to_string(config_.self())}});
    if (std::ranges::none_of(sockets_, &Systemd::Socket::is_public)) return;
    base::log::info("listening for the public",
                    {{"address", addresses_of(public_server_)}, {"from", "systemd"}});
    for (const net::Endpoint& address : config_.public_addresses) {
        if (std::ranges::count(public_server_.addresses(), address.port, &net::Endpoint::port) > 0) continue;
        base::log::warning("ignoring an address of frontend.public: add it to the socket unit",
                           {{"address", to_string(address)}});
        const std::string warning = "frontend.public: the socket unit lacks " + to_string(address);
        metrics_
            .gauge("bookstored_ignored_address_info", "1 for each address that is not served.",
                   {{"warning", warning}})
            .Set(1);
    }
}

/// Tells the first host of a shop every second that the shop exists, so that it opens no second one with an
/// outdated file. See "No second shop" in docs/design/membership.md.
void Process::send_notices() {
    static constexpr base::Duration interval = base::seconds(1);
    notice_timer_ = scheduler_->after(interval, [this] { send_notices(); });
    for (const net::Endpoint& address : directory_->origins(config_.role)) {
        if (address == config_.self() || net::is_loopback(address)) continue;
        // No credential: the address may belong to a stranger by now.
        net::spawn(loop_.get_executor(), "notice", [this, address]() -> boost::asio::awaitable<void> {
            http::ClientRequest request{http::Verb::post, "/v1/notice", {}, ""};
            co_await notice_client_.send(address, std::move(request), scheduler_->now() + interval);
        });
    }
}

/// Until this process is ready. The sample shop goes on until it is whole: a catalog alone is ready, but no
/// shop.
boost::asio::awaitable<void> Process::name_missing_processes() {
    constexpr base::Duration interval = base::seconds(1);
    std::string told;
    for (;;) {
        co_await net::sleep_until(*scheduler_, scheduler_->now() + interval);
        if (stopping_ || (was_ready_ && !config_.is_sample)) co_return;
        std::string missing;
        for (const auto& [name, address] : other_processes(config_)) {
            const auto answer = co_await call_process(transport_, address, roles::method::read_clock,
                                                      roles::no_request, scheduler_->now() + interval);
            if (answer) continue;
            missing += missing.empty() ? "" : ", ";
            missing += config_.is_sample ? "bookstored --role=" + name.substr(0, name.find('-')) : name;
        }
        if (missing.empty()) break;
        if (std::exchange(told, missing) == missing) continue;
        base::log::info(config_.is_sample
                            ? "the sample shop waits for its other roles"
                            : "waiting for other processes; a new shop needs all its replicas once",
                        {{"missing", missing}});
    }
    if (config_.is_sample) base::log::info("all three roles of the sample shop run");
}

void Process::wait_for_signal() {
    signals_.async_wait([this](boost::system::error_code error, int signal) {
        if (error) return;
        // A terminal and its shell may both send SIGHUP, and the second one must not cut the stop short.
        if (signal == SIGHUP && (!ends_at_hangup_ || stopping_))
            reload();
        else
            on_stop_signal();
        wait_for_signal();
    });
}

std::string Process::reload() {
    if (stopping_) return "the process is stopping";
    systemd_.reloading();
    std::string refusal;
    try {
        cluster::Config config = reread_(config_);
        require_credentials_for(sockets_, config);
        // A new replica knows no roster either, but is not ready before it does.
        if (directory_->needs_equal_files() && (was_ready_ || readiness().ready))
            require_same_lines(config.replicas, directory_->first_file());
        Certificates certificates = certificates_.successor(config, scheduler_->wall_now());
        apply(std::move(config), std::move(certificates));
        log_warnings();
        base::log::info("applied the configuration again");
    } catch (const std::exception& e) {
        refusal = e.what();
        base::log::error("cannot apply the configuration: nothing is changed", {{"reason", refusal}});
    }
    reload_refused_ = !refusal.empty();
    systemd_.ready();
    return refusal;
}

void Process::apply(cluster::Config config, Certificates certificates) {
    base::log::set_level(config.log_level);
    config_.keys = std::move(config.keys);
    config_.warnings = std::move(config.warnings);
    config_.log_level = config.log_level;
    config_.drain_time = config.drain_time;

    config_.http = config.http;
    set_limits();

    config_.credentials = std::move(config.credentials);
    *own_sites_ = own_sites(config_);
    router_.set_credentials(config_.credentials);
    public_router_.set_credentials(config_.credentials);
    transport_.set_credential(config_.credentials.cluster);
    transport_.attach(server_);

    certificates_ = std::move(certificates);
    config_.client_cert_auth = config.client_cert_auth;
    use_tls();

    config_.replicas = std::move(config.replicas);
    config_.former_address = std::move(config.former_address);
    directory_->reload(config_.replicas);
}

void Process::on_stop_signal() {
    if (stopping_) {
        base::log::warning("second stop signal: exiting immediately");
        return end(1);
    }
    base::log::info("stopping");
    stopping_ = true;
    systemd_.stopping();
    net::spawn(loop_.get_executor(), "stop", [this] { return stop(); });
}

boost::asio::awaitable<void> Process::stop() {
    const base::TimePoint deadline = scheduler_->now() + config_.drain_time;
    server_.drain();
    public_server_.drain();
    // Store the currency if the first sale came after the last check.
    if (reported_.ready) co_await currency_.look();
    // The role's own node first: its pending requests may need the others.
    for (auto node = nodes_.rbegin(); node != nodes_.rend(); ++node)
        co_await (*node)->stop(deadline);
    co_await server_.drained(deadline);
    co_await public_server_.drained(deadline);
    transport_.close();
    base::log::info("stopped");
    end(0);
}

void Process::end(int status) {
    status_ = status;
    loop_.stop();
}

void Process::fatal(const std::string& reason) {
    base::log::error("fatal error: exiting", {{"reason", reason}});
    end(1);
}

roles::Readiness Process::readiness() const {
    if (stopping_) return {false, "stopping"};
    auto readiness = nodes_.back()->readiness();
    if (const auto why = transport_.config_mismatch(); !readiness.ready && !why.empty())
        readiness.reason += "; " + why;
    if (!outside_) readiness.reason += "; a rehearsal: no mail, no webhooks, no calls to Stripe";
    return readiness;
}

void Process::watch_readiness() {
    roles::Readiness now = readiness();
    if (now.reason != reported_.reason) systemd_.status(now.reason);
    if (now.ready && !reported_.ready) base::log::info("ready", {{"as", now.reason}});
    if (!now.ready && reported_.ready) base::log::warning("not ready", {{"reason", now.reason}});
    if (now.ready && !was_ready_) use_up_permit(config_);
    was_ready_ = was_ready_ || now.ready;
    reported_ = std::move(now);
    for (net::WatchedTls* tls : certificates_.all())
        tls->renew(scheduler_->wall_now());
    if (needs_own_public_listener(sockets_, config_) && !stopping_) update_public_listener();
    readiness_timer_ = scheduler_->after(
        reported_.ready ? readiness_interval : readiness_interval_until_ready, [this] { watch_readiness(); });
}

/// While this frontend cannot show pages, the kernel gives new connections to the others that share the
/// address. When all of them wait for a new leader, connections must not be refused: hence the delay.
/// A frontend that is not ready yet opens late, so that a proxy holds checkouts while order servers start.
void Process::update_public_listener() {
    const bool is_starting = !was_ready_ && scheduler_->now() < started_ + config_.http.request_time;
    if (reported_.ready || (reported_.shows_pages && !is_starting)) {
        unready_since_.reset();
        if (!public_open_) open_public_listener();
        return;
    }
    const base::TimePoint now = scheduler_->now();
    if (!unready_since_) unready_since_ = now;
    if (!public_open_ || now - *unready_since_ < 2 * config_.timings.election) return;
    base::log::warning("not ready: closing the public listener");
    public_server_.drain();
    public_open_ = false;
}

void Process::open_public_listener() {
    try {
        for (const net::Endpoint& address : config_.public_addresses)
            public_server_.listen(address, http::Server::Port::shared);
        public_open_ = true;
        base::log::info("listening for the public", {{"address", addresses_of(public_server_)}});
    } catch (const std::system_error& e) { // another program has taken the port since the start
        public_server_.drain();
        if (public_log_limit_.pass(scheduler_->now()))
            base::log::error("cannot open the public listener, will keep trying", {{"reason", e.what()}});
    }
}

} // namespace

int run(const cluster::Config& configured, Reread reread) {
    cluster::Config config = configured;
    if (is_rehearsal(config)) config.name_prefix = "Rehearsal: ";
    if (config.retired()) config.former_address = former_address(config);
    base::log::start(config.name(), config.log_level);
    if (config.is_sample)
        base::log::info("no configuration is given: this is one of the three processes of a sample shop",
                        {{"shop", "http://" + to_string(config.of(cluster::Role::frontend).front()) + "/"},
                         {"data", config.data_dir.string()}});
    std::signal(SIGPIPE, SIG_IGN);
    report_crashes();
    raise_descriptor_limit();
    return_large_buffers();
    for (const std::string_view key : config.unsafe.broken())
        base::log::warning("UNSAFE: guarantees are switched off, for measurements only", {{"unsafe", key}});
    Certificates certificates(config);
    const storage::DataDirectory directory(config.data_dir);
    if (directory.was_left_uncleanly())
        base::log::warning("the last run did not stop cleanly: it was killed, crashed or lost power");
    if (std::filesystem::exists(config.permit())) config.needs_permit = false;
    check_start(config, directory);
    recover_currency(config);
    require_stored_currency(config);
    const auto sockets = sockets_of_systemd(config);
    require_credentials_for(sockets, config);
    if (needs_own_listener(sockets)) http::check_address(config.listens_on(), false);
    if (needs_own_public_listener(sockets, config))
        for (const net::Endpoint& address : config.public_addresses)
            http::check_address(address, true);
    base::log::info(
        "started",
        {{"release", config.program_version}, {"pid", ::getpid()}, {"data", config.data_dir.string()}});
    Process process(config, std::move(reread), std::move(certificates), directory, sockets);
    return process.run();
}

void check_ready(const cluster::Config& config) {
    if (config.retired()) throw std::runtime_error(config.name() + " is retired");
    boost::asio::io_context loop{1};
    const auto scheduler = net::make_loop_scheduler(loop);
    std::optional<net::Tls> tls;
    if (config.tls != net::TlsFiles{}) tls.emplace(config.tls);
    const net::ConnectOptions connect{tls ? &*tls : nullptr};
    http::Client client(loop, *scheduler, {}, connect);
    base::result<http::Response> answer = base::Errc::timed_out;
    const auto ask = [&]() -> boost::asio::awaitable<void> {
        http::ClientRequest request;
        request.target = "/readyz";
        answer = co_await client.send(config.self(), std::move(request), scheduler->now() + base::seconds(2));
        loop.stop();
    };
    net::spawn(loop.get_executor(), "check-ready", ask);
    loop.run();
    if (!answer) throw std::runtime_error(to_string(config.self()) + ": " + answer.error().message());
    if (answer->status != 200) throw std::runtime_error(answer->body);
}

} // namespace bookstore::server
