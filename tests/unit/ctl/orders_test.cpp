// The commands for orders, sales and payments, against a fake frontend.
#include <catch2/catch.hpp>

#include "unit/ctl/fake_shop.hpp"

namespace bookstore::ctl::orders_test {
namespace {

using Arguments = std::vector<std::string>;

/// The customer's texts try to clear the screen, forge a line and reverse the text.
const std::string hostile_customer =
    R"("customer":{"name":"A\u001b[2J","email":"a@example.org","address":)"
    R"({"line1":"Weg 1\nPaid.","city":"Ulm\u202e","postal_code":"89073","country":"DE"}},)"
    R"("address_lines":["Weg 1\nPaid.","89073 Ulm\u202e","Germany"])";

std::string checkout_order(int number, const std::string& members, int returned = 0) {
    return R"({"order":)" + std::to_string(number) +
           R"(,"key":"secret-key","at":"2026-01-31T23:30:00.000Z","lines":[{"item":2,"title":"Tides",)"
           R"("quantity":2,"cost":750,"returned":)" +
           std::to_string(returned) +
           R"(}],"total":1890,"payment_method":"later","delivery":"post","shipping":390,)"
           R"("tax":[{"rate":"7","amount":124}],)" +
           members + "}";
}

const std::string unpaid_order = checkout_order(
    12, R"("status":"open","payment":"unpaid","pay_by":"2026-02-14T23:30:00.000Z",)" + hostile_customer);

FakeShop::Handler always_json(std::string body) {
    return [body = std::move(body)](const http::Request&) { return http::json_response(body); };
}

std::size_t changes_sent(const FakeShop& shop) {
    auto requests = shop.requests();
    return std::erase_if(requests,
                         [](const http::Request& request) { return request.verb != http::Verb::get; });
}

std::string last_request(const FakeShop& shop) {
    const http::Request request = shop.requests().back();
    return std::string(to_string(request.verb)) + " " + request.target + " " + request.body;
}

TEST_CASE("an order shows its state, and a customer's text stays text", "[ctl][orders]") {
    const FakeShop shop(always_json(unpaid_order));
    CHECK(at(shop.address(), {"order", "12"}).out == "Order 12  2026-01-31 23:30:00 UTC  key secret-key\n"
                                                     "  state     open, unpaid\n"
                                                     "  payment   later\n"
                                                     "  pay by    2026-02-14 23:30:00 UTC\n"
                                                     "  delivery  post\n"
                                                     "  customer  A?[2J, Weg 1?Paid., 89073 Ulm?, Germany\n"
                                                     "  e-mail    a@example.org\n"
                                                     "ITEM  TITLE             PRICE  COPIES  AMOUNT\n"
                                                     "   2  Tides              7.50       2   15.00\n"
                                                     "      shipping                           3.90\n"
                                                     "----  ----------------  -----  ------  ------\n"
                                                     "      total                             18.90\n"
                                                     "      includes 7 % tax                   1.24\n");
}

TEST_CASE("an order shows returns, failed refunds, disputes and an erasure", "[ctl][orders]") {
    const FakeShop shop(always_json(checkout_order(
        12,
        R"("status":"completed","payment":"paid","refunded":750,"dispute":"lost","refunds":)"
        R"([{"id":"8","amount":750},{"id":"9","amount":100,"failed":true}],"flags":["refund_failed"])",
        1)));
    const std::string out = at(shop.address(), {"order", "12"}).out;
    for (const char* part : {"completed, paid, returns, partly refunded, refund failed, dispute lost\n",
                             "  dispute   lost\n", "  refund    1.00 did not reach the customer\n",
                             "  customer  (erased, or not given)\n", "Tides (1 returned)", "  refunded  "})
        CHECK_THAT(out, Catch::Contains(part));
}

TEST_CASE("a reduced order shows its new total, and not the tax of the former one", "[ctl][orders]") {
    const FakeShop shop(always_json(checkout_order(12, R"("status":"open","reduced_total":1140)", 1)));
    CHECK_THAT(at(shop.address(), {"order", "12"}).out,
               Catch::Contains(" -7.50\n") && Catch::EndsWith(" 11.40\n") && !Catch::Contains("% tax"));
}

TEST_CASE("an order keeps its currency, also for the amounts that the staff types", "[ctl][orders]") {
    const FakeShop shop(always_json(checkout_order(
        12, R"("status":"open","payment":"paid","currency":"JPY","balance":-1100,"test":true)")));
    CHECK_THAT(at(shop.address(), {"paid", "12", "--amount=500"}).out,
               Catch::Contains("open, paid, test\n") && Catch::Contains("the shop owes") &&
                   Catch::EndsWith(" 1,100\n"));
    CHECK(last_request(shop) == R"(POST /v1/orders/12/payment {"amount":500})");
}

TEST_CASE("papers are the shop's, and cannot control the terminal", "[ctl][orders]") {
    const FakeShop shop([](const http::Request& request) {
        return http::text_response(std::string(request.header("Accept").value_or("")) + "\n\f\x1b[2J");
    });
    CHECK(at(shop.address(), {"slip", "12"}).out == "text/plain\n\f?[2J");
    CHECK_THAT(at(shop.address(), {"invoice", "12", "--show=2027-0002", "--format=html"}).out,
               !Catch::Contains("text/plain"));
    CHECK(last_request(shop) == "GET /v1/orders/12/papers/2027-0002 ");
}

TEST_CASE("each change to an order is one request", "[ctl][orders]") {
    const FakeShop shop(always_json(unpaid_order));
    const std::vector<std::pair<Arguments, std::string>> changes{
        {{"paid", "12"}, "POST /v1/orders/12/payment {}"},
        {{"ship", "12", "--tracking=\"1Z\""}, R"(POST /v1/orders/12/shipment {"tracking":"\"1Z\""})"},
        {{"cancel", "12", "--reason=twice"}, R"(POST /v1/orders/12/cancellation {"reason":"twice"})"},
        {{"cancel", "12", "--no-restock"}, R"(POST /v1/orders/12/cancellation {"restock":false})"},
        {{"return", "12"}, "POST /v1/orders/12/returns {}"},
        {{"return", "12", "2:3", "5", "7x2", "--refund=7.50", "--no-restock"},
         R"(POST /v1/orders/12/returns {"restock":false,"lines":[{"item":2,"quantity":3},{"item":5,"quantity":1},)"
         R"({"item":7,"quantity":2}],"refund":750})"},
        {{"return", "12", "--money-only", "--refund=3,90"},
         R"(POST /v1/orders/12/returns {"lines":[],"refund":390})"},
        {{"return", "12", "--line=2:3,1", "--refund=later"},
         R"(POST /v1/orders/12/returns {"lines":[{"line":2,"quantity":3},{"line":1,"quantity":1}],"refund":"later"})"},
        {{"adjust", "12", "--line=2", "--amount=1.00"},
         R"(POST /v1/orders/12/adjustments {"line":2,"amount":-100})"},
        {{"adjust", "12", "2", "--tax-class=goods"},
         R"(POST /v1/orders/12/tax-class {"tax_class":"goods","item":2})"},
        {{"customer", "12", "name=A=B", "line2=", "city=Ulm"},
         R"(PATCH /v1/orders/12/customer {"name":"A=B","address":{"line2":null,"city":"Ulm"}})"},
        {{"erase", "12"}, "DELETE /v1/orders/12/customer?keep=invoices "},
        {{"erase", "12", "--with-invoices"}, "DELETE /v1/orders/12/customer "}};
    for (const auto& [arguments, request] : changes) {
        CHECK_THAT(at(shop.address(), arguments).out, Catch::StartsWith("Order 12 "));
        CHECK(last_request(shop) == request);
    }
    CHECK(changes_sent(shop) == changes.size());
}

TEST_CASE("a doubtful change or question is not sent", "[ctl][orders]") {
    const FakeShop shop(always_json(unpaid_order));
    for (const Arguments& arguments :
         std::vector<Arguments>{{"paid", "0"},
                                {"erase", "1/../2"},
                                {"return", "12", "2:0"},
                                {"return", "12", "--refund=500"},
                                {"return", "12", "--refund=5.5"},
                                {"return", "12", "--refund=-0.50"},
                                {"return", "12", "--money-only"},
                                {"return", "12", "2", "--money-only", "--refund=1.00"},
                                {"customer", "12", "fax=1"},
                                {"paid", "12", "--amount=10"},
                                {"paid", "12", "--undo", "--amount=1.00"},
                                {"ship", "12", "--correct"},
                                {"sell", "name=Ann"},
                                {"slip"},
                                {"return", "12", "2", "--line=1"},
                                {"return", "12", "--line="},
                                {"adjust", "12", "--amount=1.00"},
                                {"adjust", "12", "2", "--line=1", "--amount=1.00"},
                                {"adjust", "12", "shipping", "--tax-class=goods"},
                                {"counter", "2"},
                                {"counter", "2", "--pay=cash:10"},
                                {"counter", "2@9", "--pay=cash"},
                                {"export", "ledger", "--supply"},
                                {"invoice", "12", "--format=pdf"},
                                {"customer", "12", "name"},
                                {"customer", "12", "city=A", "city=B"},
                                {"orders", "--status=new"},
                                {"orders", "--limit=100001"},
                                {"sales", "--by=week"},
                                {"sales", "--format=xlsx"},
                                {"payments", "refund"},
                                {"payments", "keep", "pi_1"}}) {
        INFO(arguments.back());
        CHECK(at(shop.address(), arguments).status == 2);
    }
    CHECK(changes_sent(shop) == 0);
}

TEST_CASE("a return is repeated with its key, and names the key when nobody answers", "[ctl][orders]") {
    const FakeShop busy([](const http::Request&) { return http::problem(503, "Later."); });
    const FakeShop good(always_json(unpaid_order));
    CHECK(at(busy.address() + "," + good.address(), {"return", "12"}).status == 0);
    const http::Request first = busy.requests().at(0), second = good.requests().at(0);
    REQUIRE(first.header("Idempotency-Key").has_value());
    CHECK(first.header("Idempotency-Key") == second.header("Idempotency-Key"));

    const Ran ran = at(busy.address(), {"return", "12", "--key=r-1", "--timeout=2"});
    CHECK(ran.status == 1);
    CHECK_THAT(ran.err, Catch::Contains("repeat it with --key=r-1"));
}

TEST_CASE("a refused change shows the shop's reason", "[ctl][orders]") {
    const FakeShop shop(
        [](const http::Request&) { return http::problem(409, "It is shipped.", "order-state"); });
    for (const char* command : {"cancel", "erase"}) {
        const Ran ran = at(shop.address(), {command, "12"});
        CHECK(ran.status == 1);
        CHECK(ran.out + ran.err == "bookstorectl: It is shipped.\n");
    }
}

TEST_CASE("the list of orders continues after short pages", "[ctl][orders]") {
    const FakeShop shop([](const http::Request& request) {
        if (!request.parameter("after")) return http::json_response(R"({"orders":[],"next":20})");
        return http::json_response(
            R"({"orders":[)" + checkout_order(13, R"("status":"cancelled","payment":"unpaid")") + "," +
            checkout_order(12, R"("status":"open","payment":"unpaid","due":650,)" + hostile_customer) +
            R"(],"next":12})");
    });
    const Ran ran = at(shop.address(), {"orders", "--unpaid", "--email=a+b@example.org", "--limit=1"});
    CHECK(ran.out == "ORDER  PLACED                   STATE         DELIVERY   DUE  CUSTOMER\n"
                     "   12  2026-01-31 23:30:00 UTC  open, unpaid  post      6.50  A?[2J\n");
    CHECK_THAT(ran.err, Catch::Contains("--after=12"));
    CHECK(last_request(shop) ==
          "GET /v1/orders?sort=newest&limit=1&email=a%2Bb%40example.org&payment=unpaid&after=20 ");
    CHECK_THAT(at(shop.address(), {"orders"}).err, Catch::Contains("the pages do not advance"));
}

TEST_CASE("sales are a table, or the shop's own file", "[ctl][orders]") {
    const FakeShop shop([](const http::Request& request) {
        if (request.parameter("format")) return http::text_response("day,rate\r\n");
        return http::json_response(
            R"({"from":"2026-02-01","to":"2026-02-10","by":"book","currency":"EUR","rows":[{"item":2,)"
            R"("title":"Tides\u001b","copies":-1,"takings":150000,"refunds":750,"tax":98}],)"
            R"("shipping":{"copies":0,"takings":390,"refunds":0,"tax":26},)"
            R"("total":{"copies":-1,"takings":150390,"refunds":750,"tax":124}})");
    });
    CHECK(at(shop.address(), {"sales", "--to=2026-02-10", "--by=book"}).out ==
          "Sales from 2026-02-01 to 2026-02-10, in EUR\n"
          "BOOK        COPIES   TAKINGS  REFUNDS   TAX\n"
          "Tides? (2)      -1  1,500.00     7.50  0.98\n"
          "shipping         0      3.90     0.00  0.26\n"
          "----------  ------  --------  -------  ----\n"
          "total           -1  1,503.90     7.50  1.24\n");
    CHECK(last_request(shop) == "GET /v1/reports/sales?from=2026-02-01&to=2026-02-10&by=book ");
    CHECK(at(shop.address(), {"sales", "--format=csv"}).out == "day,rate\r\n");
}

std::string stray_payment(int id) {
    return R"({"id":)" + std::to_string(id) + R"(,"at":"2026-01-31T12:00:00.000Z","payment_id":"pi_)" +
           std::to_string(id) + R"(","amount":500,"currency":"jpy","status":"unmatched","reason":"late"})";
}

TEST_CASE("payments without an order are listed over all pages, refunded and settled", "[ctl][orders]") {
    const FakeShop shop([](const http::Request& request) {
        if (request.verb == http::Verb::post) return http::json_response(stray_payment(7));
        const bool is_first = request.parameter("after") == "0";
        std::string payments = stray_payment(is_first ? 1 : 1'001);
        for (int id = 2; is_first && id <= 1'000; ++id)
            payments += "," + stray_payment(id);
        return http::json_response(R"({"payments":[)" + payments + "]}");
    });
    const std::string out = at(shop.address(), {"payments"}).out;
    CHECK(std::ranges::count(out, '\n') == 1'002);
    CHECK_THAT(out, Catch::EndsWith("pi_1001  2026-01-31 12:00:00 UTC  500 JPY  unmatched  late\n"));
    CHECK(last_request(shop) == "GET /v1/payments?after=1000 ");
    CHECK(at(shop.address(), {"payments", "refund", "pi_7"}).status == 0);
    CHECK(last_request(shop) == "POST /v1/payments/pi_7/refund ");
    CHECK(at(shop.address(), {"payments", "settle", "pi_7"}).status == 0);
    CHECK(last_request(shop) == "POST /v1/payments/pi_7/settlement ");
}

} // namespace
} // namespace bookstore::ctl::orders_test
