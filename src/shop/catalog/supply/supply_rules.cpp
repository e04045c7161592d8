// Orders and returns to suppliers, purchase prices, and the copies that are on order (docs/design/books.md).

#include <bookstore/platform/base/money.hpp>

#include "shop/catalog/catalog.hpp"

namespace bookstore::shop {
namespace {

/// A surplus of one delivery counts against no later order.
std::int64_t on_order_after(std::int64_t copies, const SupplyHistory::Change& next) {
    return std::clamp<std::int64_t>(copies + next.copies, 0, amount_max);
}

void add_line(std::vector<SentBackLine>& lines, const SentBackLine& line) {
    const auto same = std::ranges::find_if(lines, [&](const SentBackLine& one) {
        return one.item == line.item && one.delivery == line.delivery &&
               std::cmp_less_equal(one.quantity + line.quantity, base::limits::quantity_max);
    });
    if (same == lines.end())
        lines.push_back(line);
    else
        same->quantity += line.quantity;
}

} // namespace

CatalogOutcome change(Catalog& catalog, const OrderFromSupplier& command, Entry entry) {
    if (record::check(command)) return InvalidCommand{};
    std::vector<StockDelta> ordered;
    for (const auto& [item, quantity, on_order] : command.lines) {
        const StoredBook* book = catalog.inventory.find(item);
        if (book == nullptr) return UnknownItem{item};
        if (book->untracked) return Refused{Refused::Reason::untracked};
        if (on_order && *on_order != book->on_order) return Refused{Refused::Reason::on_order_changed};
        const auto same = std::ranges::find(ordered, item, &StockDelta::item);
        if (same == ordered.end()) entry.stock.push_back({item, 0}); // the book's history shows the entry
        (same != ordered.end() ? *same : ordered.emplace_back(StockDelta{item})).delta += quantity;
    }
    entry.type = entry_type::supplier_ordered;
    entry.supply = SupplyChange{std::move(ordered), command.supplier};
    entry.of_several = true;
    publish(catalog, entry);
    return outcome_of(catalog, entry);
}

CatalogOutcome change(Catalog& catalog, const ReturnToSupplier& command, Entry entry) {
    if (record::check(command)) return InvalidCommand{};
    if (!catalog.shop.journal) return NotReady{};
    Purchasing terms{.supplier = command.supplier, .clears_minimum = command.clear_minimum};
    for (const SentBackLine& line : command.lines) {
        const StoredBook* book = catalog.inventory.find(line.item);
        if (book == nullptr) return UnknownItem{line.item};
        if (book->untracked) return Refused{Refused::Reason::untracked};
        const auto same = std::ranges::find(entry.stock, line.item, &StockDelta::item);
        (same != entry.stock.end() ? *same : entry.stock.emplace_back(StockDelta{line.item})).delta -=
            line.quantity;
        if (catalog.rules_level() >= 15)
            add_line(terms.sent_back, line);
        else if (line.delivery != EntryNumber{})
            return NotReady{};
    }
    StockShort missing{.items = {}, .of_return = true};
    for (const auto& [item, delta] : entry.stock)
        if (const std::int64_t free = catalog.inventory.find(item)->on_sale(); free < -delta)
            missing.items.push_back({item, free});
    if (!missing.items.empty()) return missing;
    entry.type = entry_type::supplier_returned;
    entry.reason = command.reason;
    entry.purchase = std::move(terms);
    publish(catalog, entry);
    return outcome_of(catalog, entry);
}

std::int64_t price_after_discount(const Catalog& catalog, const Book& book, const std::string& percent) {
    constexpr std::int64_t whole = 100 * TaxRate::per_percent;
    const Tariff tariff = plain_tariff(catalog).value_or(Tariff());
    const bool includes_tax = !tariff.on_top && !tariff.rates.empty();
    const std::int64_t gross = whole + (includes_tax ? rate_of(book.tax_class, tariff.rates).rate : 0);
    return (2 * book.cost * (whole - base::parse_amount(percent, 3).value_or(0)) + gross) / (2 * gross);
}

bool is_implausible(const Catalog& catalog, std::int64_t price, std::int64_t selling_price) {
    return catalog.rules_level() >= 15 && selling_price > 0 && price > selling_price;
}

std::optional<NeedsConfirmation> question_of_price(const ChangeTerms& terms) {
    NeedsConfirmation asked;
    asked.ask(Question::purchase_price, terms.confirmed);
    return asked.questions.empty() ? std::nullopt : std::optional(std::move(asked));
}

PurchasedCopies purchase_of(const Catalog& catalog, StockDelta copies, std::int64_t price,
                            std::optional<std::int64_t> total) {
    if (!total && (price > 0 || catalog.rules_level() < 15)) return {copies.item, copies.delta, price};
    const LineTotal line{copies.delta, total.value_or(0)};
    return {copies.item, copies.delta, line.price(), line};
}

void enact_purchase(Catalog& catalog, const Entry& entry) {
    const auto set = [&](ItemId item, auto Book::* member, std::int64_t value) {
        const StoredBook* stored = catalog.inventory.find(item);
        if (stored == nullptr) return; // lost in a recovery
        Book book = stored->book();
        if (std::exchange(book.*member, value) != value) catalog.inventory.put(book, false);
    };
    for (const PurchasedCopies& line : entry.purchased())
        if (!line.is_free()) set(line.item, &Book::purchase_price, line.price);
    if (entry.purchase && entry.purchase->clears_minimum)
        for (const StockDelta& change : entry.stock)
            set(change.item, &Book::minimum, 0);
}

void note_delivery(const Catalog& catalog, Entry& entry, StockDelta copies, EntryNumber note) {
    const SupplyHistory* history = catalog.supply_histories.find(copies.item);
    if (history == nullptr || copies.delta == 0 || (note != EntryNumber{} && note <= history->after)) return;
    if (catalog.inventory.find(copies.item)->untracked) return;
    SupplyChange& supply = entry.supply ? *entry.supply : entry.supply.emplace();
    supply.lines.push_back({copies.item, -copies.delta});
    supply.delivery = note;
}

std::int64_t delivered_by(const Catalog& catalog, ItemId item, EntryNumber note) {
    const SupplyHistory* history = catalog.supply_histories.find(item);
    if (history == nullptr) return 0;
    const auto found = std::ranges::find(history->changes, note, &SupplyHistory::Change::entry);
    return found == history->changes.end() ? 0 : -found->copies;
}

void note_supply(Catalog& catalog, EntryNumber entry, StockDelta copies) {
    if (catalog.inventory.find(copies.item) == nullptr || copies.delta == 0) return;
    const SupplyHistory* known = catalog.supply_histories.find(copies.item);
    SupplyHistory history =
        known != nullptr ? *known : SupplyHistory{copies.item, EntryNumber{number(entry) - 1}};
    auto& changes = history.changes;
    auto place = std::ranges::lower_bound(changes, entry, {}, &SupplyHistory::Change::entry);
    if (place == changes.end() || place->entry != entry) place = changes.insert(place, {entry});
    place->copies = std::clamp(place->copies + std::clamp(copies.delta, -amount_max, amount_max), -amount_max,
                               amount_max);
    if (changes.size() > SupplyHistory::changes_max) {
        history.after = changes.front().entry;
        history.copies = on_order_after(history.copies, changes.front());
        changes.erase(changes.begin());
    }
    std::int64_t on_order = history.copies;
    // An undone or corrected note counts as if it had never been wrong. If 5 are ordered and notes bring 3
    // and 4, undoing the first note leaves 1 on order.
    for (const SupplyHistory::Change& next : changes)
        on_order = on_order_after(on_order, next);
    catalog.inventory.set_on_order(copies.item, on_order);
    catalog.supply_histories.put(std::move(history));
}

} // namespace bookstore::shop
