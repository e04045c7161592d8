#include "roles/frontend/pages/owners_style.hpp"

#include <algorithm>
#include <cmath>

#include <bookstore/platform/base/text.hpp>

namespace bookstore::roles::frontend {
namespace {

using Rgb = std::uint64_t; ///< 0xrrggbb

Rgb blended(Rgb from, Rgb to, unsigned percent) {
    Rgb blend = 0;
    for (const unsigned shift : {16u, 8u, 0u})
        blend |= ((from >> shift & 255) * (100 - percent) + (to >> shift & 255) * percent) / 100 << shift;
    return blend;
}

/// As WCAG 2 defines it.
double contrast_ratio(Rgb one, Rgb other) {
    const auto linear = [](Rgb channel) {
        const double part = static_cast<double>(channel & 255) / 255;
        return part <= 0.04045 ? part / 12.92 : std::pow((part + 0.055) / 1.055, 2.4);
    };
    const auto luminance = [&](Rgb colour) {
        return 0.2126 * linear(colour >> 16) + 0.7152 * linear(colour >> 8) + 0.0722 * linear(colour);
    };
    const double ratio = (luminance(one) + 0.05) / (luminance(other) + 0.05);
    return std::max(ratio, 1 / ratio);
}

std::string accent_rule(Rgb colour, Rgb paper, Rgb ink) {
    constexpr unsigned tint_percent = 13;
    const Rgb worst_background = blended(paper, ink, tint_percent);
    Rgb accent = colour;
    for (unsigned percent = 1; contrast_ratio(accent, worst_background) < 4.5; ++percent)
        accent = blended(colour, ink, percent);
    const auto css = [](Rgb value) { return "#" + base::hex(value).substr(10); };
    return ":root{--accent:" + css(accent) + ";--on-accent:" + css(paper) +
           ";--accent-soft:" + css(blended(paper, colour, tint_percent)) + "}";
}

} // namespace

std::string theme_css(std::string_view colour) {
    if (colour.size() != 7 || colour.front() != '#') return "";
    const auto rgb = base::parse_unsigned(colour.substr(1), 16);
    if (!rgb) return "";
    return accent_rule(*rgb, 0xffffff, 0x000000) + "@media (prefers-color-scheme:dark){" +
           accent_rule(*rgb, 0x161614, 0xffffff) + "}";
}

} // namespace bookstore::roles::frontend
