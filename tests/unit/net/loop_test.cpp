#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include <catch2/catch.hpp>

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include <bookstore/platform/net/loop.hpp>
#include <bookstore/platform/net/promise.hpp>

#include "unit/net/loop_fixture.hpp"

namespace loop_test {

using namespace bookstore;
using namespace bookstore::net::test;
using base::milliseconds;
using boost::asio::awaitable;
using net::ResumeQueue;

TEST_CASE("timers fire in the order of their times, and never early", "[net][loop]") {
    LoopFixture fixture;
    std::vector<int> fired;
    const auto scenario = [&]() -> awaitable<void> {
        const auto start = fixture.scheduler->now();
        const auto third = fixture.scheduler->at(start + milliseconds(6), [&] { fired.push_back(3); });
        const auto first = fixture.scheduler->at(start - milliseconds(5), [&] { fired.push_back(1); });
        const auto second = fixture.scheduler->after(milliseconds(2), [&] { fired.push_back(2); });
        CHECK(fired.empty()); // never from inside the call
        CHECK_AWAITED(co_await fixture.eventually([&] { return fired.size() == 3; }));
        CHECK(fixture.scheduler->now() >= start + milliseconds(6));
        CHECK(fired == std::vector{1, 2, 3});
    };
    fixture.run(scenario);
}

TEST_CASE("a timer that is gone does not fire, even when its time has come", "[net][loop]") {
    LoopFixture fixture;
    bool fired = false;
    const auto scenario = [&]() -> awaitable<void> {
        auto due = fixture.scheduler->at(fixture.scheduler->now(), [&] { fired = true; });
        auto later = fixture.scheduler->after(milliseconds(1), [&] { fired = true; });
        // Both waits end in the poll that ends this one, before either completion has run.
        const auto until = fixture.in(milliseconds(3));
        while (fixture.scheduler->now() < until) {
        }
        due.reset();
        later.reset();
        co_await net::sleep_until(*fixture.scheduler, fixture.in(milliseconds(3)));
        CHECK_FALSE(fired);
    };
    fixture.run(scenario);
}

TEST_CASE("a timer's task may destroy its timer", "[net][loop]") {
    LoopFixture fixture;
    std::unique_ptr<base::Timer> timer;
    bool ended = false;
    const auto scenario = [&]() -> awaitable<void> {
        const auto payload = std::make_shared<int>(7);
        timer = fixture.scheduler->at(fixture.scheduler->now(), [&, payload] {
            timer.reset();
            ended = *payload == 7;
        });
        CHECK_AWAITED(co_await fixture.eventually([&] { return ended; }));
        CHECK(payload.use_count() == 1);
    };
    fixture.run(scenario);
}

TEST_CASE("tasks posted by other threads run on the loop, in order", "[net][loop]") {
    LoopFixture fixture;
    std::vector<int> ran;
    std::thread::id on;
    const auto scenario = [&]() -> awaitable<void> {
        std::thread poster([&] {
            for (int n = 0; n < 100; ++n) {
                fixture.scheduler->post([&, n] {
                    ran.push_back(n);
                    on = std::this_thread::get_id();
                });
            }
        });
        CHECK_AWAITED(co_await fixture.eventually([&] { return ran.size() == 100; }));
        poster.join();
        CHECK(std::is_sorted(ran.begin(), ran.end()));
        CHECK(on == std::this_thread::get_id());
    };
    fixture.run(scenario);
}

TEST_CASE("a sleeper can be cancelled", "[net][loop]") {
    LoopFixture fixture;
    boost::asio::cancellation_signal signal;
    bool cancelled = false;
    const auto sleep = [&]() -> awaitable<void> {
        try {
            co_await net::sleep_until(*fixture.scheduler, fixture.in(base::seconds(3'600)));
        } catch (const boost::system::system_error& e) {
            cancelled = e.code() == boost::asio::error::operation_aborted;
        }
    };
    boost::asio::co_spawn(fixture.loop, sleep,
                          boost::asio::bind_cancellation_slot(signal.slot(), boost::asio::detached));
    const auto scenario = [&]() -> awaitable<void> {
        co_await net::sleep_until(*fixture.scheduler, fixture.scheduler->now());
        signal.emit(boost::asio::cancellation_type::terminal);
        CHECK_AWAITED(co_await fixture.eventually([&] { return cancelled; }));
    };
    fixture.run(scenario);
}

TEST_CASE("a loop may be destroyed while coroutines sleep", "[net][loop]") {
    const auto held = std::make_shared<int>(1);
    {
        LoopFixture fixture;
        const auto sleep = [&fixture, held]() -> awaitable<void> {
            co_await net::sleep_until(*fixture.scheduler, fixture.in(base::seconds(3'600)));
        };
        net::spawn(fixture.loop.get_executor(), "sleeper", sleep);
        const auto scenario = [&]() -> awaitable<void> { co_return; };
        fixture.run(scenario);
        CHECK(held.use_count() > 1);
    }
    CHECK(held.use_count() == 1);
}

TEST_CASE("an exception in a spawned task ends only that task", "[net][loop]") {
    LoopFixture fixture;
    bool reached = false;
    const auto fault = [&]() -> awaitable<void> {
        reached = true;
        throw std::runtime_error("a fault in a task");
        co_return;
    };
    net::spawn(fixture.loop.get_executor(), "faulty", fault);
    const auto scenario = [&]() -> awaitable<void> {
        CHECK_AWAITED(co_await fixture.eventually([&] { return reached; }));
    };
    fixture.run(scenario);
}

TEST_CASE("a promise returns its first value, set before or after the wait", "[net][promise]") {
    LoopFixture fixture;
    const auto scenario = [&]() -> awaitable<void> {
        net::Promise<std::string> early;
        early.set("first");
        early.set("second");
        CHECK(early.given());
        CHECK_AWAITED(co_await std::move(early).wait() == "first");

        net::Promise<std::string> late;
        bool inside = true;
        const auto timer = fixture.scheduler->after(milliseconds(1), [&inside, late] {
            late.set("late");
            inside = false;
        });
        CHECK_AWAITED(co_await std::move(late).wait() == "late");
        CHECK_FALSE(inside); // the waiter was not resumed inside set()
    };
    fixture.run(scenario);
}

TEST_CASE("a waiter is destroyed with the last copy of its promise", "[net][promise]") {
    boost::asio::io_context loop(1);
    std::optional<net::Promise<bool>> promise(std::in_place);
    const auto waiter = std::make_shared<bool>(false);
    const auto wait = [&promise](std::shared_ptr<bool> resumed) -> awaitable<void> {
        auto own = *promise;
        *resumed = co_await std::move(own).wait();
    };
    boost::asio::co_spawn(loop, wait(waiter), boost::asio::detached);
    loop.poll();
    CHECK(waiter.use_count() == 2);
    promise.reset();
    loop.restart();
    loop.poll();
    CHECK(waiter.use_count() == 1);
    CHECK_FALSE(*waiter);
}

namespace {

struct QueueFixture {
    boost::asio::io_context loop;
    std::vector<std::string> seen;

    auto sees(std::string what) {
        return [this, what = std::move(what)] { seen.push_back(what); };
    }
    void resume(std::string what) { ResumeQueue::resume(loop.get_executor(), sees(std::move(what))); }
    void run(std::function<void()> body) { ResumeQueue::run(loop.get_executor(), body); }
};

using Seen = std::vector<std::string>;

} // namespace

TEST_CASE("a resumed task runs at the end of the queue's scope, before others that were ready",
          "[net][loop]") {
    QueueFixture fixture;
    boost::asio::post(fixture.loop, fixture.sees("ready"));
    fixture.run([&] {
        fixture.resume("woken");
        fixture.sees("body")();
    });
    CHECK(fixture.seen == Seen{"body", "woken"});
    fixture.loop.run();
    CHECK(fixture.seen == Seen{"body", "woken", "ready"});
}

TEST_CASE("tasks resumed by tasks run in the same scope, in order", "[net][loop]") {
    QueueFixture fixture;
    fixture.run([&] {
        ResumeQueue::resume(fixture.loop.get_executor(), [&] {
            fixture.sees("first")();
            fixture.resume("third");
        });
        fixture.resume("second");
    });
    CHECK(fixture.seen == Seen{"first", "second", "third"});
}

TEST_CASE("without a queue, and beyond its limit, tasks go through the loop", "[net][loop]") {
    QueueFixture fixture;
    fixture.resume("through the loop");
    CHECK(fixture.seen.empty());
    fixture.loop.run();
    CHECK(fixture.seen == Seen{"through the loop"});

    fixture.loop.restart();
    fixture.seen.clear();
    fixture.run([&] {
        for (std::size_t i = 0; i < ResumeQueue::tasks_max + 1; ++i)
            fixture.resume(std::to_string(i));
    });
    CHECK(fixture.seen.size() == ResumeQueue::tasks_max);
    fixture.loop.run();
    CHECK(fixture.seen.back() == std::to_string(ResumeQueue::tasks_max));
}

TEST_CASE("a queue belongs to one loop: tasks of another run there", "[net][loop]") {
    QueueFixture one, other;
    one.run([&] { other.resume("of the other"); });
    CHECK(other.seen.empty());
    other.loop.run();
    CHECK(other.seen == Seen{"of the other"});
}

TEST_CASE("tasks still run after the scope has ended with an exception", "[net][loop]") {
    QueueFixture fixture;
    CHECK_THROWS_AS(fixture.run([&] {
        fixture.resume("woken");
        throw std::runtime_error("body");
    }),
                    std::runtime_error);
    CHECK(fixture.seen.empty());
    fixture.loop.run();
    CHECK(fixture.seen == Seen{"woken"});
}

TEST_CASE("a promise's waiter is resumed at the end of the loop's task, and not inside set()",
          "[net][loop]") {
    QueueFixture fixture;
    const auto scheduler = net::make_loop_scheduler(fixture.loop);
    net::Promise<int> promise;
    const auto wait = [&]() -> boost::asio::awaitable<void> {
        auto mine = promise;
        const int value = co_await std::move(mine).wait();
        fixture.seen.push_back(std::to_string(value));
    };
    net::spawn(fixture.loop.get_executor(), "waiter", wait);
    scheduler->post([&] {
        boost::asio::post(fixture.loop, fixture.sees("ready"));
        promise.set(7);
        fixture.sees("set")();
    });
    fixture.loop.run();
    CHECK(fixture.seen == Seen{"set", "7", "ready"});
}

} // namespace loop_test
