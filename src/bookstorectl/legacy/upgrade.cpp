#include <bookstore/bookstorectl/legacy/upgrade.hpp>

#include <algorithm>
#include <deque>
#include <map>
#include <system_error>
#include <unordered_set>
#include <utility>

#include <bookstore/bookstorectl/offline/backup.hpp>
#include <bookstore/bookstorectl/offline/backup_file.hpp>
#include <bookstore/platform/base/hash.hpp>
#include <bookstore/raft/storage/file.hpp>
#include <bookstore/shop/catalog_state.hpp>
#include <bookstore/shop/order_state.hpp>

#include "bookstorectl/legacy/old_shop.hpp"
#include "raft/storage/state_schema.hpp"
#include "shop/rows.hpp"

namespace bookstore::legacy {
namespace {

OldShop read_sources(const UpgradeRequest& request, const std::filesystem::path& scratch) {
    for (const std::filesystem::path& source : request.sources) {
        std::error_code failure;
        if (std::filesystem::is_directory(source, failure)) continue;
        if (failure) throw std::system_error(failure, source.string());
        if (request.sources.size() == 1) return read_old_backup(source);
        throw std::runtime_error(source.string() +
                                 ": is not a folder; allowed is one backup, or data directories");
    }
    OldShop old = read_old_directories(request.sources, scratch);
    old.at = request.now;
    return old;
}

// ---- Books and orders together ----

shop::Order to_order(const std::string& key, const OldPurchase& order) {
    return shop::OrderState::order_of({order.number, key, order.at, order.total, order.lines});
}

/// The old shop did the same after a start. Returns the number of new orders.
std::uint64_t record_missing_orders(OldShop& old) {
    std::uint64_t added = 0;
    for (const auto* sale : by_number(old.catalog.sales()))
        if (!sale->second.refused && old.orders.record(sale->first, sale->second)) ++added;
    return added;
}

/// The check of `audit`: copies gone from stock are copies on order.
void compare_copies(OldShop& old) {
    struct Copies {
        std::int64_t gone = 0, ordered = 0;
    };
    std::map<shop::ItemId, Copies> items;
    for (const auto& [id, book] : old.catalog.books())
        if (book.sold > 0) items[id].gone = book.sold;
    for (const auto& [key, order] : old.orders.orders())
        for (const shop::SoldLine& line : to_order(key, order).lines)
            items[line.item].ordered += line.quantity;
    std::erase_if(items, [](const auto& item) { return item.second.gone == item.second.ordered; });
    if (items.empty()) return;
    const auto& [id, copies] = *items.begin();
    old.doubts.push_back("stock and orders disagree in " + std::to_string(items.size()) +
                         " of the books (item " + std::to_string(number(id)) + ": " +
                         std::to_string(copies.gone) + " copies gone, " + std::to_string(copies.ordered) +
                         " on order); the groups are of different shops or times, or one has lost data");
}

// ---- Today's tables ----

/// The snapshot of one group, as a replica would send it for a backup.
class SnapshotFile {
public:
    /// `tables` outlive the file.
    SnapshotFile(const std::filesystem::path& path, std::span<const base::Table> tables)
        : database_(path.string()) {
        database_.execute("create", storage::state_page_size_sql);
        database_.execute("create", "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF"); // it is temporary
        storage::prepare_schema(database_, tables);
        database_.execute("write", "BEGIN");
        for (const base::Table& table : tables) {
            if (table.since > 0) break; // these come last, and a new file does not have them
            puts_.emplace_back(database_, "write",
                               storage::put_sql(tables_.emplace_back(storage::as_stored(database_, table))));
        }
    }

    template <typename... Values>
    void put(std::uint8_t table, const Values&... values) {
        base::RowChanges row;
        row.put(table, values...);
        put(row);
    }

    /// Each row has a new key.
    void put(const base::RowChanges& rows) {
        for (std::size_t i = 0; i < rows.size(); ++i) {
            const std::uint8_t table = rows[i].table();
            storage::bind_change(puts_[table], 0, rows[i], tables_[table]);
            puts_[table].run();
            digest_ += base::row_hash(rows[i]);
        }
        rows_ += rows.size();
    }

    offline::BackupPart append_to(offline::BackupWriter& backup, std::string_view group,
                                  const GroupOrigin& origin) {
        constexpr std::size_t piece_bytes = 1u << 20;
        storage::save_position(database_, {{origin.version, origin.term}, digest_});
        database_.execute("write", "COMMIT");
        const storage::File file(database_.path(), storage::File::Mode::read);
        for (std::uint64_t at = 0; at < file.size(); at += piece_bytes)
            backup.append(group, file.read_at(at, piece_bytes));
        return {origin.generation, origin.version, origin.term, rows_, digest_};
    }

private:
    std::vector<base::Table> tables_; ///< with the columns of a new file
    storage::sqlite::Database database_;
    std::deque<storage::sqlite::Statement> puts_; ///< by table
    std::uint64_t rows_ = 0;
    std::uint64_t digest_ = 0;
};

void write_orders(const OldShop& old, SnapshotFile& file) {
    std::uint64_t digest = 0;
    for (const auto* entry : by_number(old.orders.orders())) {
        const auto& [key, order] = *entry;
        const base::Row row{order.number, key, order.at, order.total, order.lines};
        file.put(shop::OrderState::orders_table, row);
        digest += base::row_hash(shop::OrderState::orders_table, row);
    }
    if (const std::size_t count = old.orders.orders().size(); count > 0)
        file.put(shop::OrderState::recorded_table, std::int64_t{1}, "1-" + std::to_string(count),
                 static_cast<std::int64_t>(digest));
}

/// Returns the number of refusals.
std::uint64_t write_catalog(const OldShop& old, SnapshotFile& file) {
    std::int64_t changes = 0;
    for (const auto& [id, entry] : old.catalog.books()) {
        const shop::Book& book = entry.book;
        file.put(shop::books_table, static_cast<std::int64_t>(number(id)), book.title, book.topic, book.cost,
                 book.stock, entry.sold, book.stock + entry.sold, ++changes);
    }
    // The old order group knew the key of every order, also after the catalog had forgotten the sale.
    std::unordered_set<std::uint64_t> hashes;
    for (const auto* order : by_number(old.orders.orders()))
        if (const std::uint64_t hash = base::hash64(order->first); hashes.insert(hash).second)
            file.put(shop::sold_keys_table, order->second.number, static_cast<std::int64_t>(hash));
    std::int64_t refusals = 0;
    for (const auto* entry : by_number(old.catalog.sales()))
        if (const auto& [key, sale] = *entry; sale.refused)
            file.put(shop::outcomes_table, ++refusals, key, sale.at, std::string_view("refusal"), sale.lines);

    using Counter = std::pair<std::string_view, std::int64_t>;
    const auto orders = static_cast<std::int64_t>(old.orders.orders().size());
    for (const auto& [name, value] : {Counter("parts", 1), Counter("open", 1), Counter("changes", changes),
                                      Counter("orders", orders), Counter("outcomes", refusals)})
        if (value > 0) file.put(shop::shop_table, name, value);
    return static_cast<std::uint64_t>(refusals);
}

} // namespace

Upgraded upgrade(const UpgradeRequest& request) {
    offline::BackupWriter backup(request.to);
    const offline::ScratchFolder scratch(std::filesystem::absolute(request.to).parent_path());
    OldShop old = read_sources(request, scratch.path());
    if (!old.catalog.open())
        throw std::runtime_error("the old shop has not loaded its first catalogue completely, and has sold "
                                 "nothing; start a new shop instead");
    Upgraded upgraded;
    upgraded.added_orders = record_missing_orders(old);
    compare_copies(old);
    upgraded.warnings = old.warnings;
    upgraded.warnings.insert(upgraded.warnings.end(), old.doubts.begin(), old.doubts.end());
    if (!old.doubts.empty() && !request.force) {
        std::string reasons = "answered orders could be missing:";
        for (const std::string& reason : upgraded.warnings)
            reasons += "\n  " + reason;
        throw IncompleteSources(reasons);
    }

    SnapshotFile orders(scratch.path() / "order", shop::OrderState().tables());
    write_orders(old, orders);
    SnapshotFile catalog(scratch.path() / "catalog", shop::CatalogState().tables());
    upgraded.refusals = write_catalog(old, catalog);
    offline::BackupSummary summary;
    summary.at = old.at;
    summary.catalog = catalog.append_to(backup, "catalog", old.catalog_origin);
    summary.order = orders.append_to(backup, "order", old.order_origin);
    const offline::BackupContents contents = backup.finish(summary, {}, offline::BackupCheck::rows);

    upgraded.catalog = old.catalog_origin;
    upgraded.order = old.order_origin;
    upgraded.books = contents.books;
    upgraded.orders = contents.orders;
    return upgraded;
}

} // namespace bookstore::legacy
