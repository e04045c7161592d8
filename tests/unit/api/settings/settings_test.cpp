/// \file
/// Settings that the owner saves, and their effect on quotes, checkouts and mails.
#include <catch2/catch.hpp>

#include "unit/api/samples.hpp"

namespace bookstore::api::settings_test {

const std::string one_book = "id,title,topic,price,stock\n1,Tides,sea,10.00,100";
const std::string mail_keys = "[mail]\nserver = smtp://127.0.0.1:2525\nfrom = shop@books.example\n";

Answer save(Shop& shop, std::string_view patch) {
    return shop.staff.repeating().patch("/v1/settings", patch).expect(200);
}

std::string post_with(std::string_view members) {
    return R"({"deliveries": [)" + merged(R"({"name": "post", "price": 490, "countries": ["DE"]})", members) +
           "]}";
}

Answer quote(const Client& client, int copies = 1, std::string_view country = "DE") {
    return client.post("/v1/quotes",
                       copies_of(1, copies, filled(R"({"delivery": "post", "country": $})", country)));
}

TEST_CASE("the file counts until the first save, and then no host's file does", "[api][settings]") {
    Shop shop({.frontends = 2, .settings = pay_later});
    const Answer first = shop.staff.get("/v1/settings").expect(200, R"({"version": 0, "payments": ["later"],
        "taxes": [{"class": "books", "rate": "7"}, {"countries": ["AT"]}, {"rate": "19"}]})");
    const Client owner = shop.staff.with("If-Match", first.header("ETag"));
    const Answer saved = owner.key("k").patch("/v1/settings", post_with("{}")).expect(200);
    quote(shop.guest.at("frontend-1")).expect(200, R"({"shipping": 490})");
    owner.patch("/v1/settings", R"({"name": "Late"})").expect(412);
    owner.new_key().patch("/v1/settings", R"({"name": "Late"})").expect(412);
    owner.key("k").patch("/v1/settings", R"({"name": "Late"})").expect(422);
    CHECK(save(shop, saved.response.body).json() == saved.json());

    save(shop, R"({"name": "Tides & Co", "notice": "Hello"})");
    CHECK(owner.key("k").patch("/v1/settings", post_with("{}")).json() == saved.json());
    save(shop, R"({"notice": null})").expect(200, R"({"name": "Tides & Co", "notice": ""})");
    CHECK_THAT(shop.guest.at("frontend-1").get("/").response.body, Catch::Contains("Tides &amp; Co"));
    shop.staff.get(filled("/v1/journal?limit=1&after=$", saved.number("/version") - 1))
        .expect(200,
                R"({"entries": [{"type": "settings.changed", "by": "alice", "changed": ["deliveries"]}]})");

    shop.configure("[checkout]\ndelivery = post 1 DE");
    shop.restart_all();
    check_out(shop).expect(201, R"({"shipping": 490})");
    shop.peer.get("/v1/status").expect(200, R"({"ignored_keys": ["checkout.delivery"], "closed": null})");
}

TEST_CASE("owners who save at once lose nothing", "[api][settings]") {
    Shop shop({.frontends = 2});
    const Pending one = shop.staff.begin("PATCH", "/v1/settings", R"({"name": "One"})");
    shop.staff.at("frontend-1").patch("/v1/settings", R"({"phone": "2"})").expect(200);
    shop.wait(one).expect(200);
    shop.staff.get("/v1/settings").expect(200, R"({"name": "One", "phone": "2"})");
}

TEST_CASE("a wrong setting gets an error at its field, and changes nothing", "[api][settings]") {
    Shop shop({.settings = pay_later});
    const std::string line = R"({"name": "a", "price": 1})";
    std::string large = line;
    for (int i = 0; i < 99; ++i)
        large += filled(R"(,{"name": "$", "price": 1, "tracking_url": $})", i,
                        "https://a/{tracking}" + std::string(470, 'x'));
    const std::vector<std::array<std::string, 3>> cases{
        {"{", "", "type"},
        {R"({"currency": "USD"})", "currency", "unknown"},
        {R"({"name": " "})", "name", "required"},
        {R"({"name": null})", "name", "required"},
        {R"({"name": "a\u0007b"})", "name", "characters"},
        {R"({"paused": "yes"})", "paused", "type"},
        {R"({"unpaid_days": 0})", "unpaid_days", "range"},
        {filled(R"({"seller": [$]})", std::string(501, 'x')), "seller", "too-long"},
        {R"({"pickup": [)" + repeated(R"("a")", 21) + "]}", "pickup", "too-many"},
        {R"({"email": "shop"})", "email", "email"},
        {R"({"locale": "de_DE"})", "locale", "locale"},
        {R"({"time_zone": "Europe/Bonn"})", "time_zone", "time-zone"},
        {R"({"terms_url": "books.example"})", "terms_url", "url"},
        {R"({"invoices": "never"})", "invoices", "choice"},
        {R"({"payments": ["cash"]})", "payments", "choice"},
        {R"({"payments": ["stripe"]})", "payments", "no-stripe"},
        {R"({"deliveries": []})", "deliveries", "no-delivery"},
        {post_with(R"({"price": 3.9})"), "deliveries.0.price", "type"},
        {post_with(R"({"price": null})"), "deliveries.0.price", "required"},
        {post_with(R"({"countries": ["UK"]})"), "deliveries.0.countries", "country"},
        {post_with(R"({"countries": ["de", "DE"]})"), "deliveries.0.countries", "duplicate"},
        {post_with(R"({"tracking_url": "https://a/"})"), "deliveries.0.tracking_url", "tracking-url"},
        {R"({"deliveries": [)" + repeated(line, 2) + "]}", "deliveries.1.name", "duplicate"},
        {R"({"deliveries": [)" + repeated(line, 101) + "]}", "deliveries", "too-many"},
        {R"({"deliveries": [)" + line + R"(, {"name": "a", "price": 1, "countries": ["*"]}]})",
         "deliveries.1.countries", "mixed-countries"},
        {R"({"deliveries": [)" + large + "]}", "", "too-large"},
        {R"({"taxes": [{"class": "books", "rate": "101"}]})", "taxes.0.rate", "rate"},
        {R"({"taxes": [{"class": "books", "rate": "7", "countries": ["DE"]}]})", "taxes", "no-rate"},
    };
    for (const auto& [patch, field, code] : cases)
        shop.staff.new_key()
            .patch("/v1/settings", patch)
            .expect(400, filled(R"({"errors": [{"field": $, "code": $}]})", field, code));
    shop.staff.patch("/v1/settings", R"({"notice": "Fine", "copies_max": -1, "email": "a"})")
        .expect(400, R"({"errors": [{"field": "copies_max", "min": 0}, {"field": "email"}]})");
    shop.staff
        .patch("/v1/settings", R"({"size": 1, "picks": [0], "services": 1, "name": null,
            "deliveries": [{"size": 1, "name": "a", "price": -1}, {"name": null, "price": "1"}, 7]})")
        .expect(400, R"({"errors": [{"field": "name", "detail": "name is missing"},
            {"field": "deliveries.0.price", "code": "range"}, {"field": "deliveries.0.size", "code": "unknown"},
            {"field": "deliveries.1.name", "code": "required"},
            {"field": "deliveries.1.price", "detail": "deliveries.1.price must be an integer"},
            {"field": "deliveries.2", "code": "type"}, {"field": "picks", "min": 1},
            {"field": "size", "detail": "size is not a setting"},
            {"field": "deliveries.2.name", "code": "duplicate"}]})");
    shop.staff.get("/v1/settings").expect(200, R"({"version": 0, "notice": ""})");
}

TEST_CASE("shipping depends on country, copies and the price of the books", "[api][settings]") {
    Shop shop({.settings = pay_later, .books = one_book});
    save(shop, R"({"deliveries": [{"name": "post", "price": 1500, "countries": ["*"]},
        {"name": "post", "price": 900, "countries": ["eu"]},
        {"name": "post", "price": 390, "per_further_copy": 50, "free_from": 3000, "countries": ["DE"]}],
        "taxes": [{"class": "books", "rate": "0"}, {"class": "books", "rate": "5,50", "countries": ["EU"]}]})");
    quote(shop.guest, 1, "GB").expect(200, R"({"shipping": 1500, "tax": [{"rate": "0"}]})");
    quote(shop.guest, 3, "FR").expect(200, R"({"shipping": 900, "tax": [{"rate": "5.5"}]})");
    quote(shop.guest, 1, "EU").expect(400);
    CHECK(shop.guest.get("/v1/shop").json("/checkout/deliveries/1/countries").as_array().size() == 26);
    for (const auto& [copies, total] : {std::pair(1, 1390), {2, 2440}, {3, 3000}}) {
        const std::string shown = filled(R"({"total": $})", total);
        quote(shop.guest, copies).expect(200, shown);
        check_out(shop, cart(copies_of(1, copies, R"({"expected_total": 3390})"))).expect(409, shown);
        check_out(shop, cart(copies_of(1, copies, filled(R"({"expected_total": $})", total))))
            .expect(201, shown);
    }
}

TEST_CASE("a pause stops strangers, but neither the staff nor a payment under way", "[api][settings]") {
    Shop shop({.settings = pay_later + "payment = stripe\n", .books = one_book});
    const Answer waiting = check_out(shop, cart(R"({"payment": "stripe"})")).expect(201);
    save(shop, R"({"paused": true, "notice": "Back soon"})");
    shop.guest.get("/v1/shop").expect(200, R"({"paused": true, "notice": "Back soon"})");
    const Client customer = shop.guest.new_key();
    customer.post("/v1/checkouts", cart()).expect(409, R"({"type": "urn:bookstored:shop-paused"})");
    shop.staff.post("/v1/checkouts", cart()).expect(201);
    const std::string url = waiting.text("/payment_url");
    REQUIRE(shop.outside.stripe.pay(url.substr(url.rfind('/') + 1), shop.now()));
    shop.staff.get(waiting.header("Location")).expect(200, R"({"status": "ordered"})");
    save(shop, R"({"paused": false})");
    customer.post("/v1/checkouts", cart()).expect(409, R"({"type": "urn:bookstored:shop-paused"})");
    check_out(shop).expect(201);
}

TEST_CASE("a repeated checkout gets its order, whatever was saved since", "[api][settings]") {
    Shop shop({.settings = pay_later, .books = one_book});
    const Client customer = shop.guest.new_key();
    const std::string body = cart(copies_of(1, 2));
    const Json first = customer.post("/v1/checkouts", body).expect(201).json();
    const std::vector<std::pair<std::string, int>> changes{
        {post_with("{}"), 201},        {R"({"invoices": "always"})", 201},
        {R"({"unpaid_max": 1})", 429}, {R"({"paused": true})", 409},
        {R"({"copies_max": 1})", 429}, {post_with(R"({"name": "van"})"), 400},
        {R"({"payments": []})", 404}};
    for (const auto& [patch, status] : changes) {
        save(shop, patch);
        check_out(shop, body).expect(status);
        CHECK(customer.post("/v1/checkouts", body).json() == first);
    }
}

TEST_CASE("a repeated checkout gets its order after the shop's only delivery was replaced",
          "[api][settings]") {
    const std::string file = "[checkout]\npayment = later\ndelivery = ";
    Shop shop({.settings = file + "pickup 0"});
    const std::string customer = R"({"customer": {"name": "A Reader", "email": "reader@mail.example"}})";
    const std::string unnamed = copies_of(1, 1, customer),
                      named = merged(unnamed, R"({"delivery": "pickup"})");
    const std::string& body = GENERATE(false, true) ? named : unnamed;
    const Client client = shop.guest.new_key();
    const Json first = client.post("/v1/checkouts", body).expect(201).json();
    shop.configure(file + "collect 0");
    shop.restart_all();
    CHECK(client.post("/v1/checkouts", body).json() == first);
    save(shop, R"({"deliveries": [{"name": "counter", "price": 0}]})");
    CHECK(client.post("/v1/checkouts", body).json() == first);
    client.post("/v1/checkouts", copies_of(1, 2, customer)).expect(422);
}

TEST_CASE("a checkout that has stored only its customer can be repeated under other settings",
          "[api][settings]") {
    const bool always = GENERATE(false, true);
    Shop shop({.settings = pay_later, .books = one_book});
    save(shop, always ? R"({"invoices": "on-request"})" : R"({"invoices": "always"})");
    const Client customer = shop.guest.new_key();
    // The frontend dies while the order server's answer is on its way.
    shop.set_round_trip("order-0", base::milliseconds(200));
    const Pending lost = customer.begin("POST", "/v1/checkouts", cart());
    shop.run_for(base::milliseconds(150));
    REQUIRE(!lost->has_value());
    shop.set_round_trip("order-0", base::milliseconds(1));
    shop.restart("frontend-0");
    save(shop, always ? R"({"invoices": "always"})" : R"({"invoices": "on-request"})");
    customer.post("/v1/checkouts", cart("{}", "other@mail.example")).expect(422);
    const Json made = customer.post("/v1/checkouts", cart()).expect(201).json();
    CHECK(customer.post("/v1/checkouts", cart()).json() == made);
    CHECK(shop.staff.get("/v1/orders/1").json("/invoices").as_array().size() == (always ? 1 : 0));
}

TEST_CASE("a checkout that a save overtakes counts for its e-mail address only if it is made, and only once",
          "[api][settings]") {
    Shop shop({.settings = pay_later + "mails-per-address-max = 2\n", .books = one_book});
    save(shop, "{}");
    shop.set_round_trip("order-0", base::milliseconds(200));
    const Pending overtaken = shop.guest.new_key().begin("POST", "/v1/checkouts", cart(copies_of(1, 2)));
    shop.run_for(base::milliseconds(50)); // the customer is on the way
    SECTION("the new settings need other data of the customer") {
        save(shop, R"({"invoices": "always"})");
        shop.wait(overtaken).expect(201);
    }
    SECTION("the new settings refuse it, and the catalog dies") {
        save(shop, R"({"copies_max": 1})");
        shop.set_round_trip("catalog-0", base::milliseconds(200));
        shop.run_for(base::milliseconds(875)); // the frontend looks for an earlier checkout with the key
        shop.kill("catalog-0");
        shop.wait(overtaken).expect(503);
        shop.restart("catalog-0");
        check_out(shop).expect(201);
    }
    check_out(shop).expect(201);
    check_out(shop).expect(429);
}

TEST_CASE("a checkout that the owner opens ends purchases without payment at once", "[api][settings]") {
    Shop shop({.frontends = 2});
    const Client stranger = shop.guest.at("frontend-1");
    save(shop, R"({"name": "Still free"})");
    stranger.post("/buy?item=1").expect(200);
    for (const auto& [payments, status] :
         {std::pair(R"({"payments": ["later"]})", 401), {R"({"payments": []})", 403}}) {
        save(shop, merged(post_with("{}"), payments));
        stranger.post("/buy?item=1").expect(status);
        stranger.post("/v1/reservations", copies_of(1)).expect(status);
    }
    shop.staff.post("/buy?item=1").expect(200);
}

TEST_CASE("a host that has lost its Stripe key offers no cards", "[api][settings]") {
    Shop shop({.settings = pay_later + "payment = stripe\n"});
    save(shop, "{}");
    shop.configure(pay_later);
    shop.restart_all();
    shop.guest.get("/v1/shop").expect(200, R"({"checkout": {"payments": ["later"]}})");
    check_out(shop, cart(R"({"payment": "stripe"})")).expect(400);
    shop.peer.get("/v1/status").expect(200, R"({"lacks_stripe": true})");
}

TEST_CASE("a frontend that is cut off shows no old price", "[api][settings]") {
    Shop shop({.frontends = 2, .settings = pay_later});
    const Client stranger = shop.guest.at("frontend-1");
    stranger.get("/v1/shop").expect(200);
    shop.cut_off("frontend-1");
    save(shop, post_with("{}"));
    stranger.get("/v1/shop").expect(503);
    quote(stranger).expect(503);
    stranger.get("/").expect(503);
}

TEST_CASE("a mail has the seller of its order, and today's bank details", "[api][settings]") {
    Shop shop({.settings = pay_later + "seller = First Ltd\n" + mail_keys});
    check_out(shop, cart("{}", "first@mail.example")).expect(201);
    save(shop, merged(post_with(R"({"tracking_url": "https://post.example/{tracking}"})"),
                      R"({"seller": ["Second Ltd"], "phone": "0123 456"})"));
    check_out(shop, cart("{}", "second@mail.example")).expect(201);
    save(shop, merged(post_with(R"({"name": "van"})"),
                      R"({"seller": ["Third Ltd"], "bank_details": ["New Bank"]})"));
    for (const int order : {1, 2})
        shop.staff.post(filled("/v1/orders/$/shipment", order), R"({"tracking": "A/1"})").expect(200);
    shop.run_until([&] { return shop.outside.mails.size() == 4; });
    CHECK_THAT(shop.outside.mails_to("first@mail.example").back().text, Catch::Contains("First Ltd"));
    for (const char* text : {"Second Ltd", "0123 456", "New Bank", "https://post.example/A%2F1"})
        CHECK_THAT(shop.outside.mails_to("second@mail.example").back().text, Catch::Contains(text));
}

TEST_CASE("the checks of mail and Stripe say what is wrong", "[api][settings]") {
    Shop shop;
    const auto check = [&](const std::string& route, std::string_view code) {
        shop.staff.post("/v1/settings/" + route).expect(200, filled(R"({"code": $})", code));
    };
    check("test-mail", "not-configured");
    check("stripe-check", "not-configured");
    shop.configure(pay_later + "payment = stripe\n" + mail_keys);
    shop.restart_all();
    check("stripe-check", "live");
    check("test-mail", "no-recipient");
    shop.staff.post("/v1/settings/test-mail", R"({"to": "nobody"})").expect(400);
    save(shop, R"({"email": "owner@books.example"})");
    check("test-mail", "sent");
    CHECK(shop.outside.mails_to("owner@books.example").size() == 1);
    for (const int status : {0, 535}) {
        shop.outside.mail_server = [status](const std::string&) { return outside::Reply{status}; };
        shop.outside.stripe_failure = outside::Reply{status == 0 ? 0 : 401};
        check("stripe-check", status == 0 ? "unreachable" : "refused");
        check("test-mail", status == 0 ? "unreachable" : "refused");
    }
}

TEST_CASE("a sample quote shows the effect of settings, and saves nothing", "[api][settings]") {
    Shop shop;
    const auto sample = [&](const std::string& query) {
        return shop.staff.post("/v1/settings/sample-quote?" + query, R"({"prices": "without-tax",
            "deliveries": [{"name": "locker", "price": 300}, {"name": "pickup", "price": 100},
                           {"name": "post", "price": 450, "countries": ["US"]}],
            "taxes": [{"class": "books", "rate": "6.25"}, {"class": "books", "rate": "0", "countries": ["*"]},
                      {"class": "books", "rate": "6.25", "countries": ["US-MA"], "shipping": false},
                      {"class": "gifts", "rate": "10"}]})");
    };
    sample("cost=1800").expect(200, R"({"total": 2019})");
    sample("country=US&state=MA").expect(200, R"({"total": 2363})");
    sample("country=US&state=NH").expect(200, R"({"total": 2250})");
    sample("cost=1000&class=gifts").expect(200, R"({"total": 1210})");
    sample("country=DE").expect(404);
    sample("country=US").expect(400);
    sample("cost=1000000001").expect(400);
    shop.staff.post("/v1/settings/sample-quote", R"({"prices": "low"})").expect(400);
    shop.staff.get("/v1/settings").expect(200, R"({"version": 0, "prices": "with-tax"})");
}

} // namespace bookstore::api::settings_test
