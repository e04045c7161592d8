#pragma once
/// \file
/// Full-text search over short texts, with SQLite's FTS5 in memory: always as current as the state it
/// indexes, and independent of the disk. docs/design/books.md explains the methods.
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "roles/catalog/search/text_query.hpp"

namespace bookstore::storage {

/// Replaces each term that `text` lacks by its nearest word. Returns the new query and the number of edits;
/// nothing if that takes too many.
std::optional<std::pair<std::string, std::size_t>> fit_query(const TextQuery& query, std::string_view text);

/// Does not store the texts. All results depend only on the texts that are in the index now. Callbacks must
/// not use the index. Thread: the loop.
class TextIndex {
public:
    enum class Direction : std::uint8_t { rising, falling };
    /// Returns false to stop. Unless `certain`, the caller has to ask TextQuery::matches().
    using Visit = std::function<bool(std::uint64_t id, bool certain)>;
    /// The text of an id; nothing if the caller does not want to find it.
    using TextOf = std::function<std::optional<std::string>(std::uint64_t id)>;

    struct Correction {
        std::string words;    ///< a query
        std::uint64_t id = 0; ///< a text that it finds
    };

    TextIndex();
    ~TextIndex();

    void add(std::uint64_t id, std::string_view text);
    /// `text` is the one that was added under `id`.
    void remove(std::uint64_t id, std::string_view text);

    /// Visits the ids of all texts that match, and perhaps of others, beginning behind `after`; with 0, at
    /// the first one in that direction.
    void find(const TextQuery& query, std::uint64_t after, Direction direction, const Visit& visit) const;

    /// For a query that finds nothing: queries that differ from it by one or two letters, or by a blank, and
    /// find something. All have the same number of changes, the lowest that was found. A query appears once
    /// for each of its texts in a sample. Numbers are not corrected.
    std::vector<Correction> corrections(const TextQuery& query, const TextOf& text_of) const;

    /// An estimate of the texts that have `term`; with 0, none has it.
    std::size_t count(const TextQuery::Term& term) const;
    /// For a query that finds nothing: a sample of the texts that have some of its rarest terms.
    std::vector<std::uint64_t> partial_matches(const TextQuery& query,
                                               const std::function<bool(std::uint64_t id)>& is_wanted) const;

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

} // namespace bookstore::storage
