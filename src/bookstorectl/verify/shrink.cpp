#include <algorithm>
#include <functional>
#include <limits>
#include <utility>

#include "bookstorectl/verify/search.hpp"

namespace bookstore::verify {
namespace {

constexpr std::uint64_t configurations_max = 50'000; ///< for one attempt
constexpr std::size_t attempts_max = 300;
constexpr std::size_t context_operations = 2; ///< shown before the misfit although they could be folded

/// The state that a set of operations leads to, in whatever order they took effect.
class FinalState {
public:
    void add(const ItemOperation& operation) {
        const Effect& effect = operation.effect;
        ++count_;
        if (effect.adds) ++adds_;
        stock_ += effect.adds ? effect.result->stock : effect.delta;
        if (!effect.adds && !effect.new_cost) return;
        // Of two operations that set the cost at the same time, either may have been the last.
        if (operation.call > cost_set_until_)
            certain_ = true;
        else if (operation.returned >= last_call_)
            certain_ = false;
        if (operation.call > last_call_) {
            last_call_ = operation.call;
            cost_ = effect.adds ? effect.result->cost : *effect.new_cost;
        }
        cost_set_until_ = std::max(cost_set_until_, operation.returned);
    }

    std::size_t count() const { return count_; }
    /// When the last operation that set the cost returned.
    Instant cost_set_until() const { return cost_set_until_; }
    /// None when it is not certain.
    State state() const {
        if (!certain_ || adds_ != 1 || stock_ < 0) return std::nullopt;
        return BookState{stock_, cost_};
    }

private:
    std::size_t count_ = 0, adds_ = 0;
    std::int64_t stock_ = 0, cost_ = 0;
    bool certain_ = true;
    Instant last_call_ = std::numeric_limits<Instant>::min();
    Instant cost_set_until_ = std::numeric_limits<Instant>::min();
};

/// Whether `operation`, pending at the end of the folded part, can take effect after it as well as within it.
/// Copies can be sold and added in any order. A sale at a certain cost finds that cost if nobody changed it
/// meanwhile. A change of the cost that may not have happened need not happen.
bool can_wait(const ItemOperation& operation, const FinalState& folded) {
    const Effect& effect = operation.effect;
    if (effect.needs_absent || effect.result || effect.stock_max) return false;
    if (effect.new_cost) return !operation.certain && effect.delta == 0;
    return !effect.cost_is || folded.cost_set_until() < operation.call;
}

class Shrinker {
public:
    Shrinker(const ItemHistory& item, const SearchResult& failed) : best_{item, failed} {}

    Shrunk run() {
        cut_off_end();
        remove_reads();
        fold_beginning();
        remove_reads();
        return std::move(best_);
    }

private:
    const ItemOperation& misfit() const { return best_.item.operations[best_.failed.misfit]; }

    bool accept(ItemHistory smaller) {
        if (attempts_ == attempts_max) return false;
        ++attempts_;
        SearchResult result = search(smaller, configurations_max);
        if (result.result != Result::violation) return false;
        best_ = {std::move(smaller), std::move(result)};
        return true;
    }

    /// At the return of the misfit.
    void cut_off_end() {
        const Instant end = misfit().returned;
        if (end == never) return;
        ItemHistory cut{best_.item.item, {}, best_.item.folded};
        for (ItemOperation operation : best_.item.operations) {
            const bool later = operation.returned > end;
            if (operation.call > end || (later && operation.effect.is_read_only())) continue;
            if (later) {
                operation.returned = never;
                operation.certain = false;
            }
            cut.operations.push_back(operation);
        }
        accept(std::move(cut));
    }

    /// Large parts first, then smaller ones (Zeller and Hildebrandt, "Simplifying and isolating
    /// failure-inducing input", 2002).
    void remove_reads() {
        for (std::size_t part = best_.item.operations.size(); part > 0; part /= 2)
            for (std::size_t from = 0; from < best_.item.operations.size();)
                if (!remove_reads(from, from + part)) from += part;
    }

    bool remove_reads(std::size_t from, std::size_t to) {
        ItemHistory smaller{best_.item.item, {}, best_.item.folded};
        for (std::size_t i = 0; i < best_.item.operations.size(); ++i) {
            const ItemOperation& operation = best_.item.operations[i];
            const bool removed =
                i >= from && i < to && i != best_.failed.misfit && operation.effect.is_read_only();
            if (!removed) smaller.operations.push_back(operation);
        }
        if (smaller.operations.size() == best_.item.operations.size()) return false;
        return accept(std::move(smaller));
    }

    /// As much of it as possible.
    void fold_beginning() {
        std::vector<Instant> returns;
        for (const ItemOperation& operation : best_.item.operations)
            if (operation.returned < misfit().call) returns.push_back(operation.returned);
        std::ranges::sort(returns, std::greater{});
        for (std::size_t i = context_operations; i < returns.size() && attempts_ < attempts_max; ++i) {
            auto folded = fold(best_.item, returns[i]);
            if (folded && folded->operations.size() < best_.item.operations.size() &&
                accept(std::move(*folded)))
                return;
        }
    }

    Shrunk best_;
    std::size_t attempts_ = 0;
};

} // namespace

Shrunk shrink(const ItemHistory& item, const SearchResult& failed) {
    return Shrinker(item, failed).run();
}

std::optional<ItemHistory> fold(const ItemHistory& item, Instant until) {
    FinalState end;
    for (const ItemOperation& operation : item.operations)
        if (operation.returned <= until) end.add(operation);
    const State state = end.state();
    if (!state) return std::nullopt;

    ItemHistory folded{item.item, {}, item.folded + end.count() - (item.folded > 0 ? 1 : 0)};
    ItemOperation first{.effect = add_effect(*state), .origin = no_position};
    folded.operations.push_back(first);
    Instant earliest = until;
    for (const ItemOperation& operation : item.operations) {
        if (operation.returned <= until) continue;
        if (operation.call <= until) {
            if (operation.effect.is_read_only()) continue;
            if (!can_wait(operation, end)) return std::nullopt;
        }
        earliest = std::min(earliest, operation.call);
        folded.operations.push_back(operation);
    }
    folded.operations.front().call = folded.operations.front().returned = earliest - 1;
    return folded;
}

} // namespace bookstore::verify
