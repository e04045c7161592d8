#pragma once
/// \file
/// The part of `staff` that `setup` uses, too.
#include <bookstore/protocol/staff_json.hpp>

#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl {

/// Prints the link that signs the person in. Throws CommandFailed.
boost::asio::awaitable<void> invite_person(Context& context, ShopClient& shop,
                                           const roles::json::Invitation& wanted);

} // namespace bookstore::ctl
