#pragma once

/// \file
/// The reservations, orders and stray payments that the catalog holds for its decisions.

#include <map>
#include <ranges>
#include <set>

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>

#include <bookstore/shop/catalog_state.hpp>

#include "shop/rows.hpp"

namespace bookstore::shop {

struct HeldOrder {
    OrderNumber number{};
    EntryNumber entry{};      ///< its last one
    std::uint32_t client = 0; ///< Quota::client, while it is open, and unpaid or free
    OrderView state;
    static constexpr auto fields() {
        return list(field("number", &HeldOrder::number, {.min = 1}), field("entry", &HeldOrder::entry),
                    field("client", &HeldOrder::client), field("state", &HeldOrder::state));
    }
};

/// A HeldOrder in a fifth of its memory.
struct PackedOrder {
    OrderNumber number{};
    EntryNumber entry{};
    std::uint32_t client = 0;
    std::string state; ///< encoded
    static constexpr auto fields() {
        using P = PackedOrder;
        return list(field("number", &P::number, {.min = 1}), field("entry", &P::entry),
                    field("client", &P::client), field("state", &P::state, {.binary = true}));
    }
};

/// Thread: the event loop. See CatalogState for its tables. Pointers are valid until their row is replaced.
/// A row leaves only after its last entry, and raises ShopRow::dropped to that entry.
class Holdings {
public:
    static constexpr std::size_t closed_orders_max = 10'000;
    static constexpr std::size_t closed_payments_max = 1'000;
    /// Younger ones stay beyond that number, because their refunds may still fail.
    static constexpr std::int64_t closed_payment_seconds_min = 60 * std::int64_t{86'400};

    /// The number of open checkouts, or of open and unpaid orders.
    struct Count {
        std::int64_t all = 0;
        std::map<std::uint32_t, std::int64_t> by_client;

        void add(std::uint32_t client, std::int64_t sign);
        std::int64_t of(std::uint32_t client) const;
    };

    /// The orders that wait for one book. It follows from their lines, so it is not stored.
    struct Queue {
        std::int64_t copies = 0;
        std::map<OrderNumber, std::int64_t> orders;
        std::set<std::pair<std::string, OrderNumber>> by_arrival; ///< OrderLine::arrives
    };

    Holdings(record::Tables& tables, ShopRow& shop);

    const Reservation* reservation(EntryNumber id) const { return reservations_.find(id); }
    /// With or without quotes.
    const Reservation* reservation(std::string_view key) const;
    std::optional<HeldOrder> order(OrderNumber number) const;
    bool has_order(OrderNumber number) const {
        return packed_.find(number) != nullptr || orders_.find(number) != nullptr;
    }
    bool has_order_paid_by(std::string_view payment_id) const; ///< among the packed ones
    bool packs_orders() const { return shop_.packed_from != EntryNumber{}; }
    const StrayPayment* payment(std::string_view payment_id) const;

    // These add or replace a row. They ignore an invalid one, which only a damaged entry can make.
    void put(Reservation row);
    void put(HeldOrder row);
    void put(StrayPayment row);

    // These do nothing for a row that does not exist.
    void erase_reservation(EntryNumber id);
    void erase_order(OrderNumber number);
    void erase_payment(EntryNumber id);

    /// Drops another reservation with the key of `id`. The catalog whose entries are taken over had forgotten
    /// it.
    void free_key(std::string_view key, EntryNumber id);
    /// Drops the reservations that have become orders up to this entry, and after SwitchRules.
    void forget_ordered(EntryNumber last);
    /// Drops the reservations and orders that were closed up to this entry.
    void forget(EntryNumber last);
    /// Drops the oldest released reservations while the memory is full, because no quota counts them.
    void make_room();
    /// The catalog does not hold the subject of this entry.
    void note_dropped(EntryNumber entry) { shop_.dropped = std::max(shop_.dropped, entry); }

    /// Approximate memory; the same on every replica.
    bool is_full() const { return std::cmp_greater_equal(bytes_, bytes_max()); }
    std::uint64_t bytes_max() const {
        return std::max<std::uint64_t>(CatalogState::holdings_bytes_max,
                                       packs_orders() ? shop_.memory_max() / 2 : 0);
    }
    std::int64_t needed_bytes() const { return bytes_ - released_bytes_; } ///< make_room() frees the rest
    const Count& open_checkouts() const { return open_checkouts_; }
    // From level 12 on, orders do not count before their time to pay begins.
    const Count& unpaid_orders() const { return (shop_.level_12 ? due_ : all_).unpaid; }
    const Count& free_orders() const {
        return (shop_.level_12 ? due_ : all_).free;
    } ///< open ones of strangers
    /// Copies of open orders, which still stand on the shelf.
    std::int64_t ordered_copies(ItemId item) const;
    /// Those copies for each pair of book and order, the newest order first. Valid until an order changes.
    auto holders(ItemId item) const {
        return std::ranges::subrange(
            std::reverse_iterator(holders_.upper_bound({item, OrderNumber{UINT64_MAX}})),
            std::reverse_iterator(holders_.lower_bound({item, OrderNumber{}})));
    }
    /// Whether an open order waits for the book, or has waited for it.
    bool was_awaited(ItemId item) const { return awaiting_lines_.contains(item); }
    const std::map<ItemId, Queue>& queues() const { return queues_; } ///< none is empty
    const Queue& queue(ItemId item) const;
    /// Finds an open order in which OrderLine::embargo of this book differs from `day`.
    std::optional<OrderNumber> with_other_embargo(ItemId item, std::string_view day) const;

    // See CatalogState for these.
    std::vector<ItemId> ordered_items(ItemId after, std::size_t limit) const;
    std::vector<Reservation> payable(EntryNumber after, std::size_t limit) const;
    std::vector<StrayPayment> payments(EntryNumber after, std::size_t limit) const;
    std::vector<CatalogCommand> expiries(base::WallTime now, std::size_t limit) const;

private:
    struct OrderCounts {
        Count unpaid, free;
        void add(const HeldOrder& row, std::int64_t sign);
    };

    // `sign` is 1 for a row that enters, and -1 for one that leaves.
    void index(const Reservation& row, std::int64_t sign);
    void index(const HeldOrder& row, std::int64_t sign, const PackedOrder* packed = nullptr);
    void index(const StrayPayment& row, std::int64_t sign);

    using ByEntry = std::set<std::pair<EntryNumber, EntryNumber>>;
    void drop_reservations(const ByEntry& closed, EntryNumber last);

    ShopRow& shop_;
    record::Table<Reservation> reservations_;
    record::Table<HeldOrder> orders_;
    record::Table<PackedOrder> packed_;
    record::Table<StrayPayment> payments_;
    std::int64_t bytes_ = 0, released_bytes_ = 0;

    std::map<std::string, EntryNumber, std::less<>> by_key_, by_payment_;
    std::set<std::pair<base::WallTime, EntryNumber>> expiring_; ///< open reservations that nobody can pay
    std::set<EntryNumber> payable_;
    absl::btree_set<std::pair<base::WallTime, OrderNumber>> unpaid_;
    absl::btree_set<std::pair<std::uint64_t, OrderNumber>> paid_; ///< by the hash of the payment's id
    // By their last entry.
    ByEntry closed_reservations_, ordered_, released_, closed_payments_;
    std::set<std::pair<EntryNumber, OrderNumber>> closed_orders_;
    Count open_checkouts_;
    OrderCounts all_, due_;
    std::set<OrderNumber> without_money_; ///< see waits_without_money()
    std::map<ItemId, std::int64_t> ordered_copies_, awaiting_lines_;
    absl::btree_map<std::pair<ItemId, OrderNumber>, std::int64_t> holders_;
    std::map<ItemId, Queue> queues_;
    /// The books of all open orders, with OrderLine::embargo as a number, or 0.
    absl::btree_set<std::tuple<ItemId, std::int64_t, OrderNumber>> embargoes_;
};

} // namespace bookstore::shop
