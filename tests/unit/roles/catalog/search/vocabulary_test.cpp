#include "roles/catalog/search/vocabulary.hpp"

#include <set>
#include <string>

#include <catch2/catch.hpp>

namespace bookstore::storage::vocabulary_test {
namespace {

std::string in_a_line(const std::vector<Vocabulary::Word>& words) {
    std::string text;
    for (const Vocabulary::Word& word : words)
        text.append(text.empty() ? "" : " ").append(word.text);
    return text;
}

TEST_CASE("an edit inserts, deletes, replaces or swaps a letter", "[storage][vocabulary]") {
    EditDistance distance("garden", 2);
    CHECK(distance.to("garden").edits == 0);
    for (const char* word : {"gardens", "garde", "arden", "warden", "gadren", "g\u00e4rden"})
        CHECK(distance.to(word).edits == 1);
    for (const char* word : {"gardener", "gard", "agrdne", "wardens"})
        CHECK(distance.to(word).edits == 2);
    for (const char* word : {"gardeners", "gar", "", "gardenersgardeners"})
        CHECK(distance.to(word).edits > 2);
    CHECK(distance.to("xyzzy").hopeless_bytes == 3);
    CHECK(distance.to("gar").hopeless_bytes == 0);
}

TEST_CASE("a word stays until its last occurrence is removed", "[storage][vocabulary]") {
    Vocabulary vocabulary;
    for (const char* word : {"sea", "seal", "sea", "see", "season"})
        vocabulary.add(word);
    CHECK(in_a_line(vocabulary.with_prefix("sea", 2)) == "sea seal");
    vocabulary.remove("sea");
    CHECK(vocabulary.count("sea") == 1);
    vocabulary.remove("sea");
    CHECK(in_a_line(vocabulary.with_prefix("sea", 9)) == "seal season");
}

TEST_CASE("similar words are ordered by edits and frequency, within a limit of steps",
          "[storage][vocabulary]") {
    Vocabulary vocabulary;
    for (const char* word : {"house", "mouse", "mouse", "moose", "moose", "moose", "louse", "table"})
        vocabulary.add(word);
    CHECK(in_a_line(vocabulary.similar("house", 2, 100)) == "house mouse louse moose");
    CHECK(in_a_line(vocabulary.similar("mause", 2, 2)) == "mouse moose");
}

TEST_CASE("skipping hopeless beginnings loses no similar word", "[storage][vocabulary]") {
    std::vector<std::string> words{""};
    for (std::size_t at = 0; letter_count(words[at]) < 5; ++at)
        for (const char* letter : {"a", "b", "\u0436", "\u0437"})
            words.push_back(words[at] + letter);
    words.erase(words.begin());
    Vocabulary vocabulary;
    for (const std::string& word : words)
        vocabulary.add(word);
    for (const char* typed : {"b", "ba\u0437a", "\u0437\u0436bab"})
        for (const std::size_t edits : {1U, 2U}) {
            std::set<std::string_view> expected, found;
            for (const std::string& word : words)
                if (EditDistance(typed, 9).to(word).edits <= edits) expected.insert(word);
            for (const Vocabulary::Word& word : vocabulary.similar(typed, edits, words.size()))
                found.insert(word.text);
            CHECK(found == expected);
        }
}

} // namespace
} // namespace bookstore::storage::vocabulary_test
