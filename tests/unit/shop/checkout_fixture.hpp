#pragma once

/// \file
/// A catalog with a journal, and the steps of reservations, payments and orders.

#include <catch2/catch.hpp>

#include "unit/shop/fixtures.hpp"

namespace bookstore::shop::test {

using OrderAction = ChangeOrder::Action;
using ReservationAction = ChangeReservation::Action;

inline CatalogOutcome refused(Refused::Reason reason) {
    return Refused{reason};
}

/// Book 2 costs 200 and has five copies.
struct CheckoutShop {
    CheckoutShop() {
        open(state);
        state.apply(StartJournal{noon});
    }

    static Reserve reservation(std::string key, std::int64_t copies = 1) {
        return {std::move(key), {{ItemId{2}, copies}}, 900, {}, {}, {"", noon}};
    }
    static Reserve checkout(std::string key, std::string_view method, std::int64_t copies = 1) {
        Reserve command = reservation(std::move(key), copies);
        command.checkout = {std::string(method), "post", {50, {{"books", 7'000}}}, "EUR", "u", 77, 1'800};
        return command;
    }
    Reservation reserved(const CatalogCommand& command) {
        return std::get<Reserved>(state.apply(command)).reservation;
    }
    Reservation act(ReservationAction action, const Reservation& reservation, std::int64_t seconds = 0) {
        return reserved(ChangeReservation::of(action, reservation, {"", later_by(noon, seconds)}));
    }
    /// A checkout that its customer can pay.
    Reservation payable(const std::string& key, std::int64_t copies = 1) {
        Reservation made = reserved(checkout(key, "stripe", copies));
        made.session = "cs_" + key;
        return act(ReservationAction::open_session, made);
    }
    ConfirmPayment payment_for(const Reservation& paid) const {
        return {paid.id,
                {ItemId{2}},
                paid.session,
                "pi_" + paid.key,
                paid.total,
                "EUR",
                state.journal().head.number,
                false,
                noon};
    }

    std::vector<Entry> entries() {
        for (JournalPage page; !(page = state.waiting_entries(read.number)).entries.empty();)
            for (const std::string& bytes : page.entries) {
                read = read.next(bytes);
                journal.push_back({decode_entry(bytes).value(), read.hash});
            }
        std::vector<Entry> all(journal.size());
        std::ranges::transform(journal, all.begin(), &StoredEntry::entry);
        return all;
    }
    /// As the order group has it.
    OrderView order(OrderNumber number) {
        OrderView view;
        for (const Entry& entry : entries()) {
            if (entry.order != number) continue;
            if (entry.type == entry_type::order_placed) view = OrderView::of(entry.placed());
            advance(view, entry);
        }
        view.strip_derived();
        return view;
    }
    ChangeOrder command(OrderAction action, OrderNumber number, Return returned = {}) {
        return {action,
                number,
                "",
                std::move(returned),
                {},
                order(number),
                state.journal().head.number,
                {.author = {"alice", noon}}};
    }
    bool changes(const ChangeOrder& change) {
        const CatalogOutcome outcome = state.apply(change);
        const auto* changed = std::get_if<OrderChanged>(&outcome);
        return changed != nullptr && changed->entry != EntryNumber{};
    }
    /// The order group confirms all entries, and the retention time passes.
    void forget() {
        entries();
        while (state.journal().confirmed != state.journal().head)
            state.apply(ConfirmJournal{state.journal().head});
        state.apply(ForgetKeys{state.last_order(), UINT64_MAX, UINT64_MAX, state.journal().head.number});
    }

    /// Stock, reserved and sold copies of book 2. Checks them against the journal and the stored rows.
    std::vector<std::int64_t> copies() {
        const StoredBook& book = *state.find(ItemId{2});
        std::int64_t sum = 0;
        for (const Entry& entry : entries())
            for (const auto& [item, delta] : entry.stock)
                sum += item == book.id ? delta : 0;
        CHECK(sum == book.stock);
        state.check_invariants();
        rows.store(state);
        CatalogState loaded;
        rows.load_into(loaded);
        CHECK(loaded.digest() == state.digest());
        const base::WallTime much_later = later_by(noon, 100'000'000);
        CHECK(loaded.expiries(much_later, 10) == state.expiries(much_later, 10));
        return {book.stock, book.reserved, book.sold};
    }

    CatalogState state;
    StoredRows rows;
    std::vector<StoredEntry> journal;
    Cursor read;
};

} // namespace bookstore::shop::test
