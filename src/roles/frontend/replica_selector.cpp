#include "roles/frontend/replica_selector.hpp"

#include <algorithm>
#include <ranges>
#include <string>

#include <prometheus/counter.h>
#include <prometheus/gauge.h>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/net/loop.hpp>

#include "roles/group/debug_log.hpp"

namespace bookstore::roles::frontend {

using base::Errc;
using cluster::ReplicaState;
using cluster::Role;

ReplicaSelector::ReplicaSelector(const NodeContext& context, cluster::HealthMonitor& monitor)
    : levels(context, monitor),
      limits(context.metrics, context.scheduler),
      config_(context.config),
      scheduler_(context.scheduler),
      metrics_(context.metrics),
      monitor_(monitor) {
    monitor.on_heartbeat(std::bind_front(&ReplicaSelector::show, this));
    context.directory->on_change([this, &directory = *context.directory] {
        for (const Role role : {Role::catalog, Role::order, Role::frontend})
            for (const auto& [id, address] : std::views::enumerate(directory.of(role)))
                metrics_.set_hidden({"replica", process_name(role, static_cast<std::size_t>(id))},
                                    cluster::is_retired(address));
    });
}

void ReplicaSelector::show(const cluster::ReplicaView& replica) {
    std::uint64_t lag = 0;
    for (unsigned id = 0; id < monitor_.ids(replica.role); ++id)
        lag = std::max(lag, std::max(monitor_.view(replica.role, id).last.version, replica.last.version) -
                                replica.last.version);
    const std::string name = process_name(replica.role, replica.id);
    metrics_
        .gauge("bookstored_replica_state", "By this frontend's heartbeats: 0 down, 1 resyncing, 2 up.",
               {{"replica", name}})
        .Set(std::to_underlying(replica.state));
    metrics_
        .gauge("bookstored_replica_lag",
               "Versions by which its last heartbeat was behind the newest of its group.",
               {{"replica", name}})
        .Set(static_cast<double>(lag));
    if (base::log::enabled(base::log::Level::debug))
        base::log::debug("heartbeat", {{"replica", name},
                                       {"state", to_string(replica.state)},
                                       {"version", replica.last.version},
                                       {"lag", lag},
                                       {"ms", replica.last.round_trip}});
}

void ReplicaSelector::chosen(Role role, unsigned replica) {
    prometheus::Counter*& requests = requests_[{role, replica}];
    if (requests == nullptr)
        requests = &metrics_.counter("bookstored_replica_requests_total",
                                     "Reads, purchases and other calls that this frontend has sent there.",
                                     {{"replica", process_name(role, replica)}});
    requests->Increment();
}

std::optional<unsigned> ReplicaSelector::next(Role role, std::optional<unsigned> avoided) {
    const auto now = scheduler_.now();
    std::optional<unsigned> second_best;
    for (std::size_t i = 0; i < monitor_.ids(role); ++i) {
        const auto replica = monitor_.next(role);
        if (!replica) break;
        if (replica != avoided && ejection(role, *replica).until <= now && !is_slow(role, *replica) &&
            (avoided || !is_distant(role, *replica)))
            return replica;
        if (!second_best || second_best == avoided) second_best = replica;
    }
    return second_best;
}

bool ReplicaSelector::is_slow(Role role, unsigned replica) const {
    const base::Duration much_sooner = round_trip(role, replica) - config_.timings.slow();
    if (much_sooner <= base::Duration::zero() || MUTANT("asks-slow-replica")) return false;
    for (unsigned id = 0; id < monitor_.ids(role); ++id)
        if (monitor_.view(role, id).state == ReplicaState::up && round_trip(role, id) < much_sooner)
            return true;
    return false;
}

bool ReplicaSelector::is_distant(Role role, unsigned replica) {
    for (unsigned id = 0; id < monitor_.ids(role) && !MUTANT("asks-slow-replica"); ++id)
        if (const auto& other = monitor_.view(role, id);
            other.state == ReplicaState::up && other.is_nearer_than(monitor_.view(role, replica)) &&
            ejection(role, id).until <= scheduler_.now() && !is_slow(role, id))
            return true;
    return false;
}

base::Duration ReplicaSelector::time_for_distance() const {
    // An invoice takes five calls in a row. In a busy shop, each waits for the writes before it.
    constexpr int round_trips_max = 40;
    base::Duration longest{};
    for (const Role role : {Role::catalog, Role::order})
        for (unsigned id = 0; id < monitor_.ids(role); ++id) {
            const auto& view = monitor_.view(role, id);
            if (view.state != ReplicaState::up) continue;
            const bool has_usual = view.usually_within != base::Duration::max();
            longest = std::max(longest, has_usual ? view.usually_within : view.last.round_trip);
        }
    const base::Duration usual = config_.http.request_time;
    return std::clamp(round_trips_max * longest - usual, base::Duration::zero(), usual);
}

std::optional<unsigned> ReplicaSelector::leader(Role role) {
    for (unsigned id = 0; id < monitor_.ids(role); ++id)
        if (const auto& view = monitor_.view(role, id); view.state == ReplicaState::up && view.last.leader &&
                                                        ejection(role, id).until <= scheduler_.now())
            return id;
    return std::nullopt;
}

void ReplicaSelector::failed(Role role, unsigned replica, boost::system::error_code why) {
    const auto now = scheduler_.now();
    const base::Duration least = config_.health.interval, most = least * ejection_intervals_max;
    Ejection& ejected = ejection(role, replica);
    if (why != Errc::timed_out) {
        ejected.until = std::min(ejected.until, now);
    } else {
        // Requests that were sent together time out together, and count once.
        if (now >= ejected.until)
            ejected.length = now < ejected.until + most ? std::clamp(2 * ejected.length, least, most) : least;
        ejected.until = now + ejected.length;
    }
    if (why == Errc::unreachable || why == Errc::connection_lost) monitor_.report_refused(role, replica);
}

bool ReplicaSelector::any_alive(Role role) const {
    for (unsigned id = 0; id < monitor_.ids(role); ++id)
        if (!monitor_.view(role, id).unresponsive) return true;
    return false;
}

std::string ReplicaSelector::full_disks() const {
    std::string full;
    for (const auto& view : monitor_.views()) {
        if (view.state == ReplicaState::down || view.last.condition.shortage.empty()) continue;
        full += (full.empty() ? "" : "; ") + std::string(to_string(view.role)) + " " +
                std::to_string(view.id) + ": " + view.last.condition.shortage;
    }
    return full;
}

ReplicaAttempts::ReplicaAttempts(const NodeContext& context, ReplicaSelector& selector,
                                 cluster::RetryBudget& budget, Role role, base::TimePoint deadline,
                                 const cluster::RetryPolicy& policy)
    : context_(context),
      selector_(selector),
      role_(role),
      retry_(policy, deadline, cluster::Repeat::always, &budget),
      wait_until_(std::min(deadline, context.scheduler.now() + context.config.timings.lease)) {}

bool ReplicaAttempts::all_asked() const {
    return asked_ > 0 && asked_ >= selector_.up(role_);
}

std::optional<ReplicaAttempts::Attempt> ReplicaAttempts::try_next(std::optional<unsigned> preferred) {
    const base::TimePoint now = context_.scheduler.now();
    if (all_asked() || now >= retry_.deadline()) return std::nullopt;
    const bool is_first = asked_ == 0 && !last_failed_;
    const auto replica = preferred && is_first ? preferred : selector_.next(role_, last_failed_);
    if (!replica) return std::nullopt;
    ++asked_;
    selector_.chosen(role_, *replica);
    // One round trip for the call, and one for the invalidation that a write sends to this frontend.
    const base::TimePoint usual = retry_.attempt_deadline(now + 2 * selector_.round_trip(role_, *replica));
    const base::TimePoint deadline = std::clamp(now + too_short_, usual, retry_.deadline());
    return Attempt{*replica, &context_.directory->address(role_, *replica), deadline, deadline - now};
}

boost::asio::awaitable<std::optional<ReplicaAttempts::Attempt>> ReplicaAttempts::next() {
    if (all_asked()) co_await pause();
    while (context_.scheduler.now() < retry_.deadline()) {
        if (const auto attempt = try_next()) co_return attempt;
        const bool may_get_ready = context_.scheduler.now() < wait_until_ && selector_.any_alive(role_);
        if (!may_get_ready && !selector_.awaits(role_)) break;
        co_await pause();
    }
    co_return std::nullopt;
}

boost::asio::awaitable<void> ReplicaAttempts::pause() {
    co_await net::sleep_until(context_.scheduler, retry_.next_round(context_.scheduler.now()));
    asked_ = 0;
    last_failed_.reset();
}

void ReplicaAttempts::answered(const Attempt& attempt) {
    selector_.answered(role_, attempt.replica);
    retry_.succeeded();
}

bool ReplicaAttempts::failed(const Attempt& attempt, boost::system::error_code why) {
    last_failed_ = attempt.replica;
    if (why == Errc::timed_out) too_short_ = attempt.length;
    selector_.failed(role_, attempt.replica, why);
    retry_.record(why);
    if (why == Errc::overloaded && asked_ >= selector_.up(role_)) return false; // all of them are
    return retry_.may_repeat(why);
}

namespace {

/// A second copy of such a request would refuse a simultaneous checkout with the same key.
bool refuses_customer(MethodId called, std::string_view request) {
    if (called.number != method::store_customer.number) return false;
    const auto command = shop::decode_order_command(request);
    const auto* store = command ? std::get_if<shop::StoreCustomer>(&*command) : nullptr;
    return store != nullptr && store->refused != 0;
}

} // namespace

Call<std::string> OrderCaller::operator()(MethodId called, std::string request,
                                          base::TimePoint deadline) const {
    // Only find_order, which reads a recorded order, does not wait for an election.
    const bool finds_order = called.number == method::find_order.number;
    ReplicaAttempts attempts(context, selector, budget, Role::order, deadline,
                             finds_order ? read_retries : purchase_retries);
    cluster::OverlappingAttempts calls(context.transport, context.scheduler, deadline);
    auto attempt = attempts.try_next(called.callee == Callee::order_leader ? selector.leader(Role::order)
                                                                           : std::nullopt);
    if (!attempt) attempt = co_await attempts.next();
    for (; attempt; attempt = co_await attempts.next()) {
        log_call(called, attempt->replica);
        auto answer = co_await calls.call(*attempt->endpoint, called, request, attempt->deadline);
        if (answer || (lacks_method(answer) && !finds_order)) {
            attempts.answered(*attempt);
            // An earlier attempt may have made this correction. Starting it again could undo a later one.
            if (called.number == method::edit_seen_customer.number &&
                base::outcome_is_unknown(attempts.failure()))
                if (const auto edit = method::edit_seen_customer.decode(answer); edit && edit->outdated)
                    break;
            co_return answer;
        }
        if (!attempts.failed(*attempt, answer.error())) break;
        if (base::outcome_is_unknown(answer.error()) && refuses_customer(called, request)) break;
        retries.Increment();
    }
    if (finds_order || called.number == method::store_customer.number ||
        called.number == method::store_customers.number)
        selector.note_refusal(attempts.failure());
    co_return attempts.failure();
}

} // namespace bookstore::roles::frontend
