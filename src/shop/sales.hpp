#pragma once
/// \file
/// What the catalog group remembers of its sales: those without a confirmed order whole, of the others only
/// the idempotency key. The order group has the rest.
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <bookstore/base/state_machine.hpp>
#include <bookstore/shop/catalog_state.hpp>

#include "shop/key_queue.hpp"

namespace bookstore::shop {

/// Thread: the event loop. A confirmed sale takes at most 40 bytes. See CatalogState for its tables.
class Sales {
public:
    /// Finds keys by a 64-bit hash, so callers must compare the key before they return the contents of a
    /// sale.
    std::optional<OrderNumber> find(std::string_view key) const;
    /// Nothing when the order is confirmed.
    std::optional<Order> unconfirmed(OrderNumber number) const;
    std::vector<Order> unconfirmed(OrderNumber until, std::size_t limit) const;
    /// 0: none.
    OrderNumber first_unconfirmed() const;
    std::size_t unconfirmed_count() const { return unconfirmed_.size(); }
    /// The highest number ever used.
    OrderNumber last() const { return last_; }
    std::size_t count() const { return keys_.size(); }
    /// Approximate memory; the same on every replica.
    std::size_t bytes() const;
    /// See CatalogState::forgettable(); 0: none.
    OrderNumber forgettable(OrderNumber until, std::size_t limit) const;

    /// Numbers and keeps a sale with a new key. `sold.number` is ignored.
    OrderNumber add(std::string_view key, const Sold& sold);
    void confirm(OrderRange recorded);
    /// Keeps the key of an unconfirmed sale, and all after it.
    void forget(OrderNumber until);
    /// The next sale gets a number above `last`, which is at least last().
    void skip_to(OrderNumber last);

    // Rows come in the order of their numbers.
    void load_sale(const base::Row& row);
    void load_key(const base::Row& row);
    void take_changes(base::RowChanges& into);
    std::size_t changed_rows() const {
        return new_keys_ + confirmed_.size() + erased_sales_.size() + erased_keys_.size();
    }
    std::uint64_t digest() const { return digest_; }
    std::uint64_t recompute_digest() const;
    /// Aborts when the sales are inconsistent. Returns the copies of unconfirmed sales by item.
    std::map<ItemId, std::int64_t> check_invariants() const;

private:
    struct Sale {
        base::WallTime at{};
        std::int64_t total = 0;
        PackedKeyValue text; ///< idempotency key, and the stored text of the lines
    };
    struct SoldKey {
        std::uint64_t hash = 0;
        OrderNumber number{};

        std::string_view key() const { return as_key(hash); }
    };
    using UnconfirmedSales = std::map<OrderNumber, Sale>;

    static Order order_of(const UnconfirmedSales::value_type& sale);
    static std::size_t bytes_of(const Sale& sale);
    static auto row_of(OrderNumber number, const Sale& sale);
    static auto row_of(const SoldKey& key);
    void insert(OrderNumber number, Sale sale);
    void insert(SoldKey key);

    UnconfirmedSales unconfirmed_;
    std::size_t unconfirmed_bytes_ = 0;
    KeyQueue<SoldKey> keys_; ///< of all sales
    OrderNumber last_{};
    std::uint64_t digest_ = 0;
    base::RowHasher hasher_;

    // Since take_changes().
    OrderNumber reported_{}; ///< rows with higher numbers are new
    std::size_t new_keys_ = 0;
    std::vector<std::pair<OrderNumber, Sale>> confirmed_;
    std::vector<OrderNumber> erased_sales_;
    std::vector<OrderNumber> erased_keys_;
};

} // namespace bookstore::shop
