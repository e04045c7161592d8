#include "roles/catalog/search/vocabulary.hpp"

#include <algorithm>
#include <numeric>
#include <tuple>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/text.hpp>

namespace bookstore::storage {
namespace {

char32_t take_letter(std::string_view& word) {
    if (const auto letter = base::take_code_point(word)) return *letter;
    word.remove_prefix(1);
    return U' ';
}

} // namespace

std::size_t letter_count(std::string_view word) {
    return static_cast<std::size_t>(
        std::ranges::count_if(word, [](char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; }));
}

EditDistance::EditDistance(std::string_view word, std::size_t edits_max) : edits_max_(edits_max) {
    while (!word.empty())
        word_ += take_letter(word);
    // The minimum of a row exceeds `edits_max` at the latest when the other word is longer by more than that.
    rows_.resize((word_.size() + edits_max + 2) * (word_.size() + 1));
    std::iota(rows_.data(), rows_.data() + word_.size() + 1, std::size_t{0});
}

EditDistance::Result EditDistance::to(std::string_view other) {
    std::size_t letters = 0;
    for (std::string_view rest = other; !rest.empty(); ++letters) {
        const char32_t letter = take_letter(rest);
        if (letters < other_.size() && other_[letters] == letter) continue;
        other_.resize(letters);
        other_ += letter;
        if (add_row() <= edits_max_) continue;
        other_.pop_back();
        return {edits_max_ + 1, other.size() - rest.size()};
    }
    return {rows_[letters * (word_.size() + 1) + word_.size()], 0};
}

std::size_t EditDistance::add_row() {
    const std::size_t i = other_.size(), width = word_.size() + 1;
    std::size_t* row = &rows_[i * width];
    const std::size_t* above = row - width;
    row[0] = i;
    for (std::size_t j = 1; j < width; ++j) {
        const std::size_t replaced = above[j - 1] + (other_[i - 1] == word_[j - 1] ? 0 : 1);
        row[j] = std::min({replaced, above[j] + 1, row[j - 1] + 1});
        if (i > 1 && j > 1 && other_[i - 1] == word_[j - 2] && other_[i - 2] == word_[j - 1])
            row[j] = std::min(row[j], (above - width)[j - 2] + 1);
    }
    return *std::min_element(row, row + width);
}

void Vocabulary::add(std::string_view word) {
    const auto at = counts_.lower_bound(word);
    if (at != counts_.end() && at->first == word)
        ++at->second;
    else
        counts_.insert(at, {std::string(word), 1});
}

void Vocabulary::remove(std::string_view word) {
    const auto at = counts_.find(word);
    INVARIANT(at != counts_.end());
    if (--at->second == 0) counts_.erase(at);
}

std::size_t Vocabulary::count(std::string_view word) const {
    const auto at = counts_.find(word);
    return at == counts_.end() ? 0 : at->second;
}

std::vector<Vocabulary::Word> Vocabulary::with_prefix(std::string_view prefix, std::size_t limit) const {
    std::vector<Word> found;
    for (auto at = counts_.lower_bound(prefix);
         at != counts_.end() && at->first.starts_with(prefix) && found.size() < limit; ++at)
        found.push_back({at->first, at->second});
    return found;
}

/// Walks the sorted words like a trie, and skips all words with a hopeless beginning at once.
std::vector<Vocabulary::Word> Vocabulary::similar(std::string_view word, std::size_t edits_max,
                                                  std::size_t steps_max) const {
    std::vector<Word> found;
    EditDistance distance(word, edits_max);
    std::string behind;
    const auto walk = [&](auto at, const auto end) {
        for (; at != end && steps_max > 0; --steps_max) {
            const auto [edits, hopeless_bytes] = distance.to(at->first);
            if (edits <= edits_max) found.push_back({at->first, at->second, edits});
            const std::string_view hopeless = std::string_view(at->first).substr(0, hopeless_bytes);
            ++at;
            if (at == end || hopeless.empty() || !at->first.starts_with(hopeless)) continue;
            behind.assign(hopeless) += '\xff'; // UTF-8 does not use this byte
            at = counts_.lower_bound(behind);
        }
    };
    const auto same_letter = counts_.lower_bound(word.substr(0, 1));
    walk(same_letter, counts_.end());
    walk(counts_.begin(), same_letter);
    std::ranges::sort(found, [](const Word& a, const Word& b) {
        return std::tie(a.edits, b.count, a.text) < std::tie(b.edits, a.count, b.text);
    });
    return found;
}

} // namespace bookstore::storage
