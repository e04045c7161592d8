#pragma once

/// \file
/// Discounts and discount codes, and the terms that an order gets with them
/// (docs/use/schools-and-codes.md).

#include <bookstore/shop/pricing.hpp>

namespace bookstore::shop {

/// Either a percentage or an amount. The amount includes tax if the shop's prices do.
struct Discount {
    std::string percent = {};                ///< "10", "12.5"
    std::optional<std::int64_t> amount = {}; ///< for all copies together

    static constexpr auto fields() {
        return list(field("percent", &Discount::percent, {.max = 20, .optional = true}),
                    field("amount", &Discount::amount, {.min = 0, .optional = true}));
    }
    bool operator==(const Discount&) const = default;

    record::Problem problem() const;
};

/// Copies with one price.
struct PricedCopies {
    std::size_t origin = 0; ///< the caller's index of their line
    std::int64_t quantity = 0, cost = 0;
};

/// Divides a valid discount among the copies by largest remainder, in proportion to their prices. Copies of
/// one origin that then differ become two elements. Nothing if the discount exceeds the price.
std::optional<std::vector<PricedCopies>> discounted(const std::vector<PricedCopies>& copies,
                                                    const Discount& discount);

/// One of the setting `codes`.
struct DiscountCode : Discount {
    static constexpr record::Rules text_rules{.max = 40, .optional = true};

    std::string code = {};
    std::string from = {}, until = {};    ///< the first and the last day, in the shop's time zone
    std::int64_t minimum = 0;             ///< the eligible books must cost at least this in total
    std::vector<std::string> topics = {}; ///< empty: all
    std::vector<std::string> except_tax_classes = {};
    static constexpr auto fields() {
        using C = DiscountCode;
        constexpr record::Rules day{.max = 10, .optional = true}, names{.max = 100, .optional = true};
        return list(field("code", &C::code, {.min = 1, .max = text_rules.max})) + Discount::fields() +
               list(field("from", &C::from, day), field("until", &C::until, day),
                    field("minimum", &C::minimum, {.min = 0, .max = Tariff::price_max, .optional = true}),
                    field("topics", &C::topics, names),
                    field("except_tax_classes", &C::except_tax_classes, names));
    }
    bool operator==(const DiscountCode&) const = default;
};

/// The terms of a checkout or a sale, besides its prices. An order keeps them.
struct OrderTerms {
    static constexpr record::Rules due_days_rules{.min = 1, .max = 365, .optional = true};

    std::optional<Discount> discount = {}; ///< on the whole checkout, after the lines' discounts
    std::string code = {};                 ///< a discount code, applied after all other discounts
    bool exempt = false;                   ///< the order is exempt from tax
    std::uint32_t due_days = 0;            ///< days to pay from the invoice date; 0: payment in advance
    static constexpr auto fields() {
        using T = OrderTerms;
        constexpr record::Rules optional{.optional = true};
        return list(field("discount", &T::discount, optional),
                    field("code", &T::code, DiscountCode::text_rules), field("exempt", &T::exempt, optional),
                    field("due_days", &T::due_days, due_days_rules));
    }
    bool operator==(const OrderTerms&) const = default;
};

struct LineDiscount {
    ItemId item{};
    Discount discount = {};
    static constexpr auto fields() {
        return list(&LineDiscount::item, field("discount", &LineDiscount::discount));
    }
    bool operator==(const LineDiscount&) const = default;
};

/// The terms that a request asks for.
struct AskedTerms : OrderTerms {
    std::vector<LineDiscount> lines = {};
    static constexpr auto fields() {
        return OrderTerms::fields() + list(field("lines", &AskedTerms::lines, {.max = lines_rules.max}));
    }
    bool operator==(const AskedTerms&) const = default;
};

/// In reports, the ledger and invoices, the rate of an order that is exempt from tax.
inline constexpr std::string_view exempt_rate = "exempt";

} // namespace bookstore::shop
