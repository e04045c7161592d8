#pragma once

/// \file
/// The JSON documents of reservations and checkouts in docs/openapi.json.

#include <bookstore/platform/base/text.hpp>
#include <bookstore/protocol/counter.hpp>
#include <bookstore/protocol/order_actions.hpp>

namespace bookstore::roles::json {

/// POST /v1/reservations.
struct NewReservation : shop::Reserve {
    static constexpr auto fields() { return record::slice<1, 3>(Reserve::fields()); }
};

struct ShownReservation {
    std::string reservation;
    std::vector<shop::SoldLine> lines;
    std::int64_t total = 0;
    base::WallTime expires_at{};
    static constexpr auto fields() {
        using R = ShownReservation;
        return list(field("reservation", &R::reservation), field("lines", &R::lines),
                    field("total", &R::total), field("expires_at", &R::expires_at));
    }
};

/// POST /v1/orders, for reserved copies.
struct ReservedOrder {
    std::string reservation;
    std::optional<std::int64_t> expected_total = {};
    static constexpr auto fields() {
        return list(field("reservation", &ReservedOrder::reservation,
                          {.min = 1, .max = base::limits::idempotency_key_bytes_max}),
                    field("expected_total", &ReservedOrder::expected_total, {.min = 0, .optional = true}));
    }
};

struct CartLine : shop::Line {
    bool wait = false;                     ///< for the copies that the stock lacks
    std::optional<std::int64_t> cost = {}; ///< only from the staff, and not above the book's
    std::optional<shop::Discount> discount = {};
    static constexpr auto fields() {
        return Line::fields() +
               list(field("wait", &CartLine::wait, {.optional = true}),
                    field("cost", &CartLine::cost, {.min = 0, .max = shop::amount_max, .optional = true}),
                    field("discount", &CartLine::discount, {.optional = true}));
    }
};

/// An order's reason for tax exemption and its reference, which only the staff may set. They are personal
/// data, so they are stored with the customer, never in the catalog's log.
struct Remarks {
    std::string tax_exempt = {}, reference = {};
    static constexpr auto fields() {
        constexpr record::Rules text{.max = shop::remark_rules.max, .optional = true};
        return list(field("tax_exempt", &Remarks::tax_exempt, text),
                    field("reference", &Remarks::reference, text));
    }
    bool has_remarks() const { return !tax_exempt.empty() || !reference.empty(); }
    std::optional<shop::Customer> with_remarks(std::optional<shop::Customer> given) const {
        if (!has_remarks()) return given;
        shop::Customer person = std::move(given).value_or(shop::Customer());
        person.tax_exempt = tax_exempt;
        person.reference = reference;
        if (person.billing) person.billing = person.with_remarks(*person.billing);
        return person;
    }
};

/// The part that quotes and checkouts share.
struct Cart : Remarks {
    std::vector<CartLine> lines;
    bool special_order = false; ///< shop::Waits::special
    std::string gift_card = {}; ///< the gift card's code
    std::optional<shop::Discount> discount = {};
    std::string code = {};

    static constexpr auto terms_fields() {
        return list(field("discount", &Cart::discount, {.optional = true}),
                    field("code", &Cart::code, shop::DiscountCode::text_rules)) +
               Remarks::fields();
    }
    record::Problem problem() const {
        const record::Problem found = shop::problem_with(copies());
        return found || gift_card.empty() ? found : shop::problem_with_code(gift_card);
    }
    std::vector<shop::Line> copies() const { return {lines.begin(), lines.end()}; }
    shop::Waits waits() const {
        shop::Waits all{{}, special_order};
        for (const CartLine& line : lines)
            if (line.wait) all.items.push_back(line.item);
        return all;
    }
    std::vector<shop::AgreedCost> costs() const {
        std::vector<shop::AgreedCost> agreed;
        for (const CartLine& line : lines)
            if (line.cost) agreed.push_back({line.item, *line.cost});
        return agreed;
    }
    /// Returns nothing if the request asks for no terms.
    record::Boxed<shop::AskedTerms> terms_with(std::uint32_t due_days) const {
        shop::AskedTerms asked{{discount, base::lower_ascii(code), !tax_exempt.empty(), due_days}};
        for (const CartLine& line : lines)
            if (line.discount) asked.lines.push_back({line.item, *line.discount});
        return asked == shop::AskedTerms() ? std::nullopt : record::Boxed(std::move(asked));
    }
};

/// POST /v1/quotes.
struct NewQuote : Cart {
    std::string delivery = {}, country = {}, state = {}, postal_code = {};
    std::string payment = {}; ///< method for what a gift card leaves; empty: Stripe, if the shop offers it
    static constexpr auto fields() {
        return list(field("lines", &NewQuote::lines, shop::lines_rules),
                    field("delivery", &NewQuote::delivery, {.max = 100, .optional = true}),
                    field("country", &NewQuote::country, {.min = 2, .max = 2, .optional = true}),
                    field("state", &NewQuote::state, {.max = 200, .optional = true}),
                    field("postal_code", &NewQuote::postal_code, {.max = 20, .optional = true}),
                    field("special_order", &NewQuote::special_order, {.optional = true}),
                    field("gift_card", &NewQuote::gift_card, {.optional = true}),
                    field("payment", &NewQuote::payment, {.max = 100, .optional = true})) +
               terms_fields();
    }
};

struct QuotedLine : shop::SoldLine {
    std::int64_t waiting = 0;
    std::string arrives = {};
    std::optional<std::int64_t> list_cost = {};
    std::string embargo = {};
    static constexpr auto fields() {
        return SoldLine::fields() + list(field("waiting", &QuotedLine::waiting, {.optional = true}),
                                         field("arrives", &QuotedLine::arrives, {.optional = true}),
                                         field("list_cost", &QuotedLine::list_cost, {.optional = true}),
                                         field("embargo", &QuotedLine::embargo, {.optional = true}));
    }
};

struct ShownQuote : shop::Quote {
    std::vector<QuotedLine> shown_lines = {};
    std::optional<shop::CardShare> gift_card = {};
    std::optional<std::int64_t> due = {}; ///< the amount left to pay after the gift card
    std::string code = {};                ///< the discount code, as the settings spell it
    static constexpr auto fields() {
        return list(field("lines", &ShownQuote::shown_lines, shop::lines_rules)) +
               record::slice<1>(Quote::fields()) +
               list(field("gift_card", &ShownQuote::gift_card, {.optional = true}),
                    field("due", &ShownQuote::due, {.optional = true}),
                    field("code", &ShownQuote::code, {.optional = true}));
    }
};

/// POST /v1/checkouts. `delivery` and `payment` may be left out when the shop has only one.
struct NewCheckout : Cart {
    std::string delivery = {}, payment = {};
    std::optional<std::int64_t> expected_total = {};
    std::optional<shop::Customer> customer = {}; ///< only the staff may leave it out
    std::int64_t due_days = 0;
    std::optional<std::int64_t> expected_gift_card = {};
    static constexpr auto fields() {
        using C = NewCheckout;
        constexpr record::Rules name{.max = 100, .optional = true};
        return list(field("lines", &C::lines, shop::lines_rules), field("delivery", &C::delivery, name),
                    field("payment", &C::payment, name),
                    field("expected_total", &C::expected_total, {.min = 0, .optional = true}),
                    field("customer", &C::customer, {.optional = true}),
                    field("special_order", &C::special_order, {.optional = true}),
                    field("gift_card", &C::gift_card, {.optional = true}),
                    field("expected_gift_card", &C::expected_gift_card, {.min = 0, .optional = true}),
                    field("due_days", &C::due_days, shop::OrderTerms::due_days_rules)) +
               terms_fields();
    }

    /// `customer` with the remarks. An order without a customer gets one who has only those.
    std::optional<shop::Customer> person() const { return with_remarks(customer); }
    record::Boxed<shop::OfferedCard> card() const {
        if (gift_card.empty()) return std::nullopt;
        return shop::OfferedCard{shop::CardCode::of(gift_card), expected_gift_card};
    }
    record::Boxed<shop::AskedTerms> terms() const { return terms_with(static_cast<std::uint32_t>(due_days)); }
    // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): the parser calls it on the exact type
    record::Problem problem() const {
        if (customer && (customer->has_remarks() || (customer->billing && customer->billing->has_remarks())))
            return "tax_exempt and reference must be top-level members, not members of customer";
        if (customer && customer->name.empty()) return "name is missing";
        if (expected_gift_card && gift_card.empty()) return "expected_gift_card needs gift_card";
        if (due_days > 0 && !payment.empty() && payment != shop::payment_method::later)
            return "due_days needs the payment later";
        return Cart::problem();
    }
};

struct NewTender {
    std::string method;
    std::optional<std::int64_t> amount = {};
    std::string code = {};
    static constexpr auto fields() {
        return list(field("method", &NewTender::method, {.min = 1}),
                    field("amount", &NewTender::amount, {.min = 0, .optional = true}),
                    field("code", &NewTender::code, {.optional = true}));
    }
    record::Problem problem() const { return problem_with_way(method, code); }
};

/// POST /v1/sales.
struct NewSale : shop::SellAtCounter, Remarks {
    std::vector<NewTender> tenders = {};
    std::vector<SoldCard> cards = {};
    static constexpr auto fields() {
        return record::slice<0, 2>(SellAtCounter::fields()) +
               list(
                   field("payments", &NewSale::tenders, {.max = shop::Tender::count_max, .optional = true})) +
               record::slice<3, 2>(SellAtCounter::fields()) +
               list(
                   field("gift_cards", &NewSale::cards, {.max = shop::CardSale::count_max, .optional = true}),
                   field("code", &NewSale::code, shop::DiscountCode::text_rules)) +
               Remarks::fields();
    }
    /// Fills in the command. It gets only the hashes of the gift cards' codes.
    void tidy() {
        code = base::lower_ascii(code);
        exempt = !tax_exempt.empty();
        for (const NewTender& one : tenders)
            payments.push_back({one.method, one.amount, shop::CardCode::of(one.code)});
        for (const SoldCard& one : cards)
            gift_cards.push_back({shop::CardCode::of(one.code, one.is_new), one.amount});
    }
};

/// The answer to POST /v1/sales?dry_run=true.
struct PricedSale {
    std::vector<shop::OrderLine> lines;
    std::vector<shop::TaxPart> tax;
    std::int64_t total = 0, sale_total = 0;
    std::vector<shop::Payment> payments = {}; ///< see shop::Quoted

    static constexpr auto fields() {
        return list(field("lines", &PricedSale::lines), field("tax", &PricedSale::tax),
                    field("total", &PricedSale::total), field("sale_total", &PricedSale::sale_total),
                    field("payments", &PricedSale::payments, {.optional = true}));
    }
};

struct ShownCheckout : shop::CheckoutTerms {
    shop::EntryNumber id{};
    std::string key, status;
    shop::OrderNumber order{};
    std::string payment_url;
    std::optional<base::WallTime> expires_at;
    std::vector<shop::OrderLine> lines;
    std::int64_t total = 0;
    std::vector<std::int64_t> added_tax = {};
    std::optional<std::int64_t> due = {}; ///< the amount left to pay after a gift card
    std::string code = {};
    static constexpr auto fields() {
        using C = ShownCheckout;
        constexpr record::Rules optional{.optional = true};
        return list(field("checkout", &C::id), field("key", &C::key, optional), field("status", &C::status),
                    field("order", &C::order, optional), field("payment_url", &C::payment_url, optional),
                    field("expires_at", &C::expires_at, optional), field("lines", &C::lines),
                    field("total", &C::total), field("added_tax", &C::added_tax, optional),
                    field("gift_card", &C::gift_card, optional), field("due", &C::due, optional),
                    field("code", &C::code, optional)) +
               record::slice<0, record::original_count<CheckoutTerms>>(CheckoutTerms::fields());
    }
};

struct CheckoutPage {
    std::vector<ShownCheckout> checkouts;
    std::optional<shop::EntryNumber> next = {};
    static constexpr auto fields() {
        return list(field("checkouts", &CheckoutPage::checkouts), field("next", &CheckoutPage::next));
    }
};

} // namespace bookstore::roles::json
