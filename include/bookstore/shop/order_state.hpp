#pragma once
/// \file
/// The order group's state machine: the orders and the journal.
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/platform/record/machine.hpp>
#include <bookstore/shop/commands.hpp>

namespace bookstore::shop {

class Customers;
class ImageStore;
class Outbox;

/// Orders and entries are in the store, not in memory: this knows which orders are recorded, the cursor and
/// the stock of each book, and holds the rows that are not stored yet.
///
/// Thread: the event loop.
///
/// Tables, which operators read with sqlite3:
///   orders(number, key, at, total, lines, shipping)
///       `lines` as in the catalog's table of sales
///   recorded(id, numbers, digest)
///       one row: the numbers in `orders`, e.g. "1-1204 1207-1207", and the sum of the rows' hashes
///   journal(number, at, type, order_number, hash, details)
///       `details` is JSON. The key and the lines of an order are in `orders` only.
///   movements(id, item, delta)
///       a row for each book in each entry; `id` is 1024 times the entry's number, plus the position in it
///   stock(item, copies)
///       the sum of the item's deltas
///   cursor(name, value)
///       number, hash   of the last entry
///       digest         the sum of the hashes of the rows in `journal` and `movements`
///       first_checkout the first entry of a checkout, a stray payment or a change to an order
///       shop_id, shop_id_after   the ShopId
///       followed       1 or 0, by the last NoteFollowing
///   open_orders(number, customer)
///   payments(entry, hash)
///       the entry that made each payment an order or a stray one, and a hash of its id
///   order_changes(entry, order_number)
///       the entries that have changed an order; a reader notices when `journal` has lost one
///   followers(id, name, entry)
///       the last entry that each follower has handled
///   customers, customer_orders, customer_keys, customer_counters
///       see customers.hpp
///   outbox, stripe_account, outbox_keys
///       see outbox.hpp
///   latest_settings(entry, value)
///       one row: the latest settings in the journal, as JSON
///   images, image_files
///       see image_store.hpp
class OrderState final : public record::Machine {
public:
    /// Indexes into tables().
    enum Table : std::uint8_t {
        orders_table,
        recorded_table,
        journal_table,
        movements_table,
        stock_table,
        cursor_table,
        open_orders_table,
        payments_table,
        followers_table,
        order_changes_table,
        customers_table,
        customer_orders_table,
        customer_keys_table,
        customer_counters_table,
        outbox_table,
        stripe_account_table,
        outbox_keys_table,
        settings_table,
        images_table,
        image_files_table,
    };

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
    Cursor cursor() const;
    ShopId shop_id() const;
    std::optional<bool> is_followed() const; ///< nothing until the first NoteFollowing
    const Settings* settings() const;        ///< null until the first save; valid until the next command
    /// At most `limit` open orders: above `after` in rising order, or below it in falling order.
    std::vector<OrderNumber> open_orders(OrderNumber after, std::size_t limit, bool falling = false) const;
    bool is_open(OrderNumber number) const;
    /// No earlier entry needs a mail or a refund, or gives an order a state. 0: none does.
    EntryNumber first_checkout() const;
    /// Nothing until the first AdvanceFollower with this name.
    std::optional<EntryNumber> follower(std::string_view name) const;
    /// Valid until clear().
    const Customers& customers() const;
    const Outbox& outbox() const;
    const ImageStore& images() const;
    /// The customers of the open orders, sorted.
    std::vector<std::uint64_t> open_customers() const;

    /// `watcher` gets the id of each customer who is corrected or erased, and 0 from clear(). Replaces the
    /// previous watcher.
    void watch_customers(std::function<void(std::uint64_t id)> watcher) { watcher_ = std::move(watcher); }

    /// Rows of `journal`: of one order, unless that is 0.
    static base::Selection select_entries(EntryNumber after, std::size_t limit, OrderNumber order = {});
    /// Rows of `movements`.
    static base::Selection select_movements(EntryNumber after, std::size_t limit, ItemId item);
    /// Rows of `order_changes`, whose keys are entries.
    static base::Selection select_changes(EntryNumber after, std::size_t limit, OrderNumber order);
    /// Rows of `payments`, whose keys are entries. The caller compares the payment_id of those.
    static base::Selection select_payment(std::string_view payment_id);

    // These read a row of their table, and throw std::runtime_error when it is invalid.
    static Order order_of(const base::Row& row);
    static StoredEntry entry_of(const base::Row& row);
    static EntryNumber entry_of_movement(const base::Row& row);

private:
    const record::Tables& contents() const override;

    struct Impl;
    std::unique_ptr<Impl> impl_;
    std::function<void(std::uint64_t id)> watcher_;
};

} // namespace bookstore::shop
