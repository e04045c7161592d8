#include "server/process_metrics.hpp"

#include <ctime>
#include <fstream>
#include <set>
#include <utility>
#include <vector>

#include <boost/algorithm/string/join.hpp>
#include <prometheus/text_serializer.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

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
        if (key.key == "webhook.endpoint" || key.key == "mail.user") continue; // may hold a token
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

} // namespace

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
