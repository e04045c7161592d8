#include <bookstore/protocol/checkout.hpp>

#include "support/captured_stderr.hpp"
#include "support/catch_result.hpp"
#include "unit/roles/shop_cluster.hpp"

namespace bookstore::roles::customer_service_test {
namespace {

using base::seconds;
using cluster::Role;

const shop::Customer first_customer{"A. Reader", "reader@example.org",
                                    shop::Address{"1 High Street", "Rear", "Town", "12345", "", "DE"}};

/// Keeps personal data for a minute, and that of a checkout without an order for 8 s.
cluster::Config short_retention() {
    cluster::Config config;
    config.checkout.keep_customers = seconds(60);
    config.checkout.erase_within = seconds(8);
    return config;
}

class ShopWithCustomers : public ShopCluster {
public:
    ShopWithCustomers() : ShopCluster(1, 2, std::chrono::hours(24), shop::feature_level, short_retention()) {
        REQUIRE(run_until_ready());
        scheduler.run_for(seconds(3)); // for the feature level and the journal
    }

    std::uint64_t store(base::WallTime at = {}) {
        if (at == base::WallTime{}) at = scheduler.wall_now();
        const shop::OrderCommand command = shop::StoreCustomer{++keys_, next_customer, at};
        const auto outcome = call(endpoint(Role::order, 1), method::store_customer, command);
        return std::get<shop::CustomerStored>(outcome.value()).id;
    }

    /// An order that is open until it is cancelled after `open_seconds`. Returns its customer.
    std::uint64_t order(std::int64_t open_seconds, base::WallTime stored_at = {}) {
        const std::uint64_t id = store(stored_at);
        shop::Reserve command{"key-" + std::to_string(id), {{shop::ItemId{1}, 1}}};
        command.checkout = shop::NewCheckout{"later", "pickup", {}, "EUR", "", id, open_seconds};
        command.checkout->sale = sale;
        command.author.at = scheduler.wall_now();
        const auto applied = propose_to_catalog({encode(shop::CatalogCommand{command})});
        REQUIRE(applied);
        REQUIRE(
            std::holds_alternative<shop::Reserved>(*shop::decode_catalog_outcome(applied->outcomes.front())));
        return id;
    }

    EditCustomerAnswer edit(std::uint64_t id, std::optional<std::string> patch, unsigned replica = 0) {
        const EditCustomer request{id, std::move(patch)};
        return call(endpoint(Role::order, replica), method::edit_customer, request).value();
    }
    std::optional<shop::Customer> read(std::uint64_t id, unsigned replica = 0) {
        return edit(id, "{}", replica).customer;
    }

    shop::Customer next_customer = first_customer;
    std::optional<shop::SaleFacts> sale;

private:
    std::uint64_t keys_ = 0;
};

TEST_CASE("a merge patch corrects personal data, or is refused as a whole", "[roles][customers]") {
    ShopWithCustomers shop;
    const std::uint64_t id = shop.order(999);
    shop::Customer expected{"B. Buyer", first_customer.email,
                            shop::Address{"1 High Street", "", "Town", "12345", "", "AT"}};
    CHECK(shop.edit(id, R"({"name": " B. Buyer", "address": {"line2": null, "country": "at"}})").customer ==
          expected);
    for (const char* patch : {"", "[]", "null", R"({"name": null})", R"({"name": "C", "email": "c"})",
                              R"({"fax": "1"})", R"({"address": {"city": null}})"}) {
        CAPTURE(patch);
        CHECK_FALSE(shop.edit(id, patch).problem.empty());
    }
    CHECK(shop.read(id, 1) == expected);
    expected.address.reset();
    CHECK(shop.edit(id, R"({"address": null})", 1).customer == expected);
}

TEST_CASE("erased data is never shown, although the disk still has it", "[roles][customers]") {
    ShopWithCustomers shop;
    const std::uint64_t id = shop.order(999);
    shop.scheduler.run_for(seconds(GENERATE(0, 4)));
    if (GENERATE(false, true)) CHECK(shop.edit(id, R"({"name": "B. Buyer"})").customer);
    CHECK_FALSE(shop.edit(id, std::nullopt).customer);
    for (int step = 0; step < 5; ++step) {
        CHECK_FALSE(shop.read(id, 0));
        CHECK_FALSE(shop.edit(id, R"({"name": "Back"})", 1).customer);
        shop.scheduler.run_for(seconds(1));
    }
    const test::StateDisk& disk = shop.stored_orders(1);
    CHECK(disk.written.sum(disk.tables) == disk.written.digest);
}

TEST_CASE("two corrections at once both count", "[roles][customers]") {
    ShopWithCustomers shop;
    const std::uint64_t id = shop.order(999);
    const auto other =
        test::begin(shop.scheduler, shop.client.call(shop.endpoint(Role::order, 1), method::edit_customer,
                                                     encode(EditCustomer{id, R"({"name": "B. Buyer"})"}),
                                                     shop.scheduler.now() + seconds(3)));
    shop.edit(id, R"({"email": "buyer@example.org"})");
    REQUIRE(shop.scheduler.run_until([&] { return other->has_value(); }, seconds(5)));
    CHECK(shop.read(id) == shop::Customer{"B. Buyer", "buyer@example.org", first_customer.address});
}

TEST_CASE("a late copy of a correction does not undo a later one", "[roles][customers]") {
    ShopWithCustomers shop;
    const std::uint64_t id = shop.order(999);
    const auto send_first = [&] {
        const EditCustomer first{id, R"({"name": "First"})", first_customer};
        return shop.call(shop.endpoint(Role::order, 1), method::edit_seen_customer, first).value();
    };
    CHECK(send_first().customer.value().name == "First");
    CHECK_FALSE(send_first().outdated);
    shop.edit(id, R"({"name": "Second"})");
    CHECK(send_first().outdated);
    CHECK(shop.read(id).value().name == "Second");
}

TEST_CASE("data is erased by its age, but not that of an open order", "[roles][customers]") {
    ShopWithCustomers shop;
    const std::uint64_t from_the_future = shop.order(1, shop::later_by(shop.scheduler.wall_now(), 999));
    const std::uint64_t open = shop.order(80);
    const std::uint64_t corrected = shop.order(1);
    const std::uint64_t unused = shop.store();
    shop.scheduler.run_for(seconds(6));
    CHECK(shop.read(unused));
    shop.scheduler.run_for(seconds(34));
    CHECK_FALSE(shop.read(unused));
    const std::uint64_t recent = shop.order(1);
    CHECK(shop.edit(corrected, R"({"name": "B. Buyer"})").customer);

    shop.scheduler.run_for(seconds(30));
    CHECK_FALSE(shop.read(corrected));
    CHECK(shop.read(open));
    shop.scheduler.run_for(seconds(20));
    CHECK(shop.read(open)); // it was cancelled 10 s ago
    CHECK(shop.read(recent));
    shop.scheduler.run_for(seconds(60));
    CHECK_FALSE(shop.read(open));
    CHECK(shop.read(from_the_future));
}

TEST_CASE("erasure by age leaves an invoice its recipient for ten years", "[roles][customers]") {
    ShopWithCustomers shop;
    shop.next_customer.billing = first_customer.as_billing();
    const base::WallTime long_ago = shop::later_by(shop.scheduler.wall_now(), 80 - 3'653 * 86'400);
    const std::uint64_t without_invoice = shop.order(1, long_ago);
    shop.sale = shop::SaleFacts{.invoice = shop::Issuer()};
    const std::uint64_t id = shop.order(1, long_ago);
    shop.scheduler.run_for(seconds(75));
    CHECK_FALSE(shop.read(without_invoice));
    CHECK(shop.read(id) == shop::Customer::of(first_customer.as_billing()));
    shop.scheduler.run_for(seconds(15));
    CHECK_FALSE(shop.read(id));
}

TEST_CASE("a clock that jumps ahead erases nothing during the pause", "[roles][customers]") {
    const test::CapturedStderr quiet;
    ShopWithCustomers shop;
    const std::uint64_t id = shop.order(1);
    shop.scheduler.run_for(seconds(5));
    const bool set_right = GENERATE(false, true);
    shop.scheduler.move_wall_clock(std::chrono::days(999));
    shop.scheduler.run_for(seconds(6));
    if (set_right) shop.scheduler.move_wall_clock(-std::chrono::days(999));
    shop.scheduler.run_for(seconds(10));
    CHECK(shop.read(id));
}

} // namespace
} // namespace bookstore::roles::customer_service_test
