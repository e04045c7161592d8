#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <format>
#include <fstream>
#include <limits>
#include <memory>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "bookstorectl/lab/torture/check_history.hpp"
#include "bookstorectl/lab/torture/torture_checkouts.hpp"
#include "bookstorectl/lab/torture/torture_clients.hpp"
#include "bookstorectl/lab/torture/torture_faults.hpp"
#include "bookstorectl/replicas.hpp"
#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl {
namespace torture {
namespace {

using boost::asio::awaitable;
namespace json = boost::json;

// Options

struct TorturePlan {
    std::size_t clients = 0;
    std::optional<std::size_t> checkouts; ///< none: it depends on the shop
    std::size_t items = 0;
    base::Duration duration{};
    std::uint64_t seed = 0;
    FaultPlan faults;
};

std::string parse_shell_command(const Options& options, std::string_view name, bool has_peer = false) {
    std::string command = options.setting(name).value_or("");
    if (options.has(name) && command.empty())
        throw UsageError("--" + std::string(name) + "=: allowed is a shell command");
    check_placeholders(name, command, has_peer);
    return command;
}

void require_both(const Options& options, std::string_view one, std::string_view other) {
    if (options.has(one) == options.has(other)) return;
    const auto& [given, missing] = options.has(one) ? std::pair(one, other) : std::pair(other, one);
    throw UsageError("--" + std::string(given) + ": --" + std::string(missing) +
                     " is missing, which undoes it");
}

FaultPlan parse_faults(const Options& options) {
    FaultPlan faults;
    const auto parse_kind = [&](FaultKind kind, std::string_view cause, std::string_view undo) {
        const bool has_peer = kind == FaultKind::cut_link;
        FaultCommands commands{kind, parse_shell_command(options, cause, has_peer),
                               parse_shell_command(options, undo, has_peer)};
        require_both(options, cause, undo);
        if (options.has(cause)) faults.kinds.push_back(std::move(commands));
    };
    parse_kind(FaultKind::kill, "kill-command", "start-command");
    parse_kind(FaultKind::pause, "pause-command", "continue-command");
    parse_kind(FaultKind::pause_machine, "pause-machine-command", "resume-machine-command");
    parse_kind(FaultKind::cut_link, "cut-link-command", "mend-link-command");
    parse_kind(FaultKind::close_port, "close-port-command", "open-port-command");
    if (options.has("crash-loops")) parse_kind(FaultKind::crash_loop, "kill-command", "start-command");
    faults.save_disk = parse_shell_command(options, "save-disk-command");
    faults.restore_disk = parse_shell_command(options, "restore-disk-command");
    if (faults.save_disk.empty() != faults.restore_disk.empty())
        throw UsageError("--save-disk-command and --restore-disk-command: allowed is both or none");
    faults.interval = options.duration("fault-interval", faults.interval);
    faults.all_at_once = options.has("all-at-once");
    for (const std::string option : {"all-at-once", "crash-loops", "save-disk-command"})
        if (options.has(option) && !faults.kills())
            throw UsageError("--" + option + ": needs --kill-command and --start-command");
    return faults;
}

/// `seed`: unless --seed is given.
TorturePlan parse_plan(const Options& options, std::uint64_t seed) {
    constexpr std::int64_t any = std::numeric_limits<std::int64_t>::max();
    TorturePlan plan;
    if (options.has("checkouts"))
        plan.checkouts =
            static_cast<std::size_t>(options.number("checkouts", 0, 0, Checkouts::customers_max));
    plan.clients = static_cast<std::size_t>(options.number("clients", 16, plan.checkouts > 0u ? 0 : 1, 256));
    plan.items = static_cast<std::size_t>(options.number("items", 12, 1, 100));
    plan.duration = base::seconds(options.number("seconds", 60, 1, 3600));
    const auto default_seed = static_cast<std::int64_t>(seed % 1'000'000);
    plan.seed = static_cast<std::uint64_t>(options.number("seed", default_seed, 0, any));

    plan.faults = parse_faults(options);
    plan.faults.seed = plan.seed;
    return plan;
}

// Preparation

/// All processes: the replicas, as a frontend knows them, and the given frontends, which must all answer.
awaitable<std::vector<Target>> find_targets(Context& context) {
    std::vector<Target> targets;
    const auto replicas = co_await find_replicas(context);
    for (const ReplicaAddress& replica : replicas)
        targets.push_back({replica.role, replica.id, replica.endpoint});
    for (const net::Endpoint& endpoint : context.options.endpoints) {
        std::vector<net::Endpoint> only{endpoint};
        ShopClient frontend(context.http, context.scheduler, std::move(only), context.options.timeout);
        const http::Response response = co_await fetch(frontend, "/v1/status");
        const auto id = with_json(response, [](const json::value& status) {
            return status.at("frontend").at("id").to_number<unsigned>();
        });
        targets.push_back({"frontend", id, endpoint});
    }
    co_return targets;
}

/// Adds books on the topic "torture", with `run` in their titles, and records that. Returns their numbers, in
/// order.
awaitable<std::vector<verify::Item>> add_books(Context& context, Recorder& recorder, std::size_t count,
                                               std::string run) {
    constexpr std::int64_t stock = 30;
    std::vector<verify::Item> items;
    for (std::size_t i = 1; i <= count; ++i) {
        const Book book{.title = run + " " + std::to_string(i),
                        .topic = "torture",
                        .cost = static_cast<std::int64_t>(100 * i),
                        .stock = stock};
        auto request = request_to(http::Verb::post, "/v1/books", json::serialize(new_book_json(book)));
        const Instant call = recorder.now();
        const http::Response response = co_await context.shop.send(std::move(request), Repeat::if_refused);
        require_success(response);
        verify::Add added{.shown = {stock, book.cost}, .outcome = verify::Add::Outcome::done};
        added.item = number(parse<Book>(response).id);
        items.push_back(added.item);
        recorder.add(0, call, added);
    }
    std::ranges::sort(items);
    co_return items;
}

// Effects on clients

constexpr Instant second = 1'000'000'000, millisecond = 1'000'000;

/// "812 ms", "1.20 s"
std::string time_text(Instant time) {
    if (time < second) return std::format("{} ms", time / millisecond);
    return std::format("{:.2f} s", static_cast<double>(time) / 1e9);
}

/// Without the entries for the beginning and the end of the run.
std::size_t answers(const Calls& calls, const Recorder& recorder) {
    return calls.answered.count() - (recorder.ended == 0 ? 1 : 2);
}

/// A kind of call that the run makes.
struct Measured {
    std::string name, key; ///< for people, and for JSON
    const Calls& calls;
};
using Measures = std::vector<Measured>;

std::size_t errors(const Measures& measures, Instant from, Instant to) {
    std::size_t sum = 0;
    for (const Measured& one : measures)
        sum += one.calls.failed.count(from, to);
    return sum;
}

/// A fault without recovery lasts to the end.
Instant end_of(const Fault& fault, const Recorder& recorder) {
    return fault.recovered == 0 ? recorder.ended : fault.recovered;
}

/// "12 s  1204 buys and 2411 reads answered, 14 not; longest gap 812 ms; kill catalog-1"
std::string progress_line(const Recorder& recorder, const Measures& measures, const FaultInjector& injector) {
    const Instant now = recorder.now();
    Instant gap = 0;
    std::string counts;
    for (const Measured& one : measures) {
        const Timeline& answered = one.calls.answered;
        gap = std::max({gap, answered.longest_gap(recorder.began, now), now - answered.last()});
        if (!counts.empty()) counts += &one == &measures.back() ? " and " : ", ";
        counts += std::to_string(answers(one.calls, recorder)) + " " + one.name;
    }
    const std::string current = injector.current();
    return time_text((now - recorder.began) / second * second) + "  " + counts + " answered, " +
           std::to_string(errors(measures, recorder.began, now)) + " not; longest gap " + time_text(gap) +
           (current.empty() ? "" : "; " + current);
}

std::string fault_table(const Recorder& recorder, const Measures& measures, const std::vector<Fault>& faults,
                        const Style& style) {
    std::vector<TextColumn> columns{{"at", Align::right}, {"fault", Align::left}};
    for (const Measured& one : measures)
        columns.push_back({"gap in " + one.key, Align::right});
    columns.push_back({"errors", Align::right});
    columns.push_back({"recovered after", Align::right});
    TextTable table(std::move(columns));
    const auto add = [&](Instant at, std::string what, Instant from, Instant to, std::string recovered) {
        std::vector<std::string> row{time_text(at - recorder.began), std::move(what)};
        for (const Measured& one : measures)
            row.push_back(time_text(one.calls.answered.longest_gap(from, to)));
        row.push_back(std::to_string(errors(measures, from, to)));
        row.push_back(std::move(recovered));
        table.add(std::move(row));
    };
    for (const Fault& fault : faults)
        add(fault.began, fault.kind + " " + fault.process + (fault.leader ? " (leader)" : ""), fault.began,
            end_of(fault, recorder),
            fault.recovered == 0 ? "never" : time_text(fault.recovered - fault.began));
    if (!faults.empty()) table.rule();
    add(recorder.ended, "all", recorder.began, recorder.ended, "");
    return table.text(style);
}

std::string purchases_line(const Recorder& recorder) {
    return std::to_string(answers(recorder.buys, recorder)) + " buys answered (" +
           std::to_string(recorder.sold_out) + " out of stock), " +
           std::to_string(answers(recorder.reads, recorder)) + " reads, " + std::to_string(recorder.changes) +
           " changes\n";
}

/// "checkouts: 12 unpaid orders, ..., 3 erasures; longest gap 812 ms". The fault drills read it.
std::string checkouts_line(const Recorder& recorder, const json::object& steps) {
    std::string counts;
    for (const auto& step : steps)
        counts += (counts.empty() ? "" : ", ") + serialize(step.value()) + " " + std::string(step.key());
    std::ranges::replace(counts, '_', ' ');
    const Instant gap = recorder.checkouts.answered.longest_gap(recorder.began, recorder.ended);
    return "checkouts: " + counts + "; longest gap " + std::to_string(gap / millisecond) + " ms\n";
}

json::object to_json(const Recorder& recorder, const Measures& measures, const std::vector<Fault>& faults) {
    json::array rows;
    for (const Fault& fault : faults) {
        const Instant end = end_of(fault, recorder);
        json::object row{{"at_ms", (fault.began - recorder.began) / millisecond},
                         {"kind", fault.kind},
                         {"process", fault.process},
                         {"leader", fault.leader}};
        for (const Measured& one : measures)
            row["gap_in_" + one.key + "_ms"] = one.calls.answered.longest_gap(fault.began, end) / millisecond;
        row["errors"] = errors(measures, fault.began, end);
        row["whole_after_ms"] = nullptr;
        if (fault.recovered != 0) row["whole_after_ms"] = (fault.recovered - fault.began) / millisecond;
        rows.push_back(std::move(row));
    }
    json::object out;
    for (const Measured& one : measures)
        out[one.key] = {
            {"answered", answers(one.calls, recorder)},
            {"failed", one.calls.failed.count()},
            {"longest_gap_ms", one.calls.answered.longest_gap(recorder.began, recorder.ended) / millisecond}};
    out["changes"] = recorder.changes;
    out["faults"] = std::move(rows);
    out["wrong_answers"] = recorder.wrong_count();
    out["wrong"] = json::array(recorder.wrong().begin(), recorder.wrong().end());
    return out;
}

// The run

/// The file that an option names, opened at the start, so that a wrong name does not waste a run. Closed when
/// the option is not given.
std::ofstream open_output(const Options& options, const std::string& option) {
    std::ofstream out;
    const std::string file = options.setting(option).value_or("");
    if (file.empty()) return out;
    out.open(file);
    if (!out)
        throw UsageError("--" + option + "=" + file + ": " + std::strerror(errno) +
                         "; allowed is a file that can be written");
    return out;
}

class Torture {
public:
    explicit Torture(Context& context)
        : context_(context),
          plan_(parse_plan(context.options, context.random.next())),
          history_out_(open_output(context.options, "history")),
          report_out_(open_output(context.options, "report")),
          requests_out_(open_output(context.options, "requests")),
          recorder_(context.scheduler),
          load_{context, recorder_, "torture-" + context.random.uuid().substr(0, 8), {}},
          checkouts_(load_),
          client_tasks_(context.loop.get_executor()),
          fault_tasks_(context.loop.get_executor()) {
        if (requests_out_.is_open()) load_.requests = &requests_out_;
    }

    awaitable<int> run() {
        std::vector<Target> targets;
        if (plan_.faults.any()) targets = co_await find_targets(context_);
        FaultInjector injector(context_, plan_.faults, std::move(targets), recorder_);
        co_await prepare();
        co_await run_under_faults(injector);
        co_return co_await check_run(injector);
    }

private:
    awaitable<void> prepare() {
        co_await checkouts_.prepare(plan_.checkouts, plan_.seed);
        std::string line =
            "seed " + std::to_string(plan_.seed) + ": " + std::to_string(plan_.clients) + " clients";
        if (plan_.clients > 0) {
            load_.items = co_await add_books(context_, recorder_, plan_.items, load_.run);
            line += " on " + std::to_string(plan_.items) + " books, the first is " +
                    std::to_string(load_.items.front());
            measures_.push_back({"buys", "buys", recorder_.buys});
            measures_.push_back({"reads", "reads", recorder_.reads});
        }
        if (checkouts_.customers() > 0) {
            line += "; " + std::to_string(checkouts_.customers()) + " customers check out";
            measures_.push_back({"steps of checkouts", "checkouts", recorder_.checkouts});
        }
        print(line);
    }

    awaitable<void> run_under_faults(FaultInjector& injector) {
        recorder_.begin();
        std::vector<std::unique_ptr<Client>> clients;
        for (std::uint64_t number = 1; number <= plan_.clients; ++number) {
            const base::Random rng(plan_.seed * 1'000'003 + number);
            clients.push_back(std::make_unique<Client>(load_, number, rng));
            const auto task = [client = clients.back().get()] { return client->run(); };
            client_tasks_.start(task);
        }
        checkouts_.start(client_tasks_);
        injector.start(fault_tasks_);
        co_await wait_for_end(injector);
        recorder_.finish();
        load_.stopped = true;
        load_.resolve_until = context_.scheduler.now() + Load::resolving_time_max;
        co_await client_tasks_.wait();
        co_await fault_tasks_.wait();
        co_await checkouts_.check();
    }

    /// Until the time is up and every process has recovered; and a moment longer, because what clients see
    /// then belongs to the history. When the run ends early, it still waits for the recovery.
    awaitable<void> wait_for_end(FaultInjector& injector) {
        const base::TimePoint end = context_.scheduler.now() + plan_.duration;
        bool ended = false;
        while (!ended) {
            ended = fault_tasks_.idle() && context_.scheduler.now() >= end;
            if ((is_interrupted() || recorder_.full()) && fault_tasks_.idle()) break;
            const base::Duration left = end - context_.scheduler.now();
            base::Duration step = base::seconds(1);
            if (left > base::Duration{}) step = std::min(left, step);
            co_await sleep(step);
            if (is_interrupted() || recorder_.full() || context_.scheduler.now() >= end) injector.stop();
            print_progress(injector);
        }
        if (context_.live()) context_.out << "\r\x1b[K";
    }

    /// Also when the output cannot be written any more.
    bool is_interrupted() const { return context_.interruption.happened() || !context_.out; }

    /// Ends early when interrupted, but not when that happened before.
    awaitable<void> sleep(base::Duration time) {
        if (context_.interruption.happened())
            co_await context_.pause(time);
        else
            co_await context_.interruption.sleep(time);
    }

    void print_progress(const FaultInjector& injector) {
        if (context_.json()) return;
        const std::string line = progress_line(recorder_, measures_, injector);
        context_.out << (context_.interactive ? "\r" + line + "\x1b[K" : line + "\n") << std::flush;
    }

    awaitable<int> check_run(const FaultInjector& injector) {
        context_.interruption.rearm(); // an interrupted run is checked, too; another Ctrl-C ends the check
        print("\n" + fault_table(recorder_, measures_, injector.faults(), context_.style) +
              (plan_.clients > 0 ? purchases_line(recorder_) : "") +
              (checkouts_.customers() > 0 ? checkouts_line(recorder_, checkouts_.steps()) : ""));
        for (const std::string& wrong : recorder_.wrong())
            print(context_.style.red("wrong answer") + "  " + printable(wrong));
        if (!injector.failure().empty())
            print(context_.style.yellow("fault not undone") + "  " + printable(injector.failure()));
        if (!checkouts_.trouble().empty())
            print(context_.style.yellow("checkout not finished") + "  " + printable(checkouts_.trouble()));
        const std::string trouble = injector.failure().empty() ? checkouts_.trouble() : injector.failure();
        const int audited = co_await audit();
        const int checked = check_recorded_history();
        const bool violated = recorder_.wrong_count() > 0 || audited == 1 || checked == 1;
        const bool undecided = !trouble.empty() || audited == 3 || checked == 3;
        const std::string result = violated ? "violation" : undecided ? "undecided" : "clean";
        if (context_.json()) {
            json::object out = to_json(recorder_, measures_, injector.faults());
            if (checkouts_.customers() > 0) out["checkouts"].as_object()["steps"] = checkouts_.steps();
            out["seed"] = plan_.seed;
            out["trouble"] = trouble;
            out["result"] = result;
            context_.print_json(out);
        } else {
            context_.out << "torture: " << context_.style.bold(result) << "\n";
        }
        if (!write_errors_.empty()) throw CommandFailed("a file could not be written" + write_errors_);
        co_return violated ? 1 : undecided ? 3 : 0;
    }

    awaitable<int> audit() {
        try {
            co_return co_await audit_command.run(context_);
        } catch (const CommandFailed& e) {
            print(context_.style.yellow("no audit") + "  " + e.what());
        }
        co_return 3;
    }

    int check_recorded_history() {
        verify::History history = recorder_.take_history();
        std::ranges::stable_sort(history, {}, &verify::Operation::call);
        if (history_out_.is_open()) verify::write(history_out_, history);
        check_written(history_out_, "history");
        check_written(requests_out_, "requests");
        const verify::Report report = verify::check(history);
        if (report_out_.is_open()) report_out_ << verify::draw(history, report);
        check_written(report_out_, "report");
        return print_report(context_, report);
    }

    void check_written(std::ofstream& out, std::string_view option) {
        if (out.is_open() && !out.flush())
            write_errors_ += "; --" + std::string(option) + "=" +
                             context_.options.setting(option).value_or("") + ": " + std::strerror(errno);
    }

    void print(const std::string& line) {
        if (!context_.json()) context_.out << line << "\n" << std::flush;
    }

    Context& context_;
    TorturePlan plan_;
    std::ofstream history_out_, report_out_, requests_out_;
    std::string write_errors_;
    Recorder recorder_;
    Load load_;
    Checkouts checkouts_;
    Measures measures_;
    TaskGroup client_tasks_, fault_tasks_;
};

awaitable<int> torture_shop(Context& context) {
    Torture torture(context);
    co_return co_await torture.run();
}

constexpr CommandOption torture_options[] = {
    {"clients", "N", "Number of clients: 16. May be 0 with --checkouts."},
    {"checkouts", "N",
     "Number of customers who check out, at most 16: 4 in a\nshop with the stand-in for Stripe, otherwise "
     "0."},
    {"seconds", "N", "Duration: 60."},
    {"items", "N", "Number of books, which it adds itself: 12."},
    {"seed", "N", "Draws the same operations and faults again."},
    {"kill-command", "COMMAND",
     "Shell command that kills a process, e.g.\n'ssh {host} systemctl kill -s KILL bookstored@{name}'"},
    {"start-command", "COMMAND", "Starts it again."},
    {"pause-command", "COMMAND", "Pauses a process, e.g. with -s STOP."},
    {"continue-command", "COMMAND", "Lets it continue."},
    {"pause-machine-command", "COMMAND", "Pauses a machine, so that its clocks stop."},
    {"resume-machine-command", "COMMAND", "Lets it continue."},
    {"cut-link-command", "COMMAND", "Drops everything between {host} and {peer-host}."},
    {"mend-link-command", "COMMAND", "Undoes that."},
    {"close-port-command", "COMMAND", "Refuses calls to a process, which still calls out."},
    {"open-port-command", "COMMAND", "Undoes that."},
    {"save-disk-command", "COMMAND", "Copies the data of a killed replica."},
    {"restore-disk-command", "COMMAND", "Puts that copy back, some faults later."},
    {"crash-loops", "", "Sometimes kills a process soon after each start."},
    {"all-at-once", "", "Sometimes kills every process at the same time."},
    {"fault-interval", "SECONDS", "Mean time between two faults of one group: 2."},
    {"history", "FILE", "Writes what clients saw, for check-history."},
    {"requests", "FILE",
     "Writes a line for each request: start and end in ns,\nmethod, and answered, refused or unknown."},
    {"report", "FILE.svg", "Draws the first violation, or writes that there is none."},
    {"wait", "SECONDS", "For a quiet moment to audit in, at most: 30."},
    {"secret-file", "FILE", "The cluster's credential, when it has one."},
};

} // namespace
} // namespace torture

extern const Command torture_command{
    .name = "torture",
    .synopsis = "[--seconds=N] ...",
    .summary = "Checks a shop's promises under load and faults.",
    .details =
        "Clients buy, read and change books of their own, on the topic \"torture\", through all frontends,\n"
        "and record what they see. Meanwhile the given shell commands cause faults at random;\n"
        "{role} {id} {name} {host} {port} {address} are filled in. Each fault is undone soon. A group never\n"
        "loses more than a minority at a time, unless --all-at-once is given. Without commands there are no\n"
        "faults. Then it shows the effect of each fault on the clients, audits the shop, and checks that an\n"
        "order of all operations explains every answer. Ctrl-C ends it early, and undoes what is left.\n"
        "The books stay. Adding and changing them needs --admin-secret-file when the shop has that.\n"
        "\nWith --checkouts, orders are also paid, corrected, shipped, returned and cancelled. Each "
        "answered\n"
        "step must show at once in the order and the stock, and exactly once in the journal. These orders\n"
        "cause mail, and count in reports. Stripe is used only if --config names a stand-in on this host.\n"
        "\nExit status: 0 clean, 1 something is wrong, 2 bad usage, 3 undecided.\n",
    .options = torture::torture_options,
    .run = &torture::torture_shop,
};

} // namespace bookstore::ctl
