#pragma once
/// \file
/// The catalog group remembers the idempotency keys of its sales. The journal has the rest.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <bookstore/shop/catalog_state.hpp>

#include "shop/catalog/tables/key_queue.hpp"
#include "shop/rows.hpp"

namespace bookstore::shop {

struct SoldKey {
    OrderNumber number{};
    std::uint64_t hash = 0;
    static constexpr auto fields() {
        return list(field("number", &SoldKey::number, {.min = 1}), field("hash", &SoldKey::hash));
    }

    std::string_view key() const { return as_key(hash); }
};

/// Thread: the event loop. A confirmed sale takes at most 40 bytes. See CatalogState for its tables. As a
/// table of its own, it is `sold_keys`.
class Sales final : record::AnyTable {
public:
    Sales(record::Tables& tables, ShopRow& shop);

    /// Finds keys by a 64-bit hash, so callers must compare the key before they return the contents of a
    /// sale.
    std::optional<OrderNumber> find(std::string_view key) const;
    const record::Table<SaleRow>& unconfirmed() const { return unconfirmed_; }

    std::size_t count() const { return keys_.size(); }
    /// Approximate memory; the same on every replica.
    std::size_t bytes() const { return keys_.size() * remembered_key_bytes + unconfirmed_bytes_; }
    /// See CatalogState::forgettable(); 0: none.
    OrderNumber forgettable(OrderNumber until, std::size_t limit) const;

    /// Remembers the key of a sale, unless it is empty. It replaces the keys of this and later numbers.
    void add(OrderNumber number, std::string_view key);
    void erase(std::string_view key);
    /// Without a journal, a sale stays whole until its order is recorded.
    void keep_unconfirmed(const Order& sale);
    void confirm(OrderRange recorded);
    /// Keeps the key of an unconfirmed sale, and all after it.
    void forget(OrderNumber until);

    /// Aborts when the sales are inconsistent.
    void check_invariants() const;

private:
    void load(record::RowReader& in) override;
    void take_changes(base::RowChanges& into) override;
    std::size_t changed_rows() const override { return new_keys_ + erased_keys_.size(); }
    std::uint64_t digest() const override { return digest_; }
    std::uint64_t recompute_digest() const override;

    void insert(SoldKey key);
    void erase(SoldKey key);

    ShopRow& shop_;
    record::Table<SaleRow> unconfirmed_;
    std::size_t unconfirmed_bytes_ = 0;
    record::Archive<SaleRow> confirmed_;
    KeyQueue<SoldKey> keys_; ///< of all sales
    std::uint64_t digest_ = 0;

    // Since take_changes().
    OrderNumber reported_{}; ///< keys with higher numbers are new
    std::size_t new_keys_ = 0;
    std::vector<OrderNumber> erased_keys_;
};

} // namespace bookstore::shop
