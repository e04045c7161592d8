#include "roles/frontend/images/image_metadata.hpp"

#include <algorithm>

#include <bookstore/shop/images.hpp>

namespace bookstore::roles::frontend {
namespace {

using namespace std::string_view_literals;

/// Reads an unsigned integer of `count` bytes at `at`. Ignores bytes beyond the end of `bytes`.
std::size_t number_at(std::string_view bytes, std::size_t at, std::size_t count, bool is_big_endian) {
    std::string digits(bytes.substr(std::min(at, bytes.size()), count));
    if (!is_big_endian) std::ranges::reverse(digits);
    std::size_t number = 0;
    for (const char digit : digits)
        number = number * 256 + static_cast<unsigned char>(digit);
    return number;
}

/// Returns an Exif segment with only the orientation from `tiff`, or "" if the image is upright.
std::string orientation_segment(std::string_view tiff) {
    constexpr std::size_t orientation_tag = 0x112, entry_bytes = 12, orientation_max = 8;
    const auto number = [&](std::size_t at, std::size_t count) {
        return number_at(tiff, at, count, tiff.starts_with("MM"));
    };
    const std::size_t first = number(4, 4) + 2, end = first + entry_bytes * number(first - 2, 2);
    for (std::size_t at = first; at < std::min(end, tiff.size()); at += entry_bytes)
        if (const std::size_t value = number(at + 8, 2);
            number(at, 2) == orientation_tag && value > 1 && value <= orientation_max)
            return std::string("\xff\xe1\0\x22"
                               "Exif\0\0MM\0*\0\0\0\x08\0\1\1\x12\0\3\0\0\0\1\0"sv)
                .append(1, static_cast<char>(value))
                .append(6, '\0');
    return {};
}

// The next three functions consume the readable parts of `rest`, and return those that are not metadata.

std::string kept_jpeg_parts(std::string_view& rest) {
    constexpr std::size_t app0 = 0xffe0, app2 = 0xffe2, adobe = 0xffee, end_of_image = 0xffd9, scan = 0xffda;
    std::string kept(rest.substr(0, 2));
    rest.remove_prefix(2);
    for (;;) {
        while (rest.starts_with("\xff\xff"))
            rest.remove_prefix(1);
        const std::size_t marker = number_at(rest, 0, 2, true);
        if (marker == end_of_image) return kept.append(std::exchange(rest, {}).substr(0, 2));
        std::size_t size = 2 + number_at(rest, 2, 2, true);
        if (marker < 0xffc0 || size < 4 || size > rest.size()) return kept;
        const std::string_view body = rest.substr(4, size - 4);
        // The pixels follow the header of a scan. Among them, 0xff precedes only 0 and the restart markers.
        for (; marker == scan && size < rest.size(); ++size)
            if (rest[size] == '\xff' && size + 1 < rest.size() && rest[size + 1] != 0 &&
                (static_cast<unsigned char>(rest[size + 1]) & 0xf8u) != 0xd0u)
                break;
        if (marker <= app0 || marker == adobe || (marker == app2 && body.starts_with("ICC_PROFILE")))
            kept += rest.substr(0, size);
        else if (body.starts_with("Exif\0\0"sv))
            kept += orientation_segment(body.substr(6));
        rest.remove_prefix(size);
    }
}

std::string kept_png_parts(std::string_view& rest) {
    constexpr std::string_view drawn =
        "IHDR PLTE IDAT IEND tRNS gAMA cHRM sRGB iCCP cICP sBIT pHYs acTL fcTL fdAT";
    std::string kept(rest.substr(0, 8));
    rest.remove_prefix(8);
    for (std::size_t size = 0; (size = 12 + number_at(rest, 0, 4, true)) <= rest.size();) {
        const std::string_view type = rest.substr(4, 4);
        if (drawn.contains(type)) kept += rest.substr(0, size);
        rest.remove_prefix(type == "IEND" ? rest.size() : size);
    }
    return kept;
}

std::string kept_webp_parts(std::string_view& rest) {
    constexpr std::string_view drawn = "VP8 ,VP8L,VP8X,ALPH,ANIM,ANMF,ICCP";
    constexpr std::size_t flags_at = 20, exif_and_xmp_flags = 0x0c;
    const std::size_t file_bytes = rest.size();
    std::string kept(rest.substr(0, 12));
    rest.remove_prefix(12);
    for (std::size_t size = 0; (size = 8 + number_at(rest, 4, 4, false)) <= rest.size();) {
        size = std::min(size + size % 2, rest.size());
        if (drawn.find(rest.substr(0, 4)) != std::string_view::npos) kept += rest.substr(0, size);
        rest.remove_prefix(size);
    }
    if (kept.size() + rest.size() == file_bytes) return kept;
    for (std::size_t i = 0; i < 4; ++i)
        kept[4 + i] = static_cast<char>((kept.size() - 8) >> (8 * i));
    if (kept.size() > flags_at && kept.substr(12, 4) == "VP8X")
        kept[flags_at] = static_cast<char>(number_at(kept, flags_at, 1, true) & ~exif_and_xmp_flags);
    return kept;
}

} // namespace

std::optional<std::string> without_metadata(std::string_view file) {
    const std::string_view type = shop::image_type(file);
    if (type.empty()) return std::nullopt;
    std::string kept = type == "image/jpeg"  ? kept_jpeg_parts(file)
                       : type == "image/png" ? kept_png_parts(file)
                                             : kept_webp_parts(file);
    for (const std::string_view sign : {"Exif\0"sv, "eXIf"sv, "EXIF"sv, "ns.adobe.com"sv})
        if (file.contains(sign)) return std::nullopt;
    kept.append(file);
    if (shop::image_type(kept) != type) return std::nullopt;
    return kept;
}

} // namespace bookstore::roles::frontend
