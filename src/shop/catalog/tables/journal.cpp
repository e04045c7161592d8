#include "shop/catalog/tables/journal.hpp"

#include <algorithm>
#include <bit>

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/record/codec.hpp>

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

/// Removes the last entries if they belong to the same change of an order as `entry`, unless the page has no
/// others. Otherwise a recovery could keep only a part of that change.
void end_before_change_of(JournalPage& page, std::string_view entry) {
    const Entry change = decode_entry(entry).value();
    if (change.order == OrderNumber{}) return;
    std::vector<std::string>& entries = page.entries;
    const auto last_kept =
        std::ranges::find_if(entries.rbegin(), entries.rend(), [&](const std::string& bytes) {
            const Entry other = decode_entry(bytes).value();
            return other.order != change.order || other.at != change.at;
        });
    if (last_kept != entries.rend()) entries.erase(last_kept.base(), entries.end());
}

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
    if (book && !std::ranges::contains(found, book->id)) found.push_back(book->id);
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

JournalPage Journal::entries_after(EntryNumber after, const std::vector<base::Row>& stored) const {
    if (after >= head().number) return {head()};
    const WaitingEntry* before = waiting_.find(after);
    Cursor end = before == nullptr ? confirmed() : Cursor{before->number, before->hash};
    JournalPage page{end};
    std::size_t bytes = 0;
    const auto add = [&](const std::string& entry) {
        const bool fits = page.entries.size() < JournalPage::entries_max && bytes < JournalPage::bytes_max;
        if (fits)
            bytes += page.entries.emplace_back(entry).size();
        else
            end_before_change_of(page, entry);
        return fits;
    };

    for (const base::Row& row : stored) {
        record::RowReader reader({"confirmed_entries", record::columns_of<PageRow>}, row);
        JournalPage part = record::decode<JournalPage>(reader.record<PageRow>().page).value();
        part.drop_until(after);
        if (page.entries.empty()) page.after = end = part.after;
        if (part.after != end) break; // TakeOver has skipped the entries before this stored page
        end = part.end();
        for (const std::string& entry : part.entries)
            if (!add(entry)) return page;
    }
    if (end.number < shop_.confirmed) { // the next stored page may continue the last change
        if (!page.entries.empty()) end_before_change_of(page, page.entries.back());
        return page;
    }
    for (const WaitingEntry& row : waiting_.rows_from(EntryNumber{number(end.number) + 1}))
        if (!add(row.entry)) break;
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
