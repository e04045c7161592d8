#include "shop/files/words.hpp"

#include <algorithm>

#include <unicode/unistr.h>

#include "shop/files/cells.hpp"

namespace bookstore::shop::files {

extern const std::string_view words_text;

namespace {

/// Appends "ac" and "bc" for "{a,b}c".
void add_expanded(std::string& entries, const std::string& entry) {
    const std::size_t open = entry.find('{'), close = entry.find('}');
    if (open == std::string::npos)
        (entries += entries.empty() ? "" : " ") += entry;
    else
        for (const std::string_view part :
             split(std::string_view(entry).substr(open + 1, close - open - 1), ","))
            add_expanded(entries, std::string(entry).replace(open, close - open + 1, part));
}

} // namespace

std::vector<std::pair<std::string, std::string>> lists_in(std::string_view file) {
    std::vector<std::pair<std::string, std::string>> lists;
    for (const std::string_view line : split(file, "\n")) {
        if (line.empty() || line.starts_with('#')) continue;
        if (!line.starts_with(' ')) lists.emplace_back(line.substr(0, line.find(':')), "");
        for (const std::string_view entry : split(trimmed(line.substr(line.find(':') + 1)), " "))
            add_expanded(lists.back().second, std::string(entry));
    }
    return lists;
}

std::string_view word_list(std::string_view head) {
    static const auto lists = lists_in(words_text);
    static const std::map<std::string_view, std::string_view> by_head(lists.begin(), lists.end());
    return by_head.at(head);
}

std::multimap<std::string_view, std::string_view> word_pairs(std::string_view head) {
    std::multimap<std::string_view, std::string_view> pairs;
    for (const std::string_view pair : split(word_list(head), " "))
        pairs.emplace(pair.substr(0, pair.find('=')), pair.substr(pair.find('=') + 1));
    return pairs;
}

std::string key_of(std::string_view name) {
    std::string key = base::is_ascii(name) ? lower_ascii(name) : base::fold(name, base::Umlauts::spelled_out);
    std::erase_if(key,
                  [](char c) { return !is_ascii_letter(c) && !is_digit(c) && c != '?' && (c & 0x80) == 0; });
    return key;
}

bool mentions(std::string_view text, std::string_view words) {
    const std::string words_apart = replaced(text, ". ", " | "); // a full stop leaves two hyphens
    std::string joined = "-";
    for (const std::string_view word : split(words_apart, " _-/.,:;()[]*!?'\"\n"))
        if (!word.empty()) joined += key_of(word) + '-';
    return std::ranges::any_of(split(words, " "), [&](std::string_view word) {
        return joined.find(replaced('-' + std::string(word) + '-', "*-", "")) != std::string::npos;
    });
}

bool fits_pattern(std::string_view text, std::string_view pattern) {
    return pattern.ends_with('*') ? text.starts_with(pattern.substr(0, pattern.size() - 1)) : text == pattern;
}

std::string folded(std::string_view text) {
    if (base::is_ascii(text)) return lower_ascii(trimmed(text));
    std::string result;
    return icu::UnicodeString::fromUTF8(base::normalise(text).value_or("")).foldCase().toUTF8String(result);
}

} // namespace bookstore::shop::files
