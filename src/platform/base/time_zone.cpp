#include <bookstore/platform/base/time_zone.hpp>

#include <absl/time/time.h>
#include <unicode/timezone.h>

#include <bookstore/platform/base/text.hpp>

namespace bookstore::base {
namespace {

std::optional<absl::TimeZone> load_zone(const std::string& name) {
    // Abseil also takes paths, fixed offsets, and the folders posix/ and right/.
    const bool is_name = !name.empty() && name.front() >= 'A' && name.front() <= 'Z' &&
                         name.find_first_of(".:") == std::string::npos && !name.contains("//");
    absl::TimeZone zone;
    return is_name && absl::LoadTimeZone(name, &zone) ? std::optional(zone) : std::nullopt;
}

icu::UnicodeString canonical_zone(const icu::UnicodeString& id) {
    icu::UnicodeString canonical;
    UErrorCode status = U_ZERO_ERROR;
    return icu::TimeZone::getCanonicalID(id, canonical, status);
}

/// Debian 13 lacks former names such as Europe/Kiev, which browsers still offer. ICU lists the zones with the
/// same rules; the best is another name of the same place. ICU's canonical name is often the former one.
std::optional<absl::TimeZone> find_zone(const std::string& name) {
    thread_local std::pair<std::string, std::optional<absl::TimeZone>> last; // ICU's search is slow
    if (last.first == name) return last.second;
    auto& zone = (last = {name, load_zone(name)}).second;
    const auto id = icu::UnicodeString::fromUTF8(name);
    for (int left = zone ? 0 : icu::TimeZone::countEquivalentIDs(id); left > 0; --left) {
        const icu::UnicodeString other = icu::TimeZone::getEquivalentID(id, left - 1);
        std::string text;
        const auto found = load_zone(other.toUTF8String(text));
        if (found && (!zone || canonical_zone(other) == canonical_zone(id))) zone = found;
    }
    return zone;
}

} // namespace

bool is_time_zone(const std::string& name) {
    return find_zone(name).has_value();
}

WallTime local_time(WallTime time, const std::string& zone) {
    const absl::Time at = absl::FromUnixMillis(static_cast<std::int64_t>(time));
    const int offset_seconds = find_zone(zone).value_or(absl::UTCTimeZone()).At(at).offset;
    return WallTime{absl::ToUnixMillis(at + absl::Seconds(offset_seconds))};
}

WallTime start_of_day(std::chrono::sys_days day, const std::string& zone) {
    const absl::CivilDay date = absl::CivilDay(1970, 1, 1) + day.time_since_epoch().count();
    return WallTime{absl::ToUnixMillis(absl::FromCivil(date, find_zone(zone).value_or(absl::UTCTimeZone())))};
}

std::string local_day(WallTime time, const std::string& zone) {
    return to_iso8601(local_time(time, zone)).substr(0, 10);
}

std::optional<std::chrono::sys_days> parse_day(std::string_view text) {
    if (text.size() != 10 || text[4] != '-' || text[7] != '-') return std::nullopt;
    const auto year = parse_unsigned(text.substr(0, 4));
    const auto month = parse_unsigned(text.substr(5, 2));
    const auto day = parse_unsigned(text.substr(8, 2));
    if (!year || !month || !day || *year < 1970) return std::nullopt;
    const std::chrono::year_month_day date{std::chrono::year(static_cast<int>(*year)),
                                           std::chrono::month(static_cast<unsigned>(*month)),
                                           std::chrono::day(static_cast<unsigned>(*day))};
    return date.ok() ? std::optional<std::chrono::sys_days>(date) : std::nullopt;
}

} // namespace bookstore::base
