#include <bookstore/raft/storage/snapshot_store.hpp>

#include <sys/stat.h>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/raft/storage/file.hpp>

#include "raft/storage/sqlite.hpp"
#include "raft/storage/state_schema.hpp"

namespace bookstore::storage {
namespace {

/// After verifying so many bytes, a copy drops its page cache and checks whether it is still wanted.
constexpr std::size_t verified_bytes_per_step = 4u << 20;
constexpr std::size_t rows_at_once = 1'024;

/// Of a file's bytes, read in steps. Sender and receiver need the same step size.
class FileChecksum {
public:
    /// False at the end of the file.
    bool step(const File& file) {
        const auto piece = file.read_uncached(bytes_, step_bytes);
        bytes_ += piece.size();
        base::ByteWriter both;
        both.u64(value_);
        both.u64(base::hash64(piece));
        value_ = base::hash64(both.view());
        return piece.size() == step_bytes;
    }
    std::uint64_t value() const { return value_; }
    std::uint64_t bytes() const { return bytes_; }

private:
    static constexpr std::size_t step_bytes = 4u << 20;
    std::uint64_t value_ = 0;
    std::uint64_t bytes_ = 0;
};

/// The time of the renaming is the copy's ctime. A database goes with its write-ahead log.
void remove_corrupt_copy(const std::filesystem::path& original, base::Duration age) {
    const auto renamed_until = std::chrono::system_clock::now() - age;
    while (const auto copy = corrupt_copy_of(original)) {
        struct stat status{};
        if (::stat(copy->c_str(), &status) != 0) return;
        if (std::chrono::system_clock::from_time_t(status.st_ctime) > renamed_until) return;
        base::log::info("removing a damaged file: it may hold erased personal data",
                        {{"file", copy->string()}});
        if (S_ISDIR(status.st_mode))
            std::filesystem::remove_all(*copy);
        else
            remove_stepwise(*copy);
    }
}

class SqliteSnapshots final : public SnapshotStore {
public:
    SqliteSnapshots(std::string directory, std::span<const base::Table> tables)
        : directory_(std::move(directory)),
          tables_(tables),
          files_(directory_),
          made_path_(std::filesystem::path(directory_) / "snapshot.made"),
          label_path_(files_.received.string() + ".label") {}

    std::uint64_t bytes_to_make() override { return bytes_to_copy(directory_); }
    std::optional<SnapshotSummary> make(const std::function<bool()>& wanted) override {
        drop_made();
        auto summary = copy_sqlite_state(directory_, tables_, 0, made_path_, wanted);
        if (!summary) return summary;
        const File& file = made_file_.emplace(made_path_, File::Mode::read);
        FileChecksum checksum;
        while (checksum.step(file)) {
            if (wanted()) continue;
            drop_made();
            return std::nullopt;
        }
        summary->checksum = checksum.value();
        return summary;
    }
    std::string read_made(std::uint64_t offset, std::size_t bytes) override {
        INVARIANT(made_file_.has_value());
        return made_file_->read_uncached(offset, bytes);
    }
    void drop_made() override {
        made_file_.reset();
        remove_stepwise(made_path_);
    }

    /// The label is in a file beside the snapshot, so that the transfer can continue after a restart.
    std::uint64_t resume(std::string_view label) override {
        close_received();
        File known(label_path_, File::Mode::create);
        if (known.read_at(0, label.size() + 1) != label) {
            remove_stepwise(files_.received);
            known.resize(0);
            known.append(label);
        }
        received_file_.emplace(files_.received, File::Mode::create);
        return received_file_->size();
    }
    void append(std::string_view piece) override {
        INVARIANT(received_file_.has_value());
        received_file_->append(piece);
        received_file_->sync_stepwise(); // verify() finds what a power cut takes nevertheless
    }
    std::optional<SnapshotSummary> verify(std::uint64_t checksum) override {
        INVARIANT(received_file_.has_value());
        if (!checksum_) {
            received_file_->sync_data();
            checksum_.emplace();
        }
        if (checksum_->step(*received_file_)) return std::nullopt;
        const auto found = *checksum_;
        close_received();
        if (found.value() != checksum)
            throw CorruptionError(files_.received.string() +
                                  ": damaged: it does not match its sender's checksum");
        sqlite::Database database(files_.received.string(), sqlite::Database::Access::immutable);
        require_schema(database, tables_);
        const auto stored = read_position(database);
        return SnapshotSummary{stored.position, 0, stored.digest, checksum, found.bytes()};
    }

    std::optional<Rows> next_rows() override {
        if (!rows_) rows_.emplace(files_.current, tables_);
        Rows rows;
        while (rows.size() < rows_at_once && rows_->next())
            rows.emplace_back(rows_->table(), rows_->row());
        if (!rows.empty()) return rows;
        rows_.reset();
        return std::nullopt;
    }
    void drop_received() override {
        rows_.reset();
        close_received();
        remove_stepwise(files_.received);
        std::filesystem::remove(label_path_);
    }
    void drop_corrupt_copies(base::Duration age) override {
        remove_corrupt_copy(files_.current, age);
        remove_corrupt_copy(std::filesystem::path(directory_) / "log", age);
    }

private:
    /// Before the file becomes state.db: closing it later would release SQLite's locks on it.
    void close_received() {
        received_file_.reset();
        checksum_.reset();
    }

    const std::string directory_;
    const std::span<const base::Table> tables_;
    const StateFiles files_;
    const std::filesystem::path made_path_, label_path_;
    std::optional<File> made_file_, received_file_;
    std::optional<FileChecksum> checksum_; ///< while the received file is verified
    std::optional<StateReader> rows_;
};

} // namespace

std::unique_ptr<SnapshotStore> open_sqlite_snapshots(const std::string& directory,
                                                     std::span<const base::Table> tables) {
    return std::make_unique<SqliteSnapshots>(directory, tables);
}

std::uint64_t bytes_to_copy(const std::string& directory) {
    sqlite::Database state(StateFiles(directory).current.string(), sqlite::Database::Access::read_only);
    return static_cast<std::uint64_t>(
        state.integer("read the size", "SELECT (page_count - freelist_count) * page_size "
                                       "FROM pragma_page_count, pragma_freelist_count, pragma_page_size"));
}

std::optional<SnapshotSummary> copy_sqlite_state(const std::string& directory,
                                                 std::span<const base::Table> tables, std::uint64_t least,
                                                 const std::filesystem::path& path,
                                                 const std::function<bool()>& wanted) {
    sqlite::Database state(StateFiles(directory).current.string(), sqlite::Database::Access::read_only);
    if (read_position(state).position.index < least || !wanted()) return std::nullopt;

    // VACUUM INTO and not SQLite's backup API: it writes the tables anew, so that damage to the structure of
    // one replica's file does not spread, and free pages are not copied.
    TemporaryFile file(path);
    // The copy may become a state, so it must have each erasable row only once.
    state.execute("copy to " + path.string(), "PRAGMA secure_delete = ON");
    sqlite::Statement vacuum(state, "copy to " + path.string(), "VACUUM INTO ?");
    vacuum.bind_text(0, path.native());
    if (!vacuum.run_while([&] { return !file.sync_stepwise() || wanted(); })) return std::nullopt;
    file.sync_data();

    sqlite::Database copy(path.string(), sqlite::Database::Access::immutable);
    const auto stored = read_position(copy);
    RowReader rows(copy, tables);
    std::uint64_t count = 0;
    for (std::size_t bytes = 0; rows.next(); ++count) {
        bytes += bytes_of(rows.row());
        if (bytes < verified_bytes_per_step) continue;
        bytes = 0;
        file.drop_cache(0, file.size());
        if (!wanted()) return std::nullopt;
    }
    if (rows.digest() != stored.digest)
        throw CorruptionError(state.path() +
                              ": damaged: its rows do not add up to the digest stored with them");
    file.keep();
    return SnapshotSummary{stored.position, count, stored.digest, 0, file.size()};
}

} // namespace bookstore::storage
