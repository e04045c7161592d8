#include <map>

#include <boost/algorithm/string/replace.hpp>
#include <boost/json/parse.hpp>
#include <catch2/catch.hpp>

#include <bookstore/platform/base/text.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::staff_test {
namespace {

const std::string with_office =
    pay_later + "[frontend]\npublic = 127.0.0.1:8080\npublic-office = yes\nclient-header = X-Forwarded-For\n";

const std::string with_mail =
    with_office + "[mail]\nserver = smtp://127.0.0.1:2525\nfrom = shop@books.example\n";

std::string code_in(const Answer& invitation) {
    const std::string link = invitation.expect(201).text("/link");
    return link.substr(link.rfind('/') + 1);
}

std::string invite(Shop& shop, std::string_view name, std::string_view role = "staff") {
    return code_in(shop.staff.post("/v1/staff", filled(R"({"name": $, "role": $})", name, role)));
}

Answer sign_in(const Client& client, std::string_view code) {
    return client.post("/v1/sign-ins", filled(R"({"code": $})", code));
}

Client device_of(Shop& shop, std::string_view name, std::string_view role = "staff") {
    return shop.guest.with("Authorization",
                           "Bearer " +
                               sign_in(shop.guest, invite(shop, name, role)).expect(201).text("/token"));
}

enum class Needs { nothing, office, own_listener, staff, owner, cluster, owner_in_public };

/// Returns the x-access of a route in openapi.json. It holds for a frontend of a shop with a checkout.
Needs documented_needs(const boost::json::value& document, const std::string& route) {
    constexpr std::array<std::string_view, 7> names{"everybody", "office",  "own-listener",         "staff",
                                                    "owner",     "cluster", "owner-or-own-listener"};
    const std::size_t space = route.find(' ');
    const auto& operation =
        document.at("paths").at(route.substr(space + 1)).at(base::lower_ascii(route.substr(0, space)));
    const auto* found = std::ranges::find(names, std::string_view(operation.at("x-access").as_string()));
    REQUIRE(found != names.end());
    return static_cast<Needs>(found - names.begin());
}

std::string expected_of(Needs needs, std::string_view caller, bool is_public, bool has_office) {
    if (needs == Needs::owner_in_public) needs = is_public ? Needs::owner : Needs::own_listener;
    if (is_public && !has_office) return needs == Needs::nothing ? "served" : "absent";
    if (is_public && (needs == Needs::own_listener || needs == Needs::cluster)) return "absent";
    if (caller == "removed") return "403";
    if (needs < Needs::staff) return "served";
    if (caller == "stranger") return "401";
    if (needs == Needs::cluster) return caller == "peer" ? "served" : "403";
    return caller == "file" || caller == "owner" || (caller == "staff" && needs == Needs::staff) ? "served"
                                                                                                 : "403";
}

/// The request has no body, and names nothing that exists.
std::string outcome_of(const Client& client, std::string route) {
    for (auto at = route.find('{'); at != std::string::npos; at = route.find('{'))
        route.replace(at, route.find('}') + 1 - at, "999");
    const std::size_t space = route.find(' ');
    const Answer answer = client.send(route.substr(0, space), route.substr(space + 1));
    const int status = answer.status();
    if (status == 405 || (status == 404 && answer.text("/detail").starts_with("There is nothing at /")))
        return "absent";
    return status == 401 || status == 403 || status == 429 || status >= 500 ? std::to_string(status)
                                                                            : "served";
}

TEST_CASE("every route admits exactly its roles, on both listeners", "[api][staff]") {
    const bool has_office = GENERATE(true, false);
    Shop shop({.settings = has_office ? with_office : pay_later});
    std::map<std::string, Client> callers{{"stranger", shop.guest},
                                          {"guesser", shop.guest.with("Authorization", "Bearer guessed")},
                                          {"removed", device_of(shop, "former", "owner")},
                                          {"staff", device_of(shop, "staff")},
                                          {"owner", device_of(shop, "owner", "owner")},
                                          {"file", shop.staff},
                                          {"peer", shop.peer}};
    shop.staff.remove("/v1/staff/former").expect(204);

    const boost::json::value document = boost::json::parse(shop.guest.get("/openapi.json").response.body);
    int tried = 0;
    for (const std::string& route : shop.frontend_routes()) {
        CAPTURE(route);
        const Needs needs = documented_needs(document, route);
        // Three callers have wrong tokens. Stay below the limits for one client and for all.
        const std::string address = "192.0.2." + std::to_string(++tried);
        if (has_office) shop.run_for(base::seconds(3));
        for (auto& [caller, client] : callers) {
            for (const bool is_public : {false, true}) {
                CAPTURE(caller, is_public, has_office);
                CHECK(outcome_of(is_public ? client.in_public().with("X-Forwarded-For", address) : client,
                                 route) == expected_of(needs, caller, is_public, has_office));
                if (route == "DELETE /v1/sign-ins/current" && (caller == "staff" || caller == "owner"))
                    client = device_of(shop, caller, caller);
            }
        }
    }
}

/// Returns the codes of all links that the address has got.
std::vector<std::string> ask_for_link(Shop& shop, const Client& client, const std::string& email) {
    CHECK(
        client.post("/v1/sign-in-links", filled(R"({"email": $})", email)).expect(202).response.body.empty());
    shop.run_for(base::seconds(1));
    const std::string link = "\nhttps://books.example/office#/join/";
    std::vector<std::string> codes;
    for (const ReceivedMail& mail : shop.outside.mails_to(base::lower_ascii(email)))
        codes.push_back(mail.text.substr(mail.text.find(link) + link.size(), 40));
    return codes;
}

std::string set_email(Shop& shop, std::string_view name, std::string_view email) {
    return code_in(shop.staff.post("/v1/staff", filled(R"({"name": $, "email": $})", name, email)));
}

TEST_CASE("a clerk reads only the latest closing of a till", "[api][staff][till]") {
    Shop shop({.settings = with_office});
    const Client clerk = device_of(shop, "clerk");
    for (int i = 0; i < 2; ++i)
        clerk.new_key().post("/v1/tills/main/closings", R"({"counted": 100})").expect(201);
    clerk.get("/v1/tills/main/closings/2/paper").expect(200);
    clerk.get("/v1/tills/main/closings/1").expect(403);
    clerk.get("/v1/tills/main/closings/1/paper").expect(403);
    shop.staff.get("/v1/tills/main/closings/1").expect(200);
}

TEST_CASE("no route shows a person the key, code or token of another", "[api][staff]") {
    const std::string role = GENERATE("staff", "owner");
    Shop shop({.settings = with_mail + "[checkout]\npayment = stripe\nseller = Markt 1\ntax-number = DE1\n",
               .books = "id,title,topic,price,stock\n1,Tides,sea,10.00,1000",
               .webhook = true});
    shop.outside.mail_server = [](const std::string& to) {
        return to.starts_with("reader@") ? outside::Reply{550, "550 5.1.1 no such user"}
                                         : outside::Reply{250};
    };
    const Answer open = check_out(shop, cart(R"({"payment": "stripe"})")).expect(201);
    std::vector<std::string> secrets{open.text("/key"),
                                     open.text("/payment_url"),
                                     "other@books.example",
                                     shop.staff.post("/v1/orders", copies_of(1)).text("/key"),
                                     shop.staff.post("/v1/reservations", copies_of(1)).text("/reservation"),
                                     set_email(shop, "other", "other@books.example"),
                                     ask_for_link(shop, shop.guest, "other@books.example").at(0),
                                     sign_in(shop.guest, invite(shop, "other")).text("/token")};
    const auto has_no_secret = [&](const std::string& text) {
        for (const std::string& secret : secrets)
            CHECK_THAT(text, !Catch::Contains(secret));
    };
    const Client person = device_of(shop, "person", role);
    const auto send = [&](const std::string& route, const std::string& body = "") {
        CAPTURE(route);
        Answer answer =
            person.send(route.substr(0, route.find(' ')), route.substr(route.find(' ') + 1), body);
        std::string text = answer.response.body;
        for (const auto& header : answer.response.headers)
            text += header.second;
        has_no_secret(text);
        if (route != "GET /openapi.json") CHECK_THAT(text, !Catch::Contains(R"("key":)"));
        return answer;
    };

    const std::map<std::string, std::string> bodies{
        {"POST /v1/orders", copies_of(1)},
        {"POST /v1/checkouts", cart()},
        {"PATCH /v1/orders/{number}/customer", R"({"name": "N"})"},
        {"PATCH /v1/orders/{number}/shipment", R"({"tracking": "2Z"})"},
        {"POST /v1/orders/{number}/returns", R"({"lines": [], "refund": 1})"},
        {"POST /v1/orders/{number}/tax-class", R"({"item": 1, "tax_class": "gifts"})"},
        {"POST /v1/orders/{number}/adjustments", R"({"item": 1, "amount": -1})"}};
    for (const std::string& route : shop.frontend_routes()) {
        if (route == "DELETE /v1/sign-ins/current") continue;
        std::string target = boost::replace_all_copy(route, "{paper}", "receipt");
        boost::replace_all(target, "checkouts/{id}", filled("checkouts/$", open.number("/checkout")));
        const bool of_order = route.find("/v1/orders/{number}") != std::string::npos;
        if (of_order) { // each route gets an order whose state allows it
            const Answer made =
                shop.staff.post("/v1/checkouts", cart(R"({"delivery": "pickup"})")).expect(201);
            secrets.push_back(made.text("/key"));
            const std::string path = filled("/v1/orders/$", made.number("/order"));
            boost::replace_all(target, "/v1/orders/{number}", path);
            if (target != "POST " + path + "/payment") send("POST " + path + "/payment");
            if (target == "PATCH " + path + "/shipment" || (of_order && target.ends_with("/undo")))
                send("POST " + path + "/shipment");
            if (target == "DELETE " + path + "/customer") target += "?confirm=open-order";
            if (target.ends_with("/withdrawal/settlement")) send("POST " + path + "/withdrawal");
            if (target.ends_with("/refunds/{id}"))
                boost::replace_all(
                    target, "{id}",
                    send("POST " + path + "/returns", R"({"lines": [], "refund": 1})").text("/refunds/0/id"));
        }
        for (auto at = target.find('{'); at != std::string::npos; at = target.find('{'))
            target.replace(at, target.find('}') + 1 - at, "1");
        const std::string body = bodies.contains(route) ? bodies.at(route) : "";
        const Answer answer = send(target, body);
        CAPTURE(target, answer.response.body);
        if (of_order || !body.empty()) CHECK(answer.status() < 300);
        send(target, body); // most changes are refused now
    }
    for (const char* route :
         {"GET /v1/journal?item=1&limit=1000", "GET /v1/journal?order=2", "GET /v1/orders?q=reader",
          "GET /v1/orders/1", "GET /v1/orders/2/papers/slip", "GET /v1/mails"})
        send(route).expect(200);
    const std::string own = send("POST /v1/reservations", copies_of(1)).text("/reservation");
    send("POST /v1/orders", filled(R"({"reservation": $})", own)).expect(201);
    REQUIRE_FALSE(shop.outside.webhooks.empty());
    for (const outside::HttpCall& call : shop.outside.webhooks)
        has_no_secret(call.body);
    CHECK(shop.staff.get("/v1/orders/1").text("/key") == secrets.at(3));
}

TEST_CASE("a preview names the person, and spends no link", "[api][staff]") {
    Shop shop({.settings = with_office});
    const std::string code = invite(shop, "packer"), body = filled(R"({"code": $})", code);
    const Client visitor = shop.guest.in_public();
    visitor.post("/v1/sign-ins/preview", body)
        .expect(200, R"({"name": "packer", "role": "staff", "token": null})");
    sign_in(visitor, code).expect(201);
    for (int n = 0; n < 10; ++n)
        visitor.post("/v1/sign-ins/preview", body).expect(403);
    visitor.post("/v1/sign-ins/preview", body).expect(429);
}

TEST_CASE("an owner gets back in by mail, and strangers who ask do no harm", "[api][staff][limits]") {
    Shop shop({.frontends = 2, .settings = with_mail});
    const Client owner = device_of(shop, "owner", "owner"), stranger = shop.guest.in_public();
    const std::string email = "OWNER@books.example";
    CHECK(ask_for_link(shop, stranger, email).empty());
    const std::string invitation =
        code_in(owner.post("/v1/staff", R"({"name": "owner", "email": "Owner@Books.example"})"));
    invite(shop, "owner", "owner");
    owner.get("/v1/staff").expect(200, R"({"staff": [{"has_email": true}]})");

    const std::string first = ask_for_link(shop, stranger.key("once"), email).at(0);
    CHECK(ask_for_link(shop, shop.guest.at("frontend-1").key("once"), email).size() == 1);
    sign_in(stranger, first).expect(201, R"({"name": "owner", "role": "owner"})");
    sign_in(stranger, first).expect(403);
    for (const std::size_t mails : {3U, 6U, 9U}) {
        for (int n = 0; n < 4; ++n) {
            shop.guest.at("frontend-1").begin("POST", "/v1/sign-in-links", filled(R"({"email": $})", email));
            ask_for_link(shop, stranger, email);
        }
        shop.restart_all();
        CHECK(ask_for_link(shop, stranger, email).size() == mails);
        shop.skip(std::chrono::hours(1));
    }
    owner.get("/v1/staff").expect(200);
    sign_in(stranger, invitation).expect(201);
    stranger.post("/v1/sign-in-links", R"({"email": "a@books.example\r\nBcc: b@books.example"})").expect(400);
}

TEST_CASE("a mailed link ends with its address, its person or its day", "[api][staff]") {
    Shop shop({.settings = with_mail});
    set_email(shop, "packer", "packer@books.example");
    shop.staff.post("/v1/staff", R"({"name": "other", "email": "PACKER@books.example"})").expect(409);
    shop.staff.post("/v1/staff", R"({"name": "other", "email": "packer"})").expect(400);
    const std::string code = ask_for_link(shop, shop.guest, "packer@books.example").at(0);
    const std::string end = GENERATE("", "new@books.example", "removal", "day");
    if (end == "removal")
        shop.staff.remove("/v1/staff/packer").expect(204);
    else if (end == "day")
        shop.skip(std::chrono::hours(25));
    else
        set_email(shop, "packer", end);
    sign_in(shop.guest, code).expect(403);
    CHECK(ask_for_link(shop, shop.guest, "packer@books.example").size() == (end == "day" ? 2 : 1));
}

TEST_CASE("the newest link is mailed again until it is taken or has ended", "[api][staff][mail]") {
    Shop shop({.settings = with_mail});
    const std::string email = "packer@books.example", end = GENERATE("", "removal", "day", "bad mailbox");
    set_email(shop, "packer", email);
    outside::Reply reply{550, end == "bad mailbox" ? "550 5.1.1" : "550"};
    shop.outside.mail_server = [&](const std::string&) { return reply; };
    ask_for_link(shop, shop.guest, email);
    ask_for_link(shop, shop.guest, email);
    if (end == "removal") shop.staff.remove("/v1/staff/packer").expect(204);
    if (end == "day") shop.skip(std::chrono::hours(25));
    reply = {250};
    shop.run_for(base::seconds(10));
    CHECK(shop.outside.mails_to(email).size() == (end.empty() ? 1 : 0));
}

TEST_CASE("a former owner keeps no access under another name", "[api][staff]") {
    Shop shop({.settings = with_mail});
    const auto link = [](const Client& owner, const char* body) {
        return code_in(owner.post("/v1/staff", body));
    };
    const auto use = [&](const std::string& code) {
        return shop.guest.with("Authorization",
                               "Bearer " + sign_in(shop.guest, code).expect(201).text("/token"));
    };
    const Client eve = device_of(shop, "eve", "owner"), ann = device_of(shop, "ann", "owner");
    const Client hired = use(link(eve, R"({"name": "bob", "email": "bob@books.example"})"));
    const std::string of_ann = link(ann, R"({"name": "bob"})");
    set_email(shop, "bob", "bob@books.example");
    link(eve, R"({"name": "bob", "email": "bob@books.example"})");
    const Client remover = use(link(eve, R"({"name": "ann"})"));

    const Client invited = use(link(eve, R"({"name": "ann", "email": "eve@books.example"})"));
    const Client mailed = use(ask_for_link(shop, shop.guest, "eve@books.example").at(0));
    const std::array unused{link(eve, R"({"name": "ann"})"), link(eve, R"({"name": "new", "role": "owner"})"),
                            link(invited, R"({"name": "ann"})"),
                            ask_for_link(shop, shop.guest, "eve@books.example").at(1)};
    shop.back_up();
    shop.restore();
    if (GENERATE(false, true))
        remover.remove("/v1/staff/eve").expect(204);
    else
        link(remover, R"({"name": "eve", "role": "staff"})");

    for (const std::string& code : unused)
        sign_in(shop.guest, code).expect(403);
    CHECK(ask_for_link(shop, shop.guest, "eve@books.example").size() == 2);
    for (const Client& device : {invited, mailed})
        device.get("/v1/orders").expect(403);
    for (const Client& device : {ann, remover, hired, use(of_ann)})
        device.get("/v1/orders").expect(200);
    CHECK(ask_for_link(shop, shop.guest, "bob@books.example").size() == 1);
}

TEST_CASE("the device with which an owner has stepped down ends with their removal", "[api][staff]") {
    Shop shop;
    const Client eve = device_of(shop, "eve", "owner"), ann = device_of(shop, "ann", "owner");
    const Answer signed_in = sign_in(shop.guest, code_in(eve.post("/v1/staff", R"({"name": "ann"})")));
    const Client disguised = shop.guest.with("Authorization", "Bearer " + signed_in.text("/token"));
    disguised.post("/v1/staff", R"({"name": "eve", "role": "staff"})").expect(201);
    ann.remove("/v1/staff/eve").expect(204);
    disguised.get("/v1/orders").expect(403);
}

TEST_CASE("of two owners who remove each other at once, one stays", "[api][staff]") {
    Shop shop;
    const Client eve = device_of(shop, "eve", "owner"), ann = device_of(shop, "ann", "owner");
    const Pending first = ann.begin("DELETE", "/v1/staff/eve"), second = eve.begin("DELETE", "/v1/staff/ann");
    CHECK((shop.wait(first).status() == 204) != (shop.wait(second).status() == 204));
}

TEST_CASE("an employee reads only the report for today's drawer", "[api][staff]") {
    Shop shop({.settings = with_office});
    const Client clerk = device_of(shop, "clerk"), owner = device_of(shop, "ann", "owner");
    clerk.get("/v1/reports/sales?from=2026-01-31&to=2026-01-31&by=method").expect(200);
    for (const std::string query :
         {"from=2026-01-31&to=2026-01-31&by=book", "from=2026-01-30&to=2026-01-31&by=method",
          "from=2026-01-31&to=2026-02-01&by=method"}) {
        clerk.get("/v1/reports/sales?" + query).expect(403);
        owner.get("/v1/reports/sales?" + query).expect(200);
    }
}

TEST_CASE("an employee works under a name, also on routes that are open to all", "[api][staff]") {
    Shop shop({.settings = with_office});
    const Client packer = device_of(shop, "Jörg M").in_public();
    check_out(shop).expect(201);
    packer.get("/v1/sign-ins/current").expect(200, R"({"name": "Jörg M", "role": "staff", "token": null})");
    packer.get("/v1/orders/1").expect(200);
    packer.get("/v1/orders/1/papers/slip").expect(200);
    packer.get("/v1/books?listed=false").expect(200);
    packer.post("/v1/orders/1/payment", "{}").expect(200);
    packer.patch("/v1/books/2", R"({"cost": 5})").expect(200);
    for (const char* target : {"/v1/journal?order=1", "/v1/journal?item=2"})
        CHECK_THAT(packer.get(target).expect(200).response.body, Catch::Contains("Jörg M"));
    for (const char* target : {"/v1/journal?order=0", "/v1/journal?item="})
        packer.get(target).expect(400);

    const std::string large =
        R"({"books": [{"title": "T", "topic": "t", "cost": 1, "stock": 1}]})" + std::string(100'000, ' ');
    packer.post("/v1/book-batches", large).expect(200);
    invite(shop, "Jörg M", "owner");
    packer.get("/v1/staff").expect(200, R"({"staff": [{"role": "owner", "devices": 1, "invitations": 1}]})");
    packer.post("/v1/staff", R"({"name": "Jörg M"})").expect(201, R"({"role": "owner"})");
    shop.staff.remove("/v1/staff/J%C3%B6rg%20M").expect(204);
    packer.post("/v1/book-batches", large).expect(403);
}

TEST_CASE("a link works once, but a repeated request gets the same answer at any frontend", "[api][staff]") {
    Shop shop({.frontends = 2, .settings = with_office});
    const Answer invited = shop.staff.key("invite").post("/v1/staff", R"({"name": "packer"})");
    const std::string code = code_in(invited);
    CHECK(invited.text("/link") == "https://books.example/office#/join/" + code);
    CHECK(code_in(shop.staff.at("frontend-1").key("invite").post("/v1/staff", R"({"name": "packer"})")) ==
          code);
    shop.staff.key("invite").post("/v1/staff", R"({"name": "other"})").expect(422);

    const std::string token = sign_in(shop.guest.key("join"), code).expect(201).text("/token");
    CHECK(sign_in(shop.guest.at("frontend-1").key("join"), code).expect(201).text("/token") == token);
    shop.staff.key("invite").post("/v1/staff", R"({"name": "packer"})").expect(201);
    sign_in(shop.guest.key("another"), code).expect(403);
    sign_in(shop.guest, code).expect(403);
    sign_in(shop.guest, token).expect(403);

    const Client phone = shop.guest.with("Authorization", "Bearer " + token),
                 tablet = device_of(shop, "packer");
    phone.remove("/v1/sign-ins/current").expect(204);
    phone.at("frontend-1").get("/v1/orders").expect(403);
    sign_in(shop.guest.key("join"), code).expect(403);

    const std::string contested = filled(R"({"code": $})", invite(shop, "packer"));
    const Pending first = shop.guest.begin("POST", "/v1/sign-ins", contested);
    const Pending second = shop.guest.at("frontend-1").begin("POST", "/v1/sign-ins", contested);
    CHECK(shop.wait(first).status() + shop.wait(second).status() == 201 + 403);

    const std::string late = invite(shop, "packer");
    shop.skip(std::chrono::hours(25));
    sign_in(shop.guest, late).expect(403);
    tablet.get("/v1/orders").expect(200);
}

TEST_CASE("wrong invitations change nothing", "[api][staff]") {
    Shop shop;
    for (const std::string& name :
         std::vector<std::string>{"", " ", "a/b", "..", "a\nb", std::string(65, 'a')})
        shop.staff.post("/v1/staff", filled(R"({"name": $})", name)).expect(400);
    for (const char* body : {"{}", R"({"name": "a", "role": "king"})", R"({"name": "a", "token": "mine"})"})
        shop.staff.post("/v1/staff", body).expect(400);
    shop.staff.remove("/v1/staff/nobody").expect(404);
    shop.staff.remove("/v1/staff/" + std::string(65, 'a')).expect(404);
    shop.staff.get("/v1/staff").expect(200, R"({"staff": []})");
}

TEST_CASE("a frontend that is cut off never admits a removed employee", "[api][staff]") {
    Shop shop({.frontends = 2, .settings = with_office});
    const Client packer = device_of(shop, "packer");
    const std::string unused = invite(shop, "packer");
    packer.at("frontend-1").get("/v1/sign-ins/current").expect(200);
    shop.cut_off("frontend-1");
    shop.staff.new_key().repeating().remove("/v1/staff/packer").expect(204);
    packer.at("frontend-1").get("/v1/sign-ins/current").expect(503);
    shop.staff.at("frontend-1").get("/v1/sign-ins/current").expect(200);
    invite(shop, "packer");
    packer.get("/v1/sign-ins/current").expect(403);
    sign_in(shop.guest, unused).expect(403);
}

} // namespace
} // namespace bookstore::api::staff_test
