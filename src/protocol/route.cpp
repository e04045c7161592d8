#include <bookstore/protocol/route.hpp>

#include <cctype>

#include <boost/algorithm/string/predicate.hpp>

namespace bookstore::roles {
namespace {

/// The route owns the first three arguments.
boost::asio::awaitable<http::Response>
answer_route(const RouteRules& rules, const Routes::RequireLevel& require_level,
             const std::function<Checked<Handling>(http::Request&)>& start, http::Request request) {
    if (auto refusal = refuse_body_type(request, rules.body)) co_return std::move(*refusal);
    if (rules.level != 0) {
        const auto reached = co_await require_level(rules.level, request.deadline);
        if (!reached) co_return http::not_done(reached.error());
    }
    CO_TRY(handling, start(request));
    co_return co_await std::move(handling);
}

} // namespace

std::optional<http::Response> refuse_body_type(const http::Request& request, BodyType type) {
    using enum http::Verb;
    const bool is_sent =
        (request.verb == post || request.verb == put || request.verb == patch) && !request.body.empty();
    if (type == BodyType::any || (type == BodyType::json_if_sent && !is_sent)) return std::nullopt;
    const auto given = request.header("Content-Type");
    if (!given) return std::nullopt;
    const auto same = [](char a, char b) { return std::tolower(static_cast<unsigned char>(a)) == b; };
    if (type == BodyType::merge_patch && boost::starts_with(*given, "application/merge-patch+json", same))
        return std::nullopt;
    const std::string_view name = given->substr(0, given->find(';'));
    if (boost::equals(name.substr(0, name.find_last_not_of(" \t") + 1), "application/json", same))
        return std::nullopt;
    return http::problem(415, "The body must be application/json, not " + std::string(*given) + ".")
        .with("Accept", "application/json");
}

http::Handler Routes::handler_that_waits(const RouteRules& rules, Start start) const {
    INVARIANT(rules.level == 0 || require_level_);
    http::Handler run = [rules, require = require_level_, start = std::move(start)](http::Request request) {
        return answer_route(rules, require, start, std::move(request));
    };
    if (rules.time == base::Duration::zero()) {
        if (!extra_time_) return run;
        return
            [run = std::move(run), extra = extra_time_](http::Request& request, http::Responder responder) {
                const base::Duration more = extra();
                request.deadline += more;
                responder.prolong(more);
                run(request, std::move(responder));
            };
    }
    return [run = std::move(run), &clock = scheduler_, time = rules.time](http::Request& request,
                                                                          http::Responder responder) {
        const base::TimePoint deadline = clock.now() + time;
        if (responder.park(deadline + base::seconds(1), [] {})) request.deadline = deadline;
        run(request, std::move(responder));
    };
}

http::Handler Routes::handler_that_returns(const RouteRules& rules,
                                           std::function<http::Response(http::Request&)> answer) {
    INVARIANT(rules.level == 0);
    return [type = rules.body, answer = std::move(answer)](http::Request request) {
        auto refusal = refuse_body_type(request, type);
        return refusal ? std::move(*refusal) : answer(request);
    };
}

} // namespace bookstore::roles
