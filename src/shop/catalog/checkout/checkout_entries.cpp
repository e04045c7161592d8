// The changes that entries make to reservations, orders and stray payments, and their reversal. An entry
// that is taken over from another history is applied as far as it fits.

#include "shop/catalog/catalog.hpp"
#include "shop/money/arithmetic.hpp"

namespace bookstore::shop {
namespace {

/// Counts the copies of `made` as reserved instead of sold; with a `sign` of -1, the other way round.
void hold_copies(Catalog& catalog, const auto& made, std::int64_t sign) {
    for (std::size_t i = 0; i < made.lines.size(); ++i)
        catalog.inventory.hold(made.lines[i].item, sign * taken_copies(made, i));
}

void move_copies(Catalog& catalog, const Entry& entry, bool backwards = false) {
    for (const auto& [item, delta] : entry.stock)
        move_stock(catalog, item, backwards ? -std::clamp(delta, -amount_max, amount_max) : delta, true);
}

void enact_reservation(Catalog& catalog, const Entry& entry) {
    const Reservation* known = catalog.holdings.reservation(entry.reservation);
    if (entry.type == entry_type::checkout_opened) {
        if (known == nullptr) return;
        Reservation opened = *known;
        opened.session = entry.session;
        opened.payment_url = entry.payment_url;
        return catalog.holdings.put(std::move(opened));
    }
    if (known != nullptr && known->is_open()) hold_copies(catalog, *known, -1);
    move_copies(catalog, entry);
    if (entry.type == entry_type::reservation_created) {
        hold_copies(catalog, entry, 1);
        Reservation made = reservation_of(entry);
        made.client = catalog.client;
        return catalog.holdings.put(std::move(made));
    }
    // An undo reopens the reservation, so that stays until the entry is confirmed, unless the entry made it.
    if (entry.reservation == entry.number && catalog.shop.packs(entry.number))
        catalog.holdings.free_key(entry.key, {});
    else
        catalog.holdings.put(closed_by(known != nullptr ? *known : reservation_of(entry), entry));
    if (entry.type != entry_type::order_placed || !entry.checkout) return;
    OrderView order = OrderView::of(entry.placed());
    advance(order, entry);
    catalog.holdings.put(HeldOrder{entry.order, entry.number, catalog.client, std::move(order)});
}

void undo_reservation(Catalog& catalog, const Entry& entry) {
    const Reservation* known = catalog.holdings.reservation(entry.reservation);
    if (known != nullptr && entry.type == entry_type::reservation_created) hold_copies(catalog, *known, -1);
    move_copies(catalog, entry, true);
    catalog.holdings.erase_order(entry.order);
    if (known == nullptr || entry.reservation == entry.number)
        return catalog.holdings.erase_reservation(entry.reservation);

    Reservation before = *known;
    before.order = {};
    if (entry.type == entry_type::checkout_opened) {
        before.session = before.payment_url = "";
    } else if (entry.type == entry_type::order_placed && !entry.stock.empty()) { // a late payment
        before.status = reservation_status::expired;
    } else {
        before.status = reservation_status::open;
        before.closed = {};
        before.closed_at = {};
        hold_copies(catalog, before, 1);
    }
    catalog.holdings.put(std::move(before));
}

void change_held_order(Catalog& catalog, const Entry& entry, void (*step)(OrderView&, const Entry&)) {
    std::optional<HeldOrder> held = catalog.holdings.order(entry.order);
    if (!held) return catalog.holdings.note_dropped(entry.number);
    step(held->state, entry);
    held->entry = entry.number;
    catalog.holdings.put(std::move(*held));
}

/// The catalog holds every open order. Booking::former of an entry that reopens one is the closed order, as
/// JSON.
void recall_reopened_order(Catalog& catalog, const Entry& entry) {
    if (!entry.booking || catalog.holdings.has_order(entry.order)) return;
    auto closed = record::parse_json<OrderView>(entry.booking->former, record::Source::own);
    if (closed.value) catalog.holdings.put(HeldOrder{entry.order, entry.number, 0, std::move(*closed.value)});
}

void count_gone(Catalog& catalog, const Entry& entry, std::int64_t sign) {
    const StrayPayment* known = catalog.holdings.payment(entry.payment_id);
    if (known == nullptr) return;
    StrayPayment payment = *known;
    payment.gone -= sign * entry.total.value_or(0);
    payment.entry = entry.number;
    catalog.holdings.put(std::move(payment));
}

void enact_payment(Catalog& catalog, const Entry& entry) {
    if (entry.type == entry_type::payment_adjusted) return count_gone(catalog, entry, 1);
    const StrayPayment* known = catalog.holdings.payment(entry.payment_id);
    StrayPayment payment =
        known != nullptr
            ? *known
            : StrayPayment{entry.number,          entry.at, entry.payment_id, entry.total.value_or(0),
                           entry.currency.text(), "",       entry.reason};
    payment.entry = entry.number;
    payment.test = entry.is_test();
    payment.status = stray_status::unmatched;
    if (entry.type == entry_type::payment_settled) payment.status = stray_status::settled;
    if (entry.type == entry_type::refund_failed) payment.reason = "refund_failed";
    if (entry.type == entry_type::payment_refunded) {
        payment.status = stray_status::refunded;
        payment.refund = entry.number;
    }
    catalog.holdings.put(std::move(payment));
}

void undo_payment(Catalog& catalog, const Entry& entry) {
    if (entry.type == entry_type::payment_adjusted) return count_gone(catalog, entry, -1);
    const StrayPayment* known = catalog.holdings.payment(entry.payment_id);
    if (known == nullptr) return;
    if (known->id == entry.number) return catalog.holdings.erase_payment(entry.number);
    StrayPayment before = *known;
    before.status =
        entry.type == entry_type::refund_failed ? stray_status::refunded : stray_status::unmatched;
    catalog.holdings.put(std::move(before));
}

} // namespace

Reservation reservation_of(const Entry& made) {
    Reservation open{made.reservation, made.key,
                     made.at,          made.expires_at.value_or(made.at),
                     made.lines,       made.total.value_or(0),
                     made.checkout,    std::string(reservation_status::open)};
    open.request = made.request;
    open.taxed = made.taxed;
    return open;
}

Reservation closed_by(Reservation reservation, const Entry& entry) {
    reservation.status =
        entry.type == entry_type::order_placed ? reservation_status::ordered : reservation_status::expired;
    reservation.order = entry.order;
    reservation.closed = entry.number;
    reservation.closed_at = entry.at;
    return reservation;
}

void enact_holdings(Catalog& catalog, const Entry& entry) {
    if (entry.subject() == Subject::reservation) return enact_reservation(catalog, entry);
    if (entry.subject() == Subject::payment) return enact_payment(catalog, entry);
    move_copies(catalog, entry);
    if (entry.reopens()) recall_reopened_order(catalog, entry);
    change_held_order(catalog, entry, &advance);
}

void undo_holdings(Catalog& catalog, const Entry& entry) {
    if (entry.subject() == Subject::reservation) return undo_reservation(catalog, entry);
    if (entry.subject() == Subject::payment) return undo_payment(catalog, entry);
    move_copies(catalog, entry, true);
    if (catalog.holdings.has_order(entry.order)) change_held_order(catalog, entry, &retreat);
}

} // namespace bookstore::shop
