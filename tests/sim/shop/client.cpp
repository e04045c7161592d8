#include "sim/shop/client.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/platform/net/loop.hpp>

#include "sim/shop/catalog_model.hpp"

namespace bookstore::shopsim {
namespace {

namespace json = boost::json;
using boost::asio::awaitable;
using sim::one_in;

/// Clients add books with ids from here on, titled "Novel ...".
constexpr std::uint64_t first_novel = 8;
constexpr sim::DurationRange reader_pause{base::milliseconds(5), base::milliseconds(200)};

std::string describe(const http::Request& request) {
    std::string text = std::string(to_string(request.verb)) + " " + request.path;
    for (const auto& [name, value] : request.query)
        text += " " + name + "=" + value;
    for (const auto& [name, value] : request.headers)
        if (name == "Idempotency-Key") text += " key=" + value;
    return text + (request.body.empty() ? "" : " " + request.body);
}

std::string describe(const base::result<http::Response>& response) {
    if (!response) return response.error().message();
    return std::to_string(response->status) + " " +
           std::string(response->header("Bookstore-Source").value_or("")) + " " +
           std::string(response->header("Bookstore-Order").value_or("")) + " " + response->body;
}

Visit visit_of(HostId frontend, const http::Request& request, base::TimePoint now) {
    const bool is_get = request.verb == http::Verb::get;
    const bool is_checkout = request.path.starts_with("/v1/checkouts");
    const bool pays_later = request.body.find(R"("payment":"later")") != std::string::npos;
    return {.frontend = frontend,
            .request = std::string(to_string(request.verb)) + " " + request.path,
            .began = now,
            .is_plain_checkout = is_checkout && pays_later,
            .needs_only_catalog =
                is_get && (request.path == "/" || request.path == "/lookup" || request.path == "/search" ||
                           request.path.starts_with("/v1/books")),
            .may_wait = request.parameter("wait") || (is_checkout && !pays_later)};
}

std::uint64_t positive(const json::value& value) {
    return value.to_number<std::uint64_t>();
}

std::string order_body(const std::vector<shop::Line>& lines, std::optional<std::int64_t> expected_total) {
    json::array array;
    for (const auto& line : lines)
        array.push_back(json::object{{"item", shop::number(line.item)}, {"quantity", line.quantity}});
    json::object body{{"lines", std::move(array)}};
    if (expected_total) body["expected_total"] = *expected_total;
    return json::serialize(body);
}

std::vector<verify::Shortage> parse_shortages(const json::object& problem) {
    std::vector<verify::Shortage> shortages;
    for (const auto& value : problem.at("short").as_array()) {
        const auto& item = value.as_object();
        shortages.push_back({positive(item.at("item")), item.at("stock").to_number<std::int64_t>()});
    }
    std::ranges::sort(shortages, {}, &verify::Shortage::item);
    return shortages;
}

} // namespace

http::Request make_request(http::Verb verb, std::string path, http::Headers query, std::string body) {
    http::Request request;
    request.verb = verb;
    request.path = std::move(path);
    request.query = std::move(query);
    request.body = std::move(body);
    if (!request.body.empty()) request.headers.emplace_back("Content-Type", "application/json");
    return request;
}

bool same_lines(const std::vector<verify::BuyLine>& a, const std::vector<verify::BuyLine>& b) {
    return std::ranges::equal(a, b, [](const verify::BuyLine& one, const verify::BuyLine& other) {
        return one.item == other.item && one.quantity == other.quantity;
    });
}

awaitable<void> Client::run(const bool& stopped) {
    const bool is_reader = number_ > context_.scenario.clients;
    const sim::DurationRange think_time = is_reader ? reader_pause : context_.scenario.think_time;
    while (!stopped) {
        auto operation = is_reader ? random_read() : random_operation();
        co_await std::move(operation);
        co_await pause(think_time);
    }
}

awaitable<void> Client::random_operation() {
    auto& random = context_.random;
    const auto frontend = random_frontend();
    if (random.below(100) < context_.scenario.corrections_percent) return random_correction();
    const auto percent = random.below(110);
    if (percent < 30 && context_.scenario.payments) return update_book(); // checkouts need the copies
    if (percent < 38) return buy();
    if (percent < 68) return look_up(frontend, random_item());
    if (percent < 75) return search_topic(frontend);
    if (percent < 80) return search_title(frontend);
    if (percent < 82) return list_books(frontend);
    if (percent < 84) return list_topics(frontend);
    if (percent < 90) return look_up_order(frontend, random_order());
    if (percent < 98) return update_book();
    if (percent < 100) return add_book();
    return select_books(frontend);
}

awaitable<void> Client::random_read() {
    const auto frontend = random_frontend();
    return one_in(context_.random, 4) ? look_up_order(frontend, random_order()) : follow_journal(frontend);
}

awaitable<void> Client::read_everything(HostId frontend) {
    // The journal comes first, so that the books must show its last entry.
    JournalRead page;
    page.limit = 1'000;
    for (bool more = true; more;) {
        const std::uint64_t next = co_await read_journal(frontend, page);
        more = std::exchange(page.after, next) < next;
    }
    for (std::uint64_t item = 1; item < first_novel + 2; ++item)
        co_await look_up(frontend, item);
    co_await list_books(frontend);
    co_await list_topics(frontend);
    for (int i = 0; i < 8; ++i)
        co_await select_books(frontend);
    const auto orders = context_.seen.order_numbers;
    for (const auto order : orders)
        co_await look_up_order(frontend, order);
}

awaitable<void> Client::import_much() {
    constexpr int batches = 40;
    constexpr std::size_t description_bytes = 19'000;
    for (int batch = 0; batch < batches; ++batch) {
        SentChange change{.kind = SentChange::Kind::import, .key = new_change_key()};
        json::array rows;
        for (int book = batch == 0 ? 0 : 20; book < 24; ++book) // other clients correct the first few
            rows.push_back(json::object{{"title", "Atlas " + std::to_string(book)},
                                        {"authors", json::array(1, "Mercator")},
                                        {"publisher", change.key},
                                        {"cost", 100},
                                        {"description", std::string(description_bytes, 'x') + change.key}});
        change.body["books"] = std::move(rows);
        change.body["defaults"].emplace_object()["topic"] = "maps";
        change.body["update"] = true;
        change.body["update_stock"] = false;
        co_await send_change(change);
        if (batch == 0) co_await pause({base::milliseconds(300), base::milliseconds(400)});
    }
}

awaitable<void> Client::change_during_pause(HostId frontend) {
    constexpr std::uint64_t item = 5;
    co_await look_up(frontend, item);
    co_await pause({base::milliseconds(10), base::milliseconds(20)});
    co_await restock(item, 1);
    Loop& loop = *context_.self->loop;
    co_await net::sleep_until(loop, loop.now() + (context_.seen.stopped_until - context_.schedule.now()));
    for (int reads = 0; reads < 4; ++reads) // by both routes
        co_await look_up(frontend, item);
}

awaitable<void> Client::restock(std::uint64_t item, std::int64_t copies) {
    SentChange change{.kind = SentChange::Kind::stock, .key = new_change_key()};
    change.body["reason"] = "delivery";
    change.body["changes"].emplace_array().push_back(json::object{{"item", item}, {"delta", copies}});
    co_await send_change(change);
}

// ---- Purchases ----

awaitable<void> Client::buy() {
    auto& random = context_.random;
    const auto& keys = context_.seen.keys;
    std::string key = "c" + std::to_string(number_) + "-" + std::to_string(++keys_);
    Lines lines = random_lines();
    if (!keys.empty() && one_in(random, 8)) {
        // Repeat any client's purchase, perhaps while it is pending, and sometimes with other lines.
        const auto other = std::next(keys.begin(), static_cast<std::ptrdiff_t>(random.below(keys.size())));
        if (context_.schedule.now() - other->second.first_used <
            context_.scenario.config.sale_retention / 3) {
            key = other->first;
            if (!one_in(random, 4)) lines = *other->second.requested.begin();
        }
    }
    for (unsigned attempts = 0; attempts < context_.scenario.attempts_max; ++attempts) {
        const bool finished = co_await attempt_purchase(key, lines);
        if (finished) co_return co_await read_books_back();
        co_await pause(retry_pause);
    }
}

/// Returns false if the customer wants to try again.
awaitable<bool> Client::attempt_purchase(std::string key, Lines lines) {
    const auto [place, is_new] = context_.seen.keys.try_emplace(key);
    Observations::Key& known = place->second;
    if (is_new) {
        known.first_used = context_.schedule.now();
        known.expected_total = random_total(lines);
    }
    const bool plain = !known.expected_total && lines.size() == 1 && lines.front().quantity == 1 &&
                       one_in(context_.random, 2);
    const auto item = std::to_string(shop::number(lines.front().item));
    Lines sequence = lines; // the lines are a set: send them in any order
    if (one_in(context_.random, 2)) std::ranges::reverse(sequence);
    auto sent =
        plain ? make_request(http::Verb::post, "/buy", {{"item", item}})
              : make_request(http::Verb::post, "/v1/orders", {}, order_body(sequence, known.expected_total));
    sent.headers.emplace_back("Idempotency-Key", key);
    if (plain && context_.scenario.all_routes && one_in(context_.random, 2)) sent.verb = http::Verb::get;
    const auto replica = known.expected_total ? std::nullopt : maybe_replica(cluster::Role::order);
    const HostId server = replica ? *replica : random_frontend();

    verify::Buy buy{key, {}, verify::Buy::Outcome::unknown};
    for (const auto& line : lines)
        buy.lines.push_back({shop::number(line.item), line.quantity, 0});
    const bool must_be_refused = known.bought && *known.bought != lines;
    known.requested.insert(lines);
    ++known.possible_sales;
    const auto call = now();
    const auto response = co_await request(server, std::move(sent));
    if (response) buy.outcome = outcome_of(*response, buy, lines);
    if (buy.outcome != verify::Buy::Outcome::bought) succeeded_.reset(); // "Out of Stock" has status 200
    const bool answered = buy.outcome != verify::Buy::Outcome::unknown;
    const bool accepted =
        buy.outcome == verify::Buy::Outcome::bought || buy.outcome == verify::Buy::Outcome::out_of_stock;
    if (must_be_refused && accepted && !context_.seen.may_forget() && !context_.seen.short_keys)
        context_.fail("the key " + key + " was accepted for another purchase");
    record(call, answered, std::move(buy));

    if (!answered || response->status != 503) co_return answered;
    --known.possible_sales;
    // Half of the customers give up. A retry would make the order anyway, and so hide a wrong `not-done`.
    co_return one_in(context_.random, 2);
}

verify::Buy::Outcome Client::outcome_of(const http::Response& response, verify::Buy& buy,
                                        const Lines& lines) {
    using enum verify::Buy::Outcome;
    switch (response.status) {
    case 200:
    case 201:
        if (response.status == 200 && response.body == "Out of Stock") return out_of_stock;
        record_order(response, buy, lines);
        return bought;
    case 404:
        return outcome_of_unknown_item(buy, lines);
    case 409:
        return outcome_of_conflict(response, buy);
    case 422:
        if (context_.seen.keys[buy.key].requested.size() <= 1)
            context_.fail("status 422 for the key " + buy.key + ", which was used for one purchase only");
        return refused;
    case 503:
        if (response.body.contains("urn:bookstored:not-done")) return refused;
        if (!response.body.contains("urn:bookstored:outcome-unknown"))
            context_.fail("a 503 for a purchase does not say whether it has had an effect: " + response.body);
        return unknown;
    default:
        context_.fail("status " + std::to_string(response.status) + " for a purchase: " + response.body);
        return unknown;
    }
}

verify::Buy::Outcome Client::outcome_of_conflict(const http::Response& response, verify::Buy& buy) {
    const auto problem = json::parse(response.body).as_object();
    if (problem.contains("short")) {
        buy.shortages = parse_shortages(problem);
        return verify::Buy::Outcome::out_of_stock;
    }
    Observations::Key& key = context_.seen.keys[buy.key];
    const auto total = problem.at("total").to_number<std::int64_t>();
    if (total == key.expected_total.value_or(total))
        context_.fail("the total of the key " + buy.key + " was refused without reason");
    key.refused = true;
    return verify::Buy::Outcome::refused;
}

/// The history does not know which books are unlisted. The journal has to explain those refusals.
verify::Buy::Outcome Client::outcome_of_unknown_item(const verify::Buy& buy, const Lines& lines) {
    Observations& seen = context_.seen;
    Observations::Key& key = seen.keys[buy.key];
    seen.unknown_items.push_back({key.first_used.time_since_epoch().count(), now(), lines});
    const auto corrected = [&](const verify::BuyLine& line) { return seen.corrected.contains(line.item); };
    if (std::ranges::none_of(buy.lines, corrected)) return verify::Buy::Outcome::unknown_item;
    key.refused = true;
    return verify::Buy::Outcome::refused;
}

void Client::record_order(const http::Response& response, verify::Buy& buy, const Lines& lines) {
    Observations& seen = context_.seen;
    std::vector<verify::BuyLine> bought;
    if (response.status == 200) { // plain text, without lines: the checker looks the costs up
        buy.order = std::stoull(std::string(response.header("Bookstore-Order").value()));
    } else {
        const auto order = json::parse(response.body).as_object();
        buy.order = positive(order.at("order"));
        for (const auto& value : order.at("lines").as_array()) {
            const auto& line = value.as_object();
            bought.push_back({positive(line.at("item")), line.at("quantity").to_number<std::int64_t>(),
                              line.at("cost").to_number<std::int64_t>()});
        }
        std::ranges::sort(bought, {}, &verify::BuyLine::item);
    }
    ++seen.purchases;
    seen.order_numbers.insert(buy.order);
    auto& key = seen.keys[buy.key];
    if (key.bought && *key.bought != lines && !seen.may_forget() && !seen.short_keys)
        context_.fail("the key " + buy.key + " bought two different things");
    key.bought = lines;
    if (bought.empty()) return;
    if (!same_lines(bought, buy.lines))
        context_.fail("the key " + buy.key + " returned an order with other lines");
    buy.lines = std::move(bought);
}

// ---- Reads ----

awaitable<void> Client::read(HostId frontend, std::string path, http::Headers query,
                             std::set<std::uint64_t> expected) {
    Observations& seen = context_.seen;
    const auto call = now();
    auto newest = seen.newest;
    const auto sent = make_request(http::Verb::get, std::move(path), std::move(query));
    const auto response = co_await request(frontend, sent);
    if (!response || response->status == 503) {
        ++seen.unknown;
        co_return;
    }
    if (response->status != 200 && response->status != 404)
        context_.fail("status " + std::to_string(response->status) + " for a read: " + response->body);
    auto missing = std::move(expected);
    std::optional<json::object> body;
    if (response->status == 200) {
        body = std::move(json::parse(response->body).as_object());
        for (auto& book : parse_books(*response, *body)) {
            if (book.version < newest[book.read.item] && !seen.may_forget())
                context_.fail("a stale read: " + describe(sent) + " shows version " +
                              std::to_string(book.version) + " of item " + std::to_string(book.read.item) +
                              " after version " + std::to_string(newest[book.read.item]));
            missing.erase(book.read.item);
            record(call, true, std::move(book.read));
        }
        std::erase_if(missing, [&](std::uint64_t item) { return seen.corrected.contains(item); });
    }
    const auto source = std::string(response->header("Bookstore-Source").value_or(""));
    for (const auto item : missing)
        record(call, true, verify::Read{item, std::nullopt, 0, source});
    record_read(call, sent, std::move(body));
}

void Client::record_read(verify::Instant call, const http::Request& request,
                         std::optional<json::object> answer) {
    context_.seen.book_reads.push_back(
        {call, now(), request.path, {request.query.begin(), request.query.end()}, std::move(answer)});
    ++context_.seen.reads;
}

/// Parses one book or {"books": [...]}. Checks that a change number always shows the same book.
std::vector<Client::ShownBook> Client::parse_books(const http::Response& response, const json::object& body) {
    const json::array books = body.contains("books") ? body.at("books").as_array() : json::array{body};
    std::vector<ShownBook> shown;
    for (const auto& value : books) {
        const auto& book = value.as_object();
        ShownBook& next = shown.emplace_back();
        next.read.item = positive(book.at("id"));
        next.read.shown = verify::BookState{book.at("stock").to_number<std::int64_t>(),
                                            book.at("cost").to_number<std::int64_t>()};
        next.read.version = std::stoull(std::string(response.header("Bookstore-Version").value()));
        next.read.source = response.header("Bookstore-Source").value_or("");
        context_.seen.costs[next.read.item] = next.read.shown->cost;
        next.version = positive(book.at("version"));
        std::uint64_t& newest = context_.seen.newest[next.read.item];
        newest = std::max(newest, next.version);
        const auto [known, is_new] = context_.seen.versions.try_emplace(next.version, next.read);
        // A recovered log may end with a change that was never committed, under a version that was shown.
        // The changes after a recovery take their versions from the clock.
        constexpr std::uint64_t counted_version_max = 1'000'000'000;
        const bool may_be_reused = context_.seen.catalog_recovered && next.version < counted_version_max;
        if (!is_new && !may_be_reused &&
            (known->second.item != next.read.item || known->second.shown != next.read.shown))
            context_.fail("version " + std::to_string(next.version) +
                          " was shown with two different contents");
    }
    return shown;
}

std::set<std::uint64_t>
Client::existing(const std::function<bool(std::uint64_t, const std::string&)>& filter) {
    std::set<std::uint64_t> items;
    for (const auto& [item, topic] : context_.seen.topics)
        if (filter(item, topic)) items.insert(item);
    return items;
}

awaitable<void> Client::look_up(HostId frontend, std::uint64_t item) {
    const auto text = std::to_string(item);
    if (one_in(context_.random, 2)) return read(frontend, "/lookup", {{"item", text}}, {item});
    return read(frontend, "/v1/books/" + text, {}, {item});
}

awaitable<void> Client::search_topic(HostId frontend) {
    const std::string topic = random_of(topic_pool);
    const auto expected = existing([&](std::uint64_t, const std::string& its) { return its == topic; });
    if (one_in(context_.random, 2))
        return read(frontend, "/v1/books", {{"topic", topic}, {"limit", "1000"}}, expected);
    return read(frontend, "/search", {{"topic", topic}}, expected);
}

awaitable<void> Client::search_title(HostId frontend) {
    if (one_in(context_.random, 2))
        return read(frontend, "/v1/books", {{"q", "graduate"}},
                    existing([](std::uint64_t item, const std::string&) { return item == 3 || item == 4; }));
    return read(frontend, "/v1/books", {{"q", "novel"}, {"limit", "1000"}},
                existing([](std::uint64_t item, const std::string&) { return item >= first_novel; }));
}

awaitable<void> Client::list_books(HostId frontend) {
    return read(frontend, "/v1/books", {{"limit", "1000"}},
                existing([](std::uint64_t, const std::string&) { return true; }));
}

awaitable<void> Client::read_books_back() {
    return read_back([this](HostId frontend) { return list_books(frontend); });
}

awaitable<void> Client::select_books(HostId frontend) {
    auto& random = context_.random;
    http::Headers query;
    const auto kind = random.below(10);
    if (kind < 2) {
        const auto first = random_item();
        query = {{"ids", std::to_string(first + 1 + random.below(2)) + "," + std::to_string(first)}};
    } else if (kind < 4) {
        query = {{"isbn", random_of(isbn_pool)}};
    } else if (kind < 5) {
        query = {
            {"topic", random_of(topic_pool)}, {"limit", "2"}, {"after", std::to_string(random.below(3))}};
    } else if (kind < 8) {
        const char* words = random_of(title_pool);
        if (one_in(random, 2)) words = one_in(random, 3) ? random_of(isbn_pool) : random_of(author_pool);
        query = {{"q", words}, {"limit", "1000"}};
    } else {
        query = {{"limit", "1000"},
                 sim::pick<http::Headers::value_type>(random, {{"in_stock", "true"},
                                                               {"in_stock", "true"},
                                                               {"stock_max", "1"},
                                                               {"listed", "false"},
                                                               {"sort", "price"},
                                                               {"sort", "title"}})};
        if (one_in(random, 2)) query.emplace_back("topic", random_of(topic_pool));
    }
    return read(frontend, "/v1/books", std::move(query), {});
}

awaitable<void> Client::list_topics(HostId frontend) {
    Observations& seen = context_.seen;
    const auto call = now();
    const auto known = seen.topics;
    const auto sent = make_request(http::Verb::get, "/v1/topics", http::Headers(1, {"limit", "1000"}));
    const auto response = co_await request(frontend, sent);
    if (!response || response->status != 200) {
        ++seen.unknown;
        co_return;
    }
    auto body = json::parse(response->body).as_object();
    for (const auto& [item, topic] : known)
        if (std::ranges::count(body.at("topics").as_array(), json::value(topic)) == 0 &&
            !seen.corrected.contains(item) && !seen.may_forget())
            context_.fail("the list of topics lacks " + topic);
    record_read(call, sent, std::move(body));
}

awaitable<void> Client::look_up_order(HostId frontend, std::uint64_t order) {
    const auto call = now();
    const auto response =
        co_await request(frontend, make_request(http::Verb::get, "/v1/orders/" + std::to_string(order)));
    if (!response || response->status == 503) {
        ++context_.seen.unknown;
        co_return;
    }
    if (response->status != 200 && response->status != 404)
        context_.fail("status " + std::to_string(response->status) + " for an order: " + response->body);
    verify::ReadOrder seen{order, response->status == 200};
    if (seen.found) seen.key = std::string(json::parse(response->body).as_object().at("key").as_string());
    record(call, true, std::move(seen));
}

/// Mostly continues at the client's cursor; sometimes looks back, or selects a book or an order.
awaitable<void> Client::follow_journal(HostId frontend) {
    auto& random = context_.random;
    JournalRead wanted;
    wanted.after = cursor_;
    wanted.limit = sim::pick<std::uint64_t>(random, {1, 5, 100, 100});
    wanted.waits = one_in(random, 3);
    const bool follows = !one_in(random, 3);
    if (!follows) {
        const auto& earlier = context_.seen.journal_reads;
        wanted.after = earlier.empty() ? 0 : earlier.at(random.below(earlier.size())).after;
        if (one_in(random, 2)) wanted.item = random_item();
        if (one_in(random, 3)) wanted.order = random_order();
    }
    const std::uint64_t next = co_await read_journal(frontend, std::move(wanted));
    if (follows) cursor_ = next;
}

awaitable<std::uint64_t> Client::read_journal(HostId frontend, JournalRead wanted) {
    http::Headers query{{"after", std::to_string(wanted.after)}, {"limit", std::to_string(wanted.limit)}};
    if (wanted.item != 0) query.emplace_back("item", std::to_string(wanted.item));
    if (wanted.order != 0) query.emplace_back("order", std::to_string(wanted.order));
    if (wanted.waits) query.emplace_back("wait", "1");
    wanted.call = now();
    const auto response =
        co_await request(frontend, make_request(http::Verb::get, "/v1/journal", std::move(query)));
    if (!response || response->status != 200) {
        if (response && response->status != 503)
            context_.fail("status " + std::to_string(response->status) +
                          " for the journal: " + response->body);
        ++context_.seen.unknown;
        co_return wanted.after;
    }
    wanted.returned = now();
    const auto body = json::parse(response->body).as_object();
    for (const auto& entry : body.at("entries").as_array()) {
        const std::uint64_t number = positive(entry.at("number"));
        if (!wanted.entries.empty() && number <= wanted.entries.rbegin()->first)
            context_.fail("the journal's entries are not in order: " + response->body);
        wanted.entries[number] = json::serialize(entry);
    }
    wanted.next = positive(body.at("next"));
    co_return context_.seen.journal_reads.emplace_back(std::move(wanted)).next;
}

// ---- Requests ----

awaitable<Caller::Result> Caller::request(HostId frontend, http::Request request, bool as_staff) {
    Loop& loop = *context_.self->loop;
    if (const auto quiet = context_.seen.quiet_until - context_.schedule.now(); quiet > base::Duration{})
        co_await net::sleep_until(loop, loop.now() + quiet);
    const auto& staff = context_.scenario.config.credentials.administrators;
    if (as_staff && !staff.empty())
        request.headers.emplace_back("Authorization", "Bearer " + staff.front().token);
    const std::string what = context_.trace ? describe(request) : std::string();
    const std::string who = "client " + std::to_string(number_) + " ";
    const auto replica = context_.replicas.find(frontend);
    SentRequest sent{replica == context_.replicas.end() ? cluster::Role::frontend : replica->second,
                     request.verb, request.path};
    if (context_.trace)
        context_.trace(who + "-> " + std::string(to_string(sent.role)) + " " + std::to_string(frontend) +
                       ": " + what);
    Observations& seen = context_.seen;
    Visit& visit = seen.visits.emplace_back(visit_of(frontend, request, context_.schedule.now()));
    auto response = co_await fetch(context_.network, context_.self, frontend, std::move(request),
                                   context_.scenario.config.http.request_time,
                                   loop.now() + context_.scenario.client_timeout);
    const bool reads = sent.verb == http::Verb::get || sent.path == "/v1/quotes";
    const bool has_changed = !reads && response && response->status < 300;
    if (frontend == seen.stopped_frontend && visit.began < seen.stopped_until && !has_changed)
        response = base::Errc::timed_out; // the answer may be old, so no checker gets it
    visit.took = context_.schedule.now() - visit.began;
    visit.failed = !response || response->status >= 500;
    visit.is_plain_checkout = visit.is_plain_checkout && response && response->status == 201;
    if (context_.trace) context_.trace(who + "<- " + what + ": " + describe(response));
    succeeded_.reset();
    if (response && response->status < 300) succeeded_.emplace(frontend, std::move(sent));
    co_return response;
}

awaitable<void> Caller::read_back(std::function<awaitable<void>(HostId)> read) {
    const auto change = std::exchange(succeeded_, std::nullopt);
    if (!change || !context_.scenario.all_routes) co_return;
    std::vector<HostId> others = context_.frontends;
    if (others.size() > 1) std::erase(others, change->first);
    const HostId frontend = others.at(context_.random.below(others.size()));
    // The checkers leave out some answers from before the journal and before a recovery.
    const bool is_checked = context_.seen.journal_started && context_.scenario.recovered.empty();
    co_await read(frontend);
    if (is_checked && succeeded_ && succeeded_->first != change->first)
        context_.seen.read_back.push_back(change->second);
}

awaitable<void> Caller::pause(sim::DurationRange duration) {
    Loop& loop = *context_.self->loop;
    const auto end =
        loop.now() + sim::random_duration(context_.random, duration) * context_.scenario.pause_factor;
    co_await net::sleep_until(loop, end);
}

std::int64_t Caller::random_number(std::int64_t min, std::int64_t max) {
    return min + static_cast<std::int64_t>(context_.random.below(static_cast<std::uint64_t>(max - min) + 1));
}

Caller::Lines Caller::random_lines() {
    auto& random = context_.random;
    std::set<std::uint64_t> items{random_item()};
    while (one_in(random, 4))
        items.insert(random_item());
    Lines lines;
    for (const auto item : items)
        lines.push_back({shop::ItemId{item}, one_in(random, 4) ? 2 : 1});
    return lines;
}

HostId Caller::random_frontend() {
    return context_.frontends[static_cast<std::size_t>(context_.random.below(context_.frontends.size()))];
}

std::optional<HostId> Caller::maybe_replica(cluster::Role role) {
    std::vector<HostId> hosts;
    for (const auto& [host, its_role] : context_.replicas)
        if (its_role == role) hosts.push_back(host);
    if (hosts.empty() || !context_.seen.journal_started || !one_in(context_.random, 3)) return std::nullopt;
    return hosts.at(context_.random.below(hosts.size()));
}

/// Mostly one of three popular books; sometimes one that does not exist yet.
std::uint64_t Caller::random_item() {
    auto& random = context_.random;
    return one_in(random, 3) ? 1 + random.below(first_novel + 2) : 1 + random.below(3);
}

/// Often the newest one, which the order group perhaps does not have yet; sometimes one that does not exist.
std::uint64_t Client::random_order() {
    const auto& numbers = context_.seen.order_numbers;
    if (!numbers.empty() && one_in(context_.random, 2)) return *numbers.rbegin();
    return 1 + context_.random.below(numbers.size() + 3);
}

/// Sometimes the total by the costs that were shown last. Below its feature level such a purchase gets 503.
std::optional<std::int64_t> Client::random_total(const Lines& lines) {
    if (!one_in(context_.random, 8)) return std::nullopt;
    std::int64_t total = 0;
    for (const auto& line : lines)
        total += line.quantity * context_.seen.costs[shop::number(line.item)];
    return context_.seen.tax_on_top ? total_with_tax(total, 0, 0) : total;
}

void Client::record(verify::Instant call, bool answered, decltype(verify::Operation::what) what) {
    verify::Operation operation{number_, call, std::nullopt, std::move(what)};
    if (answered)
        operation.returned = now();
    else
        ++context_.seen.unknown;
    context_.seen.history.push_back(std::move(operation));
}

} // namespace bookstore::shopsim
