#pragma once
/// \file
/// Backups in a restic repository. Failures throw CommandFailed.
#include <filesystem>
#include <map>
#include <string>

#include <bookstore/bookstorectl/offline/backup_file.hpp>

#include "bookstorectl/command.hpp"

namespace bookstore::ctl {

inline constexpr CommandOption offsite_source_option{
    "offsite", "REPOSITORY", "Without FILE: the newest backup that restic has there."};
inline constexpr CommandOption snapshot_option{"snapshot", "DAY|ID",
                                               "With --offsite: another one, such as 2026-01-31."};

/// Beside bookstored.conf. The unit of the daily backup takes its environment from this file.
inline const std::string backup_env = "backup.env";
/// A variable in the text of such a file; empty: it has none.
std::string env_value(const std::string& text, const std::string& name);
/// An empty value removes the variable. Throws UsageError.
std::string with_env_value(const std::string& text, const std::string& name, const std::string& value);
/// The text of backup_env in `folder`; empty if this user cannot read one.
std::string backup_env_in(const std::filesystem::path& folder);
/// Maps each variable of a backup_env `text` that names a file to that file.
std::map<std::string, std::string> offsite_files(const std::string& text);

/// The repository has a backup of a newer generation of the shop, or with later changes.
struct OutdatedBackup : CommandFailed {
    using CommandFailed::CommandFailed;
};

/// Stores `backup` with the configuration and its files, creates the repository if it is missing, and then
/// removes all but `keep` days. Waits up to `wait` for the lock of another restic. Throws OutdatedBackup.
boost::asio::awaitable<void> store_offsite(Context& context, std::string repository,
                                           const cluster::Config& config, std::filesystem::path backup,
                                           std::size_t keep, base::Duration wait);

/// The path of one of the shop's files below OffsiteCopy::files().
std::filesystem::path stored_name(const std::filesystem::path& file);

/// A snapshot of the repository, in a temporary folder.
struct OffsiteCopy {
    offline::ScratchFolder folder;
    std::filesystem::path backup;
    std::string snapshot; ///< the snapshot's name, for messages

    /// Has backup_env, bookstored.conf, and the files that these two name. Missing if the snapshot has lost
    /// them.
    std::filesystem::path files() const { return folder.path() / "files"; }
};
/// Fetches the newest snapshot of --offsite, or that of --snapshot. On a terminal, it asks for missing
/// credentials.
boost::asio::awaitable<void> fetch_offsite(Context& context, OffsiteCopy& copy);

/// `setup --offsite`: writes backup_env and the password to `folder`. With `starts`, it takes the first
/// backup.
boost::asio::awaitable<void> set_up_offsite(Context& context, std::filesystem::path folder, bool starts);

} // namespace bookstore::ctl
