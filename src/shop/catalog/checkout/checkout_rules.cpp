// The decisions about reservations and payments. checkout_entries.cpp makes their changes.

#include <algorithm>

#include "shop/catalog/catalog.hpp"

namespace bookstore::shop {
namespace {

using Reason = Refused::Reason;

Entry entry_by(const Author& author, std::string_view type) {
    Entry entry;
    entry.at = author.at;
    entry.by = author.name;
    entry.type = type;
    return entry;
}

void take_copies(Entry& entry) {
    for (std::size_t i = 0; i < entry.lines.size(); ++i) {
        // The lines of one item follow each other.
        if (i == 0 || entry.lines[i - 1].item != entry.lines[i].item)
            entry.stock.push_back({entry.lines[i].item});
        entry.stock.back().delta -= taken_copies(entry, i);
    }
}

// ---- Gift cards ----

/// Adds `sign` times the share of the checkout's gift card to that card.
void move_share(const Catalog& catalog, Entry& entry, std::int64_t sign) {
    if (!entry.checkout || !entry.checkout->gift_card) return;
    const CardShare& share = *entry.checkout->gift_card;
    entry.gift_cards =
        CardChange{.movements = {movement_of(catalog, share.card, sign * share.amount)}, .unattended = true};
}

std::optional<CatalogOutcome> refuse_card(const Catalog& catalog, const NewCheckout& checkout,
                                          const std::vector<SoldLine>& lines) {
    if (!checkout.gift_card) return std::nullopt;
    if (catalog.rules_level() < 14 || !checkout.sale) return NotReady{};
    if (checkout.sale->test) return Refused{Reason::test_order};
    const GiftCard* card = find_card(catalog, *checkout.gift_card);
    if (card == nullptr) return Refused{Reason::unknown_card};

    const std::int64_t total = total_for(catalog, lines, checkout.tariff);
    const std::int64_t share = CardShare::of(*card, total, checkout.rest_min).amount;
    if (checkout.gift_card->expected.value_or(share) != share)
        return CardBalance{{card->card, "", card->last4, card->balance}};
    if (checkout.quota.client != 0 && checkout.confirmed == Questions{} && is_card_held(catalog, card->card))
        return Refused{Reason::card_held};
    return refuse_taking(catalog, card->card, 1, checkout.confirmed);
}

/// Nothing if no card pays a part of `total`.
Boxed<CardShare> card_share(const Catalog& catalog, const NewCheckout& checkout, std::int64_t total) {
    const GiftCard* card = checkout.gift_card ? find_card(catalog, *checkout.gift_card) : nullptr;
    CardShare share = card == nullptr ? CardShare() : CardShare::of(*card, total, checkout.rest_min);
    return share.amount > 0 ? Boxed(std::move(share)) : std::nullopt;
}

// ---- Reservations ----

/// Whether the caches were told about all books of the reservation.
bool names_books(const std::vector<ItemId>& items, const Reservation& reservation) {
    return std::ranges::equal(items, reservation.lines, {}, {}, &SoldLine::item);
}

/// Its delivery was taken back. Unlike a checkout, a plain purchase cannot wait for the book.
bool lacks_copies(const Catalog& catalog, const Reservation& reservation) {
    return std::ranges::any_of(reservation.lines, [&](const SoldLine& line) {
        const StoredBook* book = catalog.inventory.find(line.item);
        return book != nullptr && reserved_on_shelf(catalog, *book) < std::min(line.quantity, book->reserved);
    });
}

void release(Catalog& catalog, const Reservation& reservation, std::string_view reason,
             const Author& author) {
    Entry entry = entry_by(author, entry_type::reservation_released);
    entry.reservation = reservation.id;
    entry.checkout = reservation.checkout;
    entry.reason = reason;
    for (std::size_t i = 0; i < reservation.lines.size(); ++i)
        put_back(catalog, entry, reservation.lines[i].item, taken_copies(reservation, i));
    queue_checkout(catalog, entry, reservation.lines, 1);
    move_share(catalog, entry, 1);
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
    entry.taxed = reservation.taxed;
    entry.payment_id = payment_id;
    if (MUTANT("reprices-reservation")) {
        for (SoldLine& line : entry.lines)
            line.cost = catalog.inventory.find(line.item)->cost;
        entry.total = reservation.total - total_of(reservation.lines) + total_of(entry.lines);
    }
    if (!reservation.is_open()) take_copies(entry);
    queue_checkout(catalog, entry, entry.lines, reservation.is_open() ? 0 : -1);
    publish(catalog, entry);
    pay_new_order(catalog, entry, reservation.is_open());
    invoice_new_order(catalog, entry);
}

std::int64_t waiting_orders_today(const Catalog& catalog, std::uint32_t client, base::WallTime now) {
    const WaitingCount* count = catalog.waiting_counts.find(WaitingCount::id_of(now, client));
    return count == nullptr ? 0 : count->orders;
}

/// Also forgets some counts of earlier days.
void count_waiting_order(Catalog& catalog, std::uint32_t client, base::WallTime now) {
    constexpr int forgotten_rows_max = 100;
    auto& counts = catalog.waiting_counts;
    counts.put({WaitingCount::id_of(now, client), waiting_orders_today(catalog, client, now) + 1});
    for (int n = 0; n < forgotten_rows_max && counts.front().id < WaitingCount::id_of(now, 0); ++n)
        counts.erase(counts.front().id);
}

/// `price` is the price of the books after their discounts. It is used only for a checkout with terms,
/// because released logs check an agreed cost against the quota at the list price.
std::optional<Refused> exceeded_quota(const Catalog& catalog, const NewCheckout& checkout,
                                      const std::vector<Line>& lines, std::int64_t price,
                                      base::WallTime now) {
    const Holdings::Count& count = checkout.method == payment_method::later
                                       ? catalog.holdings.unpaid_orders()
                                       : catalog.holdings.open_checkouts();
    const Quota& quota = checkout.quota;
    const auto has_price = [&](const Line& line) { return catalog.inventory.find(line.item)->cost > 0; };
    const bool pays_now = checkout.method != payment_method::later &&
                          (checkout.terms ? price > 0 : std::ranges::any_of(lines, has_price));
    const std::int64_t free_orders = pays_now ? 0 : catalog.holdings.free_orders().of(quota.client);
    if (quota.client_max > 0 && count.of(quota.client) + free_orders >= quota.client_max)
        return Refused{Reason::client_limit};
    if (quota.all_max > 0 && count.all >= quota.all_max) return Refused{Reason::shop_limit};
    const auto is_early = [&](const Line& line) {
        return line.quantity > catalog.inventory.find(line.item)->on_sale() ||
               !embargo_of(catalog, line.item, checkout.day).empty();
    };
    if (quota.client_max > 0 && !pays_now &&
        waiting_orders_today(catalog, quota.client, now) >= WaitingCount::orders_max &&
        std::ranges::any_of(lines, is_early))
        return Refused{Reason::waiting_limit};
    return std::nullopt;
}

bool is_valid(const Reserve& command) {
    const auto& checkout = command.checkout;
    return is_idempotency_key(command.key) && !record::check(command) &&
           (!checkout || std::ranges::count(payment_method::words, checkout->method, &Word::text) > 0) &&
           (!checkout ||
            (!record::check(checkout->costs) && (checkout->sale || checkout->waits == Waits()))) &&
           (!checkout || !checkout->terms ||
            (checkout->sale && !record::check(checkout->terms) &&
             (checkout->terms->due_days == 0 || checkout->method == payment_method::later)));
}

/// Prices `lines` at their list prices, and skips unknown books.
std::vector<SoldLine> at_list_prices(const Catalog& catalog, const std::vector<Line>& lines) {
    std::vector<SoldLine> priced;
    for (const Line& line : lines)
        if (const StoredBook* book = catalog.inventory.find(line.item))
            priced.push_back({line.item, "", line.quantity, book->cost});
    return priced;
}

/// The total of `lines` after the checkout's agreed costs and discounts. Nothing if its discounts or
/// its code are refused; the caller then reports that refusal instead of total-changed.
std::optional<std::int64_t> agreed_total(const Catalog& catalog, std::vector<SoldLine> lines,
                                         const NewCheckout& checkout) {
    if (!checkout.terms) { // a cost above the price is refused only after the total
        for (const AgreedCost& agreed : checkout.costs | std::views::reverse)
            if (const auto line = std::ranges::find(lines, agreed.item, &SoldLine::item); line != lines.end())
                line->cost = agreed.cost;
        return total_for(catalog, lines, checkout.tariff);
    }
    const PricedLines agreed = agreed_lines(catalog, std::move(lines), checkout);
    const auto* lowered = std::get_if<std::vector<SoldLine>>(&agreed);
    return lowered == nullptr ? std::nullopt : std::optional(total_for(catalog, *lowered, checkout.tariff));
}

ExpectedTotal expected_in(const Catalog& catalog, const Reserve& command, const NewCheckout& checkout) {
    if (!command.expected_total || MUTANT("ignores-expected-total")) return std::nullopt;
    const std::vector<SoldLine> listed = at_list_prices(catalog, command.lines);
    const auto total = agreed_total(catalog, listed, checkout);
    return total ? ExpectedTotal({*command.expected_total, *total - total_of(listed)}) : std::nullopt;
}

/// Publishes the entry that takes the copies.
Reservation reserve(Catalog& catalog, const Reserve& command, std::vector<SoldLine> lines,
                    const Tariff& tariff) {
    std::optional<SaleFacts> sale = command.checkout ? command.checkout->sale : std::nullopt;
    Entry entry = entry_by(command.author, entry_type::reservation_created);
    if (!command.checkout && !tariff.rates.empty()) entry.taxed = taxation_of(catalog, lines, tariff);
    std::vector<LineFacts> facts;
    Quote quote = quote_for(catalog, std::move(lines), tariff, sale || entry.taxed ? &facts : nullptr);
    const bool waits = note_waiting(catalog, quote.lines, facts);
    const std::string embargo =
        command.checkout ? note_embargoes(catalog, quote.lines, facts, command.checkout->day) : "";
    const bool is_early = waits || !embargo.empty();
    if (sale) {
        sale->lines = std::move(facts);
        sale->by_totals = catalog.rules_level() >= 11 || tariff.on_top || waits;
        sale->prepays = waits && catalog.rules_level() >= 12;
        sale->tax_area = tariff.area;
        sale->added_tax = std::move(quote.added_tax);
    }
    entry.key = command.key;
    entry.request = request_hash(command);
    entry.lines = std::move(quote.lines);
    entry.total = quote.total;
    entry.expires_at = later_by(entry.at, command.checkout ? command.checkout->seconds : command.expires_in);
    if (const auto& wanted = command.checkout) {
        Boxed<CardShare> share = card_share(catalog, *wanted, quote.total);
        const bool is_free = sale && quote.total == (share ? share->amount : 0); // nothing is left to pay
        const bool pays_late = is_early && wanted->method == payment_method::later;
        const bool lapses = !is_free && (!wanted->terms || wanted->terms->due_days == 0);
        if (sale && wanted->terms)
            sale->terms = recorded_terms(catalog, static_cast<const OrderTerms&>(*wanted->terms));
        if (sale && pays_late && lapses) sale->pay_seconds = wanted->seconds;
        if (pays_late) entry.expires_at = moved_deadline(entry.at, wanted->seconds, entry.at, embargo);
        if (!lapses || (pays_late && waits)) entry.expires_at.reset();
        catalog.client = wanted->quota.client;
        entry.checkout = CheckoutTerms{
            wanted->method, wanted->delivery, quote.shipping,  std::move(quote.tax), wanted->currency,
            wanted->url,    wanted->customer, std::move(sale), wanted->settings,     std::move(share)};
        if (wanted->method == payment_method::later || is_free) {
            if (is_early && wanted->quota.client_max > 0 && catalog.rules_level() >= 12)
                count_waiting_order(catalog, wanted->quota.client, entry.at);
            entry.type = entry_type::order_placed;
            entry.order = OrderNumber{number(catalog.shop.orders) + 1};
        }
    }
    take_copies(entry);
    queue_checkout(catalog, entry, entry.lines, -1);
    if (entry.order == OrderNumber{}) move_share(catalog, entry, -1);
    publish(catalog, entry, true);
    catalog.client = 0;
    if (entry.order != OrderNumber{}) pay_new_order(catalog, entry, false);
    invoice_new_order(catalog, entry, command.checkout ? command.checkout->day : ShopDay{});
    return entry.order == OrderNumber{} ? reservation_of(entry) : closed_by(reservation_of(entry), entry);
}

/// Decides a valid command whose key has no reservation yet.
CatalogOutcome decide_new(Catalog& catalog, const Reserve& command) {
    const NewCheckout* checkout = command.checkout ? &*command.checkout : nullptr;
    if (checkout != nullptr && checkout->refused)
        return catalog.rules_level() < 15 ? CatalogOutcome(NotReady{}) : Refused{Reason::refused_before};
    if (checkout != nullptr)
        if (auto refusal = refuse_by_settings(catalog, *checkout)) return std::move(*refusal);
    NewCheckout plain;
    if (checkout == nullptr) plain.tariff = plain_tariff(catalog).value_or(Tariff());
    const NewCheckout& terms = checkout != nullptr ? *checkout : plain;
    auto lines = lines_for_new_key(catalog, {command.key, command.lines, command.author.at},
                                   expected_in(catalog, command, terms), terms.waits);
    if (auto* listed = std::get_if<std::vector<SoldLine>>(&lines))
        lines = agreed_lines(catalog, std::move(*listed), terms);
    if (auto* refusal = std::get_if<CatalogOutcome>(&lines)) {
        if (auto* changed = std::get_if<TotalChanged>(refusal);
            changed != nullptr && !changed->total && !terms.costs.empty())
            changed->total = agreed_total(catalog, changed->lines, terms);
        return with_total(catalog, std::move(*refusal), terms.tariff);
    }
    auto& priced = std::get<std::vector<SoldLine>>(lines);
    catalog.holdings.make_room();
    if (lacks_room(catalog)) return MemoryFull{};
    if (checkout != nullptr) {
        if (auto refusal = refuse_card(catalog, *checkout, priced)) return std::move(*refusal);
        if (const auto refusal =
                exceeded_quota(catalog, *checkout, command.lines, total_of(priced), command.author.at))
            return *refusal;
        NeedsConfirmation asked;
        if (checkout->sale && checkout->sale->invoice && checkout->sale->invoice->asks)
            asked.ask(Question::incomplete_invoice, {});
        if (!asked.questions.empty()) return asked;
        if (checkout->customer == 0 && !checkout->anonymous) return CustomerNeeded{};
    }
    return Reserved{reserve(catalog, command, std::move(priced), terms.tariff)};
}

/// Whether the outcome is a final refusal, as opposed to a success or a temporary failure (503).
bool is_refusal(const CatalogOutcome& outcome) {
    return std::visit(
        [](const auto& one) {
            if constexpr (requires { one.refusal(); }) return one.refusal().status != 503;
            return false;
        },
        outcome);
}

// ---- Payments ----

CatalogOutcome note_payment(Catalog& catalog, const StrayPayment& payment, std::string_view type,
                            const Author& author) {
    Entry entry = entry_by(author, type);
    entry.payment_id = payment.payment_id;
    entry.total = payment.amount - payment.gone;
    entry.currency = payment.currency;
    entry.reason = payment.reason;
    if (payment.test) entry.booking = Booking{.test = true};
    if (type == entry_type::payment_refunded || type == entry_type::refund_failed)
        entry.refund = payment.amount;
    if (type == entry_type::refund_failed) entry.refund_id = std::to_string(number(payment.refund));
    publish(catalog, entry);
    const StrayPayment* noted = catalog.holdings.payment(entry.payment_id);
    return noted == nullptr ? CatalogOutcome(InvalidCommand{}) : PaymentNoted{*noted};
}

CatalogOutcome adjust_payment(Catalog& catalog, const StrayPayment& payment,
                              const ChangeStrayPayment& command) {
    const std::int64_t gone = std::clamp<std::int64_t>(command.gone, 0, payment.amount);
    if (payment.status == stray_status::refunded || gone == payment.gone) return PaymentNoted{payment};
    if (catalog.journal.is_full()) return MemoryFull{};
    Entry entry = entry_by(command.author, entry_type::payment_adjusted);
    entry.payment_id = payment.payment_id;
    entry.total = payment.gone - gone;
    entry.currency = payment.currency;
    entry.reason = payment.status;
    if (payment.test) entry.booking = Booking{.test = true};
    publish(catalog, entry);
    return Done{};
}

bool can_order_late(const Catalog& catalog, const Reservation& reservation, base::WallTime now) {
    const auto is_free = [&](const OrderLine& line) {
        const StoredBook* book = catalog.inventory.find(line.item);
        return book != nullptr && book->on_sale() >= line.on_shelf() &&
               (line.waiting == 0 || may_wait(*book, line.waiting, line.special));
    };
    const CardShare share = reservation.checkout.value_or(CheckoutTerms()).gift_card.value_or(CardShare());
    return !refuse_taking(catalog, share.card, share.amount, {}) &&
           now <= later_by(reservation.closed_at, ConfirmPayment::late_seconds_max) &&
           std::ranges::all_of(lines_by_item(lines_with_facts(
                                   reservation.lines, reservation.checkout.value_or(CheckoutTerms()))),
                               is_free);
}

} // namespace

bool Reserve::has_made(const Reservation& reservation) const {
    return reservation.request == request_hash(*this);
}

bool decides_checkouts(const Catalog& catalog) {
    return catalog.is_open() && !catalog.is_waiting() && catalog.shop.journal;
}

bool lacks_room(const Catalog& catalog) {
    return catalog.holdings.is_full() || catalog.journal.is_full() ||
           catalog.sales.bytes() >= catalog.shop.memory_max();
}

void put_back(const Catalog& catalog, Entry& entry, ItemId item, std::int64_t copies) {
    const StoredBook* book = catalog.inventory.find(item);
    if (book == nullptr || book->untracked) return;
    const auto same = std::ranges::find(entry.stock, item, &StockDelta::item);
    StockDelta& change = same != entry.stock.end() ? *same : entry.stock.emplace_back(StockDelta{item});
    change.delta = std::min(change.delta + copies, amount_max - book->stock);
}

Quote quote_for(const Catalog& catalog, std::vector<SoldLine> lines, const Tariff& tariff,
                std::vector<LineFacts>* facts, const std::vector<std::string>& corrected) {
    std::vector<std::string> classes(lines.size());
    if (facts != nullptr) facts->assign(lines.size(), {});
    for (std::size_t i = 0; i < lines.size() && (tariff.rates.size() > 1 || facts != nullptr); ++i) {
        const StoredBook* stored = catalog.inventory.find(lines[i].item); // a recovery may have lost it
        Book book = stored == nullptr ? Book() : stored->book();
        classes[i] = i < corrected.size() && !corrected[i].empty() ? corrected[i] : book.tax_class;
        if (facts == nullptr) continue;
        // NOLINTNEXTLINE(clang-analyzer-cplusplus.Move): each turn of the loop has a new book
        (*facts)[i] = {edition_label(book), std::move(book.isbn)};
        if (catalog.rules_level() >= 13 && lines[i].cost != book.cost) (*facts)[i].list_cost = book.cost;
        (*facts)[i].untracked = book.untracked;
        if (tariff.rates.empty()) continue;
        const TaxRate& rate = rate_of(classes[i], tariff.rates);
        classes[i] = rate.tax_class;
        (*facts)[i].tax_rate = percent_text(rate.rate);
    }
    return make_quote(std::move(lines), classes, tariff);
}

std::optional<Tariff> plain_tariff(const Catalog& catalog) {
    if (catalog.rules_level() < 11 || !catalog.shop.journal) return std::nullopt;
    if (const Settings* saved = catalog.settings()) return tariff_at_counter(*saved);
    return catalog.file_tariff.empty() ? std::nullopt : std::optional(catalog.file_tariff.front().value);
}

std::int64_t total_for(const Catalog& catalog, const std::vector<SoldLine>& lines, const Tariff& tariff) {
    if (!tariff.on_top) return total_of(lines) + tariff.shipping_for(lines);
    std::vector<LineFacts> facts;
    return quote_for(catalog, lines, tariff, &facts).total;
}

std::int64_t extras_for(const Catalog& catalog, const std::vector<Line>& lines, const Tariff& tariff) {
    const std::vector<SoldLine> priced = at_list_prices(catalog, lines);
    return total_for(catalog, priced, tariff) - total_of(priced);
}

CatalogOutcome with_total(const Catalog& catalog, CatalogOutcome refusal, const Tariff& tariff) {
    if (auto* changed = std::get_if<TotalChanged>(&refusal);
        changed != nullptr && !changed->total && tariff.on_top)
        changed->total = total_for(catalog, changed->lines, tariff);
    return refusal;
}

CatalogOutcome preview(const Catalog& catalog, const std::vector<Line>& lines, const NewCheckout& checkout) {
    if (problem_with(lines) || record::check(checkout.tariff) || record::check(checkout.costs) ||
        record::check(checkout.terms))
        return InvalidCommand{};
    PricedLines priced = price_lines(catalog, lines, checkout.waits);
    if (auto* listed = std::get_if<std::vector<SoldLine>>(&priced))
        priced = agreed_lines(catalog, std::move(*listed), checkout);
    if (auto* refusal = std::get_if<CatalogOutcome>(&priced)) return std::move(*refusal);
    std::vector<LineFacts> facts;
    Quote quote =
        quote_for(catalog, std::get<std::vector<SoldLine>>(std::move(priced)), checkout.tariff, &facts);
    const bool has_embargo = !note_embargoes(catalog, quote.lines, facts, checkout.day).empty();
    if (note_waiting(catalog, quote.lines, facts) || has_embargo || checkout.terms || !checkout.costs.empty())
        quote.facts = std::move(facts);
    return Quoted{std::move(quote)};
}

Taxation taxation_of(const Catalog& catalog, const std::vector<SoldLine>& lines, const Tariff& tariff,
                     const std::vector<std::string>& corrected) {
    std::vector<LineFacts> facts;
    Quote quote = quote_for(catalog, lines, tariff, &facts, corrected);
    Taxation taxation{"", std::vector<std::string>(facts.size()), std::move(quote.tax), tariff.area,
                      std::move(quote.added_tax)};
    taxation.classes = corrected;
    std::ranges::transform(facts, taxation.rates.begin(), &LineFacts::tax_rate);
    return taxation;
}

bool needs_only_customer(const Catalog& catalog, const Reserve& command) {
    if (!decides_checkouts(catalog) || !is_valid(command) || !command.checkout) return false;
    const NewCheckout& checkout = *command.checkout;
    if (checkout.customer != 0 || checkout.anonymous || checkout.refused ||
        catalog.is_key_of_reservation(command.key) || is_remembered(catalog, command.key) ||
        refuse_by_settings(catalog, checkout))
        return false;
    const PricedLines priced = price_lines(catalog, command.lines, checkout.waits);
    const auto* lines = std::get_if<std::vector<SoldLine>>(&priced);
    if (lines == nullptr) return MUTANT("asks-without-stock");
    const auto expected = expected_in(catalog, command, checkout);
    const PricedLines agreed = agreed_lines(catalog, *lines, checkout);
    const auto* lowered = std::get_if<std::vector<SoldLine>>(&agreed);
    return (!expected || expected->for_books() == total_of(*lines)) && lowered != nullptr &&
           !lacks_room(catalog) && !refuse_card(catalog, checkout, *lowered) &&
           !exceeded_quota(catalog, checkout, command.lines, total_of(*lowered), command.author.at);
}

CatalogOutcome decide(Catalog& catalog, const Reserve& command) {
    if (!decides_checkouts(catalog)) return NotReady{};
    if (!is_valid(command)) return InvalidCommand{};
    if (const Reservation* made = catalog.holdings.reservation(command.key))
        return command.has_made(*made) ? CatalogOutcome(Reserved{*made}) : KeyReused{};
    if (const OrderNumber order = catalog.order_of_reservation(command.key); order != OrderNumber{})
        return MUTANT("forgets-ordered-checkout") ? CatalogOutcome(KeyReused{}) : AlreadySold{order};

    if (catalog.rules_level() < 15) return decide_new(catalog, command);

    if (is_remembered(catalog, command.key))
        if (auto repeated = repeat_refusal(catalog, command.key, request_hash(command)))
            return std::move(*repeated);
    CatalogOutcome outcome = decide_new(catalog, command);
    // Remember the refusal. Otherwise a delayed earlier attempt could place the order after the customer was
    // told that it failed.
    if (!is_refusal(outcome) || is_remembered(catalog, command.key) || MUTANT("forgets-refused-checkout"))
        return outcome;
    return remember_refusal(catalog, command.key, command.author.at,
                            {request_hash(command), std::move(outcome)});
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
        if (is_over || lacks_copies(catalog, reservation))
            shop::release(catalog, reservation, is_over ? "expired" : "released", command.author);
        else if (auto asked =
                     question_of_purchase(catalog, reservation.lines, command.day, command.author.at))
            return std::move(*asked);
        else
            place_order(catalog, reservation, "", command.author);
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
    case payment_failed:
        if (command.session == reservation.session)
            shop::release(catalog, reservation, entry_reason::payment_failed, command.author);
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
    // The order group does not know the payment if it was restored from before a gap in the journal.
    if (!own && catalog.holdings.has_order_paid_by(payment.payment_id)) return Done{};
    if (own && !names_books(payment.items, *own)) return Outdated{};
    const Author nobody{"", payment.at};
    if (const StrayPayment* known = catalog.holdings.payment(payment.payment_id)) {
        // After a restore, a checkout can get its paid session again. The staff has that payment already.
        if (own && own->is_open()) release(catalog, *own, "released", nobody);
        return PaymentNoted{*known};
    }
    if (!(own && own->is_open()) && payment.seen < catalog.shop.dropped) return Outdated{};
    if (own && !own->is_open() && MUTANT("ignores-late-payment")) return Reserved{*own};

    const bool fits = own && own->checkout && payment.amount == own->total - own->checkout->paid_by_card() &&
                      payment.currency == own->checkout->currency;
    if (own && fits && (own->is_open() || can_order_late(catalog, *own, payment.at))) {
        place_order(catalog, *own, payment.payment_id, nobody);
        return Reserved{*catalog.holdings.reservation(own->id)};
    }
    if (!own) catalog.holdings.make_room();
    if (!own && (catalog.holdings.is_full() || catalog.journal.is_full())) return MemoryFull{};
    if (own && own->is_open()) release(catalog, *own, "other_amount", nobody);
    const std::string reason = !own ? "unknown_checkout" : fits ? "late" : "other_amount";
    StrayPayment stray{{}, payment.at, payment.payment_id, payment.amount, payment.currency, "", reason};
    stray.test = catalog.rules_level() >= 14 && payment.session.starts_with("cs_test_");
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
    if (command.action == note_gone) return adjust_payment(catalog, payment, command);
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

} // namespace bookstore::shop
