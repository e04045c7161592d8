#pragma once

/// \file
/// Reads orders with their state at an order replica. An order is its row, advanced by its entries.

#include <bookstore/protocol/checkout.hpp>

#include "roles/order/journal_reader.hpp"

namespace bookstore::roles::order {

/// Thread: the loop. References outlive this, and this its calls. A call fails with storage_failed when it
/// notices that the disk has lost a row. Scrubbing repairs that; until then another replica must answer.
class OrderReader {
public:
    OrderReader(OrderReplica& replica, JournalReader& journal) : replica_(replica), journal_(journal) {}

    /// Answers method::read_order. Linearizable.
    Call<ReadOrderAnswer> read(ReadOrder wanted, base::TimePoint deadline);

    /// Answers method::recall_reservation. Finds none if a gap in the journal has taken its entries.
    Call<FoundReservations> recall(RecallReservation wanted, base::TimePoint deadline);

    // These read as far as this replica has applied.

    /// At most `limit` numbers of orders: above `after` in rising order, or below it in falling order.
    std::vector<shop::OrderNumber> numbers(shop::OrderNumber after, std::size_t limit,
                                           bool falling = false) const;
    /// The rows of recorded orders, in the order of `numbers`, which rise or fall.
    Call<std::vector<shop::Order>> rows(std::vector<shop::OrderNumber> numbers, base::TimePoint deadline);
    /// The entries of an order, without the order.placed of a plain purchase, which only repeats the row.
    Call<std::vector<shop::Entry>> history(shop::Order row, base::TimePoint deadline);
    /// Like history(), for up to `histories_max` orders, with no more reads than for one.
    Call<std::vector<std::vector<shop::Entry>>> histories(std::vector<shop::Order> rows,
                                                          base::TimePoint deadline);
    static constexpr std::size_t histories_max = 25;

private:
    /// For an order that lacks its order.placed: succeeds only if a gap in the journal has taken that entry.
    Call<void> explain_by_gap(shop::Order row, shop::EntryNumber last, base::TimePoint deadline);
    Call<void> catch_up(const ReadOrder& wanted, base::TimePoint deadline);
    /// The first entry that `selection` finds, with the key and the lines of the order that it places. Its
    /// number is 0 if there is none.
    Call<shop::Entry> whole_entry(base::Selection selection, base::TimePoint deadline);
    /// The entries up to `last` that made the payment an order or a stray payment.
    Call<std::vector<shop::Entry>> entries_of_payment(std::string payment_id, shop::EntryNumber last,
                                                      base::TimePoint deadline);

    OrderReplica& replica_;
    JournalReader& journal_;
};

/// The order after those of its entries that are numbered up to `last`.
shop::OrderView state_after(const shop::Order& row, const std::vector<shop::Entry>& history,
                            shop::EntryNumber last = shop::EntryNumber{shop::entry_number_max});

} // namespace bookstore::roles::order
