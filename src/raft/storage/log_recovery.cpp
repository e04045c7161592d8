#include "raft/storage/log_recovery.hpp"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <system_error>
#include <utility>

namespace bookstore::storage {
namespace {

constexpr std::size_t sector_bytes = 512;

struct Segment {
    std::uint64_t number = 0;
    std::size_t original_bytes = 0;
    std::filesystem::path path;
    std::string bytes;

    std::string_view from(std::uint64_t offset) const { return std::string_view(bytes).substr(offset); }
    std::string_view range(std::size_t begin, std::size_t end) const {
        return std::string_view(bytes).substr(begin, end - begin);
    }
};

bool consists_of(std::string_view bytes, char byte) {
    return bytes.find_first_not_of(byte) == bytes.npos;
}

/// The offset behind the last byte that was written.
std::size_t used_bytes(const Segment& segment) {
    const auto grown = segment.bytes.find_last_not_of('\0');
    if (grown != std::string::npos && grown >= segment.original_bytes) return grown + 1;
    const auto last = segment.range(0, segment.original_bytes).find_last_not_of(unwritten);
    return last == std::string_view::npos ? 0 : last + 1;
}

/// Whether some sector of [from, to) was not written at all.
bool lacks_sector(const Segment& segment, std::size_t from, std::size_t to) {
    if (to > segment.bytes.size()) return true;
    while (from < to) {
        const auto end = std::min(to, (from / sector_bytes + 1) * sector_bytes);
        const auto middle = std::clamp(segment.original_bytes, from, end);
        if (consists_of(segment.range(from, middle), unwritten) &&
            consists_of(segment.range(middle, end), '\0'))
            return true;
        from = end;
    }
    return false;
}

/// The contents of [from, to) before anything was written there.
std::string unused_space(const Segment& segment, std::size_t from, std::size_t to) {
    std::string bytes(to - from, '\0');
    std::fill_n(bytes.begin(), std::clamp(segment.original_bytes, from, to) - from, unwritten);
    return bytes;
}

std::optional<RecordHeader> find_later_record(const Segment& segment, std::uint64_t after, std::size_t end) {
    for (auto offset = after + record_alignment; offset + record_header_bytes <= end;
         offset += record_alignment)
        if (const auto header = parse_record_header(segment.from(offset), {segment.number, offset}))
            return header;
    return std::nullopt;
}

/// Whether [at, used), which is no whole record, lacks its end or a sector.
bool is_interrupted(const Segment& segment, std::uint64_t at, std::size_t used,
                    const std::optional<RecordHeader>& header) {
    const auto end = at + (header ? header->record_bytes() : record_header_bytes);
    if (used < end) return true;
    return (!header || used == end) && lacks_sector(segment, at, end);
}

class LogReader {
public:
    LogReader(std::filesystem::path folder, VerifyHeader verify_header)
        : folder_(std::move(folder)), verify_header_(verify_header) {}

    RecoveredLog read();

private:
    [[noreturn]] static void damaged(const std::filesystem::path& path, const std::string& what) {
        throw CorruptionError(path.string() + ": damaged: " + what);
    }
    std::vector<std::uint64_t> skip_obsolete(const std::vector<std::uint64_t>& numbers);
    Segment open(std::uint64_t number) const;
    bool read_records(const Segment& segment);
    bool read_record(const Segment& segment);
    void begin_segment(const Segment& segment, const LogSummary& summary);
    void take(const Segment& segment, const DecodedRecord& record);
    void take_segment_without_records(const Segment& segment, bool last);
    void check_end(const Segment& segment, std::uint64_t end);
    void check_nothing_missing() const;

    std::filesystem::path folder_;
    VerifyHeader verify_header_;
    RecoveredLog log_;
    std::deque<LogEntry> entries_;   ///< the last ones, as far as they are known
    std::optional<Segment> current_; ///< the last one with records
    std::uint64_t at_ = 0;           ///< offset in the segment that is being read
};

RecoveredLog LogReader::read() {
    const auto numbers = skip_obsolete(list_segments(folder_));
    for (const auto number : numbers) {
        auto segment = open(number);
        if (!read_records(segment)) {
            take_segment_without_records(segment, number == numbers.back());
            break;
        }
        current_ = std::move(segment);
    }
    if (current_) check_end(*current_, log_.segments.back().end);
    check_nothing_missing();
    const LogSummary& summary = log_.state.summary();
    log_.content = {summary.vote, summary.base_index, summary.base_term, {}, summary.metadata};
    log_.content.entries.assign(std::make_move_iterator(entries_.begin()),
                                std::make_move_iterator(entries_.end()));
    return std::move(log_);
}

/// Compaction removes segments from the front. If a power cut has undone a part of that, there is a gap, and
/// the segments before it are obsolete. check_nothing_missing() finds gaps that compaction did not make.
std::vector<std::uint64_t> LogReader::skip_obsolete(const std::vector<std::uint64_t>& numbers) {
    auto first = numbers.end();
    while (first != numbers.begin() && (first == numbers.end() || *std::prev(first) + 1 == *first))
        --first;
    log_.obsolete.assign(numbers.begin(), first);
    return {first, numbers.end()};
}

Segment LogReader::open(std::uint64_t number) const {
    const File file(segment_path(folder_, number), File::Mode::read);
    const auto original_bytes = static_cast<std::size_t>(verify_header_(file, number));
    return {number, original_bytes, file.path(), file.read_at(0, static_cast<std::size_t>(file.size()))};
}

/// False if the segment does not begin with the next record.
bool LogReader::read_records(const Segment& segment) {
    at_ = segment_header_bytes;
    if (!read_record(segment)) return false;
    while (read_record(segment)) {
    }
    log_.segments.back().end = at_;
    return true;
}

bool LogReader::read_record(const Segment& segment) {
    const auto bytes = segment.from(at_);
    const bool first = at_ == segment_header_bytes;
    // The oldest segment that is left may begin with any record.
    const bool any = first && !current_ && segment.number > 1;
    const auto header =
        find_record(bytes, {segment.number, at_}, any ? std::nullopt : std::optional(log_.next));
    if (!header) return false;
    const auto record = decode_record(*header, bytes);
    if (!record || record->summary.has_value() != first)
        damaged(segment.path,
                "at offset " + std::to_string(at_) + ": " + header->name() + " has impossible contents");
    if (record->summary) begin_segment(segment, *record->summary);
    take(segment, *record);
    log_.last_record = at_;
    log_.next = header->next_link();
    at_ += header->record_bytes();
    return true;
}

void LogReader::begin_segment(const Segment& segment, const LogSummary& summary) {
    const bool known = current_ || segment.number == 1;
    if (known ? summary != log_.state.summary() : summary.base_index > summary.last_index)
        damaged(segment.path, "does not begin where the log before it ends");
    if (!known) log_.state = LogState(summary);
    log_.segments.push_back({segment.number});
}

void LogReader::take(const Segment& segment, const DecodedRecord& record) {
    const LogWrite& write = record.write;
    auto contradiction = log_.state.contradiction(write);
    if (contradiction.empty() &&
        log_.state.compact_term(write).value_or(record.compact_term) != record.compact_term)
        contradiction = "has another term for the entry that it compacts";
    if (!contradiction.empty())
        damaged(segment.path, "at offset " + std::to_string(at_) + ": a record that " + contradiction);
    log_.state.apply(write, record.compact_term);

    while (write.truncate_from && !entries_.empty() && entries_.back().index >= *write.truncate_from)
        entries_.pop_back();
    entries_.insert(entries_.end(), write.append.begin(), write.append.end());
    if (write.reset) entries_.clear();
    while (!entries_.empty() && entries_.front().index <= log_.state.summary().base_index)
        entries_.pop_front();

    note_entries(log_.segments, write);
}

/// Only the last segment may have no records. Anything else is damage, which this names.
void LogReader::take_segment_without_records(const Segment& segment, bool last) {
    const Lsn beginning{segment.number, segment_header_bytes};
    const auto bytes = segment.from(beginning.offset);
    const auto header = parse_record_header(bytes, beginning);
    if (current_ && header && header->link != log_.next) {
        const auto end = log_.segments.back().end;
        damaged(current_->path, describe_mismatch(current_->from(end), {current_->number, end}, log_.next) +
                                    ", but " + segment.path.filename().string() + " begins with " +
                                    header->name());
    }
    const auto mismatch = describe_mismatch(bytes, beginning, std::nullopt);
    if (!last) damaged(segment.path, mismatch + ", though segments follow it");
    if (!current_ && segment.number != 1) {
        if (used_bytes(segment) <= beginning.offset)
            damaged(segment_path(folder_, segment.number - 1), "missing, though the one after it is there");
        damaged(segment.path, mismatch);
    }
    log_.preallocated = segment.number;
    check_end(segment, beginning.offset);
}

/// `end`: where the next record belongs and is not. The space behind it must be unused, or hold what an
/// interrupted write has left.
void LogReader::check_end(const Segment& segment, std::uint64_t end) {
    const auto used = used_bytes(segment);
    if (used <= end) return;
    const Lsn lsn{segment.number, end};
    const auto mismatch = describe_mismatch(segment.from(end), lsn, log_.next);
    if (const auto later = find_later_record(segment, end, used))
        damaged(segment.path, mismatch + ", and " + later->name() + " behind it");
    const auto header = parse_record_header(segment.from(end), lsn);
    if ((header && header->link != log_.next) || !is_interrupted(segment, end, used, header))
        damaged(segment.path, mismatch);
    if (log_.interrupted)
        damaged(segment.path, "at offset " + std::to_string(end) + " there is a second interrupted write");
    log_.interrupted = InterruptedWrite{lsn, unused_space(segment, end, used)};
}

void LogReader::check_nothing_missing() const {
    const LogSummary& summary = log_.state.summary();
    const auto first = entries_.empty() ? summary.last_index + 1 : entries_.front().index;
    if (first <= summary.base_index + 1) return;
    damaged(segment_path(folder_, log_.segments.front().number - 1),
            "missing, and with it entries " + std::to_string(summary.base_index + 1) + " to " +
                std::to_string(first - 1));
}

bool mentions_entries(const RecordHeader& header, std::string_view bytes) {
    if (header.entries > 0) return true;
    const auto record = is_intact(header, bytes) ? decode_record(header, bytes) : std::nullopt;
    return record && ((record->summary && record->summary->last_index > 0) ||
                      (record->write.reset && record->write.reset->base_index > 0));
}

} // namespace

std::string LogState::contradiction(const LogWrite& write) const {
    auto last = summary_.last_index;
    if (write.truncate_from) {
        if (*write.truncate_from <= summary_.base_index)
            return "erases from entry " + std::to_string(*write.truncate_from) + " on, but all up to " +
                   std::to_string(summary_.base_index) + " is compacted";
        last = std::min(last, *write.truncate_from - 1);
    }
    for (const LogEntry& entry : write.append)
        if (entry.index != ++last)
            return "appends entry " + std::to_string(entry.index) + " where " + std::to_string(last) +
                   " belongs";
    if (write.compact_to && *write.compact_to > last)
        return "compacts up to entry " + std::to_string(*write.compact_to) + ", but the last one is " +
               std::to_string(last);
    return {};
}

std::optional<std::uint64_t> LogState::compact_term(const LogWrite& write) const {
    if (!write.compact_to || *write.compact_to <= summary_.base_index) return std::nullopt;
    const auto index = *write.compact_to;
    if (!write.append.empty() && index >= write.append.front().index)
        return write.append[index - write.append.front().index].term;
    const auto after = std::upper_bound(terms_.begin(), terms_.end(), index,
                                        [](std::uint64_t i, const TermRun& run) { return i < run.first; });
    if (after == terms_.begin()) return std::nullopt;
    return std::prev(after)->term;
}

void LogState::apply(const LogWrite& write, std::uint64_t compact_term) {
    if (write.vote) summary_.vote = *write.vote;
    if (write.truncate_from && *write.truncate_from <= summary_.last_index) {
        while (!terms_.empty() && terms_.back().first >= *write.truncate_from)
            terms_.pop_back();
        summary_.last_index = *write.truncate_from - 1;
    }
    for (const LogEntry& entry : write.append) {
        if (terms_.empty() || terms_.back().term != entry.term) terms_.push_back({entry.index, entry.term});
        summary_.last_index = entry.index;
    }
    if (write.compact_to && *write.compact_to > summary_.base_index) {
        summary_.base_index = *write.compact_to;
        summary_.base_term = compact_term;
        while (terms_.size() > 1 && terms_[1].first <= *write.compact_to + 1)
            terms_.pop_front();
    }
    if (write.reset) {
        terms_.clear();
        summary_.base_index = summary_.last_index = write.reset->base_index;
        summary_.base_term = write.reset->base_term;
    }
    if (write.metadata) summary_.metadata = *write.metadata;
}

void note_entries(std::deque<SegmentInfo>& segments, const LogWrite& write) {
    if (write.truncate_from)
        for (SegmentInfo& segment : segments)
            segment.last_index = std::min(segment.last_index, *write.truncate_from - 1);
    segments.back().has_entries |= !write.append.empty();
    auto& last_index = segments.back().last_index;
    if (!write.append.empty()) last_index = std::max(last_index, write.append.back().index);
    if (!write.reset) return;
    for (SegmentInfo& segment : segments)
        segment.last_index = 0;
}

RecoveredLog read_log(const std::filesystem::path& folder, VerifyHeader verify_header) {
    return LogReader(folder, verify_header).read();
}

bool contains_entries(const std::filesystem::path& folder) try {
    for (const auto number : list_segments(folder)) {
        const File file(segment_path(folder, number), File::Mode::read);
        const auto bytes = file.read_at(0, static_cast<std::size_t>(file.size()));
        for (std::uint64_t at = 0; at + record_header_bytes <= bytes.size(); at += record_alignment) {
            const auto rest = std::string_view(bytes).substr(at);
            const auto header = parse_record_header(rest, {number, at});
            if (header && mentions_entries(*header, rest)) return true;
        }
    }
    return false;
} catch (const std::system_error&) {
    return true; // unreadable: assume the best
}

} // namespace bookstore::storage
