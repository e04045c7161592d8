#include "bookstorectl/lab/demo/demo_timeline.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/bookstorectl/shop_client.hpp>

#include "bookstorectl/options.hpp"

namespace bookstore::ctl::demo {

Timeline::Timeline(boost::json::object cluster, const std::filesystem::path& record)
    : cluster_(boost::json::serialize(cluster)), file_(record) {
    if (file_.empty()) return;
    record_.open(file_);
    if (!(record_ << cluster_ << std::endl))
        throw UsageError("--record=" + file_.string() + ": " + std::strerror(errno) +
                         "; allowed is a file that can be written");
}

Timeline::Timeline(const std::filesystem::path& recording) {
    const std::string option = "--replay=" + recording.string() + ": ";
    std::ifstream file(recording);
    if (!file || !std::getline(file, cluster_))
        throw UsageError(option + "cannot be read; allowed is a file that --record has written");
    std::size_t number = 1;
    try {
        boost::json::parse(cluster_).at("processes").as_array();
        for (std::string line; std::getline(file, line);) {
            ++number;
            if (file.eof()) break; // the end of a recording that was cut off
            const auto time = boost::json::parse(line).at("time_ms").to_number<std::int64_t>();
            keep(time, std::move(line));
        }
    } catch (const std::exception&) {
        throw UsageError(option + "line " + std::to_string(number) +
                         " does not belong there; allowed is a file that --record has written");
    }
}

void Timeline::add(const boost::json::object& moment) {
    std::string line = boost::json::serialize(moment);
    if (record_.is_open() && !(record_ << line << std::endl))
        throw CommandFailed("cannot write to " + file_.string() + ": is the disk full?");
    keep(moment.at("time_ms").to_number<std::int64_t>(), std::move(line));
}

void Timeline::keep(std::int64_t time_ms, std::string line) {
    if (moments_.size() == moments_max) moments_.pop_front();
    moments_.emplace_back(time_ms, std::move(line));
}

std::string Timeline::after(std::int64_t time_ms) const {
    std::string lines;
    for (auto moment = std::ranges::upper_bound(moments_, time_ms, {}, [](const auto& m) { return m.first; });
         moment != moments_.end() &&
         (lines.empty() || lines.size() + moment->second.size() < response_bytes_max);
         ++moment)
        lines += moment->second + "\n";
    return lines;
}

} // namespace bookstore::ctl::demo
