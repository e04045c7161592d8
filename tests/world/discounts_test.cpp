/// \file
/// Compares the shop with a model of shelves and purses, for orders with codes, discounts and exemptions. The
/// orders wait for books, are paid by gift cards, move to another country, and come back copy by copy.
/// WORLD_SEED and WORLD_STORIES choose the stories.
#include <cmath>
#include <map>

#include <bookstore/platform/base/random.hpp>
#include <bookstore/platform/record/json_reader.hpp>

#include "bookstorectl/admin/audit_journal.hpp"
#include "unit/api/counter.hpp"
#include "world/story.hpp"

namespace bookstore::api::world::discounts_test {

class Promotion {
public:
    using Counts = std::map<std::string, int>;

    Promotion(std::uint64_t seed, Counts& counts) : random_(seed), counts_(counts), on_top_(seed % 2 == 0) {
        staff_
            .patch("/v1/settings",
                   filled(R"({"prices": $, "invoices": $, "codes": [
                {"code": "PERCENT", "percent": "12.5"}, {"code": "AMOUNT", "amount": 503},
                {"code": "NOMAPS", "percent": "33", "except_tax_classes": ["goods"]}]})",
                          on_top_ ? "without-tax" : "with-tax", happens(2) ? "always" : "on-request"))
            .expect(200);
        for (std::size_t i = 0; i < titles_.size(); ++i) {
            titles_[i] = {600 + below(2000), below(6)};
            staff_
                .patch(book_path(i), filled(R"({"cost": $, "stock": $, "orderable": 50})", titles_[i].price,
                                            titles_[i].shelf))
                .expect(200);
        }
    }

    void live() {
        for (int i = 0; i < 3; ++i)
            place();
        constexpr std::array events{&Promotion::deliver,         &Promotion::deliver,
                                    &Promotion::lose_copy,       &Promotion::move,
                                    &Promotion::cancel_and_undo, &Promotion::take_copy_out,
                                    &Promotion::put_off,         &Promotion::remove_and_undo};
        compare();
        for (int i = 0; i < 8; ++i) {
            const std::size_t event = random_.below(events.size());
            INFO("step " << i << " is event " << event);
            (this->*events.at(event))(buyers_.at(random_.below(buyers_.size())));
            compare();
        }
        for (std::size_t i = 0; i < titles_.size(); ++i)
            change_shelf(i, 20);
        for (Buyer& buyer : buyers_)
            finish(buyer);
        compare_history();
    }

private:
    static constexpr std::size_t map = 2; ///< the title with the class `goods`
    static constexpr std::int64_t postage = 390;

    struct Title {
        std::int64_t price = 0, shelf = 0; ///< `shelf` has all copies in the building
    };
    struct Buyer {
        std::string path, card, session;
        std::array<std::int64_t, 3> copies{}; ///< that the buyer still wants or has
        std::int64_t paid = 0, on_card = 0;   ///< `on_card`: before the order
        bool by_post = false, in_austria = false, exempt = false, has_books = false;
    };

    std::int64_t below(std::uint64_t limit) { return static_cast<std::int64_t>(random_.below(limit)); }
    bool happens(std::uint64_t one_in) { return random_.below(one_in) == 0; }
    static std::string book_path(std::size_t title) { return filled("/v1/books/$", title + 1); }
    static std::int64_t number_in(const Json& object, std::string_view name) {
        const Json* found = object.as_object().if_contains(name);
        return found == nullptr ? 0 : found->as_int64();
    }
    Json read(const Buyer& buyer) const { return staff_.get(buyer.path).expect(200).json(); }
    Answer post(const Buyer& buyer, const char* step, std::string_view body = {}) const {
        return staff_.post(buyer.path + "/" + step + "?confirm=incomplete-invoice", body);
    }

    /// The factor by which the tax raises a price.
    double raise(const Buyer& buyer, std::size_t title) const {
        return !on_top_ || buyer.exempt ? 1 : title == map ? 1.19 : buyer.in_austria ? 1.10 : 1.07;
    }

    /// As on a pocket calculator. It knows no cents, so the shop may differ by one for each copy.
    void check_prices(const Buyer& buyer, const Answer& made, double staff_factor, const std::string& code) {
        double list = 0, wanted = 0, books = 0, taxed = 0;
        std::array<double, 3> shown{};
        for (const Json lines = made.json("/lines"); const Json& line : lines.as_array())
            shown.at(line.at("item").to_number<std::size_t>() - 1) +=
                static_cast<double>(number_in(line, "quantity") * number_in(line, "cost"));
        for (std::size_t i = 0; i < titles_.size(); ++i)
            list += static_cast<double>(buyer.copies[i] * titles_[i].price) * staff_factor;
        for (std::size_t i = 0; i < titles_.size(); ++i) {
            const double factor = code == "percent"              ? 0.875
                                  : code == "nomaps" && i != map ? 0.67
                                  : code == "amount"             ? std::max(1 - 503 / list, 0.0)
                                                                 : 1;
            const double price =
                static_cast<double>(buyer.copies[i] * titles_[i].price) * staff_factor * factor;
            REQUIRE(std::abs(shown[i] - price) <= 2.0 * static_cast<double>(buyer.copies[i]));
            wanted += price;
            books += shown[i];
            taxed += shown[i] * raise(buyer, i);
        }
        // Each of two discounts is rounded once. A code that spares the map also meets the first one's
        // division among the books, which is off by at most 1.5 cents; the code takes a third of that.
        const bool is_divided = code == "nomaps" && staff_factor < 1;
        REQUIRE(std::abs(books - wanted) <= (is_divided ? 1.501 : 1.001));
        const double shipping =
            buyer.by_post ? static_cast<double>(postage) * (books > 0 ? taxed / books : raise(buyer, 0)) : 0;
        REQUIRE(std::abs(static_cast<double>(made.number("/total")) - taxed - shipping) <= 1.2);
    }

    void place() {
        Buyer& buyer = buyers_.emplace_back();
        boost::json::array lines;
        for (std::size_t i = 0; i < titles_.size(); ++i)
            if (buyer.copies[i] = i == 0 ? 2 + below(3) : below(4); buyer.copies[i] > 0)
                lines.push_back(
                    parse(filled(R"({"item": $, "quantity": $, "wait": true})", i + 1, buyer.copies[i])));
        const std::string code = std::array{"", "percent", "amount", "nomaps"}.at(random_.below(4));
        const bool by_staff = happens(2), by_stripe = !by_staff && happens(2);
        buyer.by_post = happens(2);
        buyer.exempt = by_staff && !happens(3);
        std::string body = filled(R"({"lines": $, "code": $, "delivery": $, "payment": $})", lines, code,
                                  buyer.by_post ? "post" : "pickup", by_stripe ? "stripe" : "later");
        if (by_staff)
            body = merged(body, R"({"discount": {"percent": "17"}, "due_days": 30, "reference": "PO 1"})");
        if (buyer.exempt) body = merged(body, R"({"tax_exempt": "School"})");
        if (happens(2)) {
            buyer.card = filled("HOLDERSGIFTCARD$", buyers_.size());
            buyer.on_card = 1 + below(6000);
            staff_.post("/v1/gift-cards", filled(R"({"code": $, "amount": $})", buyer.card, buyer.on_card))
                .expect(201);
            body = merged(body, filled(R"({"gift_card": $})", buyer.card));
        }
        Answer made = (by_staff ? staff_ : shop_.guest.in_public())
                          .new_key()
                          .post("/v1/checkouts?confirm=incomplete-invoice", cart(body))
                          .expect(201);
        check_prices(buyer, made, by_staff ? 0.83 : 1, code);
        buyer.paid = buyer.on_card - card_balance(buyer);
        if (made.json("/lines").as_array().size() > lines.size()) ++counts_["split book"];
        if (made.text("/status") == "open") {
            const auto session = shop_.outside.stripe.sessions().back();
            REQUIRE((buyer.paid += session.amount) == made.number("/total"));
            REQUIRE(shop_.outside.stripe.pay(buyer.session = session.id, shop_.now()));
            shop_.settle();
            made = staff_.get(made.header("Location"));
            ++counts_["paid at Stripe"];
        }
        buyer.path = filled("/v1/orders/$", made.number("/order"));
        if (buyer.exempt && !buyer.card.empty()) ++counts_["exempt, with a gift card"];
    }

    std::int64_t card_balance(const Buyer& buyer) const {
        if (buyer.card.empty()) return 0;
        return staff_.post("/v1/gift-card-lookups", filled(R"({"code": $})", buyer.card)).number("/balance");
    }

    // ---- While the orders are open ----

    void change_shelf(std::size_t title, std::int64_t copies) {
        staff_
            .post("/v1/stock-changes",
                  filled(R"({"take_from_orders": true, "changes": [{"item": $, "delta": $}]})", title + 1,
                         copies))
            .expect(200);
        titles_[title].shelf += copies;
    }

    void deliver(Buyer& /*buyer*/) {
        const std::size_t title = random_.below(titles_.size());
        change_shelf(title, 1 + below(4));
    }

    void lose_copy(Buyer& /*buyer*/) {
        const std::size_t title = random_.below(titles_.size());
        if (const std::int64_t there = titles_[title].shelf; there > 0)
            change_shelf(title, -1 - below(static_cast<std::uint64_t>(there)));
    }

    void put_off(Buyer& /*buyer*/) {
        staff_.patch(book_path(0), filled(R"({"arrives": $})", std::to_string(1 + below(20)))).expect(200);
    }

    void move(Buyer& buyer) {
        if (!buyer.by_post) return;
        buyer.in_austria = !buyer.in_austria;
        const Json before = read(buyer);
        const Answer moved =
            staff_
                .patch(buyer.path + "/customer?confirm=incomplete-invoice",
                       filled(R"({"address": {"country": $}})", buyer.in_austria ? "AT" : "DE"))
                .expect(200);
        if (!on_top_ || buyer.exempt) REQUIRE(moved.number("/balance") == number_in(before, "balance"));
        if (buyer.exempt) moved.expect(200, R"({"tax": []})");
        ++counts_[buyer.exempt ? "exempt order moved" : "taxed order moved"];
    }

    /// A mistake that is taken back changes nobody's copies and nobody's debt.
    void undo_mistake(Buyer& buyer, const char* step, std::string_view body) {
        const auto state = [&] {
            std::vector<std::int64_t> all;
            for (const Buyer& one : buyers_) {
                const Json order = read(one);
                all.push_back(number_in(order, "balance"));
                for (std::size_t i = 0; i < titles_.size(); ++i)
                    all.push_back(copies_in(order, i, "waiting"));
            }
            for (std::size_t i = 0; i < titles_.size(); ++i)
                all.push_back(number_in(staff_.get(book_path(i)).json(), "orderable"));
            return all;
        };
        const std::vector<std::int64_t> before = state();
        REQUIRE(post(buyer, step, body).status() < 300);
        post(buyer, "undo").expect(200);
        shop_.settle();
        REQUIRE(state() == before);
        ++counts_[std::string("undone ") + step];
    }

    void cancel_and_undo(Buyer& buyer) {
        if (buyer.session.empty()) undo_mistake(buyer, "cancellation", "{}");
    }

    void remove_and_undo(Buyer& buyer) {
        if (buyer.copies[0] > 1) undo_mistake(buyer, "returns", copies_of(1));
    }

    void take_copy_out(Buyer& buyer) {
        if (buyer.copies[0] > 1) give_back(buyer, 0);
    }

    /// The staff refunds what the shop suggests.
    void give_back(Buyer& buyer, std::size_t title) {
        const std::int64_t refund =
            staff_.get(buyer.path + filled("/suggested-refund?lines=$:1", title + 1)).number("/refund");
        post(buyer, "returns", copies_of(static_cast<int>(title) + 1, 1, filled(R"({"refund": $})", refund)))
            .expect(201);
        buyer.paid -= refund;
        --buyer.copies[title];
        if (buyer.has_books) ++titles_[title].shelf;
    }

    // ---- Their end ----

    void finish(Buyer& buyer) {
        if (const std::int64_t debt = number_in(read(buyer), "balance"); debt > 0) {
            post(buyer, "payment", filled(R"({"amount": $})", debt)).expect(200, R"({"balance": 0})");
            buyer.paid += debt;
        }
        post(buyer, "shipment").expect(200);
        buyer.has_books = true;
        for (std::size_t i = 0; i < titles_.size(); ++i)
            titles_[i].shelf -= buyer.copies[i];
        compare();
        if (happens(2)) move(buyer);
        if (buyer.by_post) post(buyer, "withdrawal").expect(201); // so the postage comes back, too
        while (buyer.copies != std::array<std::int64_t, 3>{})
            if (const std::size_t title = random_.below(titles_.size()); buyer.copies[title] > 0)
                give_back(buyer, title);
        compare();
        REQUIRE(buyer.paid == 0);
        REQUIRE(card_balance(buyer) == buyer.on_card);
        const Json order = read(buyer);
        REQUIRE(number_in(order, "balance") == 0);
        std::int64_t billed = 0;
        for (const Json& paper : order.at("invoices").as_array())
            billed += number_in(paper, "total");
        REQUIRE(billed == 0);
        if (buyer.session.empty()) return;
        auto session = shop_.outside.stripe.find(buyer.session).value_or(outside::StripeStandIn::Session());
        for (const auto& refund : session.refunds)
            session.amount -= refund.amount;
        REQUIRE(session.amount == 0);
    }

    // ---- Comparisons ----

    static std::int64_t copies_in(const Json& order, std::size_t title, std::string_view member) {
        std::int64_t copies = 0;
        for (const Json& line : order.at("lines").as_array())
            copies += line.at("item") == title + 1 ? number_in(line, member) : 0;
        return copies;
    }

    /// The copies on a shelf go to the buyers in the order in which they came.
    void compare() {
        shop_.settle();
        std::array<Title, 3> free = titles_;
        for (const Buyer& buyer : buyers_) {
            const Json order = read(buyer);
            REQUIRE(number_in(order, "paid") - number_in(order, "refunded") == buyer.paid);
            for (std::size_t i = 0; i < titles_.size(); ++i) {
                REQUIRE(copies_in(order, i, "quantity") - copies_in(order, i, "returned") == buyer.copies[i]);
                const std::int64_t wanted = buyer.has_books ? 0 : buyer.copies[i],
                                   own = std::min(wanted, free[i].shelf);
                REQUIRE(copies_in(order, i, "waiting") == wanted - own);
                free[i].shelf -= own;
            }
        }
        for (std::size_t i = 0; i < titles_.size(); ++i)
            REQUIRE(staff_.get(book_path(i)).number("/stock") == free[i].shelf);
    }

    template <typename Record>
    static Record record_of(const Json& value) {
        return record::parse_json<Record>(filled("$", value), record::Source::own).value.value_or(Record());
    }

    /// All is back, so only the presented gift cards remain in the ledger.
    void compare_history() {
        std::map<std::string, std::int64_t> posted;
        for (const Json all = staff_.all("/v1/ledger?test=false", "transactions");
             const Json& one : all.as_array())
            for (const Json& posting : one.at("postings").as_array())
                posted[std::string(posting.at("account").as_string())] += posting.at("amount").as_int64();
        for (const auto& [account, amount] : posted) {
            INFO(account);
            REQUIRE((amount == 0 || account.ends_with(":gift-cards")));
        }
        const Client replica = shop_.peer.at("order-0");
        ctl::JournalAudit audit;
        for (const Json entries = replica.all("/v1/journal?limit=1000", "entries");
             const Json& entry : entries.as_array())
            audit.add_entry(record_of<shop::Entry>(entry));
        for (const Json orders = replica.get("/v1/orders?after=0").json("/orders");
             const Json& order : orders.as_array())
            audit.add_order(record_of<shop::OrderView>(order));
        for (const ctl::FirstTexts& found :
             {audit.gaps, audit.mismatches, audit.unentered, audit.states().faults()})
            REQUIRE_THAT(found.kept, Catch::Equals(std::vector<std::string>()));
    }

    Shop shop_{
        {.settings = counter::settings,
         .books =
             "id,title,topic,price,stock,tax_class\n1,Novel,t,1,0,\n2,Reader,t,1,0,\n3,Map,t,1,0,goods\n"}};
    const Client& staff_ = shop_.staff;
    base::Random random_;
    Counts& counts_;
    bool on_top_;
    std::array<Title, 3> titles_{};
    std::vector<Buyer> buyers_;
};

TEST_CASE("orders with codes and exemptions give back what was paid in random stories",
          "[world][discounts]") {
    constexpr std::uint64_t usual_stories = 20;
    const std::uint64_t first = from_environment("WORLD_SEED", 1);
    const std::uint64_t stories = from_environment("WORLD_STORIES", usual_stories);
    Promotion::Counts counts;
    for (std::uint64_t seed = first; seed < first + stories; ++seed) {
        INFO("WORLD_SEED=" << seed << " WORLD_STORIES=1 world [discounts]");
        Promotion(seed, counts).live();
    }
    if (stories < usual_stories) return;
    for (const char* event :
         {"split book", "paid at Stripe", "exempt, with a gift card", "exempt order moved",
          "taxed order moved", "undone cancellation", "undone returns"}) {
        INFO(event);
        CHECK(counts[event] > 0);
    }
}

} // namespace bookstore::api::world::discounts_test
