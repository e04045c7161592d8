#include "bookstorectl/replicas.hpp"

#include <boost/json/parse.hpp>

#include <bookstore/protocol/heartbeat.hpp>

#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
using offline::BackupPart;
namespace json = boost::json;

std::optional<BackupPart> read_part(const json::value& answer) {
    if (!answer.at("complete").as_bool()) return std::nullopt;
    const auto number = [&](std::string_view member) { return answer.at(member).to_number<std::uint64_t>(); };
    BackupPart part;
    part.generation = number("generation");
    part.version = number("version");
    part.term = number("term");
    part.rows = number("rows");
    part.bytes = number("bytes");
    const auto digest = base::parse_unsigned(answer.at("digest").as_string(), 16);
    if (!digest) throw CommandFailed("invalid digest in the answer");
    part.digest = *digest;
    return part;
}

std::vector<ReplicaAddress> processes_in(const json::value& status) {
    std::vector<ReplicaAddress> found;
    for (const json::value& replica : status.at("replicas").as_array()) {
        const std::string role(replica.at("role").as_string()), address(replica.at("address").as_string());
        const auto endpoint = net::parse_endpoint(address);
        if (!endpoint) throw CommandFailed("the frontend names an invalid address: " + printable(address));
        found.push_back({role, replica.at("id").to_number<unsigned>(), *endpoint});
    }
    return found;
}

} // namespace

awaitable<std::vector<ReplicaAddress>> find_processes(Context& context) {
    if (context.options.config.empty()) {
        const http::Response status = co_await fetch(context.shop, "/v1/status");
        co_return with_json(status, processes_in);
    }
    std::vector<ReplicaAddress> found;
    for (const auto role : {cluster::Role::catalog, cluster::Role::order, cluster::Role::frontend})
        for (const unsigned id : context.options.shop.ids(role))
            found.push_back({std::string(to_string(role)), id, context.options.shop.of(role)[id]});
    co_return found;
}

awaitable<std::vector<ReplicaAddress>> find_replicas(Context& context) {
    if (context.options.config.empty() && context.options.has("secret-file"))
        throw UsageError("--secret-file: the credential is sent only to replicas that --config names");
    auto found = co_await find_processes(context);
    std::erase_if(found, [](const ReplicaAddress& one) { return !one.catalog() && one.role != "order"; });
    co_return found;
}

awaitable<base::result<http::Response>> send_to(Context& context, const net::Endpoint& to, std::string secret,
                                                http::Verb verb, std::string target) {
    auto request = request_to(verb, std::move(target));
    if (!secret.empty()) request.headers.emplace_back("Authorization", "Bearer " + secret);
    co_return co_await context.send(to, std::move(request), context.options.timeout);
}

awaitable<std::string> ask_process(Context& context, findings::Process& process, base::Duration time) {
    auto answer = co_await context.get(process.endpoint, "/readyz", time);
    if (answer && answer->status != 200) process.unready = problem_text(*answer);
    const base::WallTime asked = context.scheduler.wall_now(); // the connection is open now
    if (answer) answer = co_await context.get(process.endpoint, "/metrics", time);
    if (!answer || answer->status != 200) {
        process.failure = answer ? problem_text(*answer) : answer.error().message();
        co_return "";
    }
    process.take_metrics(answer->body, asked, context.scheduler.wall_now());
    if (process.name.starts_with("frontend")) {
        const auto status = co_await context.get(process.endpoint, "/v1/status", time);
        boost::system::error_code ignored; // it stays null
        if (status && status->status == 200) process.status = json::parse(status->body, ignored);
    }
    co_return std::move(answer->body);
}

awaitable<findings::Facts> ask_processes(Context& context, std::vector<ReplicaAddress> processes,
                                         base::Duration time) {
    findings::Facts facts;
    for (const ReplicaAddress& process : processes)
        facts.processes.push_back({process.instance(), process.endpoint});
    TaskGroup questions(context.loop.get_executor());
    for (findings::Process& process : facts.processes)
        questions.start([&]() -> awaitable<void> { co_await ask_process(context, process, time); });
    co_await questions.wait();
    co_return facts;
}

awaitable<std::optional<int>> ReplicaSnapshot::rank() {
    const auto answer =
        co_await send_to(*context_, replica_.endpoint, secret_, http::Verb::get, "/heartbeat");
    if (!answer || answer->status != 200) co_return std::nullopt;
    const auto heartbeat = roles::parse_heartbeat(answer->body);
    if (!heartbeat || !heartbeat->ready) co_return std::nullopt;
    co_return heartbeat->leader ? 1 : 0;
}

awaitable<void> ReplicaSnapshot::begin() {
    const http::Response created = co_await request(http::Verb::post, "/v1/backup");
    target_ = with_json(created, [](const json::value& answer) {
        return "/v1/backup/" + std::string(answer.at("backup").as_string());
    });
}

awaitable<std::optional<BackupPart>> ReplicaSnapshot::poll() {
    const http::Response answer = co_await request(http::Verb::get, target_);
    co_return with_json(answer, read_part);
}

awaitable<BackupPart> ReplicaSnapshot::wait_until_complete() {
    for (;;) {
        const auto part = co_await poll();
        if (part) co_return *part;
        co_await pause_between_polls(*context_);
    }
}

awaitable<std::string> ReplicaSnapshot::read(std::uint64_t offset) {
    http::Response piece =
        co_await request(http::Verb::get, target_ + "/bytes?offset=" + std::to_string(offset));
    co_return std::move(piece.body);
}

awaitable<void> ReplicaSnapshot::drop() {
    co_await send_to(*context_, replica_.endpoint, secret_, http::Verb::delete_, target_);
}

/// All of these requests can be repeated.
awaitable<http::Response> ReplicaSnapshot::request(http::Verb verb, std::string target) {
    constexpr int attempts = 3;
    base::result<http::Response> answer = base::Errc::unreachable;
    for (int i = 0; i < attempts && !answer; ++i)
        answer = co_await send_to(*context_, replica_.endpoint, secret_, verb, target);
    if (!answer) throw ReplicaUnavailable(replica_.name() + ": " + answer.error().message());
    if (answer->status == 503 || answer->status == 409)
        throw ReplicaUnavailable(replica_.name() + ": " + problem_text(*answer));
    if (answer->status >= 300) throw CommandFailed(replica_.name() + ": " + problem_text(*answer));
    co_return std::move(*answer);
}

awaitable<void> pause_between_polls(Context& context, base::Duration time) {
    const bool interrupted = co_await context.interruption.sleep(time);
    if (interrupted) throw CommandFailed("interrupted");
}

http::ClientRequest with_token(const Context& context, http::ClientRequest request) {
    const std::string& token = context.options.admin_secret;
    if (!token.empty()) request.headers.emplace_back("Authorization", "Bearer " + token);
    return request;
}

awaitable<std::uint64_t> ask_shop_id(Context& context, std::string except) {
    auto replicas = co_await find_processes(context);
    std::erase_if(replicas,
                  [&](const ReplicaAddress& one) { return one.role == "frontend" || one.role == except; });
    findings::Facts facts = co_await ask_processes(context, std::move(replicas), context.options.timeout);
    std::erase_if(facts.processes, [](const findings::Process& one) { return !one.unready.empty(); });
    co_return findings::usual_shop_id(facts.processes);
}

} // namespace bookstore::ctl
