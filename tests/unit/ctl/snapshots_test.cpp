// `backup` and `verify` with replicas that are ready, but cannot begin a snapshot.
#include <limits>

#include <boost/asio/ip/tcp.hpp>
#include <catch2/catch.hpp>

#include "unit/ctl/fake_shop.hpp"

namespace bookstore::ctl::snapshots_test {
namespace {

constexpr int always = std::numeric_limits<int>::max();

/// Refuses to begin a snapshot so many times. Then it answers polls with `made`.
FakeShop::Handler replica(bool leader, int refusals, const http::Response& made, int status = 503) {
    return [=](const http::Request& request) mutable {
        if (!request.captures.empty()) return made;
        if (request.verb == http::Verb::get)
            return http::json_response(std::string(R"({"ready":true,"version":7,"digest":"1","leader":)") +
                                       (leader ? "true}" : "false}"));
        return refusals-- > 0 ? http::problem(status, "refused") : http::json_response(R"({"backup":"b"})");
    };
}

http::Response complete() {
    return http::json_response(
        R"({"complete":true,"generation":1,"version":7,"term":1,"rows":1,"bytes":1,"digest":"1"})");
}

/// Ends the command with a message that shows which replica has begun a snapshot.
http::Response failed() {
    return http::problem(503, "begun, but not made");
}

Ran run_with(const FakeShop& first, const FakeShop& second, const std::string& command, int timeout_s = 30) {
    const FakeShop frontend([&](const http::Request&) {
        return http::json_response(R"({"replicas":[{"role":"catalog","id":0,"address":")" + first.address() +
                                   R"("},{"role":"catalog","id":1,"address":")" + second.address() + "\"}]}");
    });
    std::vector<std::string> arguments{"--timeout=" + std::to_string(timeout_s), command};
    if (command == "backup") arguments.emplace_back("-");
    return at(frontend.address(), arguments);
}

TEST_CASE("a backup waits for an election, and then prefers a follower", "[ctl][backup]") {
    const FakeShop leader(replica(true, 2, failed())), follower(replica(false, 2, failed()));
    CHECK_THAT(run_with(leader, follower, "backup").err, Catch::Contains("catalog 1: begun"));
}

TEST_CASE("a backup takes the leader if the follower is cut off or busy", "[ctl][backup]") {
    const int status = GENERATE(503, 409);
    const FakeShop leader(replica(true, 0, failed())), follower(replica(false, always, failed(), status));
    CHECK_THAT(run_with(leader, follower, "backup").err, Catch::Contains("catalog 0: begun"));
}

TEST_CASE("verify does not take an election or a backup for damage", "[ctl][backup]") {
    const FakeShop leader(replica(true, 1, complete())), follower(replica(false, 2, complete(), 409));
    const Ran ran = run_with(leader, follower, "verify");
    CHECK(ran.status == 0);
    CHECK_THAT(ran.out, Catch::Contains("the same as 1 more"));
}

TEST_CASE("verify drops a failed snapshot, and does not retry it", "[ctl][backup]") {
    const FakeShop leader(replica(true, 0, complete())), follower(replica(false, 0, failed()));
    CHECK(run_with(leader, follower, "verify").status == 1);
    REQUIRE(follower.requests().size() == 3);
    CHECK(follower.requests().back().verb == http::Verb::delete_);
}

TEST_CASE("verify reports damage only if a replica has failed to read its rows", "[ctl][backup]") {
    const FakeShop sound(replica(true, 0, complete()));
    const FakeShop stopping(replica(false, 0, http::problem(503, "stopping")));
    const FakeShop damaged(
        replica(false, 0, http::problem(503, "The snapshot could not be made: the state is damaged")));
    const Ran ran = run_with(sound, stopping, "verify");
    CHECK(ran.status == 1);
    CHECK_THAT(ran.out, Catch::EndsWith("\nnot checked\n") && !Catch::Contains("damaged"));
    CHECK_THAT(run_with(damaged, stopping, "verify").out, Catch::EndsWith("\ndamaged\n"));
}

TEST_CASE("verify gives up a frozen replica after three attempts", "[ctl][backup]") {
    boost::asio::io_context loop;
    boost::asio::ip::tcp::acceptor frozen(loop, {boost::asio::ip::address_v4::loopback(), 0});
    const std::string status = R"({"replicas":[{"role":"catalog","id":0,"address":"127.0.0.1:)" +
                               std::to_string(frozen.local_endpoint().port()) + "\"}]}";
    const FakeShop frontend([&](const http::Request&) { return http::json_response(status); });
    const Ran ran = at(frontend.address(), {"--timeout=2", "verify"});
    CHECK(ran.status == 1);
    CHECK_THAT(ran.out, Catch::EndsWith("\nnot checked\n"));
    frozen.non_blocking(true);
    int connections = 0;
    for (boost::system::error_code none_left; frozen.accept(none_left).is_open();)
        ++connections;
    CHECK(connections == 3);
}

TEST_CASE("backup and verify give up at the timeout, and at once after 401", "[ctl][backup]") {
    const std::string command = GENERATE("backup", "verify");
    const bool election = GENERATE(false, true);
    const auto refusing = replica(false, election ? always : 1, complete(), election ? 503 : 401);
    const FakeShop first(refusing), second(refusing);
    const Ran ran = run_with(first, second, command, election ? 2 : 30);
    CHECK(ran.status == 1);
    CHECK_THAT(ran.out + ran.err, Catch::Contains("refused"));
}

} // namespace
} // namespace bookstore::ctl::snapshots_test
