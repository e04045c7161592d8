#pragma once

/// \file
/// The arithmetic of sales reports. Pure.
///
/// An entry counts with the difference that it makes to the paid shares of its order (shop/ledger.hpp). So
/// the parts add up, a failed refund counts back, and refunds in several parts return exactly the order's
/// tax.

#include <map>

#include <bookstore/shop/refund_rows.hpp>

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
};

/// The sales that share a day, a rate, a country and a method, or a book.
struct SalesPart {
    /// The rate of plain purchases, and of checkouts in a shop without tax.
    static constexpr std::string_view no_rate = "none";
    static constexpr shop::ItemId no_order{UINT64_MAX}; ///< the item of stray payments that the shop keeps

    std::uint32_t day = 0;
    std::string rate = {};
    shop::ItemId item{};     ///< 0 in a report by book: shipping
    std::string title = {};  ///< in the order that was added last
    std::int64_t orders = 0; ///< that were paid; each counts at its first rate
    SalesFigures figures = {};
    std::string country = {}, method = {};
    std::string currency = {}; ///< plain purchases record none
    bool test = false;
    static constexpr auto fields() {
        using P = SalesPart;
        constexpr record::Rules added = record::optional_since(10);
        return list(&P::day, &P::rate, &P::item, &P::title, &P::orders, &P::figures,
                    field(&P::country, added), field(&P::method, added), field(&P::currency, added),
                    field(&P::test, added));
    }
};

/// Whether sales_of() has the entry's money as refunds, and not as takings.
bool counts_as_refund(const shop::OrderView& before, const shop::Entry& entry, const shop::OrderView& after,
                      shop::Basis basis);

/// The sales of `entry`, which turns `before` into `after`; their day is 0. A stray payment needs neither.
std::vector<SalesPart> sales_of(const shop::OrderView& before, const shop::Entry& entry,
                                const shop::OrderView& after, bool by_book,
                                shop::Basis basis = shop::Basis::paid);

/// Completes the sales_of() a checkout's entry that counts as a refund, or that corrects the tax. In the
/// first, money that only moves between the order's rows becomes takings. The second takes the earlier
/// refunds to the new rows, with the takings that they have paid back.
void follow_refunds(shop::RefundRows& rows, std::vector<SalesPart>& by_rate, std::vector<SalesPart>& by_book,
                    const shop::OrderView& before, const shop::Entry& entry, const shop::OrderView& after,
                    shop::Basis basis);

class SalesSum {
public:
    static constexpr std::size_t parts_max = 50'000; ///< of one report

    void add(SalesPart part);

    std::size_t size() const { return parts_.size(); }
    /// By day and item.
    std::vector<SalesPart> parts() const;

private:
    std::map<std::tuple<std::uint32_t, shop::ItemId, std::string, bool>, SalesPart> parts_;
};

} // namespace bookstore::roles
