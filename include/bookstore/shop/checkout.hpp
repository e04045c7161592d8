#pragma once

/// \file
/// Reservations, orders with their state, and payments without an order (docs/design/checkout.md).
/// None of them has personal data.

#include <span>

#include <bookstore/shop/gift_cards.hpp>

namespace bookstore::shop {

constexpr base::WallTime later_by(base::WallTime time, std::int64_t seconds) {
    return base::WallTime{static_cast<std::int64_t>(static_cast<std::uint64_t>(time) +
                                                    static_cast<std::uint64_t>(seconds) * 1'000)};
}

/// Ids that Stripe gives.
inline constexpr record::Rules stripe_id_rules{.max = 255, .optional = true};

/// The settings of a checkout: a saved version, or else the seller in the frontend's file. Checkouts from
/// below level 10 have neither.
struct PlacedUnder {
    static constexpr record::Rules rules{.since = 10, .optional = true, .hidden = true};

    EntryNumber version{};
    std::optional<Seller> seller = {};
    static constexpr auto fields() {
        return list(field("version", &PlacedUnder::version, {.optional = true}),
                    field("seller", &PlacedUnder::seller, {.optional = true}));
    }
    bool operator==(const PlacedUnder&) const = default;
};

/// The additions of a checkout to a reservation or an order. They never change.
struct CheckoutTerms {
    std::string method;   ///< a payment_method
    std::string delivery; ///< its name in the configuration
    std::int64_t shipping = 0;
    std::vector<TaxPart> tax = {};
    std::string currency = {};          ///< ISO 4217
    std::string url = {};               ///< of the shop; Stripe sends the customer back there
    std::uint64_t customer = 0;         ///< the id of the personal data in the order group; 0: there is none
    std::optional<SaleFacts> sale = {}; ///< from level 10 on
    PlacedUnder settings = {};
    Boxed<CardShare> gift_card = {};
    static constexpr auto fields() {
        using T = CheckoutTerms;
        constexpr record::Rules hidden{.optional = true, .hidden = true};
        return list(
            field("payment_method", &T::method, {.level_of = record::level_in<payment_method::words>}),
            field("delivery", &T::delivery), field("shipping", &T::shipping, amount_rules),
            field("tax", &T::tax), field("currency", &T::currency), field("url", &T::url, hidden),
            field("customer", &T::customer, hidden), field("sale", &T::sale, optional_since(10)),
            field("settings", &T::settings, PlacedUnder::rules),
            field("gift_card", &T::gift_card, optional_since(14)));
    }
    bool operator==(const CheckoutTerms&) const = default;
    std::int64_t paid_by_card() const { return gift_card ? gift_card->amount : 0; }
};

/// The copies of line `i` that a reservation or a new order has from the stock.
inline std::int64_t taken_copies(const auto& made, std::size_t i) {
    const Boxed<CheckoutTerms>& terms = made.checkout;
    if (!terms) return made.lines[i].quantity;
    const std::optional<SaleFacts>& sale = terms->sale;
    if (!sale || i >= sale->lines.size()) return made.lines[i].quantity;
    return sale->lines[i].untracked ? 0 : made.lines[i].quantity - sale->lines[i].waiting;
}

namespace reservation_status {
inline constexpr std::array words{Word("open", 8), Word("ordered", 8), Word("expired", 8)};
inline constexpr std::string_view open = word(words, "open");
inline constexpr std::string_view ordered = word(words, "ordered");
inline constexpr std::string_view expired = word(words, "expired"); ///< or released
} // namespace reservation_status

/// Copies that are held at fixed prices. A checkout is a reservation with CheckoutTerms.
struct Reservation {
    EntryNumber id{}; ///< of the entry that made it
    std::string key;
    base::WallTime at{}, expires_at{};
    std::vector<SoldLine> lines;
    std::int64_t total = 0; ///< with shipping
    Boxed<CheckoutTerms> checkout = {};
    std::string status = {};      ///< a reservation_status
    std::string session = {};     ///< Stripe's Checkout Session. Once it is set, the customer can pay.
    std::string payment_url = {}; ///< of that session
    OrderNumber order{};
    EntryNumber closed{}; ///< the entry that ordered or released it
    base::WallTime closed_at{};
    std::uint64_t request = 0;  ///< hash of the request
    std::uint32_t client = 0;   ///< Quota::client, while it is open
    Boxed<Taxation> taxed = {}; ///< see EntryDetails

    static constexpr auto fields() {
        using R = Reservation;
        return list(field("id", &R::id, {.min = 1}), field("key", &R::key), field("at", &R::at),
                    field("expires_at", &R::expires_at), field("lines", &R::lines, lines_rules),
                    field("total", &R::total, {.min = 0}), field("checkout", &R::checkout),
                    field("status", &R::status, {.level_of = record::level_in<reservation_status::words>}),
                    field("session", &R::session), field("payment_url", &R::payment_url),
                    field("order_number", &R::order), field("closed", &R::closed),
                    field("closed_at", &R::closed_at), field("request", &R::request),
                    field("client", &R::client), field("taxed", &R::taxed, optional_since(11)));
    }
    bool operator==(const Reservation&) const = default;
    bool is_open() const { return status == reservation_status::open; }
};

namespace order_status {
inline constexpr std::array words{Word("open", 8), Word("completed", 8), Word("cancelled", 8)};
inline constexpr std::string_view open = word(words, "open");
inline constexpr std::string_view completed = word(words, "completed");
inline constexpr std::string_view cancelled = word(words, "cancelled");
} // namespace order_status

namespace payment_status {
inline constexpr std::array words{Word("unpaid", 8), Word("paid", 8)};
inline constexpr std::string_view unpaid = word(words, "unpaid");
inline constexpr std::string_view paid = word(words, "paid");
} // namespace payment_status

struct OrderLine : SoldLine {
    std::optional<std::int64_t> returned = {};          ///< absent in a plain purchase without returns
    std::string variant = {}, isbn = {}, tax_rate = {}; ///< see LineFacts
    std::int64_t waiting = 0;                           ///< copies that the order still waits for
    std::string arrives = {};                           ///< of those, as the customer was last told
    bool special = false;
    std::int64_t unsupplied = 0; ///< the part of `returned` that has left the order while it waited
    /// The copies that it has taken from Book::orderable. Set when `waiting` changes, from level 12
    /// on.
    std::optional<std::int64_t> awaited = {};
    std::optional<std::int64_t> list_cost = {}; ///< see LineFacts
    bool untracked = false;
    std::int64_t line = 0;  ///< its position, from 1; only frontends set it, for their answers
    BoxedText embargo = {}; ///< Book::published, while that day is in the future
    static constexpr auto fields() {
        return SoldLine::fields() +
               list(field("returned", &OrderLine::returned,
                          {.min = 0, .max = base::limits::quantity_max, .optional = true}),
                    field("variant", &OrderLine::variant, optional_since(10)),
                    field("isbn", &OrderLine::isbn, optional_since(10)),
                    field("tax_rate", &OrderLine::tax_rate, optional_since(10)),
                    field("waiting", &OrderLine::waiting, waiting_rules),
                    field("arrives", &OrderLine::arrives, optional_since(11)),
                    field("special", &OrderLine::special, hidden_since(11)),
                    field("unsupplied", &OrderLine::unsupplied, hidden_since(11)),
                    field("awaited", &OrderLine::awaited, hidden_since(12)),
                    field("list_cost", &OrderLine::list_cost, optional_since(13)),
                    field("untracked", &OrderLine::untracked, optional_since(13)),
                    field("line", &OrderLine::line, line_rules),
                    field("embargo", &OrderLine::embargo, optional_since(14)));
    }
    bool operator==(const OrderLine&) const = default;
    std::int64_t left() const { return quantity - returned.value_or(0); }
    std::int64_t on_shelf() const { return untracked ? 0 : left() - waiting; } ///< while the order is open
};

/// OrderLine::awaited for each line. An order that was served below level 12 has forgotten it.
struct AwaitedCopies {
    OrderNumber order{};
    std::vector<std::int64_t> copies = {};
    static constexpr auto fields() { return list(&AwaitedCopies::order, &AwaitedCopies::copies); }
    bool operator==(const AwaitedCopies&) const = default;
};

/// The lines of a checkout with the facts that `terms` records.
std::vector<OrderLine> lines_with_facts(const std::vector<SoldLine>& lines, const CheckoutTerms& terms);

/// Merges the lines of each item: adds up the copies, and takes the other members from the first line.
std::vector<OrderLine> lines_by_item(const std::vector<OrderLine>& lines);

struct Refund {
    static constexpr std::int64_t count_max = 100; ///< of one order

    /// The number of the entry that decided it, or Stripe's id for one that was made there.
    std::string id;
    std::int64_t amount = 0;
    bool failed = false;     ///< the money did not reach the customer
    bool pending = false;    ///< it waits at Stripe
    bool lost = false;       ///< the shop has made it, but a restore has lost its entry
    bool gives_back = false; ///< it returned a part payment of an unpaid order, and so lowers no charge
    std::string method = {}; ///< a money_method; only with OrderView::by_totals
    std::vector<std::int64_t> repeats = {}; ///< only in the copy for reports: see note_repetition()
    // For a refund that is taken back, from level 13.
    std::int64_t original = 0; ///< the part that repeats no failed refund
    std::int64_t spare = 0;    ///< the part of that which has paid neither its own copies nor a debt
    CardNumber card{};         ///< set if `method` is gift_card
    std::string last4 = {};
    static constexpr auto fields() {
        return list(field("id", &Refund::id), field("amount", &Refund::amount, {.min = 1}),
                    field("failed", &Refund::failed, {.optional = true}),
                    field("pending", &Refund::pending, optional_since(10)),
                    field("lost", &Refund::lost, hidden_since(10)),
                    field("method", &Refund::method, optional_since(11)),
                    field("gives_back", &Refund::gives_back, hidden_since(11)),
                    field("repeats", &Refund::repeats, hidden_since(13)),
                    field("original", &Refund::original, hidden_since(13)),
                    field("spare", &Refund::spare, hidden_since(13)),
                    field("card", &Refund::card, optional_since(14)),
                    field("last4", &Refund::last4, optional_since(14)));
    }
    bool operator==(const Refund&) const = default;
};

namespace step_kind {
inline constexpr std::array words{Word("shipment", 12), Word("cancellation", 12), Word("return", 12),
                                  Word("refund", 12),   Word("adjustment", 12),   Word("write_off", 12)};
inline constexpr std::string_view shipment = word(words, "shipment");
inline constexpr std::string_view cancellation = word(words, "cancellation");
inline constexpr std::string_view take_back = word(words, "return");
inline constexpr std::string_view refund = word(words, "refund"); ///< a return without copies
inline constexpr std::string_view adjustment = word(words, "adjustment");
inline constexpr std::string_view write_off = word(words, "write_off");
inline constexpr record::Rules rules{.level_of = record::level_in<words>};
} // namespace step_kind

/// The copies of one line that a step has moved.
struct StepLine {
    ItemId item{};
    std::int64_t returned = 0, unsupplied = 0; ///< added to the line
    std::int64_t shelf = 0;                    ///< added to the copies in the building
    std::int64_t orderable = 0;                ///< added to the book
    std::int64_t ahead =
        0; ///< that older orders waited for, while this one had its copies from a reservation
    std::int64_t line = 0;
    static constexpr auto fields() {
        using L = StepLine;
        return list(field("item", &L::item, item_rules), field("returned", &L::returned, delta_rules),
                    field("unsupplied", &L::unsupplied, delta_rules), field("shelf", &L::shelf, delta_rules),
                    field("orderable", &L::orderable, delta_rules),
                    field("ahead", &L::ahead, {.min = 0, .optional = true, .hidden = true}),
                    field("line", &L::line, line_rules));
    }
    bool operator==(const StepLine&) const = default;
};

/// A change by the staff, with all that its undoing needs.
struct StaffStep {
    static constexpr std::size_t count_max = 5; ///< of one order; then the oldest is forgotten

    std::string kind;    ///< a step_kind
    EntryNumber entry{}; ///< its first one
    std::vector<StepLine> lines = {};
    std::vector<std::string> methods = {}; ///< the method of each refund of the step: see refunds_of()
    // The account before the step.
    std::vector<std::int64_t> charges = {};
    std::optional<Purposes> purposes = {};
    std::int64_t unsent = 0;
    bool prepays = false;
    std::vector<std::int64_t> basis = {}; ///< sums that a later change alters if it depends on the step
    std::vector<std::int64_t> owed = {};  ///< OrderView::owed before the step
    /// If the step is a return that also lowers the shipping: how many adjustments the order has afterwards.
    std::size_t adjustments = 0;
    SharedParts shared_parts = {}; ///< the parts that `purposes` omits; set only in a journal entry
    static constexpr auto fields() {
        using S = StaffStep;
        constexpr record::Rules optional{.optional = true};
        return list(field("kind", &S::kind, step_kind::rules), field("entry", &S::entry, optional),
                    field("lines", &S::lines, optional), field("methods", &S::methods, optional),
                    field("charges", &S::charges, optional), field("purposes", &S::purposes, optional),
                    field("unsent", &S::unsent, optional), field("prepays", &S::prepays, optional),
                    field("basis", &S::basis, optional), field("owed", &S::owed, optional_since(13)),
                    field("adjustments", &S::adjustments, optional_since(14)),
                    field("shared_parts", &S::shared_parts, optional_since(14)));
    }
    bool operator==(const StaffStep&) const = default;
};

/// An order after its entries: see advance(). Its JSON is that of the API, without the customer.
struct OrderView {
    OrderNumber number{};
    std::string key;
    base::WallTime at{};
    std::vector<OrderLine> lines;
    std::int64_t total = 0;
    std::string status = {};  ///< an order_status
    std::string payment = {}; ///< a payment_status; empty for a plain purchase, as are the next six
    std::string method = {};
    std::string delivery = {};
    std::optional<std::int64_t> shipping = {};
    std::optional<std::vector<TaxPart>> tax = {};
    std::optional<base::WallTime> pay_by = {}; ///< an order that is open and unpaid then is cancelled
    std::string payment_id = {};               ///< Stripe's PaymentIntent
    std::optional<std::int64_t> refunded = {}; ///< the sum of the refunds that have not failed
    std::vector<Refund> refunds = {};
    std::string tracking = {};
    std::string dispute = {};  ///< the status of a dispute, as Stripe names it
    std::uint64_t version = 1; ///< one more with each entry; the entity tag
    std::uint64_t customer = 0;
    PlacedUnder settings = {};

    // Every checkout has these, but see strip_derived().
    std::string currency = {};
    std::optional<std::int64_t> balance = {}; ///< above 0: the customer owes; below: the shop owes
    std::optional<std::vector<Invoice>> invoices = {};
    std::optional<bool> test = {};
    bool lapsed = false; ///< cancelled for lack of payment

    // The account. An order has one from its first entry of level 10 on.
    std::vector<std::int64_t> charges =
        {}; ///< the present price of each line, and then of the shipping; with tax
    std::vector<Payment> payments = {};
    std::vector<Dispute> disputes = {};
    /// The part of the lost refunds that no return or cancellation has used yet.
    std::int64_t unexplained = 0;
    std::optional<std::string> country = {}; ///< of tax; empty for a collection; nothing: not recorded
    std::optional<base::WallTime> ready_at = {}, withdrawn_at = {};
    std::int64_t returns_since_withdrawal = 0;

    // From level 11 on.
    std::int64_t unsent = 0; ///< of failed refunds, which were not sent again
    std::vector<Adjustment> adjustments = {};
    std::int64_t pay_seconds = 0; ///< of an order that has waited: the time to pay that it would have had
    std::string tax_area = {};    ///< see Taxation for these three
    std::vector<std::int64_t> added_tax = {};
    bool unrated = false;
    /// The charges are those of charges_by_totals(). An earlier order gets it when that changes no charge.
    bool by_totals = false;
    bool at_counter = false;    ///< from level 13 on
    bool took_no_stock = false; ///< all its copies had to wait

    // From level 12 on.
    /// It has never been complete, or only by a mistake that was undone. Its money is a prepayment.
    bool prepays = false;
    bool may_prepay = false;               ///< it was placed so, and has not lost a copy that had really come
    std::optional<Purposes> purposes = {}; ///< with `by_totals`, from the first change of its money on
    std::vector<StaffStep> steps = {};     ///< that are not undone
    std::int64_t corrections = 0;          ///< its entries customer.changed

    // From level 13 on.
    BoxedText clerk = {}; ///< see CounterFacts for these three
    std::optional<std::int64_t> tendered = {}, change = {};
    /// The refunds for returned copies that were left for later, and are not paid yet. Laid out like
    /// `charges`; empty: none. They count only as far as the shop has more money than it charges.
    std::vector<std::int64_t> owed = {};
    /// The part of `owed` whose money has gone, if the shop has a debt with another cause. This part does not
    /// count until a payment brings its money again.
    std::vector<std::int64_t> unfunded = {};
    std::optional<base::WallTime> withdrawal_settled_at = {};
    std::vector<std::string> tax_classes =
        {}; ///< of each line, if the staff has corrected any; empty: its book's

    // From level 14 on.
    /// The gift cards sold with the order, and the payments for them. Both stay outside the order's account.
    Boxed<std::vector<CardMovement>> gift_cards = {};
    Boxed<std::vector<Payment>> gift_card_payments = {};
    Boxed<Discount> discount = {}; ///< see OrderTerms for these four
    BoxedText code = {};
    bool exempt = false;
    std::uint32_t due_days = 0;

    static constexpr auto fields() {
        using O = OrderView;
        constexpr record::Rules optional{.optional = true}, hidden{.optional = true, .hidden = true};
        return list(
            field("order", &O::number, {.min = 1, .max = order_number_max}), field("key", &O::key),
            field("at", &O::at), field("lines", &O::lines, lines_rules),
            field("total", &O::total, {.min = 0}),
            field("status", &O::status, {.level_of = record::level_in<order_status::words>}),
            field("payment", &O::payment,
                  {.optional = true, .level_of = record::level_in<payment_status::words>}),
            field("payment_method", &O::method,
                  {.optional = true, .level_of = record::level_in<payment_method::words>}),
            field("delivery", &O::delivery, optional), field("shipping", &O::shipping, optional),
            field("tax", &O::tax, optional), field("pay_by", &O::pay_by, optional),
            field("payment_id", &O::payment_id, optional),
            field("refunded", &O::refunded, {.min = 0, .optional = true}),
            field("refunds", &O::refunds, {.max = Refund::count_max, .optional = true}),
            field("tracking", &O::tracking, optional), field("dispute", &O::dispute, optional),
            field("version", &O::version, hidden), field("customer_id", &O::customer, hidden),
            field("currency", &O::currency, optional_since(10)),
            field("balance", &O::balance, optional_since(10)),
            field("invoices", &O::invoices, optional_since(10)), field("test", &O::test, optional_since(10)),
            field("lapsed", &O::lapsed, hidden_since(10)), field("charges", &O::charges, hidden_since(10)),
            field("payments", &O::payments, optional_since(10)),
            field("disputes", &O::disputes, optional_since(10)),
            field("unexplained", &O::unexplained, optional_since(10)),
            field("country", &O::country, optional_since(10)),
            field("ready_at", &O::ready_at, optional_since(10)),
            field("withdrawn_at", &O::withdrawn_at, optional_since(10)),
            field("returns_since_withdrawal", &O::returns_since_withdrawal, hidden_since(10)),
            field("settings", &O::settings, PlacedUnder::rules),
            field("by_totals", &O::by_totals, hidden_since(11)),
            field("unsent", &O::unsent, hidden_since(11)),
            field("adjustments", &O::adjustments, optional_since(11)),
            field("tax_area", &O::tax_area, optional_since(11)),
            field("added_tax", &O::added_tax, optional_since(11)),
            field("unrated", &O::unrated, hidden_since(11)),
            field("pay_seconds", &O::pay_seconds, hidden_since(11)),
            field("took_no_stock", &O::took_no_stock, hidden_since(11)),
            field("purposes", &O::purposes, hidden_since(12)),
            field("prepays", &O::prepays, hidden_since(12)),
            field("may_prepay", &O::may_prepay, hidden_since(12)),
            field("steps", &O::steps, hidden_since(12)),
            field("corrections", &O::corrections, hidden_since(12)),
            field("at_counter", &O::at_counter, optional_since(13)),
            field("clerk", &O::clerk, {.since = 13, .optional = true, .free_text = true}),
            field("tendered", &O::tendered, optional_since(13)),
            field("change", &O::change, optional_since(13)), field("owed", &O::owed, hidden_since(13)),
            field("withdrawal_settled_at", &O::withdrawal_settled_at, optional_since(13)),
            field("tax_classes", &O::tax_classes, hidden_since(13)),
            field("unfunded", &O::unfunded, hidden_since(13)),
            field("gift_cards", &O::gift_cards, optional_since(14)),
            field("gift_card_payments", &O::gift_card_payments, optional_since(14)),
            field("discount", &O::discount, optional_since(14)), field("code", &O::code, optional_since(14)),
            field("exempt", &O::exempt, optional_since(14)),
            field("due_days", &O::due_days, optional_since(14)));
    }
    bool operator==(const OrderView&) const = default;
    record::Problem problem() const;

    bool is_open() const { return status == order_status::open; }
    bool is_unpaid() const { return payment == payment_status::unpaid; }
    bool is_cancelled() const { return status == order_status::cancelled; }
    bool is_checkout() const { return !method.empty(); }
    bool has_account() const { return !charges.empty(); }
    bool waits() const { return std::ranges::any_of(lines, &OrderLine::waiting); }
    /// The day before which an open order must not leave the shop, or an empty text.
    std::string embargo() const;
    /// Whether its time to pay has not begun, because it waits for books or for the end of an embargo.
    bool is_early() const { return waits() || !embargo().empty(); }
    bool is_test() const { return test.value_or(false); }
    /// The customer has withdrawn, and the staff has not settled that.
    bool is_withdrawn() const { return withdrawn_at && !withdrawal_settled_at; }
    std::span<const Invoice> issued() const {
        return invoices ? std::span(*invoices) : std::span<const Invoice>();
    }
    /// The region of tax, such as "US-MA", or else `country`.
    std::optional<std::string> tax_place() const {
        return tax_area.empty() ? country : tax_area.substr(0, tax_area.find(' '));
    }
    /// The last one that is no credit note, or null.
    const Invoice* invoice() const;

    /// The index of `line`, or without one, of the first line of `item`. The number of lines if there is
    /// none.
    std::size_t index_of(ItemId item, std::int64_t line = 0) const;
    /// The index of the next line with the same item, or the number of lines.
    std::size_t next_of_item(std::size_t index) const;
    /// The `line` by which records name this one: see line_rules.
    std::int64_t line_at(std::size_t index) const;
    /// `wanted` with the item of each line, and with line_at(). Nothing if the order lacks one of them.
    std::optional<std::vector<ReturnedLine>> lines_for(const std::vector<ReturnedLine>& wanted) const;

    std::int64_t kept_surplus() const;            ///< the sum of Adjustment::surplus
    std::int64_t received() const;                ///< the sum of the payments, less kept_surplus()
    std::int64_t charged_back() const;            ///< the sum of the lost disputes
    std::int64_t held_for(CardNumber card) const; ///< the gift card's payments, less its refunds
    /// The money that the shop has received and still has.
    std::int64_t refundable() const { return received() - refunded.value_or(0) - charged_back(); }

    /// Gives an order without an account the bytes that it had below level 10.
    void strip_derived();
    /// Removes `tendered` and `change` if the staff has taken back the cash that they belong to.
    void drop_outdated_change();
    /// Sets `balance`, `invoices` and `test` of a checkout.
    void derive();

    /// A plain purchase, or any order before its entry order.placed.
    static OrderView of(const Order& order);
};

namespace stray_status {
inline constexpr std::array words{Word("unmatched", 8), Word("refunded", 8), Word("settled", 8)};
inline constexpr std::string_view unmatched = word(words, "unmatched"); ///< waits for the staff
inline constexpr std::string_view refunded = word(words, "refunded");
inline constexpr std::string_view settled = word(words, "settled"); ///< the staff has dealt with it
} // namespace stray_status

/// Money that became no order: it came too late, with another amount, or for a checkout that a restore lost.
struct StrayPayment {
    EntryNumber id{}; ///< of its first entry
    base::WallTime at{};
    std::string payment_id;
    std::int64_t amount = 0;
    std::string currency;
    std::string status;    ///< a stray_status
    std::string reason;    ///< late, other_amount, unknown_checkout or refund_failed
    EntryNumber refund{};  ///< the entry that decided its last refund
    EntryNumber entry{};   ///< its last one
    std::int64_t gone = 0; ///< refunded at Stripe without an entry's decision, or charged back
    bool test = false;     ///< paid in Stripe's test mode

    static constexpr auto fields() {
        using P = StrayPayment;
        constexpr record::Rules hidden{.optional = true, .hidden = true};
        return list(field("id", &P::id, {.min = 1}), field("at", &P::at), field("payment_id", &P::payment_id),
                    field("amount", &P::amount, {.min = 0}), field("currency", &P::currency),
                    field("status", &P::status, {.level_of = record::level_in<stray_status::words>}),
                    field("reason", &P::reason), field("refund", &P::refund, hidden),
                    field("entry", &P::entry, hidden), field("gone", &P::gone, optional_since(10)),
                    field("test", &P::test, optional_since(14)));
    }
    bool operator==(const StrayPayment&) const = default;
};

} // namespace bookstore::shop
