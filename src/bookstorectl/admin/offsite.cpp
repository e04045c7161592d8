// Stores a backup in the off-site repository, and fetches one.
#include "bookstorectl/admin/offsite.hpp"

#include <csignal>
#include <set>

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/asio/ip/host_name.hpp>
#include <boost/json/parse.hpp>
#include <unistd.h>

#include <bookstore/raft/storage/file.hpp>

#include "bookstorectl/admin/backup.hpp"
#include "bookstorectl/admin/offsite_restic.hpp"
#include "bookstorectl/admin/offsite_snapshots.hpp"
#include "bookstorectl/hosts/host_files.hpp"
#include "cluster/config_text.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
namespace fs = std::filesystem;
using OffsiteSnapshots = std::vector<OffsiteSnapshot>;

/// The name of the folder in each snapshot that holds the configuration and its files.
const std::string stored_files = "bookstored-files";

/// The process's environment, completed by the backup_env in `folder` if that is for this repository.
Variables variables_for(const std::string& repository, const fs::path& folder) {
    Variables variables = own_environment(), saved = variables_in(backup_env_in(folder));
    if (std::ranges::any_of(variables, names_password)) std::erase_if(saved, names_password);
    if (saved["OFFSITE"] == repository) variables.merge(saved);
    return variables;
}

/// Reading takes no lock, because a lost host may have left one, and the key may only read.
awaitable<OffsiteSnapshots> list_snapshots(Restic& restic) {
    const bool has_listed = co_await restic.attempt_words("snapshots --no-lock --json --tag", snapshot_tag);
    if (!has_listed) restic.fail("read");
    co_return parse_snapshots(restic.output());
}

/// Returns a warning for each snapshot dated in the future: it would keep erased customers too long.
std::vector<std::string> future_snapshots(Context& context, const OffsiteSnapshots& snapshots) {
    constexpr double day_seconds = 86400; // hosts may be in other time zones
    const std::string tomorrow = local_day(base::unix_seconds(context.scheduler.wall_now()) + day_seconds);
    std::vector<std::string> faults;
    for (const OffsiteSnapshot& snapshot : snapshots)
        if (snapshot.day > tomorrow)
            faults.push_back("the off-site repository has a snapshot of " + snapshot.day +
                             ", which is in the future. If this host's clock is right, run restic forget " +
                             snapshot.short_id());
    return faults;
}

// Locks

enum class ResticLocks : std::uint8_t { none, abandoned, shared, exclusive }; ///< weakest first

awaitable<std::vector<std::string>> list_locks(Restic& restic) {
    const bool has_listed = co_await restic.attempt_words("list locks --no-lock");
    if (!has_listed) restic.fail("read");
    std::vector<std::string> ids;
    for (const std::string_view line : cluster::lines_of(restic.output()))
        if (!line.empty()) ids.emplace_back(line);
    co_return ids;
}

/// Classifies one lock. `restic unlock` is not used: it mistakes another user's process for dead.
ResticLocks judge_lock(const boost::json::value& lock, base::WallTime now) {
    constexpr double age_seconds_max = 30 * 60; // restic renews its lock every five minutes
    const auto at = parse_time_with_zone(std::string(lock.at("time").as_string().subview())).value_or(now);
    const bool has_ended = lock.at("hostname").as_string().subview() == boost::asio::ip::host_name() &&
                           ::kill(lock.at("pid").to_number<pid_t>(), 0) != 0 && errno == ESRCH;
    if (has_ended || base::unix_seconds(now) - base::unix_seconds(at) > age_seconds_max)
        return ResticLocks::abandoned;
    return lock.at("exclusive").as_bool() ? ResticLocks::exclusive : ResticLocks::shared;
}

awaitable<ResticLocks> read_locks(Context& context, Restic& restic) {
    const auto ids = co_await list_locks(restic);
    ResticLocks strongest = ResticLocks::none;
    for (const std::string& id : ids) {
        const bool is_read = co_await restic.attempt_words("cat lock --no-lock", id); // fails if renewed
        // An interrupted upload leaves an empty file, which restic ignores and never removes.
        if (!is_read && restic.complaint().contains("invalid data returned")) continue;
        strongest = std::max(
            strongest, is_read ? judge_lock(boost::json::parse(restic.output()), context.scheduler.wall_now())
                               : ResticLocks::shared);
        if (strongest > ResticLocks::abandoned) break;
    }
    if (strongest != ResticLocks::abandoned) co_return strongest;
    const auto ids_now = co_await list_locks(restic); // another restic may have begun meanwhile
    co_return std::ranges::is_permutation(ids, ids_now) ? strongest : ResticLocks::shared;
}

/// Runs restic with the arguments `backup`. Waits until `deadline` for another restic's exclusive lock.
awaitable<void> store_when_free(Context& context, Restic& restic, std::vector<std::string> backup,
                                base::TimePoint deadline) {
    constexpr base::Duration pause = base::seconds(5);
    for (std::string failure;;) {
        const ResticLocks locks = co_await read_locks(context, restic);
        if (locks == ResticLocks::exclusive) {
            if (context.scheduler.now() >= deadline)
                throw CommandFailed("another restic has locked the off-site repository for longer than "
                                    "--wait; a lock that was left behind ends after 30 minutes");
            failure.clear();
            co_await pause_between_polls(context, std::min(pause, deadline - context.scheduler.now()));
            continue;
        }
        if (!failure.empty()) throw CommandFailed(failure);
        if (locks == ResticLocks::abandoned) {
            context.warn("the off-site repository has a lock whose process has ended; removing it");
            co_await restic.attempt_words("unlock");
        }
        const bool is_stored = co_await restic.attempt(backup);
        if (is_stored) co_return;
        failure = restic.failure("write to");
    }
}

// Storing

/// Throws if the repository has another shop's backups or newer ones. This keeps an empty shop or an outdated
/// host from displacing the real backups.
void require_own_repository(const OffsiteSnapshots& snapshots, const offline::BackupOrigin& own) {
    for (const OffsiteSnapshot& snapshot : snapshots)
        if (snapshot.origin.shop_id != own.shop_id)
            throw CommandFailed("the off-site repository has the backups of another shop. If this shop has "
                                "lost its data, restore them; otherwise choose another repository");
    if (snapshots.empty()) return;
    const OffsiteSnapshot& newest = snapshots.front();
    const std::string refusal = "the off-site repository refuses it: its snapshot " + newest.name();
    std::string newer;
    for (const OffsiteSnapshot& snapshot : snapshots)
        if (snapshot.origin.generation > own.generation) newer.append(" ").append(snapshot.short_id());
    if (!newer.empty())
        throw OutdatedBackup(
            refusal + " is of a newer generation, because the shop was restored elsewhere. " +
            "If that was a trial, stop it, and run restic forget" + newer +
            ". If it is the real shop, this is a former host: shut it down, and erase its disk");
    if (newest.origin.generation == own.generation && newest.origin.journal > own.journal)
        throw OutdatedBackup(refusal + " has newer changes than this shop. If this host has gone back in " +
                             "time, restore that snapshot; otherwise choose another repository");
}

/// Copies the files, because restic would store a symbolic link without its target. Returns a complaint for
/// each that a restore would miss.
std::vector<std::string> gather_files(const cluster::Config& config, const fs::path& folder) {
    std::vector<std::string> faults;
    const auto add = [&](const fs::path& file, const fs::path& name) {
        if (::access(file.c_str(), R_OK) != 0) {
            if (file != config.catalog_file) // it fills only a new shop
                faults.push_back("the off-site backup lacks " + file.string() +
                                 ", which cannot be read (if backup.env names it, run bookstorectl setup "
                                 "--offsite again)");
            return;
        }
        fs::create_directories((folder / name).parent_path());
        write_file(folder / name, contents_of_file(file), fs::perms(0600));
    };
    add(config.file, "bookstored.conf");
    for (const fs::path& file : files_for_all_hosts(config)) {
        if (file.filename() == "ca-key.pem") continue; // only root reads it, and a restore makes another
        add(file, file.filename() == backup_env ? fs::path(backup_env) : stored_name(file));
    }
    return faults;
}

bool shows_credentials_to_all(const fs::path& folder) {
    const auto is_credential = [](const Variables::value_type& variable) {
        const std::string &name = variable.first, &value = variable.second;
        if (name == "OFFSITE") return boost::contains(value, "://") && boost::contains(value, "@");
        return name != "OFFSITE_SSH_KEY" && !name.ends_with("_FILE") && !name.ends_with("_COMMAND") &&
               (boost::contains(name, "PASS") || boost::contains(name, "KEY") ||
                boost::contains(name, "SECRET") || boost::contains(name, "TOKEN"));
    };
    return std::ranges::any_of(variables_in(backup_env_in(folder)), is_credential) &&
           (fs::status(folder / backup_env).permissions() & fs::perms::others_read) != fs::perms::none;
}

/// Stores the files and the backup, and reads them back. restic skips data that its index lists, even if the
/// repository has lost it. So if the read fails, this rebuilds the index and stores them again.
awaitable<void> store_and_read_back(Context& context, Restic& restic, std::vector<std::string> backup,
                                    fs::path files, base::Duration wait) {
    const base::TimePoint deadline = context.scheduler.now() + wait;
    for (bool is_repaired = false;; is_repaired = true) {
        co_await store_when_free(context, restic, backup, deadline);
        // Only this command's snapshots have the path of `files`.
        const bool is_whole = co_await restic.attempt_words("dump --no-lock latest / --path", files);
        if (is_whole) co_return;
        const std::string failure = restic.failure("read the new backup from");
        if (is_repaired) throw CommandFailed(failure);
        context.warn("the new off-site snapshot cannot be read; repairing the repository");
        const ResticLocks locks = co_await read_locks(context, restic); // see forget_old_snapshots()
        bool has_index = false;
        if (locks == ResticLocks::none) has_index = co_await restic.attempt_words("rebuild-index");
        if (!has_index)
            throw CommandFailed(failure + "\nRun restic rebuild-index with a key that may delete, while no " +
                                "other restic runs.");
    }
}

/// Removes the expired snapshots. Warns if some remain, and throws if they cover too many days.
awaitable<void> forget_old_snapshots(Context& context, Restic& restic, std::size_t keep) {
    constexpr std::size_t locked_days_max = 7;
    // This limit is high because an append-only key cannot remove snapshots. The owner does that by hand.
    constexpr std::size_t refused_days_max = 60;
    auto snapshots = co_await list_snapshots(restic);
    const base::WallTime now = context.scheduler.wall_now();
    std::vector<std::string> forget = expired_snapshots(snapshots, keep, now);
    if (forget.empty()) co_return;
    // A key that cannot remove its own lock must not take an exclusive one, which would stop all backups.
    const ResticLocks locks = co_await read_locks(context, restic);
    const bool is_locked = locks != ResticLocks::none;
    if (!is_locked) {
        forget.insert(forget.begin(), "forget");
        co_await restic.attempt(forget); // some releases succeed although the snapshots stay
        snapshots = co_await list_snapshots(restic);
    }
    if (expired_snapshots(snapshots, keep, now).empty()) {
        const bool is_pruned = co_await restic.attempt_words("prune");
        if (is_pruned) co_return;
        throw CommandFailed(restic.failure("remove old data from") +
                            "\nrestic check shows whether a snapshot is damaged.");
    }
    const std::string reason =
        std::string(is_locked ? "another restic uses it, or a lock could not be removed"
                              : "they could not be removed") +
        ". If the key may not delete, run restic forget --prune now and then with another one; see "
        "docs/operate/backup.md#a-key-that-may-only-append";
    std::set<std::string> days;
    for (const OffsiteSnapshot& snapshot : snapshots)
        days.insert(snapshot.day);
    if (days.size() > keep + (is_locked ? locked_days_max : refused_days_max))
        throw CommandFailed("the off-site repository still has the backups of " +
                            std::to_string(days.size()) + " days: " + reason);
    context.warn("the old backups in the off-site repository stay for now: " + reason);
}

// Fetching

/// Returns the newest snapshot, or the newest that matches --snapshot.
OffsiteSnapshot choose_snapshot(Context& context, const OffsiteSnapshots& snapshots) {
    constexpr std::size_t named_max = 30;
    if (snapshots.empty()) throw CommandFailed("the off-site repository has no backup of a shop");
    for (const std::string& fault : future_snapshots(context, snapshots))
        context.warn(fault);
    const auto wanted = context.options.setting("snapshot");
    if (!wanted) {
        const OffsiteSnapshot& last = *std::ranges::max_element(snapshots, {}, &OffsiteSnapshot::at);
        if (last.id != snapshots.front().id)
            context.warn("passing over the later snapshot " + last.name() +
                         ", which is of a former host, or has older data; --snapshot takes it all the same");
        return snapshots.front();
    }
    std::vector<std::string> names;
    for (const OffsiteSnapshot& one : snapshots) {
        if (one.day == *wanted || one.short_id() == *wanted || one.id == *wanted) return one;
        if (names.size() < named_max) names.push_back(one.name());
    }
    throw CommandFailed("--snapshot=" + *wanted + ": the repository has no such id or day. Its newest are " +
                        boost::join(names, ", "));
}

/// Names the newest other snapshot that is whole. It is only offered, because it may lack orders.
awaitable<std::string> offer_whole_snapshot(Restic& restic, OffsiteSnapshots snapshots, std::string damaged) {
    constexpr std::size_t tried_max = 10;
    std::erase_if(snapshots, [&](const OffsiteSnapshot& one) { return one.id == damaged; });
    snapshots.resize(std::min(snapshots.size(), tried_max));
    for (const OffsiteSnapshot& one : snapshots) {
        const bool is_whole = co_await restic.attempt_words("dump --no-lock " + one.id + " /");
        if (is_whole)
            co_return "The newest whole snapshot is " + one.name() + "; add --snapshot=" + one.short_id() +
                ".";
    }
    co_return "None of the " + std::to_string(snapshots.size()) + " next snapshots is whole.";
}

/// Moves the backup and the files out of the folders that they had on their host.
void unpack_snapshot(const fs::path& target, OffsiteCopy& copy) {
    fs::path files, backup;
    for (auto entry = fs::recursive_directory_iterator(target); entry != end(entry); ++entry) {
        if (entry->is_regular_file()) backup = entry->path();
        if (entry->path().filename() != stored_files) continue;
        files = entry->path();
        entry.disable_recursion_pending();
    }
    if (backup.empty()) throw CommandFailed("the snapshot of the off-site repository is incomplete");
    if (!files.empty()) fs::rename(files, copy.files());
    copy.backup = copy.folder.path() / backup.filename();
    fs::rename(backup, copy.backup);
}

} // namespace

fs::path stored_name(const fs::path& file) {
    return ("/" / file).lexically_normal().relative_path();
}

awaitable<void> store_offsite(Context& context, std::string repository, const cluster::Config& config,
                              fs::path backup, std::size_t keep, base::Duration wait) {
    Restic restic(context, repository, variables_for(repository, config.file.parent_path()));
    const bool exists = co_await restic.open();
    if (!exists) {
        const bool is_created = co_await restic.attempt_words("init");
        if (!is_created) restic.fail("open or create");
        context.warn("the off-site address had no repository, so a new one was created");
    }
    OffsiteSnapshots snapshots;
    if (exists) snapshots = co_await list_snapshots(restic);
    const offline::BackupOrigin origin = offline::origin_of_backup(backup);
    require_own_repository(snapshots, origin);
    std::vector<std::string> faults = future_snapshots(context, snapshots);
    const offline::ScratchFolder scratch;
    const fs::path files = scratch.path() / stored_files;
    std::ranges::copy(gather_files(config, files), std::back_inserter(faults));
    if (const fs::path folder = config.file.parent_path(); shows_credentials_to_all(folder))
        faults.push_back("every user can read the credentials; run chmod o-r " +
                         (folder / backup_env).string());
    const std::vector<std::string> store{"backup", "--force", "--tag=" + tags_of(origin), files,
                                         fs::canonical(backup)};
    co_await store_and_read_back(context, restic, store, files, wait);
    (context.json() ? context.err : context.out) << backup.string() << ": stored off-site\n" << std::flush;
    // Before old snapshots are removed, which may be the last complete ones.
    if (!faults.empty()) throw CommandFailed(boost::join(faults, "; "));
    co_await forget_old_snapshots(context, restic, keep);
}

awaitable<void> fetch_offsite(Context& context, OffsiteCopy& copy) {
    const std::string repository = context.options.setting("offsite").value_or("");
    Variables variables = variables_for(repository, context.options.config.parent_path());
    ask_for_credentials(context, repository, variables, "Password of the repository");
    Restic restic(context, repository, std::move(variables));
    const bool exists = co_await restic.open();
    if (!exists)
        throw CommandFailed("the off-site address has no repository. restic says:\n" + restic.complaint());
    const OffsiteSnapshots snapshots = co_await list_snapshots(restic);
    const OffsiteSnapshot chosen = choose_snapshot(context, snapshots);
    copy.snapshot = chosen.name();
    const fs::path target = copy.folder.path() / "snapshot";
    const bool is_fetched =
        co_await restic.attempt_words("restore --no-lock " + chosen.id + " --target", target);
    if (is_fetched) co_return unpack_snapshot(target, copy);

    const std::string failure = restic.failure("read the snapshot " + chosen.name() + " from");
    const std::string complaint = restic.complaint();
    const bool was_stopped = restic.was_stopped();
    fs::remove_all(target);
    const bool is_whole = co_await restic.attempt_words("dump --no-lock " + chosen.id + " /");
    if (is_whole && was_stopped) throw CommandFailed(failure + "\nThe snapshot is whole; try again.");
    if (const fs::path folder = copy.folder.path().parent_path(); is_whole)
        throw CommandFailed(
            "the off-site backup is whole, but could not be fetched into the temporary folder " +
            folder.string() + ", which has " +
            std::to_string(storage::disk_space_at(folder).free_bytes >> 20) +
            " MiB free. Make room, or name another folder in TMPDIR. restic says:\n" + complaint);
    const bool has_data = co_await restic.attempt_words(
        "restore --no-lock " + chosen.id + " --exclude=" + stored_files + " --target", target);
    if (has_data && context.options.command == "restore" && context.options.has("snapshot")) {
        context.warn("the snapshot has lost its secret files; run bookstorectl setup --offsite again, with "
                     "the password that you have just used");
        co_return unpack_snapshot(target, copy);
    }
    const std::string offer = co_await offer_whole_snapshot(restic, snapshots, chosen.id);
    throw CommandFailed(failure + "\n" + offer +
                        (has_data ? "\nOnly secret files are lost: restore --snapshot=" + chosen.short_id() +
                                        " takes the shop's data without them."
                                  : ""));
}

} // namespace bookstore::ctl
