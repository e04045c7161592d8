#pragma once
/// \file
/// XXH3 (xxHash 0.8): checksums of frames and log records, row digests and hash tables. Detects accidental
/// damage, not forgery.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace bookstore::base {

std::uint64_t hash64(std::string_view bytes);

/// The low half of hash64. Sufficient for a few megabytes.
std::uint32_t checksum32(std::string_view bytes);

/// 64 hexadecimal digits, for contents that must not be forged.
std::string sha256_hex(std::string_view bytes);

/// For hash tables whose keys clients choose. Each process draws a random seed, so clients cannot construct
/// collisions. Never store or send these hashes or depend on the order of such a table. Not noexcept on
/// purpose: libstdc++ then caches each key's hash and compares fewer keys.
struct TableHash {
    using is_transparent = void;
    std::size_t operator()(std::string_view key) const;
};

} // namespace bookstore::base
