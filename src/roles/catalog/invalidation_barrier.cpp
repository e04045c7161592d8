#include "roles/catalog/invalidation_barrier.hpp"

#include <algorithm>
#include <array>

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/platform/net/promise.hpp>
#include <bookstore/protocol/cache.hpp>

namespace bookstore::roles::catalog {
namespace {

using base::Errc;

constexpr base::Duration retry_pause = base::milliseconds(10);
constexpr base::Duration admission_time = base::seconds(2);
constexpr base::Duration check_interval_min = base::milliseconds(1);
constexpr std::size_t message_bytes_max = 1u << 20; ///< a batch with more tags needs several messages

} // namespace

InvalidationBarrier::InvalidationBarrier(const NodeContext& context, unsigned slot,
                                         const shop::CatalogState& state,
                                         std::function<std::uint64_t()> applied)
    : context_(context),
      slot_(slot),
      state_(state),
      applied_(std::move(applied)),
      leases_(static_cast<unsigned>(context.config.of(cluster::Role::frontend).size()),
              context.config.timings.lease, context.config.timings.drift_margin,
              context.config.timings.slow(), context.config.timings.election),
      probation_gauge_(context.metrics.gauge("bookstored_frontends_on_probation",
                                             "At the leader: frontends that get no lease, because they have "
                                             "delayed writes")),
      sent_(context.metrics.counter("bookstored_invalidations_sent_total",
                                    "Invalidation messages sent to frontends")),
      waited_(context.metrics.histogram("bookstored_invalidation_wait_seconds",
                                        "Time a batch of writes waited for the frontends",
                                        {0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.05, 0.2, 1, 2})) {}

void InvalidationBarrier::leading(std::uint64_t term, std::uint64_t last_index) {
    last_placing_ = last_index; // what earlier leaders proposed is not known
    pending_.reset();
    timer_.reset();
    leases_.set_frontends(frontends_before(replication::Seat::Standing::retired));
    leases_.lead(term, context_.scheduler.now());
    // No write is possible until the frontends have registered or their old leases have expired.
    announce_leader();
}

void InvalidationBarrier::announce_leader() const {
    const unsigned slot = replica_ != nullptr ? replica_->status().leader_slot.value_or(slot_) : slot_;
    const std::string message = encode(NewLeader{leases_.term(), slot});
    for (const cluster::Role role : {cluster::Role::frontend, cluster::Role::order})
        for (const net::Endpoint& process : context_.directory->of(role))
            if (!cluster::is_retired(process))
                context_.transport.notify(process, method::new_leader, message);
}

std::set<unsigned> InvalidationBarrier::frontends_before(replication::Seat::Standing end,
                                                         bool committed) const {
    replication::Roster roster;
    if (replica_ != nullptr) roster = committed ? replica_->committed_roster() : replica_->roster();
    if (roster.empty()) roster = lines_for(context_.directory->first_file(), cluster::Role::catalog);
    std::set<unsigned> ids;
    for (unsigned id = 0; id < roster.frontends.size(); ++id)
        if (roster.frontends[id].standing < end) ids.insert(id);
    return ids;
}

void InvalidationBarrier::not_leading() {
    leases_.step_down();
    report_probation();
    pending_.reset();
    timer_.reset();
}

void InvalidationBarrier::prepare(const std::vector<std::string_view>& commands, std::uint64_t index,
                                  std::function<void()> ready) {
    const std::vector<Tag> tags = affected_tags(commands, index);
    if (tags.empty() || context_.config.unsafe.no_invalidation) {
        ready(); // not visible to readers: no lease matters, not even a predecessor's
        return;
    }
    if (MUTANT("invalidates-after-proposal")) {
        if (pending_) leases_.end();
        std::exchange(ready, [] {})();
    }
    const base::TimePoint now = context_.scheduler.now();
    leases_.begin(index, now);
    pending_ = PendingBatch{
        ++batches_, std::move(ready), std::make_shared<const Messages>(messages(tags, index)), {}, now};
    check();
}

/// Every later leader has the committed roster. The latest one may be committed at any moment.
bool InvalidationBarrier::may_hold_lease(unsigned frontend) const {
    return std::ranges::all_of(std::array{true, false}, [&](bool committed) {
        return frontends_before(replication::Seat::Standing::expiring, committed).contains(frontend);
    });
}

Call<void> InvalidationBarrier::admit(cluster::FrontendSession who, ConfirmLeader confirm) {
    if (!leases_.leading()) co_return Errc::not_leader;
    if (leases_.is_admitted(who)) co_return base::result<void>();
    if (!may_hold_lease(who.frontend)) co_return Errc::invalid_argument;

    // Calling the frontend and confirming the leadership each take a round trip, so they get their own
    // deadline. If the lease request times out meanwhile, the frontend's next request finds it admitted.
    const std::uint64_t term = leases_.term();
    const base::TimePoint deadline = context_.scheduler.now() + admission_time;
    net::Promise<base::result<InvalidationAnswer>> reached;
    auto ask = [this, who, deadline, reached]() -> boost::asio::awaitable<void> {
        const auto answer = co_await call_session(who, deadline);
        reached.set(answer);
    };
    net::spawn(context_.executor, "admission", std::move(ask));
    if (!MUTANT("admits-unconfirmed")) {
        const auto confirmed = co_await confirm(deadline);
        if (!confirmed) co_return Errc::not_leader;
    }
    const auto answer = co_await std::move(reached).wait();

    const bool is_twin = !answer && answer.error() == Errc::not_ready;
    if (!answer && !(is_twin && MUTANT("admits-twin"))) {
        if (const auto others = refusal_log_limit_.pass(context_.scheduler.now()))
            base::log::warning("refusing a frontend: that run does not answer at the address of its id",
                               {{"frontend", process_name(cluster::Role::frontend, who.frontend)},
                                {"reason", is_twin ? "another run answers there" : answer.error().message()},
                                {"others", *others}});
        if (is_twin)
            context_.metrics
                .gauge("bookstored_twin_timestamp_seconds",
                       "When a second process has last claimed this frontend's id.",
                       {{"frontend", process_name(cluster::Role::frontend, who.frontend)}})
                .Set(base::unix_seconds(context_.scheduler.wall_now()));
        co_return is_twin ? Errc::unauthorized : Errc::unreachable;
    }
    leases_.admit(who, term);
    co_return base::result<void>();
}

void InvalidationBarrier::frontend_died(const FrontendRun& run) {
    const cluster::FrontendSession who{run.frontend, run.session};
    if (leases_.is_admitted(who))
        base::log::info("a frontend's process has ended, and with it its lease",
                        {{"frontend", process_name(cluster::Role::frontend, run.frontend)}});
    leases_.died(who);
    check();
}

base::result<LeaseAnswer> InvalidationBarrier::grant(const LeaseRequest& request, std::uint64_t fence,
                                                     base::TimePoint authority) {
    if (!may_hold_lease(request.frontend)) return Errc::invalid_argument;
    if (!leases_.is_admitted({request.frontend, request.session})) return Errc::not_leader;
    leases_.set_frontends(frontends_before(replication::Seat::Standing::retired));
    const auto grant = leases_.ask({request.frontend, request.session}, request.known_term, fence,
                                   context_.scheduler.now(), authority);
    check(); // the pending batch may wait for this frontend's registration, or has to be sent to it
    report_probation();
    if (leases_.on_probation(request.frontend)) {
        probe({request.frontend, request.session});
        return Errc::not_found;
    }
    if (!grant) return Errc::not_leader;
    const auto duration = std::chrono::duration_cast<std::chrono::microseconds>(grant->duration);
    return LeaseAnswer{grant->term, grant->fence, static_cast<std::uint64_t>(duration.count()), grant->epoch};
}

void InvalidationBarrier::probe(cluster::FrontendSession frontend) {
    if (probed_.insert(frontend.frontend).second)
        net::spawn(context_.executor, "probation", [this, frontend] { return send_probe(frontend); });
}

/// Sends an empty invalidation, which tests the same path that real invalidations take.
Call<InvalidationAnswer> InvalidationBarrier::call_session(cluster::FrontendSession who,
                                                           base::TimePoint deadline) {
    const net::Endpoint endpoint = context_.directory->address(cluster::Role::frontend, who.frontend);
    return call_process(context_.transport, endpoint, method::invalidate, {0, 0, who.session, {}}, deadline);
}

boost::asio::awaitable<void> InvalidationBarrier::send_probe(cluster::FrontendSession frontend) {
    const base::TimePoint sent = context_.scheduler.now();
    const auto answer = co_await call_session(frontend, sent + context_.config.timings.lease / 2);
    const base::TimePoint now = context_.scheduler.now();
    probed_.erase(frontend.frontend);
    leases_.probed(frontend, answer ? std::optional(now - sent) : std::nullopt, now);
    report_probation();
}

void InvalidationBarrier::report_probation() {
    const std::set<unsigned> before = std::exchange(on_probation_, {});
    const auto& frontends = context_.directory->of(cluster::Role::frontend);
    for (unsigned id = 0; leases_.leading() && id < frontends.size(); ++id) {
        if (leases_.on_probation(id) && !cluster::is_retired(frontends[id])) on_probation_.insert(id);
        if (on_probation_.contains(id) && !before.contains(id))
            base::log::warning("frontend has delayed writes; it gets no lease until it can be reached",
                               {{"frontend", process_name(cluster::Role::frontend, id)}});
        if (!on_probation_.contains(id) && before.contains(id))
            base::log::info("frontend's probation has ended",
                            {{"frontend", process_name(cluster::Role::frontend, id)}});
    }
    probation_gauge_.Set(static_cast<double>(on_probation_.size()));
}

std::vector<Tag> InvalidationBarrier::affected_tags(const std::vector<std::string_view>& commands,
                                                    std::uint64_t index) {
    AffectedTags affected(state_, applied_() >= last_placing_);
    for (const std::string_view command : commands) {
        const auto decoded = shop::decode_catalog_command(command);
        if (decoded) affected.add(*decoded);
    }
    if (affected.places_books()) last_placing_ = index;
    return affected.take();
}

InvalidationBarrier::Messages InvalidationBarrier::messages(const std::vector<Tag>& tags,
                                                            std::uint64_t index) const {
    Messages messages;
    std::size_t bytes = message_bytes_max;
    for (const Tag& tag : tags) {
        bytes += tag.size() + 2;
        if (bytes > message_bytes_max) {
            messages.push_back({leases_.term(), index, 0, {}});
            bytes = tag.size() + 2;
        }
        messages.back().tags.push_back(tag);
        if (tag == all_tag()) messages.back().has_all = true;
    }
    return messages;
}

void InvalidationBarrier::check() {
    if (!pending_) return;
    const base::TimePoint now = context_.scheduler.now();
    if (!leases_.may_propose(now)) {
        notify_frontends(now);
        return check_at(std::max(leases_.latest_wait(now), now + check_interval_min));
    }
    waited_.Observe(std::chrono::duration<double>(now - pending_->since).count());
    leases_.end();
    const auto ready = std::move(pending_->ready);
    pending_.reset();
    ready();
}

/// One timer for many batches: most are released long before it fires.
void InvalidationBarrier::check_at(base::TimePoint when) {
    if (timer_ && timer_at_ <= when) return;
    timer_at_ = when;
    timer_ = context_.scheduler.at(when, [this] {
        timer_.reset();
        check();
    });
}

void InvalidationBarrier::notify_frontends(base::TimePoint now) {
    for (const cluster::FrontendSession& frontend : leases_.waiting(now)) {
        if (!pending_->notified.insert(frontend).second) continue;
        net::spawn(context_.executor, "invalidation",
                   [this, frontend, batch = pending_->id, messages = pending_->messages] {
                       return invalidate(frontend, batch, messages);
                   });
    }
}

boost::asio::awaitable<void> InvalidationBarrier::invalidate(cluster::FrontendSession frontend,
                                                             std::uint64_t batch,
                                                             std::shared_ptr<const Messages> messages) {
    const base::TimePoint began = context_.scheduler.now();
    for (const Invalidation& message : *messages) {
        const bool acknowledged = co_await send(frontend, message, batch);
        if (!acknowledged) co_return;
    }
    leases_.acknowledge(frontend, messages->front().term, messages->front().index,
                        context_.scheduler.now() - began);
    check();
}

/// Repeats until the frontend acknowledges. False when the batch is not pending any more: the lease has
/// expired, or the leadership is lost.
boost::asio::awaitable<bool> InvalidationBarrier::send(cluster::FrontendSession frontend,
                                                       Invalidation message, std::uint64_t batch) {
    message.session = frontend.session;
    const net::Endpoint endpoint = context_.directory->address(cluster::Role::frontend, frontend.frontend);
    const std::string bytes = method::invalidate.encode(message);
    const base::Duration attempt_time = context_.config.timings.lease / 2; // as for a request for a lease
    while (is_pending(batch)) {
        sent_.Increment();
        auto answer = co_await context_.transport.call(endpoint, method::invalidate, bytes,
                                                       context_.scheduler.now() + attempt_time);
        if (!is_pending(batch)) break;
        const auto decoded = method::invalidate.decode(std::move(answer));
        if (decoded && decoded->session == frontend.session) co_return true;
        if (MUTANT("takes-refusal-for-death") && !decoded && decoded.error() == Errc::unreachable)
            frontend_died({frontend.frontend, frontend.session});
        co_await net::sleep_until(context_.scheduler, context_.scheduler.now() + retry_pause);
    }
    co_return false;
}

} // namespace bookstore::roles::catalog
