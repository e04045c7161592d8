#pragma once

/// \file
/// The messages and JSON shapes for images. They need level 10, and all calls can be repeated.

#include <bookstore/protocol/methods.hpp>

namespace bookstore::roles {

struct ListImages {
    static constexpr std::uint64_t limit_max = 1'000;

    std::uint64_t after = 0; ///< an id
    std::uint64_t limit = 0;
    static constexpr auto fields() { return list(&ListImages::after, &ListImages::limit); }
};

struct ListedImage {
    std::uint64_t id = 0, bytes = 0;
    base::WallTime at{};
    static constexpr auto fields() { return list(&ListedImage::id, &ListedImage::bytes, &ListedImage::at); }
};

struct ImageList {
    std::uint64_t count = 0, bytes = 0;   ///< of all images
    std::vector<ListedImage> images = {}; ///< by id
    static constexpr auto fields() { return list(&ImageList::count, &ImageList::bytes, &ImageList::images); }
};

namespace json {

struct StoredImage {
    std::string url;
    static constexpr auto fields() { return list(field("url", &StoredImage::url)); }
};

struct ImageUsage {
    std::uint64_t count = 0, bytes = 0, max_bytes = 0;
    static constexpr auto fields() {
        return list(field("count", &ImageUsage::count), field("bytes", &ImageUsage::bytes),
                    field("max_bytes", &ImageUsage::max_bytes));
    }
};

struct RemovedImages {
    std::uint64_t removed = 0, bytes = 0;
    bool more = false; ///< the request's time was too short for all
    static constexpr auto fields() {
        return list(field("removed", &RemovedImages::removed), field("bytes", &RemovedImages::bytes),
                    field("more", &RemovedImages::more, {.optional = true}));
    }
};

} // namespace json

namespace method {
/// Takes shop::StoreImage or shop::RemoveImages.
inline constexpr Method<shop::OrderCommand, shop::OrderOutcome> change_images{0x2080, Callee::order_leader};
/// Takes a hash. Answers the file, or no bytes if there is none.
inline constexpr Method<std::string, std::string> read_image{0x2081, Callee::orders};
inline constexpr Method<ListImages, ImageList> list_images{0x2082, Callee::orders};
} // namespace method

} // namespace bookstore::roles
