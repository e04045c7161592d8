#include "world/story.hpp"

#include <cmath>

#include "unit/api/samples.hpp"

namespace bookstore::api::world {
namespace {

/// A jump of the clocks pauses the deadlines, so no order lapses. The simulator tests deadlines.
const std::string checkout_settings =
    "[shop]\ncurrency = EUR\n[checkout]\npayment = later, stripe\nurl = https://books.example\n"
    "delivery = pickup 0\ntax = rate7 7\ntax = rate19 19\n";

std::string catalogue_of(const Reality& reality) {
    std::string books;
    for (std::size_t item = 1; const Title& title : reality.titles) {
        books +=
            filled(
                R"({"id": $, "title": "Book $", "topic": "t", "cost": $, "stock": $, "tax_class": "rate$"})",
                item, item, title.price, title.shelf, title.rate) +
            "\n";
        ++item;
    }
    return books;
}

std::string one_line(std::size_t title, std::int64_t copies) {
    return filled(R"([{"item": $, "quantity": $}])", title + 1, copies);
}

struct Note {
    Delivery delivery;
    std::string cost = {};         ///< the members that state it, after a comma
    std::int64_t stated_price = 0; ///< of one copy
};

Note note_for(const Title& title, std::int64_t copies, Terms terms) {
    const std::int64_t last = title.outlay.price;
    if (terms == Terms::unstated) return {{copies, copies * last}};
    if (terms == Terms::free)
        return {{copies, 0}, filled(R"(, $: 0)", copies % 2 == 0 ? "purchase_price" : "purchase_total")};

    std::int64_t price = (last * 7 + copies * 131) % 2000 + 1;
    if (price == last) ++price;
    if (terms == Terms::price)
        return {{copies, copies * price}, filled(R"(, "purchase_price": $)", price), price};
    const Delivery uneven{copies, copies * price + last % copies};
    return {uneven, filled(R"(, "purchase_total": $)", uneven.total), uneven.price()};
}

} // namespace

Story::Story(const Stage& stage)
    : stage_(stage),
      reality_(stage.reality),
      shop_({.settings = checkout_settings, .books = catalogue_of(reality_)}),
      text_(catalogue_of(reality_)) {
    send("PATCH", "/v1/settings",
         filled(R"({"prices": $, "invoices": $, "seller": ["Books Ltd"], "tax_number": "DE1", )"
                R"("deliveries": [{"name": "pickup", "price": 0}, )"
                R"({"name": "post", "price": $, "countries": ["DE"]}]})",
                reality_.tax_on_top ? "without-tax" : "with-tax",
                stage.invoices_all ? "always" : "on-request", stage.shipping));
    for (std::size_t item = 1; item <= title_count; ++item)
        accepted(shop_.staff.patch(filled("/v1/books/$", item), R"({"orderable": 1000})"));
    open_counter();
    for (std::size_t item = 1; Title& title : reality_.titles) {
        title.give_first_price(title.price * 3 / 5);
        send("PATCH", filled("/v1/books/$/supply", item++),
             filled(R"({"purchase_price": $})", title.outlay.price));
    }
    check();
}

Json Story::send(std::string_view method, const std::string& target, const std::string& body) {
    text_ += std::string(method) + " " + target + " " + body + "\n";
    const Answer answer = shop_.staff.repeating().new_key().send(method, target, body);
    if (answer.status() != 409 || !answer.text("/detail").contains("confirm=incomplete-invoice"))
        return accepted(answer);
    // Only a customer who collects has given no address.
    Json done = accepted(
        shop_.staff.repeating().new_key().send(method, target + "?confirm=incomplete-invoice", body));
    if (const Json* delivery = done.as_object().if_contains("delivery"); delivery && *delivery == "post")
        throw Disagreement(target + " calls an invoice incomplete, although the customer has an address");
    return done;
}

Json Story::send_price(std::size_t title, std::int64_t price, std::string target, const std::string& body) {
    if (price > reality_.titles[title].price) {
        const Answer asked = shop_.staff.repeating().new_key().send("POST", target, body);
        if (asked.status() != 409 ||
            parse(asked.response.body).at("questions") != parse(R"(["purchase-price"])"))
            throw Disagreement(body + " raises no question about its price: " + asked.response.body);
        target += target.contains('?') ? ",purchase-price" : "?confirm=purchase-price";
    }
    return send("POST", target, body);
}

Json Story::post(const Customer& customer, const std::string& step, const std::string& body) {
    return send("POST", filled("/v1/orders/$/", customer.order) + step, body);
}

bool Story::check() {
    if (!shop_.outside.stripe.sessions().empty()) shop_.run_for(base::seconds(1));
    for (Customer& customer : reality_.customers) {
        if (customer.session.empty()) continue;
        const auto statement = shop_.outside.stripe.find(customer.session).value();
        customer.by_card = statement.amount - customer.charged_back;
        for (const auto& credit : statement.refunds)
            customer.by_card -= credit.amount;
    }
    reality_.sort_shelves();
    std::ranges::for_each(reality_.customers, &Customer::check_purse);
    inspector_.inspect_counter();
    inspector_.inspect_accounts();
    inspector_.inspect_supplies();
    inspector_.inspect_values();
    inspector_.inspect_movements();
    return true;
}

// Shelves

bool Story::deliver(std::size_t title, std::int64_t copies, Terms terms, bool scanned) {
    const Note note = note_for(reality_.titles[title], copies, terms);
    if (scanned) {
        send_price(title, note.stated_price, "/v1/stock-changes",
                   filled(R"({"delivery": true, "changes": [{"item": $, "delta": $)", title + 1, copies) +
                       note.cost + "}]}");
    } else {
        const Json booked = send_price(
            title, note.stated_price, "/v1/book-batches?confirm=repeated-delivery",
            filled(R"({"purpose": "delivery", "books": [{"id": $, "stock": $)", title + 1, copies) +
                note.cost + "}]}");
        last_delivery_ = number_in(booked, "import");
    }
    reality_.titles[title].buy(note.delivery);
    reality_.titles[title].paperwork.push_back(-copies);
    return check();
}

bool Story::order_from_supplier(std::size_t title, std::int64_t copies) {
    send("POST", "/v1/supplier-orders", R"({"supplier": "Depot", "lines": )" + one_line(title, copies) + "}");
    reality_.titles[title].paperwork.push_back(copies);
    return check();
}

bool Story::return_to_supplier(std::size_t title, std::int64_t copies, std::size_t delivery) {
    Title& book = reality_.titles[title];
    const std::vector<std::int64_t> numbers = inspector_.inspect_deliveries(title);
    std::string line = filled(R"("item": $, "quantity": $)", title + 1, copies);
    std::int64_t credited = 0;
    auto each = static_cast<double>(book.outlay.price);
    if (!numbers.empty()) {
        const std::size_t age = delivery > 0 ? delivery % numbers.size()
                                             : book.deliveries.size() - 1 - book.usual_delivery(copies);
        credited = numbers.at(age);
        each = book.deliveries[book.deliveries.size() - 1 - age].each();
        if (delivery > 0) line += filled(R"(, "delivery": $)", credited);
    }
    const std::string body = R"({"lines": [{)" + line + "}]}";
    if (copies > reality_.on_sale[title]) {
        if (shop_.staff.post("/v1/supplier-returns", body).status() != 409)
            throw Disagreement("copies went back to the supplier that were not free");
        return check();
    }
    const Json slip = send("POST", "/v1/supplier-returns", body);
    const Json listed = accepted(shop_.staff.repeating().get("/v1/supplier-returns"));
    inspector_.compare("credited delivery", number_in(slip.at("lines").at(0), "delivery"), credited);
    inspector_.compare("credit", number_in(slip, "credit"), static_cast<double>(copies) * each, 0.5);
    inspector_.compare("listed credit", number_in(listed.at("supplier_returns").at(0), "credit"),
                       number_in(slip, "credit"));
    book.hand_out(copies, book.average(), &Outlay::returned);
    return check();
}

bool Story::lose(std::size_t title, std::int64_t copies, bool by_count) {
    Title& book = reality_.titles[title];
    if (copies > book.shelf - book.reserved) return false;
    book.lose(copies);
    send("POST", "/v1/stock-changes",
         filled(R"({"take_from_orders": true, "changes": [{"item": $, $: $}]})", title + 1,
                by_count ? "counted" : "delta", by_count ? book.shelf : -copies));
    if (by_count) note_count(title);
    return check();
}

bool Story::reserve(std::size_t title) {
    if (reality_.on_sale[title] == 0) return false;
    send("POST", "/v1/reservations", R"({"expires_in": 1800, "lines": )" + one_line(title, 1) + "}");
    ++reality_.titles[title].reserved;
    return check();
}

bool Story::go_out_of_print(std::size_t title) {
    if (std::ranges::any_of(reality_.titles, &Title::is_out_of_print)) return false;
    send("PATCH", filled("/v1/books/$", title + 1), R"({"arrives": "never"})");
    reality_.titles[title].is_out_of_print = true;
    const std::vector<Customer> before = reality_.customers;
    check();
    // Stripe sends back what the shop owes, but no money that was kept for other copies.
    for (std::size_t who = 0; who < before.size(); ++who) {
        const Customer &was = before[who], &is = reality_.customers[who];
        if (!was.is_open() || was.piles[title].missing == 0 || was.paid_to_staff() > 0) continue;
        double stays = is.worth();
        for (const Pile& pile : was.piles)
            stays += is.is_open() ? 0 : pile.fee;
        inspector_.compare(filled("order $, money left at Stripe", is.order), is.spent(),
                           std::min(stays, static_cast<double>(was.spent())), was.slack);
    }
    return check();
}

bool Story::pass_month() {
    text_ += "a month passes\n";
    inspector_.close_day();
    shop_.skip(std::chrono::days(31));
    for (Title& title : reality_.titles)
        title.reserved = 0;
    return check();
}

// Orders

bool Story::order(const Copies& wanted, bool by_post, bool by_card) {
    Customer customer{.has_invoice = stage_.invoices_all, .slack = reality_.tax_on_top ? 2.0 : 0.0};
    boost::json::array lines;
    double goods = 0;
    for (std::size_t title = 0; title < title_count; ++title) {
        const Title& book = reality_.titles[title];
        Pile& pile = customer.piles.emplace_back(Pile{title, book.rate});
        if (wanted[title] == 0 || book.is_out_of_print) continue;
        lines.push_back(
            parse(filled(R"({"item": $, "quantity": $, "wait": true})", title + 1, wanted[title])));
        pile.copies = wanted[title];
        pile.tag = reality_.with_tax(book.rate, static_cast<double>(book.price));
        goods += static_cast<double>(wanted[title] * book.price);
    }
    if (lines.empty()) return false;
    for (Pile& pile : customer.piles)
        if (by_post) pile.postage = static_cast<double>(stage_.shipping * pile.copies) * pile.tag / goods;
    Json made = send("POST", "/v1/checkouts",
                     cart(filled(R"({"lines": $, "delivery": $, "payment": $})", lines,
                                 by_post ? "post" : "pickup", by_card ? "stripe" : "later")));
    if (by_card) {
        customer.session = shop_.outside.stripe.sessions().back().id;
        shop_.outside.stripe.pay(customer.session, shop_.now());
        shop_.run_until([&] {
            made = accepted(shop_.staff.get(filled("/v1/checkouts/$", made.at("checkout"))));
            return made.at("status") == "ordered";
        });
    }
    customer.order = number_in(made, "order");
    reality_.customers.push_back(customer);
    return check();
}

bool Story::ship(std::size_t who) {
    Customer& customer = reality_.customers.at(who);
    if (!customer.is_open() || customer.waits()) return false;
    post(customer, "shipment");
    customer.status = "completed";
    for (Pile& pile : customer.piles)
        reality_.hand_over(pile);
    return check();
}

bool Story::cancel(std::size_t who) {
    Customer& customer = reality_.customers.at(who);
    if (!customer.is_open()) return false;
    const bool pays_at_once = who % 2 == 1;
    post(customer, "cancellation", pays_at_once ? "{}" : R"({"refund": "later"})");
    customer.cancel();
    if (pays_at_once) customer.get_back(customer.spent());
    return check();
}

bool Story::invoice(std::size_t who) {
    Customer& customer = reality_.customers.at(who);
    if (customer.status == "cancelled") return false;
    post(customer, "invoices", filled(R"({"replace": $})", customer.has_invoice));
    customer.has_invoice = true;
    return check();
}

std::string Story::name_of(const Customer& customer, const Pile& pile) {
    return customer.is_at_counter ? filled(R"("line": $)", &pile - customer.piles.data() + 1)
                                  : filled(R"("item": $)", pile.title + 1);
}

std::int64_t Story::suggested_refund(const Customer& customer, const Pile& pile, std::int64_t copies) {
    const std::string query = customer.is_at_counter
                                  ? filled("line=$:$", &pile - customer.piles.data() + 1, copies)
                                  : filled("lines=$:$", pile.title + 1, copies);
    return number_in(
        accepted(shop_.staff.get(filled("/v1/orders/$/suggested-refund?", customer.order) + query)),
        "refund");
}

/// Some customers of the counter get cash, however they have paid.
void Story::refund(Customer& customer, const std::string& lines, std::int64_t amount) {
    const bool in_cash = customer.is_at_counter && customer.order % 2 == 0 && amount > 0;
    post(customer, "returns",
         R"({"lines": )" + lines + filled(R"(, "refund": $)", amount) +
             (in_cash ? R"(, "method": "cash"})" : "}"));
    if (in_cash)
        customer.to_staff["cash"] -= amount;
    else
        customer.get_back(amount);
    customer.has_later_step = true;
}

bool Story::bring_back(std::size_t who, std::size_t which, std::int64_t copies, Money money,
                       std::int64_t fee) {
    Customer& customer = reality_.customers.at(who);
    Pile& pile = customer.pile(which);
    const bool are_last = copies == customer.copies(), keeps = fee > 0 || money == Money::kept;
    const bool exchanges = customer.is_open() && money == Money::kept && pile.missing == 0 && !are_last;
    if (!(customer.has_parcel() || exchanges) || copies > pile.copies || customer.charged_back > 0)
        return false;
    if (keeps && (inspector_.balance(customer) != 0 || customer.is_forgiven)) return false;
    if (money == Money::in_two_steps && customer.has_fee()) return false; // the second step names no copies
    // For a whole parcel, the staff gives all money back, with the postage and earlier fees.
    const bool is_whole_parcel = are_last && std::ranges::any_of(customer.piles, &Pile::postage);
    if (is_whole_parcel && (keeps || money == Money::owed)) return false;

    customer.end_promises();
    pile.copies -= copies;
    if (!exchanges) reality_.shelve(pile, copies);
    std::int64_t amount = customer.spent();
    if (is_whole_parcel) {
        for (Pile& any : customer.piles)
            any.fee = 0;
    } else {
        amount = suggested_refund(customer, pile, copies);
        inspector_.compare(filled("order $, refund for $ of book $", customer.order, copies, pile.title + 1),
                           amount, std::max(-customer.debt(), 0.0), customer.slack);
    }
    if (money == Money::kept) fee = amount;
    amount -= fee;
    pile.fee += static_cast<double>(fee);
    const std::string lines = "[{" + name_of(customer, pile) + filled(R"(, "quantity": $}])", copies);
    if (money == Money::owed) {
        pile.promised += std::clamp(-customer.debt(), 0.0, static_cast<double>(copies) * pile.tag);
        post(customer, "returns", R"({"refund": "later", "lines": )" + lines + "}");
    } else {
        refund(customer, lines, money == Money::in_two_steps ? 0 : amount);
    }
    if (money == Money::in_two_steps && amount > 0) refund(customer, "[]", amount);
    customer.has_later_step = true;
    return check();
}

bool Story::stop_waiting(std::size_t who, std::size_t title) {
    Customer& customer = reality_.customers.at(who);
    if (!customer.is_open() || customer.piles[title].missing == 0 || customer.copies() == 1) return false;
    refund(customer, one_line(title, 1), 0);
    --customer.piles[title].copies;
    return check();
}

// Money

bool Story::transfer(std::size_t who, std::int64_t amount) {
    Customer& customer = reality_.customers.at(who);
    if (amount <= 0 || customer.charged_back > 0) return false;
    // The staff knows that this is further money, which pays for no copy that has come back.
    post(customer, "payment", filled(R"({"amount": $, "for_returns": false})", amount));
    if (amount > inspector_.balance(customer)) customer.end_promises();
    customer.pay("bank", amount);
    return check();
}

bool Story::pay_back(std::size_t who, std::int64_t most) {
    Customer& customer = reality_.customers.at(who);
    if (inspector_.balance(customer) >= 0) return false;
    refund(customer, "[]", std::min(-inspector_.balance(customer), most));
    return check();
}

bool Story::lower(std::size_t who, std::size_t which, std::int64_t amount) {
    Customer& customer = reality_.customers.at(who);
    Pile& pile = customer.pile(which);
    if (pile.copies == 0 || customer.charged_back > 0) return false;
    const double off =
        reality_.with_tax(pile.rate, static_cast<double>(amount)) / static_cast<double>(pile.copies);
    if (pile.tag - off < 100) return false; // a copy is always worth more than a fee
    post(customer, "adjustments", "{" + name_of(customer, pile) + filled(R"(, "amount": $})", -amount));
    customer.has_later_step = true;
    customer.end_promises();
    pile.tag -= off;
    ++customer.slack;
    return check();
}

bool Story::goodwill(std::size_t who, std::size_t which, std::int64_t amount) {
    Customer& customer = reality_.customers.at(who);
    Pile& pile = customer.pile(which);
    if (pile.copies == 0 || customer.charged_back > 0 || customer.is_forgiven ||
        inspector_.balance(customer) != 0)
        return false;
    const double worth = reality_.with_tax(pile.rate, static_cast<double>(amount)),
                 off = worth / static_cast<double>(pile.copies);
    if (pile.tag - off < 100) return false;
    const std::string path = filled("/v1/orders/$", customer.order);
    const std::int64_t before = number_in(accepted(shop_.staff.get(path)), "refunded");
    const Json order =
        post(customer, "adjustments",
             "{" + name_of(customer, pile) + filled(R"(, "amount": $, "refund": {}})", -amount));
    const std::int64_t refund = number_in(order, "refunded") - before;
    inspector_.compare(filled("order $, goodwill", customer.order), refund, worth, customer.slack + 1);
    inspector_.compare(filled("order $, balance after goodwill", customer.order),
                       inspector_.balance(customer), 0, 0);
    customer.get_back(refund);
    customer.has_later_step = true;
    customer.end_promises();
    pile.tag -= off;
    ++customer.slack;
    return check();
}

bool Story::lower_shipping(std::size_t who, std::int64_t amount) {
    Customer& customer = reality_.customers.at(who);
    double shown = 0;
    for (const Pile& pile : customer.piles)
        shown += pile.postage / reality_.with_tax(pile.rate, 1);
    if (customer.copies() == 0 || customer.charged_back > 0 || amount >= std::llround(shown)) return false;
    post(customer, "adjustments", filled(R"({"shipping": true, "amount": $})", -amount));
    customer.end_promises();
    for (Pile& pile : customer.piles)
        pile.postage *= 1 - static_cast<double>(amount) / shown;
    return check();
}

bool Story::write_off(std::size_t who) {
    Customer& customer = reality_.customers.at(who);
    if (!customer.has_parcel() || inspector_.balance(customer) <= 0) return false;
    post(customer, "adjustments", R"({"write_off": true})");
    customer.end_promises();
    customer.is_forgiven = customer.has_later_step = true;
    return check();
}

bool Story::keep_surplus(std::size_t who) {
    Customer& customer = reality_.customers.at(who);
    if (inspector_.balance(customer) >= 0) return false;
    post(customer, "adjustments", R"({"write_off": true})");
    customer.surplus -= inspector_.balance(customer);
    customer.has_later_step = true;
    return check();
}

bool Story::dispute(std::size_t who, bool is_lost) {
    Customer& customer = reality_.customers.at(who);
    if (customer.by_card == 0 || customer.paid_to_staff() > 0 || inspector_.balance(customer) != 0)
        return false;
    if (customer.surplus > 0 || (!customer.has_parcel() && !customer.waits())) return false;
    text_ += filled("order $ has a dispute that is $\n", customer.order, is_lost ? "lost" : "won");
    shop_.outside.stripe.dispute(customer.session, "needs_response", shop_.now(), customer.by_card);
    check();
    shop_.outside.stripe.dispute(customer.session, is_lost ? "lost" : "won", shop_.now());
    if (is_lost) customer.charged_back = customer.by_card;
    if (is_lost && customer.waits()) customer.cancel();
    return check();
}

/// Refunds a waiting order whole, and else the shop's debt.
bool Story::refund_in_dashboard(std::size_t who) {
    Customer& customer = reality_.customers.at(who);
    const std::int64_t amount = customer.waits() ? customer.by_card : -inspector_.balance(customer);
    if (amount <= 0 || customer.paid_to_staff() > 0 || (customer.waits() && customer.surplus > 0))
        return false;
    text_ += filled("order $ gets $ back in Stripe's dashboard\n", customer.order, amount);
    shop_.outside.stripe.refund(customer.session, amount, shop_.now());
    if (customer.waits()) customer.cancel();
    return check();
}

// Mistakes

bool Story::take_back(const Event& wrong, const Event& undo, bool was_counted) {
    Reality before = reality_;
    const Inspector::Figures figures = inspector_.figures();
    if (!wrong()) return false;
    if (!undo()) return check();
    for (std::size_t title = 0; title < title_count && was_counted; ++title) {
        const Outlay& found = reality_.titles[title].outlay;
        Outlay& outlay = before.titles[title].outlay;
        outlay.lost += std::exchange(outlay.left, found.left) - found.left;
        outlay.slack = found.slack;
        outlay.has_found = true;
    }
    reality_ = before;
    check();
    for (const auto& [what, former] : figures)
        if (const std::int64_t now = inspector_.figures().at(what);
            now != former && !(was_counted && what.starts_with("value")))
            throw Disagreement(what + filled(": $ before the mistake, but $ after its undoing", former, now));
    return true;
}

bool Story::mistake(std::size_t who, const Event& step) {
    const Customer before = reality_.customers.at(who);
    return take_back(step, [&] {
        const bool is_final = reality_.customers[who].by_card != before.by_card;
        if (!is_final)
            post(before, "undo");
        else if (shop_.staff.post(filled("/v1/orders/$/undo", before.order), "{}").status() != 409)
            throw Disagreement("a step was undone although Stripe has paid its refund");
        return !is_final;
    });
}

bool Story::mistaken_transfer(std::size_t who, std::int64_t amount) {
    return take_back([&] { return transfer(who, amount); },
                     [&] {
                         send("DELETE", filled("/v1/orders/$/payment", reality_.customers[who].order), "");
                         return true;
                     });
}

bool Story::split_payment(std::size_t who, std::int64_t first) {
    const Customer customer = reality_.customers.at(who);
    if (customer.promised() == 0 || customer.methods.empty() || customer.surplus > 0) return false;
    const std::string path = filled("/v1/orders/$", customer.order);
    const Json order = accepted(shop_.staff.get(path));
    const Json& payment = order.at("payments").as_array().back();
    const std::int64_t amount = number_in(payment, "amount");
    if (number_in(order, "refunded") > 0 || customer.has_fee() || customer.is_forgiven ||
        customer.has_other_tax)
        return false;
    const auto enter_again = [&] {
        const std::int64_t balance = number_in(send("DELETE", path + "/payment", ""), "balance");
        const std::int64_t part = std::clamp<std::int64_t>(first > 0 ? first : balance, 0, amount);
        for (const std::int64_t money : {part, (amount - part) / 2, (amount - part + 1) / 2}) {
            const std::string body = filled(R"({"amount": $, "method": $})", money, payment.at("method"));
            if (money == 0) continue;
            text_ += "the staff enters " + body + "\n";
            const Answer answer = shop_.staff.post(path + "/payment", body);
            if (answer.response.body.find("urn:bookstored:unclear-payment") == std::string::npos)
                accepted(answer);
            else
                post(customer, "payment", merged(body, R"({"for_returns": true})"));
        }
        return true;
    };
    return take_back([] { return true; }, enter_again);
}

bool Story::mistaken_delivery(std::size_t title, std::int64_t copies, Terms terms) {
    return take_back([&] { return deliver(title, copies, terms); },
                     [&] {
                         send("POST", filled("/v1/imports/$/undo", last_delivery_), "{}");
                         return true;
                     });
}

bool Story::cancel_wrong_order(std::size_t who, const Event& meanwhile) {
    const Customer before = reality_.customers.at(who);
    if (before.by_card > 0 || !cancel(who)) return false;
    meanwhile();
    post(before, "undo");
    reality_.forget_completions();
    reality_.customers[who] = before;
    return check();
}

bool Story::ship_wrong_order(std::size_t who, const Event& meanwhile) {
    if (!ship(who)) return false;
    meanwhile();
    Customer& customer = reality_.customers[who];
    post(customer, "undo");
    customer.status = "open";
    for (const Pile& pile : customer.piles)
        reality_.shelve(pile, pile.copies);
    return check();
}

bool Story::count_after_wrong_shipment(std::size_t who) {
    const auto ship_and_count = [&] {
        if (!ship(who)) return false;
        for (std::size_t title = 0; title < title_count; ++title)
            lose(title, -reality_.customers[who].piles[title].copies, true);
        return true;
    };
    return take_back(ship_and_count, [&] { return post(reality_.customers[who], "undo").is_object(); }, true);
}

bool Story::restock_after_wrong_loss(std::size_t who, std::size_t title, bool further) {
    const Customer& customer = reality_.customers.at(who);
    const std::int64_t copies = customer.is_open() ? customer.piles[title].copies : 0;
    if (customer.waits() || customer.by_card > 0 || copies == 0) return false;
    const auto book = [&](const char* member, std::int64_t number) {
        send("POST", "/v1/stock-changes",
             filled(R"({"changes": [{"item": $, $: $}]})", title + 1, member, number));
    };
    post(customer, "cancellation", R"({"restock": false, "refund": "later"})");
    book("delta", copies);
    reality_.titles[title].lose(copies);
    reality_.titles[title].lose(further ? -2 * copies : -copies);
    ++reality_.titles[title].outlay.slack;
    if (shop_.staff.post(filled("/v1/orders/$/undo", customer.order), "{}").status() == 409) {
        book("counted", reality_.titles[title].shelf);
        note_count(title);
        post(customer, "undo");
    }
    return check();
}

bool Story::misread_delivery(std::size_t title, std::int64_t read, std::int64_t real, const Event& meanwhile,
                             Terms corrected) {
    const Title before = reality_.titles[title];
    deliver(title, read, corrected == Terms::total ? Terms::total : Terms::price);
    const std::size_t note = reality_.titles[title].paperwork.size() - 1;
    meanwhile();
    Title& book = reality_.titles[title];
    real = std::max(real, read - book.shelf + book.reserved); // a copy that has left has existed
    const Note right = note_for(book, real, corrected);
    send_price(title, right.stated_price, "/v1/book-batches",
               filled(R"({"purpose": "delivery", "replaces": $, "replaced_entries": 1, )"
                      R"("matches": [{"row": 0, "item": $, "booked": $}], "books": [{"id": $, "stock": $)",
                      last_delivery_, title + 1, read, title + 1, real) +
                   right.cost + "}]}");
    const Delivery wrong = book.deliveries.back();
    book.deliveries.pop_back();
    book.shelf -= read;
    book.outlay.left -= static_cast<double>(wrong.total);
    book.buy(right.delivery);

    // The new price holds only for copies that can still be on the shelf. No copy becomes worth less than
    // the cheapest that could be there, and an empty shelf has no value.
    const double price = right.delivery.each();
    const double gone =
        static_cast<double>(std::max<std::int64_t>(real - book.shelf, 0)) * (price - wrong.each());
    const double least =
        static_cast<double>(book.shelf) * (before.shelf > 0 ? std::min(before.average(), price) : price);
    const double left = book.shelf > 0 ? std::max(book.outlay.left - gone, least) : 0;
    book.outlay.revalued += left - std::exchange(book.outlay.left, left);
    book.outlay.slack +=
        (corrected == Terms::total ? 2 : 0.5) + before.outlay.slack * static_cast<double>(book.shelf);
    book.paperwork[note] = -real;
    reality_.forget_completions();
    return check();
}

} // namespace bookstore::api::world
