#pragma once
/// \file
/// Compares an encoding with the bytes that a release wrote. Logs hold these bytes, and processes of two
/// releases exchange them during an upgrade. So never change a pinned value: add a command or message.
#include <string>
#include <string_view>

#include <catch2/catch.hpp>

namespace bookstore::test {

inline std::string hex_of(std::string_view bytes) {
    constexpr std::string_view digits = "0123456789abcdef";
    std::string hex;
    for (const char c : bytes) {
        const auto byte = static_cast<unsigned char>(c);
        hex += {digits[byte >> 4u], digits[byte & 15u]};
    }
    return hex;
}

/// `value` is encoded as `hex`, and `decode` reads those bytes without loss.
template <typename Value, typename Decode>
void check_pinned(const Value& value, const Decode& decode, std::string_view hex) {
    const std::string bytes = encode(value);
    CHECK(hex_of(bytes) == std::string(hex));
    const auto decoded = decode(bytes);
    REQUIRE(decoded.has_value());
    if (decoded.has_value()) CHECK(hex_of(encode(*decoded)) == hex_of(bytes));
}

} // namespace bookstore::test
