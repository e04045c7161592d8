#include "bookstorectl/lab/demo/demo_cluster.hpp"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <sstream>

#include <boost/algorithm/string/erase.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/json/serialize.hpp>
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <bookstore/platform/base/time_zone.hpp>
#include <bookstore/platform/http/server.hpp>
#include <bookstore/platform/http/static_files.hpp>
#include <bookstore/platform/net/loop.hpp>

#include "bookstorectl/books/books.hpp"
#include "bookstorectl/replicas.hpp"
#include "bookstorectl/shop_api.hpp"
#include "platform/net/asio.hpp"

namespace bookstore::ctl::demo {

using boost::asio::awaitable;
using cluster::Role;

extern const std::string_view classics_csv; ///< etc/classics.csv; see CMakeLists.txt
extern const std::span<const http::StaticFile> classics_files;

DemoCatalog parse_catalog(const std::string& text) {
    if (text == "lab") return DemoCatalog::lab;
    if (text == "classics") return DemoCatalog::classics;
    throw UsageError("--catalog=" + text + ": allowed is lab or classics");
}

Layout parse_layout(const std::string& text) {
    const std::string most = std::to_string(Layout::processes_max), digit = "[1-" + most + "]";
    if (::fnmatch((digit + "+" + digit + "+" + digit).c_str(), text.c_str(), 0) != 0)
        throw UsageError("--layout=" + text + ": allowed is CATALOGS+ORDERS+FRONTENDS, each from 1 to " +
                         most + ", e.g. 3+3+2");
    const auto count = [&](std::size_t at) { return static_cast<unsigned>(text[at] - '0'); };
    return {count(0), count(2), count(4)};
}

std::vector<std::pair<Role, unsigned>> Layout::processes() const {
    std::vector<std::pair<Role, unsigned>> all;
    for (const auto& [role, count] : {std::pair(Role::frontend, frontends), std::pair(Role::order, orders),
                                      std::pair(Role::catalog, catalogs)})
        for (unsigned id = 0; id < count; ++id)
            all.emplace_back(role, id);
    return all;
}

// A process

/// Loop thread only. Its coroutine keeps it alive until the process has ended.
class Cluster::Child {
public:
    /// Throws std::system_error. The process is killed when this one ends.
    explicit Child(const std::vector<std::string>& command) {
        std::array<int, 2> ends{};
        if (::pipe2(ends.data(), O_CLOEXEC) != 0) fail("cannot create a pipe");
        std::vector<char*> arguments;
        for (const std::string& argument : command)
            arguments.push_back(const_cast<char*>(argument.c_str())); // execv() does not change them
        arguments.push_back(nullptr);
        pid_ = ::fork();
        if (pid_ == 0) execute(arguments, ends[1]);
        ::close(ends[1]);
        output_ = ends[0];
        if (pid_ < 0) fail("cannot start a process");
        handle_ = static_cast<int>(::syscall(SYS_pidfd_open, pid_, 0));
        if (handle_ < 0) fail("cannot watch a process");
    }

    void signal(int number) const { ::kill(pid_, number); }

    /// Calls `on_line` for each line of its output, then `on_end` with what ended it.
    static awaitable<void> watch(std::shared_ptr<Child> self, asio::io_context& loop,
                                 std::function<void(const std::string&)> on_line,
                                 std::function<void(const std::string&)> on_end) {
        constexpr std::size_t line_bytes_max = 64u << 10;
        asio::posix::stream_descriptor output(loop, self->output_), ended(loop, self->handle_);
        std::string buffer;
        for (;;) {
            const auto [failure, size] = co_await asio::async_read_until(
                output, asio::dynamic_buffer(buffer, line_bytes_max), '\n', as_result);
            if (failure) break;
            on_line(buffer.substr(0, size - 1));
            buffer.erase(0, size);
        }
        int status = 0;
        while (::waitpid(self->pid_, &status, WNOHANG) == 0)
            co_await ended.async_wait(asio::posix::stream_descriptor::wait_read, as_result);
        on_end(WIFEXITED(status) ? "ended with status " + std::to_string(WEXITSTATUS(status))
                                 : "was ended by signal " + std::to_string(WTERMSIG(status)));
    }

private:
    [[noreturn]] static void fail(const char* what) {
        throw std::system_error(errno, std::system_category(), what);
    }

    /// In the new process, where only async-signal-safe functions are allowed.
    [[noreturn]] static void execute(const std::vector<char*>& arguments, int output) {
        ::prctl(PR_SET_PDEATHSIG, SIGKILL);
        ::setpgid(0, 0); // Ctrl-C is for the demo program alone
        ::dup2(::open("/dev/null", O_RDONLY), STDIN_FILENO);
        ::dup2(output, STDOUT_FILENO);
        ::dup2(output, STDERR_FILENO);
        ::close_range(STDERR_FILENO + 1, ~0U, 0);
        ::execv(arguments.front(), arguments.data());
        constexpr std::string_view problem = "cannot be executed\n";
        [[maybe_unused]] const auto written = ::write(STDERR_FILENO, problem.data(), problem.size());
        ::_exit(127);
    }

    pid_t pid_ = -1;
    int output_ = -1, handle_ = -1; ///< watch() closes them
};

// The cluster

Cluster::Cluster(Context& context, Layout layout, DemoCatalog catalog, const net::Endpoint& shop,
                 Watchers watchers)
    : context_(context),
      watchers_(std::move(watchers)),
      network_(context.loop, context.scheduler, layout.size(),
               static_cast<std::uint16_t>(shop.port + (shop.host == "127.0.0.1" ? 0 : 2)),
               watchers_.on_message),
      program_(std::filesystem::read_symlink("/proc/self/exe").parent_path() / "bookstored"),
      children_(layout.size()) {
    if (!std::filesystem::exists(program_))
        throw CommandFailed(program_.string() + " is missing: it belongs beside bookstorectl");
    for (const auto& [role, id] : layout.processes())
        views_.push_back({.role = role, .id = id});
    for (std::size_t process = 0; process < views_.size(); ++process)
        http::check_address(address(process), false);
    const bool has_entrance = shop != address(0);
    if (has_entrance) network_.open_entrance(shop);
    // Only the command line may switch it off, so that a restart can switch it on.
    if (const char* variable = "BOOKSTORED_UNSAFE_NO_INVALIDATION";
        const char* value = std::getenv(variable)) {
        invalidates_ = *value == '\0';
        ::unsetenv(variable);
    }
    if (catalog == DemoCatalog::classics) {
        constexpr std::int64_t stripe_requests_per_second = 25;
        std::vector<StandInServer::Receiver> receivers;
        for (const net::Endpoint& frontend : frontends())
            receivers.push_back({frontend});
        const net::Endpoint payments{shop.host, static_cast<std::uint16_t>(has_entrance ? shop.port + 1 : 0)};
        stripe_ = std::make_unique<StandInServer>(context, payments, std::move(receivers),
                                                  stripe_requests_per_second, /*in_lab=*/true);
    }
    std::string folder = std::filesystem::temp_directory_path() / "bookstored-demo.XXXXXX";
    if (::mkdtemp(folder.data()) == nullptr)
        throw std::system_error(errno, std::system_category(), "cannot create " + folder);
    folder_ = folder;
    write_books(catalog);
    if (stripe_) checkout_ = checkout_sections(reached_at(shop));
}

Cluster::~Cluster() {
    for (const auto& child : children_)
        if (child) child->signal(SIGKILL);
    std::error_code ignored;
    std::filesystem::remove_all(folder_, ignored);
}

void Cluster::write_books(DemoCatalog catalog) const {
    std::ofstream books(folder_ / "books");
    if (catalog == DemoCatalog::classics) {
        books << classics_csv;
    } else {
        for (Book& book : shop::default_catalog()) {
            book.stock = 1'000'000; // more than customers buy in a lesson
            books << boost::json::serialize(new_book_json(book)) << "\n";
        }
    }
    if (!books.flush()) throw CommandFailed("cannot write to " + folder_.string() + ": is the disk full?");
}

std::string Cluster::checkout_sections(const net::Endpoint& shop) const {
    const auto secret_file = [this](const char* name, const std::string& secret) {
        using std::filesystem::perms;
        std::ofstream(folder_ / name) << secret << "\n";
        std::filesystem::permissions(folder_ / name, perms::owner_read | perms::owner_write);
        return (folder_ / name).string();
    };
    const outside::StripeStandIn::Options& stand_in = stripe_->options();
    std::ostringstream config;
    config << "[checkout]\n"
              "payment = later, stripe\n"
              "delivery = pickup 0\n"
              "delivery = post 3.90 US CA\n"
              "delivery = post 8.90 GB IE DE AT FR\n"
              "tax = books 7\n"
              "seller = A demonstration. Nothing is sold or sent.\n"
              "pickup = There is nothing to collect: this shop is a demonstration.\n"
              "bank-details = Do not transfer money: this shop is a demonstration.\n"
           << "url = http://" << net::to_string(shop) << "\n"
           << "[stripe]\n"
           << "api-url = " << stand_in.url << "\n"
           << "secret-key-file = " << secret_file("stripe-key", stand_in.secret_key) << "\n"
           << "webhook-secret-file = " << secret_file("stripe-webhook", stand_in.webhook_secret) << "\n";
    return config.str();
}

void Cluster::start(TaskGroup& tasks) {
    tasks_ = &tasks;
    if (stripe_) stripe_->start(tasks);
    for (std::size_t process = 0; process < views_.size(); ++process)
        start_and_watch(process);
}

void Cluster::start_and_watch(std::size_t process) {
    const auto task = [this, process] { return watch(process); };
    tasks_->start(task);
    start(process);
}

void Cluster::signal(std::size_t process, int number) const {
    if (children_[process]) children_[process]->signal(number);
}

void Cluster::start(std::size_t process) {
    ProcessView& view = views_[process];
    const std::string name = view.name();
    std::vector<std::string> command{program_,
                                     "--instance=" + name,
                                     "--config=" + write_config(process).string(),
                                     "--data-dir=" + (folder_ / name).string(),
                                     "--catalog-file=" + (folder_ / "books").string(),
                                     "--http.refuse-other-sites=yes",
                                     "--log-level=trace"};
    if (std::exchange(view.wiped, false)) command.emplace_back("--first-start=0");
    if (!invalidates_) command.emplace_back("--unsafe.no-invalidation=for-measurement-only");
    // Without a line it would take the address in the roster, which is that of a relay.
    if (!view.has_line()) command.push_back("--listen=" + net::to_string(address(process)));
    children_[process] = std::make_shared<Child>(command);
    view.running = true;
    const auto task = [this, process, child = children_[process]] {
        return Child::watch(
            child, context_.loop, [this, process](const std::string& line) { on_line(process, line); },
            [this, process](const std::string& how) { on_end(process, how); });
    };
    net::spawn(context_.loop.get_executor(), name, task);
}

void Cluster::on_line(std::size_t process, const std::string& line) {
    const LogLine log = parse_log_line(line);
    if (log.level == "trace") {
        const auto origin =
            std::chrono::duration_cast<std::chrono::microseconds>(watchers_.origin.time_since_epoch());
        if (auto change = views_[process].state.read(log, origin.count()))
            watchers_.on_change(process, std::move(*change));
        return;
    }
    if (log.level == "debug") return;
    ProcessView& view = views_[process];
    view.state.follow_tie_breaker(log);
    if (log.text.starts_with("listening")) {
        network_.open(process);
        view.listens = true;
    }
    // A new replica ignores peers that started with fewer lines, until it hears from its leader.
    const std::string_view level = log.text.starts_with("ignoring peer") ? "warning" : log.level;
    if (!stopping_) watchers_.on_event(process, level, with_names(std::string(log.text)));
}

/// Replaces the addresses of relays by the names of the processes, and leaves out the temporary folder.
std::string Cluster::with_names(std::string text) const {
    boost::erase_all(text, (folder_ / "").string());
    for (std::size_t to = 0; to < views_.size(); ++to)
        for (std::size_t from = 0; from < views_.size(); ++from)
            if (from != to)
                boost::replace_all(text, net::to_string(network_.address(from, to)), views_[to].name());
    return text;
}

void Cluster::on_end(std::size_t process, const std::string& how) {
    ProcessView& view = views_[process];
    const bool expected = std::exchange(view.ending, false);
    view.running = view.paused = view.ready = view.listens = view.needs_reload = false;
    view.lease_until = {};
    view.state.end();
    children_[process] = nullptr;
    network_.close(process);
    if (view.wiped || view.is_retired()) remove_data(process);
    if (!expected && !stopping_) watchers_.on_event(process, "error", how);
    if (std::exchange(view.restarts, false) && !stopping_) start(process);
}

awaitable<void> Cluster::watch(std::size_t process) {
    constexpr base::Duration interval = base::milliseconds(200);
    const ProcessView& view = views_[process];
    while (!stopping_ && !view.is_retired()) {
        if (view.needs_reload) reload(process);
        if (view.running) co_await read_status(process);
        if (watches_stock_ && view.role == Role::catalog && view.running &&
            view.stock_version != view.version)
            co_await read_stock(process);
        co_await context_.pause(interval);
    }
}

/// Past the relays: it shows the process also while that is disconnected.
awaitable<void> Cluster::read_status(std::size_t process) {
    ProcessView& view = views_[process];
    const bool frontend = view.role == Role::frontend;
    const char* target = frontend ? "/v1/status" : "/heartbeat";
    const base::TimePoint asked = context_.scheduler.now();
    const auto response = co_await context_.get(address(process), target, base::seconds(1));
    if (!response || response->status != 200 || !view.running) {
        view.ready = false;
        co_return;
    }
    const auto status = boost::json::parse(response->body);
    if (!frontend) {
        view.ready = status.at("ready").as_bool();
        view.version = status.at("version").to_number<std::uint64_t>();
        co_return;
    }
    view.ready = status.at("frontend").at("ready").as_bool();
    view.lease_until =
        asked + base::milliseconds(status.at("lease").at("remaining_ms").to_number<std::int64_t>());
    view.cache_hits = status.at("cache").at("hits").to_number<std::uint64_t>();
    view.cache_misses = status.at("cache").at("misses").to_number<std::uint64_t>();
    if (!view.ready) co_return;
    is_whole_ = status.at("whole").as_bool();
    read_members(status);
}

/// /resync answers from the server's own data, current or not.
awaitable<void> Cluster::read_stock(std::size_t process) {
    const std::string target = "/resync?limit=1&after=" + std::to_string(followed_book - 1);
    const auto response = co_await context_.get(address(process), target, base::seconds(1));
    ProcessView& view = views_[process];
    if (!response || response->status != 200 || !watches_stock_ || !view.running) co_return;
    const auto books = boost::json::parse(response->body);
    if (books.as_array().empty()) co_return;
    view.stock = books.at(0).at("stock").to_number<std::int64_t>();
    view.stock_version = header_number(*response, "Bookstore-Version");
}

void Cluster::watch_stock(bool watches) {
    if (std::exchange(watches_stock_, watches) == watches) return;
    for (ProcessView& view : views_) {
        view.stock.reset();
        view.stock_version = 0;
    }
}

awaitable<void> Cluster::wait_until_open() {
    constexpr base::Duration timeout = base::seconds(120);
    const base::TimePoint end = context_.scheduler.now() + timeout;
    std::vector<ReplicaAddress> processes;
    for (std::size_t process = 0; process < views_.size(); ++process)
        processes.push_back(
            {std::string(to_string(views_[process].role)), views_[process].id, address(process)});
    while (!context_.interruption.happened()) {
        // Wait until the shop can sell, not until every process serves: the user may already be injecting
        // faults.
        const findings::Facts facts = co_await ask_processes(context_, processes, base::seconds(1));
        if (findings::find_missing_without(facts, {}).empty()) break;
        const bool none_runs = std::ranges::none_of(views_, &ProcessView::running);
        if (none_runs || context_.scheduler.now() > end)
            throw CommandFailed("the shop does not open; --logs shows why");
        co_await context_.pause(base::milliseconds(50));
    }
    // The customers choose their servers by this status.
    for (std::size_t process = 0; process < views_.size(); ++process)
        co_await read_status(process);
}

awaitable<void> Cluster::set_up_classics() {
    ShopClient client(context_.http, context_.scheduler, frontends(true), base::seconds(60));
    // Maps "METHOD TARGET" to a body, in which the name of a file stands for its URL.
    std::string text(http::content_of(classics_files, "requests.json"));
    for (const http::StaticFile& file : classics_files) {
        if (shop::image_type(file.bytes).empty()) continue;
        const std::string url = co_await upload_image(client, std::string(file.bytes));
        boost::replace_all(text, file.name, url);
    }
    const base::WallTime later = shop::later_by(context_.scheduler.wall_now(), std::int64_t{100} * 86'400);
    boost::replace_all(text, "IN_100_DAYS", base::local_day(later, "UTC"));
    const boost::json::value requests = boost::json::parse(text);
    for (const auto& one : requests.as_object()) {
        const std::string line(one.key());
        auto request = request_to(http::Verb::post, line.substr(line.find(' ') + 1), serialize(one.value()));
        if (line.starts_with("PUT ")) request.verb = http::Verb::put;
        if (line.starts_with("PATCH ")) request.verb = http::Verb::patch;
        request.headers.emplace_back("Idempotency-Key", context_.random.uuid());
        require_success(co_await client.send(std::move(request), Repeat::always));
    }
}

awaitable<std::string> Cluster::run(std::vector<std::string> command, std::function<bool()> is_obsolete) {
    struct Outcome {
        std::string last_line, end;
    };
    const auto outcome = std::make_shared<Outcome>();
    const auto child = std::make_shared<Child>(command);
    const auto task = [this, child, outcome] {
        return Child::watch(
            child, context_.loop, [outcome](const std::string& line) { outcome->last_line = line; },
            [outcome](const std::string& how) { outcome->end = how; });
    };
    net::spawn(context_.loop.get_executor(), "program", task);
    while (outcome->end.empty()) {
        if (is_obsolete()) child->signal(SIGKILL);
        co_await context_.pause(base::milliseconds(20));
    }
    if (outcome->end == "ended with status 0" || is_obsolete()) co_return "";
    co_return outcome->last_line.empty() ? outcome->end : outcome->last_line;
}

awaitable<void> Cluster::back_up() {
    const std::vector<std::string> command{"/proc/self/exe",
                                           "--config=" + write_config(std::nullopt).string(), "backup",
                                           (folder_ / "backup").string()};
    const auto interrupted = [this] { return context_.interruption.happened(); };
    const std::string failure = co_await run(command, interrupted);
    if (!failure.empty()) watchers_.on_event(0, "warning", "the first backup has failed: " + failure);
}

awaitable<void> Cluster::stop() {
    constexpr base::Duration timeout = base::seconds(15);
    stopping_ = true;
    if (stripe_) stripe_->stop();
    for (std::size_t process = 0; process < views_.size(); ++process) {
        signal(process, SIGTERM);
        signal(process, SIGCONT);
    }
    const base::TimePoint end = context_.scheduler.now() + timeout;
    while (std::ranges::any_of(views_, &ProcessView::running)) {
        if (context_.scheduler.now() > end)
            for (const auto& child : children_)
                if (child) child->signal(SIGKILL);
        co_await context_.pause(base::milliseconds(20));
    }
}

std::vector<net::Endpoint> Cluster::frontends(bool direct) const {
    std::vector<net::Endpoint> all;
    for (std::size_t process = 0; process < views_.size(); ++process)
        if (views_[process].role == Role::frontend)
            all.push_back(network_.address(direct ? process : Network::customers, process));
    return all;
}

// Faults and repairs

void Cluster::kill(std::size_t process) {
    views_[process].ending = true;
    views_[process].restarts = false;
    signal(process, SIGKILL);
}

void Cluster::restart(std::size_t process) {
    ProcessView& view = views_[process];
    if (!view.running) return start(process);
    if (!view.ending) signal(process, SIGTERM);
    view.ending = view.restarts = true;
    pause(process, false);
}

void Cluster::pause(std::size_t process, bool paused) {
    signal(process, paused ? SIGSTOP : SIGCONT);
    views_[process].paused = paused;
}

void Cluster::wipe(std::size_t process) {
    views_[process].wiped = true;
    views_[process].running ? kill(process) : remove_data(process);
}

void Cluster::invalidate(bool on) {
    invalidates_ = on;
    for (std::size_t process = 0; process < views_.size(); ++process) {
        if (!views_[process].stays()) continue;
        kill(process);
        restart(process);
    }
}

void Cluster::recover(std::size_t process) {
    recovering_ = true;
    if (views_[process].running) kill(process);
    const auto task = [this, process] { return recover_and_start(process); };
    tasks_->start(task);
}

awaitable<void> Cluster::recover_and_start(std::size_t process) {
    const auto in_group = [role = views_[process].role](const ProcessView& view) {
        return view.role == role && !view.is_retired();
    };
    const auto runs = [&](const ProcessView& view) { return in_group(view) && view.running; };
    while (std::ranges::any_of(views_, runs))
        co_await context_.pause(base::milliseconds(20));
    const std::vector<std::string> command{
        "/proc/self/exe",    "--config=" + write_config(std::nullopt).string(),
        "recover",           (folder_ / views_[process].name()).string(),
        "--others-are-gone", "--yes"};
    const auto stops = [this] { return stopping_; };
    const std::string failure = co_await run(command, stops);
    recovering_ = false;
    if (!failure.empty()) watchers_.on_event(process, "error", "cannot be recovered: " + failure);
    for (std::size_t one = 0; one < views_.size() && failure.empty() && !stopping_; ++one) {
        if (!in_group(views_[one])) continue;
        if (one != process) wipe(one);
        start(one);
    }
}

void Cluster::remove_data(std::size_t process) {
    ProcessView& view = views_[process];
    std::error_code failure;
    std::filesystem::remove_all(folder_ / view.name(), failure);
    if (failure) watchers_.on_event(process, "error", "keeps some of its data: " + failure.message());
    view.state = {};
    view.stock.reset();
    view.version = view.stock_version = 0;
}

} // namespace bookstore::ctl::demo
