#pragma once

/// \file
/// A frontend's call to correct or erase personal data.

#include <bookstore/protocol/checkout_protocol.hpp>

namespace bookstore::roles {

namespace method {
// frontend → any order replica: EditCustomer → EditCustomerAnswer. It can be repeated.
inline constexpr rpc::Method edit_customer{0x2020};
// The same with `seen`. Release 0.1.0 lacks it, and answers protocol_error.
inline constexpr rpc::Method edit_seen_customer{0x2021};
} // namespace method

struct EditCustomer {
    std::uint64_t id = 0;
    std::optional<std::string> patch = {}; ///< a JSON merge patch (RFC 7396); nothing: erases the data
    /// The patch applies only to this data, so a late copy of the call cannot undo a later correction.
    std::optional<shop::Customer> seen = {};
    static constexpr auto fields() {
        return list(&EditCustomer::id, field(&EditCustomer::patch, {.binary = true}),
                    field(&EditCustomer::seen, {.since = shop::checkout_level}));
    }
};

struct EditCustomerAnswer {
    std::optional<shop::Customer> customer = {}; ///< afterwards; nothing: it is erased
    std::string problem = {};                    ///< why the patch was refused
    bool outdated = false;                       ///< nothing was changed, because `customer` is not `seen`
    static constexpr auto fields() {
        return list(&EditCustomerAnswer::customer, &EditCustomerAnswer::problem,
                    field(&EditCustomerAnswer::outdated, {.since = shop::checkout_level}));
    }
};

} // namespace bookstore::roles
