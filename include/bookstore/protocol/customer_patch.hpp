#pragma once
/// \file
/// The body of PATCH /v1/orders/{number}/customer.
#include <bookstore/record/json.hpp>
#include <bookstore/shop/customer.hpp>

namespace bookstore::roles {

/// `patch` is a merge patch from a client. The result is validated.
record::Parsed<shop::Customer> patched_customer(const shop::Customer& customer, const std::string& patch);

} // namespace bookstore::roles
