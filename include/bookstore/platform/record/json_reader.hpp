#pragma once

/// \file
/// Reads records from JSON. Boost.JSON parses the text; the list of fields gives the shape.

#include <functional>
#include <span>

#include <boost/json/value.hpp>

#include <bookstore/platform/record/json.hpp>

namespace bookstore::record {

enum class Source : bool {
    /// A client's request. An unknown member is an error, because it is probably misspelt, and so is a
    /// missing or invalid one. Texts are normalised (base::normalise()), so state machines cannot read these.
    request,
    /// A response or a stored value, written by any version of this project's programs.
    own,
};

/// Collects the errors of a request, so that a page can mark all wrong fields at once. A path looks like
/// "deliveries.0.price"; that of the whole body is empty.
class Form {
public:
    virtual ~Form() = default;

    /// `code` is "type" or "required".
    virtual void refuse(const std::string& path, std::string_view code, std::string_view what) = 0;
    virtual void refuse_unknown(const std::string& path) = 0;
    /// These get each value that was read. An element of a list has no rules.
    virtual void check_value(const std::string& path, std::int64_t number, const Rules& rules) = 0;
    virtual void check_value(const std::string& path, const std::string& text, const Rules& rules) = 0;
    /// A list that fails is not read.
    virtual bool check_length(const std::string& path, std::size_t length, const Rules& rules) = 0;
};

/// Where a value is in a document.
struct Place {
    std::string_view name; ///< of the member that the value is or belongs to; empty for the whole body
    const Place* outer = nullptr;
    std::optional<std::size_t> index = {}; ///< of a record in a list

    std::string path() const;
};

/// Keeps the first problem. An integer may be written as 5, 5.0 or 5e0.
class JsonReader {
public:
    explicit JsonReader(Source source) : source_(source) {}
    /// Reads a request, and tells `form` all its errors; problem() has only those of parse(). A member that
    /// is null counts as missing, and a missing list as empty.
    explicit JsonReader(Form& form) : source_(Source::request), form_(&form) {}

    /// Parses `text` and calls `visit` with the result.
    void parse(std::string_view text, const std::function<void(const boost::json::value&)>& visit);

    template <typename T>
    void read(const boost::json::value& json, T& into, const Place& at = {}, const Rules& rules = {}) {
        if constexpr (is_patch<T>) {
            if (const auto* object = object_of(json, at))
                read_members(*object, into.values, at, &into.members);
        } else if constexpr (Record<T>) {
            if (const auto* object = object_of(json, at)) read_members(*object, into, at);
        } else if constexpr (is_list<T>) {
            const auto* array = array_of(json, at, rules);
            if (array == nullptr) return;
            into = T(array->size());
            for (std::size_t i = 0; i < into.size(); ++i)
                read((*array)[i], into[i], Record<typename T::value_type> ? Place{at.name, &at, i} : at);
        } else if constexpr (is_optional<T>) {
            if (!json.is_null() || source_ == Source::request) read(json, into.emplace(), at, rules);
        } else if constexpr (std::is_same_v<T, bool>) {
            json.is_bool() ? void(into = json.get_bool()) : fail(at, "must be true or false");
        } else if constexpr (std::is_same_v<T, base::WallTime>) {
            into = time_of(json, at);
        } else if constexpr (Number<T>) {
            into = static_cast<T>(integer_of(json, at, rules));
        } else {
            into = text_of(json, at, rules);
        }
    }

    const Problem& problem() const { return problem_; }

private:
    template <Record R>
    static constexpr std::array<std::string_view, field_count<R>> names_of(Hidden hidden) {
        std::array<std::string_view, field_count<R>> names{};
        for_each_field<R>([&]<typename F>(F) {
            if (!F::rules.hidden || hidden == Hidden::written) names[F::index] = F::name;
        });
        return names;
    }

    /// `given`: of a Patch. A record may define tidy() to bring a request's values into their standard form.
    template <Record R>
    void read_members(const boost::json::object& object, R& into, const Place& outer,
                      std::vector<std::string>* given = nullptr) {
        static constexpr auto all_names = names_of<R>(Hidden::written), names = names_of<R>(Hidden::left_out);
        if (source_ == Source::request && form_ == nullptr) allow_only(object, outer, names);
        std::array<const boost::json::value*, field_count<R>> members{};
        find_members(object, all_names, members);
        for_each_field<R>([&]<typename F>(F) {
            if constexpr (!F::name.empty()) {
                const Place at{F::name, &outer};
                const auto* member = members[F::index];
                if (member != nullptr && given != nullptr) given->emplace_back(F::name);
                if (source_ == Source::request && (F::rules.read_only || F::rules.hidden)) return;
                if (member == nullptr) {
                    if (given == nullptr && !F::rules.optional && F::rules.since == 0 &&
                        !is_optional<typename F::Type> && !(is_list<typename F::Type> && form_ != nullptr))
                        fail(at, "is missing", "required");
                } else if (given == nullptr || !F::rules.optional || !member->is_null()) {
                    read(*member, F::of(into), at, F::rules);
                }
            }
        });
        if (form_ != nullptr) allow_only(object, outer, names); // a form lists its own fields first
        if constexpr (requires { into.tidy(); })
            if (source_ == Source::request) into.tidy();
    }

    /// Sets `members[i]` to the member with `names[i]`, if the object has one.
    void find_members(const boost::json::object& object, std::span<const std::string_view> names,
                      std::span<const boost::json::value*> members) const;
    const boost::json::object* object_of(const boost::json::value& json, const Place& at);
    const boost::json::array* array_of(const boost::json::value& json, const Place& at, const Rules& rules);
    std::int64_t integer_of(const boost::json::value& json, const Place& at, const Rules& rules);
    std::string text_of(const boost::json::value& json, const Place& at, const Rules& rules);
    base::WallTime time_of(const boost::json::value& json, const Place& at);
    void allow_only(const boost::json::object& object, const Place& at,
                    std::span<const std::string_view> names);
    void fail(const Place& at, std::string_view what, std::string_view code = "type");

    Source source_;
    Form* form_ = nullptr;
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
