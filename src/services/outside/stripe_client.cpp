#include <bookstore/services/outside/stripe_client.hpp>

#include <algorithm>

#include <bookstore/platform/net/loop.hpp>

namespace bookstore::outside::stripe {

using base::Errc;

Client::Call<std::string> Client::send(Request request, base::TimePoint deadline) {
    for (int repeats = 0;; ++repeats) {
        auto answer = co_await attempt(request, deadline);
        const bool is_throttled = !answer && answer.error() == Errc::overloaded;
        if (!is_throttled || request.verb != http::Verb::get || repeats == read_repeats_max) co_return answer;
    }
}

Client::Call<std::string> Client::attempt(Request request, base::TimePoint deadline) {
    constexpr base::Duration burst = base::milliseconds(200); // unused turns of this time are made up for
    const bool is_new_session = request.verb == http::Verb::post && request.endpoint == Session::path;
    const base::TimePoint now = scheduler_.now();
    const std::string endpoint = std::string(to_string(request.verb)) + " " + request.endpoint;
    base::TimePoint& next = turns_.try_emplace(endpoint, now - burst).first->second;
    const base::TimePoint turn = std::max(next, now - burst);
    if (turn > now + std::min(wait_max, (deadline - now) / 2)) co_return Errc::overloaded;
    next = turn + (is_new_session ? pace_.new_sessions : pace_.others);
    if (turn > now) co_await net::sleep_until(scheduler_, turn);

    HttpCall call = to_call(request, settings_);
    Reply reply = co_await network_.call(std::move(call), deadline);
    if (is_new_session) account_problem_.clear();
    if (reply.status == 200) {
        problem_.clear();
        co_return std::move(reply.body);
    }
    const Errc error = fail(reply);
    const bool is_refused = error == Errc::invalid_argument || reply.status == 401 || reply.status == 403;
    if (is_new_session && is_refused && !parse_error(reply.body).value_or(Error{}).is_about_checkout())
        account_problem_ = problem_;
    if (error == Errc::overloaded) next = std::max(next, scheduler_.now() + wait_max / 2);
    // Stripe refuses to expire a session that was paid a moment ago, which is no fault.
    if (error == Errc::invalid_argument && request.endpoint.ends_with("/expire")) co_return error;
    if (const auto others = log_limit_.pass(scheduler_.now()))
        base::log::warning("a call to Stripe failed",
                           {{"call", endpoint}, {"reason", problem_}, {"others", *others}});
    co_return error;
}

Errc Client::fail(Errc error, std::string problem) {
    problem_ = std::move(problem);
    return error;
}

Errc Client::fail(const Reply& reply) {
    if (reply.status == 0) return fail(Errc::timed_out, "Stripe does not answer: " + reply.problem);
    const Error error = parse_error(reply.body).value_or(Error{});
    std::string problem = "Stripe answers " + std::to_string(reply.status);
    for (const std::string& word : {error.type, error.code, error.param})
        if (!word.empty()) problem.append(" ").append(word, 0, 100);
    if (reply.status == 401) return fail(Errc::unreachable, problem + "; check [stripe] secret-key-file");
    if (reply.status == 403) return fail(Errc::unreachable, problem + "; check the rights of the key");
    if (reply.status == 429 || error.code == "rate_limit") return fail(Errc::overloaded, problem);
    if (reply.status >= 500 || (reply.status == 400 && error.type == "idempotency_error"))
        return fail(Errc::outcome_unknown, problem);
    // Without a type the answer is not Stripe's, but that of a proxy.
    const bool refused = reply.status == 400 || reply.status == 402 || reply.status == 404;
    return fail(refused && !error.type.empty() ? Errc::invalid_argument : Errc::unreachable, problem);
}

Client::Call<Session> Client::session(Request request, base::TimePoint deadline) {
    CO_TRY(body, co_await send(std::move(request), deadline));
    auto parsed = parse_session(body);
    if (!parsed) co_return fail(Errc::unreachable, "Stripe's answer is not a session");
    co_return std::move(*parsed);
}

template <typename Object>
Client::Call<Page<Object>> Client::page(Filter filter, base::TimePoint deadline) {
    Request request = list(Object::path, filter);
    CO_TRY(body, co_await send(std::move(request), deadline));
    auto parsed = parse_page<Object>(body);
    if (!parsed) co_return fail(Errc::unreachable, "Stripe's answer is not a list");
    co_return std::move(*parsed);
}

template <typename Object>
Client::Call<std::vector<Object>> Client::all(Filter filter, base::TimePoint deadline) {
    std::vector<Object> objects;
    for (;;) {
        const base::TimePoint until = std::min(deadline, scheduler_.now() + call_time);
        CO_TRY(next, co_await page<Object>(filter, until));
        objects.insert(objects.end(), next.objects.begin(), next.objects.end());
        if (!next.more) co_return objects;
        filter.after = objects.back().id;
    }
}

template Client::Call<Page<Session>> Client::page(Filter, base::TimePoint);
template Client::Call<Page<Refund>> Client::page(Filter, base::TimePoint);
template Client::Call<Page<Dispute>> Client::page(Filter, base::TimePoint);
template Client::Call<std::vector<Session>> Client::all(Filter, base::TimePoint);
template Client::Call<std::vector<Refund>> Client::all(Filter, base::TimePoint);
template Client::Call<std::vector<Dispute>> Client::all(Filter, base::TimePoint);

} // namespace bookstore::outside::stripe
