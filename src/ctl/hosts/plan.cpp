#include "ctl/hosts/plan.hpp"

#include <csignal>
#include <map>
#include <set>

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <boost/asio/ip/host_name.hpp>
#include <boost/json/array.hpp>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ctl/admin/init.hpp"

namespace bookstore::ctl {
namespace {

constexpr int ssh_failed = 255;

/// Returns the exit status. The standard output stays free for the result.
boost::asio::awaitable<int> run_shell_line(Context& context, std::string line) {
    // Read once, because an upgrade replaces the file.
    static const std::string program = shell_word(std::filesystem::read_symlink("/proc/self/exe").string());
    line = "exec </dev/null >&2; bookstorectl() { " + program + " \"$@\"; }; " + line;
    std::string shell = "/bin/sh", flag = "-c";
    const std::array<char*, 4> arguments{shell.data(), flag.data(), line.data(), nullptr};
    context.err.flush();
    pid_t child = 0;
    if (posix_spawn(&child, shell.c_str(), nullptr, nullptr, arguments.data(), environ) != 0)
        throw CommandFailed("cannot start " + shell);
    int status = 0;
    while (waitpid(child, &status, WNOHANG) == 0)
        if (co_await context.interruption.sleep(base::milliseconds(10))) {
            kill(child, SIGTERM);
            throw CommandFailed("interrupted; repeat the command to complete it");
        }
    co_return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}

std::string line_to_run(const std::string& host, const std::string& command) {
    if (host == this_machine || host == boost::asio::ip::host_name()) return "(" + command + ")";
    return "ssh -oConnectTimeout=10 -oServerAliveInterval=10 root@" + host + " " + shell_word(command);
}

/// tar notices a stream that ends early. The new files inherit the group of the folder.
std::string line_to_run(const HostStep& step) {
    if (step.files.empty()) return line_to_run(step.host, step.command);
    const std::string& folder = step.command;
    const std::string present = folder + "\"${file##*/}\"";
    const std::string keep_secrets = "for file in \"$new\"/*; do if head -c 16 \"$file\" | grep -q " +
                                     missing_secret_mark + " && test -s " + present +
                                     "; then rm \"$file\"; fi; done";
    return "ls " + step.files + " >/dev/null && tar -chPf - --transform='s,.*/,,' " + step.files + " | " +
           line_to_run(step.host, "mkdir -p " + folder + " && new=$(mktemp -d " + folder +
                                      ".new-XXXXXX) && trap 'rm -rf \"$new\"' EXIT && tar -xmpf - "
                                      "--no-same-owner -C \"$new\" && " +
                                      keep_secrets + " && sync -f \"$new\" && mv \"$new\"/* " + folder +
                                      " && sync -f \"$new\"");
}

std::string check_line(const HostCheck& check, const std::string& on_failure) {
    const std::string complaint = "echo " + shell_word(check.host + " " + check.problem);
    return "(" + check.command + ") >/dev/null 2>&1 || { " + complaint + "; " + on_failure + "; }";
}

/// Returns the hosts that are down, and may be.
boost::asio::awaitable<std::set<std::string>> check_all_hosts(Context& context, const HostPlan& plan) {
    std::map<std::string, std::string> scripts; // one connection for each host
    for (const HostStep& step : plan.steps)
        if (step.host != this_machine) scripts.try_emplace(step.host);
    for (const HostCheck& check : plan.checks)
        scripts[check.host] += check_line(check, "failed=1") + "; ";
    std::set<std::string> down;
    std::vector<std::string> reasons;
    for (const auto& [host, script] : scripts) {
        context.err << "Checking " << host << "\n";
        const std::string line = line_to_run(host, "failed=0; " + script + "exit $failed");
        const int status = co_await run_shell_line(context, line);
        if (status != 0 && std::ranges::count(plan.may_be_down, host) > 0) {
            context.warn(host +
                         " is left as it is; if it still has this shop's files, keep it off the network");
            down.insert(host);
        } else if (status != 0) {
            reasons.push_back(status == ssh_failed ? "ssh cannot reach root@" + host
                                                   : host + " is not ready for this, see above");
        }
    }
    if (!reasons.empty()) throw CommandFailed(boost::join(reasons, "; ") + ". No host was changed.");
    co_return down;
}

} // namespace

std::string shell_word(const std::string& text) {
    return "'" + boost::replace_all_copy(text, "'", "'\\''") + "'";
}

HostStep copy_step(const std::string& host, const std::string& doing, const std::string& files) {
    return {host, doing, "/etc/bookstored/", files};
}

std::string printed_step(const HostStep& step) {
    const std::string& host = step.host;
    if (step.files.empty())
        return host == this_machine ? step.command : "ssh root@" + host + " " + shell_word(step.command);
    if (host == this_machine) return "cp " + step.files + " " + step.command;
    const std::string bracketed = host.find(':') == std::string::npos ? host : "[" + host + "]";
    return "scp " + step.files + " root@" + bracketed + ":" + step.command;
}

void print_plan(Context& context, const HostPlan& plan, const std::string& introduction) {
    boost::json::array checks, commands;
    for (const HostCheck& check : plan.checks)
        if (check.is_printed) checks.emplace_back(printed_step({check.host, "", check_line(check, "false")}));
    for (const HostStep& step : plan.steps)
        if (step.is_after_success)
            commands.back().as_string().append(" && " + printed_step(step));
        else
            commands.emplace_back(printed_step(step));
    if (context.json())
        return context.print_json({{"folder", top_folder}, {"checks", checks}, {"commands", commands}});
    context.out << introduction << "\nAdd --run to check the hosts and run these commands, or run them "
                << "yourself. Stop if one fails:\n\n";
    for (const auto* lines : {&checks, &commands})
        for (const boost::json::value& line : *lines)
            context.out << "    " << std::string_view(line.as_string()) << "\n";
    context.out << "\nEach command can be repeated.\n";
}

boost::asio::awaitable<void> run_plan(Context& context, const HostPlan& plan) {
    const std::set<std::string> down = co_await check_all_hosts(context, plan);
    std::vector<HostStep> steps = plan.steps;
    std::erase_if(steps, [&](const HostStep& step) { return down.contains(step.host); });
    for (std::size_t i = 0; i < steps.size(); ++i) {
        const HostStep& step = steps[i];
        context.err << "[" << i + 1 << "/" << steps.size() << "] "
                    << (step.host == this_machine ? "this machine" : step.host) << " " << step.doing << "\n";
        const int status = co_await run_shell_line(context, line_to_run(step));
        if (status != 0)
            throw CommandFailed("this has failed: " + printed_step(step) +
                                "\nRemove the cause, and repeat the command to complete it.");
    }
}

} // namespace bookstore::ctl
