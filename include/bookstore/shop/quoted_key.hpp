#pragma once
/// \file
/// The two forms of an idempotency key: k-1 as Stripe has it, and "k-1" as the IETF's draft has it, a string
/// of RFC 8941, section 3.3.3.
#include <optional>
#include <string>
#include <string_view>

namespace bookstore::shop {

/// The key without its quotes and escapes; any other key unchanged.
std::string unquoted_key(std::string_view key);

/// The key with quotes if it has none, else without. Nothing for a key in two pairs of quotes.
std::optional<std::string> other_form(std::string_view key);

} // namespace bookstore::shop
