// The requests of the staff: changes to books, corrections, stock changes, imports and their undoing.

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <bookstore/shop/journal.hpp>

#include "sim/shop/client.hpp"

namespace bookstore::shopsim {
namespace {

namespace json = boost::json;
using boost::asio::awaitable;
using sim::one_in;

http::Request request_for(const SentChange& change) {
    using enum SentChange::Kind;
    const std::string path = change.kind == edit    ? "/v1/books/" + std::to_string(change.item)
                             : change.kind == undo  ? "/v1/imports/" + std::to_string(change.item) + "/undo"
                             : change.kind == add   ? "/v1/books"
                             : change.kind == stock ? "/v1/stock-changes"
                                                    : "/v1/book-batches";
    auto request = make_request(change.kind == edit ? http::Verb::patch : http::Verb::post, path, {},
                                json::serialize(change.body));
    request.headers.emplace_back("Idempotency-Key", change.key);
    if (change.body.contains("purpose") && change.body.at("purpose") == "delivery")
        request.query.emplace_back("confirm", "repeated-delivery");
    return request;
}

/// The query of a list that `change` may alter.
http::Headers list_showing(const SentChange& change) {
    const json::object* members = &change.body;
    for (const char* rows : {"changes", "books"})
        if (change.body.contains(rows)) members = &change.body.at(rows).as_array().front().as_object();
    for (const auto& [name, value] : *members) {
        const json::value& first = value.is_array() ? value.as_array().front() : value;
        if (!first.is_string()) continue;
        const std::string text(first.as_string());
        if (name == "isbn") return {{"isbn", text}};
        if (name == "topic") return {{"topic", text}, {"limit", "1000"}};
        if (name == "title" || name == "authors")
            return {{"q", text.substr(0, text.find(' '))}, {"limit", "1000"}};
    }
    return {{"limit", "1000"}};
}

} // namespace

awaitable<void> Client::update_book() {
    auto& random = context_.random;
    verify::Update update;
    update.item = random_item();
    if (!one_in(random, 4)) update.delta = random_number(-2, 4);
    if (!update.delta || one_in(random, 3)) update.cost = random_number(1, 500);
    SentChange change{.item = update.item, .in_history = true, .key = new_change_key()};
    if (update.delta) change.body["delta"] = *update.delta;
    if (update.cost) change.body["cost"] = *update.cost;
    const auto books = co_await send_change(change);
    using enum verify::Update::Outcome;
    if (change.returned)
        update.outcome = change.status == 200 ? done : change.status == 409 ? refused : unknown_item;
    if (update.outcome == done) update.after = books.at(0).read.shown;
    record(change.call, change.returned.has_value(), update);
    co_await read_books_back();
}

awaitable<void> Client::add_book() {
    auto& random = context_.random;
    verify::Add add;
    add.shown = {random_number(0, 3), random_number(1, 300)};
    const std::string title = "Novel " + std::to_string(++keys_);
    const std::string topic =
        one_in(random, 3) ? title + " by " + std::to_string(number_) : random_of(topic_pool);
    SentChange change{.kind = SentChange::Kind::add, .in_history = true, .key = new_change_key()};
    change.body = {{"title", title}, {"topic", topic}, {"cost", add.shown.cost}, {"stock", add.shown.stock}};
    if (one_in(random, 4)) {
        change.body["description"] = new_description();
        change.body["isbn"] = random_of(isbn_pool);
        change.body["variant"] = "used";
    }
    const auto books = co_await send_change(change);
    if (change.status == 409) co_return; // the ISBN is taken
    if (change.returned) {
        add.item = books.at(0).read.item;
        add.outcome = verify::Add::Outcome::done;
        context_.seen.topics[add.item] = topic;
    }
    record(change.call, change.returned.has_value(), add);
    co_await read_books_back();
}

/// Only the journal tells the history the effect of a stock change or an import, so these wait for its start.
awaitable<void> Client::random_correction() {
    const std::string key = new_change_key();
    const auto kind = context_.seen.journal_started ? context_.random.below(10) : 0;
    SentChange change = kind < 5 ? random_edit() : kind < 8 ? random_stock_change() : random_import(key);
    if (kind == 7) change = random_quantities(key);
    const bool may_lack_copies = change.kind == SentChange::Kind::stock ||
                                 (change.body.contains("purpose") && change.body.at("purpose") == "count");
    // The regular customers beside a lasting fault need their copies.
    if (may_lack_copies && context_.seen.has_checkout && !context_.scenario.lasting_fault &&
        one_in(context_.random, 2))
        change.body["take_from_orders"] = true;
    if (undoing_ && one_in(context_.random, 2)) {
        change = std::move(*undoing_);
        undoing_.reset();
    }
    change.key = key;
    return correct(std::move(change));
}

SentChange Client::random_edit() {
    auto& random = context_.random;
    SentChange change{.item = random_item()};
    json::object& body = change.body;
    const auto or_null = [&](json::value value) { return one_in(random, 4) ? nullptr : std::move(value); };
    const auto kind = random.below(12);
    // Imported books keep their authors and ISBN, so that no row of an import is ambiguous.
    if (kind >= 4 && kind < 8) change.item = 1 + change.item % 5;
    if (kind < 2) {
        body["title"] = random_of(title_pool) + (" " + std::to_string(change.item));
        if (context_.seen.journal_started && kind == 0) body["sku"] = "s" + std::to_string(keys_ % 2);
    } else if (kind < 4) {
        body["topic"] = random_of(topic_pool);
    } else if (kind < 5) {
        body["authors"] = or_null(json::array(1, random_of(author_pool)));
    } else if (kind < 8) {
        body["isbn"] = or_null(random_of(isbn_pool));
        if (one_in(random, 4)) body["variant"] = or_null("signed");
    } else if (kind < 10) {
        body["listed"] = !one_in(random, 3);
    }
    if (context_.seen.has_checkout && one_in(random, 2)) body["tax_class"] = or_null("gifts");
    if (!body.empty()) context_.seen.corrected.insert(change.item);
    if (body.empty() || one_in(random, 5)) body["description"] = or_null(json::value(new_description()));
    if (context_.seen.journal_started && one_in(random, 4))
        body[sim::pick(random, {"stock", "delta", "cost"})] = random_number(1, 6);
    return change;
}

/// May name a book twice.
SentChange Client::random_stock_change() {
    auto& random = context_.random;
    json::array changes;
    while (changes.empty() || one_in(random, 4)) {
        json::object line;
        if (one_in(random, 3)) {
            line["item"] = random_item();
            if (keys_ % 3 == 0) line = {{"sku", "s" + std::to_string(keys_ % 2)}};
        } else {
            line["isbn"] = random_of(isbn_pool);
            if (one_in(random, 8)) line["variant"] = "signed";
        }
        if (one_in(random, 3))
            line["counted"] = random_number(0, 6);
        else
            line["delta"] = random_number(-2, 4);
        changes.push_back(std::move(line));
    }
    SentChange change{.kind = SentChange::Kind::stock};
    change.body = {{"reason", "delivery " + std::to_string(keys_)}, {"changes", std::move(changes)}};
    return change;
}

awaitable<void> Client::lose_copies(std::uint64_t item) {
    SentChange change{.kind = SentChange::Kind::stock, .key = new_change_key()};
    change.body = {{"reason", "damage"}, {"take_from_orders", true}};
    change.body["changes"].emplace_array().push_back(
        json::object{{"item", item}, {"counted", random_number(0, 1)}});
    return correct(std::move(change));
}

/// Rows name their books by id, ISBN, or title and authors. Each has the key as its publisher, by which the
/// checker finds its entry.
SentChange Client::random_import(const std::string& key) {
    auto& random = context_.random;
    json::array rows;
    for (int kind = 0; kind < 3; ++kind) {
        if (one_in(random, 2) && (kind < 2 || !rows.empty())) continue;
        json::object row{{"publisher", key}, {"cost", random_number(1, 300)}};
        if (kind == 0) {
            row["id"] = random_number(1, 3);
        } else if (kind == 1) {
            row["isbn"] = random_of(isbn_pool);
            row["variant"] = nullptr;
        } else {
            row["title"] = "Volume " + std::to_string(random.below(3));
            row["authors"] = json::array(1, random_of(author_pool));
        }
        if (one_in(random, 2)) row["stock"] = random_number(0, 6);
        if (one_in(random, 3)) row["description"] = new_description();
        rows.push_back(std::move(row));
    }
    const bool update = !one_in(random, 3);
    SentChange change{.kind = SentChange::Kind::import};
    change.body["books"] = std::move(rows);
    change.body["defaults"].emplace_object()["topic"] = random_of(topic_pool);
    change.body["defaults"].as_object()["title"] = random_of(title_pool) + (" " + key);
    change.body["update"] = update;
    change.body["update_stock"] = update && one_in(random, 2);
    return change;
}

/// The file of a delivery or a count. Its reason is its key, by which the checker finds its entries.
SentChange Client::random_quantities(const std::string& key) {
    json::array rows;
    for (int id = 1; id <= 3; ++id)
        if (id == 2 || one_in(context_.random, 2))
            rows.push_back({{"id", id}, {"stock", random_number(0, 6)}});
    SentChange change{.kind = SentChange::Kind::import};
    change.body = {{"books", std::move(rows)},
                   {"purpose", sim::pick(context_.random, {"delivery", "count"})},
                   {"reason", key}};
    return change;
}

std::string Client::new_description() {
    return "Text " + std::to_string(++keys_) + " of client " + std::to_string(number_);
}

/// Often reads a list before and after the change. Random reads seldom find their list in a cache.
awaitable<void> Client::correct(SentChange change) {
    const bool looks = one_in(context_.random, 2);
    const HostId frontend = random_frontend();
    const auto look = [&] { return read(frontend, "/v1/books", list_showing(change), {}); };
    if (looks) co_await look();
    co_await send_change(change);
    Observations& seen = context_.seen;
    if (!change.returned) {
        ++seen.unknown;
        co_return;
    }
    if (change.status == 200) ++seen.corrections;
    if (const json::value* import = change.answer.if_contains("import")) {
        undoing_ = SentChange{.kind = SentChange::Kind::undo, .item = import->to_number<std::uint64_t>()};
        for (const json::value& row : change.answer.at("results").as_array())
            if (row.at("result") == "added") seen.corrected.insert(row.at("item").to_number<std::uint64_t>());
    }
    co_await read_books_back();
    if (looks) co_await look();
}

awaitable<std::vector<Client::ShownBook>> Client::send_change(SentChange& change) {
    std::vector<ShownBook> books;
    change.call = now();
    for (unsigned attempts = 0; attempts < context_.scenario.attempts_max; ++attempts) {
        change.last_call = now();
        auto sent = request_for(change);
        const bool is_update = change.kind == SentChange::Kind::edit && change.in_history;
        const auto replica = is_update ? maybe_replica(cluster::Role::catalog) : std::nullopt;
        if (replica) {
            sent.verb = http::Verb::post;
            sent.path = "/update";
            sent.query.emplace_back("item", std::to_string(change.item));
        }
        const HostId server = replica ? *replica : random_frontend();
        const auto response = co_await request(server, std::move(sent));
        if (!response || response->status == 503) {
            co_await pause(retry_pause);
            continue;
        }
        change.returned = now();
        change.status = response->status;
        change.answer = json::parse(response->body).as_object();
        const int success = change.kind == SentChange::Kind::add ? 201 : 200;
        if (change.status != success && change.status != 404 && change.status != 409)
            context_.fail("status " + std::to_string(change.status) + " for the change " + change.key + ": " +
                          response->body);
        if (change.status == success && change.kind != SentChange::Kind::import &&
            change.kind != SentChange::Kind::undo)
            books = parse_books(*response, change.answer);
        break;
    }
    context_.seen.changes.push_back(change);
    co_return books;
}

std::string Client::new_change_key() {
    return "change" + std::to_string(number_) + "-" + std::to_string(++keys_);
}

} // namespace bookstore::shopsim
