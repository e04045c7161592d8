#include <bookstore/platform/base/hash.hpp>

#include <set>
#include <string>

#include <catch2/catch.hpp>

namespace hash_test {

using namespace bookstore::base;

TEST_CASE("hash64 is XXH3", "[base][hash]") {
    CHECK(hash64("") == 0x2d06800538d394c2); // the published value for the empty input
    CHECK(checksum32("") == 0x38d394c2);
}

TEST_CASE("any flipped bit changes both checksums", "[base][hash]") {
    const std::string text = "RPCs for Dummies";
    for (std::size_t bit = 0; bit < text.size() * 8; ++bit) {
        std::string damaged = text;
        damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << (bit % 8)));
        CHECK(hash64(damaged) != hash64(text));
        CHECK(checksum32(damaged) != checksum32(text));
    }
}

TEST_CASE("the hash of a table is seeded", "[base][hash]") {
    const TableHash hash;
    CHECK(hash(std::string("a key")) == TableHash{}("a key"));
    CHECK(hash("a key") != hash("another"));
    CHECK(hash("a key") != hash64("a key"));
}

} // namespace hash_test
