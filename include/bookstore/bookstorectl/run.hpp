#pragma once
/// \file
/// The program bookstorectl as a function.
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

namespace bookstore::ctl {

struct Command;
struct CommandGroup {
    std::string_view title; ///< in the help, behind "Commands "
    std::vector<const Command*> commands;
};
using Commands = std::vector<CommandGroup>; ///< in the order of the help

/// The commands for a shop and its operator.
Commands shop_commands();

struct Terminal {
    std::ostream& out;
    std::ostream& err;
    bool interactive = false; ///< `out` is a terminal: use colours, and show progress in place
};

/// Returns the exit status. 0: done. 1: refused or failed: out of stock, not found, no frontend answered, the
/// output could not be written, or a check found something wrong. 2: bad usage. 3: a check was not
/// conclusive.
int run(const Commands& commands, int argc, const char* const* argv,
        const std::vector<std::string>& environment, std::string_view version, const Terminal& terminal);

} // namespace bookstore::ctl
