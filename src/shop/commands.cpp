#include <bookstore/shop/commands.hpp>

#include <set>

#include <bookstore/platform/record/codec.hpp>

#include "shop/money/places.hpp"

namespace bookstore::shop {
namespace {

record::Problem problem_with_discount(const std::string& percent) {
    if (percent.empty() || parse_tax_rate(percent)) return std::nullopt;
    return R"(purchase_discount must be a percentage from 0 to 100, such as "42" or "42.5")";
}

} // namespace

record::Problem ImportedBook::problem() const {
    if (purchase_total > 0 && stock <= 0) return "purchase_total needs a stock above 0";
    if (purchase_total && !purchase_discount.empty())
        return "give either purchase_total or purchase_discount";
    const auto found = problem_with_discount(purchase_discount);
    return found ? found : Book::problem();
}

record::Problem EditBook::problem() const {
    if (patch.members.empty()) return "name at least one member of the book, or delta";
    if (patch.has("id") || patch.has("version") || patch.has("reserved"))
        return "id, version and reserved cannot be changed";
    if (patch.has("stock") && patch.values.delta) return "give either stock, which sets the number, or delta";
    if (patch.has("delta") != patch.values.delta.has_value()) return "delta must be an integer";
    if (patch.has("revalue") && !patch.values.purchase_price) return "revalue needs a purchase_price";
    if (patch.has("purchase_total") &&
        (!patch.values.purchase_total || patch.values.delta <= 0 || patch.has("purchase_price")))
        return "purchase_total needs a delta above 0, and no purchase_price";
    return patch.problem();
}

record::Problem Return::problem() const {
    if (later && lines && lines->empty()) return "refund can be later only for copies that come back";
    std::set<std::pair<ItemId, std::int64_t>> named;
    for (const ReturnedLine& back : lines.value_or(std::vector<ReturnedLine>())) {
        if (back.item == ItemId{} && back.line == 0) return "item is missing";
        if (named.emplace(back.line == 0 ? back.item : ItemId{}, back.line).second) continue;
        if (back.line != 0) return "line " + std::to_string(back.line) + " must not be named twice";
        return "item " + std::to_string(number(back.item)) + " must not be on more than one line";
    }
    return std::nullopt;
}

record::Problem SellAtCounter::problem() const {
    if (lines.empty() && gift_cards.empty()) return "a sale needs lines or gift_cards";
    if (lines.empty() && !code.empty()) return "a discount code needs lines; it does not apply to gift cards";
    if (std::ranges::count_if(payments,
                              [](const Tender& one) { return !one.amount && one.gift_card.empty(); }) > 1)
        return "only one payment may lack its amount";
    for (const CardSale& card : gift_cards)
        if (card.code.empty() || std::ranges::count(gift_cards, card.code.hash,
                                                    [](const CardSale& one) { return one.code.hash; }) > 1)
            return "each of gift_cards must have a code of its own";
    return std::nullopt;
}

std::int64_t SellAtCounter::price_of_cards() const {
    std::int64_t sum = 0;
    for (const CardSale& card : gift_cards)
        sum += card.amount;
    return sum;
}

record::Problem ChangeGiftCard::problem() const {
    if (releases_all) return std::nullopt;
    if (card == CardNumber{})
        return code.empty() || amount <= 0 ? "a new card needs a code and an amount above 0"
                                           : record::Problem();
    if (code.empty() == (amount == 0))
        return code.empty() ? "amount must not be 0" : "a new code takes no amount";
    if (method.empty()) return std::nullopt;
    return amount < 0 ? problem_with_method(method)
                      : "with a method, amount must be below 0; a sale tops a card up";
}

record::Problem ImportGiftCards::problem() const {
    std::set<std::string_view> hashes;
    for (const ImportedCard& card : cards)
        if (card.code.empty() || !hashes.insert(card.code.hash).second)
            return "each of gift_cards must have a code of its own";
    return std::nullopt;
}

void StockChange::tidy() {
    isbn = parse_isbn(isbn).value_or(isbn);
}

record::Problem StockChange::problem() const {
    if ((item == ItemId{}) == (isbn.empty() && sku.empty()) || (!isbn.empty() && !sku.empty()))
        return "each change must have either item or isbn, or a sku";
    if (isbn.empty() && !variant.empty()) return "variant needs an isbn";
    if (delta.has_value() == counted.has_value()) return "each change must have either delta or counted";
    if (version && !counted) return "version needs counted";
    const auto prices = std::ranges::count(
        std::array{purchase_price.has_value(), !purchase_discount.empty(), purchase_total.has_value()}, true);
    if (prices > 1) return "give either purchase_price or purchase_discount, or a purchase_total";
    if (prices > 0 && delta.value_or(0) <= 0)
        return "purchase_total, purchase_price and purchase_discount need a delta above 0";
    const auto found = problem_with_discount(purchase_discount);
    return found ? found : problem_with_isbn(isbn);
}

std::string encode(const CatalogCommand& command) {
    return record::encode(command);
}

base::result<CatalogCommand> decode_catalog_command(std::string_view bytes) {
    return record::decode<CatalogCommand>(bytes);
}

std::optional<std::uint64_t> level_of_catalog_command(std::string_view bytes) {
    return record::feature_level_of<CatalogCommand>(bytes);
}

std::string encode(const CatalogOutcome& outcome) {
    if (std::holds_alternative<CustomerNeeded>(outcome)) return record::encode(CatalogOutcome(Outdated{}));
    return record::encode(outcome);
}

base::result<CatalogOutcome> decode_catalog_outcome(std::string_view bytes) {
    return record::decode<CatalogOutcome>(bytes);
}

std::string encode(const OrderCommand& command) {
    return record::encode(command);
}

base::result<OrderCommand> decode_order_command(std::string_view bytes) {
    return record::decode<OrderCommand>(bytes);
}

base::result<OrderOutcome> decode_order_outcome(std::string_view bytes) {
    return record::decode<OrderOutcome>(bytes);
}

std::string encode(const OrderOutcome& outcome) {
    return record::encode(outcome);
}

} // namespace bookstore::shop
