#include "roles/catalog/search/text_index.hpp"

#include <algorithm>
#include <limits>
#include <tuple>

#include <bookstore/platform/base/error.hpp>

#include "raft/storage/sqlite.hpp"
#include "roles/catalog/search/vocabulary.hpp"

namespace bookstore::storage {
namespace {

using Term = TextQuery::Term;
using Spelling = TextQuery::Spelling;

/// FTS5 has a separate index for prefixes up to this length.
constexpr std::size_t indexed_letters = 4;
/// A longer prefix of at most this many words is replaced by the words.
constexpr std::size_t words_per_prefix_max = 16;
/// For other prefixes FTS5 first collects all occurrences of all their words. It may do so within these
/// limits.
constexpr std::size_t collected_words_max = 2'000;
constexpr std::size_t collected_occurrences_max = 50'000;
/// FTS5 gets at most this many terms of a query, and words of a term: the rarest. It reads the ids of each.
constexpr std::size_t searched_terms_max = 4;

constexpr std::size_t edits_per_query_max = 2;
constexpr std::size_t two_edits_letters_min = 5; ///< shorter words get one edit
constexpr std::size_t corrected_letters_max = 40;
/// The terms of a query that find the sample of texts for its correction: the rarest.
constexpr std::size_t sampling_terms_max = 3;
constexpr std::size_t similar_words_max = 24;
constexpr std::size_t similar_steps_max = 30'000; ///< for one word
constexpr std::size_t sample_ids_max = 3'000;
constexpr std::size_t sample_texts_max = 300;
constexpr std::size_t respacings_max = 3;

constexpr std::size_t partial_texts_max = 100; ///< for one choice of terms
/// The ids that FTS5 may have to read for all choices of several terms.
constexpr std::size_t partial_ids_max = 300'000;

constexpr auto id_max = static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max());

/// A part of an FTS5 query.
struct Clause {
    std::string text;
    std::size_t count = 0; ///< an estimate of the texts that it finds; with 0 it finds none
    bool certain = true;   ///< it finds only texts that match

    void add_alternative(const Clause& other) {
        if (other.count == 0) return;
        text += (text.empty() ? "" : " OR ") + other.text;
        count += other.count;
        certain = certain && other.certain;
    }
};

bool is_rarer(const Clause& a, const Clause& b) {
    return std::tie(a.count, a.text) < std::tie(b.count, b.text);
}

/// Finds the texts that all `clauses` find.
Clause conjunction(std::vector<Clause> clauses) {
    std::ranges::sort(clauses, is_rarer);
    if (clauses.empty() || clauses.front().count == 0) return {};
    Clause all{"", clauses.front().count, clauses.size() <= searched_terms_max};
    clauses.resize(std::min(clauses.size(), searched_terms_max));
    for (const Clause& clause : clauses) {
        all.text += (all.text.empty() ? "(" : " AND (") + clause.text + ")";
        all.certain = all.certain && clause.certain;
    }
    return all;
}

Clause disjunction(const std::vector<Vocabulary::Word>& words) {
    Clause any;
    for (const Vocabulary::Word& word : words)
        any.add_alternative({sqlite::quoted(word.text), word.count});
    return any;
}

Clause prefix_clause(const Vocabulary& vocabulary, std::string_view prefix) {
    const auto words = vocabulary.with_prefix(prefix, collected_words_max + 1);
    std::size_t count = 0;
    for (const Vocabulary::Word& word : words)
        count += word.count;
    if (letter_count(prefix) <= indexed_letters) return {sqlite::quoted(prefix) + "*", count};
    if (words.size() <= words_per_prefix_max) return disjunction(words);
    if (words.size() <= collected_words_max && count <= collected_occurrences_max)
        return {sqlite::quoted(prefix) + "*", count};
    while (letter_count(prefix) > indexed_letters) // removes a letter's first byte last
        prefix.remove_suffix(1);
    return {sqlite::quoted(prefix) + "*", count, false};
}

Clause term_clause(const Vocabulary& vocabulary, const Term& term) {
    Clause any;
    for (const Spelling& spelling : term.spellings) {
        std::vector<Clause> words;
        for (const std::string& word : spelling.words)
            words.push_back(spelling.is_prefix ? prefix_clause(vocabulary, word)
                                               : Clause{sqlite::quoted(word), vocabulary.count(word)});
        Clause all = conjunction(std::move(words));
        if (spelling.words.size() > 1) all.certain = false; // the index does not know the order of words
        any.add_alternative(all);
    }
    return any;
}

/// The terms that a text must have, each once.
std::vector<const Term*> required_terms(const TextQuery& query) {
    std::vector<const Term*> terms;
    for (const Term& term : query.terms) {
        const auto same = [&](const Term* other) { return other->spellings == term.spellings; };
        if (!term.spellings.empty() && std::ranges::none_of(terms, same)) terms.push_back(&term);
    }
    return terms;
}

Clause query_clause(const Vocabulary& vocabulary, const TextQuery& query) {
    std::vector<Clause> clauses;
    for (const Term* term : required_terms(query))
        clauses.push_back(term_clause(vocabulary, *term));
    return conjunction(std::move(clauses));
}

std::size_t edits_allowed(const Term& term) {
    const std::size_t letters = letter_count(term.word);
    if (term.word.find_first_not_of("0123456789") == std::string::npos || letters > corrected_letters_max)
        return 0;
    return letters < two_edits_letters_min ? 1 : 2;
}

/// Finds texts that may match `query` after a correction. At first only unknown words may be wrong, by one
/// letter. With `wide` they may be wrong by two letters, and known words by one.
Clause sample_clause(const Vocabulary& vocabulary, const TextQuery& query, bool wide) {
    std::vector<std::pair<Clause, const Term*>> terms;
    for (const Term* term : required_terms(query))
        terms.emplace_back(term_clause(vocabulary, *term), term);
    std::ranges::sort(terms, is_rarer, [](const auto& term) -> const Clause& { return term.first; });
    if (terms.size() > edits_per_query_max && terms[edits_per_query_max].first.count == 0) return {};
    terms.resize(std::min(terms.size(), sampling_terms_max));
    std::vector<Clause> clauses;
    for (auto& [clause, term] : terms) {
        const std::size_t wanted = (clause.count == 0 ? 1U : 0U) + (wide ? 1U : 0U);
        if (const std::size_t edits = std::min(wanted, edits_allowed(*term)); edits > 0) {
            auto similar = vocabulary.similar(term->word, edits, similar_steps_max);
            similar.resize(std::min(similar.size(), similar_words_max));
            clause.add_alternative(disjunction(similar));
        }
        clauses.push_back(std::move(clause));
    }
    return conjunction(std::move(clauses));
}

/// Queries in which an unknown word is split into two known ones, or joined with its neighbour to a known
/// one.
std::vector<std::string> respacings(const Vocabulary& vocabulary, const TextQuery& query) {
    const std::vector<Term>& terms = query.terms;
    std::vector<std::string> found;
    const auto replace = [&](std::size_t first, std::size_t last, const std::string& words) {
        if (found.size() == respacings_max) return;
        std::string& typed = found.emplace_back();
        for (std::size_t i = 0; i < terms.size(); i = (i == first ? last : i) + 1)
            typed.append(i == 0 ? "" : " ").append(i == first ? words : terms[i].text);
    };
    const auto known = [&](const std::string& word) { return vocabulary.count(word) > 0; };
    for (std::size_t i = 0; i < terms.size(); ++i) {
        if (edits_allowed(terms[i]) == 0) continue;
        const std::string& word = terms[i].word;
        if (i + 1 < terms.size() && !terms[i + 1].word.empty() && known(word + terms[i + 1].word))
            replace(i, i + 1, word + terms[i + 1].word);
        if (known(word)) continue;
        for (std::size_t at = 1; at < word.size(); ++at)
            if (known(word.substr(0, at)) && known(word.substr(at)))
                replace(i, i, word.substr(0, at) + ' ' + word.substr(at));
    }
    return found;
}

std::unique_ptr<sqlite::Database> open_index() {
    auto database = std::make_unique<sqlite::Database>(":memory:");
    // The index can be rebuilt at any time, so it needs no journal. In one transaction that never ends FTS5
    // collects additions instead of writing a segment for each.
    database->execute("open", "PRAGMA journal_mode = OFF");
    // Stores only the ids of each word: positions would double the memory. The words arrive folded, so the
    // tokenizer only splits them.
    database->execute("open", "CREATE VIRTUAL TABLE texts USING fts5(text, content='', columnsize=0,"
                              " detail=none, prefix='1 2 3 4', tokenize=\"ascii tokenchars '+#.'\")");
    // FTS5 merges segments during an addition, in steps that grow with these two sizes. With its defaults, a
    // step among a million books takes about 90 ms, on the loop of every replica at once.
    database->execute("open", "INSERT INTO texts(texts, rank) VALUES('pgsz', 1000), ('hashsize', 131072)");
    database->execute("open", "BEGIN");
    return database;
}

} // namespace

std::optional<std::pair<std::string, std::size_t>> fit_query(const TextQuery& query, std::string_view text) {
    const TextWords words(text);
    std::string fitted;
    std::size_t edits = 0;
    for (const Term& term : query.terms) {
        std::string_view nearest = term.text;
        if (!words.has(term)) {
            const std::size_t allowed = std::min(edits_allowed(term), edits_per_query_max - edits);
            if (allowed == 0) return std::nullopt;
            EditDistance distance(term.word, allowed);
            std::size_t fewest = allowed + 1;
            for (const std::string_view word : words.all()) {
                const std::size_t needed = distance.to(word).edits;
                if (needed < fewest) nearest = word;
                fewest = std::min(fewest, needed);
            }
            if (fewest > allowed) return std::nullopt;
            edits += fewest;
        }
        fitted.append(fitted.empty() ? "" : " ").append(nearest);
    }
    return std::pair{std::move(fitted), edits};
}

struct TextIndex::Impl {
    std::unique_ptr<sqlite::Database> database = open_index();
    Vocabulary vocabulary;
    sqlite::Statement add{*database, "add a text", "INSERT INTO texts(rowid, text) VALUES(?, ?)"};
    sqlite::Statement remove{*database, "remove a text",
                             "INSERT INTO texts(texts, rowid, text) VALUES('delete', ?, ?)"};
    sqlite::Statement rising{*database, "search",
                             "SELECT rowid FROM texts WHERE texts MATCH ? AND rowid >= ? ORDER BY rowid"};
    sqlite::Statement falling{
        *database, "search",
        "SELECT rowid FROM texts WHERE texts MATCH ? AND rowid <= ? ORDER BY rowid DESC"};

    static void find(sqlite::Statement& statement, const Clause& clause, std::uint64_t first,
                     const Visit& visit) {
        if (clause.count == 0) return;
        statement.rewind(); // an earlier `visit` may have thrown
        statement.bind_text(0, clause.text).bind(1, static_cast<std::int64_t>(first));
        while (statement.next() && visit(static_cast<std::uint64_t>(statement.integer(0)), clause.certain)) {
        }
        statement.rewind();
    }

    /// Fits `query` to the first texts that `clause` finds, and keeps the results with the fewest edits.
    std::vector<Correction> fit(const TextQuery& query, const Clause& clause, std::size_t fewest,
                                const TextOf& text_of) {
        std::vector<Correction> best;
        std::size_t ids = 0, texts = 0;
        find(rising, clause, 0, [&](std::uint64_t id, bool) {
            if (const auto text = text_of(id)) {
                ++texts;
                if (auto fitted = fit_query(query, *text); fitted && fitted->second <= fewest) {
                    if (fitted->second < fewest) best.clear();
                    fewest = fitted->second;
                    best.push_back({std::move(fitted->first), id});
                }
            }
            return ++ids < sample_ids_max && texts < sample_texts_max;
        });
        return best;
    }
};

TextIndex::TextIndex() : impl_(std::make_unique<Impl>()) {}
TextIndex::~TextIndex() = default;

void TextIndex::add(std::uint64_t id, std::string_view text) {
    INVARIANT(id <= id_max);
    const TextWords words(text);
    impl_->add.bind(0, static_cast<std::int64_t>(id)).bind_text(1, words.line()).run();
    for (const std::string_view word : words.all())
        impl_->vocabulary.add(word);
}

void TextIndex::remove(std::uint64_t id, std::string_view text) {
    const TextWords words(text);
    impl_->remove.bind(0, static_cast<std::int64_t>(id)).bind_text(1, words.line()).run();
    for (const std::string_view word : words.all())
        impl_->vocabulary.remove(word);
}

void TextIndex::find(const TextQuery& query, std::uint64_t after, Direction direction,
                     const Visit& visit) const {
    const Clause clause = query_clause(impl_->vocabulary, query);
    if (direction == Direction::falling)
        Impl::find(impl_->falling, clause, std::min(after - 1, id_max), visit); // 0 wraps around
    else if (after < id_max)
        Impl::find(impl_->rising, clause, after + 1, visit);
}

std::vector<TextIndex::Correction> TextIndex::corrections(const TextQuery& query,
                                                          const TextOf& text_of) const {
    const Vocabulary& vocabulary = impl_->vocabulary;
    auto found = impl_->fit(query, sample_clause(vocabulary, query, false), edits_per_query_max, text_of);
    if (!found.empty()) return found;
    for (const std::string& typed : respacings(vocabulary, query)) {
        const TextQuery respaced(typed);
        found = impl_->fit(respaced, query_clause(vocabulary, respaced), 0, text_of);
        if (!found.empty()) return found;
    }
    return impl_->fit(query, sample_clause(vocabulary, query, true), edits_per_query_max, text_of);
}

std::size_t TextIndex::count(const Term& term) const {
    return term_clause(impl_->vocabulary, term).count;
}

std::vector<std::uint64_t>
TextIndex::partial_matches(const TextQuery& query,
                           const std::function<bool(std::uint64_t id)>& is_wanted) const {
    std::vector<Clause> known;
    for (const Term* term : required_terms(query))
        if (Clause clause = term_clause(impl_->vocabulary, *term); clause.count > 0)
            known.push_back(std::move(clause));
    std::ranges::sort(known, is_rarer);
    known.resize(std::min(known.size(), searched_terms_max));
    std::vector<std::uint64_t> ids;
    std::size_t ids_left = partial_ids_max;
    const auto sample = [&](std::vector<Clause> clauses) {
        std::size_t read = 0, seen = 0, taken = 0;
        for (const Clause& clause : clauses)
            read += clauses.size() > 1 ? clause.count : 0;
        if (read > ids_left) return;
        ids_left -= read;
        Impl::find(impl_->rising, conjunction(std::move(clauses)), 0, [&](std::uint64_t id, bool) {
            if (is_wanted(id)) {
                ids.push_back(id);
                ++taken;
            }
            return ++seen < sample_ids_max && taken < partial_texts_max;
        });
    };
    sample(known);
    for (auto left_out = std::ssize(known) - 1; left_out >= 0; --left_out) {
        std::vector<Clause> others = known;
        others.erase(others.begin() + left_out);
        sample(std::move(others));
    }
    for (const Clause& clause : known)
        sample({clause});
    std::ranges::sort(ids);
    ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
    return ids;
}

} // namespace bookstore::storage
