#include "sim/shop/checkout_clients.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

namespace bookstore::shopsim {
namespace {

namespace json = boost::json;
using base::milliseconds;
using boost::asio::awaitable;
using sim::one_in;

constexpr sim::DurationRange visit_pause{milliseconds(40), milliseconds(700)};
constexpr sim::DurationRange work_pause{milliseconds(20), milliseconds(300)};
constexpr sim::DurationRange click_time{milliseconds(1), milliseconds(150)};

std::pair<http::Verb, std::string> route_of(const Exchange& exchange) {
    using enum Exchange::Kind;
    using enum http::Verb;
    const std::string id = std::to_string(exchange.id);
    switch (exchange.kind) {
    case quote:
        return {post, "/v1/quotes"};
    case checkout:
        return {post, "/v1/checkouts"};
    case read_checkout:
        return {get, "/v1/checkouts/" + id};
    case give_up:
    case force_release:
        return {delete_, "/v1/checkouts/" + id};
    case reserve:
        return {post, "/v1/reservations"};
    case release:
        return {delete_, "/v1/reservations/" + exchange.key};
    case buy:
        return {post, "/v1/orders"};
    case read_order:
        return {get, "/v1/orders/" + id};
    case pay:
        return {post, "/v1/orders/" + id + "/payment"};
    case ship:
        return {post, "/v1/orders/" + id + "/shipment"};
    case cancel:
        return {post, "/v1/orders/" + id + "/cancellation"};
    case undo_payment:
        return {delete_, "/v1/orders/" + id + "/payment"};
    case correct_tracking:
        return {patch, "/v1/orders/" + id + "/shipment"};
    case ready:
        return {post, "/v1/orders/" + id + "/ready"};
    case invoice:
        return {post, "/v1/orders/" + id + "/invoices"};
    case adjust:
        return {post, "/v1/orders/" + id + "/adjustments"};
    case undo_refund:
        return {delete_, "/v1/orders/" + id + "/refunds/" + exchange.refund};
    case undo:
        return {post, "/v1/orders/" + id + "/undo"};
    case withdraw:
        return {post, "/v1/orders/" + id + "/withdrawal"};
    case read_report:
        return {get, "/v1/reports/sales"};
    case read_ledger:
        return {get, "/v1/ledger"};
    case take_back:
        return {post, "/v1/orders/" + id + "/returns"};
    case correct_customer:
        return {patch, "/v1/orders/" + id + "/customer"};
    case erase_customer:
        return {delete_, "/v1/orders/" + id + "/customer"};
    case list_orders:
    case find_orders:
    case list_debts:
        return {get, "/v1/orders"};
    case list_payments:
        return {get, "/v1/payments"};
    case refund_payment:
        return {post, "/v1/payments/" + exchange.key + "/refund"};
    case settle_payment:
        return {post, "/v1/payments/" + exchange.key + "/settlement"};
    }
    throw std::logic_error("an unknown kind of request");
}

http::Request request_of(const Exchange& exchange) {
    using enum Exchange::Kind;
    auto [verb, path] = route_of(exchange);
    auto request =
        make_request(verb, std::move(path), {}, exchange.body.empty() ? "" : json::serialize(exchange.body));
    if (exchange.kind == force_release) request.query.emplace_back("force", "true");
    if (exchange.kind == erase_customer) request.query.emplace_back("confirm", "open-order");
    // These shops have no seller.
    if (exchange.by_staff && (exchange.changes_order() || exchange.kind == correct_customer))
        request.query.emplace_back("confirm", "incomplete-invoice");
    if (exchange.kind == erase_customer && exchange.id % 2 == 0)
        request.query.emplace_back("keep", "invoices");
    if (exchange.kind == find_orders) request.query.emplace_back("email", exchange.key);
    if (exchange.kind == list_debts) request.query.emplace_back("needs", "payment");
    if (exchange.kind == read_report)
        request.query = {
            {"from", "2026-01-29"}, {"to", "2026-02-03"}, {"by", exchange.id == 0 ? "method" : "book"}};
    if (exchange.kind == list_orders) request.query.emplace_back("limit", "2");
    if (exchange.kind == list_orders && exchange.id > 1)
        request.query.emplace_back("after", std::to_string(exchange.id - 1));
    const bool key_is_subject = exchange.kind == find_orders || exchange.kind == release ||
                                exchange.kind == buy || exchange.kind == refund_payment ||
                                exchange.kind == settle_payment;
    if (!exchange.key.empty() && !key_is_subject)
        request.headers.emplace_back("Idempotency-Key", exchange.key);
    return request;
}

json::array json_lines(const std::vector<shop::Line>& lines) {
    json::array array;
    for (const shop::Line& line : lines)
        array.push_back(json::object{{"item", number(line.item)}, {"quantity", line.quantity}});
    return array;
}

/// Often the last one.
template <typename Range>
auto recent_of(base::Random& random, const Range& range) {
    const std::size_t span = one_in(random, 3) ? range.size() : std::min<std::size_t>(range.size(), 3);
    return *std::next(range.rbegin(), static_cast<std::ptrdiff_t>(random.below(span)));
}

} // namespace

json::object customer_with(const std::string& key) {
    return {{"name", "Customer with " + key}, {"email", key + "@example.org"}};
}

std::vector<shop::Line> lines_in(const json::object& body) {
    std::vector<shop::Line> lines;
    for (const json::value& line : body.at("lines").as_array())
        lines.push_back({shop::ItemId{line.at("item").to_number<std::uint64_t>()},
                         line.at("quantity").to_number<std::int64_t>()});
    return lines;
}

std::int64_t shipping_for(const json::object& body, std::int64_t postage) {
    return body.contains("delivery") && body.at("delivery") == "post" ? postage : 0;
}

std::string describe(const Exchange& exchange) {
    const auto [verb, path] = route_of(exchange);
    return std::string(to_string(verb)) + " " + path + " key=" + exchange.key + " " +
           json::serialize(exchange.body) + ", answered " + std::to_string(exchange.status) + " " +
           json::serialize(exchange.answer);
}

// ---- Customers ----

awaitable<void> CheckoutClient::run_customer(const bool& stopped) {
    is_staff_ = false;
    while (!stopped) {
        co_await check_out();
        co_await pause(visit_pause);
    }
}

awaitable<void> CheckoutClient::run_regular(HostId frontend, const bool& stopped) {
    constexpr std::uint64_t item = 7;
    constexpr sim::DurationRange regular_pause{milliseconds(60), milliseconds(140)};
    co_await restock(item, 100);
    is_staff_ = false;
    while (!stopped) {
        co_await pause(regular_pause);
        http::Request page = make_request(http::Verb::get, "/", http::Headers(1, {"book", "7"}));
        static_cast<void>(co_await request(frontend, std::move(page), false));
        Exchange quote = about(Kind::quote, 0);
        quote.body["lines"] = json_lines(Lines(1, shop::Line{shop::ItemId{item}, 1}));
        quote.body["delivery"] = "pickup";
        quote = co_await send(std::move(quote), frontend);
        if (quote.status != 200) continue;
        Exchange checkout = about(Kind::checkout, 0, new_key());
        checkout.body = std::move(quote.body);
        checkout.body["customer"] = customer_with(checkout.key);
        checkout.body["payment"] = "later";
        checkout.body["expected_total"] = quote.answer.at("total");
        checkout = co_await send(std::move(checkout), frontend);
        if (checkout.status != 201 || !checkout.answer.contains("order")) continue;
        const auto order = checkout.answer.at("order").to_number<std::uint64_t>();
        co_await send(about(Kind::read_order, order, checkout.key), frontend);
    }
}

json::object CheckoutClient::random_cart() {
    const bool shipped = one_in(context_.random, 2);
    json::object cart{{"lines", json_lines(random_lines())}, {"delivery", shipped ? "post" : "pickup"}};
    if (shipped) cart["country"] = "DE";
    return cart;
}

awaitable<void> CheckoutClient::check_out() {
    auto& random = context_.random;
    Exchange quote = about(Kind::quote, 0);
    quote.body = random_cart();
    quote = co_await send(std::move(quote));
    if (quote.status != 200) co_return;
    co_await pause(click_time); // prices may change

    Exchange checkout = about(Kind::checkout, 0, new_key());
    json::object customer = customer_with(checkout.key);
    if (quote.body.erase("country") > 0)
        customer["address"] = json::object{{"line1", "1 Main Street"}, {"city", "Ulm"}, {"country", "DE"}};
    checkout.body = std::move(quote.body);
    checkout.body["customer"] = std::move(customer);
    checkout.body["payment"] = one_in(random, 4) ? "later" : "stripe";
    checkout.body["expected_total"] = quote.answer.at("total");
    if (one_in(random, 20)) { // no shop has this book
        checkout.body["lines"] = json_lines(Lines(1, shop::Line{shop::ItemId{9'999}, 1}));
        checkout.body["customer"].as_object()["name"] = refused_customer;
    }
    checkout = co_await send(std::move(checkout));
    if (one_in(random, 5)) { // a reload
        co_await pause(click_time);
        checkout = co_await send(std::move(checkout));
    }
    if (checkout.status == 201) co_await follow_checkout(std::move(checkout));
}

bool CheckoutClient::plan_payment(const std::string& url) {
    auto& random = context_.random;
    const base::Duration hold = context_.scenario.config.checkout.hold;
    const auto percent = random.below(100);
    if (percent < 15) return false; // never
    // Late customers pay around the end of the hold.
    const bool late = percent < 45;
    const base::Duration delay = late ? hold * static_cast<int>(20 + random.below(160)) / 100
                                      : sim::random_duration(random, click_time);
    stripe_.pay_after(delay, url, one_in(random, 6));
    if (one_in(random, 6)) stripe_.pay_after(delay + sim::random_duration(random, visit_pause), url, false);
    return !late;
}

awaitable<void> CheckoutClient::follow_checkout(Exchange checkout) {
    auto& random = context_.random;
    const auto id = checkout.answer.at("checkout").to_number<std::uint64_t>();
    json::object shown = std::move(checkout.answer);
    const Exchange look = about(Kind::read_checkout, id, checkout.key);
    if (const json::value* url = shown.if_contains("payment_url")) {
        context_.seen.payable.insert(id);
        const bool pays = plan_payment(std::string(url->as_string()));
        const bool gives_up = one_in(random, pays ? 8 : 4);
        if (!gives_up && (!pays || one_in(random, 3))) co_return; // the browser is closed
        co_await pause(click_time);
        Exchange visit = about(gives_up ? Kind::give_up : Kind::read_checkout, id, checkout.key);
        visit = co_await send(std::move(visit));
        if (gives_up) co_await read_elsewhere(look);
        if (visit.status != 200) co_return;
        shown = std::move(visit.answer);
    } else {
        co_await read_elsewhere(look);
    }
    if (!shown.contains("order")) co_return;
    Exchange read = about(Kind::read_order, shown.at("order").to_number<std::uint64_t>(), checkout.key);
    context_.seen.order_numbers.insert(read.id);
    co_await send(read);
    if (!one_in(random, 8)) co_return;
    Exchange withdrawal = about(Kind::withdraw, read.id, checkout.key);
    co_await send(std::move(withdrawal));
    co_await read_elsewhere(read);
}

// ---- The staff ----

awaitable<void> CheckoutClient::run_staff(const bool& stopped) {
    while (!stopped) {
        co_await random_work();
        co_await pause(work_pause);
    }
}

awaitable<void> CheckoutClient::random_work() {
    auto& random = context_.random;
    if (one_in(random, 12)) stripe_.refund_in_dashboard();
    if (one_in(random, 40)) stripe_.dispute();
    const auto percent = random.below(100);
    if (percent < 15) return reserve();
    if (percent < 30) return close_reservation();
    if (percent < 45) return force_release();
    if (percent < 50) return resolve_payments();
    if (percent < 56) return resolve_mail();
    if (percent < 60) return read_accounts();
    return change_order();
}

awaitable<void> CheckoutClient::read_accounts() {
    const bool reports = !context_.seen.clocks_jump && one_in(context_.random, 2);
    Exchange read = about(reports ? Kind::read_report : Kind::read_ledger, context_.random.below(2));
    co_await send(std::move(read));
}

awaitable<json::array> CheckoutClient::unsent_mails(HostId frontend) {
    http::Request list = make_request(http::Verb::get, "/v1/mails");
    const auto response = co_await request(frontend, std::move(list), true);
    if (!response || response->status != 200) co_return json::array();
    co_return json::parse(response->body).at("mails").as_array();
}

awaitable<void> CheckoutClient::resolve_mail() {
    const json::array before = co_await unsent_mails(random_frontend());
    const json::value* failed = std::ranges::find_if(before, [](const json::value& mail) {
        return mail.at("status") == "failed" && mail.as_object().contains("order_number");
    });
    if (failed == before.end()) co_return;
    const auto order = failed->at("order_number").to_number<std::uint64_t>();
    const bool dismisses = one_in(context_.random, 2);
    if (dismisses) stripe_.mail_server.note_dismissal(order);
    http::Request change = dismisses ? make_request(http::Verb::delete_, "/v1/mails")
                                     : make_request(http::Verb::post, "/v1/mails/retry");
    change.query.emplace_back("order", std::to_string(order));
    if (!dismisses && failed->at("recipient") == "customer" && failed->at("about") == "order.placed")
        change = make_request(http::Verb::post, "/v1/orders/" + std::to_string(order) + "/confirmation");
    if (one_in(context_.random, 2)) change.headers.emplace_back("Idempotency-Key", new_key());
    static_cast<void>(co_await request(random_frontend(), std::move(change), true));
    const auto look = [&](HostId frontend) -> awaitable<void> {
        const json::array after = co_await unsent_mails(frontend);
        if (std::count(after.begin(), after.end(), *failed) > 0 && context_.scenario.recovered.empty())
            context_.fail("a mail is unchanged after the staff has resolved it: " + json::serialize(*failed));
    };
    co_await read_back(look);
}

awaitable<void> CheckoutClient::reserve() {
    Exchange reservation = about(Kind::reserve, 0, new_key());
    reservation.body["lines"] = json_lines(random_lines());
    reservation.body["expires_in"] = random_number(1, 2);
    reservation = co_await send(std::move(reservation));
    if (reservation.status == 201 || !reservation.returned) reservations_.push_back(reservation.key);
    co_await read_books_back();
}

awaitable<void> CheckoutClient::close_reservation() {
    if (reservations_.empty()) co_return;
    auto& random = context_.random;
    Exchange close =
        about(one_in(random, 4) ? Kind::release : Kind::buy, 0, recent_of(random, reservations_));
    if (close.kind == Kind::buy) close.body["reservation"] = close.key;
    close = co_await send(std::move(close));
    if (close.status == 201)
        context_.seen.order_numbers.insert(close.answer.at("order").to_number<std::uint64_t>());
    co_await read_books_back();
}

awaitable<void> CheckoutClient::force_release() {
    if (context_.seen.payable.empty()) co_return;
    Exchange release = about(Kind::force_release, recent_of(context_.random, context_.seen.payable));
    const Exchange look = about(Kind::read_checkout, release.id);
    co_await send(std::move(release));
    co_await read_elsewhere(look);
}

Exchange CheckoutClient::random_mending(const json::object& order, std::string_view action) {
    auto& random = context_.random;
    Exchange change = about(Kind::adjust, order.at("order").to_number<std::uint64_t>(), new_key());
    const std::int64_t amount = random_number(1, order.at("total").as_int64() / 2 + 1);
    if (action == "write_off") {
        change.body["write_off"] = true;
    } else if (action == "adjust") {
        change.body["amount"] = -amount;
        if (one_in(random, 4))
            change.body["shipping"] = true;
        else
            change.body["item"] = order.at("lines").as_array().back().at("item");
    } else if (action == "undo_refund") {
        change.kind = Kind::undo_refund;
        change.refund = recent_of(random, order.at("refunds").as_array()).at("id").as_string();
    } else if (action == "replace_invoice") {
        change.kind = Kind::invoice;
        change.body["replace"] = true;
    } else {
        change.kind = Kind::pay;
        change.body = {{"amount", amount}, {"method", sim::pick(random, {"bank", "cash", "card"})}};
        if (!context_.seen.clocks_jump && one_in(random, 2))
            change.body["date"] = order.at("at").as_string().subview(0, 10);
    }
    return change;
}

/// Mostly does what the order's state allows.
Exchange CheckoutClient::random_change(const json::object& order) {
    using enum Exchange::Kind;
    auto& random = context_.random;
    const auto allows = [&](const char* action) {
        const json::value* actions = order.if_contains("actions");
        return actions != nullptr && std::ranges::count(actions->as_array(), json::value(action)) > 0;
    };
    if (one_in(random, order.contains("undoes") ? 3 : 25))
        return about(undo, order.at("order").to_number<std::uint64_t>(), new_key());
    for (const char* action : {"undo_refund", "replace_invoice", "write_off", "adjust", "pay_more"})
        if (allows(action) && one_in(random, action[0] == 'u' ? 2 : 7)) return random_mending(order, action);
    Kind kind =
        sim::pick(random, {pay, ship, cancel, take_back, undo_payment, correct_tracking, ready, invoice});
    if (!one_in(random, 5)) {
        kind = !order.contains("payment") ? take_back
               : order.at("status") == "open"
                   ? sim::pick(random, {cancel, cancel, ship, ship, take_back, ready, invoice})
                   : sim::pick(random, {take_back, take_back, correct_tracking, invoice});
        if (order.contains("payment") && !order.contains("payment_id") && one_in(random, 2))
            kind = order.contains("payments") && !one_in(random, 3) ? undo_payment : pay;
    }
    if (kind == take_back) return random_return(order);
    Exchange change = about(kind, order.at("order").to_number<std::uint64_t>(), new_key());
    if (kind == ship || kind == correct_tracking) change.body["tracking"] = change.key;
    if (kind == cancel && one_in(random, 4)) change.body["restock"] = false;
    if (kind == cancel && allows("adjust") && one_in(random, 2)) change.body["refund"] = "later";
    if (kind == pay && one_in(random, 2)) {
        change.body["amount"] = random_number(1, order.at("total").as_int64() * 3 / 2 + 1);
        change.body["method"] = sim::pick(random, {"bank", "cash", "card"});
    }
    return change;
}

awaitable<void> CheckoutClient::change_order() {
    auto& random = context_.random;
    const auto& known = context_.seen.order_numbers;
    // Customers who close the browser never learn their number.
    const std::uint64_t order = (known.empty() ? 1 : recent_of(random, known)) + random.below(2);
    const Exchange look = about(Kind::read_order, order);
    const Exchange read = co_await send(look);
    if (read.status != 200) co_return;
    context_.seen.order_numbers.insert(order);
    json::object shown = read.answer;
    const auto item = shown.at("lines").at(0).at("item").to_number<std::uint64_t>();
    const bool is_damaged =
        shown.at("status") == "open" && !context_.scenario.lasting_fault && one_in(random, 4);
    if (is_damaged) co_await lose_copies(item);
    for (bool again = true; again; again = shown.contains("lines") && one_in(random, 2)) {
        Exchange change = random_change(shown);
        change = co_await send(std::move(change));
        shown = co_await read_elsewhere(look);
        if (one_in(random, 6)) co_await send(std::move(change));
    }
    if (is_damaged) co_await restock(item, 4);
    if (read.answer.contains("customer") && one_in(random, 2)) co_await edit_customer(read.answer);
}

awaitable<void> CheckoutClient::edit_customer(json::object order) {
    auto& random = context_.random;
    const auto id = order.at("order").to_number<std::uint64_t>();
    const json::value* known = order.at("customer").as_object().if_contains("email");
    std::string email = known != nullptr ? std::string(known->as_string()) : "erased@mail.example";
    for (bool again = true; again; again = one_in(random, 3)) {
        Exchange edit = about(one_in(random, 4) ? Kind::erase_customer : Kind::correct_customer, id);
        if (edit.kind == Kind::correct_customer) {
            edit.body = customer_with(new_key());
            // A country alone is no address after an erasure that has kept only an invoice's recipient.
            if (order.at("delivery") == "post" && one_in(random, 2))
                edit.body["address"] = {{"line1", "1 Main Street"},
                                        {"city", "Ulm"},
                                        {"country", sim::pick(random, {"AT", "DE"})}};
            if (one_in(random, 2)) email = std::string(edit.body.at("email").as_string());
        }
        Exchange look =
            about(sim::pick(random, {Kind::read_order, Kind::list_orders, Kind::find_orders}), id);
        if (look.kind == Kind::find_orders) look.key = email;
        co_await send(std::move(edit));
        co_await read_elsewhere(look);
    }
}

awaitable<void> CheckoutClient::refund_again(std::vector<std::uint64_t> orders) {
    for (const std::uint64_t order : orders) {
        const Exchange look = about(Kind::read_order, order);
        const Exchange shown = co_await send(look);
        if (shown.status != 200) continue;
        const std::int64_t owed = -shown.answer.at("balance").as_int64();
        if (owed <= 0) continue;
        Exchange change = about(Kind::take_back, order, new_key());
        change.body["lines"] = json::array();
        change.body["restock"] = false;
        change.body["refund"] = owed;
        co_await send(std::move(change));
        co_await read_elsewhere(look);
    }
}

Exchange CheckoutClient::random_return(const json::object& order) {
    auto& random = context_.random;
    Exchange change = about(Kind::take_back, order.at("order").to_number<std::uint64_t>(), new_key());
    const auto item = order.at("lines").as_array().front().at("item").to_number<std::uint64_t>();
    if (one_in(random, 2)) change.body["lines"] = json_lines({{shop::ItemId{item}, 1}});
    change.body["restock"] = !one_in(random, 4);
    const auto total = order.at("total").to_number<std::int64_t>();
    change.body["refund"] = one_in(random, 5) ? 0 : total / sim::pick<std::int64_t>(random, {1, 2, 3});
    if (change.body.at("refund") != 0 && one_in(random, 4)) change.body["lines"] = json::array();
    return change;
}

awaitable<void> CheckoutClient::resolve_payments() {
    const Exchange look = about(Kind::list_payments, 0);
    const Exchange list = co_await send(look);
    if (list.status != 200) co_return;
    for (const json::value& payment : list.answer.at("payments").as_array()) {
        if (payment.at("status") != "unmatched") continue;
        Exchange change = about(one_in(context_.random, 2) ? Kind::settle_payment : Kind::refund_payment, 0,
                                std::string(payment.at("payment_id").as_string()));
        co_await send(std::move(change));
        co_await read_elsewhere(look);
    }
}

awaitable<void> CheckoutClient::read_event_back(HostId frontend, http::Request event) {
    if (!json::parse(event.body).as_object().contains("data")) co_return; // thin
    const json::object subject = json::parse(event.body).at("data").at("object").as_object();
    if (!subject.contains("payment_status") || subject.at("payment_status") != "paid") co_return;
    succeeded_.emplace(frontend, SentRequest{cluster::Role::frontend, event.verb, event.path});
    const std::string id(subject.at("metadata").at("checkout").as_string());
    const Exchange look = about(Kind::read_checkout, std::stoull(id));
    json::object shown = co_await read_elsewhere(look);
    if (shown["status"] == "open" && !context_.seen.may_forget())
        context_.fail("checkout " + id + " is open after the event of its payment was answered");
}

awaitable<void> CheckoutClient::read_everything(std::vector<std::uint64_t> orders) {
    is_staff_ = true;
    std::vector<Exchange> reads(1, about(Kind::list_payments, 0));
    reads.push_back(about(Kind::list_debts, 0));
    reads.push_back(about(Kind::read_ledger, 0));
    if (!context_.seen.clocks_jump) reads.push_back(about(Kind::read_report, context_.random.below(2)));
    for (const std::uint64_t order : orders)
        reads.push_back(about(Kind::read_order, order));
    for (const std::uint64_t checkout : context_.seen.payable)
        reads.push_back(about(Kind::read_checkout, checkout));
    for (Exchange& read : reads)
        co_await send(std::move(read));
}

// ---- Requests ----

awaitable<json::object> CheckoutClient::read_elsewhere(Exchange wanted) {
    const auto ask = [&](HostId frontend) -> awaitable<void> { wanted = co_await send(wanted, frontend); };
    co_await read_back(ask);
    co_return std::move(wanted.answer);
}

awaitable<Exchange> CheckoutClient::send(Exchange exchange, std::optional<HostId> frontend) {
    if (exchange.call == 0) exchange.call = now();
    exchange.returned.reset();
    exchange.status = 0;
    exchange.answer.clear();
    for (unsigned attempts = 0; attempts < context_.scenario.attempts_max; ++attempts) {
        http::Request sent = request_of(exchange);
        sent.client = "192.0.2." + std::to_string(number_);
        exchange.last_call = now();
        const HostId server = frontend && attempts == 0 ? *frontend : random_frontend();
        const auto response = co_await request(server, std::move(sent), is_staff_);
        if (!response || response->status == 503) {
            co_await pause(retry_pause);
            continue;
        }
        exchange.returned = now();
        exchange.status = response->status;
        if (!response->body.empty()) exchange.answer = json::parse(response->body).as_object();
        break;
    }
    if (!exchange.returned) ++context_.seen.unknown;
    context_.seen.exchanges.push_back(exchange);
    co_return exchange;
}

Exchange CheckoutClient::about(Kind kind, std::uint64_t id, std::string key) const {
    return {.kind = kind, .id = id, .key = std::move(key), .by_staff = is_staff_};
}

/// Long enough for a checkout.
std::string CheckoutClient::new_key() {
    return "key-of-the-client-" + std::to_string(number_) + "-" + std::to_string(++keys_);
}

} // namespace bookstore::shopsim
