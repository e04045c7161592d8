#pragma once
/// \file
/// Rows as bytes, for snapshots in memory and for the fuzzer.
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/platform/base/state_machine.hpp>

namespace bookstore::test {

inline void write_row(base::ByteWriter& out, std::uint8_t table, const base::Row& row) {
    out.u8(table);
    for (const base::Value& value : row) {
        if (const auto* number = std::get_if<std::int64_t>(&value))
            out.zigzag(*number);
        else
            out.string(std::get<std::string>(value));
    }
}

inline base::Row read_values(base::ByteReader& in, std::span<const base::Column> columns) {
    base::Row row;
    for (const base::Column& column : columns) {
        if (column.type == base::ColumnType::integer)
            row.emplace_back(in.zigzag());
        else
            row.emplace_back(std::string(in.string()));
    }
    return row;
}

/// False when `bytes` are not what write_row() wrote; some rows may have been visited.
inline bool read_rows(std::string_view bytes, std::span<const base::Table> tables,
                      const std::function<void(std::uint8_t table, const base::Row& row)>& visit) {
    base::ByteReader in(bytes);
    while (in.remaining() > 0) {
        const std::uint8_t table = in.u8();
        if (table >= tables.size()) return false;
        const base::Row row = read_values(in, tables[table].columns);
        if (in.failed()) return false;
        visit(table, row);
    }
    return in.complete();
}

} // namespace bookstore::test
