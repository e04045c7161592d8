// The events of a story at the counter.
#include "world/story.hpp"

namespace bookstore::api::world {
namespace {

/// Whole cents; a half goes to the customer.
std::int64_t taken_off(std::int64_t price, const Sale::Discount& discount) {
    return (price * discount.percent + 50) / 100 + discount.amount;
}

void add_discount(Json& typed, const Sale::Discount& discount) {
    if (discount.percent > 0)
        typed.as_object()["discount"] = parse(filled(R"({"percent": "$"})", discount.percent));
    if (discount.amount > 0)
        typed.as_object()["discount"] = parse(filled(R"({"amount": $})", discount.amount));
}

Json typed_sale(const Sale& sale) {
    boost::json::array lines;
    for (const Sale::Scan& scan : sale.scans) {
        Json& line =
            lines.emplace_back(parse(filled(R"({"item": $, "quantity": $})", scan.title + 1, scan.copies)));
        if (scan.price > 0) line.as_object()["cost"] = scan.price;
        add_discount(line, scan.discount);
    }
    Json typed = parse(filled(R"({"lines": $})", lines));
    add_discount(typed, sale.discount);
    return typed;
}

void require_refusal(const Answer& answer, const std::string& problem) {
    if (answer.status() != 409 || answer.response.body.find(problem) == std::string::npos)
        throw Disagreement(answer.request + " is not refused as " + problem + ": " + answer.response.body);
}

} // namespace

void Story::open_counter() {
    send("PATCH", "/v1/settings", R"({"staff_payments": ["bank", "cash", "card", "voucher"]})");
    reality_.titles.push_back({.price = 1190, .rate = 7, .shelf = 6});
    reality_.titles.push_back({.price = 350, .rate = 19, .is_untracked = true});
    for (const std::size_t title : {calendar, greeting_card}) {
        const Title& goods = reality_.titles[title];
        send(
            "POST", "/v1/books",
            filled(
                R"({"title": "Goods $", "topic": "t", "cost": $, "stock": $, "tax_class": "rate$", $: true})",
                title + 1, goods.price, goods.shelf, goods.rate,
                goods.is_untracked ? "untracked" : "counter_only"));
    }
}

bool Story::sell(const Sale& sale) {
    const std::string typed = filled("$", typed_sale(sale));
    std::vector<std::int64_t> left = reality_.on_sale;
    for (const Sale::Scan& scan : sale.scans) {
        left[scan.title] -= scan.copies;
        if (reality_.titles[scan.title].is_untracked || left[scan.title] >= 0) continue;
        text_ += "a sale lacks copies: " + typed + "\n";
        require_refusal(
            shop_.staff.new_key().post("/v1/sales", merged(typed, R"({"payments": [{"method": "cash"}]})")),
            "out-of-stock");
        return check();
    }

    const std::int64_t total = number_in(send("POST", "/v1/sales?dry_run=true", typed), "total");
    const std::int64_t voucher = std::min(sale.voucher, total), rest = total - voucher;
    const std::int64_t notes = sale.method == "cash" ? (rest / 1000 + 1) * 1000 : 0;
    std::string body = merged(
        typed,
        filled(R"({"expected_total": $, "payments": [{"method": "voucher", "amount": $}, {"method": $}]})",
               total, voucher, sale.method));
    if (notes > 0) body = merged(body, filled(R"({"tendered": $})", notes));
    const Json order = send("POST", "/v1/sales", body);

    Customer customer{.order = number_in(order, "order"),
                      .status = "completed",
                      .is_at_counter = true,
                      .has_invoice = stage_.invoices_all,
                      .was_complete = true};
    read_receipt(customer, sale, order);
    const std::string name = filled("order $, ", customer.order);
    inspector_.compare(name + "total", total, customer.worth(), reality_.tax_on_top ? 1 : 0); // two rates
    inspector_.compare(name + "change", number_in(order, "change"), notes > 0 ? notes - rest : 0);
    customer.slack = reality_.tax_on_top ? 1 + static_cast<double>(customer.piles.size()) : 0;
    customer.pay("voucher", voucher);
    customer.pay(sale.method, rest);
    reality_.customers.push_back(customer);
    return check();
}

/// A copy may be a cent off its share of each discount, but the receipt must have the discounts whole.
void Story::read_receipt(Customer& customer, const Sale& sale, const Json& order) {
    std::vector<std::int64_t> prices; // of each scan, after its own discount
    std::int64_t subtotal = 0, printed = 0;
    for (const Sale::Scan& scan : sale.scans) {
        const std::int64_t full =
            scan.copies * (scan.price > 0 ? scan.price : reality_.titles[scan.title].price);
        subtotal += prices.emplace_back(full - taken_off(full, scan.discount));
    }
    const std::int64_t lowered = subtotal - taken_off(subtotal, sale.discount);
    const std::string name = filled("receipt of order $, ", customer.order);
    for (std::size_t i = 0; i < sale.scans.size(); ++i) {
        const Sale::Scan& scan = sale.scans[i];
        const Title& title = reality_.titles[scan.title];
        const double fair =
            static_cast<double>(prices[i] * lowered) / static_cast<double>(subtotal * scan.copies);
        std::int64_t copies = 0;
        while (copies < scan.copies) {
            const Json& line = order.at("lines").at(customer.piles.size());
            const std::int64_t cost = number_in(line, "cost"), quantity = number_in(line, "quantity");
            inspector_.compare(name + "item", number_in(line, "item"),
                               static_cast<std::int64_t>(scan.title) + 1);
            inspector_.compare(name + "price", cost, fair, 2);
            inspector_.compare(name + "list price", number_in(line, "list_cost"),
                               cost == title.price ? 0 : title.price);
            customer.piles.push_back({.title = scan.title,
                                      .rate = title.rate,
                                      .copies = quantity,
                                      .tag = reality_.with_tax(title.rate, static_cast<double>(cost))});
            reality_.hand_over(customer.piles.back());
            copies += quantity;
            printed += quantity * cost;
        }
        inspector_.compare(name + "copies", copies, scan.copies);
    }
    inspector_.compare(name + "sum", printed, lowered);
}

void Story::note_count(std::size_t title) {
    for (const Customer& customer : reality_.customers)
        if (std::ranges::count(customer.piles, title, &Pile::title) > 0)
            counted_sales_.insert(customer.order);
}

bool Story::void_sale(std::size_t who) {
    Customer& customer = reality_.customers.at(who);
    if (!customer.is_at_counter || !customer.has_parcel() || customer.has_later_step) return false;
    if (counted_sales_.contains(customer.order)) {
        require_refusal(shop_.staff.post(filled("/v1/orders/$/undo", customer.order), "{}"), "counted-since");
        return check();
    }
    post(customer, "undo");
    for (const Pile& pile : customer.piles)
        reality_.shelve(pile, pile.copies);
    customer.get_back(customer.spent());
    customer.cancel();
    return check();
}

bool Story::correct_tax_class(std::size_t who, std::size_t which) {
    Customer& customer = reality_.customers.at(who);
    Pile& pile = customer.pile(which);
    if (pile.copies == 0 || customer.charged_back > 0) return false;
    // With tax on top the bill changes, and reality does not say what that means for fees and forgiven debts.
    if (reality_.tax_on_top && (customer.has_fee() || customer.is_forgiven || customer.has_other_tax))
        return false;
    const int rate = pile.rate == 7 ? 19 : 7;
    post(customer, "tax-class", "{" + name_of(customer, pile) + filled(R"(, "tax_class": "rate$"})", rate));
    const double factor = reality_.with_tax(rate, 1) / reality_.with_tax(pile.rate, 1);
    pile.rate = rate;
    pile.tag *= factor;
    pile.postage *= factor;
    pile.promised *= factor;
    customer.has_other_tax = reality_.tax_on_top;
    customer.slack *= std::max(factor, 1.0);
    return check();
}

} // namespace bookstore::api::world
