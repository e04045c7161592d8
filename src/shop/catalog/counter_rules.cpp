// Prices a sale at the counter, and publishes its order (docs/design/checkout.md).
#include "shop/catalog/order_decision.hpp"

namespace bookstore::shop {
namespace {

/// The lines after all discounts, or the refusal.
PricedLines counter_lines(const Catalog& catalog, const SellAtCounter& sale) {
    std::vector<PricedCopies> all;
    for (std::size_t i = 0; i < sale.lines.size(); ++i) {
        const SaleLine& line = sale.lines[i];
        const StoredBook* book = catalog.inventory.find(line.item);
        if (book == nullptr || (book->unlisted && !book->at_counter)) return UnknownItem{line.item};
        const auto copies = discounted({{i, line.quantity, line.cost.value_or(book->cost)}},
                                       line.discount.value_or(Discount()));
        if (!copies) return Refused{Reason::discount_above_price};
        all.insert(all.end(), copies->begin(), copies->end());
    }
    const auto lowered = discounted(all, sale.discount.value_or(Discount()));
    if (!lowered) return Refused{Reason::discount_above_price};
    if (std::ssize(*lowered) > lines_rules.max) return Refused{Reason::too_many_lines};
    std::vector<SoldLine> lines;
    for (const auto& [origin, quantity, cost] : *lowered) {
        const StoredBook& book = *catalog.inventory.find(sale.lines[origin].item);
        lines.push_back({book.id, book.title, quantity, cost});
    }
    return lines;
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

/// The payments with their amounts, without those of 0. Nothing unless they add up to `total`.
std::optional<std::vector<Payment>> payments_for(const SellAtCounter& sale, std::int64_t total) {
    for (const Tender& one : sale.payments) {
        if (one.amount > total) return std::nullopt;
        total -= one.amount.value_or(0);
    }
    std::vector<Payment> payments;
    for (const Tender& one : sale.payments)
        if (const std::int64_t amount = one.amount ? *one.amount : std::exchange(total, 0); amount > 0)
            payments.push_back({amount, one.method});
    return total == 0 ? std::optional(std::move(payments)) : std::nullopt;
}

std::optional<Reason> obstacle_to_payments(const Catalog& catalog, const SellAtCounter& sale,
                                           std::int64_t total) {
    for (const Tender& one : sale.payments)
        if (!takes_method(catalog, one.method)) return Reason::method_off;
    const auto payments = payments_for(sale, total);
    if (!payments) return Reason::payments_differ;
    const bool has_cash = std::ranges::count(sale.payments, money_method::cash, &Tender::method) > 0;
    return refuse_if(sale.tendered && (!has_cash || *sale.tendered < cash_in(*payments)),
                     Reason::too_little_cash);
}

} // namespace

bool SellAtCounter::has_made(const Reservation& reservation) const {
    return reservation.request == request_hash(*this);
}

CatalogOutcome preview(const Catalog& catalog, const SellAtCounter& sale) {
    if (!decides_checkouts(catalog) || sale.settings.version != catalog.settings_version()) return NotReady{};
    if (record::check(sale)) return InvalidCommand{};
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
    if (sale.expected_total.value_or(quote.total) != quote.total)
        return TotalChanged{std::move(quote.lines), quote.total};
    if (const auto reason =
            sale.payments.empty() ? std::nullopt : obstacle_to_payments(catalog, sale, quote.total))
        return Refused{*reason};
    return Quoted{std::move(quote)};
}

CatalogOutcome change(Catalog& catalog, const SellAtCounter& sale, Entry entry) {
    CatalogOutcome priced = preview(catalog, sale);
    auto* quoted = std::get_if<Quoted>(&priced);
    if (quoted == nullptr) return priced;
    Quote& quote = quoted->quote;
    if (const auto reason = obstacle_to_payments(catalog, sale, quote.total)) return Refused{*reason};
    NeedsConfirmation asked{.embargo = note_embargoes(catalog, quote.lines, quote.facts, day_of(sale.terms))};
    if (!asked.embargo.empty()) asked.ask(Question::embargo, sale.terms.confirmed);
    if (!asked.questions.empty()) return asked;
    catalog.holdings.make_room();
    if (lacks_room(catalog)) return MemoryFull{};

    const auto payments = payments_for(sale, quote.total).value_or(std::vector<Payment>());
    CounterFacts counter{entry.by, sale.tendered};
    if (sale.tendered) counter.change = *sale.tendered - cash_in(payments);
    CheckoutTerms& terms = entry.checkout.emplace();
    terms.method = payment_method::later;
    terms.tax = std::move(quote.tax);
    terms.currency = sale.currency;
    terms.settings = sale.settings;
    terms.sale = SaleFacts{.lines = std::move(quote.facts),
                           .by_totals = true,
                           .tax_area = sale.tariff.area,
                           .added_tax = std::move(quote.added_tax),
                           .counter = std::move(counter)};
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
    auto payments = payments_for(sale, order.total).value_or(std::vector<Payment>());
    const auto is_same = [](const Payment& a, const Payment& b) {
        return a.amount == b.amount && a.method == b.method;
    };
    const auto [paid, missing] = std::ranges::mismatch(order.payments, payments, is_same);
    if (paid != order.payments.end() || (payments.empty() && order.total > 0)) return;
    payments.erase(payments.begin(), missing);
    Entry further;
    further.at = sale.terms.author.at;
    further.by = sale.terms.author.name;
    OrderDecision(catalog, std::move(order), std::move(further), false).complete_sale(payments, sale.invoice);
}

OrderView OrderDecision::complete_sale(const std::vector<Payment>& payments,
                                       const std::optional<Issuer>& issuer) {
    for (const Payment& payment : payments)
        pay(payment);
    step_ = StaffStep{std::string(step_kind::shipment)};
    track(entry_type::order_shipped, "");
    if (issuer) invoice(*issuer, 0);
    return order_;
}

CatalogOutcome OrderDecision::void_sale(const StaffStep& handover) {
    if (order_.refunded > 0) return Refused{Reason::step_superseded};
    for (const OrderLine& line : order_.lines)
        if (!line.untracked && catalog_.counted(line.item).entry > handover.entry)
            return Refused{Reason::counted_since};
    Entry made = entry(entry_type::order_undone);
    describe_undoing(catalog_, made, order_, handover);
    std::string former = describe_reopening(made);
    commit(std::move(made), {.former = std::move(former)});
    while (!order_.payments.empty())
        undo_payment();
    return cancel(std::string(entry_reason::voided), true, 0, false);
}

} // namespace bookstore::shop
