#pragma once
/// \file
/// The beliefs of a process of `demo`, read from its log: the state of its replicas
/// (src/raft/replication/trace.hpp) and the books in its cache. The process logs each change as it happens,
/// so the last state of a paused or dead process is known, too.
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <boost/json/object.hpp>

namespace bookstore::ctl::demo {

/// A line of a process's log, without its time. Views point into the line.
struct LogLine {
    std::string_view level; ///< "info"
    std::string_view text;  ///< "elected leader group=catalog term=7"

    /// The value of a `key=value` without spaces; empty when there is none.
    std::string_view field(std::string_view key) const;
};
/// A line that is not from the log, such as the reason why a process does not start, is an error.
LogLine parse_log_line(std::string_view line);

struct StateChange {
    std::optional<std::int64_t> at_us; ///< by the process's clock; lines of the cache have no time
    std::string part;                  ///< a member of ProcessState::parts(), or "refusal" for a refused vote
    boost::json::object members;       ///< those that have changed
};

class ProcessState {
public:
    static constexpr std::size_t cached_books_max = 100; ///< that are shown

    /// `line` has the level `trace`. Times count from `origin_us` of the monotonic clock, which the processes
    /// of a host share. Nothing when the line changes nothing.
    std::optional<StateChange> read(const LogLine& line, std::int64_t origin_us);
    /// `line` has any other level. Forgets a tie-breaker that the frontend erases.
    void follow_tie_breaker(const LogLine& line);
    /// The process has ended. Its logs stay, as they do on its disk.
    void end();

    /// "catalog" and "order" for its replicas, and "cache". src/web/lab/recording.ts describes them.
    const boost::json::object& parts() const { return parts_; }
    /// The term in which the process believes that it leads `group`.
    std::optional<std::uint64_t> leads(std::string_view group) const;
    /// Its replica of `group` has a vote.
    bool votes(std::string_view group) const;
    /// The number of voters that its replica of `group` knows; 0 without a replica.
    std::size_t voters(std::string_view group) const;

private:
    boost::json::object replica_in(const LogLine& line, std::int64_t origin_us) const;
    boost::json::object cache_after(const LogLine& line);
    const boost::json::value* find(std::string_view part, std::string_view member) const;

    boost::json::object parts_;
    std::set<std::string, std::less<>> erased_; ///< groups; a tie-breaker still writes lines while it stops
    std::set<std::pair<std::uint64_t, std::string>> cached_; ///< answers with one book: the book and the key
};

} // namespace bookstore::ctl::demo
