// Copies that are ordered before they arrive, and the queue of each book (docs/design/checkout.md).

#include "shop/catalog.hpp"

namespace bookstore::shop {
namespace {

/// The orders that one command serves. Many commands may share an entry of the log, but the leader proposes
/// one ServeQueues at a time.
constexpr std::size_t first_step_orders_max = 20, step_orders_max = 100;

void add_delta(Entry& entry, QueueDelta delta) {
    (entry.queue ? *entry.queue : entry.queue.emplace()).lines.push_back(std::move(delta));
}

/// The change to Book::orderable when `line` takes or gives back waiting copies.
std::int64_t orderable_delta(const Catalog& catalog, const OrderLine& line, std::int64_t copies) {
    const StoredBook* book = catalog.inventory.find(line.item);
    return book == nullptr || line.special ? 0 : std::min(copies, room_for_orderable(*book));
}

/// The waiting copies of `line` that `entry` supplies or removes.
std::int64_t leaving_copies(const Entry& entry, const OrderLine& line) {
    if (entry.type == entry_type::order_cancelled) return line.waiting;
    if (entry.type == entry_type::order_allocated)
        return entry.stock.front().item == line.item ? -entry.stock.front().delta : 0;
    const auto back = std::ranges::find(entry.returned, line.item, &Line::item);
    if (back == entry.returned.end()) return 0;
    // Without restocking, the staff means the copies that have come, such as a damaged one.
    return std::clamp<std::int64_t>(back->quantity - (entry.stock.empty() ? line.on_shelf() : 0), 0,
                                    line.waiting);
}

/// The order's first deadline was the end of a day, so it moves by whole days.
base::WallTime deadline_after_wait(const OrderView& order, base::WallTime now) {
    constexpr std::int64_t day = 86'400;
    if (order.pay_seconds < day) return later_by(now, order.pay_seconds);
    const std::int64_t waited =
        (static_cast<std::int64_t>(now) - static_cast<std::int64_t>(order.at)) / 1'000;
    return later_by(order.at, order.pay_seconds + (waited - order.pay_seconds % day + day - 1) / day * day);
}

std::vector<PutAside> due_copies(const Catalog& catalog, const std::vector<ItemId>& items) {
    std::vector<PutAside> due;
    for (const ItemId item : items) {
        const StoredBook* book = catalog.inventory.find(item);
        std::int64_t free = book == nullptr ? 0 : book->stock;
        for (const auto& [order, copies] : catalog.holdings.queue(item).orders) {
            if (free <= 0 || due.size() == PutAside::count_max) break;
            due.push_back({order, item, std::min(free, copies)});
            free -= copies;
        }
    }
    return due;
}

void serve_step(Catalog& catalog, const ServeQueues& step, std::size_t orders_max) {
    for (const ItemId item : step.items)
        for (; orders_max > 0; --orders_max) {
            const auto order = next_to_serve(catalog, item);
            if (!order) break;
            serve_order(catalog, *order, *catalog.inventory.find(item), step.at);
        }
    catalog.touched = {};
}

} // namespace

bool may_wait(const StoredBook& book, std::int64_t copies, bool special) {
    return copies <= book.orderable || (special && book.book().arrives != arrives_never);
}

bool note_waiting(const Catalog& catalog, const std::vector<SoldLine>& lines, std::vector<LineFacts>& facts) {
    for (std::size_t i = 0; i < facts.size(); ++i) {
        const StoredBook& book = *catalog.inventory.find(lines[i].item);
        if (lines[i].quantity <= book.on_sale()) continue;
        facts[i].waiting = lines[i].quantity - book.on_sale();
        facts[i].arrives = book.book().arrives;
        facts[i].special = facts[i].waiting > book.orderable;
    }
    return std::ranges::any_of(facts, &LineFacts::waiting);
}

void queue_checkout(const Catalog& catalog, Entry& entry, const std::vector<SoldLine>& lines,
                    std::int64_t sign) {
    if (!entry.checkout) return;
    const CheckoutTerms& terms = *entry.checkout;
    if (!terms.sale || std::ranges::none_of(terms.sale->lines, &LineFacts::waiting)) return;
    const bool joins = entry.type == entry_type::order_placed; // an unpaid checkout has no place in the queue
    for (const OrderLine& line : lines_with_facts(lines, terms))
        if (line.waiting > 0)
            add_delta(entry, {line.item, joins ? line.waiting : 0,
                              orderable_delta(catalog, line, sign * line.waiting), line.arrives});
}

void queue_change(const Catalog& catalog, Entry& entry, const OrderView& order) {
    bool complete = entry.type != entry_type::order_cancelled;
    for (const OrderLine& line : order.lines) {
        const std::int64_t copies = leaving_copies(entry, line);
        complete = complete && copies == line.waiting;
        if (copies == 0) continue;
        const std::int64_t given_back = entry.type == entry_type::order_allocated ? 0 : copies;
        add_delta(entry, {line.item, -copies, orderable_delta(catalog, line, given_back),
                          copies < line.waiting ? line.arrives : "", line.arrives});
    }
    if (!complete || !entry.queue) return;
    entry.queue->complete = true;
    if (order.pay_seconds > 0) entry.expires_at = deadline_after_wait(order, std::max(entry.at, order.at));
}

std::optional<OrderNumber> next_to_serve(const Catalog& catalog, ItemId item) {
    const Holdings::Queue& queue = catalog.holdings.queue(item);
    const StoredBook* book = catalog.inventory.find(item);
    if (queue.copies == 0 || book == nullptr || !decides_checkouts(catalog) || catalog.journal.is_full())
        return std::nullopt;
    const std::string arrives = book->book().arrives;
    if (book->stock > 0 || arrives == arrives_never) return queue.orders.begin()->first;
    for (const auto& [told, order] : {*queue.by_arrival.begin(), *queue.by_arrival.rbegin()})
        if (told != arrives) return order;
    return std::nullopt;
}

void serve_touched(Catalog& catalog, CatalogOutcome& outcome) {
    if (catalog.touched.items.empty()) return;
    const ServeQueues step = catalog.touched;
    auto* several = std::get_if<StockChanged>(&outcome);
    if (several != nullptr) several->put_aside = due_copies(catalog, step.items);
    if (auto* imported = std::get_if<Imported>(&outcome))
        imported->put_aside = due_copies(catalog, step.items);
    serve_step(catalog, step, first_step_orders_max);
    if (auto* one = std::get_if<Updated>(&outcome))
        one->book = with_numbers_of(one->book, catalog.inventory.find(one->book.id)->shown());
    if (several != nullptr)
        for (Book& book : several->books)
            book = catalog.inventory.find(book.id)->shown();
}

CatalogOutcome decide(Catalog& catalog, const ServeQueues& command) {
    if (MUTANT("gives-copy-twice")) // a new leader proposes a step for books that have none due
        for (const ItemId item : command.items)
            if (!next_to_serve(catalog, item)) move_stock(catalog, item, 1, true);
    serve_step(catalog, command, step_orders_max);
    return Done{};
}

} // namespace bookstore::shop
