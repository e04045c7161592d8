/// \file
/// The logs of the releases (tests/releases/README.md) lead to the digests that their programs have shown.
#include <filesystem>
#include <fstream>
#include <iterator>

#include <catch2/catch.hpp>

#include <bookstore/platform/base/bytes.hpp>
#include <bookstore/shop/catalog_state.hpp>
#include <bookstore/shop/order_state.hpp>

namespace bookstore::shop::replay_test {

const std::filesystem::path releases = std::filesystem::path(PROJECT_FOLDER) / "tests" / "releases";

void check_replay(base::StateMachine& machine, const std::filesystem::path& file) {
    INFO(file);
    std::ifstream in(file, std::ios::binary);
    const std::string bytes(std::istreambuf_iterator<char>(in), {});
    base::ByteReader log(bytes);
    do {
        while (const std::uint32_t size = log.u32())
            machine.apply(log.raw(size));
        REQUIRE(machine.digest() == log.u64());
    } while (log.remaining() > 0);
    CHECK(log.complete());
}

TEST_CASE("the catalog's log of each release replays as it did", "[shop][replay]") {
    CatalogState state;
    const char* release = GENERATE("ce5ceac", "level6", "level7", "level8", "level9", "level10", "level11",
                                   "level12", "level13", "level14", "level15", "rising", "cards");
    check_replay(state, releases / release / "catalog.commands");
}

TEST_CASE("the order group's log of each release replays as it did", "[shop][replay]") {
    OrderState state;
    const char* release = GENERATE("ce5ceac", "level6", "level7", "level8", "level9", "level10", "level11",
                                   "level12", "level13", "level14", "level15");
    check_replay(state, releases / release / "order.commands");
}

} // namespace bookstore::shop::replay_test
