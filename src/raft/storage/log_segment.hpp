#pragma once
/// \file
/// The files of the log. Segments are numbered from 1: `0000000001.log`.
///
/// A segment is preallocated: filled to its full size and synced before it gets its name. So appending a
/// record changes neither the length nor the place of the file, its sync needs no file system metadata, and a
/// segment shorter than its header says is damaged. The last segment may be a preallocated one without
/// records.
///
///     offset  bytes
///     0       4      "BKS" and the format, '2'
///     4       4      zeros
///     8       8      the segment's number
///     16      8      the size it was created with; it may have grown since
///     24      8      hash64 of the 24 bytes above
///     32             records (log_record.hpp), then unused space
///
/// Unused space holds `unwritten` up to the original size, and zeros behind it. Zeros within the original
/// size are damage: disks and file systems return them for blocks that they have lost.
///
/// Any change to the format of segments or records needs another format number, and a new segment to begin
/// with. An older program then refuses the log and does not take it for damaged.
#include <cstdint>
#include <filesystem>
#include <future>
#include <optional>
#include <string>
#include <vector>

#include <bookstore/raft/storage/file.hpp>

#include "raft/storage/env.hpp"

namespace bookstore::storage {

inline constexpr std::size_t segment_header_bytes = 32;
inline constexpr char segment_format = '2';
inline constexpr char first_segment_format = '1'; ///< only `bookstorectl upgrade` reads it
inline constexpr char unwritten = '\xf7'; ///< occurs in no UTF-8 text and is not what erased flash reads as

std::filesystem::path segment_path(const std::filesystem::path& folder, std::uint64_t number);
/// The numbers in ascending order. Other files are ignored.
std::vector<std::uint64_t> list_segments(const std::filesystem::path& folder);

std::string encode_segment_header(std::uint64_t number, std::uint64_t original_bytes);

struct SegmentHeader {
    char format = segment_format;
    std::uint64_t original_bytes = 0;
};
/// Throws CorruptionError when the header is not that of segment `number` or the file has become shorter;
/// std::runtime_error when a newer program wrote it.
SegmentHeader read_segment_header(const File& file, std::uint64_t number);
/// Returns the original size. Throws as read_segment_header(), and std::runtime_error for an older format.
std::uint64_t verify_segment_header(const File& file, std::uint64_t number);

/// Creates a preallocated segment, durably. Removes it again after a failure.
void create_segment(const std::filesystem::path& folder, std::uint64_t number, std::size_t bytes, Env& env);
/// Durable on return. Missing segments are no error.
void remove_segments(const std::filesystem::path& folder, const std::vector<std::uint64_t>& numbers,
                     Env& env);
/// Removes files that a crash has left of create_segment().
void remove_unfinished_segments(const std::filesystem::path& folder, Env& env);

/// Creates the next segment and removes obsolete ones on a thread of its own, so that appending never waits
/// for it. Failures are logged and change nothing: the log then continues in the segment that it has. Thread:
/// any one at a time.
class SegmentAllocator {
public:
    /// `env` outlives the allocator.
    SegmentAllocator(std::filesystem::path folder, std::size_t segment_bytes, Env& env);
    ~SegmentAllocator();
    SegmentAllocator(const SegmentAllocator&) = delete;
    SegmentAllocator& operator=(const SegmentAllocator&) = delete;

    /// Not while busy(). `next`: the segment to create, if any. False: no thread could be started.
    bool start(std::optional<std::uint64_t> next, std::vector<std::uint64_t> obsolete);
    bool busy();
    void wait();

    /// The preallocated segment that is ready for use.
    std::optional<std::uint64_t> ready() const { return ready_; }
    void set_ready(std::optional<std::uint64_t> number) { ready_ = number; }

private:
    std::filesystem::path folder_;
    std::size_t segment_bytes_;
    Env& env_;
    std::optional<std::uint64_t> ready_;
    std::optional<std::uint64_t> creating_;
    std::future<bool> created_;
};

} // namespace bookstore::storage
