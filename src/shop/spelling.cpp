#include <bookstore/shop/spelling.hpp>

#include <algorithm>
#include <array>

#include <unicode/uchar.h>
#include <unicode/utf8.h>

#include <bookstore/base/text.hpp>

namespace bookstore::shop {
namespace {

char32_t plain_character(char32_t c) {
    const auto is_one_of = [c](std::u32string_view all) { return all.find(c) != std::u32string_view::npos; };
    if (c < 0x80 && c != '`' && c != '"') return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c;
    if (is_one_of(U"`\"\u00b4\u02bc\u2018\u2019\u201a\u201c\u201d\u201e\u00ab\u00bb")) return '\'';
    if (c >= 0x2010 && c <= 0x2015) return '-';
    if (is_one_of(U"\u00a0\u202f\u3000") || (c >= 0x2000 && c <= 0x200a)) return ' ';
    // These blocks of Latin, Greek, Cyrillic and Armenian are old, and Unicode never changes a folding.
    const bool is_stable = c < 0x590 || (c >= 0x1e00 && c < 0x1f00);
    return is_stable ? static_cast<char32_t>(u_foldCase(static_cast<UChar32>(c), U_FOLD_CASE_DEFAULT)) : c;
}

} // namespace

std::string spelling_key(std::string_view text) {
    std::string key;
    while (!text.empty()) {
        const auto code_point = base::take_code_point(text);
        if (!code_point) return key.append(text);
        const char32_t c = plain_character(*code_point);
        if (c == ' ' && (key.empty() || key.back() == ' ')) continue;
        std::array<std::uint8_t, U8_MAX_LENGTH> bytes{};
        std::size_t size = 0;
        U8_APPEND_UNSAFE(bytes, size, c);
        key.append(bytes.data(), bytes.data() + size);
    }
    if (key.ends_with(' ')) key.pop_back();
    return key;
}

std::string author_key(std::string_view name) {
    std::string key(name);
    if (const std::size_t comma = key.find(','); comma != std::string::npos && comma == key.rfind(','))
        key = key.substr(comma + 1) + " " + key.substr(0, comma);
    std::ranges::replace(key, '.', ' ');
    return spelling_key(key);
}

} // namespace bookstore::shop
