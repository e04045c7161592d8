#pragma once

/// \file
/// Shipping and tax. Prices include the tax, unless Tariff::on_top adds it.

#include <bookstore/platform/record/boxed.hpp>
#include <bookstore/shop/order.hpp>

namespace bookstore::shop {

struct TaxRate {
    static constexpr std::int64_t per_percent = 1'000;

    std::string tax_class;
    std::int64_t rate = 0;        ///< 7 % is 7'000
    bool spares_shipping = false; ///< the shipping of such books has the rate 0
    std::string note = {};        ///< for invoices
    static constexpr auto fields() {
        return list(field("class", &TaxRate::tax_class),
                    field("rate", &TaxRate::rate, {.min = 0, .max = 100 * per_percent}),
                    field("spares_shipping", &TaxRate::spares_shipping, optional_since(11)),
                    field("note", &TaxRate::note, optional_since(11)));
    }
    bool operator==(const TaxRate&) const = default;
};

/// The shop's settings for one kind of delivery to one place.
struct Tariff {
    static constexpr std::int64_t price_max = 1'000'000'000;

    std::int64_t shipping = 0; ///< with the first copy
    /// The first one also applies to books without a class, or with one that is not listed. Empty: no tax.
    std::vector<TaxRate> rates = {};
    std::int64_t per_further_copy = 0;
    std::int64_t free_from = 0; ///< the price of the books; 0: never
    bool on_top = false;
    /// Where rates differ within the country: its region or code, and after blanks the rates that a postal
    /// code has decided, such as "US-MA" or "ES 0". The journal keeps it, so it has no postal code.
    std::string area = {};
    static constexpr auto fields() {
        constexpr record::Rules added{.min = 0, .max = price_max, .since = 10};
        return list(field("shipping", &Tariff::shipping, amount_rules),
                    field("rates", &Tariff::rates, {.max = 100}),
                    field("per_further_copy", &Tariff::per_further_copy, added),
                    field("free_from", &Tariff::free_from, added),
                    field("on_top", &Tariff::on_top, optional_since(11)),
                    field("area", &Tariff::area, optional_since(11)));
    }
    bool operator==(const Tariff&) const = default;

    std::int64_t shipping_for(const std::vector<SoldLine>& lines) const;
    /// Removes the tax rates for a tax-exempt order. Prices do not change, even if they include tax.
    void drop_tax() {
        rates.clear();
        on_top = false;
    }
};

/// The part of a total that has one rate.
struct TaxPart {
    std::string rate;        ///< in percent: "7", "5.5"
    std::int64_t amount = 0; ///< of tax, rounded half up
    std::int64_t gross = 0;  ///< books and their share of the shipping, with the tax
    std::string note = {};
    static constexpr auto fields() {
        return list(field("rate", &TaxPart::rate), field("amount", &TaxPart::amount, {.min = 0}),
                    field("gross", &TaxPart::gross, {.min = 0, .optional = true, .hidden = true}),
                    field("note", &TaxPart::note, optional_since(11)));
    }
    bool operator==(const TaxPart&) const = default;
};

inline constexpr record::Rules waiting_rules{
    .min = 0, .max = base::limits::quantity_max, .since = 11, .optional = true};

/// The lines of a checkout that may wait for their copies.
struct Waits {
    std::vector<ItemId> items = {};
    bool special = false; ///< also beyond Book::orderable; only for the staff
    static constexpr auto fields() {
        return list(field(&Waits::items, {.max = lines_rules.max}), &Waits::special);
    }
    bool operator==(const Waits&) const = default;
};

/// The details of a checkout's line, besides its title and price.
struct LineFacts {
    std::string variant = {}, isbn = {};
    std::string tax_rate = {};                  ///< as in TaxPart; empty: the shop has no tax
    std::int64_t waiting = 0;                   ///< copies that the stock lacks
    std::string arrives = {};                   ///< of those: Book::arrives
    bool special = false;                       ///< they are not taken from Book::orderable
    std::optional<std::int64_t> list_cost = {}; ///< the book's price, if the line has another one
    bool untracked = false;                     ///< it took no copies
    record::BoxedText embargo = {};             ///< Book::published, if that day is in the future
    static constexpr auto fields() {
        constexpr record::Rules optional{.optional = true};
        return list(field("variant", &LineFacts::variant, optional),
                    field("isbn", &LineFacts::isbn, optional),
                    field("tax_rate", &LineFacts::tax_rate, optional),
                    field("waiting", &LineFacts::waiting, waiting_rules),
                    field("arrives", &LineFacts::arrives, optional_since(11)),
                    field("special", &LineFacts::special, optional_since(11)),
                    field("list_cost", &LineFacts::list_cost, optional_since(13)),
                    field("untracked", &LineFacts::untracked, optional_since(13)),
                    field("embargo", &LineFacts::embargo, optional_since(14)));
    }
    bool operator==(const LineFacts&) const = default;
};

struct Quote {
    std::vector<SoldLine> lines;
    std::int64_t shipping = 0;
    std::vector<TaxPart> tax = {}; ///< by rising rate; their `gross` adds up to `total`
    std::int64_t total = 0;
    /// For each line, and then for the shipping. Empty: the prices include the tax.
    std::vector<std::int64_t> added_tax = {};
    std::vector<LineFacts> facts = {}; ///< for each line, if any waits, and of a sale at the counter
    static constexpr auto fields() {
        return list(field("lines", &Quote::lines, lines_rules), field("shipping", &Quote::shipping),
                    field("tax", &Quote::tax), field("total", &Quote::total),
                    field("added_tax", &Quote::added_tax, optional_since(11)),
                    field("facts", &Quote::facts, hidden_since(11)));
    }
    bool operator==(const Quote&) const = default;
};

/// `classes` has the tax class of each line. Shipping is divided among the rates in proportion to the books.
Quote make_quote(std::vector<SoldLine> lines, const std::vector<std::string>& classes, const Tariff& tariff);

/// The rate of a book's class, whatever its case. `rates` is not empty.
const TaxRate& rate_of(std::string_view tax_class, const std::vector<TaxRate>& rates);
/// 5'500 is "5.5".
std::string percent_text(std::int64_t rate);
/// The tax in `gross` at the `rate` of a TaxPart, rounded half up.
std::int64_t tax_at(std::string_view rate, std::int64_t gross);

/// Divides `amount` in proportion to `weights`, which are not negative, by largest remainders. The parts add
/// up to `amount`. When all weights are 0, the first part gets all.
std::vector<std::int64_t> apportion(std::int64_t amount, const std::vector<std::int64_t>& weights);

/// The tax in `amount`, such as a refund, of a total that has `parts`.
std::vector<TaxPart> tax_in(std::int64_t amount, const std::vector<TaxPart>& parts);

} // namespace bookstore::shop
