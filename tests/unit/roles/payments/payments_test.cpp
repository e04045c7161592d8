#include "unit/roles/shop_cluster.hpp"

#include <prometheus/gauge.h>

#include <bookstore/services/outside/stand_in.hpp>

#include "roles/frontend/payments/cashier.hpp"
#include "roles/order/orders/journal_consumer.hpp"
#include "roles/order/payments/sweep.hpp"

namespace bookstore::roles::payments::payments_test {
namespace {

using base::Errc;
using boost::asio::awaitable;
using cluster::Role;
using outside::StripeStandIn;
using shop::Reservation;

constexpr base::Duration hold = base::seconds(20);

cluster::Config with_stripe() {
    cluster::Config config;
    config.settings.payments = {"stripe"};
    config.checkout.url = "https://books.example";
    config.checkout.hold = hold;
    config.stripe.secret_key = StripeStandIn::Options{}.secret_key;
    config.stripe.webhook_secret = StripeStandIn::Options{}.webhook_secret;
    config.stripe.api_url = "http://127.0.0.1:1";
    return config;
}

/// The stand-in behind a network that fails on request. Events arrive only when a test delivers them.
struct FaultyStripe : outside::Network {
    awaitable<outside::Reply> call(outside::HttpCall request, base::TimePoint /*deadline*/) override {
        ++calls;
        const auto key = http::find_header(request.headers, "Idempotency-Key");
        if (key && std::exchange(fails_next_key, false)) failed_key = *key;
        if (key == failed_key) co_return outside::Reply{500};
        if (request.url.find(forbidden) != std::string::npos) co_return outside::Reply{403};
        if (is_down) co_return outside::Reply{0, "", "no route"};
        outside::Reply reply = stripe.answer(request, clock->wall_now());
        if (key && std::exchange(falls_after_next_key, false)) is_down = true;
        co_return is_down ? outside::Reply{} : reply;
    }
    awaitable<outside::Reply> send(cluster::MailSettings /*server*/, outside::Mail /*mail*/,
                                   base::TimePoint /*deadline*/) override {
        co_return outside::Reply{};
    }

    StripeStandIn stripe{{.key_time = base::seconds(10)}};
    base::Scheduler* clock = nullptr;
    bool is_down = false, fails_next_key = false, falls_after_next_key = false;
    std::string failed_key = "none", forbidden = "no path";
    int calls = 0;
};

/// Plays a frontend. Book 1 costs 100 and has five copies.
struct PayingShop : FaultyStripe, ShopCluster {
    PayingShop() : ShopCluster(1, 1, std::chrono::hours(24), shop::feature_level, with_stripe(), this) {
        clock = &scheduler;
        REQUIRE(run_until_ready());
        scheduler.run_for(base::seconds(2));
    }

    base::TimePoint deadline() { return scheduler.now() + base::seconds(3); }
    base::WallTime now() { return scheduler.wall_now(); }
    template <typename T>
    T finish(awaitable<T> started) {
        const auto result = test::begin(scheduler, std::move(started));
        REQUIRE(scheduler.run_until([&] { return result->has_value(); }, base::seconds(10)));
        return std::move(**result);
    }

    Reservation reserve(std::int64_t copies = 1) {
        shop::Reserve command{.key = "checkout-" + std::to_string(++checkouts),
                              .lines = {{shop::ItemId{1}, copies}}};
        command.checkout = {"stripe", "pickup", {}, "USD", config.checkout.url, 1, hold / base::seconds(1)};
        command.author.at = now();
        return std::get<shop::Reserved>(finish(link.propose(command, deadline())).value().variant())
            .reservation;
    }
    base::result<Reservation> open(const Reservation& checkout) {
        return finish(cashier.open(checkout, "a@example.org", deadline()));
    }
    Reservation current(const Reservation& checkout) {
        return finish(link.find({checkout.id}, deadline()))->at(0);
    }
    Reservation paid() {
        const Reservation checkout = open(reserve()).value();
        REQUIRE(stripe.pay(checkout.session, now()));
        return finish(cashier.check(checkout, false, deadline())).value();
    }
    void force_release(const Reservation& checkout) {
        const auto command = shop::ChangeReservation::of(shop::ChangeReservation::Action::force_release,
                                                         checkout, {"", now()});
        REQUIRE_FALSE(finish(link.change(command, deadline()))->is_open());
    }
    shop::OrderView order(const Reservation& checkout) {
        return finish(link.read({current(checkout).order}, deadline()))->order.value();
    }
    void change(const Reservation& checkout, shop::ChangeOrder::Action action, std::int64_t refund = 0) {
        shop::ChangeOrder command{action, checkout.order};
        command.returned.refund = refund;
        REQUIRE(finish(link.change(command, deadline())).value().is<shop::OrderChanged>());
    }
    shop::StrayPayment stray() {
        return finish(link.ask(method::find_stray_payments, {}, deadline()))->payments.at(0);
    }
    std::vector<StripeStandIn::Refund> refunds(const Reservation& checkout) const {
        return stripe.find(checkout.session)->refunds;
    }
    int deliver(const std::string& event) {
        http::Request request;
        request.headers = {{"Stripe-Signature", stripe.signature(event, now())}};
        request.body = event;
        request.deadline = deadline();
        return finish(cashier.receive(request)).status;
    }
    double stuck_seconds(const std::string& work) {
        return stuck_gauge(metrics(Role::order, 0), work).Value();
    }

    cluster::LeaderClient group(Role role) {
        cluster::Group members;
        members.slots.push_back({endpoint(role, 0), false});
        return {client, scheduler, members};
    }
    cluster::Config config = with_stripe();
    base::Random random{1};
    base::Metrics own_metrics;
    cluster::LeaderClient catalog = group(Role::catalog), orders = group(Role::order);
    ShopLink link{{config, scheduler.executor(), scheduler, random, own_metrics, client, {}, this},
                  catalog,
                  [this](rpc::Method method, std::string request, base::TimePoint until) {
                      return orders.call(method, std::move(request), until, cluster::Repeat::always);
                  },
                  [] { return shop::feature_level; }};
    Cashier cashier{link};
    int checkouts = 0;
};

TEST_CASE("a repeated checkout gets the session whose answer was lost", "[roles][payments]") {
    PayingShop shop;
    const Reservation checkout = shop.reserve();
    shop.falls_after_next_key = true;
    CHECK(shop.open(checkout).error() == Errc::timed_out);
    shop.is_down = false;
    CHECK(shop.open(checkout)->session == shop.stripe.sessions().at(0).id);
    CHECK(shop.stripe.sessions().size() == 1);
}

TEST_CASE("a failure that Stripe replays does not block a checkout", "[roles][payments]") {
    PayingShop shop;
    shop.fails_next_key = true;
    CHECK_FALSE(shop.open(shop.reserve())->payment_url.empty());
}

TEST_CASE("copies are held after their time until Stripe says that nobody can pay", "[roles][payments]") {
    PayingShop shop;
    const Reservation checkout = shop.open(shop.reserve()).value();
    shop.scheduler.run_for(hold - base::seconds(1));
    CHECK(shop.current(checkout).is_open());
    shop.is_down = true;
    shop.scheduler.run_for(base::seconds(31));
    CHECK(shop.current(checkout).is_open());
    CHECK(shop.stuck_seconds("checkouts") == Approx(30).margin(2));

    const bool is_paid = GENERATE(false, true);
    if (is_paid) REQUIRE(shop.stripe.pay(checkout.session, shop.now()));
    shop.is_down = false;
    shop.scheduler.run_for(hold);
    CHECK(shop.current(checkout).status == (is_paid ? "ordered" : "expired"));
    CHECK(shop.stripe.find(checkout.session)->status == (is_paid ? "complete" : "expired"));
    CHECK(shop.stuck_seconds("checkouts") == 0);
}

TEST_CASE("a slow payment holds its copies until it ends", "[roles][payments]") {
    PayingShop shop;
    const Reservation checkout = shop.open(shop.reserve()).value();
    REQUIRE(shop.stripe.pay(checkout.session, shop.now(), true));
    shop.scheduler.run_for(2 * hold);
    CHECK(shop.finish(shop.cashier.check(checkout, true, shop.deadline()))->is_open());
    CHECK(shop.stuck_seconds("checkouts") == 0);
    const bool succeeds = GENERATE(false, true);
    REQUIRE(shop.stripe.settle(checkout.session, succeeds, shop.now()));
    shop.scheduler.run_for(hold);
    CHECK(shop.current(checkout).status == (succeeds ? "ordered" : "expired"));
}

TEST_CASE("browsers that poll cause one call a second", "[roles][payments][limits]") {
    PayingShop shop;
    const Reservation checkout = shop.open(shop.reserve()).value();
    shop.calls = 0;
    for (int i = 0; i < 30; ++i) {
        CHECK(shop.finish(shop.cashier.check(checkout, false, shop.deadline()))->is_open());
        shop.scheduler.run_for(base::milliseconds(50));
    }
    CHECK(shop.calls == 2);
}

TEST_CASE("a frontend's share of Stripe's rate follows the number of frontends",
          "[roles][payments][limits]") {
    PayingShop shop;
    const auto time_between_sessions = [&](std::size_t frontends, std::size_t retired) {
        cluster::Replicas file;
        auto& lines = file[static_cast<std::size_t>(Role::frontend)];
        lines.assign(frontends, {"host", 1});
        lines.resize(frontends + retired);
        shop.link.context().directory->reload(file);
        REQUIRE(shop.open(shop.reserve()).has_value());
        const base::TimePoint first = shop.scheduler.now();
        REQUIRE(shop.open(shop.reserve()).has_value());
        return shop.scheduler.now() - first;
    };
    CHECK(time_between_sessions(20, 0) > base::milliseconds(700));
    CHECK(time_between_sessions(2, 18) < base::milliseconds(150));
}

TEST_CASE("without events, a payment after a forced release becomes an order or a refund",
          "[roles][payments]") {
    PayingShop shop;
    const Reservation checkout = shop.open(shop.reserve()).value();
    shop.force_release(checkout);
    const bool is_sold_out = GENERATE(false, true);
    if (is_sold_out) shop.reserve(5);
    REQUIRE(shop.stripe.pay(checkout.session, shop.now()));
    shop.scheduler.run_for(hold * 3 / 4);
    CHECK(shop.current(checkout).status == (is_sold_out ? "expired" : "ordered"));
    REQUIRE(shop.refunds(checkout).size() == (is_sold_out ? 1 : 0));
    if (!is_sold_out) return;
    CHECK(shop.stray().status == "refunded");
    REQUIRE(shop.stripe.fail_refund(checkout.session, shop.refunds(checkout)[0].id, shop.now()));
    shop.scheduler.run_for(hold);
    CHECK(shop.stray().status == "unmatched");

    REQUIRE(shop.stripe.refund(checkout.session, 30, shop.now()));
    const shop::ChangeStrayPayment again{shop::ChangeStrayPayment::Action::refund, shop.stray().payment_id};
    REQUIRE(shop.finish(shop.link.propose(again, shop.deadline())).has_value());
    shop.scheduler.run_for(hold);
    CHECK(shop.refunds(checkout).at(2).amount == 70);
    CHECK(shop.stray().status == "refunded");

    REQUIRE(shop.stripe.fail_refund(checkout.session, shop.refunds(checkout)[1].id, shop.now()));
    shop.scheduler.run_for(hold);
    CHECK(shop.stray().status == "unmatched"); // the dashboard's part is missing
}

TEST_CASE("a list that Stripe refuses does not stop the others", "[roles][payments]") {
    PayingShop shop;
    shop.forbidden = "/v1/disputes";
    shop.scheduler.run_for(2 * hold);
    const Reservation checkout = shop.open(shop.reserve()).value();
    shop.force_release(checkout);
    REQUIRE(shop.stripe.pay(checkout.session, shop.now()));
    shop.scheduler.run_for(hold);
    CHECK(shop.current(checkout).status == "ordered");
    CHECK(shop.stuck_seconds("sweep") > 40);
    shop.forbidden = "no path";
    shop.scheduler.run_for(hold);
    CHECK(shop.stuck_seconds("sweep") == 0);
}

TEST_CASE("only a payment for a checkout of this journal is refunded unasked", "[roles][payments]") {
    PayingShop shop;
    Reservation checkout = shop.reserve(); // it gets no session, so the catalog cannot match the payment
    const bool of_earlier_shop = GENERATE(false, true);
    if (of_earlier_shop) checkout.expires_at = shop::later_by(checkout.expires_at, -1);
    const auto request = stripe::create_session(checkout, "a@example.org", 1).value();
    shop.stripe.answer(stripe::to_call(request, shop.config.stripe), shop.now());
    checkout.session = shop.stripe.sessions().at(0).id;
    REQUIRE(shop.stripe.pay(checkout.session, shop.now()));
    shop.scheduler.run_for(hold);
    CHECK(shop.stray().status == (of_earlier_shop ? "unmatched" : "refunded"));
    CHECK(shop.refunds(checkout).size() == (of_earlier_shop ? 0 : 1));
}

TEST_CASE("a refund that is marked as failed is not tried again", "[roles][payments]") {
    PayingShop shop;
    const Reservation checkout = shop.paid();
    shop.is_down = true;
    shop.change(checkout, shop::ChangeOrder::Action::cancel);
    shop::ChangeOrder failure{shop::ChangeOrder::Action::note_refund, checkout.order};
    failure.refund = shop::Refund{shop.order(checkout).refunds.at(0).id, 100, true};
    REQUIRE(shop.finish(shop.link.change(failure, shop.deadline())).has_value());
    shop.scheduler.run_for(base::seconds(1));
    shop.is_down = false;
    shop.scheduler.run_for(hold);
    CHECK(shop.refunds(checkout).empty());
    CHECK(shop.stuck_seconds("refunds") == 0);

    stripe::Refund late{}; // an earlier request that Stripe executes only now
    late.payment_id = shop.order(checkout).payment_id;
    late.entry = shop::EntryNumber{std::stoull(failure.refund->id)};
    late.currency = "USD";
    late.amount = 100;
    shop.stripe.answer(stripe::to_call(stripe::create_refund(late).value(), shop.config.stripe), shop.now());
    shop.scheduler.run_for(hold);
    CHECK(shop.order(checkout).refunded == 100);
}

TEST_CASE("a new leader does not repeat a refund whose answer and key are lost", "[roles][payments]") {
    PayingShop shop;
    const Reservation checkout = shop.paid();
    shop.change(checkout, shop::ChangeOrder::Action::ship);
    shop.falls_after_next_key = true;
    shop.change(checkout, shop::ChangeOrder::Action::take_back, 30);
    shop.scheduler.run_for(base::seconds(20));
    CHECK(shop.stuck_seconds("refunds") > 15);
    shop.restart(Role::order, 0);
    shop.is_down = false;
    shop.scheduler.run_for(hold);
    REQUIRE(shop.refunds(checkout).size() == 1);
    const std::vector<shop::Refund> booked = shop.order(checkout).refunds;
    REQUIRE(booked.size() == 1);
    CHECK(booked[0].id == shop.refunds(checkout)[0].ours);
    CHECK(booked[0].amount == 30);
    CHECK_FALSE(booked[0].failed);
    CHECK(shop.stuck_seconds("refunds") == 0);
}

TEST_CASE("a refund that Stripe refuses is marked as failed, and later ones go on", "[roles][payments]") {
    PayingShop shop;
    const Reservation disputed = shop.paid(), other = shop.paid();
    REQUIRE(shop.stripe.dispute(disputed.session, "needs_response", shop.now()));
    shop.change(disputed, shop::ChangeOrder::Action::cancel);
    shop.change(other, shop::ChangeOrder::Action::cancel);
    shop.scheduler.run_for(hold);
    CHECK(shop.order(disputed).refunds.at(0).failed);
    CHECK(shop.order(disputed).refunded == 0);
    CHECK(shop.order(disputed).dispute == "needs_response");
    CHECK(shop.refunds(other).at(0).amount == 100);
}

TEST_CASE("events count in any order and any number", "[roles][payments]") {
    PayingShop shop;
    const Reservation checkout = shop.open(shop.reserve()).value();
    const std::string& id = checkout.session;
    REQUIRE((shop.stripe.pay(id, shop.now()) && shop.stripe.refund(id, 10, shop.now()) &&
             shop.stripe.refund(id, 20, shop.now()) &&
             shop.stripe.fail_refund(id, shop.refunds(checkout)[0].id, shop.now()) &&
             shop.stripe.dispute(id, "needs_response", shop.now()) &&
             shop.stripe.dispute(id, "under_review", shop.now())));
    std::vector<std::string> events = shop.stripe.take_events(shop.now());
    std::ranges::reverse(events);
    shop.is_down = true;
    CHECK(shop.deliver(events.front()) == 503);
    shop.is_down = false;
    for (int round = 0; round < 2; ++round) {
        for (const std::string& event : events) {
            CHECK(shop.deliver(event) == 200);
            const shop::OrderView order = shop.order(checkout);
            CHECK(order.refunded == 20);
            CHECK(order.refunds.size() == 2);
            CHECK(order.dispute == "under_review");
        }
    }
}

TEST_CASE("a sweep reads 30 days of sessions, and after a restore as many as it is told",
          "[roles][payments][limits]") {
    PayingShop shop;
    const Reservation checkout = shop.open(shop.reserve()).value();
    shop.force_release(checkout);
    REQUIRE(shop.stripe.pay(checkout.session, shop.now()));
    Reservation foreign = checkout;
    foreign.checkout->url = "https://other.example";
    foreign.expires_at = shop::later_by(shop.now(), Sweep::late_seconds + 2);
    for (std::uint64_t id = 1; id <= 150; ++id) { // more than a page
        foreign.id = shop::EntryNumber{id};
        const auto request = stripe::create_session(foreign, "a@example.org", 1).value();
        const base::WallTime time = shop::later_by(foreign.expires_at, static_cast<std::int64_t>(id));
        shop.stripe.answer(stripe::to_call(request, shop.config.stripe), time);
        REQUIRE(shop.stripe.pay(shop.stripe.sessions().back().id, time));
    }
    shop.scheduler.run_for(hold);
    CHECK(shop.current(checkout).status == "expired");

    StripeLink link(shop.link, {});
    Sweep sweep(shop.link.context(), link, shop::later_by(checkout.at, -1));
    REQUIRE(shop.finish(sweep.run([] { return true; })));
    CHECK(shop.current(checkout).status == "ordered");
}

TEST_CASE("without events, a slow payment after a forced release is found", "[roles][payments]") {
    PayingShop shop;
    const Reservation checkout = shop.open(shop.reserve()).value();
    REQUIRE(shop.stripe.pay(checkout.session, shop.now(), true));
    shop.force_release(checkout);
    Reservation later = checkout;
    later.checkout->url = "https://other.example";
    later.expires_at = shop::later_by(shop.now(), 86'400);
    const auto request = stripe::create_session(later, "a@example.org", 1).value();
    shop.stripe.answer(stripe::to_call(request, shop.config.stripe), later.expires_at);
    REQUIRE(shop.stripe.pay(shop.stripe.sessions().back().id, later.expires_at));
    shop.scheduler.run_for(hold);
    REQUIRE(shop.stripe.settle(checkout.session, true, shop.now()));
    shop.scheduler.run_for(hold);
    CHECK(shop.current(checkout).status == "ordered");
}

TEST_CASE("payments of another shop on the same account are left alone", "[roles][payments]") {
    PayingShop shop;
    const Reservation own = shop.reserve();
    Reservation foreign = own; // with the same number
    foreign.checkout->url = "https://other.example";
    const auto request = stripe::create_session(foreign, "a@example.org", 1).value();
    shop.stripe.answer(stripe::to_call(request, shop.config.stripe), shop.now());
    const std::string id = shop.stripe.sessions().at(0).id;
    REQUIRE((shop.stripe.pay(id, shop.now()) && shop.stripe.refund(id, 10, shop.now())));
    for (const std::string& event : shop.stripe.take_events(shop.now()))
        CHECK(shop.deliver(event) == 200);
    shop.scheduler.run_for(hold * 3 / 4);
    const ReadOrder wanted{.payment_id = shop.stripe.find(id)->payment_id};
    CHECK_FALSE(shop.finish(shop.link.read(wanted, shop.deadline()))->payment_known);
    CHECK(shop.current(own).is_open());
}

} // namespace
} // namespace bookstore::roles::payments::payments_test
