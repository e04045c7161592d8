#pragma once
/// \file
/// How well a book fits a query, and which words of a query matter. Cached pages stay valid through the sales
/// and prices of other books, so only texts count.
#include <array>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "roles/catalog/search/book_index.hpp"

namespace bookstore::roles::catalog {

/// People leave these out when they type a title.
inline constexpr std::array<std::string_view, 10> articles{"the ", "a ",  "an ", "der ", "die ",
                                                           "das ", "le ", "la ", "les ", "el "};

bool book_matches(const storage::TextQuery& words, const shop::StoredBook& book);

/// `query` without words such as "by", "the" and "paperback", which people add to a title.
storage::TextQuery without_fillers(storage::TextQuery query);

/// The terms of `query` that the best-fitting book of `sample` has; none if the books only have its fillers.
storage::TextQuery most_telling_part(const storage::TextQuery& query,
                                     const std::vector<const shop::StoredBook*>& sample,
                                     const storage::TextIndex& index);

/// A place in a series: "Tom Rook, Book Two" is {"tom rook", 20}.
struct Volume {
    std::string series;
    std::optional<std::uint64_t> tenths; ///< a story between two volumes has a number such as 2.5
    bool is_marked = false;              ///< by "#" or a word such as "book"

    static Volume of(std::string_view text);
};

/// Ranks the books that match a query; a lower rank is better.
class Relevance {
public:
    static constexpr std::uint64_t unranked = std::numeric_limits<std::uint32_t>::max();

    explicit Relevance(std::string_view typed);

    const std::string& key() const { return key_; }
    const storage::TextQuery& words() const { return words_; }

    /// Whether the query is the title of one of the books, but for its article, subtitle or series.
    bool is_title_among(const std::vector<const shop::StoredBook*>& books) const;
    /// Among equal kinds of match, the earlier volume or the shorter title wins.
    std::uint64_t rank(const shop::StoredBook& book) const;
    static std::uint64_t kind_of(std::uint64_t rank) { return rank / ranks_per_kind; }

    /// Whether a book that lacks a word of the query may be better than the match with the rank `best`.
    bool may_be_chance(std::uint64_t best) const;
    /// For a book that lacks a word: nothing unless the query is nearly its title or its author's name.
    std::optional<std::uint64_t> near_rank(const shop::StoredBook& book) const;
    /// Nothing unless the query names the book's series: alone, or with the book's number.
    std::optional<std::uint64_t> series_rank(const shop::StoredBook& book) const;
    bool names_volume() const { return volume_.tenths && !volume_.series.empty(); }

private:
    static constexpr std::uint64_t ranks_per_kind = 20'000;

    enum class Match : std::uint8_t {
        author,
        title,
        title_but_for_signs,
        title_but_for_series,
        surname,
        series,
        main_title, ///< the title without subtitle and series
        main_title_but_for_article,
        numbered, ///< "Room 13" for "room": perhaps a series
        first_words,
        main_title_and_more, ///< the query has further words, such as the author's name
        but_for_fillers,
        whole_words,
        first_letters,
        but_for_letters,
        other,
        widened, ///< only by a label, or by another spelling of a number
    };

    static std::uint64_t first_rank(Match kind) { return static_cast<std::uint64_t>(kind) * ranks_per_kind; }
    Match title_match(const shop::StoredBook& book, std::string_view key) const;
    Match author_match(const shop::StoredBook& book) const;

    std::string folded_, key_, series_;
    storage::TextQuery words_, whole_words_, telling_;
    Volume volume_;
};

} // namespace bookstore::roles::catalog
