#pragma once

/// \file
/// Writes records as JSON, without a tree in between: a book takes a few hundred nanoseconds. Some of it is
/// stored and hashed, so the output for a value never changes.

#include <charconv>

#include <bookstore/platform/base/time.hpp>
#include <bookstore/platform/record/fields.hpp>

namespace bookstore::record {

/// Whether fields with Rules::hidden are written.
enum class Hidden : bool { left_out, written };

void append_string(std::string& out, std::string_view text); ///< UTF-8, quoted and escaped
/// Begins a member of an object. `name` needs no escapes.
void append_name(std::string& out, char separator, std::string_view name);

/// Times are ISO 8601, and an empty std::optional is null unless its field is Rules::optional.
template <typename T>
void append_json(std::string& out, const T& value, Hidden hidden = Hidden::left_out) {
    if constexpr (is_patch<T>) {
        char separator = '{';
        for_each_field<decltype(value.values)>([&]<typename F>(F) {
            if (!value.has(F::name)) return;
            append_name(out, std::exchange(separator, ','), F::name);
            append_json(out, F::of(value.values));
        });
        out += separator == '{' ? "{}" : "}";
    } else if constexpr (Record<T>) {
        char separator = '{';
        for_each_field<T>([&]<typename F>(F) {
            if constexpr (!F::name.empty()) {
                if (F::rules.hidden && hidden == Hidden::left_out) return;
                if constexpr (F::rules.optional)
                    if (F::is_default(value)) return;
                append_name(out, std::exchange(separator, ','), F::name);
                if constexpr (F::rules.or_word != nullptr)
                    if (F::of(value) == word_number) return append_string(out, F::rules.or_word);
                append_json(out, F::of(value), hidden);
            }
        });
        separator == '{' ? out += "{}" : out += '}';
    } else if constexpr (is_list<T>) {
        char separator = '[';
        for (const auto& element : value)
            append_json(out += std::exchange(separator, ','), element, hidden);
        separator == '[' ? out += "[]" : out += ']';
    } else if constexpr (is_optional<T>) {
        value ? append_json(out, *value, hidden) : void(out += "null");
    } else if constexpr (std::is_same_v<T, bool>) {
        out += value ? "true" : "false";
    } else if constexpr (std::is_same_v<T, base::WallTime>) {
        ((out += '"') += base::to_iso8601(value)) += '"';
    } else if constexpr (std::is_enum_v<T>) {
        append_json(out, std::to_underlying(value));
    } else if constexpr (Number<T>) {
        char digits[20];
        out += std::string_view(digits, std::to_chars(digits, digits + sizeof digits, value).ptr);
    } else {
        append_string(out, value);
    }
}

std::string to_json(const auto& value, Hidden hidden = Hidden::left_out) {
    constexpr std::size_t usual_bytes = 256;
    std::string out;
    out.reserve(usual_bytes);
    append_json(out, value, hidden);
    return out;
}

/// The members of a record without the braces around them.
std::string to_members(const Record auto& value) {
    const std::string object = to_json(value);
    return object.substr(1, object.size() - 2);
}

/// A value from a client, or the problem with it, for the client.
template <typename T>
struct Parsed {
    std::optional<T> value;
    std::string problem;
};

} // namespace bookstore::record
