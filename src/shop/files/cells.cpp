#include "shop/files/cells.hpp"

#include <algorithm>
#include <array>
#include <chrono>

#include <unicode/locid.h>

#include <bookstore/platform/base/money.hpp>
#include <bookstore/platform/base/text.hpp>
#include <bookstore/shop/book.hpp>

namespace bookstore::shop::files {
namespace {

/// The beginnings of the months' English, German, French and Spanish names, with commas between the months.
constexpr std::string_view month_names =
    "jan enero,feb févr,mar mär mrz,apr avril abril,may mai,jun juin,jul juil,"
    "aug août agosto,sep,oct okt,nov,dec dez déc diciembre";

/// The currencies that `mark` can stand for.
std::string currencies_marked(std::string_view mark) {
    if (mark.ends_with('.')) mark.remove_suffix(1);
    std::string name = lower_ascii(mark);
    static const auto signs = word_pairs("currency-signs");
    std::string codes;
    for (auto [sign, end] = signs.equal_range(name); sign != end; ++sign)
        (codes += sign->second) += ' ';
    if (!codes.empty()) return codes;
    for (char& c : name)
        if (is_ascii_letter(c)) c = static_cast<char>(c - 'a' + 'A');
    return base::is_currency(name) ? name : "";
}

/// "1,299,000" without its separators. Nothing unless they stand between thousands.
std::optional<std::string> without_thousands(std::string_view whole, std::string_view separator) {
    const auto groups = split(whole, separator);
    if (groups.size() > 1 && (groups[0].empty() || groups[0].size() > 3 || groups[0].starts_with('0')))
        return std::nullopt;
    std::string digits(groups[0]);
    for (std::size_t i = 1; i < groups.size(); ++i) {
        if (groups[i].size() != 3) return std::nullopt;
        digits += groups[i];
    }
    return digits;
}

/// Japanese and Chinese keyboards type digits of full width, from U+FF0C to U+FF19.
std::string without_wide_digits(std::string_view text) {
    std::string plain(text);
    for (const char c : std::string_view(",.0123456789"))
        plain = replaced(plain, std::string{'\xef', '\xbc', static_cast<char>(c + 0x60)}, std::string(1, c));
    return plain;
}

/// "1.250E+01" -> "12.50". Keeps a number without two decimals, which a spreadsheet may have rounded.
std::string without_exponent(std::string text) {
    const std::size_t mark = lower_ascii(text).find("e+0");
    if (mark == std::string::npos || mark + 4 != text.size() || !is_digit(text.back())) return text;
    const auto shift = static_cast<std::size_t>(text.back() - '0');
    if (mark != shift + 4 || text.find_first_of(".,") != 1) return text;
    text.resize(mark);
    std::rotate(text.begin() + 1, text.begin() + 2, text.end() - 2);
    return text;
}

std::string padded(int number, std::size_t digits) {
    const std::string text = std::to_string(number);
    return std::string(digits - std::min(digits, text.size()), '0') + text;
}

/// Empty if there is no such date.
std::string iso_date(int year, std::optional<int> month = {}, std::optional<int> day = {}) {
    if (year < 1 || month.value_or(1) > 12 || day.value_or(1) > 31) return {};
    if (!(std::chrono::year(year) / month.value_or(1) / day.value_or(1)).ok()) return {};
    return padded(year, 4) + (month ? "-" + padded(*month, 2) : "") + (day ? "-" + padded(*day, 2) : "");
}

/// A date of three parts with the year last. `order` decides unless the numbers do.
DateCell date_before_year(int first, int second, int year, DateOrder order) {
    if (second > 12) return {iso_date(year, first, second), false, DateOrder::month_first};
    if (first > 12) return {iso_date(year, second, first), false, DateOrder::day_first};
    if (order == DateOrder::unknown && first != second) return {iso_date(year), true};
    return {order == DateOrder::day_first ? iso_date(year, second, first) : iso_date(year, first, second)};
}

/// Whether a part of a list of names has a first name and a surname.
bool is_full_name(std::string_view name) {
    const std::size_t blank = name.rfind(' ');
    return blank != std::string_view::npos && name.size() - blank > 2 && !name.ends_with('.');
}

constexpr std::string_view name_suffixes = "Jr. Jr Sr. Sr II III IV PhD Ph.D. MD M.D. Inc.";

bool names_firm_or_role(std::string_view name) {
    const std::string lower = lower_ascii(name);
    return lower.ends_with(" ed.") || lower.ends_with(" al.") ||
           name.find_first_of("0123456789()[]\\") != std::string_view::npos ||
           std::ranges::any_of(split(lower, " ,."), [&](std::string_view word) {
               return is_among(word, word_list("firm-or-role"));
           });
}

/// "Le Guin, Ursula K." -> "Ursula K. Le Guin". Keeps what may be two people: "Homer, Robert Fagles", and in
/// a list also "Marx, Engels".
std::string in_natural_order(std::string_view name, bool is_list) {
    const auto parts = split(name, ",");
    const std::string last(trimmed(parts.front())), first(trimmed(parts.back()));
    const auto words = split(last, " ");
    const bool has_particle =
        words.size() <= 3 && is_among(lower_ascii(words.front()), "le la de du di da del van von");
    const bool is_certain = parts.size() == 2 && !first.empty() && !is_among(first, name_suffixes) &&
                            !names_firm_or_role(name) && (words.size() == 1 || has_particle) &&
                            (first.ends_with('.') || (!first.contains(' ') && (!is_list || has_particle)));
    return is_certain ? join({first, last}, " ") : std::string(name);
}

/// "Ann Example, Bo Sample and Cy Test". Keeps "Ann and Bo Example" and "Marks & Spencer" whole.
std::vector<std::string> people_in(std::string_view text, bool is_list) {
    std::string marked(text);
    for (const char* word : {", and ", " and ", " & ", " und ", " et "})
        marked = replaced(marked, word, ";");
    if (marked.size() == text.size()) return {in_natural_order(text, is_list)};
    for (const char* separators : {";,", ";"}) {
        std::vector<std::string> names;
        for (const std::string_view part : split(marked, separators))
            names.push_back(in_natural_order(trimmed(part), false));
        if (std::ranges::all_of(names, is_full_name) && !names_firm_or_role(text)) return names;
    }
    return {std::string(text)};
}

} // namespace

int month_named(std::string_view word) {
    const std::string name = lower_ascii(word);
    static const auto months = [] {
        std::vector<std::vector<std::string_view>> beginnings;
        for (const std::string_view month : split(month_names, ","))
            beginnings.push_back(split(month, " "));
        return beginnings;
    }();
    for (std::size_t i = 0; i < months.size(); ++i)
        for (const std::string_view beginning : months[i])
            if (name.starts_with(beginning)) return static_cast<int>(i) + 1;
    return 0;
}

std::vector<std::string_view> split(std::string_view text, std::string_view separators) {
    std::vector<std::string_view> parts;
    for (std::size_t at = 0; at <= text.size();) {
        const std::size_t end = std::min(text.find_first_of(separators, at), text.size());
        parts.push_back(text.substr(at, end - at));
        at = end + 1;
    }
    return parts;
}

std::string join(const std::vector<std::string>& parts, std::string_view separator) {
    std::string text;
    for (const std::string& part : parts)
        if (!part.empty()) (text += text.empty() ? "" : separator) += part;
    return text;
}

std::string_view trimmed(std::string_view text) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
    return text.substr(0, text.find_last_not_of(" \t\r\n") + 1);
}

bool all_digits(std::string_view text) {
    return !text.empty() && std::ranges::all_of(text, is_digit);
}

std::string replaced(std::string_view text, std::string_view from, std::string_view to) {
    std::string result;
    for (std::size_t at = text.find(from); at != std::string_view::npos; at = text.find(from)) {
        (result += text.substr(0, at)) += to;
        text.remove_prefix(at + from.size());
    }
    return result += text;
}

bool is_among(std::string_view word, std::string_view words) {
    for (std::size_t at = 0; at < words.size();) {
        const std::size_t end = std::min(words.find(' ', at), words.size());
        if (words.substr(at, end - at) == word) return true;
        at = end + 1;
    }
    return false;
}

std::string shown(std::string_view text) {
    return "'" + excerpt(text) + "'";
}

bool has_any_part(std::string_view key, std::string_view parts) {
    return std::ranges::any_of(split(parts, " "), [&](std::string_view part) { return key.contains(part); });
}

std::string excerpt(std::string_view text, std::size_t shown_bytes_max) {
    std::string result;
    while (!text.empty() && result.size() < shown_bytes_max) {
        const std::string_view before = text;
        const char32_t c = base::take_code_point(text).value_or(0);
        if (text.size() == before.size()) text.remove_prefix(1);
        const bool is_control = c < 0x20 || (c >= 0x7f && c < 0xa0);
        result += is_control ? "?" : before.substr(0, before.size() - text.size());
    }
    return result + (text.empty() ? "" : "...");
}

std::string_view unwrapped(std::string_view text) {
    if (text.size() >= 3 && text.starts_with("=\"") && text.ends_with('"'))
        return text.substr(2, text.size() - 3);
    return text.substr(text.starts_with('\'') ? 1 : 0);
}

bool needs_apostrophe(std::string_view text) {
    if (text.find_first_of("=+-@'#") == 0) return true;
    if (std::ranges::none_of(text, is_digit))
        return text.size() <= 6 && is_among(lower_ascii(text), "true false wahr falsch");
    // Numbers and dates have no other words than months and short ones: "5 PM", "1e5", "€5", "1月2日".
    for (std::size_t at = 0; at < text.size();) {
        const std::size_t end = std::min(text.find_first_of("0123456789 .,:/-+%()", at), text.size());
        if (end - at > 3 && month_named(text.substr(at, end - at)) == 0) return false;
        at = end + 1;
    }
    return true;
}

bool is_currency_mark(std::string_view mark) {
    return !currencies_marked(mark).empty();
}

bool marks_currency(std::string_view mark, std::string_view code) {
    return is_among(code, currencies_marked(mark));
}

Quantity split_quantity(std::string_view text) {
    if (text.find_first_not_of("0123456789.,") == std::string_view::npos) return {std::string(text), ""};
    std::string plain = without_exponent(without_wide_digits(text));
    for (const std::string_view blank : {"\u00a0", "\u202f", "\u2009", "\u2019", "'"})
        plain = replaced(plain, blank, " ");
    for (const std::string_view no_cents : {",--", ",-", ".-", ",\u2013", ".\u2013"})
        plain = replaced(plain, no_cents, "");
    std::size_t first = plain.find_first_of(decimal_digits);
    if (first == std::string::npos) return {plain, ""};
    const std::size_t end = plain.find_last_of(decimal_digits) + 1;
    if (first > 0 && plain[first - 1] == '-') --first;
    const std::string_view all = plain, number = all.substr(first, end - first);
    const std::size_t point = std::min(number.find_first_of(".,"), number.size());
    const auto whole = without_thousands(number.substr(0, point), " ");
    if (!whole || (first > 0 && plain[first - 1] == '.')) return {plain, ""}; // "$.50" is not 50
    return {*whole + std::string(number.substr(point)),
            std::string(trimmed(all.substr(0, first))) + std::string(trimmed(all.substr(end)))};
}

bool has_cents(std::string_view text) {
    const std::string digits = split_quantity(text).number;
    return digits.size() > 3 && digits.find_first_of(".,") == digits.size() - 3;
}

char decimal_sign_of(std::string_view number) {
    const std::size_t last = number.find_last_of(".,");
    return last != std::string_view::npos && number.size() - last != 4 ? number[last] : '\0';
}

std::optional<std::int64_t> parse_grouped(std::string_view number, int decimals, char decimal_sign) {
    if (const auto plain = base::parse_amount(number, decimals)) return plain;
    const std::size_t first = number.find_first_of(".,"), last = number.find_last_of(".,");
    if (first == std::string_view::npos) return std::nullopt;
    const bool may_be_fraction =
        decimal_sign == 0 ? decimals > 0 || number.ends_with("000") : decimal_sign == number[first];
    if (first == last && may_be_fraction) return std::nullopt;
    const std::size_t point = number[first] == number[last] ? number.size() : last;
    const auto whole = without_thousands(number.substr(0, point), number.substr(first, 1));
    return whole ? base::parse_amount(*whole + std::string(number.substr(point)), decimals) : std::nullopt;
}

std::string rounded_to(std::string_view number, std::size_t decimals) {
    if (number.starts_with('-')) return "-" + rounded_to(number.substr(1), decimals);
    const std::size_t point = std::min(number.find('.'), number.size());
    std::string digits = replaced(number, ".", "");
    digits.resize(point + decimals + 1, '0');
    bool carries = digits.back() >= '5';
    digits.pop_back();
    for (auto digit = digits.rbegin(); carries && digit != digits.rend(); ++digit) {
        carries = *digit == '9';
        *digit = carries ? '0' : static_cast<char>(*digit + 1);
    }
    if (decimals > 0) digits.insert(point, 1, '.');
    return carries ? "1" + digits : digits;
}

std::string country_of(std::string_view locale, std::string_view currency) {
    if (locale == "en-US" && currency != "USD") return {};
    return icu::Locale(std::string(locale).c_str()).getCountry();
}

std::optional<std::int64_t> parse_count(std::string_view text, char decimal_sign) {
    auto [number, unit] = split_quantity(unwrapped(text));
    if (unit.size() > 1 && unit.ends_with('.')) unit.pop_back();
    if (!unit.empty() && !is_among(lower_ascii(unit), word_list("units"))) return std::nullopt;
    return parse_grouped(number, 0, decimal_sign);
}

std::optional<bool> parse_truth(std::string_view text) {
    const std::string word = lower_ascii(text);
    if (is_among(word, "true yes y 1 1.0 x wahr ja j")) return true;
    if (is_among(word, "false no n 0 0.0 falsch nein")) return false;
    return std::nullopt;
}

IsbnCell parse_isbn_cell(std::string_view text, bool pad) {
    std::string code = lower_ascii(base::is_ascii(text) ? std::string(text) : without_wide_digits(text));
    if (code.starts_with("isbn")) code.erase(0, !code.contains(':') ? 4 : code.find(':') + 1);
    for (const std::string_view dash : {"-", " ", "\u00a0", "\u2010", "\u2011", "\u2013"})
        code = replaced(code, dash, "");
    if (code.ends_with(".0")) code.resize(code.size() - 2); // written by pandas
    if (code.size() > 4 && (code[1] == '.' || code[1] == ',') && code.contains("e+")) {
        if (code.size() != 18 || !code.ends_with("e+12")) return {std::nullopt, true};
        code = code[0] + code.substr(2, 12); // all 13 digits are there
    }
    std::erase_if(code, [](char c) { return c == ',' || c == '.'; }); // shown with thousands separators
    if (code.size() == 14 && code.starts_with('0')) code.erase(0, 1); // GTIN-14
    if (pad && !text.contains(',') && code.size() >= 7 && code.size() < 10)
        code.insert(0, 10 - code.size(), '0');
    if (code.ends_with('x')) code.back() = 'X';
    return {parse_isbn(code)};
}

std::string isbn_in(std::string_view text) {
    for (std::string_view word : split(text, " \t()[]:;,")) {
        if (word.ends_with('.')) word.remove_suffix(1);
        if (word.starts_with("97") && replaced(word, "-", "").size() == 13 &&
            all_digits(replaced(word, "-", "")))
            return std::string(word);
    }
    return {};
}

DateCell parse_date_cell(std::string_view text, DateOrder order) {
    // Calibre and .NET write "no date" as a time in these years.
    if (text.size() > 10 && is_among(text.substr(0, 5), "0001- 0100- 0101-")) return {};
    if (text.size() > 10 && is_digit(text[9]) && text.find(':') == 13) text = text.substr(0, 10); // the time
    if (text.ends_with(".0")) text.remove_suffix(2);
    const auto value = [](std::string_view digits) { return std::stoi(std::string(digits)); };
    if (text.size() == 8 && all_digits(text))
        return {iso_date(value(text.substr(0, 4)), value(text.substr(4, 2)), value(text.substr(6)))};
    if (text.starts_with('-')) return {}; // before the year 1
    auto words = split(text, " -./,");
    std::erase(words, "");
    std::vector<int> parts;
    for (const std::string_view word : words) {
        parts.push_back(all_digits(word) && word.size() <= 4 ? value(word) : month_named(word));
        if (parts.back() == 0) return {};
    }
    const auto is_year = [](std::string_view word) { return word.size() == 4 && all_digits(word); };
    if (parts.empty() || parts.size() > 3) return {};
    if (parts.size() == 1) return {parts[0] >= 100 || is_year(words[0]) ? iso_date(parts[0]) : ""};
    if (is_year(words[0]))
        return {iso_date(parts[0], parts[1], parts.size() == 3 ? std::optional(parts[2]) : std::nullopt)};
    if (!is_year(words.back())) return {};
    if (parts.size() == 2) return {iso_date(parts[1], parts[0])};
    if (!all_digits(words[0])) return {iso_date(parts[2], parts[0], parts[1])};
    if (text.contains('.') || !all_digits(words[1])) return {iso_date(parts[2], parts[1], parts[0])};
    return date_before_year(parts[0], parts[1], parts[2], order);
}

std::vector<std::string> split_authors(std::string_view text, bool commas) {
    const bool has_others = text.find_first_of(";|\n") != std::string_view::npos;
    if (!has_others && text.contains('/')) {
        const auto parts = split(text, "/");
        if (2 * std::ranges::count_if(parts, is_full_name, trimmed) >= std::ssize(parts))
            return split_authors(replaced(text, "/", ";"), false);
    }
    if (!has_others && !commas) return people_in(text, false);
    std::vector<std::string> names;
    std::size_t full_names = 0;
    for (const std::string_view part : split(text, has_others ? ";|\n" : ",")) {
        const std::string_view name = trimmed(part);
        if (name.empty()) continue;
        if (!has_others && !names.empty() && is_among(name, name_suffixes)) {
            (names.back() += ", ") += name;
            continue;
        }
        std::ranges::move(people_in(name.substr(name.starts_with("and ") ? 4 : 0), false),
                          std::back_inserter(names));
        if (is_full_name(name)) ++full_names;
    }
    return has_others || 2 * full_names > names.size() ? names : people_in(text, true);
}

std::string join_exported_authors(const std::vector<std::string>& authors) {
    std::vector<std::string> escaped;
    escaped.reserve(authors.size());
    for (const std::string& name : authors)
        escaped.push_back(replaced(replaced(name, "\\", "\\\\"), ";", "\\;"));
    return join(escaped, "; ");
}

std::vector<std::string> split_exported_authors(std::string_view text) {
    std::vector<std::string> names(1);
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] == ';')
            names.emplace_back();
        else
            names.back() += text[i] == '\\' && i + 1 < text.size() ? text[++i] : text[i];
    }
    return names;
}

} // namespace bookstore::shop::files
