// Makes a change and enters it into the journal. Also has the commands that concern the journal.

#include <algorithm>

#include "shop/catalog/book_edits.hpp"

namespace bookstore::shop {
namespace {

constexpr std::size_t books_per_opening = 500;
constexpr std::size_t remembered_change_bytes_max = 1'024;

// ---- Making the change of an entry ----

/// Keeps what a remembered outcome lacks of the book's former version.
const StoredBook& put_book(Catalog& catalog, const Book& book, bool described, EntryNumber entry) {
    const StoredBook* old = catalog.inventory.find(book.id);
    if (old != nullptr && catalog.outcomes.bytes(RememberedOutcomes::Kind::change) > 0) {
        Book former = old->book();
        if (described || with_numbers_of(book, former) != former) {
            if (catalog.former_books.size() == FormerBook::count_max)
                catalog.former_books.erase(catalog.former_books.front().version);
            catalog.former_books.put({old->change_number, std::move(former), old->description_hash});
        }
    }
    const std::int64_t more_on_order = book.on_order - (old == nullptr ? 0 : old->on_order);
    const StoredBook& stored = catalog.inventory.put(book, described);
    note_supply(catalog, entry, {book.id, more_on_order});
    return stored;
}

bool is_held(Subject subject) {
    return subject == Subject::reservation || subject == Subject::order || subject == Subject::payment;
}

/// Also for an entry that the journal has not appended yet.
EntryNumber own_number(const Catalog& catalog, const Entry& entry) {
    return entry.number != EntryNumber{} ? entry.number
                                         : EntryNumber{number(catalog.journal.head().number) + 1};
}

bool needs_opening(const ShopRow& shop, const StoredBook& book) {
    return shop.opening != ItemId{} && book.id >= shop.opening && book.change_number <= shop.opening_change;
}

/// Copies that were put aside leave the shelf, so a count from before is outdated: see StockChange::version.
void note_handover(Catalog& catalog, const Entry& entry) {
    using namespace entry_type;
    const bool may_take =
        entry.type == order_shipped || entry.type == order_cancelled || entry.type == order_returned;
    if (!may_take || !entry.stock.empty() || catalog.rules_level() < 13) return;
    const OrderView order = catalog.holdings.order(entry.order).value_or(HeldOrder()).state;
    if (entry.type == order_returned && (entry.returned.empty() || !order.is_open())) return;
    for (const OrderLine& line : order.lines)
        if (const StoredBook* book = catalog.inventory.find(line.item);
            book != nullptr && !order.at_counter && !needs_opening(catalog.shop, *book))
            move_stock(catalog, line.item, 0, true);
}

/// The key of an entry that places an order, as `sales` remembers it.
std::string sold_key(const Catalog& catalog, const Entry& entry) {
    const bool is_reserved = entry.reservation != EntryNumber{} && catalog.shop.packs(entry.number);
    return is_reserved ? Catalog::as_reserved(entry.key) : entry.key;
}

/// Changes the copies that count as received and sold, but not the stock.
void add_sold(Catalog& catalog, ItemId item, std::int64_t copies) {
    const StoredBook* book = catalog.inventory.find(item);
    if (book == nullptr || copies == 0) return;
    const std::int64_t stock = book->stock;
    move_stock(catalog, item, std::abs(copies), copies < 0);
    move_stock(catalog, item, stock - book->stock, copies > 0);
}

/// Follows the change of the order. `sign` is 1, or -1 to take the entry back.
void note_queues(Catalog& catalog, const Entry& entry, std::int64_t sign) {
    for (const QueueDelta& change : entry.queue_deltas())
        catalog.inventory.note_queue(change.item, catalog.holdings.queue(change.item).copies,
                                     sign * change.orderable);
    for (const auto& [item, delta] : entry.shortfall_deltas()) {
        const ShortBook former = catalog.shortfall(item);
        const std::int64_t more = std::max(sign * std::clamp(delta, -amount_max, amount_max), -former.copies);
        const bool mistaken = entry.shortfall && entry.shortfall->mistaken;
        if (former.copies + more > 0)
            catalog.shortfalls.put({item, former.copies + more, mistaken || former.mistaken});
        else if (former.copies > 0)
            catalog.shortfalls.erase(item);
        if (entry.subject() == Subject::order) add_sold(catalog, item, more);
    }
    if (const auto& supply = entry.supply)
        for (const auto& [item, delta] : supply->lines)
            note_supply(catalog,
                        supply->delivery != EntryNumber{} ? supply->delivery : own_number(catalog, entry),
                        {item, sign * std::clamp(delta, -amount_max, amount_max)});
    if (!entry.undone) return;
    // A count after a wrong step has booked its copies as lost or found.
    const Undone& undone = *entry.undone;
    for (const StepLine& moved : undone.lines) {
        if (catalog.counted(moved.item).entry <= undone.entry || moved.shelf == 0) continue;
        add_sold(catalog, moved.item, sign * moved.shelf);
        if (sign > 0) catalog.note(moved.item, &CountedBook::relied_on, entry.number);
    }
}

bool edits_stock(const Entry& entry) {
    return (entry.type == entry_type::stock_changed || entry.type == entry_type::book_changed) &&
           !entry.stock.empty();
}

void note_restocking(Catalog& catalog, const Entry& entry) {
    if (!edits_stock(entry)) return;
    for (const auto& [item, delta] : entry.stock)
        if (delta > 0 && catalog.rules_level() >= 12 && catalog.counted(item).entry != entry.number)
            catalog.note(item, &CountedBook::restocked, entry.number);
}

void note_former_counts(const Catalog& catalog, Entry& entry) {
    if (!entry.undone && !edits_stock(entry)) return;
    std::vector<ItemId> items = entry.undone ? std::vector<ItemId>() : entry.items();
    if (entry.undone) std::ranges::transform(entry.undone->lines, std::back_inserter(items), &StepLine::item);
    std::ranges::transform(items, std::back_inserter(entry.former_counts.emplace().books),
                           [&](ItemId item) { return catalog.counted(item); });
}

void enact(Catalog& catalog, Entry& entry) {
    const Subject subject = entry.subject();
    const bool described =
        entry.type == entry_type::book_added || std::ranges::count(entry.changed, "description") > 0;
    if (is_held(subject))
        enact_holdings(catalog, entry);
    else if (subject == Subject::book && entry.book)
        entry.book->change_number =
            put_book(catalog, *entry.book, described, own_number(catalog, entry)).change_number;
    else
        for (const StockDelta& change : entry.stock)
            move_stock(catalog, change.item, change.delta, subject == Subject::sale);
    if (entry.type == entry_type::order_placed) catalog.sales.add(entry.order, sold_key(catalog, entry));
    if (entry.purchase) enact_purchase(catalog, entry);
    enact_cards(catalog, entry);
    note_handover(catalog, entry);
    note_queues(catalog, entry, 1);
    enact_settings(catalog, entry);
    if (entry.book || entry.import || entry.count) enact_import(catalog, entry);
}

/// Takes back an entry that was never committed. A change to a book stays, but for its copies and its key,
/// and enters the journal when the book is opened again.
void undo(Catalog& catalog, const Entry& entry) {
    take_back_import(catalog, entry);
    undo_cards(catalog, entry);
    if (entry.former_counts)
        for (const CountedBook& former : entry.former_counts->books)
            catalog.counted_books.put(former);
    if (is_held(entry.subject())) {
        undo_holdings(catalog, entry);
    } else if (entry.subject() == Subject::settings) {
        undo_settings(catalog, entry);
    } else if (entry.subject() != Subject::money) {
        if (entry.type == entry_type::stock_opened || entry.stock.empty()) return;
        for (const StockDelta& change : entry.stock)
            move_stock(catalog, change.item, -change.delta, entry.subject() == Subject::sale);
    }
    note_queues(catalog, entry, -1);
    if (entry.type == entry_type::order_placed)
        catalog.sales.erase(sold_key(catalog, entry));
    else
        catalog.outcomes.erase(entry.key);
}

// ---- Opening the stock ----

std::vector<ItemId> changed_books(const Entry& entry) {
    std::vector<ItemId> items = entry.items();
    if (items.empty()) // an order of reserved copies has no deltas
        std::ranges::unique_copy(entry.lines | std::views::transform(&SoldLine::item),
                                 std::back_inserter(items));
    for (const QueueDelta& change : entry.queue_deltas())
        if (change.waiting != 0 && std::ranges::count(items, change.item) == 0) items.push_back(change.item);
    return items;
}

void open_all_again(ShopRow& shop) {
    shop.opening = ItemId{1};
    shop.opening_change = shop.changes;
}

/// A book that has changed since the opening began was opened before that change.
void open_book(Catalog& catalog, const StoredBook& book, base::WallTime at) {
    if (!needs_opening(catalog.shop, book)) return;
    Entry entry;
    entry.at = at;
    entry.type = entry_type::stock_opened;
    entry.stock = {{book.id, book.stock}};
    entry.book = book.book();
    catalog.journal.append(entry);
}

void open_page(Catalog& catalog, base::WallTime at) {
    if (catalog.shop.opening == ItemId{}) return;
    const ItemId after{number(catalog.shop.opening) - 1};
    const auto books = catalog.inventory.all(after, books_per_opening + 1);
    for (const StoredBook* book : books | std::views::take(books_per_opening))
        open_book(catalog, *book, at);
    catalog.shop.opening = books.size() > books_per_opening ? books.back()->id : ItemId{};
}

/// Sales from before the journal get entries without deltas: the opened stock lacks their copies already.
void enter_unconfirmed_sales(Catalog& catalog) {
    for (const SaleRow& sale : catalog.sales.unconfirmed().rows()) {
        Entry entry = entry_of(sale.order());
        catalog.journal.append(entry);
    }
    catalog.sales.confirm({OrderNumber{}, catalog.shop.orders});
}

/// The order group has a journal, so it has every committed sale from before it, and has confirmed those.
void undo_unconfirmed_sales(Catalog& catalog) {
    while (!catalog.sales.unconfirmed().empty()) {
        const Order sale = catalog.sales.unconfirmed().front().order();
        for (const SoldLine& line : sale.lines)
            move_stock(catalog, line.item, line.quantity, true);
        catalog.sales.confirm({sale.number, sale.number});
        catalog.sales.erase(sale.key);
    }
}

void take_over(Catalog& catalog, const StoredEntry& taken) {
    if (catalog.journal.continues_with(taken.cursor())) return catalog.journal.confirm(taken.cursor());
    while (catalog.journal.waiting_count() > 0) {
        undo(catalog, catalog.journal.take_back());
        open_all_again(catalog.shop);
    }
    // The lost catalog had the same limits, so it had forgotten these keys.
    using enum RememberedOutcomes::Kind;
    if (catalog.sales.bytes() >= catalog.shop.memory_max() + remembered_key_bytes)
        catalog.sales.forget(catalog.sales.forgettable(catalog.shop.orders, 1));
    if (catalog.outcomes.bytes(change) >= catalog.changes_bytes_max() + remembered_change_bytes_max)
        catalog.outcomes.forget(change, catalog.outcomes.forgettable(change, catalog.shop.outcomes, 1));

    Entry entry = taken.entry;
    enact(catalog, entry);
    note_restocking(catalog, entry);
    // The entry does not say whether copies were gone. They can have been only if it has emptied the shelf.
    if (entry.import && (entry.import->undoes != EntryNumber{} || entry.import->replaces != EntryNumber{}))
        for (const ItemId item : entry.items())
            if (const StoredBook* book = catalog.inventory.find(item);
                book != nullptr && book->stock + held_copies(catalog, *book) == 0)
                note_gone(catalog, item);
    catalog.journal.skip_to(taken.cursor());
    // The order group may have been in the middle of an opening.
    if (entry.type == entry_type::stock_opened || entry.type == entry_type::shop_restored)
        open_all_again(catalog.shop);

    const bool has_own_row = entry.subject() == Subject::sale || entry.subject() == Subject::reservation;
    if (has_own_row || !is_idempotency_key(entry.key)) return;
    catalog.outcomes.erase(entry.key);
    const CatalogOutcome outcome =
        entry.subject() == Subject::order ? OrderChanged{entry.number} : outcome_of(catalog, entry);
    catalog.outcomes.add_change(entry.key, entry.at, {entry.request, outcome});
}

} // namespace

void move_stock(Catalog& catalog, ItemId item, std::int64_t delta, bool sale) {
    const StoredBook* book = catalog.inventory.find(item);
    if (book == nullptr) return;
    const std::int64_t room = amount_max - book->stock;
    catalog.inventory.move(item, std::clamp(delta, -book->stock, sale ? std::min(room, book->sold) : room),
                           sale);
}

Entry entry_of(Order order) {
    Entry entry;
    entry.at = order.at;
    entry.type = entry_type::order_placed;
    entry.order = order.number;
    entry.total = order.total;
    entry.key = std::move(order.key);
    entry.lines = std::move(order.lines);
    return entry;
}

EntryNumber coming_number(const Catalog& catalog, const Entry& entry) {
    std::uint64_t next = number(catalog.journal.head().number) + 1;
    for (const ItemId item : changed_books(entry))
        if (const StoredBook* book = catalog.inventory.find(item);
            book != nullptr && needs_opening(catalog.shop, *book))
            ++next;
    return EntryNumber{next};
}

void publish(Catalog& catalog, Entry& entry, bool reserves) {
    INVARIANT(record::level_in<entry_type::words>(entry.type) <= feature_level);
    if (catalog.shop.opening != ItemId{}) {
        for (const ItemId item : changed_books(entry))
            if (const StoredBook* book = catalog.inventory.find(item)) open_book(catalog, *book, entry.at);
    }
    if (reserves || entry.import || entry.count || is_held(entry.subject())) { // rows refer to the entry
        entry.number = EntryNumber{number(catalog.journal.head().number) + 1};
        if (reserves) entry.reservation = entry.number;
    }
    if (catalog.rules_level() >= 12) note_former_counts(catalog, entry);
    if (entry.till) entry.till->level_15 = catalog.rules_level() >= 15;
    enact(catalog, entry);
    if (catalog.shop.journal) catalog.journal.append(entry);
    note_restocking(catalog, entry);
    const bool may_move_embargo = std::ranges::count(entry.changed, "published") > 0;
    if (catalog.holdings.queues().empty() && catalog.shortfalls.empty() && !may_move_embargo) return;
    catalog.touched.at = entry.at;
    for (const ItemId item : changed_books(entry))
        if ((catalog.holdings.queues().contains(item) || catalog.shortfall(item).copies > 0 ||
             (may_move_embargo && outdated_embargo(catalog, item, catalog.touched.day))) &&
            std::ranges::count(catalog.touched.items, item) == 0)
            catalog.touched.items.push_back(item);
}

CatalogOutcome decide(Catalog& catalog, const StartJournal& start) {
    if (catalog.shop.journal) return Done{};
    if (!catalog.is_open() || catalog.is_waiting()) return NotReady{};
    catalog.shop.journal = true;
    open_all_again(catalog.shop);
    open_page(catalog, start.at);
    enter_unconfirmed_sales(catalog);
    return Done{};
}

CatalogOutcome decide(Catalog& catalog, const OpenStock& open) {
    if (catalog.is_waiting()) return NotReady{};
    if (catalog.journal.is_full()) return MemoryFull{};
    open_page(catalog, open.at);
    return Done{};
}

CatalogOutcome decide(Catalog& catalog, const ConfirmJournal& confirm) {
    catalog.journal.confirm(confirm.cursor);
    catalog.holdings.forget_ordered(catalog.shop.confirmed);
    return Done{};
}

CatalogOutcome decide(Catalog& catalog, const TakeOver& take) {
    if (!catalog.is_waiting() || take.after != catalog.journal.confirmed()) return InvalidCommand{};
    EntryNumber last = take.after.number;
    for (const auto& [entry, hash] : take.entries) {
        if (entry.number <= std::exchange(last, entry.number) || record::check(entry))
            return InvalidCommand{};
        if (entry.book && entry.book->id == ItemId{}) return InvalidCommand{};
    }
    if (!std::exchange(catalog.shop.journal, true)) {
        undo_unconfirmed_sales(catalog);
        open_all_again(catalog.shop);
    }
    for (const StoredEntry& entry : take.entries)
        take_over(catalog, entry);
    catalog.holdings.forget_ordered(catalog.shop.confirmed);
    return Done{};
}

CatalogOutcome decide(Catalog& catalog, const ResumeJournal& resume) {
    ShopRow& shop = catalog.shop;
    if (!catalog.is_open()) return NotReady{};
    if (resume.restored != shop.restored ||
        resume.first <= std::max(resume.after.number, catalog.journal.head().number) ||
        number(resume.first) > entry_number_max / 4 * 3 || resume.next_order == OrderNumber{} ||
        resume.next_order > OrderNumber{order_number_max / 2})
        return InvalidCommand{};
    const bool explained = std::exchange(shop.journal, true) && shop.opening == ItemId{} &&
                           resume.after == catalog.journal.head();
    const bool may_have_lost = catalog.is_waiting();
    shop.open = ShopRow::Open::yes;
    shop.orders = std::max(shop.orders, OrderNumber{number(resume.next_order) - 1});
    shop.restored = resume.first;

    Entry entry;
    entry.number = resume.first;
    entry.at = resume.at;
    entry.type = entry_type::shop_restored;
    entry.kept = resume.after.number;
    resume_staff(catalog, entry);
    if (!explained) restate_settings(catalog, entry);
    if (!explained && catalog.rules_level() >= 14) entry.till = TillFacts{.after_gap = true};
    catalog.journal.append(entry);
    if (!explained) {
        restate_pages(catalog, resume.at);
        restate_cards(catalog, resume.at);
        open_all_again(shop);
    }
    if (may_have_lost) hold_cards(catalog, resume.at);
    open_page(catalog, resume.at);
    enter_unconfirmed_sales(catalog);
    return Done{};
}

} // namespace bookstore::shop
