// The decisions about reservations, payments and orders. checkout_entries.cpp makes their changes.

#include <algorithm>
#include <array>

#include "shop/catalog.hpp"

namespace bookstore::shop {
namespace {

using Reason = Refused::Reason;

bool decides_checkouts(const Catalog& catalog) {
    return catalog.is_open() && !catalog.is_waiting() && catalog.shop.journal;
}

Entry entry_by(const Author& author, std::string_view type) {
    Entry entry;
    entry.at = author.at;
    entry.by = author.name;
    entry.type = type;
    return entry;
}

void take_copies(Entry& entry) {
    for (const SoldLine& line : entry.lines)
        entry.stock.push_back({line.item, -line.quantity});
}

/// A stock cannot grow beyond amount_max.
void put_back(const Catalog& catalog, Entry& entry, ItemId item, std::int64_t copies) {
    if (const StoredBook* book = catalog.inventory.find(item))
        entry.stock.push_back({item, std::min(copies, amount_max - book->stock)});
}

// ---- Reservations ----

/// Whether the caches were told about all books of the reservation.
bool names_books(const std::vector<ItemId>& items, const Reservation& reservation) {
    return std::ranges::equal(items, reservation.lines, {}, {}, &SoldLine::item);
}

void release(Catalog& catalog, const Reservation& reservation, std::string_view reason,
             const Author& author) {
    Entry entry = entry_by(author, entry_type::reservation_released);
    entry.reservation = reservation.id;
    entry.checkout = reservation.checkout;
    entry.reason = reason;
    for (const SoldLine& line : reservation.lines)
        put_back(catalog, entry, line.item, line.quantity);
    publish(catalog, entry);
}

/// For a released reservation, the caller has checked that enough copies are free.
void place_order(Catalog& catalog, const Reservation& reservation, const std::string& payment_id,
                 const Author& author) {
    Entry entry = entry_by(author, entry_type::order_placed);
    entry.order = OrderNumber{number(catalog.shop.orders) + 1};
    entry.key = reservation.key;
    entry.lines = reservation.lines;
    entry.total = reservation.total;
    entry.reservation = reservation.id;
    entry.checkout = reservation.checkout;
    entry.payment_id = payment_id;
    if (MUTANT("reprices-reservation")) {
        for (SoldLine& line : entry.lines)
            line.cost = catalog.inventory.find(line.item)->cost;
        entry.total = reservation.total - total_of(reservation.lines) + total_of(entry.lines);
    }
    if (!reservation.is_open()) take_copies(entry);
    publish(catalog, entry);
}

std::optional<Refused> exceeded_quota(const Catalog& catalog, const NewCheckout& checkout) {
    const Holdings::Count& count = checkout.method == payment_method::later
                                       ? catalog.holdings.unpaid_orders()
                                       : catalog.holdings.open_checkouts();
    const Quota& quota = checkout.quota;
    if (quota.client_max > 0 && count.of(quota.client) >= quota.client_max)
        return Refused{Reason::client_limit};
    if (quota.all_max > 0 && count.all >= quota.all_max) return Refused{Reason::shop_limit};
    return std::nullopt;
}

/// Publishes the entry that takes the copies, and returns the id of the reservation.
EntryNumber reserve(Catalog& catalog, const Reserve& command, Quote quote) {
    Entry entry = entry_by(command.author, entry_type::reservation_created);
    entry.key = command.key;
    entry.request = request_hash(command);
    entry.lines = std::move(quote.lines);
    entry.total = quote.total;
    entry.expires_at = later_by(entry.at, command.checkout ? command.checkout->seconds : command.expires_in);
    take_copies(entry);
    if (const auto& wanted = command.checkout) {
        entry.checkout = {wanted->method,   wanted->delivery, quote.shipping,  std::move(quote.tax),
                          wanted->currency, wanted->url,      wanted->customer};
        entry.checkout->settings = wanted->settings;
        if (wanted->method == payment_method::later) {
            entry.type = entry_type::order_placed;
            entry.order = OrderNumber{number(catalog.shop.orders) + 1};
        }
    }
    publish(catalog, entry, true);
    if (!command.checkout) return entry.reservation;

    // The journal does not get the client.
    if (const HeldOrder* order = catalog.holdings.order(entry.order)) {
        HeldOrder row = *order;
        row.client = command.checkout->quota.client;
        catalog.holdings.put(std::move(row));
    }
    Reservation row = *catalog.holdings.reservation(entry.reservation);
    row.client = command.checkout->quota.client;
    catalog.holdings.put(std::move(row));
    return entry.reservation;
}

// ---- Payments ----

CatalogOutcome note_payment(Catalog& catalog, const StrayPayment& payment, std::string_view type,
                            const Author& author) {
    Entry entry = entry_by(author, type);
    entry.payment_id = payment.payment_id;
    entry.total = payment.amount;
    entry.currency = payment.currency;
    entry.reason = payment.reason;
    if (type == entry_type::payment_refunded || type == entry_type::refund_failed)
        entry.refund = payment.amount;
    if (type == entry_type::refund_failed) entry.refund_id = std::to_string(number(payment.refund));
    publish(catalog, entry);
    const StrayPayment* noted = catalog.holdings.payment(entry.payment_id);
    return noted == nullptr ? CatalogOutcome(InvalidCommand{}) : PaymentNoted{*noted};
}

bool can_order_late(const Catalog& catalog, const Reservation& reservation, base::WallTime now) {
    const auto is_free = [&](const SoldLine& line) {
        const StoredBook* book = catalog.inventory.find(line.item);
        return book != nullptr && book->stock >= line.quantity;
    };
    return now <= later_by(reservation.closed_at, ConfirmPayment::late_seconds_max) &&
           std::ranges::all_of(reservation.lines, is_free);
}

// ---- Orders ----

/// The decision about an order: nothing when `entry` is to be published.
using OrderDecision = std::optional<CatalogOutcome>;

OrderDecision cancel_order(const Catalog& catalog, const OrderView& order, Entry& entry) {
    if (!order.is_open()) return Refused{Reason::not_open};
    entry.type = entry_type::order_cancelled;
    entry.refund = std::max<std::int64_t>(order.refundable(), 0);
    for (const SoldLine& line : order.lines)
        put_back(catalog, entry, line.item, line.quantity);
    return std::nullopt;
}

/// The last refund is kept for a cancellation.
bool has_room_for_refund(const OrderView& order) {
    return std::cmp_less(order.refunds.size() + 1, Refund::count_max);
}

OrderDecision take_return(const Catalog& catalog, const OrderView& order, const Return& wanted,
                          Entry& entry) {
    const auto left = [](const OrderLine& line) { return line.quantity - line.returned.value_or(0); };
    entry.type = entry_type::order_returned;
    entry.refund = wanted.refund;
    entry.returned = wanted.lines.value_or(std::vector<Line>());
    for (const Line& line : entry.returned)
        if (std::ranges::count(order.lines, line.item, &SoldLine::item) == 0)
            return Refused{Reason::not_in_order};
    // The refund of a cancelled order may have failed.
    const bool money_only = wanted.lines && wanted.lines->empty();
    if (order.is_open() || (order.status == order_status::cancelled && !money_only))
        return Refused{Reason::not_completed};
    for (const OrderLine& line : order.lines) {
        if (!wanted.lines && left(line) > 0) entry.returned.push_back({line.item, left(line)});
        const auto back = std::ranges::find(entry.returned, line.item, &Line::item);
        if (back == entry.returned.end()) continue;
        if (back->quantity > left(line)) return Refused{Reason::too_many_copies};
        if (wanted.restock) put_back(catalog, entry, line.item, back->quantity);
    }
    if (entry.returned.empty() && entry.refund == 0) return Refused{Reason::too_many_copies};
    if (entry.refund > 0 && entry.refund > order.refundable()) return Refused{Reason::too_much_money};
    if (entry.refund > 0 && !has_room_for_refund(order)) return Refused{Reason::too_many_refunds};
    return std::nullopt;
}

/// A refund that is new and has failed gets order.refunded first, so that a late event cannot add it.
OrderDecision note_refund(const OrderView& order, const Refund& refund, Entry& entry) {
    const auto known = std::ranges::find(order.refunds, refund.id, &Refund::id);
    entry.refund_id = refund.id;
    if (known != order.refunds.end()) {
        if (known->failed || !refund.failed) return OrderChanged{};
        entry.type = entry_type::refund_failed;
        entry.refund = known->amount;
        return std::nullopt;
    }
    // The shop may have decided on a refund that Stripe will refuse, so the sum may exceed the total.
    if (refund.amount > order.total || order.refunded > 2 * order.total)
        return Refused{Reason::too_much_money};
    if (!has_room_for_refund(order)) return Refused{Reason::too_many_refunds};
    entry.type = entry_type::order_refunded;
    entry.refund = refund.amount;
    return std::nullopt;
}

bool is_closed_dispute(std::string_view status) {
    constexpr std::array<std::string_view, 4> closed{"won", "lost", "warning_closed", "prevented"};
    return std::ranges::count(closed, status) > 0;
}

OrderDecision decide_order(const Catalog& catalog, const ChangeOrder& command, const OrderView& order,
                           Entry& entry) {
    using enum ChangeOrder::Action;
    switch (command.action) {
    case pay:
        if (!order.is_unpaid() || order.status == order_status::cancelled) return Refused{Reason::not_unpaid};
        entry.type = entry_type::order_paid;
        entry.total = order.total;
        return std::nullopt;
    case ship:
        if (!order.is_open()) return Refused{Reason::not_open};
        entry.type = entry_type::order_shipped;
        entry.tracking = command.text;
        return std::nullopt;
    case cancel:
        entry.reason = command.text;
        return cancel_order(catalog, order, entry);
    case expire:
        if (!order.is_unpaid() || !order.pay_by || entry.at < *order.pay_by) return OrderChanged{};
        entry.reason = "unpaid";
        return cancel_order(catalog, order, entry);
    case take_back:
        return take_return(catalog, order, command.returned, entry);
    case ChangeOrder::Action::note_refund:
        if (!command.refund || command.refund->id.empty()) break;
        return shop::note_refund(order, *command.refund, entry);
    case note_dispute:
        if (command.text.empty()) break;
        if (command.text == order.dispute ||
            (is_closed_dispute(order.dispute) && !is_closed_dispute(command.text)))
            return OrderChanged{};
        entry.type = entry_type::order_disputed;
        entry.dispute = command.text;
        return std::nullopt;
    }
    return InvalidCommand{};
}

} // namespace

Quote quote_for(const Catalog& catalog, std::vector<SoldLine> lines, const Tariff& tariff) {
    std::vector<std::string> classes(lines.size());
    for (std::size_t i = 0; i < lines.size() && tariff.rates.size() > 1; ++i)
        classes[i] = catalog.inventory.find(lines[i].item)->book().tax_class;
    return make_quote(std::move(lines), classes, tariff);
}

CatalogOutcome decide(Catalog& catalog, const Reserve& command) {
    if (!decides_checkouts(catalog)) return NotReady{};
    const NewCheckout* checkout = command.checkout ? &*command.checkout : nullptr;
    if (!is_idempotency_key(command.key) || record::check(command)) return InvalidCommand{};
    if (checkout != nullptr && std::ranges::count(payment_method::words, checkout->method, &Word::text) == 0)
        return InvalidCommand{};
    if (const Reservation* made = catalog.holdings.reservation(command.key))
        return made->request == request_hash(command) ? CatalogOutcome(Reserved{*made}) : KeyReused{};

    if (checkout != nullptr)
        if (auto refusal = refuse_by_settings(catalog, *checkout)) return std::move(*refusal);
    const Tariff tariff = checkout != nullptr ? checkout->tariff : Tariff();
    std::optional<std::int64_t> books_total;
    if (command.expected_total && !MUTANT("ignores-expected-total"))
        books_total = *command.expected_total - shipping_of(catalog, command.lines, tariff);
    auto lines = lines_for_new_key(catalog, {command.key, command.lines, command.author.at}, books_total);
    if (auto* refusal = std::get_if<CatalogOutcome>(&lines)) return std::move(*refusal);
    catalog.holdings.make_room();
    if (catalog.holdings.is_full() || catalog.journal.is_full() ||
        catalog.sales.bytes() >= catalog.memory_max())
        return MemoryFull{};
    if (checkout != nullptr) {
        if (const auto refusal = exceeded_quota(catalog, *checkout)) return *refusal;
        if (checkout->customer == 0) return CustomerNeeded{};
    }
    Quote quote = quote_for(catalog, std::get<std::vector<SoldLine>>(std::move(lines)), tariff);
    return Reserved{*catalog.holdings.reservation(reserve(catalog, command, std::move(quote)))};
}

// A full journal stops neither a release nor a payment: the number of reservations limits their entries.
CatalogOutcome decide(Catalog& catalog, const ChangeReservation& command) {
    using enum ChangeReservation::Action;
    if (!decides_checkouts(catalog)) return NotReady{};
    const Reservation* found = catalog.holdings.reservation(command.id);
    if (found == nullptr) return Refused{Reason::unknown};
    const Reservation reservation = *found;
    if (record::check(command) ||
        (command.action != open_session && !names_books(command.items, reservation)))
        return InvalidCommand{};
    if (!reservation.is_open()) return Reserved{reservation};

    const bool is_over = command.author.at >= reservation.expires_at;
    const bool payable = !reservation.session.empty();
    switch (command.action) {
    case buy:
        if (reservation.checkout) break;
        is_over ? shop::release(catalog, reservation, "expired", command.author)
                : place_order(catalog, reservation, "", command.author);
        break;
    case open_session:
        if (reservation.checkout && !payable && !command.session.empty()) {
            Entry entry = entry_by(command.author, entry_type::checkout_opened);
            entry.reservation = reservation.id;
            entry.session = command.session;
            entry.payment_url = command.payment_url;
            publish(catalog, entry);
        }
        break;
    case ChangeReservation::Action::release:
        if (!payable) shop::release(catalog, reservation, "released", command.author);
        break;
    case expire:
        if (is_over && (!payable || MUTANT("releases-on-timer")))
            shop::release(catalog, reservation, "expired", command.author);
        break;
    case session_closed:
        if (command.session == reservation.session)
            shop::release(catalog, reservation, is_over ? "expired" : "released", command.author);
        break;
    case force_release:
        shop::release(catalog, reservation, "forced", command.author);
        break;
    }
    return Reserved{*catalog.holdings.reservation(command.id)};
}

CatalogOutcome decide(Catalog& catalog, const ConfirmPayment& payment) {
    if (!decides_checkouts(catalog)) return NotReady{};
    if (record::check(payment)) return InvalidCommand{};
    std::optional<Reservation> own;
    if (const Reservation* found = catalog.holdings.reservation(payment.reservation))
        if (found->checkout && found->session == payment.session) own = *found;
    if (own && own->status == reservation_status::ordered) return Reserved{*own};
    if (own && !names_books(payment.items, *own)) return Outdated{};
    const Author nobody{"", payment.at};
    if (const StrayPayment* known = catalog.holdings.payment(payment.payment_id)) {
        // After a restore, a checkout can get its paid session again. The staff has that payment already.
        if (own && own->is_open()) release(catalog, *own, "released", nobody);
        return PaymentNoted{*known};
    }
    if (!(own && own->is_open()) && payment.seen < catalog.shop.dropped) return Outdated{};
    if (own && !own->is_open() && MUTANT("ignores-late-payment")) return Reserved{*own};

    const bool fits =
        own && own->checkout && payment.amount == own->total && payment.currency == own->checkout->currency;
    if (own && fits && (own->is_open() || can_order_late(catalog, *own, payment.at))) {
        place_order(catalog, *own, payment.payment_id, nobody);
        return Reserved{*catalog.holdings.reservation(own->id)};
    }
    if (!own) catalog.holdings.make_room();
    if (!own && (catalog.holdings.is_full() || catalog.journal.is_full())) return MemoryFull{};
    if (own && own->is_open()) release(catalog, *own, "other_amount", nobody);
    const std::string reason = !own ? "unknown_checkout" : fits ? "late" : "other_amount";
    const StrayPayment stray{{}, payment.at, payment.payment_id, payment.amount, payment.currency,
                             "", reason};
    return note_payment(catalog, stray,
                        payment.hold && !own ? entry_type::payment_unmatched : entry_type::payment_refunded,
                        nobody);
}

CatalogOutcome decide(Catalog& catalog, const ChangeStrayPayment& command) {
    using enum ChangeStrayPayment::Action;
    if (!decides_checkouts(catalog)) return NotReady{};
    const StrayPayment* found = catalog.holdings.payment(command.payment_id);
    if (found == nullptr) return Refused{Reason::unknown};
    const StrayPayment payment = *found;
    const bool is_last_refund = command.refund == payment.refund || command.refund == EntryNumber{};
    const bool allowed = command.action == refund_failed
                             ? payment.status == stray_status::refunded && is_last_refund
                             : payment.status == stray_status::unmatched;
    if (!allowed) return PaymentNoted{payment};
    if (catalog.journal.is_full()) return MemoryFull{};
    const std::string_view type = command.action == refund   ? entry_type::payment_refunded
                                  : command.action == settle ? entry_type::payment_settled
                                                             : entry_type::refund_failed;
    return note_payment(catalog, payment, type, command.author);
}

CatalogOutcome change(Catalog& catalog, const ChangeOrder& command, Entry entry) {
    if (!decides_checkouts(catalog)) return NotReady{};
    if (record::check(command) || command.known.number != command.order) return InvalidCommand{};
    const HeldOrder* held = catalog.holdings.order(command.order);
    if (held == nullptr &&
        (command.seen < catalog.shop.dropped || command.action == ChangeOrder::Action::expire))
        return Outdated{};
    const OrderView order = held != nullptr ? held->state : command.known;
    if (!std::ranges::equal(order.lines, command.known.lines, {}, &SoldLine::item, &SoldLine::item))
        return InvalidCommand{}; // the caches were told about other books
    const auto& expected = command.terms.expected;
    if (expected && std::ranges::count(*expected, order.version) == 0) return Refused{Reason::other_version};

    if (auto outcome = decide_order(catalog, command, order, entry)) return std::move(*outcome);
    entry.order = command.order;
    if (entry.refund > 0) entry.payment_id = order.payment_id;
    if (held == nullptr)
        catalog.holdings.put(HeldOrder{command.order, catalog.journal.head().number, 0, order});
    publish(catalog, entry);
    if (entry.type == entry_type::order_refunded && command.refund && command.refund->failed) {
        entry.number = {};
        entry.type = entry_type::refund_failed;
        publish(catalog, entry);
    }
    return OrderChanged{entry.number};
}

} // namespace bookstore::shop
