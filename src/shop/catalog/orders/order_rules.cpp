// Leads each command about an order to its decision, and decides about the order's copies: shipments,
// cancellations, returns and undoing (docs/design/checkout.md).

#include <set>

#include <boost/algorithm/string/split.hpp>

#include "shop/catalog/orders/order_decision.hpp"
#include "shop/former/former.hpp"

namespace bookstore::shop {
namespace {

/// Whether a shortfall that is under way will take copies from the order.
bool loses_copies(const Catalog& catalog, const OrderView& order) {
    return order.is_open() && std::ranges::any_of(order.lines, [&](const OrderLine& line) {
               const std::int64_t missing = catalog.shortfall(line.item).copies;
               return line.on_shelf() > 0 &&
                      copies_of_newer(catalog, line.item, order.number, missing) < missing;
           });
}

/// The step_kind of a command that can be undone, or nothing.
std::string_view kind_of_step(const ChangeOrder& command) {
    if (command.action == OrderAction::ship) return step_kind::shipment;
    if (command.action == OrderAction::cancel) return step_kind::cancellation;
    if (command.action == OrderAction::take_back) return step_kind::take_back;
    if (command.action != OrderAction::adjust || !command.adjustment) return {};
    return command.adjustment->write_off ? step_kind::write_off : step_kind::adjustment;
}

} // namespace

OrderDecision::OrderDecision(Catalog& catalog, OrderView order, Entry terms, bool opens_account)
    : catalog_(catalog), order_(std::move(order)), terms_(std::move(terms)) {
    if (opens_account && !order_.has_account() && order_.is_checkout()) {
        without_account_ = order_;
        open_account(order_);
    }
    has_rules_11_ = order_.has_account() && (order_.by_totals || catalog.rules_level() >= 11);
    by_totals_ = order_.by_totals || (has_rules_11_ && agrees_with_totals(order_));
}

CatalogOutcome OrderDecision::with_credit_note(const auto& action) {
    const Charges before = order_.charges;
    CatalogOutcome outcome = action();
    if (!has_rules_11_ || order_.charges == before) return outcome;
    const Invoice change = missing_figures(order_);
    if (change.total != 0 || !change.tax.empty()) credit(change);
    return done();
}

CatalogOutcome OrderDecision::decide(const ChangeOrder& command) {
    Payment payment = command.payment.value_or(Payment());
    const bool needs_level_11 =
        command.action >= OrderAction::adjust || command.refunds_later || !payment.date.empty();
    if (needs_level_11 && order_.has_account() && !has_rules_11_) return NotReady{};
    if (command.action >= OrderAction::undo && catalog_.rules_level() < 12) return NotReady{};
    if (command.refunds && catalog_.rules_level() < 14) return NotReady{};
    const bool keeps_surplus = command.action == OrderAction::adjust && command.adjustment &&
                               command.adjustment->write_off && catalog_.rules_level() >= 13 &&
                               keepable_surplus(order_) > 0;
    if (const auto reason = obstacle_to(command.action, order_, payment.amount.has_value(), has_rules_11_);
        reason && !keeps_surplus)
        return Refused{*reason};
    if ((command.action == OrderAction::pay || !payment.method.empty()) &&
        !takes_method(catalog_, payment.method.empty() ? money_method::bank : payment.method))
        return Refused{Reason::method_off};
    if (order_.is_test() && catalog_.rules_level() >= 14 &&
        (command.action == OrderAction::pay || !payment.method.empty()))
        return Refused{Reason::test_order};
    confirmed_ = command.terms.confirmed;
    if (auto refusal = take_card(command, payment)) return std::move(*refusal);
    by_staff_ = command.action != OrderAction::expire && command.action != OrderAction::withdraw;
    const bool hands_over = command.action == OrderAction::ship || command.action == OrderAction::ready;
    if ((hands_over || !command.returned.restock) && loses_copies(catalog_, order_))
        return hands_over ? CatalogOutcome(Refused{Reason::waiting}) : NotReady{};
    NeedsConfirmation asked = hands_over ? questions_of_handover(command.terms) : NeedsConfirmation();
    if (command.issuer && command.issuer->asks) asked.ask(Question::incomplete_invoice, {});
    if (!asked.questions.empty()) return asked;
    if (const std::string_view kind = kind_of_step(command); !kind.empty() && catalog_.rules_level() >= 12)
        step_ = StaffStep{std::string(kind)};
    issuer_ = command.issuer.unboxed();
    billing_ = command.billing;
    shipped_at_ = command.shipped_at;
    day_ = command.terms.day;
    return with_credit_note([&] { return act(command, payment); });
}

CatalogOutcome OrderDecision::serve(const StoredBook& book) {
    const std::vector<OrderLine> items = lines_by_item(order_.lines);
    const OrderLine& line = *std::ranges::find(items, book.id, &SoldLine::item);
    // A shortfall lasts while reservations have its copies. Waiting orders are served meanwhile.
    if (const ShortBook missing = catalog_.shortfall(book.id); missing.copies > 0 && line.on_shelf() > 0)
        return take_away(line, book, missing);
    const std::string arrives = book.book().arrives;
    if (book.stock == 0 && arrives == arrives_never)
        return with_credit_note([&] { return remove_waiting(line); });
    Entry made = entry(book.stock > 0 ? entry_type::order_allocated : entry_type::order_rescheduled);
    if (book.stock > 0) {
        made.stock = {{book.id, -std::min(book.stock, line.waiting)}};
        return commit(std::move(made));
    }
    QueueChange& told = made.queue.emplace();
    for (std::size_t i = order_.index_of(book.id); i < order_.lines.size(); i = order_.next_of_item(i))
        if (order_.lines[i].waiting > 0)
            told.lines.push_back({book.id, 0, 0, arrives, order_.lines[i].arrives, {}, 0, order_.line_at(i)});
    return commit(std::move(made));
}

CatalogOutcome OrderDecision::invoice(const Issuer& issuer, std::uint64_t billing, ShopDay day) {
    if (day != ShopDay{}) day_ = day;
    issue(has_rules_11_ ? missing_figures(order_) : invoice_between(without_charges(order_), order_), issuer,
          billing);
    return done();
}

CatalogOutcome OrderDecision::act(const ChangeOrder& command, const Payment& payment) {
    switch (command.action) {
    case OrderAction::pay:
        return pay(payment, command.for_returns);
    case OrderAction::undo_payment:
        return undo_payment();
    case OrderAction::ship:
        track(entry_type::order_shipped, command.text);
        return command.issuer && order_.due_days > 0 && order_.invoice() == nullptr
                   ? invoice(command.issuer.value_or(Issuer()), command.billing)
                   : done();
    case OrderAction::correct_tracking:
        return command.text == order_.tracking ? done() : track(entry_type::tracking_changed, command.text);
    case OrderAction::ready:
        return commit(entry(entry_type::order_ready));
    case OrderAction::withdraw:
        if (!order_.withdrawn_at) commit(entry(entry_type::order_withdrawn));
        // No parcel can be on its way, and the next order should get the copies.
        if (!(catalog_.rules_level() >= 15 ? order_.is_early() : order_.waits())) return done();
        return cancel("withdrawn", true, unasked_refund(), true);
    case OrderAction::cancel:
        return cancel(command.text, command.returned.restock || !order_.has_account(), order_.refundable(),
                      command.refunds_later);
    case OrderAction::expire: // no clerk is present, so only a gift card's payment is refunded
        if (!order_.is_unpaid() || !order_.pay_by || terms_.at < *order_.pay_by)
            return cancel_without_money(done());
        if (loses_copies(catalog_, order_)) return done();
        return order_.is_open() ? cancel("unpaid", true, has_card_payment(order_) ? order_.refundable() : 0,
                                         has_card_payment(order_))
                                : Refused{Reason::not_open};
    case OrderAction::take_back:
        return take_back(command.returned, payment.method);
    case OrderAction::note_refund:
        return command.refund && !command.refund->id.empty()
                   ? cancel_without_money(note_refund(*command.refund))
                   : InvalidCommand{};
    case OrderAction::cover_refund:
        return cover_refund(command.text);
    case OrderAction::note_dispute:
        return command.text.empty() ? InvalidCommand{}
                                    : cancel_without_money(note_dispute(command.text, command.dispute));
    case OrderAction::invoice:
        return order_.invoice() != nullptr ? done()
                                           : invoice(command.issuer.value_or(Issuer()), command.billing);
    case OrderAction::change_tax:
        return command.text.size() == 2 ? change_tax(command) : InvalidCommand{};
    case OrderAction::adjust:
        if (!command.adjustment || (command.refunds && command.adjustment->write_off))
            return InvalidCommand{};
        if (command.refunds) return adjust(*command.adjustment, payment.method);
        return adjust(*command.adjustment);
    case OrderAction::undo_refund:
        return undo_refund(command.text, command.customer_erased);
    case OrderAction::replace_invoice:
        if (order_.invoice() == nullptr) return invoice(command.issuer.value_or(Issuer()), command.billing);
        credit(missing_figures(without_charges(order_)));
        invoice_again();
        return done();
    case OrderAction::undo:
        return command.customer_erased ? Refused{Reason::customer_erased} : undo();
    case OrderAction::note_correction:
        return note_correction(command.text);
    case OrderAction::settle_withdrawal:
        return order_.withdrawal_settled_at ? done() : commit(entry(entry_type::withdrawal_settled));
    case OrderAction::correct_tax_class:
        return correct_tax_class(command);
    }
    return InvalidCommand{};
}

std::optional<base::WallTime> OrderDecision::later_deadline() const {
    const base::WallTime pay_by = order_.pay_by.value_or(order_.at), later = later_by(terms_.at, 86'400);
    return order_.pay_by && later > pay_by ? std::optional(later) : std::nullopt;
}

std::string OrderDecision::describe_reopening(Entry& made) const {
    made.checkout = CheckoutTerms{.method = order_.method,
                                  .delivery = order_.delivery,
                                  .shipping = order_.shipping.value_or(0),
                                  .tax = order_.tax.value_or(std::vector<TaxPart>()),
                                  .currency = order_.currency,
                                  .customer = order_.customer};
    made.expires_at = later_deadline();
    // A catalog that takes the entry over may have forgotten the closed order. The entry has to fit a
    // page.
    std::string former = record::to_json(without_account_.value_or(order_), record::Hidden::written);
    if (former.size() > JournalPage::bytes_max) former.clear();
    return former;
}

OutOfStock OrderDecision::reopen() {
    Entry made = entry(entry_type::order_reopened);
    OutOfStock missing;
    for (const OrderLine& line : lines_by_item(order_.lines)) {
        const StoredBook* book = catalog_.inventory.find(line.item);
        const std::int64_t stock = book == nullptr ? 0 : book->on_sale();
        if (stock < line.left()) missing.items.push_back({line.item, stock});
        if (line.left() > 0) made.stock.push_back({line.item, -line.left()});
    }
    if (!missing.items.empty()) return missing;
    std::string former = describe_reopening(made);
    commit(std::move(made), {.charges = change_to(prices_of_rest(order_)), .former = std::move(former)});
    if (!has_rules_11_) invoice_again();
    return missing;
}

CatalogOutcome OrderDecision::track(std::string_view type, const std::string& tracking) {
    Entry made = entry(type);
    made.tracking = tracking;
    return commit(std::move(made), {.former = order_.tracking});
}

CatalogOutcome OrderDecision::cancel(const std::string& reason, bool restock, std::int64_t refund, bool later,
                                     Boxed<CardChange> voided) {
    Entry made = entry(entry_type::order_cancelled);
    made.gift_cards = std::move(voided);
    made.reason = reason;
    made.refund = std::max<std::int64_t>(refund, 0);
    for (const OrderLine& line : order_.lines)
        if (restock && line.left() > 0 && !line.untracked)
            put_back(catalog_, made, line.item, line.on_shelf());
    // Money that has gone back twice belongs to an earlier refund, which cover_refund() will lower.
    const std::int64_t twice = std::min(made.refund - refund, order_.unexplained);
    // Without charges, an order of any age follows its totals.
    by_totals_ = has_rules_11_;
    return commit_refund(
        std::move(made),
        {.charges = change_to(Charges(order_.charges.size())), .unexplained = twice - order_.unexplained},
        later);
}

std::optional<Reason> OrderDecision::take_copies_back(const Return& wanted, Entry& made) const {
    auto named = order_.lines_for(wanted.lines.value_or(std::vector<ReturnedLine>()));
    if (!named) return Reason::not_in_order;
    made.returned = std::move(*named);
    // A return that names only the item would select its waiting lines first. But a return without restocking
    // concerns copies that have arrived, so the staff must name the line.
    const auto is_unclear = [&](const ReturnedLine& back) {
        return back.line == 0 && order_.line_at(order_.index_of(back.item)) != 0;
    };
    if (!wanted.restock && order_.waits() && wanted.lines && std::ranges::any_of(*wanted.lines, is_unclear))
        return Reason::unclear_line;
    if (order_.is_open() && !order_.has_account()) return Reason::not_completed;
    // The refund of a cancelled order may have failed.
    const bool money_only = wanted.lines && wanted.lines->empty();
    if (order_.is_cancelled() && !money_only)
        return order_.has_account() ? Reason::cancelled : Reason::not_completed;
    std::int64_t left = copies_left(order_);
    const std::vector<std::int64_t> named_copies = copies_by_line(order_, made.returned);
    for (std::size_t i = 0; i < order_.lines.size(); ++i) {
        const OrderLine& line = order_.lines[i];
        const std::int64_t copies = wanted.lines ? named_copies[i] : line.left();
        if (copies == 0) continue;
        if (copies > line.left()) return Reason::too_many_copies;
        if (!wanted.lines) made.returned.push_back({line.item, copies, order_.line_at(i)});
        if (wanted.restock && !line.untracked)
            put_back(catalog_, made, line.item, copies - std::min(copies, line.waiting));
        left -= copies;
    }
    if (made.returned.empty() && wanted.refund == 0) return Reason::too_many_copies;
    return refuse_if(order_.is_open() && left == 0, Reason::last_copies);
}

CatalogOutcome OrderDecision::take_back(const Return& wanted, const std::string& method, bool unavailable) {
    if (method == money_method::stripe || (wanted.later && wanted.refund != 0)) return InvalidCommand{};
    Entry made = entry(entry_type::order_returned);
    if (unavailable) made.reason = QueueChange::unavailable;

    if (wanted.later && !by_purposes()) return Refused{Reason::old_account};
    if (wanted.later) made.reason = entry_reason::owed;
    if (const auto reason = take_copies_back(wanted, made)) return Refused{*reason};
    if (wanted.refund > refund_max(order_)) return Refused{Reason::too_much_money};
    Booking booking{.unexplained = -std::min(wanted.refund, order_.unexplained)};
    made.refund = wanted.refund + booking.unexplained;
    if (made.refund > 0) booking.method = method;
    if (made.refund > 0 && !has_room_for_refund(order_)) return Refused{Reason::too_many_refunds};
    if (order_.has_account() && !by_purposes())
        booking.charges = change_to(charges_after_return(order_, made.returned, wanted.refund));
    const std::int64_t shipping = wanted.later ? shipping_of_withdrawal(made.returned) : 0;
    if (shipping == 0 || !step_) return commit_refund(std::move(made), std::move(booking), unavailable);
    step_->adjustments = order_.adjustments.size() + 1;
    booking.continues = true;
    commit(std::move(made), std::move(booking));
    return adjust({.shipping = true, .amount = -shipping, .reason = "withdrawn"});
}

std::int64_t OrderDecision::shipping_of_withdrawal(const std::vector<ReturnedLine>& returned) const {
    // An unpaid order needs no adjustment: returning its last copy already removes the shipping charge.
    if (catalog_.rules_level() < 14 || !order_.is_withdrawn() || order_.is_unpaid() ||
        order_.adjustments.size() >= Adjustment::count_max ||
        sum_of(copies_by_line(order_, returned)) < copies_left(order_))
        return 0;
    return adjustable_amounts(order_).back();
}

std::int64_t OrderDecision::unasked_refund() const {
    const std::int64_t money = order_.refundable();
    return catalog_.rules_level() >= 13 && money > 0 ? std::max<std::int64_t>(money - kept_money(order_), 0)
                                                     : money;
}

CatalogOutcome OrderDecision::remove_waiting(const OrderLine& line) {
    if (copies_left(order_) == line.waiting)
        return cancel(std::string(QueueChange::unavailable), true, unasked_refund(), true);
    std::vector<ReturnedLine> copies;
    for (std::size_t i = order_.index_of(line.item); i < order_.lines.size(); i = order_.next_of_item(i))
        if (order_.lines[i].waiting > 0)
            copies.push_back({line.item, order_.lines[i].waiting, order_.line_at(i)});
    return take_back(
        {copies, true,
         has_room_for_refund(order_)
             ? suggested_refund(order_, copies,
                                by_purposes() ? std::max<std::uint64_t>(catalog_.rules_level(), 12) : 11)
             : 0},
        "", true);
}

CatalogOutcome OrderDecision::take_away(const OrderLine& line, const StoredBook& book,
                                        const ShortBook& missing) {
    std::int64_t copies = std::min(missing.copies, line.on_shelf());
    Entry made = entry(entry_type::order_deallocated);
    made.stock = {{book.id, 0}};
    made.shortfall = Shortfall{{{book.id, -copies}}, missing.mistaken};
    for (std::size_t i = order_.index_of(book.id); i < order_.lines.size(); i = order_.next_of_item(i)) {
        const std::int64_t own = std::min(copies, order_.lines[i].on_shelf());
        if (own > 0) queue_again(made, order_, i, book, own);
        copies -= own;
    }
    Booking booking;
    if (missing.mistaken && order_.may_prepay && !order_.prepays) booking.prepays = true;
    return commit(std::move(made), std::move(booking));
}

CatalogOutcome OrderDecision::cancel_without_money(CatalogOutcome outcome) {
    if (catalog_.rules_level() < 12 || !waits_without_money(order_) ||
        !std::holds_alternative<OrderChanged>(outcome))
        return outcome;
    return cancel("refunded", true, order_.refundable(), false);
}

CatalogOutcome OrderDecision::undo() {
    const StaffStep step = *last_step(order_);
    if (order_.at_counter && step.kind == step_kind::shipment) return void_sale(step);
    if (needs_count(catalog_, order_, step)) return Refused{Reason::count_first};
    if (auto refusal = refuse_removal(refunds_of(order_, step))) return std::move(*refusal);
    Entry made = entry(entry_type::order_undone);
    if (!describe_undoing(catalog_, made, order_, step)) return Refused{Reason::copies_gone};
    for (const Refund& refund : refunds_of(order_, step))
        remove_refund(refund, "undo");
    Booking booking;
    if (step.kind != step_kind::shipment && !has_refunded_surplus(order_)) {
        booking.charges = change_to(step.charges);
        booking.unsent = step.unsent - order_.unsent;
        book_purposes(booking, step.purposes);
    }
    const bool waits = std::ranges::any_of(made.queue_deltas(), &QueueDelta::waiting);
    if (waits && step.prepays && !order_.prepays) booking.prepays = true;
    if (made.reopens()) {
        booking.former = describe_reopening(made);
        if (!order_.pay_by) made.expires_at = deadline_after_wait(catalog_, made, order_);
    } else if (order_.is_open() && !order_.is_unpaid()) {
        made.expires_at = later_deadline();
    }
    if (waits) made.expires_at.reset();
    commit(std::move(made), std::move(booking));
    if (step.kind == step_kind::cancellation && sum_of(order_.charges) > 0) invoice_again();
    std::set<ItemId> listed;
    for (const StepLine& moved : step.lines)
        if (const StoredBook* book = catalog_.inventory.find(moved.item);
            book != nullptr && listed.insert(moved.item).second)
            list_moves(catalog_, book->id, book->stock, outcome_.put_aside, outcome_.taken);
    return done();
}

CatalogOutcome OrderDecision::note_correction(const std::string& members) {
    Entry made = entry(entry_type::customer_changed);
    if (!members.empty()) boost::split(made.changed, members, [](char c) { return c == ' '; });
    return commit(std::move(made), {.outdates_invoice = billing_ != 0 && catalog_.rules_level() >= 14});
}

void invoice_new_order(Catalog& catalog, const Entry& placed, ShopDay day) {
    if (!placed.checkout) return;
    const CheckoutTerms& checkout = *placed.checkout;
    const std::optional<SaleFacts>& sale = checkout.sale;
    const auto held = sale && sale->invoice ? catalog.holdings.order(placed.order) : std::nullopt;
    if (!sale || !held) return;
    Entry terms;
    terms.at = placed.at;
    OrderDecision(catalog, held->state, std::move(terms), false)
        .invoice(sale->invoice.value_or(Issuer()), checkout.customer, day);
}

void serve_order(Catalog& catalog, OrderNumber order, const StoredBook& book, base::WallTime at) {
    Entry terms;
    terms.at = at;
    if (auto held = catalog.holdings.order(order))
        OrderDecision(catalog, std::move(held->state), std::move(terms), true).serve(book);
}

CatalogOutcome change(Catalog& catalog, const ChangeOrder& command, Entry entry) {
    if (!decides_checkouts(catalog)) return NotReady{};
    if (MUTANT("repeats-invoice-number") && command.order == OrderNumber{}) // a new leader proposes this
        for (const InvoiceCount& last : catalog.invoice_counts.rows())
            catalog.invoice_counts.put({last.year, std::max<std::int64_t>(last.count - 1, 1)});
    if (record::check(command) || command.known.number != command.order) return InvalidCommand{};
    const std::optional<HeldOrder> held = catalog.holdings.order(command.order);
    if (!held && (command.seen < catalog.shop.dropped || command.action == OrderAction::expire))
        return Outdated{};
    OrderView order = held ? held->state : command.known;
    if (!std::ranges::equal(order.lines, command.known.lines, {}, &SoldLine::item, &SoldLine::item))
        return InvalidCommand{}; // the caches were told about other books
    const auto& expected = command.terms.expected;
    if (expected && std::ranges::count(*expected, order.version) == 0) return Refused{Reason::other_version};

    // The row of an order from below level 10 lacks these.
    if (order.currency.empty()) order.currency = command.known.currency;
    if (order.version == command.known.version) order.lapsed = order.lapsed || command.known.lapsed;
    return OrderDecision(catalog, std::move(order), std::move(entry), command.opens_account).decide(command);
}

} // namespace bookstore::shop
