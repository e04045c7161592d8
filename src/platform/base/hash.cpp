#include <bookstore/platform/base/hash.hpp>

#include <boost/algorithm/hex.hpp>
#include <openssl/sha.h>
#include <xxhash.h>

#include <bookstore/platform/base/random.hpp>

namespace bookstore::base {

std::uint64_t hash64(std::string_view bytes) {
    return XXH3_64bits(bytes.data(), bytes.size());
}

std::uint32_t checksum32(std::string_view bytes) {
    return static_cast<std::uint32_t>(hash64(bytes));
}

std::string sha256_hex(std::string_view bytes) {
    std::string digest(SHA256_DIGEST_LENGTH, '\0');
    SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
           reinterpret_cast<unsigned char*>(digest.data()));
    return boost::algorithm::hex_lower(digest);
}

std::size_t TableHash::operator()(std::string_view key) const {
    static const XXH64_hash_t seed = random_seed();
    return XXH3_64bits_withSeed(key.data(), key.size(), seed);
}

} // namespace bookstore::base
