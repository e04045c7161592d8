// The charges and credit notes at level 10. Each change is computed alone, so their sequence matters.

#include "shop/former/former.hpp"

namespace bookstore::shop {

Charges charges_after_return(const OrderView& order, const std::vector<ReturnedLine>& returned,
                             std::int64_t refund) {
    Charges charges = order.charges, prices(charges.size()), shipping(charges.size());
    for (std::size_t i = 0; i < order.lines.size(); ++i)
        if (const auto back = std::ranges::find(returned, order.lines[i].item, &ReturnedLine::item);
            back != returned.end())
            prices[i] = std::min(back->quantity * order.lines[i].cost, charges[i]);
    std::int64_t kept = copies_left(order);
    for (const ReturnedLine& back : returned)
        kept -= back.quantity;
    // Nothing else could end a debt for the shipping alone.
    if (order.is_unpaid())
        return kept == 0 && !returned.empty() ? Charges(charges.size()) : plus(charges, prices, -1);

    const auto lower = [&](const Charges& limits) {
        const std::int64_t part = std::min(refund, sum_of(limits));
        charges = plus(charges, apportion(part, limits), -1);
        refund -= part;
    };
    lower(prices);
    refund -= std::min(refund, shop_debt(order));
    shipping.back() = returned.empty() ? 0 : charges.back();
    lower(shipping);
    lower(charges);
    return charges;
}

Invoice invoice_between(const OrderView& before, const OrderView& after) {
    Invoice invoice;
    auto former = by_line(before, Basis::charged), present = by_line(after, Basis::charged);
    for (std::size_t i = 0; i + 1 < present.size(); ++i) {
        const InvoiceLine line{present[i].item, present[i].copies - former[i].copies,
                               present[i].gross - former[i].gross, present[i].rate};
        if (line.quantity != 0 || line.amount != 0) invoice.lines.push_back(line);
    }
    invoice.shipping = present.back().gross - former.back().gross;
    former = by_rate(before, Basis::charged);
    present = by_rate(after, Basis::charged);
    for (std::size_t r = 0; r < present.size(); ++r) {
        const std::int64_t gross = present[r].gross - former[r].gross, tax = present[r].tax - former[r].tax;
        if (gross != 0 && !present[r].rate.empty())
            invoice.tax.push_back({present[r].rate, gross - tax, tax, gross});
        invoice.total += gross;
    }
    return invoice;
}

} // namespace bookstore::shop
