#pragma once
/// \file
/// The code that the forms of `backup` and `restore` share.
#include <cstdint>
#include <optional>
#include <string>

#include "bookstorectl/replicas.hpp"

namespace bookstore::ctl {

/// Writes a verified backup to the file `name`, or to the standard output for "-", reports it to the
/// replicas, and prints its summary. With `spare_bytes`, it fails rather than leave less than these and the
/// backup's size free on the file's disk. Throws std::runtime_error.
boost::asio::awaitable<void> take_backup(Context& context, std::string name,
                                         std::optional<std::uint64_t> spare_bytes);

/// The same without report and summary, to a file. The loop goes on while the file is verified. Begins again
/// if a replica stops answering.
boost::asio::awaitable<offline::BackupContents>
write_backup(Context& context, const std::vector<ReplicaAddress>& replicas, const std::string& secret,
             const std::filesystem::path& file, std::optional<std::uint64_t> spare_bytes);

/// Posts `target` to every replica, so that the time in their metrics outlives the loss of one. Returns false
/// unless one of each group knows it.
boost::asio::awaitable<bool> report_backup(Context& context, const std::vector<ReplicaAddress>& replicas,
                                           const std::string& secret, std::string target);

/// Whether the first replica that answers belongs to a copy that `restore --rehearsal` has made.
boost::asio::awaitable<bool> is_rehearsal(Context& context, const std::vector<ReplicaAddress>& replicas);

/// The shop's description, from an order server. Throws ReplicaUnavailable.
boost::asio::awaitable<std::string> ask_description(Context& context, const ReplicaAddress& replica,
                                                    const std::string& secret);

/// The value of --keep.
std::size_t kept_days(const Options& options);
/// "2026-01-31", in the time zone of this host, which is that of its timer.
std::string local_day(double unix_seconds);
/// Reads "2026-01-31T13:00:00.5+01:00". The fraction is optional.
std::optional<base::WallTime> parse_time_with_zone(const std::string& text);

/// `backup --follow DIR`. Returns the exit status when it is interrupted.
boost::asio::awaitable<int> following_backup(Context& context);
/// `backup --daily DIR`. Returns the exit status.
boost::asio::awaitable<int> daily_backup(Context& context);

// A restore on hosts that have no configuration takes it from the shop's description in the backup.

/// The value of --until. Throws UsageError.
std::optional<base::WallTime> restored_until(const Options& options);

/// Throws CommandFailed while a shop answers at `url`, unless the command makes a rehearsal. Tolerates a shop
/// that takes no orders if one of `own_frontends` runs: its other hosts may have been restored already.
boost::asio::awaitable<void> require_url_silent(Context& context, std::string url,
                                                std::vector<net::Endpoint> own_frontends);

/// Prints the steps from the backup in the first argument to a shop on `hosts`, or takes them.
/// `stored`: the OffsiteCopy::files() that came with the backup, or empty.
boost::asio::awaitable<void> restore_on_bare_hosts(Context& context, std::vector<std::string> hosts,
                                                   std::filesystem::path stored);

/// Writes the configuration and the secrets of a shop on `host` alone to `folder`, unless it has them.
boost::asio::awaitable<void> configure_from_backup(Context& context, std::filesystem::path backup,
                                                   std::string host, std::filesystem::path folder,
                                                   std::filesystem::path stored);

} // namespace bookstore::ctl
