#include "roles/order/orders/ledger_cache.hpp"

#include <set>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/platform/net/promise.hpp>

#include "roles/order/services.hpp"

namespace bookstore::roles::order {

using base::Errc;

namespace {

constexpr std::size_t ledger_rows_at_once = 500;
constexpr std::uint64_t ledger_jobs_max = 64;
constexpr base::Duration quiet_check_interval = base::seconds(5), busy_check_interval = base::seconds(1);
/// The pause after each ledger_rows_at_once entries, while the shop is selling and no request waits for the
/// ledger. It limits the ledger to about 1,500 entries a second and 5 % of a core.
constexpr base::Duration ledger_busy_pause = base::milliseconds(300);
constexpr base::Duration ledger_failure_pause = std::chrono::minutes(10);

/// OrderState documents the columns of `journal`. The worker parses the rest of a row.
enum class JournalColumn : std::uint8_t { number = 0, order = 3, hash = 4 };
std::uint64_t column_of(const base::Row& entry, JournalColumn column) {
    return static_cast<std::uint64_t>(std::get<std::int64_t>(entry.at(static_cast<std::size_t>(column))));
}

} // namespace

LedgerCache::LedgerCache(const ServiceContext& context, OrderReader& orders, GroupDisk& disk)
    : context_(context),
      orders_(orders),
      worker_(disk.cache_worker ? *disk.cache_worker : *disk.state_worker),
      store_(std::make_shared<LedgerStore>(disk.cache_file)) {}

void LedgerCache::start() {
    if (context_.node.config.role != cluster::Role::order) return; // frontends ask no tie-breaker
    const shop::EntryNumber last = context_.replica.state().cursor().number;
    const bool is_busy = number(last) >= number(std::exchange(looked_at_, last)) + ledger_rows_at_once;
    timer_ = context_.node.scheduler.after(is_busy ? busy_check_interval : quiet_check_interval, [this] {
        if (context_.replica.state().first_checkout() != shop::EntryNumber{} && stored_ != applied() &&
            context_.node.scheduler.now() >= paused_until_ && context_.replica.status().shortage.empty())
            start_round();
        start();
    });
}

void LedgerCache::stop() {
    timer_.reset();
    if (!store_) return;
    worker_.submit([store = std::exchange(store_, nullptr)] { store->close(); },
                   [](const std::exception_ptr&) {});
}

LedgerPosition LedgerCache::applied() const {
    return {context_.replica.state().cursor(), context_.replica.state().recorded({}, SIZE_MAX)};
}

base::TimePoint LedgerCache::read_deadline() const {
    return context_.node.scheduler.now() + base::seconds(30);
}

// ---- Answers ----

Call<SalesPage> LedgerCache::sales(ReadSales wanted, base::TimePoint deadline) {
    if (!wanted.scope.is_valid()) co_return Errc::invalid_argument;
    CO_CHECK(co_await context_.journal.catch_up(deadline));
    const auto page = std::make_shared<base::result<SalesPage>>(Errc::not_ready);
    const Job read = [page, wanted](LedgerStore& store) { *page = store.sales(wanted); };
    const auto asked = co_await ask(read, deadline);
    if (!asked && asked.error() != Errc::timed_out) co_return asked.error();
    if (page->error() == Errc::not_ready && !wanted.by.empty())
        *page = SalesPage{.parts = {}, .next = wanted.first};
    co_return std::move(*page);
}

Call<LedgerPage> LedgerCache::ledger(ReadLedger wanted, base::TimePoint deadline) {
    CO_CHECK(co_await context_.journal.catch_up(deadline));
    const auto page = std::make_shared<LedgerPage>(LedgerPage{{}, wanted.after});
    const Job read = [page, wanted](LedgerStore& store) { *page = store.ledger(wanted); };
    const auto asked = co_await ask(read, deadline);
    if (!asked && asked.error() != Errc::timed_out) co_return asked.error();
    co_return std::move(*page);
}

Call<InvoicePage> LedgerCache::invoices(ReadInvoices wanted, base::TimePoint deadline) {
    if (wanted.limit == 0 || wanted.limit > base::limits::page_orders_max) co_return Errc::invalid_argument;
    CO_CHECK(co_await context_.journal.catch_up_with_customers(deadline));
    const auto page = std::make_shared<InvoicePage>(InvoicePage{{}, wanted.span.after});
    const Job read = [page, wanted](LedgerStore& store) { *page = store.invoices(wanted); };
    const auto asked = co_await ask(read, deadline);
    if (!asked && asked.error() != Errc::timed_out) co_return asked.error();
    for (ListedInvoice& invoice : page->invoices) {
        CO_TRY(customer, co_await read_customer(context_.replica, invoice.billing_id, deadline));
        invoice.billing = customer.value_or(shop::Customer()).billing.unboxed();
    }
    co_return std::move(*page);
}

Call<std::vector<shop::OrderNumber>> LedgerCache::orders(OrderIndex index, shop::OrderNumber after,
                                                         std::size_t limit, bool falling,
                                                         base::TimePoint deadline) {
    const auto found = std::make_shared<std::vector<shop::OrderNumber>>();
    const base::WallTime now = context_.node.scheduler.wall_now();
    const Job read = [=](LedgerStore& store) { *found = store.orders(index, after, limit, falling, now); };
    CO_CHECK(co_await ask(read, deadline));
    co_return std::move(*found);
}

Call<void> LedgerCache::ask(Job job, base::TimePoint deadline) {
    base::Scheduler& clock = context_.node.scheduler;
    const base::TimePoint began = clock.now(), stop = began + (deadline - began) / 2;
    if (context_.replica.phase() != replication::Phase::serving) co_return Errc::not_ready;
    if (rounds_ended_ == 0 || stored_ != applied()) {
        for (const std::uint64_t round = rounds_begun_ + 1; rounds_ended_ < round;) {
            if (clock.now() >= stop) co_return Errc::timed_out;
            is_awaited_ = true;
            start_round();
            co_await net::sleep_until(clock, clock.now() + base::milliseconds(1) + (clock.now() - began) / 8);
        }
        if (!last_round_) co_return last_round_;
    }
    if (jobs_ >= ledger_jobs_max) co_return Errc::overloaded;
    co_return co_await run(std::move(job));
}

Call<void> LedgerCache::run(Job job) {
    if (!store_) co_return Errc::stopping;
    const auto position = std::make_shared<LedgerPosition>();
    auto work = [store = store_, job = std::move(job), position] {
        try {
            job(*store);
            *position = store->position();
        } catch (const std::exception&) {
            store->erase();
            throw;
        }
    };
    net::Promise<bool> done;
    ++jobs_;
    worker_.submit(std::move(work),
                   [this, done, position, erasures = erasures_](const std::exception_ptr& failure) {
                       --jobs_;
                       stored_ = std::move(*position);
                       if (failure) {
                           ++erasures_;
                           last_round_ = Errc::storage_failed;
                           base::log::warning("cannot use ledger.db; deleting it, to build it again",
                                              {{"cause", base::describe(failure)}});
                       }
                       done.set(erasures == erasures_);
                   });
    const bool succeeded = co_await std::move(done).wait();
    co_return succeeded ? base::result<void>() : base::result<void>(Errc::storage_failed);
}

// ---- Catching up ----

void LedgerCache::start_round() {
    if (rounds_begun_ > rounds_ended_) return;
    ++rounds_begun_;
    const auto task = [this]() -> boost::asio::awaitable<void> {
        auto outcome = co_await catch_up();
        if (outcome.error() == Errc::storage_failed) outcome = co_await catch_up(); // with a new file
        if (outcome.error() == Errc::storage_failed)
            paused_until_ = context_.node.scheduler.now() + ledger_failure_pause;
        last_round_ = outcome;
        is_awaited_ = false;
        ++rounds_ended_;
    };
    net::spawn(context_.node.executor, "ledger", task);
}

Call<void> LedgerCache::catch_up() {
    if (context_.replica.phase() != replication::Phase::serving) co_return Errc::not_ready;
    const LedgerPosition target = applied();
    const Job open = [](LedgerStore&) {};
    const Job reject = [](LedgerStore&) {
        throw std::runtime_error("it has entries or orders that the state lacks");
    };
    auto step = co_await run(open);
    shop::Cursor seen = target.cursor;
    while (step && stored_ != target) {
        const shop::EntryNumber began_at = stored_.cursor.number;
        bool fits = orders_without(stored_.orders, target.orders, 1).empty();
        if (fits && stored_.cursor == target.cursor) {
            auto rest = add({}, orders_without(target.orders, stored_.orders, ledger_rows_at_once));
            step = co_await std::move(rest);
        } else if (fits) {
            step = co_await add_entries(stored_.cursor, target.cursor.number);
            fits = step.error() != Errc::not_found;
        }
        // A replica that has just started may not have applied all that its store has.
        if (!fits && !is_awaited_) co_return Errc::not_ready;
        if (!fits) step = co_await run(reject);

        const shop::Cursor now = context_.replica.state().cursor();
        const bool sells = std::exchange(seen, now) != now;
        const bool was_full = number(stored_.cursor.number) + 1 >= number(began_at) + ledger_rows_at_once;
        base::Scheduler& clock = context_.node.scheduler;
        const base::TimePoint until = clock.now() + ledger_busy_pause;
        while (sells && was_full && stored_ != target && !is_awaited_ && clock.now() < until)
            co_await net::sleep_until(clock, clock.now() + ledger_busy_pause / 10);
    }
    co_return step;
}

Call<void> LedgerCache::add_entries(shop::Cursor after, shop::EntryNumber last) {
    if (after.number >= last) co_return Errc::not_found;
    const shop::OrderState& state = context_.replica.state();
    const bool has_entries = after != shop::Cursor{};
    const auto selection = shop::OrderState::select_entries(
        shop::EntryNumber{number(after.number) - (has_entries ? 1 : 0)}, ledger_rows_at_once);
    CO_TRY(rows, co_await read_archive(context_.replica, state, selection, read_deadline()));
    if (has_entries && (rows.empty() || column_of(rows.front(), JournalColumn::hash) != after.hash))
        co_return Errc::not_found;
    std::erase_if(rows, [&](const base::Row& row) {
        const shop::EntryNumber entry{column_of(row, JournalColumn::number)};
        return entry <= after.number || entry > last;
    });
    if (rows.empty()) co_return Errc::storage_failed;
    std::set<shop::OrderNumber> named;
    for (const base::Row& row : rows)
        if (const shop::OrderNumber order{column_of(row, JournalColumn::order)}; state.is_recorded(order))
            named.insert(order);
    auto adding = add(std::move(rows), {named.begin(), named.end()});
    co_return co_await std::move(adding);
}

Call<void> LedgerCache::add(std::vector<base::Row> entries, std::vector<shop::OrderNumber> orders) {
    const LedgerPosition before = stored_;
    CO_TRY(rows, co_await orders_.rows(std::move(orders), read_deadline()));
    Job write = [before, entries = std::move(entries), rows = std::move(rows)](LedgerStore& store) {
        if (store.position() == before) store.add(entries, rows); // unless a failure has erased it meanwhile
    };
    co_return co_await run(std::move(write));
}

} // namespace bookstore::roles::order
