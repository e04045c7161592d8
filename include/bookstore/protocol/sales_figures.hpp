#pragma once

/// \file
/// The arithmetic of sales reports. Pure.
///
/// The figures of an order follow from its state: nothing while it is unpaid, and then its total, its refunds
/// and the copies that the customer keeps. An entry counts with the difference that it makes to them. So the
/// parts add up, a failed refund counts back, and refunds in several parts return exactly the order's tax.

#include <map>

#include <bookstore/shop/checkout.hpp>

namespace bookstore::roles {

using record::field;
using record::list;

/// Amounts are in the currency's smallest unit.
struct SalesFigures {
    /// A sum that has left the range of 64 bits keeps this value.
    static constexpr std::int64_t overflow = INT64_MIN;

    std::int64_t copies = 0; ///< without those that came back
    std::int64_t takings = 0, refunds = 0;
    std::int64_t tax = 0; ///< in the takings, minus that in the refunds
    static constexpr auto fields() {
        using F = SalesFigures;
        return list(field("copies", &F::copies), field("takings", &F::takings), field("refunds", &F::refunds),
                    field("tax", &F::tax));
    }
    bool operator==(const SalesFigures&) const = default;

    void add(const SalesFigures& more);
    bool has_overflow() const;
};

/// The days of a report, and how it divides the sales.
struct SalesScope {
    static constexpr std::size_t days_max = 1'100;

    std::vector<base::WallTime> day_starts; ///< of each day, and of the day after the last
    bool by_book = false;                   ///< instead of by day and rate
    static constexpr auto fields() { return list(&SalesScope::day_starts, &SalesScope::by_book); }

    bool is_valid() const;
    /// An index into `day_starts`; nothing outside the days.
    std::optional<std::uint32_t> day_of(base::WallTime time) const;
};

/// The sales of one day at one rate, or those of one book.
struct SalesPart {
    /// The rate of plain purchases, and of checkouts in a shop without tax.
    static constexpr std::string_view no_rate = "none";

    std::uint32_t day = 0;
    std::string rate = {};
    shop::ItemId item{};     ///< 0 in a report by book: shipping
    std::string title = {};  ///< in the order that was added last
    std::int64_t orders = 0; ///< that were paid; each counts at its first rate
    SalesFigures figures = {};
    static constexpr auto fields() {
        using P = SalesPart;
        return list(&P::day, &P::rate, &P::item, &P::title, &P::orders, &P::figures);
    }
};

/// An order does not record the rate of each line. So one with several rates divides its copies among the
/// rates, and its tax among the books, in proportion to their amounts.
class SalesSum {
public:
    /// An order as it was placed.
    void add_order(const shop::OrderView& order, bool by_book, std::uint32_t day);
    void add_change(const shop::OrderView& before, const shop::OrderView& after, bool by_book,
                    std::uint32_t day);
    void add(SalesPart part);

    std::size_t size() const { return parts_.size(); }
    /// By day and item.
    std::vector<SalesPart> parts() const;

private:
    std::map<std::tuple<std::uint32_t, shop::ItemId, std::string>, SalesPart> parts_;
};

} // namespace bookstore::roles
