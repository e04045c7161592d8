#pragma once

/// \file
/// Tables in `ledger.db` that hold each gift card's movements. They are derived from the journal.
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

/// A placeholder item that marks a SalesPart as gift card money. Only the report by gift cards shows such
/// parts.
inline constexpr shop::ItemId gift_cards_item{UINT64_MAX - 1};
/// Returns the entry's gift card money: sales of cards count as takings, and payouts count as refunds.
std::vector<SalesPart> card_sales(const shop::Entry& entry, const std::string& currency);

} // namespace bookstore::roles::order
