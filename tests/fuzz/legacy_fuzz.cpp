// Log entries and rows of the first release whose checksums are right: each is applied or refused, and what
// is accepted can be a book or an order today.
#include <stdexcept>

#include <bookstore/shop/order_state.hpp>

#include "bookstorectl/legacy/old_state.hpp"
#include "fuzz/target.hpp"
#include "support/row_bytes.hpp"

namespace {

using namespace bookstore;

/// `input`: the rows as a string, then the payloads of entries as strings.
bool fill(legacy::OldState& state, std::string_view input) {
    base::ByteReader in(input);
    try {
        const auto load = [&](std::uint8_t table, const base::Row& row) { state.load(table, row); };
        if (!test::read_rows(in.string(), state.tables(), load)) return false;
        while (in.remaining() > 0)
            state.apply_entry(in.string());
    } catch (const std::runtime_error&) {
        return false;
    }
    state.digest();
    return true;
}

void check_purchases(const legacy::OldPurchases& purchases) {
    for (const auto& [key, sale] : purchases) {
        INVARIANT(shop::is_idempotency_key(key));
        if (!sale.refused) shop::OrderState::order_of({sale.number, key, sale.at, sale.total, sale.lines});
    }
}

} // namespace

void fuzz_one(std::string_view input) {
    if ((fuzz::take_choice(input) & 1) == 0) {
        legacy::OldOrders orders;
        if (fill(orders, input)) check_purchases(orders.orders());
        return;
    }
    legacy::OldCatalog catalog;
    if (!fill(catalog, input)) return;
    check_purchases(catalog.sales());
    for (const auto& [id, entry] : catalog.books())
        INVARIANT(id == entry.book.id && !record::check(entry.book) && entry.sold >= 0);
}
