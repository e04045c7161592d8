#pragma once
/// \file
/// The distinct words of a text index, to find words that begin alike or are spelled alike. SQLite's own
/// list of them (fts5vocab) reads all occurrences of each word. All words are valid UTF-8.
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/btree_map.h>

namespace bookstore::storage {

/// The number of code points.
std::size_t letter_count(std::string_view word);

/// Counts the letters to insert, delete, replace or swap with their neighbour to turn one word into others
/// (optimal string alignment). Reuses its work for consecutive words with a common beginning.
class EditDistance {
public:
    struct Result {
        std::size_t edits = 0; ///< above `edits_max`: too many
        /// No word that begins with so many bytes of the other word is near enough. 0: some may be.
        std::size_t hopeless_bytes = 0;
    };

    EditDistance(std::string_view word, std::size_t edits_max);
    Result to(std::string_view other);

private:
    /// Computes the row of the last letter of `other_`, and returns its minimum.
    std::size_t add_row();

    std::u32string word_, other_;
    std::size_t edits_max_;
    /// Row i, column j: the edits between the first i letters of `other_` and the first j of `word_`.
    std::vector<std::size_t> rows_;
};

/// Depends only on the words that are in it now. Views are valid until the next change.
class Vocabulary {
public:
    struct Word {
        std::string_view text;
        std::size_t count = 0; ///< of its occurrences
        std::size_t edits = 0; ///< set by similar()
    };

    void add(std::string_view word);
    /// Removes one occurrence of a word that was added.
    void remove(std::string_view word);
    std::size_t count(std::string_view word) const;

    /// The first `limit` words that begin with `prefix`, in order.
    std::vector<Word> with_prefix(std::string_view prefix, std::size_t limit) const;
    /// Words within `edits_max` edits of `word`: the nearest first, and among those the most frequent.
    /// Examines at most `steps_max` words, beginning with those that have the same first letter.
    std::vector<Word> similar(std::string_view word, std::size_t edits_max, std::size_t steps_max) const;

private:
    absl::btree_map<std::string, std::uint32_t, std::less<>> counts_;
};

} // namespace bookstore::storage
