#pragma once
/// \file
/// How well a book fits a query, and which words of a query matter. Cached pages stay valid through the sales
/// and prices of other books, so only texts count.
#include <array>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "roles/catalog/book_index.hpp"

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

/// Ranks the books that match a query; a lower rank is better.
class Relevance {
public:
    static constexpr std::uint64_t unranked = std::numeric_limits<std::uint32_t>::max();

    explicit Relevance(std::string_view typed);

    const std::string& key() const { return key_; }
    const storage::TextQuery& words() const { return words_; }

    /// Whether the query is the title of one of the books, but for its article, subtitle or series.
    bool is_title_among(const std::vector<const shop::StoredBook*>& books) const;
    /// Among equal kinds of match, the shorter title wins.
    std::uint64_t rank(const shop::StoredBook& book) const;
    static std::uint64_t kind_of(std::uint64_t rank) { return rank / ranks_per_kind; }

private:
    static constexpr std::uint64_t ranks_per_kind = PagePosition::title_bytes_max + 1;

    enum class Match : std::uint8_t {
        author,
        title,
        title_but_for_signs,
        title_but_for_series,
        surname,
        main_title, ///< the title without subtitle and series
        main_title_but_for_article,
        first_words,
        main_title_and_more, ///< the query has further words, such as the author's name
        whole_words,
        first_letters,
        other,
        widened, ///< only by a label, or by another spelling of a number
    };

    Match title_match(const shop::StoredBook& book, std::string_view key) const;
    Match author_match(const shop::StoredBook& book) const;

    std::string folded_, key_;
    storage::TextQuery words_, whole_words_;
};

} // namespace bookstore::roles::catalog
