#pragma once
/// \file
/// UTF-8 and Unicode, through ICU, and numbers as text.
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace bookstore::base {

bool is_ascii(std::string_view text);
/// Changes only A to Z, so the result depends on no locale and on no version of ICU.
std::string lower_ascii(std::string_view text);

/// Removes the first code point from `text`, which must not be empty, and returns it. Returns nothing and
/// keeps `text` when it does not begin with valid UTF-8. The result does not depend on the version of ICU.
std::optional<char32_t> take_code_point(std::string_view& text);

/// `utf8` in Unicode's normalisation form C, without white space and zero-width characters (such as a byte
/// order mark) at its ends. Nothing when it is not valid UTF-8.
///
/// State machines must not call this: the result depends on the version of ICU, and replicas may run on
/// different releases of Debian. The proposing process normalises the text.
std::optional<std::string> normalise(std::string_view utf8);

/// How fold() writes umlauts and similar letters. Users type either form: "muller" or "mueller" for "Müller",
/// "arhus" or "aarhus" for "Århus".
enum class Umlauts { as_base_letter, spelled_out };

/// Separates the characters of scripts that write words without spaces, such as Chinese and Thai.
inline constexpr char character_boundary = '\x1f';

/// The form of `utf8` that searches compare: lower case, no accents, ordinary letters for full-width letters
/// and ligatures. "Łódź" becomes "lodz". Punctuation that can be part of a word becomes ' - or #, other
/// punctuation a space; ASCII punctuation stays. Invalid bytes become spaces. Depends on the version of ICU.
std::string fold(std::string_view utf8, Umlauts umlauts);

/// `text` as the contents of an HTML or XML element, or of an attribute in double quotes. Control characters,
/// which XML does not allow, become "?".
std::string escape_markup(std::string_view text);

/// 16 hexadecimal digits, as nodes and digests are written: many JSON readers round numbers of 64 bits.
std::string hex(std::uint64_t number);
/// Nothing unless all of `digits` is one number of at most 64 bits, without a sign.
std::optional<std::uint64_t> parse_unsigned(std::string_view digits, int radix = 10);

} // namespace bookstore::base
