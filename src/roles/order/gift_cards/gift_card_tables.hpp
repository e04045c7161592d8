#pragma once

/// \file
/// The movements of each gift card, as tables of `ledger.db` that follow from the journal.
/// Thread and failures: as for LedgerTables.

#include <bookstore/protocol/sales_figures.hpp>

#include "roles/order/orders/ledger_tables.hpp"

namespace bookstore::roles::order {

inline constexpr const char* gift_card_schema = R"(
    BEGIN;
    CREATE TABLE IF NOT EXISTS cards(card INTEGER PRIMARY KEY, value);
    CREATE TABLE IF NOT EXISTS card_events(card, entry, value, PRIMARY KEY(card, entry)) WITHOUT ROWID;
    COMMIT)";

/// Returns the change of the balances. It differs from the entry's amounts where the journal has a gap.
std::int64_t move_cards(LedgerTables& tables, const shop::Entry& entry, const shop::CardChange& change);
/// Adds the order's number to the movement by which its checkout has debited the card.
void name_order(LedgerTables& tables, const shop::Entry& placed, shop::CardNumber card);

/// The item of a SalesPart that has money for gift cards. Only the report by gift cards shows such a part.
inline constexpr shop::ItemId gift_cards_item{UINT64_MAX - 1};
/// The entry's money for sold gift cards as takings, and for those that are paid out as refunds.
std::vector<SalesPart> card_sales(const shop::Entry& entry, const std::string& currency);

} // namespace bookstore::roles::order
