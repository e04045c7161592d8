// The client of the original system: a customer who searches, looks up and buys at random, and a supplier who
// restocks.
#include <algorithm>
#include <iterator>
#include <utility>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl {
namespace {

using boost::asio::awaitable;

/// One request and its outcome.
struct Event {
    enum class Kind { success, notice, failure };

    Kind kind = Kind::success;
    std::string subject; ///< a topic or a title
    std::string result;
    std::string_view action{}; ///< "buy"
    base::Duration took{};
};

std::string in_stock(const Book& book) {
    return book.stock == 0 ? "none left" : std::to_string(book.stock) + " in stock";
}

class Simulation {
public:
    explicit Simulation(Context& context) : context_(context) {}

    /// A customer's next request.
    awaitable<Event> visit() {
        static constexpr std::pair<std::string_view, Request> requests[] = {
            {"search", &Simulation::search}, {"lookup", &Simulation::lookup}, {"buy", &Simulation::buy}};
        if (books_.empty()) return run("search", &Simulation::list);
        const auto& [action, request] = requests[context_.random.below(std::size(requests))];
        return run(action, request);
    }

    /// Adds copies of a random book.
    awaitable<Event> restock() { return run("restock", &Simulation::add_copies); }

    /// False once the shop has refused our credential.
    bool may_restock() const { return may_restock_; }

private:
    using Request = awaitable<Event> (Simulation::*)(Book book);

    Book random_book() { return books_.empty() ? Book{} : books_[context_.random.below(books_.size())]; }

    /// Measures the request, and turns an exception into an event.
    awaitable<Event> run(std::string_view action, Request request) {
        const Book book = random_book();
        const base::TimePoint began = context_.scheduler.now();
        Event event;
        try {
            awaitable<Event> pending = (this->*request)(book);
            event = co_await std::move(pending);
        } catch (const CommandFailed& e) {
            event.kind = Event::Kind::failure;
            event.subject = book.id == ItemId{} ? "all" : book.title;
            event.result = e.what();
        }
        event.subject = printable(event.subject);
        event.action = action;
        event.took = context_.scheduler.now() - began;
        co_return event;
    }

    awaitable<Event> list(Book) {
        decimals_ = co_await fetch_decimals(context_.shop);
        const http::Response response = co_await fetch(context_.shop, "/v1/books?limit=1000");
        books_ = parse<Page>(response).books;
        if (books_.empty()) co_return Event{Event::Kind::notice, "all", "the shop has no books"};
        co_return Event{Event::Kind::success, "all", std::to_string(books_.size()) + " books"};
    }

    awaitable<Event> search(Book book) {
        const http::Response response =
            co_await fetch(context_.shop, "/v1/books?limit=1000&topic=" + http::percent_encode(book.topic));
        const std::size_t found = parse<Page>(response).books.size();
        co_return Event{Event::Kind::success, book.topic,
                        std::to_string(found) + (found == 1 ? " book" : " books")};
    }

    awaitable<Event> lookup(Book book) {
        const http::Response response = co_await fetch(context_.shop, "/v1/books/" + decimal(book.id));
        const Book found = parse<Book>(response);
        co_return Event{Event::Kind::success, found.title,
                        amount(found.cost, decimals_) + ", " + in_stock(found)};
    }

    awaitable<Event> buy(Book book) {
        std::vector<Line> lines{Line{book.id, 1}};
        std::string key = context_.random.uuid();
        const http::Response response = co_await send_purchase(context_, std::move(lines), std::move(key));
        if (response.status == 409) co_return Event{Event::Kind::notice, book.title, "out of stock"};
        require_success(response);
        const Order order = parse<Order>(response);
        co_return Event{Event::Kind::success, book.title,
                        "bought for " + amount(order.total, decimals_) + ", order " + decimal(order.number)};
    }

    awaitable<Event> add_copies(Book book) {
        constexpr std::int64_t copies = 2;
        if (book.id == ItemId{}) co_return Event{Event::Kind::notice, "all", "nothing to restock"};
        const http::Response response = co_await change_book(context_, book.id, "delta", copies);
        if (response.status == 401 || response.status == 403) may_restock_ = false;
        require_success(response);
        co_return Event{Event::Kind::success, book.title,
                        std::to_string(copies) + " more copies, " + in_stock(parse<Book>(response))};
    }

    Context& context_;
    std::vector<Book> books_; ///< as they were at the beginning; only ids, titles and topics are used
    int decimals_ = 0;        ///< of the currency; known when there are books
    bool may_restock_ = true;
};

struct EventCounters {
    std::int64_t successes = 0, notices = 0, failures = 0;
    base::Duration took{}, longest{};

    void add(const Event& event) {
        ++(event.kind == Event::Kind::success  ? successes
           : event.kind == Event::Kind::notice ? notices
                                               : failures);
        took += event.took;
        longest = std::max(longest, event.took);
    }
    std::int64_t all() const { return successes + notices + failures; }
};

/// "12:00:05  buy      RPCs for Dummies      bought for 2.00, order 17  3.1 ms"
std::string to_text(const Event& event, const std::string& at, const Style& style) {
    constexpr std::size_t action_width = 7, subject_width = 50, result_width = 30;
    const std::string result = padded(event.result, result_width);
    const std::string coloured = event.kind == Event::Kind::failure  ? style.red(result)
                                 : event.kind == Event::Kind::notice ? style.yellow(result)
                                 : event.action == "buy"             ? style.green(result)
                                                                     : result;
    return style.dim(at.substr(11, 8)) + "  " + style.bold(padded(event.action, action_width)) + "  " +
           padded(event.subject, subject_width) + "  " + coloured + "  " +
           style.dim(milliseconds(event.took, 1) + " ms") + "\n";
}

std::string to_json(const Event& event, const std::string& at) {
    const auto took_us = std::chrono::duration_cast<std::chrono::microseconds>(event.took).count();
    return boost::json::serialize(boost::json::object{{"at", at},
                                                      {"action", event.action},
                                                      {"subject", event.subject},
                                                      {"result", event.result},
                                                      {"ok", event.kind != Event::Kind::failure},
                                                      {"took_us", took_us}}) +
           "\n";
}

/// Flushes each line, so that an interruption never leaves half a line.
void print(Context& context, EventCounters& counters, const Event& event) {
    counters.add(event);
    const std::string at = base::to_iso8601(context.scheduler.wall_now());
    context.out << (context.json() ? to_json(event, at) : to_text(event, at, context.style)) << std::flush;
}

std::string summary(const EventCounters& counters) {
    return std::to_string(counters.all()) + " requests: " + std::to_string(counters.successes) + " served, " +
           std::to_string(counters.notices) + " out of stock, " + std::to_string(counters.failures) +
           " failed; " + milliseconds(counters.took / std::max<std::int64_t>(1, counters.all()), 1) +
           " ms on average, " + milliseconds(counters.longest, 1) + " ms at most";
}

awaitable<int> simulate(Context& context) {
    constexpr std::int64_t requests_max = 1'000'000'000;
    const base::Duration interval = context.options.duration("interval", base::seconds(5));
    const std::int64_t count = context.options.number("count", 0, 1, requests_max);
    const std::int64_t restock_every = context.options.number("restock-every", 3, 0, requests_max);
    if (context.options.has("seed"))
        context.random =
            base::Random(static_cast<std::uint64_t>(context.options.number("seed", 0, 0, INT64_MAX)));

    Simulation simulation(context);
    EventCounters counters;
    for (std::int64_t visits = 1;; ++visits) {
        const Event visit = co_await simulation.visit();
        print(context, counters, visit);
        if (restock_every > 0 && visits % restock_every == 0 && simulation.may_restock()) {
            const Event restock = co_await simulation.restock();
            print(context, counters, restock);
        }
        if (visits == count || !context.out) break; // the reader of a pipe may be gone
        const bool interrupted = co_await context.interruption.sleep(interval);
        if (interrupted) break;
    }
    if (!context.json()) context.out << context.style.bold(summary(counters)) << "\n" << std::flush;
    co_return counters.failures < counters.all() ? 0 : 1;
}

constexpr CommandOption simulate_options[] = {
    {"interval", "SECONDS", "Between two requests: 5."},
    {"count", "N", "Ends after N requests."},
    {"restock-every", "N", "Restocks after every N requests: 3. 0: never."},
    {"seed", "N", "Makes the same choices as another run with that seed."},
};

} // namespace

extern const Command simulate_command{
    .name = "simulate",
    .synopsis = "[--count=N]",
    .summary = "Searches, looks up and buys at random.",
    .details =
        "Does what the original's client does: every few seconds a random search, lookup or purchase, and\n"
        "now and then two more copies of a random book. Ends at Ctrl-C, with a summary. Failures are shown\n"
        "and do not end it; the exit status is 1 when every request failed.\n",
    .options = simulate_options,
    .run = &simulate,
};

} // namespace bookstore::ctl
