#include <bookstore/bookstorectl/offline/restore.hpp>

#include <stdexcept>
#include <utility>
#include <vector>

#include <bookstore/platform/base/random.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/raft/replication/identity.hpp>
#include <bookstore/raft/storage/file.hpp>
#include <bookstore/raft/storage/log_store.hpp>
#include <bookstore/raft/storage/state_store.hpp>
#include <bookstore/shop/order_state.hpp>

#include "bookstorectl/offline/backup_contents.hpp"
#include "bookstorectl/offline/group_folder.hpp"

namespace bookstore::offline {
namespace {

/// The folder of a group while it is written. Removed at the end, unless it was renamed.
struct UnfinishedFolder {
    explicit UnfinishedFolder(const storage::DataDirectory& directory)
        : path(directory.path() / "restore.partial") { // no process takes this name for that of a group
        std::filesystem::remove_all(path);             // left by a killed restore
        if (!directory.empty())
            throw std::runtime_error(directory.path().string() +
                                     ": is not empty, and a restore never overwrites: name an empty folder");
        std::filesystem::create_directory(path);
        std::filesystem::permissions(path, std::filesystem::perms::owner_all);
    }
    ~UnfinishedFolder() {
        std::error_code ignored;
        std::filesystem::remove_all(path, ignored);
    }
    UnfinishedFolder(const UnfinishedFolder&) = delete;
    UnfinishedFolder& operator=(const UnfinishedFolder&) = delete;

    const std::filesystem::path path;
};

/// Writes the state of a group durably. Fills `restored`, and returns the position.
storage::StateStore::Position write_state(const std::filesystem::path& folder, BackupReader& backup,
                                          const RestoreTarget& target, Restored& restored) {
    backup.write_state(target.group, folder);
    const auto machine = make_machine(target.group); // owns the tables
    const auto state = storage::open_sqlite_state(folder.string(), machine->tables());
    const bool is_order = target.group == "order";
    const BackupPart& part = backup.part_of(target.group);
    storage::StateStore::Position position{part.version, part.term};
    const auto store = [&](const base::RowChanges& rows, std::uint64_t digest) {
        state->apply(rows, position, digest);
        state->checkpoint();
        restored.digest = digest;
    };
    const auto store_orders = is_order ? BackupReader::StoreRows(store) : nullptr;
    if (restored.set.empty()) {
        backup.complete_orders(store_orders);
    } else {
        const auto replayed = backup.replay_orders(BackupSet{restored.set}.log(), target.until_damage,
                                                   store_orders, target.until);
        restored.last_change = replayed.end.at;
        restored.loss = replayed.end.torn_bytes > 0 ? describe_torn_end(replayed.end) : replayed.damage;
        if (is_order) {
            position = {replayed.end.point.index, replayed.end.point.term};
            store({}, replayed.digest);
        }
    }
    if (is_order) return position;

    // The catalog takes the later entries over when both groups run.
    shop::CatalogState catalog;
    state->load(catalog);
    catalog.apply(first_command(catalog, target.owner_code));
    restored.has_owner_link = !catalog.staff().empty();
    store(catalog.take_changes(), catalog.digest());
    return position;
}

/// A service of another user has to pass through them, whatever the umask is.
void create_parents(const std::filesystem::path& directory) {
    namespace fs = std::filesystem;
    const fs::path parent = (directory.has_filename() ? directory : directory.parent_path()).parent_path();
    if (fs::exists(parent)) return;
    create_parents(parent);
    storage::create_directory_durably(parent);
    fs::permissions(parent,
                    fs::perms::group_read | fs::perms::group_exec | fs::perms::others_read |
                        fs::perms::others_exec,
                    fs::perm_options::add);
}

} // namespace

Restored restore_backup(const std::filesystem::path& file, const std::filesystem::path& directory,
                        const RestoreTarget& target) {
    const std::vector<BackupSet> sets = find_sets(choose_backup(file, target.until));
    const std::filesystem::path base_file = sets.empty() ? file : sets.back().backup();
    BackupReader backup(base_file, target.is_checked ? BackupCheck::none : BackupCheck::checksums);
    if (const auto id = shop_id_of_backup(base_file); id != 0 && target.shop_id != 0 && id != target.shop_id)
        throw std::runtime_error(file.string() + ": is a backup of another shop (" + base::hex(id) +
                                 ") than the one that runs (" + base::hex(target.shop_id) +
                                 "); choose another backup, or stop the shop and restore both groups");
    const PrivateUmask private_files;
    // Absolute, because SQLite reads "file:..." as a URI.
    const auto path = std::filesystem::weakly_canonical(std::filesystem::absolute(directory));
    create_parents(path);
    const storage::DataDirectory data(path);
    give_to_owner_of(data.path(), data.path() / "lock"); // it stays, also after a failure
    const UnfinishedFolder folder(data);

    const BackupPart& part = backup.part_of(target.group);
    Restored restored;
    if (!sets.empty()) restored.set = sets.back().folder;
    const auto position = write_state(folder.path, backup, target, restored);
    base::Random random(base::random_seed());
    const auto first = replication::new_cluster_from_state(position, part.generation, target.slot,
                                                           target.slots, target.feature_level, random);
    {
        const auto log = storage::open_log(folder.path.string());
        log->load();
        log->write(first.write);
    }
    // With this file, doctor and the alert tell if the follower does not return.
    if (!sets.empty() && target.group == "order" && !target.rehearsal)
        storage::File(folder.path / "last-followed", storage::File::Mode::create).sync();
    if (target.group == "catalog" && !target.currency.empty())
        storage::write_currency(folder.path, target.currency);
    give_to_owner_of(data.path(), folder.path);
    if (target.rehearsal) mark_rehearsal(data.path()); // first: a crash must not leave the data without it
    storage::rename_durably(folder.path, data.path() / target.group);

    restored.node = base::hex(consensus::number(first.identity.node));
    restored.generation = first.identity.generation;
    restored.version = position.index;
    restored.unrecorded = backup.contents().unrecorded;
    return restored;
}

void mark_rehearsal(const std::filesystem::path& directory) {
    create_parents(std::filesystem::absolute(directory));
    storage::create_directory_durably(directory);
    storage::File(directory / storage::rehearsal_mark, storage::File::Mode::create).sync();
    storage::sync_directory(directory);
}

} // namespace bookstore::offline
