#include "roles/catalog/search/text_index.hpp"

#include <algorithm>
#include <limits>
#include <map>
#include <random>
#include <set>
#include <string>

#include <catch2/catch.hpp>

namespace text_index_test {

using namespace bookstore::storage;

namespace {

using Ids = std::vector<std::uint64_t>;

using Direction = TextIndex::Direction;
using Queries = std::set<std::string>;

/// An index with its texts.
struct Texts {
    TextIndex index;
    std::map<std::uint64_t, std::string> texts;

    void add(std::uint64_t id, const std::string& text) {
        index.add(id, text);
        texts[id] = text;
    }
    void remove(std::uint64_t id) {
        index.remove(id, texts.at(id));
        texts.erase(id);
    }
    Ids find(std::string_view words, std::uint64_t after, std::size_t limit,
             Direction direction = Direction::rising) const {
        const TextQuery query(words);
        Ids ids;
        index.find(query, after, direction, [&](std::uint64_t id, bool certain) {
            if (certain || query.matches(texts.at(id))) ids.push_back(id);
            return ids.size() < limit;
        });
        return ids;
    }
    /// The corrections that find other texts than `unwanted`.
    Queries corrected(std::string_view words, std::uint64_t unwanted = 0) const {
        const auto text_of = [&](std::uint64_t id) {
            return id == unwanted ? std::nullopt : std::optional(texts.at(id));
        };
        Queries queries;
        for (const TextIndex::Correction& correction : index.corrections(TextQuery(words), text_of)) {
            CHECK(TextQuery(correction.words).matches(texts.at(correction.id)));
            queries.insert(correction.words);
        }
        return queries;
    }
};

struct Titles {
    Texts index;

    Titles() {
        index.add(1, "How to get a good grade in 677 in 20 minutes a day");
        index.add(2, "RPCs for Dummies");
        index.add(3, "Xen and the Art of Surviving Graduate School");
        index.add(4, "Cooking for the Impatient Graduate Student");
        index.add(5, "Caf\xc3\xa9 \xc3\x89tude: l'\xc3\xa9t\xc3\xa9");
        index.add(6, "\xd0\x92\xd0\xbe\xd0\xb9\xd0\xbd\xd0\xb0 \xd0\xb8 \xd0\xbc\xd0\xb8\xd1\x80");
    }

    Ids find(std::string_view words) const { return index.find(words, 0, 100); }
};

} // namespace

TEST_CASE("every word must be there, in any order and case", "[storage][text]") {
    const Titles titles;
    CHECK(titles.find("graduate") == Ids{3, 4});
    CHECK(titles.find("GRADUATE school") == Ids{3});
    CHECK(titles.find("school graduate") == Ids{3});
    CHECK(titles.find("graduate dummies").empty());
    CHECK(titles.find("677") == Ids{1});
}

TEST_CASE("a text can be replaced", "[storage][text]") {
    Titles titles;
    titles.index.remove(3);
    titles.index.add(3, "Zen and the well-known Art");
    CHECK(titles.find("graduate") == Ids{4});
    CHECK(titles.find("surviv").empty());
    CHECK(titles.find("art") == Ids{3});
    CHECK(titles.find("wellknown ze") == Ids{3});
    titles.index.remove(3);
    CHECK(titles.find("well").empty());
}

TEST_CASE("the last word is also a beginning, the others are whole", "[storage][text]") {
    const Titles titles;
    CHECK(titles.find("grad") == Ids{1, 3, 4}); // grade, graduate
    CHECK(titles.find("for d") == Ids{2});
    CHECK(titles.find("grad school").empty());
}

TEST_CASE("accents and alphabets", "[storage][text]") {
    const Titles titles;
    CHECK(titles.find("cafe") == Ids{5});
    CHECK(titles.find("\xc3\x89TUDE") == Ids{5});
    CHECK(titles.find("ete") == Ids{5});
    CHECK(titles.find("\xd0\x9c\xd0\x98\xd0\xa0") == Ids{6}); // other case, Cyrillic
}

TEST_CASE("nothing a user types is an operator or an error", "[storage][text]") {
    const Titles titles;
    SECTION("operators are words, and these titles lack them") {
        CHECK(titles.find("graduate OR dummies").empty());
        CHECK(titles.find("graduate NOT school").empty());
        CHECK(titles.find("NEAR(graduate school)").empty());
    }
    SECTION("and is a word that one of them has") {
        CHECK(titles.find("xen AND art") == Ids{3});
    }
    SECTION("punctuation only separates") {
        CHECK(titles.find("\"graduate\" \"school\"") == Ids{3});
        CHECK(titles.find("graduate-school*") == Ids{3});
        CHECK(titles.find("text:graduate").empty());
        CHECK(titles.find("^graduate + (student)") == Ids{4});
        CHECK(titles.find("impatient\u2014cooking") == Ids{4}); // an em dash, and another order
    }
    SECTION("what holds no word finds nothing") {
        for (const char* none :
             {"", " ", "*", "\"", "\"\"", "'", "()", "{}", "-", ":", "^", "--", "\xe2\x80\x94", ";"})
            CHECK(titles.find(none).empty());
    }
    SECTION("bytes that are no text") {
        CHECK(titles.find(std::string("\0", 1)).empty());
        CHECK_NOTHROW(titles.find("\xff\xfe\x80 graduate"));
        CHECK_NOTHROW(titles.find("\xc3"));
        CHECK_NOTHROW(titles.find(std::string("a\0\"b", 4)));
    }
    SECTION("very many words") {
        std::string many;
        for (int i = 0; i < 1'000; ++i)
            many += "graduate ";
        CHECK_NOTHROW(titles.find(many));
    }
}

TEST_CASE("C++ and C# are words of their own", "[storage][text]") {
    Texts index;
    index.add(1, "Cooking for the Impatient Graduate Student");
    index.add(2, "Programming in C++");
    index.add(3, "C# in a Day");
    index.add(4, "The C Programming Language");
    index.add(5, "C++20: The Complete Guide");
    index.add(6, "Pro .NET Performance");
    index.add(7, "Networking for Beginners");
    index.add(8, "Designing ASP.NET Pages");
    index.add(9, "Tuning in C\u266f"); // the music sign, as typographers set it
    const auto find = [&](std::string_view words) { return index.find(words, 0, 100); };
    CHECK(find("C++") == Ids{2, 5});
    CHECK(find("c++ programming") == Ids{2});
    CHECK(find("C#") == Ids{3, 9});
    CHECK(find("c programming") == Ids{2, 4});
    CHECK(find("C++20") == Ids{5});
    CHECK(find(".net") == Ids{6, 8});
    CHECK(find("asp.net") == Ids{8});
    CHECK(find("net") == Ids{6, 7, 8});
}

TEST_CASE("a compound is found in one word, in several, and with other signs", "[storage][text]") {
    Texts index;
    index.add(1, "The Gardener's Year");
    index.add(2, "The Gardener\u2019s Almanac");
    index.add(3, "Gardeners at Work");
    index.add(4, "Poems by Flann O'Brien");
    index.add(5, "A Well-Known Secret");
    index.add(6, "Wellknown Facts");
    index.add(7, "AT&T: A History");
    index.add(8, "Attics and Cellars");
    index.add(9, "1,000 Places to See");
    index.add(10, "R & B Classics");
    index.add(11, "The Gardener Says");
    index.add(12, "Food & Wine");
    index.add(13, "Growing up in the U.S.A.");
    index.add(14, "Drawing in 3D");
    const auto find = [&](std::string_view words) { return index.find(words, 0, 100); };
    for (const char* typed :
         {"gardeners", "gardener's", "gardener\u2019s", "GARDENER\u02bcS", "gardener`s"}) {
        INFO(typed);
        CHECK(find(typed) == Ids{1, 2, 3});
        CHECK(find(std::string(typed) + " year") == Ids{1});
    }
    CHECK(find("gardener year") == Ids{1});
    for (const char* typed : {"o'brien", "obrien", "o brien", "brien", "O\u00b4Brien", "o'bri"}) {
        INFO(typed);
        CHECK(find(typed) == Ids{4});
    }
    CHECK(find("well-known") == Ids{5, 6});
    CHECK(find("well\u2011known") == Ids{5, 6}); // a hyphen that does not break
    CHECK(find("wellknown") == Ids{5, 6});
    CHECK(find("well known") == Ids{5});
    CHECK(find("at&t") == Ids{7});
    CHECK(find("AT & T") == Ids{7});
    CHECK(find("r&b") == Ids{10});
    CHECK(find("r and b") == Ids{10});
    CHECK(find("food and wine") == Ids{12});
    CHECK(find("food & wine") == Ids{12});
    CHECK(find("1000") == Ids{9});
    CHECK(find("1,000 places") == Ids{9});
    CHECK(find("1.000") == Ids{9});
    CHECK(find("usa") == Ids{13});
    CHECK(find("u.s.a.") == Ids{13});
    CHECK(find("3d") == Ids{14});
    CHECK(find("3-D") == Ids{14});
}

TEST_CASE("titles are found without their accents and special letters", "[storage][text]") {
    Texts index;
    std::uint64_t id = 0;
    const auto check = [&](const char* title, std::initializer_list<const char*> typed) {
        index.add(++id, title);
        for (const char* words : typed) {
            INFO(title << ": " << words);
            CHECK(index.find(words, 0, 100) == Ids{id});
        }
        CHECK(index.find(title, 0, 100) == Ids{id});
    };
    check("\u0141\u00f3d\u017a at Night", {"lodz", "LODZ night", "\u0141\u00d3D\u0179"});
    check("The S\u00f8ndergaard Letters", {"sondergaard", "soendergaard"});
    check("Die Lange Stra\u00dfe", {"strasse", "STRASSE", "STRA\u1e9eE"});
    check("M\u00fcller und M\u00f6we", {"muller", "mueller", "moewe muller", "mu\u0308ller"});
    check("\u00c5rhus Harbour", {"arhus", "aarhus"});
    check("\u00c6sir", {"aesir"});
    check("\u0110\u1eafc Nh\u00e2n T\u00e2m", {"dac nhan tam"});
    check("\u0130stanbul'da Bal\u0131k", {"istanbulda", "istanbul", "balik", "BALIK"});
    check("\u0395\u03bb\u03bb\u03ac\u03b4\u03b1 \u03bc\u03b1\u03c2",
          {"\u03b5\u03bb\u03bb\u03b1\u03b4\u03b1 \u03bc\u03b1\u03c3"});
    check("\u0401\u043b\u043a\u0430", {"\u0435\u043b\u043a\u0430"});     // Cyrillic io, typed as ie
    check("\uff26\uff35\uff2c\uff2c Width", {"full"});                   // full-width letters
    check("The \ufb01nal \ufb02ood", {"final flood"});                   // ligatures
    check("LEGO\u00ae Star Wars\u2122 Guide", {"lego star wars guide"}); // symbols are no letters
    check("\u0623\u064e\u0644\u0652\u0641 \u0644\u064a\u0644\u0629",
          {"\u0627\u0644\u0641"}); // Arabic vowel marks and hamza
    check("\u05e9\u05b8\u05c1\u05dc\u05d5\u05b9\u05dd", {"\u05e9\u05dc\u05d5\u05dd"}); // Hebrew points
    check("\ud55c\uad6d\uc5b4 \ubb38\ubc95", {"\ud55c\uad6d\uc5b4", "\ud55c\uad6d"});  // Korean
}

TEST_CASE("scripts without blanks are searched by any run of characters", "[storage][text]") {
    Texts index;
    index.add(1, "\u767e\u5e74\u5b64\u72ec");                         // Chinese, four characters
    index.add(2, "\u5b64\u5c9b\u767e\u79d1");                         // has two of them, elsewhere
    index.add(3, "\u30cf\u30ea\u30fc\u30fb\u30dd\u30c3\u30bf\u30fc"); // Japanese, a name with a dot
    index.add(4, "\u0e19\u0e49\u0e33\u0e15\u0e01");                   // Thai
    index.add(5, "Python\u7f16\u7a0b");
    const auto find = [&](std::string_view words) { return index.find(words, 0, 100); };
    CHECK(find("\u5b64\u72ec") == Ids{1});
    CHECK(find("\u767e\u5e74") == Ids{1});
    CHECK(find("\u767e") == Ids{1, 2});
    CHECK(find("\u5e74\u767e").empty()); // another order is another word
    CHECK(find("\u30dd\u30c3\u30bf\u30fc") == Ids{3});
    CHECK(find("\u30cf\u30ea\u30fc\u30dd\u30c3\u30bf\u30fc") == Ids{3});
    CHECK(find("\uff8a\uff98\uff70") == Ids{3}); // half-width
    CHECK(find("\u0e15\u0e01") == Ids{4});
    CHECK(find("python") == Ids{5});
    CHECK(find("\u7f16\u7a0b") == Ids{5});
    CHECK(find("python\u7f16\u7a0b") == Ids{5});
}

TEST_CASE("pages continue after an id", "[storage][text]") {
    Texts index;
    for (std::uint64_t id = 1; id <= 10; ++id)
        index.add(id * 10, "same title");
    CHECK(index.find("title", 0, 3) == Ids{10, 20, 30});
    CHECK(index.find("title", 30, 3) == Ids{40, 50, 60});
    CHECK(index.find("title", 95, 3) == Ids{100});
    CHECK(index.find("title", 100, 3).empty());
    CHECK(index.find("title", 0, 2, Direction::falling) == Ids{100, 90});
    CHECK(index.find("title", 30, 3, Direction::falling) == Ids{20, 10});
    CHECK(index.find("title", std::numeric_limits<std::uint64_t>::max(), 3).empty());
    CHECK(index.find("title", 0, std::numeric_limits<std::size_t>::max()).size() == 10);
}

TEST_CASE("a beginning finds the same however many words it stands for and letters it has",
          "[storage][text]") {
    Texts index;
    const std::string stem = "\xc3\xa9tude"; // its e has two bytes and becomes one
    constexpr std::uint64_t words = 40;
    for (std::uint64_t id = 1; id <= words; ++id)
        index.add(id, "an " + stem + std::string(1, static_cast<char>('a' + id % 20)) + std::to_string(id));
    Ids all, with_b;
    for (std::uint64_t id = 1; id <= words; ++id) {
        all.push_back(id);
        if (id % 20 == 1) with_b.push_back(id);
    }
    for (const char* beginning : {"e", "etu", "etud", "etude", "an etude"})
        CHECK(index.find(beginning, 0, 100) == all);
    CHECK(index.find("etudeb", 0, 100) == with_b);
    CHECK(index.find("an etudeb", 1, 100) == Ids{21});
    CHECK(index.find("etudeb21", 0, 100) == Ids{21});
    CHECK(index.find("etudez", 0, 100).empty());
    CHECK(index.find("etudeb missing", 0, 100).empty());
}

TEST_CASE("a beginning of thousands of words finds only those", "[storage][text]") {
    Texts index;
    index.add(1, "voluntary");
    for (std::uint64_t id = 2; id <= 2'100; ++id)
        index.add(id, "volume" + std::to_string(id));
    CHECK(index.find("volum", 0, 2) == Ids{2, 3});
    CHECK(index.find("volume20", 0, 3) == Ids{20, 200, 201});
}

TEST_CASE("a long query needs its frequent words, too", "[storage][text]") {
    Texts index;
    index.add(1, "one two three four");
    index.add(2, "one two three four five");
    index.add(3, "five");
    index.add(4, "five");
    CHECK(index.find("five four three two one", 0, 10) == Ids{2});
}

TEST_CASE("after any changes the index finds the texts that match", "[storage][text]") {
    const auto seed = Catch::rngSeed();
    INFO("seed " << seed);
    std::mt19937 random(seed);
    const std::vector<std::string> words{
        "a",       "an", "and",   "&",     "ant",         "anthem",  "anthems",      "c++",   ".net",
        "o'brien", "o",  "brien", "1,000", "M\u00fcller", "mueller", "\u767e\u5e74", "\u5e74"};
    const auto text = [&](std::size_t words_max) {
        std::string made;
        for (auto left = 1 + random() % words_max; left > 0; --left)
            made += words[random() % words.size()] + ' ';
        return made;
    };
    Texts index;
    for (int step = 0; step < 1'500; ++step) {
        const std::uint64_t id = 1 + random() % 60;
        if (index.texts.contains(id)) index.remove(id);
        if (random() % 4 != 0) index.add(id, text(8));
        if (step % 5 != 0) continue;
        const std::string typed = text(step % 2 == 0 ? 2 : 6);
        const TextQuery query(typed);
        Ids expected;
        for (const auto& [number, candidate] : index.texts)
            if (query.matches(candidate)) expected.push_back(number);
        INFO(typed);
        REQUIRE(index.find(typed, 0, 100) == expected);
        std::reverse(expected.begin(), expected.end());
        REQUIRE(index.find(typed, 0, 100, Direction::falling) == expected);
    }
}

TEST_CASE("one or two wrong letters are corrected", "[storage][text]") {
    const Titles titles;
    const Texts& index = titles.index;
    for (const char* typed : {"cookking", "coking", "cooling", "cokoing", "booking", "kuoking", "ocokign"}) {
        INFO(typed);
        CHECK(index.corrected(typed) == Queries{"cooking"});
    }
    CHECK(index.corrected("Gradute Shcool") == Queries{"graduate school"});
    CHECK(index.corrected("gradute stu") == Queries{"graduate stu"});
    CHECK(index.corrected("\u0432\u043e\u043d\u0430") == Queries{"\u0432\u043e\u0438\u043d\u0430"});
    SECTION("a blank too few or too many") {
        CHECK(index.corrected("graduateschool") == Queries{"graduate school"});
        CHECK(index.corrected("impa tient student") == Queries{"impatient student"});
    }
    SECTION("but not three, two in a short word, or a number") {
        CHECK(index.corrected("kuokink").empty());
        CHECK(index.corrected("survivng gradute shcool").empty());
        CHECK(index.corrected("rbgs").empty());
        CHECK(index.corrected("678").empty());
    }
}

TEST_CASE("a correction is the nearest one that finds a wanted text", "[storage][text]") {
    Texts index;
    index.add(1, "The Hobbit");
    index.add(2, "The Power of Habit");
    index.add(3, "Rabbit, Run");
    index.add(4, "The Cat in the Hat");
    CHECK(index.corrected("hobit") == Queries{"habit", "hobbit"});
    CHECK(index.corrected("hobit power") == Queries{"habit power"});
    CHECK(index.corrected("hobit", 2) == Queries{"hobbit"});
    CHECK(index.corrected("hobbut") == Queries{"hobbit"});
    index.add(5, "Fat");
    CHECK(index.corrected("fat in the") == Queries{"cat in the"}); // each word is in some text
    index.remove(1);
    CHECK(index.corrected("hobit") == Queries{"habit"});
}

TEST_CASE("words of removed texts do not crowd out a correction", "[storage][text]") {
    Texts index;
    index.add(1, "zone");
    for (std::uint64_t id = 2; id < 54; ++id)
        index.add(id, std::string("qon") + static_cast<char>('a' + id % 26) + "e");
    for (std::uint64_t id = 2; id < 54; ++id)
        index.remove(id);
    CHECK(index.corrected("qone") == Queries{"zone"});
}

TEST_CASE("a correction reads a sample of the texts, and leaves very long words", "[storage][text]") {
    Texts index;
    for (std::uint64_t id = 1; id <= 3'100; ++id)
        index.add(id, "poems");
    std::size_t asked = 0;
    const auto none = [&](std::uint64_t) {
        ++asked;
        return std::optional<std::string>();
    };
    CHECK(index.index.corrections(TextQuery("pomes"), none).empty());
    CHECK(asked == 2 * 3'000); // with one edit, and with two
    CHECK(index.index.corrections(TextQuery("pomes"), [](std::uint64_t) { return "poems"; }).size() == 300);
    index.add(4'000, std::string(40, 'a'));
    CHECK(index.corrected("b" + std::string(39, 'a')).size() == 1);
    CHECK(index.corrected("b" + std::string(40, 'a')).empty());
}

} // namespace text_index_test
