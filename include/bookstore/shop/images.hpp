#pragma once

/// \file
/// Uploaded images, which are named by their SHA-256, and the order group's commands for them
/// (docs/design/books.md).

#include <bookstore/platform/base/time.hpp>
#include <bookstore/shop/book.hpp>

namespace bookstore::shop {

inline constexpr std::size_t image_bytes_max = 256u << 10;
/// An image's URL is this prefix and its hash, relative to the shop's.
inline constexpr std::string_view image_url_prefix = "images/";
inline constexpr std::size_t image_hash_digits = 64;

std::string image_hash(std::string_view bytes);
bool is_image_url(std::string_view text);
/// The key of an image's rows, from the beginning of its hash.
std::uint64_t image_id(std::string_view hash);
/// The media type of a JPEG, PNG or WebP file, by its signature; empty for anything else.
std::string_view image_type(std::string_view bytes);

/// Outcome: Done, MemoryFull or KeyReused. A known image only gets the new time and key.
struct StoreImage {
    static constexpr std::uint64_t feature_level = 10;

    std::string bytes;
    std::uint64_t total_bytes_max = 0; ///< of all images
    base::WallTime at{};
    std::uint64_t key_hash = 0; ///< of the idempotency key; 0: none
    static constexpr auto fields() {
        using S = StoreImage;
        return record::list(&S::bytes, &S::total_bytes_max, &S::at, &S::key_hash);
    }
    bool operator==(const StoreImage&) const = default;
};

/// Removes all of them, or with Outdated none, if one was uploaded after `uploaded_until`.
struct RemoveImages {
    static constexpr std::uint64_t feature_level = 10;

    std::vector<std::uint64_t> ids;
    base::WallTime uploaded_until{};
    base::WallTime at{}; ///< the leader refuses a proposer whose clock is wrong
    static constexpr auto fields() {
        return record::list(&RemoveImages::ids, &RemoveImages::uploaded_until, &RemoveImages::at);
    }
    bool operator==(const RemoveImages&) const = default;
};

} // namespace bookstore::shop
