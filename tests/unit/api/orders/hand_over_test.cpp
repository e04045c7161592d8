/// \file
/// A host that cannot connect to the outside lets another one do its work.
#include <catch2/catch.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::hand_over_test {

using std::chrono::minutes;

const std::string paying =
    "[checkout]\npayment = later, stripe\nurl = https://books.example\ndelivery = post 3.90 DE\n";
const std::string calling_out =
    paying + "[mail]\nserver = smtp://127.0.0.1:2525\nfrom = shop@books.example\n";
const std::string calm_timers =
    "[health]\ninterval-ms = 2000\n[consensus]\nelection-ms = 1000\nheartbeat-ms = 400\n";
const std::string slow_timers =
    "[health]\ninterval-ms = 15000\n[consensus]\nelection-ms = 10000\nheartbeat-ms = 4000\n"
    "[cache]\nlease-ms = 20000\nlease-renewal-ms = 8000\n[http]\nrequest-ms = 30000\n";
const std::string one_book = R"({"id": 1, "title": "Emma", "topic": "t", "cost": 1200, "stock": 1000})";

std::int64_t term(const Shop& shop, const std::string& group = "order") {
    return shop.peer.at(group + "-0").get("/heartbeat").number("/term");
}

/// Returns Stripe's session.
std::string begin_by_card(Shop& shop) {
    const std::string url =
        check_out(shop, cart(R"({"payment": "stripe"})")).expect(201).text("/payment_url");
    return url.substr(url.rfind('/') + 1);
}

void buy_on_invoice(Shop& shop, int buyer) {
    check_out(shop, cart("{}", "reader" + std::to_string(buyer) + "@mail.example")).expect(201);
}

TEST_CASE("within a minute another host does the work that the leader cannot", "[api][hand-over]") {
    const std::string work = GENERATE("mail", "refund", "abandoned", "webhook");
    const int connect_seconds = GENERATE(0, 10);
    CAPTURE(work, connect_seconds);
    std::string settings = paying;
    if (work == "mail") settings = calling_out;
    if (work == "abandoned") settings += "hold-seconds = 10\n";
    Shop shop(
        {.orders = 3, .settings = settings + calm_timers, .books = one_book, .webhook = work == "webhook"});
    Outside& outside = shop.outside;
    const std::string session = begin_by_card(shop);
    if (work != "abandoned") REQUIRE(outside.stripe.pay(session, shop.now()));
    shop.run_for(base::seconds(5));
    outside.mails.clear();
    outside.webhooks.clear();

    const std::int64_t before = term(shop);
    outside.unconnected = {shop.leader("order")};
    outside.connect_time = base::seconds(connect_seconds);
    if (work == "refund") shop.staff.post("/v1/orders/1/cancellation").expect(200);
    if (work == "mail" || work == "webhook") buy_on_invoice(shop, 1);
    shop.run_for(minutes(1));
    CHECK(term(shop) == before + 1);
    if (work == "mail") CHECK(outside.mails.size() == 1);
    if (work == "refund") CHECK(outside.stripe.find(session).value().refunds.size() == 1);
    if (work == "abandoned") shop.guest.get("/v1/books/1").expect(200, R"({"stock": 1000})");
    if (work == "webhook") CHECK_FALSE(outside.webhooks.empty());
    CHECK_THAT(shop.staff.get("/v1/findings").response.body, Catch::Contains("cannot-connect"));
}

TEST_CASE("a frontend that cannot connect to Stripe sells by card through another",
          "[api][hand-over][heavy]") {
    Shop shop({.frontends = 3, .settings = paying + calm_timers, .books = one_book});
    shop.outside.connect_time = base::seconds(GENERATE(0, 10));
    shop.outside.unconnected = {"frontend-0"};
    const std::string trouble = GENERATE("nothing", "cut off", "dead");
    CAPTURE(trouble);
    if (trouble == "cut off") shop.outside.unconnected.insert("frontend-1");
    if (trouble == "dead") shop.kill("frontend-1");
    shop.run_for(base::seconds(5));
    for (int order = 1; order <= 3; ++order) {
        REQUIRE(shop.outside.stripe.pay(begin_by_card(shop), shop.now()));
        shop.run_for(base::seconds(8));
        shop.staff.get(filled("/v1/orders/$", order)).expect(200);
    }
    CHECK_THAT(shop.staff.get("/v1/findings").response.body,
               Catch::Contains("cannot-connect") && !Catch::Contains("stripe-unreachable"));

    shop.outside.unconnected = {"frontend-1", "frontend-2"};
    shop.run_for(base::seconds(25));
    const base::WallTime before = shop.now();
    begin_by_card(shop);
    CHECK(base::unix_seconds(shop.now()) - base::unix_seconds(before) < 1); // it has tried no other
}

TEST_CASE("a slow way to Stripe still sells, and is not called a fault", "[api][hand-over]") {
    Shop shop({.frontends = 3, .settings = paying + "[http]\nrequest-ms = 3000\n", .books = one_book});
    const base::Duration delay = base::milliseconds(GENERATE(1'200, 2'500));
    const bool is_connecting = GENERATE(true, false);
    (is_connecting ? shop.outside.slow_connect_time : shop.outside.answer_time) = delay;
    const std::string session = begin_by_card(shop);
    shop.run_for(base::seconds(5));
    CHECK(shop.outside.stripe.pay(session, shop.now()));
    CHECK_THAT(shop.staff.get("/v1/findings").response.body, !Catch::Contains("cannot-connect"));
}

TEST_CASE("the object of every thin event is read through another frontend", "[api][hand-over]") {
    Shop shop({.frontends = 2, .settings = paying});
    shop.outside.unconnected = {"frontend-0"};
    for (const auto& [type, path] : {std::pair{"checkout.session.completed", "/v1/checkout/sessions/x_1"},
                                     std::pair{"refund.failed", "/v1/refunds/x_1"},
                                     std::pair{"charge.dispute.created", "/v1/disputes/x_1"},
                                     std::pair{"charge.refunded", "/v1/charges/x_1"}}) {
        const std::string event =
            R"({"related_object": {"id": "x_1"}, "type": "v1.)" + std::string(type) + "\"}";
        shop.guest.with("Stripe-Signature", shop.outside.stripe.signature(event, shop.now()))
            .post("/v1/stripe/events", event)
            .expect(200);
        std::string urls;
        for (const outside::HttpCall& call : shop.outside.stripe_calls)
            urls += call.url;
        CHECK_THAT(urls, Catch::Contains(path));
    }
}

TEST_CASE("the owner learns that Stripe fails for all hosts, and that it is back", "[api][hand-over]") {
    const std::string owner = "owner@books.example";
    Shop shop({.frontends = 2, .settings = calling_out + "alerts = " + owner + "\n" + calm_timers});
    shop.outside.stripe_failure = GENERATE(outside::Reply{.cannot_connect = true}, outside::Reply{503});
    check_out(shop, cart(R"({"payment": "stripe"})")).expect(503);
    shop.run_for(minutes(2));
    buy_on_invoice(shop, 1);
    REQUIRE(shop.outside.mails_to(owner).size() == 1);
    CHECK_THAT(shop.outside.mails_to(owner)[0].text, Catch::Contains("A server cannot reach Stripe"));
    shop.outside.stripe_failure.reset();
    shop.run_for(base::seconds(25));
    CHECK_THAT(shop.staff.get("/v1/findings").response.body, !Catch::Contains("stripe-unreachable"));
}

TEST_CASE("refusals and short outages cause no hand-over", "[api][hand-over]") {
    Shop shop({.orders = 3, .settings = calling_out + calm_timers, .books = one_book});
    const std::int64_t before = term(shop);
    for (int i = 0; i < 3; ++i) {
        shop.outside.unconnected = {shop.leader("order")};
        buy_on_invoice(shop, i);
        shop.run_for(base::seconds(8));
        shop.outside.unconnected.clear();
        shop.run_for(base::seconds(10));
    }
    begin_by_card(shop);
    shop.outside.stripe_failure = outside::Reply{503};
    shop.outside.mail_server = [](const std::string&) { return outside::Reply{450}; };
    buy_on_invoice(shop, 3);
    shop.run_for(minutes(2));
    CHECK(term(shop) == before);
}

/// The hand-overs in each period, while no host reaches Stripe or the mail server. All sales must succeed.
std::vector<std::int64_t> hand_overs_in_outage(int periods, base::Duration period) {
    constexpr int sales_per_period = 12;
    Shop shop({.orders = 3, .settings = calling_out + slow_timers, .books = one_book});
    begin_by_card(shop);
    shop.outside.unconnected = {"order-0", "order-1", "order-2", "frontend-0"};
    shop.set_timer_slack(base::seconds(5));
    std::vector<std::int64_t> counts;
    int sales = 0;
    while (std::ssize(counts) < periods) {
        const std::int64_t before = term(shop);
        for (int i = 0; i < sales_per_period; ++i) {
            buy_on_invoice(shop, sales++);
            shop.staff.post(filled("/v1/orders/$/payment", sales), "{}").expect(200);
            shop.run_for(period / sales_per_period);
        }
        counts.push_back(term(shop) - before);
    }
    shop.outside.unconnected.clear();
    shop.run_for(minutes(10));
    std::set<std::string> told;
    for (const ReceivedMail& mail : shop.outside.mails)
        told.insert(mail.to);
    CHECK(std::ssize(told) == sales);
    return counts;
}

TEST_CASE("in an outage for all hosts, sales go on and hand-overs become rare", "[api][hand-over][heavy]") {
    const auto hourly = hand_overs_in_outage(3, minutes(60));
    CAPTURE(hourly);
    CHECK(hourly[0] >= 3);
    CHECK(hourly[0] <= 21); // each host waits 10, 20, ... 640 s
    CHECK(hourly[2] <= 3);
}

TEST_CASE("a long outage does not delay the next hand-over once its reason has ended",
          "[api][hand-over][heavy]") {
    const bool replica_returns = GENERATE(true, false);
    CAPTURE(replica_returns);
    Shop shop({.orders = 3, .settings = calling_out + slow_timers, .books = one_book});
    const auto hands_over_within = [&](base::seconds time) {
        const std::int64_t before = term(shop);
        for (; time > base::seconds(0) && term(shop) == before; time -= base::seconds(10))
            shop.run_for(base::seconds(10));
        return term(shop) != before;
    };
    shop.set_timer_slack(base::seconds(5));
    shop.outside.unconnected = {"order-0", "order-1", "order-2"};
    if (replica_returns) shop.kill("order-2");
    shop.run_for(minutes(1));
    buy_on_invoice(shop, 0);
    shop.run_for(minutes(20));
    REQUIRE(hands_over_within(minutes(20)));
    REQUIRE_FALSE(hands_over_within(minutes(2)));

    if (replica_returns) {
        shop.start("order-2");
    } else { // only the leader makes calls between two outages
        const auto all = std::exchange(shop.outside.unconnected, {});
        shop.run_for(minutes(2));
        shop.outside.unconnected = all;
        buy_on_invoice(shop, 1);
        REQUIRE(hands_over_within(minutes(10)));
    }
    CHECK(hands_over_within(base::seconds(90)));
}

TEST_CASE("the pause between hand-overs has a limit", "[.][week]") {
    const auto daily = hand_overs_in_outage(2, std::chrono::hours(24));
    CAPTURE(daily);
    CHECK(daily[1] >= 7);
    CHECK(daily[1] <= 9);
}

TEST_CASE("a healthy week has no hand-over", "[.][week]") {
    Shop shop({.catalogs = 3,
               .orders = 3,
               .settings = calling_out + slow_timers + "[checkout]\nmails-per-address-max = 0\n",
               .books = one_book,
               .webhook = true});
    const std::int64_t before = term(shop) + term(shop, "catalog");
    shop.set_timer_slack(base::seconds(5));
    constexpr int hours = 7 * 24;
    for (int hour = 0; hour < hours; ++hour) {
        REQUIRE(shop.outside.stripe.pay(begin_by_card(shop), shop.now()));
        begin_by_card(shop); // abandoned
        shop.run_for(minutes(60));
    }
    CHECK(std::ssize(shop.outside.mails) == hours);
    CHECK(term(shop) + term(shop, "catalog") == before);
}

} // namespace bookstore::api::hand_over_test
