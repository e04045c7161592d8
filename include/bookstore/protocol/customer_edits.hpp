#pragma once

/// \file
/// A frontend's call to correct or erase personal data.

#include <bookstore/protocol/checkout_protocol.hpp>

namespace bookstore::roles {

namespace method {
// frontend → any order replica: EditCustomer → EditCustomerAnswer. It can be repeated.
inline constexpr rpc::Method edit_customer{0x2020};
} // namespace method

struct EditCustomer {
    std::uint64_t id = 0;
    std::optional<std::string> patch = {}; ///< a JSON merge patch (RFC 7396); nothing: erases the data
    static constexpr auto fields() {
        return list(&EditCustomer::id, field(&EditCustomer::patch, {.binary = true}));
    }
};

struct EditCustomerAnswer {
    std::optional<shop::Customer> customer = {}; ///< afterwards; nothing: it is erased
    std::string problem = {};                    ///< why the patch was refused
    static constexpr auto fields() {
        return list(&EditCustomerAnswer::customer, &EditCustomerAnswer::problem);
    }
};

} // namespace bookstore::roles
