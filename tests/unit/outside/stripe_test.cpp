#include <catch2/catch.hpp>

#include <bookstore/services/outside/stand_in.hpp>
#include <bookstore/services/outside/stripe_client.hpp>

#include "support/virtual_scheduler.hpp"

namespace bookstore::outside::stripe::stripe_test {
namespace {

using base::Errc;
using shop::later_by;

constexpr base::WallTime noon{1'769'860'800'000};

cluster::StripeSettings account_with(std::string secret_key = StripeStandIn::Options{}.secret_key) {
    return {{}, {}, std::move(secret_key), "", "http://127.0.0.1:1"};
}
const cluster::StripeSettings test_account = account_with();

shop::Reservation checkout_of(std::int64_t cost, const std::string& currency = "EUR", std::uint64_t id = 41) {
    shop::Reservation checkout{shop::EntryNumber{id},
                               "the-key-that-opens-personal-data",
                               noon,
                               later_by(noon, 1'800),
                               {{shop::ItemId{1}, "Émile & Co", 2, cost}}};
    checkout.checkout = shop::CheckoutTerms{"stripe", "post", 0, {}, currency, "https://books.example"};
    checkout.total = 2 * cost;
    return checkout;
}

Request request_for(const shop::Reservation& checkout, std::string_view email = "a@example.org") {
    return create_session(checkout, email, 1).value();
}

struct Account : StripeStandIn {
    explicit Account(std::int64_t rate = 0) : StripeStandIn({.requests_per_second = rate}) {}

    Reply ask(const Request& request) { return answer(to_call(request, test_account), now); }
    std::string error_of(const Request& request) {
        const Error error = parse_error(ask(request).body).value();
        return error.code.empty() ? error.type : error.code;
    }
    stripe::Session open(const shop::Reservation& checkout = checkout_of(1'200)) {
        return parse_session(ask(request_for(checkout)).body).value();
    }
    stripe::Session read(const std::string& id) { return parse_session(ask(read_session(id)).body).value(); }
    Event last_event() { return parse_event(take_events(now).back()).value(); }

    base::WallTime now = noon;
};

TEST_CASE("amounts follow Stripe's list of decimals", "[outside][stripe]") {
    CHECK(to_stripe_amount(1'250, "EUR") == 1'250);
    CHECK(to_stripe_amount(500, "JPY") == 500);
    CHECK(to_stripe_amount(5, "ISK") == 500);
    CHECK(to_stripe_amount(5, "UGX") == 500);
    CHECK(to_stripe_amount(5'120, "KWD") == 5'120);
    CHECK(to_stripe_amount(700, "MGA") == 7);
    CHECK_FALSE(to_stripe_amount(750, "MGA"));
    CHECK_FALSE(to_stripe_amount(INT64_MAX / 2, "ISK"));
    CHECK_FALSE(create_session(checkout_of(750, "MGA"), "a@example.org", 1));
    CHECK_FALSE(create_session(checkout_of(0), "a@example.org", 1));

    Account stripe;
    const Session session = stripe.open(checkout_of(2'990, "ISK"));
    CHECK(stripe.find(session.id)->amount == 598'000);
    CHECK(session.amount == 5'980);
    CHECK(session.currency == "ISK");
}

TEST_CASE("idempotency keys tell checkouts and shops apart, and Stripe never gets the checkout's key",
          "[outside][stripe]") {
    const shop::Reservation checkout = checkout_of(1'200);
    const Request request = request_for(checkout);
    shop::Reservation other_shop = checkout, begun_again = checkout, other_key = checkout;
    other_shop.checkout->url = "https://other.example";
    begun_again.at = later_by(noon, 1);
    other_key.key = "another-key-of-twenty-characters";
    for (const shop::Reservation& other : {other_shop, begun_again, checkout_of(1'200, "EUR", 42)})
        CHECK(request_for(other).idempotency_key != request.idempotency_key);
    CHECK(create_session(checkout, "a@example.org", 2)->idempotency_key != request.idempotency_key);
    CHECK(request_for(other_key).idempotency_key == request.idempotency_key);
    CHECK(request_for(other_key).form == request.form);
}

TEST_CASE("a session can be created from the first to the last moment of any hold",
          "[outside][stripe][limits]") {
    const std::int64_t hold = GENERATE(1, 1'800, 23 * 3'600);
    shop::Reservation checkout = checkout_of(1'200);
    checkout.expires_at = later_by(noon, hold);
    Account stripe;
    stripe.now = later_by(noon, GENERATE_COPY(as<std::int64_t>(), -240, hold + 240)); // the clocks differ
    CHECK(stripe.ask(request_for(checkout)).status == 200);
}

TEST_CASE("books beyond Stripe's lines share one, and long titles are cut", "[outside][stripe][limits]") {
    shop::Reservation checkout = checkout_of(100);
    std::string title;
    for (int i = 0; i < 240; ++i)
        title += "ö";
    checkout.lines.assign(100, {shop::ItemId{1}, title, 3, 100});
    checkout.checkout->shipping = 390;
    Account stripe;
    const auto session = stripe.find(stripe.open(checkout).id).value();
    CHECK(session.amount == 30'390);
    REQUIRE(session.lines.size() == line_items_max);
    CHECK(session.lines[98].name == title + "; öööööööö");
    CHECK(session.lines[99].name == "post");
}

TEST_CASE("a signature covers the body, the secret and the time", "[outside][stripe]") {
    const std::string header = sign("{}", "whsec_one", noon);
    CHECK(is_signed(header, "{}", "whsec_one", later_by(noon, signature_seconds_max)));
    CHECK(is_signed("v1=00,v0=1," + header + ",v1=11", "{}", "whsec_one", noon));
    CHECK_FALSE(is_signed(header, "{}", "whsec_one", later_by(noon, signature_seconds_max + 1)));
    CHECK_FALSE(is_signed(header, "{ }", "whsec_one", noon));
    CHECK_FALSE(is_signed(header, "{}", "whsec_two", noon));
    CHECK_FALSE(is_signed(header + ",t=1769860801", "{}", "whsec_one", noon));
    for (const char* malformed : {"", ",", "t=", "t=1769860800", "t=1769860800,v1=", "t=-1,v1=0"})
        CHECK_FALSE(is_signed(malformed, "{}", "whsec_one", noon));
}

TEST_CASE("answers of another shape are refused, and an unknown status decides nothing",
          "[outside][stripe]") {
    for (const char* text :
         {"", "[]", "{", R"({"id": 1, "data": [1], "has_more": false, "error": 1, "type": 1})"}) {
        CHECK_FALSE(parse_session(text));
        CHECK_FALSE(parse_refund(text));
        CHECK_FALSE(parse_page<Dispute>(text));
        CHECK_FALSE(parse_event(text));
        CHECK_FALSE(parse_error(text));
    }
    CHECK_FALSE(parse_page<Refund>(R"({"data": [], "has_more": true})"));
    CHECK(parse_session(R"({"id": "cs_1", "object": "checkout.session", "status": "new"})")->state ==
          Session::State::processing);
}

TEST_CASE("the stand-in replays a key for a day, and only with the same parameters", "[outside][stand-in]") {
    Account stripe;
    const Session session = stripe.open();
    CHECK(stripe.open().id == session.id);
    CHECK(stripe.error_of(request_for(checkout_of(1'200), "b@example.org")) == "idempotency_error");
    REQUIRE(stripe.pay(session.id, noon));
    const Request refund = create_refund({.id = "",
                                          .payment_id = stripe.read(session.id).payment_id,
                                          .entry = shop::EntryNumber{7},
                                          .currency = "EUR",
                                          .amount = 1'000})
                               .value();
    const std::string first = stripe.ask(refund).body;
    CHECK(parse_refund(first)->entry == shop::EntryNumber{7});
    stripe.now = later_by(noon, 86'399);
    CHECK(stripe.ask(refund).body == first);
    stripe.now = later_by(noon, 86'400);
    CHECK(parse_refund(stripe.ask(refund).body)->id != parse_refund(first)->id);
    stripe.now = later_by(stripe.now, 86'400);
    CHECK(stripe.ask(refund).status == 400); // only 400 are left
}

TEST_CASE("the stand-in refuses what Stripe refuses", "[outside][stand-in][limits]") {
    Account stripe;
    CHECK(stripe.error_of(request_for(checkout_of(24))) == "amount_too_small");
    CHECK(stripe.error_of(request_for(checkout_of(50'000'000))) == "amount_too_large");
    CHECK(stripe.error_of(read_session("cs_unknown")) == "resource_missing");
    Request unknown = request_for(checkout_of(1'200));
    unknown.form += "&colour=red";
    CHECK(stripe.error_of(unknown) == "parameter_unknown");
    CHECK(stripe.answer(to_call(unknown, account_with("sk_other")), noon).status == 401);
    stripe.now = later_by(noon, session_margin_seconds + 1); // less than 30 minutes are left
    CHECK(stripe.error_of(request_for(checkout_of(1'200))) == "parameter_invalid_integer");

    Account limited(1);
    const Session session = limited.open();
    CHECK(limited.ask(request_for(checkout_of(1'200))).status == 429);
    CHECK(limited.ask(read_session(session.id)).status == 200);
    limited.now = later_by(noon, 1);
    CHECK(limited.open().id == session.id);
}

TEST_CASE("a session ends once: paid, failed or expired", "[outside][stand-in]") {
    using enum Session::State;
    Account stripe;
    const std::string id = stripe.open().id;
    Session::State end = closed;
    SECTION("by its time") {
        stripe.now = later_by(noon, 1'800 + session_margin_seconds);
    }
    SECTION("by a call") {
        CHECK(stripe.ask(expire_session(id)).status == 200);
    }
    SECTION("by a slow payment") {
        REQUIRE(stripe.pay(id, noon, true));
        CHECK(stripe.last_event().session->state == processing);
        CHECK(stripe.read(id).state == processing);
        end = GENERATE(paid, closed);
        REQUIRE(stripe.settle(id, end == paid, noon));
    }
    CHECK(stripe.last_event().session->state == end);
    CHECK(stripe.read(id).state == end);
    CHECK(stripe.ask(expire_session(id)).status == 400);
    CHECK_FALSE(stripe.pay(id, stripe.now));
    CHECK_FALSE(stripe.settle(id, true, stripe.now));
}

/// The stand-in, unless `canned` is set.
struct ClientOfAccount : Network {
    boost::asio::awaitable<Reply> call(HttpCall request, base::TimePoint /*deadline*/) override {
        co_return canned ? *canned : stripe.answer(request, scheduler.wall_now());
    }
    boost::asio::awaitable<Reply> send(cluster::MailSettings /*server*/, Mail /*mail*/,
                                       base::TimePoint /*deadline*/) override {
        co_return Reply{};
    }
    template <typename T>
    T finish(boost::asio::awaitable<T> started) {
        const auto result = test::begin(scheduler, std::move(started));
        REQUIRE(scheduler.run_until([&] { return result->has_value(); }, base::seconds(60)));
        return **result;
    }

    test::VirtualScheduler scheduler;
    Account stripe{25};
    std::optional<Reply> canned;
    Client client{*this, scheduler, test_account, {base::milliseconds(50), base::milliseconds(50)}};
};

TEST_CASE("a rush stays within Stripe's rate, and waits a second at most", "[outside][stripe][limits]") {
    ClientOfAccount shop;
    const base::TimePoint deadline = shop.scheduler.now() + base::seconds(10);
    std::vector<std::shared_ptr<std::optional<base::result<Session>>>> calls;
    for (std::uint64_t id = 1; id <= 100; ++id)
        calls.push_back(test::begin(shop.scheduler,
                                    shop.client.session(request_for(checkout_of(100, "EUR", id)), deadline)));
    shop.scheduler.run_for(Client::wait_max);
    for (std::size_t i = 0; i < calls.size(); ++i) {
        const base::result<Session>& result = calls[i]->value();
        CHECK((i < 25 ? result.has_value() : result.error() == Errc::overloaded));
    }
    CHECK(shop.client.problem().empty());
}

TEST_CASE("lists are read to their end, newest first", "[outside][stripe]") {
    ClientOfAccount shop;
    const std::string id = shop.stripe.open().id;
    REQUIRE(shop.stripe.pay(id, noon));
    for (int i = 0; i < 201; ++i)
        REQUIRE(shop.stripe.refund(id, 1, later_by(noon, i)));
    const auto all = shop.finish(shop.client.all<Refund>({})).value();
    REQUIRE(all.size() == 201);
    CHECK(all.back().created == noon);
    CHECK(shop.finish(shop.client.all<Refund>({.since = later_by(noon, 101)}))->size() == 100);
    CHECK(shop.finish(shop.client.all<Refund>({.payment_id = "pi_other"}))->empty());
}

TEST_CASE("only Stripe's own refusal is final, and its message is not kept", "[outside][stripe]") {
    const auto error = [](const std::string& type, const std::string& code = "") {
        return R"({"error": {"message": "a@example.org", "type": ")" + type + R"(", "code": ")" + code +
               "\"}}";
    };
    const std::vector<std::pair<Reply, Errc>> cases{
        {{400, error("invalid_request_error")}, Errc::invalid_argument},
        {{400, error("invalid_request_error", "rate_limit")}, Errc::overloaded},
        {{400, error("idempotency_error")}, Errc::outcome_unknown},
        {{409, error("idempotency_error")}, Errc::unreachable},
        {{401, error("invalid_request_error")}, Errc::unreachable},
        {{404, "<html>"}, Errc::unreachable},
        {{200, "<html>"}, Errc::unreachable},
        {{429}, Errc::overloaded},
        {{500}, Errc::outcome_unknown},
        {{0}, Errc::timed_out}};
    for (const auto& [reply, expected] : cases) {
        ClientOfAccount shop;
        shop.canned = reply;
        const auto deadline = shop.scheduler.now() + base::seconds(3);
        CHECK(shop.finish(shop.client.session(read_session("cs_1"), deadline)).error() == expected);
        CHECK(shop.client.problem().starts_with("Stripe"));
        CHECK(shop.client.problem().find('@') == std::string::npos);
    }
}

} // namespace
} // namespace bookstore::outside::stripe::stripe_test
