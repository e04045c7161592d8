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

#include <bookstore/base/state_machine.hpp>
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
class OrderState final : public base::StateMachine {
public:
    static constexpr std::uint8_t orders_table = 0; ///< index into tables()

    OrderState();
    ~OrderState() override;

    std::string apply(std::string_view command) override;
    OrderOutcome apply(const OrderCommand& command);
    base::RowChanges take_changes() override;
    std::size_t changed_rows() const override;
    void changes_stored() override;
    std::shared_ptr<void> clear() override;
    void load(std::uint8_t table, const base::Row& row) override;
    std::span<const base::Table> tables() const override;
    std::uint64_t digest() const override;

    OrderNumber last_number() const; ///< 0 when there are no orders
    bool is_recorded(OrderNumber number) const;
    /// At most `limit` ranges of recorded numbers from `first` on.
    std::vector<OrderRange> recorded(OrderNumber first, std::size_t limit) const;
    /// At most `limit` orders with numbers above `after` that are perhaps not stored yet, by number.
    std::vector<Order> not_stored(OrderNumber after, std::size_t limit) const;

    /// A row of `orders`. Throws std::runtime_error when it is invalid.
    static Order order_of(const base::Row& row);

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

} // namespace bookstore::shop
