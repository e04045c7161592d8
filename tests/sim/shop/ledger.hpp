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
    using ByItem = std::map<shop::ItemId, std::int64_t>;
    /// A change by the staff that is not undone.
    struct Step {
        const shop::Entry* first = nullptr;
        ByItem shelf = {};                  ///< the copies that it has added to those in the building
        std::set<std::string> refunds = {}; ///< their ids
        bool at_stripe = false;
    };
    struct OrderState {
        std::string status, payment, tracking, dispute;
        ByItem returned, unsupplied; ///< the second is the part that has left the order while it waited
        ByItem waiting;              ///< has each book for which the order has ever waited
        std::vector<Step> steps;
        std::map<std::string, std::int64_t> refunds; ///< by id; without those that have failed
        std::set<std::string> keys;                  ///< of the changes so far

        bool has_account = false, lapsed = false, ready = false, withdrawn = false;
        std::vector<std::int64_t> charges; ///< of the lines and the shipping; empty: only their sum is known
        std::int64_t charged = 0, charged_back = 0, unexplained = 0, invoiced = 0;
        std::vector<std::int64_t> payments;
        std::int64_t surplus = 0;        ///< the part of them that the shop keeps for nothing
        std::size_t paid_in_full_by = 0; ///< so many of the payments; 0: none has ended the debt
        bool is_corrected_after_payment = false;
        std::vector<std::string> invoices; ///< their numbers
        std::optional<base::WallTime> pay_by;

        bool by_totals = false, by_purposes = false; ///< the rules of feature levels 11 and 12
        bool has_older_charges = false;              ///< from an earlier write-off, or restored by an undoing
        bool has_failed_refund = false, has_undone_payment = false, is_repriced = false;
        const shop::Entry* first_correction = nullptr; ///< of the tax, since money last changed
        std::int64_t waived_tax = 0;                   ///< at most: by corrections while nothing was charged
        const shop::Entry* last_write_off = nullptr;   ///< under the rules of feature level 12
        std::int64_t unforgiven = 0;                   ///< the part of its bill that stayed charged
        std::optional<std::int64_t> goodwill_for_tax = 0; ///< has repaid a lower tax; nothing: unknown
        // For each charge.
        std::vector<std::int64_t> prices; ///< as ordered, with the present tax
        std::vector<std::int64_t> named,
            discounts; ///< all adjustments, and their part for the copies that are left
        std::vector<std::int64_t> written_off;
        std::map<std::string, std::int64_t> staff_money; ///< by method
        std::set<std::string> staff_refunds;             ///< those that Stripe does not have
        std::set<std::string>
            final_refunds; ///< the shop has not noted their method, so they cannot be taken back
        std::vector<std::string> refunds_with_purposes; ///< for each part of Purposes::refunds
        std::set<std::string> refund_ids;               ///< of all refunds that it has ever had
        std::int64_t ever_refunded = 0;                 ///< with failed refunds
        std::int64_t unsent = 0;                        ///< of failed refunds, and not sent again
        std::int64_t corrections = 0;                   ///< of the customer's data

        std::int64_t refunded() const;
        /// The payments without `surplus`.
        std::int64_t received() const;
        /// The part of that which the shop still has.
        std::int64_t money() const;
        std::int64_t balance() const;
        bool waits() const;
        /// The step that an undoing would take back; null: none.
        const Step* last_step() const;
    };
    struct Order {
        const shop::Entry* placed = nullptr;
        Timeline<OrderState> states;

        /// The price of the copies that were not returned, and of the shipping.
        std::int64_t price_left(const OrderState& state) const;
        /// The money that stays charged for returned copies. Needs `charges`.
        std::int64_t kept(const OrderState& state) const;
        /// The copies that were not returned.
        ByItem left(const OrderState& state) const;
        /// Its copies on the shop's shelf.
        ByItem put_aside(const OrderState& state) const;
        const OrderState& before(const shop::Entry& entry) const {
            return *states.at(number(entry.number) - 1);
        }
        /// Whether Stripe or a later change stands in the way of undoing `step`.
        bool is_final(const Step& step, const OrderState& state) const;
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
        std::int64_t unshipped = 0;            ///< a part of `sold`
        std::int64_t waiting = 0, awaited = 0; ///< copies that open orders lack; open orders that have waited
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
    /// Whether the staff may have booked by hand the copies that `step` has not restocked.
    bool needs_count(const Step& step, std::uint64_t entry) const;
    /// The same, or a delivery was taken back since, and some of its copies were not on the shelf.
    bool may_need_count(const Step& step, std::uint64_t entry) const;

    std::map<std::uint64_t, const shop::Settings*, std::greater<>> settings; ///< by entry
    std::map<std::uint64_t, const shop::Book*> edited_books;                 ///< by entry
    std::vector<const shop::Entry*> staff;
    std::map<std::uint64_t, Hold> holds; ///< by id
    std::map<std::uint64_t, Order> orders;
    std::map<std::string, Timeline<Stray>> strays; ///< by payment
    std::map<std::string, std::uint64_t> paid;     ///< the order of a payment
    std::set<std::string> asked_refunds;           ///< the numbers of the entries that ask Stripe for one
    std::map<shop::ItemId, Timeline<Copies>> copies;
    std::uint64_t restored = 0; ///< the latest shop.restored
    /// The first entry that shows the rules of feature level 12. They may have begun earlier.
    std::uint64_t level_12_from = UINT64_MAX;
    /// Entries whose reservation is older than that, and not in the journal. Only a gap allows them.
    std::set<shop::EntryNumber> reserved_in_gap;

private:
    bool note_if_reserved_in_gap(const shop::Entry& entry);
    void save_settings(const shop::Entry& entry);
    void reserve(const shop::Entry& entry);
    void change_hold(const shop::Entry& entry);
    void place(const shop::Entry& entry);
    void change_order(const shop::Entry& entry);
    /// Checks and counts the copies that the entry moves. Returns the change of those in the building.
    ByItem move_copies(const shop::Entry& entry, const Order& order, const OrderState& state);
    void count_open(const shop::Entry& entry, const Order& order, const OrderState& state, int sign);
    void note_counts(const shop::Entry& entry);
    // Promise 10, in accounts.cpp. `state` has the entry's other changes already.
    static void open_account(const shop::Entry& placed, OrderState& state);
    void book(const shop::Entry& entry, const Order& order, OrderState& state);
    void issue(const shop::Entry& entry, OrderState& state);
    void change_stray(const shop::Entry& entry);
    Hold& hold_of(const shop::Entry& entry);
    void count(const shop::Entry& entry, const shop::Entry& made, std::int64_t Copies::* kind, int sign);

    std::map<std::string, std::uint64_t> invoice_counts_; ///< by series
    struct ShelfWork {
        shop::EntryNumber counted{};   ///< the last count that is not undone
        shop::EntryNumber restocked{}; ///< the last other entry that has added copies
        shop::EntryNumber
            undone_in_part{}; ///< the last undoing of an import that has left some of its copies
    };
    bool lacks_count(const Step& step, std::uint64_t entry, shop::EntryNumber ShelfWork::* doubt) const;
    std::map<shop::EntryNumber, std::int64_t> imported_copies_;
    std::map<shop::ItemId, Timeline<ShelfWork>> shelf_work_;
};

/// The changes of the stock, as if it could fall below 0.
Ledger::ByItem net_deltas(const shop::Entry& entry);
/// 0 for a book that `copies` lacks.
std::int64_t copies_of(const Ledger::ByItem& copies, shop::ItemId item);
/// The tax on top of each line and of the shipping, for a new order or reservation; may be empty.
std::vector<std::int64_t> tax_added_by(const shop::Entry& made);
/// Whether it places the order of a sale at the counter. The ledger does not know such orders.
bool is_counter_sale(const shop::Entry& entry);

/// Throws sim::Failure with `problem` unless `holds`.
void require(bool holds, const shop::Entry& entry, std::string_view problem);

} // namespace bookstore::shopsim
