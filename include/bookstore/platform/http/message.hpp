#pragma once
/// \file
/// Requests and responses as handlers see them: parsed, decoded, bounded, and free of Beast.
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <bookstore/platform/base/time.hpp>

namespace bookstore::http {

enum class Verb { get, head, post, put, patch, delete_, options, other };

std::string_view to_string(Verb verb);

using Headers = std::vector<std::pair<std::string, std::string>>;

/// The first header of that name (case-insensitive), or nothing. The view points into `headers`.
std::optional<std::string_view> find_header(const Headers& headers, std::string_view name);

/// A member of the staff who has signed in.
struct Person {
    std::string name;
    bool is_owner = false;
};

struct Request {
    Verb verb = Verb::get;
    std::string target;                                     ///< as sent
    std::string path;                                       ///< percent-decoded, without the query
    std::vector<std::pair<std::string, std::string>> query; ///< percent-decoded, '+' is a space, in order
    std::vector<std::string> captures;                      ///< values of the route's {name}s, in order
    /// Names as sent; look up with header(). Several lines of a field that handlers read as a list are one.
    Headers headers;
    std::string body;
    base::TimePoint deadline; ///< for the response
    bool is_public = false;   ///< came through a listener for the public
    /// The client's IP address: that of the connection, or the one that a trusted proxy names.
    /// Only set with Authorization, and where Router::needs_client().
    std::string client = {};
    std::optional<Person> person = {}; ///< the holder of the token; set by the router
    std::string_view route = {};       ///< its pattern, which holds no secret; set by the router

    /// The first header of that name (case-insensitive), or nothing.
    std::optional<std::string_view> header(std::string_view name) const;
    /// The first query parameter of that name, or nothing.
    std::optional<std::string_view> parameter(std::string_view name) const;
};

/// The time that one part of the system spent on a request: a metric of the header Server-Timing (W3C).
struct Timing {
    std::string name; ///< a token
    base::Duration time{};

    bool operator==(const Timing&) const = default;
};

struct Response {
    int status = 200;
    std::string content_type = "application/json";
    Headers headers; ///< without Content-Type, Content-Length, Date and Connection, which the session adds
    std::string body;
    std::shared_ptr<void> held = {};  ///< a resource that is released when the response has been sent
    std::vector<Timing> timings = {}; ///< sent as Server-Timing unless empty

    /// The first header of that name (case-insensitive), or nothing.
    std::optional<std::string_view> header(std::string_view name) const;

    Response& with(std::string name, std::string value) & {
        headers.emplace_back(std::move(name), std::move(value));
        return *this;
    }
    Response&& with(std::string name, std::string value) && {
        headers.emplace_back(std::move(name), std::move(value));
        return std::move(*this);
    }
};

Response json_response(std::string body, int status = 200);
Response text_response(std::string body, int status = 200);

/// An entity tag of a request's condition (RFC 9110, section 8.8.3).
struct EntityTag {
    std::string_view opaque; ///< with its quotes
    bool weak = false;
};
/// The tags that If-Match or If-None-Match lists, as views of `list`; nothing when it is malformed, or "*".
std::optional<std::vector<EntityTag>> parse_entity_tags(std::string_view list);
/// Whether If-None-Match says that the client has the response with this ETag already: it gets 304.
bool is_not_modified(const Request& request, std::string_view tag);

/// Percent-encodes a query value or path segment.
std::string percent_encode(std::string_view text);

/// "frontend;dur=0.412, catalog;dur=0.004": milliseconds with three decimals, rounded.
std::string to_server_timing(const std::vector<Timing>& timings);

/// The head of a response that is sent many times: serialised once, without the lines that differ between
/// responses (Date, CORS).
std::string prepare_head(const Response& response);
/// Appends the result of prepare_head() with those lines, which Server passes to a CachedResponder.
void append_prepared_head(std::string& out, std::string_view head, std::string_view common_lines);

} // namespace bookstore::http
