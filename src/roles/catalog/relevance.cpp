#include "roles/catalog/relevance.hpp"

#include <algorithm>
#include <bit>

#include <bookstore/base/text.hpp>

namespace bookstore::roles::catalog {
namespace {

using shop::StoredBook;
using storage::TextQuery;

std::string_view without_article(std::string_view key) {
    for (const std::string_view article : articles)
        if (key.starts_with(article)) return key.substr(article.size());
    return key;
}

/// People differ about blanks: "Catch-22", "catch22".
bool same_letters(std::string_view a, std::string_view b) {
    const auto letters = [](std::string_view key) {
        std::string joined(key);
        std::erase(joined, ' ');
        return joined;
    };
    return letters(a) == letters(b);
}

/// Whether `words` has `part` as whole words.
bool has_phrase(std::string_view words, std::string_view part) {
    return !part.empty() &&
           (" " + std::string(words) + " ").find(" " + std::string(part) + " ") != std::string::npos;
}

/// The title_key() of the text before the first of `signs`.
std::string key_before(std::string_view text, std::string_view signs) {
    return title_key(text.substr(0, text.find_first_of(signs)));
}

std::string main_title_key(const StoredBook& book) {
    return key_before(book.title, ":;([");
}

bool is_filler(const TextQuery::Term& term) {
    constexpr std::string_view fillers =
        "the a an of and by from book books novel author written edition paperback hardback hardcover isbn "
        "der die das ein eine und von buch roman taschenbuch gebunden le la les un une et de par livre poche "
        "broche";
    return term.spellings.empty() || has_phrase(fillers, term.word);
}

} // namespace

/// The other texts are read only when the title is not enough.
bool book_matches(const TextQuery& words, const StoredBook& book) {
    return words.matches(book.title) || words.matches(searched_text(book));
}

TextQuery without_fillers(TextQuery query) {
    std::erase_if(query.terms, is_filler);
    return query;
}

TextQuery most_telling_part(const TextQuery& query, const std::vector<const StoredBook*>& sample,
                            const storage::TextIndex& index) {
    // A word loses a point for each doubling of its books. A whole title counts less than a further word.
    constexpr std::size_t word_points = 100, filler_points = 25, title_points = 60, leading_title_points = 15;
    std::vector<std::size_t> points;
    points.reserve(query.terms.size());
    for (const TextQuery::Term& term : query.terms)
        points.push_back(is_filler(term)
                             ? filler_points
                             : word_points - static_cast<std::size_t>(std::bit_width(index.count(term))));
    const std::string key = title_key(query.text());
    std::size_t best_score = 0;
    TextQuery best("");
    for (const StoredBook* book : sample) {
        const storage::TextWords words(searched_text(*book));
        const std::string title = main_title_key(*book);
        bool tells = has_phrase(key, without_article(title));
        std::size_t score = tells ? title_points + (key.starts_with(title) ? leading_title_points : 0) : 0;
        for (std::size_t i = 0; i < points.size(); ++i) {
            if (!words.has(query.terms[i])) continue;
            score += points[i];
            tells = tells || points[i] > filler_points;
        }
        if (!tells || score <= best_score) continue;
        best_score = score;
        best = query;
        std::erase_if(best.terms, [&](const TextQuery::Term& term) { return !words.has(term); });
    }
    return best;
}

Relevance::Relevance(std::string_view typed)
    : folded_(base::fold(typed, base::Umlauts::as_base_letter)),
      key_(title_key(typed)),
      words_(typed),
      whole_words_(words_.completed()) {}

bool Relevance::is_title_among(const std::vector<const StoredBook*>& books) const {
    return std::ranges::any_of(books, [&](const StoredBook* book) {
        return same_letters(without_article(main_title_key(*book)), without_article(key_));
    });
}

std::uint64_t Relevance::rank(const StoredBook& book) const {
    const std::string key = title_key(book.title);
    const Match match = std::min(title_match(book, key), author_match(book));
    return static_cast<std::uint64_t>(match) * ranks_per_kind + key.size();
}

Relevance::Match Relevance::title_match(const StoredBook& book, std::string_view key) const {
    if (same_letters(key, key_))
        return base::fold(book.title, base::Umlauts::as_base_letter) == folded_ ? Match::title
                                                                                : Match::title_but_for_signs;
    const std::string main = main_title_key(book);
    if (same_letters(main, key_))
        return main == key_before(book.title, "([") ? Match::title_but_for_series : Match::main_title;
    if (same_letters(without_article(main), key_)) return Match::main_title_but_for_article;
    if (!key.starts_with(key_)) key = without_article(key);
    const bool begins = key.starts_with(key_);
    if (begins && key.substr(key_.size()).starts_with(' ')) return Match::first_words;
    if (has_phrase(key_, without_article(main))) return Match::main_title_and_more;
    if (book_matches(whole_words_, book)) return Match::whole_words;
    if (begins) return Match::first_letters;
    return book_matches(words_, book) ? Match::other : Match::widened;
}

/// A first name alone names no author: "emma" is a title.
Relevance::Match Relevance::author_match(const StoredBook& book) const {
    Match best = Match::widened;
    if (book.details.empty()) return best;
    for (const std::string& author : book.book().authors) {
        if (!whole_words_.matches(author)) continue;
        const std::string name = key_before(author, ",");
        if (words_.terms.size() > 1 || title_key(author) == key_) return Match::author;
        if (name.ends_with(key_)) best = Match::surname;
    }
    return best;
}

} // namespace bookstore::roles::catalog
