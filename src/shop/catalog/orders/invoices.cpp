// The numbers and the figures of invoices and credit notes.

#include "shop/catalog/catalog.hpp"
#include "shop/money/arithmetic.hpp"

namespace bookstore::shop {
namespace {

/// Takes the next number of the year.
std::int64_t count_invoice(Catalog& catalog, std::int64_t year) {
    if (year == catalog.shop.invoice_year) return ++catalog.shop.invoice_count;
    const InvoiceCount* last = catalog.invoice_counts.find(year);
    return catalog.invoice_counts.put({year, last == nullptr ? 1 : last->count + 1}).count;
}

/// Appends the lines that the order's papers lack for one of its lines. `position` is OrderView::line_at(),
/// and `price` that of the copies that are left.
void add_missing_lines(std::vector<InvoiceLine>& lines, const OrderView& order, const Share& share,
                       std::int64_t position, std::int64_t price) {
    const std::int64_t difference = share.gross - price;
    InvoiceLine copies{share.item, share.copies, price, share.rate};
    InvoiceLine reduction{share.item, 0, std::min<std::int64_t>(difference, 0), share.rate};
    InvoiceLine kept{share.item, 0, std::max<std::int64_t>(difference, 0), share.rate, true};
    for (const Invoice& paper : order.issued()) {
        for (const InvoiceLine& line : paper.lines) {
            if (line.item != share.item || line.line != position) continue;
            copies.quantity -= line.quantity;
            (line.kept ? kept : line.quantity == 0 ? reduction : copies).amount -= line.amount;
        }
    }
    // A paper from below level 11 has all three in one line.
    if (copies.quantity == 0) reduction.amount += std::exchange(copies.amount, 0);
    copies.line = reduction.line = kept.line = position;
    for (const InvoiceLine& line : {copies, reduction, kept})
        if (line.quantity != 0 || line.amount != 0) lines.push_back(line);
}

std::vector<InvoiceTax> missing_tax(const OrderView& order) {
    std::vector<InvoiceTax> missing;
    std::vector<TaxPart> parts = order.tax.value_or(std::vector<TaxPart>());
    if (order.exempt) parts = {{std::string(exempt_rate)}};
    const std::vector<Share> shares = by_rate(order, Basis::charged);
    for (std::size_t r = 0; r < parts.size(); ++r) {
        std::int64_t gross = shares[r].gross, tax = shares[r].tax;
        for (const Invoice& paper : order.issued())
            if (const auto same = std::ranges::find(paper.tax, parts[r].rate, &InvoiceTax::rate);
                same != paper.tax.end()) {
                gross -= same->gross;
                tax -= same->amount;
            }
        if (gross != 0) missing.push_back({parts[r].rate, gross - tax, tax, gross, parts[r].note});
    }
    return missing;
}

} // namespace

/// Each year and each shop.restored begins a series. A takeover ends with that entry, so the counters need
/// not follow from entries. The entry's number is its time in microseconds, at least a second after the last.
std::string next_invoice_number(Catalog& catalog, base::WallTime local_time, bool is_test) {
    ShopRow& shop = catalog.shop;
    if (std::exchange(shop.invoice_restore, shop.restored) != shop.restored) {
        shop.invoice_year = shop.invoice_count = 0;
        while (!catalog.invoice_counts.empty())
            catalog.invoice_counts.erase(catalog.invoice_counts.front().year);
    }
    std::int64_t year = std::stoi(base::to_iso8601(local_time));
    if (!shop.invoices_by_year || MUTANT("keeps-later-year")) {
        if (year > shop.invoice_year) shop.invoice_count = 0;
        year = shop.invoice_year = std::max(year, shop.invoice_year);
    }

    std::string series = std::string(is_test ? test_series : "") + std::to_string(year) + "-";
    if (shop.restored != EntryNumber{}) {
        std::string time = base::to_iso8601(base::WallTime{static_cast<std::int64_t>(shop.restored) / 1'000});
        time.erase(time.find('.'));
        std::erase_if(time, [](char c) { return c < '0' || c > '9'; });
        series += "R" + time + "-";
    }
    // The single counter has forgotten the numbers of earlier years, so those get a second series.
    if (year < shop.invoice_year && !is_test) series += "B-";
    constexpr std::size_t digits_min = 4;
    const std::string count =
        std::to_string(count_invoice(catalog, year + (is_test ? InvoiceCount::test_offset : 0)));
    return series + std::string(digits_min - std::min(count.size(), digits_min), '0') + count;
}

Invoice missing_figures(const OrderView& order) {
    Invoice missing{.number = "", .tax = missing_tax(order), .total = sum_of(order.charges)};
    missing.place = order.tax_place().value_or("");
    const std::vector<Share> shares = by_line(order, Basis::charged);
    const Charges prices = order.is_cancelled() ? Charges(shares.size()) : prices_of_rest(order);
    for (std::size_t i = 0; i < order.lines.size(); ++i)
        add_missing_lines(missing.lines, order, shares[i], order.line_at(i), prices[i]);
    missing.shipping = shares.back().gross;
    for (const Invoice& paper : order.issued()) {
        missing.shipping -= paper.shipping;
        missing.total -= paper.total;
    }
    return missing;
}

void complete_invoice(Invoice& paper, const OrderView& order, std::optional<base::WallTime> shipped_at,
                      ShopDay day) {
    paper.whole = true;
    paper.supplied_at = shipped_at;
    if (paper.is_credit_note()) return;
    // The proposer has read the order a moment before its shipment.
    if (order.status == order_status::completed && !shipped_at) paper.supplied_at = paper.at;
    paper.due = std::max<std::int64_t>(balance_of(order) - order.unexplained, 0);
    if (paper.due > 0 && !order.waits()) paper.due_at = std::max(order.pay_by.value_or(paper.at), paper.at);
    if (order.due_days > 0) { // uses noon, so that a change of summer time cannot move the day
        constexpr std::int64_t day_seconds = 86'400;
        const std::int64_t offset = paper.issuer.utc_offset_seconds;
        if (day == ShopDay{}) day = shop_day_at(later_by(paper.at, offset), "UTC");
        const std::int64_t due = static_cast<std::int64_t>(day) + order.due_days;
        paper.due_at = later_by({}, due * day_seconds + day_seconds / 2 - offset);
    }
    for (const Payment& payment : order.payments)
        if (const base::WallTime at = payment.method == money_method::stripe ? order.at : payment.at;
            at != base::WallTime{})
            paper.paid_at = std::max(paper.paid_at.value_or(at), at);
    if (!paper.lines.empty()) return;
    // All copies have come back, and the invoice says so.
    const Charges prices = ordered_prices(order);
    for (std::size_t i = 0; i < order.lines.size(); ++i)
        for (const std::int64_t sign : {1, -1})
            paper.lines.push_back({order.lines[i].item, sign * order.lines[i].quantity, sign * prices[i],
                                   order.lines[i].tax_rate, false, order.line_at(i)});
}

} // namespace bookstore::shop
