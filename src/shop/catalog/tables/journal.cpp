#include "shop/catalog/tables/journal.hpp"

#include <algorithm>
#include <bit>

#include <bookstore/base/hash.hpp>
#include <bookstore/record/codec.hpp>

namespace bookstore::shop {
namespace {

constexpr std::size_t confirmed_at_once_max = 5'000; ///< and the rest of a page; more would delay the loop
constexpr std::size_t stored_page_bytes = 64u << 10;
constexpr std::size_t waiting_overhead_bytes = 144; ///< the node of the map, and the allocator's part

static_assert(
    [] {
        constexpr std::size_t shared_fields = 23;
        bool all = true;
        record::for_each_field<EntryDetails>([&]<typename F>(F) {
            all = all &&
                  (F::index < shared_fields || requires(F::Type details) { details.unboxed()->fields(); });
        });
        return all;
    }(),
    "a new member of EntryDetails is the Boxed record of one entry type");

} // namespace

Subject Entry::subject() const {
    // Only these two types have a second subject.
    if (type == entry_type::order_placed && reservation != EntryNumber{}) return Subject::reservation;
    if (type == entry_type::refund_failed && order == OrderNumber{}) return Subject::payment;
    const auto* known = std::ranges::find(entry_type::words, type, &Word::text);
    return known == entry_type::words.end() ? Subject::stock : known->subject;
}

std::vector<ItemId> Entry::items() const {
    std::vector<ItemId> found;
    found.reserve(stock.size());
    for (const StockDelta& change : stock)
        found.push_back(change.item);
    if (book && std::ranges::find(found, book->id) == found.end()) found.push_back(book->id);
    return found;
}

std::vector<StockDelta> EntryDetails::net_stock() const {
    std::vector<StockDelta> net = stock;
    for (const auto& [item, delta] : shortfall_deltas())
        if (const auto same = std::ranges::find(net, item, &StockDelta::item); same != net.end())
            same->delta -= delta;
    return net;
}

Cursor Cursor::next(std::string_view entry) const {
    return {EntryNumber{base::ByteReader(entry).varint()}, std::rotl(hash, 1) + base::hash64(entry)};
}

Cursor JournalPage::end() const {
    Cursor cursor = after;
    for (const std::string& entry : entries)
        cursor = cursor.next(entry);
    return cursor;
}

void JournalPage::drop_until(EntryNumber number) {
    auto first = entries.begin();
    for (; first != entries.end() && after.next(*first).number <= number; ++first)
        after = after.next(*first);
    entries.erase(entries.begin(), first);
}

void JournalPage::end_before_change_of(std::string_view next) {
    const Entry first_left = decode_entry(next).value();
    if (first_left.order == OrderNumber{}) return;
    const auto last_kept =
        std::ranges::find_if(entries.rbegin(), entries.rend(), [&](const std::string& bytes) {
            const Entry entry = decode_entry(bytes).value();
            return entry.order != first_left.order || entry.at != first_left.at;
        });
    if (last_kept != entries.rend()) entries.erase(last_kept.base(), entries.end());
}

base::result<Entry> decode_entry(std::string_view bytes) {
    return record::decode<Entry>(bytes);
}

Journal::Journal(record::Tables& tables, ShopRow& shop)
    : shop_(shop),
      waiting_(tables, {waiting_entries_table, "waiting_entries", 6},
               [this](const WaitingEntry& row) {
                   const auto entry = decode_entry(row.entry);
                   if (!entry || entry->number != row.number) throw std::runtime_error("entry is invalid");
                   note(row, *entry);
               }),
      pages_(tables, {confirmed_entries_table, "confirmed_entries", 6}, nullptr) {}

Cursor Journal::head() const {
    return waiting_.empty() ? confirmed() : Cursor{waiting_.back().number, waiting_.back().hash};
}

bool Journal::continues_with(const Cursor& cursor) const {
    return !waiting_.empty() && cursor == Cursor{waiting_.front().number, waiting_.front().hash};
}

JournalPage Journal::waiting_after(EntryNumber after) const {
    if (after >= head().number) return {head()};
    JournalPage page{confirmed()};
    const WaitingEntry* before = waiting_.find(after);
    if (before != nullptr) page.after = {before->number, before->hash};
    std::size_t bytes = 0;
    for (const WaitingEntry& row : waiting_.rows_from(EntryNumber{number(page.after.number) + 1})) {
        if (page.entries.size() == JournalPage::entries_max || bytes >= JournalPage::bytes_max) {
            page.end_before_change_of(row.entry);
            break;
        }
        bytes += page.entries.emplace_back(row.entry).size();
    }
    return page;
}

std::optional<Entry> Journal::find_waiting(OrderNumber order) const {
    const auto found = std::ranges::lower_bound(orders_, std::pair(order, EntryNumber{}));
    if (found == orders_.end() || found->first != order) return std::nullopt;
    return decode_entry(waiting_.find(found->second)->entry).value();
}

void Journal::append(Entry& entry) {
    const Cursor before = head();
    if (entry.number == EntryNumber{}) entry.number = EntryNumber{number(before.number) + 1};
    INVARIANT(entry.number > before.number);
    std::string bytes = record::encode(entry);
    const std::uint64_t hash = before.next(bytes).hash;
    note(waiting_.put({entry.number, hash, std::move(bytes)}), entry);
}

void Journal::confirm(const Cursor& cursor) {
    const WaitingEntry* last = waiting_.find(cursor.number);
    if (last == nullptr || last->hash != cursor.hash) return;
    const std::size_t left_min = waiting_.size() - std::min(waiting_.size(), confirmed_at_once_max);
    while (shop_.confirmed < cursor.number && waiting_.size() > left_min) {
        JournalPage page{confirmed()};
        for (std::size_t bytes = 0; bytes < stored_page_bytes && shop_.confirmed < cursor.number;) {
            WaitingEntry row = erase(waiting_.front().number);
            shop_.confirmed = row.number;
            shop_.confirmed_hash = row.hash;
            bytes += page.entries.emplace_back(std::move(row.entry)).size();
        }
        pages_.put({shop_.confirmed, record::encode(page)});
    }
}

Entry Journal::take_back() {
    return decode_entry(erase(waiting_.back().number).entry).value();
}

void Journal::skip_to(const Cursor& cursor) {
    INVARIANT(waiting_.empty());
    shop_.confirmed = cursor.number;
    shop_.confirmed_hash = cursor.hash;
}

void Journal::forget(EntryNumber last) {
    last = std::min(last, shop_.confirmed);
    if (last <= shop_.forgotten) return;
    shop_.forgotten = last;
    pages_.erase_until(static_cast<std::int64_t>(last));
}

void Journal::note(const WaitingEntry& row, const Entry& entry) {
    waiting_bytes_ += waiting_overhead_bytes + row.entry.size();
    if (entry.type == entry_type::order_placed) orders_.emplace_back(entry.order, entry.number);
}

/// The oldest or the newest.
WaitingEntry Journal::erase(EntryNumber number) {
    if (!orders_.empty() && orders_.front().second == number) orders_.pop_front();
    if (!orders_.empty() && orders_.back().second == number) orders_.pop_back();
    WaitingEntry row = waiting_.erase(number);
    waiting_bytes_ -= waiting_overhead_bytes + row.entry.size();
    return row;
}

} // namespace bookstore::shop
