#pragma once
/// \file
/// Checks whether the replicas of a shop agree, from what they returned at one moment. No I/O.
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "bookstorectl/admin/audit_journal.hpp"

namespace bookstore::ctl {

/// A replica's books or orders.
struct Contents {
    /// JSON as the replica returned it, by item or order number. Of the orders only the last ones, to bound
    /// the memory.
    std::map<std::uint64_t, std::string> entries;
    StateAudit::Copies copies;           ///< sold, or on order, and not put back; by item
    StateAudit::Copies reserved;         ///< of a catalog; without the items that have none
    std::uint64_t count = 0;             ///< of books or orders
    std::uint64_t last = 0;              ///< highest order number
    std::vector<std::string> gaps;       ///< "orders 7 to 9 are missing", the first ones
    std::optional<JournalAudit> journal; ///< of an order replica, when the shop has a journal
    FirstTexts lost_customers{};
    std::int64_t outstanding = 0; ///< of a catalog: the balances of its gift cards

    static constexpr std::size_t orders_max = 100'000; ///< in `entries`
    static constexpr std::size_t gaps_max = 11;        ///< one more than are shown

    /// Orders come by number.
    void add_order(std::uint64_t number, std::string json);
};

struct ReplicaFacts {
    std::string name;    ///< "catalog 1"
    std::string failure; ///< why it could not be read; then the rest is empty
    bool leader = false;
    std::uint64_t version = 0;
    std::string digest;
    std::string recomputed;                        ///< the digest computed from the data; empty: unknown
    std::int64_t unconfirmed = 0;                  ///< number of sales that no order confirms yet
    std::optional<shop::EntryNumber> journal_head; ///< of a catalog that has a journal
    bool journal_opening = false;                  ///< some books have no stock.opened yet
    std::optional<Contents> contents; ///< read from at least one replica for each version and digest
    /// The shop was selling. `contents` are those at one entry of the journal, and not those of `version`.
    bool at_entry = false;
};

struct ShopFacts {
    std::vector<ReplicaFacts> catalogs, orders;
    /// Describes a change during the reading; empty: there was none.
    std::string changed = "nothing was read";

    bool consistent() const { return changed.empty(); }
};

struct Disagreement {
    std::string text;
    /// True when no purchase under way can explain it. The others must be gone once the shop is quiet.
    bool lasting = false;
};

/// `facts` must be consistent.
std::vector<Disagreement> find_disagreements(const ShopFacts& facts);

/// Number of books, orders, copies and replicas, in one line.
std::string summary(const ShopFacts& facts);

} // namespace bookstore::ctl
