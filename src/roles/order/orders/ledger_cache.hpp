#pragma once

/// \file
/// Keeps a LedgerStore up to date with its replica, and answers from it.

#include "roles/order/orders/ledger_store.hpp"
#include "roles/order/orders/order_reader.hpp"
#include "roles/order/services.hpp"

namespace bookstore::roles::order {

/// The store catches up before each answer. In a shop with checkouts it also follows in the background, at a
/// limited rate while the shop sells. Thread: the loop. References outlive this, and this its executor's
/// handlers.
class LedgerCache {
public:
    LedgerCache(const ServiceContext& context, OrderReader& orders, GroupDisk& disk);
    void start();
    /// The disk may be released afterwards.
    void stop();

    // These answer their methods. Linearizable.
    Call<SalesPage> sales(ReadSales wanted, base::TimePoint deadline);
    Call<LedgerPage> ledger(ReadLedger wanted, base::TimePoint deadline);
    Call<InvoicePage> invoices(ReadInvoices wanted, base::TimePoint deadline);
    /// Serves `method` with `read(request, tables)`, which runs on the worker. The answer is nothing while
    /// the store is still catching up.
    template <typename Request, typename Answer>
    void serve_from_tables(Method<Request, std::optional<Answer>> method, auto read) {
        serve(context_.node.transport, method, [this, read](Request wanted, base::TimePoint deadline) {
            return read_tables<Answer>(std::bind_front(read, std::move(wanted)), deadline);
        });
    }
    /// As LedgerStore::orders(), with all that this replica has applied.
    Call<std::vector<shop::OrderNumber>> orders(OrderIndex index, shop::OrderNumber after, std::size_t limit,
                                                bool falling, base::TimePoint deadline);

private:
    using Job = std::function<void(LedgerStore&)>;

    /// Runs `job` on the worker. It may outlive its caller.
    Call<void> run(Job job);
    /// Runs `job` once the store has all that is applied now; timed_out if that takes half of the time left.
    Call<void> ask(Job job, base::TimePoint deadline);
    template <typename Answer>
    Call<std::optional<Answer>> read_tables(std::function<Answer(LedgerTables&)> read,
                                            base::TimePoint deadline) {
        CO_CHECK(co_await context_.journal.catch_up(deadline));
        const auto answer = std::make_shared<std::optional<Answer>>();
        const Job job = [answer, read](LedgerStore& store) { *answer = read(store.tables()); };
        const auto asked = co_await ask(job, deadline);
        if (!asked && asked.error() != base::Errc::timed_out) co_return asked.error();
        co_return std::move(*answer);
    }
    void start_round();
    /// One round: reaches the position that the replica has at its start.
    Call<void> catch_up();
    /// not_found when the store's last entry is not in the replica's journal.
    Call<void> add_entries(shop::Cursor after, shop::EntryNumber last);
    Call<void> add(std::vector<base::Row> entries, std::vector<shop::OrderNumber> orders);
    LedgerPosition applied() const;
    base::TimePoint read_deadline() const;

    ServiceContext context_;
    OrderReader& orders_;
    base::Worker& worker_;
    std::shared_ptr<LedgerStore> store_; ///< null after stop()
    LedgerPosition stored_;              ///< after the last job
    std::uint64_t rounds_begun_ = 0, rounds_ended_ = 0;
    std::uint64_t erasures_ = 0, jobs_ = 0;
    base::result<void> last_round_;
    bool is_awaited_ = false;        ///< a request needs the present round
    shop::EntryNumber looked_at_{};  ///< the last entry when the timer was set
    base::TimePoint paused_until_{}; ///< after a failure
    std::unique_ptr<base::Timer> timer_;
};

// Each function serves the reads of a feature with tables in `ledger.db`, and is defined in its folder.
void serve_supply(LedgerCache& ledger);
void serve_tills(LedgerCache& ledger);
void serve_gift_cards(LedgerCache& ledger);

} // namespace bookstore::roles::order
