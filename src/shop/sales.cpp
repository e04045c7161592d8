#include "shop/sales.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include <bookstore/base/error.hpp>
#include <bookstore/base/hash.hpp>

#include "shop/rows.hpp"

namespace bookstore::shop {
namespace {

std::int64_t stored(OrderNumber n) {
    return static_cast<std::int64_t>(number(n));
}

} // namespace

auto Sales::row_of(OrderNumber number, const Sale& sale) {
    return std::tuple(stored(number), sale.text.key(), static_cast<std::int64_t>(sale.at), sale.total,
                      sale.text.value());
}

auto Sales::row_of(const SoldKey& key) {
    return std::tuple(stored(key.number), static_cast<std::int64_t>(key.hash));
}

// ---- Queries ----

std::optional<OrderNumber> Sales::find(std::string_view key) const {
    const SoldKey* found = keys_.find(as_key(base::hash64(key)));
    if (found == nullptr) return std::nullopt;
    return found->number;
}

std::optional<Order> Sales::unconfirmed(OrderNumber number) const {
    const auto found = unconfirmed_.find(number);
    if (found == unconfirmed_.end()) return std::nullopt;
    return order_of(*found);
}

std::vector<Order> Sales::unconfirmed(OrderNumber until, std::size_t limit) const {
    std::vector<Order> found;
    for (const auto& sale : unconfirmed_) {
        if (sale.first > until || found.size() == limit) break;
        found.push_back(order_of(sale));
    }
    return found;
}

OrderNumber Sales::first_unconfirmed() const {
    return unconfirmed_.empty() ? OrderNumber{0} : unconfirmed_.begin()->first;
}

std::size_t Sales::bytes() const {
    return keys_.size() * remembered_key_bytes + unconfirmed_bytes_;
}

OrderNumber Sales::forgettable(OrderNumber until, std::size_t limit) const {
    if (!unconfirmed_.empty()) until = std::min(until, OrderNumber{number(first_unconfirmed()) - 1});
    return keys_.last_until(until, limit);
}

Order Sales::order_of(const UnconfirmedSales::value_type& sale) {
    const auto& [number, contents] = sale;
    auto lines = parse_sold_lines(contents.text.value());
    INVARIANT(lines.has_value());
    return {number, std::string(contents.text.key()), contents.at, std::move(*lines), contents.total};
}

std::size_t Sales::bytes_of(const Sale& sale) {
    constexpr std::size_t fixed_bytes = 128; // the node of the map, and the allocator's part
    return fixed_bytes + sale.text.key().size() + sale.text.value().size();
}

// ---- Changes ----

OrderNumber Sales::add(std::string_view key, const Sold& sold) {
    last_ = OrderNumber{number(last_) + 1};
    insert(last_, {sold.at, sold.total, {key, to_text(sold.lines)}});
    insert({base::hash64(key), last_});
    ++new_keys_;
    return last_;
}

void Sales::confirm(OrderRange recorded) {
    const auto first = unconfirmed_.lower_bound(recorded.first);
    const auto last = unconfirmed_.upper_bound(recorded.last);
    for (auto found = first; found != last; ++found) {
        auto& [number, sale] = *found;
        digest_ -= hasher_(sales_table, row_of(number, sale));
        unconfirmed_bytes_ -= bytes_of(sale);
        if (number <= reported_) erased_sales_.push_back(number);
        confirmed_.emplace_back(number, std::move(sale));
    }
    unconfirmed_.erase(first, last);
}

void Sales::forget(OrderNumber until) {
    while (!keys_.empty() && keys_.front().number <= until && !unconfirmed_.contains(keys_.front().number)) {
        const SoldKey& key = keys_.front();
        digest_ -= hasher_(sold_keys_table, row_of(key));
        if (key.number <= reported_) erased_keys_.push_back(key.number);
        keys_.erase(key.key());
    }
}

void Sales::skip_to(OrderNumber last) {
    INVARIANT(last >= last_);
    last_ = last;
}

void Sales::insert(OrderNumber number, Sale sale) {
    const auto inserted = unconfirmed_.emplace_hint(unconfirmed_.end(), number, std::move(sale));
    unconfirmed_bytes_ += bytes_of(inserted->second);
    digest_ += hasher_(sales_table, row_of(number, inserted->second));
}

void Sales::insert(SoldKey key) {
    keys_.push_back(key);
    digest_ += hasher_(sold_keys_table, row_of(key));
}

// ---- Rows ----

void Sales::load_sale(const base::Row& row) {
    RowReader in(catalog_tables[sales_table], row);
    const OrderNumber number{in.number()};
    if (!unconfirmed_.empty() && number <= unconfirmed_.rbegin()->first) in.reject("is not in order");
    const std::string& key = in.text();
    if (!is_idempotency_key(key)) in.reject("is not a valid key");
    Sale sale{base::WallTime{in.integer()}, in.integer(), {}};
    const std::string& lines = in.text();
    if (!parse_sold_lines(lines)) in.reject("is not a list of sold lines");
    sale.text = PackedKeyValue(key, lines);
    insert(number, std::move(sale));
    last_ = reported_ = std::max(last_, number);
}

void Sales::load_key(const base::Row& row) {
    RowReader in(catalog_tables[sold_keys_table], row);
    SoldKey key;
    key.number = OrderNumber{in.number()};
    if (!keys_.after(OrderNumber{number(key.number) - 1}).empty()) in.reject("is not in order");
    key.hash = static_cast<std::uint64_t>(in.integer());
    if (keys_.find(key.key()) != nullptr) in.reject("is a duplicate");
    insert(key);
    last_ = reported_ = std::max(last_, key.number);
}

void Sales::take_changes(base::RowChanges& into) {
    for (const OrderNumber number : std::exchange(erased_sales_, {}))
        into.erase(sales_table, stored(number));
    for (const auto& [number, sale] : std::exchange(confirmed_, {}))
        if (!keys_.empty() && keys_.front().number <= number) // else it is forgotten already
            into.put(confirmed_table, row_of(number, sale));
    for (const OrderNumber number : std::exchange(erased_keys_, {})) {
        into.erase(confirmed_table, stored(number));
        into.erase(sold_keys_table, stored(number));
    }
    for (auto sale = unconfirmed_.upper_bound(reported_); sale != unconfirmed_.end(); ++sale)
        into.put(sales_table, row_of(sale->first, sale->second));
    for (const SoldKey& key : keys_.after(reported_))
        into.put(sold_keys_table, row_of(key));
    reported_ = last_;
    new_keys_ = 0;
}

std::uint64_t Sales::recompute_digest() const {
    base::RowHasher hasher;
    std::uint64_t sum = 0;
    for (const auto& [number, sale] : unconfirmed_)
        sum += hasher(sales_table, row_of(number, sale));
    for (const SoldKey& key : keys_.all())
        sum += hasher(sold_keys_table, row_of(key));
    return sum;
}

std::map<ItemId, std::int64_t> Sales::check_invariants() const {
    std::map<ItemId, std::int64_t> copies;
    std::size_t bytes = 0;
    for (const auto& sale : unconfirmed_) {
        const Order order = order_of(sale);
        INVARIANT(find(order.key) == order.number && order.number <= last_);
        INVARIANT(!problem_with(lines_asked(order.lines)) && order.total == total_of(order.lines));
        for (const SoldLine& line : order.lines)
            copies[line.item] += line.quantity;
        bytes += bytes_of(sale.second);
    }
    INVARIANT(bytes == unconfirmed_bytes_);
    INVARIANT(std::ranges::is_sorted(keys_.all(), std::less<>(), &SoldKey::number));
    INVARIANT(keys_.after(last_).empty());
    INVARIANT(digest_ == recompute_digest());
    return copies;
}

} // namespace bookstore::shop
