#pragma once
/// \file
/// A log store in memory that outlives its process, and can be made to fail.
#include <algorithm>
#include <optional>
#include <stdexcept>
#include <string>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/raft/storage/file.hpp>
#include <bookstore/raft/storage/log_store.hpp>
#include <bookstore/raft/storage/write_blocked.hpp>

namespace bookstore::test {

/// What survives a crash. Every write is synced: under a VirtualWorker it happens at its end or, when the
/// process dies before, not at all.
struct LogDisk {
    storage::LoadedLog content;
    std::uint64_t writes = 0;
    std::optional<std::uint64_t> writes_left; ///< then every write fails
    bool full = false;                        ///< writes are blocked
    std::size_t preallocated_bytes = 0;       ///< decreases with each write
    std::string damage;                       ///< reported by every read; empty: none
    bool removed = false;                     ///< from its directory; writes still succeed

    std::uint64_t last_index() const { return content.base_index + content.entries.size(); }
};

class MemoryLog final : public storage::LogStore {
public:
    explicit MemoryLog(LogDisk& disk) : disk_(disk) {}

    storage::LoadedLog load() override {
        verify();
        return disk_.content;
    }
    void write(const storage::LogWrite& step) override;
    std::size_t preallocated_bytes() override { return disk_.preallocated_bytes; }
    storage::ScrubProgress scrub(std::size_t) override {
        verify();
        return {disk_.content.entries.size(), true};
    }
    void require_file() override {
        if (disk_.removed) throw storage::FileLost("the log was removed");
    }
    std::string preserve_corrupt() override {
        disk_.content = {};
        disk_.content.corrupt_copy_exists = true;
        disk_.damage.clear();
        return "log.damaged";
    }

private:
    void verify() const {
        if (!disk_.damage.empty()) throw storage::CorruptionError("log: damaged: " + disk_.damage);
    }
    void spend() {
        if (disk_.full) throw storage::WriteBlocked("log: no space left");
        if (disk_.writes_left && (*disk_.writes_left)-- == 0) {
            disk_.writes_left = 0;
            throw std::runtime_error("log: disk I/O error");
        }
        ++disk_.writes;
    }
    void compact(std::uint64_t to);

    LogDisk& disk_;
};

inline void MemoryLog::write(const storage::LogWrite& step) {
    spend();
    auto& log = disk_.content;
    if (step.vote) log.vote = *step.vote;
    if (step.truncate_from && *step.truncate_from <= disk_.last_index()) {
        INVARIANT(*step.truncate_from > log.base_index);
        log.entries.resize(*step.truncate_from - log.base_index - 1);
    }
    for (const auto& record : step.append) {
        INVARIANT(record.index == disk_.last_index() + 1);
        log.entries.push_back(record);
        disk_.preallocated_bytes -= std::min(disk_.preallocated_bytes, record.payload->size() + 64);
    }
    if (step.compact_to) compact(*step.compact_to);
    if (step.metadata) log.metadata = *step.metadata;
    if (step.reset) {
        log.entries.clear();
        log.base_index = step.reset->base_index;
        log.base_term = step.reset->base_term;
    }
}

inline void MemoryLog::compact(std::uint64_t to) {
    auto& log = disk_.content;
    if (to <= log.base_index) return;
    INVARIANT(to <= disk_.last_index());
    const auto count = to - log.base_index;
    log.base_term = log.entries[count - 1].term;
    log.base_index = to;
    log.entries.erase(log.entries.begin(), log.entries.begin() + static_cast<std::ptrdiff_t>(count));
}

} // namespace bookstore::test
