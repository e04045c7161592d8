#include "services/outside/public_address.hpp"

#include <catch2/catch.hpp>

namespace bookstore::outside::public_address_test {
namespace {

TEST_CASE("private, local and link-local addresses are not public", "[outside]") {
    const auto is_public = [](const char* text) {
        return is_public_address(boost::asio::ip::make_address(text));
    };
    for (const char* text :
         {"0.0.0.0", "10.1.2.3", "100.127.0.1", "127.0.0.2", "169.254.7.7", "172.31.255.255", "192.168.0.1",
          "255.255.255.255", "::", "::1", "fd00::1", "fe80::1", "::ffff:10.0.0.1", "64:ff9b::10.0.0.1"}) {
        INFO(text);
        CHECK(!is_public(text));
    }
    for (const char* text :
         {"172.32.0.1", "100.128.0.1", "203.0.113.7", "2001:db8::1", "64:ff9b::203.0.113.7"}) {
        INFO(text);
        CHECK(is_public(text));
    }
}

} // namespace
} // namespace bookstore::outside::public_address_test
