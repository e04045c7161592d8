#pragma once

/// \file
/// The parts of a command that tell its author, its key and its precondition.

#include <bookstore/shop/journal.hpp>
#include <bookstore/shop/questions.hpp>

namespace bookstore::shop {

/// The day in the shop's time zone, as the days since 1970. Commands carry it, because the catalog knows no
/// time zone. 0: the proposer has not given it.
enum class ShopDay : std::int32_t {};

/// A plain purchase uses this as its day once the staff has confirmed the question `embargo`, so that no
/// embargo applies.
inline constexpr ShopDay after_every_embargo{INT32_MAX};

/// The day of `time` in `time_zone`.
ShopDay shop_day_at(base::WallTime time, const std::string& time_zone);

/// The administrator and the time of a change, for its entry in the journal.
struct Author {
    std::string name; ///< empty: no administrator is configured
    base::WallTime at{};
    static constexpr auto fields() { return list(&Author::name, &Author::at); }
    bool operator==(const Author&) const = default;
};

/// Idempotency key and precondition of a change to a book or an order.
struct ChangeTerms {
    /// The change is made once per key. Empty: no key.
    std::string key = {};
    base::WallTime at{}; ///< when the change was requested, for operators; only with a key
    /// If set, the change is made only when the version is in this list. Commands that use it encode it.
    std::optional<std::vector<std::uint64_t>> expected = {};
    Author author = {};
    Questions confirmed{}; ///< the questions that the request has already confirmed
    ShopDay day{};
    std::string till = {}; ///< the till that takes or pays the money; empty: TillFacts::main
    static constexpr auto fields() {
        return list(&ChangeTerms::key, &ChangeTerms::at, field(&ChangeTerms::author, {.since = 6}),
                    field(&ChangeTerms::confirmed, {.since = 14}), field(&ChangeTerms::day, {.since = 14}),
                    field(&ChangeTerms::till, {.since = 14}));
    }

    bool operator==(const ChangeTerms&) const = default;

    static void code(auto& codec, auto& self) {
        codec(self.key);
        if (!self.key.empty()) codec(self.at);
    }
};

} // namespace bookstore::shop
