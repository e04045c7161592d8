#pragma once
/// \file
/// The snapshots on a StateDisk. A received snapshot outlives the process; one that was made here does not.
#include <cstdint>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/hash.hpp>
#include <bookstore/raft/storage/snapshot_store.hpp>

#include "support/memory_state.hpp"
#include "support/row_bytes.hpp"

namespace bookstore::test {

/// A snapshot in memory: index, term and digest, then the rows. A row may lack the columns of later feature
/// levels, so the number of its values precedes it.
inline std::string encode_snapshot(const StateContent& content) {
    base::ByteWriter out;
    out.u64(content.position.index);
    out.u64(content.position.term);
    out.u64(content.digest);
    for (const auto& [key, row] : content.rows) {
        out.u8(static_cast<std::uint8_t>(row.size()));
        write_row(out, key.first, row);
    }
    return out.take();
}

/// `bytes` match their checksum.
inline StateContent decode_snapshot(std::string_view bytes, std::span<const base::Table> tables) {
    StateContent content;
    base::ByteReader in(bytes);
    content.position.index = in.u64();
    content.position.term = in.u64();
    content.digest = in.u64();
    while (in.remaining() > 0 && !in.failed()) {
        const std::size_t count = in.u8();
        const std::uint8_t table = in.u8();
        INVARIANT(table < tables.size() && count <= tables[table].columns.size());
        const base::Row row = read_values(in, tables[table].columns.first(count));
        content.rows.emplace(std::pair{table, row.at(0)}, row);
    }
    INVARIANT(in.complete());
    return content;
}

/// Verifies in several steps, so that tests reach the moments between two.
class MemorySnapshots final : public storage::SnapshotStore {
public:
    MemorySnapshots(StateDisk& disk, std::span<const base::Table> tables) : disk_(disk), tables_(tables) {
        disk_.verified.reset();
    }

    std::uint64_t bytes_to_make() override { return encode_snapshot(disk_.written).size(); }
    std::optional<storage::SnapshotSummary> make(const std::function<bool()>& wanted) override {
        check();
        ++disk_.snapshots_begun;
        if (!wanted()) return std::nullopt;
        const auto& content = disk_.written;
        if (content.sum(tables_) != content.digest)
            throw storage::CorruptionError("state.db: damaged: its rows are others");
        disk_.made = encode_snapshot(content);
        return storage::SnapshotSummary{content.position, content.rows.size(), content.digest,
                                        base::hash64(disk_.made), disk_.made.size()};
    }
    std::string read_made(std::uint64_t offset, std::size_t bytes) override {
        check();
        return disk_.made.substr(offset, bytes);
    }
    void drop_made() override { disk_.made.clear(); }

    std::uint64_t resume(std::string_view label) override {
        check();
        steps_ = 0;
        if (disk_.received_label != label) {
            disk_.drop_received();
            disk_.received_label = label;
        }
        return disk_.received.size();
    }
    void append(std::string_view piece) override {
        check();
        INVARIANT(!disk_.received_label.empty()); // resume() comes first, as with the real one
        disk_.received.append(piece);
        disk_.received_bytes += piece.size();
        if (++appended_ % pieces_per_sync == 0) disk_.received_synced = disk_.received.size();
    }
    std::optional<storage::SnapshotSummary> verify(std::uint64_t checksum) override {
        check();
        if (++steps_ < steps_to_verify) return std::nullopt;
        steps_ = 0;
        disk_.received_synced = disk_.received.size();
        if (base::hash64(disk_.received) != checksum)
            throw storage::CorruptionError("snapshot.received: damaged: it does not match its checksum");
        disk_.verified = decode_snapshot(disk_.received, tables_);
        return storage::SnapshotSummary{disk_.verified->position, 0, disk_.verified->digest, checksum,
                                        disk_.received.size()};
    }
    std::optional<Rows> next_rows() override {
        check();
        if (std::exchange(read_, !read_)) return std::nullopt;
        Rows rows;
        for (const auto& [key, row] : disk_.written.rows)
            if (!tables_[key.first].archived) rows.emplace_back(key.first, row);
        return rows;
    }
    void drop_received() override {
        check();
        steps_ = 0;
        disk_.drop_received();
        disk_.received_label.clear();
    }

private:
    static constexpr int steps_to_verify = 4;
    static constexpr int pieces_per_sync = 4;

    void check() const {
        if (disk_.broken) throw std::runtime_error("snapshot: disk I/O error");
    }

    StateDisk& disk_;
    std::span<const base::Table> tables_;
    unsigned appended_ = 0;
    int steps_ = 0;     ///< of verify()
    bool read_ = false; ///< next_rows() has returned all of them
};

} // namespace bookstore::test
