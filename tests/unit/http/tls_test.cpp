// The server and the client over TLS. Everything else is the same as without it.
#include <bookstore/platform/http/client.hpp>

#include "platform/net/connect.hpp"
#include "support/certificates.hpp"
#include "unit/http/server_fixture.hpp"

namespace tls_test {

using namespace bookstore;
using namespace bookstore::http::test;
using boost::asio::awaitable;
using test::Certificates;

namespace {

class TlsServer : public ServerFixture {
public:
    explicit TlsServer(const Certificates& certificates,
                       net::ClientCertificate wanted = net::ClientCertificate::none, http::Limits limits = {})
        : ServerFixture(limits, Cache::on), tls(certificates.files()) {
        server.use_tls(tls, wanted);
    }

    /// The status and the body, or the error.
    awaitable<std::string> get(const net::TlsFiles& files, std::string path) {
        const net::Tls own(files);
        const net::ConnectOptions options{&own};
        http::Client client(loop, *scheduler, {}, options);
        http::ClientRequest request;
        request.target = std::move(path);
        const auto answer = co_await client.send(where, std::move(request), in(base::seconds(15)));
        if (!answer) co_return answer.error().message();
        co_return std::to_string(answer->status) + ' ' + answer->body;
    }

    net::Tls tls;
};

} // namespace

TEST_CASE("a client and a server talk over TLS", "[http][tls]") {
    const Certificates certificates;
    TlsServer shop(certificates);
    const auto scenario = [&]() -> awaitable<void> {
        const net::Tls own(certificates.authority_only());
        const net::ConnectOptions options{&own};
        http::Client client(shop.loop, *shop.scheduler, {}, options);
        for (const std::string target : {"/hello", "/items/1", "/large", "/hello", "/none"}) {
            http::ClientRequest request;
            request.target = target;
            const auto answer =
                co_await client.send(shop.where, std::move(request), shop.in(base::seconds(30)));
            REQUIRE(answer.has_value());
            CHECK(answer->status == (target == "/none" ? 404 : 200));
            if (target == "/large") CHECK(answer->body == std::string(shop.large_bytes, 'x'));
        }
        http::ClientRequest upload;
        upload.verb = http::Verb::post;
        upload.target = "/echo";
        upload.body = std::string(60'000, 'y');
        const auto echoed = co_await client.send(shop.where, upload, shop.in(base::seconds(30)));
        REQUIRE(echoed.has_value());
        CHECK(echoed->body == upload.body);
        CHECK(shop.server.connections() == 1); // all on one connection
    };
    shop.run(scenario);
}

TEST_CASE("a client refuses a server of another authority, or for another host", "[http][tls]") {
    const Certificates ours, foreign;
    TlsServer shop(ours);
    const auto scenario = [&]() -> awaitable<void> {
        const auto other_authority = co_await shop.get(foreign.authority_only(), "/hello");
        CHECK_THAT(other_authority, Catch::StartsWith("certificate refused: "));
        shop.where.host = "127.0.0.2";
        shop.server.listen(shop.where);
        const auto other_host = co_await shop.get(ours.authority_only(), "/hello");
        CHECK_THAT(other_host, Catch::StartsWith("certificate refused: IP address mismatch"));
    };
    shop.run(scenario);
}

TEST_CASE("a server that wants a certificate takes those of its authority only", "[http][tls]") {
    const Certificates ours, foreign;
    TlsServer shop(ours, net::ClientCertificate::required);
    const auto scenario = [&]() -> awaitable<void> {
        CHECK_AWAITED(co_await shop.get(ours.files(), "/hello") == "200 hello");
        const auto without = co_await shop.get(ours.authority_only(), "/hello");
        CHECK_THAT(without, Catch::StartsWith("TLS failed: ") && Catch::Contains("certificate required"));
        const auto another = co_await shop.get(foreign.trusting(ours), "/hello");
        CHECK_THAT(another, Catch::StartsWith("TLS failed: ") && Catch::Contains("unknown ca"));
    };
    shop.run(scenario);
}

TEST_CASE("a refused certificate does not reset the connection", "[http][tls]") {
    const Certificates ours, foreign;
    TlsServer shop(ours, net::ClientCertificate::required);
    const net::Tls own(GENERATE(false, true) ? foreign.trusting(ours) : ours.authority_only());
    const auto scenario = [&]() -> awaitable<void> {
        const net::ConnectOptions options{&own};
        auto stream = co_await net::connect(shop.loop, *shop.scheduler, options, shop.where,
                                            shop.in(base::seconds(15)));
        REQUIRE(stream.has_value()); // in TLS 1.3 the client ends its handshake before the server decides
        co_await stream->socket().async_wait(net::Stream::Socket::wait_read, boost::asio::use_awaitable);
        boost::system::error_code ec;
        for (int request = 0; request < 2; ++request) { // a closed socket answers the first with a reset
            stream->socket().write_some(boost::asio::buffer(get_hello), ec);
            CHECK(!ec);
        }
        char byte = 0;
        stream->read_some(boost::asio::buffer(&byte, 1), ec);
        CHECK(net::is_alert(ec));
        CHECK_AWAITED(co_await shop.eventually([&] { return shop.server.connections() == 0; }));
        CHECK(shop.cached == 0); // the requests in plain text were not served
    };
    shop.run(scenario);
}

TEST_CASE("a client without TLS is told to use it", "[http][tls]") {
    const Certificates certificates;
    TlsServer shop(certificates);
    const auto scenario = [&]() -> awaitable<void> {
        auto plain = shop.connect();
        const auto answer = co_await plain.ask(get_hello);
        CHECK(answer.status == 400);
        CHECK_THAT(answer.body, Catch::Contains("This port uses TLS"));
        CHECK_AWAITED(co_await plain.closed());
    };
    shop.run(scenario);
}

TEST_CASE("a handshake has the time of a header; after it a connection may be idle", "[http][tls]") {
    http::Limits limits;
    limits.header_time = base::milliseconds(200);
    const Certificates certificates;
    TlsServer shop(certificates, net::ClientCertificate::none, limits);
    const auto scenario = [&]() -> awaitable<void> {
        const net::Tls own(certificates.authority_only());
        const net::ConnectOptions options{&own};
        auto idle = co_await net::connect(shop.loop, *shop.scheduler, options, shop.where,
                                          shop.in(base::seconds(15)));
        REQUIRE(idle.has_value());
        auto silent = shop.connect();
        CHECK_AWAITED(co_await silent.closed());
        co_await net::sleep_until(*shop.scheduler, shop.in(2 * limits.header_time));
        CHECK(shop.server.connections() == 1);
    };
    shop.run(scenario);
}

} // namespace tls_test
