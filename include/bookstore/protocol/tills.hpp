#pragma once

/// \file
/// The messages and documents about tills (docs/use/till.md).

#include <bookstore/protocol/methods.hpp>

namespace bookstore::roles {

/// Returns nothing if `name` is valid for a till. A name must fit into a header and a path.
inline record::Problem problem_with_till(std::string_view name) {
    constexpr std::string_view signs = "-_. ";
    const auto is_allowed = [&](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               signs.contains(c);
    };
    if (!name.empty() && name.size() <= shop::TillFacts::name_bytes_max && !signs.contains(name.front()) &&
        name.back() != ' ' && std::ranges::all_of(name, is_allowed))
        return std::nullopt;
    return "must have 1 to 40 of A-Z, a-z, 0-9, hyphens, underscores, dots and inner blanks, and begin with "
           "a letter or digit";
}

/// A till's money by one method. Gift cards that are sold or paid out are neither takings nor refunds.
struct TillMethod {
    std::string method;
    std::int64_t takings = 0, refunds = 0, cards_sold = 0, cards_paid_out = 0;
    static constexpr auto fields() {
        using M = TillMethod;
        return list(field("method", &M::method), field("takings", &M::takings), field("refunds", &M::refunds),
                    field("gift_cards_sold", &M::cards_sold),
                    field("gift_cards_paid_out", &M::cards_paid_out));
    }
};

/// Cash that is put into a till or taken out. Also the body of POST /v1/tills/{name}/movements.
struct TillMovement {
    std::int64_t amount = 0;
    std::string reason = {};
    bool bank = false;
    base::WallTime at{};
    std::string by = {};
    static constexpr auto fields() {
        using M = TillMovement;
        constexpr record::Rules own{.optional = true, .read_only = true};
        return list(field("amount", &M::amount, {.min = -shop::amount_max, .max = shop::amount_max}),
                    field("reason", &M::reason, {.max = 200, .optional = true}),
                    field("bank", &M::bank, may_be_absent), field("at", &M::at, own),
                    field("by", &M::by, own));
    }
    record::Problem problem() const { return amount == 0 ? "amount must not be 0" : record::Problem(); }
};

struct TillVoid {
    shop::OrderNumber order{};
    std::int64_t total = 0; ///< includes the gift cards that were sold
    base::WallTime at{};
    std::string by = {};
    static constexpr auto fields() {
        return list(field("order", &TillVoid::order), field("total", &TillVoid::total),
                    field("at", &TillVoid::at), field("by", &TillVoid::by, may_be_absent));
    }
};

/// A till's figures since its last closing.
struct Till {
    static constexpr std::size_t listed_max =
        200; ///< only the latest movements and voids are listed; the sums cover all

    std::string name;
    bool is_open = false;   ///< false: its next closing only opens it
    base::WallTime since{}; ///< of its last closing; 0: it has none
    std::int64_t opening = 0, expected = 0;
    std::vector<TillMethod> methods = {};
    std::int64_t moved = 0, discounts = 0, voided = 0;
    std::vector<TillMovement> movements = {};
    std::vector<shop::InvoiceTax> tax = {}; ///< of the takings less the refunds
    std::vector<TillVoid> voids = {};
    /// The number of the latest closing; 0 if the till has not been closed at feature level 15 or later.
    std::int64_t last_closing = 0;
    static constexpr auto fields() {
        using T = Till;
        return list(field("name", &T::name), field("open", &T::is_open),
                    field("since", &T::since, may_be_absent), field("opening", &T::opening),
                    field("expected", &T::expected), field("methods", &T::methods), field("moved", &T::moved),
                    field("discounts", &T::discounts), field("voided", &T::voided),
                    field("movements", &T::movements), field("tax", &T::tax), field("voids", &T::voids),
                    field("last_closing", &T::last_closing, record::optional_since(15)));
    }
};

/// GET /v1/tills, by name.
struct Tills {
    static constexpr std::size_t count_max = 100;

    std::vector<Till> tills;
    static constexpr auto fields() { return list(field("tills", &Tills::tills)); }
};

struct ReadTills {
    std::string name = {}; ///< empty: all
    static constexpr auto fields() { return list(&ReadTills::name); }
};

struct TillClosing : Till {
    std::int64_t closing = 0; ///< 1, 2, 3, ... for each till
    base::WallTime at{};
    std::string by = {};
    std::int64_t counted = 0, left = 0;
    std::optional<std::int64_t> difference = {}; ///< nothing: the closing has only opened the till
    std::int64_t to_bank = 0;                    ///< 0 in a closing below level 15
    static constexpr auto fields() {
        using C = TillClosing;
        return list(field("closing", &C::closing), field("at", &C::at), field("by", &C::by, may_be_absent),
                    field("counted", &C::counted), field("difference", &C::difference, may_be_absent),
                    field("left", &C::left)) +
               Till::fields() + list(field("to_bank", &C::to_bank, record::optional_since(15)));
    }
};

/// Asks for one closing if `closing` or `entry` is set, and otherwise for a page of closings.
struct ReadClosings {
    std::string name;
    std::int64_t closing = 0;
    shop::EntryNumber entry{};
    std::int64_t after = 0;
    bool newest = false; ///< newest first; `after` 0 then starts at the newest
    static constexpr auto fields() {
        using R = ReadClosings;
        return list(&R::name, &R::closing, &R::entry, &R::after, &R::newest);
    }
};

/// GET /v1/tills/{name}/closings.
struct ClosingPage {
    static constexpr std::size_t count_max = 50;

    std::vector<TillClosing> closings;
    std::optional<std::int64_t> next = {};
    static constexpr auto fields() {
        return list(field("closings", &ClosingPage::closings), field("next", &ClosingPage::next));
    }
};

namespace json {

/// POST /v1/tills/{name}/closings.
struct NewClosing {
    std::int64_t counted = 0;
    std::optional<std::int64_t> left = {};
    static constexpr auto fields() {
        return list(field("counted", &NewClosing::counted, shop::amount_rules),
                    field("left", &NewClosing::left, {.min = 0, .optional = true}));
    }
    record::Problem problem() const {
        return left > counted ? "left must not be above counted" : record::Problem();
    }
};

} // namespace json

namespace method {
// Order servers return nullopt while `ledger.db` catches up; the caller asks again.
inline constexpr Method<ReadTills, std::optional<Tills>> read_tills{0x2070, Callee::orders};
inline constexpr Method<ReadClosings, std::optional<ClosingPage>> read_closings{0x2071, Callee::orders};
} // namespace method

} // namespace bookstore::roles
