#pragma once

/// \file
/// The way of a change to books from HTTP to the catalog's log and back: body, Idempotency-Key, If-Match,
/// feature level, proposal and response.

#include <functional>

#include <bookstore/http/problem.hpp>
#include <bookstore/protocol/http_api.hpp>
#include <bookstore/protocol/json.hpp>
#include <bookstore/record/json_reader.hpp>

#include "roles/link/shop_link.hpp"

namespace bookstore::roles {

/// The parts of a process that a change to books needs. Thread: the loop.
struct ChangeContext {
    ShopLink& link;
    std::function<std::string()> full_disks; ///< why writes are refused; empty: they are not
    /// Answers a read of the catalogue, for the description of a changed book.
    std::function<boost::asio::awaitable<http::Response>(ReadRequest query, http::Request request)> read = {};
};

/// Gives `command` the terms of the request, and proposes it. Without a key, a change is repeated only when
/// it certainly had no effect.
boost::asio::awaitable<http::Response> propose_change(ChangeContext context, http::Request request,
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

/// `context` outlives the route.
template <typename Command>
http::Route change_route(http::Verb verb, std::string pattern, const ChangeContext& context,
                         std::size_t body_bytes_max = 0) {
    const http::Handler propose = [&context](http::Request request) {
        auto command = parse_change<Command>(request);
        return propose_change(context, std::move(request), std::move(command));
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
