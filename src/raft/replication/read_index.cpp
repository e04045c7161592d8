#include "raft/replication/read_index.hpp"

#include <algorithm>
#include <utility>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/net/loop.hpp>

#include "raft/replication/node.hpp"

namespace bookstore::replication {
namespace {

base::result<std::uint64_t> decode_index(const base::result<std::string>& bytes) {
    if (bytes.has_error()) return bytes.error();
    base::ByteReader in(*bytes);
    const auto index = in.varint();
    if (!in.complete()) return base::Errc::protocol_error;
    return index;
}

} // namespace

net::Promise<ReadIndexBatcher::Answer> ReadIndexBatcher::ask(base::TimePoint deadline) {
    next_.push_back(std::make_unique<Caller>(timers_, deadline));
    auto promise = next_.back()->promise();
    if (!in_progress_) start_round();
    return promise;
}

void ReadIndexBatcher::start_round() {
    current_ = std::exchange(next_, {});
    std::erase_if(current_, [](const auto& caller) { return caller->done(); });
    if (current_.empty()) return;
    in_progress_ = true;
    auto latest = current_.front()->deadline;
    for (const auto& caller : current_)
        latest = std::max(latest, caller->deadline);
    start_(++round_, latest);
}

void ReadIndexBatcher::complete(std::uint64_t round, const Answer& answer) {
    if (round != round_ || !in_progress_) return;
    in_progress_ = false;
    for (const auto& caller : std::exchange(current_, {}))
        caller->complete(answer);
    start_round();
}

void ReadIndexBatcher::fail(base::Errc failure) {
    in_progress_ = false;
    for (auto* callers : {&current_, &next_}) {
        for (const auto& caller : std::exchange(*callers, {}))
            caller->complete(failure);
    }
}

net::Promise<base::result<std::uint64_t>> AppliedIndexWaiters::add(std::uint64_t index,
                                                                   base::TimePoint deadline) {
    if (waiters_.size() >= clean_up_at_) {
        std::erase_if(waiters_, [](const auto& waiter) { return waiter.second->done(); });
        clean_up_at_ = 2 * waiters_.size() + 64;
    }
    auto waiter = std::make_unique<Waiter<std::uint64_t>>(timers_, deadline);
    auto promise = waiter->promise();
    waiters_.emplace(index, std::move(waiter));
    return promise;
}

void AppliedIndexWaiters::applied(std::uint64_t index) {
    while (!waiters_.empty() && waiters_.begin()->first <= index)
        complete_first(index);
}

void AppliedIndexWaiters::fail(base::Errc failure) {
    while (!waiters_.empty())
        complete_first(failure);
}

void AppliedIndexWaiters::complete_first(base::result<std::uint64_t> answer) {
    waiters_.begin()->second->complete(std::move(answer));
    waiters_.erase(waiters_.begin());
}

ReadIndex::ReadIndex(Node& node)
    : node_(node),
      from_core_(node.timers, [this](std::uint64_t round, base::TimePoint) { ask_core(round); }),
      from_leader_(node.timers,
                   [this](std::uint64_t round, base::TimePoint deadline) {
                       auto task = [node = node_.shared_from_this(), round, deadline] {
                           return node->reads.ask_leader(round, deadline);
                       };
                       net::spawn(node_.env.executor, "read index", std::move(task));
                   }),
      waiters_(node.timers) {}

void ReadIndex::listen() {
    node_.serve(GroupMethod::read_index, *this, &ReadIndex::serve);
}

boost::asio::awaitable<base::result<std::uint64_t>> ReadIndex::read_barrier(base::TimePoint deadline) {
    if (const auto refusal = node_.refusal()) co_return *refusal;
    const bool behind = node_.applier.applied() < number(node_.raft()->last_index());
    if (behind) request_commit_updates(); // arrives while the leader is asked for its commit index
    auto asked = (node_.is_leader() ? from_core_ : from_leader_).ask(deadline);
    const auto index = co_await std::move(asked).wait();
    if (index.has_error()) co_return index.error();
    co_return co_await wait_applied(*index, deadline);
}

boost::asio::awaitable<base::result<std::uint64_t>> ReadIndex::wait_applied(std::uint64_t index,
                                                                            base::TimePoint deadline) {
    if (const auto refusal = node_.refusal()) co_return *refusal;
    if (node_.applier.applied() >= index) co_return node_.applier.applied();
    request_commit_updates();
    auto reached = waiters_.add(index, deadline);
    const auto applied = co_await std::move(reached).wait();
    if (const auto refusal = node_.refusal()) co_return *refusal; // quarantined meanwhile
    co_return applied;
}

/// The leader sends a commit index without other messages only to followers whose readers wait for it.
void ReadIndex::request_commit_updates() {
    node_.notify_leader(GroupMethod::commit_update, node_.options.heartbeat_interval);
}

boost::asio::awaitable<void> ReadIndex::ask_leader(std::uint64_t round, base::TimePoint deadline) {
    if (node_.raft() == nullptr || node_.is_leader()) {
        from_leader_.complete(round, base::Errc::not_ready);
        co_return;
    }
    const auto answer =
        co_await node_.peers.call(node_.leader_slot(), GroupMethod::read_index, std::string{}, deadline);
    from_leader_.complete(round, decode_index(answer));
}

void ReadIndex::ask_core(std::uint64_t round) {
    if (node_.raft() == nullptr) return answered({.id = round});
    node_.driver.step(consensus::ReadRequested{round});
}

void ReadIndex::answered(const consensus::ReadResult& answer) {
    if (answer.ok)
        from_core_.complete(answer.id, number(answer.index));
    else
        from_core_.complete(answer.id, base::Errc::not_leader);
}

void ReadIndex::leadership_lost() {
    from_core_.fail(base::Errc::not_leader);
}

boost::asio::awaitable<base::result<std::uint64_t>> ReadIndex::confirm_leader(base::TimePoint deadline) {
    if (!node_.is_leader()) co_return base::Errc::not_leader;
    auto asked = from_core_.ask(deadline);
    co_return co_await std::move(asked).wait();
}

boost::asio::awaitable<base::result<std::string>> ReadIndex::serve(std::string, base::TimePoint deadline) {
    if (const auto refusal = node_.refusal()) co_return *refusal;
    const auto index = co_await confirm_leader(deadline);
    if (index.has_error()) co_return index.error();
    base::ByteWriter out;
    out.varint(*index);
    co_return out.take();
}

void ReadIndex::quarantined() {
    waiters_.fail(base::Errc::not_ready);
    from_leader_.fail(base::Errc::not_ready);
}

void ReadIndex::fail(base::Errc failure) {
    from_core_.fail(failure);
    from_leader_.fail(failure);
    waiters_.fail(failure);
}

} // namespace bookstore::replication
