// Finds the columns with purchase prices. These are never taken for the selling price or the stock.
#include <algorithm>
#include <cmath>

#include "shop/files/columns/columns.hpp"

namespace bookstore::shop::files {
namespace {

bool has_numbers(const Column& column, const Sample& rows) {
    return std::ranges::any_of(
        rows, [&](const TextRecord* row) { return number_at(*row, column.index).value_or(0) != 0; });
}

/// Whether the values look like the book trade's usual discounts in percent. Other values may be amounts,
/// fractions, or a cash discount off a net price.
bool has_trade_discounts(const Column& column, const Sample& rows) {
    int balance = 0;
    for (const TextRecord* row : rows) {
        const double value = std::abs(number_at(*row, column.index).value_or(0));
        if (value == 0) continue;
        const Cell& cell = row->cells[column.index];
        const bool is_usual = value == 100 || (value >= 15 && value <= 65 && std::fmod(value, 0.5) == 0);
        if (!is_usual && !has_any_part(column.name + cell.text + cell.display, "%")) return false;
        balance += value >= 10 ? 1 : -1;
    }
    return balance > 0 && !column.hints.has("money") && !rows[0]->is_object;
}

/// Whether the column really holds the field that its name suggests, judged by its remark, its values and the
/// other columns.
bool is_borne_out(const Column& column, const Columns& columns, const Sample& rows) {
    if (!is_among(column.remark, " %") && !is_currency_mark(column.remark) &&
        !mentions(column.remark, word_list("without-tax")))
        return false;
    if (column.field == "purchase_discount")
        return column.key == "purchasediscount" || has_trade_discounts(column, rows);
    if (column.field == "purchase_total" && // the total may cover ordered copies that did not come
        (columns.find("stock") == nullptr || std::ranges::count(columns.all, "ordered", &Column::kind) > 0))
        return false;
    if (column.field != "purchase_total" && columns.is_delivery && // the price may be per pack
        std::ranges::count(columns.all, "pack", &Column::kind) > 0)
        return false;
    // Reject a delivery's column that has only zeros: a packing slip may print 0 for every price.
    return !columns.is_delivery || rows[0]->is_object || has_numbers(column, rows) ||
           !has_mostly(rows, column.index, [](auto) { return true; });
}

/// The field that a column with a name such as "Cost", "Net" or "Unit price" could have; else empty.
Field possible_field(const Column& column, bool is_delivery) {
    if (column.sense.has("gross old")) return "";
    if ((column.kind == "amount" && column.sense.has("net")) || is_among(column.key, word_list("unit-price")))
        return "purchase_price";
    return is_delivery && column.kind == "total" ? "purchase_total" : "";
}

void take(Columns& columns, Column column) {
    column.rank = 0;
    column.currency = column.sense.currency;
    std::erase(columns.ignored, column.index);
    columns.taken.push_back(std::move(column));
}

/// Takes the purchase columns that the user has chosen. Returns false if the user has made no choice.
bool take_chosen(Columns& columns, const CatalogFileOptions& options) {
    bool is_chosen = false;
    for (const auto& [field, name] : options.columns) {
        if (!is_purchase_field(field)) continue;
        is_chosen = true;
        for (Column column : columns.all) {
            column.field = field_named(field);
            if (!name.empty() && folded(name) == folded(column.name)) take(columns, std::move(column));
        }
    }
    return is_chosen;
}

} // namespace

void Columns::take_purchase_prices(const Sample& rows, const CatalogFileOptions& options) {
    if (take_chosen(*this, options) || rows.empty() ||
        (!is_delivery && options.purpose != Purpose::catalogue))
        return;
    std::vector<Column> named;
    for (Column column : all) {
        if (!field_at(column.index).empty()) continue;
        column.look_up_purchase(is_delivery);
        if (!column.field.empty() && is_borne_out(column, *this, rows)) {
            named.push_back(std::move(column));
            continue;
        }
        column.field =
            column.field.empty() ? possible_field(column, is_delivery) : option_field(column.field);
        if (!column.field.empty() && has_numbers(column, rows))
            possible_purchases.push_back(std::move(column));
    }
    // With a net price but no selling price, the discount is unclear: the net price may include it already.
    const auto has_named = [&](Field field) { return std::ranges::count(named, field, &Column::field) > 0; };
    if (find("price") == nullptr && has_named("purchase_discount") && !has_named("purchase_price") &&
        !has_named("purchase_total") &&
        (has_named("net_price") ||
         std::ranges::count(possible_purchases, "purchase_price", &Column::field) > 0))
        for (Column& column : std::exchange(named, {})) {
            column.field = option_field(column.field);
            possible_purchases.push_back(std::move(column));
        }
    std::ranges::stable_sort(named, {}, &Column::rank);
    for (const Column& column : named)
        if (find(column.field) == nullptr) take(*this, column);
    if (std::ranges::any_of(taken, is_purchase_field, &Column::field)) possible_purchases.clear();
}

} // namespace bookstore::shop::files
