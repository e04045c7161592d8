#include "raft/storage/state_schema.hpp"

#include <algorithm>
#include <array>
#include <vector>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/base/feature_level.hpp>
#include <bookstore/platform/base/hash.hpp>
#include <bookstore/raft/storage/file.hpp>

namespace bookstore::storage {
namespace {

using base::ColumnType;
using sqlite::quoted;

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
    constexpr std::array types{"INTEGER", "TEXT", "BLOB"};
    return definition(column.name, types.at(static_cast<std::size_t>(column.type)));
}

base::Table with_columns(base::Table table, std::size_t count) {
    table.columns = table.columns.first(count);
    return table;
}

std::size_t original_columns(const base::Table& table) {
    return static_cast<std::size_t>(std::ranges::count(table.columns, 0u, &base::Column::since));
}

/// Leaves out the rows with 0, which nobody selects.
std::string index_sql(const base::Table& table, const base::Column& column) {
    if (!column.indexed) return {};
    const std::string name = quoted(column.name);
    return "CREATE INDEX " + sqlite::quoted(std::string(table.name) + " by " + std::string(column.name)) +
           " ON " + quoted(table.name) + "(" + name + ") WHERE " + name + " != 0;";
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
        if (table.since == 0) sql += create_table_sql(with_columns(table, original_columns(table)));
    return sql + create_table_sql(position_table) + "INSERT INTO applied_position VALUES(1, 0, 0, 0, " +
           std::to_string(checksum({})) + ");";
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
    if (std::cmp_greater(found, base::feature_level))
        throw sqlite::Error(database.path() + ": schema version " + std::to_string(found) +
                            " is newer than this program knows (" + std::to_string(base::feature_level) +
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
        database.execute(operation, "PRAGMA user_version = 1");
        transaction.commit();
    }
    require_schema(database, tables);
}

void require_schema(sqlite::Database& database, std::span<const base::Table> tables) {
    if (read_schema_version(database) < 1)
        throw sqlite::Error(database.path() + ": schema version 0 where this program needs 1 or higher");
    as_stored(database, position_table);
    for (const base::Table& table : tables)
        as_stored(database, table);
}

base::Table as_stored(sqlite::Database& database, const base::Table& table, std::string_view schema) {
    std::string found;
    std::size_t count = 0;
    // Columns that were added to an archived table follow its checksum. In other tables that name is
    // an ordinary column.
    sqlite::Statement columns(database, "read the schema",
                              "SELECT name, type FROM pragma_table_info(?, ?) ORDER BY name = ?, cid");
    columns.bind_text(2, table.archived ? "checksum" : "");
    columns.bind_text(0, table.name).bind_text(1, schema).each([&](const sqlite::Statement& row) {
        found += (count++ == 0 ? "" : ", ") + definition(row.text(0), row.text(1));
    });
    if (count == 0 && table.since > 0) return with_columns(table, 0);
    if (table.archived && count > 0) --count;
    const base::Table stored =
        with_columns(table, std::clamp(count, original_columns(table), table.columns.size()));
    std::string expected;
    for (const base::Column& column : columns_of(stored))
        expected += (expected.empty() ? "" : ", ") + definition(column);
    if (found != expected)
        throw sqlite::Error(database.path() + ": table " + std::string(table.name) + " has columns (" +
                            found + ") where this program needs (" + expected + ")");
    return stored;
}

void extend_table(sqlite::Database& database, const base::Table& table, std::size_t columns) {
    const std::size_t present = as_stored(database, table).columns.size();
    std::string sql = present == 0 ? create_table_sql(with_columns(table, columns)) : "";
    auto version = std::max(static_cast<std::uint64_t>(read_schema_version(database)), table.since);
    for (std::size_t i = present; i < columns; ++i) {
        const base::Column& column = table.columns[i];
        version = std::max(version, column.since);
        if (present == 0) continue;
        constexpr std::array defaults{"0", "''", "x''"};
        sql += "ALTER TABLE " + quoted(table.name) + " ADD COLUMN " + definition(column) +
               " NOT NULL DEFAULT " + defaults.at(static_cast<std::size_t>(column.type)) + ";" +
               index_sql(table, column);
    }
    const std::string operation = "extend " + std::string(table.name);
    sqlite::Transaction transaction(database, operation);
    database.execute(operation, sql + "PRAGMA user_version = " + std::to_string(version));
    transaction.commit();
}

std::string create_table_sql(const base::Table& table) {
    std::string columns;
    for (const base::Column& column : columns_of(table))
        columns += columns.empty() ? definition(column) + " PRIMARY KEY NOT NULL"
                                   : ", " + definition(column) + " NOT NULL";
    // An integer key is the row id itself. WITHOUT ROWID avoids a second tree for a text key.
    const bool integer_key = table.columns.front().type == ColumnType::integer;
    std::string sql = "CREATE TABLE " + quoted(table.name) + "(" + columns + ") STRICT" +
                      (integer_key ? "" : ", WITHOUT ROWID") + ";";
    for (const base::Column& column : table.columns)
        sql += index_sql(table, column);
    return sql;
}

std::string put_sql(const base::Table& table, std::size_t rows) {
    std::string row;
    for (std::size_t i = 0; i < columns_of(table).size(); ++i)
        row += i == 0 ? "(?" : ", ?";
    row += ')';
    std::string values = row;
    for (std::size_t i = 1; i < rows; ++i)
        values += ", " + row;
    return (rows > 1 ? "INSERT OR FAIL INTO " : "INSERT OR REPLACE INTO ") + quoted(table.name) + "(" +
           column_list(table) + ") VALUES" + values;
}

std::string erase_sql(const base::Table& table) {
    return "DELETE FROM " + quoted(table.name) + " WHERE " + quoted(table.columns.front().name) + " = ?";
}

int bind_change(sqlite::Statement& statement, int at, const base::RowChanges::Change& change,
                const base::Table& table) {
    const bool is_put = change.kind() == base::RowChanges::Kind::put;
    for (std::size_t i = 0; i < (is_put ? table.columns.size() : 1); ++i, ++at) {
        const ColumnType type = table.columns[i].type;
        base::RowChanges::ValueView value = std::int64_t{0};
        if (i < change.size())
            value = change[i];
        else if (type != ColumnType::integer)
            value = std::string_view();
        if (const auto* number = std::get_if<std::int64_t>(&value))
            statement.bind(at, *number);
        else if (type == ColumnType::blob)
            statement.bind_blob(at, std::get<std::string_view>(value));
        else
            statement.bind_text(at, std::get<std::string_view>(value));
    }
    if (table.archived && is_put) statement.bind(at++, static_cast<std::int64_t>(base::row_hash(change)));
    return at;
}

std::string select_sql(const base::Table& table, std::string_view schema) {
    return "SELECT " + column_list(table) + " FROM " + quoted(schema) + '.' + quoted(table.name);
}

base::Row read_row(const sqlite::Statement& select, const base::Table& table, std::uint8_t index) {
    base::Row row;
    row.reserve(table.columns.size());
    int at = 0;
    for (const base::Column& column : table.columns) {
        if (column.type == ColumnType::integer)
            row.emplace_back(select.integer(at++));
        else
            row.emplace_back(std::string(select.text(at++)));
    }
    while (table.columns[row.size() - 1].since > 0 &&
           (row.back() == base::Value(std::int64_t{0}) || row.back() == base::Value(std::string())))
        row.pop_back();
    if (table.archived) require_checksum(table, index, row, checksum_of(select, table));
    return row;
}

std::size_t bytes_of(const base::Row& row) {
    std::size_t bytes = 0;
    for (const base::Value& value : row) {
        const auto* text = std::get_if<std::string>(&value);
        bytes += text != nullptr ? text->size() : sizeof(std::int64_t);
    }
    return bytes;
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
        if (!select_) {
            stored_ = as_stored(database_, table);
            if (stored_.columns.empty()) continue;
            select_.emplace(database_, "read " + std::string(table.name),
                            select_sql(stored_) + " ORDER BY 1");
        }
        if (!select_->next()) continue;
        try {
            row_ = read_row(*select_, stored_, table_);
        } catch (const CorruptionError& damage) {
            throw CorruptionError(database_.path() + ": " + damage.what());
        }
        if (table.in_digest)
            digest_ += table.archived ? checksum_of(*select_, stored_) : base::row_hash(table_, row_);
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
