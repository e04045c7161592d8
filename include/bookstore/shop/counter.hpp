#pragma once
/// \file
/// A sale at the counter with its discounts, and the commands for tills and gift cards
/// (docs/design/checkout.md).

#include <bookstore/shop/change_terms.hpp>
#include <bookstore/shop/checkout.hpp>

namespace bookstore::shop {

struct SaleLine {
    ItemId item{};
    std::int64_t quantity = 1;
    std::optional<std::int64_t> cost = {}; ///< of one copy; nothing: the list price
    std::optional<Discount> discount = {};

    static constexpr auto fields() {
        return list(field("item", &SaleLine::item, item_rules),
                    field("quantity", &SaleLine::quantity,
                          {.min = 1, .max = base::limits::quantity_max, .optional = true}),
                    field("cost", &SaleLine::cost, {.min = 0, .max = amount_max, .optional = true}),
                    field("discount", &SaleLine::discount, {.optional = true}));
    }
    bool operator==(const SaleLine&) const = default;
};

struct Tender {
    static constexpr std::int64_t count_max = 20; ///< of one sale

    std::string method;                      ///< a money_method
    std::optional<std::int64_t> amount = {}; ///< nothing: the rest, or as much of it as a gift card has
    CardCode gift_card = {};

    static constexpr auto fields() {
        return list(field("method", &Tender::method),
                    field("amount", &Tender::amount, {.min = 0, .optional = true}),
                    field(&Tender::gift_card, optional_since(14)));
    }
    bool operator==(const Tender&) const = default;

    record::Problem problem() const { return problem_with_tender(method, !gift_card.empty()); }
};

/// A gift card that is sold, or topped up.
struct CardSale {
    static constexpr std::int64_t count_max = 20; ///< of one sale

    CardCode code = {};
    std::int64_t amount = 0;
    static constexpr auto fields() {
        return list(&CardSale::code, field("amount", &CardSale::amount, {.min = 1, .max = amount_max}));
    }
    bool operator==(const CardSale&) const = default;
};

/// Places an order, pays it and hands it over, or does none of that. Outcome: Sold, whose `entry` is the
/// sale's last. A repetition gets AlreadySold, and the caller compares its request as for Reserve.
/// Without lines it places no order, and its outcome is MoneyBooked.
struct SellAtCounter {
    static constexpr std::uint64_t feature_level = 13;

    std::vector<SaleLine> lines;
    std::optional<Discount> discount = {}; ///< follows those of the lines
    std::vector<Tender> payments = {};
    std::optional<std::int64_t> tendered = {}; ///< the cash that was handed over
    std::optional<std::int64_t> expected_total = {};

    Tariff tariff = {};
    std::string currency = {};
    PlacedUnder settings = {};          ///< the outcome is NotReady unless the catalog has this version
    std::optional<Issuer> invoice = {}; ///< the order gets an invoice
    ChangeTerms terms = {};             ///< has a key
    std::vector<CardSale> gift_cards = {};
    std::string code = {};
    bool exempt = false; ///< `tariff` has no rates
    /// The id of the customer record with the exemption's reason and the reference.
    std::uint64_t customer = 0;

    static constexpr auto fields() {
        using S = SellAtCounter;
        constexpr record::Rules amount{.min = 0, .optional = true}, own{.read_only = true};
        return list(
            field("lines", &S::lines, {.max = lines_rules.max, .optional = true}),
            field("discount", &S::discount, {.optional = true}),
            field("payments", &S::payments, {.max = Tender::count_max, .optional = true}),
            field("tendered", &S::tendered, amount), field("expected_total", &S::expected_total, amount),
            field("tariff", &S::tariff, own), field("currency", &S::currency, own),
            field("settings", &S::settings, own), field("invoice", &S::invoice, own), &S::terms,
            field("gift_cards", &S::gift_cards, {.max = CardSale::count_max, .since = 14, .optional = true}),
            field("code", &S::code, {.max = DiscountCode::text_rules.max, .since = 14, .optional = true}),
            field(&S::exempt, {.since = 14}), field(&S::customer, {.since = 14, .read_only = true}));
    }
    bool operator==(const SellAtCounter&) const = default;

    record::Problem problem() const;
    std::int64_t price_of_cards() const;
    /// Whether it repeats the request that made `reservation`.
    bool has_made(const Reservation& reservation) const;
};

/// Moves cash, or with TillFacts::counted closes the till. Outcome: MoneyBooked.
struct ChangeTill {
    static constexpr std::uint64_t feature_level = 14;

    TillFacts till;
    std::string reason = {};
    ChangeTerms terms = {};
    /// The change is unusually large for the cash in the drawer. The frontend decides this from the ledger.
    bool is_large = false;
    static constexpr auto fields() {
        return list(field("till", &ChangeTill::till), field("reason", &ChangeTill::reason, {.max = 200}),
                    &ChangeTill::terms, field(&ChangeTill::is_large, {.since = 15, .read_only = true}));
    }
    bool operator==(const ChangeTill&) const = default;
};

/// Creates a gift card (only `code` is set), changes a balance (only `card`), or, with both, gives the card
/// another code. Outcome: MoneyBooked.
struct ChangeGiftCard {
    static constexpr std::uint64_t feature_level = 14;

    CardNumber card{};
    CardCode code = {};
    std::int64_t amount = 0;
    std::string method = {}; ///< the money_method of a payout
    std::string reason = {};
    bool opening = false; ///< the new card comes from a former system
    ChangeTerms terms = {};
    bool releases_all = false; ///< ends the hold on all cards, instead of changing one card
    static constexpr auto fields() {
        using C = ChangeGiftCard;
        return list(&C::card, &C::code, field("amount", &C::amount, delta_rules),
                    field("method", &C::method, money_method::rules),
                    field("reason", &C::reason, {.max = 200}), &C::opening, &C::terms,
                    field(&C::releases_all, {.since = 15}));
    }
    bool operator==(const ChangeGiftCard&) const = default;
    record::Problem problem() const;
};

/// A gift card from the system that the shop used before.
struct ImportedCard {
    CardCode code = {};
    std::int64_t balance = 0;
    static constexpr auto fields() {
        return list(&ImportedCard::code, field("balance", &ImportedCard::balance, amount_rules));
    }
    bool operator==(const ImportedCard&) const = default;
};

/// Adds only the cards that the shop does not have yet, so repeating an import adds no money. Outcome:
/// CardsImported.
struct ImportGiftCards {
    static constexpr std::uint64_t feature_level = 15;

    std::vector<ImportedCard> cards;
    bool update = false; ///< also sets the balance of cards that were imported earlier and not used since
    ChangeTerms terms = {};
    static constexpr auto fields() {
        using I = ImportGiftCards;
        return list(field("gift_cards", &I::cards, {.min = 1, .max = CardChange::movements_max}), &I::update,
                    &I::terms);
    }
    bool operator==(const ImportGiftCards&) const = default;
    record::Problem problem() const;
};

} // namespace bookstore::shop
