#pragma once

/// \file
/// The way of every change from HTTP to the catalog's log and back: body, Idempotency-Key, If-Match, feature
/// level, proposal and response. Purchases have their own, in batches.

#include <functional>

#include <bookstore/cluster/retry.hpp>
#include <bookstore/http/problem.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/record/json_reader.hpp>
#include <bookstore/replication/replica.hpp>
#include <bookstore/roles/group/node.hpp>

namespace bookstore::roles {

/// A process's connection to the catalog group. Thread: the loop.
struct ChangePath {
    const NodeContext& context;
    std::function<boost::asio::awaitable<base::result<replication::CommandResult>>(
        std::string command, base::TimePoint deadline, cluster::Repeat repeat)>
        propose;
    std::function<std::uint64_t()> feature_level; ///< that the shop uses; 0: unknown
    std::function<std::string()> full_disks;      ///< why writes are refused; empty: they are not
    /// Calls method::preview_import.
    std::function<boost::asio::awaitable<base::result<std::string>>(std::string command,
                                                                    base::TimePoint deadline)>
        preview = {};
    /// Answers a read of the catalogue, for the description of a changed book.
    std::function<boost::asio::awaitable<http::Response>(ReadRequest query, http::Request request)> read = {};
};

/// Gives `command` the terms of the request, and proposes it. Without a key, a change is repeated only when
/// it certainly had no effect.
boost::asio::awaitable<http::Response> propose_change(ChangePath path, http::Request request,
                                                      record::Parsed<shop::CatalogCommand> command);

/// The command of a request: the body has the fields of the command, or of its `book` or `patch`, and the
/// path its `item`.
template <typename Command>
record::Parsed<shop::CatalogCommand> parse_change(const http::Request& request) {
    Command command;
    const auto read = [&]<typename Body>(Body& into) {
        auto body = record::parse_json<Body>(request.body);
        if (body.value) into = std::move(*body.value);
        return body.problem;
    };
    std::string problem;
    if constexpr (requires { command.book; })
        problem = read(command.book);
    else if constexpr (requires { command.patch; })
        problem = read(command.patch);
    else
        problem = read(command);
    if (problem.empty()) problem = record::check(command).value_or("");
    if constexpr (requires { command.item; }) {
        command.item = shop::ItemId{json::parse_positive(request.captures.at(0)).value_or(0)};
        if (number(command.item) == 0) problem = "A book's id is a positive integer.";
    }
    if (!problem.empty()) return {std::nullopt, problem};
    return {std::move(command), {}};
}

/// `path` outlives the route.
template <typename Command>
http::Route change_route(http::Verb verb, std::string pattern, const ChangePath& path,
                         std::size_t body_bytes_max = 0) {
    const http::Handler propose = [&path](http::Request request) {
        auto command = parse_change<Command>(request);
        return propose_change(path, std::move(request), std::move(command));
    };
    const auto handler = [propose](http::Request& request, http::Responder responder) {
        if (auto refusal = refuse_unless_json(request.header("Content-Type")))
            return std::move(responder).send(std::move(*refusal));
        propose(request, std::move(responder));
    };
    http::Route route{verb, std::move(pattern), handler, http::Access::administrator};
    route.body_bytes_max = body_bytes_max;
    return route;
}

} // namespace bookstore::roles
