#include <bookstore/platform/record/json_reader.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <ctime>

#include <boost/json/monotonic_resource.hpp>
#include <boost/json/parse.hpp>

#include <bookstore/platform/base/text.hpp>

namespace bookstore::record {

namespace json = boost::json;

void append_string(std::string& out, std::string_view text) {
    constexpr char hex[] = "0123456789abcdef";
    const auto is_plain = [](char c) {
        return c != '"' && c != '\\' && static_cast<unsigned char>(c) >= 0x20;
    };
    out += '"';
    for (;;) {
        const auto escaped = std::find_if_not(text.begin(), text.end(), is_plain);
        out += std::string_view(text.begin(), escaped);
        if (escaped == text.end()) break;
        if (const auto byte = static_cast<unsigned char>(*escaped); byte >= 0x20)
            out.append({'\\', *escaped});
        else
            out.append("\\u00").append({hex[byte >> 4], hex[byte & 0xf]});
        text.remove_prefix(static_cast<std::size_t>(escaped - text.begin()) + 1);
    }
    out += '"';
}

void append_name(std::string& out, char separator, std::string_view name) {
    const std::size_t start = out.size();
    out.append(name.size() + 4, '"');
    out[start] = separator;
    name.copy(&out[start + 2], name.size());
    out.back() = ':';
}

bool has_member(std::string_view text, std::string_view name) {
    boost::system::error_code ignored; // the value is null then
    const json::value value = json::parse(text, ignored);
    return value.is_object() && value.get_object().contains(name);
}

void JsonReader::parse(std::string_view text, const std::function<void(const json::value&)>& visit) {
    std::array<unsigned char, 2'048> buffer; // enough for most bodies
    json::monotonic_resource memory(buffer.data(), buffer.size());
    boost::system::error_code error;
    const json::value value = json::parse(text, error, &memory);
    if (error)
        problem_ = "the body is not JSON: " + error.message();
    else
        visit(value);
}

std::string Place::path() const {
    const std::string before = outer == nullptr ? "" : outer->path();
    return before + (before.empty() ? "" : ".") + (index ? std::to_string(*index) : std::string(name));
}

void JsonReader::find_members(const json::object& object, std::span<const std::string_view> names,
                              std::span<const json::value*> members) const {
    // Objects have few of a record's fields, and usually in its order. So a search begins after the last hit.
    std::size_t next = 0;
    for (const auto& member : object) {
        if (form_ != nullptr && member.value().is_null()) continue;
        const std::string_view given = member.key();
        for (std::size_t tried = 0; tried < names.size(); ++tried) {
            const std::size_t at = next;
            next = next + 1 == names.size() ? 0 : next + 1;
            if (names[at] != given) continue;
            members[at] = &member.value();
            break;
        }
    }
}

const json::object* JsonReader::object_of(const json::value& value, const Place& at) {
    if (value.is_object()) return &value.get_object();
    if (form_ != nullptr)
        fail(at, "must be an object");
    else if (!problem_)
        problem_ = at.name.empty() ? "the body must be a JSON object"
                                   : "a value of \"" + std::string(at.name) + "\" must be an object";
    return nullptr;
}

const json::array* JsonReader::array_of(const json::value& value, const Place& at, const Rules& rules) {
    const json::array* array = value.if_array();
    if (array == nullptr) return fail(at, "must be an array"), nullptr;
    return form_ == nullptr || form_->check_length(at.path(), array->size(), rules) ? array : nullptr;
}

std::int64_t JsonReader::integer_of(const json::value& value, const Place& at, const Rules& rules) {
    constexpr double exact_max = 9'007'199'254'740'992.0; // 2^53: from there on a double skips some
    if (rules.or_word != nullptr && value.is_string()) {
        if (value.get_string() != rules.or_word)
            fail(at, "must be an integer, or " + std::string(rules.or_word));
        return word_number;
    }
    std::int64_t number = 0;
    if (value.is_int64())
        number = value.get_int64();
    else if (value.is_uint64() && source_ == Source::own)
        number = static_cast<std::int64_t>(value.get_uint64());
    else if (const double* real = value.if_double();
             real != nullptr && std::trunc(*real) == *real && std::abs(*real) < exact_max)
        number = static_cast<std::int64_t>(*real);
    else
        return fail(at, form_ != nullptr ? "must be an integer" : "must be an integer of at most 64 bits"), 0;
    // Here and not in check(): a given value may equal the default that stands for a missing one.
    if (form_ != nullptr)
        form_->check_value(at.path(), number, rules);
    else if (!problem_ && source_ == Source::request)
        problem_ = problem_with_number(at.name, number, rules);
    return number;
}

std::string JsonReader::text_of(const json::value& value, const Place& at, const Rules& rules) {
    if (rules.or_number && value.is_number()) {
        std::array<char, 32> digits{}; // the shortest form of any double fits
        return {digits.data(), std::to_chars(digits.begin(), digits.end(), value.to_number<double>()).ptr};
    }
    if (!value.is_string()) return fail(at, "must be a string"), std::string();
    const std::string_view given = value.get_string();
    if (source_ == Source::own) return std::string(given);
    auto text = base::normalise(given);
    if (!text) return fail(at, "must be valid UTF-8"), std::string();
    if (form_ != nullptr) form_->check_value(at.path(), *text, rules);
    return std::move(*text);
}

base::WallTime JsonReader::time_of(const json::value& value, const Place& at) {
    const std::string text = text_of(value, at, {});
    std::tm parts{};
    int ms = 0;
    if (const char* fraction = ::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S.", &parts))
        std::from_chars(fraction, text.data() + text.size(), ms);
    const base::WallTime time{::timegm(&parts) * 1'000 + ms};
    if (base::to_iso8601(time) != text) fail(at, "must be a time such as 2026-01-31T12:00:00.000Z");
    return time;
}

void JsonReader::allow_only(const json::object& object, const Place& at,
                            std::span<const std::string_view> names) {
    constexpr std::size_t quoted_bytes_max = 40;
    for (const auto& member : object) {
        const std::string_view given = member.key();
        if (problem_ || (!given.empty() && std::ranges::contains(names, given))) continue;
        if (form_ != nullptr) {
            form_->refuse_unknown(Place{given, &at}.path());
            continue;
        }
        std::string known;
        for (const std::string_view name : names)
            if (!name.empty()) known.append(known.empty() ? "\"" : ", \"").append(name).append("\"");
        problem_ = "there is no member \"" + std::string(given.substr(0, quoted_bytes_max)) +
                   "\" here, only " + known;
    }
}

void JsonReader::fail(const Place& at, std::string_view what, std::string_view code) {
    if (form_ != nullptr)
        form_->refuse(at.path(), code, what);
    else if (!problem_)
        problem_ = '"' + std::string(at.name) + "\" " + std::string(what);
}

} // namespace bookstore::record
