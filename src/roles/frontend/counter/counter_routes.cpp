// Sales at the counter.

#include <bookstore/platform/base/hash.hpp>
#include <bookstore/shop/quoted_key.hpp>

#include "roles/frontend/checkout/checkout_json.hpp"
#include "roles/frontend/orders/order_routes.hpp"

namespace bookstore::roles::frontend {
namespace {

struct SaleOptions {
    bool dry_run = false;

    void read(http::Parameters& given) { given.flag("dry_run", dry_run); }
};

Handling price_sale(const RouteContext& context, shop::SellAtCounter sale, base::TimePoint deadline) {
    CO_TRY(outcome, co_await context.link.ask(method::quote_sale, sale, deadline));
    const auto* quoted = outcome.get<shop::Quoted>();
    if (quoted == nullptr) co_return pricing_refusal(context, outcome);
    shop::CheckoutTerms terms;
    terms.sale.emplace().lines = quoted->quote.facts;
    json::PricedSale priced{shop::lines_with_facts(quoted->quote.lines, terms), quoted->quote.tax,
                            quoted->quote.total, quoted->quote.total + sale.price_of_cards(),
                            quoted->payments};
    for (std::size_t i = 0; i < priced.lines.size(); ++i)
        priced.lines[i].line = static_cast<std::int64_t>(i) + 1;
    co_return priced;
}

Checking<shop::OrderView> make_sale(const RouteContext& context, shop::SellAtCounter sale,
                                    base::TimePoint deadline) {
    const auto outcome = co_await context.link.propose(sale, deadline);
    if (!outcome) co_return change_failure(outcome.error(), true);
    if (const auto* sold = outcome->get<shop::Sold>(); sold != nullptr && sold->completed)
        co_return *sold->completed;
    const auto* repeated = outcome->get<shop::AlreadySold>();
    if (repeated == nullptr) co_return pricing_refusal(context, *outcome);
    const RecallReservation ordered{{}, repeated->number};
    const auto found = co_await context.link.ask(method::recall_reservation, ordered, deadline);
    // Empty after a gap in the journal. A refusal would make the clerk sell again.
    if (!found || found->reservations.empty()) co_return change_failure(base::Errc::outcome_unknown, true);
    if (!sale.has_made(found->reservations.front())) co_return refusal_response(shop::KeyReused().refusal());
    const ReadOrder wanted{repeated->number};
    auto read = co_await context.link.read(wanted, deadline);
    if (!read || !read->order) co_return change_failure(base::Errc::outcome_unknown, true);
    shop::OrderView order = std::move(read->order).value_or(shop::OrderView());
    // The catalog cannot detect a key reused with another reason or reference, so check that here.
    if (sale.customer != 0 && order.customer != sale.customer)
        co_return refusal_response(shop::KeyReused().refusal());
    co_return order;
}

Handling sell_cards(const RouteContext& context, shop::SellAtCounter sale, base::TimePoint deadline) {
    CO_TRY(booked, co_await book_money(context, sale, sale.terms.key, deadline));
    json::SoldCards sold{booked.gift_cards, booked.payments, sale.price_of_cards(), sale.tendered};
    if (sale.tendered) sold.change = *sale.tendered - shop::cash_in(sold.payments);
    co_return Reply(sold, 201).with("Idempotency-Key", sale.terms.key);
}

/// Stores a sale's reason and reference, and returns their id. The store's key includes both texts, because a
/// refused sale may be sent again with other ones. Data that no order uses is erased.
Checking<std::uint64_t> store_remarks(const RouteContext& context, shop::Customer remarks,
                                      const shop::ChangeTerms& terms, base::TimePoint deadline) {
    const std::string both = std::string(shop::unquoted_key(terms.key)) + "\n" + record::encode(remarks);
    const shop::StoreCustomer command{base::hash64(both), std::move(remarks), terms.at};
    CO_TRY(outcome, co_await context.link.store(command, deadline));
    if (const auto* stored = std::get_if<shop::CustomerStored>(&outcome)) co_return stored->id;
    co_return base::Errc::overloaded;
}

Handling sell_at_counter(const RouteContext& context, http::Request& request, json::NewSale body,
                         SaleOptions options, Confirmation answers, shop::ChangeTerms terms,
                         Answers<json::PricedSale>) {
    if (terms.expected) co_return http::problem(400, "A sale takes neither If-Match nor If-None-Match.");
    CO_TRY(view, co_await context.settings.read(request.deadline));
    const shop::Settings& settings = view->settings;
    const auto tariff = tariff_for(settings, "", shop::Destination());
    if (!tariff.value) co_return http::problem(400, tariff.problem);
    std::optional<shop::Customer> remarks = body.with_remarks(std::nullopt);
    if (remarks && body.lines.empty()) co_return http::problem(400, "tax_exempt and reference need lines");
    for (std::size_t i = 0; i < body.cards.size(); ++i)
        CO_CHECK(co_await note_book(context, body.cards[i].code, body.gift_cards[i].code, request.deadline));
    shop::SellAtCounter sale = std::move(static_cast<shop::SellAtCounter&>(body));
    sale.tariff = *tariff.value;
    if (sale.exempt) sale.tariff.drop_tax();
    sale.currency = context.config.currency;
    sale.settings.version = settings.version;
    if (!settings.is_saved()) sale.settings.seller = static_cast<const shop::Seller&>(settings);
    sale.terms = keyed_terms(context.node, request, std::move(terms));
    sale.terms.confirmed = answers.confirmed;
    sale.terms.day = context.link.today(settings.time_zone);
    if (context.link.feature_level() < base::feature_level)
        if (const auto level = context.link.missing_level(shop::EncodedCommand(sale).bytes))
            co_return context.levels.refusal(*level);
    if (options.dry_run) co_return co_await price_sale(context, std::move(sale), request.deadline);
    if (sale.lines.empty()) co_return co_await sell_cards(context, std::move(sale), request.deadline);

    if (settings.always_invoices())
        sale.invoice.emplace(issuer_of(settings, sale.terms.at)).asks =
            needs_invoice_question(settings, nullptr, answers.confirmed);
    if (remarks) {
        if (sale.invoice) remarks->billing = remarks->own_billing();
        CO_TRY(id, co_await store_remarks(context, *remarks, sale.terms, request.deadline));
        sale.customer = id;
    }
    const std::string key = sale.terms.key;
    auto made = co_await make_sale(context, std::move(sale), request.deadline);
    if (!made) co_return http::Response(made.error()).with("Idempotency-Key", key);
    ReadOrderAnswer found{*made, std::move(remarks)};
    co_return shown_order(context, std::move(found), request, 201)
        .with("Location", "/v1/orders/" + std::to_string(number(made->number)))
        .with("Idempotency-Key", key);
}

} // namespace

void counter_routes(Routes& routes, const RouteContext& context) {
    routes.of(context)(http::Verb::post, "/v1/sales",
                       {http::Access::administrator, shop::SellAtCounter::feature_level}, &sell_at_counter);
}

} // namespace bookstore::roles::frontend
