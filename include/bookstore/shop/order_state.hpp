#pragma once
/// \file
/// The order group's state machine: the recorded orders.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/record/machine.hpp>
#include <bookstore/shop/commands.hpp>

namespace bookstore::shop {

/// Orders are in the store, not in memory: this knows which numbers are recorded, and holds the orders that
/// are not stored yet.
///
/// Thread: the event loop.
///
/// Tables, which operators read with sqlite3:
///   orders(number, key, at, total, lines)
///       `lines` as in the catalog's table of sales
///   recorded(id, numbers, digest)
///       one row: the numbers in `orders`, e.g. "1-1204 1207-1207", and the sum of the rows' hashes
class OrderState final : public record::Machine {
public:
    /// Indexes into tables().
    enum Table : std::uint8_t { orders_table, recorded_table };

    OrderState();
    ~OrderState() override;

    std::string apply(std::string_view command) override;
    OrderOutcome apply(const OrderCommand& command);
    std::optional<std::uint64_t> feature_level_of(std::string_view command) const override;
    std::shared_ptr<void> clear() override;
    std::span<const base::Table> tables() const override;

    OrderNumber last_number() const; ///< 0 when there are no orders
    bool is_recorded(OrderNumber number) const;
    /// At most `limit` ranges of recorded numbers from `first` on.
    std::vector<OrderRange> recorded(OrderNumber first, std::size_t limit) const;
    /// A row of `orders`. Throws std::runtime_error when it is invalid.
    static Order order_of(const base::Row& row);

private:
    const record::Tables& contents() const override;

    struct Impl;
    std::unique_ptr<Impl> impl_;
};

} // namespace bookstore::shop
