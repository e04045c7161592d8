#pragma once
/// \file
/// The body of PATCH /v1/orders/{number}/customer.
#include <bookstore/platform/record/json.hpp>
#include <bookstore/shop/customer.hpp>

namespace bookstore::roles {

/// `patch` is a merge patch from a client. The result is validated, and keeps Customer::corrections.
record::Parsed<shop::Customer> patched_customer(const shop::Customer& customer, const std::string& patch);

/// A mark identifies a correction with an idempotency key. The customer's record keeps the last 100 marks, so
/// a repeated request cannot undo a later one. Erasing the customer erases the marks.
std::string correction_mark(std::string_view key, std::string_view patch);
void add_mark(shop::Customer& customer, const std::string& mark);
enum class KeyUse : std::uint8_t { none, same_request, other_request };
KeyUse use_of_key(const shop::Customer& customer, const std::string& mark);

} // namespace bookstore::roles
