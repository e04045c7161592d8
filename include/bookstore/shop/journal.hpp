#pragma once

/// \file
/// The journal: one numbered entry for each decision of the catalog (docs/design/purchase.md).

#include <bookstore/platform/base/error.hpp>
#include <bookstore/shop/checkout.hpp>
#include <bookstore/shop/imports.hpp>
#include <bookstore/shop/settings.hpp>

namespace bookstore::shop {

/// JSON numbers are exact up to here.
inline constexpr std::uint64_t entry_number_max = (std::uint64_t{1} << 53) - 1;

/// The thing that an entry changes, besides stocks. A sale is a plain purchase; an order is one that exists
/// already. The settings include the staff and the owner's pages. Money is that of a till or a gift card,
/// without an order.
enum class Subject { stock, book, sale, reservation, order, payment, settings, money };

struct EntryType : Word {
    Subject subject;
};

namespace entry_type {
inline constexpr auto words = std::to_array<EntryType>({
    {{"order.placed", 6}, Subject::sale},
    {{"book.added", 6}, Subject::book},
    {{"book.changed", 6}, Subject::book},
    {{"stock.changed", 6}, Subject::stock},
    {{"stock.opened", 6}, Subject::book},
    {{"shop.restored", 6}, Subject::stock},
    {{"reservation.created", 8}, Subject::reservation},
    {{"reservation.released", 8}, Subject::reservation},
    {{"checkout.opened", 8}, Subject::reservation},
    {{"order.paid", 8}, Subject::order},
    {{"order.shipped", 8}, Subject::order},
    {{"order.cancelled", 8}, Subject::order},
    {{"order.returned", 8}, Subject::order},
    {{"order.refunded", 8}, Subject::order},
    {{"order.disputed", 8}, Subject::order},
    {{"refund.failed", 8}, Subject::order},
    {{"payment.unmatched", 8}, Subject::payment},
    {{"payment.refunded", 8}, Subject::payment},
    {{"payment.settled", 8}, Subject::payment},
    {{"order.unpaid", 10}, Subject::order},
    {{"order.reopened", 10}, Subject::order},
    {{"order.ready", 10}, Subject::order},
    {{"order.withdrawn", 10}, Subject::order},
    {{"tracking.changed", 10}, Subject::order},
    {{"tax.changed", 10}, Subject::order},
    {{"invoice.issued", 10}, Subject::order},
    {{"refund.pending", 10}, Subject::order},
    {{"refund.succeeded", 10}, Subject::order},
    {{"refund.covered", 10}, Subject::order},
    {{"payment.adjusted", 10}, Subject::payment},
    {{"settings.changed", 10}, Subject::settings},
    {{"staff.invited", 10}, Subject::settings},
    {{"staff.signed_in", 10}, Subject::settings},
    {{"staff.signed_out", 10}, Subject::settings},
    {{"staff.removed", 10}, Subject::settings},
    {{"page.changed", 10}, Subject::settings},
    {{"page.removed", 10}, Subject::settings},
    {{"order.adjusted", 11}, Subject::order},
    {{"refund.undone", 11}, Subject::order},
    {{"order.allocated", 11}, Subject::order},
    {{"order.rescheduled", 11}, Subject::order},
    {{"order.deallocated", 12}, Subject::order},
    {{"order.undone", 12}, Subject::order},
    {{"customer.changed", 12}, Subject::order},
    {{"withdrawal.settled", 13}, Subject::order},
    {{"supplier.ordered", 13}, Subject::stock},
    {{"embargo.changed", 14}, Subject::order},
    {{"supplier.returned", 14}, Subject::stock},
    {{"till.moved", 14}, Subject::money},
    {{"till.closed", 14}, Subject::money},
    {{"gift_card.sold", 14}, Subject::money},
    {{"gift_card.issued", 14}, Subject::money},
    {{"gift_card.paid_out", 14}, Subject::money},
    {{"gift_card.corrected", 14}, Subject::money},
    {{"gift_card.replaced", 14}, Subject::money},
    {{"gift_card.opened", 14}, Subject::money},
    {{"gift_cards.held", 15}, Subject::money},
    {{"gift_cards.released", 15}, Subject::money},
});
inline constexpr std::string_view order_placed = word(words, "order.placed");
inline constexpr std::string_view book_added = word(words, "book.added");
inline constexpr std::string_view book_changed = word(words, "book.changed");
inline constexpr std::string_view stock_changed = word(words, "stock.changed");
inline constexpr std::string_view stock_opened = word(words, "stock.opened");
inline constexpr std::string_view shop_restored = word(words, "shop.restored");
inline constexpr std::string_view reservation_created = word(words, "reservation.created");
inline constexpr std::string_view reservation_released = word(words, "reservation.released");
inline constexpr std::string_view checkout_opened = word(words, "checkout.opened");
inline constexpr std::string_view order_paid = word(words, "order.paid");
inline constexpr std::string_view order_shipped = word(words, "order.shipped");
inline constexpr std::string_view order_cancelled = word(words, "order.cancelled");
inline constexpr std::string_view order_returned = word(words, "order.returned");
inline constexpr std::string_view order_refunded = word(words, "order.refunded");
inline constexpr std::string_view order_disputed = word(words, "order.disputed");
inline constexpr std::string_view refund_failed = word(words, "refund.failed");
inline constexpr std::string_view payment_unmatched = word(words, "payment.unmatched");
inline constexpr std::string_view payment_refunded = word(words, "payment.refunded");
inline constexpr std::string_view payment_settled = word(words, "payment.settled");
inline constexpr std::string_view order_unpaid = word(words, "order.unpaid");
inline constexpr std::string_view order_reopened = word(words, "order.reopened");
inline constexpr std::string_view order_ready = word(words, "order.ready");
inline constexpr std::string_view order_withdrawn = word(words, "order.withdrawn");
inline constexpr std::string_view tracking_changed = word(words, "tracking.changed");
inline constexpr std::string_view tax_changed = word(words, "tax.changed");
inline constexpr std::string_view invoice_issued = word(words, "invoice.issued");
inline constexpr std::string_view refund_pending = word(words, "refund.pending");
inline constexpr std::string_view refund_succeeded = word(words, "refund.succeeded");
inline constexpr std::string_view refund_covered = word(words, "refund.covered");
inline constexpr std::string_view payment_adjusted = word(words, "payment.adjusted");
inline constexpr std::string_view settings_changed = word(words, "settings.changed");
inline constexpr std::string_view staff_invited = word(words, "staff.invited");
inline constexpr std::string_view staff_signed_in = word(words, "staff.signed_in");
inline constexpr std::string_view staff_signed_out = word(words, "staff.signed_out");
inline constexpr std::string_view staff_removed = word(words, "staff.removed");
inline constexpr std::string_view page_changed = word(words, "page.changed");
inline constexpr std::string_view page_removed = word(words, "page.removed");
inline constexpr std::string_view order_adjusted = word(words, "order.adjusted");
inline constexpr std::string_view refund_undone = word(words, "refund.undone");
inline constexpr std::string_view order_allocated = word(words, "order.allocated");
inline constexpr std::string_view order_rescheduled = word(words, "order.rescheduled");
inline constexpr std::string_view order_deallocated = word(words, "order.deallocated");
inline constexpr std::string_view order_undone = word(words, "order.undone");
inline constexpr std::string_view customer_changed = word(words, "customer.changed");
inline constexpr std::string_view withdrawal_settled = word(words, "withdrawal.settled");
inline constexpr std::string_view supplier_ordered = word(words, "supplier.ordered");
inline constexpr std::string_view embargo_changed = word(words, "embargo.changed");
inline constexpr std::string_view supplier_returned = word(words, "supplier.returned");
inline constexpr std::string_view till_moved = word(words, "till.moved");
inline constexpr std::string_view till_closed = word(words, "till.closed");
inline constexpr std::string_view gift_card_sold = word(words, "gift_card.sold");
inline constexpr std::string_view gift_card_issued = word(words, "gift_card.issued");
inline constexpr std::string_view gift_card_paid_out = word(words, "gift_card.paid_out");
inline constexpr std::string_view gift_card_corrected = word(words, "gift_card.corrected");
inline constexpr std::string_view gift_card_replaced = word(words, "gift_card.replaced");
inline constexpr std::string_view gift_card_opened = word(words, "gift_card.opened");
inline constexpr std::string_view gift_cards_held = word(words, "gift_cards.held");
inline constexpr std::string_view gift_cards_released = word(words, "gift_cards.released");
} // namespace entry_type

struct StockDelta {
    ItemId item{};
    std::int64_t delta = 0;
    static constexpr auto fields() {
        return list(field("item", &StockDelta::item, item_rules), field("delta", &StockDelta::delta));
    }
    bool operator==(const StockDelta&) const = default;
};

/// The books whose stock an entry has set, and not moved.
struct Count {
    std::vector<ItemId> items;
    static constexpr auto fields() { return list(field("items", &Count::items)); }
    bool operator==(const Count&) const = default;
};

/// The entry that has last set the stock of a book.
struct CountedBook {
    ItemId id{};
    EntryNumber entry{};
    EntryNumber relied_on{}; ///< the last order.undone that has left its copies to a count, which then stays
    EntryNumber restocked{}; ///< the last entry that has added copies without a count; also see note_gone()
    static constexpr auto fields() {
        return list(field("id", &CountedBook::id), field("entry", &CountedBook::entry),
                    field("relied_on", &CountedBook::relied_on, {.since = 12}),
                    field("restocked", &CountedBook::restocked, {.since = 12}));
    }
    bool operator==(const CountedBook&) const = default;
};

/// The rows before a change of stock or an undoing. A recovery that discards the entry puts them back.
struct FormerCounts {
    std::vector<CountedBook> books;
    static constexpr auto fields() { return list(field("books", &FormerCounts::books)); }
    bool operator==(const FormerCounts&) const = default;
};

struct QueueDelta {
    ItemId item{};
    std::int64_t waiting = 0, orderable = 0;  ///< added to the order's line, and to the book
    std::string arrives = {}, former = {};    ///< OrderLine::arrives after and before the change
    std::optional<std::int64_t> awaited = {}; ///< sets OrderLine::awaited
    std::int64_t unclaimed = 0;               ///< lowers it
    std::int64_t line = 0;                    ///< see line_rules
    static constexpr auto fields() {
        using Q = QueueDelta;
        return list(
            field("item", &Q::item, item_rules), field("waiting", &Q::waiting, delta_rules),
            field("orderable", &Q::orderable, delta_rules), field("arrives", &Q::arrives, {.optional = true}),
            field("former", &Q::former, {.optional = true}), field("awaited", &Q::awaited, hidden_since(12)),
            field("unclaimed", &Q::unclaimed, hidden_since(12)),
            field("line", &Q::line, {.min = 1, .max = line_rules.max, .since = 14, .optional = true}));
    }
    bool operator==(const QueueDelta&) const = default;
};

/// The change to copies that have not arrived (docs/design/checkout.md).
struct QueueChange {
    /// The reason of a cancellation or a return for a book that never arrives.
    static constexpr std::string_view unavailable = "unavailable";

    std::vector<QueueDelta> lines;
    bool complete = false;                                    ///< the order has all its copies now
    std::optional<base::WallTime> pay_by = {}, ready_at = {}; ///< that an order loses when it waits again
    static constexpr auto fields() {
        return list(field("lines", &QueueChange::lines, lines_rules),
                    field("complete", &QueueChange::complete, {.optional = true}),
                    field("pay_by", &QueueChange::pay_by, hidden_since(12)),
                    field("ready_at", &QueueChange::ready_at, hidden_since(12)));
    }
    bool operator==(const QueueChange&) const = default;
};

/// The change to the copies that open orders have, but the shelf lacks. They are the part of a stock below 0.
struct Shortfall {
    std::vector<StockDelta> lines; ///< EntryDetails::stock has these books, too
    bool mistaken = false;         ///< the copies were never there for those orders
    static constexpr auto fields() {
        return list(field("lines", &Shortfall::lines),
                    field("mistaken", &Shortfall::mistaken, {.optional = true}));
    }
    bool operator==(const Shortfall&) const = default;
};

/// The step that order.undone takes back.
struct Undone {
    std::string step; ///< a step_kind
    std::string type; ///< of its first entry
    EntryNumber entry{};
    std::vector<StepLine> lines = {};
    std::string tracking = {};                 ///< that the order loses
    std::optional<Adjustment> adjustment = {}; ///< the same
    static constexpr auto fields() {
        using U = Undone;
        constexpr record::Rules optional{.optional = true};
        return list(field("step", &U::step, step_kind::rules), field("type", &U::type),
                    field("entry", &U::entry), field("lines", &U::lines, optional),
                    field("tracking", &U::tracking, optional), field("adjustment", &U::adjustment, optional));
    }
    bool operator==(const Undone&) const = default;
    bool reopens() const { return step == step_kind::shipment || step == step_kind::cancellation; }
};

/// The change to the copies that suppliers have yet to deliver.
struct SupplyChange {
    std::vector<StockDelta>
        lines; ///< above 0: ordered; below 0: delivered. EntryDetails::stock has these books, too.
    std::string supplier = {}; ///< of supplier.ordered
    EntryNumber delivery{};    ///< the import whose copies it books, corrects or takes back

    static constexpr auto fields() {
        return list(field("lines", &SupplyChange::lines),
                    field("supplier", &SupplyChange::supplier, {.optional = true}),
                    field("delivery", &SupplyChange::delivery, {.optional = true}));
    }
    bool operator==(const SupplyChange&) const = default;
};

/// The exact total cost of a number of copies. Free copies have a total of 0.
struct LineTotal {
    std::int64_t copies = 1, total = 0;
    static constexpr auto fields() {
        return list(field("copies", &LineTotal::copies, {.min = 1}),
                    field("total", &LineTotal::total, amount_rules));
    }
    bool operator==(const LineTotal&) const = default;

    /// The price of one copy, rounded. It is 0 only for free copies.
    std::int64_t price() const {
        return std::max<std::int64_t>((2 * total + copies) / (2 * copies), total > 0);
    }
};

/// Copies that were bought at one price. That price becomes Book::purchase_price, unless the copies are free.
struct PurchasedCopies {
    ItemId item{};
    std::int64_t quantity = 0; ///< in the correction of a delivery: the difference
    std::int64_t price = 0;
    std::optional<LineTotal> line = {}; ///< if set, gives the copies' value instead of `price`
    static constexpr auto fields() {
        using P = PurchasedCopies;
        return list(field("item", &P::item, item_rules), field("quantity", &P::quantity),
                    field("price", &P::price, amount_rules), field("line", &P::line, optional_since(15)));
    }
    bool operator==(const PurchasedCopies&) const = default;

    bool is_free() const { return line && line->total == 0; }
};

/// Copies that go back to a supplier.
struct SentBackLine : Line {
    EntryNumber delivery{}; ///< the entry that delivered the copies; 0: the ledger chooses one
    static constexpr auto fields() {
        return Line::fields() +
               list(field("delivery", &SentBackLine::delivery,
                          {.min = 1, .max = entry_number_max, .since = 15, .optional = true}));
    }
    bool operator==(const SentBackLine&) const = default;
};

/// The terms on which copies come from a supplier, or go back. EntryDetails::stock has the copies.
struct Purchasing {
    std::vector<PurchasedCopies> lines = {};
    bool revalues = false;       ///< all copies of the book get its purchase price as their value
    std::string supplier = {};   ///< of supplier.returned
    bool clears_minimum = false; ///< of supplier.returned: sets Book::minimum of its books to 0
    /// The lines of supplier.returned, from level 15 on. A return of an earlier level is credited at the
    /// price of each book's last delivery.
    std::vector<SentBackLine> sent_back = {};
    static constexpr auto fields() {
        using P = Purchasing;
        constexpr record::Rules optional{.optional = true};
        return list(field("lines", &P::lines, optional), field("revalues", &P::revalues, optional),
                    field("supplier", &P::supplier, optional),
                    field("clears_minimum", &P::clears_minimum, optional),
                    field("sent_back", &P::sent_back, optional_since(15)));
    }
    bool operator==(const Purchasing&) const = default;
};

/// The till of an entry's money. An entry without these facts belongs to the till `main`.
struct TillFacts {
    static constexpr std::string_view main = "main";
    static constexpr std::size_t name_bytes_max = 40;

    std::string name = {};
    std::int64_t amount = 0;                             ///< of till.moved: the cash that comes in
    bool bank = false;                                   ///< `amount` is a bank transfer, not an expense
    std::optional<std::int64_t> counted = {}, left = {}; ///< of till.closed
    bool after_gap = false; ///< of shop.restored: the journal may lack cash of any till
    bool level_15 = false;  ///< the ledger applies level 15's rules for till names and closings
    static constexpr auto fields() {
        using T = TillFacts;
        constexpr record::Rules optional{.optional = true},
            cash{.min = 0, .max = amount_max, .optional = true};
        return list(field("name", &T::name, optional), field("amount", &T::amount, delta_rules),
                    field("bank", &T::bank, optional), field("counted", &T::counted, cash),
                    field("left", &T::left, cash), field("after_gap", &T::after_gap, optional),
                    field("level_15", &T::level_15, hidden_since(15)));
    }
    bool operator==(const TillFacts&) const = default;
};

/// Values of EntryDetails::reason that the shop gives from level 13 on.
namespace entry_reason {
inline constexpr std::string_view owed = "owed";   ///< of order.returned: see Return::later
inline constexpr std::string_view voided = "void"; ///< of order.cancelled
// Of order.paid: see ChangeOrder::for_returns.
inline constexpr std::string_view for_returns = "for returns", overpayment = "overpayment";
inline constexpr std::string_view payment_failed = "payment_failed"; ///< of reservation.released
} // namespace entry_reason

/// The change. It is enough for a catalog that lacks the entry to make the same change.
struct EntryDetails {
    static constexpr std::int64_t stock_max = 1'000;

    /// Of the order, the reservation or the payment. For a stray one, the part that is not gone; for
    /// payment.adjusted, the change of that part.
    std::optional<std::int64_t> total;
    std::string by;                ///< the administrator
    std::vector<StockDelta> stock; ///< each item once
    /// After the change; absent when only its stock changed. Has the description only if that is new.
    Boxed<Book> book;
    std::vector<std::string> changed; ///< members of `book` or `settings`
    std::optional<EntryNumber> kept;  ///< of shop.restored: the entry before it
    std::string key;                  ///< idempotency key
    std::uint64_t request = 0;        ///< hash of a change that has a key
    std::vector<SoldLine> lines;      ///< of a new order or reservation
    std::string reason;               ///< of a stock change, a release, a cancellation or a stray payment
    bool of_several = false;          ///< made by ChangeStock, which is answered with a list
    EntryNumber reservation{};        ///< its id
    Boxed<CheckoutTerms> checkout;    ///< of a new order or reservation, and of a release
    std::optional<base::WallTime> expires_at; ///< of a new reservation, or of the time to pay an order
    BoxedText session, payment_url;           ///< of checkout.opened
    std::string payment_id;                   ///< of every entry that moves money at Stripe
    BoxedText currency;                       ///< of a stray payment
    /// The money that goes back; for refund.failed, that did not. With a `payment_id` and without a
    /// `refund_id`, Stripe has to be asked for it.
    std::int64_t refund = 0;
    BoxedText refund_id;                ///< Refund::id, for order.refunded and refund.failed
    std::vector<ReturnedLine> returned; ///< of order.returned
    BoxedText tracking, dispute;
    Boxed<Booking> booking;      ///< of every change to an order with an account
    Boxed<Invoice> invoice;      ///< of invoice.issued
    Boxed<TaxChange> tax_change; ///< of tax.changed
    Boxed<Dispute> disputed;     ///< of order.disputed
    // After the change. A shop.restored that follows a gap in the journal has these, too.
    Boxed<Settings> settings;
    Boxed<StaffEntry> staff;
    Boxed<ImportMark> import;
    Boxed<PageEntry> page;
    Boxed<Adjustment> adjustment; ///< of order.adjusted
    Boxed<Taxation> taxed;        ///< of a plain purchase or reservation in a shop with tax rates
    Boxed<Count> count;           ///< of an entry that sets a stock
    Boxed<QueueChange> queue;
    Boxed<Shortfall> shortfall;
    Boxed<StaffStep> step; ///< that the entry begins or undoes
    Boxed<Undone> undone;
    Boxed<FormerCounts> former_counts;
    Boxed<SupplyChange> supply;
    Boxed<Purchasing> purchase;
    Boxed<TillFacts> till;
    Boxed<CardChange> gift_cards;

    static constexpr auto fields() {
        using E = EntryDetails;
        constexpr record::Rules optional{.optional = true}, hidden{.optional = true, .hidden = true};
        constexpr record::Rules added{.since = 8, .optional = true};
        constexpr record::Rules added_hidden{.since = 8, .optional = true, .hidden = true};
        return list(
            field("total", &E::total, optional), field("by", &E::by, {.optional = true, .free_text = true}),
            field("stock", &E::stock, {.max = stock_max}), field("book", &E::book, optional),
            field("changed", &E::changed, optional), field("kept", &E::kept, optional),
            field("key", &E::key, hidden), field("request", &E::request, hidden),
            field("lines", &E::lines, {.max = lines_rules.max, .optional = true, .hidden = true}),
            field("reason", &E::reason, optional_since(7)),
            field("of_several", &E::of_several, hidden_since(7)),
            field("reservation", &E::reservation, added), field("checkout", &E::checkout, added),
            field("expires_at", &E::expires_at, added), field("session", &E::session, added_hidden),
            field("payment_url", &E::payment_url, added_hidden), field("payment_id", &E::payment_id, added),
            field("currency", &E::currency, added),
            field("refund", &E::refund, {.min = 0, .since = 8, .optional = true}),
            field("refund_id", &E::refund_id, added),
            field("returned", &E::returned, {.max = lines_rules.max, .since = 8, .optional = true}),
            field("tracking", &E::tracking, added), field("dispute", &E::dispute, added),
            field("booking", &E::booking, optional_since(10)),
            field("invoice", &E::invoice, optional_since(10)),
            field("tax_change", &E::tax_change, optional_since(10)),
            field("disputed", &E::disputed, optional_since(10)),
            field("settings", &E::settings, optional_since(10)),
            field("staff", &E::staff, optional_since(10)), field("import", &E::import, optional_since(10)),
            field("page", &E::page, optional_since(10)),
            field("adjustment", &E::adjustment, optional_since(11)),
            field("taxed", &E::taxed, optional_since(11)), field("count", &E::count, hidden_since(11)),
            field("queue", &E::queue, optional_since(11)),
            field("shortfall", &E::shortfall, optional_since(12)), field("step", &E::step, hidden_since(12)),
            field("undone", &E::undone, optional_since(12)),
            field("former_counts", &E::former_counts, hidden_since(12)),
            field("supply", &E::supply, optional_since(13)),
            field("purchase", &E::purchase, optional_since(14)), field("till", &E::till, optional_since(14)),
            field("gift_cards", &E::gift_cards, optional_since(14)));
    }
    bool operator==(const EntryDetails&) const = default;
    std::span<const QueueDelta> queue_deltas() const {
        return queue ? std::span(queue->lines) : std::span<const QueueDelta>();
    }
    std::span<const StockDelta> shortfall_deltas() const {
        return shortfall ? std::span(shortfall->lines) : std::span<const StockDelta>();
    }
    std::span<const PurchasedCopies> purchased() const {
        return purchase ? std::span(purchase->lines) : std::span<const PurchasedCopies>();
    }
    /// `stock`, as if a stock could fall below 0.
    std::vector<StockDelta> net_stock() const;
};

struct Entry : EntryDetails {
    EntryNumber number{};
    base::WallTime at{}; ///< 0: the command had no time, and the order group sets it
    std::string type;
    OrderNumber order{};

    static constexpr auto fields() {
        return list(field("number", &Entry::number, {.min = 1, .max = entry_number_max}),
                    field("at", &Entry::at),
                    field("type", &Entry::type, {.level_of = record::level_in<entry_type::words>}),
                    field("order", &Entry::order, {.min = 1, .max = order_number_max, .optional = true})) +
               EntryDetails::fields();
    }
    bool operator==(const Entry&) const = default;

    Subject subject() const;
    /// Whether a completed or cancelled order is open again.
    bool reopens() const { return type == entry_type::order_reopened || (undone && undone->reopens()); }
    /// Whether the entry makes a checkout or an order, or concerns a stray payment, in Stripe's test mode.
    bool is_test() const {
        return (booking && booking->test) || (checkout && checkout->sale && checkout->sale->test);
    }
    /// The books that it concerns, each once.
    std::vector<ItemId> items() const;
    /// The order that an entry of the type order.placed makes, while it has its key and lines.
    Order placed() const {
        return Order::of(order, key, at, lines, total.value_or(0), checkout ? checkout->shipping : 0);
    }
    /// The time at which it counts in reports and in the ledger.
    base::WallTime booked_at() const {
        return booking && booking->payment && !booking->payment->date.empty() ? booking->payment->at : at;
    }
};

/// Applies an entry of `order`. An order is OrderView::of() its row, advanced by all its entries.
void advance(OrderView& order, const Entry& entry);
/// The open reservation that `made` describes, while that entry has its key and lines.
Reservation reservation_of(const Entry& made);
/// After the entry that orders or releases it.
Reservation closed_by(Reservation reservation, const Entry& entry);

/// A position in a journal. A recovered log may end with entries that were never committed, so two groups can
/// have different entries with one number. The hash covers all entries up to here: equal cursors have equal
/// histories.
struct Cursor {
    EntryNumber number{};
    std::uint64_t hash = 0;
    static constexpr auto fields() { return list(&Cursor::number, field(&Cursor::hash, {.fixed = true})); }
    bool operator==(const Cursor&) const = default;

    /// The position after `entry`, an encoded Entry that follows this position.
    Cursor next(std::string_view entry) const;
};

/// Consecutive entries, as the catalog encoded them.
struct JournalPage {
    /// A page for the order group ends when it has reached one of these. It fits into a command.
    static constexpr std::size_t entries_max = 2'000, bytes_max = 256u << 10;

    Cursor after;
    std::vector<std::string> entries = {};
    static constexpr auto fields() { return list(&JournalPage::after, &JournalPage::entries); }
    bool operator==(const JournalPage&) const = default;

    Cursor end() const;
    /// Removes the entries up to `number`.
    void drop_until(EntryNumber number);
};

/// An entry as the order group has it.
struct StoredEntry {
    Entry entry;
    std::uint64_t hash = 0; ///< of the cursor after it
    static constexpr auto fields() {
        return list(&StoredEntry::entry, field(&StoredEntry::hash, {.fixed = true}));
    }
    bool operator==(const StoredEntry&) const = default;

    Cursor cursor() const { return {entry.number, hash}; }
};

/// The position of the catalog's journal.
struct JournalStatus {
    bool started = false;
    bool opening = false; ///< some books have no stock.opened yet
    Cursor confirmed, head;
    EntryNumber restored{}; ///< the latest shop.restored
    static constexpr auto fields() {
        using S = JournalStatus;
        return list(&S::started, &S::opening, &S::confirmed, &S::head, &S::restored);
    }
};

/// Errc::corrupt unless the catalog encoded `bytes`.
base::result<Entry> decode_entry(std::string_view bytes);

} // namespace bookstore::shop
