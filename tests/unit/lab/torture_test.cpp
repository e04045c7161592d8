#include <catch2/catch.hpp>

#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <unistd.h>

#include <boost/asio/co_spawn.hpp>

#include <bookstore/bookstorectl/shop_client.hpp>

#include "bookstorectl/lab/torture/torture_faults.hpp"
#include "unit/ctl/fake_shop.hpp"

namespace bookstore::ctl::torture::torture_test {
namespace {

using Down = std::set<ProcessId>;

TEST_CASE("a group of three serves without one replica, a group of five without two", "[ctl][torture]") {
    const GroupSizes sizes{3, 5, 2};
    CHECK(can_serve_without(Down{{"catalog", 1}}, sizes));
    CHECK_FALSE(can_serve_without(Down{{"catalog", 1}, {"catalog", 2}}, sizes));
    CHECK(can_serve_without(Down{{"order", 1}, {"order", 2}, {"catalog", 0}}, sizes));
    CHECK_FALSE(can_serve_without(Down{{"order", 1}, {"order", 2}, {"order", 3}}, sizes));
}

TEST_CASE("a group of two serves without one as long as frontend 0, its tie-breaker, runs",
          "[ctl][torture]") {
    const GroupSizes sizes{2, 3, 2};
    CHECK(can_serve_without(Down{{"catalog", 1}, {"frontend", 1}}, sizes));
    CHECK_FALSE(can_serve_without(Down{{"catalog", 1}, {"frontend", 0}}, sizes));
    CHECK(can_serve_without(Down{{"order", 1}, {"frontend", 0}}, sizes));
    CHECK_FALSE(can_serve_without(Down{{"catalog", 0}, {"catalog", 1}}, sizes));
}

TEST_CASE("at least one frontend and each single replica must run", "[ctl][torture]") {
    CHECK_FALSE(can_serve_without(Down{{"frontend", 0}}, {3, 3, 1}));
    CHECK_FALSE(can_serve_without(Down{{"frontend", 0}, {"frontend", 1}}, {3, 3, 2}));
    CHECK_FALSE(can_serve_without(Down{{"catalog", 0}}, {1, 3, 2}));
}

TEST_CASE("a gap counts if it overlaps the interval", "[ctl][torture]") {
    Timeline events;
    for (const Instant at : {0, 10, 20, 70, 75})
        events.add(at);
    CHECK(events.longest_gap(0, 75) == 50);
    CHECK(events.longest_gap(60, 61) == 50);
    CHECK(events.longest_gap(70, 75) == 5);
    CHECK(events.longest_gap(0, 20) == 10);
    CHECK(events.longest_gap(0, 21) == 50);
    CHECK(events.count(10, 70) == 3);
    CHECK(Timeline().longest_gap(0, 10) == 0);
}

TEST_CASE("placeholders are filled in, and other braces are the shell's", "[ctl][torture]") {
    const Target target{"catalog", 2, {"db2.example", 3211}};
    CHECK(fill_in("ssh {host} kill bookstored@{role}-{id}", target) ==
          "ssh db2.example kill bookstored@catalog-2");
    CHECK(fill_in("{name} {address} {port}", target) == "catalog-2 db2.example:3211 3211");
    CHECK(fill_in("a ${HOME} { b; } {1..3}", target) == "a ${HOME} { b; } {1..3}");
    CHECK_THROWS_AS(check_placeholders("kill-command", "kill {hots}"), UsageError);
    CHECK(fill_in("{host} {peer-host} {peer-name}", target, {"order", 0, {"db0", 1}}) ==
          "db2.example db0 order-0");
    CHECK_THROWS_AS(check_placeholders("kill-command", "kill {peer-host}"), UsageError);
    CHECK_THROWS_AS(check_placeholders("cut-link-command", "cut {peer-hots}", true), UsageError);
}

TEST_CASE("a command for a host hits all of its processes", "[ctl][torture]") {
    const std::vector<Target> all{
        {"catalog", 0, {"a", 1}}, {"frontend", 0, {"a", 2}}, {"catalog", 1, {"b", 1}}};
    const auto hit = [&](FaultKind kind, const char* command) {
        return hit_by({kind, command, ""}, all[0], all[2], all);
    };
    const Down host{{"catalog", 0}, {"frontend", 0}}, process{{"catalog", 0}};
    CHECK(hit(FaultKind::pause_machine, "suspend {host}") == host);
    CHECK(hit(FaultKind::cut_link, "cut {host} {peer-host}") == host);
    CHECK(hit(FaultKind::close_port, "close {host} {port}") == process);
    CHECK(hit(FaultKind::pause, "true") == process);
}

TEST_CASE("only a resumed frontend may show old books, and only until its next contact", "[ctl][torture]") {
    boost::asio::io_context loop{1};
    const auto scheduler = net::make_loop_scheduler(loop);
    Recorder recorder(*scheduler);
    const net::Endpoint resumed{"a", 1}, other{"b", 1};
    recorder.stopped_clocks = {{resumed, 100, 200}, {resumed, 300}};
    CHECK(recorder.oldest_allowed(resumed, 90) == 90);
    CHECK(recorder.oldest_allowed(resumed, 199) == 100);
    CHECK(recorder.oldest_allowed(other, 199) == 199);
    CHECK(recorder.oldest_allowed(resumed, 200) == 200);
    CHECK(recorder.oldest_allowed(resumed, 900) == 300);
}

TEST_CASE("values that a shell could interpret are not filled in", "[ctl][torture]") {
    for (const char* host : {"a;reboot", "$(reboot)", "`x`", "a b", "-oProxyCommand=x", "a\nb", "a'b", ""}) {
        INFO(host);
        CHECK_THROWS_AS(fill_in("ssh {host}", {"order", 0, {host, 1}}), CommandFailed);
    }
    CHECK(fill_in("{host} {address}", {"order", 0, {"::1", 1}}) == "::1 [::1]:1");
}

std::string run_shell_here(const std::string& command, base::Duration time_max) {
    boost::asio::io_context loop{1};
    const auto scheduler = net::make_loop_scheduler(loop);
    std::string result = "not ended";
    boost::asio::co_spawn(loop, run_shell(command, *scheduler, time_max),
                          [&](std::exception_ptr, std::string returned) { result = returned; });
    loop.run();
    return result;
}

TEST_CASE("a shell command succeeds, or returns the reason, or is killed", "[ctl][torture]") {
    CHECK(run_shell_here("true", base::seconds(60)).empty());
    CHECK(run_shell_here("exit 3", base::seconds(60)) == "ended with status 3");
    CHECK(run_shell_here("kill -9 $$", base::seconds(60)) == "was ended by signal 9");
    CHECK(run_shell_here("sleep 100 & sleep 100", base::milliseconds(50)) == "took too long, and was killed");
}

TEST_CASE("torture refuses invalid options", "[ctl][torture]") {
    const auto usage = [](std::vector<std::string> arguments) {
        arguments.insert(arguments.begin(), "torture");
        const Ran ran = at(nowhere, arguments);
        CHECK(ran.status == 2);
        return ran.err;
    };
    CHECK(usage({"--kill-command=true"}).find("--start-command is missing") != std::string::npos);
    CHECK(usage({"--continue-command=true"}).find("--pause-command is missing") != std::string::npos);
    CHECK(usage({"--kill-command=", "--start-command=x"}).find("--kill-command") != std::string::npos);
    CHECK(usage({"--all-at-once"}).find("--all-at-once") != std::string::npos);
    CHECK(usage({"--crash-loops"}).find("--crash-loops: needs --kill-command") != std::string::npos);
    CHECK(usage({"--cut-link-command=x"}).find("--mend-link-command is missing") != std::string::npos);
    CHECK(usage({"--save-disk-command=x"}).find("both or none") != std::string::npos);
    CHECK(usage({"--save-disk-command=x", "--restore-disk-command=x"}).find("needs --kill-command") !=
          std::string::npos);
    CHECK(usage({"--clients=0"}).find("--clients") != std::string::npos);
    CHECK(usage({"--history=/nonexistent/h"}).find("--history=/nonexistent/h") != std::string::npos);
}

TEST_CASE("torture reports a missing credential", "[ctl][torture]") {
    FakeShop shop(
        [](const http::Request&) { return http::problem(401, "The admin credential is missing."); });
    const Ran ran = at(shop.address(), {"torture", "--seconds=1"});
    CHECK(ran.status == 1);
    CHECK(ran.err.find("--admin-secret-file") != std::string::npos);
}

/// Sells every book, and always shows the stock of the beginning.
class StaleShop {
public:
    http::Response answer(const http::Request& request) {
        if (request.path == "/v1/status")
            return http::json_response(R"({"frontend":{"id":0},"replicas":[]})");
        if (request.verb == http::Verb::post && request.path == "/v1/books") return book(201);
        if (request.verb == http::Verb::patch) return http::problem(409, "No.");
        if (request.verb == http::Verb::post) return sell(request);
        if (request.path.starts_with("/v1/orders/"))
            return http::json_response(orders_.at(request.captures.at(0)));
        if (request.path == "/v1/books")
            return with_origin(http::json_response(R"({"books":[],"next":null})"));
        return book(200);
    }

private:
    static http::Response with_origin(http::Response response) {
        return std::move(response).with("Bookstore-Version", "1").with("Bookstore-Source", "cache");
    }
    static http::Response book(int status) {
        return with_origin(http::json_response(
            R"({"id":1,"title":"t","topic":"torture","cost":100,"stock":30,"version":1})", status));
    }
    http::Response sell(const http::Request& request) {
        const std::string number = std::to_string(orders_.size() + 1);
        const bool two = request.body.find("\"quantity\":2") != std::string::npos;
        const std::string quantity = two ? "2" : "1";
        const std::string order =
            R"({"order":)" + number + R"(,"key":")" + std::string(request.header("Idempotency-Key").value()) +
            R"(","at":"2026-01-31T12:00:00.000Z","lines":[{"item":1,"title":"t","cost":100,"quantity":)" +
            quantity + R"(}],"total":0})";
        orders_.emplace(number, order);
        return http::json_response(order, 201);
    }

    std::map<std::string, std::string> orders_;
};

TEST_CASE("stale reads are found, and drawn in the report", "[ctl][torture]") {
    StaleShop stale;
    FakeShop shop([&](const http::Request& request) { return stale.answer(request); });
    const auto file =
        std::filesystem::temp_directory_path() / ("torture-" + std::to_string(getpid()) + ".svg");
    const Ran ran = at(shop.address(), {"torture", "--seconds=1", "--clients=3", "--items=1", "--seed=1",
                                        "--report=" + file.string()});
    std::stringstream svg;
    svg << std::ifstream(file).rdbuf();
    std::filesystem::remove(file);
    INFO(ran.out << ran.err);
    CHECK(ran.status == 1);
    CHECK(ran.out.find("no order of the operations explains") != std::string::npos);
    CHECK(ran.out.find("wrong answer") == std::string::npos);
    CHECK(ran.out.find("torture: violation") != std::string::npos);
    CHECK(svg.str().find("class=\"misfit\"") != std::string::npos);
}

} // namespace
} // namespace bookstore::ctl::torture::torture_test
