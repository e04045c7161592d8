/// \file
/// The terms of schools, their debts, and discount codes.
#include "unit/api/counter.hpp"

namespace bookstore::api::schools_test {

using Catch::Contains;

const std::string school =
    R"({"delivery": "post", "discount": {"percent": "20"}, "tax_exempt": "Public school <5>",
    "reference": "PO-4711", "due_days": 30})";

struct Store {
    /// `terms` are further settings.
    explicit Store(std::string_view terms = "{}")
        : shop({.settings =
                    counter::settings + "[mail]\nserver = smtp://127.0.0.1:2525\nfrom = shop@books.example\n",
                .books = "id,title,topic,price,stock,tax_class\n"
                         "1,Reader,School,20.00,200,\n"
                         "2,Novel,Fiction,12.99,5,\n"
                         "3,Mug,Gifts,9.00,5,goods\n"}) {
        save(merged(R"({"seller": ["Markt 1"], "tax_number": "DE1", "bank_details": ["DE02 1203"],
            "deliveries": [{"name": "pickup", "price": 0, "countries": []},
                           {"name": "post", "price": 390, "free_from": 4500, "countries": ["DE", "AT"]}],
            "codes": [{"code": "Spring10", "percent": "10"}]})",
                    terms));
    }

    void save(std::string_view patch) const { shop.staff.patch("/v1/settings", patch).expect(200); }
    Answer enter(std::string_view changes, std::string_view email = "office@school.example") {
        Answer made = shop.staff.new_key().post("/v1/checkouts", cart(changes, email)).expect(201);
        path = filled("/v1/orders/$", made.number("/order"));
        return made;
    }
    Answer post(const std::string& step, std::string_view body = {}) const {
        return shop.staff.post(path + "/" + step, body);
    }
    std::string text_at(const std::string& target) const {
        return shop.staff.with("Accept", "text/plain").get(target).expect(200).response.body;
    }
    std::string last_paper() const {
        const Json papers = shop.staff.get(path).json("/invoices");
        return text_at(path + "/papers/" + std::string(papers.as_array().back().at("number").as_string()));
    }
    std::string listed(const std::string& query) const {
        return each(shop.staff.get("/v1/orders?" + query).expect(200).json("/orders"), "order");
    }
    Answer quote(std::string_view body) const { return shop.guest.in_public().post("/v1/quotes", body); }
    void skip_days(int days) { shop.skip(std::chrono::days(days)); }

    Shop shop;
    std::string path;
};

const std::string on_top =
    R"({"prices": "without-tax", "taxes": [{"class": "books", "rate": "6.25", "countries": []}]})";
const std::string three_books = R"({"lines": [{"item": 2, "quantity": 2}, {"item": 1}], "code": "sPRING10"})";

TEST_CASE("a school gets one invoice without tax, which falls due after its days", "[api][schools]") {
    Store at(merged(GENERATE(std::string("{}"), on_top),
                    filled(R"({"invoices": $})", GENERATE("always", "on-request"))));
    at.skip_days(338); // 4 January 2027
    at.enter(copies_of(1, 55, school)).expect(201, R"({"total": 88000, "tax": []})");
    CHECK(at.listed("needs=packing") == "[1]");
    at.post("shipment")
        .expect(200, R"({"exempt": true, "due_days": 30, "pay_by": null, "discount": {"percent": "20"},
        "customer": {"reference": "PO-4711"},
        "invoices": [{"total": 88000, "tax": [{"rate": "exempt", "amount": 0}]}]})");
    CHECK_THAT(at.last_paper(),
               Contains("Date: January 4, 2027") && Contains("Your reference: PO-4711") &&
                   Contains("Exempt from tax: Public school <5>") && Contains("List price €20.00") &&
                   Contains("Please pay €880.00 by February 3, 2027.") && !Contains("% tax"));
    CHECK_THAT(at.shop.staff.get(at.path + "/papers/2027-0001").response.body,
               Contains("Public school &lt;5&gt;"));
    CHECK_THAT(at.text_at(at.path + "/papers/slip"), Contains("PO-4711") && !Contains("Not paid"));
    CHECK(at.listed("q=po-4711") == "[1]");
    at.shop.settle();
    CHECK_THAT(at.shop.outside.mails_to("office@school.example").at(0).text,
               Contains("PO-4711") && Contains("€880.00") && !Contains("cancel the order"));

    at.skip_days(30);
    CHECK(at.listed("needs=overdue") == "[]");
    at.skip_days(1);
    CHECK(at.listed("needs=overdue") == "[1]");
    at.post("payment").expect(200, R"({"overdue": null})");
    at.shop.staff.get("/v1/reports/sales?from=2027-01-01&to=2027-12-31&by=tax")
        .expect(200, R"({"rows": [{"rate": "exempt", "takings": 88000, "tax": 0}]})");
    CHECK_THAT(at.shop.staff.get("/v1/ledger").response.body,
               Contains("income:sales:DE:exempt") && !Contains("liabilities:tax"));
    CHECK_THAT(at.shop.staff.get("/v1/journal").response.body,
               !Contains("PO-4711") && !Contains("Public school"));
}

TEST_CASE("the shipment and the invoice of a school's order are one change", "[api][schools]") {
    Store at;
    at.enter(copies_of(1, 1, school));
    const auto clerk = at.shop.staff.new_key();
    for (int times = 0; times < 2; ++times)
        CHECK(clerk.post(at.path + "/shipment", "{}").expect(200).json("/invoices").as_array().size() == 1);
    const Json entries = at.shop.staff.get("/v1/journal?order=1").json("/entries");
    CHECK(each(entries, "type") == R"(["order.placed","order.shipped","invoice.issued"])");
    CHECK(entries.at(1).at("at") == entries.at(2).at("at"));
}

TEST_CASE("an invoice from late at night is due on the right day in summer", "[api][schools]") {
    Store at;
    at.shop.skip(std::chrono::minutes(10 * 60 + 30)); // 23:31 on 31 January in Berlin
    at.enter(copies_of(1, 1, R"({"due_days": 90})"));
    at.post("shipment").expect(200);
    CHECK_THAT(at.last_paper(), Contains("Date: January 31, 2026") && Contains("by May 1, 2026."));
}

TEST_CASE("an order with days to pay never lapses", "[api][schools]") {
    Store at(R"({"unpaid_days": 1})");
    at.enter(R"({"due_days": 1})");
    at.enter("{}");
    for (int night = 0; night < 4; ++night) { // a jump would pause the cancellations
        for (const char* process : {"catalog-0", "order-0", "frontend-0"})
            at.shop.kill(process);
        at.shop.skip(std::chrono::hours(20));
        at.shop.restart_all();
    }
    at.shop.run_until([&] { return at.shop.staff.get("/v1/orders/2").text("/status") == "cancelled"; });
    at.shop.staff.get("/v1/orders/1").expect(200, R"({"status": "open", "overdue": null})");
}

TEST_CASE("the reason and the reference are corrected and erased with the customer", "[api][schools]") {
    Store at(filled(R"({"invoices": $})", GENERATE("always", "on-request")));
    at.enter(school);
    at.post("shipment").expect(200);
    const std::string customer = at.path + "/customer";
    at.shop.staff.patch(customer, R"({"tax_exempt": null})").expect(400);
    at.shop.staff.patch(customer, R"({"name": null})").expect(400);
    at.shop.staff.patch(customer, R"({"reference": "PO-4712"})").expect(200);
    CHECK_THAT(at.last_paper(), Contains("PO-4711"));
    at.post("invoices", R"({"replace": true})").expect(201);
    CHECK_THAT(at.last_paper(), Contains("PO-4712") && Contains("A Reader"));
    at.shop.staff.patch(customer, R"({"address": {"country": "AT"}})")
        .expect(200, R"({"country": "AT", "tax": [], "exempt": true, "balance": 1990})");

    at.shop.staff.remove(customer + "?keep=invoices&confirm=open-order").expect(204);
    at.shop.staff.get(at.path).expect(200, R"({"exempt": true})");
    CHECK(at.listed("q=PO-471") == "[]");
    CHECK_THAT(at.last_paper(), Contains("PO-4712") && Contains("Public school"));
    at.shop.staff.remove(customer + "?confirm=open-order").expect(204);
    CHECK_THAT(at.last_paper() + at.shop.staff.get(at.path).response.body,
               Contains("Exempt from tax") && !Contains("PO-471") && !Contains("Public school"));

    at.enter("{}");
    at.shop.staff.patch(at.path + "/customer", R"({"tax_exempt": "Later"})").expect(400);
}

TEST_CASE("a sale at the counter takes a code, an exemption and a reference", "[api][schools]") {
    Store at(merged(on_top, filled(R"({"invoices": $})", GENERATE("always", "on-request"))));
    const std::string sale = merged(three_books, R"({"payments": [{"method": "cash"}]})");
    at.shop.staff.post("/v1/sales", sale).expect(201, R"({"total": 4397, "code": "Spring10"})");
    CHECK_THAT(at.text_at("/v1/orders/1/papers/receipt"),
               Contains("Plus 6.25% tax: €2.59") && !Contains("Includes") && Contains("Spring10"));
    CHECK_THAT(at.shop.staff.get("/v1/orders/1/papers/receipt").response.body, !Contains("Includes"));

    const Client clerk = at.shop.staff.new_key();
    const std::string exempt = merged(sale, R"({"tax_exempt": "Library", "reference": "L-9"})");
    at.shop.staff.new_key()
        .post("/v1/sales", merged(exempt, R"({"code": "none"})"))
        .expect(422, R"({"reason": "unknown"})");
    for (int attempt = 0; attempt < 2; ++attempt)
        clerk.post("/v1/sales", exempt)
            .expect(201, R"({"order": 2, "total": 4138, "exempt": true, "customer": {"reference": "L-9"}})");
    clerk.post("/v1/sales", merged(exempt, R"({"reference": "L-10"})")).expect(422);
    at.path = "/v1/orders/2";
    at.post("invoices?confirm=incomplete-invoice").expect(201);
    for (const std::string& paper : {at.last_paper(), at.text_at(at.path + "/papers/receipt")})
        CHECK_THAT(paper, Contains("Exempt from tax: Library") && Contains("L-9"));
    CHECK(at.listed("q=L-9") == "[2]");
    at.shop.staff.post("/v1/tills/main/closings", R"({"counted": 8535})").expect(201);
    CHECK_THAT(at.text_at("/v1/tills/main/closings/1/paper"), Contains("Exempt from tax: €41.38"));
    at.post("undo").expect(200, R"({"status": "cancelled"})");
    at.shop.staff.remove(at.path + "/customer?keep=invoices").expect(204);
}

TEST_CASE("a statement has one customer's open invoices, and one request pays them", "[api][schools]") {
    Store at;
    for (const char* email : {"office@school.example", "OFFICE@school.example", "other@school.example"}) {
        at.enter(copies_of(1, 5, school), email);
        at.post("shipment").expect(200);
        at.skip_days(11);
    }
    at.enter(copies_of(1, 5, school)); // it has no invoice yet
    at.shop.staff.post("/v1/orders/2/payment", R"({"amount": 3000})").expect(200);
    CHECK_THAT(at.text_at("/v1/orders/2/statement"),
               Contains("2026-0001") && Contains("Open: €50.00") && !Contains("2026-0003") &&
                   Contains("Total: €130.00") && Contains("Of that, overdue: €80.00"));
    at.shop.guest.get("/v1/orders/2/statement").expect(401);

    for (const char* wrong :
         {R"({"orders": [1, 1]})", R"({"orders": []})", R"({"orders": [1], "method": "gift_card"})",
          R"({"orders": [1, 2], "date": "2026-02-01"})"})
        at.shop.staff.post("/v1/order-payments", wrong).expect(400);
    CHECK_THAT(at.shop.staff.post("/v1/order-payments", R"({"orders": [1, 99]})").expect(404).text("/detail"),
               Contains("order 99"));
    std::string many = "1";
    for (int order = 2; order <= 101; ++order)
        many += filled(",$", order);
    at.shop.staff.post("/v1/order-payments", R"({"orders": [)" + many + "]}").expect(400);
    at.shop.staff.post("/v1/order-payments", R"({"orders": [1, 2], "balances": [7999, 8000]})")
        .expect(200, R"({"orders": [{"amount": null}, {"amount": null}]})");
    CHECK(at.listed("needs=payment") == "[1,2,3,4]");
    at.shop.staff.post("/v1/orders/3/payment").expect(200);
    const Client clerk = at.shop.staff.new_key();
    for (int attempt = 0; attempt < 2; ++attempt) {
        const Answer paid =
            clerk.post("/v1/order-payments",
                       R"({"orders": [1, 3, 2], "date": "2026-03-01", "balances": [8000, 0, 5000]})");
        paid.expect(
            200,
            R"({"orders": [{"order": 1, "amount": 8000}, {"order": 3, "amount": null}, {"amount": 5000}]})");
        CHECK_THAT(paid.text("/orders/1/problem"), Contains("paid"));
    }
    at.shop.staff.get("/v1/orders/1")
        .expect(200, R"({"payments": [{"method": "bank", "date": "2026-03-01"}]})");
    CHECK_THAT(at.text_at("/v1/orders/2/statement"), Contains("No invoice is open"));
}

TEST_CASE("a code lowers the prices everywhere, and free shipping is judged after it", "[api][codes]") {
    Store at(on_top);
    const std::string order = cart(merged(three_books, R"({"delivery": "pickup", "payment": "stripe"})"));
    at.quote(three_books).expect(200, R"({"total": 4397, "code": "Spring10",
        "lines": [{"cost": 1169, "list_cost": 1299}, {"cost": 1800}]})");
    check_out(at.shop, merged(order, R"({"expected_total": 4397})")).expect(201, R"({"code": "Spring10"})");
    const auto session = at.shop.outside.stripe.sessions().back();
    CHECK(session.amount == 4397);
    REQUIRE(at.shop.outside.stripe.pay(session.id, at.shop.now()));
    at.shop.settle();
    at.shop.staff.get("/v1/orders/1")
        .expect(200, R"({"total": 4397, "code": "Spring10", "payment": "paid"})");
    for (const std::string& text : {at.text_at("/v1/orders/1/papers/receipt"),
                                    at.shop.outside.mails_to("reader@mail.example").at(0).text})
        CHECK_THAT(text, Contains("Total: €43.97") && Contains("Spring10") && !Contains("Includes"));

    const std::string parcel = merged(three_books, R"({"delivery": "post", "country": "DE"})");
    at.quote(parcel).expect(200, R"({"shipping": 390})");
    at.quote(merged(parcel, R"({"code": ""})")).expect(200, R"({"shipping": 0})");
}

TEST_CASE("a refused code says why", "[api][codes]") {
    Store at(R"({"codes": [{"code": "OLD", "percent": "5", "until": "2026-01-30"},
        {"code": "SOON", "percent": "5", "from": "2026-02-01"},
        {"code": "TODAY", "amount": 5000, "from": "2026-01-31", "until": "2026-01-31"},
        {"code": "FICTION", "amount": 100, "minimum": 2000, "topics": ["fiction"]},
        {"code": "GOODS", "percent": "50", "except_tax_classes": ["books"]}]})");
    const auto with = [&](const char* code, std::string_view lines) {
        return at.quote(merged(lines, filled(R"({"code": $})", code)));
    };
    with("old", copies_of(1)).expect(422, R"({"type": "urn:bookstored:code-refused", "reason": "expired"})");
    CHECK(with("soon", copies_of(1)).expect(422).response.body == with("never", copies_of(1)).response.body);
    with("fiction", copies_of(1)).expect(422, R"({"reason": "not-applicable"})");
    with("fiction", R"({"lines": [{"item": 1}, {"item": 2}]})")
        .expect(422, R"({"reason": "minimum", "minimum": 2000,
            "detail": "The discount code needs eligible books worth at least 20.00 EUR; nothing was ordered."})");
    with("fiction", three_books).expect(200, R"({"lines": [{"cost": 1249}, {"cost": 2000}]})");
    with("goods", copies_of(1)).expect(422, R"({"reason": "not-applicable"})");
    with("goods", R"({"lines": [{"item": 3}, {"item": 1}]})").expect(200, R"({"total": 2450})");
    check_out(at.shop, cart(R"({"code": "old", "expected_total": 1})"))
        .expect(422, R"({"reason": "expired"})");

    check_out(at.shop, cart(R"({"code": "today", "delivery": "pickup", "payment": "stripe"})"))
        .expect(201, R"({"total": 0, "status": "ordered"})");
    at.shop.staff.get("/v1/orders/1").expect(200, R"({"payment": "paid"})");
}

TEST_CASE("the settings refuse a code that could not work", "[api][codes]") {
    Store at;
    for (const auto& [code, field] : std::vector<std::pair<const char*, const char*>>{
             {R"({"code": "a b", "percent": "5"})", "code"},
             {R"({"code": "a", "percent": "101"})", "percent"},
             {R"({"code": "a", "percent": "5", "amount": 5})", "percent"},
             {R"({"code": "a", "amount": 0})", "amount"},
             {R"({"code": "a"})", "percent"},
             {R"({"code": "a", "amount": 5, "from": "soon"})", "from"},
             {R"({"code": "a", "amount": 5, "from": "2026-02-02", "until": "2026-02-01"})", "until"},
             {R"({"code": "a", "amount": 5, "except_tax_classes": ["boks"]})", "except_tax_classes"}})
        CHECK(at.shop.staff.patch("/v1/settings", R"({"codes": [)" + std::string(code) + "]}")
                  .text("/errors/0/field") == "codes.0." + std::string(field));
    CHECK(at.shop.staff
              .patch("/v1/settings", R"({"codes": [{"code": "a", "amount": 1}, {"code": "A", "amount": 2}]})")
              .text("/errors/0/code") == "duplicate");
    at.shop.staff
        .post("/v1/settings/sample-quote?cost=2000&code=new",
              R"({"codes": [{"code": "NEW", "amount": 300}]})")
        .expect(200, R"({"total": 1700})");
}

TEST_CASE("codes and a school's terms have limits", "[api][codes][limits]") {
    Store at;
    const auto save = [&](std::size_t count, std::size_t length) {
        std::string codes;
        for (std::size_t i = 0; i < count; ++i)
            codes += (i == 0 ? "" : ",") + filled(R"({"code": $, "amount": 1})",
                                                  std::to_string(100 + i) + std::string(length - 3, 'x'));
        return at.shop.staff.patch("/v1/settings", R"({"codes": [)" + codes + "]}");
    };
    save(200, 40).expect(200);
    save(201, 40).expect(400);
    save(1, 41).expect(400);
    const std::string longest(200, 'x');
    at.enter(filled(R"({"due_days": 365, "reference": $, "tax_exempt": $})", longest, longest));
    for (const std::string& terms :
         {std::string(R"({"due_days": 366})"), filled(R"({"reference": $})", longest + "x"),
          filled(R"({"tax_exempt": $})", longest + "x")})
        at.shop.staff.new_key().post("/v1/checkouts", cart(terms)).expect(400);
}

TEST_CASE("a split book comes back whole from a released checkout, and a late payment takes it again",
          "[api][codes]") {
    Store at(R"({"codes": [{"code": "Euro", "amount": 100}]})");
    const Answer open =
        check_out(at.shop,
                  cart(copies_of(2, 3, R"({"payment": "stripe", "delivery": "pickup", "code": "Euro"})")))
            .expect(201);
    at.shop.staff.get("/v1/books/2").expect(200, R"({"stock": 2})");
    at.shop.staff.remove(open.header("Location") + "?force=true").expect(204);
    at.shop.staff.get("/v1/books/2").expect(200, R"({"stock": 5})");
    REQUIRE(at.shop.outside.stripe.pay(at.shop.outside.stripe.sessions().back().id, at.shop.now()));
    at.shop.run_for(base::seconds(120));
    at.shop.settle();
    at.shop.back_up();
    at.shop.restore();
    at.shop.run_for(base::seconds(10));
    at.shop.staff.get("/v1/orders/1").expect(200, R"({"paid": 3797, "lines": [{"item": 2}, {"item": 2}]})");
    at.shop.staff.get("/v1/books/2").expect(200, R"({"stock": 2})");
}

TEST_CASE("a stranger gets none of the staff's terms, and learns no code", "[api][codes]") {
    Store at;
    const Client stranger = at.shop.guest.in_public();
    for (const char* member :
         {R"({"discount": {"percent": "5"}})", R"({"tax_exempt": "Me"})", R"({"reference": "1"})",
          R"({"due_days": 30})", R"({"lines": [{"item": 1, "discount": {"amount": 1}}]})",
          R"({"lines": [{"item": 1, "cost": 1}]})"}) {
        at.quote(copies_of(1, 1, member)).expect(400);
        check_out(at.shop, cart(member)).expect(400);
    }
    for (const char* inner : {R"("tax_exempt": "Me")", R"("billing": {"name": "A", "reference": "1"})"})
        check_out(at.shop,
                  cart(R"({"delivery": "pickup", "customer": {"name": "A", "email": "a@mail.example", )" +
                       std::string(inner) + "}}"))
            .expect(400);
    const Client buyer = stranger.key(check_out(at.shop).expect(201).text("/key"));
    for (const char* target : {"/", "/?cart", "/v1/shop", "/v1/settings", "/v1/journal", "/v1/orders/1",
                               "/v1/orders/1/papers/receipt", "/office"})
        CHECK_THAT(buyer.get(target).response.body, !Contains("spring10", Catch::CaseSensitive::No));

    for (int attempt = 0; attempt < 5; ++attempt) {
        at.quote(three_books).expect(200);
        at.quote(copies_of(1, 1, R"({"code": "guess"})")).expect(422);
        check_out(at.shop, cart(R"({"code": "guess"})")).expect(422);
    }
    at.quote(three_books).expect(429);
    check_out(at.shop, cart(three_books)).expect(429);
    at.shop.staff.post("/v1/quotes", three_books).expect(200);
}

TEST_CASE("a code that changes never changes the price that was shown", "[api][codes]") {
    Store at;
    const std::string order = cart(merged(three_books, R"({"delivery": "pickup", "expected_total": 4138})"));
    const Client first = at.shop.guest.in_public().new_key();
    first.post("/v1/checkouts", order).expect(201);
    at.save(R"({"codes": [{"code": "Spring10", "percent": "5"}]})");
    check_out(at.shop, order).expect(409, R"({"type": "urn:bookstored:total-changed", "total": 4368})");
    first.post("/v1/checkouts", order).expect(201, R"({"order": 1, "total": 4138})");
    at.save(R"({"codes": null})");
    check_out(at.shop, order).expect(422, R"({"reason": "unknown"})");
    first.post("/v1/checkouts", order).expect(201, R"({"order": 1, "total": 4138})");
    first.post("/v1/checkouts", merged(order, R"({"code": "other"})")).expect(422, R"({"reason": null})");
    CHECK(at.listed("sort=number") == "[1]");
}

TEST_CASE("a book that a discount has split waits, arrives and leaves as one", "[api][schools]") {
    Store at;
    const auto waiting = [&] { return each(at.shop.staff.get(at.path).json("/lines"), "waiting"); };
    const auto book = [&](std::string_view pattern) {
        at.shop.staff.get("/v1/books/2").expect(200, pattern);
    };
    at.shop.staff.patch("/v1/books/2", R"({"orderable": 10})").expect(200);
    at.enter(R"({"lines": [{"item": 2, "quantity": 9, "wait": true, "discount": {"amount": 6}}]})");
    CHECK(waiting() == "[3,1]");
    book(R"({"stock": 0, "orderable": 6})");
    CHECK_THAT(at.text_at(at.path + "/papers/slip"), Contains("9 × Novel"));
    at.post("returns", copies_of(2, 1, R"({"restock": false})"))
        .expect(409, R"({"type": "urn:bookstored:unclear-line"})");

    at.post("cancellation").expect(200);
    book(R"({"stock": 5, "orderable": 10})");
    at.post("undo").expect(200);
    CHECK(waiting() == "[3,1]");
    book(R"({"stock": 0, "orderable": 6})");

    at.shop.staff.post("/v1/stock-changes", R"({"changes": [{"item": 2, "delta": 2}]})").expect(200);
    CHECK(waiting() == "[2,null]");
    at.shop.staff
        .post("/v1/stock-changes", R"({"take_from_orders": true, "changes": [{"item": 2, "delta": -3}]})")
        .expect(200);
    CHECK(waiting() == "[3,2]");
    at.shop.staff.patch("/v1/books/2", R"({"arrives": "never"})").expect(200);
    at.shop.staff.get(at.path).expect(200,
                                      R"({"lines": [{"returned": 3}, {"returned": 2}], "status": "open"})");
    at.post("shipment").expect(200);
}

} // namespace bookstore::api::schools_test
