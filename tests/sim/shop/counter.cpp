#include "sim/shop/counter.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "sim/shop/catalog_model.hpp"

namespace bookstore::shopsim {
namespace {

namespace json = boost::json;
using boost::asio::awaitable;
using sim::one_in;
using std::to_string;

class Clerk : private Caller {
public:
    Clerk(ClientContext& context, std::uint64_t number)
        : Caller(context, number), item_(shared_item + number), till_(context.seen.till.value()) {
        for (const shop::Book& book : shop::default_catalog()) {
            list_costs_[shop::number(book.id)] = book.cost;
            till_.stock.emplace(shop::number(book.id), book.stock);
        }
    }

    awaitable<void> run(const bool& stopped) {
        constexpr sim::DurationRange think_time{base::milliseconds(5), base::milliseconds(150)};
        co_await open_till();
        while (!stopped) {
            auto work = random_work();
            co_await std::move(work);
            co_await pause(think_time);
        }
    }

    awaitable<void> close() {
        std::map<std::string, std::int64_t> posted;
        for (std::string after; !context_.seen.may_forget();) {
            http::Request wanted = make_request(http::Verb::get, "/v1/ledger");
            if (!after.empty()) wanted.query.emplace_back("after", after);
            const SentChange page = co_await send(std::move(wanted));
            for (const json::value& transaction : page.answer.at("transactions").as_array())
                for (const json::value& posting : transaction.at("postings").as_array())
                    posted[std::string(posting.at("account").as_string())] += posting.at("amount").as_int64();
            if (page.answer.at("next").is_null()) break;
            after = json::serialize(page.answer.at("next"));
        }
        for (const auto& [account, amount] : till_.accounts)
            expect(posted[account] == amount,
                   account + " has " + to_string(posted[account]) + " instead of " + to_string(amount));
        for (std::uint64_t item = shared_item; item <= shared_item + clerk_count; ++item) {
            const SentChange book = co_await read("/v1/books/" + to_string(item));
            shows(book, 200, members(R"({"/stock":$})", till_.stock[item]));
        }
        co_await check_value();
        const SentChange cards = co_await read("/v1/gift-cards");
        shows(cards, 200, members(R"({"/outstanding":$})", -till_.accounts["liabilities:gift-cards"]));
    }

private:
    static constexpr std::uint64_t shared_item = 1; ///< all clerks sell it
    static constexpr std::int64_t note = 5'000;     ///< every customer hands it over

    awaitable<void> open_till() {
        json::object settings = members(
            R"({"staff_payments":["bank","cash","voucher"],"codes":[{"code":"School3","amount":3}]})");
        const SentChange saved = co_await change("/v1/settings", std::move(settings), http::Verb::patch);
        shows(saved, 200);
        const SentChange card = co_await change(
            "/v1/books",
            members(
                R"({"title":"Card $","topic":"goods","cost":$,"stock":0,"tax_class":"gifts","untracked":true})",
                number_, note));
        if (shows(card, 201)) card_ = card.answer.at("id").to_number<std::uint64_t>();
        list_costs_[card_] = note;
    }

    awaitable<void> random_work() {
        const std::int64_t percent = random_number(0, 99);
        if (percent < 20) return use_till_or_card();
        if (percent < 24) return bill_school();
        if (percent < 60) return sell();
        if (percent < 67) return serve_web_order();
        if (percent < 70) return give_deposit_back();
        if (percent < 75) return return_copies();
        // These wait for level 15, so half of the clerks go on without them during an upgrade.
        if (percent >= 94 && (!context_.scenario.upgrade || number_ % 2 == 1))
            return percent < 97 ? trade_with_supplier() : import_cards();
        return percent < 85 ? reorder() : receive_copies();
    }

    // ---- Sales ----

    /// Notes the copies of each item, and the price of all.
    json::object random_sale(std::map<std::uint64_t, std::int64_t>& copies, std::int64_t& price) {
        auto& random = context_.random;
        json::array lines;
        const auto scan = [&](std::uint64_t item, std::int64_t quantity, std::optional<std::int64_t> cost) {
            json::object line = members(R"({"item":$,"quantity":$})", item, quantity);
            if (cost) line["cost"] = *cost;
            lines.push_back(std::move(line));
            if (item != card_) copies[item] += quantity;
            price += quantity * cost.value_or(list_costs_.at(item));
        };
        scan(item_, random_number(1, 3), std::nullopt);
        if (one_in(random, 3)) scan(item_, 1, random_number(50, 600));
        if (one_in(random, 2)) scan(shared_item, 1, std::nullopt);
        if (one_in(random, 2) && card_ != 0) scan(card_, 1, random_number(100, 400));
        const std::int64_t off = one_in(random, 2) ? random_number(1, 50) : 0;
        price -= off;
        json::object sale = members(
            R"({"discount":{"amount":$},"payments":[{"method":"voucher","amount":$},{"method":"cash"}],"tendered":$})",
            off, random_number(0, 100), note);
        sale["lines"] = std::move(lines);
        return sale;
    }

    /// The total of an order's lines. `first_is_gift`: the first line has the tax class of the card.
    std::int64_t total_of_lines(const json::object& order, bool with_tax, bool first_is_gift = false) const {
        std::int64_t books = 0, gifts = 0;
        for (const json::value& line : order.at("lines").as_array())
            (line.at("item") == card_ || (first_is_gift && line.at("line") == 1) ? gifts : books) +=
                line.at("quantity").as_int64() * line.at("cost").as_int64();
        return with_tax && context_.seen.tax_on_top ? total_with_tax(books, gifts, 0) : books + gifts;
    }

    void check_receipt(const SentChange& sale, std::int64_t price, std::int64_t cash) {
        expect(total_of_lines(sale.answer, false) == price, "a sale has other prices than its request");
        shows(sale, 201,
              members(R"({"/status":"completed","/balance":0,"/clerk":"staff","/total":$,"/change":$})",
                      total_of_lines(sale.answer, true), note - cash));
        for (std::size_t i = 0; const json::value& line : sale.answer.at("lines").as_array()) {
            const std::int64_t list_cost = list_costs_[line.at("item").to_number<std::uint64_t>()];
            const std::string shown = line.at("cost") == list_cost ? "null" : to_string(list_cost);
            shows(sale, 201,
                  members(R"({"/lines/$/line":$,"/lines/$/list_cost":)" + shown + "}", i, i + 1, i));
            ++i;
        }
    }

    awaitable<void> sell() {
        std::map<std::uint64_t, std::int64_t> copies;
        std::int64_t price = 0;
        json::object body = random_sale(copies, price);
        const std::int64_t voucher = body.at("payments").at(0).at("amount").as_int64();
        const bool lacks_copies = copies[item_] > till_.stock[item_];
        const SentChange sale = co_await change("/v1/sales", std::move(body));
        if (lacks_copies || (sale.status == 409 && copies.contains(shared_item))) {
            const std::uint64_t item = lacks_copies ? item_ : shared_item;
            shows(sale, 409, members(R"({"/short/0/item":$})", item));
            const SentChange added =
                co_await change("/v1/stock-changes", members(R"({"changes":[{"item":$,"delta":9}]})", item));
            if (shows(added, 200)) till_.stock[item] += 9;
            co_return;
        }
        if (!shows(sale, 201)) co_return;
        ++context_.seen.corrections; // the shop uses today's level
        const auto order = sale.answer.at("order").to_number<std::uint64_t>();
        const std::int64_t total = sale.answer.at("total").as_int64();
        check_receipt(sale, price, total - voucher);
        const auto note_sale = [&](std::int64_t sign) {
            for (const auto& [item, quantity] : copies)
                till_.stock[item] -= sign * quantity;
            till_.accounts["assets:voucher"] += sign * voucher;
            till_.accounts["assets:cash"] += sign * (total - voucher);
        };
        note_sale(1);
        if (one_in(context_.random, 4)) { // a reload
            const SentChange again = co_await send(request_with_key("/v1/sales", sale));
            shows(again, 201, members(R"({"/order":$})", order));
        }
        const std::string path = "/v1/orders/" + to_string(order);
        co_await find_elsewhere(path, members(R"({"/status":"completed","/paid":$})", total));

        const std::int64_t percent = random_number(0, 99);
        if (percent < 30) {
            const bool is_void = co_await void_sale(path);
            if (is_void) note_sale(-1);
        } else if (percent < 60) {
            co_await take_copy_back(path, sale.answer.at("lines").at(0).at("cost").as_int64());
        } else if (percent < 75) {
            const json::object corrected = members(R"({"/lines/0/tax_rate":"19","/balance":$})",
                                                   total_of_lines(sale.answer, true, true) - total);
            co_await change_order(path, "/tax-class", members(R"({"line":1,"tax_class":"gifts"})"), 200,
                                  corrected);
        }
    }

    awaitable<bool> void_sale(std::string path) {
        if (one_in(context_.random, 3)) {
            const std::uint64_t version = co_await read_version();
            co_await count(version, true);
            const SentChange refused = co_await change(path + "/undo", members("{}"));
            shows(refused, 409);
            co_return false;
        }
        co_await change_order(path, "/undo", members("{}"), 200,
                              members(R"({"/status":"cancelled","/paid":0,"/balance":0})"));
        co_return true;
    }

    /// The shop owes the copy's price, and then pays it or keeps it.
    awaitable<void> take_copy_back(std::string path, std::int64_t cost) {
        const SentChange back =
            co_await change(path + "/returns", members(R"({"lines":[{"line":1}],"refund":"later"})"));
        if (!shows(back, 201, members(R"({"/lines/0/returned":1,"/flags":["refund_due"]})"))) co_return;
        ++till_.stock[item_];
        const std::int64_t owed = -back.answer.at("balance").as_int64();
        // The lines of one rate share one rounded tax, and the copies of a line its part.
        expect(context_.seen.tax_on_top ? std::abs(owed - total_with_tax(cost, 0, 0)) <= 2 : owed == cost,
               "a copy for " + to_string(cost) + " leaves a debt of " + to_string(owed));
        co_await find_elsewhere(path, members(R"({"/balance":$})", -owed));
        if (one_in(context_.random, 2)) co_await split_cash(path, back.answer, owed);
        const json::object settled = members(R"({"/balance":0,"/flags/0":null})");
        const bool keeps = one_in(context_.random, 2);
        till_.accounts[keeps ? "income:surplus" : "assets:cash"] -= owed;
        if (keeps)
            co_await change_order(path, "/adjustments", members(R"({"write_off":true})"), 201, settled);
        else
            co_await change_order(path, "/returns",
                                  members(R"({"lines":[],"method":"cash","refund":$})", owed), 201, settled);
    }

    /// Takes the last payment back, and enters it again in two parts. The shop must ask what the first is
    /// for.
    awaitable<void> split_cash(std::string path, json::object order, std::int64_t owed) {
        const json::object payment = order.at("payments").as_array().back().as_object();
        const std::int64_t cash = payment.at("amount").as_int64();
        if (payment.at("method") != "cash" || cash < 2 || owed < 2) co_return;
        const SentChange undone = co_await change(path + "/payment", members("{}"), http::Verb::delete_);
        if (!shows(undone, 200, members(R"({"/balance":$})", cash - owed))) co_return;
        json::object part = members(R"({"amount":$,"method":"cash"})", cash - 1);
        const SentChange asked = co_await change(path + "/payment", part);
        shows(asked, 409, members(R"({"/type":"urn:bookstored:unclear-payment"})"));
        part["for_returns"] = true;
        co_await change_order(path, "/payment", std::move(part), 200, members(R"({"/balance":$})", 1 - owed));
        co_await change_order(path, "/payment", members(R"({"amount":1,"method":"cash"})"), 200,
                              members(R"({"/balance":$,"/flags":["refund_due"]})", -owed));
    }

    awaitable<SentChange> order_on_web(std::int64_t copies, bool by_post = false) {
        json::object cart =
            members(R"({"lines":[{"item":$,"quantity":$}],"delivery":"pickup","payment":"later",)"
                    R"("customer":{"name":"A Reader","email":"reader@mail.example"}})",
                    item_, copies);
        if (by_post) {
            cart["delivery"] = "post";
            cart["customer"].as_object()["address"] =
                members(R"({"line1":"Quay 1","city":"Kiel","postal_code":"24103","country":"DE"})");
        }
        return change("/v1/checkouts", std::move(cart));
    }

    /// One of two copies leaves a partly paid order. Its refund goes by two methods, and forgives nothing.
    awaitable<void> give_deposit_back() {
        if (till_.stock[item_] < 2 || context_.seen.clocks_jump) co_return; // an unpaid order could lapse
        const SentChange made = co_await order_on_web(2);
        if (!shows(made, 201) || !made.answer.contains("order")) co_return;
        const std::string path = "/v1/orders/" + json::serialize(made.answer.at("order"));
        const std::int64_t price = (made.answer.at("total").as_int64() + 1) / 2;
        --till_.stock[item_];
        till_.accounts["assets:cash"] += price;
        co_await change_order(path, "/payment", members(R"({"amount":$,"method":"cash"})", price + 10), 200,
                              members(R"({"/payment":"unpaid"})"));
        co_await change_order(path, "/payment", members(R"({"amount":10,"method":"voucher"})"), 200,
                              members(R"({"/payment":"unpaid"})"));
        co_await change_order(path, "/returns", members(R"({"lines":[{"line":1}],"refund":50})"), 201,
                              members(R"({"/balance":30,"/refunds/0/amount":10,"/refunds/1/amount":40})"));
        co_await change_order(path, "/payment", members(R"({"method":"cash"})"), 200,
                              members(R"({"/balance":0})"));
        co_await change_order(path, "/shipment", members("{}"), 200, members(R"({"/status":"completed"})"));
        if (one_in(context_.random, 2)) co_await correct_refund(path, price);
    }

    /// The last copy comes back, and the order's third refund turns out to be a mistake. That is goodwill
    /// before an owed return, or the part of a return's refund that has repaid an overpayment.
    awaitable<void> correct_refund(std::string path, std::int64_t price) {
        const bool overpays = one_in(context_.random, 2);
        if (overpays)
            co_await change_order(path, "/payment", members(R"({"amount":10,"method":"voucher"})"), 200,
                                  members(R"({"/balance":-10})"));
        else
            co_await change_order(path, "/returns", members(R"({"lines":[],"refund":$})", price), 201,
                                  members(R"({"/balance":0})"));
        json::object copy = members(R"({"lines":[{"line":1}],"refund":"later"})");
        if (overpays) copy["refund"] = price + 10;
        const SentChange back = co_await change(path + "/returns", std::move(copy));
        const std::int64_t owed = overpays ? 10 : price;
        if (!shows(back, 201, members(R"({"/balance":0,"/refunds/2/amount":$})", owed))) co_return;
        ++till_.stock[item_];
        till_.accounts["assets:cash"] -= price;
        const std::string id(back.answer.at("refunds").at(2).at("id").as_string());
        const SentChange undone =
            co_await change(path + "/refunds/" + id, members("{}"), http::Verb::delete_);
        json::object expected = members(R"({"/balance":$})", -owed);
        expected["/flags/0"] = overpays ? "overpaid" : "refund_due";
        if (!shows(undone, 200, expected)) co_return;
        co_await change_order(path, "/returns", members(R"({"lines":[],"refund":$})", owed), 201,
                              members(R"({"/balance":0})"));
    }

    /// The shop owes a withdrawn customer all of the bill, and nothing after the undoing. Returns false if
    /// the shop refuses the undo because it has lost the customer's data.
    awaitable<bool> owe_return_by_mistake(std::string path, std::int64_t total) {
        till_.accounts["assets:cash"] += total;
        co_await change_order(path, "/payment", members(R"({"method":"cash"})"), 200,
                              members(R"({"/balance":0})"));
        co_await change_order(path, "/returns", members(R"({"refund":"later"})"), 201,
                              members(R"({"/balance":$})", -total));
        const SentChange undone = co_await change(path + "/undo", members("{}"));
        if (undone.status == 409 && context_.seen.may_lose_customers()) {
            shows(undone, 409,
                  members(R"({"/detail":"The customer is erased, so the step cannot be undone."})"));
            ++till_.stock[item_];
            co_await find_elsewhere(path, members(R"({"/balance":$})", -total));
            co_return false;
        }
        shows(undone, 200, members(R"({"/balance":0})"));
        co_await find_elsewhere(path, members(R"({"/balance":0})"));
        co_return true;
    }

    /// The clerk takes back the refund of a withdrawn order. The shop then owes the shipping, too.
    awaitable<void> repeat_refund(std::string path, std::int64_t total) {
        co_await change_order(path, "/payment", members(R"({"method":"cash"})"), 200,
                              members(R"({"/balance":0})"));
        const SentChange back = co_await change(path + "/returns", members(R"({"refund":$})", total));
        if (!shows(back, 201, members(R"({"/balance":0})"))) co_return;
        ++till_.stock[item_];
        const std::string id(back.answer.at("refunds").at(0).at("id").as_string());
        const SentChange undone =
            co_await change(path + "/refunds/" + id, members("{}"), http::Verb::delete_);
        if (!shows(undone, 200, members(R"({"/balance":$})", -total))) co_return;
        co_await change_order(path, "/returns", members(R"({"lines":[],"refund":$})", total), 201,
                              members(R"({"/balance":0})"));
    }

    /// A parcel leaves during a count, and its customer withdraws.
    awaitable<void> serve_web_order() {
        if (till_.stock[item_] == 0) co_return;
        // The rule for the shipping needs level 15.
        const bool by_post = !context_.scenario.upgrade && one_in(context_.random, 3);
        const SentChange made = co_await order_on_web(1, by_post);
        if (!shows(made, 201) || !made.answer.contains("order")) co_return;
        const std::string path = "/v1/orders/" + json::serialize(made.answer.at("order"));
        const std::uint64_t version = co_await read_version();
        const SentChange shipped = co_await change(path + "/shipment", members("{}"));
        if (shipped.status == 409 && context_.seen.clocks_jump) co_return; // the unpaid order has lapsed
        shows(shipped, 200);
        --till_.stock[item_];
        co_await count(version, false);
        co_await change_order(path, "/withdrawal", members("{}"), 201,
                              members(R"({"/flags":["withdrawn"],"/due":null})"));
        if (by_post) co_return co_await repeat_refund(path, made.answer.at("total").as_int64());
        if (one_in(context_.random, 2)) {
            const bool is_undone = co_await owe_return_by_mistake(path, made.answer.at("total").as_int64());
            if (!is_undone) co_return;
        }
        co_await change_order(path, "/withdrawal/settlement", members("{}"), 200,
                              members(R"({"/flags/0":null})"));
    }

    /// A discount of one cent, or a code of three, splits the book into two lines. The order leaves unpaid,
    /// with its invoice.
    awaitable<void> bill_school() {
        if (till_.stock[item_] < 2) co_return;
        const bool uses_code = one_in(context_.random, 2);
        const std::int64_t total = 2 * list_costs_.at(item_) - (uses_code ? 3 : 1);
        json::object cart =
            members(R"({"lines":[{"item":$,"quantity":2}],"delivery":"pickup","due_days":30,)"
                    R"("tax_exempt":"School","reference":"PO 1","customer":{"name":"A School"}})",
                    item_);
        if (uses_code)
            cart["code"] = "school3";
        else
            cart["discount"] = members(R"({"amount":1})");
        const SentChange made = co_await change("/v1/checkouts", std::move(cart));
        if (!shows(made, 201, members(R"({"/total":$})", total))) co_return;
        till_.stock[item_] -= 2;
        till_.accounts["assets:cash"] += total;
        const auto order = made.answer.at("order").to_number<std::uint64_t>();
        const std::string path = "/v1/orders/" + to_string(order);
        co_await change_order(path, "/shipment", members("{}"), 200,
                              members(R"({"/exempt":true,"/invoices/0/total":$,"/invoices/1":null})", total));
        const SentChange paid =
            co_await change("/v1/order-payments", members(R"({"orders":[$],"method":"cash"})", order));
        shows(paid, 200, members(R"({"/orders/0/amount":$})", total));
        co_await find_elsewhere(path, members(R"({"/balance":0,"/paid":$})", total));
    }

    // ---- Its own till, and the gift card that all clerks and their web customers share ----

    awaitable<void> use_till_or_card() {
        const std::int64_t percent = random_number(0, 99);
        if (percent < 20) return top_up();
        if (percent < 50) return pay_by_card();
        if (percent < 62) return order_by_card();
        if (percent < 74 || context_.scenario.upgrade) return issue_card();
        if (percent < 88) return move_and_close();
        if (percent < 91) return release_cards();
        return repeat_refused_checkout();
    }

    std::string till_path() const { return "/v1/tills/till" + to_string(number_); }

    /// Its money belongs to the clerk's own till. One in four is sent twice.
    awaitable<SentChange> change_at_till(std::string path, json::object body) {
        till_name_ = "till" + to_string(number_);
        const SentChange sent = co_await change(path, std::move(body));
        if (sent.status == 201 && one_in(context_.random, 4)) {
            const SentChange again = co_await send(request_with_key(path, sent));
            shows(again, 201);
        }
        till_name_.clear();
        if (sent.status == 201) ++context_.seen.corrections;
        co_return sent;
    }

    void note_money(std::int64_t cash, std::int64_t on_cards) {
        drawer_ += cash;
        till_.accounts["assets:cash"] += cash;
        till_.accounts["liabilities:gift-cards"] -= on_cards;
    }

    awaitable<void> find_drawer() {
        return find_elsewhere(till_path(), members(R"({"/expected":$})", drawer_));
    }

    awaitable<void> top_up() {
        const std::int64_t amount = random_number(50, 400);
        const SentChange sold = co_await change_at_till(
            "/v1/sales",
            members(
                R"({"gift_cards":[{"code":"SHAREDBYALLCLERKS","amount":$}],"payments":[{"method":"cash"}]})",
                amount));
        if (shows(sold, 201)) note_money(amount, amount);
        knows_card_ = true;
        co_await find_drawer();
    }

    awaitable<void> pay_by_card() {
        if (!knows_card_ || till_.stock[item_] == 0) co_return;
        const std::int64_t amount = random_number(50, 400);
        const SentChange sale = co_await change_at_till(
            "/v1/sales",
            members(R"({"lines":[{"item":$,"cost":500}],"payments":[)"
                    R"({"method":"gift_card","code":"SHAREDBYALLCLERKS","amount":$},{"method":"cash"}]})",
                    item_, amount));
        if (sale.status == 409) {
            if (shows(sale, 409, members(R"({"/type":"urn:bookstored:card-balance"})")))
                expect(sale.answer.at("balance").as_int64() < amount, "a card with enough money is refused");
            co_return;
        }
        if (!shows(sale, 201)) co_return;
        bool is_void = false;
        if (one_in(context_.random, 4)) {
            const std::string path = "/v1/orders/" + json::serialize(sale.answer.at("order")) + "/undo";
            const SentChange voided = co_await change_at_till(path, members("{}"));
            is_void = shows(voided, 200);
        }
        if (!is_void) {
            --till_.stock[item_];
            note_money(sale.answer.at("total").as_int64() - amount, -amount);
        }
        co_await find_drawer();
    }

    /// The card pays what it can, and the customer brings the rest.
    awaitable<void> order_by_card() {
        if (!knows_card_ || till_.stock[item_] == 0 || context_.seen.clocks_jump) co_return;
        const SentChange made = co_await change(
            "/v1/checkouts",
            members(
                R"({"lines":[{"item":$}],"delivery":"pickup","payment":"later","gift_card":"SHAREDBYALLCLERKS",)"
                R"("customer":{"name":"A Reader","email":"reader@mail.example"}})",
                item_));
        if (made.status == 409 && shows(made, 409, members(R"({"/type":"urn:bookstored:card-balance"})")))
            co_return;
        if (!shows(made, 201) || !made.answer.contains("order")) co_return;
        const std::string path = "/v1/orders/" + json::serialize(made.answer.at("order"));
        const SentChange order = co_await read(path);
        if (!shows(order, 200)) co_return;
        const std::int64_t rest = order.answer.at("balance").as_int64();
        if (rest > 0) {
            const SentChange paid =
                co_await change_at_till(path + "/payment", members(R"({"method":"cash"})"));
            shows(paid, 200);
        }
        --till_.stock[item_];
        note_money(rest, rest - order.answer.at("total").as_int64());
        co_await change_order(path, "/shipment", members("{}"), 200, members(R"({"/status":"completed"})"));
    }

    awaitable<void> move_and_close() {
        const std::int64_t put_in = random_number(1, 900);
        const SentChange moved = co_await change_at_till(
            till_path() + "/movements", members(R"({"amount":$,"reason":"Change","bank":true})", put_in));
        if (shows(moved, 201)) note_money(put_in, 0);
        co_await find_drawer();
        const std::int64_t counted = std::max<std::int64_t>(drawer_ + random_number(-5, 5), 0);
        const std::int64_t left = random_number(0, counted);
        const SentChange closed = co_await change_at_till(
            till_path() + "/closings", members(R"({"counted":$,"left":$})", counted, left));
        shows(closed, 201, members(R"({"/closing":$,"/expected":$})", ++closings_, drawer_));
        till_.accounts["assets:cash"] += left - drawer_;
        drawer_ = left;
        co_await find_drawer();
    }

    /// Issues a gift card as a present, gives it a new code, and pays it out in part.
    awaitable<void> issue_card() {
        const std::uint64_t serial = keys_;
        const SentChange made = co_await change_at_till(
            "/v1/gift-cards", members(R"({"code":"PRESENT$X$","amount":300})", number_, serial));
        if (!shows(made, 201)) co_return;
        note_money(0, 300);
        const std::string path = "/v1/gift-cards/" + json::serialize(made.answer.at("card"));
        co_await find_elsewhere(path, members(R"({"/balance":300})"));
        const SentChange replaced = co_await change_at_till(
            path + "/replacement", members(R"({"code":"NEW$X$CODE"})", number_, keys_));
        shows(replaced, 201);
        co_await find_elsewhere(path, members(R"({"/last4":"CODE"})"));
        const SentChange paid =
            co_await change_at_till(path + "/movements", members(R"({"amount":-200,"method":"cash"})"));
        if (shows(paid, 201)) note_money(-200, -200);
        co_await find_elsewhere(path, members(R"({"/balance":100})"));
        if (context_.scenario.upgrade) co_return;

        co_await refuse_card_sale(members(R"({"code":"PRESENT$X$"})", number_, serial), 409, "card-code");
        co_await refuse_card_sale(members(R"({"code":"9780131103627","new":true})"), 409, "card-code");
        co_await refuse_card_sale(members(R"({"code":"MISTYPED","new":false})"), 404, "unknown-card");
    }

    awaitable<void> refuse_card_sale(json::object card, int status, std::string type) {
        if (context_.seen.may_forget()) co_return; // a code whose card was lost would make a new one
        card["amount"] = 100;
        json::object sale = members(R"({"gift_cards":[],"payments":[{"method":"cash"}]})");
        sale["gift_cards"].as_array().emplace_back(std::move(card));
        const SentChange refused = co_await change_at_till("/v1/sales", std::move(sale));
        json::object wanted;
        wanted["/type"] = "urn:bookstored:" + type;
        shows(refused, status, wanted);
    }

    /// A card lacks what a checkout expects, and is then topped up. The same request, like an attempt that
    /// arrives late, must not order.
    awaitable<void> repeat_refused_checkout() {
        if (till_.stock[item_] == 0 || context_.seen.may_forget_keys()) co_return;
        const std::uint64_t serial = keys_;
        const auto load = [&] {
            return change_at_till(
                "/v1/sales",
                members(R"({"gift_cards":[{"code":"LATE$X$","amount":40}],"payments":[{"method":"cash"}]})",
                        number_, serial));
        };
        const SentChange sold = co_await load();
        if (!shows(sold, 201)) co_return;
        note_money(40, 40);

        const json::object short_of_money =
            members(R"({"/type":"urn:bookstored:card-balance","/balance":40})");
        const SentChange refused = co_await change(
            "/v1/checkouts",
            members(
                R"({"lines":[{"item":$}],"delivery":"pickup","payment":"later","gift_card":"LATE$X$",)"
                R"("expected_gift_card":80,"customer":{"name":"A Reader","email":"reader@mail.example"}})",
                item_, number_, serial));
        if (!shows(refused, 409, short_of_money)) co_return;
        const SentChange topped_up = co_await load();
        if (shows(topped_up, 201)) note_money(40, 40);
        const SentChange late = co_await send(request_with_key("/v1/checkouts", refused));
        shows(late, 409, short_of_money);
    }

    /// Brings two cards over from a former system. Only an update of an unused card moves money again.
    awaitable<void> import_cards() {
        const std::uint64_t serial = keys_;
        const auto send_batch = [&](std::int64_t first, std::int64_t second, bool update) {
            json::object batch = members(
                R"({"gift_cards":[{"code":"FORMER$X$A","balance":$},{"code":"FORMER$X$B","balance":$}]})",
                number_, serial, first, number_, serial, second);
            batch["update"] = update;
            return change("/v1/gift-card-batches", std::move(batch));
        };
        const auto results = [](const char* first, const char* second) {
            return json::object{{"/results/0/result", first}, {"/results/1/result", second}};
        };
        const SentChange added = co_await send_batch(300, 200, false);
        if (!shows(added, 200, results("added", "added"))) co_return;
        note_money(0, 500);
        const std::string path =
            "/v1/gift-cards/" + json::serialize(added.answer.at("results").at(0).at("card"));
        co_await find_elsewhere(path, members(R"({"/balance":300})"));

        const std::int64_t balance = random_number(150, 250);
        const SentChange repeated = co_await send_batch(300, balance, false);
        shows(repeated, 200, results("same", balance == 200 ? "same" : "differs"));
        const SentChange paid =
            co_await change_at_till(path + "/movements", members(R"({"amount":-100,"method":"cash"})"));
        if (shows(paid, 201)) note_money(-100, -100);
        const SentChange updated = co_await send_batch(400, balance, true);
        shows(updated, 200, results("used", balance == 200 ? "same" : "updated"));
        note_money(0, balance - 200);
        const SentChange again = co_await send_batch(300, balance, true);
        shows(again, 200, results("same", "same"));
        co_await find_elsewhere(path, members(R"({"/balance":200})"));
    }

    awaitable<void> release_cards() {
        const SentChange released = co_await change("/v1/gift-card-releases", members("{}"));
        if (shows(released, 204))
            co_await find_elsewhere("/v1/gift-cards", members(R"({"/gift_cards/0/held":null})"));
    }

    // ---- Stock and supplies ----

    std::string book_path() const { return "/v1/books/" + to_string(item_); }

    awaitable<std::uint64_t> read_version() {
        const SentChange book = co_await read(book_path());
        co_return shows(book, 200) ? book.answer.at("version").to_number<std::uint64_t>() : 1;
    }

    /// `is_current`: no copy has moved since `version`.
    awaitable<void> count(std::uint64_t version, bool is_current) {
        const std::int64_t copies = random_number(2, 9);
        const SentChange counted = co_await change(
            "/v1/stock-changes",
            members(R"({"changes":[{"item":$,"counted":$,"version":$}]})", item_, copies, version));
        if (!is_current) shows(counted, 409, members(R"({"/items":[$]})", item_));
        if (is_current && shows(counted, 200)) till_.stock[item_] = copies;
        co_await find_elsewhere(book_path(), members(R"({"/stock":$})", till_.stock[item_]));
    }

    /// Orders copies, or strikes some off.
    awaitable<void> reorder() {
        const std::string path = book_path() + "/supply";
        if (on_order_ == 0 || one_in(context_.random, 2)) {
            const std::int64_t copies = random_number(1, 9);
            json::object line = members(R"({"item":$,"quantity":$})", item_, copies);
            const bool names_number = one_in(context_.random, 2);
            const bool is_outdated = names_number && one_in(context_.random, 3);
            if (names_number) line["on_order"] = on_order_ + (is_outdated ? 1 : 0);
            if (!is_outdated) on_order_ += copies;
            json::object body = members(R"({"supplier":"Depot","lines":[]})");
            body["lines"].as_array().emplace_back(std::move(line));
            const SentChange ordered = co_await change("/v1/supplier-orders", std::move(body));
            shows(ordered, is_outdated ? 409 : 201);
        } else {
            on_order_ = random_number(0, on_order_ - 1);
            const json::object patch = members(R"({"on_order":$})", on_order_);
            const SentChange struck = co_await change(path, patch, http::Verb::patch);
            shows(struck, 200, members(R"({"/on_order":$})", on_order_));
        }
        co_await find_elsewhere(path, members(R"({"/on_order":$})", on_order_));
    }

    /// Copies that were only found lower no order.
    awaitable<void> receive_copies() {
        const std::int64_t copies = random_number(1, 6);
        json::object body = members(R"({"changes":[{"item":$,"delta":$}]})", item_, copies);
        if (!one_in(context_.random, 4)) {
            body["delivery"] = true;
            on_order_ = std::max<std::int64_t>(on_order_ - copies, 0);
        }
        if (one_in(context_.random, 2)) {
            body["changes"].at(0).as_object()["purchase_price"] = purchase_price(item_);
            has_price_ = true;
        }
        if (has_price_ &&
            (body.contains("delivery") || body["changes"].at(0).as_object().contains("purchase_price")))
            till_.bought += copies * purchase_price(item_);
        till_.stock[item_] += copies;
        const SentChange booked = co_await change("/v1/stock-changes", std::move(body));
        shows(booked, 200, members(R"({"/books/0/stock":$})", till_.stock[item_]));
        co_await find_elsewhere(book_path() + "/supply", members(R"({"/on_order":$})", on_order_));
    }

    /// An item's purchase price never changes, so the value of any copies is known.
    static std::int64_t purchase_price(std::uint64_t item) { return 37 * static_cast<std::int64_t>(item); }

    awaitable<void> return_copies() {
        const std::int64_t copies = random_number(1, 4);
        const SentChange sent = co_await change(
            "/v1/supplier-returns",
            members(R"({"supplier":"Depot","lines":[{"item":$,"quantity":$}]})", item_, copies));
        if (copies > till_.stock[item_]) {
            shows(sent, 409, members(R"({"/short/0/item":$})", item_));
            co_return;
        }
        till_.stock[item_] -= copies;
        const json::object slip = members(R"({"/lines/0/quantity":$,"/credit":$})", copies,
                                          has_price_ ? copies * purchase_price(item_) : 0);
        if (!shows(sent, 201, slip)) co_return;
        co_await find_elsewhere("/v1/supplier-returns/" + json::serialize(sent.answer.at("number")), slip);
        co_await find_elsewhere(book_path(), members(R"({"/stock":$})", till_.stock[item_]));
    }

    /// A new book comes with a line total, as a free copy and perhaps at a price above its own. All of its
    /// copies go back, each at the price of its delivery.
    awaitable<void> trade_with_supplier() {
        const SentChange added = co_await change(
            "/v1/books",
            members(R"({"title":"Remainder $-$","topic":"goods","cost":500,"stock":0})", number_, keys_));
        if (!shows(added, 201)) co_return;
        const auto item = added.answer.at("id").to_number<std::uint64_t>();
        const std::string path = "/v1/books/" + to_string(item);

        const std::int64_t total = random_number(300, 1'400), third = (total + 1) / 3;
        co_await deliver(members(R"({"item":$,"delta":3,"purchase_total":$})", item, total), total);
        const SentChange listed = co_await read(path + "/deliveries");
        if (!shows(listed, 200, members(R"({"/deliveries/0/total":$,"/deliveries/1":null})", total)))
            co_return;
        const std::int64_t first = listed.answer.at("deliveries").at(0).at("delivery").as_int64();
        co_await send_back(members(R"({"item":$,"quantity":1,"delivery":$})", item, first), third);

        co_await deliver(members(R"({"item":$,"delta":1,"purchase_price":0})", item), 0);
        const SentChange doubtful{
            .body = members(R"({"changes":[{"item":$,"delta":1,"purchase_price":501}]})", item),
            .key = new_key()};
        const SentChange asked = co_await send(request_with_key("/v1/stock-changes", doubtful));
        shows(asked, 409, members(R"({"/questions":["purchase-price"]})"));
        co_await find_elsewhere(path + "/supply", members(R"({"/purchase_price":$})", third));
        const bool confirms = one_in(context_.random, 2);
        if (confirms) co_await deliver(doubtful.body.at("changes").at(0).as_object(), 501, true);

        // Without a name, a return means the newest delivery that has brought enough copies at a price.
        const std::int64_t last_credit = confirms ? 501 : third;
        co_await send_back(members(R"({"item":$,"quantity":1})", item), last_credit);
        if (confirms)
            co_await send_back(members(R"({"item":$,"quantity":1,"delivery":$})", item, first), third);
        co_await send_back(members(R"({"item":$,"quantity":2})", item), (2 * total + 1) / 3);
        co_await find_elsewhere(path, members(R"({"/stock":0})"));
    }

    awaitable<void> deliver(json::object line, std::int64_t invoice, bool confirms = false) {
        json::object body = members(R"({"delivery":true,"changes":[]})");
        body["changes"].as_array().emplace_back(std::move(line));
        const SentChange booked =
            co_await change("/v1/stock-changes", std::move(body), http::Verb::post, confirms);
        if (shows(booked, 200)) till_.bought += invoice;
    }

    awaitable<void> send_back(json::object line, std::int64_t credit) {
        json::object body = members(R"({"supplier":"Depot","lines":[]})");
        body["lines"].as_array().emplace_back(std::move(line));
        const SentChange sent = co_await change("/v1/supplier-returns", std::move(body));
        shows(sent, 201, members(R"({"/credit":$})", credit));
    }

    /// An order that has lapsed is not in the clerks' notes.
    awaitable<void> check_value() {
        if (context_.seen.may_forget() || context_.seen.clocks_jump) co_return;
        const SentChange report = co_await read("/v1/reports/stock");
        if (!shows(report, 200)) co_return;
        std::map<std::uint64_t, std::int64_t> copies;
        std::int64_t closing = 0;
        for (const json::value& row : report.answer.at("rows").as_array()) {
            const auto item = row.at("item").to_number<std::uint64_t>();
            copies[item] = row.at("copies").as_int64();
            if (const json::value* value = row.as_object().if_contains("value")) {
                expect(*value == copies[item] * purchase_price(item),
                       "a wrong value: " + json::serialize(row));
                closing += value->as_int64();
            }
        }
        for (const auto& [item, stock] : till_.stock)
            expect(copies[item] == stock, "the report of the stock has " + to_string(copies[item]) +
                                              " copies of item " + to_string(item) + ", not " +
                                              to_string(stock));

        http::Request wanted = make_request(http::Verb::get, "/v1/reports/stock-movements");
        wanted.query.emplace_back("from", "2026-01-01");
        wanted.query.emplace_back("to", "2026-12-31");
        const SentChange movements = co_await send(std::move(wanted));
        shows(movements, 200, members(R"({"/opening":0,"/bought":$,"/closing":$})", till_.bought, closing));
    }

    // ---- Requests ----

    /// Parses `pattern` with the next number in place of each $.
    static json::object members(std::string_view pattern, auto... numbers) {
        std::string text(pattern);
        (text.replace(text.find('$'), 1, to_string(numbers)), ...);
        return json::parse(text).as_object();
    }

    /// A recovered catalog may have lost what a clerk knows.
    void expect(bool holds, const std::string& problem) const {
        if (!holds && !context_.seen.may_forget())
            context_.fail("clerk " + to_string(number_) + ": " + problem);
    }

    /// `wanted` has values by JSON pointer; null stands for a missing one.
    bool shows(const SentChange& sent, int status, const json::object& wanted = {}) const {
        const json::value answer = sent.answer;
        const bool fits = sent.status == status && std::ranges::all_of(wanted, [&](const auto& member) {
                              boost::system::error_code missing;
                              const json::value* found = answer.find_pointer(member.key(), missing);
                              return found == nullptr ? member.value().is_null() : *found == member.value();
                          });
        if (!fits)
            expect(false, json::serialize(sent.body) + " got " + to_string(sent.status) + " " +
                              json::serialize(answer) + " instead of " + to_string(status) + " " +
                              json::serialize(wanted));
        return fits;
    }

    awaitable<void> find_elsewhere(std::string path, json::object wanted) {
        const auto look = [&](HostId frontend) -> awaitable<void> {
            http::Request sent = make_request(http::Verb::get, path);
            const auto response = co_await request(frontend, std::move(sent));
            if (!response || response->status == 503) co_return;
            const SentChange shown{.status = response->status,
                                   .answer = json::parse(response->body).as_object()};
            shows(shown, 200, wanted);
        };
        co_await read_back(look);
    }

    /// The answer, and a read at another frontend, must show the order as `wanted`.
    awaitable<void> change_order(std::string path, std::string step, json::object body, int status,
                                 json::object wanted) {
        const SentChange made = co_await change(path + step, std::move(body));
        shows(made, status, wanted);
        co_await find_elsewhere(std::move(path), std::move(wanted));
    }

    std::string new_key() { return "key-of-the-clerk-" + to_string(number_) + "-" + to_string(++keys_); }

    http::Request request_with_key(std::string path, const SentChange& sent,
                                   http::Verb verb = http::Verb::post) const {
        http::Request keyed = make_request(verb, std::move(path), {}, json::serialize(sent.body));
        keyed.headers.emplace_back("Idempotency-Key", sent.key);
        if (sent.confirms)
            keyed.query.emplace_back("confirm",
                                     "restored-card,incomplete-invoice,large-amount,purchase-price");
        if (!till_name_.empty()) keyed.headers.emplace_back("Bookstore-Till", till_name_);
        return keyed;
    }

    /// Says yes when the shop asks about an invoice, or after a recovery about a card or a drawer.
    awaitable<SentChange> change(std::string path, json::object body, http::Verb verb = http::Verb::post,
                                 bool confirms = false) {
        const SentChange wanted{.body = std::move(body), .key = new_key(), .confirms = confirms};
        SentChange sent = co_await send(request_with_key(path, wanted, verb));
        sent.body = wanted.body;
        sent.key = wanted.key;
        sent.confirms = confirms;
        context_.seen.changes.push_back(sent);
        const json::value* questions = sent.answer.if_contains("questions");
        if (questions == nullptr || confirms) co_return sent;
        expect(*questions == json::array{"incomplete-invoice"},
               "the shop asks " + json::serialize(*questions));
        co_return co_await change(std::move(path), wanted.body, verb, true);
    }

    awaitable<SentChange> read(std::string path) {
        return send(make_request(http::Verb::get, std::move(path)));
    }

    /// After a gap in the journal, the shop may never tell the outcome of a sale.
    awaitable<SentChange> send(http::Request wanted) {
        SentChange sent{.call = now()};
        for (unsigned attempts = 0; attempts < 5 || !context_.seen.may_have_gap(); ++attempts) {
            sent.last_call = now();
            const auto response = co_await request(random_frontend(), wanted);
            if (response && response->status != 503) {
                if (response->status >= 500) context_.fail(wanted.path + " got " + response->body);
                sent.returned = now();
                sent.status = response->status;
                if (!response->body.empty()) sent.answer = json::parse(response->body).as_object();
                break;
            }
            co_await pause(retry_pause);
        }
        co_return sent;
    }

    std::uint64_t item_, card_ = 0; ///< its own book, and its untracked item
    Observations::Till& till_;
    std::map<std::uint64_t, std::int64_t> list_costs_;
    std::int64_t on_order_ = 0; ///< of its own book
    bool has_price_ = false;    ///< the same
    std::string till_name_;     ///< of the request under way; empty: the main till
    std::int64_t drawer_ = 0, closings_ = 0;
    bool knows_card_ = false;
};

} // namespace

awaitable<void> run_clerk(ClientContext& context, std::uint64_t number, const bool& stopped) {
    Clerk clerk(context, number);
    co_await clerk.run(stopped);
}

awaitable<void> close_till(ClientContext& context) {
    Clerk clerk(context, 0);
    co_await clerk.close();
}

} // namespace bookstore::shopsim
