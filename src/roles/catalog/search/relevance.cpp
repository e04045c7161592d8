#include "roles/catalog/search/relevance.hpp"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>

#include <boost/algorithm/string/replace.hpp>

#include <bookstore/platform/base/text.hpp>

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

/// Whether `term` is a word such as "in" or "for". It counts in a match, but is too common to find a book.
bool is_function_word(const TextQuery::Term& term) {
    constexpr std::string_view words =
        "in on at to for with into or as is are was it i you my your his her our not no "
        "im am an auf aus bei mit nach zu zum zur vom den dem des einer eines ist oder "
        "du au aux en dans sur pour avec sans ou est l d";
    return is_filler(term) || has_phrase(words, term.word);
}

constexpr std::string_view volume_words = "book volume vol part no number nr band bd buch teil tome livre";

/// The words that tell one series from another: "narnia" of "The Chronicles of Narnia".
std::string series_key(std::string_view text) {
    TextQuery name = without_fillers(TextQuery(title_key(text)));
    std::erase_if(name.terms, [](const TextQuery::Term& term) {
        return has_phrase(volume_words, term.word) ||
               has_phrase("series trilogy saga chronicles reihe serie", term.word);
    });
    return name.text();
}

} // namespace

Volume Volume::of(std::string_view text) {
    constexpr std::array<std::string_view, 20> numerals{
        "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten",
        "i",   "ii",  "iii",   "iv",   "v",    "vi",  "vii",   "viii",  "ix",   "x"};
    text = text.substr(0, text.find_last_not_of(' ') + 1);
    const std::size_t digits =
        std::min(text.find_first_not_of(".-", text.find_last_not_of("0123456789.-") + 1), text.size());
    std::string name = title_key(text.substr(0, digits));
    const auto last_word = [&] { return std::string_view(name).substr(name.rfind(' ') + 1); };
    const auto numeral = std::ranges::find(numerals, last_word()) - numerals.begin();
    const bool is_spelt = digits == text.size() && numeral < std::ssize(numerals);
    if (is_spelt) name.resize(std::min(name.size(), name.rfind(' ')));
    const bool is_marked = has_phrase(volume_words, last_word()) || text.contains('#');
    double number = static_cast<double>(numeral % 10 + 1);
    const char* const end = text.data() + text.size();
    const auto read = std::from_chars(text.data() + digits, end, number);
    if (is_spelt ? !is_marked : read.ec != std::errc() || read.ptr != end || number >= 999) return {};
    return {series_key(name), static_cast<std::uint64_t>(std::lround(number * 10)), is_marked};
}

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
            tells = tells || !is_function_word(query.terms[i]);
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
      series_(series_key(typed)),
      words_(typed),
      whole_words_(words_.completed()),
      telling_(without_fillers(whole_words_)),
      volume_(Volume::of(typed)) {}

bool Relevance::is_title_among(const std::vector<const StoredBook*>& books) const {
    return std::ranges::any_of(books, [&](const StoredBook* book) {
        return same_letters(without_article(main_title_key(*book)), without_article(key_));
    });
}

std::uint64_t Relevance::rank(const StoredBook& book) const {
    const std::string key = title_key(book.title);
    const Match match = std::min(title_match(book, key), author_match(book));
    return std::min(first_rank(match) + key.size(), series_rank(book).value_or(unranked));
}

/// A book may have all words of a query and still not be the one that is meant. The search then adds books
/// that differ only by fillers and two edits: "the year of ice" also finds "Year of Ice". A query that only
/// labels match names a topic, a publisher or a variant.
bool Relevance::may_be_chance(std::uint64_t best) const {
    if (names_volume()) return best >= first_rank(Match::series);
    const bool has_fillers = telling_.terms.size() < words_.terms.size();
    return words_.terms.size() > 1 && best < first_rank(Match::widened) &&
           best >= first_rank(has_fillers ? Match::numbered : Match::whole_words);
}

std::optional<std::uint64_t> Relevance::near_rank(const StoredBook& book) const {
    const auto fitted = storage::fit_query(telling_, searched_text(book));
    if (!fitted) return std::nullopt;
    if (const std::uint64_t plain = rank(book); plain < first_rank(Match::first_words)) return plain;
    const Relevance fit(fitted->first);
    const bool is_title = without_fillers(TextQuery(main_title_key(book))).text() == fit.key_;
    if (!is_title && fit.author_match(book) != Match::author) return std::nullopt;
    return first_rank(fitted->second == 0 ? Match::but_for_fillers : Match::but_for_letters);
}

/// A book has no member for its series, so this reads the title: "Keys (Tom Rook, #2)" or "Tom Rook: Book
/// Two". The volumes follow a book with exactly the series' title, in their order. A title that only ends in
/// a number may be no volume, so "Room: A Novel" precedes "Room 13". A series with a longer name, "Tom Rook
/// and Friends", follows the series "Tom Rook".
std::optional<std::uint64_t> Relevance::series_rank(const StoredBook& book) const {
    const std::string title = boost::replace_all_copy(book.title, " - ", ":");
    std::string_view before;
    for (std::size_t at = 0, end = 0; at < title.size(); at = end + 1) {
        end = std::min(title.find_first_of(":;()[]", at), title.size());
        const std::string_view part = std::string_view(title).substr(at, end - at);
        Volume volume = Volume::of(part);
        if (volume.is_marked && volume.series.empty()) volume.series = series_key(before); // "Rook: Book 2"
        before = part;
        if (!volume.tenths) continue;
        const std::string& name =
            names_volume() && volume.tenths == volume_.tenths ? volume_.series : series_;
        if (!has_phrase(volume.series, name) || (volume.series != name && !name.contains(' '))) continue;
        return first_rank(volume.is_marked || part != title ? Match::series : Match::numbered) +
               (volume.series == name ? 0 : ranks_per_kind / 2) + *volume.tenths;
    }
    return std::nullopt;
}

Relevance::Match Relevance::title_match(const StoredBook& book, std::string_view key) const {
    if (same_letters(key, key_))
        return base::fold(book.title, base::Umlauts::as_base_letter) == folded_ ? Match::title
                                                                                : Match::title_but_for_signs;
    const std::string main = main_title_key(book);
    if (same_letters(main, key_))
        return main == key_before(book.title, "([") ? Match::title_but_for_series : Match::main_title;
    if (same_letters(without_article(main), key_) || without_article(main) == without_article(key_))
        return Match::main_title_but_for_article;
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
