#include <bookstore/platform/http/request_scheduler.hpp>

#include <boost/asio/write.hpp>

#include "unit/http/server_fixture.hpp"

namespace request_scheduler_test {

using namespace bookstore;
using namespace bookstore::http::test;
using boost::asio::awaitable;
using http::RequestScheduler;

namespace {

const std::string get_work = "GET /work HTTP/1.1\r\nHost: shop\r\n\r\n";

void work(base::Scheduler& scheduler, base::Duration time) {
    for (const auto end = scheduler.now() + time; scheduler.now() < end;) {
    }
}

class SchedulerFixture : public LoopFixture {
public:
    RequestScheduler requests{loop.get_executor(), *scheduler};
    std::string order;

    /// Works for a whole slice when it is its turn.
    void start(char name, RequestScheduler::Urgency urgency = RequestScheduler::Urgency::normal) {
        const auto task = [this, name, urgency]() -> awaitable<void> {
            if (!co_await requests.admit(urgency, in(base::seconds(60)))) co_return;
            order += name;
            work(*scheduler, RequestScheduler::slice_time);
        };
        net::spawn(loop.get_executor(), "work", task);
    }
};

} // namespace

TEST_CASE("other tasks run between two slices of requests", "[http][scheduler]") {
    SchedulerFixture fixture;
    const auto scenario = [&]() -> awaitable<void> {
        for (int task = 0; task < 3; ++task)
            fixture.scheduler->post([&] {
                fixture.order += '1';
                fixture.scheduler->post([&] { fixture.order += '2'; });
            });
        for (const char name : {'a', 'b', 'c', 'd'})
            fixture.start(name); // the first of them at once
        CHECK_AWAITED(co_await fixture.eventually([&] { return fixture.order.size() == 10; }));
        CHECK(fixture.order.substr(0, 4) == "a111");
        CHECK(fixture.order.substr(4, 1) == "b");
        CHECK(fixture.order.find("222") < fixture.order.find('c'));
    };
    fixture.run(scenario);
}

TEST_CASE("brief requests are sliced, too", "[http][scheduler]") {
    SchedulerFixture fixture;
    const auto scenario = [&]() -> awaitable<void> {
        constexpr auto step = std::chrono::microseconds(50);
        const auto busy_until_refused = [&] {
            base::Duration busy{};
            while (fixture.requests.take_briefly(base::TimePoint(base::seconds(1'000'000)) + busy))
                busy += step;
            return busy;
        };
        // The clock stands still for everybody else, so the end of a slice is when the loop has had its
        // round.
        CHECK(busy_until_refused() == RequestScheduler::long_slice_time);
        co_await boost::asio::post(fixture.loop, boost::asio::use_awaitable);
        co_await boost::asio::post(fixture.loop, boost::asio::use_awaitable);
        const auto now = fixture.scheduler->now();
        CHECK(fixture.requests.take_briefly(now));
        CHECK(fixture.requests.take_briefly(now +
                                            RequestScheduler::unsliced_time)); // begins a slice, which ends
        CHECK_FALSE(fixture.requests.take_briefly(now + RequestScheduler::unsliced_time +
                                                  RequestScheduler::long_slice_time));
    };
    fixture.run(scenario);
}

TEST_CASE("urgent and normal requests take turns", "[http][scheduler]") {
    SchedulerFixture fixture;
    const auto scenario = [&]() -> awaitable<void> {
        for (const char name : {'a', 'b', 'c', 'd'})
            fixture.start(name);
        for (const char name : {'U', 'V', 'W'})
            fixture.start(name, RequestScheduler::Urgency::urgent);
        CHECK_AWAITED(co_await fixture.eventually([&] { return fixture.order.size() == 7; }));
        CHECK(fixture.order == "aUbVcWd");
    };
    fixture.run(scenario);
}

TEST_CASE("a buyer overtakes all readers that wait", "[http][scheduler]") {
    SchedulerFixture fixture;
    const auto scenario = [&]() -> awaitable<void> {
        for (const char name : {'a', 'b', 'c', 'd'})
            fixture.start(name);
        fixture.start('B', RequestScheduler::Urgency::buyer);
        CHECK_AWAITED(co_await fixture.eventually([&] { return fixture.order.size() == 5; }));
        CHECK(fixture.order == "aBbcd");
    };
    fixture.run(scenario);
}

TEST_CASE("buyers do not starve readers", "[http][scheduler]") {
    SchedulerFixture fixture;
    const auto scenario = [&]() -> awaitable<void> {
        fixture.start('a');
        fixture.start('b');
        for (int buyer = 0; buyer < 30; ++buyer)
            fixture.start('B', RequestScheduler::Urgency::buyer);
        CHECK_AWAITED(co_await fixture.eventually([&] { return fixture.order.size() == 32; }));
        CHECK(fixture.order.back() == 'B');
    };
    fixture.run(scenario);
}

TEST_CASE("waiting requests may be abandoned", "[http][scheduler]") {
    SchedulerFixture fixture;
    const auto held = std::make_shared<int>();
    const auto scenario = [&]() -> awaitable<void> {
        fixture.start('a');
        const auto waiter = [&fixture, held]() -> awaitable<void> {
            fixture.requests.take(fixture.scheduler->now());
            co_await fixture.requests.admit(RequestScheduler::Urgency::normal, fixture.in(base::seconds(60)));
            fixture.order += "never";
        };
        net::spawn(fixture.loop.get_executor(), "waiter", waiter);
        fixture.requests.abandon();
        CHECK_AWAITED(co_await fixture.eventually([&] { return held.use_count() == 2; }));
    };
    fixture.run(scenario);
    CHECK(fixture.order == "a");
}

TEST_CASE("requests beyond the queue's limit are refused, and so are those whose turn comes too late",
          "[http][scheduler]") {
    SchedulerFixture fixture;
    constexpr std::size_t late = 10, beyond = 5;
    std::size_t admitted = 0, refused = 0;
    const auto scenario = [&]() -> awaitable<void> {
        fixture.start('a'); // uses up the slice
        const auto ask = [&](base::TimePoint deadline) {
            const auto task = [&, deadline]() -> awaitable<void> {
                const bool may = co_await fixture.requests.admit(RequestScheduler::Urgency::normal, deadline);
                ++(may ? admitted : refused);
            };
            net::spawn(fixture.loop.get_executor(), "request", task);
        };
        for (std::size_t n = 0; n < RequestScheduler::waiting_max + beyond; ++n)
            ask(n < late ? fixture.scheduler->now() : fixture.in(base::seconds(600)));
        CHECK_AWAITED(co_await fixture.eventually([&] { return refused >= beyond; }));
        CHECK_AWAITED(co_await fixture.eventually(
            [&] { return admitted + refused == RequestScheduler::waiting_max + beyond; }));
        CHECK(refused == beyond + late);
    };
    fixture.run(scenario);
}

TEST_CASE("the longest wait is that of the first request in the queue", "[http][scheduler]") {
    SchedulerFixture fixture;
    std::vector<base::Duration> waits;
    const auto scenario = [&]() -> awaitable<void> {
        CHECK(fixture.requests.take(fixture.scheduler->now()));
        for (int request = 0; request < 3; ++request)
            fixture.requests.wait(RequestScheduler::Urgency::normal, [&] {
                work(*fixture.scheduler, RequestScheduler::slice_time);
                waits.push_back(fixture.requests.longest_wait(RequestScheduler::Urgency::normal));
                CHECK(fixture.requests.longest_wait(RequestScheduler::Urgency::urgent) == base::Duration{});
            });
        CHECK_AWAITED(co_await fixture.eventually([&] { return waits.size() == 3; }));
    };
    fixture.run(scenario);
    CHECK(waits.at(0) >= RequestScheduler::slice_time);
    CHECK(waits.at(1) >= 2 * RequestScheduler::slice_time);
    CHECK(waits.at(2) == base::Duration{});
}

TEST_CASE("a request that has queued for too long is refused, and its connection kept", "[http][scheduler]") {
    http::Limits limits;
    limits.request_time = base::milliseconds(600); // a third of it is forty requests of work
    ServerFixture shop(limits);
    constexpr int clients_count = 100;
    const auto scenario = [&]() -> awaitable<void> {
        std::vector<RawClient> clients;
        for (int n = 0; n < clients_count; ++n) {
            clients.push_back(shop.connect());
            // All of it before the server looks at any.
            boost::asio::write(clients.back().socket(), boost::asio::buffer(get_work));
        }
        int served = 0, refused = 0;
        for (auto& client : clients) {
            const auto answer = co_await client.answer();
            served += answer.status == 200 ? 1 : 0;
            refused += answer.status == 503 && answer.header("Retry-After") == "1" ? 1 : 0;
        }
        CHECK(served >= 1);
        CHECK(refused >= 1);
        CHECK(served + refused == clients_count);
        CHECK(shop.rejected("queue_time") == refused);
        CHECK(shop.has_reached("queue_time"));
        for (auto& client : clients)
            CHECK_AWAITED((co_await client.ask("GET /hello HTTP/1.1\r\nHost: shop\r\n\r\n")).status == 200);
    };
    shop.run(scenario);
}

} // namespace request_scheduler_test
