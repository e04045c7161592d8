#pragma once
/// \file
/// Compact storage for millions of records that are found by idempotency key.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <limits>
#include <memory>
#include <ranges>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_set.hpp>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/hash.hpp>

namespace bookstore::shop {

/// A key of at most 255 bytes and a text, in one allocation of exactly their size.
class PackedKeyValue {
public:
    PackedKeyValue() = default;
    PackedKeyValue(std::string_view key, std::string_view value)
        : bytes_(std::make_unique_for_overwrite<char[]>(key.size() + value.size())),
          value_bytes_(static_cast<std::uint32_t>(value.size())),
          key_bytes_(static_cast<std::uint8_t>(key.size())) {
        INVARIANT(key.size() <= std::numeric_limits<std::uint8_t>::max());
        INVARIANT(value.size() <= std::numeric_limits<std::uint32_t>::max());
        std::ranges::copy(value, std::ranges::copy(key, bytes_.get()).out);
    }

    std::string_view key() const { return {bytes_.get(), key_bytes_}; }
    std::string_view value() const { return {bytes_.get() + key_bytes_, value_bytes_}; }

private:
    std::unique_ptr<char[]> bytes_;
    std::uint32_t value_bytes_ = 0;
    std::uint8_t key_bytes_ = 0;
};

/// The most memory that a record of 24 bytes takes in a KeyQueue.
inline constexpr std::size_t remembered_key_bytes = 40;

/// A view of `hash`, valid as long as `hash` is, to be used in place of an idempotency key. One in 10^12
/// random keys is taken for a known one when ten million are remembered.
inline std::string_view as_key(const std::uint64_t& hash) {
    return {reinterpret_cast<const char*>(&hash), sizeof hash};
}

/// A queue of records in the order of their positive `number`, with a hash index over their unique key(). The
/// index takes 6 to 12 bytes for each record. It consists of many small tables: growing one moves few entries
/// and does not delay the event loop. Pointers and ranges are valid until the next change.
template <typename T>
class KeyQueue {
public:
    using Number = decltype(T::number);

    KeyQueue() : tables_(table_count, Table(0, Hash{this}, Equal{this})) {}
    KeyQueue(const KeyQueue&) = delete;
    KeyQueue& operator=(const KeyQueue&) = delete;

    std::size_t size() const { return size_; }
    bool empty() const { return size_ == 0; }
    const T& front() const { return slots_.front(); }
    const T* find(std::string_view key) const {
        if (empty()) return nullptr;
        const Table& table = tables_[table_of(key)];
        const auto found = table.find(key);
        return found == table.end() ? nullptr : &at(*found);
    }
    /// The records with higher numbers, oldest first.
    auto after(Number number) const {
        auto first = slots_.end();
        while (first != slots_.begin() && (!is_used(first[-1]) || first[-1].number > number))
            --first;
        return std::ranges::subrange(first, slots_.end()) | std::views::filter(is_used);
    }
    auto all() const { return slots_ | std::views::filter(is_used); }
    /// The highest number up to `until` among the first `limit` records; 0: none.
    Number last_until(Number until, std::size_t limit) const {
        Number last{};
        for (const T& record : all()) {
            if (record.number > until || limit-- == 0) break;
            last = record.number;
        }
        return last;
    }

    /// The key is new, the number higher than all others, and the queue has fewer than 2^32 slots.
    void push_back(const T& record) {
        INVARIANT(slots_.size() < std::numeric_limits<std::uint32_t>::max());
        slots_.push_back(record);
        INVARIANT(tables_[table_of(record.key())].insert(position_of(slots_.size() - 1)).second);
        ++size_;
    }
    /// The key is present.
    void erase(std::string_view key) {
        Table& table = tables_[table_of(key)];
        const auto found = table.find(key);
        const std::size_t slot = slot_of(*found);
        table.erase(found);
        slots_[slot] = T{};
        --size_;
        if (slot != 0) compact();
        for (; !slots_.empty() && !is_used(slots_.front()); slots_.pop_front()) {
            ++front_position_;
            if (compact_from_ > 0) --compact_from_;
            if (compact_to_ > 0) --compact_to_;
        }
    }

private:
    /// Number of a slot, modulo 2^32. It does not change when the front is removed.
    struct Position {
        mutable std::uint32_t value = 0; ///< follows a record that moves
    };
    struct Hash {
        using is_transparent = void;
        std::size_t operator()(const auto& of) const { return base::TableHash{}(queue->key_of(of)); }
        const KeyQueue* queue;
    };
    struct Equal {
        using is_transparent = void;
        bool operator()(const auto& a, const auto& b) const { return queue->key_of(a) == queue->key_of(b); }
        const KeyQueue* queue;
    };
    using Table = boost::unordered_flat_set<Position, Hash, Equal>;

    static constexpr std::uint64_t table_count = 1'024;
    /// Tables of equal size would all grow at the same time. With (2x + x^2) / 3 for a uniform x in [0, 1),
    /// the first gets twice as many keys as the last, so they grow one after the other.
    static std::size_t table_of(std::string_view key) {
        const double x = static_cast<double>(base::TableHash{}(key) >> 32) / 0x1p32;
        return static_cast<std::size_t>((2 * x + x * x) / 3 * table_count);
    }
    static bool is_used(const T& slot) { return slot.number != Number{}; }

    Position position_of(std::size_t slot) const {
        return {front_position_ + static_cast<std::uint32_t>(slot)};
    }
    std::size_t slot_of(Position position) const { return position.value - front_position_; }
    const T& at(Position position) const { return slots_[slot_of(position)]; }
    std::string_view key_of(Position position) const { return at(position).key(); }
    std::string_view key_of(std::string_view key) const { return key; }

    /// Continues a pass that moves the records towards the front, into unused slots. A whole pass at once
    /// would delay the event loop. With 32 steps for each erase(), at most one slot in 15 stays unused.
    void compact() {
        for (int step = 0; step < 32 && compact_from_ < slots_.size(); ++step, ++compact_from_) {
            if (!is_used(slots_[compact_from_])) continue;
            const std::string_view key = slots_[compact_from_].key();
            if (compact_to_ != compact_from_)
                tables_[table_of(key)].find(key)->value = position_of(compact_to_).value;
            std::swap(slots_[compact_to_++], slots_[compact_from_]);
        }
        if (compact_from_ < slots_.size()) return;
        slots_.resize(compact_to_);
        compact_from_ = compact_to_ = 0;
    }

    std::deque<T> slots_; ///< the first is used
    std::vector<Table> tables_;
    std::size_t size_ = 0;
    std::uint32_t front_position_ = 0;
    std::size_t compact_from_ = 0; ///< the next slot of the pass
    std::size_t compact_to_ = 0;   ///< the slots from this one up to compact_from_ are unused
};

} // namespace bookstore::shop
