#pragma once
/// \file
/// Message heads as they are sent, and comparisons of protocol text.
#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/platform/base/time.hpp>
#include <bookstore/platform/http/message.hpp>

namespace bookstore::http {

/// Equal but for case. ASCII only, in every locale.
constexpr bool iequals(std::string_view a, std::string_view b) {
    const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; };
    return a.size() == b.size() &&
           std::equal(a.begin(), a.end(), b.begin(), [&](char x, char y) { return lower(x) == lower(y); });
}

/// Without spaces and tabs at both ends.
constexpr std::string_view trimmed(std::string_view text) {
    const auto first = text.find_first_not_of(" \t");
    if (first == std::string_view::npos) return {};
    return text.substr(first, text.find_last_not_of(" \t") + 1 - first);
}

/// Whether these first bytes of a request are those of a HEAD, whose response never has a body.
constexpr bool is_head(std::string_view request) {
    return request.starts_with("HEAD ");
}

/// Case-sensitive, as HTTP has it.
Verb parse_verb(std::string_view name);

/// "Not Found"; "Unknown" for a status that has no phrase.
std::string_view reason_phrase(int status);

/// "Sun, 06 Nov 1994 08:49:37 GMT" (RFC 9110, section 5.6.7).
std::string to_http_date(base::WallTime t);

/// The header lines that every response has: Date, and CORS's for the origin of the request. Rewritten once a
/// second.
class CommonHeaders {
public:
    /// See Server::allow_origins().
    void allow_origins(const std::vector<std::string>& origins);

    /// Selects the lines for a request with this Origin header. 0: no Origin, or one that is not allowed.
    std::size_t find_origin(std::optional<std::string_view> origin) const;
    /// Whether a page of that origin may read responses.
    bool allows(std::size_t origin) const { return entries_[origin].allowed; }
    /// "Date: ...\r\n" and the like. Valid until the next call with the same `origin`.
    std::string_view lines(std::size_t origin, base::WallTime now);

private:
    struct Entry {
        std::string origin; ///< empty: all that have no entry of their own
        bool allowed = false;
        std::string cors; ///< header lines
        std::int64_t second = -1;
        std::string lines; ///< as of `second`
    };
    std::vector<Entry> entries_{1};
};

enum class Connection {
    persistent, ///< HTTP/1.1's default: no header
    keep_alive, ///< the header for HTTP/1.0
    close,
};

/// Appends everything up to the body; `common_lines` are those of CommonHeaders. Responses without a
/// Cache-Control of their own get "no-store". Control characters in header values become spaces, so that a
/// value cannot end its line. `to_head`: no length when the body is empty, because GET's may differ.
void append_response_head(std::string& out, const Response& response, Connection connection,
                          std::string_view common_lines, bool to_head = false);

/// Appends "name: value\r\n" with the same care.
void append_header(std::string& out, std::string_view name, std::string_view value);

} // namespace bookstore::http
