#pragma once

/// \file
/// Decides in which rows of a report an order's refunds count. Pure.
///
/// A row loses money to a refund, but also to the order's other rows: when a book comes back, its share of a
/// part payment goes to the books that stay, or becomes a debt of the shop. Such a move is no refund.

#include <bookstore/shop/ledger.hpp>

namespace bookstore::shop {

/// The refunds of one order in each row, on one basis. Each list has an amount for every line, one for the
/// money beyond the charges, and then one for the shipping at every rate.
struct RefundRows {
    /// The entries of one command, and those that have taken it back.
    struct Change {
        std::vector<std::string> names; ///< of its entries and refunds, or of its payment
        std::vector<std::int64_t> refunds;
        std::vector<std::int64_t> moved; ///< the money that has moved into each row as takings
        bool was_unpaid = false;         ///< the order was unpaid before the command
        static constexpr auto fields() {
            return record::list(&Change::names, &Change::refunds, &Change::moved, &Change::was_unpaid);
        }
    };
    /// Older changes are forgotten. If their refunds are taken back, all rows may give up a share.
    static constexpr std::size_t changes_max = 100;

    std::vector<std::int64_t> total;
    std::vector<Change> changes;
    static constexpr auto fields() { return record::list(&RefundRows::total, &RefundRows::changes); }

    /// For an entry that counts as a refund. Returns, in `gross`, the part of each row's gain that is
    /// takings all the same; a loss is below 0. The shares of the lines come first.
    std::vector<Share> count(const OrderView& before, const Entry& entry, const OrderView& after,
                             Basis basis);
    /// The refunds of an order with these rows. Only `rate` and `gross` are set.
    std::vector<Share> with_rates(const OrderView& order) const;
    /// Divides the shipping among the rates that the order has after a correction.
    void follow_tax(const OrderView& after);
};

} // namespace bookstore::shop
