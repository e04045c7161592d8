#include "bookstored/process_metrics.hpp"

#include <ctime>
#include <fstream>
#include <set>
#include <utility>
#include <vector>

#include <boost/algorithm/string/join.hpp>
#include <prometheus/gauge.h>
#include <prometheus/text_serializer.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/protocol/settings.hpp>
#include <bookstore/raft/storage/corruption.hpp>

#include "raft/replication/disk_monitor.hpp"

namespace bookstore::server {
namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

ClientMetric sample(double value, std::vector<ClientMetric::Label> labels = {}) {
    ClientMetric metric;
    metric.label = std::move(labels);
    metric.counter.value = metric.gauge.value = value; // the type of the family decides
    return metric;
}

MetricFamily gauge(std::string name, std::string help, std::vector<ClientMetric> samples) {
    return {std::move(name), std::move(help), MetricType::Gauge, std::move(samples)};
}

double cpu_seconds() {
    timespec time{};
    ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time);
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) / 1e9;
}

double resident_bytes() {
    std::ifstream file("/proc/self/statm");
    double all = 0, resident = 0;
    file >> all >> resident;
    return resident * static_cast<double>(::sysconf(_SC_PAGESIZE));
}

double files_max() {
    rlimit limit{};
    ::getrlimit(RLIMIT_NOFILE, &limit);
    return static_cast<double>(limit.rlim_cur);
}

/// The size of this folder is the number of open files since Linux 6.2; 0 before. Counting its entries would
/// hold the loop for milliseconds per thousand connections.
double open_files() {
    struct stat status{};
    ::stat("/proc/self/fd", &status);
    return static_cast<double>(status.st_size);
}

/// "file" also stands for defaults: what a file leaves out.
std::string source_of(const cluster::KeyInForce& key) {
    const std::string& from = key.from.front();
    return from == "environment" || from == "command line" ? from : "file";
}

std::vector<ClientMetric> keys_in_force(const cluster::Config& config) {
    std::vector<ClientMetric> samples;
    for (const cluster::KeyInForce& key : config.keys) {
        if (key.key.starts_with("process.") || key.key.ends_with("-file")) continue;
        if (key.key == "webhook.endpoint" || key.key == "mail.user" || key.key == "monitor.ping-url")
            continue; // may hold a token
        samples.push_back(sample(1, {{"key", key.key},
                                     {"value", boost::algorithm::join(key.values, ", ")},
                                     {"source", source_of(key)}}));
    }
    return samples;
}

std::vector<ClientMetric> warnings_of(const cluster::Config& config) {
    std::vector<ClientMetric> samples;
    for (const std::string& warning : std::set(config.warnings.begin(), config.warnings.end()))
        samples.push_back(sample(1, {{"warning", warning}}));
    return samples;
}

void add_certificates(std::vector<MetricFamily>& all, const Certificates& certificates) {
    std::vector<ClientMetric> expiries, refusals;
    const auto add = [&](const net::WatchedTls& tls, const std::string& file) {
        expiries.push_back(sample(base::unix_seconds(tls.current().certificate_expires()), {{"file", file}}));
        if (!tls.refusal().empty())
            refusals.push_back(sample(1, {{"file", file}, {"reason", tls.refusal()}}));
    };
    if (const auto& tls = certificates.for_cluster) {
        add(*tls, "cert-file");
        expiries.push_back(
            sample(base::unix_seconds(tls->current().authority_expires()), {{"file", "trusted-ca-file"}}));
    }
    if (certificates.for_public) add(*certificates.for_public, "public-cert-file");
    all.push_back(gauge("bookstored_certificate_expires_timestamp_seconds",
                        "When the certificates in use, and the authority of the cluster, expire.",
                        std::move(expiries)));
    all.push_back(gauge("bookstored_certificate_refused_info",
                        "1 while the process keeps a certificate because it cannot use the new files.",
                        std::move(refusals)));
}

constexpr base::Duration gauge_interval = base::milliseconds(500);

class ProcessGauges final : public roles::Node {
public:
    ProcessGauges(const roles::NodeContext& context, const roles::Node& own)
        : context_(context),
          own_(own),
          ready_(context.metrics.gauge("bookstored_ready", "1 while this process can serve, as /readyz says",
                                       {{"role", std::string(to_string(context.config.role))}})) {}

    std::vector<http::Route> routes() override { return {}; }
    roles::Readiness readiness() const override { return own_.readiness(); }

    /// The work begins in the loop, when the other nodes have loaded their disks.
    void start() override {
        timer_ = context_.scheduler.after({}, [this] {
            show_kept_damage("catalog");
            show_kept_damage("order");
            show_readiness();
            const cluster::StripeSettings& stripe = context_.config.stripe;
            show_secret(stripe.secret_key, "bookstored_stripe_key_info",
                        roles::is_test_mode(context_.config) ? "test key" : "live key");
            show_secret(stripe.webhook_secret, "bookstored_stripe_webhook_info", "webhook secret");
        });
    }
    boost::asio::awaitable<void> stop(base::TimePoint /*deadline*/) override {
        timer_.reset();
        ready_.Set(0);
        co_return;
    }

private:
    /// Only for random secrets: the hash would help to guess a password.
    void show_secret(const std::string& secret, const char* metric, const std::string& kind) const {
        if (secret.empty()) return;
        const base::Metrics::Labels labels{{"kind", kind + " #" + base::sha256_hex(secret).substr(0, 6)}};
        context_.metrics.gauge(metric, "Always 1. The label has a short hash of the secret.", labels).Set(1);
    }

    void show_readiness() {
        ready_.Set(readiness().ready ? 1 : 0);
        timer_ = context_.scheduler.after(gauge_interval, [this] { show_readiness(); });
    }

    /// A start renames damaged files and keeps them. The time of that change outlasts further restarts.
    void show_kept_damage(const std::string& group) const {
        const std::filesystem::path folder = context_.config.data_dir / group;
        std::error_code ignored;
        if (!std::filesystem::is_directory(folder, ignored)) return;
        prometheus::Gauge& found_at = replication::damage_time_gauge(context_.metrics, group);
        for (const char* file : {"log", "state.db"}) {
            const auto copy = storage::corrupt_copy_of(folder / file);
            struct stat status{};
            if (copy && ::stat(copy->c_str(), &status) == 0)
                found_at.Set(std::max(found_at.Value(), static_cast<double>(status.st_ctim.tv_sec)));
        }
    }

    roles::NodeContext context_;
    const roles::Node& own_;
    prometheus::Gauge& ready_;
    std::unique_ptr<base::Timer> timer_;
};

} // namespace

std::unique_ptr<roles::Node> make_process_gauges(const roles::NodeContext& context, const roles::Node& own) {
    return std::make_unique<ProcessGauges>(context, own);
}

std::string process_metrics(const cluster::Config& config, const Certificates& certificates,
                            bool reload_refused, base::WallTime now) {
    // The first ones have the names that Prometheus gives them in every program.
    std::vector<MetricFamily> all{
        {"process_cpu_seconds_total", "CPU time used.", MetricType::Counter, {sample(cpu_seconds())}},
        gauge("process_resident_memory_bytes", "Memory in use.", {sample(resident_bytes())}),
        gauge("process_max_fds", "Files and connections that may be open.", {sample(files_max())}),
        gauge("bookstored_time_seconds", "The clock of this host.", {sample(base::unix_seconds(now))}),
        gauge("bookstored_config_info",
              "Always 1. The labels are a key of the configuration, its value, and its source; \"file\" "
              "includes defaults.",
              keys_in_force(config)),
        gauge("bookstored_has_administrators", "1 if the configuration names administrators' secrets.",
              {sample(config.credentials.administrators.empty() ? 0 : 1)}),
        gauge("bookstored_config_warning_info", "1 for each setting that is accepted but should be changed.",
              warnings_of(config)),
        gauge("bookstored_config_last_reload_successful",
              "0 if the process has refused its last reload, else 1.", {sample(reload_refused ? 0 : 1)}),
    };
    if (const double open = open_files(); open > 0)
        all.push_back(gauge("process_open_fds", "Files and connections that are open.", {sample(open)}));
    add_certificates(all, certificates);
    std::erase_if(all, [](const MetricFamily& family) { return family.metric.empty(); });
    return prometheus::TextSerializer().Serialize(all);
}

} // namespace bookstore::server
