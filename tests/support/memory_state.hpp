#pragma once
/// \file
/// A state store in memory that outlives its process: applied changes survive a kill, and checkpoints a power
/// cut.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <bookstore/raft/storage/state_store.hpp>

namespace bookstore::test {

/// Not inside StateDisk: clang 19 takes it for one without a default constructor there.
struct StateContent {
    std::map<std::pair<std::uint8_t, base::Value>, base::Row> rows; ///< by table and key
    storage::StateStore::Position position;
    std::uint64_t digest = 0;

    /// The digest that belongs to these rows.
    std::uint64_t sum(std::span<const base::Table> tables) const {
        std::uint64_t hashes = 0;
        for (const auto& [key, row] : rows)
            if (tables[key.first].in_digest) hashes += base::row_hash(key.first, row);
        return hashes;
    }
    /// Replaces a row together with the digest.
    void set(const std::pair<std::uint8_t, base::Value>& key, base::Row row) {
        auto& held = rows.at(key);
        digest += base::row_hash(key.first, row) - base::row_hash(key.first, held);
        held = std::move(row);
    }
};

struct StateDisk {
    using Content = StateContent;

    std::span<const base::Table> tables; ///< of the machine that was loaded last
    Content written;
    Content synced;
    std::uint64_t transactions = 0;
    std::uint64_t installs = 0;
    bool broken = false;  ///< every write fails
    bool damaged = false; ///< cannot be read, until it is replaced
    bool misread = false; ///< the next archived row is read with a wrong bit

    // See memory_snapshots.hpp.
    std::uint64_t snapshots_begun = 0;
    std::string made;
    std::string received_label;
    std::string received;             ///< of the snapshot that goes by the label
    std::size_t received_synced = 0;  ///< this much survives a power cut
    std::uint64_t received_bytes = 0; ///< ever, of any
    std::optional<Content> verified;  ///< what `received` holds

    void drop_received() {
        received.clear();
        received_synced = 0;
        verified.reset();
    }
    /// Received bytes that were not synced become zeros.
    void cut_power() {
        written = synced;
        std::fill(received.begin() + static_cast<std::ptrdiff_t>(received_synced), received.end(), '\0');
    }
};

class MemoryState final : public storage::StateStore {
public:
    explicit MemoryState(StateDisk& disk) : disk_(disk) {}

    Position load(base::StateMachine& machine) override {
        machine.clear();
        disk_.tables = machine.tables();
        if (disk_.damaged) throw storage::CorruptionError("state.db: damaged: a page is malformed");
        for (const auto& [key, row] : disk_.written.rows)
            if (!disk_.tables[key.first].archived) machine.load(key.first, row);
        if (machine.digest() != disk_.written.digest)
            throw storage::CorruptionError("state.db: damaged: its rows are not those of its version");
        return disk_.written.position;
    }

    std::vector<base::Row> read(const base::Selection& selection) override {
        const std::uint8_t table = selection.table;
        std::vector<base::Row> rows;
        for (auto found = disk_.written.rows.upper_bound({table, selection.after});
             found != disk_.written.rows.end() && found->first.first == table &&
             rows.size() < selection.limit;
             ++found) {
            if (!selection.matches(found->second)) continue;
            base::Row& row = rows.emplace_back(found->second);
            const auto checksum = base::row_hash(table, row);
            if (auto* text = std::get_if<std::string>(&row.at(1));
                text && std::exchange(disk_.misread, false))
                text->front() ^= 1;
            storage::require_checksum({"archive", {}, true}, table, row, checksum);
        }
        return rows;
    }

    std::string preserve_corrupt() override {
        disk_.written = disk_.synced = {};
        disk_.damaged = false;
        return "state.db.damaged";
    }

    void apply(const base::RowChanges& changes, Position position, std::uint64_t digest) override {
        check();
        for (std::size_t i = 0; i < changes.size(); ++i) {
            const auto change = changes[i];
            const std::pair key{change.table(), change.key()};
            if (change.kind() == base::RowChanges::Kind::put)
                disk_.written.rows[key] = change.row();
            else if (change.kind() == base::RowChanges::Kind::erase_until)
                disk_.written.rows.erase(disk_.written.rows.lower_bound({key.first, INT64_MIN}),
                                         disk_.written.rows.upper_bound(key));
            else
                disk_.written.rows.erase(key);
        }
        disk_.written.position = position;
        disk_.written.digest = digest;
        ++disk_.transactions;
    }

    storage::ScrubProgress scrub(std::size_t) override {
        verify();
        return {disk_.written.rows.size(), true};
    }

    Position checkpoint() override {
        check();
        disk_.synced = disk_.written;
        return disk_.synced.position;
    }

    Position install() override {
        check();
        disk_.written = disk_.synced = disk_.verified.value();
        disk_.drop_received(); // the file has become the state
        ++disk_.installs;
        return disk_.written.position;
    }

private:
    void verify() const {
        if (disk_.written.sum(disk_.tables) != disk_.written.digest)
            throw storage::CorruptionError("state.db: damaged: its rows do not add up to their digest");
    }
    void check() const {
        if (disk_.broken) throw std::runtime_error("state.db: disk I/O error");
    }

    StateDisk& disk_;
};

} // namespace bookstore::test
