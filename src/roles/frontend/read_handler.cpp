#include "roles/frontend/read_handler.hpp"

#include <optional>

#include <prometheus/counter.h>

#include <bookstore/platform/base/log.hpp>
#include <bookstore/platform/base/mutant.hpp>
#include <bookstore/platform/http/message.hpp>
#include <bookstore/platform/http/problem.hpp>
#include <bookstore/platform/http/router.hpp>
#include <bookstore/platform/http/server.hpp>
#include <bookstore/platform/net/loop.hpp>
#include <bookstore/platform/record/json_reader.hpp>

#include "roles/frontend/routes.hpp"
#include "roles/group/debug_log.hpp"

namespace bookstore::roles::frontend {
namespace {

using base::Errc;
using boost::asio::awaitable;

constexpr const char* cache_source = "cache"; ///< value of Bookstore-Source

/// The response without its body.
http::Response response_head(const QueryAnswer& answer, std::string source) {
    http::Response response;
    response.status = answer.status;
    if (answer.status != 200) response.content_type = "application/problem+json";
    response.headers.reserve(3);
    response.headers.emplace_back("Bookstore-Version", std::to_string(answer.version));
    response.headers.emplace_back("Bookstore-Source", std::move(source));
    if (answer.change_number != 0) response.headers.emplace_back("ETag", entity_tag(answer.change_number));
    return response;
}

/// 304 instead of a book that the client has already, 412 instead of a version that it does not want.
http::Response unless_known(http::Response response, const http::Request& request) {
    const auto tag = response.header("ETag");
    if (tag && fails_if_match(request, *tag))
        return http::problem(412, "The ETag is " + std::string(*tag) + ", which If-Match does not list.",
                             "version-mismatch");
    if (!tag || !http::is_not_modified(request, *tag)) return response;
    response.status = 304;
    response.body.clear();
    return response;
}

http::Response failure_response(boost::system::error_code failure, const Query& query) {
    if (failure == Errc::too_large)
        return http::problem_from(
            failure, "These are too many books for one answer. Page by page: /v1/books?topic=T.");
    if (failure == Errc::invalid_argument) return http::problem_from(failure);
    if (failure == Errc::not_ready && (query.words || !query.author.empty() || query.sort != Query::Sort::id))
        return http::problem_from(failure, "No catalog replica could answer in time. After a start, searches "
                                           "and sorted lists wait for their index.");
    return http::problem_from(failure, "No catalog replica could answer in time.");
}

} // namespace

ReadHandler::ReadHandler(const NodeContext& context, LeasedCache& cache, LeaseRenewer& lease,
                         ReplicaSelector& selector, FrontendMetrics& metrics)
    : context_(context), cache_(cache), lease_(lease), selector_(selector), metrics_(metrics) {}

Handling ReadHandler::answer(const http::Request& request, Query query) {
    if ((query.unlisted || query.waiting || !query.supplier.empty()) && !is_staff(context_.config, request))
        co_return staff_only(http::bearer(request.headers).has_value());
    CO_TRY(found, co_await find(query, request.deadline, request.target));
    auto response =
        response_head(found, found.replica ? "replica " + std::to_string(*found.replica) : cache_source);
    response.body = std::move(found.body);
    co_return unless_known(with_times(std::move(response), request, found.times), request);
}

bool ReadHandler::shows_copies(const shop::Line& line) const {
    const auto* cached = cache_.peek(Query::of(Query::Shape::book, number(line.item)).cache_key());
    if (cached == nullptr || cached->status != 200) return false;
    const auto book = record::own_json<shop::Book>(cached->body);
    return book.is_public() && book.stock >= line.quantity;
}

Checking<ReadHandler::Found> ReadHandler::find(const Query& query, base::TimePoint deadline,
                                               std::string_view target) {
    const auto found_in = [](const CachedResponse& answer, const Fetched* fetched) {
        Found found{{static_cast<std::uint16_t>(answer.status), answer.body, answer.version, {}}};
        found.change_number = answer.change_number;
        if (fetched != nullptr)
            std::tie(found.replica, found.times) = std::tie(fetched->replica, fetched->times);
        return found;
    };
    const std::string key = query.cache_key();
    while (true) {
        // Check the lease after each wait: the process may have been paused.
        if (!cache_.live(context_.scheduler.now()) && !MUTANT("hits-without-lease")) {
            const bool is_awaited = selector_.awaits(cluster::Role::catalog) && lease_.running() &&
                                    context_.scheduler.now() < deadline;
            if (!is_awaited && !selector_.any_alive(cluster::Role::catalog))
                co_return http::problem_from(Errc::not_ready, "No catalog replica is up.");
            const bool is_live = co_await lease_.wait_until_live(deadline);
            if (is_live || is_awaited) continue;
            co_return http::problem_from(Errc::not_ready,
                                         "This frontend has no lease from the catalog's leader, "
                                         "so it cannot know what is current.");
        }
        if (const auto level = query.feature_level();
            level > base::feature_floor && level > selector_.levels.of(cluster::Role::catalog))
            co_return selector_.levels.refusal(level);
        if (const auto* cached = cache_.find(key)) {
            log_cache_hit(cached->tags);
            Found found = found_in(*cached, nullptr);
            if (!target.empty() && found.body.size() < http::large_body_bytes)
                cache_.name_target(key, target);
            co_return found;
        }

        net::Promise<FetchResult> waiter;
        const auto fetch_deadline = join_or_start(key, query, deadline, waiter);
        const auto fetched = co_await std::move(waiter).wait();
        if (fetched) log_cache_miss(query, (*fetched)->replica);
        if (fetched) co_return found_in((*fetched)->answer, fetched->get());
        // The fetch had the earlier deadline of another read.
        if (fetch_deadline < deadline && context_.scheduler.now() < deadline) continue;
        co_return failure_response(fetched.error(), query);
    }
}

/// A read joins a pending fetch only if that was sent with the fence that the read needs. A fetch from before
/// a write was announced may return the state before the write: correct for the reads that wait for it
/// already, because they started before the write, and wrong for a new one.
base::TimePoint ReadHandler::join_or_start(const std::string& key, const Query& query,
                                           base::TimePoint deadline, net::Promise<FetchResult> waiter) {
    auto& fetch = fetches_[key];
    if (fetch && fetch->deadline <= deadline && cache_.covers(fetch->ticket, query)) {
        metrics_.shared_misses.Increment();
        fetch->waiters.push_back(std::move(waiter));
        return fetch->deadline;
    }
    fetch = std::make_shared<InFlightFetch>(
        InFlightFetch{key, query, cache_.ticket(query), deadline, {std::move(waiter)}});
    net::spawn(context_.executor, "query", [this, started = fetch] { return run(started); });
    return deadline;
}

awaitable<void> ReadHandler::run(std::shared_ptr<InFlightFetch> fetch) {
    FetchResult result = Errc::outcome_unknown;
    try {
        result = co_await ask_replicas(fetch);
    } catch (const std::exception& failure) { // the waiters need an answer all the same
        base::log::error("query failed; the reads that wait for it get an error",
                         {{"reason", failure.what()}});
    }
    const auto found = fetches_.find(fetch->key);
    if (found != fetches_.end() && found->second == fetch) fetches_.erase(found);
    metrics_.cache(cache_.stats());
    for (const auto& waiter : fetch->waiters)
        waiter.set(result);
}

awaitable<ReadHandler::FetchResult> ReadHandler::ask_replicas(std::shared_ptr<InFlightFetch> fetch) {
    ReplicaAttempts attempts(context_, selector_, budget_, cluster::Role::catalog, fetch->deadline,
                             read_retries);
    for (auto attempt = co_await attempts.next(); attempt; attempt = co_await attempts.next()) {
        // A fence that a lost leader announced may never be reached. Under a new registration the query gets
        // a new fence; a newer answer is correct for all waiters.
        if (cache_.live(context_.scheduler.now())) fetch->ticket = cache_.ticket(fetch->query);
        fetch->query.minimum_version = MUTANT("misses-without-fence") ? 0 : fetch->ticket.fence;
        auto bytes = co_await context_.transport.call(*attempt->endpoint, method::query,
                                                      method::query.encode(fetch->query), attempt->deadline);
        auto result = finish(*fetch, attempt->replica, method::query.decode(std::move(bytes)));
        if (result) {
            attempts.answered(*attempt);
            co_return result;
        }
        if (!attempts.failed(*attempt, result.error())) break;
        metrics_.read_retries.Increment();
    }
    selector_.note_refusal(attempts.failure());
    co_return attempts.failure();
}

ReadHandler::FetchResult ReadHandler::finish(const InFlightFetch& fetch, unsigned replica,
                                             base::result<QueryAnswer> answer) {
    if (!answer) return answer.error();
    if (answer->version < fetch.ticket.fence && !MUTANT("misses-without-fence")) {
        base::log::error("ignoring an answer from a replica: it is older than the last announced write",
                         {{"replica", process_name(cluster::Role::catalog, replica)},
                          {"version", answer->version},
                          {"fence", fetch.ticket.fence}});
        return Errc::protocol_error;
    }
    http::Response response = response_head(*answer, cache_source);
    response.body = std::move(answer->body);
    std::string head = http::prepare_head(response);
    auto fetched = std::make_shared<Fetched>();
    fetched->answer = {answer->status, std::move(response.body), answer->version, std::move(answer->tags)};
    fetched->answer.change_number = answer->change_number;
    fetched->answer.head = std::move(head);
    fetched->replica = replica;
    fetched->times = answer->times;
    if (fetch.query.is_cacheable())
        cache_.fill(fetch.key, fetch.ticket, fetched->answer, context_.scheduler.now());
    return std::shared_ptr<const Fetched>(std::move(fetched));
}

} // namespace bookstore::roles::frontend
