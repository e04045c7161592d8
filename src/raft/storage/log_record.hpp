#pragma once
/// \file
/// The record format of the log. A record is one durable write: all of it counts, or nothing.
///
///     offset  bytes
///     0       4      "BKL1"
///     4       4      n, the size of the body
///     8       8      the record's sequence number: the log's first is 1
///     16      8      the header hash of the record before it; 0 in the log's first
///     24      8      index of its first entry, 0: none   (in the header, so that errors can
///     32      8      number of its entries                name them when the body is damaged)
///     40      8      hash64 of the body
///     48      8      hash64 of the segment's number, the record's offset in it, and the 48 bytes above
///     56      n      body: a byte that says which parts follow, and the parts
///     56 + n  1..8   0xa5, up to the next multiple of 8, so a record never ends in a byte that was there
///     before
///
/// Numbers are little-endian. The first record of each segment repeats the log's summary, so older segments
/// are needed only for their entries.
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <bookstore/raft/storage/log_store.hpp>

namespace bookstore::storage {

/// Everything about the log but its entries.
struct LogSummary {
    VoteRecord vote;
    std::uint64_t base_index = 0;
    std::uint64_t base_term = 0;
    std::uint64_t last_index = 0;
    std::string metadata;

    bool operator==(const LogSummary&) const = default;
};

/// The place of a record. Its hash covers the place, so a copy of it elsewhere is no record.
struct Lsn {
    std::uint64_t segment = 0;
    std::uint64_t offset = 0;
};

/// Identifies a record by its number and all records before it.
struct RecordLink {
    std::uint64_t sequence = 0;
    std::uint64_t previous_hash = 0; ///< header hash of record sequence - 1

    bool operator==(const RecordLink&) const = default;
};

inline constexpr std::size_t record_header_bytes = 56;
inline constexpr std::size_t record_alignment = 8; ///< records begin and end at multiples of it

struct RecordHeader {
    RecordLink link;
    std::size_t body_bytes = 0;
    std::uint64_t first_index = 0; ///< 0: no entries
    std::uint64_t entries = 0;
    std::uint64_t body_hash = 0;
    std::uint64_t hash = 0; ///< of the header itself

    /// The size of the record, with header and padding.
    std::size_t record_bytes() const;
    RecordLink next_link() const { return {link.sequence + 1, hash}; }
    /// "record 7 (entries 12 to 15)"
    std::string name() const;
};

/// Parses the header at the beginning of `bytes`, which were read at `lsn`. Nothing if its hash is wrong.
std::optional<RecordHeader> parse_record_header(std::string_view bytes, Lsn lsn);

/// Whether `bytes`, which begin with `header`, hold the whole record unchanged.
bool is_intact(const RecordHeader& header, std::string_view bytes);

/// The intact record at `lsn`, if it continues the log. `expected`: nothing accepts any record.
std::optional<RecordHeader> find_record(std::string_view bytes, Lsn lsn,
                                        const std::optional<RecordLink>& expected);

/// Says what is wrong at `lsn`: "at offset 96, where record 3 belongs, there is record 3 (entries 2 to 2),
/// which does not match its checksum".
std::string describe_mismatch(std::string_view bytes, Lsn lsn, const std::optional<RecordLink>& expected);

struct DecodedRecord {
    std::optional<LogSummary> summary; ///< of the log before the record
    LogWrite write;
    std::uint64_t compact_term = 0; ///< term of the entry write.compact_to
};

/// Decodes an intact record. Nothing if its contents are impossible. All indexes and terms are below 2^63.
std::optional<DecodedRecord> decode_record(const RecordHeader& header, std::string_view bytes);

struct EncodedRecord {
    std::string bytes;
    RecordLink next; ///< of the record that follows
};

/// `summary`: for the first record of a segment.
EncodedRecord encode_record(const LogWrite& write, const std::optional<LogSummary>& summary,
                            std::uint64_t compact_term, Lsn lsn, RecordLink link);

/// Makes a record of any body. For tests.
EncodedRecord frame_record(std::string_view body, std::uint64_t first_index, std::uint64_t entries, Lsn lsn,
                           RecordLink link);

} // namespace bookstore::storage
