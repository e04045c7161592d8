#pragma once

#include "ctl/command.hpp"

namespace bookstore::ctl::demo {

/// Gives the shop of the classics its logo, texts, pages and covers from etc/classics, through the routes
/// that its owner would use. Throws CommandFailed.
boost::asio::awaitable<void> set_up_classics(Context& context, std::vector<net::Endpoint> frontends);

} // namespace bookstore::ctl::demo
