/// \file
/// Compares the shop with a model of two cash drawers, and of the money that the holders of three gift cards
/// have put on them and spent. WORLD_SEED and WORLD_STORIES choose the stories.
#include <map>

#include <bookstore/platform/base/random.hpp>

#include "unit/api/counter.hpp"
#include "world/story.hpp"

namespace bookstore::api::world::drawers_test {

class Day : private counter::Counter {
public:
    using Counts = std::map<std::string, int>;

    Day(std::uint64_t seed, Counts& counts) : random_(seed), counts_(counts) {
        shop.staff.patch("/v1/settings", R"({"staff_payments": ["bank", "cash"], "unpaid_days": 1})")
            .expect(200);
        shop.staff.post("/v1/stock-changes", R"({"changes": [{"item": 1, "delta": 200}]})").expect(200);
        for (till_ = 0; till_ < drawers_.size(); ++till_) {
            drawer() = untold_.at(till_) = change_money;
            if (random_.below(2) == 0) close();
        }
    }

    void live() {
        constexpr std::array events{&Day::sell_card,   &Day::sell_card,   &Day::sell_book,    &Day::sell_book,
                                    &Day::void_sale,   &Day::void_sale,   &Day::mistake,      &Day::let_lapse,
                                    &Day::fail_refund, &Day::give_credit, &Day::pay_card_out, &Day::spend,
                                    &Day::close,       &Day::change_mind};
        for (int i = 0; i < 20; ++i) {
            till_ = random_.below(drawers_.size());
            holder_ = random_.below(cards_.size());
            const std::size_t event = random_.below(events.size());
            INFO("step " << i << " is event " << event);
            (this->*events.at(event))();
            compare();
        }
        shop.restart_all();
        compare();
        compare_ledger();
    }

private:
    static constexpr std::int64_t price = 1070, stripe_minimum = 50, change_money = 15'000;

    /// The facts on a receipt.
    struct Sale {
        std::int64_t order, cash, onto_card;
        std::size_t holder;
    };

    std::int64_t amount(std::int64_t most) {
        return 1 + static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(most)));
    }
    std::int64_t& drawer() { return drawers_.at(till_); }
    std::int64_t& card() { return cards_.at(holder_); }
    std::string code() const { return "HOLDERSGIFTCARD" + std::to_string(holder_); }
    std::int64_t recorded() { return drawer() - untold_.at(till_); }
    /// Nobody remembers the capitals.
    std::string till_name() { return (random_.below(2) == 0 ? "till" : "Till") + std::to_string(till_); }
    std::string till_path() { return "/v1/tills/" + till_name(); }
    Client clerk() { return shop.staff.with("Bookstore-Till", till_name()).new_key(); }
    /// The shop must ask, and the clerk sees the mistake.
    void mistype(const std::string& to, const std::string& body) {
        clerk().post(to, body).expect(409, R"({"questions": ["large-amount"]})");
        happened("question");
    }
    void happened(const std::string& what) { ++counts_[what]; }

    void sell_card() {
        const std::int64_t value = amount(1500);
        const bool with_book = random_.below(2) == 0;
        if (random_.below(8) == 0) // a barcode has landed in the field
            mistype("/v1/sales",
                    R"({"lines": [{"item": 1}], "tendered": 50123442, "payments": [{"method": "cash"}]})");
        const Answer sale =
            clerk()
                .post("/v1/sales",
                      merged(with_book ? R"({"lines": [{"item": 1}]})" : "{}",
                             filled(R"({"gift_cards": [{"code": $, "amount": $}], "tendered": 5000,
                                                        "payments": [{"method": "cash"}]})",
                                    code(), value)))
                .expect(201);
        drawer() += 5000 - sale.number("/change");
        card() += value;
        card_money_ += value;
        if (with_book) sales_.push_back({sale.number("/order"), price + value, value, holder_});
    }

    void sell_book() {
        if (card() == 0) return;
        const std::int64_t asked = amount(price - 1);
        const Answer sale = clerk().post("/v1/sales", filled(R"({"lines": [{"item": 1}], "payments": [
            {"method": "gift_card", "code": $, "amount": $}, {"method": "cash"}]})",
                                                             code(), asked));
        sale.expect(asked > card() ? 409 : 201);
        if (asked > card()) return happened("refused card");
        card() -= asked;
        drawer() += price - asked;
        sales_.push_back({sale.number("/order"), price - asked, -asked, holder_});
    }

    /// The cash comes out of the drawer at which the customer stands.
    void void_sale() {
        if (sales_.empty()) return;
        const Sale sale = sales_.front();
        sales_.erase(sales_.begin());
        holder_ = sale.holder;
        const bool is_spent = sale.onto_card > card();
        clerk().post(filled("/v1/orders/$/undo", sale.order)).expect(is_spent ? 409 : 200);
        happened(is_spent ? "void of a spent card" : "void");
        if (is_spent) return;
        card() -= sale.onto_card;
        card_money_ -= std::max<std::int64_t>(sale.onto_card, 0);
        drawer() -= sale.cash;
    }

    /// A payment is entered that nobody has made.
    void mistake() {
        place(R"({"payment": "later", "lines": [{"item": 1}]})");
        const std::string wrong = card() > 0 && random_.below(2) == 0
                                      ? filled(R"({"method": "gift_card", "code": $})", code())
                                      : R"({"method": "cash"})";
        clerk().post(path + "/payment", wrong).expect(200);
        clerk().remove(path + "/payment").expect(200);
        clerk().post(path + "/cancellation").expect(200);
        happened("undone payment");
    }

    /// A customer pays for an order, perhaps gets a lower price, and cancels. The clerk may undo that once,
    /// and may correct the tax class. In the end, the order has left no tax in the till.
    void change_mind() {
        const auto tax_in_till = [&]() -> Json {
            return shop.staff.get(till_path()).expect(200).json().at("tax");
        };
        const auto perhaps_correct_tax = [&](const char* tax_class) {
            if (random_.below(2) == 0) return;
            post("tax-class", filled(R"({"item": 1, "tax_class": $})", tax_class)).expect(200);
            happened("corrected tax");
        };
        const Json tax_before = tax_in_till();
        place(R"({"payment": "later", "lines": [{"item": 1}]})");
        const std::int64_t from_card = random_.below(2) == 0 ? std::min(card(), price) : 0;
        if (from_card > 0)
            clerk()
                .post(path + "/payment", filled(R"({"method": "gift_card", "code": $})", code()))
                .expect(200);
        std::int64_t cash = price - from_card;
        if (cash > 0) clerk().post(path + "/payment", R"({"method": "cash"})").expect(200);
        perhaps_correct_tax("goods");
        const auto give_back = [&](std::int64_t sum) {
            const std::string refund = filled(R"({"lines": [], "refund": $, "method": "cash"})", sum);
            if (sum > 0) clerk().post(path + "/returns", refund).expect(201);
            cash -= sum;
        };
        if (cash > 0 && random_.below(2) == 0) {
            const std::int64_t off = amount(cash);
            clerk().post(path + "/adjustments", filled(R"({"item": 1, "amount": $})", -off)).expect(201);
            give_back(off);
        }
        if (random_.below(2) == 0) perhaps_correct_tax("books");
        const bool refunds_later = random_.below(2) == 0;
        const std::string cancellation = refunds_later ? R"({"refund": "later"})" : "{}";
        if (random_.below(2) == 0) {
            clerk().post(path + "/cancellation", cancellation).expect(200);
            clerk().post(path + "/undo").expect(200);
        }
        clerk().post(path + "/cancellation", cancellation).expect(200);
        if (refunds_later) give_back(cash);
        shop.settle();
        REQUIRE(tax_in_till() == tax_before);
        happened("cancelled after its payment");
    }

    std::string cart_with_card(const char* payment) const {
        return filled(
            R"({"lines": [{"item": 1, "quantity": 4}], "delivery": "pickup", "payment": $, "gift_card": $})",
            payment, code());
    }
    bool card_pays_part() { return card() > 0 && card() <= 4 * price - stripe_minimum; }

    /// The customer leaves Stripe's page, or never brings the rest.
    void let_lapse() {
        if (!card_pays_part()) return;
        const bool at_stripe = random_.below(2) == 0;
        check_out(shop, cart(cart_with_card(at_stripe ? "stripe" : "later"))).expect(201);
        const std::int64_t held = std::exchange(card(), 0);
        compare();
        for (int night = 0; night < (at_stripe ? 1 : 3); ++night) { // a jump would pause the cancellations
            for (const char* process : {"catalog-0", "order-0", "frontend-0"})
                shop.kill(process);
            shop.skip(std::chrono::hours(20));
            shop.restart_all();
        }
        shop.run_until([&] { return look_up().number("/balance") != 0; });
        card() = held;
        sales_.clear(); // too old for a void
        happened(at_stripe ? "lapsed checkout" : "lapsed order");
    }

    /// The card gets its part back. The part that Stripe cannot deliver is paid in cash.
    void fail_refund() {
        if (!card_pays_part()) return;
        place(cart_with_card("stripe"));
        const std::int64_t held = std::exchange(card(), 0), rest = 4 * price - held;
        compare();
        post("shipment").expect(200);
        clerk().post(path + "/returns", filled(R"({"refund": $})", 4 * price)).expect(201);
        shop.settle();
        card() = held;
        REQUIRE(stripe.sessions().back().refunds.at(0).amount == rest);
        REQUIRE(stripe.fail_refund(session, stripe.sessions().back().refunds.at(0).id, shop.now()));
        compare();
        clerk()
            .post(path + "/returns", filled(R"({"lines": [], "refund": $, "method": "cash"})", rest))
            .expect(201);
        drawer() -= rest;
        happened("failed refund");
    }

    void give_credit() {
        if (sales_.empty()) return;
        clerk()
            .post(filled("/v1/orders/$/returns", sales_.back().order),
                  filled(R"({"refund": $, "method": "gift_card", "code": $})", price, code()))
            .expect(201, filled(R"({"refunded": $})", price));
        sales_.pop_back();
        card() += price;
        happened("store credit");
    }

    void pay_card_out() {
        if (card() == 0) return;
        const std::int64_t wanted = amount(1000);
        const Answer found = look_up().expect(200);
        clerk()
            .post(filled("/v1/gift-cards/$/movements", found.number("/card")),
                  filled(R"({"amount": $, "method": "cash"})", -wanted))
            .expect(wanted > card() ? 409 : 201);
        if (wanted > card()) return;
        card() -= wanted;
        card_money_ -= wanted;
        drawer() -= wanted;
    }

    /// The first answer is lost.
    Answer book_twice(const std::string& to, const std::string& body) {
        const Client same = clerk();
        same.post(to, body).expect(201);
        return same.post(to, body).expect(201);
    }

    void spend() {
        const std::int64_t stamps = amount(900);
        const std::string body = filled(R"({"amount": $, "reason": "Stamps"})", -stamps);
        const bool seems_too_much = stamps > recorded();
        if (seems_too_much) mistype(till_path() + "/movements", body);
        book_twice(till_path() + (seems_too_much ? "/movements?confirm=large-amount" : "/movements"), body);
        drawer() -= stamps;
    }

    /// Some coins have rolled away. Before the first count, nobody can tell.
    void close() {
        if (drawer() < 10'010) return;
        const bool is_first = untold_.at(till_) > 0;
        const std::int64_t lost = is_first ? 0 : amount(10) - 1, counted = drawer() - lost;
        if (!is_first) mistype(till_path() + "/closings", filled(R"({"counted": $})", 100 * counted));
        book_twice(till_path() + "/closings", filled(R"({"counted": $, "left": 10000})", counted))
            .expect(201, is_first ? R"({"difference": null})" : filled(R"({"difference": $})", -lost));
        happened(!is_first ? "closing" : recorded() == 0 ? "opening" : "first closing after sales");
        brought_ += std::exchange(untold_.at(till_), 0);
        banked_ += counted - 10'000;
        lost_ += lost;
        drawer() = 10'000;
    }

    Answer look_up() const {
        return shop.staff.post("/v1/gift-card-lookups", filled(R"({"code": $})", code()));
    }

    /// Every book has 7 % tax, so the taxed amount is all that was taken for books and not given back.
    static void check_tax(const Json& till) {
        const auto sum = [&](const char* rows, const char* column) {
            std::int64_t all = 0;
            for (const Json& row : till.at(rows).as_array())
                all += row.at(column).as_int64();
            return all;
        };
        REQUIRE(sum("tax", "gross") == sum("methods", "takings") - sum("methods", "refunds"));
    }

    void compare() {
        shop.settle();
        const auto kept = std::pair(till_, holder_);
        for (till_ = 0; till_ < drawers_.size(); ++till_)
            check_tax(
                shop.staff.get(till_path()).expect(200, filled(R"({"expected": $})", recorded())).json());
        for (holder_ = 0; holder_ < cards_.size(); ++holder_) {
            const Answer found = look_up();
            REQUIRE((found.status() == 404 ? 0 : found.number("/balance")) == card());
        }
        std::tie(till_, holder_) = kept;
    }

    void compare_ledger() const {
        constexpr std::int64_t day_ms = 86'400'000;
        std::map<std::string, std::int64_t> posted;
        const Json ledger = shop.staff.get("/v1/ledger").expect(200, R"({"next": null})").json();
        for (const Json& transaction : ledger.at("transactions").as_array())
            for (const Json& posting : transaction.at("postings").as_array())
                posted[std::string(posting.at("account").as_string())] += posting.at("amount").as_int64();
        REQUIRE(posted["assets:cash"] == drawers_[0] + drawers_[1] - untold_[0] - untold_[1]);
        REQUIRE(-posted["equity:opening"] == brought_);
        REQUIRE(posted["assets:transit"] == banked_);
        REQUIRE(posted["expenses:cash-difference"] == lost_);
        const auto day = [&](int later) {
            return base::to_iso8601(base::WallTime{static_cast<std::int64_t>(shop.now()) + later * day_ms})
                .substr(0, 10);
        };
        const Answer cards =
            shop.staff.get("/v1/reports/sales?by=gift-cards&from=" + day(-99) + "&to=" + day(1)).expect(200);
        REQUIRE(cards.number("/total/takings") - cards.number("/total/refunds") == card_money_);
        REQUIRE(-posted["liabilities:gift-cards"] == cards_[0] + cards_[1] + cards_[2]);
        REQUIRE(posted["liabilities:prepayments"] == 0);
    }

    base::Random random_;
    Counts& counts_;
    std::array<std::int64_t, 2> drawers_{};
    std::array<std::int64_t, 2> untold_{}; ///< the change in a drawer that has never been counted
    std::array<std::int64_t, 3> cards_{};
    std::int64_t brought_ = 0, banked_ = 0, lost_ = 0; ///< of all closings
    std::int64_t card_money_ = 0;                      ///< taken for gift cards, less what was paid out
    std::size_t till_ = 0, holder_ = 0;                ///< of the present event
    std::vector<Sale> sales_;
};

TEST_CASE("the shop agrees with real drawers and gift cards in random stories", "[world][drawers]") {
    constexpr std::uint64_t usual_stories = 30;
    const std::uint64_t first = from_environment("WORLD_SEED", 1);
    const std::uint64_t stories = from_environment("WORLD_STORIES", usual_stories);
    Day::Counts counts;
    for (std::uint64_t seed = first; seed < first + stories; ++seed) {
        INFO("WORLD_SEED=" << seed << " WORLD_STORIES=1 world [drawers]");
        Day(seed, counts).live();
    }
    if (stories < usual_stories) return;
    for (const char* event :
         {"refused card", "void", "void of a spent card", "undone payment", "lapsed checkout", "lapsed order",
          "failed refund", "store credit", "closing", "cancelled after its payment", "corrected tax",
          "question", "opening", "first closing after sales"}) {
        INFO(event);
        CHECK(counts[event] > 0);
    }
}

} // namespace bookstore::api::world::drawers_test
