/// \file
/// Random stories with gift cards, codes, schools and part payments. After each event, the customers read
/// their pages, papers and mails. WORLD_SEED and WORLD_STORIES choose the stories. Odd seeds have tax on top.
#include <bookstore/platform/base/random.hpp>

#include "unit/api/counter.hpp"
#include "world/correspondence.hpp"
#include "world/story.hpp"

namespace bookstore::api::world::amounts {

class Season {
public:
    Season(std::uint64_t seed, Correspondence::Counts& counts)
        : random_(seed), counts_(counts), on_top_(seed % 2 == 1), invoices_all_(happens(3)) {
        send("PATCH", "/v1/settings",
             filled(R"({"prices": $, "invoices": $, "seller": ["Books Ltd", "1 High St"], "tax_number": "DE1",
                 "bank_details": ["IBAN DE00"], "locale": "en",
                 "codes": [{"code": "PERCENT", "percent": "12.5"}, {"code": "AMOUNT", "amount": 503}]})",
                    on_top_ ? "without-tax" : "with-tax", invoices_all_ ? "always" : "on-request"));
        for (std::size_t title = 0; title < title_count; ++title)
            send("PATCH", filled("/v1/books/$", title + 1),
                 filled(R"({"cost": $, "orderable": 50})", prices_.at(title) = 1000 + below(2000)));
    }

    const std::string& text() const { return text_; }

    void live() {
        constexpr std::array events{&Season::pay_part, &Season::pay_part,  &Season::pay,
                                    &Season::ship,     &Season::ship,      &Season::invoice,
                                    &Season::cancel,   &Season::give_back, &Season::lower,
                                    &Season::pay_back, &Season::deliver,   &Season::withdraw,
                                    &Season::prepare,  &Season::mistake,   &Season::confirm_again};
        for (int i = 0; i < 3; ++i)
            place();
        for (int happened = 0, tries = 0; happened < 9 && tries < 100; ++tries)
            if ((this->*events.at(random_.below(events.size())))(deals_.at(random_.below(deals_.size()))))
                ++happened;
        letters_.read_invoices_again();
    }

private:
    static constexpr std::size_t awaited = 1; ///< the title that has no copies at first
    /// The people are a school, two namesakes without e-mail addresses, and then readers.
    static constexpr std::size_t school = 0, first_reader = 3;

    std::int64_t below(std::int64_t limit) {
        return static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(limit)));
    }
    bool happens(std::int64_t one_in) { return below(one_in) == 0; }
    bool waits(const Deal& deal) const { return !has_come_ && deal.books[awaited].kept > 0; }
    double raise(const Deal& deal, std::size_t title) const {
        return on_top_ && !deal.is_exempt ? 1 + rates.at(title) / 100.0 : 1;
    }

    Json send(std::string_view method, const std::string& target, const std::string& body) {
        text_ += std::string(method) + " " + target + " " + body + "\n";
        return accepted(shop_.staff.new_key().send(method, target, body));
    }
    Json post(const Deal& deal, const char* step, const std::string& body = "{}") {
        return send("POST", filled("/v1/orders/$/", deal.order) + step, body);
    }

    /// The model knows no cents, so it takes the shop's rounding of a bill that is close enough.
    static void agree(Deal& deal, const Json& order) {
        deal.bill = number_in(order, order.as_object().contains("reduced_total") ? "reduced_total" : "total");
        if (std::abs(static_cast<double>(deal.bill) - deal.worth()) > deal.slack())
            throw Disagreement(filled("the bill is really $ in $", std::llround(deal.worth()), order));
    }

    /// Lets the mails and refunds go out, counts the money, and reads. Returns true.
    bool check() {
        shop_.run_for(base::seconds(1));
        for (const Deal& deal : deals_) {
            const auto left = [&](const char* way) {
                return part_of(deal.paid, way) - part_of(deal.refunded, way);
            };
            auto session =
                shop_.outside.stripe.find(deal.session).value_or(outside::StripeStandIn::Session());
            for (const auto& refund : session.refunds)
                session.amount -= refund.amount;
            const std::int64_t on_card =
                deal.card.empty()
                    ? 0
                    : shop_.staff.post("/v1/gift-card-lookups", filled(R"({"code": $})", deal.card))
                          .number("/balance");
            if (session.amount != left("stripe") || on_card != deal.on_card - left("gift_card"))
                throw Disagreement(filled("order $ has $ at Stripe, and $ on its card", deal.order,
                                          session.amount, on_card));
        }
        letters_.read(deals_);
        return true;
    }

    // ---- A new order ----

    static std::string customer_of(std::size_t person) {
        const std::string address = merged(home_address, filled(R"({"line1": "Street $"})", person));
        const std::string named = R"({"name": "A. Smith", "address": )" + address + "}";
        std::string billed = merged(named, R"({"billing": )" + named + "}");
        if (person != school && person < first_reader) return billed;
        return merged(billed, filled(R"({"email": "person$@mail.example"})", person));
    }

    /// Chooses the books and a code, and returns them as members of a checkout.
    std::string fill_cart(Deal& deal) {
        boost::json::array lines;
        double list = 0;
        for (std::size_t title = 0; title < title_count; ++title) {
            const std::int64_t copies = title == 0                       ? 2 + below(3)
                                        : title == awaited && happens(2) ? 0
                                                                         : below(3);
            deal.books.at(title) = {copies, copies, prices_.at(title)};
            list += static_cast<double>(copies * prices_.at(title));
            if (copies > 0)
                lines.push_back(
                    parse(filled(R"({"item": $, "quantity": $, "wait": true})", title + 1, copies)));
        }
        const std::string code = std::array{"", "percent", "amount"}.at(random_.below(3));
        const double factor = code == "percent" ? 0.875 : code == "amount" ? 1 - 503 / list : 1;
        for (std::size_t title = 0; Deal::Books& books : deal.books) {
            const double tax = raise(deal, title++),
                         share = static_cast<double>(books.ordered * books.list_price) / list;
            books.price = static_cast<double>(books.list_price) * factor;
            books.tag = books.price * tax;
            books.postage = deal.by_post ? static_cast<double>(postage) * share * tax : 0;
        }
        return filled(R"({"lines": $, "code": $, "delivery": $})", lines, code,
                      deal.by_post ? "post" : "pickup");
    }

    void place() {
        const std::size_t person =
            std::array<std::size_t, 8>{school, school, school, 1, 2, 3, 3, 4}.at(random_.below(8));
        Deal deal{.person = person,
                  .by_post = happens(2),
                  .has_days_to_pay = person < first_reader,
                  .has_invoice = invoices_all_};
        deal.is_exempt = person == school && happens(3);
        const bool by_stripe = !deal.has_days_to_pay && happens(2);
        std::string body = merged(fill_cart(deal), R"({"customer": )" + customer_of(person) + "}");
        body = merged(body, filled(R"({"payment": $})", by_stripe ? "stripe" : "later"));
        if (deal.has_days_to_pay) body = merged(body, R"({"due_days": 30})");
        if (deal.is_exempt) body = merged(body, R"({"tax_exempt": "School"})");
        if (happens(2)) {
            deal.card = filled("HOLDERSGIFTCARD$", deals_.size());
            deal.on_card = happens(4) ? 50'000 : 1 + below(1000); // pays all, or leaves Stripe its minimum
            send("POST", "/v1/gift-cards", filled(R"({"code": $, "amount": $})", deal.card, deal.on_card));
            body = merged(body, filled(R"({"gift_card": $})", deal.card));
        }
        text_ += "checkout " + body + "\n";
        deal.key = filled("a-key-that-is-hard-to-guess-$", deals_.size());
        const Client buyer = (deal.has_days_to_pay ? shop_.staff : shop_.guest.in_public()).key(deal.key);
        Json made = accepted(buyer.post("/v1/checkouts", body));
        agree(deal, made);
        deal.total = deal.bill;
        const std::int64_t share = std::min(deal.on_card, deal.total);
        if (number_in(made, share > 0 ? "due" : "total") != deal.total - share)
            throw Disagreement(filled("the card leaves $ to pay in $", deal.total - share, made));
        if (made.at("status") == "open") {
            deal.session = shop_.outside.stripe.sessions().back().id;
            REQUIRE(shop_.outside.stripe.pay(deal.session, shop_.now()));
            deal.pay("stripe", deal.total - share);
            shop_.run_until([&] {
                made = accepted(shop_.staff.get(filled("/v1/checkouts/$", made.at("checkout"))));
                return made.at("status") == "ordered";
            });
        }
        deal.pay("gift_card", share);
        if (share > 0)
            ++counts_[share == deal.total ? "card alone"
                      : by_stripe         ? "card and Stripe"
                                          : "card and transfer"];
        deal.order = number_in(made, "order");
        deals_.push_back(std::move(deal));
        check();
    }

    // ---- Events. Each returns false, and does nothing, if it cannot happen now. ----

    bool transfer(Deal& deal, std::int64_t amount) {
        if (deal.due() == 0) return false;
        post(deal, "payment", filled(R"({"amount": $, "for_returns": false})", amount));
        deal.pay("bank", amount);
        return check();
    }
    bool pay_part(Deal& deal) { return transfer(deal, 1 + below(deal.due() + 1)); }
    bool pay(Deal& deal) { return transfer(deal, deal.due() + (happens(2) ? below(5000) : 0)); }

    bool deliver(Deal& /*deal*/) {
        if (std::exchange(has_come_, true)) return false;
        send("POST", "/v1/stock-changes", filled(R"({"changes": [{"item": $, "delta": 50}]})", awaited + 1));
        return check();
    }

    bool prepare(Deal& deal) {
        if (deal.status != "open" || waits(deal) || deal.is_withdrawn || deal.by_post || deal.is_ready)
            return false;
        post(deal, "ready");
        deal.is_ready = true;
        return check();
    }

    bool ship(Deal& deal) {
        if (deal.status != "open" || waits(deal) || deal.is_withdrawn) return false;
        post(deal, "shipment");
        deal.status = "completed";
        deal.has_invoice = deal.has_invoice || deal.has_days_to_pay;
        return check();
    }

    bool invoice(Deal& deal) {
        if (deal.status == "cancelled" || std::exchange(deal.has_invoice, true)) return false;
        post(deal, "invoices");
        return check();
    }

    bool confirm_again(Deal& deal) {
        if (deal.person != school && deal.person < first_reader) return false;
        post(deal, "confirmation");
        return check();
    }

    void end(Deal& deal, bool by_staff) {
        deal.status = "cancelled";
        deal.bill = 0;
        deal.get_back(deal.held(), by_staff);
        if (deal.refunded.size() > 1) ++counts_["cancellation with several refunds"];
    }

    bool cancel(Deal& deal) {
        if (deal.status != "open") return false;
        const bool at_once = happens(2);
        post(deal, "cancellation", at_once ? "{}" : R"({"refund": "later"})");
        end(deal, at_once);
        return check();
    }

    bool withdraw(Deal& deal) {
        if (deal.status == "cancelled" || deal.is_withdrawn || !happens(3)) return false;
        post(deal, "withdrawal");
        deal.is_withdrawn = true;
        if (waits(deal)) end(deal, false);
        return check();
    }

    /// One copy leaves the order. The staff refunds what the shop then owes, now or later.
    bool give_back(Deal& deal) {
        if (deal.status == "cancelled" || deal.books[0].kept < 2) return false;
        --deal.books[0].kept;
        const std::string suggestion = filled("/v1/orders/$/suggested-refund?lines=1:1", deal.order);
        const std::int64_t refund = happens(2) ? shop_.staff.get(suggestion).number("/refund") : 0;
        agree(deal,
              post(deal, "returns",
                   copies_of(1, 1,
                             refund > 0 ? filled(R"({"refund": $})", refund) : R"({"refund": "later"})")));
        if (refund > 0 && refund != deal.owed())
            throw Disagreement(filled("the shop suggests $, but owes $", refund, deal.owed()));
        deal.get_back(refund);
        return check();
    }

    /// A code can split a title into two lines. The clerk chooses the last one, as on the page.
    bool lower(Deal& deal) {
        Deal::Books& books = deal.books[0];
        if (deal.status == "cancelled" || books.tag - books.off < 600) return false;
        const std::int64_t amount = 1 + below(300);
        const bool refunds = deal.held() == deal.bill && happens(2);
        std::int64_t line = 0;
        for (const Json lines = shop_.staff.get(filled("/v1/orders/$", deal.order)).json("/lines");
             const Json& one : lines.as_array())
            if (number_in(one, "item") == 1)
                std::tie(line, books.lowered) = std::pair(line + 1, number_in(one, "quantity"));
        books.off += static_cast<double>(amount) * raise(deal, 0) /
                     static_cast<double>(std::min(books.kept, books.lowered));
        agree(deal, post(deal, "adjustments",
                         merged(filled(R"({"line": $, "amount": $})", line, -amount),
                                refunds ? R"({"refund": {}})" : "{}")));
        if (refunds) deal.get_back(deal.owed());
        return check();
    }

    bool pay_back(Deal& deal) {
        if (deal.owed() == 0) return false;
        post(deal, "returns", filled(R"({"lines": [], "refund": $})", deal.owed()));
        deal.get_back(deal.owed());
        return check();
    }

    bool mistake(Deal& deal) {
        if (!deal.session.empty()) return false; // Stripe's refunds are final
        constexpr std::array steps{&Season::ship, &Season::cancel, &Season::give_back, &Season::lower};
        Deal before = deal;
        if (!(this->*steps.at(random_.below(steps.size())))(deal)) return false;
        post(deal, "undo");
        before.has_invoice = deal.has_invoice;
        deal = std::move(before);
        ++counts_["undo"];
        return check();
    }

    Shop shop_{{.settings = counter::settings +
                            "unpaid-per-client-max = 40\n[mail]\nserver = smtp://127.0.0.1:2525\n"
                            "from = shop@books.example\nstaff = orders@books.example\n",
                .books = "id,title,topic,price,stock,tax_class\n1,Book 1,t,1,50,\n2,Book 2,t,1,0,\n3,Book "
                         "3,t,1,50,goods\n"}};
    base::Random random_;
    Correspondence::Counts& counts_;
    bool on_top_, invoices_all_;
    bool has_come_ = false; ///< the awaited title
    std::array<std::int64_t, title_count> prices_{};
    std::vector<Deal> deals_;
    Correspondence letters_{shop_, on_top_, counts_};
    std::string text_; ///< all events so far
};

TEST_CASE("customers read true amounts in random stories", "[world][amounts]") {
    constexpr std::uint64_t usual_stories = 30;
    const std::uint64_t first = from_environment("WORLD_SEED", 1);
    const std::uint64_t stories = from_environment("WORLD_STORIES", usual_stories);
    Correspondence::Counts counts;
    for (std::uint64_t seed = first; seed < first + stories; ++seed) {
        INFO("WORLD_SEED=" << seed << " WORLD_STORIES=1 world [amounts]");
        Season season(seed, counts);
        std::string disagreement;
        try {
            season.live();
        } catch (const Disagreement& found) {
            disagreement = found.what() + ("\n" + season.text());
        }
        CHECK_THAT(disagreement, Catch::Equals(""));
    }
    if (stories < usual_stories) return;
    for (const char* event :
         {"card alone", "card and Stripe", "card and transfer", "mail with a demand", "invoice",
          "credit note", "statement with a credit", "cancellation with several refunds", "undo"}) {
        INFO(event);
        CHECK(counts[event] > 0);
    }
}

} // namespace bookstore::api::world::amounts
