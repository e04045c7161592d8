#pragma once

/// \file
/// Tables in `ledger.db` that hold the money in each till. They are derived from the journal.
/// Thread and failures: as for LedgerTables.

#include <bookstore/protocol/tills.hpp>
#include <bookstore/shop/ledger.hpp>

#include "roles/order/orders/ledger_tables.hpp"

namespace bookstore::roles::order {

inline constexpr const char* till_schema = R"(
    BEGIN;
    CREATE TABLE IF NOT EXISTS tills(name PRIMARY KEY, value);
    CREATE INDEX IF NOT EXISTS tills_by_letters ON tills(lower(name));
    CREATE TABLE IF NOT EXISTS tills_with_gap(name PRIMARY KEY) WITHOUT ROWID;
    CREATE TABLE IF NOT EXISTS restores(entry INTEGER PRIMARY KEY);
    CREATE TABLE IF NOT EXISTS closings(entry INTEGER PRIMARY KEY, name, closing, value, UNIQUE(name, closing));
    CREATE TABLE IF NOT EXISTS till_shares(number INTEGER PRIMARY KEY, value);
    COMMIT)";

// Each entry of the journal goes to one of these two, in order.

void count_order(LedgerTables& tables, const shop::Entry& entry, const shop::OrderView& before,
                 const shop::OrderView& after);
/// For any other entry, and for those of an order that a recovery has lost. Returns its postings for tills
/// and gift cards.
std::vector<shop::Posting> count_money(LedgerTables& tables, const shop::Entry& entry);

Tills read_tills(const ReadTills& wanted, LedgerTables& tables);
ClosingPage read_closings(const ReadClosings& wanted, LedgerTables& tables);

} // namespace bookstore::roles::order
