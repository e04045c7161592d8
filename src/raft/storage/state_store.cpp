#include <bookstore/raft/storage/state_store.hpp>

#include <algorithm>
#include <filesystem>
#include <limits>
#include <map>
#include <optional>
#include <stdexcept>
#include <utility>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/raft/storage/file.hpp>

#include "raft/storage/sqlite.hpp"
#include "raft/storage/state_schema.hpp"

namespace bookstore::storage {
namespace {

using Position = StateStore::Position;

constexpr std::size_t rows_per_statement = 16;
/// 64 MiB. A start after a crash reads the whole write-ahead log, and its index is in memory.
constexpr std::int64_t wal_pages_max = 16'384;

/// Whether the next rows are new: their integer keys rise, and are above the table's, which `last_key`
/// selects. One statement for all of them is half the work.
bool is_run(const base::RowChanges& changes, std::size_t at, sqlite::Statement& last_key) {
    if (changes.size() - at < rows_per_statement) return false;
    const auto first = changes[at];
    if (!std::holds_alternative<std::int64_t>(first[0])) return false;
    for (std::size_t i = at; i < at + rows_per_statement; ++i) {
        const auto change = changes[i];
        if (change.kind() != base::RowChanges::Kind::put || change.table() != first.table()) return false;
        if (i > at && change[0] <= changes[i - 1][0]) return false;
    }
    bool is_new = true;
    last_key.each(
        [&](const sqlite::Statement& row) { is_new = row.integer(0) < std::get<std::int64_t>(first[0]); });
    return is_new;
}

/// `exclusive`: SQLite keeps the index of its write-ahead log in memory, and nobody else can open the file.
/// Otherwise the index needs 32 KiB on the disk (`state.db-shm`).
std::unique_ptr<sqlite::Database> open_database(const std::filesystem::path& path,
                                                std::span<const base::Table> tables, bool exclusive) {
    auto database = std::make_unique<sqlite::Database>(path.string());
    if (exclusive) database->execute("open", "PRAGMA locking_mode = EXCLUSIVE");
    database->execute("open", state_page_size_sql);
    database->execute("open", "PRAGMA journal_mode = WAL");
    database->execute("open", "PRAGMA synchronous = NORMAL");
    // Sales of many books change the index of movements all over. SQLite's default of 2 MiB holds that index
    // only for the first 100,000 of them.
    database->execute("open", "PRAGMA cache_size = -16384");
    // Debian's SQLite overwrites deleted rows with zeros. That costs writes, and only erasable rows need it.
    const bool erasable = std::ranges::any_of(tables, &base::Table::erasable);
    database->execute("open", erasable ? "PRAGMA secure_delete = ON" : "PRAGMA secure_delete = OFF");
    prepare_schema(*database, tables);
    // A power cut may take the contents of a new file, which the log has, but not its name.
    sync_directory(path.parent_path());
    return database;
}

/// One pass of a scrub. Reading the archived rows can take hours, and one transaction for them would make the
/// write-ahead log grow all that time. So each piece is a transaction of its own, and rows that are put
/// outside the unread range enter the digest when they are committed. Then one transaction reads all other
/// rows.
class ScrubPass {
public:
    ScrubPass(const std::string& path, std::span<const base::Table> tables)
        : database_(path, sqlite::Database::Access::read_only), tables_(tables), unread_(tables.size()) {
        for (std::uint8_t table = 0; table < tables.size(); ++table) {
            const base::Table stored = as_stored(database_, tables[table]);
            if (!stored.archived || stored.columns.empty()) continue;
            sqlite::Statement last = select_rows(stored, "ORDER BY 1 DESC LIMIT 1");
            if (last.next()) unread_[table].last = key_of(read_row(last, stored, table));
        }
    }

    /// As StateStore::scrub().
    ScrubProgress read(std::size_t max_bytes) {
        ScrubProgress progress;
        for (std::uint8_t table = 0; table < tables_.size() && progress.bytes < max_bytes; ++table)
            progress.bytes += read_archived(table, max_bytes - progress.bytes);
        while (progress.bytes < max_bytes) {
            if (!loadable_) loadable_.emplace(database_.path(), tables_);
            if (!loadable_->next()) {
                loadable_->verify(archived_digest_);
                progress.pass_complete = true;
                break;
            }
            progress.bytes += bytes_of(loadable_->row());
        }
        return progress;
    }

    /// The amount that `changes`, which are not stored yet, add to the rows outside the unread range.
    /// Nothing when they remove a row of the digest: then the pass cannot go on.
    std::optional<std::uint64_t> effect_of(const base::RowChanges& changes) {
        if (in_transaction()) return 0; // which sees an earlier version
        std::uint64_t sum = 0;
        std::map<std::pair<std::uint8_t, std::int64_t>, std::uint64_t> erasable; // the rows' last hashes
        for (std::size_t i = 0; i < changes.size(); ++i) {
            const auto change = changes[i];
            const base::Table& table = tables_[change.table()];
            if (!table.archived || !table.in_digest) continue;
            if (change.kind() != base::RowChanges::Kind::put) return std::nullopt;
            const auto key = std::get<std::int64_t>(change[0]);
            const auto [after, last] = unread_[change.table()];
            if (key > after && key <= last) continue;
            const std::uint64_t hash = base::row_hash(change);
            sum += hash;
            if (!table.erasable) continue;
            const auto [known, first] = erasable.try_emplace({change.table(), key}, hash);
            sum -= first ? stored_checksum(table, key) : std::exchange(known->second, hash);
        }
        return sum;
    }
    /// Call it after each commit of the store, with the effect_of() its changes.
    void add_committed(std::uint64_t effect) { archived_digest_ += effect; }

    bool in_transaction() const { return loadable_.has_value(); }

private:
    /// Without `after`, with `last`.
    struct KeyRange {
        std::int64_t after = std::numeric_limits<std::int64_t>::min();
        std::int64_t last = after;
    };

    static std::int64_t key_of(const base::Row& row) { return std::get<std::int64_t>(row.front()); }

    sqlite::Statement select_rows(const base::Table& table, const char* clauses) {
        return {database_, "read " + std::string(table.name), select_sql(table) + ' ' + clauses};
    }

    /// 0 when there is no such row.
    std::uint64_t stored_checksum(const base::Table& table, std::int64_t key) {
        return static_cast<std::uint64_t>(database_.integer(
            "read " + std::string(table.name),
            "SELECT checksum FROM " + sqlite::quoted(table.name) + " WHERE rowid = " + std::to_string(key)));
    }

    /// Returns the bytes read; less than `max_bytes` only at the end of the range.
    std::size_t read_archived(std::uint8_t index, std::size_t max_bytes) {
        auto& [after, last] = unread_[index];
        if (after >= last) return 0;
        const base::Table table = as_stored(database_, tables_[index]);
        // No upper bound in the SQL: a damaged key would end the scan without an error.
        sqlite::Statement select = select_rows(table, "WHERE rowid > ? ORDER BY 1");
        select.bind(0, after);
        std::size_t bytes = 0;
        while (bytes < max_bytes && select.next()) {
            const base::Row row = read_row(select, table, index);
            if (key_of(row) > last) break;
            // With a damaged inner page of the tree, the pass could repeat the same rows for ever.
            if (key_of(row) <= after)
                throw CorruptionError(database_.path() + ": damaged: the rows of table " +
                                      std::string(table.name) + " are not in order");
            after = key_of(row);
            bytes += bytes_of(row);
            if (table.in_digest) archived_digest_ += checksum_of(select, table);
        }
        if (bytes < max_bytes) after = last;
        return bytes;
    }

    sqlite::Database database_; ///< not the store's connection, whose cache would hide damage
    std::span<const base::Table> tables_;
    std::vector<KeyRange> unread_;      ///< by table
    std::uint64_t archived_digest_ = 0; ///< of the archived rows outside unread_
    std::optional<StateReader> loadable_;
};

/// One open `state.db`. As StateStore, whose contract it keeps.
class StateFile {
public:
    /// On a full disk it opens the file read-only.
    StateFile(const std::filesystem::path& path, std::span<const base::Table> tables);

    /// Why the file is open read-only; empty: it is not.
    const std::string& lack_of_space() const { return lack_of_space_; }
    bool is_read_only() const { return !lack_of_space_.empty(); }

    Position load(base::StateMachine& machine);
    std::vector<base::Row> read(const base::Selection& selection);
    void apply(const base::RowChanges& changes, Position position, std::uint64_t digest);
    ScrubProgress scrub(std::size_t max_bytes);
    Position checkpoint();
    /// SQLite's own check of every page and index, then every row.
    void check_integrity();
    void close_without_checkpoint() { database_->skip_checkpoint_on_close(); }

private:
    struct TableStatements {
        base::Table table; ///< with the columns that the file has
        sqlite::Statement put;
        sqlite::Statement put_run;
        sqlite::Statement erase;
        sqlite::Statement last_key;
        std::optional<sqlite::Statement> read; ///< of an archived table
    };

    std::optional<TableStatements> prepare(const base::Table& table);
    void extend_tables(const base::RowChanges& changes);
    template <typename Write>
    void write(Write write);
    std::size_t put_or_erase(const base::RowChanges& changes, std::size_t at);

    std::span<const base::Table> tables_;
    std::string lack_of_space_; ///< set while database_ is opened
    std::unique_ptr<sqlite::Database> database_;
    std::vector<std::optional<TableStatements>> statements_; ///< by table; nothing: the file lacks it
    std::optional<ScrubPass> scrub_;                         ///< nothing: between two passes
    StoredPosition stored_;                                  ///< committed, but perhaps not durable
    std::int64_t wal_pages_kept_ = 0;                        ///< by the last checkpoint, for a reader
    std::string failure_;                                    ///< of an earlier write; empty: none
};

std::unique_ptr<sqlite::Database> open_even_without_space(const std::filesystem::path& path,
                                                          std::span<const base::Table> tables,
                                                          std::string& lack_of_space) {
    try {
        return open_database(path, tables, false);
    } catch (const sqlite::DiskFull& full) {
        lack_of_space = full.what();
    }
    return open_database(path, tables, true);
}

StateFile::StateFile(const std::filesystem::path& path, std::span<const base::Table> tables)
    : tables_(tables), database_(open_even_without_space(path, tables, lack_of_space_)) {
    for (const base::Table& table : tables_)
        statements_.push_back(prepare(table));
    stored_ = read_position(*database_);
}

auto StateFile::prepare(const base::Table& known) -> std::optional<TableStatements> {
    const base::Table table = as_stored(*database_, known);
    if (table.columns.empty()) return std::nullopt;
    const std::string name(table.name);
    TableStatements statements{table,
                               {*database_, "put into " + name, put_sql(table)},
                               {*database_, "put into " + name, put_sql(table, rows_per_statement)},
                               {*database_, "erase from " + name, erase_sql(table)},
                               {*database_, "read " + name,
                                "SELECT " + sqlite::quoted(table.columns.front().name) + " FROM " +
                                    sqlite::quoted(table.name) + " ORDER BY 1 DESC LIMIT 1"},
                               std::nullopt};
    if (table.archived)
        statements.read.emplace(*database_, "read " + name,
                                select_sql(table) + " WHERE rowid > ? ORDER BY 1 LIMIT ?");
    return statements;
}

/// Adds the tables and columns that `changes` need.
void StateFile::extend_tables(const base::RowChanges& changes) {
    for (std::size_t at = 0; at < changes.size(); ++at) {
        const auto change = changes[at];
        INVARIANT(change.table() < tables_.size());
        auto& statements = statements_[change.table()];
        if (change.kind() != base::RowChanges::Kind::put) continue;
        if (statements && change.size() <= statements->table.columns.size()) continue;
        INVARIANT(change.size() <= tables_[change.table()].columns.size());
        extend_table(*database_, tables_[change.table()], change.size());
        statements = prepare(tables_[change.table()]);
    }
}

Position StateFile::load(base::StateMachine& machine) {
    machine.clear();
    RowReader rows(*database_, tables_, RowReader::Contents::loadable);
    while (rows.next()) {
        try {
            machine.load(rows.table(), rows.row());
        } catch (const std::runtime_error& refusal) {
            throw CorruptionError(database_->path() + ": damaged: " + refusal.what());
        }
    }
    if (machine.digest() != stored_.digest) throw CorruptionError(digest_mismatch(*database_, stored_));
    return stored_.position;
}

std::vector<base::Row> StateFile::read(const base::Selection& selection) {
    INVARIANT(selection.table < tables_.size() && tables_[selection.table].archived);
    auto& statements = statements_[selection.table];
    std::vector<base::Row> rows;
    if (!statements || selection.column >= statements->table.columns.size()) return rows;
    const base::Table& table = statements->table;
    const auto take = [&](const sqlite::Statement& found) {
        base::Row row = read_row(found, table, selection.table);
        if (selection.matches(row)) rows.push_back(std::move(row));
    };
    const auto limit = static_cast<std::int64_t>(selection.limit);
    // Without a transaction, each statement would lock and unlock the file.
    std::optional<sqlite::Transaction> reading;
    if (selection.keys.size() + selection.values.size() > 1)
        reading.emplace(*database_, "read rows", "BEGIN");
    if (!selection.keys.empty()) {
        for (const std::int64_t key : selection.keys)
            statements->read->bind(0, key - 1).bind(1, 1).each(take);
        selection.sort_and_cut(rows); // a missing key has found the next row
    } else if (selection.column != 0) {
        const std::string column = sqlite::quoted(table.columns[selection.column].name);
        sqlite::Statement select(*database_, "read " + std::string(table.name),
                                 select_sql(table) + " WHERE " + column + " = ? AND " + column +
                                     " != 0 AND rowid > ? ORDER BY 1 LIMIT ?");
        for (const std::int64_t value :
             selection.values.empty() ? std::vector{selection.value} : selection.values)
            select.bind(0, value).bind(1, selection.after).bind(2, limit).each(take);
        selection.sort_and_cut(rows);
    } else {
        statements->read->bind(0, selection.after).bind(1, limit).each(take);
    }
    return rows;
}

/// After one failure every further write is refused: the contents of the disk are unknown, and a repeated
/// fsync may report success for data that the kernel has already dropped. A blocked write is no such failure.
template <typename Write>
void StateFile::write(Write write) {
    if (!failure_.empty())
        throw std::runtime_error(database_->path() + ": write refused after an earlier failure: " + failure_);
    try {
        write();
    } catch (const WriteBlocked&) {
        throw;
    } catch (const std::exception& failure) {
        failure_ = failure.what();
        close_without_checkpoint();
        throw;
    }
}

void StateFile::apply(const base::RowChanges& changes, Position position, std::uint64_t digest) {
    write([&] {
        extend_tables(changes);
        const auto effect = scrub_ ? scrub_->effect_of(changes) : std::nullopt;
        if (!effect) scrub_.reset();
        sqlite::Transaction transaction(*database_, "apply");
        for (std::size_t at = 0; at < changes.size();)
            at += put_or_erase(changes, at);
        save_position(*database_, {position, digest});
        transaction.commit();
        stored_ = {position, digest};
        if (scrub_ && effect) scrub_->add_committed(*effect);
    });
    if (database_->wal_pages() < wal_pages_kept_ + wal_pages_max) return;
    try {
        checkpoint();
    } catch (const WriteBlocked& blocked) { // the changes are stored, so the caller must not repeat them
        base::log::warning("cannot empty SQLite's write-ahead log; will try again",
                           {{"cause", blocked.what()}});
    }
}

/// Stores the change `at`, or a run that begins there. Returns how many.
std::size_t StateFile::put_or_erase(const base::RowChanges& changes, std::size_t at) {
    const auto first = changes[at];
    auto& statements = statements_[first.table()];
    if (!statements) return 1; // nothing to erase
    const base::Table& table = statements->table;
    if (first.kind() == base::RowChanges::Kind::erase_until) {
        sqlite::Statement erase(*database_, "erase from " + std::string(table.name),
                                "DELETE FROM " + sqlite::quoted(table.name) + " WHERE rowid <= ?");
        erase.bind(0, std::get<std::int64_t>(first[0])).run();
        return 1;
    }
    const bool erase = first.kind() == base::RowChanges::Kind::erase;
    const std::size_t rows = is_run(changes, at, statements->last_key) ? rows_per_statement : 1;
    auto& statement = erase ? statements->erase : rows > 1 ? statements->put_run : statements->put;
    int parameter = 0;
    for (std::size_t i = at; i < at + rows; ++i) {
        const auto change = changes[i];
        INVARIANT(erase || change.size() == table.columns.size() || table.columns[change.size()].since > 0);
        parameter = bind_change(statement, parameter, change, table);
    }
    statement.run();
    return rows;
}

ScrubProgress StateFile::scrub(std::size_t max_bytes) {
    try {
        if (!scrub_) scrub_.emplace(database_->path(), tables_);
        const ScrubProgress progress = scrub_->read(max_bytes);
        if (progress.pass_complete) scrub_.reset();
        return progress;
    } catch (...) {
        scrub_.reset();
        throw;
    }
}

Position StateFile::checkpoint() {
    // The transaction of a scrub keeps the write-ahead log from restarting. If the log outgrows the database,
    // the pass begins again.
    const auto held_by_scrub = [&] { return scrub_ && scrub_->in_transaction(); };
    if (held_by_scrub() && database_->wal_pages() >
                               std::max(wal_pages_max, database_->integer("checkpoint", "PRAGMA page_count")))
        scrub_.reset();
    write([&] {
        const bool restarted = database_->checkpoint();
        wal_pages_kept_ = restarted ? 0 : database_->wal_pages();
        if (!restarted && !held_by_scrub())
            base::log::warning("a reader keeps SQLite's write-ahead log from restarting: it grows",
                               {{"file", database_->path()}, {"wal_pages", database_->wal_pages()}});
    });
    return stored_.position;
}

void StateFile::check_integrity() {
    std::string found;
    sqlite::Statement check(*database_, "check the file", "PRAGMA integrity_check(5)");
    check.each([&](const sqlite::Statement& row) {
        if (row.text(0) != "ok") found += (found.empty() ? "" : "; ") + std::string(row.text(0));
    });
    if (!found.empty()) throw CorruptionError(database_->path() + ": damaged: " + found);
    RowReader rows(*database_, tables_);
    while (rows.next()) {
    }
    rows.verify(stored_);
}

/// A StateFile that can be replaced by another.
class SqliteState final : public StateStore {
public:
    SqliteState(const std::string& directory, std::span<const base::Table> tables)
        : files_(directory), tables_(tables) {
        files_.finish_install();
        try {
            open();
        } catch (const CorruptionError& damage) {
            const auto kept = replace_corrupt();
            base::log::error("the state is damaged: keeping the file for inspection and rebuilding the state",
                             {{"cause", damage.what()}, {"kept_as", kept}});
        }
    }

    Position load(base::StateMachine& machine) override {
        if (closed_for_space_) open();
        const auto position = file_->load(machine);
        if (file_->is_read_only()) close_for_space();
        return position;
    }
    std::vector<base::Row> read(const base::Selection& selection) override {
        auto rows = open_file().read(selection);
        if (file_->is_read_only()) close_for_space();
        return rows;
    }
    std::string preserve_corrupt() override {
        close();
        return replace_corrupt();
    }
    void apply(const base::RowChanges& changes, Position position, std::uint64_t digest) override {
        writable_file().apply(changes, position, digest);
    }
    Position checkpoint() override { return writable_file().checkpoint(); }
    ScrubProgress scrub(std::size_t max_bytes) override { return writable_file().scrub(max_bytes); }
    void require_file() override { require_inode(files_.current, inode_); }
    Position install() override {
        files_.stage_install();
        close();
        files_.finish_install();
        open();
        return file_->checkpoint();
    }

private:
    StateFile& open_file() {
        if (closed_for_space_) open();
        if (!file_)
            throw std::runtime_error(files_.current.string() + ": could not be replaced, and is closed");
        return *file_;
    }
    StateFile& writable_file() {
        if (open_file().is_read_only()) {
            close_for_space();
            throw sqlite::DiskFull(files_.current.string() + ": cannot be written: the disk is full");
        }
        return *file_;
    }
    void open() {
        file_ = std::make_unique<StateFile>(files_.current, tables_);
        inode_ = require_inode(files_.current);
        const bool known = std::exchange(closed_for_space_, false);
        if (file_->is_read_only() && !known)
            base::log::warning("the disk is full: the state can only be read until there is room",
                               {{"cause", file_->lack_of_space()}});
    }
    void close() {
        if (file_) file_->close_without_checkpoint();
        file_.reset();
        inode_ = 0;
    }
    /// An open read-only file would lock others out.
    void close_for_space() {
        close();
        closed_for_space_ = true;
    }
    std::string replace_corrupt() {
        auto kept = storage::preserve_corrupt(files_.current);
        open();
        return kept.string();
    }

    const StateFiles files_;
    const std::span<const base::Table> tables_;
    std::unique_ptr<StateFile> file_; ///< null after a failed replacement, and while closed_for_space_
    std::uint64_t inode_ = 0;         ///< of file_
    bool closed_for_space_ = false;   ///< the disk was full; the next call tries again
};

} // namespace

void require_checksum(const base::Table& table, std::uint8_t index, const base::Row& row,
                      std::uint64_t checksum) {
    if (MUTANT("ignores-checksum") || checksum == base::row_hash(index, row)) return;
    throw CorruptionError("table " + std::string(table.name) + ", row " +
                          std::to_string(std::get<std::int64_t>(row.front())) +
                          ": damaged: it does not match its checksum");
}

std::unique_ptr<StateStore> open_sqlite_state(const std::string& directory,
                                              std::span<const base::Table> tables) {
    return std::make_unique<SqliteState>(directory, tables);
}

Position inspect_sqlite_state(const std::string& directory) {
    const StateFiles files(directory);
    if (!std::filesystem::exists(files.current)) return {};
    sqlite::Database database(files.current.string(), sqlite::Database::Access::immutable);
    bool readable = false;
    try {
        readable = read_schema_version(database) > 0;
    } catch (const CorruptionError&) {
        return {}; // the next start replaces it
    }
    try {
        return readable ? read_position(database).position : Position{};
    } catch (const std::runtime_error&) {
        return {}; // a crash interrupted a checkpoint: the rest is in the write-ahead log
    }
}

Position check_sqlite_state(const std::string& directory, base::StateMachine& machine) {
    const StateFiles files(directory);
    files.finish_install();
    if (!std::filesystem::exists(files.current))
        throw CorruptionError(files.current.string() + ": is missing");
    StateFile file(files.current, machine.tables());
    file.close_without_checkpoint();
    file.check_integrity();
    return file.load(machine);
}

} // namespace bookstore::storage
