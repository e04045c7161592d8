// Completes and publishes the entries and papers of a decision about an order (docs/design/checkout.md).

#include "shop/catalog/orders/order_decision.hpp"
#include "shop/former/former.hpp"

namespace bookstore::shop {
namespace {

bool may_change_charges(const Entry& entry) {
    using namespace entry_type;
    constexpr std::array types{order_paid,     order_unpaid,  order_cancelled, order_reopened, order_returned,
                               order_refunded, refund_undone, order_adjusted,  tax_changed};
    return std::ranges::count(types, entry.type) > 0;
}

void drop_shared(std::vector<RefundPart>& parts, SharedParts shared) {
    parts.erase(parts.end() - static_cast<std::ptrdiff_t>(shared.last), parts.end());
    parts.erase(parts.begin(), parts.begin() + static_cast<std::ptrdiff_t>(shared.first));
}

/// Removes the parts at both ends that are the same in `known`, and counts them.
SharedParts share_with(const std::vector<RefundPart>& known, std::vector<RefundPart>& parts) {
    const auto [own, other] = std::ranges::mismatch(parts, known);
    const auto last = std::mismatch(parts.rbegin(), std::make_reverse_iterator(own), known.rbegin(),
                                    std::make_reverse_iterator(other));
    const SharedParts shared{static_cast<std::size_t>(own - parts.begin()),
                             static_cast<std::size_t>(last.first - parts.rbegin())};
    drop_shared(parts, shared);
    return shared;
}

/// Omits from the entry the refund parts that `before` has, or the journal would grow quadratically.
void share_parts(const Purposes& before, Entry& entry, Booking& booking) {
    if (entry.step) {
        StaffStep& step = *entry.step;
        if (step.purposes) step.shared_parts = share_with(before.refunds, step.purposes->refunds);
    }
    if (!booking.purposes || !booking.former_purposes) return;
    booking.shared_parts = share_with(before.refunds, booking.purposes->refunds);
    drop_shared(booking.former_purposes->refunds, booking.shared_parts);
}

} // namespace

Entry OrderDecision::entry(std::string_view type) const {
    Entry made = terms_;
    made.type = type;
    made.order = order_.number;
    return made;
}

Charges OrderDecision::change_to(const Charges& charges) const {
    return charges == order_.charges ? Charges() : plus(charges, order_.charges, -1);
}

void OrderDecision::book_purposes(Booking& booking, const std::optional<Purposes>& purposes) const {
    const bool changes = purposes && purposes != order_.purposes;
    booking.purposes = changes ? purposes : std::nullopt;
    booking.former_purposes = changes ? order_.purposes : std::nullopt;
}

void OrderDecision::book_charges(const Entry& made, Booking& booking, OrderView& after) {
    const OrderView& before = split_ ? split_->before : order_;
    const Entry& cause = split_ ? split_->whole : made;
    const std::int64_t for_copies =
        by_purposes() ? refund_for_copies(before, after, cause, returned_, catalog_.rules_level()) : 0;
    const std::int64_t taken_back =
        made.type == entry_type::refund_undone ? not_due_again(order_, made.refund_id.text()) : 0;
    after.unsent = unsent_after(before, after, for_copies - taken_back);
    booking.unsent = after.unsent - order_.unsent;
    const bool notes_refund = catalog_.rules_level() >= 13 && after.refunds.size() > order_.refunds.size();
    if (notes_refund)
        booking.original = after.refunds.back().original =
            std::clamp<std::int64_t>(made.refund + booking.unsent, 0, made.refund);
    if (!by_purposes()) {
        booking.charges = change_to(charges_by_totals(after));
    } else if (may_change_charges(made)) {
        after.charges = before.charges;
        after.derive();
        Purposes purposes = purposes_after(before, after, cause, returned_);
        // Undoing a refund does not mean that the shop keeps the money: it owes the refund for the returned
        // copies again.
        if (made.type == entry_type::refund_undone && made.reason.empty() && !after.is_cancelled() &&
            catalog_.rules_level() >= 15) {
            const Charges owed = kept_from_refund(before, purposes, made.refund_id.text());
            purposes.kept = plus(purposes.kept, owed, -1);
            purposes.kept_for_tax = lesser(purposes.kept_for_tax, purposes.kept);
            after.owed = plus(owed, before.owed);
        }
        if (split_) divide_among_methods(purposes, before, after);
        if (notes_refund) booking.spare = std::min(spare_money(before, after, purposes), booking.original);
        booking.charges = change_to(charges_by_purposes(after, purposes));
        book_purposes(booking, purposes);
    }
}

void OrderDecision::book_owed(const Entry& made, Booking& booking, OrderView& after) const {
    after.charges = plus(order_.charges, booking.charges);
    if (booking.purposes) after.purposes = booking.purposes;
    const auto change = [](const Charges& from, Charges to) {
        to = plus(std::move(to), from, -1);
        return std::ranges::any_of(to, std::identity()) ? to : Charges();
    };
    auto [owed, unfunded] = owed_after(order_, after, made, catalog_.rules_level());
    booking.owed = change(order_.owed, owed);
    booking.unfunded = change(order_.unfunded, std::move(unfunded));
    after.owed = std::move(owed);
    if (const OrderView& before = split_ ? split_->before : order_;
        !before.owed.empty() && granted_refunds(after) > granted_refunds(before))
        book_purposes(booking, with_owed_returns_paid(before, after));
}

StaffStep OrderDecision::recorded(StaffStep step, const Entry& made, const Booking& booking,
                                  const OrderView& after) const {
    // A void returns the copies by its cancellation.
    if (!order_.at_counter || step.kind != step_kind::shipment)
        note_copies(catalog_, step, made, order_, after);
    if (step.kind == step_kind::shipment) return step;
    if (step.kind == step_kind::take_back && made.returned.empty()) step.kind = step_kind::refund;
    if (step.methods.empty() && made.refund > 0) step.methods = {booking.method};
    if (booking.unexplained != 0) step.methods = {std::string(money_method::stripe)}; // before a restore
    step.charges = order_.charges;
    if (by_purposes()) step.purposes = purposes_of(order_);
    step.unsent = order_.unsent;
    step.owed = order_.owed;
    step.prepays = order_.prepays;
    return step;
}

OrderView OrderDecision::complete(Entry& made, Booking& booking) {
    booking.by_totals = by_totals_ && !order_.by_totals;
    if (by_totals_ && made.type == entry_type::order_returned && made.refund > 0)
        booking.gives_back = order_.is_unpaid();
    if (order_.has_account()) made.booking = booking;
    made.number = coming_number(catalog_, made); // the id of its refund
    OrderView after = order_;
    advance(after, made);
    if (by_totals_ && !made.undone) book_charges(made, booking, after);
    if (by_totals_ && catalog_.rules_level() >= 13) book_owed(made, booking, after);
    if (order_.prepays && after.is_open() && !after.waits()) booking.prepays = false;
    if (after.embargo() != order_.embargo() && after.is_open() && !after.waits())
        made.expires_at = deadline_after_wait(catalog_, terms_, after);
    if (auto step = std::exchange(step_, std::nullopt))
        made.step = recorded(std::move(*step), made, booking, after);
    return after;
}

CatalogOutcome OrderDecision::commit(Entry made, Booking booking) {
    const OrderView before = order_;
    if (!catalog_.holdings.has_order(order_.number))
        catalog_.holdings.put(
            HeldOrder{order_.number, catalog_.journal.head().number, 0, without_account_.value_or(order_)});
    if (made.refund > 0 && booking.method.empty()) {
        made.payment_id = order_.payment_id;
        booking.method = method_of(order_, made);
    }
    booking.opens = std::exchange(without_account_, {}).has_value();
    if (order_.waits()) queue_change(catalog_, made, order_);
    complete(made, booking);
    if (order_.purposes && catalog_.rules_level() >= 14) share_parts(*order_.purposes, made, booking);
    if (order_.has_account()) made.booking = std::move(booking);
    publish(catalog_, made);
    advance(order_, made);
    outcome_.entry = made.number;
    if (!has_rules_11_ && sum_of(order_.charges) < sum_of(before.charges))
        credit(invoice_between(before, order_));
    return done();
}

CatalogOutcome OrderDecision::commit_refund(Entry made, Booking booking, bool only_automatic) {
    if (only_automatic && order_.payment_id.empty() && !has_card_payment(order_)) made.refund = 0;
    if (booking.method == money_method::gift_card)
        made.gift_cards = change_for(catalog_, {{credited_, made.refund}});
    if (!by_totals_ || made.refund == 0 || !booking.method.empty())
        return commit(std::move(made), std::move(booking));
    std::vector<Payment> ways = ways_back(order_, std::exchange(made.refund, 0));
    if (only_automatic)
        std::erase_if(ways, [](const Payment& way) {
            return way.method != money_method::stripe && way.card == CardNumber{};
        });
    if (step_) std::ranges::transform(ways, std::back_inserter(step_->methods), &Payment::method);
    if (ways.empty()) ways.emplace_back();
    if (ways.size() > 1 && catalog_.rules_level() >= 13) split_ = SplitRefund{order_, made};
    for (const Payment& way : ways) {
        made.refund = way.amount.value_or(0);
        if (split_) split_->whole.refund += made.refund;
        if (way.method != money_method::stripe) booking.method = way.method;
        move_card(made, way.card, made.refund);
        commit(std::exchange(made, entry(entry_type::order_returned)), std::exchange(booking, {}));
        if (!has_room_for_refund(order_)) break;
    }
    split_.reset();
    return done();
}

void OrderDecision::issue(Invoice paper, const Issuer& issuer, std::uint64_t billing) {
    const bool is_test = order_.issued().empty() ? has_rules_11_ && order_.test.value_or(false)
                                                 : order_.issued().front().number.starts_with(test_series);
    paper.number = next_invoice_number(catalog_, later_by(terms_.at, issuer.utc_offset_seconds), is_test);
    paper.at = terms_.at;
    paper.issuer = issuer;
    paper.issuer.asks = false; // an unconfirmed repetition may finish a sale
    paper.billing = billing;
    paper.adds_tax = catalog_.rules_level() >= 15 && !order_.added_tax.empty();
    if (order_.status != order_status::completed && catalog_.rules_level() >= 12)
        shipped_at_.reset(); // undone
    if (has_rules_11_) complete_invoice(paper, order_, shipped_at_, day_);
    Entry made = entry(entry_type::invoice_issued);
    made.invoice = std::move(paper);
    commit(std::move(made));
}

void OrderDecision::credit(Invoice note) {
    const Invoice* corrected = order_.invoice();
    if (corrected == nullptr) return;
    note.corrects = corrected->number;
    issue(std::move(note), corrected->issuer, corrected->billing);
}

void OrderDecision::invoice_again() {
    if (const Invoice* former = order_.invoice())
        invoice(issuer_.value_or(former->issuer), billing_ != 0 ? billing_ : former->billing);
}

} // namespace bookstore::shop
