#pragma once
/// \file
/// `host replace` of a shop's only host.
#include <optional>

#include "bookstorectl/hosts/host_plans.hpp"

namespace bookstore::ctl {

/// A line of the configuration during a move that ends with `host localhost`.
inline const std::string localhost_note = "# Before its move, this shop listened only on localhost.";
inline constexpr std::string_view removed_host_advice =
    "A removed host keeps secrets and data in /etc/bookstored and /var/lib/bookstored. Its\n"
    "/var/backups/bookstored may have the shop's only backups: move them, then remove all.\n";

struct HostMove {
    std::string from, to;
    bool is_on_localhost = false; ///< the replica lines do not name `from` yet
};

/// An empty file, which tells a move that has begun from a shop of two hosts.
std::filesystem::path move_note(const cluster::Config& config, const std::string& to);
/// Nothing unless the command begins or continues a move. Throws UsageError.
std::optional<HostMove> choose_move(const Options& options, const cluster::Config& config);
/// Prints or runs the steps that are left. Throws CommandFailed.
boost::asio::awaitable<void> move_shop(Context& context, const cluster::Config& config, HostMove move);
/// Only the certificates of bookstorectl's own authority are sure to name localhost.
bool can_return_to_localhost(const cluster::Config& config);

/// Refuses a change that closes every entrance which the DNS names.
boost::asio::awaitable<void> add_dns_check(Context& context, const HostChange& change,
                                           const Entrance& entrance, HostPlan& plan);

} // namespace bookstore::ctl
