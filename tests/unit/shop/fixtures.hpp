#pragma once
/// \file
/// Helpers for the tests of the shop's state machines and codecs.
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <bookstore/platform/base/random.hpp>
#include <bookstore/platform/base/state_machine.hpp>
#include <bookstore/shop/catalog_state.hpp>

namespace bookstore::shop::test {

inline constexpr std::int64_t noon_ms = 1'700'000'000'000;
inline constexpr base::WallTime noon{noon_ms};

/// Opens the shop with the default catalogue.
inline void open(CatalogState& shop) {
    shop.apply(LoadCatalog{0, true, default_catalog()});
}

inline std::int64_t stock_of(const CatalogState& shop, std::uint64_t item) {
    return shop.find(ItemId{item})->stock;
}

/// Forgets every outcome that may be forgotten.
inline void forget_all(CatalogState& shop) {
    const ForgetKeys all{shop.last_order(), shop.last_outcome(), shop.last_outcome()};
    shop.apply(shop.forgettable(all, SIZE_MAX));
}

/// The names of the limits that refuse, with a blank after each.
inline std::string reached_limits(const CatalogState& shop) {
    std::string names;
    for (const LimitUse& limit : shop.limits(Settings()))
        if (limit.max > 0 && limit.used >= limit.max) names.append(limit.name).append(" ");
    return names;
}

inline OrderRange one_order(std::uint64_t number) {
    return {OrderNumber{number}, OrderNumber{number}};
}

inline Sell sell(std::string key, std::vector<Line> lines, base::WallTime at = noon) {
    return {std::move(key), std::move(lines), at};
}

/// A state machine's storage in memory.
class StoredRows {
public:
    void store(base::StateMachine& machine) {
        apply(machine.take_changes());
        machine.changes_stored();
    }
    void apply(const base::RowChanges& changes) {
        for (std::size_t i = 0; i < changes.size(); ++i) {
            const auto change = changes[i];
            const std::pair place{change.table(), change.key()};
            if (change.kind() == base::RowChanges::Kind::put)
                rows_[place] = change.row();
            else if (change.kind() == base::RowChanges::Kind::erase_until)
                rows_.erase(rows_.lower_bound({place.first, INT64_MIN}), rows_.upper_bound(place));
            else
                rows_.erase(place);
        }
    }
    void load_into(base::StateMachine& machine) const {
        machine.clear();
        for (const auto& [place, row] : rows_)
            if (!machine.tables()[place.first].archived) machine.load(place.first, row);
    }
    /// The row with that key, or an empty one.
    base::Row row(std::uint8_t table, const base::Value& key) const {
        const auto found = rows_.find({table, key});
        return found == rows_.end() ? base::Row{} : found->second;
    }
    std::size_t size() const { return rows_.size(); }
    std::uint64_t digest() const {
        std::uint64_t sum = 0;
        for (const auto& [place, row] : rows_)
            sum += base::row_hash(place.first, row);
        return sum;
    }

private:
    std::map<std::pair<std::uint8_t, base::Value>, base::Row> rows_;
};

/// Calls `decode` with every proper prefix of `bytes`.
template <typename Decode>
void truncate(const std::string& bytes, Decode decode) {
    for (std::size_t size = 0; size < bytes.size(); ++size)
        decode(std::string_view(bytes).substr(0, size));
}

/// Calls `decode` `times` times with one to four random bytes of `bytes` changed.
template <typename Decode>
void flip(const std::string& bytes, base::Random& random, int times, Decode decode) {
    for (int i = 0; i < times; ++i) {
        std::string damaged = bytes;
        for (std::uint64_t flips = 1 + random.below(4); flips > 0; --flips)
            damaged[random.below(damaged.size())] = static_cast<char>(random.below(256));
        decode(damaged);
    }
}

} // namespace bookstore::shop::test
