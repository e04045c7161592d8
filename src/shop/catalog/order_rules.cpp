// The decisions about an order that exists (docs/design/checkout.md). order_view.cpp makes their changes.
// Logs have commands of earlier releases. So an order without an account keeps the rules from below
// level 10, and one without OrderView::by_totals keeps the charges from below level 11.

#include <boost/algorithm/string/split.hpp>

#include "shop/catalog/catalog.hpp"
#include "shop/money/arithmetic.hpp"

namespace bookstore::shop {
namespace {

using Reason = Refused::Reason;
using OrderAction = ChangeOrder::Action;

// ---- What the state allows ----

/// The last refund is kept for a cancellation.
bool has_room_for_refund(const OrderView& order) {
    return std::cmp_less(order.refunds.size() + 1, Refund::count_max);
}

std::optional<Reason> refuse_if(bool condition, Reason reason) {
    return condition ? std::optional(reason) : std::nullopt;
}

/// `names_amount`: money that has really arrived is booked even when the order is paid, and with
/// `in_any_state` also when it is cancelled or was paid at Stripe.
std::optional<Reason> obstacle_to(OrderAction action, const OrderView& order, bool names_amount = false,
                                  bool in_any_state = false) {
    using enum OrderAction;
    if (action == OrderAction::undo) return obstacle_to_undo(order);
    if (action >= undo_payment && !order.has_account()) return Reason::no_checkout;
    if ((action == ship || action == ready) && order.waits()) return Reason::waiting;
    const bool is_full = order.issued().size() >= Invoice::count_max;
    switch (action) {
    case pay:
        if (names_amount && in_any_state && order.has_account())
            return refuse_if(order.payments.size() >= Payment::count_max, Reason::too_many_records);
        if (order.is_cancelled() && !(order.has_account() && order.lapsed)) return Reason::not_unpaid;
        if (!order.is_unpaid() &&
            !(names_amount && order.has_account() && order.method == payment_method::later))
            return Reason::not_unpaid;
        return refuse_if(order.payments.size() >= Payment::count_max || (order.is_cancelled() && is_full),
                         Reason::too_many_records);
    case undo_payment:
        if (order.payments.empty() || order.payments.back().method == money_method::stripe)
            return Reason::no_payment;
        return refuse_if(order.payments.back().amount > order.refundable(), Reason::payment_refunded);
    case ship:
    case cancel:
        return refuse_if(!order.is_open(), Reason::not_open);
    case correct_tracking:
        return refuse_if(order.status != order_status::completed, Reason::not_shipped);
    case ready:
        if (!order.is_open()) return Reason::not_open;
        if (!order.country.value_or("").empty()) return Reason::no_collection;
        return refuse_if(order.ready_at.has_value(), Reason::ready_already);
    case withdraw:
        return refuse_if(order.is_cancelled() && !order.withdrawn_at, Reason::cancelled);
    case invoice:
        return refuse_if(order.is_cancelled() && order.invoice() == nullptr, Reason::cancelled);
    case adjust:
    case replace_invoice:
        if (order.is_cancelled()) return Reason::cancelled;
        return refuse_if(is_full || (action == adjust && order.adjustments.size() >= Adjustment::count_max),
                         Reason::too_many_records);
    case take_back:
    case change_tax:
    case undo_refund:
        return refuse_if(is_full && !order.is_cancelled(), Reason::too_many_records);
    default:
        return std::nullopt;
    }
}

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

// ---- Charges ----

bool may_change_charges(const Entry& entry) {
    using namespace entry_type;
    constexpr std::array types{order_paid,     order_unpaid,  order_cancelled, order_reopened, order_returned,
                               order_refunded, refund_undone, order_adjusted,  tax_changed};
    return std::ranges::count(types, entry.type) > 0;
}

/// The money that the shop owes, apart from lost refunds.
std::int64_t shop_debt(const OrderView& order) {
    return std::max<std::int64_t>(order.unexplained - balance_of(order), 0);
}

/// The money that the customer owes, apart from lost refunds.
std::int64_t customer_debt(const OrderView& order) {
    return std::max<std::int64_t>(balance_of(order) - order.unexplained, 0);
}

/// The charges after a return, without OrderView::by_totals. In a paid order they fall by the refund: first
/// those of the returned copies, then the shipping, then all in proportion. Money that the shop owed already
/// lowers none.
Charges charges_after(const OrderView& order, const std::vector<Line>& returned, std::int64_t refund) {
    Charges charges = order.charges, prices(charges.size()), shipping(charges.size());
    for (std::size_t i = 0; i < order.lines.size(); ++i)
        if (const auto back = std::ranges::find(returned, order.lines[i].item, &Line::item);
            back != returned.end())
            prices[i] = std::min(back->quantity * order.lines[i].cost, charges[i]);
    std::int64_t kept = copies_left(order);
    for (const Line& back : returned)
        kept -= back.quantity;
    // Nothing else could end a debt for the shipping alone.
    if (order.is_unpaid())
        return kept == 0 && !returned.empty() ? Charges(charges.size()) : plus(charges, prices, -1);

    const auto lower = [&](const Charges& limits) {
        const std::int64_t part = std::min(refund, sum_of(limits));
        charges = plus(charges, apportion(part, limits), -1);
        refund -= part;
    };
    lower(prices);
    refund -= std::min(refund, shop_debt(order));
    shipping.back() = returned.empty() ? 0 : charges.back();
    lower(shipping);
    lower(charges);
    return charges;
}

OrderView without_charges(OrderView order) {
    order.status = order_status::cancelled;
    std::ranges::fill(order.charges, 0);
    return order;
}

// ---- Decisions ----

/// Decides one command. It may publish several entries, but none before a refusal.
class OrderDecision {
public:
    /// `terms` has the author and the key for all entries.
    OrderDecision(Catalog& catalog, OrderView order, Entry terms, bool opens_account)
        : catalog_(catalog), order_(std::move(order)), terms_(std::move(terms)) {
        if (opens_account && !order_.has_account() && order_.is_checkout()) {
            without_account_ = order_;
            open_account(order_);
        }
        has_rules_11_ = order_.has_account() && (order_.by_totals || catalog.rules_level() >= 11);
        by_totals_ = order_.by_totals || (has_rules_11_ && agrees_with_totals(order_));
    }

    CatalogOutcome decide(const ChangeOrder& command) {
        const Payment payment = command.payment.value_or(Payment());
        const bool needs_level_11 =
            command.action >= OrderAction::adjust || command.refunds_later || !payment.date.empty();
        if (needs_level_11 && order_.has_account() && !has_rules_11_) return NotReady{};
        if (command.action >= OrderAction::undo && catalog_.rules_level() < 12) return NotReady{};
        if (const auto reason =
                obstacle_to(command.action, order_, payment.amount.has_value(), has_rules_11_))
            return Refused{*reason};
        const Settings* settings = catalog_.settings();
        if (settings != nullptr && (command.action == OrderAction::pay || !payment.method.empty()) &&
            !settings->lets_staff_take(payment.method.empty() ? money_method::bank : payment.method))
            return Refused{Reason::method_off};
        const bool hands_over = command.action == OrderAction::ship || command.action == OrderAction::ready;
        if ((hands_over || !command.returned.restock) && loses_copies(catalog_, order_))
            return hands_over ? CatalogOutcome(Refused{Reason::waiting}) : NotReady{};
        if (const std::string_view kind = kind_of_step(command);
            !kind.empty() && catalog_.rules_level() >= 12)
            step_ = StaffStep{std::string(kind)};
        issuer_ = command.issuer;
        shipped_at_ = command.shipped_at;
        return with_credit_note([&] { return act(command); });
    }

    /// See serve_order().
    CatalogOutcome serve(const StoredBook& book) {
        const OrderLine line = *std::ranges::find(order_.lines, book.id, &SoldLine::item);
        // A shortfall lasts while reservations have its copies. Waiting orders are served meanwhile.
        if (const ShortBook missing = catalog_.shortfall(book.id); missing.copies > 0 && line.on_shelf() > 0)
            return take_away(line, book, missing);
        const std::string arrives = book.book().arrives;
        if (book.stock == 0 && arrives == arrives_never)
            return with_credit_note([&] { return remove_waiting(line); });
        Entry made = entry(book.stock > 0 ? entry_type::order_allocated : entry_type::order_rescheduled);
        if (book.stock > 0)
            made.stock = {{book.id, -std::min(book.stock, line.waiting)}};
        else
            made.queue = QueueChange{{{book.id, 0, 0, arrives, line.arrives}}};
        return commit(std::move(made));
    }

    /// The order's papers add up to 0.
    CatalogOutcome invoice(const Issuer& issuer, std::uint64_t billing) {
        issue(has_rules_11_ ? missing_figures(order_) : invoice_between(without_charges(order_), order_),
              issuer, billing);
        return done();
    }

private:
    CatalogOutcome with_credit_note(const auto& action) {
        const Charges before = order_.charges;
        CatalogOutcome outcome = action();
        if (!has_rules_11_ || order_.charges == before) return outcome;
        const Invoice change = missing_figures(order_);
        if (change.total != 0 || !change.tax.empty()) credit(change);
        return done();
    }

    CatalogOutcome act(const ChangeOrder& command) {
        switch (command.action) {
        case OrderAction::pay:
            return pay(command.payment.value_or(Payment()));
        case OrderAction::undo_payment:
            return undo_payment();
        case OrderAction::ship:
            return track(entry_type::order_shipped, command.text);
        case OrderAction::correct_tracking:
            return command.text == order_.tracking ? done()
                                                   : track(entry_type::tracking_changed, command.text);
        case OrderAction::ready:
            return commit(entry(entry_type::order_ready));
        case OrderAction::withdraw:
            if (!order_.withdrawn_at) commit(entry(entry_type::order_withdrawn));
            // No parcel can be on its way, and the next order should get the copies.
            return order_.waits() ? cancel("withdrawn", true, order_.refundable(), true) : done();
        case OrderAction::cancel:
            return cancel(command.text, command.returned.restock || !order_.has_account(),
                          order_.refundable(), command.refunds_later);
        case OrderAction::expire: // nobody is there to pay a part payment back
            if (!order_.is_unpaid() || !order_.pay_by || terms_.at < *order_.pay_by)
                return cancel_without_money(done());
            if (loses_copies(catalog_, order_)) return done();
            return order_.is_open() ? cancel("unpaid", true, 0, false) : Refused{Reason::not_open};
        case OrderAction::take_back:
            return take_back(command.returned, command.payment.value_or(Payment()).method);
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
            return command.adjustment ? adjust(*command.adjustment) : InvalidCommand{};
        case OrderAction::undo_refund:
            return undo_refund(command.text);
        case OrderAction::replace_invoice:
            if (order_.invoice() == nullptr)
                return invoice(command.issuer.value_or(Issuer()), command.billing);
            credit(missing_figures(without_charges(order_)));
            invoice_again(command.billing);
            return done();
        case OrderAction::undo:
            return command.customer_erased ? Refused{Reason::customer_erased} : undo();
        case OrderAction::note_correction:
            return note_correction(command.text);
        }
        return InvalidCommand{};
    }

    Entry entry(std::string_view type) const {
        Entry made = terms_;
        made.type = type;
        made.order = order_.number;
        return made;
    }

    CatalogOutcome done() const { return outcome_; }

    /// The change from the present charges.
    Charges change_to(const Charges& charges) const {
        return charges == order_.charges ? Charges() : plus(charges, order_.charges, -1);
    }

    bool by_purposes() const { return by_totals_ && (catalog_.rules_level() >= 12 || order_.purposes); }

    void book_purposes(Booking& booking, const std::optional<Purposes>& purposes) const {
        if (!purposes || purposes == order_.purposes) return;
        booking.purposes = purposes;
        booking.former_purposes = order_.purposes;
    }

    /// Replaces the change of the charges in `booking` by the one of charges.cpp or level11_charges.cpp.
    void book_charges(const Entry& made, Booking& booking, OrderView& after) {
        after.unsent = unsent_after(order_, after,
                                    by_purposes() ? refund_for_copies(order_, after, made, returned_) : 0);
        booking.unsent = after.unsent - order_.unsent;
        if (!by_purposes()) {
            booking.charges = change_to(charges_by_totals(after));
        } else if (may_change_charges(made)) {
            after.charges = order_.charges;
            after.derive();
            const Purposes purposes = purposes_after(order_, after, made, returned_);
            booking.charges = change_to(charges_by_purposes(after, purposes));
            book_purposes(booking, purposes);
        }
    }

    /// Completes `step`, which begins with `made`.
    StaffStep recorded(StaffStep step, const Entry& made, const Booking& booking,
                       const OrderView& after) const {
        note_copies(catalog_, step, made, order_, after);
        if (step.kind == step_kind::shipment) return step;
        if (step.kind == step_kind::take_back && made.returned.empty()) step.kind = step_kind::refund;
        if (step.methods.empty() && made.refund > 0) step.methods = {booking.method};
        if (booking.unexplained != 0) step.methods = {std::string(money_method::stripe)}; // before a restore
        step.charges = order_.charges;
        if (by_purposes()) step.purposes = purposes_of(order_);
        step.unsent = order_.unsent;
        step.prepays = order_.prepays;
        return step;
    }

    /// Adds all that follows from the order's state after `made`.
    void complete(Entry& made, Booking& booking) {
        booking.by_totals = by_totals_ && !order_.by_totals;
        if (by_totals_ && made.type == entry_type::order_returned && made.refund > 0)
            booking.gives_back = order_.is_unpaid();
        if (order_.has_account()) made.booking = booking;
        made.number = coming_number(catalog_, made); // the id of its refund
        OrderView after = order_;
        advance(after, made);
        if (by_totals_ && !made.undone) book_charges(made, booking, after);
        if (order_.prepays && after.is_open() && !after.waits()) booking.prepays = false;
        if (auto step = std::exchange(step_, std::nullopt))
            made.step = recorded(std::move(*step), made, booking, after);
    }

    /// Publishes the entry. Below level 11, its credit note follows at once.
    CatalogOutcome commit(Entry made, Booking booking = {}) {
        const OrderView before = order_;
        if (!catalog_.holdings.has_order(order_.number))
            catalog_.holdings.put(HeldOrder{order_.number, catalog_.journal.head().number, 0,
                                            without_account_.value_or(order_)});
        if (made.refund > 0 && booking.method.empty()) {
            made.payment_id = order_.payment_id;
            booking.method = method_of(order_, made);
        }
        booking.opens = std::exchange(without_account_, {}).has_value();
        if (order_.waits()) queue_change(catalog_, made, order_);
        complete(made, booking);
        if (order_.has_account()) made.booking = std::move(booking);
        publish(catalog_, made);
        advance(order_, made);
        outcome_.entry = made.number;
        if (!has_rules_11_ && sum_of(order_.charges) < sum_of(before.charges))
            credit(invoice_between(before, order_));
        return done();
    }

    /// Each method by which the refund of `made` goes back has an entry. `only_stripe`: the rest stays a
    /// debt.
    CatalogOutcome commit_refund(Entry made, Booking booking, bool only_stripe = false) {
        if (only_stripe && order_.payment_id.empty()) made.refund = 0;
        if (!by_totals_ || made.refund == 0 || !booking.method.empty())
            return commit(std::move(made), std::move(booking));
        std::vector<Payment> ways = ways_back(order_, std::exchange(made.refund, 0));
        if (only_stripe)
            std::erase_if(ways, [](const Payment& way) { return way.method != money_method::stripe; });
        if (step_) std::ranges::transform(ways, std::back_inserter(step_->methods), &Payment::method);
        if (ways.empty()) ways.emplace_back();
        for (const Payment& way : ways) {
            made.refund = way.amount.value_or(0);
            if (way.method != money_method::stripe) booking.method = way.method;
            commit(std::exchange(made, entry(entry_type::order_returned)), std::exchange(booking, {}));
            if (!has_room_for_refund(order_)) break;
        }
        return done();
    }

    void issue(Invoice paper, const Issuer& issuer, std::uint64_t billing) {
        const bool is_test = order_.issued().empty()
                                 ? has_rules_11_ && order_.test.value_or(false)
                                 : order_.issued().front().number.starts_with(test_series);
        paper.number = next_invoice_number(catalog_, later_by(terms_.at, issuer.utc_offset_seconds), is_test);
        paper.at = terms_.at;
        paper.issuer = issuer;
        paper.billing = billing;
        if (order_.status != order_status::completed && catalog_.rules_level() >= 12)
            shipped_at_.reset(); // undone
        if (has_rules_11_) complete_invoice(paper, order_, shipped_at_);
        Entry made = entry(entry_type::invoice_issued);
        made.invoice = std::move(paper);
        commit(std::move(made));
    }

    void credit(Invoice note) {
        const Invoice* corrected = order_.invoice();
        if (corrected == nullptr) return;
        note.corrects = corrected->number;
        issue(std::move(note), corrected->issuer, corrected->billing);
    }

    /// After a credit note for the whole invoice. Without `billing` the recipient stays.
    void invoice_again(std::uint64_t billing = 0) {
        if (const Invoice* former = order_.invoice())
            invoice(issuer_.value_or(former->issuer), billing != 0 ? billing : former->billing);
    }

    /// An order that becomes unpaid near or after its deadline gets a day, so that the staff can correct it.
    std::optional<base::WallTime> later_deadline() const {
        const base::WallTime pay_by = order_.pay_by.value_or(order_.at), later = later_by(terms_.at, 86'400);
        return order_.pay_by && later > pay_by ? std::optional(later) : std::nullopt;
    }

    CatalogOutcome pay(Payment payment) {
        if (payment.method == money_method::stripe) return InvalidCommand{};
        if (payment.amount > order_.total + amount_max - order_.received())
            return Refused{Reason::too_many_records};
        const bool was_cancelled = order_.is_cancelled();
        if (was_cancelled && order_.lapsed && order_.issued().size() < Invoice::count_max)
            if (OutOfStock missing = reopen(); !missing.items.empty() && !(has_rules_11_ && payment.amount))
                return missing;
        Entry made = entry(entry_type::order_paid);
        made.total = order_.has_account()
                         ? payment.amount.value_or(std::max<std::int64_t>(balance_of(order_), 0))
                         : order_.total;
        Booking booking{.method = payment.method.empty() ? std::string(money_method::bank) : payment.method};
        if (has_rules_11_) {
            payment = {made.total, booking.method, payment.date,
                       payment.date.empty() ? terms_.at : payment.at};
            note_state_before(payment, order_);
            booking.payment = std::move(payment);
        }
        commit(std::move(made), std::move(booking));
        if (has_rules_11_ && was_cancelled && order_.is_open())
            invoice_again(); // it says that the order is paid
        return done();
    }

    /// Completes an entry that opens the order again, and returns its Booking::former.
    std::string describe_reopening(Entry& made) const {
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

    /// Changes nothing when copies are missing.
    OutOfStock reopen() {
        Entry made = entry(entry_type::order_reopened);
        OutOfStock missing;
        for (const OrderLine& line : order_.lines) {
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

    /// Copies that came back without a refund leave the debt, as in an order that was never paid.
    CatalogOutcome undo_payment() {
        Entry made = entry(entry_type::order_unpaid);
        made.total = order_.payments.back().amount;
        Charges charges = order_.charges;
        if (made.total > -balance_of(order_)) {
            std::ranges::transform(charges, prices_of_rest(order_), charges.begin(), std::ranges::min);
            if (copies_left(order_) == 0) charges.back() = 0;
            if (order_.is_open()) made.expires_at = later_deadline();
        }
        Booking booking{change_to(charges), order_.payments.back().method};
        if (has_rules_11_) booking.payment = order_.payments.back();
        return commit(std::move(made), std::move(booking));
    }

    CatalogOutcome track(std::string_view type, const std::string& tracking) {
        Entry made = entry(type);
        made.tracking = tracking;
        return commit(std::move(made), {.former = order_.tracking});
    }

    CatalogOutcome cancel(const std::string& reason, bool restock, std::int64_t refund, bool later) {
        Entry made = entry(entry_type::order_cancelled);
        made.reason = reason;
        made.refund = std::max<std::int64_t>(refund, 0);
        for (const OrderLine& line : order_.lines)
            if (restock && line.left() > 0) put_back(catalog_, made, line.item, line.on_shelf());
        // Money that has gone back twice belongs to an earlier refund, which cover_refund() will lower.
        const std::int64_t twice = std::min(made.refund - refund, order_.unexplained);
        // Without charges, an order of any age follows its totals.
        by_totals_ = has_rules_11_;
        return commit_refund(
            std::move(made),
            {.charges = change_to(Charges(order_.charges.size())), .unexplained = twice - order_.unexplained},
            later);
    }

    /// Enters the copies of a return into `made`.
    std::optional<Reason> take_copies_back(const Return& wanted, Entry& made) const {
        made.returned = wanted.lines.value_or(std::vector<Line>());
        for (const Line& line : made.returned)
            if (std::ranges::count(order_.lines, line.item, &SoldLine::item) == 0)
                return Reason::not_in_order;
        if (order_.is_open() && !order_.has_account()) return Reason::not_completed;
        // The refund of a cancelled order may have failed.
        const bool money_only = wanted.lines && wanted.lines->empty();
        if (order_.is_cancelled() && !money_only)
            return order_.has_account() ? Reason::cancelled : Reason::not_completed;
        std::int64_t left = copies_left(order_);
        for (const OrderLine& line : order_.lines) {
            if (!wanted.lines && line.left() > 0) made.returned.push_back({line.item, line.left()});
            const auto back = std::ranges::find(made.returned, line.item, &Line::item);
            if (back == made.returned.end()) continue;
            if (back->quantity > line.left()) return Reason::too_many_copies;
            if (wanted.restock)
                put_back(catalog_, made, line.item, back->quantity - std::min(back->quantity, line.waiting));
            left -= back->quantity;
        }
        if (made.returned.empty() && wanted.refund == 0) return Reason::too_many_copies;
        return refuse_if(order_.is_open() && left == 0, Reason::last_copies);
    }

    /// With a `method` the staff has paid the money back, so Stripe is not asked.
    CatalogOutcome take_back(const Return& wanted, const std::string& method, bool unavailable = false) {
        if (method == money_method::stripe) return InvalidCommand{};
        Entry made = entry(entry_type::order_returned);
        if (unavailable) made.reason = QueueChange::unavailable;
        if (const auto reason = take_copies_back(wanted, made)) return Refused{*reason};
        if (wanted.refund > refund_max(order_)) return Refused{Reason::too_much_money};
        Booking booking{.unexplained = -std::min(wanted.refund, order_.unexplained)};
        made.refund = wanted.refund + booking.unexplained;
        if (made.refund > 0) booking.method = method;
        if (made.refund > 0 && !has_room_for_refund(order_)) return Refused{Reason::too_many_refunds};
        if (order_.has_account())
            booking.charges = change_to(charges_after(order_, made.returned, wanted.refund));
        return commit_refund(std::move(made), std::move(booking), unavailable);
    }

    /// For a book that never arrives. Money that the staff has to send stays a debt.
    CatalogOutcome remove_waiting(const OrderLine& line) {
        if (copies_left(order_) == line.waiting)
            return cancel(std::string(QueueChange::unavailable), true, order_.refundable(), true);
        const std::vector<Line> copies{{line.item, line.waiting}};
        return take_back(
            {copies, true, has_room_for_refund(order_) ? suggested_refund(order_, copies, by_purposes()) : 0},
            "", true);
    }

    CatalogOutcome take_away(const OrderLine& line, const StoredBook& book, const ShortBook& missing) {
        const std::int64_t copies = std::min(missing.copies, line.on_shelf());
        Entry made = entry(entry_type::order_deallocated);
        made.stock = {{book.id, 0}};
        made.shortfall = Shortfall{{{book.id, -copies}}, missing.mistaken};
        queue_again(made, order_, line, book, copies);
        Booking booking;
        if (missing.mistaken && order_.may_prepay && !order_.prepays) booking.prepays = true;
        return commit(std::move(made), std::move(booking));
    }

    /// Such an order must not get copies before one that is paid. Returns `outcome` if the order stays.
    CatalogOutcome cancel_without_money(CatalogOutcome outcome) {
        if (catalog_.rules_level() < 12 || !waits_without_money(order_) ||
            !std::holds_alternative<OrderChanged>(outcome))
            return outcome;
        return cancel("refunded", true, order_.refundable(), false);
    }

    /// Each refund of the step has its own method, and so its own entry.
    CatalogOutcome undo() {
        const StaffStep step = *last_step(order_);
        if (needs_count(catalog_, order_, step)) return Refused{Reason::count_first};
        Entry made = entry(entry_type::order_undone);
        if (!describe_undoing(catalog_, made, order_, step)) return Refused{Reason::copies_gone};
        for (const Refund& refund : refunds_of(order_, step))
            remove_refund(refund, "undo");
        Booking booking;
        if (step.kind != step_kind::shipment) {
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
        for (const StepLine& moved : step.lines)
            if (const StoredBook* book = catalog_.inventory.find(moved.item))
                list_moves(catalog_, book->id, book->stock, outcome_.put_aside, outcome_.taken);
        return done();
    }

    CatalogOutcome note_correction(const std::string& members) {
        Entry made = entry(entry_type::customer_changed);
        if (!members.empty()) boost::split(made.changed, members, [](char c) { return c == ' '; });
        return commit(std::move(made));
    }

    CatalogOutcome adjust(Adjustment adjustment) {
        if (adjustment.write_off)
            adjustment.amount = -std::min(customer_debt(order_), sum_of(order_.charges));
        if (adjustment.amount == 0) return Refused{Reason::nothing_owed};
        if (!adjustment.write_off && !adjustment.shipping &&
            std::ranges::count(order_.lines, adjustment.item, &SoldLine::item) == 0)
            return Refused{Reason::not_in_order};
        adjustment.lowers = lowered_by(adjustment, order_);
        const Charges charges = plus(order_.charges, adjustment.lowers, -1);
        if (adjustment.lowers.empty() || (!by_totals_ && std::ranges::min(charges) < 0))
            return Refused{Reason::above_price};
        Entry made = entry(entry_type::order_adjusted);
        made.adjustment = std::move(adjustment);
        return commit(std::move(made), {.charges = change_to(charges)});
    }

    CatalogOutcome undo_refund(const std::string& id) {
        const auto known = std::ranges::find(order_.refunds, id, &Refund::id);
        if (known == order_.refunds.end()) return Refused{Reason::no_refund};
        if (known->method.empty() || known->method == money_method::stripe)
            return Refused{Reason::refund_at_stripe};
        return remove_refund(*known, "");
    }

    CatalogOutcome remove_refund(const Refund& refund, std::string_view reason) {
        Entry made = refund_entry(entry_type::refund_undone, refund.id, refund.amount);
        made.reason = reason;
        return commit(std::move(made), {.method = refund.method, .gives_back = refund.gives_back});
    }

    Entry refund_entry(std::string_view type, const std::string& id, std::int64_t amount) const {
        Entry made = entry(type);
        made.refund_id = id;
        made.refund = amount;
        return made;
    }

    /// A refund that is new and has failed gets order.refunded first, so that a late event cannot add it.
    CatalogOutcome note_refund(const Refund& refund) {
        if (std::ranges::count(order_.refunds, refund.id, &Refund::id) == 0) {
            // The shop may have decided on a refund that Stripe will refuse, so the sum may exceed the
            // payments.
            const std::int64_t paid = catalog_.rules_level() >= 12 ? order_.received() : 0;
            if (refund.amount > order_.total || order_.refunded > order_.total + std::max(paid, order_.total))
                return Refused{Reason::too_much_money};
            if (!has_room_for_refund(order_)) return Refused{Reason::too_many_refunds};
            Booking booking{.unexplained = refund.lost ? refund.amount : 0};
            if (order_.has_account() && !refund.lost)
                booking.charges = change_to(charges_after(order_, {}, refund.amount));
            commit(refund_entry(entry_type::order_refunded, refund.id, refund.amount), std::move(booking));
        }
        const Refund known = *std::ranges::find(order_.refunds, refund.id, &Refund::id);
        if (known.failed) return done();
        if (refund.failed)
            return commit(refund_entry(entry_type::refund_failed, known.id, known.amount),
                          {.unexplained = known.lost ? -std::min(known.amount, order_.unexplained) : 0});
        if (refund.pending == known.pending || !order_.has_account()) return done();
        return commit(refund_entry(refund.pending ? entry_type::refund_pending : entry_type::refund_succeeded,
                                   known.id, 0));
    }

    CatalogOutcome cover_refund(const std::string& id) {
        const auto known = std::ranges::find(order_.refunds, id, &Refund::id);
        if (known == order_.refunds.end() || known->failed || order_.unexplained <= 0) return done();
        const std::int64_t covered = std::min(known->amount, order_.unexplained);
        return commit(refund_entry(entry_type::refund_covered, id, covered), {.unexplained = -covered});
    }

    CatalogOutcome note_dispute(const std::string& status, const std::optional<Dispute>& dispute) {
        Entry made = entry(entry_type::order_disputed);
        made.dispute = status;
        std::string former = order_.dispute;
        if (dispute && order_.has_account()) {
            const auto known = std::ranges::find(order_.disputes, dispute->id, &Dispute::id);
            const bool is_new = known == order_.disputes.end();
            if (is_new && order_.disputes.size() >= Dispute::count_max)
                return Refused{Reason::too_many_records};
            if (dispute->amount > order_.total + amount_max - (is_new ? order_.charged_back() : 0))
                return Refused{Reason::too_many_records};
            former = is_new ? "" : known->status;
            made.disputed = {dispute->id, status, dispute->amount};
        }
        if (status == former || (is_closed_dispute(former) && !is_closed_dispute(status))) return done();
        return commit(std::move(made), {.former = std::move(former)});
    }

    /// The order keeps the way in which it was priced. So only tax on top changes its charges.
    CatalogOutcome change_tax(const ChangeOrder& command) {
        const Tariff given = command.tariff.value_or(Tariff{.rates = command.rates, .area = order_.tax_area});
        const bool stays = order_.country == command.text && order_.tax_area == given.area;
        if ((stays && order_.unrated == command.unrated) || order_.country == "") return done();
        const std::vector<SoldLine> lines(order_.lines.begin(), order_.lines.end());
        for (const SoldLine& line : lines)
            if (catalog_.inventory.find(line.item) == nullptr) return UnknownItem{line.item};
        const Tariff tariff{order_.shipping.value_or(0), given.rates, 0, 0,
                            !order_.added_tax.empty(),   given.area};
        TaxChange change{{order_.country.value_or(""),
                          {},
                          order_.tax.value_or(std::vector<TaxPart>()),
                          order_.tax_area,
                          order_.added_tax,
                          order_.unrated},
                         taxation_of(catalog_, lines, tariff)};
        change.to.country = command.text;
        change.to.unrated = command.unrated;
        for (const OrderLine& line : order_.lines)
            change.from.rates.push_back(line.tax_rate);
        Entry made = entry(entry_type::tax_changed);
        made.tax_change = std::move(change);
        const OrderView before = order_;
        commit(std::move(made));
        if (sum_of(before.charges) == 0 && sum_of(order_.charges) == 0) return done();
        credit(has_rules_11_ ? missing_figures(without_charges(before))
                             : invoice_between(before, without_charges(before)));
        invoice_again(command.billing);
        return done();
    }

    Catalog& catalog_;
    OrderView order_; ///< after the entries that are published so far
    const Entry terms_;
    std::optional<OrderView> without_account_; ///< the order as it is, until an entry has opened its account
    std::optional<Issuer> issuer_;             ///< of a new invoice
    std::optional<base::WallTime> shipped_at_;
    bool has_rules_11_ = false;     ///< the rules of level 11 apply
    bool by_totals_ = false;        ///< the order has OrderView::by_totals, or gets it with the next entry
    std::optional<StaffStep> step_; ///< that the next entry begins
    Charges returned_;              ///< see purposes_after()
    OrderChanged outcome_;
};

} // namespace

std::int64_t refund_max(const OrderView& order) {
    return std::max<std::int64_t>(order.refundable() + order.unexplained, 0);
}

std::vector<std::string> actions_of(const OrderView& order, bool accounts, bool totals) {
    using enum OrderAction;
    if (accounts && order.is_checkout() && !order.has_account()) {
        OrderView opened = order;
        open_account(opened);
        return actions_of(opened, accounts, totals);
    }
    const bool takes_returns = order.has_account() || !order.is_open();
    std::vector<std::string> actions;
    const auto offer = [&](const char* name, OrderAction action, bool useful = true) {
        if (useful && !obstacle_to(action, order)) actions.emplace_back(name);
    };
    offer("pay", pay);
    if (obstacle_to(pay, order) && !obstacle_to(pay, order, true, totals)) actions.emplace_back("pay_more");
    offer("undo_payment", undo_payment);
    offer("ship", ship);
    offer("correct_tracking", correct_tracking);
    offer("ready", ready);
    offer("cancel", cancel);
    offer("return", take_back,
          takes_returns && !order.is_cancelled() && copies_left(order) > (order.is_open() ? 1 : 0));
    offer("refund", take_back, takes_returns && refund_max(order) > 0 && has_room_for_refund(order));
    offer("invoice", invoice, order.invoice() == nullptr);
    offer("withdraw", withdraw, !order.withdrawn_at);
    if (!totals) return actions;
    const auto by_staff = [](const Refund& refund) {
        return !refund.method.empty() && refund.method != money_method::stripe;
    };
    offer("adjust", adjust, sum_of(order.charges) > 0);
    offer("write_off", adjust, customer_debt(order) > 0);
    offer("undo_refund", undo_refund, std::ranges::any_of(order.refunds, by_staff));
    offer("replace_invoice", replace_invoice, order.invoice() != nullptr);
    offer("undo", OrderAction::undo);
    return actions;
}

void invoice_new_order(Catalog& catalog, const Entry& placed) {
    if (!placed.checkout) return;
    const CheckoutTerms& checkout = *placed.checkout;
    const std::optional<SaleFacts>& sale = checkout.sale;
    const auto held = sale && sale->invoice ? catalog.holdings.order(placed.order) : std::nullopt;
    if (!sale || !held) return;
    Entry terms;
    terms.at = placed.at;
    OrderDecision(catalog, held->state, std::move(terms), false)
        .invoice(sale->invoice.value_or(Issuer()), checkout.customer);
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
