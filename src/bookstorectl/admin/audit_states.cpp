#include "bookstorectl/admin/audit_states.hpp"

#include <algorithm>
#include <numeric>

#include <bookstore/platform/base/text.hpp>
#include <bookstore/platform/record/json.hpp>
#include <bookstore/shop/ledger.hpp>

namespace bookstore::ctl {
namespace {

/// "entry 7 (order.paid)"
std::string entry_label(const shop::Entry& entry) {
    return "entry " + std::to_string(number(entry.number)) + " (" + entry.type + ")";
}

/// The row of an order: the part that never changes.
shop::Order row_of_order(const shop::OrderView& order) {
    return shop::Order::of(order.number, order.key, order.at, {order.lines.begin(), order.lines.end()},
                           order.total, order.shipping.value_or(0));
}

using ItemCopies = std::map<shop::ItemId, std::int64_t>;

/// Whether `deltas` put back no item that `copies` lack, and no more than those. They put back fewer when a
/// stock is at its maximum.
bool puts_back_at_most(const std::vector<shop::StockDelta>& deltas, ItemCopies copies) {
    return std::ranges::all_of(deltas, [&](const shop::StockDelta& change) {
        return copies.contains(change.item) && change.delta >= 0 &&
               (copies[change.item] -= change.delta) >= 0;
    });
}

/// The change that an entry makes to the copies in the building, at the first line of each item.
std::vector<std::int64_t> shelf_deltas(const shop::OrderView& before, const shop::Entry& entry,
                                       const shop::OrderView& after) {
    std::vector<std::int64_t> deltas(before.lines.size());
    for (std::size_t i = 0; i < deltas.size(); ++i) {
        const std::size_t first = before.index_of(before.lines[i].item);
        deltas[first] += (after.is_open() ? after.lines[i].on_shelf() : 0) -
                         (before.is_open() ? before.lines[i].on_shelf() : 0);
        for (const auto& [item, delta] : entry.net_stock())
            deltas[i] += i == first && item == before.lines[i].item ? delta : 0;
    }
    return deltas;
}

/// For the handover of a sale at the counter.
std::string_view broken_counter_rule(const shop::OrderView& order) {
    const std::int64_t cash =
        shop::cash_in(order.payments) + shop::cash_in(order.gift_card_payments.value_or({}));
    if (order.received() != order.total) return "the payments do not add up to the total";
    return order.change.value_or(0) != order.tendered.value_or(cash) - cash || order.change.value_or(0) < 0
               ? "the change is not the tendered cash less the paid one"
               : "";
}

/// The money for returned copies. A cancellation that the staff has not made leaves it to the staff.
std::int64_t money_left_to_staff(const shop::OrderView& order, const shop::Entry& entry) {
    if (!order.by_totals || (entry.reason != "withdrawn" && entry.reason != shop::QueueChange::unavailable))
        return 0;
    if (order.purposes) return std::reduce(order.purposes->kept.begin(), order.purposes->kept.end());
    const std::vector<std::int64_t> all = shop::ordered_prices(order), rest = shop::prices_of_rest(order);
    return std::reduce(all.begin(), all.end()) - std::reduce(rest.begin(), rest.end());
}

/// The rule that an entry of `order` breaks; empty: none. `untracked`: the items that have no stock now.
std::string_view broken_rule(const shop::OrderView& order, const shop::Entry& entry,
                             const std::set<shop::ItemId>& untracked) {
    namespace type = shop::entry_type;
    if (entry.type == type::order_placed) {
        shop::OrderView placed = order;
        shop::advance(placed, entry);
        const std::vector<std::int64_t> prices = shop::ordered_prices(placed);
        if (std::reduce(prices.begin(), prices.end()) != order.total)
            return "lines and shipping do not add up to the total";
    }
    if (entry.type == type::refund_undone && shop::method_of(order, entry) == shop::money_method::stripe)
        return "it takes back a refund that Stripe has";
    if (entry.type == type::order_shipped && order.waits()) return "it waits for books";
    for (const shop::OrderLine& line : shop::lines_by_item(order.lines))
        for (const auto& [item, delta] : entry.stock) {
            if (item != line.item) continue;
            if (entry.type == type::order_allocated && -delta > line.waiting)
                return "it gets more copies than it waits for";
            if (line.waiting > 0 && delta > line.on_shelf())
                return "copies are put back that have not arrived";
        }
    const bool in_any_state = entry.booking && entry.booking->payment;
    if (entry.type == type::order_paid && !in_any_state &&
        ((!order.is_unpaid() && !entry.booking) || order.is_cancelled()))
        return "it is paid or cancelled already";
    if ((entry.type == type::order_shipped || entry.type == type::order_cancelled) && !order.is_open())
        return "it is not open";
    // The staff may finish a sale whose later entries a recovery has lost.
    if (entry.type == type::order_shipped && order.at_counter && entry.at == order.at)
        return broken_counter_rule(order);
    if (entry.type == type::withdrawal_settled && (!order.withdrawn_at || order.withdrawal_settled_at))
        return "it has no open withdrawal";
    if (entry.type == type::order_cancelled) {
        const bool is_void = order.at_counter && entry.reason == shop::entry_reason::voided;
        if (is_void && !order.payments.empty()) return "a void leaves a payment";
        ItemCopies left;
        for (const shop::OrderLine& line : order.lines)
            if (line.left() > 0 && !line.untracked) left[line.item] += line.left();
        const auto is_lost = [&](const auto& copies) {
            return std::ranges::count(entry.stock, copies.first, &shop::StockDelta::item) == 0 &&
                   !untracked.contains(copies.first);
        };
        const bool restocks = !entry.booking || !entry.stock.empty() || is_void;
        if (restocks && (std::ranges::any_of(left, is_lost) || !puts_back_at_most(entry.stock, left)))
            return "other copies are put back than it has";
        // A lapse leaves a part payment to the staff. A new account counts an earlier lost dispute.
        const bool may_pay_nothing =
            entry.booking &&
            (order.has_account() ? order.is_unpaid() && entry.reason == "unpaid" : order.dispute == "lost");
        // Each further method has an entry of its own, or stays a debt. Stripe's money never waits.
        const std::int64_t money = std::max<std::int64_t>(order.refundable(), 0);
        const bool may_pay_less = entry.booking && (order.by_totals || entry.booking->by_totals) &&
                                  (order.payment_id.empty() || order.payments.size() > 1);
        const std::int64_t least = may_pay_less ? 0 : money - money_left_to_staff(order, entry);
        if ((entry.refund < least || entry.refund > money) && !(may_pay_nothing && entry.refund == 0))
            return "the refund is not the money that is left";
    }
    if (entry.type != type::order_returned) return {};
    // The staff repeats the failed refund of a cancelled order as a return without copies.
    const bool repeats_refund = order.status == shop::order_status::cancelled && entry.returned.empty();
    if (order.status != shop::order_status::completed && !repeats_refund &&
        !(order.is_open() && entry.booking))
        return "it is not completed";
    ItemCopies returned;
    for (const shop::ReturnedLine& back : entry.returned) {
        const std::size_t i = order.index_of(back.item, back.line);
        if (i == order.lines.size() || back.quantity > order.lines[i].left())
            return "more copies are returned than are left";
        if (back.line != order.line_at(i)) return "it does not say which line of an item is returned";
        if (!order.lines[i].untracked) returned[back.item] += back.quantity;
    }
    if (!puts_back_at_most(entry.stock, returned)) return "more copies are put back than are returned";
    if (entry.refund > 0 && entry.refund > order.refundable()) return "more money is refunded than is left";
    return {};
}

std::string_view broken_queue_rule(const shop::Entry& entry, const shop::OrderView& after,
                                   const std::vector<std::int64_t>& shelf) {
    if (entry.type == shop::entry_type::order_deallocated && std::ranges::any_of(shelf, std::identity()))
        return "it does not wait for the copies that it loses";
    if (std::ranges::any_of(after.lines, [](const shop::OrderLine& line) { return line.on_shelf() < 0; }))
        return "it waits for more copies than it has ordered";
    return after.prepays && !after.is_cancelled() && !after.waits() ? "a complete order stays a prepayment"
                                                                    : "";
}

/// `status "open", not "completed"`, for each member that differs.
std::string differing_members(const shop::OrderView& shown, shop::OrderView explained) {
    if (!shown.balance) explained.strip_derived(); // orders from below level 10 lack these members
    if (!shown.tendered) explained.drop_outdated_change();
    std::string text;
    record::for_each_field<shop::OrderView>([&]<typename F>(F) {
        if (F::rules.hidden || F::of(shown) == F::of(explained) ||
            record::to_json(F::of(shown)) == record::to_json(F::of(explained)))
            return;
        text += (text.empty() ? "" : "; ") + std::string(F::name) + " " + record::to_json(F::of(shown)) +
                ", not " + record::to_json(F::of(explained));
    });
    return text;
}

} // namespace

void FirstTexts::add(std::string text) {
    if (++count <= kept_max) kept.push_back(std::move(text));
}

std::vector<shop::StockDelta> StateAudit::add_entry(const shop::Entry& entry) {
    namespace type = shop::entry_type;
    if (entry.type == type::shop_restored) restored_ = entry.number;
    if (entry.type == type::reservation_created) reservations_[entry.number] = entry.stock;
    if (entry.type == type::reservation_released) close_reservation(entry);
    note_counts(entry);
    check_supply(entry);
    if (entry.gift_cards) check_cards(entry, *entry.gift_cards);
    if (entry.invoice) add_invoice(entry, entry.invoice->number);
    if (entry.type != type::order_placed) {
        if (entry.order != shop::OrderNumber{}) add_change(entry);
        return {};
    }
    if (entry.checkout || entry.taxed) add_change(entry);
    for (const shop::QueueDelta& change : entry.queue_deltas())
        put_back_[number(change.item)] += change.waiting;
    // A checkout with payment later, and a late payment, take their copies from the stock. A sale at the
    // counter may take none.
    if (entry.reservation == shop::EntryNumber{} || entry.reservation == entry.number || !entry.stock.empty())
        return entry.stock;
    return close_reservation(entry);
}

std::vector<shop::StockDelta> StateAudit::close_reservation(const shop::Entry& entry) {
    auto open = reservations_.extract(entry.reservation);
    if (!open.empty()) return std::move(open.mapped());
    if (entry.reservation > restored_) // the entry of an earlier one may be lost
        faults_.add(entry_label(entry) + " closes reservation " + std::to_string(number(entry.reservation)) +
                    ", which is not open");
    return {};
}

void StateAudit::check_supply(const shop::Entry& entry) {
    const auto moves = [&](shop::ItemId item) {
        return std::ranges::any_of(
            entry.stock, [&](const shop::StockDelta& one) { return one.item == item && one.delta != 0; });
    };
    if (entry.book) {
        untracked_.erase(entry.book->id);
        if (entry.book->untracked) untracked_.insert(entry.book->id);
    }
    for (const shop::StockDelta& change : entry.stock)
        if (!entry.book && change.delta != 0 && untracked_.contains(change.item))
            faults_.add(entry_label(entry) + " moves copies of the untracked item " +
                        std::to_string(number(change.item)));
    const auto leaves = [](const shop::StockDelta& one) { return one.delta < 0; };
    if (entry.type == shop::entry_type::supplier_returned &&
        (entry.shortfall || !std::ranges::all_of(entry.stock, leaves)))
        faults_.add(entry_label(entry) + " returns other than free copies to a supplier");
    // A count limits what the correction or the undoing of a delivery note does to the stock.
    if (!entry.supply || entry.supply->delivery != shop::EntryNumber{}) return;
    const std::vector<shop::StockDelta> came = entry.net_stock();
    for (const shop::StockDelta& change : entry.supply->lines)
        if (entry.type == shop::entry_type::supplier_ordered
                ? change.delta <= 0 || moves(change.item)
                : std::ranges::count(came, shop::StockDelta{change.item, -change.delta}) == 0)
            faults_.add(entry_label(entry) + " does not fit the copies on order of item " +
                        std::to_string(number(change.item)));
}

void StateAudit::check_cards(const shop::Entry& entry, const shop::CardChange& change) {
    for (const shop::CardMovement& moved : change.movements) {
        const std::int64_t sum = std::exchange(balances_[moved.card], moved.balance) + moved.amount;
        if (entry.type != shop::entry_type::gift_card_opened && (sum != moved.balance || sum < 0))
            faults_.add(entry_label(entry) + " leaves " + std::to_string(moved.balance) + " on gift card " +
                        std::to_string(number(moved.card)) + ", whose movements add up to " +
                        std::to_string(sum));
    }
    std::int64_t money = 0;
    for (const shop::Payment& payment : change.payments)
        money += payment.amount.value_or(0);
    if (entry.booking && entry.booking->method == shop::money_method::gift_card)
        money += entry.total.value_or(entry.refund);
    if (money != 0 && money != std::abs(change.amount()))
        faults_.add(entry_label(entry) + " moves another amount on gift cards than its money");
}

std::int64_t StateAudit::outstanding() const {
    std::int64_t sum = 0;
    for (const auto& [card, balance] : balances_)
        sum += balance;
    return sum;
}

/// The journal's JSON does not tell a count from another change of the stock.
void StateAudit::note_counts(const shop::Entry& entry) {
    if (entry.type == shop::entry_type::stock_changed || entry.type == shop::entry_type::book_changed)
        for (const shop::StockDelta& change : entry.stock)
            corrected_[change.item] = entry.number;
    const shop::Undone undone = entry.undone.value_or(shop::Undone());
    for (const shop::StepLine& line : undone.lines)
        if (std::max(corrected_[line.item], restored_) > undone.entry)
            counted_.emplace(entry.number, line.item);
}

void StateAudit::add_invoice(const shop::Entry& entry, const std::string& invoice) {
    const std::size_t series_size = invoice.rfind('-') + 1;
    std::uint64_t& last = invoices_[invoice.substr(0, series_size)];
    const std::uint64_t count = base::parse_unsigned(invoice.substr(series_size)).value_or(0);
    if (count != last + 1)
        faults_.add(entry_label(entry) + " has the invoice number " + invoice +
                    ", but the next one of its series is " + std::to_string(last + 1));
    last = std::max(last, count);
}

bool StateAudit::settle(const Unexplained& order) {
    // An order can return to a former state, so the version counts, too.
    const auto& [shown, explained, steps] = order;
    if (explained.version < shown.version || !differing_members(shown, explained).empty()) return false;
    std::int64_t invoiced = 0;
    for (const shop::Invoice& invoice : shown.issued())
        invoiced += invoice.total;
    const std::int64_t charged = std::reduce(explained.charges.begin(), explained.charges.end());
    if (!shown.issued().empty() && invoiced != charged)
        faults_.add("order " + std::to_string(number(shown.number)) + " has charges of " +
                    std::to_string(charged) + ", but invoices and credit notes of " +
                    std::to_string(invoiced));
    return true;
}

void StateAudit::add_change(const shop::Entry& entry) {
    if (entry.type != shop::entry_type::order_placed)
        for (const auto& [item, delta] : entry.net_stock())
            put_back_[number(item)] += delta;
    if (entry.order > last_order_) return early_[entry.order].push_back(entry);
    const auto waiting = unexplained_.find(entry.order);
    if (waiting != unexplained_.end()) {
        apply(waiting->second, entry);
        if (settle(waiting->second)) unexplained_.erase(waiting);
    } else if (entry.type != shop::entry_type::order_disputed) { // a dispute may return to a former status
        faults_.add("order " + std::to_string(number(entry.order)) + " does not show " + entry_label(entry));
    }
}

std::string_view StateAudit::broken_undo_rule(const Step& step, const Step& undoing, shop::EntryNumber entry,
                                              const shop::OrderView& after) const {
    const shop::OrderView& former = step.before;
    // Money may have moved since a shipment. After another step, a payment may have been taken back.
    const bool was_shipment = former.is_open() && undoing.before.status == shop::order_status::completed;
    // So may it since a kept surplus that Stripe has refunded after all.
    const bool frees_surplus = undoing.before.kept_surplus() > after.kept_surplus() &&
                               undoing.before.refunded > undoing.before.received();
    const bool keeps_money = was_shipment || frees_surplus;
    if (after.status != former.status || after.adjustments != former.adjustments ||
        !std::ranges::equal(after.lines, former.lines, {}, &shop::OrderLine::left, &shop::OrderLine::left) ||
        shop::charges_of(after) != shop::charges_of(keeps_money ? undoing.before : former) ||
        (!keeps_money && (after.received() > former.received() ||
                          after.received() - after.refundable() != former.received() - former.refundable())))
        return "the order is not as it was before the step";
    for (std::size_t i = 0; i < step.shelf.size(); ++i)
        if (undoing.shelf[i] != -step.shelf[i] &&
            (undoing.shelf[i] != 0 || !counted_.contains({entry, after.lines[i].item})))
            return "it moves other copies than the step";
    return {};
}

void StateAudit::apply(Unexplained& order, const shop::Entry& entry) {
    namespace type = shop::entry_type;
    Step step{order.explained};
    shop::advance(order.explained, entry);
    const shop::OrderView& after = order.explained;
    step.shelf = shelf_deltas(step.before, entry, after);
    std::string_view rule = broken_rule(step.before, entry, untracked_);
    if (rule.empty() && entry.undone) {
        const auto undone = order.steps.extract(entry.undone->entry);
        rule = undone.empty() ? "the order has no such step"
                              : broken_undo_rule(undone.mapped(), step, entry.number, after);
        // A count between the step and its undoing has moved these copies.
        for (std::size_t i = 0; i < step.shelf.size() && !undone.empty(); ++i)
            put_back_[number(after.lines[i].item)] -= undone.mapped().shelf[i] + step.shelf[i];
    } else if (rule.empty() && entry.booking) {
        rule = broken_account_rule(step.before, entry, *entry.booking, after);
    }
    if (rule.empty() && entry.booking) rule = broken_queue_rule(entry, after, step.shelf);
    if (!rule.empty())
        faults_.add(entry_label(entry) + " does not fit order " + std::to_string(number(after.number)) +
                    ": " + std::string(rule));
    if (entry.type == type::order_shipped || entry.type == type::order_cancelled ||
        entry.type == type::order_returned || entry.adjustment)
        order.steps.emplace(entry.number, std::move(step));
}

void StateAudit::add_order(const shop::OrderView& shown) {
    last_order_ = shown.number;
    Unexplained order{shown, shop::OrderView::of(row_of_order(shown))};
    if (const auto entries = early_.extract(shown.number); !entries.empty())
        for (const shop::Entry& entry : entries.mapped())
            apply(order, entry);
    if (!settle(order)) unexplained_.emplace(shown.number, std::move(order));
}

FirstTexts StateAudit::faults() const {
    FirstTexts all = faults_;
    for (const auto& [order, states] : unexplained_) {
        const std::string members = differing_members(states.shown, states.explained);
        all.add("order " + std::to_string(number(order)) +
                " differs from its entries: " + (members.empty() ? "its version is higher" : members));
    }
    return all;
}

StateAudit::Copies StateAudit::reserved() const {
    Copies copies;
    for (const auto& [id, deltas] : reservations_)
        for (const auto& [item, delta] : deltas)
            copies[number(item)] -= delta;
    return copies;
}

} // namespace bookstore::ctl
