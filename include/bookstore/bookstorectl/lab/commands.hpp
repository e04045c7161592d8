#pragma once
#include <bookstore/bookstorectl/run.hpp>

namespace bookstore::ctl {

/// shop_commands(), followed by the lab's commands, which try and test a shop.
Commands all_commands();

} // namespace bookstore::ctl
