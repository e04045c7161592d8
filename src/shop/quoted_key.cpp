#include <bookstore/shop/quoted_key.hpp>

namespace bookstore::shop {
namespace {

bool needs_escape(char c) {
    return c == '"' || c == '\\';
}

/// Nothing unless `key` is a string of RFC 8941 that is not empty.
std::optional<std::string> content_of_string(std::string_view key) {
    if (key.size() < 3 || key.front() != '"' || key.back() != '"') return std::nullopt;
    std::string content;
    bool escaped = false;
    for (const char c : key.substr(1, key.size() - 2)) {
        if (!escaped && c == '\\') {
            escaped = true;
            continue;
        }
        if (escaped != needs_escape(c)) return std::nullopt;
        content += c;
        escaped = false;
    }
    if (escaped) return std::nullopt;
    return content;
}

} // namespace

std::string unquoted_key(std::string_view key) {
    const auto content = content_of_string(key);
    return content && !content_of_string(*content) ? *content : std::string(key);
}

std::optional<std::string> other_form(std::string_view key) {
    if (auto content = content_of_string(key)) return content_of_string(*content) ? std::nullopt : content;
    std::string quoted;
    quoted.reserve(key.size() + 2);
    quoted += '"';
    for (const char c : key) {
        if (needs_escape(c)) quoted += '\\';
        quoted += c;
    }
    quoted += '"';
    return quoted;
}

} // namespace bookstore::shop
