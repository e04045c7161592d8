// What customers notice. Only observations decide that, never the code of a finding.
#include <algorithm>

#include <bookstore/protocol/heartbeat.hpp>
#include <bookstore/services/findings/alarm.hpp>

#include "services/findings/rules.hpp"

namespace bookstore::findings {
namespace {

using roles::member_or_default;

constexpr double refusals_of_all_min = 3; ///< fewer say little about the next customer
constexpr double latest_seconds = 45;     ///< the span of the metrics bookstored_latest_*

/// Whether the shop may go on among the processes that do not answer.
bool may_be_cut_off(const Facts& facts) {
    return std::ranges::any_of(facts.processes, [&](const Process& one) {
        if (one.name.starts_with("frontend")) return !one.failure.empty();
        return std::ranges::none_of(facts.processes, [&](const Process& other) {
            return other.endpoint.host == one.endpoint.host && other.failure.empty();
        });
    });
}

/// For a customer who comes to this frontend now.
Effect effect_at(const Process& frontend, double now) {
    for (const Sample& sample : samples_of(frontend, "bookstored_certificate_expires_timestamp_seconds"))
        if (label(sample, "file") == "public-cert-file" && sample.value <= now) return Effect::closed;
    if (frontend.unready.empty()) return Effect::none;
    const auto lease = member_or_default<boost::json::value>(frontend.status, "lease");
    return member_or_default<bool>(lease, "live") ? Effect::no_orders : Effect::closed;
}

/// Returns the current effect on customers, from the frontends' latest counts of refusals and from flags such
/// as `closed` and `paused`. The findings about refusals outlast the effect, so that the operator still sees
/// them.
Effect effect_of_refusals(const Facts& facts) {
    bool refuses = facts.now - highest(facts, "bookstored_limit_reached_timestamp_seconds") < latest_seconds;
    double served = 0, refused = 0;
    for (const Process& frontend : facts.processes) {
        const auto says = [&](const char* flag) { return member_or_default<bool>(frontend.status, flag); };
        if (frontend.unready.empty() && (says("closed") || says("paused"))) return Effect::no_orders;
        refuses = refuses || says("lacks_stripe") || total(frontend, "bookstored_stripe_failing") > 0;
        served += total(frontend, "bookstored_latest_served_sales");
        refused += total(frontend, "bookstored_latest_refused_sales");
        for (const boost::json::value& replica : list(frontend.status, "replicas")) {
            if (text(replica, "state") != "up" || !member_or_default<bool>(replica, "leader")) continue;
            if (!text(replica, "shortage").empty()) return Effect::no_orders;
            for (const auto& stuck : member_or_default<std::vector<std::string>>(replica, "stuck"))
                refuses = refuses || stuck.starts_with("Stripe ");
        }
    }
    refuses = refuses || (refused > 0 && highest(facts, "bookstored_recent_failed_sales") > 0);
    if (!refuses) return Effect::none; // one client may have met a limit of its own
    return served == 0 && refused >= refusals_of_all_min ? Effect::no_orders : Effect::some;
}

} // namespace

Effect effect_of(const Facts& facts) {
    // Sales show that others get in, as when only the follower's network is at fault.
    if (is_follower_locked_out(facts))
        return highest(facts, "bookstored_latest_served_sales") > 0 ? Effect::some : Effect::closed;
    return effect_from_inside(facts);
}

Effect effect_from_inside(const Facts& facts) {
    Effect best = Effect::closed;
    for (const Process& process : facts.processes)
        if (process.name.starts_with("frontend") && process.failure.empty())
            best = std::min(best, effect_at(process, facts.now));
    if (best == Effect::closed && may_be_cut_off(facts)) return Effect::unknown;
    return std::max({best, effect_of_entrance(facts), effect_of_refusals(facts)});
}

boost::asio::awaitable<Visit> visit_shop(outside::Network& network, std::string url, base::TimePoint now) {
    constexpr base::Duration time_max = base::seconds(12); // Caddy waits for a frontend for up to 8 s
    // The query keeps this request out of an access log.
    outside::HttpCall call{http::Verb::get, url + "/healthz?entrance"};
    const outside::Reply pages = co_await network.call(call, now + time_max);
    Visit visit{.has_answer = pages.status != 0};
    if (pages.status == 200 && pages.body == "ok\n") {
        call.url = url + "/v1/shop/ready";
        const outside::Reply orders = co_await network.call(call, now + 2 * time_max);
        visit.effect = Effect::reachable;
        if (orders.status != 503) co_return visit;
        call.url = url + "/v1/books?limit=1"; // a socket of systemd stays open without a catalog
        const outside::Reply books = co_await network.call(call, now + 2 * time_max);
        visit.effect = books.status == 200 ? Effect::no_orders : Effect::closed;
        co_return visit;
    }
    visit.failure = visit.has_answer ? "/healthz gets status " + std::to_string(pages.status) +
                                           " without the shop's answer"
                                     : pages.problem;
    // A redirect or a check for robots may let browsers in.
    if (pages.status == 0 || pages.status >= 500) visit.effect = Effect::closed;
    co_return visit;
}

} // namespace bookstore::findings
