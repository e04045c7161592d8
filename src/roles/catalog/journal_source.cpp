#include "roles/catalog/journal_source.hpp"

#include <algorithm>

#include <prometheus/counter.h>
#include <prometheus/gauge.h>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/mutant.hpp>

namespace bookstore::roles::catalog {

using boost::asio::awaitable;

namespace {

/// Whether `command` may take copies, or give out the number of an order or an invoice.
bool concerns_sales(std::string_view bytes, bool has_queues) {
    using namespace shop;
    const auto command = decode_catalog_command(bytes);
    const auto is_one_of = [&]<typename... Kinds>() {
        return command && (std::holds_alternative<Kinds>(*command) || ...);
    };
    if (has_queues && is_one_of.operator()<Update, EditBook, ChangeStock, ImportBooks, UndoImport>())
        return true;
    return is_one_of.operator()<Sell, SellAtTotal, SellAtCounter, Reserve, ChangeReservation, ConfirmPayment,
                                ChangeStrayPayment, ChangeOrder, ServeQueues>();
}

} // namespace

JournalSource::JournalSource(const NodeContext& context, CatalogReplica& replica,
                             std::function<void()> on_compared)
    : context_(context),
      scheduler_(context.scheduler),
      replica_(replica),
      on_compared_(std::move(on_compared)),
      found_behind_(
          context.metrics.counter("bookstored_catalog_behind_total",
                                  "Times that this leader found its group behind the order group")) {}

bool JournalSource::admits(std::string_view command) {
    const auto has_queues = [this] { return !replica_.state().awaited({}, 1).empty(); };
    // A change to a book may then set deadlines and issue credit notes.
    if (!context_.time->is_known() && has_queues() && concerns_sales(command, true)) return false;
    const shop::CatalogState& state = replica_.state();
    // The order leader starts the journal and switches the rules. Until then, an old shop sells nothing.
    const bool is_old = !state.journal().started || state.rules_level() < base::feature_floor;
    if (is_old && !state.waits_for_order_number() && concerns_sales(command, false)) return false;
    if (compared_term_ == replica_.term() || MUTANT("sells-before-comparing")) return true;
    if (!replica_.leading()) return false; // its state may be old
    if (!state.journal().started || state.waits_for_order_number()) return true;
    if (std::exchange(waiting_term_, replica_.term()) != replica_.term())
        changes_wait_until_ = scheduler_.now() + 4 * context_.config.timings.election;
    if (scheduler_.now() < changes_wait_until_) {
        // Admit ConfirmJournal to avoid a deadlock: the order group's leader waits for its answer before it
        // sends the next fetch, and only a fetch brings the cursor that ends this wait.
        const auto decoded = shop::decode_catalog_command(command);
        const auto* confirmation = decoded ? std::get_if<shop::ConfirmJournal>(&*decoded) : nullptr;
        return confirmation != nullptr && !is_behind(confirmation->cursor);
    }
    return !concerns_sales(command, has_queues());
}

bool JournalSource::is_behind(const shop::Cursor& orders) const {
    const shop::JournalStatus journal = replica_.state().journal();
    if (orders == journal.head || MUTANT("ignores-orders-ahead")) return false;
    // The order group closes any gap before the last shop.restored by itself.
    if (orders.number <= std::max(journal.confirmed.number, journal.restored)) return false;
    return replica_.state().waiting_entries(orders.number).after != orders;
}

awaitable<void> JournalSource::stop_selling(shop::Cursor orders, base::TimePoint deadline) {
    const shop::CatalogState& state = replica_.state();
    compared_term_ = 0;
    if (skipped_to_ == 0 || replica_.term() < skipped_to_) {
        // A replica with the lost entries may return. It must not win an election with them.
        skipped_to_ = replica_.term() + terms_skipped;
        co_return replica_.skip_terms(terms_skipped);
    }
    if (!context_.time->is_known()) co_return;
    const shop::Cursor head = state.journal().head;
    const shop::CatalogCommand renumber =
        shop::RenumberChanges::after(state.last_change(), scheduler_.wall_now());
    std::string command = shop::encode(renumber);
    const auto applied = co_await replica_.propose(std::move(command), deadline);
    if (!applied || !state.waits_for_order_number()) co_return;
    skipped_to_ = 0;
    found_behind_.Increment();
    context_.metrics
        .gauge("bookstored_catalog_behind_timestamp_seconds",
               "When this leader last found its group behind the order group")
        .Set(base::unix_seconds(scheduler_.wall_now()));
    base::log::error("the catalog is behind the order group, as after the return of an older disk; taking "
                     "over the missing entries",
                     {{"catalog_at", number(head.number)}, {"orders_at", number(orders.number)}});
}

awaitable<base::result<FetchJournalAnswer>> JournalSource::answer(FetchJournal request,
                                                                  base::TimePoint deadline) {
    if (!replica_.leading()) co_return base::Errc::not_leader;
    if (request.after && !replica_.state().open()) co_return base::Errc::not_ready;
    const auto must_stop = [this](shop::Cursor orders) {
        return !replica_.state().waits_for_order_number() && is_behind(orders);
    };
    if (request.after &&
        must_stop(*request.after)) { // a new leader may still be applying, and a paused one may be deposed
        CO_CHECK(co_await replica_.read_barrier(deadline));
    }
    if (request.after && must_stop(*request.after)) {
        co_await stop_selling(*request.after, deadline);
        co_return base::Errc::not_ready; // the follower asks again
    }
    if (request.after && !is_behind(*request.after)) {
        const bool is_first = std::exchange(compared_term_, replica_.term()) != replica_.term();
        if (is_first && waiting_term_ == replica_.term()) on_compared_();
    }
    if (request.after && replica_.state().journal().started) {
        co_await wait_for_entries(*request.after, deadline);
        auto answer = co_await read(request.after->number, deadline);
        if (!answer || (answer->page.after == *request.after && !answer->waiting)) co_return answer;
    }
    const auto end_gathering = [this] {
        awaited_ = replica_.state().journal().head.number;
        if (gathering_) gathering_->set(true);
    };
    if (!request.after) end_gathering(); // the reader's entries travel while the leadership is confirmed
    CO_CHECK(co_await replica_.read_barrier(deadline));
    if (request.after) co_return co_await read(request.after->number, deadline);
    end_gathering();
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
        CO_TRY(found, co_await read_archive(replica_, state, pages, deadline));
        rows = std::move(found);
    }
    if (!replica_.leading() || replica_.phase() != replication::Phase::serving)
        co_return base::Errc::not_leader;
    FetchJournalAnswer answer = status();
    answer.page = state.entries_after(after, rows);
    co_return answer;
}

FetchJournalAnswer JournalSource::status() const {
    const shop::CatalogState& state = replica_.state();
    return {
        replica_.feature_level(), state.waits_for_order_number(), state.last_order(), state.journal(), {}};
}

} // namespace bookstore::roles::catalog
