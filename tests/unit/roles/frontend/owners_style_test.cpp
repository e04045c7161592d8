#include "roles/frontend/pages/owners_style.hpp"

#include <cmath>

#include <catch2/catch.hpp>

#include <bookstore/platform/base/text.hpp>

namespace bookstore::roles::frontend::owners_style_test {

double brightness(const std::string& hex) {
    const auto channel = [&](std::size_t at) {
        const double part = std::stoi(hex.substr(at, 2), nullptr, 16) / 255.0;
        return part <= 0.04045 ? part / 12.92 : std::pow((part + 0.055) / 1.055, 2.4);
    };
    return 0.05 + 0.2126 * channel(0) + 0.7152 * channel(2) + 0.0722 * channel(4);
}

TEST_CASE("every colour is readable in both schemes", "[frontend][pages]") {
    double lowest = 21;
    for (std::uint64_t colour = 0; colour <= 0xffffff; colour += 0xffffff / 4'095) {
        const std::string css = theme_css("#" + base::hex(colour).substr(10));
        const auto light = [&](const std::string& name) {
            return brightness(css.substr(css.find(name) + name.size()));
        };
        const auto dark = [&](const std::string& name) {
            return brightness(css.substr(css.rfind(name) + name.size()));
        };
        lowest =
            std::min({lowest,
                      std::min({light("--on-accent:#"), light("--accent-soft:#"), brightness("fae2dd")}) /
                          light("--accent:#"),
                      dark("--accent:#") /
                          std::max({dark("--on-accent:#"), dark("--accent-soft:#"), brightness("3a2d14")})});
    }
    CHECK(lowest >= 4.5);
    CHECK_THAT(theme_css("#1f5b4c"), Catch::StartsWith(":root{--accent:#1f5b4c;"));
    CHECK(theme_css("#</sty>").empty());
}

} // namespace bookstore::roles::frontend::owners_style_test
