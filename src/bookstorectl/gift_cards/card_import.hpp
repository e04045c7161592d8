#pragma once
/// \file
/// The command `gift-cards import`.
#include "bookstorectl/command.hpp"

namespace bookstore::ctl {

/// Returns the exit status. Throws UsageError and CommandFailed.
boost::asio::awaitable<int> import_cards(Context& context, std::string file);

} // namespace bookstore::ctl
