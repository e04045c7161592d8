#pragma once
/// \file
/// A restore on hosts that have no configuration: it comes from the shop's description in the backup.
#include "ctl/command.hpp"

namespace bookstore::ctl {

/// The value of --until. Throws UsageError.
std::optional<base::WallTime> restored_until(const Options& options);

/// Prints the steps from the backup in the first argument to a shop on `hosts`, or takes them.
boost::asio::awaitable<void> restore_on_bare_hosts(Context& context, std::vector<std::string> hosts);

/// Writes the configuration and the secrets of a shop on `host` alone to `folder`, unless it has them.
void configure_from_backup(Context& context, const std::filesystem::path& backup, const std::string& host,
                           const std::filesystem::path& folder);

} // namespace bookstore::ctl
