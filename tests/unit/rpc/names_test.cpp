// Kept connections to a name whose address changes.
#include <bookstore/platform/http/client.hpp>

#include "unit/net/name_table.hpp"
#include "unit/rpc/transport_fixture.hpp"

namespace names_test {

using namespace bookstore;
using namespace bookstore::rpc::test;
using boost::asio::awaitable;

TEST_CASE("connections leave an address that their name has lost, although it answers", "[rpc][names]") {
    LoopFixture fixture;
    NameTable table(fixture.loop);
    Process here(fixture);
    Process stranger(fixture, "secret", generous_limits(), {"127.0.0.2", 0});
    Process peer(fixture, "secret", generous_limits(), {"127.0.0.3", stranger.where.port});
    const net::Endpoint named{"peer", peer.where.port};
    http::Client client(fixture.loop, *fixture.scheduler);
    const auto scenario = [&]() -> awaitable<void> {
        table.set("peer", "127.0.0.2");
        const auto first = co_await client.send(named, http::ClientRequest(), fixture.in(base::seconds(15)));
        CHECK(first.has_value());

        table.hang("peer");
        here.transport.notify(named, echo, "to the known address");
        CHECK_AWAITED(co_await fixture.eventually([&] { return !stranger.messages.empty(); }));
        table.set("peer", "127.0.0.3");
        CHECK_AWAITED(co_await fixture.eventually([&] {
            here.transport.notify(named, echo, "to the new address");
            return !peer.messages.empty();
        }));

        peer.server.drain(); // only the kept connection to the stranger could answer now
        const auto next = co_await client.send(named, http::ClientRequest(), fixture.in(base::seconds(15)));
        CHECK(next.has_error());
    };
    fixture.run(scenario);
}

} // namespace names_test
