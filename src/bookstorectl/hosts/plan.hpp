#pragma once
/// \file
/// A change of a shop's hosts, as lines of shell. A command prints its plan, or carries it out with --run.
#include <string>
#include <vector>

#include "bookstorectl/command.hpp"

namespace bookstore::ctl {

/// A condition that is checked before any host is changed. The command changes nothing, and fails if unmet.
struct HostCheck {
    std::string host;
    std::string problem; ///< follows the host's name, and says what to do: "has another shop; ..."
    std::string command;
    bool is_printed = false; ///< also precedes the printed steps, because it protects data
};

/// A step must be safe to repeat at any later point of its plan.
struct HostStep {
    std::string host;  ///< as ssh knows it; this_machine needs no ssh
    std::string doing; ///< follows the host's name in the line of progress: "starts its processes"
    std::string command;
    /// Files of this machine, as words of shell. If there are some, the step copies them to the folder
    /// `command`. With --run it creates the folder, and each file arrives whole or not at all.
    /// In host_folder it installs only a configuration that can start, and with --run replaces only files
    /// that the checks saw.
    std::string files = {};
    /// Harmful unless the preceding step has succeeded, so both are printed as one line.
    bool is_after_success = false;
    /// Tests a condition that only the operator can bring about. If it is unmet, the plan pauses.
    bool is_pause = false;
};

struct HostPlan {
    std::vector<HostCheck> checks = {};
    std::vector<HostStep> steps = {};
    /// If ssh cannot reach one of these hosts, or it fails a check, its steps are left out.
    std::vector<std::string> may_be_down = {};
};

inline const std::string this_machine = "localhost";
inline const std::string host_folder = "/etc/bookstored/";
/// In the first bytes of a file that stands in for a missing secret. run_plan() lets it replace no file.
inline const std::string missing_secret_mark = "_missing0";
inline std::string missing_secret(bool is_stripe_key, const std::string& token) {
    return (is_stripe_key ? "sk_live" : "whsec") + missing_secret_mark + token + "\n";
}
inline constexpr CommandOption run_option{"run", "", "Checks all hosts over ssh, and runs the commands."};
inline constexpr CommandOption ssh_user_option{"ssh-user", "NAME",
                                               "Logs in to hosts as this user, and uses sudo -n: root."};

/// The value of --ssh-user, which is safe in shell commands. Throws UsageError.
std::string ssh_user(const Options& options);
/// `text` as one word of any shell.
std::string shell_word(const std::string& text);
/// Prints the problem and fails, unless the check passes.
std::string check_line(const HostCheck& check);
/// Copies `files` to host_folder.
HostStep copy_step(const std::string& host, const std::string& doing, const std::string& files);
/// The line that an operator runs on this machine.
std::string printed_step(const HostStep& step, const std::string& user = "root");

/// Prints `introduction` and the lines, or JSON with "folder", "checks" and "commands". top_folder exists.
void print_plan(Context& context, const HostPlan& plan, const std::string& introduction);
/// Connects to every host of the plan and makes all checks; only then takes the steps, one at a time. Uses
/// no ssh for this machine's host name. In its steps, `bookstorectl` is this program. Progress and the
/// output of commands go to the standard error. `plan` outlives the call. Throws CommandFailed.
boost::asio::awaitable<void> run_plan(Context& context, const HostPlan& plan);

} // namespace bookstore::ctl
