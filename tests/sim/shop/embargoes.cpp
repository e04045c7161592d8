// A book leaves the shop before its day of publication only if the staff has confirmed that, and its orders
// do not lapse before that day.

#include <bookstore/platform/base/time_zone.hpp>

#include "sim/shop/payment_checker.hpp"

namespace bookstore::shopsim {

void check_embargoes(const Entries& entries, const Ledger& ledger, const Observations& seen) {
    using namespace shop::entry_type;
    std::map<shop::ItemId, std::string> published;
    std::map<shop::OrderNumber, shop::OrderView> views;
    const auto last_day = [&](const Ledger::ByItem& copies, base::WallTime at) {
        std::string last;
        for (const auto& [item, quantity] : copies)
            if (quantity > 0 && published[item] > base::local_day(at, "UTC"))
                last = std::max(last, published[item]);
        return last;
    };
    for (const auto& [id, entry] : entries) {
        if (entry.book) published[entry.book->id] = entry.book->published;
        if (entry.order == shop::OrderNumber{}) continue;
        if (entry.type == order_placed) views[entry.order] = shop::OrderView::of(entry.placed());
        shop::advance(views.at(entry.order), entry);
        const Ledger::Order& order = ledger.orders.at(number(entry.order));
        if (last_day(order.left(*order.states.at(id)), entry.at).empty()) continue;
        require(entry.type != order_cancelled || entry.reason != "unpaid", entry,
                "cancels an order before its book is out");
        require(entry.type != order_placed || entry.checkout, entry, "sells a book unasked before it is out");
        const auto request = std::ranges::find(seen.changes, entry.key, &SentChange::key);
        if (entry.type == order_shipped || entry.type == order_ready)
            require(request != seen.changes.end() && request->confirms, entry, "breaks an embargo unasked");
    }
    for (const auto& [id, view] : views) {
        const Ledger::Order& order = ledger.orders.at(number(id));
        const Ledger::OrderState& state = *order.states.at(UINT64_MAX);
        const std::string day = state.status == "open" ? last_day(order.left(state), seen.calm_since) : "";
        require(view.embargo() == day, *order.placed, "has an order whose embargo is not that of its books");
        require(!state.pay_by || day.empty() || base::local_day(*state.pay_by, "UTC") >= day, *order.placed,
                "has an order that must be paid before its book is out");
    }
}

} // namespace bookstore::shopsim
