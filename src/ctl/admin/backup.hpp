#pragma once
/// \file
/// The code that `backup FILE` and `backup --daily DIR` share.
#include <cstdint>
#include <optional>
#include <string>

#include "ctl/command.hpp"

namespace bookstore::ctl {

/// Writes a verified backup to the file `name`, or to the standard output for "-", reports it to the
/// replicas, and prints its summary. With `spare_bytes`, it fails rather than leave less than these and the
/// backup's size free on the file's disk. Throws std::runtime_error.
boost::asio::awaitable<void> take_backup(Context& context, std::string name,
                                         std::optional<std::uint64_t> spare_bytes);

/// `backup --daily DIR`. Returns the exit status.
boost::asio::awaitable<int> daily_backup(Context& context);

} // namespace bookstore::ctl
