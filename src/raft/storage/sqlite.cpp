#include "raft/storage/sqlite.hpp"

#include <cerrno>
#include <cstring>
#include <exception>
#include <utility>

#include <sqlite3.h>

#include <boost/algorithm/string/replace.hpp>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/raft/storage/corruption.hpp>

namespace bookstore::storage::sqlite {
namespace {

/// How long a write waits for the lock of another process, such as an operator's sqlite3 shell.
constexpr int busy_wait_ms = 1'000;
// run_while() asks after so many instructions or written pages. A row takes about three instructions, even
// if it fills a hundred pages.
constexpr int instructions_per_question = 1'000;
constexpr int pages_per_question = 64;
constexpr int instructions_per_look = 10;

/// Tells SQLite that the file cannot change.
std::string immutable_uri(std::string path) {
    for (const auto& [sign, code] : {std::pair{"%", "%25"}, {"?", "%3f"}, {"#", "%23"}})
        boost::replace_all(path, sign, code);
    return "file:" + path + "?immutable=1";
}

} // namespace

void Database::Close::operator()(sqlite3* handle) const {
    // Every statement is finalised before: a Database outlives them.
    INVARIANT(sqlite3_close(handle) == SQLITE_OK);
}

Database::Database(std::string path, Access access) : path_(std::move(path)) {
    // SQLite's statistics take a lock for each allocation. The call has no effect once SQLite is in use.
    [[maybe_unused]] static const int configured = sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
    sqlite3* handle = nullptr;
    const int use =
        access == Access::write ? SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE : SQLITE_OPEN_READONLY;
    const bool immutable = access == Access::immutable;
    // attach_immutable() needs URIs enabled. That is safe with an absolute path, which SQLite never parses as
    // a URI.
    const bool is_uri = immutable || path_.starts_with('/');
    const std::string name = immutable ? immutable_uri(path_) : path_;
    const int code = sqlite3_open_v2(
        name.c_str(), &handle,
        use | (is_uri ? SQLITE_OPEN_URI : 0) | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE, nullptr);
    handle_.reset(handle); // most failures return a handle, too
    if (code != SQLITE_OK) fail("open");
    sqlite3_busy_timeout(handle, busy_wait_ms);
    // Replaces SQLite's own hook, which makes automatic checkpoints.
    sqlite3_wal_hook(
        handle,
        [](void* pages, sqlite3*, const char*, int count) {
            *static_cast<int*>(pages) = count;
            return SQLITE_OK;
        },
        &wal_pages_);
}

void Database::attach_immutable(const std::string& path, std::string_view schema) {
    INVARIANT(path_.starts_with('/'));
    const std::string uri = immutable_uri(path);
    Statement(*this, "attach " + path, "ATTACH ? AS " + quoted(schema)).bind_text(0, uri).run();
}

void Database::execute(std::string_view operation, const std::string& sql) {
    if (sqlite3_exec(handle(), sql.c_str(), nullptr, nullptr, nullptr) != SQLITE_OK) fail(operation);
}

std::int64_t Database::integer(std::string_view operation, const std::string& sql) {
    std::int64_t value = 0;
    Statement(*this, std::string(operation), sql).each([&](const Statement& row) { value = row.integer(0); });
    return value;
}

bool Database::checkpoint() {
    int logged = 0;
    int moved = 0;
    sqlite3_busy_timeout(handle(), 0); // a reader may stay for hours
    const int code =
        sqlite3_wal_checkpoint_v2(handle(), nullptr, SQLITE_CHECKPOINT_TRUNCATE, &logged, &moved);
    sqlite3_busy_timeout(handle(), busy_wait_ms);
    if (code == SQLITE_OK) return true;
    if ((code & 0xff) != SQLITE_BUSY) fail("checkpoint");
    sync_wal();
    return false;
}

/// As SQLite does after each commit with synchronous=FULL.
void Database::sync_wal() {
    sqlite3_file* wal = nullptr;
    if (sqlite3_file_control(handle(), "main", SQLITE_FCNTL_JOURNAL_POINTER, &wal) != SQLITE_OK) fail("sync");
    INVARIANT(wal != nullptr && wal->pMethods != nullptr); // a reader keeps it open, too
    if (wal->pMethods->xSync(wal, SQLITE_SYNC_NORMAL) != SQLITE_OK)
        throw Error(path_ + "-wal: sync: " + std::strerror(sqlite3_system_errno(handle())));
}

void Database::skip_checkpoint_on_close() {
    sqlite3_db_config(handle(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
}

void Database::fail(std::string_view operation) const {
    std::string message = path_ + ": " + std::string(operation) + ": ";
    message += handle() != nullptr ? sqlite3_errmsg(handle()) : "out of memory";
    const int code = handle() != nullptr ? sqlite3_extended_errcode(handle()) : 0;
    const int kind = code & 0xff;
    // After other failures SQLite reports the errno of an earlier one.
    const bool has_errno = kind == SQLITE_IOERR || kind == SQLITE_CANTOPEN;
    const int system_error = has_errno ? sqlite3_system_errno(handle()) : 0;
    if (system_error != 0) message += std::string(" (") + std::strerror(system_error) + ")";
    if (kind == SQLITE_CORRUPT || kind == SQLITE_NOTADB) throw CorruptionError(message);
    if (code == SQLITE_IOERR_FSYNC || code == SQLITE_IOERR_DIR_FSYNC) throw Error(message);
    if (kind == SQLITE_BUSY) throw WriteBlocked(message + " by another program, such as sqlite3");
    if (kind == SQLITE_FULL || system_error == ENOSPC || system_error == EDQUOT) throw DiskFull(message);
    throw Error(message);
}

void Statement::Finalize::operator()(sqlite3_stmt* handle) const {
    sqlite3_finalize(handle);
}

Statement::Statement(Database& database, std::string operation, std::string_view sql)
    : database_(&database), operation_(std::move(operation)) {
    sqlite3_stmt* handle = nullptr;
    const int code = sqlite3_prepare_v3(database.handle(), sql.data(), static_cast<int>(sql.size()),
                                        SQLITE_PREPARE_PERSISTENT, &handle, nullptr);
    handle_.reset(handle);
    if (code != SQLITE_OK) database.fail(operation_);
}

void Statement::check_bound(int code) {
    if (code != SQLITE_OK) database_->fail(operation_);
}

Statement& Statement::bind(int at, std::int64_t value) {
    check_bound(sqlite3_bind_int64(handle_.get(), at + 1, value));
    return *this;
}

Statement& Statement::bind_text(int at, std::string_view value) {
    // An empty view may have no address, which SQLite would take for NULL.
    const char* data = value.empty() ? "" : value.data();
    check_bound(sqlite3_bind_text64(handle_.get(), at + 1, data, value.size(), SQLITE_STATIC, SQLITE_UTF8));
    return *this;
}

Statement& Statement::bind_blob(int at, std::string_view value) {
    const char* data = value.empty() ? "" : value.data();
    check_bound(sqlite3_bind_blob64(handle_.get(), at + 1, data, value.size(), SQLITE_STATIC));
    return *this;
}

bool Statement::next() {
    const int code = sqlite3_step(handle_.get());
    if (code == SQLITE_ROW) return true;
    if (code == SQLITE_DONE) return false;
    database_->fail(operation_);
}

void Statement::rewind() {
    sqlite3_reset(handle_.get());
}

void Statement::run() {
    each([](const Statement&) {});
}

bool Statement::run_while(const std::function<bool()>& proceed) {
    struct Progress {
        const std::function<bool()>& proceed;
        sqlite3* handle;
        int instructions = 0, pages = 0; ///< since the last question
        bool stopped = false;
        std::exception_ptr failure{}; ///< SQLite's C functions cannot pass it on
    } progress{proceed, database_->handle()};
    const auto ask = [](void* context) {
        auto& asked = *static_cast<Progress*>(context);
        int written = 0, unused = 0;
        sqlite3_db_status(asked.handle, SQLITE_DBSTATUS_CACHE_WRITE, &written, &unused, 1);
        asked.pages += written;
        asked.instructions += instructions_per_look;
        if (asked.instructions < instructions_per_question && asked.pages < pages_per_question) return 0;
        asked.instructions = asked.pages = 0;
        try {
            asked.stopped = !asked.proceed();
        } catch (...) {
            asked.failure = std::current_exception();
        }
        return asked.stopped || asked.failure ? 1 : 0;
    };
    sqlite3_progress_handler(database_->handle(), instructions_per_look, ask, &progress);
    try {
        run();
    } catch (...) {
        if (!progress.failure && !progress.stopped) progress.failure = std::current_exception();
    }
    sqlite3_progress_handler(database_->handle(), 0, nullptr, nullptr);
    if (progress.failure) std::rethrow_exception(progress.failure);
    return !progress.stopped;
}

void Statement::each(const std::function<void(const Statement& row)>& visit) {
    struct Rewind {
        Statement& statement;
        ~Rewind() { statement.rewind(); }
    } const rewinding{*this};
    while (next())
        visit(*this);
}

std::int64_t Statement::integer(int column) const {
    return sqlite3_column_int64(handle_.get(), column);
}

std::string_view Statement::text(int column) const {
    // The text first: it may convert the value, and the size is that of the result.
    const auto* data = reinterpret_cast<const char*>(sqlite3_column_text(handle_.get(), column));
    const auto bytes = static_cast<std::size_t>(sqlite3_column_bytes(handle_.get(), column));
    return data == nullptr ? std::string_view{} : std::string_view{data, bytes};
}

Transaction::Transaction(Database& database, std::string operation, const char* begin)
    : database_(database), operation_(std::move(operation)) {
    database_.execute(operation_, begin);
}

Transaction::~Transaction() {
    // After some failures SQLite has already rolled back: no error.
    if (open_) sqlite3_exec(database_.handle(), "ROLLBACK", nullptr, nullptr, nullptr);
}

void Transaction::commit() {
    database_.execute(operation_, "COMMIT");
    open_ = false;
}

std::string quoted(std::string_view name) {
    std::string out = "\"";
    for (const char c : name) {
        if (c == '"') out += '"';
        out += c;
    }
    return out + '"';
}

} // namespace bookstore::storage::sqlite
