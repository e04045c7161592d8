#include <bookstore/bookstorectl/offline/backup.hpp>

#include <array>
#include <cstdio>
#include <stdexcept>
#include <system_error>
#include <utility>

#include <fcntl.h>

#include <bookstore/bookstorectl/offline/backup_file.hpp>
#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/raft/storage/file.hpp>
#include <bookstore/shop/catalog_state.hpp>
#include <bookstore/shop/customers.hpp>

#include "bookstorectl/offline/backup_contents.hpp"
#include "bookstorectl/offline/group_folder.hpp"
#include "raft/storage/state_schema.hpp"

namespace bookstore::offline {
namespace {

using storage::CorruptionError;
using storage::sqlite::Database;
using storage::sqlite::quoted;
using storage::sqlite::Statement;

constexpr std::array summary_columns{base::Column{"part", base::ColumnType::text},
                                     base::Column{"begun_at", base::ColumnType::integer},
                                     base::Column{"generation", base::ColumnType::integer},
                                     base::Column{"version", base::ColumnType::integer},
                                     base::Column{"term", base::ColumnType::integer},
                                     base::Column{"rows", base::ColumnType::integer},
                                     base::Column{"digest", base::ColumnType::integer},
                                     base::Column{"checksum", base::ColumnType::integer}};
constexpr std::array summary_tables{base::Table{"backup", summary_columns}};

base::Row to_row(std::string group, base::WallTime at, const BackupPart& part) {
    base::Row row{std::move(group), static_cast<std::int64_t>(at)};
    for (const auto number : {part.generation, part.version, part.term, part.rows, part.digest})
        row.emplace_back(static_cast<std::int64_t>(number));
    row.emplace_back(static_cast<std::int64_t>(base::row_hash(0, row)));
    return row;
}

/// Replaces the versions that the snapshot of the orders came with.
void write_summary(Database& database, const BackupSummary& summary) {
    database.execute("write the summary", "DROP TABLE applied_position");
    database.execute("write the summary", storage::create_table_sql(summary_tables[0]));
    Statement put(database, "write the summary", storage::put_sql(summary_tables[0]));
    for (const auto& [group, part] :
         {std::pair("order", summary.order), std::pair("catalog", summary.catalog)}) {
        base::RowChanges rows;
        rows.put(0, to_row(group, summary.at, part));
        storage::bind_change(put, 0, rows[0], summary_tables[0]);
        put.run();
    }
}

bool has_table(Database& database, const std::string& name) {
    return database.integer("read the schema",
                            "SELECT count(*) FROM sqlite_schema WHERE name = '" + name + "'") > 0;
}

BackupSummary read_summary(Database& database) {
    if (!has_table(database, "backup"))
        throw UnreadableBackup(database.path() + ": is a SQLite file, but not a backup of a shop");
    try {
        storage::read_schema_version(database);
    } catch (const storage::sqlite::Error& newer) {
        throw UnreadableBackup(newer.what());
    }
    BackupSummary summary;
    int intact = 0;
    storage::RowReader rows(database, summary_tables);
    while (rows.next()) {
        const auto number = [&](std::size_t column) {
            return static_cast<std::uint64_t>(std::get<std::int64_t>(rows.row().at(column)));
        };
        const auto& group = std::get<std::string>(rows.row().at(0));
        const BackupPart part{number(2), number(3), number(4), number(5), number(6)};
        summary.at = base::WallTime{static_cast<std::int64_t>(number(1))};
        (group == "order" ? summary.order : summary.catalog) = part;
        if (rows.row() == to_row(group, summary.at, part)) ++intact;
    }
    if (intact != 2)
        throw CorruptionError(database.path() + ": damaged: its summary does not match its checksums");
    return summary;
}

std::string without_checksum(const std::string& stored, const std::string& file) {
    std::string text = stored.substr(stored.find('\n') + 1);
    if (with_checksum(text) != stored)
        throw CorruptionError(file + ": damaged: the description of the shop does not match its checksum");
    return text;
}

std::string read_description(Database& database) {
    if (!has_table(database, "description")) return {};
    Statement row(database, "read the description", "SELECT text FROM description");
    return without_checksum(std::string(row.next() ? row.text(0) : ""), database.path());
}

/// Checks the header, and returns the name for SQLite. A URI reads "//a" as a host and ":memory:" as no file.
std::string database_name(const std::filesystem::path& file) {
    check_backup_header(file);
    if (file.native().starts_with("//")) return "/" + file.relative_path().string();
    return file.native().starts_with(':') ? "./" + file.string() : file.string();
}

/// Reads the number `name` from the catalog's table `shop`. A missing row means 0.
std::uint64_t shop_number(Database& database, const std::string& name) {
    return static_cast<std::uint64_t>(database.integer(
        "read " + name, "SELECT coalesce(max(value), 0) FROM shop WHERE name = '" + name + "'"));
}

std::uint64_t row_count(Database& database, const std::string& table) {
    if (!has_table(database, table)) return 0;
    return static_cast<std::uint64_t>(database.integer("count " + table, "SELECT count(*) FROM " + table));
}

/// Converts each value as storage::read_row() does. A flipped bit can change the stored type of a value
/// without changing its checksum.
std::string converted_columns(const base::Table& table) {
    constexpr std::array casts{", 0) AS INTEGER)", ", '') AS TEXT)", ", x'') AS BLOB)"};
    std::string list;
    for (const base::Column& column : table.columns)
        list += (list.empty() ? "CAST(coalesce(" : ", CAST(coalesce(") + quoted(column.name) +
                casts.at(static_cast<std::size_t>(column.type));
    return list + (table.archived ? ", CAST(checksum AS INTEGER)" : "");
}

/// Creates the tables of `group` in `into`, which is open as `file`, and fills them from the file `source`.
/// An unfinished file is worthless, so no transaction needs to be rolled back.
void copy_tables(const std::string& group, const std::string& source, Database& into, storage::File& file) {
    into.execute("copy", "PRAGMA journal_mode = OFF");
    into.execute("copy",
                 "PRAGMA secure_delete = ON"); // a page that splits must keep no copy of an erasable row
    into.attach_immutable(source, "source");
    const auto machine = make_machine(group); // owns the tables
    for (const base::Table& known : machine->tables()) {
        const base::Table table = storage::as_stored(into, known, "source");
        if (table.columns.empty()) continue;
        into.execute("copy", storage::create_table_sql(table));
        // SQLite builds the indexes anew. No checksum covers those of the source.
        Statement insert(into, "copy",
                         "INSERT INTO main." + quoted(table.name) + " SELECT " + converted_columns(table) +
                             " FROM source." + quoted(table.name));
        insert.run_while([&] {
            file.sync_stepwise();
            return true;
        });
    }
    const auto version = std::max(into.integer("copy", "PRAGMA main.user_version"),
                                  into.integer("copy", "PRAGMA source.user_version"));
    into.execute("copy", "PRAGMA main.user_version = " + std::to_string(version));
}

/// Throws std::runtime_error if an archived row of the order group is invalid.
void decode_archived(std::uint8_t table, const base::Row& row) {
    if (table == shop::OrderState::orders_table) shop::OrderState::order_of(row);
    if (table == shop::OrderState::journal_table) shop::OrderState::entry_of(row);
    if (table == shop::OrderState::customers_table) shop::CustomerRow::of(row);
}

BackupContents read_backup(const std::filesystem::path& file, BackupCheck check) {
    BackupReader backup(file, check);
    backup.complete_orders({});
    return backup.contents();
}

[[noreturn]] void refuse_existing(const std::filesystem::path& file) {
    throw std::runtime_error(file.string() + ": exists, and a backup is never overwritten");
}

bool name_is_taken(const std::filesystem::path& file) {
    std::error_code ignored; // creating the file reports it
    return std::filesystem::exists(std::filesystem::symlink_status(file, ignored));
}

/// Another command may have taken the name since the backup began.
void rename_unless_taken(const std::filesystem::path& from, const std::filesystem::path& to) {
    if (::renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), RENAME_NOREPLACE) == 0)
        return storage::sync_directory(std::filesystem::absolute(to).parent_path());
    if (name_is_taken(to)) refuse_existing(to);
    storage::rename_durably(from, to); // NFS, for one, does not know the flag
}

} // namespace

/// The snapshot of the orders becomes the backup: it is the larger one.
struct BackupWriter::Impl {
    explicit Impl(const std::filesystem::path& file)
        : path(file),
          folder(std::filesystem::absolute(file).parent_path()),
          order(folder.path() / "order"),
          catalog(folder.path() / "catalog") {}

    void join(const BackupSummary& summary, const std::string& description) {
        Database database(order.path());
        copy_tables("catalog", database_name(catalog.path()), database, order);
        write_summary(database, summary);
        if (description.empty()) return;
        database.execute("describe the shop", "CREATE TABLE description(text TEXT NOT NULL)");
        const std::string text = with_checksum(description);
        Statement(database, "describe the shop", "INSERT INTO description VALUES(?)")
            .bind_text(0, text)
            .run();
    }

    std::filesystem::path path;
    ScratchFolder folder; ///< of its own: two commands may name the same file
    storage::TemporaryFile order;
    storage::TemporaryFile catalog;
};

BackupWriter::BackupWriter(const std::filesystem::path& file) {
    if (name_is_taken(file)) refuse_existing(file);
    if (!file.has_filename()) throw std::runtime_error("'" + file.string() + "': is not the name of a file");
    impl_ = std::make_unique<Impl>(file);
}

BackupWriter::~BackupWriter() = default;

void BackupWriter::append(std::string_view group, std::string_view bytes) {
    storage::File& file = group == "order" ? impl_->order : impl_->catalog;
    file.append(bytes);
    file.sync_stepwise();
}

BackupContents BackupWriter::finish(const BackupSummary& summary, const std::string& description,
                                    BackupCheck check) {
    impl_->join(summary, description);
    impl_->order.sync();
    auto contents = read_backup(impl_->order.path(), check);
    rename_unless_taken(impl_->order.path(), impl_->path);
    return contents;
}

std::string with_checksum(const std::string& text) {
    return base::hex(base::hash64(text)) + "\n" + text;
}

std::string description_of(const std::filesystem::path& backup) {
    const BackupSet set{backup};
    if (std::error_code ignored; exists(set.description(), ignored)) {
        const storage::File file(set.description(), storage::File::Mode::read);
        return without_checksum(file.read_at(0, file.size()), set.description());
    }
    Database database(database_name(find_sets(backup).empty() ? backup : set.backup()),
                      Database::Access::immutable);
    return read_description(database);
}

bool has_entry(const std::filesystem::path& file, shop::Cursor entry) {
    if (first_entry_of(file) == 0) return entry == shop::Cursor{}; // it may lack the table
    Database database(database_name(file), Database::Access::immutable);
    const std::string sql = "SELECT coalesce(max(hash), 0) FROM journal WHERE number = ";
    return entry == shop::Cursor{} ||
           static_cast<std::uint64_t>(database.integer(
               "read the journal", sql + std::to_string(number(entry.number)))) == entry.hash;
}

std::uint64_t shop_id_of_backup(const std::filesystem::path& file) {
    try {
        Database database(database_name(file), Database::Access::immutable);
        return shop_number(database, "shop_id");
    } catch (const std::runtime_error&) {
        return 0;
    }
}

BackupOrigin origin_of_backup(const std::filesystem::path& file) {
    Database database(database_name(file), Database::Access::immutable);
    BackupOrigin origin{shop_number(database, "shop_id"), shop_number(database, "restored"),
                        shop_number(database, "confirmed")};
    if (!has_table(database, "waiting_entries")) return origin;
    const auto waiting =
        database.integer("read the journal", "SELECT coalesce(max(number), 0) FROM waiting_entries");
    origin.journal = std::max(origin.journal, static_cast<std::uint64_t>(waiting));
    return origin;
}

BackupContents verify_backup(const std::filesystem::path& file) {
    return read_backup(file, BackupCheck::rows);
}

std::uint64_t first_entry_of(const std::filesystem::path& file) {
    constexpr auto index = shop::OrderState::journal_table;
    Database database(database_name(file), Database::Access::immutable);
    const shop::OrderState state; // owns the tables
    const base::Table journal = storage::as_stored(database, state.tables()[index]);
    if (journal.columns.empty()) return 0;
    Statement first(database, "read the journal", storage::select_sql(journal) + " ORDER BY 1 LIMIT 1");
    return first.next() ? base::row_hash(index, storage::read_row(first, journal, index)) : 0;
}

BackupReader::BackupReader(const std::filesystem::path& file, BackupCheck check)
    : database_(database_name(file), Database::Access::immutable) {
    contents_.summary = read_summary(database_);
    read_description(database_);
    check_catalog(check);
    load_orders(check);

    contents_.bytes = std::filesystem::file_size(file);
    contents_.books = row_count(database_, "books");
    contents_.keys = row_count(database_, "sold_keys") + row_count(database_, "outcomes");

    // Without a journal, the catalog cannot learn of later orders, and would sell their copies again.
    cuts_orders_ = orders_.cursor() == shop::Cursor{} && orders_.last_number() > last_sale();
    if (cuts_orders_) orders_.clear();
}

void BackupReader::check_catalog(BackupCheck check) {
    if (check == BackupCheck::none) return;
    shop::CatalogState catalog;
    verify_part("catalog", [&](std::uint8_t table, const base::Row& row) {
        if (check == BackupCheck::rows && !catalog.tables()[table].archived) catalog.load(table, row);
    });
}

void BackupReader::load_orders(BackupCheck check) {
    const auto load = [&](std::uint8_t table, const base::Row& row) {
        if (!orders_.tables()[table].archived)
            orders_.load(table, row);
        else if (check == BackupCheck::rows)
            decode_archived(table, row);
    };
    if (check != BackupCheck::none) return verify_part("order", load);

    storage::RowReader rows(database_, orders_.tables(), storage::RowReader::Contents::loadable);
    while (rows.next())
        load(rows.table(), rows.row());
}

shop::OrderNumber BackupReader::last_sale() {
    return shop::OrderNumber{shop_number(database_, "orders")};
}

const BackupPart& BackupReader::part_of(const std::string& group) const {
    return group == "order" ? contents_.summary.order : contents_.summary.catalog;
}

void BackupReader::write_state(const std::string& group, const std::filesystem::path& folder) {
    if (group == "order" && cuts_orders_) return;
    storage::File file(storage::StateFiles(folder).current, storage::File::Mode::truncate);
    Database state(file.path());
    state.execute("copy", storage::state_page_size_sql);
    storage::prepare_schema(state, {});
    copy_tables(group, database_.path(), state, file);
    const BackupPart& part = part_of(group);
    storage::save_position(state, {{part.version, part.term}, part.digest});
    file.sync();
}

void BackupReader::flush(const StoreRows& store) {
    const base::RowChanges rows = orders_.take_changes();
    if (store) store(rows, orders_.digest());
    orders_.changes_stored();
}

void BackupReader::complete_orders(const StoreRows& store) {
    const auto record_all = [&](const base::Table& table, std::uint8_t index) {
        const shop::OrderNumber last = last_sale();
        Statement rows(database_, "read " + std::string(table.name),
                       storage::select_sql(table) + " ORDER BY 1");
        while (rows.next()) {
            const shop::OrderNumber order{static_cast<std::uint64_t>(rows.integer(0))};
            if (order > last || orders_.is_recorded(order)) continue;
            orders_.apply(
                shop::RecordOrder{shop::OrderState::order_of(storage::read_row(rows, table, index))});
            if (orders_.changed_rows() >= changes_at_once) flush(store);
        }
    };
    if (cuts_orders_)
        record_all(orders_.tables()[shop::OrderState::orders_table], shop::OrderState::orders_table);
    record_all(shop::CatalogState().tables()[shop::confirmed_table], shop::confirmed_table);
    flush(store);

    for (const auto& [first, last] : orders_.recorded({}, SIZE_MAX))
        contents_.orders += number(last) - number(first) + 1;
    Statement sales(database_, "read the sales", "SELECT number FROM sales");
    while (sales.next())
        if (!orders_.is_recorded(shop::OrderNumber{static_cast<std::uint64_t>(sales.integer(0))}))
            ++contents_.unrecorded;
}

void BackupReader::verify_part(const std::string& group, const VisitRow& visit) {
    const auto machine = make_machine(group); // owns the tables
    storage::RowReader rows(database_, machine->tables());
    std::uint64_t count = 0;
    for (; rows.next(); ++count)
        visit(rows.table(), rows.row());
    if (const BackupPart& part = part_of(group); count != part.rows || rows.digest() != part.digest)
        throw CorruptionError(database_.path() + ": damaged: the rows of the " + group +
                              " group do not add up to the digest stored with them");
}

} // namespace bookstore::offline
