/// \file
/// The shop against real shelves and purses. WORLD_SEED is the first random story, WORLD_STORIES their
/// number. Odd seeds have tax on top.
#include <catch2/catch.hpp>

#include <bookstore/platform/base/random.hpp>

#include "world/story.hpp"

namespace bookstore::api::world::world_test {

/// The disagreement, and then the events that led to it. Empty: there is none.
std::string disagreement_in(const Stage& stage, const std::function<void(Story&)>& plot) {
    Story story(stage);
    try {
        plot(story);
        story.end();
    } catch (const Disagreement& found) {
        return found.what() + ("\n" + story.text());
    }
    return "";
}

// Known stories

constexpr std::size_t book = 0, map = 1, novel = 2;
const Stage bookshop{.reality = {.titles = {{1070, 7, 30}, {1190, 19, 5}, {2140, 7, 0}}},
                     .invoices_all = true};

void check_story(const std::function<void(Story&)>& plot) {
    CHECK_THAT(disagreement_in(bookshop, plot), Catch::Equals(""));
}

void order_three_novels(Story& story) {
    for (int i = 0; i < 3; ++i)
        REQUIRE(story.order({0, 0, 1}));
}

TEST_CASE("an undone delivery takes its copies from the orders that it has served", "[world]") {
    check_story([](Story& story) {
        order_three_novels(story);
        story.mistaken_delivery(novel, 12);
        story.deliver(novel, 10);
        CHECK(story.reality().on_sale[novel] == 7);
    });
}

TEST_CASE("a delivery is corrected after some of its copies have left", "[world]") {
    const auto plot = [](Story& story) {
        order_three_novels(story);
        story.misread_delivery(novel, 12, 10,
                               [&] { return story.ship(0) && story.ship(1) && story.ship(2); });
        CHECK(story.reality().titles[novel].shelf == 7);
    };
    CHECK_THAT(disagreement_in(bookshop, plot), Catch::Equals(""));
}

TEST_CASE("a corrected price revalues the copies that have left", "[world]") {
    check_story([](Story& story) {
        story.order({0, 0, 4});
        story.misread_delivery(novel, 10, 10, [&] { return story.ship(0); }, Terms::price);
        CHECK(story.reality().titles[novel].outlay.revalued != 0);
    });
}

TEST_CASE("a supplier credits the delivery that the copies came with", "[world]") {
    check_story([](Story& story) {
        story.deliver(novel, 30, Terms::total);
        story.deliver(novel, 1);
        story.deliver(novel, 25, Terms::free);
        story.pass_month();
        REQUIRE(story.reality().titles[novel].usual_delivery(20) == 0);
        story.return_to_supplier(novel, 20);
        for (const std::size_t delivery : {1u, 2u, 3u})
            story.return_to_supplier(novel, 1, delivery);
    });
}

TEST_CASE("a shipment that is undone after a count has sold nothing", "[world]") {
    check_story([](Story& story) {
        story.order({2, 0, 0});
        REQUIRE(story.count_after_wrong_shipment(0));
    });
}

TEST_CASE("returned copies take their part of a discount along", "[world]") {
    check_story([](Story& story) {
        story.order({30, 0, 0});
        story.lower(0, book, 3210);
        story.ship(0);
        story.bring_back(0, book, 10);
    });
}

TEST_CASE("the refund of a returned copy does not pay for a later discount", "[world]") {
    check_story([](Story& story) {
        story.order({1, 1, 0});
        story.pay(0);
        story.ship(0);
        story.bring_back(0, map, 1);
        story.lower(0, book, 300);
    });
}

TEST_CASE("a lost dispute is an expense, also after the refund of a second payment", "[world]") {
    const auto plot = [](Story& story) {
        story.order({1, 0, 0}, false, true);
        story.ship(0);
        story.transfer(0, 1070);
        story.pay_back(0);
        story.dispute(0, true);
        CHECK(story.reality().customers[0].loss() == 1070);
    };
    CHECK_THAT(disagreement_in(bookshop, plot), Catch::Equals(""));
}

TEST_CASE("money that comes after a write-off pays for the books", "[world]") {
    check_story([](Story& story) {
        story.order({1, 0, 0});
        story.ship(0);
        story.write_off(0);
        story.transfer(0, 1070);
    });
}

TEST_CASE("a part payment after a write-off does not settle the shipping", "[world]") {
    const auto plot = [](Story& story) {
        story.order({3, 0, 0}, true);
        story.ship(0);
        story.write_off(0);
        story.transfer(0, 58);
        REQUIRE(story.bring_back(0, book, 3, Money::in_two_steps));
        story.transfer(0, 5000);
    };
    check_story(plot);
}

TEST_CASE("the shop owes nothing for a dispute that it loses after a write-off", "[world]") {
    Stage stage = bookshop;
    stage.reality.tax_on_top = true;
    const auto plot = [](Story& story) {
        story.order({1, 0, 0}, false, true);
        story.ship(0);
        REQUIRE(story.correct_tax_class(0, book));
        REQUIRE(story.write_off(0));
        REQUIRE(story.dispute(0, true));
        CHECK(story.reality().customers[0].debt() == 0);
    };
    CHECK_THAT(disagreement_in(stage, plot), Catch::Equals(""));
}

TEST_CASE("a suggested refund leaves out the money that was kept for another copy", "[world]") {
    const auto plot = [](Story& story) {
        story.order({1, 1, 0});
        story.pay(0);
        story.ship(0);
        REQUIRE(story.bring_back(0, book, 1, Money::refunded, 300));
        story.bring_back(0, map, 1);
    };
    check_story(plot);
}

TEST_CASE("Stripe does not send the money of an exchanged copy unasked", "[world]") {
    const auto plot = [](Story& story) {
        story.order({0, 1, 1}, false, true);
        REQUIRE(story.bring_back(0, map, 1, Money::kept));
        story.go_out_of_print(novel);
    };
    check_story(plot);
}

TEST_CASE("a mistaken payment can be taken back after the shop has kept an earlier surplus", "[world]") {
    const auto plot = [](Story& story) {
        story.order({1, 0, 0});
        story.transfer(0, 1100);
        REQUIRE(story.keep_surplus(0));
        story.mistaken_transfer(0, 500);
    };
    CHECK_THAT(disagreement_in(bookshop, plot), Catch::Equals(""));
}

TEST_CASE("an undone refund leaves an owed return alone that a higher tax has used up", "[world]") {
    const bool keeps_rest = GENERATE(true, false);
    const auto plot = [&](Story& story) {
        story.sell({.scans = {{map}, {book, 3}}});
        REQUIRE(story.bring_back(0, 0, 1, Money::owed));
        REQUIRE(story.correct_tax_class(0, 1));
        REQUIRE((keeps_rest ? story.keep_surplus(0) : story.pay_back(0)));
        REQUIRE(story.lower(0, 1, 349));
        REQUIRE(story.mistake(0, [&] { return story.pay_back(0); }));
    };
    Stage stage = bookshop;
    stage.reality.tax_on_top = true;
    CHECK_THAT(disagreement_in(stage, plot), Catch::Equals(""));
}

TEST_CASE("tenders that have gone back whole keep no tax", "[world]") {
    const auto plot = [](Story& story) {
        story.sell({.scans = {{book}, {map}}, .voucher = 1070});
        REQUIRE(story.bring_back(0, map, 1));
        REQUIRE(story.bring_back(0, book, 1));
    };
    CHECK_THAT(disagreement_in(bookshop, plot), Catch::Equals(""));
}

// Random stories

class Author {
public:
    using Counts = std::map<std::string, int>; ///< of the events that have happened, by name

    explicit Author(std::uint64_t seed) : random_(seed), tax_on_top_(seed % 2 == 1) {}

    Stage stage() {
        return {.reality = {.titles = {title_at(7), title_at(19), title_at(7)}, .tax_on_top = tax_on_top_},
                .shipping = between(201, 699),
                .invoices_all = one_in(2)};
    }

    void write(Story& story, Counts& counts) {
        constexpr int events_max = 30;
        story.order({between(1, 4), between(1, 2), 0}, true, one_in(2));
        story.sell(sale(story.reality(), true));
        for (int events = 0; events < events_max;) {
            const std::vector<Choice> all = choices(story);
            const Choice& chosen = all[random_.below(all.size())];
            int& count = counts[chosen.name];
            if (!one_in(chosen.rarity) || !chosen.event()) continue;
            ++count;
            ++events;
        }
    }

private:
    struct Choice {
        std::string name;
        std::uint64_t rarity = 1; ///< higher for events that can nearly always happen
        Story::Event event;
    };

    bool one_in(std::uint64_t n) { return random_.below(n) == 0; }
    std::int64_t between(std::int64_t low, std::int64_t high) {
        return low + static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(high - low + 1)));
    }
    Title title_at(int rate) { return {between(499, 3999), rate, one_in(3) ? 0 : between(2, 9)}; }

    Sale::Discount discount() {
        if (one_in(2)) return {};
        return one_in(2) ? Sale::Discount{.percent = between(1, 30)}
                         : Sale::Discount{.amount = between(1, 99)};
    }

    /// `is_in_stock`: the clerk scans a greeting card in place of a copy that is not on sale.
    Sale sale(const Reality& reality, bool is_in_stock) {
        Sale made{.scans = {}, .discount = discount()};
        std::vector<std::int64_t> left = reality.on_sale;
        for (std::int64_t scans = between(1, 4); scans > 0; --scans) {
            const bool is_same = !made.scans.empty() && one_in(3);
            std::size_t title = is_same ? made.scans.front().title : random_.below(left.size());
            const std::int64_t copies = between(1, 3);
            left[title] -= copies;
            if (left[title] < 0 && is_in_stock) title = greeting_card;
            made.scans.push_back({title, copies, one_in(3) ? between(300, 4500) : 0, discount()});
        }
        if (one_in(2)) made.voucher = 500 * between(1, 5);
        if (one_in(3)) made.method = "card";
        return made;
    }

    std::vector<Choice> choices(Story& story) {
        const std::size_t customers = story.reality().customers.size();
        const std::size_t who = random_.below(customers), title = random_.below(title_count);
        const std::int64_t few = between(1, 2), some = between(1, 6), cents = between(20, 700);
        const Copies cart{between(0, 5), between(0, 2), between(0, 3)};
        const bool heads = one_in(2), by_card = one_in(2);
        const std::size_t pile = random_.below(12);
        constexpr std::array all_terms{Terms::price, Terms::total, Terms::free, Terms::unstated};
        const Terms terms = all_terms[random_.below(all_terms.size())];
        const auto sales = std::ranges::count(story.reality().customers, true, &Customer::is_at_counter);
        const auto orders = std::ssize(story.reality().customers) - sales;
        const Sale at_counter = sale(story.reality(), !one_in(4));
        // Binds an event of the story to its arguments.
        const auto event = [&story](auto member, const auto&... values) -> Story::Event {
            return [=, &story] { return (story.*member)(values...); };
        };
        const Story::Event order = [=, &story] { return orders < 4 && story.order(cart, heads, by_card); };
        const Story::Event reorder = event(&Story::order_from_supplier, title, between(1, 8));
        const Story::Event meanwhile = one_in(4)   ? reorder
                                       : one_in(2) ? order
                                                   : event(&Story::ship, customers - 1);
        const Story::Event split_payment = [=, &story] { // few customers fit, so it tries each
            for (std::size_t other = 0; other < customers; ++other)
                if (story.split_payment((who + other) % customers, heads ? 0 : cents * some)) return true;
            return false;
        };
        std::vector<Choice> all{
            {"shipment", 1, event(&Story::ship, who)},
            {"cancellation", 12, event(&Story::cancel, who)},
            {"return", 2, event(&Story::bring_back, who, pile, few, Money::refunded, 0)},
            {"return with a fee", 2, event(&Story::bring_back, who, pile, 1, Money::refunded, 77)},
            {"owed return", 2, event(&Story::bring_back, who, pile, few, Money::owed, 0)},
            {"kept return", 2, event(&Story::bring_back, who, pile, 1, Money::kept, 0)},
            {"kept surplus", 2, event(&Story::keep_surplus, who)},
            {"end of waiting", 2, event(&Story::stop_waiting, who, title)},
            {"refund", 1, [=, &story] { return story.pay_back(who); }},
            {"part of a refund", 2, event(&Story::pay_back, who, cents)},
            {"discount", 3, event(&Story::lower, who, pile, cents)},
            {"goodwill", 3, event(&Story::goodwill, who, pile, cents)},
            {"cheaper shipping", 4, event(&Story::lower_shipping, who, cents / 3)},
            {"write-off", 1, event(&Story::write_off, who)}};
        const Story::Event second = event(&Story::mistake, who, all[random_.below(all.size())].event);
        for (const Choice& step : std::vector(all)) {
            const Story::Event steps = [=] {
                const bool happens = step.event();
                if (happens && heads) second();
                return happens;
            };
            all.push_back({"mistaken " + step.name, std::min<std::uint64_t>(2 * step.rarity, 6),
                           event(&Story::mistake, who, steps)});
        }
        all.insert(
            all.end(),
            {{"order", 3, order},
             {"sale", 4, [=, &story] { return sales < 3 && story.sell(at_counter); }},
             {"void", 2, event(&Story::void_sale, who)},
             {"tax class", 4, event(&Story::correct_tax_class, who, pile)},
             {"order to the supplier", 6, reorder},
             {"return to the supplier", 8, event(&Story::return_to_supplier, title, some, 0u)},
             {"return of a named delivery", 8, event(&Story::return_to_supplier, title, few, pile + 1)},
             {"delivery", 3, event(&Story::deliver, title, some, terms, heads)},
             {"damage", 8, event(&Story::lose, title, few, false)},
             {"count", 8, event(&Story::lose, title, some / 2, true)},
             {"reservation", 10, event(&Story::reserve, title)},
             {"out of print", 20, event(&Story::go_out_of_print, title)},
             {"month", 10, event(&Story::pass_month)},
             {"invoice", 10, event(&Story::invoice, who)},
             {"return in two steps", 2, event(&Story::bring_back, who, pile, few, Money::in_two_steps, 0)},
             {"payment", 3, event(&Story::pay, who)},
             {"transfer", 5, event(&Story::transfer, who, cents * some * few)},
             {"won dispute", 2, event(&Story::dispute, who, false)},
             {"lost dispute", 2, event(&Story::dispute, who, true)},
             {"dashboard", 2, event(&Story::refund_in_dashboard, who)},
             {"mistaken transfer", 10, event(&Story::mistaken_transfer, who, cents * some * some)},
             {"split payment", 1, split_payment},
             {"mistaken delivery", 8, event(&Story::mistaken_delivery, title, some, terms)},
             {"misread delivery", 6, event(&Story::misread_delivery, title, some, few, meanwhile, terms)},
             {"wrong order shipped", 3,
              event(&Story::ship_wrong_order, who,
                    heads ? event(&Story::pay, who) : event(&Story::lose, title, some, false))},
             {"count after a wrong shipment", 6, event(&Story::count_after_wrong_shipment, who)},
             {"restock after a wrong loss", 2, event(&Story::restock_after_wrong_loss, who, title, heads)},
             {"wrong order cancelled", 4, event(&Story::cancel_wrong_order, who, meanwhile)}});
        return all;
    }

    base::Random random_;
    bool tax_on_top_;
};

TEST_CASE("the shop agrees with reality in random stories", "[world][random]") {
    constexpr std::uint64_t usual_stories = 30;
    const std::uint64_t first = from_environment("WORLD_SEED", 1);
    const std::uint64_t stories =
        from_environment("WORLD_STORIES", std::getenv("TEST_ALL") != nullptr ? 300 : usual_stories);
    Author::Counts counts;
    for (std::uint64_t seed = first; seed < first + stories; ++seed) {
        Author author(seed);
        const std::string found =
            disagreement_in(author.stage(), [&](Story& story) { author.write(story, counts); });
        if (!found.empty()) FAIL_CHECK("WORLD_SEED=" << seed << " WORLD_STORIES=1 world [random]\n" << found);
    }
    for (const auto& [name, count] : counts) {
        INFO(name << ": " << count);
        CHECK((count > 0 || stories < usual_stories));
    }
}

} // namespace bookstore::api::world::world_test
