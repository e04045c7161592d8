#include "sim/shop/journal_checker.hpp"

#include <algorithm>
#include <limits>
#include <ranges>
#include <tuple>

#include <bookstore/platform/record/json.hpp>
#include <bookstore/shop/order_state.hpp>

#include "sim/simulator.hpp"

namespace bookstore::shopsim {
namespace {

using shop::Entry;
using shop::OrderState;
using std::to_string;
namespace entry_type = shop::entry_type;

/// By item.
using Copies = std::map<shop::ItemId, std::int64_t>;

[[noreturn]] void reject_entry(const Entry& entry, const std::string& problem) {
    throw sim::Failure("an entry " + problem + ": " + record::to_json(entry, record::Hidden::written));
}

[[noreturn]] void reject_read(const JournalRead& read, const std::string& problem) {
    throw sim::Failure("a read of the journal " + problem + ": after=" + to_string(read.after) +
                       " limit=" + to_string(read.limit) + " item=" + to_string(read.item) +
                       " order=" + to_string(read.order) + " next=" + to_string(read.next) + ", called at " +
                       to_string(read.call));
}

Copies deltas_of(const Entry& entry) {
    Copies deltas;
    for (const auto& [item, delta] : entry.stock)
        deltas[item] += delta;
    return deltas;
}

class JournalChecker {
public:
    JournalChecker(const shop::CatalogState& catalog, test::StateDisk& orders, const Observations& seen)
        : catalog_(catalog), disk_(orders), seen_(seen) {}

    CheckedJournal run() {
        load_entries();
        check_numbers();
        check_cursor();
        check_stock();
        check_movements();
        check_orders();
        auto decisions = find_decisions();
        auto known = known_entries(decisions);
        for (const JournalRead& read : seen_.journal_reads) {
            if (seen_.may_have_gap() && seen_.may_be_lost(read.call)) continue;
            // A frontend serves waiting readers from its memory until it hears of the recovery.
            constexpr verify::Instant unaware_ns = 2'000'000'000;
            if (read.waits && seen_.may_have_gap() && !entries_.contains(read.next) &&
                seen_.may_be_lost(read.call - unaware_ns))
                continue;
            check_contents(read);
            check_recency(read, known);
        }
        return {std::move(decisions), std::move(known)};
    }

private:
    std::vector<base::Row> rows(OrderState::Table table) {
        return test::MemoryState(disk_).read({table, 0, std::numeric_limits<std::size_t>::max()});
    }

    void load_entries() {
        entries_ = read_entries(disk_);
        for (const base::Row& row : rows(OrderState::journal_table)) {
            const shop::StoredEntry stored = OrderState::entry_of(row);
            last_ = stored.cursor();
            const Entry& entry = entries_.at(number(last_.number));
            if (entry.type == entry_type::order_placed && !by_order_.try_emplace(entry.order, &entry).second)
                reject_entry(entry, "places an order again");
        }
        if (entries_.empty()) throw sim::Failure("the order group has no journal");
    }

    void check_numbers() const {
        std::uint64_t before = 0;
        for (const auto& [current, entry] : entries_) {
            if (entry.type != entry_type::shop_restored) {
                if (current != before + 1) reject_entry(entry, "follows entry " + to_string(before));
            } else if (!seen_.may_forget()) {
                reject_entry(entry, "tells of a recovery that did not happen");
            } else if (entry.kept != shop::EntryNumber{before}) {
                reject_entry(entry, "does not keep entry " + to_string(before));
            }
            before = current;
        }
        if (seen_.catalog_recovered && before == entries_.size())
            throw sim::Failure("the journal's numbers do not jump after the recovery of the catalog");
    }

    void check_cursor() {
        OrderState state;
        test::MemoryState(disk_).load(state);
        if (state.cursor() != last_ || catalog_.journal().head != last_)
            throw sim::Failure("the journal ends at " + to_string(number(last_.number)) +
                               ", the order group's cursor is " + to_string(number(state.cursor().number)) +
                               ", the catalog's head " + to_string(number(catalog_.journal().head.number)) +
                               "; or their hashes differ");
    }

    void check_stock() {
        Copies sums;
        for (const Entry& entry : entries_ | std::views::values) {
            for (const auto& [item, delta] : entry.stock) {
                const bool opens =
                    entry.type == entry_type::stock_opened || entry.type == entry_type::book_added;
                if (!opens && !sums.contains(item)) reject_entry(entry, "changes a stock that is not open");
                // No copy appears or vanishes while one of the groups has the whole journal.
                if (entry.type == entry_type::stock_opened && sums.contains(item) && delta != 0 &&
                    !seen_.may_have_gap())
                    reject_entry(entry, "corrects the stock");
                sums[item] += delta;
                if (sums[item] < 0) reject_entry(entry, "takes copies that are not there");
            }
            if (entry.book && entry.book->stock != sums[entry.book->id])
                reject_entry(entry, "shows another stock than the sum of the deltas");
        }
        Copies stock;
        for (const shop::StoredBook* book : catalog_.all(shop::ItemId{0}, catalog_.size()))
            stock[book->id] = book->stock;
        if (sums != stock) throw sim::Failure("the journal's deltas do not add up to the catalog's stock");
        Copies stored;
        for (const base::Row& row : rows(OrderState::stock_table))
            stored[static_cast<shop::ItemId>(std::get<std::int64_t>(row.at(0)))] =
                std::get<std::int64_t>(row.at(1));
        if (sums != stored) throw sim::Failure("the journal's deltas do not add up to the table stock");
    }

    void check_movements() {
        std::vector<std::tuple<shop::EntryNumber, shop::ItemId, std::int64_t>> expected, stored;
        for (const Entry& entry : entries_ | std::views::values) {
            Copies deltas = deltas_of(entry);
            for (const shop::ItemId item : entry.items())
                expected.emplace_back(entry.number, item, deltas[item]);
        }
        for (const base::Row& row : rows(OrderState::movements_table))
            stored.emplace_back(OrderState::entry_of_movement(row),
                                static_cast<shop::ItemId>(std::get<std::int64_t>(row.at(1))),
                                std::get<std::int64_t>(row.at(2)));
        if (stored != expected) throw sim::Failure("the table movements differs from the journal");
    }

    /// Orders from before the journal have no entry, or one without deltas.
    void check_orders() {
        auto unmatched = by_order_;
        bool started = false;
        for (const base::Row& row : rows(OrderState::orders_table)) {
            const shop::Order order = OrderState::order_of(row);
            const auto found = unmatched.extract(order.number);
            if (found.empty()) {
                if (started && !seen_.may_have_gap())
                    throw sim::Failure("order " + to_string(number(order.number)) + " has no entry");
                continue;
            }
            const Entry& entry = *found.mapped();
            if (entry.total != order.total) reject_entry(entry, "has another total than its order");
            if (const auto sent = seen_.keys.find(order.key);
                sent != seen_.keys.end() && sent->second.expected_total.value_or(order.total) != order.total)
                reject_entry(entry, "has another total than the buyer expected");
            started = started || !entry.stock.empty();
            Copies taken;
            for (const shop::SoldLine& line : order.lines)
                taken[line.item] = -line.quantity;
            // The ledger checks the copies of a reservation.
            if (started && entry.reservation == shop::EntryNumber{} && deltas_of(entry) != taken)
                reject_entry(entry, "has other copies than its order");
        }
        if (!unmatched.empty()) reject_entry(*unmatched.begin()->second, "has no order");
    }

    /// Finds the request of each change, which must have been made once.
    std::vector<Decision> find_decisions() const {
        std::map<std::string, const SentChange*> sent;
        for (const SentChange& change : seen_.changes)
            sent[change.kind == SentChange::Kind::undo ? to_string(change.item) : change.key] = &change;
        std::set<std::pair<const SentChange*, shop::EntryNumber>> made; // with the import that it undoes
        std::map<shop::ItemId, std::string> publishers; // a repeated import may change only the stock
        std::vector<Decision> decisions;
        for (const Entry& entry : entries_ | std::views::values) {
            if (entry.book) publishers[entry.book->id] = entry.book->publisher;
            // The undoing of a delivery also undoes its corrections.
            if (const auto undoing =
                    entry.import ? sent.find(to_string(number(entry.import->replaces))) : sent.end();
                undoing != sent.end())
                sent.emplace(to_string(number(entry.import->id)), undoing->second);
            if (entry.reason == "shortfall" ||
                (entry.type != entry_type::book_added && entry.type != entry_type::book_changed &&
                 entry.type != entry_type::stock_changed)) {
                decisions.push_back({{entry}});
                continue;
            }
            // The rows of an import have its key as their publisher, or as their reason.
            const bool undoes = entry.import && entry.import->undoes != shop::EntryNumber{};
            const auto found =
                sent.find(undoes ? to_string(number(entry.import->id))
                          : entry.key.empty() && (entry.book || (entry.import && entry.reason.empty()))
                              ? publishers[entry.items().at(0)]
                          : entry.key.empty() ? entry.reason
                                              : entry.key);
            if (found == sent.end()) reject_entry(entry, "belongs to no request");
            const SentChange* change = found->second;
            if ((undoes || change->kind == SentChange::Kind::import) && decisions.back().change == change) {
                decisions.back().entries.push_back(entry);
                continue;
            }
            if (!made.emplace(change, undoes ? entry.import->id : shop::EntryNumber{}).second &&
                !seen_.may_forget_keys())
                reject_entry(entry, "makes a change again");
            decisions.push_back({{entry}, change});
        }
        return decisions;
    }

    /// From answered purchases, changes and reads of the journal.
    std::vector<KnownEntry> known_entries(const std::vector<Decision>& decisions) const {
        std::vector<KnownEntry> known{{seen_.journal_started.value(), 1}};
        for (const verify::Operation& operation : seen_.history) {
            const auto* buy = std::get_if<verify::Buy>(&operation.what);
            if (buy == nullptr || !operation.returned || seen_.may_be_lost(operation.call)) continue;
            if (const auto found = by_order_.find(shop::OrderNumber{buy->order}); found != by_order_.end())
                known.push_back({*operation.returned, number(found->second->number)});
        }
        std::set<const SentChange*> made;
        for (const auto& [entries, change] : decisions) {
            if (change == nullptr || !made.insert(change).second || !change->returned) continue;
            // A delayed attempt may succeed after the shop has forgotten the key of its refusal.
            const bool came_later = change->status >= 400 && seen_.may_forget_keys();
            if (!came_later && !seen_.may_be_lost(change->call))
                known.push_back({*change->returned, number(entries.back().number)});
        }
        for (const JournalRead& read : seen_.journal_reads)
            known.push_back({read.returned, read.next});
        std::ranges::sort(known, {}, &KnownEntry::since);
        for (std::size_t i = 1; i < known.size(); ++i)
            known[i].number = std::max(known[i].number, known[i - 1].number);
        return known;
    }

    /// The answer has exactly the selected entries up to `next`, as they are stored.
    void check_contents(const JournalRead& read) const {
        if (read.next < read.after || (read.next != 0 && !entries_.contains(read.next)))
            reject_read(read, "has an invalid next");
        if (read.entries.size() > read.limit) reject_read(read, "exceeds its limit");
        std::map<std::uint64_t, std::string> expected;
        for (const auto& [current, entry] :
             std::ranges::subrange(entries_.upper_bound(read.after), entries_.upper_bound(read.next)))
            if ((read.order == 0 || number(entry.order) == read.order) &&
                (read.item == 0 || std::ranges::count(entry.items(), shop::ItemId{read.item}) > 0))
                expected[current] = record::to_json(entry);
        const auto [shown, stored] = std::ranges::mismatch(read.entries, expected);
        if (shown == read.entries.end() && stored == expected.end()) return;
        reject_read(read, "shows " + (shown == read.entries.end() ? "nothing" : shown->second) +
                              " where the order group has " +
                              (stored == expected.end() ? "nothing" : stored->second));
    }

    /// A page also ends when its stored entries have reached a size.
    bool is_full(const JournalRead& read) const {
        std::size_t bytes = 0;
        for (const std::uint64_t entry : read.entries | std::views::keys)
            bytes += record::to_json(entries_.at(entry), record::Hidden::written).size();
        return bytes >= shop::JournalPage::bytes_max;
    }

    void check_recency(const JournalRead& read, const std::vector<KnownEntry>& known) const {
        if (read.waits || read.entries.size() == read.limit) return;
        const std::uint64_t last = known_before(known, read.call);
        if (read.next < last && !is_full(read))
            reject_read(read, "ends before entry " + to_string(last) + ", which was answered earlier");
    }

    const shop::CatalogState& catalog_;
    test::StateDisk& disk_;
    const Observations& seen_;
    Entries entries_;
    std::map<shop::OrderNumber, const Entry*> by_order_;
    shop::Cursor last_;
};

} // namespace

Entries read_entries(test::StateDisk& orders) {
    test::MemoryState state(orders);
    constexpr auto all = std::numeric_limits<std::size_t>::max();
    std::map<shop::OrderNumber, shop::Order> placed;
    for (const base::Row& row : state.read({OrderState::orders_table, 0, all})) {
        shop::Order order = OrderState::order_of(row);
        placed.emplace(order.number, std::move(order));
    }
    Entries entries;
    for (const base::Row& row : state.read({OrderState::journal_table, 0, all})) {
        Entry entry = OrderState::entry_of(row).entry;
        if (const auto order = placed.find(entry.order);
            order != placed.end() && entry.type == entry_type::order_placed) {
            entry.key = order->second.key;
            entry.lines = order->second.lines;
        }
        entries.emplace(number(entry.number), std::move(entry));
    }
    return entries;
}

std::uint64_t known_before(const std::vector<KnownEntry>& known, verify::Instant time) {
    const auto later = std::ranges::lower_bound(known, time, {}, &KnownEntry::since);
    return later == known.begin() ? 0 : std::prev(later)->number;
}

CheckedJournal check_journal(const shop::CatalogState& catalog, test::StateDisk& orders,
                             const Observations& seen) {
    return JournalChecker(catalog, orders, seen).run();
}

} // namespace bookstore::shopsim
