#include <bookstore/roles/json.hpp>

#include <charconv>
#include <cstdio>

#include <bookstore/base/text.hpp>

namespace bookstore::roles::json {

std::string hex(std::uint64_t value) {
    char text[17];
    std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(value));
    return text;
}

std::optional<std::string> parse_topic(std::string_view text) {
    auto topic = base::normalise(text);
    if (!topic || topic->empty() || topic->size() > base::limits::topic_bytes_max) return std::nullopt;
    return topic;
}

std::optional<std::uint64_t> parse_positive(std::string_view text) {
    std::uint64_t value = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
    if (value == 0 || value > shop::item_number_max) return std::nullopt;
    return value;
}

} // namespace bookstore::roles::json
