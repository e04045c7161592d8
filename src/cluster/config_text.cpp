#include "cluster/config_text.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <optional>
#include <stdexcept>

#include <unicode/uchar.h>

#include <bookstore/platform/base/text.hpp>

namespace bookstore::cluster {
namespace {

struct Quotes {
    std::string_view open, close;
};
/// Word processors replace plain quotes with those of their language.
constexpr Quotes all_quotes[] = {{"\"", "\""}, {"'", "'"}, {"“", "”"}, {"‘", "’"}, {"„", "“"},
                                 {"„", "”"},   {"”", "”"}, {"«", "»"}, {"»", "«"}};

/// A character of a text, or a byte that is not UTF-8.
struct Character {
    std::string_view bytes;
    std::optional<char32_t> code;
};

Character take_character(std::string_view& text) {
    const std::string_view before = text;
    const auto code = base::take_code_point(text);
    if (!code) text.remove_prefix(1);
    return {before.substr(0, before.size() - text.size()), code};
}

/// Not joiners, variation selectors and tags, which are the last part of some letters and emoji.
bool is_invisible(char32_t code) {
    const auto c = static_cast<UChar32>(code);
    const bool ends_a_sign = c == 0x200c || c == 0x200d || c >= 0xe0000;
    return u_isUWhiteSpace(c) != 0 || (u_charType(c) == U_FORMAT_CHAR && !ends_a_sign);
}

std::string name_of(const Character& character) {
    std::array<char, 128> name{};
    std::array<char, 160> text{};
    if (character.code) {
        UErrorCode status = U_ZERO_ERROR;
        u_charName(static_cast<UChar32>(*character.code), U_UNICODE_CHAR_NAME, name.data(), name.size() - 1,
                   &status);
        std::snprintf(text.data(), text.size(), "<U+%04X%s%s>", static_cast<unsigned>(*character.code),
                      name[0] == '\0' ? "" : " ", name.data());
    } else {
        std::snprintf(text.data(), text.size(), "<byte 0x%02X, which is not UTF-8>",
                      static_cast<unsigned char>(character.bytes[0]));
    }
    return text.data();
}

/// A text that begins with a quote, in its parts.
struct Quoted {
    std::string_view inside, after;
};

std::optional<Quoted> split_quoted(std::string_view text) {
    for (const auto& [open, close] : all_quotes) {
        if (!text.starts_with(open)) continue;
        const std::size_t end = text.find(close, open.size());
        if (end != std::string_view::npos)
            return Quoted{text.substr(open.size(), end - open.size()), text.substr(end + close.size())};
    }
    return std::nullopt;
}

} // namespace

std::vector<std::string_view> lines_of(std::string_view content) {
    if (content.starts_with("\xff\xfe") || content.starts_with("\xfe\xff") ||
        content.substr(0, 2).find('\0') != std::string_view::npos)
        throw std::invalid_argument("it is saved as UTF-16 or UTF-32 (\"Unicode\"); save it as UTF-8");
    const char line_end = !content.contains('\n') ? '\r' : '\n';
    std::vector<std::string_view> lines;
    while (!content.empty()) {
        lines.push_back(content.substr(0, content.find(line_end)));
        content.remove_prefix(std::min(lines.back().size() + 1, content.size()));
    }
    return lines;
}

std::string_view trimmed(std::string_view text) {
    std::size_t begin = text.size(), end = 0;
    for (std::string_view rest = text; !rest.empty();) {
        const std::size_t at = text.size() - rest.size();
        const auto code = take_character(rest).code;
        if (code && is_invisible(*code)) continue;
        begin = std::min(begin, at);
        end = text.size() - rest.size();
    }
    return begin < end ? text.substr(begin, end - begin) : std::string_view();
}

std::string_view unquoted(std::string_view text) {
    text = trimmed(text);
    const auto quoted = split_quoted(text);
    return quoted && quoted->after.empty() ? quoted->inside : text;
}

std::string_view before_comment(std::string_view value) {
    if (const auto quoted = split_quoted(trimmed(value))) {
        const std::string_view after = trimmed(quoted->after);
        if (after.empty()) return value;
        if (after.front() == '#')
            return value.substr(0, static_cast<std::size_t>(after.data() - value.data()));
    }
    return value.substr(0, value.find('#'));
}

std::string quoted_if_needed(std::string_view value) {
    if (!value.contains('#') && unquoted(value) == value) return std::string(value);
    for (const auto& [open, close] : all_quotes)
        if (!value.contains(close)) return std::string(open).append(value).append(close);
    return std::string(value);
}

std::string spelled_out(std::string_view text, Spell which) {
    std::string shown;
    while (!text.empty()) {
        const Character character = take_character(text);
        const char32_t code = character.code.value_or(0);
        const bool is_plain = code < 0x80 ? code == '\t' || (code >= ' ' && code != 0x7f)
                                          : which == Spell::invisible && !is_invisible(code);
        shown += is_plain ? std::string(character.bytes) : name_of(character);
    }
    return shown;
}

} // namespace bookstore::cluster
