#include <bookstore/protocol/sales_figures.hpp>

#include <algorithm>
#include <numeric>

namespace bookstore::roles {
namespace {

using Amounts = std::vector<std::int64_t>;

std::int64_t checked_sum(std::int64_t a, std::int64_t b) {
    std::int64_t sum = 0;
    const bool lost = a == SalesFigures::overflow || b == SalesFigures::overflow;
    return lost || __builtin_add_overflow(a, b, &sum) ? SalesFigures::overflow : sum;
}

std::int64_t kept_copies(const shop::OrderView& order, const shop::OrderLine& line) {
    return order.status == shop::order_status::cancelled ? 0 : line.quantity - line.returned.value_or(0);
}

/// The parts of a paid order, one for each of its rates.
std::vector<SalesPart> parts_by_rate(const shop::OrderView& order, std::uint32_t day) {
    std::vector<shop::TaxPart> rates = order.tax.value_or(std::vector<shop::TaxPart>{});
    if (rates.empty()) rates.push_back({std::string(SalesPart::no_rate), 0, order.total});
    Amounts gross;
    gross.reserve(rates.size());
    for (const shop::TaxPart& rate : rates)
        gross.push_back(rate.gross);
    std::int64_t kept = 0;
    for (const shop::OrderLine& line : order.lines)
        kept += kept_copies(order, line);
    const Amounts copies = shop::apportion(kept, gross);
    const std::vector<shop::TaxPart> refunded = shop::tax_in(order.refunded.value_or(0), rates);

    std::vector<SalesPart> parts(rates.size());
    for (std::size_t i = 0; i < rates.size(); ++i) {
        parts[i].day = day;
        parts[i].rate = rates[i].rate;
        parts[i].figures = {copies[i], gross[i], refunded[i].gross, rates[i].amount - refunded[i].amount};
    }
    parts.front().orders = 1;
    return parts;
}

/// The parts of a paid order: one for each line, and the last one for shipping. Refunds go to the returned
/// copies, up to their price, and beyond that to the rest of the order.
std::vector<SalesPart> parts_by_book(const shop::OrderView& order) {
    std::vector<SalesPart> parts;
    Amounts returned, others;
    for (const shop::OrderLine& line : order.lines) {
        const std::int64_t kept = kept_copies(order, line);
        parts.push_back(
            {.item = line.item, .title = line.title, .figures = {kept, line.quantity * line.cost}});
        returned.push_back((line.quantity - kept) * line.cost);
        others.push_back(kept * line.cost);
    }
    parts.push_back({.figures = {0, order.shipping.value_or(0)}});
    returned.push_back(0);
    others.push_back(order.shipping.value_or(0));

    const std::int64_t refunded = order.refunded.value_or(0);
    const std::int64_t for_returns = std::min(refunded, std::reduce(returned.begin(), returned.end()));
    returned = shop::apportion(for_returns, returned);
    others = shop::apportion(refunded - for_returns, others);
    Amounts net(parts.size());
    for (std::size_t i = 0; i < parts.size(); ++i) {
        parts[i].figures.refunds = returned[i] + others[i];
        net[i] = std::max<std::int64_t>(parts[i].figures.takings - parts[i].figures.refunds, 0);
    }
    std::int64_t tax = 0;
    for (const SalesPart& part : parts_by_rate(order, 0))
        tax += part.figures.tax;
    const Amounts taxes = shop::apportion(tax, net);
    for (std::size_t i = 0; i < parts.size(); ++i)
        parts[i].figures.tax = taxes[i];
    return parts;
}

std::vector<SalesPart> parts_of_order(const shop::OrderView& order, bool by_book, std::uint32_t day) {
    if (order.is_unpaid()) return {};
    return by_book ? parts_by_book(order) : parts_by_rate(order, day);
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

std::optional<std::uint32_t> SalesScope::day_of(base::WallTime time) const {
    const auto next = std::ranges::upper_bound(day_starts, time);
    if (next == day_starts.begin() || next == day_starts.end()) return std::nullopt;
    return static_cast<std::uint32_t>(next - day_starts.begin() - 1);
}

void SalesSum::add_order(const shop::OrderView& order, bool by_book, std::uint32_t day) {
    for (SalesPart& part : parts_of_order(order, by_book, day))
        add(std::move(part));
}

void SalesSum::add_change(const shop::OrderView& before, const shop::OrderView& after, bool by_book,
                          std::uint32_t day) {
    // An order that is paid stays paid, and keeps its lines and rates.
    const std::vector<SalesPart> former = parts_of_order(before, by_book, day);
    std::vector<SalesPart> parts = parts_of_order(after, by_book, day);
    for (std::size_t i = 0; i < parts.size(); ++i) {
        if (i < former.size()) {
            const SalesFigures& counted = former[i].figures;
            parts[i].figures.add({-counted.copies, -counted.takings, -counted.refunds, -counted.tax});
            parts[i].orders = 0;
        }
        add(std::move(parts[i]));
    }
}

void SalesSum::add(SalesPart part) {
    if (part.orders == 0 && part.figures == SalesFigures{}) return;
    SalesPart& sum = parts_[{part.day, part.item, part.rate}];
    part.orders += sum.orders;
    part.figures.add(sum.figures);
    sum = std::move(part);
}

std::vector<SalesPart> SalesSum::parts() const {
    std::vector<SalesPart> all;
    all.reserve(parts_.size());
    for (const auto& [key, part] : parts_)
        all.push_back(part);
    return all;
}

} // namespace bookstore::roles
