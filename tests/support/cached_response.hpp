#pragma once
/// \file
/// Cached responses as a client receives them, for tests that play the server.
#include <optional>
#include <stdexcept>
#include <string>

#include <bookstore/platform/http/client.hpp>
#include <bookstore/platform/http/server.hpp>

#include "platform/http/parser.hpp"

namespace bookstore::test {

/// The target of a request that was made of its parts.
inline std::string target_of(const http::Request& request) {
    std::string target = request.path;
    for (const auto& [name, value] : request.query)
        target.append(target == request.path ? "?" : "&")
            .append(http::percent_encode(name) + '=' + http::percent_encode(value));
    return target;
}

/// The cached response to `request`; nothing when the router has to handle it.
inline std::optional<http::Response> cached_response(const http::CachedResponder& answer,
                                                     const http::Request& request, base::TimePoint now) {
    const auto encodings = request.header("Accept-Encoding");
    if (!answer || request.verb != http::Verb::get || request.headers.size() > (encodings ? 1u : 0u))
        return std::nullopt;
    std::string bytes;
    const int status =
        answer(request.target, encodings.value_or(""), now, "Date: Sun, 06 Nov 1994 08:49:37 GMT\r\n", bytes);
    if (status == 0 && bytes.empty()) return std::nullopt;
    http::ResponseParser parser({64u << 10, 64u << 20}, false);
    std::string_view rest = bytes;
    if (parser.feed(rest) != http::ParseState::done || !rest.empty())
        throw std::logic_error("not a valid response: " + bytes);
    auto response = parser.take();
    if (response.status != status)
        throw std::logic_error("the status differs from the returned one: " + bytes);
    std::erase_if(response.headers, [](const auto& header) {
        return header.first == "Date" || header.first == "Content-Type" || header.first == "Content-Length" ||
               header.first == "Cache-Control";
    });
    return response;
}

} // namespace bookstore::test
