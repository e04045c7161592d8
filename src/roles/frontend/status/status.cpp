#include "roles/frontend/status/status.hpp"

#include <chrono>
#include <cmath>
#include <string_view>

#include <boost/json/value_from.hpp>
#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>

#include <bookstore/platform/http/problem.hpp>
#include <bookstore/platform/net/endpoint.hpp>
#include <bookstore/protocol/json.hpp>

#include "roles/frontend/leased_cache.hpp"
#include "roles/frontend/settings/settings_cache.hpp"
#include "roles/frontend/status/event_feed.hpp"

namespace bookstore::roles::frontend {
namespace {

namespace bj = boost::json;
using std::chrono::microseconds;

std::uint64_t count_of(const prometheus::Counter& counter) {
    return static_cast<std::uint64_t>(counter.Value());
}

/// A metric bookstored_cache_NAME_total, and NAME in /v1/status.
struct CacheCounter {
    const char* name;
    const char* help;
    std::uint64_t CacheStats::* total;
};

constexpr std::array<CacheCounter, 7> cache_table{{
    {"hits", "Reads answered from the cache.", &CacheStats::hits},
    {"misses", "Reads that the cache had no answer for.", &CacheStats::misses},
    {"fills", "Answers put into the cache.", &CacheStats::fills},
    {"fills_rejected", "Answers not cached because a later write was announced.",
     &CacheStats::fills_rejected},
    {"invalidations", "Answers dropped because a write was announced.", &CacheStats::invalidations},
    {"evictions", "Answers dropped because the cache was full.", &CacheStats::evictions},
    {"drops", "Answers dropped by a new registration or by GET /invalidate.", &CacheStats::drops},
}};

/// Upper bounds in seconds. The console draws percentiles from these.
const std::vector<double> purchase_times{0.0005, 0.001, 0.002, 0.003, 0.005, 0.0075, 0.01, 0.015, 0.02,
                                         0.03,   0.05,  0.075, 0.1,   0.2,   0.5,    1,    3};

constexpr std::array<std::string_view, 6> outcomes{"bought",     "out_of_stock",  "unknown_item",
                                                   "key_reused", "total_changed", "failed"};

/// The index into `outcomes`, which has no place for `repeated`: a frontend has resolved that by now.
std::size_t outcome_of(const base::result<PurchaseAnswer>& answer) {
    if (!answer) return outcomes.size() - 1;
    if (answer->result == PurchaseAnswer::Result::total_changed) return outcomes.size() - 2;
    return static_cast<std::size_t>(answer->result);
}

} // namespace

FrontendMetrics::FrontendMetrics(base::Metrics& metrics)
    : shared_misses(metrics.counter("bookstored_cache_shared_misses_total",
                                    "Misses that joined the pending query of another.")),
      read_retries(metrics.counter("bookstored_read_retries_total", "Queries sent to a further replica.")),
      purchase_retries(
          metrics.counter("bookstored_purchase_retries_total", "Purchases sent to a further replica.")),
      lease_registrations(
          metrics.counter("bookstored_lease_registrations_total", "Registrations with a catalog leader.")),
      lease_losses(
          metrics.counter("bookstored_lease_losses_total", "Leases that ran out before they were renewed.")),
      purchase_seconds_(metrics.histogram("bookstored_purchase_seconds",
                                          "Purchases, from the request to its answer.", purchase_times)),
      entries_(metrics.gauge("bookstored_cache_entries", "Answers in the cache.")),
      bytes_(metrics.gauge("bookstored_cache_bytes", "Memory that the cache's answers take.")) {
    for (std::size_t i = 0; i < cache_.size(); ++i)
        cache_[i] = &metrics.counter("bookstored_cache_" + std::string(cache_table[i].name) + "_total",
                                     cache_table[i].help);
    for (std::size_t i = 0; i < purchases_.size(); ++i)
        purchases_[i] = &metrics.counter("bookstored_purchases_total", "Purchases, by how they ended.",
                                         {{"outcome", std::string(outcomes[i])}});
}

void FrontendMetrics::cache(const CacheStats& stats) {
    for (std::size_t i = 0; i < cache_.size(); ++i) {
        const auto total = static_cast<double>(stats.*cache_table[i].total);
        if (const double grown = total - cache_[i]->Value(); grown > 0) cache_[i]->Increment(grown);
    }
    entries_.Set(static_cast<double>(stats.entries));
    bytes_.Set(static_cast<double>(stats.bytes));
}

void FrontendMetrics::purchase_finished(const base::result<PurchaseAnswer>& answer, base::Duration took) {
    purchases_.at(outcome_of(answer))->Increment();
    purchase_seconds_.Observe(std::chrono::duration<double>(took).count());
}

void FrontendMetrics::purchase_refused() {
    purchases_.back()->Increment();
}

SalesCount FrontendMetrics::purchase_count() const {
    SalesCount count{.failed = purchases_.back()->Value()};
    for (const prometheus::Counter* counter : purchases_)
        count.all += counter->Value();
    return count;
}

bj::object FrontendMetrics::purchases() const {
    bj::object out;
    for (std::size_t i = 0; i < purchases_.size(); ++i)
        out[outcomes[i]] = count_of(*purchases_[i]);
    bj::array times;
    for (const auto& bucket : purchase_seconds_.Collect().histogram.bucket) {
        const double us = std::round(bucket.upper_bound * 1e6);
        times.push_back({{"within_us", std::isinf(us) ? bj::value(nullptr) : static_cast<std::uint64_t>(us)},
                         {"count", bucket.cumulative_count}});
    }
    out["times"] = std::move(times);
    return out;
}

namespace {

bj::value text_or_null(const std::string& text) {
    return text.empty() ? bj::value(nullptr) : bj::value(text);
}

bj::object replica(const cluster::ReplicaView& view) {
    bj::object out{{"role", to_string(view.role)},
                   {"id", view.id},
                   {"address", net::to_string(view.endpoint)},
                   {"state", to_string(view.state)},
                   {"program", view.last.program},
                   {"feature_level", view.last.feature_level},
                   {"leader", view.last.leader},
                   {"version", view.last.version},
                   {"digest", json::hex(view.last.digest)},
                   {"last_seen", nullptr},
                   {"round_trip_us", std::chrono::duration_cast<microseconds>(view.last.round_trip).count()},
                   {"crashed", view.crashed}};
    if (view.role != cluster::Role::frontend) {
        out["verified"] = bj::object{{"state", text_or_null(view.last.condition.state_verified)},
                                     {"log", text_or_null(view.last.condition.log_verified)}};
        out["term"] = view.last.term;
        out["disk_free"] = bj::value_from(view.last.condition.disk_free);
        out["shortage"] = view.last.condition.shortage;
        out["damage"] = view.last.condition.damage;
        if (const auto& stuck = view.last.condition.stuck;
            !stuck.empty() && view.state == cluster::ReplicaState::up)
            out["stuck"] = bj::value_from(stuck);
    }
    if (view.last_seen) out["last_seen"] = base::to_iso8601(*view.last_seen);
    return out;
}

bj::array replicas(const cluster::HealthMonitor& monitor) {
    bj::array out;
    for (const auto& view : monitor.views())
        out.push_back(replica(view));
    return out;
}

replication::Roster known_roster(const Directory& directory, cluster::Role group) {
    const Announcement* announcement = directory.announced(group);
    return announcement != nullptr ? announcement->roster : lines_for(directory.first_file(), group);
}

bj::array tie_breakers(const Directory& directory) {
    bj::array out;
    for (const auto role : {cluster::Role::catalog, cluster::Role::order})
        if (const auto frontend = known_roster(directory, role).tie_breaker())
            out.push_back(bj::object{
                {"group", to_string(role)},
                {"address", net::to_string(directory.address(cluster::Role::frontend, *frontend))}});
    return out;
}

void add_roster(const Announcement& announcement, const Directory& directory, bj::object& shown) {
    constexpr std::array<std::string_view, 4> standings{"joining", "member", "leaving", "leaving"};
    bj::array members;
    const auto add = [&](cluster::Role role, const std::vector<replication::Seat>& seats) {
        for (unsigned id = 0; id < seats.size(); ++id)
            if (seats[id].standing != replication::Seat::Standing::retired)
                members.push_back(
                    bj::object{{"name", process_name(role, id)},
                               {"address", net::to_string(directory.address(role, id))},
                               {"standing", standings.at(static_cast<std::size_t>(seats[id].standing))}});
    };
    add(announcement.group, announcement.roster.replicas);
    add(cluster::Role::frontend, announcement.roster.frontends);
    shown["members"] = std::move(members);
    const ChangeStatus& change = announcement.change;
    shown["change"] = nullptr;
    if (change.state != ChangeStatus::State::none)
        shown["change"] =
            bj::object{{"state", change.state == ChangeStatus::State::refused ? "refused" : "in_progress"},
                       {"detail", change.detail}};
    shown["files_differ"] = bj::value_from(change.files_differ);
}

/// The leader, or a replica that is up: its heartbeat describes the group.
const cluster::ReplicaView* representative(const std::vector<cluster::ReplicaView>& views,
                                           cluster::Role role) {
    const cluster::ReplicaView* found = nullptr;
    for (const auto& view : views) {
        if (view.role != role || view.state == cluster::ReplicaState::down) continue;
        if (found == nullptr || view.last.leader) found = &view;
    }
    return found;
}

bj::array groups(const NodeContext& context, const std::vector<cluster::ReplicaView>& views) {
    const Directory& directory = *context.directory;
    bj::array out;
    for (const auto role : {cluster::Role::catalog, cluster::Role::order}) {
        bj::object shown{{"group", to_string(role)},
                         {"slots", known_roster(directory, role).voter_slots().size()}};
        if (const auto* by = representative(views, role)) {
            bj::array missing;
            for (const unsigned slot : by->last.condition.without_voter) {
                const net::Endpoint address = directory.address_of_slot(role, slot);
                if (cluster::is_retired(address)) continue;
                missing.push_back(bj::object{{"slot", slot}, {"address", net::to_string(address)}});
            }
            shown["feature_level"] = by->last.group_feature_level;
            shown["degraded"] = !missing.empty();
            shown["without_voter"] = std::move(missing);
        }
        if (const Announcement* announcement = directory.current(role, context.scheduler.now()))
            add_roster(*announcement, directory, shown);
        out.push_back(std::move(shown));
    }
    return out;
}

bj::object lease(const NodeContext& context, const LeasedCache& cache, const FrontendMetrics& metrics) {
    const auto now = context.scheduler.now();
    const bool live = cache.live(now);
    const auto left = live ? cache.until() - now : base::Duration{};
    return {{"live", live},
            {"term", cache.term()},
            {"remaining_ms", std::chrono::duration_cast<base::milliseconds>(left).count()},
            {"registrations", count_of(metrics.lease_registrations)},
            {"losses", count_of(metrics.lease_losses)}};
}

bj::object cache_stats(const LeasedCache& cache, const FrontendMetrics& metrics) {
    const auto& stats = cache.stats();
    bj::object out{{"shared_misses", count_of(metrics.shared_misses)},
                   {"lease_losses", count_of(metrics.lease_losses)},
                   {"entries", stats.entries},
                   {"bytes", stats.bytes}};
    for (const CacheCounter& counter : cache_table)
        out[counter.name] = stats.*counter.total;
    return out;
}

} // namespace

bj::object status_of(const NodeContext& context, const cluster::HealthMonitor& monitor,
                     const LeasedCache& cache, const FrontendMetrics& metrics, const EventFeed& events,
                     const Readiness& readiness, const SettingsCache& settings) {
    bj::object page;
    page["frontend"] = bj::object{{"id", context.config.id},
                                  {"address", net::to_string(context.config.self())},
                                  {"ready", readiness.ready},
                                  {"reason", readiness.reason}};
    if (const std::uint64_t id = context.gate->shop_id(); id != 0) page["shop_id"] = json::hex(id);
    page["replicas"] = replicas(monitor);
    page["groups"] = groups(context, monitor.views());
    if (auto list = tie_breakers(*context.directory); !list.empty()) page["tie_breakers"] = std::move(list);
    if (const auto broken = context.config.unsafe.broken(); !broken.empty())
        page["unsafe"] = bj::array(broken.begin(), broken.end());
    if (settings.selling() == Selling::closed) page["closed"] = true;
    if (const shop::Settings& saved = settings.last()->settings; saved.is_saved()) {
        if (usable_payments(context.config, saved) != saved.payments) page["lacks_stripe"] = true;
        const std::vector<std::string> ignored = cluster::overridden_keys(context.config);
        page["ignored_keys"] = bj::array(ignored.begin(), ignored.end());
    }
    page["lease"] = lease(context, cache, metrics);
    page["cache"] = cache_stats(cache, metrics);
    page["purchases"] = metrics.purchases();
    page["last_event"] = events.last_id();
    return page;
}

} // namespace bookstore::roles::frontend
