// Streams between processes over TLS.
#include "platform/rpc/connection.hpp"
#include "support/certificates.hpp"
#include "unit/rpc/transport_fixture.hpp"

namespace tls_test {

using namespace bookstore;
using namespace bookstore::rpc::test;
using base::Errc;
using boost::asio::awaitable;
using test::Certificates;

namespace {

class TlsProcess : public Process {
public:
    TlsProcess(LoopFixture& on, const net::Tls& tls)
        : Process(on, "secret", generous_limits(), {"127.0.0.1", 0}, {}, &tls) {}
};

} // namespace

TEST_CASE("peers with certificates of one authority talk over TLS", "[rpc][tls]") {
    LoopFixture fixture;
    const Certificates certificates;
    const net::Tls tls(certificates.files());
    TlsProcess here(fixture, tls), there(fixture, tls);
    const auto scenario = [&]() -> awaitable<void> {
        for (const std::size_t bytes : {0u, 5u, 20'000u, 5'000'000u, 5u}) {
            const std::string sent(bytes, 'x');
            const auto answer =
                co_await here.transport.call(there.where, echo, sent, fixture.in(base::seconds(30)));
            REQUIRE(answer.has_value());
            CHECK(*answer == sent);
        }
        for (int i = 0; i < 1'000; ++i)
            here.transport.notify(there.where, echo, std::to_string(i) + std::string(1'000, 'x'));
        CHECK_AWAITED(co_await fixture.eventually([&] { return there.messages.size() == 1'000; }));
        CHECK(there.messages.back().starts_with("999x"));
        CHECK(here.states == std::vector<bool>{true});
        here.transport.close();
        there.transport.close();
    };
    fixture.run(scenario);
}

TEST_CASE("a peer with a foreign certificate, or with none, is not served", "[rpc][tls][fault]") {
    LoopFixture fixture;
    const Certificates ours, foreign;
    const net::Tls right(ours.files());
    TlsProcess there(fixture, right);
    // These know the credential and trust our servers.
    const net::Tls shows_foreign(foreign.trusting(ours)), shows_none(ours.authority_only());
    const net::Tls trusts_foreign(foreign.files());
    const auto scenario = [&]() -> awaitable<void> {
        for (const net::Tls* wrong : {&shows_foreign, &shows_none, &trusts_foreign}) {
            TlsProcess intruder(fixture, *wrong);
            const auto answer =
                co_await intruder.transport.call(there.where, echo, "", fixture.in(base::seconds(15)));
            CHECK(answer == Errc::unreachable);
            CHECK(intruder.states.empty());
            intruder.transport.close();
        }
        CHECK(there.messages.empty());
        there.transport.close();
    };
    fixture.run(scenario);
}

TEST_CASE("a peer's alert is reported although it resets the connection", "[rpc][tls][fault]") {
    using boost::asio::ip::tcp;
    LoopFixture fixture;
    const Certificates ours, foreign;
    const net::Tls right(ours.files()), wrong(foreign.trusting(ours));
    tcp::acceptor listener(fixture.loop, {boost::asio::ip::address_v4::loopback(), 0});
    const net::Endpoint where{"127.0.0.1", listener.local_endpoint().port()};
    const auto refuse_and_close = [&]() -> awaitable<void> {
        tcp::socket socket = co_await listener.async_accept(boost::asio::use_awaitable);
        socket.set_option(tcp::no_delay(true));
        net::Stream stream(std::move(socket));
        stream.accept_tls(right, net::ClientCertificate::required);
        char byte = 0;
        co_await stream.async_read_some(boost::asio::buffer(&byte, 1), as_result);
    };
    net::spawn(fixture.loop.get_executor(), "peer", refuse_and_close);
    const auto scenario = [&]() -> awaitable<void> {
        const net::ConnectOptions options{&wrong};
        const std::string credential(16u << 20, 'x'); // more than the sockets hold, so the write fails
        const auto opened =
            co_await rpc::open_stream(fixture.loop, *fixture.scheduler, options, where, credential,
                                      fixture.in(base::seconds(15)), base::Duration());
        CHECK(net::is_alert(opened.error()));
    };
    fixture.run(scenario);
}

TEST_CASE("certificates are renewed without ending a stream", "[rpc][tls]") {
    LoopFixture fixture;
    Certificates certificates;
    net::Tls tls(certificates.files());
    TlsProcess here(fixture, tls), there(fixture, tls);
    const auto scenario = [&]() -> awaitable<void> {
        const auto call = [&](Process& from, Process& to) -> awaitable<bool> {
            const auto answer =
                co_await from.transport.call(to.where, echo, "x", fixture.in(base::seconds(15)));
            co_return answer.has_value();
        };
        CHECK_AWAITED(co_await call(here, there));
        certificates.renew();
        tls = net::Tls(certificates.files());
        CHECK_AWAITED(co_await call(here, there));
        CHECK(here.states == std::vector<bool>{true});
        CHECK_AWAITED(co_await call(there, here)); // a new stream, with the new certificates
        here.transport.close();
        there.transport.close();
    };
    fixture.run(scenario);
}

} // namespace tls_test
