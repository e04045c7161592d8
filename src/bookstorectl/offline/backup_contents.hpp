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
    using VisitRow = std::function<void(std::uint8_t table, const base::Row& row)>;

    /// Verifies the summary and the catalog's part. Throws as verify_backup().
    explicit BackupReader(const std::filesystem::path& file);

    /// `orders` and `unrecorded` are 0 until read_orders() has returned.
    const BackupContents& contents() const { return contents_; }
    void visit_catalog(const VisitRow& visit);
    /// Gives `into` the order group's part, cut at the catalog's position, with the confirmed sales whose
    /// orders it lacks. Calls `full` now and then, and last, to take the changes of `into`. Also verifies the
    /// part, and throws at the end, as verify_backup(), if it is damaged. Call it once.
    void read_orders(shop::OrderState& into, const std::function<void()>& full);
    /// The same, without a result.
    void verify_orders();
    /// Like verify_orders(), but decodes only the orders. It compares the other rows with their checksums.
    void count_orders();

    struct Replayed {
        LogEnd end;
        std::uint64_t digest = 0;
        std::string damage{};               ///< that `until_damage` has accepted
        shop::Cursor cursor{};              ///< the journal's last entry
        std::uint64_t customer_changes = 0; ///< corrections and erasures, which have no entries
    };
    using StoreRows = std::function<void(const base::RowChanges& rows, std::uint64_t digest)>;
    /// In place of read_orders(): gives `store`, if any, the order group's whole part, and then the changes
    /// that the commands in `log` make. Throws DamagedLog unless `until_damage`, and as verify_backup().
    /// Leaves out the records that were written after `until`.
    Replayed replay_orders(const std::filesystem::path& log, bool until_damage, const StoreRows& store,
                           std::optional<base::WallTime> until = {});

private:
    /// Adds the confirmed sales whose orders the order group has lost, and counts the orders.
    void complete_orders(shop::OrderState& into, const std::function<void()>& full);
    void visit_part(const std::string& group, const BackupPart& part, const VisitRow& visit);

    storage::sqlite::Database database_;
    BackupContents contents_;
    shop::CatalogState catalog_;
};

/// The hash of the first row of a backup's journal; 0: there is none. Verifies only that row.
std::uint64_t first_entry_of(const std::filesystem::path& file);

/// Whether the journal of a backup has this entry, and so all before it.
bool has_entry(const std::filesystem::path& file, shop::Cursor entry);

/// `text` behind a line with its checksum.
std::string with_checksum(const std::string& text);

std::string describe_torn_end(const LogEnd& end);

} // namespace bookstore::offline
