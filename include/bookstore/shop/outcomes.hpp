#pragma once

/// \file
/// The answers to the commands of commands.hpp. Alternatives of the variants are only ever appended.

#include <algorithm>
#include <utility>
#include <variant>

#include <bookstore/shop/journal.hpp>
#include <bookstore/shop/questions.hpp>

namespace bookstore::shop {

/// The API's problem document for an outcome that changed nothing: see http::problem().
struct Refusal {
    int status = 0;
    std::string_view type;
    std::string detail;
};

struct Done {
    static constexpr auto fields() { return list(); }
    bool operator==(const Done&) const = default;
};
/// An unknown command, or one that its proposer should have refused. Nothing changed.
struct InvalidCommand {
    static constexpr auto fields() { return list(); }
    bool operator==(const InvalidCommand&) const = default;
};
/// The key belongs to another purchase or change.
struct KeyReused {
    static constexpr auto fields() { return list(); }
    bool operator==(const KeyReused&) const = default;
    Refusal refusal() const {
        return {422, "key-reused", "This Idempotency-Key was used for another request. Use a new key."};
    }
};

/// All lines were taken. Repetitions with the same key return the same outcome, until the order is recorded.
struct Sold {
    OrderNumber number{}; ///< of the order that this becomes
    std::vector<SoldLine> lines;
    std::int64_t total = 0;
    base::WallTime at{};
    EntryNumber entry{};             ///< 0: there is no journal yet, so the caller records the order
    Boxed<OrderView> completed = {}; ///< of SellAtCounter, whose answer then needs no order server
    static constexpr auto fields() {
        return list(&Sold::number, field(&Sold::lines, lines_rules), &Sold::total, &Sold::at,
                    field(&Sold::entry, {.since = 6}), field(&Sold::completed, {.since = 13}));
    }

    bool operator==(const Sold&) const = default;
};
/// The key was used for a sale whose order is recorded, or that has the key in its other form. The caller has
/// to compare key, lines and total with the order. For Reserve: the key's reservation has become this order.
struct AlreadySold {
    OrderNumber number{};
    static constexpr auto fields() { return list(&AlreadySold::number); }

    bool operator==(const AlreadySold&) const = default;
};
struct Shortage {
    ItemId item{};
    std::int64_t stock = 0;
    static constexpr auto fields() {
        return list(field("item", &Shortage::item), field("stock", &Shortage::stock));
    }
    auto operator<=>(const Shortage&) const = default;
};
/// Nothing was taken. Lists the items with insufficient stock, in the order of the lines. Repetitions with
/// the same key return the same outcome, even after a delivery.
struct OutOfStock {
    std::vector<Shortage> items;
    static constexpr auto fields() { return list(field("short", &OutOfStock::items, lines_rules)); }

    bool operator==(const OutOfStock&) const = default;
    Refusal refusal() const {
        return {409, "out-of-stock", "Not enough copies in stock; nothing was taken."};
    }
};
/// Names the first such line. Remembered like OutOfStock: otherwise an earlier attempt that arrives late
/// could still sell to a buyer who was told that the item does not exist.
struct UnknownItem {
    ItemId item{};
    static constexpr auto fields() { return list(&UnknownItem::item); }

    bool operator==(const UnknownItem&) const = default;
    Refusal refusal() const {
        return {404, "unknown-item", "There is no item " + std::to_string(number(item)) + "."};
    }
};
/// Nothing was taken: the lines cost another total than SellAtTotal named. Remembered like OutOfStock,
/// because the price may change back before a late attempt arrives.
struct TotalChanged {
    std::vector<SoldLine> lines;            ///< with the prices at that time
    std::optional<std::int64_t> total = {}; ///< below level 13, only with tax on top or agreed prices
    static constexpr auto fields() {
        return list(field("lines", &TotalChanged::lines, lines_rules),
                    field(&TotalChanged::total, optional_since(11)));
    }

    bool operator==(const TotalChanged&) const = default;
    Refusal refusal() const {
        return {409, "total-changed",
                "The total is " + std::to_string(total.value_or(total_of(lines))) +
                    ", not the expected one; nothing was bought. To buy at this total, use a new "
                    "Idempotency-Key."};
    }
};
/// The book after the change, without its description.
struct Updated {
    Book book;
    std::uint64_t description_hash = 0; ///< see StoredBook
    static constexpr auto fields() {
        return list(&Updated::book, field(&Updated::description_hash, {.since = 7}));
    }

    bool operator==(const Updated&) const = default;
};
/// Nothing changed: the stock would become negative, or an amount too large.
struct UpdateRefused {
    Book book;
    static constexpr auto fields() { return list(&UpdateRefused::book); }

    bool operator==(const UpdateRefused&) const = default;
    Refusal refusal() const {
        return {409, "update-refused",
                "The stock, " + std::to_string(book.stock) + ", would fall below zero or grow beyond " +
                    std::to_string(amount_max) +
                    "; nothing was changed. A stock change with take_from_orders (--take-from-orders) takes "
                    "missing copies from open orders."};
    }
};
/// The id of a new book is in use.
struct IdTaken {
    static constexpr auto fields() { return list(); }
    bool operator==(const IdTaken&) const = default;
    Refusal refusal() const {
        return {409, "id-taken", "There is a book with this id already. Without an id it gets the next one."};
    }
};
/// The first catalogue is not loaded completely, or a recovered group waits for the order group.
struct NotReady {
    static constexpr auto fields() { return list(); }
    bool operator==(const NotReady&) const = default;
    Refusal refusal() const { return {503, "", "The shop is not open yet."}; }
};
/// The memory for remembered outcomes or for waiting entries is full, so the request was not decided.
struct MemoryFull {
    static constexpr auto fields() { return list(); }
    bool operator==(const MemoryFull&) const = default;
    Refusal refusal() const {
        return {503, "",
                "Too many changes with an Idempotency-Key are remembered, or too many wait for the order "
                "servers; nothing was changed. Send it later."};
    }
};
/// The book's change number is not an expected one. Nothing changed; the key can be used again.
struct ConditionFailed {
    std::uint64_t change_number = 0; ///< the book's current one
    static constexpr auto fields() { return list(&ConditionFailed::change_number); }

    bool operator==(const ConditionFailed&) const = default;
    Refusal refusal() const {
        return {412, "version-mismatch",
                "The book is at version " + std::to_string(change_number) +
                    ", which If-Match or If-None-Match rules out; nothing was changed. Read the book again."};
    }
};
/// Another book has this ISBN and variant, or the ISBN has variants_max books.
struct IsbnTaken {
    ItemId item{};
    bool full = false;
    bool sku = false; ///< instead, it has this SKU
    static constexpr auto fields() {
        return list(field("item", &IsbnTaken::item), &IsbnTaken::full,
                    field(&IsbnTaken::sku, optional_since(11)));
    }
    bool operator==(const IsbnTaken&) const = default;
    Refusal refusal() const {
        if (sku) return {409, "sku-taken", "Item " + std::to_string(number(item)) + " has this SKU already."};
        if (full)
            return {409, "isbn-taken",
                    std::to_string(variants_max) + " listed books, or " + std::to_string(isbn_books_max) +
                        " in all, have this ISBN already, which is the limit."};
        return {409, "isbn-taken",
                "Item " + std::to_string(number(item)) +
                    " has this ISBN and variant already. Change that book, or give this one another variant, "
                    "or a condition and a SKU."};
    }
};
/// A stock change names an ISBN that no book has, or that several have.
struct UnknownIsbn {
    std::string isbn;
    bool ambiguous = false;
    std::string sku = {}; ///< instead, it names this SKU
    static constexpr auto fields() {
        return list(field("isbn", &UnknownIsbn::isbn), &UnknownIsbn::ambiguous,
                    field("sku", &UnknownIsbn::sku, optional_since(11)));
    }
    bool operator==(const UnknownIsbn&) const = default;
    Refusal refusal() const {
        if (!sku.empty()) return {404, "unknown-item", "There is no book with the SKU " + sku + "."};
        if (ambiguous)
            return {409, "ambiguous-isbn",
                    "Several books, or a used or signed copy, have the ISBN " + isbn +
                        "; nothing was changed. Name the variant, the SKU or the item."};
        return {404, "unknown-item", "There is no book with the ISBN " + isbn + " and this variant."};
    }
};
/// Copies that an open order gets or loses.
struct PutAside {
    static constexpr std::size_t count_max = 1'000; ///< in one answer; the journal has all

    OrderNumber order{};
    ItemId item{};
    std::int64_t quantity = 0;
    static constexpr auto fields() {
        return list(field("order", &PutAside::order), field("item", &PutAside::item),
                    field("quantity", &PutAside::quantity));
    }
    bool operator==(const PutAside&) const = default;
};
/// The books after ChangeStock, each once.
struct StockChanged {
    std::vector<Book> books;
    std::vector<PutAside> put_aside = {}, taken = {};
    static constexpr auto fields() {
        return list(field("books", &StockChanged::books),
                    field("put_aside", &StockChanged::put_aside, optional_since(11)),
                    field("taken_from_orders", &StockChanged::taken, optional_since(12)));
    }
    bool operator==(const StockChanged&) const = default;
};
/// Nothing changed: the stock of these books would fall below zero.
struct StockShort {
    std::vector<Shortage> items;
    bool of_return = false; ///< the refused command is a return to a supplier
    static constexpr auto fields() {
        return list(field("short", &StockShort::items), field(&StockShort::of_return, hidden_since(14)));
    }
    bool operator==(const StockShort&) const = default;
    Refusal refusal() const {
        if (of_return)
            return {
                409, "out-of-stock",
                "Only copies that are neither reserved nor in open orders can go back; nothing was changed."};
        return {
            409, "out-of-stock",
            "A stock would fall below zero; nothing was changed. With take_from_orders (--take-from-orders), "
            "open orders give up their copies and wait again. Reservations keep theirs."};
    }
};

namespace import_result {
inline constexpr std::string_view added = "added";
inline constexpr std::string_view same = "same";
inline constexpr std::string_view differs = "differs"; ///< the shop keeps its own values
inline constexpr std::string_view updated = "updated";
inline constexpr std::string_view refused = "refused";
} // namespace import_result

/// The warnings that a preview shows before a row is imported.
namespace surprise {
inline constexpr std::string_view other_title = "other_title"; ///< under the same id
inline constexpr std::string_view price_zero = "price_zero";
inline constexpr std::string_view price_jump = "price_jump";       ///< it halves or doubles
inline constexpr std::string_view other_variant = "other_variant"; ///< a new book has a known ISBN
inline constexpr std::string_view held_copies = "held_copies";     ///< the stock may disregard open orders
inline constexpr std::string_view outdated = "outdated";           ///< the book has changed since its export
inline constexpr std::string_view capitals = "capitals";           ///< a text in capitals was not taken
inline constexpr std::string_view awaited = "awaited";             ///< orders wait, so "never" was not taken
inline constexpr std::string_view sold_copies = "sold_copies";     ///< a count may be older than a sale
inline constexpr std::string_view unlisted = "unlisted";           ///< the book stays off sale
inline constexpr std::string_view counted = "counted"; ///< a later count stands against a correction
inline constexpr std::string_view gone = "gone";       ///< a correction cannot take copies that have left
/// The purchase price is above the selling price, so the staff must confirm Question::purchase_price for the
/// batch.
inline constexpr std::string_view purchase_price = "purchase_price";
} // namespace surprise

struct ImportResult {
    std::string result;                    ///< an import_result
    ItemId item{};                         ///< 0 in a preview of a new book, and in most refusals
    std::vector<std::string> changed = {}; ///< differs, updated: the members
    std::string problem = {};              ///< refused: the reason
    std::string reason = {};               ///< refused: the same as a word for programs
    std::vector<ItemId> candidates = {};   ///< of the reason "ambiguous"
    std::vector<std::string> surprises = {};
    record::Patch<Book> former = {};        ///< updated with surprises or a purpose: title, cost and stock
    std::optional<std::int64_t> stock = {}; ///< updated: the new stock, if that is not the row's
    static constexpr auto fields() {
        using R = ImportResult;
        constexpr record::Rules optional{.optional = true}, added{.since = 10, .optional = true};
        return list(field("result", &R::result), field("item", &R::item, optional),
                    field("changed", &R::changed, optional), field("problem", &R::problem, optional),
                    field("reason", &R::reason, added), field("candidates", &R::candidates, added),
                    field("surprises", &R::surprises, added), field("former", &R::former, added),
                    field("stock", &R::stock, added));
    }
    bool operator==(const ImportResult&) const = default;
};
/// One result for each book of ImportBooks, in their order.
struct Imported {
    std::vector<ImportResult> results;
    bool planned = false; ///< ImportBooks::planned
    EntryNumber import{}; ///< 0: nothing was changed so far
    std::vector<PutAside> put_aside = {};
    std::uint32_t checksum = 0; ///< in the preview of a delivery: this batch's part of ImportRecord::checksum
    std::vector<PutAside> taken = {};
    static constexpr auto fields() {
        constexpr record::Rules added{.since = 10, .optional = true};
        return list(field("results", &Imported::results), field("planned", &Imported::planned, added),
                    field("import", &Imported::import, added),
                    field("put_aside", &Imported::put_aside, optional_since(11)),
                    field("checksum", &Imported::checksum, optional_since(11)),
                    field("taken_from_orders", &Imported::taken, optional_since(12)));
    }
    bool operator==(const Imported&) const = default;
};
struct UnknownImport {
    static constexpr auto fields() { return list(); }
    bool operator==(const UnknownImport&) const = default;
    Refusal refusal() const {
        return {404, "unknown-import",
                "None of the last " + std::to_string(ImportRecord::count_max) + " imports has this id."};
    }
};

struct Quoted {
    Quote quote;
    std::vector<Payment> payments = {}; ///< all payments of the sale, if one is by gift card
    static constexpr auto fields() { return list(&Quoted::quote, field(&Quoted::payments, {.since = 14})); }
    bool operator==(const Quoted&) const = default;
};
struct Reserved {
    Reservation reservation;
    static constexpr auto fields() { return list(&Reserved::reservation); }
    bool operator==(const Reserved&) const = default;
};
struct PaymentNoted {
    StrayPayment payment;
    static constexpr auto fields() { return list(&PaymentNoted::payment); }
    bool operator==(const PaymentNoted&) const = default;
};
struct OrderChanged {
    EntryNumber entry{};                              ///< 0: the order was in that state already
    std::vector<PutAside> put_aside = {}, taken = {}; ///< only by an undoing
    static constexpr auto fields() {
        return list(&OrderChanged::entry, field(&OrderChanged::put_aside, optional_since(12)),
                    field(&OrderChanged::taken, optional_since(12)));
    }
    bool operator==(const OrderChanged&) const = default;
};
/// Nothing changed: the command rests on an old read. The proposer reads and proposes again.
struct Outdated {
    static constexpr auto fields() { return list(); }
    bool operator==(const Outdated&) const = default;
};
/// Nothing changed, but the checkout can be made once its customer is stored. It is sent as Outdated, which
/// release 0.1.0 expects and no Reserve gets otherwise.
struct CustomerNeeded {
    static constexpr auto fields() { return list(); }
    bool operator==(const CustomerNeeded&) const = default;
    bool decodable() const { return false; }
};
/// A refusal that concerns a reservation, a payment or an order. Nothing changed.
struct Refused {
    /// Stored with remembered outcomes, so values are only appended. src/shop/refusals.cpp has their texts.
    enum class Reason : std::uint8_t {
        unknown,
        not_open,
        not_completed,
        not_unpaid,
        not_in_order,
        too_many_copies,
        too_much_money,
        too_many_refunds,
        other_version,
        client_limit,
        shop_limit,
        address_limit,
        no_checkout,
        cancelled,
        no_payment,
        payment_refunded,
        not_shipped,
        no_collection,
        ready_already,
        last_copies,
        too_many_records,
        above_price,
        nothing_owed,
        no_refund,
        refund_at_stripe,
        method_off,
        cost_above_price,
        waiting,
        waiting_limit,
        no_step,
        step_superseded,
        step_at_stripe,
        copies_gone,
        customer_erased,
        count_first,
        discount_above_price,
        too_many_lines,
        payments_differ,
        too_little_cash,
        untracked,
        has_stock,
        counted_since,
        old_account,
        surplus_kept,
        not_withdrawn,
        unclear_payment,
        on_order_changed,
        test_order,
        charge_gone,
        not_settled,
        unknown_card,
        card_exists,
        card_for_card,
        too_many_cards,
        card_full,
        unclear_line,
        paid_for_cards,
        card_code,
        card_held,
        refused_before,
    };
    friend constexpr auto levels_of(Reason) {
        constexpr std::pair<Reason, unsigned> first_of_level[] = {
            {Reason::unknown, 8},        {Reason::no_checkout, 10},          {Reason::above_price, 11},
            {Reason::waiting_limit, 12}, {Reason::discount_above_price, 13}, {Reason::on_order_changed, 14},
            {Reason::card_code, 15}};
        std::array<unsigned, std::to_underlying(Reason::refused_before) + 1> levels{};
        for (const auto& [first, level] : first_of_level)
            std::fill(levels.begin() + std::to_underlying(first), levels.end(), level);
        return levels;
    }
    Reason reason = Reason::unknown;
    static constexpr auto fields() { return list(&Refused::reason); }
    bool operator==(const Refused&) const = default;
    Refusal refusal() const;
};
struct CustomerStored {
    std::uint64_t id = 0;
    static constexpr auto fields() { return list(&CustomerStored::id); }
    bool operator==(const CustomerStored&) const = default;
};

struct SettingsSaved {
    Settings settings;
    static constexpr auto fields() { return list(&SettingsSaved::settings); }
    bool operator==(const SettingsSaved&) const = default;
};
struct StaffChanged {
    std::string name, role;
    static constexpr auto fields() {
        return list(field("name", &StaffChanged::name), field("role", &StaffChanged::role));
    }
    bool operator==(const StaffChanged&) const = default;
};
/// A refusal that follows from the settings or the staff. Nothing changed. A checkout's idempotency key
/// remembers the refusal; the key of any other request can be used again.
struct Denied {
    enum class Reason : std::uint8_t {
        paused,
        unknown_employee,
        wrong_code,
        too_many_employees,
        email_in_use
    };
    friend constexpr auto levels_of(Reason) { return std::array{10u, 10u, 10u, 10u, 11u}; }
    Reason reason = Reason::paused;
    static constexpr auto fields() { return list(&Denied::reason); }
    bool operator==(const Denied&) const = default;
    Refusal refusal() const;
};

struct PageChanged {
    EntryNumber version{};
    static constexpr auto fields() { return list(&PageChanged::version); }
    bool operator==(const PageChanged&) const = default;
};
/// The page does not exist, or there is no room for another. Remembered, so that a late attempt changes
/// nothing.
struct PageRefused {
    bool full = false;
    static constexpr auto fields() { return list(&PageRefused::full); }
    bool operator==(const PageRefused&) const = default;
    Refusal refusal() const;
};

/// Nothing changed: these books have another version than StockChange::version.
struct CountOutdated {
    std::vector<ItemId> items;

    static constexpr auto fields() { return list(field("items", &CountOutdated::items)); }
    bool operator==(const CountOutdated&) const = default;
    Refusal refusal() const {
        return {409, "count-outdated",
                "Some books have changed since they were counted; nothing was changed. Count those again."};
    }
};

/// Nothing changed: the request has not confirmed these questions.
struct NeedsConfirmation {
    std::vector<std::string> questions = {}; ///< such as "embargo"
    std::string embargo = {};                ///< the day on which the embargo ends

    static constexpr auto fields() {
        return list(field("questions", &NeedsConfirmation::questions),
                    field("embargo", &NeedsConfirmation::embargo, {.optional = true}));
    }
    bool operator==(const NeedsConfirmation&) const = default;

    /// Adds `question` unless it is confirmed.
    void ask(Question question, Questions confirmed);
    Refusal refusal() const;
};

struct ReturnedToSupplier {
    static constexpr std::uint64_t feature_level = 14;

    EntryNumber number{}; ///< the number of the return's journal entry
    static constexpr auto fields() { return list(field("number", &ReturnedToSupplier::number)); }
    bool operator==(const ReturnedToSupplier&) const = default;
};

/// The outcome of an entry whose subject is Subject::money.
struct MoneyBooked {
    static constexpr std::uint64_t feature_level = 14;

    EntryNumber entry{};
    std::vector<CardMovement> gift_cards = {};
    std::vector<Payment> payments = {};
    static constexpr auto fields() {
        return list(&MoneyBooked::entry, &MoneyBooked::gift_cards, &MoneyBooked::payments);
    }
    bool operator==(const MoneyBooked&) const = default;
};

/// The results of importing a card, besides import_result::added, same, differs and updated.
namespace card_result {
/// Not updated: the balance differs, but the card was used, held or sold here.
inline constexpr std::string_view used = "used";
/// Not added: the card is unknown and has no balance.
inline constexpr std::string_view empty = "empty";
/// Not added: the card's code is also that of a book or goods.
inline constexpr std::string_view unfit = "unfit";
} // namespace card_result

struct CardResult {
    std::string result;       ///< an import_result or a card_result
    CardNumber card{};        ///< 0 if the card is left out, or if a preview would add it
    std::int64_t balance = 0; ///< before the import
    static constexpr auto fields() {
        return list(field("result", &CardResult::result),
                    field("card", &CardResult::card, {.optional = true}),
                    field("former_balance", &CardResult::balance));
    }
    bool operator==(const CardResult&) const = default;
};
/// One result for each card of ImportGiftCards, in their order.
struct CardsImported {
    static constexpr std::uint64_t feature_level = 15;

    std::vector<CardResult> results;
    static constexpr auto fields() { return list(field("results", &CardsImported::results)); }
    bool operator==(const CardsImported&) const = default;
};

/// Nothing changed: the gift card's balance is too low, or the card would pay an amount other than
/// OfferedCard::expected.
struct CardBalance : GiftCard {
    static constexpr std::uint64_t feature_level = 14;

    static constexpr auto fields() { return GiftCard::fields(); }
    bool operator==(const CardBalance&) const = default;
    Refusal refusal() const {
        return {409, "card-balance",
                "The gift card that ends in " + last4 +
                    " does not have the balance that the request expects; nothing was changed."};
    }
};

/// Nothing changed. Below level 15, the key can be used again.
struct CodeRefused {
    static constexpr std::uint64_t feature_level = 14;
    static constexpr std::string_view unknown = "unknown", expired = "expired", below_minimum = "minimum",
                                      not_applicable = "not-applicable";

    std::string reason;
    std::int64_t minimum = 0; ///< DiscountCode::minimum, if the books cost less than that

    static CodeRefused as(std::string_view why, std::int64_t least = 0) { return {std::string(why), least}; }
    static constexpr auto fields() {
        return list(field("reason", &CodeRefused::reason),
                    field("minimum", &CodeRefused::minimum, {.optional = true}));
    }
    bool operator==(const CodeRefused&) const = default;
    Refusal refusal() const;
};

using CatalogOutcome =
    std::variant<Done, Sold, AlreadySold, OutOfStock, UnknownItem, KeyReused, Updated, UpdateRefused, IdTaken,
                 InvalidCommand, NotReady, MemoryFull, ConditionFailed, TotalChanged, IsbnTaken, UnknownIsbn,
                 StockChanged, StockShort, Imported, Quoted, Reserved, PaymentNoted, OrderChanged, Outdated,
                 Refused, CustomerNeeded, SettingsSaved, StaffChanged, Denied, ImportRecord, UnknownImport,
                 PageChanged, PageRefused, CountOutdated, NeedsConfirmation, ReturnedToSupplier, MoneyBooked,
                 CardBalance, CodeRefused, CardsImported>;
using OrderOutcome =
    std::variant<Done, InvalidCommand, CustomerStored, KeyReused, Refused, MemoryFull, Outdated>;

} // namespace bookstore::shop
