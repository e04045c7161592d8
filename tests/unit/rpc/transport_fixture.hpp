#pragma once
/// \file
/// Two processes on one loop: each a server with a transport attached to it.
#include <bookstore/platform/http/server.hpp>
#include <bookstore/platform/rpc/tcp_transport.hpp>

#include "unit/net/loop_fixture.hpp"

namespace bookstore::rpc::test {

using namespace net::test;

constexpr Method echo{1};
constexpr Method never{2};
constexpr Method refuse{3};
constexpr Method fault{4};
constexpr Method unknown{99};

/// Times that only what hangs exceeds, on a machine however busy.
inline Limits generous_limits() {
    Limits limits;
    limits.connect_time = limits.dead_time = base::seconds(15);
    return limits;
}

/// A process that listens. Answers `echo`; leaves `never` unanswered; refuses `refuse` with not_leader;
/// throws in `fault`. Collects every message of method `echo`.
class Process {
public:
    Process(LoopFixture& on, std::string credential = "secret", Limits limits = generous_limits(),
            net::Endpoint at = {"127.0.0.1", 0}, std::string fingerprint = {}, const net::Tls* tls = nullptr)
        : connect{tls},
          router({}, {}),
          server(on.loop, *on.scheduler, router, {}, on.metrics),
          transport(on.loop, *on.scheduler, on.metrics, std::move(credential), limits, std::move(fingerprint),
                    connect) {
        if (tls != nullptr) server.use_tls(*tls, net::ClientCertificate::optional);
        transport.attach(server);
        transport.on_message(echo, [this](std::string message) { messages.push_back(std::move(message)); });
        transport.on_state([this](const net::Endpoint&, bool connected) { states.push_back(connected); });
        const auto answer_echo = [](std::string request, base::TimePoint) -> boost::asio::awaitable<Answer> {
            co_return std::move(request);
        };
        const auto answer_never = [this](std::string,
                                         base::TimePoint deadline) -> boost::asio::awaitable<Answer> {
            ++waiting;
            last_deadline = deadline;
            co_await release.wait();
            co_return "late";
        };
        const auto answer_refuse = [](std::string, base::TimePoint) -> boost::asio::awaitable<Answer> {
            co_return base::Errc::not_leader;
        };
        const auto answer_fault = [](std::string, base::TimePoint) -> boost::asio::awaitable<Answer> {
            throw std::runtime_error("a fault in a handler");
            co_return "";
        };
        transport.on_call(echo, answer_echo);
        transport.on_call(never, answer_never);
        transport.on_call(refuse, answer_refuse);
        transport.on_call(fault, answer_fault);
        where = server.listen(at);
    }

    using Answer = base::result<std::string>;

    net::ConnectOptions connect;
    http::Router router;
    http::Server server;
    TcpTransport transport;
    net::Endpoint where;
    std::vector<std::string> messages;
    std::vector<bool> states;
    int waiting = 0; ///< calls of `never` that have begun
    base::TimePoint last_deadline;
    Latch release;
};

} // namespace bookstore::rpc::test
