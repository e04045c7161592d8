#include <deque>

#include <catch2/catch.hpp>

#include <bookstore/platform/net/loop.hpp>
#include <bookstore/shop/book.hpp>
#include <bookstore/shop/order_state.hpp>

#include "roles/order/order_service.hpp"
#include "support/catch_result.hpp"
#include "support/virtual_scheduler.hpp"

namespace bookstore::roles::order::order_service_test {
namespace {

using base::Errc;
using base::milliseconds;
using boost::asio::awaitable;
using Answer = base::result<PurchaseAnswer>;
using Result = PurchaseAnswer::Result;

constexpr base::Duration given = base::seconds(1);
constexpr std::size_t at_most = 4'096;

/// A shop that ends `rate` purchases a second, one after the other, and is asked for more than that.
struct Shop {
    explicit Shop(std::size_t rate) : each(given / static_cast<std::int64_t>(rate)) {}

    /// How many of those that were taken on in this time ended late.
    std::size_t run(base::Duration time) {
        std::size_t late = 0;
        for (const auto end = now + time; now < end; now += each) {
            while (limit.admits(began.size()))
                began.push_back(now);
            const auto took = now - began.front();
            limit.finished(took, given, began.size(), now);
            began.pop_front();
            if (took > given) ++late;
        }
        return late;
    }

    base::Duration each;
    base::TimePoint now{base::seconds(10)};
    ConcurrencyLimit limit{at_most};
    std::deque<base::TimePoint> began;
};

TEST_CASE("the limit of a fast shop soon reaches its maximum", "[order][limit]") {
    Shop shop(20'000);
    CHECK(shop.run(base::seconds(2)) == 0);
    CHECK(shop.limit.limit() == at_most);
}

TEST_CASE("admitted purchases finish in time at any speed", "[order][limit]") {
    const std::size_t rate = GENERATE(as<std::size_t>{}, 300, 500, 1'000, 2'000, 5'000);
    Shop shop(rate);
    CHECK(shop.run(base::seconds(60)) == 0);
    CHECK(shop.limit.limit() >= rate / 10); // and it is not idle for that
}

TEST_CASE("the limit follows the speed of the shop", "[order][limit]") {
    Shop shop(5'000);
    shop.run(base::seconds(5));
    const auto before = shop.limit.limit();
    shop.each = milliseconds(10); // a hundredth of a second each: a slow disk
    shop.run(base::seconds(30));
    CHECK(shop.run(base::seconds(30)) == 0);
    CHECK(shop.limit.limit() <= 100);
    shop.each = given / 5'000;
    shop.run(base::seconds(5));
    CHECK(shop.limit.limit() >= before / 2);
}

TEST_CASE("an idle shop keeps its limit, and one that hangs the minimum", "[order][limit]") {
    ConcurrencyLimit limit(at_most);
    for (int n = 0; n < 1'000; ++n)
        limit.finished(milliseconds(1), given, 1, base::TimePoint(base::seconds(n)));
    CHECK(limit.limit() == ConcurrencyLimit::initial);
    for (int n = 0; n < 1'000; ++n)
        limit.finished(given, given, 300, base::TimePoint(base::seconds(2'000 + n)));
    CHECK(limit.limit() == ConcurrencyLimit::min);
    CHECK_FALSE(limit.admits(ConcurrencyLimit::min));
}

/// Both groups as plain state machines, a few milliseconds away, that can be made to fail.
class PurchaseTest : PurchaseBackends {
protected:
    PurchaseTest() {
        catalog_.apply(shop::CatalogCommand{shop::LoadCatalog{0, true, shop::default_catalog()}});
    }

    /// Records the orders, and tells the catalog.
    void confirm() {
        for (const shop::Order& sale : catalog_.unconfirmed(catalog_.last_order(), 100))
            CHECK(book_.apply(shop::RecordOrder{sale}) == shop::OrderOutcome{shop::Done{}});
        const shop::CatalogCommand confirmed = shop::ConfirmSales{book_.recorded({}, 100)};
        catalog_.apply(confirmed);
    }
    awaitable<base::result<SaleOutcomes>> sell(std::vector<shop::CatalogCommand> sales,
                                               base::TimePoint deadline) override {
        ++sells_;
        co_await net::sleep_until(scheduler_, scheduler_.now() + milliseconds(2));
        if (sell_failure_) co_return *sell_failure_;
        SaleOutcomes answers{{}, milliseconds(1)};
        for (const shop::CatalogCommand& sale : sales)
            answers.outcomes.push_back(catalog_.apply(sale));
        if (!lose_sale_) co_return answers;
        co_await net::sleep_until(scheduler_, deadline);
        co_return Errc::timed_out;
    }

    using Call = std::shared_ptr<std::optional<std::vector<Answer>>>;
    Call start(std::vector<Purchase> purchases) {
        return test::begin(scheduler_,
                           executor_.execute(std::move(purchases), scheduler_.now() + base::seconds(3)));
    }
    Call start(const std::string& key, std::vector<shop::Line> lines) {
        return start({Purchase{key, std::move(lines)}});
    }
    std::vector<Answer> finish_all(const Call& call) {
        REQUIRE(scheduler_.run_until([&] { return call->has_value(); }, base::seconds(10)));
        return **call;
    }
    Answer finish(const Call& call) {
        const auto answers = finish_all(call);
        REQUIRE(answers.size() == 1);
        return answers.front();
    }
    /// As a frontend does.
    Answer buy(const std::string& key, const std::vector<shop::Line>& lines) {
        const Answer answer = finish(start(key, lines));
        if (!answer || answer->result != Result::repeated) return answer;
        const auto orders = book_.not_stored(
            {shop::OrderState::orders_table, static_cast<std::int64_t>(answer->order.number) - 1, 1});
        return answer_repeated({key, lines}, *answer,
                               FindOrderAnswer{shop::OrderState::order_of(orders.at(0))});
    }
    std::int64_t stock(std::uint64_t item) const { return catalog_.find(shop::ItemId{item})->stock; }
    static shop::Line line(std::uint64_t item, std::int64_t quantity = 1) {
        return {shop::ItemId{item}, quantity};
    }

    test::VirtualScheduler scheduler_;
    base::Metrics metrics_;
    shop::CatalogState catalog_;
    shop::OrderState book_;
    unsigned sells_ = 0;
    std::optional<Errc> sell_failure_;
    bool lose_sale_ = false;
    PurchaseExecutor executor_{scheduler_, *this, metrics_};
};

TEST_CASE_METHOD(PurchaseTest, "a purchase takes the copies from stock", "[roles][purchase]") {
    const Answer answer = buy("k", {line(1, 2), line(4)});
    REQUIRE(answer);
    CHECK(answer->result == Result::bought);
    CHECK(answer->order.number == shop::OrderNumber{1});
    CHECK(answer->order.key == "k");
    CHECK(answer->order.total == 600);
    CHECK(stock(1) == 3);
    CHECK(stock(4) == 4);
}

TEST_CASE_METHOD(PurchaseTest, "the same key gets the same order, and nothing is sold again",
                 "[roles][purchase]") {
    const Answer first = buy("k", {line(1)});
    if (GENERATE(true, false)) confirm();
    const Answer second = buy("k", {line(1)});
    REQUIRE(second);
    CHECK(second->order == first->order);
    CHECK(stock(1) == 4);
}

TEST_CASE_METHOD(PurchaseTest, "the same lines in another order are the same purchase", "[roles][purchase]") {
    const Answer first = buy("cart", {line(1), line(2, 2)});
    if (GENERATE(true, false)) confirm();
    const Answer second = buy("cart", {line(2, 2), line(1)});
    REQUIRE(second);
    CHECK(second->result == Result::bought);
    CHECK(second->order == first->order);
    CHECK(stock(1) == 4);
    CHECK(buy("cart", {line(2), line(1, 2)})->result == Result::key_reused);
}

TEST_CASE_METHOD(PurchaseTest, "the same key with other lines is refused", "[roles][purchase]") {
    REQUIRE(buy("k", {line(1)}));
    if (GENERATE(true, false)) confirm();
    const std::vector<std::vector<shop::Line>> others{{line(1, 2)}, {line(2)}, {line(1), line(2)}};
    for (const auto& lines : others) {
        const Answer answer = buy("k", lines);
        REQUIRE(answer);
        CHECK(answer->result == Result::key_reused);
    }
    CHECK(stock(1) == 4);
    CHECK(stock(2) == 5);
}

TEST_CASE_METHOD(PurchaseTest, "concurrent purchases with one key are one purchase", "[roles][purchase]") {
    std::vector<Call> calls;
    for (unsigned i = 0; i < 100; ++i)
        calls.push_back(start("k", {line(1)}));
    scheduler_.run_for(milliseconds(1));
    CHECK(executor_.in_flight() == 100);
    for (const auto& call : calls) {
        const Answer answer = finish(call);
        REQUIRE(answer);
        CHECK(answer->order.number == shop::OrderNumber{1});
    }
    CHECK(executor_.in_flight() == 0);
    CHECK(stock(1) == 4);
    CHECK(catalog_.last_order() == shop::OrderNumber{1});
}

TEST_CASE_METHOD(PurchaseTest, "concurrent purchases with one key and other lines are refused",
                 "[roles][purchase]") {
    const auto first = start("k", {line(1)});
    const auto second = start("k", {line(2)});
    CHECK(finish(first)->result == Result::bought);
    CHECK(finish(second)->result == Result::key_reused);
    CHECK(stock(2) == 5);
}

TEST_CASE_METHOD(PurchaseTest, "a refusal of the catalog is an answer", "[roles][purchase]") {
    const Answer short_of = buy("a", {line(1, 6), line(2, 1)});
    REQUIRE(short_of);
    CHECK(short_of->result == Result::out_of_stock);
    CHECK(short_of->shortages == std::vector<shop::Shortage>{{shop::ItemId{1}, 5}});
    const Answer unknown = buy("b", {line(99)});
    REQUIRE(unknown);
    CHECK(unknown->result == Result::unknown_item);
    CHECK(unknown->item == 99);
}

TEST_CASE_METHOD(PurchaseTest, "a lost answer of the catalog is an unknown outcome", "[roles][purchase]") {
    lose_sale_ = true;
    CHECK(buy("k", {line(1)}).error() == Errc::timed_out);
    lose_sale_ = false;
    CHECK(buy("k", {line(1)})->result == Result::bought);
    CHECK(stock(1) == 4);
}

TEST_CASE_METHOD(PurchaseTest, "each purchase of a batch has its own outcome", "[roles][purchase]") {
    REQUIRE(buy("old", {line(1)}));
    REQUIRE(buy("other", {line(1)}));
    const auto answers = finish_all(start({{"old", {line(1)}},
                                           {"a", {line(2)}},
                                           {"", {line(2)}},
                                           {"short", {line(3, 6)}},
                                           {"a", {line(2)}},
                                           {"none", {line(99)}},
                                           {"other", {line(7)}},
                                           {"b", {line(4)}},
                                           {"a", {line(5)}}}));
    REQUIRE(answers.size() == 9);
    CHECK(answers[0]->order.number == shop::OrderNumber{1});
    CHECK(answers[1]->order.number == shop::OrderNumber{3});
    CHECK(answers[2].error() == Errc::invalid_argument);
    CHECK(answers[3]->result == Result::out_of_stock);
    CHECK(answers[3]->shortages == std::vector<shop::Shortage>{{shop::ItemId{3}, 5}});
    CHECK(answers[4]->order == answers[1]->order);
    CHECK(answers[5]->result == Result::unknown_item);
    CHECK(answers[6]->result == Result::key_reused);
    CHECK(answers[7]->order.number == shop::OrderNumber{4});
    CHECK(answers[8]->result == Result::key_reused);
    CHECK(stock(2) == 4);
    CHECK(stock(5) == 5);
    CHECK(sells_ == 3);
}

TEST_CASE_METHOD(PurchaseTest, "a batch does not wait for the orders of old purchases", "[roles][purchase]") {
    REQUIRE(buy("old", {line(1)}));
    confirm();
    const auto answers = finish_all(start({{"old", {line(1)}}, {"new", {line(2)}}}));
    CHECK(answers[0]->result == Result::repeated);
    CHECK(answers[0]->order.number == shop::OrderNumber{1});
    CHECK(answers[1]->result == Result::bought);
    CHECK(stock(1) == 4);
}

TEST_CASE("the outcome of an old purchase is unknown while its order cannot be read", "[roles][purchase]") {
    const Purchase purchase{"k", {{shop::ItemId{1}, 1}}};
    CHECK(answer_repeated(purchase, {}, Errc::overloaded).error() == Errc::outcome_unknown);
    CHECK(answer_repeated(purchase, {}, FindOrderAnswer{}).error() == Errc::outcome_unknown);
}

TEST_CASE_METHOD(PurchaseTest, "an error of the catalog is returned unchanged", "[roles][purchase]") {
    sell_failure_ = GENERATE(Errc::not_ready, Errc::unreachable, Errc::timed_out);
    CHECK(buy("k", {line(1)}).error() == *sell_failure_);
}

TEST_CASE_METHOD(PurchaseTest, "invalid purchases are refused", "[roles][purchase]") {
    CHECK(buy("", {line(1)}).error() == Errc::invalid_argument);
    CHECK(buy("k", {}).error() == Errc::invalid_argument);
    CHECK(buy("k", {line(1, 0)}).error() == Errc::invalid_argument);
    CHECK(sells_ == 0);
}

TEST_CASE_METHOD(PurchaseTest, "purchases beyond the limit are refused, and the others succeed",
                 "[roles][purchase]") {
    std::vector<Call> calls;
    for (std::size_t i = 0; i + 1 < ConcurrencyLimit::initial; ++i)
        calls.push_back(start("k" + std::to_string(i), {line(99)}));
    const auto last = start({{"fits", {line(1)}}, {"does-not", {line(1)}}});
    scheduler_.run_for(milliseconds(1));
    CHECK(finish(start("one-more", {line(1)})).error() == Errc::overloaded);
    for (const auto& call : calls)
        CHECK(finish(call)->result == Result::unknown_item);
    CHECK(finish_all(last)[0]->result == Result::bought);
    CHECK(finish_all(last)[1].error() == Errc::overloaded);
    CHECK(buy("later", {line(1)})->result == Result::bought);
}

} // namespace
} // namespace bookstore::roles::order::order_service_test
