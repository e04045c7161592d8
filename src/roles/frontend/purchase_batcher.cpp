#include "roles/frontend/purchase_batcher.hpp"

#include <algorithm>
#include <iterator>

#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <bookstore/platform/net/loop.hpp>

namespace bookstore::roles::frontend {

using base::Errc;

PurchaseBatcher::PurchaseBatcher(const NodeContext& context)
    : context_(context), waiting_(context.config.of(cluster::Role::order).size()) {}

std::optional<unsigned> PurchaseBatcher::open_batch() const {
    const std::size_t count = waiting_[last_replica_].size();
    return count > 0 && count < Purchases::count_max ? std::optional(last_replica_) : std::nullopt;
}

void PurchaseBatcher::send(unsigned replica, std::shared_ptr<PendingPurchase> purchase,
                           base::TimePoint deadline) {
    if (replica >= waiting_.size()) waiting_.resize(replica + 1);
    waiting_[replica].push_back({std::move(purchase), deadline});
    last_replica_ = replica;
    wake_at(deadline);
    send_batches_soon();
}

/// At the end of the loop's turn: other requests that arrive in this turn join the batch.
void PurchaseBatcher::send_batches_soon() {
    if (std::exchange(sending_soon_, true)) return;
    context_.scheduler.post([this] {
        sending_soon_ = false;
        send_batches();
    });
}

base::Duration PurchaseBatcher::stall_time() const {
    return std::clamp(2 * last_took_, stall_time_min, stall_time_max);
}

bool PurchaseBatcher::may_send(std::size_t waiting) const {
    if (waiting == 0) return false;
    const auto now = context_.scheduler.now();
    const auto active = std::ranges::count_if(
        in_flight_, [&](const Batch& batch) { return batch.sent + stall_time() > now; });
    if (active == 0) return true;
    return active < static_cast<std::ptrdiff_t>(in_flight_max) && waiting >= in_flight_.back().entries.size();
}

void PurchaseBatcher::send_batches() {
    bool any_waiting = false;
    for (unsigned replica = 0; replica < waiting_.size(); ++replica) {
        auto& waiting = waiting_[replica];
        while (may_send(waiting.size())) {
            Purchases message;
            auto& purchases = message.purchases;
            std::size_t lines = 0;
            for (const BatchEntry& entry : waiting) {
                lines += entry.purchase->purchase.lines.size();
                if (purchases.size() == Purchases::count_max) break;
                if (lines > Purchases::lines_max && !purchases.empty()) break;
                purchases.push_back(entry.purchase->purchase);
            }
            const auto end = waiting.begin() + static_cast<std::ptrdiff_t>(purchases.size());
            const auto batch = in_flight_.insert(in_flight_.end(), {replica, {}, context_.scheduler.now()});
            batch->entries.assign(std::make_move_iterator(waiting.begin()), std::make_move_iterator(end));
            waiting.erase(waiting.begin(), end);
            net::spawn(context_.executor, "purchases",
                       [this, batch, request = method::purchase.encode(message)]() mutable {
                           return send_batch(batch, std::move(request));
                       });
        }
        any_waiting = any_waiting || !waiting.empty();
    }
    if (any_waiting) wake_at(in_flight_.back().sent + stall_time());
}

boost::asio::awaitable<void> PurchaseBatcher::send_batch(std::list<Batch>::iterator batch,
                                                         std::string request) {
    base::TimePoint deadline{};
    for (const BatchEntry& entry : batch->entries)
        deadline = std::max({deadline, entry.deadline, entry.purchase->last_deadline});
    const net::Endpoint& replica = context_.directory->address(cluster::Role::order, batch->replica);
    auto bytes = co_await context_.transport.call(replica, method::purchase, std::move(request), deadline);
    if (bytes) last_took_ = context_.scheduler.now() - batch->sent;
    const std::vector<BatchEntry> entries = std::move(batch->entries);
    in_flight_.erase(batch);
    send_batches_soon();

    auto decoded = method::purchase.decode(std::move(bytes));
    if (decoded && decoded->answers.size() != entries.size()) decoded = Errc::protocol_error;
    for (std::size_t i = 0; i < entries.size(); ++i) {
        if (i > 0 && i % answers_per_turn == 0)
            co_await boost::asio::post(context_.executor, boost::asio::use_awaitable);
        if (entries[i].is_overdue && (!decoded || !decoded->answers[i])) continue;
        if (decoded)
            entries[i].purchase->on_response(decoded->answers[i]);
        else
            entries[i].purchase->on_response(decoded.error());
    }
}

/// One timer for all deadlines. It may fire early.
void PurchaseBatcher::wake_at(base::TimePoint when) {
    if (timer_ && timer_at_ <= when) return;
    timer_at_ = when;
    timer_ = context_.scheduler.at(when, [this] { on_timer(); });
}

void PurchaseBatcher::on_timer() {
    timer_.reset();
    const auto now = context_.scheduler.now();
    std::vector<std::shared_ptr<PendingPurchase>> late;
    auto next_deadline = base::TimePoint::max();
    const auto take_late = [&](std::vector<BatchEntry>& entries) {
        for (BatchEntry& entry : entries) {
            if (entry.is_overdue) continue;
            entry.is_overdue = entry.deadline <= now;
            if (entry.is_overdue)
                late.push_back(entry.purchase);
            else
                next_deadline = std::min(next_deadline, entry.deadline);
        }
    };
    for (auto& waiting : waiting_) {
        take_late(waiting);
        std::erase_if(waiting, [](const BatchEntry& entry) { return entry.is_overdue; });
    }
    for (Batch& batch : in_flight_)
        take_late(batch.entries);
    if (next_deadline != base::TimePoint::max()) wake_at(next_deadline);
    for (const auto& purchase : late)
        purchase->on_response(Errc::timed_out);
    send_batches();
}

} // namespace bookstore::roles::frontend
