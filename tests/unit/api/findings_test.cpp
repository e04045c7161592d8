/// \file
/// Faults of a whole shop, their findings, and the mails to the owner.
#include <boost/algorithm/string/replace.hpp>
#include <boost/asio/ip/host_name.hpp>
#include <catch2/catch.hpp>

#include <bookstore/services/outside/network.hpp>

#include "unit/api/samples.hpp"
#include "unit/cluster/config_fixture.hpp"

namespace bookstore::api::findings_test {

using std::chrono::minutes;
using Texts = std::vector<std::string>;

const std::string owner = "owner@books.example";
/// Rare heartbeats make the minutes cheap.
const std::string mailing = pay_later + R"(
[mail]
server = smtp://127.0.0.1:2525
from = shop@books.example
staff = staff@books.example
alerts = owner@books.example
[health]
interval-ms = 2000
[consensus]
election-ms = 1000
heartbeat-ms = 400
)";

/// Without "backup-missing", which every new shop has.
Texts codes_at(Shop& shop, const std::string& frontend = "frontend-0") {
    Texts codes;
    const boost::json::value found =
        shop.guest.at(frontend).get("/v1/findings").expect(200).json("/findings");
    for (const boost::json::value& finding : found.as_array())
        codes.emplace_back(finding.at("code").as_string());
    std::erase(codes, "backup-missing");
    std::ranges::sort(codes);
    codes.erase(std::unique(codes.begin(), codes.end()), codes.end());
    return codes;
}

Texts subjects(const Shop& shop) {
    Texts all;
    for (const ReceivedMail& mail : shop.outside.mails_to(owner))
        all.push_back(mail.subject.substr(mail.subject.find(": ") + 2));
    return all;
}

Texts host(int id) {
    return {"catalog-" + std::to_string(id), "order-" + std::to_string(id), "frontend-" + std::to_string(id)};
}

const std::string one_is_down = "A server of the shop does not answer", all_well = "All is well again";

TEST_CASE("a host that dies causes one mail, and its return another", "[api][findings][heavy]") {
    const int dead = GENERATE(0, 2); // the first frontend is the one that mails
    Shop shop({.catalogs = 3, .orders = 3, .frontends = 3, .settings = mailing});
    shop.run_for(base::seconds(20));
    CHECK(codes_at(shop).empty());
    for (const std::string& process : host(dead))
        shop.kill(process);
    shop.run_for(base::seconds(100));
    CHECK(codes_at(shop, "frontend-1") == Texts{"replica-down"});
    REQUIRE(subjects(shop) == Texts{one_is_down});
    const std::string text = shop.outside.mails_to(owner)[0].text;
    CHECK_THAT(text, Catch::Contains("can browse and order. This was checked inside the shop") &&
                         Catch::Contains("systemctl start bookstored@order-" + std::to_string(dead)));
    CHECK_THAT(shop.peer.at("frontend-1").get("/metrics").response.body,
               Catch::Contains(R"(bookstored_finding{code="replica-down",severity="error"} 1)"));

    for (const std::string& process : host(dead))
        shop.start(process);
    shop.run_for(minutes(3));
    CHECK(subjects(shop) == Texts{one_is_down, all_well});
    CHECK_THAT(shop.outside.mails_to(owner).back().text,
               Catch::Contains("- " + one_is_down + " (" + boost::asio::ip::host_name() + ")"));
    CHECK_THAT(shop.peer.at("frontend-1").get("/metrics").response.body,
               Catch::Contains(R"(bookstored_finding{code="replica-down",severity="error"} 0)"));
}

TEST_CASE("the shop pings once a minute while it can sell", "[api][findings][heavy]") {
    const std::string url = "https://monitor.example/push/the-token?status=up&msg=OK&ping=";
    Shop shop({.frontends = 2, .settings = mailing + ("[monitor]\nping-url = " + url + "\n")});
    const auto pings_in = [&](base::Duration time) {
        shop.run_for(minutes(1));
        shop.outside.webhooks.clear();
        shop.run_for(time);
        return shop.outside.webhooks.size();
    };
    REQUIRE(pings_in(minutes(3)) == 3);
    CHECK(shop.outside.webhooks[0].url == url);
    CHECK(shop.outside.webhooks[0].verb == http::Verb::get);
    shop.kill("order-0");
    CHECK(pings_in(minutes(2)) == 0);
    shop.start("order-0");
    shop.kill("frontend-0");
    CHECK(pings_in(minutes(2)) == 2);
    shop.start("frontend-0");
    shop.outside.webhook_status = 404;
    shop.run_for(minutes(2));
    CHECK(codes_at(shop) == Texts{"ping-fails"});
    shop.outside.webhook_status = 200;
    for (const std::string answer : {"OK", "OK (not found)"}) {
        shop.outside.webhook_answer = answer;
        shop.run_for(minutes(2));
        CHECK(codes_at(shop) == (answer == "OK" ? Texts{} : Texts{"ping-fails"}));
    }
}

TEST_CASE("a replica that crashes between all rounds causes a mail", "[api][findings][heavy]") {
    Shop shop({.catalogs = 3, .settings = mailing});
    shop.restart("frontend-0"); // its rounds are 15 s apart from now on
    for (int round = 0; round < 13; ++round) {
        shop.kill("catalog-2");
        shop.run_for(base::seconds(7));
        shop.start("catalog-2");
        shop.run_for(base::seconds(8));
    }
    REQUIRE(subjects(shop).size() == 1);
    CHECK_THAT(shop.outside.mails_to(owner)[0].text, Catch::Contains("has restarted"));
}

TEST_CASE("a rolling restart causes no mail, also while a finding stands", "[api][findings][heavy]") {
    Shop shop({.catalogs = 3, .orders = 1, .frontends = 2, .settings = mailing});
    const bool stands = GENERATE(false, true);
    if (stands) shop.kill("catalog-2");
    shop.run_for(base::seconds(stands ? 100 : 0));
    for (const char* process : {"frontend-0", "frontend-1", "catalog-0", "order-0"}) {
        shop.kill(process);
        shop.run_for(base::seconds(20));
        shop.restart(process);
        shop.run_for(base::seconds(15));
    }
    CHECK(subjects(shop) == (stands ? Texts{one_is_down} : Texts{}));
}

TEST_CASE("without a majority the owner gets findings, and a mail in the shop's language",
          "[api][findings]") {
    Shop shop({.settings = mailing});
    shop.staff
        .patch("/v1/settings", R"({"locale": "de-DE", "name": "Bücherstube", "time_zone": "Europe/Berlin"})")
        .expect(200);
    const std::string group = GENERATE("catalog", "order");
    shop.run_for(base::seconds(1));
    shop.kill(group + "-0");
    shop.run_for(base::seconds(90));
    CHECK(std::ranges::count(codes_at(shop), group + "-no-leader") == 1);
    CHECK(shop.guest.get("/v1/findings").text("/findings/0/since").starts_with("2026-01-31T12:0"));
    const auto mails = shop.outside.mails_to(owner);
    REQUIRE(mails.size() == 1);
    CHECK(mails[0].subject == (group == "order" ? "Bücherstube: Der Shop kann keine Bestellungen annehmen"
                                                : "Bücherstube: Der Shop ist ausgefallen"));
    CHECK_THAT(mails[0].text,
               Catch::Contains("31. Januar 2026 um 13:0") && Catch::Contains("Starten Sie jetzt") &&
                   Catch::Contains(group == "order" ? "stöbern, aber nicht bestellen" : "nicht nutzen"));
}

TEST_CASE("a replica mails the owner when the only frontend is dead", "[api][findings]") {
    Shop shop({.settings = mailing});
    shop.staff.patch("/v1/settings", R"({"locale": "fr"})").expect(200);
    shop.kill("frontend-0");
    if (GENERATE(false, true)) shop.kill("catalog-0");
    shop.run_for(base::seconds(100));
    REQUIRE(shop.outside.mails.size() == 1);
    CHECK_THAT(shop.outside.mails[0].subject, Catch::EndsWith("La boutique est en panne"));
}

TEST_CASE("a cut link is mailed, although the shop works around it", "[api][findings]") {
    Shop shop({.catalogs = 3, .settings = mailing});
    shop.cut(shop.leader("catalog"), "order-0");
    shop.run_for(base::seconds(110));
    CHECK(codes_at(shop) == Texts{"detour"});
    CHECK(subjects(shop) == Texts{"A connection between two computers is broken"});
}

TEST_CASE("checkouts that fail are a finding", "[api][findings]") {
    Shop shop({.settings = mailing});
    shop.run_for(base::seconds(16));
    shop.kill("order-0");
    for (int customer = 0; customer < 4; ++customer)
        check_out(shop).expect(503);
    shop.restart("order-0");
    shop.run_for(base::seconds(16));
    CHECK(codes_at(shop) == Texts{"sales-fail"});
    shop.run_for(minutes(2));
    CHECK(codes_at(shop).empty());
}

TEST_CASE("a mail that the server refuses is a finding, and is sent later", "[api][findings]") {
    Shop shop({.catalogs = 3, .settings = mailing});
    int status = 451;
    shop.outside.mail_server = [&](const std::string&) { return outside::Reply{status}; };
    shop.kill("catalog-2");
    shop.run_for(base::seconds(100));
    CHECK(codes_at(shop) == Texts{"alarm-not-sent", "replica-down"});
    status = 250;
    shop.run_for(base::seconds(50));
    CHECK(subjects(shop) == Texts{one_is_down});
    CHECK(codes_at(shop) == Texts{"replica-down"});
}

TEST_CASE("the staff's address gets the mails, unless alerts says none", "[api][findings]") {
    const std::string line = GENERATE("", "alerts = none");
    Shop shop({.settings = boost::replace_first_copy(mailing, "alerts = " + owner, line)});
    shop.kill("order-0");
    shop.run_for(base::seconds(90));
    CHECK(shop.outside.mails_to("staff@books.example").size() == (line.empty() ? 1 : 0));
    CHECK(shop.outside.mails.size() == (line.empty() ? 1 : 0));
}

TEST_CASE("a shop without a payment causes a mail only if it has sold before", "[api][findings]") {
    const bool has_sold = GENERATE(false, true);
    Shop shop({.settings = mailing});
    if (has_sold) check_out(shop).expect(201);
    shop.staff.patch("/v1/settings", R"({"payments": []})").expect(200);
    shop.run_for(base::seconds(90));
    CHECK(codes_at(shop) == Texts{has_sold ? "shop-closed" : "shop-not-open"});
    CHECK(subjects(shop) == (has_sold ? Texts{"The shop offers no way to pay"} : Texts{}));
}

TEST_CASE("a limit that refuses one customer causes a mail", "[api][findings]") {
    Shop shop({.settings = mailing});
    shop.staff.patch("/v1/settings", R"({"unpaid_max": 1})").expect(200);
    check_out(shop).expect(201);
    check_out(shop, cart("{}", "other@mail.example")).expect(429);
    shop.run_for(base::seconds(90));
    REQUIRE(subjects(shop).size() == 1);
    CHECK_THAT(shop.outside.mails_to(owner)[0].text, Catch::Contains("[unpaid-orders-at-limit]"));
}

TEST_CASE("a mail that has failed for good is reported to the owner", "[api][findings]") {
    Shop shop({.settings = mailing});
    shop.outside.mail_server = [](const std::string& to) {
        return to.starts_with("reader") ? outside::Reply{550, "550 5.1.1 User unknown"} : outside::Reply{250};
    };
    check_out(shop).expect(201);
    shop.staff.post("/v1/staff", R"({"name": "Kim", "email": "reader@books.example"})").expect(201);
    shop.guest.post("/v1/sign-in-links", R"({"email": "reader@books.example"})").expect(202);
    shop.run_for(minutes(5));
    CHECK(subjects(shop) == Texts{"A link to sign in could not be mailed", "Some mails were not sent"});
}

TEST_CASE("one refused address is not reported as an outage of mail", "[api][findings]") {
    Shop shop({.settings = mailing});
    shop.outside.mail_server = [](const std::string& to) {
        return to.starts_with("reader") ? outside::Reply{550, "550"} : outside::Reply{250};
    };
    check_out(shop).expect(201);
    shop.run_for(base::seconds(2));
    shop.restart("order-0");
    shop.run_for(base::seconds(30));
    CHECK(codes_at(shop) == Texts{"mails-waiting"});
}

// The sentence about customers. tests/system/monitoring/true_alarms_test.py has the faults that need real
// processes.

const std::string sells = "can browse and order", browses = "can browse, but not order",
                  closed = "cannot use the shop", cannot_tell = "cannot tell";

/// What one more customer gets.
std::string visit(Shop& shop, const std::string& frontend) {
    const Client customer = shop.guest.at(frontend).in_public();
    const std::string email = std::to_string(static_cast<std::int64_t>(shop.now())) + "@mail.example";
    if (customer.get("/v1/books/1").response.status != 200) return closed;
    return customer.new_key().post("/v1/checkouts", cart("{}", email)).response.status == 201 ? sells
                                                                                              : browses;
}

struct Fault {
    std::string name;
    unsigned hosts;
    Texts killed;
    std::string felt;
    Texts said; ///< by each mail, in any order
    std::function<void(Shop&)> cause = [](Shop&) {};
};

void cut_off_first_host(Shop& shop) {
    for (const std::string& process : host(0))
        for (const int id : {1, 2})
            for (const std::string& other : host(id))
                shop.cut(process, other);
}

void silence_mail_server(Shop& shop) {
    shop.outside.mail_server = [&shop, back = base::unix_seconds(shop.now()) + 80](const std::string&) {
        return outside::Reply{base::unix_seconds(shop.now()) < back ? 0 : 250};
    };
}

std::vector<Fault> faults() {
    const auto setting = [](const char* patch) {
        return [patch](Shop& shop) { shop.staff.patch("/v1/settings", patch).expect(200); };
    };
    return {
        {"the first of three hosts dies", 3, host(0), sells, {sells}},
        {"the catalog has no majority", 3, {"catalog-0", "catalog-1"}, closed, {closed}},
        {"the only order server dies", 1, {"order-0"}, browses, {browses}},
        {"the same, and the mail server is away", 1, {"order-0"}, browses, {browses}, silence_mail_server},
        {"the only frontend dies", 1, {"frontend-0"}, closed, {closed}},
        {"unpaid orders reach their limit", 1, {}, browses, {browses}, setting(R"({"unpaid_max": 1})")},
        {"a replica dies in a paused shop",
         3,
         {"order-1"},
         browses,
         {browses},
         setting(R"({"paused": true})")},
        {"a host is cut off", 3, {}, sells, {sells, cannot_tell}, cut_off_first_host},
        {"a host without a frontend is cut off",
         3,
         {"frontend-0"},
         sells,
         {sells, cannot_tell},
         cut_off_first_host},
    };
}

TEST_CASE("a mail says about customers what a customer gets", "[api][findings][heavy]") {
    const Fault fault = faults().at(GENERATE(range<std::size_t>(0, faults().size())));
    INFO(fault.name);
    Shop shop(
        {.catalogs = fault.hosts, .orders = fault.hosts, .frontends = fault.hosts, .settings = mailing});
    const std::string frontend = "frontend-" + std::to_string(fault.hosts - 1);
    shop.staff.post("/v1/stock-changes", R"({"changes": [{"item": 1, "delta": 100}]})").expect(200);
    shop.staff.patch("/v1/settings", R"({"unpaid_per_client_max": 0})").expect(200);
    shop.run_for(base::seconds(16));
    REQUIRE(visit(shop, frontend) == sells);
    fault.cause(shop);
    for (const std::string& process : fault.killed)
        shop.kill(process);
    for (int round = 0; round < 20 && subjects(shop).size() < fault.said.size(); ++round) {
        shop.run_for(base::seconds(10));
        CHECK(visit(shop, frontend) == fault.felt);
    }
    Texts said;
    for (const ReceivedMail& mail : shop.outside.mails_to(owner)) {
        UNSCOPED_INFO(mail.text);
        for (const std::string& sentence : {sells, browses, closed, cannot_tell})
            if (mail.text.find(sentence) != std::string::npos) said.push_back(sentence);
    }
    CHECK_THAT(said, Catch::UnorderedEquals(fault.said));
}

TEST_CASE("a healthy week causes no mail", "[.][week]") {
    // The replicas note the time of a backup in their data directory.
    const cluster::TemporaryFile name("");
    const std::filesystem::path folder = name.name() + ".data";
    for (const char* group : {"catalog", "order"})
        std::filesystem::create_directories(folder / group);
    const std::string slow_timers =
        "[health]\ninterval-ms = 15000\n[consensus]\nelection-ms = 10000\nheartbeat-ms = 4000\n"
        "[cache]\nlease-ms = 20000\nlease-renewal-ms = 8000\n[http]\nrequest-ms = 30000\n";
    Shop shop({.catalogs = 3,
               .orders = 3,
               .settings = mailing.substr(0, mailing.find("[health]")) + slow_timers +
                           "[process]\ndata-dir = " + folder.string()});
    shop.staff.post("/v1/stock-changes", R"({"changes": [{"item": 1, "delta": 1000}]})").expect(200);
    shop.set_timer_slack(base::seconds(5));
    for (int hour = 0; hour < 7 * 24; ++hour) {
        for (const char* replica : {"catalog-0", "order-0"})
            if (hour % 24 == 14) shop.peer.at(replica).post("/v1/backup-stored").expect(204); // at night
        check_out(shop, cart("{}", "reader" + std::to_string(hour) + "@mail.example")).expect(201);
        if (hour % 12 > 0)
            shop.staff.post("/v1/orders/" + std::to_string(hour + 1) + "/payment", "{}").expect(200);
        shop.run_for(minutes(60));
        CAPTURE(subjects(shop));
        REQUIRE(subjects(shop).empty());
    }
    std::filesystem::remove_all(folder);
    CHECK(codes_at(shop).empty());
    shop.kill("order-2"); // the alarm still works
    shop.run_for(minutes(5));
    CHECK(subjects(shop) == Texts{one_is_down});
}

} // namespace bookstore::api::findings_test
