#include "roles/order/order_service.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include <prometheus/counter.h>

#include <bookstore/platform/net/loop.hpp>

#include "roles/group/debug_log.hpp"

namespace bookstore::roles::order {
namespace {

using base::Errc;
using boost::asio::awaitable;
using Answer = PurchaseExecutor::Answer;

bool is_valid(const Purchase& purchase) {
    return shop::is_idempotency_key(purchase.key) && !shop::problem_with(purchase.lines);
}

} // namespace

struct PurchaseExecutor::Batch {
    explicit Batch(std::vector<Purchase> all)
        : purchases(std::move(all)), answers(purchases.size(), Answer(Errc::timed_out)) {}

    std::vector<Purchase> purchases;
    std::vector<Answer> answers;
    std::vector<std::size_t> admitted; ///< indexes of the purchases to execute
};

PurchaseExecutor::PurchaseExecutor(base::Scheduler& scheduler, PurchaseBackends& backends,
                                   base::Metrics& metrics)
    : scheduler_(scheduler), backends_(backends) {
    for (std::size_t i = 0; i < purchase_results.size(); ++i)
        finished_[i] = &metrics.counter("bookstored_purchases_executed_total",
                                        "Purchases executed by this replica, by how they ended",
                                        {{"result", std::string(purchase_results[i])}});
}

awaitable<std::vector<Answer>> PurchaseExecutor::execute(std::vector<Purchase> purchases,
                                                         base::TimePoint deadline) {
    Batch batch(std::move(purchases));
    const auto began = scheduler_.now();
    if (began >= deadline) co_return std::move(batch.answers);
    admit(batch);
    if (batch.admitted.empty()) co_return std::move(batch.answers);

    in_flight_ += batch.admitted.size();
    co_await sell(batch, deadline);
    const auto now = scheduler_.now();
    const base::Duration until_repeated = (deadline - began) / cluster::RetryPolicy().attempts;
    for (const std::size_t i : batch.admitted) {
        limit_.finished(now - began, until_repeated, in_flight_, now);
        finished_[purchase_result(batch.answers[i])]->Increment();
        log_purchase(batch.purchases[i], batch.answers[i], now - began);
    }
    in_flight_ -= batch.admitted.size();
    co_return std::move(batch.answers);
}

/// Answers invalid and excess purchases; admits the rest.
void PurchaseExecutor::admit(Batch& batch) const {
    for (std::size_t i = 0; i < batch.purchases.size(); ++i) {
        const Purchase& purchase = batch.purchases[i];
        if (!is_valid(purchase))
            batch.answers[i] = Errc::invalid_argument;
        else if (!limit_.admits(in_flight_ + batch.admitted.size()))
            batch.answers[i] = Errc::overloaded;
        else
            batch.admitted.push_back(i);
    }
}

awaitable<void> PurchaseExecutor::sell(Batch& batch, base::TimePoint deadline) {
    std::vector<shop::CatalogCommand> sales;
    sales.reserve(batch.admitted.size());
    const base::WallTime at = scheduler_.wall_now();
    for (const std::size_t i : batch.admitted)
        sales.push_back(purchase_command(batch.purchases[i], at));
    auto sale = co_await backends_.sell(std::move(sales), deadline);
    if (!sale) {
        for (const std::size_t i : batch.admitted)
            batch.answers[i] = sale.error();
        co_return;
    }
    for (std::size_t n = 0; n < batch.admitted.size(); ++n) {
        const std::size_t i = batch.admitted[n];
        Answer& answer = batch.answers[i];
        answer = purchase_answer(batch.purchases[i], sale->outcomes[n]);
        if (answer) answer->times.catalog = sale->took;
    }
}

OrderService::OrderService(const NodeContext& context, OrderReplica& replica, cluster::LeaderClient& catalog,
                           JournalReader& journal)
    : scheduler_(context.scheduler),
      replica_(replica),
      catalog_(catalog),
      executor_(context.scheduler, *this, context.metrics),
      journal_(journal) {}

awaitable<base::result<PurchaseAnswers>> OrderService::purchase(Purchases batch, base::TimePoint deadline) {
    if (draining_) co_return Errc::stopping;
    if (replica_.phase() != replication::Phase::serving) co_return Errc::not_ready;
    const auto began = scheduler_.now();
    PurchaseAnswers answers;
    answers.answers = co_await executor_.execute(std::move(batch.purchases), deadline);
    const auto took = scheduler_.now() - began;
    for (auto& answer : answers.answers)
        if (answer) answer->times.order = took;
    co_return answers;
}

awaitable<base::result<PurchaseAnswer>> OrderService::purchase(Purchase purchase, base::TimePoint deadline) {
    Purchases batch;
    batch.purchases.push_back(purchase);
    CO_TRY(all, co_await this->purchase(std::move(batch), deadline));
    const auto& answer = all.answers.front();
    if (!answer || answer->result != PurchaseAnswer::Result::repeated) co_return answer;
    const FindOrderRequest order{shop::number(answer->order.number)};
    co_return answer_repeated(purchase, *answer, co_await find_order(order, deadline));
}

awaitable<base::result<FindOrderAnswer>> OrderService::find_order(FindOrderRequest request,
                                                                  base::TimePoint deadline) {
    const shop::OrderNumber number{request.number};
    FindOrderAnswer answer;
    // An order never changes, so one that is here can be read while the catalog is down.
    auto reached = co_await replica_.read_barrier(deadline);
    if (reached && !replica_.state().is_recorded(number)) reached = co_await journal_.catch_up(deadline);
    if (!reached) co_return reached.error();
    if (replica_.phase() != replication::Phase::serving) co_return Errc::not_ready;
    if (!replica_.state().is_recorded(number)) co_return answer;
    CO_TRY(orders, co_await list(shop::OrderNumber{request.number - 1}, 1, deadline));
    // The disk has lost the row. Scrubbing will repair that; until then another replica must answer.
    if (orders.empty() || orders.front().number != number) co_return Errc::storage_failed;
    answer.order = std::move(orders.front());
    co_return answer;
}

awaitable<base::result<std::vector<shop::Order>>>
OrderService::list(shop::OrderNumber after, std::size_t limit, base::TimePoint deadline) {
    const base::Selection selection{shop::OrderState::orders_table, static_cast<std::int64_t>(after), limit};
    CO_TRY(rows, co_await read_archive(replica_, replica_.state(), selection, deadline));
    std::vector<shop::Order> orders;
    for (const base::Row& row : rows)
        orders.push_back(shop::OrderState::order_of(row));
    co_return orders;
}

awaitable<void> OrderService::drain(base::TimePoint deadline) {
    constexpr base::Duration poll_interval = base::milliseconds(2);
    draining_ = true;
    while (executor_.in_flight() > 0 && scheduler_.now() < deadline)
        co_await net::sleep_until(scheduler_, scheduler_.now() + poll_interval);
}

awaitable<base::result<SaleOutcomes>> OrderService::sell(std::vector<shop::CatalogCommand> sales,
                                                         base::TimePoint deadline) {
    replication::PackedStrings commands;
    for (const shop::CatalogCommand& sale : sales)
        commands.add(encode(sale));
    const auto applied = co_await propose_all_to(catalog_, catalog_group_methods, std::move(commands),
                                                 deadline, cluster::Repeat::always);
    if (!applied) co_return applied.error();
    if (applied->outcomes.size() != sales.size()) co_return Errc::protocol_error;
    SaleOutcomes sold{{}, applied->took};
    sold.outcomes.reserve(sales.size());
    for (const std::string_view bytes : applied->outcomes) {
        CO_TRY(outcome, shop::decode_catalog_outcome(bytes));
        sold.outcomes.push_back(std::move(outcome));
    }
    co_return sold;
}

} // namespace bookstore::roles::order
