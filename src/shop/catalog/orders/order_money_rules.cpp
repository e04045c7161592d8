// The decisions about an order's payments, adjustments, refunds, disputes and tax (docs/design/checkout.md).

#include <bookstore/platform/base/money.hpp>

#include "shop/catalog/orders/order_decision.hpp"
#include "shop/former/former.hpp"

namespace bookstore::shop {

std::pair<Entry, Booking> OrderDecision::payment_entry(Payment payment) const {
    Entry made = entry(entry_type::order_paid);
    made.total = order_.has_account() ? payment.amount.value_or(std::max<std::int64_t>(balance_of(order_), 0))
                                      : order_.total;
    if (payment.card != CardNumber{} && !payment.amount)
        made.total = std::min(made.total.value_or(0), movement_of(catalog_, payment.card, 0).balance);
    move_card(made, payment.card, -made.total.value_or(0));
    Booking booking{.method = payment.method.empty() ? std::string(money_method::bank) : payment.method};
    if (has_rules_11_) {
        payment.amount = made.total;
        payment.method = booking.method;
        if (payment.date.empty()) payment.at = terms_.at;
        note_state_before(payment, order_, catalog_.rules_level());
        booking.payment = std::move(payment);
    }
    return {std::move(made), std::move(booking)};
}

std::int64_t OrderDecision::unclear_part(const Payment& payment) {
    if (sum_of(missing_funds(order_)) == 0) return 0;
    auto [made, booking] = payment_entry(payment);
    return shop_debt(complete(made, booking)) - shop_debt(order_);
}

CatalogOutcome OrderDecision::pay(Payment payment, std::optional<bool> for_returns) {
    if (payment.method == money_method::stripe) return InvalidCommand{};
    if (payment.amount > order_.total + amount_max - order_.received())
        return Refused{Reason::too_many_records};
    // Keep only these members of the command's payment; the shop computes the others.
    payment = {.amount = payment.amount,
               .method = payment.method,
               .date = payment.date,
               .at = payment.at,
               .card = payment.card,
               .last4 = payment.last4};
    const bool was_cancelled = order_.is_cancelled();
    const bool may_reopen = was_cancelled && order_.lapsed && order_.issued().size() < Invoice::count_max;
    // Money for owed returns has tax, and an overpayment has none. The shop asks unless the surplus equals
    // the missing money. The surplus of an order that may open again is not known yet.
    if (const std::int64_t part = unclear_part(payment);
        part > 0 && !for_returns && (may_reopen || part != sum_of(missing_funds(order_))))
        return Refused{Reason::unclear_payment};
    if (may_reopen)
        if (OutOfStock missing = reopen(); !missing.items.empty() && !(has_rules_11_ && payment.amount))
            return missing;
    const std::int64_t surplus = unclear_part(payment);
    const bool funds = surplus > 0 && for_returns.value_or(true);
    if (funds) payment.funds = part_of(surplus, missing_funds(order_));
    auto [made, booking] = payment_entry(std::move(payment));
    if (surplus > 0) made.reason = funds ? entry_reason::for_returns : entry_reason::overpayment;
    commit(std::move(made), std::move(booking));
    if (has_rules_11_ && was_cancelled && order_.is_open()) invoice_again(); // it says that the order is paid
    return done();
}

CatalogOutcome OrderDecision::undo_payment() {
    Entry made = entry(entry_type::order_unpaid);
    made.total = order_.payments.back().amount;
    move_card(made, order_.payments.back().card, made.total.value_or(0));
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

CatalogOutcome OrderDecision::adjust(Adjustment adjustment, const std::optional<std::string>& refund_method) {
    adjustment.surplus = adjustment.write_off && catalog_.rules_level() >= 13 ? keepable_surplus(order_) : 0;
    if (adjustment.surplus > 0) {
        Entry kept = entry(entry_type::order_adjusted);
        kept.adjustment =
            Adjustment{.write_off = true, .reason = adjustment.reason, .surplus = adjustment.surplus};
        return commit(std::move(kept));
    }
    if (adjustment.write_off) adjustment.amount = -std::min(customer_debt(order_), sum_of(order_.charges));
    if (adjustment.amount == 0) return Refused{Reason::nothing_owed};
    if (!adjustment.write_off && !adjustment.shipping) {
        const std::size_t i = order_.index_of(adjustment.item, adjustment.line);
        if (i == order_.lines.size()) return Refused{Reason::not_in_order};
        adjustment.item = order_.lines[i].item;
        // An item alone passes over its lines that have come back, while another has copies.
        std::size_t kept = i;
        while (adjustment.line == 0 && kept < order_.lines.size() && order_.lines[kept].left() == 0)
            kept = order_.next_of_item(kept);
        if (adjustment.line != 0 || (kept != i && kept < order_.lines.size()))
            adjustment.line = order_.line_at(kept);
    }
    adjustment.lowers = lowered_by(adjustment, order_);
    const Charges charges = plus(order_.charges, adjustment.lowers, -1);
    if (adjustment.lowers.empty() || (!by_totals_ && std::ranges::min(charges) < 0))
        return Refused{Reason::above_price};
    if (catalog_.rules_level() >= 14 && by_totals_ && !adjustment.write_off) {
        const Charges limits = refund_method ? repayable_amounts(order_) : adjustable_amounts(order_);
        if (limits.empty()) return Refused{Reason::not_settled};
        if (!fits_charges(adjustment, order_, limits)) return Refused{Reason::charge_gone};
    }
    Entry made = entry(entry_type::order_adjusted);
    made.adjustment = std::move(adjustment);
    Booking booking{.charges = change_to(charges)};
    if (refund_method) return refund_adjustment(std::move(made), std::move(booking), *refund_method);
    return commit(std::move(made), std::move(booking));
}

CatalogOutcome OrderDecision::refund_adjustment(Entry adjusted, Booking booking, const std::string& method) {
    if (method == money_method::stripe || !step_) return InvalidCommand{};
    if (!by_totals_) return Refused{Reason::old_account};
    // With tax on top, the bill can fall by a cent more than the adjustment says.
    Entry trial = adjusted;
    Booking trial_booking = booking;
    const std::int64_t debt = shop_debt(OrderDecision(*this).complete(trial, trial_booking));
    Entry refund = entry(entry_type::order_returned);
    refund.refund = std::max(sum_of(adjusted.adjustment->lowers), debt - shop_debt(order_));
    if (refund.refund > refund_max(order_)) return Refused{Reason::too_much_money};
    if (!has_room_for_refund(order_)) return Refused{Reason::too_many_refunds};

    if (method.empty())
        std::ranges::transform(ways_back(order_, refund.refund), std::back_inserter(step_->methods),
                               &Payment::method);
    else
        step_->methods = {method};
    booking.continues = true;
    commit(std::move(adjusted), std::move(booking));
    return commit_refund(std::move(refund), {.method = method});
}

CatalogOutcome OrderDecision::undo_refund(const std::string& id, bool customer_erased) {
    const auto known = std::ranges::find(order_.refunds, id, &Refund::id);
    if (known == order_.refunds.end()) return Refused{Reason::no_refund};
    if (known->method.empty() || known->method == money_method::stripe)
        return Refused{Reason::refund_at_stripe};
    // If the last step lowered a price only to make this refund, undo the whole step to restore the price.
    if (const std::vector<Refund> undone = refunds_in_undo(order_);
        catalog_.rules_level() >= 15 && !customer_erased && undone.size() == 1 && undone.front().id == id &&
        last_step(order_)->kind == step_kind::adjustment)
        return undo();
    if (auto refusal = refuse_removal({*known})) return std::move(*refusal);

    const bool had_free_shipping = by_purposes() && !order_.is_cancelled() && order_.charges.back() == 0;
    remove_refund(*known, "");
    // If undoing the refund has charged a withdrawn order's shipping again, waive the shipping: the shop
    // still owes it, as after a return that is refunded later.
    const bool charges_shipping = had_free_shipping && order_.charges.back() > 0;
    const std::int64_t shipping =
        charges_shipping && catalog_.rules_level() >= 15 ? shipping_of_withdrawal({}) : 0;
    return shipping == 0 ? done() : adjust({.shipping = true, .amount = -shipping, .reason = "withdrawn"});
}

CatalogOutcome OrderDecision::remove_refund(const Refund& refund, std::string_view reason) {
    Entry made = refund_entry(entry_type::refund_undone, refund.id, refund.amount);
    made.reason = reason;
    move_card(made, refund.card, -refund.amount);
    return commit(std::move(made), {.method = refund.method,
                                    .gives_back = refund.gives_back,
                                    .original = refund.original,
                                    .spare = refund.spare});
}

Entry OrderDecision::refund_entry(std::string_view type, const std::string& id, std::int64_t amount) const {
    Entry made = entry(type);
    made.refund_id = id;
    made.refund = amount;
    return made;
}

CatalogOutcome OrderDecision::note_refund(const Refund& refund) {
    if (std::ranges::count(order_.refunds, refund.id, &Refund::id) == 0) {
        // The shop may have decided on a refund that Stripe will refuse, so the sum may exceed the
        // payments.
        const std::int64_t paid = catalog_.rules_level() >= 12 ? order_.received() : 0;
        if (refund.amount > order_.total || order_.refunded > order_.total + std::max(paid, order_.total))
            return Refused{Reason::too_much_money};
        if (!has_room_for_refund(order_)) return Refused{Reason::too_many_refunds};
        Booking booking{.unexplained = refund.lost ? refund.amount : 0};
        if (order_.has_account() && !refund.lost && !by_purposes())
            booking.charges = change_to(charges_after_return(order_, {}, refund.amount));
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

CatalogOutcome OrderDecision::cover_refund(const std::string& id) {
    const auto known = std::ranges::find(order_.refunds, id, &Refund::id);
    if (known == order_.refunds.end() || known->failed || order_.unexplained <= 0) return done();
    const std::int64_t covered = std::min(known->amount, order_.unexplained);
    return commit(refund_entry(entry_type::refund_covered, id, covered), {.unexplained = -covered});
}

CatalogOutcome OrderDecision::note_dispute(const std::string& status, const std::optional<Dispute>& dispute) {
    Entry made = entry(entry_type::order_disputed);
    made.dispute = status;
    std::string former = order_.dispute;
    if (dispute && order_.has_account()) {
        const auto known = std::ranges::find(order_.disputes, dispute->id, &Dispute::id);
        const bool is_new = known == order_.disputes.end();
        if (is_new && order_.disputes.size() >= Dispute::count_max) return Refused{Reason::too_many_records};
        if (dispute->amount > order_.total + amount_max - (is_new ? order_.charged_back() : 0))
            return Refused{Reason::too_many_records};
        former = is_new ? "" : known->status;
        made.disputed = Dispute{dispute->id, status, dispute->amount};
    }
    if (status == former || (is_closed_dispute(former) && !is_closed_dispute(status))) return done();
    return commit(std::move(made), {.former = std::move(former)});
}

CatalogOutcome OrderDecision::change_tax(const ChangeOrder& command) {
    const Tariff given = command.tariff.value_or(Tariff{.rates = command.rates, .area = order_.tax_area});
    const bool stays = order_.country == command.text && order_.tax_area == given.area;
    if ((stays && order_.unrated == command.unrated) || order_.country == "") return done();
    const std::vector<SoldLine> lines(order_.lines.begin(), order_.lines.end());
    for (const SoldLine& line : lines)
        if (catalog_.inventory.find(line.item) == nullptr) return UnknownItem{line.item};
    Tariff tariff{order_.shipping.value_or(0), given.rates, 0, 0, !order_.added_tax.empty(), given.area};
    if (order_.exempt) tariff.drop_tax();
    Taxation taxation = taxation_of(catalog_, lines, tariff, order_.tax_classes);
    taxation.country = command.text;
    taxation.unrated = command.unrated;
    return replace_taxation(std::move(taxation));
}

/// The other lines keep their rates, although their books or the settings may have changed.
CatalogOutcome OrderDecision::correct_tax_class(const ChangeOrder& command) {
    const auto named = command.returned.lines.value_or(std::vector<ReturnedLine>());
    Tariff tariff = command.tariff.value_or(Tariff());
    if (named.size() != 1 || tariff.rates.empty() || command.text.empty()) return InvalidCommand{};
    const std::size_t first = order_.index_of(named.front().item, named.front().line);
    if (first == order_.lines.size()) return Refused{Reason::not_in_order};
    if (order_.exempt) return done(); // an exempt order has no tax in any class
    if (order_.lines.front().tax_rate.empty()) return Refused{Reason::old_account};

    std::vector<std::string> classes = order_.tax_classes;
    classes.resize(order_.lines.size());
    std::vector<std::string> used = classes;
    for (std::size_t i = 0; i < order_.lines.size(); ++i) {
        const OrderLine& line = order_.lines[i];
        const StoredBook* book = catalog_.inventory.find(line.item);
        if (book == nullptr) return UnknownItem{line.item};
        if (i == first || (named.front().line == 0 && line.item == named.front().item)) {
            used[i] = classes[i] = command.text;
        } else if (percent_text(
                       rate_of(used[i].empty() ? book->book().tax_class : used[i], tariff.rates).rate) !=
                   line.tax_rate) {
            used[i] = "\n" + line.tax_rate; // no class has a line break
            tariff.rates.push_back({used[i], base::parse_amount(line.tax_rate, 3).value_or(0)});
        }
    }
    const std::vector<SoldLine> lines(order_.lines.begin(), order_.lines.end());
    Taxation taxation = taxation_of(
        catalog_, lines,
        {order_.shipping.value_or(0), tariff.rates, 0, 0, !order_.added_tax.empty(), order_.tax_area}, used);
    if (std::ranges::equal(taxation.rates, order_.lines, {}, {}, &OrderLine::tax_rate)) return done();
    taxation.country = order_.country.value_or("");
    taxation.collected = taxation.country.empty();
    taxation.unrated = order_.unrated;
    taxation.classes = std::move(classes);
    return replace_taxation(std::move(taxation));
}

CatalogOutcome OrderDecision::replace_taxation(Taxation taxation) {
    TaxChange change{{order_.country.value_or(""),
                      {},
                      order_.tax.value_or(std::vector<TaxPart>()),
                      order_.tax_area,
                      order_.added_tax,
                      order_.unrated,
                      taxation.collected,
                      order_.tax_classes},
                     {}};
    change.to = std::move(taxation);
    for (const OrderLine& line : order_.lines)
        change.from.rates.push_back(line.tax_rate);
    Entry made = entry(entry_type::tax_changed);
    made.tax_change = std::move(change);
    const OrderView before = order_;
    commit(std::move(made));
    if (sum_of(before.charges) == 0 && sum_of(order_.charges) == 0) return done();
    credit(has_rules_11_ ? missing_figures(without_charges(before))
                         : invoice_between(before, without_charges(before)));
    invoice_again();
    return done();
}

} // namespace bookstore::shop
