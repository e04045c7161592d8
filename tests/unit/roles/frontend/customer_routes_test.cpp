#include <bookstore/protocol/checkout.hpp>
#include <bookstore/raft/replication/protocol.hpp>

#include "unit/roles/frontend/shop_fixture.hpp"

namespace bookstore::roles::frontend::test::customer_routes_test {

TEST_CASE("a correction starts again after another one only if it has had no effect",
          "[frontend][customers]") {
    const bool answer_lost = GENERATE(false, true);
    const auto cluster = Shop::open();
    shop::Customer first, later;
    first.name = "First";
    later.name = "Later";
    cluster->transport.answerers[method::read_order] = [&](const SentCall&) -> Answer {
        return encode(ReadOrderAnswer{shop::OrderView(), first});
    };
    constexpr rpc::Method to_catalog{catalog_group_methods +
                                     static_cast<std::uint16_t>(replication::GroupMethod::propose)};
    cluster->transport.answerers[to_catalog] = [](const SentCall&) -> Answer {
        const shop::CatalogOutcome noted = shop::OrderChanged{};
        return replication::encode(
            replication::BatchResult{{shop::encode(noted)}, 21, base::milliseconds(1)});
    };
    int calls = 0, applied = 0;
    cluster->transport.answerers[method::edit_seen_customer] = [&](const SentCall& call) -> Answer {
        CHECK_FALSE(cluster->transport.made(to_catalog).empty()); // the journal has it first
        if (++calls == 1) return answer_lost ? Errc::connection_lost : Errc::not_ready;
        const bool outdated = call.as<EditCustomer>().seen != later;
        applied += outdated ? 0 : 1;
        return encode(EditCustomerAnswer{later, "", outdated});
    };
    const auto response = cluster->send(Verb::patch, "/v1/orders/1/customer", R"({"name": "Mine"})",
                                        {{"Authorization", "Bearer admin"}});
    CHECK(response.status == (answer_lost ? 503 : 200));
    CHECK(applied == (answer_lost ? 0 : 1));
}

} // namespace bookstore::roles::frontend::test::customer_routes_test
