#include "roles/frontend/leased_cache.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <prometheus/counter.h>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/http/message.hpp>
#include <bookstore/platform/http/server.hpp>
#include <bookstore/platform/http/static_files.hpp>
#include <bookstore/platform/net/loop.hpp>

#include "roles/group/debug_log.hpp"

namespace bookstore::roles::frontend {

using std::chrono::microseconds;

LeasedCache::LeasedCache(cluster::FrontendSession session, CacheLimits limits, base::Duration lease_max)
    : session_(session), lease_max_(lease_max), cache_(limits) {}

LeaseRequest LeasedCache::lease_request() const {
    return {session_.frontend, session_.session, lease_.known_term()};
}

bool LeasedCache::granted(const LeaseAnswer& answer, base::TimePoint asked_at, base::TimePoint now) {
    const auto max_us =
        static_cast<std::uint64_t>(std::chrono::duration_cast<microseconds>(lease_max_).count());
    const base::Duration duration = microseconds(std::min(answer.duration_us, max_us));
    if (!lease_.granted({answer.term, answer.fence, duration, answer.epoch}, asked_at, now)) return false;

    // An invalidation may overtake the answer that registered us, because the leader uses another stream for
    // it. It was acknowledged, so the fence must not be below it. Invalidations of older terms do not matter:
    // their writes are in this leader's log, below its fence, or will never be committed.
    std::uint64_t fence = answer.fence;
    if (announced_term_ >= answer.term) fence = std::max(fence, announced_index_);
    cache_.reset(fence);
    ++changes_;
    settings_ticket_ = {settings_ticket_.registration + 1, fence};
    settings_outdated_();
    return true;
}

base::result<InvalidationAnswer> LeasedCache::invalidate(const Invalidation& message) {
    if (message.session != session_.session) return base::Errc::not_ready;
    // The current leader registered us after it had committed an entry of its own term, so writes of older
    // leaders cannot be committed any more. Their fences could block reads for ever.
    if (message.term < lease_.known_term()) return InvalidationAnswer{session_.session};
    if (message.term > announced_term_) {
        announced_term_ = message.term;
        announced_index_ = 0;
    }
    if (message.term == announced_term_) announced_index_ = std::max(announced_index_, message.index);
    ++changes_;
    log_invalidation(message);
    for (const Tag& tag : message.tags)
        cache_.invalidate(tag, message.index);
    if (std::ranges::count(message.tags, settings_tag()) > 0 && message.index > settings_ticket_.fence) {
        settings_ticket_.fence = message.index;
        settings_outdated_();
    }
    return InvalidationAnswer{session_.session};
}

int LeasedCache::respond(std::string_view target, std::string_view accept_encoding, base::TimePoint now,
                         std::string_view common_lines, std::string& out) {
    if (!live(now) && !MUTANT("hits-without-lease")) return 0;
    const auto* cached = cache_.find_alias(target);
    if (cached == nullptr) return 0;
    const bool compressed = !cached->gzip_body.empty() && http::accepts_gzip(accept_encoding);
    const std::string& body = compressed ? cached->gzip_body : cached->body;
    if (body.size() >= http::large_body_bytes) return 0;
    http::append_prepared_head(out, compressed ? cached->gzip_head : cached->head, common_lines);
    out += body;
    log_cache_hit(cached->tags);
    return cached->status;
}

Cache::Ticket LeasedCache::ticket(const Query& query) const {
    // A new book raises every fence, so the fence of the item or topic is enough. The fence of "new" would
    // make the read wait for the latest write to any book.
    auto tags = query.tags();
    if (tags.size() > 1) std::erase(tags, new_books_tag());
    return cache_.ticket(tags);
}

bool LeasedCache::covers(const Cache::Ticket& sent, const Query& query) const {
    const auto needed = ticket(query);
    return sent.registration == needed.registration && sent.fence >= needed.fence;
}

bool LeasedCache::fill(std::string_view key, const Cache::Ticket& ticket, CachedResponse answer,
                       base::TimePoint now) {
    return live(now) && cache_.fill(key, ticket, std::move(answer));
}

namespace {

constexpr base::Duration retry_pause = base::milliseconds(20);

/// One to a leader that hangs, and one to the leader that has just announced itself.
constexpr unsigned pending_max = 2;

} // namespace

LeaseRenewer::LeaseRenewer(const NodeContext& context, cluster::LeaderClient& catalog, LeasedCache& cache,
                           FrontendMetrics& metrics, EventFeed& events)
    : executor_(context.executor),
      scheduler_(context.scheduler),
      timings_(context.config.timings),
      catalog_(catalog),
      cache_(cache),
      metrics_(metrics),
      events_(events) {}

void LeaseRenewer::start() {
    running_ = true;
    request_lease();
}

void LeaseRenewer::stop() {
    running_ = false;
    timer_.reset();
    for (const auto& waiter : std::exchange(waiters_, {}))
        waiter.set(false);
}

void LeaseRenewer::renew_now() {
    if (pending_ < pending_max) request_lease(true);
}

/// Returns false while a deposed leader may still grant leases. The fence of such a lease would not cover the
/// new leader's writes.
bool LeaseRenewer::may_forget_terms() {
    const base::TimePoint now = scheduler_.now();
    if (std::exchange(announced_term_, cache_.announced_term()) != cache_.announced_term())
        announced_term_seen_ = now;
    return now >= cache_.until() + std::max(timings_.lease, timings_.election) &&
           now >= announced_term_seen_ + timings_.election;
}

void LeaseRenewer::request_lease(bool leader_is_new) {
    if (!running_) return;
    if (pending_ == 0) cache_.forget_announcements();
    if (pending_ == 0 && may_forget_terms()) cache_.forget_terms();
    ++pending_;
    net::spawn(executor_, "lease", [this, leader_is_new] { return send_request(leader_is_new); });
}

boost::asio::awaitable<void> LeaseRenewer::send_request(bool leader_is_new) {
    // The lease counts from here, which is before the leader starts to count.
    const auto asked_at = scheduler_.now();
    const LeaseRequest request = cache_.lease_request();
    // A leader needs a further round trip to admit this frontend.
    const bool needs_admission = leader_is_new || request.known_term == 0;
    const base::Duration time = timings_.lease * (needs_admission ? 3 : 2) / 4;
    const auto answer = co_await call_leader(catalog_, method::lease, request, asked_at + time);
    --pending_;
    if (running_) on_answer(answer, asked_at);
}

void LeaseRenewer::on_answer(const base::result<LeaseAnswer>& grant, base::TimePoint asked_at) {
    check_loss();
    const auto now = scheduler_.now();
    refusal_ = grant ? boost::system::error_code() : grant.error();
    if (!grant) {
        if (refusal_ == base::Errc::not_found) {
            cache_.lost();
            check_loss();
        }
        base::log::debug("no lease from the catalog's leader; will ask again",
                         {{"reason", grant.error().message()}});
        return schedule(now + (refusal_ == base::Errc::unauthorized ? timings_.lease_renewal : retry_pause));
    }
    const auto counted_from = MUTANT("counts-lease-from-answer") ? now : asked_at;
    if (cache_.granted(*grant, counted_from, now)) {
        metrics_.lease_registrations.Increment();
        base::log::info("registered with the catalog's leader",
                        {{"term", grant->term}, {"fence", grant->fence}});
    }
    metrics_.cache(cache_.stats());
    was_live_ = cache_.live(now);
    if (was_live_) {
        events_.lease_changed(true, grant->term);
        for (const auto& waiter : std::exchange(waiters_, {}))
            waiter.set(true);
    }
    schedule(was_live_ ? std::max(asked_at + timings_.lease_renewal, now) : now + retry_pause);
}

void LeaseRenewer::schedule(base::TimePoint when) {
    timer_ = scheduler_.at(when, [this] {
        check_loss();
        if (pending_ == 0) request_lease(); // else the pending request schedules the next one
    });
}

void LeaseRenewer::check_loss() {
    if (!was_live_ || live()) return;
    was_live_ = false;
    metrics_.lease_losses.Increment();
    events_.lease_changed(false, cache_.term());
    base::log::warning("lease lost: reads wait for a new one", {{"term", cache_.term()}});
}

boost::asio::awaitable<bool> LeaseRenewer::wait_until_live(base::TimePoint deadline) {
    if (live()) co_return true;
    if (!running_) co_return false;
    check_loss();
    if (pending_ == 0) request_lease();
    net::Promise<bool> waiter;
    std::erase_if(waiters_, [](const auto& w) { return w.given(); }); // timed out
    waiters_.push_back(waiter);
    const auto until = std::min(deadline, scheduler_.now() + timings_.lease);
    const auto timer = scheduler_.at(until, [waiter] { waiter.set(false); });
    co_return co_await std::move(waiter).wait();
}

} // namespace bookstore::roles::frontend
