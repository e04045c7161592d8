#include "sim/shop/stripe.hpp"

#include <algorithm>

#include <bookstore/platform/net/promise.hpp>

namespace bookstore::shopsim {
namespace {

using base::milliseconds;
using outside::Reply;

/// Until a caller notices that its connection is gone.
constexpr sim::DurationRange stripe_failure_time{milliseconds(1), milliseconds(1'500)};
constexpr sim::DurationRange stripe_lateness{milliseconds(100), milliseconds(3'000)};
constexpr sim::DurationRange refund_failure_time{milliseconds(200), milliseconds(3'000)};
constexpr sim::DurationRange event_retry_pause{milliseconds(200), milliseconds(1'500)};
constexpr int quick_event_retries = 10;
constexpr base::Duration mail_connect_time = base::seconds(10);

Reply stripe_error(int status) {
    return {status, R"({"error": {"type": "api_error", "message": "Something went wrong."}})"};
}

Reply no_reply() {
    return {0, "", "connection lost"};
}

} // namespace

SimStripe::SimStripe(sim::Schedule& schedule, base::Random& random, const Scenario& scenario,
                     const HostClock& clock, Hooks hooks)
    : mail_server(schedule, random),
      schedule_(schedule),
      random_(random),
      scenario_(scenario),
      clock_(clock),
      hooks_(std::move(hooks)),
      stand_in_({.secret_key = scenario.config.stripe.secret_key,
                 .webhook_secret = scenario.config.stripe.webhook_secret,
                 .url = scenario.config.stripe.api_url,
                 .requests_per_second = scenario.payments->requests_per_second}) {
    stand_in_.behaviour().thin_events = sim::one_in(random_, 5);
}

// ---- Requests ----

void SimStripe::request(const outside::HttpCall& call, const std::function<void(Reply)>& answer) {
    const auto send = [&](base::Duration delay, std::function<void(Reply)> respond) {
        act_after(delay, [this, call, respond = std::move(respond), epoch = epoch_] {
            if (epoch == epoch_) execute(call, respond);
        });
    };
    const auto ignore = [](const Reply&) {};
    if (!misbehaves()) return send(transit_time(), answer);
    const auto kind = random_.below(5);
    if (kind == 0) return send(sim::random_duration(random_, stripe_lateness), answer);
    if (kind == 1) { // repeated on the way
        send(transit_time(), answer);
        return send(sim::random_duration(random_, stripe_lateness), ignore);
    }
    // The caller learns nothing. The request is lost, executed at once, or executed much later.
    if (kind == 2) send(transit_time(), ignore);
    if (kind == 3) send(sim::random_duration(random_, stripe_lateness), ignore);
    const Reply reply = sim::one_in(random_, 3) ? stripe_error(502) : no_reply();
    schedule_.after(sim::random_duration(random_, stripe_failure_time), [answer, reply] { answer(reply); });
}

void SimStripe::execute(const outside::HttpCall& call, const std::function<void(Reply)>& answer) {
    const bool down = schedule_.now() < down_until_;
    const Reply reply = !down                     ? stand_in_.answer(call, now())
                        : sim::one_in(random_, 2) ? stripe_error(sim::pick(random_, {503, 403}))
                                                  : no_reply();
    if (hooks_.trace)
        trace(std::string(to_string(call.verb)) + " " + call.url + " " + call.body + ": " +
              std::to_string(reply.status) + " " + reply.body);
    const auto delay = misbehaves() ? sim::random_duration(random_, stripe_lateness) : transit_time();
    schedule_.after(delay, [answer, reply] { answer(reply); });
    if (!down && call.url.ends_with("/v1/refunds") && call.verb == http::Verb::post) hooks_.on_refund();
}

base::Duration SimStripe::transit_time() {
    return sim::random_duration(random_, {milliseconds(1), milliseconds(40)});
}

void SimStripe::act_after(base::Duration delay, std::function<void()> action) {
    ++pending_;
    schedule_.after(delay, [this, action = std::move(action)] {
        --pending_;
        action();
        note_changes();
    });
}

// ---- Customers, banks and the dashboard ----

void SimStripe::pay_after(base::Duration delay, std::string url, bool delayed) {
    act_after(delay, [this, url = std::move(url), delayed] {
        const std::vector<Session> all = sessions();
        const auto session = std::ranges::find(all, url, &Session::url);
        if (session == all.end()) throw sim::Failure("a customer was sent to an unknown page: " + url);
        if (!stand_in_.pay(session->id, now(), delayed)) return;
        trace(session->id + (delayed ? " awaits the bank" : " is paid"));
        if (delayed) settle_later(session->id);
    });
}

void SimStripe::settle_later(const std::string& session) {
    act_after(milliseconds(200 + random_.below(2'500)), [this, session] {
        const bool succeeds = !sim::one_in(random_, 3);
        if (!stand_in_.settle(session, succeeds, now())) throw sim::Failure(session + " awaits no bank");
        trace(session + (succeeds ? " is paid" : " has failed"));
        if (!succeeds) closed_after_.try_emplace(session, hooks_.last_entry());
    });
}

void SimStripe::fail_refund_later(const std::string& session, const std::string& refund) {
    act_after(sim::random_duration(random_, refund_failure_time), [this, session, refund] {
        if (stand_in_.fail_refund(session, refund, now())) trace(refund + " has failed");
    });
}

void SimStripe::fail_refunds(const std::string& payment_id) {
    for (const Session& session : sessions())
        for (const auto& refund : session.refunds)
            if (session.payment_id == payment_id) fail_refund_later(session.id, refund.id);
}

std::optional<SimStripe::Session> SimStripe::random_paid_session() {
    std::vector<Session> paid = sessions();
    std::erase_if(paid, [](const Session& session) { return !session.paid; });
    if (paid.empty()) return std::nullopt;
    return paid.at(sim::one_in(random_, 2) ? paid.size() - 1 : random_.below(paid.size()));
}

void SimStripe::refund_in_dashboard() {
    act_after({}, [this] {
        const auto session = random_paid_session();
        if (!session) return;
        const std::int64_t amount = session->amount / sim::pick<std::int64_t>(random_, {1, 2, 5});
        if (stand_in_.refund(session->id, amount, now()))
            trace("the dashboard refunds " + std::to_string(amount) + " of " + session->id);
    });
}

void SimStripe::dispute() {
    act_after({}, [this] {
        const auto session = random_paid_session();
        if (session && session->dispute.empty() &&
            stand_in_.dispute(session->id, sim::pick(random_, {"needs_response", "lost"}), now()))
            trace(session->id + " is disputed");
    });
}

// ---- Events ----

void SimStripe::note_changes() {
    std::vector<std::string> events = stand_in_.take_events(now());
    if (events.empty()) return;
    for (const Session& session : sessions()) {
        if (session.status == "expired" && !closed_after_.contains(session.id))
            closed_after_[session.id] = hooks_.last_entry();
        for (const auto& refund : session.refunds)
            if (refunds_.insert(refund.id).second && sim::one_in(random_, 10))
                fail_refund_later(session.id, refund.id);
    }
    for (std::string& event : events) {
        if (sim::one_in(random_, scenario_.payments->event_loss)) continue;
        deliver(event, misbehaves() ? sim::random_duration(random_, stripe_lateness) : transit_time());
        if (misbehaves()) deliver(event, sim::random_duration(random_, stripe_lateness));
        events_.push_back(std::move(event));
    }
}

/// Like Stripe, it tries again until the answer is 200, and waits longer after many failures.
void SimStripe::deliver(const std::string& event, base::Duration delay, int failures) {
    ++pending_;
    schedule_.after(delay, [this, event, failures] {
        http::Request request;
        request.verb = http::Verb::post;
        request.path = "/v1/stripe/events";
        request.headers = {{"Content-Type", "application/json"},
                           {"Stripe-Signature", stand_in_.signature(event, now())}};
        request.body = event;
        hooks_.post(std::move(request), [this, event, failures](int status) {
            --pending_;
            if (status == 200) return;
            const int back_off = failures < quick_event_retries ? 1 : 8;
            deliver(event, back_off * sim::random_duration(random_, event_retry_pause), failures + 1);
        });
    });
}

void SimStripe::repeat_events() {
    for (const std::string& event : events_)
        deliver(event, milliseconds(random_.below(300)));
}

std::optional<std::uint64_t> SimStripe::closed_after(const std::string& session) const {
    const auto found = closed_after_.find(session);
    return found == closed_after_.end() ? std::nullopt : std::optional(found->second);
}

void SimStripe::trace(const std::string& line) const {
    if (hooks_.trace) hooks_.trace("Stripe: " + line);
}

// ---- Processes ----

boost::asio::awaitable<Reply> SimOutside::exchange(Start start, base::Duration connect_time,
                                                   base::TimePoint deadline) {
    INVARIANT(stripe_ != nullptr);
    const auto self = self_; // the process may end first
    if (self->loop->now() >= deadline) co_return no_reply();
    net::Promise<Reply> answer;
    Reply silence = no_reply();
    if (const auto firewall = stripe_->cut_off.find(self->host); firewall != stripe_->cut_off.end()) {
        silence.cannot_connect = true;
        deadline =
            std::min(deadline, self->loop->now() + (firewall->second ? milliseconds(1) : connect_time));
    } else {
        start([weak = std::weak_ptr(self), answer](const Reply& reply) {
            // The end of a process gives the answer.
            if (const auto peer = weak.lock(); peer && !answer.given())
                peer->loop->deliver([answer, reply] { answer.set(reply); });
        });
    }
    const auto number = ++self->requests;
    self->pending_requests[number] = [answer] { answer.set(no_reply()); };
    const auto timer = self->loop->at(deadline, [answer, silence] { answer.set(silence); });
    Reply reply = co_await std::move(answer).wait();
    self->pending_requests.erase(number);
    co_return reply;
}

boost::asio::awaitable<Reply> SimOutside::call(outside::HttpCall request, base::TimePoint deadline) {
    const base::Duration connect_time = request.connect_time;
    return exchange(std::bind_front(&SimStripe::request, stripe_, std::move(request)), connect_time,
                    deadline);
}

boost::asio::awaitable<Reply> SimOutside::send(cluster::MailSettings /*server*/, outside::Mail mail,
                                               base::TimePoint deadline) {
    return exchange(std::bind_front(&SimMailServer::send, &stripe_->mail_server, std::move(mail)),
                    mail_connect_time, deadline);
}

} // namespace bookstore::shopsim
