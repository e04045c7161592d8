#pragma once

/// \file
/// The JSON documents that refer to gift cards in a sale at the counter.

#include <bookstore/protocol/json.hpp>

namespace bookstore::roles::json {

/// POST /v1/gift-card-lookups and /v1/gift-cards/{card}/replacement. Commands get only a CardCode.
struct GivenCode {
    std::string code;
    static constexpr auto fields() { return list(field("code", &GivenCode::code)); }
    record::Problem problem() const { return shop::problem_with_code(code); }
};

/// An element of `gift_cards` in POST /v1/sales.
struct SoldCard : GivenCode {
    std::int64_t amount = 0;
    std::optional<bool> is_new = {};
    static constexpr auto fields() {
        return GivenCode::fields() +
               list(field("amount", &SoldCard::amount, {.min = 1, .max = shop::amount_max}),
                    field("new", &SoldCard::is_new, {.optional = true}));
    }
};

/// The answer to POST /v1/sales without lines.
struct SoldCards {
    std::vector<shop::CardMovement> gift_cards;
    std::vector<shop::Payment> payments;
    std::int64_t sale_total = 0;
    std::optional<std::int64_t> tendered = {}, change = {};
    static constexpr auto fields() {
        using S = SoldCards;
        return list(field("gift_cards", &S::gift_cards), field("gift_card_payments", &S::payments),
                    field("sale_total", &S::sale_total), field("tendered", &S::tendered, {.optional = true}),
                    field("change", &S::change, {.optional = true}));
    }
};

} // namespace bookstore::roles::json
