#include <bookstore/platform/base/text.hpp>

#include <catch2/catch.hpp>

namespace text_test {

using bookstore::base::escape_markup;
using bookstore::base::fold;
using bookstore::base::normalise;
using bookstore::base::Umlauts;

TEST_CASE("normalise() removes white space at both ends", "[base][text]") {
    CHECK(normalise("harbour ") == "harbour");
    CHECK(normalise("\t harbour master\r\n") == "harbour master");
    CHECK(normalise("harbour\u00a0") == "harbour");             // no-break space
    CHECK(normalise("\ufeff\u3000harbour\u200b") == "harbour"); // byte order mark, wide and zero width space
    CHECK(normalise("po\u00e9sie \u2003") == "po\u00e9sie");
}

TEST_CASE("text of white space normalises to nothing", "[base][text]") {
    for (const char* blank : {"", " ", " \t\n", "\u00a0", "\u200b", "\u2003 \u3000"})
        CHECK(normalise(blank) == "");
}

TEST_CASE("equivalent texts normalise to the same bytes", "[base][text]") {
    CHECK(normalise("poe\u0301sie") == "po\u00e9sie"); // as macOS writes it
    CHECK(normalise("A\u030angstro\u0308m") == "\u00c5ngstr\u00f6m");
    CHECK(normalise("\u212bngstr\u00f6m") == "\u00c5ngstr\u00f6m");             // the unit's sign
    CHECK(normalise("\u1112\u1161\u11ab\u1100\u1173\u11af") == "\ud55c\uae00"); // Korean letters, syllables
    CHECK(normalise("\ufb01sh \u2460 C\u266f") == "\ufb01sh \u2460 C\u266f");   // other signs stay
}

TEST_CASE("invalid UTF-8 is refused", "[base][text]") {
    for (const char* bytes :
         {"Caf\xe9 am Markt", "\xc3", "\xc0\xaf", "\xed\xa0\x80", "\xf4\x90\x80\x80", "\x80"})
        CHECK_FALSE(normalise(bytes));
}

TEST_CASE("folded text has no case, accents or compatibility characters", "[base][text]") {
    const auto plain = [](const char* text) { return fold(text, Umlauts::as_base_letter); };
    CHECK(plain("AT&T, C++") == "at&t, c++");
    CHECK(plain("\u0141\u00f3d\u017a \u201cStra\u00dfe\u201d") == "lodz  strasse ");
    CHECK(plain("\uff26ull\u3000\ufb01ve\u2019s") == "full five's");
    CHECK(plain("\xff\xfeok") == "  ok");
    CHECK(plain("M\u00fcller \u00c5rhus S\u00f8r") == "muller arhus sor");
    CHECK(fold("M\u00fcller \u00c5rhus S\u00f8r", Umlauts::spelled_out) == "mueller aarhus soer");
}

TEST_CASE("escaped text cannot end an element or an attribute", "[base][text]") {
    CHECK(escape_markup("</a> & \"b\"\n\u00fc'") == "&lt;/a&gt; &amp; &quot;b&quot;?\u00fc'");
}

TEST_CASE("a number is read only when the whole text is one", "[base][text]") {
    using bookstore::base::hex, bookstore::base::parse_unsigned;
    CHECK(hex(0xabc) == "0000000000000abc");
    CHECK(parse_unsigned(hex(UINT64_MAX), 16) == UINT64_MAX);
    CHECK(parse_unsigned("0") == 0u);
    for (const char* text : {"", "-1", "+1", " 1", "1 ", "1a", "18446744073709551616"})
        CHECK_FALSE(parse_unsigned(text));
}

TEST_CASE("ASCII is folded alike beside other letters", "[base][text]") {
    std::string ascii;
    for (char c = ' '; c < 0x7f; ++c)
        ascii += c;
    CHECK(fold("Ä" + ascii + "ü", Umlauts::spelled_out) == "ae" + bookstore::base::lower_ascii(ascii) + "ue");
    const std::string boundary(1, bookstore::base::character_boundary);
    CHECK(fold("ab本cd", Umlauts::as_base_letter) == "ab" + boundary + "本" + boundary + "cd");
}

} // namespace text_test
