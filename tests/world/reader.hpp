#pragma once
/// \file
/// Reads the amounts out of an English mail or paper, as its recipient would. It uses no code of the shop.
#include <cmath>
#include <ranges>
#include <set>

#include "world/inspector.hpp"

namespace bookstore::api::world {

/// A line of text that has amounts.
struct Phrase {
    std::string words; ///< with # in place of each amount, and without indentation
    std::vector<std::int64_t> cents = {};

    static Phrase of(std::string_view line) {
        constexpr std::string_view euro = "€";
        Phrase phrase;
        line.remove_prefix(std::min(line.find_first_not_of(' '), line.size()));
        for (std::size_t at = line.find(euro); at != std::string_view::npos; at = line.find(euro)) {
            const bool is_negative = at > 0 && line[at - 1] == '-';
            const std::size_t end = line.find('.', at) + 3;
            std::string digits(line.substr(at + euro.size(), end - at - euro.size()));
            std::erase_if(digits, [](char c) { return c == '.' || c == ','; });
            phrase.cents.push_back(is_negative ? -std::stoll(digits) : std::stoll(digits));
            phrase.words.append(line.substr(0, is_negative ? at - 1 : at)).append("#");
            line.remove_prefix(end);
        }
        phrase.words.append(line);
        return phrase;
    }
};

/// Every amount of a text must be read once. Its functions throw Disagreement.
class Reading {
public:
    explicit Reading(std::string text) : text_(std::move(text)) {
        for (const auto line : std::views::split(text_, '\n'))
            if (Phrase phrase = Phrase::of(std::string_view(line)); !phrase.cents.empty())
                unread_.push_back(std::move(phrase));
    }

    bool says(std::string_view words) const { return text_.contains(words); }
    void require(bool is_true, const std::string& what) const {
        if (!is_true) throw Disagreement(what + " in:\n" + text_);
    }

    /// Removes the phrases that have `words`, and returns them.
    std::vector<Phrase> take(std::string_view words) {
        const auto taken = std::ranges::stable_partition(
            unread_, [&](const Phrase& one) { return !one.words.contains(words); });
        std::vector<Phrase> found(taken.begin(), taken.end());
        unread_.erase(taken.begin(), taken.end());
        return found;
    }
    /// The sum of the first amounts of those phrases.
    std::int64_t sum(std::string_view words) {
        std::int64_t all = 0;
        for (const Phrase& phrase : take(words))
            all += phrase.cents.front();
        return all;
    }

    void compare(std::string_view words, std::int64_t shown, double real, double slack = 0) const {
        require(std::abs(static_cast<double>(shown) - real) <= slack + 1e-6,
                filled("$ is $, but really $,", words, shown, std::llround(real)));
    }
    /// The text may leave the amount out.
    void may_say(std::string_view words, std::int64_t real) {
        for (const Phrase& phrase : take(words))
            compare(words, phrase.cents.front(), static_cast<double>(real));
    }
    /// The text may leave out only an amount of 0.
    void must_say(std::string_view words, std::int64_t real) {
        compare(words, sum(words), static_cast<double>(real));
    }

    void finish() const {
        if (!unread_.empty()) require(false, "nobody knows the amount of " + unread_.front().words);
    }
    /// The HTML of a paper has the amounts of its text.
    void compare_with_html(const std::string& html) const {
        const auto amounts_in = [](const std::string& text) {
            const std::vector<std::int64_t> cents = Phrase::of(text).cents;
            return std::set(cents.begin(), cents.end());
        };
        require(amounts_in(html) == amounts_in(text_), html + "\nhas other amounts than");
    }

private:
    std::string text_;
    std::vector<Phrase> unread_;
};

} // namespace bookstore::api::world
