// Copies that are ordered before they arrive, the queue of each book, and shortfalls
// (docs/design/checkout.md).

#include <bookstore/platform/base/time_zone.hpp>

#include "shop/catalog/catalog.hpp"
#include "shop/money/arithmetic.hpp"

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

/// The waiting copies of the line at `index` that `entry` supplies or removes.
std::int64_t leaving_copies(const Entry& entry, const OrderView& order, std::size_t index) {
    const OrderLine& line = order.lines[index];
    if (entry.type == entry_type::order_cancelled) return line.waiting;
    std::int64_t copies = 0;
    if (entry.type == entry_type::order_allocated) {
        if (entry.stock.front().item == line.item) copies = -entry.stock.front().delta;
        for (std::size_t i = order.next_of_item(index); i < order.lines.size(); i = order.next_of_item(i))
            copies -= order.lines[i].waiting;
    } else if (!entry.returned.empty()) {
        // Without restocking, the staff means the copies that have come, such as a damaged one.
        copies = copies_by_line(order, entry.returned)[index] - (entry.stock.empty() ? line.on_shelf() : 0);
    }
    return std::clamp<std::int64_t>(copies, 0, line.waiting);
}

/// OrderLine::awaited for a line that lacks it.
std::optional<std::int64_t> first_awaited(const OrderView& order, const OrderLine& line) {
    if (line.awaited) return std::nullopt;
    return order.took_no_stock ? line.quantity : line.waiting + line.unsupplied;
}

std::optional<OrderNumber> next_to_serve(const Catalog& catalog, const StoredBook& book) {
    if (const auto holders = catalog.holdings.holders(book.id);
        catalog.shortfall(book.id).copies > 0 && !holders.empty())
        return (MUTANT("takes-from-oldest") ? holders.back() : holders.front()).first.second;
    const Holdings::Queue& queue = catalog.holdings.queue(book.id);
    if (queue.copies == 0) return std::nullopt;
    const std::string arrives = book.book().arrives;
    if (book.stock > 0 || arrives == arrives_never) return queue.orders.begin()->first;
    for (const auto& [told, order] : {*queue.by_arrival.begin(), *queue.by_arrival.rbegin()})
        if (told != arrives) return order;
    return std::nullopt;
}

/// Copies that come free during a shortfall make up for it. After a recovery, no order or reservation may
/// have the rest.
std::int64_t copies_to_settle(const Catalog& catalog, const StoredBook& book) {
    const std::int64_t missing = catalog.shortfall(book.id).copies;
    return std::max(std::min(book.stock, missing),
                    missing - catalog.holdings.ordered_copies(book.id) - book.reserved);
}

/// Until a shortfall is settled, an order that will lose a copy cannot be shipped. A shortfall of reserved
/// copies lasts until the reservations end or copies come. A checkout that is paid meanwhile waits for the
/// book, and a plain reservation without its copies is released when somebody buys it.
void settle_shortfall(Catalog& catalog, const StoredBook& book, base::WallTime at) {
    const ShortBook missing = catalog.shortfall(book.id);
    const std::int64_t free = std::min(book.stock, missing.copies), settled = copies_to_settle(catalog, book);
    if (settled == 0) return;
    Entry entry;
    entry.at = at;
    entry.type = entry_type::stock_changed;
    entry.reason = "shortfall";
    entry.stock = {{book.id, -free}};
    entry.shortfall = Shortfall{{{book.id, -settled}}, missing.mistaken};
    publish(catalog, entry);
}

void serve_step(Catalog& catalog, const ServeQueues& step, std::size_t orders_max) {
    for (const ItemId item : step.items) {
        const StoredBook* book = catalog.inventory.find(item);
        if (book == nullptr || !decides_checkouts(catalog)) continue;
        settle_shortfall(catalog, *book, step.at);
        for (; orders_max > 0 && !catalog.journal.is_full(); --orders_max) {
            const auto order = next_to_serve(catalog, *book);
            if (!order) break;
            serve_order(catalog, *order, *book, step.at);
        }
        for (; orders_max > 0; --orders_max) {
            const auto order = outdated_embargo(catalog, item, step.day);
            if (!order) break;
            follow_embargo(catalog, *order, item, step);
        }
    }
    catalog.touched = {};
}

} // namespace

bool may_wait(const StoredBook& book, std::int64_t copies, bool special) {
    return copies <= book.orderable || (special && book.book().arrives != arrives_never);
}

bool note_waiting(const Catalog& catalog, const std::vector<SoldLine>& lines, std::vector<LineFacts>& facts) {
    std::int64_t lacking = 0; // the item's missing copies, for this line and its later lines
    bool special = false;
    for (std::size_t i = 0; i < facts.size(); ++i) {
        const StoredBook& book = *catalog.inventory.find(lines[i].item);
        if (i == 0 || lines[i - 1].item != book.id) {
            lacking = -book.on_sale();
            for (std::size_t same = i; same < lines.size() && lines[same].item == book.id; ++same)
                lacking += lines[same].quantity;
            special = lacking > book.orderable;
        }
        if (lacking <= 0) continue;
        lacking -= facts[i].waiting = std::min(lacking, lines[i].quantity);
        facts[i].arrives = book.book().arrives;
        facts[i].special = special;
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
    for (std::size_t i = 0; i < order.lines.size(); ++i) {
        const OrderLine& line = order.lines[i];
        const std::int64_t copies = leaving_copies(entry, order, i);
        complete = complete && copies == line.waiting;
        if (copies == 0) continue;
        // Copies that the line had from the stock at first were never taken from Book::orderable.
        const std::int64_t ordered = line.awaited ? *line.awaited - line.unsupplied : copies;
        const std::int64_t given_back =
            entry.type == entry_type::order_allocated ? 0 : std::clamp<std::int64_t>(ordered, 0, copies);
        add_delta(entry, {line.item, -copies, orderable_delta(catalog, line, given_back),
                          copies < line.waiting ? line.arrives : "", line.arrives,
                          catalog.rules_level() >= 12 ? first_awaited(order, line) : std::nullopt, 0,
                          order.line_at(i)});
    }
    if (!complete || !entry.queue) return;
    entry.queue->complete = true;
    entry.expires_at = deadline_after_wait(catalog, entry, order);
}

QueueDelta& queue_again(Entry& entry, const OrderView& order, std::size_t index, const StoredBook& book,
                        std::int64_t copies) {
    const OrderLine& line = order.lines[index];
    QueueChange& queue = entry.queue ? *entry.queue : entry.queue.emplace();
    const bool waits = line.waiting + copies > 0;
    queue.lines.push_back({line.item, copies, 0, waits ? book.book().arrives : "", line.arrives,
                           first_awaited(order, line), 0, order.line_at(index)});
    if (waits) queue.pay_by = order.pay_by;
    if (waits) queue.ready_at = order.ready_at;
    return queue.lines.back();
}

/// Postpones a deadline by whole days, because the original deadline was the end of a day. The catalog knows
/// no time zones, so deadline_in() later corrects the result for summer time.
base::WallTime moved_deadline(base::WallTime at, std::int64_t pay_seconds, base::WallTime start,
                              std::string_view first_day) {
    constexpr std::int64_t day = 86'400;
    // At noon in UTC, the day has begun in every time zone.
    if (const auto out = base::parse_day(first_day))
        start = std::max(start, later_by({}, out->time_since_epoch().count() * day + day / 2));
    if (pay_seconds < day) return later_by(start, pay_seconds);
    const std::int64_t waited = (static_cast<std::int64_t>(start) - static_cast<std::int64_t>(at)) / 1'000;
    return later_by(at, pay_seconds + (waited - pay_seconds % day + day - 1) / day * day);
}

std::optional<base::WallTime> deadline_after_wait(const Catalog& catalog, const Entry& entry,
                                                  const OrderView& order) {
    if (order.pay_seconds <= 0) return std::nullopt;
    std::string first_day;
    const std::vector<std::int64_t> back = copies_by_line(order, entry.returned);
    for (std::size_t i = 0; i < order.lines.size(); ++i) {
        const StoredBook* book = catalog.inventory.find(order.lines[i].item);
        if (catalog.rules_level() < 12 || book == nullptr || order.lines[i].left() <= back[i]) continue;
        // `published` also counts on the day itself, so that the end of an embargo moves no deadline.
        const Book whole = book->book();
        if (base::parse_day(whole.arrives)) first_day = std::max(first_day, whole.arrives);
        if (catalog.rules_level() >= 14 && base::parse_day(whole.published))
            first_day = std::max(first_day, whole.published);
    }
    return moved_deadline(order.at, order.pay_seconds, std::max(entry.at, order.at), first_day);
}

std::int64_t copies_in_orders(const Catalog& catalog, ItemId item) {
    return std::max<std::int64_t>(catalog.holdings.ordered_copies(item) - catalog.shortfall(item).copies, 0);
}

std::int64_t reserved_on_shelf(const Catalog& catalog, const StoredBook& book) {
    const std::int64_t beyond_orders =
        catalog.shortfall(book.id).copies - catalog.holdings.ordered_copies(book.id);
    return book.reserved - std::clamp<std::int64_t>(beyond_orders, 0, book.reserved);
}

std::int64_t copies_of_newer(const Catalog& catalog, ItemId item, OrderNumber order, std::int64_t enough) {
    std::int64_t sum = 0;
    for (const auto& [holder, copies] : catalog.holdings.holders(item)) {
        if (holder.second <= order || sum >= enough) break;
        sum += copies;
    }
    return sum;
}

void set_stock(Entry& entry, const StoredBook& book, std::int64_t stock, bool mistaken) {
    entry.stock.push_back({book.id, std::max<std::int64_t>(stock, 0) - book.stock});
    if (stock >= 0) return;
    Shortfall& shortfall = entry.shortfall ? *entry.shortfall : entry.shortfall.emplace();
    shortfall.lines.push_back({book.id, -stock});
    shortfall.mistaken = mistaken;
}

void list_moves(const Catalog& catalog, ItemId item, std::int64_t stock, std::vector<PutAside>& put_aside,
                std::vector<PutAside>& taken) {
    std::int64_t free = stock - catalog.shortfall(item).copies, missing = -free;
    for (const auto& [order, copies] : catalog.holdings.queue(item).orders) {
        if (free <= 0 || put_aside.size() >= PutAside::count_max) break;
        put_aside.push_back({order, item, std::min(free, copies)});
        free -= copies;
    }
    for (const auto& [holder, copies] : catalog.holdings.holders(item)) {
        if (missing <= 0 || taken.size() >= PutAside::count_max) break;
        taken.push_back({holder.second, item, std::min(missing, copies)});
        missing -= copies;
    }
}

bool needs_serving(const Catalog& catalog, ItemId item) {
    const StoredBook* book = catalog.inventory.find(item);
    return book != nullptr && decides_checkouts(catalog) && !catalog.journal.is_full() &&
           (copies_to_settle(catalog, *book) > 0 || next_to_serve(catalog, *book));
}

void serve_touched(Catalog& catalog, CatalogOutcome& outcome) {
    if (catalog.touched.items.empty()) return;
    const ServeQueues step = catalog.touched;
    auto* several = std::get_if<StockChanged>(&outcome);
    const auto name_orders = [&](auto* answer) {
        if (answer == nullptr) return;
        answer->put_aside.clear();
        answer->taken.clear();
        for (const ItemId item : step.items)
            if (const StoredBook* book = catalog.inventory.find(item))
                list_moves(catalog, item, book->stock, answer->put_aside, answer->taken);
    };
    name_orders(several);
    name_orders(std::get_if<Imported>(&outcome));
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
            if (!needs_serving(catalog, item)) move_stock(catalog, item, 1, true);
    serve_step(catalog, command, step_orders_max);
    return Done{};
}

} // namespace bookstore::shop
