#pragma once
/// \file
/// Random numbers and UUIDs. Code takes a Random as a parameter: the kernel seeds it in production, the run's
/// seed in a simulation.
#include <array>
#include <cstdint>
#include <string>

namespace bookstore::base {

/// SplitMix64 (Steele, Lea, Flood: "Fast splittable pseudorandom number generators", OOPSLA 2014, section 5).
/// Not for secrets: a few numbers reveal all later ones.
class Random {
public:
    explicit Random(std::uint64_t seed) : state_(seed) {}

    /// Seeded by the kernel; its UUIDs are unpredictable.
    static Random from_kernel();

    std::uint64_t next();

    /// Uniform in [0, bound); `bound` > 0.
    std::uint64_t below(std::uint64_t bound);

    /// A version 4 UUID, e.g. for an idempotency key, which grants access to its order. Cannot be derived
    /// from other UUIDs or numbers of the same generator.
    std::string uuid();

private:
    std::uint64_t state_;
    std::array<std::uint64_t, 2> secret_{}; ///< hashed into each UUID; 0 in simulations
};

/// A seed from the kernel's generator.
std::uint64_t random_seed();

} // namespace bookstore::base
