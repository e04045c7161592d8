#include <bookstore/protocol/sales_figures.hpp>

#include <algorithm>

namespace bookstore::roles {
namespace {

std::int64_t checked_sum(std::int64_t a, std::int64_t b) {
    std::int64_t sum = 0;
    const bool lost = a == SalesFigures::overflow || b == SalesFigures::overflow;
    return lost || __builtin_add_overflow(a, b, &sum) ? SalesFigures::overflow : sum;
}

/// The row of `share`, which is the order's `i`th, without figures.
SalesPart part_at(const shop::OrderView& order, const shop::Share& share, std::size_t i, bool by_book) {
    if (!by_book)
        return {.rate = share.rate.empty() ? std::string(SalesPart::no_rate) : share.rate,
                .country = order.tax_place().value_or(order.is_checkout() ? "unknown" : "")};
    if (i < order.lines.size()) return {.item = order.lines[i].item, .title = order.lines[i].title};
    return {};
}

/// Adds `sign` times the shares of `order`, with their money in `column`.
void add_shares(SalesSum& sum, const shop::OrderView& order, std::int64_t sign,
                std::int64_t SalesFigures::* column, bool by_book, shop::Basis basis) {
    const auto shares = (by_book ? shop::by_line : shop::by_rate)(order, basis);
    const bool counts = !order.is_unpaid() ||
                        (basis == shop::Basis::supplied && order.status == shop::order_status::completed);
    for (std::size_t i = 0; i < shares.size(); ++i) {
        SalesPart part = part_at(order, shares[i], i, by_book);
        part.figures = {.copies = sign * shares[i].copies, .tax = sign * shares[i].tax};
        part.figures.*column = (column == &SalesFigures::refunds ? -sign : sign) * shares[i].gross;
        part.orders = !by_book && i == 0 && counts ? sign : 0;
        sum.add(std::move(part));
    }
}

/// An undo counts where its step's first entry did. The step's refunds are undone in earlier entries.
std::string method_of_undone_refund(const shop::Entry& entry) {
    if (entry.undone && entry.undone->step == shop::step_kind::adjustment) return "";
    return entry.undone && entry.step && !entry.step->methods.empty() ? entry.step->methods.front() : "";
}

/// Sets what all parts of an entry share. By book, `method` is empty.
void label_parts(std::vector<SalesPart>& parts, const shop::OrderView& order, const std::string& method) {
    for (SalesPart& part : parts) {
        if (part.method.empty()) part.method = method;
        part.currency = order.currency;
        part.test = order.test.value_or(false);
    }
}

bool has_only(const std::string& method, const shop::OrderView& order) {
    const auto is_same = [&](const auto& money) { return money.method == method; };
    return shop::method_of(order, shop::Entry()) == method && std::ranges::all_of(order.payments, is_same) &&
           std::ranges::all_of(order.refunds, is_same);
}

/// Moves the copies and the tax that other methods gain or lose from the entry's own `method` to them.
std::vector<SalesPart> moved_among_methods(const shop::OrderView& before, const shop::OrderView& after,
                                           const std::string& method) {
    SalesSum sum;
    for (const auto& [order, sign] : {std::pair(&before, -1), std::pair(&after, 1)}) {
        for (const auto& [other, share] : shop::by_method(*order)) {
            const std::int64_t copies = sign * share.copies, tax = sign * share.tax;
            sum.add({.figures = {.copies = copies, .tax = tax}, .method = other});
            sum.add({.figures = {.copies = -copies, .tax = -tax}, .method = method});
        }
    }
    return sum.parts();
}

/// Adds `sign` times each of the order's `shares` both to the takings and to the refunds of its row.
void add_to_both(std::vector<SalesPart>& sales, const std::vector<shop::Share>& shares, std::int64_t sign,
                 const shop::OrderView& order, const shop::Entry& entry, bool by_book) {
    SalesSum sum;
    for (std::size_t i = 0; i < shares.size(); ++i) {
        SalesPart part = part_at(order, shares[i], i, by_book);
        part.figures = {.takings = sign * shares[i].gross, .refunds = sign * shares[i].gross};
        sum.add(std::move(part));
    }
    std::vector<SalesPart> parts = sum.parts();
    label_parts(parts, order, by_book ? "" : shop::method_of(order, entry));
    std::ranges::move(parts, std::back_inserter(sales));
}

bool has_no_sales(const SalesPart& part) {
    return part.orders == 0 && part.figures == SalesFigures{};
}

} // namespace

void SalesFigures::add(const SalesFigures& more) {
    copies = checked_sum(copies, more.copies);
    takings = checked_sum(takings, more.takings);
    refunds = checked_sum(refunds, more.refunds);
    tax = checked_sum(tax, more.tax);
}

bool SalesFigures::has_overflow() const {
    return std::min({copies, takings, refunds, tax}) == overflow;
}

bool SalesScope::is_valid() const {
    return day_starts.size() >= 2 && day_starts.size() <= days_max + 1 && std::ranges::is_sorted(day_starts);
}

bool counts_as_refund(const shop::OrderView& before, const shop::Entry& entry, const shop::OrderView& after,
                      shop::Basis basis) {
    using namespace shop::entry_type;
    if (!method_of_undone_refund(entry).empty()) return true;
    if (before.received() - before.refundable() != after.received() - after.refundable()) return true;
    // Without an account, a return also moves earlier refunds to its lines.
    if (!after.has_account() && entry.type != order_placed && !before.is_unpaid()) return true;
    const std::string& type = entry.undone ? entry.undone->type : entry.type;
    if (type == order_returned || type == order_adjusted)
        return basis == shop::Basis::supplied || (after.by_totals && before.refunded > 0);
    // After the supply, a payment can only take a reduction back, such as a write-off.
    return (type == order_paid || type == order_unpaid) && basis == shop::Basis::supplied && after.purposes &&
           after.status == shop::order_status::completed;
}

std::vector<SalesPart> sales_of(const shop::OrderView& before, const shop::Entry& entry,
                                const shop::OrderView& after, bool by_book, shop::Basis basis) {
    if (entry.order == shop::OrderNumber{}) {
        const bool adjusts =
            entry.type == shop::entry_type::payment_adjusted && entry.reason == shop::stray_status::settled;
        if (!adjusts && entry.type != shop::entry_type::payment_settled) return {};
        const std::int64_t amount = entry.total.value_or(0);
        return {{.rate = std::string(SalesPart::no_rate),
                 .item = by_book ? SalesPart::no_order : shop::ItemId{},
                 .figures = {.takings = adjusts ? 0 : amount, .refunds = adjusts ? -amount : 0},
                 .method = std::string(shop::money_method::stripe),
                 .currency = entry.currency.text(),
                 .test = entry.is_test()}};
    }
    const std::string refunded_by = method_of_undone_refund(entry);
    const auto column =
        counts_as_refund(before, entry, after, basis) ? &SalesFigures::refunds : &SalesFigures::takings;
    SalesSum sum;
    if (entry.type != shop::entry_type::order_placed) add_shares(sum, before, -1, column, by_book, basis);
    add_shares(sum, after, 1, column, by_book, basis);
    std::vector<SalesPart> parts = sum.parts();
    const std::string method = refunded_by.empty() ? shop::method_of(after, entry) : refunded_by;
    if (!by_book && basis == shop::Basis::paid && before.by_totals &&
        !(has_only(method, before) && has_only(method, after)))
        std::ranges::move(moved_among_methods(before, after, method), std::back_inserter(parts));
    label_parts(parts, after, by_book ? "" : method);
    return parts;
}

void follow_refunds(shop::RefundRows& rows, std::vector<SalesPart>& by_rate, std::vector<SalesPart>& by_book,
                    const shop::OrderView& before, const shop::Entry& entry, const shop::OrderView& after,
                    shop::Basis basis) {
    if (entry.tax_change) {
        add_to_both(by_rate, rows.with_rates(before), -1, before, entry, false);
        rows.follow_tax(after);
        add_to_both(by_rate, rows.with_rates(after), 1, after, entry, false);
        return;
    }
    const std::vector<shop::Share> moved = rows.count(before, entry, after, basis);
    add_to_both(by_rate, moved, 1, after, entry, false);
    add_to_both(by_book, moved, 1, after, entry, true);
}

void SalesSum::add(SalesPart part) {
    if (has_no_sales(part)) return;
    SalesPart& sum =
        parts_[{part.day, part.item, part.rate + ' ' + part.country + ' ' + part.method + ' ' + part.currency,
                part.test}];
    part.orders += sum.orders;
    part.figures.add(sum.figures);
    sum = std::move(part);
}

std::vector<SalesPart> SalesSum::parts() const {
    std::vector<SalesPart> all;
    all.reserve(parts_.size());
    for (const auto& [key, part] : parts_)
        if (!has_no_sales(part)) all.push_back(part);
    return all;
}

} // namespace bookstore::roles
