#include "roles/link/stripe_detour.hpp"

#include <prometheus/gauge.h>

#include <bookstore/net/loop.hpp>

#include "roles/link/stripe_link.hpp"

namespace bookstore::roles::payments {
namespace {

/// Between two probes, while this host or Stripe has a fault.
constexpr base::Duration stripe_probe_pause = base::seconds(20);

bool is_stripe_failure(const outside::Reply& reply) {
    return reply.status == 0 || reply.status >= 500;
}

/// Frontends read sessions, refunds and disputes, and change only sessions. No caller gets more from the key.
bool is_call_of_frontend(const StripeCall& wanted) {
    const std::string_view path = std::string_view(wanted.path).substr(0, wanted.path.find('?'));
    if (path.find_first_of(".%\\") != std::string_view::npos) return false;
    return path.starts_with(stripe::Session::path) ||
           (!wanted.is_post &&
            (path.starts_with(stripe::Refund::path) || path.starts_with(stripe::Dispute::path)));
}

} // namespace

StripeDetour::StripeDetour(NodeContext& node)
    : node_(node),
      failing_(node.metrics.gauge("bookstored_stripe_failing",
                                  "1 while this frontend gets no answer from Stripe through any host.")) {
    if (StripeLink::is_configured(node)) node.outside = this;
}

void StripeDetour::start() {
    serve(node_.transport, method::call_stripe, std::bind_front(&StripeDetour::call_for_other, this));
}

void StripeDetour::stop() {
    is_stopped_ = true;
    probe_timer_.reset();
}

boost::asio::awaitable<outside::Reply> StripeDetour::call(outside::HttpCall request,
                                                          base::TimePoint deadline) {
    if (request.url.starts_with(node_.config.stripe.api_url + "/v"))
        return route(std::move(request), !is_cut_off_, deadline);
    return node_.outside->call(std::move(request), deadline);
}

/// Every call to Stripe can be repeated: it reads, expires a session, or has an idempotency key.
boost::asio::awaitable<outside::Reply> StripeDetour::route(outside::HttpCall request, bool tries_here_first,
                                                           base::TimePoint deadline) {
    const std::vector<net::Endpoint> others = other_frontends();
    outside::Reply reply{.problem = "this host cannot connect, and no other got an answer",
                         .cannot_connect = true};
    if (tries_here_first && !others.empty()) reply = co_await call_here(request, true, deadline);

    StripeCall wanted{request.verb == http::Verb::post,
                      request.url.substr(node_.config.stripe.api_url.size()), request.body, ""};
    for (const auto& [name, value] : request.headers)
        if (name == "Idempotency-Key") wanted.idempotency_key = value;
    const auto goes_on = [&] { return reply.cannot_connect && node_.scheduler.now() < deadline; };
    for (std::size_t first = failed_peers_, next = first; next < first + others.size() && goes_on(); ++next) {
        const net::Endpoint& other = others[next % others.size()];
        auto answer = co_await call_process(node_.transport, other, method::call_stripe, wanted, deadline);
        failed_peers_ = answer ? next : next + 1;
        if (!answer) continue;
        reply = {static_cast<int>(answer->status), std::move(answer->body)};
        if (log_limit_.pass(node_.scheduler.now()))
            base::log::warning("this host cannot connect to Stripe: calling it through another frontend",
                               {{"through", net::to_string(other)}});
        node_.metrics
            .gauge("bookstored_cannot_connect_timestamp_seconds",
                   "When this frontend last called Stripe through another one")
            .Set(base::unix_seconds(node_.scheduler.wall_now()));
    }
    if (goes_on()) reply = co_await call_here(std::move(request), false, deadline);

    if (!is_stripe_failure(reply)) failing_.Set(0);
    if (is_stripe_failure(reply)) schedule_probe();
    co_return reply;
}

boost::asio::awaitable<outside::Reply> StripeDetour::call_here(outside::HttpCall request, bool is_brief,
                                                               base::TimePoint deadline) {
    if (is_brief) request.connect_time = std::min(request.connect_time, node_.config.http.request_time / 3);
    outside::Reply reply = co_await node_.outside->call(std::move(request), deadline);
    is_cut_off_ = reply.cannot_connect;
    if (is_cut_off_) schedule_probe();
    co_return reply;
}

Call<StripeAnswer> StripeDetour::call_for_other(StripeCall wanted, base::TimePoint deadline) {
    if (!is_call_of_frontend(wanted)) co_return base::Errc::invalid_argument;
    if (is_cut_off_ || !StripeLink::is_configured(node_)) co_return base::Errc::unreachable;
    const stripe::Request request{wanted.is_post ? http::Verb::post : http::Verb::get, "",
                                  std::move(wanted.path), std::move(wanted.body),
                                  std::move(wanted.idempotency_key)};
    outside::HttpCall own = stripe::to_call(request, node_.config.stripe);
    outside::Reply reply = co_await call_here(std::move(own), true, deadline);
    if (reply.status == 0) co_return reply.cannot_connect ? base::Errc::unreachable : base::Errc::timed_out;
    StripeAnswer answer{static_cast<std::uint64_t>(reply.status), std::move(reply.body)};
    co_return answer;
}

std::vector<net::Endpoint> StripeDetour::other_frontends() const {
    std::vector<net::Endpoint> others;
    for (unsigned id = 0; const net::Endpoint& address : node_.directory->of(cluster::Role::frontend))
        if (id++ != node_.config.id && !cluster::is_retired(address)) others.push_back(address);
    return others;
}

void StripeDetour::schedule_probe() {
    if (probe_timer_ || is_stopped_) return;
    probe_timer_ = node_.scheduler.after(stripe_probe_pause, [this] {
        net::spawn(node_.executor, "Stripe probe", [this] { return probe(); });
    });
}

/// Ends a detour and an outage without a customer who has to try. One failed call alone is no outage.
boost::asio::awaitable<void> StripeDetour::probe() {
    probe_timer_.reset();
    const stripe::Filter nothing{.since = node_.scheduler.wall_now()};
    outside::HttpCall request =
        stripe::to_call(stripe::list(stripe::Session::path, nothing), node_.config.stripe);
    const base::TimePoint deadline = node_.scheduler.now() + stripe_probe_pause / 2;
    const outside::Reply reply = co_await route(std::move(request), true, deadline);
    if (is_stripe_failure(reply)) failing_.Set(1);
}

} // namespace bookstore::roles::payments
