#pragma once

/// \file
/// Access to `ledger.db`, shared by the code that builds its tables from the journal.

#include <map>

#include <bookstore/platform/base/feature_level.hpp>
#include <bookstore/platform/base/hash.hpp>
#include <bookstore/platform/record/codec.hpp>

#include "raft/storage/sqlite.hpp"

namespace bookstore::roles::order {

/// Raise it when the tables, the postings, the figures or the flags change: replicas then build a new file.
inline constexpr std::uint64_t ledger_format = 16;

/// Includes the format, so a value of another release counts as damaged.
inline std::string ledger_checksum(std::string_view bytes) {
    base::ByteWriter out;
    out.u64(base::hash64(bytes) + (ledger_format << 32 | base::feature_level));
    return out.take();
}

std::string sealed(const auto& value) {
    const std::string bytes = record::encode(value);
    return ledger_checksum(bytes) + bytes;
}

template <typename T>
T unsealed(std::string_view stored) {
    const std::string_view bytes = stored.substr(std::min(stored.size(), sizeof(std::uint64_t)));
    T value{};
    if (!stored.starts_with(ledger_checksum(bytes)) || !record::Decoder().decode(bytes, value))
        throw std::runtime_error("a value is damaged, or from another release");
    return value;
}

/// Thread: any one at a time; blocks. Failures throw std::runtime_error.
class LedgerTables {
public:
    using Statement = storage::sqlite::Statement;

    explicit LedgerTables(const std::string& path) : database(path) {}

    /// The statement for the literal `text`, with `values` bound. Texts must outlive its run.
    Statement& sql(std::string_view text, const auto&... values) {
        Statement& statement = statements_.try_emplace(text, database, "use the ledger", text).first->second;
        [[maybe_unused]] int at = 0;
        (bind(statement, at++, values), ...);
        return statement;
    }

    template <typename T>
    std::optional<T> find(std::string_view text, const auto&... values) {
        std::optional<T> found;
        sql(text, values...).each([&](const Statement& row) { found = unsealed<T>(row.text(0)); });
        return found;
    }

    storage::sqlite::Database database;

private:
    static void bind(Statement& statement, int at, const std::string& bytes) {
        statement.bind_blob(at, bytes);
    }
    static void bind(Statement& statement, int at, const auto& value) {
        statement.bind(at, static_cast<std::int64_t>(value));
    }

    std::map<std::string_view, Statement> statements_;
};

} // namespace bookstore::roles::order
