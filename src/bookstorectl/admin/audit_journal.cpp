#include "bookstorectl/admin/audit_journal.hpp"

#include <algorithm>
#include <utility>

namespace bookstore::ctl {
namespace {

/// "entry 7 places order 3"
std::string placing_text(shop::EntryNumber entry, shop::OrderNumber order) {
    return "entry " + std::to_string(number(entry)) + " places order " + std::to_string(number(order));
}

bool takes_copies_of(const std::vector<shop::StockDelta>& stock, const shop::OrderView& order) {
    std::vector<shop::StockDelta> sold;
    for (const shop::OrderLine& line : order.lines) {
        if (line.untracked) continue;
        const auto same = std::ranges::find(sold, line.item, &shop::StockDelta::item);
        (same != sold.end() ? *same : sold.emplace_back(shop::StockDelta{line.item})).delta -= line.quantity;
    }
    return std::ranges::is_permutation(stock, sold);
}

} // namespace

bool JournalAudit::wants_entries(std::optional<shop::OrderNumber> order) {
    const auto passed = order ? placed_.lower_bound(*order) : placed_.end();
    for (auto placed = placed_.begin(); placed != passed; placed = placed_.erase(placed))
        mismatches.add(placing_text(placed->second.entry, placed->first) + ", which is missing");
    return !order || last_sale_ < *order;
}

void JournalAudit::add_entry(const shop::Entry& entry) {
    const bool restores = entry.type == shop::entry_type::shop_restored;
    if (restores ? entry.number <= last_ : number(entry.number) != number(last_) + 1)
        gaps.add("the journal goes from entry " + std::to_string(number(last_)) + " to " +
                 std::to_string(number(entry.number)));
    last_ = entry.number;
    if (restores) restored_ = entry.number;
    for (const auto& [item, delta] : entry.stock)
        stock_[number(item)] += delta;
    add_to_queues(entry);
    if (entry.import) add_imported(entry, *entry.import);
    std::vector<shop::StockDelta> taken = states_.add_entry(entry);
    add_to_shortfalls(entry, entry.type == shop::entry_type::order_allocated ? entry.stock : taken);
    if (entry.type == shop::entry_type::order_placed) add_placed(entry, std::move(taken));
}

/// Promise 14.
void JournalAudit::add_to_queues(const shop::Entry& entry) {
    namespace type = shop::entry_type;
    if (const auto& book = entry.book) {
        if (entry.type != type::book_changed || std::ranges::count(entry.changed, "orderable") > 0)
            orderable_[number(book->id)] = book->orderable;
        if (entry.type == type::stock_opened) { // entries may be lost before it
            awaited_[number(book->id)] = book->waiting;
            if (restored_ != shop::EntryNumber{}) shortfalls_.erase(number(book->id));
            holders_.clear();
            queues_.erase(queues_.lower_bound({book->id, {}}),
                          queues_.upper_bound({book->id, shop::OrderNumber{shop::order_number_max}}));
        }
    }
    const bool sells = entry.order != shop::OrderNumber{} || entry.type == type::reservation_created;
    for (const auto& [item, delta] : entry.stock) {
        const auto head = queues_.lower_bound({item, {}});
        if (!sells || delta >= 0 || head == queues_.end() || head->first.first != item) continue;
        // The undoing of a return takes copies that were never there. That of a cancellation need not wait
        // until the earlier orders are served, if it leaves their copies.
        if (entry.undone && (!entry.reopens() || stock_[number(item)] >= head->second)) continue;
        if ((entry.type != type::order_allocated && !entry.undone) || entry.order > head->first.second)
            mismatches.add("entry " + std::to_string(number(entry.number)) + " takes item " +
                           std::to_string(number(item)) + ", for which order " +
                           std::to_string(number(head->first.second)) + " waits");
    }
    for (const shop::QueueDelta& change : entry.queue_deltas()) {
        orderable_[number(change.item)] += change.orderable;
        awaited_[number(change.item)] += change.waiting;
        const std::int64_t left = queues_[{change.item, entry.order}] += change.waiting;
        if (left <= 0) queues_.erase({change.item, entry.order});
    }
}

/// Promise 14, backwards. `taken`: the copies that a new or a waiting order gets.
void JournalAudit::add_to_shortfalls(const shop::Entry& entry, const std::vector<shop::StockDelta>& taken) {
    namespace type = shop::entry_type;
    for (const auto& [item, delta] : entry.shortfall_deltas()) {
        // The entry that has caused a shortfall may be in the gap before a restore.
        if (std::int64_t& sum = shortfalls_[number(item)] += delta;
            sum < 0 && restored_ != shop::EntryNumber{})
            sum = 0;
        const auto newer = holders_.upper_bound({item, entry.order});
        if (entry.type == type::order_deallocated && newer != holders_.end() && newer->first == item)
            mismatches.add("entry " + std::to_string(number(entry.number)) + " takes item " +
                           std::to_string(number(item)) + " from an order before order " +
                           std::to_string(number(newer->second)) + ", which has copies");
    }
    if (entry.type == type::order_shipped || entry.type == type::order_cancelled ||
        entry.type == type::order_deallocated || !entry.returned.empty())
        while (const auto held = held_.extract(entry.order))
            holders_.erase({held.mapped(), entry.order});
    for (const auto& [item, delta] : taken)
        if (delta < 0 && (entry.checkout || entry.queue) && holders_.emplace(item, entry.order).second)
            held_.emplace(entry.order, item);
}

void JournalAudit::add_imported(const shop::Entry& entry, const shop::ImportMark& mark) {
    const shop::StockDelta stock = entry.stock.empty()
                                       ? shop::StockDelta{entry.book ? entry.book->id : shop::ItemId{}}
                                       : entry.net_stock().front();
    if (mark.undoes == shop::EntryNumber{}) return imported_.push_back({entry.number, mark.id, stock});
    const std::string text = "entry " + std::to_string(number(entry.number)) + " undoes entry " +
                             std::to_string(number(mark.undoes));
    const auto made = std::ranges::lower_bound(imported_, mark.undoes, {}, &ImportedEntry::entry);
    if (made == imported_.end() || made->entry != mark.undoes || made->stock.item != stock.item ||
        std::exchange(made->import, shop::EntryNumber{}) != mark.id) {
        mismatches.add(text + ", which is undone already, or not of this import and book");
        return;
    }
    const bool is_counted = mark.undoes < mark.former_count && mark.former_count < entry.number;
    std::int64_t left = (is_counted ? 0 : std::exchange(made->stock.delta, 0)) + stock.delta;
    for (const shop::EntryNumber earlier : mark.completes)
        for (ImportedEntry& kept : std::ranges::equal_range(imported_, earlier, {}, &ImportedEntry::entry))
            if (kept.stock.item == stock.item) left += std::exchange(kept.stock.delta, 0);
    const std::int64_t now = stock_[number(stock.item)];
    if (is_counted ? left != 0 : (left > 0 && now != 0) || (left < 0 && now != shop::amount_max))
        mismatches.add(text + " with another number of copies");
}

void JournalAudit::add_placed(const shop::Entry& entry, std::vector<shop::StockDelta> taken) {
    for (const shop::QueueDelta& later : entry.queue_deltas())
        for (shop::StockDelta& change : taken)
            change.delta -= change.item == later.item ? later.waiting : 0;
    // A sale of untracked items takes no copies either.
    const bool is_new =
        !taken.empty() || (entry.checkout && entry.checkout->sale && entry.checkout->sale->counter);
    if (entry.order > last_sale_) {
        if (is_new) last_sale_ = entry.order;
        placed_[entry.order] = {entry.number, restored_, entry.total.value_or(0),
                                is_new ? std::optional(std::move(taken)) : std::nullopt};
    } else if (is_new) { // a recovered catalog may enter a sale from before the journal late
        mismatches.add(placing_text(entry.number, entry.order) + " after order " +
                       std::to_string(number(last_sale_)));
    }
}

void JournalAudit::add_order(const shop::OrderView& order) {
    states_.add_order(order);
    const auto found = placed_.extract(order.number);
    if (found.empty()) {
        if (needs_entry())
            unentered.add("order " + std::to_string(number(order.number)) + " has no entry in the journal");
        return;
    }
    const Placed& placed = found.mapped();
    if (placed.total != order.total)
        mismatches.add(placing_text(placed.entry, order.number) + " with the total " +
                       std::to_string(placed.total) + ", but the order has " + std::to_string(order.total));
    if (!placed.stock) return;
    entered_since_ = placed.restored;
    if (!takes_copies_of(*placed.stock, order))
        mismatches.add(placing_text(placed.entry, order.number) + " with other copies than the order has");
}

/// Orders from before the journal have no entries, nor have those whose entries were lost before a
/// shop.restored. All others follow an entered sale without a shop.restored before the next one.
bool JournalAudit::needs_entry() const {
    return entered_since_ == (placed_.empty() ? restored_ : placed_.begin()->second.restored);
}

} // namespace bookstore::ctl
