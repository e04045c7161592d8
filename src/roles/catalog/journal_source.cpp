#include "roles/catalog/journal_source.hpp"

#include <algorithm>

namespace bookstore::roles::catalog {

using boost::asio::awaitable;

awaitable<base::result<FetchJournalAnswer>> JournalSource::answer(FetchJournal request,
                                                                  base::TimePoint deadline) {
    if (!replica_.leading()) co_return base::Errc::not_leader;
    if (request.after && !replica_.state().open()) co_return base::Errc::not_ready;
    if (request.after && replica_.state().journal().started) {
        co_await wait_for_entries(*request.after, deadline);
        auto answer = co_await read(request.after->number, deadline);
        if (!answer || (answer->page.after == *request.after && !answer->waiting)) co_return answer;
    }
    const auto reached = co_await replica_.read_barrier(deadline);
    if (!reached) co_return reached.error();
    if (request.after) co_return co_await read(request.after->number, deadline);

    awaited_ = replica_.state().journal().head.number;
    if (gathering_) gathering_->set(true);
    co_return status();
}

awaitable<void> JournalSource::wait_for_entries(shop::Cursor after, base::TimePoint deadline) {
    const shop::CatalogState& state = replica_.state();
    const auto began = scheduler_.now();
    const auto until = began + std::min(idle_time, (deadline - began) / 2);
    if (state.waits_for_order_number()) co_return;
    while (state.journal().head == after && !state.journal().opening) {
        const auto applied = co_await replica_.wait_applied(replica_.applied() + 1, until);
        if (!applied) co_return;
    }
    const bool is_behind =
        number(state.journal().head.number) - number(after.number) >= shop::JournalPage::entries_max;
    if (is_behind || awaited_ > after.number || scheduler_.now() >= began + gather_time) co_return;
    net::Promise<bool> gathered;
    gathering_ = gathered;
    const auto timer =
        scheduler_.at(std::min(until, began + gather_time), [gathered] { gathered.set(true); });
    co_await std::move(gathered).wait();
}

awaitable<base::result<FetchJournalAnswer>> JournalSource::read(shop::EntryNumber after,
                                                                base::TimePoint deadline) {
    constexpr std::size_t stored_pages_max = 32;
    const shop::CatalogState& state = replica_.state();
    std::vector<base::Row> rows;
    if (after < state.journal().confirmed.number) {
        const base::Selection pages{shop::confirmed_entries_table, static_cast<std::int64_t>(after),
                                    stored_pages_max};
        auto found = co_await read_archive(replica_, state, pages, deadline);
        if (!found) co_return found.error();
        rows = std::move(*found);
    }
    if (!replica_.leading() || replica_.phase() != replication::Phase::serving)
        co_return base::Errc::not_leader;
    FetchJournalAnswer answer = status();
    answer.page =
        rows.empty() ? state.waiting_entries(after) : shop::CatalogState::confirmed_entries(rows, after);
    co_return answer;
}

FetchJournalAnswer JournalSource::status() const {
    const shop::CatalogState& state = replica_.state();
    return {
        replica_.feature_level(), state.waits_for_order_number(), state.last_order(), state.journal(), {}};
}

} // namespace bookstore::roles::catalog
