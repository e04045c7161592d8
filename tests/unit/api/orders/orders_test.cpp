/// \file
/// Lists and reports of orders in every state.
#include <map>

#include <catch2/catch.hpp>

#include "unit/api/counter.hpp"

namespace bookstore::api::orders_test {

/// Orders 1 to 6, one in each state, and an open reservation. The time zone is 14 hours ahead of UTC.
struct SixOrders {
    Shop shop{{.settings = pay_later + "[shop]\ntime-zone = Pacific/Kiritimati",
               .books = "id,title,topic,price,stock,tax_class\n"
                        "1,RPCs for Dummies,ds,10.70,1000,\n"
                        "2,\"=1+1, a calendar\",gifts,11.90,1000,gifts"}};
    const Client& staff = shop.staff;
    const std::string report = "/v1/reports/sales?from=2026-01-31&to=2026-02-02&by=";

    SixOrders() {
        const std::string pickup = R"({"delivery": "pickup"})";
        check_out(shop, cart(pickup, "Other@example.org")).expect(201);
        check_out(shop, cart(R"({"lines": [{"item": 1, "quantity": 2}, {"item": 2}]})")).expect(201);
        check_out(shop, cart(copies_of(1, 3, pickup))).expect(201);
        check_out(shop, cart(copies_of(2, 1, pickup), "other@example.org")).expect(201);
        for (const std::string step : {"2/payment", "3/shipment", "3/payment", "4/payment", "4/cancellation"})
            staff.post("/v1/orders/" + step).expect(200);
        staff.new_key().post("/v1/orders/3/returns", copies_of(1, 1, R"({"refund": 1070})")).expect(201);
        staff.post("/v1/orders", copies_of(2, 2)).expect(201);
        staff.new_key().post("/v1/orders/5/returns", copies_of(2, 1, R"({"restock": false})")).expect(201);
        staff.key("bought").post("/v1/reservations", copies_of(1)).expect(201);
        staff.post("/v1/orders", R"({"reservation": "bought"})").expect(201);
        staff.key("held").post("/v1/reservations", copies_of(1, 7)).expect(201);
    }
};

std::int64_t sum(const Json& rows, std::string_view name) {
    std::int64_t total = 0;
    for (const Json& row : rows.as_array())
        total += row.at(name).as_int64();
    return total;
}

/// The values of a column, each with a semicolon behind it.
std::string csv_column(const Answer& file, std::string_view name) {
    CHECK(file.response.content_type == "text/csv; charset=utf-8");
    std::string values, cell;
    std::optional<int> wanted;
    int column = 0;
    bool quoted = false;
    for (const char c : file.response.body) {
        if (c == '"') {
            quoted = !quoted;
        } else if (!quoted && (c == ',' || c == '\n')) {
            if (wanted == column) values += cell + ";";
            if (!wanted && cell == name) wanted = column;
            column = c == ',' ? column + 1 : 0;
            cell.clear();
        } else if (c != '\r') {
            cell += c;
        }
    }
    return values;
}

TEST_CASE_METHOD(SixOrders, "the list has each order as it is, and replicas leave out the customer",
                 "[api][orders]") {
    const Answer list = staff.get("/v1/orders").expect(200, R"({"orders": [
        {"status": "open", "payment": "unpaid"}, {"status": "open", "payment": "paid"},
        {"status": "completed", "payment": "paid"}, {"status": "cancelled", "payment": "paid"},
        {"status": "completed", "payment": null}, {"status": "completed", "payment": null}]})");
    CHECK(list.json("/orders/1/customer/address") == parse(home_address));
    Json orders = list.json("/orders");
    int number = 0;
    for (Json& order : orders.as_array()) {
        CHECK(staff.get(filled("/v1/orders/$", ++number)).json() == order);
        for (const char* name :
             {"customer", "gross_by_rate", "decimals", "paid", "reduced_total", "refundable", "actions",
              "address_lines", "delivery_label", "undoes", "due", "adjustable", "repayable", "refunded_to"})
            order.as_object().erase(name);
        for (Json& line : order.at("lines").as_array())
            line.as_object().erase("line");
    }
    CHECK(shop.peer.at("order-0").get("/v1/orders").json("/orders") == orders);
    CHECK(shop.peer.at("order-0").get("/v1/orders/3").json() == orders.at(2));
}

TEST_CASE_METHOD(SixOrders, "filters select orders on pages of any size, in both directions",
                 "[api][orders]") {
    const struct {
        std::string query, oldest_first, newest_first;
    } cases[] = {{"status=open", "[1,2]", "[2,1]"},
                 {"status=completed", "[3,5,6]", "[6,5,3]"},
                 {"status=cancelled", "[4]", "[4]"},
                 {"payment=unpaid", "[1]", "[1]"},
                 {"status=open&payment=paid", "[2]", "[2]"},
                 {"flagged=true", "[]", "[]"},
                 {"flagged=false", "[1,2,3,4,5,6]", "[6,5,4,3,2,1]"},
                 {"email=OTHER@example.org", "[1,4]", "[4,1]"},
                 {"email=other@example.org&status=open", "[1]", "[1]"},
                 {"email=nobody@example.org", "[]", "[]"}};
    for (const auto& one : cases) {
        for (const char* limit : {"&limit=1", "&limit=100"}) {
            const std::string target = "/v1/orders?" + one.query + limit;
            INFO(target);
            CHECK(each(staff.all(target, "orders"), "order") == one.oldest_first);
            CHECK(each(staff.all(target + "&sort=newest", "orders"), "order") == one.newest_first);
        }
    }
    CHECK(staff.get("/v1/orders?after=9223372036854775807").json() ==
          parse(R"({"orders": [], "next": null})"));
}

TEST_CASE_METHOD(SixOrders, "reports by day, tax and book have the same total", "[api][orders]") {
    const Json total = parse(R"({"copies": 7, "takings": 11570, "refunds": 2260, "tax": 958})");
    for (const std::string by : {"day", "tax", "book"}) {
        INFO(by);
        const Answer answer = staff.get(report + by);
        CHECK(answer.json("/total") == total);
        Json parts = answer.json("/rows");
        if (by == "book") parts.as_array().push_back(answer.json("/shipping"));
        for (const auto& figure : total.as_object())
            CHECK(sum(parts, figure.key()) == figure.value().as_int64());
    }
    staff.get(report + "tax").expect(200, R"({"rows": [
        {"rate": "7", "takings": 6671, "refunds": 1070, "tax": 366},
        {"rate": "19", "takings": 4899, "refunds": 1190, "tax": 592}]})");
    staff.get(report + "book").expect(200, R"({"shipping": {"takings": 390},
        "rows": [{"item": 1, "copies": 5}, {"item": 2, "copies": 2}]})");
    CHECK_THAT(staff.get("/v1/orders/6").text("/at"), Catch::StartsWith("2026-01-31T12:"));
    staff.get(report + "day").expect(200, R"({"rows": [
        {"orders": 0}, {"day": "2026-02-01", "orders": 5}, {"orders": 0}]})");
    staff.get("/v1/reports/sales?from=2001-01-01&to=2001-12-31&by=tax").expect(200, R"({"rows": []})");

    CHECK(csv_column(staff.get(report + "day&format=csv"), "tax") == "2.10;1.56;3.80;2.12;"); // by rate
    CHECK(csv_column(staff.get(report + "book&format=csv"), "title") ==
          "RPCs for Dummies;'=1+1, a calendar;shipping;");
}

TEST_CASE_METHOD(SixOrders, "lists and reports refuse strangers and wrong queries", "[api][orders][limits]") {
    shop.guest.get("/v1/orders").expect(401);
    shop.guest.get(report + "day").expect(401);
    for (const std::string query : {"status=paid", "payment=open", "sort=oldest", "flagged=1", "limit=0",
                                    "limit=1001", "after=x", "email=", "email=%ff", "customer=1"})
        staff.get("/v1/orders?" + query).expect(400);
    staff.get("/v1/orders?email=" + std::string(255, 'a')).expect(400);
    for (const std::string query :
         {"", "from=2026-12-01", "from=2020-01-01&to=2026-01-01", "from=2026-12-01&to=2026-12-01&by=week"})
        staff.get("/v1/reports/sales?" + query).expect(400);
}

TEST_CASE_METHOD(SixOrders, "the journal has no holes, and its deltas add up to the stock", "[api][orders]") {
    const Json entries = staff.all("/v1/journal?limit=1000", "entries");
    std::int64_t number = 0;
    std::map<std::int64_t, std::int64_t> stock;
    for (const Json& entry : entries.as_array()) {
        CHECK(entry.at("number").as_int64() == ++number);
        for (const Json& change : entry.at("stock").as_array())
            stock[change.at("item").as_int64()] += change.at("delta").as_int64();
    }
    CHECK(stock.size() == 2);
    staff.get("/v1/books")
        .expect(200, filled(R"({"books": [{"stock": $}, {"stock": $}]})", stock[1], stock[2]));
}

TEST_CASE("a list shows each order with its own entries, however they are interleaved", "[api][orders]") {
    constexpr int orders = 30, payments = 11; // more entries than one read returns
    counter::Counter till;
    till.shop.staff.patch("/v1/books/1", R"({"stock": 100})").expect(200);
    for (int order = 1; order <= orders; ++order)
        till.shop.staff.post("/v1/checkouts", cart(R"({"delivery": "pickup", "lines": [{"item": 1}]})"))
            .expect(201);
    for (int round = 0; round < payments; ++round)
        for (int order = 1; order <= orders; ++order)
            till.shop.staff.post(filled("/v1/orders/$/payment", order), filled(R"({"amount": $})", order))
                .expect(200);
    till.shop.restart_all();
    for (const std::string sort : {"number", "newest"}) {
        const Json listed = till.shop.staff.all("/v1/orders?limit=28&sort=" + sort, "orders");
        CHECK(listed.as_array().size() == orders);
        for (const Json& order : listed.as_array())
            CHECK(order.at("balance") == 1070 - payments * order.at("order").as_int64());
    }
}

} // namespace bookstore::api::orders_test
