#pragma once
/// \file
/// The checks of examine(), and what they share.
#include <ranges>
#include <set>

#include <bookstore/services/findings/findings.hpp>

namespace bookstore::findings {

using Rules = void(const Facts& facts, Check& check);
Rules check_processes, check_configuration, check_saved_settings, check_versions, check_votes, check_shop_id,
    check_stuck_work, check_alarm;                                               // cluster.cpp
Rules check_clocks, check_disks, check_files, check_certificates, check_proxies; // hosts.cpp
Rules check_backups;
Rules check_entrance, check_time_zone;
Rules check_limits;
Rules check_links;

/// The links that explain what would otherwise look like faults of processes or clocks.
struct BadLinks {
    std::set<std::string> distant; ///< the processes at the ends of a link that is slow or loses packets
    std::set<std::pair<std::string, std::string>> cut; ///< between hosts that run; the lesser host first
    std::set<std::string> isolated;                    ///< hosts with several links, none of which answers
};
BadLinks find_bad_links(const Facts& facts);

/// Returns the process with the newest data if so many voters of `group` have lost their data that no
/// election can succeed. Otherwise returns null.
const Process* last_with_data(const Facts& facts, std::string_view group);

/// By the frontends' requests to their own proxies.
Effect effect_of_entrance(const Facts& facts);
/// A following backup has just reported that the public address fails.
bool is_follower_locked_out(const Facts& facts);

/// Longer than the patience of the alarm, so that a limit that is reached now and then causes a mail.
inline constexpr double limit_memory_seconds = 180;
inline constexpr double hour = 3'600, day = 24 * hour;
inline constexpr std::string_view groups[] = {"catalog", "order"};

/// A view; both arguments outlive it.
inline auto samples_of(const Process& process, std::string_view name) {
    return process.samples | std::views::filter([name](const Sample& sample) { return sample.name == name; });
}

/// Among all processes and labels, or only of `group`; 0 when there is none.
double highest(const Facts& facts, std::string_view name, std::string_view group = {});
std::string label(const Sample& sample, std::string_view name);

/// For each value of the label `name`, the names of the processes that report it.
std::map<std::string, std::string> places_by_label(const Facts& facts, std::string_view metric,
                                                   std::string_view name);

// Members of a status. One that is missing is empty.
std::string text(const boost::json::value& object, std::string_view member);
boost::json::array list(const boost::json::value& object, std::string_view member);

/// "catalog-0 (shop-1:3211)"
std::string place_of(const Process& process);
std::string unit_of(const Process& process);
std::string whole(double number);
std::string date(double seconds);

} // namespace bookstore::findings
