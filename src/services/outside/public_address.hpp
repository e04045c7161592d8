#pragma once

/// \file
/// Which addresses belong to the public internet (RFC 6890). Pure.

#include <algorithm>
#include <array>
#include <utility>

#include <boost/asio/ip/address.hpp>

namespace bookstore::outside {

inline bool is_public_address(const boost::asio::ip::address& address) {
    using boost::asio::ip::address_v4;
    address_v4 v4 = address.is_v4() ? address.to_v4() : address_v4();
    if (address.is_v6()) {
        constexpr std::array<unsigned char, 12> nat64{0, 0x64, 0xff, 0x9b}; // the IPv4 address follows
        const auto bytes = address.to_v6().to_bytes();
        if (!std::equal(nat64.begin(), nat64.end(), bytes.begin())) return (bytes[0] & 0xe0) == 0x20;
        v4 = address_v4(address_v4::bytes_type{bytes[12], bytes[13], bytes[14], bytes[15]});
    }
    using Block = std::pair<const char*, unsigned>;
    constexpr std::array others{Block{"0.0.0.0", 8},    Block{"10.0.0.0", 8},     Block{"100.64.0.0", 10},
                                Block{"127.0.0.0", 8},  Block{"169.254.0.0", 16}, Block{"172.16.0.0", 12},
                                Block{"192.0.0.0", 24}, Block{"192.168.0.0", 16}, Block{"198.18.0.0", 15},
                                Block{"224.0.0.0", 3}};
    return std::ranges::none_of(others, [&](const Block& block) {
        return (v4.to_uint() ^ boost::asio::ip::make_address_v4(block.first).to_uint()) >>
                   (32 - block.second) ==
               0;
    });
}

} // namespace bookstore::outside
