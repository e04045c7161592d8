#pragma once
/// \file
/// The history of a `demo`, for its page and for --record.
///
/// A recording is a text file of JSON lines. The first describes the cluster. Each further line has the state
/// of all processes at one moment, and the messages and events since the line before.
#include <cstdint>
#include <deque>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <boost/json/object.hpp>

#include <bookstore/platform/http/message.hpp>

namespace bookstore::ctl::demo {

/// Loop thread only.
class Timeline {
public:
    static constexpr std::size_t moments_max = 72'000; ///< two hours; then the oldest are dropped
    static constexpr std::size_t response_bytes_max = 1u << 20;

    /// `record`: the file to write, which has no limit; empty: none. Throws UsageError when it cannot be
    /// written.
    Timeline(boost::json::object cluster, const std::filesystem::path& record);
    /// A recording. Throws UsageError when the file cannot be read or is none.
    explicit Timeline(const std::filesystem::path& recording);

    /// `moment` has the member "time_ms", which rises. Throws CommandFailed when it cannot be recorded.
    void add(const boost::json::object& moment);

    /// The first line.
    const std::string& cluster() const { return cluster_; }
    /// The lines after `time_ms`, as many as fit in one response.
    std::string after(std::int64_t time_ms) const;

private:
    void keep(std::int64_t time_ms, std::string line);

    std::string cluster_;
    std::deque<std::pair<std::int64_t, std::string>> moments_; ///< by time
    std::filesystem::path file_;
    std::ofstream record_;
};

} // namespace bookstore::ctl::demo
