/// \file
/// Random payments, returns and refunds of one order.
#include <bookstore/platform/base/random.hpp>
#include <bookstore/platform/record/json_reader.hpp>

#include "bookstorectl/admin/audit_journal.hpp"
#include "unit/api/accountant.hpp"

namespace bookstore::api::refund_stories_test {

using namespace counter;

/// An order of three books and two maps with shipping, and random changes of it.
struct Story : Accountant {
    using Change = std::pair<std::string, std::string>; ///< the path, and the body; none: DELETE

    /// Equal seeds give equal changes, whatever the `methods` of the payments are.
    Story(std::uint64_t seed, std::vector<std::string> methods)
        : random_(seed), methods_(std::move(methods)) {
        if (seed % 2 == 0) shop.staff.patch("/v1/settings", R"({"prices": "without-tax"})").expect(200);
        shop.staff.patch("/v1/books/2", R"({"stock": 5})").expect(200);
        shop.settle();
        place(R"({"delivery": "post", "lines": [{"item": 1, "quantity": 3}, {"item": 2, "quantity": 2}]})");
    }
    Change next() {
        const std::string amount = one_of({"200", "700", "1190", "2500"}), item = one_of({"1", "2"});
        const std::string copy = R"({"lines": [{"item": )" + item + R"(}], "refund": )";
        const std::string payment = R"({"for_returns": false, "amount": )" + amount + R"(, "method": ")" +
                                    methods_[changes_++ % methods_.size()] + R"("})";
        const std::string tax_class = one_of({"books", "goods"});
        const std::vector<Change> changes{
            {"payment", payment},
            {"payment", payment},
            {"payment", one_of({payment, ""})},
            {"returns", copy + one_of({R"("later")", "0", amount, amount}) + "}"},
            {"returns", R"({"lines": [], "refund": )" + amount + "}"},
            {"adjustments", one_of({R"({"item": 1, "amount": -107})", R"({"write_off": true})"})},
            {"tax-class", R"({"item": )" + item + R"(, "tax_class": ")" + tax_class + R"("})"},
            {one_of({"undo", "undo", "shipment", "cancellation"}), "{}"}};
        return changes[random_.below(changes.size())];
    }
    /// False: the order's state does not allow it.
    bool make(const Change& change) {
        const auto& [step, body] = change;
        told.append(step).append(" ").append(body) += "\n";
        INFO(told);
        const auto status = (body.empty() ? shop.staff.remove(path + "/" + step) : post(step, body)).status();
        REQUIRE((status < 300 || status == 409));
        return status < 300;
    }
    Json order() const { return parse(shop.staff.get(path).response.body); }
    std::vector<Rows> all_rows() const {
        return {rows("tax"), rows("book"), rows("tax" + by_supply), rows("book" + by_supply)};
    }
    void audit() const {
        ctl::JournalAudit audit;
        const Json entries = shop.peer.at("order-0").all("/v1/journal?limit=1000", "entries");
        for (const Json& entry : entries.as_array())
            audit.add_entry(
                record::parse_json<shop::Entry>(filled("$", entry), record::Source::own).value.value());
        CAPTURE(told, audit.states().faults().kept);
        REQUIRE(audit.states().faults().count == 0);
    }
    std::size_t below(std::size_t count) { return random_.below(count); }

    std::string told;

private:
    std::string one_of(const std::vector<std::string>& texts) { return texts[below(texts.size())]; }

    base::Random random_;
    std::vector<std::string> methods_;
    std::size_t changes_ = 0;
};

TEST_CASE("after any changes, no row has refunds below 0, and an undo restores all rows",
          "[api][refunds][heavy]") {
    const std::uint64_t seed = GENERATE(range(1U, 9U));
    Story story(seed, {"bank", "cash"});
    std::vector<Rows> before = story.all_rows();
    for (int steps = 0; steps < 30; ++steps) {
        Story::Change change = story.next();
        const Json order = story.order();
        if (const Json* refunds = order.as_object().if_contains("refunds");
            refunds != nullptr && !refunds->as_array().empty() && story.below(8) == 0) {
            const Json& id = refunds->at(story.below(refunds->as_array().size())).at("id");
            change = {"refunds/" + std::string(id.as_string()), ""};
        }
        if (!story.make(change)) continue;
        const std::vector<Rows> after = story.all_rows();
        CAPTURE(seed, story.told);
        for (const Rows& rows : after)
            for (const auto& [name, money] : rows) {
                CAPTURE(name, money);
                REQUIRE((money.refunds >= 0 && money.takings >= money.refunds));
            }
        const std::string& step = change.first;
        if ((step == "returns" || step == "adjustments" || step == "cancellation") && story.below(3) == 0) {
            REQUIRE(story.make({"undo", "{}"}));
            REQUIRE(story.all_rows() == before);
        } else {
            before = after;
        }
    }
    story.audit();
}

TEST_CASE("the methods of the payments change neither the balance nor the rows", "[api][refunds][heavy]") {
    const std::uint64_t seed = GENERATE(1U, 2U, 3U, 4U, 224U, 232U, 346U, 1914U);
    Story one(seed, {"bank"}), three(seed, {"bank", "cash", "card"});
    for (int steps = 0; steps < 30; ++steps) {
        const bool is_made = one.make(one.next());
        const bool is_made_too = three.make(three.next());
        CAPTURE(seed, three.told);
        REQUIRE(is_made == is_made_too);
        REQUIRE(one.order().at("balance") == three.order().at("balance"));
        REQUIRE(one.all_rows() == three.all_rows());
    }
    three.audit();
}

TEST_CASE_METHOD(Accountant, "whichever refunds fail or are taken back, the money keeps its rate",
                 "[api][refunds][heavy]") {
    const std::uint64_t seed = GENERATE(1U, 17U, 23U, 57U, 82U, 128U, 141U, 180U, 198U);
    base::Random random(seed);
    const auto one_of = [&](const std::vector<std::string>& texts) {
        return texts[random.below(texts.size())];
    };
    shop.staff.patch("/v1/books/2", R"({"stock": 5})").expect(200);
    shop.settle();
    by_card(R"({"delivery": "post", "lines": [{"item": 1, "quantity": 3}, {"item": 2, "quantity": 2}]})");
    post("shipment").expect(200);
    const Rows paid = rows("book");
    std::string told;
    // False: no refund stands.
    const auto end_refund = [&] {
        std::vector<std::pair<Json, std::size_t>> standing; // with its place at Stripe
        std::size_t place = 0;
        const Json order = parse(shop.staff.get(path).response.body);
        if (const Json* refunds = order.as_object().if_contains("refunds"))
            for (const Json& one : refunds->as_array()) {
                if (!one.as_object().contains("failed")) standing.emplace_back(one, place);
                if (one.at("method") == "stripe") ++place;
            }
        if (standing.empty()) return false;
        const auto& [one, at] = standing[random.below(standing.size())];
        told += filled("end $\n", one);
        if (one.at("method") == "stripe")
            fail(at);
        else
            undo_refund(std::string(one.at("id").as_string()));
        return true;
    };
    for (int steps = 0; steps < 12 || end_refund(); ++steps) {
        if (steps < 12 && (random.below(3) > 0 || !end_refund())) {
            const std::string copy = R"({"lines": [{"item": )" + one_of({"1", "2"}) + R"(}], "refund": )";
            const std::string money =
                one_of({"200", "700", "1190"}) + one_of({"}", R"(, "method": "bank"})"});
            const std::string body = one_of({copy + R"("later"})", copy + one_of({"0}", money, money}),
                                             R"({"lines": [], "refund": )" + money});
            const auto status = post("returns", body).status();
            REQUIRE((status == 201 || status == 409));
            if (status == 201) told += body + "\n";
        }
        shop.settle();
        CAPTURE(seed, told);
        Rows all = rows("tax");
        REQUIRE(all["none"].takings == all["none"].refunds);
    }
    CAPTURE(seed, told);
    REQUIRE(rows("book") == paid);
}

} // namespace bookstore::api::refund_stories_test
