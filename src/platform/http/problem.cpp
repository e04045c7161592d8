#include <bookstore/platform/http/problem.hpp>

#include <boost/json/serialize.hpp>

#include "platform/http/wire.hpp"
#include <bookstore/platform/base/text.hpp>

namespace bookstore::http {
namespace {

using base::Errc;

/// `text` as a JSON string. Details quote what clients sent: bytes that are not UTF-8 become U+FFFD.
void append_json_string(std::string& out, std::string_view text) {
    std::string valid;
    while (!text.empty()) {
        const std::string_view rest = text;
        if (base::take_code_point(text)) {
            valid.append(rest.substr(0, rest.size() - text.size()));
        } else {
            valid.append("\xEF\xBF\xBD");
            text.remove_prefix(1);
        }
    }
    out += boost::json::serialize(boost::json::string_view(valid));
}

int status_of(boost::system::error_code failure) {
    if (failure.category() != base::errc_category()) return 500;
    switch (static_cast<Errc>(failure.value())) {
    case Errc::invalid_argument:
        return 400;
    case Errc::unauthorized:
        return 401;
    case Errc::not_found:
        return 404;
    case Errc::too_large:
        return 413;
    case Errc::not_leader:
    case Errc::not_ready:
    case Errc::overloaded:
    case Errc::unreachable:
    case Errc::timed_out:
    case Errc::connection_lost:
    case Errc::outcome_unknown:
    case Errc::storage_failed:
    case Errc::stopping:
        return 503;
    case Errc::corrupt:
    case Errc::protocol_error:
        break;
    }
    return 500;
}

void set_type_of_503(Response& response, std::string_view type) {
    constexpr std::string_view before = R"({"type": ")", none = "about:blank";
    if (response.status == 503 && response.body.starts_with(before) &&
        response.body.compare(before.size(), none.size(), none) == 0)
        response.body.replace(before.size(), none.size(), type);
}

} // namespace

Response problem(int status, std::string_view detail, std::string_view type, std::string_view members_json) {
    std::string body = R"({"type": )";
    append_json_string(body, type.empty() ? "about:blank" : "urn:bookstored:" + std::string(type));
    body += R"(, "title": )";
    append_json_string(body, reason_phrase(status));
    body += R"(, "status": )" + std::to_string(status) + R"(, "detail": )";
    append_json_string(body, detail);
    if (!members_json.empty()) body.append(", ").append(members_json);
    body += "}\n";
    auto response = json_response(std::move(body), status);
    response.content_type = "application/problem+json";
    return response;
}

Response problem_from(boost::system::error_code failure, std::string_view detail) {
    const int status = status_of(failure);
    auto response = problem(status, detail.empty() ? failure.message() : std::string(detail));
    if (status == 503) response.with("Retry-After", "1");
    if (status == 401) response.with("WWW-Authenticate", "Bearer");
    return response;
}

Response not_done(Response response) {
    set_type_of_503(response, not_done_type);
    return response;
}

void type_as_unknown(Response& response) {
    set_type_of_503(response, "urn:bookstored:outcome-unknown");
}

} // namespace bookstore::http
