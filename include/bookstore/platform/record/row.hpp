#pragma once

/// \file
/// Records as rows of a table: a column for each field, the first one the key. Numbers and texts are stored
/// as themselves, other values as JSON, or as an empty text when they have their default.

#include <array>

#include <bookstore/platform/base/state_machine.hpp>
#include <bookstore/platform/record/json_reader.hpp>

namespace bookstore::record {

template <Record R>
inline constexpr auto columns_of = [] {
    std::array<base::Column, field_count<R>> columns{};
    for_each_field<R>([&]<typename F>(F) {
        using enum base::ColumnType;
        const auto type = Number<typename F::Type> ? integer : F::rules.binary ? blob : text;
        columns[F::index] = {F::name, type, F::rules.since, F::rules.indexed};
    });
    return columns;
}();

/// Gives the values of the row to `to`, a base::RowChanges or base::RowHasher.
template <Record R>
void write_row(auto& to, std::uint8_t table, const R& record) {
    std::size_t count = original_count<R>;
    for_each_field<R>([&]<typename F>(F) {
        if constexpr (F::rules.since > 0)
            if (!F::is_default(record)) count = F::index + 1;
    });
    to.begin(table, count);
    for_each_field<R>([&]<typename F>(F) {
        if (F::index >= count) return;
        if constexpr (Number<typename F::Type>)
            to.add(static_cast<std::int64_t>(F::of(record)));
        else if constexpr (std::is_convertible_v<typename F::Type, std::string_view>)
            to.add(std::string_view(F::of(record)));
        else
            to.add(F::is_default(record) ? std::string() : to_json(F::of(record), Hidden::written));
    });
}

/// Reads a stored row value by value. Errors are std::runtime_error and name the table, the row and the
/// column.
class RowReader {
public:
    /// Throws when the number of values is wrong. `table` and `row` outlive the reader.
    RowReader(const base::Table& table, const base::Row& row);

    std::int64_t integer();
    std::int64_t integer(std::int64_t min, std::int64_t max);
    /// A positive integer.
    std::uint64_t number();
    const std::string& text();

    /// The whole row, validated.
    template <Record R>
    R record() {
        R record{};
        for_each_field<R>([&]<typename F>(F) {
            if (F::index >= row_.size()) return;
            using Type = F::Type;
            if constexpr (Number<Type>) {
                F::of(record) = static_cast<Type>(integer());
            } else if constexpr (std::is_convertible_v<Type, std::string_view>) {
                F::of(record) = text();
            } else if (const std::string& json = text(); !json.empty()) {
                auto parsed = parse_json<Type>(json, Source::own);
                if (!parsed.value) reject("is not in its format");
                F::of(record) = std::move(*parsed.value);
            }
        });
        if (const auto problem = check(record)) reject_row(*problem);
        return record;
    }

    /// Reports that the value read last is invalid; `reason` follows the column's name.
    [[noreturn]] void reject(const char* reason) const;
    [[noreturn]] void reject_row(const std::string& problem) const;

private:
    const base::Table& table_;
    const base::Row& row_;
    std::size_t next_ = 0;
};

/// Appends the numbers and texts in `value` to `row`, to be hashed. Leaves out read-only fields, records of
/// the type `Ignored`, and added fields that have their default.
template <typename Ignored, typename T>
void flatten(const T& value, base::Row& row) {
    if constexpr (std::is_same_v<T, Ignored>) {
        return;
    } else if constexpr (Record<T>) {
        for_each_field<T>([&]<typename F>(F) {
            if constexpr (F::rules.since > 0 && !F::rules.read_only) {
                if (F::is_default(value)) return;
                row.emplace_back(static_cast<std::int64_t>(F::index));
            }
            if constexpr (!F::rules.read_only) flatten<Ignored>(F::of(value), row);
        });
    } else if constexpr (is_list<T>) {
        flatten<Ignored>(value.size(), row);
        for (const auto& element : value)
            flatten<Ignored>(element, row);
    } else if constexpr (is_optional<T>) {
        flatten<Ignored>(value.has_value(), row);
        flatten<Ignored>(value.value_or(typename T::value_type()), row);
    } else if constexpr (Number<T>) {
        row.emplace_back(static_cast<std::int64_t>(value));
    } else {
        row.emplace_back(value);
    }
}

} // namespace bookstore::record
