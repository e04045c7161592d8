#include "shop/catalog/tables/sales.hpp"

#include <algorithm>
#include <utility>

#include <bookstore/platform/base/hash.hpp>

namespace bookstore::shop {
namespace {

std::size_t bytes_of(const SaleRow& sale) {
    constexpr std::size_t fixed_bytes = 128; // the node of the map, and the allocator's part
    return fixed_bytes + sale.key.size() + sale.lines.size();
}

} // namespace

Sales::Sales(record::Tables& tables, ShopRow& shop)
    : AnyTable(tables, {sold_keys_table, "sold_keys"}, record::columns_of<SoldKey>),
      shop_(shop),
      unconfirmed_(tables, {sales_table, "sales"},
                   [this](const SaleRow& sale) {
                       shop_.orders = std::max(shop_.orders, sale.order().number); // also validates it
                       unconfirmed_bytes_ += bytes_of(sale);
                   }),
      confirmed_(tables, {confirmed_table, "confirmed_sales"}, nullptr) {}

std::optional<OrderNumber> Sales::find(std::string_view key) const {
    const SoldKey* found = keys_.find(as_key(base::hash64(key)));
    if (found == nullptr) return std::nullopt;
    return found->number;
}

OrderNumber Sales::forgettable(OrderNumber until, std::size_t limit) const {
    if (!unconfirmed_.empty()) until = std::min(until, OrderNumber{number(unconfirmed_.front().number) - 1});
    return keys_.last_until(until, limit);
}

// ---- Changes ----

void Sales::add(OrderNumber number, std::string_view key) {
    shop_.orders = std::max(shop_.orders, number);
    const OrderNumber before{shop::number(number) - 1};
    if (number == OrderNumber{} || key.empty()) return;
    if (shop_.open == ShopRow::Open::waiting) { // the entry is taken over
        if (find(key) == number) return;
        erase(key); // it had expired, and was used again
        auto uncommitted = keys_.after(before);
        for (const SoldKey& other : std::vector(uncommitted.begin(), uncommitted.end()))
            erase(other);
    }
    reported_ = std::min(reported_, before);
    insert({number, base::hash64(key)});
    ++new_keys_;
}

void Sales::erase(std::string_view key) {
    if (const SoldKey* found = keys_.find(as_key(base::hash64(key)))) erase(*found);
}

void Sales::keep_unconfirmed(const Order& sale) {
    unconfirmed_bytes_ += bytes_of(unconfirmed_.put(SaleRow::of(sale)));
}

void Sales::confirm(OrderRange recorded) {
    for (;;) {
        const auto rest = unconfirmed_.rows_from(recorded.first);
        if (rest.empty() || rest.front().number > recorded.last) return;
        const SaleRow sale = unconfirmed_.erase(rest.front().number);
        unconfirmed_bytes_ -= bytes_of(sale);
        confirmed_.put(sale);
    }
}

void Sales::forget(OrderNumber until) {
    while (!keys_.empty() && keys_.front().number <= until &&
           unconfirmed_.find(keys_.front().number) == nullptr)
        erase(keys_.front());
}

void Sales::insert(SoldKey key) {
    keys_.push_back(key);
    digest_ += hash_of(key);
    shop_.orders = std::max(shop_.orders, key.number);
}

void Sales::erase(SoldKey key) {
    digest_ -= hash_of(key);
    if (key.number <= reported_) erased_keys_.push_back(key.number);
    confirmed_.erase(static_cast<std::int64_t>(key.number));
    keys_.erase(key.key());
}

// ---- Rows ----

void Sales::load(record::RowReader& in) {
    const auto key = in.record<SoldKey>();
    if (key.number <= reported_) in.reject_row("number is not in order");
    if (keys_.find(key.key()) != nullptr) in.reject("is a duplicate");
    insert(key);
    reported_ = key.number;
}

void Sales::take_changes(base::RowChanges& into) {
    for (const OrderNumber number : std::exchange(erased_keys_, {}))
        into.erase(index_, static_cast<std::int64_t>(number));
    for (const SoldKey& key : keys_.after(reported_))
        record::write_row(into, index_, key);
    reported_ = shop_.orders;
    new_keys_ = 0;
}

std::uint64_t Sales::recompute_digest() const {
    std::uint64_t sum = 0;
    for (const SoldKey& key : keys_.all())
        sum += hash_of(key);
    return sum;
}

void Sales::check_invariants() const {
    std::size_t bytes = 0;
    for (const SaleRow& sale : unconfirmed_.rows())
        bytes += bytes_of(sale);
    INVARIANT(bytes == unconfirmed_bytes_);
    INVARIANT(std::ranges::is_sorted(keys_.all(), std::less<>(), &SoldKey::number));
    INVARIANT(keys_.after(shop_.orders).empty());
}

} // namespace bookstore::shop
