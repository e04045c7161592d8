#include <bookstore/platform/base/text.hpp>

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <stdexcept>
#include <utility>

#include <unicode/bytestream.h>
#include <unicode/normalizer2.h>
#include <unicode/uchar.h>
#include <unicode/ustring.h>
#include <unicode/utf8.h>

namespace bookstore::base {
namespace {

std::string_view trim_ascii(std::string_view text) {
    constexpr std::string_view white_space = " \t\n\v\f\r";
    const std::size_t first = text.find_first_not_of(white_space);
    if (first == std::string_view::npos) return {};
    return text.substr(first, text.find_last_not_of(white_space) + 1 - first);
}

/// White space and the zero-width characters that text copied from web pages and files may have: U+200B zero
/// width space, U+2060 word joiner, U+FEFF byte order mark. Not the joiners, which can end letters and emoji.
bool is_blank(char32_t c) {
    return u_isUWhiteSpace(static_cast<UChar32>(c)) || c == 0x200b || c == 0x2060 || c == 0xfeff;
}

/// `text` without blanks at its ends. Nothing when it is not valid UTF-8.
std::optional<std::string_view> trim_utf8(std::string_view text) {
    UErrorCode status = U_ZERO_ERROR;
    u_strFromUTF8(nullptr, 0, nullptr, text.data(), static_cast<std::int32_t>(text.size()), &status);
    if (status == U_INVALID_CHAR_FOUND) return std::nullopt; // without a buffer, it only checks and counts
    for (std::string_view rest = text; !rest.empty() && is_blank(take_code_point(rest).value_or(0));)
        text = rest;
    while (!text.empty()) {
        std::size_t start = text.size() - 1;
        while (U8_IS_TRAIL(text[start]))
            --start;
        if (std::string_view last = text.substr(start); !is_blank(take_code_point(last).value_or(0))) break;
        text = text.substr(0, start);
    }
    return text;
}

/// ICU fails here only when it cannot allocate memory or read its own data.
void require_success(UErrorCode status) {
    if (U_FAILURE(status)) throw std::runtime_error(std::string("ICU: ") + u_errorName(status));
}

std::string normalised(const icu::Normalizer2& form, std::string_view text) {
    std::string out;
    out.reserve(text.size());
    icu::StringByteSink<std::string> sink(&out);
    UErrorCode status = U_ZERO_ERROR;
    form.normalizeUTF8(0, icu::StringPiece(text.data(), static_cast<std::int32_t>(text.size())), sink,
                       nullptr, status);
    require_success(status);
    return out;
}

void append_utf8(std::string& out, UChar32 c) {
    if (c < 0x80) return out.push_back(static_cast<char>(c));
    icu::StringByteSink<std::string> sink(&out);
    icu::UnicodeString(c).toUTF8(sink);
}

/// Calls `take` with each character, and with a space for each invalid byte. Copies ASCII to `out` without
/// a call, except the first character after other text, which may need a boundary.
template <typename Take>
void each_character(std::string_view text, std::string& out, Take take) {
    for (bool after_ascii = true; !text.empty();) {
        const bool ascii = static_cast<unsigned char>(text.front()) < 0x80;
        if (std::exchange(after_ascii, ascii) && ascii) {
            out += text.front();
            text.remove_prefix(1);
            continue;
        }
        const auto character = take_code_point(text);
        if (!character) text.remove_prefix(1);
        take(static_cast<UChar32>(character.value_or(U' ')));
    }
}

bool is_mark(UChar32 c) {
    return (U_GET_GC_MASK(c) & U_GC_M_MASK) != 0;
}

/// Marks that users often omit: accents of Latin, Greek and Cyrillic letters (combining classes 1 and >= 200)
/// and vowel points of Hebrew and Arabic (10 to 36). In other scripts marks are vowels or change the
/// consonant.
bool is_optional_mark(UChar32 c) {
    if (!is_mark(c)) return false;
    const unsigned combining_class = u_getCombiningClass(c);
    return combining_class == 1 || (combining_class >= 10 && combining_class <= 36) || combining_class >= 200;
}

/// ASCII for punctuation that can be part of a word; a space for symbols, which normalisation would turn into
/// letters ("™" into "TM"); nothing for other characters.
std::optional<char> plain_punctuation(UChar32 c) {
    constexpr UChar32 acute = 0xb4, prime = 0x2032, sharp = 0x266f;
    const bool modifier_apostrophe = c >= 0x2b9 && c <= 0x2bf;
    if (c == 0x2018 || c == 0x2019 || c == acute || c == prime || modifier_apostrophe) return '\'';
    constexpr UChar32 middle_dot = 0xb7, hyphen = 0x2010, no_break_hyphen = 0x2011, en_dash = 0x2013;
    if (c == middle_dot || c == hyphen || c == no_break_hyphen || c == en_dash) return '-';
    if (c == sharp) return '#';
    if (u_charType(c) == U_OTHER_SYMBOL) return ' ';
    return std::nullopt;
}

/// ASCII spelling of lower-case letters that Unicode does not decompose.
std::string_view plain_letters(UChar32 c, Umlauts umlauts) {
    static constexpr std::pair<UChar32, std::string_view> by_code[] = {
        {U'æ', "ae"}, {U'ð', "d"}, {U'ø', "o"}, {U'þ', "th"}, {U'đ', "d"}, {U'ħ', "h"}, {U'ı', "i"},
        {U'ĸ', "k"},  {U'ł', "l"}, {U'ŋ', "n"}, {U'œ', "oe"}, {U'ŧ', "t"}, {U'ƙ', "k"}, {U'ƴ', "y"},
        {U'ɓ', "b"},  {U'ɔ', "o"}, {U'ɗ', "d"}, {U'ə', "e"},  {U'ɛ', "e"},
    };
    if (c == U'ø' && umlauts == Umlauts::spelled_out) return "oe";
    const auto* found = std::ranges::lower_bound(by_code, c, {}, [](const auto& one) { return one.first; });
    return found != std::end(by_code) && found->first == c ? found->second : "";
}

/// The letter that replaces `mark` in a spelled-out umlaut; nothing for other marks.
std::optional<char> spelled_mark(char letter, UChar32 mark) {
    constexpr UChar32 diaeresis = 0x308, ring = 0x30a;
    if (mark == diaeresis && std::string_view("aouAOU").find(letter) != std::string_view::npos) return 'e';
    if (mark == ring && (letter == 'a' || letter == 'A')) return 'a';
    return std::nullopt;
}

/// `decomposed` without optional marks, and with plain punctuation.
std::string without_accents(std::string_view decomposed, Umlauts umlauts) {
    std::string out;
    out.reserve(decomposed.size());
    each_character(decomposed, out, [&](UChar32 c) {
        if (is_optional_mark(c)) {
            if (umlauts == Umlauts::spelled_out && !out.empty())
                if (const auto letter = spelled_mark(out.back(), c)) out += *letter;
        } else if (const auto punctuation = plain_punctuation(c)) {
            out += *punctuation;
        } else {
            append_utf8(out, c);
        }
    });
    return out;
}

/// Whether the script of `c` writes words without spaces between them.
bool is_written_without_spaces(UChar32 c) {
    switch (u_getIntPropertyValue(c, UCHAR_LINE_BREAK)) {
    case U_LB_IDEOGRAPHIC:
    case U_LB_CONDITIONAL_JAPANESE_STARTER:
    case U_LB_NONSTARTER:
    case U_LB_COMPLEX_CONTEXT:
        return true;
    default:
        return false;
    }
}

/// The last step of fold(): `text` is lower case.
std::string plain_words(std::string_view text, Umlauts umlauts) {
    constexpr UChar32 tatweel = 0x640; // only makes an Arabic word longer
    constexpr std::uint32_t word = U_GC_L_MASK | U_GC_M_MASK | U_GC_N_MASK;
    std::string out;
    out.reserve(text.size());
    bool after_single = false;
    each_character(text, out, [&](UChar32 c) {
        if (is_optional_mark(c) || c == tatweel) return;
        const bool in_word = (U_GET_GC_MASK(c) & word) != 0;
        const bool single = in_word && (is_mark(c) ? after_single : is_written_without_spaces(c));
        if (in_word && !is_mark(c) && (single || after_single)) out += character_boundary;
        after_single = single;
        const std::string_view letters = plain_letters(c, umlauts);
        if (!letters.empty())
            out += letters;
        else if (in_word || c < 0x80)
            append_utf8(out, c);
        else
            out += ' ';
    });
    return out;
}

} // namespace

std::string lower_ascii(std::string_view text) {
    std::string out(text);
    for (char& c : out)
        if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    return out;
}

// ICU's macro converts integers implicitly.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wconversion"
#pragma GCC diagnostic ignored "-Wsign-conversion"
std::optional<char32_t> take_code_point(std::string_view& text) {
    constexpr std::size_t bytes_max = 4;
    const auto length = static_cast<std::int32_t>(std::min(text.size(), bytes_max));
    std::int32_t end = 0;
    UChar32 code_point = 0;
    U8_NEXT(text.data(), end, length, code_point);
    if (code_point < 0) return std::nullopt;
    text.remove_prefix(static_cast<std::size_t>(end));
    return static_cast<char32_t>(code_point);
}
#pragma GCC diagnostic pop

bool is_ascii(std::string_view text) {
    return std::all_of(text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) < 0x80; });
}

std::optional<std::string> normalise(std::string_view utf8) {
    if (is_ascii(utf8)) return std::string(trim_ascii(utf8));
    const auto trimmed = trim_utf8(utf8);
    if (!trimmed) return std::nullopt;
    UErrorCode status = U_ZERO_ERROR;
    const icu::Normalizer2* nfc = icu::Normalizer2::getNFCInstance(status);
    require_success(status);
    return normalised(*nfc, *trimmed);
}

std::string fold(std::string_view utf8, Umlauts umlauts) {
    if (is_ascii(utf8)) return lower_ascii(utf8);
    UErrorCode status = U_ZERO_ERROR;
    const icu::Normalizer2* nfd = icu::Normalizer2::getNFDInstance(status);
    const icu::Normalizer2* nfkc_casefold = icu::Normalizer2::getNFKCCasefoldInstance(status);
    require_success(status);
    const std::string plain = without_accents(normalised(*nfd, utf8), umlauts);
    return plain_words(normalised(*nfkc_casefold, plain), umlauts);
}

std::string escape_markup(std::string_view text) {
    std::string escaped;
    for (const char c : text) {
        if (c == '<')
            escaped += "&lt;";
        else if (c == '>')
            escaped += "&gt;";
        else if (c == '&')
            escaped += "&amp;";
        else if (c == '"')
            escaped += "&quot;";
        else
            escaped += static_cast<unsigned char>(c) < ' ' ? '?' : c;
    }
    return escaped;
}

std::string hex(std::uint64_t number) {
    char text[17];
    std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(number));
    return text;
}

std::optional<std::uint64_t> parse_unsigned(std::string_view digits, int radix) {
    std::uint64_t number = 0;
    const auto [end, failure] = std::from_chars(digits.data(), digits.data() + digits.size(), number, radix);
    if (failure != std::errc{} || end != digits.data() + digits.size()) return std::nullopt;
    return number;
}

} // namespace bookstore::base
