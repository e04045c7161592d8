#include <bookstore/services/outside/network.hpp>

#include <numeric>

#include <boost/asio/detached.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/write.hpp>

#include "unit/http/server_fixture.hpp"

namespace bookstore::outside::curl_network_test {
namespace {

using boost::asio::awaitable;
using Catch::Contains;

struct CurlFixture : http::test::ServerFixture {
    CurlFixture() : ServerFixture({}, Cache::off) {}

    std::string url(const std::string& path) const { return "http://" + net::to_string(where) + path; }

    Reply wait(awaitable<Reply> pending) {
        Reply reply;
        const auto scenario = [&]() -> awaitable<void> { reply = co_await std::move(pending); };
        run(scenario);
        return reply;
    }
    Reply call(HttpCall request, base::Duration time = base::seconds(50)) {
        return wait(network->call(std::move(request), in(time)));
    }
    void begin(awaitable<Reply> pending) {
        boost::asio::co_spawn(loop, std::move(pending), [this](const std::exception_ptr&, Reply reply) {
            replies.push_back(std::move(reply));
        });
    }
    void run_until(const std::function<bool()>& condition) {
        const auto scenario = [&]() -> awaitable<void> { co_await eventually(condition); };
        run(scenario);
        REQUIRE(condition());
    }
    /// A mail server that accepts connections and never says a word.
    cluster::MailSettings silent_server() const {
        cluster::MailSettings settings;
        settings.server = "smtp://127.0.0.1:" + std::to_string(silent.local_endpoint().port());
        settings.from = "shop@books.example";
        return settings;
    }

    boost::asio::ip::tcp::acceptor silent{loop, {boost::asio::ip::address_v4::loopback(), 0}};
    std::vector<Reply> replies;
    std::unique_ptr<Network> network = make_curl_network(*scheduler);
};

TEST_CASE_METHOD(CurlFixture, "a call returns the status and the body", "[outside][curl]") {
    const std::string body("a\0b", 3);
    CHECK(call({.url = url("/echo"), .body = body}).body == body);
    CHECK(call({.url = url("/echo")}).status == 200);
    CHECK(call({.verb = http::Verb::get, .url = url("/hello")}).body == "hello");
    CHECK(call({.verb = http::Verb::get, .url = url("/nothing")}).status == 404);
}

TEST_CASE_METHOD(CurlFixture, "an answer has a limit", "[outside][curl][limits]") {
    large_bytes = Network::body_bytes_max;
    CHECK(call({.verb = http::Verb::get, .url = url("/large")}).body.size() == large_bytes);
    ++large_bytes;
    const Reply reply = call({.verb = http::Verb::get, .url = url("/large")});
    CHECK(reply.status == 0);
    CHECK(reply.problem == "the answer is too long");
}

TEST_CASE_METHOD(CurlFixture, "other protocols and line breaks are refused", "[outside][curl]") {
    CHECK_THAT(call({.url = silent_server().server}).problem, Contains("Protocol \"smtp\""));
    CHECK(call({.url = url("/echo"), .headers = {{"A", "b\r\nC: d"}}}).problem ==
          "a header has a line break");
    cluster::MailSettings settings = silent_server();
    CHECK(
        wait(network->send(settings, {"a@books.example>\r\nRSET", "text"}, in(base::seconds(50)))).problem ==
        "an address is not one mailbox");
    settings.server = url("/echo");
    CHECK_THAT(wait(network->send(settings, {"a@books.example", "text"}, in(base::seconds(50)))).problem,
               Contains("Protocol \"http\""));
}

TEST_CASE_METHOD(CurlFixture, "a call without an answer ends at its deadline", "[outside][curl]") {
    const Reply reply = call({.url = url("/wait")}, base::milliseconds(20));
    CHECK(reply.status == 0);
    CHECK_FALSE(reply.problem.empty());
    CHECK(call({.url = url("/echo")}, {}).problem == "no time is left for the call");
}

TEST_CASE_METHOD(CurlFixture, "a reply says whether a connection came about", "[outside][curl][limits]") {
    const cluster::MailSettings mail_server = silent_server();
    const HttpCall request{.url = "http" + mail_server.server.substr(4)};
    const auto both = [&](base::Duration time) {
        begin(network->call(request, in(time)));
        begin(network->send(mail_server, {"a@books.example", "text"}, in(time)));
        run_until([this] { return replies.size() == 2; });
        return std::ranges::count_if(std::exchange(replies, {}), &Reply::cannot_connect);
    };
    CHECK(both(base::seconds(3)) == 1); // no greeting
    silent.listen(0);                   // the queue is full now, so the kernel drops further attempts
    CHECK(both(base::milliseconds(20)) == 2);
    if (std::getenv("TEST_ALL") != nullptr) CHECK(both(std::chrono::hours(1)) == 2);
    silent.close();
    CHECK(both(base::seconds(50)) == 2);
}

TEST_CASE_METHOD(CurlFixture, "pending calls have a limit, and delay no others", "[outside][curl][limits]") {
    begin(network->send(silent_server(), {"a@books.example", "text"}, in(base::seconds(50))));
    for (std::size_t i = 1; i < calls_max; ++i)
        begin(network->call({.url = url("/wait")}, in(base::seconds(50))));
    CHECK(call({.url = url("/echo")}).status == 200);
    begin(network->call({.url = url("/wait")}, in(base::seconds(50))));
    CHECK(call({.url = url("/echo")}).problem == "too many calls are pending");
    release.open();
    run_until([this] { return replies.size() == calls_max; });
    CHECK(call({.url = url("/echo")}).status == 200);
}

TEST_CASE_METHOD(CurlFixture, "pending calls end with the network", "[outside][curl]") {
    begin(network->send(silent_server(), {"a@books.example", "text"}, in(std::chrono::hours(1))));
    begin(network->call({.url = url("/wait")}, in(std::chrono::hours(1))));
    run_until([this] { return waiting == 1; });
    network.reset();
    release.open();
    loop.restart();
    loop.poll();
    CHECK(replies.empty());
}

TEST_CASE_METHOD(CurlFixture, "a port that waits for TLS is named as the cause", "[outside][curl][heavy]") {
    CHECK_THAT(
        wait(network->send(silent_server(), {"a@books.example", "text"}, in(base::seconds(2)))).problem,
        Contains("write smtps://"));
}

/// Answers the first request of a connection, as soon as `together` are open, and then stays silent.
awaitable<void> serve_once(boost::asio::ip::tcp::acceptor& acceptor, std::size_t together) {
    namespace asio = boost::asio;
    std::vector<asio::ip::tcp::socket> sockets;
    for (std::size_t answered = 0;;) {
        sockets.push_back(co_await acceptor.async_accept(asio::use_awaitable));
        std::string in;
        co_await asio::async_read_until(sockets.back(), asio::dynamic_buffer(in), "\r\n\r\n",
                                        asio::use_awaitable);
        for (; sockets.size() >= together && answered < sockets.size(); ++answered)
            asio::write(sockets[answered], asio::buffer(std::string("HTTP/1.1 204 No Content\r\n\r\n")));
    }
}

TEST_CASE_METHOD(CurlFixture, "only one call waits for connections that have died",
                 "[outside][curl][heavy]") {
    boost::asio::co_spawn(loop, serve_once(silent, 3), boost::asio::detached);
    const HttpCall request{http::Verb::get, "http" + silent_server().server.substr(4)};
    for (int i = 0; i < 3; ++i)
        begin(network->call(request, in(base::seconds(50))));
    run_until([this] { return replies.size() == 3; });
    CHECK(call(request, base::milliseconds(2'100)).status == 0);
    CHECK(call(request, base::seconds(10)).status == 204);
}

enum class Third : std::uint8_t { refused_at_start, refused_at_end, ignored, taken };

/// Takes two mails on each connection, or all. A refusal at the end of the third leaves the connection open,
/// and only after that is QUIT answered.
awaitable<void> serve_mails(boost::asio::ip::tcp::acceptor& acceptor, std::vector<int>& mails, int& quits,
                            Third third) {
    namespace asio = boost::asio;
    for (;;) {
        auto socket = co_await acceptor.async_accept(asio::use_awaitable);
        mails.push_back(0);
        boost::system::error_code closed;
        bool has_refused = false;
        std::string in, answer = "220 ready\r\n";
        while (!closed) {
            auto token = asio::redirect_error(asio::use_awaitable, closed);
            co_await asio::async_write(socket, asio::buffer(answer), token);
            const bool is_message = answer.starts_with("354");
            const std::string end = is_message ? "\r\n.\r\n" : "\r\n";
            const std::size_t size =
                co_await asio::async_read_until(socket, asio::dynamic_buffer(in), end, token);
            const std::string word = in.substr(0, 4);
            in.erase(0, size);
            const bool refuses = is_message && mails.back() == 2 && third != Third::taken;
            mails.back() += is_message && !refuses ? 1 : 0;
            quits += word == "QUIT" ? 1 : 0;
            answer = word == "QUIT" ? "" : word == "DATA" ? "354 go on\r\n" : "250 ok\r\n";
            if (refuses) answer = "451 too many mails\r\n";
            if (word == "QUIT" && has_refused) answer = "221 bye\r\n";
            has_refused = has_refused || refuses;
            if (third == Third::ignored && mails.back() == 2 && !is_message) answer.clear();
            if (third != Third::refused_at_start || word != "MAIL" || mails.back() < 2) continue;
            asio::write(socket, asio::buffer(std::string("421 too many mails\r\n")), closed);
            break;
        }
    }
}

TEST_CASE_METHOD(CurlFixture, "mails share a connection for as long as the server allows it",
                 "[outside][curl]") {
    std::vector<int> mails;
    int quits = 0;
    const Third third = GENERATE(Third::refused_at_start, Third::refused_at_end, Third::ignored);
    boost::asio::co_spawn(loop, serve_mails(silent, mails, quits, third), boost::asio::detached);
    for (int mail = 0; mail < 5; ++mail)
        CHECK(
            wait(network->send(silent_server(), {"a@books.example", "text"}, in(base::seconds(50)))).status ==
            250);
    CHECK(std::reduce(mails.begin(), mails.end()) == 5);
    CHECK(mails.size() < 5); // three, unless this machine stood still for a second
    const int before = quits;
    run_until([&] { return quits > before; }); // the idle connection
    CHECK(wait(network->send(silent_server(), {"a@books.example", "text"}, in(base::seconds(50)))).status ==
          250);
}

TEST_CASE_METHOD(CurlFixture, "a connection takes ten mails at most", "[outside][curl][limits][heavy]") {
    std::vector<int> mails;
    int quits = 0;
    boost::asio::co_spawn(loop, serve_mails(silent, mails, quits, Third::taken), boost::asio::detached);
    for (int mail = 0; mail < 12; ++mail)
        CHECK(
            wait(network->send(silent_server(), {"a@books.example", "text"}, in(base::seconds(50)))).status ==
            250);
    CHECK(std::reduce(mails.begin(), mails.end()) == 12);
    CHECK(std::ranges::max(mails) <= 10);
    CHECK(std::ranges::max(mails) > 2); // ten, unless this machine stood still for a second
}

TEST_CASE("mail is plain text only on loopback", "[outside][curl]") {
    cluster::MailSettings settings;
    for (const char* server : {"smtp://127.0.0.1:25", "smtp://localhost", "smtp://[::1]:587"}) {
        settings.server = server;
        CHECK_FALSE(requires_tls(settings));
    }
    for (const char* server :
         {"smtp://mail.example", "smtp://192.0.2.1:25", "smtp://localhost.example",
          "smtp://127.0.0.1@mail.example", "smtp://127.0.0.1.example", "localhost", ""}) {
        settings.server = server;
        CHECK(requires_tls(settings));
    }
    settings.server = "smtp://127.0.0.1:25";
    settings.ca_file = "ca.pem";
    CHECK(requires_tls(settings));
}

} // namespace
} // namespace bookstore::outside::curl_network_test
