#include <catch2/catch.hpp>

#include <boost/json/parse.hpp>

#include "unit/findings/healthy.hpp"

namespace bookstore::findings::rules_test {
namespace {

using namespace healthy;
using healthy::findings, healthy::shop;

TEST_CASE("stuck work is named once, although every frontend reports it", "[findings]") {
    Facts facts = shop();
    facts.processes.back().status = boost::json::parse(
        R"({"replicas": [{"role": "order", "id": 0, "address": "shop-1:12", "leader": true,)"
        R"( "stuck": ["mail is stuck"]}]})");
    facts.processes.push_back(facts.processes.back());
    CHECK(findings(facts) ==
          Texts{"error stuck work: order group: mail is stuck; at order-0 -> remove the cause; "
                "the shop keeps trying. See docs/operate/monitor.md#stuck-work"});
}

TEST_CASE("unsent mails are a warning", "[findings]") {
    CHECK(findings(shop("bookstored_unsent_mails{status=\"failed\"} 4\n")) ==
          Texts{"warning stuck work: shop: mails that were not sent: 4 -> bookstorectl mails names their "
                "orders and the reasons"});
}

TEST_CASE("a healthy shop has no findings, and a summary of each check", "[findings]") {
    Texts summaries;
    for (const Check& check : examine(shop())) {
        CHECK(check.findings.empty());
        summaries.push_back(check.name + ": " + check.summary);
    }
    CHECK(summaries ==
          Texts{"processes: all 5 are ready", "configuration: the same in all processes",
                "versions: unknown, no frontend reports them", "clocks: differ by less than 1 s",
                "disks: at least 1024 MiB free, no damage found",
                "open files: enough for all connections; the busiest process has 7",
                "certificates: TLS is off", "votes: both groups have a leader and all their voters",
                "shop id: no process knows one", "backup: the last backup was made on 2027-01-14",
                "proxies: none seen", "stuck work: nothing is stuck",
                "alarm: nobody gets a mail about findings; see docs/operate/monitor.md"});
}

TEST_CASE("a shop without systemd gets its own commands", "[findings]") {
    const auto remedy = [](const std::string& command, const std::string& failure) {
        Facts facts = shop("bookstored_start_info{command=\"" + command + "\"} 1\n");
        facts.processes[2].failure = failure;
        facts.processes[2].unready = "resyncing";
        return examine(facts).front().findings.at(0).remedy;
    };
    CHECK(remedy("scripts/restart-replica", "refused")
              .starts_with("on its host, scripts/restart-replica catalog-2;"));
    CHECK(remedy("", "refused").starts_with("on its host, start catalog-2;"));
    CHECK(remedy("", "") == "on its host, the log of catalog-2 says more");
}

TEST_CASE("a process that does not answer, cannot serve or cannot be reached", "[findings]") {
    Facts facts = shop();
    facts.processes[1].failure = "connection refused";
    facts.processes[1].samples.clear();
    CHECK(findings(facts) ==
          Texts{"error processes: catalog-1 (shop-1:21): does not answer: connection refused "
                "-> on its host, systemctl start bookstored@catalog-1; if it runs, open TCP port 21 in the "
                "firewall; if the host is lost or reinstalled, "
                "bookstorectl host replace shop-1 [NEW] --run"});
    CHECK(examine(facts)[7].summary == "both groups have a leader; processes that are down do not vote");
    facts.processes[4].status =
        boost::json::parse(R"({"replicas":[{"address":"shop-1:21","state":"up"}],"groups":[]})");
    CHECK(findings(facts) ==
          Texts{"unknown processes: catalog-1 (shop-1:21): answers frontend-0, but not this host: connection "
                "refused -> run this command on a host of the shop that reaches it"});

    facts = shop();
    facts.processes[1].unready = "recovering";
    CHECK(findings(facts) ==
          Texts{"error processes: catalog-1 (shop-1:21): cannot serve: recovering -> on its "
                "host, journalctl -u bookstored@catalog-1 says more"});
    // The connection is the cause, so nothing else is listed.
    facts.processes[4].status =
        boost::json::parse(R"({"replicas":[{"address":"shop-1:21","state":"down"}],"groups":[]})");
    CHECK(findings(facts) ==
          Texts{"error processes: catalog-1 (shop-1:21): cannot be reached by frontend-0 -> check the "
                "network and the firewall between their hosts, and that both have the same secret-file"});
}

TEST_CASE("when nothing answers, nothing else is claimed", "[findings]") {
    Facts facts = shop();
    for (Process& process : facts.processes)
        process.failure = "connection refused";
    CHECK(examine(facts).size() == 1);
    CHECK(findings(facts).size() == 5);
}

TEST_CASE("the process whose configuration differs is named, with the key", "[findings]") {
    const std::string other = R"(bookstored_config_info{key="http.idle-ms",value="5000",source=)";
    CHECK(
        findings(shop(other + "\"file\"} 1\n")) ==
        Texts{
            "warning configuration: catalog-1 (shop-1:21): http.idle-ms is 5000, elsewhere 620000 -> use the "
            "same configuration file on all hosts, then systemctl restart bookstored@catalog-1"});
    CHECK(findings(shop(other + "\"command line\"} 1\n")).empty());
    CHECK(findings(shop(R"(bookstored_config_info{key="unsafe.no-cache",value="x",source="environment"} 1)"
                        "\n")) == Texts{"error configuration: catalog-1 (shop-1:21): has an unsafe setting: "
                                        "unsafe.no-cache -> remove this key, and restart all processes"});
}

TEST_CASE("an upgrade that is not finished", "[findings]") {
    Facts facts = shop();
    const auto replicas = [](const char* version) {
        return boost::json::parse(R"({"groups":[],"replicas":[
            {"address":"shop-1:11","state":"up","program":"1.0.0"},
            {"address":"shop-1:21","state":"up","program":")" +
                                  std::string(version) + R"("},
            {"address":"shop-1:31","state":"down","program":"0.9.0"}]})");
    };
    facts.processes[4].status = replicas("1.0.0");
    CHECK(examine(facts)[2].summary == "all run 1.0.0");
    facts.processes[4].status = replicas("1.1.0");
    CHECK(
        findings(facts).back() ==
        "warning versions: shop: processes run different versions: 1.0.0 at catalog-0; 1.1.0 at catalog-1 -> "
        "finish the upgrade: install the newest package on every host");
}

TEST_CASE("a limit of the feature level that remains after an upgrade", "[findings]") {
    const std::string limit =
        R"(bookstored_config_info{key="consensus.feature-level-max",source="file",value=)";
    CHECK(findings(shop(limit + "\"1000\"} 1\n")).empty());
    CHECK(findings(shop(limit + "\"1\"} 1\n")) ==
          Texts{"warning configuration: catalog-1 (shop-1:21): consensus.feature-level-max = 1 keeps new "
                "features off -> if you will not undo the upgrade, remove this key and restart the process"});
}

TEST_CASE("a clock that differs from most others, by more than the call can explain", "[findings]") {
    Facts facts = shop();
    for (Process& process : facts.processes)
        process.ahead = -30; // this host's own clock is wrong
    CHECK(findings(facts).empty());
    facts.processes[1].ahead = 63;
    CHECK(findings(facts) == Texts{"warning clocks: catalog-1 (shop-1:21): its clock is 93 s ahead of most "
                                   "others -> on its host, timedatectl set-ntp true"});
    facts.processes[1].ahead_error = 93;
    CHECK(findings(facts).empty());
}

TEST_CASE("an outvoted clock, clocks without a majority, and a pause", "[findings]") {
    const auto found = [](const std::string& metrics) { return findings(shop(metrics)).at(0); };
    CHECK_THAT(found("bookstored_clock_majority 1\nbookstored_clock_error_seconds -90\n"),
               Catch::Contains("its clock is 90 s behind"));
    CHECK_THAT(found("bookstored_clock_majority 0\n"), Catch::Contains("catalog-1: no majority agrees"));
    CHECK_THAT(found("bookstored_deadline_pause_seconds 7000\nbookstored_overdue_customers 3\n"),
               Catch::Contains("2 h; unpaid orders due: 0, customers due: 3"));
}

TEST_CASE("disks that are full, slow or damaged", "[findings]") {
    const std::string free = "bookstored_disk_free_bytes{group=\"catalog\"} ";
    const std::string where = " disks: catalog-1 (shop-1:21): ";
    CHECK(findings(shop(free + "104857600\n")) ==
          Texts{"warning" + where + "100 MiB are free; below 64 MiB it refuses writes -> free disk space"});
    CHECK(findings(shop(free + "1048576\n")) ==
          Texts{"error" + where + "1 MiB are free; below 64 MiB it refuses writes -> free disk space"});
    CHECK(findings(shop("bookstored_log_slow{group=\"catalog\"} 1\n")) ==
          Texts{"warning" + where + "its disk is slow -> look at the other load and the health of the disk"});
    for (const char* damage : {"bookstored_scrub_damaged{group=\"catalog\",part=\"log\"} 1\n",
                               "bookstored_raft_contents_undecided{group=\"catalog\"} 1\n"})
        CHECK(findings(shop(damage)) ==
              Texts{"error" + where +
                    "has found damaged or differing data -> check disk and memory of "
                    "its host; it repairs itself from the others"});
}

TEST_CASE("too few open files for the configured connections", "[findings]") {
    CHECK(findings(shop("bookstored_http_connections_limit 400\nprocess_max_fds 560\n")) ==
          Texts{"warning open files: catalog-1 (shop-1:21): serves 400 connections instead of 1024, because "
                "it may "
                "open only 560 files -> raise LimitNOFILE= of its unit to 3072"});
}

TEST_CASE("certificates that expire within two weeks, or have expired", "[findings]") {
    const auto expires = [](const std::string& file, double days) {
        return "bookstored_certificate_expires_timestamp_seconds{file=\"" + file + "\"} " +
               std::to_string(now + days * 86'400) + "\n";
    };
    CHECK(examine(shop(expires("cert-file", 20)))[6].summary == "valid until 2027-02-04");
    CHECK(findings(shop(expires("cert-file", 10))) ==
          Texts{"warning certificates: catalog-1 (shop-1:21): its certificate expires on 2027-01-25 -> "
                "bookstorectl host tls --run"});
    CHECK(findings(shop(expires("trusted-ca-file", -1))) ==
          Texts{"error certificates: catalog-1 (shop-1:21): the authority of its certificate has expired on "
                "2027-01-14 -> bookstorectl host tls --run; for an authority of your own, see "
                "docs/operate/security.md#tls"});
}

TEST_CASE("several hosts without TLS get a hint", "[findings]") {
    const auto hint_for = [](const std::string& host, const std::string& metrics) {
        Facts facts = shop(metrics);
        facts.processes[1].endpoint.host = host;
        const std::vector<Check> checks = examine(facts);
        return std::ranges::find(checks, "certificates", &Check::name)->hint;
    };
    CHECK(hint_for("shop-1", "").empty());
    CHECK_THAT(hint_for("shop-2", ""), Catch::Contains("plain text"));
    CHECK(hint_for("shop-2", R"(bookstored_certificate_expires_timestamp_seconds{file="cert-file"} 2e9)")
              .empty());
}

TEST_CASE("a public certificate that expires, and files that are refused", "[findings]") {
    CHECK(findings(shop(
              R"(bookstored_certificate_expires_timestamp_seconds{file="public-cert-file"} 1800086400)")) ==
          Texts{"warning certificates: catalog-1 (shop-1:21): its public certificate expires on 2027-01-16 "
                "-> get a "
                "new one from its authority, and replace public-cert-file and public-key-file"});
    CHECK(findings(shop(
              R"(bookstored_certificate_refused_info{file="cert-file",reason="c.pem: it is empty"} 1)")) ==
          Texts{"warning certificates: catalog-1: the old certificate stays in use: c.pem: it is empty -> "
                "replace "
                "the files before the next restart"});
}

TEST_CASE("a process whose handshake fails needs no start", "[findings]") {
    const auto said = [](const std::string& failure, const std::string& state) {
        Facts facts = shop();
        facts.processes[1].failure = failure;
        facts.processes[4].status =
            boost::json::parse(R"({"replicas":[{"address":"shop-1:21","state":")" + state + R"("}]})");
        return findings(facts).at(0);
    };
    using Catch::Contains, Catch::StartsWith;
    CHECK_THAT(said("certificate refused: certificate has expired", "up"),
               StartsWith("error") && Contains("-> bookstorectl host tls --run"));
    CHECK_THAT(said("certificate refused: certificate is not yet valid", "up"),
               StartsWith("error") && Contains("-> compare the clocks"));
    CHECK_THAT(said("certificate refused: hostname mismatch", "down"),
               StartsWith("error") && Contains("--instance=catalog-1 --config=FILE --check-config"));
    CHECK_THAT(said("TLS failed: tlsv13 alert certificate required", "up"),
               StartsWith("unknown") && Contains("-> compare --cacert and --cert"));
}

TEST_CASE("a refused reload, and a warning that several processes share", "[findings]") {
    CHECK(findings(shop("bookstored_config_last_reload_successful 1\n")).empty());
    CHECK_THAT(findings(shop("bookstored_config_last_reload_successful 0\n")).at(0),
               Catch::StartsWith("error configuration: catalog-1 (shop-1:21): has refused its last reload"));
    const std::string warning = R"(bookstored_config_warning_info{warning="threads: ignored"} 1)";
    Facts facts = shop(warning);
    facts.processes[4] = process("frontend-0", 13, warning);
    CHECK(findings(facts) ==
          Texts{"warning configuration: catalog-1, frontend-0: threads: ignored -> change the "
                "configuration, and restart these processes"});
}

TEST_CASE("a group without a leader, or with a replica that has no vote", "[findings]") {
    Facts facts = shop("bookstored_raft_slots_without_voter{group=\"catalog\"} 1\n");
    facts.processes[4].status = boost::json::parse(
        R"({"replicas":[],"groups":[{"group":"catalog","without_voter":[{"slot":2,"address":"shop-3:11"}]}]})");
    CHECK(findings(facts) ==
          Texts{"warning votes: catalog group: tolerates fewer failures: votes are missing at "
                "shop-3:11 -> start them; bookstorectl member list catalog shows when they vote"});
    facts = shop();
    std::erase_if(facts.processes[3].samples,
                  [](const Sample& sample) { return sample.name == "bookstored_raft_leader"; });
    CHECK(findings(facts) ==
          Texts{"error votes: order group: has no leader, so it accepts no writes -> start or repair more "
                "of its processes: it needs a majority"});
}

TEST_CASE("a proxy that keeps idle connections for longer than the frontends", "[findings]") {
    Facts facts = shop();
    facts.processes[4] = process("frontend-0", 13, "bookstored_http_closed_idle_total 3\n");
    CHECK(findings(facts).empty()); // clients that went away cause this, too
    facts.client_endpoints = {{{"proxy", 80}, "nginx/1.22.1"}};
    CHECK(findings(facts) ==
          Texts{"warning proxies: frontend-0 (shop-1:13): has closed 3 idle connections since its start; if "
                "they came from nginx/1.22.1 at proxy:80, requests may fail with 502 -> reduce the proxy's "
                "idle time-out for servers below http.idle-ms = 620000"});
    facts.processes[4] = process("frontend-0", 13);
    CHECK(examine(facts)[10].summary == "nginx/1.22.1 at proxy:80: closes idle connections in time");
}

TEST_CASE("metrics are read with escapes and all kinds of numbers", "[findings]") {
    const auto samples =
        parse_metrics("a{x=\"1, \\\"2\\\" \\\\ } \\n\",y=\"\"} 1.5e+03\nb 2\n# c 3\nd\ne{f=1} 2\ng{x=\"\n"
                      "h{le=\"+Inf\"} 4");
    REQUIRE(samples.size() == 3);
    CHECK(samples[0].name == "a");
    CHECK(samples[0].labels ==
          std::map<std::string, std::string, std::less<>>{{"x", "1, \"2\" \\ } \n"}, {"y", ""}});
    CHECK(samples[0].value == 1'500);
    CHECK(samples[1].name == "b");
    CHECK(samples[1].value == 2);
    CHECK(samples[2].labels.at("le") == "+Inf");
}

TEST_CASE("a frontend that is closed for lack of a payment is named", "[findings]") {
    Facts facts = shop();
    facts.processes[4].status = boost::json::parse(R"({"closed":true})");
    CHECK(
        findings(facts) ==
        Texts{"warning configuration: frontend-0 (shop-1:13): is closed to customers: the shop has had a "
              "checkout, but checkout.payment is not set -> choose a payment in the back office's settings; "
              "checkout.sell-without-payment = yes gives copies away instead"});
}

TEST_CASE("a frontend that gets heartbeats but no answers blames the link", "[findings]") {
    Facts facts = shop();
    facts.of_frontend = true;
    facts.processes[1].failure = "timed out";
    facts.processes[4].status = boost::json::parse(R"({"replicas":[{"address":"shop-1:21","state":"up"}]})");
    CHECK(codes(facts) == Texts{"replica-unreachable"});
}

TEST_CASE("each metric of a fault has its code", "[findings]") {
    const auto [metrics, code] = GENERATE(table<std::string, std::string>({
        {"bookstored_raft_failed 1", "replica-failed"},
        {"bookstored_raft_failed 1\nbookstored_files_lost 1", "files-lost"},
        {"bookstored_cannot_connect_timestamp_seconds 1799999000", "cannot-connect"},
        {R"(bookstored_unsent_mails{status="waiting"} 1)", "mails-waiting"},
        {"bookstored_detours 2", "detour"},
        {"bookstored_frontends_on_probation 1", "frontend-on-probation"},
        {"bookstored_state_blocked 1", "state-blocked"},
        {"bookstored_alarm_failing 1", "alarm-not-sent"},
        {R"(bookstored_recent_restarts{process="order-0"} 5)", "replica-restarts"},
        {R"(bookstored_recent_restarts{process="order-0"} 4)", ""},
        {"bookstored_recent_failed_sales 4\nbookstored_recent_sales 39", "sales-fail"},
        {"bookstored_recent_failed_sales 4\nbookstored_recent_sales 40", ""},
        {"bookstored_recent_failed_sales 3\nbookstored_recent_sales 3", ""},
        {"bookstored_damage_timestamp_seconds 1799996500", "data-repaired"},
        {"bookstored_damage_timestamp_seconds 1799996300", ""},
        {"bookstored_catalog_behind_timestamp_seconds 1799999000", "catalog-was-behind"},
        {"bookstored_orders_behind_timestamp_seconds 1799999000", "orders-were-behind"},
    }));
    INFO(metrics);
    CHECK(codes(shop(metrics)) == (code.empty() ? Texts{} : Texts{code}));
}

TEST_CASE("a frontend need not have seen a process that has just started", "[findings]") {
    Facts facts = shop("process_start_time_seconds 1799999995");
    facts.processes[4].status =
        boost::json::parse(R"({"replicas":[{"address":"shop-1:21","state":"down"}]})");
    CHECK(codes(facts).empty());
    facts.now += 6;
    CHECK(codes(facts) == Texts{"replica-unreachable"});
}

TEST_CASE("a process that is down explains a probation", "[findings]") {
    Facts facts = shop("bookstored_frontends_on_probation 1");
    facts.processes[4] = {"frontend-0", {"shop-1", 13}, "connection refused"};
    CHECK(codes(facts) == Texts{"replica-down"});
}

} // namespace
} // namespace bookstore::findings::rules_test
