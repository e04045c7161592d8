// A book must not leave the shop before its day of publication. The lines of each open order record that
// day, and are updated when it changes or arrives (docs/design/checkout.md).

#include <bookstore/platform/base/time_zone.hpp>

#include "shop/catalog/orders/order_decision.hpp"

namespace bookstore::shop {
namespace {

/// Returns Book::published. Every purchase needs it, so this searches the JSON text instead of parsing it,
/// which would allocate.
std::string_view published_of(const StoredBook& book) {
    constexpr std::string_view member = R"("published":")";
    const std::size_t found = book.details.find(member);
    if (found == std::string::npos) return "";
    const std::string_view rest = std::string_view(book.details).substr(found + member.size());
    return rest.substr(0, rest.find('"'));
}

} // namespace

ShopDay shop_day_at(base::WallTime time, const std::string& time_zone) {
    constexpr std::int64_t day_ms = 86'400'000;
    return static_cast<ShopDay>(static_cast<std::int64_t>(base::local_time(time, time_zone)) / day_ms);
}

ShopDay day_of(const ChangeTerms& terms) {
    return terms.day != ShopDay{} ? terms.day : shop_day_at(terms.author.at, "UTC");
}

std::string embargo_of(const Catalog& catalog, ItemId item, ShopDay day) {
    const StoredBook* book = catalog.inventory.find(item);
    if (book == nullptr || day == ShopDay{} || catalog.rules_level() < 14) return "";
    const std::string_view published = published_of(*book);
    const auto out = base::parse_day(published);
    return out && out->time_since_epoch().count() > static_cast<std::int64_t>(day) ? std::string(published)
                                                                                   : "";
}

std::optional<NeedsConfirmation> question_of_purchase(const Catalog& catalog,
                                                      const std::vector<SoldLine>& lines, ShopDay day,
                                                      base::WallTime at) {
    using namespace std::chrono;
    if (catalog.rules_level() < 15) return std::nullopt;
    // No time zone is more than 12 hours behind UTC.
    const auto earliest = floor<days>(milliseconds(static_cast<std::int64_t>(at)) - hours(12));
    if (day == ShopDay{}) day = static_cast<ShopDay>(earliest.count());

    NeedsConfirmation asked;
    for (const SoldLine& line : lines)
        asked.embargo = std::max(asked.embargo, embargo_of(catalog, line.item, day));
    if (asked.embargo.empty()) return std::nullopt;
    asked.ask(Question::embargo, {});
    return asked;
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
