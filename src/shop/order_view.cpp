// Builds the state of an order from its journal entries.

#include <algorithm>

#include <bookstore/shop/commands.hpp>

#include "shop/money/arithmetic.hpp"

namespace bookstore::shop {
namespace {

void add_facts(std::vector<OrderLine>& lines, const SaleFacts& sale) {
    for (std::size_t i = 0; i < std::min(lines.size(), sale.lines.size()); ++i) {
        lines[i].variant = sale.lines[i].variant;
        lines[i].isbn = sale.lines[i].isbn;
        lines[i].tax_rate = sale.lines[i].tax_rate;
        lines[i].waiting = sale.lines[i].waiting;
        lines[i].arrives = sale.lines[i].arrives;
        lines[i].special = sale.lines[i].special;
        lines[i].list_cost = sale.lines[i].list_cost;
        lines[i].untracked = sale.lines[i].untracked;
        lines[i].embargo = sale.lines[i].embargo;
    }
}

void set_taxation(OrderView& order, const Taxation& taxation) {
    order.country =
        taxation.country.empty() && !taxation.collected ? std::nullopt : std::optional(taxation.country);
    order.tax = taxation.tax;
    for (std::size_t i = 0; i < std::min(order.lines.size(), taxation.rates.size()); ++i)
        order.lines[i].tax_rate = taxation.rates[i];
    order.tax_area = taxation.area;
    order.added_tax = taxation.added_tax;
    order.unrated = taxation.unrated;
    order.tax_classes = taxation.classes;
}

void place(OrderView& order, const Entry& entry) {
    if (entry.taxed) set_taxation(order, *entry.taxed);
    if (!entry.checkout) return;
    order.status = order_status::open;
    order.payment = entry.payment_id.empty() ? payment_status::unpaid : payment_status::paid;
    order.method = entry.checkout->method;
    order.delivery = entry.checkout->delivery;
    order.shipping = entry.checkout->shipping;
    order.tax = entry.checkout->tax;
    order.customer = entry.checkout->customer;
    order.settings = entry.checkout->settings;
    order.pay_by = entry.expires_at;
    order.payment_id = entry.payment_id;
    order.refunded = 0;
    for (OrderLine& line : order.lines)
        line.returned = 0;
    order.currency = entry.checkout->currency;
    if (const auto& sale = entry.checkout->sale) {
        add_facts(order.lines, *sale);
        order.country = sale->country;
        order.test = sale->test;
        order.by_totals = sale->by_totals;
        order.tax_area = sale->tax_area;
        order.added_tax = sale->added_tax;
        order.pay_seconds = sale->pay_seconds;
        order.prepays = order.may_prepay = sale->prepays;
        order.took_no_stock = std::ranges::none_of(order.lines, &OrderLine::on_shelf);
        if (const auto& counter = sale->counter) {
            order.at_counter = true;
            order.clerk = counter->clerk;
            order.tendered = counter->tendered;
            order.change = counter->change;
        }
        if (const auto& terms = sale->terms) {
            order.discount = terms->discount;
            order.code = terms->code;
            order.exempt = terms->exempt;
            order.due_days = terms->due_days;
        }
        open_account(order);
        // The next entry adds the payment of the checkout's gift card.
        if (!order.payments.empty())
            order.payments.front().amount = order.total - entry.checkout->paid_by_card();
    }
    if (entry.gift_cards) {
        order.gift_cards = entry.gift_cards->without_hashes();
        order.gift_card_payments = entry.gift_cards->payments;
    }
    order.derive();
}

/// `sign` is 1, or -1 to take the entry back.
void count_returns(OrderView& order, const Entry& entry, std::int64_t sign) {
    const std::vector<std::int64_t> copies = copies_by_line(order, entry.returned);
    for (std::size_t i = 0; i < order.lines.size(); ++i)
        order.lines[i].returned = order.lines[i].returned.value_or(0) + sign * copies[i];
}

void count_refund(OrderView& order, const Entry& entry, bool forwards) {
    if (entry.refund == 0 && entry.type != entry_type::order_returned) return;
    const std::string id =
        entry.refund_id.empty() ? std::to_string(number(entry.number)) : entry.refund_id.text();
    const auto known = std::ranges::find(order.refunds, id, &Refund::id);
    if (entry.type == entry_type::refund_undone) forwards = !forwards;
    if (entry.type == entry_type::refund_failed) {
        if (known != order.refunds.end()) known->failed = forwards;
    } else if (entry.type == entry_type::refund_covered) {
        Refund& refund = known != order.refunds.end() ? *known : order.refunds.emplace_back(Refund{id});
        refund.amount += forwards ? -entry.refund : entry.refund;
        std::erase_if(order.refunds, [](const Refund& one) { return one.amount <= 0; });
    } else if (known != order.refunds.end()) {
        if (!forwards) order.refunds.erase(known);
    } else if (forwards && entry.refund > 0) {
        order.refunds.push_back(
            {.id = id, .amount = entry.refund, .lost = entry.booking && entry.booking->unexplained > 0});
        if (order.by_totals) order.refunds.back().method = method_of(order, entry);
        if (entry.gift_cards && !entry.gift_cards->movements.empty()) {
            order.refunds.back().card = entry.gift_cards->movements.front().card;
            order.refunds.back().last4 = entry.gift_cards->movements.front().last4;
        }
        if (entry.booking) {
            order.refunds.back().gives_back = entry.booking->gives_back;
            order.refunds.back().original = entry.booking->original;
            order.refunds.back().spare = entry.booking->spare;
        }
    }
    std::uint64_t sum = 0; // wraps around only for a damaged entry
    for (const Refund& refund : order.refunds)
        sum += refund.failed ? 0 : static_cast<std::uint64_t>(refund.amount);
    order.refunded = static_cast<std::int64_t>(sum);
}

template <typename T>
void push_or_pop(std::vector<T>& list, bool push, T value) {
    if (push)
        list.push_back(std::move(value));
    else if (!list.empty())
        list.pop_back();
}

/// An empty `status` removes the dispute. One without an id is the same as the first that gets one.
void set_dispute(OrderView& order, Dispute dispute, const std::string& status) {
    std::erase_if(order.disputes, [&](const Dispute& one) { return one.id == dispute.id || one.id.empty(); });
    dispute.status = status;
    if (!status.empty()) order.disputes.push_back(std::move(dispute));
    order.dispute = order.disputes.empty() ? "" : order.disputes.back().status;
}

/// Saves the length of the time to pay in `pay_seconds`, before an entry moves `pay_by` or removes it.
void note_time_to_pay(OrderView& order, std::optional<base::WallTime> pay_by) {
    if (pay_by && order.pay_seconds == 0)
        order.pay_seconds = std::max<std::int64_t>(
            (static_cast<std::int64_t>(*pay_by) - static_cast<std::int64_t>(order.at)) / 1'000, 1);
}

void change_embargo(OrderView& order, const EmbargoChange& change, bool forwards) {
    note_time_to_pay(order, order.pay_by);
    for (OrderLine& line : order.lines)
        if (line.item == change.item) line.embargo = forwards ? change.day : change.former;
}

void mark_last_invoice(std::vector<Invoice>& papers, bool outdated) {
    const auto last = std::ranges::find(papers.rbegin(), papers.rend(), false, &Invoice::is_credit_note);
    if (last != papers.rend()) last->outdated = outdated;
}

/// `removes`: the copies that stop waiting leave the order.
void count_waiting(OrderView& order, const QueueChange& queue, bool removes, std::int64_t sign) {
    for (const QueueDelta& change : queue.lines) {
        const auto line =
            order.lines.begin() + static_cast<std::ptrdiff_t>(order.index_of(change.item, change.line));
        if (line == order.lines.end()) continue;
        line->waiting += sign * change.waiting;
        line->arrives = sign > 0 ? change.arrives : change.former;
        if (change.awaited) line->awaited = sign > 0 ? change.awaited : std::nullopt;
        if (auto& awaited = line->awaited) *awaited -= sign * change.unclaimed;
        if (removes) line->unsupplied -= sign * change.waiting;
    }
    note_time_to_pay(order, queue.pay_by);
    if (queue.pay_by) order.pay_by = queue.pay_by;
    if (queue.ready_at) order.ready_at = queue.ready_at;
    if (!order.waits()) return;
    order.pay_by = order.ready_at = std::nullopt;
    order.may_prepay = order.prepays;
}

void undo_step(OrderView& order, const Undone& undone, bool forwards) {
    const std::int64_t sign = forwards ? 1 : -1;
    for (const StepLine& moved : undone.lines) {
        const std::size_t i = order.index_of(moved.item, moved.line);
        if (i == order.lines.size()) continue;
        OrderLine& line = order.lines[i];
        line.returned = line.returned.value_or(0) - sign * moved.returned;
        line.unsupplied -= sign * moved.unsupplied;
    }
    if (undone.adjustment) push_or_pop(order.adjustments, !forwards, *undone.adjustment);
    if (undone.type == entry_type::order_returned && order.withdrawn_at)
        order.returns_since_withdrawal = std::max<std::int64_t>(order.returns_since_withdrawal - sign, 0);
    if (!undone.reopens()) return;
    order.status = undone.step == step_kind::shipment ? order_status::completed : order_status::cancelled;
    if (forwards) order.status = order_status::open;
    order.tracking = forwards ? "" : undone.tracking;
    order.lapsed = false;
}

/// Restores the refund parts that an entry has omitted from `own`, by copying them from `known`.
void add_shared(std::optional<Purposes>& own, SharedParts shared, std::optional<Purposes> known) {
    if (!own || !known || shared.first > known->refunds.size()) return;
    std::vector<RefundPart>& all = known->refunds;
    const auto first = all.begin() + static_cast<std::ptrdiff_t>(shared.first);
    const auto last =
        all.end() - static_cast<std::ptrdiff_t>(std::min(shared.last, all.size() - shared.first));
    const auto gap = all.erase(first, last);
    all.insert(gap, own->refunds.begin(), own->refunds.end());
    own->refunds = std::move(all);
}

/// The step of `entry` with all its parts. `order` has the purposes from before the entry.
std::optional<StaffStep> whole_step(const OrderView& order, const Entry& entry) {
    if (!entry.step) return std::nullopt;
    StaffStep step = *entry.step;
    if (step.shared_parts != SharedParts())
        add_shared(step.purposes, std::exchange(step.shared_parts, {}), order.purposes);
    return step;
}

/// For an entry that begins or undoes `step`: changes OrderView::steps. Call it after all other changes.
void follow_steps(OrderView& order, const Entry& entry, StaffStep step, bool forwards) {
    if (!entry.undone) {
        step.entry = entry.number;
        step.basis = basis_of(order, step);
    }
    std::erase_if(order.steps, [&](const StaffStep& one) { return one.entry >= step.entry; });
    if (forwards != entry.undone.has_value()) order.steps.push_back(std::move(step));
    if (order.steps.size() > StaffStep::count_max) order.steps.erase(order.steps.begin());
}

/// The changes that only an account has.
void book(OrderView& order, const Entry& entry, const Booking& booking, bool forwards) {
    using namespace entry_type;
    const std::int64_t sign = forwards ? 1 : -1;
    const std::string& type = entry.type;
    const auto at = forwards ? std::optional(entry.at) : std::nullopt;
    order.charges = plus(std::move(order.charges), booking.charges, sign);
    order.unexplained += sign * booking.unexplained;
    order.unsent += sign * booking.unsent;
    const auto add_debts = [&](Charges& debts, const Charges& change) {
        if (change.empty()) return;
        debts.resize(order.charges.size());
        debts = plus(std::move(debts), change, sign);
        if (sum_of(debts) == 0) debts.clear();
    };
    add_debts(order.owed, booking.owed);
    add_debts(order.unfunded, booking.unfunded);
    if (entry.adjustment) push_or_pop(order.adjustments, forwards, *entry.adjustment);
    if (booking.embargo) change_embargo(order, *booking.embargo, forwards);
    if (booking.outdates_invoice && order.invoices) mark_last_invoice(*order.invoices, forwards);
    if (entry.expires_at) order.pay_by = entry.expires_at;
    if (booking.purposes) {
        auto known = std::exchange(order.purposes, forwards ? booking.purposes : booking.former_purposes);
        add_shared(order.purposes, booking.shared_parts, std::move(known));
    }
    if (booking.prepays) order.prepays = forwards == *booking.prepays;
    if (entry.queue) count_waiting(order, *entry.queue, type == order_returned, sign);
    if (type == order_paid || type == order_unpaid)
        push_or_pop(order.payments, forwards == (type == order_paid),
                    booking.payment.value_or(Payment{entry.total, booking.method}));
    if (type == order_reopened) {
        order.status = forwards ? order_status::open : order_status::cancelled;
        order.lapsed = !forwards;
        order.payment = payment_status::unpaid;
    }
    if (type == customer_changed) order.corrections += sign;
    if (type == order_ready) order.ready_at = at;
    if (type == order_withdrawn) order.withdrawn_at = at;
    if (type == withdrawal_settled) order.withdrawal_settled_at = at;
    if (type == order_returned && order.withdrawn_at) order.returns_since_withdrawal += sign;
    if (type == tracking_changed) order.tracking = forwards ? entry.tracking.text() : booking.former;
    if (type == refund_pending || type == refund_succeeded)
        for (Refund& refund : order.refunds)
            if (refund.id == entry.refund_id) refund.pending = forwards == (type == refund_pending);
    if (entry.disputed) set_dispute(order, *entry.disputed, forwards ? entry.dispute.text() : booking.former);
    // NOLINTNEXTLINE(clang-analyzer-core.NonNullParamChecker): false alarm, the `if` excludes null
    if (entry.tax_change) set_taxation(order, forwards ? entry.tax_change->to : entry.tax_change->from);
    if (entry.invoice)
        push_or_pop(order.invoices ? *order.invoices : order.invoices.emplace(), forwards, *entry.invoice);
}

} // namespace

std::vector<OrderLine> lines_with_facts(const std::vector<SoldLine>& lines, const CheckoutTerms& terms) {
    std::vector<OrderLine> all(lines.size());
    std::ranges::transform(lines, all.begin(), [](const SoldLine& line) { return OrderLine{line}; });
    if (terms.sale) add_facts(all, *terms.sale);
    return all;
}

std::vector<OrderLine> lines_by_item(const std::vector<OrderLine>& lines) {
    std::vector<OrderLine> items;
    for (const OrderLine& line : lines) {
        const auto same = std::ranges::find(items, line.item, &SoldLine::item);
        if (same == items.end()) {
            items.push_back(line);
            continue;
        }
        same->quantity += line.quantity;
        same->returned = same->returned.value_or(0) + line.returned.value_or(0);
        same->waiting += line.waiting;
    }
    return items;
}

record::Problem OrderView::problem() const {
    if (!has_account()) return std::nullopt;
    if (charges.size() != lines.size() + 1) return "charges are not those of the lines";
    const auto fits = [&](const std::optional<Purposes>& one) {
        return !one || (one->discounts.size() == charges.size() && one->kept.size() == charges.size());
    };
    if (!fits(purposes) || !std::ranges::all_of(steps, fits, &StaffStep::purposes))
        return "purposes are not those of the lines";
    const auto are_debts = [&](const Charges& amounts) {
        return std::ranges::all_of(amounts,
                                   [&](std::int64_t n) { return n >= 0 && n - total <= amount_max; });
    };
    if (!are_debts(owed) || !are_debts(unfunded) || !are_debts(plus(owed, unfunded, -1)) ||
        !std::ranges::all_of(steps, are_debts, &StaffStep::owed) ||
        !std::ranges::all_of(payments, are_debts, &Payment::funds))
        return "an owed refund is negative, or too large";
    const Charges prices = ordered_prices(*this);
    for (std::size_t i = 0; i < charges.size(); ++i)
        if (charges[i] < 0 || charges[i] > prices[i]) return "a charge is negative, or above its price";
    return std::nullopt;
}

std::string OrderView::embargo() const {
    std::string_view last;
    for (const OrderLine& line : lines)
        if (line.left() > 0) last = std::max<std::string_view>(last, line.embargo);
    return std::string(is_open() ? last : "");
}

void OrderView::drop_outdated_change() {
    const std::int64_t cash =
        cash_in(payments) + (is_cancelled() ? 0 : cash_in(gift_card_payments.value_or({})));
    if (tendered && cash != *tendered - change.value_or(0)) tendered = change = std::nullopt;
}

const Invoice* OrderView::invoice() const {
    const Invoice* last = nullptr;
    for (const Invoice& one : issued())
        if (!one.is_credit_note()) last = &one;
    return last;
}

std::size_t OrderView::index_of(ItemId item, std::int64_t line) const {
    if (line == 0)
        return static_cast<std::size_t>(std::ranges::find(lines, item, &SoldLine::item) - lines.begin());
    const auto index = static_cast<std::size_t>(line) - 1;
    return index < lines.size() && (item == ItemId{} || item == lines[index].item) ? index : lines.size();
}

std::size_t OrderView::next_of_item(std::size_t index) const {
    std::size_t next = std::min(index + 1, lines.size());
    while (next < lines.size() && lines[next].item != lines[index].item)
        ++next;
    return next;
}

std::int64_t OrderView::line_at(std::size_t index) const {
    return std::ranges::count(lines, lines[index].item, &SoldLine::item) > 1
               ? static_cast<std::int64_t>(index) + 1
               : 0;
}

std::optional<std::vector<ReturnedLine>> OrderView::lines_for(const std::vector<ReturnedLine>& wanted) const {
    std::vector<std::int64_t> free(lines.size()); // for an item alone
    std::ranges::transform(lines, free.begin(), &OrderLine::left);
    for (const ReturnedLine& back : wanted) {
        const std::size_t i = index_of(back.item, back.line);
        if (i == lines.size()) return std::nullopt;
        if (back.line != 0) free[i] = std::max<std::int64_t>(free[i] - back.quantity, 0);
    }
    std::vector<ReturnedLine> found;
    for (const ReturnedLine& back : wanted) {
        std::int64_t rest = back.quantity;
        for (std::size_t i = index_of(back.item, back.line); rest > 0; i = next_of_item(i)) {
            const bool is_last = back.line != 0 || next_of_item(i) == lines.size();
            const ReturnedLine part{lines[i].item, is_last ? rest : std::min(rest, free[i]), line_at(i)};
            rest -= part.quantity;
            const auto same = std::ranges::find_if(found, [&](const ReturnedLine& one) {
                return one.item == part.item && one.line == part.line;
            });
            if (same != found.end())
                same->quantity += part.quantity;
            else if (part.quantity > 0)
                found.push_back(part);
        }
    }
    return found;
}

std::vector<std::int64_t> copies_by_line(const OrderView& order, const std::vector<ReturnedLine>& returned) {
    std::vector<std::int64_t> copies(order.lines.size());
    for (const ReturnedLine& back : returned)
        if (const std::size_t i = order.index_of(back.item, back.line); i < copies.size())
            copies[i] = back.quantity;
    return copies;
}

std::int64_t OrderView::kept_surplus() const {
    std::int64_t sum = 0;
    for (const Adjustment& one : adjustments)
        sum += one.surplus;
    return sum;
}

std::int64_t OrderView::received() const {
    if (!has_account() && payments.empty()) return is_unpaid() ? 0 : total;
    std::int64_t sum = 0;
    for (const Payment& one : payments)
        sum += one.amount.value_or(0);
    return sum - kept_surplus();
}

std::int64_t OrderView::held_for(CardNumber card) const {
    std::int64_t sum = 0;
    for (const Payment& one : payments)
        sum += one.card == card ? one.amount.value_or(0) : 0;
    for (const Refund& one : refunds)
        sum -= one.card == card ? one.amount : 0;
    return sum;
}

std::int64_t OrderView::charged_back() const {
    std::int64_t sum = 0;
    for (const Dispute& one : disputes)
        sum += one.status == "lost" ? one.amount : 0;
    return sum;
}

void OrderView::strip_derived() {
    if (has_account()) return;
    currency.clear();
    balance.reset();
    invoices.reset();
    test.reset();
    lapsed = false;
}

void OrderView::derive() {
    if (!is_checkout()) return;
    balance = balance_of(*this);
    test = test.value_or(false);
    if (!invoices) invoices.emplace();
    // An order must not lapse for tax that a corrected address has added.
    if (has_account() && !is_cancelled())
        payment = payment_id.empty() && balance > (received() > 0 ? further_tax(*this) : 0)
                      ? payment_status::unpaid
                      : payment_status::paid;
}

std::vector<std::int64_t> basis_of(const OrderView& order, const StaffStep& step) {
    if (step.kind == step_kind::shipment) return {}; // it moves no money, and a later return is a later step
    std::int64_t other_refunds = order.refunded.value_or(0);
    for (const Refund& own : refunds_of(order, step))
        other_refunds -= own.amount;
    return {order.is_cancelled() ? 0 : copies_left(order), order.received(), other_refunds,
            order.charged_back(), sum_of(ordered_prices(order))};
}

std::vector<Refund> refunds_of(const OrderView& order, const StaffStep& step) {
    // A refund's id is the number of its entry. An adjustment's refund is the entry after order.adjusted.
    const std::uint64_t first = number(step.entry) + (step.kind == step_kind::adjustment ? 1 : 0);
    std::vector<Refund> refunds;
    for (std::size_t i = 0; i < step.methods.size(); ++i)
        if (const auto own = std::ranges::find(order.refunds, std::to_string(first + i), &Refund::id);
            own != order.refunds.end())
            refunds.emplace_back(*own).method = step.methods[i];
    return refunds;
}

void open_account(OrderView& order) {
    if (order.received() > 0)
        order.payments = {
            {order.total, std::string(order.payment_id.empty() ? money_method::bank : money_method::stripe)}};
    if (order.dispute == "lost")
        order.disputes = {{"", order.dispute, std::max<std::int64_t>(order.refundable(), 0)}};
    order.charges = charges_of(order);
}

OrderView OrderView::of(const Order& order) {
    OrderView view{order.number, order.key, order.at, {}, order.total, std::string(order_status::completed)};
    view.lines.reserve(order.lines.size());
    for (const SoldLine& line : order.lines)
        view.lines.push_back({line});
    if (order.shipping != 0) view.shipping = order.shipping;
    return view;
}

void advance(OrderView& order, const Entry& entry) {
    if (entry.type == entry_type::order_placed) return place(order, entry);
    if (entry.booking && !order.has_account()) open_account(order);
    if (entry.booking && entry.booking->by_totals) order.by_totals = true;
    ++order.version;
    if (entry.type == entry_type::order_paid && !order.is_cancelled()) order.payment = payment_status::paid;
    if (entry.type == entry_type::order_cancelled) {
        order.status = order_status::cancelled;
        order.lapsed = order.is_unpaid() && entry.reason == "unpaid";
    }
    if (entry.type == entry_type::order_returned) count_returns(order, entry, 1);
    if (entry.type == entry_type::order_disputed) order.dispute = entry.dispute;
    if (entry.type == entry_type::order_shipped) {
        order.status = order_status::completed;
        order.tracking = entry.tracking;
    }
    count_refund(order, entry, true);
    if (entry.undone) undo_step(order, *entry.undone, true);
    std::optional<StaffStep> step = whole_step(order, entry);
    if (entry.booking) book(order, entry, *entry.booking, true);
    if (step) follow_steps(order, entry, std::move(*step), true);
    order.derive();
}

void retreat(OrderView& order, const Entry& entry) {
    --order.version;
    if (entry.type == entry_type::order_paid && !order.is_cancelled()) order.payment = payment_status::unpaid;
    if (entry.type == entry_type::order_returned) count_returns(order, entry, -1);
    if (entry.type == entry_type::order_shipped || entry.type == entry_type::order_cancelled) {
        order.status = order_status::open;
        order.tracking.clear();
        order.lapsed = false;
    }
    count_refund(order, entry, false);
    if (entry.undone) undo_step(order, *entry.undone, false);
    if (entry.booking) book(order, entry, *entry.booking, false);
    if (auto step = whole_step(order, entry)) follow_steps(order, entry, std::move(*step), false);
    order.derive();
    if (entry.booking && entry.booking->by_totals) order.by_totals = false;
    if (!entry.booking || !entry.booking->opens) return;
    order.charges.clear();
    order.payments.clear();
    order.disputes.clear();
}

ChangeReservation ChangeReservation::of(Action action, const Reservation& reservation, Author author) {
    ChangeReservation command{action, reservation.id};
    if (action != Action::open_session)
        for (const SoldLine& line : reservation.lines)
            command.items.push_back(line.item);
    command.session = reservation.session;
    command.author = std::move(author);
    return command;
}

} // namespace bookstore::shop
