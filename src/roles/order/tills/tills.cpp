#include "roles/order/tills/tills.hpp"

#include <bookstore/platform/base/text.hpp>

#include "roles/order/gift_cards/gift_card_tables.hpp"
#include "roles/order/orders/ledger_cache.hpp"
#include "roles/order/tills/till_taxes.hpp"

namespace bookstore::roles::order {
namespace {

namespace entry_type = shop::entry_type;
using Postings = std::vector<shop::Posting>;

template <typename Row>
void keep_latest(std::vector<Row>& rows, Row row) {
    if (rows.size() == Till::listed_max) rows.erase(rows.begin());
    rows.push_back(std::move(row));
}

Till find_till(LedgerTables& tables, const std::string& name) {
    return tables.find<Till>("SELECT value FROM tills WHERE name = ?", name).value_or(Till{name});
}

/// Finds a till by name, preferring an exact match and otherwise ignoring case. Returns a new till if none
/// matches. Any other capitalization of `main` means that till, even before its first use.
Till till_meant(LedgerTables& tables, const std::string& name) {
    const auto found = tables.find<Till>(
        "SELECT value FROM tills WHERE lower(name) = lower(?1) ORDER BY name != ?1, name LIMIT 1", name);
    if (found && found->name == name) return *found;
    const std::string lower = base::lower_ascii(name);
    return lower == shop::TillFacts::main ? find_till(tables, lower) : found.value_or(Till{name});
}

Till till_of(LedgerTables& tables, const shop::Entry& entry) {
    if (!entry.till) return find_till(tables, std::string(shop::TillFacts::main));
    return (entry.till->level_15 ? till_meant : find_till)(tables, entry.till->name);
}

void store_till(LedgerTables& tables, const Till& till) {
    tables.sql("REPLACE INTO tills VALUES(?, ?)", till.name, sealed(till)).run();
}

/// Whether the staff has taken or given money of an order. Stripe's money and a card's online share are in no
/// till.
bool moves_money(const shop::Entry& entry) {
    if (!entry.booking || entry.booking->method.empty() ||
        entry.booking->method == shop::money_method::stripe)
        return false;
    return entry.booking->method != shop::money_method::gift_card ||
           (entry.gift_cards && !entry.gift_cards->unattended);
}

bool is_undo(const shop::Entry& entry) {
    return entry.type == entry_type::order_unpaid || entry.type == entry_type::refund_undone;
}

/// Adds the entry's payment or refund, and its money for gift cards.
void add_tenders(Till& till, const shop::Entry& entry) {
    const auto add = [&](const std::string& method, std::int64_t TillMethod::* column, std::int64_t amount) {
        add_money(row_for(till.methods, &TillMethod::method, method).*column, amount);
        const bool leaves = column == &TillMethod::refunds || column == &TillMethod::cards_paid_out;
        if (method == shop::money_method::cash) add_money(till.expected, leaves ? -amount : amount);
    };
    if (moves_money(entry)) {
        const std::int64_t sign = is_undo(entry) ? -1 : 1;
        const bool pays = entry.type == entry_type::order_paid || entry.type == entry_type::order_unpaid;
        add(entry.booking->method, pays ? &TillMethod::takings : &TillMethod::refunds,
            sign * (pays ? entry.total.value_or(0) : entry.refund));
    }
    for (const SalesPart& cards : card_sales(entry, "")) {
        add(cards.method, &TillMethod::cards_sold, cards.figures.takings);
        add(cards.method, &TillMethod::cards_paid_out, cards.figures.refunds);
    }
}

/// Stores the order's new share, and returns the change of its taxed rows for a till.
Taxes change_share(LedgerTables& tables, const TillShare& former, const shop::OrderView& before,
                   const shop::OrderView& after, TillMoney money) {
    const TillShare share = share_after(former, before, after, money);
    if (share.taxes.empty() && share.late == 0)
        tables.sql("DELETE FROM till_shares WHERE number = ?", after.number).run();
    else if (share != former)
        tables.sql("REPLACE INTO till_shares VALUES(?, ?)", after.number, sealed(share)).run();
    Taxes change = counted_part(share.taxes, after);
    add_taxes(change, counted_part(former.taxes, before), -1);
    std::erase_if(change, [](const shop::InvoiceTax& row) { return row.rate.empty(); });
    return change;
}

std::int64_t discounts_of(const shop::OrderView& order) {
    std::int64_t sum = 0;
    for (const shop::OrderLine& line : order.lines)
        sum += std::max<std::int64_t>(line.list_cost.value_or(0) - line.cost, 0) * line.quantity;
    return sum;
}

Postings without_zeros(Postings postings) {
    std::erase_if(postings, [](const shop::Posting& one) { return one.amount == 0; });
    return postings;
}

/// Returns the number of the till's next closing. A restore may have lost closings, so with `skips_lost` the
/// numbering continues from the Unix time of the restore, in seconds. The restore's entry number is that time
/// in microseconds.
std::int64_t next_closing(LedgerTables& tables, const std::string& name, bool skips_lost) {
    constexpr std::int64_t entries_per_second = 1'000'000;
    std::int64_t next = 1, entry = 0;
    tables.sql("SELECT closing, entry FROM closings WHERE name = ? ORDER BY 1 DESC LIMIT 1", name)
        .each(
            [&](const auto& row) { std::tie(next, entry) = std::pair(row.integer(0) + 1, row.integer(1)); });
    if (skips_lost)
        tables.sql("SELECT entry FROM restores WHERE entry > ?", entry).each([&](const auto& row) {
            next = std::max(next, row.integer(0) / entries_per_second);
        });
    return next;
}

/// Whether the till has never been closed and the journal has no gap for it. Only its opening cash is then
/// unknown.
bool lacks_only_opening(LedgerTables& tables, const Till& till) {
    bool has_gap = false;
    tables.sql("SELECT 1 FROM tills_with_gap WHERE name = ?", till.name).each([&](const auto&) {
        has_gap = true;
    });
    return !till.is_open && !has_gap;
}

/// Stores the closing, and begins the till's next period.
Postings close_till(LedgerTables& tables, Till& till, const shop::Entry& entry,
                    const shop::TillFacts& facts) {
    const std::int64_t counted = facts.counted.value_or(0);
    const std::int64_t closing = next_closing(tables, till.name, facts.level_15);
    TillClosing made{till, closing, entry.at, entry.by, counted, facts.left.value_or(counted)};
    if (till.is_open) made.difference = counted - till.expected;
    if (facts.level_15) made.to_bank = counted - made.left;
    const std::int64_t opening = lacks_only_opening(tables, till) ? counted - till.expected : 0;
    tables.sql("INSERT INTO closings VALUES(?, ?, ?, ?)", entry.number, made.name, made.closing, sealed(made))
        .run();
    till = {made.name, true, entry.at, made.left, made.left};
    if (facts.level_15) till.last_closing = closing;
    if (!made.difference && !facts.level_15) return {};
    const std::int64_t difference = made.difference.value_or(0), banked = counted - made.left;
    return without_zeros({{"assets:cash", opening + difference - banked},
                          {"assets:transit", banked},
                          {"equity:opening", -opening},
                          {"expenses:cash-difference", -difference}});
}

Postings count_in_till(LedgerTables& tables, const shop::Entry& entry) {
    const shop::TillFacts facts = entry.till.value_or(shop::TillFacts());
    Till till = till_of(tables, entry);
    Postings postings;
    add_tenders(till, entry);
    if (entry.type == entry_type::till_closed) postings = close_till(tables, till, entry, facts);
    if (entry.type == entry_type::till_moved) {
        add_money(till.moved, facts.amount);
        add_money(till.expected, facts.amount);
        keep_latest(till.movements, {facts.amount, entry.reason, facts.bank, entry.at, entry.by});
        postings = without_zeros({{"assets:cash", facts.amount},
                                  {facts.bank ? "assets:transit" : "expenses:till", -facts.amount}});
    }
    store_till(tables, till);
    return postings;
}

/// Notes a gap in the journal in every till, because its expected cash is no longer known.
void note_gap(LedgerTables& tables) {
    tables.sql("REPLACE INTO tills_with_gap SELECT name FROM tills").run();
    std::vector<Till> all;
    tables.sql("SELECT value FROM tills").each([&](const auto& row) {
        all.push_back(unsealed<Till>(row.text(0)));
    });
    for (Till& till : all) {
        till.is_open = false;
        store_till(tables, till);
    }
}

} // namespace

void count_order(LedgerTables& tables, const shop::Entry& entry, const shop::OrderView& before,
                 const shop::OrderView& after) {
    const bool places = entry.type == entry_type::order_placed;
    if (entry.gift_cards) move_cards(tables, entry, *entry.gift_cards);
    if (places && entry.checkout && entry.checkout->gift_card)
        name_order(tables, entry, entry.checkout->gift_card->card);
    const bool voids =
        entry.type == entry_type::order_cancelled && entry.reason == shop::entry_reason::voided;
    const auto share =
        places ? std::nullopt
               : tables.find<TillShare>("SELECT value FROM till_shares WHERE number = ?", after.number);
    if (share && !moves_money(entry)) {
        if (const Taxes change = change_share(tables, *share, before, after, TillMoney::stays);
            !change.empty()) {
            Till first = find_till(tables, share->name);
            add_taxes(first.tax, change);
            store_till(tables, first);
        }
    }
    if (!moves_money(entry) && !(after.at_counter && (places || voids))) return;
    Till till = till_of(tables, entry);
    add_tenders(till, entry);
    if (places) {
        add_money(till.discounts, discounts_of(after));
    } else if (moves_money(entry)) {
        const TillMoney money = is_undo(entry) ? TillMoney::is_undone : TillMoney::moves;
        add_taxes(till.tax, change_share(tables, share.value_or(TillShare{till.name}), before, after, money));
    } else {
        const std::int64_t total = after.total - entry.gift_cards.value_or(shop::CardChange()).amount();
        add_money(till.discounts, -discounts_of(after));
        add_money(till.voided, total);
        keep_latest(till.voids, {after.number, total, entry.at, entry.by});
    }
    store_till(tables, till);
}

std::vector<shop::Posting> count_money(LedgerTables& tables, const shop::Entry& entry) {
    if (entry.type == entry_type::shop_restored)
        tables.sql("INSERT INTO restores VALUES(?)", entry.number).run();
    if (entry.till && entry.till->after_gap) note_gap(tables);
    Postings postings;
    if (entry.type == entry_type::till_moved || entry.type == entry_type::till_closed || moves_money(entry) ||
        (entry.gift_cards && !entry.gift_cards->payments.empty()))
        postings = count_in_till(tables, entry);
    if (!entry.gift_cards) return postings;
    const std::int64_t moved = move_cards(tables, entry, *entry.gift_cards);
    if (entry.order == shop::OrderNumber{} && entry.type != entry_type::gift_card_opened)
        return shop::postings({}, entry);
    return without_zeros({{"equity:opening", moved}, {"liabilities:gift-cards", -moved}});
}

Tills read_tills(const ReadTills& wanted, LedgerTables& tables) {
    Tills found{{till_meant(tables, wanted.name.empty() ? std::string(shop::TillFacts::main) : wanted.name)}};
    if (!wanted.name.empty()) return found;
    const std::string main = found.tills.front().name;
    // Each change gives a till a new rowid, so this selects the most recently used tills.
    tables
        .sql("SELECT value FROM tills WHERE name != ? ORDER BY rowid DESC LIMIT ?", main,
             Tills::count_max - 1)
        .each([&](const auto& row) { found.tills.push_back(unsealed<Till>(row.text(0))); });
    std::ranges::sort(found.tills, {}, &Till::name);
    return found;
}

ClosingPage read_closings(const ReadClosings& wanted, LedgerTables& tables) {
    const std::string name = till_meant(tables, wanted.name).name;
    ClosingPage page;
    const auto add = [&](const auto& row) {
        if (page.closings.size() < ClosingPage::count_max)
            page.closings.push_back(unsealed<TillClosing>(row.text(0)));
        else
            page.next = page.closings.back().closing;
    };
    if (wanted.closing != 0 || wanted.entry != shop::EntryNumber{})
        tables
            .sql("SELECT value FROM closings WHERE entry = ? OR (name = ? AND closing = ?)", wanted.entry,
                 name, wanted.closing)
            .each(add);
    else
        tables
            .sql(wanted.newest
                     ? "SELECT value FROM closings WHERE name = ? AND closing < ? ORDER BY closing DESC "
                       "LIMIT ?"
                     : "SELECT value FROM closings WHERE name = ? AND closing > ? ORDER BY closing LIMIT ?",
                 name, wanted.newest && wanted.after == 0 ? INT64_MAX : wanted.after,
                 ClosingPage::count_max + 1)
            .each(add);
    return page;
}

void serve_tills(LedgerCache& ledger) {
    ledger.serve_from_tables(method::read_tills, &read_tills);
    ledger.serve_from_tables(method::read_closings, &read_closings);
}

} // namespace bookstore::roles::order
