#pragma once
/// \file
/// The layout of `state.db`: a state machine's tables in SQL, and a row that says which version they hold.
/// Every column is stored as itself, so `sqlite3` shows an operator what the state machine knows.
///
/// The layout only grows. A file may lack added tables and columns (`since`): they read as empty, and are
/// created when a row needs them. So earlier programs can open the file until the group's feature level has
/// risen. The schema version of a file is 1, or the highest feature level of what was added to it.
#include <cstdint>
#include <filesystem>
#include <optional>
#include <span>
#include <string>

#include <bookstore/platform/base/state_machine.hpp>
#include <bookstore/raft/storage/state_store.hpp>

#include "raft/storage/sqlite.hpp"

namespace bookstore::storage {

/// The state and its successor. Replacing the state takes two steps, so that a crash at any moment leaves the
/// old state or the new one, whole.
struct StateFiles {
    explicit StateFiles(const std::filesystem::path& directory)
        : current(directory / "state.db"),
          received(directory / "snapshot.received"),
          next(directory / "state.db.next") {}

    /// `received`, which is verified, synced and closed, becomes `next`. From now on it counts.
    void stage_install() const;
    /// `next`, if there is one, replaces `current`, which is closed. Also finishes what a crash interrupted.
    void finish_install() const;

    std::filesystem::path current;
    std::filesystem::path received; ///< from another replica; may be incomplete
    std::filesystem::path next;     ///< complete and durable
};

/// The first statement in a new file. Files of earlier releases keep their pages of 2 KiB.
inline constexpr const char* state_page_size_sql = "PRAGMA page_size = 4096";

/// Creates the tables in an empty file. Throws when the file has a newer schema, was made by another program,
/// or has other columns.
void prepare_schema(sqlite::Database& database, std::span<const base::Table> tables);
/// Throws unless the file has a schema version that this program knows, the original tables and columns of
/// `tables`, and no unknown column.
void require_schema(sqlite::Database& database, std::span<const base::Table> tables);
/// The schema version of the file, 0 when it is empty. Throws when it is newer than this program's.
int read_schema_version(sqlite::Database& database);

/// `table` with the columns that the file has; none when it lacks an added table. `schema` names an attached
/// file.
base::Table as_stored(sqlite::Database& database, const base::Table& table, std::string_view schema = "main");

/// Gives the file the first `columns` columns of `table`, and the table itself if it is missing.
void extend_table(sqlite::Database& database, const base::Table& table, std::size_t columns);

std::string create_table_sql(const base::Table& table);
/// `rows`: how many rows one statement puts. Several must all be new: SQLite then keeps no journal for the
/// statement, so a failure leaves some of them in the transaction.
std::string put_sql(const base::Table& table, std::size_t rows = 1);
std::string erase_sql(const base::Table& table);
/// Selects all columns, for read_row(); a condition may follow.
std::string select_sql(const base::Table& table, std::string_view schema = "main");
/// Binds the parameters from `at` on, with the checksum of an archived row. Returns the next parameter.
/// The change must live until the statement has run.
int bind_change(sqlite::Statement& statement, int at, const base::RowChanges::Change& change,
                const base::Table& table);
/// The row of `table`, tables()[index], that `select` has reached. Throws CorruptionError when it does not
/// match its checksum.
base::Row read_row(const sqlite::Statement& select, const base::Table& table, std::uint8_t index);
/// The stored base::row_hash() of the archived row that `select` has reached.
std::uint64_t checksum_of(const sqlite::Statement& select, const base::Table& table);
std::size_t bytes_of(const base::Row& row);

/// The version that the rows belong to, and the sum of their hashes.
struct StoredPosition {
    StateStore::Position position;
    std::uint64_t digest = 0;
};

/// Throws CorruptionError when it is missing or does not match its checksum: with a wrong position the log
/// could start again behind it and forget what it has acknowledged.
StoredPosition read_position(sqlite::Database& database);
void save_position(sqlite::Database& database, const StoredPosition& stored);

/// The text of the error for rows that do not belong to the stored digest.
std::string digest_mismatch(const sqlite::Database& database, const StoredPosition& stored);

/// Reads rows by table and key, and adds up their hashes.
class RowReader {
public:
    enum class Contents : std::uint8_t {
        all,
        loadable, ///< what base::StateMachine::load() needs: no archived rows
    };

    /// Both outlive the reader.
    RowReader(sqlite::Database& database, std::span<const base::Table> tables,
              Contents contents = Contents::all)
        : database_(database), tables_(tables), contents_(contents) {}

    /// False behind the last row.
    bool next();
    std::uint8_t table() const { return table_; }
    const base::Row& row() const { return row_; }

    std::uint64_t digest() const { return digest_; }
    /// Throws CorruptionError when all rows do not add up to the stored digest. After the last row.
    void verify(const StoredPosition& stored) const;

private:
    sqlite::Database& database_;
    std::span<const base::Table> tables_;
    const Contents contents_;
    base::Table stored_;                      ///< tables_[table_] in this file
    std::optional<sqlite::Statement> select_; ///< on tables_[table_]
    std::uint8_t table_ = 0;
    base::Row row_;
    std::uint64_t digest_ = 0;
};

/// Reads the loadable rows of one version of a state that its store goes on changing: through a connection of
/// its own, in one transaction. Until it is destroyed, SQLite's write-ahead log cannot restart and grows.
/// Thread: any one at a time, beside the store's.
class StateReader {
public:
    StateReader(const std::filesystem::path& database, std::span<const base::Table> tables);

    /// False behind the last row. Throws CorruptionError when a row cannot be read.
    bool next() { return rows_.next(); }
    /// As RowReader::verify(), with the sum of the hashes of this version's archived rows.
    void verify(std::uint64_t archived_digest) const {
        rows_.verify({stored_.position, stored_.digest - archived_digest});
    }
    std::uint8_t table() const { return rows_.table(); }
    const base::Row& row() const { return rows_.row(); }

private:
    sqlite::Database database_;
    StoredPosition stored_;
    RowReader rows_;
};

} // namespace bookstore::storage
