// A book must not leave the shop before its day of publication. The lines of each open order record that
// day, and are updated when it changes or arrives (docs/design/checkout.md).

#include <bookstore/base/time_zone.hpp>

#include "shop/catalog/order_decision.hpp"

namespace bookstore::shop {

ShopDay shop_day_at(base::WallTime time, const std::string& time_zone) {
    constexpr std::int64_t day_ms = 86'400'000;
    return static_cast<ShopDay>(static_cast<std::int64_t>(base::local_time(time, time_zone)) / day_ms);
}

ShopDay day_of(const ChangeTerms& terms) {
    return terms.day != ShopDay{} ? terms.day : shop_day_at(terms.author.at, "UTC");
}

std::string embargo_of(const Catalog& catalog, ItemId item, ShopDay day) {
    const StoredBook* book = catalog.inventory.find(item);
    if (book == nullptr || book->details.empty() || day == ShopDay{} || catalog.rules_level() < 14) return "";
    const std::string published = book->book().published;
    const auto out = base::parse_day(published);
    return out && out->time_since_epoch().count() > static_cast<std::int64_t>(day) ? published : "";
}

std::string note_embargoes(const Catalog& catalog, const std::vector<SoldLine>& lines,
                           std::vector<LineFacts>& facts, ShopDay day) {
    std::string last;
    for (std::size_t i = 0; i < facts.size(); ++i) {
        facts[i].embargo = embargo_of(catalog, lines[i].item, day);
        last = std::max(last, facts[i].embargo.text());
    }
    return last;
}

std::optional<OrderNumber> outdated_embargo(const Catalog& catalog, ItemId item, ShopDay day) {
    if (day == ShopDay{} || !decides_checkouts(catalog) || catalog.journal.is_full()) return std::nullopt;
    return catalog.holdings.with_other_embargo(item, embargo_of(catalog, item, day));
}

void follow_embargo(Catalog& catalog, OrderNumber order, ItemId item, const ServeQueues& step) {
    Entry terms;
    terms.at = step.at;
    if (auto held = catalog.holdings.order(order))
        OrderDecision(catalog, std::move(held->state), std::move(terms), true)
            .change_embargo(item, embargo_of(catalog, item, step.day));
}

void OrderDecision::change_embargo(ItemId item, const std::string& day) {
    const std::string former = order_.lines[order_.index_of(item)].embargo.text();
    commit(entry(entry_type::embargo_changed), {.embargo = EmbargoChange{item, day, former}});
}

NeedsConfirmation OrderDecision::questions_of_handover(const ChangeTerms& terms) const {
    NeedsConfirmation asked;
    for (const OrderLine& line : order_.lines)
        if (line.left() > 0 && !has_question(terms.confirmed, Question::embargo))
            asked.embargo = std::max(asked.embargo, embargo_of(catalog_, line.item, day_of(terms)));
    if (!asked.embargo.empty()) asked.ask(Question::embargo, terms.confirmed);
    if (order_.is_test() && catalog_.rules_level() >= 14) asked.ask(Question::test_order, terms.confirmed);
    return asked;
}

} // namespace bookstore::shop
