#pragma once
/// \file
/// Reads the contents of a backup.
#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>

#include <bookstore/bookstorectl/offline/backup.hpp>
#include <bookstore/bookstorectl/offline/following.hpp>
#include <bookstore/platform/base/state_machine.hpp>
#include <bookstore/shop/catalog_state.hpp>
#include <bookstore/shop/order_state.hpp>

#include "raft/storage/sqlite.hpp"

namespace bookstore::offline {

/// Rows between two checkpoints. Larger syncs would delay the purchases of a shop on the same disk.
inline constexpr std::size_t changes_at_once = 5'000;

class BackupReader {
public:
    /// Takes changes of the order group, and its digest after them.
    using StoreRows = std::function<void(const base::RowChanges& rows, std::uint64_t digest)>;

    /// Throws as verify_backup().
    explicit BackupReader(const std::filesystem::path& file, BackupCheck check = BackupCheck::checksums);

    /// `orders` and `unrecorded` are 0 until complete_orders() has returned.
    const BackupContents& contents() const { return contents_; }
    const BackupPart& part_of(const std::string& group) const;

    /// Copies the tables of a group into a new state.db in `folder`, whose path is absolute. The order group
    /// also needs the changes from complete_orders() or replay_orders().
    void write_state(const std::string& group, const std::filesystem::path& folder);
    /// Gives `store`, if any, the orders that only the catalog has, and counts the orders. Call it once.
    void complete_orders(const StoreRows& store);

    struct Replayed {
        LogEnd end;
        std::uint64_t digest = 0;
        std::string damage{};               ///< that `until_damage` has accepted
        shop::Cursor cursor{};              ///< the journal's last entry
        std::uint64_t customer_changes = 0; ///< corrections and erasures, which have no entries
    };
    /// In place of complete_orders(): first gives `store` the changes that the commands in `log` make.
    /// Throws DamagedLog unless `until_damage`.
    /// Leaves out the records that were written after `until`.
    Replayed replay_orders(const std::filesystem::path& log, bool until_damage, const StoreRows& store,
                           std::optional<base::WallTime> until = {});

private:
    using VisitRow = std::function<void(std::uint8_t table, const base::Row& row)>;

    void check_catalog(BackupCheck check);
    void load_orders(BackupCheck check);
    void verify_part(const std::string& group, const VisitRow& visit);
    void flush(const StoreRows& store);
    shop::OrderNumber last_sale(); ///< in the catalog's part

    storage::sqlite::Database database_;
    BackupContents contents_;
    shop::OrderState orders_;
    bool cuts_orders_ = false; ///< orders_ begins empty, and gets the orders up to last_sale()
};

/// The hash of the first row of a backup's journal; 0: there is none. Verifies only that row.
std::uint64_t first_entry_of(const std::filesystem::path& file);

/// Whether the journal of a backup has this entry, and so all before it.
bool has_entry(const std::filesystem::path& file, shop::Cursor entry);

/// `text` behind a line with its checksum.
std::string with_checksum(const std::string& text);

std::string describe_torn_end(const LogEnd& end);

} // namespace bookstore::offline
