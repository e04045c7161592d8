#include <bookstore/platform/http/message.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <ctime>

#include <boost/beast/http/status.hpp>

#include <boost/url/encode.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>

#include "platform/http/wire.hpp"

namespace bookstore::http {

std::string_view to_string(Verb verb) {
    static constexpr std::array<std::string_view, 8> names{"GET",   "HEAD",   "POST",    "PUT",
                                                           "PATCH", "DELETE", "OPTIONS", "OTHER"};
    return names[static_cast<std::size_t>(verb)];
}

Verb parse_verb(std::string_view name) {
    for (const Verb verb :
         {Verb::get, Verb::head, Verb::post, Verb::put, Verb::patch, Verb::delete_, Verb::options})
        if (to_string(verb) == name) return verb;
    return Verb::other;
}

std::optional<std::string_view> find_header(const Headers& headers, std::string_view name) {
    for (const auto& [key, value] : headers) {
        if (iequals(key, name)) return value;
    }
    return std::nullopt;
}

std::optional<std::string_view> Request::header(std::string_view name) const {
    return find_header(headers, name);
}

std::optional<std::string_view> Response::header(std::string_view name) const {
    return find_header(headers, name);
}

std::optional<std::string_view> Request::parameter(std::string_view name) const {
    for (const auto& [key, value] : query) {
        if (key == name) return value;
    }
    return std::nullopt;
}

Response json_response(std::string body, int status) {
    Response response;
    response.status = status;
    response.body = std::move(body);
    return response;
}

Response text_response(std::string body, int status) {
    Response response;
    response.status = status;
    response.content_type = "text/plain; charset=utf-8";
    response.body = std::move(body);
    return response;
}

std::optional<std::vector<EntityTag>> parse_entity_tags(std::string_view list) {
    std::vector<EntityTag> tags;
    for (;;) {
        list.remove_prefix(std::min(list.find_first_not_of(" \t,"), list.size()));
        if (list.empty()) return tags;
        EntityTag tag;
        tag.weak = list.starts_with("W/");
        if (tag.weak) list.remove_prefix(2);
        const std::size_t end = list.starts_with('"') ? list.find('"', 1) : std::string_view::npos;
        if (end == std::string_view::npos) return std::nullopt;
        tag.opaque = list.substr(0, end + 1);
        tags.push_back(tag);
        list.remove_prefix(end + 1);
        if (!list.empty() && std::string_view(" \t,").find(list.front()) == std::string_view::npos)
            return std::nullopt;
    }
}

bool is_not_modified(const Request& request, std::string_view tag) {
    const auto known = request.header("If-None-Match");
    if (!known) return false;
    if (*known == "*") return true;
    const auto tags = parse_entity_tags(*known);
    return tags && std::ranges::find(*tags, tag, &EntityTag::opaque) != tags->end(); // weak ones, too
}

std::string percent_encode(std::string_view text) {
    return boost::urls::encode(text, boost::urls::unreserved_chars);
}

// Response heads

namespace {

void append_number(std::string& out, std::uint64_t value) {
    std::array<char, 20> digits{};
    const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), value).ptr;
    out.append(digits.data(), end);
}

/// Headers that scripts of other origins may read beyond those that Fetch always exposes.
constexpr std::string_view exposed_headers =
    "Access-Control-Expose-Headers: Allow, Bookstore-Order, Bookstore-Source, Bookstore-Version, ETag, "
    "Idempotency-Key, Location, Retry-After, Server-Timing, WWW-Authenticate\r\n";

bool has_body(int status) {
    return status >= 200 && status != 204 && status != 304;
}

} // namespace

std::string_view reason_phrase(int status) {
    const auto known = boost::beast::http::int_to_status(static_cast<unsigned>(status));
    if (known == boost::beast::http::status::unknown) return "Unknown";
    const auto phrase = boost::beast::http::obsolete_reason(known);
    return {phrase.data(), phrase.size()};
}

std::string to_http_date(base::WallTime t) {
    const auto seconds = static_cast<std::time_t>(static_cast<std::int64_t>(t) / 1000);
    std::tm utc{};
    ::gmtime_r(&seconds, &utc);
    std::array<char, 64> text{};
    const auto length = std::strftime(text.data(), text.size(), "%a, %d %b %Y %H:%M:%S GMT", &utc);
    return {text.data(), length};
}

void CommonHeaders::allow_origins(const std::vector<std::string>& origins) {
    entries_.assign(1, {});
    if (origins.empty()) return;
    const auto allowing = [](const std::string& origin) {
        return "Access-Control-Allow-Origin: " + origin + "\r\n" + std::string(exposed_headers);
    };
    if (origins.front() == "*") {
        entries_.front() = {"", true, allowing("*"), -1, ""};
        return;
    }
    const std::string vary = "Vary: Origin\r\n";
    entries_.front().cors = vary;
    for (const std::string& origin : origins)
        entries_.push_back({origin, true, allowing(origin) + vary, -1, ""});
}

std::size_t CommonHeaders::find_origin(std::optional<std::string_view> origin) const {
    if (!origin) return 0;
    for (std::size_t at = 1; at < entries_.size(); ++at)
        if (entries_[at].origin == *origin) return at;
    return 0;
}

std::string_view CommonHeaders::lines(std::size_t origin, base::WallTime now) {
    Entry& entry = entries_[origin];
    const std::int64_t second = static_cast<std::int64_t>(now) / 1000;
    if (second != entry.second) {
        entry.second = second;
        entry.lines = "Date: " + to_http_date(now) + "\r\n" + entry.cors;
    }
    return entry.lines;
}

void append_header(std::string& out, std::string_view name, std::string_view value) {
    out.append(name).append(": ");
    const auto from = out.size();
    out.append(value);
    const auto begin = out.begin() + static_cast<std::ptrdiff_t>(from);
    std::replace_if(
        begin, out.end(), [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; }, ' ');
    out.append("\r\n");
}

void append_response_head(std::string& out, const Response& response, Connection connection,
                          std::string_view common_lines, bool to_head) {
    out.append("HTTP/1.1 ");
    append_number(out, static_cast<unsigned>(response.status));
    out.append(" ").append(reason_phrase(response.status)).append("\r\n").append(common_lines);
    if (has_body(response.status)) {
        if (!response.content_type.empty()) append_header(out, "Content-Type", response.content_type);
        if (!to_head || !response.body.empty()) {
            out.append("Content-Length: ");
            append_number(out, response.body.size());
            out.append("\r\n");
        }
    }
    // Stock and prices change at any moment: no cache between here and the client may keep them.
    if (!response.header("Cache-Control")) out.append("Cache-Control: no-store\r\n");
    if (connection == Connection::close) out.append("Connection: close\r\n");
    if (connection == Connection::keep_alive) out.append("Connection: keep-alive\r\n");
    for (const auto& [name, value] : response.headers)
        append_header(out, name, value);
    if (!response.timings.empty()) append_header(out, "Server-Timing", to_server_timing(response.timings));
    out.append("\r\n");
}

std::string prepare_head(const Response& response) {
    std::string head;
    append_response_head(head, response, Connection::persistent, "");
    return head;
}

void append_prepared_head(std::string& out, std::string_view head, std::string_view common_lines) {
    const auto status_line_bytes = head.find('\n') + 1;
    out.append(head.substr(0, status_line_bytes)).append(common_lines).append(head.substr(status_line_bytes));
}

std::string to_server_timing(const std::vector<Timing>& timings) {
    constexpr double ns_per_ms = 1e6;
    std::string header;
    for (const Timing& timing : timings) {
        std::array<char, 32> number{};
        std::snprintf(number.data(), number.size(), "%.3f",
                      static_cast<double>(timing.time.count()) / ns_per_ms);
        if (!header.empty()) header += ", ";
        header += timing.name + ";dur=" + number.data();
    }
    return header;
}

} // namespace bookstore::http
