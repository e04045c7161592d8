// The search moves through the calls and returns of an item's operations in order of time. A *configuration*
// is the item's state, the pending operations that have taken effect already, and how many of those that
// never return have. When an operation returns that has not taken effect yet, pending operations are made to
// take effect until it has: first itself if that is possible, then others before it. Visited configurations
// are remembered. When none is left to try, the operations cannot be linearized.
//
// These rules keep the number of configurations small and lose no solution:
//  - A read takes effect as soon as it fits, because it changes nothing for the others.
//  - Operations with equal effects take effect in the order of their returns, and those that never return are
//    only counted: swapping two of them gives an equally good order.
//  - A configuration is redundant if one was visited at the same return that allows everything that it
//    allows: the same state and writes, at least the same reads, and no more of the operations used that may
//    have no effect.
//  - A possible sale is made at once, and nothing before it, when no pending operation can tell the
//    difference.
//  - A configuration is abandoned when no pending operations can lead to what the returning one requires.
#include "bookstorectl/verify/search.hpp"

#include <algorithm>
#include <array>
#include <bitset>
#include <tuple>
#include <unordered_map>
#include <utility>

#include <bookstore/platform/base/hash.hpp>

namespace bookstore::verify {
namespace {

/// A call or a return of an operation.
struct Event {
    Instant at = 0;
    bool is_return = false;
    std::size_t operation = 0;
};

/// At one instant calls come first: operations that touch are concurrent.
std::vector<Event> events_of(const std::vector<ItemOperation>& operations) {
    std::vector<Event> events;
    for (std::size_t i = 0; i < operations.size(); ++i) {
        events.push_back({operations[i].call, false, i});
        if (operations[i].returned != never) events.push_back({operations[i].returned, true, i});
    }
    std::ranges::sort(events, {}, [](const Event& e) { return std::tuple(e.at, e.is_return, e.operation); });
    return events;
}

/// A set of pending operations. While it is pending, each has a slot of its own.
using SlotSet = std::bitset<128>;

struct Configuration {
    State state;
    SlotSet writes;                  ///< pending ones that have taken effect
    SlotSet reads;                   ///< the same
    std::vector<std::uint32_t> used; ///< by Unreturned class: how many took effect
    std::size_t event = 0;           ///< number of events that have happened
    std::uint32_t step = 0;          ///< the last step to it, in Search::steps_
    std::uint32_t length = 0;        ///< number of steps to it
};

/// The configurations that were visited.
class Visited {
public:
    /// `certain_classes`: the first of Configuration::used, which must all take effect in the end.
    explicit Visited(std::size_t certain_classes) : certain_classes_(certain_classes) {}

    /// False when one that was visited makes `configuration` redundant.
    bool add(const Configuration& configuration) {
        auto& similar = by_hash_[hash_of(configuration)];
        for (std::size_t i = 0; i < similar.size(); ++comparisons_) {
            const Configuration& other = all_[similar[i]];
            const bool comparable = are_comparable(other, configuration);
            if (comparable && allows_all_of(other, configuration)) return false;
            if (comparable && allows_all_of(configuration, other)) {
                similar[i] = similar.back(); // the new one replaces it
                similar.pop_back();
            } else {
                ++i;
            }
        }
        similar.push_back(static_cast<std::uint32_t>(all_.size()));
        all_.push_back(configuration);
        return true;
    }

    const std::vector<Configuration>& all() const { return all_; }
    std::uint64_t comparisons() const { return comparisons_; }

private:
    std::uint64_t hash_of(const Configuration& c) const {
        const std::array<std::int64_t, 4> place{static_cast<std::int64_t>(c.event), c.state ? 1 : 0,
                                                c.state ? c.state->stock : 0, c.state ? c.state->cost : 0};
        std::uint64_t all = base::hash64({reinterpret_cast<const char*>(place.data()), sizeof place}) * 31 +
                            std::hash<SlotSet>()(c.writes);
        for (std::size_t k = 0; k < certain_classes_; ++k)
            all = all * 1'000'003 + c.used[k];
        return all;
    }

    bool are_comparable(const Configuration& a, const Configuration& b) const {
        return a.event == b.event && a.state == b.state && a.writes == b.writes &&
               std::equal(a.used.begin(), a.used.begin() + static_cast<std::ptrdiff_t>(certain_classes_),
                          b.used.begin());
    }

    bool allows_all_of(const Configuration& a, const Configuration& b) const {
        if ((b.reads & ~a.reads).any()) return false;
        for (std::size_t k = certain_classes_; k < a.used.size(); ++k)
            if (a.used[k] > b.used[k]) return false;
        return true;
    }

    std::size_t certain_classes_;
    std::vector<Configuration> all_;
    std::unordered_map<std::uint64_t, std::vector<std::uint32_t>> by_hash_; ///< positions in all_
    std::uint64_t comparisons_ = 0;
};

/// Operations that never return and have equal effects: it does not matter which of them takes effect.
struct Unreturned {
    Effect effect;
    bool certain = false;
    std::vector<std::size_t> operations; ///< called so far
};

/// A write that can take effect next: that in a slot, or the next one of an Unreturned class.
struct Choice {
    bool unreturned = false;
    std::size_t at = 0; ///< slot or class
};

/// The operations that have been called and have not returned, at the time that the search looks at.
class Pending {
public:
    /// The arguments outlive this.
    Pending(const std::vector<ItemOperation>& operations, const std::vector<Event>& events)
        : operations_(operations),
          events_(events),
          slot_of_(operations.size(), 0),
          class_of_(operations.size(), 0),
          in_slot_(SlotSet().size(), 0) {
        assign_slots();
        assign_classes();
    }

    /// True when more operations overlap than there are slots. Nothing else may be called then.
    bool too_many() const { return too_many_; }

    /// To the time after so many events, forwards or backwards.
    void move_to(std::size_t event) {
        for (; now_ < event; ++now_) {
            const Event& next = events_[now_];
            next.is_return ? remove(next.operation) : insert(next.operation);
        }
        for (; now_ > event; --now_) {
            const Event& last = events_[now_ - 1];
            last.is_return ? insert(last.operation) : remove(last.operation);
        }
    }

    std::size_t slot_of(std::size_t operation) const { return slot_of_[operation]; }
    /// All classes, also those of which nothing has been called yet. The certain ones come first.
    const std::vector<Unreturned>& classes() const { return classes_; }
    std::size_t certain_classes() const { return certain_classes_; }
    const std::vector<std::size_t>& reads() const { return reads_; }

    /// Calls take(choice, effect) for each write that has not taken effect in `c`; of equal ones, only for
    /// the earliest to return.
    template <typename Take>
    void for_each_choice(const Configuration& c, Take take) const {
        for (std::size_t i = 0; i < writes_.size(); ++i)
            if (!c.writes.test(slot_of_[writes_[i]]) && !has_equal_before(c, i))
                take(Choice{false, slot_of_[writes_[i]]}, operations_[writes_[i]].effect);
        for (std::size_t k = 0; k < classes_.size(); ++k)
            if (c.used[k] < classes_[k].operations.size()) take(Choice{true, k}, classes_[k].effect);
    }

    /// Calls take(effect, count) for the effects of all writes that have not taken effect in `c`.
    template <typename Take>
    void for_each_effect(const Configuration& c, Take take) const {
        for (const std::size_t operation : writes_)
            if (!c.writes.test(slot_of_[operation])) take(operations_[operation].effect, std::int64_t{1});
        for (std::size_t k = 0; k < classes_.size(); ++k)
            if (c.used[k] < classes_[k].operations.size())
                take(classes_[k].effect,
                     static_cast<std::int64_t>(classes_[k].operations.size()) - c.used[k]);
    }

    std::size_t operation(const Configuration& c, Choice choice) const {
        return choice.unreturned ? classes_[choice.at].operations[c.used[choice.at]] : in_slot_[choice.at];
    }

    /// An operation that never returned, certainly took effect, and has not done so in `c`.
    std::optional<std::size_t> missing(const Configuration& c) const {
        for (std::size_t k = 0; k < certain_classes_; ++k)
            if (c.used[k] < classes_[k].operations.size()) return classes_[k].operations[c.used[k]];
        return std::nullopt;
    }

private:
    void assign_slots() {
        std::vector<std::size_t> free;
        for (std::size_t slot = SlotSet().size(); slot > 0; --slot)
            free.push_back(slot - 1);
        for (const Event& event : events_) {
            if (operations_[event.operation].returned == never) continue;
            if (event.is_return) {
                free.push_back(slot_of_[event.operation]);
            } else if (free.empty()) {
                too_many_ = true;
                return;
            } else {
                slot_of_[event.operation] = free.back();
                free.pop_back();
            }
        }
    }

    void assign_classes() {
        for (const bool certain : {true, false}) {
            for (std::size_t i = 0; i < operations_.size(); ++i) {
                if (operations_[i].returned != never || operations_[i].certain != certain) continue;
                const auto same = std::ranges::find_if(classes_, [&](const Unreturned& one) {
                    return one.certain == certain && one.effect == operations_[i].effect;
                });
                class_of_[i] = static_cast<std::size_t>(same - classes_.begin());
                if (same == classes_.end()) classes_.push_back({operations_[i].effect, certain, {}});
            }
            if (certain) certain_classes_ = classes_.size();
        }
    }

    void insert(std::size_t operation) {
        const ItemOperation& inserted = operations_[operation];
        if (inserted.returned == never) {
            classes_[class_of_[operation]].operations.push_back(operation);
            return;
        }
        in_slot_[slot_of_[operation]] = operation;
        if (inserted.effect.is_read_only()) {
            reads_.push_back(operation);
            return;
        }
        const auto later = std::ranges::find_if(
            writes_, [&](std::size_t other) { return operations_[other].returned > inserted.returned; });
        writes_.insert(later, operation);
    }

    void remove(std::size_t operation) {
        if (operations_[operation].returned == never) {
            classes_[class_of_[operation]]
                .operations.pop_back(); // only when moving backwards: it was the last
            return;
        }
        std::erase(reads_, operation);
        std::erase(writes_, operation);
    }

    bool has_equal_before(const Configuration& c, std::size_t write) const {
        for (std::size_t i = 0; i < write; ++i)
            if (!c.writes.test(slot_of_[writes_[i]]) &&
                operations_[writes_[i]].effect == operations_[writes_[write]].effect)
                return true;
        return false;
    }

    const std::vector<ItemOperation>& operations_;
    const std::vector<Event>& events_;
    std::size_t now_ = 0; ///< number of events that have happened
    bool too_many_ = false;
    std::vector<std::size_t> slot_of_, class_of_; ///< by operation
    std::vector<std::size_t> in_slot_;
    std::vector<std::size_t> reads_, writes_; ///< operations in slots; writes in the order of their returns
    std::vector<Unreturned> classes_;
    std::size_t certain_classes_ = 0;
};

class Search {
public:
    Search(const ItemHistory& item, std::uint64_t configurations_max)
        : operations_(item.operations),
          events_(events_of(operations_)),
          pending_(operations_, events_),
          visited_(pending_.certain_classes()),
          configurations_max_(configurations_max) {
        steps_.push_back({0, 0});
        Configuration first;
        first.used.resize(pending_.classes().size());
        to_try_.push_back(std::move(first));
    }

    SearchResult run() {
        while (!to_try_.empty()) {
            if (pending_.too_many() || at_limit()) {
                result_.result = Result::undecided;
                return std::move(result_);
            }
            Configuration c = std::move(to_try_.back());
            to_try_.pop_back();
            advance(c);
            if (c.event == events_.size() && !pending_.missing(c)) return std::move(result_);
            if (!visited_.add(c)) continue;
            ++result_.configurations;
            branch(c);
        }
        report_violation();
        return std::move(result_);
    }

private:
    struct Step {
        std::uint32_t previous;
        std::uint32_t operation;
    };

    /// Comparisons count too: their number can grow with the square of the number of configurations.
    bool at_limit() const {
        constexpr std::uint64_t comparisons_per_configuration = 100;
        return result_.configurations >= configurations_max_ ||
               visited_.comparisons() / comparisons_per_configuration >= configurations_max_;
    }

    /// To the next return of an operation that has not taken effect, or to the end.
    void advance(Configuration& c) {
        pending_.move_to(c.event);
        for (; c.event < events_.size(); ++c.event, pending_.move_to(c.event)) {
            const auto [at, is_return, operation] = events_[c.event];
            if (operations_[operation].returned == never) continue;
            const bool is_read = operations_[operation].effect.is_read_only();
            if (!is_return) {
                if (is_read) try_read(c, operation);
                continue;
            }
            const std::size_t slot = pending_.slot_of(operation);
            SlotSet& done = is_read ? c.reads : c.writes;
            if (!done.test(slot)) return;
            done.reset(slot);
        }
    }

    /// Adds all steps from `c` that may lead on. The most promising one is tried first, so it is added last.
    void branch(const Configuration& c) {
        if (c.event == events_.size()) return branch_every_way(c);
        const std::size_t returning = events_[c.event].operation;
        const Effect& wanted = operations_[returning].effect;
        if (!is_reachable(c, wanted)) return;
        const bool possible = !wanted.is_read_only() && wanted.apply(c.state);
        const auto from = static_cast<std::ptrdiff_t>(to_try_.size());
        if (!possible || !is_indistinguishable(c, wanted)) branch_every_way(c);
        if (possible) return to_try_.push_back(step(c, Choice{false, pending_.slot_of(returning)}));
        // One operation that makes `wanted` possible is a likelier explanation than several.
        std::stable_partition(to_try_.begin() + from, to_try_.end(),
                              [&](const Configuration& next) { return !wanted.apply(next.state); });
    }

    void branch_every_way(const Configuration& c) {
        const auto from = static_cast<std::ptrdiff_t>(to_try_.size());
        pending_.for_each_choice(c, [&](Choice choice, const Effect& effect) {
            if (effect.apply(c.state)) to_try_.push_back(step(c, choice));
        });
        std::reverse(to_try_.begin() + from, to_try_.end());
    }

    /// True when no pending operation can tell whether it took effect before or after `wanted`, which must be
    /// possible now.
    bool is_indistinguishable(const Configuration& c, const Effect& wanted) const {
        if (!wanted.only_moves_stock()) return false;
        for (const std::size_t operation : pending_.reads())
            if (!c.reads.test(pending_.slot_of(operation))) return false;
        bool reveals_nothing = true, sets_cost = false;
        std::int64_t least = c.state->stock + std::min<std::int64_t>(wanted.delta, 0);
        pending_.for_each_effect(c, [&](const Effect& effect, std::int64_t count) {
            reveals_nothing = reveals_nothing && !effect.result && !effect.needs_absent;
            sets_cost = sets_cost || effect.new_cost;
            least += std::min<std::int64_t>(effect.delta, 0) * count;
        });
        // Changes of the cost restrict the order of sales; then the stock must suffice for any order.
        return reveals_nothing && (!sets_cost || least >= 0);
    }

    /// False when no pending operations can lead to the state that `wanted` requires.
    bool is_reachable(const Configuration& c, const Effect& wanted) const {
        if (wanted.needs_absent) return !c.state;
        if (!c.state) return true;
        std::int64_t more = 0, less = 0;
        const auto cost = wanted.required_cost();
        bool sets_that_cost = false;
        pending_.for_each_effect(c, [&](const Effect& effect, std::int64_t count) {
            (effect.delta > 0 ? more : less) += effect.delta * count;
            sets_that_cost = sets_that_cost || (effect.new_cost && effect.new_cost == cost);
        });
        if (cost && *cost != c.state->cost && !sets_that_cost) return false;
        return c.state->stock + more >= wanted.required_stock_min() &&
               c.state->stock + less <= wanted.required_stock_max();
    }

    Configuration step(const Configuration& from, Choice choice) {
        Configuration to = from;
        const std::size_t operation = pending_.operation(from, choice);
        to.state = *operations_[operation].effect.apply(from.state);
        if (choice.unreturned)
            ++to.used[choice.at];
        else
            to.writes.set(choice.at);
        append_step(to, operation);
        for (const std::size_t read : pending_.reads())
            try_read(to, read);
        return to;
    }

    void try_read(Configuration& c, std::size_t operation) {
        const std::size_t slot = pending_.slot_of(operation);
        if (c.reads.test(slot) || !operations_[operation].effect.apply(c.state)) return;
        c.reads.set(slot);
        append_step(c, operation);
    }

    void append_step(Configuration& c, std::size_t operation) {
        steps_.push_back({c.step, static_cast<std::uint32_t>(operation)});
        c.step = static_cast<std::uint32_t>(steps_.size() - 1);
        ++c.length;
    }

    std::vector<std::size_t> path_to(const Configuration& c) const {
        std::vector<std::size_t> path;
        for (std::uint32_t at = c.step; at != 0; at = steps_[at].previous)
            path.push_back(steps_[at].operation);
        std::ranges::reverse(path);
        return path;
    }

    /// No configuration got past one return: that operation fits nowhere.
    void report_violation() {
        constexpr std::size_t states_max = 6;
        const Configuration* best = &visited_.all().front();
        for (const Configuration& c : visited_.all())
            if (std::pair(c.event, c.length) > std::pair(best->event, best->length)) best = &c;
        for (const Configuration& c : visited_.all())
            if (c.event == best->event && result_.states.size() < states_max &&
                std::ranges::find(result_.states, c.state) == result_.states.end())
                result_.states.push_back(c.state);

        pending_.move_to(best->event);
        const bool at_end = best->event == events_.size();
        result_.result = Result::violation;
        result_.misfit = at_end ? pending_.missing(*best).value() : events_[best->event].operation;
        result_.prefix = path_to(*best);
        std::vector<bool> listed(operations_.size());
        for (const std::size_t operation : result_.prefix)
            listed[operation] = true;
        listed[result_.misfit] = true;
        for (std::size_t i = 0; i < best->event; ++i)
            if (!events_[i].is_return && !listed[events_[i].operation])
                result_.open.push_back(events_[i].operation);
    }

    const std::vector<ItemOperation>& operations_;
    const std::vector<Event> events_;
    Pending pending_;
    std::vector<Configuration> to_try_; ///< a stack
    Visited visited_;
    std::vector<Step> steps_; ///< paths to all configurations; the first entry is none
    std::uint64_t configurations_max_;
    SearchResult result_;
};

} // namespace

SearchResult search(const ItemHistory& item, std::uint64_t configurations_max) {
    return Search(item, configurations_max).run();
}

} // namespace bookstore::verify
