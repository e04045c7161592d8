#pragma once
/// \file
/// Time zones, from the system's zoneinfo. ICU has its own copy, which the distribution does not update.
/// A process reads a zone's file once, at its first use. An unknown zone counts as UTC.
#include <optional>
#include <string_view>

#include <bookstore/platform/base/time.hpp>

namespace bookstore::base {

/// Whether the system has a zone of this name, such as "Europe/Berlin". A path is not a name.
bool is_time_zone(const std::string& name);

/// The time at which a clock in UTC shows what the clocks in `zone` show at `time`.
WallTime local_time(WallTime time, const std::string& zone);

/// The first moment of a day. Daylight saving may skip its midnight, or repeat it.
WallTime start_of_day(std::chrono::sys_days day, const std::string& zone);

/// "2026-12-01": the day of `time` in `zone`.
std::string local_day(WallTime time, const std::string& zone);
/// Reads that form, from 1970 on.
std::optional<std::chrono::sys_days> parse_day(std::string_view text);

} // namespace bookstore::base
