#include <bookstore/bookstorectl/lab/commands.hpp>

namespace bookstore::ctl {

extern const Command demo_command, simulate_command, bench_command, torture_command, check_history_command,
    stripe_stand_in_command;

Commands all_commands() {
    Commands commands = shop_commands();
    commands.push_back({"to try and test it",
                        {&demo_command, &simulate_command, &bench_command, &torture_command,
                         &check_history_command, &stripe_stand_in_command}});
    return commands;
}

} // namespace bookstore::ctl
