#include "bookstorectl/lab/torture/torture_faults.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <iterator>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <fcntl.h>
#include <spawn.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bookstorectl/replicas.hpp"
#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl::torture {

using boost::asio::awaitable;

namespace {

// Shell commands

constexpr std::array<std::string_view, 6> placeholders{"role", "id", "host", "port", "address", "name"};
constexpr std::string_view peer_prefix = "peer-";

std::string_view without_peer(std::string_view word) {
    return word.starts_with(peer_prefix) ? word.substr(peer_prefix.size()) : word;
}

std::string value_of(std::string_view placeholder, const Target& target) {
    if (placeholder == "role") return target.role;
    if (placeholder == "id") return std::to_string(target.id);
    if (placeholder == "host") return target.endpoint.host;
    if (placeholder == "port") return std::to_string(target.endpoint.port);
    if (placeholder == "address") return net::to_string(target.endpoint);
    return target.name();
}

/// The word in "{word}", whose opening brace is at `at`. Empty for braces that belong to the shell.
std::string_view word_in_braces(std::string_view command, std::size_t at) {
    const std::size_t end = command.find('}', at);
    if (end == std::string_view::npos || (at > 0 && command[at - 1] == '$')) return {};
    const std::string_view word = command.substr(at + 1, end - at - 1);
    const bool letters = std::ranges::all_of(without_peer(word), [](char c) { return c >= 'a' && c <= 'z'; });
    return letters ? word : std::string_view{};
}

/// Host names come from the shop's answers, so they could contain shell code.
bool is_safe_in_shell(std::string_view value) {
    return !value.empty() && value.front() != '-' && std::ranges::all_of(value, [](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::strchr(".:-_[]%", c) != nullptr;
    });
}

/// Returns 0 or an errno.
int spawn_shell(std::string command, pid_t& pid) {
    posix_spawn_file_actions_t files{};
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_addopen(&files, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
    posix_spawnattr_t attributes{};
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
    posix_spawnattr_setpgroup(&attributes, 0);
    std::string shell = "sh", option = "-c";
    char* const arguments[] = {shell.data(), option.data(), command.data(), nullptr};
    const int failure = posix_spawn(&pid, "/bin/sh", &files, &attributes, arguments, environ);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attributes);
    return failure;
}

/// Empty for status 0.
std::string describe_exit(int status) {
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return {};
    if (WIFEXITED(status)) return "ended with status " + std::to_string(WEXITSTATUS(status));
    return "was ended by signal " + std::to_string(WTERMSIG(status));
}

} // namespace

void check_placeholders(std::string_view option, const std::string& command, bool has_peer) {
    for (std::size_t at = command.find('{'); at != std::string::npos; at = command.find('{', at + 1)) {
        const std::string_view word = word_in_braces(command, at);
        if (word.empty() || std::ranges::count(placeholders, has_peer ? without_peer(word) : word) > 0)
            continue;
        throw UsageError("--" + std::string(option) + ": {" + std::string(word) +
                         "} is no placeholder; allowed are {role} {id} {host} {port} {address} {name}" +
                         (has_peer ? ", also as {peer-host} and so on" : ""));
    }
}

std::string fill_in(const std::string& command, const Target& target, const Target& peer) {
    std::string filled;
    for (std::size_t at = 0; at < command.size(); ++at) {
        const std::string_view word = command[at] == '{' ? word_in_braces(command, at) : std::string_view{};
        if (word.empty()) {
            filled += command[at];
            continue;
        }
        const std::string value = value_of(without_peer(word), word.starts_with(peer_prefix) ? peer : target);
        if (!is_safe_in_shell(value))
            throw CommandFailed("the shop says that the " + std::string(word) + " of a process is '" +
                                printable(value) + "', which is not safe in a shell command");
        filled += value;
        at += word.size() + 1;
    }
    return filled;
}

awaitable<std::string> run_shell(std::string command, base::Scheduler& scheduler, base::Duration time_max) {
    pid_t pid = 0;
    if (const int failure = spawn_shell(command, pid); failure != 0)
        co_return "cannot be run: " + std::string(std::strerror(failure));
    const int handle = static_cast<int>(syscall(SYS_pidfd_open, pid, 0));
    if (handle < 0) {
        const std::string reason = std::strerror(errno);
        kill(-pid, SIGKILL);
        waitpid(pid, nullptr, 0);
        co_return "cannot be waited for: " + reason;
    }
    boost::asio::posix::stream_descriptor ended(co_await boost::asio::this_coro::executor, handle);
    bool too_long = false;
    // The timer cannot kill a reused pid: it is destroyed in the same loop turn in which waitpid() succeeds.
    const auto limit = scheduler.after(time_max, [pid, &too_long] {
        too_long = true;
        kill(-pid, SIGKILL);
    });
    int status = 0;
    while (waitpid(pid, &status, WNOHANG) == 0)
        co_await ended.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                                  boost::asio::use_awaitable);
    co_return too_long ? "took too long, and was killed" : describe_exit(status);
}

// Limits

bool can_serve_without(const std::set<ProcessId>& down, const GroupSizes& sizes) {
    const auto count = [&](std::string_view role) {
        return static_cast<unsigned>(std::ranges::count(down, role, &ProcessId::first));
    };
    const unsigned tie_breaker = down.contains({"frontend", 0}) ? 1 : 0;
    const auto has_majority = [&](unsigned replicas, unsigned missing) {
        if (replicas % 2 == 1) return 2 * missing < replicas;
        return 2 * (missing + tie_breaker) < replicas + 1;
    };
    return has_majority(sizes.catalogs, count("catalog")) && has_majority(sizes.orders, count("order")) &&
           count("frontend") <= sizes.frontends / 2;
}

// Faults

namespace {

constexpr base::Duration poll_interval = base::milliseconds(50), recovery_max = base::seconds(60);

/// `status`: a frontend's /v1/status.
base::Duration lease_left(const http::Response& status) {
    return base::milliseconds(with_json(status, [](const boost::json::value& page) {
        return page.at("lease").at("remaining_ms").to_number<std::int64_t>();
    }));
}

/// Between `from` and `to` thousandths of `unit`.
base::Duration draw(base::Random& rng, base::Duration unit, std::int64_t from, std::int64_t to) {
    return unit * (from + static_cast<std::int64_t>(rng.below(static_cast<std::uint64_t>(to - from)))) / 1000;
}

/// Pauses are shorter or longer than a lease and an election. The other partial faults last until the shop
/// has had to work around them.
base::Duration draw_time(base::Random& rng, FaultKind kind) {
    constexpr base::Duration unit = base::seconds(1);
    if (kind == FaultKind::kill) return draw(rng, unit, 0, 1500);
    if (kind != FaultKind::pause && kind != FaultKind::pause_machine) return draw(rng, unit, 1300, 6000);
    return rng.below(2) == 0 ? draw(rng, unit, 20, 800) : draw(rng, unit, 1300, 3000);
}

std::string name_of(FaultKind kind) {
    constexpr std::array names{"kill", "pause", "pause-machine", "cut-link", "close-port", "crash-loop"};
    return names.at(static_cast<std::size_t>(kind));
}

} // namespace

std::set<ProcessId> hit_by(const FaultCommands& fault, const Target& target, const Target& peer,
                           const std::vector<Target>& all) {
    using enum FaultKind;
    std::set<ProcessId> hit{{target.role, target.id}};
    if (fault.kind == kill || fault.kind == pause || fault.kind == crash_loop) return hit;
    for (const Target& other : all)
        if (fill_in(fault.cause, other, peer) == fill_in(fault.cause, target, peer))
            hit.emplace(other.role, other.id);
    return hit;
}

FaultInjector::FaultInjector(Context& context, const FaultPlan& plan, std::vector<Target> targets,
                             Recorder& recorder)
    : context_(context), plan_(plan), targets_(std::move(targets)), recorder_(recorder) {
    const auto count = [&](std::string_view role) { return static_cast<unsigned>(targets_of(role).size()); };
    sizes_ = {count("catalog"), count("order"), count("frontend")};
    std::string commands = plan.save_disk + " " + plan.restore_disk;
    for (const FaultCommands& kind : plan.kinds)
        commands += " " + kind.cause + " " + kind.undo;
    for (const Target& target : targets_)
        static_cast<void>(fill_in(commands, target, target));
}

void FaultInjector::start(TaskGroup& tasks) {
    if (!plan_.any()) return;
    std::uint64_t number = 1'000'000; // different from those of the clients
    const auto make_rng = [&] { return base::Random(plan_.seed * 1'000'003 + number++); };
    for (const char* role : {"catalog", "order", "frontend"}) {
        const std::size_t processes = targets_of(role).size();
        const std::size_t down_max =
            role == std::string_view("frontend") ? processes / 2 : (processes + 1) / 2;
        for (std::size_t i = 0; i < std::max<std::size_t>(down_max, 1); ++i) {
            const auto task = [this, role, rng = make_rng()] { return disturb_group(role, rng); };
            tasks.start(task);
        }
    }
    const auto everything = [this, rng = make_rng()] { return disturb_everything(rng); };
    if (plan_.all_at_once) tasks.start(everything);
    const auto disks = [this, rng = make_rng()] { return disturb_disks(rng); };
    if (!plan_.save_disk.empty()) tasks.start(disks);
}

awaitable<void> FaultInjector::disturb_group(std::string role, base::Random rng) {
    const std::vector<Target> candidates = targets_of(role);
    // Without turns, faults of single processes would leave no moment for a fault of a whole host.
    const bool takes_turns = plan_.kinds.back().kind > FaultKind::pause;
    while (!stopped_ && !candidates.empty()) {
        co_await pause_unless_stopped(draw(rng, plan_.interval, 200, 1800));
        Draw drawn;
        drawn.commands = &plan_.kinds[plan_.kinds.size() == 1 ? 0 : rng.below(plan_.kinds.size())];
        const bool prefers_leader = rng.below(5) < 2;
        drawn.target = candidates[rng.below(candidates.size())];
        drawn.time = draw_time(rng, drawn.commands->kind);
        const bool cuts = drawn.commands->kind == FaultKind::cut_link;
        if (cuts) drawn.peer = co_await draw_replica(rng);
        const std::string leader = co_await find_leader(role);
        if (prefers_leader)
            for (const Target& one : candidates)
                if (one.name() == leader) drawn.target = one;
        drawn.leader = drawn.target.name() == leader;
        const std::set<ProcessId> hit = hit_by(*drawn.commands, drawn.target, drawn.peer, targets_);
        if (cuts && hit.contains({drawn.peer.role, drawn.peer.id})) continue;
        if (takes_turns && can_serve_without(hit, sizes_)) co_await wait_for_turn(hit);
        if (stopped_ || alone_ || !may_disturb(hit) || (cuts && link_is_cut_)) continue;
        down_.insert(hit.begin(), hit.end());
        if (cuts) link_is_cut_ = true;
        co_await inject(std::move(drawn));
        if (cuts) link_is_cut_ = false;
        std::erase_if(down_, [&](const ProcessId& id) { return hit.contains(id); });
    }
}

awaitable<void> FaultInjector::disturb_everything(base::Random rng) {
    constexpr int intervals = 8;
    while (!stopped_) {
        co_await pause_unless_stopped(draw(rng, plan_.interval * intervals, 200, 1800));
        co_await wait_until_alone();
        if (!stopped_) co_await kill_all(draw(rng, base::seconds(1), 0, 500));
        alone_ = false;
    }
}

/// Saves the disk of a replica, and puts it back after some other faults. That replica has forgotten what it
/// acknowledged, and may vote before it notices. So no other fault happens until its group is whole again.
awaitable<void> FaultInjector::disturb_disks(base::Random rng) {
    constexpr int intervals = 4;
    Target target;
    for (bool restores = false; !stopped_; restores = !restores) {
        co_await pause_unless_stopped(draw(rng, plan_.interval * intervals, 200, 1800));
        if (!restores) target = co_await draw_replica(rng);
        co_await wait_until_alone();
        const std::set<ProcessId> hit{{target.role, target.id}};
        if (!stopped_ && can_serve_without(hit, sizes_)) co_await restart_with_disk(target, restores);
        alone_ = false;
    }
}

/// A leader more often than another replica, because most calls go there.
awaitable<Target> FaultInjector::draw_replica(base::Random& rng) {
    const std::string role = rng.below(2) == 0 ? "catalog" : "order";
    const std::vector<Target> replicas = targets_of(role);
    const Target& any = replicas.at(rng.below(replicas.size()));
    if (rng.below(2) == 0) co_return any;
    const std::string name = co_await find_leader(role);
    const auto leader = std::ranges::find(replicas, name, &Target::name);
    co_return leader == replicas.end() ? any : *leader;
}

awaitable<void> FaultInjector::inject(Draw drawn) {
    const FaultCommands& commands = *drawn.commands;
    const std::string peer = commands.kind == FaultKind::cut_link ? "/" + drawn.peer.name() : "";
    const std::size_t fault = begin_fault(name_of(commands.kind), drawn.target.name() + peer, drawn.leader);
    co_await run(commands.cause, drawn.target, drawn.peer);
    if (commands.kind == FaultKind::crash_loop)
        co_await crash_again_and_again(drawn.target, drawn.time);
    else
        co_await context_.pause(drawn.time);
    if (commands.kind == FaultKind::pause_machine)
        co_await resume_machine(drawn, faults_[fault].began);
    else
        co_await undo(commands, drawn.target, drawn.peer);
    const std::set<ProcessId> hit = hit_by(commands, drawn.target, drawn.peer, targets_);
    for (const Target& target : targets_)
        if (hit.contains({target.role, target.id})) co_await wait_until_ready(target);
    faults_[fault].recovered = recorder_.now();
}

/// The process is dead before and after. Each life is long enough to get a lease or to answer a leader.
awaitable<void> FaultInjector::crash_again_and_again(Target target, base::Duration time) {
    constexpr base::Duration life = base::milliseconds(400);
    const base::TimePoint end = context_.scheduler.now() + time;
    while (context_.scheduler.now() < end && failure_.empty()) {
        co_await run(plan_.kill().undo, target);
        co_await context_.pause(life);
        co_await run(plan_.kill().cause, target);
    }
}

awaitable<void> FaultInjector::resume_machine(Draw drawn, Instant paused) {
    const std::set<ProcessId> hit = hit_by(*drawn.commands, drawn.target, drawn.peer, targets_);
    std::vector<StoppedClocks*> stops;
    for (const Target& target : targets_of("frontend"))
        if (hit.contains({target.role, target.id}))
            stops.push_back(&recorder_.stopped_clocks.emplace_back(StoppedClocks{target.endpoint, paused}));
    co_await undo(*drawn.commands, drawn.target, drawn.peer);
    const Instant resumed = recorder_.now();
    for (StoppedClocks* stop : stops)
        co_await await_contact(*stop, resumed);
}

/// Ends the exception for a frontend as soon as it has a lease for which it has asked after `resumed`. Each
/// earlier lease ends within one lease time, and so does the exception.
awaitable<void> FaultInjector::await_contact(StoppedClocks& stop, Instant resumed) {
    constexpr base::Duration interval = base::milliseconds(5);
    const base::Duration lease = context_.options.shop.timings.lease;
    const base::TimePoint end = base::TimePoint(base::Duration(resumed)) + lease;
    stop.until = end.time_since_epoch().count();
    while (context_.scheduler.now() < end) {
        const base::TimePoint asked = context_.scheduler.now();
        auto request = request_to(http::Verb::get, "/v1/status");
        const auto answer = co_await context_.http.send(stop.frontend, std::move(request), end);
        if (answer && answer->status == 200 && asked + lease_left(*answer) > end) break;
        co_await context_.pause(interval);
    }
    stop.until = std::min(stop.until, recorder_.now());
}

/// Kills the replica, saves or restores its disk, and starts it when the others have a leader. That leader
/// has every committed entry, also those that the older disk lacks.
awaitable<void> FaultInjector::restart_with_disk(Target target, bool restores) {
    std::string leader = co_await find_leader(target.role);
    const std::size_t fault =
        begin_fault(restores ? "older-disk" : "kill", target.name(), leader == target.name());
    co_await run(plan_.kill().cause, target);
    const base::TimePoint end = context_.scheduler.now() + recovery_max;
    while (restores && (leader.empty() || leader == target.name()) && failure_.empty()) {
        if (context_.scheduler.now() > end)
            fail("the group has no leader a minute after " + target.name() + " was killed");
        co_await context_.pause(poll_interval);
        leader = co_await find_leader(target.role);
    }
    if (failure_.empty()) co_await run(restores ? plan_.restore_disk : plan_.save_disk, target);
    if (restores)
        co_await start_with_older_disk(target);
    else
        co_await start_again(target);
    faults_[fault].recovered = recorder_.now();
}

/// A replica that notices its loss exits, and joins as a new member at its next start. So a failed start is
/// no error, and the fault lasts until the new member votes.
awaitable<void> FaultInjector::start_with_older_disk(Target target) {
    constexpr base::Duration between_starts = base::seconds(5);
    const std::string start = fill_in(plan_.kill().undo, target);
    const base::TimePoint end = context_.scheduler.now() + recovery_max;
    for (base::TimePoint next_start{}; context_.scheduler.now() < end;) {
        const bool ready = co_await is_ready(target);
        if (ready) co_return;
        if (context_.scheduler.now() >= next_start) {
            static_cast<void>(co_await run_shell(start, context_.scheduler, recovery_max));
            next_start = context_.scheduler.now() + between_starts;
        }
        co_await context_.pause(poll_interval);
    }
    fail(target.name() + " has no vote a minute after it was started with an older disk");
}

awaitable<void> FaultInjector::kill_all(base::Duration time) {
    const std::size_t fault = begin_fault("kill", "everything", false);
    for (const Target& target : targets_)
        down_.emplace(target.role, target.id);
    const auto executor = co_await boost::asio::this_coro::executor;
    TaskGroup kills(executor), starts(executor);
    for (const Target& target : targets_) {
        const auto task = [this, target]() -> awaitable<void> { co_await run(plan_.kill().cause, target); };
        kills.start(task);
    }
    co_await kills.wait();
    co_await context_.pause(time);
    for (const Target& target : targets_) {
        const auto task = [this, target] { return start_again(target); };
        starts.start(task);
    }
    co_await starts.wait();
    down_.clear();
    faults_[fault].recovered = recorder_.now();
}

awaitable<void> FaultInjector::wait_for_turn(std::set<ProcessId> hit) {
    while (alone_)
        co_await context_.pause(poll_interval);
    alone_ = true;
    while (!stopped_ && !may_disturb(hit))
        co_await context_.pause(poll_interval);
    alone_ = false;
}

awaitable<void> FaultInjector::wait_until_alone() {
    while (alone_)
        co_await context_.pause(poll_interval);
    alone_ = true;
    while (!stopped_ && !down_.empty())
        co_await context_.pause(poll_interval);
}

/// Tries up to three times.
awaitable<void> FaultInjector::undo(const FaultCommands& commands, Target target, Target peer) {
    constexpr int attempts = 3;
    for (int i = 0; i < attempts; ++i) {
        if (i > 0) co_await context_.pause(base::seconds(1));
        const bool done = co_await run(commands.undo, target, peer);
        if (done) break;
    }
}

awaitable<void> FaultInjector::start_again(Target target) {
    co_await undo(plan_.kill(), target, target);
    co_await wait_until_ready(target);
}

awaitable<bool> FaultInjector::is_ready(Target target) {
    findings::Process process{target.name(), target.endpoint};
    co_await ask_process(context_, process, base::seconds(1));
    co_return findings::find_missing(process).empty();
}

awaitable<void> FaultInjector::wait_until_ready(Target target) {
    const base::TimePoint end = context_.scheduler.now() + recovery_max;
    while (context_.scheduler.now() < end) {
        const bool ready = co_await is_ready(target);
        if (ready) co_return;
        co_await context_.pause(poll_interval);
    }
    fail(target.name() + " is not ready a minute after it was started or resumed");
}

awaitable<bool> FaultInjector::run(const std::string& command, Target target, Target peer) {
    const std::string filled = fill_in(command, target, peer);
    const std::string failure = co_await run_shell(filled, context_.scheduler, base::seconds(60));
    if (!failure.empty()) fail("`" + filled + "` " + failure);
    co_return failure.empty();
}

/// "catalog-1"; empty when unknown.
awaitable<std::string> FaultInjector::find_leader(std::string role) {
    if (role == "frontend") co_return "";
    ShopClient shop(context_.http, context_.scheduler, context_.options.endpoints, base::seconds(1));
    try {
        const http::Response response = co_await fetch(shop, "/v1/status");
        const auto status = boost::json::parse(response.body);
        for (const auto& replica : status.at("replicas").as_array())
            if (replica.at("role").as_string() == std::string_view(role) && replica.at("leader").as_bool())
                co_return role + "-" + std::to_string(replica.at("id").to_number<unsigned>());
    } catch (const std::exception&) { // any target will do
    }
    co_return "";
}

awaitable<void> FaultInjector::pause_unless_stopped(base::Duration time) {
    const base::TimePoint until = context_.scheduler.now() + time;
    while (!stopped_ && context_.scheduler.now() < until)
        co_await context_.pause(
            std::min<base::Duration>(base::milliseconds(100), until - context_.scheduler.now()));
}

std::vector<Target> FaultInjector::targets_of(std::string_view role) const {
    std::vector<Target> all;
    std::ranges::copy_if(targets_, std::back_inserter(all), [&](const Target& t) { return t.role == role; });
    return all;
}

bool FaultInjector::may_disturb(const std::set<ProcessId>& hit) const {
    auto down = down_;
    down.insert(hit.begin(), hit.end());
    const bool all_are_up = down.size() == down_.size() + hit.size();
    return all_are_up && can_serve_without(down, sizes_);
}

std::size_t FaultInjector::begin_fault(std::string kind, std::string process, bool leader) {
    faults_.push_back({std::move(kind), std::move(process), leader, recorder_.now()});
    return faults_.size() - 1;
}

void FaultInjector::fail(const std::string& what) {
    stopped_ = true;
    if (failure_.empty()) failure_ = what;
}

std::string FaultInjector::current() const {
    std::string text;
    for (const Fault& fault : faults_)
        if (fault.recovered == 0) text += (text.empty() ? "" : ", ") + fault.kind + " " + fault.process;
    return text;
}

} // namespace bookstore::ctl::torture
