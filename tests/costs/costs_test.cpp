/// \file
/// Guards the speed of purchases and checkouts without a clock. When a feature makes this fail, move its
/// data into a record::Boxed, or its work out of the common path. When a figure has fallen, lower it here.
#include <cstdlib>

#include <catch2/catch.hpp>

#include <bookstore/protocol/protocol.hpp>

#include "unit/api/samples.hpp"

namespace {

struct Allocated {
    double times = 0, bytes = 0;
} allocated;

} // namespace

void* operator new(std::size_t bytes) {
    allocated.times += 1;
    allocated.bytes += static_cast<double>(bytes);
    if (void* memory = std::malloc(bytes)) return memory;
    throw std::bad_alloc();
}
void operator delete(void* memory) noexcept {
    std::free(memory);
}
void operator delete(void* memory, std::size_t /*bytes*/) noexcept {
    std::free(memory);
}

namespace bookstore::api::costs_test {
namespace {

/// The mean of one request, in all seven processes and the simulated network. 64 clients send at once.
/// Asio allocates the frames of coroutines without operator new, so these do not count.
Allocated cost_of(const std::string& settings, std::string_view target, const std::string& body) {
    constexpr int clients = 64, rounds = 8;
    Shop shop({.catalogs = 3, .orders = 3, .settings = settings});
    shop.staff.patch("/v1/books/1", R"({"stock": 10000})").expect(200);
    const auto send_round = [&] {
        std::vector<Pending> all(clients);
        for (Pending& sent : all)
            sent = shop.guest.new_key().begin("POST", target, body);
        for (const Pending& sent : all)
            REQUIRE(shop.wait(sent).status() == 201);
        shop.run_for(base::milliseconds(60)); // the order group copies the entries
    };
    send_round(); // opens the streams
    allocated = {};
    for (int round = 0; round < rounds; ++round)
        send_round();
    return {allocated.times / (clients * rounds), allocated.bytes / (clients * rounds)};
}

Approx within_a_tenth_of(double figure) {
    return Approx(figure).epsilon(0.1);
}

} // namespace

TEST_CASE("the types that each purchase and checkout copies do not grow", "[costs]") {
    CHECK(sizeof(shop::StoredEntry) <= 600);
    CHECK(sizeof(shop::Order) <= 96);
    CHECK(sizeof(roles::Purchase) <= 72);
    CHECK(sizeof(roles::PurchaseAnswer) <= 168);
    CHECK(sizeof(shop::CatalogCommand) <= 2440);
    CHECK(sizeof(shop::CatalogOutcome) <= 816);
    CHECK(sizeof(shop::OrderCommand) <= 672);
    CHECK(sizeof(shop::Reserve) <= 1064);
    CHECK(sizeof(shop::CheckoutTerms) <= 784);
    CHECK(sizeof(shop::Reservation) <= 240);
    CHECK(sizeof(shop::OrderView) <= 1376);
}

TEST_CASE("a purchase allocates as much as it did", "[costs]") {
    const Allocated cost = cost_of("", "/v1/orders", copies_of(1));
    CHECK(cost.times == within_a_tenth_of(179));
    CHECK(cost.bytes == within_a_tenth_of(30'500));
}

TEST_CASE("a checkout allocates as much as it did", "[costs]") {
    const Allocated cost =
        cost_of(pay_later + "unpaid-per-client-max = 0\nunpaid-max = 0\nmails-per-address-max = 0\n",
                "/v1/checkouts", cart());
    CHECK(cost.times == within_a_tenth_of(622));
    CHECK(cost.bytes == within_a_tenth_of(99'100));
}

} // namespace bookstore::api::costs_test
