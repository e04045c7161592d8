#include "bookstorectl/lab/demo/demo_answers.hpp"

#include <algorithm>
#include <utility>

namespace bookstore::ctl::demo {

std::uint64_t Answers::version_due(std::uint64_t book) const {
    const auto found = versions_.find(book);
    return found == versions_.end() ? 0 : found->second.due;
}

void Answers::read(std::uint64_t book, std::uint64_t version, std::uint64_t due) {
    if (version < due) ++stale_;
    Versions& known = versions_[book];
    known = {std::max(known.seen, version), std::max(known.due, version)};
}

bool Answers::begin_purchase(const std::string& name, std::uint64_t book) {
    return purchases_.try_emplace(name, Purchase{book, versions_[book].seen}).second;
}

void Answers::sold(const std::string& name, std::uint64_t order) {
    Purchase& purchase = purchases_.at(name);
    const bool is_first = !std::exchange(purchase.has_order, true);
    if (is_first) ++ordered_;
    if (is_first && !purchase.is_awaited) ++bought_;
    if (!orders_.insert(order).second) return;
    if (!is_first) ++doubled_;
    std::uint64_t& due = versions_[purchase.book].due;
    due = std::max(due, purchase.version_before + 1);
}

void Answers::confirmed(const std::string& name, std::uint64_t order, const std::string& key) {
    sold(name, order);
    stop_waiting(name);
    shown(order, key);
    keys_[order] = key;
}

void Answers::stop_waiting(const std::string& name) {
    Purchase& purchase = purchases_.at(name);
    if (std::exchange(purchase.is_awaited, false) && purchase.has_order) ++bought_;
}

void Answers::shown(std::uint64_t order, const std::string& key) {
    if (const auto ours = keys_.find(order); ours != keys_.end() && ours->second != key)
        replaced_.insert(order);
    if (has_purchase(key)) sold(key, order); // its answer may never come
}

void Answers::reset(std::uint64_t lost) {
    ordered_ = ordered_ + doubled_ - lost;
    bought_ = bought_ + doubled_ - lost;
    for (const std::uint64_t order : std::exchange(replaced_, {}))
        keys_.erase(order);
    versions_.clear();
    stale_ = doubled_ = 0;
}

} // namespace bookstore::ctl::demo
