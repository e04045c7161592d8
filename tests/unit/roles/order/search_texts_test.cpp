#include "roles/order/orders/search_texts.hpp"

#include <catch2/catch.hpp>

namespace bookstore::roles::order::search_texts_test {

/// Its two orders have the customers with the ids 10 × `index` + 1 and + 2.
SearchBlock block_at(std::uint64_t index) {
    SearchBlock block(index);
    const std::uint64_t first = index * SearchBlock::orders_max;
    block.add_customer(shop::OrderNumber{first + 1}, 10 * index + 1, {"Anna Berg", ""});
    block.add_customer(shop::OrderNumber{first + 255}, 10 * index + 2, {"Mann Bergmann", ""});
    block.finish();
    return block;
}

TEST_CASE("a word that runs from one name into the next finds neither", "[order][search]") {
    const SearchBlock block = block_at(2);
    CHECK(block.find(NamePattern("bergmann")) == std::set{shop::OrderNumber{767}});
    CHECK(block.find(NamePattern("berg")) == std::set{shop::OrderNumber{513}, shop::OrderNumber{767}});
    CHECK(block.find(NamePattern("anna mann")).empty());
}

TEST_CASE("the search keeps the newest blocks within its memory", "[order][search][limits]") {
    const std::size_t each = block_at(0).bytes();
    SearchBlocks blocks(3 * each);
    for (const std::uint64_t index : {1U, 5U, 2U, 4U, 4U, 3U, 0U})
        blocks.keep(block_at(index));
    CHECK(blocks.bytes() == 3 * each);
    for (std::uint64_t index = 0; index < 6; ++index)
        CHECK((blocks.find(index) != nullptr) == (index >= 3));
}

TEST_CASE("a changed customer drops only their block", "[order][search]") {
    SearchBlocks blocks;
    for (const std::uint64_t index : {1U, 2U})
        blocks.keep(block_at(index));
    blocks.drop(12);
    CHECK(blocks.find(1) == nullptr);
    CHECK(blocks.find(2) != nullptr);
    blocks.drop(0);
    CHECK(blocks.bytes() == 0);
}

} // namespace bookstore::roles::order::search_texts_test
