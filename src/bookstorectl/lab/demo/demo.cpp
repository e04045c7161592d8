#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <optional>
#include <span>
#include <system_error>

#include <boost/algorithm/string/classification.hpp>
#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <fcntl.h>
#include <spawn.h>
#include <unistd.h>

#include "bookstorectl/lab/demo/demo_cluster.hpp"
#include "bookstorectl/lab/demo/demo_commands.hpp"
#include "bookstorectl/lab/demo/demo_customers.hpp"
#include "bookstorectl/lab/demo/demo_page.hpp"
#include "bookstorectl/lab/demo/demo_timeline.hpp"
#include "bookstorectl/shop_api.hpp"
#include "platform/net/asio.hpp"

namespace bookstore::ctl {
namespace demo {
namespace {

using boost::asio::awaitable;
namespace json = boost::json;

constexpr std::int64_t default_port = 3280;

/// The page's. The shop has the next port.
net::Endpoint page_address(const Options& options) {
    constexpr std::int64_t port_min = 1'024, port_max = 65'535 - 3 * Layout::processes_max;
    const std::string host = options.setting("listen").value_or("127.0.0.1");
    const std::int64_t port =
        options.number("port", default_port, port_min, port_max - (host == "127.0.0.1" ? 0 : 2));
    net::Endpoint address{host, static_cast<std::uint16_t>(port)};
    if (!net::is_numeric(address))
        throw UsageError("--listen=" + host + ": allowed is an IP address without a port, e.g. 0.0.0.0");
    return address;
}

/// Returns the command that restarts a process, without its name. The shop's console shows it in remedies.
std::string restart_command(const net::Endpoint& page) {
    const std::string program = program_invocation_name;
    return (program.find(' ') == std::string::npos ? program : "'" + program + "'") + " demo" +
           (page.host == "127.0.0.1" ? "" : " --listen=" + page.host) +
           (page.port == default_port ? "" : " --port=" + std::to_string(page.port)) + " restart";
}

/// Empty without --export. Refuses now what would fail after all lessons.
std::filesystem::path export_file(const Options& options) {
    const auto name = options.setting("export");
    if (!name) return {};
    if (options.has("layout") || options.has("listen") || options.has("replay"))
        throw UsageError("--export records a lab of its own; leave out --layout, --listen and --replay");
    std::filesystem::path file = std::filesystem::current_path() / *name;
    std::error_code ignored;
    const std::filesystem::path needed =
        std::filesystem::exists(file, ignored) ? file : file.parent_path() / "";
    if (std::filesystem::is_directory(file, ignored) || ::access(needed.c_str(), W_OK) != 0)
        throw UsageError("--export=" + *name + ": allowed is a file that can be written");
    return file;
}

std::vector<std::string> split_words(const std::string& text) {
    std::vector<std::string> words;
    boost::split(words, text, boost::is_space(), boost::token_compress_on);
    std::erase(words, "");
    return words;
}

std::int64_t whole_ms(base::Duration time) {
    return std::chrono::duration_cast<base::milliseconds>(time).count();
}

/// Only for a person at a terminal on a desktop. A failure is ignored: the address is printed, too.
void open_in_browser(std::string url) {
    const bool has_desktop = std::getenv("DISPLAY") != nullptr || std::getenv("WAYLAND_DISPLAY") != nullptr;
    if (!has_desktop || ::isatty(STDOUT_FILENO) == 0) return;
    // The browser outlives the demo, so it gets a session of its own and none of our sockets.
    posix_spawn_file_actions_t files;
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
    for (const int descriptor : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
        posix_spawn_file_actions_addopen(&files, descriptor, "/dev/null", O_RDWR, 0);
    std::string launcher = "setsid", opener = "xdg-open";
    char* const arguments[] = {launcher.data(), opener.data(), url.data(), nullptr};
    pid_t pid = 0;
    posix_spawnp(&pid, arguments[0], &files, nullptr, arguments, environ);
    posix_spawn_file_actions_destroy(&files);
}

class Demo {
public:
    explicit Demo(Context& context)
        : context_(context),
          layout_(parse_layout(context.options.setting("layout").value_or("3+3+2"))),
          address_(page_address(context.options)),
          export_file_(export_file(context.options)),
          began_(context.scheduler.now()),
          timeline_(describe_cluster(), context.options.setting("record").value_or("")),
          page_(context, address_, timeline_, page_actions()),
          cluster_(context, layout_, parse_catalog(context.options.setting("catalog").value_or("lab")),
                   shop_address(),
                   {.on_event = [this](std::size_t process, std::string_view level,
                                       std::string_view text) { add_event(process, level, text); },
                    .on_change = [this](std::size_t process,
                                        StateChange change) { add_change(process, std::move(change)); },
                    .on_message = [this](const SeenMessage& message) { add_message(message); },
                    .origin = began_}),
          customers_(context, cluster_.frontends(), cluster_.frontends(true),
                     [this](cluster::Role role) { return servers(role); }),
          tasks_(context.loop.get_executor()),
          customer_tasks_(context.loop.get_executor()),
          requests_(context, customers_, cluster_.network(), customer_tasks_),
          commands_(cluster_, customers_, requests_,
                    [this](std::optional<std::size_t> process, std::string_view level,
                           std::string_view text) { add_event(process, level, text); }),
          input_(context.loop),
          hangup_(context.loop) {
        if (!cluster_.invalidates()) customers_.allow_damage();
        ::setenv("SHOP_START_COMMAND", restart_command(address_).c_str(), 1); // the processes inherit it
        if (std::signal(SIGHUP, SIG_IGN) == SIG_IGN) return;                  // under nohup
        hangup_.add(SIGHUP);
        hangup_.async_wait([this](const error_code& failure, int) {
            if (!failure) end();
        });
    }

    awaitable<int> run() {
        const std::int64_t customers = context_.options.number("customers", 3, 1, 100);
        const base::Duration time = context_.options.duration("seconds", base::seconds(86'400));
#ifndef __OPTIMIZE__
        print("This build is unoptimised, and so several times slower. For full speed: "
              "BOOKSTORE_PRESET=release scripts/demo");
#endif
        print("The lab:  " + page_.url() + "\nThe shop: " + shop_url() + "\nThe back office: " + shop_url() +
              "office\nIts settings: " + shop_url() + "office?settings");
        if (!net::is_loopback(address_))
            context_.warn("everybody who can connect to " + net::to_string(address_) +
                          " controls the lab and its shop");
        if (export_file_.empty()) open_in_browser(page_.url());
        cluster_.start(tasks_);
        const auto ticks = [this] { return record_moments(); };
        tasks_.start(ticks);
        const auto commands = [this] { return read_commands(); };
        tasks_.start(commands);
        std::exception_ptr failure;
        try {
            co_await cluster_.wait_until_open();
            if (context_.options.setting("catalog") == "classics" && !context_.interruption.happened())
                co_await cluster_.set_up_classics();
            co_await cluster_.back_up();
            if (!context_.interruption.happened()) {
                co_await customers_.enter();
                customers_.start(customer_tasks_, static_cast<std::size_t>(customers));
                print("The shop is open. Use the page, or type a command such as: kill catalog-leader. "
                      "Ctrl-C ends the lab.");
                const auto browser = [this] { return record_lessons(); };
                if (!export_file_.empty()) tasks_.start(browser);
                static_cast<void>(co_await context_.interruption.sleep(time));
                co_await close_shop();
            }
        } catch (...) {
            failure = std::current_exception();
        }
        stopped_ = true;
        customers_.stop();
        co_await cluster_.stop();
        input_.close();
        co_await tasks_.wait();
        if (failure) std::rethrow_exception(failure);
        if (!export_file_.empty() && !export_failure_.empty())
            throw CommandFailed("the lessons were not exported: " + export_failure_);
        co_return report();
    }

private:
    net::Endpoint shop_address() const {
        return {address_.host, static_cast<std::uint16_t>(address_.port + 1)};
    }
    std::string shop_url() const { return "http://" + net::to_string(reached_at(shop_address())) + "/"; }

    PageServer::Actions page_actions() {
        PageServer::Actions actions;
        actions.command = [this](const json::value& body) {
            return execute(split_words(std::string(body.at("command").as_string())));
        };
        if (!export_file_.empty()) actions.save = [this](const json::value& body) { return save(body); };
        return actions;
    }

    json::object describe_cluster() const {
        json::array processes;
        for (const auto& [role, id] : layout_.processes())
            processes.push_back(json::object{{"role", to_string(role)}, {"id", id}});
        return {{"shop", shop_url()},
                {"began", base::to_iso8601(context_.scheduler.wall_now())},
                {"began_us", began_.time_since_epoch() / std::chrono::microseconds(1)}, // monotonic clock
                {"processes", std::move(processes)},
                {"customers", Network::customers},
                {"book", followed_book},
                {"message_kinds", json::array(message_kinds.begin(), message_kinds.end())}};
    }

    /// A paused process counts as one that can answer until it has missed a check, as with a load balancer.
    std::vector<net::Endpoint> servers(cluster::Role role) const {
        std::vector<net::Endpoint> all;
        for (std::size_t process = 0; process < cluster_.processes().size(); ++process) {
            const ProcessView& view = cluster_.processes()[process];
            if (view.role != role || !view.ready) continue;
            all.push_back(role == cluster::Role::frontend
                              ? cluster_.network().address(Network::customers, process)
                              : cluster_.address(process));
        }
        return all;
    }

    // What happens

    std::int64_t time_us(base::TimePoint time) const {
        return std::chrono::duration_cast<std::chrono::microseconds>(time - began_).count();
    }
    std::int64_t time_us() const { return time_us(context_.scheduler.now()); }

    /// `process`: none for the customers.
    void add_event(std::optional<std::size_t> process, std::string_view level, std::string_view text) {
        const std::string name = process ? cluster_.processes()[*process].name() : "customers";
        json::object event{{"at_us", time_us()}, {"level", level}, {"text", printable(text)}};
        if (process) event["process"] = *process;
        events_.push_back(std::move(event));
        const bool from_log = level == "info" || level == "warning";
        if (!from_log || context_.options.has("logs")) {
            print(name + " " + printable(text));
        } else if (const LogLine line{level, text};
                   text.starts_with("elected leader") && customers_.is_open()) {
            print(name + " now leads the " + std::string(line.field("group")) + " group, in term " +
                  std::string(line.field("term")));
        } else if (text.starts_with("cannot reach peer directly")) {
            print(name + " reaches " + printable(line.field("peer")) + " through " +
                  printable(line.field("via")));
        }
    }

    /// Some time after a command: what it meant to customers. Waits until all are served again.
    void report_wait() {
        constexpr base::Duration normal = base::seconds(1); // also on a busy host
        if (!report_at_ || context_.scheduler.now() < *report_at_ || customers_.longest_wait() > normal)
            return;
        report_at_.reset();
        if (const base::Duration slowest = customers_.take_slowest(); slowest > base::Duration{})
            add_event(std::nullopt, "result",
                      "waited at most " + std::to_string(whole_ms(slowest)) + " ms for a purchase");
    }

    void add_message(const SeenMessage& message) {
        if (messages_.size() >= shown_max) return;
        json::array shown{time_us(),
                          message.from,
                          message.to,
                          static_cast<int>(message.what.kind),
                          static_cast<int>(message.what.part),
                          message.lost ? -1 : whole_ms(message.delay)};
        if (!message.what.contents.empty()) shown.emplace_back(message.what.contents);
        messages_.emplace_back(std::move(shown));
    }

    void add_change(std::size_t process, StateChange change) {
        if (changes_.size() >= shown_max) return;
        changes_.push_back(
            json::array{change.at_us.value_or(time_us()), process, change.part, std::move(change.members)});
    }

    awaitable<void> record_moments() {
        constexpr base::Duration interval = base::milliseconds(100);
        while (!stopped_) {
            co_await context_.pause(interval);
            report_wait();
            json::array processes;
            for (std::size_t process = 0; process < cluster_.processes().size(); ++process)
                processes.push_back(describe_process(process));
            json::object moment{{"time_ms", time_us() / 1'000},
                                {"processes", std::move(processes)},
                                {"messages", std::exchange(messages_, {})},
                                {"changes", std::exchange(changes_, {})},
                                {"events", std::exchange(events_, {})},
                                {"purchases", describe_purchases()}};
            moment["member_changes"] = cluster_.member_changes();
            if (customers_.resting()) moment["resting"] = true;
            if (customers_.is_damage_allowed()) moment["damage_allowed"] = true;
            if (!cluster_.invalidates()) moment["no_invalidation"] = true;
            if (!cluster_.is_whole()) moment["not_whole"] = true;
            if (cluster_.is_recovering()) moment["recovering"] = true;
            if (requests_.latest().number != 0) moment["request"] = describe_request();
            timeline_.add(moment);
        }
    }

    json::object describe_process(std::size_t process) const {
        const ProcessView& view = cluster_.processes()[process];
        const Network& network = cluster_.network();
        json::object out{{"name", view.name()},
                         {"running", view.stays()},
                         {"paused", view.paused},
                         {"connected", network.connected(process)},
                         {"delay_ms", whole_ms(network.delay(process))},
                         {"ready", view.ready}};
        constexpr std::array<std::string_view, 4> standings{"joining", "member", "leaving", "retired"};
        if (view.standing != ProcessView::Standing::member)
            out["standing"] = standings.at(static_cast<std::size_t>(view.standing));
        if (network.is_split_off(process)) out["split_off"] = true;
        if (const auto cut = network.cut_from(process); !cut.empty())
            out["cut"] = json::array(cut.begin(), cut.end());
        if (view.wiped) out["wiped"] = true;
        if (view.role == cluster::Role::frontend) {
            out["lease_ms"] =
                std::max<std::int64_t>(0, whole_ms(view.lease_until - context_.scheduler.now()));
            out["hits"] = view.cache_hits;
            out["misses"] = view.cache_misses;
        } else {
            out["version"] = view.version;
        }
        if (view.stock) out["stock"] = *view.stock;
        json::object leads;
        for (const auto& [part, state] : view.state.parts()) {
            out[part] = state;
            if (const auto term = view.state.leads(part)) leads[part] = *term;
        }
        if (!leads.empty()) out["leads"] = std::move(leads);
        return out;
    }

    json::object describe_request() const {
        constexpr std::array<std::string_view, 3> kinds{"lookup", "buy", "stock"};
        const SingleRequest& request = requests_.latest();
        json::object out{{"number", request.number},
                         {"kind", kinds.at(static_cast<std::size_t>(request.kind))}};
        if (request.began) out["began_us"] = time_us(*request.began);
        if (request.ended) {
            out["ended_us"] = time_us(*request.ended);
            out["status"] = request.status;
        }
        return out;
    }

    json::object describe_purchases() const {
        const Counts& counts = customers_.counts();
        const std::int64_t age_ms = whole_ms(context_.scheduler.now() - counts.checked);
        json::object out{{"confirmed", customers_.bought()},
                         {"waiting_ms", whole_ms(customers_.longest_wait())}};
        if (counts.checked == base::TimePoint{}) return out;
        out["checked"] = json::object{{"age_ms", age_ms},      {"bought", counts.bought},
                                      {"sold", counts.sold},   {"under_way", counts.under_way},
                                      {"lost", counts.lost},   {"extra", counts.extra},
                                      {"stale", counts.stale}, {"double", counts.doubled}};
        return out;
    }

    // What people do

    json::object execute(const std::vector<std::string>& words) {
        constexpr base::Duration observed = base::seconds(4);
        if (stopped_) throw UsageError("the demo is ending");
        const std::size_t earlier_events = events_.size();
        std::string done;
        try {
            done = commands_.execute(words);
        } catch (const std::runtime_error& e) { // also a port that is in use, or a full disk
            throw UsageError(e.what());
        }
        // Number the command's events, so that a lesson can tell its own commands from other people's.
        ++commands_done_;
        for (std::size_t event = earlier_events; event < events_.size(); ++event)
            events_[event].as_object()["command"] = commands_done_;
        customers_.take_slowest();
        report_at_ = context_.scheduler.now() + observed;
        return {{"done", done}, {"at_us", time_us()}, {"number", commands_done_}};
    }

    /// Standard input is opened again, because O_NONBLOCK would also apply to the output on the same
    /// terminal.
    awaitable<void> read_commands() {
        constexpr std::size_t line_bytes_max = 1'000;
        std::signal(SIGTTIN, SIG_IGN); // reading fails in the background, and does not stop the program
        const int descriptor = ::open("/dev/stdin", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
        if (descriptor < 0) co_return;
        input_.assign(descriptor);
        std::string buffer;
        for (;;) {
            const auto [failure, size] = co_await asio::async_read_until(
                input_, asio::dynamic_buffer(buffer, line_bytes_max), '\n', as_result);
            if (failure) co_return;
            const std::vector<std::string> words = split_words(buffer.substr(0, size));
            buffer.erase(0, size);
            if (words.empty()) continue;
            try {
                execute(words);
            } catch (const UsageError& e) {
                context_.out << printable(e.what()) << std::endl;
            }
        }
    }

    // The export

    /// The lessons are the page's, so a browser takes them: src/web/lab/export.ts.
    awaitable<void> record_lessons() {
        print("A browser now takes all lessons, which lasts about two minutes.");
        std::vector<std::string> command{"/bin/sh",
                                         "-c",
                                         R"(export TMPDIR="$0"
               for name in chromium chromium-browser google-chrome; do command -v $name && exec $name "$@"; done
               echo there is no Chromium; exit 1)",
                                         cluster_.folder().string(),
                                         "--headless",
                                         "--disable-gpu",
                                         "--no-first-run",
                                         "--disable-background-networking",
                                         "--disable-component-update",
                                         "--user-data-dir=" + (cluster_.folder() / "browser").string(),
                                         page_.url()};
        if (::geteuid() == 0) command.emplace_back("--no-sandbox"); // it refuses root otherwise
        const auto is_over = [this] { return !customers_.is_open(); };
        const std::string failure = co_await cluster_.run(command, is_over);
        if (!is_over())
            context_.warn("no browser runs (" + failure + "); open " + page_.url() +
                          " in one, and keep it in front");
    }

    json::object save(const json::value& body) {
        if (const auto* page = body.as_object().if_contains("page")) {
            const std::string_view html = page->as_string();
            std::ofstream file(export_file_, std::ios::binary);
            export_failure_ = (file << html).flush() ? "" : "cannot write to " + export_file_.string();
            if (export_failure_.empty()) print("All lessons are in " + export_file_.string());
        } else {
            export_failure_ = printable(body.at("failure").as_string());
        }
        end();
        return {};
    }

    // The end

    /// As Ctrl-C does. A second signal would kill the program, and leave its data.
    void end() {
        if (!context_.interruption.happened() && !std::exchange(ends_, true))
            static_cast<void>(std::raise(SIGTERM));
    }

    awaitable<void> close_shop() {
        customers_.stop();
        co_await customer_tasks_.wait();
        for (int attempts_left = 5; attempts_left > 0; --attempts_left) {
            const bool checked = co_await customers_.check();
            // A visitor's copies count as the customers' until an order server has shown their order.
            const Counts& counts = customers_.counts();
            if (checked && counts.sold <= counts.bought + counts.under_way) break;
            co_await context_.pause(base::milliseconds(500));
        }
    }

    int report() {
        const Counts& counts = customers_.counts();
        if (context_.json()) {
            context_.print_json(describe_purchases());
        } else {
            const auto number = [](std::uint64_t count) { return std::to_string(count); };
            print("bought " + number(counts.bought) + ", sold " + number(counts.sold) + ", lost " +
                  number(counts.lost) +
                  (counts.under_way == 0 ? "" : ", without an answer " + number(counts.under_way)) +
                  (counts.extra == 0 ? "" : ", sold without an order " + number(counts.extra)) +
                  (counts.stale == 0 ? "" : ", stale reads " + number(counts.stale)) +
                  (counts.doubled == 0 ? "" : ", double orders " + number(counts.doubled)));
        }
        return counts.are_sound(customers_.is_damage_allowed()) ? 0 : 1;
    }

    void print(const std::string& line) {
        if (!context_.json()) context_.out << line << std::endl;
    }

    static constexpr std::size_t shown_max = 2'000; ///< messages of one moment, and changes

    Context& context_;
    const Layout layout_;
    const net::Endpoint address_;
    const std::filesystem::path export_file_;
    std::string export_failure_ = "the lab has ended first"; ///< empty: the file is written
    const base::TimePoint began_;
    json::array events_, messages_, changes_; ///< since the last moment
    Timeline timeline_;
    PageServer page_;
    Cluster cluster_;
    Customers customers_;
    TaskGroup tasks_, customer_tasks_;
    SingleRequests requests_;
    Commands commands_;
    asio::posix::stream_descriptor input_;
    asio::signal_set hangup_;
    std::optional<base::TimePoint> report_at_; ///< after a command
    std::uint64_t commands_done_ = 0;
    bool ends_ = false, stopped_ = false;
};

awaitable<int> replay(Context& context, std::string file) {
    const Timeline timeline{std::filesystem::path(file)};
    const PageServer page(context, page_address(context.options), timeline, {});
    context.out << "The recording: " << page.url() << std::endl;
    open_in_browser(page.url());
    while (!context.interruption.happened())
        static_cast<void>(co_await context.interruption.sleep(base::seconds(3'600)));
    co_return 0;
}

/// Passes a command to a demo that runs.
awaitable<int> command(Context& context) {
    const net::Endpoint page = reached_at(page_address(context.options));
    const json::object body{{"command", boost::join(context.options.arguments, " ")}};
    auto request = request_to(http::Verb::post, "/command", json::serialize(body));
    const auto response = co_await context.send(page, std::move(request), context.options.timeout);
    if (!response)
        throw CommandFailed(
            "no demo answers at " + net::to_string(page) + " (" + response.error().message() +
            "); give the --listen and --port of a running demo, or start one: bookstorectl demo");
    require_success(*response);
    const std::string done = with_json(
        *response, [](const json::value& result) { return std::string(result.at("done").as_string()); });
    if (!context.json()) context.out << printable(done) << "\n";
    co_return 0;
}

awaitable<int> run_demo(Context& context) {
    if (!context.options.arguments.empty()) co_return co_await command(context);
    try {
        if (const auto file = context.options.setting("replay"); file && !context.options.has("export"))
            co_return co_await replay(context, *file);
        Demo demo(context);
        co_return co_await demo.run();
    } catch (const std::system_error& e) {
        if (e.code() != std::errc::address_in_use) throw;
        throw CommandFailed(std::string(e.what()) + "; choose other ports with --port");
    }
}

constexpr CommandOption demo_options[] = {
    {"layout", "C+O+F", "Catalogs, orders and frontends, 1 to 7 each: 3+3+2."},
    {"catalog", "NAME", "lab (seven books) or classics (about 100, with a checkout): lab."},
    {"customers", "N", "1 to 100: 3."},
    {"port", "PORT", "Of the page: 3280. The processes use the next ones."},
    {"listen", "ADDRESS", "Of the page and the shop: 127.0.0.1. Everybody who reaches it controls both."},
    {"seconds", "N", "Ends by itself."},
    {"logs", "", "Prints the logs of all processes."},
    {"record", "FILE", "Keeps everything that happens."},
    {"replay", "FILE", "Shows a recording instead of a cluster."},
    {"export", "FILE", "Records all lessons into one HTML page that needs no server, and ends."},
};

} // namespace
} // namespace demo

extern const Command demo_command{
    .name = "demo",
    .synopsis = "[COMMAND [NAME...]]",
    .summary = "Shows a live cluster on this host that people can break.",
    .details =
        "Starts a new cluster whose data is temporary, lets simulated customers buy, and serves a page that\n"
        "shows every process and message. All purchases are compared with the shop's data twice a second.\n"
        "Ctrl-C ends it; the exit status is 1 if a purchase was lost or a read was stale.\n"
        "\nWith a COMMAND, on standard input or for a demo that runs already:\n"
        "  kill NAME         ends the process at once, as a power failure does\n"
        "  restart NAME      starts it, if need be after ending it in good order\n"
        "  pause NAME        stops the process without ending it\n"
        "  disconnect NAME   drops all messages from and to it\n"
        "  slow NAME         delays each message from and to it by 200 ms\n"
        "  resume NAME       undoes pause, disconnect and slow\n"
        "  wipe NAME         kills it and empties its disk\n"
        "  split NAME...     separates these processes from all others\n"
        "  cut NAME NAME     drops all messages between these two\n"
        "  heal              ends the split, and mends all cut links\n"
        "  add GROUP         starts a new replica of catalog or order, up to 7\n"
        "  retire NAME       takes a replica out of its group for good\n"
        "NAME is a process, e.g. catalog-1, or the leader of a group: catalog-leader, order-leader.\n"
        "After a fault, restart and resume with such a name mean the former leader.\n"
        "\nSingle requests are about book 2, and stop the customers:\n"
        "  lookup FRONTEND   reads the book\n"
        "  buy FRONTEND      buys a copy; with lose-answer or split-leader as a third word, under that "
        "fault\n"
        "  repeat FRONTEND   sends the latest purchase again, with the same key\n"
        "  stock N           sets the number of copies\n"
        "  stop customers, start customers\n"
        "\nThese leave out a safeguard:\n"
        "  invalidation off      restarts all processes so that caches get stale; on undoes it\n"
        "  buy FRONTEND no-key   buys without a key, and so does repeat; lose-answer may follow\n"
        "  recover NAME          continues a group with this replica alone, after the others were killed\n"
        "  reset counts          accepts the damage that these have done\n",
    .options = demo::demo_options,
    .arguments_max = 1 + demo::Network::customers,
    .run = &demo::run_demo,
};

} // namespace bookstore::ctl
