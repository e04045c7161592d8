#pragma once

/// \file
/// The records that make an order an account (docs/design/checkout.md). ledger.hpp has their sums.

#include <bookstore/shop/settings.hpp>

namespace bookstore::shop {

/// Accepts the methods by which the staff takes or returns money, except gift cards.
inline record::Problem problem_with_method(std::string_view method) {
    if (method != money_method::stripe && method != money_method::gift_card &&
        std::ranges::count(money_method::words, method, &Word::text) > 0)
        return std::nullopt;
    return "method must be bank, cash, card or voucher";
}

/// The serial number of a gift card: 1, 2, 3, ... It is not the card's code.
enum class CardNumber : std::uint64_t {};
constexpr std::uint64_t number(CardNumber n) {
    return static_cast<std::uint64_t>(n);
}

struct Payment {
    static constexpr std::size_t count_max = 100; ///< of one order

    std::optional<std::int64_t> amount = {}; ///< only a request may lack it, and then means the balance
    std::string method = {};                 ///< a money_method
    // A payment that the staff has entered from level 11 on has these.
    std::string date = {}; ///< as the staff has given it: "2026-12-28"
    base::WallTime at{};   ///< noon of that day, or else the time of its entry
    /// If it was the first to pay the order in full: the supplied copies that had come back before.
    std::optional<std::vector<std::int64_t>> removed = {};
    std::int64_t reduced = 0;             ///< the amount by which refunds had lowered the charges
    std::vector<std::int64_t> funds = {}; ///< the part of OrderView::unfunded that it has brought again
    CardNumber card{};                    ///< set if `method` is gift_card
    std::string last4 = {};
    static constexpr auto fields() {
        return list(field("amount", &Payment::amount, {.min = 0, .optional = true}),
                    field("method", &Payment::method, money_method::rules),
                    field("date", &Payment::date, optional_since(11)),
                    field("at", &Payment::at, {.since = 11, .optional = true, .read_only = true}),
                    field("removed", &Payment::removed, hidden_since(11)),
                    field("reduced", &Payment::reduced, hidden_since(11)),
                    field("funds", &Payment::funds, hidden_since(13)),
                    field("card", &Payment::card, optional_since(14)),
                    field("last4", &Payment::last4, optional_since(14)));
    }
    bool operator==(const Payment&) const = default;
};

/// Lowers the charge of one line or of the shipping, or forgives the balance.
struct Adjustment {
    static constexpr std::size_t count_max = 100; ///< of one order

    ItemId item{};
    bool shipping = false, write_off = false;
    std::int64_t amount =
        0; ///< below 0; with or without tax, like the order's prices. A write-off's has tax.
    std::string reason = {};
    std::vector<std::int64_t> lowers = {}; ///< each charge by so much
    std::int64_t line = 0;                 ///< 0: the lines of `item` in their order
    std::int64_t surplus = 0; ///< that the shop keeps by a write-off at a balance below 0; `amount` is 0 then
    static constexpr auto fields() {
        using A = Adjustment;
        constexpr record::Rules optional{.optional = true};
        return list(
            field("item", &A::item, {.min = 1, .optional = true}), field("shipping", &A::shipping, optional),
            field("write_off", &A::write_off, optional),
            field("amount", &A::amount, {.min = -INT64_MAX, .max = -1, .optional = true}),
            field("reason", &A::reason, {.max = 200, .optional = true}),
            field("lowers", &A::lowers, {.max = lines_rules.max + 1, .optional = true, .read_only = true}),
            field("line", &A::line, line_rules),
            field("surplus", &A::surplus, {.min = 0, .since = 13, .optional = true, .read_only = true}));
    }
    bool operator==(const Adjustment&) const = default;
};

/// Refunded money whose purpose is known.
struct RefundPart {
    std::string refund; ///< Refund::id
    ItemId item{};      ///< it has paid for returned copies of this book; 0: it has repaid a debt
    std::int64_t amount = 0;
    std::int64_t price = 0;    ///< of its line, with the tax of that time; 0: no correction has followed
    std::int64_t deducted = 0; ///< further money for these copies, which has paid a corrected address's tax
    std::int64_t line = 0;     ///< of the copies; also of a debt that was the refund of an owed return
    static constexpr auto fields() {
        return list(field("refund", &RefundPart::refund), field("item", &RefundPart::item),
                    field("amount", &RefundPart::amount, {.min = 0}),
                    field("price", &RefundPart::price, hidden_since(12)),
                    field("deducted", &RefundPart::deducted, hidden_since(12)),
                    field("line", &RefundPart::line, line_rules));
    }
    bool operator==(const RefundPart&) const = default;
};

/// A charge with money for returned copies, and its line's price, under an earlier tax. A price of 0: none.
struct EarlierCharge {
    std::int64_t amount = 0, price = 0;
    static constexpr auto fields() {
        return list(field("amount", &EarlierCharge::amount), field("price", &EarlierCharge::price));
    }
    bool operator==(const EarlierCharge&) const = default;
};

/// An order's bill at its last write-off. A lower tax on that bill lowers the write-offs.
struct ForgivenBill {
    std::vector<std::int64_t> returned, discounts; ///< the copies of each line, and Purposes::discounts
    std::int64_t rest = 0;                         ///< of the bill after the write-offs, with tax
    static constexpr auto fields() {
        return list(field("returned", &ForgivenBill::returned), field("discounts", &ForgivenBill::discounts),
                    field("rest", &ForgivenBill::rest));
    }
    bool operator==(const ForgivenBill&) const = default;
};

/// The purposes of an order's adjustments and refunds. A list of amounts has one for each charge, but the
/// optional ones may be empty.
struct Purposes {
    std::vector<std::int64_t>
        discounts;                  ///< of the copies that are left; with or without tax, like their prices
    std::vector<std::int64_t> kept; ///< money for returned copies that is not refunded; with tax
    std::vector<RefundPart> refunds = {};
    /// How far corrected addresses have lowered the bill since money last changed. Below 0: raised it.
    /// Nothing: no address was corrected since, or the charges were 0.
    std::optional<std::int64_t> tax_fall = {};
    std::vector<std::int64_t> kept_for_tax = {}; ///< the part of `kept` that pays a corrected address's tax
    std::int64_t waived_tax = 0; ///< that a corrected address would have added to charges of 0
    std::vector<EarlierCharge> uncorrected = {};    ///< corrections derive `kept` from these
    std::optional<ForgivenBill> forgiven_bill = {}; ///< only with tax on top
    bool corrected_after_payment = false;           ///< the tax has changed after the bill was settled
    std::int64_t goodwill_for_tax = 0; ///< refunds without a purpose, which repay a tax while it stays lower
    static constexpr auto fields() {
        return list(field("discounts", &Purposes::discounts), field("kept", &Purposes::kept),
                    field("refunds", &Purposes::refunds),
                    field("tax_fall", &Purposes::tax_fall, hidden_since(12)),
                    field("kept_for_tax", &Purposes::kept_for_tax, hidden_since(12)),
                    field("waived_tax", &Purposes::waived_tax, optional_since(12)),
                    field("uncorrected", &Purposes::uncorrected, hidden_since(12)),
                    field("forgiven_bill", &Purposes::forgiven_bill, hidden_since(12)),
                    field("corrected_after_payment", &Purposes::corrected_after_payment, optional_since(12)),
                    field("goodwill_for_tax", &Purposes::goodwill_for_tax, hidden_since(12)));
    }
    bool operator==(const Purposes&) const = default;
};

/// How many parts at each end of Purposes::refunds an entry omits, because its order has them already.
struct SharedParts {
    std::size_t first = 0, last = 0;
    static constexpr auto fields() {
        return list(field("first", &SharedParts::first), field("last", &SharedParts::last));
    }
    bool operator==(const SharedParts&) const = default;
};

struct Dispute {
    static constexpr std::size_t count_max = 20; ///< of one order

    std::string id; ///< Stripe's; empty for one from below level 10
    std::string status;
    std::int64_t amount = 0;
    static constexpr auto fields() {
        return list(field("id", &Dispute::id, {.max = 255}), field("status", &Dispute::status, {.max = 200}),
                    field("amount", &Dispute::amount, {.min = 0}));
    }
    bool operator==(const Dispute&) const = default;
};

/// The seller as an invoice names it.
struct Issuer {
    std::string name = {};
    std::vector<std::string> seller = {};
    std::string tax_number = {};
    std::vector<std::string> bank_details = {};
    std::string locale = {}, time_zone = {};
    std::int64_t utc_offset_seconds = 0; ///< of the shop's time zone at New Year, when a series ends
    /// Set only in a command: the invoice would be incomplete, and the staff has not confirmed that. The
    /// catalog asks for confirmation only after it has looked up the idempotency key, so that a repeated
    /// request gets its original answer.
    bool asks = false;
    static constexpr auto fields() {
        constexpr record::Rules text{.optional = true, .free_text = true};
        return list(field("name", &Issuer::name, text), field("seller", &Issuer::seller, text),
                    field("tax_number", &Issuer::tax_number, text),
                    field("bank_details", &Issuer::bank_details, text),
                    field("locale", &Issuer::locale, text), field("time_zone", &Issuer::time_zone, text),
                    field("utc_offset_seconds", &Issuer::utc_offset_seconds,
                          {.min = -86'400, .max = 86'400, .optional = true, .hidden = true}),
                    field("asks", &Issuer::asks, hidden_since(15)));
    }
    bool operator==(const Issuer&) const = default;
};

struct InvoiceLine {
    ItemId item{};             ///< the order's line has its title, variant and price
    std::int64_t quantity = 0; ///< 0: only the price is reduced
    std::int64_t amount = 0;   ///< of all these copies, with tax
    std::string tax_rate = {}; ///< empty: there is no tax, or the order does not record the rate
    bool kept = false;         ///< money that the shop keeps for returned copies
    std::int64_t line = 0;
    static constexpr auto fields() {
        using L = InvoiceLine;
        return list(field("item", &L::item), field("quantity", &L::quantity), field("amount", &L::amount),
                    field("tax_rate", &L::tax_rate, {.optional = true}),
                    field("kept", &L::kept, optional_since(11)), field("line", &L::line, line_rules));
    }
    bool operator==(const InvoiceLine&) const = default;
};

struct InvoiceTax {
    std::string rate;
    std::int64_t net = 0, amount = 0, gross = 0;
    std::string note = {};
    static constexpr auto fields() {
        using T = InvoiceTax;
        return list(field("rate", &T::rate), field("net", &T::net), field("amount", &T::amount),
                    field("gross", &T::gross), field("note", &T::note, optional_since(11)));
    }
    bool operator==(const InvoiceTax&) const = default;
};

/// An invoice or a credit note. It never changes. A credit note has the change of the figures, which is
/// negative for a reduction. So the papers of an order add up to its charges.
struct Invoice {
    static constexpr std::size_t count_max = 100; ///< with so many, an order takes no more returns

    std::string number;
    base::WallTime at{};
    std::string corrects = {}; ///< of a credit note: the number of its invoice
    std::vector<InvoiceLine> lines = {};
    std::int64_t shipping = 0;
    std::vector<InvoiceTax> tax = {};
    std::int64_t total = 0;
    Issuer issuer = {};
    std::uint64_t billing = 0; ///< the id of its address in the order group; 0: it has none
    bool whole = false;        ///< issued from level 11 on: it shows net prices and these facts
    std::optional<base::WallTime> supplied_at = {}, paid_at = {}, due_at = {};
    std::int64_t due = 0;   ///< the part of an invoice that was not paid yet
    std::string place = {}; ///< OrderView::tax_place() of its figures
    bool outdated = false;  ///< the customer was corrected later; set only in the order's copy
    bool adds_tax = false;  ///< the invoice says that tax is added to the prices; from level 15 on
    /// The personal data was erased, so the invoice has no recipient to show. Only frontends set this.
    bool erased = false;
    static constexpr auto fields() {
        using I = Invoice;
        return list(field("number", &I::number), field("at", &I::at),
                    field("corrects", &I::corrects, {.optional = true}),
                    field("lines", &I::lines, {.max = 3 * lines_rules.max}), field("shipping", &I::shipping),
                    field("tax", &I::tax), field("total", &I::total), field("issuer", &I::issuer),
                    field("billing", &I::billing, {.optional = true, .hidden = true}),
                    field("whole", &I::whole, hidden_since(11)),
                    field("supplied_at", &I::supplied_at, optional_since(11)),
                    field("paid_at", &I::paid_at, optional_since(11)),
                    field("due_at", &I::due_at, optional_since(11)),
                    field("due", &I::due, optional_since(11)), field("place", &I::place, hidden_since(11)),
                    field("outdated", &I::outdated, hidden_since(14)),
                    field("adds_tax", &I::adds_tax, hidden_since(15)),
                    field("erased", &I::erased, optional_since(15)));
    }
    bool operator==(const Invoice&) const = default;
    bool is_credit_note() const { return !corrects.empty(); }
};

/// The additions of a sale at the counter to its order.
struct CounterFacts {
    std::string clerk = {};                                 ///< empty: no administrator is configured
    std::optional<std::int64_t> tendered = {}, change = {}; ///< cash

    static constexpr auto fields() {
        return list(field("clerk", &CounterFacts::clerk, {.optional = true, .free_text = true}),
                    field("tendered", &CounterFacts::tendered, {.optional = true}),
                    field("change", &CounterFacts::change, {.optional = true}));
    }
    bool operator==(const CounterFacts&) const = default;
};

/// The facts of a checkout that its account needs.
struct SaleFacts {
    std::string country = {};                 ///< of tax; empty: the customer collects the books
    bool test = false;                        ///< paid in Stripe's test mode
    std::optional<Issuer> invoice = {};       ///< the order gets an invoice when it is placed
    std::vector<LineFacts> lines = {};        ///< one for each line; the catalog sets these and the rest
    bool by_totals = false, prepays = false;  ///< see OrderView
    std::string tax_area = {};                ///< see Tariff
    std::vector<std::int64_t> added_tax = {}; ///< see Quote
    /// From the frontend, for Stripe, which refuses a repeated request with another text.
    std::string delivery_label = {};
    std::int64_t pay_seconds = 0; ///< see OrderView
    record::Boxed<CounterFacts> counter = {};
    record::Boxed<OrderTerms> terms = {};
    static constexpr auto fields() {
        using S = SaleFacts;
        return list(field("country", &S::country, {.max = 2, .optional = true}),
                    field("test", &S::test, {.optional = true}),
                    field("invoice", &S::invoice, {.optional = true, .hidden = true}),
                    field("lines", &S::lines, {.max = lines_rules.max}),
                    field("by_totals", &S::by_totals, optional_since(11)),
                    field("tax_area", &S::tax_area, optional_since(11)),
                    field("added_tax", &S::added_tax, optional_since(11)),
                    field("delivery_label", &S::delivery_label, hidden_since(11)),
                    field("pay_seconds", &S::pay_seconds, hidden_since(11)),
                    field("prepays", &S::prepays, optional_since(12)),
                    field("counter", &S::counter, optional_since(13)),
                    field("terms", &S::terms, optional_since(14)));
    }
    bool operator==(const SaleFacts&) const = default;
};

/// The change of OrderLine::embargo in the lines of one book.
struct EmbargoChange {
    ItemId item{};
    std::string day = {}, former = {};
    static constexpr auto fields() {
        return list(field("item", &EmbargoChange::item),
                    field("day", &EmbargoChange::day, {.optional = true}),
                    field("former", &EmbargoChange::former, {.optional = true}));
    }
    bool operator==(const EmbargoChange&) const = default;
};

/// The change that an entry makes to an account, with all that its reversal needs.
struct Booking {
    /// Added to OrderView::charges; empty: they stay.
    std::vector<std::int64_t> charges = {};
    std::string method = {};      ///< the money_method of the money that moves
    std::int64_t unexplained = 0; ///< added to OrderView::unexplained
    bool opens = false;           ///< the order had only entries from below level 10
    std::string former = {};      ///< the replaced tracking number or dispute status; a reopened order's JSON
    bool by_totals = false;       ///< sets OrderView::by_totals of an order from below level 11
    std::int64_t unsent = 0;      ///< added to OrderView::unsent
    std::optional<Payment> payment = {}; ///< that the staff enters or takes back
    bool gives_back = false;             ///< see Refund
    bool continues = false;              ///< the next entry belongs to the same step, and has its mail
    bool outdates_invoice = false;       ///< sets Invoice::outdated
    bool test = false;                   ///< the stray payment was made in Stripe's test mode
    std::optional<Purposes> purposes = {}, former_purposes = {}; ///< if they change
    std::optional<bool> prepays = {};                            ///< OrderView::prepays, if it changes
    std::vector<std::int64_t> owed = {}, unfunded = {}; ///< added to those of OrderView; empty: they stay
    std::int64_t original = 0, spare = 0;               ///< see Refund
    std::optional<EmbargoChange> embargo = {};
    SharedParts shared_parts = {}; ///< of `purposes` and `former_purposes`
    static constexpr auto fields() {
        using B = Booking;
        constexpr record::Rules optional{.optional = true}, hidden{.optional = true, .hidden = true};
        constexpr record::Rules debts{
            .max = lines_rules.max + 1, .since = 13, .optional = true, .hidden = true};
        return list(
            field("charges", &B::charges, {.max = lines_rules.max + 1, .optional = true}),
            field("method", &B::method, money_method::rules), field("unexplained", &B::unexplained, optional),
            field("opens", &B::opens, hidden), field("former", &B::former, hidden),
            field("by_totals", &B::by_totals, optional_since(11)),
            field("unsent", &B::unsent, hidden_since(11)), field("payment", &B::payment, optional_since(11)),
            field("gives_back", &B::gives_back, hidden_since(11)),
            field("purposes", &B::purposes, optional_since(12)),
            field("former_purposes", &B::former_purposes, hidden_since(12)),
            field("prepays", &B::prepays, optional_since(12)), field("owed", &B::owed, debts),
            field("unfunded", &B::unfunded, debts), field("original", &B::original, hidden_since(13)),
            field("spare", &B::spare, hidden_since(13)), field("embargo", &B::embargo, optional_since(14)),
            field("continues", &B::continues, hidden_since(14)),
            field("outdates_invoice", &B::outdates_invoice, hidden_since(14)),
            field("test", &B::test, optional_since(14)),
            field("shared_parts", &B::shared_parts, optional_since(14)));
    }
    bool operator==(const Booking&) const = default;
};

struct Taxation {
    std::string country;
    std::vector<std::string> rates = {};      ///< of the lines
    std::vector<TaxPart> tax = {};            ///< of the total
    std::string area = {};                    ///< see Tariff
    std::vector<std::int64_t> added_tax = {}; ///< see Quote
    bool unrated = false;                     ///< the settings lack a rate for this place
    bool collected = false;                   ///< the order is a checkout without an address
    std::vector<std::string> classes = {};    ///< see OrderView::tax_classes
    static constexpr auto fields() {
        return list(field("country", &Taxation::country), field("rates", &Taxation::rates),
                    field("tax", &Taxation::tax), field("tax_area", &Taxation::area, optional_since(11)),
                    field("added_tax", &Taxation::added_tax, optional_since(11)),
                    field("unrated", &Taxation::unrated, optional_since(11)),
                    field("collected", &Taxation::collected, optional_since(13)),
                    field("classes", &Taxation::classes, optional_since(13)));
    }
    bool operator==(const Taxation&) const = default;
};

struct TaxChange {
    Taxation from, to;
    static constexpr auto fields() {
        return list(field("from", &TaxChange::from), field("to", &TaxChange::to));
    }
    bool operator==(const TaxChange&) const = default;
};

} // namespace bookstore::shop
