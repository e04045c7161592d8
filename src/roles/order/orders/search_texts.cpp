#include "roles/order/orders/search_texts.hpp"

#include <algorithm>
#include <cstring>

#include <boost/algorithm/string/split.hpp>

#include <bookstore/platform/base/text.hpp>

namespace bookstore::roles::order {
namespace {

std::string folded_name(std::string_view text, base::Umlauts umlauts) {
    std::string plain = base::fold(text, umlauts);
    std::erase_if(plain, [](char c) {
        return c == base::character_boundary || c == '\'' || c == '`' || c == '-' || c == '.';
    });
    return plain;
}

/// Without leading zeros, which a country code replaces.
std::string phone_digits(std::string_view text) {
    std::string digits;
    for (const char c : text)
        if (c >= '0' && c <= '9' && (c != '0' || !digits.empty())) digits += c;
    return digits;
}

/// Either number may have a country code that the other lacks.
bool phone_fits(std::string_view stored, std::string_view sought) {
    constexpr std::size_t national_digits_min = 7;
    return stored.contains(sought) || (stored.size() >= national_digits_min && sought.ends_with(stored));
}

} // namespace

NamePattern::NamePattern(std::string_view sought) {
    constexpr std::size_t phone_digits_min = 4;
    if (sought.find_first_not_of("0123456789+-()/. ") == std::string_view::npos) phone = phone_digits(sought);
    if (phone.size() < phone_digits_min) phone.clear();
    for (const base::Umlauts umlauts : {base::Umlauts::as_base_letter, base::Umlauts::spelled_out}) {
        std::vector<std::string> words;
        boost::split(words, folded_name(sought, umlauts), [](char c) { return c == ' ' || c == ','; });
        std::erase(words, "");
        std::ranges::sort(words, std::greater(), [](const std::string& word) { return word.size(); });
        if (!words.empty()) spellings.insert(std::move(words));
    }
}

void SearchBlock::Texts::add(shop::OrderNumber order, std::string_view text) {
    if (text.empty()) return;
    all += text;
    ends.push_back(static_cast<std::uint32_t>(all.size()));
    orders.push_back(static_cast<std::uint8_t>(number(order) % orders_max));
}

std::string_view SearchBlock::Texts::at(std::size_t i) const {
    const std::size_t begin = i == 0 ? 0 : ends[i - 1];
    return std::string_view(all).substr(begin, ends[i] - begin);
}

void SearchBlock::add_name(shop::OrderNumber order, std::string_view text) {
    std::string name = folded_name(text, base::Umlauts::as_base_letter);
    if (!base::is_ascii(text))
        if (const std::string other = folded_name(text, base::Umlauts::spelled_out); other != name)
            name += " " + other;
    names_.add(order, name);
}

void SearchBlock::add_order(const shop::Order& order) {
    ++order_count_;
    for (const shop::SoldLine& line : order.lines)
        add_name(order.number, line.title);
}

void SearchBlock::add_customer(shop::OrderNumber order, std::uint64_t id, const shop::Customer& customer) {
    first_id_ = std::min(first_id_, id);
    last_id_ = std::max(last_id_, id);
    add_name(order, customer.name);
    add_name(order, customer.reference);
    phones_.add(order, phone_digits(customer.phone));
}

void SearchBlock::finish() {
    for (Texts* texts : {&names_, &phones_}) {
        texts->all.shrink_to_fit();
        texts->ends.shrink_to_fit();
        texts->orders.shrink_to_fit();
    }
}

std::set<shop::OrderNumber> SearchBlock::find(const NamePattern& pattern) const {
    std::set<shop::OrderNumber> found;
    const auto take = [&](std::uint8_t order) {
        found.insert(shop::OrderNumber{index_ * orders_max + order});
    };
    const std::string& all = names_.all;
    for (const std::vector<std::string>& words : pattern.spellings) {
        // Find candidates by the longest word. A hit may span two adjacent texts, so each is checked again.
        const std::string& longest = words.front();
        std::size_t from = 0;
        while (const void* hit =
                   ::memmem(all.data() + from, all.size() - from, longest.data(), longest.size())) {
            const auto offset = static_cast<std::uint32_t>(static_cast<const char*>(hit) - all.data());
            const auto i =
                static_cast<std::size_t>(std::ranges::upper_bound(names_.ends, offset) - names_.ends.begin());
            if (std::ranges::all_of(words,
                                    [&](const std::string& word) { return names_.at(i).contains(word); }))
                take(names_.orders[i]);
            from = names_.ends[i];
        }
    }
    for (std::size_t i = 0; !pattern.phone.empty() && i < phones_.ends.size(); ++i)
        if (phone_fits(phones_.at(i), pattern.phone)) take(phones_.orders[i]);
    return found;
}

const SearchBlock* SearchBlocks::find(std::uint64_t index) const {
    const auto found = blocks_.find(index);
    return found == blocks_.end() ? nullptr : &found->second;
}

void SearchBlocks::keep(SearchBlock block) {
    const std::uint64_t index = block.index();
    if (const auto outdated = blocks_.find(index); outdated != blocks_.end()) erase(outdated);
    bytes_ += block.bytes();
    blocks_.emplace(index, std::move(block));
    while (bytes_ > bytes_max_)
        erase(blocks_.begin());
}

void SearchBlocks::drop(std::uint64_t customer) {
    for (auto block = blocks_.begin(); block != blocks_.end();)
        block = customer == 0 || block->second.may_have(customer) ? erase(block) : std::next(block);
}

auto SearchBlocks::erase(Blocks::iterator block) -> Blocks::iterator {
    bytes_ -= block->second.bytes();
    return blocks_.erase(block);
}

} // namespace bookstore::roles::order
