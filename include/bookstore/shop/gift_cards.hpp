#pragma once

/// \file
/// Gift cards, and the changes of their balances (docs/use/gift-cards.md). No record has a card's code.

#include <bookstore/shop/account.hpp>

namespace bookstore::shop {

/// The parts of a gift card's code that the shop stores, and what the request says about the code.
struct CardCode {
    static constexpr std::size_t length_min = 6, length_max = 64;

    std::string hash = {}, last4 = {};
    // The next two fields apply only when money is added to a card.
    std::optional<bool> is_new = {}; ///< whether the clerk means a new card or a known one; nothing: either
    bool finds_book = false;         ///< the code is also that of a book or goods, so no card may get it
    static constexpr auto fields() {
        return list(&CardCode::hash, &CardCode::last4, field(&CardCode::is_new, {.since = 15}),
                    field(&CardCode::finds_book, {.since = 15, .read_only = true}));
    }
    bool operator==(const CardCode&) const = default;
    bool empty() const { return hash.empty(); }

    /// Empty unless `text` is a code. Case, blanks and hyphens do not count.
    static CardCode of(std::string_view text, std::optional<bool> is_new = {});
};

/// The gift card of a checkout.
struct OfferedCard : CardCode {
    std::optional<std::int64_t> expected =
        {}; ///< the checkout is refused if the card would pay another amount
    static constexpr auto fields() {
        return CardCode::fields() + list(field(&OfferedCard::expected, {.since = 15}));
    }
    bool operator==(const OfferedCard&) const = default;
};

/// Checks the form of a gift card's code. The message never quotes `text`, which is secret.
record::Problem problem_with_code(std::string_view text);
/// Accepts gift_card with a code, and the staff's other methods without a code.
record::Problem problem_with_tender(std::string_view method, bool has_code);
/// Whether the code is safe to accept from the public. A serial number is not: it could be guessed.
bool is_hard_to_guess(std::string_view code);

struct GiftCard {
    static constexpr std::size_t count_max = 100'000;

    CardNumber card{};
    std::string hash = {}, last4 = {};
    std::int64_t balance = 0;
    static constexpr auto fields() {
        return list(field("card", &GiftCard::card, {.min = 1}),
                    field("hash", &GiftCard::hash, {.optional = true, .hidden = true}),
                    field("last4", &GiftCard::last4), field("balance", &GiftCard::balance, {.min = 0}));
    }
    bool operator==(const GiftCard&) const = default;
};

/// A card as the catalog shows it. A card is `held` if it existed before a restore: the restore may have lost
/// payments with it, so its balance may be too high.
struct CardStatus : GiftCard {
    bool held = false;
    static constexpr auto fields() {
        return GiftCard::fields() + list(field("held", &CardStatus::held, optional_since(15)));
    }
    bool operator==(const CardStatus&) const = default;
};

/// `balance` is the new balance. `hash` is set only for a new or replaced code.
struct CardMovement : GiftCard {
    std::int64_t amount = 0;
    static constexpr auto fields() {
        return GiftCard::fields() + list(field("amount", &CardMovement::amount));
    }
    bool operator==(const CardMovement&) const = default;
};

/// The change that an entry makes to gift cards.
struct CardChange {
    static constexpr std::int64_t movements_max = 500;

    std::vector<CardMovement> movements = {}; ///< each card once
    /// The payments for cards that are sold. If the balances fall, these are payouts instead.
    std::vector<Payment> payments = {};
    bool opening = false;                            ///< the balances come from outside the journal
    bool unattended = false;                         ///< no clerk made the change, so it belongs to no till
    std::string former_hash = {}, former_last4 = {}; ///< of gift_card.replaced
    static constexpr auto fields() {
        using C = CardChange;
        constexpr record::Rules optional{.optional = true};
        return list(field("movements", &C::movements, {.min = 1, .max = movements_max}),
                    field("payments", &C::payments, optional), field("opening", &C::opening, optional),
                    field("unattended", &C::unattended, optional),
                    field("former_hash", &C::former_hash, {.optional = true, .hidden = true}),
                    field("former_last4", &C::former_last4, optional));
    }
    bool operator==(const CardChange&) const = default;

    std::int64_t amount() const; ///< the sum of all movements
    std::vector<CardMovement> without_hashes() const;
};

/// The part of a checkout's total that a gift card pays.
struct CardShare {
    CardNumber card{};
    std::string last4 = {};
    std::int64_t amount = 0;
    static constexpr auto fields() {
        return list(field("card", &CardShare::card), field("last4", &CardShare::last4),
                    field("amount", &CardShare::amount, {.min = 0}));
    }
    bool operator==(const CardShare&) const = default;

    /// Returns the largest share of `total` that the card can pay while leaving 0 or at least `rest_min`.
    static CardShare of(const GiftCard& card, std::int64_t total, std::int64_t rest_min);
};

} // namespace bookstore::shop
