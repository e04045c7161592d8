#pragma once

/// \file
/// Reads records from JSON. Boost.JSON parses the text; the list of fields gives the shape.

#include <functional>
#include <span>

#include <boost/json/value.hpp>

#include <bookstore/record/json.hpp>

namespace bookstore::record {

enum class Source : bool {
    /// A client's request. An unknown member is an error, because it is probably misspelt, and so is a
    /// missing or invalid one. Texts are normalised (base::normalise()), so state machines cannot read these.
    request,
    /// A response or a stored value, written by any version of this project's programs.
    own,
};

/// Keeps the first problem. An integer may be written as 5, 5.0 or 5e0.
class JsonReader {
public:
    explicit JsonReader(Source source) : source_(source) {}

    /// Parses `text` and calls `visit` with the result.
    void parse(std::string_view text, const std::function<void(const boost::json::value&)>& visit);

    /// `name`: of the member that `json` is or belongs to; empty for the whole body.
    template <typename T>
    void read(const boost::json::value& json, T& into, std::string_view name = {}, const Rules& rules = {}) {
        if constexpr (is_patch<T>) {
            if (const auto* object = object_of(json, name)) read_members(*object, into.values, &into.members);
        } else if constexpr (Record<T>) {
            if (const auto* object = object_of(json, name)) read_members(*object, into);
        } else if constexpr (is_list<T>) {
            if (!json.is_array()) return fail(name, "must be an array");
            into.resize(json.get_array().size());
            for (std::size_t i = 0; i < into.size(); ++i)
                read(json.get_array()[i], into[i], name);
        } else if constexpr (is_optional<T>) {
            if (!json.is_null() || source_ == Source::request) read(json, into.emplace(), name, rules);
        } else if constexpr (std::is_same_v<T, bool>) {
            json.is_bool() ? void(into = json.get_bool()) : fail(name, "must be true or false");
        } else if constexpr (std::is_same_v<T, base::WallTime>) {
            into = time_of(json, name);
        } else if constexpr (Number<T>) {
            into = static_cast<T>(integer_of(json, name, rules));
        } else {
            into = text_of(json, name);
        }
    }

    const Problem& problem() const { return problem_; }

private:
    /// `given`: of a Patch. A record may define tidy() to bring a request's values into their standard form.
    template <Record R>
    void read_members(const boost::json::object& object, R& into, std::vector<std::string>* given = nullptr) {
        std::array<std::string_view, field_count<R>> names{};
        for_each_field<R>([&]<typename F>(F) { names[F::index] = F::rules.hidden ? "" : F::name; });
        if (source_ == Source::request) allow_only(object, names);
        for_each_field<R>([&]<typename F>(F) {
            if constexpr (!F::name.empty()) {
                const auto* member = object.if_contains(F::name);
                if (member != nullptr && given != nullptr) given->emplace_back(F::name);
                if (source_ == Source::request && (F::rules.read_only || F::rules.hidden)) return;
                if (member == nullptr) {
                    if (given == nullptr && !F::rules.optional && F::rules.since == 0 &&
                        !is_optional<typename F::Type>)
                        fail(F::name, "is missing");
                } else if (given == nullptr || !F::rules.optional || !member->is_null()) {
                    read(*member, F::of(into), F::name, F::rules);
                }
            }
        });
        if constexpr (requires { into.tidy(); })
            if (source_ == Source::request) into.tidy();
    }

    const boost::json::object* object_of(const boost::json::value& json, std::string_view name);
    std::int64_t integer_of(const boost::json::value& json, std::string_view name, const Rules& rules);
    std::string text_of(const boost::json::value& json, std::string_view name);
    base::WallTime time_of(const boost::json::value& json, std::string_view name);
    void allow_only(const boost::json::object& object, std::span<const std::string_view> names);
    void fail(std::string_view name, std::string_view what);

    Source source_;
    Problem problem_;
};

/// Whether `text` is a JSON object with this member.
bool has_member(std::string_view text, std::string_view name);

/// A request is also validated.
template <typename T>
Parsed<T> parse_json(std::string_view text, Source source = Source::request) {
    T value{};
    JsonReader reader(source);
    reader.parse(text, [&](const boost::json::value& json) { reader.read(json, value); });
    Problem problem = reader.problem();
    if (!problem && source == Source::request) problem = check(value);
    if (problem) return {std::nullopt, std::move(*problem)};
    return {std::move(value), {}};
}

/// A document that one of this project's programs has written; the default value if it is no `T`.
template <typename T>
T own_json(std::string_view text) {
    return parse_json<T>(text, Source::own).value.value_or(T());
}

} // namespace bookstore::record
