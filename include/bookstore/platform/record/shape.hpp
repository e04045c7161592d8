#pragma once

/// \file
/// Describes the JSON form of a type with compile-time constants. Each route stores the shapes of its body
/// and its answer, and docs/openapi.json is generated from them.

#include <span>

#include <bookstore/platform/base/time.hpp>
#include <bookstore/platform/record/fields.hpp>

namespace bookstore::record {

struct Shape {
    enum class Kind : std::uint8_t { text, number, flag, time, list, optional, record, patch };

    struct Member {
        std::string_view name = {};
        const Rules* rules = nullptr;
        const Shape* shape = nullptr;
        std::int64_t (*initial)() = nullptr; ///< returns the default of an optional number
    };

    Kind kind = Kind::text;
    const Shape* inner = nullptr;         ///< of a list, an optional or a patch
    std::span<const Member> members = {}; ///< of a record; omits fields that never appear in JSON
};

template <typename T>
consteval Shape describe();

template <typename T>
inline constexpr Shape shape_of = describe<T>();

template <Record R, typename F>
std::int64_t initial_number() {
    return static_cast<std::int64_t>(R().*F::member);
}

/// A pair: an array with the JSON members of R, and the number of its elements in use.
template <Record R>
inline constexpr auto members_of = [] {
    std::pair<std::array<Shape::Member, field_count<R>>, std::size_t> found;
    for_each_field<R>([&]<typename F>(F) {
        if constexpr (!F::name.empty() && !F::rules.hidden) {
            using Type = F::Type;
            Shape::Member& member = found.first[found.second++] = {F::name, &F::rules, &shape_of<Type>};
            if constexpr (F::rules.optional && std::is_integral_v<Type> && !std::is_same_v<Type, bool>)
                member.initial = &initial_number<R, F>;
        }
    });
    return found;
}();

template <typename T>
consteval Shape describe() {
    using Kind = Shape::Kind;
    if constexpr (is_patch<T>)
        return {Kind::patch, &shape_of<decltype(T::values)>};
    else if constexpr (Record<T>)
        return {Kind::record, nullptr, {members_of<T>.first.data(), members_of<T>.second}};
    else if constexpr (is_list<T> || is_optional<T>)
        return {is_list<T> ? Kind::list : Kind::optional, &shape_of<typename T::value_type>};
    else if constexpr (std::is_same_v<T, bool>)
        return {Kind::flag};
    else if constexpr (std::is_same_v<T, base::WallTime>)
        return {Kind::time};
    else
        return {Number<T> ? Kind::number : Kind::text};
}

} // namespace bookstore::record
