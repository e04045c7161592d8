#pragma once

/// \file
/// The contents of a CatalogState, for the rules that change them.

#include <set>

#include <boost/mp11/algorithm.hpp>

#include <bookstore/shop/quoted_key.hpp>

#include "shop/catalog/tables/holdings.hpp"
#include "shop/catalog/tables/inventory.hpp"
#include "shop/catalog/tables/journal.hpp"
#include "shop/catalog/tables/remembered_outcomes.hpp"
#include "shop/catalog/tables/sales.hpp"

namespace bookstore::shop {

/// A book before its title, its topic or anything else but its numbers changed.
struct FormerBook {
    /// With more such changes in the retention time, a repeated change may show a later title.
    static constexpr std::size_t count_max = 10'000;

    std::uint64_t version = 0;
    Book book;
    std::uint64_t description_hash = 0;
    static constexpr auto fields() {
        return list(field("version", &FormerBook::version), field("book", &FormerBook::book),
                    field("description_hash", &FormerBook::description_hash, {.since = 7}));
    }
};

/// A book that is unlisted because its import was undone. A later import treats it as new.
struct WithdrawnBook {
    /// Stands for 0 from level 12 on. The store takes a 0 in an added column for a missing value, so
    /// such a row does not match its digest.
    static constexpr std::int64_t none = -2;

    ItemId id{};
    EntryNumber import{};
    std::int64_t staying = -1; ///< ImportMark::staying; -1: unknown
    std::int64_t staying_copies() const { return staying == none ? 0 : staying; }
    static constexpr auto fields() {
        return list(field("id", &WithdrawnBook::id), field("import", &WithdrawnBook::import),
                    field("staying", &WithdrawnBook::staying, {.min = none, .since = 11}));
    }
};

/// The changes to a book that stayed when their imports were undone. Undoing a later import completes that.
struct KeptChanges {
    static constexpr std::size_t count_max = 10; ///< then the oldest is forgotten

    struct Change {
        EntryNumber entry{}, undone_after{};
        record::Patch<Book> imported, former;    ///< without the description
        std::optional<std::int64_t> copies = {}; ///< the change of the stock, while a later count keeps it
        EntryNumber former_count{};              ///< ImportMark::former_count
        static constexpr auto fields() {
            return list(field("entry", &Change::entry), field("undone_after", &Change::undone_after),
                        field("imported", &Change::imported), field("former", &Change::former),
                        field("copies", &Change::copies, optional_since(11)),
                        field("former_count", &Change::former_count, optional_since(11)));
        }
    };
    ItemId id{};
    std::vector<Change> changes = {}; ///< the newest first
    static constexpr auto fields() {
        return list(field("id", &KeptChanges::id), field("changes", &KeptChanges::changes));
    }
};

/// The last invoice number of a year. Dates have four digits for the year, which limits these rows.
struct InvoiceCount {
    static constexpr std::int64_t test_offset =
        10'000; ///< added to the year for orders of Stripe's test mode

    std::int64_t year = 0, count = 0;
    static constexpr auto fields() {
        return list(field("year", &InvoiceCount::year, {.min = 0, .max = 2 * test_offset - 1}),
                    field("count", &InvoiceCount::count, {.min = 1, .max = change_number_max}));
    }
};

/// The sum of a book's Shortfall, while that is above 0.
struct ShortBook {
    ItemId id{};
    std::int64_t copies = 0;
    bool mistaken = false;
    static constexpr auto fields() {
        return list(field("id", &ShortBook::id), field("copies", &ShortBook::copies, {.min = 1}),
                    field("mistaken", &ShortBook::mistaken));
    }
};

/// The waiting orders that one client has placed on one day, without paying for them at once.
struct WaitingCount {
    static constexpr std::int64_t orders_max = 10;

    std::int64_t id = 0, orders = 0;
    static constexpr auto fields() {
        return list(field("id", &WaitingCount::id), field("orders", &WaitingCount::orders));
    }
    static std::int64_t id_of(base::WallTime at, std::uint32_t client) {
        return static_cast<std::int64_t>(static_cast<std::uint64_t>(at) / 86'400'000 << 32 | client);
    }
};

/// The latest changes to a book's copies on order. Book::on_order follows from replaying them, so a delivery
/// that is undone or corrected counts as if it had been right at once. A book gets its row with its first
/// order.
struct SupplyHistory {
    static constexpr std::size_t changes_max = 10; ///< then the oldest becomes a part of `copies`

    struct Change {
        EntryNumber entry{};     ///< or the id of a delivery note
        std::int64_t copies = 0; ///< as in SupplyChange

        static constexpr auto fields() {
            return list(field("entry", &Change::entry), field("copies", &Change::copies));
        }
    };

    ItemId id{};
    EntryNumber after{}; ///< `copies` were on order after this entry
    std::int64_t copies = 0;
    std::vector<Change> changes = {}; ///< the oldest first

    static constexpr auto fields() {
        using H = SupplyHistory;
        return list(field("id", &H::id), field("after", &H::after), field("copies", &H::copies),
                    field("changes", &H::changes));
    }
};

struct StoredCard : GiftCard {
    static constexpr std::size_t replaced_max = 20; ///< then the oldest is forgotten

    /// The card had this code before any replacement. It stays known, so a repeated import skips it.
    std::string first_hash = {};
    /// The hashes of the codes that the card had between its first and its present one.
    std::vector<std::string> replaced = {};
    /// The card is exempt from the hold while this equals ShopRow::cards_held.
    EntryNumber trusted{};
    std::optional<std::int64_t> imported = {}; ///< the balance that the last import gave the card
    bool used = false;                         ///< the card has had a movement since its import
    static constexpr auto fields() {
        return GiftCard::fields() + list(field("first_hash", &StoredCard::first_hash),
                                         field("replaced", &StoredCard::replaced, {.since = 15}),
                                         field("trusted", &StoredCard::trusted, {.since = 15}),
                                         field("imported", &StoredCard::imported, {.since = 15}),
                                         field("used", &StoredCard::used, {.since = 15}));
    }

    std::vector<std::string> hashes() const {
        std::vector<std::string> all = replaced;
        all.insert(all.end(), {first_hash, hash});
        return all;
    }
};

struct Catalog {
    explicit Catalog(InventoryObserver* observer) : inventory(tables, shop, observer) {}

    bool is_open() const { return shop.open != ShopRow::Open::no; }
    bool is_waiting() const { return shop.open == ShopRow::Open::waiting; }
    bool may_be_outdated() const { return is_waiting() && (shop.journal || shop.orders != OrderNumber{}); }

    /// The feature level whose rules decide the next command: 10 until the first SwitchRules.
    std::uint64_t rules_level() const { return shop.rules_level(); }

    ShortBook shortfall(ItemId item) const {
        const ShortBook* row = shortfalls.find(item);
        return row == nullptr ? ShortBook{item} : *row;
    }

    CountedBook counted(ItemId item) const {
        const CountedBook* row = counted_books.find(item);
        return row == nullptr ? CountedBook{item} : *row;
    }
    void note(ItemId item, EntryNumber CountedBook::* member, EntryNumber entry) {
        CountedBook row = counted(item);
        row.*member = entry;
        counted_books.put(row);
    }

    /// Limits of remembered outcomes: see CatalogState::memory_max().
    std::uint64_t refusals_bytes_max() const { return shop.memory_max() / 16; }
    std::uint64_t changes_bytes_max() const { return shop.memory_max() / 8; }

    /// `sales` has a reservation's key in this form. No key has a blank, so it is not that of a purchase.
    static std::string as_reserved(std::string_view key) { return "reservation " + unquoted_key(key); }
    OrderNumber order_of_reservation(std::string_view key) const {
        return sales.find(as_reserved(key)).value_or(OrderNumber{});
    }
    bool is_key_of_reservation(std::string_view key) const {
        return holdings.reservation(key) != nullptr || order_of_reservation(key) != OrderNumber{};
    }

    const Settings* settings() const {
        return settings_versions.empty() ? nullptr : &settings_versions.back().value;
    }
    EntryNumber settings_version() const {
        return settings() == nullptr ? EntryNumber{} : settings()->version;
    }
    Staff staff() const { return staff_versions.empty() ? Staff() : staff_versions.back().value; }

    record::Tables tables;
    ShopRow shop;
    record::Numbers<ShopRow> shop_rows{tables, {shop_table, "shop"}, shop};
    Inventory inventory;
    Sales sales{tables, shop};
    RememberedOutcomes outcomes{tables, shop};
    Journal journal{tables, shop};
    record::Table<FormerBook> former_books{tables, {former_books_table, "former_books", 6}};
    Holdings holdings{tables, shop};
    record::Table<Versioned<Settings>> settings_versions{tables, {settings_table, "settings", 10}};
    record::Table<Versioned<Staff>> staff_versions{tables, {staff_table, "staff", 10}};
    record::Table<ImportRecord> imports{tables, {imports_table, "imports", 10}};
    record::Table<WithdrawnBook> withdrawn_books{tables, {withdrawn_books_table, "withdrawn_books", 10}};
    record::Table<Versioned<PageEntry>> pages{tables, {pages_table, "pages", 10}};
    record::Table<InvoiceCount> invoice_counts{tables, {invoice_counts_table, "invoice_counts", 11}};
    record::Table<Versioned<Tariff>> file_tariff{tables, {plain_tariff_table, "plain_tariff", 11}};
    record::Table<CountedBook> counted_books{tables, {counted_books_table, "counted_books", 11}};
    record::Table<KeptChanges> kept_changes{tables, {kept_changes_table, "kept_changes", 11}};
    record::Table<ShortBook> shortfalls{tables, {shortfalls_table, "shortfalls", 12}};
    record::Table<WaitingCount> waiting_counts{tables, {waiting_counts_table, "waiting_counts", 12}};
    record::Table<SupplyHistory> supply_histories{tables, {supply_histories_table, "supply_histories", 13}};
    std::set<std::pair<std::string, CardNumber>> cards_by_hash;
    std::int64_t card_balances = 0; ///< the sum of all gift cards' balances
    record::Table<StoredCard> gift_cards{
        tables, {gift_cards_table, "gift_cards", 14}, [this](const StoredCard& card) {
            card_balances += card.balance;
            for (std::string& hash : card.hashes())
                cards_by_hash.emplace(std::move(hash), card.card);
        }};
    std::uint32_t client = 0; ///< Quota::client while a checkout is published; the journal does not get it
    ServeQueues touched;      ///< the books of open orders that the present command has changed
};

CatalogOutcome apply_command(Catalog& catalog, const CatalogCommand& command);

inline Updated updated(const StoredBook& book) {
    return {book.shown(), book.description_hash};
}

/// The hash of what a client asks for. Hashes of Update and AddBook are stored without their kind.
template <typename Command>
std::uint64_t request_hash(const Command& command) {
    base::Row values;
    record::flatten<ChangeTerms>(command, values);
    constexpr bool has_kind = !std::is_same_v<Command, Update> && !std::is_same_v<Command, AddBook>;
    return base::row_hash(has_kind ? boost::mp11::mp_find<CatalogCommand, Command>::value : 0, values);
}

/// The feature level may rise between a request and its repetition.
inline std::uint64_t request_hash(ImportBooks import) {
    import.planned = false;
    import.checksums.clear();
    import.tax_classes.clear();
    for (auto& row : import.books) {
        fit_below_level_11(row);
        fit_below_level_10(row, import.update);
    }
    return request_hash<ImportBooks>(import);
}

inline std::uint64_t request_hash(ChangeStock change) {
    change.delivery = false; // frontends clear it below level 13
    return request_hash<ChangeStock>(change);
}

// ---- catalog_rules.cpp ----

/// The total that a request names.
struct NamedTotal {
    std::int64_t whole = 0;
    std::int64_t extras = 0; ///< postage and tax on top, less discounts, at the present prices
    std::int64_t for_books() const { return whole - extras; }
};
using ExpectedTotal = std::optional<NamedTotal>;

/// The lines with their titles and prices, or the refusal.
using PricedLines = std::variant<std::vector<SoldLine>, CatalogOutcome>;
PricedLines price_lines(const Catalog& catalog, const std::vector<Line>& lines, const Waits& waits);
/// The same for a key that is no reservation's. Refusals are remembered, and repeated, as those of purchases.
PricedLines lines_for_new_key(Catalog& catalog, const Sell& sell, ExpectedTotal total, const Waits& waits);
/// Remembers the refusal under `key`, which must be new. Returns the refusal, or MemoryFull if there is no
/// room for it.
CatalogOutcome remember_refusal(Catalog& catalog, const std::string& key, base::WallTime at,
                                RememberedChange refused);
/// Returns the outcome that remember_refusal() or a change stored under `key`, if any. Returns KeyReused if
/// the key was stored with another `request` hash.
std::optional<CatalogOutcome> repeat_refusal(Catalog& catalog, const std::string& key, std::uint64_t request);
/// Whether a purchase, a refusal or a change has this key, with or without quotes.
bool is_remembered(const Catalog& catalog, const std::string& key);

// ---- checkout_rules.cpp ----

/// The books of `lines` exist. Fills `facts`. Without them, as below level 10, the case of a class
/// counts. `corrected`: see OrderView::tax_classes.
Quote quote_for(const Catalog& catalog, std::vector<SoldLine> lines, const Tariff& tariff,
                std::vector<LineFacts>* facts, const std::vector<std::string>& corrected = {});
/// The rates of a purchase or a reservation without a checkout; nothing: it records none.
std::optional<Tariff> plain_tariff(const Catalog& catalog);
/// The total of `lines` with shipping and tax.
std::int64_t total_for(const Catalog& catalog, const std::vector<SoldLine>& lines, const Tariff& tariff);
/// See NamedTotal::extras.
std::int64_t extras_for(const Catalog& catalog, const std::vector<Line>& lines, const Tariff& tariff);
CatalogOutcome preview(const Catalog& catalog, const std::vector<Line>& lines, const NewCheckout& checkout);
/// Sets a missing TotalChanged::total where the lines and the shipping do not tell it.
CatalogOutcome with_total(const Catalog& catalog, CatalogOutcome refusal, const Tariff& tariff);
/// The rates of `lines`, whose books exist.
Taxation taxation_of(const Catalog& catalog, const std::vector<SoldLine>& lines, const Tariff& tariff,
                     const std::vector<std::string>& corrected = {});

bool decides_checkouts(const Catalog& catalog);
bool lacks_room(const Catalog& catalog);
/// Adds the delta to `entry`. A stock cannot grow beyond amount_max, and an untracked item gets none.
void put_back(const Catalog& catalog, Entry& entry, ItemId item, std::int64_t copies);
bool needs_only_customer(const Catalog& catalog, const Reserve& command);
CatalogOutcome decide(Catalog& catalog, const Reserve& command);
CatalogOutcome decide(Catalog& catalog, const ChangeReservation& command);
CatalogOutcome decide(Catalog& catalog, const ConfirmPayment& payment);
CatalogOutcome decide(Catalog& catalog, const ChangeStrayPayment& command);

// ---- discount_rules.cpp ----

/// Applies the lines' discounts, then the discount and the code of `terms`, or refuses. The books must exist.
PricedLines lowered_lines(const Catalog& catalog, const std::vector<SaleLine>& lines, const OrderTerms& terms,
                          ShopDay day);
/// Like lowered_lines(), for the lines of a checkout, at their list prices.
PricedLines agreed_lines(const Catalog& catalog, std::vector<SoldLine> lines, const NewCheckout& checkout);
/// `terms` with the code as the settings spell it. Nothing if they are empty.
Boxed<OrderTerms> recorded_terms(const Catalog& catalog, OrderTerms terms);

// ---- counter_rules.cpp ----

CatalogOutcome preview(const Catalog& catalog, const SellAtCounter& sale);
CatalogOutcome change(Catalog& catalog, const SellAtCounter& sale, Entry entry);

/// For a repetition of the sale that has placed `number`. A recovery may have lost its later entries.
void finish_sale(Catalog& catalog, const SellAtCounter& sale, OrderNumber number);

CatalogOutcome change(Catalog& catalog, const ChangeTill& command, Entry entry);

// ---- gift_card_rules.cpp ----

const GiftCard* find_card(const Catalog& catalog, const CardCode& code);
/// Returns a refusal if the card's balance is below `amount`.
std::optional<CatalogOutcome> refuse_debit(const Catalog& catalog, CardNumber card, std::int64_t amount);
bool is_card_held(const Catalog& catalog, CardNumber card);
/// Like refuse_debit(), for a debit that a person makes. If the card is held, also asks for confirmation.
std::optional<CatalogOutcome> refuse_taking(const Catalog& catalog, CardNumber card, std::int64_t amount,
                                            Questions confirmed);
/// Returns a refusal if `credits` cannot be added to their cards, which may be new.
std::optional<CatalogOutcome> refuse_credits(const Catalog& catalog, const std::vector<CardSale>& credits);
CardMovement movement_of(const Catalog& catalog, CardNumber card, std::int64_t amount);
CardChange change_for(const Catalog& catalog, const std::vector<CardSale>& credits);
CatalogOutcome change(Catalog& catalog, const ChangeGiftCard& command, Entry entry);
CatalogOutcome preview(const Catalog& catalog, const ImportGiftCards& import);
CatalogOutcome change(Catalog& catalog, const ImportGiftCards& import, Entry entry);
/// Debits the card of a checkout for the order that `placed` has made. `is_debited`: its reservation has done
/// that, so the money only becomes a payment.
void pay_new_order(Catalog& catalog, const Entry& placed, bool is_debited);

/// Puts all gift cards on hold after a restore or a recovery, because their balances may be too high.
void hold_cards(Catalog& catalog, base::WallTime at);
void enact_cards(Catalog& catalog, const Entry& entry);
void undo_cards(Catalog& catalog, const Entry& entry);
/// Appends entries with all cards, for an order group that has missed some entries about gift cards.
void restate_cards(Catalog& catalog, base::WallTime at);

// ---- supply_rules.cpp ----

CatalogOutcome change(Catalog& catalog, const OrderFromSupplier& command, Entry entry);
CatalogOutcome change(Catalog& catalog, const ReturnToSupplier& command, Entry entry);

/// The list price of `book` without tax, less a valid `percent`, rounded half up.
std::int64_t price_after_discount(const Catalog& catalog, const Book& book, const std::string& percent);
/// Whether the purchase price exceeds the selling price and so raises Question::purchase_price.
bool is_implausible(const Catalog& catalog, std::int64_t price, std::int64_t selling_price);
/// Returns Question::purchase_price, unless the request has already confirmed it.
std::optional<NeedsConfirmation> question_of_price(const ChangeTerms& terms);
/// Returns a purchase of `copies`, valued at `total` if given and otherwise at `price` each. From level 15
/// on, a price of 0 marks the copies as free.
PurchasedCopies purchase_of(const Catalog& catalog, StockDelta copies, std::int64_t price,
                            std::optional<std::int64_t> total = {});
/// Gives the books of an entry with Entry::purchase their new purchase price or minimum.
void enact_purchase(Catalog& catalog, const Entry& entry);

/// Enters delivered copies into Entry::supply if the book was ever on order. `note`: see
/// SupplyChange::delivery.
void note_delivery(const Catalog& catalog, Entry& entry, StockDelta copies, EntryNumber note = {});

/// The copies of the book that count as delivered by `note`.
std::int64_t delivered_by(const Catalog& catalog, ItemId item, EntryNumber note);

/// Adds `copies` to the change `entry` in the book's SupplyHistory, and sets Book::on_order.
void note_supply(Catalog& catalog, EntryNumber entry, StockDelta copies);

// ---- order_rules.cpp ----

CatalogOutcome change(Catalog& catalog, const ChangeOrder& command, Entry entry);
/// Issues the invoice that the checkout of a published entry asks for, if the entry has placed its order.
void invoice_new_order(Catalog& catalog, const Entry& placed, ShopDay day = {});
/// Gives a waiting order the free copies of `book`. Without any, it tells the order of Book::arrives.
/// During a shortfall, it takes the order's copies instead.
void serve_order(Catalog& catalog, OrderNumber order, const StoredBook& book, base::WallTime at);

// ---- order_undo.cpp ----

/// Notes in `step` what its first entry does to the order's copies.
void note_copies(const Catalog& catalog, StaffStep& step, const Entry& entry, const OrderView& before,
                 const OrderView& after);
std::optional<Refused::Reason> obstacle_to_undo(const OrderView& order);
/// Whether copies were booked since a shipment, or a step without restocking. They may be the step's own,
/// replace those, or be further ones.
bool needs_count(const Catalog& catalog, const OrderView& order, const StaffStep& step);
/// Enters the undoing of `step` into `entry`, but for its money. False: the shelf lacks the copies.
bool describe_undoing(const Catalog& catalog, Entry& entry, const OrderView& order, const StaffStep& step);

// ---- queue_rules.cpp ----

/// Whether a line may wait for `copies` of the book.
bool may_wait(const StoredBook& book, std::int64_t copies, bool special);
/// Enters the copies that the stock lacks into the `facts` of `lines`. False: there are none. Of an item with
/// several lines, the first ones wait, and the last ones are served first.
bool note_waiting(const Catalog& catalog, const std::vector<SoldLine>& lines, std::vector<LineFacts>& facts);
/// Sets Entry::queue of an entry that makes, orders or releases a checkout with these lines. `sign` is that
/// of the change to Book::orderable.
void queue_checkout(const Catalog& catalog, Entry& entry, const std::vector<SoldLine>& lines,
                    std::int64_t sign);
/// The same for an entry that changes a waiting order. Starts the time to pay when the order is complete.
void queue_change(const Catalog& catalog, Entry& entry, const OrderView& order);
/// The same for a line that waits for `copies` more.
QueueDelta& queue_again(Entry& entry, const OrderView& order, std::size_t index, const StoredBook& book,
                        std::int64_t copies);
/// The deadline of an order that was placed `at`, and whose `pay_seconds` begin at `start`, or on `first_day`
/// if that is a later day.
base::WallTime moved_deadline(base::WallTime at, std::int64_t pay_seconds, base::WallTime start,
                              std::string_view first_day);
/// The deadline of an order that `entry` makes complete, if it has one.
std::optional<base::WallTime> deadline_after_wait(const Catalog& catalog, const Entry& entry,
                                                  const OrderView& order);
/// The copies of open orders that stand on the shelf. A stock can fall so far below 0.
std::int64_t copies_in_orders(const Catalog& catalog, ItemId item);
/// The reserved copies, without the part of a shortfall that the open orders cannot cover.
std::int64_t reserved_on_shelf(const Catalog& catalog, const StoredBook& book);
/// The copies of open orders after `order`, counted until they reach `enough`.
std::int64_t copies_of_newer(const Catalog& catalog, ItemId item, OrderNumber order, std::int64_t enough);
/// Adds the delta to `entry`. The part of `stock` below 0 is a Shortfall.
void set_stock(Entry& entry, const StoredBook& book, std::int64_t stock, bool mistaken);
/// Appends the copies that open orders get or lose if the book has this `stock`, which may be below 0.
void list_moves(const Catalog& catalog, ItemId item, std::int64_t stock, std::vector<PutAside>& put_aside,
                std::vector<PutAside>& taken);
bool needs_serving(const Catalog& catalog, ItemId item);
/// Ends a command: makes a first step in the queues of its books, and brings its outcome up to date.
void serve_touched(Catalog& catalog, CatalogOutcome& outcome);
CatalogOutcome decide(Catalog& catalog, const ServeQueues& command);

// ---- embargo_rules.cpp ----

/// ChangeTerms::day, or else the day in UTC.
ShopDay day_of(const ChangeTerms& terms);
/// Book::published if that is a day after `day`, and otherwise an empty text. Also empty without a `day`.
std::string embargo_of(const Catalog& catalog, ItemId item, ShopDay day);
/// Returns the question `embargo` if a plain purchase has a book under an embargo. `day`: see Sell::day.
std::optional<NeedsConfirmation> question_of_purchase(const Catalog& catalog,
                                                      const std::vector<SoldLine>& lines, ShopDay day,
                                                      base::WallTime at);
/// Enters each line's embargo_of() into its `facts`, and returns the last of those days.
std::string note_embargoes(const Catalog& catalog, const std::vector<SoldLine>& lines,
                           std::vector<LineFacts>& facts, ShopDay day);
/// An open order whose lines of the book have another embargo than the book.
std::optional<OrderNumber> outdated_embargo(const Catalog& catalog, ItemId item, ShopDay day);
/// Copies the book's present embargo into `order`, which outdated_embargo() has found.
void follow_embargo(Catalog& catalog, OrderNumber order, ItemId item, const ServeQueues& step);

// ---- invoices.cpp ----

inline constexpr std::string_view test_series = "TEST-";
std::string next_invoice_number(Catalog& catalog, base::WallTime local_time, bool is_test);
/// The figures that the order's papers lack to show its charges.
Invoice missing_figures(const OrderView& order);
/// Adds the day of supply and the state of the payment. `day` is the invoice's date, or 0.
void complete_invoice(Invoice& paper, const OrderView& order, std::optional<base::WallTime> shipped_at,
                      ShopDay day);

// ---- checkout_entries.cpp ----

/// For a numbered entry about a reservation, an order or a payment: moves its copies and changes its rows.
void enact_holdings(Catalog& catalog, const Entry& entry);
void undo_holdings(Catalog& catalog, const Entry& entry);

// ---- book_rules.cpp ----

// A command with ChangeTerms has a function change(). It is called once for each key, with an entry that has
// the terms.

CatalogOutcome change(Catalog& catalog, const Update& update, Entry entry);
CatalogOutcome change(Catalog& catalog, const EditBook& edit, Entry entry);
CatalogOutcome change(Catalog& catalog, const AddBook& add, Entry entry);
CatalogOutcome change(Catalog& catalog, const ChangeStock& command, Entry entry);
/// The outcome of the change that has just published `entry`.
CatalogOutcome outcome_of(const Catalog& catalog, const Entry& entry);

// ---- import_rules.cpp, import_undo.cpp ----

CatalogOutcome change(Catalog& catalog, const ImportBooks& import, Entry entry);
/// See CatalogState::preview.
CatalogOutcome preview(const Catalog& catalog, const ImportBooks& import);
CatalogOutcome change(Catalog& catalog, const UndoImport& undo, const Entry& entry);
/// Changes the tables about imports. An entry of an import has its number.
void enact_import(Catalog& catalog, const Entry& entry);
void take_back_import(Catalog& catalog, const Entry& entry);

// ---- settings_rules.cpp ----

CatalogOutcome change(Catalog& catalog, const SaveSettings& command, Entry entry);
CatalogOutcome change(Catalog& catalog, const ChangeStaff& command, Entry entry);
CatalogOutcome outcome_of_settings(const Entry& entry);
void enact_settings(Catalog& catalog, const Entry& entry);
void undo_settings(Catalog& catalog, const Entry& entry);
/// Copies settings and staff into `entry`, for an order group that has missed their entries.
void restate_settings(const Catalog& catalog, Entry& entry);
/// See RenumberChanges::owner_code. Signs everybody out, including staff that a takeover brings in later.
void suspend_staff(Catalog& catalog, const std::string& owner_code);
/// After suspend_staff(), gives `restored` the staff without its secrets, and with the owner's link.
void resume_staff(Catalog& catalog, Entry& restored);
std::optional<CatalogOutcome> refuse_by_settings(const Catalog& catalog, const NewCheckout& checkout);

// ---- page_rules.cpp ----

const OwnerPage* find_owner_page(const Catalog& catalog, std::string_view name);
std::vector<const OwnerPage*> owner_pages(const Catalog& catalog); ///< by name
CatalogOutcome change(Catalog& catalog, const ChangePage& command, Entry entry);
void enact_page(Catalog& catalog, EntryNumber entry, const PageEntry& page);
/// Appends an entry for each page, for an order group that has missed theirs. One entry cannot hold them all.
void restate_pages(Catalog& catalog, base::WallTime at);

// ---- journal_rules.cpp ----

/// A decision fits the stock. An entry from another history may not, and is then applied as far as it does.
void move_stock(Catalog& catalog, ItemId item, std::int64_t delta, bool sale);

/// An entry of the type order.placed, without deltas.
Entry entry_of(Order order);

/// Makes the change that `entry` describes, and appends it to the journal if there is one. Every decision
/// ends here, so a catalog that takes the entry over reaches the same state. Sets the numbers of the entry
/// and of its book. `reserves`: the entry makes a reservation, which gets its number.
void publish(Catalog& catalog, Entry& entry, bool reserves = false);
/// The number that publish() would give `entry` now.
EntryNumber coming_number(const Catalog& catalog, const Entry& entry);

CatalogOutcome decide(Catalog& catalog, const StartJournal& start);
CatalogOutcome decide(Catalog& catalog, const OpenStock& open);
CatalogOutcome decide(Catalog& catalog, const ConfirmJournal& confirm);
CatalogOutcome decide(Catalog& catalog, const TakeOver& take);
CatalogOutcome decide(Catalog& catalog, const ResumeJournal& resume);

} // namespace bookstore::shop
