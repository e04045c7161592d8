// Prices a sale at the counter, and publishes its order. Also enters a till's movements and closings
// (docs/design/checkout.md).
#include "shop/catalog/orders/order_decision.hpp"

namespace bookstore::shop {
namespace {

/// In the currency's smallest unit. More change than this suggests that a barcode was read as the amount.
constexpr std::int64_t usual_change_max = 100'000;

/// The lines after all discounts, or the refusal.
PricedLines counter_lines(const Catalog& catalog, const SellAtCounter& sale) {
    for (const SaleLine& line : sale.lines) {
        const StoredBook* book = catalog.inventory.find(line.item);
        if (book == nullptr || (book->unlisted && !book->at_counter)) return UnknownItem{line.item};
        // A line's own refusal precedes those of later lines, so that released logs replay unchanged.
        if (!discounted({{0, line.quantity, line.cost.value_or(book->cost)}},
                        line.discount.value_or(Discount())))
            return Refused{Reason::discount_above_price};
    }
    return lowered_lines(catalog, sale.lines, {sale.discount, sale.code}, day_of(sale.terms));
}

/// The deltas of the tracked books, each once.
std::vector<StockDelta> counter_deltas(const Catalog& catalog, const SellAtCounter& sale) {
    std::vector<StockDelta> deltas;
    for (const SaleLine& line : sale.lines) {
        if (catalog.inventory.find(line.item)->untracked) continue;
        const auto same = std::ranges::find(deltas, line.item, &StockDelta::item);
        (same != deltas.end() ? *same : deltas.emplace_back(StockDelta{line.item})).delta -= line.quantity;
    }
    return deltas;
}

bool uses_gift_card(const SellAtCounter& sale) {
    return std::ranges::count(sale.payments, money_method::gift_card, &Tender::method) > 0;
}

using Payments = std::vector<Payment>;
using Tendered = std::variant<Payments, CatalogOutcome>;

/// The payments of the sale's gift cards, which pay at most the `goods`. A card without an amount pays what
/// it can of `rest`, and lowers that.
Tendered card_payments(const Catalog& catalog, const SellAtCounter& sale, std::int64_t goods,
                       std::int64_t& rest) {
    std::vector<Tender> tenders = sale.payments;
    std::erase_if(tenders, [](const Tender& one) { return one.gift_card.empty(); });
    std::ranges::stable_partition(tenders, [](const Tender& one) { return one.amount.has_value(); });
    std::map<CardNumber, std::int64_t> spent;
    Payments payments;
    for (const Tender& one : tenders) {
        const GiftCard* card = find_card(catalog, one.gift_card);
        if (card == nullptr) return Refused{Reason::unknown_card};
        const std::int64_t amount =
            one.amount.value_or(std::min({card->balance - spent[card->card], goods, rest}));
        if (amount > goods) return Refused{Reason::card_for_card};
        if (auto refusal = refuse_debit(catalog, card->card, spent[card->card] += amount))
            return std::move(*refusal);
        goods -= amount;
        rest -= one.amount ? 0 : amount;
        payments.push_back(
            {.amount = amount, .method = one.method, .card = card->card, .last4 = card->last4});
    }
    const auto pays_rest = [](const Tender& one) { return !one.amount && one.gift_card.empty(); };
    if (rest == 0 || tenders.back().amount || std::ranges::any_of(sale.payments, pays_rest)) return payments;
    if (goods == 0) return Refused{Reason::card_for_card};
    return refuse_debit(catalog, payments.back().card, INT64_MAX).value_or(Refused{Reason::payments_differ});
}

/// The payments for the `goods` and the cards that are sold, with their amounts. Those of gift cards come
/// first, and those of 0 are left out.
Tendered payments_for(const Catalog& catalog, const SellAtCounter& sale, std::int64_t goods) {
    std::int64_t rest = goods + sale.price_of_cards();
    for (const Tender& one : sale.payments) {
        if (one.amount > rest) return Refused{Reason::payments_differ};
        rest -= one.amount.value_or(0);
    }
    Tendered tendered = uses_gift_card(sale) ? card_payments(catalog, sale, goods, rest) : Payments();
    auto* payments = std::get_if<Payments>(&tendered);
    if (payments == nullptr) return tendered;
    for (const Tender& one : sale.payments)
        if (one.gift_card.empty())
            payments->push_back({one.amount ? *one.amount : std::exchange(rest, 0), one.method});
    std::erase_if(*payments, [](const Payment& one) { return one.amount == 0; });
    if (rest != 0) return Refused{Reason::payments_differ};
    return tendered;
}

/// Like payments_for(), but also checks the methods against the settings, and the tendered cash.
Tendered checked_payments(const Catalog& catalog, const SellAtCounter& sale, std::int64_t goods) {
    for (const Tender& one : sale.payments)
        if (!takes_method(catalog, one.method)) return Refused{Reason::method_off};
    Tendered tendered = payments_for(catalog, sale, goods);
    const auto* payments = std::get_if<Payments>(&tendered);
    const bool has_cash = std::ranges::count(sale.payments, money_method::cash, &Tender::method) > 0;
    if (payments != nullptr && sale.tendered && (!has_cash || *sale.tendered < cash_in(*payments)))
        return Refused{Reason::too_little_cash};
    return tendered;
}

/// Splits the `price` of the sold gift cards off the first `payments`, skipping payments by gift card.
Payments take_price_of_cards(Payments& payments, std::int64_t price) {
    Payments taken;
    for (Payment& one : payments) {
        const std::int64_t part = one.card == CardNumber{} ? std::min(one.amount.value_or(0), price) : 0;
        if (part > 0) taken.push_back({part, one.method});
        one.amount = one.amount.value_or(0) - part;
        price -= part;
    }
    std::erase_if(payments, [](const Payment& one) { return one.amount == 0; });
    return taken;
}

/// The quote of the sale's lines, or the refusal.
CatalogOutcome quote_goods(const Catalog& catalog, const SellAtCounter& sale) {
    if (sale.lines.empty())
        return sale.discount && sale.discount->amount > 0
                   ? CatalogOutcome(Refused{Reason::discount_above_price})
                   : Quoted{};
    PricedLines lines = counter_lines(catalog, sale);
    if (auto* refusal = std::get_if<CatalogOutcome>(&lines)) return std::move(*refusal);
    OutOfStock missing;
    for (const auto& [item, delta] : counter_deltas(catalog, sale))
        if (const std::int64_t stock = catalog.inventory.find(item)->on_sale(); stock < -delta)
            missing.items.push_back({item, stock});
    if (!missing.items.empty()) return missing;

    std::vector<LineFacts> facts;
    Quote quote = quote_for(catalog, std::get<std::vector<SoldLine>>(std::move(lines)), sale.tariff, &facts);
    note_embargoes(catalog, quote.lines, facts, day_of(sale.terms));
    quote.facts = std::move(facts);
    return Quoted{std::move(quote)};
}

} // namespace

bool SellAtCounter::has_made(const Reservation& reservation) const {
    return reservation.request == request_hash(*this);
}

CatalogOutcome preview(const Catalog& catalog, const SellAtCounter& sale) {
    if (!decides_checkouts(catalog) || sale.settings.version != catalog.settings_version()) return NotReady{};
    if (record::check(sale)) return InvalidCommand{};
    const bool has_terms = !sale.code.empty() || sale.exempt || sale.customer != 0;
    if (catalog.rules_level() < 14 && (!sale.gift_cards.empty() || uses_gift_card(sale) || has_terms))
        return NotReady{};
    CatalogOutcome priced = quote_goods(catalog, sale);
    auto* quoted = std::get_if<Quoted>(&priced);
    if (quoted == nullptr) return priced;
    const std::int64_t total = quoted->quote.total + sale.price_of_cards();
    if (sale.expected_total.value_or(total) != total)
        return TotalChanged{std::move(quoted->quote.lines), total};
    if (auto refusal = refuse_credits(catalog, sale.gift_cards)) return std::move(*refusal);
    if (sale.payments.empty()) return priced;
    Tendered tendered = checked_payments(catalog, sale, quoted->quote.total);
    if (auto* refusal = std::get_if<CatalogOutcome>(&tendered)) return std::move(*refusal);
    if (uses_gift_card(sale)) quoted->payments = std::get<Payments>(std::move(tendered));
    return priced;
}

CatalogOutcome change(Catalog& catalog, const SellAtCounter& sale, Entry entry) {
    CatalogOutcome priced = preview(catalog, sale);
    auto* quoted = std::get_if<Quoted>(&priced);
    if (quoted == nullptr) return priced;
    Quote& quote = quoted->quote;
    Tendered tendered = checked_payments(catalog, sale, quote.total);
    if (auto* refusal = std::get_if<CatalogOutcome>(&tendered)) return std::move(*refusal);
    auto& payments = std::get<Payments>(tendered);
    CounterFacts counter{entry.by, sale.tendered};
    if (sale.tendered) counter.change = *sale.tendered - cash_in(payments);
    NeedsConfirmation asked{.embargo = note_embargoes(catalog, quote.lines, quote.facts, day_of(sale.terms))};
    if (!asked.embargo.empty()) asked.ask(Question::embargo, sale.terms.confirmed);
    if (sale.invoice && sale.invoice->asks) asked.ask(Question::incomplete_invoice, {});
    if (counter.change > usual_change_max && catalog.rules_level() >= 15)
        asked.ask(Question::large_amount, sale.terms.confirmed);
    const auto uses_held_card = [&](const Payment& one) { return is_card_held(catalog, one.card); };
    if (std::ranges::any_of(payments, uses_held_card))
        asked.ask(Question::restored_card, sale.terms.confirmed);
    if (!asked.questions.empty()) return asked;
    catalog.holdings.make_room();
    if (lacks_room(catalog)) return MemoryFull{};

    // The sold cards share an entry with the idempotency key, so a recovery keeps both or neither.
    if (!sale.gift_cards.empty())
        entry.gift_cards.emplace(change_for(catalog, sale.gift_cards)).payments =
            take_price_of_cards(payments, sale.price_of_cards());
    if (sale.lines.empty()) {
        entry.type = entry_type::gift_card_sold;
        publish(catalog, entry);
        return outcome_of(catalog, entry);
    }
    CheckoutTerms& terms = entry.checkout.emplace();
    terms.method = payment_method::later;
    terms.tax = std::move(quote.tax);
    terms.currency = sale.currency;
    terms.settings = sale.settings;
    terms.customer = sale.customer;
    terms.sale = SaleFacts{.lines = std::move(quote.facts),
                           .by_totals = true,
                           .tax_area = sale.tariff.area,
                           .added_tax = std::move(quote.added_tax),
                           .counter = std::move(counter),
                           .terms = recorded_terms(catalog, {{}, sale.code, sale.exempt})};
    entry.type = entry_type::order_placed;
    entry.order = OrderNumber{number(catalog.shop.orders) + 1};
    entry.lines = std::move(quote.lines);
    entry.total = quote.total;
    entry.stock = counter_deltas(catalog, sale);
    publish(catalog, entry, true);

    OrderView order = OrderView::of(entry.placed());
    advance(order, entry);
    Entry further; // without the key, which belongs to the order
    further.at = entry.at;
    further.by = entry.by;
    further.till = entry.till;
    OrderView completed = OrderDecision(catalog, std::move(order), std::move(further), false)
                              .complete_sale(payments, sale.invoice);
    const EntryNumber last = catalog.journal.head().number;
    return Sold{entry.order, std::move(entry.lines), quote.total, entry.at, last, std::move(completed)};
}

void finish_sale(Catalog& catalog, const SellAtCounter& sale, OrderNumber number) {
    OrderView order = catalog.holdings.order(number).value_or(HeldOrder()).state;
    // The staff may have dealt with the order since.
    if (!order.at_counter || !order.is_open() || order.version != order.payments.size() + 1 ||
        record::check(sale))
        return;
    Tendered tendered = payments_for(catalog, sale, order.total);
    Payments payments;
    if (auto* all = std::get_if<Payments>(&tendered)) payments = std::move(*all);
    take_price_of_cards(payments, sale.price_of_cards());
    if (uses_gift_card(sale) && order.received() == order.total)
        payments = order.payments; // these have already lowered the gift card's balance
    const auto is_same = [](const Payment& a, const Payment& b) {
        return a.amount == b.amount && a.method == b.method;
    };
    const auto [paid, missing] = std::ranges::mismatch(order.payments, payments, is_same);
    if (paid != order.payments.end() || (payments.empty() && order.total > 0)) return;
    payments.erase(payments.begin(), missing);
    // The recovery has put the gift cards on hold. Debiting one would release it, which only a person may do.
    if (std::ranges::any_of(payments, [&](const Payment& one) { return is_card_held(catalog, one.card); }))
        return;
    Entry further;
    further.at = sale.terms.author.at;
    further.by = sale.terms.author.name;
    if (!sale.terms.till.empty()) further.till = TillFacts{sale.terms.till};
    OrderDecision(catalog, std::move(order), std::move(further), false).complete_sale(payments, sale.invoice);
}

OrderView OrderDecision::complete_sale(const std::vector<Payment>& payments,
                                       const std::optional<Issuer>& issuer) {
    by_staff_ = true;
    for (const Payment& payment : payments)
        pay(payment);
    step_ = StaffStep{std::string(step_kind::shipment)};
    track(entry_type::order_shipped, "");
    if (issuer) invoice(*issuer, order_.customer);
    return order_;
}

/// Undoes the shipment and the payments, and cancels the order. It is refused after a count of the sale's
/// books, because the count may include their copies.
CatalogOutcome OrderDecision::void_sale(const StaffStep& handover) {
    if (order_.refunded > 0) return Refused{Reason::step_superseded};
    for (const OrderLine& line : order_.lines)
        if (!line.untracked && catalog_.counted(line.item).entry > handover.entry)
            return Refused{Reason::counted_since};
    const std::vector<CardMovement> cards = order_.gift_cards.value_or({});
    for (const CardMovement& sold : cards)
        if (auto refusal = refuse_taking(catalog_, sold.card, sold.amount, confirmed_))
            return std::move(*refusal);
    Entry made = entry(entry_type::order_undone);
    describe_undoing(catalog_, made, order_, handover);
    std::string former = describe_reopening(made);
    commit(std::move(made), {.former = std::move(former)});
    while (!order_.payments.empty())
        undo_payment();
    Boxed<CardChange> voided;
    if (!cards.empty()) voided.emplace().payments = order_.gift_card_payments.value_or({});
    for (const CardMovement& sold : cards)
        voided->movements.push_back(movement_of(catalog_, sold.card, -sold.amount));
    return cancel(std::string(entry_reason::voided), true, 0, false, std::move(voided));
}

CatalogOutcome change(Catalog& catalog, const ChangeTill& command, Entry entry) {
    if (!decides_checkouts(catalog) || catalog.rules_level() < 14) return NotReady{};
    if (record::check(command) || command.till.left > command.till.counted) return InvalidCommand{};
    NeedsConfirmation asked;
    if (command.is_large) asked.ask(Question::large_amount, command.terms.confirmed);
    if (!asked.questions.empty()) return asked;
    entry.type = command.till.counted ? entry_type::till_closed : entry_type::till_moved;
    entry.till = command.till;
    entry.reason = command.reason;
    publish(catalog, entry);
    return outcome_of(catalog, entry);
}

} // namespace bookstore::shop
