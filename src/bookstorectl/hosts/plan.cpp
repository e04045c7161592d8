#include "bookstorectl/hosts/plan.hpp"

#include <cctype>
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

#include "bookstorectl/admin/init.hpp"
#include "bookstorectl/hosts/entrance_check.hpp"

namespace bookstore::ctl {
namespace {

constexpr int ssh_failed = 255, check_failed = 3;

/// Installs the files of the archive on its standard input in $folder. tar notices a stream that ends early.
/// The new files inherit the group of the folder. The configuration comes last, because it names the others.
/// It becomes one line, because csh takes no line end in a word.
constexpr std::string_view install_script = R"sh(
set -e; mkdir -p $folder; exec 9<$folder; flock -w 600 9;
new=$(mktemp -d ${folder}.new-XXXXXX)/; trap "rm -rf $new" EXIT;
tar -xmpf - --no-same-owner -C $new;
config=$(find $new -name bookstored.conf);
for file in $new*; do
  old=$folder${file##*/};
  if cmp -s "$file" "$old" || { head -c 16 "$file" | grep -q $missing && test -s "$old"; }; then
    rm "$file";
  elif test -e $new.seen-* && test -e "$old" && ! sha256sum "$old" | grep -qxFf - $new.seen-*; then
    echo "$old has changed since the check, and stays. Does somebody else change the shop?"; exit 1;
  elif test -n "$config" && grep -q ^.k_test_ "$file" && grep -qs ^.k_live_ "$old"; then
    echo "warning: a test key replaces the live key in $old, so anybody can pay with a test card";
  fi;
done;
if test -n "$config"; then
  ln -s $folder* $new 2>/dev/null || true;
  sed s,$folder,$new,g $config >$new.check; chmod g+rX $new $new.check;
  as=; test $(stat -c %G $folder) != bookstored || as="runuser -u bookstored --";
  if ! said=$($as bookstored --check-config --config=$new.check 2>&1); then
    echo "This host cannot start with the new files, so it keeps its own: $said" |
      sed "s,$new.check,$config,g; s,$new,$folder,g"; exit 1;
  fi;
fi;
sync -f $new;
find $new -type f ! -name ".*" ! -name bookstored.conf -exec mv -t $folder {} +;
find $new -type f -name bookstored.conf -exec mv -t $folder {} +;
sync -f $new
)sh";

std::string install_command(const std::string& folder) {
    return "folder=" + folder + " missing=" + missing_secret_mark + ";" +
           boost::replace_all_copy(std::string(install_script), "\n", " ");
}

/// All steps of a host share one connection, because a firewall may limit new ones, as `ufw limit ssh` does.
std::string shared_ssh() {
    return "ssh -oConnectTimeout=10 -oServerAliveInterval=10 -oControlMaster=auto -oControlPersist=60 "
           "-oControlPath=" +
           std::string(top_folder) + "/.ssh-%C ";
}

/// Has the hashes of the files in the host's host_folder, from before its checks.
std::string seen_file(const std::string& host) {
    return std::string(top_folder) + "/.seen-" + host;
}

std::string packed_files(const std::string& files) {
    return "tar -chPf - --transform='s,.*/,,' " + files + " | ";
}

/// A user's shell may be zsh, fish or csh. Only plain words and && mean the same in all of them.
std::string for_any_shell(const std::string& command) {
    const auto is_plain = [](unsigned char c) {
        return std::isalnum(c) != 0 ||
               std::string_view(" @./=&_:,-").find(static_cast<char>(c)) != std::string_view::npos;
    };
    const std::string rest = boost::replace_all_copy(command, "\"bookstored@*\"", "");
    return std::ranges::all_of(rest, is_plain) ? command : "sh -c " + shell_word(command);
}

std::string as_root(const std::string& user, const std::string& command) {
    return user == "root" ? for_any_shell(command) : "sudo -n sh -c " + shell_word(command);
}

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

std::string line_to_run(const std::string& host, const std::string& command, const std::string& user) {
    if (host == this_machine) return "(" + command + ")";
    const bool can_be_root = geteuid() == 0 || user != "root"; // without ssh
    if (host == boost::asio::ip::host_name() ||
        (can_be_root && !net::is_loopback({host, 1}) && addresses_of_this_machine().contains(host)))
        return "(" + (geteuid() == 0 || user == "root" ? command : as_root(user, command)) + ")";
    return shared_ssh() + user + "@" + host + " " + shell_word(as_root(user, command));
}

std::string line_to_run(const HostStep& step, const std::string& user) {
    if (step.files.empty()) return line_to_run(step.host, step.command, user);
    const std::string files = step.files + (step.command == host_folder ? " " + seen_file(step.host) : "");
    return "ls " + files + " >/dev/null && " + packed_files(files) +
           line_to_run(step.host, install_command(step.command), user);
}

/// Writes the script with which a printed plan copies files to host_folder, and returns the line for `step`.
std::string printed_installation(const HostStep& step, const std::string& user) {
    const std::string script = std::string(top_folder) + "/+install", install = install_command(host_folder);
    std::string text = "# Usage: sh " + script + " USER@HOST|" + this_machine + " FILE...\n";
    text += "# The host keeps its files if it cannot start with these.\n";
    text += "host=$1; shift; ls \"$@\" >/dev/null || exit\n";
    text += packed_files("\"$@\"") + "if test $host = " + this_machine + "; then\n" + install + "\nelse\n";
    text += shared_ssh() + "$host " + shell_word(as_root(user, install)) + "\nfi\n";
    write_file(script, text, std::filesystem::perms(0600));
    return "sh " + script + " " + (step.host == this_machine ? "" : user + "@") + step.host + " " +
           step.files;
}

/// Prints the contents of seen_file(). The `checks` run at the same time, because some wait for the network.
std::string check_script(const std::string& checks) {
    return "sha256sum " + host_folder + "* 2>/dev/null; ! { " + checks +
           "wait; } | sort | grep . >&2 || exit " + std::to_string(check_failed);
}

std::string why_check_failed(int status, const std::string& host, const std::string& user) {
    if (status == check_failed) return host + " is not ready for this, see above";
    if (user == "root")
        return "ssh cannot reach root@" + host + " (if root may not log in there, add --ssh-user=NAME)";
    return status == ssh_failed ? "ssh cannot reach " + user + "@" + host
                                : user + "@" + host + " needs sudo without a password";
}

/// Returns the hosts that are down, and may be.
boost::asio::awaitable<std::set<std::string>> check_all_hosts(Context& context, const HostPlan& plan) {
    const std::string user = ssh_user(context.options);
    std::map<std::string, std::string> scripts; // one connection for each host
    for (const HostStep& step : plan.steps)
        if (step.host != this_machine || !step.files.empty()) scripts.try_emplace(step.host);
    for (const HostCheck& check : plan.checks)
        scripts[check.host] += check_line(check) + " & ";
    std::set<std::string> down;
    std::vector<std::string> reasons;
    for (const auto& [host, script] : scripts) {
        context.err << "Checking " << host << "\n";
        const std::string line =
            "umask 077; " + line_to_run(host, check_script(script), user) + " >" + seen_file(host);
        const int status = co_await run_shell_line(context, line);
        if (status != 0 && std::ranges::count(plan.may_be_down, host) > 0) {
            context.warn(host +
                         " is left as it is; if it still has this shop's files, keep it off the network");
            down.insert(host);
        } else if (status != 0) {
            reasons.push_back(why_check_failed(status, host, user));
        }
    }
    if (!reasons.empty()) throw CommandFailed(boost::join(reasons, "; ") + ". No host was changed.");
    co_return down;
}

} // namespace

std::string ssh_user(const Options& options) {
    std::string user = options.setting("ssh-user").value_or("root");
    const auto is_allowed = [](unsigned char c) {
        return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-' || c == '@';
    };
    if (user.empty() || user[0] == '-' || !std::ranges::all_of(user, is_allowed))
        throw UsageError("--ssh-user=" + user + ": allowed is the name of a user, such as admin");
    return user;
}

std::string shell_word(const std::string& text) {
    // Even between quotes, fish gives a meaning to the backslash, and csh to the exclamation mark.
    std::string word = "'";
    for (const char c : text)
        word += c == '\'' || c == '\\' || c == '!' ? std::string("'\\") + c + "'" : std::string(1, c);
    return word + "'";
}

std::string check_line(const HostCheck& check) {
    const std::string complaint = "echo " + shell_word(check.host + " " + check.problem);
    return "(" + check.command + ") >/dev/null 2>&1 || { " + complaint + "; false; }";
}

HostStep copy_step(const std::string& host, const std::string& doing, const std::string& files) {
    return {host, doing, host_folder, files};
}

std::string printed_step(const HostStep& step, const std::string& user) {
    const std::string& host = step.host;
    const std::string ssh = "ssh " + user + "@" + host + " ";
    if (step.files.empty())
        return host == this_machine ? for_any_shell(step.command)
                                    : ssh + shell_word(as_root(user, step.command));
    if (host == this_machine) return "cp " + step.files + " " + step.command;
    if (user != "root")
        return packed_files(step.files) + ssh + "sudo -n tar -xmpf - --no-same-owner -C " + step.command;
    const std::string bracketed = !host.contains(':') ? host : "[" + host + "]";
    return "scp " + step.files + " root@" + bracketed + ":" + step.command;
}

void print_plan(Context& context, const HostPlan& plan, const std::string& introduction) {
    const std::string user = ssh_user(context.options);
    boost::json::array checks, commands;
    for (const HostCheck& check : plan.checks)
        if (check.is_printed) checks.emplace_back(printed_step({check.host, "", check_line(check)}, user));
    for (const HostStep& step : plan.steps)
        if (step.is_after_success)
            commands.back().as_string().append(" && " + printed_step(step, user));
        else if (!step.files.empty() && step.command == host_folder)
            commands.emplace_back(printed_installation(step, user));
        else
            commands.emplace_back(printed_step(step, user));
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
    const std::string user = ssh_user(context.options);
    std::vector<HostStep> steps = plan.steps;
    std::erase_if(steps, [&](const HostStep& step) { return down.contains(step.host); });
    for (std::size_t i = 0; i < steps.size(); ++i) {
        const HostStep& step = steps[i];
        const std::string what = (step.host == this_machine ? "this machine" : step.host) + " " + step.doing;
        context.err << "[" << i + 1 << "/" << steps.size() << "] " << what << "\n";
        const int status = co_await run_shell_line(context, line_to_run(step, user));
        if (status == 1 && step.is_pause)
            throw CommandFailed("the change waits until " + what +
                                ". The shop sells meanwhile; repeat the command then.");
        if (status != 0)
            throw CommandFailed("this has failed: " + what +
                                "\nRemove the cause, and repeat the command to complete it.");
    }
    co_await run_shell_line(context, "rm -f " + seen_file("*"));
}

} // namespace bookstore::ctl
