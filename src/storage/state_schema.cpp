#include "storage/state_schema.hpp"

#include <array>
#include <vector>

#include <bookstore/base/bytes.hpp>
#include <bookstore/base/hash.hpp>
#include <bookstore/base/state_machine.hpp>
#include <bookstore/storage/file.hpp>

namespace bookstore::storage {
namespace {

using base::ColumnType;
using sqlite::quoted;

constexpr int schema_version = 1;

constexpr std::array position_columns{
    base::Column{"id", ColumnType::integer}, base::Column{"applied_index", ColumnType::integer},
    base::Column{"applied_term", ColumnType::integer}, base::Column{"digest", ColumnType::integer},
    base::Column{"checksum", ColumnType::integer}};
constexpr base::Table position_table{"applied_position", position_columns};

std::int64_t checksum(const StoredPosition& stored) {
    base::ByteWriter bytes;
    bytes.u64(stored.position.index);
    bytes.u64(stored.position.term);
    bytes.u64(stored.digest);
    return static_cast<std::int64_t>(base::hash64(bytes.view()));
}

/// "id" INTEGER
std::string definition(std::string_view name, std::string_view type) {
    return quoted(name) + " " + std::string(type);
}

std::string definition(const base::Column& column) {
    return definition(column.name, column.type == ColumnType::integer ? "INTEGER" : "TEXT");
}

/// With the one that the state machine does not know.
std::vector<base::Column> columns_of(const base::Table& table) {
    std::vector<base::Column> columns(table.columns.begin(), table.columns.end());
    if (table.archived) columns.push_back({"checksum", ColumnType::integer});
    return columns;
}

std::string column_list(const base::Table& table) {
    std::string list;
    for (const base::Column& column : columns_of(table))
        list += (list.empty() ? "" : ", ") + quoted(column.name);
    return list;
}

std::string create_sql(std::span<const base::Table> tables) {
    std::string sql;
    for (const base::Table& table : tables)
        sql += create_table_sql(table);
    return sql + create_table_sql(position_table) + "INSERT INTO applied_position VALUES(1, 0, 0, 0, " +
           std::to_string(checksum({})) + ");";
}

void check_columns(sqlite::Database& database, const base::Table& table) {
    std::string expected;
    for (const base::Column& column : columns_of(table))
        expected += (expected.empty() ? "" : ", ") + definition(column);
    std::string found;
    sqlite::Statement columns(database, "read the schema", "SELECT name, type FROM pragma_table_info(?)");
    columns.bind_text(0, table.name).each([&](const sqlite::Statement& row) {
        found += (found.empty() ? "" : ", ") + definition(row.text(0), row.text(1));
    });
    if (found != expected)
        throw sqlite::Error(database.path() + ": table " + std::string(table.name) + " has columns (" +
                            found + ") where this program needs (" + expected + ")");
}

/// The first read decides which version the transaction sees.
StoredPosition begin_reading(sqlite::Database& database) {
    database.execute("read the state", "BEGIN");
    return read_position(database);
}

} // namespace

void StateFiles::stage_install() const {
    rename_durably(received, next);
}

void StateFiles::finish_install() const {
    if (!std::filesystem::exists(next)) return;
    // SQLite would apply the old write-ahead log to the new database, so it must be gone, durably, before.
    std::filesystem::remove(current.string() + "-wal");
    std::filesystem::remove(current.string() + "-shm");
    remove_stepwise(current); // the rename would free it at once
    sync_directory(current.parent_path());
    rename_durably(next, current);
}

int read_schema_version(sqlite::Database& database) {
    const auto found = database.integer("read the schema version", "PRAGMA user_version");
    if (found > schema_version)
        throw sqlite::Error(database.path() + ": schema version " + std::to_string(found) +
                            " is newer than this program knows (" + std::to_string(schema_version) +
                            "); run the newer program that wrote it");
    return static_cast<int>(found);
}

void prepare_schema(sqlite::Database& database, std::span<const base::Table> tables) {
    if (read_schema_version(database) == 0) {
        const std::string operation = "create the schema";
        if (database.integer("read the schema", "SELECT count(*) FROM sqlite_schema") != 0)
            throw sqlite::Error(database.path() +
                                ": has tables but no schema version: not made by bookstored");
        sqlite::Transaction transaction(database, operation);
        database.execute(operation, create_sql(tables));
        database.execute(operation, "PRAGMA user_version = " + std::to_string(schema_version));
        transaction.commit();
    }
    require_schema(database, tables);
}

void require_schema(sqlite::Database& database, std::span<const base::Table> tables) {
    if (const auto found = read_schema_version(database); found != schema_version)
        throw sqlite::Error(database.path() + ": schema version " + std::to_string(found) +
                            " where this program needs " + std::to_string(schema_version));
    check_columns(database, position_table);
    for (const base::Table& table : tables)
        check_columns(database, table);
}

std::string create_table_sql(const base::Table& table) {
    std::string columns;
    for (const base::Column& column : columns_of(table))
        columns += columns.empty() ? definition(column) + " PRIMARY KEY NOT NULL"
                                   : ", " + definition(column) + " NOT NULL";
    // An integer key is the row id itself. WITHOUT ROWID avoids a second tree for a text key.
    const bool integer_key = table.columns.front().type == ColumnType::integer;
    return "CREATE TABLE " + quoted(table.name) + "(" + columns + ") STRICT" +
           (integer_key ? "" : ", WITHOUT ROWID") + ";";
}

std::string put_sql(const base::Table& table, std::size_t rows) {
    std::string row;
    for (std::size_t i = 0; i < columns_of(table).size(); ++i)
        row += i == 0 ? "(?" : ", ?";
    row += ')';
    std::string values = row;
    for (std::size_t i = 1; i < rows; ++i)
        values += ", " + row;
    return "INSERT OR REPLACE INTO " + quoted(table.name) + "(" + column_list(table) + ") VALUES" + values;
}

std::string erase_sql(const base::Table& table) {
    return "DELETE FROM " + quoted(table.name) + " WHERE " + quoted(table.columns.front().name) + " = ?";
}

int bind_change(sqlite::Statement& statement, int at, const base::RowChanges::Change& change,
                const base::Table& table) {
    for (std::size_t i = 0; i < change.size(); ++i, ++at) {
        const auto value = change[i];
        if (const auto* number = std::get_if<std::int64_t>(&value))
            statement.bind(at, *number);
        else
            statement.bind_text(at, std::get<std::string_view>(value));
    }
    if (table.archived && change.kind() == base::RowChanges::Kind::put)
        statement.bind(at++, static_cast<std::int64_t>(base::row_hash(change)));
    return at;
}

std::string select_sql(const base::Table& table) {
    return "SELECT " + column_list(table) + " FROM " + quoted(table.name);
}

base::Row read_row(const sqlite::Statement& select, std::span<const base::Table> tables, std::uint8_t table) {
    base::Row row;
    row.reserve(tables[table].columns.size());
    int at = 0;
    for (const base::Column& column : tables[table].columns) {
        if (column.type == ColumnType::integer)
            row.emplace_back(select.integer(at++));
        else
            row.emplace_back(std::string(select.text(at++)));
    }
    if (tables[table].archived)
        require_checksum(tables[table], table, row, checksum_of(select, tables[table]));
    return row;
}

std::uint64_t checksum_of(const sqlite::Statement& select, const base::Table& table) {
    return static_cast<std::uint64_t>(select.integer(static_cast<int>(table.columns.size())));
}

StoredPosition read_position(sqlite::Database& database) {
    StoredPosition stored;
    bool intact = false;
    sqlite::Statement select(database, "read the position",
                             "SELECT applied_index, applied_term, digest, checksum FROM applied_position");
    select.each([&](const sqlite::Statement& row) {
        stored.position = {static_cast<std::uint64_t>(row.integer(0)),
                           static_cast<std::uint64_t>(row.integer(1))};
        stored.digest = static_cast<std::uint64_t>(row.integer(2));
        intact = row.integer(3) == checksum(stored);
    });
    if (!intact)
        throw CorruptionError(database.path() +
                              ": damaged: its version is missing or does not match its checksum");
    return stored;
}

void save_position(sqlite::Database& database, const StoredPosition& stored) {
    sqlite::Statement save(
        database, "save the position",
        "UPDATE applied_position SET applied_index = ?, applied_term = ?, digest = ?, checksum = ?");
    save.bind(0, static_cast<std::int64_t>(stored.position.index));
    save.bind(1, static_cast<std::int64_t>(stored.position.term));
    save.bind(2, static_cast<std::int64_t>(stored.digest)).bind(3, checksum(stored)).run();
}

bool RowReader::next() {
    for (; table_ < tables_.size(); ++table_, select_.reset()) {
        const base::Table& table = tables_[table_];
        if (table.archived && contents_ == Contents::loadable) continue;
        if (!select_)
            select_.emplace(database_, "read " + std::string(table.name), select_sql(table) + " ORDER BY 1");
        if (!select_->next()) continue;
        row_ = read_row(*select_, tables_, table_);
        if (table.in_digest)
            digest_ += table.archived ? checksum_of(*select_, table) : base::row_hash(table_, row_);
        return true;
    }
    return false;
}

void RowReader::verify(const StoredPosition& stored) const {
    if (digest_ != stored.digest) throw CorruptionError(digest_mismatch(database_, stored));
}

std::string digest_mismatch(const sqlite::Database& database, const StoredPosition& stored) {
    return database.path() + ": damaged: its rows are not those of version " +
           std::to_string(stored.position.index) + ": they do not add up to the digest stored with it";
}

StateReader::StateReader(const std::filesystem::path& database, std::span<const base::Table> tables)
    : database_(database.string(), sqlite::Database::Access::read_only),
      stored_(begin_reading(database_)),
      rows_(database_, tables, RowReader::Contents::loadable) {}

} // namespace bookstore::storage
