#include "bookstorectl/output.hpp"

#include <algorithm>
#include <cstdio>
#include <format>

#include <unicode/uchar.h>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/text.hpp>

#include "shop/files/book_csv.hpp"

namespace bookstore::ctl {
namespace {

constexpr std::string_view gap = "  ";

/// True for characters that move the cursor, end a line, change the direction of text or are invisible.
/// Joiners and variation selectors are safe: Persian, Hindi and emoji need them.
bool is_unsafe(char32_t character) {
    constexpr char32_t non_joiner = 0x200c, joiner = 0x200d;
    const auto c = static_cast<UChar32>(character);
    const auto category = U_GET_GC_MASK(c);
    if ((category & (U_GC_CC_MASK | U_GC_ZL_MASK | U_GC_ZP_MASK)) != 0) return true;
    return u_hasBinaryProperty(c, UCHAR_DEFAULT_IGNORABLE_CODE_POINT) && character != joiner &&
           character != non_joiner && !u_hasBinaryProperty(c, UCHAR_VARIATION_SELECTOR);
}

/// Columns on a terminal: 2 for East Asian characters and emoji, 0 for characters that combine with the
/// previous one.
std::size_t width_of(char32_t character) {
    const auto c = static_cast<UChar32>(character);
    if ((U_GET_GC_MASK(c) & (U_GC_MN_MASK | U_GC_ME_MASK | U_GC_CF_MASK)) != 0) return 0;
    const auto syllable = u_getIntPropertyValue(c, UCHAR_HANGUL_SYLLABLE_TYPE);
    if (syllable == U_HST_VOWEL_JAMO || syllable == U_HST_TRAILING_JAMO) return 0;
    const auto width = u_getIntPropertyValue(c, UCHAR_EAST_ASIAN_WIDTH);
    return width == U_EA_WIDE || width == U_EA_FULLWIDTH ? 2 : 1;
}

bool is_right_to_left(char32_t character) {
    const auto direction = u_charDirection(static_cast<UChar32>(character));
    return direction == U_RIGHT_TO_LEFT || direction == U_RIGHT_TO_LEFT_ARABIC ||
           direction == U_ARABIC_NUMBER;
}

/// Calls `use` for each character; U+FFFD stands for a byte that is not UTF-8.
template <typename Use>
void for_each_character(std::string_view text, Use use) {
    while (!text.empty()) {
        const std::string_view before = text;
        const auto character = base::take_code_point(text);
        if (!character) text = before.substr(1);
        use(character.value_or(0xfffd), before.substr(0, before.size() - text.size()));
    }
}

/// Text that is written from right to left, between marks that keep its neighbours in place; other text
/// unchanged.
std::string isolated(std::string_view text) {
    constexpr std::string_view isolate = "\u2068", end = "\u2069";
    bool right_to_left = false;
    for_each_character(text, [&](char32_t character, std::string_view) {
        right_to_left = right_to_left || is_right_to_left(character);
    });
    return right_to_left ? std::string(isolate).append(text).append(end) : std::string(text);
}

} // namespace

std::string Style::in(std::string_view code, std::string_view text) const {
    if (!colours_) return std::string(text);
    return "\x1b[" + std::string(code) + "m" + std::string(text) + "\x1b[0m";
}

TextTable::TextTable(std::vector<TextColumn> columns) : columns_(std::move(columns)) {}

void TextTable::add(std::vector<std::string> cells) {
    INVARIANT(cells.size() == columns_.size());
    rows_.push_back(std::move(cells));
}

void TextTable::rule() {
    rows_.emplace_back();
}

std::string TextTable::text(const Style& style) const {
    std::vector<std::size_t> widths;
    for (const TextColumn& column : columns_)
        widths.push_back(display_width(column.title));
    for (const auto& row : rows_)
        for (std::size_t i = 0; i < row.size(); ++i)
            widths[i] = std::max(widths[i], display_width(row[i]));

    std::string out;
    const auto line = [&](const auto& cell_at) {
        std::string text;
        for (std::size_t i = 0; i < columns_.size(); ++i) {
            if (i > 0) text += gap;
            text += cell_at(i);
        }
        text.erase(text.find_last_not_of(' ') + 1);
        out += text + "\n";
    };
    line([&](std::size_t i) { return style.bold(padded(columns_[i].title, widths[i], columns_[i].align)); });
    for (const auto& row : rows_) {
        if (row.empty())
            line([&](std::size_t i) { return style.dim(std::string(widths[i], '-')); });
        else
            line([&](std::size_t i) { return padded(row[i], widths[i], columns_[i].align); });
    }
    return out;
}

std::size_t display_width(std::string_view text) {
    std::size_t width = 0;
    bool in_colour = false; // a colour of Style: from ESC to 'm'
    for_each_character(text, [&](char32_t character, std::string_view) {
        if (character == '\x1b') in_colour = true;
        if (!in_colour) width += width_of(character);
        if (character == 'm') in_colour = false;
    });
    return width;
}

std::string padded(std::string_view text, std::size_t width, Align align) {
    const std::string space(width - std::min(width, display_width(text)), ' ');
    return align == Align::right ? space + isolated(text) : isolated(text) + space;
}

std::string printable(std::string_view text) {
    if (std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; })) return std::string(text);
    std::string safe;
    for_each_character(text, [&](char32_t character, std::string_view bytes) {
        if (character == 0xfffd || is_unsafe(character))
            safe += '?';
        else
            safe += bytes;
    });
    return safe;
}

std::string printable_lines(std::string_view text) {
    std::string safe;
    for_each_character(text, [&](char32_t character, std::string_view bytes) {
        safe += character == '\n' ? "\n" : printable(bytes);
    });
    return safe;
}

std::string amount(std::int64_t smallest_units, int decimals) {
    std::string text = shop::csv_price(smallest_units, decimals);
    const std::size_t sign = smallest_units < 0 ? 1 : 0;
    for (std::size_t i = std::min(text.find('.'), text.size()); i > sign + 3; i -= 3)
        text.insert(i - 3, ",");
    return text;
}

std::string milliseconds(base::Duration duration, int decimals) {
    return std::format("{:.{}f}", static_cast<double>(duration.count()) / 1e6, decimals);
}

std::string utc_text(base::WallTime time) {
    const std::string iso8601 = base::to_iso8601(time);
    return iso8601.substr(0, 10) + " " + iso8601.substr(11, 8) + " UTC";
}

} // namespace bookstore::ctl
