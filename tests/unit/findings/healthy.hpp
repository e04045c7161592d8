#pragma once
/// \file
/// The facts of a healthy shop, for tests to change.
#include <catch2/catch.hpp>

#include <bookstore/services/findings/findings.hpp>

namespace bookstore::findings::healthy {

inline constexpr double now = 1'800'000'000; // 2027-01-15

/// A process that says what a healthy one does, followed by `more`. Of equal lines, the last counts.
inline Process process(const std::string& name, std::uint16_t port, const std::string& more = "") {
    Process made{name, {"shop-1", port}};
    std::string text = "# HELP bookstored_time_seconds The clock of this host.\n"
                       "process_max_fds 4096\n"
                       "bookstored_http_connections 7\n"
                       "bookstored_http_connections_limit 1024\n"
                       "bookstored_config_info{key=\"http.connections\",value=\"1024\",source=\"file\"} 1\n"
                       "bookstored_config_info{key=\"http.idle-ms\",value=\"620000\",source=\"file\"} 1\n"
                       "bookstored_config_info{key=\"unsafe.no-cache\",value=\"\",source=\"file\"} 1\n";
    if (const auto group = name.substr(0, name.find('-')); group != "frontend")
        text += "bookstored_raft_leader{group=\"" + group + "\"} " + (name.ends_with("0") ? "1" : "0") +
                "\nbookstored_raft_slots_without_voter{group=\"" + group +
                "\"} 0\nbookstored_disk_free_bytes{group=\"" + group +
                "\"} 1.073741824e+09\nbookstored_disk_reserve_bytes{group=\"" + group +
                "\"} 67108864\nbookstored_backup_timestamp_seconds{group=\"" + group + "\"} 1799950000\n";
    made.samples = parse_metrics(text);
    for (const Sample& changed : parse_metrics(more)) {
        std::erase_if(made.samples, [&](const Sample& sample) {
            return sample.name == changed.name && (changed.name != "bookstored_config_info" ||
                                                   sample.labels.at("key") == changed.labels.at("key"));
        });
        made.samples.push_back(changed);
    }
    return made;
}

/// `more`: what the second catalog server says in addition.
inline Facts shop(const std::string& more = "") {
    return {now,
            {process("catalog-0", 11), process("catalog-1", 21, more), process("catalog-2", 31),
             process("order-0", 12), process("frontend-0", 13)},
            {{{"shop-1", 13}}}};
}

/// "error clocks: WHERE: PROBLEM -> REMEDY"
inline std::vector<std::string> findings(const Facts& facts) {
    std::vector<std::string> all;
    for (const Check& check : examine(facts))
        for (const Finding& finding : check.findings) {
            CHECK(kind_of(finding.code).code == finding.code);
            all.push_back(std::string(to_string(finding.severity)) + " " + check.name + ": " + finding.where +
                          ": " + finding.problem + " -> " + finding.remedy);
        }
    return all;
}

using Texts = std::vector<std::string>;

inline Texts codes(const Facts& facts) {
    Texts all;
    for (const Check& check : examine(facts))
        for (const Finding& finding : check.findings)
            all.push_back(finding.code);
    CHECK(findings(facts).size() == all.size());
    return all;
}

} // namespace bookstore::findings::healthy
