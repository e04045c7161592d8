#include "bookstorectl/verify/item_history.hpp"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "bookstorectl/verify/describe.hpp"

namespace bookstore::verify {

// The sequential model

std::int64_t Effect::required_stock_min() const {
    if (result) return result->stock - delta;
    return stock_min.value_or(0);
}

std::int64_t Effect::required_stock_max() const {
    if (result) return result->stock - delta;
    return stock_max.value_or(std::numeric_limits<std::int64_t>::max());
}

std::optional<std::int64_t> Effect::required_cost() const {
    if (cost_is) return cost_is;
    if (result && !new_cost) return result->cost;
    return std::nullopt;
}

std::optional<State> Effect::apply(const State& state) const {
    if (needs_absent) {
        if (state) return std::nullopt;
        return std::optional<State>(std::in_place, adds ? result : state);
    }
    if (!state || state->stock < required_stock_min() || state->stock > required_stock_max())
        return std::nullopt;
    const auto cost = required_cost();
    if (cost && *cost != state->cost) return std::nullopt;
    const BookState after{state->stock + delta, new_cost.value_or(state->cost)};
    if (after.stock < 0 || (result && after != *result)) return std::nullopt;
    return std::optional<State>(std::in_place, after);
}

Effect add_effect(const BookState& book) {
    return {.needs_absent = true, .adds = true, .result = book};
}

namespace {

Effect sale_effect(std::int64_t quantity, std::optional<std::int64_t> cost) {
    return {.stock_min = quantity, .cost_is = cost, .delta = -quantity};
}

/// `stock`: what was left, if the answer named it.
Effect shortage_effect(std::int64_t quantity, std::optional<std::int64_t> stock) {
    return {.stock_min = stock, .stock_max = stock ? std::min(*stock, quantity - 1) : quantity - 1};
}

Effect read_effect(const State& shown) {
    return {.needs_absent = !shown, .result = shown};
}

Effect update_effect(const Update& update) {
    if (update.outcome == Update::Outcome::unknown_item) return read_effect(std::nullopt);
    Effect effect;
    const std::int64_t delta = update.delta.value_or(0);
    if (update.outcome == Update::Outcome::refused) {
        // The shop may also refuse to add copies, at a limit of its own that the model does not have.
        if (delta < 0) effect.stock_max = -delta - 1;
        return effect;
    }
    if (update.outcome == Update::Outcome::done) effect.result = update.after;
    if (delta < 0) effect.stock_min = -delta;
    effect.delta = delta;
    effect.new_cost = update.cost;
    return effect;
}

// Attempts of a purchase

bool is_decided(const Buy& buy) {
    using enum Buy::Outcome;
    return buy.outcome == bought || buy.outcome == out_of_stock || buy.outcome == unknown_item;
}

/// Details that only one of two answers has do not contradict the other.
bool have_same_answer(const Buy& a, const Buy& b) {
    if (a.outcome != b.outcome) return false;
    if (a.outcome == Buy::Outcome::bought)
        return a.lines == b.lines && (a.order == b.order || a.order == 0 || b.order == 0);
    return a.shortages == b.shortages || a.shortages.empty() || b.shortages.empty();
}

} // namespace

bool have_same_copies(const std::vector<BuyLine>& a, const std::vector<BuyLine>& b) {
    return std::ranges::equal(a, b, [](const BuyLine& x, const BuyLine& y) {
        return x.item == y.item && x.quantity == y.quantity;
    });
}

std::map<std::string_view, Purchase> merge_attempts(const History& history,
                                                    std::vector<std::string>& problems) {
    std::map<std::string_view, Purchase> purchases;
    for (std::size_t at = 0; at < history.size(); ++at) {
        const Buy* buy = std::get_if<Buy>(&history[at].what);
        if (buy == nullptr || buy->outcome == Buy::Outcome::refused) continue;
        const Instant returned = is_decided(*buy) ? history[at].returned.value_or(never) : never;
        const auto [found, is_first] =
            purchases.try_emplace(buy->key, Purchase{history[at].call, returned, at, *buy});
        if (is_first) continue;
        Purchase& purchase = found->second;
        if (is_decided(*buy) && is_decided(purchase.buy)) {
            const char* problem = !have_same_answer(*buy, purchase.buy) ? ": two different answers\n  "
                                  : !have_same_copies(buy->lines, purchase.buy.lines)
                                      ? ": answered for two different contents\n  "
                                      : nullptr;
            if (problem != nullptr)
                problems.push_back("key " + buy->key + problem + describe(history, purchase.origin) + "\n  " +
                                   describe(history, at));
        }
        purchase.call = std::min(purchase.call, history[at].call);
        purchase.returned = std::min(purchase.returned, returned);
        const bool has_more_details =
            is_decided(*buy) && (!is_decided(purchase.buy) || purchase.buy.shortages.empty());
        if (!has_more_details) continue;
        purchase.origin = at;
        const std::uint64_t order = std::max(purchase.buy.order, buy->order);
        purchase.buy = *buy;
        purchase.buy.order = order;
    }
    return purchases;
}

// The history of each item

namespace {

class Splitter {
public:
    explicit Splitter(const History& history) : history_(history) {}

    std::vector<ItemHistory> split(std::vector<std::string>& problems) {
        auto purchases = merge_attempts(history_, problems);
        bound_returns_by_number(purchases);
        for (const auto& [key, purchase] : purchases)
            add(purchase);
        for (at_ = 0; at_ < history_.size(); ++at_)
            std::visit(*this, history_[at_].what);
        add_unnumbered_books();
        std::vector<ItemHistory> all;
        for (auto& [item, operations] : items_)
            all.push_back({item, std::move(operations), 0});
        return all;
    }

    void operator()(const Buy&) {} // added with all attempts of its key
    void operator()(const Read& read) { add(read.item, read_effect(read.shown), true); }
    void operator()(const Update& update) {
        add(update.item, update_effect(update), update.outcome != Update::Outcome::unknown);
    }
    void operator()(const Add& book) {
        if (book.item == 0) {
            unnumbered_books_.push_back(at_);
            return;
        }
        const bool done = book.outcome == Add::Outcome::done;
        add(book.item, add_effect(book.shown), done);
        if (done) added_.insert(book.item);
    }
    void operator()(const ReadOrder&) {}

private:
    /// Orders are numbered in the order in which their copies leave the stock. So a purchase took effect
    /// before any order with a larger number was answered.
    static void bound_returns_by_number(std::map<std::string_view, Purchase>& purchases) {
        std::vector<Purchase*> numbered;
        for (auto& [key, purchase] : purchases)
            if (purchase.buy.outcome == Buy::Outcome::bought && purchase.buy.order != 0)
                numbered.push_back(&purchase);
        std::ranges::sort(numbered, std::greater{}, [](const Purchase* p) { return p->buy.order; });
        Instant earliest = never;
        for (Purchase* purchase : numbered) {
            earliest = std::min(earliest, purchase->returned);
            // If the answer is older than the call, the numbers are wrong: the checks of orders report that.
            if (purchase->returned == never && earliest > purchase->call) purchase->returned = earliest;
        }
    }

    void add(const Purchase& purchase) {
        const Buy& buy = purchase.buy;
        const auto put = [&](Item item, const Effect& effect, bool certain) {
            items_[item].push_back({effect, purchase.call, purchase.returned, certain, purchase.origin});
        };
        if (buy.outcome == Buy::Outcome::out_of_stock) {
            if (buy.shortages.empty() && buy.lines.size() == 1)
                put(buy.lines.front().item, shortage_effect(buy.lines.front().quantity, std::nullopt), true);
            for (const Shortage& missing : buy.shortages)
                for (const BuyLine& line : buy.lines)
                    if (line.item == missing.item)
                        put(line.item, shortage_effect(line.quantity, missing.stock), true);
            return;
        }
        if (buy.outcome == Buy::Outcome::unknown_item) {
            if (buy.lines.size() == 1) put(buy.lines.front().item, read_effect(std::nullopt), true);
            return;
        }
        const bool bought = buy.outcome == Buy::Outcome::bought;
        for (const BuyLine& line : buy.lines)
            put(line.item, sale_effect(line.quantity, bought ? std::optional(line.cost) : std::nullopt),
                bought);
    }

    /// The operation that is being visited.
    void add(Item item, const Effect& effect, bool certain) {
        const Operation& operation = history_[at_];
        const Instant returned = certain ? operation.returned.value_or(never) : never;
        items_[item].push_back({effect, operation.call, returned, certain, at_});
    }

    /// A book whose addition was not answered may have any number that no answered addition has.
    void add_unnumbered_books() {
        for (auto& [item, operations] : items_) {
            if (added_.contains(item)) continue;
            for (const std::size_t at : unnumbered_books_) {
                const Add& book = std::get<Add>(history_[at].what);
                operations.push_back({add_effect(book.shown), history_[at].call, never, false, at});
            }
        }
    }

    const History& history_;
    std::size_t at_ = 0; ///< position of the operation that is being visited
    std::map<Item, std::vector<ItemOperation>> items_;
    std::set<Item> added_;
    std::vector<std::size_t> unnumbered_books_; ///< positions
};

} // namespace

std::vector<ItemHistory> split_by_item(const History& history, std::vector<std::string>& problems) {
    return Splitter(history).split(problems);
}

} // namespace bookstore::verify
