#include "roles/link/payments/stripe_detour.hpp"

#include <deque>

#include <prometheus/gauge.h>

#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/platform/net/promise.hpp>

#include "roles/link/payments/stripe_link.hpp"

namespace bookstore::roles::payments {
namespace {

/// Between two probes, while this host or Stripe has a fault.
constexpr base::Duration stripe_probe_pause = base::seconds(20);

bool is_stripe_failure(const outside::Reply& reply) {
    return reply.status == 0 || reply.status >= 500;
}

/// Frontends read sessions, refunds, disputes and charges, and change only sessions. No caller gets more.
bool is_call_of_frontend(const StripeCall& wanted) {
    const std::string_view path = std::string_view(wanted.path).substr(0, wanted.path.find('?'));
    if (path.find_first_of(".%\\") != std::string_view::npos) return false;
    return path.starts_with(stripe::Session::path) ||
           (!wanted.is_post && (path.starts_with(stripe::Refund::path) ||
                                path.starts_with(stripe::Dispute::path) || path.starts_with("/v1/charges/")));
}

} // namespace

/// One call, which several hosts may make at once. Its running attempts own it.
struct StripeDetour::Race {
    outside::HttpCall request;
    base::TimePoint deadline;
    std::deque<std::optional<net::Endpoint>> untried; ///< nothing: this host
    std::size_t running = 0;
    outside::Reply best{.problem = "this host cannot connect, and no other got an answer",
                        .cannot_connect = true};
    net::Promise<outside::Reply> result;
    std::unique_ptr<base::Timer> next_timer;
};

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
    auto race = std::make_shared<Race>();
    race->request = std::move(request);
    race->deadline = deadline;
    for (const net::Endpoint& other : other_frontends())
        race->untried.emplace(other == last_helper_ ? race->untried.begin() : race->untried.end(), other);
    race->untried.emplace(tries_here_first ? race->untried.begin() : race->untried.end());
    net::Promise<outside::Reply> result = race->result;
    begin_attempt(race);
    race.reset(); // a waiter must not hold its own promise
    outside::Reply reply = co_await std::move(result).wait();

    if (!is_stripe_failure(reply)) failing_.Set(0);
    if (is_stripe_failure(reply)) schedule_probe();
    co_return reply;
}

/// A slow attempt is not given up, because it may still be the first to succeed. The next one joins it.
void StripeDetour::begin_attempt(const std::shared_ptr<Race>& race) {
    const std::optional<net::Endpoint> host = race->untried.front();
    race->untried.pop_front();
    ++race->running;
    if (!race->untried.empty())
        race->next_timer =
            node_.scheduler.after(node_.config.http.request_time / 3, [this, weak = std::weak_ptr(race)] {
                if (const auto slow = weak.lock()) go_on(slow);
            });
    net::spawn(node_.executor, "Stripe call", [this, race, host] { return attempt(race, host); });
}

void StripeDetour::go_on(const std::shared_ptr<Race>& race) {
    if (race->best.cannot_connect && !race->untried.empty() && node_.scheduler.now() < race->deadline)
        begin_attempt(race);
    else if (race->running == 0)
        race->result.set(race->best);
}

boost::asio::awaitable<void> StripeDetour::attempt(std::shared_ptr<Race> race,
                                                   std::optional<net::Endpoint> host) {
    std::optional<outside::Reply> reply;
    if (host)
        reply = co_await call_through(*host, race->request, race->deadline);
    else
        reply = co_await call_here(race->request, race->deadline);
    --race->running;
    if (race->result.given()) co_return;
    if (reply && (race->best.cannot_connect || reply->status != 0)) race->best = std::move(*reply);
    // Stripe may answer 409 or 429 only because another attempt is running.
    if (const int status = race->best.status; status != 0 && status != 409 && status != 429)
        race->result.set(race->best);
    else
        go_on(race);
}

boost::asio::awaitable<std::optional<outside::Reply>>
StripeDetour::call_through(net::Endpoint other, outside::HttpCall request, base::TimePoint deadline) {
    StripeCall wanted{request.verb == http::Verb::post,
                      request.url.substr(node_.config.stripe.api_url.size()), request.body, ""};
    for (const auto& [name, value] : request.headers)
        if (name == "Idempotency-Key") wanted.idempotency_key = value;
    auto answer = co_await call_process(node_.transport, other, method::call_stripe, wanted, deadline);
    if (!answer) co_return std::nullopt;
    last_helper_ = other;
    if (is_cut_off_) { // otherwise Stripe may only have been slow
        if (log_limit_.pass(node_.scheduler.now()))
            base::log::warning("this host cannot connect to Stripe: calling it through another frontend",
                               {{"through", net::to_string(other)}});
        node_.metrics
            .gauge("bookstored_cannot_connect_timestamp_seconds",
                   "When this frontend last called Stripe through another one")
            .Set(base::unix_seconds(node_.scheduler.wall_now()));
    }
    outside::Reply reply{static_cast<int>(answer->status), std::move(answer->body)};
    co_return reply;
}

boost::asio::awaitable<outside::Reply> StripeDetour::call_here(outside::HttpCall request,
                                                               base::TimePoint deadline) {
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
    outside::Reply reply = co_await call_here(std::move(own), deadline);
    if (reply.status == 0) co_return reply.cannot_connect ? base::Errc::unreachable : base::Errc::timed_out;
    StripeAnswer answer{static_cast<std::uint64_t>(reply.status), std::move(reply.body)};
    co_return answer;
}

std::vector<net::Endpoint> StripeDetour::other_frontends() const {
    std::vector<net::Endpoint> others;
    if (MUTANT("keeps-stripe-calls")) return others;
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
