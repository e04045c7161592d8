#include "raft/storage/log_record.hpp"

#include <array>
#include <limits>
#include <utility>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/hash.hpp>

#include "raft/storage/log_segment.hpp"

namespace bookstore::storage {
namespace {

constexpr std::string_view record_magic = "BKL1";
constexpr std::array<char, record_header_bytes> zeros{};
constexpr std::string_view header_placeholder{zeros.data(), zeros.size()};
constexpr char padding = '\xa5';
constexpr std::uint64_t number_max = std::numeric_limits<std::int64_t>::max();

enum Part : std::uint8_t {
    part_summary = 1,
    part_vote = 2,
    part_truncate = 4,
    part_append = 8,
    part_compact = 16,
    part_reset = 32,
    part_metadata = 64,
    parts_known = 127,
};

std::uint64_t header_hash(std::string_view hashed, Lsn lsn) {
    base::ByteWriter bytes;
    bytes.u64(lsn.segment);
    bytes.u64(lsn.offset);
    bytes.raw(hashed);
    return base::hash64(bytes.view());
}

std::uint8_t parts_of(const LogWrite& write, bool summary) {
    return static_cast<std::uint8_t>((summary ? part_summary : 0) | (write.vote ? part_vote : 0) |
                                     (write.truncate_from ? part_truncate : 0) |
                                     (write.append.empty() ? 0 : part_append) |
                                     (write.compact_to ? part_compact : 0) | (write.reset ? part_reset : 0) |
                                     (write.metadata ? part_metadata : 0));
}

/// Enough for all but the first record of a segment and those with metadata.
std::size_t usual_bytes(const LogWrite& write) {
    constexpr std::size_t entry_bytes = 16; ///< beside its payload
    constexpr std::size_t other_parts_bytes = 64;
    std::size_t bytes = record_header_bytes + other_parts_bytes + record_alignment;
    for (const LogEntry& entry : write.append)
        bytes += entry.payload->size() + entry_bytes;
    return bytes;
}

void encode_body(base::ByteWriter& out, const LogWrite& write, const std::optional<LogSummary>& summary,
                 std::uint64_t compact_term) {
    out.u8(parts_of(write, summary.has_value()));
    if (summary) {
        out.u64(summary->vote.term);
        out.u64(summary->vote.vote);
        out.u64(summary->base_index);
        out.u64(summary->base_term);
        out.u64(summary->last_index);
        out.string(summary->metadata);
    }
    if (write.vote) {
        out.u64(write.vote->term);
        out.u64(write.vote->vote);
    }
    if (write.truncate_from) out.u64(*write.truncate_from);
    for (const LogEntry& entry : write.append) {
        out.varint(entry.term);
        out.u8(entry.kind);
        out.string(*entry.payload);
    }
    if (write.compact_to) {
        out.u64(*write.compact_to);
        out.u64(compact_term);
    }
    if (write.reset) {
        out.u64(write.reset->base_index);
        out.u64(write.reset->base_term);
    }
    if (write.metadata) out.string(*write.metadata);
}

/// `bytes`: the placeholder of the header, and the body.
EncodedRecord finish(std::string bytes, std::uint64_t first_index, std::uint64_t entries, Lsn lsn,
                     RecordLink link) {
    RecordHeader header;
    header.link = link;
    header.body_bytes = bytes.size() - record_header_bytes;
    INVARIANT(header.body_bytes <= std::numeric_limits<std::uint32_t>::max());
    base::ByteWriter out;
    out.raw(record_magic);
    out.u32(static_cast<std::uint32_t>(header.body_bytes));
    out.u64(link.sequence);
    out.u64(link.previous_hash);
    out.u64(first_index);
    out.u64(entries);
    out.u64(base::hash64(std::string_view(bytes).substr(record_header_bytes)));
    header.hash = header_hash(out.view(), lsn);
    out.u64(header.hash);
    bytes.replace(0, record_header_bytes, out.view());
    bytes.resize(header.record_bytes(), padding);
    return {std::move(bytes), header.next_link()};
}

/// Reads the parts that encode_body() wrote. Numbers out of range fail the reader.
class BodyReader {
public:
    BodyReader(const RecordHeader& header, std::string_view body) : header_(header), in_(body) {}

    std::optional<DecodedRecord> read() {
        DecodedRecord record;
        const auto parts = in_.u8();
        if ((parts & ~parts_known) != 0) return std::nullopt;
        if ((parts & part_summary) != 0) record.summary = summary();
        if ((parts & part_vote) != 0) record.write.vote = vote();
        if ((parts & part_truncate) != 0) record.write.truncate_from = number();
        if ((parts & part_append) != 0) entries(record.write.append);
        if ((parts & part_compact) != 0) {
            record.write.compact_to = number();
            record.compact_term = number();
        }
        if ((parts & part_reset) != 0) record.write.reset = reset();
        if ((parts & part_metadata) != 0) record.write.metadata = in_.string();
        if (!in_.complete() || record.write.append.size() != header_.entries) return std::nullopt;
        return record;
    }

private:
    std::uint64_t checked(std::uint64_t value) {
        if (value > number_max) in_.fail();
        return value;
    }
    std::uint64_t number() { return checked(in_.u64()); }
    VoteRecord vote() {
        const auto term = number();
        return {term, in_.u64()};
    }
    LogWrite::Reset reset() {
        const auto index = number();
        return {index, number()};
    }
    LogSummary summary() {
        LogSummary found;
        found.vote = vote();
        found.base_index = number();
        found.base_term = number();
        found.last_index = number();
        found.metadata = in_.string();
        return found;
    }
    void entries(std::vector<LogEntry>& found) {
        if (header_.first_index > number_max || header_.entries > in_.remaining()) in_.fail();
        for (std::uint64_t i = 0; i < header_.entries && !in_.failed(); ++i) {
            LogEntry entry;
            entry.index = checked(header_.first_index + i);
            entry.term = checked(in_.varint());
            entry.kind = in_.u8();
            entry.payload = std::make_shared<const std::string>(in_.string());
            found.push_back(std::move(entry));
        }
    }

    const RecordHeader& header_;
    base::ByteReader in_;
};

std::string describe(std::string_view bytes, Lsn lsn, const std::optional<RecordLink>& expected) {
    const auto header = parse_record_header(bytes, lsn);
    if (!header) {
        const auto beginning = bytes.substr(0, record_header_bytes);
        if (beginning.find_first_not_of(unwritten) == beginning.npos) return "nothing";
        return beginning.find_first_not_of('\0') == beginning.npos ? "nothing but zeros" : "no record";
    }
    if (expected && header->link.sequence != expected->sequence) return header->name();
    if (expected && header->link.previous_hash != expected->previous_hash)
        return header->name() + ", which does not continue the one before";
    if (!is_intact(*header, bytes)) return header->name() + ", which does not match its checksum";
    return header->name();
}

} // namespace

std::size_t RecordHeader::record_bytes() const {
    return (record_header_bytes + body_bytes) / record_alignment * record_alignment + record_alignment;
}

std::string RecordHeader::name() const {
    std::string text = "record " + std::to_string(link.sequence);
    if (entries == 0) return text;
    return text + " (entries " + std::to_string(first_index) + " to " +
           std::to_string(first_index + entries - 1) + ")";
}

std::optional<RecordHeader> parse_record_header(std::string_view bytes, Lsn lsn) {
    if (bytes.size() < record_header_bytes || !bytes.starts_with(record_magic)) return std::nullopt;
    base::ByteReader in(bytes.substr(record_magic.size(), record_header_bytes - record_magic.size()));
    RecordHeader header;
    header.body_bytes = in.u32();
    header.link.sequence = in.u64();
    header.link.previous_hash = in.u64();
    header.first_index = in.u64();
    header.entries = in.u64();
    header.body_hash = in.u64();
    header.hash = in.u64();
    const auto hashed = bytes.substr(0, record_header_bytes - sizeof header.hash);
    if (header.hash != header_hash(hashed, lsn)) return std::nullopt;
    return header;
}

bool is_intact(const RecordHeader& header, std::string_view bytes) {
    if (bytes.size() < header.record_bytes()) return false;
    const auto end = record_header_bytes + header.body_bytes;
    const auto rest = bytes.substr(end, header.record_bytes() - end);
    return rest.find_first_not_of(padding) == rest.npos &&
           base::hash64(bytes.substr(record_header_bytes, header.body_bytes)) == header.body_hash;
}

std::optional<RecordHeader> find_record(std::string_view bytes, Lsn lsn,
                                        const std::optional<RecordLink>& expected) {
    auto header = parse_record_header(bytes, lsn);
    if (!header || (expected && header->link != *expected) || !is_intact(*header, bytes)) return std::nullopt;
    return header;
}

std::string describe_mismatch(std::string_view bytes, Lsn lsn, const std::optional<RecordLink>& expected) {
    std::string text = "at offset " + std::to_string(lsn.offset);
    if (expected) text += ", where record " + std::to_string(expected->sequence) + " belongs,";
    return text + " there is " + describe(bytes, lsn, expected);
}

std::optional<DecodedRecord> decode_record(const RecordHeader& header, std::string_view bytes) {
    return BodyReader(header, bytes.substr(record_header_bytes, header.body_bytes)).read();
}

EncodedRecord encode_record(const LogWrite& write, const std::optional<LogSummary>& summary,
                            std::uint64_t compact_term, Lsn lsn, RecordLink link) {
    base::ByteWriter out;
    out.reserve(usual_bytes(write));
    out.raw(header_placeholder);
    encode_body(out, write, summary, compact_term);
    const auto first_index = write.append.empty() ? 0 : write.append.front().index;
    return finish(out.take(), first_index, write.append.size(), lsn, link);
}

EncodedRecord frame_record(std::string_view body, std::uint64_t first_index, std::uint64_t entries, Lsn lsn,
                           RecordLink link) {
    return finish(std::string(header_placeholder).append(body), first_index, entries, lsn, link);
}

} // namespace bookstore::storage
