#pragma once
/// \file
/// RAII for SQLite. Every failure throws an Error that names the file, the operation, and what SQLite and the
/// system report; CorruptionError when SQLite finds the file to be corrupt; WriteBlocked when it is locked or
/// the disk is full.
///
/// Thread: any one at a time for a Database and its statements. A Database outlives its statements.
#include <cstdint>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>

#include <bookstore/raft/storage/write_blocked.hpp>

struct sqlite3;
struct sqlite3_stmt;

namespace bookstore::storage::sqlite {

class Error : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

class DiskFull : public WriteBlocked {
public:
    using WriteBlocked::WriteBlocked;
};

class Database {
public:
    enum class Access : std::uint8_t {
        write,
        read_only,
        /// Changes and creates no file. For a database that nobody has open. Ignores its write-ahead log.
        immutable,
    };

    /// Opens `path`; Access::write creates a missing file. ":memory:" is a private database in memory. Only
    /// checkpoint() empties the write-ahead log: SQLite's automatic checkpoints hide their failures.
    explicit Database(std::string path, Access access = Access::write);
    Database(const Database&) = delete;
    Database& operator=(const Database&) = delete;

    /// Attaches the file `path` as `schema`, with Access::immutable. This database must have been opened by
    /// an absolute path.
    void attach_immutable(const std::string& path, std::string_view schema);

    /// Runs SQL and ignores its rows. `operation` names it in an Error, e.g. "apply changes".
    void execute(std::string_view operation, const std::string& sql);
    /// The first column of the first row, as a number; for pragmas and counts.
    std::int64_t integer(std::string_view operation, const std::string& sql);

    /// The highest page number the write-ahead log has reached since it last restarted.
    int wal_pages() const { return wal_pages_; }

    /// Makes all committed transactions durable, and moves the write-ahead log into the database file so that
    /// it restarts. False when a reader on another connection prevents the restart: the log is durable then,
    /// and grows.
    bool checkpoint();

    /// Closing the database then leaves its write-ahead log as it is.
    void skip_checkpoint_on_close();

    [[noreturn]] void fail(std::string_view operation) const;
    const std::string& path() const { return path_; }
    sqlite3* handle() const { return handle_.get(); }

private:
    void sync_wal();

    struct Close {
        void operator()(sqlite3* handle) const;
    };

    std::string path_;
    int wal_pages_ = 0;
    std::unique_ptr<sqlite3, Close> handle_;
};

/// A prepared statement, for any number of runs. Parameters and columns count from 0. Bound values must live
/// until the run has ended.
class Statement {
public:
    Statement(Database& database, std::string operation, std::string_view sql);

    Statement& bind(int at, std::int64_t value);
    Statement& bind_text(int at, std::string_view value);
    Statement& bind_blob(int at, std::string_view value);

    /// Runs to the end and ignores rows.
    void run();
    /// The same for a statement that copies many rows. Calls `proceed` after every few hundred; when that
    /// returns false, the statement is interrupted and the result false. What it throws is passed on.
    bool run_while(const std::function<bool()>& proceed);
    /// The next row, for a run with pauses; false behind the last one. rewind() ends a run early.
    bool next();
    void rewind();

    /// Calls `visit` with each row. It may throw; the statement is ready for another run in any case.
    void each(const std::function<void(const Statement& row)>& visit);

    /// The columns of the row being visited. Views are valid until the next one.
    std::int64_t integer(int column) const;
    std::string_view text(int column) const;

private:
    struct Finalize {
        void operator()(sqlite3_stmt* handle) const;
    };

    void check_bound(int code);
    Database* database_;
    std::string operation_;
    std::unique_ptr<sqlite3_stmt, Finalize> handle_;
};

/// A transaction: rolled back unless committed.
class Transaction {
public:
    /// The default takes the write lock, so it fails before any change if another process has it. Readers
    /// pass "BEGIN".
    Transaction(Database& database, std::string operation, const char* begin = "BEGIN IMMEDIATE");
    ~Transaction();
    Transaction(const Transaction&) = delete;
    Transaction& operator=(const Transaction&) = delete;

    void commit();

private:
    Database& database_;
    std::string operation_;
    bool open_ = true;
};

/// `name` as an SQL identifier.
std::string quoted(std::string_view name);

} // namespace bookstore::storage::sqlite
