#include "roles/frontend/journal_handler.hpp"

#include <algorithm>
#include <string>
#include <variant>

#include <bookstore/http/problem.hpp>
#include <bookstore/net/loop.hpp>
#include <bookstore/roles/http_api.hpp>
#include <bookstore/roles/json.hpp>

namespace bookstore::roles::frontend {

using boost::asio::awaitable;

namespace {

constexpr std::uint64_t journal_limit_default = 100;
constexpr std::uint64_t journal_wait_seconds_max = 60;

/// A replica asks the catalog's leader and reads up to a thousand entries from its disk.
constexpr cluster::RetryPolicy journal_retries{.attempt_min = base::milliseconds(200),
                                               .attempt_max = base::seconds(2),
                                               .pause_max = base::milliseconds(100)};

std::variant<ReadJournal, http::Response> parse_journal(const http::Request& request) {
    auto parsed = parse_page(request, "the number of an entry", ReadJournal::limit_max);
    if (auto* refusal = std::get_if<http::Response>(&parsed)) return std::move(*refusal);
    const auto& page = std::get<PageRequest>(parsed);
    ReadJournal wanted;
    wanted.after = shop::EntryNumber{page.after};
    wanted.limit = page.limit.value_or(journal_limit_default);
    for (const std::string name : {"item", "order"})
        if (const auto text = request.parameter(name); text && !json::parse_positive(*text))
            return http::problem(400, "The parameter \"" + name + "\" must be a positive integer.");
    const auto value_of = [&](std::string_view name) {
        return json::parse_positive(request.parameter(name).value_or("")).value_or(0);
    };
    wanted.item = shop::ItemId{value_of("item")};
    wanted.order = shop::OrderNumber{value_of("order")};
    const std::uint64_t wait = value_of("wait");
    if (wait > journal_wait_seconds_max || (wait == 0 && request.parameter("wait").value_or("0") != "0"))
        return http::problem(400, "The parameter \"wait\" must be 0 to 60 seconds.");
    return wanted;
}

http::Response journal_response(const ReadJournal& wanted, const base::result<ReadJournalAnswer>& answer) {
    if (!answer) return http::problem_from(answer.error());
    if (wanted.after > answer->last) {
        const std::string last = std::to_string(number(answer->last));
        return http::problem(410,
                             "The journal ends at entry " + last +
                                 ". \"after\" is from another shop, or from before a restore; start again "
                                 "with after=0.",
                             "beyond-journal", R"("last":)" + last);
    }
    std::string body = R"({"entries":[)";
    for (const ShownEntry& entry : answer->entries)
        body.append(body.back() == '[' ? "" : ",").append(entry.json);
    return http::json_response(body + R"(],"next":)" + std::to_string(number(answer->next)) + "}");
}

} // namespace

awaitable<http::Response> JournalHandler::answer(http::Request request) {
    const auto parsed = parse_journal(request);
    if (const auto* refusal = std::get_if<http::Response>(&parsed)) co_return *refusal;
    if (co_await lacks_feature_level(request.deadline)) co_return feature_level_response(shop::journal_level);
    const auto& wanted = std::get<ReadJournal>(parsed);
    co_return journal_response(wanted, co_await ask(wanted, request.deadline));
}

/// A new shop raises its level at once, but only the next heartbeat tells of it. False when the level is not
/// known.
awaitable<bool> JournalHandler::lacks_feature_level(base::TimePoint deadline) {
    base::Scheduler& scheduler = context_.scheduler;
    const auto until =
        scheduler.now() + std::min(2 * context_.config.health.interval, (deadline - scheduler.now()) / 2);
    while (selector_.shop_feature_level() < shop::journal_level) {
        if (scheduler.now() >= until) co_return selector_.shop_feature_level() != 0;
        co_await net::sleep_until(scheduler, scheduler.now() + base::milliseconds(50));
    }
    co_return false;
}

awaitable<base::result<ReadJournalAnswer>> JournalHandler::ask(ReadJournal wanted, base::TimePoint deadline) {
    ReplicaAttempts attempts(context_, selector_, budget_, cluster::Role::order, deadline, journal_retries);
    for (auto attempt = co_await attempts.next(); attempt; attempt = co_await attempts.next()) {
        auto answer = decode_answer<ReadJournalAnswer>(co_await context_.transport.call(
            *attempt->endpoint, method::read_journal, encode(wanted), attempt->deadline));
        if (answer) {
            attempts.answered(*attempt);
            co_return answer;
        }
        if (!attempts.failed(*attempt, answer.error())) break;
    }
    co_return attempts.failure();
}

} // namespace bookstore::roles::frontend
