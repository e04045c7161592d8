#include "shop/files/rows/number_format.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "shop/files/cells.hpp"

namespace bookstore::shop::files {

NumberFormat::NumberFormat(std::string_view code) {
    constexpr std::size_t code_bytes_max = 1'024;
    if (code.size() > code_bytes_max) return;
    for (std::size_t i = 0; i < code.size() && code[i] != ';'; ++i) {
        const char c = code[i];
        std::string& literal = letters_.empty() ? prefix_ : suffix_;
        if (c == '"' || c == '[') {
            const std::size_t end = std::min(code.find(c == '[' ? ']' : '"', i + 1), code.size());
            const std::string_view inside = code.substr(i + 1, end - i - 1);
            if (c == '"') literal += inside;
            if (c == '[' && inside.starts_with('$')) literal += inside.substr(0, inside.find('-')).substr(1);
            if (c == '[' && is_among(inside, "h hh H HH")) {
                counts_hours_ = true;
                letters_ += inside;
            }
            i = end;
        } else if (c == '_' || c == '*') { // the next character only gives a width, or fills the cell
            ++i;
            while (i + 1 < code.size() && (code[i + 1] & 0xc0) == 0x80)
                ++i;
        } else if (c == '\\') {
            literal += code.substr(++i, 1);
        } else if (c == '$' || c == ' ' || c == '-' || (c & 0x80) != 0) {
            literal += c;
        } else {
            if ((c == '0' || c == '#') && !suffix_.empty())
                infixes_[letters_.size()] = std::exchange(suffix_, std::string());
            letters_ += c;
        }
    }
    letters_ = lower_ascii(letters_);
    currency_ = prefix_ + suffix_;
    for (const std::string_view filler : {" ", "\u00a0", ",-", ".-", "-"})
        currency_ = replaced(currency_, filler, "");
    if (!is_currency_mark(currency_)) currency_.clear();
}

std::string_view NumberFormat::built_in(int id) {
    static constexpr std::pair<std::string_view, std::string_view> codes[] = {
        {"1", "0"},
        {"2", "0.00"},
        {"3 5 6 37 38 41 42", "#,##0"},
        {"4 7 8 39 40 43 44", "#,##0.00"},
        {"9", "0%"},
        {"10", "0.00%"},
        {"12", "# ?/?"},
        {"13", "# ?\?/??"},
        {"14 15 16 22 27 28 29 30 31 36 50 51 54 57 58", "yyyy-mm-dd"},
        {"17", "mmm-yy"},
        {"18", "h:mm AM/PM"},
        {"19", "h:mm:ss AM/PM"},
        {"20", "h:mm"},
        {"21", "h:mm:ss"},
        {"45", "mm:ss"},
        {"46", "[h]:mm:ss"}};
    for (const auto& [ids, code] : codes)
        if (is_among(std::to_string(id), ids)) return code;
    return {};
}

std::size_t NumberFormat::date_size() const {
    if (has("#0")) return 0;
    if (has("d")) return 10;
    if (has("hs")) return 0;
    return has("m") ? 7 : has("y") ? 4 : 0;
}

Cell NumberFormat::cell_of(double value, const std::string& digits) const {
    constexpr double formatted_max = 1e12;
    Cell cell{digits, Cell::Kind::number, currency_};
    if (value < 0 || value >= formatted_max || has("e")) return cell; // "General", or an exponent
    if (has("hs")) {
        cell.display = time_text(value);
    } else if (has("?") && has("/")) {
        cell.display = fraction_text(value);
    } else if (has("%")) {
        cell.display = prefix_ + decimal_text(std::to_string(value * 100)) + suffix_ + "%";
    } else if (has("#0")) {
        cell.display = prefix_ + decimal_text(digits) + suffix_;
        // The format 0","00 shows 1299 as 12,99, which is another amount.
        const bool moves_point = !has(".") && std::ranges::any_of(infixes_, [&](const auto& infix) {
            return is_among(infix.second, ", .") && letters_.size() - infix.first <= 2;
        });
        if (!moves_point) cell.decimals = decimals("0#?");
    }
    return cell;
}

/// The number of these placeholders after the point.
std::size_t NumberFormat::decimals(std::string_view placeholders) const {
    const std::size_t point = letters_.find('.');
    if (point == std::string::npos) return 0;
    return std::min(letters_.find_first_not_of(placeholders, point + 1), letters_.size()) - point - 1;
}

std::string NumberFormat::time_text(double days) const {
    const long long seconds = std::llround(days * 86'400), hours = seconds / 3'600;
    const bool has_noon = letters_.ends_with("am/pm");
    const auto part = [&](const char* twice, long long number) -> std::string {
        if (!has(twice)) return {};
        return (number < 10 && letters_.contains(twice) ? "0" : "") + std::to_string(number);
    };
    const long long hour = has_noon ? (hours + 11) % 12 + 1 : counts_hours_ ? hours : hours % 24;
    std::string text = join({part("hh", hour), part("mm", seconds / 60 % 60), part("ss", seconds % 60)}, ":");
    if (has_noon) text += hours % 24 < 12 ? " AM" : " PM";
    return text;
}

/// With the nearest fraction whose denominator has one or two digits.
std::string NumberFormat::fraction_text(double value) const {
    const auto error = [&](int parts) { return std::abs(value - std::round(value * parts) / parts); };
    int best = 1;
    for (int parts = 2; parts < (letters_.ends_with("/?") ? 10 : 100); ++parts)
        if (error(parts) < error(best)) best = parts;
    const long long count = std::llround(value * best);
    if (best == 1) return std::to_string(count);
    return (count > best ? std::to_string(count / best) + " " : "") + std::to_string(count % best) + "/" +
           std::to_string(best);
}

std::string NumberFormat::decimal_text(const std::string& digits) const {
    std::string text = rounded_to(digits, decimals("0#?"));
    for (std::size_t spare = decimals("0#?") - decimals("0"); spare > 0 && text.ends_with('0'); --spare)
        text.pop_back();
    const std::string whole = letters_.substr(0, letters_.find('.'));
    const auto zeros = static_cast<std::size_t>(std::ranges::count(whole, '0'));
    std::size_t size = std::min(text.find('.'), text.size());
    for (; size < zeros; ++size)
        text.insert(0, 1, '0');
    for (auto infix = infixes_.rbegin(); infix != infixes_.rend(); ++infix)
        if (infix->first < whole.size() && whole.size() - infix->first < size)
            text.insert(size - (whole.size() - infix->first), infix->second);
    for (; has(",") && infixes_.empty() && size > 3; size -= 3)
        text.insert(size - 3, 1, ',');
    return text;
}

} // namespace bookstore::shop::files
