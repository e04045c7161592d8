// Checks the journal's sales at the counter and its gift cards.

#include "sim/shop/catalog_model.hpp"
#include "sim/shop/counter.hpp"

namespace bookstore::shopsim {
namespace {

/// Promise 15. The clerks' notes show that each request has moved a card once.
void check_gift_cards(const Entries& entries, const Observations& seen) {
    std::map<shop::CardNumber, std::int64_t> balances;
    for (const auto& [number, entry] : entries) {
        if (!entry.gift_cards) continue;
        for (const shop::CardMovement& moved : entry.gift_cards->movements) {
            require(moved.balance >= 0, entry, "overdraws a gift card");
            require((balances[moved.card] += moved.amount) == moved.balance || seen.may_forget(), entry,
                    "gives a gift card another balance than the sum of its movements");
        }
    }
}

/// After a recovery of the catalog, money leaves an older card only when a person has confirmed that.
void check_held_cards(const Entries& entries, const Observations& seen) {
    using namespace shop::entry_type;
    std::set<shop::CardNumber> known, held;
    std::map<shop::OrderNumber, std::string> keys;
    const bool must_hold = seen.catalog_recovered && !seen.orders_recovered && !seen.may_have_gap();
    for (const auto& [number, entry] : entries) {
        if (entry.type == gift_cards_held || (entry.type == shop_restored && must_hold)) held = known;
        if (entry.type == gift_cards_released) held.clear();
        if (entry.type == order_placed) keys[entry.order] = entry.key;
        for (const shop::CardMovement& moved : entry.gift_cards.value_or(shop::CardChange()).movements) {
            known.insert(moved.card);
            if (moved.amount >= 0 || held.erase(moved.card) == 0) continue;
            const auto sent = std::ranges::find(
                seen.changes, entry.key.empty() ? keys[entry.order] : entry.key, &SentChange::key);
            require(sent != seen.changes.end() && sent->confirms, entry, "debits a held card unasked");
        }
    }
}

} // namespace

void check_sales(const Entries& entries, const Observations& seen, bool may_lack_level) {
    check_gift_cards(entries, seen);
    if (!may_lack_level) check_held_cards(entries, seen);
    std::set<std::string> keys;
    for (auto next = entries.begin(); next != entries.end();) {
        const shop::Entry& placed = (next++)->second;
        if (!is_counter_sale(placed)) continue;
        const auto follows = [&](std::string_view type) {
            return next != entries.end() && next->second.order == placed.order && next->second.type == type;
        };
        std::int64_t paid = 0;
        for (; follows(shop::entry_type::order_paid); ++next)
            paid += next->second.total.value_or(0);
        require(paid == placed.total && follows(shop::entry_type::order_shipped), placed,
                "begins a sale that is not whole");
        require(keys.insert(placed.key).second, placed, "uses a key again");
        const auto sent = std::ranges::find(seen.changes, placed.key, &SentChange::key);
        require(sent != seen.changes.end() && (sent->status == 201 || seen.may_forget()), placed,
                "belongs to no request, or follows a refusal");
    }
    for (const SentChange& sent : seen.changes)
        if (sent.body.contains("tendered") && sent.status == 201 && !keys.contains(sent.key) &&
            !seen.may_be_lost(sent.call))
            throw sim::Failure("the sale with the key " + sent.key + " was answered, and is lost");
}

} // namespace bookstore::shopsim
