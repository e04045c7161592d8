/// \file
/// The sets of a following backup: their names, their rotation, and their replay.
#include <bookstore/bookstorectl/offline/following.hpp>

#include <algorithm>
#include <fstream>
#include <map>

#include <fnmatch.h>

#include <bookstore/bookstorectl/offline/backup_file.hpp>
#include <bookstore/bookstorectl/offline/verify.hpp>
#include <bookstore/platform/base/text.hpp>

#include <bookstore/shop/customers.hpp>

#include "bookstorectl/offline/backup_contents.hpp"

namespace bookstore::offline {
namespace {

constexpr std::size_t set_number_digits = 6;
constexpr std::uint64_t replayed_bytes_at_once = 4u << 20; ///< few rows may be large

std::optional<BackupSet> set_named(const std::filesystem::path& folder) {
    const std::string name = folder.filename();
    const auto dash = name.find('-');
    const auto number = base::parse_unsigned(std::string_view(name).substr(0, dash));
    const std::string day = name.substr(dash + 1);
    if (!number || ::fnmatch("[0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9]", day.c_str(), 0) != 0)
        return std::nullopt;
    return BackupSet{folder, *number, day};
}

/// Tells shops apart at every feature level that has a journal: a restore keeps the first entry, and its hash
/// covers its contents. 0: the journal is empty, so there is nothing to lose.
std::uint64_t origin_of(const BackupSet& set) {
    if (const std::uint64_t origin = first_entry_of(set.backup()); origin != 0) return origin;
    // The shop had no book yet when this backup was taken.
    std::uint64_t origin = 0;
    const auto find = [&](const base::RowChanges& rows, std::uint64_t) {
        for (std::size_t at = 0; at < rows.size() && origin == 0; ++at)
            if (rows[at].table() == shop::OrderState::journal_table) origin = base::row_hash(rows[at]);
    };
    BackupReader(set.backup()).replay_orders(set.log(), true, find);
    return origin;
}

/// That of the newest set that can be read.
std::uint64_t origin_of(const std::vector<BackupSet>& sets) {
    for (auto set = sets.rbegin(); set != sets.rend(); ++set) {
        try {
            return origin_of(*set);
        } catch (const std::runtime_error&) { // NOLINT(bugprone-empty-catch): `verify` names the damage
        }
    }
    return 0;
}

void write_whole_file(const std::filesystem::path& path, const std::string& text) {
    storage::File file(path.string() + ".new", storage::File::Mode::truncate);
    file.append(text);
    file.sync();
    storage::rename_durably(file.path(), path);
}

/// A set whose backup is damaged has nothing to lose.
BackupReader::Replayed end_of_set(const BackupSet& set) {
    try {
        return BackupReader(set.backup()).replay_orders(set.log(), true, {});
    } catch (const std::runtime_error&) {
        return {};
    }
}

void mark_sets_ahead_of(const BackupSet& newer, const std::vector<BackupSet>& sets) {
    const BackupReader::Replayed now = end_of_set(newer), last = end_of_set(sets.back());
    // A restore begins a new lineage, whose changes of customers are other ones.
    const auto has_all = [&](shop::Cursor cursor, std::uint64_t lineage, std::uint64_t customer_changes) {
        return (now.cursor == cursor || has_entry(newer.backup(), cursor)) &&
               (now.end.point.lineage != lineage || now.customer_changes >= customer_changes);
    };
    for (const BackupSet& set : sets) { // the shop may have been restored from one that is marked
        std::uint64_t entry = 0, hash = 0, lineage = 0, changes = 0;
        if (std::ifstream(set.ahead_mark()) >> entry >> hash >> lineage >> changes &&
            has_all({shop::EntryNumber{entry}, hash}, lineage, changes))
            std::filesystem::remove(set.ahead_mark());
    }
    if (has_all(last.cursor, last.end.point.lineage, last.customer_changes)) return;
    std::string mark;
    for (const std::uint64_t part :
         {number(last.cursor.number), last.cursor.hash, last.end.point.lineage, last.customer_changes})
        mark += std::to_string(part) + "\n";
    write_whole_file(sets.back().ahead_mark(), mark);
}

void replay_page(const replication::LogPage& page, shop::OrderState& orders, const std::string& file) {
    const std::string version = std::to_string(page.to.index);
    try {
        for (const std::string_view command : page.commands)
            orders.apply_without_result(command);
    } catch (const base::UnknownCommand&) {
        throw UnreadableBackup(file + ": has a command of a newer release before version " + version +
                               "; upgrade bookstorectl");
    }
    if (page.to.digest != 0 && page.to.digest != orders.digest())
        throw storage::CorruptionError(file +
                                       ": damaged: its commands do not give the digest that the shop " +
                                       "had at version " + version);
}

Finding verify_set(const BackupSet& set) {
    try {
        BackupReader backup(set.backup(), BackupCheck::rows);
        const LogEnd end = backup.replay_orders(set.log(), false, {}).end;
        std::string text = std::to_string(backup.contents().orders) + " orders; begun " +
                           base::to_iso8601(backup.contents().summary.at) + ", last change " +
                           base::to_iso8601(end.at);
        description_of(set.folder);
        if (exists(set.ahead_mark()))
            return {set.folder, Finding::Result::noted, text + "; has changes that the later sets lack"};
        if (end.torn_bytes == 0) return {set.folder, Finding::Result::sound, text};
        return {set.folder, Finding::Result::noted, text + "; " + describe_torn_end(end)};
    } catch (const UnreadableBackup& failure) {
        return {set.folder, Finding::Result::not_checked, failure.what()};
    } catch (const std::runtime_error& failure) {
        return {set.folder, Finding::Result::damaged,
                std::string(failure.what()) +
                    ". If this is the newest set, move it away and restart the follower."};
    }
}

} // namespace

std::vector<BackupSet> find_sets(const std::filesystem::path& folder) {
    std::error_code ignored;
    if (!std::filesystem::is_directory(folder, ignored)) return {};
    std::vector<BackupSet> sets;
    for (const auto& entry : std::filesystem::directory_iterator(folder))
        if (const auto set = set_named(entry.path()); set && entry.is_directory()) sets.push_back(*set);
    std::ranges::sort(sets, {}, &BackupSet::number);
    const BackupSet itself{folder};
    if (sets.empty() && (exists(itself.backup()) || exists(itself.log()))) return {itself};
    return sets;
}

void BackupSet::describe(const std::string& text) const {
    write_whole_file(description(), with_checksum(text));
}

std::filesystem::path choose_backup(const std::filesystem::path& source,
                                    std::optional<base::WallTime> until) {
    std::vector<BackupSet> sets = find_sets(source);
    if (sets.empty() && !until) return source;
    for (; until && !sets.empty(); sets.pop_back())
        if (CommandLogReader log(sets.back().log()); log.next() && log.end().at <= *until) break;
    if (sets.empty())
        throw std::runtime_error(source.string() +
                                 ": has no set of a following backup that was begun by that time");
    for (const BackupSet& set : sets)
        if (set.folder != sets.back().folder && exists(set.ahead_mark()))
            throw std::runtime_error(
                set.folder.string() + ": has changes that the shop has lost since, and that " +
                sets.back().folder.string() +
                " lacks. Name one of these two sets; bookstorectl verify counts their orders");
    return sets.back().folder;
}

BackupContents verify_source(const std::filesystem::path& backup, bool until_damage) {
    if (find_sets(backup).empty()) return verify_backup(backup);
    BackupReader reader(BackupSet{backup}.backup(), BackupCheck::rows);
    reader.replay_orders(BackupSet{backup}.log(), until_damage, {});
    return reader.contents();
}

FollowingFolder::FollowingFolder(const std::filesystem::path& path) : lock_(path) {
    if (const auto sets = find_sets(path); !sets.empty() && sets.back().folder == path)
        throw std::runtime_error(path.string() +
                                 ": is one set of a following backup; name the folder above it");
    for (const auto& entry : std::filesystem::directory_iterator(path))
        if (entry.path().filename().string().starts_with(ScratchFolder::prefix))
            std::filesystem::remove_all(entry.path());
}

BackupSet FollowingFolder::add(const BackupSet& finished, const std::string& day, bool continues) {
    const std::vector<BackupSet> sets = find_sets(path());
    if (const std::uint64_t ours = origin_of(sets); ours != 0 && ours != origin_of(finished))
        throw AnotherShop(path().string() +
                          ": has the backups of another shop than the one that answers, and " +
                          "stays as it is. If the shop has lost its data, restore it from this folder; " +
                          "otherwise name another folder");
    if (!continues && !sets.empty()) mark_sets_ahead_of(finished, sets);
    const std::uint64_t number = sets.empty() ? 1 : sets.back().number + 1;
    std::string name = std::to_string(number);
    name.insert(0, set_number_digits - std::min(name.size(), set_number_digits), '0');
    BackupSet added{path() / (name + "-" + day), number, day};
    storage::sync_directory(finished.folder);
    storage::rename_durably(finished.folder, added.folder);
    return added;
}

std::vector<BackupSet> FollowingFolder::remove_old(std::size_t days) {
    const std::vector<BackupSet> sets = find_sets(path());
    std::vector<BackupSet> removed;
    std::map<std::string, std::size_t> by_day;
    for (auto set = sets.rbegin(); set != sets.rend(); ++set) {
        if (exists(set->ahead_mark())) continue;
        if (++by_day[set->day] <= sets_per_day_max && by_day.size() <= days) continue;
        // A crash must not leave half a set.
        const auto doomed = path() / (std::string(ScratchFolder::prefix) + set->folder.filename().string());
        storage::rename_durably(set->folder, doomed);
        std::filesystem::remove_all(doomed);
        removed.push_back(*set);
    }
    return removed;
}

std::string describe_torn_end(const LogEnd& end) {
    return "the last " + std::to_string(end.torn_bytes) + " bytes of the log are an unfinished write";
}

BackupReader::Replayed BackupReader::replay_orders(const std::filesystem::path& log, bool until_damage,
                                                   const StoreRows& store,
                                                   std::optional<base::WallTime> until) {
    const BackupPart& part = contents_.summary.order;
    Replayed replayed{{{0, part.version, part.term, part.digest}, contents_.summary.at}};
    try {
        CommandLogReader reader(log);
        // NOLINTNEXTLINE(bugprone-unchecked-optional-access): next() throws without a first record
        const replication::LogPoint start = reader.next().value().to;
        replayed.end.point.lineage = start.lineage;
        if (!start.matches(replayed.end.point))
            throw DamagedLog(log.string() + ": belongs to another backup");
        std::uint64_t flushed_bytes = 0;
        while (const auto page = reader.next()) {
            if (until && reader.end().at > *until) break;
            replay_page(*page, orders_, log);
            replayed.end = reader.end();
            if (orders_.changed_rows() < changes_at_once &&
                replayed.end.bytes < flushed_bytes + replayed_bytes_at_once)
                continue;
            flush(store);
            flushed_bytes = replayed.end.bytes;
        }
        replayed.end.torn_bytes = reader.end().torn_bytes;
    } catch (const DamagedLog& damage) {
        if (!until_damage) throw;
        replayed.damage = damage.what();
    }
    complete_orders(store);
    replayed.digest = orders_.digest();
    replayed.cursor = orders_.cursor();
    replayed.customer_changes = orders_.customers().changes();
    return replayed;
}

Verification verify_sets(const std::filesystem::path& folder) {
    Verification verification;
    for (const BackupSet& set : find_sets(folder))
        verification.findings.push_back(verify_set(set));
    return verification;
}

} // namespace bookstore::offline
