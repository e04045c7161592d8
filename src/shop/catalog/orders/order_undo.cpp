// The staff's steps that an order remembers, and their undoing (docs/design/checkout.md).

#include "shop/catalog/book_edits.hpp"
#include "shop/catalog/orders/order_decision.hpp"
#include "shop/money/arithmetic.hpp"

namespace bookstore::shop {
namespace {

/// A payment that is taken back depends on no step, unless the charges before the step have followed from it.
bool is_superseded(const OrderView& order, const StaffStep& step) {
    constexpr std::size_t received = 1, other_refunds = 2;
    std::vector<std::int64_t> now = basis_of(order, step);
    if (step.purposes && sum_of(step.purposes->kept) == 0 && now.size() > other_refunds &&
        now.size() == step.basis.size() && now[other_refunds] == 0 &&
        (step.kind == step_kind::write_off ||
         std::ranges::none_of(order.adjustments, &Adjustment::write_off)))
        now[received] = std::max(now[received], step.basis[received]);
    return now != step.basis;
}

bool has_asked_stripe(const StaffStep& step) {
    return std::ranges::count(step.methods, money_method::stripe) > 0;
}

std::string_view first_entry_type(std::string_view kind) {
    if (kind == step_kind::shipment) return entry_type::order_shipped;
    if (kind == step_kind::cancellation) return entry_type::order_cancelled;
    return kind == step_kind::take_back || kind == step_kind::refund ? entry_type::order_returned
                                                                     : entry_type::order_adjusted;
}

std::int64_t copies_put_aside(const OrderView& order, const OrderLine& line) {
    return order.is_open() ? line.on_shelf() : 0;
}

/// The copies that older orders wait for.
std::int64_t copies_ahead(const Catalog& catalog, ItemId item, OrderNumber order) {
    std::int64_t sum = 0;
    for (const auto& [older, copies] : catalog.holdings.queue(item).orders) {
        if (older >= order) break;
        sum += copies;
    }
    return sum;
}

/// `step` with one line for each item.
StaffStep by_item(StaffStep step) {
    for (const StepLine& moved : std::exchange(step.lines, {})) {
        const auto same = std::ranges::find(step.lines, moved.item, &StepLine::item);
        if (same == step.lines.end()) {
            step.lines.push_back(moved);
        } else {
            same->returned += moved.returned;
            same->shelf += moved.shelf;
            same->ahead = std::max(same->ahead, moved.ahead);
        }
    }
    return step;
}

/// Lets the lines of `book` wait for `waiting` more copies, and takes back what the step gave to
/// Book::orderable.
void restore_queue(Entry& entry, const OrderView& order, const StoredBook& book, std::int64_t waiting) {
    std::int64_t orderable = book.orderable;
    for (std::size_t i = order.index_of(book.id); i < order.lines.size(); i = order.next_of_item(i)) {
        const OrderLine& line = order.lines[i];
        StepLine moved;
        for (const StepLine& one : entry.step->lines)
            if (order.index_of(one.item, one.line) == i) moved = one;
        const std::int64_t lacking =
            line.left() + moved.returned - copies_put_aside(order, line) - line.waiting;
        const std::int64_t own =
            order.next_of_item(i) == order.lines.size() ? waiting : std::min(waiting, lacking);
        waiting -= own;
        if (own == 0 && moved.orderable == 0) continue;
        QueueDelta& change = queue_again(entry, order, i, book, own);
        change.orderable = -std::min(moved.orderable, orderable);
        // Others have ordered the rest, so the line must not give it back a second time.
        const std::int64_t claim = line.awaited.value_or(0) - line.unsupplied;
        if (moved.orderable > orderable)
            change.unclaimed =
                claim + moved.unsupplied - orderable - std::clamp<std::int64_t>(claim, 0, line.waiting);
        orderable += change.orderable;
    }
}

/// False: the shelf lacks the copies that the step has added to it, or the line would wait in vain. `line`
/// has all copies of its item.
bool restore_line(const Catalog& catalog, Entry& entry, const OrderView& order, const OrderLine& line,
                  const StaffStep& step) {
    const StoredBook* book = line.untracked ? nullptr : catalog.inventory.find(line.item);
    const auto moved = std::ranges::find(step.lines, line.item, &StepLine::item);
    if (book == nullptr || moved == step.lines.end() || MUTANT("undo-keeps-stock")) return true;
    // A later count has corrected the shelf already.
    const std::int64_t found = catalog.counted(line.item).entry > step.entry ? 0 : -moved->shelf;
    const std::int64_t held = copies_put_aside(order, line);
    const std::int64_t wanted = order.is_open() || entry.reopens() ? line.left() + moved->returned : 0;
    // The order's place in the queue gives it the free copies, and then those of newer orders.
    const std::int64_t ahead =
        std::max<std::int64_t>(copies_ahead(catalog, line.item, order.number) - moved->ahead, 0);
    const std::int64_t free = book->stock + found - catalog.shortfall(line.item).copies - ahead;
    const std::int64_t lacking = std::max<std::int64_t>(wanted - held - line.waiting, 0);
    const std::int64_t newer = copies_of_newer(catalog, line.item, order.number, lacking - free);
    const std::int64_t copies = held + std::clamp<std::int64_t>(free + newer, 0, lacking);
    const std::int64_t stock = book->stock + found - (copies - held);
    if (stock != book->stock) set_stock(entry, *book, stock, true);
    const std::int64_t waiting = wanted - copies - line.waiting;
    if (waiting > 0 && book->book().arrives == arrives_never) return false;
    restore_queue(entry, order, *book, waiting);
    return stock >= -copies_in_orders(catalog, line.item);
}

} // namespace

const StaffStep* last_step(const OrderView& order) {
    for (const StaffStep& step : order.steps | std::views::reverse)
        if (step.kind != step_kind::refund || has_asked_stripe(step) || !refunds_of(order, step).empty())
            return &step;
    return nullptr;
}

void note_copies(const Catalog& catalog, StaffStep& step, const Entry& entry, const OrderView& before,
                 const OrderView& after) {
    std::vector<StockDelta> unassigned = entry.stock;
    for (std::size_t i = 0; i < before.lines.size(); ++i) {
        const OrderLine &former = before.lines[i], &line = after.lines[i];
        StepLine moved{line.item, former.left() - line.left(), line.unsupplied - former.unsupplied,
                       copies_put_aside(after, line) - copies_put_aside(before, former)};
        moved.line = before.line_at(i);
        if (const auto change = std::ranges::find(unassigned, line.item, &StockDelta::item);
            change != unassigned.end()) {
            const bool is_last = before.next_of_item(i) == before.lines.size();
            // Copies of an open checkout that have not arrived add nothing to the shelf.
            const std::int64_t most =
                (before.is_open() && !before.at_counter ? 0 : moved.returned) - moved.shelf;
            const std::int64_t part = is_last ? change->delta : std::min(change->delta, most);
            moved.shelf += part;
            change->delta -= part;
        }
        for (const QueueDelta& change : entry.queue_deltas())
            moved.orderable += before.index_of(change.item, change.line) == i ? change.orderable : 0;
        if (moved.shelf < 0) moved.ahead = copies_ahead(catalog, line.item, before.number);
        if (moved.returned > 0 || before.status != after.status) step.lines.push_back(moved);
    }
}

/// A step that concerns money cannot be undone once the order's money or copies have changed: if a price is
/// lowered and then paid, the staff must take that payment back first. Taking back a payment from before the
/// step is an obstacle only if the order has other refunds, an earlier write-off, or money kept for returned
/// copies.
std::optional<Refused::Reason> obstacle_to_undo(const OrderView& order) {
    using enum Refused::Reason;
    const StaffStep* step = last_step(order);
    if (step == nullptr) return no_step;
    if (has_asked_stripe(*step)) return step_at_stripe;
    if (is_superseded(order, *step) && !has_refunded_surplus(order)) return step_superseded;
    if (order.issued().size() >= Invoice::count_max) return too_many_records;
    return std::nullopt;
}

/// Copies that were booked after a step which took copies off the shelf may be the order's copies or new
/// ones, so only a count can tell. After other steps, a booking counts as a delivery or a loss.
bool needs_count(const Catalog& catalog, const OrderView& order, const StaffStep& step) {
    return std::ranges::any_of(step.lines, [&](const StepLine& moved) {
        const CountedBook last = catalog.counted(moved.item);
        const bool is_lost = moved.shelf < (order.status == order_status::completed ? moved.returned : 0);
        return is_lost && last.restocked > step.entry && last.entry < step.entry;
    });
}

bool describe_undoing(const Catalog& catalog, Entry& entry, const OrderView& order, const StaffStep& step) {
    Undone& undone = entry.undone.emplace(
        Undone{step.kind, std::string(first_entry_type(step.kind)), step.entry, step.lines});
    if (undone.reopens()) undone.tracking = order.tracking;
    if (!order.adjustments.empty() &&
        (undone.type == entry_type::order_adjusted || order.adjustments.size() == step.adjustments))
        undone.adjustment = order.adjustments.back();
    entry.step = step;
    const StaffStep merged = by_item(step);
    return std::ranges::all_of(lines_by_item(order.lines), [&](const OrderLine& line) {
        return restore_line(catalog, entry, order, line, merged);
    });
}

} // namespace bookstore::shop
