#include <bookstore/platform/http/static_files.hpp>

#include <algorithm>
#include <array>

#include <boost/beast/http/rfc7230.hpp>
#include <openssl/evp.h>
#include <openssl/sha.h>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/http/problem.hpp>

#include "platform/http/parser.hpp"
#include "platform/http/wire.hpp"

namespace bookstore::http {
namespace {

std::string_view content_type(std::string_view name) {
    constexpr auto types = std::to_array<std::pair<std::string_view, std::string_view>>({
        {".css", "text/css; charset=utf-8"},
        {".js", "text/javascript; charset=utf-8"},
        {".svg", "image/svg+xml"},
        {".txt", "text/plain; charset=utf-8"},
        {".woff2", "font/woff2"},
    });
    for (const auto& [extension, type] : types)
        if (name.ends_with(extension)) return type;
    return "application/octet-stream";
}

const StaticFile* find(std::span<const StaticFile> files, std::string_view name) {
    const auto found = std::ranges::find(files, name, &StaticFile::name);
    return found == files.end() ? nullptr : &*found;
}

/// The file that has this name in this version of the program: "app-3F2A.js" for "app-77B0.js".
const StaticFile* find_other_version(std::span<const StaticFile> files, std::string_view name) {
    const auto hash = name.rfind('-'), extension = name.rfind('.');
    if (hash == std::string_view::npos || extension == std::string_view::npos || extension < hash)
        return nullptr;
    const auto is_same = [&](const StaticFile& file) {
        return file.name.starts_with(name.substr(0, hash + 1)) &&
               file.name.ends_with(name.substr(extension)) && file.name.rfind('-') == hash;
    };
    const auto found = std::ranges::find_if(files, is_same);
    return found == files.end() ? nullptr : &*found;
}

} // namespace

bool accepts_gzip(std::string_view accept_encoding) {
    if (accept_encoding.starts_with("gzip,")) return true; // as browsers write it
    for (const auto& [coding, parameters] : boost::beast::http::ext_list(accept_encoding)) {
        if (!iequals(coding, "gzip")) continue;
        const auto refuses = [](const auto& parameter) {
            return iequals(parameter.first, "q") &&
                   parameter.second.find_first_not_of("0.") == std::string_view::npos;
        };
        return std::none_of(parameters.begin(), parameters.end(), refuses);
    }
    return false;
}

Response from_prepared_head(std::string_view head) {
    ResponseParser parser({2 * head.size(), SIZE_MAX}, true);
    const ParseState state = parser.feed(head);
    INVARIANT(state == ParseState::done);
    Response response = parser.take();
    std::erase_if(response.headers, [](const auto& header) {
        return header.first == "Content-Type" || header.first == "Content-Length";
    });
    return response;
}

std::string content_security_policy(std::span<const std::string> image_origins, std::string_view style,
                                    bool has_forms) {
    std::string policy = "default-src 'none'; script-src 'self'; style-src 'self'";
    if (!style.empty()) {
        std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
        std::array<unsigned char, 2 * hash.size()> base64{};
        SHA256(reinterpret_cast<const unsigned char*>(style.data()), style.size(), hash.data());
        const int length = EVP_EncodeBlock(base64.data(), hash.data(), SHA256_DIGEST_LENGTH);
        policy.append(" 'sha256-").append(base64.begin(), base64.begin() + length).append("'");
    }
    policy += "; font-src 'self'; img-src 'self'";
    for (const std::string& origin : image_origins)
        policy.append(" ").append(origin);
    return policy + "; connect-src 'self'; base-uri 'none'; form-action " +
           (has_forms ? "'self'" : "'none'") + "; frame-ancestors 'none'";
}

std::string_view content_of(std::span<const StaticFile> files, std::string_view name) {
    const StaticFile* file = find(files, name);
    INVARIANT(file != nullptr);
    return file->bytes;
}

Response static_file_response(std::span<const StaticFile> files, const Request& request) {
    const std::string& name = request.captures.at(0);
    const StaticFile* file = find(files, name);
    const bool is_versioned = name.find('-') != std::string::npos; // by a hash of the contents
    if (file == nullptr || !is_versioned) {
        if (file == nullptr) file = find_other_version(files, name);
        if (file == nullptr) return problem(404, "There is no such file.");
        Response response;
        response.content_type = content_type(file->name);
        response.body = file->bytes;
        return response;
    }
    const bool compressed = accepts_gzip(request.header("Accept-Encoding").value_or("")) &&
                            file->gzip.size() < file->bytes.size();
    const std::string tag = "\"" + std::string(file->name) + (compressed ? "-gzip\"" : "\"");
    Response response;
    response.content_type = content_type(file->name);
    response.with("Cache-Control", "public, max-age=31536000, immutable")
        .with("ETag", tag)
        .with("Vary", "Accept-Encoding")
        .with("X-Content-Type-Options", "nosniff");
    if (is_not_modified(request, tag)) {
        response.status = 304;
        return response;
    }
    if (compressed) response.with("Content-Encoding", "gzip");
    response.body = compressed ? file->gzip : file->bytes;
    return response;
}

HtmlPage::HtmlPage(std::string_view html, const std::vector<std::pair<std::string, std::string>>& values,
                   std::span<const std::string> image_origins)
    : policy_(content_security_policy(image_origins)) {
    // One pass, so that braces in a value stay text.
    for (auto at = html.find("{{"); at != std::string_view::npos; at = html.find("{{")) {
        html_ += html.substr(0, at);
        html.remove_prefix(at);
        const auto begins_html = [&](const auto& value) {
            return html.starts_with("{{" + value.first + "}}");
        };
        const auto value = std::ranges::find_if(values, begins_html);
        html_ += value == values.end() ? "{" : base::escape_markup(value->second);
        html.remove_prefix(value == values.end() ? 1 : value->first.size() + 4);
    }
    html_ += html;
    tag_ = "\"" + std::to_string(base::hash64(html_ + policy_)) + "\"";
}

Response HtmlPage::respond(const Request& request) const {
    Response response;
    response.content_type = "text/html; charset=utf-8";
    response.with("Cache-Control", "no-cache")
        .with("ETag", tag_)
        .with("Content-Security-Policy", policy_)
        .with("Referrer-Policy", "same-origin")
        .with("X-Content-Type-Options", "nosniff");
    if (is_not_modified(request, tag_))
        response.status = 304;
    else
        response.body = html_;
    return response;
}

} // namespace bookstore::http
