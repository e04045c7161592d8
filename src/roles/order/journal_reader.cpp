#include "roles/order/journal_reader.hpp"

#include <algorithm>

#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/platform/net/promise.hpp>
#include <bookstore/platform/record/json.hpp>
#include <bookstore/shop/customers.hpp>

namespace bookstore::roles::order {

using base::Errc;
using boost::asio::awaitable;
using shop::OrderState;

awaitable<base::result<FetchJournalAnswer>>
fetch_journal(cluster::LeaderClient& catalog, std::optional<shop::Cursor> after, base::TimePoint deadline) {
    return call_leader(catalog, method::fetch_journal, {after}, deadline);
}

bool is_next(const shop::Entry& entry, shop::EntryNumber before) {
    return entry.kept ? *entry.kept == before : number(entry.number) == number(before) + 1;
}

awaitable<base::result<FoundEntries>> read_entries(OrderReplica& replica, base::Selection selection,
                                                   base::TimePoint deadline) {
    // Entries are added in order. A reader at the end of the journal need not wait for the disk.
    std::vector<base::Row> rows = replica.state().not_stored(selection);
    if (rows.empty() || rows.front().front() != base::Value(selection.after + 1)) {
        CO_TRY(all, co_await add_stored(replica, std::move(rows), selection, deadline));
        rows = std::move(all);
    }
    FoundEntries found;
    auto& entries = found.entries;
    entries.reserve(rows.size()); // an Entry is large, and slow to move
    std::size_t bytes = 0;
    for (const base::Row& row : rows) {
        if (bytes >= shop::JournalPage::bytes_max && entries.size() >= 2) break;
        for (const base::Value& value : row)
            if (const auto* text = std::get_if<std::string>(&value)) bytes += text->size();
        entries.push_back(OrderState::entry_of(row));
    }
    found.more = entries.size() < rows.size() || rows.size() == selection.limit;
    co_return found;
}

awaitable<base::result<std::uint64_t>> JournalReader::catch_up(base::TimePoint deadline) {
    const auto has_journal = [this] { return replica_.state().cursor() != shop::Cursor{}; };
    if (!has_journal()) { // an old shop has orders from before its journal
        CO_CHECK(co_await replica_.read_barrier(deadline));
    }
    shop::EntryNumber head{};
    if (!MUTANT("reads-without-waiting")) {
        CO_TRY(catalog, co_await fetch_journal(catalog_, std::nullopt, deadline));
        head = catalog.journal.head.number;
        if (catalog.journal.started && !catalog.journal.opening) opened_ = true;
        const bool may_be_behind = !catalog.journal.started || catalog.waiting;
        if (may_be_behind && (has_journal() || head != shop::EntryNumber{})) co_return Errc::not_ready;
    }
    co_return co_await wait_for(head, deadline);
}

awaitable<base::result<std::uint64_t>> JournalReader::catch_up_with_customers(base::TimePoint deadline) {
    const auto has_customers = [this] { return !replica_.state().customers().empty(); };
    if (MUTANT("reads-stale-customer")) co_return co_await catch_up(deadline);
    if (!has_customers()) {
        const auto reached = co_await catch_up(deadline);
        if (!reached || !has_customers()) co_return reached;
    }
    // Both leaders are asked at once: each answer covers all that its group has decided before this call.
    net::Promise<base::result<std::uint64_t>> customers;
    auto ask = [this, customers, deadline]() -> awaitable<void> {
        customers.set(co_await replica_.read_barrier(deadline));
    };
    net::spawn(context_.executor, "read barrier", std::move(ask));
    CO_CHECK(co_await catch_up(deadline));
    CO_CHECK(co_await std::move(customers).wait());
    co_return replica_.applied();
}

awaitable<base::result<std::uint64_t>> JournalReader::wait_for(shop::EntryNumber entry,
                                                               base::TimePoint deadline) {
    while (replica_.phase() == replication::Phase::serving) {
        if (replica_.state().cursor().number >= entry) co_return replica_.applied();
        const auto now = context_.scheduler.now();
        if (now >= deadline) co_return Errc::timed_out;
        // Each call makes the leader send its commits at once, for the time of one heartbeat.
        const auto until = std::min(deadline, now + context_.config.timings.peer_heartbeat);
        const auto applied = co_await replica_.wait_applied(replica_.applied() + 1, until);
        if (!applied && applied.error() != Errc::timed_out) co_return applied.error();
    }
    co_return Errc::not_ready;
}

awaitable<base::result<ReadJournalAnswer>> JournalReader::read(ReadJournal request,
                                                               base::TimePoint deadline) {
    if (request.limit == 0 || request.limit > ReadJournal::limit_max) co_return Errc::invalid_argument;
    const shop::EntryNumber next{number(request.after) + 1};
    base::result<std::uint64_t> reached = Errc::timed_out;
    if (request.wait_ms > 0) {
        const auto now = context_.scheduler.now();
        const base::Duration wait = base::milliseconds(request.wait_ms);
        reached = co_await wait_for(next, now + std::min(wait, (deadline - now) / 2));
    }
    if (!reached) reached = co_await catch_up(deadline);
    // The journal is about to start. That of a shop without books stays empty.
    if (reached && !opened_) reached = co_await wait_for(shop::EntryNumber{1}, deadline);
    if (!reached) co_return reached.error();
    co_return co_await select(request, deadline);
}

awaitable<base::result<ReadJournalAnswer>> JournalReader::select(ReadJournal request,
                                                                 base::TimePoint deadline) {
    ReadJournalAnswer answer;
    answer.next = answer.last = replica_.state().cursor().number;
    if (request.after >= answer.last) co_return answer;

    // With both filters, the limit counts only those of the order's entries that concern the item.
    const bool has_both = request.item != shop::ItemId{} && request.order != shop::OrderNumber{};
    base::Selection selection = OrderState::select_entries(
        request.after, has_both ? ReadJournal::limit_max : request.limit, request.order);
    if (request.item != shop::ItemId{} && request.order == shop::OrderNumber{}) {
        const base::Selection of_item =
            OrderState::select_movements(request.after, request.limit, request.item);
        CO_TRY(movements, co_await read_archive(replica_, replica_.state(), of_item, deadline));
        if (movements.empty()) co_return answer;
        for (const base::Row& row : movements)
            selection.keys.push_back(static_cast<std::int64_t>(OrderState::entry_of_movement(row)));
    }
    CO_TRY(found, co_await read_entries(replica_, selection, deadline));
    // The disk has lost rows. Scrubbing will repair that; until then another replica must answer.
    const bool unfiltered = request.item == shop::ItemId{} && request.order == shop::OrderNumber{};
    shop::EntryNumber before = request.after;
    if (unfiltered && found.entries.empty()) co_return Errc::storage_failed;
    for (const auto& [entry, hash] : found.entries) {
        if (entry.number > answer.last) co_return answer; // applied during this read
        // `after` may be any of the numbers that a shop.restored skips.
        if (unfiltered && !entry.kept && !is_next(entry, before)) co_return Errc::storage_failed;
        if (answer.entries.size() == request.limit) {
            answer.next = before;
            co_return answer;
        }
        before = entry.number;
        ShownEntry shown{entry.number, entry.order, entry.items(), entry.kept, record::to_json(entry)};
        if (request.selects(shown)) answer.entries.push_back(std::move(shown));
    }
    if (found.more) answer.next = before;
    co_return answer;
}

} // namespace bookstore::roles::order
