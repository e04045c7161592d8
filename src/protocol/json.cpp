#include <bookstore/protocol/json.hpp>

namespace bookstore::roles::json {

std::optional<std::string> parse_topic(std::string_view text) {
    auto topic = base::normalise(text);
    if (!topic || topic->empty() || topic->size() > base::limits::topic_bytes_max) return std::nullopt;
    return topic;
}

std::optional<std::uint64_t> parse_positive(std::string_view text) {
    const auto value = base::parse_unsigned(text);
    if (!value || *value == 0 || *value > shop::item_number_max) return std::nullopt;
    return value;
}

} // namespace bookstore::roles::json
