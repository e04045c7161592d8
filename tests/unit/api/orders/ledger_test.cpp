/// \file
/// Reports and the ledger. Needs the program hledger.
#include <cstdio>

#include <catch2/catch.hpp>

#include <bookstore/platform/record/json_reader.hpp>

#include "bookstorectl/orders/export_ledger.hpp"
#include "unit/api/counter.hpp"
#include "unit/cluster/config_fixture.hpp"

namespace bookstore::api::ledger_test {

const std::string settings =
    pay_later +
    "payment = stripe\ndelivery = post 3.90 IT\ntax = books 10 IT\nseller = Markt 1\ntax-number = DE1\n";
const std::string books = R"({"id": 1, "title": "A book", "topic": "t", "cost": 1070, "stock": 9000}
    {"id": 2, "title": "A map", "topic": "t", "cost": 1190, "stock": 9000, "tax_class": "gifts"})";
const std::string report = "/v1/reports/sales?from=2026-01-31&to=2027-03-01&by=";

std::string cart_to(const std::string& country, std::string_view changes = "{}") {
    Json body = parse(cart(changes));
    body.at("customer").at("address").at("country") = country;
    return filled("$", body);
}

/// Returns the order's path. A checkout with Stripe is paid.
std::string place(Shop& shop, const std::string& body) {
    const Client staff = shop.staff.repeating();
    Answer checkout = staff.new_key().post("/v1/checkouts", body).expect(201);
    if (checkout.text("/status") == "open") {
        const std::string url = checkout.text("/payment_url");
        REQUIRE(shop.outside.stripe.pay(url.substr(url.rfind('/') + 1), shop.now()));
        shop.run_until([&] {
            checkout = staff.get(filled("/v1/checkouts/$", checkout.number("/checkout")));
            return checkout.text("/status") == "ordered";
        });
    }
    return filled("/v1/orders/$", checkout.number("/order"));
}

std::string hledger(const std::string& journal, const std::string& arguments) {
    const cluster::TemporaryFile file(journal);
    // NOLINTNEXTLINE(bugprone-command-processor): the test writes the whole command
    FILE* pipe = ::popen(("hledger -f journal:" + file.name() + " " + arguments + " 2>&1").c_str(), "r");
    REQUIRE(pipe != nullptr);
    std::string output;
    for (int c = std::fgetc(pipe); c != EOF; c = std::fgetc(pipe))
        output += static_cast<char>(c);
    CAPTURE(arguments, output);
    REQUIRE(::pclose(pipe) == 0);
    return output;
}

/// In the smallest unit.
std::int64_t balance(const std::string& journal, const std::string& query) {
    std::string total = hledger(journal, "balance -O csv " + query);
    total.erase(0, total.rfind("\",\"") + 3);
    std::erase(total, '.');
    return std::stoll(total);
}

std::string exported(Shop& shop) {
    ctl::HledgerWriter writer;
    std::string journal;
    for (std::optional after = roles::LedgerTransaction::before_all; after;) {
        const Answer answer = shop.staff.repeating().get(filled("/v1/ledger?after=$", *after)).expect(200);
        const auto page =
            record::parse_json<roles::LedgerPage>(answer.response.body, record::Source::own).value.value();
        for (const roles::LedgerTransaction& transaction : page.transactions)
            journal += writer.text_of(transaction);
        after = page.next;
    }
    return journal;
}

TEST_CASE("reports divide by country and method, and name the share of tests", "[api][ledger]") {
    Shop shop({.settings = settings, .books = books, .stripe_key = "sk_test_stand_in"});
    const std::string corrected = place(shop, cart_to("DE"));
    shop.staff.post(corrected + "/payment", R"({"method": "cash"})").expect(200);
    shop.staff.get(report + "country")
        .expect(200, R"({"rows": [{"country": "DE", "rate": "7", "tax": 96}], "test": null})");
    shop.staff.patch(corrected + "/customer", R"({"address": {"country": "AT"}})").expect(200);
    place(shop, cart_to("IT", R"({"payment": "stripe"})"));
    shop.staff.get(report + "country&test=true").expect(200, R"({"rows": [
        {"country": "AT", "rate": "10", "copies": 1, "takings": 1460, "tax": 133},
        {"country": "IT", "rate": "10", "copies": 1, "takings": 1460, "tax": 133}],
        "test": {"takings": 1460}, "total": {"takings": 2920}})");
    shop.staff.get(report + "tax&test=true").expect(200, R"({"rows": [{"rate": "10", "takings": 2920}]})");

    REQUIRE(shop.outside.stripe.dispute("pi_test_1", "lost", shop.now()));
    shop.settle();
    CHECK(shop.staff.get(report + "method&format=csv&test=true").response.body.substr(3) ==
          "method,copies,takings,refunds,tax,currency\r\ncash,1,14.60,0.00,1.33,EUR\r\nstripe,1,14.60,14.60,"
          "0.00,EUR\r\n");
}

TEST_CASE("reports and the ledger keep the currency of each order", "[api][ledger]") {
    Shop shop({.settings = settings, .books = books});
    shop.staff.post(place(shop, cart()) + "/payment").expect(200);
    shop.configure("[shop]\ncurrency = JPY\n[checkout]\npayment = later\ndelivery = post 400 DE");
    shop.restart_all();
    shop.staff.get(report + "tax").expect(200, R"({"currency": "EUR", "total": {"takings": 1460}})");
    shop.staff.repeating().post(place(shop, cart()) + "/payment").expect(200);
    shop.staff.get(report + "tax")
        .expect(200, R"({"currency": "JPY", "other_currencies": ["EUR"], "total": {"takings": 1470}})");
    shop.staff.get(report + "book&currency=EUR")
        .expect(200, R"({"decimals": 2, "total": {"takings": 1460}})");
    CHECK_THAT(shop.staff.get(report + "tax&format=csv").response.body,
               Catch::EndsWith("currency\r\nnone,1,1470,0,0,JPY\r\n7,1,14.60,0.00,0.96,EUR\r\n"));
    CHECK_THAT(hledger(exported(shop), "balance --strict bank"),
               Catch::Contains("14.60 EUR") && Catch::Contains("1470 JPY"));
}

TEST_CASE("the ledger has the days of the shop's time zone", "[api][ledger]") {
    Shop shop({.settings = "[shop]\ntime-zone = Pacific/Auckland"});
    shop.staff.post("/v1/orders", copies_of(1)).expect(201);
    shop.staff.get("/v1/ledger?from=2026-02-01&to=2026-02-01")
        .expect(200, R"({"transactions": [{"day": "2026-02-01", "order": 1}]})");
    for (const std::string query : {"to=2026-01-31", "from=2026-02-02", "after=1000"})
        shop.staff.get("/v1/ledger?" + query).expect(200, R"({"transactions": [], "next": null})");
    for (const std::string query : {"to=2026-02-30", "from=", "after=1x", "from=2026-02-02&to=2026-02-01"})
        shop.staff.get("/v1/ledger?" + query).expect(400);
    shop.staff.get(report + "day&currency=euro").expect(400);
    shop.guest.get("/v1/ledger").expect(401);
}

TEST_CASE("no text becomes a posting", "[api][ledger]") {
    const std::string text = "x\n    assets:cash  5 EUR ; date:tomorrow\ninclude /nowhere";
    const std::string journal =
        ctl::HledgerWriter().text_of({.day = "2026-01-01",
                                      .type = text,
                                      .payment_id = text,
                                      .currency = "KWD",
                                      .postings = {{{"assets:bank", 1'500}}, {{"income:" + text, -1'500}}}});
    CHECK(balance(journal, "--strict ^assets") == 1'500);
}

TEST_CASE("the lists of work follow the changes of orders", "[api][ledger]") {
    Shop shop({.settings = settings, .books = books});
    const auto lists = [&] {
        std::string all;
        for (const std::string query :
             {"needs=payment", "needs=packing&sort=newest", "flagged=true", "payment=unpaid"})
            all += each(shop.staff.all("/v1/orders?limit=1&" + query, "orders"), "order");
        return all;
    };
    const std::string posted = place(shop, cart()),
                      collected = place(shop, cart(R"({"delivery": "pickup"})"));
    CHECK(lists() == "[1,2][2][][1,2]");
    shop.staff.post(posted + "/payment", R"({"amount": 9000})").expect(200);
    CHECK(lists() == "[2][2,1][1][2]");
    shop.staff.remove(posted + "/payment").expect(200);
    shop.staff.post(collected + "/cancellation").expect(200);
    CHECK(lists() == "[1][][][1,2]");
}

TEST_CASE("the ledger does not change how the journal that includes it is read", "[api][ledger]") {
    Shop shop({.settings = settings, .books = books});
    const std::string order = place(shop, cart());
    shop.staff.post(order + "/invoices").expect(201);
    shop.staff.post(order + "/adjustments", R"({"item": 1, "amount": -107})").expect(201);
    const cluster::TemporaryFile ledger(exported(shop));
    const std::string own = "include journal:" + ledger.name() +
                            "\n\n2026-02-01 rent\n    expenses:rent  500,00 EUR\n    assets:bank\n";
    CHECK_THAT(hledger(own, "balance -N expenses:rent"),
               Catch::Matches(R"(\s*500[.,]00 EUR\s+expenses:rent\s*)"));
    CHECK(balance(exported(shop), "receivable tag:invoice=2026-0001") == 1'460);
    CHECK(balance(exported(shop), "receivable tag:invoice=2026-0002") == -107);
}

const std::string in_massachusetts = R"({"prices": "without-tax",
    "deliveries": [{"name": "post", "price": 500, "countries": ["US"]}],
    "taxes": [{"class": "books", "rate": "0"}, {"class": "gifts", "rate": "0"},
              {"class": "books", "rate": "6.25", "countries": ["US-MA"], "shipping": false},
              {"class": "gifts", "rate": "7", "countries": ["US-MA"]}]})";

/// The work of a shop at random. The shop may refuse a step.
struct Year {
    Shop shop{{.catalogs = 3, .orders = 3, .settings = settings, .books = books}};
    const Client staff = shop.staff.repeating();
    bool in_us = false;
    outside::StripeStandIn& stripe = shop.outside.stripe;
    base::Random random{Catch::rngSeed()};
    std::vector<std::string> orders;

    std::string any(std::initializer_list<const char*> texts) {
        return texts.begin()[random.below(texts.size())];
    }

    std::string sell(const std::string& payment) {
        const std::string lines =
            filled(R"({"lines": [{"item": 1, "quantity": $}, {"item": 2}], "payment": $})",
                   1 + random.below(3), payment);
        Json body = parse(cart_to(in_us ? "US" : any({"DE", "DE", "AT", "IT"}), lines));
        if (in_us)
            body.at("customer").at("address").as_object()["state"] = any({"MA", "Massachusetts", "NH"});
        return place(shop, filled("$", body));
    }

    void change(const std::string& order) {
        const std::uint64_t amount = 1 + random.below(3'000);
        const std::vector<std::array<std::string, 3>> steps{
            {"POST", "/payment", ""},
            {"POST", "/payment",
             filled(R"({"amount": $, "method": $})", amount, any({"bank", "cash", "card"}))},
            {"DELETE", "/payment", ""},
            {"POST", "/shipment", ""},
            {"POST", "/cancellation", ""},
            {"POST", "/invoices", "{}"},
            {"POST", "/returns", copies_of(1)},
            {"POST", "/returns", copies_of(2, 1, R"({"refund": 1190})")},
            {"POST", "/returns", filled(R"({"lines": [], "refund": $})", amount)},
            {"POST", "/cancellation", R"({"refund": "later"})"},
            {"POST", "/invoices", R"({"replace": true})"},
            {"POST", "/adjustments", filled(R"({"item": 1, "amount": -$})", 1 + amount / 10)},
            {"POST", "/adjustments", R"({"write_off": true})"},
            {"PATCH", "/customer",
             in_us ? filled(R"({"address": {"state": $}})", any({"MA", "NH"}))
                   : R"({"address": {"country": "AT"}})"}};
        const auto& [method, path, body] = steps[random.below(steps.size())];
        if (const Answer answer = staff.new_key().send(method, order + path, body); answer.status() >= 300)
            answer.expect(409);
    }

    void act_at_stripe(const std::string& order) {
        const Answer shown = staff.get(order);
        if (shown.text("/payment_method") != "stripe") return;
        const auto session = stripe.find(shown.text("/payment_id")).value();
        if (!session.refunds.empty() && random.below(2) == 0)
            stripe.fail_refund(session.id, session.refunds.back().id, shop.now());
        else if (session.dispute.empty() && random.below(2) == 0)
            stripe.dispute(session.id, any({"lost", "won"}), shop.now());
        else
            stripe.refund(session.id, 300, shop.now());
    }

    void work(bool with_kill) {
        const auto recent = [&] {
            return orders[orders.size() - 1 - random.below(std::min<std::size_t>(orders.size(), 8))];
        };
        for (const std::string payment : {"later", "stripe"})
            orders.push_back(sell(payment));
        act_at_stripe(recent());
        const std::string victim = with_kill ? shop.leader(any({"catalog", "order"})) : "";
        for (int step = 0; step < 8; ++step) {
            change(recent());
            if (with_kill && step == 4) shop.kill(victim);
        }
        if (with_kill) shop.restart(victim);
        staff.get(report + "book").expect(200); // stored sums must follow the later sales
        shop.run_for(base::seconds(2));
    }

    /// The restore loses a refund, which the staff repeats, and two orders. The shop keeps the rest of one
    /// payment.
    void lose_a_day() {
        const std::string order = sell("stripe"), refund = copies_of(1, 1, R"({"refund": 1070})");
        shop.back_up();
        staff.new_key().post(order + "/returns", refund).expect(201);
        const std::string kept =
            staff.new_key().post(sell("stripe") + "/returns", refund).text("/payment_id");
        const std::string given_back = staff.get(sell("stripe")).text("/payment_id");
        shop.run_for(base::seconds(5));
        shop.restore();
        staff.new_key().post(order + "/returns", refund).expect(201);
        shop.run_until([&] { return staff.get("/v1/payments").json("/payments").as_array().size() == 2; });
        staff.post("/v1/payments/" + kept + "/settlement").expect(200);
        staff.post("/v1/payments/" + given_back + "/refund").expect(200);
        shop.run_for(base::seconds(5));
        CHECK(stripe.find(staff.get(order).text("/payment_id")).value().refunds.size() == 1);
    }
};

TEST_CASE_METHOD(Year, "after a year with kills and a restore, hledger agrees with Stripe and the reports",
                 "[api][ledger][year][heavy]") {
    INFO("replay: unit_retail [year] --rng-seed " << Catch::rngSeed());
    in_us = GENERATE(false, true);
    if (in_us) staff.patch("/v1/settings", in_massachusetts).expect(200);
    const int stride = std::getenv("TEST_ALL") != nullptr ? 1 : 28;
    for (int day = 0; day < 365; day += stride) {
        work(day % 28 == 0);
        if (day == 168) lose_a_day();
        shop.skip(std::chrono::days(stride));
    }
    shop.run_for(base::seconds(30));
    const std::string journal = exported(shop);
    hledger(journal, "check --strict ordereddates");
    CHECK(balance(journal, "assets:stripe") == stripe.balance("eur"));

    const auto net = [](const Json& row) {
        return row.at("takings").as_int64() - row.at("refunds").as_int64();
    };
    const Json methods = staff.get(report + "method").json();
    CHECK(balance(journal, "assets not:receivable") == net(methods.at("total")));
    for (const Json& row : methods.at("rows").as_array())
        CHECK(balance(journal, "assets:" + std::string(row.at("method").as_string())) == net(row));
    for (const std::string by : {"day", "tax", "country", "book"})
        CHECK(staff.get(report + by).json("/total") == methods.at("total"));
    const Json all = staff.all("/v1/orders?limit=1000", "orders");
    std::int64_t receivable = 0;
    for (const Json& order : all.as_array())
        receivable += order.at("balance").as_int64();
    CHECK(balance(journal, "receivable") == receivable);

    // Once all orders are invoiced, their papers have the ledger's tax.
    for (const Json& order : all.as_array())
        if (order.at("status") != "cancelled")
            staff.post(filled("/v1/orders/$/invoices", order.at("order"))).expect(201);
    std::int64_t tax = 0;
    const Json papers = staff.all("/v1/invoices?limit=7", "invoices");
    for (const Json& paper : papers.as_array())
        for (const Json& part : paper.at("tax").as_array())
            tax += part.at("amount").as_int64();
    CHECK(balance(journal, "liabilities:tax") == -tax);
    if (in_us) CHECK(balance(journal, "liabilities:tax:US-MA") == -tax);
}

TEST_CASE("the ledger follows a busy shop before a report asks for it", "[api][ledger]") {
    Shop shop({.settings = counter::settings});
    shop.staff.patch("/v1/books/1", R"({"stock": 10000})").expect(200);
    const auto virtual_ms_of_report_after = [&](base::Duration pause) {
        for (int round = 0; round < 4; ++round) {
            std::vector<Pending> sales(50);
            for (Pending& sale : sales)
                sale = shop.staff.new_key().begin(
                    "POST", "/v1/sales", R"({"lines": [{"item": 1}], "payments": [{"method": "cash"}]})");
            for (const Pending& sale : sales)
                shop.wait(sale).expect(201);
        }
        shop.run_for(pause);
        const base::WallTime began = shop.now();
        shop.staff.get("/v1/reports/sales?from=2026-01-31&to=2026-01-31&by=method").expect(200);
        return static_cast<std::int64_t>(shop.now()) - static_cast<std::int64_t>(began);
    };
    const std::int64_t behind = virtual_ms_of_report_after(base::milliseconds(200));
    // The one check in this pause counts the sales.
    CHECK(virtual_ms_of_report_after(base::seconds(5)) + 1 < behind);
}

TEST_CASE("the ledger follows during a rush", "[api][ledger][heavy]") {
    Shop shop({.settings = counter::settings});
    shop.staff.patch("/v1/books/1", R"({"stock": 100000})").expect(200);
    const auto virtual_ms_of_report = [&] {
        const base::WallTime began = shop.now();
        shop.staff.get("/v1/reports/sales?from=2026-01-31&to=2026-01-31&by=method").expect(200);
        return static_cast<std::int64_t>(shop.now()) - static_cast<std::int64_t>(began);
    };
    const auto sell = [&](int rounds, base::Duration pause) {
        for (int round = 0; round < rounds; ++round) {
            std::vector<Pending> sales(70);
            for (Pending& sale : sales)
                sale = shop.staff.new_key().begin(
                    "POST", "/v1/sales", R"({"lines": [{"item": 1}], "payments": [{"method": "cash"}]})");
            shop.run_for(pause);
            for (const Pending& sale : sales)
                shop.wait(sale).expect(201);
        }
    };
    sell(25, {});
    const std::int64_t five_seconds_behind = virtual_ms_of_report();
    sell(60, base::milliseconds(200)); // 350 sales a second, each with several entries
    CHECK(virtual_ms_of_report() < five_seconds_behind);
}

} // namespace bookstore::api::ledger_test
