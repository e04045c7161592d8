#include "lab/demo/demo_answers.hpp"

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
    if (!orders_.insert(order).second) return;
    if (std::exchange(purchase.has_order, true)) ++doubled_;
    std::uint64_t& due = versions_[purchase.book].due;
    due = std::max(due, purchase.version_before + 1);
}

void Answers::reset() {
    versions_.clear();
    stale_ = doubled_ = 0;
}

} // namespace bookstore::ctl::demo
