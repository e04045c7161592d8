#include <catch2/catch.hpp>

#include <map>

#include "unit/verify/histories.hpp"

namespace bookstore::verify::random_test {
namespace {

/// The definition of linearizability, word for word: tries every order of the operations on one item that
/// real time allows. Shares nothing with the checker but the types. For a handful of operations.
class NaiveChecker {
public:
    /// Purchases have one line, of item 1.
    explicit NaiveChecker(const History& history) {
        std::map<std::string, Operation> purchases;
        for (const Operation& operation : history) {
            const Buy* buy = std::get_if<Buy>(&operation.what);
            if (buy != nullptr && buy->outcome == Buy::Outcome::refused) continue;
            if (buy == nullptr) {
                operations_.push_back(operation);
                continue;
            }
            const auto [found, is_first] = purchases.emplace(buy->key, operation);
            if (is_first) continue;
            found->second.call = std::min(found->second.call, operation.call);
            if (buy->outcome == Buy::Outcome::unknown) continue;
            const Buy& text = std::get<Buy>(found->second.what);
            contradiction_ = contradiction_ || (text.outcome != Buy::Outcome::unknown && text != *buy);
            if (operation.returned) found->second.returned = operation.returned;
            found->second.what = *buy;
        }
        for (const auto& [key, purchase] : purchases)
            operations_.push_back(purchase);
        placed_.resize(operations_.size());
    }

    bool linearizable() { return !contradiction_ && place_next({}); }

private:
    static constexpr Instant never = std::numeric_limits<Instant>::max();

    bool place_next(std::optional<BookState> state) {
        Instant bound = never; // the first return of what is still to be placed
        bool complete = true;
        for (std::size_t i = 0; i < operations_.size(); ++i)
            if (!placed_[i] && certain(operations_[i])) {
                bound = std::min(bound, operations_[i].returned.value_or(never));
                complete = false;
            }
        if (complete) return true;
        for (std::size_t i = 0; i < operations_.size(); ++i) {
            if (placed_[i] || operations_[i].call > bound) continue;
            auto after = state;
            if (!run(operations_[i], after)) continue;
            placed_[i] = true;
            const bool found = place_next(after);
            placed_[i] = false;
            if (found) return true;
        }
        return false;
    }

    /// Operations that returned took effect; so did purchases that are known to be complete.
    static bool certain(const Operation& operation) {
        const Buy* buy = std::get_if<Buy>(&operation.what);
        return operation.returned || (buy != nullptr && buy->outcome == Buy::Outcome::bought);
    }

    /// False when the answer is not the one that a shop in this state gives.
    static bool run(const Operation& operation, std::optional<BookState>& state) {
        if (const auto* add = std::get_if<Add>(&operation.what)) {
            if (state) return false;
            state = add->shown;
            return true;
        }
        if (const auto* read = std::get_if<Read>(&operation.what)) return state == read->shown;
        if (!state) return false;
        if (const auto* buy = std::get_if<Buy>(&operation.what)) {
            const BuyLine& line = buy->lines.front();
            const bool enough = state->stock >= line.quantity;
            if (buy->outcome == Buy::Outcome::out_of_stock)
                return !enough && state->stock == buy->shortages.front().stock;
            if (!enough || (buy->outcome == Buy::Outcome::bought && line.cost != state->cost)) return false;
            state->stock -= line.quantity;
            return true;
        }
        const auto& update = std::get<Update>(operation.what);
        const std::int64_t stock = state->stock + update.delta.value_or(0);
        if (update.outcome == Update::Outcome::refused) return stock < 0;
        if (stock < 0) return false;
        state = BookState{stock, update.cost.value_or(state->cost)};
        return !update.after || update.after == state;
    }

    std::vector<Operation> operations_;
    std::vector<bool> placed_;
    bool contradiction_ = false; ///< two answers to one key
};

std::string text_of(const Report& report) {
    return report.findings.empty() ? "no finding" : report.findings.front().text;
}

/// An order number limits the time of a purchase without an answer. The definition does not use that.
History without_numbers(History history) {
    for (Operation& operation : history)
        if (Buy* buy = std::get_if<Buy>(&operation.what)) buy->order = 0;
    return history;
}

TEST_CASE("on small histories the search agrees with the definition", "[verify][random]") {
    std::size_t good = 0, bad = 0;
    for (std::uint64_t seed = 1; seed <= 12'000; ++seed) {
        base::Random random(seed);
        const Shape shape{.operations = 3 + random.below(5),
                          .width = 10 + static_cast<Instant>(random.below(60)),
                          .unknown = 2 + random.below(4),
                          .changes = 2 + random.below(3),
                          .repeats = 3,
                          .stock = static_cast<std::int64_t>(random.below(5))};
        RandomShop shop(seed, shape);
        History history = shop.run();
        if (random.below(2) == 0) history = without_numbers(resolve(std::move(history), shop.book()));
        const std::uint64_t lies = random.below(4);
        for (std::uint64_t i = 0; i < lies; ++i)
            falsify(history, random);
        const bool expected = NaiveChecker(history).linearizable();
        const Report report = check(history);
        INFO("seed " << seed << ": " << text_of(report));
        REQUIRE((report.result == Result::correct) == expected);
        if (lies == 0) REQUIRE(expected);
        ++(expected ? good : bad);
    }
    CHECK(good > 3'000);
    CHECK(bad > 3'000);
}

TEST_CASE("histories of a correct shop are accepted, and most changed values are found", "[verify][random]") {
    std::size_t seen = 0, changed = 0;
    for (std::uint64_t seed = 1; seed <= 30; ++seed) {
        RandomShop shop(seed, {.operations = 500, .width = 60, .unknown = 10, .changes = 10, .stock = 200});
        History history = shop.run();
        for (const bool with_book : {true, false}) {
            const Report report = with_book ? check(history, shop.book()) : check(history);
            INFO("seed " << seed << (with_book ? " with" : " without") << " the book: " << text_of(report));
            REQUIRE(report.result == Result::correct);
        }
        base::Random random(seed);
        if (!falsify(history, random)) continue;
        ++changed;
        if (check(history, shop.book()).result == Result::violation) ++seen;
    }
    INFO(seen << " of " << changed << " seen");
    CHECK(changed > 20);
    CHECK(seen * 10 >= changed * 7);
}

TEST_CASE("a long history of a popular item is decided", "[verify][random]") {
    RandomShop shop(7, {.operations = 20'000, .width = 160, .unknown = 20, .changes = 50, .stock = 9'000});
    const History history = shop.run();
    const Report report = check(history, shop.book());
    INFO(text_of(report));
    CHECK(report.result == Result::correct);
    CHECK(report.configurations < 1'000'000);
}

} // namespace
} // namespace bookstore::verify::random_test
