#pragma once

/// \file
/// The reservations, orders and payments that follow from a journal. It shares no logic with the shop.

#include <map>
#include <optional>
#include <set>
#include <string>

#include <bookstore/shop/journal.hpp>

namespace bookstore::shopsim {

/// By number. Entries of the type order.placed have their key and lines.
using Entries = std::map<std::uint64_t, shop::Entry>;

/// The values of something after each entry that changed it.
template <typename T>
class Timeline {
public:
    /// Null before the first entry.
    const T* at(std::uint64_t entry) const {
        const auto later = values_.upper_bound(entry);
        return later == values_.begin() ? nullptr : &std::prev(later)->second;
    }
    const T& last() const { return values_.rbegin()->second; }
    /// The value for `entry`, which begins as the last one.
    T& change(const shop::Entry& entry) {
        return values_.try_emplace(number(entry.number), values_.empty() ? T{} : last()).first->second;
    }

private:
    std::map<std::uint64_t, T> values_;
};

struct Ledger {
    /// A reservation or a checkout.
    struct Hold {
        const shop::Entry* made = nullptr;
        const shop::Entry* opened = nullptr; ///< gave it a session
        const shop::Entry* released = nullptr;
        const shop::Entry* ordered = nullptr; ///< follows `released` for a late payment

        /// As the API names it; empty before it was made.
        std::string_view status_at(std::uint64_t entry) const;
        bool is_open() const { return released == nullptr && ordered == nullptr; }
    };
    struct OrderState {
        std::string status, payment, tracking, dispute;
        std::map<shop::ItemId, std::int64_t> returned;
        std::map<std::string, std::int64_t> refunds; ///< by id; without those that have failed
        std::set<std::string> keys;                  ///< of the changes so far

        bool has_account = false, lapsed = false, ready = false, withdrawn = false;
        std::vector<std::int64_t> charges; ///< of the lines and the shipping; empty: only their sum is known
        std::int64_t charged = 0, charged_back = 0, unexplained = 0, invoiced = 0;
        std::vector<std::int64_t> payments;
        std::vector<std::string> invoices; ///< their numbers
        std::optional<base::WallTime> pay_by;

        bool by_totals = false, has_failed_refund = false;
        std::map<std::size_t, std::int64_t> adjusted, named; ///< by charge; the second lacks write-offs
        std::map<std::string, std::int64_t> staff_money;     ///< by method
        std::set<std::string> staff_refunds;                 ///< those that Stripe does not have
        std::set<std::string>
            final_refunds; ///< the shop has not noted their method, so they cannot be taken back
        std::int64_t ever_refunded = 0;

        std::int64_t refunded() const;
        /// The money that the shop has received and still has.
        std::int64_t money() const;
        std::int64_t balance() const;
    };
    struct Order {
        const shop::Entry* placed = nullptr;
        Timeline<OrderState> states;

        /// The price of the copies that were not returned, and of the shipping.
        std::int64_t price_left(const OrderState& state) const;
        /// The copies that were not returned.
        std::map<shop::ItemId, std::int64_t> left(const OrderState& state) const;
    };
    /// A payment without an order.
    struct Stray {
        std::string status, reason;
        std::int64_t amount = 0;
        std::int64_t gone = 0; ///< by disputes, and by refunds that no entry has decided
    };
    /// Copies of one book that are not in stock.
    struct Copies {
        std::int64_t reserved = 0, sold = 0;
        std::int64_t unshipped = 0; ///< a part of `sold`
    };

    /// Throws sim::Failure for an entry that the earlier ones do not allow. `entries` outlive the ledger.
    explicit Ledger(const Entries& entries);

    /// Whether a reservation or a checkout is older than the latest shop.restored, and no entry ends it.
    bool lacks_end(std::uint64_t hold) const {
        return hold < restored && (!holds.contains(hold) || holds.at(hold).is_open());
    }

    // After `entry`.
    std::uint64_t settings_version(std::uint64_t entry) const;
    std::int64_t postage(std::uint64_t entry) const;

    std::map<std::uint64_t, const shop::Settings*, std::greater<>> settings; ///< by entry
    std::vector<const shop::Entry*> staff;
    std::map<std::uint64_t, Hold> holds; ///< by id
    std::map<std::uint64_t, Order> orders;
    std::map<std::string, Timeline<Stray>> strays; ///< by payment
    std::map<std::string, std::uint64_t> paid;     ///< the order of a payment
    std::set<std::string> asked_refunds;           ///< the numbers of the entries that ask Stripe for one
    std::map<shop::ItemId, Timeline<Copies>> copies;
    std::uint64_t restored = 0; ///< the latest shop.restored
    /// Entries whose reservation is older than that, and not in the journal. Only a gap allows them.
    std::set<shop::EntryNumber> reserved_in_gap;

private:
    bool note_if_reserved_in_gap(const shop::Entry& entry);
    void save_settings(const shop::Entry& entry);
    void reserve(const shop::Entry& entry);
    void change_hold(const shop::Entry& entry);
    void place(const shop::Entry& entry);
    void change_order(const shop::Entry& entry);
    void take_back(const shop::Entry& entry, const Order& order, OrderState& state);
    /// The entry cancels, ships or reopens the order.
    void change_status(const shop::Entry& entry, const Order& order, OrderState& state);
    // Promise 10, in accounts.cpp. `state` has the entry's other changes already.
    static void open_account(const shop::Entry& placed, OrderState& state);
    void book(const shop::Entry& entry, const Order& order, OrderState& state);
    void issue(const shop::Entry& entry, OrderState& state);
    void change_stray(const shop::Entry& entry);
    Hold& hold_of(const shop::Entry& entry);
    void count(const shop::Entry& entry, const shop::Entry& made, std::int64_t Copies::* kind, int sign);

    std::map<std::string, std::uint64_t> invoice_counts_; ///< by series
};

/// Throws sim::Failure with `problem` unless `holds`.
void require(bool holds, const shop::Entry& entry, std::string_view problem);

} // namespace bookstore::shopsim
