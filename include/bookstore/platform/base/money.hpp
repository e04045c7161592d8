#pragma once
/// \file
/// Currencies of ISO 4217, and amounts as people write them. An amount is an integer in the currency's
/// smallest unit.
#include <cstdint>
#include <optional>
#include <string_view>

namespace bookstore::base {

/// The most decimals that a currency has.
inline constexpr int decimals_max = 4;

/// Whether ISO 4217 has a currency with this code, in capital letters.
bool is_currency(std::string_view code);
/// Digits of the smallest unit: 2 for USD, 0 for JPY, 3 for KWD. 2 for an unknown code.
int decimals_of(std::string_view code);

/// "12.50" or "12,50" -> 1250 with two `decimals`. Further digits must be zeros. Exactly three digits are
/// refused unless `decimals` is 3, because 1.300 could mean one thousand three hundred. A number beyond 64
/// bits gives the largest one.
std::optional<std::int64_t> parse_amount(std::string_view text, int decimals);

} // namespace bookstore::base
