#pragma once

/// \file
/// A record is a plain struct with a list of its fields. Its bytes (codec.hpp), its JSON (json.hpp,
/// json_reader.hpp), its row (row.hpp) and its validation follow from that list:
///
///     struct Line {
///         ItemId item{};
///         std::int64_t quantity = 1;
///         static constexpr auto fields() {
///             return list(field("item", &Line::item, {.min = 1}),
///                         field("quantity", &Line::quantity, {.min = 1, .max = 99, .optional = true}));
///         }
///     };
///
/// A field that is never in JSON or in a row needs no name: list(&Sell::key, &Sell::lines).

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace bookstore::record {

/// One of the texts that a field can have, with the feature level that added it.
struct Word {
    constexpr Word(std::string_view word, std::uint64_t level) : text(word), since(level) {}
    std::string_view text;
    std::uint64_t since;
};

/// Does not compile unless `words` has the text.
consteval std::string_view word(const auto& words, std::string_view text) {
    return std::ranges::find(words, text, &Word::text)->text;
}

/// No group reaches the level of a text that `Words` lacks, so leaders refuse a command that has one.
template <const auto& Words>
std::uint64_t level_in(std::string_view text) {
    for (const Word& known : Words)
        if (known.text == text) return known.since;
    return text.empty() ? 1 : UINT64_MAX;
}

struct Rules {
    /// Bounds of a number, of the bytes of a text, or of the length of a list.
    std::int64_t min = std::numeric_limits<std::int64_t>::min();
    std::int64_t max = std::numeric_limits<std::int64_t>::max();
    /// The feature level that added the field to a released record. Such fields come last in the list, and
    /// their default is zero or empty. A record with the default keeps the bytes and the row hash that it
    /// had.
    std::uint64_t since = 0;
    bool optional = false;  ///< JSON may lack it, and does when it has its default
    bool read_only = false; ///< the shop sets it; a value in a request is ignored
    bool hidden = false;    ///< stored, but not in the API
    bool fixed = false;     ///< a number in 8 bytes instead of a varint
    bool free_text = false; ///< a text that is not validated
    bool lines = false;     ///< a text that may have line breaks and tabs
    bool binary = false;    ///< free text with any bytes
    bool indexed = false;   ///< archived rows can be selected by this column
    std::uint64_t (*level_of)(std::string_view) = nullptr; ///< level_in(), for a text that is a Word
    const char* or_word = nullptr; ///< a number in JSON may be this text instead, and then is `word_number`
    bool or_number = false;        ///< a request may give this text field as a JSON number
};

inline constexpr std::int64_t word_number = std::numeric_limits<std::int64_t>::min();

/// The rules of an optional field that a feature level has added. base/feature_level.hpp lists the levels.
constexpr Rules optional_since(std::uint64_t level) {
    return {.since = level, .optional = true};
}

/// The same for a field that is stored, but not in the API.
constexpr Rules hidden_since(std::uint64_t level) {
    return {.since = level, .optional = true, .hidden = true};
}

template <typename Member>
struct Field {
    std::string_view name;
    Member member;
    Rules rules;
};

template <typename Owner, typename T>
constexpr Field<T Owner::*> field(std::string_view name, T Owner::* member, Rules rules = {}) {
    return {name, member, rules};
}

template <typename Owner, typename T>
constexpr Field<T Owner::*> field(T Owner::* member, Rules rules = {}) {
    return {{}, member, rules};
}

template <typename Member>
constexpr Field<Member> field(Field<Member> complete) {
    return complete;
}

/// A list of fields. std::tuple would take several times as long to compile.
template <std::size_t Index, typename F>
struct Slot {
    F field;
};
template <typename... Slots>
struct List : Slots... {
    static constexpr std::size_t size = sizeof...(Slots);
};
template <std::size_t Index, typename F>
constexpr F field_at(const Slot<Index, F>& slot) {
    return slot.field;
}

template <std::size_t... I, typename... F>
constexpr List<Slot<I, F>...> numbered(std::index_sequence<I...>, F... fields) {
    return {Slot<I, F>{fields}...};
}

constexpr auto list(auto... fields) {
    return numbered(std::make_index_sequence<sizeof...(fields)>(), field(fields)...);
}

template <typename... A, typename... B>
constexpr auto operator+(const List<A...>& first, const List<B...>& second) {
    return list(static_cast<const A&>(first).field..., static_cast<const B&>(second).field...);
}

/// The fields from `First` on, at most `Count`.
template <std::size_t First, std::size_t Count = SIZE_MAX>
constexpr auto slice(auto fields) {
    return [&]<std::size_t... I>(std::index_sequence<I...>) {
        return list(field_at<First + I>(fields)...);
    }(std::make_index_sequence<std::min(Count, decltype(fields)::size - First)>());
}

template <typename T>
concept Record = requires { T::fields(); };

template <typename T>
concept Number = std::is_integral_v<T> || std::is_enum_v<T>;

template <typename T>
inline constexpr bool is_list = false;
template <typename T>
inline constexpr bool is_list<std::vector<T>> = true;

template <typename T>
inline constexpr bool is_optional = false;
template <typename T>
inline constexpr bool is_optional<std::optional<T>> = true;

template <Record R>
inline constexpr auto fields_of = R::fields();

/// The field `I` of `R`, as constants.
template <Record R, std::size_t I>
struct FieldOf {
    static constexpr std::size_t index = I;
    static constexpr std::string_view name = field_at<I>(fields_of<R>).name;
    static constexpr Rules rules = field_at<I>(fields_of<R>).rules;
    static constexpr auto member = field_at<I>(fields_of<R>).member;
    using Type = std::remove_cvref_t<decltype(std::declval<R>().*member)>;

    static auto& of(auto& record) { return record.*member; }

    static bool is_default(const R& record) {
        if constexpr (is_optional<Type>) {
            return !of(record).has_value();
        } else if constexpr (requires { of(record).empty(); }) {
            return of(record).empty();
        } else {
            static const Type initial = R().*member;
            return of(record) == initial;
        }
    }
};

template <Record R>
inline constexpr std::size_t field_count = fields_of<R>.size;

/// Calls `visit` with the FieldOf each field, in order.
template <Record R>
constexpr void for_each_field(auto&& visit) {
    [&]<std::size_t... I>(std::index_sequence<I...>) {
        (visit(FieldOf<R, I>()), ...);
    }(std::make_index_sequence<field_count<R>>());
}

/// The number of fields that the record had when it was first released.
template <Record R>
inline constexpr std::size_t original_count = [] {
    std::size_t count = 0;
    for_each_field<R>([&]<typename F>(F) { count += F::rules.since == 0 ? 1 : 0; });
    return count;
}();

/// Calls `visit` with the outermost parts of `value` that it accepts.
template <typename T>
void walk(const T& value, auto& visit) {
    if constexpr (requires { visit(value); }) {
        visit(value);
    } else if constexpr (Record<T>) {
        for_each_field<T>([&]<typename F>(F) { walk(F::of(value), visit); });
    } else if constexpr (is_list<T>) {
        for (const auto& element : value)
            walk(element, visit);
    } else if constexpr (is_optional<T>) {
        if (value) walk(*value, visit);
    }
}

/// The names of the fields that differ, except read-only ones.
template <Record R>
std::vector<std::string> differences(const R& one, const R& other) {
    std::vector<std::string> names;
    for_each_field<R>([&]<typename F>(F) {
        if (!F::rules.read_only && F::of(one) != F::of(other)) names.emplace_back(F::name);
    });
    return names;
}

// ---- Validation ----

/// The fault of a value, as a sentence for the client. Nothing: it is valid.
using Problem = std::optional<std::string>;

Problem problem_with_number(std::string_view name, std::int64_t number, const Rules& rules);
/// A valid text is UTF-8 without control characters.
Problem problem_with_text(std::string_view name, std::string_view text, const Rules& rules);
Problem problem_with_length(std::string_view name, std::size_t length, const Rules& rules);

/// Checks `value` against `rules`, and a record against those of its fields. Then calls the record's
/// problem(), if it has one, for rules that concern several fields.
template <typename T>
Problem check(const T& value, std::string_view name = {}, const Rules& rules = {}) {
    Problem problem;
    if constexpr (Record<T>) {
        for_each_field<T>([&]<typename F>(F) {
            if constexpr (!F::name.empty())
                if (!problem && !(F::rules.optional && F::is_default(value)))
                    problem = check(F::of(value), F::name, F::rules);
        });
        if constexpr (requires { value.problem(); })
            if (!problem) problem = value.problem();
    } else if constexpr (is_list<T>) {
        problem = problem_with_length(name, value.size(), rules);
        for (auto element = value.begin(); element != value.end() && !problem; ++element)
            problem = check(*element, name);
    } else if constexpr (is_optional<T>) {
        if (value) problem = check(*value, name, rules);
    } else if constexpr (Number<T>) {
        const auto number = static_cast<std::int64_t>(value);
        const bool is_word = rules.or_word != nullptr && number == word_number;
        if (!is_word && (number < rules.min || number > rules.max))
            problem = problem_with_number(name, number, rules);
    } else if (!rules.binary && !rules.free_text) {
        problem = problem_with_text(name, value, rules);
    }
    return problem;
}

/// Some fields of a record. In JSON it is a merge patch (RFC 7396): null stands for the default of a field
/// that is Rules::optional.
template <Record R>
struct Patch {
    R values{};
    std::vector<std::string> members = {}; ///< the names of the fields that count
    static constexpr auto fields() { return list(&Patch::values, &Patch::members); }
    bool operator==(const Patch&) const = default;

    bool has(std::string_view name) const { return std::ranges::contains(members, name); }

    /// `Target` is `R` or a base of it.
    template <Record Target>
    void apply_to(Target& target) const {
        for_each_field<Target>([&]<typename F>(F) {
            if (has(F::name)) F::of(target) = F::of(values);
        });
    }

    Problem problem() const {
        Problem found;
        for_each_field<R>([&]<typename F>(F) {
            if (!found && has(F::name) && !(F::rules.optional && F::is_default(values)))
                found = check(F::of(values), F::name, F::rules);
        });
        if constexpr (requires { values.problem(); })
            if (!found) found = values.problem();
        return found;
    }
};

template <typename T>
inline constexpr bool is_patch = false;
template <typename R>
inline constexpr bool is_patch<Patch<R>> = true;

} // namespace bookstore::record
