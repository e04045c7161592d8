#include <bookstore/shop/gift_cards.hpp>

#include <bookstore/platform/base/hash.hpp>

namespace bookstore::shop {
namespace {

bool is_code_letter(char c) {
    return c >= 'A' && c <= 'Z';
}

/// Returns the code in capitals, without blanks and hyphens. Empty if `text` is not a valid code.
std::string plain_code(std::string_view text) {
    std::string code;
    for (char c : text) {
        if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
        if (c == ' ' || c == '-') continue;
        if (!is_code_letter(c) && (c < '0' || c > '9')) return "";
        code += c;
    }
    return code.size() >= CardCode::length_min && code.size() <= CardCode::length_max ? code : "";
}

} // namespace

CardCode CardCode::of(std::string_view text, std::optional<bool> is_new) {
    constexpr std::size_t hash_digits = 32;
    const std::string code = plain_code(text);
    if (code.empty()) return {};
    return {base::sha256_hex("bookstored gift card " + code).substr(0, hash_digits),
            code.substr(code.size() - 4), is_new};
}

record::Problem problem_with_code(std::string_view text) {
    return plain_code(text).empty() ? "the code of a gift card must have 6 to 64 letters and digits"
                                    : record::Problem();
}

record::Problem problem_with_tender(std::string_view method, bool has_code) {
    if (method == money_method::gift_card)
        return has_code ? record::Problem() : "the method gift_card needs a code";
    if (has_code) return "code needs the method gift_card";
    return problem_with_method(method) ? "method must be bank, cash, card, voucher or gift_card"
                                       : record::Problem();
}

bool is_hard_to_guess(std::string_view code) {
    const std::string plain = plain_code(code);
    return plain.size() >= 12 && std::ranges::count_if(plain, is_code_letter) >= 6;
}

std::int64_t CardChange::amount() const {
    std::int64_t sum = 0;
    for (const CardMovement& moved : movements)
        sum += moved.amount;
    return sum;
}

std::vector<CardMovement> CardChange::without_hashes() const {
    std::vector<CardMovement> all = movements;
    for (CardMovement& moved : all)
        moved.hash.clear();
    return all;
}

CardShare CardShare::of(const GiftCard& card, std::int64_t total, std::int64_t rest_min) {
    const std::int64_t most = card.balance >= total ? total : std::max<std::int64_t>(total - rest_min, 0);
    return {card.card, card.last4, std::min(card.balance, most)};
}

} // namespace bookstore::shop
