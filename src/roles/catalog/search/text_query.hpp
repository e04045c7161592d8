#pragma once
/// \file
/// The words of texts and of queries, and the rule by which a query finds a text.
///
/// Words are compared as base::fold() writes them. Signs within a word are ignored ("gardener's",
/// "gardeners") unless they belong to it: "C++", "C#", ".NET". No input is an error or an operator.
#include <string>
#include <string_view>
#include <vector>

namespace bookstore::storage {

/// In a text, the words after this character are labels, such as a book's topic. Only
/// TextQuery::widened() finds them.
inline constexpr char labels_follow = '\x1e';

/// A text matches when it has every term. The last term may be the beginning of a word.
struct TextQuery {
    /// One way to write a term: a word, or several in a row.
    struct Spelling {
        std::vector<std::string> words;
        bool is_prefix = false; ///< only with a single word
        bool operator==(const Spelling&) const = default;
    };
    struct Term {
        std::string text;                ///< as typed, but folded: "well-known"
        std::string word;                ///< "wellknown"; empty in scripts without blanks, such as Chinese
        std::vector<Spelling> spellings; ///< none for a lone "&", which every text has
    };

    explicit TextQuery(std::string_view typed);

    /// False for every text when the query has no word.
    bool matches(std::string_view text) const;
    /// The same query with a complete last word.
    TextQuery completed() const;
    /// Also finds whole words of labels, numbers by their English, German and French words, and the reverse.
    TextQuery widened() const;
    /// The texts of the terms, with blanks between them.
    std::string text() const;

    std::vector<Term> terms;
};

/// The words under which a text is found. They consist of letters, digits and the signs "+#.".
class TextWords {
public:
    explicit TextWords(std::string_view text);

    /// The words with a blank or a control character before each.
    const std::string& line() const { return line_; }
    /// With repetitions. The views are valid as long as this object.
    std::vector<std::string_view> all() const;
    bool has(const TextQuery::Term& term) const;

private:
    bool has(const TextQuery::Spelling& spelling) const;

    std::string line_;
};

} // namespace bookstore::storage
