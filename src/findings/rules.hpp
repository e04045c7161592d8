#pragma once
/// \file
/// The checks of examine(), and what they share.
#include <bookstore/findings/findings.hpp>

namespace bookstore::findings {

using Rules = void(const Facts& facts, Check& check);
Rules check_processes, check_configuration, check_saved_settings, check_versions, check_votes, check_shop_id,
    check_stuck_work, check_alarm;                                               // cluster.cpp
Rules check_clocks, check_disks, check_files, check_certificates, check_proxies; // hosts.cpp
Rules check_backups;
Rules check_entrance, check_time_zone;
Rules check_limits;

/// That of its kind. A mere warning closes no shop: another host takes customers.
Effect effect_of(const Finding& finding);

inline constexpr double hour = 3'600, day = 24 * hour;
inline constexpr std::string_view groups[] = {"catalog", "order"};

/// Calls `use` for each sample of that name.
template <typename Use>
void for_each(const Process& process, std::string_view name, Use use) {
    for (const Sample& sample : process.samples)
        if (sample.name == name) use(sample);
}

/// Among all processes and labels, or only of `group`; 0 when there is none.
double highest(const Facts& facts, std::string_view name, std::string_view group = {});
std::string label(const Sample& sample, std::string_view name);

/// Calls `use(text, where)` once for each value of the label, with all processes that report it.
template <typename Use>
void for_each_text(const Facts& facts, std::string_view metric, std::string_view name, Use use) {
    std::map<std::string, std::string> places; // by text
    for (const Process& process : facts.processes)
        for_each(process, metric, [&](const Sample& sample) {
            std::string& where = places[label(sample, name)];
            where += (where.empty() ? "" : ", ") + process.name;
        });
    for (const auto& [said, where] : places)
        use(said, where);
}

// Members of a status. One that is missing is empty.
std::string text(const boost::json::value& object, std::string_view member);
boost::json::array list(const boost::json::value& object, std::string_view member);

/// "catalog-0 (shop-1:3211)"
std::string place_of(const Process& process);
std::string unit_of(const Process& process);
std::string whole(double number);
std::string date(double seconds);

} // namespace bookstore::findings
