// The deliveries of a book, and the credit for copies that go back to a supplier.

#include "roles/order/supply/stock_value.hpp"

namespace bookstore::roles::order {
namespace {

/// Returns the delivery that `line` names. Otherwise returns the newest delivery with a price and enough
/// copies, or else the largest delivery.
std::optional<DeliveredLot> credited_delivery(LedgerTables& tables, const shop::SentBackLine& line) {
    if (auto named = find_delivery(tables, line.item, line.delivery)) return named;
    const std::vector<DeliveredLot> all = last_deliveries(tables, line.item);
    if (all.empty()) return std::nullopt;
    const auto enough = std::ranges::find_if(
        all, [&](const DeliveredLot& lot) { return lot.price > 0 && lot.copies >= line.quantity; });
    return enough != all.end() ? *enough : std::ranges::max(all, {}, &DeliveredLot::copies);
}

/// The credit for `copies` of a delivery that has a price and a line total.
std::int64_t credit_for(const DeliveredLot& delivery, std::int64_t copies) {
    const Lot price{1, delivery.price.value_or(0)};
    const bool has_free_copies = price.worth(delivery.copies) - delivery.value() > delivery.copies;
    if (!has_free_copies) return delivery.rate.worth(copies);

    // The paid copies go back first, and the free ones earn no credit.
    const std::int64_t own = std::min(copies, delivery.copies);
    return std::min(price.worth(own), delivery.value()) + price.worth(copies - own);
}

/// Builds a line of the return slip. It uses the delivery's purchase price, or else the book's.
SupplierReturnLine slip_line(LedgerTables& tables, const shop::Line& leaving,
                             const std::optional<DeliveredLot>& delivery) {
    SupplierReturnLine line{leaving.item, leaving.quantity};
    tables.sql("SELECT title, isbn FROM titles WHERE item = ?", line.item).each([&](const auto& row) {
        line.title = row.text(0);
        line.isbn = row.text(1);
    });
    line.purchase_price = delivery && delivery->price ? delivery->price : find_value(tables, line.item).price;
    if (!delivery) return line;

    if (delivery->is_bought) { // the copies of a catalogue file have no invoice to cite
        line.delivered_at = delivery->at;
        if (delivery->reason != "delivery") line.reason = delivery->reason; // only an unusual reason is shown
    }
    if (delivery->has_total && delivery->price) line.credit = credit_for(*delivery, line.quantity);
    return line;
}

} // namespace

std::vector<DeliveredLot> last_deliveries(LedgerTables& tables, shop::ItemId item, std::int64_t limit) {
    std::vector<DeliveredLot> found;
    tables
        .sql("SELECT value FROM deliveries WHERE item = ? AND copies > 0 ORDER BY entry DESC LIMIT ?", item,
             limit)
        .each([&](const auto& row) { found.push_back(unsealed<DeliveredLot>(row.text(0))); });
    return found;
}

std::optional<DeliveredLot> find_delivery(LedgerTables& tables, shop::ItemId item, shop::EntryNumber entry) {
    return tables.find<DeliveredLot>("SELECT value FROM deliveries WHERE item = ? AND entry = ?", item,
                                     entry);
}

void add_supplier_return(LedgerTables& tables, const shop::Entry& entry) {
    const shop::Purchasing terms = entry.purchase.value_or({});
    SupplierReturn returned{entry.number, entry.at, terms.supplier, entry.reason, entry.by};
    for (const shop::SentBackLine& line : terms.sent_back) {
        const auto delivery = credited_delivery(tables, line);
        returned.lines.push_back(slip_line(tables, line, delivery));
        if (delivery) returned.lines.back().delivery = delivery->entry;
    }
    if (terms.sent_back.empty())
        for (const auto& [item, delta] : entry.net_stock()) {
            const std::vector<DeliveredLot> last = last_deliveries(tables, item, 1);
            returned.lines.push_back(
                slip_line(tables, {item, -delta}, last.empty() ? std::nullopt : std::optional(last.front())));
        }

    for (const SupplierReturnLine& line : returned.lines) {
        const std::int64_t credit =
            line.credit.value_or(Lot{1, line.purchase_price.value_or(0)}.worth(line.quantity));
        returned.credit = std::min(returned.credit + credit, value_max);
        if (!line.purchase_price) returned.copies_without_price += line.quantity;
    }
    tables.sql("INSERT INTO supplier_returns VALUES(?, ?)", entry.number, sealed(returned)).run();
}

BookDeliveries read_deliveries(shop::ItemId item, LedgerTables& tables) {
    BookDeliveries found;
    tables.sql("SELECT 1 FROM titles WHERE item = ?", item).each([&](const auto&) { found.item = item; });
    for (const DeliveredLot& lot : last_deliveries(tables, item, BookDeliveries::count_max))
        found.deliveries.push_back({lot.entry, lot.at, lot.copies, lot.price,
                                    lot.price ? std::optional(lot.value()) : std::nullopt, lot.reason});
    return found;
}

SentBackLines find_unknown_deliveries(SentBackLines named, LedgerTables& tables) {
    std::erase_if(named.lines, [&](const shop::SentBackLine& line) {
        const auto lot = find_delivery(tables, line.item, line.delivery);
        return lot && lot->copies > 0 && !lot->is_addition;
    });
    return named;
}

SupplierReturn read_supplier_return(shop::EntryNumber entry, LedgerTables& tables) {
    return tables.find<SupplierReturn>("SELECT value FROM supplier_returns WHERE entry = ?", entry)
        .value_or(SupplierReturn());
}

ReturnPage read_returns(const ReadReturns& wanted, LedgerTables& tables) {
    ReturnPage page;
    tables
        .sql("SELECT value FROM supplier_returns WHERE entry < ? ORDER BY entry DESC LIMIT ?",
             wanted.after == shop::EntryNumber{} ? shop::EntryNumber{INT64_MAX} : wanted.after,
             wanted.limit + 1)
        .each([&](const auto& row) {
            if (page.returns.size() == wanted.limit) {
                page.next = page.returns.back().number;
                return;
            }
            const auto one = unsealed<SupplierReturn>(row.text(0));
            page.returns.push_back(
                {one.number, one.at, one.supplier, one.reason, one.by, one.credit, one.copies_without_price});
            for (const SupplierReturnLine& line : one.lines)
                page.returns.back().copies += line.quantity;
        });
    return page;
}

} // namespace bookstore::roles::order
