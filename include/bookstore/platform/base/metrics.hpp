#pragma once
/// \file
/// Counters, gauges and histograms for Prometheus, through prometheus-cpp.
#include <initializer_list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace prometheus {
class Counter;
class Gauge;
class Histogram;
class Registry;
} // namespace prometheus

namespace bookstore::base {

/// The registry of a process. Returned references are valid as long as it lives; the same name and labels
/// return the same object. Any thread.
class Metrics {
public:
    using Labels = std::vector<std::pair<std::string, std::string>>;

    Metrics();
    ~Metrics();
    Metrics(const Metrics&) = delete;
    Metrics& operator=(const Metrics&) = delete;

    prometheus::Counter& counter(const std::string& name, const std::string& help, const Labels& labels = {});
    prometheus::Gauge& gauge(const std::string& name, const std::string& help, const Labels& labels = {});
    /// `bounds`: ascending upper bounds of the buckets; times are in seconds.
    prometheus::Histogram& histogram(const std::string& name, const std::string& help,
                                     const std::vector<double>& bounds, const Labels& labels = {});

    /// Whether expose() leaves out the series with this label. Thread: that of expose().
    void set_hidden(const Labels::value_type& label, bool hidden);

    /// All metrics in Prometheus' text format.
    std::string expose() const;

private:
    std::shared_ptr<prometheus::Registry> registry_;
    Labels hidden_;
};

} // namespace bookstore::base
