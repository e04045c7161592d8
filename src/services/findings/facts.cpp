#include <algorithm>
#include <charconv>
#include <cmath>

#include <bookstore/platform/base/text.hpp>
#include <bookstore/protocol/heartbeat.hpp>

#include "services/findings/rules.hpp"

namespace bookstore::findings {
namespace {

/// The value of a label, up to its closing quote. Removes both from `text`.
std::string take_quoted(std::string_view& text) {
    std::string value;
    while (!text.empty()) {
        char c = text.front();
        text.remove_prefix(1);
        if (c == '"') break;
        if (c == '\\' && !text.empty()) {
            c = text.front() == 'n' ? '\n' : text.front();
            text.remove_prefix(1);
        }
        value += c;
    }
    return value;
}

std::string take_until(std::string_view& text, std::string_view ends) {
    const auto end = std::min(text.find_first_of(ends), text.size());
    const std::string taken(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    return taken;
}

std::optional<Sample> parse_sample(std::string_view line) {
    if (line.starts_with('#')) return std::nullopt;
    Sample sample;
    const bool has_labels = line.find('{') < line.find(' ');
    sample.name = take_until(line, "{ ");
    while (has_labels && !line.empty() && !line.starts_with('}')) {
        const std::string label = take_until(line, "=");
        if (!line.starts_with('"')) return std::nullopt;
        line.remove_prefix(1);
        sample.labels[label] = take_quoted(line);
        if (line.starts_with(',')) line.remove_prefix(1);
    }
    line.remove_prefix(std::min(line.find_first_not_of("} "), line.size()));
    const auto [end, failure] = std::from_chars(line.data(), line.data() + line.size(), sample.value);
    return failure == std::errc{} ? std::optional(std::move(sample)) : std::nullopt;
}

} // namespace

std::string key_in_force(const Process& process, std::string_view key) {
    std::string value;
    for (const Sample& sample : samples_of(process, "bookstored_config_info"))
        if (label(sample, "key") == key) value = label(sample, "value");
    return value;
}

std::vector<Sample> parse_metrics(std::string_view text) {
    std::vector<Sample> samples;
    while (!text.empty())
        if (auto sample = parse_sample(take_until(text, "\n"))) samples.push_back(std::move(*sample));
    return samples;
}

std::uint64_t usual_shop_id(const std::vector<Process>& processes) {
    std::map<std::uint64_t, int> counts{{0, 0}};
    for (const Process& process : processes)
        for (const Sample& sample : samples_of(process, "bookstored_shop_info"))
            ++counts[base::parse_unsigned(label(sample, "shop"), 16).value_or(0)];
    return std::ranges::max_element(counts, {}, [](const auto& count) { return count.second; })->first;
}

void Process::take_metrics(std::string_view text, base::WallTime asked, base::WallTime answered) {
    samples = parse_metrics(text);
    ahead_error = (base::unix_seconds(answered) - base::unix_seconds(asked)) / 2;
    for (const Sample& sample : samples_of(*this, "bookstored_time_seconds"))
        ahead = sample.value - base::unix_seconds(asked) - ahead_error;
}

double total(const Process& process, std::string_view name, std::string_view group) {
    double sum = 0;
    for (const Sample& sample : samples_of(process, name))
        if (group.empty() || label(sample, "group") == group) sum += sample.value;
    return sum;
}

double highest(const Facts& facts, std::string_view name, std::string_view group) {
    double most = 0;
    for (const Process& process : facts.processes)
        for (const Sample& sample : samples_of(process, name))
            if (group.empty() || label(sample, "group") == group) most = std::max(most, sample.value);
    return most;
}

std::string label(const Sample& sample, std::string_view name) {
    const auto found = sample.labels.find(name);
    return found == sample.labels.end() ? "" : found->second;
}

std::map<std::string, std::string> places_by_label(const Facts& facts, std::string_view metric,
                                                   std::string_view name) {
    std::map<std::string, std::string> places;
    for (const Process& process : facts.processes)
        for (const Sample& sample : samples_of(process, metric)) {
            std::string& where = places[label(sample, name)];
            where += (where.empty() ? "" : ", ") + process.name;
        }
    return places;
}

std::string place_of(const Process& process) {
    return process.name + " (" + net::to_string(process.endpoint) + ")";
}

std::string unit_of(const Process& process) {
    return "bookstored@" + process.name;
}

std::string text(const boost::json::value& object, std::string_view member) {
    return roles::member_or_default<std::string>(object, member);
}

boost::json::array list(const boost::json::value& object, std::string_view member) {
    return roles::member_or_default<boost::json::array>(object, member);
}

std::string whole(double number) {
    return std::to_string(std::llround(number));
}

std::string date(double seconds) {
    return base::to_iso8601(base::WallTime{std::llround(seconds * 1'000)}).substr(0, 10);
}

} // namespace bookstore::findings
