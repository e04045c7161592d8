#include "bookstorectl/admin/offsite_snapshots.hpp"

#include <algorithm>
#include <set>

#include <boost/json/parse.hpp>

#include <bookstore/platform/base/text.hpp>

#include "bookstorectl/admin/backup.hpp"

namespace bookstore::ctl {
namespace {

/// Returns the number in the tag that starts with `prefix`, or 0 if there is no such tag.
std::uint64_t tagged_number(const boost::json::array& tags, std::string_view prefix) {
    for (const boost::json::value& tag : tags)
        if (const std::string_view text = tag.as_string().subview(); text.starts_with(prefix))
            return base::parse_unsigned(text.substr(prefix.size())).value_or(0);
    return 0;
}

} // namespace

std::string tags_of(const offline::BackupOrigin& origin) {
    return snapshot_tag + ",shop-" + std::to_string(origin.shop_id) + ",generation-" +
           std::to_string(origin.generation) + ",journal-" + std::to_string(origin.journal);
}

std::vector<OffsiteSnapshot> parse_snapshots(const std::string& listing) {
    std::vector<OffsiteSnapshot> found;
    const boost::json::value listed = boost::json::parse(listing);
    if (listed.is_null()) return found;
    for (const boost::json::value& one : listed.as_array()) {
        const std::string time(one.at("time").as_string().subview());
        const boost::json::array& tags = one.at("tags").as_array();
        found.push_back({std::string(one.at("id").as_string().subview()),
                         time.substr(0, time.find('T')),
                         parse_time_with_zone(time).value_or(base::WallTime{}),
                         {tagged_number(tags, "shop-"), tagged_number(tags, "generation-"),
                          tagged_number(tags, "journal-")}});
    }
    std::ranges::sort(found, std::greater{}, [](const OffsiteSnapshot& one) {
        return std::tuple(one.origin.generation, one.origin.journal, one.at);
    });
    return found;
}

std::vector<std::string> expired_snapshots(const std::vector<OffsiteSnapshot>& snapshots, std::size_t keep,
                                           base::WallTime now) {
    constexpr double recent_seconds = 20 * 3600;
    std::set<std::string> days;
    for (const OffsiteSnapshot& one : snapshots)
        if (one.at <= now) days.insert(one.day);
    while (days.size() > keep)
        days.erase(days.begin());
    std::vector<std::string> expired;
    std::set<std::pair<std::string, std::uint64_t>> seen;
    for (const OffsiteSnapshot& one : snapshots) {
        const bool is_newest = seen.emplace(one.day, one.origin.generation).second;
        const bool is_recent = base::unix_seconds(now) - base::unix_seconds(one.at) < recent_seconds;
        if (!is_recent && !(is_newest && days.contains(one.day))) expired.push_back(one.id);
    }
    return expired;
}

} // namespace bookstore::ctl
