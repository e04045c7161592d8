// Names that are slow, fail or change, and connections to names with several addresses.
#include "platform/net/resolver.hpp"

#include <optional>

#include "platform/net/connect.hpp"
#include "support/virtual_scheduler.hpp"
#include "unit/net/loop_fixture.hpp"
#include "unit/net/name_table.hpp"

namespace resolver_test {

using namespace bookstore;
using namespace bookstore::net::test;
using asio::awaitable;
using asio::ip::make_address;
using net::Resolver;

namespace {

struct Names : LoopFixture {
    NameTable table{loop};

    /// The addresses as text, or the error's message.
    std::string resolve(const std::string& host, base::Duration limit = base::seconds(30)) {
        std::string text;
        run([&]() -> awaitable<void> {
            const auto found = co_await table.resolver.resolve(*scheduler, host, in(limit));
            if (!found) text = found.error().message();
            for (const auto& address : found ? *found : Resolver::Addresses())
                text += (text.empty() ? "" : " ") + address.to_string();
        });
        return text;
    }
    /// The address that was connected to, or the error's message.
    std::string connect(const net::Endpoint& to, base::Duration limit = base::seconds(30)) {
        std::string text;
        run([&]() -> awaitable<void> {
            auto stream = co_await net::connect(loop, *scheduler, net::plain_tcp, to, in(limit));
            text = stream ? net::remote_address(*stream).to_string() : stream.error().message();
        });
        return text;
    }
    /// Runs the loop between the looks at `condition`.
    bool soon(const std::function<bool()>& condition) {
        const auto limit = in(base::seconds(30));
        while (!condition()) {
            if (scheduler->now() > limit) return false;
            run([&] { return net::sleep_until(*scheduler, in(base::milliseconds(1))); });
        }
        return true;
    }
};

/// A listener whose queue is full, so that the kernel ignores further attempts.
struct SilentPort {
    SilentPort(asio::io_context& loop, const tcp::endpoint& where) : listener(loop, tcp::v4()), filler(loop) {
        listener.bind(where);
        listener.listen(0);
        filler.connect(listener.local_endpoint());
    }
    tcp::acceptor listener;
    tcp::socket filler;
};

} // namespace

TEST_CASE("a look-up that hangs delays no other name", "[net][resolver]") {
    Names names;
    names.table.hang("dead");
    names.table.set("alive", "127.0.0.2");
    CHECK(names.resolve("dead", base::milliseconds(1)) == "name look-up timed out");
    CHECK(names.resolve("alive") == "127.0.0.2");

    names.table.set("dead", "127.0.0.3"); // the late answer is not lost
    CHECK(names.resolve("dead") == "127.0.0.3");
}

TEST_CASE("known addresses are used while look-ups hang or fail", "[net][resolver]") {
    Names names;
    names.table.set("host", "127.0.0.2");
    CHECK(names.resolve("host") == "127.0.0.2");
    const auto used_until_lookup = [&](std::size_t count) {
        return names.soon([&] {
            REQUIRE(names.resolve("host") == "127.0.0.2");
            return names.table.lookups("host") >= count;
        });
    };
    names.table.hang("host");
    CHECK(used_until_lookup(2));
    names.table.set("host", "");
    CHECK(used_until_lookup(4));

    names.table.set("host", "127.0.0.3");
    CHECK(names.soon([&] { return names.resolve("host") == "127.0.0.3"; }));
}

TEST_CASE("a name that has failed is reported without waiting, until it has an address", "[net][resolver]") {
    Names names;
    CHECK_THAT(names.connect({"new", 1}), Catch::StartsWith("name look-up failed: "));
    names.table.hang("new");
    CHECK(names.soon([&] {
        REQUIRE_THAT(names.resolve("new", base::seconds(3'600)), Catch::StartsWith("name look-up failed: "));
        return names.table.lookups("new") == 2;
    }));
    names.table.set("new", "127.0.0.2");
    CHECK(names.soon([&] { return names.resolve("new") == "127.0.0.2"; }));
}

TEST_CASE("look-ups of one name that never return take a limited number of threads", "[net][resolver]") {
    bookstore::test::VirtualScheduler clock;
    auto& loop = static_cast<asio::io_context&>(asio::query(clock.executor(), asio::execution::context));
    NameTable table(loop);
    table.hang("host");
    const auto ask_for = [&](base::Duration time) {
        for (const auto end = clock.now() + time; clock.now() < end;) {
            bookstore::test::begin(clock, table.resolver.resolve(clock, "host", clock.now()));
            clock.run_for(base::seconds(1));
        }
    };
    Names waiting;
    ask_for(Resolver::stuck_after);
    CHECK(waiting.soon([&] { return table.lookups("host") == 1; }));
    ask_for(100 * Resolver::stuck_after);
    CHECK(waiting.soon([&] { return table.lookups("host") == Resolver::running_max; }));
}

TEST_CASE("an address that was used unconfirmed is checked until a look-up succeeds", "[net][resolver]") {
    Names names;
    names.table.set("host", "127.0.0.2");
    CHECK(names.resolve("host") == "127.0.0.2");
    const auto outdated = [&] {
        return names.table.resolver.is_outdated("host", make_address("127.0.0.2"), names.scheduler->now());
    };
    names.table.set("host", "");
    CHECK(names.resolve("host") == "127.0.0.2");
    CHECK(names.soon([&] {
        REQUIRE_FALSE(outdated());
        return names.table.lookups("host") >= 3;
    }));
    names.table.set("host", "127.0.0.3");
    CHECK(names.soon(outdated));
}

TEST_CASE("the families of addresses take turns, behind the address that worked last", "[net][resolver]") {
    Names names;
    names.table.set("host", "127.0.0.2", "127.0.0.3", "::1");
    CHECK(names.resolve("host") == "127.0.0.2 ::1 127.0.0.3");
    names.table.resolver.prefer("host", make_address("127.0.0.3"));
    CHECK(names.resolve("host") == "127.0.0.3 ::1 127.0.0.2");
}

TEST_CASE("addresses that are silent or refuse do not hide one that answers", "[net][connect]") {
    Names names;
    const tcp::acceptor server(names.loop, {make_address("127.0.0.4"), 0});
    const std::uint16_t port = server.local_endpoint().port();
    const SilentPort silent(names.loop, {make_address("127.0.0.2"), port});
    names.table.set("host", "127.0.0.2", "127.0.0.3", "127.0.0.4");
    CHECK(names.connect({"host", port}) == "127.0.0.4");
    CHECK_THAT(names.resolve("host"), Catch::StartsWith("127.0.0.4"));

    names.table.set("gone", "127.0.0.2", "127.0.0.3");
    CHECK(names.resolve("gone") == "127.0.0.2 127.0.0.3");
    CHECK(names.connect({"gone", port}, base::milliseconds(50)) == "unreachable");
    names.table.set("closed", "127.0.0.3", "127.0.0.5");
    CHECK(names.connect({"closed", port}, base::seconds(3'600)) == "unreachable");
}

TEST_CASE("the loop ends without waiting for a look-up", "[net][resolver]") {
    auto fixture = std::make_unique<LoopFixture>();
    NameTable table(fixture->loop);
    table.hang("host");
    const auto wait = [&]() -> awaitable<void> {
        co_await table.resolver.resolve(*fixture->scheduler, "host", fixture->in(base::seconds(3'600)));
    };
    net::spawn(fixture->loop.get_executor(), "waits", wait);
    fixture->run([&]() -> awaitable<void> {
        const std::function<bool()> begun = [&] { return table.lookups("host") == 1; };
        CHECK_AWAITED(co_await fixture->eventually(begun));
    });
    fixture.reset();
    table.set("host", "127.0.0.2"); // the answer has no loop to go to
}

} // namespace resolver_test
