#include <bookstore/platform/base/random.hpp>

#include <cerrno>
#include <cstdio>
#include <system_error>

#include <openssl/sha.h>
#include <sys/random.h>

#include <bookstore/platform/base/error.hpp>

namespace bookstore::base {

std::uint64_t Random::next() {
    state_ += 0x9e3779b97f4a7c15;
    std::uint64_t z = state_;
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9;
    z = (z ^ (z >> 27)) * 0x94d049bb133111eb;
    return z ^ (z >> 31);
}

std::uint64_t Random::below(std::uint64_t bound) {
    INVARIANT(bound > 0);
    // Reject the lowest 2^64 mod bound values; they would make small results more likely.
    const std::uint64_t rejected = (0 - bound) % bound;
    std::uint64_t value = next();
    while (value < rejected)
        value = next();
    return value % bound;
}

std::string Random::uuid() {
    // Clients see UUIDs. A hash of the state alone would not hide it: the state has 64 bits, and a client
    // with a million UUIDs would find one of their states in 2^44 attempts.
    const std::array hashed{secret_[0], secret_[1], next()};
    std::array<std::uint64_t, SHA256_DIGEST_LENGTH / sizeof(std::uint64_t)> mixed{};
    SHA256(reinterpret_cast<const unsigned char*>(hashed.data()), sizeof hashed,
           reinterpret_cast<unsigned char*>(mixed.data()));
    const std::uint64_t high = (mixed[0] & ~std::uint64_t{0xf000}) | 0x4000;                     // version 4
    const std::uint64_t low = (mixed[1] & ~(std::uint64_t{3} << 62)) | (std::uint64_t{2} << 62); // variant 10
    std::array<char, 37> text{};
    std::snprintf(text.data(), text.size(), "%08x-%04x-%04x-%04x-%012llx", static_cast<unsigned>(high >> 32),
                  static_cast<unsigned>((high >> 16) & 0xffff), static_cast<unsigned>(high & 0xffff),
                  static_cast<unsigned>(low >> 48), static_cast<unsigned long long>(low & 0xffff'ffff'ffff));
    return text.data();
}

Random Random::from_kernel() {
    Random random(random_seed());
    random.secret_ = {random_seed(), random_seed()};
    return random;
}

std::uint64_t random_seed() {
    std::uint64_t seed = 0;
    // The kernel returns up to 256 bytes at once; only waiting for initial entropy can be interrupted.
    while (::getrandom(&seed, sizeof seed, 0) < 0) {
        if (errno != EINTR) throw std::system_error(errno, std::generic_category(), "getrandom");
    }
    return seed;
}

} // namespace bookstore::base
