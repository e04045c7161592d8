#include "roles/catalog/invalidation_barrier.hpp"

#include <deque>

#include <catch2/catch.hpp>

#include <bookstore/shop/book.hpp>

#include "support/catch_result.hpp"
#include "support/virtual_network.hpp"
#include "support/virtual_scheduler.hpp"

namespace bookstore::roles::catalog::invalidation_barrier_test {
namespace {

using base::Errc;
using base::milliseconds;

/// A frontend that only listens to invalidations.
struct Frontend {
    Frontend(test::VirtualNetwork& network, const net::Endpoint& self, std::uint64_t life)
        : transport(network, self), session(life) {
        transport.on_call(method::invalidate,
                          [this](std::string request,
                                 base::TimePoint) -> boost::asio::awaitable<base::result<std::string>> {
                              const auto invalidation = decode<Invalidation>(request).value();
                              if (invalidation.index == 0 && invalidation.session != session)
                                  co_return Errc::not_ready;
                              if (invalidation.index == 0) co_return encode(InvalidationAnswer{session});
                              if (refusals > 0) {
                                  --refusals;
                                  co_return Errc::not_ready;
                              }
                              told.push_back(invalidation);
                              co_return encode(InvalidationAnswer{session});
                          });
        transport.on_message(method::new_leader, [this](std::string notice) {
            leaders.push_back(decode<NewLeader>(notice).value());
        });
    }

    test::VirtualTransport transport;
    std::uint64_t session;
    unsigned refusals = 0;
    std::vector<Invalidation> told;
    std::vector<NewLeader> leaders;
};

class BarrierTest {
protected:
    BarrierTest() {
        shop::LoadCatalog stock{0, true, shop::default_catalog()};
        stock.books.push_back({shop::ItemId{8}, "A title", "xy", 1, 1});
        state_.apply(shop::CatalogCommand{stock});
        for (std::size_t i = 0; i < endpoints_.size(); ++i)
            frontends_.emplace_back(network_, endpoints_[i], 100 + i);
    }

    cluster::Config config() const {
        cluster::Config config;
        config.replicas[static_cast<std::size_t>(cluster::Role::catalog)] = {{"catalog", 1}};
        config.replicas[static_cast<std::size_t>(cluster::Role::frontend)] = endpoints_;
        return config;
    }
    NodeContext context() {
        return {config_, scheduler_.executor(), scheduler_, random_, metrics_, transport_};
    }

    base::result<void> admit(cluster::FrontendSession who,
                             const base::result<std::uint64_t>& confirmation = 1) {
        const auto confirm = [confirmation](base::TimePoint) -> Call<std::uint64_t> {
            co_return confirmation;
        };
        std::optional<base::result<void>> outcome;
        boost::asio::co_spawn(
            scheduler_.executor(), barrier_.admit(who, confirm),
            [&](const std::exception_ptr&, base::result<void> result) { outcome = result; });
        REQUIRE(scheduler_.run_until([&] { return outcome.has_value(); }, base::seconds(5)));
        return *outcome;
    }
    base::result<LeaseAnswer> ask(std::uint32_t frontend, std::uint64_t known_term = 0,
                                  std::uint64_t fence = 5) {
        if (const auto admitted = admit({frontend, 100 + frontend}); !admitted) return admitted.error();
        return barrier_.grant({frontend, 100 + frontend, known_term}, fence,
                              scheduler_.now() + base::seconds(1));
    }
    /// Leads term 3; both frontends hold leases, and no earlier ones are left.
    void lead_with_registered_frontends() {
        barrier_.leading(3, 5);
        scheduler_.run_for(config_.timings.election + config_.timings.lease + config_.timings.drift_margin);
        REQUIRE(ask(0));
        REQUIRE(ask(1));
    }
    /// Tells when the batch has passed.
    std::shared_ptr<bool> prepare(const std::vector<shop::CatalogCommand>& batch, std::uint64_t index = 6) {
        auto& commands = batches_.emplace_back();
        for (const auto& command : batch)
            commands.push_back(encode(command));
        const auto passed = std::make_shared<bool>(false);
        barrier_.prepare({commands.begin(), commands.end()}, index, [passed] { *passed = true; });
        return passed;
    }
    bool passes(const std::shared_ptr<bool>& passed, base::Duration within) {
        return scheduler_.run_until([&] { return *passed; }, within);
    }
    static shop::CatalogCommand sell(std::uint64_t item) {
        return shop::Sell{"k" + std::to_string(item), {{shop::ItemId{item}, 1}}, base::WallTime{0}};
    }

    test::VirtualScheduler scheduler_;
    test::VirtualNetwork network_{scheduler_};
    const std::vector<net::Endpoint> endpoints_{{"frontend", 11}, {"frontend", 12}};
    const cluster::Config config_ = config();
    base::Random random_{1};
    base::Metrics metrics_;
    test::VirtualTransport transport_{network_, {"catalog", 1}};
    std::deque<Frontend> frontends_;
    shop::CatalogState state_;
    std::deque<std::vector<std::string>> batches_; ///< outlive their pending batch
    std::uint64_t applied_ = UINT64_MAX;
    InvalidationBarrier barrier_{context(), 0, state_, [this] { return applied_; }};
};

TEST_CASE_METHOD(BarrierTest, "every frontend drops what a batch touches before it is proposed",
                 "[roles][invalidation]") {
    lead_with_registered_frontends();
    const auto passed = prepare({sell(1), sell(2), shop::ConfirmSales{}, sell(1)}, 6);
    CHECK_FALSE(*passed);
    REQUIRE(passes(passed, milliseconds(10)));
    for (const Frontend& frontend : frontends_) {
        REQUIRE(frontend.told.size() == 1); // one batch, one message
        CHECK(frontend.told[0].term == 3);
        CHECK(frontend.told[0].index == 6);
        CHECK(frontend.told[0].session == frontend.session);
        CHECK(frontend.told[0].tags == std::vector<roles::Tag>{"item/1", "item/2", "topic/ds"});
    }
}

TEST_CASE_METHOD(BarrierTest, "a sale affects every topic while a book may be changing its own",
                 "[roles][invalidation]") {
    lead_with_registered_frontends();
    const auto affects_all = [&](const shop::CatalogCommand& command, std::uint64_t index) {
        REQUIRE(passes(prepare({command}, index), milliseconds(10)));
        return std::ranges::count(frontends_[0].told.back().tags, "new") == 1;
    };
    applied_ = 4; // the predecessor's last entry is not applied
    CHECK(affects_all(sell(1), 6));
    applied_ = 5;
    CHECK_FALSE(affects_all(sell(1), 7));
    CHECK(affects_all(shop::AddBook{{{}, "A title", "xy", 1, 1}}, 8));
    CHECK(affects_all(sell(1), 9));
    applied_ = 8;
    CHECK_FALSE(affects_all(sell(1), 10));
}

TEST_CASE_METHOD(BarrierTest, "writes that readers cannot see pass at once", "[roles][invalidation]") {
    barrier_.leading(3, 5); // a predecessor's leases may live
    CHECK(*prepare({shop::ConfirmSales{}, shop::ForgetKeys{}}));
    CHECK(frontends_[0].told.empty());
}

TEST_CASE_METHOD(BarrierTest, "a new leader announces itself to the frontends", "[roles][invalidation]") {
    barrier_.leading(3, 5);
    scheduler_.run_for(milliseconds(10));
    for (const Frontend& frontend : frontends_) {
        REQUIRE(frontend.leaders.size() == 1);
        CHECK(frontend.leaders[0].term == 3);
        CHECK(frontend.leaders[0].slot == 0);
    }
}

TEST_CASE_METHOD(BarrierTest, "a new leader writes when its predecessor's leases have expired",
                 "[roles][invalidation]") {
    barrier_.leading(3, 5);
    const auto passed = prepare({sell(1)});
    CHECK_FALSE(passes(passed, config_.timings.election + config_.timings.lease));
    CHECK(passes(passed, config_.timings.drift_margin));
    CHECK(frontends_[0].told.empty()); // it is registered with nobody
}

TEST_CASE_METHOD(BarrierTest, "a new leader writes when every frontend has registered and dropped the keys",
                 "[roles][invalidation]") {
    barrier_.leading(3, 5);
    const auto passed = prepare({sell(1)});
    scheduler_.run_for(milliseconds(50));
    REQUIRE(ask(0, 2));
    CHECK_FALSE(passes(passed, milliseconds(50)));
    REQUIRE(ask(1, 2));
    CHECK(passes(passed, milliseconds(10)));
    CHECK(frontends_[0].told.size() == 1);
    CHECK(frontends_[1].told.size() == 1);
}

TEST_CASE_METHOD(BarrierTest, "a frontend that cannot acknowledge yet is asked again",
                 "[roles][invalidation]") {
    lead_with_registered_frontends();
    frontends_[1].refusals = 3;
    const auto passed = prepare({sell(1)});
    CHECK(passes(passed, milliseconds(100)));
    CHECK(frontends_[0].told.size() == 1);
    CHECK(frontends_[1].told.size() == 1);
}

TEST_CASE_METHOD(BarrierTest, "an answer from another session of the frontend is ignored",
                 "[roles][invalidation]") {
    lead_with_registered_frontends();
    frontends_[0].session = 999;
    const auto passed = prepare({sell(1)});
    CHECK_FALSE(passes(passed, milliseconds(500)));
    CHECK(passes(passed, config_.timings.lease));
}

TEST_CASE_METHOD(BarrierTest, "a frontend that is cut off delays writes once, by at most its lease",
                 "[roles][invalidation]") {
    lead_with_registered_frontends();
    network_.cut(endpoints_[0], {"catalog", 1});
    scheduler_.run_for(milliseconds(100));
    REQUIRE(ask(1, 3));
    const auto first = prepare({sell(1)}, 6);
    CHECK_FALSE(passes(first, config_.timings.lease - milliseconds(150)));
    CHECK(passes(first, milliseconds(100)));
    REQUIRE(ask(1, 3));
    const auto second = prepare({sell(1)}, 7);
    CHECK(passes(second, milliseconds(10)));
    CHECK(frontends_[1].told.size() == 2);
}

TEST_CASE_METHOD(BarrierTest, "a registration during a pending batch gets a fence that covers it",
                 "[roles][invalidation]") {
    barrier_.leading(3, 5);
    scheduler_.run_for(base::seconds(2));
    REQUIRE(ask(0));
    network_.cut(endpoints_[0], {"catalog", 1});
    const auto passed = prepare({sell(1)}, 6);
    scheduler_.run_for(milliseconds(100));
    const auto grant = ask(1, 0, 5);
    REQUIRE(grant);
    CHECK(grant->fence == 6);
    CHECK_FALSE(*passed);
}

TEST_CASE_METHOD(BarrierTest, "a batch whose leader is deposed never passes", "[roles][invalidation]") {
    lead_with_registered_frontends();
    const auto lost = prepare({sell(1)}, 6);
    barrier_.not_leading();
    CHECK_FALSE(passes(lost, base::seconds(5)));
    CHECK(ask(0).error() == Errc::not_leader);

    barrier_.leading(9, 5);
    scheduler_.run_for(base::seconds(2));
    CHECK(*prepare({sell(1)}, 6));
    CHECK_FALSE(*lost);
}

TEST_CASE_METHOD(BarrierTest, "only configured frontends get leases, and only while the leader is certain",
                 "[roles][invalidation]") {
    CHECK(ask(0).error() == Errc::not_leader);
    barrier_.leading(3, 5);
    CHECK(ask(2).error() == Errc::invalid_argument);
    REQUIRE(admit({0, 100}));
    CHECK(barrier_.grant({0, 100, 0}, 5, scheduler_.now()).error() == Errc::not_leader);
    const auto grant = ask(0);
    REQUIRE(grant);
    CHECK(grant->term == 3);
    CHECK(grant->fence == 5);
    CHECK(grant->duration_us == 1'000'000);
}

TEST_CASE_METHOD(BarrierTest,
                 "only a confirmed leader admits a session, and only the one at the frontend's address",
                 "[roles][invalidation]") {
    barrier_.leading(3, 5);
    const auto grant = [this](std::uint64_t session) {
        return barrier_.grant({0, session, 0}, 5, scheduler_.now() + base::seconds(1));
    };
    CHECK(admit({0, 100}, Errc::timed_out).error() == Errc::not_leader);
    CHECK_FALSE(grant(100));
    CHECK(admit({0, 999}).error() == Errc::unauthorized);
    CHECK_FALSE(grant(999));
    REQUIRE(admit({0, 100}));
    CHECK(grant(100));

    network_.cut(endpoints_[0], {"catalog", 1});
    network_.cut(endpoints_[1], {"catalog", 1});
    CHECK(admit({0, 100}, Errc::timed_out)); // a renewal needs no round trip
    CHECK(admit({1, 101}).error() == Errc::unreachable);
}

TEST_CASE_METHOD(BarrierTest, "a witness's report releases the batch, and a refused connection does not",
                 "[roles][invalidation]") {
    lead_with_registered_frontends();
    frontends_[0].transport.close();
    const auto passed = prepare({sell(1)});
    CHECK_FALSE(passes(passed, milliseconds(500)));
    barrier_.frontend_died({0, 100});
    CHECK(*passed);
}

TEST_CASE_METHOD(BarrierTest, "a batch with very many tags is announced in several messages",
                 "[roles][invalidation]") {
    lead_with_registered_frontends();
    std::vector<shop::CatalogCommand> batch;
    for (std::uint64_t item = 1'000'000; item < 1'100'000; item += 100) {
        shop::Sell sale{"k", {}, base::WallTime{0}};
        for (std::uint64_t i = 0; i < 100; ++i)
            sale.lines.push_back({shop::ItemId{item + i}, 1});
        batch.emplace_back(std::move(sale));
    }
    REQUIRE(passes(prepare(batch), milliseconds(20)));
    REQUIRE(frontends_[0].told.size() == 2);
    CHECK(frontends_[0].told[0].tags.size() + frontends_[0].told[1].tags.size() == 100'001); // and "new"
}

} // namespace
} // namespace bookstore::roles::catalog::invalidation_barrier_test
