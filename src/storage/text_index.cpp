#include <bookstore/storage/text_index.hpp>

#include <algorithm>
#include <iterator>
#include <limits>
#include <optional>
#include <set>
#include <string>
#include <unordered_set>
#include <utility>

#include <sqlite3.h>

#include <bookstore/base/error.hpp>
#include <bookstore/base/hash.hpp>
#include <bookstore/base/text.hpp>

#include "storage/sqlite.hpp"

namespace bookstore::storage {
namespace {

/// The distinct words of an index in order, to find those with a common beginning. SQLite's own list of them
/// (fts5vocab) reads all occurrences of each word.
class Vocabulary {
public:
    void add(std::string_view word) {
        if (!words_.contains(word)) ordered_.insert(*words_.emplace(word).first);
    }

    /// The words that begin with `prefix`, in order. Nothing if there are more than `max`.
    std::optional<std::vector<std::string_view>> words_with_prefix(std::string_view prefix,
                                                                   std::size_t max) const {
        std::vector<std::string_view> found;
        for (auto at = ordered_.lower_bound(prefix); at != ordered_.end() && at->starts_with(prefix); ++at) {
            if (found.size() == max) return std::nullopt;
            found.push_back(*at);
        }
        return found;
    }

private:
    /// Most words of a new text are known already, and a hash table tells that faster than a tree.
    std::unordered_set<std::string, base::TableHash, std::equal_to<>> words_;
    std::set<std::string_view> ordered_;
};

/// Separates words at the same position of a text: "wellknown" and "well" of "well-known".
constexpr char same_place = '\x01';

/// Calls `take(word, at_same_place)` with each word of what append_words() makes.
template <typename Take>
void each_word(std::string_view words, Take take) {
    for (std::size_t start = 0; start < words.size();) {
        const std::size_t end = std::min(words.find_first_of(" \x01", start), words.size());
        const bool at_same_place = start > 0 && words[start - 1] == same_place;
        if (end > start) take(words.substr(start, end - start), at_same_place);
        start = end + 1;
    }
}

/// FTS5 receives folded words, so its tokenizer only splits them.
void register_tokenizer(sqlite::Database& database) {
    fts5_api* api = nullptr;
    sqlite3_stmt* statement = nullptr;
    // The documented way to find FTS5's interface: a query with a typed pointer.
    if (sqlite3_prepare_v2(database.handle(), "SELECT fts5(?)", -1, &statement, nullptr) == SQLITE_OK) {
        sqlite3_bind_pointer(statement, 1, static_cast<void*>(&api), "fts5_api_ptr", nullptr);
        sqlite3_step(statement);
    }
    sqlite3_finalize(statement);
    if (api == nullptr) throw sqlite::Error("FTS5: not part of this SQLite");

    fts5_tokenizer tokenizer{};
    tokenizer.xCreate = [](void* api_pointer, const char**, int, Fts5Tokenizer** out) {
        *out = static_cast<Fts5Tokenizer*>(api_pointer); // no state is needed, but null is an error
        return SQLITE_OK;
    };
    tokenizer.xDelete = [](Fts5Tokenizer*) {};
    tokenizer.xTokenize = [](Fts5Tokenizer*, void* context, int, const char* text, int bytes,
                             int (*take)(void*, int, const char*, int, int, int)) {
        int code = SQLITE_OK;
        each_word({text, static_cast<std::size_t>(bytes)}, [&](std::string_view word, bool at_same_place) {
            if (code != SQLITE_OK) return;
            const int start = static_cast<int>(word.data() - text);
            const int size = static_cast<int>(word.size());
            code = take(context, at_same_place ? FTS5_TOKEN_COLOCATED : 0, word.data(), size, start,
                        start + size);
        });
        return code;
    };
    if (api->xCreateTokenizer(api, "folded", api, &tokenizer, nullptr) != SQLITE_OK)
        throw sqlite::Error("FTS5: the tokenizer cannot be registered");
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
        folded.remove_prefix(std::min(at + 1, folded.size()));
        if (!joins) joined.clear();
    }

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
        return !is_word_byte(c) && c != base::character_boundary && inside.find(c) == std::string_view::npos;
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

/// Appends the words that find a compound, in the form that the tokenizer expects.
void append_words(std::string& out, const Compound& compound, const Compound* variant) {
    for (const Compound::Part& part : compound.parts) {
        out.append(" ").append(part.word);
        if (!part.other.empty()) (out += same_place).append(part.other);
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

/// FTS5 has a separate index for prefixes up to this length.
constexpr std::size_t indexed_letters = 4;
/// A longer prefix of at most this many words is replaced by the words.
constexpr std::size_t words_per_prefix_max = 16;

std::size_t letters(std::string_view word) {
    return static_cast<std::size_t>(std::count_if(
        word.begin(), word.end(), [](char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; }));
}

/// The part of a query that finds the prefix `word`; nothing if no text has it. For a prefix without index
/// FTS5 first collects the occurrences of all its words, which takes 10 to 20 ms for a frequent one among a
/// million titles. So this names the words instead.
std::optional<std::string> prefix_query(const Vocabulary& vocabulary, const std::string& word) {
    if (letters(word) <= indexed_letters) return sqlite::quoted(word) + "*";
    const auto words = vocabulary.words_with_prefix(word, words_per_prefix_max);
    if (!words) return sqlite::quoted(word) + "*";
    if (words->empty()) return std::nullopt;
    std::string query = "(";
    for (const std::string_view one : *words)
        query += (query.size() == 1 ? "" : " OR ") + sqlite::quoted(std::string(one));
    return query + ")";
}

/// The part of a query that finds `compound` in any spelling; nothing if no text has it. The last compound of
/// a query may be incomplete, except when its last part is short: "at&t" must not find "attic".
std::optional<std::string> spellings_query(const Vocabulary& vocabulary, const Compound& compound,
                                           const Compound* variant, bool is_last) {
    constexpr std::size_t prefix_letters_min = 3;
    std::string query;
    const auto add = [&](const std::string& spelling) { query += (query.empty() ? "(" : " OR ") + spelling; };
    for (const Compound* spelling : {&compound, variant}) {
        if (spelling == nullptr) continue;
        const bool in_parts = spelling->parts.size() > 1;
        const bool is_prefix =
            is_last && (!in_parts || letters(spelling->parts.back().word) >= prefix_letters_min);
        if (!spelling->joined.empty()) {
            if (!is_prefix)
                add(sqlite::quoted(spelling->joined));
            else if (const auto query_of_prefix = prefix_query(vocabulary, spelling->joined))
                add(*query_of_prefix);
        }
        if (!in_parts && spelling->joins) continue;
        std::string phrase;
        for (const Compound::Part& part : spelling->parts)
            phrase.append(phrase.empty() ? "" : " ").append(part.word);
        add(sqlite::quoted(phrase));
    }
    if (query.empty()) return std::nullopt;
    return query + ")";
}

std::unique_ptr<sqlite::Database> open_index() {
    auto database = std::make_unique<sqlite::Database>(":memory:");
    register_tokenizer(*database);
    // The index can be rebuilt at any time, so it needs no journal. In one transaction that never ends FTS5
    // collects additions instead of writing a segment for each.
    database->execute("open", "PRAGMA journal_mode = OFF");
    // Stores neither texts nor their sizes, because nothing is ranked.
    database->execute("open", "CREATE VIRTUAL TABLE texts USING fts5(text, content='', columnsize=0,"
                              " prefix='1 2 3 4', tokenize='folded')");
    database->execute("open", "BEGIN");
    return database;
}

constexpr auto id_max = static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max());

} // namespace

struct TextIndex::Impl {
    std::unique_ptr<sqlite::Database> database = open_index();
    std::string words;     ///< of the text that is added; a member to reuse its memory
    Vocabulary vocabulary; ///< words longer than an indexed prefix
    sqlite::Statement add{*database, "add a text", "INSERT INTO texts(rowid, text) VALUES(?, ?)"};
    sqlite::Statement remove{*database, "remove a text",
                             "INSERT INTO texts(texts, rowid, text) VALUES('delete', ?, ?)"};
    sqlite::Statement find{
        *database, "search",
        "SELECT rowid FROM texts WHERE texts MATCH ? AND rowid > ? ORDER BY rowid LIMIT ?"};

    /// Sets `words`, and runs `statement` with them.
    void run(sqlite::Statement& statement, std::uint64_t id, std::string_view text) {
        INVARIANT(id <= id_max);
        words.clear();
        each_compound(text, [&](const Compound& compound, const Compound* variant, bool) {
            append_words(words, compound, variant);
        });
        statement.bind(0, static_cast<std::int64_t>(id)).bind_text(1, words).run();
    }
};

TextIndex::TextIndex() : impl_(std::make_unique<Impl>()) {}
TextIndex::~TextIndex() = default;

std::shared_ptr<void> TextIndex::clear() {
    return std::exchange(impl_, std::make_unique<Impl>());
}

/// The vocabulary keeps the words: an unused one only makes a query longer.
void TextIndex::remove(std::uint64_t id, std::string_view text) {
    impl_->run(impl_->remove, id, text);
}

void TextIndex::add(std::uint64_t id, std::string_view text) {
    impl_->run(impl_->add, id, text);
    each_word(impl_->words, [&](std::string_view word, bool) {
        if (word.size() > indexed_letters) impl_->vocabulary.add(word);
    });
}

std::vector<std::uint64_t> TextIndex::find(std::string_view words, std::uint64_t after,
                                           std::size_t limit) const {
    std::vector<std::uint64_t> found;
    std::string query;
    bool possible = after < id_max;
    each_compound(words, [&](const Compound& compound, const Compound* variant, bool is_last) {
        if (!possible || compound.has_only_signs()) return;
        const auto spellings = spellings_query(impl_->vocabulary, compound, variant, is_last);
        if (spellings)
            query += (query.empty() ? "" : " AND ") + *spellings;
        else
            possible = false;
    });
    if (!possible || query.empty()) return found;
    impl_->find.bind_text(0, query).bind(1, static_cast<std::int64_t>(after));
    impl_->find.bind(2, static_cast<std::int64_t>(std::min<std::uint64_t>(limit, id_max)));
    impl_->find.each(
        [&](const sqlite::Statement& row) { found.push_back(static_cast<std::uint64_t>(row.integer(0))); });
    return found;
}

} // namespace bookstore::storage
