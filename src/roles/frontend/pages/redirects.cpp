#include "roles/frontend/pages/redirects.hpp"

#include <set>

#include "roles/frontend/pages/page_view.hpp"

namespace bookstore::roles::frontend {
namespace {

std::string encoded_location(std::string_view address) {
    std::string encoded;
    for (const char& c : address)
        encoded += c > ' ' && c <= '~' ? std::string(1, c) : http::percent_encode({&c, 1});
    return encoded;
}

bool is_served_by_shop(const http::Request& request) {
    static const std::set<std::string_view> routes{"/buy",          "/healthz",    "/lookup", "/office",
                                                   "/openapi.json", "/robots.txt", "/search", "/sitemap.xml"};
    const std::string& path = request.path;
    if (path == "/") return !PageAddress::of(request).may_redirect(request);
    const std::string folder = path.substr(0, path.rfind('/'));
    return routes.contains(path) ||
           ((folder == "/images" || folder == "/web") && path.back() != '*' && path.back() != '/');
}

class RedirectTable {
public:
    struct Line {
        const shop::Redirect* given = nullptr;
        std::string path; ///< without its *
        http::Headers query;
        bool is_exact = true, names_page = false;
    };

    RedirectTable(const shop::Settings& settings, std::string_view shop_url)
        : home_(std::string(shop_url) + "/") {
        for (const shop::Redirect& redirect : settings.redirects) {
            http::Request from = readable_request(redirect.from);
            std::string path = comparable_path(from.path);
            const bool is_exact = !path.ends_with('*'), names_page = from.parameter("page").has_value();
            if (!is_exact) path.pop_back();
            lines_.push_back({&redirect, std::move(path), std::move(from.query), is_exact, names_page});
        }
    }

    const Line* find(std::string_view target) const {
        const http::Request request = readable_request(target);
        if (is_served_by_shop(request)) return nullptr;
        const std::string path = comparable_path(request.path), as_folder = path + "/";
        const std::set given(request.query.begin(), request.query.end());
        const auto is_given = [&](const auto& pair) { return given.contains(pair); };
        const auto rank = [](const Line& line) { return std::pair(line.is_exact, line.given->from.size()); };
        const Line* best = nullptr;
        for (const Line& line : lines_) {
            const bool fits =
                line.is_exact
                    ? path == line.path && (!path.empty() || line.names_page || !request.parameter("page"))
                    : !path.empty() && as_folder.starts_with(line.path) && line.given->to != target;
            if (fits && (best == nullptr || rank(line) > rank(*best)) &&
                std::ranges::all_of(line.query, is_given))
                best = &line;
        }
        return best;
    }

    /// A longer chain than search engines follow counts as a circle.
    bool leads_in_circle(const shop::Redirect* redirect) const {
        constexpr int hops_max = 10;
        for (int hop = 0; hop < hops_max; ++hop) {
            std::string to = encoded_location(redirect->to.substr(0, redirect->to.find('#')));
            if (to.starts_with(home_)) to.erase(0, home_.size() - 1);
            const Line* next = to.starts_with('/') ? find(to) : nullptr;
            if (next == nullptr) return false;
            redirect = next->given;
        }
        return true;
    }

private:
    std::string home_;
    std::vector<Line> lines_;
};

} // namespace

std::string redirect_for(const shop::Settings& settings, std::string_view shop_url, std::string_view target) {
    // Most visitors ask for pages of the shop, which need no table.
    const auto is_for_page = [](const shop::Redirect& line) { return line.from.starts_with("/?"); };
    if (target.starts_with("/?") && std::ranges::none_of(settings.redirects, is_for_page)) return "";
    const RedirectTable table(settings, shop_url);
    const RedirectTable::Line* line = table.find(target);
    return line == nullptr || table.leads_in_circle(line->given) ? "" : encoded_location(line->given->to);
}

std::vector<shop::FieldError> check_new_redirects(const shop::Settings& settings, std::string_view shop_url,
                                                  const shop::Settings& before) {
    const RedirectTable table(settings, shop_url);
    for (const shop::Redirect& line : settings.redirects) {
        if (std::ranges::count(before.redirects, line) > 0) continue;
        const std::string path = "redirects." + std::to_string(&line - settings.redirects.data());
        if (is_served_by_shop(readable_request(line.from)))
            return {{path + ".from", "own-address", path + ".from is an address that this shop uses itself"}};
        if (table.leads_in_circle(&line))
            return {{path + ".to", "loop", path + ".to leads in a circle; name the final address"}};
    }
    return {};
}

} // namespace bookstore::roles::frontend
