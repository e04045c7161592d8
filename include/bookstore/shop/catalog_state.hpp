#pragma once
/// \file
/// The catalog group's state machine: books, stock, keys, and the entries that the order group has yet to
/// store.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <bookstore/platform/record/machine.hpp>
#include <bookstore/shop/commands.hpp>

namespace bookstore::shop {

/// Keeps data outside the state machine, such as a title index, in step with the books.
class InventoryObserver {
public:
    virtual ~InventoryObserver() = default;
    /// A command or load() added `book`. A book whose title, topic, ISBN, details or listing changes is
    /// removed, and added again. Its address stays the same until inventory_cleared().
    virtual void book_added(const StoredBook& book) = 0;
    /// `book` is as it was added, but for its numbers.
    virtual void book_removed(const StoredBook& book) = 0;
    /// The cost has changed, and the book was not removed for it.
    virtual void cost_changed(const StoredBook& /*book*/, std::int64_t /*former*/) {}
    /// All books were removed. Returns the observer's old data, like StateMachine::clear().
    virtual std::shared_ptr<void> inventory_cleared() = 0;
};

/// Indexes into CatalogState::tables().
enum CatalogTable : std::uint8_t {
    books_table,
    sales_table,
    confirmed_table,
    sold_keys_table,
    outcomes_table,
    shop_table,
    waiting_entries_table,
    confirmed_entries_table,
    former_books_table,
    descriptions_table,
    reservations_table,
    held_orders_table,
    stray_payments_table,
    settings_table,
    staff_table,
    imports_table,
    withdrawn_books_table,
    pages_table,
    invoice_counts_table,
    packed_orders_table,
    plain_tariff_table,
    counted_books_table,
    kept_changes_table,
    shortfalls_table,
    waiting_counts_table,
    supply_histories_table,
    gift_cards_table,
};

/// A limit of the whole shop refuses requests when `used` reaches `max`. A `max` of 0 means no limit.
struct LimitUse {
    std::string_view name;
    std::uint64_t used = 0, max = 0;
};

struct Catalog;

/// Thread: the event loop. References to books are valid until the next apply, load or clear. A command takes
/// O(log n) time for each line, key and book in it.
///
/// Tables, which operators read with sqlite3:
///   books(id, title, topic, cost, stock, sold, received, version, isbn, details, description_hash,
///         description_key, unlisted, reserved, orderable, waiting, details_version, minimum, on_order,
///         at_counter, untracked)
///       received = stock + sold + reserved, counted separately as a check. `details` is JSON. The columns
///       after `version` appear with the first book that needs them.
///   descriptions(key, description)
///       on disk only. The key is the version at which a book got the text. Replaced texts stay.
///   sales(number, key, at, total, lines)
///       sales before the journal whose order is perhaps not recorded yet, by its number. `lines` has a line
///       of text per item, e.g. "3 x 2 @ 300 Xen and the Art of Surviving Graduate School" (item x quantity @
///       cost title)
///   confirmed_sales(number, key, at, total, lines)
///       the other sales before the journal that are remembered. For `restore`, if the order group has lost
///       their orders.
///   sold_keys(number, hash)
///       XXH3 of the idempotency key of each remembered sale, confirmed or not. After SwitchRules, the key
///       of a reservation is hashed without quotes, behind "reservation ".
///   outcomes(number, key, at, kind, outcome)
///       refusal   of a purchase: out of stock, an unknown item or another total; e.g. "3 x 2, 1 left"
///       change    of a book, made with an idempotency key; e.g. "request 8129: 3 x 7 @ 300, version 42"
///       In rows added after HashKeys, `key` is "hash " and the XXH3 of the key, and `at` of a refusal is
///       rounded down to the hour.
///   shop(name, value)
///       parts     loaded parts of the first catalogue
///       open      1 when it is complete; 2 while nothing is sold, until ContinueOrders or ResumeJournal
///       orders    number of the last sale
///       outcomes  number of the last row of `outcomes`
///       changes   last change number
///       memory    limit for remembered outcomes in bytes
///       hash_keys 1 after HashKeys
///       quoted_keys 1 after MatchQuotedKeys
///       shop_id, shop_id_after   the ShopId
///       age_sales, age_outcomes, age_seconds, age_entries   the last KeyAge
///       noted_ms, pause_seconds, noted_restore   the last NoteTime
///       journal   1 when the journal has started
///       confirmed, confirmed_hash   the cursor that the order group has confirmed
///       forgotten the last entry that has left the disk
///       restored  the last shop.restored
///       opening, opening_change   books from this id on with at most this version lack their stock.opened
///       descriptions_digest   the part of the digest that the table `descriptions` has
///       invoices_by_year   1 after CountInvoicesByYear
///       packed_from   the first entry after SwitchRules
///       release_0_4, knows_awaited   1 after SwitchRules::level_12 and SwitchRules::is_last_page
///       conditions_from   books below this id may have been imported without their condition or volume
///       invoice_restore   the last shop.restored before the last invoice
///       invoice_year, invoice_count   the last series from before CountInvoicesByYear, and its last number
///       dropped   the last entry of any row that has left the next three tables
///   reservations(id, key, at, expires_at, lines, total, checkout, status, session, ...)
///       the open ones, and the others of the retention time. After SwitchRules, one that has become an order
///       leaves when the order group has confirmed that.
///   held_orders(number, entry, client, state), packed_orders(number, entry, client, state)
///       open orders, and those with a recent change. `state` is JSON in the first table. The second has the
///       orders that were placed or changed after SwitchRules, encoded and without their key and settings.
///   plain_tariff(entry, value)
///       at most one row, with the key 1: SwitchRules::plain_tariff
///   stray_payments(id, at, payment_id, amount, currency, status, reason, refund, entry)
///       payments without an order: the unmatched ones, and the last 1,000 others
///   imports(id, at, by, added, updated, reverted, kept, last, pending, undone, purpose, checksum)
///       the last 1,000 imports
///   withdrawn_books(id, import, staying)
///       books that are unlisted because their import was undone
///   counted_books(id, entry, relied_on, restocked)
///       the last count of each book, which no undoing of an earlier import reverses
///   kept_changes(id, changes)
///       values of undone imports that a later import had replaced
///   shortfalls(id, copies, mistaken)
///       books whose open orders have yet to give up copies
///   waiting_counts(id, orders)
///       the unpaid waiting orders that a client has placed on one day; `id` has the day and Quota::client
///   supply_histories(id, after, copies, changes)
///       the latest orders and deliveries of each book that was ever on order
///   gift_cards(card, hash, last4, balance, first_hash)
///       every gift card ever issued. The hashes are truncated SHA-256 of its present and its first code.
///   waiting_entries(number, hash, entry)
///       entries that the order group perhaps does not have yet, encoded
///   confirmed_entries(last, page)
///       the others of the retention time, in encoded pages. For an order group that has lost them.
///   former_books(version, book, description_hash)
///       the last books before a correction, for the outcomes of repeated changes
///   settings(entry, value), staff(entry, value)
///       JSON. The last row counts; the others are there in case a waiting entry is taken back.
///   pages(entry, value)
///       JSON. The last row names all of the owner's pages, and the last row with each name has its text.
///   invoice_counts(year, count)
///       the last number of each other year since `invoice_restore`
class CatalogState final : public record::Machine {
public:
    /// When waiting entries take this much memory, decisions get MemoryFull.
    static constexpr std::size_t journal_bytes_max = 64u << 20;
    /// When reservations and held orders take this much memory, new reservations get MemoryFull. After
    /// SwitchRules they may take half of memory_max(), if that is more.
    static constexpr std::size_t holdings_bytes_max = 128u << 20;

    /// `observer` may be null, and outlives the state.
    explicit CatalogState(InventoryObserver* observer = nullptr);
    ~CatalogState() override;

    std::string apply(std::string_view command) override;
    void apply_without_result(std::string_view command) override;
    CatalogOutcome apply(const CatalogCommand& command);
    std::optional<std::uint64_t> feature_level_of(std::string_view command) const override;
    std::shared_ptr<void> clear() override;
    std::span<const base::Table> tables() const override;

    bool open() const;               ///< the first catalogue is complete
    std::uint64_t next_part() const; ///< the LoadCatalog::part expected next
    std::size_t size() const;        ///< number of books
    const StoredBook* find(ItemId item) const;
    /// The books with this ISBN of 13 digits, listed or not, by id.
    std::vector<const StoredBook*> with_isbn(std::string_view isbn) const;
    /// Listed or not, in any case; null if there is none.
    const StoredBook* with_sku(std::string_view sku) const;
    /// A few other listed books with the ISBN of `book`, or with its title and authors, by id.
    std::vector<const StoredBook*> variants_of(const StoredBook& book) const;
    /// Selects the row with the description of `book`, which has one. The text is the row's last value.
    static base::Selection select_description(const StoredBook& book);
    std::uint64_t last_change() const;    ///< last change number used
    std::int64_t sold(ItemId item) const; ///< copies sold ever; 0 for an unknown item
    /// The outcome that `import` would have, without new ids.
    CatalogOutcome preview(const ImportBooks& import) const;
    CatalogOutcome preview(const ImportGiftCards& import) const;
    std::vector<ImportRecord> imports() const; ///< the newest first

    /// At most `limit` listed books with ids above `after`, by id; of all topics or of one.
    std::vector<const StoredBook*> page(std::optional<std::string_view> topic, ItemId after,
                                        std::size_t limit) const;
    std::vector<const StoredBook*> unlisted(ItemId after, std::size_t limit) const;
    std::size_t listed_count() const;
    /// At most `limit` ids of listed books, without the lowest `skipped` ones. Takes O(skipped + limit) time.
    std::vector<ItemId> listed_ids(std::size_t skipped, std::size_t limit) const;
    /// Listed or not.
    std::vector<const StoredBook*> all(ItemId after, std::size_t limit) const;
    /// At most `limit` topics of listed books that sort after `after`, in the order of their bytes.
    std::vector<std::string_view> topics(std::string_view after, std::size_t limit) const;

    /// At most `limit` sales with numbers up to `until` whose orders are perhaps not recorded yet, by number.
    std::vector<Order> unconfirmed(OrderNumber until, std::size_t limit) const;
    std::size_t unconfirmed_count() const; ///< of those sales, and of waiting entries
    OrderNumber first_unconfirmed() const; ///< 0: none
    OrderNumber last_order() const;        ///< number of the last sale
    /// Nothing is sold until ContinueOrders or ResumeJournal.
    bool waits_for_order_number() const;
    /// It waits, and the order group may have later entries. Nothing is changed or shown meanwhile.
    bool may_be_outdated() const;

    /// Quoted, or the refusal that a purchase would get.
    CatalogOutcome quote(const std::vector<Line>& lines, const Tariff& tariff, const Waits& waits = {}) const;
    /// Like quote(), with the tariff, the waits, the costs, the terms and the day of `checkout`.
    CatalogOutcome quote_checkout(const std::vector<Line>& lines, const NewCheckout& checkout) const;
    const Reservation* find_reservation(EntryNumber id) const;
    const Reservation* find_reservation(std::string_view key) const;
    /// The order that the reservation with this key has become after SwitchRules, or 0.
    OrderNumber order_of_reservation(std::string_view key) const;
    /// Whether the outcome of `command` would be CustomerNeeded.
    bool needs_only_customer(const Reserve& command) const;
    /// At most `limit` open reservations that have a session, by id.
    std::vector<Reservation> payable(EntryNumber after, std::size_t limit) const;
    std::vector<StrayPayment> stray_payments(EntryNumber after, std::size_t limit) const;
    /// At most `limit` commands for the reservations and unpaid orders whose time is over.
    std::vector<CatalogCommand> expiries(base::WallTime now, std::size_t limit) const;
    /// At most `limit` books above `after` that orders wait for, listed or not, by id.
    std::vector<const StoredBook*> awaited(ItemId after, std::size_t limit) const;
    bool needs_serving(const StoredBook& book) const; ///< see ServeQueues
    /// Returns up to `limit` ids of books in open orders, ascending and above `after`.
    std::vector<ItemId> ordered_items(ItemId after, std::size_t limit) const;
    /// Whether an open order records an embargo that differs from the book's embargo as of `day`.
    bool has_outdated_embargo(ItemId item, ShopDay day) const;

    /// Quoted with its `facts`, or the refusal that the sale would get. Its payments count only if it has
    /// any.
    CatalogOutcome quote(const SellAtCounter& sale) const;
    std::optional<CardStatus> find_card(const CardCode& code) const;
    /// Whether gift cards are on hold after a restore. The hold lasts until an owner releases all cards.
    bool holds_cards() const;
    /// At most `limit` gift cards above `after`, by number; all, or those whose code ends in `last4`.
    std::vector<CardStatus> gift_cards(CardNumber after, std::string_view last4, std::size_t limit) const;
    std::int64_t outstanding() const; ///< the sum of all gift cards' balances
    NoteTime time_note() const;       ///< the last one that was applied, or the default value

    const Settings* settings() const; ///< null until the first save
    Staff staff() const;
    std::vector<const OwnerPage*> owner_pages() const; ///< by name
    const OwnerPage* owner_page(std::string_view name) const;

    ShopId shop_id() const;
    JournalStatus journal() const;
    std::size_t journal_bytes() const; ///< of waiting entries
    /// The waiting entries after the one with the number `after`; from the first, if none has it. An empty
    /// page at the head when `after` is not below it.
    JournalPage waiting_entries(EntryNumber after) const;
    /// Like waiting_entries(), but the page begins with the entries above `after` in `stored`, which are rows
    /// of the table confirmed_entries. It ends within one change of an order only if it holds nothing else.
    /// Throws std::runtime_error when a row is invalid.
    JournalPage entries_after(EntryNumber after, const std::vector<base::Row>& stored) const;
    /// The disk has confirmed entries.
    bool keeps_entries() const;

    /// Remembered purchases, refusals and keyed changes.
    std::size_t outcome_count() const;
    std::uint64_t last_outcome() const; ///< number of the last refusal or keyed change
    /// Remembered outcomes use about this much memory at most; the same on every replica. A sixteenth of it
    /// is for refusals, which clients can cause at will, and an eighth for keyed changes. A request that
    /// needs more gets MemoryFull.
    std::uint64_t memory_max() const;
    std::uint64_t sales_bytes() const;     ///< at memory_max(), new purchases are refused
    std::optional<KeyAge> key_age() const; ///< the last one that was applied
    bool hashes_keys() const;              ///< HashKeys was applied
    bool matches_quoted_keys() const;      ///< MatchQuotedKeys was applied
    bool counts_invoices_by_year() const;  ///< CountInvoicesByYear was applied
    bool has_invoices() const;             ///< of the present series, apart from tests
    std::uint64_t rules_level() const;     ///< see SwitchRules; 10 before the first
    /// `in_force` has the limits for strangers.
    std::vector<LimitUse> limits(const Settings& in_force) const;
    /// Refusals use more than half of their memory.
    bool crowded_by_refusals() const;
    /// A command that forgets at most `limit` outcomes of each kind, the oldest, numbered up to `until`. The
    /// default value: there are none.
    ForgetKeys forgettable(const ForgetKeys& until, std::size_t limit) const;

    /// Aborts when a row is invalid, or an index or the digest differs from the rows. For tests.
    void check_tables() const;
    /// Also aborts when rows contradict each other. Reads everything; for tests.
    void check_invariants() const;

private:
    const record::Tables& contents() const override;

    std::unique_ptr<Catalog> impl_;
};

} // namespace bookstore::shop
