#pragma once

/// \file
/// Checks the journal of a quiet shop against its orders, its books and what the clients saw.

#include <bookstore/cluster/config.hpp>
#include <bookstore/shop/catalog_state.hpp>

#include "sim/shop/catalog_model.hpp"
#include "sim/shop/ledger.hpp"
#include "support/memory_state.hpp"

namespace bookstore::shopsim {

/// A client knew at `since` that the journal has the entry `number`.
struct KnownEntry {
    verify::Instant since = 0;
    std::uint64_t number = 0;
};

/// The entries that one command appended. Only an import appends several.
struct Decision {
    std::vector<shop::Entry> entries;
    const SentChange* change = nullptr; ///< in Observations::changes; null unless the staff asked for it
};

struct CheckedJournal {
    std::vector<Decision> decisions;
    std::vector<KnownEntry> known; ///< both members rise
};

/// An answer that must fit the shop after one entry.
struct Claim {
    verify::Instant call = 0, returned = 0;
    std::function<bool(const BookSet& books, std::uint64_t entry)> fits;
    std::function<std::string()> describe;
    bool is_read = false; ///< of books
};

/// The journal of an order replica.
Entries read_entries(test::StateDisk& orders);

/// The highest entry that was known before `time`; 0: none.
std::uint64_t known_before(const std::vector<KnownEntry>& known, verify::Instant time);

/// `orders` is the stored state of an order replica. Throws sim::Failure when a promise is broken.
CheckedJournal check_journal(const shop::CatalogState& catalog, test::StateDisk& orders,
                             const Observations& seen);

/// Replays the journal. Each change must have made exactly its entries. Each answer must show the books as
/// they were at one entry between its request and its arrival, and no earlier than any answer before it.
/// A shop with a checkout has a `ledger`, and further answers in `claims`. Returns the number of reads that
/// it compared. Throws sim::Failure. In book_checker.cpp.
std::uint64_t check_books(const CheckedJournal& journal, const Observations& seen,
                          const cluster::Timings& timings, const Ledger* ledger = nullptr,
                          std::vector<Claim> claims = {});

/// Adds the effects of changes without SentChange::in_history to the history. In book_checker.cpp.
void complete_history(const CheckedJournal& journal, Observations& seen);

} // namespace bookstore::shopsim
