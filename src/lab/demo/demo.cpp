#include <algorithm>
#include <array>
#include <csignal>
#include <cstdlib>
#include <optional>
#include <span>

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

#include <bookstore/http/problem.hpp>
#include <bookstore/http/server.hpp>
#include <bookstore/http/static_files.hpp>
#include <bookstore/protocol/http_api.hpp>

#include "ctl/shop_api.hpp"
#include "lab/demo/demo_cluster.hpp"
#include "lab/demo/demo_commands.hpp"
#include "lab/demo/demo_customers.hpp"
#include "lab/demo/demo_timeline.hpp"
#include "net/asio.hpp"

namespace bookstore::ctl {
namespace demo {

extern const std::span<const http::StaticFile> page_files; ///< src/web/dist/bookstorectl; see CMakeLists.txt

namespace {

using boost::asio::awaitable;
namespace json = boost::json;

constexpr std::int64_t default_port = 3280;

std::uint16_t port_of(const Options& options) {
    constexpr std::int64_t port_min = 1'024, port_max = 65'535 - 3 * Layout::processes_max;
    return static_cast<std::uint16_t>(options.number("port", default_port, port_min, port_max));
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

// The page

/// Serves the page on loopback.
class PageServer {
public:
    /// `execute`: what people type or click, and its result; none in a replay. All arguments outlive the
    /// server. Throws std::system_error when the port is in use.
    PageServer(const Context& context, const Timeline& timeline,
               std::function<json::object(const std::string& command)> execute)
        : timeline_(timeline),
          execute_(std::move(execute)),
          router_(routes(), {}),
          server_(context.loop, context.scheduler, router_, {}, metrics_),
          address_(server_.listen({"127.0.0.1", port_of(context.options)})) {}

    std::string url() const { return "http://" + net::to_string(address_) + "/"; }

private:
    std::vector<http::Route> routes() {
        using enum http::Verb;
        const http::HtmlPage page(http::content_of(page_files, "lab.html"), {});
        return {
            {get, "/", [page](const http::Request& request) { return page.respond(request); }},
            {get, "/web/{file}",
             [](const http::Request& request) { return http::static_file_response(page_files, request); }},
            {get, "/cluster", [this](const http::Request&) { return cluster(); }},
            {get, "/timeline", [this](const http::Request& request) { return moments(request); }},
            {post, "/command", [this](const http::Request& request) { return command(request); }}};
    }

    http::Response cluster() const {
        json::object cluster = json::parse(timeline_.cluster()).as_object();
        cluster["replay"] = !execute_;
        return http::json_response(json::serialize(cluster));
    }

    http::Response moments(const http::Request& request) const {
        const std::string after(request.parameter("after").value_or("-1"));
        std::int64_t time = 0;
        try {
            time = parse_integer("after", after, -1, INT64_MAX);
        } catch (const UsageError& e) {
            return http::problem(400, e.what());
        }
        return http::Response{200, "application/x-ndjson", {}, timeline_.after(time)};
    }

    /// Only JSON is accepted: browsers do not let pages of other origins send it.
    http::Response command(const http::Request& request) const {
        if (!execute_) return http::problem(409, "A recording cannot be changed.");
        if (!request.header("Content-Type"))
            return http::problem(415, "Content-Type must be application/json.");
        if (auto refusal = roles::refuse_body_type(request, roles::BodyType::json)) return *refusal;
        json::object result;
        try {
            result = execute_(std::string(json::parse(request.body).at("command").as_string()));
        } catch (const UsageError& e) {
            return http::problem(400, e.what());
        } catch (const std::exception&) {
            return http::problem(400, R"(The body must be like {"command": "kill catalog-1"}.)");
        }
        return http::json_response(json::serialize(result));
    }

    const Timeline& timeline_;
    std::function<json::object(const std::string&)> execute_;
    base::Metrics metrics_;
    http::Router router_;
    http::Server server_;
    net::Endpoint address_;
};

// The demo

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
          port_(port_of(context.options)),
          began_(context.scheduler.now()),
          timeline_(describe_cluster(), context.options.setting("record").value_or("")),
          page_(context, timeline_,
                [this](const std::string& command) { return execute(split_words(command)); }),
          cluster_(context, layout_, parse_catalog(context.options.setting("catalog").value_or("lab")),
                   static_cast<std::uint16_t>(port_ + 1),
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
          input_(context.loop) {}

    awaitable<int> run() {
        const std::int64_t customers = context_.options.number("customers", 3, 1, 100);
        const base::Duration time = context_.options.duration("seconds", base::seconds(86'400));
#ifndef __OPTIMIZE__
        print("This build is unoptimised, and so several times slower. For full speed: scripts/build release "
              "bookstored bookstorectl");
#endif
        print("The lab:  " + page_.url() + "\nThe shop: " + shop_url() + "\nThe back office: " + shop_url() +
              "office\nIts settings: " + shop_url() + "office?settings");
        open_in_browser(page_.url());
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
        co_return report();
    }

private:
    /// The first process is a frontend.
    std::string shop_url() const { return "http://127.0.0.1:" + std::to_string(port_ + 1) + "/"; }

    json::object describe_cluster() const {
        json::array processes;
        for (const auto& [role, id] : layout_.processes())
            processes.push_back(json::object{{"role", to_string(role)}, {"id", id}});
        return {{"shop", shop_url()},
                {"began", base::to_iso8601(context_.scheduler.wall_now())},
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
            if (requests_.latest().number != 0) moment["request"] = describe_request();
            timeline_.add(moment);
        }
    }

    json::object describe_process(std::size_t process) const {
        const ProcessView& view = cluster_.processes()[process];
        const Network& network = cluster_.network();
        json::object out{{"name", view.name()},
                         {"running", view.running},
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
        out["checked"] = json::object{{"age_ms", age_ms},    {"bought", counts.bought},
                                      {"sold", counts.sold}, {"under_way", counts.under_way},
                                      {"lost", counts.lost}, {"extra", counts.extra}};
        return out;
    }

    // What people do

    json::object execute(const std::vector<std::string>& words) {
        constexpr base::Duration observed = base::seconds(4);
        if (stopped_) throw UsageError("the demo is ending");
        std::string done;
        try {
            done = commands_.execute(words);
        } catch (const std::runtime_error& e) { // also a port that is in use, or a full disk
            throw UsageError(e.what());
        }
        customers_.take_slowest();
        report_at_ = context_.scheduler.now() + observed;
        return {{"done", done}, {"at_us", time_us()}};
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

    // The end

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
                  (counts.extra == 0 ? "" : ", sold without an order " + number(counts.extra)));
        }
        return counts.lost + counts.extra == 0 ? 0 : 1;
    }

    void print(const std::string& line) {
        if (!context_.json()) context_.out << line << std::endl;
    }

    static constexpr std::size_t shown_max = 2'000; ///< messages of one moment, and changes

    Context& context_;
    const Layout layout_;
    const std::uint16_t port_;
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
    std::optional<base::TimePoint> report_at_; ///< after a command
    bool stopped_ = false;
};

awaitable<int> replay(Context& context, std::string file) {
    const Timeline timeline{std::filesystem::path(file)};
    const PageServer page(context, timeline, nullptr);
    context.out << "The recording: " << page.url() << std::endl;
    open_in_browser(page.url());
    while (!context.interruption.happened())
        static_cast<void>(co_await context.interruption.sleep(base::seconds(3'600)));
    co_return 0;
}

/// Passes a command to a demo that runs.
awaitable<int> command(Context& context) {
    const net::Endpoint page{"127.0.0.1", port_of(context.options)};
    const json::object body{{"command", boost::join(context.options.arguments, " ")}};
    auto request = request_to(http::Verb::post, "/command", json::serialize(body));
    const auto response = co_await context.send(page, std::move(request), context.options.timeout);
    if (!response)
        throw CommandFailed("no demo answers at " + net::to_string(page) + " (" + response.error().message() +
                            "); start one: bookstorectl demo");
    require_success(*response);
    const std::string done = with_json(
        *response, [](const json::value& result) { return std::string(result.at("done").as_string()); });
    if (!context.json()) context.out << printable(done) << "\n";
    co_return 0;
}

awaitable<int> run_demo(Context& context) {
    if (!context.options.arguments.empty()) co_return co_await command(context);
    if (const auto file = context.options.setting("replay")) co_return co_await replay(context, *file);
    Demo demo(context);
    co_return co_await demo.run();
}

constexpr CommandOption demo_options[] = {
    {"layout", "C+O+F", "Catalogs, orders and frontends, 1 to 7 each: 3+3+2."},
    {"catalog", "NAME", "lab (seven books) or classics (about 100, with a checkout): lab."},
    {"customers", "N", "1 to 100: 3."},
    {"port", "PORT", "Of the page: 3280. The processes use the next ones."},
    {"seconds", "N", "Ends by itself."},
    {"logs", "", "Prints the logs of all processes."},
    {"record", "FILE", "Keeps everything that happens."},
    {"replay", "FILE", "Shows a recording instead of a cluster."},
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
        "Ctrl-C ends it; the exit status is 1 if a purchase was lost.\n"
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
        "  stop customers, start customers\n",
    .options = demo::demo_options,
    .arguments_max = 1 + demo::Network::customers,
    .run = &demo::run_demo,
};

} // namespace bookstore::ctl
