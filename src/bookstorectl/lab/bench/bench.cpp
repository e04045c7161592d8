#include <algorithm>
#include <charconv>
#include <cmath>
#include <limits>
#include <memory>
#include <set>

#include <boost/asio/this_coro.hpp>
#include <boost/json/object.hpp>

#include <bookstore/platform/base/limits.hpp>
#include <bookstore/platform/net/loop.hpp>

#include "bookstorectl/lab/bench/workload.hpp"
#include "bookstorectl/replicas.hpp"
#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;
namespace json = boost::json;

// Options

struct BenchPlan {
    Mix mix{};
    std::size_t clients = 16;
    std::optional<double> rate;            ///< requests per second; none: a closed loop
    std::optional<std::uint64_t> requests; ///< ends after so many, if not before
    base::Duration duration{};
    base::Duration warm_up{};
    std::vector<ItemId> items; ///< empty: those that the shop has
    std::uint64_t seed = 0;
};

std::optional<double> parse_rate(const Options& options) {
    constexpr double min = 0.1, max = 1e6;
    const auto given = options.setting("rate");
    if (!given) return std::nullopt;
    double rate = 0;
    const auto [end, failure] = std::from_chars(given->data(), given->data() + given->size(), rate);
    if (failure != std::errc{} || end != given->data() + given->size() || !(rate >= min && rate <= max))
        throw UsageError("--rate=" + *given + ": allowed is 0.1 to 1000000 (requests a second)");
    return rate;
}

/// "7", or "1-1000".
std::vector<ItemId> parse_items(const Options& options) {
    constexpr std::int64_t items_max = 1'000'000;
    constexpr std::int64_t any = std::numeric_limits<std::int64_t>::max() - items_max;
    const auto given = options.setting("items");
    if (!given) return {};
    const std::size_t dash = given->find('-');
    const auto first = parse_integer("--items", given->substr(0, dash), 1, any);
    const auto last = dash == std::string::npos
                          ? first
                          : parse_integer("--items", given->substr(dash + 1), first, first + items_max - 1);
    std::vector<ItemId> items;
    for (auto item = first; item <= last; ++item)
        items.push_back(static_cast<ItemId>(item));
    return items;
}

/// `seed`: unless --seed is given.
BenchPlan parse_plan(const Options& options, std::uint64_t seed) {
    constexpr std::int64_t clients_max = 1024, seconds_max = 86'400;
    constexpr std::int64_t any = std::numeric_limits<std::int64_t>::max();
    BenchPlan plan;
    plan.mix = parse_mix(options.setting("mix").value_or("browse"));
    plan.clients = static_cast<std::size_t>(options.number("clients", 16, 1, clients_max));
    plan.rate = parse_rate(options);
    if (options.has("requests"))
        plan.requests = static_cast<std::uint64_t>(options.number("requests", 0, 1, any));
    plan.duration =
        base::seconds(options.number("seconds", plan.requests ? seconds_max : 10, 1, seconds_max));
    plan.warm_up = base::seconds(options.number("warm-up", 1, 0, seconds_max));
    plan.items = parse_items(options);
    const auto default_seed = static_cast<std::int64_t>(seed % 1'000'000);
    plan.seed = static_cast<std::uint64_t>(options.number("seed", default_seed, 0, any));
    return plan;
}

// Measurements

/// Of one kind of request, or of all.
struct Stats {
    Histogram latency; ///< of answered requests
    std::uint64_t cached = 0;
    std::uint64_t sold_out = 0;
    std::uint64_t refused = 0; ///< 503
    std::uint64_t failed = 0;  ///< no answer, or an unexpected one

    std::uint64_t answered() const { return latency.count(); }
    std::uint64_t all() const { return answered() + refused + failed; }

    void add(const Stats& other) {
        latency.add(other.latency);
        cached += other.cached;
        sold_out += other.sold_out;
        refused += other.refused;
        failed += other.failed;
    }
};

struct Results {
    std::array<Stats, operations.size()> by_operation;
    std::uint64_t unsent = 0;  ///< in an open loop: due, but no client was free before the end
    base::Duration measured{}; ///< without the warm-up

    Stats& of(Operation operation) { return by_operation[static_cast<std::size_t>(operation)]; }
    const Stats& of(Operation operation) const { return by_operation[static_cast<std::size_t>(operation)]; }
    Stats total() const {
        Stats all;
        for (const Stats& stats : by_operation)
            all.add(stats);
        return all;
    }
    double per_second(const Stats& stats) const {
        const auto seconds = std::chrono::duration<double>(measured).count();
        return seconds > 0 ? static_cast<double>(stats.answered()) / seconds : 0;
    }
};

// The clients

/// State that all clients share. Outlives them. Loop thread only.
struct Load {
    Context& context;
    const BenchPlan& plan;
    std::string run;                   ///< unique prefix of the purchases' keys
    std::vector<ItemId> items;         ///< never empty
    std::vector<std::string> topics{}; ///< never empty
    RateSchedule schedule{{}, {}};
    base::TimePoint measured_from{}; ///< requests that are due before are the warm-up
    base::TimePoint until{}; ///< no request that is due later is sent, nor one that is late by a --timeout
    std::uint64_t begun = 0; ///< requests after the warm-up
    base::TimePoint last_answer{};
    bool stopped = false;
    std::optional<http::Response> denied{}; ///< 401 or 403, which ends the run
    Results results{};
};

/// Sends one request at a time, on a connection of its own.
class Client {
public:
    Client(Load& load, std::uint64_t number)
        : load_(load),
          number_(number),
          rng_(load.plan.seed * 1'000'003 + number),
          frontend_(load.context.options.endpoints[number % load.context.options.endpoints.size()]) {}

    awaitable<void> run() {
        constexpr base::Duration pause_after_failure = base::milliseconds(10); // in a closed loop
        const Context& context = load_.context;
        while (const auto due = next_due()) {
            co_await sleep_until(*due);
            if (load_.stopped) co_return;
            const Operation operation = load_.plan.mix.draw(rng_);
            http::ClientRequest request = make_request(operation);
            const auto answer = co_await context.send(frontend_, std::move(request), context.options.timeout);
            if (answer && (answer->status == 401 || answer->status == 403)) {
                load_.denied = *answer;
                load_.stopped = true;
            }
            record(operation, *due, answer);
            if (!answer && !load_.plan.rate) co_await context.pause(pause_after_failure);
        }
    }

private:
    /// Wakes up now and then to see whether the load was stopped.
    awaitable<void> sleep_until(base::TimePoint due) {
        constexpr base::Duration step = base::milliseconds(200);
        auto& scheduler = load_.context.scheduler;
        while (!load_.stopped && scheduler.now() < due)
            co_await net::sleep_until(scheduler, std::min(due, scheduler.now() + step));
    }

    /// None at the end.
    std::optional<base::TimePoint> next_due() {
        const auto now = load_.context.scheduler.now();
        const auto due = load_.stopped ? load_.until : next_worth_sending(now);
        if (due >= load_.until) return std::nullopt;
        if (due < load_.measured_from) return due;
        if (load_.plan.requests && load_.begun == *load_.plan.requests) return std::nullopt;
        ++load_.begun;
        return due;
    }

    /// Skips requests of a warm-up that has ended and, long after the end, all that are left.
    base::TimePoint next_worth_sending(base::TimePoint now) {
        auto due = load_.schedule.next(now);
        while (due < load_.measured_from && now >= load_.measured_from)
            due = load_.schedule.next(now);
        for (; now >= load_.until + load_.context.options.timeout && due < load_.until;
             due = load_.schedule.next(now))
            ++load_.results.unsent;
        return due;
    }

    http::ClientRequest make_request(Operation operation) {
        const ItemId item = load_.items[rng_.below(load_.items.size())];
        if (operation == Operation::buy) {
            const std::string key =
                load_.run + "-" + std::to_string(number_) + "-" + std::to_string(++purchases_);
            // A shop with a checkout takes plain purchases only from its staff.
            return with_token(load_.context, purchase_request({Line{item}}, key));
        }
        if (operation == Operation::lookup) return request_to(http::Verb::get, "/v1/books/" + decimal(item));
        const std::string& topic = load_.topics[rng_.below(load_.topics.size())];
        return request_to(http::Verb::get, "/v1/books?topic=" + http::percent_encode(topic));
    }

    void record(Operation operation, base::TimePoint due, const base::result<http::Response>& answer) {
        if (due < load_.measured_from) return;
        constexpr int ok = 200, created = 201, conflict = 409, unavailable = 503;
        load_.last_answer = load_.context.scheduler.now();
        Stats& stats = load_.results.of(operation);
        const bool sold_out = answer && operation == Operation::buy && answer->status == conflict;
        if (answer && answer->status == unavailable) {
            ++stats.refused;
        } else if (!answer || (answer->status != ok && answer->status != created && !sold_out)) {
            ++stats.failed;
        } else {
            stats.latency.record(load_.last_answer - due);
            if (sold_out) ++stats.sold_out;
            if (answer->header("Bookstore-Source") == "cache") ++stats.cached;
        }
    }

    Load& load_;
    std::uint64_t number_;
    base::Random rng_;
    net::Endpoint frontend_;
    std::uint64_t purchases_ = 0;
};

// Output

std::vector<std::string> table_row(std::string name, const Stats& stats, const Results& results) {
    const Histogram& latency = stats.latency;
    std::vector<std::string> row{std::move(name), std::to_string(stats.answered()),
                                 std::to_string(std::llround(results.per_second(stats))),
                                 milliseconds(latency.mean()) + " ± " + milliseconds(latency.confidence95())};
    for (const double share : {0.5, 0.9, 0.99, 0.999})
        row.push_back(milliseconds(latency.percentile(share)));
    row.push_back(milliseconds(latency.max()));
    for (const std::uint64_t count : {stats.cached, stats.sold_out, stats.refused, stats.failed})
        row.push_back(std::to_string(count));
    return row;
}

std::string to_text(const BenchPlan& plan, const Results& results, const Style& style) {
    std::vector<TextColumn> columns{{""}};
    for (const char* title : {"answered", "a second", "mean, ms", "p50", "p90", "p99", "p99.9", "max",
                              "cached", "sold out", "refused", "failed"})
        columns.push_back({title, Align::right});
    TextTable table(std::move(columns));
    std::size_t rows = 0;
    for (const Operation operation : operations) {
        if (!plan.mix.has(operation)) continue;
        table.add(table_row(std::string(to_string(operation)), results.of(operation), results));
        ++rows;
    }
    if (rows > 1) {
        table.rule();
        table.add(table_row("all", results.total(), results));
    }
    std::string text = table.text(style);
    if (results.unsent > 0)
        text += std::to_string(results.unsent) + " more were due and never sent: the shop, or " +
                std::to_string(plan.clients) + " clients, cannot keep up with that rate\n";
    return text;
}

json::object to_json(const Stats& stats, const Results& results) {
    const auto us = [](base::Duration duration) { return static_cast<double>(duration.count()) / 1e3; };
    const Histogram& latency = stats.latency;
    return {{"answered", stats.answered()},
            {"per_second", results.per_second(stats)},
            {"mean_us", us(latency.mean())},
            {"mean_confidence95_us", us(latency.confidence95())},
            {"p50_us", us(latency.percentile(0.5))},
            {"p90_us", us(latency.percentile(0.9))},
            {"p99_us", us(latency.percentile(0.99))},
            {"p999_us", us(latency.percentile(0.999))},
            {"max_us", us(latency.max())},
            {"cached", stats.cached},
            {"out_of_stock", stats.sold_out},
            {"refused", stats.refused},
            {"failed", stats.failed}};
}

json::object to_json(const BenchPlan& plan, const Results& results) {
    json::object out{{"mix", plan.mix.name},
                     {"clients", plan.clients},
                     {"loop", plan.rate ? "open" : "closed"},
                     {"seed", plan.seed},
                     {"seconds", std::chrono::duration<double>(results.measured).count()}};
    if (plan.rate) {
        out["rate"] = *plan.rate;
        out["unsent"] = results.unsent;
    }
    for (const Operation operation : operations)
        if (plan.mix.has(operation)) out[to_string(operation)] = to_json(results.of(operation), results);
    out["all"] = to_json(results.total(), results);
    return out;
}

void report(Context& context, const Load& load) {
#ifndef __OPTIMIZE__
    context.err << "This build is unoptimised: its figures are several times worse than a release build's.\n";
#endif
    if (context.json()) {
        context.print_json(to_json(load.plan, load.results));
        return;
    }
    if (context.interactive) context.out << "\r\x1b[K";
    const std::string loop =
        load.plan.rate ? "open loop at " + std::to_string(std::llround(*load.plan.rate)) + " a second, " : "";
    context.out << load.plan.mix.name << ": " << loop << load.plan.clients << " clients, "
                << load.items.size() << " books, seed " << load.plan.seed << "\n"
                << to_text(load.plan, load.results, context.style);
}

// The command

/// Takes the topics, and unless --items is given the items, from the shop's first page of books.
awaitable<void> choose_books(Context& context, Load& load) {
    const http::Response response =
        co_await fetch(context.shop, "/v1/books?limit=" + std::to_string(base::limits::page_books_max));
    std::set<std::string> topics;
    for (const Book& book : parse<Page>(response).books) {
        if (load.plan.items.empty()) load.items.push_back(book.id);
        topics.insert(book.topic);
    }
    if (topics.empty()) throw CommandFailed("the shop has no books: add some with POST /v1/books");
    load.topics.assign(topics.begin(), topics.end());
}

/// Shows the progress until the time is up or the user interrupts it.
awaitable<void> watch(Context& context, Load& load, const TaskGroup& clients) {
    std::uint64_t before = 0;
    while (!clients.idle()) {
        const bool interrupted = co_await context.interruption.sleep(base::seconds(1));
        if (interrupted) load.stopped = true;
        if (interrupted || context.scheduler.now() >= load.until) co_return;
        if (!context.live()) continue;
        const Stats total = load.results.total();
        if (context.scheduler.now() < load.measured_from)
            context.out << "\rwarming up";
        else
            context.out << "\r" << total.all() << " requests, " << total.all() - before
                        << " in the last second, " << total.refused << " refused, " << total.failed
                        << " failed";
        context.out << "\x1b[K" << std::flush;
        before = total.all();
    }
}

awaitable<int> bench(Context& context) {
    const BenchPlan plan = parse_plan(context.options, context.random.next());
    Load load{context, plan, "bench-" + context.random.uuid().substr(0, 8), plan.items};
    co_await choose_books(context, load);

    const auto start = context.scheduler.now();
    load.schedule = RateSchedule(start, plan.rate);
    load.measured_from = start + plan.warm_up;
    load.until = load.measured_from + plan.duration;
    std::vector<std::unique_ptr<Client>> clients;
    TaskGroup tasks(co_await boost::asio::this_coro::executor);
    for (std::uint64_t number = 0; number < plan.clients; ++number) {
        clients.push_back(std::make_unique<Client>(load, number));
        const auto task = [client = clients.back().get()] { return client->run(); };
        tasks.start(task);
    }
    co_await watch(context, load, tasks);
    co_await tasks.wait();
    if (load.denied) require_success(*load.denied);
    load.results.measured = std::max(load.last_answer - load.measured_from, base::Duration{});
    report(context, load);
    const Stats total = load.results.total();
    co_return total.answered() > 0 && total.failed == 0 && load.results.unsent == 0 ? 0 : 1;
}

constexpr CommandOption bench_options[] = {
    {"mix", "NAME",
     "lookup, search, buy; or browse (5 % buy), shop (20 %),\norder (50 %), after TPC-W's; or buy:N for N % "
     "purchases\nand otherwise lookups. Default: browse."},
    {"clients", "N", "Number of clients, each with a connection of its own: 16."},
    {"rate", "N",
     "Requests a second, whatever the shop does. Latencies count\nfrom the time when a request is due. "
     "Without --rate, each\nclient sends the next request when it has its answer."},
    {"seconds", "N", "Duration: 10."},
    {"requests", "N", "Ends after N requests."},
    {"warm-up", "N", "Seconds before the measurement: 1."},
    {"items", "N[-M]",
     "Looks up and buys only these; one book is a hot item.\nDefault: the shop's first thousand."},
    {"seed", "N", "Draws the same requests again."},
};

} // namespace

extern const Command bench_command{
    .name = "bench",
    .synopsis = "[--mix=NAME] ...",
    .summary = "Measures latencies and throughput.",
    .details =
        "Looks up, searches and buys at random, through all frontends given, and prints how many requests\n"
        "were answered per second and how long they took, in milliseconds: the mean with its 95 %\n"
        "confidence interval, and percentiles. The purchases are real: stock goes down, orders stay.\n"
        "With a --rate that the shop cannot keep up with, latencies grow as long as it runs, as they would\n"
        "for buyers. Ctrl-C ends it early. In a shop with a checkout, purchases need --admin-secret-file.\n"
        "\nExit status: 0 no request failed (503 and out of stock are answers), 1 some failed, or were\n"
        "never sent.\n",
    .options = bench_options,
    .run = &bench,
};

} // namespace bookstore::ctl
