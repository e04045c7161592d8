#pragma once

/// \file
/// Checks the states of orders and reservations against the journal, while both are read page by page. No
/// I/O.

#include <map>
#include <set>
#include <string>
#include <vector>

#include <absl/container/btree_map.h>

#include <bookstore/shop/journal.hpp>

namespace bookstore::ctl {

/// The first texts of one kind, and the number of all.
struct FirstTexts {
    static constexpr std::size_t kept_max = 10;

    std::vector<std::string> kept;
    std::uint64_t count = 0;

    void add(std::string text);
};

/// The rule of charges that `entry` breaks when it turns `order` into `after`; empty: none.
std::string_view broken_account_rule(const shop::OrderView& order, const shop::Entry& entry,
                                     const shop::Booking& booking, const shop::OrderView& after);

/// Entries and orders each come by number. An order comes after its order.placed, and before or after its
/// other entries. It is kept only until its entries explain the state that the replica has shown.
class StateAudit {
public:
    using Copies = absl::btree_map<std::uint64_t, std::int64_t>; ///< by item

    /// Returns the deltas that took the copies of an order.placed: its own, or those of its reservation.
    std::vector<shop::StockDelta> add_entry(const shop::Entry& entry);
    void add_order(const shop::OrderView& shown);

    /// After the last entry and order: the entries that break a rule, and the orders with another state.
    FirstTexts faults() const;
    Copies reserved() const;
    /// Ordered copies that have not left the stock, or have come back to it.
    const Copies& put_back() const { return put_back_; }
    std::int64_t outstanding() const; ///< the sum of the gift cards' balances
    std::size_t waiting_orders() const { return unexplained_.size() + early_.size(); }

private:
    struct Step {
        shop::OrderView before;
        std::vector<std::int64_t> shelf = {}; ///< its change to the copies in the building, for each line
    };
    struct Unexplained {
        shop::OrderView shown, explained;
        std::map<shop::EntryNumber, Step> steps = {}; ///< that an entry may undo
    };

    std::vector<shop::StockDelta> close_reservation(const shop::Entry& entry);
    void add_invoice(const shop::Entry& entry, const std::string& invoice);
    /// True when the entries so far give the shown state. Then it also checks the invoices.
    bool settle(const Unexplained& order);
    void add_change(const shop::Entry& entry);
    void check_supply(const shop::Entry& entry);
    void check_cards(const shop::Entry& entry, const shop::CardChange& change);
    void note_counts(const shop::Entry& entry);
    std::string_view broken_undo_rule(const Step& step, const Step& undoing, shop::EntryNumber entry,
                                      const shop::OrderView& after) const;
    void apply(Unexplained& order, const shop::Entry& entry);

    shop::EntryNumber restored_{};
    shop::OrderNumber last_order_{};
    std::map<shop::EntryNumber, std::vector<shop::StockDelta>> reservations_; ///< the open ones
    std::map<shop::OrderNumber, std::vector<shop::Entry>> early_; ///< entries whose order has not come yet
    std::map<shop::OrderNumber, Unexplained> unexplained_;
    std::map<std::string, std::uint64_t> invoices_;                ///< the last number of each series
    std::map<shop::ItemId, shop::EntryNumber> corrected_;          ///< the staff's last change of each stock
    std::set<std::pair<shop::EntryNumber, shop::ItemId>> counted_; ///< undoings that may follow a count
    std::set<shop::ItemId> untracked_;
    std::map<shop::CardNumber, std::int64_t> balances_;
    Copies put_back_;
    FirstTexts faults_;
};

} // namespace bookstore::ctl
