#include "sim/shop/ledger.hpp"

#include <numeric>
#include <ranges>

#include <bookstore/platform/record/json.hpp>

#include "sim/simulator.hpp"

#include "sim/shop/scenario.hpp"

namespace bookstore::shopsim {
namespace {

using shop::Entry;
namespace entry_type = shop::entry_type;

/// The entry adds `sign` times the copies of `lines` to the stock.
void require_deltas(const Entry& entry, const std::vector<shop::SoldLine>& lines, int sign) {
    std::map<shop::ItemId, std::int64_t> rest;
    for (const shop::SoldLine& line : lines)
        rest[line.item] += sign * line.quantity;
    for (const auto& [item, delta] : net_deltas(entry))
        rest[item] -= delta;
    require(std::ranges::all_of(rest, [](const auto& item) { return item.second == 0; }), entry,
            "moves other copies than it should");
}

void require_total(const Entry& entry) {
    std::int64_t total = entry.checkout ? entry.checkout->shipping : 0;
    for (const shop::SoldLine& line : entry.lines)
        total += line.quantity * line.cost;
    for (const std::int64_t tax : tax_added_by(entry))
        total += tax;
    require(entry.total == total, entry, "has a total that is not the sum of its parts");
}

/// The lines of a new order or reservation, without the copies that have to wait.
std::vector<shop::SoldLine> lines_from_stock(const Entry& made) {
    std::vector<shop::SoldLine> lines = made.lines;
    for (std::size_t i = 0; made.checkout && made.checkout->sale && i < lines.size(); ++i)
        lines[i].quantity -= made.checkout->sale->lines.at(i).waiting;
    return lines;
}

void follow_queue(const Entry& entry, Ledger::OrderState& state) {
    for (const shop::QueueDelta& change : entry.queue_deltas()) {
        require((state.waiting[change.item] += change.waiting) >= 0, entry, "gives a copy twice");
        if (entry.type == entry_type::order_returned) state.unsupplied[change.item] -= change.waiting;
    }
    if (!state.waits()) return;
    require(state.status == "open" && !entry.expires_at && entry.type != entry_type::order_ready, entry,
            "treats an order that waits as complete");
    state.ready = false;
    state.pay_by.reset();
}

/// The entry cancels, ships or reopens the order.
void change_status(const Entry& entry, Ledger::OrderState& state) {
    const bool reopens = entry.type == entry_type::order_reopened,
               cancels = entry.type == entry_type::order_cancelled;
    require(reopens ? state.lapsed : state.status == "open", entry, "does not fit the order's status");
    state.status = reopens ? "open" : cancels ? "cancelled" : "completed";
    state.lapsed = cancels && entry.reason == "unpaid";
    require(!state.lapsed || (state.payment == "unpaid" && state.pay_by && entry.at >= *state.pay_by &&
                              !entry.stock.empty()),
            entry, "cancels an order that is not overdue");
    require(entry.reason != "refunded" || (state.waits() && !state.payments.empty() && state.money() <= 0),
            entry, "cancels an order that has its copies or its money");
}

void take_copies_back(const Entry& entry, const Ledger::Order& order, Ledger::OrderState& state) {
    // A cancelled order has money left when its refund has failed.
    require(state.status == "cancelled" ? entry.returned.empty()
                                        : state.status == "completed" || entry.booking,
            entry, "does not fit the order's status");
    for (const shop::ReturnedLine& line : entry.returned) {
        require(line.quantity <= order.left(state)[line.item], entry, "takes back more copies than are left");
        state.returned[line.item] += line.quantity;
    }
}

/// Restores all but the money and the copies, which the entries have to restore.
void undo_last_step(const Entry& entry, const Ledger::Order& order, Ledger::OrderState& state) {
    // The entries that take its refunds back have come first.
    while (!state.steps.empty() && state.steps.back().first->number != entry.undone->entry &&
           &state.steps.back() != state.last_step())
        state.steps.pop_back();
    require(!state.steps.empty() && state.steps.back().first->number == entry.undone->entry, entry,
            "undoes another step than the last");
    require(!order.is_final(state.steps.back(), state), entry, "undoes a step that is final");
    const Entry& first = *state.steps.back().first;
    const Ledger::OrderState& former = order.before(first);
    state.steps.pop_back();
    state.status = former.status;
    if (state.status == "open") state.tracking.clear();
    state.returned = former.returned;
    state.unsupplied = former.unsupplied;
    state.surplus = former.surplus;
    state.named = former.named;
    state.discounts = former.discounts;
    state.written_off = former.written_off;
    state.last_write_off = former.last_write_off;
    state.unforgiven = former.unforgiven;
    if (first.type != shop::entry_type::order_shipped) {
        state.first_correction = former.first_correction;
        state.waived_tax = former.waived_tax;
        state.goodwill_for_tax = former.goodwill_for_tax;
        state.is_corrected_after_payment = former.is_corrected_after_payment;
    }
    state.has_older_charges = state.has_older_charges || !former.by_totals;
}

void note_step(const Entry& entry, Ledger::ByItem shelf, Ledger::OrderState& state) {
    constexpr std::size_t steps_max = 5;
    if (entry.step && !entry.undone) state.steps.push_back({&entry, std::move(shelf)});
    if (state.steps.size() > steps_max) state.steps.erase(state.steps.begin());
    if (state.steps.empty() || state.steps.back().first->key != entry.key) return;
    Ledger::Step& step = state.steps.back();
    if (entry.refund > 0) step.refunds.insert(std::to_string(number(entry.number)));
    step.at_stripe =
        step.at_stripe || !entry.payment_id.empty() || (entry.booking && entry.booking->unexplained != 0);
}

/// An order that opens again, or gets its last copy, has a day to be paid.
void require_time_to_pay(const Entry& entry, const Ledger::Order& order, const Ledger::OrderState& state) {
    const auto is_due = [](const Ledger::OrderState& one) { return one.status == "open" && !one.waits(); };
    if (is_due(state) && !is_due(order.before(entry)) && state.payment == "unpaid")
        require(state.pay_by > shop::later_by(entry.at, 86'390), entry, "leaves less than a day to pay");
}

} // namespace

void require(bool holds, const Entry& entry, std::string_view problem) {
    if (!holds)
        throw sim::Failure("an entry " + std::string(problem) + ": " +
                           record::to_json(entry, record::Hidden::written));
}

Ledger::ByItem net_deltas(const Entry& entry) {
    Ledger::ByItem deltas;
    for (const auto& [item, delta] : entry.stock)
        deltas[item] += delta;
    for (const auto& [item, delta] : entry.shortfall_deltas())
        deltas[item] -= delta;
    return deltas;
}

std::int64_t copies_of(const Ledger::ByItem& copies, shop::ItemId item) {
    const auto found = copies.find(item);
    return found == copies.end() ? 0 : found->second;
}

std::vector<std::int64_t> tax_added_by(const Entry& made) {
    if (made.checkout && made.checkout->sale) return made.checkout->sale->added_tax;
    return made.taxed ? made.taxed->added_tax : std::vector<std::int64_t>();
}

bool is_counter_sale(const Entry& entry) {
    return entry.type == entry_type::order_placed && entry.checkout && entry.checkout->sale &&
           entry.checkout->sale->counter;
}

std::string_view Ledger::Hold::status_at(std::uint64_t entry) const {
    const auto has = [entry](const Entry* step) { return step != nullptr && number(step->number) <= entry; };
    return has(ordered) ? "ordered" : has(released) ? "expired" : has(made) ? "open" : "";
}

std::int64_t Ledger::OrderState::refunded() const {
    const auto amounts = refunds | std::views::values;
    return std::accumulate(amounts.begin(), amounts.end(), std::int64_t{0});
}

bool Ledger::OrderState::waits() const {
    return std::ranges::any_of(waiting, [](const auto& line) { return line.second > 0; });
}

/// Nothing is left of a step that has only refunded money, once those refunds are taken back.
const Ledger::Step* Ledger::OrderState::last_step() const {
    const auto stands = [this](const std::string& id) { return refunds.contains(id); };
    for (const Step& step : steps | std::views::reverse)
        if (step.first->type != entry_type::order_returned || !step.first->returned.empty() ||
            step.at_stripe || std::ranges::any_of(step.refunds, stands))
            return &step;
    return nullptr;
}

bool Ledger::Order::is_final(const Step& step, const OrderState& state) const {
    if (step.first->type == entry_type::order_shipped) return false;
    // A surplus that Stripe has sent back was not kept after all.
    if (step.first->adjustment && step.first->adjustment->surplus > 0 && state.refunded() > state.received())
        return false;
    const auto other_refunds = [&](const OrderState& one) {
        std::int64_t sum = 0;
        for (const auto& [id, amount] : one.refunds)
            sum += step.refunds.contains(id) ? 0 : amount;
        return sum;
    };
    const auto facts = [&](const OrderState& one) {
        return std::tuple(one.status, left(one), one.charged_back, other_refunds(one),
                          std::reduce(one.prices.begin(), one.prices.end()));
    };
    const OrderState& then = *states.at(number(step.first->number));
    // A payment may have been taken back since, unless the former charges have depended on it.
    const std::optional<shop::Purposes>& former = step.first->step->purposes;
    const bool may_have_less =
        former && std::ranges::none_of(former->kept, std::identity()) && other_refunds(state) == 0 &&
        (step.first->step->kind == shop::step_kind::write_off ||
         (std::ranges::none_of(state.written_off, std::identity()) && state.surplus == 0));
    const std::int64_t more = state.money() + state.refunded() - then.money() - then.refunded();
    return step.at_stripe || facts(state) != facts(then) || more > 0 || (more < 0 && !may_have_less);
}

Ledger::ByItem Ledger::Order::put_aside(const OrderState& state) const {
    ByItem rest = left(state);
    for (auto& [item, quantity] : rest)
        quantity = state.status == "open" ? quantity - copies_of(state.waiting, item) : 0;
    return rest;
}

Ledger::ByItem Ledger::Order::left(const OrderState& state) const {
    std::map<shop::ItemId, std::int64_t> rest;
    for (const shop::SoldLine& line : placed->lines)
        rest[line.item] = line.quantity;
    for (const auto& [item, quantity] : state.returned)
        rest[item] -= quantity;
    return rest;
}

Ledger::Ledger(const Entries& entries) {
    for (const Entry& entry : entries | std::views::values) {
        if (entry.type == entry_type::shop_restored) restored = number(entry.number);
        if (entry.step || entry.shortfall || (entry.booking && entry.booking->purposes) ||
            (entry.checkout && entry.checkout->sale && entry.checkout->sale->prepays))
            level_12_from = std::min(level_12_from, number(entry.number));
        note_counts(entry);
        if (entry.settings) save_settings(entry);
        if (entry.book) edited_books[number(entry.number)] = &*entry.book;
        if (entry.staff) staff.push_back(&entry);
        if (entry.refund > 0 && entry.refund_id.empty())
            asked_refunds.insert(std::to_string(number(entry.number)));
        if (entry.type == entry_type::reservation_created)
            reserve(entry);
        else if (entry.type == entry_type::reservation_released || entry.type == entry_type::checkout_opened)
            change_hold(entry);
        else if (entry.type == entry_type::order_placed)
            place(entry);
        else if (entry.order != shop::OrderNumber{})
            change_order(entry);
        else if (!entry.payment_id.empty())
            change_stray(entry);
    }
}

void Ledger::note_counts(const Entry& entry) {
    for (const shop::ItemId item : entry.count.value_or(shop::Count()).items)
        shelf_work_[item].change(entry).counted = entry.number;
    if (entry.type == entry_type::stock_changed || entry.type == entry_type::book_changed)
        for (const auto& [item, delta] : entry.stock)
            if (ShelfWork& last = shelf_work_[item].change(entry); delta > 0 && last.counted != entry.number)
                last.restocked = entry.number;
    if (!entry.import) return;
    const std::int64_t copies = entry.stock.empty() ? 0 : entry.stock.front().delta;
    imported_copies_[entry.number] = copies;
    if (entry.import->undoes == shop::EntryNumber{}) return;
    if (imported_copies_[entry.import->undoes] + copies > 0)
        shelf_work_[entry.items().at(0)].change(entry).undone_in_part = entry.number;
    if (shop::EntryNumber& last = shelf_work_[entry.items().at(0)].change(entry).counted;
        last == entry.import->undoes)
        last = entry.import->former_count;
}

bool Ledger::needs_count(const Step& step, std::uint64_t entry) const {
    return lacks_count(step, entry, &ShelfWork::restocked);
}

bool Ledger::may_need_count(const Step& step, std::uint64_t entry) const {
    return needs_count(step, entry) || lacks_count(step, entry, &ShelfWork::undone_in_part);
}

bool Ledger::lacks_count(const Step& step, std::uint64_t entry, shop::EntryNumber ShelfWork::* doubt) const {
    const Entry& first = *step.first;
    if (!first.stock.empty()) return false;
    const bool was_shipped = orders.at(number(first.order)).before(first).status == "completed";
    return std::ranges::any_of(shelf_work_, [&](const auto& book) {
        const ShelfWork* last = book.second.at(entry);
        const bool is_lost =
            was_shipped ? std::ranges::count(first.returned, book.first, &shop::ReturnedLine::item) > 0
                        : copies_of(step.shelf, book.first) < 0;
        return is_lost && last != nullptr && last->*doubt > first.number && last->counted < first.number;
    });
}

void Ledger::save_settings(const Entry& entry) {
    // Each request of an owner has one member.
    if (entry.type == entry_type::settings_changed && !settings.empty())
        require(record::differences(*settings.begin()->second, *entry.settings).size() == 1, entry,
                "loses another change");
    settings[number(entry.number)] = &*entry.settings;
}

std::uint64_t Ledger::settings_version(std::uint64_t entry) const {
    const auto saved = settings.lower_bound(entry);
    return saved == settings.end() ? 0 : number(saved->second->version);
}

std::int64_t Ledger::postage(std::uint64_t entry) const {
    const auto saved = settings.lower_bound(entry);
    return saved == settings.end() ? Payments::postage : saved->second->deliveries.at(1).price;
}

void Ledger::count(const Entry& entry, const Entry& made, std::int64_t Copies::* kind, int sign) {
    for (const shop::SoldLine& line : lines_from_stock(made))
        copies[line.item].change(entry).*kind += sign * line.quantity;
}

void Ledger::count_open(const Entry& entry, const Order& order, const OrderState& state, int sign) {
    if (state.status != "open") return;
    for (const auto& [item, quantity] : order.put_aside(state)) {
        require(quantity >= 0, entry, "lets an order wait for more copies than it has ordered");
        Copies& all = copies[item].change(entry);
        all.unshipped += sign * quantity;
        all.waiting += sign * copies_of(state.waiting, item);
        all.awaited += state.waiting.contains(item) ? sign : 0;
    }
}

Ledger::Hold& Ledger::hold_of(const Entry& entry) {
    const auto found = holds.find(number(entry.reservation));
    require(found != holds.end(), entry, "names an unknown reservation");
    return found->second;
}

void Ledger::reserve(const Entry& entry) {
    require_total(entry);
    require_deltas(entry, lines_from_stock(entry), -1);
    holds[number(entry.number)].made = &entry;
    count(entry, entry, &Copies::reserved, 1);
}

bool Ledger::note_if_reserved_in_gap(const Entry& entry) {
    const std::uint64_t id = number(entry.reservation);
    if (id == 0 || id >= restored || holds.contains(id)) return false;
    reserved_in_gap.insert(entry.number);
    return true;
}

void Ledger::change_hold(const Entry& entry) {
    if (note_if_reserved_in_gap(entry)) return;
    Hold& hold = hold_of(entry);
    require(hold.is_open(), entry, "changes a closed reservation");
    if (entry.type == entry_type::checkout_opened) {
        require(hold.opened == nullptr, entry, "gives a checkout a second session");
        require_deltas(entry, {}, 0);
        hold.opened = &entry;
        return;
    }
    require_deltas(entry, lines_from_stock(*hold.made), 1);
    hold.released = &entry;
    count(entry, *hold.made, &Copies::reserved, -1);
}

void Ledger::place(const Entry& entry) {
    require_total(entry);
    bool was_reserved = false;
    const std::uint64_t id = number(entry.reservation);
    if (note_if_reserved_in_gap(entry)) {
        was_reserved = entry.stock.empty();
        holds[id] = {.made = &entry, .ordered = &entry};
    } else if (id != 0 && entry.reservation != entry.number) {
        Hold& hold = hold_of(entry);
        require(hold.ordered == nullptr, entry, "orders a reservation again");
        require(entry.lines == hold.made->lines && entry.total == hold.made->total, entry,
                "has other lines or prices than its reservation");
        require(entry.key == hold.made->key, entry, "has another key than its reservation");
        require(hold.made->checkout.has_value() != entry.payment_id.empty(), entry,
                "orders a checkout without a payment");
        was_reserved = hold.is_open();
        require(was_reserved || hold.made->checkout.has_value(), entry, "orders a released reservation");
        hold.ordered = &entry;
    } else if (entry.checkout) {
        require(entry.checkout->method == "later", entry, "orders a checkout without a payment");
        holds[number(entry.number)] = {.made = &entry, .ordered = &entry};
    }
    require_deltas(entry, lines_from_stock(entry), was_reserved ? 0 : -1);
    if (was_reserved) count(entry, entry, &Copies::reserved, -1);
    count(entry, entry, &Copies::sold, 1);

    Order& order = orders[number(entry.order)];
    order.placed = &entry;
    OrderState& state = order.states.change(entry);
    state.status = entry.checkout ? "open" : "completed";
    open_account(entry, state);
    if (!entry.checkout) return;
    follow_queue(entry, state);
    for (const shop::SoldLine& line : lines_from_stock(entry))
        require(order.put_aside(state).at(line.item) == line.quantity, entry,
                "waits for other copies than it lacks");
    count_open(entry, order, state, 1);
    state.payment = entry.payment_id.empty() ? "unpaid" : "paid";
    if (entry.payment_id.empty()) return;
    require(!strays.contains(entry.payment_id) && paid.emplace(entry.payment_id, number(entry.order)).second,
            entry, "uses a payment again");
}

void Ledger::change_order(const Entry& entry) {
    const auto found = orders.find(number(entry.order));
    require(found != orders.end(), entry, "names an unknown order");
    Order& order = found->second;
    OrderState& state = order.states.change(entry);
    if (!entry.key.empty()) state.keys.insert(entry.key);
    using namespace shop::entry_type;
    if (entry.type == order_returned) take_copies_back(entry, order, state);
    if (entry.type == order_cancelled || entry.type == order_shipped || entry.type == order_reopened)
        change_status(entry, state);
    if (entry.undone) {
        undo_last_step(entry, order, state);
        require(!needs_count(order.before(entry).steps.at(state.steps.size()), number(entry.number)), entry,
                "may bring back copies that the staff has restocked");
    }
    follow_queue(entry, state);
    note_step(entry, move_copies(entry, order, state), state);

    if (entry.type == customer_changed) ++state.corrections;
    if (entry.type == order_disputed) state.dispute = entry.dispute;
    if (entry.type == order_shipped || entry.type == tracking_changed) {
        require(state.status == "completed", entry, "tracks an order that is not shipped");
        state.tracking = entry.tracking;
    }
    if (entry.type == order_ready)
        require(state.status == "open" && !std::exchange(state.ready, true), entry,
                "calls the customer without need");
    if (entry.type == order_withdrawn)
        require(state.status != "cancelled" && !std::exchange(state.withdrawn, true), entry,
                "withdraws again");
    book(entry, order, state);
    require_time_to_pay(entry, order, state);
}

Ledger::ByItem Ledger::move_copies(const Entry& entry, const Order& order, const OrderState& state) {
    using namespace shop::entry_type;
    const OrderState& before = order.before(entry);
    count_open(entry, order, before, -1);
    count_open(entry, order, state, 1);
    ByItem shelf = net_deltas(entry);
    for (const auto& [item, delta] : shelf)
        copies[item].change(entry).sold -= delta;
    for (const auto& [item, quantity] : order.put_aside(state))
        shelf[item] += quantity - order.put_aside(before).at(item);

    const bool gives_up = entry.type == order_returned || entry.type == order_cancelled;
    if (entry.type == order_shipped || (gives_up && entry.stock.empty())) {
        require_deltas(entry, {}, 0);
        return shelf;
    }
    require(gives_up || entry.undone || entry.type == order_reopened || entry.type == order_allocated ||
                entry.type == order_deallocated || entry.stock.empty(),
            entry, "moves copies without a cause");
    require(entry.type != order_deallocated || entry.shortfall_deltas().front().delta < 0, entry,
            "takes no copy");
    ByItem expected;
    if (state.status == "completed")
        for (const shop::ReturnedLine& back : entry.returned)
            expected[back.item] = back.quantity;
    // A count after the step has corrected the shelf already, but not the number of sold copies.
    for (const auto& [item, added] : entry.undone ? before.steps.at(state.steps.size()).shelf : ByItem()) {
        if (shelf_work_[item].change(entry).counted > entry.undone->entry)
            copies[item].change(entry).sold += added;
        else
            expected[item] = -added;
    }
    for (const auto& [item, added] : shelf)
        require(added == expected[item], entry, "makes copies appear or vanish");
    return shelf;
}

void Ledger::change_stray(const Entry& entry) {
    require(!paid.contains(entry.payment_id), entry, "treats the payment of an order as a stray one");
    require_deltas(entry, {}, 0);
    Stray& stray = strays[entry.payment_id].change(entry);
    if (entry.type == entry_type::payment_adjusted) {
        stray.gone -= *entry.total;
        return require(stray.gone >= 0 && entry.reason == stray.status, entry, "does not fit its payment");
    }
    const bool refund_failed = entry.type == entry_type::refund_failed;
    const bool unmatches = refund_failed || entry.type == entry_type::payment_unmatched;
    const bool is_new = stray.status.empty();
    require(refund_failed ? stray.status == "refunded"
                          : is_new || (stray.status == "unmatched" && !unmatches),
            entry, "decides about a payment again");
    if (is_new) stray.amount = entry.total.value_or(0);
    if (is_new || refund_failed) stray.reason = refund_failed ? "refund_failed" : entry.reason;
    stray.status = unmatches                                    ? "unmatched"
                   : entry.type == entry_type::payment_refunded ? "refunded"
                                                                : "settled";
}

} // namespace bookstore::shopsim
