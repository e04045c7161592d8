#include <bookstore/raft/storage/log_store.hpp>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <mutex>
#include <stdexcept>
#include <system_error>
#include <utility>

#include <sys/file.h>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/log.hpp>
#include <bookstore/raft/storage/file.hpp>
#include <bookstore/raft/storage/write_blocked.hpp>

#include "raft/storage/env.hpp"
#include "raft/storage/log_record.hpp"
#include "raft/storage/log_recovery.hpp"
#include "raft/storage/log_segment.hpp"

namespace bookstore::storage {
namespace {

/// Keeps a second store out of a directory (flock on the directory itself).
class DirectoryLock {
public:
    explicit DirectoryLock(const std::filesystem::path& directory)
        : fd_(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)) {
        if (fd_ >= 0 && ::flock(fd_, LOCK_EX | LOCK_NB) == 0) return;
        const int error = errno;
        if (fd_ >= 0) ::close(fd_);
        if (error == EWOULDBLOCK) throw std::runtime_error(directory.string() + ": used by another process");
        throw std::system_error(error, std::generic_category(), directory.string() + ": lock");
    }
    ~DirectoryLock() { ::close(fd_); }
    DirectoryLock(const DirectoryLock&) = delete;
    DirectoryLock& operator=(const DirectoryLock&) = delete;

private:
    int fd_ = -1;
};

/// A log in segment files (log_segment.hpp). A write is one pwrite and one fdatasync.
class SegmentedLog final : public LogStore {
public:
    SegmentedLog(const std::filesystem::path& directory, std::size_t segment_bytes, Env& env)
        : folder_(directory / "log"),
          segment_bytes_(segment_bytes),
          env_(env),
          lock_(directory),
          allocator_(folder_, segment_bytes, env) {
        create_directory_durably(folder_);
    }

    LoadedLog load() override;
    void write(const LogWrite& write) override;
    std::size_t preallocated_bytes() override;
    ScrubProgress scrub(std::size_t max_bytes) override;
    void require_file() override;
    std::string preserve_corrupt() override;

private:
    /// Where the scrub continues.
    struct ScrubPosition {
        Lsn lsn;                        ///< offset 0: at the header of the segment
        std::optional<RecordLink> link; ///< of the record there; nothing: unknown
    };

    void repair(const RecoveredLog& found);
    void continue_behind(RecoveredLog found);
    void write_record(const LogWrite& write);
    EncodedRecord place_record(const LogWrite& write, std::uint64_t compact_term);
    Lsn end() const;
    void open_segment(std::uint64_t number);
    bool begin_segment();
    void allocate_and_compact();
    void publish_segments(std::size_t skip = 0);
    std::vector<SegmentInfo> published_segments();
    std::size_t scrub_segment(const SegmentInfo& segment, std::size_t max_bytes);
    [[noreturn]] void refuse(const std::string& operation) const;

    const std::filesystem::path folder_;
    const std::size_t segment_bytes_;
    Env& env_;
    const DirectoryLock lock_;

    bool loaded_ = false;
    std::string failure_; ///< of an earlier write; empty: none
    /// A full disk may have taken a part of this record, so the repetition writes the same bytes over it.
    std::optional<EncodedRecord> blocked_;
    LogState state_;
    RecordLink next_{1, 0};
    std::deque<SegmentInfo> segments_; ///< the last one is written to
    std::optional<File> file_;         ///< of the last segment
    std::uint64_t allocate_again_ = 0; ///< after a failure: the end of the log at which to try again
    SegmentAllocator allocator_;

    std::mutex opened_mutex_;
    std::filesystem::path opened_; ///< the path of file_, for require_file()
    std::uint64_t inode_ = 0;

    std::mutex published_mutex_;
    std::vector<SegmentInfo> published_; ///< what is durable, for scrub()
    ScrubPosition scrubbed_;             ///< of the scrubbing thread
};

LoadedLog SegmentedLog::load() {
    if (!failure_.empty()) refuse("load");
    allocator_.wait();
    file_.reset();
    try {
        auto found = read_log(folder_);
        repair(found);
        auto content = std::move(found.content);
        content.corrupt_copy_exists = corrupt_copy_of(folder_).has_value();
        continue_behind(std::move(found));
        return content;
    } catch (const CorruptionError& damage) {
        throw CorruptionError(
            std::string(damage.what()) +
            ". Votes may be lost with it, so this replica must not go on under its old name");
    }
}

/// Finishes, durably, what a crash has interrupted.
void SegmentedLog::repair(const RecoveredLog& found) {
    remove_segments(folder_, found.obsolete, env_);
    remove_unfinished_segments(folder_, env_);
    if (found.interrupted) {
        const auto& [lsn, previous_bytes] = *found.interrupted;
        File file(segment_path(folder_, lsn.segment), File::Mode::update, env_);
        base::log::warning(
            "dropping the last log record: its write was interrupted",
            {{"file", file.path().string()}, {"offset", lsn.offset}, {"bytes", previous_bytes.size()}});
        file.write_at(lsn.offset, previous_bytes);
        file.sync_data();
    }
    if (!found.segments.empty()) {
        // The sync of the last record may have failed. Another sync need not write the same pages again, so
        // the record is written again before it counts.
        const SegmentInfo& last = found.segments.back();
        File file(segment_path(folder_, last.number), File::Mode::update, env_);
        file.write_at(found.last_record, file.read_at(found.last_record, last.end - found.last_record));
        file.sync_data();
    }
    sync_directory(folder_, env_);
    // The process that created the folder may have died before its name was durable.
    sync_directory(folder_.parent_path(), env_);
}

void SegmentedLog::continue_behind(RecoveredLog found) {
    state_ = std::move(found.state);
    blocked_.reset();
    next_ = found.next;
    segments_ = std::move(found.segments);
    allocate_again_ = 0;
    allocator_.set_ready(found.preallocated);
    if (!segments_.empty()) {
        open_segment(segments_.back().number);
    } else if (!found.preallocated) {
        create_segment(folder_, 1, segment_bytes_, env_);
        allocator_.set_ready(1);
    }
    publish_segments();
    scrubbed_ = {};
    loaded_ = true;
}

void SegmentedLog::write(const LogWrite& write) {
    INVARIANT(loaded_);
    if (!failure_.empty()) refuse("write");
    try {
        write_record(write);
    } catch (const WriteBlocked&) {
        throw;
    } catch (const std::exception& failure) {
        failure_ = failure.what();
        throw;
    }
    allocate_and_compact();
    publish_segments();
}

void SegmentedLog::write_record(const LogWrite& write) {
    INVARIANT(state_.contradiction(write).empty());
    const auto compact_term = state_.compact_term(write).value_or(0);
    EncodedRecord record = blocked_ ? *std::exchange(blocked_, {}) : place_record(write, compact_term);
    try {
        file_->write_at(end().offset, record.bytes);
    } catch (const std::system_error& failure) {
        if (failure.code().value() != ENOSPC && failure.code().value() != EDQUOT) throw;
        blocked_ = std::move(record);
        throw WriteBlocked(failure.what());
    }
    file_->sync_data();
    segments_.back().end += record.bytes.size();
    next_ = record.next;
    state_.apply(write, compact_term);
    note_entries(segments_, write);
}

/// Encodes `write` for the end of the log, which moves to the next segment if that is due.
EncodedRecord SegmentedLog::place_record(const LogWrite& write, std::uint64_t compact_term) {
    auto record = encode_record(write, std::nullopt, compact_term, end(), next_);
    if (write.new_segment) {
        allocator_.wait(); // a quiet log has no later write that would begin the segment or remove old ones
        allocate_again_ = 0;
    }
    const bool full = !file_ || end().offset + record.bytes.size() > segment_bytes_ ||
                      (write.new_segment && segments_.back().has_entries);
    if (full && begin_segment()) record = encode_record(write, state_.summary(), compact_term, end(), next_);
    return record;
}

Lsn SegmentedLog::end() const {
    if (segments_.empty()) return {};
    return {segments_.back().number, segments_.back().end};
}

void SegmentedLog::open_segment(std::uint64_t number) {
    const std::lock_guard lock(opened_mutex_);
    opened_ = segment_path(folder_, number);
    file_.emplace(opened_, File::Mode::update, env_);
    inode_ = require_inode(opened_); // on overlayfs, opening may change it
}

void SegmentedLog::require_file() {
    const std::lock_guard lock(opened_mutex_);
    if (inode_ != 0) require_inode(opened_, inode_);
}

/// Continues in the preallocated segment. False if it is not ready: then the current one grows, because a
/// write must not wait until the disk has taken a whole segment.
bool SegmentedLog::begin_segment() {
    if (allocator_.busy() || !allocator_.ready()) return false;
    const auto number = *allocator_.ready();
    allocate_again_ = 0;
    allocator_.set_ready(std::nullopt);
    // A failed write may end the process, whose open files are the last copy of a removed directory.
    if (file_ && !std::filesystem::exists(segment_path(folder_, number))) return false;
    open_segment(number);
    segments_.push_back({number});
    return true;
}

std::size_t SegmentedLog::preallocated_bytes() {
    const auto here = file_ && end().offset < segment_bytes_ ? segment_bytes_ - end().offset : 0;
    const bool ready = !allocator_.busy() && allocator_.ready();
    return here + (ready ? segment_bytes_ - segment_header_bytes : 0);
}

/// The write is durable already, so a failure here is only a reason to try again later.
void SegmentedLog::allocate_and_compact() {
    if (allocator_.busy()) return;
    std::vector<std::uint64_t> obsolete;
    for (const SegmentInfo& segment : segments_) {
        if (segment.number == segments_.back().number || segment.last_index > state_.summary().base_index)
            break;
        obsolete.push_back(segment.number);
    }
    std::optional<std::uint64_t> next;
    if (!allocator_.ready() && end().offset >= allocate_again_) {
        next = segments_.back().number + 1;
        allocate_again_ = end().offset + segment_bytes_ / 4;
    }
    const auto count = obsolete.size();
    if (!next && count == 0) return;
    publish_segments(count); // scrub() must not miss segments that are being removed
    if (allocator_.start(next, std::move(obsolete)))
        segments_.erase(segments_.begin(), segments_.begin() + static_cast<std::ptrdiff_t>(count));
}

void SegmentedLog::publish_segments(std::size_t skip) {
    const std::lock_guard lock(published_mutex_);
    published_.assign(segments_.begin() + static_cast<std::ptrdiff_t>(skip), segments_.end());
}

std::vector<SegmentInfo> SegmentedLog::published_segments() {
    const std::lock_guard lock(published_mutex_);
    return published_;
}

ScrubProgress SegmentedLog::scrub(std::size_t max_bytes) {
    Lsn& at = scrubbed_.lsn;
    for (;;) {
        const auto segments = published_segments();
        const auto segment = std::find_if(segments.begin(), segments.end(),
                                          [&](const SegmentInfo& s) { return s.number >= at.segment; });
        if (segment == segments.end()) {
            scrubbed_ = {};
            return {0, true};
        }
        if (segment->number != at.segment) scrubbed_ = {{segment->number, 0}, std::nullopt};
        try {
            const auto bytes = scrub_segment(*segment, max_bytes);
            if (at.offset < segment->end) return {bytes, false};
            const bool last = segment->number == segments.back().number;
            if (last)
                scrubbed_ = {};
            else
                at = {at.segment + 1, 0};
            return {bytes, last};
        } catch (const std::system_error& failure) {
            if (failure.code() != std::errc::no_such_file_or_directory) throw;
            // Compaction may have removed it since.
            const auto now = published_segments();
            if (!now.empty() && now.front().number <= at.segment)
                throw CorruptionError(segment_path(folder_, at.segment).string() + ": damaged: missing");
        }
    }
}

/// Verifies records from the scrub position on, with the checks that load() makes. Returns their size.
std::size_t SegmentedLog::scrub_segment(const SegmentInfo& segment, std::size_t max_bytes) {
    auto& [lsn, link] = scrubbed_;
    const File file(segment_path(folder_, segment.number), File::Mode::read);
    const auto read = [&](std::size_t bytes) {
        bytes = std::min(bytes, static_cast<std::size_t>(segment.end - lsn.offset));
        file.drop_cache(lsn.offset, bytes);
        return file.read_at(lsn.offset, bytes);
    };
    if (lsn.offset == 0) {
        file.drop_cache(0, segment_header_bytes);
        verify_segment_header(file, segment.number);
        lsn.offset = segment_header_bytes;
    }
    auto bytes = read(std::max(max_bytes, record_header_bytes));
    if (const auto header = parse_record_header(bytes, lsn); header && header->record_bytes() > bytes.size())
        bytes = read(header->record_bytes());
    std::string_view rest = bytes;
    while (const auto record = find_record(rest, lsn, link)) {
        link = record->next_link();
        lsn.offset += record->record_bytes();
        rest.remove_prefix(record->record_bytes());
    }
    if (rest.size() == bytes.size())
        throw CorruptionError(file.path().string() + ": damaged: " + describe_mismatch(bytes, lsn, link));
    return bytes.size() - rest.size();
}

std::string SegmentedLog::preserve_corrupt() {
    allocator_.wait();
    file_.reset();
    loaded_ = false;
    const std::lock_guard lock(opened_mutex_);
    inode_ = 0;
    auto kept = corrupt_copy_of(folder_);
    if (kept && !contains_entries(folder_))
        std::filesystem::remove_all(folder_);
    else
        kept = storage::preserve_corrupt(folder_);
    create_directory_durably(folder_);
    return kept->string();
}

void SegmentedLog::refuse(const std::string& operation) const {
    throw std::runtime_error(folder_.string() + ": " + operation +
                             " refused after an earlier failure: " + failure_);
}

} // namespace

std::unique_ptr<LogStore> open_log(const std::string& directory, const LogOptions& options) {
    return std::make_unique<SegmentedLog>(directory, options.segment_bytes,
                                          options.env != nullptr ? *options.env : Env::posix());
}

LoadedLog inspect_log(const std::string& directory) {
    return read_log(std::filesystem::path(directory) / "log").content;
}

} // namespace bookstore::storage
