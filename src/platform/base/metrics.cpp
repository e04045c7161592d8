#include <bookstore/platform/base/metrics.hpp>

#include <algorithm>
#include <map>

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

namespace bookstore::base {
namespace {

std::map<std::string, std::string> to_map(const Metrics::Labels& labels) {
    return {labels.begin(), labels.end()};
}

} // namespace

Metrics::Metrics() : registry_(std::make_shared<prometheus::Registry>()) {}
Metrics::~Metrics() = default;

// prometheus-cpp returns the existing object for a known name and known labels.

prometheus::Counter& Metrics::counter(const std::string& name, const std::string& help,
                                      const Labels& labels) {
    return prometheus::BuildCounter().Name(name).Help(help).Register(*registry_).Add(to_map(labels));
}

prometheus::Gauge& Metrics::gauge(const std::string& name, const std::string& help, const Labels& labels) {
    return prometheus::BuildGauge().Name(name).Help(help).Register(*registry_).Add(to_map(labels));
}

prometheus::Histogram& Metrics::histogram(const std::string& name, const std::string& help,
                                          const std::vector<double>& bounds, const Labels& labels) {
    return prometheus::BuildHistogram()
        .Name(name)
        .Help(help)
        .Register(*registry_)
        .Add(to_map(labels), bounds);
}

void Metrics::set_hidden(const Labels::value_type& label, bool hidden) {
    std::erase(hidden_, label);
    if (hidden) hidden_.push_back(label);
}

std::string Metrics::expose() const {
    auto families = registry_->Collect();
    for (const auto& hidden : hidden_) {
        const auto is_hidden = [&](const auto& label) {
            return label.name == hidden.first && label.value == hidden.second;
        };
        for (auto& family : families)
            std::erase_if(family.metric,
                          [&](const auto& one) { return std::ranges::any_of(one.label, is_hidden); });
    }
    return prometheus::TextSerializer().Serialize(families);
}

} // namespace bookstore::base
