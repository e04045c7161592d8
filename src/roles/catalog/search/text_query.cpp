#include "roles/catalog/search/text_query.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <stdexcept>
#include <utility>

#include <unicode/rbnf.h>

#include <bookstore/platform/base/text.hpp>

#include "roles/catalog/search/vocabulary.hpp"

namespace bookstore::storage {
namespace {

/// Separates words at the same place of a text: "known" and "wellknown" of "well-known". A blank separates
/// places.
constexpr char same_place = '\x01';

/// Begins the word of a label. No other word does, and no correction makes three edits.
constexpr std::string_view label_mark = "###";

bool separates_words(char c) {
    return c == ' ' || c == same_place;
}

/// The start of the first `word` in `line` from `from` on, or npos. `line` begins with a separator.
std::size_t find_word(std::string_view line, std::string_view word, bool is_prefix, std::size_t from) {
    for (auto at = line.find(word, from); at != std::string_view::npos; at = line.find(word, at + 1)) {
        const std::size_t end = at + word.size();
        if (separates_words(line[at - 1]) && (is_prefix || end == line.size() || separates_words(line[end])))
            return at;
    }
    return std::string_view::npos;
}

bool is_digit(char c) {
    return c >= '0' && c <= '9';
}

/// A letter or digit of folded text.
bool is_word_byte(char c) {
    return (c >= 'a' && c <= 'z') || is_digit(c) || static_cast<unsigned char>(c) >= 0x80;
}

/// Words joined by signs: well-known, AT&T, O'Brien, 1,000. People type them as one word, as several, or with
/// another sign. Most compounds are a single word. Views point into the text.
struct Compound {
    struct Part {
        std::string_view word;  ///< "c++", ".net"
        std::string_view other; ///< another way to find it: "c", "net"; may be empty
    };

    /// Removes the first compound from `folded`. It may have no parts.
    void read(std::string_view& folded) {
        parts.clear();
        joined.clear();
        joins = true;
        std::size_t at = 0;
        while (at < folded.size() && !ends_at(folded, at)) {
            if (folded[at] == base::character_boundary) joins = false;
            at = is_word_byte(folded[at]) ? take_part(folded, at) : take_sign(folded, at);
        }
        typed = folded.substr(0, at);
        folded.remove_prefix(std::min(at + 1, folded.size()));
        if (!joins) joined.clear();
    }

    std::string_view typed;
    std::vector<Part> parts;
    std::string joined; ///< "wellknown"; empty in scripts that do not separate words, such as Chinese
    bool joins = true;

    /// A lone "&".
    bool has_only_signs() const { return joins && joined.empty(); }

private:
    static bool ends_at(std::string_view text, std::size_t at) {
        constexpr std::string_view inside = "'`-.&/*_+#";
        const char c = text[at];
        if (c == ',')
            return at == 0 || at + 1 == text.size() || !is_digit(text[at - 1]) || !is_digit(text[at + 1]);
        return !is_word_byte(c) && c != base::character_boundary && !inside.contains(c);
    }

    /// Letters and digits with signs that belong to the word: C++, C#. Returns their end.
    std::size_t take_part(std::string_view text, std::size_t at) {
        std::size_t end = at;
        while (end < text.size() && is_word_byte(text[end]))
            ++end;
        std::size_t signs_end = end;
        while (signs_end < text.size() && (text[signs_end] == '+' || text[signs_end] == '#'))
            ++signs_end;
        const std::string_view letters = text.substr(at, end - at);
        const bool after_dot = at > 0 && text[at - 1] == '.' && (at == 1 || text[at - 2] != '.');
        Part part{text.substr(at, signs_end - at), {}};
        if (signs_end > end) {
            part.other = letters;
        } else if (after_dot && !is_digit(text[at])) {
            part.other = text.substr(at - 1, end - at + 1);
            if (parts.empty()) std::swap(part.word, part.other); // .NET, and not ASP.NET
        }
        joined += part.word;
        parts.push_back(part);
        return signs_end;
    }

    /// Returns the end of the sign.
    std::size_t take_sign(std::string_view text, std::size_t at) {
        if (text[at] == '&') parts.push_back({"and", {}});
        return at + 1;
    }
};

/// Calls `take(compound, variant, is_last)` with each compound of `text`. `variant` has the umlauts spelled
/// out; it is null when there are none.
template <typename Take>
void each_compound(std::string_view text, Take take) {
    const std::string folded = base::fold(text, base::Umlauts::as_base_letter);
    const std::string spelled_out =
        base::is_ascii(text) ? std::string() : base::fold(text, base::Umlauts::spelled_out);
    const std::size_t words_end =
        folded.size() - static_cast<std::size_t>(std::distance(
                            folded.rbegin(), std::find_if(folded.rbegin(), folded.rend(), is_word_byte)));
    std::string_view rest = folded;
    std::string_view other_rest = spelled_out;
    Compound compound, other;
    while (!rest.empty()) {
        compound.read(rest);
        other.read(other_rest);
        if (compound.parts.empty()) continue;
        const bool has_variant = !other.joined.empty() && other.joined != compound.joined;
        take(compound, has_variant ? &other : nullptr, folded.size() - rest.size() >= words_end);
    }
}

bool is_korean_syllable(char32_t letter) {
    return letter >= 0xac00 && letter <= 0xd7a3;
}

/// Korean joins nouns without a blank, so a word is also found from each of its syllables on.
void append_korean_endings(std::string& out, std::string_view word) {
    constexpr std::size_t ending_bytes_max = 60;
    if (base::is_ascii(word)) return;
    for (std::string_view rest = word; !rest.empty();) {
        const std::string_view ending = rest;
        const auto letter = base::take_code_point(rest);
        if (!letter) return;
        if (is_korean_syllable(*letter) && ending.size() < word.size() && ending.size() <= ending_bytes_max)
            (out += same_place).append(ending);
    }
}

/// People leave out the blanks between initials, and between Korean words. `runs` has the joined words that
/// end before `word`: "jr" and "r" before the third letter of "J. R. R.".
void append_joined_runs(std::string& out, std::vector<std::string>& runs, std::string_view word) {
    constexpr std::size_t words_max = 6;
    std::string_view rest = word;
    const char32_t first = word.empty() ? U'0' : base::take_code_point(rest).value_or(U'0');
    const bool is_initial = rest.empty() && first > U'9';
    if (!is_initial && !is_korean_syllable(first)) return runs.clear();
    if (runs.size() == words_max) runs.erase(runs.begin());
    for (std::string& run : runs)
        (out += same_place).append(run.append(word));
    runs.emplace_back(word);
}

/// Appends the words that find a compound.
void append_words(std::string& out, const Compound& compound, const Compound* variant) {
    for (const Compound::Part& part : compound.parts) {
        out.append(" ").append(part.word);
        if (!part.other.empty()) (out += same_place).append(part.other);
        append_korean_endings(out, part.word);
    }
    for (const Compound* spelling : {&compound, variant}) {
        if (spelling == nullptr) continue;
        if (spelling == variant)
            for (const Compound::Part& part : spelling->parts)
                (out += same_place).append(part.word);
        if (spelling->parts.size() > 1 && !spelling->joined.empty())
            (out += same_place).append(spelling->joined);
    }
}

/// The last compound of a query may be incomplete, except when its last part is short: "at&t" must not find
/// "attic".
void add_spellings(TextQuery::Term& term, const Compound& compound, bool is_last) {
    constexpr std::size_t prefix_letters_min = 3;
    const bool in_parts = compound.parts.size() > 1;
    const bool is_prefix =
        is_last && (!in_parts || letter_count(compound.parts.back().word) >= prefix_letters_min);
    if (!compound.joined.empty()) term.spellings.push_back({{compound.joined}, is_prefix});
    if (!in_parts && compound.joins) return;
    TextQuery::Spelling& phrase = term.spellings.emplace_back();
    for (const Compound::Part& part : compound.parts)
        phrase.words.emplace_back(part.word);
}

/// The other ways to write a number, by its letters: "21" has {"twenty", "one"}, and "twentyone" has {"21"}.
using NumberSpellings = std::map<std::string, std::set<std::vector<std::string>>>;

void add_number(NumberSpellings& table, const std::string& digits, const std::string& spelled) {
    std::vector<std::string> words;
    std::string letters;
    each_compound(spelled, [&](const Compound& compound, const Compound*, bool) {
        letters += compound.joined;
        for (const Compound::Part& part : compound.parts)
            words.emplace_back(part.word);
    });
    if (words.empty()) return;
    table[digits].insert(std::move(words));
    table[letters].insert({digits});
}

/// The numbers that titles usually have. A table, because ICU parses words slowly.
NumberSpellings make_number_spellings() {
    NumberSpellings table;
    UErrorCode status = U_ZERO_ERROR;
    const auto spell = [&](const icu::RuleBasedNumberFormat& format, int number, const char* rules) {
        icu::UnicodeString text;
        icu::FieldPosition position;
        std::string utf8;
        format.format(number, rules, text, position, status).toUTF8String(utf8);
        return utf8;
    };
    const icu::RuleBasedNumberFormat english(icu::URBNF_SPELLOUT, "en", status),
        german(icu::URBNF_SPELLOUT, "de", status), french(icu::URBNF_SPELLOUT, "fr", status),
        ordinal(icu::URBNF_ORDINAL, "en", status);
    if (U_FAILURE(status)) throw std::runtime_error(std::string("ICU: ") + u_errorName(status));
    for (int n = 0; n <= 100'000; n += n <= 1'000 ? 1 : 1'000 - n % 1'000) {
        for (const auto* language : {&english, &german, &french})
            add_number(table, std::to_string(n), spell(*language, n, "%spellout-numbering"));
        if (n <= 100)
            add_number(table, spell(ordinal, n, "%digits-ordinal"), spell(english, n, "%spellout-ordinal"));
        else
            add_number(table, std::to_string(n), spell(english, n, "%spellout-numbering-verbose"));
    }
    for (int year = 1'900; year < 2'100; ++year)
        add_number(table, std::to_string(year), spell(english, year, "%spellout-numbering-year"));
    add_number(table, "100", "hundred");
    add_number(table, "1000", "thousand");
    return table;
}

/// Each term of "twenty thousand" gets the spelling "20000".
void add_number_spellings(std::vector<TextQuery::Term>& terms) {
    constexpr std::size_t number_terms_max = 5;
    static const NumberSpellings table = make_number_spellings();
    for (std::size_t first = 0; first < terms.size(); ++first) {
        std::string letters;
        for (std::size_t last = first; last < std::min(terms.size(), first + number_terms_max); ++last) {
            if (terms[last].word.empty()) break;
            const auto found = table.find(letters += terms[last].word);
            if (found == table.end()) continue;
            for (std::size_t i = first; i <= last; ++i)
                for (const auto& words : found->second)
                    terms[i].spellings.push_back({words});
            if (is_digit(letters.front())) break;
        }
    }
}

} // namespace

TextQuery::TextQuery(std::string_view typed) {
    each_compound(typed, [&](const Compound& compound, const Compound* variant, bool is_last) {
        Term& term = terms.emplace_back(Term{std::string(compound.typed), compound.joined, {}});
        std::erase(term.text, base::character_boundary);
        if (compound.has_only_signs()) return;
        add_spellings(term, compound, is_last);
        if (variant != nullptr) add_spellings(term, *variant, is_last);
    });
    if (std::ranges::all_of(terms, [](const Term& term) { return term.spellings.empty(); })) terms.clear();
}

bool TextQuery::matches(std::string_view text) const {
    const TextWords words(text);
    return !terms.empty() && std::ranges::all_of(terms, [&](const Term& term) { return words.has(term); });
}

TextQuery TextQuery::completed() const {
    TextQuery whole = *this;
    for (Term& term : whole.terms)
        for (Spelling& spelling : term.spellings)
            spelling.is_prefix = false;
    return whole;
}

TextQuery TextQuery::widened() const {
    TextQuery wide = *this;
    for (std::size_t i = 0; i < terms.size(); ++i) {
        for (Spelling label : terms[i].spellings) {
            label.is_prefix = false;
            for (std::string& word : label.words)
                word.insert(0, label_mark);
            wide.terms[i].spellings.push_back(std::move(label));
        }
    }
    add_number_spellings(wide.terms);
    return wide;
}

std::string TextQuery::text() const {
    std::string all;
    for (const Term& term : terms)
        all.append(all.empty() ? "" : " ").append(term.text);
    return all;
}

TextWords::TextWords(std::string_view text) {
    const auto append = [](std::string& out, std::string_view part) {
        std::vector<std::string> runs;
        each_compound(part, [&](const Compound& compound, const Compound* variant, bool) {
            append_words(out, compound, variant);
            append_joined_runs(out, runs, compound.joined);
        });
    };
    line_.reserve(text.size() + 32);
    const std::size_t end = text.find(labels_follow);
    append(line_, text.substr(0, end));
    if (end == std::string_view::npos) return;
    std::string labels;
    append(labels, text.substr(end + 1));
    for (const char c : labels) {
        line_ += c;
        if (separates_words(c)) line_ += label_mark;
    }
}

std::vector<std::string_view> TextWords::all() const {
    std::vector<std::string_view> words;
    words.reserve(line_.size() / 4);
    for (auto separator = line_.begin(); separator != line_.end();) {
        const auto end = std::find_if(separator + 1, line_.end(), separates_words);
        words.emplace_back(separator + 1, end);
        separator = end;
    }
    return words;
}

bool TextWords::has(const TextQuery::Term& term) const {
    return term.spellings.empty() ||
           std::ranges::any_of(term.spellings, [&](const auto& spelling) { return has(spelling); });
}

bool TextWords::has(const TextQuery::Spelling& spelling) const {
    constexpr std::size_t npos = std::string_view::npos;
    const std::string_view line = line_;
    const auto rest_follows = [&](std::size_t at) {
        return std::all_of(spelling.words.begin() + 1, spelling.words.end(), [&](const std::string& word) {
            at = line.find(' ', at + 1);
            return at != npos && find_word(line.substr(0, line.find(' ', at + 1)), word, false, at) != npos;
        });
    };
    std::size_t at = 0;
    while ((at = find_word(line, spelling.words.front(), spelling.is_prefix, at + 1)) != npos)
        if (rest_follows(at)) return true;
    return false;
}

} // namespace bookstore::storage
