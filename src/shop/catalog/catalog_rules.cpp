// The effects of the catalog commands: a function decide() for each. Those that concern the journal are in
// journal_rules.cpp, changes to books in book_rules.cpp, and reservations and orders in checkout_rules.cpp.

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <bookstore/shop/quoted_key.hpp>

#include "shop/catalog/book_edits.hpp"
#include "shop/money/arithmetic.hpp"

namespace bookstore::shop {
namespace {

using Kind = RememberedOutcomes::Kind;

// ---- Keys ----

bool is_known_key(const Catalog& catalog, std::string_view key) {
    return catalog.sales.find(key) || catalog.outcomes.find(key);
}

/// The other form of `key`, if only that one is remembered.
std::optional<std::string> remembered_form(const Catalog& catalog, const std::string& key) {
    if (!catalog.shop.quoted_keys) return std::nullopt;
    auto other = other_form(key);
    return other && is_known_key(catalog, *other) && !is_known_key(catalog, key) ? std::move(other)
                                                                                 : std::nullopt;
}

/// Gives each of `books`, which differ in their ids, the texts that it had at its version.
void complete_books(const Catalog& catalog, std::vector<Updated>& books) {
    std::map<ItemId, Updated*> outdated;
    std::uint64_t oldest = UINT64_MAX;
    for (Updated& one : books) {
        const StoredBook* current = catalog.inventory.find(one.book.id);
        INVARIANT(current != nullptr);
        one = {with_numbers_of(current->shown(), one.book), current->description_hash};
        if (one.book.change_number == current->change_number) continue;
        outdated.emplace(one.book.id, &one);
        oldest = std::min(oldest, one.book.change_number);
    }
    for (const FormerBook& former : catalog.former_books.rows_from(oldest)) {
        const auto found = outdated.find(former.book.id);
        if (found == outdated.end() || former.version < found->second->book.change_number) continue;
        *found->second = {with_numbers_of(without_supply(former.book), found->second->book),
                          former.description_hash};
        outdated.erase(found);
    }
}

/// A remembered outcome has only the numbers of its books. This adds the rest.
CatalogOutcome with_books(const Catalog& catalog, CatalogOutcome outcome) {
    const auto complete = [&](const Book& numbers) {
        std::vector<Updated> books{{numbers}};
        complete_books(catalog, books);
        return books.front();
    };
    if (auto* one = std::get_if<Updated>(&outcome)) *one = complete(one->book);
    if (auto* refused = std::get_if<UpdateRefused>(&outcome)) refused->book = complete(refused->book).book;
    if (auto* several = std::get_if<StockChanged>(&outcome)) {
        std::vector<Updated> books(several->books.size());
        std::ranges::transform(several->books, books.begin(), [](const Book& book) { return Updated{book}; });
        complete_books(catalog, books);
        std::ranges::transform(books, several->books.begin(), &Updated::book);
    }
    if (auto* changed = std::get_if<TotalChanged>(&outcome))
        for (SoldLine& line : changed->lines)
            if (const StoredBook* book = catalog.inventory.find(line.item)) line.title = book->title;
    return outcome;
}

CatalogOutcome decide(Catalog& catalog, const ForgetKeys& forget) {
    catalog.sales.forget(forget.sales);
    catalog.outcomes.forget(Kind::refusal, forget.refusals);
    catalog.outcomes.forget(Kind::change, forget.changes);
    catalog.journal.forget(forget.entries);
    catalog.holdings.forget(catalog.shop.forgotten);
    while (catalog.outcomes.bytes(Kind::change) == 0 && !catalog.former_books.empty())
        catalog.former_books.erase(catalog.former_books.front().version);
    return Done{};
}

CatalogOutcome decide(Catalog& catalog, const KeyAge& age) {
    ShopRow& shop = catalog.shop;
    if (age.sales > shop.orders || age.outcomes > shop.outcomes ||
        age.entries > catalog.journal.head().number || age.seconds > ShopRow::age_seconds_max)
        return InvalidCommand{};
    shop.age_sales = age.sales;
    shop.age_outcomes = age.outcomes;
    shop.age_seconds = age.seconds;
    shop.age_entries = age.entries;
    return Done{};
}

CatalogOutcome decide(Catalog& catalog, const NoteTime& note) {
    ShopRow& shop = catalog.shop;
    const auto ms = static_cast<std::int64_t>(note.at);
    if (ms <= 0 || std::cmp_greater(ms, change_number_max) || note.pause_seconds < 0 ||
        note.pause_seconds > ShopRow::age_seconds_max || note.restored != shop.restored)
        return InvalidCommand{};
    shop.noted_ms = ms;
    shop.pause_seconds = note.pause_seconds;
    shop.noted_restore = note.restored;
    return Done{};
}

CatalogOutcome decide(Catalog& catalog, const HashKeys&) {
    catalog.shop.hash_keys = true;
    return Done{};
}

CatalogOutcome decide(Catalog& catalog, const MatchQuotedKeys&) {
    catalog.shop.quoted_keys = true;
    return Done{};
}

CatalogOutcome decide(Catalog& catalog, const CountInvoicesByYear&) {
    catalog.shop.invoices_by_year = true;
    return Done{};
}

void recall_awaited(Holdings& holdings, const AwaitedCopies& first) {
    std::optional<HeldOrder> held = holdings.order(first.order);
    if (!held || held->state.took_no_stock || held->state.lines.size() != first.copies.size()) return;
    for (std::size_t i = 0; i < first.copies.size(); ++i)
        if (OrderLine& line = held->state.lines[i]; first.copies[i] > 0 && line.waiting == 0 && !line.awaited)
            line.awaited = first.copies[i];
    holdings.put(std::move(*held));
}

CatalogOutcome decide(Catalog& catalog, const SwitchRules& command) {
    if (record::check(command)) return InvalidCommand{};
    if (!catalog.file_tariff.empty()) catalog.file_tariff.erase(EntryNumber{1});
    if (command.plain_tariff) catalog.file_tariff.put({EntryNumber{1}, *command.plain_tariff});
    if (command.level_12 && !std::exchange(catalog.shop.level_12, true))
        for (const WithdrawnBook& row : catalog.withdrawn_books.rows())
            if (row.staying == 0) catalog.withdrawn_books.put({row.id, row.import, WithdrawnBook::none});
    if (command.level_13) catalog.shop.level_13 = true;
    if (command.level_14) catalog.shop.level_14 = true;
    if (command.level_15) catalog.shop.level_15 = true;
    for (const AwaitedCopies& first : command.awaited)
        recall_awaited(catalog.holdings, first);
    if (command.is_last_page) catalog.shop.knows_awaited = true;
    CatalogOutcome outcome =
        command.level_12 && !catalog.shop.knows_awaited ? CatalogOutcome(Outdated{}) : Done{};
    if (catalog.holdings.packs_orders()) return outcome;
    catalog.shop.packed_from = EntryNumber{number(catalog.journal.head().number) + 1};
    if (!catalog.imports.empty())
        catalog.shop.conditions_from = catalog.inventory.next_free().value_or(ItemId{});
    return outcome;
}

CatalogOutcome decide(Catalog& catalog, const SetShopId& command) {
    if (catalog.shop.shop_id != 0) return Done{};
    catalog.shop.shop_id = command.id.value;
    catalog.shop.shop_id_after = command.id.after;
    return Done{};
}

CatalogOutcome decide(Catalog& catalog, const LimitMemory& limit) {
    if (limit.bytes == 0 || limit.bytes > INT64_MAX) return InvalidCommand{};
    catalog.shop.memory = limit.bytes;
    return Done{};
}

// ---- Sales ----

/// `refusal` lists items of `lines` in the same order.
std::vector<RefusedLine> refused_lines(const std::vector<Line>& lines, const OutOfStock& refusal) {
    std::vector<RefusedLine> refused;
    auto shortage = refusal.items.begin();
    for (const Line& line : lines) {
        refused.push_back({line});
        if (shortage != refusal.items.end() && shortage->item == line.item)
            refused.back().left = shortage++->stock;
    }
    return refused;
}

std::vector<RefusedLine> refused_lines(const std::vector<Line>& lines, const UnknownItem& unknown) {
    std::vector<RefusedLine> refused;
    refused.reserve(lines.size());
    for (const Line& line : lines)
        refused.push_back({line, std::nullopt, line.item == unknown.item});
    return refused;
}

std::vector<RefusedLine> refused_lines(const std::vector<Line>& /*lines*/, const TotalChanged& changed) {
    std::vector<RefusedLine> refused;
    refused.reserve(changed.lines.size());
    for (const SoldLine& line : changed.lines)
        refused.push_back({{line.item, line.quantity}, std::nullopt, false, line.cost});
    refused.front().total = changed.total;
    return refused;
}

CatalogOutcome refuse(Catalog& catalog, const Sell& sell, const auto& refusal) {
    if (catalog.outcomes.bytes(Kind::refusal) >= catalog.refusals_bytes_max()) return MemoryFull{};
    catalog.outcomes.add_refusal(sell.key, sell.at, refused_lines(sell.lines, refusal));
    return refusal;
}

/// For a key that is not remembered. Remembers a refusal.
PricedLines price_or_refuse(Catalog& catalog, const Sell& sell, ExpectedTotal total,
                            const Waits& waits = {}) {
    PricedLines priced = price_lines(catalog, sell.lines, waits);
    if (auto* lines = std::get_if<std::vector<SoldLine>>(&priced)) {
        if (!total || total->for_books() == total_of(*lines)) return priced;
        TotalChanged changed{std::move(*lines)};
        // Postage and tax may change before the request is repeated.
        if (catalog.rules_level() >= 13) changed.total = total_of(changed.lines) + total->extras;
        return refuse(catalog, sell, changed);
    }
    const auto& refusal = std::get<CatalogOutcome>(priced);
    if (const auto* unknown = std::get_if<UnknownItem>(&refusal)) return refuse(catalog, sell, *unknown);
    return refuse(catalog, sell, std::get<OutOfStock>(refusal));
}

/// The request hash that is stored when a purchase is refused with a question. It covers only the lines.
std::uint64_t hash_of_lines(const Sell& sell) {
    return request_hash(Sell{"", sell.lines});
}

/// The answer to a request whose `key` has a remembered outcome.
std::optional<CatalogOutcome> refuse_again(Catalog& catalog, const std::string& key, const Sell& sell,
                                           ExpectedTotal total) {
    auto remembered = catalog.outcomes.find(key);
    if (!remembered) return std::nullopt;
    if (remembered->request) return repeat_refusal(catalog, key, hash_of_lines(sell));
    if (!same_lines(remembered->lines, sell.lines)) return KeyReused{};
    const auto* changed = std::get_if<TotalChanged>(&remembered->outcome);
    if (changed != nullptr &&
        (!total || total->whole == changed->total.value_or(total_of(changed->lines) + total->extras)))
        return KeyReused{};
    // Another attempt may be as recent as this one, so keep the refusal as long as a new one.
    catalog.outcomes.renew_refusal(key);
    return with_books(catalog, std::move(remembered->outcome));
}

CatalogOutcome sell_new(Catalog& catalog, const Sell& sell, ExpectedTotal total,
                        const std::optional<Tariff>& tariff) {
    PricedLines priced = price_or_refuse(catalog, sell, total);
    if (auto* refusal = std::get_if<CatalogOutcome>(&priced)) return std::move(*refusal);
    Order sale{OrderNumber{number(catalog.shop.orders) + 1}, sell.key, sell.at,
               std::get<std::vector<SoldLine>>(std::move(priced)), 0};
    if (auto asked = question_of_purchase(catalog, sale.lines, sell.day, sell.at))
        return sell.day == ShopDay{}
                   ? *asked
                   : remember_refusal(catalog, sell.key, sell.at, {hash_of_lines(sell), *asked});
    sale.total = total_of(sale.lines);
    if (catalog.sales.bytes() >= catalog.shop.memory_max() || catalog.journal.is_full()) return MemoryFull{};

    if (!catalog.shop.journal) catalog.sales.keep_unconfirmed(sale);
    Entry entry = entry_of(std::move(sale));
    if (tariff) {
        entry.taxed = taxation_of(catalog, entry.lines, *tariff);
        entry.total = total_of(entry.lines) + sum_of(entry.taxed->added_tax);
    }
    entry.stock.reserve(sell.lines.size());
    for (const Line& line : sell.lines)
        entry.stock.push_back({line.item, -line.quantity});
    publish(catalog, entry);
    return Sold{entry.order, std::move(entry.lines), entry.total.value_or(0), entry.at, entry.number};
}

CatalogOutcome sell_again(Catalog& catalog, const Sell& sell, ExpectedTotal total, OrderNumber number) {
    if (MUTANT("takes-copies-again"))
        for (const Line& line : sell.lines)
            if (const StoredBook* book = catalog.inventory.find(line.item);
                book && book->stock >= line.quantity)
                catalog.inventory.move(line.item, -line.quantity, true);
    const SaleRow* row = catalog.sales.unconfirmed().find(number);
    const auto entry = catalog.journal.find_waiting(number);
    if (row == nullptr && !entry) return AlreadySold{number};
    Order sale = entry ? entry->placed() : row->order();
    if (sale.key != sell.key || !same_lines(lines_asked(sale.lines), sell.lines)) return KeyReused{};
    if (total && total->whole != sale.total) return KeyReused{};
    return Sold{number, std::move(sale.lines), sale.total, sale.at, entry ? entry->number : EntryNumber{}};
}

CatalogOutcome decide(Catalog& catalog, const Sell& sell, ExpectedTotal total = {}) {
    if (!catalog.is_open() || catalog.is_waiting()) return NotReady{};
    if (!is_idempotency_key(sell.key) || problem_with(sell.lines)) return InvalidCommand{};
    if (catalog.is_key_of_reservation(sell.key)) return KeyReused{};
    const auto other = remembered_form(catalog, sell.key);
    const std::string& key = other ? *other : sell.key;
    // Sold would let the caller record the order under its own form of the key.
    if (const auto number = catalog.sales.find(key))
        return other ? AlreadySold{*number} : sell_again(catalog, sell, total, *number);
    const std::optional<Tariff> tariff = plain_tariff(catalog);
    if (total && tariff) total->extras = extras_for(catalog, sell.lines, *tariff);
    auto refusal = refuse_again(catalog, key, sell, total);
    CatalogOutcome outcome = refusal ? std::move(*refusal) : sell_new(catalog, sell, total, tariff);
    return tariff ? with_total(catalog, std::move(outcome), *tariff) : std::move(outcome);
}

CatalogOutcome decide(Catalog& catalog, const SellAtTotal& sale) {
    return decide(catalog, sale.sell, NamedTotal{sale.total});
}

CatalogOutcome decide(Catalog& catalog, const ConfirmSales& confirm) {
    for (const OrderRange& range : confirm.recorded)
        catalog.sales.confirm(range);
    return Done{};
}

CatalogOutcome decide(Catalog& catalog, const ContinueOrders& orders) {
    if (catalog.shop.journal) return InvalidCommand{};
    if (orders.next <= catalog.shop.orders || orders.next > OrderNumber{order_number_max / 2})
        return InvalidCommand{};
    if (!catalog.is_waiting()) return Done{}; // repeated
    catalog.shop.open = ShopRow::Open::yes;
    catalog.shop.orders = OrderNumber{number(orders.next) - 1};
    return Done{};
}

// ---- Books ----

CatalogOutcome decide(Catalog& catalog, const LoadCatalog& load) {
    if (catalog.is_open() || load.part != catalog.shop.parts) return Done{};
    std::set<ItemId> ids;
    TakenCodes codes;
    for (const Book& book : load.books) {
        const bool is_new = catalog.inventory.find(book.id) == nullptr && ids.insert(book.id).second;
        if (!is_new || number(book.id) == 0 || record::check(book)) return InvalidCommand{};
        if (isbn_conflict(catalog, book) ||
            codes.take(book, catalog.inventory.with_isbn(book.isbn).size()) != TakenCodes::Clash::none)
            return InvalidCommand{};
    }
    for (const Book& book : load.books) {
        catalog.inventory.put(book, true);
        note_supply(catalog, EntryNumber{1}, {book.id, book.on_order});
    }
    ++catalog.shop.parts;
    if (load.last)
        catalog.shop.open = load.waits_for_order_number ? ShopRow::Open::waiting : ShopRow::Open::yes;
    return Done{};
}

CatalogOutcome decide(Catalog& catalog, const RenumberChanges& renumber) {
    if (renumber.next == 0 || renumber.next > change_number_max / 2) return InvalidCommand{}; // leaves room
    catalog.inventory.renumber_changes(renumber.last_known, renumber.next);
    if (catalog.is_open()) catalog.shop.open = ShopRow::Open::waiting;
    if (renumber.owner_code && catalog.shop.journal) suspend_staff(catalog, *renumber.owner_code);
    return Done{};
}

/// After any other outcome, the key can be used again. The table `sales` has the key of Sold.
bool is_final(const Catalog& catalog, const CatalogOutcome& outcome) {
    if (std::holds_alternative<CodeRefused>(outcome)) return catalog.rules_level() >= 15;
    return !std::holds_alternative<Sold>(outcome) && !std::holds_alternative<MemoryFull>(outcome) &&
           !std::holds_alternative<CountOutdated>(outcome) &&
           !std::holds_alternative<ConditionFailed>(outcome) &&
           !std::holds_alternative<InvalidCommand>(outcome) && !std::holds_alternative<Outdated>(outcome) &&
           !std::holds_alternative<NotReady>(outcome) && !std::holds_alternative<Denied>(outcome) &&
           outcome != CatalogOutcome(Refused{Refused::Reason::other_version});
}

template <typename Command>
    requires requires(Command command) { command.terms; }
CatalogOutcome decide(Catalog& catalog, const Command& command) {
    const ChangeTerms& terms = command.terms;
    // Commands from below the journal's level were decided while the catalog waited, and logs still have
    // them.
    const bool may_wait = catalog.shop.journal || terms.author != Author{};
    if (!catalog.is_open() || (catalog.may_be_outdated() && may_wait)) return NotReady{};
    Entry entry;
    entry.at = terms.author.at == base::WallTime{} ? terms.at : terms.author.at;
    entry.by = terms.author.name;
    catalog.touched.day = terms.day;
    if (!terms.till.empty()) entry.till = TillFacts{terms.till};
    if (terms.key.empty()) return catalog.journal.is_full() ? MemoryFull{} : change(catalog, command, entry);
    if (!is_idempotency_key(terms.key)) return InvalidCommand{};
    const std::string key = remembered_form(catalog, terms.key).value_or(terms.key);
    if (catalog.sales.find(key) || catalog.is_key_of_reservation(key)) return KeyReused{};
    entry.key = terms.key;
    const std::uint64_t request = entry.request = request_hash(command);
    if (auto remembered = catalog.outcomes.find(key)) {
        if (remembered->request != request) return KeyReused{};
        if (MUTANT("changes-again")) change(catalog, command, entry);
        return with_books(catalog, std::move(remembered->outcome));
    }
    if (catalog.outcomes.bytes(Kind::change) >= catalog.changes_bytes_max() || catalog.journal.is_full())
        return MemoryFull{};

    CatalogOutcome outcome = change(catalog, command, std::move(entry));
    serve_touched(catalog, outcome);
    if (is_final(catalog, outcome)) catalog.outcomes.add_change(terms.key, terms.at, {request, outcome});
    return outcome;
}

CatalogOutcome decide(Catalog& catalog, const SellAtCounter& sale) {
    if (!decides_checkouts(catalog) || catalog.rules_level() < 13) return NotReady{};
    if (!is_idempotency_key(sale.terms.key)) return InvalidCommand{};
    const OrderNumber order = catalog.order_of_reservation(sale.terms.key);
    if (order == OrderNumber{}) return decide<SellAtCounter>(catalog, sale);
    finish_sale(catalog, sale, order);
    return AlreadySold{order};
}

} // namespace

PricedLines price_lines(const Catalog& catalog, const std::vector<Line>& lines, const Waits& waits) {
    OutOfStock refusal;
    std::vector<SoldLine> priced;
    priced.reserve(lines.size());
    for (const Line& line : lines) {
        const StoredBook* book = catalog.inventory.find(line.item);
        if (book == nullptr || book->unlisted) return CatalogOutcome(UnknownItem{line.item});
        if (const std::int64_t missing = line.quantity - book->on_sale();
            missing > 0 &&
            (std::ranges::count(waits.items, line.item) == 0 || !may_wait(*book, missing, waits.special)))
            refusal.items.push_back({line.item, book->on_sale()});
        priced.push_back({line.item, book->title, line.quantity, book->cost});
    }
    if (!refusal.items.empty()) return CatalogOutcome(std::move(refusal));
    return priced;
}

PricedLines lines_for_new_key(Catalog& catalog, const Sell& sell, ExpectedTotal total, const Waits& waits) {
    const std::string key = remembered_form(catalog, sell.key).value_or(sell.key);
    if (catalog.sales.find(key)) return CatalogOutcome(KeyReused{});
    if (auto refusal = refuse_again(catalog, key, sell, total)) return std::move(*refusal);
    return price_or_refuse(catalog, sell, total, waits);
}

CatalogOutcome remember_refusal(Catalog& catalog, const std::string& key, base::WallTime at,
                                RememberedChange refused) {
    if (catalog.outcomes.bytes(Kind::refusal) >= catalog.refusals_bytes_max()) return MemoryFull{};
    catalog.outcomes.add_refusal(key, at, refused);
    return std::move(refused.outcome);
}

std::optional<CatalogOutcome> repeat_refusal(Catalog& catalog, const std::string& key,
                                             std::uint64_t request) {
    const std::string known = remembered_form(catalog, key).value_or(key);
    auto remembered = catalog.outcomes.find(known);
    if (!remembered || !remembered->request) return std::nullopt;
    if (remembered->request != request) return KeyReused{};
    catalog.outcomes.renew_refusal(known);
    return std::move(remembered->outcome);
}

bool is_remembered(const Catalog& catalog, const std::string& key) {
    return is_known_key(catalog, key) || remembered_form(catalog, key);
}

CatalogOutcome apply_command(Catalog& catalog, const CatalogCommand& command) {
    CatalogOutcome outcome =
        std::visit([&](const auto& specific) { return decide(catalog, specific); }, command);
    serve_touched(catalog, outcome);
    catalog.touched.day = {};
    return outcome;
}

} // namespace bookstore::shop
