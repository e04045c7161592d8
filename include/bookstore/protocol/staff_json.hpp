#pragma once

/// \file
/// The bodies of /v1/staff, /v1/sign-ins and /v1/sign-in-links.

#include <bookstore/shop/settings.hpp>

namespace bookstore::roles::json {

struct Invitation {
    std::string name;
    std::string role = {}; ///< empty: the present one, or else staff
    std::string link = {};
    std::optional<std::string> email = {}; ///< nothing: the present one; empty: none
    static constexpr auto fields() {
        return record::list(
            record::field("name", &Invitation::name, {.min = 1, .max = shop::Employee::name_rules.max}),
            record::field("role", &Invitation::role, {.optional = true}),
            record::field("link", &Invitation::link, {.optional = true, .read_only = true}),
            record::field("email", &Invitation::email, {.max = 254, .optional = true}));
    }
};

struct StaffMember {
    std::string name, role;
    std::int64_t devices = 0;     ///< that are signed in
    std::int64_t invitations = 0; ///< that still work
    bool has_email = false;
    static constexpr auto fields() {
        using M = StaffMember;
        return record::list(record::field("name", &M::name), record::field("role", &M::role),
                            record::field("devices", &M::devices),
                            record::field("invitations", &M::invitations),
                            record::field("has_email", &M::has_email, {.optional = true}));
    }
};

struct StaffList {
    std::vector<StaffMember> staff;
    static constexpr auto fields() { return record::list(record::field("staff", &StaffList::staff)); }
};

struct SignInAddress {
    std::string email;
    static constexpr auto fields() {
        return record::list(record::field("email", &SignInAddress::email, {.min = 1, .max = 254}));
    }
};

struct SignInCode {
    std::string code;
    static constexpr auto fields() {
        return record::list(record::field("code", &SignInCode::code, {.free_text = true}));
    }
};

struct SignIn {
    std::string token, name, role;
    static constexpr auto fields() {
        return record::list(record::field("token", &SignIn::token, {.optional = true}),
                            record::field("name", &SignIn::name), record::field("role", &SignIn::role));
    }
};

} // namespace bookstore::roles::json
