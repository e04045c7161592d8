#pragma once
/// \file
/// Reads a whole log from its segments, and decides what is a record, what an interrupted write, and what
/// damage.
///
/// A record is written only after the one before it was synced. So a record that is not whole, but has whole
/// ones behind it, is damage. The last one may have been interrupted: a power cut leaves each of its sectors
/// (512 bytes) either written or as it was before, which is recognisable (log_segment.hpp); a killed process
/// leaves its beginning. So the last record is dropped when its end or one of its sectors is missing. If all
/// sectors are there and the checksum is wrong, bits have changed: that is damage.
///
/// Two cases look like an interrupted write and are dropped: records that the disk acknowledged but never
/// wrote, and records behind the original size of a segment that were cut off or have turned into zeros.
#include <cstdint>
#include <deque>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include <bookstore/raft/storage/log_store.hpp>

#include "raft/storage/log_record.hpp"
#include "raft/storage/log_segment.hpp"

namespace bookstore::storage {

/// The state of the log after its last record, without the payloads of entries. Pure.
class LogState {
public:
    LogState() = default;
    /// The terms of entries up to summary.last_index are unknown.
    explicit LogState(LogSummary summary) : summary_(std::move(summary)) {}

    const LogSummary& summary() const { return summary_; }

    /// Why `write` cannot come next. Empty if it can; the other functions require that.
    std::string contradiction(const LogWrite& write) const;
    /// The term of the entry write.compact_to, which `write` itself may append. Nothing if it is unknown or
    /// the write compacts nothing.
    std::optional<std::uint64_t> compact_term(const LogWrite& write) const;
    void apply(const LogWrite& write, std::uint64_t compact_term);

private:
    /// Entries from `first` up to the next run have this term. Terms change rarely, so there are few runs.
    struct TermRun {
        std::uint64_t first = 0;
        std::uint64_t term = 0;
    };

    LogSummary summary_;
    std::deque<TermRun> terms_;
};

/// A segment that holds records.
struct SegmentInfo {
    std::uint64_t number = 0;
    std::uint64_t end = segment_header_bytes; ///< offset behind its last record
    std::uint64_t last_index = 0;             ///< of the entries in it; erased ones do not count
    bool has_entries = false;                 ///< also erased ones
};

/// Updates last_index for a record in the last segment.
void note_entries(std::deque<SegmentInfo>& segments, const LogWrite& write);

struct InterruptedWrite {
    Lsn lsn;
    std::string previous_bytes; ///< the contents before it, to be restored
};

struct RecoveredLog {
    LoadedLog content;
    LogState state;
    std::deque<SegmentInfo> segments;          ///< oldest first; empty: a log never written to
    std::vector<std::uint64_t> obsolete;       ///< segments whose removal a power cut has undone
    RecordLink next{1, 0};                     ///< of the next record
    std::uint64_t last_record = 0;             ///< offset of the last record in the last segment
    std::optional<std::uint64_t> preallocated; ///< number of the segment without records
    std::optional<InterruptedWrite> interrupted;
};

/// As verify_segment_header(): returns the offset from which the unused space of a segment holds zeros.
using VerifyHeader = std::uint64_t (*)(const File& file, std::uint64_t number);

/// Changes nothing. Failures as LogStore::load().
RecoveredLog read_log(const std::filesystem::path& folder,
                      VerifyHeader verify_header = &verify_segment_header);

/// Whether a corrupt log has ever held entries, as far as its segments can be read. If not, its replica had
/// no more than an identity.
bool contains_entries(const std::filesystem::path& folder);

} // namespace bookstore::storage
