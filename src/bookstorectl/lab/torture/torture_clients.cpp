#include "bookstorectl/lab/torture/torture_clients.hpp"

#include <algorithm>
#include <array>
#include <iterator>

#include "bookstorectl/replicas.hpp"
#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl::torture {

using boost::asio::awaitable;
using verify::Item;

// The record

std::size_t Timeline::count(Instant from, Instant to) const {
    const auto first = std::ranges::lower_bound(all_, from);
    return static_cast<std::size_t>(std::upper_bound(first, all_.end(), to) - first);
}

Instant Timeline::longest_gap(Instant from, Instant to) const {
    Instant longest = 0;
    auto later = std::ranges::upper_bound(all_, from);
    if (later == all_.begin() && later != all_.end()) ++later;
    for (; later != all_.end() && *(later - 1) < to; ++later)
        longest = std::max(longest, *later - *(later - 1));
    return longest;
}

void Recorder::begin() {
    began = now();
    buys.answered.add(began);
    reads.answered.add(began);
    checkouts.answered.add(began);
}

void Recorder::finish() {
    ended = now();
    buys.answered.add(ended);
    reads.answered.add(ended);
    checkouts.answered.add(ended);
}

void Recorder::add(std::uint64_t client, Instant call, decltype(verify::Operation::what) what,
                   bool returned) {
    history_.push_back({client, call, returned ? std::optional(now()) : std::nullopt, std::move(what)});
}

void Recorder::add_wrong(std::string what) {
    constexpr std::size_t kept_max = 20;
    if (++wrong_count_ <= kept_max) wrong_.push_back(std::move(what));
}

Instant Recorder::oldest_allowed(const net::Endpoint& frontend, Instant call) const {
    for (const StoppedClocks& stop : stopped_clocks)
        if (stop.frontend == frontend && call < stop.until) return std::min(call, stop.paused);
    return call;
}

// Answers as operations of a history. These functions throw CommandFailed for an answer that no shop should
// give.

namespace {

[[noreturn]] void fail_unexpected(const http::Response& response) {
    throw CommandFailed("status " + std::to_string(response.status) + ": " + problem_text(response));
}

verify::BookState state_of(const Book& book) {
    return {book.stock, book.cost};
}

verify::Buy to_buy(const http::Response& response, std::string key,
                   const std::vector<verify::BuyLine>& lines) {
    using Outcome = verify::Buy::Outcome;
    verify::Buy buy{.key = std::move(key), .lines = lines};
    if (response.status == 404) {
        buy.outcome = Outcome::unknown_item;
        return buy;
    }
    if (response.status == 409) {
        buy.outcome = Outcome::out_of_stock;
        for (const auto& [item, stock] : parse<Shortages>(response).items)
            buy.shortages.push_back({number(item), stock});
        if (buy.shortages.empty()) fail_unexpected(response);
        return buy;
    }
    if (response.status != 201) fail_unexpected(response);
    const Order order = parse<Order>(response);
    buy.outcome = Outcome::bought;
    buy.order = number(order.number);
    bool same = order.key == buy.key && order.lines.size() == lines.size();
    for (std::size_t i = 0; same && i < lines.size(); ++i) {
        same = number(order.lines[i].item) == lines[i].item && order.lines[i].quantity == lines[i].quantity;
        buy.lines[i].cost = order.lines[i].cost;
    }
    if (!same) throw CommandFailed("the order differs from the request: " + printable(response.body));
    return buy;
}

verify::Update to_update(const http::Response& response, verify::Update update) {
    using Outcome = verify::Update::Outcome;
    if (response.status == 200) {
        update.outcome = Outcome::done;
        update.after = state_of(parse<Book>(response));
    } else if (response.status == 409) {
        update.outcome = Outcome::refused;
    } else if (response.status == 404) {
        update.outcome = Outcome::unknown_item;
    } else {
        fail_unexpected(response);
    }
    return update;
}

/// A read of `item`, with the version and source that the answer names.
verify::Read to_read(const http::Response& response, Item item) {
    const auto version = response.header("Bookstore-Version");
    const auto source = response.header("Bookstore-Source");
    if (!version || !source) throw CommandFailed("a read without Bookstore-Version and Bookstore-Source");
    verify::Read read{.item = item};
    try {
        read.version = std::stoull(std::string(*version));
    } catch (const std::exception&) {
        throw CommandFailed("Bookstore-Version: " + printable(*version));
    }
    read.source = printable(*source);
    return read;
}

/// Of GET /v1/books/{id} or /lookup?item=.
verify::Read to_lookup(const http::Response& response, Item item) {
    verify::Read read = to_read(response, item);
    if (response.status == 404) return read;
    if (response.status != 200) fail_unexpected(response);
    const auto page = record::parse_json<Page>(response.body, record::Source::own).value;
    if (page && page->books.size() != 1) throw CommandFailed("a lookup that does not show one book");
    const Book book = page ? page->books.front() : parse<Book>(response);
    if (number(book.id) != item) throw CommandFailed("another book than requested");
    read.shown = state_of(book);
    return read;
}

verify::ReadOrder to_read_order(const http::Response& response, std::uint64_t number) {
    verify::ReadOrder read{.order = number};
    if (response.status == 404) return read;
    if (response.status != 200) fail_unexpected(response);
    read.found = true;
    read.key = parse<Order>(response).key;
    return read;
}

} // namespace

// Requests

awaitable<Attempt> Load::send(std::size_t frontend, base::Random& rng, http::ClientRequest request) const {
    // A short one expires while a purchase is under way, so that its repetition overtakes it.
    constexpr base::Duration timeouts[] = {base::milliseconds(300), base::seconds(1), base::seconds(5),
                                           base::seconds(5)};
    const auto& endpoints = context.options.endpoints;
    const net::Endpoint endpoint = endpoints[frontend % endpoints.size()];
    const base::TimePoint deadline = context.scheduler.now() + timeouts[rng.below(std::size(timeouts))];
    Attempt attempt;
    attempt.call = recorder.now();
    const http::Verb verb = request.verb;
    auto answer = co_await context.http.send(endpoint, std::move(request), deadline);
    attempt.oldest_allowed = recorder.oldest_allowed(endpoint, attempt.call);
    attempt.outcome = classify(answer, Repeat::if_refused);
    constexpr std::array outcomes{"answered", "refused", "unknown"};
    if (requests != nullptr)
        *requests << attempt.call << ' ' << recorder.now() << ' ' << to_string(verb) << ' '
                  << outcomes.at(static_cast<std::size_t>(attempt.outcome)) << '\n';
    if (answer) attempt.response = std::move(*answer);
    co_return attempt;
}

// The client

awaitable<void> Client::run() {
    constexpr std::int64_t mean_pause_us = 20'000;
    while (!load_.stopped) {
        co_await run_random_operation();
        co_await load_.context.pause(std::chrono::microseconds(rng_.below(2 * mean_pause_us)));
    }
    co_await resolve_outcomes();
}

awaitable<void> Client::run_random_operation() {
    const std::uint64_t drawn = rng_.below(100);
    if (drawn < 45) co_return co_await buy();
    if (drawn < 72) co_return co_await look_up();
    if (drawn < 80) co_return co_await search();
    if (drawn < 90) co_return co_await change(true);
    if (drawn < 94) co_return co_await change(false);
    if (orders_.empty()) co_return;
    const std::size_t recent = std::min<std::size_t>(orders_.size(), 50);
    static_cast<void>(co_await read_order(orders_.size() - 1 - rng_.below(recent)));
}

constexpr base::Duration retry_pause = base::milliseconds(50);

awaitable<void> Client::buy() {
    constexpr std::uint64_t attempts_max = 12;
    Purchase purchase;
    purchase.key = load_.run + "-" + std::to_string(number_) + "-" + std::to_string(++purchases_);
    const std::uint64_t drawn = rng_.below(11);
    const std::uint64_t wanted = drawn < 8 ? 1 : drawn < 10 ? 2 : 3;
    const std::uint64_t first = rng_.below(load_.items.size());
    for (std::uint64_t i = 0; i < std::min<std::uint64_t>(wanted, load_.items.size()); ++i)
        purchase.lines.push_back({load_.items[(first + i) % load_.items.size()], rng_.below(4) == 0 ? 2 : 1});
    // A tenth is not repeated before the end: the shop must complete these purchases alone.
    const std::uint64_t attempts = rng_.below(10) == 0 ? 1 : attempts_max;
    for (std::uint64_t i = 0; i < attempts && (i == 0 || !load_.stopped); ++i) {
        const bool done = co_await try_to_buy(purchase);
        if (done) co_return;
        co_await load_.context.pause(retry_pause);
    }
    unresolved_.push_back(std::move(purchase));
}

awaitable<bool> Client::try_to_buy(Purchase purchase) {
    using Outcome = verify::Buy::Outcome;
    std::vector<Line> lines;
    for (const verify::BuyLine& line : purchase.lines)
        lines.push_back({ItemId{line.item}, line.quantity});
    http::ClientRequest request = with_token(load_.context, purchase_request(lines, purchase.key));
    const Attempt attempt = co_await send(std::move(request));
    const bool answered = attempt.outcome == AttemptOutcome::answered;
    const bool refused = attempt.outcome == AttemptOutcome::try_another;
    verify::Buy buy{.key = purchase.key, .lines = purchase.lines};
    if (refused) buy.outcome = Outcome::refused;
    if (answered) {
        try {
            buy = to_buy(attempt.response, purchase.key, purchase.lines);
        } catch (const CommandFailed& e) {
            record_wrong("a purchase with the key " + purchase.key, e);
        }
    }
    const bool known = buy.outcome != Outcome::unknown && buy.outcome != Outcome::refused;
    (known ? load_.recorder.buys.answered : load_.recorder.buys.failed).add(load_.recorder.now());
    if (buy.outcome == Outcome::out_of_stock) ++load_.recorder.sold_out;
    if (buy.outcome == Outcome::bought) orders_.emplace_back(buy.order, buy.key);
    load_.recorder.add(number_, attempt.call, std::move(buy), known || refused);
    co_return known || answered; // another attempt would get the same wrong answer
}

awaitable<void> Client::look_up() {
    const Item item = random_item();
    const std::string path = rng_.below(2) == 0 ? "/v1/books/" : "/lookup?item=";
    const Attempt attempt = co_await get(path + std::to_string(item));
    if (attempt.outcome != AttemptOutcome::answered) co_return;
    try {
        load_.recorder.add(number_, attempt.oldest_allowed, to_lookup(attempt.response, item));
    } catch (const CommandFailed& e) {
        record_wrong("a lookup of book " + std::to_string(item), e);
    }
}

awaitable<void> Client::search() {
    const Attempt attempt =
        co_await get("/v1/books?topic=torture&limit=1000&after=" + std::to_string(load_.items.front() - 1));
    if (attempt.outcome != AttemptOutcome::answered) co_return;
    try {
        if (attempt.response.status != 200) fail_unexpected(attempt.response);
        for (const Book& book : parse<Page>(attempt.response).books) {
            const Item item = number(book.id);
            if (!std::ranges::binary_search(load_.items, item)) continue; // of another run
            verify::Read read = to_read(attempt.response, item);
            read.shown = state_of(book);
            load_.recorder.add(number_, attempt.oldest_allowed, std::move(read));
        }
    } catch (const CommandFailed& e) {
        record_wrong("a search", e);
    }
}

/// Changes the stock or the price. Never repeated, because the request has no key.
awaitable<void> Client::change(bool stock) {
    constexpr std::int64_t deltas[] = {1, 3, 5, 5, -1};
    verify::Update update{.item = random_item()};
    auto request = request_to(http::Verb::patch, "/v1/books/" + std::to_string(update.item));
    if (stock) {
        update.delta = deltas[rng_.below(std::size(deltas))];
        request.body = "{\"delta\":" + std::to_string(*update.delta) + "}";
    } else {
        update.cost = static_cast<std::int64_t>(100 + rng_.below(900));
        request.body = "{\"cost\":" + std::to_string(*update.cost) + "}";
    }
    request = with_token(load_.context, std::move(request));
    const Attempt attempt = co_await send(std::move(request));
    if (attempt.outcome == AttemptOutcome::try_another) co_return;
    if (attempt.outcome == AttemptOutcome::answered) {
        try {
            update = to_update(attempt.response, update);
            ++load_.recorder.changes;
        } catch (const CommandFailed& e) {
            record_wrong("a change of book " + std::to_string(update.item), e);
        }
    }
    const bool known = update.outcome != verify::Update::Outcome::unknown;
    load_.recorder.add(number_, attempt.call, update, known);
}

awaitable<bool> Client::read_order(std::size_t index) {
    const auto [number, key] = orders_[index];
    http::Headers headers{{"Idempotency-Key", key}};
    const Attempt attempt = co_await get("/v1/orders/" + std::to_string(number), std::move(headers));
    if (attempt.outcome != AttemptOutcome::answered) co_return false;
    try {
        load_.recorder.add(number_, attempt.call, to_read_order(attempt.response, number));
    } catch (const CommandFailed& e) {
        record_wrong("order " + std::to_string(number), e);
    }
    co_return true;
}

awaitable<void> Client::resolve_outcomes() {
    const auto time_is_left = [this] { return load_.context.scheduler.now() < load_.resolve_until; };
    while (!unresolved_.empty() && time_is_left()) {
        Purchase purchase = unresolved_.back();
        const bool done = co_await try_to_buy(std::move(purchase));
        if (done)
            unresolved_.pop_back();
        else
            co_await load_.context.pause(retry_pause);
    }
    for (std::size_t i = 0; i < orders_.size() && time_is_left();) {
        const bool answered = co_await read_order(i);
        if (answered)
            ++i;
        else
            co_await load_.context.pause(retry_pause);
    }
}

awaitable<Attempt> Client::get(std::string target, http::Headers headers) {
    auto request = request_to(http::Verb::get, std::move(target));
    request.headers = std::move(headers);
    Attempt attempt = co_await send(std::move(request));
    Calls& reads = load_.recorder.reads;
    (attempt.outcome == AttemptOutcome::answered ? reads.answered : reads.failed).add(load_.recorder.now());
    co_return attempt;
}

void Client::record_wrong(std::string_view what, const std::exception& e) {
    load_.recorder.add_wrong(std::string(what) + ": " + e.what());
}

} // namespace bookstore::ctl::torture
