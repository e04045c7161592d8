#pragma once
/// \file
/// The faults of a shop, concluded from the reports of its processes. Frontends and
/// `bookstorectl doctor` gather the facts, and everything else only shows the findings. Pure.
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/object.hpp>

#include <bookstore/platform/base/time.hpp>
#include <bookstore/platform/net/endpoint.hpp>

namespace bookstore::findings {

/// A value of GET /metrics.
struct Sample {
    std::string name;
    std::map<std::string, std::string, std::less<>> labels;
    double value = 0;
};
/// Reads Prometheus' text format. Lines of another form are skipped.
std::vector<Sample> parse_metrics(std::string_view text);

struct Process {
    std::string name; ///< "catalog-0"
    net::Endpoint endpoint;
    std::string failure{}; ///< why it did not answer; empty: it did
    std::string unready{}; ///< why it cannot serve; empty: it can
    /// Empty if it did not answer. A frontend also has none before its first round of questions, and none of
    /// a release before 0.3.0. So a missing sample is no fact.
    std::vector<Sample> samples{};
    double ahead = 0;            ///< seconds that its clock is ahead of this host's
    double ahead_error = 0;      ///< by which that may be wrong
    boost::json::value status{}; ///< a frontend's answer to GET /v1/status; else null

    /// Sets the samples, and compares the clocks as if the answer was made in the middle of the call.
    void take_metrics(std::string_view text, base::WallTime asked, base::WallTime answered);
};

/// The sum of a metric over all labels, or over those of `group`; 0 when there is none.
double total(const Process& process, std::string_view name, std::string_view group = {});
/// The shop id that most of the data of `processes` has; 0: none has one.
std::uint64_t usual_shop_id(const std::vector<Process>& processes);
/// The value of a key such as "http.idle-ms"; empty if the process reports none.
std::string key_in_force(const Process& process, std::string_view key);

/// An address that clients use: that of a frontend or of a proxy.
struct ClientEndpoint {
    net::Endpoint endpoint;
    std::string proxy{}; ///< as its answer names it, e.g. "nginx/1.22.1"; empty: none can be seen
};

struct Facts {
    double now = 0; ///< seconds since 1970
    std::vector<Process> processes;
    // Only `doctor` knows these two.
    std::vector<ClientEndpoint> client_endpoints{};
    std::map<std::string, std::uint64_t> backups{}; ///< the daily ones on this host, with their shop ids
    bool of_frontend = false;                       ///< a frontend has gathered them, not `doctor`
};

/// The reasons why the shop is not whole, each a sentence that begins with a process or a group. A shop is
/// whole when every process serves, and every replica and tie-breaker votes.
std::vector<std::string> find_missing(const Facts& facts);
/// Returns only the reasons that concern `process`.
std::vector<std::string> find_missing(const Process& process);
/// Returns the reasons why the shop would stop selling if the processes in `absent` were down.
std::vector<std::string> find_missing_without(const Facts& facts, const std::set<std::string>& absent);
/// Returns the process that reports itself as leader of `group`, or null. If several do, the one with the
/// latest term wins.
const Process* leader_of(const Facts& facts, std::string_view group);

/// In seconds since 1970; 0: never. A backup counts when it has both groups.
double last_backup(const Facts& facts);
/// The same for the last report of a following backup.
double last_followed(const Facts& facts);
/// The same for the last backup that an off-site repository has stored.
double last_offsite(const Facts& facts);

/// The round trips and losses between hosts, as in GET /v1/status.
boost::json::array links_to_json(const Facts& facts);

enum class Severity : std::uint8_t {
    error,   ///< something does not work, or data is at risk now
    warning, ///< something will not work in the future, or after the next failure
    unknown, ///< could not be checked
};
std::string_view to_string(Severity severity);

/// The observed state of the shop's service to customers. The first four go from the best to the worst.
enum class Effect : std::uint8_t {
    none,
    some, ///< at least some are refused, or were lately
    no_orders,
    closed,
    unknown,   ///< the observer may be cut off from a shop that works
    reachable, ///< seen from outside: the public address answers
    unchecked,
};
/// One of the first five.
Effect effect_of(const Facts& facts);
/// The same, without what a following backup has seen.
Effect effect_from_inside(const Facts& facts);
std::string_view to_string(Effect effect);

/// The properties that all findings with one code share.
struct Kind {
    static constexpr base::Duration usual_patience = std::chrono::minutes(1);

    std::string_view code; ///< never changes
    /// The finding causes a mail and an alert when it has lasted this long.
    base::Duration patience = usual_patience;
    bool is_mailed = true;
};
/// Causes come before their consequences, as in a mail.
std::span<const Kind> all_kinds();
/// The defaults for an unknown code.
Kind kind_of(std::string_view code);

struct Finding {
    std::string code;
    Severity severity = Severity::error;
    std::string where; ///< a process with its address, or a group; must not change while the finding lasts
    std::string problem;
    std::string remedy;
    base::WallTime since{}; ///< Alarm sets it
};
/// As in GET /v1/findings.
boost::json::object to_json(const Finding& finding, Effect effect);

struct Check {
    std::string name;
    std::string summary; ///< when there are no findings
    std::vector<Finding> findings{};
    std::string hint{}; ///< advice that is no finding: it causes no mail, and changes no exit status

    void warning(const std::string& code, const std::string& where, const std::string& problem,
                 const std::string& remedy) {
        findings.push_back({code, Severity::warning, where, problem, remedy});
    }
    void error(const std::string& code, const std::string& where, const std::string& problem,
               const std::string& remedy) {
        findings.push_back({code, Severity::error, where, problem, remedy});
    }
};
/// When no process answers, only the first check. A check with neither a summary nor a finding is left out.
std::vector<Check> examine(const Facts& facts);

} // namespace bookstore::findings
