#include <bookstore/platform/http/client_address.hpp>

#include <catch2/catch.hpp>

#include "unit/http/server_fixture.hpp"

namespace bookstore::http::test::client_address_test {
namespace {

/// Its routes answer with Request::client.
class ClientNamer : public LoopFixture {
public:
    explicit ClientNamer(std::string trusted) { trust_client_header(std::move(trusted)); }
    ~ClientNamer() { trust_client_header(""); }
    ClientNamer(const ClientNamer&) = delete;
    ClientNamer& operator=(const ClientNamer&) = delete;

    std::string client_of(const std::string& path, const std::string& lines) {
        RawClient client(loop, where_);
        std::string named;
        const auto ask = [&]() -> boost::asio::awaitable<void> {
            const Answer answer = co_await client.ask("POST " + path + " HTTP/1.1\r\nHost: shop\r\n" + lines +
                                                      "Content-Length: 0\r\n\r\n");
            named = answer.status == 200 ? answer.body : "no answer";
        };
        run(ask);
        return named;
    }

private:
    static Response name_client(const Request& request) { return text_response(request.client); }

    Router router_{
        {{.verb = Verb::post, .pattern = "/v1/checkouts", .handler = &name_client, .limits_clients = true},
         {Verb::post, "/other", &name_client}},
        {}};
    Server server_{loop, *scheduler, router_, {}, metrics};
    net::Endpoint where_ = server_.listen({"127.0.0.1", 0});
};

const std::string forwarded_line = "X-Forwarded-For: 192.0.2.1, 192.0.2.2\r\n";
const std::string token_line = "Authorization: Bearer x\r\n";

TEST_CASE("no header names the client unless it is configured", "[http][client address]") {
    ClientNamer server("");
    CHECK(server.client_of("/v1/checkouts", forwarded_line) == "127.0.0.1");
    CHECK(server.client_of("/other", forwarded_line + token_line) == "127.0.0.1");
    CHECK(server.client_of("/other", forwarded_line).empty());
}

TEST_CASE("the last address in the trusted header is the client", "[http][client address]") {
    ClientNamer server("x-forwarded-for");
    CHECK(server.client_of("/v1/checkouts", forwarded_line) == "192.0.2.2");
    CHECK(server.client_of("/v1/%63heckouts", forwarded_line) == "192.0.2.2");
    CHECK(server.client_of("/other", forwarded_line + token_line) == "192.0.2.2");
    CHECK(server.client_of("/other", forwarded_line).empty());
    const std::vector<std::pair<std::string, std::string>> later_lines{
        {"192.0.2.3:4711", "192.0.2.3"},     {"2001:DB8:0::1", "2001:db8::1"},
        {"[2001:db8::1]:80", "2001:db8::1"}, {"192.0.2.3, unknown", "127.0.0.1"},
        {"192.0.2.3,", "127.0.0.1"},         {"", "127.0.0.1"}};
    for (const auto& [value, client] : later_lines)
        CHECK(server.client_of("/v1/checkouts", forwarded_line + "X-Forwarded-For: " + value + "\r\n") ==
              client);
    CHECK(server.client_of("/v1/checkouts", "X-Real-IP: 192.0.2.9\r\n") == "127.0.0.1");
}

} // namespace
} // namespace bookstore::http::test::client_address_test
