#include <bookstore/platform/record/fields.hpp>

#include <algorithm>

#include <bookstore/platform/base/text.hpp>

namespace bookstore::record {

Problem problem_with_number(std::string_view name, std::int64_t number, const Rules& rules) {
    if (number >= rules.min && number <= rules.max) return std::nullopt;
    const std::string must = std::string(name) + " must ";
    if (rules.max == Rules{}.max && rules.min == 0) return must + "not be negative";
    if (rules.max == Rules{}.max && rules.min == 1) return must + "be a positive integer";
    return must + "be from " + std::to_string(rules.min) + " to " + std::to_string(rules.max);
}

Problem problem_with_text(std::string_view name, std::string_view text, const Rules& rules) {
    if (text.empty() && rules.min > 0) return std::string(name) + " must not be blank";
    if (std::cmp_greater(text.size(), rules.max))
        return std::string(name) + " must not be longer than " + std::to_string(rules.max) + " bytes";
    const auto is_printable_ascii = [](char c) { return c >= 0x20 && c < 0x7f; };
    for (;;) {
        text = {std::ranges::find_if_not(text, is_printable_ascii), text.end()};
        if (text.empty()) return std::nullopt;
        const auto character = base::take_code_point(text);
        if (!character) return std::string(name) + " must be valid UTF-8";
        if (rules.lines && (*character == '\n' || *character == '\r' || *character == '\t')) continue;
        if (*character < 0x20 || (*character >= 0x7f && *character < 0xa0))
            return std::string(name) + " must not contain control characters";
    }
}

Problem problem_with_length(std::string_view name, std::size_t length, const Rules& rules) {
    if (length == 0 && rules.min > 0) return std::string(name) + " must not be empty";
    if (std::cmp_less_equal(length, rules.max)) return std::nullopt;
    return std::string(name) + " must not have more than " + std::to_string(rules.max) + " elements";
}

} // namespace bookstore::record
