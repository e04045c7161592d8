#pragma once
/// \file
/// Commands of the catalog and the order group. A command contains everything that applying it needs, e.g.
/// the time. Alternatives of the variants are only ever appended: see record/codec.hpp.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <bookstore/platform/base/error.hpp>
#include <bookstore/platform/base/feature_level.hpp>
#include <bookstore/platform/base/time.hpp>
#include <bookstore/shop/checkout_commands.hpp>
#include <bookstore/shop/counter.hpp>
#include <bookstore/shop/customer.hpp>
#include <bookstore/shop/images.hpp>
#include <bookstore/shop/mail.hpp>
#include <bookstore/shop/outcomes.hpp>

namespace bookstore::shop {

using base::feature_level;

// ---- A command of both groups ----

/// Tells a shop from all others: see docs/design/membership.md.
struct ShopId {
    std::uint64_t value = 0; ///< 0: the shop has no id yet
    EntryNumber after{};     ///< the entries up to this one are older than the id
    static constexpr auto fields() { return list(&ShopId::value, &ShopId::after); }
    bool operator==(const ShopId&) const = default;
};

/// Changes nothing in a group that has an id.
struct SetShopId {
    static constexpr std::uint64_t feature_level = 10;
    ShopId id;
    static constexpr auto fields() { return list(&SetShopId::id); }
    bool operator==(const SetShopId&) const = default;
};

// ---- Commands of the catalog group ----

/// One part of the first catalogue. The last part opens the shop. Parts out of sequence, and parts for an
/// open shop, are ignored, so a new leader may repeat what its predecessor did.
struct LoadCatalog {
    std::uint64_t part = 0; ///< 0, 1, 2, ...
    bool last = false;
    std::vector<Book> books; ///< with their ids
    /// The open shop sells nothing until ContinueOrders: an order group may exist already, and use numbers.
    bool waits_for_order_number = false;
    static constexpr auto fields() {
        return list(&LoadCatalog::part, &LoadCatalog::last, &LoadCatalog::books,
                    &LoadCatalog::waits_for_order_number);
    }

    bool operator==(const LoadCatalog&) const = default;
};

/// Takes all lines from stock, or none. The outcome is remembered under `key`, with the prices.
struct Sell {
    std::string key;
    std::vector<Line> lines;
    base::WallTime at{};
    /// Needed only if a book may be under an embargo. If the day is then missing, the outcome is
    /// NeedsConfirmation, which is not remembered, and the frontend repeats the command with the day.
    ShopDay day{};
    static constexpr auto fields() {
        return list(&Sell::key, field(&Sell::lines, lines_rules), &Sell::at,
                    field(&Sell::day, {.since = 15}));
    }

    bool operator==(const Sell&) const = default;
};

/// Sells only if the lines cost exactly `total`.
struct SellAtTotal {
    static constexpr std::uint64_t feature_level = 5;

    Sell sell;
    std::int64_t total = 0;
    static constexpr auto fields() { return list(&SellAtTotal::sell, &SellAtTotal::total); }

    bool operator==(const SellAtTotal&) const = default;
};

/// Adds `delta` to the stock, sets `cost`, or both.
struct Update {
    ItemId item{};
    std::optional<std::int64_t> delta;
    std::optional<std::int64_t> cost;
    ChangeTerms terms = {};
    static constexpr auto fields() {
        return list(&Update::item, field("delta", &Update::delta, delta_rules),
                    field("cost", &Update::cost, amount_rules), &Update::terms);
    }

    bool operator==(const Update&) const = default;

    static void code(auto& codec, auto& self) {
        codec(self.item);
        codec.optionals(self.delta, self.cost, self.terms.expected);
        codec(self.terms);
    }
    record::Problem problem() const {
        return delta || cost ? record::Problem() : "delta, cost or both must be given";
    }
};

/// Adds a book. Id 0 selects the next free id. `terms.expected` is not used.
struct AddBook {
    Book book;
    ChangeTerms terms = {};
    static constexpr auto fields() { return list(&AddBook::book, &AddBook::terms); }

    bool operator==(const AddBook&) const = default;
};

/// The members of PATCH /v1/books/{id}.
struct BookEdit : Book {
    std::optional<std::int64_t> delta = {}; ///< added to the stock
    bool revalue = false;                   ///< the copies in the shop get `purchase_price` as their value
    std::optional<std::int64_t> purchase_total = {}; ///< of the copies in `delta`
    static constexpr auto fields() {
        // The index of a field is stored, so later fields of Book must follow the last one here.
        return list(field("delta", &BookEdit::delta, delta_rules)) + Book::fields() +
               list(field("revalue", &BookEdit::revalue, optional_since(14)),
                    field("purchase_total", &BookEdit::purchase_total, purchase_total_rules));
    }
    bool operator==(const BookEdit&) const = default;
};

/// Corrects members of a book.
struct EditBook {
    static constexpr std::uint64_t feature_level = 7;

    ItemId item{};
    record::Patch<BookEdit> patch;
    ChangeTerms terms = {};
    static constexpr auto fields() { return list(&EditBook::item, &EditBook::patch, &EditBook::terms); }
    bool operator==(const EditBook&) const = default;

    static void code(auto& codec, auto& self) {
        codec(self.item, self.patch, self.terms.expected, self.terms);
    }
    record::Problem problem() const;
};

/// Names a book by `item`, by `sku`, or by `isbn` and `variant`, and has either `delta` or `counted`.
struct StockChange {
    ItemId item{};
    std::string isbn = {};
    std::string variant = {}; ///< may be left out while only one book has the ISBN
    std::optional<std::int64_t> delta = {};
    std::optional<std::int64_t> counted = {}; ///< copies on the shelf
    std::string sku = {};
    std::optional<std::uint64_t> version = {};       ///< of the book when it was counted
    std::optional<std::int64_t> purchase_price = {}; ///< of one delivered copy
    std::string purchase_discount = {};
    std::optional<std::int64_t> purchase_total = {}; ///< of all delivered copies
    static constexpr auto fields() {
        using C = StockChange;
        return list(field("item", &C::item, {.min = 1, .optional = true}),
                    field("isbn", &C::isbn, {.max = 32, .optional = true}),
                    field("variant", &C::variant, {.max = 100, .optional = true}),
                    field("delta", &C::delta, delta_rules),
                    field("counted", &C::counted, {.min = 0, .max = amount_max, .optional = true}),
                    field("sku", &C::sku, sku_rules),
                    field("version", &C::version, {.min = 1, .since = 13, .optional = true}),
                    field("purchase_price", &C::purchase_price, purchase_rules),
                    field("purchase_discount", &C::purchase_discount, purchase_discount_rules),
                    field("purchase_total", &C::purchase_total, purchase_total_rules));
    }
    bool operator==(const StockChange&) const = default;
    void tidy();
    record::Problem problem() const;
};

/// Makes all changes, in their order, or none.
struct ChangeStock {
    static constexpr std::uint64_t feature_level = 7;
    static constexpr std::int64_t changes_max = 500;

    std::string reason;
    std::vector<StockChange> changes;
    ChangeTerms terms = {};
    bool take_from_orders = false; ///< the newest open orders give up the copies that the stock lacks
    bool delivery = false;         ///< added copies lower Book::on_order, and cost Book::purchase_price
    static constexpr auto fields() {
        return list(field("reason", &ChangeStock::reason, {.max = 200, .optional = true}),
                    field("changes", &ChangeStock::changes, {.min = 1, .max = changes_max}),
                    &ChangeStock::terms,
                    field("take_from_orders", &ChangeStock::take_from_orders, optional_since(12)),
                    field("delivery", &ChangeStock::delivery, optional_since(13)));
    }
    bool operator==(const ChangeStock&) const = default;
};

struct SupplierLine {
    ItemId item{};
    std::int64_t quantity = 1;
    std::optional<std::int64_t> on_order = {}; ///< refuses the order if Book::on_order differs
    static constexpr auto fields() {
        using L = SupplierLine;
        return list(
            field("item", &L::item, item_rules),
            field("quantity", &L::quantity, {.min = 1, .max = base::limits::quantity_max, .optional = true}),
            field("on_order", &L::on_order, {.min = 0, .max = amount_max, .since = 14, .optional = true}));
    }
    bool operator==(const SupplierLine&) const = default;
};

/// Raises Book::on_order. Outcome: StockChanged.
struct OrderFromSupplier {
    static constexpr std::uint64_t feature_level = 13;

    std::string supplier;
    std::vector<SupplierLine> lines;
    ChangeTerms terms = {};

    static constexpr auto fields() {
        return list(
            field("supplier", &OrderFromSupplier::supplier, {.max = supplier_rules.max, .optional = true}),
            field("lines", &OrderFromSupplier::lines, {.min = 1, .max = ChangeStock::changes_max}),
            &OrderFromSupplier::terms);
    }
    bool operator==(const OrderFromSupplier&) const = default;
};

/// Takes free copies from the stock: all lines, or none. Outcome: ReturnedToSupplier.
struct ReturnToSupplier {
    static constexpr std::uint64_t feature_level = 14;

    std::string supplier;
    std::vector<SentBackLine> lines;
    std::string reason = {};
    bool clear_minimum = false; ///< sets Book::minimum to 0, so that no reorder is suggested
    ChangeTerms terms = {};

    static constexpr auto fields() {
        using R = ReturnToSupplier;
        return list(field("supplier", &R::supplier, {.max = supplier_rules.max, .optional = true}),
                    field("lines", &R::lines, {.min = 1, .max = ChangeStock::changes_max}),
                    field("reason", &R::reason, {.max = 200, .optional = true}),
                    field("clear_minimum", &R::clear_minimum, {.optional = true}), &R::terms);
    }
    bool operator==(const ReturnToSupplier&) const = default;
};

/// A row of a file.
struct ImportedBook : Book {
    ItemId new_id{}; ///< the id if the book is new and this id is free; it does not identify the book
    std::string new_variant = {};       ///< the variant if the book is new and has none
    bool keeps_cost = false;            ///< a known book keeps its cost
    std::uint64_t exported = 0;         ///< the book's version when the shop exported the row
    std::string purchase_discount = {}; ///< gives the purchase price of a row that has none
    /// The total cost of the copies in `stock`. If the row has no purchase price, the price is derived from
    /// this total.
    std::optional<std::int64_t> purchase_total = {};
    /// The file's own SKU, if `sku` holds a barcode instead. The import uses it if the shop has a book with
    /// this SKU and none with `sku`.
    std::string former_sku = {};
    static constexpr auto fields() {
        // The index of a field is stored, so later fields of Book must follow the last one here.
        return list(field("new_id", &ImportedBook::new_id, {.min = 1, .optional = true})) +
               record::slice<0, 16>(Book::fields()) +
               list(field("new_variant", &ImportedBook::new_variant,
                          {.max = 100, .since = 10, .optional = true}),
                    field("keeps_cost", &ImportedBook::keeps_cost, {.since = 10, .optional = true})) +
               record::slice<16, 2>(Book::fields()) +
               list(field("exported", &ImportedBook::exported, optional_since(11))) +
               record::slice<18>(Book::fields()) +
               list(field("purchase_discount", &ImportedBook::purchase_discount, purchase_discount_rules),
                    field("purchase_total", &ImportedBook::purchase_total, purchase_total_rules),
                    field("former_sku", &ImportedBook::former_sku,
                          {.max = sku_rules.max, .since = 15, .optional = true}));
    }
    bool operator==(const ImportedBook&) const = default;
    record::Problem problem() const;
};

/// Removes the members of level 10 from a row, and a cost that `update` must not take.
void fit_below_level_10(record::Patch<ImportedBook>& row, bool update);

/// Removes the members of level 11 that a row can do without: all but `condition` and `orderable`.
void fit_below_level_11(record::Patch<ImportedBook>& row);

/// Says which book a row means.
struct ChosenMatch {
    std::uint64_t row = 0;   ///< an index of ImportBooks::books
    ItemId item{};           ///< 0: a new one, unless a book has the row's id or identity_of()
    std::int64_t booked = 0; ///< with ImportBooks::replaces: the copies of `item` that are booked already
    static constexpr auto fields() {
        return list(field("row", &ChosenMatch::row, {.min = 0}),
                    field("item", &ChosenMatch::item, {.min = 1, .optional = true}),
                    field("booked", &ChosenMatch::booked,
                          {.min = -amount_max, .max = amount_max, .since = 12, .optional = true}));
    }
    bool operator==(const ChosenMatch&) const = default;
};

/// Adds the books that the shop does not have, so a repetition adds nothing. docs/use/file-formats.md tells
/// how a book is recognised.
struct ImportBooks {
    static constexpr std::uint64_t feature_level = 7;
    static constexpr std::int64_t books_max = 500, checksums_max = 1'000;
    static constexpr std::size_t json_bytes_max = 512u << 10; ///< of a request; its command then fits the log

    std::vector<record::Patch<ImportedBook>> books;
    record::Patch<Book> defaults = {}; ///< for members that a new book lacks
    bool update = false;               ///< known books take the given members, except `stock`
    bool update_stock = false;         ///< known books take the given `stock`
    ChangeTerms terms = {};
    bool planned = false; ///< the rules of level 10 apply; frontends set it from that level on
    EntryNumber import{}; ///< the batch continues this import
    bool counted = false; ///< `stock` includes the copies in reservations and open orders
    std::vector<ChosenMatch> matches = {};
    std::string purpose = {}; ///< one of purpose_names. All rows of a delivery or a count apply, or none.
    std::vector<std::string> only =
        {};                            ///< known books take these members and no others, whatever `update` is
    bool add_new = false;              ///< adds unknown books, as a catalogue always does
    std::string reason = {};           ///< for the journal
    bool take_from_orders = false;     ///< as in ChangeStock, for a count
    EntryNumber replaces{};            ///< the rows correct this delivery
    std::int64_t replaced_entries = 0; ///< the number of journal entries that ChosenMatch::booked sums up
    /// Only in a delivery's first batch: the running sum of Imported::checksum after each batch.
    std::vector<std::uint32_t> checksums = {};
    std::vector<std::string> tax_classes = {}; ///< of the shop, in lower case; empty: a book may get any
    static constexpr auto fields() {
        using I = ImportBooks;
        constexpr record::Rules optional{.optional = true}, added{.min = 0, .since = 10, .optional = true};
        return list(
            field("books", &I::books, {.min = 1, .max = books_max}),
            field("defaults", &I::defaults, optional), field("update", &I::update, optional),
            field("update_stock", &I::update_stock, optional), &I::terms, field(&I::planned, added),
            field("import", &I::import, added), field("counted", &I::counted, added),
            field("matches", &I::matches, {.max = books_max, .since = 10, .optional = true}),
            field("purpose", &I::purpose, optional_since(11)),
            field("fields", &I::only, {.max = 20, .since = 11, .optional = true}),
            field("add_new", &I::add_new, optional_since(11)),
            field("reason", &I::reason, {.max = 200, .since = 11, .optional = true}),
            field("take_from_orders", &I::take_from_orders, optional_since(12)),
            field("replaces", &I::replaces, {.min = 0, .since = 12, .optional = true}),
            field("replaced_entries", &I::replaced_entries, {.min = 0, .since = 12, .optional = true}),
            field("checksums", &I::checksums, {.max = checksums_max, .since = 14, .optional = true}),
            field("tax_classes", &I::tax_classes, {.since = 14, .optional = true, .hidden = true}));
    }
    bool operator==(const ImportBooks&) const = default;
    record::Problem problem() const;
};

/// One entry of an import.
struct ImportedChange {
    EntryNumber entry{};
    StockDelta stock;
    ImportMark mark;
    record::Patch<Book> imported = {}; ///< the changed members of a known book
    static constexpr auto fields() {
        using C = ImportedChange;
        return list(&C::entry, &C::stock, &C::mark, &C::imported);
    }
    bool operator==(const ImportedChange&) const = default;

    /// Nothing unless `import` has made the entry.
    static std::optional<ImportedChange> of(const Entry& entry, EntryNumber import);
    /// `text` is the description from before the import. Without this call, the imported one stays.
    void restore_description(std::string text);
};

/// Undoes the entries of an import that are above `after`. Changes nothing unless `pending` is the import's,
/// so it needs no key.
struct UndoImport {
    static constexpr std::uint64_t feature_level = 10;
    static constexpr std::int64_t changes_max = 500;

    EntryNumber import{}, pending{}, after{};
    std::vector<ImportedChange> changes = {}; ///< the newest first
    ChangeTerms terms = {};
    static constexpr auto fields() {
        using U = UndoImport;
        return list(&U::import, &U::pending, &U::after, field(&U::changes, {.max = changes_max}), &U::terms);
    }
    bool operator==(const UndoImport&) const = default;
};

/// The order group has recorded the orders with these numbers.
struct ConfirmSales {
    std::vector<OrderRange> recorded;
    static constexpr auto fields() { return list(&ConfirmSales::recorded); }

    bool operator==(const ConfirmSales&) const = default;
};

/// Forgets the outcomes numbered up to these values, so that their keys can be used again. The key of a sale
/// stays until its order is recorded, and those of later sales stay with it.
struct ForgetKeys {
    OrderNumber sales{};
    std::uint64_t refusals = 0;
    std::uint64_t changes = 0;
    EntryNumber entries{}; ///< confirmed entries of the journal leave the disk
    static constexpr auto fields() {
        return list(&ForgetKeys::sales, &ForgetKeys::refusals, &ForgetKeys::changes,
                    field(&ForgetKeys::entries, {.since = 6}));
    }

    bool operator==(const ForgetKeys&) const = default;
};

/// States that the sales and other outcomes up to these numbers are at least `seconds` old. The catalog keeps
/// the last such statement, so that keys expire although processes restart. A late or repeated one can only
/// delay expiry.
struct KeyAge {
    static constexpr std::uint64_t feature_level = 3;

    OrderNumber sales{};
    std::uint64_t outcomes = 0;
    std::uint64_t seconds = 0;
    EntryNumber entries{};
    static constexpr auto fields() {
        return list(&KeyAge::sales, &KeyAge::outcomes, &KeyAge::seconds,
                    field(&KeyAge::entries, {.since = 6}));
    }

    bool operator==(const KeyAge&) const = default;
};

/// From now on, refusals and changes are remembered under a hash of their key, as sales are, which takes less
/// memory. Keys that are remembered already stay whole until they are forgotten.
struct HashKeys {
    static constexpr std::uint64_t feature_level = 4;
    static constexpr auto fields() { return list(); }

    bool operator==(const HashKeys&) const = default;
};

/// From now on, an idempotency key in quotes and the same key without them are one key. A key is remembered
/// as it was first sent.
struct MatchQuotedKeys {
    static constexpr std::uint64_t feature_level = 5;
    static constexpr auto fields() { return list(); }

    bool operator==(const MatchQuotedKeys&) const = default;
};

/// From now on, an invoice or a credit note has the year of its date, and each year has its own counter.
/// Before, the one counter never went back to an earlier year.
struct CountInvoicesByYear {
    static constexpr std::uint64_t feature_level = 11;
    static constexpr auto fields() { return list(); }

    bool operator==(const CountInvoicesByYear&) const = default;
};

/// Switches the catalog to the rules of level 11, or of a later level that both groups have. Each new leader
/// of the order group proposes it. From level 11 on, the catalog forgets a reservation that has become an
/// order, but for its key, and holds orders in packed rows.
struct SwitchRules {
    static constexpr std::uint64_t feature_level = 11;

    std::optional<Tariff> plain_tariff = {}; ///< of the leader's file; it counts until settings are saved
    bool level_12 = false;                   ///< both groups have level 12, whose rules apply from now on
    /// A page of the open orders. With `level_12`, the outcome is Outdated until the last page has come.
    std::vector<AwaitedCopies> awaited = {};
    bool is_last_page = false;
    bool level_13 = false, level_14 = false, level_15 = false;
    static constexpr auto fields() {
        return list(field("plain_tariff", &SwitchRules::plain_tariff),
                    field(&SwitchRules::level_12, optional_since(12)),
                    field(&SwitchRules::awaited, optional_since(12)),
                    field(&SwitchRules::is_last_page, optional_since(12)),
                    field(&SwitchRules::level_13, optional_since(13)),
                    field(&SwitchRules::level_14, optional_since(14)),
                    field(&SwitchRules::level_15, optional_since(15)));
    }

    bool operator==(const SwitchRules&) const = default;
};

/// Limits the memory for remembered outcomes. See CatalogState::memory_max().
struct LimitMemory {
    std::uint64_t bytes = 0;
    static constexpr auto fields() { return list(&LimitMemory::bytes); }

    bool operator==(const LimitMemory&) const = default;
};

/// The first command of a restored or recovered group. The former group may have used change numbers above
/// `last_known` for changes that were lost. So numbering continues at `next`, which is above all of them, and
/// books with a number above `last_known` get new numbers. Order numbers may be in use, too: nothing is sold
/// until ContinueOrders or ResumeJournal.
struct RenumberChanges {
    std::uint64_t last_known = 0;
    std::uint64_t next = 1;
    /// Only `restore` sets it, because the backup may list staff who were removed since. It ends all
    /// sign-ins, links and e-mail addresses of the staff. A non-empty text is the hash of a new owner link.
    std::optional<std::string> owner_code = {};
    static constexpr auto fields() {
        using R = RenumberChanges;
        return list(&R::last_known, &R::next, field(&R::owner_code, optional_since(14)));
    }

    /// The time in microseconds is above any number in use, because changes are rarer than that.
    static RenumberChanges after(std::uint64_t last, base::WallTime now) {
        return {last, std::max(last + 1, static_cast<std::uint64_t>(now) * 1'000)};
    }

    bool operator==(const RenumberChanges&) const = default;
};

/// Opens the sale: the order group has used no number from `next` on. Only without a journal.
struct ContinueOrders {
    OrderNumber next{};
    static constexpr auto fields() { return list(&ContinueOrders::next); }

    bool operator==(const ContinueOrders&) const = default;
};

/// From now on each decision appends an entry. The first ones open the stock and enter the unconfirmed sales.
struct StartJournal {
    static constexpr std::uint64_t feature_level = 6;
    base::WallTime at{};
    static constexpr auto fields() { return list(&StartJournal::at); }
    bool operator==(const StartJournal&) const = default;
};

/// Appends stock.opened for the next books that have none.
struct OpenStock {
    static constexpr std::uint64_t feature_level = 6;
    base::WallTime at{};
    static constexpr auto fields() { return list(&OpenStock::at); }
    bool operator==(const OpenStock&) const = default;
};

/// The order group has the entries up to `cursor`.
struct ConfirmJournal {
    static constexpr std::uint64_t feature_level = 6;
    Cursor cursor;
    static constexpr auto fields() { return list(&ConfirmJournal::cursor); }
    bool operator==(const ConfirmJournal&) const = default;
};

/// Gives a recovered or restored catalog the order group's entries after its confirmed ones. They replace
/// waiting entries that differ.
struct TakeOver {
    static constexpr std::uint64_t feature_level = 6;
    Cursor after;
    std::vector<StoredEntry> entries; ///< with the keys of their orders
    static constexpr auto fields() { return list(&TakeOver::after, &TakeOver::entries); }
    bool operator==(const TakeOver&) const = default;
};

/// Appends shop.restored, and opens the sale. Opens the stock again unless the order group's journal explains
/// it.
struct ResumeJournal {
    static constexpr std::uint64_t feature_level = 6;
    Cursor after;           ///< of the order group
    EntryNumber restored{}; ///< JournalStatus::restored, so that a late or repeated command changes nothing
    EntryNumber first{};    ///< of the new entry
    OrderNumber next_order{};
    base::WallTime at{};
    static constexpr auto fields() {
        return list(&ResumeJournal::after, &ResumeJournal::restored, &ResumeJournal::first,
                    &ResumeJournal::next_order, &ResumeJournal::at);
    }
    bool operator==(const ResumeJournal&) const = default;
};

/// States the shop's time, and how much longer cancellations and erasures by age pause. The catalog keeps the
/// last such statement, so that the pause outlasts restarts, and the next leader notices a long stop.
struct NoteTime {
    static constexpr std::uint64_t feature_level = 10;

    base::WallTime at{};
    std::int64_t pause_seconds = 0; ///< of running time
    EntryNumber restored{};         ///< the last shop.restored that has had its pause
    static constexpr auto fields() {
        return list(&NoteTime::at, &NoteTime::pause_seconds, &NoteTime::restored);
    }
    bool operator==(const NoteTime&) const = default;
};

/// Replaces the settings. Outcome: SettingsSaved, or Outdated unless `settings.version` is the current one.
struct SaveSettings {
    static constexpr std::uint64_t feature_level = 10;

    Settings settings;
    std::vector<std::string> changed = {}; ///< members
    std::uint64_t patch = 0;               ///< a hash of the client's request
    /// The request does not fit these settings. Only its repetition has an outcome other than InvalidCommand.
    bool repeat_only = false;
    ChangeTerms terms = {};
    static constexpr auto fields() {
        using S = SaveSettings;
        constexpr record::Rules own{.read_only = true};
        return list(field("settings", &S::settings, own), field("changed", &S::changed, own), &S::patch,
                    field(&S::repeat_only, own), &S::terms);
    }
    bool operator==(const SaveSettings&) const = default;
};

/// Outcome: StaffChanged or Denied. `terms.author.at` is the time of the change.
struct ChangeStaff {
    static constexpr std::uint64_t feature_level = 10;

    enum class Action : std::uint8_t {
        invite,    ///< `name`, `role`, `code`; a known name gets this role, and keeps its tokens
        sign_in,   ///< exchanges `code` for `token`
        sign_out,  ///< `token`
        remove,    ///< `name`
        mail_link, ///< adds `code` for the person who has `email`
    };
    friend constexpr auto levels_of(Action) { return std::array{10u, 10u, 10u, 10u, 11u}; }

    Action action = Action::invite;
    std::string name = {}, role = {};
    std::string code = {}, token = {}; ///< hashes
    ChangeTerms terms = {};
    std::optional<std::string> email = {}; ///< a hash; an invitation sets it, or removes it if it is empty
    std::string device = {};               ///< the hash of the token with which an owner invites or removes
    static constexpr auto fields() {
        using C = ChangeStaff;
        return list(&C::action, field("name", &C::name, Employee::name_rules),
                    field("role", &C::role, {.level_of = record::level_in<staff_role::words>}),
                    field("code", &C::code, StaffSecret::hash_rules),
                    field("token", &C::token, StaffSecret::hash_rules), &C::terms,
                    field("email", &C::email, {.max = StaffSecret::hash_rules.max, .since = 11}),
                    field(&C::device, {.since = 12, .read_only = true}));
    }
    bool operator==(const ChangeStaff&) const = default;
};

/// Saves or removes one of the owner's pages. Outcome: PageChanged, PageRefused or ConditionFailed. A page
/// that does not exist has version 0.
struct ChangePage {
    static constexpr std::uint64_t feature_level = 10;

    std::string name;
    bool removes = false;
    std::string title = {}, markdown = {};
    ChangeTerms terms = {};
    static constexpr auto fields() {
        using C = ChangePage;
        return list(&C::name, &C::removes, &C::title, &C::markdown, &C::terms);
    }
    bool operator==(const ChangePage&) const = default;

    static void code(auto& codec, auto& self) {
        codec(self.name, self.removes, self.title, self.markdown, self.terms.expected, self.terms);
    }
};

using CatalogCommand =
    std::variant<LoadCatalog, Sell, Update, AddBook, ConfirmSales, ForgetKeys, LimitMemory, RenumberChanges,
                 ContinueOrders, KeyAge, HashKeys, SellAtTotal, MatchQuotedKeys, StartJournal, OpenStock,
                 ConfirmJournal, TakeOver, ResumeJournal, EditBook, ChangeStock, ImportBooks, Reserve,
                 ChangeReservation, ConfirmPayment, ChangeStrayPayment, ChangeOrder, SetShopId, NoteTime,
                 SaveSettings, ChangeStaff, UndoImport, ChangePage, CountInvoicesByYear, SwitchRules,
                 ServeQueues, SellAtCounter, OrderFromSupplier, ReturnToSupplier, ChangeTill, ChangeGiftCard,
                 ImportGiftCards>;

// ---- Commands of the order group ----

/// Records a sale under the number that the catalog group gave it. Repetitions change nothing.
struct RecordOrder {
    Order order;
    static constexpr auto fields() { return list(&RecordOrder::order); }

    bool operator==(const RecordOrder&) const = default;
};

/// Stores the entries, and the orders that they place. InvalidCommand unless the page follows the group's
/// cursor, or begins with a shop.restored that keeps the entries up to there.
struct FollowJournal {
    static constexpr std::uint64_t feature_level = 6;
    JournalPage page;
    base::WallTime at{}; ///< for entries that have no time
    static constexpr auto fields() { return list(&FollowJournal::page, &FollowJournal::at); }
    bool operator==(const FollowJournal&) const = default;
};

/// A follower, such as the one that sends mail, has handled the entries up to `entry`. Its cursor never goes
/// back. An empty `name` is invalid, and so is an entry that the group does not have.
struct AdvanceFollower {
    static constexpr std::uint64_t feature_level = 8;
    static constexpr std::size_t followers_max = 1'000; ///< then the one that is furthest behind is forgotten

    std::string name;
    EntryNumber entry{};
    static constexpr auto fields() {
        return list(field("name", &AdvanceFollower::name, {.min = 1, .max = 100}), &AdvanceFollower::entry);
    }
    bool operator==(const AdvanceFollower&) const = default;
};

/// Whether the owner expects a following backup to run.
struct NoteFollowing {
    static constexpr std::uint64_t feature_level = 11;

    bool followed = false;
    static constexpr auto fields() { return list(&NoteFollowing::followed); }
    bool operator==(const NoteFollowing&) const = default;
};

using OrderCommand =
    std::variant<RecordOrder, FollowJournal, AdvanceFollower, StoreCustomer, ChangeCustomers, ForgetCustomers,
                 SetShopId, ChangeMails, NoteStripeAccount, StoreImage, RemoveImages, NoteFollowing>;

// ---- record::encode() and record::decode(), compiled once ----

std::string encode(const CatalogCommand& command);
std::string encode(const CatalogOutcome& outcome);
std::string encode(const OrderCommand& command);
std::string encode(const OrderOutcome& outcome);

base::result<CatalogCommand> decode_catalog_command(std::string_view bytes);
std::optional<std::uint64_t> level_of_catalog_command(std::string_view bytes); ///< nothing: it is none
base::result<CatalogOutcome> decode_catalog_outcome(std::string_view bytes);
base::result<OrderCommand> decode_order_command(std::string_view bytes);
base::result<OrderOutcome> decode_order_outcome(std::string_view bytes);

} // namespace bookstore::shop
