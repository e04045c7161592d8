#include "roles/order/gift_cards/gift_card_tables.hpp"

#include <bookstore/protocol/gift_cards.hpp>

#include "roles/order/orders/ledger_cache.hpp"

namespace bookstore::roles::order {
namespace {

CardHistory read_card(const ReadCard& wanted, LedgerTables& tables) {
    CardHistory found{tables.find<shop::GiftCard>("SELECT value FROM cards WHERE card = ?", wanted.card)
                          .value_or(shop::GiftCard())};
    tables
        .sql("SELECT value FROM card_events WHERE card = ? AND entry > ? ORDER BY entry LIMIT ?", wanted.card,
             wanted.after, CardHistory::movements_max + 1)
        .each([&](const auto& row) {
            if (found.movements.size() < CardHistory::movements_max)
                found.movements.push_back(unsealed<CardEvent>(row.text(0)));
            else
                found.next = found.movements.back().entry;
        });
    return found;
}

} // namespace

std::int64_t move_cards(LedgerTables& tables, const shop::Entry& entry, const shop::CardChange& change) {
    std::int64_t sum = 0;
    for (const shop::CardMovement& moved : change.without_hashes()) {
        const auto known = tables.find<shop::GiftCard>("SELECT value FROM cards WHERE card = ?", moved.card);
        const std::int64_t amount = moved.balance - known.value_or(shop::GiftCard()).balance;
        sum += amount;
        tables
            .sql("REPLACE INTO cards VALUES(?, ?)", moved.card,
                 sealed(static_cast<const shop::GiftCard&>(moved)))
            .run();
        if (amount == 0 && entry.type == shop::entry_type::gift_card_opened) continue;
        const CardEvent event{entry.number,  entry.at,    entry.type,   amount,
                              moved.balance, entry.order, entry.reason, entry.by};
        tables.sql("INSERT INTO card_events VALUES(?, ?, ?)", moved.card, entry.number, sealed(event)).run();
    }
    return sum;
}

void name_order(LedgerTables& tables, const shop::Entry& placed, shop::CardNumber card) {
    auto event = tables.find<CardEvent>("SELECT value FROM card_events WHERE card = ? AND entry = ?", card,
                                        placed.reservation);
    if (!event) return;
    event->order = placed.order;
    tables.sql("REPLACE INTO card_events VALUES(?, ?, ?)", card, placed.reservation, sealed(*event)).run();
}

std::vector<SalesPart> card_sales(const shop::Entry& entry, const std::string& currency) {
    std::vector<SalesPart> parts;
    if (!entry.gift_cards) return parts;
    for (const shop::Payment& payment : entry.gift_cards->payments) {
        SalesPart part{.item = gift_cards_item, .method = payment.method, .currency = currency};
        (entry.type == shop::entry_type::gift_card_paid_out ? part.figures.refunds : part.figures.takings) =
            (entry.type == shop::entry_type::order_cancelled ? -1 : 1) * payment.amount.value_or(0);
        parts.push_back(std::move(part));
    }
    return parts;
}

void serve_gift_cards(LedgerCache& ledger) {
    ledger.serve_from_tables(method::read_card, &read_card);
}

} // namespace bookstore::roles::order
