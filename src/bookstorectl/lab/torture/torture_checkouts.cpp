#include "bookstorectl/lab/torture/torture_checkouts.hpp"

#include <algorithm>
#include <array>

#include <boost/json/array.hpp>

#include "bookstorectl/replicas.hpp"
#include "bookstorectl/shop_api.hpp"

namespace bookstore::ctl::torture {

using boost::asio::awaitable;
namespace json = boost::json;

namespace {

// Every order has copies of the customer's own book, whose stock is known at any time, and one copy of a book
// for which all customers compete. Stripe takes these amounts in every currency.
constexpr std::int64_t own_cost = 1200, common_cost = 700, refund_unit = 100;
constexpr std::int64_t first_stock = 1'000'000;

enum class Step { order, reserve, pay_at_stripe, give_up, pay, correct, ship, take_back, cancel, erase };
constexpr std::array step_names{"unpaid_orders",  "stripe_sessions", "stripe_payments", "given_up",
                                "staff_payments", "corrections",     "shipments",       "returns",
                                "cancellations",  "erasures"};

/// The steps of one checkout.
using Scenario = std::vector<Step>;

std::vector<Scenario> scenarios_for(bool later, bool stripe) {
    using enum Step;
    std::vector<Scenario> all{{order, correct, pay, correct, ship, take_back, take_back},
                              {reserve, pay_at_stripe, correct, ship, take_back, take_back, erase},
                              {order, correct, cancel, erase},
                              {reserve, pay_at_stripe, correct, cancel},
                              {order, pay, cancel},
                              {reserve, give_up},
                              {order, ship, correct, pay, take_back}};
    std::erase_if(all, [&](const Scenario& one) { return !(one.front() == order ? later : stripe); });
    return all;
}

/// A customer cannot go on, although the shop has broken no promise.
class CannotGoOn : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

/// Throws CommandFailed at the first difference. `shown` may have more members; null expects none.
void require_match(const json::value& expected, const json::value& shown, const std::string& path) {
    if (expected.is_object() && shown.is_object()) {
        for (const auto& member : expected.get_object()) {
            const json::value* found = shown.get_object().if_contains(member.key());
            require_match(member.value(), found ? *found : json::value(),
                          path + "." + std::string(member.key()));
        }
    } else if (expected.is_array() && shown.is_array() &&
               expected.get_array().size() == shown.get_array().size()) {
        for (std::size_t i = 0; i < expected.get_array().size(); ++i)
            require_match(expected.get_array()[i], shown.get_array()[i], path + "." + std::to_string(i));
    } else if (expected != shown) {
        throw CommandFailed(path + " is " + serialize(shown) + ", expected " + serialize(expected));
    }
}

std::int64_t number_or_zero(const json::value& object, std::string_view name) {
    const json::value* found = object.as_object().if_contains(name);
    return found ? found->as_int64() : 0;
}

/// What a journal entry does to money and stock.
std::string effect_text(std::string_view type, std::int64_t total, std::int64_t refund, std::int64_t copies) {
    std::string text = "[" + std::string(type);
    if (total != 0) text += " total=" + std::to_string(total);
    if (refund != 0) text += " refund=" + std::to_string(refund);
    if (copies != 0) text += " stock=" + std::to_string(copies);
    return text + "]";
}

std::string effect_text(const json::value& entry) {
    std::int64_t copies = 0;
    for (const json::value& change : entry.at("stock").as_array())
        copies += change.at("delta").as_int64();
    return effect_text(entry.at("type").as_string(), number_or_zero(entry, "total"),
                       number_or_zero(entry, "refund"), copies);
}

/// A checkout and its order, according to the answered steps.
struct ExpectedOrder {
    std::string key;
    std::int64_t checkout = 0, number = 0; ///< 0: none yet
    std::int64_t copies = 0, returned = 0; ///< of the customer's own book
    std::int64_t total = 0, refunded = 0;
    std::string_view method, status = "open";
    bool paid = false, erased = false;
    unsigned corrections = 0;
    std::size_t correction_attempts = 0; ///< they have no key, so each may have an entry
    std::string entries;                 ///< the effect_text() of each other entry

    std::string name() const { return "Torture " + std::to_string(corrections); }
    std::string target() const { return "/v1/orders/" + std::to_string(number); }
};

} // namespace

struct Checkouts::Shared {
    explicit Shared(Load& of) : load(of), plain_http(of.context.loop, of.context.scheduler) {}

    /// Records why `work` has failed.
    awaitable<void> record_failure(awaitable<void> work) {
        try {
            co_await std::move(work);
            co_return;
        } catch (const CannotGoOn& e) {
            trouble = e.what();
        } catch (const std::exception& e) { // Boost.JSON throws several types
            load.recorder.add_wrong(std::string("checkouts: ") + e.what());
        }
        incomplete = true;
    }

    /// The status of the answer; 0 without one.
    awaitable<int> call_stand_in(http::Verb verb, std::string target) {
        auto request = request_to(verb, std::move(target));
        const base::TimePoint deadline = load.context.scheduler.now() + Load::resolving_time_max;
        const auto answer = co_await plain_http.send(stand_in, std::move(request), deadline);
        co_return answer ? answer->status : 0;
    }

    Load& load;
    http::Client plain_http; ///< the stand-in has no TLS
    net::Endpoint stand_in;
    bool has_stand_in = false;
    bool enters_corrections = false; ///< the shop had feature level 12 from the start
    json::array deliveries;
    std::vector<Scenario> scenarios;
    std::int64_t common_book = 0, common_stock = first_stock;
    std::array<std::size_t, step_names.size()> steps{};
    std::string trouble;
    bool incomplete = false; ///< a customer has stopped in a step, so common_stock is unknown
};

/// Sends requests to all frontends in turn, and repeats each one until it is answered.
class Checkouts::Session {
public:
    Session(Load& load, std::size_t number, base::Random rng) : load_(load), rng_(rng), frontend_(number) {}

    /// The body of the answer. Throws CommandFailed unless it is 2xx, and CannotGoOn.
    awaitable<json::value> call(http::ClientRequest request) {
        const base::TimePoint began = load_.context.scheduler.now();
        for (;;) {
            const Attempt attempt = co_await load_.send(frontend_ + attempts_++, rng_, request);
            // A customer compares a stock with one value, so an answer that may be old is of no use.
            if (attempt.oldest_allowed < attempt.call && request.target.starts_with("/v1/books/")) continue;
            if (attempt.outcome == AttemptOutcome::answered) co_return body_of(request, attempt.response);
            if (attempt.outcome == AttemptOutcome::unknown) ++unknown_outcomes_;
            load_.recorder.checkouts.failed.add(load_.recorder.now());
            if (is_overdue(began)) throw CannotGoOn(request.target + " was never answered");
            co_await pause();
        }
    }

    /// As the staff.
    awaitable<json::value> get(std::string target) {
        return call(with_token(load_.context, request_to(http::Verb::get, std::move(target))));
    }

    awaitable<void> require_stock(std::int64_t item, std::int64_t stock) {
        const json::value book = co_await get("/v1/books/" + std::to_string(item));
        require_match(stock, book.at("stock"), "the stock of book " + std::to_string(item));
    }

    awaitable<void> pause() { co_await load_.context.pause(std::chrono::microseconds(rng_.below(100'000))); }

    /// A fault may last as long as the load, so nothing is overdue before its end.
    bool is_overdue(base::TimePoint began) const {
        return load_.stopped && load_.context.scheduler.now() >=
                                    std::max(load_.resolve_until, began + Load::resolving_time_max);
    }

    /// Attempts that the shop may still execute.
    std::size_t unknown_outcomes() const { return unknown_outcomes_; }
    std::size_t attempts() const { return attempts_; }

private:
    static json::value body_of(const http::ClientRequest& request, const http::Response& response) {
        if (response.status / 100 == 2)
            return response.body.empty() ? json::value() : json::parse(response.body);
        const std::string text =
            request.target + " answered " + std::to_string(response.status) + ": " + problem_text(response);
        if (response.status == 429) throw CannotGoOn(text);
        throw CommandFailed(text);
    }

    Load& load_;
    base::Random rng_;
    std::size_t frontend_;
    std::size_t attempts_ = 0, unknown_outcomes_ = 0;
};

/// Also does the staff's work on its orders. Each step first changes the expected order, then the real one.
class Checkouts::Customer {
public:
    Customer(Shared& shared, std::size_t number, std::int64_t book, base::Random rng)
        : shared_(shared),
          load_(shared.load),
          rng_(rng),
          session_(load_, number, base::Random(rng_.next())),
          next_scenario_(number),
          book_(book) {}

    /// Throws at the first wrong answer, after which the expected values mean nothing.
    awaitable<void> run() {
        do {
            co_await play(shared_.scenarios[next_scenario_++ % shared_.scenarios.size()]);
        } while (!load_.stopped);
        for (const ExpectedOrder& order : orders_) {
            co_await read_order(order, "at the end");
            co_await read_entries(order);
        }
        co_await session_.require_stock(book_, stock_);
    }

private:
    awaitable<void> play(const Scenario& scenario) {
        order_ = {};
        expired_ = correction_may_repeat_ = false;
        for (const Step step : scenario) {
            // A correction has no key, so its delayed copy could rightly replace a later correction.
            if (step == Step::correct && correction_may_repeat_) continue;
            co_await take(step);
            if (!expired_ || step == Step::give_up) ++shared_.steps[static_cast<std::size_t>(step)];
            load_.recorder.checkouts.answered.add(load_.recorder.now());
            co_await read_after(step);
            co_await session_.pause();
            if (expired_) co_return;
        }
        orders_.push_back(order_);
    }

    awaitable<void> take(Step step) {
        switch (step) {
        case Step::order:
            return check_out("later");
        case Step::reserve:
            return check_out("stripe");
        case Step::pay_at_stripe:
            return pay_at_stripe();
        case Step::give_up:
            return give_up();
        case Step::pay:
            return pay();
        case Step::correct:
            return correct();
        case Step::ship:
            return ship();
        case Step::take_back:
            return take_back();
        case Step::cancel:
            return cancel();
        case Step::erase:
            break;
        }
        return erase();
    }

    // The customer's steps

    awaitable<void> check_out(std::string_view method) {
        const json::value& delivery = shared_.deliveries[rng_.below(shared_.deliveries.size())];
        order_.key = load_.run + "-" + load_.context.random.uuid();
        order_.method = method;
        order_.copies = 2 + static_cast<std::int64_t>(rng_.below(2));
        order_.total = order_.copies * own_cost + common_cost + delivery.at("price").as_int64();
        move_cart(-1);
        auto request = as_customer(order_, http::Verb::post, "/v1/checkouts");
        request.body = checkout_body(delivery);
        const json::value answer = co_await session_.call(std::move(request));
        order_.checkout = answer.at("checkout").as_int64();
        require_match(order_.total, answer.at("total"), "the total of " + checkout_target());
        if (method == "later") {
            order_.number = answer.at("order").as_int64();
            order_.entries = effect_text("order.placed", order_.total, 0, -order_.copies - 1);
        } else if (answer.at("status") == "expired") {
            co_await wait_for_release();
        } else {
            const std::string_view url = answer.at("payment_url").as_string();
            stripe_session_ = url.substr(url.rfind('/') + 1);
        }
    }

    std::string checkout_body(const json::value& delivery) const {
        json::object customer{{"name", order_.name()},
                              {"email", load_.context.random.uuid() + "@torture.invalid"}};
        if (const json::array& countries = delivery.at("countries").as_array(); !countries.empty())
            customer["address"] = {
                {"line1", "Do not ship"}, {"city", "Torture"}, {"country", countries.front()}};
        const json::array lines{json::object{{"item", book_}, {"quantity", order_.copies}},
                                json::object{{"item", shared_.common_book}, {"quantity", 1}}};
        return serialize(json::object{{"lines", lines},
                                      {"delivery", delivery.at("name")},
                                      {"payment", order_.method},
                                      {"expected_total", order_.total},
                                      {"customer", customer}});
    }

    awaitable<void> pay_at_stripe() {
        std::string target = "/sessions/" + http::percent_encode(stripe_session_) + "/pay";
        if (rng_.below(4) == 0) target += "?quiet=1"; // loses the event
        const int status = co_await shared_.call_stand_in(http::Verb::post, std::move(target));
        if (status == 409) co_return co_await wait_for_release(); // a fault has outlasted hold-seconds
        if (status != 200) throw CannotGoOn("the stand-in for Stripe did not take a payment");
        const json::value checkout = co_await wait_until_closed("ordered");
        order_.number = checkout.at("order").as_int64();
        order_.paid = true;
        order_.entries = effect_text("order.placed", order_.total, 0, 0);
    }

    awaitable<void> give_up() {
        auto request = as_customer(order_, http::Verb::delete_, checkout_target());
        static_cast<void>(co_await session_.call(std::move(request)));
        co_await wait_for_release();
    }

    awaitable<void> wait_for_release() {
        expired_ = true;
        move_cart(+1);
        static_cast<void>(co_await wait_until_closed("expired"));
    }

    awaitable<json::value> wait_until_closed(const char* status) {
        const base::TimePoint began = load_.context.scheduler.now();
        const auto request = as_customer(order_, http::Verb::get, checkout_target());
        json::value checkout = co_await session_.call(request);
        while (checkout.at("status") == "open" && !session_.is_overdue(began)) {
            co_await session_.pause();
            checkout = co_await session_.call(request);
        }
        require_match(status, checkout.at("status"), "the status of " + checkout_target());
        co_return checkout;
    }

    // The staff's steps

    awaitable<void> pay() {
        order_.paid = true;
        order_.entries += effect_text("order.paid", order_.total, 0, 0);
        return change("payment", "");
    }

    awaitable<void> ship() {
        order_.status = "completed";
        order_.entries += effect_text("order.shipped", 0, 0, 0);
        return change("shipment?confirm=test-order", "");
    }

    awaitable<void> cancel() {
        order_.status = "cancelled";
        order_.refunded = order_.paid ? order_.total : 0;
        order_.entries += effect_text("order.cancelled", 0, order_.refunded, order_.copies + 1);
        move_cart(+1);
        return change("cancellation", "");
    }

    awaitable<void> take_back() {
        const bool restock = rng_.below(4) != 0;
        const std::int64_t refund = own_cost - refund_unit * static_cast<std::int64_t>(rng_.below(4));
        ++order_.returned;
        order_.refunded += refund;
        order_.entries += effect_text("order.returned", 0, refund, restock ? 1 : 0);
        if (restock) ++stock_;
        json::array lines;
        lines.push_back(json::object{{"item", book_}, {"quantity", 1}});
        return change("returns",
                      serialize(json::object{{"lines", lines}, {"restock", restock}, {"refund", refund}}));
    }

    /// Sometimes sends the request again, as if its answer was lost.
    awaitable<void> change(std::string what, std::string body) {
        auto request = as_staff(http::Verb::post, what, std::move(body));
        request.headers.emplace_back("Idempotency-Key", load_.context.random.uuid());
        for (int times = rng_.below(4) == 0 ? 2 : 1; times > 0; --times) {
            const json::value answer = co_await session_.call(request);
            require_order(order_, answer, "in the answer to /" + what);
        }
    }

    awaitable<void> correct() {
        ++order_.corrections;
        auto request = as_staff(http::Verb::patch, "customer", R"({"name":")" + order_.name() + "\"}");
        const std::size_t unknown_before = session_.unknown_outcomes(), attempts_before = session_.attempts();
        const json::value answer = co_await session_.call(std::move(request));
        correction_may_repeat_ = session_.unknown_outcomes() != unknown_before;
        order_.correction_attempts += session_.attempts() - attempts_before;
        require_order(order_, answer, "in the answer to a correction");
    }

    awaitable<void> erase() {
        order_.erased = true;
        auto request = as_staff(http::Verb::delete_, "customer?confirm=open-order", "");
        static_cast<void>(co_await session_.call(std::move(request)));
    }

    // Reads

    awaitable<void> read_after(Step step) {
        // Personal data is not in the journal, and reaches the replicas in its own way: ask several.
        const int reads = order_.number == 0 ? 0 : step == Step::correct || step == Step::erase ? 3 : 1;
        for (int i = 0; i < reads; ++i)
            co_await read_order(order_, "after an answered step");
        // An open checkout may expire at any moment.
        if (order_.number != 0 || expired_) co_await session_.require_stock(book_, stock_);
    }

    awaitable<void> read_order(const ExpectedOrder& order, const char* when) {
        auto request = as_customer(order, http::Verb::get, order.target());
        const json::value shown = co_await session_.call(std::move(request));
        require_order(order, shown, when);
    }

    awaitable<void> read_entries(const ExpectedOrder& order) {
        const std::string number = std::to_string(order.number);
        std::string entries;
        std::size_t corrections = 0;
        for (std::int64_t after = order.checkout - 1; entries.size() <= order.entries.size();) {
            const json::value page =
                co_await session_.get("/v1/journal?order=" + number + "&after=" + std::to_string(after));
            if (page.at("entries").as_array().empty()) break;
            for (const json::value& entry : page.at("entries").as_array())
                if (const std::string effect = effect_text(entry); effect == "[customer.changed]")
                    ++corrections;
                else
                    entries += effect;
            after = page.at("next").as_int64();
        }
        if (corrections > order.correction_attempts ||
            (shared_.enters_corrections && corrections < order.corrections))
            throw CommandFailed("the journal of order " + number + " has " + std::to_string(corrections) +
                                " corrections, expected " + std::to_string(order.corrections));
        if (entries != order.entries)
            throw CommandFailed("the journal of order " + number + " is " + entries + ", expected " +
                                order.entries);
    }

    void require_order(const ExpectedOrder& order, const json::value& shown, const std::string& when) const {
        json::object own{
            {"item", book_}, {"quantity", order.copies}, {"cost", own_cost}, {"returned", order.returned}};
        json::object common{
            {"item", shared_.common_book}, {"quantity", 1}, {"cost", common_cost}, {"returned", 0}};
        json::object expected{{"order", order.number},
                              {"key", order.key},
                              {"status", order.status},
                              {"payment", order.paid ? "paid" : "unpaid"},
                              {"payment_method", order.method},
                              {"lines", json::array{std::move(own), std::move(common)}},
                              {"total", order.total},
                              {"refunded", order.refunded},
                              {"customer", nullptr}};
        if (!order.erased) expected["customer"].emplace_object()["name"] = order.name();
        require_match(expected, shown, "order " + std::to_string(order.number) + " " + when + ": ");
    }

    // Requests and stock

    static http::ClientRequest as_customer(const ExpectedOrder& order, http::Verb verb, std::string target) {
        auto request = request_to(verb, std::move(target));
        request.headers.emplace_back("Idempotency-Key", order.key);
        return request;
    }
    http::ClientRequest as_staff(http::Verb verb, const std::string& what, std::string body) const {
        return with_token(load_.context, request_to(verb, order_.target() + "/" + what, std::move(body)));
    }
    std::string checkout_target() const { return "/v1/checkouts/" + std::to_string(order_.checkout); }

    /// -1: the copies of the checkout leave the stock; +1: they come back.
    void move_cart(std::int64_t direction) {
        stock_ += direction * order_.copies;
        shared_.common_stock += direction;
    }

    Shared& shared_;
    Load& load_;
    base::Random rng_;
    Session session_;
    std::size_t next_scenario_;
    std::int64_t book_, stock_ = first_stock;
    std::vector<ExpectedOrder> orders_; ///< finished ones
    // The scenario under way:
    ExpectedOrder order_;
    std::string stripe_session_;
    bool expired_ = false, correction_may_repeat_ = false;
};

Checkouts::Checkouts(Load& load) : shared_(std::make_unique<Shared>(load)) {}
Checkouts::~Checkouts() = default;

awaitable<void> Checkouts::prepare(std::optional<std::size_t> wanted, std::uint64_t seed) {
    constexpr std::size_t customers_default = 4;
    if (wanted == 0u) co_return;
    Context& context = shared_->load.context;
    const http::Response response = co_await fetch(context.shop, "/v1/shop");
    const json::array payments = with_json(response, [this](const json::value& settings) {
        const json::value* checkout = settings.as_object().if_contains("checkout");
        if (!checkout) return json::array();
        shared_->deliveries = checkout->at("deliveries").as_array();
        return checkout->at("payments").as_array();
    });
    const auto offers = [&](const char* method) {
        return std::ranges::count(payments, json::value(method)) > 0;
    };
    if (offers("stripe")) co_await find_stand_in();
    if (!wanted && !shared_->has_stand_in) {
        if (offers("later"))
            context.warn("the checkout is not tested, because orders cause mail; --checkouts=4 tests it");
        co_return;
    }
    shared_->scenarios = scenarios_for(offers("later"), shared_->has_stand_in);
    if (shared_->scenarios.empty() || shared_->deliveries.empty())
        throw CommandFailed(
            "--checkouts needs a shop with [checkout] payment = later, or the --config of a shop "
            "whose stand-in for Stripe runs on this host");
    const http::Response status = co_await fetch(context.shop, "/v1/status");
    shared_->enters_corrections = with_json(status, [](const json::value& shown) {
        return std::ranges::all_of(shown.at("groups").as_array(), [](const json::value& group) {
            return number_or_zero(group, "feature_level") >= 12;
        });
    });
    shared_->common_book = co_await add_book(0, common_cost);
    base::Random seeds(seed);
    for (std::size_t i = 0; i < wanted.value_or(customers_default); ++i) {
        const std::int64_t book = co_await add_book(i + 1, own_cost);
        customers_.push_back(std::make_unique<Customer>(*shared_, i, book, base::Random(seeds.next())));
    }
}

/// Only the configuration names the address, and only on loopback, so no payment can reach Stripe itself.
awaitable<void> Checkouts::find_stand_in() {
    constexpr std::string_view scheme = "http://";
    const std::string& url = shared_->load.context.options.shop.stripe.api_url;
    if (!url.starts_with(scheme)) co_return;
    const auto address =
        net::parse_endpoint(url.substr(scheme.size(), url.find('/', scheme.size()) - scheme.size()));
    if (!address || !net::is_loopback(*address)) co_return;
    shared_->stand_in = *address;
    const int status = co_await shared_->call_stand_in(http::Verb::get, "/sessions");
    shared_->has_stand_in = status == 200;
}

awaitable<std::int64_t> Checkouts::add_book(std::size_t index, std::int64_t cost) {
    const Load& load = shared_->load;
    const Book book{.title = load.run + " checkouts " + std::to_string(index),
                    .topic = "torture",
                    .cost = cost,
                    .stock = first_stock};
    auto request = request_to(http::Verb::post, "/v1/books", serialize(new_book_json(book)));
    request.headers.emplace_back("Idempotency-Key", load.context.random.uuid());
    const http::Response response = co_await load.context.shop.send(std::move(request), Repeat::always);
    require_success(response);
    co_return static_cast<std::int64_t>(number(parse<Book>(response).id));
}

void Checkouts::start(TaskGroup& tasks) {
    for (const auto& customer : customers_) {
        const auto task = [this, one = customer.get()] { return shared_->record_failure(one->run()); };
        tasks.start(task);
    }
}

awaitable<void> Checkouts::check() {
    if (customers_.empty() || shared_->incomplete) co_return;
    Session session(shared_->load, 0, base::Random(0));
    co_await shared_->record_failure(session.require_stock(shared_->common_book, shared_->common_stock));
}

json::object Checkouts::steps() const {
    json::object counts;
    for (std::size_t i = 0; i < step_names.size(); ++i)
        counts[step_names[i]] = shared_->steps[i];
    return counts;
}

const std::string& Checkouts::trouble() const {
    return shared_->trouble;
}

} // namespace bookstore::ctl::torture
