#pragma once

/// \file
/// The messages and documents about gift cards (docs/use/gift-cards.md).

#include <bookstore/protocol/counter.hpp>
#include <bookstore/protocol/methods.hpp>

namespace bookstore::roles {

/// Asks for one gift card if `code` is set, and otherwise for a page of cards. Linearizable.
struct FindCards {
    static constexpr std::size_t count_max = 1'000;

    shop::CardCode code = {};
    std::string last4 = {};
    shop::CardNumber after{};
    std::uint64_t limit = count_max;
    static constexpr auto fields() {
        return list(&FindCards::code, &FindCards::last4, &FindCards::after, &FindCards::limit);
    }
    bool decodable() const { return limit >= 1 && limit <= count_max; }
};

/// GET /v1/gift-cards.
struct CardPage {
    std::vector<shop::CardStatus> gift_cards;
    std::int64_t outstanding = 0; ///< the sum of the balances of all cards
    std::optional<shop::CardNumber> next = {};
    static constexpr auto fields() {
        return list(field("gift_cards", &CardPage::gift_cards), field("outstanding", &CardPage::outstanding),
                    field("next", &CardPage::next));
    }
};

struct CardEvent {
    shop::EntryNumber entry{};
    base::WallTime at{};
    std::string type; ///< the type of the journal entry
    std::int64_t amount = 0, balance = 0;
    shop::OrderNumber order{};
    std::string reason = {}, by = {};
    static constexpr auto fields() {
        using E = CardEvent;
        return list(field("entry", &E::entry), field("at", &E::at), field("type", &E::type),
                    field("amount", &E::amount), field("balance", &E::balance),
                    field("order", &E::order, may_be_absent), field("reason", &E::reason, may_be_absent),
                    field("by", &E::by, may_be_absent));
    }
};

struct ReadCard {
    shop::CardNumber card{};
    shop::EntryNumber after{};
    static constexpr auto fields() { return list(&ReadCard::card, &ReadCard::after); }
};

/// GET /v1/gift-cards/{card}. Its number is 0 if there is no such card.
struct CardHistory : shop::GiftCard {
    static constexpr std::size_t movements_max = 1'000; ///< of a page

    std::vector<CardEvent> movements = {};
    std::optional<shop::EntryNumber> next = {};
    static constexpr auto fields() {
        return GiftCard::fields() +
               list(field("movements", &CardHistory::movements), field("next", &CardHistory::next));
    }
};

/// A list of ISBNs and SKUs. The answer of find_book_codes keeps only the codes of known books or goods.
struct BookCodes {
    std::vector<std::string> codes;
    static constexpr auto fields() { return list(&BookCodes::codes); }
};

namespace json {

struct FormerCard : GivenCode {
    std::int64_t balance = 0;
    static constexpr auto fields() {
        return GivenCode::fields() + list(field("balance", &FormerCard::balance, shop::amount_rules));
    }
};

/// POST /v1/gift-card-batches.
struct CardBatch {
    static constexpr std::size_t json_bytes_max = 128u << 10;

    std::vector<FormerCard> gift_cards;
    bool update = false;
    static constexpr auto fields() {
        return list(
            field("gift_cards", &CardBatch::gift_cards, {.min = 1, .max = shop::CardChange::movements_max}),
            field("update", &CardBatch::update, may_be_absent));
    }
};

/// POST /v1/gift-cards.
struct NewCard : SoldCard {
    bool opening = false;
    std::string reason = {};
    static constexpr auto fields() {
        return SoldCard::fields() + list(field("opening", &NewCard::opening, may_be_absent),
                                         field("reason", &NewCard::reason, {.max = 200, .optional = true}));
    }
};

/// POST /v1/gift-cards/{card}/movements.
struct NewCardMovement {
    std::int64_t amount = 0;
    std::string method = {}, reason = {};
    static constexpr auto fields() {
        using M = NewCardMovement;
        return list(field("amount", &M::amount, {.min = -shop::amount_max, .max = shop::amount_max}),
                    field("method", &M::method, may_be_absent),
                    field("reason", &M::reason, {.max = 200, .optional = true}));
    }
};

} // namespace json

namespace method {
inline constexpr Method<FindCards, CardPage> find_cards{0x100d, Callee::catalog};
inline constexpr Method<BookCodes, BookCodes> find_book_codes{0x100e, Callee::catalog};
// Order servers return nullopt while `ledger.db` catches up; the caller asks again.
inline constexpr Method<ReadCard, std::optional<CardHistory>> read_card{0x2072, Callee::orders};
} // namespace method

} // namespace bookstore::roles
